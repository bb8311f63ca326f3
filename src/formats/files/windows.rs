//! The same functions as in `unix.rs`, which explains them.

use std::fs::File;
use std::io;
use std::os::windows::fs::FileExt;
use std::path::{Path, PathBuf};

pub const NULL: &str = "NUL";

/// Like Unix's trait, but these calls move the file's own position, which nobody uses.
pub trait FileAt {
    fn read_at(&self, into: &mut [u8], position: u64) -> io::Result<usize>;
    fn read_exact_at(&self, into: &mut [u8], position: u64) -> io::Result<()>;
    fn write_at(&self, bytes: &[u8], position: u64) -> io::Result<usize>;
}

impl FileAt for File {
    fn read_at(&self, into: &mut [u8], position: u64) -> io::Result<usize> {
        self.seek_read(into, position)
    }

    fn read_exact_at(&self, mut into: &mut [u8], mut position: u64) -> io::Result<()> {
        while !into.is_empty() {
            let read = self.seek_read(into, position)?;
            if read == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            into = &mut into[read..];
            position += read as u64;
        }
        Ok(())
    }

    fn write_at(&self, bytes: &[u8], position: u64) -> io::Result<usize> {
        self.seek_write(bytes, position)
    }
}

pub fn read_spare(file: &File, buffer: &mut Vec<u8>, position: u64) -> io::Result<usize> {
    let length = buffer.len();
    buffer.resize(buffer.capacity(), 0);
    let read = file.seek_read(&mut buffer[length..], position);
    buffer.truncate(length + read.as_ref().unwrap_or(&0));
    read
}

/// Java's `FileLock` is the same kind of lock.
pub fn lock(file: &File) -> io::Result<()> {
    Ok(file.try_lock()?)
}

pub fn is_out_of_files(e: &io::Error) -> bool {
    const ERROR_TOO_MANY_OPEN_FILES: i32 = 4;
    e.raw_os_error() == Some(ERROR_TOO_MANY_OPEN_FILES)
}

/// Windows does not flush directories.
pub fn sync_dir(_: &Path) -> io::Result<()> {
    Ok(())
}

pub fn volume_bytes(_: &Path) -> Option<(u64, u64)> {
    None
}

/// The directory for temporary files already belongs to the user.
pub fn create_private_dir() -> io::Result<PathBuf> {
    let dir = std::env::temp_dir().join("kt");
    std::fs::create_dir_all(&dir)?;
    Ok(dir)
}

/// New files and directories get the permissions of their parent.
pub(super) fn owner_only() -> Option<std::fs::Permissions> {
    None
}

pub fn create_dir_for_owner(dir: &Path) -> io::Result<()> {
    std::fs::create_dir_all(dir)
}

pub fn create_file_for_owner(path: &Path) -> io::Result<File> {
    File::create(path)
}
