//! DeleteGroups (42), v0-3. Deletes groups without members, along with their offsets and, for share groups, their share
//! state.

use kt_formats::wire::messages::delete_groups_response::DeletableGroupResult;
use kt_formats::wire::messages::{DeleteGroupsRequest, DeleteGroupsResponse};

use crate::api::request::{Operation, RequestContext, Resource};
use kt_formats::wire::error::ErrorCode;

pub async fn handle(cx: &RequestContext, req: DeleteGroupsRequest) -> DeleteGroupsResponse {
    let mut results = Vec::with_capacity(req.groups_names.len());
    for group_id in req.groups_names {
        let code = delete(cx, &group_id).await.err().unwrap_or(ErrorCode::NONE);
        results.push(
            DeletableGroupResult::default()
                .with_group_id(group_id)
                .with_error_code(code.code()),
        );
    }
    DeleteGroupsResponse::default().with_results(results)
}

async fn delete(cx: &RequestContext, group_id: &str) -> Result<(), ErrorCode> {
    cx.authorize(Operation::Delete, Resource::Group(group_id))
        .map_err(|denied| denied.code)?;
    let share_states = cx.node.groups().share_state_partitions(group_id)?;
    cx.node.groups().delete_group(group_id).await?;
    // State that cannot be deleted now is harmless: a new group with the same name reinitializes it.
    let _ = cx.node.shares().delete_states(group_id, &share_states).await;
    Ok(())
}
