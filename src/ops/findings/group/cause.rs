//! The causes of a stuck group, with their evidence.

use std::fmt;

use kt_client::waits::brief;
use kt_formats::TopicPartition;
use kt_formats::topic_name::GROUP_METADATA;

use super::{Quota, rough_duration};
use crate::findings::{Id, Severity};
use crate::words::{count, size};

/// In the order in which to fix them: an earlier one can cause a later one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Cause {
    OffsetsTopicMissing {
        needed: usize,
        brokers: usize,
    },
    /// With the partition of `__consumer_offsets` that stores the group.
    CoordinatorOffline {
        partition: TopicPartition,
    },
    CommitsRefused {
        partition: TopicPartition,
        in_sync: usize,
        min_isr: usize,
    },
    MissingTopics {
        names: Vec<String>,
    },
    /// Some members subscribe to these topics, and none has any of their partitions.
    UnassignedTopics {
        names: Vec<String>,
    },
    OfflinePartition {
        partition: TopicPartition,
    },
    CorruptBatch {
        partition: TopicPartition,
        error: String,
    },
    OffsetDeleted {
        partition: TopicPartition,
        offsets: i64,
    },
    OffsetBeyondEnd {
        partition: TopicPartition,
        offset: i64,
        end: i64,
    },
    OpenTransaction {
        partition: TopicPartition,
        offset: i64,
        transactional_id: Option<String>,
    },
    /// An open transaction that a healthy producer may still commit.
    YoungTransaction {
        partition: TopicPartition,
        offset: i64,
        transactional_id: Option<String>,
        age_ms: i64,
    },
    PendingOffsets {
        partition: TopicPartition,
    },
    UnfinishedRebalance {
        observed_ms: i64,
    },
    PollIntervalExceeded {
        times: usize,
        limit_ms: i64,
    },
    RepeatedRebalances {
        times: usize,
        observed_ms: i64,
    },
    /// Repeated rebalances, with the record that the group does not get past.
    CrashLoop {
        times: usize,
        observed_ms: i64,
        partition: TopicPartition,
        offset: i64,
        can_skip: bool,
    },
    Throttled {
        quota: Quota,
    },
    StuckRecord {
        partition: TopicPartition,
        offset: i64,
        standing_ms: i64,
        consumer: Option<String>,
        knows_commit_interval: bool,
        can_skip: bool,
    },
    NeverCommitted {
        partition: TopicPartition,
        offset: i64,
    },
    /// The last member has left after its `max.poll.interval.ms`, and has not come back.
    Evicted {
        limit_ms: i64,
        ago_ms: i64,
    },
    NoMembers {
        oldest_unread: Option<(TopicPartition, i64)>,
    },
    Unassigned {
        partition: TopicPartition,
    },
    /// The members have the topic's other partitions.
    OverlookedPartition {
        partition: TopicPartition,
    },
    HotPartition {
        partition: TopicPartition,
        percent: i64,
        lag: i64,
    },
    TooSlow {
        received: i64,
        consumed: i64,
    },
    /// Its consumer works on the backlogs of other partitions.
    Starved {
        partition: TopicPartition,
        waiting_ms: i64,
    },
}

impl Cause {
    pub fn id(&self) -> Id {
        match self {
            Self::OffsetsTopicMissing { .. } => Id::OffsetsTopicMissing,
            Self::CoordinatorOffline { .. } | Self::OfflinePartition { .. } => Id::OfflinePartition,
            Self::CommitsRefused { .. } => Id::BelowMinIsr,
            Self::MissingTopics { .. } => Id::MissingTopic,
            Self::Throttled { .. } => Id::Throttled,
            Self::OffsetDeleted { .. } => Id::LostRecords,
            Self::OffsetBeyondEnd { .. } => Id::OffsetOutOfRange,
            Self::OpenTransaction { .. } | Self::YoungTransaction { .. } | Self::PendingOffsets { .. } => {
                Id::OpenTransaction
            }
            Self::UnfinishedRebalance { .. }
            | Self::PollIntervalExceeded { .. }
            | Self::RepeatedRebalances { .. }
            | Self::CrashLoop { .. } => Id::Rebalancing,
            Self::NoMembers { .. } | Self::Evicted { .. } => Id::NoMembers,
            Self::NeverCommitted { .. } => Id::NeverCommitted,
            Self::StuckRecord { .. } => Id::StuckRecord,
            Self::Unassigned { .. } | Self::UnassignedTopics { .. } | Self::OverlookedPartition { .. } => {
                Id::UnassignedPartition
            }
            Self::CorruptBatch { .. } => Id::CorruptBatch,
            Self::HotPartition { .. } => Id::HotPartition,
            Self::TooSlow { .. } => Id::TooSlow,
            Self::Starved { .. } => Id::StarvedPartition,
        }
    }

