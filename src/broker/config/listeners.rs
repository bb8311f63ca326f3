//! `listeners`, `advertised.listeners` and `listener.security.protocol.map` (Kafka: `Endpoint`, `SocketServerConfigs`).

use std::collections::HashMap;
use std::fmt;

use kt_formats::wire::SecurityProtocol;
use uuid::Uuid;

use super::{BrokerConfig, ConfigError};
use crate::config::{Key, key};
use crate::metadata::quorum::{Voter, VoterEndpoint};

/// The name, address and protocol of a listener.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Endpoint {
    /// Upper case, such as `PLAINTEXT` or `INTERNAL`.
    pub name: String,
    /// Empty for all interfaces.
    pub host: String,
    /// 0 for any free port.
    pub port: u16,
    pub protocol: SecurityProtocol,
}

impl fmt::Display for Endpoint {
    /// `NAME://HOST:PORT`, as in `listeners`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, host, port, .. } = self;
        match host.contains(':') {
            true => write!(f, "{name}://[{host}]:{port}"),
            false => write!(f, "{name}://{host}:{port}"),
        }
    }
}

impl BrokerConfig {
    /// Returns each endpoint to bind for clients and brokers, together with the one to advertise for it.
    ///
    /// # Errors
    /// An address is invalid, a listener has no protocol, or an advertised listener is not bound.
    pub fn endpoints(&self) -> Result<Vec<(Endpoint, Endpoint)>, ConfigError> {
        let (bound, advertised) = self.parse_endpoints(|name| !self.is_controller_listener(name))?;
        if let Some(stray) = advertised.iter().find(|a| !bound.iter().any(|b| b.name == a.name)) {
            return Err(ConfigError(format!(
                "advertised.listeners listener names must be equal to or a subset of the ones defined in listeners. \
                 Found {}. The valid options based on the current configuration are {}",
                stray.name,
                bound.iter().map(|b| b.name.as_str()).collect::<Vec<_>>().join(",")
            )));
        }
        Ok(bound.iter().map(|b| (b.clone(), advertise(b, &advertised))).collect())
    }

    /// Returns the endpoint to bind for controllers and the one to advertise, if this node has a controller listener.
    /// `advertised.listeners` takes precedence over this node's entry in `controller.quorum.voters`.
    ///
    /// # Errors
    /// An address is invalid, or a listener has no protocol.
    pub fn controller_endpoint(&self) -> Result<Option<(Endpoint, Endpoint)>, ConfigError> {
        let (bound, mut advertised) = self.parse_endpoints(|name| self.is_controller_listener(name))?;
        let Some(bound) = bound.into_iter().next() else {
            return Ok(None);
        };
        let me = self.quorum_voters()?.into_iter().find(|v| v.id == self.node_id());
        let known = me.and_then(|me| me.endpoints.into_iter().next());
        advertised.extend(known.map(|known| Endpoint {
            host: known.host,
            port: known.port,
            ..bound.clone()
        }));
        let advertised = advertise(&bound, &advertised);
        Ok(Some((bound, advertised)))
    }

    /// Whether a listener is only for controllers and brokers.
    pub fn is_controller_listener(&self, name: &str) -> bool {
        let names = self.list(key!("controller.listener.names"));
        names.iter().any(|n| n.eq_ignore_ascii_case(name))
    }

    /// The security protocol of the controllers' listeners.
    pub fn controller_protocol(&self) -> SecurityProtocol {
        self.protocol_of(&self.controller_listener().unwrap_or_default())
    }

    /// The security protocol of a listener, which need not be one of this node's.
    pub fn protocol_of(&self, listener: &str) -> SecurityProtocol {
        let name = listener.to_ascii_uppercase();
        let mapped = self.protocol_map().ok().and_then(|map| map.get(&name).copied());
        mapped
            .or_else(|| SecurityProtocol::by_name(&name))
            .unwrap_or(SecurityProtocol::Plaintext)
    }

    /// The name of the controllers' listeners for each other and for brokers, upper case.
    pub fn controller_listener(&self) -> Option<String> {
        let names = self.list(key!("controller.listener.names"));
        names.first().map(|name| name.to_uppercase())
    }

