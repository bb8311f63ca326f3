//! SaslAuthenticate, API key 36. Generated, see `generator`.

pub use sasl_authenticate_request::SaslAuthenticateRequest;

pub mod sasl_authenticate_request {
    use crate::prelude::*;

    messages! { 0-2, flexible 2;
        SaslAuthenticateRequest {
            auth_bytes with_auth_bytes: Bytes;
        }
    }
}

pub use sasl_authenticate_response::SaslAuthenticateResponse;

pub mod sasl_authenticate_response {
    use crate::prelude::*;

    messages! { 0-2, flexible 2;
        SaslAuthenticateResponse {
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes> = empty;
            auth_bytes with_auth_bytes: Bytes;
            session_lifetime_ms with_session_lifetime_ms: i64, 1+ ignorable;
        }
    }
}
