//! Entra ID for Azure Event Hubs, with the settings of Spring Cloud Azure's handler and the variables of `DefaultAzureCredential`.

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

/// Each setting, and the variable that stands in for it.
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

/// How an application or a user proves who it is.
enum Proof<'a> {
    Secret(&'a str),
    Certificate(&'a str),
    Password(&'a str),
    /// The file of a workload identity.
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

struct Entra {
    /// `https://NAMESPACE.servicebus.windows.net`
    resource: String,
    /// Without `azure.`.
    settings: HashMap<String, String>,
    environment: Environment,
}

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
    let mut environment = environment.clone();
    environment.variables.retain(|_, value| !value.is_empty());
    let mut settings = HashMap::new();
    let options = entry.options.iter().map(|(key, value)| (key.as_str(), value.as_str()));
    for (key, value) in props.iter().chain(options).filter(|(_, value)| !value.is_empty()) {
        // The handler spells some of them with underscores.
        settings.extend(
            key.strip_prefix("azure.")
                .map(|name| (name.replace('_', "-"), value.to_owned())),
        );
    }
    let entra = Entra {
        resource: format!("https://{}", server.host),
        settings,
        environment,
    };
    Ok(Box::new(move || token_in(&entra.ask()?)))
}

fn variable_of(name: &str) -> &'static str {
    VARIABLES
        .iter()
        .find(|(own, _)| *own == name)
        .map_or("", |(_, variable)| variable)
}

fn proof_in<'a>(get: impl Fn(&str) -> Option<&'a str>) -> Option<Proof<'a>> {
    let secret = get("credential.client-secret").map(Proof::Secret);
    let certificate = get("credential.client-certificate-path").map(Proof::Certificate);
    secret
        .or(certificate)
        .or(get("credential.password").map(Proof::Password))
}

impl Entra {
    fn own(&self, name: &str) -> Option<&str> {
        self.settings.get(name).map(String::as_str)
    }

    fn get(&self, name: &str) -> Option<&str> {
        self.own(name).or_else(|| self.environment.variable(variable_of(name)))
    }

    fn required(&self, name: &str) -> Result<&str, String> {
        self.get(name)
            .ok_or_else(|| format!("set azure.{name} in sasl.jaas.config, or {}", variable_of(name)))
    }

    /// Settings go before variables, and those before what the machine offers.
    fn ask(&self) -> Result<Value, String> {
        if let Some(proof) = proof_in(|name| self.own(name)) {
            return self.ask_issuer(&proof);
        }
        if self
            .own("credential.managed-identity-enabled")
            .is_some_and(|value| value.eq_ignore_ascii_case("true"))
        {
            return self
                .federated()
                .map_or_else(|| self.ask_machine(), |proof| self.ask_issuer(&proof));
        }

        let selection = self.environment.variable("AZURE_TOKEN_CREDENTIALS").unwrap_or_default();
        let chain = Credential::chain(selection).ok_or_else(|| {
            format!(
                "AZURE_TOKEN_CREDENTIALS={selection} is not supported; use prod, dev, EnvironmentCredential, \
                 WorkloadIdentityCredential, ManagedIdentityCredential or AzureCliCredential"
            )
        })?;

        let mut reasons = Vec::new();
        for credential in chain {
            // A credential that is configured and fails must not fall back to another identity.
            let proof = match credential {
                Credential::Environment => proof_in(|name| self.get(name)),
                Credential::WorkloadIdentity | Credential::ManagedIdentity => self.federated(),
                Credential::AzureCli => None,
            };
            let response = match (proof, credential) {
                (Some(proof), _) => return self.ask_issuer(&proof),
                (None, Credential::ManagedIdentity) => self.ask_machine(),
                (None, Credential::AzureCli) => self.ask_az(),
                (None, Credential::Environment | Credential::WorkloadIdentity) => continue,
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
            "there are no credentials for Azure; run 'az login', or set AZURE_CLIENT_SECRET and the related variables ({})",
            reasons.join("; ")
        ))
    }

