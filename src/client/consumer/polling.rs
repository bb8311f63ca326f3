//! The caller's side of a consumer: it takes the news of the thread and of the group, and returns events.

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

/// How long a range waits for records before it asks whether they can still come.
const SILENCE: Duration = Duration::from_secs(1);

/// Reads partitions side by side, each in the order of its offsets.
#[derive(Debug)]
pub struct Consumer {
    /// It asks the thread until it has left its group, so it is dropped first.
    #[cfg(feature = "librdkafka")]
    pub(super) member: Option<crate::librdkafka::membership::Member>,
    pub(super) ledger: Ledger,
    /// `None` once positions have changed, or after an error. It starts again with the next wait.
    pub(super) reading: Option<Reading>,
    /// How many there have been.
    readings: u64,
    pub(super) watch: Option<Task<()>>,
    end_check: Option<EndCheck>,
    pub(super) background: Background,
}

/// Asks for the ends of a range's partitions while nothing arrives.
#[derive(Debug)]
struct EndCheck {
    /// For a leader that does not answer.
    patience: Duration,
    state: Waiting,
    silence: Pin<Box<Sleep>>,
}

#[derive(Debug)]
enum Waiting {
    No,
    InSilence,
    ForEnds(Task<Items<TopicPartition, i64>>),
}

