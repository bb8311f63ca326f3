//! SaslAuthenticate (36), v0-2. Connections on SASL listeners handle it during authentication. Requests that get here
//! are out of sequence.

use kt_formats::wire::messages::{SaslAuthenticateRequest, SaslAuthenticateResponse};
use kt_formats::wire::protocol::StrBytes;

use crate::api::request::RequestContext;
use kt_formats::wire::ErrorCode;

pub async fn handle(_cx: &RequestContext, _req: SaslAuthenticateRequest) -> SaslAuthenticateResponse {
    let why = "SaslAuthenticate request received after successful authentication";
    SaslAuthenticateResponse::default()
        .with_error_code(ErrorCode::ILLEGAL_SASL_STATE.code())
        .with_error_message(Some(StrBytes::from_static_str(why)))
}
