//! The part of a [`Consumer`] that runs on the caller's thread.
//!
//! The background thread sends fetched records and topic changes as messages. Each poll passes those messages to the
//! *ledger*, which holds the position in each partition, and queues the events that the caller receives:
//!
//! ```text
//! background thread --Message--> handle_message --> ledger --Event--> Consumer::next
//! ```
//!
//! Whenever positions change for another reason than a fetch, such as a seek, the consumer drops its running fetches,
//! and the next poll starts new ones. The consumer of a *range* stops at a fixed offset in each partition.
//!
//! The *catalog* has the topics that the consumer knows. It numbers their *incarnations*: a topic that is deleted and
//! created again is a new incarnation, in which the old offsets mean nothing.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use kt_formats::TopicPartition;
use kt_formats::boxed;
use tokio::time::{Instant, Sleep};

use super::background::{Background, Message};
use super::catalog::{Catalog, KnownTopic};
use super::chunk::{Chunk, Times};
use super::event::{Assignment, Event};
use super::fetch::{FetchStatistics, Fetched, Reading, Start};
use super::gap::{Cause, Gap};
use super::ledger::{Coverage, Ledger, Position};
use super::settings::{Scope, Settings};
use crate::admin::{Admin, Items, OffsetSpec};
use crate::error::ApiError;
use crate::net::thread::Task;
use crate::wording;

/// How long the consumer of a range waits for records before it checks whether they still exist.
const IDLE_TIME: Duration = Duration::from_secs(1);

/// Reads several partitions concurrently, each in the order of its offsets.
#[derive(Debug)]
pub struct Consumer {
    /// The member uses the background thread until it has left its group, so this field must be dropped first.
    #[cfg(feature = "librdkafka")]
    pub(super) member: Option<crate::librdkafka::membership::Member>,
    pub(super) ledger: Ledger,
    /// The running fetches. `None` after positions have changed or an error has occurred, until the next poll.
    pub(super) fetches: Option<Reading>,
    /// Counts how often fetches were started, so that late messages from replaced fetches can be ignored.
    fetch_generation: u64,
    /// Refreshes the topics' metadata periodically. The consumer of a range has no such task.
    pub(super) refresh_task: Option<Task<()>>,
    /// Only the consumer of a range has this.
    end_check: Option<EndCheck>,
    pub(super) background: Background,
}

/// Requests the end offsets of a range's partitions while no records arrive. Without this check, the consumer would
/// wait for ever for records that were truncated, or whose leader is down.
#[derive(Debug)]
struct EndCheck {
    /// How long a leader may take to respond before its partitions are skipped.
    leader_timeout: Duration,
    state: EndCheckState,
    idle_timer: Pin<Box<Sleep>>,
}

#[derive(Debug)]
enum EndCheckState {
    NotStarted,
    WaitingForRecords,
    RequestInFlight(Task<Items<TopicPartition, i64>>),
}

impl Consumer {
    /// Reads partitions for ever, and waits for partitions that are unknown or offline.
    ///
    /// `known` describes the topics as they were when the caller chose the offsets. With a pattern, it must list all
    /// topics that matched. Changes are reported relative to `known`, or else to the first Metadata response.
    ///
    /// # Errors
    /// No thread can be started.
    pub fn assigned(
        settings: Settings,
        assignments: Vec<Assignment>,
        scope: Scope,
        known: &[KnownTopic],
    ) -> Result<Self, ApiError> {
        let (coverage, pattern) = match scope {
            Scope::Assigned => (Coverage::Assigned, None),
            Scope::Topics => (Coverage::Topics, None),
            Scope::Matching(pattern) => (Coverage::Pattern, Some(pattern)),
        };
        // With a pattern, `known` lists every topic that matched, so any other match is a new topic.
        let has_listed_pattern = pattern.is_some();
        let catalog = Catalog::new(known, has_listed_pattern);

        let mut consumer = Self::new(Background::start(settings, catalog, pattern)?, coverage);
        consumer.start_refresh_loop();
        consumer.start_reading(assignments);
        Ok(consumer)
    }

