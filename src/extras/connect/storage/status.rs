//! What connectors and tasks are doing, and which topics they use (Kafka: `KafkaStatusBackingStore`).
//!
//! Answers come from memory. The status topic follows in the background, so that no task waits for it.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use kt_connect_plugins::catalog::VERSION;
use kt_java::lang::now_ms;
use parking_lot::Mutex;
use serde_json::{Value as Json, json};
use tokio::sync::Notify;

use super::log::{Entry, Log, entry};
use super::task_of;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Unassigned,
    Running,
    Paused,
    Stopped,
    /// With the state before, whose trace and version it shows.
    Restarting(Box<State>),
    /// With a trace, and whether its plugins had been loaded.
    Failed(String, bool),
}

impl State {
    fn name(&self) -> &'static str {
        match self {
            Self::Unassigned => "UNASSIGNED",
            Self::Running => "RUNNING",
            Self::Paused => "PAUSED",
            Self::Stopped => "STOPPED",
            Self::Restarting(_) => "RESTARTING",
            Self::Failed(..) => "FAILED",
        }
    }

    pub fn is_failed(&self) -> bool {
        matches!(self, Self::Failed(..))
    }

    /// As the REST API shows it.
    pub fn to_json(&self, worker_id: &str) -> Json {
        let last = if let Self::Restarting(before) = self {
            before
        } else {
            self
        };
        let version = (!matches!(last, Self::Failed(_, false))).then_some(VERSION);
        let mut shown = json!({"state": self.name(), "worker_id": worker_id, "version": version});
        if let Self::Failed(trace, _) = last {
            shown["trace"] = json!(trace);
        }
        shown
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Status {
    pub connector: Option<State>,
    pub tasks: BTreeMap<usize, State>,
    pub topics: BTreeSet<String>,
}

#[derive(Debug, Default)]
struct Known {
    connectors: HashMap<String, Status>,
    /// The latest value of each key that the topic lacks.
    unwritten: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
}

#[derive(Debug)]
pub(crate) struct Statuses {
    pub worker_id: String,
    /// That of the group. A standalone worker has none, and writes nothing.
    generation: Option<i32>,
    known: Mutex<Known>,
    changed: Notify,
}

impl Statuses {
    pub fn new(worker_id: String, generation: Option<i32>) -> Self {
        Self {
            worker_id,
            generation,
            known: Mutex::default(),
            changed: Notify::new(),
        }
    }

    /// Takes a record of an earlier worker, whose tasks have all ended.
    pub fn apply(&self, key: &[u8], value: Option<&[u8]>) {
        let (key, connectors) = (String::from_utf8_lossy(key), &mut self.known.lock().connectors);
        if let Some((name, number)) = key.strip_prefix("status-task-").and_then(task_of) {
            let tasks = &mut connectors.entry(name.to_owned()).or_default().tasks;
            match value {
                Some(_) => tasks.insert(number, State::Unassigned),
                None => tasks.remove(&number),
            };
        } else if let Some((topic, name)) = key
            .strip_prefix("status-topic-")
            .and_then(|id| id.split_once(":connector-"))
        {
            let topics = &mut connectors.entry(name.to_owned()).or_default().topics;
            match value {
                Some(_) => topics.insert(topic.to_owned()),
                None => topics.remove(topic),
            };
        }
    }

    pub fn get(&self, name: &str) -> Status {
        self.known.lock().connectors.get(name).cloned().unwrap_or_default()
    }

    /// `change` returns the records that tell of it.
    fn change(&self, name: &str, change: impl FnOnce(&mut Status) -> Vec<Entry>) {
        let mut known = self.known.lock();
        let status = known.connectors.entry(name.to_owned()).or_default();
        let entries = change(status);
        if status.connector.is_none() && status.tasks.is_empty() && status.topics.is_empty() {
            known.connectors.remove(name);
        }
        if self.generation.is_some() {
            known.unwritten.extend(entries);
            self.changed.notify_one();
        }
    }

    fn record(&self, key: String, state: Option<&State>) -> Vec<Entry> {
        let value = state.map(|state| {
            let mut value = state.to_json(&self.worker_id);
            value["trace"] = value["trace"].take();
            value["generation"] = json!(self.generation);
            value
        });
        vec![entry(key, &value.unwrap_or_default())]
    }

    /// `None` deletes it.
    pub fn set_connector(&self, name: &str, state: Option<State>) {
        self.change(name, |status| {
            status.connector = state;
            self.record(format!("status-connector-{name}"), status.connector.as_ref())
        });
    }

    /// `None` deletes it.
    pub fn set_task(&self, name: &str, number: usize, state: Option<State>) {
        self.change(name, |status| {
            match state {
                Some(state) => status.tasks.insert(number, state),
                None => status.tasks.remove(&number),
            };
            self.record(format!("status-task-{name}-{number}"), status.tasks.get(&number))
        });
    }

    pub fn add_topic(&self, name: &str, task: usize, topic: &str) {
        self.change(name, |status| {
            if status.topics.contains(topic) {
                return Vec::new();
            }
            status.topics.insert(topic.to_owned());
            let value = json!({"name": topic, "connector": name, "task": task, "discoverTimestamp": now_ms()});
            vec![entry(topic_key(name, topic), &json!({"topic": value}))]
        });
    }

    pub fn reset_topics(&self, name: &str) {
        let removal = |topic: String| entry(topic_key(name, &topic), &Json::Null);
        self.change(name, |status| {
            std::mem::take(&mut status.topics).into_iter().map(removal).collect()
        });
    }

    /// Writes what has changed. Cancel safe.
    pub async fn flush(&self, log: &mut Log) -> Result<(), kt_client::ApiError> {
        let entries = Vec::from_iter(self.known.lock().unwritten.clone());
        if !entries.is_empty() {
            log.write(&entries).await?;
        }
        let unwritten = &mut self.known.lock().unwritten;
        for (key, value) in entries {
            if unwritten.get(&key) == Some(&value) {
                unwritten.remove(&key);
            }
        }
        Ok(())
    }

    /// Keeps the topic up to date, for ever.
    pub async fn follow(self: &Arc<Self>, log: &mut Log) {
        loop {
            self.changed.notified().await;
            let (mut backoff, mut told) = (log.backoff(), None);
            while let Err(e) = self.flush(log).await {
                if told.replace(e.code) != Some(e.code) {
                    tracing::warn!("cannot write the status of connectors: {}", e.full_text());
                }
                backoff.wait_after(&e).await;
            }
        }
    }
}

fn topic_key(name: &str, topic: &str) -> String {
    format!("status-topic-{topic}:connector-{name}")
}
