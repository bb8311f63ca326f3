//! A *segment* is one file of record batches. This module has its entry in the manifest, and checks and reads the file.
//!
//! The checksum of the whole file is verified before any of its records are used. A file can be compressed and
//! encrypted, and then consists of several *parts*, one for each time that the writer has appended to it.

use std::io::{self, Read};
use std::ops::Not;

use bytes::{Buf, Bytes};
use kt_formats::TopicPartition;
use kt_formats::record::batch::{self, RECORD_BATCH_OVERHEAD};
use kt_formats::record::{Batch, BatchHeader, Compression};
use serde::{Deserialize, Serialize};

use super::packing::{Encoding, Keys};
use super::store::Store;
use crate::error::{Result, about};

/// A file up to this size is read once and held in memory. That covers all files that kt writes to a bucket. A larger
/// file is read twice, in blocks: first to check it, and then to use it.
const IN_MEMORY_BYTES: u64 = 10 << 20;
const BLOCK_BYTES: u64 = 2 << 20;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Segment {
    pub base_offset: i64,
    /// The size that belongs to the backup. The file is longer if an interrupted run has appended to it.
    pub bytes: u64,
    pub crc32c: u32,
    #[serde(default)]
    pub encoding: Encoding,
    /// The random number of the backup run that has created the file. It is part of the file name in a store without
    /// locks, so that two writers never share a file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub run: Option<u32>,
    /// `None` in format version 1.
    pub contents: Option<RecordSummary>,
    /// Whether a run has found the file damaged. Each later run then checks it again.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub is_damaged: bool,
}

/// A summary of the records in a batch, a part or a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct RecordSummary {
    /// The offset after the last record.
    pub end: i64,
    pub records: i64,
    /// The oldest timestamp. Compressed batches are not unpacked for this, so only their first record counts.
    pub oldest_ms: i64,
    pub newest_ms: i64,
}

impl RecordSummary {
    pub fn of(batch: &Batch<'_>) -> Self {
        let header = &batch.header;
        let mut oldest_ms = header.base_timestamp;
        if matches!(header.compression(), Ok(Compression::None))
            && let Ok(mut records) = batch.records()
        {
            while let Some(Ok(record)) = records.next_meta() {
                oldest_ms = oldest_ms.min(record.timestamp);
            }
        }
        Self {
            end: header.next_offset(),
            records: header.record_count.into(),
            oldest_ms,
            // Some producers leave `max_timestamp` at -1.
            newest_ms: header.max_timestamp.max(header.base_timestamp),
        }
    }

    /// Combines this summary with that of the records which follow.
    pub fn followed_by(self, later: Self) -> Self {
        Self {
            end: later.end,
            records: self.records + later.records,
            oldest_ms: self.oldest_ms.min(later.oldest_ms),
            newest_ms: self.newest_ms.max(later.newest_ms),
        }
    }
}

/// How a file is damaged.
#[derive(Clone, Copy, Debug, thiserror::Error)]
pub(super) enum Flaw {
    #[error("it is missing")]
    Missing,
    #[error("it has {size} of {wanted} bytes")]
    Short { size: u64, wanted: u64 },
    #[error("its checksum does not match")]
    Checksum,
}

impl Segment {
    /// The path of the file within the backup: `TOPIC-PARTITION/BASE_OFFSET[-RUN].EXTENSION`.
    pub fn name(&self, partition: &TopicPartition) -> String {
        let run = self.run.map(|run| format!("-{run:08x}")).unwrap_or_default();
        format!(
            "{partition}/{:020}{run}.{}",
            self.base_offset,
            self.encoding.extension()
        )
    }

    /// Whether a file in the directory of a partition is named like a segment.
    pub fn is_name(file: &str) -> bool {
        let Some((stem, extension)) = file.split_once('.') else {
            return false;
        };

        // The run number is optional.
        let (offset, run) = stem.split_once('-').unwrap_or((stem, "00000000"));

        let is_offset = offset.len() == 20 && offset.parse::<u64>().is_ok();
        let is_run_number = run.len() == 8 && u32::from_str_radix(run, 16).is_ok();
        let is_known_extension = Encoding::ALL.iter().any(|encoding| encoding.extension() == extension);
        is_offset && is_run_number && is_known_extension
    }

