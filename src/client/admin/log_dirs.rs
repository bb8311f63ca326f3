//! Describes the log directories of brokers, and moves replicas between them (KIP-113, KIP-827).

use std::collections::HashMap;

use indexmap::IndexMap;
use kt_formats::boxed;
use kt_formats::wire::messages::alter_replica_log_dirs_request::{AlterReplicaLogDir, AlterReplicaLogDirTopic};
use kt_formats::wire::messages::describe_log_dirs_request::DescribableLogDirTopic;
use kt_formats::wire::messages::{AlterReplicaLogDirsRequest, DescribeLogDirsRequest, DescribeLogDirsResponse};

use super::*;
use kt_formats::TopicPartition;

/// Kafka: `LogDirDescription`.
#[derive(Clone, Debug)]
pub struct LogDirDescription {
    pub log_dir: String,
    /// Set if the directory is offline.
    pub error: Option<ApiError>,
    /// In the broker's order. A replica that is being moved is also listed in its future directory.
    pub replicas: Vec<(TopicPartition, ReplicaInfo)>,
    /// Size of the volume; `None` from brokers before 3.3.
    pub total_bytes: Option<i64>,
    /// Free space on the volume; `None` from brokers before 3.3.
    pub usable_bytes: Option<i64>,
}

/// Kafka: `ReplicaInfo`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicaInfo {
    /// Total size of its segments, in bytes.
    pub size: i64,
    /// Lag of a current replica behind the high watermark, or of a future replica behind the current one.
    pub offset_lag: i64,
    /// Whether it will replace the replica in another directory.
    pub is_future: bool,
}

/// Kafka: `TopicPartitionReplica`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct TopicPartitionReplica {
    pub partition: TopicPartition,
    pub broker_id: i32,
}

/// `topic-partition-broker`, as Kafka prints it.
impl std::fmt::Display for TopicPartitionReplica {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}-{}", self.partition, self.broker_id)
    }
}

/// Kafka: `ReplicaLogDirInfo`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReplicaLogDirInfo {
    /// `None` if the broker has no such replica.
    pub current_log_dir: Option<String>,
    pub current_offset_lag: i64,
    /// `None` unless the replica is moving between directories.
    pub future_log_dir: Option<String>,
    pub future_offset_lag: i64,
}

impl Admin {
    /// Kafka: `describeLogDirs`. Queries the brokers concurrently.
    #[boxed]
    pub async fn describe_log_dirs(&self, brokers: &[i32]) -> Items<i32, Vec<LogDirDescription>> {
        let requests = brokers.iter().map(|&broker| async move {
            let dirs = self.log_dirs_of(broker, "describeLogDirs", None).await;
            (broker, dirs)
        });
        join_all(requests).await
    }

    /// Returns the brokers among `brokers` that accept no new replicas, because all their log directories are cordoned
    /// (KIP-1066). A broker whose request fails does not count as cordoned.
    #[doc(hidden)]
    #[boxed]
    pub async fn cordoned_brokers(&self, brokers: &[i32]) -> Vec<i32> {
        let requests = brokers.iter().map(|&broker| async move {
            let make = |_| DescribeLogDirsRequest::default().with_topics(Some(Vec::new()));
            let response = self.request("describeLogDirs", Target::Node(broker), make, |_| Verdict::Done);

            let mut online_dirs = response.await.ok()?.results;
            online_dirs.retain(|dir| dir.error_code == 0);

            let is_cordoned = !online_dirs.is_empty() && online_dirs.iter().all(|dir| dir.is_cordoned);
            is_cordoned.then_some(broker)
        });

        join_all(requests).await.into_iter().flatten().collect()
    }

