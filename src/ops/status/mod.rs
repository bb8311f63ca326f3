//! Asks the cluster for everything that `kt status` reports. Independent questions are asked at the same time.

mod details;
pub mod disks;
#[doc(hidden)]
pub mod evidence;
mod groups;
mod hanging;
mod load;
mod moves;
mod nodes;
pub mod report;
pub(crate) mod transactions;

use std::time::Duration;

use crate::broker_load;
use crate::health::{self, Quorum};
use crate::lag;
use crate::reassign::stall::WatchTime;
use disks::Disks;
use evidence::Evidence;
use futures_util::future::try_join3;
use groups::Groups;
use kt_client::admin::{Admin, NodeInfo};
use kt_client::{ApiError, ConnectConfig};
use kt_formats::TopicPartition;
use kt_formats::boxed;
#[doc(hidden)]
pub use nodes::check_new_connections;
use tokio::sync::oneshot;

/// How long brokers may take to list their replicas. Some managed clusters never answer.
const DISKS_LIMIT: Duration = Duration::from_secs(5);

/// Transactions that run longer than this are hanging, as brokers abort them after at most 15 minutes by default.
pub(crate) const HANGING_MS: i64 = 15 * 60 * 1000;

/// How long each question may take in a cluster that is known to be sick, where some get no answer.
const SICK_LIMIT: Duration = Duration::from_secs(2);

/// The parts of [`Status::unknown`] that need DescribeConfigs.
#[doc(hidden)]
pub const BROKER_CONFIGS: &str = "broker configs and throttles";
#[doc(hidden)]
pub const MIN_ISR: &str = "min.insync.replicas";

/// The part of [`Status::unknown`] that needs Describe on all topics.
pub(crate) const TOPICS: &str = "topics";

