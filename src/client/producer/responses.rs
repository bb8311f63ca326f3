//! Handles the responses to the producer's requests, and decides for each partition whether it continues, retries or
//! fails.
//!
//! Outcomes are reported in the order of a partition's batches. The producer acts on a rejection only when none of the
//! partition's batches is in flight. `on_rejection` has the decision for each kind of error.
//!
//! The producer's poll loop calls `handle` with each response. These terms are kt's:
//!
//! - A partition's *queue* has its batches without an outcome. The partition is *ready* if it may be able to send.
//! - A batch has had a *lost attempt* if a request with it got no definite response. If the batch also has sequence
//!   numbers, it is *in doubt*: the partition may or may not have it, so it must not be split or renumbered.
//! - A batch in doubt is *skipped* if the leader has rejected its retry as out of order. The producer sends the next
//!   batch instead, whose response may show that the skipped one was written.
//! - An *inquiry* asks the cluster whether the batches in doubt were written. Its results are *findings*.
//! - A producer can *resume* the sequence of an earlier producer, whose last batches may still be in flight. Those
//!   batches may use up to `resumed_unconfirmed_records` of the next sequence numbers.

use std::collections::HashMap;
use std::time::Duration;

use kt_formats::TopicPartition;
use kt_formats::record::batch::increment_sequence;
use kt_formats::wire::ErrorCode;
use tokio::time::Instant;

use super::batch::{Batch, State};
use super::error::{ErrorClass, classify};
use super::inquiry::Finding;
use super::request::{Rejection, Results};
use super::settings::PROPAGATION_TIME;
use super::{BatchId, Error, InvalidRecord, Outcome, Producer, ProducerId, Written};
use crate::consumer::catalog::DELETION_DELAY;
use crate::error::ApiError;
use crate::net::metadata::{self, Metadata, is_other_topic};

/// Identifies a batch of a request in its partition's queue.
pub(super) struct SentBatch {
    pub partition: TopicPartition,
    pub id: BatchId,
    /// Distinguishes the parts of a batch that was split.
    pub first_record: usize,
}

/// A finished Produce request.
pub(super) struct Produced {
    pub leader: i32,
    pub bytes: usize,
    /// The bytes that were in flight to the leader, up to and including this request.
    pub backlog_bytes: usize,
    pub latency: Duration,
    pub batches: Vec<SentBatch>,
    /// An error if the request got no response.
    pub results: Result<Results, Rejection>,
}

/// The result of one of the producer's pending futures. Each variant names the partitions that were waiting for it.
pub(super) enum Response {
    Produced(Produced),
    Metadata(Vec<TopicPartition>, Result<Metadata, ApiError>),
    ProducerId(Vec<TopicPartition>, Result<ProducerId, Error>),
    AddedToTransaction(Vec<TopicPartition>, Result<(), Error>),
    Findings(Vec<TopicPartition>, HashMap<TopicPartition, Finding>),
    /// The backoff before a retry has ended.
    BackedOff(Vec<TopicPartition>),
}

/// What becomes of a queue after a response.
#[derive(Clone)]
pub(super) enum Decision {
    Continue,
    Retry(ApiError),
    /// All batches of the queue fail, or only the first if one of its records is at fault and no batch is in doubt.
    Fail(Error),
    /// Only the first batch fails, and its outcome names the records that are at fault.
    ReturnInvalid(Error, Vec<InvalidRecord>),
}

/// Lets all these partitions continue if the request that they shared has succeeded, and otherwise fails them all.
fn same_for_all(partitions: Vec<TopicPartition>, result: Result<(), Error>) -> Vec<(TopicPartition, Decision)> {
    let decision = result.map_or_else(Decision::Fail, |()| Decision::Continue);
    partitions
        .into_iter()
        .map(|partition| (partition, decision.clone()))
        .collect()
}

