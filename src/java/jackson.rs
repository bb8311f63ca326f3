//! Parses JSON like Jackson (`ReaderBasedJsonParser`), which Kafka's tools use, with the same error messages and
//! locations. Parses one value and ignores whatever follows it.

use std::fmt;

use serde_json::Value;

use crate::json::{self, Builder, Fault, MAX_NUMBER, Rules};

/// How many values a document may have. In memory, each takes up to fifty times the size of its text.
pub const MAX_VALUES: usize = 4_000_000;
/// Jackson's `StreamReadConstraints`.
const MAX_DEPTH: usize = 1000;

/// A syntax error.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JsonError {
    /// Jackson's message, including the location.
    pub message: String,
    /// The class of Jackson's exception.
    pub class: &'static str,
}

impl fmt::Display for JsonError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

/// Parses one value. Returns `None` if there is only white space (Jackson's `MissingNode`).
///
/// # Errors
/// The text does not start with a JSON value.
pub fn parse(text: &str) -> Result<Option<Value>, JsonError> {
    if text.is_empty() {
        return Err(JsonError {
            message: "The input string shouldn't be empty\n at [Source: UNKNOWN; byte offset: #UNKNOWN]".to_string(),
            class: PARSE,
        });
    }
    let source = Source(text);
    match json::parse_first(text, RULES, &Tree) {
        Ok((value, end)) => match (&value, source.char_at(end)) {
            (Value::Array(_) | Value::Object(_) | Value::String(_), _) | (_, None) => Ok(Some(value)),
            (_, Some(c)) => source.after_scalar(end, c, None).map_or(Ok(Some(value)), Err),
        },
        Err(_) if text.chars().all(is_blank) => Ok(None),
        Err(e) => Err(source.explain(&e)),
    }
}

const RULES: Rules = Rules {
    allows_comments: false,
    is_exact: false,
    max_depth: MAX_DEPTH,
    max_values: MAX_VALUES,
};

struct Tree;

impl Builder for Tree {
    type Value = Value;

    fn null(&self) -> Value {
        Value::Null
    }

    fn boolean(&self, value: bool) -> Value {
        value.into()
    }

    fn number(&self, text: &str) -> Value {
        text.parse().map_or(Value::Null, Value::Number)
    }

    fn string(&self, text: String) -> Value {
        text.into()
    }

    fn array(&self, items: Vec<Value>) -> Value {
        items.into()
    }

    fn object(&self, entries: Vec<(String, Value)>) -> Value {
        entries.into_iter().collect()
    }
}

const PARSE: &str = "com.fasterxml.jackson.core.JsonParseException";
const END: &str = "com.fasterxml.jackson.core.io.JsonEOFException";
const A_VALUE: &str = "(JSON String, Number, Array, Object or token 'null', 'true' or 'false')";

fn is_blank(c: char) -> bool {
    matches!(c, ' ' | '\t' | '\n' | '\r')
}

fn is_in_word(c: char) -> bool {
    c.is_alphanumeric() || c == '_' || c == '$'
}

fn beyond_limit(what: &str, found: usize, most: usize, getter: &str) -> JsonError {
    JsonError {
        message: format!(
            "{what} ({found}) exceeds the maximum allowed ({most}, from `StreamReadConstraints.{getter}()`)"
        ),
        class: "com.fasterxml.jackson.core.exc.StreamConstraintsException",
    }
}

/// A text whose errors are put into Jackson's words. Positions count bytes.
struct Source<'a>(&'a str);

