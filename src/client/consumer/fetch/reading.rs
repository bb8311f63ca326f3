//! The consumer's routing task, which sends each partition to the task that fetches from its broker.
//!
//! The consumer starts a [`Reading`] for a set of start positions, and replaces it when those change. The reading has a
//! [`Cursor`] for each partition: its fetch state, mainly the next offset. Cursors move in a circle:
//!
//! 1. The routing task ([`route_cursors`]) looks up the leaders, and sends each cursor to a [`BrokerFetcher`].
//! 2. The fetcher fetches, and passes the records to the consumer through [`Context::deliver`].
//! 3. When the fetcher cannot continue, for example after a leader change, it hands the cursor back through
//!    [`Context::retry_later`]. The cursor is routed again after a back-off.
//!
//! The *catalog* holds the consumer's knowledge of its topics, including their current *incarnation*: a number that
//! changes when a topic is deleted and created again. The *diagnostics* warn the user about long waits.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use tokio::sync::{Semaphore, mpsc};
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::cursor::{Cursor, LogIdentity, Reset};
use super::data::Fetched;
use super::position::Start;
use super::source::BrokerFetcher;
use crate::admin::Admin;
use crate::consumer::background::{Message, Shared};
use crate::consumer::ledger::Position;
use crate::consumer::settings::Policy;
use crate::diagnostics::dependencies::{self, Need};
use crate::diagnostics::pending_calls::Wait;
use crate::error::ApiError;
use crate::net::metadata::{Answer, Metadata, is_other_topic};
use crate::net::thread::Task;
use crate::offset_reset::OffsetReset;

/// The fetches from one set of start positions. They run until this is dropped, or until one fails fatally.
#[derive(Debug)]
pub(in crate::consumer) struct Reading {
    _task: Task<()>,
}

/// Cursors that wait for a back-off to end before their leaders are looked up.
struct PendingLookup {
    not_before: Instant,
    cursors: Vec<Cursor>,
}

/// What the tasks of a [`Reading`] share.
pub(super) struct Context {
    pub shared: Arc<Shared>,
    pub admin: Admin,
    /// How many brokers have a fetcher.
    pub broker_count: AtomicUsize,
    reading_id: u64,
    /// Returns cursors to the routing task.
    retry_sender: mpsc::UnboundedSender<PendingLookup>,
    /// Limits the records that are fetched but not yet processed. Each permit is one KiB of free space.
    buffer: Arc<Semaphore>,
    buffer_kib: u32,
}

/// Where a cursor goes after a metadata lookup.
enum Route {
    Broker(i32),
    /// The partition is unknown or has no leader.
    Waiting,
    /// The topic was deleted or created again. The cursor is dropped, and the consumer has been notified.
    Outdated,
}

impl Reading {
    /// Starts fetching. Every message to the consumer carries `reading_id`.
    pub fn start(shared: Arc<Shared>, reading_id: u64, positions: &BTreeMap<TopicPartition, Position>) -> Self {
        let runtime = shared.runtime.clone();
        let positions = positions.clone();

        let task = runtime.spawn(async move {
            let registration = async {
                register_with_diagnostics(&shared, &positions).await;
                Ok(())
            };

            if let Err(e) = tokio::try_join!(registration, route_cursors(&shared, reading_id, positions.clone())) {
                shared.send(Message::Read(reading_id, Err(e)));
            }
        });
        Self { _task: Task(task) }
    }
}

/// Registers the partitions with the diagnostics, which warn the user about partitions that are unavailable.
///
/// The diagnostics open new connections and keep checking until the command ends. If every partition has an end offset,
/// the reading often finishes before that would help, so the partitions are registered only after a delay.
async fn register_with_diagnostics(shared: &Shared, positions: &BTreeMap<TopicPartition, Position>) {
    let observer = shared.settings.connect.props.observer();

    let all_have_ends = positions.values().all(|position| position.end.is_some());
    if all_have_ends {
        tokio::time::sleep(dependencies::DELAY + observer.time_to_connect()).await;
    }

    let needs = positions.keys().cloned().map(Need::Partition);
    observer.need(needs);
}

