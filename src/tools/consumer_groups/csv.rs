//! Reset plans as CSV, written and parsed as Jackson does for Kafka (`CsvUtils`): `topic,partition,offset` for one
//! group, `group,topic,partition,offset` for several.

use std::collections::HashMap;

use indexmap::IndexMap;
use kt_changes::groups::reset::OffsetsByGroup;
use kt_formats::TopicPartition;
use kt_frame::args::plan_file;
use kt_frame::{CliError, CliResult};

use super::{Groups, plan, runtime_exception};

/// The new offset of one partition of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlanLine {
    /// `None` in plans for one group.
    pub group: Option<String>,
    pub tp: TopicPartition,
    pub offset: i64,
}

/// Formats a line, including the newline.
pub fn line(group: Option<&str>, tp: &TopicPartition, offset: i64) -> String {
    let group = group.map(|g| format!("{},", quoted(g))).unwrap_or_default();
    format!("{group}{},{},{offset}\n", quoted(&tp.topic), tp.partition)
}

/// Jackson quotes texts that are longer than 24 characters or contain a character below `-`.
fn quoted(text: &str) -> String {
    if text.encode_utf16().count() <= 24 && text.chars().all(|c| c >= '-') {
        return text.to_string();
    }
    format!("\"{}\"", text.replace('"', "\"\""))
}

/// Parses one line of a plan, with or without a group.
///
/// # Errors
/// The `toString()` of Jackson's exception.
pub fn parse_line(text: &str, with_group: bool) -> Result<PlanLine, String> {
    let record = if with_group {
        "CsvRecordWithGroup"
    } else {
        "CsvRecordNoGroup"
    };
    let mut cells = Cells {
        line: text.trim_end_matches('\r'),
        at: 0,
        more: true,
    };
    if cells.line.is_empty() {
        return Err(format!(
            "{JACKSON}.databind.exc.MismatchedInputException: No content to map due to end-of-input\n at [Source: \
             (StringReader); line: UNKNOWN, column: UNKNOWN]"
        ));
    }
    let group = if with_group {
        cells.next()?.map(|c| c.text)
    } else {
        None
    };
    let topic = cells.next()?.map(|c| c.text).unwrap_or_default();
    let field = |cells: &mut Cells<'_>, name: &'static str, class: &'static str| -> Result<i64, String> {
        let Some(cell) = cells.next()? else { return Ok(0) };
        let place = |column: usize| {
            let path = format!("org.apache.kafka.tools.consumer.group.CsvUtils${record}[\"{name}\"]");
            format!("{} (through reference chain: {path})", location(column))
        };
        number(&cell.text, class).map_err(|e| match e {
            BadNumber::Invalid(text) => format!("{text}{}", place(cell.column)),
            // By then, Jackson has read further.
            BadNumber::TooLarge(text) => format!("{text}{}", place(cells.line.chars().count() * 2 + 1)),
        })
    };
    let partition = field(&mut cells, "partition", "int")?;
    let offset = field(&mut cells, "offset", "long")?;
    let width = if with_group { 4 } else { 3 };
    if let Some(extra) = cells.next()?
        && (cells.more || !extra.text.is_empty())
    {
        let (text, length) = (&extra.text, extra.text.chars().count());
        return Err(format!(
            "{JACKSON}.dataformat.csv.CsvReadException: Too many entries: expected at most {width} (value #{width} \
             ({length} chars) \"{text}\"){}",
            location(extra.column)
        ));
    }
    let partition = i32::try_from(partition).unwrap_or(i32::MAX);
    Ok(PlanLine {
        group,
        tp: TopicPartition::new(topic, partition),
        offset,
    })
}

const JACKSON: &str = "com.fasterxml.jackson";

fn location(column: usize) -> String {
    format!("\n at [Source: (StringReader); line: 1, column: {column}]")
}

enum BadNumber {
    Invalid(String),
    TooLarge(String),
}

/// Parses a number of the Java type `class`. An empty cell is 0, the initial value of Java's fields.
fn number(text: &str, class: &str) -> Result<i64, BadNumber> {
    let text = text.trim();
    let (min, max) = if class == "int" {
        (i64::from(i32::MIN), i64::from(i32::MAX))
    } else {
        (i64::MIN, i64::MAX)
    };
    let digits = text.strip_prefix(['+', '-']).unwrap_or(text);
    if text.is_empty() {
        return Ok(0);
    }
    if digits.is_empty() || !digits.bytes().all(|b| b.is_ascii_digit()) {
        return Err(BadNumber::Invalid(format!(
            "{JACKSON}.databind.exc.InvalidFormatException: Cannot deserialize value of type `{class}` from String \
             \"{text}\": not a valid `{class}` value"
        )));
    }
    let parsed = text.strip_prefix('+').unwrap_or(text).parse().ok();
    parsed.filter(|n| (min..=max).contains(n)).ok_or_else(|| {
        BadNumber::TooLarge(format!(
            "{JACKSON}.databind.JsonMappingException: Numeric value ({text}) out of range of {class} ({min} - {max})"
        ))
    })
}

struct Cell {
    text: String,
    /// Where it starts, in characters from 1.
    column: usize,
}

/// Splits a line at its commas. Cells may be quoted, with quotes inside them doubled.
struct Cells<'a> {
    line: &'a str,
    at: usize,
    more: bool,
}

