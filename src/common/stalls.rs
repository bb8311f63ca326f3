//! What the clients of a service are waiting for.
//!
//! Clients retry silently. [`crate::connect_deadline::Watch`] prints their waits for a command, and may give up. A service
//! instead needs to know the current one, and when it is over.

use std::time::Duration;

use kt_client::ConnectConfig;
use kt_client::diagnostics::dependencies;
use kt_client::probe::{Finding, Servers};
use kt_client::props::Properties;
use kt_client::reach::{Observer, Report};
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::time::{Instant, sleep};

use crate::connect_deadline::probe;

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How long a request must wait to count.
const SLOW_CALL: Duration = Duration::from_secs(3);
const PERIOD: Duration = Duration::from_secs(5);
/// Requests time out and are sent again, so a stall has pauses without a slow one. This is longer than those.
const STALLED_PERIOD: Duration = Duration::from_secs(12);

#[derive(Debug)]
pub struct StallWatch {
    props: Properties,
    observer: Observer,
    reports: Option<UnboundedReceiver<Report>>,
    /// Whether to probe the cluster at once. Set it only for clients that are certain to be used.
    pub probes_first: bool,
}

impl StallWatch {
    /// Watches the clients that are made from `props` from now on. Their timeouts and errors stay the same.
    pub fn attach(props: &mut Properties) -> Self {
        let observer = Observer::default();
        observer.share_cluster_of(&props.observer());
        let reports = observer.listen();
        // Otherwise the clients would wait for the listener to decide when to give up.
        observer.reached();

        let unobserved = props.clone();
        *props = unobserved.clone().observed_by(&observer);
        Self {
            props: unobserved,
            observer,
            reports,
            probes_first: false,
        }
    }

    /// Calls `report` with the cause when a stall begins or changes, and with `None` when it is over.
    pub async fn run(mut self, report: impl Fn(Option<String>)) -> ! {
        // The clients report invalid properties themselves.
        let Ok(servers) = Servers::from_connect(&ConnectConfig::of_client(&self.props)) else {
            std::future::pending::<!>().await;
        };

        let observer = self.observer.clone();
        tokio::join!(
            dependencies::keep_checking(&observer, &servers),
            self.follow_waits(&servers, report)
        )
        .1
    }

    async fn follow_waits(&mut self, servers: &Servers, report: impl Fn(Option<String>)) -> ! {
        let mut reported = None;
        if self.probes_first {
            reported = self.probe(servers).await;
        }
        if reported.is_some() {
            report(reported.clone());
        }

        loop {
            let cause = self.find_cause(servers, reported.is_some()).await;
            if cause != reported {
                report(cause.clone());
                reported = cause;
            }
        }
    }

    /// Watches for one period.
    async fn find_cause(&mut self, servers: &Servers, was_stalled: bool) -> Option<String> {
        let period = if was_stalled { STALLED_PERIOD } else { PERIOD };
        let end = Instant::now() + period;
        let mut has_failed = false;
        let mut slow_call = None;

        while Instant::now() < end {
            sleep(POLL_INTERVAL).await;
            while let Some(Ok(report)) = self.reports.as_mut().map(UnboundedReceiver::try_recv) {
                has_failed |= matches!(report, Report::Failed);
            }

            let limit = SLOW_CALL + self.observer.time_to_connect();
            slow_call = slow_call.or_else(|| self.observer.waits_older_than(limit).into_iter().next());
        }
        if !has_failed && !was_stalled && slow_call.is_none() {
            return None;
        }

        let waiting = slow_call.map(|wait| format!("waiting for {}: {}", wait.subject, wait.why));
        self.probe(servers).await.or(waiting)
    }

    /// A client sees only that its connection was closed. A probe finds out that the broker expects SASL, for example.
    async fn probe(&self, servers: &Servers) -> Option<String> {
        match probe(&self.observer, servers).await {
            Finding::Up(_) => None,
            finding => Some(finding.lines().join("; ")),
        }
    }
}
