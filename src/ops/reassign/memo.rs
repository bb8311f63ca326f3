//! What a move has to clean up, kept in a file for the command that comes after a crash.

use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use kt_client::admin::ConfigResource;
use serde::{Deserialize, Serialize};

use super::planner::Move;
use crate::journal::create_private_dir;

const VERSION: u32 = 1;

#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Memo {
    version: u32,
    /// The throttles as they were before.
    pub throttles: Vec<Saved>,
    /// The moves that may have been started.
    pub phase: Vec<Move>,
    /// The partitions whose preferred leaders are still to be elected.
    pub moved: BTreeSet<(String, i32)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Saved {
    pub resource: ConfigResource,
    pub key: String,
    pub value: Option<String>,
}

/// The file of one cluster. Only one command has it at a time.
#[derive(Debug)]
pub struct MemoFile {
    path: PathBuf,
    _lock: File,
}

#[derive(Debug)]
pub enum Unopened {
    /// The move can do without.
    Unwritable(io::Error),
    Refused(String),
}

impl MemoFile {
    pub fn open(dir: &Path, cluster_id: &str) -> Result<(Self, Memo), Unopened> {
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
        let escape = |byte| {
            if is_plain(byte) {
                char::from(byte).to_string()
            } else {
                format!("%{byte:02x}")
            }
        };
        let path = dir.join(format!(
            "moves-{}.json",
            String::from_iter(cluster_id.bytes().map(escape))
        ));
        let lock = create_private_dir(dir).and_then(|()| File::create(path.with_extension("lock")));
        let lock = lock.map_err(Unopened::Unwritable)?;
        // Some file systems have no locks.
        if let Err(TryLockError::WouldBlock) = lock.try_lock() {
            let text = "another kt on this machine is moving partitions of this cluster; wait for it, or stop it";
            return Err(Unopened::Refused(text.to_owned()));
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
            Ok(_) => Err(Unopened::Refused(format!(
                "{} was written by a later kt; use that one",
                path.display()
            ))),
            Err(e) => Err(Unopened::Refused(format!(
                "{}: {e}; it has the throttles from before an earlier move, so check those, and remove it",
                path.display()
            ))),
        }
    }

    pub fn save(&self, memo: &Memo) -> io::Result<()> {
        if memo.throttles.is_empty() && memo.phase.is_empty() && memo.moved.is_empty() {
            return fs::remove_file(&self.path).or_else(|e| {
                if e.kind() == io::ErrorKind::NotFound {
                    Ok(())
                } else {
                    Err(e)
                }
            });
        }
        let mut file = tempfile::NamedTempFile::new_in(self.path.parent().unwrap_or(Path::new(".")))?;
        file.write_all(&serde_json::to_vec(memo)?)?;
        file.as_file().sync_data()?;
        file.persist(&self.path).map(drop).map_err(|e| e.error)
    }
}
