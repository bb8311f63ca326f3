//! OAUTHBEARER tokens, from where `sasl.login.callback.handler.class` would get them: Kafka's own handlers (`kafka`),
//! Strimzi's (`strimzi`), or those of AWS (`security::aws`), `google` and `azure`. A `command` takes the place of any.

mod assertion;
mod azure;
#[cfg(test)]
mod cloud_tests;
mod command;
mod endpoint;
mod google;
mod kafka;
mod strimzi;

fn claims_of(jwt: &str) -> Option<Value> {
    let claims = URL_SAFE_NO_PAD
        .decode(jwt.split('.').nth(1)?.trim_end_matches('='))
        .ok()?;
    serde_json::from_slice(&claims).ok()
}

fn jwt_part(json: &Value) -> String {
    URL_SAFE_NO_PAD.encode(json.to_string())
}

/// Reads the JSON of an issuer, or of a cloud's command line. The token need not be a JWT.
fn token_in(answer: &Value) -> Result<Token, String> {
    /// For a token that does not say how long it is valid.
    const ASSUMED_SECONDS: i64 = 60;
    let value = ["access_token", "accessToken", "token"]
        .iter()
        .find_map(|name| answer[name].as_str());
    let value = value.filter(|value| !value.is_empty() && value.bytes().all(|byte| byte.is_ascii_graphic()));
    let value = value.ok_or("the response is neither a single token, nor JSON with an access_token")?;
    let number = |name: &str| answer[name].as_i64().or_else(|| answer[name].as_str()?.parse().ok());
    let from_now = (now_ms() / 1000).saturating_add(number("expires_in").unwrap_or(ASSUMED_SECONDS));
    Ok(parse_jwt(value).unwrap_or_else(|_| Token {
        value: value.to_owned(),
        principal: String::new(),
        expires_ms: number("expires_on").unwrap_or(from_now).saturating_mul(1000),
    }))
}

#[cfg(test)]
mod tests;

use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use kt_java::lang::now_ms;
use parking_lot::Mutex;
use serde_json::Value;

use super::error::ApiError;
use super::props::Properties;
use super::security::{Environment, aws, classes, shared};
use kt_formats::wire::jaas::JaasEntry;
use kt_formats::wire::login::{Mechanism as _, Tokens, unblock};
pub use kt_formats::wire::oauth::Token;
use kt_formats::wire::oauth::unsecured;
use kt_formats::wire::sasl::OAUTHBEARER;

const KAFKA_HANDLER: &str = "OAuthBearerLoginCallbackHandler";
const UNSECURED_HANDLER: &str = "OAuthBearerUnsecuredLoginCallbackHandler";
const STRIMZI_HANDLER: &str = "JaasClientOauthLoginCallbackHandler";
const AWS_HANDLER: &str = "IAMOAuthBearerLoginCallbackHandler";
const GOOGLE_HANDLER: &str = "GcpLoginCallbackHandler";
const AZURE_HANDLER: &str = "KafkaOAuth2AuthenticateCallbackHandler";
pub(crate) const TOKEN_COMMAND: &str = "kt.token.command";

/// Gets a new token, or says why there is none. May block.
type Retriever = Box<dyn Fn() -> Result<Token, String> + Send + Sync>;

/// A source of tokens. Keeps the current one for most of its lifetime.
#[derive(Clone)]
pub struct TokenSource(Arc<Source>);

struct Source {
    retrieve: Retriever,
    /// What makes the tokens, if it is AWS's handler.
    iam: Option<Arc<aws::Iam>>,
    /// SASL extensions, sent with the token.
    extensions: Vec<(String, String)>,
    /// With the time to replace it.
    current: Mutex<Option<(Token, i64)>>,
}

impl std::fmt::Debug for TokenSource {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("TokenSource")
    }
}

/// A session ends with its token, and is renewed after 85% of its time. By then there must be a new token.
const REFRESH_PERCENT: i64 = 80;

impl TokenSource {
    /// Creates a source from the options of `OAuthBearerLoginModule` and the `sasl.oauthbearer.*` properties.
    ///
    /// # Errors
    /// A handler class that only a JVM could load, a token endpoint without credentials, or an unreadable trust store.
    pub fn new(entry: &JaasEntry, props: &Properties) -> Result<Self, ApiError> {
        Ok(Self(Arc::new(Source::new(entry, props, &Environment::of_process())?)))
    }

    /// Access tokens of Google's application default credentials, for HTTP services.
    #[doc(hidden)]
    pub fn of_google() -> Self {
        Self(Arc::new(Source {
            retrieve: google::access_token_retriever(&Environment::of_process()),
            iam: None,
            extensions: Vec::new(),
            current: Mutex::default(),
        }))
    }

    /// Like [`Self::new`], but shares its tokens with other clients that have these settings.
    pub(crate) fn shared(entry: &JaasEntry, props: &Properties, environment: &Environment) -> Result<Self, ApiError> {
        shared::login(entry, props, || Source::new(entry, props, environment)).map(Self)
    }

