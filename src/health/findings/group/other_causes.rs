//! Finds the causes outside a group that could hold it up. While one of them remains possible, kt does not suggest
//! skipping a record.
//!
//! An application that cannot write its results stops consuming, too. Kafka does not report where a consumer writes, so
//! a fault in any topic counts.
//!
//! `kt groups explain` calls these functions after it has watched the group, which is called the observation. A
//! [`Status`] is one check of the whole cluster, and [`Ignored`] has the findings and topics that the user has chosen
//! to ignore.

use std::collections::BTreeSet;

use kt_client::ApiError;
use kt_client::wording::brief;
use kt_common::survey;
use kt_common::visibility::Visibility;
use kt_common::words::size;
use kt_formats::TopicPartition;
use kt_formats::topic_name::{self, GROUP_METADATA, TRANSACTION_STATE};

use super::Evidence;
use super::acls::AclFault;
use crate::findings::brokers::outages;
use crate::findings::partitions::{transaction_log_fault, write_failures};
use crate::findings::{Id, Ignored};
use crate::lag::{Group, Report};
use crate::status::{self, Status};

/// Half the default `max.message.bytes`, because the estimate omits the data of the assignors.
const LARGE_METADATA_BYTES: usize = 512 * 1024;

/// A cause that could not be ruled out.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OtherCause {
    #[error("the cause may be in the cluster: {evidence} [{}]; see kt status", id.name())]
    Outage { id: Id, evidence: String },

    #[error("the application may be unable to write its results, because the cluster has {0}; see kt status")]
    WritesRefused(String),

    #[error("the cluster has only just recovered from a fault, and its clients may need longer; check again later")]
    JustRecovered,

    #[error(
        "cannot check whether {} can take writes: min.insync.replicas could not be read, which needs DescribeConfigs",
        brief(.0)
    )]
    UnknownMinIsr(Vec<String>),

    #[error("cannot check whether {} can take writes, which needs Describe", brief(.0))]
    HiddenTopics(Vec<String>),

    #[error("cannot check whether all topics can take writes, which needs Describe on them")]
    MayLackTopics,

    #[error("cannot check for earlier rebalances, which needs Read on {GROUP_METADATA}")]
    NoHistory,

    #[error("cannot check the next batch of {} for damage: {why}", brief(partitions))]
    UnreadBatches {
        partitions: Vec<TopicPartition>,
        why: String,
    },

    #[error("{0}, and if that does not affect the application, add --ignore not-authorized")]
    Acl(AclFault),

    #[error(
        "the {key} quota of {} is low enough to stop the application; see kt quotas list, and if it is somebody \
         else's, add --ignore throttled",
        brief(owners)
    )]
    LowQuotas { key: &'static str, owners: Vec<String> },

    #[error("the brokers refuse {0}; if those come from other clients, add --ignore refused-requests")]
    RefusedRequests(String),

    #[error(
        "the consumers subscribe to {}, which the brokers do not list. Kafka Streams fails on a missing topic; if \
         this application does not, add --ignore missing-topic",
        brief(.0)
    )]
    MissingTopics(Vec<String>),

    #[error(
        "the group's metadata takes about {}. A rebalance fails if that exceeds max.message.bytes of {GROUP_METADATA}, \
         which is 1 MiB by default; see kt configs describe --topic {GROUP_METADATA}",
        size(*bytes)
    )]
    LargeMetadata { bytes: i64 },

    #[error("cannot check the cluster: {0}")]
    NoStatus(String),

    #[error("cannot check {what}: {why}")]
    CheckFailed { what: &'static str, why: String },
}

impl OtherCause {
    /// A check that has failed. `what` continues the words "cannot check".
    pub fn failed(what: &'static str, error: &ApiError) -> Self {
        Self::CheckFailed {
            what,
            why: survey::why(error),
        }
    }

    pub(super) fn is_cluster_fault(&self) -> bool {
        matches!(self, Self::Outage { .. } | Self::WritesRefused(_) | Self::JustRecovered)
    }

    /// Whether this leaves it unknown if `__transaction_state` takes writes, without which no transaction can end.
    pub(super) fn hides_transaction_log(&self) -> bool {
        match self {
            Self::UnknownMinIsr(topics) | Self::HiddenTopics(topics) => {
                topics.iter().any(|name| name == TRANSACTION_STATE)
            }
            Self::MayLackTopics | Self::NoStatus(_) => true,
            _ => false,
        }
    }
}

/// Adds the faults that the cluster has at the end of the observation, or `JustRecovered` if it had some only at the
/// start. Also notes whether a fault at either time may have kept transactions from ending.
pub fn add_cluster_faults(evidence: &mut Evidence<'_>, at_start: &Status, at_end: &Status, ignored: &Ignored) {
    let mut found = node_and_write_faults(at_end, ignored);
    if found.is_empty() && !node_and_write_faults(at_start, ignored).is_empty() {
        found.push(OtherCause::JustRecovered);
    }
    evidence.observation.other_causes.extend(found);

    evidence.observation.cluster_may_block_transactions =
        cluster_may_block_transactions(at_start, ignored) || cluster_may_block_transactions(at_end, ignored);
}

