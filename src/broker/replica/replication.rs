//! A partition with several replicas, as its leader and as a follower (Kafka: `Partition`, `ReplicaFetcherThread`).

use std::sync::atomic::Ordering;

use bytes::Bytes;

use super::partition::Leadership;
use super::progress::LagContext;
use super::{Partition, Waiter, truncation};
use crate::tasks::planted::{Bug, is_planted};
use kt_formats::log::{LogError, PartitionLog};
use kt_formats::record::Batches;
use kt_formats::wire::ErrorCode;

/// A follower that fetches, and what it has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FollowerFetch {
    pub replica_id: i32,
    pub broker_epoch: i64,
    /// The follower has everything before this offset.
    pub offset: i64,
    /// Where the follower's log begins, -1 if unknown.
    pub log_start_offset: i64,
}

/// The controller's answer to a proposed ISR.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum IsrOutcome {
    Accepted(IsrState),
    /// The proposal has not taken effect, and never will.
    Refused,
    /// The proposal may have taken effect. The metadata will tell (Kafka: `Partition.handleAlterPartitionError`).
    Unknown,
}

impl From<ErrorCode> for IsrOutcome {
    fn from(error: ErrorCode) -> Self {
        match error {
            ErrorCode::INELIGIBLE_REPLICA | ErrorCode::OPERATION_NOT_ATTEMPTED => Self::Refused,
            _ => Self::Unknown,
        }
    }
}

/// The current ISR.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IsrState {
    pub leader_epoch: i32,
    pub partition_epoch: i32,
    pub isr: Vec<i32>,
}

/// A part of the leader's log.
#[derive(Debug, Clone, Default)]
pub struct LeaderData {
    pub records: Bytes,
    pub high_watermark: i64,
    pub log_start_offset: i64,
    /// Epoch and end offset at which this log differs from the leader's.
    pub diverging: Option<(i32, i64)>,
}

/// Returns where the current leader epoch begins in the leader's log.
pub(crate) fn epoch_start(log: &PartitionLog, leader_epoch: i32) -> i64 {
    let entry = log.epoch_entries().iter().find(|e| e.epoch == leader_epoch);
    entry.map_or(log.log_end_offset(), |e| e.start_offset)
}

/// Returns where the first batch begins if it contains the start of this empty log. That happens after DeleteRecords:
/// the leader's log may start inside a batch, but it sends whole ones.
fn batch_around_start(log: &PartitionLog, records: &[u8]) -> Result<Option<i64>, LogError> {
    let start = log.log_start_offset();
    if log.log_end_offset() != start {
        return Ok(None);
    }
    let first = Batches::new(records).next().transpose()?.map(|batch| batch.header);
    let around = first.filter(|b| b.base_offset < start && b.last_offset() >= start);
    Ok(around.map(|b| b.base_offset))
}

impl Partition {
    fn lag_context(&self, log: &PartitionLog, now_ms: i64) -> LagContext {
        LagContext {
            leader_end_offset: log.log_end_offset(),
            now_ms,
            max_lag_ms: self.max_lag_ms.load(Ordering::Relaxed),
        }
    }

    /// The number of in-sync replicas that writes with acks=all need.
    fn min_isr(&self, leadership: &Leadership) -> usize {
        self.min_isr.load(Ordering::Relaxed).min(leadership.replicas.len())
    }

    /// Checks that enough replicas are in sync for acks=all.
    ///
    /// # Errors
    /// NOT_ENOUGH_REPLICAS.
    pub fn check_isr(&self) -> Result<(), ErrorCode> {
        let leadership = self.leadership_ref();
        match leadership.isr.len() < self.min_isr(&leadership) {
            true => Err(ErrorCode::NOT_ENOUGH_REPLICAS),
            false => Ok(()),
        }
    }

    /// Moves the high watermark to what the in-sync replicas have. Below `min.insync.replicas` it stands still
    /// (KIP-966).
    pub(super) fn advance_high_watermark(&self, leadership: &Leadership, log: &mut PartitionLog, now_ms: i64) -> bool {
        if leadership.isr.len() < self.min_isr(leadership) && !is_planted(Bug::CommitBelowMinIsr) {
            return false;
        }
        let committed = self
            .progress
            .lock()
            .committed(leadership, self.lag_context(log, now_ms));
        let advances = committed > log.high_watermark();
        if advances {
            log.set_high_watermark(committed);
        }
        advances
    }