    /// In a pod with a workload identity, that is also the managed identity. The metadata service has the node's.
    fn federated(&self) -> Option<Proof<'_>> {
        self.environment
            .variable("AZURE_FEDERATED_TOKEN_FILE")
            .map(Proof::Federated)
    }

    fn authority(&self) -> Result<&str, String> {
        if let Some(url) = self.get("profile.environment.active-directory-endpoint") {
            return Ok(url.trim_end_matches('/'));
        }
        match self
            .own("profile.cloud-type")
            .unwrap_or("AZURE")
            .to_ascii_uppercase()
            .as_str()
        {
            "AZURE" => Ok("https://login.microsoftonline.com"),
            "AZURE_CHINA" => Ok("https://login.chinacloudapi.cn"),
            "AZURE_US_GOVERNMENT" => Ok("https://login.microsoftonline.us"),
            other => Err(format!(
                "the cloud {other} needs azure.profile.environment.active-directory-endpoint"
            )),
        }
    }

    fn ask_issuer(&self, proof: &Proof<'_>) -> Result<Value, String> {
        let (client, tenant) = (
            self.required("credential.client-id")?,
            self.required("profile.tenant-id")?,
        );
        let url = format!("{}/{}/oauth2/v2.0/token", self.authority()?, url_encode(tenant));
        let grant = |kind| {
            let form = Form::default().with("grant_type", kind).with("client_id", client);
            form.with("scope", &format!("{}/.default", self.resource))
        };
        let asserting = |jwt: String| {
            grant("client_credentials")
                .with("client_assertion_type", assertion::TYPE)
                .with("client_assertion", &jwt)
        };
        Endpoint::public(&url)?.ask(|| {
            Ok(match proof {
                Proof::Secret(secret) => grant("client_credentials").with("client_secret", secret),
                Proof::Password(password) => grant("password")
                    .with("username", self.required("credential.username")?)
                    .with("password", password),
                Proof::Certificate(path) => asserting(self.signed(path, client, &url)?),
                Proof::Federated(path) => asserting(read_text(path)?),
            })
        })
    }

    fn signed(&self, path: &str, client: &str, url: &str) -> Result<String, String> {
        let is_pem = read_text(path).is_ok_and(|text| text.contains("-----BEGIN "));
        let password = self.get("credential.client-certificate-password");
        let material = TlsMaterial::read(&|name| match name {
            "ssl.keystore.location" => Some(path),
            "ssl.keystore.type" => Some(if is_pem { "PEM" } else { "PKCS12" }),
            "ssl.keystore.password" if !is_pem => password.or(Some("")),
            "ssl.key.password" => password,
            _ => None,
        });
        let unfit = || format!("{path} must have a certificate and its RSA key");
        let identity = material.map_err(|e| e.with_cause())?.identity.ok_or_else(unfit)?;
        let thumbprint = digest(&SHA1_FOR_LEGACY_USE_ONLY, identity.chain.first().ok_or_else(unfit)?);
        let (now, id) = (now_ms() / 1000, uuid::Uuid::new_v4().to_string());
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

        let claims = json!({"aud": url, "iss": client, "sub": client, "jti": id, "nbf": now, "exp": now + 600});
        let signed = format!("{}.{}", jwt_part(&header), jwt_part(&claims));
        let signature = system::sign_rs256(&identity.key, signed.as_bytes()).ok_or_else(unfit)?;
        Ok(format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature)))
    }

    /// The managed identity of an App Service or container app, or else that of a virtual machine.
    fn ask_machine(&self) -> Result<Value, String> {
        let variable = |name| self.environment.variable(name);
        let mut query = format!("resource={}", url_encode(&self.resource));
        query.extend(
            self.get("credential.client-id")
                .map(|id| format!("&client_id={}", url_encode(id))),
        );
        let answer = match variable("IDENTITY_ENDPOINT").zip(variable("IDENTITY_HEADER")) {
            Some((url, secret)) => system::ask_machine(
                &format!("{url}?api-version=2019-08-01&{query}"),
                ("X-IDENTITY-HEADER", secret),
            ),
            None => {
                let host = variable("AZURE_POD_IDENTITY_AUTHORITY_HOST").unwrap_or("http://169.254.169.254");
                system::ask_machine(
                    &format!("{host}/metadata/identity/oauth2/token?api-version=2018-02-01&{query}"),
                    ("Metadata", "true"),
                )
            }
        };
        serde_json::from_str(&answer?).map_err(|_| "the metadata service does not respond with JSON".to_owned())
    }

    fn ask_az(&self) -> Result<Value, String> {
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
        az.args(self.get("profile.tenant-id").map(|tenant| format!("--tenant={tenant}")));
        serde_json::from_str(&system::stdout_of(&mut az)?).map_err(|_| "az does not print JSON".to_owned())
    }
}
