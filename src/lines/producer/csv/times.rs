//! Reads a number in a column whose field is a date or a timestamp. As on the command line, its length says what it is.

use chrono::{DateTime, NaiveDate, SecondsFormat, Utc};
use kt_common::time::parse_time;

const SECONDS_DIGITS: usize = 10;
const NANOS_DIGITS: usize = 9;

/// A number that was read as a time.
pub(super) struct Time {
    time: DateTime<Utc>,
    /// The unit, if the number counts since 1970 in another one than its field.
    pub other_unit: Option<&'static str>,
}

impl Time {
    /// `digits` is how many the field has after the second.
    pub fn read(number: &str, digits: u32) -> Option<Self> {
        let (fraction_digits, unit) = match number.len() {
            // A time before September 2001 has one digit less.
            15 | 18 if number.len() + 1 == SECONDS_DIGITS + digits as usize => (digits as usize, ""),
            10 => (0, "seconds"),
            13 => (3, "milliseconds"),
            16 => (6, "microseconds"),
            19 => (9, "nanoseconds"),
            8 | 12 | 14 | 17 => {
                let time = DateTime::from_timestamp_millis(parse_time(number, Utc::now()).ok()?)?;
                return Some(Self { time, other_unit: None });
            }
            _ => return None,
        };

        let is_own_unit = fraction_digits == digits as usize;
        if !is_own_unit {
            // This refuses a number that may also be a date.
            parse_time(number, Utc::now()).ok()?;
        }

        let (seconds, fraction) = number.split_at(number.len() - fraction_digits);
        let nanos = format!("{fraction:0<NANOS_DIGITS$}").parse().ok()?;
        Some(Self {
            time: DateTime::from_timestamp(seconds.parse().ok()?, nanos)?,
            other_unit: (!is_own_unit).then_some(unit),
        })
    }

    pub fn text(&self, is_local: bool) -> String {
        let mut text = self.time.to_rfc3339_opts(SecondsFormat::AutoSi, true);

        if is_local {
            text.pop();
        }
        text
    }
}

/// Rewrites a time with a zone as databases print it, such as `2026-05-31 12:00:00+00`. Any other text stays as it is.
pub(super) fn as_rfc_3339(text: &str) -> String {
    match DateTime::parse_from_str(text, "%Y-%m-%d %H:%M:%S%.f%#z") {
        Ok(time) => time.to_rfc3339(),
        Err(_) => text.to_owned(),
    }
}

/// Turns `20260531` into `2026-05-31`.
pub(super) fn compact_date(number: &str) -> Option<String> {
    if number.len() != 8 {
        return None;
    }

    let date = NaiveDate::parse_from_str(number, "%Y%m%d").ok()?;
    Some(date.to_string())
}
