//! ListGroups (16), v0-5. Lists the groups this broker coordinates, filtered by state since v4 and by type since v5.

use std::collections::HashSet;

use kt_formats::wire::messages::list_groups_response::ListedGroup;
use kt_formats::wire::messages::{ListGroupsRequest, ListGroupsResponse};
use kt_formats::wire::protocol::StrBytes;

use crate::api::request::{Operation, RequestContext, Resource};

/// First version that returns group states.
const STATES: i16 = 4;
/// First version that returns group types.
const TYPES: i16 = 5;

pub async fn handle(cx: &RequestContext, req: ListGroupsRequest) -> ListGroupsResponse {
    let sees_all = cx.authorize(Operation::Describe, Resource::Cluster).is_ok();
    let listed = match cx.node.groups().list_groups(
        &to_lowercase_set(&req.states_filter),
        &to_lowercase_set(&req.types_filter),
    ) {
        Ok(listed) => listed,
        Err(code) => return ListGroupsResponse::default().with_error_code(code.code()),
    };
    let visible = listed.into_iter().filter(|group| {
        sees_all
            || cx
                .authorize(Operation::Describe, Resource::Group(&group.group_id))
                .is_ok()
    });
    let groups = visible.map(|group| {
        let mut row = ListedGroup::default()
            .with_group_id(StrBytes::from_string(group.group_id).into())
            .with_protocol_type(group.protocol_type.into());
        if cx.api_version >= STATES {
            row.group_state = group.state.into();
        }
        if cx.api_version >= TYPES {
            row.group_type = group.group_type.into();
        }
        row
    });
    ListGroupsResponse::default().with_groups(groups.collect())
}

/// Filters are case-insensitive.
fn to_lowercase_set(filter: &[StrBytes]) -> HashSet<String> {
    filter.iter().map(|text| text.trim().to_ascii_lowercase()).collect()
}
