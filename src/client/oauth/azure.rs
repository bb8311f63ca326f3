//! Gets Entra ID tokens for Azure Event Hubs.
//!
//! The `azure.*` settings of Spring Cloud Azure's callback handler have priority. Without them, this module tries the
//! same credentials as `DefaultAzureCredential`, in the same order: environment variables, workload identity, managed
//! identity, and the Azure CLI.

use std::collections::HashMap;
use std::process::Command;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use kt_formats::wire::jaas::JaasEntry;
use kt_formats::wire::tls::TlsMaterial;
use kt_java::lang::now_ms;
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use serde_json::{Value, json};

use super::endpoint::{Endpoint, Form, url_encode};
use super::{Retriever, assertion, jwt_part, read_text, token_in};
use crate::config::parse_addresses;
use crate::config_def;
use crate::error::ApiError;
use crate::props::Properties;
use crate::security::{Environment, system};

/// Each setting, and the environment variable that is used if the setting is missing.
const VARIABLES: [(&str, &str); 8] = [
    ("credential.client-id", "AZURE_CLIENT_ID"),
    ("credential.client-secret", "AZURE_CLIENT_SECRET"),
    ("credential.client-certificate-path", "AZURE_CLIENT_CERTIFICATE_PATH"),
    (
        "credential.client-certificate-password",
        "AZURE_CLIENT_CERTIFICATE_PASSWORD",
    ),
    ("credential.username", "AZURE_USERNAME"),
    ("credential.password", "AZURE_PASSWORD"),
    ("profile.tenant-id", "AZURE_TENANT_ID"),
    ("profile.environment.active-directory-endpoint", "AZURE_AUTHORITY_HOST"),
];

/// How an application or a user authenticates to Entra ID's token endpoint.
enum ClientAuth<'a> {
    Secret(&'a str),
    /// The path of a file with a certificate and its private key.
    Certificate(&'a str),
    Password(&'a str),
    /// The path of a workload identity's token file.
    Federated(&'a str),
}

/// The members of `DefaultAzureCredential`'s chain that kt has.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Credential {
    Environment,
    WorkloadIdentity,
    ManagedIdentity,
    AzureCli,
}

impl Credential {
    /// The credentials that a value of `AZURE_TOKEN_CREDENTIALS` allows.
    fn chain(selection: &str) -> Option<&'static [Self]> {
        Some(match selection.trim().to_ascii_lowercase().as_str() {
            "" => &[
                Self::Environment,
                Self::WorkloadIdentity,
                Self::ManagedIdentity,
                Self::AzureCli,
            ],
            "prod" => &[Self::Environment, Self::WorkloadIdentity, Self::ManagedIdentity],
            "dev" | "azureclicredential" => &[Self::AzureCli],
            "environmentcredential" => &[Self::Environment],
            "workloadidentitycredential" => &[Self::WorkloadIdentity],
            "managedidentitycredential" => &[Self::ManagedIdentity],
            _ => return None,
        })
    }
}

/// Requests the tokens for one Event Hubs namespace.
struct Entra {
    /// `https://NAMESPACE.servicebus.windows.net`
    resource: String,
    /// The `azure.*` settings, without that prefix.
    settings: HashMap<String, String>,
    environment: Environment,
}

/// Reads the settings, and returns a function that requests a new token each time it is called.
pub(super) fn retriever(
    entry: &JaasEntry,
    props: &Properties,
    environment: &Environment,
) -> Result<Retriever, ApiError> {
    let servers = parse_addresses(&config_def::list(props.get("bootstrap.servers").unwrap_or_default()))?;
    let [server] = &servers[..] else {
        return Err(ApiError::config(
            "Event Hubs needs exactly one bootstrap server: NAMESPACE.servicebus.windows.net:9093",
        ));
    };

    // An empty variable or setting counts as not set.
    let mut environment = environment.clone();
    environment.variables.retain(|_, value| !value.is_empty());

    let mut settings = HashMap::new();
    let options = entry.options.iter().map(|(key, value)| (key.as_str(), value.as_str()));
    for (key, value) in props.iter().chain(options).filter(|(_, value)| !value.is_empty()) {
        if let Some(name) = key.strip_prefix("azure.") {
            // Spring's handler spells some of the names with underscores.
            settings.insert(name.replace('_', "-"), value.to_owned());
        }
    }

    let entra = Entra {
        resource: format!("https://{}", server.host),
        settings,
        environment,
    };
    Ok(Box::new(move || token_in(&entra.request_token()?)))
}

/// Returns the environment variable that can replace a setting, or "" if there is none.
fn variable_of(name: &str) -> &'static str {
    VARIABLES
        .iter()
        .find(|(setting, _)| *setting == name)
        .map_or("", |(_, variable)| variable)
}

