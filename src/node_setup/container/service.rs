//! The servers that a container can be besides a broker, with the variables of Confluent's images for them.

use std::collections::BTreeMap;

use super::settings::spelled_as_setting;
use super::{Error, Result};

/// Says what the container is, if its variables would fit several servers.
pub const ROLE_VARIABLE: &str = "KT_ROLE";

/// Any of these makes the container a broker: Confluent's broker takes variables of the REST proxy, too.
pub const OF_BROKERS: [&str; 4] = [
    "KAFKA_PROCESS_ROLES",
    "KAFKA_LISTENERS",
    "KAFKA_ADVERTISED_LISTENERS",
    "KAFKA_ZOOKEEPER_CONNECT",
];

/// The starts of settings for the JVM and its logs, and of others that have nothing to do here.
const NEEDLESS: [&str; 10] = [
    "log4j",
    "opts",
    "heap.opts",
    "jmx",
    "jvm.",
    "debug",
    "host.name",
    "cub.",
    "zookeeper.",
    "kafkastore.connection.url",
];

/// The ports of Confluent's images.
const REGISTRY_PORT: u16 = 8081;
const PROXY_PORT: u16 = 8082;

type Settings = BTreeMap<String, String>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    Registry,
    Worker,
    Proxy,
}

/// How to start a server.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Service {
    /// The arguments of `kt`. The path of the properties file comes after them.
    pub words: Vec<String>,
    /// What the file has. As in Confluent's images, `\` begins an escape.
    pub settings: BTreeMap<String, String>,
    /// The settings that have no effect.
    pub ignored: Vec<String>,
}

impl Role {
    const ALL: [Self; 3] = [Self::Registry, Self::Worker, Self::Proxy];