/// The state of a cluster.
#[derive(Debug, Default)]
pub struct Status {
    /// The bootstrap servers, and what named them.
    pub servers: String,
    pub chosen_by: String,
    pub cluster_id: Option<String>,
    pub brokers: Vec<NodeInfo>,
    pub controller: Option<i32>,
    pub quorum: Quorum,
    /// Brokers that the cluster counts as running, but that do not answer, and why.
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
    /// Those whose lag is known, the furthest behind first.
    pub groups: Vec<GroupLag>,
    /// All groups, in that order after those whose lag is not known.
    #[doc(hidden)]
    pub lags: Vec<lag::Group>,
    #[doc(hidden)]
    pub visibility: lag::Visibility,
    pub disks: Disks,
    /// Transactions that run for too long: by transactional id, or by producer and partition if no coordinator knows them.
    pub hanging: Vec<String>,
    /// For the caller to add, if it knows workers.
    pub connect: Option<crate::connect::status::Health>,
    /// Parts that could not be determined, and why.
    pub unknown: Vec<(&'static str, ApiError)>,
    #[doc(hidden)]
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

/// `wait` replaces the short timeouts that keep a sick cluster from delaying its status.
///
/// # Errors
/// The cluster or its topics cannot be described. Other failures leave out a part of the status.
#[boxed]
pub async fn status(admin: &Admin, wait: Option<Duration>) -> Result<Status, ApiError> {
    find(admin, wait, Groups::Amounts).await
}

/// Like [`status`], with what takes further connections: the bootstrap servers, the commits of groups, and JMX.
///
/// # Errors
/// See [`status`].
#[doc(hidden)]
#[boxed]
pub async fn for_clients(admin: &Admin, connect: &ConnectConfig, wait: Option<Duration>) -> Result<Status, ApiError> {
    let mut status = with_servers(admin, connect, wait, Groups::Progress(connect)).await?;
    moves::check_progress(admin, &mut status, WatchTime::Long).await;

    let loads = broker_load::read(&connect.props, &status.brokers, wait).await;
    load::add(&mut status, loads);
    Ok(status)
}

/// Like [`for_clients`], for services, which follow the groups and JMX themselves.
///
/// # Errors
/// See [`status`].
#[doc(hidden)]
#[boxed]
pub async fn for_services(admin: &Admin, connect: &ConnectConfig) -> Result<Status, ApiError> {
    let mut status = with_servers(admin, connect, None, Groups::Skipped).await?;

    moves::check_progress(admin, &mut status, WatchTime::Short).await;
    Ok(status)
}

async fn with_servers(
    admin: &Admin,
    connect: &ConnectConfig,
    wait: Option<Duration>,
    groups: Groups<'_>,
) -> Result<Status, ApiError> {
    let servers = evidence::bootstrap_servers(connect, Timeouts::new(admin, wait).ping);
    let (status, servers) = tokio::join!(find(admin, wait, groups), servers);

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
    when_sick: Duration,
}

impl Timeouts {
    fn new(admin: &Admin, wait: Option<Duration>) -> Self {
        let to_connect = admin.time_to_connect();
        let timeout = |nearby: Duration| wait.unwrap_or(nearby + to_connect);

        Timeouts {
            ping: timeout(health::ANSWER_LIMIT),
            disks: Some(timeout(DISKS_LIMIT)),
            groups: timeout(admin.timeout().min(lag::Options::default().limit)),
            when_sick: timeout(SICK_LIMIT),
        }
    }
}

/// Like [`status`], for callers that know the groups.
///
/// # Errors
/// See [`status`].
#[boxed]
pub async fn without_groups(admin: &Admin, wait: Option<Duration>) -> Result<Status, ApiError> {
    find(admin, wait, Groups::Skipped).await
}

/// The part of a status that tells which nodes do not respond, and which partitions are offline or refuse writes.
pub(crate) async fn of_writes(admin: &Admin) -> Result<Status, ApiError> {
    let brokers = known_brokers(admin).await?;
    let timeouts = Timeouts {
        disks: None,
        ..Timeouts::new(admin, None)
    };

    let (mut status, _) = nodes::check(admin, &brokers, timeouts, drop).await?;
    details::add_for_writes(admin, &mut status).await?;
    Ok(status)
}

async fn find(admin: &Admin, wait: Option<Duration>, groups: Groups<'_>) -> Result<Status, ApiError> {
    let brokers = known_brokers(admin).await?;
    let timeouts = Timeouts::new(admin, wait);
    let (report_sickness, is_sick) = oneshot::channel();
    let (report_partitions, partitions) = oneshot::channel();
    let (report_reachable, reachable_if_sick) = oneshot::channel();

    // The leaders are looked up once, however long the checks take at a distance.
    let with_leaders = admin.with_leader_max_age(timeouts.groups);

    let of_groups = async { Ok(groups.read(admin, timeouts, is_sick).await) };
    let of_transactions = async { Ok(hanging::read(&with_leaders, timeouts, partitions, reachable_if_sick).await) };
    let of_cluster = async {
        let on_metadata = |partitions| drop(report_partitions.send(partitions));
        let (mut status, reachable) = nodes::check(admin, &brokers, timeouts, on_metadata).await?;

        let mut admin = with_leaders.clone();
        if status.is_sick() {
            admin = admin.with_timeout(timeouts.when_sick);

            // A check that has ended no longer listens.
            let _ = report_sickness.send(());
            let _ = report_reachable.send(reachable);
        }

        details::add_all(&admin, &mut status).await;
        moves::check_idle_throttles(&admin, &mut status).await;
        Ok::<_, ApiError>(status)
    };

    let (report, blocked, mut status) = try_join3(of_groups, of_transactions, of_cluster).await?;

    status.add_blocked(admin, blocked);
    match report {
        Ok(report) => status.add_groups(report),
        Err(e) => status.unknown.push(("groups", e)),
    }
    Ok(status)
}

async fn known_brokers(admin: &Admin) -> Result<Vec<NodeInfo>, ApiError> {
    Ok(admin.cluster().await?.nodes.values().cloned().collect())
}

impl Status {
    /// Whether some questions may get no answer.
    fn is_sick(&self) -> bool {
        let has_offline_disk = self.disks.all.iter().any(|disk| disk.is_offline);
        self.controller.is_none() || has_offline_disk || !self.silent_brokers.is_empty() || !self.offline.is_empty()
    }

    fn responding_brokers(&self) -> Vec<i32> {
        let mut ids: Vec<i32> = self.brokers.iter().map(|node| node.id).collect();

        ids.retain(|id| self.silent_brokers.iter().all(|(node, _)| node.id != *id));
        ids
    }

    fn add_groups(&mut self, report: lag::Report) {
        self.unknown.extend(report.failure.map(|e| ("groups", e)));
        self.evidence.groups_time_ms = report.time_ms;
        self.evidence.lacks_commit_history = report.is_sampled;
        (self.lags, self.visibility) = (report.groups, report.visibility);
        self.lags
            .sort_by_cached_key(|group| (group.lag().is_some(), std::cmp::Reverse((group.lag_ms(), group.lag()))));
        let known = |group: &lag::Group| {
            let lag = group.lag()?;
            Some(GroupLag {
                group: group.name.clone(),
                state: group.state?.to_owned(),
                lag,
                lag_ms: group.lag_ms().filter(|_| lag > 0),
            })
        };
        self.groups = self.lags.iter().filter_map(known).collect();
    }
}
