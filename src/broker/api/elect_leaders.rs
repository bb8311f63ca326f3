//! ElectLeaders (43), v0-2. Runs preferred and unclean leader elections (KIP-183, KIP-460).

use indexmap::IndexMap;
use kt_formats::wire::messages::elect_leaders_response::{PartitionResult, ReplicaElectionResult};
use kt_formats::wire::messages::{ElectLeadersRequest, ElectLeadersResponse};

use super::shared::{error_fields, topic_name};
use crate::api::request::{Operation, RequestContext, Resource};
use crate::metadata::RequestError;
use kt_formats::wire::ErrorCode;

const PREFERRED: i8 = 0;
const UNCLEAN: i8 = 1;

pub async fn handle(cx: &RequestContext, req: ElectLeadersRequest) -> ElectLeadersResponse {
    let kind = if cx.api_version == 0 {
        PREFERRED
    } else {
        req.election_type
    };
    if let Err(e) = cx.authorize(Operation::Alter, Resource::Cluster) {
        return denied(cx, &req, &e);
    }
    if !(PREFERRED..=UNCLEAN).contains(&kind) {
        return ElectLeadersResponse::default().with_error_code(ErrorCode::INVALID_REQUEST.code());
    }
    let all = req.topic_partitions.is_none();
    let requested: Vec<(String, i32)> = match &req.topic_partitions {
        Some(topics) => topics
            .iter()
            .flat_map(|t| t.partitions.iter().map(|p| (t.topic.to_string(), *p)))
            .collect(),
        None => {
            let image = cx.image();
            let each = image.topics.values();
            each.flat_map(|t| (0..t.partitions.len() as i32).map(|p| (t.name.to_string(), p)))
                .collect()
        }
    };
    let mut results: IndexMap<String, Vec<PartitionResult>> = IndexMap::new();
    for (topic, partition) in requested {
        let result = cx
            .node
            .controller()
            .elect_leader(&topic, partition, kind == UNCLEAN)
            .await;
        // If the request is for all partitions, Kafka leaves out those that need no election.
        if all && matches!(&result, Err(e) if e.code == ErrorCode::ELECTION_NOT_NEEDED) {
            continue;
        }
        let (code, message) = error_fields(result.as_ref().err());
        let row = PartitionResult::default()
            .with_partition_id(partition)
            .with_error_code(code)
            .with_error_message(message);
        results.entry(topic).or_default().push(row);
    }
    let row = |(topic, partitions): (String, Vec<PartitionResult>)| {
        ReplicaElectionResult::default()
            .with_topic(topic_name(&topic))
            .with_partition_result(partitions)
    };
    ElectLeadersResponse::default().with_replica_election_results(results.into_iter().map(row).collect())
}

/// Returns the error both at the top level and for each partition.
fn denied(cx: &RequestContext, req: &ElectLeadersRequest, e: &RequestError) -> ElectLeadersResponse {
    let (code, message) = error_fields(Some(e));
    let row = |partition: &i32| {
        PartitionResult::default()
            .with_partition_id(*partition)
            .with_error_code(code)
            .with_error_message(message.clone())
    };
    let results = req.topic_partitions.iter().flatten().map(|t| {
        ReplicaElectionResult::default()
            .with_topic(t.topic.clone())
            .with_partition_result(t.partitions.iter().map(row).collect())
    });
    // Version 0 has no top-level error.
    ElectLeadersResponse::default()
        .with_error_code(if cx.api_version >= 1 { code } else { 0 })
        .with_replica_election_results(results.collect())
}