    /// The voters of a static quorum, from `controller.quorum.voters`.
    ///
    /// # Errors
    /// An entry does not have the form `ID@HOST:PORT`.
    pub fn quorum_voters(&self) -> Result<Vec<Voter>, ConfigError> {
        let listener = self.controller_listener().unwrap_or_default();
        let voter = |text: &String| {
            let (id, address) = text.split_once('@')?;
            let (host, port) = parse_address(address)?;
            let endpoint = VoterEndpoint::new(&listener, host, port);
            Some(Voter::new(id.trim().parse().ok()?, Uuid::nil(), vec![endpoint]))
        };
        let all = self.list(key!("controller.quorum.voters"));
        let checked = |text: &String| {
            voter(text).ok_or_else(|| {
                ConfigError(format!(
                    "Invalid value {text} for configuration controller.quorum.voters: expected ID@HOST:PORT"
                ))
            })
        };
        all.iter().map(checked).collect()
    }

    /// Where to find the voters of a dynamic quorum, from `controller.quorum.bootstrap.servers`.
    pub fn quorum_bootstrap_servers(&self) -> Vec<(String, u16)> {
        let servers = self.list(key!("controller.quorum.bootstrap.servers"));
        servers.iter().filter_map(|text| parse_address(text)).collect()
    }

    /// Parses `listeners` and `advertised.listeners`, and keeps the names that `is_wanted`.
    fn parse_endpoints(&self, is_wanted: impl Fn(&str) -> bool) -> Result<(Vec<Endpoint>, Vec<Endpoint>), ConfigError> {
        let protocols = self.protocol_map()?;
        let parse_all = |key: Key| -> Result<Vec<Endpoint>, ConfigError> {
            let all = self
                .list(key)
                .iter()
                .map(|text| parse_endpoint(key.name(), text, &protocols));
            let all: Vec<Endpoint> = all.collect::<Result<_, _>>()?;
            Ok(all.into_iter().filter(|e| is_wanted(&e.name)).collect())
        };
        Ok((parse_all(key!("listeners"))?, parse_all(key!("advertised.listeners"))?))
    }

    /// The name of the listener for other brokers and internal clients: `inter.broker.listener.name`, or else
    /// `security.inter.broker.protocol`.
    pub fn inter_broker_listener(&self) -> &str {
        self.str(key!("inter.broker.listener.name"))
            .or(self.str(key!("security.inter.broker.protocol")))
            .unwrap_or("PLAINTEXT")
    }

    fn protocol_map(&self) -> Result<HashMap<String, SecurityProtocol>, ConfigError> {
        let text = self.str(key!("listener.security.protocol.map")).unwrap_or_default();
        let mut map = HashMap::new();
        for item in super::def::split_list(text) {
            let parsed = item
                .split_once(':')
                .and_then(|(n, p)| Some((n.trim(), SecurityProtocol::by_name(p.trim())?)));
            let Some((name, protocol)) = parsed else {
                return Err(ConfigError(format!(
                    "Invalid value {text} for configuration listener.security.protocol.map: expected NAME:PROTOCOL, \
                     not {item}"
                )));
            };
            map.insert(name.to_ascii_uppercase(), protocol);
        }
        // By default, controllers need no entry if no listener is secure.
        let is_secure = |name: &str| SecurityProtocol::by_name(name).is_some_and(|p| p != SecurityProtocol::Plaintext);
        let controllers = self.list(key!("controller.listener.names"));
        let listeners = self.list(key!("listeners")).iter().filter_map(|l| l.split(':').next());
        if !self.is_set("listener.security.protocol.map")
            && !controllers.iter().map(String::as_str).chain(listeners).any(is_secure)
        {
            let plain = |name: &String| (name.to_ascii_uppercase(), SecurityProtocol::Plaintext);
            map.extend(controllers.iter().map(plain));
        }
        Ok(map)
    }
}

