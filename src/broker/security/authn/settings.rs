//! The SASL settings of a listener (Kafka: `SaslConfigs`, `BrokerSecurityConfigs`).

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use super::jwks::JwksEndpoint;
use super::oauth::{Jwks, TokenChecks, UnsecuredChecks};
use super::{OAUTHBEARER, PLAIN};
use crate::config::def::split_list;
use crate::config::{BrokerConfig, Endpoint, key};
use crate::node::Node;
use crate::security::jaas::jaas_options;
use crate::security::tls::{invalid, setting};
use kt_formats::wire::sasl::ScramMechanism;

/// A listener's SASL settings. Debug output contains no passwords.
#[derive(Default)]
pub struct SaslSettings {
    pub mechanisms: Vec<String>,
    /// Passwords of the PLAIN users.
    pub plain_users: BTreeMap<String, String>,
    /// Passwords of the SCRAM users in the JAAS configuration. Other SCRAM users are in the metadata.
    pub scram_users: BTreeMap<String, String>,
    pub oauth: TokenChecks,
    pub max_token_bytes: usize,
    /// How long a login lasts at most, by mechanism. 0 means as long as the connection.
    max_reauth_ms: BTreeMap<String, i64>,
}

impl std::fmt::Debug for SaslSettings {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SaslSettings")
            .field("mechanisms", &self.mechanisms)
            .finish_non_exhaustive()
    }
}

impl SaslSettings {
    /// Reads the settings of a listener. `listener.name.NAME.MECHANISM.KEY` takes precedence over
    /// `listener.name.NAME.KEY`, and that over `KEY`.
    ///
    /// # Errors
    /// A JAAS configuration is malformed, or the keys for signed tokens are not configured or cannot be loaded.
    pub fn new(config: &BrokerConfig, endpoint: &Endpoint) -> io::Result<Self> {
        let scoped = |key: &str| setting(config, &endpoint.name, key);
        let mechanisms = match scoped("sasl.enabled.mechanisms") {
            Some(text) => split_list(text),
            None => config.list(key!("sasl.enabled.mechanisms")).to_vec(),
        };
        let mechanism_setting = |mechanism: &str, key: &str| {
            scoped(&format!("{}.{key}", mechanism.to_ascii_lowercase())).or_else(|| scoped(key))
        };
        let jaas = |mechanism: &str| jaas_options(config, &endpoint.name, mechanism);
        let is_enabled = |family: &str| mechanisms.iter().any(|m| m.starts_with(family));
        let users = |family: &str, mechanism: &str| -> io::Result<_> {
            if !is_enabled(family) {
                return Ok(BTreeMap::new());
            }
            let user = |(key, password): (String, String)| Some((key.strip_prefix("user_")?.to_owned(), password));
            Ok(jaas(mechanism)?.into_iter().filter_map(user).collect())
        };
        let oauth = match is_enabled(OAUTHBEARER) {
            false => TokenChecks::default(),
            true => {
                let key = |key: &str| mechanism_setting(OAUTHBEARER, key).map(str::to_owned);
                match key("sasl.oauthbearer.jwks.endpoint.url") {
                    Some(url) => {
                        let endpoint = JwksEndpoint {
                            url,
                            options: jaas(OAUTHBEARER)?,
                        };
                        TokenChecks::Signed(Arc::new(Jwks::load(endpoint, config, key).map_err(invalid)?))
                    }
                    None if is_secured_handler(key("sasl.server.callback.handler.class").as_deref()) => {
                        return Err(invalid("OAUTHBEARER needs sasl.oauthbearer.jwks.endpoint.url"));
                    }
                    None => TokenChecks::Unsecured(UnsecuredChecks::new(&jaas(OAUTHBEARER)?)),
                }
            }
        };
        let reauth_ms = |m: &String| {
            let text = mechanism_setting(m, "connections.max.reauth.ms");
            let ms = text.and_then(|t| t.trim().parse().ok());
            (m.clone(), ms.unwrap_or(config.i64(key!("connections.max.reauth.ms"))))
        };
        Ok(Self {
            plain_users: users(PLAIN, PLAIN)?,
            scram_users: users("SCRAM", "SCRAM-SHA-256")?,
            oauth,
            max_reauth_ms: mechanisms.iter().map(reauth_ms).collect(),
            mechanisms,
            max_token_bytes: usize::try_from(config.i64(key!("sasl.server.max.receive.size"))).unwrap_or(0),
        })
    }

    /// Returns the task that reloads the keys for signed tokens until the broker stops, if there are any.
    pub fn refresh(&self, node: &Arc<Node>) -> Option<impl Future<Output = ()> + Send + 'static> {
        match &self.oauth {
            TokenChecks::Signed(jwks) => Some(jwks.clone().run(node.clone())),
            TokenChecks::Unsecured(_) => None,
        }
    }

    pub fn supports(&self, mechanism: &str) -> bool {
        let is_known = mechanism == PLAIN || mechanism == OAUTHBEARER || ScramMechanism::by_name(mechanism).is_some();
        is_known && self.mechanisms.iter().any(|m| m == mechanism)
    }

    /// Returns how long a login made at `now_ms` lasts, in milliseconds: until its credential expires, but at most
    /// `connections.max.reauth.ms`. `None` means as long as the connection.
    pub fn session_ms(&self, mechanism: &str, expires_at_ms: Option<i64>, now_ms: i64) -> Option<i64> {
        let most = self.max_reauth_ms.get(mechanism).copied().filter(|ms| *ms > 0);
        let left = expires_at_ms.map(|at| (at - now_ms).max(0));
        match (most, left) {
            (Some(most), Some(left)) => Some(most.min(left)),
            (most, left) => most.or(left),
        }
    }
}

/// Whether this is Kafka's class for signed tokens, in either of the packages it has been in.
fn is_secured_handler(class: Option<&str>) -> bool {
    class.is_some_and(|c| c.ends_with(".OAuthBearerValidatorCallbackHandler"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_malformed_login_module_is_an_error() {
        let props = [(
            "listener.name.a.plain.sasl.jaas.config".to_owned(),
            "x.Module required user_a=\"b\"".to_owned(),
        )];
        let config = BrokerConfig::new(props.into()).unwrap();
        assert_eq!(
            jaas_options(&config, "A", PLAIN).unwrap_err().to_string(),
            "listener A, plain.sasl.jaas.config: JAAS config entry not terminated by semi-colon"
        );
        assert!(jaas_options(&config, "B", PLAIN).unwrap().is_empty());
    }

    #[test]
    fn a_login_does_not_outlast_its_credential() {
        let settings = SaslSettings {
            max_reauth_ms: BTreeMap::from([("PLAIN".to_owned(), 0), ("OAUTHBEARER".to_owned(), 500)]),
            ..SaslSettings::default()
        };
        assert_eq!(settings.session_ms("PLAIN", None, 1000), None);
        assert_eq!(settings.session_ms("PLAIN", Some(1700), 1000), Some(700));
        assert_eq!(settings.session_ms("OAUTHBEARER", None, 1000), Some(500));
        assert_eq!(settings.session_ms("OAUTHBEARER", Some(1700), 1000), Some(500));
        assert_eq!(settings.session_ms("OAUTHBEARER", Some(900), 1000), Some(0));
    }

    #[test]
    fn debug_output_has_no_passwords() {
        let settings = SaslSettings {
            plain_users: BTreeMap::from([("alice".to_owned(), "hunter2".to_owned())]),
            ..SaslSettings::default()
        };
        assert!(!format!("{settings:?}").contains("hunter2"));
    }
}
