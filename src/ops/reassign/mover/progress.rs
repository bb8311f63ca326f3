//! Measures how far the moves are, and reports a phase that makes no progress.

use std::time::Duration;

use tokio::time::Instant;

use super::step::Task;
use super::{Event, Mover, Progress, names};
use crate::reassign::planner::Move;
use crate::reassign::stall::{self, WatchTime};
use crate::reassign::state::ClusterState;
use crate::reassign::survey;

/// How often a phase without progress is examined. Kafka enforces a throttle over 11 seconds, and can pause that long.
const STALL_INTERVAL: Duration = Duration::from_secs(15);
/// After so many examinations, the user is told even without a cause.
const STALL_CHECKS: u32 = 4;

pub(super) struct Meter {
    pub progress: Progress,
    pub has_begun: bool,
    began: Instant,
    /// Of the finished phases.
    partitions_done: usize,
    bytes_done: i64,
    last_progress: Instant,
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
            began: Instant::now(),
            partitions_done: 0,
            bytes_done: 0,
            last_progress: Instant::now(),
            stall_checks: 0,
        }
    }

    pub fn begin(&mut self, task: &Task, partitions_done: usize) {
        self.has_begun = true;
        self.partitions_done = partitions_done;
        self.progress.phase = usize::from(!task.phase.is_empty());
        self.recount(task);
    }

    pub fn start_phase(&mut self) {
        self.progress.phase += 1;
        self.note_progress();
    }

    pub fn finish_phase(&mut self, phase: &[Move]) {
        self.partitions_done += phase.len();
        self.bytes_done += phase.iter().map(Move::bytes_to_copy).sum::<i64>();
    }

    pub fn recount(&mut self, task: &Task) {
        let left = task.pending.iter().flatten().chain(&task.phase);
        let progress = &mut self.progress;

        progress.phases = progress.phase + task.pending.len();
        progress.partitions_done = self.partitions_done;
        progress.partitions = self.partitions_done + left.clone().count();
        progress.bytes_left = left.map(Move::bytes_to_copy).sum();
        progress.bytes = self.bytes_done + progress.bytes_left;
    }

    fn note_progress(&mut self) {
        self.last_progress = Instant::now();
        self.stall_checks = 0;
    }
}

impl Mover<'_> {
    pub(super) async fn measure(&mut self, state: &ClusterState) {
        let phase = &self.task.phase;
        let arrived = phase.iter().filter(|m| state.is_at(&m.topic_partition(), &m.to));
        self.meter.progress.partitions_done = self.meter.partitions_done + arrived.count();

        let running: Vec<_> = phase
            .iter()
            .filter(|m| state.moving.contains_key(&m.topic_partition()))
            .cloned()
            .collect();
        let copied = survey::progress(self.admin, &Vec::from_iter(state.moving.clone())).await;

        // Partitions grow while they move. The bar must not.
        let left = running
            .iter()
            .map(|m| Some(copied.get(&m.topic_partition())?.bytes_left.min(m.bytes_to_copy())));
        let later: i64 = self.task.pending.iter().flatten().map(Move::bytes_to_copy).sum();

        match left.sum::<Option<i64>>() {
            Some(left) if later + left < self.meter.progress.bytes_left => {
                self.meter.progress.bytes_left = later + left;
                self.meter.note_progress();
            }
            _ => self.examine_stall(&running).await,
        }
        self.report();
    }

    async fn examine_stall(&mut self, running: &[Move]) {
        let checks = self.meter.stall_checks;
        if checks == STALL_CHECKS || self.meter.last_progress.elapsed() < STALL_INTERVAL * (checks + 1) {
            return;
        }
        self.meter.stall_checks += 1;

        if let Some(stall) = stall::find(self.admin, WatchTime::Long).await {
            self.meter.stall_checks = STALL_CHECKS;
            self.note(format!(
                "warning: {stall}; raise it for this cluster from another terminal: kt {}",
                stall.remedy()
            ));
        } else if self.meter.stall_checks == STALL_CHECKS {
            self.note(format!("no progress for a minute in {}; see kt status", names(running)));
        }
    }

    pub(super) fn report(&mut self) {
        let progress = &mut self.meter.progress;
        let copied = progress.bytes - progress.bytes_left;
        let speed = match self.options.pace.throttle {
            Some(rate) if copied == 0 => rate as f64,
            _ => copied as f64 / self.meter.began.elapsed().as_secs_f64(),
        };

        progress.time_left = Duration::try_from_secs_f64(progress.bytes_left as f64 / speed)
            .ok()
            .filter(|_| self.meter.stall_checks < STALL_CHECKS);
        (self.tell)(Event::Progress(*progress));
    }
}
