//! How to run a registry.

use std::net::IpAddr;
use std::sync::Arc;

use kt_client::net::route;
use kt_client::props::Properties;
use kt_client::{ApiError, ClientConfig, ConnectConfig};
use kt_formats::wire::tls::{ClientAuth, TlsMaterial, server_config};
use tokio::net::UdpSocket;
use tokio_rustls::rustls::ServerConfig;

use super::{Level, StartError, User};

/// The prefix of the registry's settings, which are among those of its Kafka client.
const PREFIX: &str = "schema.registry.";

/// How to run a registry. The default listens on a free port of 127.0.0.1.
#[derive(Debug, Clone)]
pub struct RegistryOptions {
    /// The cluster that keeps the schemas.
    pub connect: ConnectConfig,
    /// The address to listen on, and under which other registries reach this one.
    pub host: String,
    /// 0 stands for any free port.
    pub port: u16,
    /// The compatibility level of everything that has no other.
    pub level: Level,
    /// Answers over HTTPS.
    pub tls: Option<Tls>,
    /// Who may use the registry. Everybody, if it is empty.
    pub users: Vec<User>,
}

impl Default for RegistryOptions {
    fn default() -> Self {
        Self {
            connect: ConnectConfig::default(),
            host: "127.0.0.1".to_owned(),
            port: 0,
            level: Level::default(),
            tls: None,
            users: Vec::new(),
        }
    }
}

impl RegistryOptions {
    /// Reads what the client's properties say about the registry: `schema.registry.ssl.keystore.location` and its
    /// siblings for HTTPS, and `schema.registry.basic.auth.user.info=NAME:PASSWORD,...` for its users.
    ///
    /// # Errors
    /// The key store cannot be read, or a user has no password.
    pub fn new(connect: ConnectConfig) -> Result<Self, ApiError> {
        let own = connect
            .props
            .iter()
            .filter_map(|(key, value)| Some((key.strip_prefix(PREFIX)?, value)));
        let own: Properties = own.collect();
        let users = own.get("basic.auth.user.info").map(users).transpose()?;
        let has_tls = own.iter().any(|(key, _)| key.starts_with("ssl.keystore."));
        Ok(Self {
            tls: has_tls.then(|| Tls::new(&own)).transpose()?,
            users: users.unwrap_or_default(),
            connect,
            ..Self::default()
        })
    }

    /// The address for other registries: the one to listen on, or if that is a wildcard such as 0.0.0.0, the one that
    /// the cluster sees.
    pub(super) async fn reachable_host(&self) -> Result<String, StartError> {
        let is_all = self.host.parse::<IpAddr>().is_ok_and(|ip| ip.is_unspecified());
        if !is_all {
            return Ok(self.host.clone());
        }
        let config = ClientConfig::for_admin(&self.connect)?;

        // The server's name may resolve only through `kt.map`, or at the far end of a tunnel.
        let destination = config
            .bootstrap
            .first()
            .map(|server| route::destination(&self.connect.props, server));
        let server = match &destination {
            Some((None, server)) => Some((server.host.as_str(), server.port)),
            Some((Some(_), _)) | None => None,
        };

        let socket = UdpSocket::bind((self.host.as_str(), 0)).await?;
        // This sends nothing, and only chooses a route.
        socket.connect(server.unwrap_or(("localhost", 9))).await?;
        Ok(socket.local_addr()?.ip().to_string())
    }
}

/// What HTTPS needs.
#[derive(Debug, Clone)]
pub struct Tls {
    pub(super) server: Arc<ServerConfig>,
    /// For requests to other registries, which have certificates like this one's.
    pub(super) client: TlsMaterial,
}

impl Tls {
    /// Reads `ssl.keystore.*`, and `ssl.truststore.*` if other registries have certificates of another authority.
    ///
    /// # Errors
    /// A store cannot be read, or has no key.
    pub fn new(props: &Properties) -> Result<Self, ApiError> {
        let TlsMaterial { trusted, identity, .. } = TlsMaterial::read(&|name| props.get(name))?;
        let identity = identity.ok_or_else(|| ApiError::config("A server with TLS needs ssl.keystore.location"))?;
        let trusted = [trusted.unwrap_or_default(), identity.chain.clone()].concat();
        Ok(Self {
            server: server_config(identity, &ClientAuth::None)?,
            client: TlsMaterial {
                trusted: Some(trusted),
                ..TlsMaterial::default()
            },
        })
    }
}

/// Reads `NAME:PASSWORD,...`. Errors do not quote it.
fn users(list: &str) -> Result<Vec<User>, ApiError> {
    let user = |entry: &str| {
        let (name, password) = entry.trim().split_once(':')?;
        Some(User {
            name: name.to_owned(),
            password: password.to_owned(),
        })
    };
    let all: Option<Vec<User>> = list.split(',').map(user).collect();
    all.ok_or_else(|| ApiError::config(format!("{PREFIX}basic.auth.user.info must be NAME:PASSWORD,...")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(props: &[(&str, &str)]) -> Result<RegistryOptions, ApiError> {
        RegistryOptions::new(ConnectConfig {
            props: props.iter().copied().collect(),
            ..ConnectConfig::default()
        })
    }

    #[test]
    fn users_come_from_the_properties_and_stay_secret() {
        let with = |users| options(&[("schema.registry.basic.auth.user.info", users)]);
        let options = with("alice:a:b, bob:c").unwrap();
        assert_eq!(options.users[0].password, "a:b");
        assert_eq!(options.users[1].name, "bob");
        let error = with("alice:a,hunter2").unwrap_err();
        assert!(!error.to_string().contains("hunter2"));
    }

    #[test]
    fn the_registry_uses_https_only_with_its_own_key_store() {
        let own = [
            ("schema.registry.ssl.keystore.type", "PEM"),
            ("schema.registry.ssl.keystore.location", "/nowhere.pem"),
        ];
        let error = options(&own).unwrap_err();
        assert!(error.to_string().contains("/nowhere.pem"), "{error}");
        assert!(
            options(&[("ssl.keystore.location", "/nowhere.pem")])
                .unwrap()
                .tls
                .is_none()
        );
    }
}
