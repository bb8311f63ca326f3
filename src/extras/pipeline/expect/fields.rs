//! Finds the filter whose field is mistyped or misplaced. It matches no record, so `--none` would always hold.

use std::collections::{BTreeMap, BTreeSet};

use kt_common::harm::{Harm, HarmId};
use kt_common::spelling::near_miss_of;
use kt_records::jq::NamedFields;
use kt_records::path::{Part, Path, Step};
use kt_records::{Filter, Received};
use serde_json::Value;

/// The keys of a JSON object can be data, of which there is no end.
const MAX_NAMES: usize = 10_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Field,
    Header,
}

/// A name in a filter that no record has had so far.
#[derive(Debug)]
struct Unseen {
    filter: String,
    kind: Kind,
    name: String,
}

#[derive(Debug, Default)]
pub(super) struct FieldNames {
    unseen: Vec<Unseen>,
    /// The paths that no record has had so far, each with its filter.
    unseen_paths: Vec<(String, Path)>,
    /// The names that the records have, at any depth, each with the first path at which it was found.
    fields: BTreeMap<String, String>,
    headers: BTreeSet<String>,
}

impl FieldNames {
    pub fn of(filters: &[Filter]) -> Self {
        let mut all = Self::default();

        for filter in filters {
            for path in paths_in(filter) {
                all.unseen_paths.push((filter.text().to_owned(), path));
            }

            let (kind, names) = names_in(filter);
            all.unseen.extend(names.into_iter().map(|name| Unseen {
                filter: filter.text().to_owned(),
                kind,
                name,
            }));
        }
        all
    }

    pub fn observe(&mut self, record: &Received<'_>) {
        if self.unseen.is_empty() && self.unseen_paths.is_empty() {
            return;
        }

        for &(name, _) in record.headers.iter() {
            self.mark_seen(Kind::Header, name);
            if self.headers.len() < MAX_NAMES {
                self.headers.insert(name.to_owned());
            }
        }

        for (part, bytes) in [(Part::Key, record.key), (Part::Value, record.value)] {
            let Some(json) = bytes.and_then(|bytes| serde_json::from_slice(bytes).ok()) else {
                continue;
            };

            self.unseen_paths
                .retain(|(_, path)| path.part != part || !path.is_in(&json));
            self.add_fields(&json, &mut part.name().to_owned());
        }
    }

    /// `path` leads to `json`.
    fn add_fields(&mut self, json: &Value, path: &mut String) {
        let length = path.len();

        match json {
            Value::Object(fields) => {
                for (name, value) in fields {
                    path.push('.');
                    if name.contains(['.', '[', ']', '"']) {
                        path.push_str(&Value::from(name.as_str()).to_string());
                    } else {
                        path.push_str(name);
                    }

                    self.mark_seen(Kind::Field, name);
                    if self.fields.len() < MAX_NAMES && !self.fields.contains_key(name) {
                        self.fields.insert(name.clone(), path.clone());
                    }
                    self.add_fields(value, path);
                    path.truncate(length);
                }
            }
            Value::Array(items) => {
                path.push_str("[]");
                items.iter().for_each(|item| self.add_fields(item, path));
                path.truncate(length);
            }
            _ => {}
        }
    }

    fn mark_seen(&mut self, kind: Kind, name: &str) {
        self.unseen.retain(|unseen| unseen.kind != kind || unseen.name != name);
    }

    pub fn mistake(&self) -> Option<Harm> {
        self.misspelled().or_else(|| self.misplaced())
    }

    /// Finds a path whose names the records all have, but in another place.
    fn misplaced(&self) -> Option<Harm> {
        self.unseen_paths.iter().find_map(|(filter, path)| {
            let names = names_of(path);
            if !names.iter().all(|name| self.fields.contains_key(name)) {
                return None;
            }
            let name = names.last()?;

            Some(Harm::new(
                HarmId::UNMATCHED_GUARD,
                format!("no record has the field {name} in that place, so the filter '{filter}' checks nothing"),
                format!("did you mean {}?", kt_formats::printable::line(&self.fields[name])),
            ))
        })
    }

    /// A name that resembles none of the records' is no harm: `--none` often looks for a field that only bad records have.
    fn misspelled(&self) -> Option<Harm> {
        self.unseen.iter().find_map(|Unseen { filter, kind, name }| {
            let (noun, meant) = match kind {
                Kind::Field => ("field", near_miss_of(name, self.fields.keys().map(String::as_str))?),
                Kind::Header => ("header", near_miss_of(name, self.headers.iter().map(String::as_str))?),
            };

            Some(Harm::new(
                HarmId::UNMATCHED_GUARD,
                format!("no record has the {noun} {name}, so the filter '{filter}' checks nothing"),
                format!("did you mean {}?", kt_formats::printable::line(meant)),
            ))
        })
    }
}

fn names_in(filter: &Filter) -> (Kind, Vec<String>) {
    let (field, _) = filter.field_and_condition();

    if let Some(header) = field.strip_prefix("header.") {
        return (Kind::Header, vec![header.to_owned()]);
    }
    if filter.has_code() {
        // A plain condition may have a path in jq's language, after `key` or `value`.
        let code = match field.strip_prefix("value").or(field.strip_prefix("key")) {
            Some(path) => format!(".{}", path.trim_start_matches('.')),
            None => filter.text().to_owned(),
        };
        return (Kind::Field, NamedFields::of(&code).all);
    }

    let names = field.parse().map(|path| names_of(&path));
    (Kind::Field, names.unwrap_or_default())
}

fn names_of(path: &Path) -> Vec<String> {
    let names = path.steps.iter().filter_map(|step| match step {
        Step::Field(name) => Some(name.clone()),
        Step::Each | Step::Index(_) => None,
    });
    names.collect()
}

/// The paths that a filter follows from the top of a key or a value.
fn paths_in(filter: &Filter) -> Vec<Path> {
    if !filter.has_code() {
        let (field, _) = filter.field_and_condition();
        return Vec::from_iter(field.parse().ok());
    }

    // After a pipe, or in a function's argument, a path may start anywhere.
    let code = filter.text();
    let start = code.split(['|', '(', '\\']).next().unwrap_or_default();

    // A quote right after a path, as in `."a.b".c`, would make its end look like another path.
    if start.contains(".\"") || start.contains("[\"") {
        return Vec::new();
    }
    let outside_strings = start.split('"').step_by(2);

    let is_in_path = |c: char| c.is_alphanumeric() || "_.[]".contains(c);
    let words = outside_strings.flat_map(|part| part.split(move |c| !is_in_path(c)));
    words
        .filter(|word| word.starts_with('.'))
        .filter_map(|word| word.parse().ok())
        .collect()
}
