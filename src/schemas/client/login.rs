//! The sources of credentials: `basic.auth.credentials.source` and `bearer.auth.credentials.source`.

use kt_client::oauth::TokenSource;
use kt_client::props::Properties;
use kt_client::security::{Credentials, Security};
use kt_formats::wire::jaas::JaasEntry;
use kt_formats::wire::login::Tokens as _;

use super::connection::setting;
use super::settings::{PREFIX, URL, basic, split_login, urls};
use super::{ClientError, Settings};

const BASIC: &str = "basic.auth.credentials.source";
const BEARER: &str = "bearer.auth.credentials.source";
const PROVIDER_CLASS: &str = "bearer.auth.custom.provider.class";
const GOOGLE_PROVIDER: &str = "com.google.cloud.hosted.kafka.auth.GcpBearerAuthCredentialProvider";
const ISSUER: &str = "bearer.auth.issuer.endpoint.url";
const SASL_ISSUER: &str = "sasl.oauthbearer.token.endpoint.url";

/// The settings for a token issuer, and what Kafka's clients call them.
const OAUTH: [(&str, &str); 4] = [
    (ISSUER, SASL_ISSUER),
    ("bearer.auth.client.id", "sasl.oauthbearer.client.credentials.client.id"),
    (
        "bearer.auth.client.secret",
        "sasl.oauthbearer.client.credentials.client.secret",
    ),
    ("bearer.auth.scope", "sasl.oauthbearer.scope"),
];

/// The credentials that go before [`Settings::authorization`].
#[derive(Default)]
pub(super) enum Login {
    #[default]
    None,
    /// For each URL, the header with the user and password in it.
    Urls(Vec<Option<String>>),
    Tokens(TokenSource),
}

impl Login {
    pub fn read(props: &Properties, warnings: &mut Vec<String>) -> Result<(Settings, Self), ClientError> {
        // URL is the default of Confluent's serializers, and no choice.
        let basic_source = setting(props, BASIC);
        let bearer_source = setting(props, BEARER).filter(|_| basic_source.is_none_or(|source| source == "URL"));
        if setting(props, BEARER) != bearer_source {
            warnings.push(format!("{BEARER} is ignored, because {BASIC} is set"));
        }
        let source = bearer_source.or(basic_source);
        let mut settings = Settings::from_properties(|name| match name.strip_prefix(PREFIX).unwrap_or(name) {
            BASIC => source.filter(|source| *source == "USER_INFO"),
            BEARER => source.filter(|source| *source == "STATIC_TOKEN"),
            _ => props.get(name),
        })?;
        let login = match source {
            Some("USER_INFO" | "STATIC_TOKEN") => Self::None,
            None | Some("URL") => {
                let logins = urls(props.get(URL)).map(|url| split_login(url).1.as_deref().map(basic));
                Self::Urls(logins.collect())
            }
            Some("SASL_INHERIT") => {
                settings.authorization = Some(inherited_password(props)?);
                Self::None
            }
            Some("OAUTHBEARER") => Self::Tokens(own_tokens(props)?),
            Some("SASL_OAUTHBEARER_INHERIT") => Self::Tokens(inherited_tokens(props)?),
            Some("GCP") => Self::Tokens(TokenSource::of_google()),
            Some("CUSTOM") if setting(props, PROVIDER_CLASS) == Some(GOOGLE_PROVIDER) => {
                Self::Tokens(TokenSource::of_google())
            }
            Some(other) => {
                return Err(ClientError::Settings(format!(
                    "credentials from {other} are not supported: set {BASIC} to URL, USER_INFO or SASL_INHERIT, or \
                     {BEARER} to STATIC_TOKEN, OAUTHBEARER, SASL_OAUTHBEARER_INHERIT or GCP"
                )));
            }
        };
        if setting(props, ISSUER).is_some() && !matches!(login, Self::Tokens(_)) {
            warnings.push(format!("{ISSUER} is ignored without {BEARER}=OAUTHBEARER"));
        }
        Ok((settings, login))
    }

    /// The header `Authorization` for the URL with this index. May ask a token issuer.
    pub fn authorization(&self, url: usize) -> Result<Option<String>, ClientError> {
        match self {
            Self::None => Ok(None),
            Self::Urls(logins) => Ok(logins.get(url).cloned().flatten()),
            Self::Tokens(tokens) => {
                let token = tokens.token().map_err(|e| no_login(e.text()))?;
                Ok(Some(format!("Bearer {}", token.value)))
            }
        }
    }

    /// The identity pool of an inherited login.
    pub fn identity_pool(&self) -> Option<&str> {
        let Self::Tokens(tokens) = self else { return None };
        let pool = tokens.extensions().iter().find(|(name, _)| name == "identityPoolId");
        pool.map(|(_, id)| id.as_str())
    }
}

fn no_login(why: &str) -> ClientError {
    ClientError::Settings(format!("cannot authenticate with the schema registry: {why}"))
}

/// The credentials of the Kafka client.
fn sasl(mut props: Properties, mechanism: &str) -> Result<Option<Credentials>, ClientError> {
    props.set("security.protocol", "SASL_PLAINTEXT");
    props.set("sasl.mechanism", mechanism);
    let security = Security::from_props(&props).map_err(|e| no_login(e.text()))?;
    Ok(security.credentials)
}

fn inherited_password(props: &Properties) -> Result<String, ClientError> {
    match sasl(props.clone(), "PLAIN")? {
        Some(Credentials::Plain { username, password }) if !username.is_empty() => {
            Ok(basic(&format!("{username}:{password}")))
        }
        _ => Err(no_login("SASL_INHERIT needs a login module with a username")),
    }
}

/// Adds the registry's own settings for a token issuer to those of a Kafka client.
fn with_oauth(mut sasl: Properties, props: &Properties) -> Properties {
    for (own, kafkas) in OAUTH {
        if let Some(value) = setting(props, own) {
            sasl.set(kafkas, value);
        }
    }
    sasl
}

fn own_tokens(props: &Properties) -> Result<TokenSource, ClientError> {
    if let Some((missing, _)) = OAUTH[..3].iter().find(|(name, _)| setting(props, name).is_none()) {
        return Err(ClientError::Settings(format!(
            "{missing} is missing, but the credentials source needs it"
        )));
    }
    // The issuer's certificate is checked with the registry's stores.
    let tls = |(key, value): (&str, &str)| {
        let name = key.strip_prefix(PREFIX).filter(|name| name.starts_with("ssl."))?;
        Some((name.to_owned(), value.to_owned()))
    };
    let entry = JaasEntry {
        login_module: "OAuthBearerLoginModule".to_owned(),
        options: props.iter().filter_map(tls).collect(),
    };
    TokenSource::new(&entry, &with_oauth(Properties::new(), props))
        .map_err(|e| no_login(&e.text().replace(SASL_ISSUER, ISSUER)))
}

fn inherited_tokens(props: &Properties) -> Result<TokenSource, ClientError> {
    match sasl(with_oauth(props.clone(), props), "OAUTHBEARER")? {
        Some(Credentials::OauthBearer(tokens)) => Ok(tokens),
        _ => Err(no_login("SASL_OAUTHBEARER_INHERIT needs OAuthBearerLoginModule")),
    }
}
