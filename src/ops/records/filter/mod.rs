//! Conditions on a record's key, value or headers, or on fields of a key or value that is JSON.

mod parse;
mod sieve;
#[cfg(test)]
mod tests;

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use fancy_regex::Regex;
use serde_json::value::RawValue;

use self::sieve::Sieve;
use super::Received;
use super::path::Part;
use crate::jq::{Jq, Json};

/// A condition that a record must meet.
#[derive(Debug)]
pub struct Filter {
    text: String,
    condition: Condition,
    was_tried: AtomicBool,
    has_seen_field: AtomicBool,
}

#[derive(Debug)]
struct Condition {
    field: Field,
    /// The field, as it was typed.
    name: String,
    test: Test,
    is_negated: bool,
}

#[derive(Debug)]
enum Field {
    Whole(Part),
    Inside(Part, Fields),
    Header(String),
}

#[derive(Debug)]
enum Test {
    /// Any of these: the text as it was typed, and without the blanks and quotes around it.
    Equals {
        texts: Vec<String>,
        or_null: bool,
    },
    Matches(Regex),
    /// The field is less or greater than the text, or also equal to it. Numbers are compared as numbers.
    Compares {
        side: Ordering,
        or_equal: bool,
        text: String,
    },
    /// The value, as JSON, meets a condition in jq's language. The filter's field is only the first that this names.
    Holds(Jq),
}

/// Finds the fields at a path.
#[derive(Debug)]
struct Fields {
    whole: Jq,
    /// The name of the outermost field and the path inside it, if the other fields need not be built.
    inside: Option<(String, Jq)>,
    sieve: Option<Box<Sieve>>,
    /// Whether the user has written `whole` in jq's language.
    is_code: bool,
}

impl Fields {
    /// A field that is missing is null.
    fn of(&self, json: &[u8]) -> impl Iterator<Item = Json> {
        let narrowed = self.inside.as_ref().and_then(|(name, rest)| {
            let fields: BTreeMap<&str, &RawValue> = serde_json::from_str(std::str::from_utf8(json).ok()?).ok()?;
            let field = fields.get(name.as_str()).map_or("null", |field| field.get());
            Some((rest, field.as_bytes()))
        });
        let (path, json) = narrowed.unwrap_or((&self.whole, json));
        results(path, json)
    }
}

fn bytes_of<'a>(r: &Received<'a>, part: Part) -> Option<&'a [u8]> {
    match part {
        Part::Key => r.key,
        Part::Value => r.value,
    }
}

impl Field {
    fn is_in(&self, r: &Received<'_>) -> bool {
        match self {
            Self::Whole(part) => bytes_of(r, *part).is_some(),
            Self::Inside(part, fields) => {
                let json =
                    bytes_of(r, *part).filter(|json| !fields.sieve.as_ref().is_some_and(|sieve| sieve.is_absent(json)));
                json.is_some_and(|json| fields.of(json).any(|field| !field.is_null()))
            }
            Self::Header(name) => r.headers.iter().any(|(own, _)| own == name),
        }
    }
}

impl Filter {
    /// Parses a condition such as `key=a`, `value!=b`, `header.NAME~regex`, `value.items[].price>=10` or
    /// `.total > 10 and .paid`.
    ///
    /// # Errors
    /// Says what is wrong with it.
    pub fn parse(text: &str) -> Result<Self, String> {
        Ok(Self {
            text: text.to_owned(),
            condition: parse::condition(text).map_err(|why| format!("filter '{text}': {why}"))?,
            was_tried: AtomicBool::new(false),
            has_seen_field: AtomicBool::new(false),
        })
    }