/// The faults of nodes that can stop any client.
pub fn node_faults(cluster: &Status, ignored: &Ignored) -> Vec<OtherCause> {
    let mut found = outages(cluster);
    found.retain(|finding| !ignored.ids.contains(&finding.id));

    let causes = found.iter().map(|finding| OtherCause::Outage {
        id: finding.id,
        evidence: finding.evidence(),
    });
    causes.collect()
}

fn node_and_write_faults(cluster: &Status, ignored: &Ignored) -> Vec<OtherCause> {
    let mut causes = node_faults(cluster, ignored);

    for finding in write_failures(cluster, ignored) {
        if finding.subjects.topics().into_iter().any(may_be_output_topic) {
            causes.push(OtherCause::WritesRefused(finding.evidence()));
        }
    }
    causes
}

/// Whether an application may write to a topic. `__consumer_offsets` is left out, because `coordinator_fault` checks
/// the group's partition of it.
fn may_be_output_topic(topic: &str) -> bool {
    topic == TRANSACTION_STATE || !topic_name::is_internal(topic)
}

fn cluster_may_block_transactions(cluster: &Status, ignored: &Ignored) -> bool {
    transaction_log_fault(cluster, ignored).is_some() || !node_faults(cluster, ignored).is_empty()
}

/// Returns causes for the topics that could refuse writes without this user seeing it.
pub fn unchecked_writes(cluster: &Status, visibility: Visibility, ignored: &Ignored) -> Vec<OtherCause> {
    let facts = &cluster.evidence;
    let mut causes = Vec::new();

    let topics_with_lagging_replicas: BTreeSet<&str> = facts
        .degraded
        .iter()
        .filter(|degraded| degraded.has_leader)
        .map(|degraded| &*degraded.partition.topic)
        .collect();

    // A `min.insync.replicas` that could not be read matters only where it could refuse writes. Since Kafka 3.7, a
    // partition with all replicas in sync takes writes whatever that setting is. Older brokers enforce any value.
    let mut unread = facts.unread_min_isrs.clone();
    unread.retain(|name| facts.enforces_any_min_isr || topics_with_lagging_replicas.contains(name.as_str()));
    unread.retain(|name| !ignored.has_topic(name));
    if !unread.is_empty() {
        causes.push(OtherCause::UnknownMinIsr(unread));
    }

    // ACLs can hide topics from this user. `lacks_topics` means that not even their names are known.
    let mut hidden = facts.hidden_topics.clone();
    hidden.retain(|name| !ignored.has_topic(name));
    if visibility.lacks_topics {
        causes.push(OtherCause::MayLackTopics);
    } else if !hidden.is_empty() {
        causes.push(OtherCause::HiddenTopics(hidden));
    }

    for (part, e) in &cluster.unknown {
        if *part == status::TOPICS && !e.is_authorization() {
            causes.push(OtherCause::failed("for hidden topics", e));
        }
    }
    causes
}

/// Reports subscribed topics that do not exist. Some applications cannot run without all their topics.
pub fn missing_topics(group: &Group, report: &Report, ignored: &Ignored) -> Option<OtherCause> {
    // If all topics of the group are missing, that is reported as the cause itself, as `Cause::MissingTopics`.
    if group.reads_only_missing_topics() || ignored.ids.contains(&Id::MissingTopic) {
        return None;
    }

    let mut names = group.findings.missing_topics.clone();
    names.extend(group.findings.last_subscribed.iter().cloned());
    names.retain(|name| report.topic(name).is_none() && !ignored.has_topic(name));

    (!names.is_empty()).then_some(OtherCause::MissingTopics(names))
}

/// Reports a rebalancing group whose metadata may be too large to store. At the end of each rebalance, the coordinator
/// writes all members of a classic group in one record.
pub fn large_metadata(group: &Group) -> Option<OtherCause> {
    /// The fixed size of a member: the UUID in its id, its timeouts, and the lengths of its fields.
    const BYTES_PER_MEMBER: usize = 80;

    if !matches!(group.state, Some("PreparingRebalance" | "CompletingRebalance")) {
        return None;
    }

    let topics = group.findings.subscribed.iter().chain(&group.findings.last_subscribed);
    let subscription_bytes: usize = topics.map(String::len).sum();

    // The client id counts twice, because the member's id begins with it.
    let sizes = group
        .members
        .iter()
        .map(|member| BYTES_PER_MEMBER + 2 * member.client_id.len() + subscription_bytes);
    let bytes: usize = sizes.sum();

    (bytes > LARGE_METADATA_BYTES).then_some(OtherCause::LargeMetadata { bytes: bytes as i64 })
}
