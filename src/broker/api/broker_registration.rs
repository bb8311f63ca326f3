//! BrokerRegistration (62), v0-4. A broker announces itself to the active controller (KIP-631).

use kt_formats::wire::messages::{BrokerRegistrationRequest, BrokerRegistrationResponse};

use crate::api::request::{Operation, RequestContext, Resource};
use crate::metadata::record::{EndPoint, RegisterBroker};
use kt_formats::wire::ErrorCode;

pub async fn handle(cx: &RequestContext, req: BrokerRegistrationRequest) -> BrokerRegistrationResponse {
    let registered = async {
        cx.authorize(Operation::ClusterAction, Resource::Cluster)?;
        if req.cluster_id.as_str() != cx.node.quorum().cluster_id() {
            return Err(ErrorCode::INCONSISTENT_CLUSTER_ID.into());
        }
        let end_point = |l: &kt_formats::wire::messages::broker_registration_request::Listener| EndPoint {
            name: l.name.to_string(),
            host: l.host.to_string(),
            port: l.port,
            security_protocol: l.security_protocol,
        };
        let features = req
            .features
            .iter()
            .map(|f| (f.name.to_string(), f.min_supported_version, f.max_supported_version));
        let broker = RegisterBroker {
            broker_id: req.broker_id.0,
            incarnation_id: req.incarnation_id,
            broker_epoch: -1,
            end_points: req.listeners.iter().map(end_point).collect(),
            features: features.collect(),
            rack: req.rack.as_ref().map(ToString::to_string),
            fenced: true,
            in_controlled_shutdown: false,
            log_dirs: req.log_dirs.clone(),
            // The broker's first heartbeat names them.
            cordoned_log_dirs: Vec::new(),
        };
        let controller = cx.node.controller();
        controller.register_broker(broker, req.previous_broker_epoch).await
    };
    match registered.await {
        Ok(epoch) => BrokerRegistrationResponse::default().with_broker_epoch(epoch),
        Err(e) => {
            cx.node
                .debug(|| format!("broker {} was not registered: {}", req.broker_id.0, e.text()));
            BrokerRegistrationResponse::default()
                .with_error_code(e.code.code())
                .with_broker_epoch(-1)
        }
    }
}
