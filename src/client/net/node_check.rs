//! Checks that a connection has reached the cluster and the node that the metadata advertises at its address
//! (KIP-1242).
//!
//! A wrong port forward or a reused address leads to another broker, and that broker responds without an error. It
//! would list the wrong groups, or delete a topic of the wrong cluster.
//!
//! The check follows authentication, because brokers reveal nothing about themselves before it.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::describe_configs_request::DescribeConfigsResource;
use kt_formats::wire::messages::{ApiVersionsRequest, DescribeConfigsRequest};
use kt_formats::wire::protocol::StrBytes;
use parking_lot::Mutex;

use super::conn::{Conn, Timeouts, api_versions_request};
use super::view::{NodeInfo, View};
use crate::admin::ResourceType;
use crate::error::ApiError;

/// The version of ApiVersions in which a client names the cluster and the node that it expects.
const FIRST_WITH_NODE_ID: i16 = 5;
/// Metadata lists a dead broker for 9 seconds by default, and another broker may take its address meanwhile.
const STALE_METADATA_TIME: Duration = Duration::from_secs(10);

/// The cluster and node that a connection has reached, or is expected to reach.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct NodeIdentity {
    pub cluster_id: String,
    /// `None` stands for any node of the cluster.
    pub node_id: Option<i32>,
}

impl NodeIdentity {
    fn satisfies(&self, expected: &Self) -> bool {
        let is_right_node = expected.node_id.is_none() || self.node_id == expected.node_id;

        self.cluster_id == expected.cluster_id && is_right_node
    }
}

/// What a connection has reached in place of the expected node.
#[derive(Debug, thiserror::Error)]
pub(super) enum Mismatch {
    #[error("another cluster ({found}, not {expected})")]
    Cluster { expected: String, found: String },
    #[error("another broker")]
    Node,
}

/// The check of one connection.
pub(super) struct NodeCheck<'a> {
    pub conn: &'a Conn,
    pub expected: &'a NodeIdentity,
    pub is_controller: bool,
    /// Whether the connection goes through a tunnel, an address map or a local port.
    pub is_forwarded: bool,
    pub timeouts: Timeouts,
}

