//! What Java's clients log about their properties and errors.

use super::Target;
use crate::{CliError, CliResult, Ui};
use kt_client::config::Address;
use kt_client::props::Properties;
use kt_client::{AdminError, ClientConfig, ConnectConfig, topic_name};
use kt_formats::wire::ErrorCode;

/// Warns about properties that the client does not use, like Kafka's clients (`AbstractConfig.logUnused`).
pub fn warn_unused(ui: &mut Ui, unused: &[String], class: &str) -> CliResult {
    // Contexts and `KT_CLIENT_CONFIG` keep these in the same file, for other commands.
    let is_for_service = |key: &str| {
        [
            "schema.registry.",
            "basic.auth.",
            "bearer.auth.",
            "rest.proxy.",
            kt_ops::connect::PREFIX,
        ]
        .iter()
        .any(|p| key.starts_with(p))
    };
    let mut unused = unused.to_vec();
    unused.retain(|key| !(ui.dialect().has_extensions() && is_for_service(key)));
    if unused.is_empty() {
        return Ok(());
    }
    let names = unused.join(", ");
    ui.log(
        "WARN",
        &format!("These configurations '[{names}]' were supplied but are not used yet."),
        class,
    )
}

/// Logs what Java's share consumer logs about an illegal topic name. Does nothing for legal ones.
pub fn log_invalid_topic(ui: &mut Ui, props: &Properties, topic: &str) -> CliResult {
    if topic_name::is_legal(topic) {
        return Ok(());
    }
    let group = props.get("group.id").unwrap_or_default();
    let client = props
        .get("client.id")
        .map_or_else(|| format!("consumer-{group}-1"), str::to_owned);
    let text = format!(
        "[ShareConsumer clientId={client}, groupId={group}] Metadata response reported invalid topics [{topic}]"
    );
    ui.log_again(&text, "org.apache.kafka.clients.Metadata")
}

/// Logs what Java's Admin client logs about an error: a failed authentication, and some refusals.
pub fn log_client_error(ui: &mut Ui, connect: &ConnectConfig, e: &AdminError) -> CliResult {
    let Ok(config) = ClientConfig::for_admin(connect) else {
        return Ok(());
    };
    let client = format!("[AdminClient clientId={}]", config.client_id);
    for e in e.reasons() {
        if e.is_authentication() {
            return log_failed_login(ui, &client, &config, e);
        }
        if let Some(log) = e.logged() {
            return ui.log_again(&format!("{client} {}", log.text), log.class);
        }
    }
    Ok(())
}

/// Logs what Java's producer logs if it cannot write to a topic.
pub fn log_producer_error(ui: &mut Ui, props: &Properties, topic: &str, e: &AdminError) -> CliResult {
    let connect = ConnectConfig::of_client(props);
    let Ok(config) = ClientConfig::for_admin(&connect) else {
        return Ok(());
    };
    let client = format!("[Producer clientId={}]", config.client_id);
    let text = match e.code {
        _ if e.is_authentication() => return log_failed_login(ui, &client, &config, e),
        ErrorCode::TOPIC_AUTHORIZATION_FAILED => format!("Topic authorization failed for topics [{topic}]"),
        ErrorCode::INVALID_TOPIC_EXCEPTION => format!("Metadata response reported invalid topics [{topic}]"),
        _ => return Ok(()),
    };
    ui.log_again(&format!("{client} {text}"), "org.apache.kafka.clients.Metadata")
}

/// Logs what Java's network client logs if it cannot log in.
pub fn log_failed_login(ui: &mut Ui, client: &str, config: &ClientConfig, e: &AdminError) -> CliResult {
    let node = config.bootstrap.first().map_or(String::new(), socket_text);
    let text = format!(
        "{client} Connection to node -1 ({node}) failed authentication due to: {}",
        e.text()
    );
    ui.log_again(&text, "org.apache.kafka.clients.NetworkClient")
}

/// Reports a failed request with its exception class, like tools that print the message of an `ExecutionException`.
///
/// # Errors
/// The error of `end`, if there is one.
pub fn report_request(ui: &mut Ui, target: &Target, end: CliResult) -> CliResult {
    ui.end_as_in_kafka(end, |ui, e| match e {
        CliError::Request(e) => {
            log_client_error(ui, &target.connect, &e)?;
            Err(CliError::failed(e.to_string()))
        }
        other => Err(other),
    })
}

/// An address as Java's `InetSocketAddress` prints it once resolved: `name/ip:port`.
fn socket_text(address: &Address) -> String {
    use std::net::{IpAddr, ToSocketAddrs};
    let (host, port) = (address.host.as_str(), address.port);
    match host.parse::<IpAddr>() {
        Ok(ip) if ip.is_loopback() => format!("localhost/{ip}:{port}"),
        Ok(ip) => format!("{ip}/{ip}:{port}"),
        Err(_) => {
            let found = (host, port).to_socket_addrs().ok().and_then(|mut all| all.next());
            let ip = found.map_or("<unresolved>".to_string(), |a| a.ip().to_string());
            format!("{host}/{ip}:{port}")
        }
    }
}
