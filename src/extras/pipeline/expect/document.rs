//! A record as it is compared: the object of `-o jsonl`, with JSON in keys and values parsed, and headers by name.

use std::str::FromStr;

use indexmap::IndexMap;
use kt_records::path::{Part, Path, Step};
use kt_records::{Received, Record, json};

use super::tree::Tree;
use crate::excerpt;

/// The fields that stay the same from run to run.
pub const CONTENT: [&str; 5] = ["key", "key_base64", "value", "value_base64", "headers"];
pub const CIRCUMSTANCES: [&str; 7] = [
    "topic",
    "partition",
    "offset",
    "timestamp",
    "timestamp_type",
    "key_schema_id",
    "value_schema_id",
];

pub fn of(raw: &Record<'_>, decoded: &Received<'_>) -> Tree {
    let mut line = Vec::new();
    json::write(raw, decoded, &mut line);
    let line = String::from_utf8_lossy(&line);
    match Tree::parse(&line) {
        Some(Tree::Object(fields)) => normalized(fields),
        _ => Tree::Text(line.into_owned()),
    }
}

pub fn normalized(mut fields: IndexMap<String, Tree>) -> Tree {
    for (name, field) in &mut fields {
        match name.as_str() {
            "key" | "value" => normalize_part(field),
            "headers" => normalize_headers(field),
            _ => {}
        }
    }
    Tree::Object(fields)
}

/// Bytes do not tell whether 17 is a number, so a single value is text.
fn normalize_part(part: &mut Tree) {
    match part {
        Tree::Word(word) if word != "null" => *part = Tree::Text(word.clone()),
        Tree::Text(text) if text.trim_start().starts_with(['{', '[']) => {
            if let Some(parsed) = Tree::parse(text) {
                *part = parsed;
            }
        }
        _ => {}
    }
}

/// Of several headers with one name, the last counts.
fn normalize_headers(headers: &mut Tree) {
    let entry = |header: &Tree| {
        let Tree::Text(name) = header.get("key").or(header.get("key_base64"))? else {
            return None;
        };
        let binary = || {
            Some(Tree::Object(
                [("base64".to_owned(), header.get("value_base64")?.clone())].into(),
            ))
        };
        Some((name.clone(), header.get("value").cloned().or_else(binary)?))
    };
    if let Tree::List(all) = headers
        && let Some(by_name) = all.iter().map(entry).collect()
    {
        *headers = Tree::Object(by_name);
    }
    if let Tree::Object(by_name) = headers {
        by_name.values_mut().for_each(normalize_part);
    }
}

/// Only the key, the value and the headers, if there are any.
pub fn content(document: &Tree, with_topic: bool) -> Tree {
    let mut content = document.clone();
    if let Tree::Object(fields) = &mut content {
        fields.retain(|name, field| match (name.as_str(), field) {
            ("headers", Tree::Object(headers)) => !headers.is_empty(),
            ("topic", _) => with_topic,
            (name, _) => CONTENT.contains(&name),
        });
    }
    content
}

pub fn shown(document: &Tree) -> Option<String> {
    Some(excerpt(&content(document, false).to_string(), 600))
}

/// A field that is not compared.
#[derive(Clone, Debug)]
pub struct Ignored(Vec<Step>);

impl FromStr for Ignored {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let field = |name: &str| Step::Field(name.to_owned());
        if CONTENT.contains(&text) || CIRCUMSTANCES.contains(&text) {
            return Ok(Self(vec![field(text)]));
        }
        if let Some(name) = text.strip_prefix("header.").or(text.strip_prefix("headers.")) {
            return Ok(Self(vec![field("headers"), field(name)]));
        }
        let Path { part, mut steps } = text.parse().map_err(|e| format!("{e}, or header.NAME"))?;
        steps.insert(0, field(if part == Part::Key { "key" } else { "value" }));
        Ok(Self(steps))
    }
}

pub fn without(ignored: &[Ignored], mut document: Tree) -> Tree {
    for Ignored(steps) in ignored {
        document.remove(steps);
        if let [Step::Field(name)] = &steps[..] {
            document.remove(&[Step::Field(format!("{name}_base64"))]);
        }
    }
    document
}
