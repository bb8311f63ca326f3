//! Keeps the partitions within the process's limit on open files.

use std::fs::File;
use std::io;

use super::manager::{Partitions, ReplicaManager};
use crate::metadata::RequestError;
use kt_formats::files;
use kt_formats::wire::ErrorCode;

/// Partitions are created only if the process can open this many more files: a few for each thread that creates them.
const SPARE_FILES: usize = 32;

/// Closes the files of all partitions whose logs nobody uses right now. They reopen on demand.
pub(super) fn close_files(partitions: &Partitions) {
    for partition in partitions.read().values() {
        partition.try_close_files();
    }
}

impl ReplicaManager {
    /// Refuses to create partitions if their files could not be opened.
    ///
    /// # Errors
    /// [`ErrorCode::POLICY_VIOLATION`] if the process has too many open files even without those of idle partitions.
    pub fn check_open_files(&self) -> Result<(), RequestError> {
        if self.can_open_files() {
            return Ok(());
        }
        let why = "The broker has reached its limit of open files. Raise the limit (ulimit -n) and restart the broker.";
        Err(RequestError::new(ErrorCode::POLICY_VIOLATION, why))
    }

    /// Whether the process can open a few more files. Closes those of idle partitions if necessary.
    pub fn can_open_files(&self) -> bool {
        let try_open = || {
            let files: io::Result<Vec<File>> = (0..SPARE_FILES).map(|_| File::open(files::NULL)).collect();
            files.is_ok()
        };
        try_open() || {
            close_files(&self.partitions);
            try_open()
        }
    }
}
