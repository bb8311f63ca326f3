//! UnregisterBroker, API key 64. Generated, see `generator`.

pub use unregister_broker_request::UnregisterBrokerRequest;

pub mod unregister_broker_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        UnregisterBrokerRequest {
            broker_id with_broker_id: BrokerId;
        }
    }
}

pub use unregister_broker_response::UnregisterBrokerResponse;

pub mod unregister_broker_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        UnregisterBrokerResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
        }
    }
}
