//! A [`Step`] is one change of one connector.
//!
//! A constructor reads the connector and computes the edits, [`Step::objections`] predicts whether the workers would
//! reject the step, and [`Step::apply`] sends it. A step is refused if the connector has changed since it was planned.
//!
//! A connector's [`Definition`] is its config and its [`TargetState`], which is the state that it was asked to be in:
//! running, paused or stopped. An [`Edit`] records one part of a connector (`thing`), with its state before and after a
//! change. Dry runs print the edits. The [`Gate`] writes them to the journal before a request is sent, so that
//! `kt undo` can revert them.

use std::collections::{BTreeSet, HashMap};

use kt_changes::plan::{ConnectorPart, Edit, Gate, Outcome, Resource, State, stale};
use kt_client::ApiError;
use serde_json::{Value, json};

use super::offsets::Offset;
use super::plugins::with_name;
use super::secrets::Secrets;
use super::status::Instance;
use super::{Definition, Error, ErrorKind, TargetState, Workers, if_found, path};

/// What is restarted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Restart {
    /// The connector and its tasks.
    All,
    /// Only the failed ones among the connector and its tasks.
    Failed,
    Task(u32),
}

/// A planned change of a connector. Creating a step changes nothing.
#[derive(Debug)]
pub struct Step {
    pub name: String,
    /// The edits, with secrets hidden. Empty if the connector is already in the desired state.
    pub edits: Vec<Edit>,
    action: Action,
    secrets: Secrets,
}

#[derive(Debug)]
enum Action {
    /// Creates, changes or deletes the connector. `None` means that it does not exist.
    Define {
        before: Option<Definition>,
        after: Option<Definition>,
    },
    /// Resumes, pauses or stops the connector. This is sent even without edits, because the workers do not report the
    /// target state of a failed connector.
    SetTarget(TargetState),
    Restart(Restart),
    /// Sets these offsets. `None` resets all offsets.
    Offsets(Option<Vec<Offset>>),
}

impl Workers {
    fn edit(&self, name: &str, part: ConnectorPart, before: State, after: State) -> Edit {
        let connector = Resource::Connector {
            workers: self.urls(),
            connector: name.to_owned(),
            part,
        };
        Edit {
            thing: connector,
            before,
            after,
        }
    }
}

impl Step {
    /// Creates, changes or deletes a connector. `None` means that the connector does not exist.
    ///
    /// # Errors
    /// The workers do not respond.
    pub fn define(
        workers: &Workers,
        name: &str,
        before: Option<Definition>,
        after: Option<Definition>,
    ) -> Result<Self, Error> {
        let secrets = workers.secrets(before.iter().chain(&after).map(|definition| &definition.config))?;
        let edits = definition_changes(before.as_ref(), after.as_ref(), &secrets)
            .into_iter()
            .map(|change| workers.edit(name, change.part, change.before, change.after))
            .collect();

        Ok(Self {
            name: name.to_owned(),
            edits,
            action: Action::Define { before, after },
            secrets,
        })
    }

    /// # Errors
    /// There is no such connector, or the workers do not respond.
    pub fn delete(workers: &Workers, name: &str) -> Result<Self, Error> {
        Self::define(workers, name, Some(workers.existing(name)?), None)
    }

    /// Resumes, pauses or stops a connector.
    ///
    /// # Errors
    /// There is no such connector, or the workers do not respond.
    pub fn aim(workers: &Workers, name: &str, target: TargetState) -> Result<Self, Error> {
        let before = workers.existing(name)?;
        let after = Definition {
            target,
            ..before.clone()
        };
        Ok(Self {
            action: Action::SetTarget(target),
            ..Self::define(workers, name, Some(before), Some(after))?
        })
    }

