//! Replaces a file so that readers, and the next run after a crash, see the old contents or all of the new.

use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::path::Path;

use tempfile::{Builder, NamedTempFile};

use super::sync_dir;

/// Who can read a file after it has been replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// Only its owner. A symbolic link is replaced and not followed, so that a secret cannot end up elsewhere.
    Private,
    /// The file keeps its permissions, and a new one gets the usual ones. A symbolic link stays a link.
    Unchanged,
}

/// Replaces or creates a file with what `write` writes, and flushes it to disk. Returns the open file.
///
/// # Errors
/// Those of `write` and of the file system. No temporary file is left.
pub fn replace_file(path: &Path, access: Access, write: impl FnOnce(&mut File) -> io::Result<()>) -> io::Result<File> {
    let path = match access {
        Access::Private => std::path::absolute(path)?,
        Access::Unchanged => path.canonicalize().or_else(|_| std::path::absolute(path))?,
    };
    let dir = path.parent().unwrap_or(&path);

    let mut draft = match access {
        Access::Private => NamedTempFile::new_in(dir)?,
        Access::Unchanged => Builder::new().make_in(dir, |draft| File::create_new(draft))?,
    };
    if access == Access::Unchanged
        && let Ok(old) = path.metadata()
    {
        draft.as_file().set_permissions(old.permissions())?;
    }

    write(draft.as_file_mut())?;
    draft.as_file().sync_all()?;
    let file = draft.persist(&path)?;

    // Some network file systems cannot flush a directory, and a directory may be writable without being readable.
    let cannot_flush = [
        ErrorKind::InvalidInput,
        ErrorKind::Unsupported,
        ErrorKind::PermissionDenied,
    ];
    match sync_dir(dir) {
        Err(e) if !cannot_flush.contains(&e.kind()) => Err(e),
        _ => Ok(file),
    }
}

/// [`replace_file`] for a text that only its owner may read.
///
/// # Errors
/// Those of the file system.
pub fn write_atomically(path: &Path, text: &str) -> io::Result<()> {
    replace_file(path, Access::Private, |file| file.write_all(text.as_bytes())).map(drop)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_failed_write_leaves_only_the_old_file() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("file");
        write_atomically(&path, "old").unwrap();

        let failed = replace_file(&path, Access::Unchanged, |file| {
            file.write_all(b"half")?;
            Err(ErrorKind::StorageFull.into())
        });

        assert_eq!(failed.unwrap_err().kind(), ErrorKind::StorageFull);
        assert_eq!(fs::read_to_string(&path).unwrap(), "old");
        assert_eq!(fs::read_dir(&dir).unwrap().count(), 1);
    }

    #[cfg(unix)]
    #[test]
    fn links_and_permissions_are_kept_unless_the_file_is_private() {
        use std::os::unix::fs::{PermissionsExt, symlink};

        let dir = tempfile::tempdir().unwrap();
        let target = dir.path().join("target");
        let link = dir.path().join("link");
        fs::write(&target, "old").unwrap();
        fs::set_permissions(&target, fs::Permissions::from_mode(0o640)).unwrap();
        symlink(&target, &link).unwrap();
        let mode = || link.metadata().unwrap().permissions().mode() & 0o777;

        replace_file(&link, Access::Unchanged, |file| file.write_all(b"new")).unwrap();
        assert!(link.is_symlink());
        assert_eq!(mode(), 0o640);

        write_atomically(&link, "secret").unwrap();
        assert_eq!(mode(), 0o600);
        assert_eq!(fs::read_to_string(&target).unwrap(), "new");
    }
}
