//! Runs a task on a thread of its own, and reports its state (Kafka: `WorkerTask`).

mod dead_letters;
mod pipeline;
mod rewrite;
mod sink;
mod source;
pub(crate) mod topic_creation;

use std::sync::Arc;
use std::time::Duration;

use kt_connect_plugins::{Error, Props, Result};
use tokio::sync::{oneshot, watch};

use crate::Shared;
use crate::connectors::{Connector, Job, Kind};
use crate::error::{client_error, summary};
use crate::settings::Clients;
use crate::storage::configs::Target;
use crate::storage::offsets::Offsets;
use crate::storage::status::State;
use crate::validation;
use pipeline::Pipeline;

/// How long a thread has to end once its task is cancelled.
const WIND_DOWN: Duration = Duration::from_secs(1);

/// What the worker wants of a task. It is closed once the worker has given the task up.
type Orders = watch::Receiver<Target>;

/// Tells a task when to stop running.
#[derive(Clone, Debug)]
pub(crate) struct Stop(Orders);

impl Stop {
    pub async fn requested(&self) {
        let _ = self.0.clone().wait_for(|target| *target != Target::Started).await;
    }
}

/// Notes the topics that a task uses.
#[derive(Clone, Debug)]
pub(crate) struct Tracker {
    shared: Arc<Shared>,
    connector: String,
    number: usize,
}

impl Tracker {
    pub fn used(&self, topic: &str) {
        if self.shared.settings.tracks_topics {
            self.shared.statuses.add_topic(&self.connector, self.number, topic);
        }
    }
}

/// A task, as it sees itself.
struct Task {
    shared: Arc<Shared>,
    connector: String,
    number: usize,
    /// The connector's config and the task's, with their variables resolved.
    config: Props,
    own_config: Props,
    clients: Clients,
    orders: Orders,
    tracker: Tracker,
}

impl Task {
    fn id(&self) -> String {
        format!("{}-{}", self.connector, self.number)
    }

    /// With exactly-once.
    fn transactional_id(&self) -> Option<String> {
        let settings = &self.shared.settings;
        let cluster = settings.cluster().filter(|_| settings.is_exactly_once)?;
        Some(format!("{}-{}", cluster.group, self.id()))
    }

    fn report(&self, state: State) {
        if self.orders.has_changed().is_ok() {
            self.shared.statuses.set_task(&self.connector, self.number, Some(state));
        }
    }

    fn target(&self) -> Target {
        self.orders
            .has_changed()
            .map_or(Target::Stopped, |_| *self.orders.borrow())
    }

    /// Resolves once the task should do something else than `now`.
    async fn leaves(&self, now: Target) {
        let _ = self.orders.clone().wait_for(|target| *target != now).await;
    }

    async fn stopped(&self) {
        let _ = self.orders.clone().wait_for(|target| *target == Target::Stopped).await;
    }

    /// Does what needs no orderly end. Returns `None` if the task is stopped first.
    async fn unless_stopped<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        tokio::select! {
            done = work => Some(done),
            () = self.stopped() => None,
        }
    }

    /// Waits while the task is paused. Returns whether it may go on.
    async fn may_run(&self) -> bool {
        while self.target() == Target::Paused {
            self.report(State::Paused);
            self.leaves(Target::Paused).await;
        }
        self.target() == Target::Started
    }

    async fn offsets(&self) -> Result<Offsets> {
        let Shared { settings, offsets, .. } = &*self.shared;
        Offsets::open(&self.connector, &self.config, &self.clients, settings, offsets)
            .await
            .map_err(client_error)
    }

    async fn run_job(&self, pipeline: Pipeline, start: impl AsyncFn(Job) -> Result<()>) -> Result<()> {
        let groups = topic_creation::Groups::new(&self.config, &self.shared.settings)?;
        let rewriter = std::rc::Rc::new(rewrite::Rewriter::new(self, pipeline, groups));
        let Some(offsets) = self.unless_stopped(self.offsets()).await.transpose()? else {
            return Ok(());
        };
        while self.may_run().await {
            self.report(State::Running);
            let job = Job {
                config: self.config.clone(),
                clients: self.clients.clone(),
                offsets_topic: offsets.topic.clone(),
                transactional_id: self.transactional_id(),
                stop: Stop(self.orders.clone()),
                hooks: rewriter.clone(),
                rewrites_values: !rewriter.keeps_values,
            };
            let mut orders = self.orders.clone();
            orders.mark_unchanged();
            start(job).await?;
            // One that has nothing to do ends by itself.
            let _ = orders.changed().await;
        }
        Ok(())
    }

    async fn run(&self, kind: Kind) {
        let mut is_loaded = false;
        let work = async {
            let pipeline = Pipeline::new(self)?;
            validation::check_clients(&self.config, &self.clients, &self.shared.settings)?;
            is_loaded = true;
            match kind {
                Kind::Source(start) => source::run(self, pipeline, start).await,
                Kind::Sink(start) => sink::run(self, pipeline, start).await,
                Kind::Job(start) => self.run_job(pipeline, async |job| start(job).await).await,
            }
        };
        let overdue = async {
            self.stopped().await;
            tokio::time::sleep(self.shared.settings.grace).await;
        };
        let end = tokio::select! {
            end = work => end,
            () = overdue => return tracing::warn!("task {} did not stop in time, and may repeat records", self.id()),
        };
        if let Err(e) = end {
            tracing::error!("task {} failed: {}", self.id(), summary(&e));
            self.report(State::Failed(e.trace(), is_loaded));
        }
    }
}

/// A task, as the worker sees it. Dropping this stops it, and silences its reports.
#[derive(Debug)]
pub(crate) struct Running {
    orders: watch::Sender<Target>,
    ended: oneshot::Receiver<()>,
}

impl Running {
    /// Both configs have their variables resolved.
    pub fn start(
        shared: &Arc<Shared>,
        (connector, number): (&str, usize),
        plugin: &'static Connector,
        (config, own_config): (Props, Props),
        target: Target,
    ) -> Result<Self> {
        let (orders, seen) = watch::channel(target);
        let (alive, ended) = oneshot::channel();
        let task = Task {
            shared: shared.clone(),
            connector: connector.to_owned(),
            number,
            clients: shared.settings.clients(&config, connector, number),
            config,
            own_config,
            orders: seen,
            tracker: Tracker {
                shared: shared.clone(),
                connector: connector.to_owned(),
                number,
            },
        };
        let runtime = shared
            .runtime
            .upgrade()
            .ok_or_else(|| Error::connect("The worker has stopped"))?;
        let thread = std::thread::Builder::new()
            .name("kt-task".into())
            .stack_size(kt_connect_plugins::STACK_SIZE)
            .spawn(move || {
                let _log = tracing::dispatcher::set_default(&runtime.log);
                runtime.handle().block_on(task.run(plugin.kind));
                drop(alive);
            });
        thread.map_err(|e| Error::connect(format!("Cannot start a thread: {e}")))?;
        Ok(Self { orders, ended })
    }

    pub fn order(&self, target: Target) {
        self.orders
            .send_if_modified(|old| std::mem::replace(old, target) != target);
    }

    /// Lets the task store its offsets, for which it has the time `grace`.
    pub async fn stop(self, grace: Duration) {
        self.order(Target::Stopped);
        let _ = tokio::time::timeout(grace + WIND_DOWN, self.ended).await;
    }
}