impl Producer {
    /// Makes a decision for each partition that has waited for this response, and carries it out.
    pub(super) fn handle(&mut self, response: Response) {
        let decisions = match response {
            Response::Produced(produced) => self.on_produce_response(produced),
            Response::Metadata(partitions, metadata) => {
                let mut decisions = Vec::with_capacity(partitions.len());
                for partition in partitions {
                    let decision = self.on_metadata(&partition, metadata.as_ref());
                    decisions.push((partition, decision));
                }
                decisions
            }
            Response::ProducerId(partitions, Ok(id)) => {
                self.id = Some(id);
                same_for_all(partitions, Ok(()))
            }
            Response::ProducerId(partitions, Err(e)) => same_for_all(partitions, Err(e)),
            Response::AddedToTransaction(partitions, result) => {
                if result.is_ok() {
                    self.partitions_in_transaction.extend(partitions.iter().cloned());
                }
                same_for_all(partitions, result)
            }
            Response::Findings(partitions, findings) => self.on_findings(partitions, findings),
            Response::BackedOff(partitions) => same_for_all(partitions, Ok(())),
        };

        let mut retries = Vec::new();
        for (partition, decision) in decisions {
            match decision {
                Decision::Continue => self.stop_waiting(&partition),
                Decision::Retry(cause) => retries.push((partition, cause)),
                Decision::Fail(e) => self.fail(&partition, e),
                Decision::ReturnInvalid(e, record_errors) => self.fail_first(&partition, e, record_errors),
            }
        }
        self.retry(retries);
    }

    /// Ends a partition's wait, and marks it as ready if it has batches.
    pub(super) fn stop_waiting(&mut self, partition: &TopicPartition) {
        let queue = self.queue(partition);
        queue.is_waiting = false;

        if queue.batches.is_empty() {
            queue.retry_state = None;
        } else {
            self.ready.insert(partition.clone());
        }
    }

    fn on_produce_response(&mut self, produced: Produced) -> Vec<(TopicPartition, Decision)> {
        let flow = self.flow_control(produced.leader);
        flow.bytes_in_flight -= produced.bytes;
        flow.requests_in_flight -= 1;
        // These partitions were waiting for room among the requests in flight to this leader.
        let blocked = std::mem::take(&mut flow.blocked);

        let mut decisions = Vec::new();
        let results = match produced.results {
            Ok(results) => {
                flow.note_response(produced.backlog_bytes, produced.latency);
                self.traffic
                    .count_response(produced.leader, produced.latency, results.throttle_time_ms);
                self.admin.observer().note_throttled_response(results.throttle_time_ms);
                results.batches
            }
            Err(rejection) => {
                // The blocked partitions share the failure. Otherwise each of them would have to time out in turn
                // against the same leader.
                if rejection.cause.is_retriable() {
                    for partition in &blocked {
                        if self.could_send_first_batch(partition) {
                            decisions.push((partition.clone(), Decision::Retry(rejection.cause.clone())));
                        }
                    }
                }
                vec![Err(rejection); produced.batches.len()]
            }
        };
        self.ready.extend(blocked);

        for (sent, result) in produced.batches.into_iter().zip(results) {
            self.note_result(&sent, result);
            let decision = self.process_results(&sent.partition);
            decisions.push((sent.partition, decision));
        }
        decisions
    }

    /// False for a partition that already waits for something else, or whose first batch is in flight.
    fn could_send_first_batch(&mut self, partition: &TopicPartition) -> bool {
        let max_in_flight = 1;
        self.queue(partition).next_to_send(max_in_flight).is_some()
    }

    /// Stores the broker's result in the state of a batch.
    fn note_result(&mut self, sent: &SentBatch, result: Result<Written, Rejection>) {
        let queue = self.queue(&sent.partition);
        let mut batches = queue.batches.iter_mut();
        let Some(batch) = batches.find(|batch| batch.id == sent.id && batch.records.start == sent.first_record) else {
            return;
        };

        batch.state = match result {
            Ok(written) => State::Written(written),
            // An earlier attempt has succeeded. As in Java, the batch counts as written without an offset.
            Err(rejection) if classify(&rejection.cause) == ErrorClass::DuplicateSequence && batch.is_in_doubt() => {
                State::Written(Written::AT_UNKNOWN_OFFSET)
            }
            Err(rejection) => {
                if rejection.was_sent && classify(&rejection.cause).may_be_written() {
                    batch.note_lost_attempt();
                }
                State::Rejected(rejection)
            }
        };
    }

    /// Reports the written batches at the front of a queue, in order. Handles a rejection once no batch is in flight.
    pub(super) fn process_results(&mut self, partition: &TopicPartition) -> Decision {
        // Batches in doubt that were skipped count as written if the leader has acknowledged the batch after them.
        self.queue(partition).confirm_skipped();

        while let Some(written) = self.queue(partition).first_if_written() {
            self.report_first_written(partition, written);
        }

        let queue = self.queue(partition);
        if queue.has_in_flight() {
            // Another batch may be first now, and it has its own delivery timeout.
            queue.start_delivery_timer();
            return Decision::Continue;
        }

        match queue.take_rejection() {
            Some(rejection) => self.on_rejection(partition, rejection),
            None => Decision::Continue,
        }
    }

