//! The way of every change: a form, a plan that the server keeps and shows, and then exactly that plan.

mod acls;
mod connector_form;
mod connector_json;
mod connectors;
mod dead_letters;
mod encoding;
mod groups;
mod kept;
pub mod moves;
mod nodes;
mod operation;
mod records;
mod refusal;
mod schema_text;
#[cfg(feature = "schemas")]
mod schemas;
mod topic_configs;
mod topics;
mod undo;
mod work;

use std::time::Duration;

use axum::http::StatusCode;
use axum::response::{IntoResponse, Redirect};
pub use kept::Proposals;
use kt_changes::operations::Warning;
use kt_changes::plan::{Edit, Outcome, wording};
use kt_client::wording::brief;
use kt_common::command::Command;
use kt_common::harm::HarmId;
use maud::{Html, html};
use serde_json::json;
use work::Work;

use crate::page::{Answer, Failure, Page, reason};
use crate::parts::{self, Tone, edits::edits};
use crate::team::audit::Event;
use crate::team::rights::Right;
use crate::visit::Visit;

/// How long the cluster may take for a change.
pub const TIME_LIMIT: Duration = Duration::from_secs(30);

#[derive(Debug, Default)]
struct Proposal {
    title: String,
    /// The same change on the command line.
    command: Command,
    /// The command's name in the journal.
    name: &'static str,
    /// What the page shows above the edits.
    details: Html,
    warnings: Vec<Warning>,
    work: Work,
    /// The page to go back to, and that to go on to if it is another.
    back: String,
    onward: Option<String>,
}

#[derive(Debug)]
struct Form {
    title: String,
    fields: Html,
    back: String,
}

/// The pages that [`fields`] knows.
const FORMS: [&str; 9] = [
    "topics/create",
    "topic/change",
    "records/produce",
    "schemas/register",
    "group/reset",
    "group/delete-offsets",
    "acls/add",
    "connectors/create",
    "connector/change",
];

async fn fields(visit: &Visit, page: &str) -> Result<Option<Form>, Failure> {
    Ok(Some(match page {
        "topics/create" => topics::create_form(visit).await,
        "topic/change" => topics::change_form(visit).await?,
        "records/produce" => records::form(visit)?,
        #[cfg(feature = "schemas")]
        "schemas/register" => schemas::form(visit)?,
        "group/reset" => groups::reset_form(visit).await?,
        "group/delete-offsets" => groups::delete_offsets_form(visit).await?,
        "acls/add" => acls::form(visit),
        "connectors/create" | "connector/change" => connector_form::form(visit, page == "connector/change")?,
        _ => return Ok(None),
    }))
}

async fn proposal(visit: &Visit, page: &str) -> Result<Proposal, Failure> {
    match page {
        "topics/create" => topics::create(visit).await,
        "topic/change" => topics::change(visit).await,
        "topic/purge" => topics::purge(visit).await,
        "topic/delete" => topics::delete(visit).await,
        "records/produce" => records::produce(visit).await,
        "record/send" => records::send_again(visit).await,
        "topic/resend" => dead_letters::propose(visit).await,
        #[cfg(feature = "schemas")]
        "schemas/register" => schemas::propose(visit),
        "group/reset" => groups::reset(visit).await,
        "group/delete" => groups::delete(visit).await,
        "group/delete-offsets" => groups::delete_offsets(visit).await,
        "acls/add" => acls::add(visit).await,
        "acls/remove" => acls::remove(visit).await,
        "connectors/create" | "connector/change" => connectors::define(visit, page == "connector/change"),
        "connector/act" => connectors::act(visit),
        "reassignments/start" => moves::propose(visit).await,
        "reassignments/cancel" => moves::propose_cancellation(visit).await,
        "nodes" => nodes::propose(visit).await,
        "entry/undo" => undo::propose(visit).await,
        _ => Err(Failure::missing("There is no such change.")),
    }
}

