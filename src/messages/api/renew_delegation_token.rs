//! RenewDelegationToken, API key 39. Generated, see `generator`.

pub use renew_delegation_token_request::RenewDelegationTokenRequest;

pub mod renew_delegation_token_request {
    use crate::prelude::*;

    messages! { 1-2, flexible 2;
        RenewDelegationTokenRequest {
            hmac with_hmac: Bytes;
            renew_period_ms with_renew_period_ms: i64;
        }
    }
}

pub use renew_delegation_token_response::RenewDelegationTokenResponse;

pub mod renew_delegation_token_response {
    use crate::prelude::*;

    messages! { 1-2, flexible 2;
        RenewDelegationTokenResponse {
            error_code with_error_code: i16;
            expiry_timestamp_ms with_expiry_timestamp_ms: i64;
            throttle_time_ms with_throttle_time_ms: i32;
        }
    }
}
