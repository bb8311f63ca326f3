//! Deletes the records before an offset or a time (KIP-107).

pub mod changes;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chrono::{DateTime, TimeZone};
use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_common::harm::{Consent, HarmId};
use kt_common::identity::Identity;
use kt_common::time::{Readings, parse_time};
use kt_common::words::count;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};
use kt_java::hash::hash_map_order;

use self::changes::DeleteRecords;
use crate::operations::Error;
use crate::plan::Plan;

/// How long a deletion waits for the offsets that it needs only to count the records.
const COUNT_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub struct Deletion {
    pub offsets: Offsets,
    /// Whether a partition that does not exist, or that the cluster would refuse, stops the whole deletion. Kafka's
    /// script deletes from the others.
    pub checks_names: bool,
    /// Whether the outcomes have the first offsets from before the deletion.
    pub counts_records: bool,
    pub is_dry_run: bool,
}

/// Which records go.
#[derive(Clone, Debug)]
pub enum Offsets {
    /// Each partition has its own offset.
    Listed(Vec<DeleteRecords>),
    OfTopics {
        topics: Vec<String>,
        /// `None` means all partitions.
        partitions: Option<BTreeSet<i32>>,
        before: Before,
    },
}

impl Offsets {
    pub fn topics(&self) -> Vec<String> {
        match self {
            Self::Listed(changes) => {
                let names = changes.iter().map(|change| change.partition.topic.to_string());
                BTreeSet::from_iter(names).into_iter().collect()
            }
            Self::OfTopics { topics, .. } => topics.clone(),
        }
    }
}

/// The first record that stays.
#[derive(Clone, Copy, Debug)]
pub enum Before {
    /// -1 deletes all records.
    Offset(i64),
    /// The first record at or after this time, in milliseconds since 1970.
    Time(i64),
    /// Like `Time` with the UTC reading, for a time that the user may have meant as a local one.
    TimeWithoutZone(Readings),
}

impl Before {
    /// Parses a time that a user has typed in the zone of `now`.
    pub fn time<Zone: TimeZone>(text: &str, now: &DateTime<Zone>) -> Result<Self, String> {
        let time_ms = parse_time(text, now.to_utc())?;

        Ok(Readings::of(text, now).map_or(Self::Time(time_ms), Self::TimeWithoutZone))
    }
}

#[derive(Debug)]
pub struct PartitionOutcome {
    pub partition: TopicPartition,
    /// The first offset before the deletion, if it was read.
    pub old_start: Option<i64>,
    pub low_watermark: Result<i64, ApiError>,
}

impl PartitionOutcome {
    /// Counted by their offsets.
    pub fn deleted_records(&self) -> Option<usize> {
        let low_watermark = self.low_watermark.as_ref().ok()?;

        usize::try_from(low_watermark.checked_sub(self.old_start?)?).ok()
    }
}

impl Deletion {
    #[boxed]
    pub async fn plan(&self, admin: &Admin, consent: &Consent) -> Result<Plan<DeleteRecords>, Error> {
        let mut plan = plan_changes(admin, self).await?;
        if self.checks_names && plan.changes().len() > 1 {
            plan = plan.all_or_none();
        }

        if self.is_dry_run {
            plan = plan.with_present(admin).await;
        } else if self.counts_records {
            // An error is ignored here, because the deletion reports what is wrong with a partition.
            let timeout = COUNT_TIMEOUT.min(admin.timeout() / 5);
            plan = plan.with_present(&admin.with_timeout(timeout)).await;
        }

        if let Offsets::OfTopics {
            before: Before::TimeWithoutZone(readings),
            ..
        } = self.offsets
            && consent.checks(HarmId::AMBIGUOUS_TIME)
        {
            let mut partitions: Vec<_> = plan.changes().iter().map(|change| change.partition.clone()).collect();
            partitions.sort();

            if let Some(harm) = readings.harm(admin, &partitions).await? {
                consent.permit(harm)?;
            }
        }
        Ok(plan)
    }

