//! SASL authentication (Kafka: `SaslServerAuthenticator`). PLAIN takes its users from the listener's JAAS
//! configuration, SCRAM from the cluster metadata (KIP-554) and from delegation tokens (KIP-48). OAUTHBEARER accepts
//! signed tokens (KIP-768) or, for tests, unsecured ones. If a login expires before the connection closes, the client
//! has to reauthenticate (KIP-368).

mod exchange;
mod jwks;
mod oauth;
mod settings;

use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use kt_formats::wire::messages::{
    SaslAuthenticateRequest, SaslAuthenticateResponse, SaslHandshakeRequest, SaslHandshakeResponse,
};
use kt_formats::wire::protocol::{Encodable, StrBytes};

use crate::api::request::RequestContext;
use crate::net::connection::ConnectionError;
use crate::node::Node;
use exchange::Exchange;
pub use exchange::Identity;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::api::{ApiKey, constant_name};
use kt_formats::wire::frame::{decode, encode_response};
use kt_formats::wire::sasl::{OAUTHBEARER, PLAIN};
pub use settings::SaslSettings;

/// Time limit for authentication.
const AUTHENTICATION_TIMEOUT: Duration = Duration::from_secs(30);
/// Clients that reauthenticate sooner are rejected (Kafka: `MIN_REAUTH_INTERVAL_ONE_SECOND_NANOS`).
const MIN_REAUTH_INTERVAL: Duration = Duration::from_secs(1);
/// First version that returns how long a login lasts.
const SESSION_LIFETIME: i16 = 1;

#[derive(Debug, Default)]
enum State {
    /// The client is authenticated, or does not need to be.
    #[default]
    Done,
    Initial,
    /// With `raw`, tokens are sent as bare frames. This is the case after SaslHandshake v0.
    Exchanging {
        exchange: Exchange,
        mechanism: String,
        raw: bool,
    },
    /// The client asked to reauthenticate with another mechanism. Its next token is rejected.
    MechanismChanged(String),
    Failed,
}

/// A completed login.
#[derive(Debug)]
struct Login {
    mechanism: String,
    user: String,
    expires: Option<Instant>,
    /// When the last reauthentication started.
    last_reauthentication: Option<Instant>,
}

/// The state of authentication on one connection.
#[derive(Debug)]
pub struct Authentication {
    settings: Option<Arc<SaslSettings>>,
    state: State,
    started: Instant,
    login: Option<Login>,
    /// Set after a login until [`Self::take_identity`] is called.
    identity: Option<Identity>,
    failure: Option<String>,
}

/// An authentication failure, with the message for the client.
struct Refused(String);

impl Authentication {
    /// For listeners without SASL.
    pub fn none() -> Self {
        Self {
            settings: None,
            state: State::Done,
            started: Instant::now(),
            login: None,
            identity: None,
            failure: None,
        }
    }

    /// For listeners with SASL. Until the client is authenticated, ApiVersions is the only other request allowed.
    pub fn sasl(settings: Arc<SaslSettings>) -> Self {
        Self {
            settings: Some(settings),
            state: State::Initial,
            ..Self::none()
        }
    }

    /// Returns the client's identity, once after each login.
    pub fn take_identity(&mut self) -> Option<Identity> {
        self.identity.take()
    }

    /// Returns why the connection must be closed, if it must.
    pub fn failure(&mut self) -> Option<String> {
        self.failure.take()
    }

    /// The maximum size of the next frame. It is smaller until the client is authenticated.
    pub fn frame_limit(&self, limit_bytes: usize) -> usize {
        match (&self.state, &self.settings) {
            (State::Done, _) | (_, None) => limit_bytes,
            (_, Some(settings)) => limit_bytes.min(settings.max_token_bytes),
        }
    }

    /// The time left for authentication, or `None` if it is complete.
    pub fn time_left(&self) -> Option<Duration> {
        let is_open = !matches!(self.state, State::Done);
        is_open.then(|| AUTHENTICATION_TIMEOUT.saturating_sub(self.started.elapsed()))
    }

    /// Handles a token sent as a bare frame, which is how an exchange continues after SaslHandshake v0. The response is
    /// also a bare frame.
    pub fn handle_raw_token(&mut self, node: &Node, frame: &Bytes) -> Option<Bytes> {
        if !matches!(self.state, State::Exchanging { raw: true, .. }) {
            return None;
        }
        let (token, _) = self.step(node, frame).unwrap_or_else(|Refused(why)| {
            self.failure = Some(why);
            (Vec::new(), 0)
        });
        let mut out = Vec::with_capacity(token.len() + 4);
        out.extend_from_slice(&u32::try_from(token.len()).unwrap_or(0).to_be_bytes());
        out.extend_from_slice(&token);
        Some(out.into())
    }

    /// Handles a request that belongs to authentication. Returns `None` if the regular handlers should process it.
    ///
    /// # Errors
    /// The request is malformed, or not allowed before authentication or after the login has expired.
    pub fn handle(&mut self, cx: &RequestContext, body: &Bytes) -> Result<Option<Bytes>, ConnectionError> {
        if matches!(self.state, State::Done) && !self.starts_reauthentication(cx)? {
            return Ok(None);
        }
        let mut body = body.clone();
        match (cx.api_key, &self.state) {
            (ApiKey::ApiVersions, State::Initial) if self.login.is_none() => Ok(None),
            (ApiKey::SaslHandshake, State::Initial) if (0..=1).contains(&cx.api_version) => {
                let request = decode::<SaslHandshakeRequest>(&mut body, cx.api_version, "request")?;
                respond(cx, &self.handshake(&request.mechanism, cx.api_version == 0))
            }
            (ApiKey::SaslAuthenticate, State::Exchanging { raw: false, .. } | State::MechanismChanged(_))
                if (0..=2).contains(&cx.api_version) =>
            {
                let request = decode::<SaslAuthenticateRequest>(&mut body, cx.api_version, "request")?;
                respond(cx, &self.authenticate(cx, &request))
            }
            (key, state) => {
                let phase = match state {
                    State::Exchanging { .. } => "authentication",
                    _ => "handshake",
                };
                Err(ConnectionError::Protocol(format!(
                    "Unexpected Kafka request of type {} during SASL {phase}.",
                    constant_name(key)
                )))
            }
        }
    }