    /// Kafka: `describeReplicaLogDirs`.
    #[boxed]
    pub async fn describe_replica_log_dirs(
        &self,
        replicas: &[TopicPartitionReplica],
    ) -> Items<TopicPartitionReplica, ReplicaLogDirInfo> {
        let mut by_broker: IndexMap<i32, Vec<TopicPartition>> = IndexMap::new();
        for replica in replicas {
            by_broker
                .entry(replica.broker_id)
                .or_default()
                .push(replica.partition.clone());
        }

        let requests = by_broker.iter().map(|(&broker, partitions)| async move {
            let dirs = self.log_dirs_of(broker, "describeReplicaLogDirs", Some(partitions));
            (broker, dirs.await.map(dirs_by_partition))
        });
        let results: HashMap<i32, _> = join_all(requests).await.into_iter().collect();

        let item = |replica: &TopicPartitionReplica| match results.get(&replica.broker_id) {
            Some(Ok(found)) => Ok(found.get(&replica.partition).cloned().unwrap_or_else(unknown_replica)),
            Some(Err(e)) => Err(e.clone()),
            None => Err(ErrorCode::BROKER_NOT_AVAILABLE.into()),
        };
        replicas
            .iter()
            .map(|replica| (replica.clone(), item(replica)))
            .collect()
    }

    /// Kafka: `alterReplicaLogDirs`. Moves each replica to the given directory.
    #[boxed]
    pub async fn alter_replica_log_dirs(
        &self,
        moves: &[(TopicPartitionReplica, String)],
    ) -> Items<TopicPartitionReplica, ()> {
        let mut by_broker: IndexMap<i32, Vec<(&TopicPartition, &str)>> = IndexMap::new();
        for (replica, dir) in moves {
            by_broker
                .entry(replica.broker_id)
                .or_default()
                .push((&replica.partition, dir));
        }

        let requests = by_broker.iter().map(|(&broker, moves)| async move {
            let make = |_| alter_request(moves);
            let response = self.request("alterReplicaLogDirs", Target::Node(broker), make, |_| Verdict::Done);
            (broker, response.await)
        });
        let results: HashMap<i32, _> = join_all(requests).await.into_iter().collect();

        let item = |replica: &TopicPartitionReplica| match results.get(&replica.broker_id) {
            Some(Ok(response)) => move_result(response, replica),
            Some(Err(e)) => Err(e.clone()),
            None => Err(ErrorCode::BROKER_NOT_AVAILABLE.into()),
        };
        moves
            .iter()
            .map(|(replica, _)| (replica.clone(), item(replica)))
            .collect()
    }

    /// Describes one broker's log directories, with the replicas of the given partitions, or with all replicas for
    /// `None`.
    async fn log_dirs_of(
        &self,
        broker: i32,
        call_name: &'static str,
        partitions: Option<&Vec<TopicPartition>>,
    ) -> Result<Vec<LogDirDescription>, ApiError> {
        let make = |_| {
            let topic = |(name, indexes)| {
                DescribableLogDirTopic::default()
                    .with_topic(topic_name(name))
                    .with_partitions(indexes)
            };
            let topics = partitions.map(|partitions| by_topic(partitions).into_iter().map(topic).collect());
            DescribeLogDirsRequest::default().with_topics(topics)
        };
        self.brokers_only()?;
        let response = self
            .request(call_name, Target::Node(broker), make, |_| Verdict::Done)
            .await?;
        ApiError::check(response.error_code, None)?;

        // Before version 3, an empty response is the only sign of missing authorization.
        if response.results.is_empty() && partitions.is_none() {
            return Err(ErrorCode::CLUSTER_AUTHORIZATION_FAILED.into());
        }
        Ok(descriptions(&response))
    }
}

/// Finds one replica's result in its broker's response.
fn move_result(
    response: &kt_formats::wire::messages::AlterReplicaLogDirsResponse,
    replica: &TopicPartitionReplica,
) -> Result<(), ApiError> {
    let TopicPartition { topic, partition } = &replica.partition;
    let topic_result = response
        .results
        .iter()
        .find(|result| *result.topic_name.as_str() == **topic);
    let mut results = topic_result.into_iter().flat_map(|result| &result.partitions);

    match results.find(|result| result.partition_index == *partition) {
        Some(result) => ApiError::check(result.error_code, None),
        None => Err(ApiError::kafka(format!(
            "The response from broker {} did not contain a result for replica {replica}",
            replica.broker_id
        ))),
    }
}

