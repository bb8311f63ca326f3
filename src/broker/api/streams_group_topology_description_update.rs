//! StreamsGroupTopologyDescriptionUpdate (93), v0. A member describes its topology, after a heartbeat has asked for that
//! (KIP-1331).

use kt_formats::features::STREAMS_VERSION;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::{
    StreamsGroupTopologyDescriptionUpdateRequest as Request, StreamsGroupTopologyDescriptionUpdateResponse as Response,
};

use crate::api::request::{Operation, RequestContext, Resource};
use crate::group::GroupError;
use crate::group::membership::check_not_blank;
use crate::group::streams::keeps_descriptions;

pub async fn handle(cx: &RequestContext, req: Request) -> Response {
    match update(cx, &req).await {
        Ok(()) => Response::default(),
        Err(error) => Response::default()
            .with_error_code(error.code.code())
            .with_error_message(Some(error.message.into())),
    }
}

async fn update(cx: &RequestContext, req: &Request) -> Result<(), GroupError> {
    cx.check_feature(STREAMS_VERSION)?;
    cx.authorize(Operation::Read, Resource::Group(&req.group_id))
        .map_err(|denied| denied.code)?;
    if !keeps_descriptions(&cx.node.config()) {
        let why = "The broker has no streams group topology description plugin configured.";
        return Err(GroupError::new(ErrorCode::UNSUPPORTED_VERSION, why));
    }
    check_not_blank(&[("MemberId", Some(&req.member_id)), ("GroupId", Some(&req.group_id))])?;
    cx.node.groups().describe_topology(req).await
}
