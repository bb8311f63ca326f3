//! `kt broker`: runs the embedded cluster.

mod advice;
mod background;
mod certificates;
mod detached;
mod env_file;
mod environment;
mod from_backup;
mod leases;
mod metrics;
mod sandbox;
mod security;
mod services;
mod shared;
mod watch;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use environment::Environment;
use from_backup::BackupArgs;
pub(super) use from_backup::Unpacked;
use leases::Leases;
pub(super) use sandbox::Sandbox;
use security::{Security, SecurityArgs};
use services::{RequestedServices, ServiceArgs, Services};

#[cfg(feature = "schemas")]
use super::schema_registry;
use crate::args::argv::Secret;
use crate::args::tool::Purpose;
use crate::commands::definition::{self, Command, Effect, Standalone};
use crate::process::files::write_atomically;
use crate::process::{runtime, system};
use crate::server::{self, Started};
pub use crate::server::{LogArgs, STARTED, StopCondition, parse_overrides, read_properties, schema_registry_url};
use crate::ui::OutputArgs;
use crate::{CliError, CliResult, Ui};
use kt_broker::{Cluster, ClusterBuilder, NewTopic, Release};
use kt_formats::properties;

const DEFAULT_PORT: u16 = 9092;

pub(crate) static COMMAND: Command = Command {
    name: "broker",
    about: "Start a broker",
    purpose: Purpose::Broker,
    examples: &[
        ("kt broker --port 9092 --topic orders:3", "Start a broker with a topic"),
        (
            "kt broker --nodes 3 --topic orders:3:3 --watch",
            "Watch three nodes and a topic with three replicas",
        ),
    ],
    shapes: &[&STARTED],
    exit_codes: definition::SERVER_EXIT_CODES,
    effect: Effect::Exclusive,
    ..Command::standalone::<CommandLine>()
};

#[derive(Debug, clap::Args)]
struct CommandLine {
    #[command(flatten)]
    args: Args,
    #[command(flatten)]
    how: RunArgs,
    #[command(flatten)]
    output: OutputArgs,
}

impl Standalone for CommandLine {
    fn run(self, ui: &mut Ui) -> CliResult {
        self.output.apply(ui)?;
        run(ui, &self.args, &self.how)
    }
}

/// The `kt broker` command line. The doc comments are help text for users, so they name no Rust types.
#[derive(Debug, clap::Args)]
#[group(skip)]
pub struct Args {
    /// The port to listen on, or 0 for any free port. By default 9092; for 'kt dev', any free port.
    #[arg(long, overrides_with = "port")]
    port: Option<u16>,
    /// The address to listen on and to advertise to clients. By default 127.0.0.1.
    #[arg(long, overrides_with = "host")]
    host: Option<String>,
    #[command(flatten)]
    cluster: ClusterArgs,
    #[command(flatten)]
    pub(super) backup: BackupArgs,
    #[command(flatten)]
    security: SecurityArgs,
    /// Write a properties file with which any tool or Java client can connect. It is deleted when the broker stops.
    #[arg(long, value_name = "FILE")]
    client_config: Option<PathBuf>,
    /// Let tests in any language inspect the cluster and inject faults over HTTP at this address. 'kt broker-ctl
    /// --help' lists the commands: curl -d 'kill 2' http://HOST:PORT
    #[arg(long, value_name = "HOST:PORT")]
    control: Option<String>,
    /// Also run a schema registry, as 'kt schema-registry' does. By default on port 8081; for 'kt dev', on any free
    /// one. It uses the certificate of --tls, and authenticates the users of --sasl.
    #[cfg(feature = "schemas")]
    #[arg(long, value_name = "PORT", num_args = 0..=1, require_equals = true)]
    schema_registry: Option<Option<u16>>,
    #[command(flatten)]
    services: ServiceArgs,
    #[command(flatten)]
    log: LogArgs,
}

