//! The conditions of `--filter`: on a record's key, value or headers, or on fields of a key or value that is JSON.
//!
//! A filter has three possible results: yes, no, and unknown. The result is unknown if the filter cannot be evaluated
//! for a record, for example because the value is not JSON. Commands that write use that result as it is. Commands that
//! only show records fall back to a best guess, and count such records for a note at the end. They fail if a filter
//! has only guessed. Commands that write or commit also need a record that has the filter's field: see
//! [`Filter::unmatched_field`].
//!
//! Read `parse` first, which turns text into a condition, and then `evaluate`, which applies it. `unknown` lists the
//! reasons for an unknown result, `sieve` is a fast path that avoids parsing JSON, and `spelling` chooses between
//! Avro's two JSON encodings. `sightings` and `names` notice a field that no record has.

mod evaluate;
mod names;
mod parse;
mod sieve;
mod sightings;
mod spelling;
#[cfg(test)]
mod tests;
mod unknown;

use std::cmp::Ordering;
use std::sync::OnceLock;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};

use fancy_regex::Regex;
use kt_common::words::count;
use kt_formats::check::Truth;

pub use self::names::FieldNames;
use self::sieve::Prefilter;
use self::sightings::Sightings;
use self::unknown::Outcome;
pub use self::unknown::Reason;
use super::Received;
use super::path::{Part, Step};
use crate::jq::{Jq, Json};

/// A condition that a record must meet.
#[derive(Debug)]
pub struct Filter {
    text: String,
    condition: Condition,
    sightings: Sightings,
    /// Whether the result was known for any record that has the key, value or header that the filter tests.
    has_judged: AtomicBool,
    /// How many records were shown or skipped although this filter could not be evaluated for them.
    unevaluated: AtomicUsize,
    /// The place of the first such record, and the reason.
    first_unevaluated: OnceLock<String>,
}

/// A filter has only guessed, so it is unknown which records match.
#[derive(Debug, thiserror::Error)]
#[error("filter '{0}' could judge no record, so it is unknown which records match")]
pub struct NothingJudged(String);

#[derive(Debug)]
struct Condition {
    field: Field,
    /// The field, as it was typed.
    name: String,
    test: Test,
    is_negated: bool,
    /// Whether a match in the key is enough, as in `key|value~a`. The field is then the value.
    includes_key: bool,
}

/// The round of filtering. Some records are filtered twice: first to preselect them, and again when they are shown. A
/// record with an unknown result is counted for the notes at the end, and must be counted in only one of the rounds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Pass {
    /// An accepted record is tested again later, so only a rejected one is counted now.
    Preselection,
    Final,
    /// The record may never be shown, so nothing is counted. An unknown result is an error.
    Ahead,
}

/// The part of a record that a condition tests.
#[derive(Debug)]
enum Field {
    Whole(Part),
    /// The fields at a path inside a JSON key or value.
    Inside(Part, Fields),
    Header(String),
}

#[derive(Debug)]
enum Test {
    /// The field equals any of `texts`, which are the ways to read the operand. The first is exactly as it was typed,
    /// and the last is without the blanks and quotes around it: `key="a"` matches both `"a"` and `a`. With `or_null`, a
    /// null or missing field matches too.
    Equals {
        texts: Vec<String>,
        or_null: bool,
    },
    Matches(Regex),
    /// The field is less or greater than the text, or also equal to it. Numbers are compared as numbers.
    Compares {
        wanted_order: Ordering,
        or_equal: bool,
        text: String,
    },
    /// The value, as JSON, meets a condition in jq's language. [`Condition::field`] is then only the first field that
    /// the condition names.
    Jq(Jq),
}

/// A path into JSON, which finds the fields there. It can find several, as `items[].price` does.
#[derive(Debug)]
struct Fields {
    /// The path, applied to the whole key or value.
    path: Jq,
    /// A plain path with `[]`, which skips the items that it cannot enter. `path` ends with an error at the first.
    skipping_path: Option<Jq>,
    /// A fast test that rejects most records without parsing them.
    prefilter: Option<Box<Prefilter>>,
    /// The path as a list of steps. It is empty if `is_jq` is set.
    steps: Vec<Step>,
    /// Whether the user has written the path in jq's language.
    is_jq: bool,
}

impl Fields {
    /// Like `results`, but skips the errors, and returns nothing if the bytes are not JSON.
    fn values(&self, json: &[u8]) -> impl Iterator<Item = Json> {
        let results = self.results(json).into_iter().flatten();
        results.filter_map(Result::ok)
    }

    /// Returns the fields at the path. A missing field is null. Returns `None` if the bytes are not JSON.
    fn results(&self, json: &[u8]) -> Option<impl Iterator<Item = Result<Json, String>>> {
        let input = self.path.parse_input(json).ok()?;

        Some(self.path.run(input.clone()).flat_map(move |result| {
            let others = match (&result, &self.skipping_path) {
                (Err(_), Some(path)) => Some(path.run(input.clone())),
                _ => None,
            };

            others.into_iter().flatten().chain([result])
        }))
    }
}

