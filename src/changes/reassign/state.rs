//! [`ClusterState`] is the view of the cluster from which all decisions about running moves (partition reassignments)
//! are made. Its main user is the *mover*, the loop that carries out a plan in phases.
//!
//! A partition must always keep a live in-sync replica. [`ClusterState::may_redirect`] checks that rule, and everything
//! that cancels a move, or *redirects* it to other target replicas, must call it.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use futures_util::future::join_all;
use kt_client::ApiError;
use kt_client::admin::{Admin, PartitionReassignment};
use kt_common::identity::{self, Identity};
use kt_common::liveness::answer_limit;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};

use super::cordons::Cordons;
use super::replicas::Placement;
use super::survey::Disks;

#[derive(Clone, Debug, Default)]
pub(super) struct PartitionState {
    /// During a move, this has both the old and the new replicas.
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    pub leader: Option<i32>,
}

#[derive(Debug, Default)]
pub(super) struct ClusterState {
    /// The brokers that the metadata lists.
    pub live: BTreeSet<i32>,
    /// The brokers that did not respond to a probe. They may be in `live` too, because the metadata lists a dead
    /// broker as live and in sync until its session times out.
    pub silent: BTreeSet<i32>,
    /// All running moves, as the controller has them.
    pub moving: BTreeMap<TopicPartition, PartitionReassignment>,
    /// The partitions of the topics that were read, from one broker's metadata, which can lag behind the controller.
    pub partitions: BTreeMap<TopicPartition, PartitionState>,
    /// The requested topics that do not exist.
    pub deleted: BTreeSet<String>,
    /// The cluster id and the topic ids, which reveal a topic that was deleted and created again.
    pub identity: Identity,

    // `read` leaves the remaining fields empty. The mover fills them between its phases.
    pub cordons: Cordons,
    pub disks: HashMap<i32, Disks>,
    /// Set if ACLs may hide topics from the user, and the disks of a drained broker cannot be read to rule that out.
    /// The text is the reason.
    pub blind_spot: Option<String>,
}

/// How to find out which brokers are alive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Liveness {
    ByMetadata,
    /// Also pings the brokers of running moves. This is required before a move is cancelled or redirected.
    Probed,
}

impl ClusterState {
    /// Reads the running moves, the live brokers, and the partitions of these topics. `None` reads all topics.
    #[boxed]
    pub async fn read(admin: &Admin, topics: Option<&BTreeSet<String>>, liveness: Liveness) -> Result<Self, ApiError> {
        // The moves are read before the metadata. In the other order, a move that ends in between would leave both its
        // old and its new replicas looking like the assignment.
        let mut state = Self {
            moving: admin.list_partition_reassignments(None).await?.into_iter().collect(),
            ..Self::default()
        };
        if liveness == Liveness::Probed {
            let brokers = state
                .moving
                .values()
                .flat_map(|running| running.replicas.iter().copied());
            state.silent = silent_among(admin, brokers.collect()).await;
        }

        let metadata = identity::metadata(admin, topics).await?;
        state.identity = Identity::of(&metadata);
        state.live = metadata.brokers.iter().map(|broker| broker.node_id.0).collect();

        for topic in &metadata.topics {
            let name: Arc<str> = topic.name.as_ref().map_or("", |name| name.as_str()).into();
            if topic.error_code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.code() {
                state.deleted.insert(name.to_string());
            }

            for partition in &topic.partitions {
                let found = PartitionState {
                    replicas: partition.replica_nodes.iter().map(|id| id.0).collect(),
                    isr: partition.isr_nodes.iter().map(|id| id.0).collect(),
                    leader: Some(partition.leader_id.0).filter(|id| *id >= 0),
                };
                state
                    .partitions
                    .insert(TopicPartition::new(name.clone(), partition.partition_index), found);
            }
        }
        Ok(state)
    }

