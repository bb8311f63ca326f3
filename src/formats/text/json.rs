//! JSON that people wrote: errors have a line, a column and the cause in plain words.

use std::borrow::Cow;
use std::cell::Cell;
use std::collections::HashSet;
use std::fmt;

use serde::de::{self, DeserializeSeed, MapAccess, SeqAccess, Visitor};
use serde_json::Value;

use super::{CURLY_QUOTES, is_invisible};

pub use kt_java::jackson::MAX_VALUES;
pub use kt_java::json::CONTAINER_VALUES;

/// How deep arrays and objects may be nested. It is the limit of `serde_json`.
pub const MAX_DEPTH: usize = 127;

/// What is wrong with a document. Lines and columns count characters, from 1.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}, column {column}: {cause}")]
#[non_exhaustive]
pub struct JsonError {
    pub line: usize,
    pub column: usize,
    pub cause: String,
}

impl JsonError {
    /// An error at this byte of the text.
    pub fn at(text: &str, offset: usize, cause: impl Into<String>) -> Self {
        let before = &text[..char_start(text, offset)];
        Self {
            line: before.matches('\n').count() + 1,
            column: before.chars().rev().take_while(|&c| c != '\n').count() + 1,
            cause: cause.into(),
        }
    }
}

fn char_start(text: &str, offset: usize) -> usize {
    let mut starts = (0..=offset.min(text.len())).rev();
    starts.find(|&at| text.is_char_boundary(at)).unwrap_or(0)
}

/// Parses exactly one document.
///
/// # Errors
/// See [`check`].
pub fn parse(text: &str) -> Result<Value, JsonError> {
    parse_as(text)
}

/// Parses exactly one document into a type.
///
/// # Errors
/// See [`check`]. Also: it does not fit the type.
pub fn parse_as<T: de::DeserializeOwned>(text: &str) -> Result<T, JsonError> {
    check(text)?;
    serde_json::from_str(text).map_err(|e| {
        let mut error = explain(text, &e);
        for (rust, plain) in [
            ("i32", "a whole number"),
            ("i64", "a whole number"),
            ("a sequence", "a list"),
        ] {
            error.cause = error
                .cause
                .replace(&format!("expected {rust}"), &format!("expected {plain}"));
        }
        error
    })
}

/// Checks a document without building it.
///
/// # Errors
/// The text is not one JSON value, an object has a key twice, or it is beyond [`MAX_DEPTH`] or [`MAX_VALUES`].
pub fn check(text: &str) -> Result<(), JsonError> {
    let mut reader = serde_json::Deserializer::from_str(text);
    let checked = Check(&Cell::new(0)).deserialize(&mut reader);
    checked.and_then(|()| reader.end()).map_err(|e| explain(text, &e))
}

/// Finds the cause of an error that `serde_json` has returned for `text`.
pub fn explain(text: &str, error: &serde_json::Error) -> JsonError {
    let whole = error.to_string();
    let message = whole
        .rsplit_once(" at line ")
        .map_or(&whole[..], |(message, _)| message);
    if error.is_eof() {
        let cause = match message {
            _ if text.trim().is_empty() => "it is empty, and JSON is expected",
            "EOF while parsing a string" => "the text ends inside a string; a closing \" is missing",
            "EOF while parsing a list" => "the text ends too early; a closing ] is missing",
            "EOF while parsing an object" => "the text ends too early; a closing } is missing",
            _ => "the text ends too early; a value is missing",
        };
        return JsonError::at(text, text.trim_end().len(), cause);
    }
    let lines_before = text.split_inclusive('\n').take(error.line().saturating_sub(1));
    let end = lines_before.map(str::len).sum::<usize>() + error.column();
    let at = char_start(text, end.saturating_sub(1));
    let (before, rest) = text.split_at(at);
    match message {
        _ if !error.is_syntax() => JsonError::at(text, at, message),
        "trailing comma" => {
            let cause = "a trailing comma; JSON allows none after the last entry";
            JsonError::at(text, before.rfind(',').unwrap_or(at), cause)
        }
        "expected ident" => {
            let word = before.trim_end_matches(char::is_alphabetic).len();
            JsonError::at(text, word, bare_word(&text[word..]))
        }
        _ => JsonError::at(text, at, cause(message, before, rest)),
    }
}

