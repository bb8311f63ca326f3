//! Group membership without fetching: librdkafka joins the group, sends heartbeats and commits, while a [`Fetcher`]
//! reads the records. Feature `librdkafka`.
//!
//! librdkafka is told to consume none of the assigned partitions. Even for a paused partition it would look up an
//! offset, and it scans all partitions for each of those requests.
//!
//! The *reader* is the code that uses a [`Member`]: it fetches the assigned partitions, processes their records, and
//! tells the member its *position*, the next offset in each partition.
//!
//! A position is committed only after its records have been processed. In Java that follows from running rebalances
//! inside `poll`. Here rebalances run on another thread, so the reader holds a [`Turn`] while it processes records, and
//! a rebalance waits for the turn to end before it commits.
//!
//! This file has the [`Member`] and the rebalance callbacks. `watch` is the thread that polls librdkafka and finds the
//! start offsets of each assignment. `positions` stores and commits the reader's positions.

mod positions;
mod watch;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::RecvTimeoutError;
use std::task::{self, Poll};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use rdkafka::consumer::{BaseConsumer, CommitMode, Consumer as _, ConsumerContext, RebalanceProtocol};
use rdkafka::types::RDKafkaRespErr;
use rdkafka::{Offset, TopicPartitionList};
use tokio::sync::mpsc;

use self::positions::{Positions, partition_of};
use self::watch::PollLoop;
use crate::admin::OffsetAndMetadata;
use crate::config::{Address, Bootstrap, ConnectConfig};
use crate::consumer::background::Shared;
use crate::consumer::catalog::Incarnation;
use crate::consumer::fetch::{FetchSettings, Fetcher, Start};
use crate::consumer::{GroupSettings, Policy, Unprocessed};
use crate::error::ApiError;

use crate::diagnostics::dependencies::Need;
use crate::librdkafka::produce::to_api_error;
use crate::librdkafka::{self, Callbacks};
use crate::net::reach::Observer;
use crate::props::Properties;
use crate::too_old;
use kt_formats::TopicPartition;

pub(crate) use self::positions::Position;

/// The timeout of lookups that a member can do without: start offsets, topic ids, and broker addresses.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);
/// librdkafka searches a request's list of partitions for each partition in the response, so longer lists are split.
const MAX_PARTITIONS_PER_REQUEST: usize = 1000;
/// How many brokers a fetcher is told about, besides the bootstrap servers.
const MAX_KNOWN_BROKERS: usize = 10;
/// How long Java's consumer waits when it closes.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(30);
/// How often a member that is closing checks whether its cluster has been given up.
const CLOSE_CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// The default of `auto.commit.interval.ms`.
const DEFAULT_COMMIT_INTERVAL_MS: u64 = 5000;

/// A change in a member's assignment.
#[derive(Debug)]
pub enum Change {
    /// The complete new assignment and where to start: retained partitions at their current position, new ones at the
    /// committed offset.
    Assigned(Vec<(TopicPartition, Start)>),
    /// A fatal error. No more changes follow.
    Failed(ApiError),
}

/// A partition of an assignment.
#[derive(Debug)]
pub(crate) struct Assigned {
    pub partition: TopicPartition,
    pub start: Start,
    /// The leader epoch of the record before `start`, if it is known.
    pub leader_epoch: Option<i32>,
    /// The incarnation of the topic that `start` belongs to. A topic that is deleted and created again under the same
    /// name is a new incarnation.
    pub incarnation: Incarnation,
}

/// An assignment, or the error that ends the member.
#[derive(Debug)]
struct AssignmentUpdate {
    assignment: Result<Vec<Assigned>, ApiError>,
    /// How many rebalances had begun when this was sent.
    rebalances: u64,
}

/// Where a member starts in its partitions, and what it commits.
#[derive(Debug)]
pub(crate) struct MemberSettings {
    /// Where to start without a committed offset. `None` makes that an error.
    pub fallback: Option<Start>,
    /// Whether partitions that appear later are read from their start, or from where `auto.offset.reset` says.
    pub policy: Policy,
    pub group: GroupSettings,
    /// The state of kt's own consumer, which knows which topics have been recreated. `None` if the reader is other
    /// code, which has called [`Member::join`].
    pub reader: Option<Arc<Shared>>,
}

