//! The typed client configuration, read from Java's properties (Kafka: `AdminClientConfig`, `CommonClientConfigs`,
//! `ClientUtils.parseAndValidateAddresses`).
//!
//! A caller supplies a [`ConnectConfig`]: the bootstrap servers and the raw properties. [`ClientConfig::for_admin`]
//! validates it as Kafka's Admin client does, and fills in the defaults.

use std::time::Duration;

use super::config_def::{self, Client};
use super::config_providers;
use super::error::ApiError;
use super::props::Properties;

/// The cluster to connect to, and the client properties: a properties file, overridden by the command line.
#[derive(Clone, Debug, Default)]
pub struct ConnectConfig {
    pub bootstrap: Bootstrap,
    pub props: Properties,
}

impl ConnectConfig {
    /// The cluster of a producer or consumer with these properties. See [`ConnectConfig::inside_client`].
    pub fn of_client(props: &Properties) -> Self {
        let connect = Self {
            bootstrap: Bootstrap::FromProps,
            props: props.clone(),
        };
        connect.inside_client()
    }

    /// Adapts the properties of a producer or consumer for its internal Admin client, which looks up topics, offsets
    /// and coordinators. Java's producer and consumer need no Admin client for that, so properties that are valid for
    /// them must not fail the Admin client's validation.
    #[must_use]
    pub fn inside_client(&self) -> Self {
        // If the config providers fail, the Admin client reports that error later.
        let mut props = config_def::effective(&self.props).unwrap_or_else(|_| self.props.clone());

        // A producer's `retries` applies to its records, not to lookups. Producers and consumers never connect to
        // controllers.
        props.remove("retries");
        props.remove("bootstrap.controllers");

        // The Admin client rejects an API timeout that is invalid, or shorter than the request timeout.
        let request_timeout_ms = int(&props, "request.timeout.ms").unwrap_or(REQUEST_TIMEOUT_MS.into());
        let accepted_ms = request_timeout_ms..=i32::MAX.into();
        let is_accepted = int(&props, "default.api.timeout.ms").is_some_and(|ms| accepted_ms.contains(&ms));
        if props.contains_key("default.api.timeout.ms") && !is_accepted {
            props.set("default.api.timeout.ms", request_timeout_ms.to_string());
        }

        Self {
            bootstrap: self.bootstrap.clone(),
            props,
        }
    }
}

/// The default of `request.timeout.ms`.
const REQUEST_TIMEOUT_MS: u32 = 30_000;

/// `--bootstrap-server` or `--bootstrap-controller`, comma-separated `host:port`s.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Bootstrap {
    Servers(String),
    Controllers(String),
    /// Neither option: use `bootstrap.servers` or `bootstrap.controllers` from the properties.
    #[default]
    FromProps,
}

/// An unresolved host and port.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Address {
    pub host: String,
    pub port: u16,
}

impl Address {
    /// Whether the host is this machine, by its name alone.
    #[doc(hidden)]
    pub fn is_loopback(&self) -> bool {
        let ip = self.host.parse::<std::net::IpAddr>();

        self.host.eq_ignore_ascii_case("localhost") || ip.is_ok_and(|ip| ip.is_loopback())
    }
}

impl std::fmt::Display for Address {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.host.contains(':') {
            write!(f, "[{}]:{}", self.host, self.port)
        } else {
            write!(f, "{}:{}", self.host, self.port)
        }
    }
}

/// The typed configuration of a wire client. Durations correspond to the keys of the same name.
#[derive(Clone, Debug)]
pub struct ClientConfig {
    pub bootstrap: Vec<Address>,
    /// Whether the addresses belong to controllers (KIP-919).
    pub to_controllers: bool,
    pub client_id: String,
    pub request_timeout: Duration,
    /// Timeout of a call including all its retries: `default.api.timeout.ms`.
    pub api_timeout: Duration,
    pub retries: i32,
    pub retry_backoff: Duration,
    pub retry_backoff_max: Duration,
    pub reconnect_backoff: Duration,
    pub reconnect_backoff_max: Duration,
    pub connection_setup_timeout: Duration,
    /// All properties, for modules that read their own keys (TLS, SASL).
    pub props: Properties,
    /// Keys unknown to every Kafka client. Kafka: `These configurations '[..]' were supplied but are not used yet.`
    pub unknown_keys: Vec<String>,
    /// The warnings Kafka logs while it creates the client.
    pub warnings: Vec<String>,
}

