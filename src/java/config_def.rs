//! Definitions of configuration keys: type, default, importance and valid values (Kafka: `ConfigDef`).
//!
//! The tables of keys are with the brokers and clients that have them.

use std::fmt;

use crate::duration::java_duration_ms;
use crate::lang::parse_double;
use crate::number::java_double;

/// The type of a key, numbered as in DescribeConfigs (Kafka: `ConfigDef.Type`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConfigType {
    Boolean = 1,
    String = 2,
    Int = 3,
    Short = 4,
    Long = 5,
    Double = 6,
    List = 7,
    Class = 8,
    Password = 9,
}

impl ConfigType {
    /// The number in a DescribeConfigs response.
    pub fn code(self) -> i8 {
        self as i8
    }

    /// The inverse of [`Self::code`].
    pub fn from_code(code: i8) -> Option<Self> {
        use ConfigType::{Boolean, Class, Double, Int, List, Long, Password, Short, String};
        let all = [Boolean, String, Int, Short, Long, Double, List, Class, Password];

        all.into_iter().find(|config_type| config_type.code() == code)
    }

    fn parse(self, text: &str) -> Option<Value> {
        Some(match self {
            Self::Boolean => Value::Boolean(text.to_ascii_lowercase().parse().ok()?),
            Self::Short => Value::Number(text.parse::<i16>().ok()?.into()),
            Self::Int => Value::Number(text.parse::<i32>().ok()?.into()),
            Self::Long => Value::Number(text.parse().ok()?),
            Self::Double => Value::Double(parse_double(text)?),
            Self::List => Value::List(split_list(text)),
            Self::String | Self::Class | Self::Password => Value::Text(text.to_owned()),
        })
    }

    /// The name in Kafka's error messages.
    fn name(self) -> &'static str {
        match self {
            ConfigType::Boolean => "BOOLEAN",
            ConfigType::String => "STRING",
            ConfigType::Int => "INT",
            ConfigType::Short => "SHORT",
            ConfigType::Long => "LONG",
            ConfigType::Double => "DOUBLE",
            ConfigType::List => "LIST",
            ConfigType::Class => "CLASS",
            ConfigType::Password => "PASSWORD",
        }
    }
}

/// How important a key is to users (Kafka: `ConfigDef.Importance`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Importance {
    High,
    Medium,
    Low,
}

/// The valid values of a key, within its type.
#[derive(Debug, Clone, Copy)]
pub enum Valid {
    Any,
    /// A number that is not below this one.
    AtLeast(i64),
    /// A number within these bounds, inclusive. It may have a fraction, if its type does.
    Between(i64, i64),
    /// Like [`Valid::Between`], with the third value also allowed.
    BetweenOr(i64, i64, i64),
    /// A number within bounds that are doubles in Kafka, too, and are printed as such.
    Fraction(f64, f64),
    OneOf(&'static [&'static str]),
    /// Like [`Valid::OneOf`], but case-insensitive.
    OneOfAnyCase(&'static [&'static str]),
    /// A list without empty items. If any names are given, the items are among them.
    ListOf(&'static [&'static str]),
    NonEmpty,
    /// `[partitionId]:[brokerId],...`, `*` or nothing (Kafka: `ThrottledReplicaListValidator`).
    ThrottledReplicas,
    /// `latest`, `earliest`, or `by_duration:` followed by an ISO 8601 duration.
    OffsetReset,
}

/// The definition of a key.
#[derive(Debug, Clone, Copy)]
pub struct ConfigKey {
    pub name: &'static str,
    pub kind: ConfigType,
    /// The default as `kafka-configs --describe` prints it; `None` is Java's null.
    pub default: Option<&'static str>,
    pub importance: Importance,
    pub valid: Valid,
    pub doc: &'static str,
}

/// Tables of keys.
#[derive(Debug, Clone, Copy)]
pub struct ConfigDef(pub &'static [&'static [ConfigKey]]);

impl ConfigDef {
    pub fn get(&self, name: &str) -> Option<&'static ConfigKey> {
        self.keys().find(|k| k.name == name)
    }

    /// Like [`Self::get`], at compile time.
    pub const fn defines(&self, name: &str) -> bool {
        let mut table = 0;
        while table < self.0.len() {
            let mut i = 0;
            while i < self.0[table].len() {
                if is_same(self.0[table][i].name.as_bytes(), name.as_bytes()) {
                    return true;
                }
                i += 1;
            }
            table += 1;
        }
        false
    }

    pub fn keys(&self) -> impl Iterator<Item = &'static ConfigKey> {
        self.0.iter().flat_map(|part| part.iter())
    }

    /// Checks the values that `value_of` has for the keys.
    ///
    /// # Errors
    /// The first invalid one, in the order of the tables.
    pub fn validate<'a>(&self, value_of: impl Fn(&str) -> Option<&'a str>) -> Result<(), ConfigError> {
        self.keys().try_for_each(|key| key.parse(value_of(key.name)).map(drop))
    }
}

