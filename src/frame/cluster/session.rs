//! What a command has besides its terminal: its cluster, its clients, the journal, and whether changes are real.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use kt_changes::plan::{Gate, Outcome, Reviewer};
use kt_client::ConnectConfig;
use kt_client::admin::Admin;
use kt_client::net::metadata::Named;
use kt_common::origin::Origin;
use parking_lot::Mutex;

use super::changes::{Changes, journal_of};
use super::connect_deadline::AfterGivingUp;
use super::dry_run::{self, DryRun};
use super::opened::{Opened, Pool};
use super::{Access, Choice, ConnectionOptions, ServerArgs};
use crate::ui::edits;
use crate::{CliResult, Ui};

/// A handle to the state of one run of `kt`. All clones share that state, and so do all lines of a batch.
#[derive(Clone, Debug, Default)]
pub struct Session {
    options: ServerArgs,
    /// See [`Session::reading_once`].
    pub(super) named: Option<Named>,
    state: Arc<State>,
}

#[derive(Debug, Default)]
struct State {
    clusters: Opened,
    changes: Changes,
    /// The clients that the lines of a batch share.
    pool: Mutex<Option<Arc<Pool>>>,
    /// The one value that says whether the command is a dry run.
    dry_run: Mutex<Option<DryRun>>,
    /// The names of what dry runs would have created, grown or deleted. Later lines of a batch may depend on them.
    changed_in_dry_runs: Mutex<BTreeSet<String>>,
    /// See [`Session::begin_trial`].
    trial: OnceLock<Arc<AtomicBool>>,
    stops_before_running: AtomicBool,
    /// Whether all changes of the running command pass the gate.
    has_only_plans: AtomicBool,
}

/// The way to the cluster.
impl Session {
    /// The same session, for a verb with these connection options.
    pub fn with_options(&self, options: ServerArgs) -> Self {
        Self {
            options,
            named: None,
            state: self.state.clone(),
        }
    }

    /// The same session, for a verb that reads the cluster once and then prints or changes it. Its client asks for what is
    /// `named` with its first request, and keeps all responses. A verb that watches the cluster must not use it.
    #[must_use]
    pub fn reading_once(&self, named: Named) -> Self {
        Self {
            named: Some(named),
            ..self.clone()
        }
    }

    /// The connection options of the verb. They are empty for scripts, which declare theirs.
    pub fn options(&self) -> &ServerArgs {
        &self.options
    }

    /// Finds the cluster that the verb's options mean.
    pub fn choose(&self, ui: &Ui) -> CliResult<Choice> {
        self.choose_with(ui, self.options.given())
    }

    /// Finds the cluster that `given` means, as [`Choice::in_context`] describes.
    pub fn choose_with(&self, ui: &Ui, given: ConnectionOptions<'_>) -> CliResult<Choice> {
        let context = ui.common.value(crate::args::opts::CONTEXT)?;
        ui.resolve_connection(&given);

        Choice::in_context(ui, self, context, given)
    }

    /// Chooses the verb's cluster, and connects to it.
    pub async fn admin(&self, ui: &mut Ui, access: Access) -> CliResult<Admin> {
        let target = self.choose(ui)?.open_for_admin(ui, self, access)?;

        target.admin(ui).await
    }

    /// Like [`Session::admin`], for a verb that also has `--bootstrap-controller`.
    pub async fn admin_over_controllers(
        &self,
        ui: &mut Ui,
        controllers: Option<&str>,
        access: Access,
    ) -> CliResult<Admin> {
        let given = ConnectionOptions {
            controllers,
            ..self.options.given()
        };
        let target = Choice::over_controllers(ui, self, given)?.open_for_admin(ui, self, access)?;

        target.admin(ui).await
    }

    /// Waits for a cluster up to `limit`. In a batch, a cluster that is open already keeps its observer, because the
    /// shared clients report to that one.
    pub(crate) fn watch(&self, connect: &mut ConnectConfig, limit: Option<Duration>, after: AfterGivingUp) {
        if self.pool().is_some()
            && let Some(known) = self.clusters().find(connect, limit.is_some())
        {
            *connect = known;
            return;
        }

        self.clusters().add(connect, limit, after);
    }

