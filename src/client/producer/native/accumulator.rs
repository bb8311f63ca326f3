//! Chooses the partition of each record, and collects the records into batches until the sender drains them (Kafka:
//! `RecordAccumulator`, `BuiltInPartitioner`).
//!
//! This is part of the producer for load tests. The application's thread appends records, and the sender's thread calls
//! [`Accumulator::drain`]. Both hold the same lock while they do so.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Instant;

use bytes::Bytes;
use kt_formats::record::{Compression, RecordBatchBuilder};

use super::settings::{Partitioning, Settings};
use crate::net::metadata::Topic;
use crate::producer::burst::{Label, Record, Run, extend_runs};
use crate::producer::partition_of;

/// Java compresses each record as it comes, while a batch here stays uncompressed until it is closed. This bounds the
/// memory that records which compress very well can take.
const MAX_UNCOMPRESSED_BYTES: usize = 2 << 20;

/// The safety margin on the estimated size of a compressed batch (Kafka: `COMPRESSION_RATE_ESTIMATION_FACTOR`).
const ESTIMATE_MARGIN: f32 = 1.05;

/// A placeholder broker id, so that the partitions without a leader are drained together.
pub(super) const NO_LEADER: i32 = -1;

pub(super) enum Content {
    Open(RecordBatchBuilder),
    /// The application's thread is compressing the batch, without holding the lock.
    Closing,
    Closed(Bytes),
}

pub(super) struct Batch {
    pub content: Content,
    pub created: Instant,
    /// The batch's share of `buffer.memory`. As in Java, that is at least `batch.size`, however few records it has.
    pub reserved_bytes: usize,
    /// The batch's records, for reporting their outcomes. A run counts consecutive records with the same tag and sizes.
    pub runs: Vec<Run>,
}

/// What a drain needs to know about the requests in flight.
pub(super) trait Pipeline {
    /// Whether the leader can take another request.
    fn has_room(&self, leader: i32) -> bool;

    /// Whether the partition can have another batch in flight.
    fn can_send_now(&self, partition: usize) -> bool;
}

/// The size limit of a request.
#[derive(Clone, Copy)]
pub(super) struct RequestSize {
    pub bytes: usize,
    pub overhead_per_batch: usize,
}

#[derive(Default)]
pub(super) struct Drained {
    /// The batches with their partitions. They make up at most one request for each leader.
    pub batches: Vec<(usize, Batch)>,
    /// When the next batch that could be sent has lingered long enough.
    pub next_linger_deadline: Option<Instant>,
}

pub(super) struct Accumulator {
    settings: Arc<Settings>,
    topic: Arc<Topic>,
    queues: Vec<VecDeque<Batch>>,
    /// The partitions that have batches. A drained partition moves to the back, so that full requests starve no
    /// partition.
    nonempty_partitions: VecDeque<usize>,
    /// The most batches that any partition had at the last drain.
    longest_queue: usize,
    /// The partition for records that are not partitioned by key, and how many bytes of them it has received.
    sticky_partition: usize,
    sticky_bytes: usize,
    /// The expected size of a batch after compression, as a share of its size before.
    compression_ratio: f32,
    /// The memory reserved for all batches without an outcome, including those in flight.
    pub reserved_bytes: usize,
    pub pending_records: usize,
    /// Set while the application waits for a flush or for memory. Batches then do not linger.
    pub skips_linger: bool,
}

impl Accumulator {
    pub fn new(settings: Arc<Settings>, topic: Arc<Topic>) -> Self {
        let mut accumulator = Self {
            settings,
            topic: topic.clone(),
            queues: Vec::new(),
            nonempty_partitions: VecDeque::new(),
            longest_queue: 0,
            sticky_partition: 0,
            sticky_bytes: 0,
            compression_ratio: 1.0,
            reserved_bytes: 0,
            pending_records: 0,
            skips_linger: false,
        };

        accumulator.set_topic(topic);
        accumulator.switch_partition();
        accumulator
    }

    pub fn set_topic(&mut self, topic: Arc<Topic>) {
        // A topic that was created again may have fewer partitions. The queues of the removed partitions stay, and
        // their batches fail when they are sent.
        let partitions = topic.leaders.len().max(self.queues.len());
        self.queues.resize_with(partitions, VecDeque::new);
        self.topic = topic;
    }

    fn leader(&self, partition: usize) -> i32 {
        let leader = self.topic.leaders.get(partition).copied().flatten();
        leader.map_or(NO_LEADER, |leader| leader.broker)
    }

