//! Hides fields before any filter, page or query sees a record. In doubt, it hides more.

use std::str::FromStr;

use kt_records::path::{Part, Path, Step};
use kt_records::{Decoder, Received};

use super::file::Line;
use super::quotes::is_error_name;
use super::rights::{Pattern, Rights};
use crate::parts::json::Node;

pub const HIDDEN: &str = "[masked]";
const HIDDEN_JSON: &str = "\"[masked]\"";
/// These always separate the steps of a flattened name, such as `cards[0].number`.
const SEPARATORS: [char; 4] = ['.', '/', '[', ']'];
/// These also occur within ordinary names, so they count only where they join several steps of a mask.
const JOINERS: [&str; 3] = ["_", "-", ":"];

/// One entry of a role's `mask`.
#[derive(Debug)]
pub struct Mask {
    pub topics: Pattern,
    pub field: Field,
    pub line: Line,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Field {
    /// The names that lead to it, in lower case. Without any, the whole.
    In(Part, Vec<String>),
    Header(Pattern),
}

impl FromStr for Field {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let names = |step| match step {
            Step::Field(name) => name
                .split(SEPARATORS)
                .filter(|name| !name.is_empty())
                .map(str::to_lowercase)
                .collect(),
            _ => Vec::new(),
        };
        Ok(match (text, text.strip_prefix("header."), text.parse::<Path>()) {
            ("key", ..) => Self::In(Part::Key, Vec::new()),
            ("value", ..) => Self::In(Part::Value, Vec::new()),
            (_, Some(name), _) => Self::Header(Pattern::new(&name.to_lowercase())),
            (_, _, Ok(path)) if text.contains('"') || !text.replace("[*]", "").contains(['*', ',', ' ']) => {
                Self::In(path.part, path.steps.into_iter().flat_map(names).collect())
            }
            _ => return Err("write one field, such as value.email, value.items[].card, key or header.NAME"),
        })
    }
}

impl std::fmt::Display for Field {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Header(name) => write!(f, "header.{}", name.as_str()),
            Self::In(part, names) => {
                f.write_str(if *part == Part::Key { "key" } else { "value" })?;
                names.iter().try_for_each(|name| write!(f, ".{name}"))
            }
        }
    }
}

impl Field {
    pub fn is_header(&self, name: &str) -> bool {
        matches!(self, Self::Header(pattern) if pattern.matches(&name.to_lowercase()))
    }

    pub fn path_in(&self, part: Part) -> Option<&[String]> {
        match self {
            Self::In(own, names) if *own == part => Some(names),
            _ => None,
        }
    }
}

/// Comes after the decoders of schemas.
#[derive(Debug)]
pub struct Masks(pub Rights);

impl Decoder for Masks {
    fn decode(&self, record: &Received<'_>, then: &mut dyn FnMut(&Received<'_>)) -> Result<(), String> {
        let fields = self.0.masks(record.topic);
        if fields.is_empty() {
            then(record);
            return Ok(());
        }
        let hide = |part, bytes: Option<&[u8]>| {
            let paths = Vec::from_iter(fields.iter().filter_map(|field| field.path_in(part)));
            bytes.filter(|_| !paths.is_empty()).map(|bytes| masked(bytes, &paths))
        };
        let (key, value, mut shown) = (
            hide(Part::Key, record.key),
            hide(Part::Value, record.value),
            record.clone(),
        );
        shown.key = key.as_deref().map(str::as_bytes).or(record.key);
        shown.value = value.as_deref().map(str::as_bytes).or(record.value);
        for (name, value) in &mut shown.headers {
            if is_error_name(name) || fields.iter().any(|field| field.is_header(name)) {
                *value = Some(HIDDEN.as_bytes());
            }
        }
        then(&shown);
        Ok(())
    }
}

/// What is no JSON object or list may hold the field in any form, so all of it is hidden.
fn masked(bytes: &[u8], paths: &[&[String]]) -> String {
    match Node::of_container(bytes).filter(|_| paths.iter().all(|names| !names.is_empty())) {
        Some(mut json) => {
            for names in paths {
                hide(&mut json, names);
            }
            hide_error_texts(&mut json, false);
            json.to_string()
        }
        None => HIDDEN.to_owned(),
    }
}

