//! How the connectors differ from files.

use indexmap::IndexMap;

use super::{Definition, Error, Step, Target, Workers};
use crate::Names;
use crate::apply::Fault;
use crate::apply::desired_state::DesiredState;
use crate::apply::saved::needs_secret;
use crate::plan::ways::value;
use crate::plan::{ConnectorPart, Edit, Resource};

/// The steps, and the configs that the workers would refuse. Only reads.
///
/// # Errors
/// The workers do not answer.
pub fn find(workers: &Workers, wanted: &DesiredState, prune: Option<&Names>) -> Result<(Vec<Step>, Vec<Fault>), Error> {
    let (mut steps, mut faults) = (Vec::new(), Vec::new());
    let names = workers.names()?;
    for (name, (place, spec)) in &wanted.connectors {
        let before = workers.definition(name)?;
        let after = Some(spec.over(before.as_ref()));
        if before != after {
            let step = Step::define(workers, name, before, after)?;
            let objections = step.objections(workers)?;
            faults.extend(
                objections
                    .iter()
                    .map(|why| place.fault(format!("connector {name}: {why}"))),
            );
            steps.push(step);
        }
    }
    let is_kept = |name: &String| wanted.connectors.contains_key(name) || wanted.unmanaged_connectors.contains(name);
    for name in names
        .iter()
        .filter(|name| prune.is_some_and(|has| has(name)) && !is_kept(name))
    {
        steps.push(Step::delete(workers, name)?);
    }
    Ok((steps, faults))
}

/// The steps that lead to the states after these edits, from the connectors as they are now. Secrets come from `files`.
///
/// # Errors
/// The workers do not answer, or the files lack a secret.
#[doc(hidden)]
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
        let mut after = before.clone();
        let in_files = files.connectors.get(name).map(|(_, spec)| &spec.definition.config);
        for (part, edit) in parts {
            let lacking = || {
                Error::refused(format!(
                    "a saved plan contains no secrets, and the files lack the secret of {}",
                    edit.thing
                ))
            };
            let secrets = needs_secret(edit).then(|| in_files.ok_or_else(lacking)).transpose()?;
            match (part, &mut after) {
                (ConnectorPart::Whole, _) => {
                    let config = secrets.cloned().or_else(|| value(&edit.after));
                    after = config.map(|config| Definition {
                        config,
                        target: Target::Running,
                    });
                }
                (ConnectorPart::Config(key), Some(after)) => {
                    let secret = secrets
                        .map(|config| config.get(key).cloned().ok_or_else(lacking))
                        .transpose()?;
                    match secret.or_else(|| value(&edit.after)) {
                        Some(value) => after.config.insert(key.clone(), value),
                        None => after.config.remove(key),
                    };
                }
                (ConnectorPart::Target, Some(after)) => {
                    let target = value::<String>(&edit.after).and_then(|name| Target::named(&name));
                    after.target = target.unwrap_or(after.target);
                }
                _ => {}
            }
        }
        steps.push(Step::define(workers, name, before, after)?);
    }
    Ok(steps)
}
