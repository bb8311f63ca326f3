//! Finds the header among the first rows, above which a sheet may have a title.
//!
//! A row is only taken for a title on evidence: the user or the schema names the columns of a later row, or a wider row
//! of names follows. A first row that is as wide as the others cannot be told from a header, so a suspicious one is
//! refused.

use std::borrow::Cow;
use std::ops::Range;

use super::header::looks_like_data;
use super::{Csv, CsvError, SEPARATORS};

/// How much of the input is searched.
const MAX_ROWS: usize = 12;
const MAX_BYTES: usize = 1 << 20;
/// What people write in a column of numbers if they have none.
const PLACEHOLDERS: [&str; 7] = ["n/a", "na", "nan", "null", "none", "unknown", "tbd"];

/// A row that is not empty.
struct Row {
    bytes: Range<usize>,
    /// How often it has each of [`SEPARATORS`] outside quotes.
    counts: [usize; SEPARATORS.len()],
    follows_empty_row: bool,
}

/// The input until the header is known.
#[derive(Default)]
pub(super) struct Head {
    input: Vec<u8>,
    rows: Vec<Row>,
    /// The user's separator, or that of Excel's line `sep=;`.
    separator: Option<u8>,
    /// How far the input has been cut into rows, and the state of the open row there.
    scanned: usize,
    row_start: usize,
    counts: [usize; SEPARATORS.len()],
    has_content: bool,
    is_in_cell: bool,
    is_quoted: bool,
    has_seen_empty_row: bool,
}

/// Where the table begins, and how its cells are separated.
#[derive(Debug)]
pub struct Layout {
    pub start: usize,
    pub separator: u8,
    /// Whether the user or the file names the separator.
    pub is_separator_named: bool,
    /// Whether the header has blanks after separators, which then belong to no cell.
    pub has_blanks: bool,
    pub title: Option<String>,
}

impl Layout {
    /// Finds the table in the start of a file, for a reader that has its own parser. `None` if there is no row.
    ///
    /// # Errors
    /// The header or its separator is unclear.
    pub fn find(start: &[u8], separator: Option<u8>) -> Result<Option<Self>, CsvError> {
        let mut head = Head::new(separator);
        head.add(&start[..start.len().min(2 * MAX_BYTES)]);
        head.add(b"\n");

        let has_ended = true;
        head.layout(&Csv::default(), has_ended)
    }
}

enum Search {
    Header(usize),
    NeedsRows,
}

impl Head {
    pub fn new(separator: Option<u8>) -> Self {
        Self {
            separator,
            ..Self::default()
        }
    }

    pub fn bytes(&self) -> usize {
        self.input.len()
    }

    pub fn into_input(self) -> Vec<u8> {
        self.input
    }

    /// The input before the first row, or before the open one.
    pub fn before_rows(&self) -> &[u8] {
        &self.input[..self.rows.first().map_or(self.row_start, |row| row.bytes.start)]
    }

    pub fn has_open_quote(&self) -> bool {
        self.is_quoted
    }

    pub fn add(&mut self, bytes: &[u8]) {
        self.input.extend_from_slice(bytes);

        while self.scanned < self.input.len() && !self.is_full() {
            if self.is_quoted {
                self.skip_quoted();
            } else {
                self.scan_byte();
            }
        }
    }

    fn is_full(&self) -> bool {
        self.rows.len() == MAX_ROWS || (!self.rows.is_empty() && self.scanned > MAX_BYTES)
    }

    fn skip_quoted(&mut self) {
        let rest = &self.input[self.scanned..];
        let quote = memchr::memchr(b'"', rest);

        self.has_content |= quote != Some(0);
        self.is_quoted = quote.is_none();
        self.scanned += quote.map_or(rest.len(), |at| at + 1);
    }

    fn scan_byte(&mut self) {
        let byte = self.input[self.scanned];
        let known = SEPARATORS.iter().position(|separator| *separator == byte);

        match byte {
            b'\r' | b'\n' => self.end_row(),
            // A quoted part does not begin the cell, so that the second half of a doubled quote opens again.
            b'"' if !self.is_in_cell => self.is_quoted = true,
            _ if known.is_some() || self.separator == Some(byte) => self.is_in_cell = false,
            b' ' => {}
            _ => {
                self.is_in_cell = true;
                self.has_content = true;
            }
        }

        if let Some(index) = known {
            self.counts[index] += 1;
        }
        self.scanned += 1;
    }

    fn end_row(&mut self) {
        let bytes = self.row_start..self.scanned;
        let counts = std::mem::take(&mut self.counts);
        let has_content = std::mem::take(&mut self.has_content);
        self.row_start = self.scanned + 1;
        self.is_in_cell = false;

        match self.input[bytes.clone()] {
            [b's', b'e', b'p', b'=', separator] if self.rows.is_empty() => {
                self.separator.get_or_insert(separator);
            }
            _ if has_content => self.rows.push(Row {
                bytes,
                counts,
                follows_empty_row: std::mem::take(&mut self.has_seen_empty_row),
            }),
            [] if self.input[..=self.scanned].ends_with(b"\r\n") => {}
            _ => self.has_seen_empty_row = true,
        }
    }

