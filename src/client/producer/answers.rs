//! Acts on the answers to a producer's calls.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use kt_formats::TopicPartition;
use kt_formats::record::batch::increment_sequence;
use kt_formats::wire::ErrorCode;
use tokio::time::Instant;

use super::error::{Meaning, meaning};
use super::queue::Queue;
use super::settings::PROPAGATION_TIME;
use super::{Error, Outcome, Producer, ProducerId, Written};
use crate::consumer::catalog::DELETION_DELAY;
use crate::error::ApiError;
use crate::net::metadata::{self, Metadata, is_other_topic};
use crate::waits;

/// Longer than it takes Kafka to replace a dead leader. A batch that fails for so long is logged.
const SLOW_WRITE: Duration = Duration::from_secs(15);

/// Each has the partitions that have waited for it.
pub(super) enum Answer {
    Produced(Vec<(TopicPartition, Result<Written, ApiError>)>),
    LookedUp(Vec<TopicPartition>, Result<Metadata, ApiError>),
    Identified(Vec<TopicPartition>, Result<ProducerId, Error>),
    Joined(Vec<TopicPartition>, Result<(), Error>),
    Paused(Vec<TopicPartition>),
}

/// What becomes of a queue whose call has been answered.
enum Next {
    GoOn,
    Retry(ApiError),
    Fail(Error),
}

impl Producer {
    pub(super) fn take(&mut self, answer: Answer) {
        let mut all = Vec::new();
        let mut conclude = |partitions: Vec<TopicPartition>, result: Result<(), Error>| {
            let next = || result.clone().map_or_else(Next::Fail, |()| Next::GoOn);
            all.extend(partitions.into_iter().map(|partition| (partition, next())));
        };
        match answer {
            Answer::Produced(results) => {
                for (partition, result) in results {
                    let next = self.produced(&partition, result);
                    all.push((partition, next));
                }
            }
            Answer::LookedUp(partitions, metadata) => {
                for partition in partitions {
                    let next = self.looked_up(&partition, metadata.as_ref());
                    all.push((partition, next));
                }
            }
            Answer::Identified(partitions, id) => conclude(partitions, id.map(|id| self.id = Some(id))),
            Answer::Joined(partitions, result) => {
                self.joined
                    .extend(partitions.iter().filter(|_| result.is_ok()).cloned());
                conclude(partitions, result);
            }
            Answer::Paused(partitions) => conclude(partitions, Ok(())),
        }
        let mut again = Vec::new();
        for (partition, next) in all {
            match next {
                Next::GoOn => self.release(&partition),
                Next::Retry(cause) => again.push((partition, cause)),
                Next::Fail(e) => self.fail(&partition, e),
            }
        }
        self.retry(again);
    }

    fn release(&mut self, partition: &TopicPartition) {
        let queue = self.queue(partition);
        queue.is_waiting = false;
        if queue.batches.is_empty() {
            queue.attempt = None;
        } else {
            self.ready.insert(partition.clone());
        }
    }

    fn produced(&mut self, partition: &TopicPartition, result: Result<Written, ApiError>) -> Next {
        let cause = match result {
            Ok(written) => return self.written(partition, written),
            Err(cause) => cause,
        };
        let splits = self.settings.splits;
        let renews_ids = self.settings.renews_ids();
        let queue = self.queue(partition);
        let meaning = meaning(&cause);
        let may_be_written = queue.may_be_written() || meaning == Meaning::Fatal { may_be_written: true };
        let may_be_taken = queue.is_inherited || queue.is_split_in_doubt;
        match meaning {
            Meaning::Retriable { may_be_written } => {
                queue.attempt().may_be_written |= may_be_written;
                Next::Retry(cause)
            }
            // Smaller batches find the record that is at fault, and spare the others.
            Meaning::TooLarge | Meaning::BadRecord => {
                if meaning == Meaning::TooLarge {
                    queue.too_large_bytes = queue.too_large_bytes.min(queue.batches[0].bytes.len());
                }
                if splits && queue.split_first(2) == Ok(true) {
                    return Next::GoOn;
                }

                let partition = partition.clone();
                // The next batch would reuse a sequence number that may be taken, and could be dropped as a duplicate.
                if may_be_written && !renews_ids {
                    return Next::Fail(Error::Refused {
                        partition,
                        cause,
                        may_be_written,
                    });
                }
                Next::Fail(Error::Record { partition, cause })
            }
            // The broker would have deduplicated this batch if it had stored it, so a retry under a new producer id is
            // safe (KIP-360). That does not hold if a different batch may have taken its sequence number.
            Meaning::Forgotten | Meaning::OutOfStep
                if renews_ids && (meaning == Meaning::Forgotten || !may_be_taken) =>
            {
                queue.attempt().stamped = None;
                self.forget_sequence(partition);
                Next::Retry(cause)
            }
            _ => {
                queue.attempt().may_be_written = may_be_written;
                Next::Fail(Error::Refused {
                    partition: partition.clone(),
                    cause,
                    may_be_written,
                })
            }
        }
    }

    fn written(&mut self, partition: &TopicPartition, mut written: Written) -> Next {
        let queue = self.queue(partition);
        let is_repeated = queue.may_be_written() || queue.is_inherited;
        let Some(batch) = queue.pop() else { return Next::GoOn };
        // For a batch that it already has, a broker names the newest timestamp, even if it has not replaced it.
        if is_repeated && let Ok(sent) = super::queue::parse(&batch.bytes) {
            written
                .log_append_time_ms
                .take_if(|ms| *ms == sent.header.max_timestamp);
        }
        let count = i32::try_from(batch.records.len()).unwrap_or(i32::MAX);
        if let Some(sequence) = &mut queue.sequence {
            sequence.number = increment_sequence(sequence.number, count);
        }
        queue.is_inherited = false;
        queue.is_split_in_doubt = false;
        let end_before = std::mem::replace(&mut queue.end_offset, written.offset.saturating_add(count.into()));
        // Before Kafka 4.1 and in transactions, nothing else hints that the topic was created again.
        if written.offset < end_before {
            self.destinations.forget(&partition.topic);
        }
        self.outcomes.push(Outcome {
            part: batch.part(partition),
            result: Ok(written),
        });
        Next::GoOn
    }

