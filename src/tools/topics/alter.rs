//! `kt topics alter`
//!
//! Runs a change of the partition count, the configs or the replication factor of topics, and prints it.

use std::num::ParseIntError;

use kt_changes::configs::alter::ConfigChanges;
use kt_changes::configs::changes::AlterConfigs;
use kt_changes::reassign::harms;
use kt_changes::reassign::mover::{Options, Pace};
use kt_changes::reassign::planner::Move;
use kt_changes::topics::{AlterTopics, Growth, Selection};
use kt_client::admin::{Admin, Items};
use kt_formats::boxed;
use kt_frame::args::configs::pairs;
use kt_frame::args::names;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::{changes, edits};
use kt_frame::{CliError, CliResult, Ui};

use super::assignment::{self, Assignment};
use super::growth::{self, ALTERED};
use super::names::TopicNames;
use super::{Request, all_ok};
use crate::front::attend;
use crate::reassign_partitions::moving::{self, parse_rate};

pub(super) static COMMAND: Command = Command {
    name: "topics alter",
    has_long_flag: true,
    about: "Add partitions, or change configs or the replication factor",
    examples: &[
        ("kt topics alter orders --config retention.ms=30d", "Change a config"),
        ("kt topics alter orders --partitions 6", "Add partitions"),
        (
            "kt topics alter orders --replication-factor 1",
            "Change the number of replicas, and wait for the copies",
        ),
    ],
    shapes: &[&ALTERED],
    ignores: &["partition-size-limit-per-response"],
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
#[command(mut_group("topics", |topics| topics.required(true)))]
#[command(mut_arg("words", |words| words.help("Names or regular expressions, and configs as KEY=VALUE")))]
struct Args {
    #[command(flatten)]
    topics: TopicNames,
    /// Set a config, such as retention.ms=7d or retention.bytes=1GiB. Repeatable
    #[arg(short, long, value_name = "KEY=VALUE")]
    config: Vec<String>,
    /// Unset configs: remove the overrides, so that the defaults apply
    #[arg(long, alias = "delete", value_name = "KEY", value_delimiter = ',', value_parser = names::parse)]
    delete_config: Vec<String>,
    /// The new total of partitions. Keys then map to other partitions
    #[arg(short, long, value_name = "N", value_parser = parse_total)]
    partitions: Option<i32>,
    /// The new number of replicas. Waits until they have been copied
    #[arg(short, long, value_name = "N", conflicts_with_all = ["partitions", "config"])]
    replication_factor: Option<usize>,
    /// The bytes per second that each broker may use for those copies, such as 50MB
    #[arg(long, value_name = "RATE", value_parser = parse_rate, requires = "replication_factor")]
    #[arg(conflicts_with_all = ["partitions", "config"])]
    throttle: Option<i64>,
    /// Ignore missing topics: skip those that do not exist
    #[arg(long)]
    if_exists: bool,
    /// Only validate, and preview what would change
    #[arg(long)]
    dry_run: bool,
    /// The brokers of all partitions, such as 1:2,2:3. Only those of new ones apply
    #[arg(long, value_name = "BROKERS", value_parser = assignment::parse, requires = "partitions")]
    #[arg(conflicts_with = "replication_factor")]
    replica_assignment: Option<Assignment>,
}

#[derive(Debug, thiserror::Error)]
enum InvalidTotal {
    #[error("Kafka would read it as a total of {0}, not {0} more; give the new total, without a plus")]
    Increment(i32),
    #[error(transparent)]
    NotANumber(#[from] ParseIntError),
}

fn parse_total(text: &str) -> Result<i32, InvalidTotal> {
    let count = text.parse()?;

    if text.starts_with('+') {
        return Err(InvalidTotal::Increment(count));
    }
    Ok(count)
}

impl Verb for Args {
    type Request = Request;

    fn request(mut self, ui: &Ui) -> CliResult<Request> {
        let words = self.topics.take_configs()?;
        self.config.extend(words);

        let selection = Selection {
            topics: self.topics.to_change()?,
            excludes_internal: false,
            allows_missing: self.if_exists,
        };
        let is_dry_run = self.dry_run;
        let change = self.change(ui, selection)?;

        Ok(Request::Alter(Alteration { change, is_dry_run }))
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        super::connect_and_run(ui, session, request).await
    }
}

impl Args {
    fn change(self, ui: &Ui, selection: Selection) -> CliResult<Change> {
        // Kafka's script accepts this combination and ignores the option. A runbook must not begin to delete configs.
        let changes_layout = self.partitions.is_some() || self.replication_factor.is_some();
        if changes_layout && self.config.is_empty() && !self.delete_config.is_empty() {
            return Err(CliError::usage(
                "--delete-config cannot be used with --partitions or --replication-factor alone; \
                 to remove a config, run 'kt configs unset TOPIC KEY'",
            ));
        }

        let configs = ConfigChanges {
            added: pairs::parse(ui, &self.config)?,
            deleted: self.delete_config,
        };
        let growth = self.partitions.map(|total_count| Growth {
            total_count,
            assignment: self.replica_assignment.unwrap_or_default(),
            allows_same_count: true,
        });
        let pace = Pace {
            throttle: self.throttle,
            ..Pace::default()
        };

        let changes_others = !configs.is_empty() || growth.is_some();
        match (self.replication_factor, changes_others) {
            (Some(factor), false) => Ok(Change::ReplicationFactor {
                selection,
                factor,
                pace,
            }),
            (Some(_), true) => Err(CliError::usage("--replication-factor cannot be used with --config")),
            (None, true) => Ok(Change::ConfigsOrPartitions(AlterTopics {
                selection,
                configs,
                growth,
                checks_first: true,
                stops_at_internal: false,
            })),
            (None, false) => Err(ui.incomplete(
                "specify --partitions, --config, --delete-config or --replication-factor",
                "--config KEY=VALUE",
            )),
        }
    }
}

// What Kafka's script has printed with `--zookeeper`.
const USE_KAFKA_CONFIGS: &str = "\
WARNING: Altering topic configuration from this script has been deprecated and may be removed in future releases.
         Going forward, please use kafka-configs.sh for this functionality";

pub(crate) struct Alteration {
    pub change: Change,
    /// Whether `--dry-run` was given.
    pub is_dry_run: bool,
}

pub(crate) enum Change {
    ConfigsOrPartitions(AlterTopics),
    ReplicationFactor {
        selection: Selection,
        factor: usize,
        pace: Pace,
    },
}

#[boxed(?Send)]
pub(super) async fn run(ui: &mut Ui, session: &Session, admin: &Admin, request: Alteration) -> CliResult {
    match request.change {
        Change::ConfigsOrPartitions(request) => alter(ui, session, admin, request).await,
        Change::ReplicationFactor {
            selection,
            factor,
            pace,
        } => set_replication_factor(ui, session, admin, &selection, factor, pace).await,
    }
}

async fn alter(ui: &mut Ui, session: &Session, admin: &Admin, mut request: AlterTopics) -> CliResult {
    request.stops_at_internal = ui.has_removed_option("zookeeper");

    let changes = attend(ui, admin, async |front| request.plan(admin, front).await).await?;
    let altered = attend(ui, admin, async |front| Ok(changes.execute(admin, front).await)).await?;

    if !request.checks_first {
        print_configs_as_kafka(ui, altered.configs)?;
    } else if request.growth.is_none() {
        return changes::print_outcomes(ui, session, &altered.config_edits);
    } else {
        edits::fail_with(edits::failures(&altered.config_edits), "no partitions were added")?;

        // Stdout has the rows of the partitions.
        for outcome in &altered.config_edits {
            ui.note(&edits::line(&outcome.edit))?;
        }
    }

    if let Some(added) = altered.partitions {
        growth::print(ui, session, added)?;
    }
    match changes.refused {
        Some(topic) => Err(CliError::illegal_argument(format!(
            "The number of partitions for the internal topic {topic} cannot be changed."
        ))),
        None => Ok(()),
    }
}

fn print_configs_as_kafka(ui: &mut Ui, altered: Items<AlterConfigs, ()>) -> CliResult {
    for (change, _) in altered.iter().filter(|(_, result)| result.is_ok()) {
        if ui.prints_as_with_zookeeper() {
            writeln!(ui.out(), "{USE_KAFKA_CONFIGS}")?;
        }
        writeln!(ui.out(), "Updated config for topic {}.", change.resource.name)?;
    }
    all_ok(altered)
}

/// Prints the moves, as a dry run does, and waits for them.
async fn set_replication_factor(
    ui: &mut Ui,
    session: &Session,
    admin: &Admin,
    selection: &Selection,
    factor: usize,
    pace: Pace,
) -> CliResult {
    let names = attend(ui, admin, async |front| selection.existing(admin, front).await).await?;
    let factors = names.into_iter().map(|name| (name, factor)).collect();
    let moves = kt_apply::drift::moves(admin, &factors).await?;

    harms::check_lowered(&moves, &|topic| selection.names(topic), &ui.consent())?;
    harms::check_min_isr(admin, &moves, ui.consent()).await?;
    harms::check_racks(admin, &moves, ui.consent()).await?;

    let planned = edits::planned(moves.iter().map(Move::edit));
    ui.announce(|ui| session.print_edits(ui, &planned))?;

    moving::reach(ui, session, admin, moves, &Options::at(pace)).await
}
