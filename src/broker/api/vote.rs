//! Vote (52), v0-2. A controller asks for a vote, or whether it would get one (KIP-595, KIP-996).

use kt_formats::wire::messages::vote_response::{PartitionData, TopicData};
use kt_formats::wire::messages::{BrokerId, VoteRequest, VoteResponse};

use super::quorum::{self, metadata_topic};
use crate::api::request::RequestContext;
use crate::raft::state::{self, LogEnd, ReplicaKey};
use kt_formats::wire::ErrorCode;

pub async fn handle(cx: &RequestContext, req: VoteRequest) -> VoteResponse {
    if let Err(code) = quorum::check(cx, req.cluster_id.as_deref()) {
        return VoteResponse::default().with_error_code(code.code());
    }
    let Some(vote) = req.topics.first().and_then(|t| t.partitions.first()) else {
        return VoteResponse::default().with_error_code(ErrorCode::INVALID_REQUEST.code());
    };
    let node = cx.node.quorum();
    let me = node.me();
    let is_for_me = (req.voter_id.0 < 0 || req.voter_id.0 == me.id)
        && (vote.voter_directory_id.is_nil() || vote.voter_directory_id == me.directory_id);
    let result = match is_for_me {
        true => node.on_vote_request(&state::VoteRequest {
            epoch: vote.replica_epoch,
            candidate: ReplicaKey {
                id: vote.replica_id.0,
                directory_id: vote.replica_directory_id,
            },
            log_end: LogEnd {
                epoch: vote.last_offset_epoch,
                offset: vote.last_offset,
            },
            pre_vote: vote.pre_vote,
        }),
        false => Err(ErrorCode::INVALID_VOTER_KEY),
    };
    let status = node.status();
    let partition = PartitionData::default()
        .with_error_code(result.err().unwrap_or(ErrorCode::NONE).code())
        .with_leader_id(BrokerId(status.leader_id.unwrap_or(-1)))
        .with_leader_epoch(status.epoch)
        .with_vote_granted(result.unwrap_or(false));
    let topic = TopicData::default()
        .with_topic_name(metadata_topic())
        .with_partitions(vec![partition]);
    VoteResponse::default().with_topics(vec![topic])
}
