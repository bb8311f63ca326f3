//! Keeps the state in `_schemas`, a compacted topic with one partition.
//!
//! - [`reader`] applies the topic's records to the state, which is the only way into it
//! - [`writer`] plans changes, writes them in batches, and answers once the reader has seen them
//! - [`claim`] makes sure that only one registry of a cluster writes
//! - [`setup`] creates the topic, or refuses one that would lose schemas

mod claim;

mod reader;
mod setup;
mod writer;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::{ApiError, ConnectConfig};
use kt_formats::TopicPartition;
use parking_lot::RwLock;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::{AbortHandle, JoinHandle};

pub use claim::Writer;
pub use setup::StartError;

use super::state::{Level, Planned, Refusal, SchemaCache, State};
use writer::Change;

/// The topic's name, which is the same for all registries.
pub const TOPIC: &str = kt_formats::topic_name::SCHEMAS;

/// How long a change may take.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(5);

/// Plans a change. It is called again if another registry wrote in between.
pub type Plan = Box<dyn Fn(&State) -> Result<Planned, Refusal> + Send + Sync>;

fn partition() -> TopicPartition {
    TopicPartition::new(TOPIC, 0)
}

/// What the topic says up to an offset.
#[derive(Debug, Default)]
struct Loaded {
    state: State,
    /// Tells this topic from its copies: the cluster id and the topic id.
    log_id: String,
    /// The offset of the next record.
    end: i64,
    /// The registry that took over last.
    writer: Option<Writer>,
}

/// What the reader shares with the writer and with requests.
struct Shared {
    loaded: RwLock<Loaded>,
    /// Follows `Loaded::end`. -1 until the topic has been read once.
    end: watch::Sender<i64>,
    initial_level: Level,
    cache: Arc<SchemaCache>,
}

impl Shared {
    /// Waits until the records before this offset are part of the state.
    async fn wait_for(&self, end: i64, limit: Duration) -> Result<(), ApiError> {
        let mut reached = self.end.subscribe();
        let reached = tokio::time::timeout(limit, reached.wait_for(|reached| *reached >= end)).await;
        let late = |_| ApiError::timeout(format!("The topic {TOPIC} could not be read in time"));
        reached.map(|_| ()).map_err(late)
    }
}

/// The registry's state, kept in Kafka.
pub struct Store {
    shared: Arc<Shared>,
    changes: mpsc::UnboundedSender<Change>,
    /// Where other registries reach this one.
    url: String,
    tasks: [JoinHandle<()>; 2],
    pub cluster_id: String,
    /// The topic's `max.message.bytes` when the registry started.
    pub max_record_bytes: usize,
}

impl fmt::Debug for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Store").field("url", &self.url).finish_non_exhaustive()
    }
}

impl Drop for Store {
    fn drop(&mut self) {
        self.tasks.iter().for_each(JoinHandle::abort);
    }
}

impl Store {
    /// Reads the topic, and creates it if it does not exist. `url` is where other registries reach this one.
    ///
    /// # Errors
    /// The cluster does not answer, or the topic would lose schemas.
    pub async fn open(connect: &ConnectConfig, url: String, initial_level: Level) -> Result<Self, StartError> {
        let admin = Admin::connect(connect).await?;
        setup::ensure_topic(&admin).await?;
        let cluster_id = admin.cluster().await?.cluster_id.clone().unwrap_or_default();
        let shared = Arc::new(Shared {
            loaded: RwLock::default(),
            end: watch::Sender::new(-1),
            initial_level,
            cache: Arc::default(),
        });
        let reader = tokio::spawn(reader::follow(shared.clone(), connect.clone(), admin.clone()));
        let (changes, waiting) = mpsc::unbounded_channel();
        let writer = writer::Queue::new(shared.clone(), admin.with_timeout(CHANGE_TIMEOUT), url.clone());
        let store = Self {
            shared,
            changes,
            url,
            tasks: [reader, tokio::spawn(writer.run(waiting))],
            cluster_id,
            max_record_bytes: setup::max_record_bytes(&admin).await,
        };
        store.shared.wait_for(0, admin.timeout()).await?;
        Ok(store)
    }

    /// The background tasks, so that they can be ended before the last connection is closed.
    pub fn tasks(&self) -> [AbortHandle; 2] {
        self.tasks.each_ref().map(JoinHandle::abort_handle)
    }

    /// Looks at the state. The reader cannot update it meanwhile, so `look` must be quick.
    pub fn read<T>(&self, look: impl FnOnce(&State) -> T) -> T {
        look(&self.shared.loaded.read().state)
    }

    /// The offset up to which the state includes the topic.
    pub fn end(&self) -> i64 {
        self.shared.loaded.read().end
    }

    /// The same for all registries that share a topic, and different for those that use a copy of it.
    pub fn log_id(&self) -> String {
        self.shared.loaded.read().log_id.clone()
    }

    /// Follows [`Self::end`].
    pub fn watch_end(&self) -> watch::Receiver<i64> {
        self.shared.end.subscribe()
    }

    /// Waits until the state includes the topic up to an offset, but no longer than a change may take.
    pub async fn wait_until_read(&self, end: i64) {
        // After a timeout, clients may see an older state for a moment.
        let _ = self.shared.wait_for(end, CHANGE_TIMEOUT).await;
    }

    pub fn cache(&self) -> &SchemaCache {
        &self.shared.cache
    }

    /// The other registry that writes, if there is one.
    pub fn other_writer(&self) -> Option<Writer> {
        let loaded = self.shared.loaded.read();
        // An earlier process may have had the same address.
        loaded.writer.clone().filter(|writer| writer.url != self.url)
    }

    /// Writes a change, and returns its answer once it is durable and part of the state.
    ///
    /// # Errors
    /// The plan refuses, or Kafka does not answer.
    pub async fn change(&self, plan: Plan) -> Result<serde_json::Value, Refusal> {
        let (answer, answered) = oneshot::channel();
        // Fails only if the queue has ended, and then drops `answer`.
        let _ = self.changes.send(Change { plan, answer });
        match tokio::time::timeout(CHANGE_TIMEOUT, answered).await {
            Ok(Ok(answer)) => answer,
            Ok(Err(_)) => Err(Refusal::store("The registry is shutting down")),
            Err(_) => Err(Refusal::new(50002, "Kafka did not store the change in time")),
        }
    }
}