    /// Deletes the records, or predicts that in a dry run. The outcomes are in the order in which Kafka prints them.
    #[boxed]
    pub async fn execute(&self, admin: &Admin, plan: &Plan<DeleteRecords>) -> Vec<PartitionOutcome> {
        let low_watermarks = if self.is_dry_run {
            plan.predict(admin).await
        } else {
            plan.apply(admin).await.into_iter().map(|(_, result)| result).collect()
        };

        let mut outcomes = Vec::new();
        for (index, (change, low_watermark)) in plan.changes().iter().zip(low_watermarks).enumerate() {
            let extent = plan.present().get(index).and_then(|present| present.as_ref().ok());
            outcomes.push(PartitionOutcome {
                partition: change.partition.clone(),
                old_start: extent.map(|extent| extent.start),
                low_watermark,
            });
        }
        outcomes
    }
}

async fn plan_changes(admin: &Admin, deletion: &Deletion) -> Result<Plan<DeleteRecords>, Error> {
    let mut identity = None;
    let changes = match deletion.offsets.clone() {
        Offsets::Listed(changes) => {
            if deletion.checks_names {
                let partitions: Vec<_> = changes.iter().map(|change| change.partition.clone()).collect();
                let topics = partitions.iter().map(|partition| partition.topic.to_string());
                check_partitions(&partitions, &count_partitions(admin, topics.collect()).await?)?;
            }
            changes
        }
        Offsets::OfTopics {
            topics,
            partitions,
            before,
        } => {
            // An offset that is looked up belongs to the topic that exists now, and not to a later one of that name.
            let topics = BTreeSet::from_iter(topics);
            identity = Some(Identity::read(admin, topics.clone()).await?);

            let partitions = find_partitions(admin, topics, partitions).await?;
            find_offsets(admin, partitions, before).await?
        }
    };

    let changes = hash_map_order(changes, |change| &change.partition);
    Ok(Plan::of(changes).as_seen(identity.as_ref()))
}

async fn find_partitions(
    admin: &Admin,
    topics: BTreeSet<String>,
    chosen: Option<BTreeSet<i32>>,
) -> Result<Vec<TopicPartition>, Error> {
    let counts = count_partitions(admin, topics).await?;

    let mut partitions = Vec::new();
    for (topic, count) in &counts {
        let numbers = chosen.clone().unwrap_or_else(|| (0..).take(*count).collect());
        partitions.extend(
            numbers
                .into_iter()
                .map(|number| TopicPartition::new(topic.as_str(), number)),
        );
    }

    check_partitions(&partitions, &counts)?;
    Ok(partitions)
}

/// Returns the number of partitions of each topic. Fails if any topic cannot be described.
async fn count_partitions(admin: &Admin, topics: BTreeSet<String>) -> Result<BTreeMap<String, usize>, Error> {
    let mut counts = BTreeMap::new();
    let mut problems = Vec::new();

    for (topic, described) in admin
        .describe_topics(&topics.into_iter().collect::<Vec<_>>(), false)
        .await
    {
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

fn check_partitions(partitions: &[TopicPartition], counts: &BTreeMap<String, usize>) -> Result<(), Error> {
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

fn refuse_for(problems: Vec<String>) -> Result<(), Error> {
    if problems.is_empty() {
        return Ok(());
    }

    Err(Error::WrongPartitions(problems))
}

async fn find_offsets(
    admin: &Admin,
    partitions: Vec<TopicPartition>,
    before: Before,
) -> Result<Vec<DeleteRecords>, Error> {
    let time_ms = match before {
        Before::Offset(before) => {
            let changes = partitions
                .into_iter()
                .map(|partition| DeleteRecords { partition, before });
            return Ok(changes.collect());
        }
        Before::Time(time_ms) => time_ms,
        Before::TimeWithoutZone(readings) => readings.utc.timestamp_millis(),
    };

    let found = DeleteRecords::before_time(admin, &partitions, time_ms).await;

    let mut changes = Vec::new();
    for (partition, change) in partitions.iter().zip(found) {
        changes.push(change.map_err(|e| Error::WrongPartitions(vec![format!("{partition}: {}", e.text())]))?);
    }
    Ok(changes)
}
