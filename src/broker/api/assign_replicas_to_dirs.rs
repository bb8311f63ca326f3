//! AssignReplicasToDirs (73), v0. A broker reports which log directories its replicas are in (KIP-858).

use std::collections::BTreeMap;

use kt_formats::wire::messages::assign_replicas_to_dirs_response::{DirectoryData, PartitionData, TopicData};
use kt_formats::wire::messages::{AssignReplicasToDirsRequest, AssignReplicasToDirsResponse};
use uuid::Uuid;

use crate::api::request::{Operation, RequestContext, Resource};
use crate::controller::directories::ReplicaDirectory;

pub async fn handle(cx: &RequestContext, req: AssignReplicasToDirsRequest) -> AssignReplicasToDirsResponse {
    let mut assigned = Vec::new();
    for directory in &req.directories {
        for topic in &directory.topics {
            assigned.extend(topic.partitions.iter().map(|p| ReplicaDirectory {
                topic_id: topic.topic_id,
                partition: p.partition_index,
                directory_id: directory.id,
            }));
        }
    }
    let results = async {
        cx.authorize(Operation::ClusterAction, Resource::Cluster)?;
        let broker = (req.broker_id.0, req.broker_epoch);
        cx.node.controller().assign_directories(broker, &assigned).await
    };
    let results = match results.await {
        Ok(results) => results,
        Err(e) => return AssignReplicasToDirsResponse::default().with_error_code(e.code.code()),
    };
    let mut directories: BTreeMap<Uuid, BTreeMap<Uuid, Vec<PartitionData>>> = BTreeMap::new();
    for (replica, result) in assigned.iter().zip(results) {
        let row = PartitionData::default()
            .with_partition_index(replica.partition)
            .with_error_code(result.err().map_or(0, |code| code.code()));
        let topics = directories.entry(replica.directory_id).or_default();
        topics.entry(replica.topic_id).or_default().push(row);
    }
    let topic = |(id, partitions)| TopicData::default().with_topic_id(id).with_partitions(partitions);
    let directory = |(id, topics): (Uuid, BTreeMap<Uuid, Vec<PartitionData>>)| {
        DirectoryData::default()
            .with_id(id)
            .with_topics(topics.into_iter().map(topic).collect())
    };
    AssignReplicasToDirsResponse::default().with_directories(directories.into_iter().map(directory).collect())
}