/// Returns the advertised endpoint of a listener, by default the one it is bound to.
fn advertise(bound: &Endpoint, advertised: &[Endpoint]) -> Endpoint {
    advertised
        .iter()
        .find(|a| a.name == bound.name)
        .unwrap_or(bound)
        .clone()
}

/// Parses `HOST:PORT`.
fn parse_address(text: &str) -> Option<(String, u16)> {
    let (host, port) = text.trim().rsplit_once(':')?;
    let host = host.trim_start_matches('[').trim_end_matches(']');
    Some((host.to_owned(), port.parse().ok()?))
}

fn parse_endpoint(
    key: &str,
    text: &str,
    protocols: &HashMap<String, SecurityProtocol>,
) -> Result<Endpoint, ConfigError> {
    let bad = |why: &str| ConfigError::invalid(key, text, why);
    let (name, address) = text.split_once("://").ok_or_else(|| bad("expected NAME://HOST:PORT"))?;
    let name = name.to_ascii_uppercase();
    let (host, port) = address.rsplit_once(':').ok_or_else(|| bad("the port is missing"))?;
    let port = port
        .parse()
        .map_err(|_| bad("the port must be a number from 0 to 65535"))?;
    let protocol = match protocols.get(&name) {
        Some(protocol) => *protocol,
        None => SecurityProtocol::by_name(&name)
            .ok_or_else(|| bad(&format!("No security protocol defined for listener {name}")))?,
    };
    let host = host.trim_start_matches('[').trim_end_matches(']').to_owned();
    Ok(Endpoint {
        name,
        host,
        port,
        protocol,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Props;

    fn config(props: &[(&str, &str)]) -> BrokerConfig {
        let props: Props = props.iter().map(|(k, v)| (k.to_string(), v.to_string())).collect();
        BrokerConfig::new(props).unwrap()
    }

    #[test]
    fn listeners_are_paired_with_their_advertised_addresses() {
        let config = config(&[
            ("listeners", "INTERNAL://0.0.0.0:1,external://[::1]:2,CONTROLLER://:3"),
            ("advertised.listeners", "EXTERNAL://kafka.example:443"),
            (
                "listener.security.protocol.map",
                "INTERNAL:PLAINTEXT,EXTERNAL:SASL_SSL,CONTROLLER:PLAINTEXT",
            ),
            ("controller.listener.names", "CONTROLLER"),
        ]);
        let all = config.endpoints().unwrap();
        assert_eq!(all.len(), 2);
        assert_eq!((all[0].1.host.as_str(), all[0].1.port), ("0.0.0.0", 1));
        assert_eq!(
            (all[1].0.host.as_str(), all[1].1.host.as_str()),
            ("::1", "kafka.example")
        );
        assert!(all[1].1.protocol.is_tls() && all[1].1.protocol.is_sasl());
    }

    #[test]
    fn controllers_are_found_where_the_list_of_voters_says() {
        let found = |advertised: &str| {
            let config = config(&[
                ("node.id", "2"),
                ("listeners", "PLAINTEXT://:1,CONTROLLER://:3"),
                ("advertised.listeners", advertised),
                ("controller.listener.names", "CONTROLLER"),
                ("controller.quorum.voters", "1@kafka-1:4,2@kafka-2:5"),
            ]);
            let (bound, advertised) = config.controller_endpoint().unwrap().unwrap();
            assert_eq!(bound.port, 3);
            (advertised.host, advertised.port)
        };
        assert_eq!(found("PLAINTEXT://a:1"), ("kafka-2".to_owned(), 5));
        assert_eq!(found("CONTROLLER://b:6"), ("b".to_owned(), 6));
    }

    #[test]
    fn a_listener_needs_a_protocol_and_an_advertised_one_a_listener() {
        let error = |props: &[(&str, &str)]| config(props).endpoints().unwrap_err().0;
        assert!(error(&[("listeners", "ODD://:1")]).contains("No security protocol defined for listener ODD"));
        assert!(error(&[("listeners", "PLAINTEXT://x:70000")]).contains("port"));
        assert!(error(&[("advertised.listeners", "SSL://x:1")]).contains("subset"));
    }
}
