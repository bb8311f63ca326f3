//! What can be wrong with a file or a directory.

use std::path::PathBuf;

use kt_common::words::{count, size};
use kt_formats::TopicPartition;

use crate::scan::DamageKind;

/// Its text follows the path that it is about.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Problem {
    #[error("cannot be read: {0}")]
    Unreadable(String),
    #[error("is missing")]
    Missing,
    #[error("is empty")]
    Empty,
    /// With the reason.
    #[error("{0}")]
    Malformed(String),
    #[error("its owner and permissions keep user {uid}, who owns most partitions, from writing to it")]
    NotWritable { uid: u32 },
    #[error("its owner and permissions keep user {uid}, who owns most partitions, from reading it")]
    NotReadable { uid: u32 },
    #[error("is a link to a file that does not exist")]
    BrokenLink,
    #[error("the disk is full")]
    DiskFull,
    #[error("the disk is nearly full, with {} of free space", size(*.0 as i64))]
    LittleSpace(u64),
    #[error("the disk has {} for new files", count(*.0 as usize, "free inode"))]
    FewInodes(u64),
    #[error("the volume is read-only")]
    ReadOnly,
    #[error("is that of a KRaft node, but {} is for ZooKeeper", .0.display())]
    NotForZooKeeper(PathBuf),
    #[error("the settings place the metadata log in {}", .0.display())]
    MisplacedMetadata(PathBuf),

    #[error("Kafka takes every directory here for a partition, and this name is not TOPIC-PARTITION")]
    NotAPartitionName,
    #[error("Kafka takes the file for a part of the log, and its name does not begin with an offset")]
    NotASegmentName,
    #[error("{key} is {value}, but {} has {other_value}", .other.display())]
    ConflictingId {
        key: &'static str,
        value: String,
        other: PathBuf,
        other_value: String,
    },
    #[error("has the same directory.id as {}", .0.display())]
    DuplicateDirectoryId(PathBuf),
    #[error("lacks the directory.id {0}, by which the metadata log knows this directory")]
    ChangedDirectoryId(String),
    #[error("the node has another log directory, with the id {id} and {}, such as {example}", count(*.partitions, "partition"))]
    DirectoryNotGiven {
        id: String,
        partitions: usize,
        example: TopicPartition,
    },
    #[error("also exists as {}", .0.display())]
    Duplicate(PathBuf),

    #[error("the topic id {0} is not in the metadata log")]
    UnknownTopicId(String),
    #[error("has the topic id {0}, and other partitions of the topic have another")]
    DifferingTopicId(String),
    #[error("has the id of another topic, {0}")]
    IdOfOtherTopic(String),
    #[error("Kafka has set this directory aside at an earlier start")]
    SetAside,
    #[error("the metadata log does not assign this partition to node {0}")]
    NotAssigned(i32),
    #[error("is missing, but the metadata log or a checkpoint places this partition here")]
    MissingPartition,
    #[error("the log begins at offset {0}, and no snapshot has the metadata before it")]
    NoSnapshot(i64),
    #[error("lacks metadata that the record at offset {0} depends on")]
    IncompleteMetadata(i64),

    #[error("{kind} at position {position}{}", and_more(*.more))]
    Damaged {
        kind: DamageKind,
        position: u64,
        /// The number of further damaged places in the file.
        more: usize,
    },
    #[error("the segment has {0} bytes, and Kafka's limit is 2147483647")]
    TooLarge(u64),
    #[error("has offsets from {first} to {last}, which do not fit its name or that of the next segment")]
    OutsideOfBounds { first: i64, last: i64 },
    #[error("no segment has the offsets after those in this one")]
    GapAfterSegment,
    #[error("the log begins at offset {start}, but other files show that it began earlier")]
    BeginsLate { start: i64 },
    #[error("the log ends before offset {end}, but other files show that it was longer")]
    EndsEarly { end: i64 },
    #[error("the log has no records, but other files show that it had some")]
    Emptied,
    #[error("log-start-offset-checkpoint has the offset {0}, which is behind the end of the log")]
    StartsBehindEnd(i64),
    #[error("a compaction was interrupted")]
    InterruptedCompaction,
    #[error("is empty or damaged, and Kafka replaces the original segment with it")]
    IncompleteSwap,

    #[error("the entry for offset {offset} points to position {position}, where no batch up to that offset begins")]
    WrongIndexEntry { offset: i64, position: i32 },
    #[error("the timestamp {timestamp} for offset {offset} does not match the log")]
    WrongTimeIndexEntry { timestamp: i64, offset: i64 },
    #[error("ends with zeros, although the segment was closed")]
    PaddedTimeIndex,
    #[error("does not list the transaction that is aborted at offset {0}")]
    UnlistedAbort(i64),
    #[error("has a wrong first offset for the transaction that is aborted at offset {0}")]
    WrongAbortStart(i64),
}

fn and_more(count: usize) -> String {
    match count {
        0 => String::new(),
        _ => format!(" (and {count} more)"),
    }
}
