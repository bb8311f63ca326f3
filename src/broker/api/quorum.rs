//! Helpers for the APIs of the quorum.

use kt_formats::wire::messages::TopicName;

use super::shared::topic_name;
use crate::api::request::{Operation, RequestContext, Resource};
use crate::metadata::names::CLUSTER_METADATA;
use kt_formats::wire::ErrorCode;

pub fn metadata_topic() -> TopicName {
    topic_name(CLUSTER_METADATA)
}

/// Checks that a request comes from a node of this cluster.
///
/// # Errors
/// CLUSTER_AUTHORIZATION_FAILED, INCONSISTENT_CLUSTER_ID.
pub fn check(cx: &RequestContext, cluster_id: Option<&str>) -> Result<(), ErrorCode> {
    cx.authorize(Operation::ClusterAction, Resource::Cluster)
        .map_err(|denied| denied.code)?;
    match cluster_id {
        Some(id) if id != cx.node.quorum().cluster_id() => Err(ErrorCode::INCONSISTENT_CLUSTER_ID),
        _ => Ok(()),
    }
}
