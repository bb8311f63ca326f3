//! WriteShareGroupState (85), v0-1. Updates the state of share partitions (KIP-932). v1 adds the number of completed
//! deliveries.

use kt_formats::wire::messages::{WriteShareGroupStateRequest, WriteShareGroupStateResponse};

use super::share_state::answer;
use crate::api::request::RequestContext;

pub async fn handle(cx: &RequestContext, req: WriteShareGroupStateRequest) -> WriteShareGroupStateResponse {
    answer(cx, req).await
}
