//! The rules about partitions: whether clients can write and read, whether transactions hang, and whether groups can
//! store their offsets.
//!
//! Each rule looks at a [`Status`], which is one check of the cluster, and returns the [`StatusFinding`]s that `kt status`
//! prints: what was seen, advice, and a `kt` command to run. A "degraded" partition has no leader, or has replicas that
//! are not in sync.

use std::collections::HashSet;

use kt_common::words::{argument, count};
use kt_formats::TopicPartition;
use kt_formats::topic_name::{GROUP_METADATA, TRANSACTION_STATE};
use kt_records::commit_log::partition_of;

use super::group::{Cause, create_offsets_topic};
use super::{Id, Ignored, StatusFinding, Subjects};
use crate::status::Status;
use crate::status::evidence::TopicFacts;

pub(super) fn find(status: &Status, ignored: &Ignored) -> Vec<StatusFinding> {
    let mut findings = Vec::new();

    findings.extend(offsets_topic(status));
    findings.extend(write_failures(status, ignored));
    findings.extend(under_replicated(status, ignored));
    findings.extend(hanging_transactions(status, ignored));
    findings
}

/// The findings about partitions that producers cannot write to.
pub(super) fn write_failures(status: &Status, ignored: &Ignored) -> Vec<StatusFinding> {
    let rules = [offline, below_min_isr, min_isr_above_replicas];

    rules.iter().filter_map(|rule| rule(status, ignored)).collect()
}

/// The finding that keeps coordinators from ending transactions, if there is one.
pub(super) fn transaction_log_fault(status: &Status, ignored: &Ignored) -> Option<Id> {
    write_failures(status, ignored)
        .iter()
        .find(|finding| finding.subjects.topics().contains(&TRANSACTION_STATE))
        .map(|finding| finding.id)
}

/// Why the partition of `__consumer_offsets` that stores a group cannot take its commits, if it cannot.
pub(crate) fn coordinator_fault(status: &Status, group: &str) -> Option<Cause> {
    let evidence = &status.evidence;
    let Some(topic) = evidence.topics.get(GROUP_METADATA) else {
        return Some(Cause::OffsetsTopicMissing {
            needed: unmet_offsets_replicas(status)?,
            brokers: status.brokers.len(),
        });
    };

    let partition = TopicPartition::new(GROUP_METADATA, partition_of(group, topic.partitions));
    let degraded = evidence
        .degraded
        .iter()
        .find(|degraded| degraded.partition == partition);
    let in_sync = match degraded {
        // The partition has no leader, or too few replicas in sync, or too few replicas even if all are in sync.
        Some(degraded) if !degraded.has_leader => return Some(Cause::CoordinatorOffline { partition }),
        Some(degraded) if evidence.is_below_min_isr(degraded) => degraded.in_sync,
        _ if evidence.has_too_few_replicas(topic) => topic.replicas,
        _ => return None,
    };

    Some(Cause::CommitsRefused {
        partition,
        in_sync,
        min_isr: topic.min_isr?,
    })
}

/// The replication factor of `__consumer_offsets`, if the topic is missing and there are too few brokers to create it.
/// A broker creates it for the first group, and only with its full replication factor.
fn unmet_offsets_replicas(status: &Status) -> Option<usize> {
    let needed = status.evidence.replicas_to_create(GROUP_METADATA)?;

    (needed > status.brokers.len()).then_some(needed)
}

fn offsets_topic(status: &Status) -> Option<StatusFinding> {
    let needed = unmet_offsets_replicas(status)?;
    let live = status.brokers.len();

    let what = format!(
        "{GROUP_METADATA} cannot be created: offsets.topic.replication.factor is {needed}, but the cluster has {}",
        count(live, "live broker")
    );
    let finding = StatusFinding::new(Id::OffsetsTopicMissing, what, Subjects::Cluster)
        .with_advice(
            "Start more brokers, or lower the setting and restart them. This creates the topic at once instead:",
        )
        .with_command(create_offsets_topic(live));

    let down = &status.missing_brokers;
    // If the brokers that are down would make up the number, their failure is the root cause.
    if needed <= live + down.len() {
        return Some(finding.caused_by(down.iter().copied()));
    }
    Some(finding)
}

/// The partitions of the topics that are not ignored. Those of internal topics come last.
fn without_ignored(partitions: &[TopicPartition], ignored: &Ignored) -> Vec<TopicPartition> {
    let mut checked: Vec<TopicPartition> = partitions
        .iter()
        .filter(|partition| !ignored.has_topic(&partition.topic))
        .cloned()
        .collect();

    checked.sort_by_key(|partition| partition.topic.starts_with('_'));
    checked
}

/// A finding about partitions, which the brokers of their lagging replicas may explain. `state` continues the number of
/// partitions, as in "3 partitions without a leader". Returns `None` if there are no partitions.
fn partition_finding(status: &Status, id: Id, state: &str, partitions: Vec<TopicPartition>) -> Option<StatusFinding> {
    if partitions.is_empty() {
        return None;
    }

    let chosen: HashSet<&TopicPartition> = partitions.iter().collect();
    let degraded = status
        .evidence
        .degraded
        .iter()
        .filter(|degraded| chosen.contains(&degraded.partition));
    let suspected_brokers: Vec<i32> = degraded.flat_map(|degraded| degraded.lagging.iter().copied()).collect();

    let what = format!("{} {state}", count(partitions.len(), "partition"));
    Some(StatusFinding::new(id, what, Subjects::Partitions(partitions)).caused_by(suspected_brokers))
}

