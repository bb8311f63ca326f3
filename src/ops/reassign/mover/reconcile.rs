//! The loop around `next_step`. Kafka has no event for the end of a move, so it polls.

use std::collections::{BTreeSet, HashSet};
use std::time::Duration;

use kt_client::ApiError;
use kt_client::wording::obstacle;
use kt_formats::boxed;
use kt_formats::check::Truth;
use tokio::time::{Instant, sleep};

use super::step::{Obstacle, Step, next_step};
use super::{CALL_LIMIT, Mover, Stop};
use crate::lag::sees_topics_on;
use crate::plan::{Plan, throttles};
use crate::reassign::planner::Move;
use crate::reassign::state::{ClusterState, Liveness};
use crate::reassign::{control, survey};

/// How long the cluster may be without an answer, as during the election of a controller.
const OUTAGE_LIMIT: Duration = Duration::from_secs(60);
/// How long a broker may be behind the controller.
pub(super) const RECHECK_LIMIT: Duration = Duration::from_secs(10);

/// Small partitions arrive at once, and large clusters must not be asked often.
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
            let state = self.read_patiently().await?;
            let step = next_step(&self.task, self.options, &state);
            if !matches!(step, Step::Recheck(_)) {
                rechecking_since = None;
            }

            match &step {
                Step::Done => return Ok(()),
                Step::Abort(obstacle) => return Err(obstacle.clone().into()),
                Step::Recheck(obstacle) => {
                    recheck(obstacle, *rechecking_since.get_or_insert_with(Instant::now)).await?
                }
                Step::WaitForOthers(count) => {
                    if !std::mem::replace(&mut has_announced_others, true) {
                        self.note(format!(
                            "waiting for moves that were started elsewhere ({count}); see kt reassign-partitions list"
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
                        self.note(format!("topic {topic} has been deleted, and needs no move"));
                    }
                    self.forget_throttles(&(deleted | replaced));
                    self.task.advance(&step);
                    self.meter.recount(&self.task);
                }
                Step::Start(moves) => {
                    // A topic may have gone just now. Nothing else is a reason to try again.
                    if let Err(stop) = self.start_phase(moves).await
                        && !self.has_lost_topic().await
                    {
                        return Err(stop);
                    }
                    waiting_since = Instant::now();
                }
                Step::FinishPhase => self.finish_phase().await,
                Step::Cancel(origins) => {
                    control::cancel(&self.admin.with_timeout(CALL_LIMIT), &state, origins).await?;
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

        // The file must know of the moves before the cluster does.
        let partitions: HashSet<_> = moves.iter().map(Move::topic_partition).collect();
        self.parked.retain(|m| !partitions.contains(&m.topic_partition()));
        self.memo
            .moved
            .extend(moves.iter().map(|m| (m.topic.clone(), m.partition)));
        self.task.advance(&Step::Start(moves.to_vec()));
        self.save();

        let results = Plan::of(moves.iter().map(Move::change)).apply(self.admin).await;
        self.meter.start_phase();
        self.report();

        for (change, result) in results {
            result.map_err(|e| Stop::Failed(format!("{} cannot be moved: {}", change.partition, e.text())))?;
        }
        Ok(())
    }

    async fn has_lost_topic(&self) -> bool {
        let state = self.read().await;

        state.is_ok_and(|state| matches!(next_step(&self.task, self.options, &state), Step::Skip { .. }))
    }

    async fn finish_phase(&mut self) {
        self.meter.finish_phase(&self.task.phase);
        self.task.advance(&Step::FinishPhase);
        self.meter.recount(&self.task);
        self.report();

        // What is not restored now is tried again at the end.
        self.restore_throttles(|saved| throttles::is_mark(&saved.key)).await;
    }

    /// Passes over a cluster that is away for a while, unless the mover is stopping.
    async fn read_patiently(&self) -> Result<ClusterState, Stop> {
        let since = Instant::now();

        loop {
            match self.read().await {
                Ok(state) => return Ok(state),
                Err(e) if !e.is_retriable() => return Err(e.into()),
                Err(_) if since.elapsed() < OUTAGE_LIMIT && !self.task.is_stopping => pause(since).await,
                Err(e) => return Err(Stop::Failed(format!("the cluster does not respond: {}", obstacle(&e)))),
            }
        }
    }

    /// Reads as much as the next step can depend on.
    async fn read(&self) -> Result<ClusterState, ApiError> {
        let admin = &self.admin.with_timeout(CALL_LIMIT);
        let current = self.task.current();
        let is_following = !self.task.phase.is_empty() && !self.task.is_stopping;

        let topics = current.map(|moves| moves.iter().map(|m| m.topic.clone()).collect());
        let liveness = if is_following {
            Liveness::ByMetadata
        } else {
            Liveness::Probed
        };
        let mut state = ClusterState::read(admin, topics.as_ref(), liveness).await?;
        if is_following || self.task.is_stopping {
            return Ok(state);
        }

        if let Some(moves) = current {
            let gaining: BTreeSet<_> = moves.iter().flat_map(Move::gaining).collect();
            let (disks, cordoned) = tokio::join!(survey::disks(admin, &gaining & &state.live), survey::cordoned(admin));
            state.disks = disks;
            state.cordoned = cordoned?;
            return Ok(state);
        }

        let drained = &self.options.drained;
        state.disks = survey::disks(admin, drained & &state.live).await;
        if drained
            .iter()
            .any(|id| state.disks.get(id).is_none_or(|disks| disks.has_offline_dir))
        {
            let brokers = Vec::from_iter(drained | &state.live);
            if let Truth::Unknown(reason) = sees_topics_on(admin, &brokers, |topic| self.options.covers(topic)).await {
                state.blind_spot = Some(reason);
            }
        }
        Ok(state)
    }
}

async fn recheck(obstacle: &Obstacle, since: Instant) -> Result<(), Stop> {
    if since.elapsed() > RECHECK_LIMIT {
        return Err(obstacle.clone().into());
    }

    pause(since).await;
    Ok(())
}