fn descriptions(response: &DescribeLogDirsResponse) -> Vec<LogDirDescription> {
    let description = |dir: &kt_formats::wire::messages::describe_log_dirs_response::DescribeLogDirsResult| {
        let mut replicas = Vec::new();
        for topic in &dir.topics {
            for partition in &topic.partitions {
                let info = ReplicaInfo {
                    size: partition.partition_size,
                    offset_lag: partition.offset_lag,
                    is_future: partition.is_future_key,
                };
                replicas.push((
                    TopicPartition::new(topic.name.as_str(), partition.partition_index),
                    info,
                ));
            }
        }
        LogDirDescription {
            log_dir: dir.log_dir.to_string(),
            error: ApiError::check(dir.error_code, None).err(),
            replicas,
            total_bytes: Some(dir.total_bytes).filter(|&bytes| bytes >= 0),
            usable_bytes: Some(dir.usable_bytes).filter(|&bytes| bytes >= 0),
        }
    };
    response.results.iter().map(description).collect()
}

/// The result for a replica that the broker does not have.
fn unknown_replica() -> ReplicaLogDirInfo {
    ReplicaLogDirInfo {
        current_offset_lag: -1,
        future_offset_lag: -1,
        ..ReplicaLogDirInfo::default()
    }
}

/// Finds the current and the future directory of each of a broker's replicas.
fn dirs_by_partition(dirs: Vec<LogDirDescription>) -> HashMap<TopicPartition, ReplicaLogDirInfo> {
    let mut found = HashMap::new();
    for dir in dirs {
        for (partition, info) in dir.replicas {
            let location = found.entry(partition).or_insert_with(unknown_replica);
            if info.is_future {
                location.future_log_dir = Some(dir.log_dir.clone());
                location.future_offset_lag = info.offset_lag;
            } else {
                location.current_log_dir = Some(dir.log_dir.clone());
                location.current_offset_lag = info.offset_lag;
            }
        }
    }
    found
}

fn alter_request(moves: &[(&TopicPartition, &str)]) -> AlterReplicaLogDirsRequest {
    // The request groups the partitions by target directory, and then by topic.
    let mut dirs: IndexMap<&str, IndexMap<&str, Vec<i32>>> = IndexMap::new();
    for (tp, dir) in moves {
        dirs.entry(dir)
            .or_default()
            .entry(&tp.topic)
            .or_default()
            .push(tp.partition);
    }
    let topic = |(name, partitions): (&str, Vec<i32>)| {
        AlterReplicaLogDirTopic::default()
            .with_name(topic_name(name))
            .with_partitions(partitions)
    };
    let dir = |(path, topics): (&str, IndexMap<&str, Vec<i32>>)| {
        AlterReplicaLogDir::default()
            .with_path(text(path))
            .with_topics(topics.into_iter().map(topic).collect())
    };
    AlterReplicaLogDirsRequest::default().with_dirs(dirs.into_iter().map(dir).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn directories_are_described_and_an_unknown_broker_times_out() {
        let Some(admin) = live::admin().await else { return };
        let node = admin
            .describe_cluster(DescribeClusterOptions::default())
            .await
            .unwrap()
            .nodes[0]
            .id;
        let quick = admin.with_timeout(Duration::from_secs(1));
        let items = quick.describe_log_dirs(&[node, 4711]).await;
        assert!(items[0].1.as_ref().unwrap()[0].total_bytes.is_some());
        let e = items[1].1.as_ref().unwrap_err();
        assert_eq!(
            e.text(),
            "Timed out waiting for a node assignment. Call: describeLogDirs"
        );
        let replica = TopicPartitionReplica {
            partition: TopicPartition::new("client-no-such", 0),
            broker_id: node,
        };
        let items = admin.alter_replica_log_dirs(&[(replica.clone(), "/nope".into())]).await;
        assert_eq!(items[0].1.as_ref().unwrap_err().exception(), "LogDirNotFoundException");
        let items = admin.describe_replica_log_dirs(&[replica]).await;
        assert_eq!(items[0].1.as_ref().unwrap().current_log_dir, None);
    }
}