const CURLY: &str = "curly quotes, as word processors write them; JSON needs straight ones (\")";

/// The cause of a syntax error between `before` and `rest`.
fn cause(message: &str, before: &str, rest: &str) -> Cow<'static, str> {
    let c = rest.chars().next().unwrap_or(' ');
    // A string that is closed by a curly quote goes on to the next straight one, or to the end of the line.
    let mut strings = before.rsplit('"');
    let is_in_string = message.starts_with("control character");
    let last_string = strings.nth(usize::from(!is_in_string)).unwrap_or_default();
    let follows_string = is_in_string || (before.ends_with('"') && message.starts_with("expected `"));
    match (message, c) {
        ("recursion limit exceeded", _) => return format!("it is nested deeper than {MAX_DEPTH} levels").into(),
        ("invalid escape", _) => "an unknown escape; write \\\\ for a backslash",
        _ if message.contains("escape") || message.contains("code point") => return message.to_owned().into(),
        _ if follows_string && last_string.contains(CURLY_QUOTES) => CURLY,
        (_, '\n' | '\r') if is_in_string => "the line ends inside a string; close it with \", or write \\n",
        _ if is_in_string => "a tab or another control character in a string; write it as \\t or \\u0001",
        ("invalid number", _) => "not a JSON number; leading zeros and a point without digits are not allowed",
        ("number out of range", _) => "the number is too large",
        (_, '/' | '#') => "a comment; JSON has none",
        (_, '\'') => "single quotes; JSON needs double ones (\")",
        (_, '`') => "backticks; remove the Markdown around the JSON",
        (_, '\\') => "a backslash outside of a string; the quotes are escaped once too often",
        (_, '\u{feff}') => "a byte order mark (BOM)",
        _ if CURLY_QUOTES.contains(&c) => CURLY,
        _ if is_invisible(c) || c.is_control() => {
            let code = u32::from(c);
            return format!("an invisible character or no-break space (U+{code:04X}); use a plain space").into();
        }
        ("trailing characters", '{' | '[') => "a second document; only one is allowed",
        ("trailing characters", '}' | ']') => "a closing bracket too many",
        ("trailing characters", ',') => "a trailing comma after the end of the document",
        ("trailing characters", _) => "text after the end of the document",
        ("expected value" | "key must be a string", ',') => "a comma too many, or a missing value",
        ("key must be a string", _) => "a key must be in double quotes",
        ("expected `:`", _) => "a colon must follow the key",
        ("expected `,` or `]`", '}') => "a } where the list needs its closing ]",
        ("expected `,` or `}`", ']') => "a ] where the object needs its closing }",
        ("expected `,` or `]`" | "expected `,` or `}`", _) => "a comma is missing before this",
        ("expected value", _) if c.is_alphabetic() => return bare_word(rest).into(),
        ("expected value", _) => return format!("a value is expected, not {c:?}").into(),
        _ => return message.to_owned().into(),
    }
    .into()
}

fn bare_word(rest: &str) -> String {
    let word: String = rest.chars().take_while(|c| c.is_alphanumeric()).take(40).collect();
    format!("{word} is not JSON; text needs double quotes, and the only words are true, false and null")
}

/// Walks a value, and counts what is in it.
#[derive(Clone, Copy)]
struct Check<'a>(&'a Cell<usize>);

impl<'de> DeserializeSeed<'de> for Check<'_> {
    type Value = ();

    fn deserialize<D: de::Deserializer<'de>>(self, reader: D) -> Result<(), D::Error> {
        if self.0.replace(self.0.get() + 1) >= MAX_VALUES {
            let cause = format!("it is too large: kt reads at most {MAX_VALUES} values in a document");
            return Err(de::Error::custom(cause));
        }
        reader.deserialize_any(self)
    }
}

