//! SyncGroup, API key 14. Generated, see `generator`.

pub use sync_group_request::SyncGroupRequest;

pub mod sync_group_request {
    use crate::prelude::*;

    messages! { 0-5, flexible 4;
        SyncGroupRequest {
            group_id with_group_id: GroupId;
            generation_id with_generation_id: i32;
            member_id with_member_id: StrBytes;
            group_instance_id with_group_instance_id: Option<StrBytes>, 3+;
            protocol_type with_protocol_type: Option<StrBytes>, 5+ ignorable;
            protocol_name with_protocol_name: Option<StrBytes>, 5+ ignorable;
            assignments with_assignments: Vec<SyncGroupRequestAssignment>;
        }
        SyncGroupRequestAssignment {
            member_id with_member_id: StrBytes;
            assignment with_assignment: Bytes;
        }
    }
}

pub use sync_group_response::SyncGroupResponse;

pub mod sync_group_response {
    use crate::prelude::*;

    messages! { 0-5, flexible 4;
        SyncGroupResponse {
            throttle_time_ms with_throttle_time_ms: i32, 1+ ignorable;
            error_code with_error_code: i16;
            protocol_type with_protocol_type: Option<StrBytes>, 5+ ignorable;
            protocol_name with_protocol_name: Option<StrBytes>, 5+ ignorable;
            assignment with_assignment: Bytes;
        }
    }
}
