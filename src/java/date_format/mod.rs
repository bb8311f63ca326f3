//! Java's `SimpleDateFormat` in English, in both directions and for any year.

mod calendar;
mod parse;

use std::fmt::Write;

use calendar::{date_of, day_of, sunday, weekday};
use chrono::{DateTime, Local};

/// In milliseconds.
pub const DAY: i64 = 86_400_000;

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

/// A compiled pattern: `yyyy-MM-dd HH:mm:ss:SSS`, `'quoted text'`.
#[derive(Debug, Clone, Default)]
pub struct JavaDateFormat(Vec<Part>);

impl JavaDateFormat {
    /// Compiles a pattern.
    ///
    /// # Errors
    /// Java's message for an unknown letter or an unterminated quote.
    pub fn new(pattern: &str) -> Result<Self, String> {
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
                    return Err(format!("invalid ISO 8601 format: length={count}"));
                }
                parts.push(Part::Field(c, count));
            } else {
                return Err(format!("Illegal pattern character '{c}'"));
            }
        }
        if is_quoted {
            Err("Unterminated quote".into())
        } else {
            Ok(Self(parts))
        }
    }

    /// Formats a time in this machine's zone.
    pub fn format(&self, t: &DateTime<Local>) -> String {
        let east = i64::from(t.offset().local_minus_utc());
        self.format_in(t.timestamp_millis() + east * 1000, east / 60)
    }

    /// Formats the milliseconds since 1970 in UTC.
    pub fn format_utc(&self, millis: i64) -> String {
        self.format_in(millis, 0)
    }

    /// `millis` is what the clocks show in a zone that is `east` minutes ahead of UTC.
    fn format_in(&self, millis: i64, east: i64) -> String {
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
            if matches!(letter, 'z' | 'Z' | 'X') {
                out.push_str(&zone(letter, count, east));
                continue;
            }
            let name = |name: &'static str| if count < 4 { &name[..3] } else { name };
            let word = match letter {
                'G' if year > 0 => "AD",
                'G' => "BC",
                'M' | 'L' if count > 2 => name(MONTHS[month as usize - 1]),
                'E' => name(WEEKDAYS[weekday(today) as usize]),
                'a' if hour < 12 => "AM",
                'a' => "PM",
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

/// Only UTC is known by its name.
fn zone(letter: char, count: usize, east: i64) -> String {
    let (sign, hours, minutes) = (if east < 0 { '-' } else { '+' }, east.abs() / 60, east.abs() % 60);
    match (letter, count, east) {
        ('z', ..4, 0) => "UTC".into(),
        ('z', _, 0) => "Coordinated Universal Time".into(),
        ('z', ..) => format!("GMT{sign}{hours:02}:{minutes:02}"),
        ('X', _, 0) => "Z".into(),
        ('X', 1, _) => format!("{sign}{hours:02}"),
        ('X', 3, _) => format!("{sign}{hours:02}:{minutes:02}"),
        _ => format!("{sign}{hours:02}{minutes:02}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use chrono::TimeZone;

    #[test]
    fn patterns_print_as_in_java() {
        let t = Local.with_ymd_and_hms(2026, 3, 7, 0, 5, 9).unwrap() + chrono::Duration::milliseconds(42);
        for (pattern, text) in [
            ("yyyy-MM-dd HH:mm:ss:SSS", "2026-03-07 00:05:09:042"),
            ("yy/M/d h:m a", "26/3/7 12:5 AM"),
            ("'at' kk 'o''clock'", "at 24 o'clock"),
            ("EEE MMM", "Sat Mar"),
        ] {
            assert_eq!(JavaDateFormat::new(pattern).unwrap().format(&t), text, "{pattern}");
        }
        assert_eq!(JavaDateFormat::new("b").unwrap_err(), "Illegal pattern character 'b'");
    }

    #[test]
    fn zones_print_as_in_java() {
        let format = JavaDateFormat::new("z Z X XX XXX").unwrap();
        assert_eq!(format.format_utc(0), "UTC +0000 Z Z Z");
        assert_eq!(format.format_in(0, -210), "GMT-03:30 -0330 -03 -0330 -03:30");
    }
}
