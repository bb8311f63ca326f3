//! A timer for periodic work that the configuration may disable.

use tokio::time::Instant;

use super::config::Interval;

pub(super) struct Due {
    interval: Interval,
    /// When the work is next due, or `None` if it is disabled.
    next: Option<Instant>,
}

impl Due {
    /// The work is due immediately, unless it is disabled.
    pub fn new(interval: Interval) -> Self {
        let next = interval.map(|_| Instant::now());
        Self { interval, next }
    }

    /// Returns whether the work is due. If it is, the next interval begins.
    pub fn take(&mut self) -> bool {
        let now = Instant::now();
        let is_due = self.next.is_some_and(|next| next <= now);
        if is_due {
            self.next = self.interval.map(|interval| now + interval);
        }
        is_due
    }

    /// Waits until the first of the timers is due, which is never if all are disabled.
    pub async fn first(timers: &[&Self]) {
        match timers.iter().filter_map(|timer| timer.next).min() {
            Some(next) => tokio::time::sleep_until(next).await,
            None => std::future::pending().await,
        }
    }
}