const fn is_same(a: &[u8], b: &[u8]) -> bool {
    if a.len() != b.len() {
        return false;
    }
    let mut i = 0;
    while i < a.len() {
        if a[i] != b[i] {
            return false;
        }
        i += 1;
    }
    true
}

/// An invalid value, with the message of Kafka's `ConfigException`.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ConfigError(pub String);

impl ConfigError {
    /// `Invalid value VALUE for configuration NAME: WHY`.
    pub fn invalid(name: &str, value: impl fmt::Display, why: impl fmt::Display) -> Self {
        Self(format!("Invalid value {value} for configuration {name}: {why}"))
    }

    /// The error of Kafka's validators for modes and strategies, which repeat the key and the value.
    pub fn invalid_mode(name: &str, value: &str, rule: &str) -> Self {
        let why = format!("Invalid value `{value}` for configuration {name}. {rule}");
        Self::invalid(name, value, why)
    }
}

/// A parsed value.
#[derive(Debug, Clone, PartialEq)]
pub enum Value {
    Null,
    Boolean(bool),
    Number(i64),
    Double(f64),
    Text(String),
    List(Vec<String>),
}

/// Splits a list at commas and trims its items, as Kafka does. An empty string is an empty list.
pub fn split_list(text: &str) -> Vec<String> {
    let text = text.trim();
    if text.is_empty() {
        return Vec::new();
    }
    text.split(',').map(|s| s.trim().to_owned()).collect()
}

impl ConfigKey {
    /// Whether the value is a password, which is never shown.
    pub fn is_sensitive(&self) -> bool {
        self.kind == ConfigType::Password
    }

    /// Parses and validates a value. `None` is Java's null.
    pub fn parse(&self, text: Option<&str>) -> Result<Value, ConfigError> {
        text.map_or(Ok(Value::Null), |text| parse(self.name, self.kind, self.valid, text))
    }
}

/// Parses and validates the value of the key `name` (Kafka: `ConfigDef.parseType` and the key's validator).
///
/// # Errors
/// The text is not of the type, or not valid.
pub fn parse(name: &str, kind: ConfigType, valid: Valid, text: &str) -> Result<Value, ConfigError> {
    let value = kind.parse(text.trim()).ok_or_else(|| {
        let why = match kind {
            ConfigType::Boolean => "Expected value to be either true or false".to_owned(),
            _ => format!("Not a number of type {}", kind.name()),
        };
        ConfigError::invalid(name, text, why)
    })?;
    match &value {
        Value::Number(n) => valid
            .check_integer(*n)
            .map_err(|why| ConfigError::invalid(name, n, why))?,
        Value::Double(n) => (valid.check_double(*n)).map_err(|why| ConfigError::invalid(name, java_double(*n), why))?,
        Value::Text(text) => valid.check_text(name, text)?,
        Value::List(items) => valid.check_list(name, items)?,
        Value::Null | Value::Boolean(_) => {}
    }
    Ok(value)
}

fn at_least(min: impl fmt::Display) -> Result<(), String> {
    Err(format!("Value must be at least {min}"))
}

fn at_most(max: impl fmt::Display) -> Result<(), String> {
    Err(format!("Value must be no more than {max}"))
}

impl Valid {
    fn check_integer(self, n: i64) -> Result<(), String> {
        match self {
            Self::AtLeast(min) | Self::Between(min, _) if n < min => at_least(min),
            Self::Between(_, max) if n > max => at_most(max),
            Self::BetweenOr(min, max, other) if n != other && !(min..=max).contains(&n) => {
                Err(format!("Value must be between {min} and {max} or equal to {other}"))
            }
            _ => Ok(()),
        }
    }

    fn check_double(self, n: f64) -> Result<(), String> {
        match self {
            Self::AtLeast(min) | Self::Between(min, _) if n < min as f64 => at_least(min),
            Self::Between(_, max) if n > max as f64 => at_most(max),
            Self::Fraction(min, _) if n < min => at_least(java_double(min)),
            Self::Fraction(_, max) if n > max => at_most(java_double(max)),
            _ => Ok(()),
        }
    }