impl ClientConfig {
    /// Reads the configuration of an Admin client.
    ///
    /// # Errors
    /// Kafka's `ConfigException` for invalid values. Errors that Kafka detects later are the cause of a
    /// `KafkaException: Failed to create new KafkaAdminClient`.
    pub fn for_admin(connect: &ConnectConfig) -> Result<Self, ApiError> {
        let mut props = connect.props.clone();
        match &connect.bootstrap {
            Bootstrap::Servers(list) => props.set("bootstrap.servers", list),
            Bootstrap::Controllers(list) => {
                props.remove("bootstrap.servers");
                props.set("bootstrap.controllers", list);
            }
            Bootstrap::FromProps => {}
        }

        let props = config_def::effective(&props).map_err(|e| config_providers::wrap_unknown_class_error(&props, e))?;
        config_def::validate(&props, Client::ADMIN)?;
        Self::from_valid(props)
            .map_err(|cause| ApiError::kafka("Failed to create new KafkaAdminClient").caused_by(cause))
    }

    /// `connections.max.idle.ms`. As in Java, a negative value keeps connections for ever.
    pub(crate) fn max_idle(&self) -> Duration {
        match int(&self.props, "connections.max.idle.ms") {
            Some(..0) => Duration::MAX,
            // The minimum is one second, as for librdkafka, because a connection must stay open between two requests of
            // one call.
            _ => millis(&self.props, "connections.max.idle.ms", 300_000).max(Duration::from_secs(1)),
        }
    }

    /// Reads properties that have passed `config_def::validate`, and checks the rules that Kafka applies only later.
    fn from_valid(props: Properties) -> Result<Self, ApiError> {
        let mut warnings = Vec::new();
        let (list, to_controllers) = bootstrap_list(&props, &mut warnings)?;

        let request_timeout = millis(&props, "request.timeout.ms", REQUEST_TIMEOUT_MS.into());
        let mut api_timeout = millis(&props, "default.api.timeout.ms", 60_000);
        if api_timeout < request_timeout {
            if props.contains_key("default.api.timeout.ms") {
                return Err(ApiError::config(
                    "The specified value of default.api.timeout.ms must be no smaller than the value of \
                     request.timeout.ms.",
                ));
            }
            api_timeout = request_timeout;
        }

        let waits = Waits::new(&props);
        let bootstrap = bootstrap_addresses(&list, &props)?;
        Ok(Self {
            bootstrap,
            to_controllers,
            client_id: props
                .get("client.id")
                .filter(|id| !id.is_empty())
                .unwrap_or("adminclient-1")
                .to_string(),
            request_timeout,
            api_timeout,
            retries: int(&props, "retries")
                .and_then(|n| i32::try_from(n).ok())
                .unwrap_or(i32::MAX),
            retry_backoff: waits.retry_backoff,
            retry_backoff_max: waits.retry_backoff_max,
            reconnect_backoff: waits.reconnect_backoff,
            reconnect_backoff_max: waits.reconnect_backoff_max,
            connection_setup_timeout: waits.connection_setup_timeout,
            unknown_keys: config_def::unknown_keys(&props),
            warnings,
            props,
        })
    }
}

/// The backoffs and timeouts that all of Java's clients derive from pairs of keys, an initial value and a maximum
/// (Kafka: `CommonClientConfigs`). The initial value never exceeds the maximum.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Waits {
    pub retry_backoff: Duration,
    pub retry_backoff_max: Duration,
    pub reconnect_backoff: Duration,
    pub reconnect_backoff_max: Duration,
    pub connection_setup_timeout: Duration,
}

impl Waits {
    pub fn new(props: &Properties) -> Self {
        let retry_backoff_max = millis(props, "retry.backoff.max.ms", 1000);
        let reconnect_backoff = millis(props, "reconnect.backoff.ms", 50);
        // Set alone, `reconnect.backoff.ms` is a constant pause.
        let reconnect_backoff_max = match props.get("reconnect.backoff.max.ms") {
            None if props.contains_key("reconnect.backoff.ms") => reconnect_backoff,
            _ => millis(props, "reconnect.backoff.max.ms", 1000),
        };

        let setup = millis(props, "socket.connection.setup.timeout.ms", 10_000);
        let setup_max = millis(props, "socket.connection.setup.timeout.max.ms", 30_000);
        Self {
            retry_backoff: millis(props, "retry.backoff.ms", 100).min(retry_backoff_max),
            retry_backoff_max,
            reconnect_backoff: reconnect_backoff.min(reconnect_backoff_max),
            reconnect_backoff_max,
            // The minimum is one second. Java can use a shorter timeout, because it doubles the timeout after each
            // failure, and does not count TLS and authentication.
            connection_setup_timeout: setup.min(setup_max).max(Duration::from_secs(1)),
        }
    }
}

