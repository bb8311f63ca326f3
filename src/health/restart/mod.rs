//! Checks whether nodes can be stopped together without an outage, for `kt brokers can-restart`. A check that cannot be
//! made gives an unknown result, never a safe one.
//!
//! [`assess`] combines the checks in `partitions` and `quorum`. [`roll`] has the other steps of a rolling restart.

mod partitions;
mod quorum;
pub mod roll;
pub mod unregistration;

use std::collections::BTreeSet;
use std::fmt;

use kt_client::ApiError;
use kt_client::admin::{Admin, DescribeClusterOptions};
use kt_client::wording::list;
use kt_common::{Names, identity, liveness, visibility};
use kt_formats::check::Truth;
use kt_formats::{TopicPartition, boxed};

/// What stopping the nodes would cause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outage {
    Offline(TopicPartition),
    BelowMinIsr(TopicPartition),
    Quorum,
    /// No outage, but other replicas of the partition are out of sync, as while the previous broker restarts.
    UnderReplicated(TopicPartition),
}

/// A partition, or the controller quorum, that keeps the nodes from stopping.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Obstacle {
    pub outage: Outage,
    /// The replicas or voters that would stay in sync.
    pub remaining: Vec<i32>,
    /// How many must stay in sync: `min.insync.replicas`, or a majority of the voters.
    pub needed: usize,
    /// The other replicas or voters, which are down or behind.
    pub lagging: Vec<i32>,
    /// The lagging replicas that the ISR still lists, but whose brokers do not respond.
    pub unreachable: Vec<i32>,
    /// The number of all replicas or voters.
    pub total: usize,
}

impl Obstacle {
    /// Whether it goes away once the lagging replicas or voters have caught up.
    pub fn is_temporary(&self) -> bool {
        self.remaining.len() + self.lagging.len() >= self.needed
    }
}

impl fmt::Display for Obstacle {
    /// Says what would remove the obstacle.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_temporary() {
            return if self.unreachable.is_empty() {
                write!(f, "wait for {} to be in sync", list("node", &self.lagging))
            } else {
                write!(f, "kt cannot reach {}", list("node", &self.unreachable))
            };
        }
        if self.total > self.needed {
            return f.write_str("restart fewer nodes at once");
        }

        // All replicas or voters are needed, so not even one of them can stop.
        match self.outage {
            Outage::Quorum => f.write_str("run three controllers, or accept this with --ignore-quorum"),
            Outage::Offline(_) => write!(f, "raise the replication factor to {}", self.needed + 1),
            Outage::BelowMinIsr(_) | Outage::UnderReplicated(_) => write!(
                f,
                "raise the replication factor to {}, or lower min.insync.replicas",
                self.needed + 1
            ),
        }
    }
}

#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Assessment {
    pub obstacles: Vec<Obstacle>,
    /// What could not be checked, and why.
    pub unknown: BTreeSet<String>,
}

impl Assessment {
    pub fn is_safe(&self) -> Truth {
        Truth::nothing_found(&self.obstacles, self.unknown.iter().cloned())
    }
}

#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    #[error("the cluster has no broker or controller with the id {0}; see 'kt brokers list'")]
    NoSuchNode(i32),
    #[error(transparent)]
    Request(#[from] ApiError),
}

/// The outages that the user accepts.
pub struct Ignored {
    pub topics: Option<Names>,
    pub quorum: bool,
    /// Whether a partition may lose a replica while another is out of sync.
    pub under_replication: bool,
}

impl Ignored {
    fn has_topic(&self, name: &str) -> bool {
        self.topics.as_ref().is_some_and(|is_ignored| is_ignored(name))
    }
}

impl fmt::Debug for Ignored {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Ignored").finish_non_exhaustive()
    }
}

/// Checks the cluster once.
///
/// # Errors
/// An id is unknown, or no broker responds.
#[boxed]
pub async fn assess(admin: &Admin, stopping: &BTreeSet<i32>, ignored: &Ignored) -> Result<Assessment, Error> {
    let is_checked = |topic: &str| !ignored.has_topic(topic);
    let mut assessment = Assessment::default();

    // A crashed broker stays in the ISR until its session expires, so only one that responds counts.
    let cluster = admin.describe_cluster(DescribeClusterOptions::default()).await?;
    let listed_brokers: BTreeSet<i32> = cluster.nodes.iter().map(|node| node.id).collect();
    let mut responding = listed_brokers.clone();
    for (node, _) in liveness::silent_brokers(admin, &cluster.nodes).await {
        responding.remove(&node.id);
    }

    let has_controller = cluster.controller.is_some();
    let quorum_members = quorum::check(admin, stopping, has_controller, &mut assessment).await;
    if ignored.quorum {
        assessment
            .obstacles
            .retain(|obstacle| obstacle.outage != Outage::Quorum);
    }

    // This comes after the slow steps, so that the in-sync replicas are recent.
    let metadata = identity::metadata(admin, None).await?;
    let listed_topics: BTreeSet<&str> = metadata
        .topics
        .iter()
        .filter_map(|topic| Some(topic.name.as_ref()?.as_str()))
        .collect();
    let nodes = partitions::Nodes {
        stopping,
        responding: &responding,
        needs_all_others: !ignored.under_replication,
    };
    partitions::check(admin, &metadata, &nodes, is_checked, &mut assessment).await;

    // The metadata omits topics that ACLs hide. The log directories of the stopping brokers reveal them.
    let running: Vec<i32> = stopping.intersection(&listed_brokers).copied().collect();
    let may_be_hidden = |topic: &str| is_checked(topic) && !listed_topics.contains(topic);
    if let Truth::Unknown(why) = visibility::sees_topics_on(admin, &running, may_be_hidden).await {
        assessment.unknown.insert(why);
    }

    // A node that is down is still known if it has replicas, or is a member of the quorum.
    let mut known_ids = listed_brokers;
    let all_partitions = metadata.topics.iter().flat_map(|topic| &topic.partitions);
    known_ids.extend(
        all_partitions
            .flat_map(|partition| &partition.replica_nodes)
            .map(|id| id.0),
    );
    known_ids.extend(quorum_members);

    // An id is rejected only if every check was made, because an unchecked part of the cluster might contain it.
    match stopping.difference(&known_ids).next() {
        Some(id) if assessment.unknown.is_empty() => Err(Error::NoSuchNode(*id)),
        _ => Ok(assessment),
    }
}
