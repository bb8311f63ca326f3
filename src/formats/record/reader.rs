//! Reads the records of a batch one at a time (Kafka: `DefaultRecord`).
//!
//! Uncompressed records are borrowed from the batch. Compressed ones pass through a buffer that the reader reuses.

use std::io::{BufRead, Read};
use std::ops::ControlFlow;

use super::batch::{BatchHeader, TimestampType, increment_sequence};
use super::limit::{MAX_DECOMPRESSED_BYTES, too_large};
use super::{Compression, NO_SEQUENCE, RecordError, varint};

/// For longer records of a compressed batch, [`RecordReader::next_meta`] skips the contents instead of buffering them.
const SKIM_ABOVE: usize = 4 << 20;

/// One record, borrowed from its batch or from its reader.
#[derive(Debug, Clone, Copy)]
pub struct Record<'a> {
    pub offset: i64,
    /// Milliseconds since 1970. In a LogAppendTime batch, the batch's maximum timestamp.
    pub timestamp: i64,
    pub timestamp_type: TimestampType,
    /// -1 if the batch has no sequence number.
    pub sequence: i32,
    pub attributes: u8,
    pub key: Option<&'a [u8]>,
    pub value: Option<&'a [u8]>,
    pub headers: Headers<'a>,
    /// Size of the record in the (decompressed) batch, including its length field.
    pub size_in_bytes: usize,
}

/// The properties of a record that validation needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RecordMeta {
    pub offset: i64,
    pub offset_delta: i32,
    pub timestamp: i64,
    pub attributes: u8,
    pub has_key: bool,
    pub size_in_bytes: usize,
}

/// One header of a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Header<'a> {
    /// Should be UTF-8, but is whatever the producer wrote.
    pub key: &'a [u8],
    pub value: Option<&'a [u8]>,
}

/// The headers of a record, already validated when the record was read.
#[derive(Debug, Clone, Copy, Default)]
pub struct Headers<'a> {
    left: usize,
    rest: &'a [u8],
}

impl<'a> Headers<'a> {
    pub fn len(&self) -> usize {
        self.left
    }

    pub fn is_empty(&self) -> bool {
        self.left == 0
    }

    /// Returns the encoded headers, without their count.
    pub(super) fn raw(&self) -> &'a [u8] {
        self.rest
    }
}

impl<'a> Iterator for Headers<'a> {
    type Item = Header<'a>;

    fn next(&mut self) -> Option<Header<'a>> {
        if self.left == 0 {
            return None;
        }
        self.left -= 1;
        read_header(&mut self.rest).ok()
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.left, Some(self.left))
    }
}

fn invalid(message: impl Into<String>) -> RecordError {
    RecordError::Invalid(message.into())
}

fn premature_end() -> RecordError {
    invalid("Incorrect declared batch size, premature EOF reached")
}

/// Returns the error for a field that extends past the end of its record.
fn invalid_structure() -> RecordError {
    invalid("Found invalid record structure")
}

#[inline(always)]
fn field_varint(bytes: &mut &[u8]) -> Result<i32, RecordError> {
    varint::read(bytes).map_err(|_| invalid_structure())
}

#[inline(always)]
fn take<'a>(bytes: &mut &'a [u8], length: usize) -> Result<&'a [u8], RecordError> {
    let (head, rest) = bytes.split_at_checked(length).ok_or_else(invalid_structure)?;
    *bytes = rest;
    Ok(head)
}

/// Reads a length-prefixed field. A negative length means null.
#[inline(always)]
fn nullable<'a>(bytes: &mut &'a [u8]) -> Result<Option<&'a [u8]>, RecordError> {
    match field_varint(bytes)? {
        length if length < 0 => Ok(None),
        length => take(bytes, length as usize).map(Some),
    }
}

fn read_header<'a>(bytes: &mut &'a [u8]) -> Result<Header<'a>, RecordError> {
    let length = field_varint(bytes)?;
    if length < 0 {
        return Err(invalid(format!("Invalid negative header key size {length}")));
    }
    Ok(Header {
        key: take(bytes, length as usize)?,
        value: nullable(bytes)?,
    })
}

/// The batch header fields needed to decode each record.
#[derive(Debug, Clone, Copy)]
struct Base {
    offset: i64,
    timestamp: i64,
    log_append_time: Option<i64>,
    sequence: i32,
}

impl Base {
    fn timestamp(&self, delta: i64) -> i64 {
        self.log_append_time
            .unwrap_or_else(|| self.timestamp.wrapping_add(delta))
    }

