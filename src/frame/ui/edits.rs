//! Changes as lines like those of a diff, or as rows. Dry runs, `kt apply`, `kt undo` and `kt log` print them.

use std::ops::Range;

use kt_changes::plan::all_or_none::is_not_attempted;
use kt_changes::plan::losses::Loss;
pub use kt_changes::plan::wording::line;
use kt_changes::plan::{Edit, Outcome, Resource, State};
use kt_changes::rows;
use kt_client::wording::brief;
use kt_formats::printable;
use serde_json::Value;

use super::table::{self, Receipt, Shape, Sheet};
use super::{Ui, count};
use crate::args::units;
use crate::{CliError, CliResult};

pub static EDITS: Shape = Shape {
    action: "",
    columns: &[
        table::text("action", "create, change or delete"),
        table::text(
            "kind",
            "topic, partitions, records, replicas, config, quota, acl, password, offset, schema, ...",
        ),
        table::text("name", "what it belongs to, such as 'topic orders'"),
        table::text("key", "which config, quota, rule, mechanism or partition"),
        table::any(
            "before",
            "the old value, null if there was none, '(secret)' or '(unknown)'",
        ),
        table::any(
            "after",
            "the new value, null if there is none, '(secret)' or '(unknown)'",
        ),
        table::ERROR,
        table::CONFIRMED,
        table::CHANGE_ID,
    ],
};

pub fn planned(edits: impl IntoIterator<Item = Edit>) -> Vec<Outcome> {
    edits.into_iter().map(|edit| Outcome { edit, error: None }).collect()
}

/// Prints rows if `-o` asks for them, and otherwise a line for each edit that did not fail.
///
/// # Errors
/// Stdout cannot be written.
pub(crate) fn print_with_receipts(
    ui: &mut Ui,
    outcomes: &[Outcome],
    receipt: impl Fn(&Resource) -> Receipt,
) -> CliResult {
    if !ui.wants_data() {
        return print_lines(ui, outcomes);
    }

    let mut sheet = Sheet::new(&EDITS);
    for outcome in outcomes {
        sheet.push_change(table::values(rows::outcome(outcome)), receipt(&outcome.edit.thing));
    }
    sheet.print(ui)
}

fn print_lines(ui: &mut Ui, outcomes: &[Outcome]) -> CliResult {
    let has_colour = ui.out_has_colour();
    let is_for_people = ui.out_is_for_people();

    ui.paged(|ui| {
        for Outcome { edit, .. } in outcomes.iter().filter(|outcome| outcome.error.is_none()) {
            let text = if is_for_people {
                line_for_people(edit)
            } else {
                line(edit)
            };
            let colour = match text.chars().next() {
                Some('+') => 32,
                Some('-') => 31,
                _ => 33,
            };

            if has_colour {
                ui.write_styled(&format!("\x1b[{colour}m{text}\x1b[0m\n"))?;
            } else {
                writeln!(ui.out(), "{text}")?;
            }
        }
        Ok(())
    })
}

/// Like [`line()`], but it counts deleted records, and gives the values of configs their units.
fn line_for_people(edit: &Edit) -> String {
    if let (
        Some(offsets),
        Resource::Records {
            topic,
            partition: Some(partition),
        },
    ) = (deleted_offsets(edit), &edit.thing)
    {
        let records = count(usize::try_from(offsets.end - offsets.start).unwrap_or(0), "record");
        let text = format!(
            "- {records} of {topic}-{partition} (offsets {} to {})",
            offsets.start,
            offsets.end - 1
        );

        return printable::line(&text).into_owned();
    }

    let mut shown = edit.clone();
    if let Resource::Config { key, .. } = &edit.thing {
        for state in [&mut shown.before, &mut shown.after] {
            if let State::Is(Value::String(value)) = state {
                *value = units::annotate(key, value);
            }
        }
    }
    line(&shown)
}

/// The offsets that an edit deletes from a partition. Its states are the partition's first offset.
fn deleted_offsets(edit: &Edit) -> Option<Range<i64>> {
    let (Resource::Records { partition: Some(_), .. }, State::Is(before), State::Is(after)) =
        (&edit.thing, &edit.before, &edit.after)
    else {
        return None;
    };

    Some(before.as_i64()?..after.as_i64()?).filter(|offsets| !offsets.is_empty())
}

/// Prints the edits of an entry of the journal.
pub fn print_recorded(ui: &mut Ui, edits: Vec<Edit>) -> CliResult {
    let outcomes = planned(edits);
    if !ui.wants_data() {
        return print_lines(ui, &outcomes);
    }

    let mut sheet = Sheet::new(&EDITS);
    sheet.omit_receipts();
    for outcome in &outcomes {
        sheet.push(table::values(rows::outcome(outcome)));
    }
    sheet.print(ui)
}

/// The edits that the cluster would not refuse.
pub fn accepted(predicted: Vec<Outcome>) -> Vec<Edit> {
    let accepted = predicted.into_iter().filter(|outcome| outcome.error.is_none());

    accepted.map(|outcome| outcome.edit).collect()
}

/// Says on stderr how many records go, and who reads them.
///
/// # Errors
/// Stderr cannot be written.
pub fn print_losses(ui: &mut Ui, losses: &[Loss]) -> CliResult {
    losses.iter().try_for_each(|loss| ui.print_err(&loss.to_string()))
}

/// Says on stderr what a dry run would have destroyed for good.
///
/// # Errors
/// Stderr cannot be written.
pub fn print_destroyed(ui: &mut Ui, outcomes: &[Outcome]) -> CliResult {
    let destroyed = kt_changes::plan::wording::destroyed(outcomes.iter().map(|outcome| &outcome.edit));
    if destroyed.is_empty() {
        return Ok(());
    }
    ui.print_err(&format!("kt undo would not be able to restore {}", brief(&destroyed)))
}

/// A line for each edit that failed. Those that were only held back have none, if another line says why.
pub fn failures(outcomes: &[Outcome]) -> Vec<String> {
    let failed = outcomes
        .iter()
        .filter_map(|outcome| Some((&outcome.edit.thing, outcome.error.as_ref()?)));
    let (held_back, refused): (Vec<_>, Vec<_>) = failed.partition(|(_, error)| is_not_attempted(error));

    let shown = if refused.is_empty() { held_back } else { refused };
    let lines = shown
        .iter()
        .map(|(resource, error)| format!("{resource}: {}", error.text()));
    lines.collect()
}

/// Fails with these lines, if there are any, and says what that means.
///
/// # Errors
/// There are lines.
pub fn fail_with(mut lines: Vec<String>, consequence: &str) -> CliResult {
    const MAX_LINES: usize = 20;
    if lines.is_empty() {
        return Ok(());
    }
    let more = lines.len().saturating_sub(MAX_LINES);
    lines.truncate(MAX_LINES);
    lines.extend((more > 0).then(|| format!("and {more} more")));
    lines.push(consequence.to_owned());
    Err(CliError::failed(lines.join("\n")))
}
