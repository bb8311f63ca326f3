//! Plans the steps that revert the journaled edits of connectors.
//!
//! For each connector, the edits are replayed backwards on its current definition. The result is what to restore.
//!
//! A connector's [`Definition`] is its config and its [`TargetState`], which is the state that it was asked to be in:
//! running, paused or stopped. An [`Edit`] records one part of a connector (`thing`), with its state before and after a
//! change. A "conflict" is a later change by somebody else, which the undo would overwrite.

use indexmap::IndexMap;
use kt_changes::plan::{ConnectorPart, Edit, Resource, State};
use serde::Deserialize;
use serde_json::{Value, json};

use super::offsets::Offset;
use super::secrets::Secrets;
use super::step::config_state;
use super::{Config, Definition, Error, Step, TargetState, Workers};

#[derive(Debug, Default)]
pub struct Undo {
    pub steps: Vec<Step>,
    /// One sentence for each change that somebody has made since. The steps would overwrite those changes.
    pub conflicts: Vec<String>,
    /// Why the workers would refuse the steps.
    pub objections: Vec<String>,
}

/// Returns the Connect clusters that the edits were made in. A *place* is such a cluster, named by its workers' URLs.
pub fn places(edits: &[Edit]) -> Vec<&str> {
    let urls = edits.iter().filter_map(|edit| match &edit.thing {
        Resource::Connector { workers, .. } => Some(workers.as_str()),
        _ => None,
    });
    let distinct: indexmap::IndexSet<_> = urls.collect();
    distinct.into_iter().collect()
}

/// The edits of one connector, each with the part that it changes. The latest edit comes first.
type PartEdits<'a> = Vec<(&'a ConnectorPart, &'a Edit)>;

impl Undo {
    /// Plans the undo of the edits that were made in the Connect cluster `place`. `edits` must be in the order in which
    /// they were made. Edits that cannot be reverted are skipped. Changes nothing.
    ///
    /// # Errors
    /// The workers do not respond.
    pub fn plan(workers: &Workers, place: &str, edits: &[Edit]) -> Result<Self, Error> {
        let mut by_name: IndexMap<&str, PartEdits<'_>> = IndexMap::new();
        for edit in edits.iter().rev() {
            if let Resource::Connector {
                workers: urls,
                connector,
                part,
            } = &edit.thing
                && urls == place
            {
                by_name.entry(connector).or_default().push((part, edit));
            }
        }

        let mut undo = Self::default();
        for (name, mut parts) in by_name {
            // `Edit::loss` names what an undo cannot restore, such as a secret. If the connector itself cannot be
            // restored, neither can any of its parts.
            let is_lost = parts
                .iter()
                .any(|(part, edit)| **part == ConnectorPart::Whole && edit.loss().is_some());
            if is_lost {
                continue;
            }

            parts.retain(|(_, edit)| edit.loss().is_none());
            undo.add(workers, name, &parts)?;
        }
        Ok(undo)
    }

    /// Adds the steps, conflicts and objections of one connector.
    fn add(&mut self, workers: &Workers, name: &str, parts: &PartEdits<'_>) -> Result<(), Error> {
        let now = workers.definition(name)?;
        let (restored, old_offsets) = revert_edits(now.clone(), parts);

        // The offsets of a connector that no longer exists can be neither read nor set.
        let restores_offsets = !old_offsets.is_empty() && now.is_some();
        let current_offsets = if restores_offsets {
            workers.offsets(name)?
        } else {
            Vec::new()
        };

        // If somebody has already reverted the edits, the undo overwrites nothing.
        let is_already_reverted = now.is_some() && restored == now && old_offsets.is_empty();
        if !is_already_reverted {
            self.conflicts
                .extend(conflicts(workers, now.as_ref(), &current_offsets, parts)?);
        }

        // Offsets can change only while the connector is stopped, so they come before a step that may resume it.
        let mut steps = Vec::new();
        if restores_offsets {
            steps.push(Step::offsets(workers, name, Some(old_offsets))?);
        }
        steps.push(Step::define(workers, name, now, restored)?);

        for step in steps.into_iter().filter(|step| !step.edits.is_empty()) {
            for why in step.objections(workers)? {
                self.objections.push(format!("connector {name}: {why}"));
            }
            self.steps.push(step);
        }
        Ok(())
    }
}