    /// Notes how far a follower has copied the log. Returns whether it should join the ISR.
    pub fn on_follower_fetch(&self, fetch: FollowerFetch, now_ms: i64) -> bool {
        let leadership = self.leadership();
        if !self.is_leader() {
            return false;
        }
        let Ok(mut log) = self.log() else { return false };
        let lag_context = self.lag_context(&log, now_ms);
        let FollowerFetch {
            replica_id,
            broker_epoch,
            offset,
            log_start_offset,
        } = fetch;
        let has_deleted = {
            let mut progress = self.progress.lock();
            if !progress.on_fetch(replica_id, broker_epoch, offset, lag_context) {
                return false;
            }
            progress.set_log_start(replica_id, log_start_offset)
        };
        let advances = self.advance_high_watermark(&leadership, &mut log, now_ms);
        let may_join = !leadership.isr.contains(&replica_id) && offset >= log.high_watermark();
        drop(log);
        if advances || has_deleted {
            self.wake();
        }
        may_join
    }

    /// Waits until all replicas in service have deleted the records before `offset`. Returns the lowest start of their
    /// logs (Kafka: `lowWatermarkIfLeader`).
    ///
    /// # Errors
    /// NOT_LEADER_OR_FOLLOWER if the leadership changes meanwhile, KAFKA_STORAGE_ERROR.
    pub async fn deleted(&self, offset: i64) -> Result<i64, ErrorCode> {
        loop {
            let waiter = Waiter::new();
            self.watch(&waiter);
            if !self.is_leader() {
                return Err(ErrorCode::NOT_LEADER_OR_FOLLOWER);
            }
            let own_start = self.log()?.log_start_offset();
            let lowest = self
                .progress
                .lock()
                .lowest_log_start()
                .unwrap_or(i64::MAX)
                .min(own_start);
            if lowest >= offset {
                return Ok(lowest);
            }
            waiter.changed().await;
        }
    }

    /// Returns the ISR to ask the controller for, if it should change, and the leadership that it is based on.
    pub fn propose_isr(&self, now_ms: i64) -> Option<(Leadership, Vec<(i32, i64)>)> {
        let leadership = self.leadership();
        if !self.is_leader() {
            return None;
        }
        let log = self.log().ok()?;
        let epoch_start = epoch_start(&log, leadership.leader_epoch);
        let lag_context = self.lag_context(&log, now_ms);
        let high_watermark = log.high_watermark();
        drop(log);
        let mut progress = self.progress.lock();
        let isr = progress
            .retry_proposal()
            .or_else(|| progress.expand(&leadership, high_watermark, epoch_start))
            .or_else(|| progress.shrink(&leadership, lag_context))?;
        let with_epoch = |id: i32| (id, progress.follower(id).map_or(-1, |f| f.broker_epoch));
        let isr = isr.into_iter().map(with_epoch).collect();
        drop(progress);
        Some((leadership, isr))
    }

    /// Applies the controller's answer to a proposal.
    pub fn on_isr_outcome(&self, answer: IsrOutcome, now_ms: i64) {
        match answer {
            IsrOutcome::Unknown if !is_planted(Bug::ForgetUncertainIsr) => self.progress.lock().on_outcome_unknown(),
            IsrOutcome::Unknown | IsrOutcome::Refused => self.progress.lock().clear_proposal(),
            IsrOutcome::Accepted(state) => {
                let mut leadership = self.leadership_mut();
                self.progress.lock().clear_proposal();
                if state.leader_epoch == leadership.leader_epoch && state.partition_epoch > leadership.partition_epoch {
                    leadership.isr = state.isr;
                    leadership.partition_epoch = state.partition_epoch;
                }
            }
        }
        self.recheck(now_ms);
    }

