//! Gets tokens for Google's Managed Service for Apache Kafka. The service expects an access token of the application
//! default credentials, wrapped to look like a JWT.
//!
//! The credentials come from a JSON file, or else from the metadata service of the virtual machine. The `reqsign` crate
//! exchanges most kinds of files for a token. A *workforce pool* is Google's federation with another identity provider.

use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use kt_java::lang::now_ms;
use reqsign_core::{Context, ProvideCredential};
use reqsign_google::{Credential, FileCredentialProvider, ServiceAccountTokenCredentialProvider};
use serde_json::{Value, json};

use super::endpoint::{Endpoint, Form};
use super::{Retriever, Token, claims_of, jwt_part, read_text, token_in};
use crate::net::thread::RuntimeThread;
use crate::security::{Environment, system};

const SCOPE: &str = "https://www.googleapis.com/auth/cloud-platform";
const DEFAULT_ISSUER: &str = "https://oauth2.googleapis.com/token";
const CREDENTIALS_VARIABLE: &str = "GOOGLE_APPLICATION_CREDENTIALS";
const PRINCIPAL_VARIABLE: &str = "GOOGLE_MANAGED_KAFKA_AUTH_PRINCIPAL";

/// Retrieves the plain access token, which Google's schema registry accepts.
pub(super) fn access_token_retriever(environment: &Environment) -> Retriever {
    let mut environment = environment.clone();
    environment.variables.retain(|_, value| !value.is_empty());

    Box::new(move || get_access_token(&environment))
}

fn get_access_token(environment: &Environment) -> Result<Token, String> {
    let Some(path) = credentials_file(environment) else {
        return token_from_metadata_service(environment).map_err(|why| {
            format!(
                "there are no credentials for Google ({why}); set {CREDENTIALS_VARIABLE}, or run \
                 'gcloud auth application-default login'"
            )
        });
    };

    let path = path.display().to_string();
    let text = read_text(&path)?;
    token_from_file(&path, &text, environment).map_err(|why| format!("{path}: {why}"))
}

/// Retrieves the token that the brokers expect. It looks like a JWT, with the access token in place of the signature.
pub(super) fn retriever(environment: &Environment) -> Retriever {
    let access_token = access_token_retriever(environment);
    let given_principal = environment
        .variable(PRINCIPAL_VARIABLE)
        .filter(|name| !name.is_empty())
        .map(str::to_owned);

    Box::new(move || {
        let access = access_token()?;
        let principal = given_principal.clone().unwrap_or(access.principal);
        if principal.is_empty() {
            return Err(format!("the credentials name no account; set {PRINCIPAL_VARIABLE}"));
        }

        let header = json!({"typ": "JWT", "alg": "GOOG_OAUTH2_TOKEN"});
        let claims =
            json!({"exp": access.expires_ms / 1000, "iat": now_ms() / 1000, "scope": "kafka", "sub": principal});
        let parts = [
            jwt_part(&header),
            jwt_part(&claims),
            URL_SAFE_NO_PAD.encode(access.value),
        ];

        Ok(Token {
            value: parts.join("."),
            principal,
            expires_ms: access.expires_ms,
        })
    })
}

/// Returns the file that the environment names, or else the one that `gcloud` has written, if it exists.
fn credentials_file(environment: &Environment) -> Option<PathBuf> {
    if let Some(path) = environment.variable(CREDENTIALS_VARIABLE) {
        return Some(path.into());
    }
    let gcloud = match environment.variable("CLOUDSDK_CONFIG") {
        Some(dir) => dir.into(),
        None if cfg!(windows) => Path::new(environment.variable("APPDATA")?).join("gcloud"),
        None => Path::new(environment.variable("HOME")?).join(".config/gcloud"),
    };
    Some(gcloud.join("application_default_credentials.json")).filter(|path| path.exists())
}

