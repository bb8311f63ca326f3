//! SaslHandshake, API key 17. Generated, see `generator`.

pub use sasl_handshake_request::SaslHandshakeRequest;

pub mod sasl_handshake_request {
    use crate::prelude::*;

    messages! { 0-1, flexible never;
        SaslHandshakeRequest {
            mechanism with_mechanism: StrBytes;
        }
    }
}

pub use sasl_handshake_response::SaslHandshakeResponse;

pub mod sasl_handshake_response {
    use crate::prelude::*;

    messages! { 0-1, flexible never;
        SaslHandshakeResponse {
            error_code with_error_code: i16;
            mechanisms with_mechanisms: Vec<StrBytes>;
        }
    }
}
