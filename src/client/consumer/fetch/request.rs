//! Groups partitions by topic for a Fetch request, and finds each partition in the response. Both identify a topic by
//! its id or by its name, depending on the version.
//!
//! A [`Cursor`] is the consumer's fetch state of one partition, and has both the topic's name and its id.

use std::collections::HashMap;
use std::sync::Arc;

use kt_formats::wire::messages::fetch_request::{FetchPartition, FetchTopic};
use kt_formats::wire::messages::fetch_response::PartitionData;
use kt_formats::wire::messages::{FetchResponse, TopicName};
use kt_formats::wire::protocol::StrBytes;
use uuid::Uuid;

use super::cursor::Cursor;

/// The first Fetch version with the consumer's rack (KIP-392).
pub(super) const FIRST_WITH_RACK: i16 = 11;
/// The first Fetch version with the last fetched epoch (KIP-595).
pub(super) const FIRST_WITH_FETCHED_EPOCH: i16 = 12;
/// The first Fetch version that identifies topics by id instead of name.
pub(super) const FIRST_WITH_IDS: i16 = 13;

/// The topics of a request, in the order in which their partitions are added.
pub(super) struct FetchTopics {
    version: i16,
    pub topics: Vec<FetchTopic>,
    /// The index in `topics` of each topic name.
    indexes: HashMap<Arc<str>, usize>,
}

impl FetchTopics {
    pub fn new(version: i16) -> Self {
        Self {
            version,
            topics: Vec::new(),
            indexes: HashMap::new(),
        }
    }

    pub fn add(&mut self, cursor: &Cursor, partition: FetchPartition) {
        let name = &cursor.partition.topic;
        let index = *self.indexes.entry(name.clone()).or_insert(self.topics.len());
        let is_new_topic = index == self.topics.len();
        if is_new_topic {
            let topic = if self.version >= FIRST_WITH_IDS {
                FetchTopic::default().with_topic_id(cursor.topic_id)
            } else {
                FetchTopic::default().with_topic(TopicName(StrBytes::from_string(name.to_string())))
            };
            self.topics.push(topic);
        }

        let partition = partition
            .with_partition(cursor.partition.partition)
            .with_current_leader_epoch(cursor.leader_epoch);
        self.topics[index].partitions.push(partition);
    }
}

#[derive(PartialEq, Eq, Hash)]
enum TopicKey {
    Id(Uuid),
    Name(Arc<str>),
}

/// A Fetch response, indexed by topic and partition.
pub(super) struct PartitionResponses {
    version: i16,
    partitions: HashMap<TopicKey, HashMap<i32, PartitionData>>,
}

impl PartitionResponses {
    pub fn new(response: FetchResponse, version: i16) -> Self {
        let mut partitions = HashMap::<_, HashMap<_, _>>::new();
        for topic in response.responses {
            let key = if version >= FIRST_WITH_IDS {
                TopicKey::Id(topic.topic_id)
            } else {
                TopicKey::Name(topic.topic.as_str().into())
            };
            let numbered = topic.partitions.into_iter().map(|data| (data.partition_index, data));
            partitions.entry(key).or_default().extend(numbered);
        }
        Self { version, partitions }
    }

    pub fn take(&mut self, cursor: &Cursor) -> Option<PartitionData> {
        let key = if self.version >= FIRST_WITH_IDS {
            TopicKey::Id(cursor.topic_id)
        } else {
            TopicKey::Name(cursor.partition.topic.clone())
        };
        self.partitions.get_mut(&key)?.remove(&cursor.partition.partition)
    }
}
