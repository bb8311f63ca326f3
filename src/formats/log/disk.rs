//! The log's changes to the disk. Everything that fails on a full or broken disk goes through here, so that a test can
//! make, say, the third write fail.
//!
//! Reads use the file system directly.

use std::cell::RefCell;
use std::fs::{self, File, OpenOptions};
use std::io::{self, IoSlice, Write};
use std::path::Path;
use std::rc::Rc;

/// Any change to a file except a write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Change {
    Create,
    SetLength(u64),
    Flush,
    /// The path is the new name.
    Rename,
    Remove,
}

/// A disk for tests, which decides what succeeds.
pub trait Disk {
    /// Returns how many of `bytes` the next write takes: all of them, or fewer but at least one.
    ///
    /// # Errors
    /// The write fails.
    fn write(&self, path: &Path, bytes: usize) -> io::Result<usize>;

    /// Allows a change or refuses it.
    ///
    /// # Errors
    /// The change fails.
    fn change(&self, path: &Path, change: Change) -> io::Result<()>;
}

thread_local! {
    static DISK: RefCell<Option<Rc<dyn Disk>>> = const { RefCell::new(None) };
}

/// Sets the disk for everything that this thread writes. `None` stands for the real one.
pub fn replace(disk: Option<Rc<dyn Disk>>) {
    DISK.set(disk);
}

fn with_test_disk<T>(otherwise: T, question: impl FnOnce(&dyn Disk) -> io::Result<T>) -> io::Result<T> {
    DISK.with_borrow(|disk| disk.as_deref().map_or(Ok(otherwise), question))
}

fn allow(path: &Path, change: Change) -> io::Result<()> {
    with_test_disk((), |disk| disk.change(path, change))
}

/// Writes all parts with one call of `write`, and more only after a short write.
pub(super) fn write_with(
    path: &Path,
    mut parts: &mut [IoSlice<'_>],
    mut write: impl FnMut(&[IoSlice<'_>]) -> io::Result<usize>,
) -> io::Result<()> {
    loop {
        // Skips empty parts.
        IoSlice::advance_slices(&mut parts, 0);
        let Some(first) = parts.first() else { return Ok(()) };
        let bytes = parts.iter().map(|part| part.len()).sum();
        let written = match with_test_disk(bytes, |disk| disk.write(path, bytes))? {
            taken if taken < bytes => write(&[IoSlice::new(&first[..taken.min(first.len())])]),
            _ => write(parts),
        };
        match written {
            Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
            Ok(written) => IoSlice::advance_slices(&mut parts, written),
            Err(e) if e.kind() == io::ErrorKind::Interrupted => {}
            Err(e) => return Err(e),
        }
    }
}

/// Writes both parts at the file's current position.
pub(super) fn write(mut file: &File, path: &Path, parts: (&[u8], &[u8])) -> io::Result<()> {
    let mut parts = [IoSlice::new(parts.0), IoSlice::new(parts.1)];
    write_with(path, &mut parts, |parts| file.write_vectored(parts))
}

/// Writes both parts at a position. On Windows, the file's own position moves with each read of another thread.
pub(super) fn write_at(file: &File, path: &Path, parts: (&[u8], &[u8]), mut position: u64) -> io::Result<()> {
    write_with(path, &mut [IoSlice::new(parts.0), IoSlice::new(parts.1)], |parts| {
        let written = crate::files::write_parts_at(file, parts, position)?;
        position += written as u64;
        Ok(written)
    })
}

/// Creates a file, or empties it.
pub(super) fn create(path: &Path) -> io::Result<File> {
    allow(path, Change::Create)?;
    File::create(path)
}

/// Opens a file for appending, creating it if it is missing.
pub(super) fn open_for_append(path: &Path) -> io::Result<File> {
    allow(path, Change::Create)?;
    OpenOptions::new().create(true).append(true).open(path)
}

pub(super) fn set_length(file: &File, path: &Path, bytes: u64) -> io::Result<()> {
    allow(path, Change::SetLength(bytes))?;
    file.set_len(bytes)
}

/// Flushes a file's contents.
pub(super) fn flush(file: &File, path: &Path) -> io::Result<()> {
    allow(path, Change::Flush)?;
    file.sync_data()
}

/// Flushes the contents of a file that is not open. Windows flushes only files that are open for writing.
pub(super) fn flush_path(path: &Path) -> io::Result<()> {
    flush(&OpenOptions::new().write(true).open(path)?, path)
}

/// Creates a file with these contents. With `is_flushed`, they are on the disk when this returns.
pub fn write_file(path: &Path, bytes: &[u8], is_flushed: bool) -> io::Result<()> {
    let file = create(path)?;
    write(&file, path, (bytes, &[]))?;
    match is_flushed {
        true => flush(&file, path),
        false => Ok(()),
    }
}

pub fn rename(from: &Path, to: &Path) -> io::Result<()> {
    allow(to, Change::Rename)?;
    fs::rename(from, to)
}

/// Removes a file, unless it is missing.
pub(super) fn remove(path: &Path) -> io::Result<()> {
    allow(path, Change::Remove)?;
    match fs::remove_file(path) {
        Err(e) if e.kind() != io::ErrorKind::NotFound => Err(e),
        _ => Ok(()),
    }
}
