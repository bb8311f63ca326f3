//! Group membership without reading: librdkafka joins the group, sends heartbeats and commits, while a
//! [`Fetcher`] reads the records. Feature `librdkafka`.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use rdkafka::consumer::{BaseConsumer, CommitMode, Consumer as _, ConsumerContext, Rebalance};
use rdkafka::error::KafkaError;
use rdkafka::topic_partition_list::TopicPartitionListElem;
use rdkafka::types::RDKafkaErrorCode;
use rdkafka::{Offset, TopicPartitionList};
use tokio::sync::mpsc;

use crate::config::{Address, Bootstrap, ConnectConfig};
use crate::consumer::fetch::{FetchSettings, Fetcher, Start};
use crate::error::ApiError;
use crate::librdkafka::consume::to_fatal_error;
use crate::librdkafka::produce::to_api_error;
use crate::librdkafka::{self, Callbacks};
use crate::needs::Need;
use crate::props::Properties;
use crate::too_old;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

/// How often the member's thread checks whether to stop.
const POLL: Duration = Duration::from_millis(100);
/// Timeout for fetching committed offsets. Shorter than `default.api.timeout.ms`, as nothing is read in the meantime.
const COMMITTED_TIMEOUT: Duration = Duration::from_secs(30);

/// Timeout for what the fetcher can do without: start offsets, and the addresses of brokers.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);
/// How many brokers a fetcher is told about, besides the bootstrap servers.
const MAX_KNOWN_BROKERS: usize = 10;

/// A change in a member's assignment.
#[derive(Debug)]
pub enum Change {
    /// The complete new assignment and where to start: retained partitions at their current position, new ones at the
    /// committed offset.
    Assigned(Vec<(TopicPartition, Start)>),
    /// A fatal error. No more changes follow.
    Failed(ApiError),
}

fn partition_of(p: &TopicPartitionListElem<'_>) -> TopicPartition {
    TopicPartition {
        topic: p.topic().into(),
        partition: p.partition(),
    }
}

/// The next offset of each partition, as reported by the reader.
type Positions = Arc<Mutex<BTreeMap<TopicPartition, Position>>>;

#[derive(Clone, Copy, Debug)]
struct Position {
    offset: i64,
    /// That of the record before the offset.
    leader_epoch: Option<i32>,
}

impl Position {
    fn at(offset: i64) -> Self {
        Self {
            offset,
            leader_epoch: None,
        }
    }
}

/// Lets rebalances and the reader take turns, as they do in Java, where both happen in `poll`.
#[derive(Debug, Default)]
struct Turns {
    /// How many rebalances have begun.
    rebalances: AtomicU64,
    reading: Mutex<()>,
}

/// The reader's turn: rebalances wait until it is dropped, so they commit all that it has processed.
#[derive(Debug)]
pub struct Turn<'a> {
    turns: &'a Turns,
    assignment: u64,
    _reading: MutexGuard<'a, ()>,
}

impl Turn<'_> {
    /// Whether a rebalance is waiting. The reader should then set its position and drop this.
    pub fn is_over(&self) -> bool {
        self.turns.rebalances.load(Ordering::SeqCst) != self.assignment
    }
}

type Context = Callbacks<Membership>;

/// State shared with the rebalance callbacks.
#[derive(Clone)]
struct Membership {
    changed: Arc<AtomicBool>,
    positions: Positions,
    turns: Arc<Turns>,
    commits: bool,
}

/// Commits the reader's positions in the partitions that are still assigned.
fn commit(consumer: &BaseConsumer<Context>, positions: &Positions, mode: CommitMode) -> Result<(), ApiError> {
    let mut list = TopicPartitionList::new();
    let assigned = consumer.assignment().map_err(|e| to_api_error(&e))?;
    for partition in assigned.elements().iter().map(partition_of) {
        let Some(position) = positions.lock().get(&partition).copied() else {
            continue;
        };
        list.add_partition_offset(&partition.topic, partition.partition, Offset::Offset(position.offset))
            .map_err(|e| to_api_error(&e))?;
        if let Some(epoch) = position.leader_epoch {
            // SAFETY: the list is alive, and its last element was just added. rdkafka has no method for the epoch.
            unsafe {
                let last = (*list.ptr()).elems.add(list.count() - 1);
                rdkafka_sys::rd_kafka_topic_partition_set_leader_epoch(last, epoch);
            }
        }
    }
    if list.count() == 0 {
        return Ok(());
    }
    consumer.commit(&list, mode).map_err(|e| to_api_error(&e))
}

