//! BrokerHeartbeat (63), v0-2. A broker tells the active controller that it is alive, and learns whether it is in
//! service (KIP-631, KIP-858).

use kt_formats::wire::messages::{BrokerHeartbeatRequest, BrokerHeartbeatResponse};

use crate::api::request::{Operation, RequestContext, Resource};
use crate::controller::brokers::Heartbeat;

pub async fn handle(cx: &RequestContext, req: BrokerHeartbeatRequest) -> BrokerHeartbeatResponse {
    let beat = Heartbeat {
        broker_id: req.broker_id.0,
        broker_epoch: req.broker_epoch,
        metadata_offset: req.current_metadata_offset,
        wants_fence: req.want_fence,
        wants_shutdown: req.want_shut_down,
        offline_dirs: req.offline_log_dirs,
        cordoned_dirs: req.cordoned_log_dirs,
    };
    let state = async {
        cx.authorize(Operation::ClusterAction, Resource::Cluster)?;
        cx.node.controller().heartbeat(&beat).await
    };
    match state.await {
        Ok(state) => BrokerHeartbeatResponse::default()
            .with_is_caught_up(state.is_caught_up)
            .with_is_fenced(state.is_fenced)
            .with_should_shut_down(state.should_stop),
        Err(e) => BrokerHeartbeatResponse::default().with_error_code(e.code.code()),
    }
}
