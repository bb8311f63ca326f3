//! Predicts which records a plan destroys, and which consumer groups have not read them yet.
//!
//! Dry runs and confirmation prompts show the result. An [`Edit`] is the effect of a change on one resource (its
//! `thing`), with the state `before` and `after`.
//!
//! [`of`] works in three steps:
//!
//! 1. `risk` classifies each edit by what it can destroy.
//! 2. Each risk becomes a `Threat` to a topic. For config changes, `settings` computes the topic's effective configs
//!    before and after, and `retention` finds the records that brokers will then remove.
//! 3. Each threat is measured against the topic's offsets and its groups, and becomes a [`Loss`], which `wording`
//!    prints.

mod retention;
mod risk;
mod settings;
mod wording;

use std::collections::{BTreeMap, BTreeSet};

use kt_client::admin::Admin;
use kt_client::wording::list;
use kt_common::survey::{self, GroupOffset, Survey};
use kt_formats::boxed;
use serde::{Deserialize, Serialize};

use self::risk::Risk;
use super::{Edit, Resource};

/// With a retention below this, even the newest records are deleted soon. Such a value is often meant as seconds.
pub const IMMINENT_MS: i64 = 3_600_000;

/// The records that one topic loses. Saved plans store it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Loss {
    /// Empty if the cause is [`Cause::Unknown`] for no particular topic.
    pub topic: String,
    /// The number of lost records, counted by offsets. `None` if a broker did not report the offsets.
    pub records: Option<i64>,
    /// The groups that have offsets in the topic, or are assigned a part of it.
    pub readers: Vec<String>,
    /// Whether `readers` is known to be complete.
    pub are_readers_known: bool,
    #[serde(default, skip_serializing_if = "Cause::is_deletion")]
    pub cause: Cause,
    /// The readers that have not read all of these records.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unread_by: Vec<String>,
    /// The newer records that a retention below [`IMMINENT_MS`] deletes soon after.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub soon_after: Option<i64>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Cause {
    #[default]
    Deletion,
    RetentionMs(i64),
    RetentionBytes(i64),
    /// The topic becomes compacted, or is compacted sooner.
    Compaction,
    /// A compacted topic gets more partitions.
    MovedKeys,
    /// The effect cannot be predicted, for this reason.
    Unknown(String),
}

impl Cause {
    fn is_deletion(&self) -> bool {
        *self == Self::Deletion
    }

    /// Whether a topic gets more partitions, and nothing shows that it is not compacted.
    pub(super) fn may_be_moved_keys(&self) -> bool {
        matches!(self, Self::Unknown(reason) if reason.starts_with(wording::HIDDEN_POLICY))
    }
}

/// The records of a topic that a change threatens.
struct Threat {
    topic: String,
    cause: Cause,
    /// For each affected partition, the first offset that survives, or `None` if that is unknown. Partitions that are
    /// not in the map lose nothing. Without a map, all records are threatened.
    first_kept: Option<BTreeMap<i32, Option<i64>>>,
}

impl Threat {
    fn to_all(topic: &str, cause: Cause) -> Self {
        Self {
            topic: topic.to_owned(),
            cause,
            first_kept: None,
        }
    }

    /// The threatened offsets of a partition. `None` if they are unknown.
    fn offsets(&self, number: i32, partition: &survey::Partition) -> Option<std::ops::Range<i64>> {
        let Some(by_partition) = &self.first_kept else {
            return Some(partition.start?..partition.end?);
        };
        let Some(&first_kept) = by_partition.get(&number) else {
            return Some(0..0);
        };

        Some(partition.start?..partition.end?.min(first_kept?))
    }

    /// Counts the threatened records. `None` if the count is unknown for any partition.
    fn records(&self, survey: &Survey) -> Option<i64> {
        let mut records = 0;
        for (number, partition) in (0..).zip(&survey.topic(&self.topic)?.partitions) {
            let offsets = self.offsets(number, partition)?;
            records += (offsets.end - offsets.start).max(0);
        }
        Some(records)
    }

