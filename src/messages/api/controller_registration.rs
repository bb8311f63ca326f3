//! ControllerRegistration, API key 70. Generated, see `generator`.

pub use controller_registration_request::ControllerRegistrationRequest;

pub mod controller_registration_request {
    use crate::prelude::*;

    pub use crate::api::broker_registration_request::Feature;
    pub use crate::api::broker_registration_request::Listener;

    messages! { 0-0, flexible 0;
        ControllerRegistrationRequest {
            controller_id with_controller_id: i32;
            incarnation_id with_incarnation_id: Uuid;
            zk_migration_ready with_zk_migration_ready: bool;
            listeners with_listeners: Vec<Listener>;
            features with_features: Vec<Feature>;
        }
    }
}

pub use controller_registration_response::ControllerRegistrationResponse;

pub mod controller_registration_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ControllerRegistrationResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
        }
    }
}
