//! Adds partitions to topics.

use std::collections::BTreeMap;

use kt_client::admin::{Admin, Items, NewPartitions, TopicDescription};
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_frame::cluster::Session;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_ops::plan::topics::AddPartitions;
use kt_ops::plan::{Change, Plan};
use serde_json::json;

use super::assignment::Assignment;
use super::selection::Selection;
use super::{all_ok, error_cell, internal, note_partial_failure};

/// What Kafka's script has printed with `--zookeeper`.
const KEYS_MOVE: &str = "WARNING: If partitions are increased for a topic that has a key, the partition logic or \
                         ordering of the messages will be affected";

pub(crate) static ALTERED: Shape = Shape {
    action: "--alter",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition_count", "requested number of partitions").headed("PARTITIONS"),
        table::ERROR,
        table::CONFIRMED,
        table::CHANGE_ID,
    ],
};

pub(crate) struct Growth {
    pub total_count: i32,
    /// Its first entries are for the partitions that exist, and are skipped.
    pub assignment: Assignment,
    /// Whether a topic may have that many partitions already. Kafka's script fails then.
    pub allows_same_count: bool,
}

impl Growth {
    fn is_met_by(&self, topic: &TopicDescription) -> bool {
        let mut placements = topic.partitions.iter().zip(self.assignment.values());

        usize::try_from(self.total_count) == Ok(topic.partitions.len())
            && placements.all(|(partition, brokers)| partition.replicas.iter().map(|node| &node.id).eq(brokers))
    }
}

#[boxed]
pub(super) async fn add_partitions(
    ui: &mut Ui,
    session: &Session,
    admin: &Admin,
    selection: &Selection,
    mut names: Vec<String>,
    growth: &Growth,
) -> CliResult {
    let refused = internal::stop_as_with_zookeeper(ui, &mut names);
    if names.is_empty() {
        ui.note("nothing was changed")?;
    }

    let mut altered = plan(admin, names, growth).await?.apply(admin).await;
    selection.skip_vanished(ui, &mut altered, |change| &change.topic)?;
    if growth.allows_same_count {
        accept_same_count(ui, admin, growth, &mut altered).await?;
    }
    print(ui, session, growth, altered)?;

    match refused {
        Some(topic) => Err(CliError::illegal_argument(format!(
            "The number of partitions for the internal topic {topic} cannot be changed."
        ))),
        None => Ok(()),
    }
}

async fn plan(admin: &Admin, names: Vec<String>, growth: &Growth) -> CliResult<Plan<AddPartitions>> {
    let mut present_counts = BTreeMap::new();
    if !growth.assignment.is_empty() {
        for (name, topic) in admin.describe_topics(&names, false).await {
            let topic = topic.map_err(|e| e.in_execution_exception().in_runtime_exception())?;
            present_counts.insert(name, topic.partitions.len());
        }
    }

    let mut changes = Vec::new();
    for topic in names {
        let present = present_counts.get(&topic);
        let assignments = present.map(|count| growth.assignment.values().skip(*count).cloned().collect());
        let partitions = NewPartitions {
            total_count: growth.total_count,
            assignments,
        };
        changes.push(AddPartitions { topic, partitions });
    }
    Ok(Plan::of(changes))
}

/// The controller refuses the present count with the same error as a smaller one.
async fn accept_same_count(
    ui: &mut Ui,
    admin: &Admin,
    growth: &Growth,
    altered: &mut Items<AddPartitions, ()>,
) -> CliResult {
    for (change, result) in altered {
        let Some(error) = result
            .as_ref()
            .err()
            .filter(|e| e.code == ErrorCode::INVALID_PARTITIONS)
        else {
            continue;
        };
        let Some((name, Ok(topic))) = admin
            .describe_topics(std::slice::from_ref(&change.topic), false)
            .await
            .pop()
        else {
            continue;
        };

        // If another job has just added the partitions, this broker may not show them yet.
        let is_behind = usize::try_from(growth.total_count).is_ok_and(|total| topic.partitions.len() < total);
        if growth.is_met_by(&topic) || (is_behind && change.made_already(admin, error).await.is_some()) {
            let partitions = kt_frame::ui::count(growth.total_count.unsigned_abs() as usize, "partition");
            ui.note(&format!("topic {name} already has {partitions}"))?;
            *result = Ok(());
        }
    }
    Ok(())
}

fn print(ui: &mut Ui, session: &Session, growth: &Growth, altered: Items<AddPartitions, ()>) -> CliResult {
    if ui.format() == Format::Kafka {
        let results = altered.iter().map(|(change, result)| (change.topic.as_str(), result));
        note_partial_failure(ui, "changed", results)?;

        if ui.prints_as_with_zookeeper() {
            for _ in altered.iter().filter(|(_, result)| result.is_ok()) {
                writeln!(ui.out(), "{KEYS_MOVE}\nAdding partitions succeeded!")?;
            }
        }
        return all_ok(altered);
    }

    let mut sheet = Sheet::new(&ALTERED);
    for (change, result) in &altered {
        let row = vec![json!(change.topic), json!(growth.total_count), error_cell(result)];
        sheet.push_change(row, session.changes().receipt_of(change));
    }
    sheet.print_and_end(ui, all_ok(altered))
}

/// For a command that changes configs first. The broker would refuse only after that.
pub(super) async fn check_growth(admin: &Admin, names: &[String], total: i32) -> CliResult {
    for (name, topic) in admin.describe_topics(names, false).await {
        let present = topic?.partitions.len();
        if usize::try_from(total).unwrap_or(0) < present {
            return Err(CliError::failed(format!(
                "--partitions cannot be below the {present} of topic {name}; nothing was changed"
            )));
        }
    }
    Ok(())
}
