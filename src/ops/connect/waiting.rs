//! Polls a connector's status until it shows a change. Workers have no event for that, and their status lags behind.

use std::time::{Duration, Instant};

use super::status::{Connector, State, Status};
use super::{Error, Target, Workers};

const INTERVAL: Duration = Duration::from_millis(100);
/// How long a new target state or a deletion may take to show.
const SETTLE_LIMIT: Duration = Duration::from_secs(10);
/// How long a state must last to count. Many tasks run for a moment before they fail.
const STEADY: Duration = Duration::from_secs(2);
/// How long a state must last if it has not changed since polling began, because it may predate the change.
const STEADY_IF_OLD: Duration = Duration::from_secs(5);

/// Decides from successive polls whether one connector is running.
#[derive(Debug, Default)]
struct Watch {
    /// The result of the last poll, and the time when that status was first seen.
    last: Option<(Connector, Duration)>,
    has_changed: bool,
}

impl Watch {
    /// Takes the result of a poll at the time `now`. Returns whether the connector runs, or why not, once its status is
    /// steady or `limit` is reached. Returns `None` to keep polling.
    fn see(&mut self, seen: Connector, now: Duration, limit: Duration) -> Option<Result<(), String>> {
        let since = match self.last.take() {
            Some((last, since)) if last.status == seen.status && last.task_count == seen.task_count => since,
            last => {
                self.has_changed |= last.is_some();
                now
            }
        };
        let (seen, _) = self.last.insert((seen, since));
        let status = &seen.status;

        let is_over = now >= limit;
        let steady_after = if self.has_changed { STEADY } else { STEADY_IF_OLD };
        if !is_over && now - since < steady_after {
            return None;
        }

        let running = status.tasks.iter().filter(|task| task.state == State::Running).count();
        match (status.failure(), &status.connector.state) {
            (Some(failure), _) => Some(Err(format!("has failed: {failure}"))),
            (_, State::Running) if running > 0 && running == seen.task_count => Some(Ok(())),
            (_, state @ (State::Paused | State::Stopped)) => Some(Err(format!("is {state}; use 'kt connect resume'"))),
            (_, state) if is_over => {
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
        let mut pending: Vec<_> = names.iter().map(|name| (name, Watch::default())).collect();
        let mut failures = Vec::new();
        let started = Instant::now();
        while !pending.is_empty() {
            for (name, mut watch) in std::mem::take(&mut pending) {
                match watch.see(self.connector(name)?, started.elapsed(), limit) {
                    Some(Ok(())) => {}
                    Some(Err(why)) => failures.push(format!("connector {name} {why}")),
                    None => pending.push((name, watch)),
                }
            }
            std::thread::sleep(INTERVAL);
        }
        Ok(failures)
    }

    /// Waits until a deleted connector has no status. Until then, its tasks could auto-create a topic that is deleted
    /// next.
    pub(super) fn await_end(&self, name: &str) {
        let started = Instant::now();
        while self.status(name).is_ok_and(|status| status != Status::default()) && started.elapsed() < SETTLE_LIMIT {
            std::thread::sleep(INTERVAL);
        }
    }

    /// Waits until the connector shows its target state, so that the next command sees that state. A timeout is not an
    /// error, because the target has been set anyway.
    pub(super) fn settle(&self, name: &str, target: Target) {
        let started = Instant::now();
        while let Ok(status) = self.status(name) {
            let has_arrived =
                |state: &State| *state == State::Failed || Target::named(&state.to_string()) == Some(target);
            let is_there = match target {
                Target::Stopped => has_arrived(&status.connector.state) && status.tasks.is_empty(),
                _ => status.instances().all(|instance| has_arrived(&instance.state)),
            };
            if is_there || started.elapsed() >= SETTLE_LIMIT {
                return;
            }
            std::thread::sleep(INTERVAL);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::status::Instance;
    use super::*;

    /// Each letter is the state of the only task for a second. Returns the second of the verdict, and the verdict.
    fn verdict(states: &str) -> (u64, Result<(), String>) {
        let mut watch = Watch::default();
        let see = |(second, letter): (u64, char)| {
            let instance = |task, state| Instance {
                task,
                state,
                ..Instance::default()
            };
            let states = [('R', State::Running), ('F', State::Failed), ('r', State::Restarting)];
            let task = states.into_iter().find(|(known, _)| *known == letter);
            let tasks = Vec::from_iter(task.map(|(_, state)| instance(Some(0), state)));
            let status = Status {
                connector: instance(None, State::Running),
                tasks,
            };
            let seen = Connector {
                status,
                task_count: 1,
                ..Connector::default()
            };
            Some((
                second,
                watch.see(seen, Duration::from_secs(second), Duration::from_secs(9))?,
            ))
        };
        (0..).zip(states.chars()).find_map(see).unwrap()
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
