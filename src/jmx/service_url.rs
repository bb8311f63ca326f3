//! Where a JVM's JMX server is registered: `service:jmx:rmi:///jndi/rmi://HOST:PORT/jmxrmi`.

use std::fmt;

use kt_client::config::Address;

const PREFIX: &str = "service:jmx:";
const DEFAULT_REGISTRY_PORT: u16 = 1099;

#[derive(Clone, Debug)]
pub struct ServiceUrl {
    /// The RMI registry, which is at the JVM's JMX port.
    pub address: Address,
    /// The server's name in the registry.
    pub(crate) name: String,
    text: String,
}

/// Where `kafka-jmx.sh` has the same error, the text is the one that it prints.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum UrlError {
    #[error("Service URL must start with service:jmx:")]
    Prefix,
    #[error("Missing \"://\" after protocol name")]
    Separator,
    #[error("Unsupported protocol: {0}")]
    Protocol(String),
    #[error("URL path must be /jndi/rmi://HOST:PORT/NAME: {0}")]
    Path(String),
    #[error("invalid authority: {0}")]
    Authority(String),
}

impl ServiceUrl {
    /// The URL of a JVM that was started with `com.sun.management.jmxremote.port`.
    pub fn at(address: Address) -> Self {
        Self {
            text: format!("{PREFIX}rmi:///jndi/rmi://{address}/jmxrmi"),
            name: "jmxrmi".to_owned(),
            address,
        }
    }

    /// Like [`ServiceUrl::at`], if the text is `HOST:PORT`.
    pub fn from_host_and_port(text: &str) -> Option<Self> {
        parse_address(text, None).map(Self::at)
    }

    /// # Errors
    /// The URL is malformed, or does not name an RMI registry.
    pub fn parse(text: &str) -> Result<Self, UrlError> {
        let parts = text.split_at_checked(PREFIX.len());
        let (_, rest) = parts
            .filter(|(prefix, _)| prefix.eq_ignore_ascii_case(PREFIX))
            .ok_or(UrlError::Prefix)?;

        let (protocol, rest) = rest.split_once("://").ok_or(UrlError::Separator)?;
        if !protocol.eq_ignore_ascii_case("rmi") {
            return Err(UrlError::Protocol(protocol.to_ascii_lowercase()));
        }

        // A host before the path matters only to the server.
        let path = rest.find('/').map_or("", |start| &rest[start..]);
        let location = path.strip_prefix("/jndi/rmi://").and_then(|rest| rest.split_once('/'));
        let (authority, name) = location.ok_or_else(|| UrlError::Path(path.to_owned()))?;

        let address = parse_address(authority, Some(DEFAULT_REGISTRY_PORT));
        Ok(Self {
            address: address.ok_or_else(|| UrlError::Authority(authority.to_owned()))?,
            name: name.to_owned(),
            text: format!("{PREFIX}rmi://{rest}"),
        })
    }
}

impl fmt::Display for ServiceUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// An empty host is this machine.
fn parse_address(text: &str, default_port: Option<u16>) -> Option<Address> {
    let (host, port) = match text.rsplit_once(':') {
        Some((host, port)) if !text.ends_with(']') => (host, port.parse().ok()?),
        _ => (text, default_port?),
    };

    let host = match host.strip_prefix('[') {
        Some(ipv6) => ipv6.strip_suffix(']')?,
        None if host.contains([':', '/']) => return None,
        None if host.is_empty() => "localhost",
        None => host,
    };
    Some(Address {
        host: host.to_owned(),
        port,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_names_a_registry() {
        for (url, expected) in [
            ("service:jmx:rmi:///jndi/rmi://:9999/jmxrmi", "localhost:9999"),
            ("SERVICE:JMX:RMI://a:1/jndi/rmi://b:2/x", "b:2"),
            ("service:jmx:rmi:///jndi/rmi://[::1]/x", "[::1]:1099"),
            ("service:jmx:rmi:///jndi/rmi://a:b/x", "invalid authority: a:b"),
            ("service:jmx:jmxmp://a:1", "Unsupported protocol: jmxmp"),
            ("a:1", "Service URL must start with service:jmx:"),
        ] {
            let parsed = ServiceUrl::parse(url).map_or_else(|e| e.to_string(), |url| url.address.to_string());
            assert_eq!(parsed, expected);
        }
    }
}
