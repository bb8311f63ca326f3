//! Decides what the mover does next. [`next_step`] is a pure function of the goal and the cluster's state, so the
//! simulation can test it against faults without a cluster.
//!
//! The *mover* runs the reassignments (*moves*) of one command in batches, called *phases*. A run without faults takes
//! the steps `Start`, `WaitForPhase` and `FinishPhase` for each phase, and then `Done`. The *goal* is that all
//! partitions are at their targets, and that the *drained* brokers, which are being decommissioned, have no replicas.

use std::collections::{BTreeSet, VecDeque};

use kt_client::wording::{brief, list};
use kt_common::identity::Identity;
use kt_common::words::size;
use kt_formats::TopicPartition;
use kt_formats::topic_name::CLUSTER_METADATA;

use super::{Options, Stop};
use crate::reassign::control;
use crate::reassign::cordons::Violation;
use crate::reassign::phases::{self, Side};
use crate::reassign::planner::Move;
use crate::reassign::replicas::{Assignment, Placement};
use crate::reassign::state::{ClusterState, have_same_brokers};

/// The goal, and how much of it has been started.
#[derive(Debug, Default)]
pub(super) struct Task {
    /// The current phase: the batch of moves that has been started, and may still be running.
    pub phase: Vec<Move>,
    /// The phases that have not been started.
    pub pending: VecDeque<Vec<Move>>,
    /// The replicas that partitions must have at the end. Each phase adds its targets when it finishes.
    pub expected: Assignment,
    /// The topics as they were when the moves began.
    pub identity: Identity,
    /// The topics that have been deleted and created again since. They are not moved.
    pub replaced: BTreeSet<String>,
    /// Whether the mover has given up its goal, and now only cancels the moves of the current phase.
    pub is_stopping: bool,
}

#[derive(Debug)]
pub(super) enum Step {
    /// Drop the moves of topics that are gone.
    Skip {
        deleted: BTreeSet<String>,
        replaced: BTreeSet<String>,
    },
    /// Wait for this many reassignments that were started elsewhere.
    WaitForOthers(usize),
    /// Start the next phase.
    Start(Vec<Move>),
    WaitForPhase,
    FinishPhase,
    /// Cancel these moves. Each partition returns to the given replicas.
    Cancel(Assignment),
    /// Read the state again. The obstacle counts only if it lasts, because a broker may just be behind the controller.
    Recheck(Obstacle),
    Abort(Obstacle),
    /// Finish stopping, and leave these moves running, because they cannot be cancelled safely.
    Leave(Vec<Move>),
    /// The goal holds.
    Done,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Obstacle {
    #[error("{}", Stop::BrokersDown(.0.clone()))]
    BrokersDown(BTreeSet<i32>),
    #[error("no broker that has {} is running, so there is nothing to copy from; start one, or exclude the topic with --topics", brief(.0))]
    NoSource(Vec<TopicPartition>),
    #[error("{0}")]
    Cordoned(Violation),
    #[error("broker {broker} would get {}, but has only {} free", size(*.needed), size(*.free))]
    NoRoom { broker: i32, needed: i64, free: i64 },
    #[error("{0} was moved since the plan was made, or cannot be described any more")]
    Outdated(TopicPartition),
    #[error("{}", control::refusal(std::slice::from_ref(.0)).text())]
    LastCopy(TopicPartition),
    #[error("another client has cancelled or changed the move of {}", brief(.0))]
    ChangedByOthers(Vec<TopicPartition>),
    #[error("deleted and created again since the plan was made, and so not moved: {}", list("topic", .0))]
    Replaced(Vec<String>),
    #[error("broker {0} is not empty: it has {all}, which the plan did not include", all = brief(.1))]
    Unplanned(i32, Vec<TopicPartition>),
    #[error("broker {0} is not empty: its log directories have {all}, which this user is not authorized to describe, or which are stray", all = brief(.1))]
    OnDisk(i32, Vec<TopicPartition>),
    #[error("cannot confirm that broker {0} is empty: {1}")]
    Unconfirmed(i32, String),
}

impl From<Obstacle> for Stop {
    fn from(obstacle: Obstacle) -> Self {
        match obstacle {
            Obstacle::BrokersDown(ids) => Self::BrokersDown(ids),
            other => Self::Failed(other.to_string()),
        }
    }
}

impl Task {
    /// The moves that the next step is about. `None` if only the goal as a whole is left to check.
    pub fn current(&self) -> Option<&Vec<Move>> {
        if self.is_stopping || !self.phase.is_empty() {
            return Some(&self.phase);
        }

        self.pending.front()
    }