    /// In a check of the whole cluster, nobody has looked at the record, or has said that this group should advance.
    pub(in crate::findings) fn id_in_status(&self) -> Id {
        match self {
            Self::StuckRecord { .. } | Self::Evicted { .. } => Id::StuckGroup,
            Self::NoMembers { .. } => Id::IdleGroup,
            Self::YoungTransaction { .. } => Id::LongTransaction,
            _ => self.id(),
        }
    }

    /// Whether it fails a check.
    pub fn is_problem(&self) -> bool {
        self.id().severity() > Severity::Risk
    }

    /// Whether it only says that the consumers are slow or stand still.
    pub(super) fn is_symptom(&self) -> bool {
        matches!(
            self,
            Self::StuckRecord { .. } | Self::NeverCommitted { .. } | Self::HotPartition { .. } | Self::TooSlow { .. }
        )
    }

    pub(super) fn holds_back_everything(&self) -> bool {
        matches!(
            self,
            Self::CommitsRefused { .. }
                | Self::CorruptBatch { .. }
                | Self::PendingOffsets { .. }
                | Self::UnassignedTopics { .. }
                | Self::UnfinishedRebalance { .. }
                | Self::PollIntervalExceeded { .. }
                | Self::RepeatedRebalances { .. }
                | Self::CrashLoop { .. }
                | Self::Throttled { .. }
        )
    }

    pub(super) fn forbid_skip(&mut self) {
        if let Self::StuckRecord { can_skip, .. } | Self::CrashLoop { can_skip, .. } = self {
            *can_skip = false;
        }
    }

    /// The field `cause` in JSON, which has one name for offsets beyond either end of the log.
    pub fn name(&self) -> &'static str {
        match self.id() {
            Id::LostRecords => Id::OffsetOutOfRange.name(),
            id => id.name(),
        }
    }

    /// `None` for a cause that concerns the whole group.
    pub fn partition(&self) -> Option<&TopicPartition> {
        match self {
            Self::OfflinePartition { partition }
            | Self::CoordinatorOffline { partition }
            | Self::CommitsRefused { partition, .. }
            | Self::OffsetDeleted { partition, .. }
            | Self::OffsetBeyondEnd { partition, .. }
            | Self::OpenTransaction { partition, .. }
            | Self::StuckRecord { partition, .. }
            | Self::Unassigned { partition }
            | Self::OverlookedPartition { partition }
            | Self::CorruptBatch { partition, .. }
            | Self::CrashLoop { partition, .. }
            | Self::PendingOffsets { partition }
            | Self::NeverCommitted { partition, .. }
            | Self::Starved { partition, .. }
            | Self::YoungTransaction { partition, .. }
            | Self::HotPartition { partition, .. } => Some(partition),
            Self::NoMembers { oldest_unread } => oldest_unread.as_ref().map(|(partition, _)| partition),
            Self::UnfinishedRebalance { .. }
            | Self::RepeatedRebalances { .. }
            | Self::TooSlow { .. }
            | Self::OffsetsTopicMissing { .. }
            | Self::MissingTopics { .. }
            | Self::UnassignedTopics { .. }
            | Self::PollIntervalExceeded { .. }
            | Self::Evicted { .. }
            | Self::Throttled { .. } => None,
        }
    }

    /// The record to show with it.
    pub fn record(&self) -> Option<(&TopicPartition, i64)> {
        match self {
            Self::StuckRecord { partition, offset, .. }
            | Self::NeverCommitted { partition, offset, .. }
            | Self::CrashLoop { partition, offset, .. }
            | Self::NoMembers {
                oldest_unread: Some((partition, offset)),
            } => Some((partition, *offset)),
            _ => None,
        }
    }
}

