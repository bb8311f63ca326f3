//! What a command's changes pass: the journal, or a dry run. Scripts have neither, and only read their changes back.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use kt_client::admin::ResourceType;
use kt_ops::journal::{Draft, Journal, Origin};
use kt_ops::plan::{Change, ConnectorPart, Gate, Outcome, Resource};
use parking_lot::Mutex;

use super::Access;
use crate::ui::table::Receipt;
use crate::ui::{edits, progress};
use crate::{CliError, CliResult, Ui};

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
pub(crate) struct Changes {
    /// The command for the journal. The first one stays, because a batch is one entry.
    command: Option<String>,
    pub undoes: Option<u64>,
    rehearsal: Option<Arc<Gate>>,
    /// The names of what dry runs would have created, grown or deleted. Later lines of a batch may need them.
    pub rehearsed: BTreeSet<String>,
    /// With this, a command only reads its command line: its first request fails, and sets it.
    pub trial: Option<Arc<AtomicBool>>,
    /// In a trial of a command that would do more than send requests.
    pub stops_before_running: bool,
    /// By their servers.
    gates: Mutex<Vec<(String, Arc<Gate>)>>,
}

impl Changes {
    pub fn name_command(&mut self, command: impl Into<String>) {
        self.command.get_or_insert(command.into());
    }

    /// The gate for changes at `place`, whose command is filled in here.
    pub fn gate(&self, place: Origin) -> Option<Arc<Gate>> {
        let mut gates = self.gates.lock();
        let known = gates
            .iter()
            .find(|(servers, _)| *servers == place.servers)
            .map(|(_, gate)| gate);
        if let Some(gate) = self.rehearsal.as_ref().or(known) {
            return Some(gate.clone());
        }
        let origin = Origin {
            command: self.command.clone().unwrap_or_default(),
            undoes: self.undoes,
            ..place
        };
        let servers = origin.servers.clone();
        let gate = match journal() {
            Ok(Some(journal)) => Gate::journal(Draft::new(journal, origin), progress::tell),
            Ok(None) => Gate::without_journal(),
            Err(e) => Gate::journal(Draft::nowhere(e.to_string()), progress::tell),
        };
        gates.push((servers, gate.clone()));
        Some(gate)
    }

    /// The gate for the changes of one of Kafka's scripts.
    pub fn gate_of_script(&self, servers: &str) -> Arc<Gate> {
        let gate = Gate::for_script();

        self.gates.lock().push((servers.to_owned(), gate.clone()));
        gate
    }

    /// How this command's change of a thing has ended.
    pub fn receipt(&self, thing: &Resource) -> Receipt {
        let gates = self.gates.lock();
        let has_read_back = gates.iter().find(|(_, gate)| gate.is_confirmed(thing).is_some());

        match (has_read_back, &gates[..]) {
            (Some((_, gate)), _) | (None, [(_, gate)]) => Receipt {
                confirmed: gate.is_confirmed(thing),
                change_id: gate.entry_id(),
            },
            (None, _) => Receipt::default(),
        }
    }

    /// All things of a change have the same receipt.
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

    pub fn note_rehearsed(&mut self, outcomes: &[Outcome]) {
        self.rehearsed
            .extend(outcomes.iter().filter_map(|outcome| match &outcome.edit.thing {
                Resource::Topic { topic: name }
                | Resource::Partitions { topic: name }
                | Resource::Credential { user: name, .. }
                | Resource::Offset { group: name, .. }
                | Resource::Connector {
                    connector: name,
                    part: ConnectorPart::Whole | ConnectorPart::Target,
                    ..
                } => Some(name.clone()),
                Resource::Other { what, name } if what == "schema" => Some(name.clone()),
                _ => None,
            }));
    }

    /// The gate of a dry run.
    pub fn rehearsal(&self) -> Option<Arc<Gate>> {
        self.rehearsal.clone()
    }

    /// Closes the journal's entries, and returns their numbers.
    pub fn close(&mut self) -> Vec<u64> {
        self.gates
            .get_mut()
            .drain(..)
            .filter_map(|(_, gate)| gate.close())
            .collect()
    }
}

impl Ui {
    /// The access of a tool whose changes are plans. With `--dry-run`, they are only rehearsed: what the tool prints is
    /// discarded, and the changes are printed after it.
    pub fn access(&mut self, is_change: bool, is_dry_run: bool) -> Access {
        if is_change && is_dry_run && self.rules().guards_changes {
            self.begin_rehearsal();
        }
        Access::change_if(is_change && !self.is_rehearsing())
    }

    /// For `--dry-run`, before the cluster is opened.
    pub(crate) fn rehearse_if(&mut self, is_dry_run: bool) {
        if is_dry_run {
            self.begin_rehearsal();
        }
    }

    /// From here to the end of the command, no client can change anything.
    pub(crate) fn begin_rehearsal(&mut self) {
        self.changes.rehearsal = Some(Gate::dry_run());
        self.mute();
    }

    pub fn is_rehearsing(&self) -> bool {
        self.changes.rehearsal.is_some()
    }

    /// Prints what a dry run has found, if the command was one.
    pub(crate) fn end_rehearsal(&mut self, end: CliResult) -> CliResult {
        let Some(gate) = self.changes.rehearsal.take() else {
            return end;
        };
        self.unmute();
        let mut outcomes = gate.take_dry_run_outcomes();
        // The tool knows which errors mean that all is well, as with `--if-not-exists`.
        outcomes.retain(|outcome| end.is_err() || outcome.error.is_none());
        if end.is_ok() || !outcomes.is_empty() {
            edits::print(self, &outcomes)?;
        }
        edits::fail_with(edits::failures(&outcomes), "dry run: the cluster would refuse this")?;
        end?;
        self.changes.note_rehearsed(&outcomes);
        edits::print_losses(self, &gate.take_losses())?;
        edits::print_destroyed(self, &outcomes)?;

        if outcomes.iter().any(|outcome| is_broker_config(&outcome.edit.thing)) {
            self.print_err(
                "note: a dry run does not send broker configs, so the cluster may still refuse their values",
            )?;
        }
        self.print_err(if outcomes.is_empty() {
            "dry run: nothing would change"
        } else {
            "dry run: nothing was changed"
        })
    }
}

fn is_broker_config(thing: &Resource) -> bool {
    matches!(thing, Resource::Config { resource, .. } if resource.resource_type == ResourceType::Broker)
}
