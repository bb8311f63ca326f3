//! A test broker with its services and its environment, for `kt dev`, `kt chaos` and `kt broker --detach`.

use std::ffi::OsStr;
use std::path::Path;

use kt_broker::{Cluster, ClusterBuilder};
use tempfile::TempPath;
use tokio::process::Command;

use super::backup::Unpacked;
use super::client_config::ClientConfigFile;
use super::environment::{Environment, Variable};
use super::options::{Args, serve_control, start_cluster};
use super::services::{self, RunningService, Services};
use super::{Started, advice};
use crate::CliResult;

#[allow(missing_debug_implementations, reason = "it contains passwords")]
pub struct Sandbox {
    pub cluster: Cluster,
    /// The text of a properties file.
    pub client_config: String,
    pub started: Started,
    services: Services,
    /// Keeps the directory of the certificates.
    config: ClientConfigFile<'static>,
    /// Deletes the file of `--client-config`.
    _requested_config: Option<TempPath>,
    /// Dropped last, because `kt broker --stop` waits for its directory.
    environment: Environment,
}

impl Sandbox {
    /// If `default_port` is 0, the services also take free ports by default.
    pub async fn start(
        args: &Args,
        default_port: u16,
        unpacked: Option<&Unpacked>,
        adjust: impl FnOnce(ClusterBuilder) -> ClusterBuilder,
    ) -> CliResult<Self> {
        let (builder, config) = args.prepare_with(default_port, unpacked)?;
        let cluster = start_cluster(adjust(builder)).await?;

        let client_config = config.text(&cluster);
        let environment = Environment::new(args.keeps_data()?)?;
        environment.write_client_config(&client_config)?;

        let services = args.services.on(args.host(), default_port == 0);
        let services = services.start(&cluster, &config, environment.journal()).await?;
        let control = serve_control(&cluster, args.control()).await?;

        Ok(Self {
            started: config.started(&cluster, control, &services)?,
            cluster,
            client_config,
            services,
            _requested_config: config.path.map(TempPath::try_from_path).transpose()?,
            config: ClientConfigFile {
                path: None,
                security: config.security,
                advertised_host: config.advertised_host,
            },
            environment,
        })
    }

    pub fn log_advice(&self, args: &Args) {
        advice::log(&self.cluster, args.topics());
        advice::log_wildcard_host(args);
        self.environment.announce(&self.started);
    }

    /// It is removed when the broker stops.
    pub fn dir(&self) -> &Path {
        self.environment.dir()
    }

    /// Serves the metrics of `--metrics` for as long as the caller keeps the result.
    pub async fn start_metrics(&mut self, address: (&str, u16)) -> CliResult<Box<dyn RunningService>> {
        let monitor = services::start_metrics(&self.cluster, &self.config, address).await?;
        self.started.metrics = monitor.url();

        Ok(monitor)
    }

    pub fn variables(&self) -> Vec<Variable> {
        self.environment.variables(&self.started)
    }

    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new(program);
        command.kill_on_drop(true);

        for (name, value) in self.variables() {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
        command
    }

    /// For data that nobody needs any more.
    pub async fn kill(self) {
        self.services.stop().await;
        self.cluster.kill();
    }

    pub async fn stop(self) {
        self.services.stop().await;
        self.cluster.stop().await;
    }
}