    /// Updates the task for a step that is being performed.
    pub fn advance(&mut self, step: &Step) {
        match step {
            Step::Skip { deleted, replaced } => {
                let gone: BTreeSet<&str> = deleted.union(replaced).map(String::as_str).collect();
                for moves in self.pending.iter_mut().chain([&mut self.phase]) {
                    moves.retain(|planned| !gone.contains(planned.topic.as_str()));
                }

                self.pending.retain(|moves| !moves.is_empty());
                self.expected.retain(|partition, _| !gone.contains(&*partition.topic));
                self.replaced.extend(replaced.iter().cloned());
            }
            Step::Start(moves) => {
                self.pending.pop_front();
                self.phase.clone_from(moves);
            }
            Step::FinishPhase => self.expected.extend(
                self.phase
                    .drain(..)
                    .map(|planned| (planned.topic_partition(), planned.to)),
            ),
            Step::Cancel(origins) => self
                .phase
                .retain(|planned| !origins.contains_key(&planned.topic_partition())),
            Step::Leave(moves) => self.phase.clone_from(moves),
            Step::WaitForOthers(_) | Step::WaitForPhase | Step::Recheck(_) | Step::Abort(_) | Step::Done => {}
        }
    }
}

pub(super) fn next_step(task: &Task, options: &Options<'_>, state: &ClusterState) -> Step {
    if task.is_stopping {
        return step_while_stopping(task, state);
    }

    if let Some(skip) = skip_gone_topics(task, state) {
        return skip;
    }

    if !task.phase.is_empty() {
        return watch_phase(&task.phase, state);
    }
    if let Some(obstacle) = missing_brokers(task.pending.iter().flatten(), state) {
        return Step::Abort(obstacle);
    }
    // This covers all phases, so that a plan which cannot finish does not begin.
    if let Err(violation) = state.cordons.check(task.pending.iter().flatten()) {
        return Step::Abort(Obstacle::Cordoned(violation));
    }

    // No phase is running, so all running moves were started elsewhere. They would share the throttle, so the mover
    // waits for them, except for those that need a dead broker: they copy nothing, and may never end.
    let others = state
        .moving
        .keys()
        .filter(|partition| !state.is_blocked(partition))
        .count();
    if others > 0 {
        return Step::WaitForOthers(others);
    }

    match task.pending.front() {
        Some(moves) => start(moves, state),
        None => verify(task, options, state),
    }
}

/// Returns [`Step::Skip`] if any topic of the current moves has been deleted, or deleted and created again.
fn skip_gone_topics(task: &Task, state: &ClusterState) -> Option<Step> {
    let topics = task.current().into_iter().flatten().map(|planned| &planned.topic);
    let deleted: BTreeSet<_> = topics
        .clone()
        .filter(|topic| state.deleted.contains(*topic))
        .cloned()
        .collect();
    let replaced: BTreeSet<_> = topics
        .filter(|topic| task.identity.is_replaced(topic, &state.identity))
        .cloned()
        .collect();

    if deleted.is_empty() && replaced.is_empty() {
        return None;
    }
    Some(Step::Skip { deleted, replaced })
}

/// The next step while stopping: cancel what is safe to cancel, and then leave the rest.
fn step_while_stopping(task: &Task, state: &ClusterState) -> Step {
    // A move that another client has redirected is no longer this mover's to cancel.
    let running = task
        .phase
        .iter()
        .filter(|planned| state.is_moving_to(&planned.topic_partition(), &planned.to));
    let (safe, unsafe_to_cancel): (Vec<_>, Vec<_>) = running
        .cloned()
        .partition(|planned| state.may_cancel(&planned.topic_partition()));

    if safe.is_empty() {
        Step::Leave(unsafe_to_cancel)
    } else {
        Step::Cancel(
            safe.into_iter()
                .map(|planned| (planned.topic_partition(), planned.from))
                .collect(),
        )
    }
}

/// The next step while a phase is running.
fn watch_phase(phase: &[Move], state: &ClusterState) -> Step {
    let running: Vec<_> = phase
        .iter()
        .filter(|planned| state.is_moving_to(&planned.topic_partition(), &planned.to))
        .collect();
    if !running.is_empty() {
        return match missing_brokers(running.into_iter(), state) {
            // A partition has no leader for a moment during an election.
            Some(obstacle @ Obstacle::NoSource(_)) => Step::Recheck(obstacle),
            Some(obstacle) => Step::Abort(obstacle),
            None => Step::WaitForPhase,
        };
    }

    // No move of the phase is running any more, so each partition should be at its target.
    let elsewhere = phase
        .iter()
        .filter(|planned| !state.is_at(&planned.topic_partition(), &planned.to));
    let elsewhere: Vec<_> = elsewhere.map(Move::topic_partition).collect();
    if elsewhere.is_empty() {
        Step::FinishPhase
    } else {
        Step::Recheck(Obstacle::ChangedByOthers(elsewhere))
    }
}

/// Checks that the brokers of all target replicas are live, and that each partition has a replica to copy from.
pub(super) fn missing_brokers<'a>(moves: impl Iterator<Item = &'a Move>, state: &ClusterState) -> Option<Obstacle> {
    let mut down = BTreeSet::new();
    let mut without_source = Vec::new();

    for planned in moves {
        let partition = planned.topic_partition();
        let running = state.moving.get(&partition);

        // A new order of the same replicas copies nothing.
        if running.is_none() && have_same_brokers(&planned.from, &planned.to) {
            continue;
        }

        down.extend(planned.to.iter().filter(|id| !state.live.contains(id)));

        let current_replicas = match running {
            Some(running) => &running.replicas,
            None => &planned.from,
        };
        if !state.has_source(&partition, current_replicas) {
            without_source.push(partition);
        }
    }

    if !without_source.is_empty() {
        return Some(Obstacle::NoSource(without_source));
    }
    (!down.is_empty()).then_some(Obstacle::BrokersDown(down))
}

