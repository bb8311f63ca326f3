//! Looks up the leaders of partitions, and starts a [`Source`] for each broker. Partitions that a source gives up come
//! back here after a pause.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use kt_formats::TopicPartition;
use tokio::sync::{Semaphore, mpsc};
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::cursor::{Cursor, Reset, Trust};
use super::data::Fetched;
use super::position::Start;
use super::source::Source;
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

/// Fetches from some positions on, until it is dropped or fails.
#[derive(Debug)]
pub(in crate::consumer) struct Reading {
    _task: Task<()>,
}

/// Cursors that wait for a lookup.
struct Lost {
    due: Instant,
    cursors: Vec<Cursor>,
}

/// What the tasks of a [`Reading`] share.
pub(super) struct Context {
    pub shared: Arc<Shared>,
    pub admin: Admin,
    /// How many brokers have a source.
    pub brokers: AtomicUsize,
    number: u64,
    lost: mpsc::UnboundedSender<Lost>,
    /// Free buffer space, one permit per KiB.
    buffer: Arc<Semaphore>,
    buffer_kib: u32,
}

/// What a lookup has found for a cursor.
enum Route {
    Broker(i32),
    Waiting,
    /// Its topic has another life by now, and the consumer has been told.
    Outdated,
}

impl Reading {
    /// Its messages have the number.
    pub fn start(shared: Arc<Shared>, number: u64, positions: &BTreeMap<TopicPartition, Position>) -> Self {
        let runtime = shared.runtime.clone();
        let positions = positions.clone();

        let task = runtime.spawn(async move {
            let needs = async {
                note_needs(&shared, &positions).await;
                Ok(())
            };

            if let Err(e) = tokio::try_join!(needs, read(&shared, number, positions.clone())) {
                shared.send(Message::Read(number, Err(e)));
            }
        });
        Self { _task: Task(task) }
    }
}

/// A need is checked on new connections until the command ends. A short range is read before that would help.
async fn note_needs(shared: &Shared, positions: &BTreeMap<TopicPartition, Position>) {
    let observer = shared.settings.connect.props.observer();
    if positions.values().all(|position| position.end.is_some()) {
        tokio::time::sleep(dependencies::DELAY + observer.time_to_connect()).await;
    }

    let needs = positions.keys().cloned().map(Need::Partition);
    observer.need(needs);
}

/// Only ends with an error.
async fn read(
    shared: &Arc<Shared>,
    number: u64,
    positions: BTreeMap<TopicPartition, Position>,
) -> Result<(), ApiError> {
    let admin = shared.admin().await?.clone();
    let cursor = |(partition, position)| Cursor::new(partition, position, admin.backoff());
    let mut waiting = vec![Lost {
        due: Instant::now(),
        cursors: positions.into_iter().map(cursor).collect(),
    }];
    let (lost, mut given_up) = mpsc::unbounded_channel();
    let buffer_kib = u32::try_from(shared.settings.fetch.buffer_bytes / 1024).unwrap_or(u32::MAX >> 4);
    let buffer_kib = buffer_kib.max(1);
    let context = Arc::new(Context {
        shared: shared.clone(),
        admin,
        brokers: AtomicUsize::new(1),
        number,
        lost,
        buffer: Arc::new(Semaphore::new(buffer_kib as usize)),
        buffer_kib,
    });
    let mut sources = JoinSet::new();
    let mut inboxes = HashMap::new();
    let mut may_use_cache = true;
    loop {
        let now = Instant::now();
        let due = Vec::from_iter(
            waiting
                .extract_if(.., |lost| lost.due <= now)
                .flat_map(|lost| lost.cursors),
        );

        for (broker, cursors) in context.locate(due, std::mem::take(&mut may_use_cache)).await? {
            let inbox = inboxes.entry(broker).or_insert_with(|| {
                let (inbox, assigned) = mpsc::unbounded_channel();
                sources.spawn(Source::run(context.clone(), broker, assigned));
                inbox
            });
            // This fails only if the source has failed, which ends the reading.
            let _ = inbox.send(cursors);
        }
        context.brokers.store(inboxes.len(), Ordering::Relaxed);

        let next = waiting.iter().map(|lost| lost.due).min();
        tokio::select! {
            Some(lost) = given_up.recv() => waiting.push(lost),
            () = tokio::time::sleep_until(next.unwrap_or(now)), if next.is_some() => {}
            Some(end) = sources.join_next() => {
                end.map_err(|e| ApiError::kafka(format!("A fetch task ended unexpectedly: {e}")))??;
            }
        }
    }
}

impl Context {
    /// Sorts cursors by the broker to read from. Those that have none wait for another lookup.
    async fn locate(&self, cursors: Vec<Cursor>, may_use_cache: bool) -> Result<HashMap<i32, Vec<Cursor>>, ApiError> {
        let names: BTreeSet<_> = cursors.iter().map(|cursor| cursor.partition.topic.clone()).collect();
        let names: Vec<_> = names.into_iter().collect();

        if cursors
            .iter()
            .any(|cursor| cursor.is_noted && cursor.backoff.is_persistent())
        {
            self.admin.router.switch_broker();
        }

        let cached = may_use_cache.then(|| self.cached_metadata(&names, &cursors));
        let metadata = match cached.flatten() {
            Some(cached) => cached,
            None => match self.shared.look_up(&names).await {
                // Like Java's consumer, waits for the cluster however long it is away.
                Err(e) if e.is_retriable() => Metadata::default(),
                found => found?,
            },
        };

        let (mut brokers, mut waiting) = (HashMap::<i32, Vec<Cursor>>::new(), Vec::new());
        for mut cursor in cursors {
            match self.route(&mut cursor, &metadata)? {
                Route::Broker(broker) => brokers.entry(broker).or_default().push(cursor),
                Route::Waiting => {
                    // The last fetch is no longer the obstacle, and `needs` reports a missing leader.
                    cursor.wait = None;
                    waiting.push(cursor);
                }
                Route::Outdated => {}
            }
        }
        self.give_up(waiting, None);
        Ok(brokers)
    }

