//! What a node with new directories must find out before it starts: the id of its cluster, and whether it is a cluster of
//! its own. Kafka leaves this to `kafka-storage.sh format`.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use kt_formats::internal_topic::uuid_text;
use kt_formats::wire::messages::DescribeClusterRequest;
use tokio::time::Instant;

use super::member::BoundNode;
use crate::config::{BrokerConfig, Endpoint, key};
use crate::link::{Dialer, Faults, Link, Peer};
use crate::metadata::topics::new_topic_id;
use crate::node::log::Log;
use crate::node::{NodeOptions, Roles};

/// How long a controller may take to answer, and how long to wait before asking again.
const ASK_TIMEOUT: Duration = Duration::from_secs(1);
const RETRY: Duration = Duration::from_millis(50);

/// The endpoint type of controllers in DescribeCluster.
const CONTROLLERS: i8 = 2;

/// Whether `controller.quorum.bootstrap.servers` names only this controller.
pub(super) fn is_sole_controller(config: &BrokerConfig, endpoint: Option<&Endpoint>) -> bool {
    let is_me = |(host, port): (String, u16)| {
        let is_same_host = |e: &Endpoint| host == e.host || ["localhost", "127.0.0.1", "::1"].contains(&host.as_str());
        endpoint.is_some_and(|e| e.port == port && is_same_host(e))
    };
    Roles::of(config).is_controller && config.quorum_bootstrap_servers().into_iter().all(is_me)
}

/// Returns the id for nodes whose directories are new. Nodes that are started one by one, but with the same
/// `controller.quorum.voters`, arrive at the same id. Others get it from a controller.
///
/// # Errors
/// No controller answers within `initial.broker.registration.timeout.ms`.
pub(super) async fn cluster_id(bound: &[BoundNode], faults: &Arc<Faults>, options: NodeOptions) -> io::Result<String> {
    let random = || uuid_text(new_topic_id().as_bytes());
    let [only] = bound else {
        check_one_cluster(bound)?;
        return Ok(random());
    };
    let (config, voters) = (only.config(), only.static_voters());
    if only.is_formatted() {
        return Ok(String::new());
    }
    if Roles::of(config).is_controller {
        if voters.len() > 1 {
            let digest = ring::digest::digest(&ring::digest::SHA256, voters.join(",").as_bytes());
            return Ok(uuid_text(digest.as_ref().first_chunk().unwrap_or(&[0; 16])));
        }
        if voters.len() == 1 || is_sole_controller(config, only.controller_endpoint()) {
            return Ok(random());
        }
    }
    ask(config, faults, options).await
}

/// Checks that the nodes of one process are all new, or all of one cluster. An empty node could become the leader of
/// partitions that it led last, and the others would then drop their records.
fn check_one_cluster(bound: &[BoundNode]) -> io::Result<()> {
    let Some((first_dir, id)) = bound.iter().find_map(BoundNode::stored_cluster_id) else {
        return Ok(());
    };
    for node in bound {
        let why = match node.stored_cluster_id() {
            Some((dir, other)) if other != id => format!("{dir} belongs to cluster {other}, but {first_dir} to {id}"),
            None if !node.is_formatted() => {
                let (node, dirs) = (node.config().node_id(), node.config().log_dirs().join(","));
                format!("the data of node {node} is missing from {dirs}, but {first_dir} has that of its cluster")
            }
            _ => continue,
        };
        return Err(super::invalid(format!(
            "{why}. Restore the node's directory, or start in another one"
        )));
    }
    Ok(())
}

async fn ask(config: &BrokerConfig, faults: &Arc<Faults>, options: NodeOptions) -> io::Result<String> {
    let voters = config.quorum_voters().map_err(super::invalid)?;
    let voters = voters.into_iter().flat_map(|v| v.endpoints).map(|e| (e.host, e.port));
    let servers = voters.chain(config.quorum_bootstrap_servers());
    let servers: Vec<Peer> = servers.map(|address| Peer::controller(config, -1, address)).collect();
    let dialer = Dialer::new("kt-new-node").with_security(config);
    let link = Link::new(config.node_id(), dialer, faults.clone());
    let request = DescribeClusterRequest::default().with_endpoint_type(CONTROLLERS);
    let limit = u64::try_from(config.i64(key!("initial.broker.registration.timeout.ms"))).unwrap_or(0);
    let deadline = Instant::now() + Duration::from_millis(limit);
    let mut why = "controller.quorum.bootstrap.servers is not set".to_owned();
    let broker = config.node_id();
    let mut log = Some(Log { broker, options });
    loop {
        for server in &servers {
            match link.call(server, &request, ASK_TIMEOUT).await {
                Ok(answer) if !answer.cluster_id.is_empty() => return Ok(answer.cluster_id.to_string()),
                Ok(answer) => why = answer.error_message.unwrap_or_default().to_string(),
                Err(e) => why = format!("{}:{}: {e}", server.host, server.port),
            }
        }
        if Instant::now() >= deadline || servers.is_empty() {
            return Err(io::Error::other(format!(
                "the directories are new, and no controller reports which cluster they belong to ({why}). Start the \
                 controllers first, or format the directories with kafka-storage.sh"
            )));
        }
        if let Some(log) = log.take() {
            let addresses: Vec<String> = servers.iter().map(|s| format!("{}:{}", s.host, s.port)).collect();
            log.warn(&format!(
                "waiting for a controller: no response from {}",
                addresses.join(", ")
            ));
        }
        tokio::time::sleep(RETRY).await;
    }
}
