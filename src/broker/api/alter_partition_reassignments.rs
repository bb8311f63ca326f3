//! AlterPartitionReassignments (45), v0-1. Moves partitions to other brokers (KIP-455).

use kt_formats::wire::messages::alter_partition_reassignments_request::ReassignablePartition;
use kt_formats::wire::messages::alter_partition_reassignments_response::{
    ReassignablePartitionResponse, ReassignableTopicResponse,
};
use kt_formats::wire::messages::{AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse};

use super::shared::{error_fields, raw_ids};
use crate::api::request::{Operation, RequestContext, Resource};
use crate::controller::reassign;
use crate::metadata::RequestError;

pub async fn handle(
    cx: &RequestContext,
    req: AlterPartitionReassignmentsRequest,
) -> AlterPartitionReassignmentsResponse {
    let denied = cx.authorize(Operation::Alter, Resource::Cluster).err();
    let (code, message) = error_fields(denied.as_ref());
    let mut responses = Vec::with_capacity(req.topics.len());
    for topic in &req.topics {
        let mut partitions = Vec::with_capacity(topic.partitions.len());
        for p in &topic.partitions {
            let result = match &denied {
                Some(denied) => Err(denied.clone()),
                None => alter(cx, &topic.name, p, req.allow_replication_factor_change).await,
            };
            let (code, message) = error_fields(result.as_ref().err());
            partitions.push(
                ReassignablePartitionResponse::default()
                    .with_partition_index(p.partition_index)
                    .with_error_code(code)
                    .with_error_message(message),
            );
        }
        responses.push(
            ReassignableTopicResponse::default()
                .with_name(topic.name.clone())
                .with_partitions(partitions),
        );
    }
    AlterPartitionReassignmentsResponse::default()
        .with_allow_replication_factor_change(req.allow_replication_factor_change)
        .with_error_code(code)
        .with_error_message(message)
        .with_responses(responses)
}

async fn alter(
    cx: &RequestContext,
    topic: &str,
    p: &ReassignablePartition,
    allow_factor_change: bool,
) -> Result<(), RequestError> {
    let target = p.replicas.as_deref().map(raw_ids);
    let reassignment = reassign::Target {
        topic,
        partition: p.partition_index,
        replicas: target.as_deref(),
    };
    cx.node.controller().reassign(&reassignment, allow_factor_change).await
}
