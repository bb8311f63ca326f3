//! DescribeCluster (60), v0-2. Returns the cluster's id, its brokers or controllers, and the active controller (KIP-700).
//! Later versions add the endpoint type (KIP-919) and fenced brokers (KIP-1073).

use kt_formats::wire::messages::describe_cluster_response::DescribeClusterBroker;
use kt_formats::wire::messages::{BrokerId, DescribeClusterRequest, DescribeClusterResponse};

use super::shared::text;
use crate::api::request::{Operation, RequestContext, Resource};
use crate::metadata::RequestError;
use crate::metadata::record::EndPoint;
use kt_formats::wire::ErrorCode;

/// The kinds of endpoints: their codes and names.
const BROKER: (i8, &str) = (1, "BROKER");
const CONTROLLER: (i8, &str) = (2, "CONTROLLER");

pub async fn handle(cx: &RequestContext, req: DescribeClusterRequest) -> DescribeClusterResponse {
    let own = if cx.connection.is_controller {
        CONTROLLER
    } else {
        BROKER
    };
    let answer = DescribeClusterResponse::default().with_endpoint_type(own.0);
    if let Err(e) = check(cx, own, req.endpoint_type) {
        return answer
            .with_error_code(e.code.code())
            .with_error_message(Some(text(&e.text())));
    }
    let answer = answer.with_cluster_id(text(cx.node.quorum().cluster_id()));
    let answer = match own == CONTROLLER {
        true => controllers(cx, answer),
        false => brokers(cx, answer, req.include_fenced_brokers),
    };
    if req.include_cluster_authorized_operations {
        return answer.with_cluster_authorized_operations(cx.cluster_authorized_operations());
    }
    answer
}

/// Checks that the client has found the kind of node that it is looking for.
fn check(cx: &RequestContext, own: (i8, &str), wanted: i8) -> Result<(), RequestError> {
    if cx.connection.is_controller {
        cx.authorize(Operation::Alter, Resource::Cluster)?;
    }
    let Some(wanted) = [BROKER, CONTROLLER].into_iter().find(|kind| kind.0 == wanted) else {
        let why = format!("Unsupported endpoint type {wanted}");
        return Err(RequestError::new(ErrorCode::UNSUPPORTED_ENDPOINT_TYPE, why));
    };
    if wanted == own {
        return Ok(());
    }
    let why = format!(
        "The request was sent to an endpoint of type {}, but we wanted an endpoint of type {}",
        own.1, wanted.1
    );
    Err(RequestError::new(ErrorCode::MISMATCHED_ENDPOINT_TYPE, why))
}

fn row(id: i32, endpoint: &EndPoint) -> DescribeClusterBroker {
    DescribeClusterBroker::default()
        .with_broker_id(BrokerId(id))
        .with_host(text(&endpoint.host))
        .with_port(i32::from(endpoint.port))
}

fn brokers(cx: &RequestContext, answer: DescribeClusterResponse, with_fenced: bool) -> DescribeClusterResponse {
    let image = cx.image();
    let included = image.brokers.values().filter(|b| with_fenced || !b.fenced);
    let rows = included.filter_map(|b| {
        let row = row(b.id, b.listener(&cx.connection.listener)?);
        Some(row.with_rack(b.rack.as_deref().map(text)).with_is_fenced(b.fenced))
    });
    answer
        .with_controller_id(BrokerId(cx.node.id()))
        .with_brokers(rows.collect())
}

/// The controllers that have registered, and the one that leads the quorum.
fn controllers(cx: &RequestContext, answer: DescribeClusterResponse) -> DescribeClusterResponse {
    let image = cx.image();
    let rows = image.controllers.values().filter_map(|c| {
        let mut endpoints = c.end_points.iter();
        let endpoint = endpoints.find(|e| e.name.eq_ignore_ascii_case(&cx.connection.listener))?;
        Some(row(c.controller_id, endpoint))
    });
    let rows: Vec<_> = rows.collect();
    let leader = cx.node.quorum().status().leader_id;
    let leader = leader.filter(|id| rows.iter().any(|row| row.broker_id.0 == *id));
    answer
        .with_controller_id(BrokerId(leader.unwrap_or(-1)))
        .with_brokers(rows)
}
