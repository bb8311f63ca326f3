//! The way of every change: a form, a plan that the server keeps and shows, and then exactly that plan.

mod acls;
mod connectors;
mod groups;
pub mod moves;
mod nodes;
mod records;
mod topics;
mod undo;
mod work;

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use axum::http::StatusCode;
use axum::response::{IntoResponse, Redirect};
use kt_client::waits::brief;
use kt_ops::plan::{Edit, Outcome};
use maud::{Markup, html};
use parking_lot::Mutex;

use crate::command::Command;
use crate::login::random_text;
use crate::page::{Answer, Failure, Page, reason};
use crate::parts::{self, Tone, edits::edits};
use crate::visit::{Visit, root_of};
use work::Work;

/// How many plans wait for a decision, and for how long.
const MAX_PLANS: usize = 16;
const PLAN_LIFE: Duration = Duration::from_secs(15 * 60);
/// Of how many applied plans the ids are remembered.
const MAX_TAKEN: usize = 1000;

#[derive(Debug, Default)]
struct Proposal {
    title: String,
    /// The same change on the command line.
    command: Command,
    /// The command's name in the journal.
    name: &'static str,
    /// What the page shows above the edits.
    details: Markup,
    work: Work,
    /// The page to go back to, and that to go on to if it is another.
    back: String,
    onward: Option<String>,
}

#[derive(Debug)]
struct Kept {
    id: String,
    cluster: String,
    since: Instant,
    proposal: Proposal,
}

#[derive(Debug, Default)]
pub struct Proposals {
    /// The newest first.
    waiting: Mutex<VecDeque<Kept>>,
    /// The ids of the plans that were last taken to be applied.
    taken: Mutex<VecDeque<String>>,
}

impl Proposals {
    fn keep(&self, visit: &Visit, proposal: Proposal) -> String {
        let (mut all, id) = (self.waiting.lock(), random_text());
        all.truncate(MAX_PLANS - 1);
        all.push_front(Kept {
            id: id.clone(),
            cluster: root_of(&visit.cluster),
            since: Instant::now(),
            proposal,
        });
        id
    }

    /// A plan is applied once at most.
    fn take(&self, visit: &Visit, id: &str) -> Result<Proposal, Failure> {
        let (mut all, mut taken) = (self.waiting.lock(), self.taken.lock());
        all.retain(|kept| kept.since.elapsed() < PLAN_LIFE);
        let place = all
            .iter()
            .position(|kept| kept.id == id && kept.cluster == root_of(&visit.cluster));
        if let Some(kept) = place.and_then(|place| all.remove(place)) {
            taken.truncate(MAX_TAKEN - 1);
            taken.push_front(kept.id);
            return Ok(kept.proposal);
        }
        Err(Failure::invalid(match taken.iter().any(|other| other == id) {
            true => "This plan has been applied already, or was refused. Nothing more was changed.".to_owned(),
            false => format!(
                "This plan is no longer kept, so nothing was changed. The console keeps the latest {MAX_PLANS} plans \
                 for 15 minutes. Make a new plan."
            ),
        }))
    }
}

#[derive(Debug)]
struct Form {
    title: String,
    fields: Markup,
    back: String,
}

async fn fields(visit: &Visit, page: &str) -> Result<Option<Form>, Failure> {
    Ok(Some(match page {
        "topics/create" => topics::create_form(visit),
        "topic/change" => topics::change_form(visit).await?,
        "records/produce" => records::form(visit)?,
        "group/reset" => groups::reset_form(visit)?,
        "acls/add" => acls::form(visit),
        "connectors/create" | "connector/change" => connectors::form(visit, page == "connector/change")?,
        _ => return Ok(None),
    }))
}

async fn proposal(visit: &Visit, page: &str) -> Result<Proposal, Failure> {
    match page {
        "topics/create" => topics::create(visit),
        "topic/change" => topics::change(visit),
        "topic/delete" => topics::delete(visit),
        "records/produce" => records::produce(visit).await,
        "record/send" => records::send_again(visit).await,
        "group/reset" => groups::reset(visit).await,
        "group/delete" => groups::delete(visit),
        "acls/add" => acls::add(visit),
        "acls/remove" => acls::remove(visit),
        "connectors/create" | "connector/change" => connectors::define(visit, page == "connector/change"),
        "connector/act" => connectors::act(visit),
        "reassignments/start" => moves::propose(visit).await,
        "nodes" => nodes::propose(visit).await,
        "entry/undo" => undo::propose(visit).await,
        _ => Err(Failure::missing("There is no such change.")),
    }
}

/// `failure` is why what was entered did not do.
pub async fn form(visit: &Visit, page: &str, failure: Option<Failure>) -> Result<Page, Failure> {
    let Some(Form { title, fields, back }) = fields(visit, page).await? else {
        return Err(failure.unwrap_or_else(|| Failure::missing("There is no such page.")));
    };
    if !visit.offers_changes() {
        return Err(Failure::forbidden("This console was started with --read-only."));
    }
    let body = html! {
        @if let Some(failure) = &failure { (parts::notice(Tone::Bad, &failure.text)) }
        form.change method="post" action=(visit.url(page, &[])) {
            (fields)
            div.actions { button.primary { "Show the plan" } a.button.quiet href=(back) { "Cancel" } }
        }
    };
    Ok(Page {
        status: failure.map_or(StatusCode::OK, |failure| failure.status),
        ..Page::new(title, body)
    })
}

