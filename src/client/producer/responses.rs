//! Acts on the responses to a producer's requests.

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

pub(super) struct SentBatch {
    pub partition: TopicPartition,
    pub id: BatchId,
    /// Distinguishes the parts of a batch that was split.
    pub first_record: usize,
}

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

/// The end of a call. Each variant names the partitions that could not continue without it.
pub(super) enum Response {
    Produced(Produced),
    LookedUp(Vec<TopicPartition>, Result<Metadata, ApiError>),
    Identified(Vec<TopicPartition>, Result<ProducerId, Error>),
    Joined(Vec<TopicPartition>, Result<(), Error>),
    Inquired(Vec<TopicPartition>, HashMap<TopicPartition, Finding>),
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

fn for_all(partitions: Vec<TopicPartition>, result: Result<(), Error>) -> Vec<(TopicPartition, Next)> {
    let next = result.map_or_else(Next::Fail, |()| Next::Continue);
    partitions
        .into_iter()
        .map(|partition| (partition, next.clone()))
        .collect()
}

impl Producer {
    pub(super) fn handle(&mut self, response: Response) {
        let decisions = match response {
            Response::Produced(produced) => self.produced(produced),
            Response::LookedUp(partitions, metadata) => {
                let decide =
                    |partition: &TopicPartition| (partition.clone(), self.looked_up(partition, metadata.as_ref()));
                partitions.iter().map(decide).collect()
            }
            Response::Identified(partitions, id) => for_all(partitions, id.map(|id| self.id = Some(id))),
            Response::Joined(partitions, result) => {
                if result.is_ok() {
                    self.partitions_in_transaction.extend(partitions.iter().cloned());
                }
                for_all(partitions, result)
            }
            Response::Inquired(partitions, findings) => self.inquired(partitions, findings),
            Response::BackedOff(partitions) => for_all(partitions, Ok(())),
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

    pub(super) fn release(&mut self, partition: &TopicPartition) {
        let queue = self.queue(partition);
        queue.is_waiting = false;

        if queue.batches.is_empty() {
            queue.attempt = None;
        } else {
            self.ready.insert(partition.clone());
        }
    }

    fn produced(&mut self, produced: Produced) -> Vec<(TopicPartition, Next)> {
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
                // The partitions that wait for the same leader must not time out one after the other.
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

    /// Reports the batches that are written, in their order. Acts on a rejection once all responses have arrived.
    pub(super) fn settle(&mut self, partition: &TopicPartition) -> Next {
        self.queue(partition).confirm_passed_over();
        while let Some(&State::Written(written)) = self.queue(partition).batches.front().map(|batch| &batch.state) {
            self.written(partition, written);
        }

        let queue = self.queue(partition);
        if queue.has_in_flight() {
            queue.attempt();
            return Next::Continue;
        }

        match queue.take_rejection() {
            Some(rejection) => self.rejected(partition, rejection),
            None => Next::Continue,
        }
    }

    fn written(&mut self, partition: &TopicPartition, mut written: Written) {
        let queue = self.queue(partition);
        let Some(batch) = queue.pop() else { return };

        // For a batch that it already has, a broker names the newest timestamp, even if it has not replaced it.
        if batch.has_lost_attempt() || queue.inherited_records > 0 {
            written.log_append_time_ms.take_if(|ms| *ms == batch.max_timestamp_ms());
        }

        if let Some(sequence) = &mut queue.sequence {
            sequence.number = increment_sequence(sequence.number, batch.record_count());
        }
        queue.inherited_records = queue.inherited_records.saturating_sub(batch.records.len());
        queue.inquiry = queue.inquiry.take().filter(|_| queue.has_doubt());

        // A batch that was found in the log does not show that the leader remembers the producer.
        queue.confirmed_at = (!batch.is_in_doubt()).then(Instant::now);

        // Before Kafka 4.1 and in transactions, nothing else hints that the topic was created again.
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

    fn rejected(&mut self, partition: &TopicPartition, rejection: Rejection) -> Next {
        let renews_ids = self.settings.renews_ids();
        let max_retries = self.settings.max_retries;
        let queue = self.queue(partition);
        queue.confirmed_at = None;

        // If the broker has lost the producer's state and accepted a later batch, a retry would change the order.
        let keeps_order = !queue.has_later_write();
        // The batch of an earlier producer may have taken this one's sequence number.
        let may_be_taken = queue.inherited_records > 0;
        let has_retries_left = queue.attempt().failed_requests < max_retries;

        match meaning(&rejection.cause) {
            Meaning::Retriable { .. } if has_retries_left || !rejection.was_sent => {
                queue.attempt().failed_requests += u32::from(rejection.was_sent);
                Next::Retry(rejection.cause)
            }
            // A first attempt cannot be a duplicate. The same sequence number once more is safe in either case.
            Meaning::DuplicateSequence if !may_be_taken => Next::Retry(rejection.cause),
            Meaning::TooLarge | Meaning::BadRecord | Meaning::UnknownProducerId | Meaning::OutOfOrderSequence
                if queue.has_doubt() =>
            {
                self.rejected_in_doubt(partition, rejection.cause)
            }
            Meaning::TooLarge if keeps_order => {
                queue.too_large_bytes = queue.too_large_bytes.min(queue.batches[0].bytes().len());
                self.isolate_invalid(partition, rejection)
            }
            Meaning::BadRecord if keeps_order => self.isolate_invalid(partition, rejection),
            // No batch is in doubt, so the partition has none of them, and they can start under a new producer id (KIP-360).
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

    /// Spares the valid records of a batch that the broker has rejected for its content.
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

        // Smaller batches find the records at fault, unless the broker has named them (KIP-467).
        let is_isolated = record_errors.len() == count || (returns_invalid && !record_errors.is_empty());
        if may_split && !is_isolated && queue.split_evenly(0, 2) == Ok(true) {
            return Next::Continue;
        }

        if let Some(message) = record_errors.first().and_then(|error| error.message.clone()) {
            cause.message = Some(message);
        }

        // The later batches would move to other sequence numbers, while a lost request may still arrive with their old ones.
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

    fn looked_up(&mut self, partition: &TopicPartition, metadata: Result<&Metadata, &ApiError>) -> Next {
        let name = partition.topic.clone();
        let missing = self.settings.missing_topics;
        let queue = self.queue(partition);
        let (patience, error) = match metadata.map(|metadata| metadata.topics.get(&name)) {
            Ok(Some(metadata::Answer::Exists(topic))) => {
                if partition.partition < topic.partitions() || is_other_topic(queue.topic_id, topic.id) {
                    queue.attempt().missing_since = None;
                    return Next::Continue;
                }
                (PROPAGATION_TIME, Error::NoPartition(partition.clone()))
            }
            Ok(Some(metadata::Answer::Absent)) => {
                let is_deleted = queue.has_seen_topic && !missing.creates;
                (
                    if is_deleted { DELETION_DELAY } else { missing.patience },
                    Error::NoTopic(name),
                )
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
        match queue.attempt().missing_since.get_or_insert_with(Instant::now).elapsed() > patience {
            true => Next::Fail(error),
            false => Next::Retry(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.into()),
        }
    }
}
