//! InitializeShareGroupState (83), v0. Initializes the state of share partitions (KIP-932).

use kt_formats::wire::messages::{InitializeShareGroupStateRequest, InitializeShareGroupStateResponse};

use super::share_state::answer;
use crate::api::request::RequestContext;

pub async fn handle(cx: &RequestContext, req: InitializeShareGroupStateRequest) -> InitializeShareGroupStateResponse {
    answer(cx, req).await
}
