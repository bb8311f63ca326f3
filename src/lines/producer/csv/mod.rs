//! Turns each row of CSV into a line with a JSON object, which the parser then treats like any other line.
//!
//! The header names the columns, and shows the separator. A title above it and empty rows are left out. Whatever could
//! be read in two ways is an error.

mod cells;
mod head;
mod header;
mod quotes;
mod times;
mod unread;

use csv_core::ReadRecordResult;
use kt_client::props::Properties;
use kt_formats::text::Block;

pub use self::cells::{CellType, EmptyCell, Fields};
use self::head::Head;
pub use self::head::Layout;
use self::header::Header;
use self::quotes::Quotes;
pub(super) use self::unread::UnreadRows;
use super::Error;
use super::source::{Notes, SplitError, Splitter, as_text};

/// It follows the key in a line.
const KEY_END: &str = "\0";
/// Excel has at most 16,384.
const MAX_COLUMNS: usize = 65_536;
/// The first is the default.
const SEPARATORS: [u8; 4] = *b",;\t|";

/// How rows become records.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Csv {
    /// `None` takes the one that the header has most often.
    pub separator: Option<u8>,
    pub key_column: Option<String>,
    /// The user's types, which override those of the schema.
    pub types: Vec<(String, CellType)>,
    pub fields: Option<Fields>,
}

#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CsvError {
    #[error(
        "the first row must name the columns, but begins with a number; add a row of names, or remove a title above it"
    )]
    NoHeader,
    #[error(
        "it is unclear whether '{first}' is the header, or a title above the header '{second}'. Remove a title, or name \
         a column of the header with --key-column or --column-type NAME=text"
    )]
    UnclearTitle { first: String, second: String },
    #[error("the first row has the name '{0}' twice; give each column its own")]
    RepeatedName(String),
    #[error("there is no column '{name}'; the first row has: {all}")]
    NoColumn { name: String, all: String },
    #[error(
        "it has a cell in column {0}, which has no name in the first row. If a cell contains the separator, put it in \
         quotes; if the first row is a title, remove it"
    )]
    UnnamedColumn(usize),
    #[error("it ends before the column '{0}'; an empty cell needs its separator too")]
    ShortRow(String),
    #[error(
        "it contains '{}', but the first row has only one column. If that row is a title, remove it; otherwise add \
         '--csv-separator ,'",
        .0.escape_ascii()
    )]
    OtherSeparator(u8),
    #[error("the column '{column}' has '{cell}', which is not {expected}")]
    Cell {
        column: String,
        cell: String,
        expected: &'static str,
    },
    #[error(
        "the first row has both ',' and '{}', so its separator is unclear; name the right one with --csv-separator",
        .0.escape_ascii()
    )]
    UnclearSeparator(u8),
    #[error(
        "in a file with semicolons, the point of {0} may group thousands. If it does, save the file without grouping; \
         if it is a decimal point, add --csv-separator ';'"
    )]
    UnclearPoint(String),
    #[error("a cell goes on after its closing quote; put the whole cell in quotes, and double the quotes inside it")]
    TextAfterQuote,
    #[error("its key has a zero byte")]
    ZeroInKey,
    #[error("a quote in this row is not closed; close it, or put its cell in quotes and double it")]
    OpenQuote,
    #[error("it has more than {MAX_COLUMNS} cells")]
    TooManyCells,
    #[error("it is not UTF-8; save the file as 'CSV UTF-8', or convert it with iconv")]
    NotUtf8,
}

impl Csv {
    /// Makes the line reader split the lines of rows. An empty key is null.
    pub fn configure_reader(&self, props: &mut Properties) {
        if self.key_column.is_some() {
            props.set("parse.key", "true");
            props.set("key.separator", KEY_END);
            props.set("null.marker", "");
        }
    }
}

pub(super) struct Rows {
    csv: Csv,
    /// `None` once the header has been found.
    head: Option<Head>,
    separator: u8,
    reader: Option<csv_core::Reader>,
    quotes: Quotes,
    /// Follows the input before its blanks are removed, if it has some after its separators.
    quotes_with_blanks: Option<Quotes>,
    header: Option<Header>,
    /// The cells of the open row, and where each ends. Only the first `bytes` and `cells` are in use.
    content: Vec<u8>,
    ends: Vec<usize>,
    bytes: usize,
    cells: usize,
    line: Vec<u8>,
    lines: LineCounter,
    notes: Notes,
    leaves_rows_unread: bool,
}

/// Counts lines that end with `\n`, `\r\n` or `\r`.
#[derive(Clone, Copy, Debug, Default)]
struct LineCounter {
    ended: u64,
    is_after_return: bool,
    /// The line in which the open row has begun.
    of_row: Option<u64>,
}

impl LineCounter {
    fn add(&mut self, input: &[u8]) {
        let mut start = 0;

        for end in memchr::memchr2_iter(b'\r', b'\n', input).chain([input.len()]) {
            if end > start {
                self.of_row.get_or_insert(self.ended + 1);
                self.is_after_return = false;
            }
            if let Some(&byte) = input.get(end) {
                self.ended += u64::from(byte == b'\r' || !self.is_after_return);
                self.is_after_return = byte == b'\r';
            }
            start = end + 1;
        }
    }

    fn current(&self) -> u64 {
        self.of_row.unwrap_or(self.ended + 1)
    }
}

impl Rows {
    pub fn new(csv: Csv) -> Self {
        Self {
            head: Some(Head::new(csv.separator)),
            csv,
            separator: SEPARATORS[0],
            reader: None,
            quotes: Quotes::default(),
            quotes_with_blanks: None,
            header: None,
            content: vec![0; 1024],
            ends: vec![0; 64],
            bytes: 0,
            cells: 0,
            line: Vec::new(),
            lines: LineCounter::default(),
            notes: Notes::default(),
            leaves_rows_unread: false,
        }
    }

