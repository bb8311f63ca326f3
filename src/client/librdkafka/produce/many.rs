//! Sends many records at a time. librdkafka then finds their topic, takes its lock and reads the clock once for all.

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

/// How long records that are sorted by partition may still wait for room once the caller wants to stop.
const LAST_WAIT: Duration = Duration::from_secs(1);

/// The records of one call to [`Producer::send_all`].
struct Many<'a> {
    producer: &'a Producer,
    name: &'a str,
    topic: NativeTopic,
}

impl Producer {
    /// Like [`Producer::send`] for each record, but keeps the order only within each partition. Stops early once
    /// `is_over` says so. Returns how many records were queued or have failed.
    pub fn send_all(
        &self,
        name: &str,
        partition: Option<i32>,
        records: &[KeyAndValue<'_>],
        is_over: &dyn Fn() -> bool,
    ) -> usize {
        self.send_lines(name, partition, records, &[], is_over)
    }

    /// Like [`Producer::send_all`], with the numbers by which [`Producer::take_failures`] names the records.
    #[doc(hidden)]
    pub fn send_lines(
        &self,
        name: &str,
        partition: Option<i32>,
        records: &[KeyAndValue<'_>],
        lines: &[u64],
        is_over: &dyn Fn() -> bool,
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

        let record = |&(key, value): &KeyAndValue<'_>| {
            record_size::upper_bound(&OutgoingRecord {
                key,
                value,
                ..OutgoingRecord::default()
            })
        };
        let many = match NativeTopic::new(self.inner.client(), name) {
            Ok(topic) => Many {
                producer: self,
                name,
                topic,
            },
            Err(e) => {
                (0..records.len()).for_each(|index| self.fail(name, &message_at(index), e.clone()));
                return records.len();
            }
        };
        let sending = self.sending();
        let is_free = |(key, _): &KeyAndValue<'_>| partition.is_none() && sending.partitioner.chooses(*key);
        let (mut run, mut done) = (Vec::new(), 0);
        while done < records.len() && !is_over() {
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
            self.resend_refused();
            // Records that may go anywhere stay together, but only while they can share a batch.
            let first_is_free = is_free(&records[done]);
            let mut room = if first_is_free {
                (sending.batch_size.bytes() / 4).min(sending.partitioner.stay_bytes())
            } else {
                usize::MAX
            };
            run.clear();
            for next in records[done..].iter().take_while(|next| is_free(next) == first_is_free) {
                let message = message_at(done);
                let size = record(next);
                match sending.limits.error(size) {
                    Some(e) => self.fail(name, &message, e),
                    None => run.push(message),
                }
                done += 1;
                room = room.saturating_sub(size);
                if room == 0 {
                    break;
                }
            }
            done -= match partition {
                Some(partition) => many.queue(partition, &mut run, is_over),
                None if first_is_free => many.queue_anywhere(&mut run, is_over),
                None => many.queue_by_key(&mut run, is_over),
            };
        }
        done
    }

    fn fail(&self, topic: &str, message: &rd_kafka_message_t, error: ApiError) {
        let line = Tag::unpack(message._private.addr()).line;

        let mut failure = Failure::not_written(topic, (None, None), line, error);
        failure.record.key_len = (!message.key.is_null()).then_some(message.key_len);
        failure.record.value_len = (!message.payload.is_null()).then_some(message.len);
        self.reports.push(failure);
    }
}

impl Many<'_> {
    /// The partitioner chooses for the first message, and the others follow it.
    fn queue_anywhere(&self, messages: &mut [rd_kafka_message_t], is_over: &dyn Fn() -> bool) -> usize {
        let (partitioner, client) = (&self.producer.sending().partitioner, self.producer.inner.client());
        let bytes = |messages: &[rd_kafka_message_t]| messages.iter().map(|m| m.key_len + m.len).sum();
        let Some((first, rest)) = messages.split_at_mut_checked(1) else {
            return 0;
        };
        partitioner.announce(client, self.name, 1, bytes(first));
        if self.queue(ANY_PARTITION, first, is_over) > 0 {
            return 1 + rest.len();
        }
        let partition = partitioner.place(client, self.name, rest.len(), bytes(rest));
        self.queue(partition, rest, is_over)
    }

    /// Queues the messages of one partition after the other. They then lie side by side in memory, which saves librdkafka
    /// a cache miss each time it walks over one.
    fn queue_by_key(&self, messages: &mut [rd_kafka_message_t], is_over: &dyn Fn() -> bool) -> usize {
        let Some((first, rest)) = messages.split_at_mut_checked(1) else {
            return 0;
        };
        // librdkafka tells the partitioner how many partitions there are now.
        if self.queue(ANY_PARTITION, first, is_over) > 0 {
            return 1 + rest.len();
        }
        let Some(count) = self.producer.sending().partitioner.partition_count(self.name) else {
            return self.queue(ANY_PARTITION, rest, is_over);
        };
        for message in rest.iter_mut() {
            // SAFETY: it points to the key of a record of `send_all`, which is not null.
            let key = unsafe { std::slice::from_raw_parts(message.key.cast(), message.key_len) };
            message.partition = partition_of(key, count);
        }
        rest.sort_by_key(|message| message.partition);
        // To stop between two partitions would leave gaps in what was sent.
        let over_since = OnceCell::new();
        let gives_up = || is_over() && over_since.get_or_init(Instant::now).elapsed() > LAST_WAIT;
        for group in rest.chunk_by_mut(|a, b| a.partition == b.partition) {
            let left = self.queue(group[0].partition, group, &gives_up);
            for message in &group[group.len() - left..] {
                let error = ApiError::kafka("The producer was stopped while its buffer was full");
                self.producer.fail(self.name, message, error);
            }
        }
        0
    }

    /// Blocks while the buffer is full. Returns how many messages are left because of `is_over`.
    fn queue(&self, partition: i32, mut messages: &mut [rd_kafka_message_t], is_over: &dyn Fn() -> bool) -> usize {
        let producer = self.producer;
        let mut full_since = None;
        // SAFETY: the messages point into the records of `send_all`, and are copied.
        while !messages.is_empty() && !unsafe { self.topic.produce(partition, RD_KAFKA_MSG_F_COPY, messages) } {
            // Once the buffer is full, librdkafka takes none of the later messages either, so the order stays.
            let full_at = messages.iter().position(|m| m.err == RD_KAFKA_RESP_ERR__QUEUE_FULL);
            let (answered, rest) = messages.split_at_mut(full_at.unwrap_or(messages.len()));
            for refused in answered.iter().filter(|m| m.err != RD_KAFKA_RESP_ERR_NO_ERROR) {
                producer.fail(
                    self.name,
                    refused,
                    to_api_error(&KafkaError::MessageProduction(refused.err.into())),
                );
            }
            messages = rest;
            if messages.is_empty() || is_over() {
                return messages.len();
            }
            if !answered.is_empty() {
                full_since = None;
            }
            let (since, size) = (
                *full_since.get_or_insert_with(Instant::now),
                record_size::of_value(messages[0].len),
            );
            if let Err(e) = producer.sending().wait_for_room(producer.inner.client(), since, size) {
                producer.fail(self.name, &messages[0], e);
                (messages, full_since) = (&mut messages[1..], None);
            }
        }
        0
    }
}
