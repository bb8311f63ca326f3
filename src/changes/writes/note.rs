//! Facts that a writer reports about its topic.

use kt_common::command::Command;
use kt_common::words::count;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Note {
    #[error(
        "topic {topic} did not exist, and was created with the broker's defaults; \
         '-X allow.auto.create.topics=false' prevents that"
    )]
    Created { topic: String },
    #[error(
        "topic {topic} did not exist, and was created with {partitions} partitions, because the records name them; \
         '-X allow.auto.create.topics=false' prevents that"
    )]
    CreatedWithPartitions { topic: String, partitions: i32 },
    #[error("topic {topic} does not exist, and the brokers have not created it. Create it first: {command}")]
    NotCreated { topic: String, command: Command },
    #[error("the new topic {topic} has {config}=-1, so that it keeps these records")]
    KeepsRecords { topic: String, config: &'static str },
    #[error("the stream has filled the retention.bytes of topic {topic}, which now drops its oldest records")]
    Rolling { topic: String },
    #[error(
        "the records come from a topic with another number of partitions, so their keys place them in the {} of \
         topic {topic}",
        count(*.partitions, "partition")
    )]
    PlacedByKeys { topic: String, partitions: usize },
    #[error(
        "another partitioner has placed the keys of topic {topic} than those of the export, so the records follow that one"
    )]
    PlacedLikeTopic { topic: String },
    #[error(
        "topic {topic} has message.timestamp.type=LogAppendTime, so the brokers would replace the timestamp; omit \
         --timestamp, or write to another topic"
    )]
    ReplacedTimestamp { topic: String },
    #[error(
        "a record is for partition {partition}, but topic {topic} has {}; {}",
        count(*.partitions, "partition"),
        advice_for_missing_partition(*.may_move_keys)
    )]
    MissingPartition {
        topic: String,
        partition: usize,
        partitions: usize,
        may_move_keys: bool,
    },
    #[error("topic {topic} is compacted, and refuses a record without a key; give it one")]
    WithoutKey { topic: String },
    #[error("the record is larger than the max.message.bytes of topic {topic} ({limit}); raise that first")]
    TooLarge { topic: String, limit: usize },
}

fn advice_for_missing_partition(may_move_keys: bool) -> &'static str {
    if may_move_keys {
        "--ignore-partitions places the records by their keys"
    } else {
        "import into a topic with as many partitions as their source"
    }
}

impl Note {
    /// The line for a terminal.
    pub fn line(&self) -> String {
        format!("note: {self}")
    }
}