    fn name(self) -> &'static str {
        match self {
            Self::Registry => "schema-registry",
            Self::Worker => "connect",
            Self::Proxy => "rest-proxy",
        }
    }

    fn prefix(self) -> &'static str {
        match self {
            Self::Registry => "SCHEMA_REGISTRY_",
            Self::Worker => "CONNECT_",
            Self::Proxy => "KAFKA_REST_",
        }
    }

    /// The variables that name the cluster: its brokers, and then its ZooKeeper.
    fn cluster_variables(self) -> [String; 2] {
        let names = match self {
            Self::Registry => ["KAFKASTORE_BOOTSTRAP_SERVERS", "KAFKASTORE_CONNECTION_URL"],
            Self::Worker | Self::Proxy => ["BOOTSTRAP_SERVERS", "ZOOKEEPER_CONNECT"],
        };
        names.map(|name| format!("{}{name}", self.prefix()))
    }

    /// What a container with these variables is. `None` stands for a broker or its controller.
    ///
    /// # Errors
    /// They fit several servers.
    pub fn of(variables: &Settings) -> Result<Option<Self>> {
        match variables.get(ROLE_VARIABLE).map(String::as_str) {
            Some("broker" | "zookeeper") => return Ok(None),
            Some(name) => {
                let role = Self::ALL.into_iter().find(|role| role.name() == name);
                return role.map(Some).ok_or_else(|| Error::UnknownRole(name.to_owned()));
            }
            None if OF_BROKERS.iter().any(|name| variables.contains_key(*name)) => return Ok(None),
            None => {}
        }
        let is_meant = |role: &Self| role.cluster_variables().iter().any(|name| variables.contains_key(name));
        match Vec::from_iter(Self::ALL.into_iter().filter(is_meant))[..] {
            [] => Ok(None),
            [role] => Ok(Some(role)),
            _ => Err(Error::AmbiguousRole),
        }
    }

    /// # Errors
    /// The brokers are not named, or a variable asks for what kt lacks and must not go without.
    pub fn service(self, variables: &Settings) -> Result<Service> {
        let [servers, _] = self.cluster_variables();
        if !variables.contains_key(&servers) {
            return Err(Error::NoBootstrapServers { variable: servers });
        }
        let own = variables.iter().filter_map(|(name, value)| {
            let setting = spelled_as_setting(name.strip_prefix(self.prefix())?);
            // Kubernetes describes a service of the same name in variables such as CONNECT_PORT=tcp://10.0.0.1:8083.
            let is_link =
                setting.starts_with("service.") || setting.starts_with("port.") || value.starts_with("tcp://");
            let is_needless = NEEDLESS.iter().any(|start| setting.starts_with(start));
            (!is_link && !is_needless).then(|| (setting, value.clone()))
        });
        match self {
            Self::Registry => self.registry(own.collect()),
            Self::Proxy => self.proxy(own.collect()),
            Self::Worker => Ok(worker(own.collect())),
        }
    }

    fn refusal(self, setting: &str, reason: &str) -> Error {
        Error::Variable {
            variable: format!("{}{}", self.prefix(), setting.replace('.', "_").to_uppercase()),
            reason: reason.to_owned(),
        }
    }

    /// What the registry and the proxy have in common: a listener with its key store, and no logins but kt's own. Takes
    /// those settings out of `own`. `prefix` is that of the server's settings in its file.
    fn server(self, own: &mut Settings, prefix: &str, default_port: u16) -> Result<Service> {
        let guards = [
            "authentication.method",
            "ssl.client.auth",
            "ssl.client.authentication",
            "resource.extension.class",
            "schema.registry.resource.extension.class",
            "kafka.rest.resource.extension.class",
            "rest.servlet.initializor.classes",
        ];
        for guard in guards {
            if own
                .remove(guard)
                .is_some_and(|value| !matches!(value.to_lowercase().as_str(), "" | "none" | "false"))
            {
                let why = format!(
                    "kt cannot secure the server in this way; it authenticates the users of {}USERS=NAME:PASSWORD,...",
                    self.prefix()
                );
                return Err(self.refusal(guard, &why));
            }
        }
        let port = own.remove("port").unwrap_or_else(|| default_port.to_string());
        let listeners = own.remove("listeners").unwrap_or_else(|| format!("http://:{port}"));
        let (first, others) = listeners.split_once(',').unwrap_or((&listeners, ""));
        let parts = first
            .trim()
            .trim_end_matches('/')
            .split_once("://")
            .and_then(|(scheme, address)| {
                let (host, port) = address.rsplit_once(':')?;
                let is_secure = ["http", "https"]
                    .iter()
                    .position(|known| known.eq_ignore_ascii_case(scheme))?
                    == 1;
                Some((is_secure, host.trim_matches(['[', ']']), port.parse::<u16>().ok()?))
            });
        let (is_secure, host, port) = parts.ok_or_else(|| self.refusal("listeners", "write it as http://HOST:PORT"))?;
        let host = if host.is_empty() { "0.0.0.0" } else { host };
        let port = port.to_string();
        let words = [self.name(), "--host", host, "--port", &port];
        let mut service = Service {
            words: words.map(str::to_owned).into(),
            ..Service::default()
        };
        service
            .ignored
            .extend((!others.is_empty()).then(|| format!("the listener {others}")));
        if is_secure {
            if !own.keys().any(|key| key.starts_with("ssl.keystore.")) {
                return Err(self.refusal("ssl.keystore.location", "a listener with https needs it"));
            }
            let stores: Settings;
            (stores, *own) = std::mem::take(own)
                .into_iter()
                .partition(|(key, _)| key.starts_with("ssl.key"));
            service
                .settings
                .extend(stores.into_iter().map(|(key, value)| (format!("{prefix}{key}"), value)));
        }
        let users = own
            .remove("users")
            .map(|users| (format!("{prefix}basic.auth.user.info"), users));
        service.settings.extend(users);
        Ok(service)
    }

    fn registry(self, mut own: Settings) -> Result<Service> {
        let mut service = self.server(&mut own, "schema.registry.", REGISTRY_PORT)?;
        if own.remove("kafkastore.topic").is_some_and(|topic| topic != "_schemas") {
            return Err(self.refusal("kafkastore.topic", "kt keeps schemas only in the topic _schemas"));
        }
        let levels = ["avro.compatibility.level", "schema.compatibility.level"].map(|key| own.remove(key));
        if let Some(level) = levels.into_iter().flatten().last() {
            service.words.push(format!("--level={}", level.trim().to_uppercase()));
        }
        for (key, value) in own {
            match key.strip_prefix("kafkastore.") {
                Some(key) if is_for_connections(key) => service.add_for_client(key, value),
                _ => service.ignored.push(key),
            }
        }
        service.words.push("--command-config".to_owned());
        Ok(service)
    }

    fn proxy(self, mut own: Settings) -> Result<Service> {
        let mut service = self.server(&mut own, kt_client::rest::PROXY_PREFIX, PROXY_PORT)?;
        for (key, value) in own {
            let starts = |starts: &[&str]| starts.iter().any(|start| key.starts_with(start));
            if starts(&["producer.", "consumer.", "advertised.listeners"]) {
                if let Some(value) = without_monitoring(&key, value, &mut service.ignored) {
                    service
                        .settings
                        .insert(format!("{}{key}", kt_client::rest::PROXY_PREFIX), value);
                }
            } else if starts(&["client.", "schema.registry.", "bootstrap.servers"]) {
                let key = key.strip_prefix("client.").filter(|rest| *rest != "id").unwrap_or(&key);
                service.add_for_client(key, value);
            } else {
                service.ignored.push(key);
            }
        }
        service.words.push("--command-config".to_owned());
        Ok(service)
    }
}

