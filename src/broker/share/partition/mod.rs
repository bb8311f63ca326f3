//! A share partition (Kafka: `SharePartition`): the records of one partition that a share group has in flight, and the
//! members that hold them. This is a state machine. Callers pass in the time and events, and get back the changes to
//! store. Nothing here waits.
//!
//! Every offset from the start offset (SPSO) to the end has a state. Everything before the start is done, and
//! everything before the end was delivered at least once. A change that must survive a restart is planned, written to
//! the share coordinator, and then applied. If the write fails, nothing changes.

mod acknowledge;
mod acquire;
mod archive;
#[cfg(test)]
mod tests;

use std::sync::Arc;

pub use acknowledge::{AckBatch, AckError};
pub use acquire::{AcquireRequest, Acquired, FetchedBatch};
pub(super) use archive::{Cause, Failure};

use super::coordinator::{ShareState, StateBatch, StateWrite};
use super::runs::{Run, Runs};

/// Kafka: `RecordState`. The values are those of the stored records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RecordState {
    /// To be delivered, perhaps again.
    Available = 0,
    /// Delivered, but not acknowledged yet.
    Acquired = 1,
    Acknowledged = 2,
    /// On its way to the dead-letter topic.
    #[doc(hidden)]
    Archiving = 3,
    /// Never delivered again: rejected, delivered too often, or not a record at all.
    Archived = 4,
}

impl RecordState {
    fn of(number: i8) -> Self {
        match number {
            2 => Self::Acknowledged,
            3 => Self::Archiving,
            4 => Self::Archived,
            // Locks do not survive a restart.
            _ => Self::Available,
        }
    }

    fn is_terminal(self) -> bool {
        matches!(self, Self::Acknowledged | Self::Archived)
    }
}

/// The member that acquired a record, and when its lock times out.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Lock {
    member_id: Arc<str>,
    deadline_ms: i64,
}

/// The delivery state of a record.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Delivery {
    state: RecordState,
    /// Number of deliveries, including the current one.
    count: i16,
    /// Set while the record is acquired.
    lock: Option<Lock>,
    /// Why the group has given up on the record. Not stored.
    cause: Option<Cause>,
}

impl Delivery {
    fn unlocked(state: RecordState, count: i16) -> Self {
        Self {
            state,
            count,
            lock: None,
            cause: None,
        }
    }

    fn given_up(cause: Cause, count: i16) -> Self {
        Self {
            cause: Some(cause),
            ..Self::unlocked(RecordState::Archived, count)
        }
    }

    fn is_held_by(&self, member_id: &str) -> bool {
        self.lock.as_ref().is_some_and(|lock| &*lock.member_id == member_id)
    }
}

/// Limits from the group's settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// `share.record.lock.duration.ms`
    pub lock_duration_ms: i32,
    /// `share.delivery.count.limit`
    pub max_delivery_count: i16,
    /// `share.partition.max.record.locks`
    pub max_in_flight: i64,
}

/// Changes to apply once they are stored.
#[derive(Debug, Default)]
#[must_use]
pub struct Plan {
    changes: Vec<Run<Delivery>>,
    /// Only extends locks, which are not stored.
    is_renewal: bool,
}

impl Plan {
    pub fn is_empty(&self) -> bool {
        self.changes.is_empty()
    }

    /// Whether records become available to other members.
    pub fn frees_records(&self) -> bool {
        !self.is_renewal && !self.changes.is_empty()
    }

    fn push(&mut self, first: i64, last: i64, value: Delivery) {
        match self.changes.last_mut() {
            Some(before) if before.last + 1 == first && before.value == value => before.last = last,
            _ => self.changes.push(Run { first, last, value }),
        }
    }
}

/// The state of a share partition.
#[derive(Debug)]
pub struct SharePartition {
    state_epoch: i32,
    leader_epoch: i32,
    start_offset: i64,
    /// The offset after the last one ever delivered.
    end: i64,
    deliveries: Runs<Delivery>,
}

