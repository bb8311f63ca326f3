//! Reads [`Value`]s with the parser of [`kt_java::json`].

use kt_java::json::{self, Builder, Fault, MAX_NUMBER, Rules};

use super::{Number, Object, Value};
use crate::InvalidSchema;

/// How deep lists and objects may nest. Jackson allows twice the depth, which would take more stack than threads have.
pub const MAX_DEPTH: usize = 500;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Comments {
    Allowed,
    Refused,
}

/// Reads a text that holds one value and nothing else.
pub fn read(text: &str, comments: Comments) -> Result<Value, InvalidSchema> {
    let rules = Rules {
        allows_comments: comments == Comments::Allowed,
        ..RULES
    };
    json::parse(text, rules, &Tree { is_exact: false }).map_err(|e| explain(text, &e))
}

/// Like [`read`], but refuses what the value would lose: a key that is repeated, and half of a surrogate pair.
pub fn read_exact(text: &str) -> Result<Value, InvalidSchema> {
    let is_exact = true;
    json::parse(text, Rules { is_exact, ..RULES }, &Tree { is_exact }).map_err(|e| explain(text, &e))
}

/// Reads the first value of a text. What follows is ignored, as Jackson does.
pub fn read_first(text: &str) -> Result<Value, InvalidSchema> {
    let first = json::parse_first(text, RULES, &Tree { is_exact: false });
    first.map(|(value, _)| value).map_err(|e| explain(text, &e))
}

/// Reads a small value inside another, and returns where it ends. `None` for all that a reader of the whole might refuse.
pub(super) fn read_inner(text: &str, is_exact: bool) -> Option<(Value, usize)> {
    let rules = Rules {
        is_exact,
        max_depth: MAX_DEPTH / 5,
        max_values: 100_000,
        ..RULES
    };
    json::parse_first(text, rules, &Tree { is_exact }).ok()
}

/// Whether a text has more values than a limit. It takes no more memory than a tree of that many.
pub(crate) fn has_more_values(text: &str, max_values: usize) -> bool {
    let first = json::parse_first(text, Rules { max_values, ..RULES }, &Tree { is_exact: true });
    first.is_err_and(|e| matches!(e.fault, Fault::TooManyValues))
}

const RULES: Rules = Rules {
    allows_comments: false,
    is_exact: false,
    max_depth: MAX_DEPTH,
    max_values: usize::MAX,
};

struct Tree {
    is_exact: bool,
}

impl Builder for Tree {
    type Value = Value;

    fn null(&self) -> Value {
        Value::Null
    }

    fn boolean(&self, value: bool) -> Value {
        Value::Bool(value)
    }

    fn number(&self, text: &str) -> Value {
        Value::Number(if self.is_exact {
            Number::exact(text)
        } else {
            Number::new(text)
        })
    }

    fn string(&self, text: String) -> Value {
        Value::String(text)
    }

    fn array(&self, items: Vec<Value>) -> Value {
        Value::Array(items)
    }

    fn object(&self, entries: Vec<(String, Value)>) -> Value {
        Value::Object(if self.is_exact {
            Object(entries)
        } else {
            Object::new(entries)
        })
    }
}

fn explain(text: &str, error: &json::Error) -> InvalidSchema {
    let reason = match &error.fault {
        Fault::ExpectedValue if error.at == text.len() => "unexpected end of the text",
        Fault::ExpectedValue => "expected a value",
        Fault::ExpectedKey => "expected a key in quotes",
        Fault::ExpectedColon => "expected a colon",
        Fault::ExpectedComma if error.is_in_object(text) => "expected a comma or }",
        Fault::ExpectedComma => "expected a comma or ]",
        Fault::ExpectedEnd => "unexpected text after the end of the value",
        Fault::ControlCharacter => "a control character in a string needs a backslash",
        Fault::OpenString => "the string has no closing quote",
        Fault::UnknownEscape => "unknown escape sequence",
        Fault::ExpectedHexDigits => "expected four hexadecimal digits",
        Fault::LeadingZero => "a number may not begin with 0",
        Fault::AfterNumber => "expected a number",
        Fault::ExpectedDigit => "expected a digit",
        Fault::LongNumber(_) => &format!("a number has more than {MAX_NUMBER} digits"),
        Fault::HalfOfPair(unit) => &format!("\\u{unit:04x} is only half of a character"),
        Fault::RepeatedKey(key) => &format!("the object has the key \"{key}\" twice"),
        Fault::OpenComment => "the comment is not closed",
        Fault::TooDeep => &format!("lists and objects are nested more than {MAX_DEPTH} levels deep"),
        Fault::TooManyValues => "there are too many values",
    };
    let before = &text.as_bytes()[..error.at];
    let line = before.iter().filter(|&&byte| byte == b'\n').count() + 1;
    let column = before.iter().rev().take_while(|&&byte| byte != b'\n').count() + 1;
    InvalidSchema(format!("Invalid JSON at line {line}, column {column}: {reason}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::value::Numbers;

    #[test]
    fn texts_come_back_as_jackson_prints_them() {
        for (text, printed) in [
            (
                r#" { "b" : [ 1 , true , null ] , "a" : { } } "#,
                r#"{"b":[1,true,null],"a":{}}"#,
            ),
            (r#"{"a":1,"b":2,"a":3}"#, r#"{"a":3,"b":2}"#),
            (r#""\u00e9\/\n\u0001\ud83d\ude00""#, "\"é/\\n\\u0001😀\""),
            (r#""\ud83d!""#, "\"\u{fffd}!\""),
        ] {
            let value = read(text, Comments::Refused).unwrap();
            assert_eq!(value.text(Numbers::Decimals), printed, "{text}");
        }
    }

    #[test]
    fn broken_texts_are_refused() {
        for text in [
            "",
            " ",
            "{",
            "[1,]",
            "{\"a\"}",
            "{a:1}",
            "01",
            "1.",
            "-",
            "1e",
            "1x",
            "tru",
            "\"\t\"",
            "\"\\x\"",
            "\"a",
            "1 2",
            "\"\\u12g4\"",
            "\"\\u12",
            "// a\n1",
            "\"\\ud83d\\u12",
        ] {
            assert!(read(text, Comments::Refused).is_err(), "{text}");
        }
        assert!(read("/* a */ 1 // b", Comments::Allowed).is_ok());
        assert!(read("/* a ", Comments::Allowed).is_err());
        assert!(read("/", Comments::Allowed).is_err());
    }

    #[test]
    fn depth_is_limited() {
        let nested = |depth| "[".repeat(depth) + &"]".repeat(depth);
        assert!(read(&nested(MAX_DEPTH), Comments::Refused).is_ok());
        assert!(read(&nested(1_000_000), Comments::Refused).is_err());
    }
}