    fn offset(&self, delta: i32) -> i64 {
        self.offset.wrapping_add(i64::from(delta))
    }

    /// Parses the record after its length field and advances `bytes` past it. As in Kafka, fields may extend past
    /// `length`, which is only compared at the end.
    #[inline(always)]
    fn parse<'a>(&self, bytes: &mut &'a [u8], length: i32) -> Result<(Record<'a>, i32), RecordError> {
        let mut rest = *bytes;
        let attributes = take(&mut rest, 1)?[0];
        let timestamp_delta = varint::read_long(&mut rest).map_err(|_| invalid_structure())?;
        let offset_delta = field_varint(&mut rest)?;
        let key = nullable(&mut rest)?;
        let value = nullable(&mut rest)?;
        let count = field_varint(&mut rest)?;
        if count < 0 {
            return Err(invalid(format!("Found invalid number of record headers {count}")));
        }
        if count as usize > rest.len() {
            return Err(invalid(format!(
                "Found invalid number of record headers. {count} is larger than the remaining size of the buffer"
            )));
        }
        let first_header = rest;
        for _ in 0..count {
            read_header(&mut rest)?;
        }
        let headers = Headers {
            left: count as usize,
            rest: &first_header[..first_header.len() - rest.len()],
        };
        let read = bytes.len() - rest.len();
        if i64::from(length) != read as i64 {
            return Err(invalid(format!(
                "Invalid record size: expected to read {length} bytes in record payload, but instead read {read}"
            )));
        }
        *bytes = rest;
        let sequence = if self.sequence < 0 {
            NO_SEQUENCE
        } else {
            increment_sequence(self.sequence, offset_delta)
        };
        let record = Record {
            offset: self.offset(offset_delta),
            timestamp: self.timestamp(timestamp_delta),
            timestamp_type: match self.log_append_time {
                Some(_) => TimestampType::LogAppendTime,
                None => TimestampType::CreateTime,
            },
            sequence,
            attributes,
            key,
            value,
            headers,
            size_in_bytes: varint::size_of(length) + read,
        };
        Ok((record, offset_delta))
    }
}

enum Source<'a> {
    Slice(&'a [u8]),
    Stream {
        decoder: Box<dyn BufRead + Send + 'a>,
        /// The record, if the decoder's own buffer does not hold all of it.
        record: Vec<u8>,
        /// Bytes still to consume from the decoder's buffer: first the record's length field, then also the record.
        unconsumed: usize,
        /// Bytes that the decoder's buffer is known to hold, including the unconsumed ones.
        buffered: usize,
    },
}

/// Reads the records of one batch, decompressing them as needed. It ends after the first error. More than
/// [`MAX_DECOMPRESSED_BYTES`] are an error.
pub struct RecordReader<'a> {
    base: Base,
    source: Source<'a>,
    left: i32,
    /// The lengths of the decompressed records so far.
    decompressed: usize,
    ended: bool,
}

impl std::fmt::Debug for RecordReader<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RecordReader")
            .field("base", &self.base)
            .field("left", &self.left)
            .finish_non_exhaustive()
    }
}

impl<'a> RecordReader<'a> {
    /// Returns a reader for the records in `body`, the part of the batch after `header`.
    ///
    /// # Errors
    /// Fails for an unknown codec, a compressed stream with a malformed header, or a negative record count.
    pub fn new(header: &BatchHeader, body: &'a [u8]) -> Result<Self, RecordError> {
        let source = match header.compression()? {
            Compression::None => Source::Slice(body),
            codec => Source::Stream {
                decoder: codec.decoder(body).map_err(stream_error)?,
                record: Vec::new(),
                unconsumed: 0,
                buffered: 0,
            },
        };
        Self::of(header, source)
    }

    /// Like [`RecordReader::new`], for a body that has been decompressed.
    ///
    /// # Errors
    /// Fails for a negative record count.
    pub fn decompressed(header: &BatchHeader, body: &'a [u8]) -> Result<Self, RecordError> {
        Self::of(header, Source::Slice(body))
    }

    fn of(header: &BatchHeader, source: Source<'a>) -> Result<Self, RecordError> {
        if header.record_count < 0 {
            return Err(invalid(format!(
                "Found invalid record count {} in magic v{} batch",
                header.record_count, header.magic
            )));
        }
        let base = Base {
            offset: header.base_offset,
            timestamp: header.base_timestamp,
            log_append_time: (header.timestamp_type() == TimestampType::LogAppendTime).then_some(header.max_timestamp),
            sequence: header.base_sequence,
        };
        Ok(RecordReader {
            base,
            source,
            left: header.record_count,
            decompressed: 0,
            ended: false,
        })
    }

