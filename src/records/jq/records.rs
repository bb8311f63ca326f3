//! Runs an expression on a record, without writing the record as JSON and parsing that again.

use qj::jq::value::{Number, Object, Value};

use super::binary::{self, Miss};
use super::machine::Stop;
use super::reads::Reads;
use super::{Jq, Json, comparisons, json, syntax};
use crate::{Decoded, Received};

/// The usual ways to reach the fields of a value that is JSON text, without their blanks.
const VALUE_READERS: [&str; 3] = [
    ".value|fromjson",
    ".value|select(.!=null)|fromjson",
    ".value|values|fromjson",
];

/// An expression whose input may be a record's line in `-o jsonl`.
#[derive(Debug)]
pub(super) struct RecordJq {
    whole: Jq,
    /// Whether it is safe to run ahead of a record's turn.
    pub always_ends: bool,
    /// What follows one of [`VALUE_READERS`].
    of_value: Option<Jq>,
    /// The whole expression for a line with a binary part, if it may read that.
    of_binary: Option<Jq>,
}

/// A form of an expression, with the input that it takes.
#[derive(Debug)]
pub(super) struct Run<'a> {
    jq: &'a Jq,
    input: Json,
}

/// Why an expression has stopped.
#[derive(Debug, thiserror::Error)]
pub enum Failure {
    #[error("{0}")]
    Expression(String),
    #[error(
        "the expression reads .{part}, but {} is not text, and would pass for null; read .{part}_base64 too, which \
         'kt produce' imports, or name its schema",
        offset.as_ref().map_or_else(|| format!("a header's {part}"), |offset| format!("the {part} at offset {offset}"))
    )]
    Binary { part: String, offset: Option<String> },
    #[error(transparent)]
    Output(#[from] std::io::Error),
}

impl From<Stop> for Failure {
    fn from(stop: Stop) -> Self {
        if let Stop::HaltError(message) = &stop
            && let Some(Miss { part, offset }) = Miss::of(message)
        {
            return Self::Binary { part, offset };
        }

        Self::Expression(stop.to_string())
    }
}

impl RecordJq {
    /// # Errors
    /// As [`Jq::compile`].
    pub fn compile(code: &str) -> Result<Self, String> {
        let whole = Jq::compile(code)?;
        let checked = syntax::parse(code)?.and_then(|tree| binary::checked(code, &tree));

        Ok(Self {
            whole,
            always_ends: !super::may_not_end(code),
            of_value: after_value_reader(code).and_then(|rest| Jq::compile(rest).ok()),
            of_binary: checked.as_deref().map(Jq::compile).transpose()?,
        })
    }

    /// # Errors
    /// The bytes are not one JSON value.
    pub fn on_json(&self, json: &[u8]) -> Result<Run<'_>, Failure> {
        let jq = match &self.of_binary {
            Some(checked) if binary::may_be_in(json) => checked,
            _ => &self.whole,
        };

        let input = jq.parse_input(json).map_err(Failure::Expression)?;
        Ok(Run { jq, input })
    }

    /// Gives the results of a line whose `.value` is this text. Returns `None` if that takes the line itself.
    pub fn on_value(&self, value: &[u8]) -> Option<Run<'_>> {
        let jq = self.of_value.as_ref()?;
        let input = Json(json::parse_strict(value, &jq.reads)?);

        Some(Run { jq, input })
    }

    /// Gives the results that the record's line would. Returns `None` if that takes the line itself.
    pub fn on_record(&self, record: &Received<'_>) -> Option<Run<'_>> {
        if self.of_value.is_some()
            && let Some(value) = record.value
            && !record.value_decoded.is_json
        {
            return self.on_value(value);
        }

        let Reads::Fields(fields) = &self.whole.reads else {
            return None;
        };

        let mut object = Object::new();
        for (name, reads) in fields {
            let value = match name.as_str() {
                "topic" => Value::from(record.topic),
                "partition" => number(record.partition.into())?,
                "offset" => number(record.offset)?,
                "timestamp" => number(record.timestamp.ms()?)?,
                "key" => data(record.key, record.key_decoded, reads)?,
                "value" => data(record.value, record.value_decoded, reads)?,
                _ => return None,
            };
            object.insert(name.as_str().into(), value);
        }

        Some(Run {
            jq: &self.whole,
            input: Json(Value::Object(object)),
        })
    }
}

impl Run<'_> {
    /// Gives each result to `write`. Returns a warning if the expression has compared values of unlike types.
    ///
    /// # Errors
    /// The results before the failure have been written.
    pub fn write(self, mut write: impl FnMut(&Json) -> std::io::Result<()>) -> Result<Option<String>, Failure> {
        let (has_match, mismatch) = comparisons::observe(|| -> Result<bool, Failure> {
            let mut has_match = false;

            for result in self.jq.results(self.input) {
                let result = result?;
                has_match |= result.is_true();
                write(&result)?;
            }
            Ok(has_match)
        });

        // In `.n == 5 or .n == "5"`, the types of one `==` differ on purpose.
        let has_match = has_match?;
        let mismatch = mismatch.filter(|mismatch| !(mismatch.is_missed_match && has_match));
        Ok(mismatch.map(|mismatch| mismatch.warning()))
    }
}

/// Returns the rest of an expression that begins with one of [`VALUE_READERS`].
fn after_value_reader(code: &str) -> Option<&str> {
    let is_reader = |start: &str| VALUE_READERS.contains(&&*start.replace(char::is_whitespace, ""));
    if is_reader(code) {
        return Some(".");
    }
    // The rest would count its lines anew.
    if code.contains("$__loc__") {
        return None;
    }

    let mut splits = code.match_indices('|').take(3).map(|(at, _)| code.split_at(at));
    splits.find(|(start, _)| is_reader(start)).map(|(_, rest)| &rest[1..])
}

/// A literal keeps all digits.
fn number(number: i64) -> Option<Value> {
    Number::from_literal(itoa::Buffer::new().format(number).as_bytes()).map(Value::Number)
}

fn data(bytes: Option<&[u8]>, decoded: Decoded<'_>, reads: &Reads) -> Option<Value> {
    match bytes {
        None => Some(Value::Null),
        // The line has any other text as a string.
        Some(bytes) if decoded.is_json => json::parse_strict(bytes, reads),
        Some(bytes) => std::str::from_utf8(bytes).ok().map(Value::from),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_way_to_read_a_binary_part_is_noticed() {
        let line = br#"{"offset":3,"key":"k","value_base64":"/w==","headers":[{"key":"h","value_base64":"/w=="}]}"#;
        let run = |code| {
            RecordJq::compile(code)
                .unwrap()
                .on_json(line)
                .unwrap()
                .write(|_| Ok(()))
        };

        for code in [
            ".value",
            r#"."value"?"#,
            r#"try .["value"]"#,
            "(., 1).value // 0",
            "{key, value}",
            r#""\(.value.key)""#,
            ". as {$value} | 1",
            "del(.value)",
            ".headers[0].value",
            ".headers | from_entries",
        ] {
            assert!(matches!(run(code), Err(Failure::Binary { .. })), "{code}");
        }

        for code in [
            ".",
            ".key, .headers[].key",
            "select(.offset == 1) | .value",
            ".value // .value_base64",
            "with_entries(select(.value != null))",
        ] {
            assert!(run(code).is_ok(), "{code}");
        }
    }
}
