//! GetTelemetrySubscriptions, API key 71. Generated, see `generator`.

pub use get_telemetry_subscriptions_request::GetTelemetrySubscriptionsRequest;

pub mod get_telemetry_subscriptions_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        GetTelemetrySubscriptionsRequest {
            client_instance_id with_client_instance_id: Uuid;
        }
    }
}

pub use get_telemetry_subscriptions_response::GetTelemetrySubscriptionsResponse;

pub mod get_telemetry_subscriptions_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        GetTelemetrySubscriptionsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            client_instance_id with_client_instance_id: Uuid;
            subscription_id with_subscription_id: i32;
            accepted_compression_types with_accepted_compression_types: Vec<i8>;
            push_interval_ms with_push_interval_ms: i32;
            telemetry_max_bytes with_telemetry_max_bytes: i32;
            delta_temporality with_delta_temporality: bool;
            requested_metrics with_requested_metrics: Vec<StrBytes>;
        }
    }
}
