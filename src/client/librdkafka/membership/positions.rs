//! Stores the positions of a group member, and commits them. The *reader* is the code that processes the member's
//! records. After it has processed some, it sets their partition's *position* to the next offset.
//!
//! An offset of a deleted topic must not be committed for a new topic of the same name, but the coordinator stores
//! offsets by topic name. So each position records its topic's *incarnation*, which identifies a topic from its
//! creation to its deletion. Before each commit, the member refreshes the topics' metadata, and skips the positions of
//! old incarnations. For example, if `orders` is recreated while the position is 500, committing 500 would make the
//! group skip the first 500 records of the new topic.
//!
//! Incarnations are known only if the reader is kt's own consumer, whose state is in `settings.reader`. For any other
//! reader that field is `None`, and no topic counts as recreated.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::{Arc, OnceLock};

use kt_formats::TopicPartition;
use parking_lot::Mutex;
use rdkafka::consumer::{BaseConsumer, CommitMode, Consumer as _};
use rdkafka::topic_partition_list::TopicPartitionListElem;
use rdkafka::{Offset, TopicPartitionList};

use super::{Context, LOOKUP_TIMEOUT, MAX_PARTITIONS_PER_REQUEST, MemberSettings};
use crate::consumer::catalog::Incarnation;
use crate::consumer::{Policy, Unprocessed};
use crate::error::ApiError;
use crate::librdkafka::produce::to_api_error;

pub(super) fn partition_of(element: &TopicPartitionListElem<'_>) -> TopicPartition {
    TopicPartition::new(element.topic(), element.partition())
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
    /// The leader epoch of the record before `offset`.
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
    pub settings: MemberSettings,
    /// The records that the reader has passed on, but that have not arrived yet, for example at the other end of a
    /// pipe. If this is set, periodic commits stop before the first of them.
    pub unprocessed: OnceLock<Arc<dyn Unprocessed>>,
    /// The partitions that the group has given to this member.
    assigned: Mutex<BTreeSet<TopicPartition>>,
    current: Mutex<BTreeMap<TopicPartition, Position>>,
    /// What this member has committed last.
    committed: Mutex<BTreeMap<TopicPartition, Position>>,
}

