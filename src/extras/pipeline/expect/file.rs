//! Reads a file of expected records: JSON lines, objects over several lines, or one array.

use std::ops::Range;

use kt_formats::text::json;
use serde_json::value::RawValue;

use super::document::{self, CIRCUMSTANCES, CONTENT};
use super::tree::Tree;

/// Lines stay text until they are needed, because a tree takes about thirty times the memory.
#[derive(Debug)]
pub struct Expected {
    text: String,
    pub(super) name: String,
    pub(super) lines: Vec<Line>,
}

#[derive(Debug)]
pub struct Line {
    pub number: usize,
    bytes: Range<usize>,
}

impl Expected {
    /// # Errors
    /// What is wrong, and in which line.
    pub fn parse(name: &str, text: &str) -> Result<Self, String> {
        let explain = |e: serde_json::Error| format!("{name}: {}", json::explain(text, &e));
        let mut values = serde_json::Deserializer::from_str(text)
            .into_iter::<&RawValue>()
            .collect::<Result<Vec<_>, _>>()
            .map_err(explain)?;
        if let [only] = values[..]
            && only.get().starts_with('[')
        {
            values = serde_json::from_str(text).map_err(explain)?;
        }
        let (mut lines, mut number, mut counted) = (Vec::new(), 1, 0);
        for value in values {
            let start = value.get().as_ptr().addr() - text.as_ptr().addr();
            number += text[counted..start].matches('\n').count();
            counted = start;
            json::check(value.get()).map_err(|e| format!("{name}: line {}: {}", number + e.line - 1, e.cause))?;
            record(value.get()).map_err(|why| format!("{name}: line {number}: {why}"))?;
            lines.push(Line {
                number,
                bytes: start..start + value.get().len(),
            });
        }
        if lines.is_empty() {
            return Err(format!(
                "{name} has no records; write it with --update, or expect none with --none"
            ));
        }
        Ok(Self {
            name: name.to_owned(),
            text: text.to_owned(),
            lines,
        })
    }

    pub(super) fn record(&self, line: &Line) -> Tree {
        record(&self.text[line.bytes.clone()]).expect("parse has checked every line")
    }
}

/// What has no key, value or headers is itself the value.
fn record(json: &str) -> Result<Tree, String> {
    let fields = match Tree::parse(json).ok_or("it is not JSON")? {
        Tree::Object(fields) if CONTENT.iter().any(|name| fields.contains_key(*name)) => fields,
        value => [("value".to_owned(), value)].into(),
    };
    match fields
        .keys()
        .find(|name| !CONTENT.contains(&name.as_str()) && !CIRCUMSTANCES.contains(&name.as_str()))
    {
        Some(name) => Err(format!(
            r#"a record has no field "{name}"; put the fields of a value into {{"value": ...}}"#
        )),
        None => Ok(document::normalized(fields)),
    }
}
