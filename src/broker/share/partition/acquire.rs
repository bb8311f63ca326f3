//! Acquires records for members.

use std::sync::Arc;

use super::{Delivery, Limits, Lock, RecordState, Run, SharePartition};

/// A batch read from the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FetchedBatch {
    pub first: i64,
    pub last: i64,
    /// Nothing to deliver: a control batch, or one of an aborted transaction under `read_committed`.
    pub is_undeliverable: bool,
}

/// A member's request for records.
#[derive(Debug, Clone)]
pub struct AcquireRequest {
    pub member_id: Arc<str>,
    /// The last batch may exceed this, unless the limit is strict.
    pub max_records: i32,
    /// The preferred number of records in an acquired range.
    pub batch_size: i32,
    /// Never exceed `max_records` (KIP-1206: `record_limit`).
    pub is_strict: bool,
    pub now_ms: i64,
    pub limits: Limits,
}

/// A range of acquired records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Acquired {
    pub first: i64,
    pub last: i64,
    pub delivery_count: i16,
}

/// An acquisition in progress.
struct Acquisition<'a> {
    request: &'a AcquireRequest,
    lock: Lock,
    acquired: Vec<Acquired>,
    /// Records that can still be acquired.
    remaining: i64,
}

impl SharePartition {
    /// Acquires available records from batches that were read from `fetched_from` on. Offsets that are missing from the
    /// log or have nothing to deliver count as done.
    pub fn acquire(&mut self, request: &AcquireRequest, fetched_from: i64, batches: &[FetchedBatch]) -> Vec<Acquired> {
        let mut acquisition = Acquisition {
            lock: Lock {
                member_id: request.member_id.clone(),
                deadline_ms: request.now_ms.saturating_add(request.limits.lock_duration_ms.into()),
            },
            acquired: Vec::new(),
            remaining: i64::from(request.max_records),
            request,
        };
        let mut at = fetched_from.max(self.start_offset);
        for batch in batches {
            if acquisition.remaining <= 0 {
                break;
            }
            if batch.last < at {
                continue;
            }
            if batch.first > at {
                self.archive_gap(at, batch.first - 1);
                at = batch.first;
            }
            if batch.is_undeliverable {
                self.archive_gap(at, batch.last);
            } else {
                self.acquire_again(&mut acquisition, at, batch.last.min(self.end - 1));
                if !self.acquire_new(&mut acquisition, at.max(self.end), batch.last) {
                    break;
                }
            }
            at = batch.last + 1;
        }
        self.advance();
        acquisition.acquired
    }

    /// Acquires records that were delivered before and are available again.
    fn acquire_again(&mut self, acquisition: &mut Acquisition<'_>, first: i64, last: i64) {
        let available = |run: &Run<Delivery>| run.value.state == RecordState::Available;
        let runs: Vec<Run<Delivery>> = self.deliveries.within(first, last).filter(available).collect();
        for run in runs {
            if acquisition.remaining <= 0 {
                return;
            }
            let last = acquisition.last_allowed(run.first, run.last);
            let redelivery_limit = acquisition.redelivery_limit(&run);
            let last = redelivery_limit.map_or(last, |count| last.min(run.first + count - 1));
            self.lock_records(acquisition, run.first, last, run.value.count.saturating_add(1));
            if redelivery_limit.is_some() {
                acquisition.remaining = 0;
            }
        }
    }

    /// Acquires records that were never delivered. Returns false if too many are in flight.
    fn acquire_new(&mut self, acquisition: &mut Acquisition<'_>, first: i64, last: i64) -> bool {
        if first > last || acquisition.remaining <= 0 {
            return true;
        }
        if self.in_flight() >= acquisition.request.limits.max_in_flight {
            return false;
        }
        let last = acquisition.last_allowed(first, last);
        self.end = last + 1;
        self.lock_records(acquisition, first, last, 1);
        true
    }

    fn lock_records(&mut self, acquisition: &mut Acquisition<'_>, first: i64, last: i64, delivery_count: i16) {
        let delivery = Delivery {
            state: RecordState::Acquired,
            count: delivery_count,
            cause: None,
            lock: Some(acquisition.lock.clone()),
        };
        self.deliveries.set(first, last, delivery);
        acquisition.remaining -= last - first + 1;
        let batch_size = i64::from(acquisition.request.batch_size.max(1));
        match acquisition.acquired.last_mut() {
            Some(before)
                if before.last + 1 == first
                    && before.delivery_count == delivery_count
                    && before.last - before.first + 1 < batch_size =>
            {
                before.last = last;
            }
            _ => acquisition.acquired.push(Acquired {
                first,
                last,
                delivery_count,
            }),
        }
    }

    /// Archives offsets that cannot be delivered.
    fn archive_gap(&mut self, first: i64, last: i64) {
        let undelivered = |run: &Run<Delivery>| run.value.state == RecordState::Available;
        let runs: Vec<Run<Delivery>> = self.deliveries.within(first, last).filter(undelivered).collect();
        for run in runs {
            let done = Delivery::unlocked(RecordState::Archived, run.value.count);
            self.deliveries.set(run.first, run.last, done);
        }
        if last >= self.end {
            let done = Delivery::unlocked(RecordState::Archived, 0);
            self.deliveries.set(first.max(self.end), last, done);
            self.end = last + 1;
        }
    }
}

impl Acquisition<'_> {
    /// Limits how many records are delivered again at a time. The limit shrinks with every delivery, down to a single
    /// record for the last one, so that a record that consumers cannot process does not get its neighbours archived
    /// too. Returns `None` if there is no limit yet.
    fn redelivery_limit(&self, run: &Run<Delivery>) -> Option<i64> {
        let max = self.request.limits.max_delivery_count;
        let from = (max.saturating_add(1) / 2).max(2);
        if run.value.count < from {
            None
        } else if run.value.count >= max - 1 {
            Some(1)
        } else {
            Some((run.count() >> (run.value.count - from + 1).clamp(0, 62)).max(1))
        }
    }

    /// Returns the last offset of a range that can be acquired.
    fn last_allowed(&self, first: i64, last: i64) -> i64 {
        if self.request.is_strict {
            last.min(first + self.remaining - 1)
        } else {
            last
        }
    }
}
