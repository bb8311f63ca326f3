//! Queues many records in one call. librdkafka then looks up the topic, takes its lock and reads the clock only once.
//!
//! [`Producer::send_all`] splits its records into *runs*: consecutive records with the same [`Placement`]. For
//! example, three records with keys and then two without are two runs. A [`TopicQueue`] hands each run to librdkafka as
//! *messages*, which are librdkafka's C structs that point to a record's key and value.
//!
//! The caller may stop at any time. The records that have been queued or have failed by then are always a prefix of the
//! input, so a single number tells the caller where to resume.

use std::cell::OnceCell;
use std::time::{Duration, Instant};

use rdkafka::error::KafkaError;
use rdkafka::producer::Producer as _;
use rdkafka::types::RDKafkaRespErr::{
    RD_KAFKA_RESP_ERR__FATAL, RD_KAFKA_RESP_ERR__QUEUE_FULL, RD_KAFKA_RESP_ERR_NO_ERROR,
};
use rdkafka_sys::{RD_KAFKA_MSG_F_COPY, rd_kafka_message_t};

use super::{Failure, KeyAndValue, OutgoingRecord, Producer, to_api_error};
use crate::error::ApiError;
use crate::librdkafka::partitioner::Partitioner;
use crate::librdkafka::record_size;
use crate::librdkafka::topic::{self, ANY_PARTITION, NativeTopic};

/// After the caller wants to stop, records that are already sorted by partition may wait this long for buffer space.
const STOP_GRACE_PERIOD: Duration = Duration::from_secs(1);

/// How a record gets its partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Placement {
    /// The caller has named the partition.
    Given(i32),
    /// The hash of the key decides.
    ByKey,
    /// The partitioner may choose any partition, and the whole run goes there.
    Anywhere,
}

/// The arguments of one call of [`Producer::send_all`].
struct Input<'a> {
    topic: &'a str,
    partition: Option<i32>,
    records: &'a [KeyAndValue<'a>],
    /// The line number of each record.
    lines: &'a [u64],
}

impl Input<'_> {
    fn message(&self, index: usize) -> rd_kafka_message_t {
        let (key, value) = self.records[index];

        topic::message(key, value, self.lines[index] as usize)
    }

    fn placement(&self, index: usize, partitioner: &Partitioner) -> Placement {
        let (key, _) = self.records[index];

        match self.partition {
            Some(partition) => Placement::Given(partition),
            None if partitioner.may_use_any_partition(key) => Placement::Anywhere,
            None => Placement::ByKey,
        }
    }
}

/// Queues messages for one topic. A method that returns a number returns how many of the last messages it has not
/// queued, because the caller wants to stop. So 0 means that every message is queued or has failed.
struct TopicQueue<'a> {
    producer: &'a Producer,
    name: &'a str,
    topic: NativeTopic,
}

