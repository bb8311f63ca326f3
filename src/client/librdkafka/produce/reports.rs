//! Collects a producer's delivery reports. librdkafka's thread adds them, and the caller's thread takes them.
//!
//! A report has one of three outcomes:
//!
//! - The record is acknowledged. It is counted, and gets a *receipt* with its offset if the caller wants receipts.
//! - The record has failed, and is kept until the caller takes the failures.
//! - The record's batch was too large for the topic. The record waits in the resend queue, until [`super::in_order`]
//!   sends it again in a smaller batch.

use std::collections::{BTreeSet, HashMap};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use kt_formats::TopicPartition;
use parking_lot::Mutex;
use rdkafka::message::{BorrowedMessage, Message, OwnedMessage};
use tokio::sync::Notify;

use super::Failure;
use super::deadline::Deadline;
use crate::error::ApiError;
use crate::producer::record::Receipt;

/// The fewest bytes that a record takes in a batch besides its key, value and headers.
const RECORD_OVERHEAD: usize = 7;

/// The data that accompanies a record to its delivery report. It is packed into librdkafka's opaque pointer, to avoid
/// an allocation.
#[derive(Clone, Copy, Debug)]
pub(super) struct Tag {
    /// The number by which the caller identifies the record, usually its line of input.
    pub line: u64,
    /// Only serves to estimate batch sizes, so it may saturate.
    pub header_bytes: usize,
}

impl Tag {
    /// The lowest bits of the packed tag hold `header_bytes`, and the others hold `line`.
    const HEADER_BITS: u32 = 24;
    const MAX_HEADER_BYTES: usize = (1 << Self::HEADER_BITS) - 1;

    pub fn pack(self) -> usize {
        ((self.line as usize) << Self::HEADER_BITS) | self.header_bytes.min(Self::MAX_HEADER_BYTES)
    }

    pub fn unpack(opaque: usize) -> Self {
        Self {
            line: (opaque >> Self::HEADER_BITS) as u64,
            header_bytes: opaque & Self::MAX_HEADER_BYTES,
        }
    }
}

#[derive(Default)]
pub(super) struct Reports {
    pub failed: Mutex<Vec<Failure>>,
    /// Notified for each failure, each record to resend, and each receipt.
    pub wakeup: Notify,
    /// Set only if the caller wants a receipt for each acknowledged record.
    pub receipts: OnceLock<Mutex<Vec<Receipt>>>,
    /// Set only if kt enforces the delivery timeout instead of librdkafka.
    pub deadline: OnceLock<Deadline>,
    pub acknowledged: AtomicU64,
    pub failed_partitions: Mutex<BTreeSet<TopicPartition>>,
    has_failed: AtomicBool,
    /// Whether `resend_queue` has records.
    has_records_to_resend: AtomicBool,
    resend_queue: Mutex<ResendQueue>,
    /// Whether acknowledged records are added to `accepted_bytes`.
    is_counting: AtomicBool,
    /// The bytes that each partition has accepted. `in_order` learns from them how large a batch may be.
    accepted_bytes: Mutex<HashMap<i32, usize>>,
}

/// A record whose batch was too large, and that waits to be sent again.
pub(super) struct RecordToResend {
    pub message: OwnedMessage,
    pub tag: Tag,
}

#[derive(Default)]
struct ResendQueue {
    records: Vec<RecordToResend>,
    /// The partitions of `records`.
    partitions: BTreeSet<TopicPartition>,
    /// The partitions that accepted later records while earlier ones were waiting in `records`.
    reordered: BTreeSet<TopicPartition>,
}

impl Reports {
    fn note_completed(&self, line: u64) {
        if let Some(deadline) = self.deadline.get() {
            deadline.note_completed(line);
        }
    }

    /// Whether the delivery timeout has passed. Always false if librdkafka enforces it.
    pub fn has_expired(&self) -> bool {
        self.deadline.get().is_some_and(Deadline::has_expired)
    }

    /// Keeps a failure for the caller. Unlike `fail`, this does not add to `failed_partitions`.
    pub fn push_failure(&self, failed: Failure) {
        self.note_completed(failed.line);
        self.failed.lock().push(failed);
        self.has_failed.store(true, Ordering::Release);
        self.wakeup.notify_one();
    }

    /// Records the failure of a message, and notes its partition in `failed_partitions`.
    pub fn fail(&self, message: &impl Message, tag: Tag, error: ApiError, may_be_written: bool) {
        // The partition is -1 if the record has failed before it was partitioned.
        if message.partition() >= 0 {
            let partition = TopicPartition::new(message.topic(), message.partition());
            self.failed_partitions.lock().insert(partition);
        }

        self.push_failure(Failure {
            may_be_written,
            ..Failure::not_written(message.topic(), (message.key(), message.payload()), tag.line, error)
        });
    }

    /// Whether any record has ever failed.
    pub fn has_failed(&self) -> bool {
        self.has_failed.load(Ordering::Acquire)
    }

    pub fn queue_for_resend(&self, message: &BorrowedMessage<'_>, tag: Tag) {
        let mut resend_queue = self.resend_queue.lock();
        resend_queue
            .partitions
            .insert(TopicPartition::new(message.topic(), message.partition()));
        let message = message.detach();
        resend_queue.records.push(RecordToResend { message, tag });
        self.has_records_to_resend.store(true, Ordering::Release);
        self.wakeup.notify_one();
    }

    pub fn has_records_to_resend(&self) -> bool {
        self.has_records_to_resend.load(Ordering::Acquire)
    }

    pub fn take_records_to_resend(&self) -> Vec<RecordToResend> {
        let mut resend_queue = self.resend_queue.lock();
        self.has_records_to_resend.store(false, Ordering::Release);
        resend_queue.partitions.clear();
        std::mem::take(&mut resend_queue.records)
    }

    pub fn reordered_partitions(&self) -> Vec<TopicPartition> {
        self.resend_queue.lock().reordered.iter().cloned().collect()
    }

    pub fn acknowledge(&self, message: &impl Message, Tag { line, header_bytes }: Tag, offset: i64) {
        self.acknowledged.fetch_add(1, Ordering::Relaxed);
        self.note_completed(line);

        if let Some(receipts) = self.receipts.get() {
            receipts.lock().push(Receipt {
                line,
                partition: message.partition(),
                offset: Some(offset).filter(|offset| *offset >= 0),
            });
            self.wakeup.notify_one();
        }

        if self.is_counting.load(Ordering::Acquire) {
            let key_bytes = message.key().map_or(0, <[u8]>::len);
            let value_bytes = message.payload().map_or(0, <[u8]>::len);
            let bytes = RECORD_OVERHEAD + key_bytes + value_bytes + header_bytes;
            *self.accepted_bytes.lock().entry(message.partition()).or_default() += bytes;
        }

        // This record has overtaken any record of its partition that still waits to be sent again.
        if self.has_records_to_resend() {
            let mut resend_queue = self.resend_queue.lock();
            let partition = TopicPartition::new(message.topic(), message.partition());
            if resend_queue.partitions.contains(&partition) {
                resend_queue.reordered.insert(partition);
            }
        }
    }

    /// Begins to count the bytes that each partition accepts.
    pub fn start_counting_bytes(&self) {
        self.is_counting.store(true, Ordering::Release);
    }

    /// Stops counting, and returns the most bytes that any one partition has accepted.
    pub fn stop_counting_bytes(&self) -> Option<usize> {
        self.is_counting.store(false, Ordering::Release);
        self.accepted_bytes.lock().drain().map(|(_, bytes)| bytes).max()
    }
}
