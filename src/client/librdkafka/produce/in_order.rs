//! Keeps the order of records whose batches may be too large for their topic.
//!
//! librdkafka goes on with the next batch when one is refused, so what is sent again would come too late. While the
//! topic's limit is unknown, records therefore go out in rounds. A round pauses its partitions, takes at most one batch
//! for each, and then waits for the answers. Refused records make the next round, with batches of half the size. Once a
//! full round is accepted, its largest batch is the new `batch.size`, and the rounds end.

use std::collections::{HashMap, VecDeque};
use std::time::{Duration, Instant};

use rdkafka::TopicPartitionList;
use rdkafka::message::Message;
use rdkafka::producer::{BaseRecord, Producer as _};

use super::reports::RefusedRecord;
use super::{Destination, OutgoingRecord, Producer, flush, queue};
use crate::librdkafka::partitioner::{METADATA_TIMEOUT, partition_of};
use crate::librdkafka::record_size;
use crate::producer::record::KAFKAS_BATCH_BYTES;

/// librdkafka's `batch.num.messages`.
const BATCH_RECORDS: usize = 10_000;
/// About what a record takes in a batch besides its key, value and headers.
const RECORD_OVERHEAD: usize = 12;
/// How long a round waits for a partition. One without a leader must not hold up the others for long.
const PATIENCE: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, Default)]
struct Load {
    records: usize,
    bytes: usize,
}

/// The records that librdkafka holds back.
#[derive(Debug, Default)]
pub(super) struct Round {
    topic: String,
    /// How many partitions the topic has, or 0 if each record names its own.
    partitions: i32,
    /// `None` stands for the records that may go anywhere.
    loads: HashMap<Option<i32>, Load>,
    total: Load,
}

/// What a round may hold.
struct Room {
    batch_bytes: usize,
    /// Well below what makes librdkafka's buffer full.
    total: Load,
}

impl Round {
    /// The most that one batch may get from the records for `partition`, and from those that may go anywhere.
    fn fullest(&self, partition: Option<i32>) -> Load {
        let load = |key| self.loads.get(&key).copied().unwrap_or_default();
        let (anywhere, own) = match partition {
            Some(_) => (load(None), load(partition)),
            None => return self.total,
        };
        Load {
            records: anywhere.records + own.records,
            bytes: anywhere.bytes + own.bytes,
        }
    }

    fn has_room(&self, room: &Room, partition: Option<i32>, bytes: usize) -> bool {
        let batch = self.fullest(partition);
        let fits_batch = batch.records + 1 < BATCH_RECORDS && batch.bytes + bytes <= room.batch_bytes;
        let fits_buffer = self.total.records < room.total.records && self.total.bytes + bytes <= room.total.bytes;
        self.total.records == 0 || (fits_batch && fits_buffer)
    }

    /// Whether later batches will hardly be larger than those of this round.
    fn is_full(&self, room: &Room) -> bool {
        let is_half = |load: &Load, records, bytes| load.records >= records / 2 || load.bytes >= bytes / 2;
        let has_full_batch = self
            .loads
            .values()
            .any(|load| is_half(load, BATCH_RECORDS, room.batch_bytes));
        has_full_batch || is_half(&self.total, room.total.records, room.total.bytes)
    }