/// How `kt broker` runs, and when it ends.
#[derive(Debug, Default, clap::Args)]
pub struct RunArgs {
    /// Show nodes, leaders, in-sync replicas, groups and their lag until you press q.
    #[arg(long, conflicts_with_all = ["until_eof", "shared"])]
    watch: bool,
    /// Serve the metrics of 'kt monitor' for this cluster. By default on port 9308.
    #[arg(long, value_name = "PORT", num_args = 0..=1, require_equals = true, default_missing_value = "9308")]
    metrics: Option<u16>,
    /// Also stop when standard input ends. If a program starts the broker with a pipe, the broker cannot outlive it.
    #[arg(long)]
    until_eof: bool,
    /// Share a broker with every process that passes the same name and options, until standard input ends. The first
    /// one starts it, and it stops soon after the last one has left.
    #[arg(long, value_name = "NAME")]
    shared: Option<String>,
    /// The session file of a shared broker, which this process is to run.
    #[arg(long, value_name = "FILE", hide = true)]
    leases: Option<PathBuf>,
    /// The shared broker ignores the developer's preferences.
    #[arg(long, hide = true)]
    for_kit: bool,
    /// Run in the background, and return when the cluster is ready. If a default port is taken, use free ports.
    #[arg(long, group = "background", requires = "env_file", conflicts_with_all = ["watch", "until_eof", "shared"])]
    detach: bool,
    /// Stop the broker of --env-file, and delete that file, its log and its temporary data.
    #[arg(long, group = "background", requires = "env_file")]
    #[arg(conflicts_with_all = ["watch", "until_eof", "shared", "metrics", "port", "host"])]
    #[arg(conflicts_with_all = ["ClusterArgs", "SecurityArgs", "ServiceArgs"])]
    stop: bool,
    /// The file in which --detach writes the variables of 'kt dev', as NAME=VALUE. The log is FILE.kt.log.
    #[arg(long, value_name = "FILE", requires = "background")]
    env_file: Option<PathBuf>,
    /// This is the process that --detach has started.
    #[arg(long, requires = "detach", hide = true)]
    in_background: bool,
}

/// Cluster options, shared by `kt broker`, `kt dev` and `kt tour`.
#[derive(Debug, Default, clap::Args)]
pub struct ClusterArgs {
    /// Read this server.properties. Its listeners apply unless a port, a host, --tls or --sasl is given.
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Set a key of server.properties. Repeatable.
    #[arg(long = "override", value_name = "KEY=VALUE", add = Secret(server::secret_of_override))]
    overrides: Vec<String>,
    /// Keep the data in this directory. The default is a temporary one that is deleted on exit.
    #[arg(long, value_name = "DIR")]
    data_dir: Option<PathBuf>,
    /// Start this many brokers, which replicate data and fail over to each other. Their ports are consecutive, unless
    /// --port is 0. By default as many as --data-dir has data of, or else 1.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=99))]
    nodes: Option<u16>,
    /// Act as a broker of this Kafka release, from 2.1 on: newer API versions are neither advertised nor accepted.
    /// Topics can have the settings that it accepted. From 4.3 on, it also chooses the configs, and the feature levels of a new cluster. Without it, a new --data-dir
    /// starts at the levels of 4.3.
    #[arg(long, value_name = "RELEASE")]
    as_version: Option<Release>,
    /// Store the topic configs of Confluent, Redpanda and Amazon MSK without effect, instead of refusing them.
    #[arg(long)]
    vendor_configs: bool,
    /// Create a topic. Repeatable.
    #[arg(long = "topic", value_name = "NAME[:PARTITIONS[:RF]]")]
    topics: Vec<String>,
}

impl ClusterArgs {
    /// Returns options for a cluster that keeps its data in `dir`, with defaults for the rest.
    pub fn in_dir(dir: &Path) -> Self {
        Self {
            data_dir: Some(dir.to_path_buf()),
            ..Self::default()
        }
    }

    pub fn with_nodes(mut self, nodes: u16) -> Self {
        self.nodes = Some(nodes);
        self
    }

    /// Configures the cluster. It listens on `listener` if that `is_given` or if the configuration has no listeners.
    fn builder(&self, listener: &str, is_given: bool, settings: &[(String, String)]) -> CliResult<ClusterBuilder> {
        let mut builder = Cluster::builder();
        let mut has_listeners = false;
        if let Some(path) = &self.config {
            let props = read_properties(path)?;
            has_listeners = props.contains_key("listeners");
            builder = builder.configs(props);
        }
        if !has_listeners || is_given {
            builder = builder.config("listeners", listener);
        }
        builder = builder.configs(settings.iter().cloned());
        if self.vendor_configs {
            builder = builder.config("kt.vendor.topic.configs.enable", "true");
        }
        builder = builder.configs(parse_overrides(&self.overrides)?);
        if let Some(dir) = &self.data_dir {
            builder = builder.data_dir(dir);
        }
        if let Some(count) = self.nodes {
            builder = builder.nodes(count);
        }
        if let Some(release) = self.as_version {
            builder = builder.as_version(release);
        }
        for topic in &self.topics {
            builder = builder.topic_with(parse_topic(topic)?);
        }
        Ok(builder)
    }
}

