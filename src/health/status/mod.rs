//! Gathers everything that `kt status` reports about a cluster. [`crate::findings`] then decides what is wrong.
//!
//! Independent requests are sent concurrently. A part that cannot be read is listed in [`Status::unknown`], and does
//! not fail the whole status. Once the cluster is known to be unhealthy, requests get a short timeout.
//!
//! `nodes` runs first and checks the brokers, the controllers and the partitions, with `disks`. `details`, `moves` and
//! `load` add to its result. `groups` and `hanging` (with `transactions`) run concurrently with them. `evidence` has
//! the facts that only the rules need, and `report` summarizes a status and renders it as JSON.

mod details;
pub mod disks;
pub mod evidence;
mod groups;
mod hanging;
mod load;
mod moves;
mod nodes;
pub mod report;
pub(crate) mod transactions;

use std::time::Duration;

use disks::Disks;
use evidence::Evidence;
use futures_util::future::try_join3;
use groups::Groups;
use kt_changes::reassign::stall::WatchTime;
use kt_client::admin::{Admin, NodeInfo};
use kt_client::{ApiError, ConnectConfig};
use kt_common::liveness::{self, Quorum};
use kt_common::visibility;
use kt_formats::TopicPartition;
use kt_formats::boxed;
pub use nodes::check_new_connections;
use tokio::sync::oneshot;

use crate::{broker_load, lag};

/// How long brokers may take to list their replicas. Some managed clusters never respond.
const DISKS_LIMIT: Duration = Duration::from_secs(5);

/// Transactions that run longer than this are hanging, as brokers abort them after at most 15 minutes by default.
pub(crate) const HANGING_MS: i64 = 15 * 60 * 1000;

/// The request timeout for a cluster that is known to be unhealthy, where some requests get no response.
const UNHEALTHY_TIMEOUT: Duration = Duration::from_secs(2);

/// The name in [`Status::unknown`] for the brokers' configs. Reading them needs DescribeConfigs.
pub const BROKER_CONFIGS: &str = "broker configs and throttles";
/// The name in [`Status::unknown`] for the topics' `min.insync.replicas`. Reading it needs DescribeConfigs.
pub const MIN_ISR: &str = "min.insync.replicas";

/// The name in [`Status::unknown`] for the complete list of topics. Reading it needs Describe on all topics.
pub(crate) const TOPICS: &str = "topics";

/// The state of a cluster.
#[derive(Debug, Default)]
pub struct Status {
    /// The bootstrap servers. `chosen_by` says where they were configured.
    pub servers: String,
    pub chosen_by: String,
    pub cluster_id: Option<String>,
    pub brokers: Vec<NodeInfo>,
    pub controller: Option<i32>,
    pub quorum: Quorum,
    /// Brokers that the cluster counts as running, but that do not respond, and why.
    pub silent_brokers: Vec<(NodeInfo, String)>,
    /// Brokers that should have replicas but are down.
    pub missing_brokers: Vec<i32>,
    pub topics: usize,
    pub partitions: usize,
    pub offline: Vec<TopicPartition>,
    pub under_replicated: Vec<TopicPartition>,
    /// Partitions that are moving.
    pub moving: Vec<TopicPartition>,
    /// Replication throttles: broker and configuration.
    pub throttles: Vec<(String, String)>,
    /// The groups whose lag is known, the furthest behind first.
    pub groups: Vec<GroupLag>,
    /// The full details of all groups, which `groups` summarizes. Those whose lag is unknown come first, and then the
    /// others in the order of `groups`.
    pub lags: Vec<lag::Group>,
    pub visibility: visibility::Visibility,
    pub disks: Disks,
    /// Transactions that run for too long: by transactional id, or by producer and partition if no coordinator knows
    /// them.
    pub hanging: Vec<String>,
    /// The health of Kafka Connect. The caller sets this if it knows any workers.
    pub connect: Option<kt_apply::connect::status::Health>,
    /// Parts that could not be determined, and why.
    pub unknown: Vec<(&'static str, ApiError)>,
    pub evidence: Evidence,
}

/// How far a group is behind.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupLag {
    pub group: String,
    pub state: String,
    pub lag: i64,
    /// The age of its oldest unread record.
    pub lag_ms: Option<i64>,
}

