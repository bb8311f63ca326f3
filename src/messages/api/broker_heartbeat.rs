//! BrokerHeartbeat, API key 63. Generated, see `generator`.

pub use broker_heartbeat_request::BrokerHeartbeatRequest;

pub mod broker_heartbeat_request {
    use crate::prelude::*;

    messages! { 0-2, flexible 0;
        BrokerHeartbeatRequest {
            broker_id with_broker_id: BrokerId;
            broker_epoch with_broker_epoch: i64 = (-1);
            current_metadata_offset with_current_metadata_offset: i64;
            want_fence with_want_fence: bool;
            want_shut_down with_want_shut_down: bool;
            offline_log_dirs with_offline_log_dirs: Vec<Uuid>, 1+, tag 0;
            cordoned_log_dirs with_cordoned_log_dirs: Option<Vec<Uuid>>, 2+, tag 1;
        }
    }
}

pub use broker_heartbeat_response::BrokerHeartbeatResponse;

pub mod broker_heartbeat_response {
    use crate::prelude::*;

    messages! { 0-2, flexible 0;
        BrokerHeartbeatResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            is_caught_up with_is_caught_up: bool;
            is_fenced with_is_fenced: bool = true;
            should_shut_down with_should_shut_down: bool;
        }
    }
}
