//! Logins by OpenID Connect: the authorization code flow with PKCE. Calls to the provider block.

use std::time::Duration;

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use kt_formats::wire::http;
use kt_formats::wire::tls::TlsMaterial;
use openidconnect::core::{
    CoreAuthenticationFlow, CoreClient, CoreClientAuthMethod, CoreJwsSigningAlgorithm, CoreProviderMetadata,
};
use openidconnect::{
    AuthType, AuthorizationCode, ClientId, ClientSecret, CsrfToken, EndpointMaybeSet, EndpointNotSet, EndpointSet,
    HttpRequest, HttpResponse, IssuerUrl, Nonce, OAuth2TokenResponse, PkceCodeChallenge, PkceCodeVerifier, RedirectUrl,
    Scope, SyncHttpClient, TokenResponse,
};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::Person;
use super::config::{Site, is_loopback};
use super::file::{self, ConfigError, Source};

pub const CALLBACK: &str = "/login/callback";
const TIME_LIMIT: Duration = Duration::from_secs(10);

type Client =
    CoreClient<EndpointSet, EndpointNotSet, EndpointNotSet, EndpointNotSet, EndpointMaybeSet, EndpointMaybeSet>;
type Claims = Map<String, Value>;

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
        Ok(HttpResponse::from_parts(head, body.read_to_vec()?))
    }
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
            .ok_or_else(|| line.error("the provider sends people back to the console, so set public_url"))?;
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
            kt_ops::time::parse_duration(text)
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

    fn client(&self, provider: CoreProviderMetadata) -> Client {
        let has_basic = provider
            .token_endpoint_auth_methods_supported()
            .is_none_or(|all| all.contains(&CoreClientAuthMethod::ClientSecretBasic));
        let client = CoreClient::from_provider_metadata(provider, self.id.clone(), self.secret.clone());
        client
            .set_redirect_uri(self.callback.clone())
            .set_auth_type(if has_basic {
                AuthType::BasicAuth
            } else {
                AuthType::RequestBody
            })
    }

    /// Returns the address of the provider's form.
    pub fn begin(&self, page: String) -> (String, Attempt) {
        let ((challenge, verifier), client) = (
            PkceCodeChallenge::new_random_sha256(),
            self.client(self.provider.clone()),
        );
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
    pub fn finish(&self, attempt: &Attempt, code: &str) -> Result<Person, String> {
        // Providers change their keys.
        let provider = CoreProviderMetadata::discover(self.provider.issuer(), &self.http).map_err(explained)?;
        let client = self.client(provider.clone());
        let request = client
            .exchange_code(AuthorizationCode::new(code.to_owned()))
            .map_err(explained)?;
        let tokens = request
            .set_pkce_verifier(PkceCodeVerifier::new(attempt.verifier.clone()))
            .request(&self.http)
            .map_err(explained)?;
        let token = tokens.id_token().ok_or("the provider has sent no ID token")?;
        let algorithms = provider
            .id_token_signing_alg_values_supported()
            .iter()
            .filter(|own| **own != CoreJwsSigningAlgorithm::None);
        token
            .claims(
                &client.id_token_verifier().set_allowed_algs(algorithms.cloned()),
                &Nonce::new(attempt.nonce.clone()),
            )
            .map_err(explained)?;
        let mut claims: Claims = token
            .to_string()
            .split('.')
            .nth(1)
            .and_then(unpacked)
            .ok_or("the ID token has no claims")?;
        if let Some(url) = provider.userinfo_endpoint().filter(|_| {
            claim(&claims, &self.user_claim)
                .and(claim(&claims, &self.groups_claim))
                .is_none()
        }) {
            let more = self.user_info(url, tokens.access_token().secret())?;
            if more.get("sub") != claims.get("sub") {
                return Err("the provider's user info is not about this user".to_owned());
            }
            claims = more.into_iter().chain(claims).collect();
        }
        self.person(&claims)
    }

    fn user_info(&self, url: &str, token: &str) -> Result<Claims, String> {
        let answer = self
            .http
            .0
            .get(url)
            .header("Authorization", format!("Bearer {token}"))
            .call();
        let body = answer
            .and_then(|mut answer| answer.body_mut().read_to_vec())
            .map_err(explained)?;
        serde_json::from_slice(&body).map_err(|_| "the provider's user info is not JSON".to_owned())
    }

    fn person(&self, claims: &Claims) -> Result<Person, String> {
        let name = claim(claims, &self.user_claim)
            .and_then(Value::as_str)
            .filter(|name| !name.is_empty());
        let name =
            name.ok_or_else(|| format!("the provider tells no {}; set scopes or user_claim", self.user_claim))?;
        if self.user_claim == "email"
            && claims
                .get("email_verified")
                .is_some_and(|flag| *flag == false || *flag == "false")
        {
            return Err(format!("the provider has not verified {name}"));
        }
        let groups = claim(claims, &self.groups_claim).map_or(&[][..], |all| {
            all.as_array().map_or(std::slice::from_ref(all), Vec::as_slice)
        });
        Ok(Person {
            name: name.to_owned(),
            groups: groups.iter().filter_map(Value::as_str).map(str::to_owned).collect(),
        })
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