    pub fn clusters(&self) -> &Opened {
        &self.state.clusters
    }
}

/// Changes, real or not.
impl Session {
    /// Begins a command that changes the cluster through plans, and returns the access to open the cluster with.
    pub fn begin_change(&self, ui: &mut Ui, is_dry_run: bool) -> Access {
        if is_dry_run {
            self.begin_dry_run(ui);
        }

        Access::change_if(!self.is_dry_run())
    }

    /// Like [`Session::begin_change`], for a parser that takes `--dry-run` also with actions that only read. Under a
    /// script's name, that option has Kafka's meaning and begins no dry run.
    pub fn begin_action(&self, ui: &mut Ui, is_change: bool, is_dry_run: bool) -> Access {
        if !is_change {
            return Access::Read;
        }

        let is_dry_run = is_dry_run && ui.dialect().has_safeguards();
        self.begin_change(ui, is_dry_run)
    }

    /// Like [`Session::begin_change`], for a command whose dry run prints its own rows.
    pub fn begin_change_with_rows(&self, ui: &Ui, is_dry_run: bool) -> Access {
        if is_dry_run && ui.dialect().has_safeguards() {
            self.state.dry_run.lock().get_or_insert(DryRun::OfCommand(None));
            ui.is_dry_run.set(true);
        }

        Access::change_if(!is_dry_run)
    }

    /// Makes the command a dry run that prints its own rows, and chooses what its last line says.
    pub fn summarize_dry_run(&self, ui: &Ui, summary: String) {
        ui.is_dry_run.set(true);
        let mut dry_run = self.state.dry_run.lock();

        if !matches!(*dry_run, Some(DryRun::OfGate(_))) {
            *dry_run = Some(DryRun::OfCommand(Some(summary)));
        }
    }

    /// From here to the end of the command, no client can change anything. The command runs as usual and would report
    /// success, so `ui` is silent until [`Session::end_dry_run`] prints the changes.
    pub fn begin_dry_run(&self, ui: &mut Ui) {
        *self.state.dry_run.lock() = Some(DryRun::OfGate(Gate::dry_run()));
        ui.is_dry_run.set(true);
        ui.set_silent(true);
    }

    pub fn set_only_plans(&self, has_only_plans: bool) {
        self.state.has_only_plans.store(has_only_plans, Ordering::Relaxed);
    }

    pub(super) fn has_only_plans(&self) -> bool {
        self.state.has_only_plans.load(Ordering::Relaxed)
    }

    /// This is also true for a request without `--dry-run`, if it is a line of `kt batch --dry-run`.
    pub fn is_dry_run(&self) -> bool {
        self.state.dry_run.lock().is_some()
    }

    /// Prints what a dry run has found, if the command was one. `end` is the result of the command.
    pub fn end_dry_run(&self, ui: &mut Ui, end: CliResult) -> CliResult {
        let Some(dry_run) = self.state.dry_run.lock().take() else {
            return end;
        };

        ui.is_dry_run.set(false);
        dry_run.report(ui, self, end)
    }

    /// The gate that collects the changes in place of the cluster, if the dry run has one.
    pub fn dry_run_gate(&self) -> Option<Arc<Gate>> {
        match &*self.state.dry_run.lock() {
            Some(DryRun::OfGate(gate)) => Some(gate.clone()),
            Some(DryRun::OfCommand(_)) | None => None,
        }
    }

    /// Prepares a dry run for the changes at `servers`, and refuses it where the real run would be refused for its
    /// journal. Returns the gate of the dry run, if it has one.
    pub(super) fn open_dry_run(&self, ui: &Ui, servers: &str) -> CliResult<Option<Arc<Gate>>> {
        let consent = ui.consent();

        if self.has_only_plans()
            && self.trial().is_none()
            && let Ok(Some(journal)) = journal_of([servers])
            && let Some(harm) = journal.foresee_harm()
        {
            consent.permit(harm)?;
        }

        let gate = self.dry_run_gate();
        if let Some(gate) = &gate {
            gate.set_reviewer(Reviewer::unattended(consent));
        }
        Ok(gate)
    }

