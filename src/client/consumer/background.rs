//! A consumer's thread. It fetches while the caller is busy, and keeps the catalog up to date even if the caller
//! asks for nothing, as a paused connector does.

use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use kt_formats::TopicPartition;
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

/// How often a second broker is asked for the leaders.
const COMPARISON_INTERVAL: Duration = Duration::from_secs(5);
/// That broker may be down, and must not hold up the regular lookups.
const COMPARISON_TIMEOUT: Duration = Duration::from_secs(2);

/// What the thread has for the consumer, in the order in which it happened.
#[derive(Debug)]
pub(super) enum Message {
    /// With the number of the [`super::fetch::Reading`], which may have been replaced since.
    Read(u64, Result<Fetched, ApiError>),
    Changed(Change),
    /// The topics of the pattern cannot be found.
    Failed(ApiError),
}

/// Gets the topics that match the pattern, whenever they change.
pub(super) type Subscriber = Box<dyn Fn(&[Arc<str>]) -> Result<(), ApiError> + Send + Sync>;

/// What the tasks of the thread share with each other, with the consumer, and with its group member.
pub(crate) struct Shared {
    pub(super) settings: Settings,
    pub(super) statistics: Mutex<FetchStatistics>,
    pub(super) runtime: Handle,
    pub(super) subscriber: OnceLock<Subscriber>,
    pattern: Option<Pattern>,
    /// What the subscriber has got last.
    subscribed: Mutex<Vec<Arc<str>>>,
    admin: OnceCell<Admin>,
    catalog: Mutex<Catalog>,
    out: mpsc::UnboundedSender<Message>,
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
        let (out, messages) = mpsc::unbounded_channel();
        settings.connect = settings.connect.inside_client();
        let shared = Arc::new(Shared {
            settings,
            statistics: Mutex::default(),
            runtime: thread.handle.clone(),
            subscriber: OnceLock::new(),
            pattern,
            subscribed: Mutex::default(),
            admin: OnceCell::new(),
            catalog: Mutex::new(catalog),
            out,
        });

        Ok(Self {
            shared,
            messages,
            _thread: thread,
        })
    }

    /// Looks at the topics again and again: the first time at once, or after an interval.
    pub fn watch(&self, at_once: bool) -> Task<()> {
        let shared = self.shared.clone();
        Task(self.shared.runtime.spawn(async move {
            if !at_once {
                tokio::time::sleep(shared.settings.look_interval(0)).await;
            }
            shared.watch().await;
        }))
    }
}

impl Shared {
    pub(super) async fn admin(&self) -> Result<&Admin, ApiError> {
        let connect = async || Admin::connect(&self.settings.connect).await.map(Admin::read_only);
        self.admin.get_or_try_init(connect).await
    }

    pub(super) fn use_admin(&self, admin: &Admin) {
        // Fails only if a lookup has already connected another, which works as well.
        let _ = self.admin.set(admin.clone().read_only());
    }

