//! Evaluates the condition of a `--filter` for one record. In `value.total>=10`, the *field* is `value.total`, the
//! *test* is `>=10`, and its *operand* is `10`. The outcome is yes, no or unknown.
//!
//! Besides comparing, this module detects comparisons whose plain result would mislead the user, such as text against
//! binary data, or a date against a number. Those give an unknown outcome with a [`Reason`], and with a best guess for
//! the commands that only show records.

use std::cmp::Ordering;

use kt_common::time::parse_instant;
use kt_formats::check::Truth;
use serde_json::Value;

use super::unknown::{Outcome, Reason};
use super::{Condition, Field, Fields, Test, bytes_of, text_of};
use crate::Received;
use crate::jq::{Jq, Json, comparisons};
use crate::path::{self, Part, Step};

/// Whether a key or value is still in a schema registry's wire format.
fn is_undecoded(record: &Received<'_>, part: Part, bytes: &[u8]) -> bool {
    let (decoded, id_header) = match part {
        Part::Key => (record.key_decoded, "__key_schema_id"),
        Part::Value => (record.value_decoded, "__value_schema_id"),
    };

    // The wire format begins with the magic byte 0 and a schema id of 4 bytes. No schema has the id 0.
    let has_id = matches!(bytes.first_chunk::<5>(), Some([0, id @ ..]) if *id != [0; 4]);
    let names_schema = has_id || record.headers.iter().any(|(name, _)| *name == id_header);
    names_schema && !decoded.is_json && decoded.schema.is_none()
}

fn not_json_reason(record: &Received<'_>, part: Part, bytes: &[u8]) -> Reason {
    if is_undecoded(record, part, bytes) {
        Reason::Undecoded(part.name())
    } else {
        Reason::NotJson(part.name())
    }
}

/// Whether the bytes look like binary data. Only the start is examined, where binary numbers and lengths show.
fn is_binary(bytes: &[u8]) -> bool {
    let start = &bytes[..bytes.len().min(16)];
    // This is the fast path for ASCII text, which has no control characters below the tab.
    if start.iter().all(|byte| (b'\t'..0x80).contains(byte)) {
        return false;
    }

    // `error_len` is `None` if the last character is merely cut off, which does not make the data binary.
    start.iter().any(|byte| *byte < b'\t') || std::str::from_utf8(start).is_err_and(|e| e.error_len().is_some())
}

/// Whether the application has compressed the data itself, with gzip, zstd or LZ4.
fn is_compressed(bytes: &[u8]) -> bool {
    matches!(
        bytes,
        [0x1f, 0x8b, ..] | [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x04, 0x22, 0x4d, 0x18, ..]
    )
}

fn looks_like_object_or_list(json: &[u8]) -> bool {
    matches!(json.trim_ascii(), [b'{', .., b'}'] | [b'[', .., b']'])
}

/// Whether the text begins like `2024-01-31`.
fn is_date(text: &[u8]) -> bool {
    let Some(&[year_start, _, _, year_end, b'-', month_tens, _, b'-', day_tens, _]) = text.first_chunk::<10>() else {
        return false;
    };

    let is_year = year_start.is_ascii_digit() && year_end.is_ascii_digit();
    is_year && matches!(month_tens, b'0' | b'1') && matches!(day_tens, b'0'..=b'3')
}

fn is_number(text: &str) -> bool {
    text.parse::<f64>().is_ok_and(f64::is_finite)
}

impl Condition {
    pub(super) fn evaluate(&self, record: &Received<'_>) -> Outcome {
        let outcome = self.matches(record);
        if !self.is_negated {
            return outcome;
        }

        match outcome {
            // An unknown result stays unknown, but its best guess is inverted.
            Truth::Unknown(mut unevaluated) => {
                unevaluated.best_guess = !unevaluated.best_guess;
                Truth::Unknown(unevaluated)
            }
            known => !known,
        }
    }

