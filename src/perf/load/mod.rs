//! The one engine that produces: a thread for each producer sends records as they are due.

mod generator;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use kt_client::ApiError;
use kt_client::producer::backlog::{self, StallTimer};
use kt_client::producer::burst::BurstProducer;
use kt_client::producer::statistics::{Obstacles, Statistics};
use kt_client::props::Properties;
use kt_client::reach::Observer;
use tokio::sync::oneshot;

pub(crate) use self::generator::Generator;
use self::generator::{Effort, Task, Worker};
use crate::limits::Strain;
use crate::schedule::Schedule;
use crate::stamp::Clock;
use crate::{Error, Host, Result};

/// How often a test looks at its progress.
pub(crate) const TICK: Duration = Duration::from_millis(100);
/// How long a backlog may delay the end of a test. What is then still in the buffer is not sent.
const GRACE: Duration = Duration::from_secs(5);
const SHORT_GRACE: Duration = Duration::from_secs(1);
/// How long after its end a test waits for a cluster that acknowledges nothing. A failover takes less.
const STALL_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Clone, Debug)]
pub(crate) struct Load {
    pub schedule: Schedule,
    /// The records and the duration count from the end of this time.
    pub warmup: Duration,
    /// Of all producers together.
    pub records: u64,
    pub duration: Option<Duration>,
    /// How long a transaction lasts, if records are sent in transactions.
    pub transaction: Option<Duration>,
    /// How long records may wait without any acknowledgement. `None` sits out an outage until the duration is over.
    pub stall_limit: Option<Duration>,
    /// That of the producers.
    pub observer: Observer,
}

/// What a generator's thread leaves behind.
struct Exit {
    index: usize,
    generator: Generator,
    effort: Effort,
    ended: Instant,
    result: Result<(), ApiError>,
}

/// A load while it is being sent. Dropping it stops the threads.
pub(crate) struct Running {
    task: Arc<Task>,
    host: Arc<dyn Host>,
    producers: Vec<Arc<dyn BurstProducer>>,
    threads: FuturesUnordered<oneshot::Receiver<Exit>>,
    exits: Vec<Exit>,
    obstacles_before: Vec<Obstacles>,
    cpu_before: Option<Duration>,
    /// From when unsent records are withdrawn.
    gives_up_at: Option<Instant>,
    /// The acknowledged records at the last tick.
    acknowledged: u64,
    stall_timer: StallTimer,
    /// For how long the brokers had throttled the producers at the last tick, in all.
    throttled_ms: f64,
    longest_pause: Duration,
    has_given_up: bool,
}

/// A load whose records all have their outcomes.
pub(crate) struct Finished {
    pub generators: Vec<Generator>,
    /// When the last record was acknowledged, or the last transaction committed.
    pub ended: Instant,
    pub strain: Strain,
    /// Whether the cluster has stopped acknowledging records.
    pub has_given_up: bool,
    /// Of each producer. Empty for a short load, unless they were asked for.
    pub statistics: Vec<Statistics>,
}

impl Load {
    /// The value for [`Self::stall_limit`]. A load with a duration ends anyway, unless the user waits less long.
    pub fn stall_limit(props: &Properties, duration: Option<Duration>) -> Option<Duration> {
        let has_limit = duration.is_none() || props.observer().wait_limit().is_some();

        has_limit.then(|| backlog::stall_limit(props))
    }

    /// The time from the start until the last record is due, if there is a limit.
    fn total_duration(&self) -> Option<Duration> {
        self.duration.map(|duration| duration.saturating_add(self.warmup))
    }

