//! Puts a worker together, and takes it apart.

use std::sync::{Arc, Weak};
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::props::Properties;
use kt_formats::boxed;
use kt_records::storage::Topic;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tracing::Dispatch;

use crate::group::Group;
use crate::herder::Herder;
use crate::rest::{self, Access, Api, Listener, Loggers};
use crate::settings::{Cluster, Home, Settings};
use crate::stalls::{Owner, Stalls, WatchedClient};
use crate::storage::configs::Configs;
use crate::storage::log::Log;
use crate::storage::offsets::Store;
use crate::storage::status::Statuses;
use crate::{Mode, Shared, log, output, plugin_path};

type Result<T = ()> = std::result::Result<T, ApiError>;

/// How long a worker waits for its cluster before it says so.
const NOTICE: Duration = Duration::from_secs(2);
/// How long a worker that stops tries to write the last states, and then to leave its group.
const FAREWELL: Duration = Duration::from_secs(2);

/// The worker's own runtime, which lasts as long as the thread of any task.
#[derive(Debug)]
pub(crate) struct Runtime {
    handle: Handle,
    threads: Option<tokio::runtime::Runtime>,
    /// What all threads of the worker log to.
    pub log: Dispatch,
}

impl Runtime {
    fn new(log: Dispatch) -> Result<Self> {
        let (mut builder, shared) = (tokio::runtime::Builder::new_multi_thread(), log.clone());
        builder.on_thread_start(move || std::mem::forget(tracing::dispatcher::set_default(&shared)));
        let built = builder.worker_threads(2).thread_name("kt-connect").enable_all().build();
        let runtime = built.map_err(|e| ApiError::kafka(format!("cannot start the worker's threads: {e}")))?;
        Ok(Self {
            handle: runtime.handle().clone(),
            threads: Some(runtime),
            log,
        })
    }

    pub fn handle(&self) -> &Handle {
        &self.handle
    }
}

impl Drop for Runtime {
    fn drop(&mut self) {
        if let Some(runtime) = self.threads.take() {
            runtime.shutdown_background();
        }
    }
}

/// A worker that serves on threads of its own. Dropping it ends it without waiting for its tasks.
#[derive(Debug)]
pub struct Worker {
    runtime: Arc<Runtime>,
    url: String,
    bound_urls: Vec<String>,
    api: Arc<Api>,
    stop: oneshot::Sender<()>,
    ended: JoinHandle<Result>,
}

fn broken(e: tokio::task::JoinError) -> ApiError {
    ApiError::kafka(format!("the worker failed: {e}"))
}

impl Worker {
    /// Starts a worker with Kafka's worker properties. Its REST API answers once this returns.
    ///
    /// # Errors
    /// A property is wrong, the port is taken, the cluster does not answer, or the group has other members.
    #[boxed]
    pub async fn start(props: &Properties, mode: Mode, access: Access) -> Result<Self> {
        let settings = Settings::new(props, mode)?;
        let loggers = Arc::<Loggers>::default();
        let runtime = Arc::new(Runtime::new(log::filtered(loggers.clone()))?);
        let (stop, stopped) = oneshot::channel();
        let opened = runtime
            .handle()
            .spawn(Parts::open(settings, access, loggers, Arc::downgrade(&runtime)));
        let parts = opened.await.map_err(broken)??;
        Ok(Self {
            url: parts.listeners[0].url.clone(),
            bound_urls: parts
                .listeners
                .iter()
                .map(|listener| listener.bound_url.clone())
                .collect(),
            api: parts.api.clone(),
            stop,
            ended: runtime.handle().spawn(parts.serve(stopped)),
            runtime,
        })
    }

    /// Where its REST API answers, such as `http://127.0.0.1:8083`.
    pub fn url(&self) -> &str {
        &self.url
    }

    /// The addresses that it listens on, such as `http://0.0.0.0:8083`.
    pub fn bound_urls(&self) -> &[String] {
        &self.bound_urls
    }

    /// Creates a connector from the text of a file: properties, or JSON as `POST /connectors` or
    /// `PUT /connectors/NAME/config` take it. `props` is that text as properties.
    ///
    /// # Errors
    /// The config is invalid, or the connector exists.
    #[boxed]
    pub async fn create_connector(&self, text: String, props: Properties) -> Result {
        let api = self.api.clone();
        let created = self
            .runtime
            .handle()
            .spawn(async move { api.create_from_file(&text, &props).await });
        created
            .await
            .map_err(broken)?
            .map_err(|refused| ApiError::config(refused.message.unwrap_or_default()))
    }

    /// Serves until `stop`. Then lets the tasks store their offsets, and leaves the group.
    ///
    /// # Errors
    /// The worker has lost its group, and has stopped early.
    pub async fn run_until(mut self, stop: impl Future<Output = ()>) -> Result {
        tokio::select! {
            end = &mut self.ended => return end.map_err(broken)?,
            () = stop => drop(self.stop),
        }
        self.ended.await.map_err(broken)?
    }

    /// [`Self::run_until`] now.
    ///
    /// # Errors
    /// The worker had lost its group.
    #[boxed]
    pub async fn stop(self) -> Result {
        self.run_until(async {}).await
    }
}