    /// Returns the current token. Blocks while fetching a new one.
    ///
    /// # Errors
    /// The endpoint is unreachable, refuses the request, or does not return a token.
    pub fn token(&self) -> Result<Token, ApiError> {
        self.0.token(now_ms).map_err(ApiError::sasl)
    }
}

impl Source {
    fn new(entry: &JaasEntry, props: &Properties, environment: &Environment) -> Result<Self, ApiError> {
        let handlers = [
            KAFKA_HANDLER,
            UNSECURED_HANDLER,
            STRIMZI_HANDLER,
            AWS_HANDLER,
            GOOGLE_HANDLER,
            AZURE_HANDLER,
        ];
        let advice = classes::advice(OAUTHBEARER);
        let named = match kafka::setting(props, TOKEN_COMMAND) {
            Some(_) => Some(TOKEN_COMMAND),
            None => classes::known_class(props, "sasl.login.callback.handler.class", &handlers, advice)?,
        };
        let has_claims = entry.options.iter().any(|(key, _)| key.starts_with("unsecuredLogin"));
        let has_endpoint = props.contains_key(kafka::ENDPOINT_URL) && !has_claims;
        let mut iam = None;
        let (retrieve, prefix): (Retriever, _) = match named.or(has_endpoint.then_some(KAFKA_HANDLER)) {
            Some(KAFKA_HANDLER) => (explained(kafka::retriever(entry, props)?), "extension_"),
            Some(STRIMZI_HANDLER) => (
                explained(strimzi::retriever(entry, environment)?),
                "oauth.sasl.extension.",
            ),
            Some(TOKEN_COMMAND) => (command::retriever(props), "extension_"),
            Some(GOOGLE_HANDLER) => (explained(google::retriever(environment)), "extension_"),
            Some(AZURE_HANDLER) => (explained(azure::retriever(entry, props, environment)?), "extension_"),
            Some(AWS_HANDLER) => {
                let iam = iam.insert(Arc::new(aws::Iam::new(entry, props, environment)?)).clone();
                (Box::new(move || iam.token()), "extension_")
            }
            _ => {
                let options = entry.options.clone();
                (
                    Box::new(move || unsecured(&options, now_ms())),
                    "unsecuredLoginExtension_",
                )
            }
        };
        let extension = |(k, v): &(String, String)| Some((k.strip_prefix(prefix)?.to_string(), v.clone()));
        Ok(Self {
            retrieve,
            iam,
            extensions: entry.options.iter().filter_map(extension).collect(),
            current: Mutex::default(),
        })
    }

    fn token(&self, now_ms: impl Fn() -> i64) -> Result<Token, String> {
        let mut current = self.current.lock();
        if let Some((token, _)) = current.as_ref().filter(|(_, refresh_ms)| now_ms() < *refresh_ms) {
            return Ok(token.clone());
        }
        let token = (self.retrieve)().or_else(|why| {
            // While the issuer is down, the old token serves as long as it is valid.
            let old = current.take().map(|(token, _)| token);
            old.filter(|token| now_ms() < token.expires_ms).ok_or(why)
        })?;
        let now_ms = now_ms();
        let kept_ms = token.expires_ms.saturating_sub(now_ms) / 100 * REFRESH_PERCENT;
        *current = Some((token.clone(), now_ms.saturating_add(kept_ms)));
        Ok(token)
    }
}

impl Tokens<ApiError> for TokenSource {
    async fn current(&self) -> Result<String, ApiError> {
        let source = self.clone();
        Ok(unblock(move || source.token()).await??.value)
    }

    fn extensions(&self) -> &[(String, String)] {
        &self.0.extensions
    }

    fn remark(&self) -> Option<String> {
        self.0.iam.as_ref()?.remark()
    }
}

fn explained(retrieve: Retriever) -> Retriever {
    Box::new(move || retrieve().map_err(|why| format!("An error occurred while retrieving the OAuth token: {why}")))
}

/// Reads a file with a token, a key or a template. Other programs replace these, so they are read at each use.
fn read_text(path: &str) -> Result<String, String> {
    let text = kt_formats::text::read_settings(path).map_err(|e| format!("cannot read {path}: {e}"))?;
    Ok(text.trim().to_owned())
}

/// Reads the principal and expiry of a token. Verifying the signature is up to the broker.
fn parse_jwt(token: &str) -> Result<Token, String> {
    let claims = claims_of(token).ok_or("the token is not a valid JWT")?;
    let expires = claims["exp"].as_f64().ok_or("the token has no claim 'exp'")?;
    Ok(Token {
        value: token.to_string(),
        principal: claims["sub"].as_str().unwrap_or_default().to_string(),
        expires_ms: (expires * 1000.0) as i64,
    })
}
