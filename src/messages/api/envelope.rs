//! Envelope, API key 58. Generated, see `generator`.

pub use envelope_request::EnvelopeRequest;

pub mod envelope_request {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        EnvelopeRequest {
            request_data with_request_data: Bytes;
            request_principal with_request_principal: Option<Bytes> = empty;
            client_host_address with_client_host_address: Bytes;
        }
    }
}

pub use envelope_response::EnvelopeResponse;

pub mod envelope_response {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        EnvelopeResponse {
            response_data with_response_data: Option<Bytes>;
            error_code with_error_code: i16;
        }
    }
}
