//! Accounts for every offset that a consumer was told to read: each one is either received or reported as a [`Gap`].
//!
//! The ledger compares the offsets that arrive with the offsets that it expected, and applies topic changes to the
//! positions. It does no I/O and reads no clock. For example, if a partition's position is 10 and a fetch returns the
//! offsets 14 to 18, the ledger queues a gap for 10 to 13, and moves the position to 19.
//!
//! A position belongs to an *incarnation* of a topic, which lasts from its creation to its deletion. Later incarnations
//! compare as greater. A *range* is a read that stops at a fixed end offset in each partition.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use super::catalog::{Change, ChangeKind, Incarnation};
use super::event::{Event, TopicChange};
use super::fetch::Start;
use super::gap::{Cause, Gap};
use super::settings::Policy;
use crate::error::ApiError;
use crate::wording;

/// Where reading resumes in a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Position {
    /// The incarnation of the topic that the offsets belong to.
    pub incarnation: Incarnation,
    pub next: Start,
    /// The leader epoch of the record before `next`, if it is known.
    pub leader_epoch: Option<i32>,
    /// Exclusive. `None` reads for ever.
    pub end: Option<i64>,
}

/// Which partitions a consumer reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Coverage {
    /// The assigned partitions, each up to a fixed end offset.
    Range,
    /// The assigned partitions, for ever.
    Assigned,
    /// The assigned partitions, and all partitions that are added later.
    Topics,
    /// Like `Topics`, but a deleted topic is dropped instead of waited for.
    Pattern,
    /// The partitions that the consumer group assigns.
    #[cfg(feature = "librdkafka")]
    Group,
}

/// The offsets that are still to be read, and the events that the caller has not received yet.
#[derive(Debug)]
pub(super) struct Ledger {
    pub coverage: Coverage,
    policy: Policy,
    pub positions: BTreeMap<TopicPartition, Position>,
    pub events: VecDeque<Event>,
}

impl Ledger {
    pub fn new(coverage: Coverage, policy: Policy) -> Self {
        Self {
            coverage,
            policy,
            positions: BTreeMap::new(),
            events: VecDeque::new(),
        }
    }

    pub fn is_finished(&self) -> bool {
        self.coverage == Coverage::Range && self.positions.is_empty()
    }

    /// Advances a partition past offsets that have arrived, and reports a gap if they do not start where expected.
    ///
    /// Returns the previous position, or `None` if the records must not be delivered.
    pub fn note_received(&mut self, partition: &TopicPartition, offsets: Range<i64>) -> Option<Position> {
        let position = self.positions.get_mut(partition)?;
        let previous = *position;
        // A start such as `Earliest` has no offset yet, so whichever offset arrives first is the expected one.
        let expected = previous.next.offset().unwrap_or(offsets.start);

        // If earlier offsets arrive than expected, the log was truncated. A range never returns an offset twice, so
        // the partition ends here.
        let is_range = previous.end.is_some();
        if is_range && offsets.start < expected {
            self.skip_from(partition, expected, Cause::Truncated);
            return None;
        }

        position.next = Start::Offset(offsets.end);

        let end = previous.end.unwrap_or(i64::MAX);
        if offsets.start > expected {
            self.events.push_back(Event::Gap(Gap::Offsets {
                partition: partition.clone(),
                offsets: expected..offsets.start.min(end),
                cause: Cause::Deleted,
            }));
        } else if offsets.start < expected {
            self.events.push_back(Event::Gap(Gap::Rewound {
                partition: partition.clone(),
                from: expected,
                to: offsets.start,
            }));
        }

        if offsets.end >= end {
            self.positions.remove(partition);
        }
        Some(previous)
    }

