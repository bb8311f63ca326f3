//! WriteTxnMarkers (27), v1-2. Writes the markers that end transactions, for transaction coordinators and for
//! administrators who abort a hanging transaction.

use std::sync::Arc;

use crate::api::request::{Operation, RequestContext, Resource};
use crate::replica::TxnMarker;
use crate::txn::markers::{fail_all, write_markers};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::write_txn_markers_request::WritableTxnMarker;
use kt_formats::wire::messages::write_txn_markers_response::{
    WritableTxnMarkerPartitionResult, WritableTxnMarkerResult, WritableTxnMarkerTopicResult,
};
use kt_formats::wire::messages::{WriteTxnMarkersRequest, WriteTxnMarkersResponse};

pub async fn handle(cx: &RequestContext, req: WriteTxnMarkersRequest) -> WriteTxnMarkersResponse {
    let allowed = cx
        .authorize(Operation::Alter, Resource::Cluster)
        .or_else(|_| cx.authorize(Operation::ClusterAction, Resource::Cluster))
        .map_err(|denied| denied.code);
    let mut results = Vec::with_capacity(req.markers.len());
    for marker in &req.markers {
        results.push(write(cx, marker, allowed).await);
    }
    WriteTxnMarkersResponse { markers: results }
}

async fn write(
    cx: &RequestContext,
    request: &WritableTxnMarker,
    allowed: Result<(), ErrorCode>,
) -> WritableTxnMarkerResult {
    let marker = TxnMarker {
        producer_id: request.producer_id.0,
        producer_epoch: request.producer_epoch,
        coordinator_epoch: request.coordinator_epoch,
        committed: request.transaction_result,
        transaction_version: i16::from(request.transaction_version),
    };
    let mut topics = Vec::with_capacity(request.topics.len());
    for topic in &request.topics {
        let name: Arc<str> = topic.name.as_str().into();
        let partitions = topic.partition_indexes.iter();
        let partitions = partitions
            .map(|index| TopicPartition::new(name.clone(), *index))
            .collect();
        let written = match allowed {
            Ok(()) => write_markers(&cx.node, partitions, marker).await,
            Err(code) => fail_all(partitions, code),
        };
        let result = |(tp, written): (TopicPartition, Result<(), ErrorCode>)| WritableTxnMarkerPartitionResult {
            partition_index: tp.partition,
            error_code: written.err().unwrap_or(ErrorCode::NONE).code(),
        };
        topics.push(WritableTxnMarkerTopicResult {
            name: topic.name.clone(),
            partitions: written.into_iter().map(result).collect(),
        });
    }
    WritableTxnMarkerResult {
        producer_id: request.producer_id,
        topics,
    }
}
