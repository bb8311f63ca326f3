//! Saves what a reassignment has to clean up in a file, the *memo*, so that the next command can finish the cleanup
//! after a crash.
//!
//! The *mover* is the part of `kt` that runs reassignments (*moves*) in batches (*phases*). It has to restore the
//! throttles that it has changed, look after the phase that is running, and elect the preferred leaders. The file does
//! not list the moves that have yet to start, because planning again for the same goal finds them.
//!
//! Each cluster has one file, and a lock keeps two commands on this machine from moving its partitions at once.

use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use kt_client::admin::ConfigResource;
use kt_common::identity::Identity;
use kt_formats::files::write_atomically;
use serde::{Deserialize, Serialize};

use super::planner::Move;
use crate::journal::create_private_dir;

const VERSION: u32 = 1;
/// How many clusters with the same id can have a file at a time.
const MAX_CLUSTERS_PER_ID: usize = 16;

/// The content of the file.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Memo {
    version: u32,
    /// The cluster id and some topic ids. The topic ids tell clusters with the same id apart.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) identity: Option<Identity>,
    /// The throttles as they were before.
    pub throttles: Vec<SavedThrottle>,
    /// The moves that may have been started.
    pub phase: Vec<Move>,
    /// The partitions whose preferred leaders are still to be elected.
    pub moved: BTreeSet<(String, i32)>,
}

impl Memo {
    /// Whether no cleanup is left, except on brokers that are not `live`.
    fn has_nothing_to_do(&self, live: &BTreeSet<i32>) -> bool {
        self.phase.is_empty()
            && self.moved.is_empty()
            && self.throttles.iter().all(|saved| saved.is_of_dead_broker(live))
    }
}

/// The value of a throttle config before the mover changed it. `value` is `None` if the config was not set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedThrottle {
    pub resource: ConfigResource,
    pub key: String,
    pub value: Option<String>,
}

impl SavedThrottle {
    /// Whether this is a rate of a broker that is down. A broker's rates can be changed only while it runs.
    pub fn is_of_dead_broker(&self, live: &BTreeSet<i32>) -> bool {
        super::throttles::broker_id(&self.resource).is_some_and(|id| !live.contains(&id))
    }
}

/// The locked file of one cluster.
#[derive(Debug)]
pub struct MemoFile {
    path: PathBuf,
    _lock: File,
}

/// Why the file could not be opened.
#[derive(Debug)]
pub enum OpenError {
    /// The state directory is not writable. The move can proceed without a file.
    Unwritable(io::Error),
    /// Another command holds the lock, or the file cannot be understood. The move must not proceed.
    Refused(String),
}

fn path_of(dir: &Path, name: &str) -> PathBuf {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    let escape = |byte| {
        if is_plain(byte) {
            char::from(byte).to_string()
        } else {
            format!("%{byte:02x}")
        }
    };
    let escaped: String = name.bytes().map(escape).collect();
    dir.join(format!("moves-{escaped}.json"))
}

fn is_locked(lock_path: &Path) -> bool {
    let Ok(lock) = File::open(lock_path) else { return false };

    matches!(lock.try_lock(), Err(TryLockError::WouldBlock))
}

/// Whether any cluster has a file.
pub(super) fn has_any(dir: &Path) -> bool {
    let is_memo = |name: &str| name.starts_with("moves-") && name.ends_with(".json");
    let mut files = fs::read_dir(dir).into_iter().flatten().flatten();
    files.any(|file| file.file_name().to_str().is_some_and(is_memo))
}

/// The name of a cluster's file: the cluster id, followed by a number if another cluster with the same id has a file
/// too. `now` must include all topics, because their ids tell such clusters apart.
pub(super) fn name_for(dir: &Path, now: &Identity) -> String {
    let id = now.cluster_id.clone().unwrap_or_default();
    let numbered = (2..=MAX_CLUSTERS_PER_ID).map(|number| format!("{id} {number}"));

    let mut first_unused = None;
    for name in std::iter::once(id.clone()).chain(numbered) {
        let Ok(bytes) = fs::read(path_of(dir, &name)) else {
            first_unused.get_or_insert(name);
            continue;
        };

        let recorded = serde_json::from_slice::<Memo>(&bytes)
            .ok()
            .and_then(|memo| memo.identity);
        // A file that is damaged or has no identity counts as this cluster's, so that it is not overlooked.
        let is_of_other_cluster = recorded.is_some_and(|recorded| recorded.kinship(now).is_elsewhere());
        if !is_of_other_cluster {
            return name;
        }
    }

    // This cluster has no file yet. If all names are taken, it has to share the first one.
    first_unused.unwrap_or(id)
}

impl MemoFile {
    /// Whether a command has left cleanup work in this file, and no running command holds the lock.
    pub(super) fn is_abandoned(dir: &Path, name: &str, live: &BTreeSet<i32>) -> bool {
        let path = path_of(dir, name);
        let Ok(bytes) = fs::read(&path) else { return false };

        let is_finished = serde_json::from_slice::<Memo>(&bytes).is_ok_and(|memo| memo.has_nothing_to_do(live));
        !is_finished && !is_locked(&path.with_extension("lock"))
    }

    /// Locks and reads a cluster's file. Returns an empty memo if there is no file. `name` is the cluster id, followed
    /// by a number if several clusters have that id.
    pub fn open(dir: &Path, name: &str) -> Result<(Self, Memo), OpenError> {
        let path = path_of(dir, name);
        let lock = create_private_dir(dir).and_then(|()| File::create(path.with_extension("lock")));
        let lock = lock.map_err(OpenError::Unwritable)?;
        // Other errors are ignored, because some file systems do not support locks.
        if let Err(TryLockError::WouldBlock) = lock.try_lock() {
            let text = "another kt on this machine is moving partitions of this cluster; wait for it, or stop it";
            return Err(OpenError::Refused(text.to_owned()));
        }

        let memo = match fs::read(&path) {
            Err(e) if e.kind() == io::ErrorKind::NotFound => Ok(Memo {
                version: VERSION,
                ..Memo::default()
            }),
            bytes => bytes.and_then(|bytes| Ok(serde_json::from_slice::<Memo>(&bytes)?)),
        };

        match memo {
            Ok(memo) if memo.version == VERSION => Ok((Self { path, _lock: lock }, memo)),
            Ok(_) => Err(OpenError::Refused(format!(
                "{} was written by a later kt; use that one",
                path.display()
            ))),
            Err(e) => Err(OpenError::Refused(format!(
                "{}: {e}; it has the throttles from before an earlier move, so check those, and remove it",
                path.display()
            ))),
        }
    }

    /// Replaces the file atomically, or removes it if nothing is left to clean up.
    pub fn save(&self, memo: &Memo) -> io::Result<()> {
        if memo.throttles.is_empty() && memo.phase.is_empty() && memo.moved.is_empty() {
            return match fs::remove_file(&self.path) {
                Err(e) if e.kind() == io::ErrorKind::NotFound => Ok(()),
                result => result,
            };
        }

        write_atomically(&self.path, &serde_json::to_string(memo)?)
    }
}