    /// Whether a group has yet to consume any threatened record. `rows` are its partitions of this topic, in order.
    fn is_unread(&self, survey: &Survey, rows: &[GroupOffset]) -> bool {
        let partitions = survey
            .topic(&self.topic)
            .into_iter()
            .flat_map(|topic| &topic.partitions);

        (0..).zip(partitions).any(|(number, partition)| {
            let row = rows.binary_search_by_key(&number, |row| row.partition.partition);
            // A group without a row for this partition counts as having read none of it.
            let committed = row.map_or(0, |index| rows[index].offset);
            self.offsets(number, partition)
                .is_some_and(|offsets| offsets.start.max(committed) < offsets.end)
        })
    }

    /// Extends the threat to all records of the topic. Returns how many that adds, if it is known to add any.
    fn extend_to_all(&mut self, survey: &Survey) -> Option<i64> {
        let records_before = self.records(survey);
        self.first_kept = None;

        let added = self.records(survey)? - records_before?;
        (added > 0).then_some(added)
    }

    /// Counts the records and finds their readers. `survey` has the offsets and the groups, if they could be read.
    fn into_loss(mut self, survey: Option<&Survey>) -> Loss {
        let mut loss = Loss::default();

        if let Some(survey) = survey {
            loss.records = self.records(survey);
            loss.are_readers_known = survey.knows_all_groups();

            // With such a short retention, the remaining records expire soon, too. So a group that has not read
            // them belongs in `unread_by` as well.
            if matches!(self.cause, Cause::RetentionMs(ms) if ms < IMMINENT_MS) {
                loss.soon_after = self.extend_to_all(survey);
            }

            for group in &survey.groups {
                let rows = rows_of_topic(&group.partitions, &self.topic);
                if rows.is_empty() {
                    continue;
                }

                loss.readers.push(group.name.clone());
                if self.is_unread(survey, rows) {
                    loss.unread_by.push(group.name.clone());
                }
            }
        }

        Loss {
            topic: self.topic,
            cause: self.cause,
            ..loss
        }
    }
}

/// Selects one topic's entries among the partitions of a group, which are sorted by topic.
fn rows_of_topic<'a>(rows: &'a [GroupOffset], topic: &str) -> &'a [GroupOffset] {
    let start = rows.partition_point(|row| *row.partition.topic < *topic);
    let end = rows.partition_point(|row| *row.partition.topic <= *topic);
    &rows[start..end]
}

/// Whether an edit can destroy records although that is not its purpose, as a shorter retention does.
pub(super) fn may_destroy_indirectly(edit: &Edit) -> bool {
    match Risk::of(edit) {
        Risk::Cleanup(_) | Risk::MorePartitions(_) => true,
        // Among the unknown risks, only that of an unclean leader election counts as a side effect.
        Risk::Unknown(_) => matches!(&edit.thing, Resource::Other { what, .. } if what == "leader"),
        Risk::Nothing | Risk::WholeTopic(_) | Risk::Before { .. } => false,
    }
}

/// Returns the losses that these edits would cause. Changes nothing.
#[boxed]
pub async fn of(admin: &Admin, edits: &[Edit]) -> Vec<Loss> {
    let mut threats = threats_of(admin, edits).await;

    let mut topics: BTreeSet<String> = threats.iter().map(|threat| threat.topic.clone()).collect();
    // The empty name stands for a threat to no particular topic.
    topics.remove("");
    let survey = if topics.is_empty() {
        None
    } else {
        survey::of_topics(admin, topics).await.ok()
    };

    // Only the offsets show which of a topic's records a new retention removes.
    if let Some(survey) = &survey {
        retention::narrow(admin, survey, &mut threats).await;
    }

    let losses = threats.into_iter().map(|threat| threat.into_loss(survey.as_ref()));

    // A deletion is listed even if it removes no record, so that `differences` can notice records that arrive later.
    losses
        .filter(|loss| loss.cause.is_deletion() || loss.records != Some(0))
        .collect()
}