/// The routing task. It only ends with an error.
async fn route_cursors(
    shared: &Arc<Shared>,
    reading_id: u64,
    positions: BTreeMap<TopicPartition, Position>,
) -> Result<(), ApiError> {
    let admin = shared.admin().await?.clone();
    let new_cursor = |(partition, position)| Cursor::new(partition, position, admin.backoff());
    let mut pending = vec![PendingLookup {
        not_before: Instant::now(),
        cursors: positions.into_iter().map(new_cursor).collect(),
    }];

    let (retry_sender, mut retries) = mpsc::unbounded_channel();
    let context = Arc::new(Context::new(shared.clone(), admin, reading_id, retry_sender));

    let mut fetchers = JoinSet::new();
    // The channel to each broker's fetcher, by broker id.
    let mut inboxes = HashMap::new();
    // Only the first lookup may use cached metadata. Later lookups are retries, which need fresh leaders.
    let mut may_use_cache = true;

    loop {
        let now = Instant::now();
        let ready_lookups = pending.extract_if(.., |lookup| lookup.not_before <= now);
        let ready_cursors: Vec<_> = ready_lookups.flat_map(|lookup| lookup.cursors).collect();

        let by_broker = context.group_by_broker(ready_cursors, may_use_cache).await?;
        may_use_cache = false;

        for (broker, cursors) in by_broker {
            let inbox = inboxes.entry(broker).or_insert_with(|| {
                let (inbox, assigned) = mpsc::unbounded_channel();
                fetchers.spawn(BrokerFetcher::run(context.clone(), broker, assigned));
                inbox
            });
            // This fails only if the fetcher has failed, which ends the reading.
            let _ = inbox.send(cursors);
        }
        context.broker_count.store(inboxes.len(), Ordering::Relaxed);

        // Sleep until a fetcher hands cursors back, a back-off ends, or a fetcher fails.
        let next_lookup_at = pending.iter().map(|lookup| lookup.not_before).min();
        tokio::select! {
            Some(lookup) = retries.recv() => pending.push(lookup),
            () = tokio::time::sleep_until(next_lookup_at.unwrap_or(now)), if next_lookup_at.is_some() => {}
            Some(ended) = fetchers.join_next() => {
                ended.map_err(|e| ApiError::kafka(format!("A fetch task ended unexpectedly: {e}")))??;
            }
        }
    }
}

impl Context {
    fn new(
        shared: Arc<Shared>,
        admin: Admin,
        reading_id: u64,
        retry_sender: mpsc::UnboundedSender<PendingLookup>,
    ) -> Self {
        // A huge buffer falls back to a size within the semaphore's limit, which is `usize::MAX >> 3` permits.
        let buffer_kib = u32::try_from(shared.settings.fetch.buffer_bytes / 1024).unwrap_or(u32::MAX >> 4);
        let buffer_kib = buffer_kib.max(1);

        Self {
            shared,
            admin,
            broker_count: AtomicUsize::new(1),
            reading_id,
            retry_sender,
            buffer: Arc::new(Semaphore::new(buffer_kib as usize)),
            buffer_kib,
        }
    }

    /// Groups cursors by the broker to fetch from. Cursors without such a broker are queued for another lookup.
    async fn group_by_broker(
        &self,
        cursors: Vec<Cursor>,
        may_use_cache: bool,
    ) -> Result<HashMap<i32, Vec<Cursor>>, ApiError> {
        let names: BTreeSet<_> = cursors.iter().map(|cursor| cursor.partition.topic.clone()).collect();
        let names: Vec<_> = names.into_iter().collect();

        // If a partition that was readable keeps failing, the broker that serves the metadata may be out of date.
        let keeps_failing = |cursor: &Cursor| cursor.is_noted_in_catalog && cursor.backoff.is_persistent();
        if cursors.iter().any(keeps_failing) {
            self.admin.router.switch_broker();
        }

        let started = std::time::Instant::now();
        let mut cause = ErrorCode::LEADER_NOT_AVAILABLE.into();
        let metadata = if may_use_cache && let Some(cached) = self.cached_metadata(&names, &cursors) {
            cached
        } else {
            match self.shared.refresh_named(&names).await {
                // Like Java's consumer, keep trying an unreachable cluster.
                Err(e) if e.is_retriable() => {
                    cause = e;
                    Metadata::default()
                }
                result => result?,
            }
        };

        let mut brokers: HashMap<i32, Vec<Cursor>> = HashMap::new();
        let mut waiting = Vec::new();
        for mut cursor in cursors {
            match self.route(&mut cursor, &metadata)? {
                Route::Broker(broker) => brokers.entry(broker).or_default().push(cursor),
                Route::Waiting => {
                    // Stop warning about the last failed fetch. The diagnostics report the missing leader instead.
                    cursor.failure_warning = None;
                    cursor.note_failure(started, Some(&cause));
                    waiting.push(cursor);
                }
                Route::Outdated => {}
            }
        }
        self.retry_later(waiting, None);
        Ok(brokers)
    }

