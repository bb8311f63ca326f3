//! `.index`, `.timeindex` and `.txnindex` files, opened read-only.

use std::cmp::Ordering;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use super::InspectError;

const OFFSET_ENTRY: usize = 8;
/// Number of entries in the last 8 KiB of an index, which Kafka searches first.
const WARM_ENTRIES: usize = 8192 / OFFSET_ENTRY;
const TIME_ENTRY: usize = 12;
const ABORTED_TXN: usize = 34;

fn i32_at(bytes: &[u8], at: usize) -> i32 {
    bytes
        .get(at..at + 4)
        .and_then(|b| b.first_chunk())
        .map_or(0, |b| i32::from_be_bytes(*b))
}

fn i64_at(bytes: &[u8], at: usize) -> i64 {
    bytes
        .get(at..at + 8)
        .and_then(|b| b.first_chunk())
        .map_or(0, |b| i64::from_be_bytes(*b))
}

/// Reads a whole index, just as Kafka maps it whole. `segment.index.bytes` limits it to 10 MiB by default.
fn read(path: &Path) -> Result<Vec<u8>, InspectError> {
    super::read_whole(path).map_err(|e| match e.kind() {
        // Kafka creates the missing file and then rejects its size.
        std::io::ErrorKind::NotFound => {
            InspectError::Corrupt(format!("{}: no such index. Invalid max index size: -1", path.display()))
        }
        _ => InspectError::io(path, e),
    })
}

/// Reads the entries of an index up to the zeros that pad it. A broker has 20 MiB of those for each partition.
fn read_unpadded(path: &Path, entry_bytes: usize) -> io::Result<Vec<u8>> {
    let mut file = File::open(path)?;
    let mut bytes = Vec::new();
    let mut step = 256 * entry_bytes;

    loop {
        // The first entry can be zeros and still be in use.
        let checked = bytes.len().max(entry_bytes);
        bytes.reserve_exact(step);
        let read = file.by_ref().take(step as u64).read_to_end(&mut bytes)?;

        let mut entries = bytes.get(checked..).unwrap_or_default().chunks_exact(entry_bytes);
        if let Some(index) = entries.position(is_zeros) {
            bytes.truncate(checked + index * entry_bytes);
            break;
        }
        if read < step {
            break;
        }
        step = bytes.len();
    }

    if is_zeros(&bytes) {
        bytes.clear();
    }
    Ok(bytes)
}

fn is_zeros(bytes: &[u8]) -> bool {
    bytes.iter().all(|byte| *byte == 0)
}

fn absolute(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}

/// Position in the log of the batch that ends with `offset`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IndexEntry {
    pub offset: i64,
    /// Byte position in the log file. Negative only in a damaged index.
    pub position: i32,
}

/// An `.index` file. Kafka: `OffsetIndex`.
#[derive(Debug)]
pub struct OffsetIndexFile {
    path: PathBuf,
    base_offset: i64,
    bytes: Vec<u8>,
}

impl OffsetIndexFile {
    pub fn open(path: &Path, base_offset: i64) -> Result<Self, InspectError> {
        Ok(OffsetIndexFile {
            path: path.to_owned(),
            base_offset,
            bytes: read(path)?,
        })
    }

    /// Like `open`, but leaves out the zeros that pad the index of an active segment.
    #[doc(hidden)]
    pub fn open_unpadded(path: &Path, base_offset: i64) -> io::Result<Self> {
        Ok(OffsetIndexFile {
            path: path.to_owned(),
            base_offset,
            bytes: read_unpadded(path, OFFSET_ENTRY)?,
        })
    }

    /// Returns the number of whole entries in the file.
    pub fn len(&self) -> usize {
        self.bytes.len() / OFFSET_ENTRY
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the number of entries before the trailing zeros, which fill a live index and remain after a crash.
    pub fn used(&self) -> usize {
        let is_used = |n: &usize| *n == 0 || self.entry(*n).offset != self.base_offset;
        (0..self.len()).take_while(is_used).count()
    }

    /// Returns entry `n`, which must be below [`OffsetIndexFile::len`].
    pub fn entry(&self, n: usize) -> IndexEntry {
        let at = n * OFFSET_ENTRY;
        IndexEntry {
            offset: self.base_offset.wrapping_add(i64::from(i32_at(&self.bytes, at))),
            position: i32_at(&self.bytes, at + 4),
        }
    }

    /// Returns the last entry at or below `offset`, or the start of the log if there is none. If the index is out of
    /// order, returns the entry at which Kafka's search ends (`AbstractIndex.indexSlotRangeFor`).
    pub fn lookup(&self, offset: i64) -> IndexEntry {
        match self.slot(offset) {
            None => IndexEntry {
                offset: self.base_offset,
                position: 0,
            },
            Some(n) => self.entry(n),
        }
    }

    fn slot(&self, offset: i64) -> Option<usize> {
        let last = self.len().checked_sub(1)?;
        // Most lookups are near the end of an index, which stays in the page cache.
        let first_hot = last.saturating_sub(WARM_ENTRIES);
        if self.entry(first_hot).offset < offset {
            return Some(self.search(offset, first_hot, last));
        }
        (self.entry(0).offset <= offset).then(|| self.search(offset, 0, first_hot))
    }

    fn search(&self, offset: i64, mut low: usize, mut high: usize) -> usize {
        while low < high {
            let middle = (low + high).div_ceil(2);
            match self.entry(middle).offset.cmp(&offset) {
                Ordering::Greater => high = middle - 1,
                Ordering::Less => low = middle,
                Ordering::Equal => return middle,
            }
        }
        low
    }

    /// Runs the checks that the broker does at startup.
    ///
    /// # Errors
    /// Fails if the last offset is below the base offset or the size is not a multiple of the entry size.
    pub fn sanity_check(&self) -> Result<(), InspectError> {
        let path = absolute(&self.path);
        if let Some(last) = self.len().checked_sub(1).map(|n| self.entry(n).offset)
            && last < self.base_offset
        {
            return Err(InspectError::Corrupt(format!(
                "Corrupt index found, index file {} has non-zero size but the last offset is {last} \
                 which is less than the base offset {}",
                path.display(),
                self.base_offset
            )));
        }
        if !self.bytes.len().is_multiple_of(OFFSET_ENTRY) {
            return Err(InspectError::Corrupt(format!(
                "Index file {} is corrupt, found {} bytes which is neither positive nor a multiple of {OFFSET_ENTRY}",
                path.display(),
                self.bytes.len()
            )));
        }
        Ok(())
    }
}

/// The largest timestamp up to an offset.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TimeIndexEntry {
    /// Milliseconds since 1970.
    pub timestamp: i64,
    pub offset: i64,
}

