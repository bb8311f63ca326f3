//! Resolves batches in doubt without writing any of them twice. A batch is *in doubt* if a request with it got no
//! definite response, so that the partition may or may not have it.
//!
//! A retry with the same sequence numbers usually resolves the doubt, because the broker discards a duplicate. But a
//! broker's producer state has two limits:
//!
//! - After a restart, the broker remembers only a producer's last batch, not the last five. It rejects the retry of an
//!   earlier batch as out of order even if it has stored that batch.
//! - The broker expires a producer whose last batch has old timestamps, as copied batches may. It then appends any
//!   retry.
//!
//! So the producer makes an `inquiry` before a retry: it checks the leader's producer state and, if necessary, searches
//! the log. It makes another inquiry if the retry is rejected.
//!
//! An inquiry needs the Read permission on the topic. Without evidence from an inquiry, the producer *skips* a batch
//! that was rejected as out of order, and retries the later batches in doubt one by one. The leader recognizes the last
//! batch that it has stored, and it cannot have accepted that batch without the skipped ones before it. Batches that
//! are still in doubt after that fail with an unknown outcome.
//!
//! For example, the responses to batches A, B and C are lost, and the leader restarts after it has stored A and B:
//!
//! 1. The retry of A is rejected as out of order, because the leader remembers only B. The producer skips A.
//! 2. The retry of B is acknowledged as a duplicate. That proves that A is written, too.
//! 3. The retry of C is appended as usual.

use std::collections::HashMap;

use futures_util::FutureExt;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use super::batch::{Batch, State};
use super::inquiry::{self, Finding, ProofOfAbsence, Query, StoredBatch};
use super::queue::Queue;
use super::responses::{Decision, Response};
use super::{Error, Producer, Written};
use crate::error::ApiError;

/// Why a partition needs an inquiry before it continues.
#[derive(Clone, Debug)]
pub(super) enum InquiryReason {
    /// The batches in doubt are about to be sent again.
    Retry,
    /// The leader has rejected the first batch for its sequence number or its content.
    Rejected(ApiError),
    /// The topic was created again. Before Kafka 4.1 a request names its topic, so it may have reached the new one.
    Recreated,
}

impl Producer {
    /// Starts an inquiry about the batches in doubt of these partitions. It ends in [`Self::on_findings`].
    pub(super) fn inquire(&mut self, partitions: Vec<TopicPartition>) {
        let queries: Vec<_> = partitions
            .iter()
            .filter_map(|partition| self.queues[partition].query(partition))
            .collect();

        let admin = self.admin.clone();
        let call = async move {
            let findings = inquiry::investigate(&admin, &queries).await;
            Response::Findings(partitions, findings)
        };
        self.pending.push(call.boxed());
    }

    /// Decides how each partition continues after an inquiry. A partition without a finding had no batch in doubt.
    pub(super) fn on_findings(
        &mut self,
        partitions: Vec<TopicPartition>,
        mut findings: HashMap<TopicPartition, Finding>,
    ) -> Vec<(TopicPartition, Decision)> {
        let mut decisions = Vec::new();
        for partition in partitions {
            let decision = match findings.remove(&partition) {
                Some(finding) => self.on_finding(&partition, finding),
                None => Decision::Continue,
            };
            decisions.push((partition, decision));
        }
        decisions
    }

