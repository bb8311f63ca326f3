//! SaslHandshake (17), v0-1. Connections on SASL listeners handle it during authentication. Requests that get here are
//! out of sequence.

use kt_formats::wire::messages::{SaslHandshakeRequest, SaslHandshakeResponse};

use crate::api::request::RequestContext;
use kt_formats::wire::ErrorCode;

pub async fn handle(_cx: &RequestContext, _req: SaslHandshakeRequest) -> SaslHandshakeResponse {
    SaslHandshakeResponse::default().with_error_code(ErrorCode::ILLEGAL_SASL_STATE.code())
}