impl ConsumerContext for Context {
    fn pre_rebalance(&self, consumer: &BaseConsumer<Self>, rebalance: &Rebalance<'_>) {
        self.own.turns.rebalances.fetch_add(1, Ordering::SeqCst);
        drop(self.own.turns.reading.lock());
        if let (Rebalance::Revoke(_), true) = (rebalance, self.own.commits) {
            // If the group has already removed us, the next owner reads these records again.
            let _ = commit(consumer, &self.own.positions, CommitMode::Sync);
        }
    }

    fn post_rebalance(&self, consumer: &BaseConsumer<Self>, rebalance: &Rebalance<'_>) {
        if let Rebalance::Assign(partitions) = rebalance {
            // Keep librdkafka from fetching. If this fails, its fetches are merely wasted.
            let _ = consumer.pause(partitions);
            // Drop positions from an earlier assignment: another member may have read on since.
            let mut positions = self.own.positions.lock();
            for partition in partitions.elements().iter().map(partition_of) {
                positions.remove(&partition);
            }
        }
        self.own.changed.store(true, Ordering::Release);
    }
}

/// A member of a group. Dropping it leaves the group without a commit.
pub struct Member {
    consumer: Arc<BaseConsumer<Context>>,
    /// Each with the number of rebalances before it.
    changes: mpsc::UnboundedReceiver<(Change, u64)>,
    /// That number for the last change that was returned.
    assignment: u64,
    turns: Arc<Turns>,
    stop: Arc<AtomicBool>,
    poller: Option<JoinHandle<()>>,
    positions: Positions,
    commits: bool,
    props: Properties,
}

/// A consumer's settings for a group that only hands out work. Its members commit nothing, and soon replace one that is killed.
pub fn for_workers(consumer: &Properties, group: &str) -> Properties {
    let mut props = consumer.clone();
    props.set("group.id", group);
    props.set("enable.auto.commit", "false");
    props.set("allow.auto.create.topics", "false");
    if props.has_classic_protocol() {
        // As for Connect's workers.
        props.set_default("session.timeout.ms", "10000");
        props.set_default("heartbeat.interval.ms", "1000");
    }
    props
}

impl std::fmt::Debug for Member {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Member").finish_non_exhaustive()
    }
}

impl Member {
    /// Joins the group `group.id` at `bootstrap.servers`, and subscribes to topics. A name that starts with `^` is a
    /// regular expression. Without topics, it waits for [`Member::subscribe`]. `fallback` is where to start without a
    /// committed offset; `None` makes that an error.
    ///
    /// # Errors
    /// Kafka's `ConfigException`, or librdkafka's error for a setting or a topic name.
    pub fn join(props: &Properties, topics: &[&str], fallback: Option<Start>) -> Result<Self, ApiError> {
        let mut config = librdkafka::consumer(props)?;
        let props = &config.props.clone();
        if topics.iter().any(|topic| topic.starts_with('^')) {
            librdkafka::exclude_internal_topics(&mut config);
        }
        let commits = props
            .get("enable.auto.commit")
            .is_none_or(|v| v.trim().eq_ignore_ascii_case("true"));
        // We commit explicitly, in `commit`.
        config.rdkafka.set("enable.auto.commit", "false");
        config.rdkafka.set("enable.auto.offset.store", "false");
        let (positions, turns) = (Positions::default(), Arc::<Turns>::default());
        let context = Context {
            data: config.context()?,
            own: Membership {
                changed: Arc::new(AtomicBool::new(false)),
                positions: positions.clone(),
                turns: turns.clone(),
                commits,
            },
        };
        let consumer = config.create(context.clone(), |c: &BaseConsumer<Context>| c.client())?;
        if !topics.is_empty() {
            consumer.subscribe(topics).map_err(|e| to_api_error(&e))?;
        }
        props
            .observer()
            .need(props.get("group.id").map(|group| Need::Group(group.to_owned())));
        let consumer = Arc::new(consumer);
        let stop = Arc::new(AtomicBool::new(false));
        let (out, changes) = mpsc::unbounded_channel();
        let (refused, properties) = (out.clone(), props.clone());
        let check = async move {
            tokio::select! {
                refusal = too_old::member_refusal(&properties) => drop(refused.send((Change::Failed(refusal), 0))),
                () = refused.closed() => {}
            }
        };
        if tokio::runtime::Handle::try_current().is_ok() {
            tokio::spawn(check);
        }
        let watch = Watch {
            consumer: consumer.clone(),
            context,
            group: props.get("group.id").unwrap_or_default().to_owned(),
            fallback,
            out,
            stop: stop.clone(),
            commit_interval: Duration::from_millis(
                props
                    .get("auto.commit.interval.ms")
                    .and_then(|v| v.trim().parse().ok())
                    .unwrap_or(5000),
            ),
        };
        let poller = std::thread::Builder::new()
            .name("kt-group".to_owned())
            .spawn(move || watch.run())
            .map_err(|e| ApiError::kafka(format!("Cannot start the group's thread: {e}")))?;
        Ok(Member {
            consumer,
            changes,
            assignment: 0,
            turns,
            stop,
            poller: Some(poller),
            positions,
            commits,
            props: props.clone(),
        })
    }

