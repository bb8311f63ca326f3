//! DescribeDelegationToken, API key 41. Generated, see `generator`.

pub use describe_delegation_token_request::DescribeDelegationTokenRequest;

pub mod describe_delegation_token_request {
    use crate::prelude::*;

    messages! { 1-3, flexible 2;
        DescribeDelegationTokenRequest {
            owners with_owners: Option<Vec<DescribeDelegationTokenOwner>> = empty;
        }
        DescribeDelegationTokenOwner {
            principal_type with_principal_type: StrBytes;
            principal_name with_principal_name: StrBytes;
        }
    }
}

pub use describe_delegation_token_response::DescribeDelegationTokenResponse;

pub mod describe_delegation_token_response {
    use crate::prelude::*;

    messages! { 1-3, flexible 2;
        DescribeDelegationTokenResponse {
            error_code with_error_code: i16;
            tokens with_tokens: Vec<DescribedDelegationToken>;
            throttle_time_ms with_throttle_time_ms: i32;
        }
        DescribedDelegationToken {
            principal_type with_principal_type: StrBytes;
            principal_name with_principal_name: StrBytes;
            token_requester_principal_type with_token_requester_principal_type: StrBytes, 3+;
            token_requester_principal_name with_token_requester_principal_name: StrBytes, 3+;
            issue_timestamp with_issue_timestamp: i64;
            expiry_timestamp with_expiry_timestamp: i64;
            max_timestamp with_max_timestamp: i64;
            token_id with_token_id: StrBytes;
            hmac with_hmac: Bytes;
            renewers with_renewers: Vec<DescribedDelegationTokenRenewer>;
        }
        DescribedDelegationTokenRenewer {
            principal_type with_principal_type: StrBytes;
            principal_name with_principal_name: StrBytes;
        }
    }
}
