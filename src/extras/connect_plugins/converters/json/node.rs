//! JSON as `JsonConverter` has Jackson read it: any of its encodings, leading zeros, and anything after the value.

use std::borrow::Cow;
use std::cell::Cell;

use indexmap::IndexMap;
use kt_java::jackson;
use kt_java::json::{self, Builder, Fault, Rules};

use crate::converters::charset::Charset;
use crate::{Decimal, Error, Result, class};

const RULES: Rules = Rules {
    allows_comments: false,
    is_exact: false,
    max_depth: 1000,
    max_values: jackson::MAX_VALUES,
};

#[derive(Debug, Clone)]
pub(crate) enum Node {
    /// The text was blank.
    Missing,
    Null,
    Boolean(bool),
    Integer(i64),
    /// A fraction or a larger integer, as it was written.
    Number(String),
    String(String),
    Array(Vec<Node>),
    /// No key is repeated.
    Object(Vec<(String, Node)>),
}

#[derive(Default)]
struct Tree {
    has_huge_exponent: Cell<bool>,
}

impl Builder for Tree {
    type Value = Node;

    fn null(&self) -> Node {
        Node::Null
    }

    fn boolean(&self, value: bool) -> Node {
        Node::Boolean(value)
    }

    fn number(&self, text: &str) -> Node {
        text.parse().map(Node::Integer).unwrap_or_else(|_| {
            if text.contains(['e', 'E']) && Decimal::parse(text).is_none() {
                self.has_huge_exponent.set(true);
            }
            Node::Number(text.to_owned())
        })
    }

    fn string(&self, text: String) -> Node {
        Node::String(text)
    }

    fn array(&self, items: Vec<Node>) -> Node {
        Node::Array(items)
    }

    fn object(&self, entries: Vec<(String, Node)>) -> Node {
        match json::repeated_key(&entries) {
            Some(_) => Node::Object(IndexMap::<_, _>::from_iter(entries).into_iter().collect()),
            None => Node::Object(entries),
        }
    }
}

impl Node {
    /// # Errors
    /// A `SerializationException`.
    pub(crate) fn parse(bytes: &[u8]) -> Result<Self> {
        let (mut text, is_whole) = text_of(bytes);
        let tree = Tree::default();
        let mut parsed = json::parse_first(&text, RULES, &tree);
        if parsed.as_ref().is_err_and(|error| error.fault == Fault::LeadingZero) {
            text = without_leading_zeros(&text).into();
            parsed = json::parse_first(&text, RULES, &tree);
        }
        let cause = match parsed {
            Ok(_) if tree.has_huge_exponent.get() => Error::new(class::NUMBER_FORMAT, "An exponent is too large"),
            Ok((node @ (Self::String(_) | Self::Array(_) | Self::Object(_)), _)) => return Ok(node),
            Ok((node, end)) if end == text.len() && is_whole => return Ok(node),
            Err(_) if text.is_empty() && is_whole => return Ok(Self::Missing),
            // The slower parser knows what may follow a number or a word, and Jackson's messages.
            parsed => match jackson::parse(&text) {
                Err(error) if is_whole => Error::new(error.class, error.message),
                Ok(_) if is_whole || parsed.as_ref().is_ok_and(|(_, end)| *end < text.len()) => {
                    return Ok(parsed.map_or(Self::Missing, |(node, _)| node));
                }
                _ => Error::new("com.fasterxml.jackson.core.JsonParseException", "Invalid UTF-8"),
            },
        };
        Err(Error::new(class::SERIALIZATION, cause.to_string()).caused_by(cause))
    }

    /// The value at the start of a text, if it is standard JSON, and the rest.
    pub(super) fn parse_start(text: &str) -> Option<(Self, &str)> {
        let tree = Tree::default();
        let (node, end) = json::parse_first(
            text,
            Rules {
                max_depth: RULES.max_depth - 1,
                ..RULES
            },
            &tree,
        )
        .ok()?;
        (!tree.has_huge_exponent.get()).then(|| (node, &text[end..]))
    }

