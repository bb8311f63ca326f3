//! `kt broker --rest-proxy`

use futures_util::future::LocalBoxFuture;
use kt_client::ConnectConfig;
use kt_frame::CliResult;
use kt_frame::server::services::{Kind, Launch, RunningService, Service};
use kt_rest::{PREFIX, ProxyOptions, RestProxy};

use super::failed_start;
use crate::rest_proxy::DEFAULT_PORT;

pub(super) const SERVICE: Service = Service {
    kind: Kind::RestProxy,
    start: |launch| Box::pin(start(launch)),
};

async fn start(launch: Launch<'_>) -> CliResult<Box<dyn RunningService>> {
    let mut props = launch.client;
    for (key, value) in launch.security.key_store() {
        props.set(format!("{PREFIX}{key}"), value);
    }

    let mut options = ProxyOptions::new(ConnectConfig {
        props,
        ..ConnectConfig::default()
    })?;
    options.host = launch.host.to_owned();
    options.port = launch.port.unwrap_or(DEFAULT_PORT);
    options.users = launch.security.http_users();

    let started = RestProxy::start(options).await;
    let proxy = started.map_err(|e| failed_start(Kind::RestProxy, &e))?;
    Ok(Box::new(RunningProxy(proxy)))
}

#[derive(Debug)]
struct RunningProxy(RestProxy);

impl RunningService for RunningProxy {
    fn url(&self) -> Option<String> {
        Some(self.0.url().to_owned())
    }

    fn stop(self: Box<Self>) -> LocalBoxFuture<'static, ()> {
        Box::pin(async move { self.0.stop().await })
    }
}
