//! Reads dates leniently, as `SimpleDateFormat` does: 13 months are a year and a month, and text may follow.

use super::calendar::{date_of, day_of, sunday, weekday};
use super::{DAY, JavaDateFormat, MONTHS, Part, WEEKDAYS};

const HOUR: i64 = 3_600_000;

/// Names of zones, with their offsets in minutes.
#[rustfmt::skip]
const ZONES: &[(&str, i64)] = &[
    ("Coordinated Universal Time", 0), ("Greenwich Mean Time", 0), ("UTC", 0), ("WET", 0), ("WEST", 60), ("BST", 60),
    ("CET", 60), ("CEST", 120), ("EET", 120), ("EEST", 180), ("MSK", 180), ("HKT", 480), ("SGT", 480), ("JST", 540),
    ("KST", 540), ("AEST", 600), ("AEDT", 660), ("NZST", 720), ("NZDT", 780), ("EST", -300), ("EDT", -240),
    ("CST", -360), ("CDT", -300), ("MST", -420), ("MDT", -360), ("PST", -480), ("PDT", -420), ("AKST", -540),
    ("AKDT", -480), ("HST", -600),
];

/// The fields that were read, by pattern letter, in the order of the text. Of two that conflict, the later counts.
#[derive(Default)]
struct Fields {
    found: Vec<(char, i64)>,
    has_short_year: bool,
}

impl Fields {
    fn get(&self, letter: char) -> Option<i64> {
        self.found.iter().rfind(|field| field.0 == letter).map(|field| field.1)
    }

    /// The last of these fields that was read.
    fn last(&self, letters: &str) -> Option<char> {
        self.found
            .iter()
            .map(|field| field.0)
            .rfind(|letter| letters.contains(*letter))
    }

    fn day(&self, centuries: i64) -> i64 {
        let year = self.last("yY").and_then(|letter| self.get(letter)).unwrap_or(1970) + centuries * 100;
        let year = if self.get('G') == Some(0) { 1 - year } else { year };
        let (month, on) = (self.get('M').unwrap_or(1), self.get('E'));
        let in_week = |first: i64, week: Option<i64>| sunday(first) + (week.unwrap_or(1) - 1) * 7 + on.unwrap_or(0);
        if self.last("yY") == Some('Y') {
            return in_week(day_of(year, 1, 1), self.get('w'));
        }
        let first = day_of(year, month, 1);
        // A week counts only with a weekday, unless there is nothing else.
        let by = if on.is_some() {
            self.last("dDwWF")
        } else {
            self.last("dD").or(self.last("wWF"))
        };
        match by {
            Some('D') => day_of(year, 1, self.get('D').unwrap_or(1)),
            Some('w') => in_week(day_of(year, 1, 1), self.get('w')),
            Some('W') => in_week(first, self.get('W')),
            Some('d') => day_of(year, month, self.get('d').unwrap_or(1)),
            None if on.is_none() => first,
            _ => first + (on.unwrap_or(0) - weekday(first)).rem_euclid(7) + (self.get('F').unwrap_or(1) - 1) * 7,
        }
    }

    fn millis(&self, centuries: i64) -> i64 {
        let get = |letter| self.get(letter).unwrap_or(0);
        let is_of_day =
            self.last("Hha") == Some('H') || self.get('H').is_some() && self.get('h').and(self.get('a')).is_none();
        let hour = if is_of_day { get('H') } else { get('h') + 12 * get('a') };
        let time = hour * HOUR + (get('m') - get('z')) * 60_000 + get('s') * 1000 + get('S');
        self.day(centuries).wrapping_mul(DAY).wrapping_add(time)
    }
}

impl JavaDateFormat {
    /// The milliseconds of the date at the start of a text. Without a zone, it is in UTC.
    pub fn parse_utc(&self, mut text: &str) -> Option<i64> {
        let mut fields = Fields::default();
        for (at, part) in self.0.iter().enumerate() {
            match *part {
                Part::Text(c) => text = text.strip_prefix(c)?,
                Part::Field(letter, count) => {
                    // Only a number that another number follows directly ends after `count` characters.
                    let is_tight = match self.0.get(at + 1) {
                        Some(Part::Field('M' | 'L', count)) => *count <= 2,
                        next => matches!(next, Some(Part::Field(letter, _)) if !"GEazZX".contains(*letter)),
                    };
                    field(&mut text, letter, count, is_tight, &mut fields)?;
                }
            }
        }
        if !fields.has_short_year {
            return Some(fields.millis(0));
        }
        // Two digits mean a year from 80 years ago to 20 years ahead.
        let now = crate::lang::now_ms();
        let (year, month, day) = date_of(now.div_euclid(DAY));
        let earliest = day_of(year - 80, month, day) * DAY + now.rem_euclid(DAY);
        let centuries = (year - 80) / 100;
        Some(fields.millis(centuries + i64::from(fields.millis(centuries) < earliest)))
    }
}

