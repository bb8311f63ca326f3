//! The consumer's background thread. It runs the fetches while the caller processes records, and refreshes the topics'
//! metadata periodically. So the catalog stays up to date even if the caller does not poll, as with a paused connector.
//!
//! The `Catalog` holds what the consumer knows about its topics: their ids, partition counts and leaders. A refresh
//! that finds a difference, such as a new partition, sends the consumer a [`Message`]. The consumer either names its
//! topics, or has a *pattern*: a regular expression that selects them.
//!
//! [`Background`] owns the thread. [`Shared`] has the state that its tasks use, and the refresh logic.

use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use kt_formats::TopicPartition;
use kt_formats::wire::messages::MetadataResponse;
use parking_lot::{Mutex, MutexGuard};
use tokio::runtime::Handle;
use tokio::sync::{OnceCell, mpsc};

use super::catalog::{Catalog, Change, KnownTopic};
use super::fetch::{FetchStatistics, Fetched};
use super::settings::Settings;
use super::topics::{self, Pattern};
use crate::admin::Admin;
use crate::error::ApiError;
use crate::net::backoff::Backoff;
use crate::net::metadata::{Answer, Metadata, Topic, TopicScope};
use crate::net::router::{Target, Verdict};
use crate::net::thread::{RuntimeThread, Task};

/// How often the known leaders are compared with the metadata of a second broker.
const COMPARISON_INTERVAL: Duration = Duration::from_secs(5);
/// The second broker may be down, and must not delay the regular refreshes for long.
const COMPARISON_TIMEOUT: Duration = Duration::from_secs(2);

/// What the thread sends to the consumer. One channel carries all messages, so they keep their order.
#[derive(Debug)]
pub(super) enum Message {
    /// A fetch result, with the id of its [`super::fetch::Reading`]. The consumer may have replaced that reading since.
    Read(u64, Result<Fetched, ApiError>),
    /// The reading has given up these partitions, because no fetch has succeeded within [`Shared::stall_limit`].
    Stalled {
        reading_id: u64,
        partitions: Vec<TopicPartition>,
        why: String,
    },
    Changed(Change),
    /// The topics that match the pattern cannot be listed. The refresh loop has ended.
    Failed(ApiError),
}

/// Called with the topics that match the pattern whenever they change. A group member subscribes to them.
pub(super) type Subscriber = Box<dyn Fn(&[Arc<str>]) -> Result<(), ApiError> + Send + Sync>;

/// What the tasks of the thread share with each other, with the consumer, and with its group member.
pub(crate) struct Shared {
    pub(super) settings: Settings,
    pub(super) statistics: Mutex<FetchStatistics>,
    /// How long the fetches of a partition may fail. The rest of a range is then a gap, and any other consumer returns an
    /// error. `None` retries them for ever.
    pub(super) stall_limit: Mutex<Option<Duration>>,
    pub(super) runtime: Handle,
    pub(super) subscriber: OnceLock<Subscriber>,
    pattern: Option<Pattern>,
    /// The topics that were last passed to the subscriber.
    subscribed: Mutex<Vec<Arc<str>>>,
    admin: OnceCell<Admin>,
    catalog: Mutex<Catalog>,
    sender: mpsc::UnboundedSender<Message>,
}

impl std::fmt::Debug for Shared {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Shared").finish_non_exhaustive()
    }
}

/// The thread ends when this is dropped.
#[derive(Debug)]
pub(super) struct Background {
    pub shared: Arc<Shared>,
    pub messages: mpsc::UnboundedReceiver<Message>,
    _thread: RuntimeThread,
}

impl Background {
    pub fn start(mut settings: Settings, catalog: Catalog, pattern: Option<Pattern>) -> Result<Self, ApiError> {
        let thread = RuntimeThread::start("kt-fetch")?;
        let (sender, messages) = mpsc::unbounded_channel();
        settings.connect = settings.connect.inside_client();
        let stall_limit = settings.connect.props.observer().wait_limit();
        let shared = Arc::new(Shared {
            settings,
            statistics: Mutex::default(),
            stall_limit: Mutex::new(stall_limit),
            runtime: thread.handle.clone(),
            subscriber: OnceLock::new(),
            pattern,
            subscribed: Mutex::default(),
            admin: OnceCell::new(),
            catalog: Mutex::new(catalog),
            sender,
        });

        Ok(Self {
            shared,
            messages,
            _thread: thread,
        })
    }

