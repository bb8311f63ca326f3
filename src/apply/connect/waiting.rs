//! Polls a connector's status until it shows a change. Workers have no event for that, and their status lags behind.
//!
//! A connector's "target" is the state that it was asked to be in: running, paused or stopped.

use std::time::{Duration, Instant};

use super::status::{Connector, State, Status};
use super::verdict::{self, Obstacle, Shortfall};
use super::{Error, TargetState, Workers};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long a deletion may take to show, and a resumed task to start.
const PROPAGATION_TIMEOUT: Duration = Duration::from_secs(10);
/// How long tasks may take to reach a new target state. A task pauses only between two batches.
const TARGET_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a health check waits for tasks that may just be starting or moving.
const SETTLING_TIME: Duration = Duration::from_secs(3);
/// How long a state must last to count. Many tasks run for a moment before they fail.
const STEADY_AFTER: Duration = Duration::from_secs(2);
/// How long a state must last if it has not changed since polling began, because it may predate the change.
const STEADY_AFTER_IF_UNCHANGED: Duration = Duration::from_secs(5);

/// Decides from successive polls whether one connector is running.
#[derive(Debug, Default)]
struct StartupTracker {
    /// The result of the last poll, and the time when that status was first seen.
    last: Option<(Connector, Duration)>,
    /// Whether the status has changed since polling began.
    has_changed: bool,
}

impl StartupTracker {
    /// Takes the result of a poll. `now` and `limit` are measured from the start of polling. Returns whether the
    /// connector runs, or why not, once its status is steady or `limit` is reached. Returns `None` to keep polling.
    fn record_poll(&mut self, seen: Connector, now: Duration, limit: Duration) -> Option<Result<(), String>> {
        let since = match self.last.take() {
            Some((last, since)) if last.status == seen.status && last.task_count == seen.task_count => since,
            last => {
                self.has_changed |= last.is_some();
                now
            }
        };
        let (seen, _) = self.last.insert((seen, since));
        let status = &seen.status;

        let is_timed_out = now >= limit;
        let steady_after = if self.has_changed {
            STEADY_AFTER
        } else {
            STEADY_AFTER_IF_UNCHANGED
        };
        if !is_timed_out && now - since < steady_after {
            return None;
        }

        if let Some(failure) = status.failure() {
            return Some(Err(format!("has failed: {failure}")));
        }
        if let state @ (State::Paused | State::Stopped) = &status.connector.state {
            return Some(Err(format!("is {state}; use 'kt connect resume'")));
        }

        // Another worker may still take an unreachable task over, so only the limit ends the wait for it.
        match verdict::describe(&seen.shortfalls(TargetState::Running)) {
            None => Some(Ok(())),
            Some(why) if is_timed_out => {
                let limit = humantime::format_duration(limit);
                Some(Err(format!("does not run after {limit}: {why}")))
            }
            Some(_) => None,
        }
    }
}

