//! Backs off after the producer's retriable errors, and fails the batches that cannot be written.
//!
//! Each partition has a queue of batches. A batch has had a *lost attempt* if a request with it got no definite
//! response. That request may still reach the broker, so the batch's sequence numbers must never be used for other
//! records under the same producer id. Until the producer knows whether the batch was written, it is *in doubt*.

use std::time::Duration;

use futures_util::FutureExt;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use super::batch::{Batch, State};
use super::doubt::InquiryReason;
use super::responses::Response;
use super::{Error, InvalidRecord, Outcome, Producer};
use crate::diagnostics::pending_calls::Wait;
use crate::error::ApiError;
use crate::wording;

/// A batch that keeps failing for this long is logged. It is longer than Kafka takes to replace a dead leader.
const SLOW_WRITE: Duration = Duration::from_secs(15);

impl Producer {
    /// Schedules a retry for each partition, or fails the partition if its delivery timeout has passed. The partitions
    /// share one backoff timer, and then look up their leaders again.
    pub(super) fn retry(&mut self, failures: Vec<(TopicPartition, ApiError)>) {
        let delivery_timeout = self.settings.timeout;
        let request_timeout = self.settings.request_timeout;
        let mut waiting = Vec::new();
        let mut slow = Vec::new();
        let mut shortest_pause = Duration::MAX;
        let mut first_cause = None;
        let mut is_persistent = false;

        for (partition, cause) in failures {
            self.destinations.forget(&partition.topic);
            let queue = self.queue(&partition);

            // The leader may restart or move during the backoff, so what is known about its producer state no longer
            // holds. The retry therefore starts with the first batch again. If batches are in doubt, because their
            // responses were lost, an inquiry first asks the cluster whether they were written.
            queue.requeue_skipped();
            if queue.has_doubt() {
                queue.inquiry.get_or_insert(InquiryReason::Retry);
            }

            let state = queue.retry_state();
            if state.started_at.elapsed() >= delivery_timeout {
                self.fail(&partition.clone(), Error::TimedOut { partition, cause });
                continue;
            }
            if state.started_at.elapsed() >= SLOW_WRITE && !state.is_logged {
                state.is_logged = true;
                slow.push(partition.clone());
            }

            state.last_error = Some(cause.clone());
            is_persistent |= state.started_at.elapsed() >= request_timeout || queue.backoff.is_persistent();
            shortest_pause = shortest_pause.min(queue.backoff.next_pause(Some(&cause)));
            queue.is_waiting = true;
            waiting.push(partition);
            first_cause.get_or_insert(cause);
        }

        // Without a cause, no partition is waiting for a retry, because all of them have timed out.
        let Some(cause) = first_cause else { return };

        // After persistent failures, metadata is requested from another broker.
        if is_persistent {
            self.destinations.switch_broker();
        }
        warn_of_slow_writes(slow, &cause);
        self.report_wait(&waiting, &cause);

        let call = tokio::time::sleep(shortest_pause).map(|()| Response::BackedOff(waiting));
        self.pending.push(call.boxed());
    }

    /// Shows the user which partitions the producer is waiting for, and why. `waiting` must not be empty.
    fn report_wait(&mut self, waiting: &[TopicPartition], cause: &ApiError) {
        // Reusing the entry of an earlier retry keeps its start time.
        let earlier = self.queue(&waiting[0]).retry_state().wait.clone();
        let wait = Wait::for_partitions(earlier, self.admin.observer(), waiting.iter().collect(), cause);

        for partition in waiting {
            self.queue(partition).retry_state().wait = Some(wait.clone());
        }
    }

    /// Drops a partition's sequence. Its next batch then starts under a new producer id, so that no broker mistakes it
    /// for an earlier batch.
    pub(super) fn forget_sequence(&mut self, partition: &TopicPartition) {
        let queue = self.queue(partition);
        queue.resumed_unconfirmed_records = 0;
        queue.last_accepted_at = None;
        queue.batches.iter_mut().for_each(Batch::forget_numbers);

        // A partition that had a sequence may have used the current producer id. Dropping that id makes the producer
        // request a new one before it sends this partition's next batch.
        let had_sequence = queue.sequence.take().is_some();
        if had_sequence {
            self.id = None;
        }
    }

