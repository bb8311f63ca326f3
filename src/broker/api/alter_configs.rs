//! AlterConfigs (33), v0-2. Replaces the whole configuration of a resource, which removes the keys not in the request.
//! Superseded by IncrementalAlterConfigs.

use kt_formats::wire::messages::alter_configs_request::AlterConfigsResource;
use kt_formats::wire::messages::alter_configs_response::AlterConfigsResourceResponse;
use kt_formats::wire::messages::{AlterConfigsRequest, AlterConfigsResponse};

use super::shared::{altered_resource, check_config_keys, count_each, error_fields};
use crate::api::request::{Operation, RequestContext};
use crate::config::Props;
use crate::metadata::configs::{self, Resource};
use crate::metadata::image::config_resource::{BROKER, BROKER_LOGGER};
use crate::metadata::{MetadataImage, RequestError};
use crate::node::forwarding::{forward_request, must_forward};
use kt_formats::wire::ErrorCode;

pub async fn handle(cx: &RequestContext, req: AlterConfigsRequest) -> AlterConfigsResponse {
    let is_forwarded = must_forward(cx);
    let (mut responses, mut rest) = (Vec::with_capacity(req.resources.len()), Vec::new());
    let counts = count_each(req.resources.iter().map(|r| (r.resource_type, r.resource_name.clone())));
    for resource in &req.resources {
        let result = if counts[&(resource.resource_type, resource.resource_name.clone())] > 1 {
            Err(RequestError::new(
                ErrorCode::INVALID_REQUEST,
                "Each resource must appear at most once.",
            ))
        } else {
            replace(cx, resource, req.validate_only, is_forwarded).await
        };
        if is_forwarded && result.is_ok() {
            rest.push(resource.clone());
            continue;
        }
        let (code, message) = error_fields(result.as_ref().err());
        responses.push(
            AlterConfigsResourceResponse::default()
                .with_error_code(code)
                .with_error_message(message)
                .with_resource_type(resource.resource_type)
                .with_resource_name(resource.resource_name.clone()),
        );
    }
    if !rest.is_empty() {
        match forward_request(cx, &req.with_resources(rest)).await {
            Some(answer) => responses.extend(answer.responses),
            None => cx.close_connection(),
        }
    }
    AlterConfigsResponse::default().with_responses(responses)
}

/// Changes a resource. If the request `is_forwarded`, only checks this broker's settings, which the controller cannot.
async fn replace(
    cx: &RequestContext,
    resource: &AlterConfigsResource,
    validate_only: bool,
    is_forwarded: bool,
) -> Result<(), RequestError> {
    let (kind, name) = (resource.resource_type, resource.resource_name.as_str());
    if !is_forwarded {
        cx.authorize(Operation::AlterConfigs, altered_resource(kind, name))?;
    }
    let given: Vec<_> = resource
        .configs
        .iter()
        .map(|c| (c.name.as_str(), c.value.is_none()))
        .collect();
    check_config_keys(&given)?;
    if kind == BROKER_LOGGER {
        return Err(RequestError::new(
            ErrorCode::INVALID_REQUEST,
            format!("Unknown resource type {kind}"),
        ));
    }
    let value = |v: &Option<kt_formats::wire::protocol::StrBytes>| v.as_deref().unwrap_or_default().to_owned();
    let values: Props = resource
        .configs
        .iter()
        .map(|c| (c.name.to_string(), value(&c.value)))
        .collect();
    let config = cx.node.config();
    let target = Resource {
        kind,
        name,
        node_id: cx.node.id(),
        is_asked: !cx.connection.is_controller,
    };
    let plan = |image: &MetadataImage| configs::replace(image, &config, target, &values);
    if is_forwarded && kind != BROKER {
        return Ok(());
    }
    if is_forwarded || validate_only {
        return plan(&cx.image()).map(drop);
    }
    cx.node.controller().change(|image| Ok((plan(image)?, ()))).await
}
