//! `--delete`: runs the deletion of groups, and prints what became of each.

use kt_changes::groups::changes::DeleteGroup;
use kt_changes::groups::{DeleteGroups, DeletedGroup};
use kt_changes::plan::all_or_none::is_not_attempted;
use kt_client::ApiError;
use kt_client::admin::Items;
use kt_formats::boxed;
use kt_frame::cluster::{Session, nearest};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;
use kt_java::output::Older;
use serde_json::json;

use super::{Kind, Service, print_error, streams};
use crate::front::attend;

pub static DELETED: Shape = Shape {
    action: "--delete",
    columns: &[
        table::text("group", "id of the group"),
        table::ERROR,
        table::CONFIRMED,
        table::CHANGE_ID,
    ],
};

/// What became of each group.
pub type Deleted = Items<String, ()>;

#[boxed(?Send)]
pub(crate) async fn run(ui: &mut Ui, service: &Service, mut request: DeleteGroups) -> CliResult {
    let Service { admin, session, kind } = service;
    request.kind = *kind;
    request.is_dry_run |= session.is_dry_run();
    let names = request.groups.names();

    let deletion = match attend(ui, admin, async |front| request.plan(admin, front).await).await {
        Ok(deletion) => deletion,
        Err(e) => {
            nearest::hint_at_groups(ui, admin, &names).await;
            return Err(e);
        }
    };
    let end = print(ui, session, *kind, deletion.execute(admin).await);

    // Several names were checked by the plan, and a group that was just deleted is no typo.
    if end.is_err() && names.len() == 1 && request.names_missing_group(admin).await {
        nearest::hint_at_groups(ui, admin, &names).await;
    }
    end
}

/// Prints rows, or Kafka's text. Fails if a group was not deleted.
fn print(ui: &mut Ui, session: &Session, kind: Kind, all: Vec<DeletedGroup>) -> CliResult {
    let all = in_kafkas_order(kind, all);
    let items: Deleted = all
        .iter()
        .map(|deleted| (deleted.group.clone(), deleted.result.clone()))
        .collect();

    let printed = match kind {
        Kind::Streams => streams::delete::print(ui, &all),
        Kind::Consumer | Kind::Share => print_outcomes(ui, session, kind, &items),
    };

    if items.is_empty() {
        let kind = kind.name();
        ui.note(&format!(
            "there are no {kind} groups that you may describe, so nothing was deleted"
        ))?;
    }
    let errors = items.iter().filter_map(|(_, result)| result.as_ref().err());
    if let Some(error) = errors.min_by_key(|error| is_not_attempted(error)) {
        ui.advise(error);
    }
    printed
}

/// Kafka's tool for share groups has one map of the deleted groups, and one of the others.
fn in_kafkas_order(kind: Kind, all: Vec<DeletedGroup>) -> Vec<DeletedGroup> {
    let (first, second): (Vec<_>, Vec<_>) = all
        .into_iter()
        .partition(|deleted| kind != Kind::Share || deleted.result.is_ok());

    let mut ordered = hash_map_order(first, |deleted| &deleted.group);
    ordered.extend(hash_map_order(second, |deleted| &deleted.group));
    ordered
}

fn print_outcomes(ui: &mut Ui, session: &Session, kind: Kind, items: &Deleted) -> CliResult {
    if ui.format() != Format::Kafka {
        let mut sheet = Sheet::new(&DELETED);
        for (group, result) in items {
            let row = vec![json!(group), json!(result.as_ref().err().map(ApiError::text))];
            let change = DeleteGroup {
                kind,
                group: group.clone(),
            };
            sheet.push_change(row, session.changes().receipt_of(&change));
        }
        return sheet.print_changes(ui);
    }
    print_as_kafka(ui, kind, items)?;
    match items.iter().any(|(_, result)| result.is_err()) {
        true => Err(CliError::reported_with_exit_zero()),
        false => Ok(()),
    }
}

pub fn print_as_kafka(ui: &mut Ui, kind: Kind, items: &Deleted) -> CliResult {
    let deleted = items.iter().filter(|(_, result)| result.is_ok());
    let names: Vec<String> = deleted.map(|(group, _)| format!("'{group}'")).collect();
    let (is_complete, name) = (names.len() == items.len(), kind.name());
    let names = names.join(", ");
    if is_complete {
        // Kafka's tool for streams groups puts quotes around no group, too.
        let names = if kind == Kind::Streams && names.is_empty() {
            "''"
        } else {
            &names
        };
        return Ok(writeln!(
            ui.out(),
            "Deletion of requested {name} groups ({names}) was successful."
        )?);
    }
    print_error(ui, &format!("Deletion of some {name} groups failed:"))?;
    for (group, result) in items {
        if let Err(e) = result {
            let e = if Older::ClassicGroupTables.applies() {
                e.in_execution_exception()
            } else {
                e.clone()
            };
            ui.print_problem(&format!("* Group '{group}' could not be deleted due to: {e}"))?;
        }
    }
    if !names.is_empty() {
        let stop = if kind == Kind::Streams { "." } else { "" };
        writeln!(
            ui.out(),
            "\nThese {name} groups were deleted successfully: {names}{stop}"
        )?;
    }
    Ok(())
}