/// Runs the broker until SIGINT or SIGTERM, or as long as `how` says.
pub fn run(ui: &mut Ui, args: &Args, how: &RunArgs) -> CliResult {
    if let Some(name) = &how.shared {
        return shared::run(ui, name, how.for_kit);
    }
    match &how.env_file {
        Some(file) if how.stop => return detached::stop(ui, file),
        Some(file) if !how.in_background => return detached::start(ui, file),
        _ => {}
    }
    if how.watch && !ui.out_is_terminal() {
        return Err(CliError::usage(
            "--watch needs a terminal; 'kt broker-ctl show' prints the same",
        ));
    }
    let mut unpacked = None;
    if args.backup.is_given() {
        unpacked = runtime::block_on_all(async {
            let mut stop_condition = StopCondition::new(false)?;
            tokio::select! {
                unpacked = args.backup.unpack(ui) => unpacked,
                () = stop_condition.wait() => Err(CliError::Exit(130)),
            }
        })??;
    }
    if let Some(file) = &how.env_file {
        return runtime::block_on_all(detached::serve(ui, args, how, unpacked.as_ref(), file))?;
    }

    let (builder, mut client_config) = args.prepare_with(DEFAULT_PORT, unpacked.as_ref())?;
    let environment = how.leases.is_some().then(|| Environment::new(false)).transpose()?;
    let shared_config = environment.as_ref().map(Environment::client_config);
    client_config.path = client_config.path.or(shared_config.as_deref());
    let service = Service {
        client_config,
        control: args.control.as_deref(),
        metrics: how.metrics.map(|port| (args.host(), port)),
        others: args.services.on(args.host(), false),
        is_watched: how.watch,
        until_eof: how.until_eof,
        leases: how.leases.as_deref(),
        environment: environment.as_ref(),
        is_kafka_server: false,
        log: args.log,
        topics: &args.cluster.topics,
    };
    serve(ui, builder, &service)
}

/// What `kt broker` does for its users besides running the cluster.
#[derive(Debug, Default)]
pub struct Service<'a> {
    client_config: ClientConfigFile<'a>,
    /// The address of the HTTP endpoint.
    control: Option<&'a str>,
    /// The host and port for the metrics.
    metrics: Option<(&'a str, u16)>,
    others: RequestedServices<'a>,
    is_watched: bool,
    until_eof: bool,
    /// The session file, if the broker is shared.
    leases: Option<&'a Path>,
    /// Only a shared broker has one.
    environment: Option<&'a Environment>,
    /// Whether to run as `kafka-server-start.sh` does, which has none of the other services.
    is_kafka_server: bool,
    log: LogArgs,
    /// The values of `--topic`.
    topics: &'a [String],
}

impl Service<'_> {
    /// For `kafka-server-start.sh`.
    pub fn as_server() -> Self {
        Self {
            is_kafka_server: true,
            ..Self::default()
        }
    }
}

impl Args {
    fn host(&self) -> &str {
        self.host.as_deref().unwrap_or("127.0.0.1")
    }

    /// The address for the HTTP endpoint.
    pub fn control(&self) -> Option<&str> {
        self.control.as_deref()
    }

    /// For a command that runs in the same process, whose output the log would disturb.
    pub(super) fn install_log(&self) -> CliResult {
        self.log.install_on_request()
    }

    pub(super) fn nodes(&self) -> Option<u16> {
        self.cluster.nodes
    }

    /// The highest replication factor of the `--topic` options.
    pub(super) fn replicas(&self) -> Option<u16> {
        let topics = self.cluster.topics.iter().filter_map(|word| parse_topic(word).ok());
        topics
            .filter_map(|topic| topic.replication_factor.try_into().ok())
            .max()
    }

    /// Whether the data would outlive the cluster.
    pub(super) fn keeps_data(&self) -> CliResult<bool> {
        let mut props = self
            .cluster
            .config
            .as_deref()
            .map(read_properties)
            .transpose()?
            .unwrap_or_default();
        props.extend(parse_overrides(&self.cluster.overrides)?);

        Ok(self.cluster.data_dir.is_some() || props.keys().any(|key| key.ends_with("log.dir") || key == "log.dirs"))
    }

