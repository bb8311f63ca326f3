//! The SASL exchange of each mechanism (Kafka: `PlainSaslServer`, `ScramSaslServer`, `OAuthBearerSaslServer`).

use super::OAUTHBEARER;
use super::settings::SaslSettings;
use crate::node::Node;
use kt_formats::wire::sasl::{
    ScramCredential, ScramMechanism, ScramServer, constant_time_eq, parse_oauthbearer, parse_plain,
};

/// An authenticated client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Identity {
    /// The principal's name, without its type `User`.
    pub user: String,
    /// When the credential expires, in milliseconds since the epoch.
    pub expires_at_ms: Option<i64>,
    /// Whether the client logged in with a delegation token.
    pub token_authenticated: bool,
}

impl Identity {
    fn of(user: String) -> Self {
        Self {
            user,
            expires_at_ms: None,
            token_authenticated: false,
        }
    }
}

/// A SASL exchange in progress.
#[derive(Debug)]
pub enum Exchange {
    Plain,
    Scram {
        mechanism: ScramMechanism,
        /// Set by the client's first token, with the identity that a successful login gets.
        started: Option<(Box<ScramServer>, Identity)>,
    },
    OAuthBearer {
        refused: bool,
    },
}

/// The server's token, and the client's identity once the exchange is complete.
pub type Step = (Vec<u8>, Option<Identity>);

const INVALID_TOKEN: &str = "{\"status\":\"invalid_token\"}";

impl Exchange {
    pub fn new(mechanism: &str) -> Self {
        match ScramMechanism::by_name(mechanism) {
            Some(mechanism) => Self::Scram {
                mechanism,
                started: None,
            },
            None if mechanism == OAUTHBEARER => Self::OAuthBearer { refused: false },
            None => Self::Plain,
        }
    }

    /// Processes the client's next token.
    ///
    /// # Errors
    /// Returns the message for the client. `None` stands for a generic one, which does not reveal what was wrong.
    pub fn step(&mut self, node: &Node, settings: &SaslSettings, token: &[u8]) -> Result<Step, Option<String>> {
        match self {
            Self::Plain => {
                let (user, password) = parse_plain(token).map_err(|e| Some(e.0))?;
                match settings.plain_users.get(&user) {
                    Some(expected) if constant_time_eq(expected.as_bytes(), password.as_bytes()) => {
                        Ok((Vec::new(), Some(Identity::of(user))))
                    }
                    _ => Err(Some("Authentication failed: Invalid username or password".to_owned())),
                }
            }
            Self::Scram { mechanism, started } => match started {
                None => {
                    let mut server = ScramServer::new(*mechanism, token).map_err(|_| None)?;
                    let (credential, identity) = scram_credential(node, settings, *mechanism, &server).ok_or(None)?;
                    let challenge = server.challenge(credential);
                    *started = Some((Box::new(server), identity));
                    Ok((challenge, None))
                }
                Some((server, identity)) => {
                    let last = server.verify(token).map_err(|_| None)?;
                    Ok((last, Some(identity.clone())))
                }
            },
            // The exchange has failed, whatever the client replies to the error.
            Self::OAuthBearer { refused: true } => Err(Some(INVALID_TOKEN.to_owned())),
            Self::OAuthBearer { refused } => {
                let (token, _) = parse_oauthbearer(token).map_err(|e| Some(e.0))?;
                match settings.oauth.check(&token, node.now_ms()) {
                    Ok((user, expires_at_ms)) => {
                        let identity = Identity {
                            expires_at_ms: Some(expires_at_ms),
                            ..Identity::of(user)
                        };
                        Ok((Vec::new(), Some(identity)))
                    }
                    Err(refusal) => {
                        *refused = true;
                        Ok((refusal.to_json().into_bytes(), None))
                    }
                }
            }
        }
    }
}

/// Returns the credential to verify, and the identity that it proves: a user from the metadata or the JAAS
/// configuration, or with `tokenauth=true` the owner of the delegation token whose id is the user name.
fn scram_credential(
    node: &Node,
    settings: &SaslSettings,
    mechanism: ScramMechanism,
    server: &ScramServer,
) -> Option<(ScramCredential, Identity)> {
    const ITERATIONS: u32 = 4096;
    let derive = |password: &str| {
        let salt = rand::random::<[u8; 16]>().to_vec();
        ScramCredential::new(mechanism, password, salt, ITERATIONS)
    };
    let (image, user) = (node.image(), server.username());
    let token_authenticated = server.extensions().iter().any(|(k, v)| k == "tokenauth" && v == "true");
    if token_authenticated {
        let token = image.tokens.get(user).filter(|t| !t.is_expired(node.now_ms()))?;
        let owner = token
            .owner
            .split_once(':')
            .map_or(token.owner.as_str(), |(_, name)| name);
        let identity = Identity {
            user: owner.to_owned(),
            expires_at_ms: Some(token.expiration_timestamp),
            token_authenticated,
        };
        return Some((derive(&node.tokens()?.password(user)), identity));
    }
    let identity = Identity::of(user.to_owned());
    if let Some(stored) = image.scram.get(&(user.to_owned(), mechanism.code())) {
        let credential = ScramCredential {
            salt: stored.salt.clone(),
            stored_key: stored.stored_key.clone(),
            server_key: stored.server_key.clone(),
            iterations: u32::try_from(stored.iterations).ok()?,
        };
        return Some((credential, identity));
    }
    Some((derive(settings.scram_users.get(user)?), identity))
}
