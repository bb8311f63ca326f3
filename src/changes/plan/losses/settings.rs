//! Computes the effective retention and compaction configs of a topic, before and after planned config changes
//! ("edits"). `retention` compares the two to predict which records brokers will remove.
//!
//! The value after a change can come from the broker. Example: a topic has `retention.ms=-1`, and the broker has
//! `log.retention.hours=168`. If an edit deletes the topic's value (its state becomes `Absent`), [`Settings::after`]
//! returns 604800000. Kafka calls the configs that can supply a value its *synonyms*.

use kt_client::admin::{ConfigEntry, ConfigResource, ConfigSource, ResourceType};

use crate::configs::changes::own_source;
use crate::plan::State;

/// The names of one cleanup config, for a topic and for a broker.
#[derive(PartialEq, Eq)]
pub(super) struct Key {
    pub of_topic: &'static str,
    /// The broker configs that provide the default, in order of precedence. Only the first is dynamic.
    pub of_broker: &'static [&'static str],
}

pub(super) const POLICY: Key = Key {
    of_topic: "cleanup.policy",
    of_broker: &["log.cleanup.policy"],
};
pub(super) const RETENTION_MS: Key = Key {
    of_topic: "retention.ms",
    of_broker: &["log.retention.ms", "log.retention.minutes", "log.retention.hours"],
};
pub(super) const RETENTION_BYTES: Key = Key {
    of_topic: "retention.bytes",
    of_broker: &["log.retention.bytes"],
};
pub(super) const TOMBSTONE_MS: Key = Key {
    of_topic: "delete.retention.ms",
    of_broker: &["log.cleaner.delete.retention.ms"],
};
pub(super) const COMPACTION_LAG_MS: Key = Key {
    of_topic: "min.compaction.lag.ms",
    of_broker: &["log.cleaner.min.compaction.lag.ms"],
};
pub(super) const MAX_COMPACTION_LAG_MS: Key = Key {
    of_topic: "max.compaction.lag.ms",
    of_broker: &["log.cleaner.max.compaction.lag.ms"],
};
pub(super) static KEYS: [Key; 6] = [
    POLICY,
    RETENTION_MS,
    RETENTION_BYTES,
    TOMBSTONE_MS,
    COMPACTION_LAG_MS,
    MAX_COMPACTION_LAG_MS,
];

/// An edit of one of the [`KEYS`], on a topic or on a broker.
pub(super) struct CleanupEdit<'a> {
    pub resource: &'a ConfigResource,
    pub key: &'static Key,
    pub after: &'a State,
}

impl CleanupEdit<'_> {
    pub fn is_of_broker(&self) -> bool {
        self.resource.resource_type == ResourceType::Broker
    }
}

/// The configs of one topic, and the edits that may affect them. The methods return `None` for an unknown value.
pub(super) struct Settings<'a> {
    pub of_topic: &'a [ConfigEntry],
    /// A broker's configs, with synonyms. Empty if they are not needed, or if the user may not describe brokers.
    pub of_broker: &'a [ConfigEntry],
    /// The edits of this topic's configs, and those of broker configs.
    pub edits: Vec<&'a CleanupEdit<'a>>,
}

impl Settings<'_> {
    fn entry(&self, key: &Key) -> Option<&ConfigEntry> {
        self.of_topic.iter().find(|entry| entry.name == key.of_topic)
    }

    fn topic_edit(&self, key: &Key) -> Option<&CleanupEdit<'_>> {
        self.edits
            .iter()
            .copied()
            .find(|edit| edit.key == key && !edit.is_of_broker())
    }

    fn broker_edit(&self, key: &Key) -> Option<&CleanupEdit<'_>> {
        self.edits
            .iter()
            .copied()
            .find(|edit| edit.key == key && edit.is_of_broker())
    }

    pub fn before(&self, key: &Key) -> Option<String> {
        self.entry(key)?.value.clone()
    }

    pub fn after(&self, key: &Key) -> Option<String> {
        let inherits = self.entry(key)?.source != ConfigSource::DynamicTopicConfig;

        // An edit of the topic's own value decides. Without one, an edit of the broker's default matters only if the
        // topic inherits that default.
        match self.topic_edit(key).map(|edit| edit.after) {
            Some(value @ State::Is(_)) => Some(value.to_string()),
            Some(State::Absent) => self.inherited(key),
            Some(State::Secret | State::Unknown) => None,
            None if inherits && self.broker_edit(key).is_some() => self.inherited(key),
            None => self.before(key),
        }
    }

    /// The default that the topic inherits from the broker once the edits are made.
    fn inherited(&self, key: &Key) -> Option<String> {
        // If a broker's value is deleted, the next synonym in order of precedence takes effect. So the search below
        // skips the source of the deleted value.
        let deleted_source = match self.broker_edit(key).map(|edit| (edit.after, edit.resource)) {
            Some((value @ State::Is(_), _)) => return Some(value.to_string()),
            Some((State::Secret | State::Unknown, _)) => return None,
            Some((State::Absent, resource)) => Some(own_source(resource)),
            None => None,
        };

        // The broker's entries are searched too, because a topic's synonyms lack `log.retention.minutes` and `.hours`.
        key.of_broker.iter().find_map(|name| {
            let entries = self.of_broker.iter().chain(self.entry(key));
            let mut synonyms = entries.flat_map(|entry| &entry.synonyms);
            let synonym = synonyms.find(|synonym| synonym.name == *name && Some(synonym.source) != deleted_source)?;

            in_topic_unit(name, synonym.value.as_deref()?)
        })
    }
}

/// Converts a broker's value in minutes or hours to milliseconds. Other values stay as they are.
fn in_topic_unit(broker_key: &str, value: &str) -> Option<String> {
    let unit_ms = match broker_key.rsplit('.').next() {
        Some("minutes") => 60_000,
        Some("hours") => 3_600_000,
        _ => return Some(value.to_owned()),
    };
    Some(value.trim().parse::<i64>().ok()?.saturating_mul(unit_ms).to_string())
}