    /// Returns `None` while further rows may change the result.
    pub fn layout(&self, csv: &Csv, has_ended: bool) -> Result<Option<Layout>, CsvError> {
        let Some(first) = self.rows.first() else {
            return Ok(None);
        };

        let index = match self.search(csv, has_ended || self.is_full())? {
            Search::Header(index) => index,
            Search::NeedsRows => return Ok(None),
        };
        let header = &self.rows[index];
        let separator = self.separator_of(header)?;

        let after_separator = [separator, b' '];
        let has_blanks = separator != b' '
            && memchr::memmem::find(&self.input[header.bytes.clone()], &after_separator).is_some()
            && self.is_searched(header)
            && self.cells(header, separator).has_blanks;

        Ok(Some(Layout {
            start: header.bytes.start,
            separator,
            is_separator_named: self.separator.is_some(),
            has_blanks,
            title: (index > 0).then(|| self.excerpt(first)),
        }))
    }

    fn is_searched(&self, row: &Row) -> bool {
        row.bytes.len() <= MAX_BYTES
    }

    /// The user's separator, or the one that the row has most often. Names have commas more often than the others.
    fn separator_of(&self, row: &Row) -> Result<u8, CsvError> {
        if let Some(separator) = self.separator {
            return Ok(separator);
        }

        let others = SEPARATORS.into_iter().zip(row.counts).skip(1);
        match others.rev().max_by_key(|(_, count)| *count) {
            None | Some((_, 0)) => Ok(SEPARATORS[0]),
            Some((other, count)) if count > row.counts[0] => Ok(other),
            Some((other, _)) => Err(CsvError::UnclearSeparator(other)),
        }
    }

    fn text(&self, row: &Row) -> Cow<'_, str> {
        String::from_utf8_lossy(&self.input[row.bytes.clone()])
    }

    fn excerpt(&self, row: &Row) -> String {
        let text = self.text(row);
        let text = text.trim_matches([',', ';', '\t', '|', '"', ' ']);

        text.chars().take(40).collect()
    }

    fn cells(&self, row: &Row, separator: u8) -> Cells {
        Cells::of(&self.text(row), char::from(separator))
    }

    /// All rows, cut at the separator of the one with this index.
    fn table(&self, index: usize) -> Option<Vec<Cells>> {
        let separator = self.separator_of(&self.rows[index]).ok()?;

        Some(self.rows.iter().map(|row| self.cells(row, separator)).collect())
    }

    fn search(&self, csv: &Csv, is_complete: bool) -> Result<Search, CsvError> {
        if !self.rows.iter().all(|row| self.is_searched(row)) {
            return Ok(Search::Header(0));
        }

        let table = self.table(0).unwrap_or_default();
        if table.first().is_some_and(|first| first.has_columns_of(csv)) {
            return Ok(Search::Header(0));
        }

        // A first row with several names is no title by its width if the next row fits it.
        let is_regular = matches!(&table[..], [first, second, ..] if first.filled() > 1 && second.fits(first));
        for index in 1..self.rows.len() {
            let Some(table) = self.table(index) else { continue };

            let is_named = table[index].is_names() && table[index].has_columns_of(csv);
            if (is_named && index == 1) || (!is_regular && self.is_below_title(&table, index, is_named)) {
                return Ok(Search::Header(index));
            }
        }

        // A record is only held back for further rows if there is a reason for doubt.
        let may_be_title = match &table[..] {
            _ if self.is_first_set_apart() && self.is_unclear(&table, 0) => true,
            [first, second, ..] if is_regular => {
                (first.has_words() || first.is_sentence_above(second)) && self.is_unclear(&table, 0)
            }
            [first, second, ..] if first.texts.len() == 1 && second.texts.len() == 1 => {
                first.has_words() && self.is_unclear(&table, 0)
            }
            _ => true,
        };
        if may_be_title && !is_complete {
            return Ok(Search::NeedsRows);
        }

        if self.is_unclear(&table, 1) {
            return Err(CsvError::UnclearTitle {
                first: self.excerpt(&self.rows[0]),
                second: self.excerpt(&self.rows[1]),
            });
        }
        Ok(Search::Header(0))
    }

    /// Whether this row has names, and all rows above it are too narrow to be its header or its records.
    fn is_below_title(&self, table: &[Cells], index: usize, is_named: bool) -> bool {
        let (above, [header, below @ ..]) = table.split_at(index) else {
            return false;
        };

        let is_narrower = |row: &Cells| row.filled() < header.filled();
        if !header.is_names() || !above.iter().all(is_narrower) || !below.first().is_none_or(|row| row.fits(header)) {
            return false;
        }

        // Without one of these signs, it may as well be a record with a separator too many, such as `Smith, John`.
        let is_alone = |row: &Cells| row.filled() == 1;
        let is_padded = above.iter().all(|row| row.texts.len() == header.texts.len());
        let is_from_pandas = matches!(&above[0].texts[..], [index, _] if index.is_empty());
        let is_from_sheet = is_padded && is_alone(&above[0]) && !is_from_pandas;
        let is_set_apart = self.rows[index].follows_empty_row;
        let is_phrase = above.iter().all(|row| is_alone(row) && row.has_words()) && !header.has_blanks;
        let has_numbers_below = !below.is_empty() && header.number_columns(&below[..1]) > 0;

        is_named || is_from_sheet || is_set_apart || has_numbers_below || (is_phrase && !below.is_empty())
    }

    /// Whether the first row may be a title, although the second is no wider. `min_rows` must follow those two.
    fn is_unclear(&self, table: &[Cells], min_rows: usize) -> bool {
        let [first, second, below @ ..] = table else {
            return false;
        };
        if !second.is_names() || second.width() > first.width() || below.len() < min_rows {
            return false;
        }

        let number_columns = second.number_columns(below);
        if self.is_first_set_apart() {
            return number_columns > 0 || !first.is_plainly_names();
        }

        let is_sentence = first.is_sentence_above(second);
        if !first.has_words() && !is_sentence {
            return number_columns == second.filled() && below.len() > min_rows;
        }

        let has_digit = first.texts.concat().contains(|c: char| c.is_ascii_digit());

        number_columns > 0 || (is_sentence && has_digit)
    }

    /// Whether an empty row follows the first, although the rows are not all spaced like that.
    fn is_first_set_apart(&self) -> bool {
        let follows_empty_row = |index: usize| self.rows.get(index).is_some_and(|row| row.follows_empty_row);

        follows_empty_row(1) && !follows_empty_row(2)
    }
}