/// Masks the strings in and below members such as `errorMessage`, because they can quote a masked field.
fn hide_error_texts(json: &mut Node<'_>, is_in_error: bool) {
    match json {
        Node::Object(members) => {
            for (name, member) in members {
                hide_error_texts(member, is_in_error || is_error_name(name));
            }
        }
        Node::List(items) => {
            for item in items {
                hide_error_texts(item, is_in_error);
            }
        }
        Node::Scalar(text) if is_in_error && text.starts_with('"') => *text = HIDDEN_JSON,
        Node::Scalar(_) => {}
    }
}

/// Returns the steps of `path` that remain below the member `name`. A flattened name takes several steps at once.
pub fn steps_below<'a>(mut path: &'a [String], name: &str) -> &'a [String] {
    for written in name.split(SEPARATORS) {
        let Some(first) = path.first() else { break };
        let segment = written.to_lowercase();

        if segment == *first {
            path = &path[1..];
        } else if segment.contains(first) {
            let has = |steps| joins(&segment, steps) || joins_in_camel_case(written, steps);
            let taken = (2..=path.len()).rfind(|count| has(&path[..*count]));
            path = &path[taken.unwrap_or(0)..];
        }
    }
    path
}

/// Whether a name such as `payer_card_0_number` has all of `steps`, in order.
fn joins(name: &str, steps: &[String]) -> bool {
    JOINERS.iter().any(|joiner| {
        let mut words = name.split(joiner);
        let mut wanted = steps.iter().flat_map(|step| step.split(joiner));

        wanted.all(|step| words.any(|word| word == step))
    })
}

/// Whether a name such as `payerCardNumber` has all of `steps` in a row, and not as parts of longer words.
fn joins_in_camel_case(name: &str, steps: &[String]) -> bool {
    let wanted = steps.concat();
    let is_boundary =
        |at: usize| !name[..at].ends_with(char::is_alphabetic) || !name[at..].starts_with(char::is_lowercase);

    name.char_indices().any(|(start, _)| {
        let end = start + wanted.len();
        name.get(start..end)
            .is_some_and(|words| is_boundary(start) && is_boundary(end) && words.to_lowercase() == wanted)
    })
}

/// Masks the field at a path, and returns whether it occurs.
///
/// A path also leads through what it does not name: lists, the envelopes of Connect and Debezium, Avro's unions.
pub fn hide(json: &mut Node<'_>, names: &[String]) -> bool {
    let has_json = |text: &str| {
        text.contains('{')
            && names
                .last()
                .is_some_and(|name| text.to_lowercase().contains(name) || text.contains("\\u"))
    };

    let mut is_found = false;
    match (&mut *json, names) {
        (Node::Object(members), [_, ..]) => {
            for (name, member) in members {
                is_found |= hide(member, steps_below(names, name));
            }
        }
        (Node::List(items), [_, ..]) => {
            for item in items {
                is_found |= hide(item, names);
            }
        }
        (Node::Scalar(text), [_, ..]) if !has_json(text) => {}
        _ => {
            *json = Node::Scalar(HIDDEN_JSON);
            is_found = true;
        }
    }
    is_found
}

#[test]
fn a_field_does_not_slip_through() {
    let names = ["user".to_owned(), "email".to_owned()];
    assert_eq!(
        masked(br#"{"user":{"email":1,"n":1.10},"email":2}"#, &[&names]),
        r#"{"user":{"email":"[masked]","n":1.10},"email":2}"#
    );
    for record in [
        r#"{"payload":{"User":[{"shop.User":{"\u0065mail":"secret"}}]}}"#,
        r#"{"user":{"email":"a","email":"secret"}}"#,
        r#"{"user":"{\"email\":\"secret\"}"}"#,
        r#"{"user":{"email":"secret""#,
        r#""secret""#,
        "1,secret",
        r#"{"userEmail":"secret","oldUserEmail2":"secret","USEREMAIL":"secret"}"#,
        r#"{"errorMessage":"bad secret","stacktrace":["at secret"],"error":{"message":"secret"}}"#,
    ] {
        assert!(!masked(record.as_bytes(), &[&names]).contains("secret"), "{record}");
    }
}

#[test]
fn similar_names_and_error_metadata_stay_visible() {
    let names = ["card".to_owned(), "number".to_owned()];
    let record = r#"{"discardNumber":1,"cardType":"a","errorCode":"E1","errors":2,"error":null}"#;

    assert_eq!(masked(record.as_bytes(), &[&names]), record);
}
