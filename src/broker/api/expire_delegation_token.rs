//! ExpireDelegationToken (40), v1-2. Lets the owner or a renewer expire a token, now or after a given period (KIP-48).

use kt_formats::wire::messages::{ExpireDelegationTokenRequest, ExpireDelegationTokenResponse};

use crate::api::request::RequestContext;
use kt_formats::wire::ErrorCode;

pub async fn handle(cx: &RequestContext, req: ExpireDelegationTokenRequest) -> ExpireDelegationTokenResponse {
    match expire(cx, &req).await {
        Ok(at) => ExpireDelegationTokenResponse::default().with_expiry_timestamp_ms(at),
        Err(code) => ExpireDelegationTokenResponse::default()
            .with_error_code(code.code())
            .with_expiry_timestamp_ms(-1),
    }
}

async fn expire(cx: &RequestContext, req: &ExpireDelegationTokenRequest) -> Result<i64, ErrorCode> {
    cx.check_token_request()?;
    let tokens = cx.node.tokens().ok_or(ErrorCode::DELEGATION_TOKEN_AUTH_DISABLED)?;
    let request = (&*req.hmac, req.expiry_time_period_ms);
    let expired = cx
        .node
        .controller()
        .change(|image| {
            let (record, at) = tokens.expire(image, request, cx.principal(), cx.node.now_ms())?;
            Ok((vec![record], at))
        })
        .await;
    expired.map_err(|e| e.code)
}