    /// Replaces the subscription. Without topics, the member leaves the group until it gets some.
    ///
    /// # Errors
    /// librdkafka rejects a name.
    pub fn subscribe(&self, topics: &[&str]) -> Result<(), ApiError> {
        if topics.is_empty() {
            self.consumer.unsubscribe();
            return Ok(());
        }
        self.consumer.subscribe(topics).map_err(|e| to_api_error(&e))
    }

    /// Starts to read an assignment, unless it is empty. The fetcher also gets the brokers that this member knows,
    /// because the bootstrap servers may be gone by now.
    ///
    /// # Errors
    /// See [`Fetcher::start`].
    pub fn fetch(&self, starts: Vec<(TopicPartition, Start)>) -> Result<Option<Fetcher>, ApiError> {
        self.fetch_with(FetchSettings::from_props(&self.props), starts)
    }

    /// Like [`Member::fetch`], with other settings than those of the member's properties.
    ///
    /// # Errors
    /// See [`Fetcher::start`].
    pub fn fetch_with(
        &self,
        settings: FetchSettings,
        starts: Vec<(TopicPartition, Start)>,
    ) -> Result<Option<Fetcher>, ApiError> {
        let Some((first, _)) = starts.first() else {
            return Ok(None);
        };
        let mut servers = vec![self.props.get("bootstrap.servers").unwrap_or_default().to_owned()];
        let metadata = self.consumer.fetch_metadata(Some(&first.topic), LOOKUP_TIMEOUT);
        for broker in metadata.iter().flat_map(|m| m.brokers()).take(MAX_KNOWN_BROKERS) {
            let (host, port) = (broker.host().to_owned(), u16::try_from(broker.port()).unwrap_or(0));
            servers.push(Address { host, port }.to_string());
        }
        let connect = ConnectConfig {
            bootstrap: Bootstrap::Servers(servers.join(",")),
            props: self.props.clone(),
        };
        Fetcher::start(&connect, settings, starts).map(Some)
    }

    /// Waits for the next change. Returns `None` after [`Change::Failed`]. Cancel safe.
    pub async fn changed(&mut self) -> Option<Change> {
        let (change, assignment) = self.changes.recv().await?;
        self.assignment = assignment;
        if matches!(change, Change::Failed(_)) {
            self.changes.close();
        }
        Some(change)
    }

    /// Whether [`Member::changed`] would return at once.
    pub fn has_news(&self) -> bool {
        !self.changes.is_empty()
    }

