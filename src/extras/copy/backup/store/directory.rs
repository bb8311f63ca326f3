//! Stores a backup in a directory. A file lock keeps other writers out, and the manifest is replaced by a rename.
//!
//! Only the owner can read what kt creates here, because records and configs may hold secrets.

use std::fs::{self, File};
use std::io::{self, BufWriter, ErrorKind, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use kt_formats::files::{create_dir_for_owner, create_file_for_owner, sync_dir};

use super::{Listing, MANIFEST, Revision, Store};
use crate::error::{Error, Result, about};

const LOCK: &str = ".lock";
/// A new manifest is written under this name, and then renamed.
const DRAFT: &str = ".manifest.new";
/// Entries that do not count as content, so a directory with only these is empty.
const IGNORED_NAMES: [&str; 3] = [LOCK, DRAFT, "lost+found"];
/// The size limit of a file. Damage loses all records of a file, so files are kept fairly small.
const FILE_BYTES: u64 = 64 << 20;

#[derive(Debug)]
pub(super) struct Directory(pub PathBuf);

/// Turns a missing file into `None`, and adds `path` to any other error.
fn if_found<T>(path: &Path, result: io::Result<T>) -> Result<Option<T>> {
    match result {
        Err(e) if e.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some).map_err(about(path)),
    }
}

fn is_full(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded)
}

fn write_failed(path: &Path, error: io::Error) -> Error {
    if !is_full(&error) {
        return about(path)(error);
    }

    Error::DiskFull {
        path: path.to_owned(),
        why: error.to_string(),
    }
}

/// Lists a directory, without the `IGNORED_NAMES`. A missing directory counts as empty.
fn names_in(dir: &Path) -> Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in if_found(dir, fs::read_dir(dir))?.into_iter().flatten() {
        names.push(entry.map_err(about(dir))?.file_name().to_string_lossy().into_owned());
    }
    names.retain(|name| !IGNORED_NAMES.contains(&name.as_str()));
    Ok(names)
}

/// A file system has no ETags, so the checksum of the manifest serves as its revision.
fn revision(bytes: &[u8]) -> Revision {
    Revision {
        e_tag: Some(crc32c::crc32c(bytes).to_string()),
        version: None,
    }
}

/// Writes and syncs the chunks. At position 0, it creates or truncates the file.
fn write_at(path: &Path, position: u64, chunks: &[Bytes]) -> io::Result<()> {
    let file = if position == 0 {
        create_file_for_owner(path)?
    } else {
        File::options().write(true).open(path)?
    };

    let mut file = BufWriter::new(file);
    file.seek(SeekFrom::Start(position))?;
    chunks.iter().try_for_each(|chunk| file.write_all(chunk))?;
    file.into_inner()?.sync_data()
}

/// Keeps other users from the files of earlier runs, which everybody may be allowed to read. The backup's own
/// directory keeps its mode, because the user may have created it.
#[cfg(unix)]
fn close_subdirectories(backup: &Path) -> Result {
    use std::os::unix::fs::PermissionsExt;

    for name in names_in(backup)? {
        let path = backup.join(name);
        let is_open = |found: fs::Metadata| found.is_dir() && found.permissions().mode() & 0o007 != 0;

        // Only the owner can change a mode, and some file systems have none.
        if fs::symlink_metadata(&path).is_ok_and(is_open) {
            let _ = fs::set_permissions(&path, fs::Permissions::from_mode(0o700));
        }
    }
    Ok(())
}

impl Store for Directory {
    fn path(&self, name: &str) -> PathBuf {
        self.0.join(name)
    }

    fn is_empty(&self) -> Result<bool> {
        Ok(names_in(&self.0)?.is_empty())
    }

