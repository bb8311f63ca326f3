//! The mover's main loop: it reads the cluster, gets the next step from [`next_step`], and performs it. Kafka has no
//! notification for the end of a reassignment, so the loop polls.
//!
//! The [`Mover`] runs the reassignments (*moves*) of one command in batches, called *phases*. Its `task` has the
//! running phase and the pending ones. Its `memo` is saved in a file, and lists what a later run must clean up after a
//! crash. A *drained* broker is one that is being decommissioned, and must end without replicas.

use std::collections::{BTreeSet, HashSet};
use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::{ApiError, wording};
use kt_common::visibility::sees_topics_on;
use kt_formats::boxed;
use kt_formats::check::Truth;
use tokio::time::{Instant, sleep};

use super::step::{Obstacle, Step, next_step};
use super::{Mover, REQUEST_TIMEOUT, Stop};
use crate::reassign::cordons::Cordons;
use crate::reassign::planner::Move;
use crate::reassign::state::{ClusterState, Liveness};
use crate::reassign::{control, survey, throttles};

/// How long the cluster may fail to respond, as during a controller election.
const OUTAGE_LIMIT: Duration = Duration::from_secs(60);
/// How long a broker's metadata may lag behind the controller.
pub(super) const RECHECK_LIMIT: Duration = Duration::from_secs(10);

/// Sleeps between two polls, for longer as the wait goes on. Small partitions arrive at once, while a long move should
/// not load the cluster with requests.
async fn pause(since: Instant) {
    sleep((since.elapsed() / 4).clamp(Duration::from_millis(20), Duration::from_secs(1))).await;
}