    /// The record's key, if that key chooses the partition.
    #[inline]
    fn hashed_key<'a>(&self, record: &Record<'a>) -> Option<&'a [u8]> {
        match self.settings.partitioning {
            Partitioning::ByKey => record.key,
            Partitioning::Sticky | Partitioning::RoundRobin => None,
        }
    }

    #[inline]
    pub fn choose_partition(&mut self, record: &Record<'_>) -> usize {
        if let Some(key) = self.hashed_key(record) {
            return partition_of(key, self.topic.leaders.len());
        }
        // A sticky partition that has received nothing yet takes this record, even with `RoundRobin`.
        if self.sticky_bytes == 0 {
            return self.sticky_partition;
        }

        if self.settings.partitioning == Partitioning::RoundRobin || self.is_sticky_partition_full() {
            self.switch_partition();
        }
        self.sticky_partition
    }

    /// The sticky partition changes after it has received `batch.size` bytes. To leave no batch half empty, it may
    /// receive up to twice as much while its batch is still open (KIP-794).
    #[inline]
    fn is_sticky_partition_full(&self) -> bool {
        let batch_bytes = self.settings.batch_bytes;
        if self.sticky_bytes < batch_bytes {
            return false;
        }

        self.sticky_bytes >= 2 * batch_bytes || self.open_batch(self.sticky_partition).is_none()
    }

    /// Chooses the next sticky partition. It has a leader, unless no partition has one.
    fn switch_partition(&mut self) {
        let count = self.topic.leaders.len();
        let has_leaders = self.topic.leaders.iter().any(Option::is_some);
        self.sticky_bytes = 0;

        loop {
            self.sticky_partition = match self.settings.partitioning {
                Partitioning::RoundRobin => (self.sticky_partition + 1) % count,
                Partitioning::ByKey | Partitioning::Sticky => rand::random_range(0..count),
            };

            let is_available = !has_leaders || self.leader(self.sticky_partition) != NO_LEADER;
            if is_available && !self.should_redraw(self.sticky_partition) {
                return;
            }
        }
    }

    /// Decides at random whether to reject a partition and draw another. The longer the partition's queue is, the more
    /// likely it is to be rejected, so that slow brokers get fewer records (KIP-794).
    fn should_redraw(&self, partition: usize) -> bool {
        let is_adaptive = self.settings.avoids_long_queues && self.settings.partitioning != Partitioning::RoundRobin;
        let queued = self.queues[partition].len().min(self.longest_queue);

        is_adaptive && rand::random_range(0..=self.longest_queue) < queued
    }

    #[inline]
    fn open_batch(&self, partition: usize) -> Option<&RecordBatchBuilder> {
        match &self.queues[partition].back()?.content {
            Content::Open(builder) => Some(builder),
            Content::Closing | Content::Closed(_) => None,
        }
    }

    /// The size that a batch will have on the wire (Kafka: `MemoryRecordsBuilder.estimatedBytesWritten`).
    #[inline]
    fn estimate(&self, uncompressed_bytes: usize) -> usize {
        match self.settings.batch_options.compression {
            Compression::None => uncompressed_bytes,
            _ => (uncompressed_bytes as f32 * self.compression_ratio * ESTIMATE_MARGIN) as usize,
        }
    }

    /// Updates the expected compression ratio. The estimate improves slowly and deteriorates quickly, so that few
    /// batches turn out too large (Kafka: `CompressionRatioEstimator`).
    pub fn note_compression(&mut self, uncompressed_bytes: usize, compressed_bytes: usize) {
        let observed = compressed_bytes as f32 / uncompressed_bytes as f32;
        let step = if observed > self.compression_ratio {
            0.05
        } else {
            -0.005
        };

        self.compression_ratio = observed.max(self.compression_ratio + step);
    }

    /// Whether the partition's open batch can take a record of this size.
    #[inline]
    pub fn fits(&self, partition: usize, record_bytes: usize) -> bool {
        self.open_batch(partition).is_some_and(|builder| {
            let bytes = builder.estimated_size();
            let batch_bytes = self.settings.batch_bytes;

            self.estimate(bytes) + record_bytes <= batch_bytes && bytes < MAX_UNCOMPRESSED_BYTES.max(batch_bytes)
        })
    }

    /// Takes the records of the partition's open batch. The caller must hand them back with [`Self::finish_closing`].
    pub fn begin_closing(&mut self, partition: usize) -> Option<RecordBatchBuilder> {
        let content = &mut self.queues[partition].back_mut()?.content;

        match std::mem::replace(content, Content::Closing) {
            Content::Open(builder) => Some(builder),
            other => {
                *content = other;
                None
            }
        }
    }

    pub fn finish_closing(&mut self, partition: usize, bytes: Bytes) {
        // Only the calling thread adds batches, so the last batch is the one that is closing. The queue is empty if
        // that batch has expired or was withdrawn meanwhile.
        if let Some(batch) = self.queues[partition].back_mut() {
            batch.content = Content::Closed(bytes);
        }
    }

    pub fn add_batch(&mut self, partition: usize, reserved_bytes: usize) {
        let builder = RecordBatchBuilder::new(self.settings.batch_options.clone());
        let queue = &mut self.queues[partition];
        if queue.is_empty() {
            self.nonempty_partitions.push_back(partition);
        }

        queue.push_back(Batch {
            content: Content::Open(builder.with_capacity(reserved_bytes)),
            created: Instant::now(),
            reserved_bytes,
            runs: Vec::new(),
        });
        self.reserved_bytes += reserved_bytes;
    }

    /// The partition must have an open batch.
    #[inline]
    pub fn append(&mut self, partition: usize, record: &Record<'_>, tag: u64, timestamp_ms: i64) {
        let Some(Batch {
            content: Content::Open(builder),
            runs,
            ..
        }) = self.queues[partition].back_mut()
        else {
            unreachable!("the caller has added a batch");
        };

        let before = builder.estimated_size();
        match record.headers {
            [] => builder.append(timestamp_ms, record.key, Some(record.value)),
            headers => builder.append_with_headers(timestamp_ms, record.key, Some(record.value), headers),
        }
        let added = builder.estimated_size() - before;

        extend_runs(runs, Label::of(tag, record));
        self.pending_records += 1;
        if self.hashed_key(record).is_none() {
            self.sticky_bytes += self.estimate(added).max(1);
        }
    }

    /// Takes the batches for the next request to each leader that is ready.
    ///
    /// One batch that is full or has lingered makes its leader ready. The request then carries the first batch of all
    /// that leader's partitions. While a leader can take no request, its batches keep growing.
    pub fn drain(&mut self, pipeline: &impl Pipeline, limit: RequestSize) -> Drained {
        let mut drained = Drained::default();
        let mut requests = self.ready_leaders(pipeline, &mut drained.next_linger_deadline);
        if requests.is_empty() {
            return drained;
        }

        let mut drained_partitions = Vec::new();
        for partition in std::mem::take(&mut self.nonempty_partitions) {
            let leader = self.leader(partition);
            let request = requests.iter_mut().find(|request| request.leader == leader);
            let batch_bytes = self.sendable_bytes(partition, pipeline);

            if let Some(request) = request
                && let Some(bytes) = batch_bytes
                && request.has_room(bytes, limit)
            {
                request.bytes += bytes + limit.overhead_per_batch;
                if let Some(batch) = self.queues[partition].pop_front() {
                    drained.batches.push((partition, batch));
                }
                drained_partitions.push(partition);
            } else {
                self.nonempty_partitions.push_back(partition);
            }
        }

        drained_partitions.retain(|partition| !self.queues[*partition].is_empty());
        self.nonempty_partitions.extend(drained_partitions);
        drained
    }

    /// Returns an empty request for each leader that is ready. Sets `next_linger_deadline` to the earliest time
    /// at which a batch that is not ready yet has waited for `linger.ms`. Also updates `longest_queue`, because it
    /// visits every queue anyway.
    fn ready_leaders(
        &mut self,
        pipeline: &impl Pipeline,
        next_linger_deadline: &mut Option<Instant>,
    ) -> Vec<RequestInProgress> {
        let now = Instant::now();
        let mut requests = Vec::<RequestInProgress>::new();
        self.longest_queue = 0;

        for &partition in &self.nonempty_partitions {
            let queue = &self.queues[partition];
            self.longest_queue = self.longest_queue.max(queue.len());

            let leader = self.leader(partition);
            let is_already_ready = requests.iter().any(|request| request.leader == leader);
            if is_already_ready || !pipeline.has_room(leader) {
                continue;
            }
            if self.sendable_bytes(partition, pipeline).is_none() {
                continue;
            }

            let linger_deadline = queue[0].created + self.settings.linger;
            let is_full = matches!(queue[0].content, Content::Closed(_));
            if is_full || self.skips_linger || linger_deadline <= now {
                requests.push(RequestInProgress { leader, bytes: 0 });
            } else {
                let earliest = next_linger_deadline.unwrap_or(linger_deadline).min(linger_deadline);
                *next_linger_deadline = Some(earliest);
            }
        }
        requests
    }

    /// The size of the partition's first batch, if that can be sent now.
    fn sendable_bytes(&self, partition: usize, pipeline: &impl Pipeline) -> Option<usize> {
        let bytes = match &self.queues[partition].front()?.content {
            Content::Open(builder) => self.estimate(builder.estimated_size()),
            Content::Closed(bytes) => bytes.len(),
            Content::Closing => return None,
        };

        pipeline.can_send_now(partition).then_some(bytes)
    }

    /// Removes and returns the batches at the front of each queue for which `should_take` returns true.
    pub fn take_if(&mut self, should_take: impl Fn(&Batch) -> bool) -> Vec<Batch> {
        let mut taken = Vec::new();

        self.nonempty_partitions.retain(|&partition| {
            let queue = &mut self.queues[partition];
            let count = queue.iter().take_while(|batch| should_take(batch)).count();

            taken.extend(queue.drain(..count));
            !queue.is_empty()
        });
        taken
    }
}