    /// Removes the first batch of a queue, advances the sequence past it, and reports it as written.
    fn report_first_written(&mut self, partition: &TopicPartition, mut written: Written) {
        let queue = self.queue(partition);
        let Some(batch) = queue.pop() else { return };

        // For a duplicate, the broker returns the batch's highest timestamp as the log append time, even if the topic
        // does not use `LogAppendTime`.
        let may_be_duplicate = batch.has_lost_attempt() || queue.resumed_unconfirmed_records > 0;
        if may_be_duplicate {
            written.log_append_time_ms.take_if(|ms| *ms == batch.max_timestamp_ms());
        }

        if let Some(sequence) = &mut queue.sequence {
            sequence.number = increment_sequence(sequence.number, batch.record_count());
        }
        queue.resumed_unconfirmed_records = queue.resumed_unconfirmed_records.saturating_sub(batch.records.len());
        if queue.inquiry.is_some() && !queue.has_doubt() {
            queue.inquiry = None;
        }

        // A batch that was found in the log does not show that the leader remembers the producer.
        queue.last_accepted_at = if batch.is_in_doubt() {
            None
        } else {
            Some(Instant::now())
        };

        // An offset that goes backwards suggests that the topic was created again, so the metadata is refreshed. There
        // is no other sign of that if requests carry no topic ids, as before Kafka 4.1 and in transactions.
        if written.offset != Written::UNKNOWN_OFFSET {
            let has_gone_back = written.offset < queue.end_offset;
            queue.end_offset = written.offset.saturating_add(batch.record_count().into());
            if has_gone_back {
                queue.last_accepted_at = None;
                self.destinations.forget(&partition.topic);
            }
        }

        self.outcomes.push(Outcome::written(batch.part(partition), written));
    }

    /// Decides what to do about the rejection of a queue's first batch.
    fn on_rejection(&mut self, partition: &TopicPartition, rejection: Rejection) -> Decision {
        let may_renew_producer_id = self.settings.may_renew_producer_id();
        let max_retries = self.settings.max_retries;
        let queue = self.queue(partition);
        queue.last_accepted_at = None;

        // If the broker has lost the producer's state and accepted a later batch, a retry would change the order.
        let retry_keeps_order = !queue.has_later_write();
        // If this producer has resumed the sequence of an earlier one, a batch of that producer may have taken this
        // batch's sequence number.
        let sequence_may_be_taken = queue.resumed_unconfirmed_records > 0;
        let has_retries_left = queue.retry_state().failed_requests < max_retries;

        // If no batch is in doubt, the partition has none of the queued batches. They can then start again under a new
        // producer id (KIP-360).
        let class = classify(&rejection.cause);
        let is_fixed_by_new_id = match class {
            ErrorClass::UnknownProducerId => true,
            // The earlier producer's batch may be in the partition, so the caller has to get the error.
            ErrorClass::OutOfOrderSequence => !sequence_may_be_taken,
            _ => false,
        };

        // The order of the arms matters: an error whose guard does not hold falls through, and fails in the last arm.
        match class {
            // An attempt that was never sent does not count against `max_retries`.
            ErrorClass::Retriable { .. } if has_retries_left || !rejection.was_sent => {
                queue.retry_state().failed_requests += u32::from(rejection.was_sent);
                Decision::Retry(rejection.cause)
            }
            // `note_result` has handled the duplicates that were in doubt. A first attempt cannot be a duplicate, so
            // here the error does not prove that the batch was written. A retry with the same sequence number is safe
            // whether it was or not.
            ErrorClass::DuplicateSequence if !sequence_may_be_taken => Decision::Retry(rejection.cause),
            // The arms below split or renumber batches, which is not safe while one of them may have been written.
            ErrorClass::TooLarge
            | ErrorClass::BadRecord
            | ErrorClass::UnknownProducerId
            | ErrorClass::OutOfOrderSequence
                if queue.has_doubt() =>
            {
                self.on_rejection_in_doubt(partition, rejection.cause)
            }
            ErrorClass::TooLarge if retry_keeps_order => {
                queue.too_large_bytes = queue.too_large_bytes.min(queue.batches[0].bytes().len());
                self.isolate_invalid(partition, rejection)
            }
            ErrorClass::BadRecord if retry_keeps_order => self.isolate_invalid(partition, rejection),
            _ if is_fixed_by_new_id && may_renew_producer_id && retry_keeps_order => {
                self.forget_sequence(partition);
                Decision::Retry(rejection.cause)
            }
            _ => Decision::Fail(Error::Refused {
                partition: partition.clone(),
                cause: rejection.cause,
                may_be_written: queue.may_be_written(),
            }),
        }
    }