    fn looked_up(&mut self, partition: &TopicPartition, metadata: Result<&Metadata, &ApiError>) -> Next {
        let (name, missing) = (partition.topic.clone(), self.settings.missing_topics);
        let queue = self.queue(partition);
        let (patience, error) = match metadata.map(|metadata| metadata.topics.get(&name)) {
            Ok(Some(metadata::Answer::Exists(topic))) => {
                if partition.partition < topic.partitions() || is_other_topic(queue.topic_id, topic.id) {
                    queue.attempt().missing_since = None;
                    return Next::GoOn;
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
                let (topic, cause) = (name, cause.clone());
                return Next::Fail(Error::Lookup { topic, cause });
            }
        };
        match queue.attempt().missing_since.get_or_insert_with(Instant::now).elapsed() > patience {
            true => Next::Fail(error),
            false => Next::Retry(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.into()),
        }
    }

    /// Lets partitions look for their leaders again after a pause, unless their time is up.
    pub(super) fn retry(&mut self, failures: Vec<(TopicPartition, ApiError)>) {
        let (timeout, mut pausing, mut pause) = (self.settings.timeout, Vec::new(), Duration::MAX);
        let (mut slow, mut obstacle) = (Vec::new(), String::new());
        for (partition, cause) in failures {
            self.destinations.forget(&partition.topic);
            let queue = self.queue(&partition);
            let attempt = queue.attempt();
            if attempt.since.elapsed() >= timeout {
                self.fail(&partition.clone(), Error::TimedOut { partition, cause });
                continue;
            }
            if attempt.since.elapsed() >= SLOW_WRITE && !std::mem::replace(&mut attempt.is_logged, true) {
                slow.push(partition.clone());
                obstacle = waits::obstacle(&cause);
            }
            pause = pause.min(queue.backoff.next_pause(Some(&cause)));
            queue.attempt().obstacle = Some(cause);
            pausing.push(partition);
        }
        if !slow.is_empty() {
            let partitions = waits::list("partition", &slow);
            tracing::warn!("cannot write to {partitions}: {obstacle}; trying again");
        }
        if !pausing.is_empty() {
            self.tell_wait(&pausing);
            let call = tokio::time::sleep(pause).map(|()| Answer::Paused(pausing));
            self.calls.push(call.boxed());
        }
    }

    fn tell_wait(&mut self, partitions: &[TopicPartition]) {
        let observer = self.admin.observer().clone();
        let first = self.queue(&partitions[0]).attempt();
        let wait = first
            .wait
            .clone()
            .unwrap_or_else(|| Arc::new(waits::Wait::begin(&observer)));
        let sorted = || Vec::from_iter(BTreeSet::from_iter(partitions));
        wait.set(
            || waits::list("partition", &sorted()),
            || first.obstacle.as_ref().map(waits::obstacle).unwrap_or_default(),
        );
        for partition in partitions {
            self.queue(partition).attempt().wait = Some(wait.clone());
        }
    }

    /// The next batch of a partition then begins under a new id, so that no broker takes it for an earlier one.
    fn forget_sequence(&mut self, partition: &TopicPartition) {
        let queue = self.queue(partition);
        queue.is_inherited = false;
        queue.is_split_in_doubt = false;
        if queue.sequence.take().is_some() {
            self.id = None;
        }
    }

    /// Fails the first batch of a queue, and all others unless a record is at fault.
    pub(super) fn fail(&mut self, partition: &TopicPartition, error: Error) {
        let (backoff, is_recreated) = (self.admin.backoff(), matches!(error, Error::TopicRecreated(_)));

        // Under a new producer id, the broker could not reject the other parts of a batch that it already has.
        let queue = self.queue(partition);
        let keeps_sequence = error.is_about_the_record() && queue.has_more_parts_in_doubt();
        let may_be_taken = queue.may_be_written() && !keeps_sequence;

        if self.settings.renews_ids() && (is_recreated || may_be_taken) {
            self.forget_sequence(partition);
        }
        let queue = self.queue(partition);
        let count = if error.is_about_the_record() {
            1
        } else {
            queue.batches.len()
        };
        let failed = Vec::from_iter(std::iter::from_fn(|| queue.pop()).take(count));
        if is_recreated {
            *queue = Queue::new(backoff);
            self.joined.remove(partition);
        }
        self.outcomes.extend(failed.iter().map(|batch| Outcome {
            part: batch.part(partition),
            result: Err(error.clone()),
        }));
        self.release(partition);
    }

    /// Gives up all batches, also those that are under way.
    pub(super) fn time_out(&mut self) {
        self.calls.clear();
        self.ready.clear();
        let busy = self
            .queues
            .iter()
            .filter(|(_, queue)| queue.is_waiting || !queue.batches.is_empty());
        for partition in Vec::from_iter(busy.map(|(partition, _)| partition.clone())) {
            let attempt = self.queue(&partition).attempt();
            attempt.may_be_written |= attempt.stamped.is_some();
            let cause = attempt
                .obstacle
                .take()
                .unwrap_or_else(|| ErrorCode::REQUEST_TIMED_OUT.into());
            self.fail(&partition.clone(), Error::TimedOut { partition, cause });
        }
    }
}