impl Producer {
    /// Like [`Producer::send`] for each record of the topic `name`, but keeps the order only within each partition.
    /// Stops early once `should_stop` returns true. Returns how many records were queued or have failed.
    pub fn send_all(
        &self,
        name: &str,
        partition: Option<i32>,
        records: &[KeyAndValue<'_>],
        lines: &[u64],
        should_stop: &dyn Fn() -> bool,
    ) -> usize {
        let input = Input {
            topic: name,
            partition,
            records,
            lines,
        };

        let Some(handover) = &self.reports.handover else {
            return self.queue_all(&input, should_stop);
        };

        handover.ages.add(lines);
        let done = self.queue_all(&input, &|| should_stop() || self.has_stopped());
        handover.ages.remove_unsent(&lines[done..]);

        done
    }

    fn queue_all(&self, input: &Input<'_>, should_stop: &dyn Fn() -> bool) -> usize {
        let Input {
            topic: name, records, ..
        } = *input;

        let topic_queue = match NativeTopic::new(self.inner.client(), name) {
            Ok(topic) => TopicQueue {
                producer: self,
                name,
                topic,
            },
            Err(e) => {
                for index in 0..records.len() {
                    self.fail(name, &input.message(index), e.clone());
                }
                return records.len();
            }
        };

        let mut run = Vec::new();
        let mut done = 0;
        while done < records.len() && !should_stop() {
            let placement = input.placement(done, &self.rules().partitioner);
            let run_end = self.collect_run(input, done, placement, &mut run);
            let not_queued = match placement {
                Placement::Given(partition) => topic_queue.queue(partition, &mut run, should_stop),
                Placement::ByKey => topic_queue.queue_by_key(&mut run, should_stop),
                Placement::Anywhere => topic_queue.queue_anywhere(&mut run, should_stop),
            };
            done = run_end - not_queued;
        }
        done
    }

    /// Fills `run` with the messages of the run that begins at the index `start`. Returns the index after its end.
    /// Records that are too large are reported as failed here, once they are at the start of a run.
    fn collect_run(
        &self,
        input: &Input<'_>,
        start: usize,
        placement: Placement,
        run: &mut Vec<rd_kafka_message_t>,
    ) -> usize {
        let rules = self.rules();

        // A run that may go anywhere gets a single partition. It is limited to a quarter of a batch, and to the bytes
        // after which the partitioner would switch to another partition.
        let mut bytes_left = match placement {
            Placement::Anywhere => (self.batch_bytes / 4).min(rules.partitioner.sticky_bytes()),
            Placement::Given(_) | Placement::ByKey => usize::MAX,
        };

        run.clear();
        let mut index = start;
        while index < input.records.len() && input.placement(index, &rules.partitioner) == placement {
            let message = input.message(index);
            let size = size_upper_bound(&input.records[index]);

            match rules.limits.error(size) {
                None => run.push(message),
                Some(too_large) if run.is_empty() => self.fail(input.topic, &message, too_large),
                // This record is too large, but it must fail only once the messages before it are queued. Otherwise a
                // stop could leave unqueued records before a failed one. So it starts the next run.
                Some(_) => break,
            }

            index += 1;
            bytes_left = bytes_left.saturating_sub(size);
            if bytes_left == 0 {
                break;
            }
        }
        index
    }

    /// Reports that a message could not be queued.
    fn fail(&self, topic: &str, message: &rd_kafka_message_t, error: ApiError) {
        // `_private` is librdkafka's opaque pointer, in which `topic::message` has stored the line number.
        let line = message._private.addr() as u64;

        let mut failure = Failure::not_written(topic, (None, None), line, error);
        failure.record.key_len = (!message.key.is_null()).then_some(message.key_len);
        failure.record.value_len = (!message.payload.is_null()).then_some(message.len);
        self.reports.push_failure(failure);
    }
}

fn size_upper_bound(&(key, value): &KeyAndValue<'_>) -> usize {
    record_size::upper_bound(&OutgoingRecord {
        key,
        value,
        ..OutgoingRecord::default()
    })
}

fn total_bytes(messages: &[rd_kafka_message_t]) -> usize {
    messages.iter().map(|message| message.key_len + message.len).sum()
}

impl TopicQueue<'_> {
    /// Lets the partitioner choose a partition for the first message, and sends the others to the same partition.
    fn queue_anywhere(&self, messages: &mut [rd_kafka_message_t], should_stop: &dyn Fn() -> bool) -> usize {
        let partitioner = &self.producer.rules().partitioner;
        let client = self.producer.inner.client();
        let Some((first, rest)) = messages.split_at_mut_checked(1) else {
            return 0;
        };

        // The partitioner switches partitions when a batch is full, so it has to be told the sizes of the messages.
        partitioner.announce(client, self.name, 1, total_bytes(first));
        let not_queued = self.queue(ANY_PARTITION, first, should_stop);
        if not_queued > 0 {
            return 1 + rest.len();
        }

        let partition = partitioner.partition_for_rest(client, self.name, rest.len(), total_bytes(rest));
        self.queue(partition, rest, should_stop)
    }

    /// Partitions the messages by key, and queues them one partition at a time. The messages of a partition then lie
    /// side by side in memory, which saves librdkafka a cache miss each time it walks over one.
    fn queue_by_key(&self, messages: &mut [rd_kafka_message_t], should_stop: &dyn Fn() -> bool) -> usize {
        let Some((first, rest)) = messages.split_at_mut_checked(1) else {
            return 0;
        };

        // The first message goes through the partitioner, which learns the current partition count from librdkafka.
        let not_queued = self.queue(ANY_PARTITION, first, should_stop);
        if not_queued > 0 {
            return 1 + rest.len();
        }
        let partitioner = &self.producer.rules().partitioner;
        let Some(count) = partitioner.partition_count(self.name) else {
            return self.queue(ANY_PARTITION, rest, should_stop);
        };

        for message in rest.iter_mut() {
            let has_key = !message.key.is_null();
            // SAFETY: the message points to the key of a record of `send_all`.
            let key = has_key.then(|| unsafe { std::slice::from_raw_parts(message.key.cast(), message.key_len) });
            message.partition = partitioner.partition_by_key(key, count).unwrap_or(ANY_PARTITION);
        }
        rest.sort_by_key(|message| message.partition);

        self.queue_sorted(rest, should_stop);
        0
    }

