//! Fetch (1) on a controller's listener, v4-18. Nodes copy the metadata log of the quorum's leader (KIP-595, KIP-1166).

use std::time::Duration;

use kt_formats::wire::messages::fetch_response::{
    EpochEndOffset, FetchableTopicResponse, LeaderIdAndEpoch, NodeEndpoint, PartitionData, SnapshotId,
};
use kt_formats::wire::messages::{BrokerId, FetchRequest, FetchResponse};
use tokio::time::Instant;

use super::quorum::{self, metadata_topic};
use super::shared::text;
use crate::api::request::RequestContext;
use crate::metadata::log::TOPIC_ID;
use crate::raft::node::{Fetched, Status};
use crate::raft::{LogEnd, ReplicaKey};
use kt_formats::wire::ErrorCode;

/// First version that names topics by id.
const TOPIC_IDS: i16 = 13;
/// First version with the replica's id in its own struct.
const REPLICA_STATE: i16 = 15;
/// First version in which followers report their high watermark.
const HIGH_WATERMARK: i16 = 18;

pub async fn handle(cx: &RequestContext, req: FetchRequest) -> FetchResponse {
    if let Err(code) = quorum::check(cx, req.cluster_id.as_deref()) {
        return FetchResponse::default().with_error_code(code.code());
    }
    let is_metadata = req.topics.first().is_some_and(|t| match cx.api_version >= TOPIC_IDS {
        true => t.topic_id == TOPIC_ID,
        false => t.topic == metadata_topic(),
    });
    let Some(wanted) = req
        .topics
        .first()
        .and_then(|t| t.partitions.first())
        .filter(|_| is_metadata)
    else {
        return FetchResponse::default().with_error_code(ErrorCode::INVALID_REQUEST.code());
    };
    let replica = ReplicaKey {
        id: match cx.api_version >= REPLICA_STATE {
            true => req.replica_state.replica_id.0,
            false => req.replica_id.0,
        },
        directory_id: wanted.replica_directory_id,
    };
    let from = LogEnd {
        epoch: wanted.last_fetched_epoch,
        offset: wanted.fetch_offset,
    };
    if from.offset < 0 || from.epoch < 0 || from.epoch > wanted.current_leader_epoch {
        return respond(cx, Err(ErrorCode::INVALID_REQUEST));
    }
    let known = match cx.api_version >= HIGH_WATERMARK {
        true => wanted.high_watermark,
        false => i64::MAX,
    };
    let node = cx.node.quorum();
    let deadline = Instant::now() + Duration::from_millis(u64::try_from(req.max_wait_ms).unwrap_or(0));
    let max_bytes = usize::try_from(req.max_bytes).unwrap_or(0);
    let (mut status, mut shutdown) = (node.watch(), cx.node.shutdown_signal());
    loop {
        let epoch = status.borrow_and_update().epoch;
        let result = node.serve_fetch(replica, wanted.current_leader_epoch, from, max_bytes);
        let has_news = result.as_ref().map_or(true, |fetched| {
            !fetched.records.is_empty()
                || fetched.diverging.is_some()
                || fetched.snapshot.is_some()
                || fetched.high_watermark > known
        });
        if has_news || Instant::now() >= deadline {
            return respond(cx, result);
        }
        let is_news =
            |s: &Status| s.end_offset > from.offset || s.leader_high_watermark > Some(known) || s.epoch != epoch;
        let news = status.wait_for(is_news);
        tokio::select! {
            _ = news => {}
            () = tokio::time::sleep_until(deadline) => {}
            () = shutdown.begun() => return respond(cx, Err(ErrorCode::BROKER_NOT_AVAILABLE)),
        }
    }
}

fn respond(cx: &RequestContext, result: Result<Fetched, ErrorCode>) -> FetchResponse {
    let node = cx.node.quorum();
    let status = node.status();
    let leader = LeaderIdAndEpoch::default()
        .with_leader_id(BrokerId(status.leader_id.unwrap_or(-1)))
        .with_leader_epoch(status.epoch);
    let mut partition = PartitionData::default()
        .with_error_code(result.as_ref().err().copied().unwrap_or(ErrorCode::NONE).code())
        .with_current_leader(leader)
        .with_high_watermark(-1)
        .with_records(Some(Default::default()));
    if let Ok(fetched) = result {
        partition.high_watermark = fetched.high_watermark;
        partition.records = Some(fetched.records);
        if let Some(end) = fetched.diverging {
            partition.diverging_epoch = EpochEndOffset::default()
                .with_epoch(end.epoch)
                .with_end_offset(end.offset);
        }
        if let Some(id) = fetched.snapshot {
            partition.snapshot_id = SnapshotId::default().with_epoch(id.epoch).with_end_offset(id.offset);
        }
    }
    let topic = FetchableTopicResponse::default()
        .with_topic(metadata_topic())
        .with_topic_id(TOPIC_ID)
        .with_partitions(vec![partition]);
    let endpoint = status.leader_id.and_then(|id| {
        let peer = cx.node.controller_peer(id)?;
        Some(
            NodeEndpoint::default()
                .with_node_id(BrokerId(id))
                .with_host(text(&peer.host))
                .with_port(i32::from(peer.port)),
        )
    });
    FetchResponse::default()
        .with_responses(vec![topic])
        .with_node_endpoints(endpoint.into_iter().collect())
}
