//! Reads the lag of all groups for a status. This takes the most round trips, so it runs concurrently with the other
//! checks.

use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::{ApiError, ConnectConfig};
use tokio::sync::oneshot;

use super::Timeouts;
use crate::lag::{Options, Report, Tracker};

/// How much to find out about groups.
#[derive(Clone, Copy)]
pub(super) enum Groups<'a> {
    Skipped,
    /// Only the current lags.
    LagOnly,
    /// Also the commit history, which shows whether the groups advance.
    Progress(&'a ConnectConfig),
}

impl Groups<'_> {
    /// Reads the groups. If the other checks signal that the cluster is unhealthy, it starts again with a short
    /// timeout.
    pub async fn read(
        self,
        admin: &Admin,
        timeouts: Timeouts,
        unhealthy_signal: oneshot::Receiver<()>,
    ) -> Result<Report, ApiError> {
        if let Groups::Skipped = self {
            return Ok(Report::default());
        }

        // If the sender is dropped without a signal, the second branch is disabled, and the first attempt continues.
        tokio::select! {
            report = self.read_once(admin, timeouts.groups) => return report,
            Ok(()) = unhealthy_signal => {}
        }

        self.read_once(admin, timeouts.when_unhealthy).await
    }

    async fn read_once(self, admin: &Admin, limit: Duration) -> Result<Report, ApiError> {
        let options = Options {
            limit,
            ..Options::default()
        };

        match self {
            Groups::Progress(connect) => Tracker::for_quick_check(admin, connect, options).round().await,
            Groups::Skipped | Groups::LagOnly => Tracker::of_amounts(admin, options).round().await,
        }
    }
}