fn refusals(outcomes: &[Outcome]) -> Vec<String> {
    outcomes
        .iter()
        .filter_map(|o| Some(format!("{}: {}", o.edit.thing, reason(o.error.as_ref()?))))
        .collect()
}

/// Plans a change, has the cluster try it, and shows the plan. Changes nothing.
pub async fn propose(visit: &Visit, page: &str) -> Result<Page, Failure> {
    let rehearsed = async {
        let mut proposal = proposal(visit, page).await?;
        let outcomes = proposal.work.rehearse(visit).await?;
        match refusals(&outcomes).first() {
            Some(why) => Err(Failure::invalid(format!(
                "The cluster has not accepted a trial of this, so nothing was changed.\n{why}"
            ))),
            None => Ok((proposal, outcomes)),
        }
    };
    let (proposal, outcomes) = match rehearsed.await {
        Ok(both) => both,
        Err(failure) => return form(visit, page, Some(failure)).await,
    };
    let (title, back, command, details) = (
        proposal.title.clone(),
        proposal.back.clone(),
        proposal.command.clone(),
        proposal.details.clone(),
    );
    let destroyed = Vec::from_iter(outcomes.iter().map(|outcome| &outcome.edit).filter_map(Edit::destroys));
    let losses = proposal.work.losses.clone();
    let is_idle = outcomes.is_empty() && proposal.work.undoes.is_none();
    let refusal = proposal.work.check_protection(visit).err();
    let id = (!is_idle && refusal.is_none()).then(|| visit.shared.proposals.keep(visit, proposal));
    let body = html! {
        p.lead { "This is the plan. Nothing has changed yet." }
        (details)
        @if outcomes.is_empty() { (parts::empty("Nothing would change", "The cluster is like that already.")) } @else { (edits("Plan", &outcomes)) }
        @for loss in losses.iter().take(20) { (parts::notice(Tone::Warn, format!("The {loss}."))) }
        @if !destroyed.is_empty() { (parts::notice(Tone::Warn, format!("An undo cannot bring back {}.", brief(&destroyed)))) }
        @if let Some(refusal) = &refusal { (parts::notice(Tone::Bad, &refusal.text)) }
        div.actions {
            @if let Some(id) = &id {
                (parts::form::button(visit, page, &[("plan", id)], if destroyed.is_empty() { "primary" } else { "danger solid" }, html! { "Apply" }))
            }
            a.button.quiet href=(back) { "Cancel" }
        }
    };
    Ok(Page::new(title, body).command(command))
}

pub async fn apply(visit: &Visit) -> Result<Answer, Failure> {
    let mut proposal = visit.shared.proposals.take(visit, visit.params.required("plan")?)?;
    proposal.work.check_protection(visit)?;
    let done = proposal.work.apply(visit, proposal.name).await?;
    if let Some(page) = done.watch_at {
        return Ok(Redirect::to(&visit.url(page, &[])).into_response().into());
    }
    // So that the next page shows it.
    visit.cluster.watch.refresh(Duration::from_secs(2)).await;
    let failures = refusals(&done.outcomes);
    let is_unsure = done
        .outcomes
        .iter()
        .any(|outcome| outcome.error.is_some() && !outcome.is_refused());
    let made = Vec::from_iter(done.outcomes.into_iter().filter(|outcome| outcome.error.is_none()));
    let body = html! {
        @if failures.is_empty() { (parts::notice(Tone::Good, "Done.")) }
        @for failure in failures.iter().take(20) { (parts::notice(Tone::Bad, failure)) }
        @if is_unsure { (parts::notice(Tone::Warn, "The cluster did not answer, so the change may still take effect.")) }
        @for warning in &done.warnings { (parts::notice(Tone::Warn, warning)) }
        @if !made.is_empty() { (edits("Changes", &made)) }
        div.actions {
            a.button.primary href=(proposal.onward.filter(|_| failures.is_empty()).unwrap_or(proposal.back)) { "Continue" }
            @if let Some(id) = done.entry { a.button href=(visit.url("entry", &[("id", &id)])) { "See change " (id) " in the journal" } }
        }
    };
    let status = if failures.is_empty() {
        StatusCode::OK
    } else {
        StatusCode::CONFLICT
    };
    Ok(Page {
        status,
        ..Page::new(proposal.title, body).command(proposal.command)
    }
    .into())
}

/// The lines of a field, each `NAME=VALUE`. A message names only the line, because its text may be a secret.
fn pairs(visit: &Visit, field: &str) -> Result<Vec<(String, String)>, Failure> {
    let lines = (1..).zip(visit.params.exact(field).unwrap_or_default().lines());
    let pair = |(n, line): (usize, &str)| match line.split_once('=') {
        Some((name, value)) if !name.trim().is_empty() => Ok((name.trim().to_owned(), value.trim().to_owned())),
        _ => Err(Failure::invalid(format!("Line {n} of the {field} is not NAME=VALUE."))),
    };
    lines.filter(|(_, line)| !line.trim().is_empty()).map(pair).collect()
}
