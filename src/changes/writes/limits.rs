//! What a topic's configs do to the records that are written to it.

use kt_client::admin::{Admin, ConfigEntry};
use kt_formats::record::Compression;

const DEFAULT_RETENTION_MS: i64 = 7 * 24 * 3_600_000;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Limits {
    /// `None` if the topic does not delete records by their age.
    pub retention_ms: Option<i64>,
    /// Of each partition. `None` if the topic does not delete records by size.
    pub retention_bytes: Option<i64>,
    pub is_compacted: bool,
    pub max_message_bytes: Option<usize>,
    /// Whether the broker replaces the timestamps of records.
    pub has_append_time: bool,
    /// These two are 0 if they are unknown.
    pub segment_bytes: u64,
    pub segment_ms: i64,
    pub min_compaction_lag_ms: i64,
    /// `None` if a record may stay uncompacted for ever.
    pub max_compaction_lag_ms: Option<i64>,
    /// `None` if the topic keeps the producer's compression.
    pub compression: Option<Compression>,
    /// Whether the configs cannot be read. Then `retention_ms` is Kafka's default, and nothing else is limited.
    pub is_assumed: bool,
}

impl Limits {
    /// `config` returns the effective value of a config.
    pub fn of<'a>(config: impl Fn(&str) -> Option<&'a str>) -> Self {
        let policy = config("cleanup.policy").unwrap_or_default();
        let retention = |name| {
            let limit: i64 = config(name)?.parse().ok()?;
            (policy.contains("delete") && limit >= 0).then_some(limit)
        };

        let millis = |name| config(name)?.parse::<i64>().ok();

        Self {
            retention_ms: retention("retention.ms"),
            retention_bytes: retention("retention.bytes"),
            is_compacted: policy.contains("compact"),
            max_message_bytes: config("max.message.bytes").and_then(|bytes| bytes.parse().ok()),
            has_append_time: config("message.timestamp.type") == Some("LogAppendTime"),
            segment_bytes: config("segment.bytes")
                .and_then(|bytes| bytes.parse().ok())
                .unwrap_or(0),
            segment_ms: millis("segment.ms").unwrap_or(0),
            min_compaction_lag_ms: millis("min.compaction.lag.ms").unwrap_or(0),
            max_compaction_lag_ms: millis("max.compaction.lag.ms").filter(|ms| *ms < i64::MAX),
            compression: match config("compression.type") {
                Some("uncompressed") => Some(Compression::None),
                name => name.and_then(Compression::from_name),
            },
            is_assumed: false,
        }
    }

    pub(super) fn assumed() -> Self {
        Self {
            retention_ms: Some(DEFAULT_RETENTION_MS),
            is_assumed: true,
            ..Self::default()
        }
    }

    /// Reads the limits of a topic. `None` if it cannot be described.
    pub async fn of_topic(admin: &Admin, topic: &str) -> Option<Self> {
        let facts = super::topic::look_up(admin.clone(), topic.to_owned(), None).await?;

        Some(facts.limits)
    }

    pub fn of_entries(entries: &[ConfigEntry]) -> Self {
        Self::of(|name| entries.iter().find(|entry| entry.name == name)?.value.as_deref())
    }

    /// Whether retention deletes a record with this timestamp at its next check.
    pub fn has_expired(&self, timestamp: i64, now_ms: i64) -> bool {
        let keeps_timestamp = timestamp >= 0 && !self.has_append_time;

        keeps_timestamp
            && self
                .retention_ms
                .is_some_and(|retention_ms| timestamp < now_ms - retention_ms)
    }
}
