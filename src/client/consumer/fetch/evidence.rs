//! Detects that a topic was deleted and created again, on clusters that fetch by topic name (before Kafka 3.1). There,
//! a fetch from the new topic succeeds, and returns other records at the same offsets.
//!
//! The consumer therefore keeps a [`Fingerprint`] of a recent record in each partition. After each interruption,
//! [`super::check`] fetches that offset again and compares the record.

use kt_formats::record::{Batch, Record};

use super::data::{is_legacy, next_batch, parse};

/// Identifies a log by one of its records. A batch would not do, because compaction and some brokers rebuild batches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Fingerprint {
    pub(super) offset: i64,
    timestamp: i64,
    checksum: u32,
    /// The size of the record's batch.
    pub(super) batch_bytes: usize,
    /// The partition's leader epoch when the record was read.
    pub(super) leader_epoch: i32,
}

/// The result of comparing a log with a fingerprint.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// The fingerprinted record is still there.
    SameRecord,
    /// A different record is at the fingerprint's offset.
    OtherRecord,
    /// The record is gone, for example by compaction.
    Inconclusive,
}

fn checksum(record: &Record<'_>) -> u32 {
    let key = crc32c::crc32c(record.key.unwrap_or_default());
    crc32c::crc32c_append(key, record.value.unwrap_or_default())
}

/// The complete batches, up to one that is damaged or of an old format.
fn batches(mut rest: &[u8]) -> impl Iterator<Item = Batch<'_>> {
    std::iter::from_fn(move || {
        let bytes = next_batch(&mut rest).ok()??;
        if is_legacy(bytes) {
            return None;
        }
        parse(bytes).ok()
    })
}

impl Fingerprint {
    /// Fingerprints the last batch that begins before `end`. It uses the first record, which needs the least
    /// decompression.
    pub(super) fn of(records: &[u8], end: i64, leader_epoch: i32) -> Option<Self> {
        let is_candidate = |batch: &Batch<'_>| batch.header.record_count > 0 && batch.header.base_offset < end;
        let batch = batches(records).filter(is_candidate).last()?;
        let mut records = batch.records().ok()?;
        let record = records.next()?.ok()?;
        Some(Self {
            offset: record.offset,
            timestamp: record.timestamp,
            checksum: checksum(&record),
            batch_bytes: batch.header.size_in_bytes(),
            leader_epoch,
        })
    }

    /// Compares the fingerprint with `records`, which were fetched from its offset.
    pub(super) fn compare(&self, records: &[u8]) -> Verdict {
        let Some(batch) = batches(records).next() else {
            return Verdict::Inconclusive;
        };
        let Ok(mut records) = batch.records() else {
            return Verdict::Inconclusive;
        };
        while let Some(Ok(record)) = records.next() {
            if record.offset == self.offset {
                let is_same = record.timestamp == self.timestamp && checksum(&record) == self.checksum;
                return if is_same {
                    Verdict::SameRecord
                } else {
                    Verdict::OtherRecord
                };
            }
        }
        Verdict::Inconclusive
    }
}

#[cfg(test)]
mod tests {
    use kt_formats::record::{BatchOptions, Compression, RecordBatchBuilder};

    use super::*;

    fn batch(base_offset: i64, compression: Compression, values: &[&str]) -> Vec<u8> {
        let mut batch = RecordBatchBuilder::new(BatchOptions {
            base_offset,
            compression,
            ..BatchOptions::default()
        });
        for value in values {
            batch.append(1000, None, Some(value.as_bytes()));
        }
        batch.build().to_vec()
    }

    #[test]
    fn a_record_is_known_again_in_any_batch() {
        let read = [
            batch(0, Compression::None, &["a"]),
            batch(1, Compression::Gzip, &["b", "c"]),
        ]
        .concat();
        let fingerprint = Fingerprint::of(&read, 3, 0).unwrap();

        assert_eq!(fingerprint.offset, 1);
        assert_eq!(
            fingerprint.compare(&batch(0, Compression::Lz4, &["a", "b"])),
            Verdict::SameRecord
        );
        assert_eq!(
            fingerprint.compare(&batch(0, Compression::None, &["x", "y"])),
            Verdict::OtherRecord
        );
        assert_eq!(
            fingerprint.compare(&batch(2, Compression::None, &["c"])),
            Verdict::Inconclusive
        );
        assert_eq!(fingerprint.compare(&[]), Verdict::Inconclusive);
    }
}
