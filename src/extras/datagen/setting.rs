//! `--set FIELD=RULE`, `--header NAME=RULE` and `--key-field FIELD`

use std::ops::RangeInclusive;
use std::str::FromStr;

use kt_common::time::parse_time;
use kt_records::path::{Part, Path, Step};
use kt_schemas::value::{self, Value};

use crate::meaning::{self, Meaning};
use crate::numbers::{self, Span};
use crate::{Error, Result, invalid};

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

#[derive(Clone, Debug)]
pub struct Header {
    pub(crate) name: String,
    /// For a whole value that is text.
    pub setting: Setting,
}

impl FromStr for Header {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let wrong = |why: &str| invalid(format!("--header {text}: {why}"));
        let (name, rule) = text
            .split_once('=')
            .ok_or_else(|| wrong("write NAME=RULE, as in trace=like:uuid"))?;

        if rule == "null" {
            return Err(wrong("a header cannot be null; for that word, write const:null"));
        }

        let setting = Setting {
            text: text.to_owned(),
            part: Part::Value,
            steps: Vec::new(),
            rule: Rule::parse(rule).map_err(|why| wrong(&why))?,
        };
        Ok(Self {
            name: name.to_owned(),
            setting,
        })
    }
}

/// The field of the value that becomes the key.
#[derive(Clone, Debug)]
pub struct KeyField {
    text: String,
    pub(crate) steps: Vec<Step>,
}

impl FromStr for KeyField {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let field = text.strip_prefix("value.").or(text.strip_prefix('.')).unwrap_or(text);
        let path: Path = format!("value.{field}")
            .parse()
            .map_err(|e| invalid(format!("--key-field: {e}")))?;

        Ok(Self {
            text: text.to_owned(),
            steps: path.steps,
        })
    }
}

impl KeyField {
    /// The field's JSON in that of a value.
    pub(crate) fn json_in(&self, json: &str) -> Result<String> {
        /// Avro wraps the branch of a union in an object.
        fn unwrapped(value: &Value) -> Option<&Value> {
            value.as_object().filter(|object| object.len() == 1)?.values().next()
        }

        let root = value::read_exact(json).map_err(invalid)?;
        let found = self.steps.iter().try_fold(&root, |parent, step| match step {
            Step::Field(name) => parent
                .as_object()?
                .get(name)
                .or_else(|| unwrapped(parent)?.as_object()?.get(name)),
            Step::Each | Step::Index(_) => None,
        });

        match found.map(|field| unwrapped(field).unwrap_or(field)) {
            Some(field @ (Value::String(_) | Value::Number(_) | Value::Bool(_))) => Ok(field.exact_text()),
            _ => Err(invalid(format!(
                "--key-field {}: the value has no such string or number outside of lists",
                self.text
            ))),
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
                Self::Sequence(first.parse().map_err(|_| format!("'{first}' is not a whole number"))?)
            }
            (_, Some(("range", range))) => {
                Self::Range(numbers::span(range).ok_or("write a range like 1..100 or 0.50..9.99")?)
            }
            (_, Some(("choice", all))) => Self::Choice(all.split(',').map(|one| one.trim().to_owned()).collect()),
            (_, Some(("const", one))) => Self::Choice(vec![one.to_owned()]),
            (_, Some(("keys", topic))) => Self::KeysOf(topic.to_owned()),
            (_, Some(("pattern", pattern))) => Self::Pattern(pattern.to_owned()),
            (_, Some(("like", name))) => Self::Like(meaning::of(name, "").ok_or_else(|| {
                format!("kt has no generator for '{name}'; try email, name, city, company, price or uuid")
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