/// Parses the bootstrap servers, and applies `client.dns.lookup`.
pub(crate) fn bootstrap_addresses(servers: &[String], props: &Properties) -> Result<Vec<Address>, ApiError> {
    let addresses = parse_addresses(servers)?;

    if props.get("client.dns.lookup") == Some("resolve_canonical_bootstrap_servers_only") {
        return Ok(addresses.into_iter().flat_map(canonical).collect());
    }
    Ok(addresses)
}

/// Replaces a DNS alias with the canonical names of the hosts behind it, because the brokers' Kerberos principals use
/// those names (KIP-235). A name that does not resolve is kept.
fn canonical(alias: Address) -> Vec<Address> {
    use std::net::ToSocketAddrs;
    let Ok(sockets) = (alias.host.as_str(), alias.port).to_socket_addrs() else {
        return vec![alias];
    };
    let name = |ip| dns_lookup::lookup_addr(&ip).unwrap_or_else(|_| ip.to_string());
    let hosts: indexmap::IndexSet<String> = sockets.map(|socket| name(socket.ip())).collect();
    let port = alias.port;
    hosts.into_iter().map(|host| Address { host, port }).collect()
}

/// Returns the bootstrap list that is set, without duplicates, and whether it names controllers.
fn bootstrap_list(props: &Properties, warnings: &mut Vec<String>) -> Result<(Vec<String>, bool), ApiError> {
    let servers = unique_items(props, "bootstrap.servers", warnings);
    let controllers = unique_items(props, "bootstrap.controllers", warnings);

    match (servers.is_empty(), controllers.is_empty()) {
        (true, true) => Err(ApiError::config(
            "You must set either bootstrap.servers or bootstrap.controllers",
        )),
        (false, false) => Err(ApiError::config(
            "You cannot set both bootstrap.servers and bootstrap.controllers",
        )),
        (false, true) => Ok((servers, false)),
        (true, false) => Ok((controllers, true)),
    }
}

/// Returns the items of a list without duplicates, and adds Kafka's warning if there were any.
fn unique_items(props: &Properties, key: &str, warnings: &mut Vec<String>) -> Vec<String> {
    let items = config_def::list(props.get(key).unwrap_or_default());
    let mut unique: Vec<String> = Vec::new();
    for item in &items {
        if !unique.contains(item) {
            unique.push(item.clone());
        }
    }

    if unique.len() < items.len() {
        let original = items.join(", ");
        let updated = unique.join(", ");
        warnings.push(format!(
            "Configuration key \"{key}\" contains duplicate values. Duplicates will be removed. \
             The original value is: [{original}], the updated value is: [{updated}]"
        ));
    }
    unique
}

/// Parses `host:port` entries, with an optional `NAME://` prefix and brackets around IPv6 addresses.
///
/// # Errors
/// `Invalid url in bootstrap.servers: ...`, `Invalid port in bootstrap.servers: ...` (Kafka names `bootstrap.servers`
/// even for controllers).
pub fn parse_addresses(urls: &[String]) -> Result<Vec<Address>, ApiError> {
    urls.iter()
        .filter(|u| !u.is_empty())
        .map(|u| parse_address(u))
        .collect()
}

pub(crate) fn parse_address(url: &str) -> Result<Address, ApiError> {
    let bad_url = || ApiError::config(format!("Invalid url in bootstrap.servers: {url}"));
    let name_char = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '%' | '.' | '_');
    let rest = match url.split_once("://") {
        Some((scheme, rest)) if scheme.chars().all(name_char) => rest,
        _ => url,
    };

    let (host, port) = rest.rsplit_once(':').ok_or_else(bad_url)?;
    let host = host.strip_prefix('[').unwrap_or(host);
    let host = host.strip_suffix(']').unwrap_or(host);
    let is_valid_host = host.chars().all(|c| name_char(c) || c == ':');
    let is_numeric_port = !port.is_empty() && port.chars().all(|c| c.is_ascii_digit());
    if !is_valid_host || !is_numeric_port {
        return Err(bad_url());
    }

    let port = port
        .parse()
        .map_err(|_| ApiError::config(format!("Invalid port in bootstrap.servers: {url}")))?;
    // An empty host means localhost, as in Java's InetSocketAddress.
    let host = if host.is_empty() { "localhost" } else { host };
    Ok(Address {
        host: host.to_string(),
        port,
    })
}

pub(crate) fn int(props: &Properties, key: &str) -> Option<i64> {
    props.get(key).and_then(|v| v.trim().parse().ok())
}

