//! Java's `SimpleDateFormat` in English and UTC, in both directions and for any year.

mod calendar;
mod parse;

use std::fmt::Write;
use std::sync::LazyLock;

use calendar::{date_of, day_of, sunday, weekday};

use crate::{Error, Result, class};

/// In milliseconds.
pub(crate) const DAY: i64 = 86_400_000;

const MONTHS: [&str; 12] = [
    "January",
    "February",
    "March",
    "April",
    "May",
    "June",
    "July",
    "August",
    "September",
    "October",
    "November",
    "December",
];
const WEEKDAYS: [&str; 7] = [
    "Sunday",
    "Monday",
    "Tuesday",
    "Wednesday",
    "Thursday",
    "Friday",
    "Saturday",
];

#[derive(Debug, Clone, Copy)]
enum Part {
    Text(char),
    /// A pattern letter, and how often it is repeated.
    Field(char, usize),
}

#[derive(Debug, Clone, Default)]
pub(crate) struct DateFormat(Vec<Part>);

/// How dates, times and timestamps are written in headers.
pub(crate) static ISO: LazyLock<[DateFormat; 3]> = LazyLock::new(|| {
    ["yyyy-MM-dd", "HH:mm:ss.SSS'Z'", "yyyy-MM-dd'T'HH:mm:ss.SSS'Z'"]
        .map(|text| DateFormat::new(text).unwrap_or_default())
});

/// A time, a date or a timestamp, whichever the value looks like (Kafka: `Values.dateFormatFor`).
pub(crate) fn to_iso(millis: i64) -> String {
    let [date, time, timestamp] = &*ISO;
    match millis {
        ..DAY => time.format(millis),
        _ if millis % DAY == 0 => date.format(millis),
        _ => timestamp.format(millis),
    }
}

/// Java's `Date.toString()`.
pub(crate) fn to_string(millis: i64) -> String {
    static FORMAT: LazyLock<DateFormat> =
        LazyLock::new(|| DateFormat::new("EEE MMM dd HH:mm:ss z y").unwrap_or_default());
    FORMAT.format(millis)
}

impl DateFormat {
    pub(crate) fn new(pattern: &str) -> Result<Self> {
        let refuse = |why: String| Err(Error::new(class::ILLEGAL_ARGUMENT, why));
        let (mut parts, mut is_quoted) = (Vec::new(), false);
        let mut chars = pattern.chars().peekable();
        while let Some(c) = chars.next() {
            if c == '\'' && chars.next_if_eq(&c).is_none() {
                is_quoted = !is_quoted;
            } else if is_quoted || !c.is_ascii_alphabetic() {
                parts.push(Part::Text(c));
            } else if "GyYMLwWDdFEuaHkKhmsSzZX".contains(c) {
                let count = 1 + std::iter::from_fn(|| chars.next_if_eq(&c)).count();
                if c == 'X' && count > 3 {
                    return refuse(format!("invalid ISO 8601 format: length={count}"));
                }
                parts.push(Part::Field(c, count));
            } else {
                return refuse(format!("Illegal pattern character '{c}'"));
            }
        }
        if is_quoted {
            refuse("Unterminated quote".into())
        } else {
            Ok(Self(parts))
        }
    }

    pub(crate) fn format(&self, millis: i64) -> String {
        let (today, time) = (millis.div_euclid(DAY), millis.rem_euclid(DAY));
        let (year, month, day) = date_of(today);
        // A week belongs to the year of its Saturday.
        let week_year = || date_of(sunday(today) + 6).0;
        let hour = time / 3_600_000;
        let mut out = String::new();
        for part in &self.0 {
            let (letter, count) = match *part {
                Part::Text(c) => {
                    out.push(c);
                    continue;
                }
                Part::Field(letter, count) => (letter, count),
            };
            let name = |name: &'static str| if count < 4 { &name[..3] } else { name };
            let word = match letter {
                'G' if year > 0 => "AD",
                'G' => "BC",
                'M' | 'L' if count > 2 => name(MONTHS[month as usize - 1]),
                'E' => name(WEEKDAYS[weekday(today) as usize]),
                'a' if hour < 12 => "AM",
                'a' => "PM",
                'z' if count < 4 => "UTC",
                'z' => "Coordinated Universal Time",
                'Z' => "+0000",
                'X' => "Z",
                _ => "",
            };
            if !word.is_empty() {
                out.push_str(word);
                continue;
            }
            let number = match letter {
                'y' if year > 0 => year,
                'y' => 1 - year,
                'Y' => week_year(),
                'M' | 'L' => month,
                'w' => (today - sunday(day_of(week_year(), 1, 1))) / 7 + 1,
                'W' => (today - sunday(day_of(year, month, 1))) / 7 + 1,
                'D' => today - day_of(year, 1, 1) + 1,
                'd' => day,
                'F' => (day - 1) / 7 + 1,
                'u' => (weekday(today) + 6) % 7 + 1,
                'H' => hour,
                'k' => (hour + 23) % 24 + 1,
                'K' => hour % 12,
                'h' => (hour + 11) % 12 + 1,
                'm' => time / 60_000 % 60,
                's' => time / 1000 % 60,
                _ => time % 1000,
            };
            let number = if matches!(letter, 'y' | 'Y') && count == 2 {
                number % 100
            } else {
                number
            };
            let width = number.unsigned_abs().checked_ilog10().unwrap_or(0) as usize + 1;
            out.extend((number < 0).then_some('-'));
            out.extend(std::iter::repeat_n('0', count.saturating_sub(width)));
            let _ = write!(out, "{}", number.unsigned_abs());
        }
        out
    }
}
