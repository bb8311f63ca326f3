//! A [`Gap`] reports records that a reader was told to read but could not, and why.

use std::fmt;
use std::ops::Range;

use kt_formats::TopicPartition;

use crate::wording;

/// Records that a reader was told to read and does not return.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Gap {
    /// Whole partitions, whose offsets are unknown.
    Partitions { all: Vec<TopicPartition>, why: String },
    /// A range of offsets of one partition.
    Offsets {
        partition: TopicPartition,
        offsets: Range<i64>,
        cause: Cause,
    },
    /// The log ends before the next offset to read, so reading resumes at an earlier offset.
    Rewound {
        partition: TopicPartition,
        from: i64,
        to: i64,
    },
    /// The topic was deleted and created again. Reading resumes in the new topic.
    Recreated { partition: TopicPartition, offset: i64 },
}

/// Why offsets were not read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cause {
    /// The log starts after the first skipped offset.
    Deleted,
    /// The log ends before the last skipped offset.
    Truncated,
    /// The offsets belonged to a topic that has since been deleted and created again.
    Recreated,
    /// The leader refuses or does not respond, or the caller gave up.
    Unavailable(String),
}

impl Gap {
    pub fn partitions(&self) -> &[TopicPartition] {
        match self {
            Self::Partitions { all, .. } => all,
            Self::Offsets { partition, .. } | Self::Rewound { partition, .. } | Self::Recreated { partition, .. } => {
                std::slice::from_ref(partition)
            }
        }
    }
}

impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const RECREATED: &str = "the topic was deleted and created again";
        match self {
            Self::Partitions { all, why } => write!(f, "skipping {}: {why}", wording::list("partition", all)),
            Self::Offsets {
                partition,
                offsets,
                cause,
            } => {
                let first = offsets.start;
                let last = offsets.end - 1;
                if first == last {
                    write!(f, "skipping offset {first} of partition {partition}: ")?;
                } else {
                    write!(f, "skipping offsets {first} to {last} of partition {partition}: ")?;
                }

                match cause {
                    Cause::Deleted => write!(f, "offset {first} has been deleted, for example by retention"),
                    Cause::Truncated => f.write_str("its log was truncated"),
                    Cause::Recreated => f.write_str(RECREATED),
                    Cause::Unavailable(why) => f.write_str(why),
                }
            }
            Self::Rewound { partition, from, to } => {
                write!(
                    f,
                    "resuming at offset {to} of partition {partition}: its log does not reach offset {from}"
                )
            }
            Self::Recreated { partition, offset } => {
                write!(f, "resuming at offset {offset} of partition {partition}: {RECREATED}")
            }
        }
    }
}
