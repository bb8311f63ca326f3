//! A worker's properties (Kafka: `WorkerConfig`, `DistributedConfig`, `StandaloneConfig`).

use std::path::PathBuf;
use std::time::Duration;

use kt_client::net::route;
use kt_client::props::Properties;
use kt_client::{ApiError, config_def, config_providers, java_class};
use kt_connect_plugins::catalog::{self, Role};
use kt_connect_plugins::config::{Importance, Key, Type, Valid, with_prefix};
use kt_connect_plugins::{Config, ConfigDef, Error, Props};
use kt_records::storage::Topic;

use crate::Mode;
use crate::connectors::{self, Connector, USE_KAFKAS};
use crate::validation::overrides::Policy;

type Result<T> = std::result::Result<T, ApiError>;

/// The keys of the converters, each with its role.
pub(crate) const CONVERTERS: [(&str, Role); 3] = [
    ("header.converter", Role::HeaderConverter),
    ("key.converter", Role::Converter),
    ("value.converter", Role::Converter),
];

pub(crate) struct Settings {
    /// All of them, with their variables resolved.
    pub props: Props,
    pub home: Home,
    pub flush_interval: Duration,
    /// How long a task has to stop.
    pub grace: Duration,
    pub is_exactly_once: bool,
    pub creates_topics: bool,
    pub tracks_topics: bool,
    pub resets_topics: bool,
    pub policy: Policy,
    /// Whether the file connectors are available. They let every user of the REST API read and write the worker's files.
    pub offers_files: bool,
}

/// Where a worker keeps its state.
#[derive(Debug)]
pub(crate) enum Home {
    /// The offsets of sources. All else is lost with the process.
    File(PathBuf),
    Cluster(Box<Cluster>),
}

#[derive(Debug)]
pub(crate) struct Cluster {
    pub group: String,
    pub session_timeout: Duration,
    pub configs: Topic,
    pub offsets: Topic,
    pub status: Topic,
    /// `exactly.once.source.support` is `preparing` or `enabled`.
    pub writes_configs_in_transactions: bool,
}

/// The properties of a connector's clients.
#[derive(Clone, Debug)]
pub(crate) struct Clients {
    pub producer: Properties,
    pub consumer: Properties,
    pub admin: Properties,
}

fn key(name: &str, kind: Type) -> Key {
    Key::new(name, kind, Importance::High, "")
}

fn definition(mode: Mode) -> ConfigDef {
    let mut keys = vec![
        key("bootstrap.servers", Type::List).required(),
        key("key.converter", Type::Class).required(),
        key("value.converter", Type::Class).required(),
        key("offset.flush.interval.ms", Type::Long).default("60000"),
        key("task.shutdown.graceful.timeout.ms", Type::Long).default("5000"),
        key("topic.creation.enable", Type::Boolean).default("true"),
        key("topic.tracking.enable", Type::Boolean).default("true"),
        key("topic.tracking.allow.reset", Type::Boolean).default("true"),
    ];
    let required = |name| key(name, Type::String).required().valid(Valid::NonEmpty);
    match mode {
        Mode::Standalone => keys.push(required("offset.storage.file.filename")),
        Mode::Distributed => keys.extend([
            required("group.id"),
            key("session.timeout.ms", Type::Int)
                .default("10000")
                .valid(Valid::AtLeast(1)),
            key("exactly.once.source.support", Type::String)
                .default("disabled")
                .valid(Valid::OneOfAnyCase(&["DISABLED", "ENABLED", "PREPARING"])),
        ]),
    }
    if matches!(mode, Mode::Distributed) {
        keys.extend(topic_keys(Valid::NonEmpty));
    }
    ConfigDef::new(keys)
}

/// `names` checks the names of the topics.
fn topic_keys(names: Valid) -> Vec<Key> {
    let required = |name| key(name, Type::String).required().valid(names);
    let factor = |name| {
        key(name, Type::Short)
            .default("3")
            .valid(Valid::BetweenOr(1, i16::MAX.into(), -1))
    };
    let partitions = |name| key(name, Type::Int).valid(Valid::BetweenOr(1, i32::MAX.into(), -1));
    vec![
        required("offset.storage.topic"),
        partitions("offset.storage.partitions").default("25"),
        factor("offset.storage.replication.factor"),
        required("config.storage.topic"),
        factor("config.storage.replication.factor"),
        required("status.storage.topic"),
        partitions("status.storage.partitions").default("5"),
        factor("status.storage.replication.factor"),
    ]
}

