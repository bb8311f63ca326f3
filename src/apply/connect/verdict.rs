//! Whether a connector and each of its tasks do what they were asked to.
//!
//! As for changes to topics, that holds, does not hold, or is not confirmed. Every wait, `kt status` and the lists of
//! connectors use these verdicts.

use super::TargetState;
use super::status::{Connector, Instance, State};

/// These have no tasks while there are no groups to checkpoint, or while heartbeats are turned off.
const MAY_LACK_TASKS: [&str; 2] = ["MirrorCheckpoint", "MirrorHeartbeat"];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Holds,
    DoesNotHold(Obstacle),
    NotConfirmed(Obstacle),
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Obstacle {
    #[error("has failed: {0}")]
    Failed(String),
    #[error("is unreachable: {0}")]
    Unreachable(String),
    #[error("makes no progress: {0}")]
    Stalled(String),
    #[error("is {0}")]
    InState(State),
    #[error("has not started")]
    NotStarted,
    #[error("has no tasks")]
    NoTasks,
}

/// The connector or a task, whose verdict is not `Verdict::Holds`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shortfall {
    /// `task 0` or `the connector`.
    pub instance: String,
    pub obstacle: Obstacle,
    /// False if the verdict is only not confirmed.
    pub is_certain: bool,
}

impl Instance {
    pub(crate) fn verdict(&self, target: TargetState) -> Verdict {
        let cause = || self.cause().unwrap_or_default();
        let in_state = Obstacle::InState(self.state.clone());

        match (&self.state, target) {
            (State::Failed, TargetState::Running) => Verdict::DoesNotHold(Obstacle::Failed(cause())),
            // It moves no records, which is what pausing and stopping are for.
            (State::Failed, _) => Verdict::Holds,
            (_, TargetState::Running) if self.is_unreachable() => Verdict::DoesNotHold(Obstacle::Unreachable(cause())),
            // The worker may be cut off, and not dead.
            _ if self.is_unreachable() => Verdict::NotConfirmed(Obstacle::Unreachable(cause())),
            (State::Running, TargetState::Running) if self.is_stalled() => {
                Verdict::DoesNotHold(Obstacle::Stalled(cause()))
            }
            (State::Running, TargetState::Running)
            | (State::Paused, TargetState::Paused)
            | (State::Stopped, TargetState::Stopped) => Verdict::Holds,
            (State::Running | State::Paused | State::Stopped, _) => Verdict::DoesNotHold(in_state),
            _ => Verdict::NotConfirmed(in_state),
        }
    }
}

impl Connector {
    /// The certain ones come first. Empty if the connector and all its tasks are in the target state.
    pub(crate) fn shortfalls(&self, target: TargetState) -> Vec<Shortfall> {
        let mut verdicts: Vec<_> = self
            .status
            .instances()
            .map(|instance| (instance.name(), instance.verdict(target)))
            .collect();

        if target == TargetState::Running && self.status.connector.state == State::Running {
            let has_status = |number: &u32| self.status.tasks.iter().any(|task| task.task == Some(*number));
            for number in (0..).take(self.task_count).filter(|number| !has_status(number)) {
                verdicts.push((format!("task {number}"), Verdict::NotConfirmed(Obstacle::NotStarted)));
            }
            if self.task_count == 0 {
                verdicts.push((self.status.connector.name(), Verdict::NotConfirmed(Obstacle::NoTasks)));
            }
        }

        let mut shortfalls: Vec<_> = verdicts.into_iter().filter_map(Shortfall::of).collect();
        shortfalls.sort_by_key(|shortfall| !shortfall.is_certain);
        shortfalls
    }

    /// What keeps it from the state that it reports itself, apart from failures.
    pub fn troubles(&self) -> Vec<Shortfall> {
        let class = self.class.as_deref().unwrap_or_default();
        let may_lack_tasks = MAY_LACK_TASKS.iter().any(|name| class.contains(name));

        let mut shortfalls = self.shortfalls(self.status.target());
        shortfalls.retain(|shortfall| match shortfall.obstacle {
            Obstacle::Failed(_) => false,
            Obstacle::NoTasks => !may_lack_tasks,
            _ => true,
        });
        shortfalls
    }

    /// Why it does not work, in one line.
    pub fn problem(&self) -> Option<String> {
        self.status.failure().or_else(|| describe(&self.troubles()))
    }

    /// Its own state, unless it or a task has failed or is unreachable.
    pub fn overall_state(&self) -> &State {
        let status = &self.status;
        let unreachable = status.instances().find(|instance| instance.is_unreachable());

        &status
            .failed()
            .next()
            .or(unreachable)
            .unwrap_or(&status.connector)
            .state
    }
}

impl Shortfall {
    fn of((instance, verdict): (String, Verdict)) -> Option<Self> {
        let (obstacle, is_certain) = match verdict {
            Verdict::Holds => return None,
            Verdict::DoesNotHold(obstacle) => (obstacle, true),
            Verdict::NotConfirmed(obstacle) => (obstacle, false),
        };

        Some(Self {
            instance,
            obstacle,
            is_certain,
        })
    }

    pub fn is_unreachable(&self) -> bool {
        matches!(self.obstacle, Obstacle::Unreachable(_))
    }
}

/// Names the first, and counts the others.
pub fn describe(shortfalls: &[Shortfall]) -> Option<String> {
    let (first, others) = shortfalls.split_first()?;
    let line = format!("{} {}", first.instance, first.obstacle);

    Some(match others.len() {
        0 => line,
        count => format!("{line} (and {count} more)"),
    })
}
