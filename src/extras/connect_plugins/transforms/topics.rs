//! `RegexRouter`, `TimestampRouter` and the predicate `TopicNameMatches`.

use std::sync::Arc;

use fancy_regex::{Captures, Regex, RegexBuilder};
use kt_java::regex::{JavaRegex, MAX_REGEX_STEPS};

use super::{Built, Side, edit, test};
use crate::config::Importance::{High, Medium};
use crate::config::{ConfigError, Key, Setting, Type, Valid};
use crate::date;
use crate::{Config, ConfigDef, Error, Predicate, Result, class};

fn is_regex(name: &str, value: &Setting) -> Result<(), ConfigError> {
    let (text, why) = match value {
        Setting::Text(text) => (text.as_str(), JavaRegex::new(text).err()),
        _ => ("null", Some("there is none".to_owned())),
    };
    why.map_or(Ok(()), |why| {
        Err(ConfigError::invalid(name, text, format!("Invalid regex: {why}")))
    })
}

/// Remembers the answer for the last topic, which the next record is likely to have, too.
fn by_topic<T: Clone>(answer: impl Fn(&Arc<str>) -> Result<T>) -> impl FnMut(&Arc<str>) -> Result<T> {
    let mut last: Option<(Arc<str>, T)> = None;
    move |topic| match &last {
        Some((known, answer)) if known == topic => Ok(answer.clone()),
        _ => Ok(last.insert((topic.clone(), answer(topic)?)).1.clone()),
    }
}

pub(super) fn matches_keys() -> ConfigDef {
    let pattern = Key::new(
        "pattern",
        Type::String,
        Medium,
        "A regular expression for the whole name of the topic.",
    );
    ConfigDef::new([pattern.required().valid(Valid::NonEmpty).check(is_regex)])
}

pub(super) fn matches(config: &Config) -> Result<Box<dyn Predicate>> {
    let regex = JavaRegex::new(config.text("pattern").unwrap_or_default()).map_err(Error::config)?;
    let mut matches = by_topic(move |topic| regex.try_matches(topic).map_err(Error::data));
    test(move |record| matches(&record.topic))
}

pub(super) fn regex_keys() -> ConfigDef {
    let key = |name, about| Key::new(name, Type::String, High, about).required();
    ConfigDef::new([
        key("regex", "A regular expression for the whole name of the topic.").check(is_regex),
        key("replacement", "The new name, in which $1 or ${NAME} is a group."),
    ])
}

pub(super) fn by_regex(config: &Config, _: Side) -> Built {
    let pattern = config.text("regex").unwrap_or_default();
    let replacement = config.text("replacement").unwrap_or_default().to_owned();
    let whole = JavaRegex::new(pattern).map_err(Error::config)?;
    let first = kt_java::pattern::translate(pattern).map_err(Error::config)?;
    let first = RegexBuilder::new(&first)
        .backtrack_limit(MAX_REGEX_STEPS)
        .build()
        .map_err(|e| Error::config(e.to_string()))?;
    let mut route = by_topic(move |topic| {
        if !whole.try_matches(topic).map_err(Error::data)? {
            return Ok(topic.clone());
        }
        // As in Kafka, the first match is replaced, which may be shorter than the whole.
        let groups = first.captures(&**topic).map_err(|e| Error::data(e.to_string()))?;
        let Some((found, groups)) = groups.and_then(|groups| Some((groups.get(0)?, groups))) else {
            return Ok(topic.clone());
        };
        Ok([
            &topic[..found.start()],
            &expand(&replacement, &first, &groups)?,
            &topic[found.end()..],
        ]
        .concat()
        .into())
    });
    edit(move |record| route(&record.topic).map(|topic| record.topic = topic))
}

/// Fills in the groups of a replacement, as Java's `Matcher` does.
fn expand(replacement: &str, regex: &Regex, groups: &Captures<'_, str>) -> Result<String> {
    let illegal = |why: &str| Error::new(class::ILLEGAL_ARGUMENT, why);
    let (mut out, mut chars) = (String::new(), replacement.chars().peekable());
    while let Some(c) = chars.next() {
        if c != '$' {
            out.push(if c == '\\' {
                chars
                    .next()
                    .ok_or_else(|| illegal("character to be escaped is missing"))?
            } else {
                c
            });
            continue;
        }
        let group = match chars
            .next()
            .ok_or_else(|| illegal("Illegal group reference: group index is missing"))?
        {
            '{' => {
                let name: String = std::iter::from_fn(|| chars.next_if(char::is_ascii_alphanumeric)).collect();
                if name.is_empty() {
                    return Err(illegal("named capturing group has 0 length name"));
                }
                if chars.next() != Some('}') {
                    return Err(illegal("named capturing group is missing trailing '}'"));
                }
                if name.starts_with(|c: char| c.is_ascii_digit()) {
                    return Err(illegal(&format!(
                        "capturing group name {{{name}}} starts with digit character"
                    )));
                }
                let group = regex.capture_names().position(|known| known == Some(&name));
                group.ok_or_else(|| illegal(&format!("No group with name {{{name}}}")))?
            }
            digit => {
                let mut group = digit.to_digit(10).ok_or_else(|| illegal("Illegal group reference"))? as usize;
                // More digits count while there is such a group.
                while let Some(longer) = chars
                    .peek()
                    .and_then(|c| c.to_digit(10))
                    .map(|digit| group * 10 + digit as usize)
                    && longer < groups.len()
                {
                    group = longer;
                    chars.next();
                }
                group
            }
        };
        if group >= groups.len() {
            return Err(Error::new(class::INDEX_OUT_OF_BOUNDS, format!("No group {group}")));
        }
        out.extend(groups.get(group).map(|found| found.as_str()));
    }
    Ok(out)
}

pub(super) fn timestamp_keys() -> ConfigDef {
    let key = |name, about| Key::new(name, Type::String, High, about);
    ConfigDef::new([
        key("topic.format", "The new name, with ${topic} and ${timestamp}.").default("${topic}-${timestamp}"),
        key("timestamp.format", "The SimpleDateFormat pattern of ${timestamp}.").default("yyyyMMdd"),
    ])
}

pub(super) fn by_timestamp(config: &Config, _: Side) -> Built {
    let name = config.text("topic.format").unwrap_or_default().to_owned();
    // As in Kafka, a bad pattern fails the first record, not the start.
    let format = date::pattern(config.text("timestamp.format").unwrap_or_default());
    edit(move |record| {
        let topic = &record.topic;
        let missing = || Error::data(format!("Timestamp missing on record: ConnectRecord{{topic='{topic}'}}"));
        let millis = record.timestamp.ok_or_else(missing)?;
        let time = format.as_ref().map_err(Error::clone)?.format_utc(millis);
        record.topic = name.replace("${topic}", topic).replace("${timestamp}", &time).into();
        Ok(())
    })
}