impl NodeCheck<'_> {
    /// Returns `None` if the connection has reached the expected node. Sends no request if the connection has passed
    /// this check before.
    pub async fn find_mismatch(&self) -> Result<Option<Mismatch>, ApiError> {
        let mut reached = self.conn.reached.lock().await;
        if reached.as_ref().is_some_and(|reached| reached.satisfies(self.expected)) {
            return Ok(None);
        }

        // A broker that supports KIP-1242 checks both ids itself. With an older one, the node id is checked only on a
        // forwarded connection. In all other cases, the cluster id has to be enough.
        let supports_check = self.conn.version_of::<ApiVersionsRequest>().unwrap_or(0) >= FIRST_WITH_NODE_ID;
        let mismatch = match self.expected.node_id {
            Some(node_id) if supports_check => self.check_by_api_versions(node_id).await?,
            Some(node_id) if self.is_forwarded => {
                let (cluster_check, node_check) =
                    tokio::join!(self.check_cluster_id(), self.check_by_broker_config(node_id));
                let cluster_mismatch = cluster_check?;
                let node_mismatch = node_check?;
                cluster_mismatch.or(node_mismatch)
            }
            Some(_) | None => self.check_cluster_id().await?,
        };

        if mismatch.is_none() {
            *reached = Some(self.expected.clone());
        }
        Ok(mismatch)
    }

    /// Has the broker itself compare the expected cluster id and node id with its own.
    async fn check_by_api_versions(&self, node_id: i32) -> Result<Option<Mismatch>, ApiError> {
        let request = api_versions_request()
            .with_cluster_id(Some(StrBytes::from_string(self.expected.cluster_id.clone())))
            .with_node_id(node_id);
        let response = self
            .conn
            .call_within(&request, FIRST_WITH_NODE_ID, self.timeouts)
            .await?;

        match ErrorCode::from(response.error_code) {
            ErrorCode::NONE => Ok(None),
            // The error does not say which of the two ids differs.
            ErrorCode::REBOOTSTRAP_REQUIRED => {
                let cluster_mismatch = self.check_cluster_id().await.unwrap_or(None);
                Ok(Some(cluster_mismatch.unwrap_or(Mismatch::Node)))
            }
            // A gateway may allow only one ApiVersions request on a connection.
            _ => self.check_cluster_id().await,
        }
    }

    /// Compares only the cluster id, because metadata does not say which node has sent it.
    async fn check_cluster_id(&self) -> Result<Option<Mismatch>, ApiError> {
        let view = View::fetch(self.conn, self.is_controller, self.timeouts).await?;
        let other_id = view.cluster_id.filter(|id| *id != self.expected.cluster_id);

        Ok(other_id.map(|found| Mismatch::Cluster {
            expected: self.expected.cluster_id.clone(),
            found,
        }))
    }

    /// Checks the node id of a broker that is too old for [`Self::check_by_api_versions`]. This works because a broker
    /// refuses to describe another broker's configuration.
    ///
    /// The request needs a permission, and a denial shows up in audit logs. It is therefore only sent on forwarded
    /// connections, where an address is likely to be wrong.
    async fn check_by_broker_config(&self, node_id: i32) -> Result<Option<Mismatch>, ApiError> {
        let Ok(version) = self.conn.version_of::<DescribeConfigsRequest>() else {
            return Ok(None);
        };

        let resource = DescribeConfigsResource::default()
            .with_resource_type(ResourceType::Broker as i8)
            .with_resource_name(StrBytes::from_string(node_id.to_string()))
            .with_configuration_keys(Some(vec![StrBytes::from_static_str("broker.id")]));
        let request = DescribeConfigsRequest::default().with_resources(vec![resource]);
        let response = self.conn.call_within(&request, version, self.timeouts).await?;

        // Only the message identifies a wrong broker. The error code is INVALID_REQUEST, which hosted services also use
        // to hide their brokers' configuration.
        let mut messages = response
            .results
            .iter()
            .filter_map(|result| result.error_message.as_ref());
        let is_other_node = messages.any(|message| message.starts_with("Unexpected broker id"));
        Ok(is_other_node.then_some(Mismatch::Node))
    }
}

/// Whether a node's address has ever passed the check.
#[derive(Debug)]
enum History {
    Matched,
    NeverMatched { since: Instant },
}

/// Distinguishes a broker that is moving, which is worth waiting for, from an address that has never been right.
#[derive(Debug, Default)]
pub(super) struct Mismatches {
    /// The key is a node's id in the metadata, and the identity that was expected at its address.
    histories: Mutex<HashMap<(i32, NodeIdentity), History>>,
}

impl Mismatches {
    pub fn note_match(&self, node: &NodeInfo, expected: NodeIdentity) {
        self.histories.lock().insert((node.id, expected), History::Matched);
    }

    /// Returns the error for a mismatch. It is retriable while newer metadata may resolve the mismatch, and final once
    /// an address that never matched has been wrong for [`STALE_METADATA_TIME`].
    pub fn error(&self, node: &NodeInfo, expected: NodeIdentity, mismatch: &Mismatch) -> ApiError {
        let text = format!(
            "broker {} advertises {}, but that address leads to {mismatch}; check advertised.listeners, port forwards \
             and --map",
            node.id,
            node.address()
        );

        let mut histories = self.histories.lock();
        let new_history = History::NeverMatched { since: Instant::now() };
        match histories.entry((node.id, expected)).or_insert(new_history) {
            History::NeverMatched { since } if since.elapsed() >= STALE_METADATA_TIME => ApiError::config(text),
            History::NeverMatched { .. } | History::Matched => ApiError::disconnected(text),
        }
    }
}
