//! What Java's clients log about their properties and errors.

use kt_client::props::Properties;
use kt_client::{AdminError, ClientConfig, ConnectConfig, topic_name};
use kt_formats::wire::ErrorCode;

use super::Target;
use crate::{CliError, CliResult, Ui};

/// Warns about properties that the client does not use, like Kafka's clients (`AbstractConfig.logUnused`).
pub fn warn_unused(ui: &mut Ui, unused: &[String], class: &str) -> CliResult {
    // Contexts and `KT_CLIENT_CONFIG` keep these in the same file, for other commands.
    let is_for_service = |key: &str| {
        [
            "schema.registry.",
            "basic.auth.",
            "bearer.auth.",
            "rest.proxy.",
            kt_apply::connect::PREFIX,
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

/// Logs what Java's Admin client logs about some refusals.
pub fn log_client_error(ui: &mut Ui, connect: &ConnectConfig, e: &AdminError) -> CliResult {
    let Ok(config) = ClientConfig::for_admin(connect) else {
        return Ok(());
    };
    let client = format!("[AdminClient clientId={}]", config.client_id);
    for e in e.reasons() {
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
        ErrorCode::TOPIC_AUTHORIZATION_FAILED => format!("Topic authorization failed for topics [{topic}]"),
        ErrorCode::INVALID_TOPIC_EXCEPTION => format!("Metadata response reported invalid topics [{topic}]"),
        _ => return Ok(()),
    };
    ui.log_again(&format!("{client} {text}"), "org.apache.kafka.clients.Metadata")
}

/// Logs a failed login, for programs that run a tool themselves. `kt` has reported it by the time that a call fails.
pub fn log_failed_login(ui: &mut Ui, client: &str, _: &ClientConfig, e: &AdminError) -> CliResult {
    let text = format!("{client} Connection failed authentication due to: {}", e.full_text());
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