    fn check_text(self, name: &str, text: &str) -> Result<(), ConfigError> {
        let why = match self {
            Self::NonEmpty if text.is_empty() => "String must be non-empty".to_owned(),
            Self::OneOf(all) if !all.contains(&text) => format!("String must be one of: {}", all.join(", ")),
            Self::OneOfAnyCase(all) if !all.iter().any(|one| one.eq_ignore_ascii_case(text)) => {
                format!("String must be one of (case insensitive): {}", all.join(", "))
            }
            Self::OffsetReset if !matches!(text, "earliest" | "latest") && by_duration_ms(text).is_none() => {
                let rule =
                    "The value must be either 'earliest', 'latest' or of the format 'by_duration:<PnDTnHnMn.nS>'.";
                return Err(ConfigError::invalid_mode(name, text, rule));
            }
            _ => return Ok(()),
        };
        Err(ConfigError::invalid(name, text, why))
    }

    fn check_list(self, name: &str, items: &[String]) -> Result<(), ConfigError> {
        match self {
            Self::ListOf(all) => items.iter().try_for_each(|item| match item.as_str() {
                "" => Err(ConfigError(format!("Configuration '{name}' values must not be empty."))),
                _ if all.is_empty() => Ok(()),
                item => Self::OneOf(all).check_text(name, item),
            }),
            Self::ThrottledReplicas if items.concat() != "*" && !items.iter().all(|item| is_replica(item)) => {
                let why = format!(
                    "{name} must be the literal '*' or a list of replicas in the following format: \
                     [partitionId]:[brokerId],[partitionId]:[brokerId],..."
                );
                Err(ConfigError::invalid(name, format!("[{}]", items.join(", ")), why))
            }
            _ => Ok(()),
        }
    }
}

/// Whether an item is `partition:broker`, or empty.
fn is_replica(item: &str) -> bool {
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    item.is_empty() || item.split_once(':').is_some_and(|(p, b)| is_number(p) && is_number(b))
}

/// How far back the offset reset `by_duration:PT1H` goes. Returns `None` for any other text.
pub fn by_duration_ms(text: &str) -> Option<i64> {
    let ms = java_duration_ms(text.strip_prefix("by_duration:")?).ok()?;
    (ms >= 0).then_some(ms)
}

#[cfg(test)]
mod tests {
    use super::ConfigType::{Boolean, Double, Int, List, Short, String as Text};
    use super::*;

    /// The answers are those of Kafka 4.3.1.
    #[test]
    fn errors_match_kafkas() {
        let policies = Valid::ListOf(&["compact", "delete"]);
        for (kind, valid, text, shown, why) in [
            (Int, Valid::Any, " x ", " x ", "Not a number of type INT"),
            (Short, Valid::Any, "32768", "32768", "Not a number of type SHORT"),
            (
                Boolean,
                Valid::Any,
                "y",
                "y",
                "Expected value to be either true or false",
            ),
            (Int, Valid::AtLeast(11), "+010", "10", "Value must be at least 11"),
            (Int, Valid::Between(1, 17), "+18", "18", "Value must be no more than 17"),
            (
                Int,
                Valid::BetweenOr(1, 9, -1),
                "0",
                "0",
                "Value must be between 1 and 9 or equal to -1",
            ),
            (Double, Valid::Any, "inf", "inf", "Not a number of type DOUBLE"),
            (Double, Valid::Between(0, 1), "2", "2.0", "Value must be no more than 1"),
            (
                Double,
                Valid::Between(0, 1),
                "-1e10",
                "-1.0E10",
                "Value must be at least 0",
            ),
            (
                Double,
                Valid::Fraction(0.5, 1.0),
                "2",
                "2.0",
                "Value must be no more than 1.0",
            ),
            (Text, Valid::NonEmpty, " ", "", "String must be non-empty"),
            (List, policies, "zip,", "zip", "String must be one of: compact, delete"),
        ] {
            let want = format!("Invalid value {shown} for configuration k: {why}");
            assert_eq!(parse("k", kind, valid, text), Err(ConfigError(want)));
        }
        for valid in [policies, Valid::ListOf(&[])] {
            let error = parse("k", List, valid, "compact,").unwrap_err();
            assert_eq!(error.0, "Configuration 'k' values must not be empty.");
        }
    }

    #[test]
    fn the_same_values_are_valid_as_in_kafka() {
        let (replicas, reset) = (Valid::ThrottledReplicas, Valid::OffsetReset);
        for (kind, valid, good, bad) in [
            (
                Double,
                Valid::Between(0, 1),
                &["0.5d", "NaN", "1"][..],
                &["Infinity"][..],
            ),
            (List, replicas, &["", "*", "*,", "0:1,", "0:1, 2:3"], &["*,*", "0:a"]),
            (
                Text,
                reset,
                &["earliest", "by_duration:pt1h"],
                &["EARLIEST", "none", "by_duration:Px", "by_duration:-PT1H"],
            ),
        ] {
            for text in good.iter().chain(bad) {
                assert_eq!(parse("k", kind, valid, text).is_ok(), good.contains(text), "{text}");
            }
        }
    }
}
