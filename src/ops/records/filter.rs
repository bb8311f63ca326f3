//! Conditions on a record's key, value or headers, or on fields of a key or value that is JSON.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use fancy_regex::{Regex, RegexBuilder};
use kt_java::regex::MAX_REGEX_STEPS;
use serde_json::value::RawValue;

use super::Received;
use crate::jq::{Jq, Json, Nesting};

/// A condition that a record must meet.
#[derive(Debug)]
pub struct Filter {
    text: String,
    field: Field,
    test: Test,
    negated: bool,
}

#[derive(Debug)]
enum Field {
    /// With the path of a field inside it.
    Key(Option<Path>),
    Value(Option<Path>),
    Header(String),
}

#[derive(Debug)]
enum Test {
    Equals(String),
    Matches(Regex),
    /// The field is less or greater than the text, or also equal to it. Numbers are compared as numbers.
    Compares {
        side: Ordering,
        or_equal: bool,
        text: String,
    },
    /// The value, as JSON, meets a condition in jq's language.
    Holds(Jq),
}

/// Where fields are in a JSON value.
#[derive(Debug)]
struct Path {
    whole: Jq,
    /// The name of the outermost field and the path inside it, if the other fields need not be built.
    inside: Option<(String, Jq)>,
}

impl Path {
    /// `text` lacks jq's first dot.
    fn compile(text: &str) -> Result<Self, String> {
        let whole = Jq::compile(&format!(".{text}"))?;
        let is_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
        let (name, rest) = text.split_at(text.find(|c| !is_name(c)).unwrap_or(text.len()));
        // Anything but a number between brackets could refer to other fields.
        let is_index = |after: &str| after.trim_start_matches(|c: char| c.is_ascii_digit()).starts_with(']');
        let is_simple = name.starts_with(|c: char| !c.is_ascii_digit())
            && rest.chars().all(|c| is_name(c) || ".[]".contains(c))
            && rest.split('[').skip(1).all(is_index);
        let rest = is_simple.then(|| Jq::compile(&format!(".{}", rest.strip_prefix('.').unwrap_or(rest))));
        let inside = rest.transpose()?.map(|rest| (name.to_owned(), rest));
        Ok(Self { whole, inside })
    }

    fn fields(&self, json: &[u8]) -> impl Iterator<Item = Json> {
        let narrowed = self.inside.as_ref().and_then(|(name, rest)| {
            let fields: BTreeMap<&str, &RawValue> = serde_json::from_str(std::str::from_utf8(json).ok()?).ok()?;
            Some((
                rest,
                fields.get(name.as_str()).map_or("null", |field| field.get()).as_bytes(),
            ))
        });
        let (path, json) = narrowed.unwrap_or((&self.whole, json));
        results(path, json)
    }
}

const OPERATORS: [u8; 4] = *b"=~<>";

impl Filter {
    /// Parses a condition such as `key=a`, `value!=b`, `header.NAME~regex`, `value.items[].price>=10` or
    /// `.total > 10 and .paid`.
    ///
    /// # Errors
    /// Says what is wrong with it.
    pub fn parse(text: &str) -> Result<Self, String> {
        let (field, test, negated) = Self::parts(text).map_err(|why| format!("filter '{text}': {why}"))?;
        Ok(Self {
            text: text.to_owned(),
            field,
            test,
            negated,
        })
    }

    fn parts(text: &str) -> Result<(Field, Test, bool), String> {
        if text.trim_start().starts_with(['.', '(']) {
            return Ok((Field::Value(None), Test::Holds(Jq::compile(text)?), false));
        }
        let is_path = ["key.", "key[", "value.", "value["]
            .iter()
            .any(|start| text.trim_start().starts_with(start));
        let mut nesting = Nesting::default();
        let at = match is_path {
            true => text
                .bytes()
                .position(|b| nesting.take(b) == 0 && OPERATORS.contains(&b)),
            false => text.find(['=', '~']),
        };
        let at = at.ok_or("expected =, !=, ~ or !~")?;
        let (head, pattern) = (&text[..at], &text[at + 1..]);
        let (name, negated) = match head.strip_suffix('!') {
            Some(n) => (n.trim(), true),
            None => (head.trim(), false),
        };
        let path = |path: &str| {
            is_path
                .then(|| Path::compile(path.strip_prefix('.').unwrap_or(path)))
                .transpose()
        };
        let field = match (
            name.strip_prefix("key"),
            name.strip_prefix("value"),
            name.strip_prefix("header."),
        ) {
            (Some(rest), ..) if is_path || rest.is_empty() => Field::Key(path(rest)?),
            (_, Some(rest), _) if is_path || rest.is_empty() => Field::Value(path(rest)?),
            (.., Some(header)) if !header.is_empty() => Field::Header(header.to_owned()),
            _ => return Err(format!("expected key, value or header.NAME, not '{name}'")),
        };
        let test = match text.as_bytes()[at] {
            b'=' => Test::Equals(pattern.to_string()),
            b'~' => {
                let regex = RegexBuilder::new(pattern).backtrack_limit(MAX_REGEX_STEPS).build();
                Test::Matches(regex.map_err(|e| e.to_string())?)
            }
            operator => Test::Compares {
                side: if operator == b'<' {
                    Ordering::Less
                } else {
                    Ordering::Greater
                },
                or_equal: pattern.starts_with('='),
                text: pattern.strip_prefix('=').unwrap_or(pattern).trim().to_owned(),
            },
        };
        Ok((field, test, negated))
    }

