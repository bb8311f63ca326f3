//! `kt broker --rest-proxy --connect --ui`: servers in the same process that are clients of the cluster like any other.
//!
//! Every build has the options. The servers are extras, whose [`Part`](parts::Part) lists a [`Service`] for each.

use std::path::PathBuf;

use futures_util::future::LocalBoxFuture;
use kt_broker::Cluster;
use kt_client::props::Properties;

use super::client_config::ClientConfigFile;
use super::security::Security;
use crate::{CliResult, parts};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Demo,
    RestProxy,
    Connect,
    Console,
    Metrics,
}

/// The console is a client of the worker, so it starts after it and stops before it.
const STOP_ORDER: [Kind; 4] = [Kind::Demo, Kind::Console, Kind::RestProxy, Kind::Connect];

impl Kind {
    pub fn option(self) -> &'static str {
        match self {
            Self::Demo => "--demo",
            Self::RestProxy => "--rest-proxy",
            Self::Connect => "--connect",
            Self::Console => "--ui",
            Self::Metrics => "--metrics",
        }
    }

    fn service(self) -> CliResult<&'static Service> {
        parts::require(self.option(), |part| {
            part.services.iter().find(|service| service.kind == self)
        })
    }

    /// # Errors
    /// This build lacks the service.
    pub fn check_available(self) -> CliResult {
        self.service().map(drop)
    }
}

/// How to start one kind of server.
#[derive(Debug)]
pub struct Service {
    pub kind: Kind,
    pub start: for<'a> fn(Launch<'a>) -> LocalBoxFuture<'a, StartResult>,
}

type StartResult = CliResult<Box<dyn RunningService>>;

/// What a service is told when it starts.
#[allow(missing_debug_implementations, reason = "it contains passwords")]
pub struct Launch<'a> {
    pub cluster: &'a Cluster,
    /// The properties with which a client connects to the cluster.
    pub client: Properties,
    /// The cluster's certificate and users.
    pub security: &'a Security,
    pub host: &'a str,
    /// `None` for the service's usual port.
    pub port: Option<u16>,
    /// The URL of the worker of `--connect`, if it runs.
    pub connect_url: Option<String>,
    /// `None` for the user's own journal.
    pub journal: Option<PathBuf>,
}

impl<'a> Launch<'a> {
    fn new(
        cluster: &'a Cluster,
        config: &'a ClientConfigFile<'_>,
        host: &'a str,
        port: Option<u16>,
    ) -> CliResult<Self> {
        Ok(Self {
            cluster,
            client: Properties::parse(config.text(cluster).as_bytes())?,
            security: &config.security,
            host,
            port,
            connect_url: None,
            journal: None,
        })
    }
}

pub trait RunningService: std::fmt::Debug {
    /// `None` if it does not listen.
    fn url(&self) -> Option<String>;

    fn stop(self: Box<Self>) -> LocalBoxFuture<'static, ()>;
}

/// The options for the servers. The doc comments are help text for users.
#[derive(Debug, Default, Clone, Copy, clap::Args)]
pub struct ServiceArgs {
    /// Also run a REST proxy, as 'kt rest-proxy' does. By default on port 8082; for 'kt dev', on any free one. It uses
    /// the certificate of --tls and the registry of --schema-registry, and authenticates the users of --sasl.
    #[arg(long, value_name = "PORT", num_args = 0..=1, require_equals = true)]
    rest_proxy: Option<Option<u16>>,
    /// Also run a Kafka Connect worker. By default on port 8083; for 'kt dev', on any free one. It uses the certificate
    /// of --tls, and authenticates the users of --sasl.
    #[arg(long, value_name = "PORT", num_args = 0..=1, require_equals = true)]
    connect: Option<Option<u16>>,
    /// Also serve the web console of 'kt ui', with a page to kill, restart and isolate nodes. By default on port 8080; for
    /// 'kt dev', on any free one.
    #[arg(long, value_name = "PORT", num_args = 0..=1, require_equals = true)]
    ui: Option<Option<u16>>,
    /// Fill the cluster with a small shop: topics with schemas, traffic, a group that lags, and dead letters. It implies
    /// --schema-registry.
    #[cfg(feature = "schemas")]
    #[arg(long, conflicts_with = "from_backup")]
    pub(super) demo: bool,
}

impl ServiceArgs {
    /// Each service with the port of its option, in the order in which they start.
    fn requested(self) -> impl Iterator<Item = (Kind, Option<u16>)> {
        let options = [
            #[cfg(feature = "schemas")]
            (Kind::Demo, self.demo.then_some(None)),
            (Kind::RestProxy, self.rest_proxy),
            (Kind::Connect, self.connect),
            (Kind::Console, self.ui),
        ];

        options.into_iter().filter_map(|(kind, given)| Some((kind, given?)))
    }

    /// # Errors
    /// This build lacks one of the services.
    pub(super) fn check_available(self) -> CliResult {
        self.requested().try_for_each(|(kind, _)| kind.check_available())
    }

    pub fn on(self, host: &str, has_free_ports: bool) -> RequestedServices<'_> {
        RequestedServices {
            args: self,
            host,
            default_port: has_free_ports.then_some(0),
        }
    }
}

/// Which servers to start, and where.
#[derive(Debug, Default)]
pub struct RequestedServices<'a> {
    args: ServiceArgs,
    host: &'a str,
    /// For an option without a port. `None` for each service's usual one.
    default_port: Option<u16>,
}

impl RequestedServices<'_> {
    /// Without a `journal`, the console uses the user's.
    pub async fn start(
        &self,
        cluster: &Cluster,
        config: &ClientConfigFile<'_>,
        journal: Option<PathBuf>,
    ) -> CliResult<Services> {
        let mut services = Services(Vec::new());

        for (kind, port) in self.args.requested() {
            let launch = Launch {
                connect_url: services.url(Kind::Connect),
                journal: journal.clone(),
                ..Launch::new(cluster, config, self.host, port.or(self.default_port))?
            };

            let running = (kind.service()?.start)(launch).await?;
            services.0.push((kind, running));
        }
        Ok(services)
    }
}

/// Starts the monitor of `--metrics`. It stops when it is dropped.
pub async fn start_metrics(
    cluster: &Cluster,
    config: &ClientConfigFile<'_>,
    (host, port): (&str, u16),
) -> CliResult<Box<dyn RunningService>> {
    let launch = Launch::new(cluster, config, host, Some(port))?;

    (Kind::Metrics.service()?.start)(launch).await
}

/// The servers that have started.
#[derive(Debug)]
pub struct Services(Vec<(Kind, Box<dyn RunningService>)>);

impl Services {
    pub fn url(&self, wanted: Kind) -> Option<String> {
        let (_, running) = self.0.iter().find(|(kind, _)| *kind == wanted)?;

        running.url()
    }

    /// To be called while the cluster still runs, because the proxy and the worker commit offsets.
    pub async fn stop(mut self) {
        for next in STOP_ORDER {
            if let Some(index) = self.0.iter().position(|(kind, _)| *kind == next) {
                let (_, running) = self.0.remove(index);
                running.stop().await;
            }
        }
    }
}