/// Lets rebalances and the reader take turns, as they do in Java, where both happen in `poll`.
#[derive(Debug, Default)]
struct TurnLock {
    /// How many rebalances have begun.
    rebalances: AtomicU64,
    /// The reader holds this lock during its turn.
    reading: Mutex<()>,
}

/// The reader's turn: rebalances wait until it is dropped, so they commit all that it has processed.
#[derive(Debug)]
pub struct Turn<'a> {
    turn_lock: &'a TurnLock,
    /// How many rebalances had begun when the reader got its assignment.
    rebalances_at_assignment: u64,
    _reading: MutexGuard<'a, ()>,
}

impl Turn<'_> {
    /// Whether a rebalance is waiting. The reader should then set its position and drop this.
    pub fn is_over(&self) -> bool {
        self.turn_lock.rebalances.load(Ordering::SeqCst) != self.rebalances_at_assignment
    }
}

type Context = Callbacks<CallbackState>;

/// State shared with the rebalance callbacks.
#[derive(Clone)]
struct CallbackState {
    /// Set by a rebalance. The poll loop then sends the new assignment.
    has_rebalanced: Arc<AtomicBool>,
    positions: Arc<Positions>,
    turn_lock: Arc<TurnLock>,
    /// `enable.auto.commit`
    auto_commit: bool,
}

impl Context {
    fn state(&self) -> &CallbackState {
        &self.own
    }
}

impl ConsumerContext for Context {
    fn rebalance(&self, consumer: &BaseConsumer<Self>, event: RDKafkaRespErr, partitions: &mut TopicPartitionList) {
        let state = self.state();

        // The higher count makes `Turn::is_over` true, which asks the reader to end its turn. Taking the lock and
        // dropping it at once waits until the reader has done so.
        state.turn_lock.rebalances.fetch_add(1, Ordering::SeqCst);
        drop(state.turn_lock.reading.lock());

        if state.auto_commit && event == RDKafkaRespErr::RD_KAFKA_RESP_ERR__REVOKE_PARTITIONS {
            // This fails if the group has already removed the member. The next owner then reads the records again.
            let _ = state.positions.commit_at_rebalance(consumer);
        }

        let is_assignment = event == RDKafkaRespErr::RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS;
        let is_incremental = matches!(consumer.rebalance_protocol(), RebalanceProtocol::Cooperative);
        let partitions: Vec<_> = partitions.elements().iter().map(partition_of).collect();

        if !is_incremental {
            state.positions.revoke_all();
        }
        if is_assignment {
            state.positions.assign(partitions);
        } else {
            state.positions.revoke(&partitions);
        }

        // The rebalance waits for one of these calls. They fail only after a fatal error, which the poll loop reports.
        let nothing = TopicPartitionList::new();
        let _ = match (is_assignment, is_incremental) {
            (true, true) => consumer.incremental_assign(&nothing),
            (true, false) => consumer.assign(&nothing),
            (false, true) => consumer.incremental_unassign(&nothing),
            (false, false) => consumer.unassign(),
        };
        state.has_rebalanced.store(true, Ordering::Release);
    }
}

/// A member of a group. Dropping it leaves the group without a commit.
pub struct Member {
    consumer: Arc<BaseConsumer<Context>>,
    /// The assignments that the poll loop has found.
    assignments: mpsc::UnboundedReceiver<AssignmentUpdate>,
    /// How many rebalances had begun when the reader got its assignment. A higher count in `turn_lock` means that the
    /// assignment is outdated.
    rebalances_at_assignment: u64,
    turn_lock: Arc<TurnLock>,
    /// Tells the poll loop to end.
    stop: Arc<AtomicBool>,
    poll_thread: Option<JoinHandle<()>>,
    positions: Arc<Positions>,
    /// `enable.auto.commit`
    auto_commit: bool,
    props: Properties,
}

