//! Moves partitions between brokers.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use kt_client::ApiError;
use kt_client::admin::{Admin, PartitionReassignment, TopicPartitionReplica};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;

use super::{Change, Each, Edit, Resource, State, by_present, in_requests, results, results_of_request};

/// The brokers of each partition, the preferred leader first.
pub type Assignment = BTreeMap<TopicPartition, Vec<i32>>;

#[derive(Clone, Debug)]
pub struct Reassign {
    pub partition: TopicPartition,
    /// `None` cancels a move.
    pub replicas: Option<Vec<i32>>,
    /// If any change of a plan forbids another replication factor, all do.
    pub may_change_factor: bool,
}

/// The replicas of all partitions of the topics.
///
/// # Errors
/// A topic cannot be described.
#[boxed]
pub async fn assignment(admin: &Admin, topics: &[String]) -> Result<Assignment, ApiError> {
    let mut all = Assignment::new();
    for (name, description) in admin.describe_topics(topics, false).await {
        let description = description.map_err(|e| not_found(&name, e))?;
        let first = TopicPartition::new(name, 0);
        for p in description.partitions {
            let partition = TopicPartition::new(first.topic.clone(), p.partition);
            all.insert(partition, p.replicas.iter().map(|n| n.id).collect());
        }
    }
    Ok(all)
}

fn not_found(topic: &str, e: ApiError) -> ApiError {
    match e.code {
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => ApiError::with_text(e.code, format!("Topic {topic} not found.")),
        _ => e,
    }
}

/// The log directories of the replicas on `live` brokers, by broker and partition, as far as they are known. Asking a
/// dead broker would take until the timeout.
#[boxed]
pub async fn log_dirs(
    admin: &Admin,
    live: &BTreeSet<i32>,
    assignment: &Assignment,
) -> BTreeMap<(i32, TopicPartition), String> {
    let mut replicas = Vec::new();
    for (partition, brokers) in assignment {
        replicas.extend(
            brokers
                .iter()
                .filter(|id| live.contains(id))
                .map(|id| TopicPartitionReplica {
                    partition: partition.clone(),
                    broker_id: *id,
                }),
        );
    }
    let found = admin.describe_replica_log_dirs(&replicas).await.into_iter();
    let known = found.filter_map(|(r, info)| Some(((r.broker_id, r.partition), info.ok()?.current_log_dir?)));
    known.collect()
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

/// Where a partition is, and where it is going.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placement {
    /// During a move, the replicas that it is moving to.
    pub target: Vec<i32>,
    /// During a move, the replicas that stay if it is cancelled.
    pub source: Vec<i32>,
}

impl Placement {
    pub fn at(replicas: Vec<i32>) -> Self {
        Self {
            source: replicas.clone(),
            target: replicas,
        }
    }

    pub fn during(r: &PartitionReassignment) -> Self {
        let without = |ids: &[i32]| r.replicas.iter().copied().filter(|id| !ids.contains(id)).collect();
        Self {
            target: without(&r.removing_replicas),
            source: without(&r.adding_replicas),
        }
    }
}

impl Change for Reassign {
    type Present = Placement;
    type Done = ();

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Placement> {
        let topics: BTreeSet<String> = changes.iter().map(|c| c.partition.topic.to_string()).collect();
        // The moves come first. One that ends in between would leave its old and new replicas as the assignment.
        let moving = match admin.list_partition_reassignments(None).await {
            Ok(moving) => HashMap::<_, _>::from_iter(moving),
            Err(e) => return vec![Err(e); changes.len()],
        };
        let described = HashMap::<_, _>::from_iter(admin.describe_topics(&Vec::from_iter(topics), false).await);
        let placement = |Self { partition, .. }: &Self| {
            if let Some(reassignment) = moving.get(partition) {
                return Ok(Placement::during(reassignment));
            }
            let topic = described[&*partition.topic].as_ref();
            let all = &topic.map_err(|e| not_found(&partition.topic, e.clone()))?.partitions;
            let at = all.binary_search_by_key(&partition.partition, |p| p.partition);
            let at = at.map_err(|_| ApiError::from(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION))?;
            Ok(Placement::at(all[at].replicas.iter().map(|node| node.id).collect()))
        };
        changes.iter().map(placement).collect()
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        let may_change_factor = changes.iter().all(|change| change.may_change_factor);
        let mut done = Vec::new();
        for request in in_requests(changes, |_| 1) {
            let targets = Vec::from_iter(request.iter().map(|c| (c.partition.clone(), c.replicas.clone())));
            let answer = admin.alter_partition_reassignments_with(&targets, may_change_factor);
            done.extend(results_of_request(answer.await, request.len()));
        }
        done
    }

    async fn dry_run(_: &Admin, changes: &[Self], present: &[Result<Placement, ApiError>]) -> Each<()> {
        by_present(changes, present, |_, _| Ok(()))
    }

    fn edits(&self, present: Option<&Placement>) -> Vec<Edit> {
        let (topic, partition) = (self.partition.topic.to_string(), self.partition.partition);
        let state = |replicas: &Vec<i32>| State::Is(replicas.as_slice().into());
        let after = self.replicas.as_ref().or(present.map(|present| &present.source));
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
    /// The directory, if the broker has the replica already.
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
        let moves: Vec<_> = changes.iter().map(|c| (c.replica.clone(), c.log_dir.clone())).collect();
        results(admin.alter_replica_log_dirs(&moves).await)
    }

    async fn dry_run(_: &Admin, changes: &[Self], present: &[Result<Option<String>, ApiError>]) -> Each<()> {
        by_present(changes, present, |_, _| Ok(()))
    }

    fn edits(&self, present: Option<&Option<String>>) -> Vec<Edit> {
        let (before, after) = (present.cloned().map(State::of), State::Is(self.log_dir.as_str().into()));
        vec![Edit::new(
            Resource::other("log directory", &self.replica),
            before,
            after,
        )]
    }
}
