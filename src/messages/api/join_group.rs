//! JoinGroup, API key 11. Generated, see `generator`.

pub use join_group_request::JoinGroupRequest;

pub mod join_group_request {
    use crate::prelude::*;

    messages! { 0-9, flexible 6;
        JoinGroupRequest {
            group_id with_group_id: GroupId;
            session_timeout_ms with_session_timeout_ms: i32;
            rebalance_timeout_ms with_rebalance_timeout_ms: i32 = (-1), 1+ ignorable;
            member_id with_member_id: StrBytes;
            group_instance_id with_group_instance_id: Option<StrBytes>, 5+;
            protocol_type with_protocol_type: StrBytes;
            protocols with_protocols: Vec<JoinGroupRequestProtocol>;
            reason with_reason: Option<StrBytes>, 8+ ignorable;
        }
        JoinGroupRequestProtocol {
            name with_name: StrBytes;
            metadata with_metadata: Bytes;
        }
    }
}

pub use join_group_response::JoinGroupResponse;

pub mod join_group_response {
    use crate::prelude::*;

    messages! { 0-9, flexible 6;
        JoinGroupResponse {
            throttle_time_ms with_throttle_time_ms: i32, 2+ ignorable;
            error_code with_error_code: i16;
            generation_id with_generation_id: i32 = (-1);
            protocol_type with_protocol_type: Option<StrBytes>, 7+ ignorable;
            protocol_name with_protocol_name: Option<StrBytes> = empty;
            leader with_leader: StrBytes;
            skip_assignment with_skip_assignment: bool, 9+;
            member_id with_member_id: StrBytes;
            members with_members: Vec<JoinGroupResponseMember>;
        }
        JoinGroupResponseMember {
            member_id with_member_id: StrBytes;
            group_instance_id with_group_instance_id: Option<StrBytes>, 5+ ignorable;
            metadata with_metadata: Bytes;
        }
    }
}
