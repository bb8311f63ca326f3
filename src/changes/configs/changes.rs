//! The change that sets and deletes configs of topics, brokers, loggers, groups and client metrics.
//!
//! A [`Change`] reads the current state of what it touches (`Present`), sends its request or predicts the response
//! (`Done`), and describes its effect as [`Edit`]s. Each edit is one resource with its state before and after. [`Each`]
//! is a list with one `Result` per change.
//!
//! An edit records only the value that is set on the resource itself, so an inherited value counts as absent. The
//! values of sensitive configs never appear in an edit.

use indexmap::IndexSet;
use kt_client::ApiError;
use kt_client::admin::{
    Admin, AlterConfigOp, ConfigEntry, ConfigResource, ConfigSource, DescribeConfigsOptions, OpType, ResourceType,
};
use serde_json::Value;

use super::validation::describe_any_broker;
use crate::plan::{Change, Each, Edit, Resource, State, results, split_into_requests};
use crate::reassign::throttles;

#[derive(Clone, Debug)]
pub struct AlterConfigs {
    pub resource: ConfigResource,
    pub ops: Vec<AlterConfigOp>,
}

/// The current state of one config, as a broker describes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    pub name: String,
    pub setting: Setting,
    /// Whether the config is sensitive, so that its values must not be shown or stored.
    pub is_secret: bool,
}

/// The present value of a configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Setting {
    /// Set on the resource itself.
    Own(String),
    /// Set on the resource itself, but brokers do not show it.
    Secret,
    /// The default, or the value of a wider scope, if there is one.
    Inherited(Option<String>),
}

impl Setting {
    /// The value in effect, if it can be shown.
    pub fn value(&self) -> Option<&str> {
        match self {
            Self::Own(value) | Self::Inherited(Some(value)) => Some(value),
            Self::Secret | Self::Inherited(None) => None,
        }
    }
}

/// Returns the `ConfigSource` of a value that is set on the resource itself.
pub fn own_source(resource: &ConfigResource) -> ConfigSource {
    match resource.resource_type {
        ResourceType::Topic => ConfigSource::DynamicTopicConfig,
        ResourceType::Broker if resource.name.is_empty() => ConfigSource::DynamicDefaultBrokerConfig,
        ResourceType::Broker => ConfigSource::DynamicBrokerConfig,
        ResourceType::BrokerLogger => ConfigSource::DynamicBrokerLoggerConfig,
        ResourceType::ClientMetrics => ConfigSource::DynamicClientMetricsConfig,
        ResourceType::Group => ConfigSource::DynamicGroupConfig,
    }
}

impl AlterConfigs {
    pub fn new(resource: ConfigResource) -> Self {
        Self {
            resource,
            ops: Vec::new(),
        }
    }

    #[must_use]
    pub fn set(mut self, name: &str, value: impl Into<String>) -> Self {
        self.ops.push(AlterConfigOp::set(name, value));
        self
    }

    #[must_use]
    pub fn delete(mut self, name: &str) -> Self {
        self.ops.push(AlterConfigOp::delete(name));
        self
    }

    /// Whether the change is to the cluster-wide defaults of brokers.
    fn is_of_broker_defaults(&self) -> bool {
        self.resource.resource_type == ResourceType::Broker && self.resource.name.is_empty()
    }

    /// Returns the current state of each config that the change touches.
    ///
    /// The cluster-wide broker defaults describe only the keys that are set. For other keys, `of_any_broker`, the
    /// description of a single broker, tells whether they are sensitive.
    fn current_states(&self, entries: &[ConfigEntry], of_any_broker: &[ConfigEntry]) -> Vec<Found> {
        let of_any_broker = if self.is_of_broker_defaults() {
            of_any_broker
        } else {
            &[]
        };

        let mut states = Vec::new();
        for op in &self.ops {
            let entry = entries.iter().find(|entry| entry.name == op.name);
            let definition = entry.or_else(|| of_any_broker.iter().find(|entry| entry.name == op.name));
            let is_secret = match definition {
                Some(definition) => definition.is_sensitive,
                None => self.may_be_secret(&op.name),
            };

            states.push(Found {
                name: op.name.clone(),
                setting: self.setting_of(entry),
                is_secret,
            });
        }
        states
    }

