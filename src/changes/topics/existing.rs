//! Judges a topic that `--if-not-exists` finds.
//!
//! Most differences from the request are only reported, because operators add partitions and tune configs while the job
//! that has created the topic stays the same. But a topic that a client has created by accident inherits the brokers'
//! cleanup, and deletes records that the job's application relies on.

use kt_client::admin::{Admin, ConfigEntry, ConfigSource, NewTopic, ResourceType};
use kt_common::command::Command;
use kt_common::harm::{Consent, Harm, HarmId, Refused};

use crate::configs::changes::items_of;
use crate::configs::{configs, setting};

const POLICY: &str = "cleanup.policy";
const LIMITS: [&str; 2] = ["retention.ms", "retention.bytes"];

/// Topics that do not exist, or whose configs cannot be read, pass.
pub(super) async fn check(admin: &Admin, topics: &[NewTopic], consent: Consent) -> Result<(), Refused> {
    let sets_cleanup = |topic: &NewTopic| {
        let mut keys = topic.configs.iter().map(|(key, _)| key.as_str());
        keys.any(|key| key == POLICY || LIMITS.contains(&key))
    };
    if !topics.iter().any(sets_cleanup) || !consent.checks(HarmId::DIFFERENT_TOPIC) {
        return Ok(());
    }

    let names: Vec<_> = topics.iter().map(|topic| topic.name.clone()).collect();
    for (topic, found) in topics.iter().zip(configs(admin, ResourceType::Topic, &names).await) {
        let found = found.unwrap_or_default();

        for (key, requested) in &topic.configs {
            let is_override = |entry: &ConfigEntry| entry.source == ConfigSource::DynamicTopicConfig;
            if found.iter().any(|entry| entry.name == *key && is_override(entry)) {
                continue;
            }

            let Some(present) = setting(&found, key).filter(|present| deletes_more(key, present, requested, &found))
            else {
                continue;
            };

            let name = &topic.name;
            let effect =
                format!("topic {name} exists with {key}={present}, and deletes records that {requested} would keep");
            let harm = Harm::new(
                HarmId::DIFFERENT_TOPIC,
                effect,
                "request what the topic has, or change it",
            );
            let command = Command::new("configs set")
                .word(name)
                .word(format!("{key}={requested}"));

            consent.permit(harm.with_command(command))?;
        }
    }
    Ok(())
}

fn deletes_more(key: &str, present: &str, requested: &str, found: &[ConfigEntry]) -> bool {
    if key == POLICY {
        return !items_of(present).is_subset(&items_of(requested));
    }

    let has_retention = setting(found, POLICY).is_none_or(|policy| policy.contains("delete"));
    match (limit(present), limit(requested)) {
        (Some(present), Some(requested)) => LIMITS.contains(&key) && has_retention && present < requested,
        _ => false,
    }
}

/// A negative limit means none.
fn limit(value: &str) -> Option<i64> {
    let limit: i64 = value.trim().parse().ok()?;

    Some(if limit < 0 { i64::MAX } else { limit })
}
