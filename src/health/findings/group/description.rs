//! Describes each [`Cause`] and its evidence in sentences for the user.

use std::fmt;

use kt_client::wording::brief;
use kt_common::time::rough_duration;
use kt_common::words::{count, size};
use kt_formats::TopicPartition;
use kt_formats::topic_name::GROUP_METADATA;

use super::{Cause, acls};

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
            Self::AclDenied { acl } => write!(f, "An ACL denies {}.", acls::denial_text(acl)),
            Self::AclMissing { principal, topic, host } => {
                write!(
                    f,
                    "An ACL is missing: {}.",
                    acls::missing_text(principal, topic, host.as_deref())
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
            } => write_open_transaction(f, partition, *offset, transactional_id.as_deref()),
            Self::YoungTransaction {
                partition,
                offset,
                transactional_id,
                age_ms,
            } => {
                write_open_transaction(f, partition, *offset, transactional_id.as_deref())?;
                write!(f, " It has been open for only {}.", rough_duration(*age_ms))
            }
            Self::Evicted { limit_ms, ago_ms } => write!(
                f,
                "The group has no members. The last one left {} ago, after it had made no progress for its \
                 max.poll.interval.ms of {}.",
                rough_duration(*ago_ms),
                rough_duration(*limit_ms)
            ),
            Self::HeldTransaction { partition, offset } => write_open_transaction(f, partition, *offset, None),
            Self::PendingOffsets { partition } => write_pending_offset(f, partition),
            Self::PendingTransaction {
                partition,
                transactional_id,
            } => {
                write_pending_offset(f, partition)?;
                write!(f, " It is probably that of '{transactional_id}'.")
            }
            Self::SharedGroupId { partition } => write!(
                f,
                "{partition} is not assigned to any member. It had regular commits until members joined the group."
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

fn write_open_transaction(
    f: &mut fmt::Formatter<'_>,
    partition: &TopicPartition,
    offset: i64,
    transactional_id: Option<&str>,
) -> fmt::Result {
    let owner = transactional_id.map(|id| format!(" of '{id}'")).unwrap_or_default();

    write!(
        f,
        "An open transaction{owner} blocks read_committed consumers of {partition} at offset {offset}."
    )
}

fn write_pending_offset(f: &mut fmt::Formatter<'_>, partition: &TopicPartition) -> fmt::Result {
    write!(
        f,
        "An open transaction has the group's next offset in {partition}, so no consumer can start there."
    )
}