/// Returns the first of a client secret, a certificate and a password for which `get` has a value.
fn client_auth_in<'a>(get: impl Fn(&str) -> Option<&'a str>) -> Option<ClientAuth<'a>> {
    let secret = get("credential.client-secret").map(ClientAuth::Secret);
    let certificate = get("credential.client-certificate-path").map(ClientAuth::Certificate);
    secret
        .or(certificate)
        .or(get("credential.password").map(ClientAuth::Password))
}

impl Entra {
    fn setting(&self, name: &str) -> Option<&str> {
        self.settings.get(name).map(String::as_str)
    }

    fn setting_or_variable(&self, name: &str) -> Option<&str> {
        self.setting(name)
            .or_else(|| self.environment.variable(variable_of(name)))
    }

    fn required(&self, name: &str) -> Result<&str, String> {
        self.setting_or_variable(name)
            .ok_or_else(|| format!("set azure.{name} in sasl.jaas.config, or {}", variable_of(name)))
    }

    /// Returns a token response. Credentials in the settings have priority over the default chain.
    fn request_token(&self) -> Result<Value, String> {
        if let Some(auth) = client_auth_in(|name| self.setting(name)) {
            return self.request_from_issuer(&auth);
        }

        let managed_identity = self.setting("credential.managed-identity-enabled");
        if managed_identity.is_some_and(|value| value.eq_ignore_ascii_case("true")) {
            return match self.workload_identity() {
                Some(auth) => self.request_from_issuer(&auth),
                None => self.request_from_managed_identity(),
            };
        }

        self.request_from_default_chain()
    }

    /// Tries the credentials of `DefaultAzureCredential` in order, as far as `AZURE_TOKEN_CREDENTIALS` allows them.
    fn request_from_default_chain(&self) -> Result<Value, String> {
        let selection = self.environment.variable("AZURE_TOKEN_CREDENTIALS").unwrap_or_default();
        let chain = Credential::chain(selection).ok_or_else(|| {
            format!(
                "AZURE_TOKEN_CREDENTIALS={selection} is not supported; use prod, dev, EnvironmentCredential, \
                 WorkloadIdentityCredential, ManagedIdentityCredential or AzureCliCredential"
            )
        })?;

        let mut reasons = Vec::new();
        for credential in chain {
            // A credential that is configured decides the result: if it fails, kt must not fall back to another
            // identity. The metadata service and the CLI need no configuration, so only a request shows whether they
            // are available.
            let response = match credential {
                Credential::Environment => match client_auth_in(|name| self.setting_or_variable(name)) {
                    Some(auth) => return self.request_from_issuer(&auth),
                    None => continue,
                },
                Credential::WorkloadIdentity => match self.workload_identity() {
                    Some(auth) => return self.request_from_issuer(&auth),
                    None => continue,
                },
                Credential::ManagedIdentity => match self.workload_identity() {
                    Some(auth) => return self.request_from_issuer(&auth),
                    None => self.request_from_managed_identity(),
                },
                Credential::AzureCli => self.request_from_cli(),
            };
            match response {
                Ok(token) => return Ok(token),
                Err(reason) => reasons.push(reason),
            }
        }

        if !selection.is_empty() {
            reasons.push(format!(
                "AZURE_TOKEN_CREDENTIALS={selection} excludes other credentials"
            ));
        }
        Err(format!(
            "there are no credentials for Azure; run 'az login', or set AZURE_CLIENT_SECRET and the \
             related variables ({})",
            reasons.join("; ")
        ))
    }