/// Reverts the edits in a connector's definition. Returns the earlier definition, and the earlier offsets.
fn revert_edits(mut definition: Option<Definition>, parts: &PartEdits<'_>) -> (Option<Definition>, Vec<Offset>) {
    let mut offsets = Vec::new();

    for (part, edit) in parts {
        let before = known_value(&edit.before);
        match (part, &mut definition) {
            (ConnectorPart::Whole, _) => {
                let config = before.and_then(|config| Config::deserialize(config).ok());
                definition = config.map(|config| Definition {
                    config,
                    target: TargetState::Running,
                });
            }
            (ConnectorPart::Config(key), Some(definition)) => {
                match before.and_then(Value::as_str) {
                    Some(old) => definition.config.insert(key.clone(), old.to_owned()),
                    None => definition.config.remove(key),
                };
            }
            (ConnectorPart::Target, Some(definition)) => {
                if let Some(target) = before.and_then(Value::as_str).and_then(TargetState::named) {
                    definition.target = target;
                }
            }
            (ConnectorPart::Offset(partition), _) => {
                if let Ok(partition) = serde_json::from_str(partition) {
                    let offset = before.cloned().unwrap_or_default();
                    offsets.push(Offset { partition, offset });
                }
            }
            // Either the connector does not exist, or the edit is a `Run`, which is no part of a definition.
            _ => {}
        }
    }
    (definition, offsets)
}

/// The value in a state, or `None` if it is absent, secret or unknown.
fn known_value(state: &State) -> Option<&Value> {
    match state {
        State::Is(value) => Some(value),
        _ => None,
    }
}

/// Describes each part of a connector that is now in neither the `before` nor the `after` state of its edit.
fn conflicts(
    workers: &Workers,
    now: Option<&Definition>,
    offsets: &[Offset],
    parts: &PartEdits<'_>,
) -> Result<Vec<String>, Error> {
    let has_whole_edit = parts.iter().any(|(part, _)| **part == ConnectorPart::Whole);
    let Some(now) = now else {
        // A missing connector is a conflict only if the edits have neither created nor deleted it.
        return Ok(match parts.first() {
            Some((_, edit)) if !has_whole_edit => vec![format!("{} is gone with its connector", edit.thing)],
            _ => Vec::new(),
        });
    };
    let secrets = workers.secrets([&now.config])?;

    let mut conflicts = Vec::new();
    for (part, edit) in parts {
        let state = match part {
            ConnectorPart::Whole => {
                conflicts.extend(whole_conflict(edit, now, &secrets, parts));
                continue;
            }
            // If the edits have created or deleted the connector, only its config and offsets are compared.
            ConnectorPart::Target if has_whole_edit => continue,
            ConnectorPart::Target => State::Is(now.target.name().into()),
            ConnectorPart::Config(key) => config_state(&secrets, key, now.config.get(key)),
            ConnectorPart::Offset(key) => {
                let entry = offsets.iter().find(|entry| entry.key() == *key);
                State::of(entry.map(|entry| entry.offset.clone()))
            }
            ConnectorPart::Run(_) => continue,
        };

        let Edit { thing, before, after } = edit;
        if state != *after && state != *before {
            conflicts.push(format!("{thing} was {after} after the change, but is {state} now"));
        }
    }
    Ok(conflicts)
}

/// Checks an edit that has created or deleted a connector against the connector that exists `now`.
fn whole_conflict(edit: &Edit, now: &Definition, secrets: &Secrets, parts: &PartEdits<'_>) -> Option<String> {
    let thing = &edit.thing;
    let Some(created_config) = known_value(&edit.after).and_then(|config| Config::deserialize(config).ok()) else {
        // The edit has deleted the connector.
        let is_as_before = edit.before == State::Is(json!(now.config));
        return (!is_as_before).then(|| format!("{thing} was created again"));
    };

    // A key that has an edit of its own is checked with that edit.
    let has_own_edit = |key: &String| {
        parts
            .iter()
            .any(|(part, _)| matches!(part, ConnectorPart::Config(edited) if edited == key))
    };
    let current_config = secrets.shown_config(&now.config);
    let mut keys = current_config.keys().chain(created_config.keys());
    let key = keys.find(|key| current_config.get(*key) != created_config.get(*key) && !has_own_edit(key))?;
    Some(format!("config {key} of {thing} has changed since"))
}