    /// Whether a record passes. A null or missing field equals and matches nothing, and what is not JSON has no fields.
    /// If several headers have the name, or several fields the path, one match is enough.
    ///
    /// # Errors
    /// The regular expression gave up.
    pub fn test(&self, r: &Received<'_>) -> Result<bool, String> {
        let found = match &self.field {
            Field::Key(path) => self.test.inside(r.key, path.as_ref()),
            Field::Value(path) => self.test.inside(r.value, path.as_ref()),
            Field::Header(name) => {
                let named = r.headers.iter().filter(|(k, _)| k == name);
                any(named.map(|(_, value)| self.test.inside(*value, None)))
            }
        };
        found.map(|found| found != self.negated).ok_or_else(|| {
            format!(
                "filter '{}': the regular expression is too costly for the record at offset {}; write it without \
                 look-around and back-references",
                self.text, r.offset
            )
        })
    }

    /// Whether a record passes all of these.
    ///
    /// # Errors
    /// A regular expression gave up.
    pub fn test_all(filters: &[Self], r: &Received<'_>) -> Result<bool, String> {
        let mut results = filters.iter().map(|filter| filter.test(r));
        results.find(|passes| *passes != Ok(true)).unwrap_or(Ok(true))
    }

    #[deprecated = "use `test`, which tells a regular expression that gives up from one that does not match"]
    pub fn passes(&self, r: &Received<'_>) -> bool {
        self.test(r).unwrap_or(self.negated)
    }
}

/// These return `None` if a regular expression gives up.
impl Test {
    fn inside(&self, bytes: Option<&[u8]>, path: Option<&Path>) -> Option<bool> {
        match (bytes, path) {
            (None, _) => Some(false),
            (Some(bytes), None) => self.of(bytes),
            (Some(bytes), Some(path)) => any(path.fields(bytes).filter(|field| !field.is_null()).map(|field| {
                let mut text = Vec::new();
                // Writing to a `Vec` cannot fail.
                let _ = field.write(false, &mut text);
                match self {
                    // A double may be written `10.0`.
                    Self::Equals(wanted) if field.is_number() => {
                        Some(compare_numbers(&text, wanted) == Some(Ordering::Equal))
                    }
                    _ => self.of(&text),
                }
            })),
        }
    }

    fn of(&self, bytes: &[u8]) -> Option<bool> {
        match self {
            Self::Equals(text) => Some(bytes == text.as_bytes()),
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filters_work_on_all_fields() {
        let r = Received {
            key: Some(b"k"),
            value: Some(b"error: 1"),
            headers: vec![("h", Some(b"x=y"))],
            ..Received::default()
        };
        for (text, passes) in [
            ("key=k", true),
            ("key!=k", false),
            ("value~^err", true),
            ("value !~ ^err", true),
            ("value!~^err", false),
            ("header.h=x=y", true),
            ("header.other=x", false),
            ("header.other!=x", true),
        ] {
            assert_eq!(Filter::parse(text).unwrap().test(&r), Ok(passes), "{text}");
        }
    }

    #[test]
    fn a_regular_expression_matches_or_gives_up_aloud() {
        let test = |text, value: &str| {
            let value = Some(value.as_bytes());
            Filter::parse(text).unwrap().test(&Received {
                value,
                ..Received::default()
            })
        };
        assert_eq!(
            test("value~(?<!no )error", &("x".repeat(1_000_000) + " error")),
            Ok(true)
        );
        for text in [r"value~(a|a)*\1b", r"value!~(a|a)*\1b"] {
            assert!(
                test(text, &"a".repeat(64)).unwrap_err().contains("too costly"),
                "{text}"
            );
        }
    }

    #[test]
    fn errors_explain_invalid_filters() {
        assert!(Filter::parse("key").unwrap_err().contains("expected =, !=, ~ or !~"));
        assert!(Filter::parse("topic=a").unwrap_err().contains("not 'topic'"));
        assert!(Filter::parse("key~[").is_err());
    }

    #[test]
    fn fields_of_json_are_compared() {
        let passes = |filter: &str, value: &str| {
            let record = Received {
                key: Some(br#"{"id":7}"#),
                value: Some(value.as_bytes()),
                ..Received::default()
            };
            Filter::parse(filter).unwrap().test(&record).unwrap()
        };
        let order = r#"{"id":9007199254740993,"total":10.0,"a=b":"x","day":"2026-03-01","zip":"01","items":[{"sku":"a"},{"sku":"b"}]}"#;
        for filter in [
            "value.total=10",
            "value.total>9.5",
            "value.total<=10",
            "value.id>9007199254740992",
            "value.day>=2026-02-28",
            "value.items[].sku=b",
            "value.items[0].sku~^a$",
            r#"value."a=b"=x"#,
            "value.none!=1",
            "key.id=7",
            r#".total > 9 and .zip == "01""#,
        ] {
            assert!(passes(filter, order), "{filter}");
        }
        for filter in [
            "value.total>10",
            "value.zip=1",
            "value.none=null",
            "value.day>1",
            "value.total.x=1",
            ".none",
        ] {
            assert!(!passes(filter, order), "{filter}");
        }
        assert!(!passes("value.total=10", "total=10") && passes("value.total!=10", "total=10"));
        // The last of two fields counts, names may be escaped, and an index may be another field.
        assert!(passes("value.a=2", r#"{"a":1,"a":2}"#) && passes("value.a=1", r#"{"\u0061":1}"#));
        assert!(passes("value.a[.i]=y", r#"{"a":["x","y"],"i":1}"#));
        assert!(Filter::parse("value.a b=1").is_err() && Filter::parse("values=1").is_err());
    }
}
