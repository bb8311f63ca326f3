//! Turns the cells of CSV into JSON. They stay text unless a schema or the user gives their column a type.

use std::io::Write;

use kt_records::json::{put_compact, put_string};
use serde::de::IgnoredAny;

use super::times::{self, Time};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum CellType {
    #[default]
    Text,
    Number,
    Boolean,
    Json,
    /// Only a schema gives this type, and the following ones.
    Integer,
    Date,
    /// A time of day.
    Time,
    /// With 3, 6 or 9 digits after the second.
    Timestamp {
        digits: u32,
        is_local: bool,
    },
}

/// What an empty cell becomes in a field that can do without a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum EmptyCell {
    Null,
    Omitted,
}

/// The fields of the values' schema.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fields {
    pub types: Vec<(String, CellType)>,
    pub empty_cells: Vec<(String, EmptyCell)>,
}

const A_TIME: &str = "a date or time such as 2026-05-31T12:00:00Z; with Avro, '--column-type NAME=number' passes it on in the schema's unit";

impl CellType {
    pub(super) fn is_number(self) -> bool {
        matches!(self, Self::Number | Self::Integer)
    }

    /// Appends a cell. Returns the unit of a time that has another one than its field. The error says what the cell
    /// should have been.
    pub(super) fn write(self, cell: &str, out: &mut Vec<u8>) -> Result<Option<&'static str>, &'static str> {
        let trimmed = if self == Self::Text { cell } else { cell.trim() };

        match self {
            Self::Text => put_string(out, cell),
            _ if trimmed.is_empty() => out.extend_from_slice(b"null"),
            Self::Number => write_number(trimmed, out).ok_or("a number such as 1234.5")?,
            Self::Integer => write_number(without_zero_fraction(trimmed), out).ok_or("a whole number")?,
            Self::Timestamp { .. } if trimmed.parse::<f64>().is_err() => put_string(out, &times::as_rfc_3339(trimmed)),
            Self::Date | Self::Time if trimmed.parse::<f64>().is_err() => put_string(out, trimmed),
            Self::Date => put_string(out, &times::compact_date(without_zero_fraction(trimmed)).ok_or(A_TIME)?),
            Self::Time => return Err(A_TIME),
            Self::Timestamp { digits, is_local } => {
                let time = Time::read(without_zero_fraction(trimmed), digits).ok_or(A_TIME)?;
                put_string(out, &time.text(is_local));
                return Ok(time.other_unit);
            }
            Self::Boolean if trimmed.eq_ignore_ascii_case("true") => out.extend_from_slice(b"true"),
            Self::Boolean if trimmed.eq_ignore_ascii_case("false") => out.extend_from_slice(b"false"),
            Self::Boolean => return Err("true or false"),
            Self::Json => {
                serde_json::from_str::<IgnoredAny>(trimmed).map_err(|_| "JSON")?;
                put_compact(out, trimmed);
            }
        }
        Ok(None)
    }
}

/// pandas writes all whole numbers of a column as `3.0` if one is missing.
fn without_zero_fraction(number: &str) -> &str {
    number.strip_suffix(".0").unwrap_or(number)
}

/// Keeps the digits as they are, where JSON allows that. It does not allow `007`, `+7` or `.5`.
fn write_number(text: &str, out: &mut Vec<u8>) -> Option<()> {
    let begins_like_number = text.starts_with(|c: char| c.is_ascii_digit() || c == '-');

    if begins_like_number && serde_json::from_str::<IgnoredAny>(text).is_ok() {
        out.extend_from_slice(text.as_bytes());
        return Some(());
    }
    if let Ok(whole) = text.parse::<i128>() {
        return write!(out, "{whole}").ok();
    }

    let number: f64 = text.parse().ok()?;
    number.is_finite().then(|| write!(out, "{number}").ok())?
}

/// Whether a number looks like `1.200`, which is 1200 where spreadsheets separate cells by semicolons.
pub(super) fn may_group_thousands(cell: &str) -> bool {
    let Some((whole, fraction)) = cell.trim().trim_start_matches('-').split_once('.') else {
        return false;
    };

    (1..=3).contains(&whole.len()) && !whole.starts_with('0') && fraction.len() == 3
}
