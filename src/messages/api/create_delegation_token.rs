//! CreateDelegationToken, API key 38. Generated, see `generator`.

pub use create_delegation_token_request::CreateDelegationTokenRequest;

pub mod create_delegation_token_request {
    use crate::prelude::*;

    messages! { 1-3, flexible 2;
        CreateDelegationTokenRequest {
            owner_principal_type with_owner_principal_type: Option<StrBytes> = empty, 3+;
            owner_principal_name with_owner_principal_name: Option<StrBytes> = empty, 3+;
            renewers with_renewers: Vec<CreatableRenewers>;
            max_lifetime_ms with_max_lifetime_ms: i64;
        }
        CreatableRenewers {
            principal_type with_principal_type: StrBytes;
            principal_name with_principal_name: StrBytes;
        }
    }
}

pub use create_delegation_token_response::CreateDelegationTokenResponse;

pub mod create_delegation_token_response {
    use crate::prelude::*;

    messages! { 1-3, flexible 2;
        CreateDelegationTokenResponse {
            error_code with_error_code: i16;
            principal_type with_principal_type: StrBytes;
            principal_name with_principal_name: StrBytes;
            token_requester_principal_type with_token_requester_principal_type: StrBytes, 3+;
            token_requester_principal_name with_token_requester_principal_name: StrBytes, 3+;
            issue_timestamp_ms with_issue_timestamp_ms: i64;
            expiry_timestamp_ms with_expiry_timestamp_ms: i64;
            max_timestamp_ms with_max_timestamp_ms: i64;
            token_id with_token_id: StrBytes;
            hmac with_hmac: Bytes;
            throttle_time_ms with_throttle_time_ms: i32;
        }
    }
}
