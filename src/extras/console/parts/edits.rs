//! Changes as a table of before and after.

use kt_changes::plan::wording::{self, action, shown};
use kt_changes::plan::{Edit, Outcome, Resource, State};
use maud::{Html, html};

use super::{Tone, amount, badge, configs, digits, table};

/// A plan may have a row for each partition of a cluster.
const MAX_ROWS: usize = 1000;

fn state(thing: &Resource, state: &State) -> Html {
    html! {
        @match shown(thing, state).filter(|_| *state != State::Unknown) {
            Some(offset) if matches!(thing, Resource::Records { partition: Some(_), .. }) => { "starts at offset " code { (offset) } }
            Some(text) => {
                code { (text) }
                @if let Resource::Config { key, .. } = thing {
                    @if let Some(meaning) = configs::readable(key, &text) { " " span.dim { "(" (meaning) ")" } }
                }
            }
            None => span.dim { @match state { State::Absent => "none", State::Unknown => "–", _ => "exists" } },
        }
    }
}

/// What a new offset means for a group, or for the records of a partition.
fn effect(edit: &Edit) -> Option<String> {
    let (State::Is(before), State::Is(after)) = (&edit.before, &edit.after) else {
        return None;
    };
    let distance = after.as_i64()?.saturating_sub(before.as_i64()?);

    match edit.thing {
        Resource::Offset { .. } if distance < 0 => Some(format!("reads {} again", digits(distance.saturating_neg()))),
        Resource::Offset { .. } => Some(format!("skips {}", digits(distance))),
        Resource::Records { partition: Some(_), .. } => Some(format!("deletes {}", digits(distance))),
        _ => None,
    }
}

/// The states of a partition's records are its first offset, which rises when records are deleted.
fn deletes_records(edit: &Edit) -> bool {
    matches!(edit.thing, Resource::Records { partition: Some(_), .. })
}

/// An edit on one line.
pub fn line(edit: &Edit) -> String {
    match shown(&edit.thing, &edit.after) {
        Some(offset) if deletes_records(edit) => format!("- {} before offset {offset}", edit.thing),
        _ => wording::line(edit),
    }
}

pub fn edits(name: &str, outcomes: &[Outcome]) -> Html {
    let rows = html! {
        @for Outcome { edit, .. } in outcomes.iter().take(MAX_ROWS) {
            @let (word, sign) = if deletes_records(edit) { ("delete", '-') } else { action(edit) };
            tr {
                td { (badge(match sign { '+' => Tone::Good, '-' => Tone::Bad, _ => Tone::Warn }, word)) }
                th.wrap scope="row" { (edit.thing) }
                td.wrap { (state(&edit.thing, &edit.before)) }
                td.wrap { (state(&edit.thing, &edit.after)) @if let Some(effect) = effect(edit) { " " span.dim { (effect) } } }
            }
        }
    };
    html! {
        div.edits { (table(name, &["Action", "What", "Before", "After"], rows)) }
        @if outcomes.len() > MAX_ROWS { p.hint { "And " (amount(outcomes.len() - MAX_ROWS)) " more." } }
    }
}
