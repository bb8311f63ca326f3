//! Polls a connector's status until it shows a change. Workers have no event for that, and their status lags behind.
//!
//! A connector's "target" is the state that it was asked to be in: running, paused or stopped.

use std::time::{Duration, Instant};

use super::status::{Connector, State, Status};
use super::{Error, Target, Workers};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long a new target state or a deletion may take to show.
const PROPAGATION_TIMEOUT: Duration = Duration::from_secs(10);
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

        let running = status.tasks.iter().filter(|task| task.state == State::Running).count();
        if let Some(failure) = status.failure() {
            return Some(Err(format!("has failed: {failure}")));
        }

        let state = &status.connector.state;
        match state {
            State::Running if running > 0 && running == seen.task_count => Some(Ok(())),
            State::Paused | State::Stopped => Some(Err(format!("is {state}; use 'kt connect resume'"))),
            _ if is_timed_out => {
                let limit = humantime::format_duration(limit);
                Some(Err(format!(
                    "is {state} after {limit}, and {running} of {} tasks run",
                    seen.task_count
                )))
            }
            _ => None,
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

    /// Waits until the connector shows its target state, so that the next command sees that state. A timeout is not an
    /// error, because the target has been set anyway.
    pub(super) fn wait_for_target(&self, name: &str, target: Target) {
        let started = Instant::now();
        while let Ok(status) = self.status(name) {
            if shows_target(&status, target) || started.elapsed() >= PROPAGATION_TIMEOUT {
                return;
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

/// Whether the connector and its tasks are in the target state. A failed one never gets there, so it is not waited for.
fn shows_target(status: &Status, target: Target) -> bool {
    let is_done = |state: &State| *state == State::Failed || Target::named(&state.to_string()) == Some(target);

    match target {
        Target::Stopped => is_done(&status.connector.state) && status.tasks.is_empty(),
        Target::Running | Target::Paused => status.instances().all(|instance| is_done(&instance.state)),
    }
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
            (9, Err("is RUNNING after 9s, and 0 of 1 tasks run".to_owned()))
        );
    }
}
