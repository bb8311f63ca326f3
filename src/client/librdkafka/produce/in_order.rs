//! Keeps records in order when their batches may be too large for the topic.
//!
//! When a broker refuses a batch, librdkafka continues with the next one, so records that are sent again would arrive
//! out of order. While the topic's size limit is unknown, records are therefore sent in *rounds*:
//!
//! - A round pauses its partitions in librdkafka, and queues at most one batch for each.
//! - It then resumes them, and waits for all responses.
//! - If a batch was too large, its records are sent again before any others, in batches of half the size.
//! - Once a full round is accepted, its largest batch becomes the new `batch.size`, and the rounds end.
//!
//! For example, with a `batch.size` of 1 MB and a topic that accepts 300 kB, the broker refuses the batches of about
//! 1 MB and 500 kB, and accepts those of about 250 kB. After a full round of that size, records flow without pauses.

use std::collections::{HashMap, VecDeque};
use std::time::{Duration, Instant};

use rdkafka::TopicPartitionList;
use rdkafka::message::{Message, OwnedMessage};
use rdkafka::producer::{BaseRecord, Producer as _};

use super::reports::{RecordToResend, Tag};
use super::{Destination, OutgoingRecord, Producer, flush, queue};
use crate::librdkafka::partitioner::METADATA_TIMEOUT;
use crate::librdkafka::record_size;
use crate::producer::record::KAFKAS_BATCH_BYTES;

/// Roughly the bytes that a record takes in a batch besides its key, value and headers.
const RECORD_OVERHEAD: usize = 12;
/// How long a round waits for its responses. A partition without a leader must not delay the others for long.
const ROUND_TIMEOUT: Duration = Duration::from_secs(5);

/// An amount of records, by their number and their size.
#[derive(Clone, Copy, Debug, Default)]
struct Amount {
    records: usize,
    bytes: usize,
}

impl Amount {
    fn add_record(&mut self, bytes: usize) {
        self.records += 1;
        self.bytes += bytes;
    }

    fn reaches_half_of(self, limit: Self) -> bool {
        self.records >= limit.records / 2 || self.bytes >= limit.bytes / 2
    }
}

/// Counts the records that are queued in librdkafka's paused partitions.
#[derive(Debug, Default)]
pub(super) struct Round {
    topic: String,
    /// How many partitions the topic has. It is 0 in a round that resends records, because each has its partition.
    partition_count: i32,
    /// What is queued for each partition. The key `None` counts the records whose partition is not known yet.
    queued: HashMap<Option<i32>, Amount>,
    total: Amount,
}

/// How much a round may hold.
struct RoundLimits {
    batch_bytes: usize,
    batch_records: usize,
    /// Half of librdkafka's buffer, because a full buffer cannot drain while the partitions are paused.
    total: Amount,
}

impl Round {
    /// The largest batch that a record for `partition` could join. Records without a partition could end up in any
    /// batch.
    fn largest_batch(&self, partition: Option<i32>) -> Amount {
        if partition.is_none() {
            return self.total;
        }

        let unassigned = self.queued.get(&None).copied().unwrap_or_default();
        let assigned = self.queued.get(&partition).copied().unwrap_or_default();
        Amount {
            records: unassigned.records + assigned.records,
            bytes: unassigned.bytes + assigned.bytes,
        }
    }

    fn has_room(&self, limits: &RoundLimits, partition: Option<i32>, bytes: usize) -> bool {
        let batch = self.largest_batch(partition);
        let fits_batch = batch.records + 1 < limits.batch_records && batch.bytes + bytes <= limits.batch_bytes;
        let fits_buffer = self.total.records < limits.total.records && self.total.bytes + bytes <= limits.total.bytes;

        // An empty round takes any record, because a record beyond the limits could otherwise never be sent.
        self.total.records == 0 || (fits_batch && fits_buffer)
    }

    /// Whether the round has reached half of a limit. Its batches are then large enough to serve as the new
    /// `batch.size`.
    fn is_full(&self, limits: &RoundLimits) -> bool {
        let batch_limit = Amount {
            records: limits.batch_records,
            bytes: limits.batch_bytes,
        };
        let has_full_batch = self.queued.values().any(|batch| batch.reaches_half_of(batch_limit));

        has_full_batch || self.total.reaches_half_of(limits.total)
    }

