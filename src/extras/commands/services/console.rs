//! `kt broker --ui`

use futures_util::future::LocalBoxFuture;
use kt_client::props::Properties;
use kt_console::Console;
use kt_frame::CliResult;
use kt_frame::server::security::Security;
use kt_frame::server::services::{Kind, Launch, RunningService, Service};
use kt_frame::ui::progress;

use crate::console::{DEFAULT_PORT, start_embedded};

pub(super) const SERVICE: Service = Service {
    kind: Kind::Console,
    start: |launch| Box::pin(start(launch)),
};

async fn start(launch: Launch<'_>) -> CliResult<Box<dyn RunningService>> {
    let props = console_props(launch.client, launch.connect_url.as_deref(), launch.security);
    let port = launch.port.unwrap_or(DEFAULT_PORT);

    let console = start_embedded(launch.cluster, props, launch.host, port, launch.journal).await?;
    Ok(Box::new(RunningConsole(console)))
}

/// The worker has the registry's certificate and users.
fn console_props(mut props: Properties, worker: Option<&str>, security: &Security) -> Properties {
    let Some(url) = worker else { return props };
    let shared = props.iter().filter(|(key, _)| key.starts_with("ssl.truststore."));
    let mut defaults: Vec<_> = shared.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
    defaults.push(("url".to_owned(), url.to_owned()));
    defaults.extend(security.http_users().first().map(|user| {
        (
            "basic.auth.user.info".to_owned(),
            format!("{}:{}", user.name, user.password),
        )
    }));
    for (key, value) in defaults {
        props.set(format!("{}{key}", kt_apply::connect::PREFIX), value);
    }
    props
}

#[derive(Debug)]
struct RunningConsole(Console);

impl RunningService for RunningConsole {
    fn url(&self) -> Option<String> {
        Some(self.0.url())
    }

    fn stop(self: Box<Self>) -> LocalBoxFuture<'static, ()> {
        Box::pin(async move {
            for line in self.0.stop().await {
                progress::tell(&line);
            }
        })
    }
}
