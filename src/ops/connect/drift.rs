//! How the connectors differ from files.

use super::{Error, Step, Workers};
use crate::Names;
use crate::apply::Fault;
use crate::apply::wanted::Wanted;

/// The steps, and the configs that the workers would refuse. Only reads.
///
/// # Errors
/// The workers do not answer.
pub fn find(workers: &Workers, wanted: &Wanted, prune: Option<&Names>) -> Result<(Vec<Step>, Vec<Fault>), Error> {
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