impl SharePartition {
    /// Restores a share partition. `start_offset` is the stored one, or a replacement if it was never set.
    pub fn new(state: &ShareState, start_offset: i64, leader_epoch: i32) -> Self {
        let mut partition = Self {
            state_epoch: state.state_epoch,
            leader_epoch,
            start_offset,
            end: start_offset,
            deliveries: Runs::default(),
        };
        let last = state.batches.iter().map(|batch| batch.last).max().unwrap_or(-1);
        if last >= start_offset && last < i64::MAX {
            partition.end = last + 1;
            // The offsets between stored batches were never acknowledged.
            let unknown = Delivery::unlocked(RecordState::Available, 0);
            partition.deliveries.set(start_offset, last, unknown);
            for batch in &state.batches {
                let delivery = Delivery::unlocked(RecordState::of(batch.state), batch.delivery_count);
                partition
                    .deliveries
                    .set(batch.first.max(start_offset), batch.last, delivery);
            }
        }
        partition.advance();
        partition
    }

    pub fn start_offset(&self) -> i64 {
        self.start_offset
    }

    /// Returns the offset after the last one ever delivered.
    pub fn end_offset(&self) -> i64 {
        self.end
    }

    /// Returns where to read next: at the first record to deliver again, else at the first that was never delivered.
    pub fn next_fetch_offset(&self) -> i64 {
        let available = |run: &Run<Delivery>| run.value.state == RecordState::Available;
        self.deliveries.iter().find(available).map_or(self.end, |run| run.first)
    }

    /// Whether records can be acquired now.
    pub fn can_acquire(&self, limits: &Limits) -> bool {
        self.next_fetch_offset() != self.end || self.in_flight() < limits.max_in_flight
    }

    fn in_flight(&self) -> i64 {
        self.end - self.start_offset
    }

    /// Moves the start offset to the log start. Records before it cannot be delivered.
    pub fn move_start_to(&mut self, log_start_offset: i64) {
        if log_start_offset <= self.start_offset {
            return;
        }
        self.start_offset = log_start_offset;
        self.end = self.end.max(log_start_offset);
        self.deliveries.remove_below(log_start_offset);
        self.advance();
    }

    /// Returns when the first lock times out.
    pub fn next_deadline_ms(&self) -> Option<i64> {
        let deadlines = self.deliveries.iter().filter_map(|run| run.value.lock);
        deadlines.map(|lock| lock.deadline_ms).min()
    }

    /// Returns the changes of a plan that must be stored, or `None` if there are none.
    pub fn write_for(&self, plan: &Plan) -> Option<StateWrite> {
        if plan.is_empty() || plan.is_renewal {
            return None;
        }
        let batch = |run: &Run<Delivery>| StateBatch {
            first: run.first,
            last: run.last,
            state: run.value.state as i8,
            delivery_count: run.value.count,
        };
        let kept = |run: &&Run<Delivery>| run.value.state != RecordState::Acquired;
        let batches: Vec<StateBatch> = plan.changes.iter().filter(kept).map(batch).collect();
        let is_terminal = |run: &Run<Delivery>| run.value.state.is_terminal();
        let before: i64 = self.deliveries.iter().filter(is_terminal).map(|run| run.count()).sum();
        let now: i64 = plan.changes.iter().filter(|run| is_terminal(run)).map(Run::count).sum();
        Some(StateWrite {
            state_epoch: self.state_epoch,
            leader_epoch: self.leader_epoch,
            start_offset: self.start_offset,
            delivery_complete_count: i32::try_from(before + now).unwrap_or(i32::MAX),
            batches,
        })
    }

    /// Applies a plan.
    pub fn apply(&mut self, plan: Plan) {
        for run in plan.changes {
            self.deliveries.set(run.first, run.last, run.value);
        }
        self.advance();
    }

    /// Moves the start offset past records that are done.
    fn advance(&mut self) {
        while let Some(run) = self.deliveries.first() {
            if run.first <= self.start_offset && !run.value.state.is_terminal() {
                break;
            }
            self.start_offset = if run.value.state.is_terminal() {
                run.last + 1
            } else {
                run.first
            };
            self.deliveries.remove_below(self.start_offset);
        }
        if self.deliveries.is_empty() {
            self.start_offset = self.start_offset.max(self.end);
        }
    }
}
