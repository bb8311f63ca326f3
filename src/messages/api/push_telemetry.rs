//! PushTelemetry, API key 72. Generated, see `generator`.

pub use push_telemetry_request::PushTelemetryRequest;

pub mod push_telemetry_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        PushTelemetryRequest {
            client_instance_id with_client_instance_id: Uuid;
            subscription_id with_subscription_id: i32;
            terminating with_terminating: bool;
            compression_type with_compression_type: i8;
            metrics with_metrics: Bytes;
        }
    }
}

pub use push_telemetry_response::PushTelemetryResponse;

pub mod push_telemetry_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        PushTelemetryResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
        }
    }
}
