//! The changes that move partitions between brokers, and replicas between the log directories of a broker.
//!
//! A [`Change`] reads the current state of what it touches (`Present`), sends its request or predicts the response
//! (`Done`), and describes its effect as [`Edit`]s. Each edit is one resource with its state before and after. [`Each`]
//! is a list with one `Result` per change.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use kt_client::ApiError;
use kt_client::admin::{Admin, PartitionReassignment, TopicDescription, TopicPartitionReplica};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;

use crate::plan::{
    Change, Each, Edit, Resource, State, predict_from_present, results, results_of_request, split_into_requests,
};

/// The brokers of each partition, the preferred leader first.
pub type Assignment = BTreeMap<TopicPartition, Vec<i32>>;

#[derive(Clone, Debug)]
pub struct Reassign {
    pub partition: TopicPartition,
    /// `None` cancels a move.
    pub replicas: Option<Vec<i32>>,
    /// Whether the replication factor may change. If one change of a plan forbids that, it is forbidden for all.
    pub may_change_factor: bool,
}

/// The replicas of all partitions of the topics.
///
/// # Errors
/// A topic cannot be described.
#[boxed]
pub async fn assignment(admin: &Admin, topics: &[String]) -> Result<Assignment, ApiError> {
    let mut assignment = Assignment::new();
    for (name, description) in admin.describe_topics(topics, false).await {
        let description = description.map_err(|e| not_found(&name, e))?;
        let topic: Arc<str> = name.into();

        for partition in description.partitions {
            let replicas = partition.replicas.iter().map(|node| node.id).collect();
            assignment.insert(TopicPartition::new(topic.clone(), partition.partition), replicas);
        }
    }
    Ok(assignment)
}

fn not_found(topic: &str, e: ApiError) -> ApiError {
    match e.code {
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => ApiError::with_text(e.code, format!("Topic {topic} not found.")),
        _ => e,
    }
}

/// Returns the known log directories of the replicas, by broker and partition. Only `live` brokers are queried, because
/// a request to a dead broker would wait for the timeout.
#[boxed]
pub async fn log_dirs(
    admin: &Admin,
    live: &BTreeSet<i32>,
    assignment: &Assignment,
) -> BTreeMap<(i32, TopicPartition), String> {
    let mut replicas = Vec::new();
    for (partition, brokers) in assignment {
        for &broker_id in brokers.iter().filter(|id| live.contains(id)) {
            replicas.push(TopicPartitionReplica {
                partition: partition.clone(),
                broker_id,
            });
        }
    }

    let mut dirs = BTreeMap::new();
    for (replica, info) in admin.describe_replica_log_dirs(&replicas).await {
        if let Some(dir) = info.ok().and_then(|info| info.current_log_dir) {
            dirs.insert((replica.broker_id, replica.partition), dir);
        }
    }
    dirs
}

impl Reassign {
    pub fn to(partition: TopicPartition, replicas: Vec<i32>) -> Self {
        Self {
            partition,
            replicas: Some(replicas),
            may_change_factor: true,
        }
    }
}

/// The replicas of a partition. `source` and `target` differ only during a move.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placement {
    /// During a move, the replicas that it is moving to.
    pub target: Vec<i32>,
    /// During a move, the replicas that stay if it is cancelled.
    pub source: Vec<i32>,
}

impl Placement {
    /// The placement of a partition that is not moving.
    pub fn at(replicas: Vec<i32>) -> Self {
        Self {
            source: replicas.clone(),
            target: replicas,
        }
    }

    /// The placement of a partition that is moving.
    pub fn during(reassignment: &PartitionReassignment) -> Self {
        let without = |ids: &[i32]| {
            reassignment
                .replicas
                .iter()
                .copied()
                .filter(|id| !ids.contains(id))
                .collect()
        };
        Self {
            target: without(&reassignment.removing_replicas),
            source: without(&reassignment.adding_replicas),
        }
    }
}

