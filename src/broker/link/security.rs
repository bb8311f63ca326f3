//! How this node secures its connections to others and logs in: as a client of the listener that they use among
//! themselves (Kafka: `ChannelBuilders.clientChannelBuilder`, `SaslClientAuthenticator`).

use std::io;
use std::time::{Duration, Instant};

use bytes::Bytes;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::{SaslAuthenticateRequest, SaslAuthenticateResponse, SaslHandshakeRequest};
use kt_formats::wire::oauth;
use kt_formats::wire::protocol::StrBytes;
use kt_formats::wire::sasl::{SaslError, ScramClient, ScramMechanism, oauthbearer_message, plain_message};
use rustls_pki_types::ServerName;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::LinkError;
use super::connection::{Connection, Stream};
use crate::authn::{OAUTHBEARER, PLAIN, jaas_options};
use crate::config::BrokerConfig;
use crate::tls;

/// What a client of one listener needs.
pub(super) struct Security {
    tls: Option<TlsConnector>,
    login: Option<Login>,
}

impl std::fmt::Debug for Security {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "tls: {}, login: {}", self.tls.is_some(), self.login.is_some())
    }
}

/// The user that this node logs in as.
enum Login {
    Plain {
        user: String,
        password: String,
    },
    Scram {
        mechanism: ScramMechanism,
        user: String,
        password: String,
    },
    /// Options for a token without a signature.
    Token(Vec<(String, String)>),
}

fn refused(why: impl Into<String>) -> io::Error {
    io::Error::new(io::ErrorKind::PermissionDenied, why.into())
}

fn failed(e: SaslError) -> io::Error {
    refused(e.0)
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
            .then(|| Login::new(config, listener, mechanism))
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

    /// Logs in, if the listener demands it. Returns when the login expires, if it does.
    pub async fn log_in(&self, connection: &mut Connection) -> Result<Option<Instant>, LinkError> {
        let Some(login) = &self.login else { return Ok(None) };
        let lifetime_ms = login.perform(connection).await?;
        // Like Kafka's clients, do not wait for the last moment.
        let lifetime = u64::try_from(lifetime_ms).ok().filter(|ms| *ms > 0);
        Ok(lifetime.map(|ms| Instant::now() + Duration::from_millis(ms / 100 * 85)))
    }
}

impl Login {
    fn new(config: &BrokerConfig, listener: &str, mechanism: &str) -> io::Result<Self> {
        let mut options = jaas_options(config, listener, mechanism)?;
        if mechanism == OAUTHBEARER {
            return Ok(Self::Token(options.into_iter().collect()));
        }
        let mut option = |name: &str| {
            let missing = || {
                let scope = format!("listener.name.{listener}.{mechanism}").to_ascii_lowercase();
                tls::invalid(format!(
                    "{scope}.sasl.jaas.config has no {name}, which this node needs to log in"
                ))
            };
            options.remove(name).ok_or_else(missing)
        };
        let (user, password) = (option("username")?, option("password")?);
        match ScramMechanism::by_name(mechanism) {
            Some(mechanism) => Ok(Self::Scram {
                mechanism,
                user,
                password,
            }),
            None if mechanism == PLAIN => Ok(Self::Plain { user, password }),
            None => Err(tls::invalid(format!(
                "SASL mechanism {mechanism} is not supported between nodes: use PLAIN, SCRAM or OAUTHBEARER"
            ))),
        }
    }

    fn mechanism(&self) -> &'static str {
        match self {
            Self::Plain { .. } => PLAIN,
            Self::Scram { mechanism, .. } => mechanism.name(),
            Self::Token(_) => OAUTHBEARER,
        }
    }

    /// Returns how long the login lasts, in milliseconds. 0 means as long as the connection.
    async fn perform(&self, connection: &mut Connection) -> Result<i64, LinkError> {
        let mechanism = self.mechanism();
        let request = SaslHandshakeRequest::default().with_mechanism(StrBytes::from_static_str(mechanism));
        let answer = connection.exchange(&request, 1).await?;
        if answer.error_code != 0 {
            let code = ErrorCode::from(answer.error_code);
            return Err(refused(format!("{mechanism}: {}", code.message())).into());
        }
        let last = match self {
            Self::Plain { user, password } => send(connection, plain_message(user, password)).await?,
            Self::Scram {
                mechanism,
                user,
                password,
            } => {
                let mut client = ScramClient::new(*mechanism, user, password, &[]);
                let first = send(connection, client.first()).await?;
                let proof = client.last(&first.auth_bytes).map_err(failed)?;
                let last = send(connection, proof).await?;
                client.finish(&last.auth_bytes).map_err(failed)?;
                last
            }
            Self::Token(options) => {
                let now_ms = chrono::Utc::now().timestamp_millis();
                let token = oauth::unsecured(options, now_ms).map_err(refused)?;
                let answer = send(connection, oauthbearer_message(&token.value, &[])).await?;
                if !answer.auth_bytes.is_empty() {
                    return Err(refused(String::from_utf8_lossy(&answer.auth_bytes)).into());
                }
                answer
            }
        };
        Ok(last.session_lifetime_ms)
    }
}

async fn send(connection: &mut Connection, message: Vec<u8>) -> Result<SaslAuthenticateResponse, LinkError> {
    let request = SaslAuthenticateRequest::default().with_auth_bytes(Bytes::from(message));
    let answer = connection.exchange(&request, 2).await?;
    match ErrorCode::from(answer.error_code) {
        ErrorCode::NONE => Ok(answer),
        code => {
            let text = answer.error_message.as_deref().unwrap_or(code.message());
            Err(refused(text).into())
        }
    }
}
