//! ListGroups, API key 16. Generated, see `generator`.

pub use list_groups_request::ListGroupsRequest;

pub mod list_groups_request {
    use crate::prelude::*;

    messages! { 0-5, flexible 3;
        ListGroupsRequest {
            states_filter with_states_filter: Vec<StrBytes>, 4+;
            types_filter with_types_filter: Vec<StrBytes>, 5+;
        }
    }
}

pub use list_groups_response::ListGroupsResponse;

pub mod list_groups_response {
    use crate::prelude::*;

    messages! { 0-5, flexible 3;
        ListGroupsResponse {
            throttle_time_ms with_throttle_time_ms: i32, 1+ ignorable;
            error_code with_error_code: i16;
            groups with_groups: Vec<ListedGroup>;
        }
        ListedGroup {
            group_id with_group_id: GroupId;
            protocol_type with_protocol_type: StrBytes;
            group_state with_group_state: StrBytes, 4+ ignorable;
            group_type with_group_type: StrBytes, 5+ ignorable;
        }
    }
}
