//! The two waits of Kafka's tool: for the JVM, and with `--wait` for MBeans.

use std::io::ErrorKind;
use std::time::{Duration, Instant};

use kt_frame::{CliError, CliResult, Ui};
use kt_health::broker_load::LoadError;
use kt_java::hash::hash_map_order;
use kt_jmx::{Client, Error};

use super::failed;
use super::jvms::Jvm;
use super::query::Query;

pub const LIMIT: Duration = Duration::from_secs(10);
pub const PAUSE: Duration = Duration::from_millis(100);

/// Kafka's tool retries every failure, even a wrong password. `kt jmx` reports the first one.
pub async fn connect(ui: &mut Ui, jvm: &Jvm) -> CliResult<Client> {
    if !ui.dialect().keeps_quirks() {
        return jvm.connect().await.map_err(failed);
    }

    let url = jvm.url().map_err(failed)?;
    let started = Instant::now();
    while started.elapsed() < LIMIT {
        ui.print_err(&format!("Trying to connect to JMX url: {url}"))?;

        let message = match jvm.connect().await {
            Ok(client) => return Ok(client),
            Err(LoadError::Jmx(e)) => java_message(&e),
            Err(e) => e.to_string(),
        };
        ui.print_err(&format!("Could not connect to JMX url: {url}. Exception: {message}."))?;
        tokio::time::sleep(PAUSE).await;
    }

    let limit = LIMIT.as_millis();
    Err(CliError::failed(format!(
        "Could not connect to JMX url {url} after {limit} ms."
    )))
}

/// Whether `--wait` has an effect.
pub fn can_wait(query: &Query) -> CliResult<bool> {
    if query.names.is_empty() {
        return Err(CliError::usage("--wait needs the name of an MBean"));
    }
    Ok(!query.has_pattern())
}

pub async fn wait_for_mbeans(ui: &mut Ui, client: &mut Client, query: &Query) -> CliResult {
    let started = Instant::now();
    loop {
        let found = query.find(client).await.map_err(failed)?.mbeans;
        let missing = hash_map_order(query.missing(&found), |name| name.canonical());
        if missing.is_empty() {
            return Ok(());
        }

        if started.elapsed() >= LIMIT {
            let mut names: Vec<_> = missing.iter().map(|name| name.as_str()).collect();
            names.dedup();
            return Err(CliError::failed(format!(
                "Could not find all requested object names after {} ms. Missing {}",
                LIMIT.as_millis(),
                names.join(",")
            )));
        }

        if !found.is_empty() {
            ui.as_in_kafka(|ui| ui.print_err("Could not find all object names, retrying"))?;
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// The message of the exception that Java's client throws for this failure.
pub fn java_message(error: &Error) -> String {
    let nested = |outer: &str, inner: &str| format!("{outer}; nested exception is: \n\t{inner}");

    match error {
        Error::Registry(cause) => format!(
            "Failed to retrieve RMIServer stub: javax.naming.{}",
            naming_exception(cause)
        ),
        Error::NotBound(name) => {
            format!("Failed to retrieve RMIServer stub: javax.naming.NameNotFoundException: {name}")
        }
        Error::Redirect(cause) => java_message(cause),
        Error::Connect(address, e) if e.kind() == ErrorKind::ConnectionRefused => nested(
            &format!("Connection refused to host: {}", address.host),
            "java.net.ConnectException: Connection refused",
        ),
        Error::Handshake(_, e) => nested(
            "error during JRMP connection establishment",
            &format!("javax.net.ssl.SSLHandshakeException: {e}"),
        ),
        Error::NotRmi(_) => "non-JRMP server at remote endpoint".to_owned(),
        Error::Remote(exception) | Error::Authentication(_, exception) => exception.message.clone(),
        other => other.to_string(),
    }
}

fn naming_exception(cause: &Error) -> String {
    let message = java_message(cause);

    match cause {
        Error::Connect(..) => {
            format!("ServiceUnavailableException [Root exception is java.rmi.ConnectException: {message}]")
        }
        _ => format!("CommunicationException [Root exception is java.rmi.ConnectIOException: {message}]"),
    }
}
