//! Notices an input that was probably not meant as the options read it.

use kt_common::harm::{Harm, HarmId};
use kt_formats::text::Block;
use kt_records::decode::Primitive;
use serde::de::IgnoredAny;

use super::source::{HeaderDoubt, Splitting};
use crate::json_record;

pub(super) const COLUMNS_OF_EXPORT: &str = "topic,partition,offset,timestamp,key,value";
pub(super) const BLANK_LINE: &str = "note: a blank line is sent as an empty value; --null '' makes it a tombstone";
pub(super) const NULL: &str = "'null' is how a missing key or value is printed; add '--null null' to write it as \
                               missing. If it is Base64 for three bytes, name another text, as in '--null -'";

/// So many lines show whether they continue the JSON of the first one.
const SAMPLED_LINES: usize = 100;
/// Fewer lines that all have the same width are more likely values of one size, such as hashes.
const MANY_FULL_LINES: usize = 64;

fn wrong_format(effect: &str, safe_way: &str) -> Harm {
    Harm::new(HarmId::WRONG_FORMAT, effect, safe_way)
}

fn csv_export() -> Harm {
    wrong_format(
        "the input looks like the CSV of 'kt consume', whose topics and offsets would become part of the values",
        "to copy records, export them with '-o jsonl', and import that with '--input-format jsonl'",
    )
}

/// Judges the first records of an input. `format` is that of the values, if they have no schema.
pub(super) fn about_start(block: &Block, splitting: &Splitting, format: Option<Primitive>) -> Option<Harm> {
    let mut lines = block.lines().map(str::trim).filter(|line| !line.is_empty());
    let first = lines.next()?;

    let first_item = if first == "[" { lines.next() } else { Some(first) };
    if first_item.is_some_and(|item| json_record::is_exported(without_array(item))) {
        return Some(wrong_format(
            "the input looks like an export of records, whose offsets and keys would become part of the values",
            "add '--input-format jsonl' to restore the records themselves",
        ));
    }

    match splitting {
        Splitting::Lines if first == COLUMNS_OF_EXPORT => Some(csv_export()),
        Splitting::Lines if spans_lines(block, first) => Some(wrong_format(
            "the input looks like JSON that spans several lines, and each line would become a record",
            "add '--input-format documents' to send each JSON document as one, or '--input-format lines' to send the \
             lines",
        )),
        Splitting::Lines if format.is_some_and(|format| is_wrapped(block, format)) => Some(wrong_format(
            "the lines look like one wrapped value, and each would become a record",
            "add '--input-format whole' to send them as one, or '--input-format lines' to send each",
        )),
        Splitting::Delimiter(delimiter) if lacks_returns(delimiter, first) => Some(wrong_format(
            "the input has Windows line ends and the delimiter does not, so several records would become one",
            r"write \r\n in the delimiter",
        )),
        _ => None,
    }
}

pub(super) fn about_header(doubt: HeaderDoubt) -> Harm {
    match doubt {
        HeaderDoubt::Export => csv_export(),
        HeaderDoubt::Data(cell) => wrong_format(
            &format!("the first row of the CSV would name the columns, but '{cell}' looks like data"),
            "add a row of names, or remove a title above it",
        ),
    }
}

/// Whether the first line opens a JSON document that the next lines continue.
fn spans_lines(block: &Block, first: &str) -> bool {
    let is_unfinished = |text: &str| serde_json::from_str::<IgnoredAny>(text).is_err_and(|e| e.is_eof());
    if !first.starts_with(['{', '[']) || !is_unfinished(first) {
        return false;
    }

    // One line that is cut off may be a test of a consumer.
    let lines = Vec::from_iter(block.lines().filter(|line| !line.trim().is_empty()).take(SAMPLED_LINES));
    if lines.len() == 1 {
        return matches!(first, "{" | "[");
    }

    let text = lines.join("\n");
    let document = serde_json::Deserializer::from_str(&text)
        .into_iter::<IgnoredAny>()
        .next();
    match document {
        Some(Err(e)) => e.is_eof() || matches!(first, "{" | "["),
        _ => true,
    }
}

/// Whether all lines but the last have the width at which `base64`, `openssl` or `xxd -p` wrap.
fn is_wrapped(block: &Block, format: Primitive) -> bool {
    let widths: &[usize] = match format {
        Primitive::Base64 => &[64, 76],
        Primitive::Hex => &[60],
        Primitive::Short | Primitive::Int | Primitive::Long => &[],
    };
    let lines: Vec<_> = block.lines().collect();
    let Some((last, full @ [first, ..])) = lines.split_last() else {
        return false;
    };

    let is_full = |line: &&str| line.len() == first.len() && !line.ends_with('=');
    let may_be_hashes = first.len() == 64 && is_full(last) && lines.len() < MANY_FULL_LINES;

    widths.contains(&first.len()) && full.iter().all(is_full) && last.len() <= first.len() && !may_be_hashes
}

/// Whether a record contains its delimiter with Windows line ends.
fn lacks_returns(delimiter: &str, record: &str) -> bool {
    delimiter.contains('\n') && !delimiter.contains('\r') && record.contains(&delimiter.replace('\n', "\r\n"))
}

/// The line of a record in the array that `kt consume -o json` prints. Its brackets count as blank lines.
pub(super) fn without_array(line: &str) -> &str {
    match line.trim() {
        "[" | "]" | "[]" => "",
        _ => line
            .trim_end()
            .strip_suffix(',')
            .filter(|item| item.ends_with('}'))
            .unwrap_or(line),
    }
}
