//! Gets tokens as Kafka's `OAuthBearerLoginCallbackHandler` does: from a file, or from a token endpoint in exchange for
//! a client secret or an assertion (Kafka: the `JwtRetriever`s; KIP-768, KIP-1139).

use std::time::Duration;

use kt_formats::wire::jaas::JaasEntry;
use kt_formats::wire::sasl::OAUTHBEARER;
use kt_formats::wire::tls::TlsMaterial;
use kt_formats::wire::{file_url, http};

use super::assertion::{self, Assertion};
use super::endpoint::{Endpoint, Form, Retries, Timeouts, access_token, url_encode};
use super::{Retriever, parse_jwt, read_text};
use crate::error::ApiError;
use crate::props::Properties;
use crate::security::classes::{advice, known_class};

pub(super) const ENDPOINT_URL: &str = "sasl.oauthbearer.token.endpoint.url";

const JWT_BEARER: &str = "JwtBearerJwtRetriever";
const RETRIEVERS: [&str; 4] = [
    "DefaultJwtRetriever",
    "ClientCredentialsJwtRetriever",
    "FileJwtRetriever",
    JWT_BEARER,
];

/// Builds the form of a token request. It is called for each attempt, because an assertion may be valid only once.
type FormSource = Box<dyn Fn() -> Result<Form, String> + Send + Sync>;

/// Returns the function that gets a token, as the `sasl.oauthbearer.*` settings and the JAAS options describe it.
pub(super) fn retriever(entry: &JaasEntry, props: &Properties) -> Result<Retriever, ApiError> {
    let class = known_class(
        props,
        "sasl.oauthbearer.jwt.retriever.class",
        &RETRIEVERS,
        advice(OAUTHBEARER),
    )?;

    // kt does not validate tokens. It only checks that the setting names no custom class, which it would ignore.
    let validators = ["DefaultJwtValidator", "ClientJwtValidator", "BrokerJwtValidator"];
    known_class(
        props,
        "sasl.oauthbearer.jwt.validator.class",
        &validators,
        "Remove it: brokers check tokens",
    )?;

    let url = required(setting(props, ENDPOINT_URL), ENDPOINT_URL)?;
    if let Some(path) = file_url::path(url) {
        return Ok(Box::new(move || {
            parse_jwt(&read_text(&path)?).map_err(|why| format!("{path}: {why}"))
        }));
    }

    let form = match class {
        Some(JWT_BEARER) => jwt_bearer(props)?,
        _ => client_credentials(entry, props)?,
    };
    let endpoint = endpoint(url, entry, props)?;
    Ok(Box::new(move || {
        parse_jwt(access_token(&endpoint.request_token(&form)?)?)
    }))
}

/// Returns a trimmed property. A blank value counts as missing.
pub(super) fn setting<'a>(props: &'a Properties, key: &str) -> Option<&'a str> {
    props.get(key).map(str::trim).filter(|value| !value.is_empty())
}

pub(super) fn required<T>(value: Option<T>, name: &str) -> Result<T, ApiError> {
    value.ok_or_else(|| ApiError::config(format!("The OAuth configuration option {name} value must be non-null")))
}

/// Returns the form for the `jwt-bearer` grant, in which the assertion itself is the grant (RFC 7523, section 2.1).
fn jwt_bearer(props: &Properties) -> Result<FormSource, ApiError> {
    let assertion = Assertion::new(props)?;
    let scope = setting(props, "sasl.oauthbearer.scope").map(str::to_owned);
    Ok(Box::new(move || {
        let form = Form::default().with("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer");
        Ok(form
            .with("assertion", &assertion.create()?)
            .with_optional("scope", scope.as_deref()))
    }))
}

/// Returns the form for the `client_credentials` grant. The client authenticates with an assertion (RFC 7523, section
/// 2.2), or else with its secret.
fn client_credentials(entry: &JaasEntry, props: &Properties) -> Result<FormSource, ApiError> {
    let id = setting_or_option(entry, props, "client.credentials.client.id", "clientId");
    let scope = setting_or_option(entry, props, "scope", "scope");

    if Assertion::is_configured(props) {
        let assertion = Assertion::new(props)?;
        return Ok(form_with_assertion(assertion, id, scope));
    }

    let id = required(id, "clientId")?;
    let secret = setting_or_option(entry, props, "client.credentials.client.secret", "clientSecret");
    let secret = required(secret, "clientSecret")?;

    let url_encodes =
        setting(props, "sasl.oauthbearer.header.urlencode").is_some_and(|value| value.eq_ignore_ascii_case("true"));
    if url_encodes {
        let encoded_scope = scope.as_deref().map(url_encode);
        Ok(form_with_secret(url_encode(&id), url_encode(&secret), encoded_scope))
    } else {
        // Kafka then sends the scope unencoded, so users have already encoded it themselves where that is needed.
        let encoded_scope = scope.map(|scope| scope.replace(' ', "+"));
        Ok(form_with_secret(id, secret, encoded_scope))
    }
}

/// Returns the property `sasl.oauthbearer.KEY`, or else the JAAS option that older releases of Kafka use for it.
fn setting_or_option(entry: &JaasEntry, props: &Properties, key: &str, option: &str) -> Option<String> {
    let value = setting(props, &format!("sasl.oauthbearer.{key}")).or_else(|| entry.option(option));
    value
        .map(str::trim)
        .filter(|value| !value.is_empty())
        .map(str::to_owned)
}

fn form_with_assertion(assertion: Assertion, id: Option<String>, scope: Option<String>) -> FormSource {
    Box::new(move || {
        let form = Form::default()
            .with("grant_type", "client_credentials")
            .with("client_assertion_type", assertion::TYPE)
            .with("client_assertion", &assertion.create()?)
            .with_optional("client_id", id.as_deref())
            .with_optional("scope", scope.as_deref());
        Ok(form)
    })
}

fn form_with_secret(id: String, secret: String, encoded_scope: Option<String>) -> FormSource {
    Box::new(move || {
        let mut form = Form::default().with("grant_type", "client_credentials");
        if let Some(scope) = &encoded_scope {
            form = form.with_encoded("scope", scope);
        }
        form.basic_auth = Some((id.clone(), secret.clone()));
        Ok(form)
    })
}

fn endpoint(url: &str, entry: &JaasEntry, props: &Properties) -> Result<Endpoint, ApiError> {
    let scheme = url.split_once("://").map(|(scheme, _)| scheme.to_ascii_lowercase());
    if !matches!(scheme.as_deref(), Some("http" | "https")) {
        return Err(ApiError::config(format!(
            "{ENDPOINT_URL} must start with https://, http:// or file:"
        )));
    }

    let duration = |key: &str, default_ms| {
        let ms = setting(props, &format!("sasl.login.{key}.ms")).and_then(|ms| ms.parse().ok());
        Duration::from_millis(ms.unwrap_or(default_ms))
    };
    // A timeout of 0 means no limit.
    let timeout = |key: &str| Some(duration(key, 10_000)).filter(|timeout| !timeout.is_zero());
    let timeouts = Timeouts {
        connect: timeout("connect.timeout"),
        read: timeout("read.timeout"),
    };
    let retries = Retries::Doubling {
        first: duration("retry.backoff", 100),
        limit: duration("retry.backoff.max", 10_000),
    };

    // As in Kafka, the endpoint has its own `ssl.*` settings, among the options of the login module.
    let tls = TlsMaterial {
        verify_hostname: true,
        ..http::tls_for(url, &|name| entry.option(name))?
    };
    Ok(Endpoint::new(url, tls, timeouts, retries))
}