    /// Lists the partitions for these keys of `queued`. `None` stands for all partitions.
    fn partition_list(&self, keys: impl IntoIterator<Item = Option<i32>>) -> TopicPartitionList {
        let mut list = TopicPartitionList::new();
        for key in keys {
            let partitions = match key {
                Some(partition) => partition..partition.saturating_add(1),
                None => 0..self.partition_count,
            };
            for partition in partitions {
                list.add_partition(&self.topic, partition);
            }
        }
        list
    }
}

impl Producer {
    /// Like [`Producer::fit_batches`], and also keeps the order if the limit is unknown. The caller then has to call
    /// [`Producer::send_held`] before it waits for more records.
    #[doc(hidden)]
    pub fn keep_order(&self, topic: &str, destination: Destination) {
        self.fit_batches(destination);
        if destination.max_batch_bytes.is_some() {
            // The limit is known, so the batches fit it and no rounds are needed.
            return;
        }

        // librdkafka can only pause the partitions that it knows, so it has to fetch their metadata first.
        let rules = self.rules();
        let client = self.inner.client();
        if rules.can_resend() && client.fetch_metadata(Some(topic), METADATA_TIMEOUT).is_ok() {
            *self.round.lock() = Some(Round {
                topic: topic.to_owned(),
                partition_count: i32::try_from(destination.partitions()).unwrap_or(i32::MAX).max(1),
                ..Round::default()
            });
        } else {
            // Rounds are not possible, so batches get Kafka's default size, which nearly every topic accepts.
            rules.batch_size.lower_to(client, KAFKAS_BATCH_BYTES);
        }
    }

    /// Sends the records that wait for their round to be full.
    #[doc(hidden)]
    pub fn send_held(&self) {
        let mut current = self.round.lock();
        let Some(round) = current.as_mut() else { return };
        if round.total.records == 0 {
            return;
        }

        let needs_more_rounds = self.send_round(round);
        if !needs_more_rounds {
            *current = None;
        }
    }

    pub(super) fn is_in_rounds(&self) -> bool {
        self.round.lock().is_some()
    }

    /// Counts a record in the current round, if there is one. Sends the round first if the record does not fit. Must be
    /// called before librdkafka gets the record.
    pub(super) fn add_to_round(&self, record: &OutgoingRecord<'_>, header_bytes: usize) {
        let mut current = self.round.lock();
        let Some(round) = current.as_mut() else { return };

        let partition = self.predict_partition(record, round.partition_count);
        let bytes = RECORD_OVERHEAD + key_and_value_bytes(record.key, record.value) + header_bytes;

        if !round.has_room(&self.round_limits(), partition, bytes) {
            let needs_more_rounds = self.send_round(round);
            if !needs_more_rounds {
                *current = None;
                return;
            }
        }
        self.pause_and_count(round, partition, bytes);
    }

    /// The partition that librdkafka will put a record into, or `None` if the partitioner is free to choose any.
    fn predict_partition(&self, record: &OutgoingRecord<'_>, partition_count: i32) -> Option<i32> {
        if record.partition.is_some() {
            return record.partition;
        }

        self.rules().partitioner.partition_by_key(record.key, partition_count)
    }

    fn round_limits(&self) -> RoundLimits {
        let rules = self.rules();
        let buffer_bytes = rules.limits.buffer_memory() / 2;
        // librdkafka also ends a batch at `max.request.size`. It reserves the largest possible overhead for each
        // record, so a round keeps a margin of a sixteenth plus 128 bytes to be sure that it stays one batch.
        let batch_bytes = rules.batch_size.bytes().min(rules.limits.max_request_size());
        RoundLimits {
            batch_records: self.batch_records,
            batch_bytes: (batch_bytes - batch_bytes / 16).saturating_sub(128),
            total: Amount {
                records: self.buffer_records / 2,
                bytes: buffer_bytes,
            },
        }
    }

    /// Counts a record in the round, and pauses its partition if it is the first record for it.
    fn pause_and_count(&self, round: &mut Round, partition: Option<i32>, bytes: usize) {
        if !round.queued.contains_key(&partition) {
            let list = round.partition_list([partition]);
            // SAFETY: the client and the list are alive. The call only writes the result for each partition.
            unsafe { rdkafka_sys::rd_kafka_pause_partitions(self.inner.client().native_ptr(), list.ptr()) };
        }

        round.queued.entry(partition).or_default().add_record(bytes);
        round.total.add_record(bytes);
    }

