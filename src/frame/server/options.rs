//! The options that describe a test cluster, for `kt broker`, `kt dev`, `kt tour` and `kt chaos`.

use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};

use kt_broker::config::Props;
use kt_broker::{Cluster, ClusterBuilder, NewTopic, Release};
use kt_client::net::route;

use super::backup::{BackupArgs, Unpacked};
use super::client_config::ClientConfigFile;
use super::security::SecurityArgs;
use super::services::ServiceArgs;
use super::{LogArgs, parse_overrides, read_properties};
use crate::args::argv::Secret;
use crate::args::kind::LastWins;
use crate::process::system;
use crate::{CliError, CliResult};

/// The port of schema registries.
pub const DEFAULT_REGISTRY_PORT: u16 = 8081;

/// The `kt broker` command line. The doc comments are help text for users, so they name no Rust types.
#[derive(Debug, clap::Args)]
#[group(skip)]
pub struct Args {
    /// The port to listen on, or 0 for any free port. By default 9092; for 'kt dev', any free port.
    #[arg(long, add = LastWins)]
    port: Option<u16>,
    /// The address to listen on and to advertise to clients. By default 127.0.0.1.
    #[arg(long, add = LastWins)]
    host: Option<String>,
    /// The name under which clients reach this machine, such as host.docker.internal. By default, that of --host.
    #[arg(long, value_name = "HOST", value_parser = parse_host)]
    advertise: Option<String>,
    #[command(flatten)]
    cluster: ClusterArgs,
    #[command(flatten)]
    pub backup: BackupArgs,
    #[command(flatten)]
    security: SecurityArgs,
    /// Write a properties file with which any tool or Java client can connect. It is deleted when the broker stops.
    #[arg(long, value_name = "FILE", value_parser = crate::args::output::path())]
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
    pub services: ServiceArgs,
    #[command(flatten)]
    pub log: LogArgs,
}

impl Args {
    pub fn host(&self) -> &str {
        self.host.as_deref().unwrap_or("127.0.0.1")
    }

    pub(super) fn listens_everywhere(&self) -> bool {
        is_wildcard(self.host())
    }

    /// Whether the brokers listen on all interfaces, and nothing says under which name clients reach them.
    pub(super) fn lacks_advertised_host(&self) -> bool {
        let is_advertised = self
            .cluster
            .props()
            .is_ok_and(|props| props.contains_key("advertised.listeners"));

        self.listens_everywhere() && self.advertise.is_none() && !is_advertised
    }

    /// The values of `--topic`.
    pub fn topics(&self) -> &[String] {
        &self.cluster.topics
    }

    /// The address for the HTTP endpoint.
    pub fn control(&self) -> Option<&str> {
        self.control.as_deref()
    }

    /// For a command that runs in the same process, whose output the log would disturb.
    pub fn install_log(&self) -> CliResult {
        self.log.install_on_request()
    }

    pub fn nodes(&self) -> Option<u16> {
        self.cluster.nodes
    }

    /// The highest replication factor of the `--topic` options.
    pub fn replicas(&self) -> Option<u16> {
        let topics = self.cluster.topics.iter().filter_map(|word| parse_topic(word).ok());
        topics
            .filter_map(|topic| topic.replication_factor.try_into().ok())
            .max()
    }

    /// Whether the data would outlive the cluster.
    pub fn keeps_data(&self) -> CliResult<bool> {
        let props = self.cluster.props()?;

        Ok(self.cluster.data_dir.is_some() || props.keys().any(|key| key.ends_with("log.dir") || key == "log.dirs"))
    }

    /// As if `--schema-registry` were given.
    pub fn add_schema_registry(&mut self) {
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

    pub fn prepare_with(
        &self,
        default_port: u16,
        unpacked: Option<&Unpacked>,
    ) -> CliResult<(ClusterBuilder, ClientConfigFile<'_>)> {
        self.services.check_available()?;

        let host = self.host();
        let advertised_host = self.advertise.as_deref().unwrap_or(host);
        let mut security = self
            .security
            .prepare(advertised_host, self.cluster.data_dir.as_deref())?;

        let port = self.port.unwrap_or(default_port);
        let listener = format!("{}://{}:{port}", security.protocol, in_brackets(host));
        if let Some(name) = self.advertise.as_deref().map(in_brackets) {
            security.set(
                "advertised.listeners",
                &format!("{}://{name}:{port}", security.protocol),
            );

            // The name may not resolve on this machine, where the services and kt's commands run.
            let local = if is_wildcard(host) { "localhost" } else { host };
            security.set_client(route::MAP, &format!("{name}={}", in_brackets(local)));
        }

        let is_given =
            self.port.is_some() || self.host.is_some() || self.advertise.is_some() || self.security.changes_listener();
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
            let default = if default_port == 0 { 0 } else { DEFAULT_REGISTRY_PORT };
            builder = builder.schema_registry_with(security.schema_registry(host, port.unwrap_or(default))?);
        }
        let path = self.client_config.as_deref();
        let config = ClientConfigFile {
            path,
            security,
            advertised_host: self.advertise.as_deref().filter(|_| is_wildcard(host)).map(in_brackets),
        };
        Ok((builder, config))
    }
}

