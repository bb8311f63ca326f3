//! ReadShareGroupStateSummary (87), v0-1. Returns the start offsets and epochs of share partitions (KIP-932). v1 adds
//! the number of completed deliveries.

use kt_formats::wire::messages::{ReadShareGroupStateSummaryRequest, ReadShareGroupStateSummaryResponse};

use super::share_state::answer;
use crate::api::request::RequestContext;

pub async fn handle(cx: &RequestContext, req: ReadShareGroupStateSummaryRequest) -> ReadShareGroupStateSummaryResponse {
    answer(cx, req).await
}
