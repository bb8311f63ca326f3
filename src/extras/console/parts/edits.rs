//! Changes as a table of before and after.

use kt_ops::plan::wording::{action, shown};
use kt_ops::plan::{Edit, Outcome, Resource, State};
use maud::{Markup, html};

use super::{Tone, amount, badge, configs, digits, table};

/// A plan may have a row for each partition of a cluster.
const MAX_ROWS: usize = 1000;

fn state(thing: &Resource, state: &State) -> Markup {
    html! {
        @match shown(thing, state).filter(|_| *state != State::Unknown) {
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

/// What a new offset means for the group.
fn effect(edit: &Edit) -> Option<String> {
    let (Resource::Offset { .. }, State::Is(before), State::Is(after)) = (&edit.thing, &edit.before, &edit.after)
    else {
        return None;
    };
    Some(match after.as_i64()?.saturating_sub(before.as_i64()?) {
        back @ ..0 => format!("reads {} again", digits(back.saturating_neg())),
        ahead => format!("skips {}", digits(ahead)),
    })
}

pub fn edits(name: &str, outcomes: &[Outcome]) -> Markup {
    let rows = html! {
        @for Outcome { edit, .. } in outcomes.iter().take(MAX_ROWS) {
            @let (word, sign) = action(edit);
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
