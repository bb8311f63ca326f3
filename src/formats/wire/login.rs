//! A client's side of SASL on a connection (Kafka: `SaslClientAuthenticator`, KIP-43, KIP-152). Tools, librdkafka's
//! tunnels and the nodes of a cluster all log in through it, and renew their logins with it (KIP-368).

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::time::Instant;

use super::ErrorCode;
use super::messages::{SaslAuthenticateRequest, SaslAuthenticateResponse, SaslHandshakeRequest};
use super::protocol::{Message, Request, StrBytes, VersionRange};
use super::sasl::{
    OAUTHBEARER, OAUTHBEARER_GIVE_UP, PLAIN, SaslError, ScramClient, ScramMechanism, oauthbearer_message, plain_message,
};

/// A connection that can send a request and wait for its response.
pub trait SendRequest {
    type Error: From<LoginError>;

    fn send_request<R: Request>(
        &mut self,
        request: &R,
        version: i16,
    ) -> impl Future<Output = Result<R::Response, Self::Error>>;
}

/// Why a login was refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub struct LoginError {
    pub code: ErrorCode,
    pub text: String,
}

impl From<SaslError> for LoginError {
    fn from(e: SaslError) -> Self {
        Self {
            code: ErrorCode::SASL_AUTHENTICATION_FAILED,
            text: e.0,
        }
    }
}

/// What a client logs in with. `T` is an OAUTHBEARER token, or where to get one.
#[derive(Clone)]
pub enum Credentials<T> {
    Plain {
        username: String,
        password: String,
    },
    Scram {
        mechanism: ScramMechanism,
        username: String,
        password: String,
        /// Whether they are the id and the HMAC of a delegation token.
        token_auth: bool,
    },
    OauthBearer(T),
    /// A mechanism that only clients have, such as Kerberos.
    Other(Arc<dyn Mechanism>),
}

/// A SASL mechanism whose first step may block, because it asks a third party.
pub trait Mechanism: Send + Sync {
    fn name(&self) -> &'static str;

    /// Gets what all logins need, so that its lack shows before the first connection.
    ///
    /// # Errors
    /// There is nothing to log in with.
    fn prepare(&self) -> Result<(), SaslError> {
        Ok(())
    }

    /// What may explain why a server refuses the login.
    fn remark(&self) -> Option<String> {
        None
    }

    /// Begins a login to `host`. Returns the first message, and what answers the server.
    ///
    /// # Errors
    /// There is nothing to log in with.
    fn begin(&self, host: &str) -> Result<(Vec<u8>, Box<dyn Conversation>), SaslError>;
}

/// The rest of one login.
pub trait Conversation: Send {
    /// Returns the response to the server's message, or `None` if the login is complete.
    ///
    /// # Errors
    /// The message is not what the mechanism expects.
    fn respond(&mut self, message: &[u8]) -> Result<Option<Vec<u8>>, SaslError>;
}

/// The server of a login.
#[derive(Clone, Debug)]
pub struct Server {
    /// The name that the client connected to.
    host: String,
    authenticate_version: i16,
}

/// Version 0 of SaslHandshake is followed by bare messages instead of SaslAuthenticate.
const HANDSHAKE_VERSION: i16 = 1;

impl Server {
    /// `versions` returns the versions of an API that the server supports.
    ///
    /// # Errors
    /// The server has no version in common with us.
    pub fn new(host: &str, versions: impl Fn(i16) -> Option<VersionRange>) -> Result<Self, LoginError> {
        let handshakes =
            versions(SaslHandshakeRequest::KEY).is_some_and(|v| (v.min..=v.max).contains(&HANDSHAKE_VERSION));
        let common = versions(SaslAuthenticateRequest::KEY).map(|v| v.intersect(&SaslAuthenticateRequest::VERSIONS));
        match common.filter(|common| handshakes && !common.is_empty()) {
            Some(common) => Ok(Self {
                host: host.to_owned(),
                authenticate_version: common.max,
            }),
            None => Err(LoginError {
                code: ErrorCode::UNSUPPORTED_SASL_MECHANISM,
                text: format!("{host} does not support SaslAuthenticate. SASL authentication needs Kafka 1.0 or newer"),
            }),
        }
    }
}

