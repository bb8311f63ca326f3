//! Gives reqsign the environment, files, programs, HTTP and hashes. All of it blocks: logins have threads of their own.

use std::net::IpAddr;
use std::process::{Command, Stdio};
use std::time::Duration;

use bytes::Bytes;
use kt_formats::wire::http as client;
use kt_formats::wire::tls::TlsMaterial;
use reqsign_core::crypto::CryptoProvider;
use reqsign_core::{CommandExecute, CommandOutput, Context, Error, FileRead, HttpSend, Result, StaticEnv};
use ring::{digest, hmac};
use ureq::http::{Request, Response};

use crate::security::Environment;

/// The system properties of AWS's SDK that override a variable.
const PROPERTIES: [(&str, &str); 9] = [
    ("aws.region", "AWS_REGION"),
    ("aws.profile", "AWS_PROFILE"),
    ("aws.configFile", "AWS_CONFIG_FILE"),
    ("aws.sharedCredentialsFile", "AWS_SHARED_CREDENTIALS_FILE"),
    ("aws.webIdentityTokenFile", "AWS_WEB_IDENTITY_TOKEN_FILE"),
    ("aws.roleArn", "AWS_ROLE_ARN"),
    ("aws.roleSessionName", "AWS_ROLE_SESSION_NAME"),
    ("aws.endpointUrlSts", "AWS_ENDPOINT_URL_STS"),
    ("aws.disableEc2Metadata", "AWS_EC2_METADATA_DISABLED"),
];

/// Those that count only if the variables have no key.
const KEY_PROPERTIES: [(&str, &str); 3] = [
    ("aws.accessKeyId", "AWS_ACCESS_KEY_ID"),
    ("aws.secretAccessKey", "AWS_SECRET_ACCESS_KEY"),
    ("aws.sessionToken", "AWS_SESSION_TOKEN"),
];

/// Outside of AWS, nothing answers at the address of the instance's metadata.
const LOCAL_CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(10);
const MAX_RESPONSE_BYTES: u64 = 1 << 20;

pub(super) fn context(environment: &Environment) -> Context {
    let mut envs = environment.variables.clone();
    envs.retain(|_, value| !value.is_empty());
    let keys = KEY_PROPERTIES
        .iter()
        .filter(|_| environment.variable("AWS_ACCESS_KEY_ID").is_none_or(str::is_empty));
    for (property, variable) in PROPERTIES.iter().chain(keys) {
        envs.extend(
            environment
                .system
                .get(property)
                .map(|value| (variable.to_string(), value.to_owned())),
        );
    }
    let home_dir = environment.system.get("user.home").map(Into::into);
    let context = Context::new().with_env(StaticEnv { home_dir, envs });
    context
        .with_file_read(System)
        .with_http_send(System)
        .with_crypto(System)
}

#[derive(Debug)]
struct System;

impl FileRead for System {
    async fn file_read(&self, path: &str) -> Result<Vec<u8>> {
        let text = kt_formats::text::read_settings_or_windows_1252(path).map(String::into_bytes);
        text.map_err(|e| Error::config_invalid(format!("cannot read {path}: {e}")))
    }
}

/// Runs a `credential_process` with a shell, as AWS's SDK does, in place of any command. reqsign would only split it.
#[derive(Debug)]
pub(super) struct Shell(pub String);

impl CommandExecute for Shell {
    async fn command_execute(&self, _: &str, _: &[&str]) -> Result<CommandOutput> {
        let [shell, flag] = if cfg!(windows) {
            ["cmd.exe", "/C"]
        } else {
            ["/bin/sh", "-c"]
        };
        // Our own input may be records to produce.
        let output = Command::new(shell).args([flag, &self.0]).stdin(Stdio::null()).output();
        let output = output.map_err(|e| Error::config_invalid(format!("cannot run {shell}: {e}")))?;
        Ok(CommandOutput {
            status: output.status.code().unwrap_or(-1),
            stdout: output.stdout,
            stderr: output.stderr,
        })
    }
}

impl HttpSend for System {
    async fn http_send(&self, request: Request<Bytes>) -> Result<Response<Bytes>> {
        let uri = request.uri().clone();
        let host = uri.host().unwrap_or_default();
        let mut config = client::config_for(&uri.to_string())
            .timeout_global(Some(TIMEOUT))
            .http_status_as_error(false)
            .max_redirects(0);
        // The endpoints of instances and containers have no names, and a proxy would reach its own.
        if host == "localhost" || host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok() {
            config = config.proxy(None).timeout_connect(Some(LOCAL_CONNECT_TIMEOUT));
        }
        let tls: TlsMaterial =
            client::tls_for(&uri.to_string(), &|_| None).map_err(|e| Error::config_invalid(e.with_cause()))?;
        let agent = client::agent(config.build(), tls);
        let (head, body) = request.into_parts();
        let response = match head.method == "GET" {
            true => agent.run(Request::from_parts(head, ())),
            false => agent.run(Request::from_parts(head, &body[..])),
        };
        let failed = |e: ureq::Error| Error::unexpected(format!("{host}: {e}")).set_retryable(true);
        let (head, mut body) = response.map_err(failed)?.into_parts();
        let body = body
            .with_config()
            .limit(MAX_RESPONSE_BYTES)
            .read_to_vec()
            .map_err(failed)?;
        Ok(Response::from_parts(head, body.into()))
    }
}

fn array<const N: usize>(hash: impl AsRef<[u8]>) -> Result<[u8; N]> {
    hash.as_ref()
        .try_into()
        .map_err(|_| Error::unexpected("a hash has the wrong length"))
}

impl CryptoProvider for System {
    /// Only names the files in the cache of `aws sso login`.
    fn sha1(&self, input: &[u8]) -> Result<[u8; 20]> {
        array(digest::digest(&digest::SHA1_FOR_LEGACY_USE_ONLY, input))
    }

    fn sha256(&self, input: &[u8]) -> Result<[u8; 32]> {
        array(digest::digest(&digest::SHA256, input))
    }

    fn hmac_sha1(&self, key: &[u8], input: &[u8]) -> Result<[u8; 20]> {
        array(hmac::sign(
            &hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, key),
            input,
        ))
    }

    fn hmac_sha256(&self, key: &[u8], input: &[u8]) -> Result<[u8; 32]> {
        array(hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), input))
    }
}