/// Returns consumer properties for a group that only distributes work. Its members commit nothing, and a short session
/// timeout lets them take over quickly from a member that was killed.
pub fn for_workers(consumer: &Properties, group: &str) -> Properties {
    let mut props = consumer.clone();
    props.set("group.id", group);
    props.set("enable.auto.commit", "false");
    props.set("allow.auto.create.topics", "false");
    if props.has_classic_protocol() {
        // The session timeout is that of Kafka Connect's workers.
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
        let settings = MemberSettings {
            fallback,
            policy: Policy::AsKafka,
            group: GroupSettings::default(),
            reader: None,
        };
        Self::join_with(props, topics, settings)
    }

    pub(crate) fn join_with(props: &Properties, topics: &[&str], settings: MemberSettings) -> Result<Self, ApiError> {
        let mut config = librdkafka::consumer(props)?;
        // From here on, the properties are those of the finished configuration.
        let props = &config.props.clone();
        if topics.iter().any(|topic| topic.starts_with('^')) {
            librdkafka::exclude_internal_topics(&mut config);
        }

        // librdkafka fetches nothing, so it has no positions to commit. `Positions::commit` commits the reader's.
        let auto_commit = props
            .get("enable.auto.commit")
            .is_none_or(|v| v.trim().eq_ignore_ascii_case("true"));
        config.rdkafka.set("enable.auto.commit", "false");
        config.rdkafka.set("enable.auto.offset.store", "false");

        let positions = Arc::new(Positions::new(settings));
        let turn_lock = Arc::new(TurnLock::default());
        let context = Context {
            data: config.context()?,
            own: CallbackState {
                has_rebalanced: Arc::new(AtomicBool::new(false)),
                positions: positions.clone(),
                turn_lock: turn_lock.clone(),
                auto_commit,
            },
        };

        let consumer = config.create(context.clone(), |consumer: &BaseConsumer<Context>| consumer.client())?;
        if !topics.is_empty() {
            consumer.subscribe(topics).map_err(|e| to_api_error(&e))?;
        }
        let consumer = Arc::new(consumer);

        let group = props.get("group.id");
        // The observer checks the coordinator in the background, to tell the user if it is down.
        context.data.need(group.map(|group| Need::Group(group.to_owned())));

        let (updates, assignments) = mpsc::unbounded_channel();
        // The check needs a Tokio runtime, so a caller outside of one does without it.
        if tokio::runtime::Handle::try_current().is_ok() {
            tokio::spawn(fail_if_cluster_too_old(props.clone(), updates.clone()));
        }

        let stop = Arc::new(AtomicBool::new(false));
        let poll_loop = PollLoop {
            consumer: consumer.clone(),
            context,
            group: group.unwrap_or_default().to_owned(),
            updates,
            stop: stop.clone(),
            commit_interval: commit_interval(props),
        };
        let poll_thread = std::thread::Builder::new()
            .name("kt-group".to_owned())
            .spawn(move || poll_loop.run())
            .map_err(|e| ApiError::kafka(format!("Cannot start the group's thread: {e}")))?;

        Ok(Member {
            consumer,
            assignments,
            rebalances_at_assignment: 0,
            turn_lock,
            stop,
            poll_thread: Some(poll_thread),
            positions,
            auto_commit,
            props: props.clone(),
        })
    }

    /// Replaces the subscription. Without topics, the member leaves the group until it gets some.
    ///
    /// # Errors
    /// librdkafka rejects a name.
    pub fn subscribe(&self, topics: &[&str]) -> Result<(), ApiError> {
        subscribe(&self.consumer, topics)
    }

    /// Returns a function with which another thread can [`Member::subscribe`]. It does nothing once the member has
    /// left.
    pub(crate) fn subscriber(&self) -> impl Fn(&[&str]) -> Result<(), ApiError> + Send + Sync + use<> {
        let consumer = Arc::downgrade(&self.consumer);
        let stop = self.stop.clone();
        move |topics| match consumer.upgrade() {
            Some(consumer) if !stop.load(Ordering::Acquire) => subscribe(&consumer, topics),
            _ => Ok(()),
        }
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
            let host = broker.host().to_owned();
            let port = u16::try_from(broker.port()).unwrap_or(0);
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
        let assignment = std::future::poll_fn(|context| self.poll_assignment(context)).await?;
        Some(match assignment {
            Ok(partitions) => {
                let starts = partitions
                    .into_iter()
                    .map(|assigned| (assigned.partition, assigned.start));
                Change::Assigned(starts.collect())
            }
            Err(e) => Change::Failed(e),
        })
    }

    /// The polling form of [`Member::changed`], which also has the leader epoch and the incarnation of each start.
    pub(crate) fn poll_assignment(
        &mut self,
        context: &mut task::Context<'_>,
    ) -> Poll<Option<Result<Vec<Assigned>, ApiError>>> {
        let Some(update) = task::ready!(self.assignments.poll_recv(context)) else {
            return Poll::Ready(None);
        };
        self.rebalances_at_assignment = update.rebalances;
        if update.assignment.is_err() {
            self.assignments.close();
        }
        Poll::Ready(Some(update.assignment))
    }

    pub(crate) fn is_alive(&self) -> bool {
        !self.assignments.is_closed()
    }

    /// Whether [`Member::changed`] would return at once.
    pub fn has_news(&self) -> bool {
        !self.assignments.is_empty()
    }

    /// Begins the reader's turn. Returns `None` if the assignment that [`Member::changed`] returned last is outdated,
    /// so that its records may belong to another member by now.
    pub fn turn(&self) -> Option<Turn<'_>> {
        let turn = Turn {
            turn_lock: &self.turn_lock,
            rebalances_at_assignment: self.rebalances_at_assignment,
            _reading: self.turn_lock.reading.lock(),
        };
        if turn.is_over() { None } else { Some(turn) }
    }

    /// Whether positions are committed (`enable.auto.commit`).
    pub fn commits(&self) -> bool {
        self.auto_commit
    }

    /// Sets the next offset to read in a partition. It is committed periodically, when partitions are revoked, and on
    /// close.
    pub fn set_position(&self, partition: &TopicPartition, offset: i64) {
        self.set_position_in_epoch(partition, offset, None);
    }

    /// Like [`Member::set_position`], with the leader epoch of the record before the offset. With it, the next reader
    /// notices if the log was truncated.
    pub fn set_position_in_epoch(&self, partition: &TopicPartition, offset: i64, leader_epoch: Option<i32>) {
        let position = Position {
            leader_epoch,
            ..Position::at(offset, Incarnation::default())
        };
        self.advance(partition, position);
    }

    /// Keeps periodic commits from passing the records that the reader has passed on, but that have not reached their
    /// final reader yet, such as the other end of a pipe.
    pub(crate) fn hold_back(&self, unprocessed: Arc<dyn Unprocessed>) {
        self.positions.unprocessed.get_or_init(|| unprocessed);
    }

    /// Like [`Member::set_position_in_epoch`], for a reader that also knows the incarnation of the topic.
    pub(crate) fn advance(&self, partition: &TopicPartition, position: Position) {
        self.positions.set(partition, position);
    }

    /// Commits these offsets and waits for the coordinator, regardless of `enable.auto.commit`.
    ///
    /// # Errors
    /// The coordinator refuses the offsets or does not respond in time.
    pub fn commit_sync(&self, offsets: &[(TopicPartition, i64)]) -> Result<(), ApiError> {
        let offsets: Vec<_> = offsets
            .iter()
            .map(|(partition, offset)| (partition.clone(), OffsetAndMetadata::new(*offset)))
            .collect();

        self.commit_with_metadata(&offsets)
    }

    pub(crate) fn commit_with_metadata(&self, offsets: &[(TopicPartition, OffsetAndMetadata)]) -> Result<(), ApiError> {
        if offsets.is_empty() {
            return Ok(());
        }

        let mut list = TopicPartitionList::new();
        for (partition, commit) in offsets {
            let mut entry = list.add_partition(&partition.topic, partition.partition);
            entry
                .set_offset(Offset::Offset(commit.offset))
                .map_err(|e| to_api_error(&e))?;
            if !commit.metadata.is_empty() {
                entry.set_metadata(&commit.metadata);
            }
        }

        self.consumer
            .commit(&list, CommitMode::Sync)
            .map_err(|e| to_api_error(&e))
    }

    /// Commits the positions, unless `enable.auto.commit` is off, and leaves the group.
    ///
    /// # Errors
    /// The commit failed, or the coordinator has not responded in time.
    pub fn close(mut self) -> Result<(), ApiError> {
        let limit = self.close_timeout();

        run_within(&self.props.observer(), limit, move || self.commit_and_leave())
    }

    /// Like [`Member::close`], for a process that is about to exit: does not wait for librdkafka's threads.
    ///
    /// # Errors
    /// The commit failed, or the coordinator has not responded in time.
    pub fn close_at_exit(self) -> Result<(), ApiError> {
        let limit = self.close_timeout();

        self.close_at_exit_within(limit)
    }

    pub(crate) fn close_at_exit_within(mut self, limit: Duration) -> Result<(), ApiError> {
        run_within(&self.props.observer(), limit, move || {
            let committed = self.commit_and_leave();

            // The consumer is closed directly, because its `Drop` checks only every 100 ms whether closing is done.
            // SAFETY: `self` holds the client, and its thread has ended.
            unsafe { rdkafka_sys::rd_kafka_consumer_close(self.consumer.client().native_ptr()) };
            std::mem::forget(self);
            committed
        })
    }

    fn close_timeout(&self) -> Duration {
        self.props.observer().wait_limit().unwrap_or(CLOSE_TIMEOUT)
    }

    fn commit_and_leave(&mut self) -> Result<(), ApiError> {
        let committed = if self.auto_commit {
            self.positions.commit(&self.consumer, CommitMode::Sync)
        } else {
            Ok(())
        };
        // Leaving revokes the partitions, which would otherwise commit the same positions again.
        self.positions.clear();
        self.leave();
        committed
    }

    fn leave(&mut self) {
        self.stop.store(true, Ordering::Release);
        // Unsubscribing wakes the poll loop. A static member skips it, because it must stay in its group when it
        // closes.
        if !self.props.contains_key("group.instance.id") {
            self.consumer.unsubscribe();
        }
        if let Some(poll_thread) = self.poll_thread.take() {
            // A panic has already been printed.
            let _ = poll_thread.join();
        }
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        self.leave();
    }
}

