//! UnregisterController (94), v0. Removes a controller that is gone for good from the metadata, where it would hold up
//! upgrades of features.

use kt_formats::features::{METADATA_VERSION, MetadataVersion};
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::{UnregisterControllerRequest, UnregisterControllerResponse};

use super::shared::error_fields;
use crate::api::request::{Operation, RequestContext, Resource};
use crate::metadata::{MetadataImage, MetadataRecord, RequestError};

pub async fn handle(cx: &RequestContext, req: UnregisterControllerRequest) -> UnregisterControllerResponse {
    let result = unregister(cx, req.controller_id).await;
    let (code, message) = error_fields(result.as_ref().err());
    UnregisterControllerResponse::default()
        .with_error_code(code)
        .with_error_message(message)
}

async fn unregister(cx: &RequestContext, controller_id: i32) -> Result<(), RequestError> {
    cx.authorize(Operation::Alter, Resource::Cluster)?;
    let is_supported =
        cx.node.feature_level(METADATA_VERSION) >= MetadataVersion::WITH_CONTROLLER_UNREGISTRATION.level();
    let plan = |image: &MetadataImage| {
        if controller_id == cx.node.id() {
            let why = "Controller cannot unregister itself while it is active.";
            return Err(RequestError::new(ErrorCode::INVALID_REQUEST, why));
        }
        if !is_supported {
            let why = "The current MetadataVersion is too old to support controller unregistration.";
            return Err(RequestError::new(ErrorCode::UNSUPPORTED_VERSION, why));
        }
        if !image.controllers.contains_key(&controller_id) {
            let why = format!("Controller ID {controller_id} is not currently registered.");
            return Err(RequestError::new(ErrorCode::CONTROLLER_ID_NOT_REGISTERED, why));
        }
        Ok((vec![MetadataRecord::UnregisterController { controller_id }], ()))
    };
    cx.node.controller().change(plan).await
}
