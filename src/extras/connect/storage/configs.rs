//! The connectors and their tasks, as records of the configs topic (Kafka: `KafkaConfigBackingStore`).

use std::collections::{BTreeMap, HashMap};

use kt_connect_plugins::Props;
use serde_json::{Value as Json, json};

use super::log::{Entry, entry};
use super::task_of;

/// What the user wants a connector to do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Target {
    #[default]
    Started,
    Paused,
    Stopped,
}

/// A config as JSON can have it.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Given {
    pub props: Props,
    /// The keys whose value is null.
    pub nulls: Vec<String>,
}

impl Given {
    fn from_json(json: &Json) -> Option<Self> {
        let mut given = Self::default();
        for (name, value) in json.as_object()? {
            match value {
                Json::String(text) => drop(given.props.insert(name.clone(), text.clone())),
                Json::Null => given.nulls.push(name.clone()),
                _ => {}
            }
        }
        Some(given)
    }

    pub fn to_json(&self) -> Json {
        let mut json = json!(self.props);
        for name in &self.nulls {
            json[name] = Json::Null;
        }
        json
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Stored {
    pub config: Given,
    pub target: Target,
    pub tasks: Vec<Props>,
}

/// What the records say. Only they change it, so that a worker that starts later sees the same.
#[derive(Debug, Default)]
pub(crate) struct Configs {
    connectors: BTreeMap<String, Given>,
    /// Compaction may leave these two before their connector.
    targets: HashMap<String, Target>,
    tasks: HashMap<String, Vec<Props>>,
    /// The tasks that wait for their commit.
    proposed: HashMap<String, BTreeMap<usize, Props>>,
}

impl Configs {
    pub fn names(&self) -> Vec<String> {
        self.connectors.keys().cloned().collect()
    }

    pub fn get(&self, name: &str) -> Option<Stored> {
        Some(Stored {
            config: self.connectors.get(name)?.clone(),
            target: self.targets.get(name).copied().unwrap_or_default(),
            tasks: self.tasks.get(name).cloned().unwrap_or_default(),
        })
    }

    /// Skips the records that only tell other workers something.
    pub fn apply(&mut self, key: &[u8], value: Option<&[u8]>) {
        let key = String::from_utf8_lossy(key);
        let Ok(value) = value.map_or(Ok(Json::Null), serde_json::from_slice) else {
            return tracing::warn!("skipping the record {key} of the configs topic, which is not JSON");
        };
        let properties = || Given::from_json(&value["properties"]);
        if let Some(name) = key.strip_prefix("connector-") {
            if let Some(config) = properties() {
                self.connectors.insert(name.to_owned(), config);
            } else if value.is_null() {
                self.connectors.remove(name);
                self.tasks.remove(name);
                self.proposed.remove(name);
            }
        } else if let Some(name) = key.strip_prefix("target-state-") {
            match value["state.v2"].as_str().or(value["state"].as_str()) {
                Some("PAUSED") => self.targets.insert(name.to_owned(), Target::Paused),
                Some("STOPPED") => self.targets.insert(name.to_owned(), Target::Stopped),
                _ => self.targets.remove(name),
            };
        } else if let Some(((name, number), config)) = key.strip_prefix("task-").and_then(task_of).zip(properties()) {
            self.proposed
                .entry(name.to_owned())
                .or_default()
                .insert(number, config.props);
        } else if let Some((name, count)) = key.strip_prefix("commit-").zip(value["tasks"].as_u64()) {
            let mut proposed = self.proposed.remove(name).unwrap_or_default();
            // Compaction may have taken some. Then the connector makes them anew.
            let tasks: Option<_> = (0..count as usize).map(|number| proposed.remove(&number)).collect();
            // Those of a deleted connector stay in the topic, and must not go to the next one of that name.
            let is_known = self.connectors.contains_key(name);
            self.tasks
                .insert(name.to_owned(), tasks.filter(|_| is_known).unwrap_or_default());
        }
    }
}

pub(crate) fn connector(name: &str, config: &Given) -> Entry {
    entry(format!("connector-{name}"), &json!({"properties": config.to_json()}))
}

pub(crate) fn removal(name: &str) -> [Entry; 2] {
    ["connector", "target-state"].map(|kind| entry(format!("{kind}-{name}"), &Json::Null))
}

pub(crate) fn target(name: &str, target: Target) -> Entry {
    // Workers before Kafka 3.5 read only the first, and know no STOPPED.
    let (old, new) = match target {
        Target::Started => ("STARTED", "STARTED"),
        Target::Paused => ("PAUSED", "PAUSED"),
        Target::Stopped => ("PAUSED", "STOPPED"),
    };
    entry(format!("target-state-{name}"), &json!({"state": old, "state.v2": new}))
}

pub(crate) fn tasks(name: &str, configs: &[Props]) -> Vec<Entry> {
    let task = |(number, config)| entry(format!("task-{name}-{number}"), &json!({"properties": config}));
    let commit = entry(format!("commit-{name}"), &json!({"tasks": configs.len()}));
    configs.iter().enumerate().map(task).chain([commit]).collect()
}

/// How many transactional ids the next worker has to fence.
pub(crate) fn task_count(name: &str, count: usize) -> Entry {
    entry(format!("tasks-fencing-{name}"), &json!({"task-count": count}))
}

pub(crate) fn restart(name: &str, includes_tasks: bool, is_only_failed: bool) -> Entry {
    let value = json!({"include-tasks": includes_tasks, "only-failed": is_only_failed});
    entry(format!("restart-connector-{name}"), &value)
}

pub(crate) fn logger(name: &str, level: &str) -> Entry {
    entry(format!("logger-cluster-{name}"), &json!({"level": level}))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::tests::props;

    fn read(entries: &[&[Entry]]) -> Option<Stored> {
        let mut configs = Configs::default();
        entries
            .concat()
            .iter()
            .for_each(|(key, value)| configs.apply(key, value.as_deref()));
        configs.get("a-1")
    }

    #[test]
    fn tasks_count_only_once_they_are_all_committed() {
        let (created, both) = ([connector("a-1", &Given::default())], [props("t=0"), props("t=1")]);
        let written = tasks("a-1", &both);
        assert_eq!(read(&[&created, &written]).unwrap().tasks, both);
        assert_eq!(read(&[&created, &written[..2]]).unwrap().tasks, []);
        assert_eq!(read(&[&created, &written[1..]]).unwrap().tasks, []);
    }

    #[test]
    fn a_connector_inherits_nothing_from_a_deleted_one() {
        let created = [connector("a-1", &Given::default())];
        let (stopped, old_tasks) = ([target("a-1", Target::Stopped)], tasks("a-1", &[props("t=0")]));
        assert_eq!(read(&[&stopped, &created]).unwrap().target, Target::Stopped);
        assert_eq!(read(&[&created, &stopped, &old_tasks, &removal("a-1")]), None);
        let fresh = read(&[&created]);
        assert_eq!(
            read(&[&created, &stopped, &old_tasks, &removal("a-1"), &created]),
            fresh
        );
        assert_eq!(read(&[&old_tasks, &created]), fresh, "after compaction");
    }
}
