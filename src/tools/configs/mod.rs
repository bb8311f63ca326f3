//! `kt configs`
//!
//! Shows and changes the configurations of topics, brokers, broker loggers, groups and client metrics, the quotas of
//! users, clients and IP addresses, and the SCRAM credentials of users.

pub(crate) mod alter;
pub(crate) mod altered;
pub(crate) mod changes;
pub(crate) mod describe;
mod entities;
pub(crate) mod get;
pub(crate) mod older;
mod patterns;
mod prefetched;
mod quotas;
mod scram;
pub mod script;
mod summary;
mod unset;

use std::time::Duration;

use kt_changes::configs::alter::wait_for_broker;
use kt_client::ApiError;
use kt_client::admin::{Admin, ConfigResource, ResourceType};
use kt_client::net::metadata::Named;
pub use kt_frame::args::configs::EntityType;
use kt_frame::args::configs::entity::Entity;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::connect_deadline;
use kt_frame::definition::Noun;
use kt_frame::ui::changes::report_failure;
use kt_frame::{CliError, CliResult, Ui};
use kt_java::lang::parse_int;

use crate::front::Terminal;

pub(crate) static NOUN: Noun = Noun {
    name: "configs",
    about: "Show and change the configuration of topics, brokers, users and groups",
    purpose: Purpose::Cluster,
    aliases: &[],
    verbs: &[&describe::COMMAND, &get::COMMAND, &alter::COMMAND, &unset::COMMAND],
};

/// How long `kt` waits for a broker that the cluster does not list, without `--wait`. That covers a broker which has
/// only just started.
const BROKER_WAIT: Duration = Duration::from_secs(2);

/// `None` for Kafka's script, whose request waits for the broker until it times out.
fn broker_wait(ui: &Ui) -> CliResult<Option<Duration>> {
    if !ui.dialect().has_safeguards() {
        return Ok(None);
    }

    Ok(Some(connect_deadline::given(&ui.common)?.unwrap_or(BROKER_WAIT)))
}

/// Fails if one of the entities is a broker that the cluster does not list in time.
pub(crate) async fn wait_for_brokers(ui: &mut Ui, admin: &Admin, entities: &[Entity]) -> CliResult {
    let Some(limit) = broker_wait(ui)? else {
        return Ok(());
    };

    for entity in entities {
        if let Some(Ok(resource)) = entity.names.first().map(|name| resource(entity.primary_type(), name)) {
            let mut terminal = Terminal::new(ui);
            let listed = wait_for_broker(admin, &resource, limit, &mut terminal).await;
            terminal.finish(admin, listed).await?;
        }
    }
    Ok(())
}

/// The topics among the entities.
fn named_topics(entities: &[Entity]) -> Named {
    let topics = entities.iter().filter(|entity| entity.has(EntityType::Topics));

    Named::topics(topics.flat_map(|entity| &entity.names))
}

/// Runs `each` for every item, and prints the rows of all as one document. A failure does not stop the others.
async fn for_each<T>(ui: &mut Ui, items: Vec<T>, each: impl AsyncFn(&mut Ui, T) -> CliResult) -> CliResult {
    // The only error stays the command's own, because a script prints it in its own way.
    let items = match <[T; 1]>::try_from(items) {
        Ok([only]) => return each(ui, only).await,
        Err(several) => several,
    };

    let mut overall = Ok(());
    ui.hold_sheets();
    for item in items {
        let result = each(ui, item).await;
        report_failure(ui, result, &mut overall)?;
    }

    ui.print_held_sheets()?;
    overall
}

/// Kafka's `future.get(n, SECONDS)`: times out earlier than the call itself.
async fn with_timeout<T>(seconds: u64, call: impl Future<Output = T>) -> CliResult<T> {
    let wait = Duration::from_secs(seconds);
    tokio::time::timeout(wait, call).await.map_err(|_| {
        CliError::Request(ApiError::with_class(
            "java.util.concurrent.TimeoutException",
            "no response in time",
        ))
    })
}

/// Kafka's `Topic.validate`.
fn validate_topic(name: &str) -> CliResult {
    kt_formats::topic_name::validate(name).map_err(CliError::illegal_argument)
}

/// The resource of an entity.
///
/// # Errors
/// A broker id is not a number, or the type has no resources.
fn resource(entity_type: EntityType, name: &str) -> CliResult<ConfigResource> {
    let is_broker = matches!(entity_type, EntityType::Brokers | EntityType::BrokerLoggers);
    if is_broker && !name.is_empty() && parse_int(name).is_err() {
        return Err(CliError::illegal_argument(format!(
            "The entity name for {} must be a valid integer broker id, found: {name}",
            entity_type.name()
        )));
    }
    let resource_type = match entity_type {
        EntityType::Topics => ResourceType::Topic,
        EntityType::Brokers => ResourceType::Broker,
        EntityType::BrokerLoggers => ResourceType::BrokerLogger,
        EntityType::ClientMetrics => ResourceType::ClientMetrics,
        EntityType::Groups => ResourceType::Group,
        EntityType::Users | EntityType::Clients | EntityType::Ips => {
            return Err(CliError::illegal_argument(format!(
                "Invalid entity type: {}",
                entity_type.name()
            )));
        }
    };
    Ok(ConfigResource::new(resource_type, name))
}
