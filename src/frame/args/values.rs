//! Value parsers for the options of commands that read and write records.

use std::str::FromStr;
use std::time::Duration;

use chrono::Utc;

use super::time::{parse_duration, parse_time};
use crate::{CliError, CliResult};

/// Longer ones do not fit into a deadline.
const MAX_DURATION: Duration = Duration::from_secs(100 * 365 * 86_400);

#[derive(Debug, thiserror::Error)]
pub enum InvalidValue {
    /// The explanation of the parser for times and durations.
    #[error("{0}")]
    Time(String),
    #[error("add a unit, as in {0}s")]
    NoUnit(u64),
    #[error("it takes {0}")]
    Expected(&'static str),
    #[error("it is out of range")]
    OutOfRange,
    #[error("- means standard output, which is not possible here; give a path, or ./- for one of that name")]
    Stdout,
}

/// A point in time, in milliseconds since 1970.
pub fn time_ms(text: &str) -> Result<i64, InvalidValue> {
    parse_time(text, Utc::now()).map_err(InvalidValue::Time)
}

/// A duration with a unit. Without one, Kafka would mean milliseconds, and most people seconds.
pub fn duration(text: &str) -> Result<Duration, InvalidValue> {
    let duration = parse_duration(text).map_err(InvalidValue::Time)?;

    match text.parse::<u64>() {
        Ok(number @ 1..) => Err(InvalidValue::NoUnit(number)),
        _ => Ok(duration.min(MAX_DURATION)),
    }
}

/// The value of one of Kafka's options in milliseconds: a number, which may be negative, or a duration with a unit.
pub fn millis<T: TryFrom<i128>>(text: &str) -> Result<T, InvalidValue> {
    let ms = match text.parse::<i128>() {
        Ok(ms) => ms,
        Err(_) => parse_duration(text)
            .map_err(InvalidValue::Time)?
            .as_millis()
            .cast_signed(),
    };

    T::try_from(ms).map_err(|_| InvalidValue::OutOfRange)
}

pub fn whole_number<T: TryFrom<u64>>(text: &str) -> Result<T, InvalidValue> {
    let number = u64::from_str(text).map_err(|_| InvalidValue::Expected("a whole number from 0"))?;

    T::try_from(number).map_err(|_| InvalidValue::OutOfRange)
}

/// The value of `--last`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Last {
    Records(usize),
    /// In milliseconds since 1970.
    Since(i64),
}

pub fn last(text: &str) -> Result<Last, InvalidValue> {
    let since = || duration(text).map(time_ago_ms).map(Last::Since);

    whole_number(text)
        .map(Last::Records)
        .or_else(|_| since())
        .map_err(|_| InvalidValue::Expected("a number of records, or a duration such as 10m"))
}

impl Last {
    pub fn records(self) -> Option<usize> {
        match self {
            Self::Records(count) => Some(count),
            Self::Since(_) => None,
        }
    }

    /// The start that `--from-time` or `--last` gives.
    pub fn start_ms(last: Option<Self>, from_time: Option<i64>) -> CliResult<Option<i64>> {
        match (last, from_time) {
            (Some(Self::Since(_)), Some(_)) => Err(CliError::usage(
                "--last with a duration cannot be used with --from-time",
            )),
            (Some(Self::Since(ms)), None) => Ok(Some(ms)),
            (_, from_time) => Ok(from_time),
        }
    }
}

/// In milliseconds since 1970. It is never negative, because ListOffsets has other meanings for that.
pub fn time_ago_ms(age: Duration) -> i64 {
    let age_ms = i64::try_from(age.as_millis()).unwrap_or(i64::MAX);

    Utc::now().timestamp_millis().saturating_sub(age_ms).max(0)
}

/// In Kafka's `--command-property`, a key without `=` has an empty value.
pub fn property(pair: &str) -> Result<String, !> {
    let separator = if pair.contains('=') { "" } else { "=" };

    Ok(format!("{pair}{separator}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_kafkas_options_take_a_duration_without_a_unit() {
        assert_eq!(millis::<i64>("-1").unwrap(), -1);
        assert_eq!(millis::<i32>("1.5s").unwrap(), 1500);
        assert!(matches!(millis::<i32>("30d"), Err(InvalidValue::OutOfRange)));

        assert_eq!(duration("0").unwrap(), Duration::ZERO);
        assert!(matches!(duration("30"), Err(InvalidValue::NoUnit(30))));
    }
}