    /// Compares the actual size of the file with the manifest. `None` means that the file is missing.
    pub fn check_size(&self, size: Option<u64>) -> Result<(), Flaw> {
        match size {
            None => Err(Flaw::Missing),
            Some(size) if size < self.bytes => Err(Flaw::Short {
                size,
                wanted: self.bytes,
            }),
            Some(_) => Ok(()),
        }
    }

    /// Checks the file's size and checksum. The inner error means that the file is damaged. The outer error means that
    /// the store has failed, which says nothing about the file.
    pub fn open<'a>(&self, store: &'a dyn Store, partition: &TopicPartition) -> Result<Result<IntactFile<'a>, Flaw>> {
        let name = self.name(partition);
        if let Err(flaw) = self.check_size(store.size(&name)?) {
            return Ok(Err(flaw));
        }

        let mut file = IntactFile {
            store,
            name,
            encoding: self.encoding,
            size: self.bytes,
            position: 0,
            block: Bytes::new(),
        };
        let mut crc = 0;
        while file.position < file.size {
            file.fetch_block()?;
            crc = crc32c::crc32c_append(crc, &file.block);
        }

        // A small file is now entirely in `block`. A large file must be read again from its start.
        if file.size > IN_MEMORY_BYTES {
            file.position = 0;
            file.block = Bytes::new();
        }

        if crc != self.crc32c {
            return Ok(Err(Flaw::Checksum));
        }
        Ok(Ok(file))
    }
}

/// A file that has passed its check.
pub(super) struct IntactFile<'a> {
    store: &'a dyn Store,
    name: String,
    encoding: Encoding,
    size: u64,
    /// The position in the file at which the next block starts.
    position: u64,
    /// The bytes that have been fetched from the store, but not yet consumed.
    block: Bytes,
}

/// Reads and validates the next batch. Returns `None` at the end of the input.
fn read_batch(part: &mut dyn Read) -> io::Result<Option<(BatchHeader, Bytes)>> {
    let mut bytes = Vec::new();
    if part.take(RECORD_BATCH_OVERHEAD as u64).read_to_end(&mut bytes)? == 0 {
        return Ok(None);
    }

    let size = batch::batch_size(&bytes).map_err(io::Error::other)?;
    let rest = size.unwrap_or(0).saturating_sub(RECORD_BATCH_OVERHEAD);
    // The size is not verified yet, so it must not cause a huge allocation.
    bytes.reserve_exact(rest.min(BLOCK_BYTES as usize));
    part.take(rest as u64).read_to_end(&mut bytes)?;

    let batch = Batch::parse(&bytes)
        .map_err(io::Error::other)?
        .ok_or(io::ErrorKind::UnexpectedEof)?;
    batch.ensure_valid().map_err(io::Error::other)?;
    Ok(Some((batch.header, bytes.into())))
}

impl IntactFile<'_> {
    fn fetch_block(&mut self) -> Result {
        let block_size = if self.size > IN_MEMORY_BYTES {
            BLOCK_BYTES
        } else {
            self.size
        };
        let end = self.size.min(self.position + block_size);
        self.block = self.store.read(&self.name, self.position..end)?;
        self.position = end;
        Ok(())
    }

    /// Calls `on_batch` for every batch, until `on_batch` returns `false`.
    pub fn visit(self, keys: &Keys, mut on_batch: impl FnMut(BatchHeader, Bytes) -> bool) -> Result {
        let path = self.store.path(&self.name);
        let mut visit_part = |part: &mut dyn Read| {
            while let Some((header, bytes)) = read_batch(part)? {
                if !on_batch(header, bytes) {
                    return Ok(false);
                }
            }
            Ok(true)
        };

        // An error of the store arrives wrapped in an `io::Error`, and is unwrapped here.
        keys.unpack(self.encoding, self, &mut visit_part)
            .map_err(|e| e.downcast().unwrap_or_else(about(&path)))
    }

    /// Reads the whole file, and summarizes its records.
    pub fn contents(self, keys: &Keys) -> Result<Option<RecordSummary>> {
        let mut total: Option<RecordSummary> = None;
        self.visit(keys, |_, bytes| {
            if let Some(batch) = Batch::of_any_magic(&bytes) {
                let contents = RecordSummary::of(&batch);
                total = Some(total.map_or(contents, |earlier| earlier.followed_by(contents)));
            }
            true
        })?;
        Ok(total)
    }
}

impl Read for IntactFile<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.block.is_empty() && self.position < self.size {
            self.fetch_block().map_err(io::Error::other)?;
        }
        (&mut self.block).reader().read(out)
    }
}
