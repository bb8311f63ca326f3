//! One segment: `.log` and its indexes (Kafka: `LogSegment`).

use std::collections::VecDeque;
use std::fs::{File, OpenOptions};
use std::io::{self, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use super::lazy_index::{Index, LazyIndex};
use super::offset_index::OffsetIndex;
use super::scan::{BatchAt, HeaderScan};
use super::time_index::{TimeIndex, TimestampOffset};
use super::txn_index::TransactionIndex;
use super::{LogConfig, LogError, disk, offset_file};
use crate::record::{BatchHeader, NO_TIMESTAMP};

/// Suffix of the file that holds the records.
pub const LOG_SUFFIX: &str = "log";
/// Suffix of the offset index.
pub const INDEX_SUFFIX: &str = "index";
/// Suffix of the time index.
pub const TIME_INDEX_SUFFIX: &str = "timeindex";
/// Suffix of the index of aborted transactions.
pub const TXN_INDEX_SUFFIX: &str = "txnindex";

/// Bytes of records between the entries of a rebuilt index: Kafka's default of `index.interval.bytes`.
const REBUILT_INDEX_INTERVAL: u64 = 4096;

/// How many of the last batches a segment remembers.
const TAIL: usize = 8;

/// A log segment. The files of a closed segment are opened on first use and may be closed again.
#[derive(Debug)]
pub(super) struct Segment {
    base_offset: i64,
    path: PathBuf,
    file: OnceLock<Arc<File>>,
    size: u64,
    /// Size at the last call of [`Segment::release_if_idle`].
    idle_since_size: Option<u64>,
    offset_index: LazyIndex<OffsetIndex>,
    time_index: LazyIndex<TimeIndex>,
    pub(super) txn_index: TransactionIndex,
    bytes_since_index_entry: u64,
    /// The batches appended last. Followers and most consumers want one of them, and get it without reading the files.
    tail: VecDeque<BatchAt>,
    /// The largest timestamp and the last offset of its batch. Computed on first use.
    max_timestamp: OnceLock<TimestampOffset>,
    /// Largest timestamp of the first batch, from which the segment's age is measured.
    rolling_based_ms: Option<i64>,
    created_ms: i64,
}

impl Segment {
    /// Opens the files of a segment, creating the missing ones.
    ///
    /// # Errors
    /// [`LogError::Corrupt`] if an index is malformed.
    pub(super) fn open(dir: &Path, base_offset: i64, now_ms: i64) -> Result<Self, LogError> {
        Self::open_with_suffix(dir, base_offset, "", now_ms)
    }

    /// Like [`Segment::open`], with `suffix` appended to the file names, as the cleaner does.
    pub(super) fn open_with_suffix(dir: &Path, base_offset: i64, suffix: &str, now_ms: i64) -> Result<Self, LogError> {
        let [path, offset_index, time_index, txn_index] = Self::file_names(dir, base_offset, suffix);
        let mut file = OpenOptions::new()
            .read(true)
            .write(true)
            .create(true)
            .truncate(false)
            .open(&path)?;
        let size = file.seek(SeekFrom::End(0))?;
        // Most partitions of a large cluster are empty, so their files are not kept open.
        let (file, offset_index, time_index) = match size {
            0 => (
                OnceLock::new(),
                LazyIndex::empty(offset_index)?,
                LazyIndex::empty(time_index)?,
            ),
            _ => (
                Arc::new(file).into(),
                LazyIndex::open(offset_index, base_offset)?,
                LazyIndex::open(time_index, base_offset)?,
            ),
        };
        let segment = Segment {
            base_offset,
            path,
            file,
            size,
            offset_index,
            time_index,
            idle_since_size: None,
            txn_index: TransactionIndex::open(txn_index)?,
            bytes_since_index_entry: 0,
            tail: VecDeque::new(),
            max_timestamp: OnceLock::new(),
            rolling_based_ms: None,
            created_ms: now_ms,
        };
        Ok(segment)
    }

    /// Returns a closed segment whose files exist and are intact. Only the transaction index is read, if there is one.
    ///
    /// # Errors
    /// [`LogError::Corrupt`] if the transaction index is malformed.
    pub(super) fn closed(dir: &Path, base_offset: i64, files: &SegmentFiles, now_ms: i64) -> Result<Self, LogError> {
        let [path, offset_index, time_index, txn_index] = Self::file_names(dir, base_offset, "");
        let txn_index = match files.txn_index {
            true => TransactionIndex::open(txn_index)?,
            false => TransactionIndex::absent(txn_index),
        };
        Ok(Segment {
            base_offset,
            path,
            file: OnceLock::new(),
            size: files.size,
            idle_since_size: None,
            offset_index: LazyIndex::closed(offset_index),
            time_index: LazyIndex::closed(time_index),
            txn_index,
            bytes_since_index_entry: 0,
            tail: VecDeque::new(),
            max_timestamp: OnceLock::new(),
            rolling_based_ms: None,
            created_ms: now_ms,
        })
    }

    /// Returns the segment if its indexes pass their sanity checks, otherwise [`LogError::Corrupt`].
    pub(super) fn sanity_checked(self) -> Result<Self, LogError> {
        self.offset_index()?.sanity_check()?;
        self.time_index()?.sanity_check()?;
        Ok(self)
    }

    /// Replaces the indexes with empty ones, so that [`Segment::open`] succeeds.
    pub(super) fn reset_indexes(dir: &Path, base_offset: i64) -> io::Result<()> {
        for suffix in [INDEX_SUFFIX, TIME_INDEX_SUFFIX] {
            disk::create(&offset_file(dir, base_offset, suffix))?;
        }
        TransactionIndex::create(offset_file(dir, base_offset, TXN_INDEX_SUFFIX))?;
        Ok(())
    }

    pub(super) fn base_offset(&self) -> i64 {
        self.base_offset
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the `.log` file, opening it if necessary.
    pub(super) fn file(&self) -> io::Result<&Arc<File>> {
        if let Some(file) = self.file.get() {
            return Ok(file);
        }
        let file = OpenOptions::new().read(true).write(true).open(&self.path)?;
        Ok(self.file.get_or_init(|| Arc::new(file)))
    }

    /// Opens the files that an append writes, so that having too many open files fails here, not halfway through the
    /// append.
    pub(super) fn open_for_append(&self) -> Result<(), LogError> {
        self.file()?;
        self.offset_index()?;
        self.time_index()?;
        Ok(())
    }

    pub(super) fn offset_index(&self) -> Result<&OffsetIndex, LogError> {
        self.offset_index.get(self.base_offset, || {
            disk::create(self.offset_index.path())?;
            let mut index = OffsetIndex::open(self.offset_index.path().to_owned(), self.base_offset, false)?;
            self.scan_index_entries(|offset, position, _| index.append(offset, position))?;
            Ok(index)
        })
    }

    pub(super) fn time_index(&self) -> Result<&TimeIndex, LogError> {
        self.time_index.get(self.base_offset, || {
            disk::create(self.time_index.path())?;
            let mut index = TimeIndex::open(self.time_index.path().to_owned(), self.base_offset, false)?;
            let largest = self.scan_index_entries(|_, _, largest| index.maybe_append(largest))?;
            index.maybe_append(largest)?;
            Ok(index)
        })
    }

    fn offset_index_mut(&mut self) -> Result<&mut OffsetIndex, LogError> {
        self.offset_index()?;
        expect_open(self.offset_index.opened_mut())
    }

    fn time_index_mut(&mut self) -> Result<&mut TimeIndex, LogError> {
        self.time_index()?;
        expect_open(self.time_index.opened_mut())
    }

    /// Scans all batch headers and calls `entry` for each entry an index should have, with the batch's last offset and
    /// position and the largest timestamp so far. Returns the largest timestamp of the segment.
    fn scan_index_entries(
        &self,
        mut entry: impl FnMut(i64, u32, TimestampOffset) -> Result<(), LogError>,
    ) -> Result<TimestampOffset, LogError> {
        let (mut largest, mut since) = (self.no_timestamp(), 0);
        let mut scan = self.scan(0)?;
        while let Some(batch) = scan.next()? {
            let last_offset = batch.header.last_offset();
            largest = larger_of(largest, batch.header.max_timestamp, last_offset);
            if since > REBUILT_INDEX_INTERVAL
                && let Ok(position) = u32::try_from(batch.position)
            {
                entry(last_offset, position, largest)?;
                since = 0;
            }
            since += batch.size();
        }
        Ok(largest)
    }

    /// Closes the files. They reopen on demand. The `.log` file stays open while it is being read.
    pub(super) fn release(&mut self) {
        if self.file.get().is_some_and(|file| Arc::strong_count(file) == 1) {
            self.file.take();
        }
        self.offset_index.release();
        self.time_index.release();
        self.txn_index.release();
        self.tail = VecDeque::new();
    }

    /// Closes the files of the active segment if nothing was written since the last call.
    pub(super) fn release_if_idle(&mut self) {
        if self.idle_since_size.replace(self.size) == Some(self.size) {
            self.release();
        }
    }

    /// Returns the number of open files.
    pub(super) fn open_files(&self) -> usize {
        usize::from(self.file.get().is_some())
            + usize::from(self.offset_index.opened().is_some())
            + usize::from(self.time_index.opened().is_some())
            + usize::from(self.txn_index.is_open())
    }

    pub(super) fn size(&self) -> u64 {
        self.size
    }

    /// Returns the largest timestamp and the last offset of its batch. The timestamp is -1 if no record has one.
    pub(super) fn max_timestamp(&self) -> Result<TimestampOffset, LogError> {
        if let Some(known) = self.max_timestamp.get() {
            return Ok(*known);
        }
        // A search by time visits many segments, so their indexes are not kept open.
        let opened = match self.time_index.opened() {
            Some(index) => Ok(index.last()),
            None => TimeIndex::open(self.time_index.path().to_owned(), self.base_offset, false).and_then(|index| {
                index.sanity_check()?;
                Ok(index.last())
            }),
        };
        let mut largest = match opened {
            Ok(last) => last,
            Err(_) => self.time_index()?.last(),
        };
        if largest.timestamp == NO_TIMESTAMP && self.size > 0 {
            largest = self.scan_index_entries(|_, _, _| Ok(()))?;
        }
        Ok(*self.max_timestamp.get_or_init(|| largest))
    }

    fn no_timestamp(&self) -> TimestampOffset {
        TimestampOffset {
            timestamp: NO_TIMESTAMP,
            offset: self.base_offset,
        }
    }

    /// Returns the time used for retention: the largest timestamp, or the file's modification time if there is none.
    pub(super) fn largest_timestamp(&self) -> Result<i64, LogError> {
        let largest = self.max_timestamp()?.timestamp;
        if largest >= 0 {
            return Ok(largest);
        }
        let modified = self.file()?.metadata()?.modified()?;
        let since = modified.duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
        Ok(since.as_millis() as i64)
    }

    /// Returns whether a new segment must begin before `incoming` is appended, as Kafka decides it.
    pub(super) fn should_roll(&mut self, config: &LogConfig, incoming: &Incoming) -> Result<bool, LogError> {
        if incoming.last_offset - self.base_offset > i64::from(i32::MAX) {
            return Ok(true);
        }
        if self.size + incoming.bytes > config.segment_bytes {
            return Ok(self.size > 0);
        }
        if self.size == 0 {
            return Ok(false);
        }
        let age = match self.rolling_base()? {
            Some(base) => incoming.max_timestamp.saturating_sub(base),
            None => incoming.now_ms.saturating_sub(self.created_ms),
        };
        Ok(age > config.max_segment_ms().saturating_sub(incoming.jitter_ms)
            || self.offset_index()?.is_full(config.segment_index_bytes)
            || self.time_index()?.is_full(config.segment_index_bytes))
    }

    fn rolling_base(&mut self) -> Result<Option<i64>, LogError> {
        if self.rolling_based_ms.is_none() && self.size > 0 {
            let first = self.scan(0)?.next()?;
            self.rolling_based_ms = first.map(|b| b.header.max_timestamp);
        }
        Ok(self.rolling_based_ms.filter(|&t| t >= 0))
    }

    /// Appends whole batches. `bytes` holds them in two consecutive parts, `headers` are their decoded headers.
    ///
    /// # Errors
    /// After a failed write the file is truncated to its previous size, if possible.
    pub(super) fn append(
        &mut self,
        bytes: (&[u8], &[u8]),
        headers: &[BatchHeader],
        interval: u64,
    ) -> Result<(), LogError> {
        if let Err(e) = disk::write_at(self.file()?, &self.path, bytes, self.size) {
            self.set_end(self.size)?;
            return Err(e.into());
        }
        let mut position = self.size;
        self.size += (bytes.0.len() + bytes.1.len()) as u64;
        for header in headers {
            let batch = BatchAt {
                position,
                header: *header,
            };
            self.index_batch(&batch, interval)?;
            if self.tail.len() == TAIL {
                self.tail.pop_front();
            }
            self.tail.push_back(batch);
            position += batch.size();
        }
        Ok(())
    }

    /// Indexes a batch just written, at most once every `interval` bytes.
    pub(super) fn index_batch(&mut self, batch: &BatchAt, interval: u64) -> Result<(), LogError> {
        let (header, last_offset) = (&batch.header, batch.header.last_offset());
        if self.rolling_based_ms.is_none() {
            self.rolling_based_ms = Some(header.max_timestamp);
        }
        let known = self.max_timestamp()?;
        let largest = larger_of(known, header.max_timestamp, last_offset);
        if largest != known {
            self.max_timestamp = largest.into();
        }
        if self.bytes_since_index_entry > interval
            && let Ok(position) = u32::try_from(batch.position)
        {
            self.offset_index_mut()?.append(last_offset, position)?;
            self.time_index_mut()?.maybe_append(largest)?;
            self.bytes_since_index_entry = 0;
        }
        self.bytes_since_index_entry += batch.size();
        Ok(())
    }

    /// Scans the batch headers from `position`, where a batch must begin, to the end.
    pub(super) fn scan(&self, position: u64) -> io::Result<HeaderScan<'_>> {
        Ok(HeaderScan::new(self.file()?, &self.path, position, self.size))
    }

    /// Finds the first batch that ends at or after `offset`.
    pub(super) fn find(&self, offset: i64) -> Result<Option<BatchAt>, LogError> {
        let is_in_tail = self.tail.front().is_some_and(|b| b.header.base_offset <= offset);
        if let Some(batch) = self.tail.iter().find(|b| b.header.last_offset() >= offset)
            && is_in_tail
        {
            return Ok(Some(*batch));
        }
        let mut scan = self.scan(u64::from(self.offset_index()?.lookup(offset)?))?;
        while let Some(batch) = scan.next()? {
            if batch.header.last_offset() >= offset {
                return Ok(Some(batch));
            }
        }
        Ok(None)
    }

    /// Returns the offset after the last record.
    pub(super) fn next_offset(&self) -> Result<i64, LogError> {
        let mut scan = self.scan(u64::from(self.offset_index()?.lookup(i64::MAX)?))?;
        let mut next = self.base_offset;
        while let Some(batch) = scan.next()? {
            next = batch.header.next_offset();
        }
        Ok(next)
    }

    /// Scans the batches after the last index entry for the largest timestamp. The segment must be intact.
    pub(super) fn load_tail(&mut self) -> Result<(), LogError> {
        let from = u64::from(self.offset_index()?.lookup(i64::MAX)?);
        let mut largest = self.time_index()?.last();
        let mut scan = self.scan(from)?;
        while let Some(batch) = scan.next()? {
            largest = larger_of(largest, batch.header.max_timestamp, batch.header.last_offset());
        }
        self.max_timestamp = largest.into();
        self.bytes_since_index_entry = self.size - from.min(self.size);
        Ok(())
    }

    /// Truncates the file to `size` bytes, where a batch must end.
    pub(super) fn set_end(&mut self, size: u64) -> io::Result<()> {
        self.tail.clear();
        disk::set_length(self.file()?, &self.path, size)?;
        self.size = size;
        Ok(())
    }

    /// Removes the batches that end at or after `offset`. Returns the number of bytes removed.
    pub(super) fn truncate_to(&mut self, offset: i64) -> Result<u64, LogError> {
        let before = self.size;
        if let Some(batch) = self.find(offset)? {
            self.set_end(batch.position)?;
        }
        self.offset_index_mut()?.truncate_to(offset)?;
        self.time_index_mut()?.truncate_to(offset)?;
        self.txn_index.truncate_to(offset)?;
        self.load_tail()?;
        self.rolling_based_ms = None;
        Ok(before - self.size)
    }

    /// Clears the indexes and everything derived from the records, so that the batches can be indexed again.
    pub(super) fn clear_indexes(&mut self) -> Result<(), LogError> {
        self.offset_index_mut()?.clear()?;
        self.time_index_mut()?.clear()?;
        self.txn_index.clear()?;
        self.max_timestamp = self.no_timestamp().into();
        self.bytes_since_index_entry = 0;
        self.rolling_based_ms = None;
        Ok(())
    }

    /// Preallocates the file (`preallocate`). The unused tail reads as zeros.
    pub(super) fn preallocate(&self, bytes: u64) -> io::Result<()> {
        disk::set_length(self.file()?, &self.path, bytes.max(self.size))
    }

    /// Finishes a segment before it is closed: adds the largest timestamp to the time index and trims unused space.
    pub(super) fn seal(&mut self) -> Result<(), LogError> {
        let file = self.file()?;
        if file.metadata()?.len() > self.size {
            disk::set_length(file, &self.path, self.size)?;
        }
        if self.size > 0 {
            let largest = self.max_timestamp()?;
            self.time_index_mut()?.maybe_append(largest)?;
        }
        Ok(())
    }

    /// Flushes all files to disk.
    pub(super) fn sync(&self) -> io::Result<()> {
        disk::flush(self.file()?, &self.path)?;
        self.offset_index.sync()?;
        self.time_index.sync()?;
        self.txn_index.sync()
    }

    /// Updates the paths after the files were moved to `dir`.
    pub(super) fn set_dir(&mut self, dir: &Path) {
        self.set_paths(Self::file_names(dir, self.base_offset, ""));
    }

    fn set_paths(&mut self, [log, offset_index, time_index, txn_index]: [PathBuf; 4]) {
        self.path = log;
        self.offset_index.set_path(offset_index);
        self.time_index.set_path(time_index);
        self.txn_index.set_path(txn_index);
    }

    /// Returns the paths of a segment's files, `.log` first.
    pub(super) fn file_names(dir: &Path, base_offset: i64, suffix: &str) -> [PathBuf; 4] {
        [LOG_SUFFIX, INDEX_SUFFIX, TIME_INDEX_SUFFIX, TXN_INDEX_SUFFIX]
            .map(|kind| dir.join(format!("{base_offset:020}.{kind}{suffix}")))
    }

    /// Renames the files so that their names end in `suffix`, `.log` last, because startup goes by its name.
    pub(super) fn rename(&mut self, dir: &Path, suffix: &str) -> io::Result<()> {
        let to = Self::file_names(dir, self.base_offset, suffix);
        for (from, to) in self.paths().into_iter().zip(&to).rev() {
            match disk::rename(from, to) {
                Err(e) if e.kind() != io::ErrorKind::NotFound => return Err(e),
                _ => {}
            }
        }
        self.set_paths(to);
        Ok(())
    }

    /// Returns the paths of the files, `.log` first. Some may not exist.
    pub(super) fn paths(&self) -> [&Path; 4] {
        [
            self.path(),
            self.offset_index.path(),
            self.time_index.path(),
            self.txn_index.path(),
        ]
    }

    /// Renames the files to `.deleted`. Returns the new paths, for [`remove_files`].
    pub(super) fn mark_deleted(&mut self) -> io::Result<Vec<PathBuf>> {
        let mut renamed = Vec::new();
        for path in self.paths() {
            let mut to = path.as_os_str().to_owned();
            to.push(DELETED_SUFFIX);
            match disk::rename(path, Path::new(&to)) {
                Ok(()) => renamed.push(PathBuf::from(to)),
                Err(e) if e.kind() == io::ErrorKind::NotFound => {}
                Err(e) => return Err(e),
            }
        }
        Ok(renamed)
    }
}

/// The files of a segment found in a directory listing.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct SegmentFiles {
    /// Size of the `.log` file.
    pub size: u64,
    pub offset_index: bool,
    pub time_index: bool,
    pub txn_index: bool,
}

fn expect_open<I>(index: Option<&mut I>) -> Result<&mut I, LogError> {
    match index {
        Some(index) => Ok(index),
        None => unreachable!("the index was just opened"),
    }
}

/// Returns the larger of two timestamps with its offset. On a tie `largest` wins, which has the lower offset.
fn larger_of(largest: TimestampOffset, timestamp: i64, offset: i64) -> TimestampOffset {
    match timestamp > largest.timestamp {
        true => TimestampOffset { timestamp, offset },
        false => largest,
    }
}

/// Suffix of files waiting to be removed.
pub const DELETED_SUFFIX: &str = ".deleted";

/// Removes files, ignoring missing ones.
pub(super) fn remove_files<P: AsRef<Path>>(paths: impl IntoIterator<Item = P>) -> io::Result<()> {
    paths.into_iter().try_for_each(|path| disk::remove(path.as_ref()))
}

/// Properties of an append that decide whether the segment rolls.
#[derive(Debug, Clone, Copy)]
pub(super) struct Incoming {
    pub bytes: u64,
    pub last_offset: i64,
    pub max_timestamp: i64,
    pub jitter_ms: i64,
    pub now_ms: i64,
}