/// Reads the status of a cluster. `wait` replaces the short timeouts that keep an unhealthy cluster from delaying it.
///
/// # Errors
/// The cluster or its topics cannot be described. Other failures leave out a part of the status.
#[boxed]
pub async fn status(admin: &Admin, wait: Option<Duration>) -> Result<Status, ApiError> {
    gather(admin, wait, Groups::LagOnly).await
}

/// Like [`status`], with the checks that need further connections: the bootstrap servers, the commits of groups, and
/// JMX.
///
/// # Errors
/// See [`status`].
#[boxed]
pub async fn for_clients(admin: &Admin, connect: &ConnectConfig, wait: Option<Duration>) -> Result<Status, ApiError> {
    let mut status = gather_with_bootstrap_servers(admin, connect, wait, Groups::Progress(connect)).await?;
    moves::check_progress(admin, &mut status, WatchTime::Long).await;

    let loads = broker_load::read(&connect.props, &status.brokers, wait).await;
    load::add(&mut status, loads);
    Ok(status)
}

/// Like [`for_clients`], for services, which track the groups and JMX themselves.
///
/// # Errors
/// See [`status`].
#[boxed]
pub async fn for_services(admin: &Admin, connect: &ConnectConfig) -> Result<Status, ApiError> {
    let mut status = gather_with_bootstrap_servers(admin, connect, None, Groups::Skipped).await?;

    moves::check_progress(admin, &mut status, WatchTime::Short).await;
    Ok(status)
}

async fn gather_with_bootstrap_servers(
    admin: &Admin,
    connect: &ConnectConfig,
    wait: Option<Duration>,
    groups: Groups<'_>,
) -> Result<Status, ApiError> {
    let servers = evidence::bootstrap_servers(connect, Timeouts::new(admin, wait).ping);
    let (status, servers) = tokio::join!(gather(admin, wait, groups), servers);

    let mut status = status?;
    status.evidence.bootstrap_servers = servers;
    Ok(status)
}

/// How long each request may take.
#[derive(Clone, Copy)]
struct Timeouts {
    ping: Duration,
    /// `None` skips the disks.
    disks: Option<Duration>,
    groups: Duration,
    when_unhealthy: Duration,
}

impl Timeouts {
    fn new(admin: &Admin, wait: Option<Duration>) -> Self {
        let to_connect = admin.time_to_connect();
        let timeout = |on_fast_network: Duration| wait.unwrap_or(on_fast_network + to_connect);

        Timeouts {
            ping: timeout(liveness::ANSWER_LIMIT),
            disks: Some(timeout(DISKS_LIMIT)),
            groups: timeout(admin.timeout().min(lag::Options::default().limit)),
            when_unhealthy: timeout(UNHEALTHY_TIMEOUT),
        }
    }
}

/// Like [`status`], but does not read the groups.
///
/// # Errors
/// See [`status`].
#[boxed]
pub async fn without_groups(admin: &Admin, wait: Option<Duration>) -> Result<Status, ApiError> {
    gather(admin, wait, Groups::Skipped).await
}

/// The part of a status that tells which nodes do not respond, and which partitions are offline or refuse writes.
pub(crate) async fn of_writes(admin: &Admin) -> Result<Status, ApiError> {
    let brokers = known_brokers(admin).await?;
    let timeouts = Timeouts {
        disks: None,
        ..Timeouts::new(admin, None)
    };

    let on_metadata = |_: Vec<TopicPartition>| ();
    let (mut status, _) = nodes::check(admin, &brokers, timeouts, on_metadata).await?;
    details::add_for_writes(admin, &mut status).await?;
    Ok(status)
}