    fn list(&self) -> Result<Listing> {
        let mut listing = Listing::new();
        for dir in names_in(&self.0)?.iter().filter(|name| self.path(name).is_dir()) {
            for file in names_in(&self.path(dir))? {
                let name = format!("{dir}/{file}");
                if let Some(size) = self.size(&name)? {
                    listing.insert(name, size);
                }
            }
        }
        Ok(listing)
    }

    fn size(&self, name: &str) -> Result<Option<u64>> {
        let path = self.path(name);
        Ok(if_found(&path, fs::metadata(&path))?.map(|file| file.len()))
    }

    fn read(&self, name: &str, range: Range<u64>) -> Result<Bytes> {
        let path = self.path(name);
        let read = || {
            let mut file = File::open(&path)?;
            let mut bytes = vec![0; (range.end - range.start) as usize];
            file.seek(SeekFrom::Start(range.start))?;
            file.read_exact(&mut bytes).map(|()| bytes.into())
        };
        read().map_err(about(&path))
    }

    fn append(&self, name: &str, position: u64, chunks: Vec<Bytes>) -> Result {
        let path = self.path(name);
        let write = || match path.parent() {
            // A new file is only durable once its directory has been synced, too.
            Some(dir) if position == 0 => {
                create_dir_for_owner(dir)?;
                write_at(&path, position, &chunks)?;
                sync_dir(dir)
            }
            _ => write_at(&path, position, &chunks),
        };
        write().map_err(|e| write_failed(&path, e))
    }

    fn append_limit(&self) -> u64 {
        FILE_BYTES
    }

    fn set_aside(&self, name: &str, run: u32) -> Result<PathBuf> {
        let path = self.path(&format!("unlisted/{run:08x}/{name}"));

        if let Some(dir) = path.parent() {
            create_dir_for_owner(dir).map_err(about(&path))?;
        }
        fs::rename(self.path(name), &path).map_err(about(&path))?;
        Ok(path)
    }

    fn delete(&self, name: &str) -> Result {
        let path = self.path(name);
        if_found(&path, fs::remove_file(&path)).map(drop)
    }

    fn manifest(&self) -> Result<Option<(Bytes, Revision)>> {
        let path = self.path(MANIFEST);
        let Some(bytes) = if_found(&path, fs::read(&path))? else {
            return Ok(None);
        };
        let revision = revision(&bytes);
        Ok(Some((bytes.into(), revision)))
    }

    fn replace_manifest(&self, bytes: Bytes, before: Option<&Revision>) -> Result<Revision> {
        let current = self.manifest()?.map(|(_, revision)| revision);
        if current.as_ref() != before {
            // Another writer has changed the manifest since the caller read it.
            return Err(self.overtaken());
        }

        let path = self.path(MANIFEST);
        let draft = self.path(DRAFT);
        let after = revision(&bytes);
        let replace = || {
            write_at(&draft, 0, &[bytes])?;
            fs::rename(&draft, &path)?;
            sync_dir(&self.0)
        };
        if let Err(e) = replace() {
            // A part of the draft would only take up space.
            let _ = fs::remove_file(&draft);
            return Err(write_failed(&path, e));
        }
        Ok(after)
    }

    fn check_writable(&self) -> Result {
        // The lock is released again immediately. This only tests whether another writer holds it.
        if self.path(LOCK).exists() {
            crate::lock(&self.path(LOCK))?;
        }

        // The directory may not exist yet. Then its nearest existing ancestor must be writable.
        let nearest = self.0.ancestors().find(|dir| dir.exists()).unwrap_or(Path::new("."));
        match tempfile::tempfile_in(nearest) {
            // Pruning can still make room.
            Err(e) if is_full(&e) => Ok(()),
            result => result.map(drop).map_err(about(&self.0)),
        }
    }

    fn lock(&self) -> Result<Option<File>> {
        create_dir_for_owner(&self.0).map_err(about(&self.0))?;
        #[cfg(unix)]
        close_subdirectories(&self.0)?;

        crate::lock(&self.path(LOCK)).map(Some)
    }
}
