//! Handles the responses to the producer's requests, and decides for each partition whether it continues, retries or
//! fails.
//!
//! Outcomes are reported in the order of a partition's batches. The producer acts on a rejection only when none of the
//! partition's batches is in flight. `on_rejection` has the decision for each kind of error.
//!
//! A batch is *in doubt* if it has sequence numbers and a request with it got no definite response, so that the
//! partition may or may not have it.

use std::collections::HashMap;
use std::time::Duration;

use kt_formats::TopicPartition;
use kt_formats::record::batch::increment_sequence;
use kt_formats::wire::ErrorCode;
use tokio::time::Instant;

use super::batch::{Batch, State};
use super::error::{Meaning, meaning};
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
pub(super) enum Next {
    Continue,
    Retry(ApiError),
    Fail(Error),
    /// The first batch fails, and its outcome names the records that are at fault.
    ReturnInvalid(Error, Vec<InvalidRecord>),
}

fn same_for_all(partitions: Vec<TopicPartition>, result: Result<(), Error>) -> Vec<(TopicPartition, Next)> {
    let next = result.map_or_else(Next::Fail, |()| Next::Continue);
    partitions
        .into_iter()
        .map(|partition| (partition, next.clone()))
        .collect()
}

impl Producer {
    pub(super) fn handle(&mut self, response: Response) {
        let decisions = match response {
            Response::Produced(produced) => self.on_produce_response(produced),
            Response::Metadata(partitions, metadata) => {
                let decide =
                    |partition: &TopicPartition| (partition.clone(), self.on_metadata(partition, metadata.as_ref()));
                partitions.iter().map(decide).collect()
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
        for (partition, next) in decisions {
            match next {
                Next::Continue => self.release(&partition),
                Next::Retry(cause) => retries.push((partition, cause)),
                Next::Fail(e) => self.fail(&partition, e),
                Next::ReturnInvalid(e, record_errors) => self.fail_first(&partition, e, record_errors),
            }
        }
        self.retry(retries);
    }

    /// Ends a partition's wait, and marks it as ready if it has batches.
    pub(super) fn release(&mut self, partition: &TopicPartition) {
        let queue = self.queue(partition);
        queue.is_waiting = false;

        if queue.batches.is_empty() {
            queue.attempt = None;
        } else {
            self.ready.insert(partition.clone());
        }
    }

    fn on_produce_response(&mut self, produced: Produced) -> Vec<(TopicPartition, Next)> {
        let link = self.link(produced.leader);
        link.bytes_in_flight -= produced.bytes;
        link.requests_in_flight -= 1;
        let blocked = std::mem::take(&mut link.blocked);

        let mut decisions = Vec::new();
        let results = match produced.results {
            Ok(results) => {
                link.note_response(produced.backlog_bytes, produced.latency);
                self.traffic
                    .count_response(produced.leader, produced.latency, results.throttle_time_ms);
                results.batches
            }
            Err(rejection) => {
                // The partitions that were waiting for room on this link share the failure. Otherwise each of them
                // would have to time out in turn against the same leader. `next_to_send(1)` leaves out a partition that
                // already waits for something else, or whose first batch is in flight.
                for partition in &blocked {
                    if rejection.cause.is_retriable() && self.queue(partition).next_to_send(1).is_some() {
                        decisions.push((partition.clone(), Next::Retry(rejection.cause.clone())));
                    }
                }
                vec![Err(rejection); produced.batches.len()]
            }
        };
        self.ready.extend(blocked);

        for (sent, result) in produced.batches.into_iter().zip(results) {
            self.note_result(&sent, result);
            let next = self.settle(&sent.partition);
            decisions.push((sent.partition, next));
        }
        decisions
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
            Err(rejection) if meaning(&rejection.cause) == Meaning::DuplicateSequence && batch.is_in_doubt() => {
                State::Written(Written::AT_UNKNOWN_OFFSET)
            }
            Err(rejection) => {
                if rejection.was_sent && meaning(&rejection.cause).may_be_written() {
                    batch.note_lost_attempt();
                }
                State::Rejected(rejection)
            }
        };
    }

    /// Reports the written batches at the front of a queue, in order. Handles a rejection once no batch is in flight.
    pub(super) fn settle(&mut self, partition: &TopicPartition) -> Next {
        self.queue(partition).confirm_skipped();
        while let Some(&State::Written(written)) = self.queue(partition).batches.front().map(|batch| &batch.state) {
            self.report_first_written(partition, written);
        }

        let queue = self.queue(partition);
        if queue.has_in_flight() {
            // This starts the clock of the delivery timeout for the batch that is now first.
            queue.attempt();
            return Next::Continue;
        }

        match queue.take_rejection() {
            Some(rejection) => self.on_rejection(partition, rejection),
            None => Next::Continue,
        }
    }

    /// Removes the first batch of a queue, advances the sequence past it, and reports it as written.
    fn report_first_written(&mut self, partition: &TopicPartition, mut written: Written) {
        let queue = self.queue(partition);
        let Some(batch) = queue.pop() else { return };

        // For a duplicate, the broker returns the batch's highest timestamp as the log append time, even if the topic
        // does not use `LogAppendTime`.
        if batch.has_lost_attempt() || queue.inherited_records > 0 {
            written.log_append_time_ms.take_if(|ms| *ms == batch.max_timestamp_ms());
        }

        if let Some(sequence) = &mut queue.sequence {
            sequence.number = increment_sequence(sequence.number, batch.record_count());
        }
        queue.inherited_records = queue.inherited_records.saturating_sub(batch.records.len());
        if queue.inquiry.is_some() && !queue.has_doubt() {
            queue.inquiry = None;
        }

        // A batch that was found in the log does not show that the leader remembers the producer.
        queue.confirmed_at = if batch.is_in_doubt() {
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
                queue.confirmed_at = None;
                self.destinations.forget(&partition.topic);
            }
        }

        self.outcomes.push(Outcome::written(batch.part(partition), written));
    }

