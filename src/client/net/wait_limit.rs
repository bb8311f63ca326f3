//! The limit that a command sets for its waits, as with `--wait`.
//!
//! Each client applies the limit to its own waits. That alone would not bound a command, which may wait several times
//! in a row, and once more while it closes. So the clients also count their responses here. If the count stands still
//! for the whole limit, the [`Observer`]'s listener gives the cluster up, which ends all waits at once.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::sync::watch;

use super::reach::Observer;

/// `--wait 0` asks for a single attempt to connect, and not for requests that fail at once.
const MIN_WAIT_LIMIT: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
pub(crate) struct WaitLimit {
    limit: Mutex<Option<Duration>>,
    /// When the latest pause ends that a broker has imposed for a quota.
    throttled_until: Mutex<Option<Instant>>,
    responses: AtomicU64,
    has_given_up: watch::Sender<bool>,
}

impl Observer {
    /// Sets how long the clients that are created from now on wait for a cluster that has stopped responding. It takes
    /// the place of `default.api.timeout.ms`.
    #[doc(hidden)]
    pub fn limit_waits(&self, limit: Option<Duration>) {
        *self.0.wait_limit.limit.lock() = limit;
    }

    /// The limit of [`Self::limit_waits`]. It is never so short that a healthy cluster would miss it.
    #[doc(hidden)]
    pub fn wait_limit(&self) -> Option<Duration> {
        let limit = (*self.0.wait_limit.limit.lock())?;
        Some(limit.max(MIN_WAIT_LIMIT + self.time_to_connect()))
    }

    /// Makes all calls time out, both those in flight and later ones.
    #[doc(hidden)]
    pub fn give_up(&self) {
        self.0.wait_limit.has_given_up.send_replace(true);
    }

    #[cfg(feature = "librdkafka")]
    pub(crate) fn has_given_up(&self) -> bool {
        *self.0.wait_limit.has_given_up.borrow()
    }

    /// Returns the future's output, or `None` after [`Self::give_up`].
    pub(crate) async fn unless_given_up<T>(&self, future: impl Future<Output = T>) -> Option<T> {
        let mut has_given_up = self.0.wait_limit.has_given_up.subscribe();

        tokio::select! {
            biased;
            _ = has_given_up.wait_for(|has_given_up| *has_given_up) => None,
            output = future => Some(output),
        }
    }

    /// Notes that a node of the cluster has responded.
    #[doc(hidden)]
    pub fn note_response(&self) {
        self.0.wait_limit.responses.fetch_add(1, Relaxed);
    }

    /// A number that grows for as long as any node responds.
    #[doc(hidden)]
    pub fn responses(&self) -> u64 {
        self.0.wait_limit.responses.load(Relaxed)
    }

    /// Notes a response, with its `throttle_time_ms`.
    pub(crate) fn note_throttled_response(&self, time_ms: i32) {
        self.note_response();

        if time_ms > 0 {
            let end = Instant::now() + Duration::from_millis(time_ms.unsigned_abs().into());
            let mut latest = self.0.wait_limit.throttled_until.lock();

            *latest = latest.max(Some(end));
        }
    }

    /// Until then, a broker is silent on purpose, so the time does not count against [`Self::wait_limit`].
    #[doc(hidden)]
    pub fn throttled_until(&self) -> Option<Instant> {
        *self.0.wait_limit.throttled_until.lock()
    }
}
