//! Starts and stops tasks until they are what a connector's config and target state call for.

use std::collections::BTreeMap;

use futures_util::future::join_all;
use kt_connect_plugins::{Error, Props, Result};

use super::{Herder, Inner};
use crate::connectors::{self, Connector};
use crate::error::summary;
use crate::storage::configs::{self, Stored, Target};
use crate::storage::status::State;
use crate::task::Running;
use crate::task::topic_creation::Groups;
use crate::validation::definition;

/// Each task has threads and connections of its own.
const MAX_TASKS: usize = 256;

/// The tasks of a connector that have been started.
#[derive(Debug, Default)]
pub(super) struct Tasks {
    /// The connector's config at that time, with its variables resolved.
    config: Props,
    /// `None` for one that could not start.
    all: BTreeMap<usize, Option<Running>>,
}

/// Every built-in connector gives its tasks its own config. Variables stay in them, so that no secret is stored.
fn task_configs(plugin: &Connector, config: &Props, tasks_max: usize) -> Vec<Props> {
    let mut config = config.clone();
    config.insert("task.class".into(), plugin.task_class.into());
    vec![config; if plugin.is_sink() { tasks_max } else { 1 }]
}

impl Herder {
    /// (Re)starts a connector. What goes wrong shows in its status.
    pub(super) async fn settle(&self, inner: &mut Inner, name: &str) {
        let (Ok(stored), false) = (self.stored(name), inner.is_stopped) else {
            return;
        };
        if stored.target == Target::Stopped {
            self.replace_tasks(inner, name, 0).await;
        }
        let state = match (self.configure(inner, name, &stored).await, stored.target) {
            (Ok(()), Target::Started) => State::Running,
            (Ok(()), Target::Paused) => State::Paused,
            (Ok(()), Target::Stopped) => State::Stopped,
            (Err(e), _) => {
                tracing::error!("connector {name} failed: {}", summary(&e));
                State::Failed(e.trace(), false)
            }
        };
        self.shared.statuses.set_connector(name, Some(state));
        self.start_tasks(inner, name);
    }

    /// Stores the configs of the connector's tasks, and stops those that have others.
    async fn configure(&self, inner: &mut Inner, name: &str, stored: &Stored) -> Result<()> {
        let settings = &self.shared.settings;
        let config = settings.resolve(&stored.config)?;
        let plugin = connectors::of(&config)?;
        let parsed = definition::parse(plugin, &config)?;
        if !plugin.is_sink() {
            Groups::new(&config, settings)?;
        }
        if stored.target != Target::Started {
            return Ok(());
        }
        let tasks_max = parsed.number("tasks.max").unwrap_or(1) as usize;
        if plugin.is_sink() && tasks_max > MAX_TASKS {
            return Err(Error::config(format!(
                "kt runs at most {MAX_TASKS} tasks of a connector; lower tasks.max"
            )));
        }
        let wanted = task_configs(plugin, &stored.config, tasks_max);
        if wanted != stored.tasks {
            let mut entries = configs::tasks(name, &wanted);
            entries.extend((settings.is_exactly_once && !plugin.is_sink()).then(|| configs::task_count(name, 1)));
            let written = self.write(inner, &entries).await;
            written.map_err(|refused| Error::connect(refused.message.unwrap_or_default()))?;
        }
        if wanted != stored.tasks || inner.running.get(name).is_none_or(|tasks| tasks.config != config) {
            self.replace_tasks(inner, name, wanted.len()).await;
        }
        Ok(())
    }

    /// Stops all tasks, and forgets the status of those that will not come back.
    pub(super) async fn replace_tasks(&self, inner: &mut Inner, name: &str, count: usize) {
        self.stop_tasks(name, inner.running.remove(name).unwrap_or_default())
            .await;
        let statuses = &self.shared.statuses;
        for number in statuses.get(name).tasks.into_keys().filter(|number| *number >= count) {
            statuses.set_task(name, number, None);
        }
    }

    pub(super) async fn stop_tasks(&self, name: &str, tasks: Tasks) {
        join_all(tasks.all.into_iter().map(async |(number, task)| {
            if let Some(task) = task {
                task.stop(self.shared.settings.grace).await;
            }
            self.shared.statuses.set_task(name, number, Some(State::Unassigned));
        }))
        .await;
    }

    pub(super) async fn restart_tasks(&self, inner: &mut Inner, name: &str, numbers: &[usize]) {
        if let Some(tasks) = inner.running.get_mut(name) {
            let all = numbers
                .iter()
                .filter_map(|number| tasks.all.remove_entry(number))
                .collect();
            self.stop_tasks(
                name,
                Tasks {
                    all,
                    ..Tasks::default()
                },
            )
            .await;
        }
        self.start_tasks(inner, name);
    }

    /// Starts the stored tasks that have not been started, and pauses or resumes the others.
    fn start_tasks(&self, inner: &mut Inner, name: &str) {
        let Ok(stored) = self.stored(name) else { return };
        if stored.target == Target::Stopped || inner.is_stopped {
            return;
        }
        let shared = &self.shared;
        let config = shared.settings.resolve(&stored.config);
        let new = || Tasks {
            config: config.clone().unwrap_or_default(),
            all: BTreeMap::new(),
        };
        let tasks = inner.running.entry(name.to_owned()).or_insert_with(new);
        for (number, own) in stored.tasks.iter().enumerate() {
            let start = || {
                let configs = (config.clone()?, shared.settings.resolve(own)?);
                Running::start(
                    shared,
                    (name, number),
                    connectors::of(&configs.0)?,
                    configs,
                    stored.target,
                )
            };
            let fail = |e: Error| {
                shared
                    .statuses
                    .set_task(name, number, Some(State::Failed(e.trace(), false)))
            };
            if let Some(task) = tasks.all.entry(number).or_insert_with(|| start().map_err(fail).ok()) {
                task.order(stored.target);
            }
        }
    }
}
