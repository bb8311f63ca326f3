//! Moves partitions between brokers.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use kt_client::ApiError;
use kt_client::admin::{Admin, TopicPartitionReplica};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use super::{Change, Each, WayBack, results_of_request};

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
pub async fn assignment(admin: &Admin, topics: &[String]) -> Result<Assignment, ApiError> {
    let mut all = Assignment::new();
    for (name, description) in admin.describe_topics(topics, false).await {
        let description = description.map_err(|e| match e.code {
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => ApiError::with_text(e.code, format!("Topic {name} not found.")),
            _ => e,
        })?;
        let first = TopicPartition::new(name, 0);
        for p in description.partitions {
            let partition = TopicPartition::new(first.topic.clone(), p.partition);
            all.insert(partition, p.replicas.iter().map(|n| n.id).collect());
        }
    }
    Ok(all)
}

/// The log directories of the replicas on `live` brokers, by broker and partition, as far as they are known. Asking a
/// dead broker would take until the timeout.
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

impl Change for Reassign {
    /// The replicas. During a move, those that the partition is moving to.
    type Present = Vec<i32>;
    type Done = ();
    type Back = Self;

    fn subject(&self) -> String {
        format!("the replicas of partition {}", self.partition)
    }

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Vec<i32>> {
        let topics: BTreeSet<String> = changes.iter().map(|c| c.partition.topic.to_string()).collect();
        let topics = Vec::from_iter(topics);
        let both = tokio::try_join!(assignment(admin, &topics), admin.list_partition_reassignments(None));
        let (assigned, moving): (_, HashMap<_, _>) = match both {
            Ok((assigned, moving)) => (assigned, moving.into_iter().collect()),
            Err(e) => return changes.iter().map(|_| Err(e.clone())).collect(),
        };
        let replicas = |tp: &TopicPartition| match moving.get(tp) {
            Some(r) => Ok(Vec::from_iter(
                r.replicas
                    .iter()
                    .copied()
                    .filter(|id| !r.removing_replicas.contains(id)),
            )),
            None => assigned
                .get(tp)
                .cloned()
                .ok_or_else(|| ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.into()),
        };
        changes.iter().map(|change| replicas(&change.partition)).collect()
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        let targets: Vec<_> = changes
            .iter()
            .map(|c| (c.partition.clone(), c.replicas.clone()))
            .collect();
        let may_change_factor = changes.iter().all(|change| change.may_change_factor);
        let answer = admin.alter_partition_reassignments_with(&targets, may_change_factor);
        results_of_request(answer.await, changes.len())
    }

    fn add_way_back(&self, present: &Vec<i32>, back: &mut WayBack<Self>) {
        back.add(Self {
            partition: self.partition.clone(),
            replicas: Some(present.clone()),
            may_change_factor: true,
        });
    }
}