/// `failure` is why what was entered did not do.
pub async fn form(visit: &Visit, page: &str, failure: Option<Failure>) -> Result<Page, Failure> {
    let harm = failure.as_ref().and_then(|failure| failure.harm);
    let form = fields(visit, page)
        .await?
        .or_else(|| harm.map(|_| hidden_form(visit, page)));
    let Some(Form { title, fields, back }) = form else {
        let failure = failure.unwrap_or_else(|| Failure::missing("There is no such page."));
        return refusal::page(visit, page, failure);
    };
    if !visit.offers_changes() {
        return Err(Failure::forbidden("This console was started with --read-only."));
    }
    if let Some(failure) = &failure {
        visit.note_if_refused(page, failure).await;
    }
    let body = html! {
        @if let Some(failure) = &failure { (refusal::notice(failure)) }
        form.change method="post" action=(visit.url(page, &[])) {
            (fields)
            (harm_boxes(visit, harm))
            div.actions { button.primary { "Show the plan" } a.button.quiet href=(back) { "Cancel" } }
        }
    };
    Ok(Page {
        status: failure.map_or(StatusCode::OK, |failure| failure.status),
        ..Page::new(title, body)
    })
}

/// For a change that a button has asked for, so that there is a place to accept its harm.
fn hidden_form(visit: &Visit, page: &str) -> Form {
    let names = visit.params.iter().map(|(name, _)| name.as_str());
    let names: Vec<_> = names.filter(|name| *name != "accept").collect();

    Form {
        title: "Refused".to_owned(),
        fields: parts::form::hidden(visit, &names),
        back: refusal::origin(visit, page),
    }
}

/// A box for the harm that has stopped the change, and for those that the visitor has accepted before.
fn harm_boxes(visit: &Visit, refused: Option<HarmId>) -> Html {
    let consent = visit.consent();
    let shown = HarmId::all().filter(|id| refused == Some(*id) || !consent.checks(*id));

    html! {
        @for id in shown {
            label.check {
                input type="checkbox" name="accept" value=(id) checked[!consent.checks(id)];
                "Accept " (id.summary().replace('`', ""))
            }
        }
    }
}

fn refusals(outcomes: &[Outcome]) -> Vec<String> {
    outcomes
        .iter()
        .filter_map(|o| Some(format!("{}: {}", o.edit.thing, reason(o.error.as_ref()?))))
        .collect()
}

fn notices(warnings: &[Warning]) -> Html {
    const MAX_SHOWN: usize = 20;

    html! {
        @for warning in warnings.iter().take(MAX_SHOWN) { (parts::notice(Tone::Warn, format!("Warning: {warning}."))) }
        @if warnings.len() > MAX_SHOWN { (parts::notice(Tone::Warn, format!("There are {} more warnings.", warnings.len() - MAX_SHOWN))) }
    }
}