/// Cluster options, shared by `kt broker`, `kt dev` and `kt tour`.
#[derive(Debug, Default, clap::Args)]
pub struct ClusterArgs {
    /// Read this server.properties. Its listeners apply unless a port, a host, --tls or --sasl is given.
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Set a key of server.properties. Repeatable.
    #[arg(long = "override", value_name = "KEY=VALUE", add = Secret(super::secret_of_override))]
    overrides: Vec<String>,
    /// Keep the data in this directory. The default is a temporary one that is deleted on exit.
    #[arg(long, value_name = "DIR", value_parser = crate::args::output::path())]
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
    /// Respond with an error when a Metadata request creates a topic, as Apache Kafka does. By default, that response
    /// already has the topic.
    #[arg(long)]
    kafka_auto_create: bool,
    /// Create a topic. Configs come last, as in orders:3:cleanup.policy=compact:retention.ms=60000. Repeatable.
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

    /// The settings of `--config` and `--override`.
    fn props(&self) -> CliResult<Props> {
        let mut props = self
            .config
            .as_deref()
            .map(read_properties)
            .transpose()?
            .unwrap_or_default();

        props.extend(parse_overrides(&self.overrides)?);
        Ok(props)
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
        if self.kafka_auto_create {
            builder = builder.config("kt.auto.create.topics.async.enable", "true");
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

fn is_wildcard(host: &str) -> bool {
    host.parse().is_ok_and(|address: IpAddr| address.is_unspecified())
}

/// An IPv6 address needs them in front of a port.
fn in_brackets(host: &str) -> String {
    if host.contains(':') {
        format!("[{host}]")
    } else {
        host.to_owned()
    }
}

#[derive(Debug, thiserror::Error)]
#[error("expected a host name or an IP address that clients can connect to, without a port")]
struct InvalidHost;

fn parse_host(text: &str) -> Result<String, InvalidHost> {
    let is_name = !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c));

    if (is_name || text.parse::<IpAddr>().is_ok()) && !is_wildcard(text) {
        Ok(text.to_owned())
    } else {
        Err(InvalidHost)
    }
}

pub(super) fn parse_topic(word: &str) -> Result<NewTopic, CliError> {
    let bad = || {
        CliError::usage(format!(
            "--topic {word}: expected NAME[:PARTITIONS[:RF]][:KEY=VALUE]..."
        ))
    };

    let first_config = word.find('=').map_or(Some(word.len()), |at| word[..at].rfind(':'));
    let (shape, configs) = word.split_at(first_config.ok_or_else(bad)?);

    let mut parts = shape.split(':');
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
        configs: split_configs(configs).into_iter().collect(),
        ..NewTopic::default()
    })
}

/// A colon or a comma starts the next config only in front of `KEY=`, because values contain both.
fn split_configs(mut text: &str) -> Vec<(String, String)> {
    let mut configs = Vec::new();

    while let Some((before, value)) = text.rsplit_once('=')
        && let Some((rest, key)) = before.rsplit_once([':', ','])
    {
        configs.insert(0, (key.to_owned(), crate::args::units::expand(key, value)));
        text = rest;
    }
    configs
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn topics_on_the_command_line_are_parsed() {
        let t = parse_topic("orders:3:1").unwrap_or_else(|e| panic!("{e}"));
        assert_eq!((t.name.as_str(), t.partitions, t.replication_factor), ("orders", 3, 1));
        assert_eq!(parse_topic("orders").map(|t| t.partitions).ok(), Some(-1));
        for bad in ["", ":3", "a:x", "a:1:1:1", "a=b", "a:x:retention.ms=1"] {
            assert!(parse_topic(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn values_of_topic_configs_may_contain_the_separators() {
        let word = "t:2:cleanup.policy=compact,delete,retention.ms=5:leader.replication.throttled.replicas=0:1";
        let topic = parse_topic(word).unwrap_or_else(|e| panic!("{e}"));

        assert_eq!(topic.partitions, 2);
        assert_eq!(topic.configs["cleanup.policy"], "compact,delete");
        assert_eq!(topic.configs["retention.ms"], "5");
        assert_eq!(topic.configs["leader.replication.throttled.replicas"], "0:1");
    }
}