    /// As if `--schema-registry` were given.
    pub(super) fn add_schema_registry(&mut self) {
        #[cfg(feature = "schemas")]
        self.schema_registry.get_or_insert(None);
    }

    /// Configures the cluster, and what clients need to connect to it.
    ///
    /// # Errors
    /// An option or a configuration is invalid.
    pub fn prepare(&self, default_port: u16) -> CliResult<(ClusterBuilder, ClientConfigFile<'_>)> {
        self.prepare_with(default_port, None)
    }

    pub(super) fn prepare_with(
        &self,
        default_port: u16,
        unpacked: Option<&Unpacked>,
    ) -> CliResult<(ClusterBuilder, ClientConfigFile<'_>)> {
        let host = self.host();
        #[cfg_attr(not(feature = "schemas"), allow(unused_mut))]
        let mut security = self.security.prepare(host, self.cluster.data_dir.as_deref())?;
        let is_given = self.port.is_some() || self.host.is_some() || self.security.changes_listener();
        let port = self.port.unwrap_or(default_port);
        let listener = match host.contains(':') {
            true => format!("{}://[{host}]:{port}", security.protocol),
            false => format!("{}://{host}:{port}", security.protocol),
        };
        let mut builder = self.cluster.builder(&listener, is_given, &security.settings)?;
        for (mechanism, user, password) in &security.scram_users {
            builder = builder.scram_user(*mechanism, user.as_str(), password.as_str());
        }
        if let Some(unpacked) = unpacked {
            builder = unpacked.configure(builder);
        }
        // Unless asked for, the registry of a backup does not get in the way of another.
        #[cfg(feature = "schemas")]
        if let Some(port) = self
            .schema_registry
            .or(self.services.demo.then_some((port == 0).then_some(0)))
            .or(unpacked.filter(|backup| backup.has_schemas).map(|_| Some(0)))
        {
            let default = if default_port == 0 {
                0
            } else {
                schema_registry::DEFAULT_PORT
            };
            builder = builder.schema_registry_with(security.schema_registry(host, port.unwrap_or(default))?);
        }
        let path = self.client_config.as_deref();
        Ok((builder, ClientConfigFile { path, security }))
    }
}

/// The client.properties file to write.
#[derive(Default)]
pub struct ClientConfigFile<'a> {
    path: Option<&'a Path>,
    security: Security,
}

impl std::fmt::Debug for ClientConfigFile<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // The rest contains passwords.
        f.debug_struct("ClientConfigFile")
            .field("path", &self.path)
            .finish_non_exhaustive()
    }
}

impl ClientConfigFile<'_> {
    /// The contents of the file, for this cluster.
    pub fn text(&self, cluster: &Cluster) -> String {
        let servers = properties::line("bootstrap.servers", cluster.bootstrap_servers());
        let registry = schema_registry_url(cluster).map(|url| properties::line("schema.registry.url", url));
        let lines = std::iter::once(&servers)
            .chain(&registry)
            .chain(&self.security.client_lines);
        lines.map(|line| format!("{line}\n")).collect()
    }

    /// Writes the file to the requested path, or else next to the certificates, if any. Returns its path.
    fn write(&self, cluster: &Cluster) -> CliResult<Option<PathBuf>> {
        let default_path = || Some(self.security.certificates_dir()?.join("client.properties"));
        let Some(path) = self.path.map(Path::to_owned).or_else(default_path) else {
            return Ok(None);
        };
        write_atomically(&path, &self.text(cluster))
            .map_err(|e| CliError::failed(format!("{}: {e}", path.display())))?;
        Ok(Some(path))
    }

    /// Writes the file. Returns what clients need to know.
    fn started(&self, cluster: &Cluster, control: Option<SocketAddr>, services: &Services) -> CliResult<Started> {
        let text = |path: &Path| path.display().to_string();
        Ok(Started {
            client_config: self.write(cluster)?.as_deref().map(text),
            tls_dir: self.security.certificates_dir().map(text),
            control: control.map(|address| address.to_string()),
            rest_proxy: services.rest_proxy_url().map(str::to_owned),
            connect: services.connect_url().map(str::to_owned),
            ui: services.console_url(),
            ..Started::of(cluster)
        })
    }
}

/// Starts a cluster on a free port of 127.0.0.1, for commands that run in the same process.
pub async fn start(args: &ClusterArgs) -> CliResult<Cluster> {
    start_cluster(args.builder("PLAINTEXT://127.0.0.1:0", false, &[])?).await
}

