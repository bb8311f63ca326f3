//! What the topics themselves say about dead letters: whether a key has a newer value by now, and whether a record without a
//! value really was a tombstone.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::{ControlFlow, Range};
use std::time::Duration;

use kt_changes::writes::Limits;
use kt_client::admin::{ConfigResource, DescribeConfigsOptions, ResourceType};
use kt_formats::TopicPartition;
use kt_records::{Received, storage};

use super::headers::SOURCE;
use crate::{Result, Source};

/// How long a missing leader or an open transaction in one topic may hold up the dead letters of the others.
const TOPIC_TIMEOUT: Duration = Duration::from_secs(5);

/// The newest record of a key.
#[derive(Clone, Copy, Debug)]
struct Latest {
    /// Negative if there is none.
    offset: i64,
    value_hash: u64,
    /// If it is a replay from the same dead-letter topic: the partition and offset there.
    replay_of: Option<(i32, i64)>,
}

const NO_RECORD: Latest = Latest {
    offset: -1,
    value_hash: 0,
    replay_of: None,
};

/// The record of a key with the highest timestamp in a whole topic. Adding partitions moves keys to other partitions.
#[derive(Clone, Copy, Debug)]
struct Newest {
    timestamp_ms: Option<i64>,
    partition: i32,
    value_hash: u64,
}

/// By the hash of the key.
type NewestByKey = BTreeMap<u64, Option<Newest>>;

fn observe_newest(keys: &mut NewestByKey, record: &Received<'_>) {
    let timestamp_ms = record.timestamp.ms();
    let is_older = |known: Newest| known.partition == record.partition || known.timestamp_ms <= timestamp_ms;

    if let Some(newest) = keys.get_mut(&hash(record.key))
        && newest.is_none_or(is_older)
    {
        *newest = Some(Newest {
            timestamp_ms,
            partition: record.partition,
            value_hash: hash(record.value),
        });
    }
}

/// What is asked of one partition, and the answers. Memory grows with the dead letters, not with the partition.
#[derive(Debug, Default)]
struct Lookup {
    wanted: Option<Range<i64>>,
    was_read: Range<i64>,
    /// By the hash of the key.
    keys: BTreeMap<u64, Latest>,
    /// Whether there is a tombstone, by offset and hash of the key.
    tombstones: BTreeMap<(i64, u64), bool>,
}

#[derive(Debug, Default)]
pub struct Evidence {
    /// The topics that are compacted, or may be.
    pub compacted: BTreeSet<String>,
    /// Those of them whose configs the user is not allowed to read.
    pub without_configs: BTreeSet<String>,
    partitions: BTreeMap<TopicPartition, Lookup>,
    /// By topic.
    newest: BTreeMap<String, NewestByKey>,
    /// The topics that the user is not allowed to read.
    pub forbidden: BTreeSet<String>,
    /// The topics that cannot be read at the moment.
    pub unavailable: BTreeMap<String, storage::Error>,
}

fn hash(bytes: Option<&[u8]>) -> u64 {
    let mut hasher = DefaultHasher::new();
    bytes.hash(&mut hasher);
    hasher.finish()
}

fn replay_of(record: &Received<'_>, dead_letter_topic: &str) -> Option<(i32, i64)> {
    let (_, value) = record.headers.iter().rfind(|(name, _)| *name == SOURCE)?;
    let place = str::from_utf8((*value)?)
        .ok()?
        .strip_prefix(dead_letter_topic)?
        .strip_prefix('/')?;
    let (partition, offset) = place.split_once('/')?;

    Some((partition.parse().ok()?, offset.parse().ok()?))
}

impl Evidence {
    /// Finds out which of these topics are compacted.
    pub async fn about(source: &Source, topics: Vec<&str>) -> Result<Self> {
        let resources: Vec<_> = topics
            .into_iter()
            .map(|name| ConfigResource::new(ResourceType::Topic, name))
            .collect();
        let mut evidence = Self::default();

        for (topic, configs) in source
            .admin
            .describe_configs(&resources, DescribeConfigsOptions::default())
            .await
        {
            if configs.as_ref().is_err_and(kt_client::ApiError::is_authorization) {
                evidence.compacted.insert(topic.name.clone());
                evidence.without_configs.insert(topic.name);
                continue;
            }

            if Limits::of_entries(&configs?).is_compacted {
                evidence.compacted.insert(topic.name);
            }
        }
        Ok(evidence)
    }

    fn lookup(&mut self, partition: &TopicPartition, offsets: Range<i64>) -> &mut Lookup {
        let lookup = self.partitions.entry(partition.clone()).or_default();
        let wanted = lookup.wanted.get_or_insert(offsets.clone());

        *wanted = wanted.start.min(offsets.start)..wanted.end.max(offsets.end);
        lookup
    }