/// The evidence.
impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::OffsetsTopicMissing { needed, brokers } => write!(
                f,
                "No group can join, because {GROUP_METADATA} cannot be created: offsets.topic.replication.factor is \
                 {needed}, but the cluster has {}.",
                count(*brokers, "live broker")
            ),
            Self::CoordinatorOffline { partition } => {
                write!(
                    f,
                    "The group has no coordinator, because {partition}, which stores it, has no leader."
                )
            }
            Self::CommitsRefused {
                partition,
                in_sync,
                min_isr,
            } => write!(
                f,
                "The group cannot commit or rebalance: {partition}, which stores it, has {} in sync, and \
                 min.insync.replicas is {min_isr}.",
                count(*in_sync, "replica")
            ),
            Self::MissingTopics { names } => {
                write!(
                    f,
                    "The group subscribes only to topics that do not exist: {}.",
                    brief(names)
                )
            }
            Self::PollIntervalExceeded { times, limit_ms } => write!(
                f,
                "The group rebalanced {times} times without progress, each time after its max.poll.interval.ms of {}.",
                rough_duration(*limit_ms)
            ),
            Self::Throttled { quota } => write!(
                f,
                "A quota limits the consumers to {}/s from each broker, which can explain their pace.",
                size(quota.bytes_per_sec)
            ),
            Self::OfflinePartition { partition } => write!(f, "{partition} is offline: it has no leader."),
            Self::OffsetDeleted { partition, offsets } => write!(
                f,
                "{offsets} offsets of {partition} were deleted before the group had committed them."
            ),
            Self::OffsetBeyondEnd { partition, offset, end } => write!(
                f,
                "The committed offset {offset} is beyond the end of {partition}, which is {end}."
            ),
            Self::OpenTransaction {
                partition,
                offset,
                transactional_id,
            } => write_blockage(f, partition, *offset, transactional_id.as_deref()),
            Self::YoungTransaction {
                partition,
                offset,
                transactional_id,
                age_ms,
            } => {
                write_blockage(f, partition, *offset, transactional_id.as_deref())?;
                write!(f, " It has been open for only {}.", rough_duration(*age_ms))
            }
            Self::Evicted { limit_ms, ago_ms } => write!(
                f,
                "The group has no members. The last one left {} ago, after it had made no progress for its \
                 max.poll.interval.ms of {}.",
                rough_duration(*ago_ms),
                rough_duration(*limit_ms)
            ),
            Self::PendingOffsets { partition } => write!(
                f,
                "An open transaction has the group's next offset in {partition}, so no consumer can start there."
            ),
            Self::UnfinishedRebalance { observed_ms } => {
                write!(f, "A rebalance has not finished in {}.", rough_duration(*observed_ms))
            }
            Self::RepeatedRebalances { times, observed_ms } => write!(
                f,
                "The group rebalanced {times} times in {}.",
                rough_duration(*observed_ms)
            ),
            Self::CrashLoop {
                times,
                observed_ms,
                partition,
                offset,
                ..
            } => write!(
                f,
                "The group rebalanced {times} times in {}, and has not got past offset {offset} of {partition}.",
                rough_duration(*observed_ms)
            ),
            Self::NoMembers { oldest_unread } => {
                f.write_str("The group has no members.")?;
                if let Some((partition, offset)) = oldest_unread {
                    write!(f, " Its oldest unread record is at offset {offset} of {partition}.")?;
                }
                Ok(())
            }
            Self::Starved { partition, waiting_ms } => write!(
                f,
                "{partition} has not advanced for {}, while its consumer works on the backlog of other partitions.",
                rough_duration(*waiting_ms)
            ),
            Self::NeverCommitted { partition, offset, .. } => write!(
                f,
                "The group has never committed in {partition}, whose first record is at offset {offset}."
            ),
            Self::StuckRecord {
                partition,
                offset,
                standing_ms,
                consumer,
                knows_commit_interval,
                ..
            } => {
                write!(
                    f,
                    "The group has not got past offset {offset} of {partition} for {}.",
                    rough_duration(*standing_ms)
                )?;
                if let Some(consumer) = consumer {
                    write!(f, " Its consumer is {consumer}.")?;
                }
                if !knows_commit_interval {
                    f.write_str(" A healthy consumer that commits less often would look the same.")?;
                }
                Ok(())
            }
            Self::UnassignedTopics { names } => {
                write!(
                    f,
                    "Members subscribe to {}, but none has any partition there.",
                    brief(names)
                )
            }
            Self::CorruptBatch { error, .. } => f.write_str(error),
            Self::Unassigned { partition } | Self::OverlookedPartition { partition } => {
                write!(f, "{partition} has unread records, but is not assigned to any member.")
            }
            Self::HotPartition {
                partition,
                percent,
                lag,
            } => write!(
                f,
                "{partition} is a hot partition: it gets {percent}% of the topic's records, and its lag is {lag}."
            ),
            Self::TooSlow { received, consumed } => write!(
                f,
                "The group is falling behind: it consumed {consumed} records while {received} arrived."
            ),
        }
    }
}

fn write_blockage(
    f: &mut fmt::Formatter<'_>,
    partition: &TopicPartition,
    offset: i64,
    id: Option<&str>,
) -> fmt::Result {
    let owner = id.map(|id| format!(" of '{id}'")).unwrap_or_default();

    write!(
        f,
        "An open transaction{owner} blocks read_committed consumers of {partition} at offset {offset}."
    )
}
