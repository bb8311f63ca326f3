//! Envelope (58), v0. A broker forwards a client's request. The client's own rights and quotas apply (KIP-590).

use std::sync::Arc;

use bytes::Bytes;
use kt_formats::wire::frame::decode_request_header;
use kt_formats::wire::messages::{EnvelopeRequest, EnvelopeResponse};

use super::Dispatch;
use crate::api::request::{ConnectionInfo, Operation, RequestContext, Resource};
use crate::node::forwarding::{address_from_bytes, is_forwardable, principal_from_bytes};
use kt_formats::wire::ErrorCode;

pub async fn handle(cx: &RequestContext, req: EnvelopeRequest) -> EnvelopeResponse {
    match answer(cx, req).await {
        Ok(data) => EnvelopeResponse::default().with_response_data(Some(data)),
        Err(code) => EnvelopeResponse::default()
            .with_response_data(None)
            .with_error_code(code.code()),
    }
}

async fn answer(cx: &RequestContext, req: EnvelopeRequest) -> Result<Bytes, ErrorCode> {
    cx.authorize(Operation::ClusterAction, Resource::Cluster)
        .map_err(|denied| denied.code)?;
    if !cx.node.quorum().is_ready() {
        return Err(ErrorCode::NOT_CONTROLLER);
    }
    let principal = req.request_principal.as_deref().and_then(principal_from_bytes);
    let (principal, token_authenticated) = principal.ok_or(ErrorCode::PRINCIPAL_DESERIALIZATION_FAILURE)?;
    let peer = address_from_bytes(&req.client_host_address).ok_or(ErrorCode::INVALID_REQUEST)?;
    let mut body = req.request_data;
    let (api_key, header) = decode_request_header(&mut body).map_err(|_| ErrorCode::INVALID_REQUEST)?;
    // Among others, this refuses envelopes, which could be nested until the stack overflows.
    if !is_forwardable(api_key) {
        return Err(ErrorCode::INVALID_REQUEST);
    }
    let client = ConnectionInfo {
        peer,
        principal,
        token_authenticated,
        is_trusted: false,
        ..ConnectionInfo::clone(&cx.connection)
    };
    let inner = RequestContext::new(cx.node.clone(), Arc::new(client), api_key, &header).with_body_bytes(body.len());
    // Boxed, because this is a recursive call: `dispatch` also handles envelopes.
    let dispatched = Box::pin(super::dispatch(&inner, body)).await;
    cx.throttle(inner.throttle_ms());
    match dispatched.map_err(|_| ErrorCode::INVALID_REQUEST)? {
        Dispatch::Response(response) => {
            let frame = response.into_bytes().map_err(|_| ErrorCode::KAFKA_STORAGE_ERROR)?;
            Ok(frame.slice(4..))
        }
        Dispatch::Unsupported => Err(ErrorCode::UNSUPPORTED_VERSION),
        Dispatch::NoResponse => Err(ErrorCode::UNKNOWN_SERVER_ERROR),
    }
}
