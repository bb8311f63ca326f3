//! A record batch, from when the caller pushes it to the producer until it has its outcome (Kafka: `ProducerBatch`).
//!
//! A batch starts as a [`Draft`], which may be split. Before it is sent, it is *stamped*: the producer writes its id
//! and the batch's sequence number into the header.
//!
//! A *lost attempt* is a request that got no definite response. After one, the partition may or may not have the batch,
//! so a numbered batch is *in doubt*. It must then keep its numbers and its records, because a broker recognizes a
//! retry only by them. The types enforce this: such a batch is an [`InDoubt`], which has no method that renumbers or
//! splits it. Only a [`ProofOfAbsence`], which shows that the partition lacks the batch, turns it back into a draft.
//!
//! Three similar methods describe a batch that has had a lost attempt:
//!
//! | the batch | `has_lost_attempt` | `may_be_written` | `is_in_doubt` |
//! | --- | --- | --- | --- |
//! | has a sequence number | yes | yes | yes |
//! | has none, because the producer is not idempotent | yes | yes | no |
//! | has since been proven absent | yes | no | no |

use std::ops::Range;

use bytes::Bytes;
use kt_formats::TopicPartition;
use kt_formats::record::{self, BatchHeader, BatchOptions, Compression, RecordBatchBuilder, RecordError};

use super::inquiry::ProofOfAbsence;
use super::request::Rejection;
use super::{BatchId, Part, Sequence, Written};

#[derive(Debug)]
pub(super) enum State {
    Queued,
    InFlight,
    /// The batch is written, and waits until the batches before it have their outcomes.
    Written(Written),
    /// The request has failed. The producer handles that once no batch of the partition is in flight.
    Rejected(Rejection),
    /// The leader has rejected the batch's retry as out of order. The response to a later batch may still show that
    /// this batch was written. See the module `doubt`.
    Skipped,
}

/// A batch that was pushed, or a part of it.
#[derive(Debug)]
pub(super) struct Batch {
    pub id: BatchId,
    /// The indexes of these records in the batch that was pushed.
    pub records: Range<usize>,
    pub state: State,
    content: Content,
}

#[derive(Debug)]
enum Content {
    Draft(Draft),
    InDoubt(InDoubt),
}

/// Records that may be numbered and split, because the partition lacks them or the producer is not idempotent.
#[derive(Debug)]
struct Draft {
    bytes: Bytes,
    /// Whether `sequence` has been written into the header in `bytes`.
    is_stamped: bool,
    sequence: Option<Sequence>,
    /// Whether an attempt has ended without a definite response. That request may still reach the broker. With a
    /// `sequence`, this means that the batch was in doubt and has since been proven absent.
    has_lost_attempt: bool,
}

/// Records that the partition may have under these numbers.
#[derive(Debug)]
struct InDoubt {
    bytes: Bytes,
    sequence: Sequence,
}

impl Batch {
    pub fn new(id: BatchId, bytes: Bytes) -> Self {
        let header = bytes.first_chunk().map(BatchHeader::parse);
        let count = header.map_or(0, |header| header.record_count);

        Self {
            id,
            records: 0..usize::try_from(count).unwrap_or(0),
            state: State::Queued,
            content: Content::Draft(Draft::new(bytes)),
        }
    }

    pub fn bytes(&self) -> &Bytes {
        match &self.content {
            Content::Draft(Draft { bytes, .. }) | Content::InDoubt(InDoubt { bytes, .. }) => bytes,
        }
    }

    pub fn record_count(&self) -> i32 {
        i32::try_from(self.records.len()).unwrap_or(i32::MAX)
    }

    /// A batch that cannot be parsed counts as compressed.
    pub fn is_compressed(&self) -> bool {
        parse(self.bytes()).and_then(|batch| batch.header.compression()) != Ok(Compression::None)
    }

    pub fn max_timestamp_ms(&self) -> i64 {
        parse(self.bytes()).map_or(record::NO_TIMESTAMP, |batch| batch.header.max_timestamp)
    }

    pub fn part(&self, partition: &TopicPartition) -> Part {
        Part {
            batch: self.id,
            partition: partition.clone(),
            records: self.records.clone(),
            bytes: self.bytes().clone(),
        }
    }

    /// The sequence under which the partition may have this batch. `None` unless the batch is in doubt.
    pub fn sequence_in_doubt(&self) -> Option<Sequence> {
        match &self.content {
            Content::Draft(_) => None,
            Content::InDoubt(in_doubt) => Some(in_doubt.sequence),
        }
    }

    pub fn is_in_doubt(&self) -> bool {
        self.sequence_in_doubt().is_some()
    }

