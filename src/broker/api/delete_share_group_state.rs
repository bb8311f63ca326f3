//! DeleteShareGroupState (86), v0. Deletes the state of share partitions (KIP-932).

use kt_formats::wire::messages::{DeleteShareGroupStateRequest, DeleteShareGroupStateResponse};

use super::share_state::answer;
use crate::api::request::RequestContext;

pub async fn handle(cx: &RequestContext, req: DeleteShareGroupStateRequest) -> DeleteShareGroupStateResponse {
    answer(cx, req).await
}