/// The cells of a row, read leniently. The real reader reports what is wrong with their quotes.
struct Cells {
    texts: Vec<String>,
    has_blanks: bool,
}

impl Cells {
    fn of(row: &str, separator: char) -> Self {
        let mut is_quoted = false;
        let is_separator = |c: char| {
            is_quoted ^= c == '"';
            c == separator && !is_quoted
        };
        let parts: Vec<_> = row.split(is_separator).collect();

        Self {
            has_blanks: parts[1..].iter().any(|part| part.starts_with(' ')),
            texts: parts
                .iter()
                .map(|part| part.trim().trim_matches('"').trim().to_owned())
                .collect(),
        }
    }

    fn filled(&self) -> usize {
        self.texts.iter().filter(|text| !text.is_empty()).count()
    }

    /// The number of cells without the empty ones at the end.
    fn width(&self) -> usize {
        self.texts
            .iter()
            .rposition(|text| !text.is_empty())
            .map_or(0, |at| at + 1)
    }

    /// Whether this can be a record below that header.
    fn fits(&self, header: &Self) -> bool {
        (self.width()..=self.texts.len()).contains(&header.width())
    }

    fn has_words(&self) -> bool {
        self.texts.iter().any(|text| text.contains(' '))
    }

    /// A comma in a sentence has a blank after it, and the separators of the table do not.
    fn is_sentence_above(&self, next: &Self) -> bool {
        self.has_blanks && !next.has_blanks
    }

    /// Whether each column has a name. pandas gives none to its first.
    fn is_names(&self) -> bool {
        let names = &self.texts[..self.width()];
        let is_name = |text: &String| {
            text.contains(char::is_alphabetic)
                && !looks_like_data(text)
                && !PLACEHOLDERS.contains(&text.to_lowercase().as_str())
        };
        let is_year = |text: &String| text.parse::<u16>().is_ok() && !looks_like_data(text);

        match names {
            [first, others @ ..] if is_name(first) || first.is_empty() => {
                others.iter().all(|text| is_name(text) || is_year(text))
            }
            _ => false,
        }
    }

    /// Whether the row is unlike any title, which has capitals, words or a date, and fills one or two cells.
    fn is_plainly_names(&self) -> bool {
        let text = self.texts.concat();
        let is_plain = text.chars().all(|c| c.is_alphabetic() || c == '_');
        let min_cells = if text.contains(char::is_uppercase) { 3 } else { 2 };

        is_plain && self.filled() >= min_cells
    }

    /// Whether the row has the columns that the user names, or else a field of the schema.
    fn has_columns_of(&self, csv: &Csv) -> bool {
        let typed = csv.types.iter().map(|(name, _)| name);
        let named: Vec<_> = csv.key_column.iter().chain(typed).collect();
        if !named.is_empty() {
            return named.iter().all(|name| self.texts.contains(name));
        }

        let mut fields = csv.fields.iter().flat_map(|fields| &fields.types);
        fields.any(|(name, _)| self.texts.contains(name))
    }

    /// How many columns have text in this row, and a number in each row `below`.
    fn number_columns(&self, below: &[Self]) -> usize {
        let has_number = |row: &Self, column: usize| row.texts.get(column).is_some_and(|text| is_number(text));
        let columns = (0..self.width()).filter(|column| self.texts[*column].contains(char::is_alphabetic));

        columns
            .filter(|column| below.iter().all(|row| has_number(row, *column)))
            .count()
    }
}

/// Dates and times count too.
fn is_number(text: &str) -> bool {
    text.contains(|c: char| c.is_ascii_digit()) && (!text.contains(char::is_alphabetic) || looks_like_data(text))
}