    /// Decides what to do about the rejection of a queue's first batch.
    fn on_rejection(&mut self, partition: &TopicPartition, rejection: Rejection) -> Next {
        let renews_ids = self.settings.renews_ids();
        let max_retries = self.settings.max_retries;
        let queue = self.queue(partition);
        queue.confirmed_at = None;

        // If the broker has lost the producer's state and accepted a later batch, a retry would change the order.
        let keeps_order = !queue.has_later_write();
        // If this producer has resumed the sequence of an earlier one, a batch of that producer may have taken this
        // batch's sequence number.
        let may_be_taken = queue.inherited_records > 0;
        let has_retries_left = queue.attempt().failed_requests < max_retries;

        match meaning(&rejection.cause) {
            Meaning::Retriable { .. } if has_retries_left || !rejection.was_sent => {
                queue.attempt().failed_requests += u32::from(rejection.was_sent);
                Next::Retry(rejection.cause)
            }
            // A first attempt cannot be a duplicate, so this error does not prove that the batch was written. A retry
            // with the same sequence number is safe whether it was or not.
            Meaning::DuplicateSequence if !may_be_taken => Next::Retry(rejection.cause),
            // The arms below split or renumber batches, which is not safe while one of them may have been written.
            Meaning::TooLarge | Meaning::BadRecord | Meaning::UnknownProducerId | Meaning::OutOfOrderSequence
                if queue.has_doubt() =>
            {
                self.on_rejection_in_doubt(partition, rejection.cause)
            }
            Meaning::TooLarge if keeps_order => {
                queue.too_large_bytes = queue.too_large_bytes.min(queue.batches[0].bytes().len());
                self.isolate_invalid(partition, rejection)
            }
            Meaning::BadRecord if keeps_order => self.isolate_invalid(partition, rejection),
            // No batch is in doubt, so the partition has none of the queued batches. They can start again under a new
            // producer id (KIP-360). The exception is a batch that is out of order while its number may be taken: the
            // earlier producer's batch may then be in the partition, so the caller gets the error.
            meaning @ (Meaning::UnknownProducerId | Meaning::OutOfOrderSequence)
                if renews_ids && keeps_order && (meaning == Meaning::UnknownProducerId || !may_be_taken) =>
            {
                self.forget_sequence(partition);
                Next::Retry(rejection.cause)
            }
            _ => Next::Fail(Error::Refused {
                partition: partition.clone(),
                cause: rejection.cause,
                may_be_written: queue.may_be_written(),
            }),
        }
    }

