//! `kt broker --metrics`: a monitor that is a client of the cluster like any other.

use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use kt_client::{Bootstrap, ConnectConfig};
use kt_frame::CliResult;
use kt_frame::server::services::{Kind, Launch, RunningService, Service};
use kt_monitor::{Cluster, Monitor};

use crate::monitor;

/// Tests and lessons do not wait ten seconds.
const INTERVAL: Duration = Duration::from_secs(1);

pub(super) const SERVICE: Service = Service {
    kind: Kind::Metrics,
    start: |launch| Box::pin(start(launch)),
};

async fn start(launch: Launch<'_>) -> CliResult<Box<dyn RunningService>> {
    let mut connect = ConnectConfig {
        bootstrap: Bootstrap::FromProps,
        props: launch.client,
    };
    connect
        .props
        .set_default("client.id", kt_broker::control::OBSERVER_CLIENT_ID);

    let cluster = Cluster {
        name: "local".to_owned(),
        connect,
        interval: INTERVAL,
        lag: kt_health::lag::Options::default(),
    };
    let monitor = monitor::start(
        launch.host,
        launch.port.unwrap_or(kt_monitor::DEFAULT_PORT),
        vec![cluster],
        Default::default(),
        Default::default(),
        Default::default(),
    )
    .await?;
    Ok(Box::new(RunningMonitor(monitor)))
}

#[derive(Debug)]
struct RunningMonitor(Monitor);

impl RunningService for RunningMonitor {
    fn url(&self) -> Option<String> {
        Some(monitor::metrics_url(&self.0))
    }

    fn stop(self: Box<Self>) -> LocalBoxFuture<'static, ()> {
        Box::pin(async move { drop(self) })
    }
}
