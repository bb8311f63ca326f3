//! A client's side of SASL on a connection (Kafka: `SaslClientAuthenticator`, KIP-43, KIP-152). Tools, librdkafka's
//! tunnels and the nodes of a cluster all log in through it, and renew their logins with it (KIP-368).

use std::time::Duration;

use bytes::Bytes;
use tokio::time::Instant;

use super::ErrorCode;
use super::messages::{SaslAuthenticateRequest, SaslAuthenticateResponse, SaslHandshakeRequest};
use super::protocol::{Request, StrBytes};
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
}

impl<T> Credentials<T> {
    /// Returns the name of the SASL mechanism.
    pub fn mechanism(&self) -> &'static str {
        match self {
            Self::Plain { .. } => PLAIN,
            Self::Scram { mechanism, .. } => mechanism.name(),
            Self::OauthBearer(_) => OAUTHBEARER,
        }
    }

    /// Logs in. Returns when to do so again, or `None` if the login lasts as long as the connection.
    ///
    /// # Errors
    /// The server refuses or cannot prove who it is, there is no token, or the connection fails.
    pub async fn log_in<C: SendRequest>(&self, connection: &mut C) -> Result<Option<Instant>, C::Error>
    where
        T: Tokens<C::Error>,
    {
        handshake(connection, self.mechanism()).await?;
        let last = match self {
            Self::Plain { username, password } => exchange(connection, plain_message(username, password)).await?,
            Self::Scram {
                mechanism,
                username,
                password,
                token_auth,
            } => {
                let extensions: &[(&str, &str)] = if *token_auth { &[("tokenauth", "true")] } else { &[] };
                let mut client = ScramClient::new(*mechanism, username, password, extensions);
                let first = exchange(connection, client.first()).await?;
                let proof = client.last(&first.auth_bytes).map_err(LoginError::from)?;
                let last = exchange(connection, proof).await?;
                client.finish(&last.auth_bytes).map_err(LoginError::from)?;
                last
            }
            Self::OauthBearer(tokens) => {
                let message = oauthbearer_message(&tokens.current().await?, tokens.extensions());
                let answer = exchange(connection, message).await?;
                if !answer.auth_bytes.is_empty() {
                    // The server sent the reason as JSON, and reports the failure only after our reply.
                    exchange(connection, OAUTHBEARER_GIVE_UP.to_vec()).await?;
                    let why = String::from_utf8_lossy(&answer.auth_bytes).into_owned();
                    return Err(LoginError::from(SaslError(why)).into());
                }
                answer
            }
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
    let answer = connection.send_request(&request, 1).await?;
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

async fn exchange<C: SendRequest>(connection: &mut C, message: Vec<u8>) -> Result<SaslAuthenticateResponse, C::Error> {
    let request = SaslAuthenticateRequest::default().with_auth_bytes(Bytes::from(message));
    let answer = connection.send_request(&request, 1).await?;
    match ErrorCode::from(answer.error_code) {
        ErrorCode::NONE => Ok(answer),
        code => {
            let text = answer.error_message.as_deref().unwrap_or(code.message()).to_owned();
            Err(LoginError { code, text }.into())
        }
    }
}
