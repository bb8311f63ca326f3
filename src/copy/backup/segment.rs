//! A file of batches: its entry in the manifest, and how it is checked and read.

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

/// A file up to this size is read once, as are all that kt writes to a bucket. A larger one is read twice: to check it,
/// and to use it.
const WHOLE_BYTES: u64 = 10 << 20;
const BLOCK_BYTES: u64 = 2 << 20;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Segment {
    pub base_offset: i64,
    /// The file is longer if its run was cut short.
    pub bytes: u64,
    pub crc32c: u32,
    #[serde(default)]
    pub encoding: Encoding,
    /// Part of the name where there are no locks, so that no two writers have the same file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub run: Option<u32>,
    /// Version 1 does not tell.
    pub contents: Option<Contents>,
    /// A run has found it damaged, so each later one checks it again.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub is_damaged: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Contents {
    /// The offset after its last record.
    pub end: i64,
    pub records: i64,
    /// Of a compressed batch, only the first record counts.
    pub oldest_ms: i64,
    pub newest_ms: i64,
}

impl Contents {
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
            // Some producers leave the maximum at -1.
            newest_ms: header.max_timestamp.max(header.base_timestamp),
        }
    }

    pub fn and(self, later: Self) -> Self {
        Self {
            end: later.end,
            records: self.records + later.records,
            oldest_ms: self.oldest_ms.min(later.oldest_ms),
            newest_ms: self.newest_ms.max(later.newest_ms),
        }
    }
}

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
    pub fn name(&self, partition: &TopicPartition) -> String {
        let run = self.run.map(|run| format!("-{run:08x}")).unwrap_or_default();
        format!(
            "{partition}/{:020}{run}.{}",
            self.base_offset,
            self.encoding.extension()
        )
    }

    /// Whether a file in the directory of a partition has a name that kt gives.
    pub fn is_name(file: &str) -> bool {
        let Some((stem, extension)) = file.split_once('.') else {
            return false;
        };
        let (offset, run) = stem.split_once('-').unwrap_or((stem, "00000000"));
        (offset.len(), run.len()) == (20, 8)
            && offset.parse::<u64>().is_ok()
            && u32::from_str_radix(run, 16).is_ok()
            && Encoding::ALL.iter().any(|encoding| encoding.extension() == extension)
    }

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

    /// Checks the file. The outer error is one of the store, which says nothing about the file.
    pub fn open<'a>(&self, store: &'a dyn Store, partition: &TopicPartition) -> Result<Result<Intact<'a>, Flaw>> {
        let name = self.name(partition);
        if let Err(flaw) = self.check_size(store.size(&name)?) {
            return Ok(Err(flaw));
        }
        let mut file = Intact {
            store,
            name,
            encoding: self.encoding,
            size: self.bytes,
            position: 0,
            block: Bytes::new(),
        };
        let mut crc = 0;
        while file.position < file.size {
            file.fetch()?;
            crc = crc32c::crc32c_append(crc, &file.block);
        }
        if file.size > WHOLE_BYTES {
            (file.position, file.block) = (0, Bytes::new());
        }
        Ok(if crc == self.crc32c {
            Ok(file)
        } else {
            Err(Flaw::Checksum)
        })
    }
}

/// A file that has passed its check.
pub(super) struct Intact<'a> {
    store: &'a dyn Store,
    name: String,
    encoding: Encoding,
    size: u64,
    /// Where the next block starts.
    position: u64,
    block: Bytes,
}

fn read_batch(part: &mut dyn Read) -> io::Result<Option<(BatchHeader, Bytes)>> {
    let mut bytes = Vec::new();
    if part.take(RECORD_BATCH_OVERHEAD as u64).read_to_end(&mut bytes)? == 0 {
        return Ok(None);
    }
    let size = batch::batch_size(&bytes).map_err(io::Error::other)?;
    let rest = size.unwrap_or(0).saturating_sub(RECORD_BATCH_OVERHEAD);
    bytes.reserve_exact(rest.min(BLOCK_BYTES as usize));
    part.take(rest as u64).read_to_end(&mut bytes)?;
    let batch = Batch::parse(&bytes)
        .map_err(io::Error::other)?
        .ok_or(io::ErrorKind::UnexpectedEof)?;
    batch.ensure_valid().map_err(io::Error::other)?;
    Ok(Some((batch.header, bytes.into())))
}

impl Intact<'_> {
    fn fetch(&mut self) -> Result {
        let step = if self.size > WHOLE_BYTES {
            BLOCK_BYTES
        } else {
            self.size
        };
        let end = self.size.min(self.position + step);
        self.block = self.store.read(&self.name, self.position..end)?;
        self.position = end;
        Ok(())
    }

    /// Calls `each` with the batches, until it returns `false`.
    pub fn visit(self, keys: &Keys, mut each: impl FnMut(BatchHeader, Bytes) -> bool) -> Result {
        let path = self.store.path(&self.name);
        let mut visit_part = |part: &mut dyn Read| {
            while let Some((header, bytes)) = read_batch(part)? {
                if !each(header, bytes) {
                    return Ok(false);
                }
            }
            Ok(true)
        };
        keys.unpack(self.encoding, self, &mut visit_part)
            .map_err(|e| e.downcast().unwrap_or_else(about(&path)))
    }

    pub fn contents(self, keys: &Keys) -> Result<Option<Contents>> {
        let mut all = None;
        self.visit(keys, |_, bytes| {
            let own = Batch::of_any_magic(&bytes).as_ref().map(Contents::of);
            all = all.into_iter().chain(own).reduce(Contents::and);
            true
        })?;
        Ok(all)
    }
}

impl Read for Intact<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.block.is_empty() && self.position < self.size {
            self.fetch().map_err(io::Error::other)?;
        }
        (&mut self.block).reader().read(out)
    }
}
