//! A fast path that rejects most records without parsing their JSON. It must only reject records for which the full
//! evaluation would say no.
//!
//! The prefilter searches the bytes for the name of the path's last field, at any depth, and tests the value behind
//! each occurrence. For `value.order.id=5`, it tests whatever follows each `"id":`. If none of those values passes, the
//! value at the filter's path does not pass either.
//!
//! A path is *blocked* if it runs into a list or a string where it expects an object, as `value.items.sku` does in
//! `{"items":[{"sku":"a"}]}`. The result is then unknown instead of no, so the prefilter lets such records through.

use memchr::memmem::Finder;

use super::Test;
use super::unknown::Outcome;
use crate::path::Step;

#[derive(Debug)]
pub(super) struct Prefilter {
    /// The name of the last field, in quotes.
    name: Finder<'static>,
    /// The list steps (`[]`, `[0]`) before the first field name of the path.
    first_steps: Vec<Step>,
    /// The fields before the last one.
    parents: Vec<Parent>,
}

/// A field that the path passes through, such as `items[]` in `value.items[].sku`.
#[derive(Debug)]
struct Parent {
    /// The name, in quotes.
    name: Finder<'static>,
    /// The list steps between this name and the next.
    list_steps: Vec<Step>,
}

impl Parent {
    /// Whether any field with this name has a value that may block the path.
    fn may_block(&self, json: &[u8]) -> bool {
        for at in self.name.find_iter(json) {
            let after_name = json[at + self.name.needle().len()..].trim_ascii_start();
            if let Some(value) = after_name.strip_prefix(b":")
                && may_have_wrong_type(value, &self.list_steps)
            {
                return true;
            }
        }
        false
    }
}

/// Whether the JSON may write an ASCII character as an escape sequence, such as `\u0061` for `a`, so that a byte search
/// could miss a name.
fn may_escape_names(json: &[u8]) -> bool {
    memchr::memchr_iter(b'\\', json)
        .any(|at| matches!(json[at + 1..], [b'u', b'0', b'0', b'2'..=b'7', ..] | [b'x', ..]))
}

/// Returns a searcher for the quoted name, or `None` if the name has characters that JSON often escapes.
fn finder_of(name: &str) -> Option<Finder<'static>> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"_-.$@".contains(&byte);
    (!name.is_empty() && name.bytes().all(is_plain)).then(|| Finder::new(&format!("\"{name}\"")).into_owned())
}

/// Whether `json` may have the wrong type for these list steps followed by a field name: a string, a list where an
/// object is expected, or the reverse. Of a list, only the first item is examined.
fn may_have_wrong_type(json: &[u8], steps: &[Step]) -> bool {
    match (json.trim_ascii_start(), steps) {
        // A string has neither fields nor items.
        ([b'"', ..], _) => true,
        // The path expects an object and finds a list, or the reverse.
        ([b'[', ..], []) | ([b'{', ..], [_, ..]) => true,
        ([b'[', items @ ..], [_, rest @ ..]) => may_have_wrong_type(items, rest),
        _ => false,
    }
}

impl Prefilter {
    /// `None` unless the path ends with a name, and all its names can be found by their bytes.
    pub fn new(steps: &[Step]) -> Option<Self> {
        let [earlier @ .., Step::Field(name)] = steps else {
            return None;
        };

        let mut first_steps = Vec::new();
        let mut parents: Vec<Parent> = Vec::new();
        for step in earlier {
            match (step, parents.last_mut()) {
                (Step::Field(parent), _) => parents.push(Parent {
                    name: finder_of(parent)?,
                    list_steps: Vec::new(),
                }),
                (_, Some(parent)) => parent.list_steps.push(step.clone()),
                (_, None) => first_steps.push(step.clone()),
            }
        }

        Some(Self {
            name: finder_of(name)?,
            first_steps,
            parents,
        })
    }

    /// Whether the JSON certainly has no field with the path's last name.
    pub fn is_absent(&self, json: &[u8]) -> bool {
        self.name.find(json).is_none() && !may_escape_names(json)
    }

    /// Whether the path may be blocked at the top level of the JSON, or at one of its parent fields.
    fn may_be_blocked(&self, json: &[u8]) -> bool {
        may_have_wrong_type(json, &self.first_steps) || self.parents.iter().any(|parent| parent.may_block(json))
    }

    /// Whether the record certainly fails `test`. If this returns false, the record has to be parsed.
    pub fn rules_out(&self, json: &[u8], test: &Test) -> bool {
        let mut rest = json;
        while let Some(at) = self.name.find(rest) {
            rest = &rest[at + self.name.needle().len()..];
            match rest.trim_ascii_start() {
                // The name is a string value here, not a key.
                [b',' | b']' | b'}', ..] => {}
                // The name is a key, and its value fails the test.
                [b':', value @ ..] if test_leading_value(value.trim_ascii_start(), test) == Some(Outcome::No) => {}
                // The value passes, or cannot be tested without a parser.
                _ => return false,
            }
        }

        // No occurrence passes. That proves nothing if a missing field passes, or if the byte search is unreliable.
        let missing_field_passes = matches!(test, Test::Equals { or_null: true, .. });
        if missing_field_passes || may_escape_names(json) || self.may_be_blocked(json) {
            return false;
        }

        // The quoted name is also absent from text that only resembles JSON, such as `{status=FAILED}`, whose result
        // must be unknown. So data without the name is rejected only if it is valid JSON.
        let has_found_name = rest.len() < json.len();
        has_found_name || serde_json::from_slice::<serde::de::IgnoredAny>(json).is_ok()
    }
}

/// Tests the value that `json` begins with. Returns `None` if that would need a real parser.
fn test_leading_value(json: &[u8], test: &Test) -> Option<Outcome> {
    if let Some(inside) = json.strip_prefix(b"\"") {
        // A string with an escape needs a real parser, so the closing quote must come before any backslash.
        let end = memchr::memchr2(b'"', b'\\', inside).filter(|end| inside[*end] == b'"')?;
        return Some(test.on_text(&inside[..end]));
    }

    let word = json
        .split(|byte| matches!(byte, b',' | b'}') || byte.is_ascii_whitespace())
        .next()?;
    let is_number = || word.iter().all(|byte| matches!(byte, b'0'..=b'9' | b'-' | b'.'));
    match (word, test) {
        (b"null", _) => Some(test.on_nullable(None)),
        (b"true" | b"false", _) => Some(test.on_text(word)),
        (_, Test::Equals { .. } | Test::Compares { .. }) if is_number() => Some(test.on_number(word)),
        _ => None,
    }
}
