//! The coordinator of a node (Kafka: `GroupCoordinatorService`). It passes the events of a group to the shard that has
//! it, sends responses only once the resulting records are committed, and runs the timers.

use std::collections::HashSet;
use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::oneshot;

use super::config::GroupCoordinatorConfig;
use super::consumer::{ALL_TOPICS, VisibleTopics};
use super::parked::Parked;
use super::shard::Shard;
use super::timed_shard::{ClusterSource, Outcome, Shared, TimedShard};
use super::turn::{Reply, ReplyId, Turn};
use crate::coordinator::alarm::Alarm;
use crate::coordinator::{Clock, CoordinatorLog, Runtime, TurnOutcome};
use crate::metadata::{Delta, MetadataImage, names};
use crate::replica::TxnMarker;
use crate::tasks::shutdown::ShutdownSignal;
use kt_formats::wire::error::ErrorCode;

/// Runs the shards of the partitions this node leads.
pub struct GroupCoordinator {
    runtime: Runtime<TimedShard>,
    shared: Arc<Shared>,
    /// Deleted topics whose offsets have yet to be removed.
    deleted_topics: Mutex<HashSet<String>>,
}

impl fmt::Debug for GroupCoordinator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("GroupCoordinator")
            .field("config", &self.shared.config)
            .finish_non_exhaustive()
    }
}

impl GroupCoordinator {
    pub fn new(
        config: GroupCoordinatorConfig,
        log: Arc<dyn CoordinatorLog>,
        cluster: ClusterSource,
        clock: Clock,
    ) -> Self {
        let shared = Arc::new(Shared {
            config,
            cluster,
            clock: clock.clone(),
            parked: Arc::new(Parked::default()),
            alarm: Alarm::default(),
        });
        let for_shards = shared.clone();
        Self {
            runtime: Runtime::new(log, clock, move || TimedShard::new(for_shards.clone())),
            shared,
            deleted_topics: Mutex::default(),
        }
    }

    pub fn config(&self) -> &GroupCoordinatorConfig {
        &self.shared.config
    }

    /// Returns the partition of `__consumer_offsets` that holds the group.
    pub fn partition_for(&self, group_id: &str) -> i32 {
        self.runtime.partition_for(group_id)
    }

    /// Returns the partitions this node coordinates.
    pub fn led_partitions(&self) -> Vec<i32> {
        self.runtime.led_partitions()
    }

    /// Parks a request that may have to wait for other members.
    pub(super) fn park(&self) -> (ReplyId, oneshot::Receiver<Reply>) {
        self.shared.parked.park()
    }

    /// Drops a parked request that will not be answered.
    pub(super) fn forget(&self, id: ReplyId) {
        self.shared.parked.forget(id);
    }