    /// Classifies a described config by whether it is set on this resource itself.
    fn setting_of(&self, entry: Option<&ConfigEntry>) -> Setting {
        let Some(entry) = entry else {
            return Setting::Inherited(None);
        };
        if entry.source != own_source(&self.resource) {
            return Setting::Inherited(entry.value.clone());
        }

        match &entry.value {
            Some(value) => Setting::Own(value.clone()),
            None => Setting::Secret,
        }
    }

    /// Returns the edits whose requested values are not in effect, with the effective value as `before`. A value is
    /// also in effect if it is inherited, because some clusters report a value that equals the default as not set.
    pub(crate) fn unmet(&self, present: &Vec<Found>) -> Vec<Edit> {
        let mut unmet = Vec::new();

        for (edit, found) in self.edits(Some(present)).into_iter().zip(present) {
            let in_effect = State::of(found.setting.value());
            let is_set_as_requested = edit.before.may_equal(&edit.after);
            if !is_set_as_requested && !in_effect.equals(&edit.after) {
                unmet.push(Edit {
                    before: in_effect,
                    ..edit
                });
            }
        }
        unmet
    }

    /// Returns the edit of one operation. `found` is `None` if the config could not be read.
    fn edit(&self, op: &AlterConfigOp, found: Option<&Found>) -> Edit {
        let before = found.map(|found| match &found.setting {
            Setting::Own(value) => State::Is(value.as_str().into()),
            Setting::Secret => State::Secret,
            Setting::Inherited(_) => State::Absent,
        });

        let is_secret = found.map_or_else(|| self.may_be_secret(&op.name), |found| found.is_secret);
        let after = match op.op {
            OpType::Set if is_secret => State::Secret,
            OpType::Set => State::of(op.value.as_deref()),
            // A logger whose level is deleted gets the level of the root logger.
            OpType::Delete if self.resource.resource_type == ResourceType::BrokerLogger => State::Unknown,
            OpType::Delete => State::Absent,
            OpType::Append => list_after(found, op, with_items),
            OpType::Subtract => list_after(found, op, without_items),
        };

        let config = Resource::Config {
            resource: self.resource.clone(),
            key: op.name.clone(),
        };
        Edit::new(config, before, after)
    }

    /// Guesses whether a key that the broker has not described is sensitive. A broker's plugins may have secrets under
    /// any key, so a broker key counts as sensitive unless it is a `log.` config or a throttle. `log.` configs and the
    /// keys of other resources are judged by their names.
    fn may_be_secret(&self, key: &str) -> bool {
        let may_belong_to_plugin = self.resource.resource_type == ResourceType::Broker && !key.starts_with("log.");

        if may_belong_to_plugin {
            !throttles::is_rate(key)
        } else {
            ["password", "secret", "jaas"].iter().any(|word| key.contains(word))
        }
    }

    pub(super) async fn alter(admin: &Admin, changes: &[Self], validate_only: bool) -> Each<()> {
        let mut done = Vec::new();
        for request in split_into_requests(changes, |change| change.ops.len()) {
            let alterations: Vec<_> = request
                .iter()
                .map(|change| (change.resource.clone(), change.ops.clone()))
                .collect();
            done.extend(results(
                admin.incremental_alter_configs(&alterations, validate_only).await,
            ));
        }
        done
    }
}

/// The list that an APPEND or a SUBTRACT leaves. If the resource has no value of its own, Kafka starts from its default.
/// [`super::alter::ListChange`] uses these operations only where that has the same result as the inherited value.
fn list_after(found: Option<&Found>, op: &AlterConfigOp, apply: fn(&str, &str) -> String) -> State {
    match (found.map(|found| &found.setting), &op.value) {
        (None | Some(Setting::Secret), _) | (_, None) => State::Unknown,
        (Some(setting), Some(items)) => State::Is(apply(setting.value().unwrap_or_default(), items).into()),
    }
}

pub(crate) fn items_of(list: &str) -> IndexSet<&str> {
    list.split(',').map(str::trim).filter(|item| !item.is_empty()).collect()
}

