//! Looks for the field names of a condition in jq. Their paths are not known, so JSON may have them at any depth.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use kt_common::harm::{Harm, HarmId};
use memchr::memmem;
use serde_json::Value;

use crate::jq::NamedFields;

/// Names, each with whether any record has had it.
#[derive(Debug, Default)]
pub struct FieldNames(Vec<(String, AtomicBool)>);

impl FieldNames {
    pub(super) fn new(names: Vec<String>) -> Self {
        Self(names.into_iter().map(|name| (name, AtomicBool::new(false))).collect())
    }

    /// The fields by which an expression selects its records.
    pub fn of_selections(code: &str) -> Self {
        Self::new(NamedFields::of_selections(code))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn unseen(&self) -> impl Iterator<Item = &(String, AtomicBool)> {
        self.0.iter().filter(|(_, is_seen)| !is_seen.load(Relaxed))
    }

    pub fn first_unseen(&self) -> Option<&str> {
        self.unseen().next().map(|(name, _)| name.as_str())
    }

    pub fn look_in(&self, json: &[u8]) {
        if !self.unseen().any(|(name, _)| may_be_in(name, json)) {
            return;
        }
        let Ok(json) = serde_json::from_slice(json) else {
            return;
        };

        for (_, is_seen) in self.unseen().filter(|(name, _)| has_name(&json, name)) {
            is_seen.store(true, Relaxed);
        }
    }

    /// The harm of committing what `--jq` has dropped by a field that was in none of the records so far.
    pub fn unmatched_field(&self) -> Option<Harm> {
        let name = self.first_unseen()?;

        Some(Harm::new(
            HarmId::UNMATCHED_GUARD,
            format!("the select() of --jq may be mistyped: no record has JSON with the field {name}"),
            "correct the name",
        ))
    }
}

/// A fast test without false negatives. Writers of JSON may escape all but the plainest characters.
pub(super) fn may_be_in(name: &str, json: &[u8]) -> bool {
    let is_plain = name
        .bytes()
        .all(|byte| byte.is_ascii_alphanumeric() || b"_-. ".contains(&byte));

    !is_plain || memmem::find(json, name.as_bytes()).is_some()
}

fn has_name(json: &Value, name: &str) -> bool {
    match json {
        Value::Object(fields) => fields.contains_key(name) || fields.values().any(|field| has_name(field, name)),
        Value::Array(items) => items.iter().any(|item| has_name(item, name)),
        // `fromjson` reaches into a string.
        Value::String(text) => serde_json::from_str(text).is_ok_and(|inner| has_name(&inner, name)),
        Value::Null | Value::Bool(_) | Value::Number(_) => false,
    }
}
