//! The gates that a command's real changes pass. Under `kt` they write the journal. Those of scripts only read the
//! changes back.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use kt_changes::journal::{Attempt, Draft, Journal};
use kt_changes::plan::{Change, Gate, Resource};
use kt_client::admin::Admin;
use kt_common::origin::Origin;
use parking_lot::Mutex;

use super::test_broker::{OUTER_JOURNAL_VARIABLE, TestBroker, is_url};
use super::{Choice, ConnectionOptions, servers_of};
use crate::ui::progress;
use crate::ui::table::Receipt;
use crate::ui::terminal::shell_word;
use crate::{CliError, CliResult, Dialect};

/// The environment variable with the journal's directory, or `off`.
pub const JOURNAL_VARIABLE: &str = "KT_JOURNAL";

/// The journal in `$KT_JOURNAL`, or else in `kt/journal` in `$XDG_STATE_HOME` or `~/.local/state`. `None` if it is off.
/// A test broker's temporary journal applies only while that broker is the default cluster.
///
/// # Errors
/// There is no place for it.
pub fn journal() -> CliResult<Option<Journal>> {
    // Only the variables of a test broker give a reason to read the contexts and the client file.
    let default =
        TestBroker::inherited().and_then(|_| Choice::find(Dialect::Kt, None, ConnectionOptions::default()).ok());

    journal_of(default.iter().map(Choice::bootstrap_servers))
}

/// The journal for changes at these servers, or at these URLs of services.
pub fn journal_of<'a>(places: impl IntoIterator<Item = &'a str>) -> CliResult<Option<Journal>> {
    let variable = |name| {
        std::env::var_os(name)
            .filter(|value| !value.is_empty())
            .map(PathBuf::from)
    };

    let mut dir = variable(JOURNAL_VARIABLE);
    if let Some(broker) = TestBroker::inherited()
        && dir.as_ref().is_some_and(|dir| broker.owns(dir))
        && (broker.has_stopped() || !places.into_iter().all(|place| broker.listens_at(place)))
    {
        dir = variable(OUTER_JOURNAL_VARIABLE);
    }
    if let Some(dir) = dir {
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

/// The journal for the changes of this client.
pub fn journal_of_admin(admin: &Admin) -> CliResult<Option<Journal>> {
    journal_of([servers_of(&admin.connect_config())])
}

/// Tells the user how to find an entry again. Each journal counts from 1, so the number alone may select another change.
///
/// It does not offer to undo a change that has destroyed something.
fn receipt_line(entry: u64, origin: &Origin, has_destroyed: bool) -> String {
    let dir_of = |journal: CliResult<Option<Journal>>| Some(journal.ok()??.dir().to_owned());
    let dir = dir_of(journal_of([origin.servers.as_str()]));

    // A variable may choose the cluster for this command alone. The next one then means the test broker again.
    if dir == dir_of(journal()) && dir == dir_of(journal_of([])) {
        let receipt = format!("recorded as change {entry}; see 'kt log {entry}'");
        if has_destroyed {
            return receipt;
        }
        return format!("{receipt} and 'kt undo {entry}'");
    }

    let recorded = format!("recorded as change {entry} in the journal of {}", origin.servers);
    if has_destroyed {
        return recorded;
    }

    let mut options = match &origin.context {
        Some(name) => format!("--context {}", shell_word(name)),
        None if is_url(&origin.servers) => {
            return format!("{recorded}; 'kt undo' finds it only without the test broker's variables");
        }
        None => format!("--bootstrap-server {}", shell_word(&origin.servers)),
    };
    if let Some(file) = &origin.command_config {
        options += &format!(" --command-config {}", shell_word(&file.to_string_lossy()));
    }
    format!("{recorded}; see 'kt undo {entry} {options}'")
}

#[derive(Debug, Default)]
pub struct Changes {
    /// The command for the journal. The first one stays, because a batch is one entry.
    command: OnceLock<String>,
    /// The entry of the journal that the command undoes.
    undoes: Mutex<Option<u64>>,
    attempt: Mutex<Option<Attempt>>,
    /// See [`Changes::continue_earlier_change`].
    continues_earlier_change: AtomicBool,
    /// By their servers.
    gates: Mutex<Vec<(Origin, Arc<Gate>)>>,
}

impl Changes {
    pub fn name_command(&self, command: String) {
        self.command.get_or_init(|| command);
    }

    pub fn mark_as_undo_of(&self, entry: u64) {
        *self.undoes.lock() = Some(entry);
        self.continue_earlier_change();
    }

    /// Says that the command only tends to an earlier change, such as a running move. A bare undo still means that one.
    pub fn continue_earlier_change(&self) {
        self.continues_earlier_change.store(true, Ordering::Relaxed);
    }

    /// Keeps a bare `kt undo` from reverting an earlier change, unless this command gets an entry of its own.
    pub fn begin_attempt(&self, servers: Option<&str>) {
        let mut attempt = self.attempt.lock();
        if attempt.is_some() || self.continues_earlier_change.load(Ordering::Relaxed) {
            return;
        }

        let journal = match servers {
            Some(servers) => journal_of([servers]),
            None => journal(),
        };
        *attempt = journal.ok().flatten().map(Attempt::begin);
    }

    /// The gate for changes at `place`, whose command is filled in here.
    pub(super) fn gate(&self, place: Origin) -> Arc<Gate> {
        let mut gates = self.gates.lock();
        if let Some((_, known)) = gates.iter().find(|(origin, _)| origin.servers == place.servers) {
            return known.clone();
        }

        let origin = Origin {
            command: self.command.get().cloned().unwrap_or_default(),
            undoes: *self.undoes.lock(),
            ..place
        };
        let gate = match journal_of([origin.servers.as_str()]) {
            Ok(Some(journal)) => Gate::journal(Draft::new(journal, origin.clone()), progress::tell),
            Ok(None) => Gate::without_journal(),
            Err(e) => Gate::journal(Draft::nowhere(e.to_string()), progress::tell),
        };
        gates.push((origin, gate.clone()));
        gate
    }

    /// The gate for the changes of one of Kafka's scripts.
    pub(super) fn gate_of_script(&self, servers: &str) -> Arc<Gate> {
        let gate = Gate::for_script();
        let origin = Origin {
            servers: servers.to_owned(),
            ..Origin::default()
        };

        self.gates.lock().push((origin, gate.clone()));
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

    /// Closes the journal's entries, and tells the user their numbers.
    pub fn close(&self) {
        let gates = std::mem::take(&mut *self.gates.lock());

        let mut has_entry = false;
        for (origin, gate) in gates {
            if let Some(entry) = gate.close() {
                has_entry = true;
                progress::tell(&receipt_line(entry, &origin, gate.has_destroyed()));
            }
        }

        if let Some(attempt) = self.attempt.lock().take() {
            attempt.end(has_entry);
        }
    }
}