/// A more specific effect if the finding includes internal topics, which affect clients that never name them.
fn internal_effect(finding: &StatusFinding) -> Option<&'static str> {
    let topics = finding.subjects.topics();

    match (topics.contains(&GROUP_METADATA), topics.contains(&TRANSACTION_STATE)) {
        (true, true) => Some("Writes to them fail. The groups and transactions that they store cannot commit."),
        (true, false) => Some("Writes to them fail. The groups whose offsets they store cannot join or commit."),
        (false, true) => Some("Writes to them fail. The transactions that they store cannot begin or end."),
        (false, false) => None,
    }
}

fn offline(status: &Status, ignored: &Ignored) -> Option<StatusFinding> {
    let mut finding = partition_finding(
        status,
        Id::OfflinePartition,
        "without a leader",
        without_ignored(&status.offline, ignored),
    )?;
    finding.effect = internal_effect(&finding).unwrap_or(finding.effect);

    let finding = finding.with_advice("Start a broker that has a replica. This lists them:");
    Some(finding.with_command("topics --describe --unavailable-partitions"))
}

fn below_min_isr(status: &Status, ignored: &Ignored) -> Option<StatusFinding> {
    let evidence = &status.evidence;
    let below = evidence
        .degraded
        .iter()
        .filter(|degraded| evidence.is_below_min_isr(degraded));
    let partitions: Vec<TopicPartition> = below.map(|degraded| degraded.partition.clone()).collect();

    let mut finding = partition_finding(
        status,
        Id::BelowMinIsr,
        "below min.insync.replicas",
        without_ignored(&partitions, ignored),
    )?;
    finding.effect = internal_effect(&finding).unwrap_or(finding.effect);

    let finding = finding.with_advice("Bring the other replicas back. Lowering min.insync.replicas also helps, at the risk of losing records. This lists them:");
    Some(finding.with_command("topics --describe --under-min-isr-partitions"))
}

fn min_isr_above_replicas(status: &Status, ignored: &Ignored) -> Option<StatusFinding> {
    let mut topics: Vec<(&String, &TopicFacts)> = status.evidence.topics.iter().collect();
    topics.retain(|(name, topic)| status.evidence.has_too_few_replicas(topic) && !ignored.has_topic(name));
    let (first_name, first) = *topics.first()?;

    // The command is for the first topic. Its new minimum lets one replica fail, if it has more than one.
    let min_isr = first.replicas.saturating_sub(1).max(1);

    let what = format!(
        "{} with fewer replicas than min.insync.replicas",
        count(topics.len(), "topic")
    );
    let names = topics.iter().map(|(name, _)| (*name).clone()).collect();
    let finding = StatusFinding::new(Id::MinIsrAboveReplicas, what, Subjects::Topics(names))
        .with_advice("Add replicas, or lower the setting:")
        .with_command(set_min_isr(first_name, min_isr));
    Some(finding)
}

pub(super) fn set_min_isr(topic: &str, min_isr: usize) -> String {
    format!("configs set {} min.insync.replicas={min_isr}", argument("topic", topic))
}

fn under_replicated(status: &Status, ignored: &Ignored) -> Option<StatusFinding> {
    let partitions = without_ignored(&status.under_replicated, ignored);
    let finding = partition_finding(
        status,
        Id::UnderReplicated,
        "with replicas that are not in sync",
        partitions,
    )?;

    let finding = finding.with_advice("Check the brokers of the lagging replicas. This lists them:");
    Some(finding.with_command("topics --describe --under-replicated-partitions"))
}

fn hanging_transactions(status: &Status, ignored: &Ignored) -> Option<StatusFinding> {
    // `status.hanging` names a transaction by its transactional id. An orphan is a transaction that no coordinator
    // knows. It is named by its producer and partition instead, and must be aborted in that partition.
    let orphans = &status.evidence.orphaned_transactions;
    let orphan_named = |name: &str| orphans.iter().find(|orphan| orphan.to_string() == name);

    let mut names = status.hanging.clone();
    names.retain(|name| !orphan_named(name).is_some_and(|orphan| ignored.has_topic(&orphan.partition.topic)));

    let first = names.first()?;
    let abort_command = match orphan_named(first) {
        Some(orphan) => format!(
            "transactions abort {} --partition {} --start-offset {}",
            argument("topic", &orphan.partition.topic),
            orphan.partition.partition,
            orphan.start_offset
        ),
        None => format!(
            "transactions forceTerminateTransaction {}",
            argument("transactionalId", first)
        ),
    };

    let what = format!("{} running for over 15 minutes", count(names.len(), "transaction"));
    let mut finding = StatusFinding::new(Id::HangingTransaction, what, Subjects::Transactions(names));

    finding.explained_by = transaction_log_fault(status, ignored);
    if finding.explained_by.is_some() {
        let advice = format!(
            "Restore {TRANSACTION_STATE} first, so that the producers can commit. This lists the transactions:"
        );
        return Some(finding.with_advice(advice).with_command("transactions list"));
    }

    let advice = "Unless its producer is still at work, this aborts the first, and discards its records:";
    Some(finding.with_advice(advice).with_command(abort_command))
}
