//! Tests whether a batch begins at a position of a file, and searches for the next such position.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::path::Path;

use crc_fast::{CrcAlgorithm, Digest};
use kt_formats::files::FileAt;
use kt_formats::log::Window;
use kt_formats::record::batch::{
    ATTRIBUTES_OFFSET, LEGACY_OVERHEAD, LOG_OVERHEAD, MAGIC_OFFSET, MIN_RECORD_SIZE, RECORD_BATCH_OVERHEAD,
};
use kt_formats::record::legacy::LegacyBatch;
use kt_formats::record::{BatchHeader, RecordError};

use super::{DamageKind, Run, Seen};

/// The checksum of this many bytes is always computed, and in one piece.
const SMALL_BYTES: u64 = 32 << 10;

/// Checksums of larger ranges that turn out wrong may cost this many times the size of the file. Without a limit, a
/// file of headers that each claim the rest of it would take quadratic time.
const MAX_WASTED_PASSES: u64 = 16;

/// The bits of a batch's attributes that have a meaning.
const KNOWN_ATTRIBUTES: i16 = 0x7f;

#[derive(Debug)]
pub(super) enum Probe {
    Valid(BatchHeader),
    /// With the header, if it looks like that of a damaged batch.
    Invalid(Option<BatchHeader>),
}

#[derive(Debug)]
pub(super) struct Reader {
    file: File,
    size: u64,
    window: Window,
    /// The bytes that were read for large checksums that did not match.
    pub wasted_bytes: u64,
}

impl Reader {
    pub fn open(path: &Path) -> io::Result<Self> {
        let file = File::open(path)?;

        Ok(Reader {
            size: file.metadata()?.len(),
            file,
            window: Window::default(),
            wasted_bytes: 0,
        })
    }

    /// The size of the file when it was opened.
    pub fn size(&self) -> u64 {
        self.size
    }

    /// Returns fewer bytes at the end of the file.
    pub fn bytes(&mut self, position: u64, length: usize) -> io::Result<&[u8]> {
        let length = self.size.saturating_sub(position).min(length as u64);

        self.window.get(&self.file, position, length as usize, self.size)
    }

    /// Whether a batch with this base offset may begin at a position. It can be far away, so the buffer stays as it is.
    pub fn has_offset_at(&self, position: u64, offset: i64) -> io::Result<bool> {
        let mut bytes = [0; 8];
        if position + bytes.len() as u64 > self.size {
            return Ok(false);
        }

        self.file.read_exact_at(&mut bytes, position)?;
        Ok(i64::from_be_bytes(bytes) == offset)
    }

