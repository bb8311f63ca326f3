//! The records of a block of lines, and where in the input they are.

use kt_changes::writes::{Block, Details};

use super::hints;
use super::source::Notes;
use crate::json_record::JsonRecord;

/// The records of some lines, up to the first line that is wrong.
#[derive(Debug, Default)]
pub struct Records {
    pub(super) block: Block,
    /// The line number of each record.
    pub(super) lines: Vec<u64>,
    /// The number of that line, and why.
    pub(super) wrong: Option<(u64, String)>,
    /// Sentences for the user.
    pub(super) warnings: Vec<String>,
}

impl Records {
    pub(super) fn push(&mut self, JsonRecord { record, headers, .. }: JsonRecord) {
        let details = Details {
            partition: record.partition,
            timestamp: record.timestamp,
            headers,
        };

        self.block.push(record.key.as_deref(), record.value.as_deref(), details);
    }

    /// `first` is the number of the first record.
    pub(super) fn with_notes(mut self, first: u64, notes: Notes) -> Self {
        let wrong = self.wrong.as_mut().map(|(number, _)| number);

        if !notes.line_numbers.is_empty() {
            for number in self.lines.iter_mut().chain(wrong) {
                *number = notes.line_numbers[(*number - first) as usize];
            }
        }
        self.warnings.extend(notes.warnings);
        self.block.harms.extend(notes.header_doubt.map(hints::about_header));
        self
    }
}
