//! Tracks whether a log directory is usable (Kafka: `LogDirFailureChannel`). The first read or write that fails on disk
//! takes the directory offline, with every partition in it, until the next start. Nothing is ever written after a gap.

use std::fmt::Display;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock, Weak};

use tokio::sync::Notify;

use super::manager::Partitions;
use super::open_files::close_files;
use kt_formats::files;
use kt_formats::log::LogError;

/// The health of a log directory, shared by its partitions.
#[derive(Debug)]
pub struct DirHealth {
    path: PathBuf,
    failure: OnceLock<String>,
    /// Notified when any of the broker's directories fails.
    failed: Arc<Notify>,
    /// All partitions of the broker.
    partitions: Weak<Partitions>,
    /// How many of them are in this directory.
    count: AtomicUsize,
}

impl DirHealth {
    pub(crate) fn new(path: PathBuf, failed: Arc<Notify>, partitions: &Arc<Partitions>) -> Arc<Self> {
        Arc::new(Self {
            path,
            failure: OnceLock::new(),
            failed,
            partitions: Arc::downgrade(partitions),
            count: AtomicUsize::new(0),
        })
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The number of open partitions in the directory.
    pub(super) fn partition_count(&self) -> usize {
        self.count.load(Ordering::Relaxed)
    }

    pub(super) fn on_partition_added(&self) {
        self.count.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn on_partition_removed(&self) {
        self.count.fetch_sub(1, Ordering::Relaxed);
    }

    /// Takes the directory offline. Only the first reason is kept.
    pub fn fail(&self, why: impl Display) {
        if self.failure.set(why.to_string()).is_ok() {
            self.failed.notify_one();
        }
    }

    /// Returns why the directory is offline, or `None` if it is online.
    pub fn failure(&self) -> Option<&str> {
        self.failure.get().map(String::as_str)
    }

    /// Runs an operation on a log. If the process has too many open files, closes those of other partitions and runs it
    /// again.
    pub fn retry_after_closing_files<T>(&self, mut run: impl FnMut() -> Result<T, LogError>) -> Result<T, LogError> {
        match run() {
            Err(e) if e.is_out_of_files() => {
                if let Some(partitions) = self.partitions.upgrade() {
                    close_files(&partitions);
                }
                run()
            }
            done => done,
        }
    }

    /// Passes a result on. A disk failure takes the directory offline.
    pub fn check<T, E: DiskFailure + Display>(&self, result: Result<T, E>) -> Result<T, E> {
        if let Err(e) = &result
            && e.is_disk_failure()
        {
            self.fail(e);
        }
        result
    }
}

/// An error that may be a disk failure.
pub trait DiskFailure {
    fn is_disk_failure(&self) -> bool;
}

impl DiskFailure for io::Error {
    /// Running out of open files or of memory says nothing about the disk.
    fn is_disk_failure(&self) -> bool {
        !files::is_out_of_files(self) && self.kind() != io::ErrorKind::OutOfMemory
    }
}

impl DiskFailure for LogError {
    fn is_disk_failure(&self) -> bool {
        matches!(self, LogError::Io(e) if e.is_disk_failure())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn running_out_of_files_is_no_disk_failure() {
        let too_many_files = LogError::Io(io::Error::from_raw_os_error(libc::EMFILE));
        assert!(!too_many_files.is_disk_failure());
        assert!(LogError::Io(io::Error::from_raw_os_error(libc::EIO)).is_disk_failure());
    }
}