    /// Whether the partition may have these records. Without idempotence a batch has no sequence, so after a lost
    /// attempt it stays a draft, and nothing can prove that it is absent.
    pub fn may_be_written(&self) -> bool {
        match &self.content {
            Content::Draft(draft) => draft.has_lost_attempt && draft.sequence.is_none(),
            Content::InDoubt(_) => true,
        }
    }

    /// Whether a request with these records has had no definite response, even if they are known not to be written.
    pub fn has_lost_attempt(&self) -> bool {
        match &self.content {
            Content::Draft(draft) => draft.has_lost_attempt,
            Content::InDoubt(_) => true,
        }
    }

    /// Notes that an attempt has ended without a definite response. A batch with a sequence number is then in doubt.
    pub fn note_lost_attempt(&mut self) {
        let Content::Draft(draft) = &mut self.content else {
            return;
        };

        match draft.sequence {
            Some(sequence) => {
                let bytes = std::mem::take(&mut draft.bytes);
                self.content = Content::InDoubt(InDoubt { bytes, sequence });
            }
            None => draft.has_lost_attempt = true,
        }
    }

    /// Turns a batch in doubt back into a draft. The proof is not read: it only forces the caller to have one.
    pub fn clear_doubt(&mut self, _proof: &ProofOfAbsence) {
        if let Content::InDoubt(in_doubt) = &mut self.content {
            self.content = Content::Draft(Draft {
                bytes: std::mem::take(&mut in_doubt.bytes),
                is_stamped: true,
                sequence: Some(in_doubt.sequence),
                has_lost_attempt: true,
            });
        }
    }

    /// Notes that the batch will be sent under another producer id. No earlier request has used that id, so a numbered
    /// draft no longer has a lost attempt. Its next `stamp` replaces the numbers.
    pub fn forget_numbers(&mut self) {
        if let Content::Draft(draft) = &mut self.content
            && draft.sequence.is_some()
        {
            draft.has_lost_attempt = false;
        }
    }

    /// Writes the sequence into a draft's header. Returns false if the batch is unchanged, because it is in doubt or
    /// already has that sequence.
    pub fn stamp(&mut self, sequence: Option<Sequence>, is_transactional: bool) -> bool {
        match &mut self.content {
            Content::Draft(draft) => draft.stamp(sequence, is_transactional),
            Content::InDoubt(_) => false,
        }
    }

    /// Splits the batch into one part of `first_count` records, followed by parts of `later_count` records. Returns
    /// `None` for a batch in doubt, and if there would be only one part.
    pub fn split(&self, first_count: usize, later_count: usize) -> Result<Option<Vec<Self>>, RecordError> {
        let Content::Draft(draft) = &self.content else {
            return Ok(None);
        };
        if first_count >= self.records.len() {
            return Ok(None);
        }

        let whole = parse(&draft.bytes)?;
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
                let record = records.next().ok_or_else(truncated)??;
                builder.append_record(&record);
            }

            parts.push(Self {
                id: self.id,
                records: start..end,
                state: State::Queued,
                content: Content::Draft(Draft {
                    bytes: builder.build(),
                    is_stamped: false,
                    ..*draft
                }),
            });
            start = end;
        }

        Ok(Some(parts))
    }
}

impl Draft {
    fn new(bytes: Bytes) -> Self {
        Self {
            bytes,
            is_stamped: false,
            sequence: None,
            has_lost_attempt: false,
        }
    }

    /// Writes the producer id and the sequence number into the header. Returns false if it already has them.
    fn stamp(&mut self, sequence: Option<Sequence>, is_transactional: bool) -> bool {
        if self.is_stamped && self.sequence == sequence {
            return false;
        }

        // Without idempotence, the producer id, the epoch and the sequence number are all -1. That removes the numbers
        // that a batch had in the cluster from which it was copied.
        let (id_and_epoch, number) = match sequence {
            Some(Sequence { producer, number }) => ((producer.id, producer.epoch), number),
            None => ((-1, -1), -1),
        };

        // `Vec::from` copies the bytes only if they are shared, for example with the caller that pushed the batch.
        let bytes = Vec::from(std::mem::take(&mut self.bytes));
        let base_offset = 0;
        self.bytes = record::batch::stamped(bytes, base_offset, id_and_epoch, number, is_transactional).into();
        self.sequence = sequence;
        self.is_stamped = true;
        true
    }
}

fn truncated() -> RecordError {
    RecordError::Corrupt("a batch is truncated".to_owned())
}

pub(super) fn parse(bytes: &[u8]) -> Result<record::Batch<'_>, RecordError> {
    record::Batch::parse(bytes)?.ok_or_else(truncated)
}
