//! Heartbeat, API key 12. Generated, see `generator`.

pub use heartbeat_request::HeartbeatRequest;

pub mod heartbeat_request {
    use crate::prelude::*;

    messages! { 0-4, flexible 4;
        HeartbeatRequest {
            group_id with_group_id: GroupId;
            generation_id with_generation_id: i32;
            member_id with_member_id: StrBytes;
            group_instance_id with_group_instance_id: Option<StrBytes>, 3+;
        }
    }
}

pub use heartbeat_response::HeartbeatResponse;

pub mod heartbeat_response {
    use crate::prelude::*;

    messages! { 0-4, flexible 4;
        HeartbeatResponse {
            throttle_time_ms with_throttle_time_ms: i32, 1+ ignorable;
            error_code with_error_code: i16;
        }
    }
}
