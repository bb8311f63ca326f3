//! Writes the markers that end a transaction in its partitions, wherever their leaders are (Kafka:
//! `TransactionMarkerChannelManager`, `KafkaApis.handleWriteTxnMarkersRequest`). In `__consumer_offsets`, the group
//! coordinator writes the marker and takes care of the offsets.

use std::collections::HashMap;
use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::future::join_all;
use kt_formats::TopicPartition;

pub(crate) use super::services::WriteResults;
use crate::link::leaders::by_topic;
use crate::metadata::names;
use crate::node::Node;
use crate::replica::TxnMarker;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use kt_formats::wire::messages::{ProducerId, TopicName, WriteTxnMarkersRequest};
use kt_formats::wire::protocol::StrBytes;

/// Writes a marker to partitions, whichever brokers lead them, with one request to each other broker.
pub async fn send_markers(node: &Arc<Node>, partitions: Vec<TopicPartition>, marker: TxnMarker) -> WriteResults {
    let mut sent = Vec::new();
    for (leader, partitions) in node.by_leader(partitions) {
        sent.push(match leader {
            Some(id) if id == node.id() => write_markers(node, partitions, marker).boxed(),
            Some(id) => request_markers(node, id, partitions, marker).boxed(),
            None => std::future::ready(fail_all(partitions, ErrorCode::LEADER_NOT_AVAILABLE)).boxed(),
        });
    }
    join_all(sent).await.into_iter().flatten().collect()
}

/// The same error for all partitions.
pub fn fail_all(partitions: Vec<TopicPartition>, code: ErrorCode) -> WriteResults {
    partitions.into_iter().map(|tp| (tp, Err(code))).collect()
}

/// Has another broker write a marker to partitions that it leads.
async fn request_markers(node: &Node, leader: i32, partitions: Vec<TopicPartition>, marker: TxnMarker) -> WriteResults {
    let topic = |(name, partition_indexes): (&str, Vec<i32>)| WritableTxnMarkerTopic {
        name: TopicName(StrBytes::from_string(name.to_owned())),
        partition_indexes,
    };
    let request = WriteTxnMarkersRequest {
        markers: vec![WritableTxnMarker {
            producer_id: ProducerId(marker.producer_id),
            producer_epoch: marker.producer_epoch,
            transaction_result: marker.committed,
            topics: by_topic(&partitions).into_iter().map(topic).collect(),
            coordinator_epoch: marker.coordinator_epoch,
            transaction_version: i8::try_from(marker.transaction_version).unwrap_or(i8::MAX),
        }],
    };
    let response = match node.call_broker(leader, &request).await {
        Ok(response) => response,
        Err(error) => return fail_all(partitions, error),
    };
    let topics = response.markers.iter().flat_map(|marker| &marker.topics);
    let answers: HashMap<(&str, i32), i16> = topics
        .flat_map(|topic| {
            let partitions = topic.partitions.iter();
            partitions.map(|p| ((topic.name.as_str(), p.partition_index), p.error_code))
        })
        .collect();
    let answer = |tp: TopicPartition| {
        let code = answers.get(&(&*tp.topic, tp.partition)).copied();
        let code = code.map_or(ErrorCode::UNKNOWN_SERVER_ERROR, ErrorCode::from);
        (tp, code.into_result())
    };
    partitions.into_iter().map(answer).collect()
}

/// Writes a marker to partitions that this node leads, and waits until it is replicated.
pub async fn write_markers(node: &Node, partitions: Vec<TopicPartition>, marker: TxnMarker) -> WriteResults {
    let mut writes = Vec::with_capacity(partitions.len());
    for tp in &partitions {
        writes.push(write_marker(node, tp, &marker));
    }
    let written = join_all(writes).await;
    partitions.into_iter().zip(written).collect()
}

/// Writes a marker and waits until it is replicated.
///
/// # Errors
/// UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR; INVALID_PRODUCER_EPOCH or
/// TRANSACTION_COORDINATOR_FENCED if the partition has seen a later producer or coordinator.
async fn write_marker(node: &Node, tp: &TopicPartition, marker: &TxnMarker) -> Result<(), ErrorCode> {
    let partition = node.replicas().leader(tp)?;
    if &*tp.topic == names::GROUP_METADATA {
        let written = node.groups().complete_transaction(tp.partition, marker).await;
        return written.map_err(|error| match error {
            // Transaction coordinators expect the errors of partitions, not those of group coordinators.
            ErrorCode::COORDINATOR_NOT_AVAILABLE
            | ErrorCode::COORDINATOR_LOAD_IN_PROGRESS
            | ErrorCode::NOT_COORDINATOR => ErrorCode::NOT_LEADER_OR_FOLLOWER,
            error => error,
        });
    }
    partition.write_marker(marker, node.now_ms()).await
}
