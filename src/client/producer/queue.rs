//! The producer's queue for one partition: the batches that have no outcome yet, and their sequence numbers.
//!
//! Up to five batches are in flight, which is as many as a broker can deduplicate. Until the leader has acknowledged a
//! batch, the limit is one; `pipeline_depth` says why.
//!
//! If a batch fails, the broker rejects the later batches too, because their sequence numbers leave a gap. The queue
//! waits for all responses, and then resumes at the batch that failed.
//!
//! A batch is *in doubt* if a request with it got no definite response (a *lost attempt*), so that the partition may or
//! may not have it. Such a batch keeps its sequence numbers. The module `doubt` has the methods that deal with it.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use kt_formats::record::RecordError;
use kt_formats::record::batch::increment_sequence;
use tokio::time::Instant;
use uuid::Uuid;

use super::batch::{Batch, State};
use super::doubt::InquiryReason;
use super::link::LeaderConnection;
use super::request::Rejection;
use super::{Sequence, Written};
use crate::diagnostics::pending_calls::Wait;
use crate::error::ApiError;
use crate::net::backoff::Backoff;

/// A broker recognizes a duplicate among the last five batches of a producer.
pub(super) const MAX_IN_FLIGHT: usize = 5;
/// After so long without a write, the broker may have expired the producer's state.
const PRODUCER_STATE_TRUST_TIME: Duration = Duration::from_secs(10);

/// The delivery timeout and the retries of the first batch of a queue.
#[derive(Debug)]
pub(super) struct RetryState {
    /// When the first attempt began. The delivery timeout counts from here.
    pub started_at: Instant,
    /// When the brokers first reported the topic or the partition as unknown.
    pub missing_since: Option<Instant>,
    /// The last retriable error.
    pub last_error: Option<ApiError>,
    /// How many requests have failed with a retriable error.
    pub failed_requests: u32,
    /// Whether the warning about a slow write has been logged.
    pub is_logged: bool,
    /// The entry that shows the user what the producer is waiting for. Partitions that have failed together share it,
    /// so that they are reported in one line.
    pub wait: Option<Arc<Wait>>,
}

#[derive(Debug)]
pub(super) struct Queue {
    pub batches: VecDeque<Batch>,
    /// `None` until the producer starts to work on the first batch.
    pub retry_state: Option<RetryState>,
    /// Whether the queue waits for metadata, a producer id, the transaction coordinator, an inquiry or the end of a
    /// backoff.
    pub is_waiting: bool,
    /// Where the last batch was sent.
    pub last_connection: Option<LeaderConnection>,
    /// Which of the leader's two connections this partition uses, once there are two.
    pub connection_index: Option<usize>,
    /// The sequence of the first batch in the queue. The later batches' sequences follow from it.
    pub sequence: Option<Sequence>,
    /// When the leader last accepted a batch, unless an error has occurred since.
    pub last_accepted_at: Option<Instant>,
    /// Above 0 only if this producer has resumed the sequence of an earlier one, whose last batches may still be in
    /// flight. It is how many of the next sequence numbers those batches may have used.
    pub resumed_unconfirmed_records: usize,
    /// Set if batches whose responses were lost (they are *in doubt*) must not be sent again yet. The producer first
    /// makes an *inquiry*: it asks the cluster whether they were written.
    pub inquiry: Option<InquiryReason>,
    /// The id of the topic. It is nil until it is known, and before Kafka 2.8.
    pub topic_id: Uuid,
    /// Whether the topic has existed in some metadata. If it is missing later, it was deleted.
    pub has_seen_topic: bool,
    /// The size of the smallest batch that was too large, or `usize::MAX` if none was.
    pub too_large_bytes: usize,
    /// The offset after the last record that was written.
    pub end_offset: i64,
    pub backoff: Backoff,
    /// How many batches at the front may have been sent. Only a producer without idempotence can have more than five.
    window_size: usize,
}

impl Queue {
    pub fn new(backoff: Backoff, max_in_flight: usize) -> Self {
        Self {
            window_size: max_in_flight.max(MAX_IN_FLIGHT),
            batches: VecDeque::new(),
            retry_state: None,
            is_waiting: false,
            last_connection: None,
            connection_index: None,
            sequence: None,
            last_accepted_at: None,
            resumed_unconfirmed_records: 0,
            inquiry: None,
            topic_id: Uuid::nil(),
            has_seen_topic: false,
            too_large_bytes: usize::MAX,
            end_offset: 0,
            backoff,
        }
    }

    /// Starts the delivery timeout of the first batch, unless it is already running.
    pub fn start_delivery_timer(&mut self) {
        self.retry_state();
    }

    /// Returns the retry state of the first batch. The first call starts that batch's delivery timeout.
    pub fn retry_state(&mut self) -> &mut RetryState {
        self.retry_state.get_or_insert_with(|| RetryState {
            started_at: Instant::now(),
            missing_since: None,
            last_error: None,
            failed_requests: 0,
            is_logged: false,
            wait: None,
        })
    }

    /// The batches at the front of the queue. All batches that may have been sent are among them.
    pub fn window(&self) -> impl Iterator<Item = &Batch> {
        self.batches.iter().take(self.window_size)
    }