impl Mover<'_> {
    #[boxed]
    pub(super) async fn reconcile(&mut self) -> Result<(), Stop> {
        let mut waiting_since = Instant::now();
        let mut rechecking_since = None;
        let mut has_announced_others = false;

        loop {
            let state = self.read_with_retries().await?;
            let step = next_step(&self.task, self.options, &state);
            if !matches!(step, Step::Recheck(_)) {
                rechecking_since = None;
            }

            match &step {
                Step::Done => return Ok(()),
                Step::Abort(obstacle) => return Err(obstacle.clone().into()),
                Step::Recheck(obstacle) => {
                    let since = *rechecking_since.get_or_insert_with(Instant::now);
                    recheck(obstacle, since).await?;
                }
                Step::WaitForOthers(count) => {
                    if !has_announced_others {
                        has_announced_others = true;
                        self.tell_user(format!(
                            "waiting for moves that were started elsewhere ({count}); see {}",
                            self.suggestion("reassign-partitions list")
                        ));
                    }
                    pause(waiting_since).await;
                }
                Step::WaitForPhase => {
                    self.measure(&state).await;
                    pause(waiting_since).await;
                }
                Step::Skip { deleted, replaced } => {
                    for topic in deleted {
                        self.tell_user(format!("topic {topic} has been deleted, and needs no move"));
                    }
                    self.forget_throttles(&(deleted | replaced));
                    self.task.advance(&step);
                    self.meter.recount(&self.task);
                }
                Step::Start(moves) => {
                    // If a topic has just been deleted, the next step skips it. Any other failure ends the run.
                    if let Err(stop) = self.start_phase(moves).await
                        && !self.has_topic_to_skip().await
                    {
                        return Err(stop);
                    }
                    waiting_since = Instant::now();
                }
                Step::FinishPhase => self.finish_phase().await,
                Step::Cancel(origins) => {
                    control::cancel(&self.admin.with_timeout(REQUEST_TIMEOUT), &state, origins).await?;
                    self.task.advance(&step);
                }
                Step::Leave(_) => {
                    self.task.advance(&step);
                    return Ok(());
                }
            }
        }
    }

    async fn start_phase(&mut self, moves: &[Move]) -> Result<(), Stop> {
        self.set_throttles(moves).await?;

        // The moves are saved before they are sent, so that a crash cannot leave a move that the file does not list.
        let partitions: HashSet<_> = moves.iter().map(Move::topic_partition).collect();
        self.blocked_moves
            .retain(|planned| !partitions.contains(&planned.topic_partition()));
        self.memo
            .moved
            .extend(moves.iter().map(|planned| (planned.topic.clone(), planned.partition)));
        self.task.advance(&Step::Start(moves.to_vec()));
        self.save_memo();

        let started = control::start(self.admin, moves).await;
        self.meter.start_phase();
        self.report();

        Ok(started?)
    }

    async fn has_topic_to_skip(&self) -> bool {
        let state = self.read().await;

        state.is_ok_and(|state| matches!(next_step(&self.task, self.options, &state), Step::Skip { .. }))
    }

    async fn finish_phase(&mut self) {
        self.meter.finish_phase(&self.task.phase);
        self.task.advance(&Step::FinishPhase);
        self.meter.recount(&self.task);
        self.report();

        // Only the topics' lists of throttled replicas (marks) are restored, because later phases need the brokers'
        // rates. What fails now is tried again at the end.
        self.restore_throttles(|saved| throttles::is_mark(&saved.key)).await;
    }

    /// Reads the cluster's state, and retries through a short outage unless the mover is stopping.
    async fn read_with_retries(&self) -> Result<ClusterState, Stop> {
        let since = Instant::now();

        loop {
            match self.read().await {
                Ok(state) => return Ok(state),
                Err(e) if !e.is_retriable() => return Err(e.into()),
                Err(_) if since.elapsed() < OUTAGE_LIMIT && !self.task.is_stopping => pause(since).await,
                Err(e) => {
                    return Err(Stop::Failed(format!(
                        "the cluster does not respond: {}",
                        wording::obstacle(&e)
                    )));
                }
            }
        }
    }

    /// Reads only the parts of the cluster's state that the next step can depend on.
    async fn read(&self) -> Result<ClusterState, ApiError> {
        let admin = &self.admin.with_timeout(REQUEST_TIMEOUT);

        // These are the moves of the running phase, or else of the next one. `None` means that no phase is left.
        let current_moves = self.task.current();
        let is_waiting_for_phase = !self.task.phase.is_empty() && !self.task.is_stopping;

        let topics = current_moves.map(|moves| moves.iter().map(|planned| planned.topic.clone()).collect());
        let liveness = if is_waiting_for_phase {
            Liveness::ByMetadata
        } else {
            Liveness::Probed
        };
        let mut state = ClusterState::read(admin, topics.as_ref(), liveness).await?;
        if is_waiting_for_phase || self.task.is_stopping {
            return Ok(state);
        }

        match current_moves {
            Some(next_phase) => read_room_for(admin, next_phase, &mut state).await?,
            None => self.read_drained_brokers(admin, &mut state).await,
        }
        Ok(state)
    }

    /// Adds to `state` what shows whether the drained brokers are empty, which is checked after the last phase.
    async fn read_drained_brokers(&self, admin: &Admin, state: &mut ClusterState) {
        let drained = &self.options.drained;
        state.disks = survey::disks(admin, drained & &state.live).await;

        // If a broker cannot list all of its log directories, only the metadata shows that it is empty. That is no
        // proof if ACLs hide topics from this user, and `blind_spot` then says so.
        let relies_on_metadata = drained
            .iter()
            .any(|id| state.disks.get(id).is_none_or(|disks| disks.has_offline_dir));
        if relies_on_metadata {
            let brokers: Vec<i32> = drained.union(&state.live).copied().collect();
            if let Truth::Unknown(reason) = sees_topics_on(admin, &brokers, |topic| self.options.covers(topic)).await {
                state.blind_spot = Some(reason);
            }
        }
    }
}

/// Adds to `state` what a phase needs before it starts: the cordons, and the disks of the brokers that get replicas.
async fn read_room_for(admin: &Admin, moves: &[Move], state: &mut ClusterState) -> Result<(), ApiError> {
    let gaining: BTreeSet<_> = moves.iter().flat_map(Move::gaining).collect();
    let (disks, cordons) = tokio::join!(survey::disks(admin, &gaining & &state.live), Cordons::read(admin));

    state.disks = disks;
    state.cordons = cordons?;
    Ok(())
}

/// Waits before an obstacle is checked again, or fails if it has lasted too long.
async fn recheck(obstacle: &Obstacle, since: Instant) -> Result<(), Stop> {
    if since.elapsed() > RECHECK_LIMIT {
        return Err(obstacle.clone().into());
    }

    pause(since).await;
    Ok(())
}
