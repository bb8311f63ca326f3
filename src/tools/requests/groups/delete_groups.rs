//! `--delete`: deletes groups. If one cannot be deleted, still deletes the others.

use std::collections::{HashMap, HashSet};

use kt_client::ApiError;
use kt_client::admin::{GroupListing, GroupState, Items, ListGroupsOptions};
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_frame::cluster::Session;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;
use kt_java::output::{Older, Output};
use kt_ops::plan::Plan;
use kt_ops::plan::groups::DeleteGroup;
use serde_json::json;

use super::{DeleteGroups, Kind, Service, print_error};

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

pub(super) async fn of_consumers(ui: &mut Ui, service: &Service, request: &DeleteGroups) -> CliResult {
    let groups = service.groups(&request.groups).await?;
    service.wait_until_inactive(ui, &groups, request.wait_inactive).await?;

    let items = hash_map_order(delete(service, groups).await, |(group, _)| group);
    print(ui, &service.session, Kind::Consumer, &items)
}

/// Fails if one of several groups does not exist. A single name needs no check, because its deletion reports that.
#[boxed]
pub(super) async fn check_names(service: &Service, names: &[String]) -> CliResult {
    if names.len() < 2 {
        return Ok(());
    }

    let states = states_of(service, names).await;
    if states.iter().all(|(_, state)| is_alive(state)) {
        return Ok(());
    }

    let listed = service.admin.list_groups(&ListGroupsOptions::default()).await?.groups;
    service.admin.observer().take_gaps();

    // The request that deletes consumer groups also deletes groups of any other type.
    let types = service.kind.types();
    let known: HashSet<&String> = listed
        .iter()
        .filter(|group| service.kind == Kind::Consumer || group.group_type.is_some_and(|it| types.contains(&it)))
        .map(|group| &group.group_id)
        .collect();

    // A group is also missing from the list if an ACL hides it or its coordinator is down. Its description tells which.
    let mut others = states.into_iter();
    match others.find(|(name, state)| !is_alive(state) && !known.contains(name)) {
        None => Ok(()),
        Some((name, Err(e))) if e.code != ErrorCode::GROUP_ID_NOT_FOUND => {
            let context = format!("no group was deleted: cannot describe group '{name}'");
            Err(e.about(context).into())
        }
        Some((name, _)) => Err(CliError::failed(format!(
            "{} group '{name}' does not exist, so no group was deleted",
            service.kind.name()
        ))),
    }
}

/// The callers fall back on the list of all groups, so a cluster that is too old for this request is no failure.
async fn states_of(service: &Service, names: &[String]) -> Items<String, GroupState> {
    let states = kt_ops::groups::state_of_each(&service.admin, service.kind, names).await;

    for error in states.iter().filter_map(|(_, state)| state.as_ref().err()) {
        service.admin.tolerates(error);
    }
    states
}

/// Whether a coordinator says that one of the groups does not exist.
pub(super) async fn any_is_missing(service: &Service, names: &[String]) -> bool {
    let states = states_of(service, names).await;

    states.iter().any(|(_, state)| match state {
        Ok(state) => *state == GroupState::Dead,
        Err(e) => e.code == ErrorCode::GROUP_ID_NOT_FOUND,
    })
}

fn is_alive(state: &Result<GroupState, ApiError>) -> bool {
    state.as_ref().is_ok_and(|state| *state != GroupState::Dead)
}

/// The groups with their states, for [`check`]. Kafka's script lists all groups, which needs every broker. kt asks only
/// the coordinators of named groups, unless one of them cannot be described.
#[boxed]
pub(super) async fn listings(service: &Service, request: &DeleteGroups) -> CliResult<Vec<GroupListing>> {
    let names = request.groups.names();
    if request.checks_first && !names.is_empty() {
        let states = states_of(service, &names).await;

        if states.iter().all(|(_, state)| is_alive(state)) {
            let listings = states.into_iter().map(|(group_id, state)| GroupListing {
                group_id,
                group_type: None,
                protocol: String::new(),
                state: state.ok(),
            });
            return Ok(listings.collect());
        }
    }

    service.all_groups(&request.groups).await
}

pub async fn delete(service: &Service, groups: Vec<String>) -> Deleted {
    let kind = service.kind;
    let plan = Plan::of(groups.into_iter().map(|group| DeleteGroup { kind, group }));
    let done = plan.apply(&service.admin).await.into_iter();
    done.map(|(change, result)| (change.group, result)).collect()
}

/// Kafka's checks of share groups and streams groups before it sends the request. Returns the groups that pass, and
/// the others.
pub fn check(kind: Kind, groups: Vec<String>, listed: &[GroupListing]) -> (Vec<String>, Deleted) {
    let (title, unknown) = match kind {
        Kind::Share => ("Share", "is not a share group"),
        _ => ("Streams", "does not exist or is not a streams group"),
    };
    let states: HashMap<_, _> = listed.iter().map(|g| (&g.group_id, g.state)).collect();
    let (mut passed, mut refused) = (Vec::new(), Vec::new());
    for group in groups {
        let error = match states.get(&group) {
            Some(None | Some(GroupState::Empty)) => {
                passed.push(group);
                continue;
            }
            None if kind == Kind::Share && Output::Kafka4_4.applies() => {
                ApiError::with_text(ErrorCode::GROUP_ID_NOT_FOUND, format!("Group '{group}' {unknown}."))
            }
            None => ApiError::with_class(
                "java.lang.IllegalArgumentException",
                format!("Group '{group}' {unknown}."),
            ),
            Some(Some(GroupState::Dead)) => {
                let text = format!("{title} group '{group}' group state is DEAD.");
                ApiError::with_class("java.lang.IllegalStateException", text)
            }
            Some(_) => ApiError::with_text(
                ErrorCode::NON_EMPTY_GROUP,
                format!("{title} group '{group}' is not EMPTY."),
            ),
        };
        refused.push((group, Err(error)));
    }
    (passed, refused)
}

/// Prints rows of [`DELETED`], or Kafka's text.
///
/// # Errors
/// A group was not deleted.
pub fn print(ui: &mut Ui, session: &Session, kind: Kind, items: &Deleted) -> CliResult {
    let printed = print_outcomes(ui, session, kind, items);

    if items.is_empty() {
        note_no_groups(ui, kind)?;
    }
    if let Some(error) = items.iter().find_map(|(_, result)| result.as_ref().err()) {
        ui.advise(error);
    }
    printed
}

pub(super) fn note_no_groups(ui: &mut Ui, kind: Kind) -> CliResult {
    ui.note(&format!(
        "there are no {} groups that you may describe, so nothing was deleted",
        kind.name()
    ))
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
