//! The reasons why a group can be stuck or slow. Each variant of [`Cause`] carries its evidence. `description` words it
//! for the user, and `remedy` says what to do.

use kt_client::admin::AclBinding;
use kt_formats::TopicPartition;

use super::Quota;
use crate::findings::{Id, Severity};

/// Why a group is stuck or slow. The variants are in the order in which to fix them: an earlier one can cause a later
/// one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Cause {
    /// `__consumer_offsets` cannot be created, because its replication factor exceeds the number of brokers.
    OffsetsTopicMissing {
        needed: usize,
        brokers: usize,
    },
    /// The partition of `__consumer_offsets` that stores the group has no leader.
    CoordinatorOffline {
        partition: TopicPartition,
    },
    /// The partition of `__consumer_offsets` that stores the group is below `min.insync.replicas`.
    CommitsRefused {
        partition: TopicPartition,
        in_sync: usize,
        min_isr: usize,
    },
    MissingTopics {
        names: Vec<String>,
    },
    #[non_exhaustive]
    AclDenied {
        acl: AclBinding,
    },
    /// The user has no Read permission on the topic. `host` is set if the user may read from other hosts.
    #[non_exhaustive]
    AclMissing {
        principal: String,
        topic: String,
        host: Option<String>,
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
    /// The group's offset is below the log start. `offsets` is how many offsets were deleted before it read them.
    OffsetDeleted {
        partition: TopicPartition,
        offsets: i64,
    },
    OffsetBeyondEnd {
        partition: TopicPartition,
        offset: i64,
        end: i64,
    },
    /// An open transaction seems to hang, and keeps `read_committed` consumers from advancing.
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
    /// An open transaction that a fault of the cluster may keep from ending.
    #[non_exhaustive]
    HeldTransaction {
        partition: TopicPartition,
        offset: i64,
    },
    /// An open transaction holds an offset commit for the partition, so no consumer can start there.
    PendingOffsets {
        partition: TopicPartition,
    },
    /// Like `PendingOffsets`, with the transaction that most likely holds the offsets.
    #[non_exhaustive]
    PendingTransaction {
        partition: TopicPartition,
        transactional_id: String,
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
        /// Whether to suggest skipping the record.
        can_skip: bool,
    },
    Throttled {
        quota: Quota,
    },
    /// The group has stood still at `offset` for `standing_ms`.
    StuckRecord {
        partition: TopicPartition,
        offset: i64,
        standing_ms: i64,
        /// The client id and the host of the member that has the partition.
        consumer: Option<String>,
        /// Whether enough commits are known to tell how long a normal pause between two of them is.
        knows_commit_interval: bool,
        /// Whether to suggest skipping the record.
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
    /// The group has unread records, and no member to read them.
    NoMembers {
        oldest_unread: Option<(TopicPartition, i64)>,
    },
    /// No member has this partition, or any other partition of its topic.
    Unassigned {
        partition: TopicPartition,
    },
    /// A consumer with manual assignment committed here until members joined.
    #[non_exhaustive]
    SharedGroupId {
        partition: TopicPartition,
    },
    /// The partition has no member, although the topic's other partitions are assigned.
    OverlookedPartition {
        partition: TopicPartition,
    },
    /// The partition has far more records and far more lag than is usual in its topic. `percent` is its share of the
    /// topic's records.
    HotPartition {
        partition: TopicPartition,
        percent: i64,
        lag: i64,
    },
    /// The group has a backlog, and its partitions have received more records than it has consumed meanwhile.
    TooSlow {
        received: i64,
        consumed: i64,
    },
    /// The partition waits while its consumer works on the backlogs of other partitions.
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
            Self::AclDenied { .. } | Self::AclMissing { .. } => Id::NotAuthorized,
            Self::Throttled { .. } => Id::Throttled,
            Self::OffsetDeleted { .. } => Id::LostRecords,
            Self::OffsetBeyondEnd { .. } => Id::OffsetOutOfRange,
            Self::OpenTransaction { .. }
            | Self::YoungTransaction { .. }
            | Self::HeldTransaction { .. }
            | Self::PendingOffsets { .. }
            | Self::PendingTransaction { .. } => Id::OpenTransaction,
            Self::UnfinishedRebalance { .. }
            | Self::PollIntervalExceeded { .. }
            | Self::RepeatedRebalances { .. }
            | Self::CrashLoop { .. } => Id::Rebalancing,
            Self::NoMembers { .. } | Self::Evicted { .. } => Id::NoMembers,
            Self::NeverCommitted { .. } => Id::NeverCommitted,
            Self::StuckRecord { .. } => Id::StuckRecord,
            Self::Unassigned { .. }
            | Self::UnassignedTopics { .. }
            | Self::SharedGroupId { .. }
            | Self::OverlookedPartition { .. } => Id::UnassignedPartition,
            Self::CorruptBatch { .. } => Id::CorruptBatch,
            Self::HotPartition { .. } => Id::HotPartition,
            Self::TooSlow { .. } => Id::TooSlow,
            Self::Starved { .. } => Id::StarvedPartition,
        }
    }

    /// The id under which `kt status` reports this cause. It is vaguer or milder for some causes, because a check of
    /// the whole cluster has not inspected the record, and does not know that this group is meant to advance.
    pub(in crate::findings) fn id_in_status(&self) -> Id {
        match self {
            Self::StuckRecord { .. } | Self::Evicted { .. } => Id::StuckGroup,
            Self::NoMembers { .. } => Id::IdleGroup,
            Self::YoungTransaction { .. } => Id::LongTransaction,
            _ => self.id(),
        }
    }

    /// Whether this cause fails a health check.
    pub fn is_problem(&self) -> bool {
        self.id().severity() > Severity::Risk
    }

    /// Whether this cause only says that the consumers are slow or stand still, and not why.
    pub(super) fn is_symptom(&self) -> bool {
        matches!(
            self,
            Self::StuckRecord { .. } | Self::NeverCommitted { .. } | Self::HotPartition { .. } | Self::TooSlow { .. }
        )
    }

    /// Whether consumers without the Read permission could look like this. Most exit, and some lose their assignment.
    pub(super) fn may_follow_from_acls(&self) -> bool {
        matches!(
            self,
            Self::StuckRecord { .. }
                | Self::NeverCommitted { .. }
                | Self::UnassignedTopics { .. }
                | Self::RepeatedRebalances { .. }
                | Self::CrashLoop { .. }
                | Self::Evicted { .. }
                | Self::NoMembers { .. }
        )
    }

    /// Whether an application that keeps getting any error could look like this.
    pub(crate) fn may_follow_from_errors(&self) -> bool {
        self.may_follow_from_acls() || self.id() == Id::Rebalancing
    }

    /// Whether this cause can stop all of the group's partitions, and so explains any symptom.
    pub(super) fn stops_whole_group(&self) -> bool {
        matches!(
            self,
            Self::CommitsRefused { .. }
                | Self::AclDenied { .. }
                | Self::AclMissing { .. }
                | Self::CorruptBatch { .. }
                | Self::PendingOffsets { .. }
                | Self::PendingTransaction { .. }
                | Self::UnassignedTopics { .. }
                | Self::UnfinishedRebalance { .. }
                | Self::PollIntervalExceeded { .. }
                | Self::RepeatedRebalances { .. }
                | Self::CrashLoop { .. }
                | Self::Throttled { .. }
        )
    }

    /// Withdraws the suggestion to skip the record.
    pub(super) fn forbid_skip(&mut self) {
        if let Self::StuckRecord { can_skip, .. } | Self::CrashLoop { can_skip, .. } = self {
            *can_skip = false;
        }
    }

    /// The value of the field `cause` in JSON. It is the name of [`Cause::id`], except that an offset below the log
    /// start has the same name as an offset beyond the log end.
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
            | Self::PendingTransaction { partition, .. }
            | Self::HeldTransaction { partition, .. }
            | Self::SharedGroupId { partition }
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
            | Self::AclDenied { .. }
            | Self::AclMissing { .. }
            | Self::UnassignedTopics { .. }
            | Self::PollIntervalExceeded { .. }
            | Self::Evicted { .. }
            | Self::Throttled { .. } => None,
        }
    }

    /// The partition and offset of the record to show with this cause.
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
