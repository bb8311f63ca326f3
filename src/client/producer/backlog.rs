//! Lets another thread count or discard the records that a producer still has to deliver.
//!
//! kt has several kinds of producers, each with its own queue. So each supplies the two operations as closures.

use std::time::{Duration, Instant};

use crate::config::millis;
use crate::net::reach::Observer;
use crate::props::Properties;

/// The default of `delivery.timeout.ms`.
const JAVA_DELIVERY_TIMEOUT: Duration = Duration::from_secs(120);
/// A producer notices only periodically that records have expired. It knows better than a timer why they have.
const FAILURE_REPORT_TIME: Duration = Duration::from_secs(5);

/// A longer pause between two updates of a [`StallTimer`] means that this process did not run.
const LONGEST_UPDATE_INTERVAL: Duration = Duration::from_millis(1500);

/// A handle to a producer's queue. It does not keep the producer alive.
pub struct Backlog {
    records: Box<dyn Fn() -> usize + Send + Sync>,
    discard: Box<dyn Fn() + Send + Sync>,
}

impl std::fmt::Debug for Backlog {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Backlog").field("records", &self.records()).finish()
    }
}

impl Backlog {
    #[doc(hidden)]
    pub fn new(
        records: impl Fn() -> usize + Send + Sync + 'static,
        discard: impl Fn() + Send + Sync + 'static,
    ) -> Self {
        Self {
            records: Box::new(records),
            discard: Box::new(discard),
        }
    }

    /// The number of records that are neither acknowledged nor failed.
    pub fn records(&self) -> usize {
        (self.records)()
    }

    /// Fails all these records, which ends the calls that wait for them. Those in flight may still be written.
    pub fn discard(&self) {
        (self.discard)();
    }
}

/// Notices that records wait while the cluster acknowledges none. A cluster that makes any progress is only slow.
#[doc(hidden)]
#[derive(Debug)]
pub struct StallTimer {
    observer: Observer,
    acknowledged: u64,
    last_progress: Instant,
    last_update: Instant,
}

impl StallTimer {
    pub fn start(observer: Observer) -> Self {
        Self {
            observer,
            acknowledged: 0,
            last_progress: Instant::now(),
            last_update: Instant::now(),
        }
    }

    /// The time until `end` does not count, because a broker throttles the producer.
    pub fn pause_until(&mut self, end: Instant) {
        self.last_progress = self.last_progress.max(end);
    }

    /// Takes the current counts, and returns how long the producer has been stalled.
    pub fn update(&mut self, acknowledged: u64, waiting_records: usize) -> Duration {
        let has_progress = std::mem::replace(&mut self.acknowledged, acknowledged) != acknowledged;

        let was_suspended =
            std::mem::replace(&mut self.last_update, Instant::now()).elapsed() > LONGEST_UPDATE_INTERVAL;

        // librdkafka's responses show only here.
        if has_progress {
            self.observer.note_response();
        }
        if has_progress || was_suspended || waiting_records == 0 {
            self.pause_until(Instant::now());
        }
        if let Some(end) = self.observer.throttled_until() {
            self.pause_until(end);
        }

        self.last_progress.elapsed()
    }
}

/// How long a producer with these properties may be stalled before its command gives up. Without a limit from the
/// command, that is the time after which its oldest records have failed anyway.
#[doc(hidden)]
pub fn stall_limit(props: &Properties) -> Duration {
    let timeout = millis(props, "delivery.timeout.ms", 0).max(JAVA_DELIVERY_TIMEOUT);

    match props.observer().wait_limit() {
        Some(limit) => limit + millis(props, "linger.ms", 0),
        None => timeout + FAILURE_REPORT_TIME,
    }
}
