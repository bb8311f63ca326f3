//! Measures how far the moves are, and reports a phase that makes no progress.
//!
//! The [`Mover`] runs the reassignments (*moves*) of one command in batches, called *phases*. Its `task.phase` is the
//! running batch, and `task.pending` has the later ones. It calls `measure` each time it polls the cluster.

use std::time::Duration;

use tokio::time::Instant;

use super::step::Task;
use super::{Event, Mover, Progress, partition_names};
use crate::reassign::planner::Move;
use crate::reassign::stall::{self, WatchTime};
use crate::reassign::state::ClusterState;
use crate::reassign::survey;

/// How often a phase without progress is examined. Kafka enforces a throttle over 11 seconds, and can pause that long.
const STALL_INTERVAL: Duration = Duration::from_secs(15);
/// After this many examinations, the stall is reported even if no cause was found.
const STALL_CHECKS: u32 = 4;

/// The progress of a run, and the counters from which it is computed.
pub(super) struct Meter {
    pub progress: Progress,
    /// Whether `begin` was called, so the moves have been split into phases.
    pub has_begun: bool,
    created_at: Instant,
    /// The partitions of the finished phases. `bytes_done` has their bytes.
    partitions_done: usize,
    bytes_done: i64,
    last_progress: Instant,
    /// How often the phase has been examined since `last_progress`. It jumps to `STALL_CHECKS` once a cause is found,
    /// which ends the examinations.
    stall_checks: u32,
}

impl Meter {
    pub fn new(partitions: usize) -> Self {
        Self {
            progress: Progress {
                partitions,
                ..Progress::default()
            },
            has_begun: false,
            created_at: Instant::now(),
            partitions_done: 0,
            bytes_done: 0,
            last_progress: Instant::now(),
            stall_checks: 0,
        }
    }

    /// Computes the first totals. `partitions_done` counts the partitions that are done without any phase.
    pub fn begin(&mut self, task: &Task, partitions_done: usize) {
        self.has_begun = true;
        self.partitions_done = partitions_done;
        // A phase that is resumed from an earlier run counts as phase 1.
        self.progress.phase = usize::from(!task.phase.is_empty());
        self.recount(task);
    }

    pub fn start_phase(&mut self) {
        self.progress.phase += 1;
        self.reset_stall_timer();
    }

    pub fn finish_phase(&mut self, phase: &[Move]) {
        self.partitions_done += phase.len();
        self.bytes_done += phase.iter().map(Move::bytes_to_copy).sum::<i64>();
    }

    /// Recomputes the totals after a phase has finished, or moves were dropped.
    pub fn recount(&mut self, task: &Task) {
        let left = task.pending.iter().flatten().chain(&task.phase);
        let progress = &mut self.progress;

        progress.phases = progress.phase + task.pending.len();
        progress.partitions_done = self.partitions_done;
        progress.partitions = self.partitions_done + left.clone().count();
        progress.bytes_left = left.map(Move::bytes_to_copy).sum();
        progress.bytes = self.bytes_done + progress.bytes_left;
    }

    /// Whether the examinations have confirmed a stall, by finding its cause or by running out.
    fn is_stalled(&self) -> bool {
        self.stall_checks >= STALL_CHECKS
    }

    fn reset_stall_timer(&mut self) {
        self.last_progress = Instant::now();
        self.stall_checks = 0;
    }
}

impl Mover<'_> {
    /// Measures and reports how much of the current phase has been copied.
    pub(super) async fn measure(&mut self, state: &ClusterState) {
        let phase = &self.task.phase;
        let arrived = phase
            .iter()
            .filter(|planned| state.is_at(&planned.topic_partition(), &planned.to));
        self.meter.progress.partitions_done = self.meter.partitions_done + arrived.count();

        let running: Vec<_> = phase
            .iter()
            .filter(|planned| state.moving.contains_key(&planned.topic_partition()))
            .cloned()
            .collect();
        let reassignments: Vec<_> = state.moving.clone().into_iter().collect();
        let copied = survey::progress(self.admin, &reassignments).await;

        // Partitions grow while they move. Each counts with at most its planned size, so that progress never goes
        // backwards. The sum is `None` if the progress of any running move is unknown, which counts as no progress.
        let bytes_running: Option<i64> = running
            .iter()
            .map(|planned| {
                let progress = copied.get(&planned.topic_partition())?;
                Some(progress.bytes_left.min(planned.bytes_to_copy()))
            })
            .sum();
        let bytes_pending: i64 = self.task.pending.iter().flatten().map(Move::bytes_to_copy).sum();

        match bytes_running.map(|bytes| bytes + bytes_pending) {
            Some(bytes_left) if bytes_left < self.meter.progress.bytes_left => {
                self.meter.progress.bytes_left = bytes_left;
                self.meter.reset_stall_timer();
            }
            _ => self.examine_stall(&running).await,
        }
        self.report();
    }

    /// Looks for the cause of a stall after each `STALL_INTERVAL` without progress, until the stall has been reported.
    async fn examine_stall(&mut self, running: &[Move]) {
        let next_check_after = STALL_INTERVAL * (self.meter.stall_checks + 1);
        if self.meter.is_stalled() || self.meter.last_progress.elapsed() < next_check_after {
            return;
        }
        self.meter.stall_checks += 1;
        let is_last_check = self.meter.stall_checks == STALL_CHECKS;

        if let Some(stall) = stall::find(self.admin, WatchTime::Long).await {
            self.meter.stall_checks = STALL_CHECKS;

            let remedy = self.suggestion(&stall.remedy());
            self.tell_user(format!("warning: {stall}; raise it from another terminal: {remedy}"));
        } else if is_last_check {
            self.tell_user(format!(
                "no progress for a minute in {}; see {}",
                partition_names(running),
                self.suggestion("status")
            ));
        }
    }

    /// Estimates the time left, and sends the progress as an event.
    pub(super) fn report(&mut self) {
        let is_stalled = self.meter.is_stalled();
        let progress = &mut self.meter.progress;
        let copied = progress.bytes - progress.bytes_left;
        let speed = match self.options.pace.throttle {
            // Until something has been copied, the throttle is the best estimate of the speed.
            Some(rate) if copied == 0 => rate as f64,
            _ => copied as f64 / self.meter.created_at.elapsed().as_secs_f64(),
        };

        progress.time_left = if is_stalled {
            None
        } else {
            Duration::try_from_secs_f64(progress.bytes_left as f64 / speed).ok()
        };
        (self.on_event)(Event::Progress(*progress));
    }
}
