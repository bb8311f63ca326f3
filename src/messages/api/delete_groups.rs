//! DeleteGroups, API key 42. Generated, see `generator`.

pub use delete_groups_request::DeleteGroupsRequest;

pub mod delete_groups_request {
    use crate::prelude::*;

    messages! { 0-3, flexible 2;
        DeleteGroupsRequest {
            groups_names with_groups_names: Vec<GroupId>;
        }
    }
}

pub use delete_groups_response::DeleteGroupsResponse;

pub mod delete_groups_response {
    use crate::prelude::*;

    messages! { 0-3, flexible 2;
        DeleteGroupsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            results with_results: Vec<DeletableGroupResult>;
        }
        DeletableGroupResult {
            group_id with_group_id: GroupId;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>, 3+ ignorable;
        }
    }
}