    pub fn catalog(&self) -> MutexGuard<'_, Catalog> {
        self.catalog.lock()
    }

    pub(super) fn send(&self, message: Message) {
        // Fails only if the consumer is being dropped.
        let _ = self.out.send(message);
    }

    async fn watch(&self) {
        let mut backoff = Backoff::of_effective(&self.settings.connect.props);
        let mut compared_at = Instant::now();

        loop {
            match self.look().await {
                Ok(partitions) => {
                    backoff.reset();
                    let pause = tokio::time::sleep(self.settings.look_interval(partitions));

                    if compared_at.elapsed() >= COMPARISON_INTERVAL {
                        compared_at = Instant::now();
                        self.compare_leaders().await;
                    }
                    pause.await;
                }
                Err(e) if e.is_retriable() => backoff.wait_after(&e).await,
                Err(e) if self.pattern.is_some() => return self.send(Message::Failed(e)),
                // Whoever reads the named topics gets the same error.
                Err(_) => tokio::time::sleep(self.settings.look_interval(0)).await,
            }
        }
    }

    /// Switches to another broker's metadata if that has newer leaders. A deposed leader that also serves the metadata
    /// would otherwise look like a partition without new records.
    async fn compare_leaders(&self) -> Option<()> {
        let admin = self.admin.get()?.with_timeout(COMPARISON_TIMEOUT).once();
        let other = Target::Node(admin.router.other_broker()?);

        let names = self.catalog().names();
        let make = |version| TopicScope::Named(&names).request(version);
        let response = admin.request("metadata", other, make, |_| Verdict::Done).await.ok()?;

        let catalog = self.catalog();
        for topic in &response.topics {
            let name: Arc<str> = topic.name.as_ref()?.as_str().into();
            for partition in &topic.partitions {
                let known = catalog.leader(&TopicPartition::new(name.clone(), partition.partition_index));
                if known.is_some_and(|known| known.epoch < partition.leader_epoch) {
                    admin.router.switch_broker();
                    return Some(());
                }
            }
        }
        None
    }

    /// Brings the catalog up to date. Returns how many partitions the answer had.
    pub(super) async fn look(&self) -> Result<usize, ApiError> {
        let metadata = match &self.pattern {
            Some(pattern) => self.list(pattern).await?,
            None => {
                let names = self.catalog().names();
                self.look_up(&names).await?
            }
        };
        let count = |answer: &Answer| match answer {
            Answer::Exists(topic) => topic.leaders.len(),
            _ => 0,
        };
        Ok(metadata.topics.values().map(count).sum())
    }

    /// Asks about topics, and enters the answers in the catalog.
    pub(super) async fn look_up(&self, names: &[Arc<str>]) -> Result<Metadata, ApiError> {
        if names.is_empty() {
            return Ok(Metadata::default());
        }
        let metadata = Metadata::fetch(self.admin().await?, TopicScope::Named(names)).await?;
        let mut catalog = self.catalog();
        for (name, answer) in &metadata.topics {
            self.enter(&mut catalog, name, answer);
        }
        Ok(metadata)
    }

    /// Like [`Shared::look_up`], for another thread. If the cluster takes too long, the catalog stays as it is.
    #[cfg(feature = "librdkafka")]
    pub fn look_up_blocking(self: &Arc<Self>, names: Vec<Arc<str>>, limit: Duration) {
        let (shared, (done, is_done)) = (self.clone(), std::sync::mpsc::channel::<()>());
        let _task = Task(self.runtime.spawn(async move {
            let _ = shared.look_up(&names).await;
            drop(done);
        }));
        let _ = is_done.recv_timeout(limit);
    }

    async fn list(&self, pattern: &Pattern) -> Result<Metadata, ApiError> {
        // A topic that is entered while the answer is under way is not missing from it.
        let known = self.catalog().names();
        let metadata = Metadata::fetch(self.admin().await?, TopicScope::All).await?;
        let with_internal = topics::includes_internal(&self.settings.connect.props);
        let mut answers = Vec::new();
        for (name, answer) in &metadata.topics {
            let is_excluded = matches!(answer, Answer::Exists(topic) if topic.is_internal && !with_internal);
            if known.binary_search(name).is_ok() || (!is_excluded && pattern.matches(name)?) {
                answers.push((name, answer));
            }
        }
        let missing = known.iter().filter(|name| !metadata.topics.contains_key(*name));
        answers.extend(missing.map(|name| (name, &Answer::Absent)));

        let mut catalog = self.catalog();
        for (name, answer) in answers {
            self.enter(&mut catalog, name, answer);
        }
        catalog.complete();
        let names = catalog.names();
        drop(catalog);
        self.subscribe(names)?;
        Ok(metadata)
    }

    fn subscribe(&self, names: Vec<Arc<str>>) -> Result<(), ApiError> {
        let mut subscribed = self.subscribed.lock();
        if let Some(subscriber) = self.subscriber.get().filter(|_| *subscribed != names) {
            subscriber(&names)?;
            *subscribed = names;
        }
        Ok(())
    }

    /// The catalog stays locked until a change is sent, so that changes arrive in their order.
    fn enter(&self, catalog: &mut Catalog, name: &Arc<str>, answer: &Answer) {
        let change = match answer {
            Answer::Exists(topic) => {
                let change = catalog.found(&known(name, topic), Instant::now());
                catalog.note_leaders(name, topic);
                change
            }
            Answer::Absent => catalog.missed(name, Instant::now()),
            Answer::Pending | Answer::Refused(_) => None,
        };
        if let Some(change) = change {
            self.send(Message::Changed(change));
        }
    }

    /// For a topic without an id whose records have shown that it was created again.
    pub(super) fn note_recreated(&self, name: &Arc<str>, topic: &Topic) {
        let mut catalog = self.catalog();
        let change = catalog.recreated(&known(name, topic), Instant::now());
        self.send(Message::Changed(change));
    }
}

fn known(name: &Arc<str>, topic: &Topic) -> KnownTopic {
    KnownTopic {
        name: name.clone(),
        id: topic.id,
        partitions: topic.partitions(),
    }
}
