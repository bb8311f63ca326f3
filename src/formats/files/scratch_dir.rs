//! Temporary directories that do not outlive a killed process for long.
//!
//! The owner holds a lock on a file in the directory, which the system releases however the owner ends. The next process
//! that creates such a directory removes those whose lock is free.

use std::fs::{self, File, TryLockError};
use std::io::{self, Read, Write};
use std::path::Path;
use std::sync::Once;

use tempfile::TempDir;

use super::system;

const PREFIX: &str = "kt-";

/// It contains its directory's name, so a copy or a renamed directory is kept.
const LOCK_FILE: &str = ".kt-temporary";

/// A directory that only its owner can enter. It is removed when this is dropped.
#[derive(Debug)]
pub struct ScratchDir {
    /// Closed first, because Windows may not remove an open file.
    _lock: File,
    dir: TempDir,
}

impl ScratchDir {
    pub fn new(purpose: &str) -> io::Result<Self> {
        static CLEAN_UP: Once = Once::new();
        CLEAN_UP.call_once(|| Self::remove_abandoned(&std::env::temp_dir()));

        let dir = super::temp_dir(&format!("{PREFIX}{purpose}-"))?;
        let mut lock = File::create(dir.path().join(LOCK_FILE))?;

        // Nobody removes the directory before the name is written, and thus never on a file system without locks.
        if lock.lock().is_ok() {
            lock.write_all(name_of(dir.path()))?;
        }
        Ok(Self { _lock: lock, dir })
    }

    pub fn path(&self) -> &Path {
        self.dir.path()
    }

    /// Whether the process that has created `dir` still uses it.
    pub fn is_in_use(dir: &Path) -> bool {
        File::open(dir.join(LOCK_FILE))
            .is_ok_and(|lock| matches!(lock.try_lock_shared(), Err(TryLockError::WouldBlock)))
    }

    /// Whether the process that has created `dir` was killed. It is not known on a file system without locks.
    #[doc(hidden)]
    pub fn is_abandoned(dir: &Path) -> bool {
        is_abandoned(dir).unwrap_or(false)
    }

    /// Removes what the ended owner of `dir` has left, there and beside it. When this returns, `dir` is gone.
    #[doc(hidden)]
    pub fn clean_up_after(dir: &Path) {
        if let Some(parent) = dir.parent() {
            Self::remove_abandoned(parent);
        }

        // An owner that is still exiting may have removed the lock file, but not yet the empty directory.
        if name_of(dir).starts_with(PREFIX.as_bytes()) {
            let _ = fs::remove_dir(dir);
        }
    }

    /// Errors are ignored, because another process may be doing the same.
    pub fn remove_abandoned(parent: &Path) {
        for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
            let dir = entry.path();

            if name_of(&dir).starts_with(PREFIX.as_bytes()) && Self::is_abandoned(&dir) {
                remove_all_but_lock(&dir);
                let _ = fs::remove_dir_all(dir);
            }
        }
    }
}

impl Drop for ScratchDir {
    fn drop(&mut self) {
        remove_all_but_lock(self.path());
    }
}

/// The lock file goes last. Without it, other processes would take the owner for ended while its files are still there,
/// and nobody would finish a removal that was interrupted.
fn remove_all_but_lock(dir: &Path) {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();

    for entry in entries.filter(|entry| entry.file_name() != LOCK_FILE) {
        let _ = if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            fs::remove_dir_all(entry.path())
        } else {
            fs::remove_file(entry.path())
        };
    }
}

fn name_of(dir: &Path) -> &[u8] {
    dir.file_name().unwrap_or_default().as_encoded_bytes()
}

fn is_abandoned(dir: &Path) -> io::Result<bool> {
    let metadata = dir.symlink_metadata()?;
    if !metadata.is_dir() || !system::belongs_to_user(&metadata) {
        return Ok(false);
    }

    let mut lock = File::open(dir.join(LOCK_FILE))?;
    lock.try_lock_shared()?;

    let mut name = Vec::new();
    lock.read_to_end(&mut name)?;
    Ok(name == name_of(dir) && !has_running_broker(dir)?)
}

/// A user may have started a broker on the data of a killed one. Several nodes have a subdirectory each.
fn has_running_broker(dir: &Path) -> io::Result<bool> {
    let subdirs = fs::read_dir(dir)?.flatten().map(|entry| entry.path());
    let mut log_dirs = subdirs.chain([dir.to_owned()]);

    Ok(log_dirs.any(|log_dir| File::open(log_dir.join(".lock")).is_ok_and(|lock| system::is_locked(&lock))))
}