impl Service {
    fn add_for_client(&mut self, key: &str, mut value: String) {
        if key == "bootstrap.servers" {
            // The registry's images want PLAINTEXT://broker:9092.
            let bare = value.split(',').filter_map(|server| server.trim().rsplit("://").next());
            value = bare.collect::<Vec<_>>().join(",");
        }
        self.settings.insert(key.to_owned(), value);
    }

    /// The text of the properties file.
    pub fn text(&self) -> String {
        self.settings
            .iter()
            .map(|(key, value)| format!("{key}={value}\n"))
            .collect()
    }
}

fn is_for_connections(key: &str) -> bool {
    ["bootstrap.servers", "security.", "ssl.", "sasl."]
        .iter()
        .any(|start| key.starts_with(start))
}

/// Confluent's examples report to its Control Center through Java classes, which change no record.
fn without_monitoring(key: &str, value: String, ignored: &mut Vec<String>) -> Option<String> {
    let is_monitoring = |class: &str| class.trim().starts_with("io.confluent.monitoring.");
    if key.ends_with("interceptor.classes") && value.split(',').all(is_monitoring) {
        ignored.push(key.to_owned());
        return None;
    }
    Some(value)
}

fn worker(mut own: Settings) -> Service {
    let mut service = Service {
        words: vec!["connect-distributed".to_owned()],
        ..Service::default()
    };
    let (host, port) = (own.remove("rest.host.name"), own.remove("rest.port"));
    let listener = format!(
        "http://{}:{}",
        host.unwrap_or_default(),
        port.as_deref().unwrap_or("8083")
    );
    own.entry("listeners".to_owned()).or_insert(listener);

    // For kt's worker, a listener without a host is on loopback, where nothing outside the container reaches it.
    for key in ["listeners", "admin.listeners"] {
        if let Some(urls) = own.get_mut(key) {
            *urls = urls.replace("://:", "://0.0.0.0:");
        }
    }

    for (key, value) in own {
        if let Some(value) = without_monitoring(&key, value, &mut service.ignored) {
            service.add_for_client(&key, value);
        }
    }
    service
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `variables` are words of the form `NAME=VALUE`.
    fn service(variables: &str) -> Result<Option<Service>, String> {
        let pairs = variables.split_whitespace().filter_map(|word| word.split_once('='));
        let variables = pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        let service = Role::of(&variables).and_then(|role| role.map(|role| role.service(&variables)).transpose());
        service.map_err(|e| e.to_string())
    }

    fn command(variables: &str) -> Option<String> {
        service(variables).unwrap().map(|service| service.words.join(" "))
    }

    #[test]
    fn the_variable_that_names_the_cluster_chooses_the_server() {
        assert_eq!(
            command("SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS=b:1 SCHEMA_REGISTRY_PORT=tcp://10.0.0.1:80").unwrap(),
            "schema-registry --host 0.0.0.0 --port 8081 --command-config"
        );
        let both = "CONNECT_BOOTSTRAP_SERVERS=b:1 KAFKA_REST_BOOTSTRAP_SERVERS=b:1";
        assert!(service(both).unwrap_err().contains("set KT_ROLE"));
        assert_eq!(
            command(&format!("{both} KT_ROLE=connect")).unwrap(),
            "connect-distributed"
        );
        assert_eq!(command(&format!("{both} KAFKA_PROCESS_ROLES=broker")), None);
        assert_eq!(command("SCHEMA_REGISTRY_URL=http://r:1 CONNECT_TIMEOUT=5"), None);
    }

    #[test]
    fn a_worker_listens_on_all_interfaces_of_its_container() {
        for variable in ["", "CONNECT_LISTENERS=http://:8083"] {
            let worker = service(&format!("CONNECT_BOOTSTRAP_SERVERS=b:1 {variable}"));

            assert_eq!(worker.unwrap().unwrap().settings["listeners"], "http://0.0.0.0:8083");
        }
    }

    #[test]
    fn what_would_be_open_or_empty_without_a_setting_does_not_start() {
        let registry = "SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS=b:1 SCHEMA_REGISTRY_";
        for (variables, named) in [
            (
                format!("{registry}AUTHENTICATION_METHOD=BASIC"),
                "_AUTHENTICATION_METHOD: ",
            ),
            (format!("{registry}KAFKASTORE_TOPIC=mine"), "_KAFKASTORE_TOPIC: "),
            (format!("{registry}LISTENERS=https://:1"), "_SSL_KEYSTORE_LOCATION: "),
            (
                "KAFKA_REST_ZOOKEEPER_CONNECT=z:1".to_owned(),
                "KAFKA_REST_BOOTSTRAP_SERVERS",
            ),
        ] {
            let error = service(&variables).unwrap_err();
            assert!(error.contains(named), "{error}");
        }
    }

    #[test]
    fn the_settings_of_a_proxy_go_to_its_listener_and_its_clients() {
        let proxy = service(
            "KAFKA_REST_BOOTSTRAP_SERVERS=SSL://a:1,SSL://b:2 KAFKA_REST_LISTENERS=https://[::]:8086
             KAFKA_REST_SSL_KEYSTORE_LOCATION=/own.jks KAFKA_REST_CLIENT_SSL_KEYSTORE_LOCATION=/client.jks
             KAFKA_REST_CONSUMER_INSTANCE_TIMEOUT_MS=9 KAFKA_REST_ACCESS_CONTROL_ALLOW_ORIGIN=* KAFKA_REST_USERS=a:b",
        );
        let proxy = proxy.unwrap().unwrap();
        assert_eq!(proxy.words[1..5], ["--host", "::", "--port", "8086"]);
        assert_eq!(
            proxy.text(),
            "bootstrap.servers=a:1,b:2\nrest.proxy.basic.auth.user.info=a:b\nrest.proxy.consumer.instance.timeout.ms=9\n\
             rest.proxy.ssl.keystore.location=/own.jks\nssl.keystore.location=/client.jks\n"
        );
        assert_eq!(proxy.ignored, ["access.control.allow.origin"]);
    }
}
