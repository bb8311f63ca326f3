//! Configs and client quotas, by the names that the shell shows (Kafka: `ConfigurationsImageNode`,
//! `ClientQuotasImageNode`).

use std::collections::BTreeMap;

use kt_broker::config::{GROUP_CONFIGS, TOPIC_CONFIGS};
use kt_broker::metadata::config_rules::CLIENT_METRICS_CONFIGS;
use kt_broker::metadata::image::config_resource;
use kt_formats::internal_topic::record::metadata::client_quota_record::EntityData;
use kt_formats::internal_topic::record::metadata::{ClientQuotaRecord, ConfigRecord};

use super::values::Double;

/// The resource of a config, such as `TOPIC:orders`. The name is missing for defaults. Unless `keeps_unknown`, `None` if
/// Kafka does not have the config, and so ignores it.
pub fn resource(config: &ConfigRecord, keeps_unknown: bool) -> Option<String> {
    let (kind, is_known) = match config.resource_type {
        config_resource::TOPIC => ("TOPIC", TOPIC_CONFIGS.get(&config.name).is_some()),
        config_resource::BROKER => ("BROKER", true),
        config_resource::GROUP => ("GROUP", GROUP_CONFIGS.get(&config.name).is_some()),
        config_resource::CLIENT_METRICS => {
            let is_known = CLIENT_METRICS_CONFIGS.iter().any(|(name, _)| **name == *config.name);
            ("CLIENT_METRICS", is_known)
        }
        _ => return None,
    };
    (is_known || keeps_unknown).then(|| match config.resource_name.as_str() {
        "" => kind.to_owned(),
        name => format!("{kind}:{name}"),
    })
}

/// The type and name of a user, client or address. Without a name, it stands for all that have no quotas of their own.
type EntityPart = (String, Option<String>);

/// All client quotas.
#[derive(Debug, Default)]
pub struct Quotas {
    /// By name, such as `clientId(c)_user(u)`.
    named: BTreeMap<String, Limits>,
    /// Entities with a default in them. Their names lack that part, so they cannot be found by name.
    with_defaults: BTreeMap<Vec<EntityPart>, Limits>,
}

/// Quotas by their keys, such as `producer_byte_rate`.
pub type Limits = BTreeMap<String, Double>;

impl Quotas {
    pub fn apply(&mut self, record: &ClientQuotaRecord) {
        let part = |part: &EntityData| {
            let name = part.entity_name.as_ref().map(ToString::to_string);
            (part.entity_type.to_string(), name)
        };
        let mut entity: Vec<EntityPart> = record.entity.iter().map(part).collect();
        entity.sort();
        let change = Change {
            key: record.key.to_string(),
            value: (!record.remove).then_some(Double(record.value)),
        };
        if entity.iter().all(|(_, name)| name.is_some()) {
            change.apply(&mut self.named, name_of(&entity));
        } else {
            change.apply(&mut self.with_defaults, entity);
        }
    }

    pub fn names(&self) -> impl Iterator<Item = String> {
        let with_defaults = self.with_defaults.keys().map(|entity| name_of(entity));
        self.named.keys().cloned().chain(with_defaults)
    }

    pub fn get(&self, name: &str) -> Option<&Limits> {
        self.named.get(name)
    }
}

struct Change {
    key: String,
    value: Option<Double>,
}

impl Change {
    fn apply<K: Ord + Clone>(self, to: &mut BTreeMap<K, Limits>, entity: K) {
        let limits = to.entry(entity.clone()).or_default();
        match self.value {
            Some(value) => limits.insert(self.key, value),
            None => limits.remove(&self.key),
        };
        if limits.is_empty() {
            to.remove(&entity);
        }
    }
}

/// The name of an entity whose parts are sorted by type.
fn name_of(entity: &[EntityPart]) -> String {
    let part = |(kind, name): &EntityPart| {
        let name = name.as_ref()?;
        let kind = match kind.as_str() {
            "client-id" => "clientId",
            other => other,
        };
        let name = name.replace('\\', "\\\\").replace('(', "\\(").replace(')', "\\)");
        Some(format!("{kind}({name})"))
    };
    entity.iter().filter_map(part).collect::<Vec<_>>().join("_")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn quota(entity: &[(&'static str, Option<&'static str>)], value: Option<f64>) -> ClientQuotaRecord {
        let part = |(kind, name): &(&'static str, Option<&'static str>)| EntityData {
            entity_type: (*kind).into(),
            entity_name: name.map(Into::into),
        };
        ClientQuotaRecord {
            entity: entity.iter().map(part).collect(),
            key: "k".into(),
            value: value.unwrap_or_default(),
            remove: value.is_none(),
        }
    }

    #[test]
    fn quotas_are_found_by_name_unless_they_have_a_default_part() {
        let mut quotas = Quotas::default();
        let named = [("user", Some("u(1)")), ("client-id", Some("c"))];
        quotas.apply(&quota(&named, Some(1.0)));
        quotas.apply(&quota(&[("user", None), ("client-id", Some("c"))], Some(2.0)));
        quotas.apply(&quota(&[("user", None)], Some(3.0)));
        let names: Vec<String> = quotas.names().collect();
        assert_eq!(names, ["clientId(c)_user(u\\(1\\))", "clientId(c)", ""]);
        assert_eq!(quotas.get(&names[0]).unwrap()["k"].to_string(), "1.0");
        assert!(quotas.get("clientId(c)").is_none());
        quotas.apply(&quota(&named, None));
        assert!(quotas.get(&names[0]).is_none());
    }
}