    /// Updates the high watermark after a change of the ISR.
    pub(super) fn recheck(&self, now_ms: i64) {
        let leadership = self.leadership();
        if self.is_leader()
            && let Ok(mut log) = self.log()
        {
            self.advance_high_watermark(&leadership, &mut log, now_ms);
        }
        self.wake();
    }

    /// The end of this log, from where a follower continues: offset, and the epoch of the last record or -1.
    pub fn fetch_position(&self) -> Result<(i64, i32), ErrorCode> {
        let log = self.log()?;
        Ok((log.log_end_offset(), log.latest_epoch().unwrap_or(-1)))
    }

    /// Applies what the leader of `leader_epoch` sent for `offset`. Does nothing if the leadership has changed since.
    ///
    /// # Errors
    /// The records are damaged, or the disk fails, which takes the log directory offline.
    pub fn replicate(&self, leader_epoch: i32, offset: i64, data: &LeaderData, now_ms: i64) -> Result<(), LogError> {
        if self.is_leader() || self.leader_epoch() != leader_epoch {
            return Ok(());
        }
        let health = self.health();
        let Ok(mut log) = self.log() else { return Ok(()) };
        if log.log_end_offset() != offset {
            return Ok(());
        }
        if let Some((epoch, end_offset)) = data.diverging {
            let target = truncation::offset(&log, epoch, end_offset);
            return health.check(log.truncate_to(target, now_ms)).map(drop);
        }
        if !data.records.is_empty() {
            if let Some(base_offset) = batch_around_start(&log, &data.records)? {
                health.check(log.truncate_fully_and_start_at(base_offset, now_ms))?;
            }
            health.check(health.retry_after_closing_files(|| log.append_as_follower(&data.records, now_ms)))?;
        }
        let end_offset = log.log_end_offset();
        let high_watermark = data.high_watermark.clamp(log.log_start_offset(), end_offset);
        log.set_high_watermark(high_watermark);
        if data.log_start_offset > log.log_start_offset() && data.log_start_offset <= log.high_watermark() {
            health.check(log.advance_log_start(data.log_start_offset))?;
        }
        drop(log);
        self.wake();
        Ok(())
    }

    /// Continues where the leader's log begins or ends, because the leader lacks the offset that this log ends at.
    ///
    /// # Errors
    /// The disk fails, which takes the log directory offline.
    pub fn restart_at(&self, leader_start: i64, leader_end: i64, now_ms: i64) -> Result<(), LogError> {
        let health = self.health();
        let Ok(mut log) = self.log() else { return Ok(()) };
        if log.log_end_offset() > leader_end {
            health.check(log.truncate_to(leader_end, now_ms))?;
        } else if log.log_end_offset() < leader_start {
            health.check(log.truncate_fully_and_start_at(leader_start, now_ms))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{BrokerConfig, Props};
    use crate::metadata::MetadataImage;
    use crate::replica::manager::tests::{image, manager};
    use kt_formats::TopicPartition;
    use kt_formats::record::{BatchOptions, RecordBatchBuilder};

    #[test]
    fn an_empty_replica_copies_a_log_that_starts_inside_a_batch() {
        let dir = tempfile::tempdir().unwrap();
        let manager = manager(dir.path());
        let config = BrokerConfig::new(Props::new()).unwrap();
        manager.apply(&config, &MetadataImage::default(), &image(&[1, 2], 0), 0);
        let partition = manager.partition(&TopicPartition::new("t", 0)).unwrap();
        let follower = Leadership {
            leader: 2,
            leader_epoch: 1,
            partition_epoch: 1,
            ..partition.leadership()
        };
        partition.set_leadership(follower, 0);
        let mut batch = RecordBatchBuilder::new(BatchOptions::default());
        (0..10).for_each(|_| batch.append(7, None, Some(b"x")));
        let data = LeaderData {
            records: batch.build(),
            high_watermark: 10,
            log_start_offset: 5,
            diverging: None,
        };
        partition.restart_at(5, 10, 7).unwrap();
        partition.replicate(1, 5, &data, 7).unwrap();
        let log = partition.log().unwrap();
        assert_eq!((log.log_start_offset(), log.log_end_offset()), (5, 10));
    }
}
