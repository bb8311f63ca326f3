//! The events that a consumer returns, and the assignments that tell it what to read.

use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use kt_formats::TopicPartition;
use uuid::Uuid;

use super::chunk::Chunk;
use super::fetch::Start;
use super::gap::Gap;

/// What a consumer reports. A change of a topic is reported before the records that it affects.
///
/// Callers should match every variant by name, so that the compiler makes them handle a new one.
#[derive(Debug)]
pub enum Event {
    Records(Chunk),
    NewPartition(TopicChange),
    /// A topic has started to match the pattern, or a missing topic has been created.
    NewTopic(TopicChange),
    /// A topic was deleted and created again. Its offsets now mean other records.
    Recreated(TopicChange),
    /// A topic was deleted. The consumer continues with the other topics, and waits for this one to be created again.
    Deleted(TopicChange),
    Gap(Gap),
    /// The group has assigned these partitions to this member. They replace the previous assignment.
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

/// A change of a topic. `Display` describes the change to the user, and what the consumer does about it.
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
