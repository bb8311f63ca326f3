//! The kinds of findings. Users ignore findings and write alerts by these names, so a name must never change.

use std::str::FromStr;

use super::Severity;

/// Defines [`Id`] from a table. Each entry has the variant, its name, its severity, and the effect that clients notice.
macro_rules! ids {
    ($($id:ident $name:literal $severity:ident $effect:literal;)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[non_exhaustive]
        pub enum Id {
            $($id),*
        }

        impl Id {
            pub const ALL: &[Id] = &[$(Id::$id),*];

            pub fn name(self) -> &'static str {
                match self {
                    $(Id::$id => $name),*
                }
            }

            /// The default severity. A finding is raised to the severity of its worst consequence.
            pub fn severity(self) -> Severity {
                match self {
                    $(Id::$id => Severity::$severity),*
                }
            }

            pub(super) fn effect(self) -> &'static str {
                match self {
                    $(Id::$id => $effect),*
                }
            }
        }
    };
}

ids! {
    SplitCluster "split-cluster" Error
        "Each client uses the cluster that responds first, so records and offsets are scattered over several.";
    SharedAddress "shared-address" Error
        "Requests for the partitions of one broker reach another, and fail.";
    NoQuorum "no-quorum" Error
        "No leader is elected, and no topic or config can change. If a broker is down too, writes with acks=all time out wherever it has a replica.";
    NoController "no-controller" Error
        "No leader is elected, and no topic or config can change.";
    BrokerUnreachable "broker-unreachable" Error
        "Clients on this machine cannot use the partitions that it leads.";
    BrokerDown "broker-down" Warning
        "Its partitions have one replica less.";
    ControllerDown "controller-down" Warning
        "The quorum tolerates one failure less.";
    LogDirOffline "log-dir-offline" Warning
        "The partitions on it have one replica less.";
    DiskFull "disk-full" Warning
        "Once it is full, the log directory goes offline.";
    Saturated "saturated" Warning
        "Requests wait, and can time out.";
    BrokerFault "broker-fault" Warning
        "The broker runs, but has stopped doing a part of its work.";
    LeftoverThrottle "leftover-throttle" Warning
        "A replica that falls behind catches up slowly, or never.";
    StalledMove "stalled-move" Warning
        "The new replicas fall further behind, so the reassignment never finishes.";
    OffsetsTopicMissing "offsets-topic-missing" Error
        "No consumer group can join or commit.";
    OfflinePartition "offline-partition" Error
        "Nobody can write to them or read them.";
    BelowMinIsr "below-min-isr" Error
        "Writes with acks=all are refused.";
    MinIsrAboveReplicas "min-isr-above-replicas" Error
        "Writes with acks=all are refused.";
    UnderReplicated "under-replicated" Warning
        "They tolerate fewer failures than planned.";
    HangingTransaction "hanging-transaction" Error
        "Consumers with read_committed do not get past it.";
    OpenTransaction "open-transaction" Error
        "The consumers wait until the transaction ends.";
    Rebalancing "rebalancing" Error
        "The consumers process the same records again and again, or none.";
    StuckGroup "stuck-group" Error
        "Records are waiting, and the consumers commit no progress.";
    MissingTopic "missing-topic" Error
        "The consumers receive nothing.";
    LostRecords "lost-records" Error
        "The consumers never see these records.";
    OffsetOutOfRange "offset-out-of-range" Error
        "The consumers fail, or skip or repeat records, as their auto.offset.reset says.";
    NoMembers "no-members" Error
        "Nobody consumes for the group.";
    StuckRecord "stuck-record" Error
        "The later records of the partition wait.";
    CorruptBatch "corrupt-batch" Error
        "Every consumer fails at this offset.";
    NeverCommitted "never-committed" Error
        "After a restart, the consumer begins where its auto.offset.reset says.";
    UnassignedPartition "unassigned-partition" Error
        "No member receives these records.";
    Throttled "throttled" Warning
        "The brokers delay the consumers' fetches.";
    HotPartition "hot-partition" Warning
        "The records of this partition wait longer than the others.";
    TooSlow "too-slow" Warning
        "The consumer lag grows.";
    ConnectorFailed "connector-failed" Error
        "Its failed tasks move no records.";
    ConnectorNotRunning "connector-not-running" Warning
        "It may move only some of its records, or none.";
    CheckFailed "check-failed" Warning
        "Problems in this part would go unnoticed.";
    IdleGroup "idle-group" Risk
        "Nobody consumes for them. That is harmless if they are no longer needed.";
    LongTransaction "long-transaction" Risk
        "The consumers wait until the transaction ends. That is normal if its producer commits only every few minutes.";
    StarvedPartition "starved-partition" Risk
        "The records of some partitions wait until the consumers have worked through a backlog in others.";
    BootstrapAddressDown "bootstrap-address-down" Risk
        "New clients depend on the other addresses.";
    TransactionsTopicMissing "transactions-topic-missing" Risk
        "A transactional producer would hang when it starts.";
    InternalTopicUnreplicated "internal-topic-unreplicated" Risk
        "If one broker stops, some groups or transactions stop, whatever the replication of their topics.";
    MinIsrEqualsReplicas "min-isr-equals-replicas" Risk
        "If one broker stops, even for a restart, writes with acks=all are refused.";
    SingleRack "single-rack" Risk
        "If that rack fails, they go offline.";
    SkewedLeaders "skewed-leaders" Risk
        "One broker carries most of the load, and its failure affects most clients.";
    NotAuthorized "not-authorized" Error
        "The brokers refuse the consumers' requests.";
    RefusedRequests "refused-requests" Warning
        "Some client has kept failing in the last minutes. The metrics do not tell which.";
    OversizedBatches "oversized-batches" Risk
        "Java's producer splits such a batch. Most other clients fail, and all do on a single record of that size.";
}

impl Id {
    /// Whether its evidence comes only from watching one group, as `kt groups explain` does.
    pub fn needs_observation(self) -> bool {
        matches!(
            self,
            Id::NoMembers
                | Id::StuckRecord
                | Id::CorruptBatch
                | Id::NeverCommitted
                | Id::NotAuthorized
                | Id::Throttled
                | Id::HotPartition
                | Id::TooSlow
        )
    }
}

#[derive(Debug, thiserror::Error)]
#[error("it is not the id of a finding. Choose from: {}", Id::ALL.iter().map(|id| id.name()).collect::<Vec<_>>().join(", "))]
#[non_exhaustive]
pub struct UnknownId;

impl FromStr for Id {
    type Err = UnknownId;

    fn from_str(name: &str) -> Result<Self, UnknownId> {
        Id::ALL
            .iter()
            .copied()
            .find(|id| id.name() == name.trim())
            .ok_or(UnknownId)
    }
}
