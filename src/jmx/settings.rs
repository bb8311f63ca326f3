//! The client properties `kt.jmx.*`: ports, credentials and TLS.

use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use kt_client::admin::NodeInfo;
use kt_client::config::Address;
use kt_client::net::route::Route;
use kt_client::props::Properties;
use kt_formats::wire::system_properties::SystemProperties;
use kt_formats::wire::tls::TlsMaterial;
use tokio_rustls::rustls::ClientConfig;

use crate::{Error, ServiceUrl};

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);

/// What may follow `kt.jmx.`.
const KEYS: &[&str] = &[
    "port",
    "username",
    "password",
    "timeout.ms",
    "registry.ssl",
    "ssl",
    "ssl.endpoint.identification.algorithm",
    "ssl.key.password",
    "ssl.keymanager.algorithm",
    "ssl.keystore.certificate.chain",
    "ssl.keystore.key",
    "ssl.keystore.location",
    "ssl.keystore.password",
    "ssl.keystore.type",
    "ssl.truststore.certificates",
    "ssl.truststore.location",
    "ssl.truststore.password",
    "ssl.truststore.type",
];

/// How to connect to a JVM.
#[derive(Clone)]
pub struct Settings {
    /// The user name and the password.
    pub credentials: Option<Vec<String>>,
    /// Whether the JMX port itself speaks TLS. The server behind it says in its stub whether it does.
    pub registry_uses_tls: bool,
    /// Whether a server without TLS is refused, before it gets the credentials.
    pub requires_tls: bool,
    pub verifies_hostname: bool,
    /// For each call.
    pub timeout: Duration,
    pub(crate) route: Route,
    props: Properties,
}

/// Omits passwords.
impl fmt::Debug for Settings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Settings").finish_non_exhaustive()
    }
}

impl Settings {
    /// # Errors
    /// A property is malformed or unknown. Ignoring a mistyped `kt.jmx.ssl` would send the password in plaintext.
    pub fn of(props: &Properties) -> Result<Self, Error> {
        if let Some(key) = unknown_key(props) {
            return Err(Error::UnknownSetting(key.to_owned()));
        }

        let credentials = match (get(props, "username"), get(props, "password")) {
            (Some(username), Some(password)) => Some(vec![username.to_owned(), password.to_owned()]),
            (None, None) => None,
            _ => return Err(invalid("username", "set together with kt.jmx.password")),
        };

        let timeout = match get(props, "timeout.ms").map(str::parse::<u32>) {
            None => DEFAULT_TIMEOUT,
            Some(Ok(ms @ 1..)) => Duration::from_millis(ms.into()),
            Some(_) => return Err(invalid("timeout.ms", "a positive number")),
        };

        let registry_uses_tls = flag(props, "registry.ssl")?.unwrap_or(false);
        Ok(Self {
            credentials,
            registry_uses_tls,
            requires_tls: flag(props, "ssl")?.unwrap_or(registry_uses_tls),
            verifies_hostname: !matches!(get(props, "ssl.endpoint.identification.algorithm"), Some("" | "none")),
            timeout,
            route: Route::of(props).map_err(|e| Error::Route(Box::new(e)))?,
            props: props.clone(),
        })
    }

    /// Reads the stores of `kt.jmx.ssl.*`, or else those of `-Djavax.net.ssl.*` in `KAFKA_OPTS`.
    pub(crate) fn tls_config(&self) -> Result<Arc<ClientConfig>, Error> {
        let material = TlsMaterial::read(&|key| get(&self.props, key))?;
        let mut material = material.or_system_stores(&SystemProperties::from_env())?;

        material.verify_hostname = self.verifies_hostname;
        Ok(material.client_config()?)
    }
}

/// `kt.jmx.port`: a port for all brokers, and exceptions by broker id, as in `9999,2=9998,3=other-host:9999`.
#[derive(Debug, Default)]
pub struct BrokerPorts {
    default: Option<u16>,
    by_broker: HashMap<i32, Location>,
}

#[derive(Debug)]
enum Location {
    Port(u16),
    Url(ServiceUrl),
}

impl BrokerPorts {
    /// An unknown key counts as a mistyped port, so that [`Settings::of`] gets to report it.
    pub fn are_in(props: &Properties) -> bool {
        match get(props, "port") {
            Some(port) => !matches!(port, "" | "none"),
            None => unknown_key(props).is_some(),
        }
    }

    /// # Errors
    /// The property is malformed.
    pub fn of(props: &Properties) -> Result<Self, Error> {
        if !Self::are_in(props) {
            return Ok(Self::default());
        }

        let text = get(props, "port").unwrap_or_default();
        Self::parse(text).ok_or(invalid(
            "port",
            "PORT, ID=PORT or ID=HOST:PORT, comma-separated, with one port for each broker",
        ))
    }

    fn parse(text: &str) -> Option<Self> {
        let mut ports = Self::default();

        for entry in text.split(',').map(str::trim) {
            let is_repeated = match entry.split_once('=') {
                None => ports.default.replace(entry.parse().ok()?).is_some(),
                Some((id, location)) => {
                    let location = match location.parse() {
                        Ok(port) => Location::Port(port),
                        Err(_) => Location::Url(ServiceUrl::from_host_and_port(location)?),
                    };
                    ports.by_broker.insert(id.parse().ok()?, location).is_some()
                }
            };
            if is_repeated {
                return None;
            }
        }
        Some(ports)
    }

    /// A port without a host is on the broker's advertised host.
    ///
    /// # Errors
    /// There is no port for this broker.
    pub fn url(&self, broker: &NodeInfo) -> Result<ServiceUrl, Error> {
        let port = match self.by_broker.get(&broker.id) {
            Some(Location::Url(url)) => return Ok(url.clone()),
            Some(Location::Port(port)) => *port,
            None => self.default.ok_or(Error::NoPort(broker.id))?,
        };

        Ok(ServiceUrl::at(Address {
            host: broker.host.clone(),
            port,
        }))
    }
}

fn unknown_key(props: &Properties) -> Option<&str> {
    let mut keys = props.iter().filter_map(|(key, _)| key.strip_prefix("kt.jmx."));
    keys.find(|key| !KEYS.contains(key))
}

fn get<'a>(props: &'a Properties, key: &str) -> Option<&'a str> {
    props.get(&format!("kt.jmx.{key}"))
}

fn flag(props: &Properties, key: &'static str) -> Result<Option<bool>, Error> {
    let parsed = get(props, key).map(|text| text.to_ascii_lowercase().parse());
    parsed.transpose().map_err(|_| invalid(key, "true or false"))
}

fn invalid(key: &'static str, expected: &'static str) -> Error {
    Error::Setting { key, expected }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_broker_has_its_own_port_or_the_common_one() {
        let ports = BrokerPorts::parse("9999, 2=9998,3=other:1").unwrap();

        for (id, expected) in [(1, "kafka:9999"), (2, "kafka:9998"), (3, "other:1")] {
            let broker = NodeInfo {
                id,
                host: "kafka".to_owned(),
                port: 9092,
                rack: None,
                is_fenced: false,
            };
            assert_eq!(ports.url(&broker).unwrap().address.to_string(), expected);
        }
    }

    #[test]
    fn ambiguous_and_malformed_ports_are_refused() {
        for text in ["9991,9992", "1=1,1=2", "kafka:9999", "1=", "a=1", "1=70000"] {
            assert!(BrokerPorts::parse(text).is_none(), "{text}");
        }
    }
}
