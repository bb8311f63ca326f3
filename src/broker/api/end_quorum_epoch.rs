//! EndQuorumEpoch (54), v0-1. The leader of the quorum steps down, and names who should succeed it (KIP-595).

use kt_formats::wire::messages::end_quorum_epoch_response::{PartitionData, TopicData};
use kt_formats::wire::messages::{BrokerId, EndQuorumEpochRequest, EndQuorumEpochResponse};

use super::quorum::{self, metadata_topic};
use crate::api::request::RequestContext;
use kt_formats::wire::ErrorCode;

pub async fn handle(cx: &RequestContext, req: EndQuorumEpochRequest) -> EndQuorumEpochResponse {
    if let Err(code) = quorum::check(cx, req.cluster_id.as_deref()) {
        return EndQuorumEpochResponse::default().with_error_code(code.code());
    }
    let Some(ended) = req.topics.first().and_then(|t| t.partitions.first()) else {
        return EndQuorumEpochResponse::default().with_error_code(ErrorCode::INVALID_REQUEST.code());
    };
    let node = cx.node.quorum();
    let successors: Vec<i32> = match ended.preferred_candidates.is_empty() {
        true => ended.preferred_successors.clone(),
        false => ended.preferred_candidates.iter().map(|c| c.candidate_id.0).collect(),
    };
    let result = node.on_end_epoch(ended.leader_epoch, ended.leader_id.0, &successors);
    let status = node.status();
    let partition = PartitionData::default()
        .with_error_code(result.err().unwrap_or(ErrorCode::NONE).code())
        .with_leader_id(BrokerId(status.leader_id.unwrap_or(-1)))
        .with_leader_epoch(status.epoch);
    let topic = TopicData::default()
        .with_topic_name(metadata_topic())
        .with_partitions(vec![partition]);
    EndQuorumEpochResponse::default().with_topics(vec![topic])
}