/// Checks the next phase against the cluster's current state, and starts it if nothing is in the way.
pub(super) fn start(phase: &[Move], state: &ClusterState) -> Step {
    let mut moves = Vec::new();
    for planned in phase {
        let partition = planned.topic_partition();
        let Some(now) = state.placement(&partition) else {
            return Step::Recheck(Obstacle::Outdated(partition));
        };
        // The partition must be where the plan has found it, or else at its target or on the way there.
        let is_as_planned = now.target == planned.from || now.target == planned.to;
        if !is_as_planned {
            return Step::Recheck(Obstacle::Outdated(partition));
        }
        if !state.may_redirect(&partition, &planned.to) {
            return Step::Abort(Obstacle::LastCopy(partition));
        }

        // A plan counts a moving partition as being at its target, but the copies come from where it still is.
        moves.push(Move {
            from: now.source,
            ..planned.clone()
        });
    }

    if let Err(violation) = state.cordons.check(&moves) {
        return Step::Abort(Obstacle::Cordoned(violation));
    }

    // Disks may have filled since the plan was made, and old replicas go only after the new ones are there.
    let traffic = phases::traffic(&moves);
    for broker in moves.iter().flat_map(Move::gaining).collect::<BTreeSet<_>>() {
        let needed = traffic.get(&Side::Receives(broker)).copied().unwrap_or(0);
        if let Some(free) = state.disks.get(&broker).and_then(|disks| disks.free_bytes)
            && free < needed
        {
            return Step::Abort(Obstacle::NoRoom { broker, needed, free });
        }
    }
    Step::Start(moves)
}

/// Checks that the goal holds after the last phase. Here `state` has all topics. Any move that is still running is
/// blocked by a broker that is down, because `next_step` waits for all other moves.
fn verify(task: &Task, options: &Options<'_>, state: &ClusterState) -> Step {
    if !task.replaced.is_empty() {
        return Step::Abort(Obstacle::Replaced(task.replaced.iter().cloned().collect()));
    }

    let mut elsewhere = Vec::new();
    for (partition, replicas) in &task.expected {
        if let Some(running) = state.moving.get(partition) {
            // A blocked move lacks either a target broker or a replica to copy from.
            let mut down: BTreeSet<i32> = Placement::during(running).target.into_iter().collect();
            down.retain(|id| !state.live.contains(id));

            return Step::Abort(if down.is_empty() {
                Obstacle::NoSource(vec![partition.clone()])
            } else {
                Obstacle::BrokersDown(down)
            });
        }
        if state.partitions.contains_key(partition) && !state.is_at(partition, replicas) {
            elsewhere.push(partition.clone());
        }
    }
    if !elsewhere.is_empty() {
        return Step::Recheck(Obstacle::ChangedByOthers(elsewhere));
    }

    for broker in &options.drained {
        if let Some(obstacle) = why_not_empty(*broker, options, state) {
            return Step::Recheck(obstacle);
        }
    }
    Step::Done
}

/// Returns why a drained broker is not known to be empty, or `None` if it is.
fn why_not_empty(broker: i32, options: &Options<'_>, state: &ClusterState) -> Option<Obstacle> {
    let assigned = state
        .partitions
        .iter()
        .filter(|(_, found)| found.replicas.contains(&broker));
    let assigned = covered(assigned.map(|(partition, _)| partition), options);
    if !assigned.is_empty() {
        return Some(Obstacle::Unplanned(broker, assigned));
    }

    // Metadata omits the topics that the user may not describe. Log directories list them all.
    let disks = state.disks.get(&broker);
    let stored = covered(disks.into_iter().flat_map(|disks| disks.sizes.keys()), options);
    if !stored.is_empty() {
        return Some(Obstacle::OnDisk(broker, stored));
    }

    if disks.is_none() && state.live.contains(&broker) {
        return Some(Obstacle::Unconfirmed(
            broker,
            "it does not describe its log directories".to_owned(),
        ));
    }

    let has_listed_all = disks.is_some_and(|disks| !disks.has_offline_dir);
    if has_listed_all {
        return None;
    }
    // The broker is down or has an offline directory, so only the metadata says that it is empty. That is enough,
    // unless `blind_spot` gives a reason why the metadata may hide topics from this user.
    let reason = state.blind_spot.clone()?;
    Some(Obstacle::Unconfirmed(broker, reason))
}

/// Selects the partitions that the goal applies to, sorted.
fn covered<'a>(partitions: impl Iterator<Item = &'a TopicPartition>, options: &Options<'_>) -> Vec<TopicPartition> {
    let covered =
        partitions.filter(|partition| &*partition.topic != CLUSTER_METADATA && options.covers(&partition.topic));

    let mut covered: Vec<_> = covered.cloned().collect();
    covered.sort();
    covered
}