    /// Evaluates the condition without its negation.
    fn matches(&self, record: &Received<'_>) -> Outcome {
        // A binary key often looks like one with a schema id, which must not make every outcome unknown.
        if self.includes_key && self.test.on_nullable(record.key) == Truth::Yes {
            return Truth::Yes;
        }

        let part = match &self.field {
            Field::Whole(part) | Field::Inside(part, _) => *part,
            Field::Header(name) => return self.test.on_headers(record, name),
        };
        let Some(bytes) = bytes_of(record, part) else {
            return self.test.on_null();
        };

        let outcome_if_json = match (&self.test, &self.field) {
            (Test::Jq(condition), _) => condition
                .parse_input(bytes)
                .ok()
                .map(|json| evaluate_jq(condition, json)),
            (test, Field::Inside(_, fields)) => test.on_json_fields(fields, bytes),
            (test, _) => return test.on_key_or_value(record, part, bytes),
        };

        match outcome_if_json {
            Some(outcome) => outcome,
            // Empty data cannot hide the field in another format, so the result is certain.
            None if bytes.is_empty() => Truth::No,
            None => not_json_reason(record, part, bytes).unknown_guessing_no(),
        }
    }
}

impl Test {
    /// A tombstone has no fields of any type, so a jq condition that cannot work with `null` does not select it.
    fn on_null(&self) -> Outcome {
        let Self::Jq(condition) = self else {
            return self.on_nullable(None);
        };

        match condition.parse_input(b"null").map(|null| evaluate_jq(condition, null)) {
            Ok(Truth::Yes) => Truth::Yes,
            Ok(Truth::No | Truth::Unknown(_)) | Err(_) => Truth::No,
        }
    }
}

/// Finds a list or a string where the path expects an object. The field that the user means may be inside it, where the
/// path cannot reach it.
fn why_path_is_blocked(json: &[u8], steps: &[Step]) -> Option<Reason> {
    fn walk(value: &Value, steps: &[Step]) -> Option<Reason> {
        let (step, rest) = steps.split_first()?;

        match (value, step) {
            (Value::String(_), _) => Some(Reason::PathIntoString),
            (Value::Array(_), Step::Field(name)) => Some(Reason::PathIntoList { field: name.clone() }),
            (Value::Array(items), Step::Each) => items.iter().find_map(|item| walk(item, rest)),
            (Value::Array(items), Step::Index(index)) => {
                // A negative index counts from the end.
                let position = match usize::try_from(*index) {
                    Ok(position) => position,
                    Err(_) => items.len().checked_add_signed(*index)?,
                };
                walk(items.get(position)?, rest)
            }
            (Value::Object(fields), Step::Field(name)) => walk(fields.get(name)?, rest),
            (Value::Object(fields), Step::Each) => fields.values().find_map(|field| walk(field, rest)),
            _ => None,
        }
    }

    walk(&serde_json::from_slice(json).ok()?, steps)
}

/// Runs a jq condition. The result is unknown if the condition has compared values of different types.
fn evaluate_jq(condition: &Jq, json: Json) -> Outcome {
    let (outcome, mismatch) = comparisons::observe(|| {
        Truth::any(condition.run(json).map(|result| match result {
            Ok(result) => Truth::known(result.is_true()),
            Err(message) => Reason::jq(&message).unknown_guessing_no(),
        }))
    });

    // In `.n == 5 or .n == "5"`, the types of one `==` can differ on purpose. So a mismatch that only made an `==`
    // false is harmless if the record has passed anyway.
    let is_harmless = outcome == Truth::Yes && mismatch.as_ref().is_some_and(|mismatch| mismatch.is_missed_match);

    match mismatch {
        Some(mismatch) if !is_harmless => Reason::jq_mismatch(&mismatch).unknown_guessing(&outcome),
        _ => outcome,
    }
}

impl Test {
    /// Tests the headers with the name `wanted`. One match is enough.
    fn on_headers(&self, record: &Received<'_>, wanted: &str) -> Outcome {
        let mut headers = record.headers.iter().filter(|(name, _)| *name == wanted).peekable();
        if headers.peek().is_none() {
            return self.on_nullable(None);
        }

        Truth::any(headers.map(|(_, value)| self.on_header_value(*value)))
    }

    fn on_header_value(&self, value: Option<&[u8]>) -> Outcome {
        let outcome = self.on_nullable(value);

        // A binary header, such as a big-endian number, may have the wanted value without being equal to its text.
        let is_unequal_to_text = outcome == Truth::No && matches!(self, Self::Equals { or_null: false, .. });
        match value {
            Some(bytes) if is_unequal_to_text && is_binary(bytes) => {
                Reason::mismatch(bytes, "text").unknown_guessing_no()
            }
            _ => outcome,
        }
    }

