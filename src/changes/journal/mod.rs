//! The journal records each change that was made from this machine, with the state before, for `kt log` and `kt undo`.
//!
//! A command changes the cluster in steps, and each step has the edits of one request: the resources, with their states
//! before and after. A step is on disk before it is sent. So even a command that is killed leaves a record of what it
//! may have changed.
//!
//! An entry is one append-only file, `NUMBER.jsonl`. Creating the file reserves the number, so parallel commands need
//! no lock. This module defines the file format and reads entries. `draft` writes the entry of a running command,
//! `attempts` marks the commands that left none, and `recorded` checks that an entry belongs to the cluster at hand.
//! `running` asks that cluster which reassignments have not ended yet.

mod attempts;
mod draft;
mod recorded;
mod running;
#[cfg(test)]
mod tests;

use std::collections::HashSet;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

pub use attempts::Attempt;
pub use draft::Draft;
pub(crate) use draft::Unwritten;
use kt_common::identity::Identity;
use kt_common::origin::Origin;
pub use recorded::{Comparison, Recorded};
pub use running::RunningMoves;
use serde::{Deserialize, Serialize};

use crate::plan::{Edit, Resource, undo};

/// The version of the format.
const VERSION: u32 = 1;
/// Beyond this number of entries, or beyond [`MAX_BYTES`], the oldest entries are removed. The newest always stays.
pub const MAX_ENTRIES: usize = 1000;
pub const MAX_BYTES: u64 = 64 << 20;
/// An entry counts with at most this size, so that one huge change pushes neither itself nor all others out.
const MAX_COUNTED_BYTES: u64 = MAX_BYTES / 4;

#[derive(Clone, Debug)]
pub struct Journal {
    dir: PathBuf,
}

/// One line of an entry's file. A `Start` is followed by pairs of `Step` and `Answer`, and later by any `Mark`s.
#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Line {
    Start {
        version: u32,
        time_ms: i64,
        origin: Origin,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        user: Option<String>,
    },
    /// The edits that are about to be sent.
    Step {
        edits: Vec<Edit>,
        /// The identity of the cluster and of the edited topics.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        seen: Option<Identity>,
    },
    /// The response to the last step. `refused` has the indexes of the rejected edits, in ascending order.
    Answer {
        refused: Vec<usize>,
        /// The ids of the topics that the step has created.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        seen: Option<Identity>,
    },
    /// Added by `kt undo`.
    Mark { status: Status },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    Done,
    /// The command got no response to its last step, or is still waiting for it.
    Unconfirmed,
    /// `kt undo` has reverted it, or it is a reassignment that was stopped before any partition had moved.
    Undone,
    /// `kt undo` has found nothing in the entry that can be restored.
    Final,
}

#[derive(Clone, Debug)]
pub struct Entry {
    pub id: u64,
    pub time_ms: i64,
    pub origin: Origin,
    /// The net edit of each resource, without the edits that the cluster has rejected.
    pub edits: Vec<Edit>,
    pub status: Status,
}

impl Status {
    fn name(self) -> &'static str {
        match self {
            Self::Done => "done",
            Self::Unconfirmed => "unconfirmed",
            Self::Undone => "undone",
            Self::Final => "final",
        }
    }
}

impl Entry {
    pub fn local_time(&self) -> String {
        let time = chrono::DateTime::from_timestamp_millis(self.time_ms).unwrap_or_default();
        time.with_timezone(&chrono::Local)
            .to_rfc3339_opts(chrono::SecondsFormat::Secs, true)
    }

    /// `configs alter`, or `undo 7`.
    pub fn command(&self) -> String {
        self.origin
            .undoes
            .map_or_else(|| self.origin.command.clone(), |id| format!("undo {id}"))
    }
}

impl Journal {
    /// The directory is created with the first entry.
    pub fn at(dir: impl Into<PathBuf>) -> Self {
        Self { dir: dir.into() }
    }

    pub fn dir(&self) -> &Path {
        &self.dir
    }

    fn path(&self, id: u64) -> PathBuf {
        self.dir.join(format!("{id}.jsonl"))
    }