pub(crate) fn millis(props: &Properties, key: &str, default: u64) -> Duration {
    let value = int(props, key).and_then(|n| u64::try_from(n).ok());
    // The limit is 35 years, because some systems cannot add much more to the current time.
    Duration::from_millis(value.unwrap_or(default).min(1 << 40))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn admin(servers: &str, pairs: &[(&str, &str)]) -> Result<ClientConfig, ApiError> {
        let props = pairs.iter().copied().collect();
        ClientConfig::for_admin(&ConnectConfig {
            bootstrap: Bootstrap::Servers(servers.into()),
            props,
        })
    }

    #[track_caller]
    fn cause(result: Result<ClientConfig, ApiError>) -> String {
        let e = result.unwrap_err();
        assert_eq!(e.text(), "Failed to create new KafkaAdminClient");
        e.cause().unwrap().text().to_string()
    }

    #[test]
    fn addresses_parse_as_in_kafka() {
        let config = admin("PLAINTEXT://a.b:1, [::1]:2,c_d:3", &[]).unwrap();
        let shown: Vec<_> = config.bootstrap.iter().map(Address::to_string).collect();
        assert_eq!(shown, ["a.b:1", "[::1]:2", "c_d:3"]);
        assert_eq!(
            cause(admin("127.0.0.1", &[])),
            "Invalid url in bootstrap.servers: 127.0.0.1"
        );
        assert_eq!(
            cause(admin("127.0.0.1:x", &[])),
            "Invalid url in bootstrap.servers: 127.0.0.1:x"
        );
        assert_eq!(
            cause(admin("a:99999", &[])),
            "Invalid port in bootstrap.servers: a:99999"
        );
        assert_eq!(
            cause(admin("", &[])),
            "You must set either bootstrap.servers or bootstrap.controllers"
        );
        let both = [("bootstrap.controllers", "b:2")];
        assert_eq!(
            cause(admin("a:1", &both)),
            "You cannot set both bootstrap.servers and bootstrap.controllers"
        );
    }

    #[test]
    fn given_controllers_replace_the_servers_of_the_file() {
        let config = ClientConfig::for_admin(&ConnectConfig {
            bootstrap: Bootstrap::Controllers("c:9093".into()),
            props: [("bootstrap.servers", "b:9092")].into_iter().collect(),
        })
        .unwrap();
        assert_eq!(config.bootstrap[0].to_string(), "c:9093");
        assert!(config.to_controllers);
    }

    #[test]
    fn timeouts_have_kafkas_defaults_and_rules() {
        let config = admin("a:1", &[]).unwrap();
        assert_eq!(
            (config.request_timeout.as_secs(), config.api_timeout.as_secs()),
            (30, 60)
        );
        let config = admin("a:1", &[("request.timeout.ms", "90000")]).unwrap();
        assert_eq!(config.api_timeout.as_secs(), 90);
        let text = cause(admin("a:1", &[("default.api.timeout.ms", "10")]));
        assert!(
            text.starts_with("The specified value of default.api.timeout.ms must be no smaller"),
            "{text}"
        );
    }

    #[test]
    fn bootstrap_servers_get_their_canonical_names_on_request() {
        let lookup = [("client.dns.lookup", "resolve_canonical_bootstrap_servers_only")];
        let host = |pairs| admin("127.0.0.1:1", pairs).unwrap().bootstrap.remove(0).host;
        assert_eq!(host(&[]), "127.0.0.1");
        assert!(host(&lookup).starts_with("localhost"), "{}", host(&lookup));
    }

    #[test]
    fn pairs_of_keys_follow_javas_rules() {
        let config = admin("a:1", &[("reconnect.backoff.ms", "5000"), ("retry.backoff.ms", "5000")]).unwrap();
        let seconds = [
            config.reconnect_backoff,
            config.reconnect_backoff_max,
            config.retry_backoff,
        ];
        assert_eq!(seconds.map(|d| d.as_secs()), [5, 5, 1]);
        let config = admin("a:1", &[("socket.connection.setup.timeout.ms", "60000")]).unwrap();
        assert_eq!(config.connection_setup_timeout.as_secs(), 30);
    }

    #[test]
    fn the_admin_inside_a_client_ignores_the_rules_of_an_admin() {
        let props = [
            ("bootstrap.servers", ":9092 "),
            ("bootstrap.controllers", "c:1"),
            ("default.api.timeout.ms", "10000"),
            ("retries", "0"),
        ];
        let config = ClientConfig::for_admin(&ConnectConfig::of_client(&props.into_iter().collect())).unwrap();
        assert_eq!(config.bootstrap[0].to_string(), "localhost:9092");
        assert_eq!((config.api_timeout.as_secs(), config.retries), (30, i32::MAX));
    }

    #[test]
    fn duplicate_servers_are_dropped_with_a_warning() {
        let config = admin("a:1,a:1", &[("foo", "x")]).unwrap();
        assert_eq!((config.bootstrap.len(), config.warnings.len()), (1, 1));
        assert_eq!(config.unknown_keys, ["foo"]);
    }
}