impl Workers {
    /// Waits until each connector and all its tasks run. Returns a sentence for each one that does not.
    ///
    /// # Errors
    /// A connector is gone, or the workers do not respond.
    pub fn await_running(&self, names: &[String], limit: Duration) -> Result<Vec<String>, Error> {
        let mut pending: Vec<_> = names.iter().map(|name| (name, StartupTracker::default())).collect();
        let mut failures = Vec::new();
        let started = Instant::now();
        while !pending.is_empty() {
            for (name, mut tracker) in std::mem::take(&mut pending) {
                match tracker.record_poll(self.connector(name)?, started.elapsed(), limit) {
                    Some(Ok(())) => {}
                    Some(Err(why)) => failures.push(format!("connector {name} {why}")),
                    None => pending.push((name, tracker)),
                }
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(failures)
    }

    /// Waits until a deleted connector has no status. Until then, its tasks could auto-create a topic that is deleted
    /// next.
    pub(super) fn wait_until_deleted(&self, name: &str) {
        let started = Instant::now();
        while self.status(name).is_ok_and(|status| status != Status::default())
            && started.elapsed() < PROPAGATION_TIMEOUT
        {
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Waits until the connector and its tasks are in the target state that the workers have accepted.
    ///
    /// # Errors
    /// They are not when the time is up. A resumed task that is still starting is no error.
    pub(super) fn wait_for_target(&self, name: &str, target: TargetState) -> Result<(), Error> {
        let limit = self.explicit_timeout.unwrap_or(TARGET_TIMEOUT);
        let started = Instant::now();

        loop {
            let connector = self
                .connector(name)
                .map_err(|e| not_confirmed(target, &e.to_string()))?;
            let mut shortfalls = connector.shortfalls(target);
            if target == TargetState::Running {
                // Whether a resumed task also works is a question for `await_running`.
                let is_starting = started.elapsed() < PROPAGATION_TIMEOUT.min(limit);
                shortfalls.retain(|shortfall| match shortfall.obstacle {
                    Obstacle::Failed(_) | Obstacle::Stalled(_) | Obstacle::NoTasks => false,
                    _ => shortfall.is_certain || is_starting,
                });
            }

            let Some(why) = verdict::describe(&shortfalls) else {
                return Ok(());
            };
            if started.elapsed() >= limit {
                let why = format!("after {}, {why}", humantime::format_duration(limit));
                return Err(match shortfalls[0].is_certain {
                    true => does_not_hold(target, &why),
                    false => not_confirmed(target, &why),
                });
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Names the instances whose worker is gone.
    pub(super) fn unreachable(&self, name: &str) -> Result<Option<String>, Error> {
        let mut unreachable = self.connector(name)?.shortfalls(TargetState::Running);
        unreachable.retain(Shortfall::is_unreachable);

        Ok(verdict::describe(&unreachable))
    }

    /// The workers accept a restart even if the worker that would have to carry it out is gone.
    pub(super) fn confirm_restart(&self, name: &str) -> Result<(), Error> {
        match self.unreachable(name)? {
            None => Ok(()),
            Some(why) => Err(Error::refused(format!(
                "not all of it was restarted: {why}; start that worker, or wait until the others take over, by \
                 default after 5 minutes"
            ))),
        }
    }

    /// All connectors, after those that may just be starting or pausing have had a moment for it.
    pub(super) fn settled_connectors(&self) -> Result<Vec<Connector>, Error> {
        let started = Instant::now();

        loop {
            let connectors = self.connectors()?;
            let mut troubles = connectors.iter().flat_map(Connector::troubles);
            let may_pass =
                troubles.any(|trouble| !matches!(trouble.obstacle, Obstacle::Unreachable(_) | Obstacle::Stalled(_)));

            if !may_pass || started.elapsed() >= SETTLING_TIME {
                return Ok(connectors);
            }
            std::thread::sleep(SETTLING_TIME / 6);
        }
    }
}

fn does_not_hold(target: TargetState, why: &str) -> Error {
    Error::refused(format!(
        "the workers have accepted the state {}, but it does not hold: {why}; the request stays in force",
        target.name()
    ))
}

pub(super) fn not_confirmed(target: TargetState, why: &str) -> Error {
    Error::refused(format!(
        "the workers have accepted the state {}, but it is not confirmed: {why}; the request stays in force",
        target.name()
    ))
}

#[cfg(test)]
mod tests {
    use super::super::status::Instance;
    use super::*;

    /// Each letter is the state of the only task for a second. Returns the second of the verdict, and the verdict.
    fn verdict(states: &str) -> (u64, Result<(), String>) {
        let mut tracker = StartupTracker::default();
        let limit = Duration::from_secs(9);

        for (second, letter) in (0..).zip(states.chars()) {
            if let Some(result) = tracker.record_poll(connector_with_task(letter), Duration::from_secs(second), limit) {
                return (second, result);
            }
        }
        panic!("no verdict for {states}");
    }

    /// A running connector whose task runs (`R`), has failed (`F`), restarts (`r`), or has no status (`-`).
    fn connector_with_task(letter: char) -> Connector {
        let instance = |task, state| Instance {
            task,
            state,
            ..Instance::default()
        };
        let tasks = match letter {
            'R' => vec![instance(Some(0), State::Running)],
            'F' => vec![instance(Some(0), State::Failed)],
            'r' => vec![instance(Some(0), State::Restarting)],
            _ => Vec::new(),
        };

        Connector {
            status: Status {
                connector: instance(None, State::Running),
                tasks,
            },
            task_count: 1,
            ..Connector::default()
        }
    }

    #[test]
    fn a_state_counts_once_it_has_lasted() {
        let failed = || Err("has failed: task 0: the worker gives no reason".to_owned());
        assert_eq!(verdict("--RRR"), (4, Ok(())));
        assert_eq!(verdict("-RRFFF"), (5, failed()));
        assert_eq!(verdict("FFFrRRR"), (6, Ok(())));
        assert_eq!(verdict("RRRRFFF"), (6, failed()));
        assert_eq!(verdict("RRRRRR"), (5, Ok(())));
        assert_eq!(
            verdict("----------"),
            (9, Err("does not run after 9s: task 0 has not started".to_owned()))
        );
    }
}
