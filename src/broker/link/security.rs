//! How this node secures its connections to others and logs in: as a client of the listener that they use among
//! themselves (Kafka: `ChannelBuilders.clientChannelBuilder`).

use std::io;
use std::time::Instant;

use kt_formats::wire::login::{Credentials, LoginError, Tokens};
use kt_formats::wire::oauth;
use kt_formats::wire::sasl::{OAUTHBEARER, PLAIN, SaslError, ScramMechanism};
use rustls_pki_types::ServerName;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::LinkError;
use super::connection::{Connection, Stream};
use crate::config::BrokerConfig;
use crate::security::jaas::jaas_options;
use crate::security::tls;

/// What a client of one listener needs.
pub(super) struct Security {
    tls: Option<TlsConnector>,
    login: Option<Credentials<UnsecuredTokens>>,
}

impl std::fmt::Debug for Security {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "tls: {}, login: {}", self.tls.is_some(), self.login.is_some())
    }
}

/// The options for tokens without a signature.
struct UnsecuredTokens(Vec<(String, String)>);

impl Tokens<LinkError> for UnsecuredTokens {
    async fn current(&self) -> Result<String, LinkError> {
        let token = oauth::unsecured(&self.0, chrono::Utc::now().timestamp_millis());
        Ok(token.map_err(|why| LoginError::from(SaslError(why)))?.value)
    }
}

impl Security {
    /// Reads the settings for a listener whose users log in with `mechanism`.
    ///
    /// # Errors
    /// A certificate cannot be read, or a setting is missing or not supported.
    pub fn new(config: &BrokerConfig, listener: &str, mechanism: &str) -> io::Result<Self> {
        let protocol = config.protocol_of(listener);
        let tls = protocol
            .is_tls()
            .then(|| tls::connector(config, listener))
            .transpose()?;
        let login = protocol
            .is_sasl()
            .then(|| credentials(config, listener, mechanism))
            .transpose()?;
        Ok(Self { tls, login })
    }

    /// Encrypts a connection, if the listener demands it.
    pub async fn secure(&self, stream: TcpStream, host: &str) -> io::Result<Box<dyn Stream>> {
        let Some(tls) = &self.tls else {
            return Ok(Box::new(stream));
        };
        let name = ServerName::try_from(host.to_owned()).map_err(tls::invalid)?;
        Ok(Box::new(tls.connect(name, stream).await?))
    }

    /// Logs in, if the listener demands it. Returns when to do so again, if ever.
    pub async fn log_in(&self, connection: &mut Connection) -> Result<Option<Instant>, LinkError> {
        match &self.login {
            Some(credentials) => Ok(credentials.log_in(connection).await?.map(Into::into)),
            None => Ok(None),
        }
    }
}

/// Reads what this node logs in with.
fn credentials(config: &BrokerConfig, listener: &str, mechanism: &str) -> io::Result<Credentials<UnsecuredTokens>> {
    let mut options = jaas_options(config, listener, mechanism)?;
    if mechanism == OAUTHBEARER {
        return Ok(Credentials::OauthBearer(UnsecuredTokens(options.into_iter().collect())));
    }
    let mut option = |name: &str| {
        let missing = || {
            let scope = format!("listener.name.{listener}.{mechanism}").to_ascii_lowercase();
            tls::invalid(format!(
                "{scope}.sasl.jaas.config has no {name}, which this node needs to authenticate"
            ))
        };
        options.remove(name).ok_or_else(missing)
    };
    let (username, password) = (option("username")?, option("password")?);
    match ScramMechanism::by_name(mechanism) {
        Some(mechanism) => Ok(Credentials::Scram {
            mechanism,
            username,
            password,
            token_auth: false,
        }),
        None if mechanism == PLAIN => Ok(Credentials::Plain { username, password }),
        None => Err(tls::invalid(format!(
            "SASL mechanism {mechanism} is not supported between nodes: use PLAIN, SCRAM or OAUTHBEARER"
        ))),
    }
}
