//! `kt broker --rest-proxy --connect --ui`: servers in the same process that are clients of the cluster like any other.

use std::path::PathBuf;

use kt_broker::Cluster;
use kt_client::props::Properties;
use kt_client::{ApiError, ConnectConfig, config::Address};
use kt_connect::{Mode, Worker};
use kt_console::Console;
use kt_rest::{PREFIX, ProxyOptions, RestProxy};

use super::ClientConfigFile;
use crate::commands::{console, rest_proxy};
use crate::{CliError, CliResult};

/// The port of Connect workers.
const CONNECT_PORT: u16 = 8083;

/// The group and the topics of Kafka's connect-distributed.properties, so that its worker can take over.
const WORKER: &[(&str, &str)] = &[
    ("group.id", "connect-cluster"),
    ("key.converter", "org.apache.kafka.connect.json.JsonConverter"),
    ("value.converter", "org.apache.kafka.connect.json.JsonConverter"),
    ("config.storage.topic", "connect-configs"),
    ("offset.storage.topic", "connect-offsets"),
    ("status.storage.topic", "connect-status"),
    ("offset.storage.partitions", "1"),
    ("status.storage.partitions", "1"),
    ("offset.flush.interval.ms", "10000"),
];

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

/// Which servers to start, and where.
#[derive(Debug, Default)]
pub struct RequestedServices<'a> {
    host: &'a str,
    rest_proxy: Option<u16>,
    connect: Option<u16>,
    ui: Option<u16>,
    #[cfg(feature = "schemas")]
    has_demo: bool,
}

impl ServiceArgs {
    pub fn on(self, host: &str, has_free_ports: bool) -> RequestedServices<'_> {
        let port = |given: Option<u16>, usual| given.unwrap_or(if has_free_ports { 0 } else { usual });
        RequestedServices {
            host,
            rest_proxy: self.rest_proxy.map(|given| port(given, rest_proxy::DEFAULT_PORT)),
            connect: self.connect.map(|given| port(given, CONNECT_PORT)),
            ui: self.ui.map(|given| port(given, console::DEFAULT_PORT)),
            #[cfg(feature = "schemas")]
            has_demo: self.demo,
        }
    }
}

#[derive(Debug)]
pub struct Services {
    rest_proxy: Option<RestProxy>,
    connect: Option<Worker>,
    console: Option<Console>,
    #[cfg(feature = "schemas")]
    demo: Option<kt_datagen::demo::Demo>,
}

impl RequestedServices<'_> {
    /// Without a `journal`, the console uses the user's.
    pub async fn start(
        &self,
        cluster: &Cluster,
        config: &ClientConfigFile<'_>,
        journal: Option<PathBuf>,
    ) -> CliResult<Services> {
        let failed = |option: &str, e: ApiError| CliError::failed(format!("{option}: {}", e.text()));
        let client = Properties::parse(config.text(cluster).as_bytes())?;
        let mut services = Services {
            rest_proxy: None,
            connect: None,
            console: None,
            #[cfg(feature = "schemas")]
            demo: None,
        };
        let brokers = cluster.bootstrap_servers().split(',').count();
        #[cfg(feature = "schemas")]
        if self.has_demo {
            let started = kt_datagen::demo::Demo::start(&client, brokers).await;
            services.demo = Some(started.map_err(|e| CliError::failed(format!("--demo: {e}")))?);
        }
        if let Some(port) = self.rest_proxy {
            let started = RestProxy::start(self.proxy_options(port, client.clone(), config)?).await;
            services.rest_proxy = Some(started.map_err(|e| failed("--rest-proxy", e))?);
        }
        if let Some(port) = self.connect {
            let props = self.worker_props(port, brokers, &client, config);
            let started = Worker::start_with_users(&props, Mode::Distributed, config.security.http_users()).await;
            services.connect = Some(started.map_err(|e| failed("--connect", e))?);
        }
        if let Some(port) = self.ui {
            let props = console_props(client, services.connect_url(), config);
            services.console = Some(console::start_embedded(cluster, props, self.host, port, journal).await?);
        }
        Ok(services)
    }

    fn proxy_options(
        &self,
        port: u16,
        mut props: Properties,
        config: &ClientConfigFile<'_>,
    ) -> CliResult<ProxyOptions> {
        for (key, value) in config.security.key_store() {
            props.set(format!("{PREFIX}{key}"), value);
        }
        let mut options = ProxyOptions::new(ConnectConfig {
            props,
            ..ConnectConfig::default()
        })?;
        (options.host, options.port) = (self.host.to_owned(), port);
        options.users = config.security.http_users();
        Ok(options)
    }

    fn worker_props(
        &self,
        port: u16,
        brokers: usize,
        client: &Properties,
        config: &ClientConfigFile<'_>,
    ) -> Properties {
        let mut props: Properties = WORKER.iter().copied().collect();
        for (key, value) in client.iter() {
            // Connectors do not inherit the worker's login. Converters are told about the registry by their connector.
            if !key.starts_with("schema.registry.") && !key.starts_with("basic.auth.") {
                for prefix in ["", "producer.", "consumer.", "admin."] {
                    props.set(format!("{prefix}{key}"), value);
                }
            }
        }
        for topic in ["config", "offset", "status"] {
            props.set(
                format!("{topic}.storage.replication.factor"),
                brokers.min(3).to_string(),
            );
        }
        let key_store = config.security.key_store();
        let scheme = if key_store.is_empty() { "http" } else { "https" };
        let host = self.host.to_owned();
        props.set("listeners", format!("{scheme}://{}", Address { host, port }));
        for (key, value) in key_store {
            props.set(format!("listeners.https.{key}"), value);
        }
        props
    }
}

/// The worker has the registry's certificate and users.
fn console_props(mut props: Properties, worker: Option<&str>, config: &ClientConfigFile<'_>) -> Properties {
    let Some(url) = worker else { return props };
    let shared = props.iter().filter(|(key, _)| key.starts_with("ssl.truststore."));
    let mut defaults = Vec::from_iter(shared.map(|(key, value)| (key.to_owned(), value.to_owned())));
    defaults.push(("url".to_owned(), url.to_owned()));
    defaults.extend(config.security.http_users().first().map(|user| {
        (
            "basic.auth.user.info".to_owned(),
            format!("{}:{}", user.name, user.password),
        )
    }));
    for (key, value) in defaults {
        props.set(format!("{}{key}", kt_ops::connect::PREFIX), value);
    }
    props
}

impl Services {
    /// With its token.
    pub fn console_url(&self) -> Option<String> {
        self.console.as_ref().map(Console::url)
    }

    pub fn rest_proxy_url(&self) -> Option<&str> {
        self.rest_proxy.as_ref().map(RestProxy::url)
    }

    pub fn connect_url(&self) -> Option<&str> {
        self.connect.as_ref().map(Worker::url)
    }

    /// To be called while the cluster still runs: both commit offsets.
    pub async fn stop(self) {
        #[cfg(feature = "schemas")]
        if let Some(demo) = self.demo {
            demo.stop().await;
        }
        if let Some(console) = self.console {
            console
                .stop()
                .await
                .iter()
                .for_each(|line| crate::ui::progress::tell(line));
        }
        if let Some(proxy) = self.rest_proxy {
            proxy.stop().await;
        }
        if let Some(worker) = self.connect
            && let Err(e) = worker.stop().await
        {
            tracing::warn!("--connect: {}", e.text());
        }
    }
}
