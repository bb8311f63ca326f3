//! UnregisterController, API key 94. Generated, see `generator`.

pub use unregister_controller_request::UnregisterControllerRequest;

pub mod unregister_controller_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        UnregisterControllerRequest {
            controller_id with_controller_id: i32;
        }
    }
}

pub use unregister_controller_response::UnregisterControllerResponse;

pub mod unregister_controller_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        UnregisterControllerResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
        }
    }
}
