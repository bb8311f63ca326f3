//! Finds the changes of configs that Kafka accepts, although they do not do what they seem to.

use kt_client::admin::{Admin, ConfigEntry, ConfigResource, ResourceType};
use kt_common::command::Command;
use kt_common::harm::{Harm, HarmId};
use kt_common::spelling::corrected;
use kt_java::config_def::ConfigDef;
use kt_java::config_keys::{BROKER, TOPIC};

use super::alter::{ConfigChanges, ConfigPlan};
use super::changes::items_of;
use super::validation::describe_any_broker;
use crate::reassign::throttles;
use crate::topics::internal;

/// The harms that show without a request.
pub fn of_values(resource: &ConfigResource, changes: &ConfigChanges) -> Vec<Harm> {
    let policy_key = match resource.resource_type {
        ResourceType::Topic => "cleanup.policy",
        ResourceType::Broker => "log.cleanup.policy",
        _ => return Vec::new(),
    };
    let is_topic = resource.resource_type == ResourceType::Topic;
    let mut harms = Vec::new();

    for (key, policy) in changes.added.iter().filter(|(key, _)| key == policy_key) {
        let policies = items_of(policy);

        if policies.is_empty() {
            harms.push(Harm::new(
                HarmId::NO_CLEANUP,
                format!("{key} would be empty, and then Kafka keeps all records forever, whatever retention.ms says"),
                format!("to delete old records, set {key}=delete"),
            ));
        } else if is_topic && policies.contains("delete") {
            harms.extend(internal::harm_of_retention(&resource.name));
        }
    }

    if is_topic {
        harms.extend(changes.deleted_names().filter_map(of_misspelled_removal));
    }
    harms
}

/// Kafka refuses to set an unknown config of a topic, but not to remove one.
fn of_misspelled_removal(key: &str) -> Option<Harm> {
    if TOPIC.defines(key) {
        return None;
    }
    let meant = nearest(key, TOPIC)?;

    Some(Harm::new(
        HarmId::IGNORED_CONFIG,
        format!("topics have no config {key}, so nothing would be removed"),
        format!("did you mean {meant}?"),
    ))
}

/// Brokers store any key, because their plugins may have their own. So only a key that looks like one of Kafka's is a harm.
pub(super) async fn of_broker_keys(admin: &Admin, plan: &ConfigPlan) -> Vec<Harm> {
    let mut unknown: Vec<_> = plan.effect.added_names().collect();
    unknown.retain(|key| !BROKER.defines(key) && !throttles::is_rate(key) && looks_like_kafkas(key));
    if unknown.is_empty() {
        return Vec::new();
    }

    // Another release, or a vendor's brokers, may know the key.
    let described = describe_any_broker(admin).await.unwrap_or_default();
    unknown.retain(|key| !is_known(key, &described));

    let cluster = admin.cluster().await.ok();
    let any_broker = cluster.and_then(|cluster| cluster.nodes.keys().next().copied());

    let harm = |key: &str| {
        let effect = if TOPIC.defines(key) {
            format!("{key} is a topic config, which brokers store but ignore")
        } else {
            format!("brokers would store the unknown key {key}, but ignore it")
        };
        if let Some(meant) = meant_for_broker(key) {
            return Harm::new(HarmId::IGNORED_CONFIG, effect, format!("did you mean {meant}?"));
        }

        let command = Command::new("configs describe")
            .options("broker", any_broker)
            .flag("all");
        Harm::new(HarmId::IGNORED_CONFIG, effect, "look up the broker's name for it").with_command(command)
    };
    unknown.into_iter().map(harm).collect()
}

fn looks_like_kafkas(key: &str) -> bool {
    TOPIC.defines(key) || key.starts_with("log.") || meant_for_broker(key).is_some() || nearest(key, TOPIC).is_some()
}

/// A broker also describes the unknown keys that it has stored, but as sensitive.
fn is_known(key: &str, described: &[ConfigEntry]) -> bool {
    described.iter().any(|entry| entry.name == key && !entry.is_sensitive)
}

fn meant_for_broker(key: &str) -> Option<&'static str> {
    match key {
        "max.message.bytes" => return Some("message.max.bytes"),
        "segment.ms" | "log.segment.ms" => return Some("log.roll.ms"),
        _ => {}
    }

    let prefixed = ["log.", "log.cleaner.", "group."].map(|prefix| format!("{prefix}{key}"));
    let defined = prefixed.iter().find_map(|name| BROKER.get(name));

    defined.map(|known| known.name).or_else(|| nearest(key, BROKER))
}

fn nearest(key: &str, definitions: ConfigDef) -> Option<&'static str> {
    corrected(key, definitions.keys().map(|known| known.name))
}