    /// Begins the reader's turn. Returns `None` if the assignment that [`Member::changed`] returned last is outdated, so
    /// that its records may belong to another member by now.
    pub fn turn(&self) -> Option<Turn<'_>> {
        let turn = Turn {
            turns: &self.turns,
            assignment: self.assignment,
            _reading: self.turns.reading.lock(),
        };
        (!turn.is_over()).then_some(turn)
    }

    /// Whether positions are committed (`enable.auto.commit`).
    pub fn commits(&self) -> bool {
        self.commits
    }

    /// Sets the next offset to read in a partition. It is committed periodically, when partitions are revoked, and on
    /// close.
    pub fn set_position(&self, partition: &TopicPartition, offset: i64) {
        self.set_position_in_epoch(partition, offset, None);
    }

    /// Like [`Member::set_position`], with the leader epoch of the record before the offset. With it, the next reader
    /// notices if the log was truncated.
    pub fn set_position_in_epoch(&self, partition: &TopicPartition, offset: i64, leader_epoch: Option<i32>) {
        let position = Position { offset, leader_epoch };
        self.positions.lock().insert(partition.clone(), position);
    }

    /// Commits these offsets and waits for the coordinator, regardless of `enable.auto.commit`.
    ///
    /// # Errors
    /// The coordinator refuses the offsets or does not answer in time.
    pub fn commit_sync(&self, offsets: &[(TopicPartition, i64)]) -> Result<(), ApiError> {
        let mut list = TopicPartitionList::new();
        for (partition, offset) in offsets {
            list.add_partition_offset(&partition.topic, partition.partition, Offset::Offset(*offset))
                .map_err(|e| to_api_error(&e))?;
        }
        match offsets {
            [] => Ok(()),
            _ => self
                .consumer
                .commit(&list, CommitMode::Sync)
                .map_err(|e| to_api_error(&e)),
        }
    }

    /// Commits the positions, unless `enable.auto.commit` is off, and leaves the group.
    ///
    /// # Errors
    /// The commit failed. The member has left the group regardless.
    pub fn close(mut self) -> Result<(), ApiError> {
        self.commit_and_leave()
    }

    /// Like [`Member::close`], for a process that is about to exit: does not wait for librdkafka's threads.
    ///
    /// # Errors
    /// The commit failed. The member has left the group regardless.
    pub fn close_at_exit(mut self) -> Result<(), ApiError> {
        let committed = self.commit_and_leave();
        // Dropping the consumer does the same, but checks only every 100 ms whether it is done.
        // SAFETY: `self` holds the client, and its thread has ended.
        unsafe { rdkafka_sys::rd_kafka_consumer_close(self.consumer.client().native_ptr()) };
        std::mem::forget(self);
        committed
    }

    fn commit_and_leave(&mut self) -> Result<(), ApiError> {
        let committed = if self.commits {
            commit(&self.consumer, &self.positions, CommitMode::Sync)
        } else {
            Ok(())
        };
        // Already committed: do not commit again when leaving revokes the partitions.
        self.positions.lock().clear();
        self.leave();
        committed
    }

    fn leave(&mut self) {
        self.stop.store(true, Ordering::Release);
        // This wakes the thread. But it would also take a static member out of its group, which closing does not.
        if !self.props.contains_key("group.instance.id") {
            self.consumer.unsubscribe();
        }
        if let Some(poller) = self.poller.take() {
            // A panic has already been printed.
            let _ = poller.join();
        }
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        self.leave();
    }
}

fn is_away(e: &KafkaError) -> bool {
    use RDKafkaErrorCode::{BrokerTransportFailure, OperationTimedOut, TimedOutQueue, WaitingForCoordinator};
    let is_local = |code| {
        [
            BrokerTransportFailure,
            OperationTimedOut,
            TimedOutQueue,
            WaitingForCoordinator,
        ]
        .contains(&code)
    };
    e.rdkafka_error_code()
        .is_some_and(|code| match i16::try_from(code as i32) {
            Ok(n) if n > 0 => ErrorCode::from(n).is_retriable(),
            _ => is_local(code),
        })
}

/// The thread that serves librdkafka's callbacks.
struct Watch {
    consumer: Arc<BaseConsumer<Context>>,
    context: Context,
    group: String,
    fallback: Option<Start>,
    out: mpsc::UnboundedSender<(Change, u64)>,
    stop: Arc<AtomicBool>,
    /// `auto.commit.interval.ms`.
    commit_interval: Duration,
}

impl Watch {
    fn run(self) {
        let mut committed = Instant::now();
        while !self.stop.load(Ordering::Acquire) {
            if self.context.own.commits && committed.elapsed() >= self.commit_interval {
                committed = Instant::now();
                // If this fails, the next commit covers these offsets as well.
                let _ = commit(&self.consumer, &self.context.own.positions, CommitMode::Async);
            }
            // Partitions are paused, so this returns only errors. It also runs the callbacks.
            let polled = self.consumer.poll(POLL);
            let failed = match polled {
                Some(Err(e)) => self.fatal(&e),
                _ => self.context.data.fatal(),
            };
            let change = match failed {
                Some(e) => Change::Failed(e),
                None if self.context.own.changed.swap(false, Ordering::AcqRel) => match self.starts() {
                    Ok(starts) => Change::Assigned(starts),
                    Err(e) => Change::Failed(e),
                },
                None => continue,
            };
            let is_fatal = matches!(change, Change::Failed(_));
            let rebalances = self.context.own.turns.rebalances.load(Ordering::SeqCst);
            if self.out.send((change, rebalances)).is_err() || is_fatal {
                return;
            }
        }
    }