    /// Returns the cached metadata if its topic ids match the catalog's. Otherwise it could predate a topic's
    /// recreation.
    fn cached_metadata(&self, names: &[Arc<str>], cursors: &[Cursor]) -> Option<Metadata> {
        let metadata = Metadata::cached(&self.admin, names)?;
        let catalog = self.shared.catalog();

        let has_current_id = |cursor: &Cursor| match metadata.topics.get(&cursor.partition.topic) {
            Some(Answer::Exists(topic)) => {
                !topic.id.is_nil() && catalog.id(&cursor.partition.topic, cursor.incarnation) == Some(topic.id)
            }
            _ => false,
        };
        cursors.iter().all(has_current_id).then_some(metadata)
    }

    /// Chooses the broker for a cursor, and updates the cursor's topic id and leader epoch from the metadata. If the
    /// fetcher has found that the log was replaced, this also resets the cursor, or reports the topic as recreated.
    fn route(&self, cursor: &mut Cursor, metadata: &Metadata) -> Result<Route, ApiError> {
        let name = &cursor.partition.topic.clone();
        let Some(topic_id) = self.shared.catalog().id(name, cursor.incarnation) else {
            return Ok(Route::Outdated);
        };
        let topic = match metadata.topics.get(name) {
            Some(Answer::Exists(topic)) if !is_other_topic(topic.id, topic_id) => topic,
            Some(Answer::Refused(e)) => return Err(e.clone()),
            // The metadata lacks the topic, or has a topic of that name with another id.
            _ => return Ok(Route::Waiting),
        };

        // The fetcher has found that the log no longer has a record that was read from it earlier.
        if let LogIdentity::Replaced { has_later_leader } = cursor.log_identity {
            // Without a new leader, the log cannot have been truncated. So the topic was created again, which the
            // metadata does not show if there are no topic ids.
            let is_recreated = topic_id.is_nil() && !has_later_leader;
            if is_recreated {
                self.shared.note_recreated(name, topic);
                return Ok(Route::Outdated);
            }

            // Otherwise the cursor's offset is treated like one that is out of range.
            let reset = self.out_of_range_reset(cursor)?;
            cursor.reset_to(reset);
            self.shared.catalog().forget_fetches(&cursor.partition);
            cursor.is_noted_in_catalog = false;
        }
        // The topic may have been created again while the cursor was not fetching, so its log needs another check.
        cursor.log_identity = LogIdentity::Unverified;

        let Some(leader) = topic.leader(cursor.partition.partition) else {
            return Ok(Route::Waiting);
        };
        cursor.topic_id = topic_id;
        cursor.leader_epoch = leader.epoch;

        // A preferred read replica (KIP-392) is used for as long as it is a live follower.
        let is_live_follower = |broker: i32| broker != leader.broker && metadata.brokers.contains(&broker);
        cursor.preferred_replica = cursor
            .preferred_replica
            .filter(|replica| is_live_follower(replica.broker));

        let broker = cursor.preferred_replica.map_or(leader.broker, |replica| replica.broker);
        Ok(Route::Broker(broker))
    }

    /// Decides where a cursor resumes when its offset is out of range.
    pub fn out_of_range_reset(&self, cursor: &Cursor) -> Result<Reset, ApiError> {
        let settings = &self.shared.settings;
        let Some(start) = settings.fetch.reset else {
            let text = format!(
                "Fetch position {} is out of range for partition {}, raising error to the application since no reset \
                 policy is configured.",
                cursor.offset, cursor.partition
            );
            let class = "org.apache.kafka.clients.consumer.OffsetOutOfRangeException";
            return Err(ApiError::with_class(class, text));
        };
        // If an earlier fetch has succeeded, the log has changed under the consumer, usually by retention. Resuming at
        // the earliest offset skips none of the remaining records, whatever `auto.offset.reset` says.
        if settings.policy == Policy::SkipNothing && self.shared.catalog().was_fetched(&cursor.partition) {
            return Ok(Reset::To(Start::Earliest));
        }

        // A `Start` cannot express `by_duration`, so that strategy is read from the property itself.
        match self.admin.property("auto.offset.reset").and_then(OffsetReset::parse) {
            Some(OffsetReset::ByDuration { ms }) => Ok(Reset::ByDuration { ms }),
            _ => Ok(Reset::To(start)),
        }
    }