impl Consumer {
    /// Reads partitions for ever, and waits for those that are unknown or offline. `known` are their topics as they were when
    /// the offsets were chosen, and with a pattern all that matched. Without them, the first answer of the cluster counts.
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
        let catalog = Catalog::new(known, pattern.is_some());
        let mut consumer = Self::new(Background::start(settings, catalog, pattern)?, coverage);
        consumer.watch = Some(consumer.background.watch(false));
        consumer.begin(assignments);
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
        consumer.begin(assignments);
        Ok(consumer)
    }

    /// Reads partitions up to their ends, which each must have. What cannot come any more is a [`Gap`], and so is what a
    /// leader has that is silent for longer than `patience`.
    ///
    /// # Errors
    /// No thread can be started.
    pub fn of_range(
        settings: Settings,
        assignments: Vec<Assignment>,
        known: &[KnownTopic],
        patience: Duration,
    ) -> Result<Self, ApiError> {
        let background = Background::start(settings, Catalog::new(known, false), None)?;
        let silence = {
            let _timers = background.shared.runtime.enter();
            Box::pin(tokio::time::sleep(SILENCE))
        };
        let mut consumer = Self::new(background, Coverage::Range);
        consumer.end_check = Some(EndCheck {
            patience,
            state: Waiting::No,
            silence,
        });
        consumer.begin(assignments);
        Ok(consumer)
    }

    pub(super) fn new(background: Background, coverage: Coverage) -> Self {
        Self {
            #[cfg(feature = "librdkafka")]
            member: None,
            ledger: Ledger::new(coverage, background.shared.settings.policy),
            reading: None,
            readings: 0,
            watch: None,
            end_check: None,
            background,
        }
    }

    fn begin(&mut self, assignments: Vec<Assignment>) {
        for assignment in assignments {
            self.place(assignment);
        }
        self.read();
    }

    fn place(&mut self, Assignment { partition, start, end }: Assignment) {
        let is_empty = start.offset().zip(end).is_some_and(|(start, end)| start >= end);
        if !is_empty {
            let position = Position {
                incarnation: self.background.shared.catalog().incarnation(&partition.topic),
                next: start,
                leader_epoch: None,
                end,
            };
            self.ledger.positions.insert(partition, position);
        }
    }

    fn read(&mut self) {
        if self.reading.is_none() && !self.ledger.positions.is_empty() {
            self.readings += 1;
            let shared = self.background.shared.clone();
            self.reading = Some(Reading::start(shared, self.readings, &self.ledger.positions));
        }
    }

    /// Waits for what comes next. Cancel safe. After an error, another call reads on from the same positions.
    ///
    /// # Errors
    /// Those that are fatal to Java's consumer, such as missing authorization.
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
            self.read();
            ready!(self.poll_ends(context));
        }
    }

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
            // The thread's sender lives as long as the consumer.
            if let Some(message) = ready!(self.background.messages.poll_recv(context)) {
                self.take(message)?;
            }
        }
    }

    fn take(&mut self, message: Message) -> Result<(), ApiError> {
        match message {
            Message::Read(number, _) if self.reading.is_none() || number != self.readings => {}
            Message::Read(_, Ok(fetched)) => self.enter(fetched),
            Message::Read(_, Err(e)) => {
                self.reading = None;
                return Err(e);
            }
            Message::Changed(change) => {
                if self.ledger.apply(&change) {
                    self.reading = None;
                }
            }
            Message::Failed(e) => {
                // Another call looks again.
                self.watch = Some(self.background.watch(false));
                return Err(e);
            }
        }
        Ok(())
    }

    fn enter(&mut self, fetched: Fetched) {
        if let Some(check) = &mut self.end_check {
            check.state = Waiting::No;
        }
        if let Some(position) = self.ledger.positions.get_mut(&fetched.partition) {
            position.leader_epoch = fetched.leader_epoch_at(fetched.next_offset - 1);
        }
        if let Some(position) = self.ledger.enter(&fetched.partition, fetched.from..fetched.next_offset) {
            self.ledger.events.push_back(Event::Records(Chunk {
                fetched,
                incarnation: position.incarnation,
                end: position.end.unwrap_or(i64::MAX),
                times: Times::ALL,
                aborted: Vec::new(),
            }));
        }
    }

    /// Ready once the ends of a silent range have been compared with what is left of it.
    fn poll_ends(&mut self, context: &mut Context<'_>) -> Poll<()> {
        let Some(check) = &mut self.end_check else {
            return Poll::Pending;
        };
        loop {
            match &mut check.state {
                Waiting::No => {
                    check.silence.as_mut().reset(Instant::now() + SILENCE);
                    check.state = Waiting::InSilence;
                }
                Waiting::InSilence => {
                    ready!(check.silence.as_mut().poll(context));
                    let partitions = self.ledger.positions.keys().cloned().collect();
                    check.state = Waiting::ForEnds(ask_for_ends(&self.background, partitions, check.patience));
                }
                Waiting::ForEnds(task) => {
                    let ends = ready!(Pin::new(&mut task.0).poll(context));
                    check.state = Waiting::No;
                    for (partition, end) in ends.unwrap_or_default() {
                        self.ledger.check(&partition, end);
                    }
                    return Poll::Ready(());
                }
            }
        }
    }

    /// Looks at the topics now. What has changed is among the next events.
    ///
    /// # Errors
    /// The cluster does not answer, or the pattern cannot decide.
    #[boxed]
    pub async fn refresh(&self) -> Result<(), ApiError> {
        let shared = self.background.shared.clone();
        let mut task = Task(self.background.shared.runtime.spawn(async move { shared.look().await }));
        match (&mut task.0).await {
            Ok(looked) => looked.map(drop),
            Err(e) => Err(ApiError::kafka(format!("The fetch thread has stopped: {e}"))),
        }
    }

    /// Stops fetching, and drops what was fetched ahead. The next wait reads on from the same positions.
    #[doc(hidden)]
    pub fn pause(&mut self) {
        self.reading = None;
    }

    /// Goes on at an offset of a partition, which need not have been read so far.
    pub fn seek(&mut self, partition: &TopicPartition, offset: i64) {
        self.reading = None;
        self.background.shared.catalog().forget_fetches(partition);
        self.place(Assignment::new(partition.clone(), Start::Offset(offset)));
        let is_outdated = |event: &Event| matches!(event, Event::Records(chunk) if chunk.partition() == partition);
        self.ledger.events.retain(|event| !is_outdated(event));
    }

    /// Whether the topic that a chunk comes from has not been deleted since, as far as is known.
    pub fn is_current(&self, chunk: &Chunk) -> bool {
        let catalog = self.background.shared.catalog();
        catalog.is_alive(&chunk.partition().topic, chunk.incarnation)
    }

    /// The topics that are followed, sorted.
    pub fn topics(&self) -> Vec<Arc<str>> {
        self.background.shared.catalog().names()
    }

    pub fn statistics(&self) -> FetchStatistics {
        *self.background.shared.statistics.lock()
    }

    /// Ends reading, and returns the gaps that have not been reported. What is left of a range is among them.
    pub fn give_up(&mut self, why: &str) -> Vec<Gap> {
        for partition in Vec::from_iter(self.ledger.positions.keys().cloned()) {
            let cause = Cause::Unavailable(why.to_owned());
            self.ledger.cut(&partition, i64::MIN, cause);
        }
        let gap = |event| if let Event::Gap(gap) = event { Some(gap) } else { None };
        self.ledger.events.drain(..).filter_map(gap).collect()
    }
}

fn ask_for_ends(
    background: &Background,
    partitions: Vec<TopicPartition>,
    patience: Duration,
) -> Task<Items<TopicPartition, i64>> {
    let shared = background.shared.clone();
    Task(background.shared.runtime.spawn(async move {
        // Reading fails for the same reason, and tells it.
        let Ok(admin) = shared.admin().await else {
            return Vec::new();
        };
        let specs = Vec::from_iter(partitions.into_iter().map(|partition| (partition, OffsetSpec::Latest)));
        let list = async |limit| {
            admin
                .with_timeout(limit)
                .list_offsets(&specs, shared.settings.fetch.isolation)
                .await
        };

        // A timeout closes the connection. If that was half-open, as after a VPN has reconnected, the next attempt succeeds.
        let mut ends = list(patience / 2).await;
        if ends
            .iter()
            .any(|(_, end)| end.as_ref().is_err_and(ApiError::is_retriable))
        {
            ends = list(patience / 2).await;
        }

        let offsets = ends
            .into_iter()
            .map(|(partition, end)| (partition, end.map(|end| end.offset)));
        offsets.collect()
    }))
}
