//! Lets other threads read most rows. The thread that reads the input only finishes the row that spans two chunks, and
//! checks that the next rows begin and end outside of quotes.

use kt_formats::text::Block;

use super::header::Header;
use super::quotes::Quotes;
use super::{Csv, LineCounter, Rows};
use crate::producer::source::SplitError;

/// Whole rows, and what it takes to read them.
#[derive(Debug)]
pub(in crate::producer) struct UnreadRows {
    bytes: Vec<u8>,
    header: Header,
    separator: u8,
    is_separator_named: bool,
    lines: LineCounter,
}

impl UnreadRows {
    /// Adds their records, and the lines at which these begin. An error has the number of its line.
    pub fn read(self, block: &mut Block, line_numbers: &mut Vec<u64>) -> Result<(), (u64, String)> {
        // A new reader would take a byte order mark in the first row for that of the file.
        let mut reader = csv_core::ReaderBuilder::new().delimiter(self.separator).build();
        reader.read_record(b"\n", &mut [0], &mut [0]);

        let csv = Csv {
            separator: self.is_separator_named.then_some(self.separator),
            ..Csv::default()
        };
        let mut rows = Rows {
            head: None,
            separator: self.separator,
            reader: Some(reader),
            header: Some(self.header),
            lines: self.lines,
            ..Rows::new(csv)
        };

        let read = rows.read(&self.bytes, block);
        line_numbers.append(&mut rows.notes.line_numbers);
        read.map_err(|why| (rows.lines.current(), why.to_string()))
    }
}

impl Rows {
    /// Reads up to the first line end and after the last one. If it can, it leaves the rows between them in the notes.
    pub(super) fn read_ends(&mut self, input: &[u8], block: &mut Block) -> Result<(), SplitError> {
        let first_end = memchr::memchr(b'\n', input).map_or(input.len(), |at| at + 1);
        let (start, rest) = input.split_at(first_end);
        self.read(start, block)?;

        let last_end = memchr::memrchr(b'\n', rest).map_or(0, |at| at + 1);
        let (middle, end) = rest.split_at(last_end);

        // The caller would add further rows to an empty block, and those of `end` would overtake the middle too.
        let keeps_order = block.lines().len() > 0 && !end.contains(&b'\r');
        let header = self.header.as_ref().filter(|header| !header.may_warn());
        let Some(header) = header.filter(|_| keeps_order && self.are_whole_rows(middle)) else {
            return self.read(rest, block);
        };

        self.notes.unread_rows = Some(UnreadRows {
            bytes: middle.to_vec(),
            header: header.clone(),
            separator: self.separator,
            is_separator_named: self.csv.separator.is_some(),
            lines: self.lines,
        });
        self.lines.add(middle);
        self.lines.of_row = None;

        self.read(end, block)
    }

    /// Whether lines that come next begin and end between two rows.
    fn are_whole_rows(&self, lines: &[u8]) -> bool {
        let mut quotes = self.quotes;
        if lines.is_empty() || !matches!(quotes, Quotes::BeforeCell) {
            return false;
        }

        quotes.check(lines, self.separator).is_ok() && matches!(quotes, Quotes::BeforeCell)
    }
}
