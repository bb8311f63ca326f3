//! Committed offsets and their expiry (Kafka: `OffsetMetadataManager`).

use std::collections::{BTreeMap, BTreeSet, HashMap};

use uuid::Uuid;

use super::records::{OffsetAndMetadata, Record};

/// The first version of TxnOffsetCommit with topic ids, `STALE_MEMBER_EPOCH` and `GROUP_ID_NOT_FOUND`.
pub(crate) const TOPIC_IDS_IN_TXN_COMMITS: i16 = 6;

/// Offsets by topic and partition, sorted.
pub type TopicOffsets = BTreeMap<String, BTreeMap<i32, OffsetAndMetadata>>;

/// The offsets of all groups of one coordinator partition.
#[derive(Debug, Default)]
pub struct Offsets {
    by_group: HashMap<String, TopicOffsets>,
    /// The groups that have offsets for each topic.
    groups_by_topic: HashMap<String, BTreeSet<String>>,
}

/// An OffsetCommit request. The API has already removed partitions that do not exist.
#[derive(Debug, Clone, Default)]
pub struct OffsetCommit {
    pub member_id: String,
    pub instance_id: Option<String>,
    /// The generation of a classic member or the epoch of any other member, or -1 from outside the group.
    pub generation_id: i32,
    pub api_version: i16,
    /// How long to keep the offsets (OffsetCommit v2 to v4), or `None` for the broker's retention time.
    pub retention_ms: Option<i64>,
    pub partitions: Vec<PartitionCommit>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PartitionCommit {
    pub topic: String,
    pub topic_id: Uuid,
    pub partition: i32,
    pub offset: i64,
    /// -1 if unknown.
    pub leader_epoch: i32,
    pub metadata: String,
}

/// When the retention time of an offset starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RetentionStart {
    /// When the offset was committed.
    Commit,
    /// At this time, when the group lost its last member.
    At(i64),
}

impl Offsets {
    pub fn of_group(&self, group_id: &str) -> Option<&TopicOffsets> {
        self.by_group.get(group_id)
    }

    pub fn get(&self, group_id: &str, topic: &str, partition: i32) -> Option<&OffsetAndMetadata> {
        self.by_group.get(group_id)?.get(topic)?.get(&partition)
    }

    /// Replays a record: sets or removes an offset.
    pub fn replay(&mut self, group_id: &str, topic: &str, partition: i32, value: Option<OffsetAndMetadata>) {
        if let Some(value) = value {
            let topics = self.by_group.entry(group_id.to_owned()).or_default();
            let partitions = topics.entry(topic.to_owned()).or_default();
            if partitions.is_empty() {
                let groups = self.groups_by_topic.entry(topic.to_owned()).or_default();
                groups.insert(group_id.to_owned());
            }
            partitions.insert(partition, value);
            return;
        }
        let Some(topics) = self.by_group.get_mut(group_id) else {
            return;
        };
        if let Some(partitions) = topics.get_mut(topic) {
            partitions.remove(&partition);
            if partitions.is_empty() {
                topics.remove(topic);
                if let Some(groups) = self.groups_by_topic.get_mut(topic)
                    && groups.remove(group_id)
                    && groups.is_empty()
                {
                    self.groups_by_topic.remove(topic);
                }
            }
        }
        if topics.is_empty() {
            self.by_group.remove(group_id);
        }
    }

    /// Returns tombstones for the offsets of a group that match `predicate`.
    pub fn tombstones(
        &self,
        group_id: &str,
        mut predicate: impl FnMut(&str, i32, &OffsetAndMetadata) -> bool,
    ) -> Vec<Record> {
        let mut records = Vec::new();
        for (topic, partitions) in self.by_group.get(group_id).into_iter().flatten() {
            for (partition, offset) in partitions {
                if predicate(topic, *partition, offset) {
                    records.push(tombstone(group_id, topic, *partition));
                }
            }
        }
        records
    }

    /// Returns the group, topic and partition of all offsets for a topic.
    pub(super) fn of_topic<'a>(&'a self, topic: &'a str) -> impl Iterator<Item = (&'a str, &'a str, i32)> {
        let groups = self.groups_by_topic.get(topic).into_iter().flatten();
        groups.flat_map(move |group_id| {
            let partitions = self.by_group.get(group_id).and_then(|topics| topics.get(topic));
            let indexes = partitions.into_iter().flat_map(BTreeMap::keys);
            indexes.map(move |partition| (group_id.as_str(), topic, *partition))
        })
    }

    pub fn count(&self, group_id: &str) -> usize {
        self.by_group
            .get(group_id)
            .map_or(0, |topics| topics.values().map(BTreeMap::len).sum())
    }

    pub fn group_ids(&self) -> impl Iterator<Item = &String> {
        self.by_group.keys()
    }
}

pub(super) fn tombstone(group_id: &str, topic: &str, partition: i32) -> Record {
    Record::OffsetCommit {
        group_id: group_id.to_owned(),
        topic: topic.to_owned(),
        partition,
        value: None,
    }
}

impl PartitionCommit {
    pub(super) fn record(&self, group_id: &str, now_ms: i64, retention_ms: Option<i64>) -> Record {
        let value = OffsetAndMetadata {
            offset: self.offset,
            leader_epoch: self.leader_epoch,
            metadata: self.metadata.clone(),
            commit_timestamp_ms: now_ms,
            expire_timestamp_ms: retention_ms.map(|retention_ms| now_ms.saturating_add(retention_ms)),
            topic_id: self.topic_id,
        };
        Record::OffsetCommit {
            group_id: group_id.to_owned(),
            topic: self.topic.clone(),
            partition: self.partition,
            value: Some(value),
        }
    }
}

impl OffsetAndMetadata {
    /// Whether the offset has expired. An expiry time set by the commit overrides the broker's retention time.
    pub fn is_expired(&self, start: RetentionStart, now_ms: i64, retention_ms: i64) -> bool {
        if let Some(expire_timestamp_ms) = self.expire_timestamp_ms {
            return now_ms >= expire_timestamp_ms;
        }
        let start_ms = match start {
            RetentionStart::Commit => self.commit_timestamp_ms,
            RetentionStart::At(time_ms) => time_ms,
        };
        now_ms.saturating_sub(start_ms) >= retention_ms
    }
}
