//! A [`Chunk`] holds the records that one Fetch response has for one partition. The caller can narrow it by offset and
//! by timestamp, and then visits the records in place.

use std::ops::ControlFlow;

use kt_formats::{TopicPartition, record};

use super::catalog::Incarnation;
use super::fetch::{self, Fetched};
use super::record::Record;
use crate::error::ApiError;

/// Bounds on timestamps, in ms since 1970. Producers set timestamps, so they may be in any order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Times {
    pub from: Option<i64>,
    /// Exclusive.
    pub until: Option<i64>,
}

impl Times {
    pub const ALL: Self = Self {
        from: None,
        until: None,
    };

    /// A record without a timestamp has -1, so it counts as older than all others.
    pub fn contains(self, ms: i64) -> bool {
        self.from.is_none_or(|from| ms >= from) && self.until.is_none_or(|until| ms < until)
    }
}

/// Consecutive offsets of a partition, which may have no records. A chunk counts against the consumer's buffer until it
/// is dropped.
#[derive(Debug)]
pub struct Chunk {
    pub(super) fetched: Fetched,
    pub(super) incarnation: Incarnation,
    /// Records from this offset on are skipped.
    pub(super) end: i64,
    pub(super) times: Times,
    /// The offsets of aborted batches, sorted. Empty until [`Chunk::reveal_aborted`] is called.
    pub(super) aborted: Vec<std::ops::Range<i64>>,
}

impl Chunk {
    pub fn partition(&self) -> &TopicPartition {
        &self.fetched.partition
    }

    /// Whether the chunk has no batches, and only reports the offset at which reading resumes.
    pub fn is_empty(&self) -> bool {
        self.fetched.size_in_bytes() == 0
    }

    /// Nil before Kafka 2.8.
    pub fn topic_id(&self) -> uuid::Uuid {
        self.fetched.topic_id()
    }

    /// The partition's high watermark at the time of the fetch, or -1 if the chunk [`Chunk::is_empty`].
    pub fn high_watermark(&self) -> i64 {
        self.fetched.high_watermark
    }

    /// The offsets that the chunk covers, after any narrowing by offset. The range may be empty, but is never reversed.
    pub fn offsets(&self) -> std::ops::Range<i64> {
        let start = self.fetched.from;
        let end = self.fetched.next_offset.min(self.end);
        start..end.max(start)
    }

    /// The size as received, before decompression.
    #[doc(hidden)]
    pub fn size_in_bytes(&self) -> usize {
        self.fetched.size_in_bytes()
    }

    /// Skips the records before `offset`.
    #[doc(hidden)]
    pub fn skip_to(&mut self, offset: i64) {
        self.fetched.from = self.fetched.from.max(offset);
    }

    /// Skips the records from `offset` on.
    #[doc(hidden)]
    pub fn end_at(&mut self, offset: i64) {
        self.end = self.end.min(offset);
    }

    /// Skips the records whose timestamps are outside `times`.
    #[doc(hidden)]
    pub fn keep_times(&mut self, times: Times) {
        self.times = times;
    }

    /// With `read_committed`, also visits the records of aborted transactions. [`Record::is_aborted`] identifies them.
    #[doc(hidden)]
    pub fn reveal_aborted(&mut self) {
        self.aborted.extend(self.fetched.reveal_aborted());
    }

    /// The unchanged batches that hold the chunk's records. They may also hold records that the chunk skips.
    ///
    /// # Errors
    /// A batch is corrupt.
    pub fn batches(&self) -> Result<Vec<bytes::Bytes>, ApiError> {
        let corrupt = |damage: fetch::Damage| fetch::corrupt(self.partition(), damage.offset, damage.error);
        self.fetched.batches().map_err(corrupt)
    }

    /// Whether compaction has removed records from the chunk's batches, or whole batches before or between them.
    #[doc(hidden)]
    pub fn has_holes(&self) -> bool {
        self.fetched.has_holes()
    }

    /// Calls `each` for the records in range, until it breaks. Returns the next offset to read.
    ///
    /// # Errors
    /// A batch is corrupt. The records before it have been visited.
    pub fn visit(&self, each: &mut dyn FnMut(&Record<'_>) -> ControlFlow<()>) -> Result<i64, ApiError> {
        let partition = self.partition();

        // In the usual case, no record has to be marked as aborted, and all records reuse one buffer for their headers.
        if self.aborted.is_empty() {
            let mut spare_headers = Vec::new();
            return self.walk(|raw| Record::reusing(&mut spare_headers, partition, raw, &mut *each));
        }

        self.walk(|raw| {
            let index = self.aborted.partition_point(|offsets| offsets.end <= raw.offset);
            // This aborted batch either contains the record, or is the next one after it.
            let batch = self.aborted.get(index);

            Record::of(partition, raw, |mut record| {
                record.is_aborted = batch.is_some_and(|offsets| offsets.contains(&raw.offset));
                each(&record)
            })
        })
    }

    /// Like [`Chunk::visit`], with the records as they are in their batches.
    ///
    /// # Errors
    /// A batch is corrupt. The records before it have been visited.
    #[doc(hidden)]
    pub fn visit_raw(&self, each: &mut dyn FnMut(&record::Record<'_>) -> ControlFlow<()>) -> Result<i64, ApiError> {
        self.walk(each)
    }

    /// The transactional batches and their markers, for a caller that tracks transactions itself.
    #[doc(hidden)]
    pub fn transaction_parts(&self) -> Vec<fetch::TransactionPart> {
        self.fetched.transaction_parts()
    }

    /// Calls `each` for the undecoded records that are before `end` and within `times`. Returns the next offset to
    /// read.
    fn walk(&self, mut each: impl FnMut(&record::Record<'_>) -> ControlFlow<()>) -> Result<i64, ApiError> {
        let visited = self.fetched.read(&mut |raw| {
            if raw.offset >= self.end {
                ControlFlow::Break(())
            } else if self.times.contains(raw.timestamp) {
                each(raw)
            } else {
                ControlFlow::Continue(())
            }
        });

        match visited {
            Ok(next) => Ok(next.min(self.end)),
            // A corrupt batch after the end of the chunk does not matter.
            Err(damage) if damage.offset >= self.end => Ok(self.end),
            Err(damage) => Err(fetch::corrupt(self.partition(), damage.offset, damage.error)),
        }
    }
}
