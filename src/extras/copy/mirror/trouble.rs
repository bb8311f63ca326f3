//! Logs a flow's problems when they appear, without repeating them on every retry.

use std::collections::BTreeSet;
use std::time::Duration;

use kt_client::admin::{Admin, DescribeClusterOptions};
use kt_client::{ApiError, wording};

use super::Flow;

/// How often a cluster is pinged, and also the timeout of a ping.
const PING_INTERVAL: Duration = Duration::from_secs(5);
/// A write that takes this long is logged. Kafka needs less time to replace a dead leader.
const SLOW_WRITE: Duration = Duration::from_secs(15);

/// The problems that the last round of some periodic work had.
#[derive(Debug, Default)]
pub(super) struct Warnings(BTreeSet<String>);

impl Warnings {
    /// Replaces the problems, and logs those that are new. The gauge counts all of them as errors.
    pub fn set(&mut self, flow: &Flow, problems: impl IntoIterator<Item = String>) {
        let problems: BTreeSet<_> = problems.into_iter().collect();
        flow.gauge.count_errors(problems.len());

        for problem in problems.difference(&self.0) {
            tracing::warn!("{flow}: {problem}");
        }
        self.0 = problems;
    }
}

/// Waits for a write, and logs a warning if it is slow. The write itself would only fail after a minute.
pub(super) async fn warn_if_slow<T>(
    flow: &Flow,
    list_partitions: impl Fn() -> String,
    write: impl Future<Output = T>,
) -> T {
    tokio::pin!(write);
    if let Ok(result) = tokio::time::timeout(SLOW_WRITE, &mut write).await {
        return result;
    }

    tracing::warn!(
        "{flow}: waiting for the target to accept records of {}",
        list_partitions()
    );
    write.await
}

/// Checks that a cluster responds.
pub(super) async fn ping(admin: &Admin) -> Result<(), ApiError> {
    let admin = admin.with_timeout(PING_INTERVAL);
    admin.describe_cluster(DescribeClusterOptions::default()).await?;
    Ok(())
}

/// Logs when a cluster becomes unreachable, and when it responds again. The consumers wait for it without logging.
pub(super) async fn log_outages(flow: &Flow, alias: &str, admin: &Admin) {
    let mut was_down = false;
    loop {
        let outage = ping(admin).await.err().filter(ApiError::is_retriable);
        match &outage {
            Some(e) if !was_down => tracing::warn!("{flow}: waiting for cluster {alias}: {}", wording::obstacle(e)),
            None if was_down => tracing::info!("{flow}: cluster {alias} responds again"),
            _ => {}
        }

        was_down = outage.is_some();
        tokio::time::sleep(PING_INTERVAL).await;
    }
}