    /// Whether a record passes. A null or missing field equals only `null`, and what is not JSON has no fields.
    /// If several headers have the name, or several fields the path, one match is enough.
    ///
    /// # Errors
    /// The regular expression gave up.
    pub fn test(&self, r: &Received<'_>) -> Result<bool, String> {
        self.look_for_field(r);
        let Condition {
            field,
            test,
            is_negated,
            ..
        } = &self.condition;
        let found = match (test, field) {
            (Test::Holds(_), _) => test.of_part(r.value),
            (_, Field::Whole(part)) => test.of_part(bytes_of(r, *part)),
            (_, Field::Inside(part, fields)) => match bytes_of(r, *part) {
                Some(json) if fields.sieve.as_ref().is_some_and(|sieve| sieve.rules_out(json, test)) => Some(false),
                Some(json) => any(fields.of(json).map(|field| test.of_field(&field))),
                None => test.of_part(None),
            },
            (_, Field::Header(name)) => {
                let mut named = r.headers.iter().filter(|(own, _)| own == name).peekable();
                match named.peek() {
                    Some(_) => any(named.map(|(_, value)| test.of_part(*value))),
                    None => test.of_part(None),
                }
            }
        };
        found.map(|found| found != *is_negated).ok_or_else(|| {
            format!(
                "filter '{}': the regular expression is too costly for the record at offset {}; write it without \
                 look-around and back-references",
                self.text, r.offset
            )
        })
    }

    fn look_for_field(&self, r: &Received<'_>) {
        if !self.has_seen_field.load(Relaxed) {
            self.was_tried.store(true, Relaxed);
            self.has_seen_field.fetch_or(self.condition.field.is_in(r), Relaxed);
        }
    }

    /// Whether a record passes all of these.
    ///
    /// # Errors
    /// A regular expression gave up.
    pub fn test_all(filters: &[Self], r: &Received<'_>) -> Result<bool, String> {
        let mut rest = filters.iter();
        let failed = rest
            .by_ref()
            .map(|filter| filter.test(r))
            .find(|result| *result != Ok(true));
        rest.for_each(|filter| filter.look_for_field(r));
        failed.unwrap_or(Ok(true))
    }

    /// Whether it runs the user's code in jq's language, which can read the environment and need not end.
    #[doc(hidden)]
    pub fn has_code(&self) -> bool {
        matches!(self.condition.test, Test::Holds(_))
            || matches!(&self.condition.field, Field::Inside(_, fields) if fields.is_code)
    }

    /// As it was typed.
    #[doc(hidden)]
    pub fn text(&self) -> &str {
        &self.text
    }

    /// `value.total` and `>=10`.
    #[doc(hidden)]
    pub fn field_and_condition(&self) -> (&str, &str) {
        let name = &self.condition.name;
        (
            name,
            self.text.trim_start().strip_prefix(name.as_str()).unwrap_or(&self.text),
        )
    }

    /// The key or value whose content it needs decoded.
    #[doc(hidden)]
    pub fn decoded_part(&self) -> Option<Part> {
        match self.condition.field {
            Field::Inside(part, _) | Field::Whole(part @ Part::Value) => Some(part),
            Field::Whole(Part::Key) | Field::Header(_) => None,
        }
    }

    /// The text that it compares its field with.
    #[doc(hidden)]
    pub fn wanted(&self) -> Option<&str> {
        match &self.condition.test {
            Test::Equals { texts, .. } => texts.last().map(String::as_str),
            Test::Compares { text, .. } => Some(text),
            Test::Matches(regex) => Some(regex.as_str()),
            Test::Holds(_) => None,
        }
    }

    /// What a record has in its field. Nulls are left out.
    #[doc(hidden)]
    pub fn found(&self, r: &Received<'_>) -> Vec<String> {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        match &self.condition.field {
            Field::Whole(part) => Vec::from_iter(bytes_of(r, *part).map(text)),
            Field::Inside(part, fields) => {
                let fields = bytes_of(r, *part).into_iter().flat_map(|json| fields.of(json));
                fields
                    .filter(|field| !field.is_null())
                    .map(|field| text(&text_of(&field)))
                    .collect()
            }
            Field::Header(name) => r
                .headers
                .iter()
                .filter(|(own, _)| own == name)
                .filter_map(|(_, value)| value.map(text))
                .collect(),
        }
    }

    /// A note for each filter whose field was in none of the records so far.
    #[doc(hidden)]
    pub fn unseen_fields(filters: &[Self]) -> impl Iterator<Item = String> {
        let is_unseen = |filter: &&Self| filter.was_tried.load(Relaxed) && !filter.has_seen_field.load(Relaxed);
        filters.iter().filter(is_unseen).map(|filter| {
            let Condition { field, name, .. } = &filter.condition;
            let what = match field {
                Field::Whole(Part::Key) => "a key".to_owned(),
                Field::Whole(Part::Value) => "a value".to_owned(),
                Field::Inside(..) => format!("JSON with the field {name}"),
                Field::Header(name) => format!("the header {name}"),
            };
            format!("filter '{}': no record had {what}", filter.text)
        })
    }

    #[deprecated = "use `test`, which tells a regular expression that gives up from one that does not match"]
    pub fn passes(&self, r: &Received<'_>) -> bool {
        self.test(r).unwrap_or(self.condition.is_negated)
    }
}