/// Runs a step of a login that may block. Unlike with `spawn_blocking`, a runtime that shuts down does not wait for it.
///
/// # Errors
/// No thread can be started.
pub async fn unblock<T: Send + 'static>(step: impl FnOnce() -> T + Send + 'static) -> Result<T, LoginError> {
    let (sender, result) = tokio::sync::oneshot::channel();
    let thread = std::thread::Builder::new().name("login".into());
    // Sending fails if the connection has timed out meanwhile.
    let started = thread.spawn(move || drop(sender.send(step())));
    started.map_err(|e| SaslError(format!("Cannot start a thread for authentication: {e}")))?;
    Ok(result.await.map_err(|e| SaslError(e.to_string()))?)
}

/// Omits passwords.
impl<T> std::fmt::Debug for Credentials<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.mechanism())
    }
}

/// A source of OAUTHBEARER tokens.
pub trait Tokens<E> {
    /// Returns a token that is valid now.
    fn current(&self) -> impl Future<Output = Result<String, E>>;

    /// SASL extensions to send with the token.
    fn extensions(&self) -> &[(String, String)] {
        &[]
    }

    /// What may explain why a server refuses the token.
    fn remark(&self) -> Option<String> {
        None
    }
}

impl<T> Credentials<T> {
    /// Returns the name of the SASL mechanism.
    pub fn mechanism(&self) -> &'static str {
        match self {
            Self::Plain { .. } => PLAIN,
            Self::Scram { mechanism, .. } => mechanism.name(),
            Self::OauthBearer(_) => OAUTHBEARER,
            Self::Other(mechanism) => mechanism.name(),
        }
    }

    /// Like [`Self::log_in_to`], for a server of Kafka 2.2 or newer and a mechanism that does not need its name.
    ///
    /// # Errors
    /// Those of [`Self::log_in_to`].
    pub async fn log_in<C: SendRequest>(&self, connection: &mut C) -> Result<Option<Instant>, C::Error>
    where
        T: Tokens<C::Error>,
    {
        let server = Server {
            host: String::new(),
            authenticate_version: 1,
        };
        self.log_in_to(&server, connection).await
    }

    /// Logs in. Returns when to do so again, or `None` if the login lasts as long as the connection.
    ///
    /// # Errors
    /// The server refuses or cannot prove who it is, there is no token, or the connection fails.
    pub async fn log_in_to<C: SendRequest>(
        &self,
        server: &Server,
        connection: &mut C,
    ) -> Result<Option<Instant>, C::Error>
    where
        T: Tokens<C::Error>,
    {
        handshake(connection, self.mechanism()).await?;
        let remark = || match self {
            Self::OauthBearer(tokens) => tokens.remark(),
            Self::Other(mechanism) => mechanism.remark(),
            _ => None,
        };
        let mut exchange = Exchange {
            server,
            connection,
            remark,
        };
        let last = match self {
            Self::Plain { username, password } => exchange.send(plain_message(username, password)).await?,
            Self::Scram {
                mechanism,
                username,
                password,
                token_auth,
            } => {
                let extensions: &[(&str, &str)] = if *token_auth { &[("tokenauth", "true")] } else { &[] };
                let mut client = ScramClient::new(*mechanism, username, password, extensions);
                let first = exchange.send(client.first()).await?;
                let proof = client.last(&first.auth_bytes).map_err(LoginError::from)?;
                let last = exchange.send(proof).await?;
                client.finish(&last.auth_bytes).map_err(LoginError::from)?;
                last
            }
            Self::OauthBearer(tokens) => {
                let message = oauthbearer_message(&tokens.current().await?, tokens.extensions());
                let answer = exchange.send(message).await?;
                if !answer.auth_bytes.is_empty() {
                    // The server sent the reason as JSON, and reports the failure only after our reply.
                    exchange.send(OAUTHBEARER_GIVE_UP.to_vec()).await?;
                    let why = String::from_utf8_lossy(&answer.auth_bytes).into_owned();
                    return Err(LoginError::from(SaslError(why)).into());
                }
                answer
            }
            Self::Other(mechanism) => exchange.converse(mechanism.clone()).await?,
        };
        Ok(renewal_time(last.session_lifetime_ms))
    }
}

