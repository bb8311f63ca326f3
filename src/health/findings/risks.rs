//! The rules about risks: clients work now, but the next failure would stop them. A risk does not fail a health check.

use kt_client::wording::{brief, obstacle};
use kt_common::words::{argument, count};
use kt_formats::topic_name::{self, TRANSACTION_STATE};

use super::partitions::set_min_isr;
use super::{Id, Ignored, StatusFinding, Subjects};
use crate::status::Status;
use crate::status::evidence::TopicFacts;

/// With fewer partitions per broker, an even spread is not to be expected.
const MIN_LEADERS_PER_BROKER: usize = 4;

type Topics<'a> = Vec<(&'a String, &'a TopicFacts)>;

pub(super) fn find(status: &Status, ignored: &Ignored) -> Vec<StatusFinding> {
    let topics: Topics<'_> = status
        .evidence
        .topics
        .iter()
        .filter(|(name, _)| !ignored.has_topic(name))
        .collect();
    let mut findings = Vec::new();

    findings.extend(dead_bootstrap_servers(status));
    findings.extend(transactions_topic(status));
    findings.extend(unreplicated_internal_topics(status, &topics));
    findings.extend(min_isr_equals_replicas(&topics));
    findings.extend(single_rack(status, &topics));
    findings.extend(skewed_leaders(status));
    findings
}

fn topic_finding(id: Id, state: &str, topics: &Topics<'_>) -> StatusFinding {
    let names = topics.iter().map(|(name, _)| (*name).clone()).collect();

    StatusFinding::new(
        id,
        format!("{} {state}", count(topics.len(), "topic")),
        Subjects::Topics(names),
    )
}

/// The `--topics` option that limits a reassignment plan to one topic. The option takes a regular expression, so dots
/// are escaped: `a.b` becomes `a[.]b`. No other character of a topic name is special there.
fn topics_option(topic: &str) -> String {
    argument("topics", &topic.replace('.', "[.]"))
}

fn dead_bootstrap_servers(status: &Status) -> Option<StatusFinding> {
    // The finding about a broker that is down says enough.
    if !status.missing_brokers.is_empty() || !status.silent_brokers.is_empty() {
        return None;
    }

    let servers = status.evidence.bootstrap_servers.iter();
    let dead = servers.filter_map(|server| Some((&server.address, server.cluster_id.as_ref().err()?)));
    let dead: Vec<String> = dead
        .map(|(address, e)| format!("{address} ({})", obstacle(e)))
        .collect();

    let what = format!("a bootstrap server does not respond: {}", brief(&dead));
    let finding = StatusFinding::new(Id::BootstrapAddressDown, what, Subjects::Cluster)
        .with_advice("Replace it with the address of a broker. This lists them:")
        .with_command("brokers list");
    (!dead.is_empty()).then_some(finding)
}

/// Finds that the cluster has too few brokers to create `__transaction_state` when the first transaction needs it.
fn transactions_topic(status: &Status) -> Option<StatusFinding> {
    let needed = status.evidence.replicas_to_create(TRANSACTION_STATE)?;
    let live = status.brokers.len();

    let what = format!(
        "{TRANSACTION_STATE} cannot be created: transaction.state.log.replication.factor is {needed}, but the cluster has {}",
        count(live, "live broker")
    );
    let finding = StatusFinding::new(Id::TransactionsTopicMissing, what, Subjects::Cluster).with_advice(
        "To use transactions, lower that setting and transaction.state.log.min.isr, and restart the brokers.",
    );
    (needed > live && status.missing_brokers.is_empty()).then_some(finding)
}

fn unreplicated_internal_topics(status: &Status, topics: &Topics<'_>) -> Option<StatusFinding> {
    let brokers = status.brokers.len() + status.missing_brokers.len();
    // A single broker has no room for a second replica.
    if brokers < 2 {
        return None;
    }

    let mut topics = topics.clone();
    topics.retain(|(name, topic)| topic_name::is_internal(name) && topic.replicas == 1);

    let (first, _) = topics.first()?;
    let finding = topic_finding(
        Id::InternalTopicUnreplicated,
        "of Kafka's own with a single replica",
        &topics,
    )
    .with_advice("Add replicas:")
    .with_command(format!(
        "reassign-partitions plan --replication-factor {} {} --execute --wait",
        brokers.min(3),
        topics_option(first)
    ));
    Some(finding)
}

fn min_isr_equals_replicas(topics: &Topics<'_>) -> Option<StatusFinding> {
    let mut topics = topics.clone();
    topics.retain(|(_, topic)| topic.replicas > 1 && topic.min_isr >= Some(topic.replicas));

    let (name, first) = topics.first()?;
    let finding = topic_finding(
        Id::MinIsrEqualsReplicas,
        "whose min.insync.replicas needs all replicas",
        &topics,
    )
    .with_advice("Add a replica, or lower the setting:")
    .with_command(set_min_isr(name, first.replicas - 1));
    Some(finding)
}

fn single_rack(status: &Status, topics: &Topics<'_>) -> Option<StatusFinding> {
    let first_rack = status.brokers.iter().find_map(|broker| broker.rack.as_ref())?;
    let has_other_rack = status
        .brokers
        .iter()
        .filter_map(|broker| broker.rack.as_ref())
        .any(|rack| rack != first_rack);
    // With all brokers in one rack, the replicas cannot be spread.
    if !has_other_rack {
        return None;
    }

    let mut topics = topics.clone();
    topics.retain(|(_, topic)| topic.has_partition_in_one_rack);

    let (first, _) = topics.first()?;
    let finding = topic_finding(Id::SingleRack, "with all replicas of a partition in one rack", &topics)
        .with_advice("Spread the replicas over the racks:")
        .with_command(format!(
            "reassign-partitions plan --balance count {} --execute --wait",
            topics_option(first)
        ));
    Some(finding)
}

/// Finds a broker that leads more than 1.5 times its share of the partitions.
fn skewed_leaders(status: &Status) -> Option<StatusFinding> {
    let brokers = status.brokers.len();
    let is_settled = status.missing_brokers.is_empty() && status.moving.is_empty();
    if !is_settled || brokers < 2 || status.partitions < MIN_LEADERS_PER_BROKER * brokers {
        return None;
    }

    let (id, leaders) = status
        .evidence
        .leaders
        .iter()
        .max_by_key(|(_, leaders)| leaders.actual)?;
    // This is `led > 1.5 * partitions / brokers`, in integers.
    let is_skewed = |led: usize| 2 * led * brokers > 3 * status.partitions;
    if !is_skewed(leaders.actual) {
        return None;
    }

    let what = format!(
        "broker {id} leads {} of {} partitions",
        leaders.actual, status.partitions
    );
    let finding = StatusFinding::new(Id::SkewedLeaders, what, Subjects::Nodes(vec![*id]));
    Some(if is_skewed(leaders.preferred) {
        finding
            .with_advice("The assignment itself is uneven. This balances it:")
            .with_command("reassign-partitions plan --balance leaders --execute --wait")
    } else {
        let elect = "leader-election --election-type preferred --all-topic-partitions";
        finding
            .with_advice("Restore the preferred leaders:")
            .with_command(elect)
    })
}