    /// Visits the valid batches from `position` on that are whole in the buffer. Returns the position after them.
    ///
    /// This is the same as calling [`Reader::probe`] for each, but much faster for small batches.
    pub fn visit_buffered(&mut self, position: u64, mut visit: impl FnMut(&Seen<'_>)) -> io::Result<u64> {
        let buffered = self.window.at_least(&self.file, position, 1, self.size)?;
        let mut rest = buffered;

        while let Some(header) = plausible_batch_header(rest)
            && let Some((bytes, after)) = rest.split_at_checked(header.size_in_bytes())
            && crc_fast::crc32_iscsi(&bytes[ATTRIBUTES_OFFSET..]) == header.crc
        {
            visit(&Seen {
                position: position + (buffered.len() - rest.len()) as u64,
                header: &header,
                control_bytes: if header.is_control() { bytes } else { &[] },
            });
            rest = after;
        }
        Ok(position + (buffered.len() - rest.len()) as u64)
    }

    pub fn probe(&mut self, position: u64) -> io::Result<Probe> {
        let Some(header) = self.plausible_header(position)? else {
            return Ok(Probe::Invalid(None));
        };

        let end = position + header.size_in_bytes() as u64;
        if end <= self.size && self.has_checksum(position..end, &header)? {
            return Ok(Probe::Valid(header));
        }
        Ok(Probe::Invalid(Some(header).filter(|header| !header.is_legacy())))
    }

    pub fn plausible_header(&mut self, position: u64) -> io::Result<Option<BatchHeader>> {
        Ok(plausible_header(self.bytes(position, RECORD_BATCH_OVERHEAD)?))
    }

    /// The offset of a run's first record. A compressed message of magic 0 or 1 has to be decompressed for that.
    pub fn first_offset(&mut self, run: &Run) -> io::Result<i64> {
        let mut first = run.offsets.start;
        let Some(header) = self.plausible_header(run.bytes.start)?.filter(BatchHeader::is_legacy) else {
            return Ok(first);
        };

        let message = LegacyBatch::new(self.bytes(run.bytes.start, header.size_in_bytes())?);
        let read = message.records().and_then(|records| {
            records.for_each(|record| {
                first = first.min(record.offset);
                Ok::<_, RecordError>(())
            })
        });
        Ok(read.map_or(run.offsets.start, |()| first))
    }

    pub fn control_bytes(&mut self, position: u64, header: &BatchHeader) -> io::Result<&[u8]> {
        if !header.is_control() {
            return Ok(&[]);
        }
        self.bytes(position, header.size_in_bytes())
    }

    /// Whether these bytes are the batch with this header, whatever its length says.
    pub fn has_checksum(&mut self, batch: Range<u64>, header: &BatchHeader) -> io::Result<bool> {
        let (algorithm, skipped) = if header.is_legacy() {
            (CrcAlgorithm::Crc32IsoHdlc, MAGIC_OFFSET)
        } else {
            (CrcAlgorithm::Crc32Iscsi, ATTRIBUTES_OFFSET)
        };
        let covered = batch.start + skipped as u64..batch.end;
        let length = covered.end.saturating_sub(covered.start);

        if length <= SMALL_BYTES {
            let bytes = self.bytes(covered.start, length as usize)?;
            let crc = match algorithm {
                CrcAlgorithm::Crc32Iscsi => crc_fast::crc32_iscsi(bytes),
                _ => crc_fast::crc32_iso_hdlc(bytes),
            };
            return Ok(crc == header.crc);
        }

        if self.wasted_bytes > self.size * MAX_WASTED_PASSES {
            return Ok(false);
        }

        let is_match = self.checksum_in_pieces(covered, algorithm)? == header.crc;
        if !is_match {
            self.wasted_bytes += length;
        }
        Ok(is_match)
    }

    /// A damaged length can claim a gigabyte, so the batch is never held in memory.
    fn checksum_in_pieces(&mut self, mut rest: Range<u64>, algorithm: CrcAlgorithm) -> io::Result<u32> {
        let mut digest = Digest::new(algorithm);

        while !rest.is_empty() {
            let buffered = self.window.at_least(&self.file, rest.start, 1, self.size)?;
            let length = (buffered.len() as u64).min(rest.end - rest.start);
            digest.update(&buffered[..length as usize]);
            rest.start += length;
        }
        Ok(digest.finalize() as u32)
    }

    /// Returns the first position from `position` on that has a plausible header, or the size of the file.
    pub fn next_candidate(&mut self, mut position: u64) -> io::Result<u64> {
        while position + LEGACY_OVERHEAD as u64 <= self.size {
            let wanted = (self.size - position).min(RECORD_BATCH_OVERHEAD as u64) as usize;
            let buffered = self.window.at_least(&self.file, position, wanted, self.size)?;

            // Only positions with a whole header in the buffer are searched. The next read begins after them.
            let count = buffered.len() - wanted + 1;
            if let Some(index) = first_header(buffered, count) {
                return Ok(position + index as u64);
            }
            position += count as u64;
        }
        Ok(self.size)
    }

    /// Returns how many zeros there are from `position` on.
    pub fn count_zeros(&mut self, position: u64) -> io::Result<u64> {
        let mut end = position;

        while end < self.size {
            let buffered = self.window.at_least(&self.file, end, 1, self.size)?;
            let zeros = leading_zeros(buffered);
            end += zeros as u64;
            if zeros < buffered.len() {
                break;
            }
        }
        Ok(end - position)
    }

    /// Tells what Kafka finds wrong at a position at which it expects a batch.
    pub fn diagnose(&mut self, position: u64) -> io::Result<DamageKind> {
        let left = self.size - position;
        if left <= MAGIC_OFFSET as u64 + 1 {
            return Ok(DamageKind::Incomplete);
        }
        if self.count_zeros(position)? == left {
            return Ok(DamageKind::Zeros);
        }

        let mut head = [0; RECORD_BATCH_OVERHEAD];
        let available = self.bytes(position, RECORD_BATCH_OVERHEAD)?;
        head[..available.len()].copy_from_slice(available);
        let header = BatchHeader::parse(&head);

        if header.batch_length < MIN_RECORD_SIZE {
            return Ok(DamageKind::BadLength(header.batch_length));
        }
        if header.size_in_bytes() as u64 > left {
            return Ok(DamageKind::Incomplete);
        }

        let header = BatchHeader::legacy(&head)
            .filter(BatchHeader::is_legacy)
            .unwrap_or(header);
        if header.magic < 0 || !self.has_checksum(position..position + header.size_in_bytes() as u64, &header)? {
            return Ok(DamageKind::BadChecksum);
        }
        if header.magic > 2 {
            return Ok(DamageKind::UnknownMagic(header.magic));
        }

        Ok(DamageKind::OutOfOrder {
            first: header.base_offset,
            last: header.last_offset(),
            leader_epoch: header.partition_leader_epoch,
        })
    }
}

/// Returns the first of `count` positions in `bytes` that has a plausible header.
fn first_header(bytes: &[u8], count: usize) -> Option<usize> {
    let mut index = 0;

    while index < count {
        let magics = &bytes[index + MAGIC_OFFSET..count + MAGIC_OFFSET];
        index += memchr::memchr3(0, 1, 2, magics)?;
        if plausible_header(&bytes[index..]).is_some() {
            return Some(index);
        }

        // No batch has a length of zero, so zeros can be skipped until the length would reach beyond them.
        let zeros = leading_zeros(&bytes[index..]);
        index += zeros.saturating_sub(LOG_OVERHEAD).max(1);
    }
    None
}

fn leading_zeros(bytes: &[u8]) -> usize {
    const BLOCK: [u8; 256] = [0; 256];

    // Comparing whole blocks is much faster on the gigabyte of a preallocated segment.
    let (blocks, _) = bytes.as_chunks();
    let skipped = blocks.iter().take_while(|block| **block == BLOCK).count() * BLOCK.len();

    skipped + bytes[skipped..].iter().take_while(|byte| **byte == 0).count()
}

/// Returns the header at the start of `bytes`, if a broker could have written it.
fn plausible_header(bytes: &[u8]) -> Option<BatchHeader> {
    plausible_batch_header(bytes).or_else(|| plausible_legacy_header(bytes))
}

#[inline]
fn plausible_batch_header(bytes: &[u8]) -> Option<BatchHeader> {
    let header = BatchHeader::parse(bytes.first_chunk()?);
    let is_plausible = header.magic == 2
        && header.size_in_bytes() >= RECORD_BATCH_OVERHEAD
        && header.attributes & !KNOWN_ATTRIBUTES == 0
        && header.last_offset_delta >= 0
        && header.record_count >= 0;

    is_plausible.then_some(header)
}

fn plausible_legacy_header(bytes: &[u8]) -> Option<BatchHeader> {
    const KNOWN_LEGACY_ATTRIBUTES: u8 = 0x0f;
    /// No broker was run with larger messages, and most lengths in random bytes are above it.
    const MAX_LENGTH: i32 = 128 << 20;

    let header = BatchHeader::legacy(bytes).filter(BatchHeader::is_legacy)?;
    let key_size_at = if header.magic == 0 { 18 } else { 26 };
    let key_size = i32::from_be_bytes(*bytes.get(key_size_at..)?.first_chunk()?);

    let is_plausible = (MIN_RECORD_SIZE..MAX_LENGTH).contains(&header.batch_length)
        && bytes[MAGIC_OFFSET + 1] & !KNOWN_LEGACY_ATTRIBUTES == 0
        && (-1..header.batch_length).contains(&key_size)
        && header.crc != 0;

    is_plausible.then_some(header)
}
