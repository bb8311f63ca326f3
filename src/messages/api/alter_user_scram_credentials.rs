//! AlterUserScramCredentials, API key 51. Generated, see `generator`.

pub use alter_user_scram_credentials_request::AlterUserScramCredentialsRequest;

pub mod alter_user_scram_credentials_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        AlterUserScramCredentialsRequest {
            deletions with_deletions: Vec<ScramCredentialDeletion>;
            upsertions with_upsertions: Vec<ScramCredentialUpsertion>;
        }
        ScramCredentialDeletion {
            name with_name: StrBytes;
            mechanism with_mechanism: i8;
        }
        ScramCredentialUpsertion {
            name with_name: StrBytes;
            mechanism with_mechanism: i8;
            iterations with_iterations: i32;
            salt with_salt: Bytes;
            salted_password with_salted_password: Bytes;
        }
    }
}

pub use alter_user_scram_credentials_response::AlterUserScramCredentialsResponse;

pub mod alter_user_scram_credentials_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        AlterUserScramCredentialsResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            results with_results: Vec<AlterUserScramCredentialsResult>;
        }
        AlterUserScramCredentialsResult {
            user with_user: StrBytes;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
        }
    }
}
