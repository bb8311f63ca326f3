//! Gets tokens as Strimzi's `JaasClientOauthLoginCallbackHandler` does, from its `oauth.*` options.
//!
//! The options give either the access token itself, or a token endpoint and the credentials for a [`Grant`].

use std::time::Duration;

use kt_formats::wire::http;
use kt_formats::wire::jaas::JaasEntry;
use kt_formats::wire::tls::TlsMaterial;
use kt_java::lang::now_ms;

use super::endpoint::{Endpoint, Form, Retries, Timeouts, access_token};
use super::{Retriever, Token, assertion, integer_of, parse_jwt, read_text};
use crate::error::ApiError;
use crate::security::Environment;

/// How long a token is used if its expiry is unknown. After that, it is read or requested again.
const UNKNOWN_LIFETIME_MS: i64 = 60_000;

struct Options<'a> {
    entry: &'a JaasEntry,
    environment: &'a Environment,
}

impl<'a> Options<'a> {
    /// Looks up `oauth.NAME` among the system properties, then the variables, then the options of the login module.
    fn get(&self, name: &str) -> Option<&'a str> {
        let key = format!("oauth.{name}");
        let variable = key.to_ascii_uppercase().replace(['.', '-'], "_");

        self.environment
            .system
            .get(&key)
            .or_else(|| self.environment.variable(&variable))
            .or_else(|| self.environment.variable(&key))
            .or_else(|| self.entry.option(&key))
    }

    fn text(&self, name: &str) -> Option<String> {
        self.get(name).map(str::to_owned)
    }

    fn number(&self, name: &str, default: i64) -> Result<i64, ApiError> {
        let invalid = |text| ApiError::config(format!("oauth.{name} must be a whole number, not '{text}'"));
        self.get(name)
            .map_or(Ok(default), |text| text.trim().parse().map_err(|_| invalid(text)))
    }

    /// Reads a timeout in seconds. It is one minute unless the option is positive.
    fn timeout(&self, name: &str) -> Result<Duration, ApiError> {
        let seconds = match u64::try_from(self.number(name, 0)?) {
            Ok(seconds) if seconds > 0 => seconds.min(u64::from(u32::MAX)),
            _ => 60,
        };
        Ok(Duration::from_secs(seconds))
    }

    fn is_off(&self, name: &str) -> bool {
        self.get(name).is_some_and(|value| {
            ["false", "no", "n", "0"]
                .iter()
                .any(|off| off.eq_ignore_ascii_case(value))
        })
    }

    /// Reads an option that is given either as a file, in `oauth.NAME.location`, or directly.
    fn secret(&self, name: &str) -> Option<Secret> {
        let file = self.text(&format!("{name}.location")).map(Secret::File);
        file.or_else(|| self.text(name).map(Secret::Text))
    }
}

/// A token or an assertion, given either directly or as the path of a file.
enum Secret {
    Text(String),
    File(String),
}

impl Secret {
    fn read(&self) -> Result<String, String> {
        match self {
            Self::Text(text) => Ok(text.clone()),
            Self::File(path) => read_text(path),
        }
    }
}

/// The OAuth grant with which the client requests a token. The variants are in order of precedence.
enum Grant {
    Refresh(Secret),
    Password {
        username: String,
        password: String,
    },
    ClientSecret {
        grant_type: String,
    },
    Assertion {
        grant_type: String,
        assertion: Secret,
        kind: String,
    },
}

/// Returns the function that gets a token, as the options of the login module `entry` say.
pub(super) fn retriever(entry: &JaasEntry, environment: &Environment) -> Result<Retriever, ApiError> {
    let options = Options { entry, environment };
    let expiry = ExpiryRules {
        is_jwt: !options.is_off("access.token.is.jwt"),
        max_lifetime_ms: options.number("max.token.expiry.seconds", -1)?.saturating_mul(1000),
    };

    if let Some(given) = options.secret("access.token") {
        return Ok(Box::new(move || Ok(expiry.token(&given.read()?, UNKNOWN_LIFETIME_MS))));
    }

    let endpoint = endpoint(&options)?;
    let request = Request::new(&options)?;
    Ok(Box::new(move || {
        let response = endpoint.request_token(|| request.form())?;
        let lifetime_ms = match integer_of(&response["expires_in"]) {
            Some(seconds) => seconds.saturating_mul(1000),
            None => UNKNOWN_LIFETIME_MS,
        };
        Ok(expiry.token(access_token(&response)?, lifetime_ms))
    }))
}

/// The options that decide when a token expires.
struct ExpiryRules {
    /// Whether a token is parsed as a JWT, which states its own expiry.
    is_jwt: bool,
    /// Limits the lifetime of every token, if it is positive.
    max_lifetime_ms: i64,
}

