//! Remembers that a command set out to change a cluster, and left no entry.
//!
//! After `kt configs set ... || kt undo`, the latest entry may belong to some earlier command, which a bare undo must
//! not revert. The empty file `NUMBER.attempt` says that there was an attempt after that entry. It needs no room on a
//! full disk, and it is created first, so that a command leaves it even if it is killed.

use std::fs::{self, File};
use std::path::PathBuf;

use super::Journal;

/// The mark of a running command.
#[derive(Debug)]
pub struct Attempt {
    journal: Journal,
    /// `None` if the journal was empty, or had the mark of another command.
    own_mark: Option<PathBuf>,
}

impl Attempt {
    pub fn begin(journal: Journal) -> Self {
        let own_mark = journal.mark_attempt();

        Self { journal, own_mark }
    }

    /// Removes the mark if the command has an entry.
    pub fn end(self, has_entry: bool) {
        if !has_entry {
            // Parallel commands may have added entries, or removed the mark.
            self.journal.mark_attempt();
        } else if let Some(mark) = self.own_mark {
            // A mark that stays only makes an undo ask for a number.
            let _ = fs::remove_file(mark);
        }
    }
}

impl Journal {
    pub(super) fn attempt_path(&self, id: u64) -> PathBuf {
        self.dir.join(format!("{id}.attempt"))
    }

    /// Where no file can be created, a bare undo finds that out for itself.
    fn mark_attempt(&self) -> Option<PathBuf> {
        let path = self.attempt_path(*self.ids().ok()?.last()?);

        File::create_new(&path).ok().map(|_| path)
    }

    fn attempts_since(&self, id: u64) -> impl Iterator<Item = PathBuf> {
        let later = self.numbers_of(".attempt").unwrap_or_default().into_iter();

        later
            .filter(move |other| *other >= id)
            .map(|other| self.attempt_path(other))
    }

    /// Whether a command after this entry has failed, has changed nothing, or could not be recorded.
    pub fn has_attempt_after(&self, id: u64) -> bool {
        self.attempts_since(id).next().is_some()
    }

    /// Once the user has gone back to an entry by its number, the attempts after it are no longer in the way.
    pub(super) fn forget_attempts_after(&self, id: u64) {
        for mark in self.attempts_since(id) {
            // Another command may have removed the file already.
            let _ = fs::remove_file(mark);
        }
    }
}
