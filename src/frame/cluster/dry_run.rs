//! What a dry run prints in place of the command's output.

use kt_client::admin::ResourceType;
use kt_ops::plan::{ConnectorPart, Gate, Resource};

use super::Session;
use crate::ui::edits;
use crate::{CliResult, Ui};

/// Prints the changes that `gate` has held back. `end` is the result of the command.
pub(super) fn report(ui: &mut Ui, session: &Session, gate: &Gate, end: CliResult) -> CliResult {
    // The command knows which errors mean that all is well, as with `--if-not-exists`.
    let mut outcomes = gate.take_dry_run_outcomes();
    outcomes.retain(|outcome| end.is_err() || outcome.error.is_none());

    if end.is_ok() || !outcomes.is_empty() {
        session.print_edits(ui, &outcomes)?;
    }
    edits::fail_with(edits::failures(&outcomes), "dry run: the cluster would refuse this")?;
    end?;

    session.note_dry_run(&outcomes);
    edits::print_losses(ui, &gate.take_losses())?;
    edits::print_destroyed(ui, &outcomes)?;

    if outcomes.iter().any(|outcome| is_broker_config(&outcome.edit.thing)) {
        ui.print_err("note: a dry run does not send broker configs, so the cluster may still refuse their values")?;
    }
    ui.print_err(if outcomes.is_empty() {
        "dry run: nothing would change"
    } else {
        "dry run: nothing was changed"
    })
}

fn is_broker_config(changed: &Resource) -> bool {
    matches!(changed, Resource::Config { resource, .. } if resource.resource_type == ResourceType::Broker)
}

/// The name by which a later command could depend on a change of `resource`.
pub(super) fn name_of(resource: &Resource) -> Option<&String> {
    match resource {
        Resource::Topic { topic: name }
        | Resource::Partitions { topic: name }
        | Resource::Credential { user: name, .. }
        | Resource::Offset { group: name, .. }
        | Resource::Connector {
            connector: name,
            part: ConnectorPart::Whole | ConnectorPart::Target,
            ..
        } => Some(name),
        Resource::Other { what, name } if what == "schema" => Some(name),
        _ => None,
    }
}