    pub fn start(
        self,
        generators: Vec<Generator>,
        clock: Clock,
        started: Instant,
        host: &Arc<dyn Host>,
    ) -> Result<Running> {
        let producers: Vec<_> = generators.iter().map(|generator| generator.producer.clone()).collect();
        let mut running = Running {
            gives_up_at: self
                .total_duration()
                .and_then(|duration| started.checked_add(duration.saturating_add(GRACE))),
            stall_timer: StallTimer::start(self.observer.clone()),
            task: Arc::new(Task {
                warmup_end_us: clock.micros_at(started + self.warmup),
                load: self,
                clock,
                started,
                generators: generators.len() as u64,
                is_stopped: AtomicBool::new(false),
            }),
            host: host.clone(),
            obstacles_before: producers.iter().map(|producer| producer.obstacles()).collect(),
            cpu_before: host.cpu_time(),
            producers,
            threads: FuturesUnordered::new(),
            exits: Vec::new(),
            acknowledged: 0,
            throttled_ms: 0.0,
            longest_pause: Duration::ZERO,
            has_given_up: false,
        };

        for (index, generator) in generators.into_iter().enumerate() {
            running.spawn(index, generator)?;
        }
        Ok(running)
    }
}

impl Running {
    fn spawn(&mut self, index: usize, mut generator: Generator) -> Result {
        let task = self.task.clone();
        let (exit, has_exited) = oneshot::channel();

        let work = move || {
            let mut worker = Worker::new(&task, &mut generator, index as u64);
            let result = worker.run();
            let effort = worker.effort;

            // One failed transaction ends the test.
            if result.is_err() {
                task.is_stopped.store(true, Ordering::Relaxed);
            }

            // This fails if the test has been abandoned.
            let _ = exit.send(Exit {
                index,
                generator,
                effort,
                ended: Instant::now(),
                result,
            });
        };

        let thread = std::thread::Builder::new().name("load".to_owned()).spawn(work);
        thread.map_err(|e| Error::failed(format!("cannot start a thread for producer {}: {e}", index + 1)))?;
        self.threads.push(has_exited);
        Ok(())
    }

    pub fn started(&self) -> Instant {
        self.task.started
    }

    pub fn schedule(&self) -> &Schedule {
        &self.task.load.schedule
    }

    /// Whether all records have been sent, and have their outcomes.
    pub fn has_ended(&self) -> bool {
        self.threads.is_empty()
    }

    /// Sends no further records, and gives those in the buffer some time.
    pub fn stop(&mut self) {
        self.stop_within(GRACE);
    }

    /// Like [`Self::stop`], for a test that is in a hurry.
    pub fn cut_short(&mut self) {
        self.stop_within(SHORT_GRACE);
    }

    fn stop_within(&mut self, grace: Duration) {
        self.task.is_stopped.store(true, Ordering::Relaxed);

        let limit = Instant::now() + grace;
        self.gives_up_at = Some(self.gives_up_at.map_or(limit, |earlier| earlier.min(limit)));
    }

    /// Waits a moment. Returns false once all records have their outcomes. Cancel safe.
    pub async fn tick(&mut self, longest: Duration, acknowledged: u64) -> bool {
        self.give_up_if_stalled(acknowledged);
        let due = Instant::now() + longest;

        // A thread that has panicked leaves nothing.
        if let Ok(Some(Ok(exit))) = tokio::time::timeout(longest, self.threads.next()).await {
            self.exits.push(exit);
        }

        self.longest_pause = self.longest_pause.max(due.elapsed());
        !self.has_ended()
    }

    fn give_up_if_stalled(&mut self, acknowledged: u64) {
        let has_progress = std::mem::replace(&mut self.acknowledged, acknowledged) < acknowledged;
        let overtime = self
            .gives_up_at
            .and_then(|at| Instant::now().checked_duration_since(at));

        // A cluster that makes progress is only slow. A transaction cannot be committed without some of its records.
        if overtime.is_some() && has_progress && self.task.load.transaction.is_none() {
            self.producers.iter().for_each(|producer| producer.withdraw_unsent());
        }

        self.pause_while_throttled();
        let records: usize = self.producers.iter().map(|producer| producer.backlog().records()).sum();
        // In overtime, a thread without records waits for the end of its transaction.
        let waiting = records + usize::from(overtime.is_some());
        let stalled = self.stall_timer.update(acknowledged, waiting);

        // One that makes none is down, and its records fail. `delivery.timeout.ms` would take minutes for that.
        let is_too_late = overtime.is_some_and(|overtime| overtime.min(stalled) >= STALL_TIMEOUT);
        let is_stalled = self.task.load.stall_limit.is_some_and(|limit| stalled >= limit);

        // Giving up is repeated, because a generator that was blocked adds the records that it held.
        if is_too_late || is_stalled || self.has_given_up {
            self.give_up(stalled);
        }
    }

