//! Gives the cloud authentication code access to the operating system: variables, files, programs, HTTP and hashes.
//! Most of this module implements the traits of reqsign, the crate that finds AWS and Google credentials.
//!
//! These functions block, even those that are declared `async`. That is safe because authentication runs on threads of
//! its own.

use std::io;
use std::net::IpAddr;
use std::process::{Command, Output, Stdio};
use std::time::Duration;

use bytes::Bytes;
use kt_formats::wire::http as client;
use kt_formats::wire::tls::{self, TlsMaterial};
use reqsign_core::crypto::CryptoProvider;
use reqsign_core::{CommandExecute, CommandOutput, Context, Error, FileRead, HttpSend, Result, StaticEnv};
use ring::signature::{RSA_PKCS1_SHA256, RsaKeyPair};
use ring::{digest, hmac};
use rustls::pki_types::PrivateKeyDer;
use ureq::http::{Request, Response};

use crate::prompts;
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

/// The system properties with AWS's keys. They apply only if `AWS_ACCESS_KEY_ID` is not set.
const KEY_PROPERTIES: [(&str, &str); 3] = [
    ("aws.accessKeyId", "AWS_ACCESS_KEY_ID"),
    ("aws.secretAccessKey", "AWS_SECRET_ACCESS_KEY"),
    ("aws.sessionToken", "AWS_SESSION_TOKEN"),
];

/// The connect timeout for metadata services. It is short, because outside a cloud nothing responds at their addresses.
const METADATA_CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(10);
pub(crate) const GOOGLE_METADATA: &str = "metadata.google.internal";
const MAX_RESPONSE_BYTES: u64 = 1 << 20;

/// Returns reqsign's view of the environment, with AWS's system properties translated into variables.
pub(crate) fn context(environment: &Environment) -> Context {
    let mut variables = environment.variables.clone();
    variables.retain(|_, value| !value.is_empty());

    let has_key_variable = environment
        .variable("AWS_ACCESS_KEY_ID")
        .is_some_and(|key| !key.is_empty());
    let key_properties: &[_] = if has_key_variable { &[] } else { &KEY_PROPERTIES };
    for (property, variable) in PROPERTIES.iter().chain(key_properties) {
        if let Some(value) = environment.system.get(property) {
            variables.insert(variable.to_string(), value.to_owned());
        }
    }

    let home_dir = environment.system.get("user.home").map(Into::into);
    let context = Context::new().with_env(StaticEnv {
        home_dir,
        envs: variables,
    });
    context
        .with_file_read(System)
        .with_http_send(System)
        .with_crypto(System)
}

/// Like [`Command::output`], but shows the program's prompts while it waits.
fn output_of(command: &mut Command) -> io::Result<Output> {
    // The program must not read kt's stdin, which may hold records to produce.
    let command = command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut child = command.spawn()?;

    let mut stderr = prompts::Output::follow(child.stderr.take().expect("it is piped"));
    let running = std::thread::spawn(move || child.wait_with_output());

    // Wait for the program to exit, not for the end of its stderr, which a browser that it has started may keep open.
    // Each call of `wait` collects and shows more of stderr, and returns false once the program or the pipe has ended.
    while stderr.wait(|| running.is_finished()) {}

    let mut output = running.join().expect("waiting does not panic")?;
    output.stderr = stderr.text().into_bytes();
    Ok(output)
}

/// Runs a program, and returns its trimmed output. An error includes the program's own message.
pub(crate) fn stdout_of(command: &mut Command) -> std::result::Result<String, String> {
    let name = command.get_program().display().to_string();
    let output = output_of(command).map_err(|e| format!("cannot run {name}: {e}; is it on PATH?"))?;
    let text = |bytes| {
        String::from_utf8_lossy(bytes)
            .trim_start_matches('\u{feff}')
            .trim()
            .to_owned()
    };

    if output.status.success() {
        Ok(text(&output.stdout))
    } else {
        Err(format!("{name} failed ({}): {}", output.status, text(&output.stderr)))
    }
}

/// Sends a GET request with one header to a cloud's instance metadata service, and returns the body.
pub(crate) fn query_metadata_service(url: &str, (header, value): (&str, &str)) -> std::result::Result<String, String> {
    let request = Request::get(url)
        .header(header, value)
        .body(Bytes::new())
        .map_err(|e| e.to_string())?;
    let response = pollster::block_on(System.http_send(request)).map_err(|e| e.to_string())?;
    match response.status() {
        status if status.is_success() => Ok(String::from_utf8_lossy(response.body()).trim().to_owned()),
        status => Err(format!("the metadata service responded with {status}")),
    }
}

/// Signs a message with RS256. Returns `None` unless the key is an RSA key with 2048 to 4096 bits.
pub(crate) fn sign_rs256(key: &PrivateKeyDer<'_>, message: &[u8]) -> Option<Vec<u8>> {
    let key = match key {
        PrivateKeyDer::Pkcs1(key) => RsaKeyPair::from_der(key.secret_pkcs1_der()).ok()?,
        key => RsaKeyPair::from_pkcs8(key.secret_der()).ok()?,
    };
    let mut signature = vec![0; key.public().modulus_len()];
    key.sign(
        &RSA_PKCS1_SHA256,
        &ring::rand::SystemRandom::new(),
        message,
        &mut signature,
    )
    .ok()?;
    Some(signature)
}

