//! Writes the JSON of one key or value.

use std::collections::HashSet;
use std::ops::RangeInclusive;

use chrono::{DateTime, SecondsFormat};
use kt_schemas::blueprint::{Spelling, Time, push_decimal};
use kt_schemas::value::push_string;
use rand::RngExt;

use crate::Random;

pub const DAY_MS: i64 = 86_400_000;
/// Lists and maps end here, and the record is refused.
pub const MAX_BYTES: usize = 16 << 20;
/// How often an item that must be new is tried.
const TRIES: usize = 50;

#[derive(Clone, Debug)]
pub enum Maker {
    /// Texts of JSON. There is at least one.
    Listed(Vec<String>),
    /// The digits are `step` times a number from `first` to `first + more`.
    Number {
        first: i128,
        more: u64,
        step: i128,
        scale: u32,
        spelling: Spelling,
    },
    Sequence {
        first: i64,
        spelling: Spelling,
    },
    KeyNumber(Spelling),
    /// The key's number inside a string, padded with zeros to `width` digits.
    KeyCode {
        prefix: String,
        width: usize,
        suffix: String,
    },
    /// With a `strftime` format.
    FormattedTime(String, Option<RangeInclusive<i64>>),
    Key {
        is_text: bool,
    },
    Uuid,
    Pattern(rand_regex::Regex),
    /// Without a range, the record's own.
    Time(Time, Option<RangeInclusive<i64>>),
    /// The last item repeats.
    List {
        items: Vec<Maker>,
        size: RangeInclusive<usize>,
        is_unique: bool,
    },
    Map {
        keys: Box<Maker>,
        values: Box<Maker>,
        size: RangeInclusive<usize>,
    },
    Object(Vec<Slot>),
    /// There is at least one.
    Choice(Vec<Maker>),
    Nullable(Box<Maker>),
}

/// A place in an object for one of these fields.
#[derive(Clone, Debug)]
pub struct Slot {
    /// Each with its `"name":`.
    pub fields: Vec<(String, Maker)>,
    pub is_optional: bool,
}

/// The record that is being made.
pub struct Occasion<'a> {
    pub random: &'a mut Random,
    /// From 0.
    pub index: u64,
    /// From 1.
    pub key_number: u64,
    pub key: &'a str,
    pub time_ms: i64,
}

impl Occasion<'_> {
    fn pick<'t, T>(&mut self, all: &'t [T]) -> &'t T {
        match all {
            [one] => one,
            _ => &all[self.random.random_range(0..all.len())],
        }
    }

    fn time_in(&mut self, range: Option<RangeInclusive<i64>>) -> i64 {
        range.map_or(self.time_ms, |range| self.random.random_range(range))
    }

    fn leaves_out(&mut self) -> bool {
        self.random.random_range(0..10) == 0
    }
}

impl Maker {
    pub fn constant(json: &str) -> Self {
        Self::Listed(vec![json.to_owned()])
    }

    pub fn write(&self, now: &mut Occasion<'_>, json: &mut String) {
        match self {
            Self::Listed(all) => json.push_str(now.pick::<String>(all)),
            Self::Number {
                first,
                more,
                step,
                scale,
                spelling,
            } => spelling.push(
                json,
                (first + i128::from(now.random.random_range(0..=*more))) * step,
                *scale,
            ),
            Self::Sequence { first, spelling } => spelling.push(json, i128::from(*first) + i128::from(now.index), 0),
            Self::KeyNumber(spelling) => spelling.push(json, now.key_number.into(), 0),
            Self::Key { is_text: true } => push_string(json, now.key),
            Self::Key { is_text: false } => json.push_str(now.key),
            Self::Uuid => push_string(json, uuid(now.random).hyphenated().encode_lower(&mut [0; 36])),
            Self::Pattern(source) => push_string(json, &now.random.sample::<String, _>(source)),
            Self::KeyCode { prefix, width, suffix } => {
                push_string(json, &format!("{prefix}{:0width$}{suffix}", now.key_number))
            }
            Self::Time(kind, range) => push_time(json, *kind, now.time_in(range.clone())),
            Self::FormattedTime(format, range) => {
                let time = DateTime::from_timestamp_millis(now.time_in(range.clone())).unwrap_or_default();
                push_string(json, &time.format(format).to_string());
            }
            Self::Choice(all) => now.pick(all).write(now, json),
            Self::Nullable(maker) => {
                if now.leaves_out() {
                    json.push_str("null")
                } else {
                    maker.write(now, json)
                }
            }
            Self::List { items, size, is_unique } => {
                let mut seen = HashSet::new();
                json.push('[');
                for index in 0..now.random.random_range(size.clone()) {
                    let item = &items[index.min(items.len() - 1)];
                    if json.len() > MAX_BYTES {
                        break;
                    } else if !is_unique {
                        item.write(now, json);
                    } else if let Some(new) = item.another(now, &mut seen) {
                        json.push_str(&new);
                    } else {
                        break;
                    }
                    json.push(',');
                }
                close(json, ']');
            }
            Self::Map { keys, values, size } => {
                let mut seen = HashSet::new();
                json.push('{');
                for _ in 0..now.random.random_range(size.clone()) {
                    match keys.another(now, &mut seen).filter(|_| json.len() <= MAX_BYTES) {
                        Some(key) if key.starts_with('"') => json.push_str(&key),
                        Some(key) => push_string(json, &key),
                        None => break,
                    }
                    json.push(':');
                    values.write(now, json);
                    json.push(',');
                }
                close(json, '}');
            }
            Self::Object(slots) => {
                json.push('{');
                for slot in slots {
                    if slot.is_optional && now.leaves_out() {
                        continue;
                    }
                    let (name, maker) = now.pick(&slot.fields);
                    json.push_str(name);
                    maker.write(now, json);
                    json.push(',');
                }
                close(json, '}');
            }
        }
    }

    /// A value that has not been seen, if there seems to be one.
    fn another(&self, now: &mut Occasion<'_>, seen: &mut HashSet<String>) -> Option<String> {
        (0..TRIES).find_map(|_| {
            let mut json = String::new();
            self.write(now, &mut json);
            seen.insert(json.clone()).then_some(json)
        })
    }
}

fn close(json: &mut String, bracket: char) {
    if json.ends_with(',') {
        json.pop();
    }
    json.push(bracket);
}

pub fn uuid(random: &mut Random) -> uuid::Uuid {
    uuid::Builder::from_random_bytes(random.random::<u128>().to_le_bytes()).into_uuid()
}

pub fn push_time(json: &mut String, kind: Time, ms: i64) {
    let in_units = |ms: i64, digits: u32| (i128::from(ms) * 10_i128.pow(digits)).div_euclid(1000);
    let iso = || {
        DateTime::from_timestamp_millis(ms)
            .unwrap_or_default()
            .to_rfc3339_opts(SecondsFormat::Millis, true)
    };
    match kind {
        Time::SinceEpoch(digits) => push_decimal(json, in_units(ms, digits), 0),
        Time::SinceMidnight(digits) => push_decimal(json, in_units(ms.rem_euclid(DAY_MS), digits), 0),
        Time::Days => push_decimal(json, ms.div_euclid(DAY_MS).into(), 0),
        Time::IsoTimestamp => push_string(json, &iso()),
        Time::IsoDate => push_string(json, iso().split_once('T').unwrap_or_default().0),
        Time::IsoTime => push_string(json, iso().split_once('T').unwrap_or_default().1),
    }
}
