//! BeginQuorumEpoch (53), v0-1. The leader of the quorum announces itself (KIP-595).

use kt_formats::wire::messages::begin_quorum_epoch_response::{PartitionData, TopicData};
use kt_formats::wire::messages::{BeginQuorumEpochRequest, BeginQuorumEpochResponse, BrokerId};

use super::quorum::{self, metadata_topic};
use crate::api::request::RequestContext;
use kt_formats::wire::ErrorCode;

pub async fn handle(cx: &RequestContext, req: BeginQuorumEpochRequest) -> BeginQuorumEpochResponse {
    if let Err(code) = quorum::check(cx, req.cluster_id.as_deref()) {
        return BeginQuorumEpochResponse::default().with_error_code(code.code());
    }
    let Some(begun) = req.topics.first().and_then(|t| t.partitions.first()) else {
        return BeginQuorumEpochResponse::default().with_error_code(ErrorCode::INVALID_REQUEST.code());
    };
    let node = cx.node.quorum();
    let wanted = cx.node.controller_listener();
    let endpoints = &req.leader_endpoints;
    let endpoint = endpoints
        .iter()
        .find(|e| e.name.eq_ignore_ascii_case(wanted.as_deref().unwrap_or_default()));
    if let Some(endpoint) = endpoint.or(endpoints.first()) {
        node.learn_address(begun.leader_id.0, &endpoint.host, endpoint.port);
    }
    let result = node.on_begin_epoch(begun.leader_epoch, begun.leader_id.0);
    let status = node.status();
    let partition = PartitionData::default()
        .with_error_code(result.err().unwrap_or(ErrorCode::NONE).code())
        .with_leader_id(BrokerId(status.leader_id.unwrap_or(-1)))
        .with_leader_epoch(status.epoch);
    let topic = TopicData::default()
        .with_topic_name(metadata_topic())
        .with_partitions(vec![partition]);
    BeginQuorumEpochResponse::default().with_topics(vec![topic])
}