    /// The cache only serves topics that the caller has described. For others, it could predate their recreation.
    fn cached_metadata(&self, names: &[Arc<str>], cursors: &[Cursor]) -> Option<Metadata> {
        let metadata = Metadata::cached(&self.admin, names)?;
        let catalog = self.shared.catalog();

        let is_described = |cursor: &Cursor| match metadata.topics.get(&cursor.partition.topic) {
            Some(Answer::Exists(topic)) => {
                !topic.id.is_nil() && catalog.id(&cursor.partition.topic, cursor.incarnation) == Some(topic.id)
            }
            _ => false,
        };
        cursors.iter().all(is_described).then_some(metadata)
    }

    fn route(&self, cursor: &mut Cursor, metadata: &Metadata) -> Result<Route, ApiError> {
        let name = &cursor.partition.topic.clone();
        let Some(topic_id) = self.shared.catalog().id(name, cursor.incarnation) else {
            return Ok(Route::Outdated);
        };
        let topic = match metadata.topics.get(name) {
            Some(Answer::Exists(topic)) if !is_other_topic(topic.id, topic_id) => topic,
            Some(Answer::Refused(e)) => return Err(e.clone()),
            _ => return Ok(Route::Waiting),
        };
        if let Trust::Replaced { has_later_leader } = cursor.trust {
            if topic_id.is_nil() && !has_later_leader {
                self.shared.note_recreated(name, topic);
                return Ok(Route::Outdated);
            }
            let reset = self.reset_of(cursor)?;
            cursor.reset_to(reset);
            self.shared.catalog().forget_fetches(&cursor.partition);
            cursor.is_noted = false;
        }
        cursor.trust = Trust::Doubted;
        let Some(leader) = topic.leader(cursor.partition.partition) else {
            return Ok(Route::Waiting);
        };
        (cursor.topic_id, cursor.leader_epoch) = (topic_id, leader.epoch);
        let is_up = |broker: i32| broker != leader.broker && metadata.brokers.contains(&broker);
        cursor.replica = cursor.replica.filter(|replica| is_up(replica.broker));
        Ok(Route::Broker(
            cursor.replica.map_or(leader.broker, |replica| replica.broker),
        ))
    }

    /// Where a cursor goes on whose offset is out of range.
    pub fn reset_of(&self, cursor: &Cursor) -> Result<Reset, ApiError> {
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
        if settings.policy == Policy::SkipNothing && self.shared.catalog().was_fetched(&cursor.partition) {
            return Ok(Reset::To(Start::Earliest));
        }
        match self.admin.property("auto.offset.reset").and_then(OffsetReset::parse) {
            Some(OffsetReset::ByDuration { ms }) => Ok(Reset::ByDuration { ms }),
            _ => Ok(Reset::To(start)),
        }
    }

    /// Has the leaders of partitions looked up again, after a pause. They stay together, so that they need one request.
    pub fn give_up(&self, mut cursors: Vec<Cursor>, cause: Option<&ApiError>) {
        let pauses = cursors.iter_mut().map(|cursor| cursor.backoff.next_pause(cause));
        if let Some(pause) = pauses.min() {
            let due = Instant::now() + pause;
            // Fails only if the reading is being dropped.
            let _ = self.lost.send(Lost { due, cursors });
        }
    }

    /// Notes why a fetch has failed, so that the user is told if it goes on failing.
    pub fn note_failure(&self, cursors: &mut [Cursor], cause: &ApiError) {
        let earlier = cursors.iter().find_map(|cursor| cursor.wait.clone());
        let partitions = cursors.iter().map(|cursor| &cursor.partition).collect();
        let wait = Wait::for_partitions(earlier, self.admin.observer(), partitions, cause);

        for cursor in cursors {
            cursor.wait = Some(wait.clone());
        }
    }

    /// Tells the consumer where a cursor goes on, so that it sees every offset that is skipped.
    pub fn tell_position(&self, cursor: &Cursor) {
        let position = Fetched::position(cursor.partition.clone(), cursor.topic_id, cursor.offset);
        self.shared.send(Message::Read(self.number, Ok(position)));
    }

    /// Waits until the buffer has room.
    pub async fn deliver(&self, mut fetched: Fetched) {
        // Both threads decompress: this one while the other is busy, and within half of the buffer.
        let is_waited_for = self.buffer.available_permits() == self.buffer_kib as usize;
        let inflated = match is_waited_for {
            true => 0,
            false => fetched.inflate(self.shared.settings.fetch.buffer_bytes / 2),
        };
        let kib = u32::try_from((fetched.records.len() + inflated) / 1024 + 1).unwrap_or(u32::MAX);
        let permit = self.buffer.clone().acquire_many_owned(kib.min(self.buffer_kib)).await;
        fetched._buffer_permit = permit.ok().map(Arc::new);
        self.shared.send(Message::Read(self.number, Ok(fetched)));
    }
}