/// Returns what these edits would lose in time: all records of each topic whose cleanup becomes stricter.
#[boxed]
pub(super) async fn eventual(admin: &Admin, edits: &[Edit]) -> Vec<Loss> {
    let threats = threats_of(admin, edits).await;
    if threats.is_empty() {
        return Vec::new();
    }

    let topics: BTreeSet<String> = threats.iter().map(|threat| threat.topic.clone()).collect();
    let survey = survey::of_topics(admin, topics).await.ok();

    let losses = threats.into_iter().map(|threat| threat.into_loss(survey.as_ref()));
    losses.filter(|loss| loss.records != Some(0)).collect()
}

/// Returns the threats that these edits pose, sorted by topic.
async fn threats_of(admin: &Admin, edits: &[Edit]) -> Vec<Threat> {
    let mut threats = Vec::new();
    let mut truncated = BTreeMap::<&str, BTreeMap<i32, Option<i64>>>::new();
    let mut cleanup_edits = Vec::new();
    let mut gaining_partitions = BTreeSet::new();

    for edit in edits {
        match Risk::of(edit) {
            Risk::Nothing => {}
            Risk::WholeTopic(topic) => threats.push(Threat::to_all(topic, Cause::Deletion)),
            Risk::Before {
                topic,
                partition,
                offset,
            } => {
                truncated.entry(topic).or_default().insert(partition, offset);
            }
            Risk::Cleanup(edit) => cleanup_edits.push(edit),
            Risk::MorePartitions(topic) => {
                gaining_partitions.insert(topic);
            }
            Risk::Unknown(reason) => {
                threats.push(Threat::to_all("", Cause::Unknown(format!("{}: {reason}", edit.thing))))
            }
        }
    }

    for (topic, first_kept) in truncated {
        threats.push(Threat {
            first_kept: Some(first_kept),
            ..Threat::to_all(topic, Cause::Deletion)
        });
    }
    if !cleanup_edits.is_empty() || !gaining_partitions.is_empty() {
        threats.extend(retention::threats(admin, &cleanup_edits, &gaining_partitions).await);
    }
    threats.sort_by(|a, b| a.topic.cmp(&b.topic));
    threats
}

/// Computes the losses again, and returns their [`differences`] from those that the user has agreed to.
#[boxed]
pub async fn grown_since(admin: &Admin, edits: &[Edit], agreed: &[Loss]) -> Vec<String> {
    if agreed.is_empty() {
        return Vec::new();
    }
    differences(agreed, &of(admin, edits).await)
}

/// Describes where more is at stake `now` than the user agreed to `then`: an empty topic has got records, a topic
/// would lose far more records, or a topic has a new consumer group.
pub fn differences(then: &[Loss], now: &[Loss]) -> Vec<String> {
    let agreed: BTreeMap<&str, &Loss> = then.iter().map(|loss| (loss.topic.as_str(), loss)).collect();
    let mut differences = Vec::new();
    for now in now {
        let topic = &now.topic;
        let Some(then) = agreed.get(topic.as_str()) else {
            continue;
        };

        if then.records == Some(0) && now.records != Some(0) {
            let has = if now.records.is_some() { "has" } else { "may have" };
            differences.push(format!("topic {topic} was empty, but {has} records now"));
        } else if let (Some(agreed), Some(records)) = (then.records, now.records)
            && is_far_more(records, agreed)
        {
            differences.push(format!(
                "topic {topic} would now lose {records} records instead of {agreed}"
            ));
        }

        let new_readers: Vec<_> = now
            .readers
            .iter()
            .filter(|group| !then.readers.contains(group))
            .collect();
        if then.are_readers_known && !new_readers.is_empty() {
            differences.push(format!("topic {topic} is now read by {}", list("group", &new_readers)));
        }
    }
    differences
}

/// A topic that is in use gains records while a plan is reviewed, so a loss has to more than double to be another one.
fn is_far_more(records: i64, agreed: i64) -> bool {
    const TOLERATED_RECORDS: i64 = 10;

    records - agreed > agreed.max(TOLERATED_RECORDS)
}
