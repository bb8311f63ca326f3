//! What a consumer yields.

use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use kt_formats::TopicPartition;
use uuid::Uuid;

use super::chunk::Chunk;
use super::fetch::Start;
use super::gap::Gap;

/// The news about a topic comes before the records that it is about. Callers match every variant by its name, so that
/// each has decided what a new one means to it.
#[derive(Debug)]
pub enum Event {
    Records(Chunk),
    NewPartition(TopicChange),
    /// A topic has come to match the pattern, or one that was missing has been created.
    NewTopic(TopicChange),
    /// A topic was deleted and created again. Its offsets now mean other records.
    Recreated(TopicChange),
    /// The consumer goes on with the other topics, and waits for this one.
    Deleted(TopicChange),
    Gap(Gap),
    /// The group has given this member these partitions, in place of all that it had.
    Assigned(Vec<Assignment>),
    /// Nothing is left to read. Only a consumer of a range has an end.
    End,
}

/// A partition, and which of its offsets to read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignment {
    pub partition: TopicPartition,
    pub start: Start,
    /// Exclusive. `None` reads for ever.
    pub end: Option<i64>,
}

impl Assignment {
    pub fn new(partition: TopicPartition, start: Start) -> Self {
        Self {
            partition,
            start,
            end: None,
        }
    }
}

/// What has happened to a topic. `Display` tells that to the user, with what the consumer does about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicChange {
    pub topic: Arc<str>,
    /// Nil before Kafka 2.8.
    pub topic_id: Uuid,
    /// The partitions that are new, or those of a deleted topic.
    pub partitions: Range<i32>,
    pub(super) note: String,
}

impl fmt::Display for TopicChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.note)
    }
}
