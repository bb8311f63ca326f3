//! Records for people to look at: a line for each. A value that does not fit goes on the next line, and JSON that does
//! not fit there either is indented.

use std::io::{self, Write};

use chrono::{DateTime, SecondsFormat};
use unicode_width::UnicodeWidthStr;

use super::formatter::{Received, Timestamp};
use super::json_text::{Json, Layout, paint, push_painted, style};
use super::safe_text;

/// Keys and topics that are longer than this do not widen their column.
const MAX_COLUMN_WIDTH: usize = 24;
/// On a narrower screen, a topic stands above its records, and not in a column.
const MIN_WIDTH_FOR_TOPICS: usize = 120;

/// How far a value below its record is indented.
const INDENT_WIDTH: usize = 2;

/// Where the records are shown.
#[derive(Clone, Copy, Debug, Default)]
pub struct Screen {
    pub colour: bool,
    /// In characters. `None` if lines may have any length.
    pub width: Option<usize>,
    /// Whether to show each record's topic.
    pub topics: bool,
}

impl Screen {
    fn has_topic_column(self) -> bool {
        self.topics && self.width.is_none_or(|width| width >= MIN_WIDTH_FOR_TOPICS)
    }
}

#[derive(Debug)]
struct Column {
    heading: &'static str,
    width: usize,
    is_number: bool,
    style: &'static str,
}

/// Prints records in columns, which grow as needed.
#[derive(Debug)]
pub struct TerminalFormatter {
    screen: Screen,
    columns: Vec<Column>,
    started: bool,
    /// The last topic that was printed above its records.
    topic_above: String,
    next_label: Option<&'static str>,
}

