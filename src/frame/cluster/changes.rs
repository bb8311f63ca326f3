//! The gates that a command's real changes pass. Under `kt` they write the journal. Those of scripts only read the
//! changes back.

use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use kt_ops::journal::{Draft, Journal, Origin};
use kt_ops::plan::{Change, Gate, Resource};
use parking_lot::Mutex;

use crate::ui::progress;
use crate::ui::table::Receipt;
use crate::{CliError, CliResult};

/// The environment variable with the journal's directory, or `off`.
pub const JOURNAL_VARIABLE: &str = "KT_JOURNAL";

/// The journal in `$KT_JOURNAL`, or else in `kt/journal` in `$XDG_STATE_HOME` or `~/.local/state`. `None` if it is off.
///
/// # Errors
/// There is no place for it.
pub fn journal() -> CliResult<Option<Journal>> {
    let variable = |name| {
        std::env::var_os(name)
            .filter(|value| !value.is_empty())
            .map(PathBuf::from)
    };
    if let Some(dir) = variable(JOURNAL_VARIABLE) {
        return Ok((dir.as_os_str() != "off").then(|| Journal::at(dir)));
    }
    let base = variable("XDG_STATE_HOME").or_else(|| Some(variable("HOME")?.join(".local/state")));
    match base.or_else(|| variable("LOCALAPPDATA")) {
        Some(base) => Ok(Some(Journal::at(base.join("kt/journal")))),
        None => Err(CliError::failed(format!(
            "cannot choose a directory for the journal; set HOME or {JOURNAL_VARIABLE}"
        ))),
    }
}

#[derive(Debug, Default)]
#[doc(hidden)]
pub struct Changes {
    /// The command for the journal. The first one stays, because a batch is one entry.
    command: OnceLock<String>,
    /// The entry of the journal that the command undoes.
    undoes: Mutex<Option<u64>>,
    /// By their servers.
    gates: Mutex<Vec<(String, Arc<Gate>)>>,
}

impl Changes {
    pub fn name_command(&self, command: String) {
        self.command.get_or_init(|| command);
    }

    pub fn mark_as_undo_of(&self, entry: u64) {
        *self.undoes.lock() = Some(entry);
    }

    /// The gate for changes at `place`, whose command is filled in here.
    pub(super) fn gate(&self, place: Origin) -> Arc<Gate> {
        let mut gates = self.gates.lock();
        if let Some((_, known)) = gates.iter().find(|(servers, _)| *servers == place.servers) {
            return known.clone();
        }

        let origin = Origin {
            command: self.command.get().cloned().unwrap_or_default(),
            undoes: *self.undoes.lock(),
            ..place
        };
        let servers = origin.servers.clone();
        let gate = match journal() {
            Ok(Some(journal)) => Gate::journal(Draft::new(journal, origin), progress::tell),
            Ok(None) => Gate::without_journal(),
            Err(e) => Gate::journal(Draft::nowhere(e.to_string()), progress::tell),
        };
        gates.push((servers, gate.clone()));
        gate
    }

    /// The gate for the changes of one of Kafka's scripts.
    pub(super) fn gate_of_script(&self, servers: &str) -> Arc<Gate> {
        let gate = Gate::for_script();

        self.gates.lock().push((servers.to_owned(), gate.clone()));
        gate
    }

    /// How this command's change of a resource has ended.
    pub fn receipt(&self, resource: &Resource) -> Receipt {
        let gates = self.gates.lock();
        let has_read_back = gates.iter().find(|(_, gate)| gate.is_confirmed(resource).is_some());

        match (has_read_back, &gates[..]) {
            (Some((_, gate)), _) | (None, [(_, gate)]) => Receipt {
                confirmed: gate.is_confirmed(resource),
                change_id: gate.entry_id(),
            },
            (None, _) => Receipt::default(),
        }
    }

    /// All resources of a change have the same receipt.
    pub fn receipt_of(&self, change: &impl Change) -> Receipt {
        let edits = change.edits(None);

        edits.first().map(|edit| self.receipt(&edit.thing)).unwrap_or_default()
    }

    /// See [`Gate::take_warnings`].
    pub fn take_warnings(&self) -> Vec<String> {
        self.gates
            .lock()
            .iter()
            .flat_map(|(_, gate)| gate.take_warnings())
            .collect()
    }

    /// Closes the journal's entries, and returns their numbers.
    pub fn close(&self) -> Vec<u64> {
        let gates = std::mem::take(&mut *self.gates.lock());

        gates.into_iter().filter_map(|(_, gate)| gate.close()).collect()
    }
}