/// The topics that a distributed worker with these properties creates, each with the start of its keys, such as `offset`.
///
/// # Errors
/// Kafka's `ConfigException`.
pub fn internal_topics(given: &Properties) -> Result<[(&'static str, Topic); 3]> {
    let props = resolved(given)?;
    let config = ConfigDef::new(topic_keys(Valid::Any))
        .parse(&props)
        .map_err(|e| ApiError::config(e.0))?;
    let topics = ["offset", "config", "status"].map(|kind| (kind, topic(kind, &config, &props)));
    match topics.iter().find(|(_, topic)| topic.name.is_empty()) {
        Some((kind, _)) => Err(ApiError::config(format!(
            "Must specify non-empty value for required internal topic config: '{kind}.storage.topic'."
        ))),
        None => Ok(topics),
    }
}

fn resolved(given: &Properties) -> Result<Props> {
    let effective = config_def::effective(given)?;
    Ok(Props::from_iter(
        effective
            .iter()
            .map(|(name, value)| (name.to_owned(), value.to_owned())),
    ))
}

fn millis(config: &Config, name: &str) -> Duration {
    Duration::from_millis(
        config
            .number(name)
            .unwrap_or(0)
            .clamp(0, i32::MAX.into())
            .unsigned_abs(),
    )
}

/// `kind` is `config`, `offset` or `status`.
fn topic(kind: &str, config: &Config, props: &Props) -> Topic {
    let prefix = format!("{kind}.storage.");
    let mut configs = with_prefix(props, &prefix);
    configs.retain(|name, _| !["topic", "partitions", "replication.factor"].contains(&name.as_str()));
    configs.insert("cleanup.policy".into(), "compact".into());
    let number = |name| config.number(&format!("{prefix}{name}")).unwrap_or(1);
    Topic {
        name: config.text(&format!("{prefix}topic")).unwrap_or_default().to_owned(),
        partitions: number("partitions") as i32,
        replication_factor: number("replication.factor") as i16,
        factor_key: format!("{prefix}replication.factor"),
        configs: configs.into_iter().collect(),
    }
}

impl Settings {
    pub fn new(given: &Properties, mode: Mode) -> Result<Self> {
        let mut props = resolved(given)?;
        let config = definition(mode).parse(&props).map_err(|e| ApiError::config(e.0))?;
        let simple = "org.apache.kafka.connect.storage.SimpleHeaderConverter";
        props.entry("header.converter".into()).or_insert_with(|| simple.into());
        for (name, role) in CONVERTERS {
            if !catalog::find(&props[name]).is_some_and(|plugin| plugin.is(role)) {
                return Err(java_class::in_setting(name, &props[name], USE_KAFKAS));
            }
        }
        let exactly_once = config.text("exactly.once.source.support").map(str::to_lowercase);
        let home = match config.text("offset.storage.file.filename") {
            Some(file) => Home::File(file.into()),
            None => Home::Cluster(Box::new(Cluster {
                group: config.text("group.id").unwrap_or_default().to_owned(),
                session_timeout: millis(&config, "session.timeout.ms"),
                configs: topic("config", &config, &props),
                offsets: topic("offset", &config, &props),
                status: topic("status", &config, &props),
                writes_configs_in_transactions: exactly_once.as_deref() != Some("disabled"),
            })),
        };
        Ok(Self {
            home,
            flush_interval: millis(&config, "offset.flush.interval.ms"),
            grace: millis(&config, "task.shutdown.graceful.timeout.ms"),
            is_exactly_once: exactly_once.as_deref() == Some("enabled"),
            creates_topics: config.flag("topic.creation.enable"),
            tracks_topics: config.flag("topic.tracking.enable"),
            resets_topics: config.flag("topic.tracking.allow.reset"),
            policy: Policy::new(&props)?,
            offers_files: true,
            props,
        })
    }

    pub fn cluster(&self) -> Option<&Cluster> {
        match &self.home {
            Home::Cluster(cluster) => Some(cluster),
            Home::File(_) => None,
        }
    }

    pub fn offers(&self, connector: &Connector) -> bool {
        self.offers_files || !connector.uses_files()
    }

    /// The connector that a config names, if this worker may run it.
    pub fn connector(&self, config: &Props) -> kt_connect_plugins::Result<&'static Connector> {
        let connector = connectors::of(config)?;
        if self.offers(connector) {
            return Ok(connector);
        }

        Err(Error::connect(format!(
            "{} is not available, because it would let other machines read and write this worker's files without \
             authentication. Listen on 127.0.0.1, require authentication, or add connect-file.jar to plugin.path.",
            connector.class
        )))
    }

    /// The properties of the worker's own clients.
    pub fn own_client(&self) -> Properties {
        let of_the_group = ["group.id", "session.timeout.ms", "heartbeat.interval.ms"];
        let is_meant = |name: &str| {
            (config_def::is_defined(name) || config_def::OWN_KEYS.contains(&name)) && !of_the_group.contains(&name)
        };
        let all = self
            .props
            .iter()
            .filter(|(name, _)| is_meant(name) && !name.starts_with("config.providers"));
        let mut props: Properties = all.map(|(name, value)| (name.as_str(), value.as_str())).collect();
        props.set_default("client.id", "connect-worker");
        props
    }

    /// The way to the worker's cluster and to registries, which all its clients take.
    pub fn route(&self) -> Props {
        let mut props = self.props.clone();
        props.retain(|name, _| route::KEYS.contains(&name.as_str()));
        props
    }

    /// The clients of a task, as Kafka sets them up: only the admin client inherits the worker's own properties.
    pub fn clients(&self, config: &Props, connector: &str, task: usize) -> Clients {
        let client = |kind: &str, mut props: Properties, id: &str| {
            props.set("bootstrap.servers", &self.props["bootstrap.servers"]);
            props.override_with(&self.route().into_iter().collect());
            props.set("client.id", format!("connector-{id}-{connector}-{task}"));
            let mut overrides = with_prefix(config, &format!("{kind}.override."));
            // Validation does not look at clients that a connector seldom needs.
            overrides.retain(|name, _| self.policy.objection(name).is_none());
            for (name, value) in with_prefix(&self.props, &format!("{kind}."))
                .into_iter()
                .chain(overrides)
            {
                props.set(name, value);
            }
            props
        };
        let mut consumer = client("consumer", Properties::new(), "consumer");
        consumer.set_default("group.id", format!("connect-{connector}"));
        consumer.set_default("auto.offset.reset", "earliest");
        Clients {
            producer: client("producer", Properties::new(), "producer"),
            admin: client("admin", self.own_client(), "adminclient"),
            consumer,
        }
    }

    /// That of a source's task, with exactly-once.
    pub fn transactional_id(&self, connector: &str, task: usize) -> Option<String> {
        let cluster = self.cluster().filter(|_| self.is_exactly_once)?;
        Some(format!("{}-{connector}-{task}", cluster.group))
    }

    /// Resolves the variables in a connector's config with the worker's providers.
    pub fn resolve(&self, config: &Props) -> kt_connect_plugins::Result<Props> {
        // The prefix keeps a connector from naming providers of its own.
        const OWN: &str = "connector.";
        // Whoever reaches the REST API could run any program here.
        let is_for_files = |name: &&String| {
            config_def::OWN_KEYS
                .iter()
                .any(|own| format!(".{name}").ends_with(&format!(".{own}")))
        };
        if let Some(name) = config.keys().find(is_for_files) {
            return Err(Error::config(format!(
                "A connector cannot set {name}. Only the worker's own file can."
            )));
        }
        let providers = self
            .props
            .iter()
            .filter(|(name, _)| name.starts_with("config.providers"));
        let mut all: Properties = providers.map(|(name, value)| (name.as_str(), value.as_str())).collect();
        config
            .iter()
            .for_each(|(name, value)| all.set(format!("{OWN}{name}"), value));
        let resolved = config_providers::resolve(&all).map_err(|e| Error::config(e.text()))?;
        let own = |(name, value): (&str, &str)| Some((name.strip_prefix(OWN)?.to_owned(), value.to_owned()));
        Ok(resolved.iter().filter_map(own).collect())
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    pub fn props(lines: &str) -> Props {
        kt_java::properties::parse(lines).unwrap().into_iter().collect()
    }

    pub fn standalone(more: &str) -> Result<Settings> {
        let lines =
            "bootstrap.servers=b:1\nkey.converter=String\nvalue.converter=String\noffset.storage.file.filename=f";
        Settings::new(
            &props(&format!("{lines}\n{more}")).into_iter().collect(),
            Mode::Standalone,
        )
    }

    #[test]
    fn a_connector_overrides_what_the_worker_sets_for_its_clients() {
        let settings = standalone("security.protocol=SSL\nconsumer.fetch.min.bytes=2\nconsumer.client.rack=a").unwrap();
        let clients = settings.clients(&props("consumer.override.client.rack=b"), "c", 1);
        let names = [
            "fetch.min.bytes",
            "client.rack",
            "group.id",
            "client.id",
            "security.protocol",
        ];
        let expected = [
            Some("2"),
            Some("b"),
            Some("connect-c"),
            Some("connector-consumer-c-1"),
            None,
        ];
        assert_eq!(names.map(|name| clients.consumer.get(name)), expected);
        assert_eq!(clients.admin.get("security.protocol"), Some("SSL"));
    }

    #[test]
    fn only_the_workers_providers_resolve_variables() {
        let provider = "config.providers=env\nconfig.providers.env.class=org.apache.kafka.common.config.provider.\
                        EnvVarConfigProvider\n";
        let config = props(&format!("{provider}a=${{env:CARGO_PKG_NAME}}"));
        assert_eq!(standalone("").unwrap().resolve(&config).unwrap(), config);
        assert_eq!(
            standalone(provider).unwrap().resolve(&config).unwrap()["a"],
            "kt-connect"
        );
    }

    #[test]
    fn a_converter_in_a_jar_is_refused() {
        let e = standalone("value.converter=com.example.Xml").err().unwrap();
        assert!(
            e.text()
                .contains("com.example.Xml is a Java class, which kt cannot run"),
            "{e}"
        );
    }

    #[test]
    fn only_the_worker_names_routes_and_commands() {
        let settings = standalone("kt.via=ssh://b").unwrap();
        assert_eq!(
            settings.clients(&Props::new(), "c", 0).producer.get("kt.via"),
            Some("ssh://b")
        );
        for key in [
            "producer.override.kt.token.command",
            "source.cluster.kt.via",
            "value.converter.kt.map",
            "kt.via",
        ] {
            assert!(
                settings
                    .resolve(&props(&format!("{key}=x")))
                    .unwrap_err()
                    .to_string()
                    .contains(key)
            );
        }
    }
}
