//! IncrementalAlterConfigs (44), v0-1. Sets, deletes, appends to and subtracts from individual keys (KIP-339).

use kt_formats::wire::messages::incremental_alter_configs_request::AlterConfigsResource;
use kt_formats::wire::messages::incremental_alter_configs_response::AlterConfigsResourceResponse;
use kt_formats::wire::messages::{IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse};

use super::shared::{altered_resource, check_config_keys, count_each, error_fields};
use crate::api::request::{Operation, RequestContext};
use crate::metadata::configs::{self, Op, Resource};
use crate::metadata::image::config_resource::{BROKER, BROKER_LOGGER};
use crate::metadata::{MetadataImage, RequestError};
use crate::node::forwarding::{forward_request, must_forward};
use crate::node::loggers;
use kt_formats::wire::ErrorCode;

pub async fn handle(cx: &RequestContext, req: IncrementalAlterConfigsRequest) -> IncrementalAlterConfigsResponse {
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
            alter(cx, resource, req.validate_only, is_forwarded).await
        };
        if is_forwarded && result.is_ok() && resource.resource_type != BROKER_LOGGER {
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
    IncrementalAlterConfigsResponse::default().with_responses(responses)
}

/// Changes a resource. If the request `is_forwarded`, only does what the controller cannot: changes this broker's
/// loggers, and checks its settings.
async fn alter(
    cx: &RequestContext,
    resource: &AlterConfigsResource,
    validate_only: bool,
    is_forwarded: bool,
) -> Result<(), RequestError> {
    let (kind, name) = (resource.resource_type, resource.resource_name.as_str());
    if !is_forwarded || kind == BROKER_LOGGER {
        cx.authorize(Operation::AlterConfigs, altered_resource(kind, name))?;
    }
    let given = resource
        .configs
        .iter()
        .map(|c| (c.name.as_str(), c.value.is_none() && c.config_operation != 1));
    check_config_keys(&given.collect::<Vec<_>>())?;
    let mut ops = Vec::with_capacity(resource.configs.len());
    for config in &resource.configs {
        let op = Op::from_wire(config.config_operation, config.value.as_deref()).ok_or_else(|| {
            let text = format!("Unknown operations type {}", config.config_operation);
            RequestError::new(ErrorCode::INVALID_REQUEST, text)
        })?;
        ops.push((config.name.to_string(), op));
    }
    if kind == BROKER_LOGGER {
        if name.parse() != Ok(cx.node.id()) {
            let text = format!("Unexpected broker id, expected {}, but received {name}", cx.node.id());
            return Err(RequestError::new(ErrorCode::INVALID_REQUEST, text));
        }
        return loggers::alter(&mut cx.node.loggers().lock(), &ops, validate_only);
    }
    let config = cx.node.config();
    let target = Resource {
        kind,
        name,
        node_id: cx.node.id(),
        is_asked: !cx.connection.is_controller,
    };
    let plan = |image: &MetadataImage| configs::incremental(image, &config, target, &ops);
    if is_forwarded && kind != BROKER {
        return Ok(());
    }
    if is_forwarded || validate_only {
        return plan(&cx.image()).map(drop);
    }
    cx.node.controller().change(|image| Ok((plan(image)?, ()))).await
}