    /// Where a partition is, and where it is moving to. `None` if it is not moving and its topic was not read.
    pub fn placement(&self, partition: &TopicPartition) -> Option<Placement> {
        match self.moving.get(partition) {
            Some(running) => Some(Placement::during(running)),
            None => Some(Placement::at(self.partitions.get(partition)?.replicas.clone())),
        }
    }

    pub fn is_moving_to(&self, partition: &TopicPartition, replicas: &[i32]) -> bool {
        self.moving
            .get(partition)
            .is_some_and(|running| Placement::during(running).target == replicas)
    }

    /// Whether a partition has exactly these replicas, and is not moving.
    pub fn is_at(&self, partition: &TopicPartition, replicas: &[i32]) -> bool {
        !self.moving.contains_key(partition)
            && self
                .partitions
                .get(partition)
                .is_some_and(|found| found.replicas == replicas)
    }

    /// Whether there is a replica to copy from. For a topic that was not read, any of `sources` that runs will do.
    pub fn has_source(&self, partition: &TopicPartition, sources: &[i32]) -> bool {
        match self.partitions.get(partition) {
            Some(found) => found.leader.is_some(),
            None => sources.iter().any(|id| self.live.contains(id)),
        }
    }

    /// Whether a partition has a move that cannot finish until a broker returns.
    pub fn is_blocked(&self, partition: &TopicPartition) -> bool {
        let Some(running) = self.moving.get(partition).map(Placement::during) else {
            return false;
        };

        let is_target_down = running.target.iter().any(|id| !self.live.contains(id));
        is_target_down || !self.has_source(partition, &running.source)
    }

    /// Whether a running move may be cancelled.
    pub fn may_cancel(&self, partition: &TopicPartition) -> bool {
        // Cancelling drops all replicas that the move has added, as a target without any of them would.
        self.may_redirect(partition, &[])
    }

    /// Whether a partition may get another target. Kafka removes old replicas only once new ones are in sync, but it
    /// can drop those that a running move has added at once, even if no other is alive.
    ///
    /// For example, a move from `[1]` to `[2, 3]` has copied the data to broker 2, and then broker 1 dies. Cancelling
    /// the move would drop the only live copy.
    pub fn may_redirect(&self, partition: &TopicPartition, target: &[i32]) -> bool {
        let Some(running) = self.moving.get(partition) else {
            return true;
        };
        let mut dropped = running.adding_replicas.clone();
        dropped.retain(|id| !target.contains(id));
        if dropped.is_empty() {
            return true;
        }

        // If the partition was not read or has no leader, no replica is known to be live and in sync.
        let Some(found) = self.partitions.get(partition).filter(|found| found.leader.is_some()) else {
            return false;
        };
        let in_sync = found.isr.iter().filter(|id| self.live.contains(id));
        let (lost, kept): (Vec<i32>, Vec<i32>) = in_sync.partition(|id| dropped.contains(id));

        if lost.is_empty() {
            return !kept.is_empty();
        }

        // In-sync replicas would be dropped, so one that is kept must also have responded to the probe. A broker that
        // has just died is still listed as in sync.
        kept.iter().any(|id| !self.silent.contains(id))
    }
}

/// The brokers that do not respond to a request. One that has just died is in the metadata for some more seconds.
pub(super) async fn silent_among(admin: &Admin, brokers: BTreeSet<i32>) -> BTreeSet<i32> {
    let quick_admin = admin.with_timeout(answer_limit(admin)).once();
    let pings: Vec<_> = brokers.iter().map(|id| quick_admin.ping(*id)).collect();

    let responses = brokers.into_iter().zip(join_all(pings).await);
    responses
        .filter(|(_, response)| response.is_err())
        .map(|(id, _)| id)
        .collect()
}

pub(super) fn have_same_brokers(a: &[i32], b: &[i32]) -> bool {
    a.len() == b.len() && a.iter().all(|id| b.contains(id))
}