    /// Fails only the first batch of a queue if one of its records is at fault, and otherwise all batches.
    pub(super) fn fail(&mut self, partition: &TopicPartition, error: Error) {
        // If only the first batch fails, those behind it get new sequence numbers. A batch in doubt must keep its
        // numbers, so a queue with such a batch fails as a whole.
        if error.is_about_the_record() && !self.queue(partition).has_doubt() {
            self.fail_first(partition, error, Vec::new());
        } else {
            self.fail_all(partition, &error);
        }
    }

    /// Fails the first batch of a queue, which must be known not to be written. The later batches continue.
    pub(super) fn fail_first(&mut self, partition: &TopicPartition, error: Error, record_errors: Vec<InvalidRecord>) {
        let queue = self.queue(partition);
        let has_lost_attempt = queue.has_lost_attempt();

        if let Some(batch) = queue.pop() {
            self.outcomes.push(Outcome {
                part: batch.part(partition),
                result: Err(error),
                may_be_written: false,
                record_errors,
            });
        }

        // The later batches take over the failed batch's sequence numbers, while a lost request may still arrive with
        // their old numbers. A new producer id keeps the two apart.
        if has_lost_attempt && self.settings.may_renew_producer_id() {
            self.forget_sequence(partition);
        }
        self.stop_waiting(partition);
    }

    /// Empties a queue. Its batches fail with `error`, except those that the broker has already acknowledged.
    fn fail_all(&mut self, partition: &TopicPartition, error: &Error) {
        let is_recreated = matches!(error, Error::TopicRecreated(_));
        let queue = self.queue(partition);
        // The broker may have seen the sequence numbers that the next pushed batch would get.
        let sequence_may_be_used = queue.has_lost_attempt() || queue.has_later_write();
        queue.inquiry = None;

        while let Some(batch) = self.queue(partition).pop() {
            let part = batch.part(partition);
            self.outcomes.push(match batch.state {
                State::Written(written) => Outcome::written(part, written),
                _ => Outcome {
                    part,
                    result: Err(error.clone()),
                    may_be_written: batch.may_be_written(),
                    record_errors: Vec::new(),
                },
            });
        }

        if self.settings.may_renew_producer_id() && (is_recreated || sequence_may_be_used) {
            self.forget_sequence(partition);
        }
        if is_recreated {
            self.queues.remove(partition);
            self.partitions_in_transaction.remove(partition);
        }
        self.stop_waiting(partition);
    }

    /// Fails all batches with [`Error::TimedOut`], including those in flight.
    pub(super) fn time_out(&mut self) {
        self.pending.clear();
        self.ready.clear();
        self.flow_controls.clear();

        let mut unfinished = Vec::new();
        for (partition, queue) in &self.queues {
            if queue.is_waiting || !queue.batches.is_empty() {
                unfinished.push(partition.clone());
            }
        }

        for partition in unfinished {
            let queue = self.queue(&partition);
            for batch in &mut queue.batches {
                if matches!(batch.state, State::InFlight) {
                    batch.note_lost_attempt();
                }
            }

            let last_error = queue.retry_state().last_error.take();
            let cause = last_error.unwrap_or_else(|| ErrorCode::REQUEST_TIMED_OUT.into());
            self.fail(&partition.clone(), Error::TimedOut { partition, cause });
        }
    }
}

fn warn_of_slow_writes(mut slow: Vec<TopicPartition>, cause: &ApiError) {
    if slow.is_empty() {
        return;
    }

    slow.sort();
    let partitions = wording::list("partition", &slow);
    tracing::warn!(
        "cannot write to {partitions}: {}; trying again",
        wording::obstacle(cause)
    );
}