    /// The numbers of the entries, the oldest first.
    ///
    /// # Errors
    /// The directory is there, but cannot be read.
    pub fn ids(&self) -> io::Result<Vec<u64>> {
        self.numbers_of(".jsonl")
    }

    fn numbers_of(&self, suffix: &str) -> io::Result<Vec<u64>> {
        let files = match fs::read_dir(&self.dir) {
            Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            files => files.map_err(|e| error_with_path(&self.dir, &e))?,
        };
        let id = |file: fs::DirEntry| file.file_name().to_str()?.strip_suffix(suffix)?.parse().ok();
        let mut ids: Vec<u64> = files.flatten().filter_map(id).collect();
        ids.sort_unstable();
        Ok(ids)
    }

    /// `None` if there is no such entry, or if its command has changed nothing.
    ///
    /// # Errors
    /// The file cannot be read, is damaged, or was written by a later release.
    pub fn entry(&self, id: u64) -> io::Result<Option<Entry>> {
        Ok(self.recorded(id)?.map(|recorded| recorded.entry))
    }

    /// Like [`Journal::entry`], with the identity of the cluster and the name of the user.
    ///
    /// # Errors
    /// See [`Journal::entry`].
    pub fn recorded(&self, id: u64) -> io::Result<Option<Recorded>> {
        let path = self.path(id);
        let entry = match fs::read(&path) {
            Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(None),
            bytes => bytes.and_then(|bytes| parse(id, &bytes).map_err(io::Error::other)),
        };
        entry.map_err(|e| error_with_path(&path, &e))
    }

    /// Records what an undo has done with an entry.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn mark(&self, id: u64, status: Status) -> io::Result<()> {
        let path = self.path(id);
        let marked = OpenOptions::new().append(true).open(&path).and_then(|mut file| {
            // A killed command may have left half a line.
            file.write_all(b"\n")?;
            append(&mut file, &Line::Mark { status })
        });
        marked.map_err(|e| error_with_path(&path, &e))
    }

    /// Marks an entry as undone. If the entry was itself an undo, the entry that it undid is in effect again, and so on
    /// down the chain.
    ///
    /// # Errors
    /// A file cannot be written.
    pub fn mark_undone(&self, entry: &Entry) -> io::Result<()> {
        self.forget_attempts_after(entry.id);

        let mut next = Some(entry.clone());
        let mut is_undone = true;

        // For example, entry 9 undid 8, which undid 7. Undoing 9 makes 8 done again, and so 7 undone.
        while let Some(entry) = next {
            next = self.entry_undone_by(&entry);
            self.mark(entry.id, if is_undone { Status::Undone } else { Status::Done })?;
            is_undone = !is_undone;
        }
        Ok(())
    }

    /// The entry that `undo` has undone, if it is an undo and that entry can still be read.
    fn entry_undone_by(&self, undo: &Entry) -> Option<Entry> {
        // Only an earlier entry counts, so that a damaged journal cannot cause an endless loop.
        let id = undo.origin.undoes.filter(|id| *id < undo.id)?;

        self.entry(id).ok()?
    }

    /// Tries whether an entry could be written.
    pub fn probe(&self) -> io::Result<()> {
        create_private_dir(&self.dir)?;

        tempfile::tempfile_in(&self.dir)?.write_all(b"\n")
    }

    /// Creates the file of a new entry, and removes the oldest entries.
    fn create(&self) -> io::Result<(u64, File)> {
        create_private_dir(&self.dir)?;
        let ids = self.ids()?;

        let mut options = OpenOptions::new();
        options.append(true).create_new(true);
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);

        // If a parallel command has taken a number, the next one is tried.
        let mut id = ids.last().map_or(1, |last| last.saturating_add(1));
        let file = loop {
            match options.open(self.path(id)) {
                Err(e) if e.kind() == io::ErrorKind::AlreadyExists && id < u64::MAX => id += 1,
                file => break file?,
            }
        };

        self.remove_oldest(&ids);
        Ok((id, file))
    }

    /// Removes the entries beyond the limits, leaving room for one new entry. `ids` has the oldest first.
    fn remove_oldest(&self, ids: &[u64]) {
        let mut total_bytes = 0;

        for (newer_entries, id) in ids.iter().rev().enumerate() {
            total_bytes += fs::metadata(self.path(*id)).map_or(0, |file| file.len().min(MAX_COUNTED_BYTES));
            if newer_entries + 1 >= MAX_ENTRIES || total_bytes > MAX_BYTES {
                // Another command may have removed the file already.
                let _ = fs::remove_file(self.path(*id));
                let _ = fs::remove_file(self.attempt_path(*id));
            }
        }
    }
}

