//! The time, as all parts of a cluster see it. Tests can step it.
//!
//! A clock has two times. `now_ms` can be stepped, and `steady_ms` measures how long another node has been silent.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use parking_lot::Mutex;

/// A clock that shows milliseconds since 1970. Clones share their offset.
#[derive(Clone, Default)]
pub struct Clock {
    /// How far the clock was stepped, in milliseconds.
    offset_ms: Arc<AtomicI64>,
    steps: Arc<Mutex<Vec<Step>>>,
    /// The time without the steps, in a simulation.
    #[cfg(test)]
    simulated_ms: Option<Arc<AtomicI64>>,
}

struct Step {
    at_steady_ms: i64,
    length_ms: i64,
}

impl fmt::Debug for Clock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Clock({})", self.now_ms())
    }
}

impl Clock {
    pub fn now_ms(&self) -> i64 {
        let offset_ms = self.offset_ms.load(Ordering::Relaxed);
        self.steady_ms().saturating_add(offset_ms)
    }

    /// The time without the steps. It measures how long another node has been silent or behind: a step of a week must
    /// not make all nodes look dead (Kafka: `Time.hiResClockMs`).
    pub fn steady_ms(&self) -> i64 {
        #[cfg(test)]
        if let Some(now_ms) = &self.simulated_ms {
            return now_ms.load(Ordering::Relaxed);
        }
        chrono::Utc::now().timestamp_millis()
    }

    /// Moves the clock forward.
    pub fn step(&self, ms: i64) {
        self.steps.lock().push(Step {
            at_steady_ms: self.steady_ms(),
            length_ms: ms.max(0),
        });
        self.offset_ms.fetch_add(ms.max(0), Ordering::Relaxed);
    }

    /// What this clock showed at a client's time. Clients' clocks are not stepped, so only later steps age their records.
    pub(crate) fn of_client_ms(&self, timestamp_ms: i64) -> i64 {
        // A test that writes a time in the future has followed the steps by itself.
        if timestamp_ms > self.steady_ms() {
            return timestamp_ms;
        }

        let steps = self.steps.lock();
        let earlier = steps.iter().filter(|step| step.at_steady_ms < timestamp_ms);
        earlier.fold(timestamp_ms, |time_ms, step| time_ms.saturating_add(step.length_ms))
    }

    /// A clock that stands at 0 until it is set.
    #[cfg(test)]
    pub(crate) fn simulated() -> Self {
        Self {
            offset_ms: Arc::default(),
            steps: Arc::default(),
            simulated_ms: Some(Arc::default()),
        }
    }

    /// Sets the time of a simulation.
    #[cfg(test)]
    pub(crate) fn set(&self, to_ms: i64) {
        let simulated_ms = self.simulated_ms.as_ref().expect("a simulated clock");
        simulated_ms.store(to_ms, Ordering::Relaxed);
    }
}
