//! Logins by OpenID Connect: the authorization code flow with PKCE. Calls to the provider block.

use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD, Engine};
use kt_formats::wire::http;
use kt_formats::wire::tls::TlsMaterial;
use openidconnect::core::{CoreAuthenticationFlow, CoreClient, CoreClientAuthMethod, CoreProviderMetadata};
use openidconnect::{
    ClientId, ClientSecret, CsrfToken, HttpRequest, HttpResponse, IssuerUrl, Nonce, PkceCodeChallenge, RedirectUrl,
    Scope, SyncHttpClient,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::Person;
use super::config::{Site, is_loopback};
use super::file::{self, ConfigError, Source};
use super::id_token::{Claims, InvalidToken, Verifier};

pub const CALLBACK: &str = "/login/callback";
const TIME_LIMIT: Duration = Duration::from_secs(10);

#[derive(Debug, thiserror::Error)]
pub enum LoginError {
    #[error("{0}")]
    Request(String),
    #[error("the provider responded with HTTP {status}: {reason:.200}")]
    Response { status: u16, reason: String },
    #[error("the provider has sent no ID token")]
    NoIdToken,
    #[error("the ID token {0}")]
    IdToken(#[from] InvalidToken),
    #[error("the provider's user info is not about this user")]
    OtherUser,
    #[error("the provider sent no {0} claim; set scopes or user_claim")]
    NoUser(String),
    #[error("the provider has not verified {0}")]
    Unverified(String),
    #[error("the provider's userinfo endpoint is unavailable ({0}); try again")]
    UserInfoUnavailable(Box<Self>),
}

impl LoginError {
    fn is_transient(&self) -> bool {
        matches!(
            self,
            Self::Request(_)
                | Self::Response {
                    status: 408 | 429 | 500..,
                    ..
                }
        )
    }
}

impl From<ureq::Error> for LoginError {
    fn from(e: ureq::Error) -> Self {
        Self::Request(explained(e))
    }
}

/// It follows no redirection.
#[derive(Debug)]
struct Http(ureq::Agent);

impl SyncHttpClient for Http {
    type Error = ureq::Error;

    fn call(&self, request: HttpRequest) -> Result<HttpResponse, ureq::Error> {
        let response = if request.body().is_empty() {
            self.0.run(request.map(drop))
        } else {
            self.0.run(request)
        };
        let (head, mut body) = response?.into_parts();
        Ok(HttpResponse::from_parts(
            head,
            without_empty_members(body.read_to_vec()?),
        ))
    }
}

/// Some discovery documents have `""` for an endpoint that the provider lacks, which would fail as an invalid URL.
fn without_empty_members(body: Vec<u8>) -> Vec<u8> {
    let Ok(Value::Object(mut members)) = serde_json::from_slice(&body) else {
        return body;
    };

    members.retain(|_, value| value.as_str() != Some(""));
    Value::Object(members).to_string().into_bytes()
}

#[derive(Debug)]
pub struct Oidc {
    http: Http,
    /// As of the start.
    provider: CoreProviderMetadata,
    id: ClientId,
    secret: Option<ClientSecret>,
    callback: RedirectUrl,
    scopes: Vec<String>,
    user_claim: String,
    groups_claim: String,
    pub session: Duration,
}

/// What the browser keeps in a cookie while it is at the provider.
#[derive(Serialize, Deserialize)]
pub struct Attempt {
    pub state: String,
    nonce: String,
    verifier: String,
    /// The page to go on to, below the base path.
    pub page: String,
}

fn explained(e: impl std::error::Error + 'static) -> String {
    let causes = std::iter::successors(Some(&e as &dyn std::error::Error), |cause| (*cause).source());
    format!("{:.500}", Vec::from_iter(causes.map(ToString::to_string)).join(": "))
}

impl Oidc {
    pub(super) fn new(source: &Source, own: &file::Oidc, site: &Site) -> Result<Self, ConfigError> {
        let line = source.line(&own.issuer);
        let issuer = source.parse(&own.issuer, |text| IssuerUrl::new(text.to_owned()))?;
        if issuer.url().scheme() != "https" && !issuer.url().host_str().is_some_and(is_loopback) {
            return Err(line.error("the issuer has to use https"));
        }
        let origin = site
            .origin
            .as_ref()
            .ok_or_else(|| line.error("the provider redirects users to the console, so set public_url"))?;
        let secret = match (&own.client_secret, &own.client_secret_file) {
            (Some(secret), Some(_)) => {
                return Err(source
                    .line(secret)
                    .error("choose between client_secret and client_secret_file"));
            }
            (Some(secret), _) if secret.get_ref().starts_with("${") => {
                return Err(source
                    .line(secret)
                    .error("variables are not replaced; use client_secret_file"));
            }
            (_, Some(name)) => Some(source.content(name)?.trim().to_owned()),
            (secret, None) => secret.as_ref().map(|secret| secret.get_ref().clone()),
        };
        let length = |text: &str| {
            kt_common::time::parse_duration(text)
                .ok()
                .filter(|length| (1..1 << 25).contains(&length.as_secs()) && text.parse::<u64>().is_err())
                .ok_or("write a time up to a year, such as 12h")
        };
        let session = own
            .session
            .as_ref()
            .map_or(Ok(Duration::from_secs(12 * 3600)), |text| source.parse(text, length))?;
        let config = http::config_for(&issuer)
            .timeout_global(Some(TIME_LIMIT))
            .max_redirects(0)
            .max_idle_connections(0)
            .http_status_as_error(false);
        let http = Http(http::agent(config.build(), trust(source, own)?));
        Ok(Self {
            provider: source.parse(&own.issuer, |_| {
                CoreProviderMetadata::discover(&issuer, &http).map_err(explained)
            })?,
            http,
            id: ClientId::new(own.client_id.clone()),
            secret: secret.map(ClientSecret::new),
            callback: RedirectUrl::new(format!("{origin}{}{CALLBACK}", site.base)).map_err(|e| line.error(e))?,
            scopes: own
                .scopes
                .clone()
                .unwrap_or_else(|| vec!["email".to_owned(), "profile".to_owned()]),
            user_claim: own.user_claim.clone().unwrap_or_else(|| "email".to_owned()),
            groups_claim: own.groups_claim.clone().unwrap_or_else(|| "groups".to_owned()),
            session,
        })
    }

    /// What gives the names of people their meaning.
    pub fn realm(&self) -> String {
        [
            self.provider.issuer().as_str(),
            &self.id,
            &self.user_claim,
            &self.groups_claim,
        ]
        .join(" ")
    }

    /// Returns the address of the provider's form.
    pub fn begin(&self, page: String) -> (String, Attempt) {
        let (challenge, verifier) = PkceCodeChallenge::new_random_sha256();
        let client = CoreClient::from_provider_metadata(self.provider.clone(), self.id.clone(), None)
            .set_redirect_uri(self.callback.clone());

        let request = client.authorize_url(
            CoreAuthenticationFlow::AuthorizationCode,
            CsrfToken::new_random,
            Nonce::new_random,
        );
        let scopes = self
            .scopes
            .iter()
            .filter(|scope| *scope != "openid")
            .cloned()
            .map(Scope::new);
        let (url, state, nonce) = request.add_scopes(scopes).set_pkce_challenge(challenge).url();
        (
            url.into(),
            Attempt {
                state: state.into_secret(),
                nonce: nonce.secret().clone(),
                verifier: verifier.into_secret(),
                page,
            },
        )
    }

    /// # Errors
    /// Why the code proves no login.
    pub fn finish(&self, attempt: &Attempt, code: &str) -> Result<Person, LoginError> {
        // Providers change their keys.
        let provider = CoreProviderMetadata::discover(self.provider.issuer(), &self.http)
            .map_err(|e| LoginError::Request(explained(e)))?;
        let tokens = self.exchange_code(&provider, attempt, code)?;
        let token = |name: &str| tokens.get(name).and_then(Value::as_str);

        let verifier = Verifier {
            provider: &provider,
            client_id: &self.id,
            secret: self.secret.as_ref(),
            nonce: &attempt.nonce,
        };
        let mut claims = verifier.verify(token("id_token").ok_or(LoginError::NoIdToken)?)?;

        let has_user = claim(&claims, &self.user_claim).is_some();
        let has_groups = claim(&claims, &self.groups_claim).is_some();
        if !(has_user && has_groups)
            && let Some((url, access_token)) = provider.userinfo_endpoint().zip(token("access_token"))
        {
            match self.user_info(url, access_token) {
                Ok(more) if more.get("sub") == claims.get("sub") => claims = more.into_iter().chain(claims).collect(),
                Ok(more) if more.contains_key("sub") => return Err(LoginError::OtherUser),
                Ok(_) => tracing::warn!("a login uses only its ID token, because userinfo has no sub claim"),
                // Otherwise the user would lack the roles of their groups for the whole session.
                Err(e) if e.is_transient() => return Err(LoginError::UserInfoUnavailable(Box::new(e))),
                // AD FS and Entra ID refuse an access token that was issued for the application itself.
                Err(e) if has_user => tracing::warn!("a login uses only its ID token, because userinfo failed: {e}"),
                Err(e) => return Err(e),
            }
        }
        self.person(&claims)
    }

    /// Sends the token request of RFC 6749, section 4.1.3.
    fn exchange_code(
        &self,
        provider: &CoreProviderMetadata,
        attempt: &Attempt,
        code: &str,
    ) -> Result<Claims, LoginError> {
        let url = provider.token_endpoint().ok_or(LoginError::NoIdToken)?;
        let mut request = self.http.0.post(url.as_str()).header("Accept", "application/json");
        let mut form = vec![
            ("grant_type", "authorization_code"),
            ("code", code),
            ("code_verifier", attempt.verifier.as_str()),
            ("redirect_uri", self.callback.as_str()),
        ];

        let has_basic = provider
            .token_endpoint_auth_methods_supported()
            .is_none_or(|methods| methods.contains(&CoreClientAuthMethod::ClientSecretBasic));
        match self.secret.as_ref().map(|secret| secret.secret().as_str()) {
            Some(secret) if has_basic => {
                let encode = |text: &str| form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>();
                let credentials = BASE64_STANDARD.encode(format!("{}:{}", encode(&self.id), encode(secret)));
                request = request.header("Authorization", format!("Basic {credentials}"));
            }
            secret => {
                form.push(("client_id", self.id.as_str()));
                form.extend(secret.map(|secret| ("client_secret", secret)));
            }
        }

        let body = form_urlencoded::Serializer::new(String::new())
            .extend_pairs(form)
            .finish();
        json_object(request.content_type("application/x-www-form-urlencoded").send(body)?)
    }

    fn user_info(&self, url: &str, token: &str) -> Result<Claims, LoginError> {
        let request = self.http.0.get(url).header("Authorization", format!("Bearer {token}"));
        json_object(request.call()?)
    }

    fn person(&self, claims: &Claims) -> Result<Person, LoginError> {
        let name = claim(claims, &self.user_claim)
            .and_then(Value::as_str)
            .filter(|name| !name.is_empty())
            .ok_or_else(|| LoginError::NoUser(self.user_claim.clone()))?;

        let is_unverified = claims
            .get("email_verified")
            .is_some_and(|flag| !flag.is_null() && !is_true(flag));
        if self.user_claim == "email" && is_unverified {
            return Err(LoginError::Unverified(name.to_owned()));
        }

        let groups = claim(claims, &self.groups_claim).map(group_names).unwrap_or_default();
        let are_groups_elsewhere = claim(claims, &format!("_claim_names.{}", self.groups_claim)).is_some()
            || claims.get("hasgroups").is_some_and(is_true);

        Ok(Person {
            name: name.to_owned(),
            has_group_overage: groups.is_empty() && are_groups_elsewhere,
            groups,
        })
    }
}

fn json_object(mut response: ureq::http::Response<ureq::Body>) -> Result<Claims, LoginError> {
    let body = response.body_mut().read_to_vec()?;

    let reason = match serde_json::from_slice::<Claims>(&body) {
        Ok(object) if response.status().is_success() => return Ok(object),
        Ok(object) if !object.keys().any(|name| name.starts_with("error")) => "no reason given".to_owned(),
        Ok(object) => {
            let texts = ["error", "error_description"]
                .into_iter()
                .filter_map(|name| object.get(name)?.as_str());
            texts.collect::<Vec<_>>().join(": ")
        }
        Err(_) => "the body is not JSON".to_owned(),
    };
    Err(LoginError::Response {
        status: response.status().as_u16(),
        reason,
    })
}

/// Some providers send booleans as strings.
fn is_true(flag: &Value) -> bool {
    *flag == true || flag.as_str().is_some_and(|text| text.eq_ignore_ascii_case("true"))
}

fn group_names(claim: &Value) -> Vec<String> {
    match claim {
        Value::String(name) => vec![name.clone()],
        Value::Array(items) => items.iter().flat_map(group_names).collect(),
        // Zitadel maps each role to the organizations that grant it.
        Value::Object(roles) if roles.values().all(Value::is_object) => roles.keys().cloned().collect(),
        _ => Vec::new(),
    }
}

fn trust(source: &Source, own: &file::Oidc) -> Result<TlsMaterial, ConfigError> {
    let Some(name) = &own.ca_file else {
        return Ok(TlsMaterial::default());
    };
    let certificates = source.content(name)?;
    let setting = |key: &str| match key {
        "ssl.truststore.type" => Some("PEM"),
        "ssl.truststore.certificates" => Some(certificates.as_str()),
        _ => None,
    };
    source.parse(name, |_| TlsMaterial::read(&setting))
}

/// By its name, or by a path such as `realm_access.roles`.
fn claim<'a>(claims: &'a Claims, name: &str) -> Option<&'a Value> {
    claims.get(name).or_else(|| {
        name.split_once('.')
            .and_then(|(outer, rest)| claim(claims.get(outer)?.as_object()?, rest))
    })
}

/// JSON in Base64.
pub fn unpacked<T: serde::de::DeserializeOwned>(text: &str) -> Option<T> {
    serde_json::from_slice(&BASE64_URL_SAFE_NO_PAD.decode(text).ok()?).ok()
}

pub fn packed(attempt: &Attempt) -> String {
    BASE64_URL_SAFE_NO_PAD.encode(serde_json::json!(attempt).to_string())
}
