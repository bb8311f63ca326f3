//! Tracks how long a producer's records have been without an outcome.
//!
//! Records are identified by their *line number*, an ascending number that the caller gives each of them. Their age
//! is not tracked for each record, but for each [`TimeBucket`]. For example, if lines 1 to 500 are sent within 100 ms,
//! they share a bucket. That bucket is overdue if any of the 500 is still pending after `delivery.timeout.ms`.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// Records that are sent within this time share one [`TimeBucket`].
pub(super) const PRECISION: Duration = Duration::from_millis(100);

/// Records with consecutive line numbers that were sent at about the same time.
struct TimeBucket {
    sent_at: Instant,
    last_line: u64,
    /// How many of the records have neither been acknowledged nor failed.
    pending: usize,
}

pub(super) struct Ages {
    /// Oldest first.
    buckets: Mutex<VecDeque<TimeBucket>>,
    timeout: Duration,
}

impl Ages {
    pub fn new(timeout: Duration) -> Self {
        Self {
            buckets: Mutex::default(),
            timeout,
        }
    }

    /// Starts the timeout of these lines, which are about to be sent.
    pub fn add(&self, lines: &[u64]) {
        let Some(&last_line) = lines.last() else { return };

        let mut buckets = self.buckets.lock();
        match buckets.back_mut().filter(|last| last.sent_at.elapsed() < PRECISION) {
            Some(last) => {
                last.last_line = last_line;
                last.pending += lines.len();
            }
            None => buckets.push_back(TimeBucket {
                sent_at: Instant::now(),
                last_line,
                pending: lines.len(),
            }),
        }
    }

    /// Takes back these lines, which are the tail of the latest [`Self::add`] and were not sent after all.
    pub fn remove_unsent(&self, lines: &[u64]) {
        let Some(first_unsent) = lines.first() else { return };

        if let Some(bucket) = self.buckets.lock().back_mut() {
            bucket.last_line = first_unsent.saturating_sub(1);
            bucket.pending = bucket.pending.saturating_sub(lines.len());
        }
    }

    /// Notes that a record has been acknowledged or has failed.
    pub fn note_completed(&self, line: u64) {
        let mut buckets = self.buckets.lock();

        let index = buckets.partition_point(|bucket| bucket.last_line < line);
        if let Some(bucket) = buckets.get_mut(index) {
            bucket.pending = bucket.pending.saturating_sub(1);
        }
    }

    pub fn is_overdue(&self, line: u64) -> bool {
        let buckets = self.buckets.lock();
        let index = buckets.partition_point(|bucket| bucket.last_line < line);

        buckets
            .get(index)
            .is_none_or(|bucket| bucket.sent_at.elapsed() > self.timeout)
    }

    /// Drops the oldest buckets if they are complete, and returns whether a pending record has timed out.
    pub fn is_any_overdue(&self) -> bool {
        let mut buckets = self.buckets.lock();
        while buckets.front().is_some_and(|oldest| oldest.pending == 0) {
            buckets.pop_front();
        }

        buckets
            .front()
            .is_some_and(|oldest| oldest.sent_at.elapsed() > self.timeout)
    }
}