    fn partition_list(&self, keys: impl IntoIterator<Item = Option<i32>>) -> TopicPartitionList {
        let mut list = TopicPartitionList::new();
        for key in keys {
            for partition in key.map_or(0..self.partitions, |one| one..one.saturating_add(1)) {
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
        let (sending, client) = (self.sending(), self.inner.client());
        if destination.max_batch_bytes.is_some() {
            return;
        }
        // librdkafka can only pause the partitions that it knows.
        if sending.can_resend() && client.fetch_metadata(Some(topic), METADATA_TIMEOUT).is_ok() {
            *self.round.lock() = Some(Round {
                topic: topic.to_owned(),
                partitions: i32::try_from(destination.partitions()).unwrap_or(i32::MAX).max(1),
                ..Round::default()
            });
        } else {
            sending.batch_size.lower_to(client, KAFKAS_BATCH_BYTES);
        }
    }

    /// Sends the records that wait for their round to be full.
    #[doc(hidden)]
    pub fn send_held(&self) {
        let mut current = self.round.lock();
        if let Some(round) = current.as_mut().filter(|round| round.total.records > 0)
            && !self.finish(round)
        {
            *current = None;
        }
    }

    pub(super) fn is_in_rounds(&self) -> bool {
        self.round.lock().is_some()
    }

    /// To be called before librdkafka gets a record.
    pub(super) fn make_room(&self, record: &OutgoingRecord<'_>, header_bytes: usize) {
        let mut current = self.round.lock();
        let Some(round) = current.as_mut() else { return };
        let by_key = || {
            let key = record.key.filter(|_| !self.sending().partitioner.chooses(record.key));
            key.map(|key| partition_of(key, round.partitions))
        };
        let partition = record.partition.or_else(by_key);
        let bytes = RECORD_OVERHEAD + fields(record.key, record.value) + header_bytes;
        if round.has_room(&self.room(), partition, bytes) || self.finish(round) {
            self.hold(round, partition, bytes);
        } else {
            *current = None;
        }
    }

    fn room(&self) -> Room {
        let sending = self.sending();
        let buffer_bytes = sending.limits.buffer_memory() / 2;
        // librdkafka leaves room for the largest overhead, and ends a batch at `max.request.size` as well.
        let batch_bytes = sending.batch_size.bytes().min(sending.limits.max_request_size());
        Room {
            batch_bytes: (batch_bytes - batch_bytes / 16).saturating_sub(128),
            total: Load {
                records: self.buffer_records / 2,
                bytes: buffer_bytes,
            },
        }
    }

    fn hold(&self, round: &mut Round, partition: Option<i32>, bytes: usize) {
        if !round.loads.contains_key(&partition) {
            let list = round.partition_list([partition]);
            // SAFETY: the client and the list are alive. The call only writes the result for each partition.
            unsafe { rdkafka_sys::rd_kafka_pause_partitions(self.inner.client().native_ptr(), list.ptr()) };
        }
        for load in [round.loads.entry(partition).or_default(), &mut round.total] {
            load.records += 1;
            load.bytes += bytes;
        }
    }

    /// Lets the records of a round go, and empties it.
    fn release(&self, round: &mut Round) {
        let list = round.partition_list(round.loads.keys().copied());
        // SAFETY: as in `hold`.
        unsafe { rdkafka_sys::rd_kafka_resume_partitions(self.inner.client().native_ptr(), list.ptr()) };
        round.loads.clear();
        round.total = Load::default();
    }

    /// Sends a round, and again what is refused of it. Returns whether there have to be more rounds.
    fn finish(&self, round: &mut Round) -> bool {
        let (is_full, client) = (round.is_full(&self.room()), self.inner.client());
        self.reports.count_accepted();
        self.release(round);
        let started = Instant::now();
        while self.inner.in_flight_count() > 0 && started.elapsed() < PATIENCE {
            // SAFETY: the client is alive.
            unsafe { rdkafka_sys::rd_kafka_flush(client.native_ptr(), 100) };
        }
        let largest = self.reports.largest_accepted();
        if self.inner.in_flight_count() > 0 {
            return false;
        }
        if self.reports.has_refused() {
            self.resend_refused();
            return true;
        }
        match largest.filter(|_| is_full) {
            Some(bytes) => self.sending().batch_size.lower_to(client, bytes),
            None => return true,
        }
        false
    }

    /// Sends the records of batches that were too large again, in smaller batches, until none is left.
    pub(super) fn resend_refused(&self) {
        if !self.reports.has_refused() {
            return;
        }
        flush(&self.inner);
        let (mut waiting, size) = (VecDeque::new(), &self.sending().batch_size);
        loop {
            let refused = self.reports.take_refused();
            if !refused.is_empty() {
                size.lower_to(self.inner.client(), size.bytes() / 2);
            }
            refused.into_iter().rev().for_each(|record| waiting.push_front(record));
            if waiting.is_empty() {
                return;
            }
            self.resend_round(&mut waiting);
        }
    }

    fn resend_round(&self, waiting: &mut VecDeque<RefusedRecord>) {
        let (mut round, room) = (Round::default(), self.room());
        round.topic = waiting.front().map_or("", |first| first.message.topic()).to_owned();
        while let Some(RefusedRecord { message, tag }) = waiting.front() {
            let partition = Some(message.partition());
            let bytes = RECORD_OVERHEAD + fields(message.key(), message.payload()) + tag.header_bytes;
            if message.topic() != round.topic || !round.has_room(&room, partition, bytes) {
                break;
            }
            self.hold(&mut round, partition, bytes);
            let mut base = BaseRecord::with_opaque_to(message.topic(), tag.pack());
            (base.partition, base.key, base.payload) = (partition, message.key(), message.payload());
            (base.timestamp, base.headers) = (message.timestamp().to_millis(), message.headers().cloned());
            if let Err(e) = queue(&self.inner, base, record_size::of_value(bytes)) {
                self.reports.fail(message, *tag, e, false);
            }
            waiting.pop_front();
        }
        self.release(&mut round);
        flush(&self.inner);
    }
}

fn fields(key: Option<&[u8]>, value: Option<&[u8]>) -> usize {
    key.map_or(0, <[u8]>::len) + value.map_or(0, <[u8]>::len)
}
