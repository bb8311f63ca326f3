//! The thread that feeds one producer. It is not async, because timers of async runtimes are only accurate to a
//! millisecond, which would be added to every latency that counts from a record's due time.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use futures_util::future::try_join_all;
use kt_changes::writes::Admission;
use kt_client::ApiError;
use kt_client::producer::burst::{BurstProducer, Reports};
use kt_client::props::Properties;

use super::Load;
use crate::library::Topic;
use crate::records::{Records, Shape};
use crate::stamp::{Clock, Timing};

/// The records of a burst share one due time and one send time, so a burst covers only this much of the schedule.
const MAX_BURST_SECONDS: f64 = 0.0001;
/// For the same reason, handing a burst over should take no longer than this.
const MAX_BURST_TIME: Duration = Duration::from_micros(500);
const MAX_BURST_RECORDS: u64 = 512;
const MAX_BURST_BYTES: usize = 256 << 10;
/// The longest sleep, so that a stop is noticed soon.
const MAX_SLEEP: Duration = Duration::from_millis(50);

/// A producer with its records. It can take part in one load after another.
pub(crate) struct Generator {
    pub producer: Arc<dyn BurstProducer>,
    pub records: Records,
}

impl Generator {
    /// Connects one producer for each set of properties, all at once.
    pub async fn connect_all(
        admission: &Admission,
        topic: &Topic,
        clients: impl Iterator<Item = Properties>,
        shape: &Shape,
        reports: Arc<dyn Reports>,
    ) -> Result<Vec<Self>, ApiError> {
        let connecting = clients.map(|props| topic.clone().connect(admission.clone(), props, reports.clone()));
        let producers = try_join_all(connecting).await?;

        let generators = (0..).zip(producers).map(|(index, producer)| Self {
            producer,
            records: Records::new(shape.clone(), index),
        });
        Ok(generators.collect())
    }
}

/// What all generators of a load share.
pub(super) struct Task {
    pub load: Load,
    pub clock: Clock,
    pub started: Instant,
    /// By the clock.
    pub warmup_end_us: u64,
    pub generators: u64,
    pub is_stopped: AtomicBool,
}

/// How a generator has spent its time.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Effort {
    /// From the start until the last record was handed over.
    pub sending: Duration,
    /// Waiting for the schedule, or for commits.
    pub idle: Duration,
}

/// A generator at work. Of the load's records, it sends every n-th.
pub(super) struct Worker<'a> {
    task: &'a Task,
    generator: &'a mut Generator,
    next_number: u64,
    /// Its share of the load's records. Those of the warm-up do not count.
    records_left: u64,
    burst_records: u64,
    max_burst_records: u64,
    transaction_start: Option<Instant>,
    pub effort: Effort,
}

impl<'a> Worker<'a> {
    pub fn new(task: &'a Task, generator: &'a mut Generator, index: u64) -> Self {
        let by_size = MAX_BURST_BYTES / generator.records.max_value_bytes().max(1);

        Self {
            task,
            generator,
            next_number: index,
            records_left: task.load.records.saturating_sub(index).div_ceil(task.generators),
            burst_records: 1,
            max_burst_records: (by_size as u64).clamp(1, MAX_BURST_RECORDS),
            transaction_start: None,
            effort: Effort::default(),
        }
    }

    /// Returns once all its records have their outcomes.
    pub fn run(&mut self) -> Result<(), ApiError> {
        let task = self.task;

        while self.records_left > 0 && !task.is_stopped.load(Ordering::Relaxed) {
            let now = Instant::now();
            let elapsed = now - task.started;
            if task.load.total_duration().is_some_and(|duration| elapsed >= duration) {
                break;
            }

            let seconds = elapsed.as_secs_f64();
            let due = task.load.schedule.due(self.next_number).unwrap_or(seconds);
            if due > seconds {
                self.sleep(due - seconds, elapsed);
                continue;
            }

            let timing = Timing {
                sent_us: task.clock.micros_at(now),
                delay_us: ((seconds - due) * 1e6) as u32,
            };
            self.begin_transaction(now)?;
            self.send(self.records_due_by(seconds.min(due + MAX_BURST_SECONDS)), timing);
            self.adapt_burst(now.elapsed());
            self.commit_if_due(now)?;
        }
        self.effort.sending = task.started.elapsed();

        if self.transaction_start.is_some() {
            self.generator.producer.commit_transaction()?;
        }
        self.generator.producer.flush();
        Ok(())
    }

    fn sleep(&mut self, seconds: f64, elapsed: Duration) {
        let until_end = self
            .task
            .load
            .total_duration()
            .map_or(Duration::MAX, |duration| duration - elapsed);
        let until_due = Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX);

        let since = Instant::now();
        std::thread::sleep(until_due.min(until_end).min(MAX_SLEEP));
        self.effort.idle += since.elapsed();
    }

    /// How many of its own records the next burst has.
    fn records_due_by(&self, seconds: f64) -> u64 {
        let scheduled = self.task.load.schedule.records_within(seconds);
        let end = scheduled.map_or(u64::MAX, |records| (records as u64).saturating_add(1));

        let share = end.saturating_sub(self.next_number).div_ceil(self.task.generators);
        share.min(self.records_left).clamp(1, self.burst_records)
    }

    fn send(&mut self, count: u64, timing: Timing) {
        self.generator.records.send(&*self.generator.producer, count, timing);
        self.next_number += count * self.task.generators;

        if timing.sent_us >= self.task.warmup_end_us {
            self.records_left -= count;
        }
    }

    fn adapt_burst(&mut self, took: Duration) {
        self.burst_records = match took <= MAX_BURST_TIME {
            true => (self.burst_records * 2).min(self.max_burst_records),
            false => (self.burst_records / 2).max(1),
        };
    }

    fn begin_transaction(&mut self, now: Instant) -> Result<(), ApiError> {
        if self.task.load.transaction.is_some() && self.transaction_start.is_none() {
            self.generator.producer.begin_transaction()?;
            self.transaction_start = Some(now);
        }
        Ok(())
    }

    fn commit_if_due(&mut self, now: Instant) -> Result<(), ApiError> {
        let Some((start, length)) = self.transaction_start.zip(self.task.load.transaction) else {
            return Ok(());
        };

        if now - start >= length {
            let since = Instant::now();
            self.generator.producer.commit_transaction()?;
            self.transaction_start = None;
            self.effort.idle += since.elapsed();
        }
        Ok(())
    }
}
