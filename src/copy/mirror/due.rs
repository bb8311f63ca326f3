//! When a chore is to be done next.

use tokio::time::Instant;

use super::config::Every;

pub(super) struct Due {
    every: Every,
    at: Option<Instant>,
}

impl Due {
    /// It is due at once, unless it is never.
    pub fn new(every: Every) -> Self {
        let at = every.map(|_| Instant::now());
        Self { every, at }
    }

    /// Whether it is due. If so, the next interval begins.
    pub fn take(&mut self) -> bool {
        let now = Instant::now();
        let is_due = self.at.is_some_and(|at| at <= now);
        if is_due {
            self.at = self.every.map(|every| now + every);
        }
        is_due
    }

    /// Waits until one of them is due.
    pub async fn first(all: &[&Self]) {
        match all.iter().filter_map(|due| due.at).min() {
            Some(at) => tokio::time::sleep_until(at).await,
            None => std::future::pending().await,
        }
    }
}
