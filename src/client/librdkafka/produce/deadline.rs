//! Enforces `delivery.timeout.ms` in place of librdkafka, so that a timeout never writes a record twice.
//!
//! When librdkafka expires a record, it bumps the producer epoch and gives all other records new sequence numbers.
//! Records that the broker has already stored are then written again. So kt disables librdkafka's timeout, and a thread
//! tracks the age of the records. Once the oldest is overdue, the healthy partitions get a moment to finish, all
//! remaining records fail, and the caller continues with a new producer, the *successor*.
//!
//! Records are identified by their *line number*, an ascending number that the caller gives each of them.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rdkafka::producer::ThreadedProducer;

use super::reports::Reports;
use super::{Context, Producer, flush_until};
use crate::error::ApiError;
use crate::librdkafka;
use crate::librdkafka::backlog::Backlog;
use crate::librdkafka::partitioner::Partitioner;
use crate::props::Properties;

/// How often the deadline is checked. Records that are sent within this time share one [`Cohort`].
const PRECISION: Duration = Duration::from_millis(100);
/// How long the healthy partitions may take to finish after a record has expired.
const DRAIN_LIMIT: Duration = Duration::from_millis(1500);

/// Records with consecutive line numbers that were sent at about the same time.
struct Cohort {
    sent_at: Instant,
    last_line: u64,
    /// How many of the records have neither been acknowledged nor failed.
    pending: usize,
}

/// Tracks the age of the pending records. A producer and its successors share one `Deadline`.
pub(super) struct Deadline {
    cohorts: Mutex<VecDeque<Cohort>>,
    has_expired: AtomicBool,
    /// The backlog of the current producer.
    backlog: Arc<Mutex<Backlog>>,
}

impl Deadline {
    pub fn has_expired(&self) -> bool {
        self.has_expired.load(Ordering::Acquire)
    }

    pub fn backlog(&self) -> Backlog {
        let counted = self.backlog.clone();
        let discarded = self.backlog.clone();

        Backlog::new(move || counted.lock().records(), move || discarded.lock().discard())
    }

    fn add(&self, lines: &[u64]) {
        let Some(&last_line) = lines.last() else { return };

        let mut cohorts = self.cohorts.lock();
        match cohorts.back_mut().filter(|last| last.sent_at.elapsed() < PRECISION) {
            Some(last) => {
                last.last_line = last_line;
                last.pending += lines.len();
            }
            None => cohorts.push_back(Cohort {
                sent_at: Instant::now(),
                last_line,
                pending: lines.len(),
            }),
        }
    }

    /// Takes back these lines, which are the tail of the latest [`Deadline::add`] and were not sent after all.
    fn remove_unsent(&self, lines: &[u64]) {
        if let (Some(first), Some(cohort)) = (lines.first(), self.cohorts.lock().back_mut()) {
            cohort.last_line = first.saturating_sub(1);
            cohort.pending = cohort.pending.saturating_sub(lines.len());
        }
    }

    pub fn note_completed(&self, line: u64) {
        let mut cohorts = self.cohorts.lock();

        let index = cohorts.partition_point(|cohort| cohort.last_line < line);
        if let Some(cohort) = cohorts.get_mut(index) {
            cohort.pending = cohort.pending.saturating_sub(1);
        }
    }

    fn is_overdue(&self, timeout: Duration) -> bool {
        let mut cohorts = self.cohorts.lock();
        while cohorts.front().is_some_and(|oldest| oldest.pending == 0) {
            cohorts.pop_front();
        }

        cohorts.front().is_some_and(|oldest| oldest.sent_at.elapsed() > timeout)
    }
}

impl Producer {
    /// Creates a producer that writes no record twice after a timeout. Records must be sent inside [`Producer::timed`].
    /// Once [`Producer::has_expired`] is true, the caller must switch to the [`Producer::successor`].
    #[doc(hidden)]
    pub fn with_own_deadline(props: &Properties) -> Result<Self, ApiError> {
        Self::supervised(props, Arc::default())
    }

    fn supervised(props: &Properties, reports: Arc<Reports>) -> Result<Self, ApiError> {
        const TIMEOUT: &str = "delivery.timeout.ms";

        let mut config = librdkafka::producer(props)?;

        // Only an idempotent producer without transactions benefits. A timeout aborts a transaction, and without
        // idempotence any retry can write a record twice anyway.
        let is_idempotent = config.rdkafka.get("enable.idempotence") == Some("true");
        let is_transactional = props.contains_key("transactional.id");
        let timeout = match config.rdkafka.get(TIMEOUT).and_then(|ms| ms.parse().ok()) {
            Some(ms) if is_idempotent && !is_transactional => Duration::from_millis(ms),
            _ => return Self::create(config, reports),
        };

        // For librdkafka, 0 means no timeout.
        config.rdkafka.set(TIMEOUT, "0");
        let producer = Self::create(config, reports.clone())?;

        let deadline = reports.deadline.get_or_init(|| Deadline {
            cohorts: Mutex::default(),
            has_expired: AtomicBool::new(false),
            backlog: Arc::new(Mutex::new(Backlog::of(&producer.inner))),
        });
        // A successor inherits the deadline of the expired producer, and has to reset it.
        *deadline.backlog.lock() = Backlog::of(&producer.inner);
        deadline.cohorts.lock().clear();
        deadline.has_expired.store(false, Ordering::Release);

        let inner = Arc::downgrade(&producer.inner);
        let thread = std::thread::Builder::new().name("kt-deadline".to_owned());
        thread
            .spawn(move || supervise(&inner, &reports, timeout))
            .map_err(|e| ApiError::kafka(format!("Cannot start the producer's thread: {e}")))?;
        Ok(producer)
    }

    /// Starts the delivery timeout of these line numbers, which must ascend, and calls `send`. `send` returns how many
    /// of the records it has queued, counted from the first, and this method returns the same number.
    #[doc(hidden)]
    pub fn timed(&self, lines: &[u64], send: impl FnOnce() -> usize) -> usize {
        let Some(deadline) = self.reports.deadline.get() else {
            return send();
        };

        deadline.add(lines);
        let taken = send();
        deadline.remove_unsent(&lines[taken..]);
        taken
    }

    #[doc(hidden)]
    pub fn has_expired(&self) -> bool {
        self.reports.has_expired()
    }

    /// Waits until all records have completed. Returns a producer with a new producer id that shares these reports.
    #[doc(hidden)]
    pub fn successor(&self, props: &Properties) -> Result<Self, ApiError> {
        self.flush();

        Self::supervised(props, self.reports.clone())
    }
}

/// Fails all pending records once the oldest is overdue. Runs until the producer is dropped.
fn supervise(producer: &Weak<ThreadedProducer<Context, Partitioner>>, reports: &Reports, timeout: Duration) {
    let Some(deadline) = reports.deadline.get() else { return };
    let mut has_expired = false;

    loop {
        std::thread::sleep(PRECISION);
        let Some(producer) = producer.upgrade() else { return };

        if !has_expired && deadline.is_overdue(timeout) {
            has_expired = true;
            deadline.has_expired.store(true, Ordering::Release);

            let since = Instant::now();
            flush_until(&producer, || since.elapsed() > DRAIN_LIMIT);
        }

        // The backlog is discarded again and again, because a sender that was blocked on the full buffer adds more
        // records.
        if has_expired {
            Backlog::of(&producer).discard();
        }
    }
}
