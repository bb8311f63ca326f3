//! Plans the connector steps of `kt apply`, either from the files or from the edits of a saved plan.
//!
//! A [`Step`] is one change of one connector. A connector's [`Definition`] is its config and its [`TargetState`], which is
//! the state that it was asked to be in: running, paused or stopped. An [`Edit`] records one part of a connector
//! (`thing`), with its state before and after a change. A [`Fault`] is a mistake in the files, with its place.

use indexmap::IndexMap;
use kt_changes::plan::change_set::value;
use kt_changes::plan::{ConnectorPart, Edit, Resource};
use kt_common::Names;

use super::{Config, Definition, Error, Step, TargetState, Workers};
use crate::Fault;
use crate::desired_state::DesiredState;
use crate::saved::needs_secret;

/// Returns the steps that make the connectors match the files, and a fault for each config that the workers would
/// reject. Changes nothing. `prune` selects the connectors that are deleted if the files do not mention them.
///
/// # Errors
/// The workers do not respond.
pub fn find(
    workers: &Workers,
    desired: &DesiredState,
    prune: Option<&Names>,
) -> Result<(Vec<Step>, Vec<Fault>), Error> {
    let mut steps = Vec::new();
    let mut faults = Vec::new();
    let names = workers.names()?;
    for (name, (place, spec)) in &desired.connectors {
        let before = workers.definition(name)?;
        let after = Some(spec.over(before.as_ref()));
        if before != after {
            let step = Step::define(workers, name, before, after)?;
            for why in step.objections(workers)? {
                faults.push(place.fault(format!("connector {name}: {why}")));
            }
            steps.push(step);
        }
    }

    if let Some(is_in_scope) = prune {
        for name in &names {
            let is_kept = desired.connectors.contains_key(name) || desired.unmanaged_connectors.contains(name);
            if is_in_scope(name) && !is_kept {
                steps.push(Step::delete(workers, name)?);
            }
        }
    }
    Ok((steps, faults))
}

/// Returns the steps that bring the connectors into the `after` states of these edits. A saved plan has no secrets, so
/// they are taken from `files`.
///
/// # Errors
/// The workers do not respond, or the files lack a secret.
pub fn of_edits(workers: &Workers, edits: &[Edit], files: &DesiredState) -> Result<Vec<Step>, Error> {
    let mut by_name: IndexMap<&str, Vec<(&ConnectorPart, &Edit)>> = IndexMap::new();
    for edit in edits {
        if let Resource::Connector { connector, part, .. } = &edit.thing {
            by_name.entry(connector).or_default().push((part, edit));
        }
    }

    let mut steps = Vec::new();
    for (name, parts) in by_name {
        let before = workers.definition(name)?;
        let config_in_files = files.connectors.get(name).map(|(_, spec)| &spec.definition.config);

        let mut after = before.clone();
        for (part, edit) in parts {
            replay(&mut after, part, edit, config_in_files)?;
        }
        steps.push(Step::define(workers, name, before, after)?);
    }
    Ok(steps)
}

/// Applies one edit to a connector's definition, which is `None` while the connector does not exist.
fn replay(
    definition: &mut Option<Definition>,
    part: &ConnectorPart,
    edit: &Edit,
    config_in_files: Option<&Config>,
) -> Result<(), Error> {
    let missing_secret = || {
        Error::refused(format!(
            "a saved plan contains no secrets, and the files lack the secret of {}",
            edit.thing
        ))
    };
    let secret_source = if needs_secret(edit) {
        Some(config_in_files.ok_or_else(missing_secret)?)
    } else {
        None
    };

    match (part, definition) {
        (ConnectorPart::Whole, definition) => {
            // `value` is `None` if the edit deletes the connector.
            let config = secret_source.cloned().or_else(|| value(&edit.after));
            *definition = config.map(|config| Definition {
                config,
                target: TargetState::Running,
            });
        }
        (ConnectorPart::Config(key), Some(definition)) => {
            let new_value = match secret_source {
                Some(config) => Some(config.get(key).cloned().ok_or_else(missing_secret)?),
                None => value(&edit.after),
            };
            match new_value {
                Some(new_value) => definition.config.insert(key.clone(), new_value),
                None => definition.config.remove(key),
            };
        }
        (ConnectorPart::Target, Some(definition)) => {
            if let Some(target) = value::<String>(&edit.after).and_then(|name| TargetState::named(&name)) {
                definition.target = target;
            }
        }
        // The other parts are not in a definition, and a connector that does not exist has nothing to change.
        _ => {}
    }
    Ok(())
}
