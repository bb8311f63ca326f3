//! ShareGroupHeartbeat, API key 76. Generated, see `generator`.

pub use share_group_heartbeat_request::ShareGroupHeartbeatRequest;

pub mod share_group_heartbeat_request {
    use crate::prelude::*;

    messages! { 1-1, flexible 0;
        ShareGroupHeartbeatRequest {
            group_id with_group_id: GroupId;
            member_id with_member_id: StrBytes;
            member_epoch with_member_epoch: i32;
            rack_id with_rack_id: Option<StrBytes>;
            subscribed_topic_names with_subscribed_topic_names: Option<Vec<TopicName>>;
        }
    }
}

pub use share_group_heartbeat_response::ShareGroupHeartbeatResponse;

pub mod share_group_heartbeat_response {
    use crate::prelude::*;

    pub use crate::api::consumer_group_heartbeat_request::TopicPartitions;
    pub use crate::api::consumer_group_heartbeat_response::Assignment;

    messages! { 1-1, flexible 0;
        ShareGroupHeartbeatResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
            member_id with_member_id: Option<StrBytes>;
            member_epoch with_member_epoch: i32;
            heartbeat_interval_ms with_heartbeat_interval_ms: i32;
            assignment with_assignment: Option<Assignment>;
        }
    }
}
