//! Single records and their failures, as both kt's producer and librdkafka's report them.

use std::time::Duration;

use kt_formats::wire::ErrorCode;

use super::record_size;
use crate::config_def;
use crate::error::ApiError;
use crate::props::Properties;

/// The default of `batch.size`.
pub(crate) const KAFKAS_BATCH_BYTES: usize = 16_384;

/// A record without headers. `None` is null.
pub type KeyAndValue<'a> = (Option<&'a [u8]>, Option<&'a [u8]>);

/// A record that could not be delivered.
#[derive(Clone, Debug)]
pub struct FailedRecord {
    pub topic: String,
    /// In bytes; `None` for a null key.
    pub key_len: Option<usize>,
    pub value_len: Option<usize>,
    pub error: ApiError,
}

/// A record to send.
#[derive(Clone, Copy, Debug, Default)]
pub struct OutgoingRecord<'a> {
    pub topic: &'a str,
    /// `None` chooses one by the key's murmur2 hash, as in Java.
    pub partition: Option<i32>,
    pub key: Option<&'a [u8]>,
    pub value: Option<&'a [u8]>,
    pub headers: &'a [(String, Option<Vec<u8>>)],
    /// Milliseconds since 1970; `None` means now. librdkafka cannot write 0, so that fails.
    pub timestamp: Option<i64>,
}

/// Where a record was written.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Receipt {
    /// The number that the caller has passed with the record, usually its line in the input.
    pub line: u64,
    pub partition: i32,
    /// `None` with `acks=0`, and if the broker has only confirmed that a retry was a duplicate.
    pub offset: Option<i64>,
}

/// A failed record, with its place in the caller's input.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Failure {
    pub record: FailedRecord,
    /// The number that the caller has passed with the record, usually its line in the input.
    pub line: u64,
    /// Whether the topic may have the record anyway, for example because a response was lost.
    pub may_be_written: bool,
}

impl Failure {
    pub fn not_written(topic: &str, (key, value): KeyAndValue<'_>, line: u64, error: ApiError) -> Self {
        Self {
            record: FailedRecord {
                topic: topic.to_owned(),
                key_len: key.map(<[u8]>::len),
                value_len: value.map(<[u8]>::len),
                error,
            },
            line,
            may_be_written: false,
        }
    }
}

/// Checks that a record can be sent, and returns its size as Java estimates it. The size includes `headers`.
///
/// # Errors
/// The record is too large, or has the timestamp 0. librdkafka cannot write that timestamp, and kt's own producer
/// rejects it too, so that both behave alike.
#[inline(always)]
pub(crate) fn checked_size(
    limits: &record_size::Limits,
    record: &OutgoingRecord<'_>,
    headers: &[(impl AsRef<[u8]>, Option<Vec<u8>>)],
) -> Result<usize, ApiError> {
    let size = record_size::with_headers(record, headers);
    if let Some(e) = limits.error(size) {
        return Err(e);
    }
    if record.timestamp == Some(0) {
        let why =
            "The timestamp 0 cannot be written: librdkafka would replace it with the current time. Use 1 instead.";
        return Err(ApiError::with_text(ErrorCode::INVALID_TIMESTAMP, why));
    }
    Ok(size)
}

/// Reads one of librdkafka's limits on a number of records. The value 0 means no limit.
pub(crate) fn record_limit(props: &Properties, key: &str) -> Result<Option<usize>, ApiError> {
    let Some(text) = props.get(key) else { return Ok(None) };

    match text.trim().parse() {
        Ok(0) => Ok(None),
        Ok(records) => Ok(Some(records)),
        Err(_) => Err(config_def::invalid(key, text, "Not a number of records")),
    }
}

pub(crate) fn buffer_exhausted(size: usize, max_block: Duration) -> ApiError {
    let ms = max_block.as_millis();
    ApiError::with_class(
        "org.apache.kafka.clients.producer.BufferExhaustedException",
        format!("Failed to allocate {size} bytes within the configured max blocking time {ms} ms."),
    )
}

pub(crate) fn expired() -> ApiError {
    ApiError::timeout("Expiring record(s): not acknowledged within delivery.timeout.ms")
}

/// The error for a record whose partition does not exist. librdkafka detects this without a broker, and kt gives such
/// local errors of librdkafka the code `NETWORK_EXCEPTION`. kt's own producer reports the same error.
pub(crate) fn unknown_partition() -> ApiError {
    ApiError::with_text(ErrorCode::NETWORK_EXCEPTION, "the topic has no such partition")
}