/// A `.timeindex` file. Kafka: `TimeIndex`.
#[derive(Debug)]
pub struct TimeIndexFile {
    path: PathBuf,
    base_offset: i64,
    bytes: Vec<u8>,
}

impl TimeIndexFile {
    pub fn open(path: &Path, base_offset: i64) -> Result<Self, InspectError> {
        Ok(TimeIndexFile {
            path: path.to_owned(),
            base_offset,
            bytes: read(path)?,
        })
    }

    /// Like `open`, but leaves out the zeros that pad the index of an active segment.
    #[doc(hidden)]
    pub fn open_unpadded(path: &Path, base_offset: i64) -> io::Result<Self> {
        Ok(TimeIndexFile {
            path: path.to_owned(),
            base_offset,
            bytes: read_unpadded(path, TIME_ENTRY)?,
        })
    }

    /// Returns the number of whole entries in the file.
    pub fn len(&self) -> usize {
        self.bytes.len() / TIME_ENTRY
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the number of entries before the trailing zeros, which fill a live index and remain after a crash.
    pub fn used(&self) -> usize {
        let is_used = |n: &usize| *n == 0 || self.entry(*n).offset != self.base_offset;
        (0..self.len()).take_while(is_used).count()
    }

    /// Drops the entries at the end that are only zeros. A file with a partial entry stays as it is.
    #[doc(hidden)]
    pub fn without_padding(mut self) -> Self {
        if self.bytes.len().is_multiple_of(TIME_ENTRY) {
            let last_byte = self.bytes.iter().rposition(|byte| *byte != 0);
            let used = last_byte.map_or(0, |index| (index + 1).next_multiple_of(TIME_ENTRY));
            self.bytes.truncate(used);
        }
        self
    }

    /// Returns entry `n`, which must be below [`TimeIndexFile::len`].
    pub fn entry(&self, n: usize) -> TimeIndexEntry {
        let at = n * TIME_ENTRY;
        TimeIndexEntry {
            timestamp: i64_at(&self.bytes, at),
            offset: self.base_offset.wrapping_add(i64::from(i32_at(&self.bytes, at + 8))),
        }
    }

    /// Runs the checks that the broker does at startup.
    ///
    /// # Errors
    /// Fails if the last entry is before the first one or the base offset, or the size is not a multiple of the entry
    /// size.
    pub fn sanity_check(&self) -> Result<(), InspectError> {
        let path = absolute(&self.path);
        let corrupt = |what: &str, last: i64, first: i64| {
            Err(InspectError::Corrupt(format!(
                "Corrupt time index found, time index file ({}) has non-zero size but the last {what} is {last} \
                 which is less than the first {what} {first}",
                path.display()
            )))
        };
        if let Some(last) = self.len().checked_sub(1).map(|n| self.entry(n)) {
            let first = self.entry(0).timestamp;
            if last.timestamp < first {
                return corrupt("timestamp", last.timestamp, first);
            }
            if last.offset < self.base_offset {
                return corrupt("offset", last.offset, self.base_offset);
            }
        }
        if !self.bytes.len().is_multiple_of(TIME_ENTRY) {
            return Err(InspectError::Corrupt(format!(
                "Time index file {} is corrupt, found {} bytes which is neither positive nor a multiple of {TIME_ENTRY}",
                path.display(),
                self.bytes.len()
            )));
        }
        Ok(())
    }
}

/// An aborted transaction of a `.txnindex` file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TxnIndexEntry {
    pub version: i16,
    pub producer_id: i64,
    pub first_offset: i64,
    pub last_offset: i64,
    pub last_stable_offset: i64,
}

/// Reads all entries of a `.txnindex` file. A missing file counts as empty, and a truncated last entry is ignored.
///
/// # Errors
/// Fails for an entry of a later version.
pub fn read_txn_index(path: &Path) -> Result<Vec<TxnIndexEntry>, InspectError> {
    let bytes = match super::read_whole(path) {
        Ok(bytes) => bytes,
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(e) => return Err(InspectError::io(path, e)),
    };
    let entries = bytes.as_chunks::<ABORTED_TXN>().0.iter().map(|entry| {
        // The field has two bytes, but Kafka reads only the first.
        let version = i16::from(entry[0] as i8);
        if version > 0 {
            return Err(InspectError::Corrupt(format!(
                "Unexpected aborted transaction version {version} in transaction index {}, current version is 0",
                absolute(path).display()
            )));
        }
        Ok(TxnIndexEntry {
            version,
            producer_id: i64_at(entry, 2),
            first_offset: i64_at(entry, 10),
            last_offset: i64_at(entry, 18),
            last_stable_offset: i64_at(entry, 26),
        })
    });
    entries.collect()
}