    /// Handles a batch that the broker has rejected for its size or content, so that only the records at fault fail.
    fn isolate_invalid(&mut self, partition: &TopicPartition, rejection: Rejection) -> Next {
        let Rejection {
            mut cause,
            mut record_errors,
            ..
        } = rejection;
        let renews_ids = self.settings.renews_ids();
        let may_split = self.settings.splits;
        let returns_invalid = self.settings.returns_invalid_batches;

        let queue = self.queue(partition);
        let count = queue.batches[0].records.len();
        record_errors.retain(|error| error.index < count);

        // Halving the batch repeatedly finds the records at fault, unless the broker has named them (KIP-467).
        let is_isolated = record_errors.len() == count || (returns_invalid && !record_errors.is_empty());
        if may_split && !is_isolated && queue.split_evenly(0, 2) == Ok(true) {
            return Next::Continue;
        }

        if let Some(message) = record_errors.first().and_then(|error| error.message.clone()) {
            cause.message = Some(message);
        }

        // If only this batch failed, the later batches would take over its sequence numbers, while a lost request may
        // still arrive with their old numbers. That is only safe under a new producer id. Without one, all batches
        // fail.
        let partition = partition.clone();
        if queue.batches.iter().skip(1).any(Batch::has_lost_attempt) && !renews_ids {
            return Next::Fail(Error::Refused {
                partition,
                cause,
                may_be_written: false,
            });
        }
        Next::ReturnInvalid(Error::Record { partition, cause }, record_errors)
    }

    /// Decides how a partition continues after a Metadata response. A missing topic or partition is retried for a
    /// while, because it may be new and not have reached all brokers yet.
    fn on_metadata(&mut self, partition: &TopicPartition, metadata: Result<&Metadata, &ApiError>) -> Next {
        let name = partition.topic.clone();
        let missing = self.settings.missing_topics;
        let queue = self.queue(partition);

        let (timeout, error) = match metadata.map(|metadata| metadata.topics.get(&name)) {
            Ok(Some(metadata::Answer::Exists(topic))) => {
                // A topic with another id was created again. The queue continues even if the new topic lacks the
                // partition, so that `dispatch` fails its batches with `TopicRecreated`.
                if partition.partition < topic.partitions() || is_other_topic(queue.topic_id, topic.id) {
                    queue.attempt().missing_since = None;
                    return Next::Continue;
                }
                (PROPAGATION_TIME, Error::NoPartition(partition.clone()))
            }
            Ok(Some(metadata::Answer::Absent)) => {
                let is_deleted = queue.has_seen_topic && !missing.creates;
                let timeout = if is_deleted { DELETION_DELAY } else { missing.timeout };
                (timeout, Error::NoTopic(name))
            }
            Ok(Some(metadata::Answer::Pending) | None) => return Next::Retry(ErrorCode::LEADER_NOT_AVAILABLE.into()),
            Err(cause) if cause.is_retriable() => return Next::Retry(cause.clone()),
            Ok(Some(metadata::Answer::Refused(cause))) | Err(cause) => {
                return Next::Fail(Error::Lookup {
                    topic: name,
                    cause: cause.clone(),
                });
            }
        };

        let missing_since = queue.attempt().missing_since.get_or_insert_with(Instant::now);
        if missing_since.elapsed() > timeout {
            Next::Fail(error)
        } else {
            Next::Retry(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.into())
        }
    }
}