    /// Returns the pod's workload identity, if it has one. This also takes the place of the managed identity, because
    /// the metadata service would return the identity of the node.
    fn workload_identity(&self) -> Option<ClientAuth<'_>> {
        self.environment
            .variable("AZURE_FEDERATED_TOKEN_FILE")
            .map(ClientAuth::Federated)
    }

    /// Returns the base URL of Entra ID in the configured cloud.
    fn authority(&self) -> Result<&str, String> {
        if let Some(url) = self.setting_or_variable("profile.environment.active-directory-endpoint") {
            return Ok(url.trim_end_matches('/'));
        }

        let cloud = self.setting("profile.cloud-type").unwrap_or("AZURE");
        match cloud.to_ascii_uppercase().as_str() {
            "AZURE" => Ok("https://login.microsoftonline.com"),
            "AZURE_CHINA" => Ok("https://login.chinacloudapi.cn"),
            "AZURE_US_GOVERNMENT" => Ok("https://login.microsoftonline.us"),
            other => Err(format!(
                "the cloud {other} needs azure.profile.environment.active-directory-endpoint"
            )),
        }
    }

    /// Requests a token from Entra ID's token endpoint.
    fn request_from_issuer(&self, auth: &ClientAuth<'_>) -> Result<Value, String> {
        let client = self.required("credential.client-id")?;
        let tenant = self.required("profile.tenant-id")?;
        let url = format!("{}/{}/oauth2/v2.0/token", self.authority()?, url_encode(tenant));

        let grant = |kind| {
            let form = Form::default().with("grant_type", kind).with("client_id", client);
            form.with("scope", &format!("{}/.default", self.resource))
        };
        let assertion_grant = |jwt: String| {
            grant("client_credentials")
                .with("client_assertion_type", assertion::TYPE)
                .with("client_assertion", &jwt)
        };

        Endpoint::public(&url)?.request_token(|| {
            Ok(match auth {
                ClientAuth::Secret(secret) => grant("client_credentials").with("client_secret", secret),
                ClientAuth::Password(password) => grant("password")
                    .with("username", self.required("credential.username")?)
                    .with("password", password),
                ClientAuth::Certificate(path) => assertion_grant(self.certificate_assertion(path, client, &url)?),
                ClientAuth::Federated(path) => assertion_grant(read_text(path)?),
            })
        })
    }

    /// Returns a client assertion: a JWT that is signed with the key of the certificate in the file `path`.
    fn certificate_assertion(&self, path: &str, client: &str, url: &str) -> Result<String, String> {
        let is_pem = read_text(path).is_ok_and(|text| text.contains("-----BEGIN "));
        let password = self.setting_or_variable("credential.client-certificate-password");

        // The file is read like a TLS keystore, so its path and password are passed under those settings' names.
        let material = TlsMaterial::read(&|name| match name {
            "ssl.keystore.location" => Some(path),
            "ssl.keystore.type" => Some(if is_pem { "PEM" } else { "PKCS12" }),
            "ssl.keystore.password" if !is_pem => password.or(Some("")),
            "ssl.key.password" => password,
            _ => None,
        });

        let invalid_certificate = || format!("{path} must have a certificate and its RSA key");
        let identity = material
            .map_err(|e| e.with_cause())?
            .identity
            .ok_or_else(invalid_certificate)?;
        let thumbprint = digest(
            &SHA1_FOR_LEGACY_USE_ONLY,
            identity.chain.first().ok_or_else(invalid_certificate)?,
        );

        let mut header = json!({"alg": "RS256", "typ": "JWT", "x5t": URL_SAFE_NO_PAD.encode(thumbprint)});

        // An application that is registered by subject name and issuer needs the whole chain.
        let sends_chain = self.environment.variable("AZURE_CLIENT_SEND_CERTIFICATE_CHAIN");
        if sends_chain.is_some_and(|value| value == "1" || value.eq_ignore_ascii_case("true")) {
            header["x5c"] = identity
                .chain
                .iter()
                .map(|certificate| STANDARD.encode(certificate))
                .collect();
        }

        let now = now_ms() / 1000;
        let id = uuid::Uuid::new_v4().to_string();
        let claims = json!({"aud": url, "iss": client, "sub": client, "jti": id, "nbf": now, "exp": now + 600});

        let signing_input = format!("{}.{}", jwt_part(&header), jwt_part(&claims));
        let signature = system::sign_rs256(&identity.key, signing_input.as_bytes()).ok_or_else(invalid_certificate)?;
        Ok(format!("{signing_input}.{}", URL_SAFE_NO_PAD.encode(signature)))
    }

    /// Requests a token for the managed identity of an App Service or container app, or else of a virtual machine.
    fn request_from_managed_identity(&self) -> Result<Value, String> {
        let variable = |name| self.environment.variable(name);
        let mut query = format!("resource={}", url_encode(&self.resource));
        if let Some(id) = self.setting_or_variable("credential.client-id") {
            query += &format!("&client_id={}", url_encode(id));
        }

        let response = match (variable("IDENTITY_ENDPOINT"), variable("IDENTITY_HEADER")) {
            (Some(url), Some(secret)) => system::query_metadata_service(
                &format!("{url}?api-version=2019-08-01&{query}"),
                ("X-IDENTITY-HEADER", secret),
            ),
            _ => {
                let host = variable("AZURE_POD_IDENTITY_AUTHORITY_HOST").unwrap_or("http://169.254.169.254");
                system::query_metadata_service(
                    &format!("{host}/metadata/identity/oauth2/token?api-version=2018-02-01&{query}"),
                    ("Metadata", "true"),
                )
            }
        };
        serde_json::from_str(&response?).map_err(|_| "the metadata service does not respond with JSON".to_owned())
    }

    fn request_from_cli(&self) -> Result<Value, String> {
        let mut az = Command::new(if cfg!(windows) { "az.cmd" } else { "az" });
        az.envs(&self.environment.variables);
        az.args([
            "account",
            "get-access-token",
            "--output",
            "json",
            "--resource",
            &self.resource,
        ]);
        if let Some(tenant) = self.setting_or_variable("profile.tenant-id") {
            az.arg(format!("--tenant={tenant}"));
        }

        serde_json::from_str(&system::stdout_of(&mut az)?).map_err(|_| "az does not print JSON".to_owned())
    }
}
