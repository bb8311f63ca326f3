//! A batch from the time it is pushed until it has its outcome (Kafka: `ProducerBatch`).

use std::ops::Range;

use bytes::Bytes;
use kt_formats::TopicPartition;
use kt_formats::record::{self, BatchHeader, BatchOptions, Compression, RecordBatchBuilder, RecordError};

use super::request::Rejection;
use super::{BatchId, Part, Sequence, Written};

#[derive(Debug)]
pub(super) enum State {
    Queued,
    InFlight,
    /// The batches before it get their outcomes first.
    Written(Written),
    /// The producer acts on it once no batch of the partition is in flight.
    Rejected(Rejection),
}

/// A batch that was pushed, or a part of it.
#[derive(Debug)]
pub(super) struct Batch {
    pub id: BatchId,
    pub records: Range<usize>,
    pub bytes: Bytes,
    pub state: State,
    /// Whether an attempt has ended without a definite response.
    pub may_be_written: bool,
    is_stamped: bool,
    sequence: Option<Sequence>,
}

impl Batch {
    pub fn new(id: BatchId, bytes: Bytes) -> Self {
        let header = bytes.first_chunk().map(BatchHeader::parse);
        let count = header.map_or(0, |header| header.record_count);

        Self {
            id,
            records: 0..usize::try_from(count).unwrap_or(0),
            bytes,
            state: State::Queued,
            may_be_written: false,
            is_stamped: false,
            sequence: None,
        }
    }

    pub fn record_count(&self) -> i32 {
        i32::try_from(self.records.len()).unwrap_or(i32::MAX)
    }

    pub fn is_compressed(&self) -> bool {
        parse(&self.bytes).and_then(|batch| batch.header.compression()) != Ok(Compression::None)
    }

    pub fn part(&self, partition: &TopicPartition) -> Part {
        Part {
            batch: self.id,
            partition: partition.clone(),
            records: self.records.clone(),
            bytes: self.bytes.clone(),
        }
    }

    /// Writes the producer id and the sequence number into the header. Returns false if it already has them.
    pub fn stamp(&mut self, sequence: Option<Sequence>, is_transactional: bool) -> bool {
        if self.is_stamped && self.sequence == sequence {
            return false;
        }

        // Without idempotence, this removes the numbers that a copied batch had in its source.
        let producer = sequence.map_or((-1, -1), |sequence| (sequence.producer.id, sequence.producer.epoch));
        let number = sequence.map_or(-1, |sequence| sequence.number);

        // This copies the bytes only if the caller has kept them, too.
        let bytes = Vec::from(std::mem::take(&mut self.bytes));
        self.bytes = record::batch::stamped(bytes, 0, producer, number, is_transactional).into();
        self.sequence = sequence;
        self.is_stamped = true;
        true
    }

    /// Returns a batch of the first `first_count` records, and batches of `later_count` records for the others.
    pub fn split(&self, first_count: usize, later_count: usize) -> Result<Vec<Self>, RecordError> {
        let whole = parse(&self.bytes)?;
        let options = BatchOptions {
            compression: whole.header.compression()?,
            ..BatchOptions::default()
        };

        let mut records = whole.records()?;
        let mut parts = Vec::new();
        let mut start = self.records.start;

        while start < self.records.end {
            let count = if parts.is_empty() { first_count } else { later_count };
            let end = self.records.end.min(start + count);

            let mut builder = RecordBatchBuilder::new(options.clone());
            for _ in start..end {
                builder.append_record(&records.next().ok_or_else(cut_off)??);
            }

            parts.push(Self {
                records: start..end,
                ..Self::new(self.id, builder.build())
            });
            start = end;
        }

        Ok(parts)
    }
}

fn cut_off() -> RecordError {
    RecordError::Corrupt("a batch is truncated".to_owned())
}

pub(super) fn parse(bytes: &[u8]) -> Result<record::Batch<'_>, RecordError> {
    record::Batch::parse(bytes)?.ok_or_else(cut_off)
}
