//! The batches that wait for one partition, and its sequence numbers.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use kt_formats::TopicPartition;
use kt_formats::record::{self, BatchHeader, BatchOptions, RecordBatchBuilder, RecordError};
use tokio::time::Instant;
use uuid::Uuid;

use super::{BatchId, Part, Sequence};
use crate::error::ApiError;
use crate::net::backoff::Backoff;
use crate::waits::Wait;

/// A batch that was pushed, or a part of it.
#[derive(Debug)]
pub(super) struct Batch {
    id: BatchId,
    pub records: Range<usize>,
    pub bytes: Bytes,
}

impl Batch {
    pub fn new(id: BatchId, bytes: Bytes) -> Self {
        let count = bytes
            .first_chunk()
            .map_or(0, |header| BatchHeader::parse(header).record_count);
        Self {
            id,
            records: 0..usize::try_from(count).unwrap_or(0),
            bytes,
        }
    }

    pub fn part(&self, partition: &TopicPartition) -> Part {
        Part {
            batch: self.id,
            partition: partition.clone(),
            records: self.records.clone(),
            bytes: self.bytes.clone(),
        }
    }

    /// Deals its records out to about so many batches, in their order.
    fn split(&self, count: usize) -> Result<Vec<Self>, RecordError> {
        let whole = parse(&self.bytes)?;
        let options = BatchOptions {
            compression: whole.header.compression()?,
            ..BatchOptions::default()
        };
        let (mut records, mut parts) = (whole.records()?, Vec::new());
        let step = self.records.len().div_ceil(count);
        for first in self.records.clone().step_by(step) {
            let own = first..self.records.end.min(first + step);
            let mut builder = RecordBatchBuilder::new(options.clone());
            for _ in own.clone() {
                builder.append_record(&records.next().ok_or_else(cut_off)??);
            }
            parts.push(Self {
                id: self.id,
                records: own,
                bytes: builder.build(),
            });
        }
        Ok(parts)
    }
}

fn cut_off() -> RecordError {
    RecordError::Corrupt("a batch is cut off".to_owned())
}

pub(super) fn parse(bytes: &[u8]) -> Result<record::Batch<'_>, RecordError> {
    record::Batch::parse(bytes)?.ok_or_else(cut_off)
}

/// The attempts to write the first batch of a queue.
#[derive(Debug)]
pub(super) struct Attempt {
    pub since: Instant,
    /// The batch with its numbers.
    pub stamped: Option<Bytes>,
    /// Then it must be sent again exactly as it was.
    pub may_be_written: bool,
    /// Since when the brokers do not know its topic or partition.
    pub missing_since: Option<Instant>,
    /// The last error that may pass.
    pub obstacle: Option<ApiError>,
    pub is_logged: bool,
    /// Shared by the partitions that have failed together, so that the user is told of them in one line.
    pub wait: Option<Arc<Wait>>,
}

#[derive(Debug)]
pub(super) struct Queue {
    pub batches: VecDeque<Batch>,
    pub attempt: Option<Attempt>,
    /// Whether a call or a pause is under way for it.
    pub is_waiting: bool,
    /// That of the first batch.
    pub sequence: Option<Sequence>,
    /// Whether an earlier producer may have used that sequence for other records.
    pub is_inherited: bool,
    /// Whether the first batches are parts of one that may have been written whole. If it was, the broker rejects their
    /// sequence numbers. If it accepts the first part, it was not.
    pub is_split_in_doubt: bool,
    /// Nil until it is known, and before Kafka 2.8.
    pub topic_id: Uuid,
    pub has_seen_topic: bool,
    /// The size of the smallest batch that was too large.
    pub too_large_bytes: usize,
    /// The offset after the last record that was written.
    pub end_offset: i64,
    pub backoff: Backoff,
}

impl Queue {
    pub fn new(backoff: Backoff) -> Self {
        Self {
            batches: VecDeque::new(),
            attempt: None,
            is_waiting: false,
            sequence: None,
            is_inherited: false,
            is_split_in_doubt: false,
            topic_id: Uuid::nil(),
            has_seen_topic: false,
            too_large_bytes: usize::MAX,
            end_offset: 0,
            backoff,
        }
    }

    pub fn resume(&mut self, sequence: Sequence) {
        (self.sequence, self.is_inherited) = (Some(sequence), true);
    }

    pub fn attempt(&mut self) -> &mut Attempt {
        self.attempt.get_or_insert_with(|| Attempt {
            since: Instant::now(),
            stamped: None,
            may_be_written: false,
            missing_since: None,
            obstacle: None,
            is_logged: false,
            wait: None,
        })
    }

    pub fn may_be_written(&self) -> bool {
        self.is_split_in_doubt || self.attempt.as_ref().is_some_and(|attempt| attempt.may_be_written)
    }

    /// Whether the first two batches are parts of one that may have been written whole.
    pub fn has_more_parts_in_doubt(&self) -> bool {
        let first_two = self.batches.front().zip(self.batches.get(1));
        self.is_split_in_doubt && first_two.is_some_and(|(first, second)| first.id == second.id)
    }

    pub fn pop(&mut self) -> Option<Batch> {
        self.attempt = None;
        self.backoff.reset();
        self.batches.pop_front()
    }

    /// Replaces the first batch with about so many. Returns false if it has only one record.
    pub fn split_first(&mut self, count: usize) -> Result<bool, RecordError> {
        let Some(first) = self.batches.front().filter(|first| first.records.len() > 1) else {
            return Ok(false);
        };
        let parts = first.split(count)?;
        self.is_split_in_doubt = self.may_be_written();
        self.pop();
        for part in parts.into_iter().rev() {
            self.batches.push_front(part);
        }
        Ok(true)
    }

    /// Keeps only a batch that has been sent.
    pub fn discard(&mut self) {
        let is_sent = self.is_waiting && self.attempt.as_ref().is_some_and(|attempt| attempt.stamped.is_some());
        if is_sent || self.may_be_written() {
            self.batches.truncate(1);
        } else {
            self.batches.clear();
            self.attempt = None;
        }
    }
}
