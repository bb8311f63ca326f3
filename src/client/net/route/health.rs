//! Recognizes a tunnel whose program is running, but forwards nothing.
//!
//! Each connection through a tunnel is a [`Trial`], which tells the tunnel's [`Health`] whether the far end has responded.
//! Only the clients' own connections count, so a healthy tunnel carries no extra traffic.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::config::Address;

/// A single failure says nothing about the tunnel.
const MIN_FAILURES: u32 = 2;
/// A client that abandons a connection sooner has not waited for it. Another server may have responded first.
const MIN_WAIT: Duration = Duration::from_secs(1);

/// The connections to one target that have failed since the last one succeeded.
#[derive(Clone, Copy, Debug)]
struct Failures {
    count: u32,
    first_started_at: Instant,
    last_failed_at: Instant,
}

/// How the connections through one run of a tunnel program have ended. Clones share their state.
#[derive(Clone, Debug, Default)]
pub(super) struct Health {
    /// A target has `None` if its latest connection has succeeded.
    targets: Arc<Mutex<HashMap<Address, Option<Failures>>>>,
}

impl Health {
    pub fn begin(&self, target: &Address) -> Trial {
        Trial {
            health: self.clone(),
            target: target.clone(),
            started_at: Instant::now(),
            is_decided: false,
        }
    }

    /// Whether the connections to every target have kept failing for `limit`. As long as one target works, the fault
    /// lies with the others, and a restart would only break the connections that work.
    pub fn has_failed_for(&self, limit: Duration) -> bool {
        let targets = self.targets.lock();
        let keeps_failing = |failures: &Failures| {
            failures.count >= MIN_FAILURES && failures.last_failed_at - failures.first_started_at >= limit
        };

        targets.values().all(Option::is_some) && targets.values().flatten().any(keeps_failing)
    }

    fn note_success(&self, target: &Address) {
        let mut targets = self.targets.lock();

        // The tunnel has just worked, so it has not caused the earlier failures of other targets.
        targets.retain(|_, failures| failures.is_none());
        targets.insert(target.clone(), None);
    }

    fn note_failure(&self, target: &Address, started_at: Instant, now: Instant) {
        let mut targets = self.targets.lock();
        let failures = targets.entry(target.clone()).or_default().get_or_insert(Failures {
            count: 0,
            first_started_at: started_at,
            last_failed_at: now,
        });

        failures.count = failures.count.saturating_add(1);
        failures.last_failed_at = now;
    }
}

/// A connection that has had no response yet. If it is dropped, the client has given up waiting.
#[derive(Debug)]
pub(super) struct Trial {
    health: Health,
    target: Address,
    started_at: Instant,
    is_decided: bool,
}

impl Trial {
    pub fn succeed(mut self) {
        self.is_decided = true;
        self.health.note_success(&self.target);
    }

    pub fn fail(mut self) {
        self.is_decided = true;
        self.health.note_failure(&self.target, self.started_at, Instant::now());
    }
}

impl Drop for Trial {
    fn drop(&mut self) {
        if !self.is_decided && self.started_at.elapsed() >= MIN_WAIT {
            self.health.note_failure(&self.target, self.started_at, Instant::now());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: Duration = Duration::from_secs(20);

    fn broker(port: u16) -> Address {
        Address {
            host: "kafka.invalid".to_owned(),
            port,
        }
    }

    /// Lets a connection fail at each of these seconds.
    fn fail_at(health: &Health, port: u16, seconds: &[u64]) {
        let start = Instant::now();
        for second in seconds {
            let at = start + Duration::from_secs(*second);
            health.note_failure(&broker(port), at, at);
        }
    }

    #[test]
    fn a_tunnel_is_stale_once_its_connections_have_kept_failing() {
        for (seconds, is_stale) in [
            (&[][..], false),
            (&[0], false),
            (&[0, 1, 2, 19], false),
            (&[0, 10, 20], true),
        ] {
            let health = Health::default();
            fail_at(&health, 1, seconds);
            assert_eq!(health.has_failed_for(LIMIT), is_stale, "{seconds:?}");

            health.begin(&broker(2)).succeed();
            assert!(!health.has_failed_for(LIMIT), "{seconds:?}");
        }
    }

    #[test]
    fn one_dead_broker_does_not_make_a_tunnel_stale() {
        let health = Health::default();
        health.begin(&broker(1)).succeed();

        fail_at(&health, 2, &[0, 30, 60]);
        assert!(!health.has_failed_for(LIMIT));

        fail_at(&health, 1, &[60]);
        assert!(health.has_failed_for(LIMIT));
    }

    #[test]
    fn a_connection_that_is_abandoned_fails_only_after_a_wait() {
        let health = Health::default();
        let abandon_after = |wait| {
            let mut trial = health.begin(&broker(1));
            trial.started_at -= wait;
        };

        abandon_after(LIMIT);
        assert!(!health.has_failed_for(LIMIT));

        abandon_after(MIN_WAIT);
        assert!(health.has_failed_for(LIMIT));
    }
}