    /// Like [`Consumer::assigned`] with [`Scope::Assigned`], but it starts with the leaders that `admin` has cached.
    ///
    /// # Errors
    /// No thread can be started.
    #[doc(hidden)]
    pub fn with_admin(
        admin: &Admin,
        settings: Settings,
        assignments: Vec<Assignment>,
        known: &[KnownTopic],
    ) -> Result<Self, ApiError> {
        let mut consumer = Self::assigned(settings, Vec::new(), Scope::Assigned, known)?;

        consumer.background.shared.use_admin(admin);
        consumer.start_reading(assignments);
        Ok(consumer)
    }

    /// Reads partitions up to a fixed offset, so each assignment must have an end.
    ///
    /// Offsets that can no longer be read are reported as a [`Gap`]. That includes the remaining offsets of a leader
    /// that does not respond within `leader_timeout`, or fails all fetches for that long.
    ///
    /// # Errors
    /// No thread can be started.
    pub fn of_range(
        settings: Settings,
        assignments: Vec<Assignment>,
        known: &[KnownTopic],
        leader_timeout: Duration,
    ) -> Result<Self, ApiError> {
        let has_listed_pattern = false;
        let background = Background::start(settings, Catalog::new(known, has_listed_pattern), None)?;

        // A timer belongs to a runtime, and the caller may not have one.
        let idle_timer = {
            let _runtime_guard = background.shared.runtime.enter();
            Box::pin(tokio::time::sleep(IDLE_TIME))
        };

        let mut consumer = Self::new(background, Coverage::Range);
        consumer.end_check = Some(EndCheck {
            leader_timeout,
            state: EndCheckState::NotStarted,
            idle_timer,
        });
        *consumer.background.shared.stall_limit.lock() = Some(leader_timeout);
        consumer.start_reading(assignments);
        Ok(consumer)
    }

    pub(super) fn new(background: Background, coverage: Coverage) -> Self {
        Self {
            #[cfg(feature = "librdkafka")]
            member: None,
            ledger: Ledger::new(coverage, background.shared.settings.policy),
            fetches: None,
            fetch_generation: 0,
            refresh_task: None,
            end_check: None,
            background,
        }
    }

    fn start_refresh_loop(&mut self) {
        let refresh_immediately = false;
        self.refresh_task = Some(self.background.spawn_refresh_loop(refresh_immediately));
    }

    fn start_reading(&mut self, assignments: Vec<Assignment>) {
        for assignment in assignments {
            self.set_position(assignment);
        }
        self.ensure_fetching();
    }

    fn set_position(&mut self, Assignment { partition, start, end }: Assignment) {
        // An empty range needs no position.
        if let Some(first) = start.offset()
            && let Some(end) = end
            && first >= end
        {
            return;
        }

        let position = Position {
            incarnation: self.background.shared.catalog().incarnation(&partition.topic),
            next: start,
            leader_epoch: None,
            end,
        };
        self.ledger.positions.insert(partition, position);
    }

    /// Starts fetching from the current positions, unless fetches are already running.
    fn ensure_fetching(&mut self) {
        if self.fetches.is_none() && !self.ledger.positions.is_empty() {
            self.fetch_generation += 1;
            let shared = self.background.shared.clone();
            self.fetches = Some(Reading::start(shared, self.fetch_generation, &self.ledger.positions));
        }
    }

    /// Waits for the next event. Cancel safe. After an error, another call resumes at the same positions.
    ///
    /// # Errors
    /// The errors that are fatal to Java's consumer, such as missing authorization.
    pub async fn next(&mut self) -> Result<Event, ApiError> {
        poll_fn(|context| self.poll_next(context)).await
    }

    /// Like [`Consumer::next`], but does not wait, and does not start reading again.
    pub fn try_next(&mut self) -> Option<Result<Event, ApiError>> {
        match self.poll_event(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(event) => Some(event),
            Poll::Pending => None,
        }
    }

    fn poll_next(&mut self, context: &mut Context<'_>) -> Poll<Result<Event, ApiError>> {
        loop {
            if let Poll::Ready(event) = self.poll_event(context) {
                return Poll::Ready(event);
            }
            self.ensure_fetching();
            // A finished check may have queued gaps or ended the range, so the loop looks for events again.
            ready!(self.poll_end_check(context));
        }
    }