    /// # Errors
    /// There is no such connector or task, or the workers do not respond.
    pub fn restart(workers: &Workers, name: &str, which: Restart) -> Result<Self, Error> {
        let secrets = workers.secrets([&workers.existing(name)?.config])?;
        let mut status = workers.status(name)?;
        workers.mark_unreachable(&mut status);

        let selected: Vec<&Instance> = match which {
            Restart::All => status.instances().collect(),
            Restart::Failed => status.failed().collect(),
            Restart::Task(task) => status.tasks.iter().filter(|known| known.task == Some(task)).collect(),
        };
        if let Restart::Task(task) = which
            && selected.is_empty()
        {
            let text = format!("connector '{name}' has no task {task}; see 'kt connect describe'");
            return Err(Error::new(ErrorKind::NotFound, text));
        }

        let edit = |instance: &&Instance| {
            let part = ConnectorPart::Run(instance.task);
            workers.edit(
                name,
                part,
                State::Is(instance.state.to_string().into()),
                State::Is("restarted".into()),
            )
        };
        Ok(Self {
            name: name.to_owned(),
            edits: selected.iter().map(edit).collect(),
            action: Action::Restart(which),
            secrets,
        })
    }

    /// Sets some offsets of a connector, or with `None` removes all.
    ///
    /// # Errors
    /// There is no such connector, or the workers do not respond.
    pub fn offsets(workers: &Workers, name: &str, desired: Option<Vec<Offset>>) -> Result<Self, Error> {
        let secrets = workers.secrets([&workers.existing(name)?.config])?;
        let present = workers.raw_offsets(name)?;
        let by_key: HashMap<String, &Offset> = present.iter().map(|entry| (entry.key(), entry)).collect();

        // A reset has no desired offsets. It turns each of the present ones into `Absent`.
        let mut edits = Vec::new();
        for entry in desired.as_ref().unwrap_or(&present) {
            let before = by_key.get(&entry.key()).copied().map_or(State::Absent, offset_state);
            let after = if desired.is_some() {
                offset_state(entry)
            } else {
                State::Absent
            };
            edits.push(workers.edit(name, ConnectorPart::Offset(entry.shown().key()), before, after));
        }
        edits.retain(Edit::is_change);
        Ok(Self {
            name: name.to_owned(),
            edits,
            action: Action::Offsets(desired),
            secrets,
        })
    }

    /// Returns the reasons why the workers would reject the step, as far as they can be known. Changes nothing.
    ///
    /// # Errors
    /// The workers do not respond.
    pub fn objections(&self, workers: &Workers) -> Result<Vec<String>, Error> {
        match &self.action {
            Action::Define {
                before,
                after: Some(new),
            } if before.as_ref().is_none_or(|old| old.config != new.config) => match self.masked_secret() {
                Some(why) => Ok(vec![why]),
                None => self.config_objections(workers, new),
            },
            Action::Offsets(_) => self.offset_objections(workers),
            _ => Ok(Vec::new()),
        }
    }

    /// A config is sent as a whole. If the workers show a mask in place of a secret, sending that back would store it.
    fn masked_secret(&self) -> Option<String> {
        let Action::Define {
            before: Some(old),
            after: Some(new),
        } = &self.action
        else {
            return None;
        };
        if old.config == new.config {
            return None;
        }

        let mut unchanged = new
            .config
            .iter()
            .filter(|(key, value)| old.config.get(*key) == Some(value));
        let (key, _) = unchanged.find(|(key, value)| self.secrets.is_masked(key, value))?;
        Some(format!(
            "the workers show only a mask for {key}, which would replace the secret; send the whole config with its \
             secrets: kt connect create FILE --replace"
        ))
    }

    /// Has the workers validate a new or changed config.
    fn config_objections(&self, workers: &Workers, new: &Definition) -> Result<Vec<String>, Error> {
        match workers.validate(&self.name, &new.config) {
            Ok(mistakes) => Ok(mistakes.iter().map(ToString::to_string).collect()),
            // Workers that do not respond say nothing about the config. Any other error is their refusal of it.
            Err(e) if e.is_general() => Err(e),
            Err(e) => Ok(vec![e.text]),
        }
    }

    /// Objects unless the connector is stopped, or may be.
    fn offset_objections(&self, workers: &Workers) -> Result<Vec<String>, Error> {
        if workers.existing(&self.name)?.target == TargetState::Stopped {
            return Ok(Vec::new());
        }

        // A failed connector does not report that it is stopped. If it is, it has no tasks.
        let status = workers.status(&self.name)?;
        let may_be_stopped = status.tasks.is_empty() && status.failed().next().is_some();
        if may_be_stopped {
            return Ok(Vec::new());
        }

        let why = "its offsets can change only while it is stopped; use 'kt connect stop' first";
        Ok(vec![why.to_owned()])
    }

