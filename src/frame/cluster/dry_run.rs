//! What a dry run prints in place of the command's output.

use std::sync::Arc;

use kt_changes::plan::{ConnectorPart, Gate, Resource};
use kt_client::admin::ResourceType;

use super::Session;
use crate::ui::edits;
use crate::{CliResult, Ui};

/// Who predicts and prints the changes of a dry run.
#[derive(Debug)]
pub(super) enum DryRun {
    /// The command runs as usual but silently, and this gate collects its changes in place of the cluster.
    OfGate(Arc<Gate>),
    /// The command prints the rows that a real run would. It may have its own summary for the last line.
    OfCommand(Option<String>),
}

impl DryRun {
    /// Prints what is still to be said. `end` is the result of the command.
    pub fn report(self, ui: &mut Ui, session: &Session, end: CliResult) -> CliResult {
        let summary = match self {
            Self::OfGate(gate) => {
                ui.set_silent(false);
                report_changes(ui, session, &gate, end)?
            }
            Self::OfCommand(summary) => end.map(|()| summary)?,
        };

        let summary = summary.as_deref().unwrap_or("nothing was changed");
        ui.print_err(&format!("dry run: {summary}"))
    }
}

/// Prints the changes that `gate` has held back. Returns a summary if there are none.
fn report_changes(ui: &mut Ui, session: &Session, gate: &Gate, end: CliResult) -> CliResult<Option<String>> {
    // The command knows which errors mean that all is well, as with `--if-not-exists`.
    let mut outcomes = gate.take_dry_run_outcomes();
    outcomes.retain(|outcome| end.is_err() || outcome.error.is_none());

    if end.is_ok() || !outcomes.is_empty() {
        session.print_edits(ui, &outcomes)?;
    }

    let verdict = if gate.predicts_partial_change() {
        "dry run: the cluster would refuse these changes, and make the others"
    } else {
        "dry run: the cluster would refuse this"
    };
    edits::fail_with(edits::failures(&outcomes), verdict)?;
    end?;

    session.note_dry_run(&outcomes);
    edits::print_losses(ui, &gate.take_losses())?;
    edits::print_destroyed(ui, &outcomes)?;

    if outcomes.iter().any(|outcome| is_broker_config(&outcome.edit.thing)) {
        ui.print_err("note: a dry run does not send broker configs, so the cluster may still refuse their values")?;
    }
    Ok(outcomes.is_empty().then(|| "nothing would change".to_owned()))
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