    /// Hands cursors back to the routing task, which looks up their leaders after a back-off. The cursors share the
    /// shortest of their back-offs, so that one Metadata request serves them all.
    pub fn retry_later(&self, mut cursors: Vec<Cursor>, cause: Option<&ApiError>) {
        let now = std::time::Instant::now();
        for cursor in &mut cursors {
            cursor.note_failure(now, cause).attempts += 1;
        }
        self.drop_stalled(&mut cursors);

        let pauses = cursors.iter_mut().map(|cursor| cursor.backoff.next_pause(cause));
        if let Some(pause) = pauses.min() {
            let not_before = Instant::now() + pause;
            // Fails only if the reading is being dropped.
            let _ = self.retry_sender.send(PendingLookup { not_before, cursors });
        }
    }

    /// Gives up the cursors that have only failed for as long as the consumer waits, and tells the consumer.
    fn drop_stalled(&self, cursors: &mut Vec<Cursor>) {
        let Some(limit) = *self.shared.stall_limit.lock() else {
            return;
        };
        let is_overdue = |cursor: &mut Cursor| cursor.stall.as_ref().is_some_and(|stall| stall.exceeds(limit));

        let mut by_cause: BTreeMap<String, Vec<TopicPartition>> = BTreeMap::new();
        for cursor in cursors.extract_if(.., is_overdue) {
            let why = cursor.stall.and_then(|stall| stall.why);
            let why = why.unwrap_or_else(|| "its leader does not respond".to_owned());
            by_cause.entry(why).or_default().push(cursor.partition);
        }

        for (why, partitions) in by_cause {
            self.shared.send(Message::Stalled {
                reading_id: self.reading_id,
                partitions,
                why,
            });
        }
    }

    /// Notes why a fetch that was sent at `sent_at` has failed, so that the user is warned if it keeps failing.
    pub fn note_failure(&self, cursors: &mut [Cursor], sent_at: std::time::Instant, cause: &ApiError) {
        let earlier = cursors.iter().find_map(|cursor| cursor.failure_warning.clone());
        let partitions = cursors.iter().map(|cursor| &cursor.partition).collect();
        let wait = Wait::for_partitions(earlier, self.admin.observer(), partitions, cause);

        for cursor in cursors {
            cursor.failure_warning = Some(wait.clone());
            cursor.note_failure(sent_at, Some(cause));
        }
    }

    /// Tells the consumer that a cursor's offset has moved without records, so that it can report skipped offsets.
    pub fn report_position(&self, cursor: &Cursor) {
        let position = Fetched::position_only(cursor.partition.clone(), cursor.topic_id, cursor.offset);
        self.shared.send(Message::Read(self.reading_id, Ok(position)));
    }

    /// Sends records to the consumer, once the buffer has room for them.
    pub async fn deliver(&self, mut fetched: Fetched) {
        // An empty buffer means that the caller is waiting, so it gets the records at once and decompresses them
        // itself. While the caller is busy, this thread decompresses ahead, using at most half of the buffer.
        let is_caller_waiting = self.buffer.available_permits() == self.buffer_kib as usize;
        let decompressed_bytes = if is_caller_waiting {
            0
        } else {
            fetched.decompress_ahead(self.shared.settings.fetch.buffer_bytes / 2)
        };

        // Records that are larger than the whole buffer take all of it, because they would otherwise wait for ever.
        let kib = u32::try_from((fetched.records.len() + decompressed_bytes) / 1024 + 1).unwrap_or(u32::MAX);
        let permit = self.buffer.clone().acquire_many_owned(kib.min(self.buffer_kib)).await;
        fetched._buffer_permit = permit.ok().map(Arc::new);

        self.shared.send(Message::Read(self.reading_id, Ok(fetched)));
    }
}
