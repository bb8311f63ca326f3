//! Finds the filter whose field is mistyped. It matches no record, so `--none` would always hold.

use std::collections::BTreeSet;

use kt_ops::harm::{Harm, HarmId};
use kt_ops::records::path::{Path, Step};
use kt_ops::records::{Filter, Received};
use kt_ops::spelling::near_miss_of;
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
    /// The names that the records have, at any depth.
    fields: BTreeSet<String>,
    headers: BTreeSet<String>,
}

impl FieldNames {
    pub fn of(filters: &[Filter]) -> Self {
        let mut all = Self::default();

        for filter in filters {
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
        if self.unseen.is_empty() {
            return;
        }

        for (name, _) in record.headers.iter() {
            self.add(Kind::Header, name);
        }
        for bytes in [record.key, record.value].into_iter().flatten() {
            if let Ok(json) = serde_json::from_slice(bytes) {
                self.add_fields(&json);
            }
        }
    }

    fn add_fields(&mut self, json: &Value) {
        match json {
            Value::Object(fields) => {
                for (name, value) in fields {
                    self.add(Kind::Field, name);
                    self.add_fields(value);
                }
            }
            Value::Array(items) => items.iter().for_each(|item| self.add_fields(item)),
            _ => {}
        }
    }

    fn add(&mut self, kind: Kind, name: &str) {
        self.unseen.retain(|unseen| unseen.kind != kind || unseen.name != name);

        let seen = match kind {
            Kind::Field => &mut self.fields,
            Kind::Header => &mut self.headers,
        };
        if seen.len() < MAX_NAMES && !seen.contains(name) {
            seen.insert(name.to_owned());
        }
    }

    /// A name that resembles none of the records' is no harm: `--none` often looks for a field that only bad records have.
    pub fn misspelled(&self) -> Option<Harm> {
        self.unseen.iter().find_map(|Unseen { filter, kind, name }| {
            let (noun, seen) = match kind {
                Kind::Field => ("field", &self.fields),
                Kind::Header => ("header", &self.headers),
            };
            let meant = near_miss_of(name, seen.iter().map(String::as_str))?;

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
        return (Kind::Field, names_in_code(filter.text()));
    }

    let steps = field.parse::<Path>().map(|path| path.steps).unwrap_or_default();
    let names = steps.into_iter().filter_map(|step| match step {
        Step::Field(name) => Some(name),
        Step::Each | Step::Index(_) => None,
    });
    (Kind::Field, names.collect())
}

/// The words of jq code that follow a dot, outside of its strings.
fn names_in_code(code: &str) -> Vec<String> {
    let code = code.replace("\\\\", "").replace("\\\"", "");
    let outside_strings = code.split('"').step_by(2);

    outside_strings
        .flat_map(|part| part.split('.').skip(1))
        .filter_map(|after_dot| after_dot.split(|c: char| !c.is_alphanumeric() && c != '_').next())
        .filter(|name| name.starts_with(|c: char| !c.is_numeric()))
        .map(str::to_owned)
        .collect()
}