/// Gives reqsign files, HTTP and cryptography.
#[derive(Debug)]
pub(crate) struct System;

impl FileRead for System {
    async fn file_read(&self, path: &str) -> Result<Vec<u8>> {
        let text = kt_formats::text::read_settings_or_windows_1252(path).map(String::into_bytes);
        text.map_err(|e| Error::config_invalid(format!("cannot read {path}: {e}")))
    }
}

/// Holds the command line of a profile's `credential_process`, and runs it through a shell, as AWS's SDK does. It
/// ignores the command that reqsign passes, because reqsign only splits the line into words.
#[derive(Debug)]
pub(super) struct Shell(pub String);

impl CommandExecute for Shell {
    async fn command_execute(&self, _: &str, _: &[&str]) -> Result<CommandOutput> {
        run_for_reqsign(&mut crate::tie::shell(&self.0))
    }
}

/// Runs the shell commands of Google's executable credentials. This needs a runtime, because reqsign puts a timeout on
/// the command.
#[derive(Debug)]
pub(crate) struct Executables;

impl CommandExecute for Executables {
    async fn command_execute(&self, _shell: &str, arguments: &[&str]) -> Result<CommandOutput> {
        // reqsign passes `sh -c LINE` or `cmd /C LINE`, so the last argument is the whole command line.
        let mut command = crate::tie::shell(arguments.last().unwrap_or(&""));
        let running = tokio::task::spawn_blocking(move || run_for_reqsign(&mut command));
        running.await.map_err(|e| Error::unexpected(e.to_string()))?
    }
}

fn run_for_reqsign(command: &mut Command) -> Result<CommandOutput> {
    let output = output_of(command).map_err(|e| Error::config_invalid(format!("cannot run a shell: {e}")))?;

    Ok(CommandOutput {
        status: output.status.code().unwrap_or(-1),
        stdout: output.stdout,
        stderr: output.stderr,
    })
}

impl HttpSend for System {
    async fn http_send(&self, request: Request<Bytes>) -> Result<Response<Bytes>> {
        Http { ca_bundle: None }.http_send(request).await
    }
}

/// Sends reqsign's HTTP requests.
#[derive(Debug)]
pub(super) struct Http {
    /// A PEM file with the certificates to trust in place of the system's.
    pub ca_bundle: Option<String>,
}

impl HttpSend for Http {
    async fn http_send(&self, request: Request<Bytes>) -> Result<Response<Bytes>> {
        let uri = request.uri().clone();
        let host = uri.host().unwrap_or_default();
        let mut config = client::config_for(&uri.to_string())
            .timeout_global(Some(TIMEOUT))
            .http_status_as_error(false)
            .max_redirects(0);

        // Metadata services are reached without a proxy. A proxy would reach the service of its own instance or
        // container.
        let is_ip_address = host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok();
        let may_be_metadata_service = is_ip_address || ["localhost", GOOGLE_METADATA].contains(&host);
        if may_be_metadata_service {
            config = config.proxy(None).timeout_connect(Some(METADATA_CONNECT_TIMEOUT));
        }

        // The TLS code takes Kafka's `ssl.*` settings, so the CA bundle is presented as a PEM truststore.
        let setting = |key: &str| match (key, self.ca_bundle.as_deref()?) {
            ("ssl.truststore.type", _) => Some("PEM"),
            ("ssl.truststore.location", path) => Some(path),
            _ => None,
        };
        let tls: TlsMaterial =
            client::tls_for(&uri.to_string(), &setting).map_err(|e| Error::config_invalid(e.with_cause()))?;
        let agent = client::agent(config.build(), tls);

        let (head, body) = request.into_parts();
        let response = if head.method == "GET" {
            agent.run(Request::from_parts(head, ()))
        } else {
            agent.run(Request::from_parts(head, &body[..]))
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

/// Converts a hash to the fixed-size array that reqsign expects.
fn to_array<const N: usize>(hash: impl AsRef<[u8]>) -> Result<[u8; N]> {
    hash.as_ref()
        .try_into()
        .map_err(|_| Error::unexpected("a hash has the wrong length"))
}

impl CryptoProvider for System {
    /// SHA-1 is only used for the names of the files in the cache of `aws sso login`.
    fn sha1(&self, input: &[u8]) -> Result<[u8; 20]> {
        to_array(digest::digest(&digest::SHA1_FOR_LEGACY_USE_ONLY, input))
    }

    fn sha256(&self, input: &[u8]) -> Result<[u8; 32]> {
        to_array(digest::digest(&digest::SHA256, input))
    }

    fn rsa_pkcs1v15_sha256_sign(&self, pem: &[u8], message: &[u8]) -> Result<Vec<u8>> {
        let key =
            tls::private_key(&String::from_utf8_lossy(pem), None).map_err(|e| Error::config_invalid(e.with_cause()))?;
        sign_rs256(&key, message).ok_or_else(|| Error::config_invalid("the private key is not an RSA key"))
    }

    fn hmac_sha1(&self, key: &[u8], input: &[u8]) -> Result<[u8; 20]> {
        to_array(hmac::sign(
            &hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, key),
            input,
        ))
    }

    fn hmac_sha256(&self, key: &[u8], input: &[u8]) -> Result<[u8; 32]> {
        to_array(hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), input))
    }
}