    /// Decides how a partition continues, from what the inquiry has found and why it was made.
    fn on_finding(&mut self, partition: &TopicPartition, finding: Finding) -> Decision {
        let queue = self.queue(partition);
        let inquiry_reason = queue.inquiry.take().unwrap_or(InquiryReason::Retry);

        match (finding, inquiry_reason) {
            (Finding::RetriableError(cause), inquiry_reason) => {
                queue.inquiry = Some(inquiry_reason);
                Decision::Retry(cause)
            }
            // The retry goes ahead. Even if the log lacks the batches now, the lost request may still arrive. So they
            // stay in doubt and keep their sequence numbers, by which the broker recognizes a duplicate.
            (Finding::RetryIsSafe, _) | (Finding::Absent(_), InquiryReason::Retry) => Decision::Continue,
            // The partition has none of the batches, and they will not be retried as they are. So the doubt ends, and
            // they may be split or get new sequence numbers again.
            (Finding::Absent(proof), InquiryReason::Rejected(_) | InquiryReason::Recreated) => {
                queue.clear_doubt(&proof);
                Decision::Continue
            }
            (Finding::Stored(stored), inquiry_reason) => {
                queue.mark_stored(&stored);

                // The log has batches of this producer, but the first batch of the queue is not among them.
                if queue.first_if_written().is_none() {
                    let search_error = ApiError::kafka("its log has other batches with their sequence numbers");
                    return self.proceed_without_evidence(partition, inquiry_reason, &search_error);
                }

                // Any batches that are still in doubt need another inquiry before their retry.
                queue.inquiry = Some(InquiryReason::Retry);
                self.process_results(partition)
            }
            (Finding::ProducerExpired(search_error), InquiryReason::Retry) => {
                let why = "the broker would not recognize a retry";
                unknown_outcome(partition, ErrorCode::UNKNOWN_PRODUCER_ID, why, Some(&search_error))
            }
            (Finding::Inconclusive(search_error) | Finding::ProducerExpired(search_error), inquiry_reason) => {
                self.proceed_without_evidence(partition, inquiry_reason, &search_error)
            }
        }
    }

    /// Decides how a partition continues after an inconclusive inquiry. `search_error` says why the log did not help.
    fn proceed_without_evidence(
        &mut self,
        partition: &TopicPartition,
        inquiry_reason: InquiryReason,
        search_error: &ApiError,
    ) -> Decision {
        let queue = self.queue(partition);
        let producer_may_be_expired = queue
            .query(partition)
            .is_some_and(|query| query.producer_may_be_expired());

        match inquiry_reason {
            InquiryReason::Retry if !producer_may_be_expired => Decision::Continue,
            InquiryReason::Retry => {
                let why = "their timestamps are so old that the broker may not recognize a retry";
                unknown_outcome(partition, ErrorCode::UNKNOWN_PRODUCER_ID, why, Some(search_error))
            }
            InquiryReason::Rejected(cause) if is_out_of_order(&cause) => self.skip_rejected_batch(partition, &cause),
            InquiryReason::Rejected(cause) => unknown_outcome(
                partition,
                cause.code,
                &describe_rejected_retry(&cause),
                Some(search_error),
            ),
            InquiryReason::Recreated => Decision::Fail(Error::TopicRecreated(partition.topic.clone())),
        }
    }

    /// Handles a rejection after which the producer would normally split or renumber the batches. That is not safe
    /// while one is in doubt, so an inquiry comes first.
    pub(super) fn on_rejection_in_doubt(&mut self, partition: &TopicPartition, cause: ApiError) -> Decision {
        let queue = self.queue(partition);

        // Batches are skipped only after an inquiry has found no evidence, so another inquiry would not help.
        if queue.skipped_count() > 0 {
            return if is_out_of_order(&cause) {
                self.skip_rejected_batch(partition, &cause)
            } else {
                unknown_outcome(partition, cause.code, &describe_rejected_retry(&cause), None)
            };
        }

        queue.inquiry = Some(InquiryReason::Rejected(cause));
        Decision::Continue
    }

    /// Skips a batch in doubt that the leader has rejected as out of order, so that the next batch is retried first. If
    /// no later batch can prove that the skipped batch was written, the outcome is unknown.
    fn skip_rejected_batch(&mut self, partition: &TopicPartition, cause: &ApiError) -> Decision {
        let queue = self.queue(partition);
        // The rejected batch is the first one after those that were skipped before.
        let index = queue.skipped_count();

        // The next batch can prove the write only if the leader has stored it, or may have.
        let next_can_prove_write = match queue.batches.get(index + 1) {
            Some(later) => later.is_in_doubt() || matches!(later.state, State::Written(_)),
            None => false,
        };
        let can_skip = queue.batches[index].is_in_doubt() && next_can_prove_write;
        if !can_skip {
            return unknown_outcome(partition, cause.code, &describe_rejected_retry(cause), None);
        }

        queue.batches[index].state = State::Skipped;
        self.process_results(partition)
    }
}

