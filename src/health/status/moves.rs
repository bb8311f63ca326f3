//! Checks whether replication throttles do harm: by slowing replicas down although nothing is moving, or by stalling a
//! running move.

use kt_changes::configs::topic_values;
use kt_changes::reassign::stall::{self, WatchTime};
use kt_changes::reassign::throttles::{FOLLOWER_RATE, FOLLOWERS, LEADER_RATE, LEADERS};
use kt_client::admin::Admin;

use super::Status;

/// Finds out whether throttle rates that are set while no partition moves are harmless.
pub(super) async fn check_idle_throttles(admin: &Admin, status: &mut Status) {
    if status.throttles.is_empty() || !status.moving.is_empty() {
        return;
    }

    let (limits_leaders, limits_followers) = tokio::join!(
        may_limit_replicas(admin, status, LEADER_RATE, LEADERS),
        may_limit_replicas(admin, status, FOLLOWER_RATE, FOLLOWERS),
    );

    // Rates are harmless if they limit no replica, or if a move between log directories explains them.
    let limits_replicas = limits_leaders || limits_followers;
    status.evidence.has_harmless_throttles = !limits_replicas || moves_between_dirs(admin, status).await;
}

/// Whether the config `rate` is set on a broker, and some topic has a non-empty `list` of throttled replicas. A rate
/// limits only the replicas in such a list.
async fn may_limit_replicas(admin: &Admin, status: &Status, rate: &str, list: &'static str) -> bool {
    if status.throttles.iter().all(|(_, name)| name != rate) {
        return false;
    }

    let topics: Vec<String> = status.evidence.topics.keys().cloned().collect();
    let lists = topic_values::<String>(admin, &topics, list).await;
    lists
        .iter()
        .any(|(_, value)| matches!(value, Ok(Some(replicas)) if !replicas.is_empty()))
}

/// Whether a replica is moving between the log directories of its broker. Kafka calls the new copy a future replica.
async fn moves_between_dirs(admin: &Admin, status: &Status) -> bool {
    let described = admin.describe_log_dirs(&status.responding_brokers()).await;
    let dirs = described.into_iter().flat_map(|(_, dirs)| dirs.unwrap_or_default());

    dirs.flat_map(|dir| dir.replicas).any(|(_, replica)| replica.is_future)
}

/// Looks for a running move that its throttle keeps from finishing. An unhealthy cluster is not checked, because some
/// of the requests may get no response.
pub(super) async fn check_progress(admin: &Admin, status: &mut Status, watch_time: WatchTime) {
    if !status.throttles.is_empty() && !status.moving.is_empty() && !status.is_unhealthy() {
        status.evidence.stalled_move = stall::find(admin, watch_time).await;
    }
}
