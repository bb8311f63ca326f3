//! Accounts for every offset that a consumer was asked for. It knows no sockets and no clock.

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

/// Where reading goes on in a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Position {
    /// The life of the topic that the offsets belong to.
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
    /// Each up to its end.
    Range,
    Assigned,
    /// Those that it was assigned, and all that are new.
    Topics,
    /// The same, but it gives up a topic that is deleted.
    Pattern,
    /// Those that the group assigns.
    #[cfg(feature = "librdkafka")]
    Group,
}

/// The offsets that are still to come, and the events that the caller has not got yet.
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

    /// Notes that these offsets have arrived. Returns the position before them, or `None` if they are not wanted.
    pub fn enter(&mut self, partition: &TopicPartition, offsets: Range<i64>) -> Option<Position> {
        let position = self.positions.get_mut(partition)?;
        let before = *position;
        let expected = before.next.offset().unwrap_or(offsets.start);
        if before.end.is_some() && offsets.start < expected {
            self.cut(partition, expected, Cause::Truncated);
            return None;
        }
        position.next = Start::Offset(offsets.end);
        let end = before.end.unwrap_or(i64::MAX);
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
        Some(before)
    }

    /// Compares what is still to come of a range with the end offset that a partition has now.
    pub fn check(&mut self, partition: &TopicPartition, end: Result<i64, ApiError>) {
        match end {
            Ok(end) => self.cut(partition, end, Cause::Truncated),
            Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => self.cut(partition, i64::MIN, deleted()),
            Err(e) => self.cut(partition, i64::MIN, Cause::Unavailable(wording::obstacle(&e))),
        }
    }

    /// Leaves out the unread offsets of a range from `offset` on.
    pub fn cut(&mut self, partition: &TopicPartition, offset: i64, cause: Cause) {
        let Some(position) = self.positions.get_mut(partition) else {
            return;
        };
        let next = position.next.offset().unwrap_or(0);
        let offsets = offset.max(next)..position.end.unwrap_or(i64::MIN);
        if offsets.is_empty() {
            return;
        }
        position.end = Some(offsets.start);
        if offsets.start == next {
            self.positions.remove(partition);
        }
        self.events.push_back(Event::Gap(Gap::Offsets {
            partition: partition.clone(),
            offsets,
            cause,
        }));
    }

    fn partitions_of(&self, change: &Change) -> Vec<TopicPartition> {
        let at = |partition| TopicPartition::new(change.topic.name.clone(), partition);
        let own = self.positions.range(at(i32::MIN)..=at(i32::MAX));
        own.map(|(partition, _)| partition.clone()).collect()
    }

    /// Takes news about a topic. Returns whether positions have changed, so that reading has to start again.
    pub fn apply(&mut self, change: &Change) -> bool {
        if self.coverage == Coverage::Range {
            self.cut_range(change);
            return false;
        }
        let (topic, before) = (&change.topic, self.positions.clone());
        let first = match change.kind {
            ChangeKind::Grown { from } => from,
            ChangeKind::Created | ChangeKind::Recreated | ChangeKind::Deleted => 0,
        };
        let partitions = first..topic.partitions;
        match change.kind {
            ChangeKind::Deleted if self.coverage == Coverage::Pattern => {
                self.positions.retain(|partition, _| partition.topic != topic.name);
            }
            ChangeKind::Deleted => {}
            ChangeKind::Grown { .. } | ChangeKind::Created | ChangeKind::Recreated => self.take_up(change, &partitions),
        }
        let news = TopicChange {
            topic: topic.name.clone(),
            topic_id: topic.id,
            note: self.note(change, &partitions),
            partitions,
        };
        self.events.push_back(match change.kind {
            ChangeKind::Grown { .. } => Event::NewPartition(news),
            ChangeKind::Created => Event::NewTopic(news),
            ChangeKind::Recreated => Event::Recreated(news),
            ChangeKind::Deleted => Event::Deleted(news),
        });
        self.positions != before
    }

    /// A range is one of the topic that existed when it was chosen.
    fn cut_range(&mut self, change: &Change) {
        let cause = match change.kind {
            ChangeKind::Grown { .. } | ChangeKind::Created => return,
            ChangeKind::Recreated => Cause::Recreated,
            ChangeKind::Deleted => deleted(),
        };
        for partition in self.partitions_of(change) {
            self.cut(&partition, i64::MIN, cause.clone());
        }
    }

    /// Sets the positions in partitions that are new.
    fn take_up(&mut self, change: &Change, new: &Range<i32>) {
        let reads_all = matches!(self.coverage, Coverage::Topics | Coverage::Pattern);
        for partition in self.partitions_of(change) {
            let Some(position) = self.positions.get_mut(&partition) else {
                continue;
            };
            // A group may have assigned a partition of the new topic before the news has arrived here.
            let is_outdated = position.incarnation < change.incarnation;
            let has_waited = position.next == Start::Latest && new.contains(&partition.partition);
            if self.policy == Policy::SkipNothing && (is_outdated || has_waited) {
                position.next = Start::Earliest;
            }
            if is_outdated {
                position.leader_epoch = None;
            }
            position.incarnation = position.incarnation.max(change.incarnation);
            if is_outdated && reads_all && partition.partition >= new.end {
                self.positions.remove(&partition);
            }
        }
        for number in new.clone().filter(|_| reads_all) {
            let partition = TopicPartition::new(change.topic.name.clone(), number);
            self.positions.entry(partition).or_insert(Position {
                incarnation: change.incarnation,
                next: Start::Earliest,
                leader_epoch: None,
                end: None,
            });
        }
    }

    fn note(&self, change: &Change, new: &Range<i32>) -> String {
        let name = &change.topic.name;
        let partitions = Vec::from_iter(new.clone().map(|n| TopicPartition::new(name.clone(), n)));
        let what = match change.kind {
            ChangeKind::Grown { .. } => format!("topic {name} has the new {}", wording::list("partition", &partitions)),
            ChangeKind::Created => format!("topic {name} is new"),
            ChangeKind::Recreated => format!("topic {name} was deleted and created again"),
            ChangeKind::Deleted if self.coverage == Coverage::Pattern => return format!("topic {name} was deleted"),
            ChangeKind::Deleted => return format!("topic {name} was deleted; waiting for it to be created again"),
        };
        let is_assigned = partitions.iter().any(|new| self.positions.contains_key(new));
        let then = match (self.policy, change.kind) {
            (_, ChangeKind::Grown { .. }) if self.coverage == Coverage::Assigned && !is_assigned => {
                "reading only the partitions that were chosen"
            }
            (Policy::SkipNothing, _) => "reading from the start",
            (Policy::AsKafka, ChangeKind::Recreated) => {
                "resuming at the old offsets, as Kafka's consumer does, so its first records may be skipped"
            }
            (Policy::AsKafka, _) => "starting where auto.offset.reset says, so the first records may be skipped",
        };
        format!("{what}; {then}")
    }
}

fn deleted() -> Cause {
    Cause::Unavailable("the topic was deleted".to_owned())
}

#[cfg(test)]
mod tests;
