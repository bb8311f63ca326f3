//! A topic's log settings (Kafka: `LogConfig`).

use crate::record::{Compression, TimestampType};

/// Log settings of one partition, with Kafka's defaults. Durations are in milliseconds, sizes in bytes. As in Kafka, -1
/// means no limit for some of them.
#[derive(Debug, Clone, PartialEq)]
pub struct LogConfig {
    pub segment_bytes: u64,
    pub segment_ms: i64,
    /// Segments roll up to this much earlier than `segment_ms`, so that logs do not all roll together.
    pub segment_jitter_ms: i64,
    /// Maximum size of an offset or time index. A full index rolls the segment.
    pub segment_index_bytes: u64,
    pub index_interval_bytes: u64,
    pub max_message_bytes: usize,
    /// Limits each record of a compressed batch.
    #[doc(hidden)]
    pub max_decompressed_message_bytes: usize,
    /// `compression.type`. `None` means `producer`.
    pub compression_type: Option<Compression>,
    /// `compression.<codec>.level` for the codec above.
    pub compression_level: Option<i32>,
    pub retention_ms: i64,
    pub retention_bytes: i64,
    /// Whether `cleanup.policy` includes `delete`.
    pub delete: bool,
    /// Whether `cleanup.policy` includes `compact`.
    pub compact: bool,
    pub delete_retention_ms: i64,
    pub message_timestamp_type: TimestampType,
    pub message_timestamp_before_max_ms: i64,
    pub message_timestamp_after_max_ms: i64,
    pub min_cleanable_dirty_ratio: f64,
    pub min_compaction_lag_ms: i64,
    pub max_compaction_lag_ms: i64,
    /// How long the files of a deleted segment, renamed to `.deleted`, stay on disk.
    pub file_delete_delay_ms: i64,
    /// Whether new segments are allocated at full size. Unused space is trimmed on roll or close.
    pub preallocate: bool,
    /// Flush after this many records. `i64::MAX` leaves flushing to the operating system.
    pub flush_messages: i64,
    pub flush_ms: i64,
}

impl LogConfig {
    /// Returns the age at which a segment rolls. In a compacted log that is at most `max.compaction.lag.ms`, because
    /// the cleaner skips the active segment.
    pub(super) fn max_segment_ms(&self) -> i64 {
        match self.compact && self.max_compaction_lag_ms > 0 {
            true => self.segment_ms.min(self.max_compaction_lag_ms),
            false => self.segment_ms,
        }
    }
}

impl Default for LogConfig {
    fn default() -> Self {
        const DAY_MS: i64 = 24 * 60 * 60 * 1000;
        LogConfig {
            segment_bytes: 1 << 30,
            segment_ms: 7 * DAY_MS,
            segment_jitter_ms: 0,
            segment_index_bytes: 10 << 20,
            index_interval_bytes: 4096,
            max_message_bytes: 1_048_588,
            max_decompressed_message_bytes: 2_147_483_639,
            compression_type: None,
            compression_level: None,
            retention_ms: 7 * DAY_MS,
            retention_bytes: -1,
            delete: true,
            compact: false,
            delete_retention_ms: DAY_MS,
            message_timestamp_type: TimestampType::CreateTime,
            message_timestamp_before_max_ms: i64::MAX,
            message_timestamp_after_max_ms: 60 * 60 * 1000,
            min_cleanable_dirty_ratio: 0.5,
            min_compaction_lag_ms: 0,
            max_compaction_lag_ms: i64::MAX,
            file_delete_delay_ms: 60_000,
            preallocate: false,
            flush_messages: i64::MAX,
            flush_ms: i64::MAX,
        }
    }
}
