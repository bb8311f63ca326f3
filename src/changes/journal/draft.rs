//! Writes the journal entry of a running command.
//!
//! After a failure, each further step fails in the same way, until the caller decides to go on without the journal.
//!
//! A command changes the cluster in "steps". A step is one request, and its edits say which resources it changes and
//! how. For each step, the caller writes the edits with `begin_step`, sends the request, and writes which of them were
//! rejected with `end_step`. At the end, it calls `close`.

use std::fs::File;
use std::io;
use std::path::PathBuf;

use kt_common::harm::{Harm, HarmId};
use kt_common::identity::Identity;
use uuid::Uuid;

use super::{Journal, Line, Origin, VERSION, append, error_with_path};
use crate::plan::Edit;

/// Where a draft writes its next line.
#[derive(Debug)]
enum Output {
    Journal(Journal),
    Unavailable(Unwritten),
    /// Nothing more is written, because the command goes on without the journal, or the entry is closed.
    Stopped,
}

/// Why a step is not in the journal.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Unwritten {
    /// There is none, and none can be created, as in a read-only container.
    #[error("no journal can be created, so kt undo will not know this change: {0}")]
    NoJournal(String),
    #[error("the journal cannot be written, so kt undo would not know this change: {0}")]
    Failed(String),
}

impl Unwritten {
    /// A missing journal is no harm, because the user cannot have relied on it.
    pub fn harm(&self) -> Option<Harm> {
        let safe_way = "repair the journal's directory, or set KT_JOURNAL to another one";

        match self {
            Self::NoJournal(_) => None,
            Self::Failed(_) => Some(Harm::new(HarmId::NO_UNDO, self.to_string(), safe_way)),
        }
    }

    fn of(journal: &Journal, error: &io::Error) -> Self {
        let reason = error_with_path(journal.dir(), error).to_string();

        if journal.dir().is_dir() {
            Self::Failed(reason)
        } else {
            Self::NoJournal(reason)
        }
    }
}

impl Journal {
    /// The harm that a change would meet when it writes its entry. This is for a dry run, so it creates no directory.
    pub fn foresee_harm(&self) -> Option<Harm> {
        if !self.dir().is_dir() {
            return None;
        }

        let error = self.probe().err()?;
        Unwritten::of(self, &error).harm()
    }
}

/// The entry of a running command. Its file is created with the first step.
#[derive(Debug)]
pub struct Draft {
    output: Output,
    origin: Origin,
    user: Option<String>,
    /// The cluster id and the topic ids that have been read since the last line. They are written with the next line.
    identity: Option<Identity>,
    /// Whether `set_identity` has been called.
    is_identified: bool,
    file: Option<EntryFile>,
    /// Whether any edit may have been made, apart from those of an open step.
    has_changed: bool,
    /// Whether a step has been written, and its response has not.
    is_in_step: bool,
}

#[derive(Debug)]
struct EntryFile {
    id: u64,
    path: PathBuf,
    file: File,
}

impl Draft {
    pub fn new(journal: Journal, origin: Origin) -> Self {
        Self {
            output: Output::Journal(journal),
            origin,
            user: ["USER", "USERNAME", "LOGNAME"]
                .into_iter()
                .find_map(|name| std::env::var(name).ok()),
            identity: None,
            is_identified: false,
            file: None,
            has_changed: false,
            is_in_step: false,
        }
    }

    /// Names who makes the change, if that is not the owner of the process.
    #[must_use]
    pub fn by(self, user: Option<String>) -> Self {
        Self {
            user: user.or(self.user),
            ..self
        }
    }

    /// Creates a draft without a journal. Its first step fails with the reason `why`.
    pub fn nowhere(why: String) -> Self {
        Self {
            output: Output::Unavailable(Unwritten::NoJournal(why)),
            ..Self::new(Journal::at(""), Origin::default())
        }
    }

    /// Ends the entry, and returns its number. If all steps were rejected, removes its file and returns `None`.
    pub(crate) fn close(&mut self) -> Option<u64> {
        self.stop();
        let EntryFile { id, path, .. } = self.file.take()?;

        // A step without a response may have taken effect.
        if self.has_changed || self.is_in_step {
            return Some(id);
        }
        // A file that cannot be removed does no harm, because readers skip entries without edits.
        let _ = std::fs::remove_file(path);
        None
    }

