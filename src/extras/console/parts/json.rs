//! JSON in colour: on one line, or as a tree that folds. Numbers keep their digits, and a name may occur twice.

use std::collections::BTreeSet;
use std::fmt;

use kt_common::words::count;
use kt_formats::printable;
use kt_records::members::Members;
use maud::{Html, html};
use serde_json::value::RawValue;

/// What is deeper does not count as JSON.
const MAX_DEPTH: usize = 64;
/// A list or an object with more entries starts folded, unless it is the whole.
const MAX_OPEN: usize = 20;
const MAX_PATHS: usize = 200;
/// A longer value is not offered as a filter.
const MAX_FILTER_BYTES: usize = 500;

#[derive(Debug)]
pub enum Node<'a> {
    /// As it was written.
    Scalar(&'a str),
    List(Vec<Node<'a>>),
    Object(Vec<(String, Node<'a>)>),
}

fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// As filters write it.
fn path_to(outer: &str, name: &str) -> String {
    let is_plain = name.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    if is_plain {
        format!("{outer}.{name}")
    } else {
        format!("{outer}.{}", quoted(name))
    }
}

/// Escapes that JSON does not need are resolved.
fn scalar(json: &str, limit: usize) -> Html {
    let (class, text) = match serde_json::from_str::<String>(json) {
        Ok(text) => ("j-text", quoted(&text)),
        Err(_) => (
            if json.starts_with(['t', 'f', 'n']) {
                "j-word"
            } else {
                "j-number"
            },
            json.to_owned(),
        ),
    };
    html! { span class=(class) { (printable::line(&String::from_iter(text.chars().take(limit)))) } }
}

impl<'a> Node<'a> {
    /// `None` unless it is a list or an object.
    pub fn of_container(bytes: &'a [u8]) -> Option<Self> {
        let bytes = bytes
            .strip_prefix("\u{feff}".as_bytes())
            .unwrap_or(bytes)
            .trim_ascii_start();
        matches!(bytes, [b'{' | b'[', ..]).then(|| Self::of(serde_json::from_slice(bytes).ok()?, 0))?
    }

    fn of(raw: &'a RawValue, depth: usize) -> Option<Self> {
        let (json, inner) = (raw.get(), |raw| Self::of(raw, depth + 1));
        match json.as_bytes().first().filter(|_| depth <= MAX_DEPTH)? {
            b'[' => serde_json::from_str::<Vec<&RawValue>>(json)
                .ok()?
                .into_iter()
                .map(inner)
                .collect::<Option<_>>()
                .map(Self::List),
            b'{' => serde_json::from_str::<Members<'_>>(json)
                .ok()?
                .0
                .into_iter()
                .map(|(name, raw)| Some((name, inner(raw)?)))
                .collect::<Option<_>>()
                .map(Self::Object),
            _ => Some(Self::Scalar(json)),
        }
    }

    /// The items of a list have no names.
    fn entries(&self) -> Vec<(Option<&str>, &Self)> {
        match self {
            Self::Scalar(_) => Vec::new(),
            Self::List(items) => items.iter().map(|item| (None, item)).collect(),
            Self::Object(members) => members
                .iter()
                .map(|(name, member)| (Some(name.as_str()), member))
                .collect(),
        }
    }

    fn brackets(&self) -> [&'static str; 2] {
        if matches!(self, Self::List(_)) {
            ["[", "]"]
        } else {
            ["{", "}"]
        }
    }

    /// Adds the paths of its single values.
    pub fn paths(&self, path: &str, all: &mut BTreeSet<String>) {
        if matches!(self, Self::Scalar(_)) && all.len() < MAX_PATHS && path.len() < MAX_FILTER_BYTES {
            all.insert(path.to_owned());
        }
        for (name, inner) in self.entries() {
            inner.paths(
                &name.map_or_else(|| format!("{path}[]"), |name| path_to(path, name)),
                all,
            );
        }
    }

    /// It breaks off once there is no `room` for more characters.
    pub fn line(&self, room: &mut usize) -> Html {
        let mut take = |text: &str| std::mem::replace(room, room.saturating_sub(text.len() + 1));
        if let Self::Scalar(json) = self {
            return scalar(json, take(json));
        }
        let ([open, close], mut parts) = (self.brackets(), Vec::new());
        for (name, inner) in self.entries() {
            *room = room.saturating_sub(name.map_or(1, str::len));
            if *room == 0 {
                break;
            }
            parts.push(html! {
                @if !parts.is_empty() { "," }
                @if let Some(name) = name { span.j-name { (printable::line(&quoted(name))) } ":" }
                (inner.line(room))
            });
        }
        html! { (open) @for part in parts { (part) } @if *room > 0 { (close) } }
    }

    /// Each single value is a button that knows its path.
    pub fn tree(&self, path: &str, name: Option<&str>) -> Html {
        let (entries, [open, close]) = (self.entries(), self.brackets());
        let label = html! { @if let Some(name) = name { span.j-name { (printable::line(&quoted(name))) } ": " } };
        let is_open = entries.len() <= MAX_OPEN || !path.contains(['.', '[']);
        html! {
            @if let Self::Scalar(json) = self {
                div { (field(path, Some(json), html! { (label) (scalar(json, usize::MAX)) })) }
            } @else if entries.is_empty() {
                div { (label) (open) (close) }
            } @else {
                details open[is_open] {
                    summary { (label) (open) span.folded { " " (count(entries.len(), if open == "[" { "item" } else { "field" })) " " (close) } }
                    div.inner { @for (name, inner) in entries { (inner.tree(&name.map_or_else(|| format!("{path}[]"), |name| path_to(path, name)), name)) } }
                    (close)
                }
            }
        }
    }
}

/// A button that makes a column of a field, or a filter of its value, which is JSON.
pub fn field(path: &str, json: Option<&str>, text: Html) -> Html {
    html! { button.leaf type="button" aria-expanded="false" data-path=(path) data-json=[json.filter(|json| json.len() <= MAX_FILTER_BYTES)] { (text) } }
}

impl fmt::Display for Node<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Self::Scalar(json) = self {
            return f.write_str(json);
        }
        let [open, close] = self.brackets();
        f.write_str(open)?;
        for (index, (name, inner)) in self.entries().into_iter().enumerate() {
            write!(
                f,
                "{}{}{inner}",
                if index > 0 { "," } else { "" },
                name.map(|name| quoted(name) + ":").unwrap_or_default()
            )?;
        }
        f.write_str(close)
    }
}
