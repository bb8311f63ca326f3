//! ControllerRegistration (70), v0. A controller tells the active one where it listens and what it supports (KIP-919).

use kt_formats::wire::messages::{ControllerRegistrationRequest, ControllerRegistrationResponse};

use super::shared::error_fields;
use crate::api::request::{Operation, RequestContext, Resource};
use crate::metadata::MetadataRecord;
use crate::metadata::record::{EndPoint, RegisterController};

pub async fn handle(cx: &RequestContext, req: ControllerRegistrationRequest) -> ControllerRegistrationResponse {
    let end_point = |l: &kt_formats::wire::messages::controller_registration_request::Listener| EndPoint {
        name: l.name.to_string(),
        host: l.host.to_string(),
        port: l.port,
        security_protocol: l.security_protocol,
    };
    let features = req
        .features
        .iter()
        .map(|f| (f.name.to_string(), f.min_supported_version, f.max_supported_version));
    let controller = RegisterController {
        controller_id: req.controller_id,
        incarnation_id: req.incarnation_id,
        end_points: req.listeners.iter().map(end_point).collect(),
        features: features.collect(),
    };
    let registered = async {
        cx.authorize(Operation::ClusterAction, Resource::Cluster)?;
        let record = vec![MetadataRecord::RegisterController(controller)];
        cx.node.controller().change(|_| Ok((record, ()))).await
    };
    let (code, message) = error_fields(registered.await.err().as_ref());
    ControllerRegistrationResponse::default()
        .with_error_code(code)
        .with_error_message(message)
}