impl TerminalFormatter {
    pub fn new(screen: Screen) -> Self {
        let column = |heading: &'static str, is_number, style| Column {
            heading,
            width: heading.len(),
            is_number,
            style,
        };
        let mut columns = vec![
            column("TIME", false, style::DIM),
            column("PART", true, style::DIM),
            column("OFFSET", true, style::DIM),
            column("KEY", false, style::KEY),
        ];
        if screen.has_topic_column() {
            columns.insert(0, column("TOPIC", false, style::DIM));
        }
        Self {
            screen,
            columns,
            started: false,
            topic_above: String::new(),
            next_label: None,
        }
    }

    /// Puts a label before the value of the next record.
    pub fn label_next(&mut self, label: &'static str) {
        self.next_label = Some(label);
    }

    /// # Errors
    /// A failed write.
    pub fn write(&mut self, r: &Received<'_>, out: &mut dyn Write) -> io::Result<()> {
        let colour = self.screen.colour;
        let (mut line, mut used) = self.cells(r, r.key);

        if let Some(label) = self.next_label.take() {
            let text = format!("({label})  ");
            used += length(&text);
            line.push_str(&paint(&text, style::BOLD, colour));
        }
        if !r.headers.is_empty() {
            let text = format!("[{}]  ", headers(r));
            used += length(&text);
            line.push_str(&paint(&text, style::DIM, colour));
        }

        let value = match r.value {
            None => paint("null", style::DIM, colour),
            Some(value) => self.value(value, used),
        };
        if value.starts_with('\n') && self.screen.width.is_some() {
            line.truncate(line.trim_end_matches(' ').len());
        }
        line.push_str(&value);

        self.write_line(r, &line, out)
    }

    /// Writes the row of a record with a label in place of its key and value.
    ///
    /// # Errors
    /// A failed write.
    pub fn write_label(&mut self, r: &Received<'_>, label: &str, out: &mut dyn Write) -> io::Result<()> {
        let (mut line, _) = self.cells(r, None);

        push_painted(&mut line, &format!("({label})"), style::DIM, self.screen.colour);
        self.write_line(r, &line, out)
    }

    /// Returns the columns before the value, and how many characters they take.
    fn cells(&mut self, r: &Received<'_>, key: Option<&[u8]>) -> (String, usize) {
        // A segment outside of its directory has no partition.
        let partition = match r.partition {
            0.. => r.partition.to_string(),
            _ => "-".to_owned(),
        };
        let key = key.map(on_one_line);
        let mut cells = vec![
            time(r.timestamp),
            partition,
            r.offset.to_string(),
            key.unwrap_or_else(|| "-".to_owned()),
        ];
        if self.screen.has_topic_column() {
            cells.insert(0, r.topic.to_owned());
        }
        for (column, cell) in self.columns.iter_mut().zip(&cells) {
            // One long key must not widen all rows, but a topic's name repeats.
            let limit = if column.heading == "TOPIC" {
                usize::MAX
            } else {
                MAX_COLUMN_WIDTH
            };
            column.width = column.width.max(length(cell).min(limit));
        }
        let colour = self.screen.colour;
        let mut used = 0;
        let mut line = String::with_capacity(256);
        for (column, cell) in self.columns.iter().zip(&cells) {
            used += column.push(&mut line, cell, column.style, colour);
        }
        (line, used)
    }

    fn write_line(&mut self, r: &Received<'_>, line: &str, out: &mut dyn Write) -> io::Result<()> {
        let colour = self.screen.colour;

        if !std::mem::replace(&mut self.started, true) {
            let mut headings = String::new();
            for column in &self.columns {
                column.push(&mut headings, column.heading, style::BOLD, colour);
            }
            writeln!(out, "{headings}{}", paint("VALUE", style::BOLD, colour))?;
        }

        if self.screen.topics && !self.screen.has_topic_column() && self.topic_above != r.topic {
            r.topic.clone_into(&mut self.topic_above);
            writeln!(out, "{} {}", paint("topic:", style::BOLD, colour), r.topic)?;
        }
        writeln!(out, "{line}")
    }

    /// A value that follows `used` characters on its line.
    fn value(&self, value: &[u8], used: usize) -> String {
        if let Some(json) = Json::read(value) {
            return self.json(&json, used);
        }

        let text = safe_text::field(value);
        match text.trim_end_matches('\n') {
            lines if lines.contains('\n') => format!("\n  {}", lines.replace('\n', "\n  ")),
            line if self.screen.width.is_some_and(|width| used + length(line) > width) => format!("\n  {line}"),
            line => line.to_owned(),
        }
    }

    fn json(&self, json: &Json<'_>, used: usize) -> String {
        let colour = self.screen.colour;
        let Some(width) = self.screen.width else {
            return json.print(Layout::OneLine, colour);
        };

        let one_line = length(&json.print(Layout::OneLine, false));
        if used + one_line <= width {
            return json.print(Layout::OneLine, colour);
        }

        let room_below = width.saturating_sub(INDENT_WIDTH);
        let layout = if one_line <= room_below {
            Layout::OneLine
        } else if length(&json.print(Layout::Compact, false)) <= room_below {
            Layout::Compact
        } else {
            Layout::Indented
        };
        format!("\n  {}", json.print(layout, colour))
    }
}

impl Column {
    /// Appends the cell with the blanks around it, and returns how many characters that takes.
    fn push(&self, line: &mut String, cell: &str, style: &str, colour: bool) -> usize {
        let length = length(cell);
        let blanks = self.width.saturating_sub(length);
        let before = if self.is_number { blanks } else { 0 };

        line.extend(std::iter::repeat_n(' ', before));
        push_painted(line, cell, style, colour);
        line.extend(std::iter::repeat_n(' ', blanks - before + 2));
        length + blanks + 2
    }
}

/// In columns of the screen. Chinese and Japanese characters take two.
fn length(text: &str) -> usize {
    if text.is_ascii() { text.len() } else { text.width() }
}

fn on_one_line(bytes: &[u8]) -> String {
    let text = safe_text::field(bytes);

    if text.contains(['\n', '\t']) {
        text.replace('\n', "\\n").replace('\t', "\\t")
    } else {
        text
    }
}

