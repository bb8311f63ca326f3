//! Records which broker, partition or coordinator each call in progress is waiting for, and why.
//!
//! A call holds a `Wait` and updates it at each step. The waits are stored in the [`Observer`], to which all clients of
//! a cluster report. The observer's *listener* is the running command: it polls the waits, and shows the slow ones to
//! the user. Without a listener, nothing is recorded.

use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use super::wording::{list, obstacle};
use crate::error::ApiError;
use crate::net::reach::Observer;
use kt_formats::TopicPartition;

/// What a call is waiting for, and why, in words for the user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Awaited {
    /// For example `broker 2 (b2:9092)` or `partition orders-3`.
    pub subject: String,
    pub why: String,
}

#[derive(Debug)]
struct Entry {
    since: Instant,
    awaited: Mutex<Option<Awaited>>,
}

/// The waits of the calls that have not ended.
#[derive(Debug, Default)]
pub(crate) struct Waits {
    entries: Mutex<Vec<Weak<Entry>>>,
}

impl Observer {
    /// Returns what the calls that began at least `age` ago are waiting for.
    pub fn waits_older_than(&self, age: Duration) -> Vec<Awaited> {
        let entries = self.0.waits.entries.lock();
        let old = entries
            .iter()
            .filter_map(Weak::upgrade)
            .filter(|entry| entry.since.elapsed() >= age);
        old.filter_map(|entry| entry.awaited.lock().clone()).collect()
    }
}

/// Describes what one call is waiting for, until it is dropped. It is empty if the observer has no listener.
#[derive(Debug)]
pub(crate) struct Wait {
    entry: Option<Arc<Entry>>,
}

impl Wait {
    pub fn begin(observer: &Observer) -> Self {
        if !observer.has_listener() {
            return Self { entry: None };
        }

        let entry = Arc::new(Entry {
            since: Instant::now(),
            awaited: Mutex::default(),
        });

        // The entries of finished calls are removed only when the list would otherwise have to grow.
        let mut entries = observer.0.waits.entries.lock();
        if entries.len() == entries.capacity() {
            entries.retain(|entry| entry.strong_count() > 0);
        }
        entries.push(Arc::downgrade(&entry));

        Self { entry: Some(entry) }
    }

    /// Records that these partitions have failed with `cause`. An `earlier` wait is reused, so that it keeps its start
    /// time.
    pub fn for_partitions(
        earlier: Option<Arc<Self>>,
        observer: &Observer,
        mut partitions: Vec<&TopicPartition>,
        cause: &ApiError,
    ) -> Arc<Self> {
        partitions.sort();

        let wait = earlier.unwrap_or_else(|| Arc::new(Self::begin(observer)));
        wait.set(|| list("partition", &partitions), || obstacle(cause));
        wait
    }

    /// Records what the call is waiting for. The closures run only if there is a listener.
    pub fn set(&self, subject: impl FnOnce() -> String, why: impl FnOnce() -> String) {
        if let Some(entry) = &self.entry {
            let awaited = Awaited {
                subject: subject(),
                why: why(),
            };
            *entry.awaited.lock() = Some(awaited);
        }
    }

    /// Replaces the reason for the current wait with this error. Does nothing unless [`Wait::set`] has named a subject.
    pub fn explain(&self, error: &ApiError) {
        if let Some(entry) = &self.entry
            && let Some(awaited) = entry.awaited.lock().as_mut()
        {
            awaited.why = obstacle(error);
        }
    }

    pub fn clear(&self) {
        if let Some(entry) = &self.entry {
            entry.awaited.lock().take();
        }
    }
}