    /// Takes the value of a key out of an object, and leaves null.
    pub(crate) fn take(&mut self, key: &str) -> Option<Self> {
        let Self::Object(entries) = self else { return None };
        entries
            .iter_mut()
            .find(|entry| entry.0 == key)
            .map(|entry| std::mem::replace(&mut entry.1, Self::Null))
    }

    pub(crate) fn take_text(&mut self, key: &str) -> Option<String> {
        match self.take(key)? {
            Self::String(text) => Some(text),
            _ => None,
        }
    }

    pub(crate) fn is_integer(&self) -> bool {
        matches!(self, Self::Integer(_)) || matches!(self, Self::Number(text) if !text.contains(['.', 'e', 'E']))
    }

    /// The lowest 64 bits of a number's whole part; 0 for anything else.
    pub(crate) fn long(&self) -> i64 {
        match self {
            Self::Integer(number) => *number,
            Self::Number(text) => Decimal::parse(text).map_or(0, |number| number.to_i64()),
            _ => 0,
        }
    }

    /// JSON without blanks.
    #[cfg(feature = "schemas")]
    pub(crate) fn text(&self) -> String {
        use super::write::{comma, key, string};
        fn push(out: &mut String, node: &Node) {
            match node {
                Node::Missing | Node::Null => out.push_str("null"),
                Node::Boolean(flag) => out.push_str(&flag.to_string()),
                Node::Integer(number) => out.push_str(&number.to_string()),
                Node::Number(text) => out.push_str(text),
                Node::String(text) => string(out, text),
                Node::Array(items) => {
                    out.push('[');
                    items.iter().for_each(|item| push(comma(out), item));
                    out.push(']');
                }
                Node::Object(entries) => {
                    out.push('{');
                    entries.iter().for_each(|(name, value)| push(key(out, name), value));
                    out.push('}');
                }
            }
        }
        let mut out = String::new();
        push(&mut out, self);
        out
    }

    /// Jackson's name for the type.
    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Self::Missing => "MISSING",
            Self::Null => "NULL",
            Self::Boolean(_) => "BOOLEAN",
            Self::Integer(_) | Self::Number(_) => "NUMBER",
            Self::String(_) => "STRING",
            Self::Array(_) => "ARRAY",
            Self::Object(_) => "OBJECT",
        }
    }
}

/// The text, in the encoding that its first bytes suggest, as far as it is valid, and whether that is all.
fn text_of(bytes: &[u8]) -> (Cow<'_, str>, bool) {
    let (size, is_big_endian) = match bytes {
        [0, 0, 0xfe, 0xff, ..] | [0, 0, 0, _, ..] => (4, true),
        [0xff, 0xfe, 0, 0, ..] | [_, 0, 0, 0, ..] => (4, false),
        [0xfe, 0xff, _, _, ..] | [0, _, ..] => (2, true),
        [0xff, 0xfe, _, _, ..] | [_, 0, ..] => (2, false),
        _ => {
            let bytes = bytes
                .strip_prefix(b"\xef\xbb\xbf")
                .filter(|rest| !rest.is_empty())
                .unwrap_or(bytes);
            return match std::str::from_utf8(bytes) {
                Ok(text) => (text.into(), true),
                Err(error) => (String::from_utf8_lossy(&bytes[..error.valid_up_to()]), false),
            };
        }
    };
    let text = Charset::Wide {
        size,
        is_big_endian: Some(is_big_endian),
    }
    .decode(bytes);
    (text.strip_prefix('\u{feff}').unwrap_or(&text).to_owned().into(), true)
}

fn without_leading_zeros(text: &str) -> String {
    let (mut out, mut is_quoted, mut is_escaped) = (String::new(), false, false);
    for c in text.chars() {
        let before_zero = out.strip_suffix('0').filter(|_| !is_quoted && c.is_ascii_digit());
        if before_zero.is_some_and(|before| !before.ends_with(|c: char| c.is_ascii_digit() || c == '.')) {
            out.pop();
        }
        is_quoted ^= c == '"' && !is_escaped;
        is_escaped = !is_escaped && c == '\\';
        out.push(c);
    }
    out
}