    /// librdkafka shows throttling only in its statistics.
    fn pause_while_throttled(&mut self) {
        let obstacles = self.producers.iter().map(|producer| producer.obstacles());
        let throttled_ms: f64 = obstacles.map(|obstacles| obstacles.throttle_ms).sum();

        let new_ms = throttled_ms - std::mem::replace(&mut self.throttled_ms, throttled_ms);
        if new_ms > 0.0 {
            self.stall_timer
                .pause_until(Instant::now() + Duration::from_millis(new_ms as u64));
        }
    }

    fn give_up(&mut self, waited: Duration) {
        if !std::mem::replace(&mut self.has_given_up, true) {
            let seconds = waited.as_secs();
            self.host.tell(&format!(
                "nothing was acknowledged for {seconds} s, so the records that are left have failed"
            ));
        }

        self.task.is_stopped.store(true, Ordering::Relaxed);
        self.producers.iter().for_each(|producer| producer.backlog().discard());
    }

    /// To be called after [`Self::tick`] has returned false.
    pub async fn finish(mut self, wants_statistics: bool) -> Result<Finished> {
        let cpu_time = self.host.cpu_time().zip(self.cpu_before);
        let mut exits = std::mem::take(&mut self.exits);
        exits.sort_by_key(|exit| exit.index);

        if let Some(error) = exits.iter().find_map(|exit| exit.result.clone().err()) {
            if self.has_given_up {
                return Err(Error::failed(format!(
                    "the cluster has acknowledged {} records, but their last transaction may not be committed",
                    self.acknowledged
                )));
            }
            return Err(error.into());
        }
        if exits.len() < self.producers.len() {
            return Err(Error::failed("the thread of a producer has ended unexpectedly"));
        }

        let ended = exits.iter().map(|exit| exit.ended).max().unwrap_or(self.task.started);
        let elapsed = ended - self.task.started;

        // librdkafka's next statistics take a moment, which would multiply the time of a short test.
        let mut statistics = Vec::new();
        if wants_statistics || elapsed >= Strain::MIN_TIME {
            statistics = self.statistics().await;
        }

        let mut strain = Strain::new(elapsed, cpu_time.map(|(now, before)| now.saturating_sub(before)));
        strain.longest_pause = self.longest_pause;
        for (exit, before) in exits.iter().zip(&self.obstacles_before) {
            let after = exit.generator.producer.obstacles();
            strain.add_producer(exit.effort.sending, exit.effort.idle, before, &after);
        }

        Ok(Finished {
            generators: exits.into_iter().map(|exit| exit.generator).collect(),
            ended,
            strain,
            has_given_up: self.has_given_up,
            statistics,
        })
    }

    async fn statistics(&self) -> Vec<Statistics> {
        let producers = self.producers.iter().cloned();
        let asked = producers.map(|producer| tokio::task::spawn_blocking(move || producer.statistics()));

        join_all(asked)
            .await
            .into_iter()
            .map(Result::unwrap_or_default)
            .collect()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.task.is_stopped.store(true, Ordering::Relaxed);
    }
}

/// Closes the producers side by side, because each of librdkafka's waits for its threads.
pub(crate) async fn close(generators: Vec<Generator>) {
    let closing = generators
        .into_iter()
        .map(|generator| tokio::task::spawn_blocking(move || drop(generator)));
    join_all(closing).await;
}
