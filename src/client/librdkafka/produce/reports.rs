//! Collects a producer's delivery reports, and decides what each of them proves. librdkafka's thread adds them, and the
//! caller's thread takes them.
//!
//! A report shows only the last attempt of a record. librdkafka calls a record "not persisted" after
//! `NOT_LEADER_OR_FOLLOWER`, which a leader also returns if it moves after it has stored the record. So a record counts
//! as not written only if the broker has rejected it for good, or if it cannot have been in any request.

use std::collections::{BTreeSet, HashMap};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use kt_formats::TopicPartition;
use parking_lot::Mutex;
use rdkafka::message::{BorrowedMessage, Message};
use tokio::sync::Notify;

use super::Failure;
use super::handover::Handover;
use crate::error::ApiError;
use crate::producer::record::Receipt;

#[derive(Default)]
pub(super) struct Reports {
    pub failed: Mutex<Vec<Failure>>,
    /// Notified for each failure and each receipt.
    pub wakeup: Notify,
    /// Set only if the caller wants a receipt for each acknowledged record.
    pub receipts: OnceLock<Mutex<Vec<Receipt>>>,
    /// Set only for an idempotent producer.
    pub handover: Option<Handover>,
    pub acknowledged: AtomicU64,
    pub failed_partitions: Mutex<BTreeSet<TopicPartition>>,
    /// Whether a batch has failed after it was sent.
    has_failed_batch: AtomicBool,
    positions: Mutex<HashMap<i32, Position>>,
}

/// How far a partition has acknowledged this producer's records.
#[derive(Debug, Default)]
struct Position {
    /// The offset after the last one.
    end: i64,
    /// The records before this offset may have an earlier copy.
    suspect_end: i64,
}

impl Reports {
    fn note_completed(&self, line: u64) {
        if let Some(handover) = &self.handover {
            handover.ages.note_completed(line);
        }
    }

    /// Keeps a failure for the caller. Unlike `fail`, this does not add to `failed_partitions`.
    pub fn push_failure(&self, failed: Failure) {
        self.note_completed(failed.line);
        self.failed.lock().push(failed);
        self.wakeup.notify_one();
    }

    /// Records the failure of a message, and notes its partition in `failed_partitions`.
    pub fn fail(&self, message: &impl Message, line: u64, error: ApiError, may_be_written: bool) {
        // The partition is -1 if the record has failed before it was partitioned.
        if message.partition() >= 0 {
            let partition = TopicPartition::new(message.topic(), message.partition());
            self.failed_partitions.lock().insert(partition);
        }

        self.push_failure(Failure {
            may_be_written,
            ..Failure::not_written(message.topic(), (message.key(), message.payload()), line, error)
        });
    }

    pub fn has_failed_batch(&self) -> bool {
        self.has_failed_batch.load(Ordering::Acquire)
    }

    /// For a record whose last attempt has failed with `error`.
    pub fn note_failure(&self, message: &BorrowedMessage<'_>, line: u64, error: ApiError) {
        let was_sent = broker_of(message).is_some();
        if was_sent {
            self.has_failed_batch.store(true, Ordering::Release);
        }

        let may_be_written = is_possibly_persisted(message) || (was_sent && error.is_retriable());
        self.fail(message, line, error, may_be_written);
    }

    /// For a record that librdkafka reports as written.
    pub fn note_success(&self, message: &BorrowedMessage<'_>, line: u64) {
        if let Some(handover) = &self.handover
            && let Err(unproven) = self.check_written_once(message, handover.batch_limit.records)
        {
            let may_be_written = true;
            return self.fail(message, line, unproven, may_be_written);
        }

        self.acknowledged.fetch_add(1, Ordering::Relaxed);
        self.note_completed(line);

        if let Some(receipts) = self.receipts.get() {
            receipts.lock().push(Receipt {
                line,
                partition: message.partition(),
                offset: Some(message.offset()).filter(|offset| *offset >= 0),
            });
            self.wakeup.notify_one();
        }
    }

    fn check_written_once(&self, message: &BorrowedMessage<'_>, batch_records: usize) -> Result<(), ApiError> {
        // SAFETY: the message is alive, and is that of a delivery report.
        unsafe { check_acknowledged(message.ptr()) }?;

        let mut positions = self.positions.lock();
        let position = positions.entry(message.partition()).or_default();
        let offset = message.offset();

        // A failed batch leaves a gap in its partition's sequence, after which librdkafka takes a new epoch for all
        // partitions. A broker does not recognize a retry in the new epoch. Its first copy would lie between the last
        // acknowledged record and this one, so it has at most that many records.
        if self.has_failed_batch() && offset > position.end {
            let skipped = offset - position.end;
            position.suspect_end = offset + skipped.min(batch_records as i64);
        }
        position.end = position.end.max(offset + 1);

        if (0..position.suspect_end).contains(&offset) {
            return Err(ApiError::kafka(
                "records were written, but possibly twice, because another batch had run out of retries",
            ));
        }
        Ok(())
    }
}

/// The broker that has got the record's last attempt. `None` if the record has failed in librdkafka's queue.
fn broker_of(message: &BorrowedMessage<'_>) -> Option<i32> {
    // SAFETY: the message is alive, and is that of a delivery report.
    let id = unsafe { rdkafka_sys::rd_kafka_message_broker_id(message.ptr()) };

    (id >= 0).then_some(id)
}

/// Whether librdkafka knows that the broker may have stored a record that it reports as failed.
pub(super) fn is_possibly_persisted(message: &BorrowedMessage<'_>) -> bool {
    // SAFETY: the message is alive, and is that of a delivery report.
    let status = unsafe { rdkafka_sys::rd_kafka_message_status(message.ptr()) };

    status != rdkafka_sys::rd_kafka_msg_status_t::RD_KAFKA_MSG_STATUS_NOT_PERSISTED
}

/// Checks a record that librdkafka reports as written.
///
/// # Errors
/// No broker has acknowledged it. librdkafka has only inferred its success from that of a later batch, which a broker
/// that does not know the producer accepts with any sequence number (KAFKA-14312).
///
/// # Safety
/// `message` is that of a delivery report, and is alive.
pub(in crate::librdkafka) unsafe fn check_acknowledged(
    message: *const rdkafka_sys::rd_kafka_message_t,
) -> Result<(), ApiError> {
    // SAFETY: guaranteed by the caller.
    let broker_id = unsafe { rdkafka_sys::rd_kafka_message_broker_id(message) };

    if broker_id < 0 {
        return Err(ApiError::kafka(
            "records may be missing: their request has failed, and the broker has only acknowledged later ones",
        ));
    }
    Ok(())
}
