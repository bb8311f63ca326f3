//! Logs each problem of a flow once.

use std::collections::BTreeSet;
use std::time::Duration;

use kt_client::admin::{Admin, DescribeClusterOptions};
use kt_client::{ApiError, wording};

use super::Flow;

/// How often a cluster is asked whether it is there, and how long it has to answer.
const PULSE: Duration = Duration::from_secs(5);
/// Longer than it takes Kafka to replace a dead leader.
const SLOW_WRITE: Duration = Duration::from_secs(15);

/// The problems of work that is repeated.
#[derive(Debug, Default)]
pub(super) struct Warnings(BTreeSet<String>);

impl Warnings {
    /// Logs those that the last round did not have.
    pub fn set(&mut self, flow: &Flow, problems: impl IntoIterator<Item = String>) {
        let problems = BTreeSet::from_iter(problems);
        flow.gauge.count_errors(problems.len());
        for problem in problems.difference(&self.0) {
            tracing::warn!("{flow}: {problem}");
        }
        self.0 = problems;
    }
}

/// Waits for a write, and logs if that takes long. Its error would only come after a minute.
pub(super) async fn patiently<T>(flow: &Flow, partitions: impl Fn() -> String, write: impl Future<Output = T>) -> T {
    tokio::pin!(write);
    if let Ok(done) = tokio::time::timeout(SLOW_WRITE, &mut write).await {
        return done;
    }
    tracing::warn!("{flow}: waiting for the target to accept records of {}", partitions());
    write.await
}

/// Asks a cluster whether it is there.
pub(super) async fn pulse(admin: &Admin) -> Result<(), ApiError> {
    let admin = admin.with_timeout(PULSE);
    admin
        .describe_cluster(DescribeClusterOptions::default())
        .await
        .map(drop)
}

/// Logs when a cluster goes away and comes back. Readers wait for it in silence.
pub(super) async fn watch(flow: &Flow, alias: &str, admin: &Admin) {
    let mut was_away = false;
    loop {
        let away = pulse(admin).await.err().filter(ApiError::is_retriable);
        match (&away, was_away) {
            (Some(e), false) => tracing::warn!("{flow}: waiting for cluster {alias}: {}", wording::obstacle(e)),
            (None, true) => tracing::info!("{flow}: cluster {alias} responds again"),
            _ => {}
        }
        was_away = away.is_some();
        tokio::time::sleep(PULSE).await;
    }
}