    /// The whole topic will be read: after a restore or added partitions, the key can be anywhere.
    pub fn ask_for_key(&mut self, partition: &TopicPartition, partition_count: usize, letter: &Received<'_>) {
        let topic = &partition.topic;
        if letter.key.is_none() || !self.compacted.contains(&**topic) {
            return;
        }

        if !self.newest.contains_key(&**topic) {
            for number in (0..).take(partition_count) {
                self.lookup(&TopicPartition::new(topic.clone(), number), 0..i64::MAX);
            }
        }

        let key = hash(letter.key);
        self.newest.entry(topic.to_string()).or_default().insert(key, None);
        self.lookup(partition, 0..i64::MAX).keys.insert(key, NO_RECORD);
    }

    pub fn ask_for_tombstone(&mut self, partition: &TopicPartition, offset: i64, letter: &Received<'_>) {
        self.lookup(partition, offset..offset.saturating_add(1))
            .tombstones
            .insert((offset, hash(letter.key)), false);
    }

    /// Answers the questions. A later call reads only what has arrived since.
    pub async fn read(&mut self, source: &Source) -> Result {
        let topics: BTreeSet<_> = self
            .partitions
            .keys()
            .map(|partition| partition.topic.clone())
            .collect();

        for topic in topics {
            match self.read_topic(source, &topic).await {
                Err(storage::Error::Kafka(e)) if e.is_authorization() => {
                    self.partitions.retain(|partition, _| partition.topic != topic);
                    self.forbidden.insert(topic.to_string());
                }
                Err(e) if e.is_retriable() => {
                    self.partitions.retain(|partition, _| partition.topic != topic);
                    self.unavailable.insert(topic.to_string(), e);
                }
                result => result?,
            }
        }
        Ok(())
    }

    async fn read_topic(&mut self, source: &Source, topic: &str) -> Result<(), storage::Error> {
        let mut lookups = BTreeMap::new();
        let mut partitions = Vec::new();
        for (partition, lookup) in self
            .partitions
            .iter_mut()
            .filter(|(partition, _)| *partition.topic == *topic)
        {
            partitions.push(partition.clone());
            lookups.insert(partition.partition, lookup);
        }

        let mut extents = storage::settled_extents(&source.admin.with_timeout(TOPIC_TIMEOUT), &partitions).await?;
        for extent in &mut extents {
            if let Some(lookup) = lookups.get_mut(&extent.partition.partition) {
                extent.offsets = lookup.advance(&extent.offsets);
            }
        }
        extents.retain(|extent| !extent.offsets.is_empty());

        let mut newest = self.newest.get_mut(topic);
        storage::read_committed(&source.props, extents, |record| {
            if let Some(keys) = &mut newest {
                observe_newest(keys, record);
            }
            if let Some(lookup) = lookups.get_mut(&record.partition) {
                lookup.observe(record, &source.topic);
            }
            ControlFlow::Continue(())
        })
        .await
    }

    pub fn is_tombstone(&self, partition: &TopicPartition, offset: i64, letter: &Received<'_>) -> bool {
        self.partitions
            .get(partition)
            .is_some_and(|lookup| lookup.tombstones.get(&(offset, hash(letter.key))) == Some(&true))
    }

    /// Whether a replay would replace a newer value, or bring back a deleted key.
    pub fn is_superseded(&self, partition: &TopicPartition, offset: Option<i64>, letter: &Received<'_>) -> bool {
        let Some(lookup) = self.partitions.get(partition) else {
            return false;
        };
        let Some(latest) = lookup.keys.get(&hash(letter.key)) else {
            return false;
        };

        let newest = self
            .newest
            .get(&*partition.topic)
            .and_then(|keys| *keys.get(&hash(letter.key))?);
        if newest
            .is_some_and(|newest| newest.partition != partition.partition && newest.value_hash != hash(letter.value))
        {
            return true;
        }

        if latest.offset < 0 {
            // Compaction has removed the original, and then the tombstone that replaced it.
            return offset.is_some_and(|offset| lookup.was_read.contains(&offset));
        }

        let is_earlier_replay = |(partition, offset)| partition == letter.partition && offset < letter.offset;
        if offset.is_none() && latest.replay_of.is_some_and(is_earlier_replay) {
            return false;
        }
        Some(latest.offset) != offset && latest.value_hash != hash(letter.value)
    }
}

impl Lookup {
    /// Returns the offsets of the log that remain to be read, and counts them as read.
    fn advance(&mut self, log: &Range<i64>) -> Range<i64> {
        let wanted = self.wanted.clone().unwrap_or_default();
        let available = wanted.start.max(log.start)..wanted.end.min(log.end);
        let unread = available.start.max(self.was_read.end)..available.end;

        self.was_read = available;
        unread
    }

    fn observe(&mut self, record: &Received<'_>, dead_letter_topic: &str) {
        let key = hash(record.key);

        if let Some(latest) = self.keys.get_mut(&key) {
            *latest = Latest {
                offset: record.offset,
                value_hash: hash(record.value),
                replay_of: replay_of(record, dead_letter_topic),
            };
        }
        if let Some(is_tombstone) = self.tombstones.get_mut(&(record.offset, key)) {
            *is_tombstone = record.value.is_none();
        }
    }
}