/// Starts a cluster for commands that run in the same process.
pub async fn start_cluster(builder: ClusterBuilder) -> CliResult<Cluster> {
    system::raise_open_files_limit();
    builder.start().await.map_err(|e| CliError::failed(e.to_string()))
}

/// Starts the HTTP endpoint of a cluster, if it has an address.
pub async fn serve_control(cluster: &Cluster, address: Option<&str>) -> CliResult<Option<SocketAddr>> {
    let Some(address) = address else { return Ok(None) };
    let served = cluster.serve_control(address).await;
    served
        .map(Some)
        .map_err(|e| CliError::failed(format!("--control: {e}")))
}

/// Starts the cluster, prints its address, and shuts it down cleanly on SIGINT or SIGTERM.
pub fn serve(ui: &mut Ui, builder: ClusterBuilder, service: &Service<'_>) -> CliResult {
    if service.is_kafka_server {
        return server::serve_as_kafka(ui, builder);
    }

    system::raise_open_files_limit();
    service.log.install()?;

    runtime::block_on_all(async {
        let mut stop_condition = StopCondition::new(service.until_eof)?;
        let Some(cluster) = server::start_unless_stopped(builder, &mut stop_condition).await? else {
            return Ok(());
        };
        advice::log(&cluster, service.topics);
        let control = serve_control(&cluster, service.control).await?;
        let journal = service.environment.and_then(Environment::journal);
        let others = tokio::select! {
            started = service.others.start(&cluster, &service.client_config, journal) => started?,
            () = stop_condition.wait_during_start() => {
                cluster.stop().await;
                return Ok(());
            }
        };
        let mut started = service.client_config.started(&cluster, control, &others)?;
        let monitor = match service.metrics {
            Some(address) => Some(metrics::serve(&service.client_config.text(&cluster), address).await?),
            None => None,
        };
        started.metrics = monitor.as_ref().map(super::monitor::metrics_url);
        let leases = match service.leases {
            Some(file) => Some(Leases::open(file).await?),
            None => None,
        };
        if let Some(leases) = &leases
            && let Some(environment) = service.environment
        {
            started.log = Some(leases.log().display().to_string());
            environment.write_client_config(&service.client_config.text(&cluster))?;
            leases.publish(&started, environment)?;
        }
        started.print(ui)?;
        // All at once: whoever waits for the first line may close the pipe after it.
        ui.flush()?;
        let ended = match (service.is_watched, &leases) {
            (true, _) => watch::run(ui, &cluster, stop_condition.wait()).await,
            (false, Some(leases)) => {
                tokio::select! {
                    () = stop_condition.wait() => {}
                    () = leases.wait_until_unused() => {}
                }
                Ok(())
            }
            (false, None) => {
                stop_condition.wait().await;
                Ok(())
            }
        };
        if let Some(path) = service.client_config.path {
            // Nobody can connect with it any more. It may be gone already.
            let _ = std::fs::remove_file(path);
        }
        drop(monitor);
        others.stop().await;
        cluster.stop().await;
        ended
    })?
}

fn parse_topic(word: &str) -> Result<NewTopic, CliError> {
    let bad = || CliError::usage(format!("--topic {word}: expected NAME[:PARTITIONS[:RF]]"));
    let mut parts = word.split(':');
    let name = parts.next().filter(|n| !n.is_empty()).ok_or_else(bad)?.to_owned();
    let partitions = parts.next().map_or(Ok(-1), |n| n.parse()).map_err(|_| bad())?;
    let replication_factor = parts.next().map_or(Ok(-1), |n| n.parse()).map_err(|_| bad())?;
    if parts.next().is_some() {
        return Err(bad());
    }
    Ok(NewTopic {
        name,
        partitions,
        replication_factor,
        ..NewTopic::default()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn topics_on_the_command_line_are_parsed() {
        let t = parse_topic("orders:3:1").unwrap_or_else(|e| panic!("{e}"));
        assert_eq!((t.name.as_str(), t.partitions, t.replication_factor), ("orders", 3, 1));
        assert_eq!(parse_topic("orders").map(|t| t.partitions).ok(), Some(-1));
        for bad in ["", ":3", "a:x", "a:1:1:1"] {
            assert!(parse_topic(bad).is_err(), "{bad}");
        }
    }
}
