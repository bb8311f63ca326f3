//! Hides fields before any filter, page or query sees a record. In doubt, it hides more.

use std::str::FromStr;

use kt_ops::records::path::{Part, Path, Step};
use kt_ops::records::{Decoder, Received};

use super::rights::{Pattern, Rights};
use crate::parts::json::Node;

const HIDDEN: &str = "[masked]";

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Field {
    /// The names that lead to it, in lower case. Without any, the whole.
    In(Part, Vec<String>),
    Header(Pattern),
}

impl FromStr for Field {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let name = |step| {
            if let Step::Field(name) = step {
                Some(name.to_lowercase())
            } else {
                None
            }
        };
        Ok(match (text, text.strip_prefix("header."), text.parse::<Path>()) {
            ("key", ..) => Self::In(Part::Key, Vec::new()),
            ("value", ..) => Self::In(Part::Value, Vec::new()),
            (_, Some(name), _) => Self::Header(Pattern::new(&name.to_lowercase())),
            (_, _, Ok(path)) if text.contains('"') || !text.replace("[*]", "").contains(['*', ',', ' ']) => {
                Self::In(path.part, path.steps.into_iter().filter_map(name).collect())
            }
            _ => return Err("write one field, such as value.email, value.items[].card, key or header.NAME"),
        })
    }
}

impl Field {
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
            if fields
                .iter()
                .any(|field| matches!(field, Field::Header(own) if own.matches(&name.to_lowercase())))
            {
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
            paths.iter().for_each(|names| hide(&mut json, names));
            json.to_string()
        }
        None => HIDDEN.to_owned(),
    }
}

/// A path also leads through what it does not name: lists, the envelopes of Connect and Debezium, Avro's unions.
fn hide(json: &mut Node<'_>, names: &[String]) {
    let has_json = |text: &str| {
        text.contains('{')
            && names
                .last()
                .is_some_and(|name| text.to_lowercase().contains(name) || text.contains("\\u"))
    };
    match (&mut *json, names) {
        (Node::Object(members), [first, rest @ ..]) => members
            .iter_mut()
            .for_each(|(name, member)| hide(member, if name.to_lowercase() == *first { rest } else { names })),
        (Node::List(items), [_, ..]) => items.iter_mut().for_each(|item| hide(item, names)),
        (Node::Scalar(text), [_, ..]) if !has_json(text) => {}
        _ => *json = Node::Scalar("\"[masked]\""),
    }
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
    ] {
        assert!(!masked(record.as_bytes(), &[&names]).contains("secret"), "{record}");
    }
}
