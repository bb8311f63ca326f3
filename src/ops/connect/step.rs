//! A change of one connector: its edits, whether the workers would take it, and its requests.

use std::collections::{BTreeSet, HashMap};

use kt_client::ApiError;
use serde_json::{Value, json};

use super::offsets::Offset;
use super::plugins::with_name;
use super::secrets::Secrets;
use super::status::{Instance, Status};
use super::{Definition, Error, ErrorKind, Target, Workers, if_found, path};
use crate::plan::{ConnectorPart, Edit, Gate, Outcome, Resource, State, stale};

/// What is restarted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Restart {
    /// The connector and its tasks.
    All,
    /// Those of them that have failed.
    Failed,
    Task(u32),
}

/// Planning one only reads.
#[derive(Debug)]
pub struct Step {
    pub name: String,
    /// Without secrets. Empty if the connector is as it should be.
    pub edits: Vec<Edit>,
    action: Action,
    secrets: Secrets,
}

#[derive(Debug)]
enum Action {
    Define {
        before: Option<Definition>,
        after: Option<Definition>,
    },
    /// Sent even if nothing seems to change, because the target of a failed connector is not known.
    Aim(Target),
    Restart(Restart),
    /// `None` resets all.
    Offsets(Option<Vec<Offset>>),
}

impl Workers {
    fn edit(&self, name: &str, part: ConnectorPart, before: State, after: State) -> Edit {
        let (workers, connector) = (self.urls(), name.to_owned());
        Edit {
            thing: Resource::Connector {
                workers,
                connector,
                part,
            },
            before,
            after,
        }
    }
}

impl Step {
    /// Creates, changes or deletes a connector. `None` is no connector.
    ///
    /// # Errors
    /// The workers do not answer.
    pub fn define(
        workers: &Workers,
        name: &str,
        before: Option<Definition>,
        after: Option<Definition>,
    ) -> Result<Self, Error> {
        let secrets = workers.secrets(before.iter().chain(&after).map(|definition| &definition.config))?;
        let mut edits = Vec::new();
        let mut add = |part, before, after| edits.push(workers.edit(name, part, before, after));
        let whole = |definition: &Definition| State::Is(json!(secrets.shown_config(&definition.config)));
        let target = |definition: &Definition| State::Is(definition.target.name().into());
        // An undo goes through these backwards.
        match (&before, &after) {
            (None, None) => {}
            (None, Some(new)) => {
                add(ConnectorPart::Whole, State::Absent, whole(new));
                if new.target != Target::Running {
                    add(ConnectorPart::Target, State::Absent, target(new));
                }
            }
            (Some(old), None) => {
                // Without its secrets, nothing of it can come back.
                if old.target != Target::Running && secrets.shown_config(&old.config) == old.config {
                    add(ConnectorPart::Target, target(old), State::Absent);
                }
                add(ConnectorPart::Whole, whole(old), State::Absent);
            }
            (Some(old), Some(new)) => {
                for key in BTreeSet::from_iter(old.config.keys().chain(new.config.keys())) {
                    let values = [old, new].map(|definition| definition.config.get(key));
                    if values[0] != values[1] {
                        let [old, new] = values.map(|value| config_state(&secrets, key, value));
                        add(ConnectorPart::Config(key.clone()), old, new);
                    }
                }
                if old.target != new.target {
                    add(ConnectorPart::Target, target(old), target(new));
                }
            }
        }
        Ok(Self {
            name: name.to_owned(),
            edits,
            action: Action::Define { before, after },
            secrets,
        })
    }

    /// # Errors
    /// There is no such connector, or the workers do not answer.
    pub fn delete(workers: &Workers, name: &str) -> Result<Self, Error> {
        Self::define(workers, name, Some(workers.existing(name)?), None)
    }

    /// Resumes, pauses or stops a connector.
    ///
    /// # Errors
    /// There is no such connector, or the workers do not answer.
    pub fn aim(workers: &Workers, name: &str, target: Target) -> Result<Self, Error> {
        let before = workers.existing(name)?;
        let after = Definition {
            target,
            ..before.clone()
        };
        Ok(Self {
            action: Action::Aim(target),
            ..Self::define(workers, name, Some(before), Some(after))?
        })
    }