/// In UTC, as `--from-time` reads it.
fn time(timestamp: Timestamp) -> String {
    let Some(ms) = timestamp.ms() else {
        return "-".to_owned();
    };
    match DateTime::from_timestamp_millis(ms) {
        Some(time) => time.to_rfc3339_opts(SecondsFormat::Millis, true),
        None => ms.to_string(),
    }
}

fn headers(r: &Received<'_>) -> String {
    let one = |(name, value): &(&str, Option<&[u8]>)| {
        let value = value.map_or_else(|| "null".to_owned(), on_one_line);
        format!("{}={value}", on_one_line(name.as_bytes()))
    };
    r.headers.iter().map(one).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record<'a>(offset: i64, key: Option<&'a [u8]>, value: Option<&'a [u8]>) -> Received<'a> {
        Received {
            topic: "orders",
            partition: 2,
            offset,
            timestamp: Timestamp::Create(1_700_000_000_123),
            key,
            value,
            headers: Vec::new(),
            ..Received::default()
        }
    }

    fn print(screen: Screen, records: &[Received<'_>]) -> String {
        let mut formatter = TerminalFormatter::new(screen);
        let mut out = Vec::new();
        for r in records {
            formatter.write(r, &mut out).unwrap();
        }
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn small_records_take_one_line() {
        let mut with_headers = record(8, Some(b"b"), Some(b"x\x1b[2J"));
        with_headers.headers = vec![("trace", Some(b"1")), ("n", None)];
        let shown = print(
            Screen::default(),
            &[
                record(7, Some(b"order-1"), Some(br#"{"id":1}"#)),
                with_headers,
                record(9, None, None),
            ],
        );
        let expected = "\
TIME                      PART  OFFSET  KEY      VALUE
2023-11-14T22:13:20.123Z     2       7  order-1  {\"id\": 1}
2023-11-14T22:13:20.123Z     2       8  b        [trace=1, n=null]  x\\u001b[2J
2023-11-14T22:13:20.123Z     2       9  -        null
";
        assert_eq!(shown, expected);
    }

    #[test]
    fn wide_characters_take_two_columns() {
        let records = [
            record(1, Some("東京".as_bytes()), Some(b"a")),
            record(2, Some(b"oslo"), Some(b"b")),
        ];

        let shown = print(Screen::default(), &records);
        assert!(shown.contains("東京  a\n") && shown.contains("oslo  b\n"), "{shown}");
        assert!(shown.contains("KEY   VALUE\n"), "{shown}");
    }

    #[test]
    fn a_short_value_takes_one_more_line_at_most() {
        let screen = Screen {
            width: Some(80),
            ..Screen::default()
        };

        let order = br#"{"id":17,"customer":"alice","total":12.5,"paid":false}"#;
        let shown = print(screen, &[record(1, Some(b"order-17"), Some(order))]);
        let below: Vec<&str> = shown.lines().skip(2).collect();
        assert_eq!(
            below,
            [r#"  {"id": 17, "customer": "alice", "total": 12.5, "paid": false}"#]
        );

        let digits = format!("[{}]", ["1"; 27].join(","));
        let shown = print(screen, &[record(1, None, Some(digits.as_bytes()))]);
        let below: Vec<&str> = shown.lines().skip(2).collect();
        assert_eq!(below, [format!("  {digits}")]);
    }

    #[test]
    fn what_does_not_fit_is_indented_below() {
        let screen = Screen {
            width: Some(60),
            topics: true,
            ..Screen::default()
        };
        let shown = print(
            screen,
            &[
                record(
                    1,
                    None,
                    Some(br#"{"a":"so long that it does not fit on a line of its own, either"}"#),
                ),
                record(2, None, Some(b"one\ntwo\n")),
            ],
        );
        assert_eq!(shown.lines().nth(1), Some("topic: orders"));

        let lines: Vec<&str> = shown.lines().skip(2).collect();
        assert!(lines[0].starts_with("2023-"), "{shown}");
        assert_eq!(
            lines[1..4],
            [
                "  {",
                "    \"a\": \"so long that it does not fit on a line of its own, either\"",
                "  }"
            ]
        );
        assert_eq!(lines[5..], ["  one", "  two"]);
    }
}
