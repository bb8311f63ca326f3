//! The way back from edits of connectors.

use indexmap::IndexMap;
use serde::Deserialize;
use serde_json::{Value, json};

use super::offsets::Offset;
use super::step::config_state;
use super::{Config, Definition, Error, Step, Target, Workers};
use crate::plan::{ConnectorPart, Edit, Resource, State};

#[derive(Debug, Default)]
pub struct Undo {
    pub steps: Vec<Step>,
    /// What has changed since, in a sentence each. The steps would overwrite it.
    pub conflicts: Vec<String>,
    /// Why the workers would refuse the steps.
    pub objections: Vec<String>,
}

/// The URLs of the workers that edits were made at, once for each Connect cluster.
pub fn places(edits: &[Edit]) -> Vec<&str> {
    let urls = edits.iter().filter_map(|edit| match &edit.thing {
        Resource::Connector { workers, .. } => Some(workers.as_str()),
        _ => None,
    });
    indexmap::IndexSet::<_>::from_iter(urls).into_iter().collect()
}

type Parts<'a> = Vec<(&'a ConnectorPart, &'a Edit)>;

impl Undo {
    /// Plans the way back from the edits that were made at `place`, in their order. Leaves out what is lost. Only reads.
    ///
    /// # Errors
    /// The workers do not answer.
    pub fn plan(workers: &Workers, place: &str, edits: &[Edit]) -> Result<Self, Error> {
        let mut by_name: IndexMap<&str, Parts<'_>> = IndexMap::new();
        for edit in edits.iter().rev() {
            if let Resource::Connector {
                workers,
                connector,
                part,
            } = &edit.thing
                && workers == place
            {
                by_name.entry(connector).or_default().push((part, edit));
            }
        }
        let mut undo = Self::default();
        for (name, mut parts) in by_name {
            // Nothing of a connector comes back without the connector.
            if !parts
                .iter()
                .any(|(part, edit)| **part == ConnectorPart::Whole && edit.loss().is_some())
            {
                parts.retain(|(_, edit)| edit.loss().is_none());
                undo.add(workers, name, &parts)?;
            }
        }
        Ok(undo)
    }

    /// `parts` has the latest edit first.
    fn add(&mut self, workers: &Workers, name: &str, parts: &Parts<'_>) -> Result<(), Error> {
        let now = workers.definition(name)?;
        let (mut back, mut offsets) = (now.clone(), Vec::new());
        for (part, edit) in parts {
            let before = value(&edit.before);
            match (part, &mut back) {
                (ConnectorPart::Whole, _) => {
                    let config = before.and_then(|config| Config::deserialize(config).ok());
                    back = config.map(|config| Definition {
                        config,
                        target: Target::Running,
                    });
                }
                (ConnectorPart::Config(key), Some(back)) => match before.and_then(Value::as_str) {
                    Some(old) => drop(back.config.insert(key.clone(), old.to_owned())),
                    None => drop(back.config.remove(key)),
                },
                (ConnectorPart::Target, Some(back)) => {
                    back.target = before
                        .and_then(Value::as_str)
                        .and_then(Target::named)
                        .unwrap_or(back.target);
                }
                (ConnectorPart::Offset(partition), _) => {
                    offsets.extend(serde_json::from_str(partition).ok().map(|partition| Offset {
                        partition,
                        offset: before.cloned().unwrap_or_default(),
                    }))
                }
                _ => {}
            }
        }
        let has_offsets = !offsets.is_empty() && now.is_some();
        let present = if has_offsets {
            workers.offsets(name)?
        } else {
            Vec::new()
        };
        if back != now || !offsets.is_empty() || now.is_none() {
            self.conflicts
                .extend(conflicts(workers, now.as_ref(), &present, parts)?);
        }
        // The offsets come first, while the connector may still be stopped.
        let offsets = has_offsets
            .then(|| Step::offsets(workers, name, Some(offsets)))
            .transpose()?;
        for step in offsets.into_iter().chain([Step::define(workers, name, now, back)?]) {
            if !step.edits.is_empty() {
                let objections = step.objections(workers)?;
                self.objections
                    .extend(objections.iter().map(|why| format!("connector {name}: {why}")));
                self.steps.push(step);
            }
        }
        Ok(())
    }
}

fn value(state: &State) -> Option<&Value> {
    match state {
        State::Is(value) => Some(value),
        _ => None,
    }
}

/// Says what is neither as an edit left it, nor as it was before.
fn conflicts(
    workers: &Workers,
    now: Option<&Definition>,
    offsets: &[Offset],
    parts: &Parts<'_>,
) -> Result<Vec<String>, Error> {
    let whole = parts.iter().find(|(part, _)| **part == ConnectorPart::Whole);
    let Some(now) = now else {
        let gone = parts.first().filter(|_| whole.is_none());
        return Ok(Vec::from_iter(
            gone.map(|(_, edit)| format!("{} is gone with its connector", edit.thing)),
        ));
    };
    let secrets = workers.secrets([&now.config])?;
    let is_edited = |key: &String| {
        parts
            .iter()
            .any(|(part, _)| matches!(part, ConnectorPart::Config(edited) if edited == key))
    };
    let conflict = |(part, edit): &(&ConnectorPart, &Edit)| {
        let (thing, after) = (&edit.thing, &edit.after);
        let state = match part {
            ConnectorPart::Whole => {
                let Some(left) = value(after).and_then(|config| Config::deserialize(config).ok()) else {
                    let is_as_before = edit.before == State::Is(json!(now.config));
                    return (!is_as_before).then(|| format!("{thing} was created again"));
                };
                let shown = secrets.shown_config(&now.config);
                let mut keys = shown.keys().chain(left.keys());
                let key = keys.find(|key| shown.get(*key) != left.get(*key) && !is_edited(key))?;
                return Some(format!("config {key} of {thing} has changed since"));
            }
            ConnectorPart::Target if whole.is_some() => return None,
            ConnectorPart::Target => State::Is(now.target.name().into()),
            ConnectorPart::Config(key) => config_state(&secrets, key, now.config.get(key)),
            ConnectorPart::Offset(key) => State::of(
                offsets
                    .iter()
                    .find(|one| one.key() == *key)
                    .map(|one| one.offset.clone()),
            ),
            ConnectorPart::Run(_) => return None,
        };
        (state != *after && state != edit.before)
            .then(|| format!("{thing} was {after} after the change, but is {state} now"))
    };
    Ok(parts.iter().filter_map(conflict).collect())
}
