//! The list of a cluster's nodes, as one node reports it (Kafka: `Node`, `Cluster`). Topics and their leaders are in
//! `net::metadata`.

use std::collections::BTreeMap;

use kt_formats::wire::messages::describe_cluster_response::DescribeClusterBroker;
use kt_formats::wire::messages::metadata_response::MetadataResponseBroker;
use kt_formats::wire::messages::{DescribeClusterRequest, MetadataRequest, MetadataResponse};

use crate::config::Address;
use crate::error::ApiError;
use crate::net::conn::{ApiRange, Conn, Timeouts};
use crate::net::metadata::TopicScope;
use crate::too_old;

/// Makes DescribeCluster list the controllers in place of the brokers.
const CONTROLLER_ENDPOINT_TYPE: i8 = 2;

/// A broker or controller (Kafka: `org.apache.kafka.common.Node`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeInfo {
    pub id: i32,
    pub host: String,
    pub port: u16,
    pub rack: Option<String>,
    pub is_fenced: bool,
}

impl NodeInfo {
    pub(crate) fn from_metadata(broker: &MetadataResponseBroker) -> Self {
        let rack = broker.rack.as_ref().map(|rack| rack.to_string());
        let port = u16::try_from(broker.port).unwrap_or(0);
        NodeInfo {
            id: broker.node_id.0,
            host: broker.host.to_string(),
            port,
            rack,
            is_fenced: false,
        }
    }

    pub(crate) fn from_describe_cluster(broker: &DescribeClusterBroker) -> Self {
        let rack = broker.rack.as_ref().map(|rack| rack.to_string());
        let port = u16::try_from(broker.port).unwrap_or(0);
        NodeInfo {
            id: broker.broker_id.0,
            host: broker.host.to_string(),
            port,
            rack,
            is_fenced: broker.is_fenced,
        }
    }

    pub fn address(&self) -> Address {
        Address {
            host: self.host.clone(),
            port: self.port,
        }
    }
}

/// `host:port (id: 1 rack: null isFenced: false)`, as Kafka prints nodes.
impl std::fmt::Display for NodeInfo {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let rack = self.rack.as_deref().unwrap_or("null");
        write!(
            f,
            "{}:{} (id: {} rack: {} isFenced: {})",
            self.host, self.port, self.id, rack, self.is_fenced
        )
    }
}

/// The cluster's id and nodes, as of one metadata response.
#[derive(Clone, Debug, Default)]
pub struct View {
    pub cluster_id: Option<String>,
    pub controller_id: Option<i32>,
    pub nodes: BTreeMap<i32, NodeInfo>,
}

impl View {
    /// Requests the list of brokers from a node, or the list of controllers if `controllers` is set.
    pub(crate) async fn fetch(conn: &Conn, controllers: bool, timeouts: Timeouts) -> Result<Self, ApiError> {
        if controllers {
            return Self::fetch_controllers(conn, timeouts).await;
        }

        let version = conn.version_of::<MetadataRequest>()?;
        // `NamedOrNew` lets the broker create the named topics. With an empty list, it only requests the brokers.
        let request = TopicScope::NamedOrNew(&[]).request(version);
        Ok(Self::of(&conn.call_within(&request, version, timeouts).await?))
    }

    pub(crate) fn of(response: &MetadataResponse) -> Self {
        let nodes = response.brokers.iter().map(NodeInfo::from_metadata);
        Self {
            cluster_id: response.cluster_id.as_ref().map(|id| id.to_string()),
            controller_id: Some(response.controller_id.0).filter(|&id| id >= 0),
            nodes: nodes.map(|node| (node.id, node)).collect(),
        }
    }

    async fn fetch_controllers(conn: &Conn, timeouts: Timeouts) -> Result<Self, ApiError> {
        let has_endpoint_type = |version| version >= 1;
        let explain = |e| too_old::explain(e, conn, ApiRange::of::<DescribeClusterRequest>(), &has_endpoint_type);

        let version = conn.version_of::<DescribeClusterRequest>().map_err(explain)?;
        let request = DescribeClusterRequest::default().with_endpoint_type(CONTROLLER_ENDPOINT_TYPE);
        let response = conn.call_within(&request, version, timeouts).await.map_err(explain)?;
        ApiError::check(response.error_code, response.error_message.as_deref())?;

        let nodes = response.brokers.iter().map(NodeInfo::from_describe_cluster);
        Ok(View {
            cluster_id: Some(response.cluster_id.to_string()),
            controller_id: Some(response.controller_id.0).filter(|&id| id >= 0),
            nodes: nodes.map(|node| (node.id, node)).collect(),
        })
    }

    /// Returns the node with this id, or a placeholder without an address (like Kafka's `Node.noNode`) if it is down.
    pub fn node_or_placeholder(&self, id: i32) -> NodeInfo {
        let unknown = || NodeInfo {
            id,
            host: String::new(),
            port: 0,
            rack: None,
            is_fenced: false,
        };
        self.nodes.get(&id).cloned().unwrap_or_else(unknown)
    }
}
