//! LeaveGroup, API key 13. Generated, see `generator`.

pub use leave_group_request::LeaveGroupRequest;

pub mod leave_group_request {
    use crate::prelude::*;

    messages! { 0-5, flexible 4;
        LeaveGroupRequest {
            group_id with_group_id: GroupId;
            member_id with_member_id: StrBytes, 0-2;
            members with_members: Vec<MemberIdentity>, 3+;
        }
        MemberIdentity {
            member_id with_member_id: StrBytes;
            group_instance_id with_group_instance_id: Option<StrBytes>;
            reason with_reason: Option<StrBytes>, 5+ ignorable;
        }
    }
}

pub use leave_group_response::LeaveGroupResponse;

pub mod leave_group_response {
    use crate::prelude::*;

    messages! { 0-5, flexible 4;
        LeaveGroupResponse {
            throttle_time_ms with_throttle_time_ms: i32, 1+ ignorable;
            error_code with_error_code: i16;
            members with_members: Vec<MemberResponse>, 3+;
        }
        MemberResponse {
            member_id with_member_id: StrBytes;
            group_instance_id with_group_instance_id: Option<StrBytes> = empty;
            error_code with_error_code: i16;
        }
    }
}
