//! Collects the failed records of a run by their cause, for one summary at its end.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use kt_client::ApiError;
use kt_client::producer::record::Failure;
use kt_common::words::count;

/// How many ranges of lines the summary lists for each cause.
const MAX_RANGES: usize = 10;
/// Beyond this many causes, errors with the same code count as one.
const MAX_CAUSES: usize = 10;

/// Line numbers, with a bit for each. The lines of a failed partition are scattered over the whole input.
#[derive(Debug, Default)]
struct LineSet(BTreeMap<u64, u64>);

impl LineSet {
    fn insert(&mut self, line: u64) {
        *self.0.entry(line / 64).or_default() |= 1 << (line % 64);
    }

    fn iter(&self) -> impl Iterator<Item = u64> {
        self.0.iter().flat_map(|(&word, &bits)| {
            let set_bits = (0..64).filter(move |bit| bits & (1 << bit) != 0);
            set_bits.map(move |bit| word * 64 + bit)
        })
    }

    /// `line 7`, `lines 1-3, 7`, or the first ranges and the number of other lines.
    fn describe(&self) -> String {
        let mut ranges = Vec::<RangeInclusive<u64>>::new();
        let mut others = 0;
        for line in self.iter() {
            match ranges.pop_if(|last| last.end() + 1 == line) {
                Some(last) => ranges.push(*last.start()..=line),
                None if ranges.len() < MAX_RANGES => ranges.push(line..=line),
                None => others += 1,
            }
        }

        let text = |range: &RangeInclusive<u64>| {
            if range.start() == range.end() {
                range.start().to_string()
            } else {
                format!("{}-{}", range.start(), range.end())
            }
        };
        let list = ranges.iter().map(text).collect::<Vec<_>>().join(", ");

        match (self.iter().nth(1), others) {
            (None, _) => format!("line {list}"),
            (Some(_), 0) => format!("lines {list}"),
            (Some(_), _) => format!("lines {list} and {others} more"),
        }
    }
}

#[derive(Debug)]
struct Cause {
    /// The first of its kind.
    error: ApiError,
    not_written: LineSet,
    unknown: LineSet,
}

/// Messages about different records differ in their sizes, offsets and timestamps.
fn is_alike(one: &ApiError, other: &ApiError) -> bool {
    let is_wording = |byte: &u8| !byte.is_ascii_digit();
    one.text() == other.text()
        || one
            .text()
            .bytes()
            .filter(is_wording)
            .eq(other.text().bytes().filter(is_wording))
}

#[derive(Debug, Default)]
pub struct Failures {
    causes: Vec<Cause>,
    all: LineSet,
    not_written: u64,
    unknown: u64,
}

impl Failures {
    /// Returns whether this is the first failure with its cause.
    pub fn add(&mut self, failure: &Failure) -> bool {
        let error = &failure.record.error;
        let is_full = self.causes.len() >= MAX_CAUSES;
        let matches = |cause: &Cause| cause.error.code == error.code && (is_full || is_alike(&cause.error, error));

        let known = self.causes.iter().position(matches);
        let index = known.unwrap_or(self.causes.len());
        if known.is_none() {
            self.causes.push(Cause {
                error: error.clone(),
                not_written: LineSet::default(),
                unknown: LineSet::default(),
            });
        }

        self.all.insert(failure.line);
        if failure.may_be_written {
            self.causes[index].unknown.insert(failure.line);
            self.unknown += 1;
        } else {
            self.causes[index].not_written.insert(failure.line);
            self.not_written += 1;
        }

        known.is_none()
    }

    pub fn is_empty(&self) -> bool {
        self.causes.is_empty()
    }

    pub fn has_unknown(&self) -> bool {
        self.unknown > 0
    }

    /// In ascending order.
    pub fn lines(&self) -> impl Iterator<Item = u64> {
        self.all.iter()
    }

    pub fn summary(&self, written: u64) -> Vec<String> {
        let written = count(written as usize, "record");
        let mut summary = vec![format!(
            "{written} written, {} not written, {} unknown",
            self.not_written, self.unknown
        )];

        for cause in &self.causes {
            // A single cause stands right above the summary.
            let reason = match self.causes.len() {
                1 => String::new(),
                _ => format!(" ({})", cause.error.full_text()),
            };

            for (label, lines) in [("not written", &cause.not_written), ("unknown", &cause.unknown)] {
                if !lines.0.is_empty() {
                    summary.push(format!("  {label}: {}{reason}", lines.describe()));
                }
            }
        }

        if self.has_unknown() {
            summary.push("the topic may have the unknown records, so sending them again can duplicate them".to_owned());
        }
        summary
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_listed_as_a_limited_number_of_ranges() {
        let describe = |lines: Vec<u64>| {
            let mut set = LineSet::default();
            lines.into_iter().for_each(|line| set.insert(line));
            set.describe()
        };

        assert_eq!(describe(vec![7]), "line 7");
        assert_eq!(describe(vec![65, 1, 64, 63]), "lines 1, 63-65");
        assert_eq!(
            describe((1..30).step_by(2).collect()),
            "lines 1, 3, 5, 7, 9, 11, 13, 15, 17, 19 and 5 more"
        );
    }
}
