//! A file that grows, and that may be emptied or replaced at any time, as by logrotate.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

use same_file::Handle;

/// Each read begins with so many bytes that it has had. A file that was emptied may be longer than before already.
const OVERLAP_BYTES: usize = 1024;

pub enum Found {
    Bytes(Vec<u8>),
    Nothing,
    /// The name has other content now. With what has happened.
    End(&'static str),
}

pub struct FollowedFile {
    path: PathBuf,
    file: Handle,
    position: u64,
    /// The bytes before the position.
    seen: Vec<u8>,
}

impl FollowedFile {
    pub fn open(path: &Path, position: u64) -> io::Result<Self> {
        let (mut file, mut seen) = (File::open(path)?, Vec::new());
        let start = file.seek(SeekFrom::Start(position.saturating_sub(OVERLAP_BYTES as u64)))?;
        (&file).take(position - start).read_to_end(&mut seen)?;
        Ok(Self {
            path: path.to_owned(),
            file: Handle::from_file(file)?,
            position,
            seen,
        })
    }

    /// What a file has after the position. `None` if it has other bytes before it.
    fn sequel(&self, mut file: &File, limit: usize) -> io::Result<Option<Vec<u8>>> {
        let mut bytes = Vec::with_capacity(self.seen.len() + limit);
        file.seek(SeekFrom::Start(self.position - self.seen.len() as u64))?;
        file.take((self.seen.len() + limit) as u64).read_to_end(&mut bytes)?;
        Ok(bytes.starts_with(&self.seen).then(|| bytes.split_off(self.seen.len())))
    }

    fn is_continued_by(&self, other: &Handle) -> bool {
        matches!(self.sequel(other.as_file(), 0), Ok(Some(_)))
    }

    /// What `copytruncate` leaves beside the file, such as `app.log.1`.
    fn copy(&self) -> Option<Handle> {
        let (name, whole) = (self.path.file_name()?, std::path::absolute(&self.path).ok()?);
        let mut alike = Vec::from_iter(std::fs::read_dir(whole.parent()?).ok()?.flatten());
        alike.retain(|entry| {
            entry.file_name() != name
                && entry
                    .file_name()
                    .as_encoded_bytes()
                    .starts_with(name.as_encoded_bytes())
                && entry.path().is_file()
        });
        let newest = alike
            .iter()
            .max_by_key(|entry| entry.metadata().and_then(|about| about.modified()).ok())?;
        Handle::from_path(newest.path())
            .ok()
            .filter(|copy| self.is_continued_by(copy))
    }

    pub fn read(&mut self, limit: usize) -> io::Result<Found> {
        // Until the new file has something, the writer may still have the old one open.
        let has_bytes = |named: &Handle| named.as_file().metadata().is_ok_and(|about| about.len() > 0);
        let successor = Handle::from_path(&self.path)
            .ok()
            .filter(|named| *named != self.file && has_bytes(named));
        match (self.sequel(self.file.as_file(), limit)?, successor) {
            (Some(bytes), _) if !bytes.is_empty() => {
                self.position += bytes.len() as u64;
                self.seen
                    .extend_from_slice(&bytes[bytes.len().saturating_sub(OVERLAP_BYTES)..]);
                self.seen.drain(..self.seen.len().saturating_sub(OVERLAP_BYTES));
                return Ok(Found::Bytes(bytes));
            }
            (Some(_), None) => return Ok(Found::Nothing),
            (Some(_), Some(_)) => return Ok(Found::End("was rotated")),
            (None, _) => match self.copy() {
                Some(copy) => self.file = copy,
                None => return Ok(Found::End("was truncated, and what was unread of it is gone")),
            },
        }
        Ok(Found::Bytes(Vec::new()))
    }
}
