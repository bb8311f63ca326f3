//! Starts and stops tasks until they are what a connector's config and target state call for.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use kt_connect_plugins::{Error, Props, Result};
use kt_copy::mirror::Share;

use super::scout::Scout;
use super::{Herder, Inner};
use crate::connectors::{self, Division};
use crate::error::{client_error, summary};
use crate::output;
use crate::storage::configs::{self, Stored, Target};
use crate::storage::status::State;
use crate::task::topic_creation::Groups;
use crate::task::{Assignment, Running};
use crate::validation::definition;

/// Each task has threads and connections of its own.
const MAX_TASKS: usize = 256;
/// All changes wait for a fence. One that fails is tried again with the next report of the scout.
const FENCE_TIMEOUT: Duration = Duration::from_secs(5);

/// The tasks of a connector that have been started.
#[derive(Debug, Default)]
pub(super) struct Tasks {
    /// The connector's config at that time, with its variables resolved.
    config: Props,
    /// `None` for one that could not start.
    all: BTreeMap<usize, Option<Running>>,
}

/// Every built-in connector gives its tasks its own config. Variables stay in them, so that no secret is stored.
fn task_config(stored: &Stored, resolved: &Props) -> Result<Props> {
    let mut config = stored.config.props.clone();
    config.insert("task.class".into(), connectors::of(resolved)?.task_class.into());
    Ok(config)
}

impl Herder {
    /// (Re)starts a connector. What goes wrong shows in its status.
    pub(super) async fn settle(&self, inner: &mut Inner, name: &str) {
        let (Ok(stored), false) = (self.stored(name), inner.is_stopped) else {
            return;
        };
        inner.scouts.remove(name);
        if stored.target == Target::Stopped {
            self.replace_tasks(inner, name, 0).await;
        }
        let configured = self.configure(inner, name, &stored).await;
        self.conclude(inner, name, configured, stored.target);
    }

    /// Reports the connector's state, and starts its tasks.
    fn conclude(&self, inner: &mut Inner, name: &str, configured: Result<()>, target: Target) {
        let state = match (configured, target) {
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

    /// As in Kafka, null passes validation in a connector's own keys, but the connector does not run with it.
    fn resolve(&self, stored: &Stored) -> Result<Props> {
        if let Some(key) = stored.config.nulls.first() {
            let why = format!("Non-string value found in original settings for key {key}: null");
            return Err(Error::new("java.lang.ClassCastException", why));
        }
        self.shared.settings.resolve(&stored.config.props)
    }

    /// Checks the connector's config, and decides on its tasks or sends out a scout for that.
    async fn configure(&self, inner: &mut Inner, name: &str, stored: &Stored) -> Result<()> {
        let settings = &self.shared.settings;
        let config = self.resolve(stored)?;
        let plugin = settings.connector(&config)?;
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
        let wanted = match plugin.division {
            Division::Fixed(count) => vec![task_config(stored, &config)?; count(&config, tasks_max)],
            Division::Found(finder) => {
                let scout = Scout::start(
                    &self.shared,
                    name,
                    finder,
                    config.clone(),
                    tasks_max.min(MAX_TASKS),
                    self.news.clone(),
                )?;
                inner.scouts.insert(name.to_owned(), scout);
                let is_divided = |task: &Props| task.contains_key(finder.key);
                // Until the scout reports, the tasks keep their shares. Without shares, each would do all the work.
                match stored.tasks.len() == 1 || stored.tasks.iter().all(is_divided) {
                    true => stored.tasks.clone(),
                    false => Vec::new(),
                }
            }
        };
        self.set_tasks(inner, name, stored, &config, &wanted).await
    }

    /// Gives connectors the tasks for what their scouts find.
    pub async fn follow_scouts(&self) -> ! {
        loop {
            self.news.notified().await;
            let inner = &mut *self.inner.lock().await;
            for name in Vec::from_iter(inner.scouts.keys().cloned()) {
                match self.divide(inner, &name).await {
                    Ok(false) => {}
                    changed => self.conclude(inner, &name, changed.map(drop), Target::Started),
                }
            }
        }
    }

    /// Returns whether the tasks have changed.
    async fn divide(&self, inner: &mut Inner, name: &str) -> Result<bool> {
        let Some(scout) = inner.scouts.get_mut(name) else {
            return Ok(false);
        };
        let Some(shares) = scout.take_shares().transpose()? else {
            return Ok(false);
        };
        let Ok(stored) = self.stored(name) else {
            return Ok(false);
        };
        let (config, mut wanted) = (scout.config.clone(), Vec::new());
        for (index, items) in shares.iter().enumerate() {
            let mut task = task_config(&stored, &config)?;
            task.insert("task.index".into(), index.to_string());
            task.insert(scout.finder.key.into(), items.join(","));
            wanted.push(task);
        }
        if wanted == stored.tasks {
            return Ok(false);
        }
        self.set_tasks(inner, name, &stored, &config, &wanted)
            .await
            .map(|()| true)
    }

    /// Stores the configs of a connector's tasks, and stops those that have others.
    async fn set_tasks(
        &self,
        inner: &mut Inner,
        name: &str,
        stored: &Stored,
        config: &Props,
        wanted: &[Props],
    ) -> Result<()> {
        if wanted != stored.tasks {
            let mut entries = configs::tasks(name, wanted);
            if self.shared.settings.is_exactly_once && !connectors::of(config)?.is_sink() {
                // A single task fences its forerunner itself.
                if !matches!((stored.tasks.len(), wanted.len()), (0, _) | (1, 1)) {
                    self.replace_tasks(inner, name, wanted.len()).await;
                    self.fence(name, config, stored.tasks.len()).await?;
                }
                entries.push(configs::task_count(name, wanted.len()));
            }
            let written = self.write(inner, &entries).await;
            written.map_err(|refused| Error::connect(refused.message.unwrap_or_default()))?;
        }
        if wanted != stored.tasks || inner.running.get(name).is_none_or(|tasks| tasks.config != *config) {
            self.replace_tasks(inner, name, wanted.len()).await;
        }
        Ok(())
    }

    /// Aborts what so many tasks have left open, before others take over their work.
    async fn fence(&self, name: &str, config: &Props, count: usize) -> Result<()> {
        let settings = &self.shared.settings;
        let ids = Vec::from_iter((0..count).filter_map(|task| settings.transactional_id(name, task)));
        let admin = output::connect(&settings.clients(config, name, 0).producer)
            .await
            .map_err(client_error)?;
        for (_, fenced) in admin.with_timeout(FENCE_TIMEOUT).fence_producers(&ids).await {
            fenced.map_err(client_error)?;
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
        let config = self.resolve(&stored);
        let at_start = inner.scouts.get(name).and_then(|scout| scout.at_start.clone());
        let new = || Tasks {
            config: config.clone().unwrap_or_default(),
            all: BTreeMap::new(),
        };
        let tasks = inner.running.entry(name.to_owned()).or_insert_with(new);
        for (number, own) in stored.tasks.iter().enumerate() {
            let start = || {
                let (config, mut own) = (config.clone()?, own.clone());
                let plugin = shared.settings.connector(&config)?;
                // The names in a share are no variables, whatever they look like.
                let list = match plugin.division {
                    Division::Found(finder) => own.remove(finder.key),
                    Division::Fixed(_) => None,
                };
                let assignment = Assignment {
                    config,
                    own_config: shared.settings.resolve(&own)?,
                    share: list.map(|list| Share::new(number, &list, at_start.clone())),
                };
                Running::start(shared, (name, number), plugin, assignment, stored.target)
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