/// After 85% of a session's lifetime. Kafka's clients pick a random time from 85% to 95%.
fn renewal_time(session_ms: i64) -> Option<Instant> {
    let ms = u64::try_from(session_ms).ok().filter(|&ms| ms > 0)?;
    Instant::now().checked_add(Duration::from_millis(ms).mul_f64(0.85))
}

async fn handshake<C: SendRequest>(connection: &mut C, mechanism: &'static str) -> Result<(), C::Error> {
    let request = SaslHandshakeRequest::default().with_mechanism(StrBytes::from_static_str(mechanism));
    let answer = connection.send_request(&request, HANDSHAKE_VERSION).await?;
    match ErrorCode::from(answer.error_code) {
        ErrorCode::NONE => Ok(()),
        code => Err(handshake_error(code, mechanism, &answer.mechanisms).into()),
    }
}

fn handshake_error(code: ErrorCode, mechanism: &str, enabled: &[StrBytes]) -> LoginError {
    let (code, text) = match code {
        ErrorCode::UNSUPPORTED_SASL_MECHANISM => (
            code,
            format!("Client SASL mechanism '{mechanism}' not enabled in the server"),
        ),
        ErrorCode::ILLEGAL_SASL_STATE => (
            code,
            format!("Unexpected handshake request with client mechanism {mechanism}"),
        ),
        _ => (
            ErrorCode::ILLEGAL_SASL_STATE,
            format!("Unknown error code {code}, client mechanism is {mechanism}"),
        ),
    };
    let enabled: Vec<&str> = enabled.iter().map(|m| m.as_str()).collect();
    let text = format!("{text}, enabled mechanisms are [{}]", enabled.join(", "));
    LoginError { code, text }
}

/// The messages of one login.
struct Exchange<'a, C, R> {
    server: &'a Server,
    connection: &'a mut C,
    remark: R,
}

impl<C: SendRequest, R: Fn() -> Option<String>> Exchange<'_, C, R> {
    async fn send(&mut self, message: Vec<u8>) -> Result<SaslAuthenticateResponse, C::Error> {
        let request = SaslAuthenticateRequest::default().with_auth_bytes(Bytes::from(message));
        let answer = self
            .connection
            .send_request(&request, self.server.authenticate_version)
            .await?;
        match ErrorCode::from(answer.error_code) {
            ErrorCode::NONE => Ok(answer),
            code => {
                let mut text = answer.error_message.as_deref().unwrap_or(code.message()).to_owned();
                text.extend((self.remark)().map(|remark| format!(". {remark}")));
                Err(LoginError { code, text }.into())
            }
        }
    }

    /// Returns the server's last response.
    async fn converse(&mut self, mechanism: Arc<dyn Mechanism>) -> Result<SaslAuthenticateResponse, C::Error> {
        let host = self.server.host.clone();
        let (mut message, mut conversation) = unblock(move || mechanism.begin(&host))
            .await?
            .map_err(LoginError::from)?;
        loop {
            let answer = self.send(message).await?;
            match conversation.respond(&answer.auth_bytes).map_err(LoginError::from)? {
                Some(next) => message = next,
                None => return Ok(answer),
            }
        }
    }
}