/// Plans a change, has the cluster try it, and shows the plan. Changes nothing.
pub async fn propose(visit: &Visit, page: &str) -> Result<Page, Failure> {
    let rehearsed = async {
        let mut proposal = proposal(visit, page).await?;
        let outcomes = proposal.work.dry_run(visit).await?;
        match refusals(&outcomes).first() {
            Some(why) => Err(Failure::invalid(format!(
                "The cluster rejected this change in a dry run, so nothing was changed.\n{why}"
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
    let mut losses = proposal.work.losses.clone();
    for loss in losses
        .iter_mut()
        .filter(|_| !visit.rights.allow_everywhere(Right::Look))
    {
        loss.readers.retain(|group| visit.rights.allow(Right::Look, group));
        loss.unread_by.retain(|group| visit.rights.allow(Right::Look, group));
        loss.are_readers_known = false;
    }
    let warnings = notices(&proposal.warnings);
    let is_idle = outcomes.is_empty() && proposal.work.undoes.is_none();
    let refusal = proposal.work.check_protection(visit).err();
    if let Some(refusal) = &refusal {
        visit.note_if_refused(page, refusal).await;
    }
    let lines = outcomes.iter().map(|outcome| wording::line(&outcome.edit)).collect();
    let id = visit.shared.proposals.keep(visit, proposal, lines);
    let body = html! {
        p.lead { "This is the plan. Nothing has changed yet." }
        (details)
        (warnings)
        @if outcomes.is_empty() { (parts::empty("Nothing would change", "The cluster is already in that state.")) } @else { (edits("Plan", &outcomes)) }
        @for loss in losses.iter().take(20) { (parts::notice(Tone::Warn, format!("The {loss}."))) }
        @if losses.len() > 20 { (parts::notice(Tone::Warn, format!("There are {} more losses.", losses.len() - 20))) }
        @if !destroyed.is_empty() { (parts::notice(Tone::Warn, format!("An undo cannot restore {}.", brief(&destroyed)))) }
        @if let Some(refusal) = &refusal { (parts::notice(Tone::Bad, &refusal.text)) }
        div.actions {
            @if !is_idle && refusal.is_none() {
                (parts::form::button(visit, page, &[("plan", &id)], if destroyed.is_empty() && losses.is_empty() { "primary" } else { "danger solid" }, html! { "Apply" }))
            }
            @if FORMS.contains(&page) { (parts::form::button(visit, page, &[("edit", &id)], "", html! { "Edit" })) }
            a.button.quiet href=(back) { "Cancel" }
        }
    };
    Ok(Page::new(title, body).command(command))
}

/// Goes back from a plan to its form.
pub async fn edit(visit: &Visit, page: &str, id: &str) -> Result<Page, Failure> {
    match visit.shared.proposals.entered(visit, id) {
        Ok(entered) => form(&visit.asking(entered), page, None).await,
        Err(gone) => refusal::page(visit, page, gone),
    }
}

/// Notes a change before and after it is made.
async fn carry_out(
    visit: &Visit,
    page: &str,
    proposal: &mut Proposal,
    lines: &[String],
) -> Result<work::Done, Failure> {
    const MAX_NOTED: usize = 200;
    proposal.work.check_protection(visit)?;
    let (mut before, mut after) = (visit.details(page), visit.details(page));
    (before["changes"], before["count"]) = (json!(lines[..lines.len().min(MAX_NOTED)]), json!(lines.len()));
    visit.shared.note(Event::Change, Some(&visit.caller), before).await?;
    let done = proposal.work.apply(visit, proposal.name).await;
    let errors = done
        .as_ref()
        .map_or_else(|failure| vec![failure.text.clone()], |done| refusals(&done.outcomes));
    (after["errors"], after["entry"]) = (
        json!(errors[..errors.len().min(MAX_NOTED)]),
        json!(done.as_ref().ok().and_then(|done| done.entry)),
    );
    visit.shared.note_anyway(Event::Outcome, &visit.caller, after).await;
    done
}

pub async fn apply(visit: &Visit, page: &str) -> Result<Answer, Failure> {
    let kept::Kept {
        mut proposal,
        entered,
        lines,
        ..
    } = match visit.shared.proposals.take(visit, visit.params.required("plan")?) {
        Ok(kept) => kept,
        Err(gone) => return Ok(refusal::page(visit, page, gone)?.into()),
    };
    let visit = &visit.asking(entered);
    let done = match carry_out(visit, page, &mut proposal, &lines).await {
        Ok(done) => done,
        Err(failure) => return Ok(form(visit, page, Some(failure)).await?.into()),
    };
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

    if made.is_empty() && !failures.is_empty() && !is_unsure {
        let failure = Failure {
            status: StatusCode::CONFLICT,
            ..Failure::invalid(format!(
                "The cluster rejected this change, so nothing was changed.\n{}",
                failures[..failures.len().min(20)].join("\n")
            ))
        };
        return Ok(form(visit, page, Some(failure)).await?.into());
    }

    proposal.warnings.retain(operation::outlasts_change);
    let has_warnings = !proposal.warnings.is_empty() || !done.warnings.is_empty();

    let body = html! {
        @if failures.is_empty() {
            @if has_warnings { (parts::notice(Tone::Warn, "Done, with warnings.")) } @else { (parts::notice(Tone::Good, "Done.")) }
            (notices(&proposal.warnings))
        }
        @for failure in failures.iter().take(20) { (parts::notice(Tone::Bad, failure)) }
        @if is_unsure { (parts::notice(Tone::Warn, "The cluster did not respond, so the change may still take effect.")) }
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
    pairs_except(visit, field, str::is_empty)
}

/// Like [`pairs`], but skips the comments of a properties file.
fn properties(visit: &Visit, field: &str) -> Result<Vec<(String, String)>, Failure> {
    pairs_except(visit, field, |line| line.is_empty() || line.starts_with(['#', '!']))
}

fn pairs_except(visit: &Visit, field: &str, is_skipped: fn(&str) -> bool) -> Result<Vec<(String, String)>, Failure> {
    let lines = (1..).zip(visit.params.exact(field).unwrap_or_default().lines());
    let pair = |(n, line): (usize, &str)| match line.split_once('=') {
        Some((name, value)) if !name.trim().is_empty() => Ok((name.trim().to_owned(), value.trim().to_owned())),
        _ => Err(Failure::invalid(format!("Line {n} of the {field} is not NAME=VALUE."))),
    };
    lines.filter(|(_, line)| !is_skipped(line.trim())).map(pair).collect()
}
