//! `--set FIELD=RULE`

use std::ops::RangeInclusive;
use std::str::FromStr;

use kt_ops::records::path::{Part, Path, Step};
use kt_ops::time::parse_time;

use crate::meaning::{self, Meaning};
use crate::numbers::{self, Span};
use crate::{Error, Result};

#[derive(Clone, Debug)]
pub struct Setting {
    pub(crate) text: String,
    pub(crate) part: Part,
    /// Empty for the whole key or value.
    pub(crate) steps: Vec<Step>,
    pub rule: Rule,
}

#[derive(Clone, Debug)]
pub enum Rule {
    /// From this number on.
    Sequence(i64),
    Range(Span),
    Choice(Vec<String>),
    /// In ms since 1970. By default the record's own.
    Time(Option<RangeInclusive<i64>>),
    /// The record's key.
    Key,
    /// The caller reads the topic, and makes this a choice.
    KeysOf(String),
    Pattern(String),
    Like(Meaning),
    Null,
}

impl FromStr for Setting {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let wrong = |why: String| Error::Setting {
            setting: text.to_owned(),
            why,
        };
        let (field, rule) = text
            .split_once('=')
            .ok_or_else(|| wrong("write FIELD=RULE, as in value.id=seq".to_owned()))?;
        let Path { part, steps } = match field.trim() {
            "key" => Path {
                part: Part::Key,
                steps: Vec::new(),
            },
            "value" => Path {
                part: Part::Value,
                steps: Vec::new(),
            },
            path => path
                .parse::<Path>()
                .or_else(|e| format!("value.{path}").parse().map_err(|_| wrong(e.to_string())))?,
        };
        let rule = Rule::parse(rule).map_err(wrong)?;
        if part == Part::Key && matches!(rule, Rule::Key) {
            return Err(wrong("only a field of the value can repeat the key".to_owned()));
        }
        Ok(Self {
            text: text.to_owned(),
            part,
            steps,
            rule,
        })
    }
}

impl Setting {
    pub fn error(&self, why: impl Into<String>) -> Error {
        Error::Setting {
            setting: self.text.clone(),
            why: why.into(),
        }
    }
}

impl Rule {
    fn parse(text: &str) -> Result<Self, String> {
        let is_word = |name: &str| name.bytes().all(|byte| byte.is_ascii_lowercase());
        Ok(match (text, text.split_once(':')) {
            ("seq" | "sequence", _) => Self::Sequence(1),
            ("time" | "now", _) => Self::Time(None),
            ("key", _) => Self::Key,
            ("null", _) => Self::Null,
            (_, Some(("seq" | "sequence", first))) => {
                Self::Sequence(first.parse().map_err(|_| format!("'{first}' is no whole number"))?)
            }
            (_, Some(("range", range))) => {
                Self::Range(numbers::span(range).ok_or("write a range like 1..100 or 0.50..9.99")?)
            }
            (_, Some(("choice", all))) => Self::Choice(all.split(',').map(|one| one.trim().to_owned()).collect()),
            (_, Some(("const", one))) => Self::Choice(vec![one.to_owned()]),
            (_, Some(("keys", topic))) => Self::KeysOf(topic.to_owned()),
            (_, Some(("pattern", pattern))) => Self::Pattern(pattern.to_owned()),
            (_, Some(("like", name))) => Self::Like(meaning::of(name, "").ok_or_else(|| {
                format!("'{name}' says nothing to kt; try email, name, city, company, price or uuid")
            })?),
            (_, Some(("time", range))) => {
                let (from, until) = range
                    .split_once("..")
                    .ok_or("write two times, as in time:2026-01-01..2026-02-01")?;
                let now = chrono::Utc::now();
                let times = parse_time(from, now)?..=parse_time(until, now)?;
                if times.is_empty() {
                    return Err(format!("{from} is later than {until}"));
                }
                Self::Time(Some(times))
            }
            (_, Some((name, _))) if is_word(name) => {
                return Err(format!(
                    "there is no rule '{name}'; use seq, range, choice, time, keys, pattern or like, or const:{text} for this text"
                ));
            }
            _ => numbers::span(text).map_or_else(|| Self::Choice(vec![text.to_owned()]), Self::Range),
        })
    }
}
