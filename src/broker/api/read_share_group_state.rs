//! ReadShareGroupState (84), v0. Returns the state of share partitions to the partition leader (KIP-932).

use kt_formats::wire::messages::{ReadShareGroupStateRequest, ReadShareGroupStateResponse};

use super::share_state::answer;
use crate::api::request::RequestContext;

pub async fn handle(cx: &RequestContext, req: ReadShareGroupStateRequest) -> ReadShareGroupStateResponse {
    answer(cx, req).await
}
