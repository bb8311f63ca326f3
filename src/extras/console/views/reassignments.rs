//! Partitions that are moving, and the planner.

use kt_changes::reassign::summary::Holdings;
use kt_changes::reassign::survey;
use kt_changes::rows;
use kt_common::command::Command;
use kt_common::words;
use maud::{Html, html};

use crate::change::moves::{self, Planned, Run};
use crate::page::{Failure, Page};
use crate::parts::{self, Tone, amount, form, ids, list, section, size};
use crate::visit::Visit;

pub async fn page(visit: &Visit) -> Result<Page, Failure> {
    let admin = visit.cluster.admin().await?;
    let moving = survey::moving(&admin).await?;
    let copied = survey::progress(&admin, &moving).await;
    let (shown, links) = list::paged(visit, "moves", &moving);
    let rows = html! {
        @for (tp, r) in shown {
            tr {
                th.wrap scope="row" { a href=(visit.topic_url(&tp.topic)) { (tp) } }
                td { (ids(&r.adding_replicas)) }
                td { (ids(&r.removing_replicas)) }
                td.number { (size(copied.get(tp).map(|c| c.bytes_left))) }
                td { (parts::known(copied.get(tp).map(|c| html! { (parts::meter(c.percent() as f64 / 100.0, Tone::Plain)) (c.percent()) "%" }))) }
            }
        }
    };
    let run = visit.cluster.run.lock().clone();
    let is_driven_here = run.as_ref().is_some_and(|run| !run.state.lock().has_ended);
    let now = match moving.is_empty() {
        true => parts::empty(
            "Nothing is moving",
            "Plan a reassignment to drain, add or balance brokers.",
        ),
        false => {
            html! {
                (parts::table("Moves", &["Partition", "Adding", "Removing", "#Left to copy", "Progress"], rows))
                (links)
                @if !is_driven_here { div.actions { (form::button(visit, "reassignments/cancel", &[], "", html! { "Stop" })) } }
            }
        }
    };
    let body = html! {
        div { @if let Some(run) = run { (progress(visit, &run)) } }
        (section("Moving now", now))
    };
    Ok(Page::new("Reassignments", body)
        .actions(html! { a.button.primary href=(visit.url("reassignments/plan", &[])) { "Plan a reassignment" } })
        .command(visit.here(Command::new("reassign-partitions list")))
        .json(visit, || {
            moving
                .iter()
                .map(|(tp, r)| rows::reassignment(tp, r, copied.get(tp)))
                .collect()
        })
        .every(1000))
}

fn progress(visit: &Visit, run: &Run) -> Html {
    let state = run.state.lock();
    let p = &state.progress;
    let share = if p.bytes > 0 {
        1.0 - p.bytes_left as f64 / p.bytes as f64
    } else {
        p.partitions_done as f64 / p.partitions.max(1) as f64
    };
    let body = html! {
        div.progress {
            progress value=(format!("{share:.3}")) aria-label="Copied" {}
            p role="status" {
                @match state.has_ended { true if state.troubles.is_empty() => "Done: ", true => "Ended early: ", false => "Running: " }
                (amount(p.partitions_done)) " of " (words::count(p.partitions, "partition")) " moved"
                @if !state.has_ended {
                    ", " (words::size(p.bytes_left)) " left"
                    @if let Some(left) = p.time_left { ", about " (parts::duration(i64::try_from(left.as_secs().max(1) * 1000).ok())) }
                }
            }
            @if !state.has_ended { (form::button(visit, "reassignments/stop", &[], "", html! { "Stop" })) }
        }
        @for note in &state.notes { (parts::notice(Tone::Plain, note)) }
        @for trouble in &state.troubles { (parts::notice(Tone::Warn, trouble)) }
    };
    section("Started here", body)
}

/// Planning only reads, so a plan has an address.
pub async fn plan(visit: &Visit) -> Result<Page, Failure> {
    let planned = match visit.params.get("goal") {
        Some(_) => Some(moves::plan(visit).await),
        None => None,
    };
    if let Some(Err(failure)) = planned.as_ref().filter(|_| visit.wants_json()) {
        return Err(failure.clone());
    }
    let fields = Vec::from_iter(
        visit
            .params
            .iter()
            .map(|(name, value)| (name.as_str(), value as &dyn std::fmt::Display)),
    );
    let body = html! {
        form.search.planner {
            div.wide { (form::select(visit, "goal", "Goal", moves::GOALS)) }
            (form::short(visit, "brokers", "Brokers", "e.g. 3,4"))
            (form::short(visit, "factor", "Replication factor", "e.g. 3"))
            (form::short(visit, "topic", "Topic", "all"))
            (form::short(visit, "throttle", "Bytes per second", "e.g. 50MB"))
            button { "Plan" }
        }
        @match &planned {
            None => (parts::empty("Choose a goal", "The planner finds the moves that copy the fewest bytes. Nothing changes until you apply them.")),
            Some(Err(failure)) => (parts::notice(Tone::Bad, &failure.text)),
            Some(Ok(planned)) => {
                (before_and_after(planned))
                @if !planned.outline.moves.is_empty() || !planned.outline.elections.is_empty() { div.actions { (form::button(visit, "reassignments/start", &fields, "primary", html! { "Review the moves" })) } }
            }
        }
    };
    let page = Page::new("Plan a reassignment", body).below("Reassignments", visit.url("reassignments", &[]));
    Ok(match planned {
        Some(Ok(planned)) => page
            .command(planned.command)
            .json(visit, || rows::plan_file(&planned.outline.moves)),
        _ => page,
    })
}

pub fn before_and_after(planned: &Planned) -> Html {
    let outline = &planned.outline;
    let brokers = &outline.brokers;
    let most = brokers
        .values()
        .map(|b| b.before.bytes.max(b.after.bytes))
        .max()
        .unwrap_or(0)
        .max(1);
    let rows = html! {
        @for (id, broker) in brokers {
            @let both = |text: fn(Holdings) -> String| match (text(broker.before), text(broker.after)) {
                (before, after) if before == after => html! { (before) },
                (before, after) => html! { span.dim { (before) " → " } strong { (after) } },
            };
            tr {
                th scope="row" { (id) }
                td { (parts::known(broker.rack.as_ref())) }
                td.number { (both(|h| parts::digits(h.replicas))) }
                td.number { (both(|h| parts::digits(h.leaders))) }
                td.number { (both(|h| words::size(h.bytes))) }
                td.bars {
                    (parts::meter(broker.before.bytes as f64 / most as f64, Tone::Plain))
                    (parts::meter(broker.after.bytes as f64 / most as f64, Tone::Good))
                }
                td.number { (size(Some(broker.incoming_bytes))) }
            }
        }
    };
    let bytes = outline.moves.iter().map(|m| m.bytes_to_copy()).sum();
    let headings = [
        "Broker",
        "Rack",
        "#Replicas",
        "#Leaders",
        "#Size",
        "Size before and after",
        "#Receives",
    ];
    html! {
        p.lead {
            @if outline.moves.is_empty() { "No partition has to move." }
            @else { (words::count(outline.moves.len(), "partition")) " to change, " (words::size(bytes)) " to copy." }
            @if !outline.elections.is_empty() { " An election gives " (words::count(outline.elections.len(), "partition")) " back to the preferred leaders." }
        }
        @for warning in &outline.warnings { (parts::notice(Tone::Warn, format!("Note that {warning}."))) }
        @for shortfall in &outline.shortfalls { (parts::notice(Tone::Warn, format!("Not quite balanced: {shortfall}"))) }
        (parts::table("Brokers before and after", &headings, rows))
    }
}