    /// Resumes the partitions of a round, so that librdkafka sends their records, and empties the round.
    fn resume_partitions(&self, round: &mut Round) {
        let list = round.partition_list(round.queued.keys().copied());
        // SAFETY: as in `pause_and_count`.
        unsafe { rdkafka_sys::rd_kafka_resume_partitions(self.inner.client().native_ptr(), list.ptr()) };
        round.queued.clear();
        round.total = Amount::default();
    }

    /// Sends a round, and resends any records that the broker refuses. Returns whether more rounds are needed.
    fn send_round(&self, round: &mut Round) -> bool {
        let is_full = round.is_full(&self.round_limits());
        let client = self.inner.client();

        // The round has one batch for each partition, so the bytes that a partition accepts are the size of a batch.
        self.reports.start_counting_bytes();
        self.resume_partitions(round);

        let started = Instant::now();
        while self.inner.in_flight_count() > 0 && started.elapsed() < ROUND_TIMEOUT {
            // SAFETY: the client is alive.
            unsafe { rdkafka_sys::rd_kafka_flush(client.native_ptr(), 100) };
        }
        let largest_accepted_bytes = self.reports.stop_counting_bytes();

        // A partition has not responded in time. More rounds would keep the other partitions waiting for it.
        if self.inner.in_flight_count() > 0 {
            return false;
        }

        if self.reports.has_records_to_resend() {
            self.resend_oversized_batches();
            return true;
        }

        // Only a full round shows a useful batch size that the topic accepts.
        if is_full && let Some(bytes) = largest_accepted_bytes {
            self.rules().batch_size.lower_to(client, bytes);
            return false;
        }
        true
    }

    /// Sends the records of batches that were too large again, in smaller batches, until none is left.
    pub(super) fn resend_oversized_batches(&self) {
        if !self.reports.has_records_to_resend() {
            return;
        }
        flush(&self.inner);

        let batch_size = &self.rules().batch_size;
        let mut waiting = VecDeque::new();
        loop {
            let refused = self.reports.take_records_to_resend();
            if !refused.is_empty() {
                batch_size.lower_to(self.inner.client(), batch_size.bytes() / 2);
            }

            // The records that were just refused are older than those that are still waiting.
            for record in refused.into_iter().rev() {
                waiting.push_front(record);
            }

            if waiting.is_empty() {
                return;
            }
            self.resend_round(&mut waiting);
        }
    }

    /// Sends as many of the waiting records as fit into one round, and waits for their responses.
    fn resend_round(&self, waiting: &mut VecDeque<RecordToResend>) {
        let limits = self.round_limits();
        let mut round = Round {
            topic: waiting.front().map_or("", |first| first.message.topic()).to_owned(),
            ..Round::default()
        };

        while let Some(RecordToResend { message, tag }) = waiting.front() {
            let partition = Some(message.partition());
            let bytes = RECORD_OVERHEAD + key_and_value_bytes(message.key(), message.payload()) + tag.header_bytes;
            if message.topic() != round.topic || !round.has_room(&limits, partition, bytes) {
                break;
            }
            self.pause_and_count(&mut round, partition, bytes);

            self.queue_again(message, *tag);
            waiting.pop_front();
        }
        self.resume_partitions(&mut round);
        flush(&self.inner);
    }

    /// Queues the copy of a record that librdkafka has given back.
    pub(super) fn queue_again(&self, message: &OwnedMessage, tag: Tag) {
        let mut native_record = BaseRecord::with_opaque_to(message.topic(), tag.pack());
        native_record.partition = assigned_partition(message);
        native_record.key = message.key();
        native_record.payload = message.payload();
        native_record.timestamp = message.timestamp().to_millis();
        native_record.headers = message.headers().cloned();
        self.note_timestamp(native_record.timestamp);

        let bytes = RECORD_OVERHEAD + key_and_value_bytes(message.key(), message.payload()) + tag.header_bytes;
        let Err(e) = queue(&self.inner, native_record, record_size::of_value(bytes)) else {
            return;
        };

        if self.awaits_successor() {
            self.carry_refused(message, tag);
        } else {
            let may_be_written = false;
            self.reports.fail(message, tag, e, may_be_written);
        }
    }
}

/// `None` if librdkafka has not partitioned the record yet.
pub(super) fn assigned_partition(message: &OwnedMessage) -> Option<i32> {
    let partition = message.partition();

    (partition >= 0).then_some(partition)
}

fn key_and_value_bytes(key: Option<&[u8]>, value: Option<&[u8]>) -> usize {
    key.map_or(0, <[u8]>::len) + value.map_or(0, <[u8]>::len)
}