    /// The number of the entry, once a step has changed something.
    pub(crate) fn id(&self) -> Option<u64> {
        let id = self.file.as_ref()?.id;

        self.has_changed.then_some(id)
    }

    pub(crate) fn stop(&mut self) {
        self.output = Output::Stopped;
    }

    /// Tries whether a step could be written.
    pub(crate) fn probe(&self) -> Result<(), Unwritten> {
        let journal = match &self.output {
            Output::Journal(journal) => journal,
            Output::Unavailable(unwritten) => return Err(unwritten.clone()),
            Output::Stopped => return Ok(()),
        };

        journal.probe().map_err(|e| Unwritten::of(journal, &e))
    }

    pub(crate) fn is_undo(&self) -> bool {
        self.origin.undoes.is_some()
    }

    pub(crate) fn set_cluster_id(&mut self, id: Option<&str>) {
        self.origin.cluster_id = id.map(str::to_owned);
    }

    pub(crate) fn is_identified(&self) -> bool {
        self.is_identified
    }

    /// Sets the identity that is written with the next step.
    pub(crate) fn set_identity(&mut self, identity: Identity) {
        self.origin.cluster_id.clone_from(&identity.cluster_id);
        self.identity.get_or_insert_default().update(identity);
        self.is_identified = true;
    }

    /// Adds the id of a new topic, which is written with the response to the current step.
    pub(crate) fn add_created_topic(&mut self, name: &str, id: Uuid) {
        self.identity.get_or_insert_default().add_topic(name, id);
    }

    /// Writes the edits that are about to be sent.
    pub(crate) fn begin_step(&mut self, edits: &[Edit]) -> Result<(), Unwritten> {
        if edits.is_empty() {
            return Ok(());
        }
        let seen = self.identity.take();
        self.write(&Line::Step {
            edits: edits.to_vec(),
            seen,
        })?;

        self.is_in_step = matches!(self.output, Output::Journal(_));
        Ok(())
    }

    /// Writes which edits of the current step were rejected.
    pub(crate) fn end_step(&mut self, is_refused: &[bool]) -> Result<(), Unwritten> {
        // `begin_step` does not write a step without edits, so such a step gets no response line either.
        if !std::mem::take(&mut self.is_in_step) {
            return Ok(());
        }
        self.has_changed |= is_refused.contains(&false);
        let refused = (0..is_refused.len()).filter(|index| is_refused[*index]).collect();
        let seen = self.identity.take();
        self.write(&Line::Answer { refused, seen })
    }

    fn write(&mut self, line: &Line) -> Result<(), Unwritten> {
        let journal = match &self.output {
            Output::Journal(journal) => journal.clone(),
            Output::Unavailable(unwritten) => return Err(unwritten.clone()),
            Output::Stopped => return Ok(()),
        };

        // The file may end with half a line now, so nothing more is appended to it.
        self.write_to(&journal, line)
            .map_err(|e| Unwritten::of(&journal, &e))
            .inspect_err(|unwritten| self.output = Output::Unavailable(unwritten.clone()))
    }

    /// Appends a line to the entry's file. The first call creates the file, and writes its `Start` line.
    fn write_to(&mut self, journal: &Journal, line: &Line) -> io::Result<()> {
        let file = match &mut self.file {
            Some(entry) => &mut entry.file,
            slot @ None => {
                let (id, file) = journal.create()?;
                let path = journal.path(id);
                let file = &mut slot.insert(EntryFile { id, path, file }).file;

                let start = Line::Start {
                    version: VERSION,
                    time_ms: chrono::Utc::now().timestamp_millis(),
                    origin: self.origin.clone(),
                    user: self.user.clone(),
                };
                append(file, &start)?;
                file
            }
        };
        append(file, line)?;

        // A step must be on disk before it is sent.
        match line {
            Line::Step { .. } => file.sync_data(),
            _ => Ok(()),
        }
    }
}