    /// Returns the next record, or `None` after as many as the header announced. This is not an `Iterator`, because a
    /// record of a compressed batch is valid only until the next call.
    #[allow(clippy::should_implement_trait)]
    pub fn next(&mut self) -> Option<Result<Record<'_>, RecordError>> {
        Some(
            self.next_length()?
                .and_then(|length| self.parse(length))
                .map(|(record, _)| record),
        )
    }

    /// Calls `each` for every record from offset `from` on, until it breaks. Then returns the next offset.
    ///
    /// # Errors
    /// A record is malformed. `each` has seen those before it.
    pub fn visit(
        mut self,
        from: i64,
        each: &mut dyn FnMut(&Record<'_>) -> ControlFlow<()>,
    ) -> Result<ControlFlow<i64>, RecordError> {
        while let Some(length) = self.next_length() {
            let (record, _) = self.parse(length?)?;
            if record.offset >= from && each(&record).is_break() {
                return Ok(ControlFlow::Break(record.offset.wrapping_add(1)));
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    /// Like [`RecordReader::next`], but does not buffer long keys or values of a compressed batch.
    pub fn next_meta(&mut self) -> Option<Result<RecordMeta, RecordError>> {
        self.next_meta_within(usize::MAX)
    }

    /// Like [`Self::next_meta`], but refuses to decompress a record that is longer than `max_bytes`.
    pub(super) fn next_meta_within(&mut self, max_bytes: usize) -> Option<Result<RecordMeta, RecordError>> {
        let length = match self.next_length()? {
            Ok(length) => length,
            Err(e) => return Some(Err(e)),
        };
        if length as usize > max_bytes && matches!(self.source, Source::Stream { .. }) {
            self.ended = true;
            return Some(Err(invalid(format!(
                "Invalid record size: {length} exceeds the configured maximum record size of {max_bytes}."
            ))));
        }
        if length as usize > SKIM_ABOVE && matches!(self.source, Source::Stream { .. }) {
            return Some(self.skim(length as usize));
        }
        Some(self.parse(length).map(|(record, offset_delta)| RecordMeta {
            offset: record.offset,
            offset_delta,
            timestamp: record.timestamp,
            attributes: record.attributes,
            has_key: record.key.is_some(),
            size_in_bytes: record.size_in_bytes,
        }))
    }

    /// Whether the reader has ended at [`MAX_DECOMPRESSED_BYTES`].
    pub(super) fn is_past_limit(&self) -> bool {
        self.decompressed > MAX_DECOMPRESSED_BYTES
    }

    /// Reads the length field of the next record, or checks that nothing follows the last one.
    #[inline(always)]
    fn next_length(&mut self) -> Option<Result<i32, RecordError>> {
        if self.ended {
            return None;
        }
        if let Source::Stream {
            decoder, unconsumed, ..
        } = &mut self.source
        {
            decoder.consume(std::mem::take(unconsumed));
        }
        if self.left == 0 {
            self.ended = true;
            return match self.at_end() {
                Ok(true) => None,
                Ok(false) => Some(Err(invalid(
                    "Incorrect declared batch size, records still remaining in file",
                ))),
                Err(e) => Some(Err(e)),
            };
        }
        self.left -= 1;
        let length = match &mut self.source {
            Source::Slice(rest) => varint::read(rest),
            Source::Stream {
                decoder,
                unconsumed,
                buffered,
                ..
            } => match read_length(decoder) {
                Ok(length) if length.value < 0 => Err(premature_end()),
                Ok(length) => {
                    (*unconsumed, *buffered) = (length.unconsumed, length.buffered);
                    self.decompressed += length.value as usize;
                    match self.decompressed > MAX_DECOMPRESSED_BYTES {
                        true => Err(stream_error(too_large(MAX_DECOMPRESSED_BYTES))),
                        false => Ok(length.value),
                    }
                }
                Err(e) => Err(e),
            },
        };
        match length {
            Ok(length) => Some(Ok(length)),
            Err(e) => self.fail(e),
        }
    }

    fn fail<T>(&mut self, e: RecordError) -> Option<Result<T, RecordError>> {
        self.ended = true;
        Some(Err(e))
    }

    fn at_end(&mut self) -> Result<bool, RecordError> {
        match &mut self.source {
            Source::Slice(rest) => Ok(rest.is_empty()),
            Source::Stream { decoder, .. } => decoder
                .fill_buf()
                .map(<[u8]>::is_empty)
                .map_err(|e| invalid(format!("Error checking for remaining bytes after reading batch: {e}"))),
        }
    }

    #[inline(always)]
    fn parse(&mut self, length: i32) -> Result<(Record<'_>, i32), RecordError> {
        self.ended = true; // reset on success
        let base = self.base;
        let parsed = match &mut self.source {
            Source::Slice(rest) if (rest.len() as i64) < i64::from(length) => {
                return Err(invalid(format!(
                    "Invalid record size: expected {length} bytes in record payload, \
                     but instead the buffer has only {} remaining bytes.",
                    rest.len()
                )));
            }
            Source::Slice(rest) => base.parse(rest, length)?,
            Source::Stream {
                decoder,
                record,
                unconsumed,
                buffered,
            } => {
                let end = *unconsumed + length as usize;
                if *buffered >= end {
                    let start = std::mem::replace(unconsumed, end);
                    let bytes = decoder.fill_buf().map_err(stream_error)?;
                    base.parse(&mut bytes.get(start..end).ok_or_else(premature_end)?, length)?
                } else {
                    decoder.consume(std::mem::take(unconsumed));
                    record.clear();
                    decoder.take(length as u64).read_to_end(record).map_err(stream_error)?;
                    if record.len() < length as usize {
                        return Err(invalid(format!(
                            "Invalid record size: expected {length} bytes in record payload, but the record payload reached EOF."
                        )));
                    }
                    base.parse(&mut &record[..], length)?
                }
            }
        };
        self.ended = false;
        Ok(parsed)
    }

    /// Reads the first fields of a long compressed record and skips the rest.
    fn skim(&mut self, length: usize) -> Result<RecordMeta, RecordError> {
        let Source::Stream {
            decoder,
            record,
            unconsumed,
            ..
        } = &mut self.source
        else {
            return Err(premature_end());
        };
        self.ended = true;
        decoder.consume(std::mem::take(unconsumed));
        record.clear();
        let mut rest = decoder.take(length as u64);
        // Attributes and three varints take 21 bytes at most.
        (&mut rest).take(21).read_to_end(record).map_err(stream_error)?;
        std::io::copy(&mut rest, &mut std::io::sink()).map_err(stream_error)?;
        if rest.limit() > 0 {
            return Err(premature_end());
        }
        let mut head = &record[..];
        let attributes = take(&mut head, 1)?[0];
        let timestamp = self.base.timestamp(varint::read_long(&mut head)?);
        let offset_delta = varint::read(&mut head)?;
        let has_key = varint::read(&mut head)? >= 0;
        self.ended = false;
        let size_in_bytes = varint::size_of(length as i32) + length;
        Ok(RecordMeta {
            offset: self.base.offset(offset_delta),
            offset_delta,
            timestamp,
            attributes,
            has_key,
            size_in_bytes,
        })
    }
}

fn stream_error(e: std::io::Error) -> RecordError {
    invalid(format!("Failed to decompress record stream: {e}"))
}

/// The length field of a record in a stream.
struct Length {
    value: i32,
    /// Bytes of the field still to consume from the decoder's buffer.
    unconsumed: usize,
    /// Bytes that the decoder's buffer is known to hold.
    buffered: usize,
}

#[inline]
fn read_length(decoder: &mut dyn BufRead) -> Result<Length, RecordError> {
    let buffer = decoder.fill_buf().map_err(stream_error)?;
    if let Some(mut bytes) = buffer.get(..5) {
        return Ok(Length {
            value: varint::read(&mut bytes).map_err(|_| premature_end())?,
            unconsumed: 5 - bytes.len(),
            buffered: buffer.len(),
        });
    }
    let mut raw = [0u8; 5];
    for at in 0..raw.len() {
        let byte = *decoder
            .fill_buf()
            .map_err(stream_error)?
            .first()
            .ok_or_else(premature_end)?;
        decoder.consume(1);
        raw[at] = byte;
        if byte & 0x80 == 0 {
            return Ok(Length {
                value: varint::read(&mut &raw[..=at])?,
                unconsumed: 0,
                buffered: 0,
            });
        }
    }
    Err(premature_end())
}