    pub fn has_in_flight(&self) -> bool {
        self.window().any(|batch| matches!(batch.state, State::InFlight))
    }

    /// Whether the broker has accepted a batch that comes after the first. A written batch at the front is removed at
    /// once, so any written batch that is still queued is a later one.
    pub fn has_later_write(&self) -> bool {
        self.batches
            .iter()
            .any(|batch| matches!(batch.state, State::Written(_)))
    }

    /// The broker's acknowledgement of the first batch, if that batch is written.
    pub fn first_if_written(&self) -> Option<Written> {
        match self.batches.front()?.state {
            State::Written(written) => Some(written),
            _ => None,
        }
    }

    /// The index of the batch that can be sent now.
    pub fn next_to_send(&self, max_in_flight: usize) -> Option<usize> {
        if self.is_waiting {
            return None;
        }

        // After a rejection, nothing is sent until all responses have arrived and the rejection has been handled.
        let has_rejection = self.window().any(|batch| matches!(batch.state, State::Rejected(_)));
        if has_rejection {
            return None;
        }

        self.window()
            .take(self.pipeline_depth(max_in_flight))
            .position(|batch| matches!(batch.state, State::Queued))
    }

    /// Whether a batch that is pushed now would be sent without waiting.
    pub fn can_send_now(&self, max_in_flight: usize) -> bool {
        !self.is_waiting
            && self.batches.len() < self.pipeline_depth(max_in_flight)
            && self.batches.iter().all(|batch| matches!(batch.state, State::InFlight))
    }

    /// How many batches at the front of the queue may be sent before the first one is acknowledged.
    fn pipeline_depth(&self, max_in_flight: usize) -> usize {
        // A broker without state for a producer accepts any sequence number, so the second batch could overtake a first
        // one that fails (KAFKA-14312).
        let leader_knows_producer = self
            .last_accepted_at
            .is_some_and(|at| at.elapsed() < PRODUCER_STATE_TRUST_TIME);

        if leader_knows_producer {
            max_in_flight
        } else {
            // Only one batch is sent. Skipped batches stay at the front without being sent: the leader has rejected
            // their retries as out of order, and the response to the next batch may show that they were written.
            self.skipped_count() + 1
        }
    }

    /// The sequence of the batch at `index`. It follows the records of the batches before it.
    pub fn sequence_of(&self, index: usize) -> Option<Sequence> {
        let mut sequence = self.sequence?;
        for earlier in self.batches.iter().take(index) {
            sequence.number = increment_sequence(sequence.number, earlier.record_count());
        }
        Some(sequence)
    }

    /// Returns the first rejection, and queues all rejected batches again. The later rejections are consequences of the
    /// first.
    pub fn take_rejection(&mut self) -> Option<Rejection> {
        let mut first = None;
        for batch in self.batches.iter_mut().take(self.window_size) {
            match std::mem::replace(&mut batch.state, State::Queued) {
                State::Rejected(rejection) => first = first.or(Some(rejection)),
                other => batch.state = other,
            }
        }
        first
    }

    /// Whether any of the batches may have been written.
    pub fn may_be_written(&self) -> bool {
        self.batches.iter().any(Batch::may_be_written)
    }

    /// Whether a request that has had no response may still use the sequence numbers of these batches.
    pub fn has_lost_attempt(&self) -> bool {
        self.batches.iter().any(Batch::has_lost_attempt)
    }

    /// Removes the first batch. The next batch gets its own delivery timeout and backoff.
    pub fn pop(&mut self) -> Option<Batch> {
        self.retry_state = None;
        self.backoff.reset();
        self.batches.pop_front()
    }

    /// Replaces a batch with about `parts` batches of equal size. Returns false if it has only one record, or is in
    /// doubt.
    pub fn split_evenly(&mut self, index: usize, parts: usize) -> Result<bool, RecordError> {
        let count = self.batches[index].records.len().div_ceil(parts);
        self.split(index, count, count)
    }

    /// Splits about `bytes` bytes off the front of a batch.
    pub fn split_off(&mut self, index: usize, bytes: usize) -> Result<bool, RecordError> {
        let batch = &self.batches[index];
        let parts = batch.bytes().len().div_ceil(bytes);
        let count = batch.records.len().div_ceil(parts);
        self.split(index, count, batch.records.len())
    }

    /// Replaces a batch with one batch of `first_count` records, followed by batches of up to `later_count` records.
    fn split(&mut self, index: usize, first_count: usize, later_count: usize) -> Result<bool, RecordError> {
        let Some(parts) = self.batches[index].split(first_count, later_count)? else {
            return Ok(false);
        };

        self.batches.remove(index);
        for part in parts.into_iter().rev() {
            self.batches.insert(index, part);
        }
        Ok(true)
    }

    /// Removes and returns the batches behind the last batch that a broker has or may have received.
    pub fn take_unsent(&mut self) -> VecDeque<Batch> {
        let is_sent = |batch: &Batch| batch.has_lost_attempt() || !matches!(batch.state, State::Queued);
        let sent_count = self.batches.iter().rposition(is_sent).map_or(0, |last| last + 1);

        if sent_count == 0 {
            self.retry_state = None;
        }
        self.batches.split_off(sent_count)
    }
}
