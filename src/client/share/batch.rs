//! The records of one partition from a ShareFetch (Kafka: `ShareCompletedFetch`, `ShareInFlightBatch`).
//!
//! In a share group, a member *acquires* individual records, which the broker then locks for it. The broker sends whole
//! record batches, together with the ranges of offsets that were acquired. The caller only sees the records in those
//! ranges.

use std::ops::{ControlFlow, RangeInclusive};
use std::sync::OnceLock;

use bytes::Bytes;

use super::{AcquiredOffsets, TopicIdPartition};
use crate::consumer::fetch::Fetched;
use kt_formats::TopicPartition;
use kt_formats::record::{Record, RecordError};

/// All offsets of a batch.
pub(super) const ALL: RangeInclusive<i64> = i64::MIN..=i64::MAX;

/// An inclusive range of acquired offsets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Acquired {
    pub first: i64,
    pub last: i64,
    /// Number of deliveries, including this one.
    pub delivery_count: i16,
}

/// Acquired records, as the broker sent them.
#[derive(Debug)]
pub struct ShareBatch {
    pub(super) leader: i32,
    pub(super) topic_partition: TopicIdPartition,
    fetched: Fetched,
    /// Sorted by offset.
    acquired: Vec<Acquired>,
    /// Computed on first use, because it takes a pass over the records.
    gaps: OnceLock<Vec<super::OffsetRange>>,
}

impl ShareBatch {
    pub(super) fn new(
        leader: i32,
        topic_partition: TopicIdPartition,
        records: Bytes,
        mut acquired: Vec<Acquired>,
        check_crcs: bool,
    ) -> Self {
        acquired.sort_by_key(|acquired| acquired.first);
        let fetched = Fetched::from_records(topic_partition.partition.clone(), records, check_crcs);
        Self {
            leader,
            topic_partition,
            fetched,
            acquired,
            gaps: OnceLock::new(),
        }
    }

    pub fn partition(&self) -> &TopicPartition {
        &self.topic_partition.partition
    }

    /// Calls `each` for every acquired record until it breaks, with the record's delivery count. Skips control records,
    /// and records of the same batch that were acquired by other members.
    ///
    /// # Errors
    /// A batch is corrupt. The records before it have been visited.
    pub fn visit(&self, mut each: impl FnMut(&Record<'_>, i16) -> ControlFlow<()>) -> Result<(), RecordError> {
        let mut ranges = self.acquired.iter();
        let mut current = ranges.next();

        self.fetched.visit(|record| {
            // Both the records and the ranges are sorted, so a range that ends before this record is done.
            while let Some(range) = current
                && range.last < record.offset
            {
                debug_assert!(range.first <= range.last);
                current = ranges.next();
            }

            match current {
                Some(range) if range.first <= record.offset => each(record, range.delivery_count),
                Some(_) => ControlFlow::Continue(()),
                None => ControlFlow::Break(()),
            }
        })?;
        Ok(())
    }

    /// The acquired offsets that have no record, such as transaction markers and compacted offsets. Empty if the batch
    /// is damaged.
    pub(super) fn gaps(&self) -> &[super::OffsetRange] {
        self.gaps.get_or_init(|| {
            let mut gaps = Vec::new();
            // The offset after the last visited record.
            let mut next = i64::MIN;
            let visited = self.visit(|record, _| {
                if next < record.offset {
                    gaps.extend(self.acquired_within(&(next..=record.offset - 1)).ranges);
                }
                next = record.offset.saturating_add(1);
                ControlFlow::Continue(())
            });
            gaps.extend(self.acquired_within(&(next..=i64::MAX)).ranges);
            visited.map(|()| gaps).unwrap_or_default()
        })
    }

    /// The acquired offsets within `offsets`.
    pub(super) fn acquired_within(&self, offsets: &RangeInclusive<i64>) -> AcquiredOffsets {
        let mut ranges = Vec::new();
        for acquired in &self.acquired {
            let first = acquired.first.max(*offsets.start());
            let last = acquired.last.min(*offsets.end());
            if first <= last {
                ranges.push((first, last));
            }
        }

        AcquiredOffsets {
            leader: self.leader,
            topic_partition: self.topic_partition.clone(),
            ranges,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_part_contains_only_acquired_offsets() {
        let topic_partition = TopicIdPartition {
            topic_id: uuid::Uuid::nil(),
            partition: TopicPartition::new("t", 0),
        };
        let acquired = |first, last| Acquired {
            first,
            last,
            delivery_count: 1,
        };
        let batch = ShareBatch::new(
            1,
            topic_partition,
            Bytes::new(),
            vec![acquired(8, 9), acquired(0, 4)],
            true,
        );
        assert_eq!(batch.acquired_within(&ALL).ranges, [(0, 4), (8, 9)]);
        assert_eq!(batch.acquired_within(&(3..=8)).ranges, [(3, 4), (8, 8)]);
        assert!(batch.acquired_within(&(5..=7)).ranges.is_empty());
    }
}
