//! Estimates the size of a record exactly as Java's producer does. Java compares this size with `max.request.size` and
//! `buffer.memory` before it queues a record (`KafkaProducer.ensureValidRecordSize`).
//!
//! `upper_bound` is that estimate. `with_headers`, `of_parts` and `of_value` compute the same number for callers that
//! hold a record in another form.

use crate::error::ApiError;
use crate::producer::record::OutgoingRecord;
use crate::props::Properties;
use kt_formats::record::varint;

/// Overhead of a batch plus that of a record, in bytes.
pub(super) const OVERHEAD: usize = 61 + 21;

const TOO_LARGE: &str = "org.apache.kafka.common.errors.RecordTooLargeException";

/// Returns `max.request.size` in bytes, 1 MiB by default.
pub fn max_request_size(props: &Properties) -> usize {
    let given = props
        .get("max.request.size")
        .and_then(|value| value.trim().parse().ok());
    given.unwrap_or(1_048_576)
}

/// Returns Java's upper bound, in bytes, for a batch of only this record
/// (`AbstractRecords.estimateSizeInBytesUpperBound`).
pub fn upper_bound(record: &OutgoingRecord<'_>) -> usize {
    with_headers(record, record.headers)
}

/// Like [`upper_bound`], with these headers instead of the record's.
#[inline]
pub(crate) fn with_headers(record: &OutgoingRecord<'_>, headers: &[(impl AsRef<[u8]>, Option<Vec<u8>>)]) -> usize {
    let [key, value] = [record.key, record.value].map(|bytes| field_size(bytes.map(<[u8]>::len)));
    OVERHEAD + key + value + varint_size(headers.len()) + of_headers(headers)
}

/// Returns the size of the headers alone: their keys and values with length prefixes, but not their count.
#[inline]
pub(crate) fn of_headers(headers: &[(impl AsRef<[u8]>, Option<Vec<u8>>)]) -> usize {
    let sizes = headers
        .iter()
        .map(|(key, value)| field_size(Some(key.as_ref().len())) + field_size(value.as_ref().map(Vec::len)));
    sizes.sum()
}

/// Like [`upper_bound`], for the parts of a record.
#[inline]
pub(crate) fn of_parts(key: Option<&[u8]>, value: &[u8], headers: &[(&str, Option<&[u8]>)]) -> usize {
    let header_sizes = headers
        .iter()
        .map(|(name, value)| field_size(Some(name.len())) + field_size(value.map(<[u8]>::len)));
    let all_headers = varint_size(headers.len()) + header_sizes.sum::<usize>();

    OVERHEAD + field_size(key.map(<[u8]>::len)) + field_size(Some(value.len())) + all_headers
}

/// Like [`upper_bound`], for a record with only a value of this size.
pub fn of_value(bytes: usize) -> usize {
    OVERHEAD + field_size(None) + field_size(Some(bytes)) + varint_size(0)
}

/// Returns the size of a length-prefixed field. The length of null is -1, which takes one byte.
#[inline]
fn field_size(bytes: Option<usize>) -> usize {
    bytes.map_or(1, |count| varint_size(count) + count)
}

#[inline]
fn varint_size(count: usize) -> usize {
    varint::size_of_long(i64::try_from(count).unwrap_or(i64::MAX))
}

/// Returns Java's error for a record that is too large.
pub fn too_large(size: usize, limit: usize) -> ApiError {
    ApiError::with_class(
        TOO_LARGE,
        format!(
            "The message is {size} bytes when serialized which is larger than {limit}, which is the value of the \
             max.request.size configuration."
        ),
    )
}

/// Returns [`too_large`] if `size` exceeds `limit`, which is `max.request.size`. [`Limits::error`] also checks
/// `buffer.memory`.
#[inline]
pub fn size_error(size: usize, limit: usize) -> Option<ApiError> {
    (size > limit).then(|| too_large(size, limit))
}

/// The limits of a producer on a single record.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    max_request_size: usize,
    buffer_memory: usize,
}

impl Limits {
    pub fn new(props: &Properties) -> Self {
        let buffer_memory = props.get("buffer.memory").and_then(|value| value.trim().parse().ok());
        Self {
            max_request_size: max_request_size(props),
            buffer_memory: buffer_memory.unwrap_or(32 << 20),
        }
    }

    pub(crate) fn max_request_size(&self) -> usize {
        self.max_request_size
    }

    pub(crate) fn buffer_memory(&self) -> usize {
        self.buffer_memory
    }

    /// Returns Java's error for a record of `size` bytes if that exceeds `max.request.size` or `buffer.memory`.
    #[inline]
    pub fn error(&self, size: usize) -> Option<ApiError> {
        if size <= self.max_request_size.min(self.buffer_memory) {
            return None;
        }
        Some(self.exceeded_by(size))
    }

    #[cold]
    fn exceeded_by(&self, size: usize) -> ApiError {
        if size > self.max_request_size {
            return too_large(size, self.max_request_size);
        }

        let text = format!(
            "The message is {size} bytes when serialized which is larger than the total memory buffer you have \
             configured with the buffer.memory configuration."
        );
        ApiError::with_class(TOO_LARGE, text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_match_java() {
        let of = |size: usize| {
            let value = vec![0; size];
            upper_bound(&OutgoingRecord {
                value: Some(&value),
                ..OutgoingRecord::default()
            })
        };
        // As reported by Kafka 4.3.1 for values of these sizes.
        assert_eq!((of(1), of(2_000_000)), (86, 2_000_088));
        assert_eq!([1, 2_000_000].map(of_value), [86, 2_000_088]);
        assert_eq!([0, 63, 64, 8191, 8192].map(varint_size), [1, 1, 2, 2, 3]);
    }
}
