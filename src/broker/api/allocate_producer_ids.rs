//! AllocateProducerIds (67), v0. A broker gets a block of unused producer ids (KIP-730).

use kt_formats::wire::messages::{AllocateProducerIdsRequest, AllocateProducerIdsResponse, ProducerId};

use crate::api::request::{Operation, RequestContext, Resource};
use crate::metadata::{MetadataRecord, RequestError};
use kt_formats::wire::ErrorCode;

/// Kafka: `ProducerIdsBlock.PRODUCER_ID_BLOCK_SIZE`.
const BLOCK_SIZE: i32 = 1000;

pub async fn handle(cx: &RequestContext, req: AllocateProducerIdsRequest) -> AllocateProducerIdsResponse {
    let (broker_id, broker_epoch) = (req.broker_id.0, req.broker_epoch);
    let allocated = async {
        cx.authorize(Operation::ClusterAction, Resource::Cluster)?;
        let controller = cx.node.controller();
        let allocate = |image: &crate::metadata::MetadataImage| {
            if image.brokers.get(&broker_id).is_none_or(|b| b.epoch != broker_epoch) {
                return Err(RequestError::from(ErrorCode::STALE_BROKER_EPOCH));
            }
            let first = image.next_producer_id;
            let next_producer_id = first.checked_add(i64::from(BLOCK_SIZE));
            let record = MetadataRecord::ProducerIds {
                broker_id,
                broker_epoch,
                next_producer_id: next_producer_id.ok_or(ErrorCode::UNKNOWN_SERVER_ERROR)?,
            };
            Ok((vec![record], first))
        };
        controller.change(allocate).await
    };
    match allocated.await {
        Ok(first) => AllocateProducerIdsResponse::default()
            .with_producer_id_start(ProducerId(first))
            .with_producer_id_len(BLOCK_SIZE),
        Err(e) => AllocateProducerIdsResponse::default().with_error_code(e.code.code()),
    }
}
