//! InitProducerId (22), v0-5. Returns an id and epoch for an idempotent or transactional producer (KIP-98, KIP-360). If
//! the transactional id has an open transaction, it is aborted first, and the client retries on
//! CONCURRENT_TRANSACTIONS.

use kt_formats::wire::messages::{InitProducerIdRequest, InitProducerIdResponse, ProducerId};

use crate::api::request::{Operation, RequestContext, Resource};
use crate::txn::shard::InitRequest;
use crate::txn::state::{NO_PRODUCER_EPOCH, NO_PRODUCER_ID, ProducerIdAndEpoch};
use kt_formats::wire::ErrorCode;

/// First version with PRODUCER_FENCED.
const FENCED_SINCE: i16 = 4;

pub async fn handle(cx: &RequestContext, req: InitProducerIdRequest) -> InitProducerIdResponse {
    match init(cx, &req).await {
        Ok(producer) => InitProducerIdResponse::default()
            .with_producer_id(ProducerId(producer.id))
            .with_producer_epoch(producer.epoch),
        Err(code) => InitProducerIdResponse::default()
            .with_error_code(super::shared::fenced_error(FENCED_SINCE, cx.api_version, code).code())
            .with_producer_id(ProducerId(NO_PRODUCER_ID))
            .with_producer_epoch(NO_PRODUCER_EPOCH),
    }
}

async fn init(cx: &RequestContext, req: &InitProducerIdRequest) -> Result<ProducerIdAndEpoch, ErrorCode> {
    match &req.transactional_id {
        Some(id) => cx.authorize(Operation::Write, Resource::TransactionalId(id)),
        // Write access to any topic includes idempotent writes (KIP-679).
        None if cx.may_write_any_topic() => Ok(()),
        None => cx.authorize(Operation::IdempotentWrite, Resource::Cluster),
    }
    .map_err(|denied| denied.code)?;
    let expected = match (req.producer_id.0, req.producer_epoch) {
        (NO_PRODUCER_ID, NO_PRODUCER_EPOCH) => None,
        (NO_PRODUCER_ID, _) | (_, NO_PRODUCER_EPOCH) => return Err(ErrorCode::INVALID_REQUEST),
        (id, epoch) => Some(ProducerIdAndEpoch { id, epoch }),
    };
    let Some(transactional_id) = &req.transactional_id else {
        let id = cx.node.next_producer_id().await.map_err(|e| e.code)?;
        return Ok(ProducerIdAndEpoch { id, epoch: 0 });
    };
    let request = InitRequest {
        timeout_ms: req.transaction_timeout_ms,
        expected,
    };
    cx.node.transactions().init_producer_id(transactional_id, request).await
}