    /// Returns the next queued event, and handles messages of the background thread until there is one.
    fn poll_event(&mut self, context: &mut Context<'_>) -> Poll<Result<Event, ApiError>> {
        loop {
            if let Some(event) = self.ledger.events.pop_front() {
                return Poll::Ready(Ok(event));
            }
            if self.ledger.is_finished() {
                return Poll::Ready(Ok(Event::End));
            }
            #[cfg(feature = "librdkafka")]
            if let Poll::Ready(event) = self.poll_group(context) {
                return Poll::Ready(event);
            }
            // The channel never closes, because its sender lives as long as the consumer.
            if let Some(message) = ready!(self.background.messages.poll_recv(context)) {
                self.handle_message(message)?;
            }
        }
    }

    fn handle_message(&mut self, message: Message) -> Result<(), ApiError> {
        match message {
            Message::Read(generation, _) if self.is_outdated(generation) => {}
            Message::Read(_, Ok(fetched)) => self.handle_fetched(fetched),
            Message::Read(_, Err(e)) => {
                self.fetches = None;
                return Err(e);
            }
            Message::Stalled { reading_id, .. } if self.is_outdated(reading_id) => {}
            Message::Stalled { partitions, why, .. } if self.ledger.coverage == Coverage::Range => {
                for partition in &partitions {
                    self.ledger.skip_rest(partition, Cause::Unavailable(why.clone()));
                }
            }
            Message::Stalled {
                mut partitions, why, ..
            } => {
                self.fetches = None;
                partitions.sort();

                let listed = wording::list("partition", &partitions);
                return Err(ApiError::timeout(format!("gave up waiting for {listed}: {why}")));
            }
            Message::Changed(change) => {
                let positions_changed = self.ledger.apply(&change);
                if positions_changed {
                    self.fetches = None;
                }
            }
            Message::Failed(e) => {
                // The refresh loop has ended with this error. The caller may poll again, so start a new loop.
                self.start_refresh_loop();
                return Err(e);
            }
        }
        Ok(())
    }

    /// Whether the fetches of this generation have been dropped. Their results belong to outdated positions.
    fn is_outdated(&self, generation: u64) -> bool {
        self.fetches.is_none() || generation != self.fetch_generation
    }

    fn handle_fetched(&mut self, fetched: Fetched) {
        // The consumer is not idle, so the check of the end offsets starts over.
        if let Some(check) = &mut self.end_check {
            check.state = EndCheckState::NotStarted;
        }

        if let Some(position) = self.ledger.positions.get_mut(&fetched.partition) {
            position.leader_epoch = fetched.leader_epoch_at(fetched.next_offset - 1);
        }

        let offsets = fetched.from..fetched.next_offset;
        if let Some(position) = self.ledger.note_received(&fetched.partition, offsets) {
            self.ledger.events.push_back(Event::Records(Chunk {
                fetched,
                incarnation: position.incarnation,
                end: position.end.unwrap_or(i64::MAX),
                times: Times::ALL,
                aborted: Vec::new(),
            }));
        }
    }

    /// Drives the [`EndCheck`]. Ready once the ledger has compared the partitions' end offsets with the unread offsets.
    fn poll_end_check(&mut self, context: &mut Context<'_>) -> Poll<()> {
        let Some(check) = &mut self.end_check else {
            return Poll::Pending;
        };
        loop {
            match &mut check.state {
                EndCheckState::NotStarted => {
                    check.idle_timer.as_mut().reset(Instant::now() + IDLE_TIME);
                    check.state = EndCheckState::WaitingForRecords;
                }
                EndCheckState::WaitingForRecords => {
                    ready!(check.idle_timer.as_mut().poll(context));
                    let partitions = self.ledger.positions.keys().cloned().collect();
                    check.state = EndCheckState::RequestInFlight(spawn_end_lookup(
                        &self.background,
                        partitions,
                        check.leader_timeout,
                    ));
                }
                EndCheckState::RequestInFlight(task) => {
                    let ends = ready!(Pin::new(&mut task.0).poll(context));
                    check.state = EndCheckState::NotStarted;
                    for (partition, end) in ends.unwrap_or_default() {
                        self.ledger.check_end(&partition, end);
                    }
                    return Poll::Ready(());
                }
            }
        }
    }

    /// Refreshes the topics' metadata now. Any changes are among the next events.
    ///
    /// # Errors
    /// The cluster does not respond, or the pattern fails on a topic's name.
    #[boxed]
    pub async fn refresh(&self) -> Result<(), ApiError> {
        let shared = self.background.shared.clone();
        let refreshing = async move { shared.refresh_topics().await };
        let mut task = Task(self.background.shared.runtime.spawn(refreshing));

        match (&mut task.0).await {
            Ok(refreshed) => refreshed.map(drop),
            Err(e) => Err(ApiError::kafka(format!("The fetch thread has stopped: {e}"))),
        }
    }