    /// Starts to read rows as soon as the header is known.
    fn begin(&mut self, has_ended: bool, block: &mut Block) -> Result<(), SplitError> {
        let Some(head) = &self.head else { return Ok(()) };
        let Some(layout) = head.layout(&self.csv, has_ended)? else {
            return Ok(());
        };
        let input = self.head.take().map(Head::into_input).unwrap_or_default();

        self.separator = layout.separator;
        self.csv.separator = layout.is_separator_named.then_some(layout.separator);
        self.reader = Some(csv_core::ReaderBuilder::new().delimiter(self.separator).build());
        self.quotes_with_blanks = layout.has_blanks.then(Quotes::default);

        let (skipped, table) = input.split_at(layout.start);
        self.lines.add(skipped);
        self.lines.of_row = None;
        if let Some(title) = layout.title {
            let line = self.lines.current();
            let note = format!("note: the header is in line {line}; '{title}' is skipped as a title");
            self.notes.warnings.push(note);
        }

        self.read_without_blanks(table, block)
    }

    fn read_without_blanks(&mut self, input: &[u8], block: &mut Block) -> Result<(), SplitError> {
        match &mut self.quotes_with_blanks {
            Some(quotes) => {
                let input = quotes.without_leading_blanks(input, self.separator);
                self.read(&input, block)
            }
            None => self.read(input, block),
        }
    }

    fn read(&mut self, mut input: &[u8], block: &mut Block) -> Result<(), SplitError> {
        while let Some(reader) = &mut self.reader
            && !input.is_empty()
        {
            let (result, taken, bytes, cells) =
                reader.read_record(input, &mut self.content[self.bytes..], &mut self.ends[self.cells..]);
            self.lines.add(&input[..taken]);
            self.quotes.check(&input[..taken], self.separator)?;
            input = &input[taken..];
            self.bytes += bytes;
            self.cells += cells;

            match result {
                ReadRecordResult::OutputFull => self.content.resize(self.content.len() * 2, 0),
                ReadRecordResult::OutputEndsFull if self.ends.len() >= MAX_COLUMNS => {
                    return Err(CsvError::TooManyCells.into());
                }
                ReadRecordResult::OutputEndsFull => self.ends.resize(self.ends.len() * 2, 0),
                ReadRecordResult::Record => {
                    self.end_row(block)?;
                    self.lines.of_row = None;
                }
                ReadRecordResult::InputEmpty | ReadRecordResult::End => {}
            }
        }
        Ok(())
    }

    fn end_row(&mut self, block: &mut Block) -> Result<(), SplitError> {
        let row = std::str::from_utf8(&self.content[..self.bytes]).map_err(|_| CsvError::NotUtf8)?;
        let mut cells = Vec::with_capacity(self.cells);
        let mut start = 0;
        for &end in &self.ends[..self.cells] {
            cells.push(row.get(start..end).ok_or(CsvError::NotUtf8)?);
            start = end;
        }
        self.bytes = 0;
        self.cells = 0;

        if cells.iter().all(|cell| cell.trim().is_empty()) {
            return Ok(());
        }
        let Some(header) = &mut self.header else {
            let header = self.header.insert(Header::read(&cells, &self.csv, self.separator)?);
            self.notes.header_doubt = header.doubt();
            return Ok(());
        };
        if header.is_repeated_by(&cells) {
            return Ok(());
        }

        // A title without separators hides which one the rows have.
        if header.has_one_column()
            && self.csv.separator.is_none()
            && let Some(other) = cells[0].bytes().find(|byte| SEPARATORS[1..].contains(byte))
        {
            return Err(CsvError::OtherSeparator(other).into());
        }

        self.line.clear();
        header.write(&cells, &mut self.line, &mut self.notes.warnings)?;
        block.push(as_text(&self.line)?);
        self.notes.line_numbers.push(self.lines.current());
        Ok(())
    }
}

impl Splitter for Rows {
    fn feed(&mut self, bytes: &[u8], block: &mut Block) -> Result<(), SplitError> {
        let Some(head) = &mut self.head else {
            if self.leaves_rows_unread && self.quotes_with_blanks.is_none() {
                return self.read_ends(bytes, block);
            }
            return self.read_without_blanks(bytes, block);
        };

        head.add(bytes);
        self.begin(false, block)
    }

    fn end(&mut self, block: &mut Block) -> Result<(), SplitError> {
        // A line end finishes the last row, unless it is inside quotes.
        self.feed(b"\n", block)?;
        self.begin(true, block)?;

        if self.bytes + self.cells > 0 || self.head.as_ref().is_some_and(Head::has_open_quote) {
            return Err(CsvError::OpenQuote.into());
        }
        Ok(())
    }

    fn take_notes(&mut self) -> Notes {
        std::mem::take(&mut self.notes)
    }

    fn leave_rows_unread(&mut self) {
        self.leaves_rows_unread = true;
    }

    fn locate(&self, _: u64, why: SplitError) -> Error {
        let has_open_quote = matches!(self.quotes, Quotes::Open { spans_lines: true })
            || self.head.as_ref().is_some_and(Head::has_open_quote);
        let why = match why {
            SplitError::TooLong(_) if has_open_quote => CsvError::OpenQuote.into(),
            why => why,
        };

        let number = match &self.head {
            Some(head) => {
                let mut lines = LineCounter::default();
                lines.add(head.before_rows());
                lines.ended + 1
            }
            None => self.lines.current(),
        };
        Error::BadRow { number, why }
    }

    fn open_bytes(&self) -> usize {
        self.head.as_ref().map_or(0, Head::bytes) + self.bytes + self.cells
    }
}