    /// Describes what has changed since the step was planned. A config is sent as a whole, so a change of any key
    /// counts.
    fn differences(&self, workers: &Workers) -> Result<Vec<String>, Error> {
        match &self.action {
            Action::Define { before, after } => self.definition_differences(workers, before.as_ref(), after.as_ref()),
            Action::Offsets(desired) => {
                let planned_again = Self::offsets(workers, &self.name, desired.clone())?;
                Ok(stale::differences(&self.edits, &planned_again.edits))
            }
            Action::SetTarget(_) | Action::Restart(_) => Ok(Vec::new()),
        }
    }

    /// Describes how the connector now differs from `before`, the definition that the step was planned on.
    fn definition_differences(
        &self,
        workers: &Workers,
        before: Option<&Definition>,
        after: Option<&Definition>,
    ) -> Result<Vec<String>, Error> {
        let name = &self.name;
        let (before, now) = match (before, workers.definition(name)?) {
            (None, None) => return Ok(Vec::new()),
            (None, Some(_)) => return Ok(vec![format!("connector {name} has been created")]),
            (Some(_), None) => return Ok(vec![format!("connector {name} has been deleted")]),
            (Some(before), Some(now)) => (before, now),
        };

        // The target state may have changed, as long as this step does not set it.
        let sets_target = after.is_some_and(|after| after.target != before.target);
        let has_target_conflict = sets_target && now.target != before.target;
        if now.config == before.config && !has_target_conflict {
            return Ok(Vec::new());
        }

        let edits_since = Self::define(workers, name, Some(before.clone()), Some(now))?.edits;
        Ok(edits_since
            .iter()
            .map(|edit| format!("{} has changed", edit.thing))
            .collect())
    }

    /// Describes what has changed since these steps were planned. Only the first step of each connector is checked,
    /// because later steps expect its result.
    ///
    /// # Errors
    /// The workers do not respond.
    pub fn differences_of_all(steps: &[Self], workers: &Workers) -> Result<Vec<String>, Error> {
        let mut differences = Vec::new();
        let mut seen = BTreeSet::new();
        for step in steps.iter().filter(|step| seen.insert(&step.name)) {
            differences.extend(step.differences(workers)?);
        }
        Ok(differences)
    }

    /// Makes the change, through the gate if there is one.
    ///
    /// # Errors
    /// The connector has changed since the step was planned, or the workers refuse or do not respond. Or they accept a
    /// new state or a restart, but a task does not follow; the journal then has the change.
    pub fn apply(&self, workers: &Workers, gate: Option<&Gate>) -> Result<(), Error> {
        let differences = self.differences(workers)?;
        if !differences.is_empty() {
            return Err(Error::refused(stale::error(&differences).text()));
        }

        if let Some(why) = self.masked_secret() {
            return Err(Error::refused(why));
        }

        // A stop removes the statuses of the tasks, even of one that a cut-off worker still runs.
        let unreachable = match self.action {
            Action::SetTarget(TargetState::Stopped) => workers.unreachable(&self.name)?,
            _ => None,
        };

        match &self.action {
            Action::Define {
                before: Some(old),
                after: Some(new),
            } => self.update(workers, gate, old, new)?,
            _ => through_gate(gate, self.edits.clone(), || self.send(workers))?,
        }

        match unreachable {
            _ if gate.is_some_and(Gate::is_dry_run) => Ok(()),
            Some(why) => Err(super::waiting::not_confirmed(TargetState::Stopped, &why)),
            None => self.confirm(workers),
        }
    }

    fn confirm(&self, workers: &Workers) -> Result<(), Error> {
        match &self.action {
            Action::SetTarget(target) => workers.wait_for_target(&self.name, *target),
            Action::Define {
                before,
                after: Some(new),
            } if before.as_ref().map_or(TargetState::Running, |old| old.target) != new.target => {
                workers.wait_for_target(&self.name, new.target)
            }
            Action::Restart(Restart::All) => workers.confirm_restart(&self.name),
            _ => Ok(()),
        }
    }

