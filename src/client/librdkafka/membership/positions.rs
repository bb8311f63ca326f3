//! How far a member's reader has come, and its commits.
//!
//! A coordinator stores offsets by the names of topics. So before each commit, the member has its consumer look at them,
//! and leaves out the positions in a topic that has been deleted or created again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

use kt_formats::TopicPartition;
use parking_lot::Mutex;
use rdkafka::consumer::{BaseConsumer, CommitMode, Consumer as _};
use rdkafka::topic_partition_list::TopicPartitionListElem;
use rdkafka::{Offset, TopicPartitionList};

use super::{Context, LOOKUP_TIMEOUT, Rules};
use crate::consumer::catalog::Incarnation;
use crate::consumer::{Policy, Unprocessed};
use crate::error::ApiError;
use crate::librdkafka::produce::to_api_error;

pub(super) fn partition_of(p: &TopicPartitionListElem<'_>) -> TopicPartition {
    TopicPartition::new(p.topic(), p.partition())
}

/// The leader epoch of each element, in their order. rdkafka has no method for it.
pub(super) fn leader_epochs(list: &TopicPartitionList) -> Vec<Option<i32>> {
    let epoch_at = |index| {
        // SAFETY: the list is alive, and the index is below its count.
        let epoch = unsafe { rdkafka_sys::rd_kafka_topic_partition_get_leader_epoch((*list.ptr()).elems.add(index)) };
        (epoch >= 0).then_some(epoch)
    };

    (0..list.count()).map(epoch_at).collect()
}

/// The next offset of a partition, as reported by the reader.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Position {
    pub offset: i64,
    /// That of the record before the offset.
    pub leader_epoch: Option<i32>,
    pub incarnation: Incarnation,
}

impl Position {
    pub fn at(offset: i64, incarnation: Incarnation) -> Self {
        Self {
            offset,
            leader_epoch: None,
            incarnation,
        }
    }
}

#[derive(Debug)]
pub(super) struct Positions {
    pub rules: Rules,
    pub unprocessed: OnceLock<Arc<dyn Unprocessed>>,
    current: Mutex<BTreeMap<TopicPartition, Position>>,
    /// What this member has committed last.
    committed: Mutex<BTreeMap<TopicPartition, Position>>,
}

impl Positions {
    pub fn new(rules: Rules) -> Self {
        Self {
            rules,
            unprocessed: OnceLock::new(),
            current: Mutex::default(),
            committed: Mutex::default(),
        }
    }

    pub fn set(&self, partition: &TopicPartition, position: Position) {
        self.current.lock().insert(partition.clone(), position);
    }

    pub fn clear(&self) {
        self.current.lock().clear();
    }

    /// Drops the positions of an earlier assignment: another member may have read on since.
    pub fn reassign(&self, partitions: impl Iterator<Item = TopicPartition>) {
        if !self.rules.group.is_private {
            let mut current = self.current.lock();
            for partition in partitions {
                current.remove(&partition);
            }
        }
    }

    /// The position to go on from, if the member has one.
    pub fn kept(&self, partition: &TopicPartition) -> Option<Position> {
        let position = self.current.lock().get(partition).copied()?;
        if self.is_alive(partition, position) {
            return Some(position);
        }

        // Kafka's consumer keeps its offset in a recreated topic. The leader epoch means nothing there.
        (self.rules.policy == Policy::AsKafka).then(|| Position::at(position.offset, position.incarnation))
    }

    /// Whether a partition is to be read from its start, whatever `auto.offset.reset` says. A commit of this member that
    /// was meant for an earlier topic does not count. It can have slipped through before Kafka 2.8.
    pub fn is_unread(&self, partition: &TopicPartition, committed: Option<i64>) -> bool {
        let Some(consumer) = &self.rules.consumer else {
            return false;
        };
        let own = self.committed.lock().get(partition).copied();
        let is_stale = own.is_some_and(|own| Some(own.offset) == committed && !self.is_alive(partition, own));
        let is_new = consumer.catalog().is_new(partition);
        self.rules.policy == Policy::SkipNothing && is_new && (committed.is_none() || is_stale)
    }

    pub fn incarnation(&self, partition: &TopicPartition) -> Incarnation {
        match &self.rules.consumer {
            Some(consumer) => consumer.catalog().incarnation(&partition.topic),
            None => Incarnation::default(),
        }
    }

    fn is_alive(&self, partition: &TopicPartition, position: Position) -> bool {
        let consumer = self.rules.consumer.as_ref();
        consumer.is_none_or(|consumer| consumer.catalog().is_alive(&partition.topic, position.incarnation))
    }

    /// Blocks until the consumer has looked at the topics of these partitions.
    pub fn look_at<'a>(&self, partitions: impl Iterator<Item = &'a TopicPartition>) {
        let names = BTreeSet::from_iter(partitions.map(|partition| partition.topic.clone()));
        if let Some(consumer) = self.rules.consumer.as_ref().filter(|_| !names.is_empty()) {
            consumer.look_up_blocking(Vec::from_iter(names), LOOKUP_TIMEOUT);
        }
    }

    fn hold_back(&self, positions: &mut BTreeMap<TopicPartition, Position>) {
        let Some(unprocessed) = self.unprocessed.get() else {
            return;
        };

        for (partition, first) in unprocessed.first_offsets() {
            if let Some(position) = positions.get_mut(&partition)
                && position.offset > first
            {
                *position = Position::at(first, position.incarnation);
            }
        }
    }

    /// Commits the positions in the partitions that are still assigned.
    pub fn commit(&self, consumer: &BaseConsumer<Context>, mode: CommitMode) -> Result<(), ApiError> {
        let assigned = consumer.assignment().map_err(|e| to_api_error(&e))?;
        let assigned = BTreeSet::from_iter(assigned.elements().iter().map(partition_of));
        let mut positions = self.current.lock().clone();
        positions.retain(|partition, _| assigned.contains(partition));
        if matches!(mode, CommitMode::Async) {
            self.hold_back(&mut positions);
        }

        self.look_at(positions.keys());
        positions.retain(|partition, position| self.is_alive(partition, *position));
        if positions.is_empty() {
            return Ok(());
        }
        let mut list = TopicPartitionList::new();
        for (partition, position) in &positions {
            list.add_partition_offset(&partition.topic, partition.partition, Offset::Offset(position.offset))
                .map_err(|e| to_api_error(&e))?;
            if let Some(epoch) = position.leader_epoch {
                // SAFETY: the list is alive, and its last element was just added. rdkafka has no method for the epoch.
                unsafe {
                    let last = (*list.ptr()).elems.add(list.count() - 1);
                    rdkafka_sys::rd_kafka_topic_partition_set_leader_epoch(last, epoch);
                }
            }
        }
        self.committed.lock().extend(positions);
        consumer.commit(&list, mode).map_err(|e| to_api_error(&e))
    }
}