    /// The gate for changes at `place`: that of the dry run, or else that of the journal.
    pub fn gate(&self, place: Origin) -> Arc<Gate> {
        self.dry_run_gate().unwrap_or_else(|| self.changes().gate(place))
    }

    /// Like [`Session::gate`], for a schema registry or Connect workers.
    pub fn gate_of_service(&self, ui: &Ui, place: Origin) -> CliResult<Arc<Gate>> {
        if !self.is_dry_run() {
            self.changes().begin_attempt(Some(&place.servers));
        } else if let Some(gate) = self.open_dry_run(ui, &place.servers)? {
            return Ok(gate);
        }

        let gate = self.gate(place);
        gate.set_reviewer(Reviewer::unattended(ui.consent()));
        gate.check_journal()?;
        Ok(gate)
    }

    /// The real changes so far.
    pub fn changes(&self) -> &Changes {
        &self.state.changes
    }

    /// Prints rows with their receipts if `-o` asks for them, and otherwise a line for each edit that did not fail.
    pub fn print_edits(&self, ui: &mut Ui, outcomes: &[Outcome]) -> CliResult {
        edits::print_with_receipts(ui, outcomes, |resource| self.changes().receipt(resource))
    }
}

/// What `kt batch` needs.
impl Session {
    /// From now on, commands take their clients and their missing connection options from `pool`.
    pub fn share_clients(&self, pool: Arc<Pool>) {
        *self.state.pool.lock() = Some(pool);
    }

    pub(super) fn pool(&self) -> Option<Arc<Pool>> {
        self.state.pool.lock().clone()
    }

    /// Makes this session a trial, in which a command only checks its command line. Its first request fails without
    /// being sent, and sets the returned flag.
    pub fn begin_trial(&self, ui: &mut Ui) -> Arc<AtomicBool> {
        // In a dry run, the command asks no question and saves no file.
        self.begin_dry_run(ui);

        self.state.trial.get_or_init(Arc::default).clone()
    }

    pub(super) fn trial(&self) -> Option<Arc<AtomicBool>> {
        self.state.trial.get().cloned()
    }

    /// Says that the command does more than send requests, so that a trial must not run it.
    pub fn stop_trial_before_running(&self) {
        let is_trial = self.trial().is_some();

        self.state.stops_before_running.store(is_trial, Ordering::Relaxed);
    }

    /// Whether the command has to end once it has checked its command line.
    pub fn stops_before_running(&self) -> bool {
        self.state.stops_before_running.load(Ordering::Relaxed)
    }

    /// Remembers what a dry run would have changed, for [`Session::would_have_changed`].
    pub fn note_dry_run(&self, outcomes: &[Outcome]) {
        let names = outcomes
            .iter()
            .filter_map(|outcome| dry_run::name_of(&outcome.edit.thing));

        self.state.changed_in_dry_runs.lock().extend(names.cloned());
    }

    /// Whether an earlier dry run would have created, grown or deleted a resource of this name.
    pub fn would_have_changed(&self, name: &str) -> bool {
        self.state.changed_in_dry_runs.lock().contains(name)
    }
}

#[cfg(test)]
mod tests {
    use std::io;

    use super::*;
    use crate::Invocation;

    fn ui(invocation: Invocation) -> Ui {
        Ui::with_streams(invocation, Box::new(io::sink()), Box::new(io::sink()))
    }

    #[test]
    fn a_change_without_the_option_stays_in_the_dry_run_of_its_batch() {
        let mut ui = ui(Invocation::Kt);
        let session = Session::default();
        let of_verb = session.with_options(ServerArgs::default());

        session.begin_dry_run(&mut ui);
        assert_eq!(of_verb.begin_change(&mut ui, false), Access::Read);
        assert!(!ui.takes_notes());

        session.end_dry_run(&mut ui, Ok(())).unwrap();
        assert_eq!(of_verb.begin_change(&mut ui, false), Access::Change);
        assert!(ui.takes_notes());
    }

    #[test]
    fn a_script_begins_no_dry_run() {
        let mut ui = ui(Invocation::Script);
        let session = Session::default();

        assert_eq!(session.begin_action(&mut ui, true, true), Access::Change);
        assert!(!session.is_dry_run());
    }
}
