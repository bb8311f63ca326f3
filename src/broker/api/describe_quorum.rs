//! DescribeQuorum (55), v0-2. Returns the state of the metadata quorum (KIP-595, KIP-853).

use kt_formats::wire::messages::describe_quorum_request::PartitionData as Asked;
use kt_formats::wire::messages::describe_quorum_response::{Listener, Node, PartitionData, ReplicaState, TopicData};
use kt_formats::wire::messages::{BrokerId, DescribeQuorumRequest, DescribeQuorumResponse};
use uuid::Uuid;

use super::shared::text;
use crate::api::request::{Operation, RequestContext, Resource};
use crate::raft::ReplicaKey;
use kt_formats::wire::ErrorCode;

const TOPIC: &str = "__cluster_metadata";

pub async fn handle(cx: &RequestContext, req: DescribeQuorumRequest) -> DescribeQuorumResponse {
    if let Err(e) = cx.authorize(Operation::Describe, Resource::Cluster) {
        return DescribeQuorumResponse::default()
            .with_error_code(e.code.code())
            .with_error_message(Some(text(e.code.message())));
    }
    let topics = req.topics.iter().map(|topic| {
        let is_metadata = |p: &Asked| topic.topic_name.as_str() == TOPIC && p.partition_index == 0;
        let row = |p: &Asked| {
            let answer = PartitionData::default().with_partition_index(p.partition_index);
            match is_metadata(p) {
                true => quorum(cx, answer),
                false => answer.with_error_code(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.code()),
            }
        };
        TopicData::default()
            .with_topic_name(topic.topic_name.clone())
            .with_partitions(topic.partitions.iter().map(row).collect())
    });
    DescribeQuorumResponse::default()
        .with_topics(topics.collect())
        .with_nodes(if has_directories(cx) { nodes(cx) } else { Vec::new() })
}

/// Whether the response has directory ids and endpoints (KIP-853).
fn has_directories(cx: &RequestContext) -> bool {
    cx.api_version >= 2
}

fn quorum(cx: &RequestContext, answer: PartitionData) -> PartitionData {
    let (node, now_ms) = (cx.node.quorum(), cx.node.clock().steady_ms());
    let (status, voters) = (node.status(), node.voters());
    let state = |key: ReplicaKey, end_offset, fetched_ms, caught_up_ms| {
        ReplicaState::default()
            .with_replica_id(BrokerId(key.id))
            .with_replica_directory_id(if has_directories(cx) {
                key.directory_id
            } else {
                Uuid::nil()
            })
            .with_log_end_offset(end_offset)
            .with_last_fetch_timestamp(fetched_ms)
            .with_last_caught_up_timestamp(caught_up_ms)
    };
    let progress = node.progress();
    let voter = |(id, directory_id): (&i32, &Uuid)| {
        let key = ReplicaKey {
            id: *id,
            directory_id: *directory_id,
        };
        if *id == cx.node.id() {
            return state(key, status.end_offset, now_ms, now_ms);
        }
        match progress
            .iter()
            .find(|(other, _)| other.id == *id && node.is_voter_key(*other))
        {
            Some((_, p)) => state(key, p.end_offset, p.last_fetch_ms, p.last_caught_up_ms),
            None => state(key, -1, -1, -1),
        }
    };
    let observers = progress.iter().filter(|(key, _)| !node.is_voter_key(*key));
    let observers = observers.map(|(key, p)| state(*key, p.end_offset, p.last_fetch_ms, p.last_caught_up_ms));
    answer
        .with_leader_id(BrokerId(status.leader_id.unwrap_or(-1)))
        .with_leader_epoch(status.epoch)
        .with_high_watermark(status.high_watermark)
        .with_current_voters(voters.iter().map(voter).collect())
        .with_observers(observers.collect())
}

/// The controllers and where they listen.
fn nodes(cx: &RequestContext) -> Vec<Node> {
    let name = cx.node.controller_listener().unwrap_or_default();
    let node = |id: i32| {
        let address = match id == cx.node.id() {
            true => cx.node.controller_endpoint().map(|e| (e.host, e.port)),
            false => cx.node.controller_peer(id).map(|peer| (peer.host, peer.port)),
        };
        let listener = address.map(|(host, port)| {
            Listener::default()
                .with_name(text(&name))
                .with_host(text(&host))
                .with_port(port)
        });
        Node::default()
            .with_node_id(BrokerId(id))
            .with_listeners(listener.into_iter().collect())
    };
    cx.node.quorum().voters().into_keys().map(node).collect()
}
