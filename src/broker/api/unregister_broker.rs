//! UnregisterBroker (64), v0. Removes a decommissioned broker from the metadata (KIP-500). If it is still running, it
//! registers again.

use kt_formats::wire::messages::{UnregisterBrokerRequest, UnregisterBrokerResponse};

use super::shared::error_fields;
use crate::api::request::{Operation, RequestContext, Resource};

pub async fn handle(cx: &RequestContext, req: UnregisterBrokerRequest) -> UnregisterBrokerResponse {
    let id = req.broker_id.0;
    let result = async {
        cx.authorize(Operation::Alter, Resource::Cluster)?;
        cx.node.controller().unregister_broker(id).await
    }
    .await;
    let (code, message) = error_fields(result.as_ref().err());
    UnregisterBrokerResponse::default()
        .with_error_code(code)
        .with_error_message(message)
}