    /// Tests a whole key or value. The result is unknown if the data is in a form that the test cannot see into.
    fn on_key_or_value(&self, record: &Received<'_>, part: Part, bytes: &[u8]) -> Outcome {
        // The most common filter, `key=TEXT`, needs none of the diagnoses below for ordinary text.
        if let Self::Equals { texts, .. } = self
            && !is_binary(bytes)
            && !is_date(bytes)
            && !is_undecoded(record, part, bytes)
        {
            return Truth::known(texts.iter().any(|text| bytes == text.as_bytes()));
        }

        let outcome = self.on_nullable(Some(bytes));
        if self.holds_for_any_format(&outcome) {
            return outcome;
        }

        let is_still_encoded = is_undecoded(record, part, bytes);
        if let Self::Matches(regex) = self {
            let pattern = regex.as_str();

            // A pattern with a byte such as `\x00`, or the pattern `^\{`, is meant to distinguish binary data from
            // JSON. It therefore applies to undecoded bytes.
            if is_still_encoded && (pattern.contains(r"\x") || pattern == r"^\{") {
                return outcome;
            }

            // The text that the pattern searches for may be inside the compressed data. A pattern with `^` is taken to
            // be about the first raw bytes, so its result stands.
            if outcome == Truth::No && is_compressed(bytes) && !pattern.starts_with('^') {
                return Reason::Binary(part.name()).unknown_guessing_no();
            }
        }

        let compares_with_text = matches!(self, Self::Equals { .. } | Self::Compares { .. });
        if is_still_encoded {
            Reason::Undecoded(part.name()).unknown_guessing(&outcome)
        } else if compares_with_text && is_binary(bytes) {
            Reason::Binary(part.name()).unknown_guessing(&outcome)
        } else {
            outcome
        }
    }

    /// Whether an outcome can be trusted whatever format the data has. That is so if the bytes are equal to the
    /// operand, and for `key=null` and `key=`.
    fn holds_for_any_format(&self, outcome: &Outcome) -> bool {
        let Self::Equals { or_null, texts } = self else {
            return false;
        };

        // The first text is the operand exactly as it was typed.
        *or_null || *outcome == Truth::Yes || texts[0].is_empty()
    }

    /// Tests the fields at a path. One match is enough. Returns `None` if the bytes are not JSON that can have fields.
    fn on_json_fields(&self, fields: &Fields, json: &[u8]) -> Option<Outcome> {
        // A path in jq's language can apply to any JSON. A plain path needs an object, a list or null.
        if !fields.is_jq && !looks_like_object_or_list(json) && json.trim_ascii() != b"null" {
            return None;
        }
        // The prefilter is a byte search that rejects most records without parsing their JSON.
        if fields
            .prefilter
            .as_ref()
            .is_some_and(|prefilter| prefilter.rules_out(json, self))
        {
            return Some(Truth::No);
        }

        Some(Truth::any(fields.results(json)?.map(|field| match field {
            Ok(field) => self.on_json_field(&field),
            Err(message) if fields.is_jq => Reason::jq(&message).unknown_guessing_no(),
            // If the path leads into a number or a missing list, the record has no such field.
            Err(_) => why_path_is_blocked(json, &fields.steps).map_or(Truth::No, Reason::unknown_guessing_no),
        })))
    }

    /// Tests bytes that may be null. If a regular expression does not match JSON, it is tried again without JSON's
    /// escapes.
    pub(super) fn on_nullable(&self, bytes: Option<&[u8]>) -> Outcome {
        let Some(bytes) = bytes else {
            return Truth::known(matches!(self, Self::Equals { or_null: true, .. }));
        };

        match (self.on_text(bytes), self) {
            (Truth::No, Self::Matches(_)) => unescaped(bytes).map_or(Truth::No, |plain| self.on_text(plain.as_bytes())),
            (outcome, _) => outcome,
        }
    }

    fn on_json_field(&self, field: &Json) -> Outcome {
        if field.is_null() {
            return self.on_nullable(None);
        }

        let text = text_of(field);
        if field.is_number() {
            return self.on_number(&text);
        }

        let outcome = self.on_text(&text);
        match self.operand() {
            // A list or an object cannot be compared with a single value.
            Some(wanted) if field.is_container() && !looks_like_object_or_list(wanted.as_bytes()) => {
                Reason::mismatch(&text, wanted).unknown_guessing(&outcome)
            }
            _ => outcome,
        }
    }