    /// Refreshes the topics' metadata periodically, until the task is dropped.
    pub fn spawn_refresh_loop(&self, immediately: bool) -> Task<()> {
        let shared = self.shared.clone();

        Task(self.shared.runtime.spawn(async move {
            if !immediately {
                tokio::time::sleep(shared.shortest_refresh_interval()).await;
            }
            shared.refresh_loop().await;
        }))
    }
}

impl Shared {
    pub(super) async fn admin(&self) -> Result<&Admin, ApiError> {
        let connect = async || Admin::connect(&self.settings.connect).await.map(Admin::read_only);
        self.admin.get_or_try_init(connect).await
    }

    pub(super) fn use_admin(&self, admin: &Admin) {
        // This fails only if a lookup has already created an admin client, which works just as well.
        let _ = self.admin.set(admin.clone().read_only());
    }

    pub fn catalog(&self) -> MutexGuard<'_, Catalog> {
        self.catalog.lock()
    }

    pub(super) fn send(&self, message: Message) {
        // Fails only if the consumer is being dropped.
        let _ = self.sender.send(message);
    }

    /// The interval grows with the number of partitions. This one applies when no response has told that number.
    fn shortest_refresh_interval(&self) -> Duration {
        let partitions = 0;
        self.settings.refresh_interval(partitions)
    }

    async fn refresh_loop(&self) {
        let mut backoff = Backoff::of_effective(&self.settings.connect.props);
        let mut compared_at = Instant::now();

        loop {
            match self.refresh_topics().await {
                Ok(partitions) => {
                    backoff.reset();
                    // The timer starts here, so the comparison does not add to the interval.
                    let pause = tokio::time::sleep(self.settings.refresh_interval(partitions));

                    if compared_at.elapsed() >= COMPARISON_INTERVAL {
                        compared_at = Instant::now();
                        self.switch_broker_if_stale().await;
                    }
                    pause.await;
                }
                Err(e) if e.is_retriable() => backoff.wait_after(&e).await,
                // With a pattern, the consumer may have no topic to fetch, so nothing else would report the error.
                Err(e) if self.pattern.is_some() => return self.send(Message::Failed(e)),
                // For named topics, the fetches run into the same error and report it.
                Err(_) => tokio::time::sleep(self.shortest_refresh_interval()).await,
            }
        }
    }

    /// Switches to another broker's metadata if that has newer leaders. A deposed leader may not know that it was
    /// replaced. If it also serves the metadata, its partition would otherwise just seem to have no new records.
    ///
    /// A failure is ignored, because the comparison is repeated.
    async fn switch_broker_if_stale(&self) {
        let Some(admin) = self.admin.get() else { return };
        let admin = admin.with_timeout(COMPARISON_TIMEOUT).once();
        let Some(other_broker) = admin.router.other_broker() else {
            return;
        };

        let names = self.catalog().names();
        let make_request = |version| TopicScope::Named(&names).request(version);
        let response = admin
            .request("metadata", Target::Node(other_broker), make_request, |_| Verdict::Done)
            .await;

        if let Ok(response) = response
            && self.has_newer_leader(&response)
        {
            admin.router.switch_broker();
        }
    }

    /// Whether the response has a higher leader epoch than the catalog for any partition.
    fn has_newer_leader(&self, response: &MetadataResponse) -> bool {
        let catalog = self.catalog();

        for topic in &response.topics {
            let Some(name) = &topic.name else { return false };
            let name: Arc<str> = name.as_str().into();

            for partition in &topic.partitions {
                let known_leader = catalog.leader(&TopicPartition::new(name.clone(), partition.partition_index));
                if known_leader.is_some_and(|leader| leader.epoch < partition.leader_epoch) {
                    return true;
                }
            }
        }
        false
    }

    /// Refreshes the metadata of all tracked topics. Returns how many partitions the response had.
    pub(super) async fn refresh_topics(&self) -> Result<usize, ApiError> {
        let metadata = match &self.pattern {
            Some(pattern) => self.refresh_matching(pattern).await?,
            None => {
                let names = self.catalog().names();
                self.refresh_named(&names).await?
            }
        };
        let partition_counts = metadata.topics.values().map(|state| match state {
            Answer::Exists(topic) => topic.leaders.len(),
            _ => 0,
        });
        Ok(partition_counts.sum())
    }

    /// Requests the metadata of these topics, and updates the catalog with it.
    pub(super) async fn refresh_named(&self, names: &[Arc<str>]) -> Result<Metadata, ApiError> {
        if names.is_empty() {
            return Ok(Metadata::default());
        }
        let metadata = Metadata::fetch(self.admin().await?, TopicScope::Named(names)).await?;
        let mut catalog = self.catalog();
        for (name, state) in &metadata.topics {
            self.update_catalog(&mut catalog, name, state);
        }
        Ok(metadata)
    }

    /// Like [`Shared::refresh_named`], but blocks the calling thread. After `limit`, the catalog is left as it is.
    #[cfg(feature = "librdkafka")]
    pub fn refresh_blocking(self: &Arc<Self>, names: Vec<Arc<str>>, limit: Duration) {
        let shared = self.clone();
        let (done_sender, done_receiver) = std::sync::mpsc::channel::<()>();
        let _task = Task(self.runtime.spawn(async move {
            let _ = shared.refresh_named(&names).await;
            drop(done_sender);
        }));
        // Nothing is sent on the channel. The wait ends when the task drops the sender.
        let _ = done_receiver.recv_timeout(limit);
    }

    /// Requests the metadata of all topics, and updates the catalog with those that are tracked or match the pattern.
    async fn refresh_matching(&self, pattern: &Pattern) -> Result<Metadata, ApiError> {
        // The names are read before the request. A topic that is added to the catalog while the request is in flight
        // may be too new for the response, and must not count as missing.
        let tracked = self.catalog().names();
        let metadata = Metadata::fetch(self.admin().await?, TopicScope::All).await?;

        let with_internal = topics::includes_internal(&self.settings.connect.props);
        let mut updates = Vec::new();
        for (name, state) in &metadata.topics {
            let is_excluded = matches!(state, Answer::Exists(topic) if topic.is_internal && !with_internal);
            let is_tracked = tracked.binary_search(name).is_ok();
            if is_tracked || (!is_excluded && pattern.matches(name)?) {
                updates.push((name, state));
            }
        }

        let missing = tracked.iter().filter(|name| !metadata.topics.contains_key(*name));
        updates.extend(missing.map(|name| (name, &Answer::Absent)));

        let mut catalog = self.catalog();
        for (name, state) in updates {
            self.update_catalog(&mut catalog, name, state);
        }
        catalog.note_pattern_listed();
        let names = catalog.names();
        drop(catalog);

        self.notify_subscriber(names)?;
        Ok(metadata)
    }

    /// Passes the matching topics to the group member, if they have changed.
    fn notify_subscriber(&self, names: Vec<Arc<str>>) -> Result<(), ApiError> {
        let mut subscribed = self.subscribed.lock();
        if let Some(subscriber) = self.subscriber.get()
            && *subscribed != names
        {
            subscriber(&names)?;
            *subscribed = names;
        }
        Ok(())
    }

    /// Sends any change to the consumer while the catalog is still locked, so that changes arrive in order.
    fn update_catalog(&self, catalog: &mut Catalog, name: &Arc<str>, state: &Answer) {
        let change = match state {
            Answer::Exists(topic) => {
                let change = catalog.note_present(&known_topic(name, topic), Instant::now());
                catalog.note_leaders(name, topic);
                change
            }
            Answer::Absent => catalog.note_missing(name, Instant::now()),
            Answer::Pending | Answer::Refused(_) => None,
        };
        if let Some(change) = change {
            self.send(Message::Changed(change));
        }
    }

    /// Reports that a topic without an id was deleted and created again. Only its records can show that, so the
    /// fetch tasks call this.
    pub(super) fn note_recreated(&self, name: &Arc<str>, topic: &Topic) {
        let mut catalog = self.catalog();
        let change = catalog.note_recreated(&known_topic(name, topic), Instant::now());
        self.send(Message::Changed(change));
    }
}

fn known_topic(name: &Arc<str>, topic: &Topic) -> KnownTopic {
    KnownTopic {
        name: name.clone(),
        id: topic.id,
        partitions: topic.partitions(),
    }
}