    fn fatal(&self, e: &KafkaError) -> Option<ApiError> {
        if let Some(seen) = self.context.data.fatal() {
            return Some(seen);
        }
        let topics = || {
            let list = self.consumer.subscription().ok();
            let names = |l: TopicPartitionList| l.elements().iter().map(|t| t.topic().to_owned()).collect();
            list.map(names).unwrap_or_default()
        };
        to_fatal_error(e, &self.group, topics)
    }

    /// Sets the positions of partitions without a committed offset. Like Java's consumer, the member commits them even if
    /// it reads nothing.
    fn look_up_positions(&self, committed: &TopicPartitionList) {
        let reset = match self.fallback {
            Some(Start::Earliest) => Offset::Beginning,
            Some(Start::Latest) => Offset::End,
            Some(Start::Offset(_)) | None => return,
        };
        let mut unknown = TopicPartitionList::new();
        for p in committed.elements() {
            let is_known = matches!(p.offset(), Offset::Offset(_))
                || self.context.own.positions.lock().contains_key(&partition_of(&p));
            // Fails only for offsets that librdkafka does not have.
            if !is_known && unknown.add_partition_offset(p.topic(), p.partition(), reset).is_err() {
                return;
            }
        }
        if unknown.count() == 0 {
            return;
        }
        // `offsets_for_times` passes `Beginning` and `End` on to ListOffsets, where their numbers mean the same.
        // It fails if one leader is missing. Then the fetcher looks them up, and only partitions that are read get a
        // commit.
        if let Ok(found) = self.consumer.offsets_for_times(unknown, LOOKUP_TIMEOUT) {
            let mut positions = self.context.own.positions.lock();
            for p in found.elements() {
                if let (Offset::Offset(n), Ok(())) = (p.offset(), p.error()) {
                    positions.entry(partition_of(&p)).or_insert(Position::at(n));
                }
            }
        }
    }

    /// Returns the assigned partitions and where to start in each.
    fn starts(&self) -> Result<Vec<(TopicPartition, Start)>, ApiError> {
        let assigned = self.consumer.assignment().map_err(|e| to_api_error(&e))?;
        if assigned.count() == 0 {
            return Ok(Vec::new());
        }
        let mut committed = match self.consumer.committed_offsets(assigned, COMMITTED_TIMEOUT) {
            Ok(committed) => committed,
            // Another rebalance is in progress. Its assignment will replace this one.
            Err(e) if e.rdkafka_error_code() == Some(RDKafkaErrorCode::RebalanceInProgress) => return Ok(Vec::new()),
            // Like Java's consumer, waits for the coordinator however long it is away.
            Err(e) if is_away(&e) => {
                self.context.own.changed.store(true, Ordering::Release);
                return Ok(Vec::new());
            }
            Err(e) => return Err(to_api_error(&e)),
        };
        self.context.data.reset_by_duration(&*self.consumer, &mut committed)?;
        self.look_up_positions(&committed);
        // Partitions retained in a cooperative rebalance keep their positions.
        let positions = self.context.own.positions.lock().clone();
        let start = |p: &TopicPartitionListElem<'_>| {
            let partition = partition_of(p);
            let start = match (p.offset(), self.fallback) {
                _ if positions.contains_key(&partition) => Start::Offset(positions[&partition].offset),
                (Offset::Offset(n), _) => Start::Offset(n),
                (_, Some(fallback)) => fallback,
                (_, None) => {
                    return Err(ApiError::with_class(
                        "org.apache.kafka.clients.consumer.NoOffsetForPartitionException",
                        format!("Undefined offset with no reset policy for partitions: [{partition}]"),
                    ));
                }
            };
            Ok((partition, start))
        };
        committed.elements().iter().map(start).collect()
    }
}
