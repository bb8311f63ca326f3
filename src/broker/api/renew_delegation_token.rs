//! RenewDelegationToken (39), v1-2. Lets the owner or a renewer extend a token, up to its maximum lifetime (KIP-48).

use kt_formats::wire::messages::{RenewDelegationTokenRequest, RenewDelegationTokenResponse};

use crate::api::request::RequestContext;
use crate::metadata::MetadataRecord;
use kt_formats::wire::ErrorCode;

pub async fn handle(cx: &RequestContext, req: RenewDelegationTokenRequest) -> RenewDelegationTokenResponse {
    match renew(cx, &req).await {
        Ok(at) => RenewDelegationTokenResponse::default().with_expiry_timestamp_ms(at),
        Err(code) => RenewDelegationTokenResponse::default()
            .with_error_code(code.code())
            .with_expiry_timestamp_ms(-1),
    }
}

async fn renew(cx: &RequestContext, req: &RenewDelegationTokenRequest) -> Result<i64, ErrorCode> {
    cx.check_token_request()?;
    let tokens = cx.node.tokens().ok_or(ErrorCode::DELEGATION_TOKEN_AUTH_DISABLED)?;
    let request = (&*req.hmac, req.renew_period_ms);
    let renewed = cx
        .node
        .controller()
        .change(|image| {
            let token = tokens.renew(image, request, cx.principal(), cx.node.now_ms())?;
            let at = token.expiration_timestamp;
            Ok((vec![MetadataRecord::DelegationToken(token)], at))
        })
        .await;
    renewed.map_err(|e| e.code)
}
