//! Says what to do about each [`Cause`]: a piece of advice, and a command to run.

use kt_common::words::argument;
use kt_formats::TopicPartition;
use kt_formats::topic_name::GROUP_METADATA;

use super::{Cause, Quota, acls};

#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Remedy {
    /// What to do. The last sentence says what the command does.
    pub advice: &'static str,
    /// A `kt` command, quoted for a shell, and without the options that choose the cluster.
    pub command: String,
}

impl Cause {
    pub fn remedy(&self, group: &str) -> Remedy {
        let group = argument("group", group);
        let list_members = format!("groups describe {group} --members");
        let partition_option =
            |partition: &TopicPartition| argument("topic", &format!("{}:{}", partition.topic, partition.partition));

        let (advice, command) = match self {
            Self::OffsetsTopicMissing { brokers, .. } => (
                "Start more brokers, or lower the setting and restart them. This creates the topic at once instead:",
                create_offsets_topic(*brokers),
            ),
            Self::CommitsRefused { .. } => (
                "Bring the partition's other replicas back. This lists them:",
                format!("topics describe {GROUP_METADATA} --under-min-isr-partitions"),
            ),
            Self::MissingTopics { names } => (
                "Correct the consumers' subscription, or create the topic:",
                format!("topics create {}", argument("topic", &names[0])),
            ),
            Self::AclDenied { acl } => (
                "Check the consumers' logs for an authorization error. If the rule is a mistake, this removes it:",
                acls::removal_command(acl),
            ),
            Self::AclMissing { principal, topic, host } => (
                "Check the consumers' logs for an authorization error. If this user is meant to read the topic, this allows it:",
                acls::grant_command(principal, topic, host.as_deref()),
            ),
            Self::PollIntervalExceeded { .. } => (
                "A batch takes too long, so its offsets are never committed. Lower max.poll.records, or raise max.poll.interval.ms. This lists the members:",
                list_members,
            ),
            Self::Throttled { quota } => (
                "More consumers will not help if they share the quota. Raise it, and check again. This removes it:",
                format!(
                    "configs --alter {} --delete-config consumer_byte_rate",
                    entity_options(quota)
                ),
            ),
            Self::OfflinePartition { partition } | Self::CoordinatorOffline { partition } => (
                "Start a broker that has a replica of the partition. This lists the replicas:",
                format!(
                    "topics describe {} --unavailable-partitions",
                    argument("topic", &partition.topic)
                ),
            ),
            Self::OffsetDeleted { partition, .. } | Self::OffsetBeyondEnd { partition, .. } => (
                "Stop the consumers, and choose a new offset. With --execute, this resumes at the oldest record:",
                format!("groups reset {group} {} --to-earliest", partition_option(partition)),
            ),
            Self::OpenTransaction {
                transactional_id: Some(id),
                ..
            } => (
                "Let the producer finish, or wait for its transaction.timeout.ms. This aborts the transaction, and discards its records:",
                format!(
                    "transactions forceTerminateTransaction {}",
                    argument("transactionalId", id)
                ),
            ),
            Self::YoungTransaction {
                transactional_id: Some(id),
                ..
            }
            | Self::PendingTransaction {
                transactional_id: id, ..
            } => (
                "Its producer may still commit it, as Flink does at each checkpoint. Only if that is gone, end it with 'kt transactions forceTerminateTransaction'. This shows its timeout:",
                format!("transactions describe {}", argument("transactional-id", id)),
            ),
            Self::OpenTransaction {
                partition,
                transactional_id: None,
                ..
            }
            | Self::YoungTransaction {
                partition,
                transactional_id: None,
                ..
            } => (
                "kt cannot find the transactional id. The lookup needs Kafka 3.0, Read on the topic and Describe on the id. If you have those, no coordinator knows the transaction, and it never times out. If this reports it as hanging after 15 minutes, end it with 'kt transactions abort':",
                format!(
                    "transactions find-hanging {} --partition {}",
                    argument("topic", &partition.topic),
                    partition.partition
                ),
            ),
            Self::HeldTransaction { .. } => (
                "A fault of the cluster keeps sound transactions open too, so do not abort it yet. Repair the cluster, and give the producer time to commit. This shows whether the fault remains:",
                "status".to_owned(),
            ),
            Self::PendingOffsets { .. } => (
                "kt cannot find the transactional id. The lookup needs Kafka 3.0, Read on __consumer_offsets and Describe on the id. If you have those, no coordinator knows the transaction, and it never times out. If this reports it as hanging after 15 minutes, end it with 'kt transactions abort':",
                "transactions find-hanging --topic __consumer_offsets".to_owned(),
            ),
            Self::UnfinishedRebalance { .. } => (
                "A member that has stopped polling delays a rebalance for up to max.poll.interval.ms. Find it in the consumers' logs, and restart it. If all of them poll, read the coordinator's log. This lists the members:",
                list_members,
            ),
            Self::CrashLoop {
                partition,
                offset,
                can_skip: true,
                ..
            } => (
                "The consumers leave soon after they join, as in a crash loop. Read their logs: a new configuration or a refused write looks the same. Only if they fail on this record, stop them and run this with --execute:",
                format!(
                    "groups reset {group} {} --to-offset {}",
                    partition_option(partition),
                    offset + 1
                ),
            ),
            Self::RepeatedRebalances { .. } | Self::CrashLoop { can_skip: false, .. } => (
                "Look for consumers that crash or exceed max.poll.interval.ms. A lower max.poll.records often helps. This lists the members:",
                list_members,
            ),
            Self::NeverCommitted { .. } => (
                "This is harmless with auto.offset.reset=latest until a new record arrives, and for an application that stores its offsets elsewhere. Otherwise, check the consumer's log for a failure in its first batch, or for NoOffsetForPartitionException. This lists the members:",
                list_members,
            ),
            Self::CorruptBatch { partition, .. } => (
                "The leader's copy is damaged. Run kt dump-log --verify on its log directory, which tells how to restore the partition. This names the leader and the other replicas:",
                format!("topics describe {}", argument("topic", &partition.topic)),
            ),
            Self::OverlookedPartition { .. } => (
                "Consumers notice a new partition after metadata.max.age.ms, and some clients never do. Restart them. This lists the members:",
                list_members,
            ),
            Self::NoMembers { .. } => (
                "Start the application, or check its log for why it stopped. This shows when it resumes:",
                format!("groups describe {group}"),
            ),
            Self::StuckRecord {
                partition,
                offset,
                can_skip: true,
                ..
            } => (
                "Check the consumer's log: it may fail on this record or a later one in its batch, wait for something else, or have its writes or commits refused. One record can hold up all its partitions, so skip only the one that fails. To do so, stop the consumers and run this with --execute:",
                format!(
                    "groups reset {group} {} --to-offset {}",
                    partition_option(partition),
                    offset + 1
                ),
            ),
            Self::StuckRecord { can_skip: false, .. } => (
                "Check the consumers' logs, and that they poll and can commit. This lists them:",
                list_members,
            ),
            Self::Evicted { .. } => (
                "If the application still runs, its consumer hangs: take a thread dump. Then restart it. This shows when it resumes:",
                format!("groups describe {group}"),
            ),
            Self::Starved { .. } => (
                "Add consumers, or lower max.partition.fetch.bytes so that the partitions take turns sooner. Also check that the application has not paused it. This lists the members:",
                list_members,
            ),
            Self::UnassignedTopics { .. } => (
                "Some clients assign only the topics of the group's leader, so give applications with different subscriptions different group ids. A topic that is new is assigned after metadata.max.age.ms. This lists the members:",
                list_members,
            ),
            Self::SharedGroupId { .. } => (
                "A consumer with manual assignment may use the same group id. Kafka refuses its commits while the group has members, so give each application its own id. Once it has moved, remove its old offsets with 'kt groups delete-offsets'. This lists the members:",
                list_members,
            ),
            Self::Unassigned { partition } => (
                "Check the consumers' subscriptions. If the group no longer needs the topic, this removes the leftover offset:",
                format!("groups delete-offsets {group} {}", partition_option(partition)),
            ),
            Self::HotPartition { partition, .. } => (
                "More consumers will not help, because only one reads a partition. Spread the keys. This finds the hot keys:",
                format!("analyze {}", argument("topic", &partition.topic)),
            ),
            Self::TooSlow { .. } => (
                "Add consumers, up to one per partition, or make them faster. This shows the partitions of each:",
                list_members,
            ),
        };
        Remedy {
            advice,
            command: format!("kt {command}"),
        }
    }
}

/// The command that creates `__consumer_offsets` as a broker would, with as many replicas as there can be.
pub(crate) fn create_offsets_topic(brokers: usize) -> String {
    format!(
        "topics create {GROUP_METADATA} --partitions 50 --replication-factor {brokers} --config cleanup.policy=compact \
         --config segment.bytes=104857600"
    )
}

/// The options of `kt configs` that name the owner of a quota.
fn entity_options(quota: &Quota) -> String {
    let options = quota.entity().map(|(option, name)| match name {
        Some(name) => argument(option, name),
        None => format!("--{option}-defaults"),
    });

    options.collect::<Vec<_>>().join(" ")
}
