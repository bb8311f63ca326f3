//! Stores the files of a backup, behind the [`Store`] trait.
//!
//! `directory` implements the trait for a file system, and `bucket` for object storage. `aws_profile` reads the AWS
//! configuration for `bucket`. All methods of a store block, so async code calls them through [`run_blocking`].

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

/// A separate runtime for the stores. The callers' runtime has a single thread, which is busy with records. That
/// runtime would also wait for blocking calls when it shuts down.
static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| {
    let built = Builder::new_multi_thread().worker_threads(2).enable_all().build();
    built.expect("the system has threads left")
});

/// Starts `work` on another thread immediately. The work continues even if the returned future is dropped.
pub(super) fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> BoxFuture<'static, T> {
    let task = RUNTIME.spawn_blocking(work);
    task.map(|result| result.unwrap_or_else(|e| std::panic::resume_unwind(e.into_panic())))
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
    /// Anything that is not the URL of a bucket is taken as the path of a directory.
    pub fn of(text: &str) -> Self {
        match bucket::Cloud::of(text) {
            Some(_) => Self::Bucket(text.trim_end_matches('/').to_owned()),
            None => Self::Directory(text.into()),
        }
    }

    pub(crate) fn is_same(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Directory(a), Self::Directory(b)) => match (a.canonicalize(), b.canonicalize()) {
                (Ok(a), Ok(b)) => a == b,
                // A directory that does not exist has no canonical path.
                _ => a == b,
            },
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

/// Identifies one state of the manifest, like an ETag, for conditional writes.
pub(super) type Revision = UpdateVersion;

/// The sizes of files, by their names.
pub(super) type Listing = HashMap<String, u64>;

/// The storage of one backup. File names are relative to the backup, and use `/` on all systems.
pub(super) trait Store: Debug + Send + Sync {
    /// The full path or URL of a file, for messages.
    fn path(&self, name: &str) -> PathBuf;

    /// Whether the store is empty, apart from what a run creates before its first manifest, such as a lock file.
    fn is_empty(&self) -> Result<bool>;

    fn list(&self) -> Result<Listing>;

    /// `None` if the file is missing.
    fn size(&self, name: &str) -> Result<Option<u64>>;

    fn read(&self, name: &str, range: Range<u64>) -> Result<Bytes>;

    /// Creates a file if `position` is 0, or appends to a file of that size. The bytes are durable when this returns.
    fn append(&self, name: &str, position: u64, chunks: Vec<Bytes>) -> Result;

    /// The file size up to which appending is better than starting a new file.
    fn append_limit(&self) -> u64;

    /// Protects a file from being overwritten by a new file, if necessary by moving it. Returns its path afterwards.
    fn set_aside(&self, name: &str, run: u32) -> Result<PathBuf>;

    /// Succeeds if the file is already missing.
    fn delete(&self, name: &str) -> Result;

    /// Reads the manifest. Returns `None` if there is none.
    fn manifest(&self) -> Result<Option<(Bytes, Revision)>>;

    /// Fails with [`Error::Overtaken`] unless the manifest still has the revision `before`. With `None`, the manifest
    /// must not exist yet.
    fn replace_manifest(&self, bytes: Bytes, before: Option<&Revision>) -> Result<Revision>;

    /// Fails if another writer is known to be running, or if writing is known to be impossible. Changes nothing.
    fn check_writable(&self) -> Result {
        Ok(())
    }

    /// Keeps other writers out until the returned file is dropped. A bucket has no locks.
    fn lock(&self) -> Result<Option<File>> {
        Ok(None)
    }

    /// The error for a backup that another writer has changed.
    fn overtaken(&self) -> Error {
        Error::Overtaken(self.path(MANIFEST))
    }
}