    /// Handles a batch that the broker has rejected for its size or content, so that only the records at fault fail.
    fn isolate_invalid(&mut self, partition: &TopicPartition, rejection: Rejection) -> Decision {
        let Rejection {
            mut cause,
            mut record_errors,
            ..
        } = rejection;
        let may_renew_producer_id = self.settings.may_renew_producer_id();
        let may_split = self.settings.may_split;
        let returns_invalid = self.settings.returns_invalid_batches;

        let queue = self.queue(partition);
        let count = queue.batches[0].records.len();
        record_errors.retain(|error| error.index < count);

        // Halving the batch repeatedly finds the records at fault, unless the broker has named them (KIP-467).
        let are_all_invalid = record_errors.len() == count;
        let caller_removes_invalid = returns_invalid && !record_errors.is_empty();
        let needs_split = !are_all_invalid && !caller_removes_invalid;
        if may_split && needs_split {
            let was_halved = queue.split_evenly(0, 2) == Ok(true);
            if was_halved {
                return Decision::Continue;
            }
        }

        if let Some(message) = record_errors.first().and_then(|error| error.message.clone()) {
            cause.message = Some(message);
        }

        // If only this batch failed, the later batches would take over its sequence numbers, while a lost request may
        // still arrive with their old numbers. That is only safe under a new producer id. Without one, all batches
        // fail.
        let partition = partition.clone();
        let later_batch_has_lost_attempt = queue.batches.iter().skip(1).any(Batch::has_lost_attempt);
        if later_batch_has_lost_attempt && !may_renew_producer_id {
            return Decision::Fail(Error::Refused {
                partition,
                cause,
                may_be_written: false,
            });
        }
        Decision::ReturnInvalid(Error::Record { partition, cause }, record_errors)
    }

    /// Decides how a partition continues after a Metadata response. A missing topic or partition is retried for a
    /// while, because it may be new and not have reached all brokers yet.
    fn on_metadata(&mut self, partition: &TopicPartition, metadata: Result<&Metadata, &ApiError>) -> Decision {
        let name = partition.topic.clone();
        let missing = self.settings.missing_topics;
        let queue = self.queue(partition);

        // If the topic or the partition is missing, this is how long to wait for it, and the error after that time.
        let (timeout, error) = match metadata.map(|metadata| metadata.topics.get(&name)) {
            Ok(Some(metadata::Answer::Exists(topic))) => {
                // A topic with another id was created again. The queue continues even if the new topic lacks the
                // partition, so that `dispatch` fails its batches with `TopicRecreated`.
                if partition.partition < topic.partitions() || is_other_topic(queue.topic_id, topic.id) {
                    queue.retry_state().missing_since = None;
                    return Decision::Continue;
                }
                (PROPAGATION_TIME, Error::NoPartition(partition.clone()))
            }
            Ok(Some(metadata::Answer::Absent)) => {
                let is_deleted = queue.has_seen_topic && !missing.creates;
                let timeout = if is_deleted { DELETION_DELAY } else { missing.timeout };
                (timeout, Error::NoTopic(name))
            }
            Ok(Some(metadata::Answer::Pending) | None) => {
                return Decision::Retry(ErrorCode::LEADER_NOT_AVAILABLE.into());
            }
            Err(cause) if cause.is_retriable() => return Decision::Retry(cause.clone()),
            Ok(Some(metadata::Answer::Refused(cause))) | Err(cause) => {
                return Decision::Fail(Error::Lookup {
                    topic: name,
                    cause: cause.clone(),
                });
            }
        };

        let missing_since = queue.retry_state().missing_since.get_or_insert_with(Instant::now);
        if missing_since.elapsed() > timeout {
            Decision::Fail(error)
        } else {
            Decision::Retry(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.into())
        }
    }
}