/// Creates a directory that only its owner can read.
pub fn create_private_dir(dir: &Path) -> io::Result<()> {
    let mut builder = fs::DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(dir)
}

fn error_with_path(path: &Path, e: &io::Error) -> io::Error {
    let remedy = match e.kind() {
        io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem | io::ErrorKind::NotADirectory => {
            "; set KT_JOURNAL to a directory that this user can write to, or to 'off'"
        }
        _ => "",
    };

    io::Error::new(e.kind(), format!("{}: {e}{remedy}", path.display()))
}

fn append(file: &mut File, line: &Line) -> io::Result<()> {
    let mut bytes = serde_json::to_vec(line)?;
    bytes.push(b'\n');
    file.write_all(&bytes)
}

/// The first change of each partition's replicas.
fn started_moves(edits: &[Edit]) -> Vec<Edit> {
    let mut moved = HashSet::new();
    let moves = edits
        .iter()
        .filter(|edit| matches!(edit.thing, Resource::Replicas { .. }) && edit.is_change());

    moves.filter(|edit| moved.insert(&edit.thing)).cloned().collect()
}

/// Parses the file of an entry. Returns `None` if the entry has no edits.
fn parse(id: u64, bytes: &[u8]) -> Result<Option<Recorded>, String> {
    let mut identity: Option<Identity> = None;
    let mut update_identity = |seen: Option<Identity>| {
        if let Some(seen) = seen {
            identity.get_or_insert_default().update(seen);
        }
    };

    let mut start = None;
    let mut edits = Vec::new();
    // The edits of the last step, until its response is read. Without a response, they count as made.
    let mut pending = Vec::new();
    let mut marked_status = None;

    for (index, line) in bytes.split(|byte| *byte == b'\n').enumerate() {
        match serde_json::from_slice(line) {
            Ok(Line::Start {
                version: VERSION,
                time_ms,
                origin,
                user,
            }) => start = Some((time_ms, origin, user)),
            Ok(Line::Start { version, .. }) => return Err(format!("it has format {version}; use a later kt")),
            Ok(Line::Step { edits: step, seen }) => {
                update_identity(seen);
                // If the previous step has no `Answer`, its edits are still pending, and count as made.
                edits.append(&mut pending);
                pending = step;
            }
            Ok(Line::Answer { refused, seen }) => {
                update_identity(seen);
                for (position, edit) in pending.drain(..).enumerate() {
                    if refused.binary_search(&position).is_err() {
                        edits.push(edit);
                    }
                }
            }
            Ok(Line::Mark { status }) => marked_status = Some(status),
            // The line is empty or truncated. A step is sent only after its line is complete, so nothing is missing.
            Err(e) if e.is_eof() => {}
            Err(e) => return Err(format!("line {} is damaged ({e}); remove the file", index + 1)),
        }
    }

    let mut status = match marked_status {
        Some(status) => status,
        None if pending.is_empty() => Status::Done,
        None => Status::Unconfirmed,
    };
    edits.extend(pending);

    // Several edits of one resource become one, from its first state to its last.
    let started_moves = started_moves(&edits);
    let mut edits = undo::net(edits);

    // A cancelled reassignment has left no change, but it has loaded the cluster while it ran.
    if edits.is_empty() {
        edits = started_moves;
        status = Status::Undone;
    }

    // The file has no `Start` if its command has only just created it, or was killed right then.
    let Some((time_ms, origin, user)) = start else {
        return Ok(None);
    };
    if edits.is_empty() {
        return Ok(None);
    }

    let entry = Entry {
        id,
        time_ms,
        origin,
        edits,
        status,
    };
    Ok(Some(Recorded { entry, identity, user }))
}