    /// Tests a JSON number, given as its text.
    pub(super) fn on_number(&self, digits: &[u8]) -> Outcome {
        match (self, self.operand()) {
            (Self::Equals { .. }, Some(wanted)) if is_date(wanted.as_bytes()) => {
                Reason::mismatch(digits, wanted).unknown_guessing_no()
            }
            // Numbers are compared by value, because a double may be written as `10.0`.
            (Self::Equals { texts, .. }, _) => Truth::known(
                texts
                    .iter()
                    .any(|wanted| compare_numbers(digits, wanted) == Some(Ordering::Equal)),
            ),
            (_, Some(wanted)) if !is_number(wanted) => {
                Reason::mismatch(digits, wanted).unknown_guessing(&self.on_text(digits))
            }
            _ => self.on_text(digits),
        }
    }

    pub(super) fn on_text(&self, bytes: &[u8]) -> Outcome {
        match self {
            Self::Equals { texts, .. } => match self.operand() {
                // The user compares with a number, but a decoder may have turned that timestamp into a date.
                Some(wanted) if is_date(bytes) && is_number(wanted) => {
                    Reason::mismatch(bytes, wanted).unknown_guessing_no()
                }
                _ => Truth::known(texts.iter().any(|text| bytes == text.as_bytes())),
            },
            Self::Matches(regex) => {
                // Strict conversion is tried first, because the lossy one is slow even for valid text.
                let found = match std::str::from_utf8(bytes) {
                    Ok(text) => regex.is_match(text),
                    Err(_) => regex.is_match(String::from_utf8_lossy(bytes).as_ref()),
                };
                found.map_or_else(|_| Reason::CostlyRegex.unknown_guessing_no(), Truth::known)
            }
            Self::Compares {
                wanted_order,
                or_equal,
                text,
            } => {
                let order = if is_number(text) {
                    compare_numbers(bytes, text)
                } else {
                    Some(compare_times(bytes, text).unwrap_or_else(|| bytes.cmp(text.as_bytes())))
                };
                match order {
                    Some(order) => Truth::known(order == *wanted_order || (*or_equal && order.is_eq())),
                    None => Reason::mismatch(bytes, text).unknown_guessing_no(),
                }
            }
            Self::Jq(_) => unreachable!("a jq condition is evaluated on the whole value"),
        }
    }

    /// The value that a field is compared with, unless that is null. `texts` has the ways to read the operand, of which
    /// the last is without blanks and quotes.
    fn operand(&self) -> Option<&str> {
        match self {
            Self::Equals { texts, or_null: false } => texts.last().map(String::as_str),
            Self::Compares { text, .. } => Some(text),
            Self::Equals { .. } | Self::Matches(_) | Self::Jq(_) => None,
        }
    }
}

/// Resolves the escapes in the strings of JSON, such as `K\u00f6ln` to `Köln`. Returns `None` if there are none.
fn unescaped(json: &[u8]) -> Option<String> {
    let may_be_json = matches!(json.trim_ascii_start().first(), Some(b'{' | b'[' | b'"'));
    if !may_be_json || !json.contains(&b'\\') {
        return None;
    }

    let mut plain = String::new();
    let mut rest = std::str::from_utf8(json).ok()?;
    while let Some(start) = rest.find('"') {
        let (string, after) = path::quoted(&rest[start..])?;
        plain.extend([&rest[..start], "\"", &string, "\""]);
        rest = after;
    }
    Some(plain + rest)
}

/// Integers are compared exactly, because ids exceed the 53 bits of a double.
fn compare_numbers(field: &[u8], text: &str) -> Option<Ordering> {
    let field = std::str::from_utf8(field).ok()?;
    match (field.parse::<i128>(), text.parse::<i128>()) {
        (Ok(field), Ok(number)) => Some(field.cmp(&number)),
        _ => field.parse::<f64>().ok()?.partial_cmp(&text.parse().ok()?),
    }
}

/// Compares two timestamps as instants. As text, their order would be upset by zone offsets, fractions and separators.
fn compare_times(field: &[u8], text: &str) -> Option<Ordering> {
    if !is_date(field) || !text.contains(':') {
        return None;
    }
    Some(parse_instant(std::str::from_utf8(field).ok()?)?.cmp(&parse_instant(text)?))
}
