//! DescribeUserScramCredentials, API key 50. Generated, see `generator`.

pub use describe_user_scram_credentials_request::DescribeUserScramCredentialsRequest;

pub mod describe_user_scram_credentials_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        DescribeUserScramCredentialsRequest {
            users with_users: Option<Vec<UserName>> = empty;
        }
        UserName {
            name with_name: StrBytes;
        }
    }
}

pub use describe_user_scram_credentials_response::DescribeUserScramCredentialsResponse;

pub mod describe_user_scram_credentials_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        DescribeUserScramCredentialsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
            results with_results: Vec<DescribeUserScramCredentialsResult>;
        }
        DescribeUserScramCredentialsResult {
            user with_user: StrBytes;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
            credential_infos with_credential_infos: Vec<CredentialInfo>;
        }
        CredentialInfo {
            mechanism with_mechanism: i8;
            iterations with_iterations: i32;
        }
    }
}
