//! AddOffsetsToTxn (25), v0-4. Adds a group's partition of `__consumer_offsets` to a transaction that is going to
//! commit offsets of the group.

use kt_formats::wire::messages::{AddOffsetsToTxnRequest, AddOffsetsToTxnResponse};

use super::shared::fenced_error;
use crate::api::request::{Operation, RequestContext, Resource};
use crate::metadata::names;
use crate::txn::state::ProducerIdAndEpoch;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

/// First version with PRODUCER_FENCED.
const FENCED_SINCE: i16 = 2;

pub async fn handle(cx: &RequestContext, req: AddOffsetsToTxnRequest) -> AddOffsetsToTxnResponse {
    let code = add(cx, &req).await.err().unwrap_or(ErrorCode::NONE);
    AddOffsetsToTxnResponse::default().with_error_code(fenced_error(FENCED_SINCE, cx.api_version, code).code())
}

async fn add(cx: &RequestContext, req: &AddOffsetsToTxnRequest) -> Result<(), ErrorCode> {
    let id = &req.transactional_id;
    cx.authorize(Operation::Write, Resource::TransactionalId(id))
        .map_err(|denied| denied.code)?;
    cx.authorize(Operation::Read, Resource::Group(&req.group_id))
        .map_err(|denied| denied.code)?;
    let producer = ProducerIdAndEpoch {
        id: req.producer_id.0,
        epoch: req.producer_epoch,
    };
    let partition = cx.node.groups().partition_for(&req.group_id);
    let partition = TopicPartition::new(names::GROUP_METADATA, partition);
    cx.node
        .transactions()
        .add_partitions(id, producer, &[partition], 0)
        .await
}
