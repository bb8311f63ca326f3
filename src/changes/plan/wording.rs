//! Formats edits for people: the lines that dry runs, `kt apply` and `kt log` print.

use kt_client::wording::brief;
use kt_common::words::count;
use kt_formats::printable;
use serde_json::Value;

use super::{Edit, Resource, State};
use crate::topics::changes::Definition;

/// Returns the verb and the sign of an edit: `create` and `+`, `delete` and `-`, or `change` and `~`.
pub fn action(edit: &Edit) -> (&'static str, char) {
    match (&edit.before, &edit.after) {
        (State::Absent, _) => ("create", '+'),
        (_, State::Absent) => ("delete", '-'),
        _ => ("change", '~'),
    }
}

/// Formats a state. Returns `None` if there is no value to show, as for an ACL, which only exists or does not.
pub fn shown(resource: &Resource, state: &State) -> Option<String> {
    if let (Resource::Topic { .. }, Some(topic)) = (resource, Definition::in_state(state)) {
        return describe_topic(&topic);
    }

    match state {
        State::Absent | State::Is(Value::Bool(true)) => None,
        _ => Some(state.to_string()),
    }
}

/// Formats a definition as `3 partitions, 2 replicas, retention.ms=5`. What is left to the broker is omitted.
fn describe_topic(topic: &Definition) -> Option<String> {
    let partitions = topic.partition_count();

    // A definition without a replication factor may list the replicas of each partition instead.
    let replicas = match topic.replication_factor.map(usize::try_from) {
        Some(Ok(factor)) => factor,
        _ => topic.replicas.first().map_or(0, Vec::len),
    };

    let mut parts = Vec::new();
    if partitions > 0 {
        parts.push(count(partitions, "partition"));
    }
    if replicas > 0 {
        parts.push(count(replicas, "replica"));
    }
    parts.extend(topic.configs.iter().map(|(key, value)| format!("{key}={value}")));

    (!parts.is_empty()).then(|| parts.join(", "))
}

/// Formats an edit as one line, such as `~ config retention.ms of topic orders: 5 -> 7`.
pub fn line(edit: &Edit) -> String {
    let resource = &edit.thing;
    let (_, sign) = action(edit);

    // An earlier state that could not be read is left out, so the line shows only the new one.
    let before = match &edit.before {
        State::Unknown => None,
        state => shown(resource, state),
    };

    let text = match (before, shown(resource, &edit.after)) {
        (Some(before), Some(after)) => format!("{sign} {resource}: {before} -> {after}"),
        (Some(only), None) | (None, Some(only)) => format!("{sign} {resource}: {only}"),
        (None, None) => format!("{sign} {resource}"),
    };
    printable::line(&text).into_owned()
}

/// What the edits [destroy](Edit::destroys). The deleted records of all partitions are one item.
pub fn destroyed<'a>(edits: impl IntoIterator<Item = &'a Edit>) -> Vec<String> {
    let mut partitions = Vec::new();
    let mut items = Vec::new();

    for edit in edits {
        match (&edit.thing, edit.destroys()) {
            (Resource::Records { partition: Some(_), .. }, Some(_)) => partitions.push(edit.thing.owner()),
            (_, item) => items.extend(item),
        }
    }

    if !partitions.is_empty() {
        items.push(format!("the deleted records of {}", brief(&partitions)));
    }
    items
}
