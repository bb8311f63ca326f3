//! Checks whether the brokers and the controllers of a cluster respond.
//!
//! The metadata cannot show that: without a controller quorum, it keeps listing brokers that are down.

use std::time::Duration;

use futures_util::future::join_all;
use kt_client::admin::{Admin, DescribeClusterOptions, NodeInfo, QuorumInfo};
use kt_client::{ApiError, wording};
use kt_formats::boxed;

/// The longest time that a healthy node needs to respond to these checks.
pub const ANSWER_LIMIT: Duration = Duration::from_secs(3);
/// A controller that has not fetched for this long is down. Controllers fetch twice a second.
const SILENT_CONTROLLER_MS: i64 = 10_000;

/// [`ANSWER_LIMIT`], plus the time that it takes to connect to this cluster.
pub fn answer_limit(admin: &Admin) -> Duration {
    ANSWER_LIMIT + admin.time_to_connect()
}

/// Returns how many lookups to keep in flight: `if_near` if the cluster responds as fast as within a data center, and
/// otherwise ten times as many. Each lookup takes memory, but with high latency, round trips matter more.
pub fn lookups_at_once(admin: &Admin, if_near: usize) -> usize {
    if admin.is_near() { if_near } else { if_near * 10 }
}

/// The state of the controllers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Quorum {
    /// The cluster uses ZooKeeper, or does not describe its quorum to this user.
    #[default]
    Unknown,
    Led {
        leader: i32,
        /// The voters that have stopped fetching from the leader.
        silent: Vec<i32>,
    },
    /// No controller is active, so nothing about the cluster can change.
    Lost,
}

/// Describes the quorum, and retries until the client's timeout.
#[boxed]
pub async fn quorum(admin: &Admin) -> Quorum {
    quorum_with_voters(admin).await.0
}

/// Like [`quorum`], with the ids of its voters.
pub async fn quorum_with_voters(admin: &Admin) -> (Quorum, Vec<i32>) {
    match admin.describe_metadata_quorum().await {
        Ok(info) if info.leader_id >= 0 => {
            let quorum = Quorum::Led {
                leader: info.leader_id,
                silent: silent_voters(&info),
            };
            (quorum, info.voters.iter().map(|voter| voter.replica_id).collect())
        }
        // The cluster is too old for the request (`tolerates`), or has refused it. Neither says anything about the
        // quorum.
        Err(e) if admin.tolerates(&e) || !e.is_retriable() => (Quorum::Unknown, Vec::new()),
        // The quorum has no leader, or the request kept failing with a retriable error.
        _ => (Quorum::Lost, Vec::new()),
    }
}

fn silent_voters(info: &QuorumInfo) -> Vec<i32> {
    // The leader's own timestamp serves as the current time, because this machine's clock may differ. Kafka 3.3 reports
    // no timestamps.
    let leader = info.voters.iter().find(|voter| voter.replica_id == info.leader_id);
    let Some(now_ms) = leader.and_then(|voter| voter.last_fetch_timestamp) else {
        return Vec::new();
    };

    let is_silent = |ms: Option<i64>| ms.is_none_or(|ms| now_ms - ms > SILENT_CONTROLLER_MS);
    let silent = info.voters.iter().filter(|voter| is_silent(voter.last_fetch_timestamp));
    silent.map(|voter| voter.replica_id).collect()
}

/// Sends one request to each broker. Returns the brokers that do not respond, each with the reason.
#[boxed]
pub async fn silent_brokers(admin: &Admin, brokers: &[NodeInfo]) -> Vec<(NodeInfo, String)> {
    let mut checks = Vec::new();
    for node in brokers {
        checks.push(check_broker(admin, node.clone()));
    }

    join_all(checks).await.into_iter().flatten().collect()
}

/// Returns the broker and the reason if it does not respond.
async fn check_broker(admin: &Admin, node: NodeInfo) -> Option<(NodeInfo, String)> {
    // `presence` sends DescribeCluster, which unlike Metadata is pipelined with the check of a new connection.
    let response = presence(&admin.at_broker(node.id)).await;

    match response {
        // A refusal is a response too, so it does not make a broker silent.
        Err(e) if !e.is_refusal() => Some((node, wording::obstacle(&e))),
        _ => None,
    }
}

/// Requests the cluster id. The id is never cached, so a result proves that a broker is up.
///
/// # Errors
/// No broker responds.
#[boxed]
pub async fn presence(admin: &Admin) -> Result<Option<String>, ApiError> {
    Ok(admin
        .describe_cluster(DescribeClusterOptions::default())
        .await?
        .cluster_id)
}