/// A request that is being filled.
struct RequestInProgress {
    leader: i32,
    bytes: usize,
}

impl RequestInProgress {
    /// An empty request takes a batch of any size.
    fn has_room(&self, batch_bytes: usize, limit: RequestSize) -> bool {
        self.bytes == 0 || self.bytes + batch_bytes + limit.overhead_per_batch <= limit.bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::net::metadata::Leader;

    const LIMIT: RequestSize = RequestSize {
        bytes: 1 << 20,
        overhead_per_batch: 0,
    };

    /// The leaders that can take a request.
    struct LeadersWithRoom(&'static [i32]);

    impl Pipeline for LeadersWithRoom {
        fn has_room(&self, leader: i32) -> bool {
            self.0.contains(&leader)
        }

        fn can_send_now(&self, _partition: usize) -> bool {
            true
        }
    }

    /// Batches linger for an hour.
    fn accumulator(leaders: &[i32]) -> Accumulator {
        let props = [("linger.ms", "3600000"), ("batch.size", "1000")].into_iter().collect();
        let leaders = leaders
            .iter()
            .map(|&broker| (broker != NO_LEADER).then_some(Leader { broker, epoch: 0 }));
        let topic = Topic {
            id: uuid::Uuid::nil(),
            is_internal: false,
            leaders: leaders.collect(),
        };

        Accumulator::new(Arc::new(Settings::new(&props)), Arc::new(topic))
    }

    const RECORD: Record<'static> = Record {
        key: None,
        value: &[0; 100],
        headers: &[],
    };

    fn append(accumulator: &mut Accumulator, partition: usize, records: usize) {
        for _ in 0..records {
            if !accumulator.fits(partition, 110) {
                if let Some(full) = accumulator.begin_closing(partition) {
                    accumulator.finish_closing(partition, full.build());
                }
                accumulator.add_batch(partition, 1000);
            }
            accumulator.append(partition, &RECORD, 0, 0);
        }
    }

    fn drain(
        accumulator: &mut Accumulator,
        leaders_with_room: &'static [i32],
        limit: RequestSize,
    ) -> Vec<(usize, usize)> {
        let batches = accumulator
            .drain(&LeadersWithRoom(leaders_with_room), limit)
            .batches
            .into_iter();
        batches
            .map(|(partition, batch)| (partition, batch.runs[0].records))
            .collect()
    }

    #[test]
    fn a_full_batch_takes_the_lingering_ones_of_its_leader_along() {
        let mut accumulator = accumulator(&[1, 1, 2]);
        append(&mut accumulator, 1, 2);
        append(&mut accumulator, 2, 3);

        let lingering = accumulator.drain(&LeadersWithRoom(&[1, 2]), LIMIT);
        assert!(lingering.batches.is_empty() && lingering.next_linger_deadline.is_some());

        append(&mut accumulator, 0, 9);
        assert_eq!(drain(&mut accumulator, &[2], LIMIT), []);
        assert_eq!(drain(&mut accumulator, &[1, 2], LIMIT), [(1, 2), (0, 8)]);

        accumulator.skips_linger = true;
        assert_eq!(drain(&mut accumulator, &[1, 2], LIMIT), [(2, 3), (0, 1)]);
    }

    #[test]
    fn partitions_take_turns_in_full_requests() {
        let mut accumulator = accumulator(&[1, 1, 1]);
        (0..3).for_each(|partition| append(&mut accumulator, partition, 17));
        let two_batches = RequestSize { bytes: 2000, ..LIMIT };

        assert_eq!(drain(&mut accumulator, &[1], two_batches), [(0, 8), (1, 8)]);
        assert_eq!(drain(&mut accumulator, &[1], two_batches), [(2, 8), (0, 8)]);
    }

    #[test]
    fn records_without_a_key_stick_to_a_partition_that_has_a_leader() {
        let mut accumulator = accumulator(&[1, NO_LEADER, 1, 1]);
        let mut chosen = Vec::new();

        for _ in 0..5000 {
            let partition = accumulator.choose_partition(&RECORD);
            append(&mut accumulator, partition, 1);
            chosen.push(partition);
        }

        let stays: Vec<_> = chosen.chunk_by(|a, b| a == b).collect();
        assert!(stays.len() > 50 && stays[..50].iter().all(|stay| stay.len() >= 9));
        assert!(!chosen.contains(&1));
    }
}
