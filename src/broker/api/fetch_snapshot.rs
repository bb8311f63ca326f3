//! FetchSnapshot (59), v0-1. Nodes that are far behind copy the leader's snapshot instead of its log (KIP-630).

use kt_formats::wire::messages::fetch_snapshot_response::{
    LeaderIdAndEpoch, PartitionSnapshot, SnapshotId, TopicSnapshot,
};
use kt_formats::wire::messages::{BrokerId, FetchSnapshotRequest, FetchSnapshotResponse};

use super::quorum::{self, metadata_topic};
use crate::api::request::RequestContext;
use crate::raft::LogEnd;
use kt_formats::wire::ErrorCode;

pub async fn handle(cx: &RequestContext, req: FetchSnapshotRequest) -> FetchSnapshotResponse {
    if let Err(code) = quorum::check(cx, req.cluster_id.as_deref()) {
        return FetchSnapshotResponse::default().with_error_code(code.code());
    }
    let Some(wanted) = req.topics.first().and_then(|t| t.partitions.first()) else {
        return FetchSnapshotResponse::default().with_error_code(ErrorCode::INVALID_REQUEST.code());
    };
    let node = cx.node.quorum();
    let id = LogEnd {
        epoch: wanted.snapshot_id.epoch,
        offset: wanted.snapshot_id.end_offset,
    };
    let max_bytes = usize::try_from(req.max_bytes).unwrap_or(0);
    let part = node.serve_snapshot(wanted.current_leader_epoch, id, wanted.position, max_bytes);
    let status = node.status();
    let leader = LeaderIdAndEpoch::default()
        .with_leader_id(BrokerId(status.leader_id.unwrap_or(-1)))
        .with_leader_epoch(status.epoch);
    let answer = PartitionSnapshot::default()
        .with_index(wanted.partition)
        .with_snapshot_id(SnapshotId::default().with_end_offset(id.offset).with_epoch(id.epoch))
        .with_current_leader(leader);
    let answer = match part {
        Ok((bytes, size)) => answer
            .with_size(size)
            .with_position(wanted.position)
            .with_unaligned_records(bytes),
        Err(code) => answer.with_error_code(code.code()),
    };
    let topic = TopicSnapshot::default()
        .with_name(metadata_topic())
        .with_partitions(vec![answer]);
    FetchSnapshotResponse::default().with_topics(vec![topic])
}