    /// Changes an existing connector. Its config and its target state take one request each. They are journaled
    /// separately, because the second request may fail.
    fn update(&self, workers: &Workers, gate: Option<&Gate>, old: &Definition, new: &Definition) -> Result<(), Error> {
        let (target_edits, config_edits): (Vec<_>, Vec<_>) = self.edits.iter().cloned().partition(is_target_edit);
        let changes_target = old.target != new.target;
        let set_target = || through_gate(gate, target_edits.clone(), || self.send_target(workers, new.target));

        // A connector is paused or stopped before its config changes, so that it does not run with the new config.
        if changes_target && new.target != TargetState::Running {
            set_target()?;
        }
        if old.config != new.config {
            let config = with_name(&self.name, &new.config);
            through_gate(gate, config_edits, || {
                self.call(workers, "PUT", "/config", Some(&config))
            })?;
        }
        if changes_target && new.target == TargetState::Running {
            set_target()?;
        }
        Ok(())
    }

    /// Pairs each edit of the step with the result of [`Step::apply`].
    pub fn outcomes(&self, result: &Result<(), Error>) -> impl Iterator<Item = Outcome> {
        let error = result.as_ref().err().map(|e| ApiError::kafka(e.to_string()));
        self.edits.iter().map(move |edit| Outcome {
            edit: edit.clone(),
            error: error.clone(),
        })
    }

    pub fn is_deletion(&self) -> bool {
        matches!(self.action, Action::Define { after: None, .. })
    }

    /// Whether it defines a connector that is meant to run.
    pub fn leaves_running(&self) -> bool {
        matches!(&self.action, Action::Define { after: Some(new), .. } if new.target == TargetState::Running)
    }

    /// Applies steps in order, and stops after the first failure.
    pub fn apply_all<'a>(
        steps: impl IntoIterator<Item = &'a Self>,
        workers: &Workers,
        gate: Option<&Gate>,
    ) -> Vec<Outcome> {
        let mut done = Vec::new();
        for step in steps {
            let result = step.apply(workers, gate);
            done.extend(step.outcomes(&result));
            if result.is_err() {
                break;
            }
        }
        done
    }

    fn call(&self, workers: &Workers, method: &str, rest: &str, body: Option<&Value>) -> Result<(), Error> {
        workers
            .call(method, &path(&self.name, rest), body, &self.secrets)
            .map(drop)
    }

    /// Sends any step except the update of an existing connector, which [`Step::update`] handles.
    fn send(&self, workers: &Workers) -> Result<(), Error> {
        match &self.action {
            Action::Define { after: Some(new), .. } => self.create(workers, new),
            Action::Define { after: None, .. } => {
                // "Not found" is a success, because an earlier attempt whose response was lost may have deleted it.
                if_found(self.call(workers, "DELETE", "", None))?;
                workers.wait_until_deleted(&self.name);
                Ok(())
            }
            Action::SetTarget(target) => self.send_target(workers, *target),
            // Without edits, there is no instance to restart, or every offset already has its desired value.
            Action::Restart(_) | Action::Offsets(Some(_)) if self.edits.is_empty() => Ok(()),
            Action::Restart(Restart::Task(task)) => self.call(workers, "POST", &format!("/tasks/{task}/restart"), None),
            Action::Restart(which) => self.restart_with_tasks(workers, *which == Restart::Failed),
            Action::Offsets(None) => self.call(workers, "DELETE", "/offsets", None),
            Action::Offsets(Some(offsets)) => {
                self.call(workers, "PATCH", "/offsets", Some(&json!({"offsets": offsets})))
            }
        }
    }

    fn restart_with_tasks(&self, workers: &Workers, only_failed: bool) -> Result<(), Error> {
        let rest = format!("/restart?includeTasks=true&onlyFailed={only_failed}");
        let response = workers.call("POST", &path(&self.name, &rest), None, &self.secrets)?;
        if !response.is_null() {
            return Ok(());
        }

        // An empty response comes from a worker before 3.0, which ignores the query and restarts only the connector.
        for edit in &self.edits {
            if let Resource::Connector {
                part: ConnectorPart::Run(Some(task)),
                ..
            } = edit.thing
            {
                self.call(workers, "POST", &format!("/tasks/{task}/restart"), None)?;
            }
        }
        Ok(())
    }

    fn create(&self, workers: &Workers, new: &Definition) -> Result<(), Error> {
        let mut body = json!({"name": self.name, "config": with_name(&self.name, &new.config)});
        // The field is sent only if it is needed, because workers before 3.7 reject it.
        if new.target != TargetState::Running {
            body["initial_state"] = new.target.name().to_uppercase().into();
        }
        match workers.call("POST", "/connectors", Some(&body), &self.secrets) {
            // An earlier attempt whose response was lost may have created the connector.
            Err(e) if e.text.ends_with("already exists") && workers.existing(&self.name)?.config == new.config => {}
            created => drop(created?),
        }
        Ok(())
    }

    fn send_target(&self, workers: &Workers, target: TargetState) -> Result<(), Error> {
        let rest = match target {
            TargetState::Running => "/resume",
            TargetState::Paused => "/pause",
            TargetState::Stopped => "/stop",
        };
        self.call(workers, "PUT", rest, None)
    }
}

