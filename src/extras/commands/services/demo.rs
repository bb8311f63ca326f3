//! `kt broker --demo`

use futures_util::future::LocalBoxFuture;
use kt_datagen::demo::Demo;
use kt_frame::CliError;
use kt_frame::CliResult;
use kt_frame::server::services::{Kind, Launch, RunningService, Service};

pub(super) const SERVICE: Service = Service {
    kind: Kind::Demo,
    start: |launch| Box::pin(start(launch)),
};

async fn start(launch: Launch<'_>) -> CliResult<Box<dyn RunningService>> {
    let brokers = launch.cluster.bootstrap_servers().split(',').count();

    let started = Demo::start(&launch.client, brokers).await;
    let demo = started.map_err(|e| CliError::failed(format!("--demo: {e}")))?;
    Ok(Box::new(RunningDemo(demo)))
}

#[derive(Debug)]
struct RunningDemo(Demo);

impl RunningService for RunningDemo {
    fn url(&self) -> Option<String> {
        None
    }

    fn stop(self: Box<Self>) -> LocalBoxFuture<'static, ()> {
        Box::pin(async move { self.0.stop().await })
    }
}