fn is_out_of_order(cause: &ApiError) -> bool {
    cause.code == ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER
}

fn describe_rejected_retry(cause: &ApiError) -> String {
    format!(
        "the broker rejects their retry ({})",
        cause.text().trim_end_matches('.')
    )
}

/// Fails a partition's batches with an error that says that they may have been written. `search_error` is why the
/// partition's log could not be searched.
fn unknown_outcome(
    partition: &TopicPartition,
    code: ErrorCode,
    why: &str,
    search_error: Option<&ApiError>,
) -> Decision {
    let mut text = format!("records may have been written: their response was lost, and {why}");
    match search_error {
        Some(e) if e.is_authorization() => text += "; with the Read permission on the topic, kt could look for them",
        Some(e) => text += &format!("; kt cannot look for them in the partition: {}", e.text()),
        None => {}
    }

    Decision::Fail(Error::Refused {
        partition: partition.clone(),
        cause: ApiError::with_text(code, text),
        may_be_written: true,
    })
}

impl Queue {
    pub(super) fn has_doubt(&self) -> bool {
        self.window().any(Batch::is_in_doubt)
    }

    pub(super) fn clear_doubt(&mut self, proof: &ProofOfAbsence) {
        self.inquiry = None;
        self.batches.iter_mut().for_each(|batch| batch.clear_doubt(proof));
    }

    /// Describes the batches in doubt for an inquiry. Returns `None` if there are none.
    fn query(&self, partition: &TopicPartition) -> Option<Query> {
        let in_doubt = || self.window().filter(|batch| batch.is_in_doubt());
        let first_batch = in_doubt().next()?;
        let last_batch = in_doubt().last()?;

        Some(Query {
            partition: partition.clone(),
            first_sequence: first_batch.sequence_in_doubt()?,
            last_sequence: last_batch.sequence_in_doubt()?,
            first_record_count: first_batch.record_count(),
            timestamp_ms: in_doubt().map(Batch::max_timestamp_ms).min()?,
            acknowledged_end: (self.end_offset > 0).then_some(self.end_offset),
            can_retry: matches!(self.inquiry, Some(InquiryReason::Retry)),
        })
    }

    /// Marks the batches in doubt that were found in the log as written.
    fn mark_stored(&mut self, stored: &[StoredBatch]) {
        for batch in &mut self.batches {
            let Some(sequence) = batch.sequence_in_doubt() else {
                continue;
            };

            let is_same = |found: &&StoredBatch| {
                found.base_sequence == sequence.number && found.record_count == batch.record_count()
            };
            if let Some(found) = stored.iter().find(is_same) {
                batch.state = State::Written(found.written);
            }
        }
    }

    /// How many batches at the front of the queue were skipped, and wait for the response to a later batch.
    pub(super) fn skipped_count(&self) -> usize {
        self.window()
            .take_while(|batch| matches!(batch.state, State::Skipped))
            .count()
    }

    /// Queues the skipped batches again, so that the next attempt starts with the first batch. That attempt may go to a
    /// new leader, which may have stored other batches.
    pub(super) fn requeue_skipped(&mut self) {
        let count = self.skipped_count();
        for batch in self.batches.iter_mut().take(count) {
            batch.state = State::Queued;
        }
    }

    /// Marks the skipped batches as written if the leader has acknowledged the batch after them.
    pub(super) fn confirm_skipped(&mut self) {
        let count = self.skipped_count();
        let Some(&State::Written(later)) = self.batches.get(count).map(|batch| &batch.state) else {
            return;
        };

        // The offsets of the skipped batches are known only if they exactly fill the space between the last
        // acknowledged record and the later batch. Otherwise another producer has written in between.
        let records: usize = self.batches.iter().take(count).map(|batch| batch.records.len()).sum();
        let are_adjacent = self.end_offset + records as i64 == later.offset;

        let mut offset = self.end_offset;
        for batch in self.batches.iter_mut().take(count) {
            batch.state = State::Written(Written {
                offset: if are_adjacent { offset } else { Written::UNKNOWN_OFFSET },
                log_append_time_ms: None,
            });
            offset += i64::from(batch.record_count());
        }
    }
}
