//! Edits in words.

use kt_formats::printable;
use serde_json::Value;

use super::topics::Definition;
use super::{Edit, Resource, State};
use crate::words::count;

/// `create` and `+`, and so on.
pub fn action(edit: &Edit) -> (&'static str, char) {
    match (&edit.before, &edit.after) {
        (State::Absent, _) => ("create", '+'),
        (_, State::Absent) => ("delete", '-'),
        _ => ("change", '~'),
    }
}

/// `None` for a thing that is just there or not.
pub fn shown(thing: &Resource, state: &State) -> Option<String> {
    if let (Resource::Topic { .. }, Some(topic)) = (thing, Definition::in_state(state)) {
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