    /// # Errors
    /// There is no such connector or task, or the workers do not answer.
    pub fn restart(workers: &Workers, name: &str, which: Restart) -> Result<Self, Error> {
        let secrets = workers.secrets([&workers.existing(name)?.config])?;
        let status: Status = workers.status(name)?;
        let meant: Vec<&Instance> = match which {
            Restart::All => status.instances().collect(),
            Restart::Failed => status.failed().collect(),
            Restart::Task(task) => status.tasks.iter().filter(|known| known.task == Some(task)).collect(),
        };
        if let (Restart::Task(task), []) = (which, meant.as_slice()) {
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
            edits: meant.iter().map(edit).collect(),
            action: Action::Restart(which),
            secrets,
        })
    }

    /// Sets some offsets of a connector, or with `None` removes all.
    ///
    /// # Errors
    /// There is no such connector, or the workers do not answer.
    pub fn offsets(workers: &Workers, name: &str, wanted: Option<Vec<Offset>>) -> Result<Self, Error> {
        let secrets = workers.secrets([&workers.existing(name)?.config])?;
        let present = workers.raw_offsets(name)?;
        let by_key: HashMap<String, &Offset> = present.iter().map(|one| (one.key(), one)).collect();
        let state =
            |one: Option<&Offset>| State::of(one.map(|one| one.shown().offset).filter(|offset| !offset.is_null()));
        let mut edits = Vec::new();
        for one in wanted.as_ref().unwrap_or(&present) {
            let (before, after) = (
                state(by_key.get(&one.key()).copied()),
                state(wanted.as_ref().map(|_| one)),
            );
            edits.push(workers.edit(name, ConnectorPart::Offset(one.shown().key()), before, after));
        }
        edits.retain(Edit::is_change);
        Ok(Self {
            name: name.to_owned(),
            edits,
            action: Action::Offsets(wanted),
            secrets,
        })
    }

    /// Why the workers would refuse it, as far as that can be known. Changes nothing.
    ///
    /// # Errors
    /// The workers do not answer.
    pub fn objections(&self, workers: &Workers) -> Result<Vec<String>, Error> {
        match &self.action {
            Action::Define {
                before,
                after: Some(new),
            } if before.as_ref().is_none_or(|old| old.config != new.config) => {
                match workers.validate(&self.name, &new.config) {
                    Ok(mistakes) => Ok(mistakes.iter().map(ToString::to_string).collect()),
                    Err(e) if e.is_general() => Err(e),
                    Err(e) => Ok(vec![e.text]),
                }
            }
            Action::Offsets(_) if workers.existing(&self.name)?.target != Target::Stopped => {
                // A failed connector does not show that it is stopped, but has no tasks then.
                let status = workers.status(&self.name)?;
                let may_be_stopped = status.tasks.is_empty() && status.failed().next().is_some();
                let why = "its offsets can change only while it is stopped; use 'kt connect stop' first";
                Ok(Vec::from_iter((!may_be_stopped).then(|| why.to_owned())))
            }
            _ => Ok(Vec::new()),
        }
    }

    /// What has changed since the step was planned, in a sentence each. A config is sent whole, so all of it counts.
    fn differences(&self, workers: &Workers) -> Result<Vec<String>, Error> {
        let name = &self.name;
        let aims =
            matches!(&self.action, Action::Define { before: Some(old), after: Some(new) } if old.target != new.target);
        Ok(match &self.action {
            Action::Define { before, .. } => match (before, workers.definition(name)?) {
                (None, None) => Vec::new(),
                // A state that it leaves alone may be any.
                (Some(old), Some(now)) if old.config == now.config && (old.target == now.target || !aims) => Vec::new(),
                (None, _) => vec![format!("connector {name} has been created")],
                (_, None) => vec![format!("connector {name} has been deleted")],
                (Some(_), now) => {
                    let since = Self::define(workers, name, before.clone(), now)?.edits;
                    since.iter().map(|edit| format!("{} has changed", edit.thing)).collect()
                }
            },
            Action::Offsets(wanted) => {
                stale::differences(&self.edits, &Self::offsets(workers, name, wanted.clone())?.edits)
            }
            Action::Aim(_) | Action::Restart(_) => Vec::new(),
        })
    }

    /// What has changed since these steps were planned. A later step of a connector builds on its first.
    ///
    /// # Errors
    /// The workers do not answer.
    #[doc(hidden)]
    pub fn differences_of_all(steps: &[Self], workers: &Workers) -> Result<Vec<String>, Error> {
        let (mut all, mut seen) = (Vec::new(), BTreeSet::new());
        for step in steps.iter().filter(|step| seen.insert(&step.name)) {
            all.extend(step.differences(workers)?);
        }
        Ok(all)
    }

    /// Makes the change, through the gate if there is one.
    ///
    /// # Errors
    /// The connector has changed since the step was planned, or the workers refuse or do not answer.
    pub fn apply(&self, workers: &Workers, gate: Option<&Gate>) -> Result<(), Error> {
        let differences = self.differences(workers)?;
        if !differences.is_empty() {
            return Err(Error::refused(stale::error(&differences).text()));
        }
        let pass = |edits: Vec<Edit>, send: &dyn Fn() -> Result<(), Error>| match gate {
            Some(gate) => gate
                .around_unsure(edits, send, |e| e.kind == ErrorKind::Unconfirmed)
                .map(drop),
            None => send(),
        };
        let Action::Define {
            before: Some(old),
            after: Some(new),
        } = &self.action
        else {
            return pass(self.edits.clone(), &|| self.send(workers));
        };
        // These are two requests, of which the second may fail. A connector that is to halt does not try the new config.
        let is_target = |edit: &Edit| {
            matches!(
                edit.thing,
                Resource::Connector {
                    part: ConnectorPart::Target,
                    ..
                }
            )
        };
        let (of_target, of_config): (Vec<_>, Vec<_>) = self.edits.iter().cloned().partition(is_target);
        let aim = |is_due: bool| match is_due && old.target != new.target {
            true => pass(of_target.clone(), &|| self.send_target(workers, new.target)),
            false => Ok(()),
        };
        aim(new.target != Target::Running)?;
        if old.config != new.config {
            pass(of_config, &|| {
                self.call(workers, "PUT", "/config", Some(&with_name(&self.name, &new.config)))
            })?;
        }
        aim(new.target == Target::Running)
    }

    /// Its edits, with the result of [`Step::apply`].
    pub fn outcomes(&self, end: &Result<(), Error>) -> impl Iterator<Item = Outcome> {
        let error = end.as_ref().err().map(|e| ApiError::kafka(e.to_string()));
        self.edits.iter().map(move |edit| Outcome {
            edit: edit.clone(),
            error: error.clone(),
        })
    }

    pub fn is_deletion(&self) -> bool {
        matches!(self.action, Action::Define { after: None, .. })
    }

    /// Whether it defines a connector that is meant to run.
    #[doc(hidden)]
    pub fn leaves_running(&self) -> bool {
        matches!(&self.action, Action::Define { after: Some(new), .. } if new.target == Target::Running)
    }

    /// Makes changes until one fails.
    pub fn apply_all<'a>(
        steps: impl IntoIterator<Item = &'a Self>,
        workers: &Workers,
        gate: Option<&Gate>,
    ) -> Vec<Outcome> {
        let mut done = Vec::new();
        for step in steps {
            let end = step.apply(workers, gate);
            done.extend(step.outcomes(&end));
            if end.is_err() {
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

    /// For changes of one request.
    fn send(&self, workers: &Workers) -> Result<(), Error> {
        match &self.action {
            Action::Define { after: Some(new), .. } => self.create(workers, new),
            Action::Define { after: None, .. } => {
                // An attempt without an answer may have done it.
                if_found(self.call(workers, "DELETE", "", None))?;
                workers.await_end(&self.name);
                Ok(())
            }
            Action::Aim(target) => self.send_target(workers, *target),
            Action::Restart(_) | Action::Offsets(Some(_)) if self.edits.is_empty() => Ok(()),
            Action::Restart(Restart::Task(task)) => self.call(workers, "POST", &format!("/tasks/{task}/restart"), None),
            Action::Restart(which) => {
                let rest = format!("/restart?includeTasks=true&onlyFailed={}", *which == Restart::Failed);
                if workers
                    .call("POST", &path(&self.name, &rest), None, &self.secrets)?
                    .is_null()
                {
                    // Workers before 3.0 ignore the query, and have restarted only the connector.
                    for edit in &self.edits {
                        if let Resource::Connector {
                            part: ConnectorPart::Run(Some(task)),
                            ..
                        } = edit.thing
                        {
                            self.call(workers, "POST", &format!("/tasks/{task}/restart"), None)?;
                        }
                    }
                }
                Ok(())
            }
            Action::Offsets(None) => self.call(workers, "DELETE", "/offsets", None),
            Action::Offsets(Some(offsets)) => {
                self.call(workers, "PATCH", "/offsets", Some(&json!({"offsets": offsets})))
            }
        }
    }

    fn create(&self, workers: &Workers, new: &Definition) -> Result<(), Error> {
        let mut body = json!({"name": self.name, "config": with_name(&self.name, &new.config)});
        // Workers before 3.7 refuse the field.
        if new.target != Target::Running {
            body["initial_state"] = new.target.name().to_uppercase().into();
        }
        match workers.call("POST", "/connectors", Some(&body), &self.secrets) {
            // An attempt without an answer may have done it.
            Err(e) if e.text.ends_with("already exists") && workers.existing(&self.name)?.config == new.config => {}
            created => drop(created?),
        }
        if new.target != Target::Running {
            workers.settle(&self.name, new.target);
        }
        Ok(())
    }

    fn send_target(&self, workers: &Workers, target: Target) -> Result<(), Error> {
        let rest = match target {
            Target::Running => "/resume",
            Target::Paused => "/pause",
            Target::Stopped => "/stop",
        };
        self.call(workers, "PUT", rest, None)?;
        workers.settle(&self.name, target);
        Ok(())
    }
}

pub(super) fn config_state(secrets: &Secrets, key: &str, value: Option<&String>) -> State {
    match value {
        Some(value) if secrets.shown(key, value) != *value => State::Secret,
        value => State::of(value.cloned()),
    }
}