macro_rules! accept {
    ($($method:ident($($value:ty)?)),*) => {$(
        fn $method<E>(self $(, _: $value)?) -> Result<(), E> {
            Ok(())
        }
    )*};
}

impl<'de> Visitor<'de> for Check<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON")
    }

    accept! { visit_unit(), visit_bool(bool), visit_i64(i64), visit_u64(u64), visit_f64(f64), visit_str(&str) }
    accept! { visit_i128(i128), visit_u128(u128) }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<(), A::Error> {
        self.0.set(self.0.get() + CONTAINER_VALUES);
        while items.next_element_seed(self)?.is_some() {}
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<(), A::Error> {
        self.0.set(self.0.get() + CONTAINER_VALUES);
        let mut seen = HashSet::new();
        while let Some(key) = entries.next_key::<String>()? {
            if let Some(key) = seen.replace(key) {
                return Err(de::Error::custom(format!("the key {key:?} appears twice")));
            }
            entries.next_value_seed(self)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_have_a_place_and_a_cause() {
        for (text, start) in [
            ("{\"a\": [\n  1,\n]}", "line 2, column 4: a trailing comma"),
            ("{\"ä\": 1, }", "line 1, column 8: a trailing comma"),
            ("{\n // why\n}", "line 2, column 2: a comment"),
            ("{\"a\": 1 /* why */}", "line 1, column 9: a comment"),
            ("# why\n{}", "line 1, column 1: a comment"),
            ("{“a”: 1}", "line 1, column 2: curly quotes"),
            ("{\"a\": \"b”,\n\"c\": 1}", "line 1, column 11: curly quotes"),
            ("{\"a”: \"b\"}", "line 1, column 8: curly quotes"),
            ("{'a': 1}", "line 1, column 2: single quotes"),
            ("{a: 1}", "line 1, column 2: a key must be in double quotes"),
            ("{}\n{}", "line 2, column 1: a second document"),
            ("{}}", "line 1, column 3: a closing bracket too many"),
            ("[1\n 2]", "line 2, column 2: a comma is missing"),
            ("[True]", "line 1, column 2: True is not JSON"),
            ("[test]", "line 1, column 2: test is not JSON"),
            (
                "[\u{a0}1]",
                "line 1, column 2: an invisible character or no-break space (U+00A0)",
            ),
            ("[\"C:\\data\"]", "line 1, column 6: an unknown escape"),
            ("[\"a\n]", "line 1, column 4: the line ends inside a string"),
            ("[01]", "line 1, column 3: not a JSON number"),
            (
                "{\"a\": [1]\n\n",
                "line 1, column 10: the text ends too early; a closing }",
            ),
            (" \n", "line 1, column 1: it is empty"),
            ("{\"a\": 1,\n\"a\": 2}", "line 2, column 3: the key \"a\" appears twice"),
        ] {
            let error = parse(text).unwrap_err().to_string();
            assert!(error.starts_with(start), "{text:?}: {error}");
        }
    }

    #[test]
    fn nesting_and_size_have_limits() {
        let nested = |depth: usize| "[".repeat(depth) + &"]".repeat(depth);
        assert!(parse(&nested(MAX_DEPTH)).is_ok());
        for depth in [MAX_DEPTH + 1, 1_000_000] {
            let cause = parse(&nested(depth)).unwrap_err().cause;
            assert_eq!(cause, "it is nested deeper than 127 levels");
        }
        let mut reader = serde_json::Deserializer::from_str("[1, 2]");
        let error = Check(&Cell::new(MAX_VALUES - CONTAINER_VALUES - 2))
            .deserialize(&mut reader)
            .unwrap_err();
        assert!(error.to_string().starts_with("it is too large"), "{error}");
    }

    #[test]
    fn any_text_gets_an_answer() {
        for text in super::super::spellings::texts(2000) {
            for text in [format!("[{text}"), format!("{{\"{text}")] {
                let error = parse(&text).unwrap_err();
                assert!(error.line <= text.split('\n').count(), "{text:?}: {error}");
            }
        }
    }
}