fn bytes_of<'a>(record: &Received<'a>, part: Part) -> Option<&'a [u8]> {
    match part {
        Part::Key => record.key,
        Part::Value => record.value,
    }
}

impl Field {
    /// Whether a record has any bytes for the test to read. A tombstone has none, whatever the format of its topic.
    fn has_data(&self, record: &Received<'_>) -> bool {
        match self {
            Self::Whole(part) | Self::Inside(part, _) => bytes_of(record, *part).is_some_and(|bytes| !bytes.is_empty()),
            Self::Header(_) => self.is_in(record),
        }
    }

    /// Whether a record has this field, and it is not null.
    fn is_in(&self, record: &Received<'_>) -> bool {
        match self {
            Self::Whole(part) => bytes_of(record, *part).is_some(),
            Self::Inside(part, fields) => {
                let Some(json) = bytes_of(record, *part) else {
                    return false;
                };
                if fields
                    .prefilter
                    .as_ref()
                    .is_some_and(|prefilter| prefilter.is_absent(json))
                {
                    return false;
                }
                fields.values(json).any(|field| !field.is_null())
            }
            Self::Header(name) => record.headers.iter().any(|(header, _)| header == name),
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
        let condition = parse::condition(text).map_err(|why| format!("filter '{text}': {why}"))?;

        Ok(Self {
            text: text.to_owned(),
            sightings: Sightings::of(&condition, text),
            condition,
            has_judged: AtomicBool::new(false),
            unevaluated: AtomicUsize::new(0),
            first_unevaluated: OnceLock::new(),
        })
    }

    /// Whether a record passes. A null or missing field equals only `null`, and what is not JSON has no fields.
    /// If several headers have the name, or several fields the path, one match is enough.
    ///
    /// # Errors
    /// The regular expression gave up.
    pub fn test(&self, record: &Received<'_>) -> Result<bool, String> {
        Self::test_all(std::slice::from_ref(self), record)
    }

    pub fn evaluate(&self, record: &Received<'_>) -> Outcome {
        self.note_field_presence(record);
        self.judge(record)
    }

    #[inline]
    fn judge(&self, record: &Received<'_>) -> Outcome {
        let outcome = self.condition.evaluate(record);

        let is_first_judgement = !self.has_judged.load(Relaxed)
            && !matches!(outcome, Truth::Unknown(_))
            && self.condition.field.has_data(record);
        if is_first_judgement {
            self.has_judged.store(true, Relaxed);
        }

        if self.condition.is_negated && outcome == Truth::Yes && self.condition.field.has_data(record) {
            self.sightings.note_negated_match();
        }
        outcome
    }

    /// For the end of a command that has shown or skipped records by [`Self::test_all`].
    ///
    /// # Errors
    /// A filter could not be evaluated for any of the records that it had to decide.
    pub fn ensure_judged(filters: &[Self]) -> Result<(), NothingJudged> {
        let has_only_guessed =
            |filter: &&Self| filter.unevaluated.load(Relaxed) > 0 && !filter.has_judged.load(Relaxed);

        match filters.iter().find(has_only_guessed) {
            Some(filter) => Err(NothingJudged(filter.text.clone())),
            None => Ok(()),
        }
    }

    /// Whether a record passes all `filters`. If one filter rejects it, the result is no, even if others cannot be
    /// evaluated.
    pub fn evaluate_all<'a>(filters: &'a [Self], record: &Received<'_>) -> Truth<(&'a Self, Reason)> {
        filters.iter().for_each(|filter| filter.note_field_presence(record));

        let evaluate = |filter: &'a Self| {
            filter
                .judge(record)
                .map_reason(|unevaluated| (filter, unevaluated.reason))
        };
        Truth::all(filters.iter().map(evaluate))
    }

    /// Returns the error message for a command that cannot continue after an unknown result.
    pub fn explain(&self, record: &Received<'_>, reason: &Reason) -> String {
        format!(
            "filter '{}' cannot be evaluated for the record at {}: {reason}",
            self.text,
            place_of(record)
        )
    }

    /// Whether to show a record. If a filter cannot be evaluated, the record counts as lacking the field, so this is
    /// not suitable for assertions or for deciding what to write.
    ///
    /// # Errors
    /// A regular expression gave up.
    pub fn test_all(filters: &[Self], record: &Received<'_>) -> Result<bool, String> {
        Self::shows(filters, record, Pass::Final)
    }

    /// Like [`Self::test_all`], in the round of filtering that `pass` names.
    pub(super) fn shows(filters: &[Self], record: &Received<'_>, pass: Pass) -> Result<bool, String> {
        filters.iter().for_each(|filter| filter.note_field_presence(record));

        for filter in filters {
            match filter.judge(record) {
                Truth::Yes => {}
                Truth::No => return Ok(false),
                Truth::Unknown(_) if pass == Pass::Ahead => return Err(String::new()),
                Truth::Unknown(_) => return Self::shows_despite_unknown(filters, record, pass),
            }
        }
        Ok(true)
    }

    /// Handles a record for which a filter's result is unknown. This is separate from [`Self::shows`], because carrying
    /// a reason along would slow down every record.
    #[cold]
    fn shows_despite_unknown(filters: &[Self], record: &Received<'_>, pass: Pass) -> Result<bool, String> {
        // All filters are evaluated again, because a later one may still reject the record.
        let (unknown_filter, reason) = match Self::evaluate_all(filters, record) {
            Truth::Yes => return Ok(true),
            Truth::No => return Ok(false),
            Truth::Unknown((filter, reason @ Reason::CostlyRegex)) => return Err(filter.explain(record, &reason)),
            Truth::Unknown(unknown) => unknown,
        };

        // No filter says no. So the record is shown, unless the best guess of a filter with an unknown result is no.
        let is_hidden_by =
            |filter: &Self| matches!(filter.evaluate(record), Truth::Unknown(unevaluated) if !unevaluated.best_guess);
        let is_shown = !filters.iter().any(is_hidden_by);

        let is_tested_again = pass == Pass::Preselection && is_shown;
        if !is_tested_again {
            unknown_filter.unevaluated.fetch_add(1, Relaxed);
            unknown_filter
                .first_unevaluated
                .get_or_init(|| format!("{}: {reason}", place_of(record)));
        }
        Ok(is_shown)
    }

    /// Whether the filter runs the user's jq code, which can read the environment and may never terminate.
    pub fn has_code(&self) -> bool {
        matches!(self.condition.test, Test::Jq(_))
            || matches!(&self.condition.field, Field::Inside(_, fields) if fields.is_jq)
    }

    /// Whether it parses most records. Other filters only search their bytes.
    pub(super) fn parses_json(&self) -> bool {
        match (&self.condition.field, &self.condition.test) {
            (_, Test::Equals { .. }) => false,
            (Field::Inside(..), _) | (_, Test::Jq(_)) => true,
            (Field::Whole(_) | Field::Header(_), _) => false,
        }
    }

    /// The filter as it was typed.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Whether the filter tests nothing but the key, and so treats a key's values and its tombstone alike.
    pub fn is_about_key(&self) -> bool {
        matches!(
            self.condition.field,
            Field::Whole(Part::Key) | Field::Inside(Part::Key, _)
        )
    }

    /// Splits the filter's text into its field and the rest, such as `value.total` and `>=10`.
    pub fn field_and_condition(&self) -> (&str, &str) {
        let name = &self.condition.name;
        (
            name,
            self.text.trim_start().strip_prefix(name.as_str()).unwrap_or(&self.text),
        )
    }

    /// The text or pattern that the filter compares its field with.
    pub fn wanted(&self) -> Option<&str> {
        match &self.condition.test {
            Test::Equals { texts, .. } => texts.last().map(String::as_str),
            Test::Compares { text, .. } => Some(text),
            Test::Matches(regex) => Some(regex.as_str()),
            Test::Jq(_) => None,
        }
    }

    /// The values that a record has in the filter's field, without nulls.
    pub fn found(&self, record: &Received<'_>) -> Vec<String> {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        match &self.condition.field {
            Field::Whole(part) => bytes_of(record, *part).map(text).into_iter().collect(),
            Field::Inside(part, fields) => {
                let fields = bytes_of(record, *part).into_iter().flat_map(|json| fields.values(json));
                fields
                    .filter(|field| !field.is_null())
                    .map(|field| text(&text_of(&field)))
                    .collect()
            }
            Field::Header(name) => record
                .headers
                .iter()
                .filter(|(header, _)| header == name)
                .filter_map(|(_, value)| value.map(text))
                .collect(),
        }
    }

    /// The notes to show the user at the end: how many records could not be evaluated, and which fields no record had.
    pub fn notes(filters: &[Self]) -> impl Iterator<Item = String> {
        let unevaluated = filters.iter().filter_map(|filter| {
            let first = filter.first_unevaluated.get()?;
            let records = count(filter.unevaluated.load(Relaxed), "record");
            Some(format!(
                "filter '{}' could not be evaluated for {records}, first at {first}",
                filter.text
            ))
        });

        unevaluated.chain(Self::unseen_fields(filters))
    }
}

fn place_of(record: &Received<'_>) -> String {
    match record.topic {
        // The record comes from a file.
        "" => format!("offset {}", record.offset),
        topic => format!("offset {} of {topic}-{}", record.offset, record.partition),
    }
}

fn text_of(field: &Json) -> Vec<u8> {
    let mut text = Vec::new();
    field.write(false, &mut text);
    text
}