/// These return `None` if a regular expression gives up.
impl Test {
    fn of_part(&self, bytes: Option<&[u8]>) -> Option<bool> {
        let Some(bytes) = bytes else {
            return Some(matches!(self, Self::Equals { or_null: true, .. }));
        };
        match (self.of_text(bytes)?, self) {
            (false, Self::Matches(_)) => unescaped(bytes).map_or(Some(false), |plain| self.of_text(plain.as_bytes())),
            (found, _) => Some(found),
        }
    }

    fn of_field(&self, field: &Json) -> Option<bool> {
        if field.is_null() {
            return self.of_part(None);
        }
        let text = text_of(field);
        match self {
            // A double may be written `10.0`.
            Self::Equals { texts, .. } if field.is_number() => Some(
                texts
                    .iter()
                    .any(|wanted| compare_numbers(&text, wanted) == Some(Ordering::Equal)),
            ),
            _ => self.of_text(&text),
        }
    }

    fn of_text(&self, bytes: &[u8]) -> Option<bool> {
        match self {
            Self::Equals { texts, .. } => Some(texts.iter().any(|text| bytes == text.as_bytes())),
            // The lossy conversion reads even valid text byte by byte.
            Self::Matches(regex) => match std::str::from_utf8(bytes) {
                Ok(text) => regex.is_match(text).ok(),
                Err(_) => regex.is_match(String::from_utf8_lossy(bytes).as_ref()).ok(),
            },
            Self::Compares { side, or_equal, text } => {
                let order = match text.parse::<f64>().is_ok_and(f64::is_finite) {
                    true => compare_numbers(bytes, text),
                    false => Some(bytes.cmp(text.as_bytes())),
                };
                Some(order.is_some_and(|order| order == *side || *or_equal && order.is_eq()))
            }
            Self::Holds(condition) => Some(results(condition, bytes).any(|result| result.is_true())),
        }
    }
}

fn text_of(field: &Json) -> Vec<u8> {
    let mut text = Vec::new();
    // Writing to a `Vec` cannot fail.
    let _ = field.write(false, &mut text);
    text
}

/// JSON with the texts of its strings in place of their escapes: `Köln` for `K\u00f6ln`. `None` if it has no escapes.
fn unescaped(json: &[u8]) -> Option<String> {
    let may_be_json = matches!(json.trim_ascii_start().first(), Some(b'{' | b'[' | b'"'));
    if !may_be_json || !json.contains(&b'\\') {
        return None;
    }
    let (mut plain, mut rest) = (String::new(), std::str::from_utf8(json).ok()?);
    while let Some(start) = rest.find('"') {
        let (string, after) = super::path::quoted(&rest[start..])?;
        plain.extend([&rest[..start], "\"", &string, "\""]);
        rest = after;
    }
    Some(plain + rest)
}

/// The results up to an error, such as that of indexing a number.
fn results(jq: &Jq, bytes: &[u8]) -> impl Iterator<Item = Json> {
    let input = Json::parse(bytes).ok();
    input.into_iter().flat_map(|json| jq.run(json).map_while(Result::ok))
}

fn any(mut results: impl Iterator<Item = Option<bool>>) -> Option<bool> {
    results.find(|found| *found != Some(false)).unwrap_or(Some(false))
}

/// Integers are compared exactly, because ids exceed the 53 bits of a double.
fn compare_numbers(field: &[u8], text: &str) -> Option<Ordering> {
    let field = std::str::from_utf8(field).ok()?;
    match (field.parse::<i128>(), text.parse::<i128>()) {
        (Ok(field), Ok(number)) => Some(field.cmp(&number)),
        _ => field.parse::<f64>().ok()?.partial_cmp(&text.parse().ok()?),
    }
}