/// Appends the items that a list lacks. Both are separated by commas.
pub(crate) fn with_items(list: &str, items: &str) -> String {
    let all = &items_of(list) | &items_of(items);

    all.into_iter().collect::<Vec<_>>().join(",")
}

pub(crate) fn without_items(list: &str, items: &str) -> String {
    let rest = &items_of(list) - &items_of(items);

    rest.into_iter().collect::<Vec<_>>().join(",")
}

/// Drops the edits that set a config to the value that is already in effect, as judged by [`AlterConfigs::unmet`] after
/// reading the config again. All other edits are returned.
pub(crate) async fn not_in_effect(admin: &Admin, edits: Vec<Edit>) -> Result<Vec<Edit>, ApiError> {
    let mut unmet = Vec::new();

    for edit in edits {
        let (Resource::Config { resource, key }, State::Is(Value::String(value))) = (&edit.thing, &edit.after) else {
            // The edit does not set a config to a known value, so there is nothing to compare.
            unmet.push(edit);
            continue;
        };

        let change = AlterConfigs::new(resource.clone()).set(key, value);
        for found in AlterConfigs::read(admin, std::slice::from_ref(&change)).await {
            unmet.extend(change.unmet(&found?));
        }
    }
    Ok(unmet)
}

/// Whether two texts are the same value. Brokers describe a value as they have parsed it: `0.50` as `0.5`, `TRUE` as
/// `true`, and `compact, delete` without the space. Recent ones also drop an item that a list repeats.
pub fn mean_the_same(a: &str, b: &str) -> bool {
    let a_items: IndexSet<_> = a.split(',').map(str::trim).collect();
    let b_items: IndexSet<_> = b.split(',').map(str::trim).collect();

    a_items.len() == b_items.len() && a_items.into_iter().zip(b_items).all(|(a, b)| is_same_item(a, b))
}

fn is_same_item(a: &str, b: &str) -> bool {
    if a == b {
        return true;
    }
    if a.eq_ignore_ascii_case("true") || a.eq_ignore_ascii_case("false") {
        return a.eq_ignore_ascii_case(b);
    }

    // Integers are compared exactly, because large ones that differ can be the same `f64`.
    match (a.parse::<i128>(), b.parse::<i128>()) {
        (Ok(a), Ok(b)) => a == b,
        _ => a.parse::<f64>().is_ok_and(|a| b.parse() == Ok(a)),
    }
}

impl Change for AlterConfigs {
    /// One entry for each of `ops`.
    type Present = Vec<Found>;
    type Done = ();

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Self::Present> {
        let resources: Vec<_> = changes.iter().map(|change| change.resource.clone()).collect();
        let described = results(
            admin
                .describe_configs(&resources, DescribeConfigsOptions::default())
                .await,
        );

        let mut of_any_broker = Vec::new();
        if changes.iter().any(Self::is_of_broker_defaults) {
            of_any_broker = describe_any_broker(admin).await.unwrap_or_default();
        }

        changes
            .iter()
            .zip(described)
            .map(|(change, entries)| Ok(change.current_states(&entries?, &of_any_broker)))
            .collect()
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        Self::alter(admin, changes, false).await
    }

    async fn dry_run(admin: &Admin, changes: &[Self], _: &[Result<Self::Present, ApiError>]) -> Each<()> {
        super::validation::validate(admin, changes).await
    }

    fn edits(&self, present: Option<&Self::Present>) -> Vec<Edit> {
        let found = |index: usize| present.and_then(|present| present.get(index));
        self.ops
            .iter()
            .enumerate()
            .map(|(index, op)| self.edit(op, found(index)))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_compared_as_brokers_parse_them() {
        for (a, b) in [
            ("0.50", "0.5"),
            ("TRUE", "true"),
            ("compact, delete", "compact,delete"),
            ("+5", "5"),
            ("compact,compact", "compact"),
        ] {
            assert!(mean_the_same(a, b), "{a}");
        }
        for (a, b) in [
            ("9223372036854775807", "9223372036854775806"),
            ("a", "A"),
            ("a,b", "a"),
            ("", "0"),
        ] {
            assert!(!mean_the_same(a, b), "{a}");
        }
    }
}
