//! Ends a run. What is cleaned up and reported comes from reading the cluster, because Kafka may have accepted only a
//! part of a request, and a move may have finished while it was being cancelled.

use std::collections::BTreeSet;

use kt_client::wording::brief;
use kt_formats::boxed;

use super::{Mover, REQUEST_TIMEOUT, Report, Stop, partition_names};
use crate::reassign::control;
use crate::reassign::state::{ClusterState, Liveness, have_same_brokers};

impl Mover<'_> {
    /// Cancels the current phase where that is safe, and restores the throttles. If all partitions were moved, it also
    /// elects their leaders.
    #[boxed]
    pub(super) async fn finish(&mut self, mut stop: Option<Stop>) -> Report {
        let was_interrupted = matches!(stop, Some(Stop::Interrupted));
        let has_moved_all = self.meter.has_begun && self.task.current().is_none() && !was_interrupted;
        let mut left_over = Vec::new();

        // With this flag, `reconcile` cancels the moves of the phase. It leaves those in `task.phase` that cannot be
        // cancelled safely.
        self.task.is_stopping = true;
        let cancellation = if self.task.phase.is_empty() {
            Ok(())
        } else {
            self.reconcile().await
        };

        // A run that has completed has already read each partition at its target.
        if stop.is_some() {
            left_over.extend(self.take_stock().await);
        }
        if !self.task.phase.is_empty() {
            left_over.push(match cancellation {
                Err(why) => format!("partitions may still be moving, with their throttles: {why}"),
                Ok(()) => format!(
                    "the move of {} continues, with its throttle: {}",
                    partition_names(&self.task.phase),
                    control::LAST_COPY
                ),
            });
        }
        if !self.blocked_moves.is_empty() {
            self.tell_user(format!(
                "warning: an earlier move of {} has not finished, so the throttles stay",
                partition_names(&self.blocked_moves)
            ));
        }

        left_over.extend(self.restore_throttles(|_| true).await);
        if has_moved_all {
            left_over.extend(self.elect_leaders().await.err());
            stop = stop.or(self.settle_leaders().await.err());
        }
        self.save_memo();

        Report {
            progress: self.meter.progress,
            stop,
            left_over,
        }
    }

    /// After the time limit, the current phase is not cancelled, and keeps the throttles that it needs.
    #[boxed]
    pub(super) async fn leave_running(&mut self) -> Report {
        self.task.is_stopping = true;

        let mut left_over: Vec<_> = self.take_stock().await.into_iter().collect();
        if !self.task.phase.is_empty() {
            left_over.push("the moves that have started continue, with their throttles".to_owned());
        }
        left_over.extend(self.restore_throttles(|_| true).await);

        Report {
            progress: self.meter.progress,
            stop: Some(Stop::Failed("the time limit is over".to_owned())),
            left_over,
        }
    }

    /// Counts the partitions that are at their targets, and forgets the moves that no longer run. Returns a sentence if
    /// the other partitions are not all where they were.
    async fn take_stock(&mut self) -> Option<String> {
        if !self.meter.has_begun {
            return None;
        }

        let admin = self.admin.with_timeout(REQUEST_TIMEOUT);
        let topics = self.planned.iter().map(|planned| planned.topic.clone()).collect();
        let Ok(state) = ClusterState::read(&admin, Some(&topics), Liveness::ByMetadata).await else {
            return Some("the cluster does not respond, so more partitions may have moved".to_owned());
        };

        for moves in [&mut self.task.phase, &mut self.blocked_moves] {
            moves.retain(|planned| state.moving.contains_key(&planned.topic_partition()));
        }

        // A resumed move can be in the plan a second time.
        let mut arrived = BTreeSet::new();
        let mut reordered = BTreeSet::new();
        let mut elsewhere = BTreeSet::new();
        for planned in &self.planned {
            let partition = planned.topic_partition();
            if state.moving.contains_key(&partition) || self.task.replaced.contains(&planned.topic) {
                continue;
            }
            let Some(found) = state.partitions.get(&partition) else {
                continue;
            };

            let replicas = &found.replicas;
            if *replicas == planned.to {
                arrived.insert(partition);
            } else if have_same_brokers(replicas, &planned.from) && *replicas != planned.from {
                reordered.insert(partition);
            } else if *replicas != planned.from {
                elsewhere.insert(partition);
            } else {
                // A later run has no election to hold for it.
                self.memo.moved.remove(&(planned.topic.clone(), planned.partition));
            }
        }
        self.meter.progress.partitions_done = arrived.len();

        if !reordered.is_empty() {
            self.tell_user(format!(
                "warning: the replicas of {} are back on their brokers, but in another order, so the preferred leader \
                 may differ",
                brief(&reordered.iter().collect::<Vec<_>>())
            ));
        }
        (!elsewhere.is_empty()).then(|| {
            let partitions: Vec<_> = elsewhere.iter().collect();
            format!(
                "the replicas of {} are neither the old nor the planned ones",
                brief(&partitions)
            )
        })
    }
}