impl Cells<'_> {
    fn next(&mut self) -> Result<Option<Cell>, String> {
        if !self.more {
            return Ok(None);
        }
        let rest = &self.line[self.at..];
        let column = self.column(self.at);
        let blanks = rest.len() - rest.trim_start_matches(' ').len();
        let text = if rest[blanks..].starts_with('"') {
            self.at += blanks + 1;
            self.quoted()?
        } else {
            let end = rest.find(',').unwrap_or(rest.len());
            self.at += end;
            rest[..end].to_string()
        };
        self.more = self.line[self.at..].starts_with(',');
        self.at += usize::from(self.more);
        Ok(Some(Cell { text, column }))
    }

    fn column(&self, at: usize) -> usize {
        self.line[..at].chars().count() + 1
    }

    /// Parses the rest of a quoted cell, after its opening quote.
    fn quoted(&mut self) -> Result<String, String> {
        let mut cell = String::new();
        loop {
            let rest = &self.line[self.at..];
            let Some(end) = rest.find('"') else {
                let at = location(self.column(self.line.len()));
                return Err(format!(
                    "{JACKSON}.core.JsonParseException: Missing closing quote for value{at}"
                ));
            };
            cell.push_str(&rest[..end]);
            self.at += end + 1;
            if self.line[self.at..].starts_with('"') {
                cell.push('"');
                self.at += 1;
                continue;
            }
            let rest = &self.line[self.at..];
            self.at += rest.len() - rest.trim_start_matches(' ').len();
            return match self.line[self.at..].chars().next() {
                None | Some(',') => Ok(cell),
                Some(c) => Err(format!(
                    "{JACKSON}.core.JsonParseException: Unexpected character ('{c}' (code {})): Expected column \
                     separator character (',' (code 44)) or end-of-line{}",
                    c as u32,
                    location(self.column(self.at) + 1)
                )),
            };
        }
    }
}

/// Kafka's `parseResetPlan`.
pub(super) fn read_as_in_kafka(groups: &Groups, path: &str) -> CliResult<OffsetsByGroup> {
    let text = plan_file::read_as_in_java(path, |e| runtime_exception(&format!("java.io.IOException: {e}")))?;
    // Java's split drops empty strings at the end, but returns one for an empty text.
    let lines = text.trim_end_matches('\n').split('\n');
    let lacks_groups = parse_line(lines.clone().next().unwrap_or_default(), false).is_ok();
    let single = groups.single().filter(|_| lacks_groups);

    let mut offsets: HashMap<String, IndexMap<TopicPartition, i64>> = HashMap::new();
    for (count, line) in lines.enumerate() {
        if count == plan::MAX_ROWS {
            return Err(CliError::failed(format!("{path}: {}", plan::too_many_rows())));
        }
        let PlanLine { group, tp, offset } = parse_line(line, single.is_none()).map_err(|e| runtime_exception(&e))?;
        if offset < 0 {
            return Err(CliError::usage_with_help("Invalid negative offset".to_string()));
        }
        let group = group.or(single.map(String::from)).unwrap_or_default();
        offsets.entry(group).or_default().insert(tp, offset);
    }
    let offsets = offsets
        .into_iter()
        .map(|(group, all)| (group, all.into_iter().collect()));
    Ok(offsets.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_written_as_jackson_does() {
        let tp = TopicPartition::new("t.a-b", 3);
        assert_eq!(line(None, &tp, 7), "t.a-b,3,7\n");
        assert_eq!(line(Some("my group"), &tp, 7), "\"my group\",t.a-b,3,7\n");
        assert_eq!(
            line(Some("abcdefghijklmnopqrstuvwxy"), &tp, 7),
            "\"abcdefghijklmnopqrstuvwxy\",t.a-b,3,7\n"
        );
    }

    #[test]
    fn written_lines_can_be_parsed() {
        for group in ["g", "my \"group\", quoted", "ü"] {
            let tp = TopicPartition::new("t", 1);
            let text = line(Some(group), &tp, -5);
            let read = parse_line(text.trim_end_matches('\n'), true).unwrap();
            assert_eq!(
                read,
                PlanLine {
                    group: Some(group.to_string()),
                    tp,
                    offset: -5
                }
            );
        }
    }

    #[test]
    fn errors_match_jacksons() {
        let bad = |text: &str, with_group| parse_line(text, with_group).unwrap_err();
        let e = bad("g-reset,grp,3", false);
        assert!(e.contains("value of type `int` from String \"grp\": not a valid `int` value\n at [Source: (StringReader); line: 1, column: 9] (through reference chain: org.apache.kafka.tools.consumer.group.CsvUtils$CsvRecordNoGroup[\"partition\"])"), "{e}");
        let e = bad("g,t,0,1,x", true);
        assert!(
            e.ends_with(
                "expected at most 4 (value #4 (1 chars) \"x\")\n at [Source: (StringReader); line: 1, column: 9]"
            ),
            "{e}"
        );
        let e = bad("\"t,0,1", false);
        assert!(
            e.contains("JsonParseException: Missing closing quote for value\n"),
            "{e}"
        );
        assert!(bad("", false).contains("No content to map"));
        assert!(
            bad("t,99999999999,1", false)
                .contains("Numeric value (99999999999) out of range of int (-2147483648 - 2147483647)")
        );
        assert!(bad("\"t\"x,0,1", false).contains("Unexpected character ('x' (code 120))"));
    }

    #[test]
    fn missing_and_empty_cells_are_zero() {
        assert_eq!(parse_line("t", false).unwrap().tp, TopicPartition::new("t", 0));
        assert_eq!(parse_line("t,,7,", false).unwrap().offset, 7);
    }
}