    /// Skips the part of a range that cannot arrive any more, given the result of looking up a partition's end offset.
    pub fn check_end(&mut self, partition: &TopicPartition, end: Result<i64, ApiError>) {
        match end {
            Ok(end) => self.skip_from(partition, end, Cause::Truncated),
            Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => self.skip_rest(partition, topic_deleted()),
            Err(e) => self.skip_rest(partition, Cause::Unavailable(wording::obstacle(&e))),
        }
    }

    /// Reports all unread offsets of a partition's range as a gap.
    pub fn skip_rest(&mut self, partition: &TopicPartition, cause: Cause) {
        // `skip_from` never starts before the next offset to read.
        self.skip_from(partition, i64::MIN, cause);
    }

    /// Ends a partition's range at `offset`, and reports the unread offsets from there on as a gap. Does nothing if the
    /// partition has no end.
    fn skip_from(&mut self, partition: &TopicPartition, offset: i64, cause: Cause) {
        let Some(position) = self.positions.get_mut(partition) else {
            return;
        };

        let Some(end) = position.end else { return };

        let next = position.next.offset().unwrap_or(0);
        let skipped = offset.max(next)..end;
        if skipped.is_empty() {
            return;
        }

        position.end = Some(skipped.start);
        let is_finished = skipped.start == next;
        if is_finished {
            self.positions.remove(partition);
        }

        self.events.push_back(Event::Gap(Gap::Offsets {
            partition: partition.clone(),
            offsets: skipped,
            cause,
        }));
    }

    /// The partitions of the changed topic that have a position.
    fn partitions_of(&self, change: &Change) -> Vec<TopicPartition> {
        let first = TopicPartition::new(change.topic.name.clone(), i32::MIN);
        let last = TopicPartition::new(change.topic.name.clone(), i32::MAX);

        self.positions
            .range(first..=last)
            .map(|(partition, _)| partition.clone())
            .collect()
    }

    /// Applies a change of a topic, and queues its event. Returns whether the fetches must restart at new positions.
    pub fn apply(&mut self, change: &Change) -> bool {
        if self.coverage == Coverage::Range {
            self.apply_to_range(change);
            return false;
        }

        let topic = &change.topic;
        let previous_positions = self.positions.clone();
        // These are the added partitions if the topic has grown, and otherwise all of its partitions.
        let partitions = match change.kind {
            ChangeKind::Grown { from } => from..topic.partitions,
            ChangeKind::Created | ChangeKind::Recreated | ChangeKind::Deleted => 0..topic.partitions,
        };

        match change.kind {
            ChangeKind::Deleted if self.coverage == Coverage::Pattern => {
                self.positions.retain(|partition, _| partition.topic != topic.name);
            }
            // The positions stay, because the consumer waits for the topic to be created again.
            ChangeKind::Deleted => {}
            ChangeKind::Grown { .. } | ChangeKind::Created | ChangeKind::Recreated => {
                self.update_positions(change, &partitions);
                self.add_positions(change, &partitions);
            }
        }

        let topic_change = TopicChange {
            topic: topic.name.clone(),
            topic_id: topic.id,
            note: self.describe(change, &partitions),
            partitions,
        };
        self.events.push_back(match change.kind {
            ChangeKind::Grown { .. } => Event::NewPartition(topic_change),
            ChangeKind::Created => Event::NewTopic(topic_change),
            ChangeKind::Recreated => Event::Recreated(topic_change),
            ChangeKind::Deleted => Event::Deleted(topic_change),
        });

        self.positions != previous_positions
    }

    /// A range refers to the topic as it was when the range was chosen. So new partitions are ignored, and the rest of
    /// the range is lost if the topic is deleted.
    fn apply_to_range(&mut self, change: &Change) {
        let cause = match change.kind {
            ChangeKind::Grown { .. } | ChangeKind::Created => return,
            ChangeKind::Recreated => Cause::Recreated,
            ChangeKind::Deleted => topic_deleted(),
        };

        for partition in self.partitions_of(change) {
            self.skip_rest(&partition, cause.clone());
        }
    }