    /// Queues or fails all messages, which are sorted by partition.
    fn queue_sorted(&self, messages: &mut [rd_kafka_message_t], should_stop: &dyn Fn() -> bool) {
        // After sorting, the unqueued messages are no longer the last of the input, so they cannot be handed back. If
        // the caller wants to stop, they get a grace period, and are then reported as failed.
        let stop_requested_at = OnceCell::new();
        let is_grace_period_over =
            || should_stop() && stop_requested_at.get_or_init(Instant::now).elapsed() > STOP_GRACE_PERIOD;
        let gives_up = || self.producer.has_stopped() || is_grace_period_over();

        for same_partition in messages.chunk_by_mut(|a, b| a.partition == b.partition) {
            let partition = same_partition[0].partition;
            let not_queued = self.queue(partition, same_partition, &gives_up);

            let first_not_queued = same_partition.len() - not_queued;
            for message in &same_partition[first_not_queued..] {
                if self.producer.has_stopped() {
                    self.return_refused(partition, message);
                } else {
                    let error = ApiError::kafka("The producer was stopped while its buffer was full");
                    self.producer.fail(self.name, message, error);
                }
            }
        }
    }

    fn return_refused(&self, partition: i32, message: &rd_kafka_message_t) {
        let bytes = |start: *mut std::ffi::c_void, len: usize| {
            // SAFETY: the message points to the key and the value of a record of `send_all`.
            (!start.is_null()).then(|| unsafe { std::slice::from_raw_parts(start.cast::<u8>(), len) })
        };
        let record = OutgoingRecord {
            topic: self.name,
            partition: Some(partition),
            key: bytes(message.key, message.key_len),
            value: bytes(message.payload, message.len),
            ..OutgoingRecord::default()
        };

        self.producer
            .return_refused(&record, None, message._private.addr() as u64);
    }

    /// Queues messages for one partition, and blocks while the buffer is full.
    fn queue(&self, partition: i32, mut messages: &mut [rd_kafka_message_t], should_stop: &dyn Fn() -> bool) -> usize {
        let producer = self.producer;
        let mut full_since = None;

        while !messages.is_empty() {
            // SAFETY: the messages point into the records of `send_all`, and are copied.
            let all_queued = unsafe { self.topic.produce(partition, RD_KAFKA_MSG_F_COPY, messages) };
            if all_queued {
                break;
            }

            // Once the buffer is full, librdkafka takes none of the later messages either, so the order stays.
            let full_at = messages
                .iter()
                .position(|message| message.err == RD_KAFKA_RESP_ERR__QUEUE_FULL);
            let (attempted, rest) = messages.split_at_mut(full_at.unwrap_or(messages.len()));
            for message in attempted.iter() {
                if message.err == RD_KAFKA_RESP_ERR__FATAL && producer.has_fatal_error() {
                    self.return_refused(partition, message);
                } else if message.err != RD_KAFKA_RESP_ERR_NO_ERROR {
                    let error = to_api_error(&KafkaError::MessageProduction(message.err.into()));
                    producer.fail(self.name, message, error);
                }
            }

            messages = rest;
            if messages.is_empty() || should_stop() {
                return messages.len();
            }

            // `max.block.ms` applies to each record, so any progress restarts the clock.
            if !attempted.is_empty() {
                full_since = None;
            }
            let since = *full_since.get_or_insert_with(Instant::now);
            let size = record_size::of_value(messages[0].len);
            if let Err(e) = producer.rules().wait_for_room(producer.inner.client(), since, size) {
                producer.fail(self.name, &messages[0], e);
                messages = &mut messages[1..];
                full_since = None;
            }
        }
        0
    }
}
