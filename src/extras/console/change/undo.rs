//! Takes a change in the journal back. Unlike `kt undo --force`, it never overwrites what has changed since.

use kt_apply::connect;
use kt_changes::journal::Status;
use kt_changes::plan::Resource;
use kt_changes::plan::undo::Undo;
use kt_changes::reassign::course::Course;
use kt_changes::reassign::survey;
use kt_client::rest::share_a_server;
use kt_client::wording::brief;
use kt_common::command::Command;
use maud::html;

use super::{Proposal, Work};
use crate::page::Failure;
use crate::parts::{self, Tone};
use crate::views::{connectors, journal};
use crate::visit::Visit;

pub(super) async fn propose(visit: &Visit) -> Result<Proposal, Failure> {
    let (recorded, admin) = (journal::recorded(visit).await?, visit.cluster.admin().await?);
    let entry = recorded.entry.clone();
    let id = entry.id;
    if entry.status == Status::Undone {
        return Err(Failure::invalid(format!("Change {id} has already been undone.")));
    }
    let (mut undo, mut unchecked) = Undo::of(&admin, journal::journal(visit)?, &recorded).await?;
    if entry
        .edits
        .iter()
        .all(|edit| matches!(edit.thing, Resource::Connector { .. }))
    {
        unchecked.clear();
    }
    if entry.edits.iter().all(|edit| edit.loss().is_some()) {
        return Err(Failure::invalid(format!("Nothing brings back {}.", brief(&undo.lost))));
    }
    let mut work = Work::default();
    for place in connect::undo::places(&entry.edits) {
        let workers = connectors::workers(visit)
            .ok()
            .filter(|workers| share_a_server(&workers.urls(), place));
        let workers = workers.ok_or_else(|| {
            Failure::invalid(format!(
                "The change was made to the workers at {place}. Use kt undo {id}."
            ))
        })?;
        let back = connect::undo::Undo::plan(&workers, place, &entry.edits)?;
        undo.conflicts.extend(back.conflicts);
        work.connectors
            .get_or_insert((workers, Vec::new()))
            .1
            .extend(back.steps);
    }
    if !undo.conflicts.is_empty() {
        return Err(Failure::invalid(format!(
            "{}\nkt undo {id} --force overwrites that.",
            undo.conflicts.join("\n")
        )));
    }
    undo.lost.append(&mut undo.kept_throttles);
    if !undo.moves.is_empty() {
        work.course = Course::of(&admin, survey::moves_to(&admin, &undo.moves).await?).await?;
        undo.lost.extend(work.course.loss());
    }
    work.plans = Some(undo.plans).filter(|plans| !plans.edits().is_empty());
    work.undoes = Some(entry);
    Ok(Proposal {
        title: format!("Undo change {id}"),
        command: visit.here(Command::new("undo").word(id)),
        name: "undo",
        details: html! {
            @if !undo.lost.is_empty() { (parts::notice(Tone::Warn, format!("This cannot restore {}.", brief(&undo.lost)))) }
            @for note in &unchecked { (parts::notice(Tone::Warn, format!("Note that {note}."))) }
        },
        work,
        back: visit.url("entry", &[("id", &id)]),
        onward: Some(visit.url("journal", &[])),
        ..Proposal::default()
    })
}