    fn reads_new_partitions(&self) -> bool {
        matches!(self.coverage, Coverage::Topics | Coverage::Pattern)
    }

    /// Moves the existing positions in a topic to its current incarnation, and drops those of partitions that no longer
    /// exist. With [`Policy::SkipNothing`], a recreated or newly added partition restarts at its earliest offset.
    fn update_positions(&mut self, change: &Change, new_partitions: &Range<i32>) {
        for partition in self.partitions_of(change) {
            let Some(position) = self.positions.get_mut(&partition) else {
                continue;
            };

            // Not every position is outdated: a group may have assigned a partition of the new incarnation already.
            let is_outdated = position.incarnation < change.incarnation;
            // A position that still says `Latest` in a new partition was waiting for that partition to be created. All
            // of its records were written after the consumer started, so none may be skipped.
            let was_awaited = position.next == Start::Latest && new_partitions.contains(&partition.partition);

            if self.policy == Policy::SkipNothing && (is_outdated || was_awaited) {
                position.next = Start::Earliest;
            }
            if is_outdated {
                position.leader_epoch = None;
            }
            position.incarnation = position.incarnation.max(change.incarnation);

            // A recreated topic may have fewer partitions than before. The position is dropped only if the consumer
            // would find the partition again when it is added later.
            let is_gone = is_outdated && partition.partition >= change.topic.partitions;
            if is_gone && self.reads_new_partitions() {
                self.positions.remove(&partition);
            }
        }
    }

    /// Starts reading new partitions from their earliest offsets, if the coverage includes them.
    fn add_positions(&mut self, change: &Change, new_partitions: &Range<i32>) {
        if !self.reads_new_partitions() {
            return;
        }

        for index in new_partitions.clone() {
            let partition = TopicPartition::new(change.topic.name.clone(), index);
            self.positions.entry(partition).or_insert(Position {
                incarnation: change.incarnation,
                next: Start::Earliest,
                leader_epoch: None,
                end: None,
            });
        }
    }

    /// The message for the user: what has happened to the topic, and how the consumer reacts.
    fn describe(&self, change: &Change, new_partitions: &Range<i32>) -> String {
        let name = &change.topic.name;
        let partitions: Vec<_> = new_partitions
            .clone()
            .map(|index| TopicPartition::new(name.clone(), index))
            .collect();

        let what = match change.kind {
            ChangeKind::Grown { .. } => format!("topic {name} has the new {}", wording::list("partition", &partitions)),
            ChangeKind::Created => format!("topic {name} is new"),
            ChangeKind::Recreated => format!("topic {name} was deleted and created again"),
            ChangeKind::Deleted if self.coverage == Coverage::Pattern => return format!("topic {name} was deleted"),
            ChangeKind::Deleted => return format!("topic {name} was deleted; waiting for it to be created again"),
        };

        format!("{what}; {}", self.describe_reaction(change, &partitions))
    }

    /// Says whether and from where the consumer reads the new partitions of a change.
    fn describe_reaction(&self, change: &Change, new_partitions: &[TopicPartition]) -> &'static str {
        let has_grown = matches!(change.kind, ChangeKind::Grown { .. });
        let reads_any = new_partitions
            .iter()
            .any(|partition| self.positions.contains_key(partition));
        if has_grown && self.coverage == Coverage::Assigned && !reads_any {
            return "reading only the partitions that were chosen";
        }

        match self.policy {
            Policy::SkipNothing => "reading from the start",
            Policy::AsKafka if matches!(change.kind, ChangeKind::Recreated) => {
                "resuming at the old offsets, as Kafka's consumer does, so its first records may be skipped"
            }
            Policy::AsKafka => "starting where auto.offset.reset says, so the first records may be skipped",
        }
    }
}

fn topic_deleted() -> Cause {
    Cause::Unavailable("the topic was deleted".to_owned())
}

#[cfg(test)]
mod tests;
