//! ExpireDelegationToken, API key 40. Generated, see `generator`.

pub use expire_delegation_token_request::ExpireDelegationTokenRequest;

pub mod expire_delegation_token_request {
    use crate::prelude::*;

    messages! { 1-2, flexible 2;
        ExpireDelegationTokenRequest {
            hmac with_hmac: Bytes;
            expiry_time_period_ms with_expiry_time_period_ms: i64;
        }
    }
}

pub use expire_delegation_token_response::ExpireDelegationTokenResponse;

pub mod expire_delegation_token_response {
    use crate::prelude::*;

    messages! { 1-2, flexible 2;
        ExpireDelegationTokenResponse {
            error_code with_error_code: i16;
            expiry_timestamp_ms with_expiry_timestamp_ms: i64;
            throttle_time_ms with_throttle_time_ms: i32;
        }
    }
}
