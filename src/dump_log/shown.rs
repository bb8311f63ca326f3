//! Records for a front that prints them itself, as a consumer does, in place of Kafka's text.

use std::path::Path;

use kt_formats::TopicPartition;
use kt_formats::internal_topic::control::ControlType;
use kt_formats::record::legacy::LegacyRecord;
use kt_formats::record::{self, BatchHeader, TimestampType};
use kt_records::{OwnedRecord, Received, Record, Timestamp};

use crate::marks::Marks;
use crate::{Result, salvage, text};

/// A record that is not decoded yet.
#[derive(Debug)]
pub struct Shown {
    pub record: OwnedRecord,
    /// `None` if a `read_committed` consumer gets it.
    pub remark: Option<Remark>,
}

/// Why no consumer gets a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Remark {
    /// It is a transaction marker, or a record of the quorum.
    Control {
        name: &'static str,
        producer_id: i64,
    },
    BadChecksum,
    Uncommitted,
    Deleted,
}

/// The partition that the name of a file's directory, or of this directory, stands for. Otherwise it has no topic, and
/// the number -1.
pub fn partition_at(path: &Path) -> TopicPartition {
    let dir = if path.is_dir() { Some(path) } else { path.parent() };

    dir.and_then(salvage::partition_of)
        .unwrap_or_else(|| TopicPartition::new("", -1))
}

impl Shown {
    pub(crate) fn of(
        partition: &TopicPartition,
        batch: &BatchHeader,
        raw: &record::Record<'_>,
        is_valid: bool,
        marks: Marks,
    ) -> Result<Self> {
        let remark = if batch.is_control() {
            let id = text::control_type_id(raw.key.unwrap_or_default())?;

            Some(Remark::Control {
                name: ControlType::from_id(id).name(),
                producer_id: batch.producer_id,
            })
        } else {
            Remark::of(is_valid, marks)
        };

        Ok(Self {
            record: Record::of(partition, raw, |record| OwnedRecord::new(&record)),
            remark,
        })
    }

    /// For magic 0 and 1.
    pub(crate) fn of_legacy(
        partition: &TopicPartition,
        timestamp_type: Option<TimestampType>,
        raw: &LegacyRecord<'_>,
        is_batch_valid: bool,
        marks: Marks,
    ) -> Result<Self> {
        let received = Received {
            topic: &partition.topic,
            partition: partition.partition,
            offset: raw.offset,
            timestamp: match timestamp_type {
                None => Timestamp::None,
                Some(TimestampType::CreateTime) => Timestamp::Create(raw.timestamp),
                Some(TimestampType::LogAppendTime) => Timestamp::LogAppend(raw.timestamp),
            },
            key: raw.key()?,
            value: raw.value()?,
            ..Received::default()
        };

        Ok(Self {
            record: OwnedRecord::new(&received.into()),
            remark: Remark::of(is_batch_valid && raw.is_valid, marks),
        })
    }

    pub(crate) fn size_in_bytes(&self) -> usize {
        size_of::<Self>() + self.record.size_in_bytes()
    }
}

impl Remark {
    fn of(is_valid: bool, marks: Marks) -> Option<Self> {
        if !is_valid {
            Some(Self::BadChecksum)
        } else if marks.is_uncommitted {
            Some(Self::Uncommitted)
        } else if marks.is_deleted {
            Some(Self::Deleted)
        } else {
            None
        }
    }
}
