//! Whether the brokers and the controllers of a cluster answer. Metadata cannot tell: without a quorum, it stays as it
//! was.

use std::time::Duration;

use futures_util::future::join_all;
use kt_client::admin::{Admin, DescribeClusterOptions, NodeInfo, QuorumInfo};
use kt_client::{ApiError, wording};
use kt_formats::boxed;

/// How long a healthy node needs at most to answer these questions.
pub const ANSWER_LIMIT: Duration = Duration::from_secs(3);
/// A controller that has not fetched for this long is down. They fetch twice a second.
const SILENT_CONTROLLER_MS: i64 = 10_000;

/// [`ANSWER_LIMIT`] for a cluster at the distance of this one.
#[doc(hidden)]
pub fn answer_limit(admin: &Admin) -> Duration {
    ANSWER_LIMIT + admin.time_to_connect()
}

/// How many lookups to have in flight. Each takes memory, but at a distance, round trips matter more.
pub(crate) fn lookups_at_once(admin: &Admin, if_near: usize) -> usize {
    if admin.is_near() { if_near } else { if_near * 10 }
}

/// The state of the controllers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Quorum {
    /// The cluster uses ZooKeeper, or does not tell this user.
    #[default]
    Unknown,
    Led {
        leader: i32,
        /// The voters that do not follow it.
        silent: Vec<i32>,
    },
    /// No controller is active, so nothing about the cluster can change.
    Lost,
}

/// Asks for the quorum, as long as the client's timeout allows.
#[boxed]
pub async fn quorum(admin: &Admin) -> Quorum {
    quorum_with_voters(admin).await.0
}

/// Like [`quorum`], with the ids of its voters.
pub(crate) async fn quorum_with_voters(admin: &Admin) -> (Quorum, Vec<i32>) {
    match admin.describe_metadata_quorum().await {
        Ok(info) if info.leader_id >= 0 => {
            let quorum = Quorum::Led {
                leader: info.leader_id,
                silent: silent_voters(&info),
            };
            (quorum, info.voters.iter().map(|voter| voter.replica_id).collect())
        }
        Err(e) if admin.tolerates(&e) || !e.is_retriable() => (Quorum::Unknown, Vec::new()),
        _ => (Quorum::Lost, Vec::new()),
    }
}

fn silent_voters(info: &QuorumInfo) -> Vec<i32> {
    // The leader's own time, because the clock of this machine may differ. Kafka 3.3 has none.
    let leader = info.voters.iter().find(|v| v.replica_id == info.leader_id);
    let Some(now_ms) = leader.and_then(|v| v.last_fetch_timestamp) else {
        return Vec::new();
    };
    let is_silent = |ms: Option<i64>| ms.is_none_or(|ms| now_ms - ms > SILENT_CONTROLLER_MS);
    let silent = info.voters.iter().filter(|v| is_silent(v.last_fetch_timestamp));
    silent.map(|v| v.replica_id).collect()
}

/// Asks each broker once. Returns those that do not answer, and why.
#[boxed]
pub async fn silent_brokers(admin: &Admin, brokers: &[NodeInfo]) -> Vec<(NodeInfo, String)> {
    let ask = |node: &NodeInfo| {
        let node = node.clone();
        async move {
            // Unlike a Metadata request, this one is pipelined with the check of a new connection.
            let error = presence(&admin.at_broker(node.id))
                .await
                .err()
                .filter(|e| !e.is_refusal())?;
            Some((node, wording::obstacle(&error)))
        }
    };
    join_all(brokers.iter().map(ask)).await.into_iter().flatten().collect()
}

/// The id of a cluster. It is asked for each time, so an answer shows that a broker is there.
///
/// # Errors
/// No broker answers.
#[boxed]
pub async fn presence(admin: &Admin) -> Result<Option<String>, ApiError> {
    Ok(admin
        .describe_cluster(DescribeClusterOptions::default())
        .await?
        .cluster_id)
}
