//! The ways in which a copy can fall short: something should have reached the target, and has not. A shortfall does not
//! stop the copy, but makes its exit code 1.

use std::ops::Range;

use kt_client::wording;
use kt_formats::TopicPartition;
use kt_records::Gap;

use crate::accounting::ranges::in_words;
use crate::backup::Damage;

#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Shortfall {
    #[error("{} of partition {partition} were deleted before they were copied", in_words(.offsets))]
    Deleted {
        partition: TopicPartition,
        offsets: Range<i64>,
    },
    #[error(
        "partition {partition} of the source was truncated: it has lost the records at {}; the target keeps them, \
         and gets the new ones after them",
        in_words(.offsets)
    )]
    Truncated {
        partition: TopicPartition,
        offsets: Range<i64>,
    },
    #[error(
        "the backup lacks {} of partition {partition}, which were deleted before they were copied",
        in_words(.offsets)
    )]
    NeverBackedUp {
        partition: TopicPartition,
        offsets: Range<i64>,
    },
    #[error("the backup was cut short, and lacks {} of partition {partition}", in_words(.offsets))]
    BackupCutShort {
        partition: TopicPartition,
        offsets: Range<i64>,
    },
    /// The consumer has reported offsets or partitions that it could not read.
    #[error("{0}")]
    Unread(Gap),
    #[error("{0}")]
    DamagedSource(Damage),
    #[error("{0}; put back another copy of the file, or begin a new backup while the source has these records")]
    DamagedTarget(Damage),
    #[error("{0} files of partition {1} are archived, and were not checked; restore them in the bucket first")]
    Archived(usize, TopicPartition),
    #[error("partition {0} was skipped, because no leader responds; it is backed up once it has one")]
    Offline(TopicPartition),
    #[error(
        "this backup has older records of topic {0} than the one that was restored, and they were not copied; {advice}",
        advice = restart_advice(.0)
    )]
    OlderThanRestored(String),
    #[error(
        "{records} records of partition {partition} are due, but wait behind offset {offset}, \
         whose time is in the future; a fixed --until-time skips that record"
    )]
    BehindFutureRecord {
        partition: TopicPartition,
        offset: i64,
        records: u64,
    },
    #[error(
        "earlier runs have left the source's schema ids in partition {0}; delete the topic in the target, and copy \
         it again"
    )]
    MixedSchemaIds(TopicPartition),
    #[error(
        "you are not authorized to read the offsets of {}; grant Describe on all groups, or skip all groups with \
         '--with nothing,configs'",
        wording::list("group", .0)
    )]
    DeniedGroups(Vec<String>),
    /// Why a topic could not be read to its end.
    #[error("{0}")]
    Denied(String),
    #[error(
        "topic {topic} of the target has its records, but not all its configs: {why}; setting {configs} needs \
         AlterConfigs on the topic, and the same command tries it again"
    )]
    Configs {
        topic: String,
        why: String,
        configs: String,
    },
    #[error(
        "the offsets of groups were not copied, because they may count on committed records that wait behind an open \
         transaction in {}; run this again when it has ended",
        wording::list("partition", .0)
    )]
    HeldBack(Vec<TopicPartition>),
    #[error(
        "the offsets of groups were not copied, because Kafka Streams keeps purging records of {} before they are \
         copied; run this again, with a higher --rate if there is one",
        wording::list("partition", .0)
    )]
    Overtaken(Vec<TopicPartition>),
    #[error(
        "the target may lack keys of {}, because compaction keeps replacing records before they are copied; run this \
         again, with a higher --rate if there is one",
        wording::list("partition", .0)
    )]
    OvertakenByCompaction(Vec<TopicPartition>),
    #[error(
        "partition {0} was not read within its delete.retention.ms, so compaction may have removed tombstones, and \
         the target may keep deleted keys; a later run compares the keys if it can read the target, which needs \
         Read on a topic, or --identity for an encrypted backup. Masked keys cannot be compared, and need a new topic \
         or a new backup"
    )]
    UncheckedTombstones(TopicPartition),
    #[error(
        "the target keeps {} that partition {partition} of the source no longer has, and has missed the tombstones; the \
         first is at offset {first_offset} of the target. Copy to a new topic with --rename. Or stop the source's \
         producers, run this again, and delete the keys that it still reports with 'kt produce --tombstone'",
        kt_common::words::count(*.keys, "key")
    )]
    MissedTombstones {
        partition: TopicPartition,
        keys: usize,
        first_offset: i64,
    },
    #[error(
        "the target keeps {} that the filtered backup of partition {partition} lacks, after a deletion or a change \
         that its filters drop; the first is at offset {first_offset} of the target. Restore to a new topic with \
         --rename",
        kt_common::words::count(*.keys, "key")
    )]
    NoLongerSelected {
        partition: TopicPartition,
        keys: usize,
        first_offset: i64,
    },
    #[error(
        "the backup keeps {} that partition {partition} has deleted, and has no free offsets for the tombstones; begin \
         a new backup",
        kt_common::words::count(*.keys, "key")
    )]
    NoRoomForTombstones { partition: TopicPartition, keys: usize },
    #[error(
        "the backup may have missed tombstones of partition {0}, so a restore would bring back deleted keys; run the \
         backup again, with --identity if it is encrypted"
    )]
    RevivedKeys(TopicPartition),
    #[error(
        "partition {0} was copied while the backup may have lacked tombstones, and the keys cannot be compared, so the \
         target may keep deleted keys; copy the topic to a new topic or a new backup"
    )]
    CopiedBeforeRepair(TopicPartition),
    #[error(
        "partition {0} of the target has deleted its oldest restored records, which cannot be put before the newer \
         ones; restore the topic under another name with --rename, or delete it in the target first"
    )]
    PartlyDeleted(TopicPartition),
    /// Why the offsets of groups were not set.
    #[error("{0}")]
    Groups(String),
}

/// Advises how to start over with one topic. A plain `--restart` would duplicate the records of all other topics.
pub(crate) fn restart_advice(topic: &str) -> String {
    format!(
        "the same command with '--topic {topic} --restart' and no other topic copies all that the source has of it, \
         after what the target has"
    )
}