    /// Whether the request starts a reauthentication. Any other request is an error once the login has expired.
    fn starts_reauthentication(&mut self, cx: &RequestContext) -> Result<bool, ConnectionError> {
        let (Some(_), Some(login)) = (&self.settings, &mut self.login) else {
            return Ok(false);
        };
        let now = Instant::now();
        let is_due = login
            .last_reauthentication
            .is_none_or(|at| now - at >= MIN_REAUTH_INTERVAL);
        if cx.api_key == ApiKey::SaslHandshake && is_due {
            login.last_reauthentication = Some(now);
            self.started = now;
            self.state = State::Initial;
            return Ok(true);
        }
        if login.expires.is_some_and(|expires| now > expires) {
            let text = format!("the SASL session of {} has expired", login.user);
            return Err(ConnectionError::Protocol(text));
        }
        Ok(false)
    }

    fn authenticate(&mut self, cx: &RequestContext, request: &SaslAuthenticateRequest) -> SaslAuthenticateResponse {
        let answer = SaslAuthenticateResponse::default();
        match self.step(&cx.node, &request.auth_bytes) {
            Ok((token, session_ms)) => answer
                .with_auth_bytes(token.into())
                .with_error_message(None)
                .with_session_lifetime_ms(if cx.api_version >= SESSION_LIFETIME {
                    session_ms
                } else {
                    0
                }),
            Err(Refused(why)) => {
                self.failure = Some(why.clone());
                answer
                    .with_error_code(ErrorCode::SASL_AUTHENTICATION_FAILED.code())
                    .with_error_message(Some(StrBytes::from_string(why)))
            }
        }
    }

    fn handshake(&mut self, mechanism: &str, raw: bool) -> SaslHandshakeResponse {
        let settings = self.settings.clone().unwrap_or_default();
        let names = settings.mechanisms.iter().cloned().map(StrBytes::from_string).collect();
        let response = SaslHandshakeResponse::default().with_mechanisms(names);
        if !settings.supports(mechanism) {
            self.state = State::Failed;
            self.failure = Some(format!("Unsupported SASL mechanism {mechanism}"));
            return response.with_error_code(ErrorCode::UNSUPPORTED_SASL_MECHANISM.code());
        }
        self.state = match &self.login {
            Some(login) if login.mechanism != mechanism => State::MechanismChanged(format!(
                "SASL mechanism '{mechanism}' requested by client is not supported for re-authentication of mechanism \
                 '{}'",
                login.mechanism
            )),
            _ => State::Exchanging {
                exchange: Exchange::new(mechanism),
                mechanism: mechanism.to_owned(),
                raw,
            },
        };
        response
    }

    /// Processes the client's next token. Returns the server's token and, once the login is complete, how long it lasts
    /// in milliseconds. 0 means as long as the connection.
    fn step(&mut self, node: &Node, token: &[u8]) -> Result<(Vec<u8>, i64), Refused> {
        let settings = self.settings.clone().unwrap_or_default();
        let (mut exchange, mechanism, raw) = match std::mem::replace(&mut self.state, State::Failed) {
            State::Exchanging {
                exchange,
                mechanism,
                raw,
            } => (exchange, mechanism, raw),
            State::MechanismChanged(why) => return Err(Refused(why)),
            _ => return Err(Refused("No SASL exchange is in progress".to_owned())),
        };
        let (answer, identity) = exchange.step(node, &settings, token).map_err(|why| {
            let what = if self.login.is_some() {
                "re-authentication"
            } else {
                "authentication"
            };
            let generic_message = || {
                format!(
                    "Authentication failed during {what} due to invalid credentials with SASL mechanism {mechanism}"
                )
            };
            Refused(why.unwrap_or_else(generic_message))
        })?;
        let Some(identity) = identity else {
            self.state = State::Exchanging {
                exchange,
                mechanism,
                raw,
            };
            return Ok((answer, 0));
        };
        let session_ms = settings.session_ms(&mechanism, identity.expires_at_ms, node.now_ms());
        self.complete(identity, mechanism, session_ms)?;
        Ok((answer, session_ms.unwrap_or(0)))
    }

    fn complete(&mut self, identity: Identity, mechanism: String, session_ms: Option<i64>) -> Result<(), Refused> {
        if let Some(login) = self.login.as_ref().filter(|login| login.user != identity.user) {
            return Err(Refused(format!(
                "Cannot change principals during re-authentication from User.{}: User.{}",
                login.user, identity.user
            )));
        }
        let lifetime = session_ms.map(|ms| Duration::from_millis(ms.unsigned_abs()));
        self.login = Some(Login {
            mechanism,
            user: identity.user.clone(),
            expires: lifetime.and_then(|lifetime| Instant::now().checked_add(lifetime)),
            last_reauthentication: self.login.take().and_then(|login| login.last_reauthentication),
        });
        self.identity = Some(identity);
        self.state = State::Done;
        Ok(())
    }
}

fn respond<T: Encodable>(cx: &RequestContext, response: &T) -> Result<Option<Bytes>, ConnectionError> {
    let header_version = cx.api_key.response_header_version(cx.api_version);
    Ok(Some(
        encode_response(response, cx.api_version, header_version, cx.correlation_id)?.freeze(),
    ))
}
