//! Changes as lines like those of a diff, or as rows. Dry runs, `kt apply`, `kt undo` and `kt log` print them.

use kt_formats::printable;
use kt_ops::plan::topics::Definition;
use kt_ops::plan::{Edit, Outcome, State, Thing};
use serde_json::{Value, json};

use super::table::{self, Shape, Sheet};
use super::{Ui, count};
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
        table::any("after", "the new value, likewise"),
        table::ERROR,
    ],
};

pub fn planned(edits: impl IntoIterator<Item = Edit>) -> Vec<Outcome> {
    edits.into_iter().map(|edit| Outcome { edit, error: None }).collect()
}

fn action(edit: &Edit) -> (&'static str, char) {
    match (&edit.before, &edit.after) {
        (State::Absent, _) => ("create", '+'),
        (_, State::Absent) => ("delete", '-'),
        _ => ("change", '~'),
    }
}

fn value(state: &State) -> Value {
    match state {
        State::Absent => Value::Null,
        State::Is(value) => value.clone(),
        _ => state.to_string().into(),
    }
}

/// `None` for a thing that is just there or not.
fn shown(thing: &Thing, state: &State) -> Option<String> {
    if let (Thing::Topic { .. }, Some(topic)) = (thing, Definition::in_state(state)) {
        let partitions = topic
            .partitions
            .and_then(|n| usize::try_from(n).ok())
            .unwrap_or(topic.replicas.len());
        let replicas = topic.replication_factor.and_then(|n| usize::try_from(n).ok());
        let replicas = replicas.or(topic.replicas.first().map(Vec::len)).unwrap_or(0);
        let numbers = [(partitions, "partition"), (replicas, "replica")]
            .into_iter()
            .filter(|(n, _)| *n > 0);
        let configs = topic.configs.iter().map(|(key, value)| format!("{key}={value}"));
        let parts = Vec::from_iter(numbers.map(|(n, what)| count(n, what)).chain(configs));
        return (!parts.is_empty()).then(|| parts.join(", "));
    }
    (!matches!(state, State::Absent | State::Is(Value::Bool(true)))).then(|| state.to_string())
}

/// `~ config retention.ms of topic orders: 5 -> 7`
pub fn line(edit: &Edit) -> String {
    let (thing, sign) = (&edit.thing, action(edit).1);
    let before = shown(thing, &edit.before).filter(|_| edit.before != State::Unknown);
    let text = match (before, shown(thing, &edit.after)) {
        (Some(before), Some(after)) => format!("{sign} {thing}: {before} -> {after}"),
        (Some(only), None) | (None, Some(only)) => format!("{sign} {thing}: {only}"),
        (None, None) => format!("{sign} {thing}"),
    };
    printable::line(&text).into_owned()
}

/// Prints rows if `-o` asks for them, and otherwise a line for each edit that did not fail.
///
/// # Errors
/// Stdout cannot be written.
pub fn print(ui: &mut Ui, outcomes: &[Outcome]) -> CliResult {
    if ui.wants_data() {
        let mut sheet = Sheet::new(&EDITS);
        for Outcome { edit, error } in outcomes {
            let (thing, error) = (&edit.thing, error.as_ref().map(|e| e.text()));
            let names = [
                json!(action(edit).0),
                json!(thing.kind()),
                json!(thing.owner()),
                json!(thing.key()),
            ];
            sheet.push(
                names
                    .into_iter()
                    .chain([value(&edit.before), value(&edit.after), json!(error)])
                    .collect(),
            );
        }
        return sheet.print(ui);
    }
    let has_colour = ui.out_has_colour();
    ui.paged(|ui| {
        for Outcome { edit, .. } in outcomes.iter().filter(|outcome| outcome.error.is_none()) {
            let colour = match action(edit).1 {
                '+' => 32,
                '-' => 31,
                _ => 33,
            };
            match has_colour {
                true => ui.write_styled(&format!("\x1b[{colour}m{}\x1b[0m\n", line(edit)))?,
                false => writeln!(ui.out(), "{}", line(edit))?,
            }
        }
        Ok(())
    })
}

/// A line for each edit that failed.
pub fn failures(outcomes: &[Outcome]) -> Vec<String> {
    let failed = outcomes
        .iter()
        .filter_map(|o| Some(format!("{}: {}", o.edit.thing, o.error.as_ref()?.text())));
    failed.collect()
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