/// One part of a connector, with its state before and after a step.
struct PartChange {
    part: ConnectorPart,
    before: State,
    after: State,
}

/// Lists the parts in which two definitions differ, with secrets hidden. `None` means that the connector does not
/// exist.
///
/// The order matters, because an undo replays the changes backwards: it must restore a deleted connector before its
/// target state.
fn definition_changes(before: Option<&Definition>, after: Option<&Definition>, secrets: &Secrets) -> Vec<PartChange> {
    let mut changes = Vec::new();
    let mut add = |part, before, after| changes.push(PartChange { part, before, after });
    let config_of = |definition: &Definition| State::Is(json!(secrets.shown_config(&definition.config)));
    let target_of = |definition: &Definition| State::Is(definition.target.name().into());

    match (before, after) {
        (None, None) => {}
        (None, Some(created)) => {
            add(ConnectorPart::Whole, State::Absent, config_of(created));
            if created.target != TargetState::Running {
                add(ConnectorPart::Target, State::Absent, target_of(created));
            }
        }
        (Some(deleted), None) => {
            // A connector with secrets cannot be restored, so its target state is not recorded either.
            let has_secrets = secrets.shown_config(&deleted.config) != deleted.config;
            if deleted.target != TargetState::Running && !has_secrets {
                add(ConnectorPart::Target, target_of(deleted), State::Absent);
            }
            add(ConnectorPart::Whole, config_of(deleted), State::Absent);
        }
        (Some(old), Some(new)) => {
            let keys: BTreeSet<_> = old.config.keys().chain(new.config.keys()).collect();
            for key in keys {
                let old_value = old.config.get(key);
                let new_value = new.config.get(key);
                if old_value != new_value {
                    add(
                        ConnectorPart::Config(key.clone()),
                        config_state(secrets, key, old_value),
                        config_state(secrets, key, new_value),
                    );
                }
            }
            if old.target != new.target {
                add(ConnectorPart::Target, target_of(old), target_of(new));
            }
        }
    }
    changes
}

/// Calls `send`, and has the gate journal `edits` if there is one.
fn through_gate(gate: Option<&Gate>, edits: Vec<Edit>, send: impl FnOnce() -> Result<(), Error>) -> Result<(), Error> {
    let Some(gate) = gate else { return send() };

    // If the request got no response, the journal keeps the edits as unconfirmed.
    gate.around_unsure(edits, send, |e| e.kind == ErrorKind::Unconfirmed)?;
    Ok(())
}

fn is_target_edit(edit: &Edit) -> bool {
    matches!(&edit.thing, Resource::Connector { part, .. } if *part == ConnectorPart::Target)
}

/// Returns an offset as the state of an edit, with its secrets hidden. A null offset is absent.
fn offset_state(entry: &Offset) -> State {
    match entry.shown().offset {
        Value::Null => State::Absent,
        offset => State::Is(offset),
    }
}

/// Returns a config value as the state of an edit. A value that contains any secret is hidden as a whole.
pub(super) fn config_state(secrets: &Secrets, key: &str, value: Option<&String>) -> State {
    match value {
        Some(value) if secrets.shown(key, value) != *value => State::Secret,
        value => State::of(value.cloned()),
    }
}