fn field(text: &mut &str, letter: char, count: usize, is_tight: bool, fields: &mut Fields) -> Option<()> {
    let before = *text;
    if !(matches!(letter, 'G' | 'a' | 'E') || matches!(letter, 'M' | 'L') && count > 2) {
        *text = text.trim_start_matches([' ', '\t']);
    }
    let found = match letter {
        'G' => ('G', word(text, &["BC", "AD"])?),
        'a' => ('a', word(text, &["AM", "PM"])?),
        'E' => ('E', name(text, &WEEKDAYS)?),
        'M' | 'L' if count > 2 => ('M', name(text, &MONTHS)? + 1),
        'z' | 'Z' => ('z', zone(text)?),
        'X' => ('z', iso_zone(text, count)?),
        _ => {
            let room = if is_tight {
                count.checked_sub(before.len() - text.len())?
            } else {
                text.len()
            };
            let start = *text;
            let number = number(text, room)?;
            if matches!(letter, 'y' | 'Y') {
                fields.has_short_year = count <= 2 && start.len() - text.len() == 2 && !start.starts_with('-');
            }
            match letter {
                'L' => ('M', number),
                'u' => ('E', number.rem_euclid(7)),
                'k' => ('H', if number == 24 { 0 } else { number }),
                'h' if number == 12 => ('h', 0),
                'K' => ('h', number),
                _ => (letter, number),
            }
        }
    };
    fields.found.push(found);
    Some(())
}

/// A number within the first `room` bytes. Like Java, it keeps the lowest 32 bits.
fn number(text: &mut &str, room: usize) -> Option<i64> {
    let field = text.as_bytes().get(..room)?;
    let sign = usize::from(field.starts_with(b"-"));
    let (digits, rest) = text.split_at(sign + field[sign..].iter().take_while(|byte| byte.is_ascii_digit()).count());
    *text = rest;
    let number = digits
        .parse::<i64>()
        .map(|long| long as i32)
        .or_else(|_| digits.parse::<f64>().map(|n| n as i32));
    number.ok().map(i64::from)
}

/// Takes a word, in any case.
fn take(text: &mut &str, word: &str) -> bool {
    let rest = text
        .split_at_checked(word.len())
        .filter(|(start, _)| start.eq_ignore_ascii_case(word));
    rest.inspect(|(_, rest)| *text = rest).is_some()
}

fn word(text: &mut &str, words: &[&str]) -> Option<i64> {
    (0..).zip(words).find(|(_, word)| take(text, word)).map(|(at, _)| at)
}

/// A month or weekday, in full or by three letters.
fn name(text: &mut &str, names: &[&str]) -> Option<i64> {
    (0..)
        .zip(names)
        .find(|(_, name)| take(text, name) || take(text, &name[..3]))
        .map(|(at, _)| at)
}

fn sign(text: &mut &str) -> Option<i64> {
    word(text, &["-", "+"]).map(|at| at * 2 - 1)
}

fn digits(text: &mut &str, count: usize, most: i64) -> Option<i64> {
    let (digits, rest) = text.split_at_checked(count)?;
    *text = rest;
    digits
        .parse()
        .ok()
        .filter(|number| *number <= most && digits.bytes().all(|byte| byte.is_ascii_digit()))
}

/// `+0100`, `GMT+1:00` or a name, in minutes.
fn zone(text: &mut &str) -> Option<i64> {
    if let Some(sign) = sign(text) {
        return Some(sign * (digits(text, 2, 23)? * 60 + digits(text, 2, 59)?));
    }
    if take(text, "GMT") {
        let Some(sign) = sign(text) else { return Some(0) };
        let hours = digits(text, text.find(':').filter(|at| *at <= 2)?, 23)?;
        take(text, ":");
        return Some(sign * (hours * 60 + digits(text, 2, 59)?));
    }
    ZONES
        .iter()
        .find(|(name, _)| take(text, name))
        .map(|(_, minutes)| *minutes)
}

/// `Z`, or by `count` `+01`, `+0100` or `+01:00`, in minutes.
fn iso_zone(text: &mut &str, count: usize) -> Option<i64> {
    if let Some(rest) = text.strip_prefix('Z') {
        *text = rest;
        return Some(0);
    }
    let (sign, hours) = (sign(text)?, digits(text, 2, 23)?);
    if count == 3 && !take(text, ":") {
        return None;
    }
    Some(sign * (hours * 60 + if count > 1 { digits(text, 2, 59)? } else { 0 }))
}