    /// Asks the leaders for the end offset of each partition that the consumer reads, and waits up to `limit` for them.
    #[boxed]
    pub async fn end_offsets(&self, limit: Duration) -> Items<TopicPartition, i64> {
        let partitions = self.ledger.positions.keys().cloned().collect();
        let mut task = spawn_end_lookup(&self.background, partitions, limit);

        (&mut task.0).await.unwrap_or_default()
    }

    /// Whether the consumer still has to return offsets before `end`. That includes a start that is not looked up yet.
    pub fn is_behind(&self, partition: &TopicPartition, end: i64) -> bool {
        let position = self.ledger.positions.get(partition);

        position.is_some_and(|position| position.next.offset().is_none_or(|next| next < end))
    }

    /// Stops fetching, and drops the records that were fetched ahead. The next poll resumes at the same positions.
    #[doc(hidden)]
    pub fn pause(&mut self) {
        self.fetches = None;
    }

    /// Resumes at an offset of a partition. The partition is added if the consumer has not been reading it.
    pub fn seek(&mut self, partition: &TopicPartition, offset: i64) {
        self.fetches = None;
        self.background.shared.catalog().forget_fetches(partition);
        self.set_position(Assignment::new(partition.clone(), Start::Offset(offset)));

        // Records that are already queued come from the old position.
        let is_of_partition = |event: &Event| matches!(event, Event::Records(chunk) if chunk.partition() == partition);
        self.ledger.events.retain(|event| !is_of_partition(event));
    }

    /// Whether the topic that a chunk comes from has not been deleted since, as far as is known.
    pub fn is_current(&self, chunk: &Chunk) -> bool {
        let catalog = self.background.shared.catalog();
        catalog.is_alive(&chunk.partition().topic, chunk.incarnation)
    }

    /// The names of the topics that the consumer tracks, sorted.
    pub fn topics(&self) -> Vec<Arc<str>> {
        self.background.shared.catalog().names()
    }

    pub fn statistics(&self) -> FetchStatistics {
        *self.background.shared.statistics.lock()
    }

    /// Ends reading, and returns the gaps that have not been reported yet, including the unread rest of a range.
    pub fn give_up(&mut self, why: &str) -> Vec<Gap> {
        let partitions: Vec<_> = self.ledger.positions.keys().cloned().collect();
        for partition in partitions {
            self.ledger.skip_rest(&partition, Cause::Unavailable(why.to_owned()));
        }

        let mut gaps = Vec::new();
        for event in self.ledger.events.drain(..) {
            if let Event::Gap(gap) = event {
                gaps.push(gap);
            }
        }
        gaps
    }
}

/// Requests the end offsets of these partitions, on the background thread.
fn spawn_end_lookup(
    background: &Background,
    partitions: Vec<TopicPartition>,
    leader_timeout: Duration,
) -> Task<Items<TopicPartition, i64>> {
    let shared = background.shared.clone();
    Task(background.shared.runtime.spawn(async move {
        // If the client cannot be created, the fetches fail for the same reason and report the error.
        let Ok(admin) = shared.admin().await else {
            return Vec::new();
        };
        let specs: Vec<_> = partitions
            .into_iter()
            .map(|partition| (partition, OffsetSpec::Latest))
            .collect();
        let list_ends = async |limit| {
            admin
                .with_timeout(limit)
                .list_offsets(&specs, shared.settings.fetch.isolation)
                .await
        };

        // The time is split between two attempts, because a timeout closes the connection. If the connection was
        // half-open, for example after a VPN has reconnected, the second attempt succeeds on a new one.
        let mut ends = list_ends(leader_timeout / 2).await;
        let is_worth_retrying = ends
            .iter()
            .any(|(_, end)| end.as_ref().is_err_and(ApiError::is_retriable));
        if is_worth_retrying {
            ends = list_ends(leader_timeout / 2).await;
        }

        let offsets = ends
            .into_iter()
            .map(|(partition, end)| (partition, end.map(|end| end.offset)));
        offsets.collect()
    }))
}