impl Source<'_> {
    fn explain(&self, e: &json::Error) -> JsonError {
        const IN_ESCAPE: &str = " in character escape sequence";
        let at = e.at;
        match (&e.fault, self.char_at(at)) {
            (Fault::TooDeep, _) => {
                beyond_limit("Document nesting depth", MAX_DEPTH + 1, MAX_DEPTH, "getMaxNestingDepth")
            }
            (Fault::LongNumber(digits), _) => {
                beyond_limit("Number value length", *digits, MAX_NUMBER, "getMaxNumberLength")
            }
            (Fault::TooManyValues, _) => self.error(
                at,
                format!("The document is too large: kt reads at most {MAX_VALUES} values"),
            ),
            (Fault::OpenString, _) if e.is_in_key => self.ended(" in field name"),
            (Fault::OpenString, _) => self.ended(": was expecting closing quote for a string value"),
            (Fault::ControlCharacter, Some(c)) => {
                let (code, what) = (u32::from(c), if e.is_in_key { "name" } else { "string value" });
                let why = format!("has to be escaped using backslash to be included in {what}");
                self.error(
                    at,
                    format!("Illegal unquoted character ((CTRL-CHAR, code {code})): {why}"),
                )
            }
            (Fault::UnknownEscape, None) => self.ended(IN_ESCAPE),
            (Fault::UnknownEscape, Some(c)) => self.error(
                at,
                format!("Unrecognized character escape '{c}' (code {})", u32::from(c)),
            ),
            (Fault::ExpectedHexDigits, _) => {
                match self.0[at..]
                    .char_indices()
                    .skip(1)
                    .find(|(_, c)| !c.is_ascii_hexdigit())
                {
                    Some((n, c)) => self.unexpected(at + n, c, ": expected a hex-digit for character escape sequence"),
                    None => self.ended(IN_ESCAPE),
                }
            }
            (Fault::LeadingZero, _) => {
                let zero = self.0[..at].trim_end_matches(|c: char| c.is_ascii_digit()).len();
                self.error(zero + 1, "Invalid numeric value: Leading zeroes not allowed")
            }
            (Fault::ExpectedDigit, c) => self.missing_digit(at, c),
            (Fault::AfterNumber | Fault::ExpectedComma, Some(c)) => self
                .after_scalar(at, c, e.inside)
                .unwrap_or_else(|| self.between_tokens(e)),
            _ => self.between_tokens(e),
        }
    }

    /// The error if `c` makes another word of `true`, `false` or `null`, or touches a number at the top.
    fn after_scalar(&self, at: usize, c: char, inside: Option<usize>) -> Option<JsonError> {
        let word = self.0[..at].trim_end_matches(|c: char| c.is_ascii_alphabetic()).len();
        if word < at {
            return is_in_word(c).then(|| self.unknown_word(word));
        }
        (inside.is_none() && !is_blank(c))
            .then(|| self.unexpected(at, c, ": Expected space separating root-level values"))
    }

    /// The error where a value, a name or a separator should begin.
    fn between_tokens(&self, e: &json::Error) -> JsonError {
        let (what, closer) = if e.is_in_object(self.0) {
            ("Object", '}')
        } else {
            ("Array", ']')
        };
        let start = self.location(e.inside.unwrap_or(0));
        // After a separator or a name, a value or a name must follow.
        let may_close = matches!(e.fault, Fault::ExpectedComma | Fault::AfterNumber)
            || self.0[..e.at].trim_end_matches(is_blank).ends_with(['{', '[']);
        let Some(c) = self.char_at(e.at) else {
            return self.ended(match may_close {
                true => format!(": expected close marker for {what} (start marker at {start})"),
                false => format!(" within/between {what} entries"),
            });
        };
        let why = match (c, &e.fault) {
            (..' ', _) => {
                let why = "only regular white space (\\r, \\n, \\t) is allowed between tokens";
                return self.error(
                    e.at + 1,
                    format!("Illegal character ((CTRL-CHAR, code {})): {why}", u32::from(c)),
                );
            }
            ('/', _) => {
                ": maybe a (non-standard) comment? (not recognized as one since Feature 'ALLOW_COMMENTS' not enabled for \
                 parser)"
            }
            ('}' | ']', _) if e.inside.is_none() => {
                let what = if c == '}' { "Object" } else { "Array" };
                return self.error(e.at, format!("Unexpected close marker '{c}': no open {what} to close"));
            }
            ('}' | ']', _) if may_close => {
                let why = format!("expected '{closer}' (for {what} starting at {start})");
                return self.error(e.at, format!("Unexpected close marker '{c}': {why}"));
            }
            (_, Fault::ExpectedKey) => ": was expecting double-quote to start field name",
            (_, Fault::ExpectedColon) => ": was expecting a colon to separate field name and value",
            _ if e.fault != Fault::ExpectedValue => &format!(": was expecting comma to separate {what} entries"),
            ('+', _) => {
                let why = " in numeric value: JSON spec does not allow numbers to have plus signs: enable \
                           `JsonReadFeature.ALLOW_LEADING_PLUS_SIGN_FOR_NUMBERS` to allow";
                return self.unexpected(e.at + 1, c, why);
            }
            _ if c.is_alphabetic() || c == '_' || c == '$' => return self.unknown_word(e.at),
            _ => &format!(": expected a valid value {A_VALUE}"),
        };
        self.unexpected(e.at, c, why)
    }

    /// The error if `c` is where a number needs a digit.
    fn missing_digit(&self, at: usize, c: Option<char>) -> JsonError {
        let before = &self.0[..at];
        let unsigned = before.strip_suffix(['+', '-']).unwrap_or(before);
        let (mark, what) = match c {
            _ if before.ends_with('.') => (at - 1, "Decimal point"),
            _ if unsigned.ends_with(['e', 'E']) => (unsigned.len() - 1, "Exponent indicator"),
            None => return self.ended("No digit following sign"),
            Some('I') => return self.non_standard(at - 1, self.end_of_word(at)),
            Some(c) => {
                let why = " in numeric value: expected digit (0-9) to follow minus sign, for valid numeric value";
                return self.unexpected(at, c, why);
            }
        };
        let c = c.or(self.char_at(mark)).unwrap_or_default();
        self.unexpected(mark, c, &format!(" in numeric value: {what} not followed by a digit"))
    }

    fn unknown_word(&self, start: usize) -> JsonError {
        let end = self.end_of_word(start);
        match &self.0[start..end] {
            "NaN" | "Infinity" => self.non_standard(start, end),
            word => self.error(start, format!("Unrecognized token '{word}': was expecting {A_VALUE}")),
        }
    }

    fn non_standard(&self, start: usize, end: usize) -> JsonError {
        let how = "enable `JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS` to allow";
        self.error(end, format!("Non-standard token '{}': {how}", &self.0[start..end]))
    }

    fn end_of_word(&self, start: usize) -> usize {
        self.0.len() - self.0[start..].trim_start_matches(is_in_word).len()
    }

    fn char_at(&self, at: usize) -> Option<char> {
        self.0[at..].chars().next()
    }

    /// `[Source: ...; line: 1, column: 2]`
    fn location(&self, at: usize) -> String {
        let before = &self.0[..at];
        let line = before.matches('\n').count() + 1;
        let column = before.chars().rev().take_while(|c| *c != '\n').count() + 1;
        let source = "REDACTED (`StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION` disabled)";
        format!("[Source: {source}; line: {line}, column: {column}]")
    }

    fn error(&self, at: usize, message: impl fmt::Display) -> JsonError {
        JsonError {
            message: format!("{message}\n at {}", self.location(at)),
            class: PARSE,
        }
    }

    fn ended(&self, message: impl fmt::Display) -> JsonError {
        JsonError {
            class: END,
            ..self.error(self.0.len(), format!("Unexpected end-of-input{message}"))
        }
    }

    fn unexpected(&self, at: usize, c: char, why: &str) -> JsonError {
        let code = u32::from(c);
        let hex = if code > 255 {
            format!(" / 0x{code:x}")
        } else {
            String::new()
        };
        self.error(at, format!("Unexpected character ('{c}' (code {code}{hex})){why}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn message(text: &str) -> String {
        let whole = parse(text).unwrap_err().message;
        whole.replace(
            "[Source: REDACTED (`StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION` disabled); line: ",
            "[",
        )
    }

    #[test]
    fn text_after_the_value_is_ignored() {
        let text = r#" {"a": [1, -2.5, 1e2, true, null, "x\n\u00e9\uD83D\uDE00"], "b": {}, "c": []} trailing"#;
        let want = json!({"a": [1, -2.5, 100.0, true, null, "x\né😀"], "b": {}, "c": []});
        assert_eq!(parse(text), Ok(Some(want)));
        assert_eq!(parse(" \n\t"), Ok(None));
    }

    #[test]
    fn errors_match_jacksons() {
        let value = format!("expected a valid value {A_VALUE}");
        let token = format!("was expecting {A_VALUE}");
        for (text, want) in [
            ("[1,]", format!("Unexpected character (']' (code 93)): {value}\n at [1, column: 4]")),
            ("{'a':1}", "Unexpected character (''' (code 39)): was expecting double-quote to start field name\n at [1, column: 2]".into()),
            ("{\"a\" 1}", "Unexpected character ('1' (code 49)): was expecting a colon to separate field name and value\n at [1, column: 6]".into()),
            ("{\"a\":1 2}", "Unexpected character ('2' (code 50)): was expecting comma to separate Object entries\n at [1, column: 8]".into()),
            ("{\"a\":tru}", format!("Unrecognized token 'tru': {token}\n at [1, column: 6]")),
            ("{\"a\":[\n", "Unexpected end-of-input: expected close marker for Array (start marker at [1, column: 6])\n at [2, column: 1]".into()),
            ("{\"a\":1,\n", "Unexpected end-of-input within/between Object entries\n at [2, column: 1]".into()),
            ("{\"a\":[1}", "Unexpected close marker '}': expected ']' (for Array starting at [1, column: 6])\n at [1, column: 8]".into()),
            ("{\"ver\n", "Illegal unquoted character ((CTRL-CHAR, code 10)): has to be escaped using backslash to be included in name\n at [1, column: 6]".into()),
            ("{\"a\":01}", "Invalid numeric value: Leading zeroes not allowed\n at [1, column: 7]".into()),
            ("{\"a\":1.}", "Unexpected character ('}' (code 125)) in numeric value: Decimal point not followed by a digit\n at [1, column: 7]".into()),
            ("\u{feff}{}", format!("Unexpected character ('\u{feff}' (code 65279 / 0xfeff)): {value}\n at [1, column: 1]")),
            ("[truer]", format!("Unrecognized token 'truer': {token}\n at [1, column: 2]")),
            ("nulls", format!("Unrecognized token 'nulls': {token}\n at [1, column: 1]")),
            ("1,", "Unexpected character (',' (code 44)): Expected space separating root-level values\n at [1, column: 2]".into()),
            ("[\"é\",1x]", "Unexpected character ('x' (code 120)): was expecting comma to separate Array entries\n at [1, column: 7]".into()),
            ("[1e+]", "Unexpected character (']' (code 93)) in numeric value: Exponent indicator not followed by a digit\n at [1, column: 3]".into()),
            ("\"\\u1é\"", "Unexpected character ('é' (code 233)): expected a hex-digit for character escape sequence\n at [1, column: 5]".into()),
            ("", "The input string shouldn't be empty\n at [Source: UNKNOWN; byte offset: #UNKNOWN]".into()),
        ] {
            assert_eq!(message(text), want, "{text:?}");
        }
        assert!(message(&"[".repeat(100_000)).starts_with("Document nesting depth (1001)"));
    }
}