impl Positions {
    pub fn new(settings: MemberSettings) -> Self {
        Self {
            settings,
            unprocessed: OnceLock::new(),
            assigned: Mutex::default(),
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

    /// Adds partitions to the assignment, and drops their old positions, because another member may have read further in
    /// the meantime. A private group has no other member, so its positions are kept.
    pub fn assign(&self, partitions: Vec<TopicPartition>) {
        if !self.settings.group.is_private {
            let mut current = self.current.lock();
            for partition in &partitions {
                current.remove(partition);
            }
        }

        self.assigned.lock().extend(partitions);
    }

    pub fn revoke(&self, partitions: &[TopicPartition]) {
        let mut assigned = self.assigned.lock();

        for partition in partitions {
            assigned.remove(partition);
        }
    }

    pub fn revoke_all(&self) {
        self.assigned.lock().clear();
    }

    pub fn assigned(&self) -> BTreeSet<TopicPartition> {
        self.assigned.lock().clone()
    }

    /// The position at which the member resumes after a rebalance, if it still has one.
    pub fn retained(&self, partition: &TopicPartition) -> Option<Position> {
        let position = self.current.lock().get(partition).copied()?;
        if self.is_of_current_topic(partition, position) {
            return Some(position);
        }

        match self.settings.policy {
            // Kafka's consumer keeps its offset in a recreated topic. The leader epoch means nothing there.
            Policy::AsKafka => Some(Position::at(position.offset, position.incarnation)),
            Policy::SkipNothing => None,
        }
    }

    /// Whether a partition is read from its start regardless of `auto.offset.reset`. With [`Policy::SkipNothing`], that
    /// applies to a partition that was created after the consumer started, and has no valid committed offset.
    pub fn starts_at_earliest(&self, partition: &TopicPartition, committed: Option<i64>) -> bool {
        let Some(reader) = &self.settings.reader else {
            return false;
        };

        let has_valid_commit = committed.is_some_and(|offset| !self.is_stale_commit(partition, offset));
        let is_new = reader.catalog().is_new(partition);
        self.settings.policy == Policy::SkipNothing && is_new && !has_valid_commit
    }

    /// Whether the group's committed `offset` is this member's last commit, and belongs to a deleted topic. That can
    /// happen before Kafka 2.8, where topics have no ids, and a recreation may be noticed only after a commit.
    fn is_stale_commit(&self, partition: &TopicPartition, offset: i64) -> bool {
        let Some(last_commit) = self.committed.lock().get(partition).copied() else {
            return false;
        };

        last_commit.offset == offset && !self.is_of_current_topic(partition, last_commit)
    }

    /// The current incarnation of the partition's topic.
    pub fn incarnation(&self, partition: &TopicPartition) -> Incarnation {
        match &self.settings.reader {
            Some(reader) => reader.catalog().incarnation(&partition.topic),
            None => Incarnation::default(),
        }
    }

    /// Whether the position belongs to the topic's current incarnation.
    fn is_of_current_topic(&self, partition: &TopicPartition, position: Position) -> bool {
        match &self.settings.reader {
            Some(reader) => reader.catalog().is_alive(&partition.topic, position.incarnation),
            None => true,
        }
    }

    /// Blocks until the reader has refreshed the metadata of these partitions' topics, or the lookup times out.
    pub fn refresh_topics<'a>(&self, partitions: impl Iterator<Item = &'a TopicPartition>) {
        let names: BTreeSet<_> = partitions.map(|partition| partition.topic.clone()).collect();

        if let Some(reader) = &self.settings.reader
            && !names.is_empty()
        {
            reader.refresh_blocking(names.into_iter().collect(), LOOKUP_TIMEOUT);
        }
    }

    /// Commits the positions in the partitions that are still assigned, but no unprocessed record.
    pub fn commit(&self, consumer: &BaseConsumer<Context>, mode: CommitMode) -> Result<(), ApiError> {
        self.commit_before(consumer, mode, |unprocessed| unprocessed.first_offsets())
    }

    /// Like [`Self::commit`], but gives the unprocessed records time to arrive.
    pub fn commit_at_rebalance(&self, consumer: &BaseConsumer<Context>) -> Result<(), ApiError> {
        self.commit_before(consumer, CommitMode::Sync, |unprocessed| {
            unprocessed.first_offsets_at_rebalance()
        })
    }

    fn commit_before(
        &self,
        consumer: &BaseConsumer<Context>,
        mode: CommitMode,
        first_offsets: fn(&dyn Unprocessed) -> HashMap<TopicPartition, i64>,
    ) -> Result<(), ApiError> {
        let assigned = self.assigned();
        let mut positions = self.current.lock().clone();
        positions.retain(|partition, _| assigned.contains(partition));

        let limits = self.unprocessed.get().map(|unprocessed| first_offsets(&**unprocessed));
        for (partition, first) in limits.unwrap_or_default() {
            if let Some(position) = positions.get_mut(&partition)
                && position.offset > first
            {
                *position = Position::at(first, position.incarnation);
            }
        }

        self.refresh_topics(positions.keys());
        positions.retain(|partition, position| self.is_of_current_topic(partition, *position));

        let positions: Vec<_> = positions.into_iter().collect();
        self.committed.lock().extend(positions.iter().cloned());

        // After an error, the other parts are not tried, because each could wait for the same timeout.
        for part in positions.chunks(MAX_PARTITIONS_PER_REQUEST) {
            consumer
                .commit(&to_native_list(part)?, mode)
                .map_err(|e| to_api_error(&e))?;
        }
        Ok(())
    }
}

/// Converts positions to the list that librdkafka commits.
fn to_native_list(positions: &[(TopicPartition, Position)]) -> Result<TopicPartitionList, ApiError> {
    let mut list = TopicPartitionList::new();

    for (partition, position) in positions {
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
    Ok(list)
}
