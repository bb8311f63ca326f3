//! Changes the partition count, the configs or the replication factor of topics.

use kt_client::admin::{Admin, ConfigResource, ResourceType};
use kt_formats::boxed;
use kt_frame::cluster::Session;
use kt_frame::ui::edits;
use kt_frame::{CliResult, Ui};
use kt_ops::plan::configs::AlterConfigs;
use kt_ops::plan::{Edit, Plan, Plans, Resource};
use kt_ops::reassign::mover::{Options, Pace};
use kt_ops::reassign::planner::Move;

use super::growth::{Growth, add_partitions, check_growth};
use super::selection::Selection;
use super::{all_ok, internal};
use crate::shared::{moving, nouns};

// What Kafka's script has printed with `--zookeeper`.
const USE_KAFKA_CONFIGS: &str = "\
WARNING: Altering topic configuration from this script has been deprecated and may be removed in future releases.
         Going forward, please use kafka-configs.sh for this functionality";

pub(crate) struct AlterTopics {
    pub selection: Selection,
    pub change: Change,
    /// Whether each changed config gets a line with its old value. Kafka's script has one line for each topic.
    pub prints_edits: bool,
    /// Whether `--dry-run` was given.
    pub is_dry_run: bool,
}

pub(crate) enum Change {
    Partitions(Growth),
    Configs(ConfigChanges),
    ConfigsAndPartitions(ConfigChanges, Growth),
    ReplicationFactor { factor: usize, pace: Pace },
}

pub(crate) struct ConfigChanges {
    pub set: Vec<(String, String)>,
    pub delete: Vec<String>,
}

#[boxed]
pub(super) async fn run(ui: &mut Ui, session: &Session, admin: &Admin, request: AlterTopics) -> CliResult {
    let selection = &request.selection;
    let mut names = selection.existing(ui, admin).await?;
    if let Change::Partitions(_) | Change::ConfigsAndPartitions(..) = request.change {
        internal::skip_unnamed(ui, selection, &mut names)?;
    }

    match request.change {
        Change::Partitions(growth) => add_partitions(ui, session, admin, selection, names, &growth).await,
        Change::Configs(configs) if !request.prints_edits => alter_configs_as_kafka(ui, admin, &names, &configs).await,
        Change::ConfigsAndPartitions(configs, growth) if !request.prints_edits => {
            // As in Kafka, the configs stay if the partitions are refused. Jobs that repeat such a line rely on that.
            alter_configs_as_kafka(ui, admin, &names, &configs).await?;
            add_partitions(ui, session, admin, selection, names, &growth).await
        }
        Change::Configs(configs) => {
            let plans = plan_configs(ui, admin, &names, &configs).await?;
            nouns::apply(ui, session, admin, &plans).await
        }
        Change::ConfigsAndPartitions(configs, growth) => {
            alter_both(ui, session, admin, selection, names, &configs, &growth).await
        }
        Change::ReplicationFactor { factor, pace } => {
            set_replication_factor(ui, session, admin, names, factor, pace).await
        }
    }
}

async fn alter_configs_as_kafka(ui: &mut Ui, admin: &Admin, names: &[String], configs: &ConfigChanges) -> CliResult {
    let altered = Plan::of(names.iter().map(|topic| configs.of(topic))).apply(admin).await;

    for (change, _) in altered.iter().filter(|(_, result)| result.is_ok()) {
        if ui.prints_as_with_zookeeper() {
            writeln!(ui.out(), "{USE_KAFKA_CONFIGS}")?;
        }
        writeln!(ui.out(), "Updated config for topic {}.", change.resource.name)?;
    }
    all_ok(altered)
}

async fn plan_configs(ui: &mut Ui, admin: &Admin, names: &[String], configs: &ConfigChanges) -> CliResult<Plans> {
    let mut plans = Plans::default();
    plans.push(names.iter().map(|topic| configs.of(topic)));
    plans.read(admin).await;

    let edits = plans.edits();
    for key in &configs.delete {
        if !edits.iter().any(|edit| changes_config(edit, key)) {
            ui.print_err(&format!("warning: no config named '{key}' is set"))?;
        }
    }
    Ok(plans)
}

impl ConfigChanges {
    fn of(&self, topic: &str) -> AlterConfigs {
        let mut change = AlterConfigs::new(ConfigResource::new(ResourceType::Topic, topic));

        for key in &self.delete {
            change = change.delete(key);
        }
        for (key, value) in &self.set {
            change = change.set(key, value);
        }
        change
    }
}

fn changes_config(edit: &Edit, name: &str) -> bool {
    edit.is_change() && matches!(&edit.thing, Resource::Config { key, .. } if key == name)
}

/// The configs go first, because added partitions cannot be removed.
async fn alter_both(
    ui: &mut Ui,
    session: &Session,
    admin: &Admin,
    selection: &Selection,
    names: Vec<String>,
    configs: &ConfigChanges,
    growth: &Growth,
) -> CliResult {
    check_growth(admin, &names, growth.total_count).await?;

    let outcomes = plan_configs(ui, admin, &names, configs).await?.apply(admin).await;
    edits::fail_with(edits::failures(&outcomes), "no partitions were added")?;

    // Stdout has the rows of the partitions.
    for outcome in &outcomes {
        ui.note(&edits::line(&outcome.edit))?;
    }
    add_partitions(ui, session, admin, selection, names, growth).await
}

/// Prints the moves, as a dry run does, and waits for them.
async fn set_replication_factor(
    ui: &mut Ui,
    session: &Session,
    admin: &Admin,
    names: Vec<String>,
    factor: usize,
    pace: Pace,
) -> CliResult {
    let factors = names.into_iter().map(|name| (name, factor)).collect();
    let moves = kt_ops::apply::drift::moves(admin, &factors).await?;

    let planned = edits::planned(moves.iter().map(Move::edit));
    ui.announce(|ui| session.print_edits(ui, &planned))?;

    moving::reach(ui, session, admin, moves, &Options::at(pace)).await
}
