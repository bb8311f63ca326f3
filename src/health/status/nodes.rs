//! The first step of a status: finds out which brokers respond, whether there is a controller, and which disks and
//! partitions are offline.

use std::collections::BTreeSet;

use futures_util::TryFutureExt;
use futures_util::future::join_all;
use kt_client::admin::{Admin, DescribeClusterOptions, NodeInfo, TopicDescription};
use kt_client::{ApiError, wording};
use kt_common::liveness::{self, Quorum};
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};

use super::{Status, Timeouts, disks};

/// Topics are described in chunks of this size, because all descriptions of a large cluster would take much memory.
const TOPICS_AT_ONCE: usize = 1000;

/// Returns a status with the brokers, controller, disks and offline partitions, which later steps complete. Also
/// returns the partitions whose leaders respond.
///
/// `cached_brokers` has the brokers of the cached metadata. They are pinged while the current metadata is fetched.
/// `on_metadata` gets all partitions that have a leader as soon as that metadata arrives, before the pings have ended.
pub(super) async fn check(
    admin: &Admin,
    cached_brokers: &[NodeInfo],
    timeouts: Timeouts,
    on_metadata: impl FnOnce(Vec<TopicPartition>),
) -> Result<(Status, Vec<TopicPartition>), ApiError> {
    // These checks get separate connections. They count a timeout as a fault, so they must not wait behind large
    // responses, and a broker handles the requests of a connection in order. The quorum gets its own, because that
    // request blocks its connection while there is no controller.
    let ping_admin = admin.with_separate_connections().with_timeout(timeouts.ping);
    let quorum_admin = admin.with_separate_connections().with_timeout(timeouts.ping);

    let describing = describe(admin).inspect_ok(|(_, leaders)| on_metadata(partitions(leaders)));
    let (described, mut silent_brokers, (mut quorum, mut voters)) = tokio::join!(
        describing,
        liveness::silent_brokers(&ping_admin, cached_brokers),
        liveness::quorum_with_voters(&quorum_admin)
    );
    let (mut status, mut leaders) = described?;

    // The cached list of brokers was outdated, so the current brokers are checked.
    if status.brokers != cached_brokers {
        silent_brokers = liveness::silent_brokers(&ping_admin, &status.brokers).await;
    }
    status.silent_brokers = silent_brokers;
    let responding = status.responding_brokers();

    if let Some(timeout) = timeouts.disks {
        let disk_admin = ping_admin.with_timeout(timeout);
        (status.disks, status.evidence.cordoned_brokers) = disks::describe_with_cordons(&disk_admin, &responding).await;

        // Managed clusters refuse to show their disks, which is no problem. So only a retriable error is reported.
        let disk_error = status.disks.error.clone().filter(ApiError::is_retriable);
        status.unknown.extend(disk_error.map(|e| ("disks", e)));
    }

    // The quorum also looks lost if the request for it has gone to a broker that does not respond. So it is requested
    // once more.
    if quorum == Quorum::Lost && !status.silent_brokers.is_empty() {
        (quorum, voters) = liveness::quorum_with_voters(&ping_admin).await;
    }

    status.quorum = quorum;
    status.evidence.controllers = voters;

    // The quorum knows the active controller. If the quorum is unknown, the one that the metadata names is kept.
    match status.quorum {
        Quorum::Led { leader, .. } => status.controller = Some(leader),
        Quorum::Lost => status.controller = None,
        Quorum::Unknown => {}
    }

    leaders.retain(|(_, leader)| responding.contains(leader));
    Ok((status, partitions(&leaders)))
}

fn partitions(leaders: &[(TopicPartition, i32)]) -> Vec<TopicPartition> {
    leaders.iter().map(|(partition, _)| partition.clone()).collect()
}

/// Adds the brokers that turn new clients away, as at `max.connections.per.ip`. A service that keeps its connections
/// would not notice.
#[boxed]
pub async fn check_new_connections(admin: &Admin, status: &mut Status) {
    let limit = Timeouts::new(admin, None).ping;
    let responding = status.responding_brokers();

    let brokers = status.brokers.iter().filter(|node| responding.contains(&node.id));
    let attempts = brokers.cloned().map(|node| async move {
        // Only a failed connection or authentication counts. The broker has just responded, so a slow handshake is no
        // outage, and a broker that refuses a request has accepted the connection.
        match tokio::time::timeout(limit, admin.try_new_connection(node.id)).await {
            Ok(Err(e)) if !e.is_refusal() => Some((node, wording::obstacle(&e))),
            Ok(_) | Err(_) => None,
        }
    });

    let failures = join_all(attempts).await;
    status.silent_brokers.extend(failures.into_iter().flatten());
}

/// Returns a status with what the metadata says about brokers and topics, and the leader of each partition.
async fn describe(admin: &Admin) -> Result<(Status, Vec<(TopicPartition, i32)>), ApiError> {
    let (cluster, topics) = tokio::try_join!(
        admin.describe_cluster(DescribeClusterOptions::default()),
        admin.list_topics(true)
    )?;

    let live = cluster.nodes.iter().map(|node| node.id).collect();
    let mut status = Status {
        cluster_id: cluster.cluster_id,
        controller: cluster.controller.map(|node| node.id),
        brokers: cluster.nodes,
        ..Status::default()
    };

    let names: Vec<String> = topics.into_iter().map(|topic| topic.name).collect();
    let mut leaders = Vec::new();
    for chunk in names.chunks(TOPICS_AT_ONCE) {
        let topics = describe_existing(admin, chunk).await?;
        status.add_topics(&topics, &live);
        leaders.extend(topics.iter().flat_map(partition_leaders));
    }
    Ok((status, leaders))
}

fn partition_leaders(topic: &TopicDescription) -> impl Iterator<Item = (TopicPartition, i32)> {
    let name = std::sync::Arc::<str>::from(topic.name.as_str());
    topic.partitions.iter().filter_map(move |partition| {
        let leader = partition.leader.as_ref()?;
        Some((TopicPartition::new(name.clone(), partition.partition), leader.id))
    })
}

async fn describe_existing(admin: &Admin, names: &[String]) -> Result<Vec<TopicDescription>, ApiError> {
    let described = admin.describe_topics(names, false).await.into_iter();
    // A topic may have been deleted since it was listed.
    let is_deleted = |e: &ApiError| e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
    described
        .map(|(_, topic)| topic)
        .filter(|topic| !topic.as_ref().is_err_and(is_deleted))
        .collect()
}

impl Status {
    fn add_topics(&mut self, topics: &[TopicDescription], live: &BTreeSet<i32>) {
        // This is called for each chunk of topics, so the brokers that earlier chunks have found missing are kept.
        let mut missing: BTreeSet<i32> = self.missing_brokers.drain(..).collect();
        self.topics += topics.len();
        for topic in topics {
            self.evidence.add_topic(topic);
            for partition in &topic.partitions {
                self.partitions += 1;
                missing.extend(
                    partition
                        .replicas
                        .iter()
                        .map(|node| node.id)
                        .filter(|id| !live.contains(id)),
                );
                if partition.leader.is_none() {
                    self.offline
                        .push(TopicPartition::new(topic.name.as_str(), partition.partition));
                }
            }
        }
        self.missing_brokers = missing.into_iter().collect();
    }
}
