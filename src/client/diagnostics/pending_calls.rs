//! What the calls to a cluster are waiting for: which broker, partition or coordinator, and why. The listener of their
//! [`Observer`] tells the user. Without one, nothing is recorded.

use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use super::wording::{list, obstacle};
use crate::error::ApiError;
use crate::net::reach::Observer;
use kt_formats::TopicPartition;

/// Something that a call cannot go on without.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Awaited {
    /// `broker 2 (b2:9092)`, `partition orders-3`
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
pub(crate) struct Waits(Mutex<Vec<Weak<Entry>>>);

impl Observer {
    /// Returns what the calls that began at least `age` ago are waiting for.
    pub fn waits_older_than(&self, age: Duration) -> Vec<Awaited> {
        let entries = self.0.waits.0.lock();
        let old = entries
            .iter()
            .filter_map(Weak::upgrade)
            .filter(|e| e.since.elapsed() >= age);
        old.filter_map(|entry| entry.awaited.lock().clone()).collect()
    }
}

/// The wait of one call. It ends when this is dropped.
#[derive(Debug)]
pub(crate) struct Wait(Option<Arc<Entry>>);

impl Wait {
    pub fn begin(observer: &Observer) -> Self {
        Self(observer.has_listener().then(|| {
            let entry = Arc::new(Entry {
                since: Instant::now(),
                awaited: Mutex::default(),
            });
            let mut entries = observer.0.waits.0.lock();
            if entries.len() == entries.capacity() {
                entries.retain(|entry| entry.strong_count() > 0);
            }
            entries.push(Arc::downgrade(&entry));
            entry
        }))
    }

    /// Continues an `earlier` wait or begins one, for partitions that have failed together.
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

    pub fn set(&self, subject: impl FnOnce() -> String, why: impl FnOnce() -> String) {
        if let Some(entry) = &self.0 {
            let (subject, why) = (subject(), why());
            *entry.awaited.lock() = Some(Awaited { subject, why });
        }
    }

    /// Gives an error as the reason for the current wait.
    pub fn explain(&self, error: &ApiError) {
        if let Some(entry) = &self.0
            && let Some(awaited) = entry.awaited.lock().as_mut()
        {
            awaited.why = obstacle(error);
        }
    }

    pub fn clear(&self) {
        if let Some(entry) = &self.0 {
            entry.awaited.lock().take();
        }
    }
}