/// Looks up a partition that is not moving in the description of its topic.
fn placement_without_move(
    partition: &TopicPartition,
    topic: &Result<TopicDescription, ApiError>,
) -> Result<Placement, ApiError> {
    let topic = topic.as_ref().map_err(|e| not_found(&partition.topic, e.clone()))?;
    let Ok(index) = topic
        .partitions
        .binary_search_by_key(&partition.partition, |info| info.partition)
    else {
        return Err(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.into());
    };

    let replicas = topic.partitions[index].replicas.iter().map(|node| node.id).collect();
    Ok(Placement::at(replicas))
}

impl Change for Reassign {
    type Present = Placement;
    type Done = ();

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Placement> {
        let topics: BTreeSet<String> = changes
            .iter()
            .map(|change| change.partition.topic.to_string())
            .collect();
        let topics: Vec<String> = topics.into_iter().collect();

        // The moves are listed before the topics are described. In the other order, a move that ends in between
        // would make its old and new replicas together look like the assignment.
        let moving: HashMap<_, _> = match admin.list_partition_reassignments(None).await {
            Ok(moving) => moving.into_iter().collect(),
            Err(e) => return vec![Err(e); changes.len()],
        };
        let described: HashMap<_, _> = admin.describe_topics(&topics, false).await.into_iter().collect();

        changes
            .iter()
            .map(|Self { partition, .. }| match moving.get(partition) {
                Some(reassignment) => Ok(Placement::during(reassignment)),
                None => placement_without_move(partition, &described[&*partition.topic]),
            })
            .collect()
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        let may_change_factor = changes.iter().all(|change| change.may_change_factor);
        let mut done = Vec::new();
        for request in split_into_requests(changes, |_| 1) {
            let targets: Vec<_> = request
                .iter()
                .map(|change| (change.partition.clone(), change.replicas.clone()))
                .collect();
            let response = admin
                .alter_partition_reassignments_with(&targets, may_change_factor)
                .await;
            done.extend(results_of_request(response, request.len()));
        }
        done
    }

    async fn dry_run(_: &Admin, changes: &[Self], present: &[Result<Placement, ApiError>]) -> Each<()> {
        predict_from_present(changes, present, |_, _| Ok(()))
    }

    fn edits(&self, present: Option<&Placement>) -> Vec<Edit> {
        let topic = self.partition.topic.to_string();
        let partition = self.partition.partition;
        let state = |replicas: &Vec<i32>| State::Is(replicas.as_slice().into());

        // Cancelling a move returns the partition to its source replicas.
        let after = self.replicas.as_ref().or(present.map(|present| &present.source));
        // A running move counts as finished, so the state before this change is that move's target.
        let before = present.map(|present| state(&present.target));
        vec![Edit::new(
            Resource::Replicas { topic, partition },
            before,
            after.map_or(State::Unknown, state),
        )]
    }
}

/// Moves a replica to another log directory of its broker.
#[derive(Clone, Debug)]
pub struct MoveToDir {
    pub replica: TopicPartitionReplica,
    pub log_dir: String,
}

impl Change for MoveToDir {
    /// The replica's directory, or the one that it is moving to. `None` if the broker does not have the replica yet.
    type Present = Option<String>;
    type Done = ();

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Option<String>> {
        let replicas: Vec<_> = changes.iter().map(|change| change.replica.clone()).collect();
        let found = admin.describe_replica_log_dirs(&replicas).await;
        let found: HashMap<_, _> = found.into_iter().collect();
        let dir = |replica| match found.get(replica) {
            Some(info) => info.clone().map(|info| info.future_log_dir.or(info.current_log_dir)),
            None => Ok(None),
        };
        replicas.iter().map(dir).collect()
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        let moves: Vec<_> = changes
            .iter()
            .map(|change| (change.replica.clone(), change.log_dir.clone()))
            .collect();
        results(admin.alter_replica_log_dirs(&moves).await)
    }

    async fn dry_run(_: &Admin, changes: &[Self], present: &[Result<Option<String>, ApiError>]) -> Each<()> {
        predict_from_present(changes, present, |_, _| Ok(()))
    }

    fn edits(&self, present: Option<&Option<String>>) -> Vec<Edit> {
        let before = present.cloned().map(State::of);
        let after = State::Is(self.log_dir.as_str().into());
        vec![Edit::new(
            Resource::other("log directory", &self.replica),
            before,
            after,
        )]
    }
}
