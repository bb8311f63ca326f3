//! Deletes the records before an offset or a time (KIP-107).

pub(crate) mod offsets_file;
mod outcome;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_frame::cluster::nearest;
use kt_frame::ui::{Format, count, edits};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;
use kt_ops::identity::Identity;
use kt_ops::plan::records::DeleteRecords;
use kt_ops::plan::{Plan, losses};

pub(crate) use self::outcome::DELETED;
use self::outcome::{Outcome, PartitionOutcome};

/// How long a deletion waits for the offsets that it needs only to count the records.
const COUNT_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub(crate) struct Deletion {
    pub offsets: Offsets,
    /// Whether a listed topic or partition that does not exist stops the whole deletion. Kafka's script deletes from
    /// the others.
    pub checks_names: bool,
    pub is_dry_run: bool,
}

/// Which records go.
#[derive(Debug)]
pub(crate) enum Offsets {
    /// Each partition has its own offset.
    Listed(Vec<DeleteRecords>),
    OfTopic {
        topic: String,
        /// `None` means all partitions.
        partitions: Option<BTreeSet<i32>>,
        before: Before,
    },
}

impl Offsets {
    fn topics(&self) -> Vec<String> {
        match self {
            Self::Listed(changes) => {
                let names = changes.iter().map(|change| change.partition.topic.to_string());
                BTreeSet::from_iter(names).into_iter().collect()
            }
            Self::OfTopic { topic, .. } => vec![topic.clone()],
        }
    }
}

/// The first record that stays.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Before {
    /// -1 deletes all records.
    Offset(i64),
    /// The first record at or after this time, in milliseconds since 1970.
    Time(i64),
}

#[boxed]
pub(crate) async fn run(ui: &mut Ui, admin: &Admin, deletion: Deletion) -> CliResult {
    let is_dry_run = deletion.is_dry_run;
    let topics = deletion.offsets.topics();
    let mut plan = match make_plan(admin, deletion).await {
        Ok(plan) => plan,
        Err(e) => {
            nearest::hint_at_topics(ui, admin, &topics).await;
            return Err(e);
        }
    };

    if is_dry_run {
        plan = plan.with_present(admin).await;
        let low_watermarks = plan.changes().iter().zip(plan.present());
        let low_watermarks = low_watermarks.map(|(change, present)| change.new_start(&present.clone()?));
        outcome_of(&plan, low_watermarks, is_dry_run).print(ui)?;

        if ui.takes_notes() {
            edits::print_losses(ui, &losses::of(admin, &plan.edits()).await)?;
        }
        return Ok(());
    }

    if ui.takes_notes() {
        // An error is ignored here, because the deletion reports what is wrong with a partition.
        plan = plan.with_present(&admin.with_timeout(COUNT_TIMEOUT)).await;
    }
    if ui.format() == Format::Kafka {
        writeln!(ui.out(), "Executing records delete operation")?;
    }

    let results = plan.apply(admin).await;
    let low_watermarks = results.into_iter().map(|(_, low_watermark)| low_watermark);
    outcome_of(&plan, low_watermarks, is_dry_run).print(ui)
}

async fn make_plan(admin: &Admin, deletion: Deletion) -> CliResult<Plan<DeleteRecords>> {
    let mut identity = None;
    let changes = match deletion.offsets {
        Offsets::Listed(changes) => {
            if deletion.checks_names {
                let partitions = Vec::from_iter(changes.iter().map(|change| change.partition.clone()));
                let topics = partitions.iter().map(|partition| partition.topic.to_string());
                check_partitions(&partitions, &count_partitions(admin, topics.collect()).await?)?;
            }
            changes
        }
        Offsets::OfTopic {
            topic,
            partitions,
            before,
        } => {
            // An offset that is looked up belongs to the topic that exists now, and not to a later one of that name.
            identity = Some(Identity::read(admin, [topic.clone()].into()).await?);

            let partitions = find_partitions(admin, &topic, partitions).await?;
            find_offsets(admin, partitions, before).await?
        }
    };

    let changes = hash_map_order(changes, |change| &change.partition);
    Ok(Plan::of(changes).as_seen(identity.as_ref()))
}

async fn find_partitions(admin: &Admin, topic: &str, chosen: Option<BTreeSet<i32>>) -> CliResult<Vec<TopicPartition>> {
    let counts = count_partitions(admin, [topic.to_owned()].into()).await?;
    let count = counts.get(topic).copied().unwrap_or_default();

    let numbers = chosen.unwrap_or_else(|| (0..).take(count).collect());
    let partitions = Vec::from_iter(numbers.into_iter().map(|number| TopicPartition::new(topic, number)));

    check_partitions(&partitions, &counts)?;
    Ok(partitions)
}

/// Returns the number of partitions of each topic. Fails if any topic cannot be described.
async fn count_partitions(admin: &Admin, topics: BTreeSet<String>) -> CliResult<BTreeMap<String, usize>> {
    let mut counts = BTreeMap::new();
    let mut problems = Vec::new();

    for (topic, described) in admin.describe_topics(&Vec::from_iter(topics), false).await {
        match described {
            Ok(described) => {
                counts.insert(topic, described.partitions.len());
            }
            Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {
                problems.push(format!("Topic '{topic}' does not exist."));
            }
            Err(e) => problems.push(format!("{topic}: {}", e.text())),
        }
    }

    refuse_for(problems)?;
    Ok(counts)
}

fn check_partitions(partitions: &[TopicPartition], counts: &BTreeMap<String, usize>) -> CliResult {
    let mut problems = Vec::new();

    for partition in partitions {
        let existing = counts.get(&*partition.topic).copied().unwrap_or_default();
        if !usize::try_from(partition.partition).is_ok_and(|number| number < existing) {
            let existing = count(existing, "partition");
            problems.push(format!(
                "Partition {partition} does not exist: the topic has {existing}."
            ));
        }
    }

    refuse_for(problems)
}

fn refuse_for(problems: Vec<String>) -> CliResult {
    edits::fail_with(problems, "no records were deleted")
}

async fn find_offsets(admin: &Admin, partitions: Vec<TopicPartition>, before: Before) -> CliResult<Vec<DeleteRecords>> {
    match before {
        Before::Offset(before) => {
            let changes = partitions
                .into_iter()
                .map(|partition| DeleteRecords { partition, before });
            Ok(changes.collect())
        }
        Before::Time(time_ms) => {
            let found = DeleteRecords::before_time(admin, &partitions, time_ms).await;

            let mut changes = Vec::new();
            for (partition, change) in partitions.iter().zip(found) {
                changes.push(change.map_err(|e| CliError::failed(format!("{partition}: {}", e.text())))?);
            }
            Ok(changes)
        }
    }
}

/// `low_watermarks` has one result for each change of the plan.
fn outcome_of(
    plan: &Plan<DeleteRecords>,
    low_watermarks: impl Iterator<Item = Result<i64, ApiError>>,
    is_dry_run: bool,
) -> Outcome {
    let mut partitions = Vec::new();

    for (index, (change, low_watermark)) in plan.changes().iter().zip(low_watermarks).enumerate() {
        let extent = plan.present().get(index).and_then(|present| present.as_ref().ok());
        partitions.push(PartitionOutcome {
            partition: change.partition.clone(),
            old_start: extent.map(|extent| extent.start),
            low_watermark,
        });
    }

    Outcome { partitions, is_dry_run }
}
