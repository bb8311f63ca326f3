//! The files of a backup, wherever they are. Calls block, so async code makes them [`aside`].

mod aws_profile;
mod bucket;
mod directory;

use std::collections::HashMap;
use std::fmt::{self, Debug, Display};
use std::fs::File;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::{Arc, LazyLock};

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use object_store::UpdateVersion;
use tokio::runtime::{Builder, Runtime};

use crate::error::{Error, Result};

pub(super) const MANIFEST: &str = "manifest.json";

/// The callers' runtime has one thread, which is busy with records. It would also wait for these calls when it ends.
static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| {
    let built = Builder::new_multi_thread().worker_threads(2).enable_all().build();
    built.expect("the system has threads left")
});

/// Starts work on another thread at once. It goes on if the future is dropped.
pub(super) fn aside<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> BoxFuture<'static, T> {
    let read_plan = RUNTIME.spawn_blocking(work);
    read_plan
        .map(|done| done.unwrap_or_else(|e| std::panic::resume_unwind(e.into_panic())))
        .boxed()
}

/// Where a backup is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Place {
    Directory(PathBuf),
    /// A URL such as `s3://bucket/path`.
    Bucket(String),
}

impl Place {
    /// All but the URL of a bucket is a directory.
    pub fn of(text: &str) -> Self {
        match bucket::Cloud::of(text) {
            Some(_) => Self::Bucket(text.trim_end_matches('/').to_owned()),
            None => Self::Directory(text.into()),
        }
    }

    pub(crate) fn is_same(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Directory(a), Self::Directory(b)) => a.canonicalize().ok() == b.canonicalize().ok(),
            _ => self == other,
        }
    }

    pub(super) fn open(&self) -> Result<Arc<dyn Store>> {
        Ok(match self {
            Self::Directory(dir) => Arc::new(directory::Directory(dir.clone())),
            Self::Bucket(url) => Arc::new(bucket::Bucket::open(url)?),
        })
    }
}

impl Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Directory(dir) => Display::fmt(&dir.display(), f),
            Self::Bucket(url) => f.write_str(url),
        }
    }
}

/// Tells one state of the manifest from the others.
pub(super) type Revision = UpdateVersion;

/// The sizes of files, by their names.
pub(super) type Listing = HashMap<String, u64>;

/// Names are relative to the backup, and have slashes on all systems.
pub(super) trait Store: Debug + Send + Sync {
    /// For messages.
    fn path(&self, name: &str) -> PathBuf;

    /// Whether it has nothing but what a run leaves before its first manifest.
    fn is_empty(&self) -> Result<bool>;

    fn list(&self) -> Result<Listing>;

    /// `None` if the file is missing.
    fn size(&self, name: &str) -> Result<Option<u64>>;

    fn read(&self, name: &str, range: Range<u64>) -> Result<Bytes>;

    /// Creates a file, or adds to one that has `position` bytes. They survive a loss of power when this returns.
    fn append(&self, name: &str, position: u64, chunks: Vec<Bytes>) -> Result;

    /// The size up to which adding to a file is better than beginning another.
    fn append_limit(&self) -> u64;

    /// Makes sure that no new file can take the name of this one, and returns where it is then.
    fn set_aside(&self, name: &str, run: u32) -> Result<PathBuf>;

    /// A file that is missing is no error.
    fn delete(&self, name: &str) -> Result;

    fn manifest(&self) -> Result<Option<(Bytes, Revision)>>;

    /// Fails with [`Error::Overtaken`] unless the manifest is still as `before`.
    fn replace_manifest(&self, bytes: Bytes, before: Option<&Revision>) -> Result<Revision>;

    /// Fails if a writer is known to be at work, or if writing is known to be impossible. Changes nothing.
    fn check_writable(&self) -> Result {
        Ok(())
    }

    /// Keeps other writers out while the result lives. A bucket has no locks.
    fn lock(&self) -> Result<Option<File>> {
        Ok(None)
    }

    fn overtaken(&self) -> Error {
        Error::Overtaken(self.path(MANIFEST))
    }
}
