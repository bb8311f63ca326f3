//! The patterns of Java's `DateTimeFormatter`, in English. chrono prints and parses the fields.

use std::iter::Peekable;
use std::str::Chars;

use chrono::format::{Parsed, StrftimeItems, parse_and_remainder};
use chrono::{DateTime, NaiveDateTime, Offset, TimeDelta, TimeZone, Timelike};
use datafusion::arrow::array::timezone::Tz;

type Result<T> = std::result::Result<T, String>;

const MAX_PATTERN_BYTES: usize = 200;

#[derive(Clone, Debug, PartialEq, Eq)]
enum Piece {
    Text(char),
    /// As `strftime` writes it.
    Field(&'static str),
    /// Of a second, with so many digits.
    Fraction(usize),
    /// With 1 to 3 letters: `+01`, `+0100` or `+01:00`.
    Offset {
        letters: usize,
        has_z: bool,
    },
    Zone {
        is_short: bool,
    },
    Optional(Vec<Piece>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pattern {
    text: String,
    pieces: Vec<Piece>,
}

fn zone(name: &str) -> Result<Tz> {
    let offset = name
        .strip_prefix("UTC")
        .or(name.strip_prefix("GMT"))
        .filter(|rest| !rest.is_empty());
    let plain = if name == "Z" { "UTC" } else { offset.unwrap_or(name) };
    plain
        .parse()
        .map_err(|_| format!("'{name}' is not a time zone such as 'Europe/Berlin' or '+01:00'"))
}

pub fn at(ms: i64, zone_name: &str) -> Result<DateTime<Tz>> {
    // Far enough from chrono's limits for any offset.
    let time = DateTime::from_timestamp_millis(ms).filter(|_| ms.unsigned_abs() < 8_000_000_000_000_000);
    Ok(time
        .ok_or_else(|| format!("{ms} ms is outside the range of timestamps"))?
        .with_timezone(&zone(zone_name)?))
}

/// As in Java, a time that a change of the clocks skips or repeats has the offset from before the change.
pub fn from_local(local: NaiveDateTime, zone_name: &str) -> Result<i64> {
    let zone = zone(zone_name)?;
    let before = || zone.offset_from_utc_datetime(&local.checked_sub_signed(TimeDelta::days(1)).unwrap_or(local));
    let offset = zone
        .offset_from_local_datetime(&local)
        .earliest()
        .unwrap_or_else(before);
    Ok(local.and_utc().timestamp_millis() - i64::from(offset.fix().local_minus_utc()) * 1000)
}

fn field(letter: char, count: usize) -> Result<Piece> {
    Ok(Piece::Field(match (letter, count) {
        ('y' | 'u', 2) => "%y",
        ('y' | 'u', 1..=4) => "%Y",
        ('M' | 'L', 1..=4) => ["%-m", "%m", "%b", "%B"][count - 1],
        ('d', 1..=2) => ["%-d", "%d"][count - 1],
        ('D', 1) => "%-j",
        ('D', 3) => "%j",
        ('E', 1..=3) => "%a",
        ('E', 4) => "%A",
        ('Q', 1) => "%q",
        ('a', 1) => "%p",
        ('H', 1..=2) => ["%-H", "%H"][count - 1],
        ('h', 1..=2) => ["%-I", "%I"][count - 1],
        ('m', 1..=2) => ["%-M", "%M"][count - 1],
        ('s', 1..=2) => ["%-S", "%S"][count - 1],
        ('S', 1..=9) => return Ok(Piece::Fraction(count)),
        ('X' | 'x', 1..=3) => {
            return Ok(Piece::Offset {
                letters: count,
                has_z: letter == 'X',
            });
        }
        ('Z', 1..=3) => {
            return Ok(Piece::Offset {
                letters: 2,
                has_z: false,
            });
        }
        ('Z', 5) => {
            return Ok(Piece::Offset {
                letters: 3,
                has_z: true,
            });
        }
        ('z', 1..=3) | ('V', 2) => {
            return Ok(Piece::Zone {
                is_short: letter == 'z',
            });
        }
        ('Y', _) => return Err("Y is the week-based year; write y for the calendar year".to_owned()),
        _ => {
            return Err(format!(
                "kt does not have {}; text goes in single quotes",
                letter.to_string().repeat(count)
            ));
        }
    }))
}

/// Up to the end, or to a closing bracket.
fn pieces(chars: &mut Peekable<Chars<'_>>) -> Result<Vec<Piece>> {
    let (mut all, mut is_quoted) = (Vec::new(), false);
    while let Some(c) = chars.next_if(|c| is_quoted || *c != ']') {
        match c {
            '\'' if chars.next_if_eq(&c).is_none() => is_quoted = !is_quoted,
            '[' if !is_quoted => {
                all.push(Piece::Optional(pieces(chars)?));
                chars.next();
            }
            _ if is_quoted || !c.is_ascii_alphabetic() => all.push(Piece::Text(c)),
            _ => all.push(field(c, 1 + std::iter::from_fn(|| chars.next_if_eq(&c)).count())?),
        }
    }
    if is_quoted {
        Err("a quote is not closed".to_owned())
    } else {
        Ok(all)
    }
}

impl Pattern {
    pub fn new(text: &str) -> Result<Self> {
        if text.len() > MAX_PATTERN_BYTES {
            return Err(format!("the pattern of a time may have {MAX_PATTERN_BYTES} bytes"));
        }
        let (mut chars, wrong) = (text.chars().peekable(), |why: &str| {
            format!("in the pattern '{text}', {why}")
        });
        let pieces = pieces(&mut chars).map_err(|why| wrong(&why))?;
        chars.next().map_or(
            Ok(Self {
                text: text.to_owned(),
                pieces,
            }),
            |_| Err(wrong("a ] has no [")),
        )
    }

    pub fn format(&self, ms: i64, zone: &str) -> Result<String> {
        let time = at(ms, zone)?;
        Ok(self.pieces.iter().map(|piece| piece.format(&time, zone)).collect())
    }

    /// Returns milliseconds. `zone` holds unless the text has its own. Missing fields are those of the start of 1970.
    pub fn parse(&self, text: &str, zone: &str) -> Result<i64> {
        let wrong = || format!("'{text:.60}' does not match the time pattern '{}'", self.text);
        let start = Reading {
            rest: text,
            fields: Parsed::new(),
            zone,
        };
        let read = self
            .pieces
            .iter()
            .try_fold(start, Reading::take)
            .filter(|read| read.rest.is_empty())
            .ok_or_else(wrong)?;
        if read.fields.hour_mod_12().is_some() && read.fields.hour_div_12().is_none() {
            return Err(format!(
                "the pattern '{}' has h without a; write H for the hours up to 23",
                self.text
            ));
        }
        let local = complete(read.fields.clone()).ok_or_else(wrong)?;
        match read.fields.offset() {
            Some(seconds) => Ok(local.and_utc().timestamp_millis() - i64::from(seconds) * 1000),
            None => from_local(local, read.zone),
        }
    }
}

fn complete(mut fields: Parsed) -> Option<NaiveDateTime> {
    // A field that is set stays as it is.
    let _ = fields.set_year(fields.year_mod_100().map_or(1970, |year| 2000 + i64::from(year)));
    if fields.ordinal().is_none() {
        let _ = [fields.set_month(1), fields.set_day(1)];
    }
    let _ = [
        fields.set_ampm(false),
        fields.set_hour12(12),
        fields.set_minute(0),
        fields.set_second(0),
    ];
    fields.to_naive_datetime_with_offset(0).ok()
}

impl Piece {
    fn format(&self, time: &DateTime<Tz>, zone: &str) -> String {
        let east = time.offset().fix().local_minus_utc();
        match self {
            Self::Text(c) => c.to_string(),
            Self::Field(spec) => time.format(spec).to_string(),
            Self::Fraction(digits) => format!("{:09}", time.nanosecond())[..*digits].to_owned(),
            Self::Offset { has_z: true, .. } if east == 0 => "Z".to_owned(),
            Self::Offset { letters: 1, .. } if east % 3600 == 0 => time.format("%:::z").to_string(),
            Self::Offset { letters, .. } => time.format(if *letters == 3 { "%:z" } else { "%z" }).to_string(),
            Self::Zone { is_short: true } if let Ok(named) = zone.parse::<chrono_tz::Tz>() => {
                time.with_timezone(&named).format("%Z").to_string()
            }
            Self::Zone { .. } => zone.to_owned(),
            Self::Optional(all) => all.iter().map(|piece| piece.format(time, zone)).collect(),
        }
    }
}

#[derive(Clone)]
struct Reading<'t> {
    rest: &'t str,
    fields: Parsed,
    zone: &'t str,
}

impl Reading<'_> {
    fn take(mut self, piece: &Piece) -> Option<Self> {
        self.rest = match piece {
            Piece::Text(c) => self.rest.strip_prefix(|own: char| own.eq_ignore_ascii_case(c))?,
            // chrono would take 26 for the year 26.
            Piece::Field("%Y") if self.rest.bytes().take_while(u8::is_ascii_digit).count() < 4 => return None,
            Piece::Field(spec) => parse_and_remainder(&mut self.fields, self.rest, StrftimeItems::new(spec)).ok()?,
            Piece::Offset { .. } => parse_and_remainder(&mut self.fields, self.rest, StrftimeItems::new("%#z")).ok()?,
            Piece::Fraction(count) => {
                let (digits, rest) = self.rest.split_at_checked(*count)?;
                self.fields
                    .set_nanosecond(format!("0{digits:0<9}").parse().ok()?)
                    .ok()?;
                rest
            }
            Piece::Zone { .. } => {
                let rest = self
                    .rest
                    .trim_start_matches(|c: char| c.is_ascii_alphanumeric() || "/_+-:".contains(c));
                self.zone = Some(&self.rest[..self.rest.len() - rest.len()]).filter(|name| !name.is_empty())?;
                rest
            }
            Piece::Optional(all) => return Some(all.iter().try_fold(self.clone(), Self::take).unwrap_or(self)),
        };
        Some(self)
    }
}
