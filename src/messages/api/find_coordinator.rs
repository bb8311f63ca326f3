//! FindCoordinator, API key 10. Generated, see `generator`.

pub use find_coordinator_request::FindCoordinatorRequest;

pub mod find_coordinator_request {
    use crate::prelude::*;

    messages! { 0-6, flexible 3;
        FindCoordinatorRequest {
            key with_key: StrBytes, 0-3;
            key_type with_key_type: i8, 1+;
            coordinator_keys with_coordinator_keys: Vec<StrBytes>, 4+;
        }
    }
}

pub use find_coordinator_response::FindCoordinatorResponse;

pub mod find_coordinator_response {
    use crate::prelude::*;

    messages! { 0-6, flexible 3;
        FindCoordinatorResponse {
            throttle_time_ms with_throttle_time_ms: i32, 1+ ignorable;
            error_code with_error_code: i16, 0-3;
            error_message with_error_message: Option<StrBytes> = empty, 1-3 ignorable;
            node_id with_node_id: BrokerId, 0-3;
            host with_host: StrBytes, 0-3;
            port with_port: i32, 0-3;
            coordinators with_coordinators: Vec<Coordinator>, 4+;
        }
        Coordinator {
            key with_key: StrBytes;
            node_id with_node_id: BrokerId;
            host with_host: StrBytes;
            port with_port: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
        }
    }
}