/// Gets a token with the credentials file at `path`, whose content is `text`. The file's `type` decides how.
fn token_from_file(path: &str, text: &str, environment: &Environment) -> Result<Token, String> {
    // The parser's own message is dropped, because it could quote a private key.
    let file: Value = serde_json::from_str(text).map_err(|e| format!("line {} is not valid JSON", e.line()))?;
    let issuer = file["token_uri"].as_str().unwrap_or(DEFAULT_ISSUER);
    let provider = FileCredentialProvider::new(path).with_scope(SCOPE);

    let context = system::context(environment).with_command_execute(system::Executables);

    match file["type"].as_str() {
        // kt refreshes the tokens of users itself, and leaves all other types to reqsign.
        Some("external_account_authorized_user") => token_for_workforce_user(&file),
        Some("authorized_user") => token_for_user(&file, issuer),
        Some("service_account") => {
            let exchange = ServiceAccountTokenCredentialProvider::from_provider(provider).with_scope(SCOPE);
            token_from_provider(&exchange.with_token_uri(issuer).map_err(|e| e.to_string())?, &context)
        }
        _ => token_from_provider(&provider, &context),
    }
}

/// Runs one of reqsign's asynchronous providers, and blocks until it has a token.
fn token_from_provider(
    provider: &impl ProvideCredential<Credential = Credential>,
    context: &Context,
) -> Result<Token, String> {
    // Executable credentials need a runtime for their timer. It is entered on a new thread, because the caller may
    // already be inside a runtime, and runtimes cannot be nested.
    let timers = RuntimeThread::start("kt-credentials").map_err(|e| e.text().to_owned())?;
    let provide = || timers.handle.block_on(provider.provide_credential(context));
    let found = std::thread::scope(|scope| scope.spawn(provide).join()).expect("reqsign does not panic");
    let found = found.map_err(|e| e.to_string())?;

    let credential = found.unwrap_or_default();
    let token = credential.token().ok_or("these credentials yield no token")?;
    Ok(Token {
        value: token.access_token().to_owned(),
        principal: credential.signer_email().unwrap_or_default().to_owned(),
        expires_ms: token.expires_at().ok_or("the token has no expiry time")?.as_second() * 1000,
    })
}

/// Refreshes a user's token without reqsign. Only the ID token says who the user is, and reqsign drops it.
fn token_for_user(file: &Value, issuer: &str) -> Result<Token, String> {
    let response = Endpoint::public(issuer)?.request_token(|| {
        let mut form = Form::default().with("grant_type", "refresh_token");
        for name in ["client_id", "client_secret", "refresh_token"] {
            form = form.with(name, file[name].as_str().ok_or_else(|| format!("{name} is missing"))?);
        }
        Ok(form)
    })?;

    let claims = response["id_token"].as_str().and_then(claims_of).unwrap_or_default();
    let principal = claims["email"].as_str().unwrap_or_default().to_owned();
    Ok(Token {
        principal,
        ..token_in(&response)?
    })
}

/// Refreshes the credentials that `gcloud auth application-default login` stores for a user of a workforce pool.
fn token_for_workforce_user(file: &Value) -> Result<Token, String> {
    let field = |name: &str| file[name].as_str().ok_or_else(|| format!("{name} is missing"));

    let response = Endpoint::public(field("token_url")?)?.request_token(|| {
        let mut form = Form::default().with("grant_type", "refresh_token");
        form.basic_auth = Some((field("client_id")?.to_owned(), field("client_secret")?.to_owned()));
        Ok(form.with("refresh_token", field("refresh_token")?))
    })?;

    Ok(Token {
        principal: String::new(),
        ..token_in(&response)?
    })
}

fn token_from_metadata_service(environment: &Environment) -> Result<Token, String> {
    let host = environment
        .variable("GCE_METADATA_HOST")
        .unwrap_or(system::GOOGLE_METADATA);
    let account = format!("http://{host}/computeMetadata/v1/instance/service-accounts/default");
    let query =
        |what: &str| system::query_metadata_service(&format!("{account}/{what}"), ("Metadata-Flavor", "Google"));

    let body = query(&format!("token?scopes={SCOPE}"))?;
    let response: Value = serde_json::from_str(&body).unwrap_or_default();
    Ok(Token {
        principal: query("email")?,
        ..token_in(&response)?
    })
}
