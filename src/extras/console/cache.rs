//! Loads the parts of a page in the background, so that a slow service delays only its own part. All users share the
//! values, so a view must apply the user's roles to them.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

use crate::cluster::Opened;
use crate::page::Failure;
use crate::visit::Visit;

const MAX_ENTRIES: usize = 64;
/// How long a page waits for a load. The page's next refresh shows a later result.
const PAGE_WAIT: Duration = Duration::from_millis(300);
/// A value is reused for ten times as long as it took to load, within these limits.
const MIN_REUSE: Duration = Duration::from_secs(1);
const MAX_REUSE: Duration = Duration::from_secs(15);
/// An older value is not shown, even while its replacement loads.
const MAX_AGE: Duration = Duration::from_secs(30);

/// `None` until the first load has ended.
pub type Loaded<T> = Option<Arc<Result<T, Failure>>>;

/// Loads the value for a key. By default it has a thread of its own, and may block.
pub trait Loader<T>: AsyncFnOnce(&Opened, &str) -> Result<T, Failure> + Send + 'static {}

impl<T, F: AsyncFnOnce(&Opened, &str) -> Result<T, Failure> + Send + 'static> Loader<T> for F {}

#[derive(Debug)]
struct Entry<T> {
    value: Loaded<T>,
    started: Instant,
    /// `None` while a load is running.
    ended: Option<Instant>,
    load_time: Duration,
}

#[derive(Debug)]
pub struct Cache<T> {
    entries: Mutex<HashMap<String, watch::Sender<Entry<T>>>>,
    uses_polling_thread: bool,
}

impl<T> Default for Cache<T> {
    fn default() -> Self {
        Self {
            entries: Mutex::default(),
            uses_polling_thread: false,
        }
    }
}

impl<T: Send + Sync + 'static> Cache<T> {
    /// For loads that describe every partition of a cluster. glibc keeps freed memory in an arena per thread, so on
    /// threads of their own they would multiply the console's size. These loads must not block.
    pub fn on_polling_thread() -> Self {
        Self {
            uses_polling_thread: true,
            ..Self::default()
        }
    }

    /// Waits briefly for a current value.
    pub async fn get(&self, visit: &Visit, key: &str, load: impl Loader<T>) -> Loaded<T> {
        let mut updates = self.subscribe(visit, key, load)?;

        let deadline = updates.borrow().started + PAGE_WAIT;
        let is_ready = |entry: &Entry<T>| entry.ended.is_some() || entry.load_time > PAGE_WAIT;
        let _ = timeout_at(deadline, updates.wait_for(is_ready)).await;

        updates.borrow().value.clone()
    }

    /// Like [`Self::get`], but never waits.
    pub fn peek(&self, visit: &Visit, key: &str, load: impl Loader<T>) -> Loaded<T> {
        self.subscribe(visit, key, load)?.borrow().value.clone()
    }

    /// Starts a load if one is due. At most one runs for each key.
    fn subscribe(&self, visit: &Visit, key: &str, load: impl Loader<T>) -> Option<watch::Receiver<Entry<T>>> {
        let entry = self.entry(key)?;
        let updates = entry.subscribe();

        if entry.send_if_modified(Entry::start_if_due) {
            let cluster = visit.cluster.clone();
            let key = key.to_owned();

            let job = async move || {
                let value = load(&cluster, &key).await;
                entry.send_modify(|entry| {
                    entry.value = Some(Arc::new(value));
                    entry.ended = Some(Instant::now());
                    entry.load_time = entry.started.elapsed();
                });
            };

            if self.uses_polling_thread {
                visit.cluster.watch.queue.push(job);
            } else {
                visit.shared.jobs.spawn(job);
            }
        }

        Some(updates)
    }

    /// Returns `None` if the cache is full of running loads.
    fn entry(&self, key: &str) -> Option<watch::Sender<Entry<T>>> {
        let mut entries = self.entries.lock();
        entries.retain(|_, entry| entry.borrow().ended.is_none_or(|ended| ended.elapsed() < MAX_AGE));

        if entries.len() >= MAX_ENTRIES && !entries.contains_key(key) {
            let idle = entries
                .iter()
                .filter_map(|(key, entry)| Some((entry.borrow().ended?, key)));
            let oldest = idle.min()?.1.clone();
            entries.remove(&oldest);
        }

        let empty = || {
            watch::Sender::new(Entry {
                value: None,
                started: Instant::now(),
                ended: Some(Instant::now()),
                load_time: Duration::ZERO,
            })
        };
        Some(entries.entry(key.to_owned()).or_insert_with(empty).clone())
    }
}

impl<T> Entry<T> {
    fn start_if_due(&mut self) -> bool {
        let reuse = (self.load_time * 10).clamp(MIN_REUSE, MAX_REUSE);
        let is_due = self
            .ended
            .is_some_and(|ended| self.value.is_none() || ended.elapsed() > reuse);

        if is_due {
            self.started = Instant::now();
            self.ended = None;
        }
        is_due
    }
}