struct Parts {
    listeners: Vec<Listener>,
    api: Arc<Api>,
    /// What a distributed worker has: its group, and the status topic.
    membership: Option<(Group, Log)>,
    watched: WatchedClient,
}

/// Waits for the cluster as long as a call may take, and says so.
async fn cluster_id(admin: &Admin, servers: &str) -> Result<Option<String>> {
    let mut asking = std::pin::pin!(admin.cluster());
    let view = match tokio::time::timeout(NOTICE, &mut asking).await {
        Ok(view) => view,
        Err(_) => {
            tracing::warn!(
                "{servers} does not respond; waiting up to {} s",
                admin.timeout().as_secs()
            );
            asking.await
        }
    };
    let unreached = |e: ApiError| e.about(format_args!("cannot reach bootstrap.servers {servers}"));
    Ok(view.map_err(unreached)?.cluster_id.clone())
}

/// The topics of configs, offsets and status.
async fn open_topics(cluster: &Cluster, admin: &Admin, client: &Properties) -> Result<(Log, Log, Log)> {
    let open = |topic: &'_ Topic| {
        let topic = topic.clone();
        async move { Log::open(&topic, admin, client.clone(), client.clone()).await }
    };
    let logs = tokio::try_join!(open(&cluster.configs), open(&cluster.offsets), open(&cluster.status))?;
    match logs.0.partitions() {
        1 => Ok(logs),
        count => Err(ApiError::config(format!(
            "topic {} has {count} partitions, but config.storage.topic must have one to keep changes in order",
            cluster.configs.name
        ))),
    }
}

impl Parts {
    async fn open(
        mut settings: Settings,
        access: Access,
        loggers: Arc<Loggers>,
        runtime: Weak<Runtime>,
    ) -> Result<Self> {
        let listeners = Listener::bind_all(&settings.props, access).await?;
        if listeners.iter().any(|listener| listener.is_general && listener.is_open) {
            settings.offers_files = plugin_path::has_file_connectors(&settings.props);
        }

        let worker_id = listeners[0].worker_id.clone();
        let mut client = settings.own_client();
        let watched = WatchedClient::new(Owner::Worker, "admin", &mut client, false);
        let admin = output::connect(&client).await?;
        let cluster_id = cluster_id(&admin, &settings.props["bootstrap.servers"]).await?;
        let mut configs = Configs::default();
        let (statuses, offsets, config_log, membership) = match &settings.home {
            Home::File(path) => (
                Statuses::new(worker_id, None),
                Store::in_file(path.clone())?,
                None,
                None,
            ),
            Home::Cluster(cluster) => {
                let join = Group::join(&admin, &cluster.group, cluster.session_timeout);
                let (group, logs) = tokio::join!(join, open_topics(cluster, &admin, &client));
                let mut group = group?;
                let statuses = Statuses::new(worker_id, Some(group.generation));
                let read = async {
                    let (mut config_log, offset_log, mut status_log) = logs?;
                    if cluster.writes_configs_in_transactions {
                        config_log.fence(format!("connect-cluster-{}", cluster.group)).await?;
                    }
                    tokio::try_join!(
                        config_log.catch_up(|key, value| configs.apply(key, value)),
                        status_log.catch_up(|key, value| statuses.apply(key, value)),
                    )?;
                    Ok((config_log, offset_log, status_log))
                };
                let read = tokio::select! {
                    read = read => read,
                    lost = group.hold() => Err(lost),
                };
                match read {
                    Ok((config_log, offset_log, status_log)) => (
                        statuses,
                        Store::in_topic(offset_log),
                        Some(config_log),
                        Some((group, status_log)),
                    ),
                    Err(e) => {
                        let _ = tokio::time::timeout(FAREWELL, group.leave()).await;
                        return Err(e);
                    }
                }
            }
        };
        let shared = Shared {
            settings,
            statuses: Arc::new(statuses),
            offsets: Arc::new(offsets),
            stalls: Stalls::default(),
            runtime,
        };
        let herder = Herder::start(Arc::new(shared), configs, config_log).await;
        Ok(Self {
            listeners,
            api: Arc::new(Api::new(herder, cluster_id, loggers)),
            membership,
            watched,
        })
    }

    async fn serve(self, stopped: oneshot::Receiver<()>) -> Result {
        let herder = &self.api.herder;
        let requests = async {
            rest::serve(self.listeners, &self.api, async { drop(stopped.await) }).await;
            herder.stop().await;
        };
        let work = async {
            tokio::select! {
                () = requests => {}
                never = herder.follow_scouts() => match never {},
                never = self.watched.run(&herder.shared.stalls) => match never {},
            }
        };
        let Some((mut group, mut status_log)) = self.membership else {
            work.await;
            return Ok(());
        };
        let statuses = &herder.shared.statuses;
        tokio::select! {
            () = work => {}
            () = statuses.follow(&mut status_log) => {}
            lost = group.hold() => {
                // The status topic belongs to the next worker now.
                herder.stop().await;
                return Err(lost);
            }
        }
        let _ = tokio::time::timeout(FAREWELL, statuses.flush(&mut status_log)).await;
        let _ = tokio::time::timeout(FAREWELL, group.leave()).await;
        Ok(())
    }
}