    /// Runs `event` on the shard of a group, and returns its result once the resulting records are committed.
    ///
    /// # Errors
    /// NOT_COORDINATOR if another node leads the partition, or the error of the append.
    pub(super) async fn event<T>(
        &self,
        group_id: &str,
        event: impl FnOnce(&mut Shard, &mut Turn<'_>) -> T,
    ) -> Result<T, ErrorCode> {
        self.event_with_visibility(group_id, ALL_TOPICS, event).await
    }

    /// Like [`Self::event`], for a principal that may describe only some topics.
    pub(super) async fn event_with_visibility<T>(
        &self,
        group_id: &str,
        visible_topics: VisibleTopics<'_>,
        event: impl FnOnce(&mut Shard, &mut Turn<'_>) -> T,
    ) -> Result<T, ErrorCode> {
        let partition = self.partition_for(group_id);
        let outcome = self.turn(partition, |shard| {
            let outcome = shard.turn(visible_topics, |shard, turn| {
                turn.writable = self.runtime.check_writable(partition);
                event(shard, turn)
            });
            shard.schedule(group_id);
            outcome
        })?;
        outcome.committed().await
    }

    /// Ends a transaction in one partition: appends its marker, then applies or discards its pending offsets.
    pub(super) async fn end_transaction(&self, partition: i32, marker: &TxnMarker) -> Result<(), ErrorCode> {
        self.runtime.end_transaction(partition, marker)?.await
    }

    /// Reads from the shard of one partition.
    pub(super) fn read<T>(&self, partition: i32, look: impl FnOnce(&Shard) -> T) -> Result<T, ErrorCode> {
        self.runtime.read(partition, |shard| look(shard.shard()))
    }

    /// Runs a turn on a shard. Its replies are sent once its records are committed.
    fn turn<T>(
        &self,
        partition: i32,
        turn: impl FnOnce(&mut TimedShard) -> Outcome<T>,
    ) -> Result<TurnOutcome<T>, ErrorCode> {
        let mut replies = Vec::new();
        let outcome = self.runtime.run(partition, |shard| {
            let (result, writes, to_send) = turn(shard);
            replies = to_send;
            (result, writes)
        });
        let parked = &self.shared.parked;
        match outcome {
            Ok(outcome) => Ok(TurnOutcome {
                committed: parked.send_after(outcome.committed, replies),
                ..outcome
            }),
            Err(error) => {
                parked.refuse(replies, error);
                Err(error)
            }
        }
    }

    /// Runs the timers (sessions, rebalances, offset expiry) until `shutdown` turns true, then answers all parked
    /// requests. Loads all shards first, so that the sessions of members that never return time out.
    pub async fn run(self: Arc<Self>, mut shutdown: ShutdownSignal) {
        tokio::select! {
            () = self.run_timers() => {}
            () = shutdown.begun() => {}
        }
        self.runtime.stop();
    }

    /// Makes the timers look at the clock again.
    pub(crate) fn wake_timers(&self) {
        self.shared.alarm.wake();
    }

    async fn run_timers(&self) {
        let check_interval_ms = self.config().offsets_retention_check_interval_ms;
        let mut next_expiry_ms = self.runtime.now_ms().saturating_add(check_interval_ms);
        loop {
            self.shared.alarm.clear();
            let mut next_ms = next_expiry_ms;
            let deleted = std::mem::take(&mut *self.deleted_topics.lock());
            for partition in self.led_partitions() {
                if !deleted.is_empty() {
                    // If this fails, an offset left behind is unused and will expire.
                    self.clean_up(partition, |shard, turn| shard.on_topics_deleted(turn, &deleted));
                }
                next_ms = next_ms.min(self.run_due(partition).unwrap_or(i64::MAX));
                tokio::task::yield_now().await;
            }
            let now_ms = self.runtime.now_ms();
            if now_ms >= next_expiry_ms {
                self.expire_offsets();
                next_expiry_ms = now_ms.saturating_add(check_interval_ms);
                continue;
            }
            self.shared.alarm.wait(now_ms, next_ms).await;
        }
    }

    /// Runs the due timers of one shard, and returns its next deadline.
    pub(super) fn run_due(&self, partition: i32) -> Option<i64> {
        // If the shard cannot be loaded, the next request for it tries again.
        let next_ms = self.runtime.read(partition, TimedShard::next_deadline_ms).ok()??;
        if next_ms > self.runtime.now_ms() {
            return Some(next_ms);
        }
        // If the write fails, this loads the shard again, which gives all members new sessions.
        let _ = self.turn(partition, TimedShard::run_due);
        self.runtime.read(partition, TimedShard::next_deadline_ms).ok()?
    }

    /// Applies a metadata change: loads and drops shards as leadership moves, and removes deleted topics' offsets.
    pub fn on_metadata_changed(&self, old: &MetadataImage, new: &MetadataImage) {
        self.on_delta(old, new, &Delta::between(old, new));
    }

    pub(crate) fn on_delta(&self, old: &MetadataImage, new: &MetadataImage, delta: &Delta) {
        let deleted: Vec<String> = delta.deleted(old, new).map(|topic| topic.name.to_string()).collect();
        let leadership_changed = old.topic(names::GROUP_METADATA) != new.topic(names::GROUP_METADATA);
        if !deleted.is_empty() {
            self.on_topics_deleted(deleted);
        }
        if leadership_changed {
            self.on_leadership_changed();
        }
    }

    /// Has the timer task remove the offsets of deleted topics.
    pub(super) fn on_topics_deleted(&self, topics: impl IntoIterator<Item = String>) {
        self.deleted_topics.lock().extend(topics);
        self.shared.alarm.wake();
    }

    /// Has the timer task load the shards of newly led partitions, and drops those of partitions no longer led.
    pub(super) fn on_leadership_changed(&self) {
        self.runtime.discard_lost();
        self.shared.alarm.wake();
    }

    /// Removes expired offsets and unused groups.
    pub fn expire_offsets(&self) {
        for partition in self.led_partitions() {
            // If this fails, the next run tries again.
            self.clean_up(partition, Shard::expire_offsets);
        }
    }

    /// Runs a turn that nobody waits for, unless the log refuses records at present.
    fn clean_up(&self, partition: i32, event: impl FnOnce(&mut Shard, &mut Turn<'_>)) {
        if self.runtime.check_writable(partition).is_ok() {
            let _ = self.turn(partition, |shard| shard.turn(ALL_TOPICS, event));
        }
    }
}