/// librdkafka's commit has no timeout, and never returns if its coordinator has died during an earlier commit. So the
/// closing runs on a thread, which is left behind after `limit`.
fn run_within(
    observer: &Observer,
    limit: Duration,
    close: impl FnOnce() -> Result<(), ApiError> + Send + 'static,
) -> Result<(), ApiError> {
    let (done, result) = std::sync::mpsc::channel();
    let thread = std::thread::Builder::new().name("kt-group-close".to_owned());
    thread
        .spawn(move || done.send(close()))
        .map_err(|e| ApiError::kafka(format!("Cannot start the thread that leaves the group: {e}")))?;

    let started = Instant::now();
    loop {
        match result.recv_timeout(CLOSE_CHECK_INTERVAL) {
            Ok(closed) => return closed,
            Err(RecvTimeoutError::Timeout) if started.elapsed() < limit && !observer.has_given_up() => {}
            Err(_) => {
                let seconds = started.elapsed().as_secs();
                let text = format!("the group's coordinator has not responded for {seconds} s");
                return Err(ApiError::timeout(text));
            }
        }
    }
}

fn commit_interval(props: &Properties) -> Duration {
    let configured_ms = props.get("auto.commit.interval.ms").and_then(|v| v.trim().parse().ok());

    Duration::from_millis(configured_ms.unwrap_or(DEFAULT_COMMIT_INTERVAL_MS))
}

/// Ends the member with Java's error if the cluster is too old for its properties. librdkafka would not report that.
async fn fail_if_cluster_too_old(props: Properties, updates: mpsc::UnboundedSender<AssignmentUpdate>) {
    tokio::select! {
        refusal = too_old::member_refusal(&props) => {
            let _ = updates.send(AssignmentUpdate {
                assignment: Err(refusal),
                rebalances: 0,
            });
        }
        () = updates.closed() => {}
    }
}

fn subscribe(consumer: &BaseConsumer<Context>, topics: &[&str]) -> Result<(), ApiError> {
    if topics.is_empty() {
        consumer.unsubscribe();
        return Ok(());
    }
    consumer.subscribe(topics).map_err(|e| to_api_error(&e))
}
