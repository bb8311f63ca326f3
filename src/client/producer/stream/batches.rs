//! Collects a stream's records into one open batch for each partition, and compresses the closed batches on blocking
//! threads. It also counts the buffered bytes, and remembers the line number of every record that has no outcome yet.
//!
//! A partition's *open* batch takes new records. A *closed* batch takes no more, and waits to be *built*, which means
//! encoded and compressed. The stream then *pushes* it to the producer, which later reports its *outcome*.

use std::collections::VecDeque;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesOrdered;
use futures_util::{FutureExt, StreamExt};
use kt_formats::record::{BatchOptions, Compression, RecordBatchBuilder};

/// How much one thread compresses at a time. A single small batch would not be worth waking it.
const TASK_BYTES: usize = 256 << 10;

/// The buffered records of one partition.
#[derive(Default)]
struct PartitionState {
    open: Option<RecordBatchBuilder>,
    /// The size that the next batch will probably have.
    expected_bytes: usize,
    /// The number and the size of the records in closed batches that have no outcome yet.
    closed_records: usize,
    closed_bytes: usize,
    /// How many of the closed records have been passed to the producer.
    pushed_records: usize,
    /// The line numbers of all records without an outcome, in their order.
    lines: VecDeque<u64>,
}

pub(super) struct Batches {
    options: BatchOptions,
    pub batch_bytes: usize,
    batch_records: usize,
    partitions: Vec<PartitionState>,
    pub open_bytes: usize,
    pub closed_bytes: usize,
    /// The closed batches that have not been built yet, with their partitions.
    closed: VecDeque<(i32, RecordBatchBuilder)>,
    /// The running compression tasks.
    building: FuturesOrdered<BoxFuture<'static, Vec<(i32, Bytes)>>>,
    /// The number of threads that can compress in parallel.
    threads: usize,
}

impl Batches {
    pub fn new(options: BatchOptions, batch_bytes: usize, batch_records: usize) -> Self {
        Self {
            batch_bytes,
            batch_records,
            partitions: Vec::new(),
            open_bytes: 0,
            closed_bytes: 0,
            closed: VecDeque::new(),
            building: FuturesOrdered::new(),
            threads: match options.compression {
                Compression::None => 0,
                _ => std::thread::available_parallelism().map_or(1, usize::from),
            },
            options,
        }
    }

    /// Calls `write` to append a record of at most `size` bytes to the partition's batch. Returns the bytes that it has
    /// added.
    #[inline]
    pub fn append(
        &mut self,
        partition: i32,
        line: u64,
        size: usize,
        write: impl FnOnce(&mut RecordBatchBuilder),
    ) -> usize {
        let index = partition as usize;
        if index >= self.partitions.len() {
            self.partitions.resize_with(index + 1, PartitionState::default);
        }

        let open = self.partitions[index].open.as_ref();
        if open.is_some_and(|open| open.estimated_size() + size > self.batch_bytes) {
            self.close(index);
        }

        let state = &mut self.partitions[index];
        state.lines.push_back(line);

        let before = state.open.as_ref().map_or(0, RecordBatchBuilder::estimated_size);
        let open = state
            .open
            .get_or_insert_with(|| RecordBatchBuilder::new(self.options.clone()).with_capacity(state.expected_bytes));
        write(open);

        let added = open.estimated_size() - before;
        self.open_bytes += added;

        if open.record_count() as usize >= self.batch_records {
            self.close(index);
        }
        added
    }

    fn close(&mut self, index: usize) {
        let state = &mut self.partitions[index];
        let Some(open) = state.open.take() else { return };

        let bytes = open.estimated_size();
        state.expected_bytes = self.batch_bytes.min(bytes + bytes / 4);
        state.closed_records += open.record_count() as usize;
        state.closed_bytes += bytes;

        self.open_bytes -= bytes;
        self.closed_bytes += bytes;
        self.closed.push_back((index as i32, open));
    }

    /// Closes the open batch of each partition that has no closed batch outstanding. The other open batches would have
    /// to wait anyway, so they keep growing. Also frees the memory of partitions that have no records.
    pub fn close_sendable(&mut self) {
        for index in 0..self.partitions.len() {
            let state = &mut self.partitions[index];
            if state.lines.is_empty() {
                *state = PartitionState::default();
            } else if state.closed_records == 0 {
                self.close(index);
            }
        }
    }

    pub fn close_all(&mut self) {
        (0..self.partitions.len()).for_each(|index| self.close(index));
    }

    /// The line numbers of a partition's records that have no outcome yet. When records get one, the caller removes
    /// their lines, and frees their space with [`Self::release`].
    pub fn lines(&mut self, partition: i32) -> &mut VecDeque<u64> {
        &mut self.partitions[partition as usize].lines
    }

    /// How many of a partition's records the producer has. They are the first of its lines. The caller updates the
    /// count when it pushes or withdraws a batch, and when it gets an outcome.
    pub fn pushed_records(&mut self, partition: i32) -> &mut usize {
        &mut self.partitions[partition as usize].pushed_records
    }

    /// The highest line number of any record that has no outcome yet.
    pub fn last_line(&self) -> Option<u64> {
        self.partitions
            .iter()
            .filter_map(|state| state.lines.back())
            .max()
            .copied()
    }

    /// Frees the buffer space of `records` closed records, estimated from their average size.
    pub fn release(&mut self, partition: i32, records: usize) {
        let state = &mut self.partitions[partition as usize];
        let share = (state.closed_bytes as u64 * records as u64 / state.closed_records as u64) as usize;
        state.closed_records -= records;
        state.closed_bytes -= share;
        self.closed_bytes -= share;
    }

    /// Whether [`Self::built`] has batches to return, now or once they are compressed.
    pub fn has_closed(&self) -> bool {
        !self.closed.is_empty() || !self.building.is_empty()
    }

    /// Returns the next closed batches in order, encoded and compressed. Cancel safe.
    pub async fn built(&mut self) -> Vec<(i32, Bytes)> {
        if self.options.compression == Compression::None {
            return self.closed.drain(..).map(build).collect();
        }

        while self.building.len() <= self.threads && !self.closed.is_empty() {
            self.spawn_compression();
        }
        self.building.next().await.unwrap_or_default()
    }

    /// Compresses about [`TASK_BYTES`] of the closed batches on a blocking thread.
    fn spawn_compression(&mut self) {
        let mut batches = Vec::new();
        let mut bytes = 0;
        while bytes < TASK_BYTES
            && let Some((partition, builder)) = self.closed.pop_front()
        {
            bytes += builder.estimated_size();
            batches.push((partition, builder));
        }

        let task = tokio::task::spawn_blocking(move || batches.into_iter().map(build).collect());
        let built = task.map(|built| built.expect("compressing into memory does not fail"));
        self.building.push_back(built.boxed());
    }
}

/// Leaves out the checksum, which is computed when the producer writes the sequence number into the header.
fn build((partition, builder): (i32, RecordBatchBuilder)) -> (i32, Bytes) {
    (partition, builder.build_without_checksum())
}
