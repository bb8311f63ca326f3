//! Queues many records in one call. librdkafka then looks up the topic, takes its lock and reads the clock only once.
//!
//! The records are split into *runs* that are partitioned in the same way: all to the caller's partition, all by their
//! keys, or all to one partition that the partitioner chooses.

use std::cell::OnceCell;
use std::time::{Duration, Instant};

use rdkafka::error::KafkaError;
use rdkafka::producer::Producer as _;
use rdkafka::types::RDKafkaRespErr::{RD_KAFKA_RESP_ERR__QUEUE_FULL, RD_KAFKA_RESP_ERR_NO_ERROR};
use rdkafka_sys::{RD_KAFKA_MSG_F_COPY, rd_kafka_message_t};

use super::{Failure, KeyAndValue, OutgoingRecord, Producer, Tag, to_api_error};
use crate::error::ApiError;
use crate::librdkafka::partitioner::partition_of;
use crate::librdkafka::record_size;
use crate::librdkafka::topic::{self, ANY_PARTITION, NativeTopic};

/// After the caller wants to stop, records that are already sorted by partition may wait this long for buffer space.
const STOP_GRACE_PERIOD: Duration = Duration::from_secs(1);

/// Queues messages for one topic. Each method returns how many of the last messages it has not queued, because the
/// caller wants to stop.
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
        should_stop: &dyn Fn() -> bool,
    ) -> usize {
        self.send_lines(name, partition, records, &[], should_stop)
    }

    /// Like [`Producer::send_all`], with the line numbers that [`Producer::take_failures`] reports for the records.
    #[doc(hidden)]
    pub fn send_lines(
        &self,
        name: &str,
        partition: Option<i32>,
        records: &[KeyAndValue<'_>],
        lines: &[u64],
        should_stop: &dyn Fn() -> bool,
    ) -> usize {
        let line = |index: usize| lines.get(index).copied().unwrap_or(0);
        let message_at = |index: usize| {
            let (key, value) = records[index];
            let tag = Tag {
                line: line(index),
                header_bytes: 0,
            };
            topic::message(key, value, tag.pack())
        };

        let topic_queue = match NativeTopic::new(self.inner.client(), name) {
            Ok(topic) => TopicQueue {
                producer: self,
                name,
                topic,
            },
            Err(e) => {
                for index in 0..records.len() {
                    self.fail(name, &message_at(index), e.clone());
                }
                return records.len();
            }
        };

        let rules = self.rules();
        let may_go_anywhere =
            |(key, _): &KeyAndValue<'_>| partition.is_none() && rules.partitioner.may_use_any_partition(*key);
        let mut run = Vec::new();
        let mut done = 0;

        while done < records.len() && !should_stop() {
            // While the topic's size limit is unknown, `in_order` sends records in rounds of one batch for each
            // partition. A round has to count each record, so records are sent one by one until the rounds end.
            if self.is_in_rounds() {
                let (key, value) = records[done];
                let record = OutgoingRecord {
                    topic: name,
                    partition,
                    key,
                    value,
                    ..OutgoingRecord::default()
                };
                self.send_line(record, record.headers, line(done));
                done += 1;
                continue;
            }

            // The records of batches that were too large must go out before any newer records.
            self.resend_refused();

            // A run that may go anywhere gets a single partition. It is limited to a quarter of a batch, and to the
            // bytes after which the partitioner would switch to another partition.
            let run_goes_anywhere = may_go_anywhere(&records[done]);
            let mut room = if run_goes_anywhere {
                (rules.batch_size.bytes() / 4).min(rules.partitioner.sticky_bytes())
            } else {
                usize::MAX
            };

            run.clear();
            for record in records[done..]
                .iter()
                .take_while(|record| may_go_anywhere(record) == run_goes_anywhere)
            {
                let message = message_at(done);
                let size = size_upper_bound(record);
                match rules.limits.error(size) {
                    // This record is too large, but it fails only once the run before it is queued. Otherwise a stop
                    // could leave unqueued records before a failed one, and `done` can only count a prefix.
                    Some(_) if !run.is_empty() => break,
                    Some(e) => self.fail(name, &message, e),
                    None => run.push(message),
                }

                done += 1;
                room = room.saturating_sub(size);
                if room == 0 {
                    break;
                }
            }

            let not_queued = match partition {
                Some(partition) => topic_queue.queue(partition, &mut run, should_stop),
                None if run_goes_anywhere => topic_queue.queue_anywhere(&mut run, should_stop),
                None => topic_queue.queue_by_key(&mut run, should_stop),
            };
            done -= not_queued;
        }
        done
    }

    fn fail(&self, topic: &str, message: &rd_kafka_message_t, error: ApiError) {
        // `_private` is librdkafka's opaque pointer, in which `topic::message` has stored the tag.
        let line = Tag::unpack(message._private.addr()).line;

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

impl TopicQueue<'_> {
    /// Lets the partitioner choose a partition for the first message, and sends the others to the same partition.
    fn queue_anywhere(&self, messages: &mut [rd_kafka_message_t], should_stop: &dyn Fn() -> bool) -> usize {
        let partitioner = &self.producer.rules().partitioner;
        let client = self.producer.inner.client();
        let bytes =
            |messages: &[rd_kafka_message_t]| messages.iter().map(|message| message.key_len + message.len).sum();
        let Some((first, rest)) = messages.split_at_mut_checked(1) else {
            return 0;
        };

        // `announce` tells the partitioner the first message's size, and `place` returns the partition for the others.
        partitioner.announce(client, self.name, 1, bytes(first));
        if self.queue(ANY_PARTITION, first, should_stop) > 0 {
            return 1 + rest.len();
        }

        let partition = partitioner.place(client, self.name, rest.len(), bytes(rest));
        self.queue(partition, rest, should_stop)
    }

    /// Partitions the messages by key, and queues them one partition at a time. The messages of a partition then lie
    /// side by side in memory, which saves librdkafka a cache miss each time it walks over one.
    fn queue_by_key(&self, messages: &mut [rd_kafka_message_t], should_stop: &dyn Fn() -> bool) -> usize {
        let Some((first, rest)) = messages.split_at_mut_checked(1) else {
            return 0;
        };

        // The first message goes through the partitioner, which learns the current partition count from librdkafka.
        if self.queue(ANY_PARTITION, first, should_stop) > 0 {
            return 1 + rest.len();
        }
        let Some(count) = self.producer.rules().partitioner.partition_count(self.name) else {
            return self.queue(ANY_PARTITION, rest, should_stop);
        };

        for message in rest.iter_mut() {
            // SAFETY: the message points to the key of a record of `send_all`, which is not null.
            let key = unsafe { std::slice::from_raw_parts(message.key.cast(), message.key_len) };
            message.partition = partition_of(key, count);
        }
        rest.sort_by_key(|message| message.partition);

        // After sorting, the unqueued messages are no longer the last of the input, so they cannot be handed back. If
        // the caller wants to stop, they get a grace period, and are then reported as failed.
        let stop_requested_at = OnceCell::new();
        let gives_up = || should_stop() && stop_requested_at.get_or_init(Instant::now).elapsed() > STOP_GRACE_PERIOD;
        for group in rest.chunk_by_mut(|a, b| a.partition == b.partition) {
            let left = self.queue(group[0].partition, group, &gives_up);
            for message in &group[group.len() - left..] {
                let error = ApiError::kafka("The producer was stopped while its buffer was full");
                self.producer.fail(self.name, message, error);
            }
        }
        0
    }

    /// Queues messages for one partition, and blocks while the buffer is full.
    fn queue(&self, partition: i32, mut messages: &mut [rd_kafka_message_t], should_stop: &dyn Fn() -> bool) -> usize {
        let producer = self.producer;
        let mut full_since = None;
        // SAFETY: the messages point into the records of `send_all`, and are copied.
        while !messages.is_empty() && !unsafe { self.topic.produce(partition, RD_KAFKA_MSG_F_COPY, messages) } {
            // Once the buffer is full, librdkafka takes none of the later messages either, so the order stays.
            let full_at = messages
                .iter()
                .position(|message| message.err == RD_KAFKA_RESP_ERR__QUEUE_FULL);
            let (attempted, rest) = messages.split_at_mut(full_at.unwrap_or(messages.len()));
            for message in attempted.iter() {
                if message.err != RD_KAFKA_RESP_ERR_NO_ERROR {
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
