//! The changes that were made to this cluster from this machine, in the console or by commands.

use kt_changes::journal::{Entry, Journal, Recorded, RunningMoves, Status};
use kt_changes::plan::Outcome;
use kt_changes::rows;
use kt_common::command::Command;
use kt_common::identity::Identity;
use maud::{Html, html};

use crate::page::{Failure, Page};
use crate::parts::list::{self, Column};
use crate::parts::{self, Tone, form};
use crate::visit::Visit;

pub fn journal(visit: &Visit) -> Result<&Journal, Failure> {
    visit
        .shared
        .journal
        .as_ref()
        .ok_or_else(|| Failure::missing("There is no journal, because KT_JOURNAL is off."))
}

/// Tells the entries of this cluster, its workers and its registry from others. An address may have had another cluster
/// before, so what the entry has seen decides.
async fn belonging(visit: &Visit) -> Result<impl Fn(&Recorded) -> bool + use<>, Failure> {
    visit.cluster.check_presence().await?;
    let now = Identity::read_all(&visit.cluster.admin().await?).await?;
    let workers = visit.cluster.workers().ok().flatten().map(|workers| workers.urls());
    #[cfg(feature = "schemas")]
    let registry = visit
        .cluster
        .registry()
        .ok()
        .flatten()
        .map(|registry| registry.url().to_owned());
    #[cfg(not(feature = "schemas"))]
    let registry = None;
    Ok(move |recorded: &Recorded| {
        let origin = &recorded.entry.origin;
        match origin.cluster_id {
            Some(_) => !recorded.kinship(&now).is_elsewhere(),
            None => [&workers, &registry]
                .iter()
                .any(|own| own.as_ref() == Some(&origin.servers)),
        }
    })
}

/// The entry that the visit names.
pub async fn recorded(visit: &Visit) -> Result<Recorded, Failure> {
    let id = visit.params.number("id")?.unwrap_or(0);
    let found = journal(visit)?.recorded(id)?.filter(belonging(visit).await?);
    found.ok_or_else(|| Failure::missing(format!("The journal has no change {id} of this cluster.")))
}

/// A principal that may not list the moves gets none.
async fn running_moves(visit: &Visit) -> Result<RunningMoves, Failure> {
    let admin = visit.cluster.admin().await?;

    Ok(RunningMoves::read(&admin).await.unwrap_or_default())
}

fn status(entry: &Entry, running_moves: &RunningMoves) -> Html {
    let tone = match entry.status {
        Status::Done if !running_moves.include(entry) => Tone::Good,
        Status::Done | Status::Unconfirmed => Tone::Warn,
        Status::Undone | Status::Final => Tone::Plain,
    };
    parts::badge(tone, running_moves.status_of(entry))
}

struct Row {
    /// With only the first of its `count` edits.
    entry: Entry,
    count: usize,
    user: Option<String>,
    status: Html,
}

pub async fn list(visit: &Visit) -> Result<Page, Failure> {
    let (journal, belongs, mut damaged) = (journal(visit)?, belonging(visit).await?, Vec::new());
    let entries = journal
        .ids()?
        .into_iter()
        .rev()
        .filter_map(|id| journal.recorded(id).map_err(|e| damaged.push(e)).ok()?);
    let running_moves = running_moves(visit).await?;
    let (mut all, mut json) = (Vec::new(), Vec::new());
    for recorded in entries.filter(&belongs) {
        json.push(rows::recorded(&recorded, &running_moves));
        let Recorded { mut entry, user, .. } = recorded;
        let count = entry.edits.len();
        let status = status(&entry, &running_moves);
        // All of them together may be large.
        entry.edits = entry.edits.drain(..1).collect();
        all.push(Row {
            entry,
            count,
            user,
            status,
        });
    }
    let columns: [Column<Row>; 6] = [
        ("Change", None),
        ("Time (UTC)", None),
        ("By", None),
        ("Command", None),
        ("Status", None),
        ("Summary", None),
    ];
    let cells = |row: &Row| {
        let Row { entry, count, .. } = row;
        html! {
            th scope="row" { a href=(visit.url("entry", &[("id", &entry.id)])) { "Change " (entry.id) } }
            td.time { (parts::time(Some(entry.time_ms))) }
            td { (parts::known(row.user.as_ref())) }
            td { (entry.command()) }
            td { (row.status) }
            td.wrap.long { code { (parts::edits::line(&entry.edits[0])) } @if *count > 1 { span.dim { " and " (parts::amount(count - 1)) " more" } } }
        }
    };
    let nothing = parts::empty(
        "No changes yet",
        "What you change here or with kt's commands is recorded, and can be undone.",
    );
    let body = html! {
        @for e in &damaged { (parts::notice(Tone::Warn, format!("A change is missing: {e}"))) }
        (list::table(visit, ("Changes", nothing), &columns, all, cells))
    };
    Ok(Page::new("Journal", body)
        .command(Command::new("log"))
        .json(visit, || json.into()))
}

pub async fn one(visit: &Visit) -> Result<Page, Failure> {
    let Recorded { entry, user, .. } = recorded(visit).await?;
    let status = status(&entry, &running_moves(visit).await?);
    let outcomes = Vec::from_iter(entry.edits.iter().map(|edit| Outcome {
        edit: edit.clone(),
        error: None,
    }));
    let body = html! {
        p.lead { (status) " " code { (entry.command()) } " at " (parts::time(Some(entry.time_ms))) span.utc { " UTC" } @if let Some(user) = user { " by " (user) } }
        (parts::edits::edits("Changes", &outcomes))
    };
    let may_come_back = entry.status != Status::Undone && entry.edits.iter().any(|edit| edit.loss().is_none());
    Ok(Page::new(format!("Change {}", entry.id), body)
        .below("Journal", visit.url("journal", &[]))
        .actions(html! { @if may_come_back { (form::button(visit, "entry/undo", &[("id", &entry.id)], "primary", html! { "Undo" })) } })
        .command(Command::new("log").word(entry.id))
        .json(visit, || outcomes.iter().map(rows::outcome).collect()))
}