/// Runs three checks concurrently: of the groups, of the transactions, and of the cluster itself. The last one tells
/// the other two, through channels, when the cluster is unhealthy, so that they start again with a short timeout.
async fn gather(admin: &Admin, wait: Option<Duration>, groups: Groups<'_>) -> Result<Status, ApiError> {
    let brokers = known_brokers(admin).await?;
    let timeouts = Timeouts::new(admin, wait);

    // The check of the transactions starts when it gets the partitions that have a leader.
    let (partitions_sender, partitions) = oneshot::channel();
    // The next two channels are used only if the cluster is unhealthy. The check of the groups then gets a signal.
    let (unhealthy_sender, is_unhealthy) = oneshot::channel();
    // The check of the transactions then gets the partitions whose leaders respond.
    let (reachable_sender, reachable_if_unhealthy) = oneshot::channel();

    // This client keeps the cached leaders for the whole status, so that a slow network causes no second lookup.
    let caching_admin = admin.with_leader_max_age(timeouts.groups);

    let group_check = async { Ok(groups.read(admin, timeouts, is_unhealthy).await) };
    let transaction_check =
        async { Ok(hanging::read(&caching_admin, timeouts, partitions, reachable_if_unhealthy).await) };
    let cluster_check = async {
        let on_metadata = |partitions| drop(partitions_sender.send(partitions));
        let (mut status, reachable) = nodes::check(admin, &brokers, timeouts, on_metadata).await?;

        let mut admin = caching_admin.clone();
        if status.is_unhealthy() {
            admin = admin.with_timeout(timeouts.when_unhealthy);

            // A check that has ended no longer listens.
            let _ = unhealthy_sender.send(());
            let _ = reachable_sender.send(reachable);
        }

        details::add_all(&admin, &mut status).await;
        moves::check_idle_throttles(&admin, &mut status).await;
        Ok::<_, ApiError>(status)
    };

    let (lag_report, blocked_by_transactions, mut status) =
        try_join3(group_check, transaction_check, cluster_check).await?;

    status.add_blocked(admin, blocked_by_transactions);
    match lag_report {
        Ok(report) => status.add_groups(report),
        Err(e) => status.unknown.push(("groups", e)),
    }
    Ok(status)
}

async fn known_brokers(admin: &Admin) -> Result<Vec<NodeInfo>, ApiError> {
    Ok(admin.cluster().await?.nodes.values().cloned().collect())
}

impl Status {
    /// Whether some requests may get no response.
    fn is_unhealthy(&self) -> bool {
        let has_offline_disk = self.disks.all.iter().any(|disk| disk.is_offline);
        self.controller.is_none() || has_offline_disk || !self.silent_brokers.is_empty() || !self.offline.is_empty()
    }

    /// Whether ACLs leave the user neither a topic nor a group to judge. An empty cluster is not such a case, if the
    /// user would see its topics, or sees on the disks that there are none.
    pub(crate) fn shows_nothing(&self) -> bool {
        let has_hidden_topics = !self.evidence.hidden_topics.is_empty();
        let may_hide_topics = self.visibility.lacks_topics && (self.visibility.lacks_groups || has_hidden_topics);

        may_hide_topics && self.topics == 0 && self.lags.iter().all(|group| group.state.is_none())
    }

    fn responding_brokers(&self) -> Vec<i32> {
        let mut ids: Vec<i32> = self.brokers.iter().map(|node| node.id).collect();

        ids.retain(|id| self.silent_brokers.iter().all(|(node, _)| node.id != *id));
        ids
    }

    fn add_groups(&mut self, report: lag::Report) {
        self.unknown.extend(report.survey.failure.map(|e| ("groups", e)));
        self.evidence.groups_time_ms = report.time_ms;
        self.evidence.lacks_commit_history = report.is_sampled;
        self.visibility = report.survey.visibility;

        // The groups whose lag is unknown come first, and then the others with the furthest behind first.
        self.lags = report.groups;
        self.lags
            .sort_by_cached_key(|group| (group.lag().is_some(), std::cmp::Reverse((group.lag_ms(), group.lag()))));

        let with_known_lag = |group: &lag::Group| {
            let lag = group.lag()?;
            Some(GroupLag {
                group: group.name.clone(),
                state: group.state?.to_owned(),
                lag,
                lag_ms: if lag > 0 { group.lag_ms() } else { None },
            })
        };
        self.groups = self.lags.iter().filter_map(with_known_lag).collect();
    }
}