impl ExpiryRules {
    /// Returns the token with its expiry. `lifetime_ms` applies unless the token is a JWT.
    fn token(&self, value: &str, lifetime_ms: i64) -> Token {
        let mut token = match parse_jwt(value) {
            Ok(token) if self.is_jwt => token,
            _ => Token {
                value: value.to_owned(),
                principal: String::new(),
                expires_ms: now_ms().saturating_add(lifetime_ms),
            },
        };

        if self.max_lifetime_ms > 0 {
            token.expires_ms = token.expires_ms.min(now_ms().saturating_add(self.max_lifetime_ms));
        }
        token
    }
}

/// What the client sends to the token endpoint.
struct Request {
    grant: Grant,
    id: String,
    secret: Option<String>,
    scope: Option<String>,
    audience: Option<String>,
}

impl Request {
    fn new(options: &Options<'_>) -> Result<Self, ApiError> {
        let id = options.text("client.id").ok_or_else(|| missing("oauth.client.id"))?;
        let secret = options.text("client.secret");
        let grant_type = options
            .get("client.credentials.grant.type")
            .unwrap_or("client_credentials")
            .to_owned();

        let grant = if let Some(token) = options.secret("refresh.token") {
            Grant::Refresh(token)
        } else if let Some(username) = options.text("password.grant.username") {
            let password = options.text("password.grant.password");
            let password = password.ok_or_else(|| missing("oauth.password.grant.password"))?;
            Grant::Password { username, password }
        } else if secret.is_some() {
            Grant::ClientSecret { grant_type }
        } else if let Some(assertion) = options.secret("client.assertion") {
            let kind = options
                .get("client.assertion.type")
                .unwrap_or(assertion::TYPE)
                .to_owned();
            Grant::Assertion {
                grant_type,
                assertion,
                kind,
            }
        } else {
            return Err(missing(
                "oauth.client.secret, oauth.client.assertion, oauth.refresh.token or oauth.password.grant.username",
            ));
        };

        Ok(Self {
            grant,
            id,
            secret,
            scope: options.text("scope"),
            audience: options.text("audience"),
        })
    }

    fn form(&self) -> Result<Form, String> {
        let grant = |kind: &str| Form::default().with("grant_type", kind);
        let mut secret = self.secret.clone();
        let mut form = match &self.grant {
            Grant::Refresh(token) => grant("refresh_token")
                .with("refresh_token", &token.read()?)
                .with("client_id", &self.id),
            Grant::Password { username, password } => {
                // A public client has no secret, but still sends its id in the Authorization header.
                secret.get_or_insert_default();
                grant("password").with("username", username).with("password", password)
            }
            Grant::ClientSecret { grant_type } => grant(grant_type),
            Grant::Assertion {
                grant_type,
                assertion,
                kind,
            } => {
                let form = grant(grant_type).with("client_id", &self.id);
                form.with("client_assertion", &assertion.read()?)
                    .with("client_assertion_type", kind)
            }
        };

        form.basic_auth = secret.map(|secret| (self.id.clone(), secret));
        Ok(form
            .with_optional("scope", self.scope.as_deref())
            .with_optional("audience", self.audience.as_deref()))
    }
}

fn missing(options: &str) -> ApiError {
    ApiError::config(format!(
        "Strimzi's OAuth authentication needs {options} among the options in sasl.jaas.config"
    ))
}

fn endpoint(options: &Options<'_>) -> Result<Endpoint, ApiError> {
    let url = options.get("token.endpoint.uri");
    let url = url.ok_or_else(|| missing("oauth.token.endpoint.uri or oauth.access.token"))?;

    let timeouts = Timeouts {
        connect: Some(options.timeout("connect.timeout.seconds")?),
        read: Some(options.timeout("read.timeout.seconds")?),
    };

    // A number that is out of range counts as 0.
    let retries = u32::try_from(options.number("http.retries", 0)?).unwrap_or(0);
    let pause_ms = u64::try_from(options.number("http.retry.pause.millis", 0)?).unwrap_or(0);
    let retries = Retries::Counted {
        retries,
        pause: Duration::from_millis(pause_ms),
    };

    let mut endpoint = Endpoint::new(url, tls_for(url, options)?, timeouts, retries);
    endpoint.sends_accept_header = !options.is_off("include.accept.header");
    Ok(endpoint)
}

/// Reads the trust store for the endpoint. Strimzi ignores the settings that do not fit the store's type, while Kafka
/// rejects them, so those settings are filtered out here.
fn tls_for(url: &str, options: &Options<'_>) -> Result<TlsMaterial, ApiError> {
    let is_pem = options
        .get("ssl.truststore.type")
        .is_some_and(|kind| kind.eq_ignore_ascii_case("PEM"));
    let is_inline = is_pem && options.get("ssl.truststore.certificates").is_some();
    let is_file = !is_inline && options.get("ssl.truststore.location").is_some();
    let applies = |name: &str| match name {
        "ssl.truststore.certificates" => is_inline,
        "ssl.truststore.location" => is_file,
        "ssl.truststore.password" => is_file && !is_pem,
        name => matches!(name, "ssl.truststore.type" | "ssl.endpoint.identification.algorithm"),
    };

    Ok(http::tls_for(url, &|name| options.get(name).filter(|_| applies(name)))?)
}
