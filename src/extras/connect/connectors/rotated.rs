//! What rotations leave beside a file.

use std::cmp::Reverse;
use std::ffi::OsStr;
use std::fs::DirEntry;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// A sibling that is written all the time must not hold up the reader.
const MAX_SEARCHES: usize = 10;

/// A file whose name begins with that of another.
#[derive(PartialEq, Eq)]
pub struct Sibling {
    pub path: PathBuf,
    pub modified: SystemTime,
    /// The rest of its name, such as `.1`.
    suffix: String,
}

impl Sibling {
    fn of(name: &OsStr, entry: &DirEntry) -> Option<Self> {
        let own = entry.file_name();
        let suffix = own.as_encoded_bytes().strip_prefix(name.as_encoded_bytes())?;
        let about = entry.path().metadata().ok()?;
        if suffix.is_empty() || !about.is_file() || about.len() == 0 {
            return None;
        }
        Some(Self {
            path: entry.path(),
            modified: about.modified().ok()?,
            suffix: String::from_utf8_lossy(suffix).into_owned(),
        })
    }

    /// The suffix with one `0` for each number. The files of one rotation have the same.
    pub fn pattern(&self) -> String {
        let mut pattern = Vec::from_iter(self.suffix.chars().map(|c| if c.is_ascii_digit() { '0' } else { c }));
        pattern.dedup();
        String::from_iter(pattern)
    }

    /// Whether logrotate would name a file so: `app.log.1` or `app.log-20260131`.
    pub fn has_rotated_name(&self) -> bool {
        let is_numeric = self.suffix.chars().all(|c| c.is_ascii_digit() || ".-_".contains(c));
        let digits = self.suffix.chars().filter(char::is_ascii_digit).count();
        self.generation().is_some() || (is_numeric && digits >= "YYYYMMDD".len())
    }

    /// The 2 of `app.log.2`, which is older than `app.log.1`. A date is none.
    fn generation(&self) -> Option<u16> {
        self.suffix.strip_prefix('.')?.parse().ok()
    }
}

/// Gives `search` the siblings that are not empty, the oldest first. Repeats that if a rotation has renamed them meanwhile.
pub fn among_siblings<T>(path: &Path, search: impl Fn(&[Sibling]) -> T) -> T {
    for _ in 1..MAX_SEARCHES {
        let before = siblings(path);
        let found = search(&before);
        if siblings(path) == before {
            return found;
        }
    }
    search(&siblings(path))
}

fn siblings(path: &Path) -> Vec<Sibling> {
    let list = || std::fs::read_dir(std::path::absolute(path).ok()?.parent()?).ok();
    let (Some(name), Some(entries)) = (path.file_name(), list()) else {
        return Vec::new();
    };
    let mut all = Vec::from_iter(entries.flatten().filter_map(|entry| Sibling::of(name, &entry)));
    all.sort_by_cached_key(|own| (own.modified, Reverse(own.generation()), own.suffix.clone()));
    all
}
