//! Parses times and durations on command lines. Scripts accept Java's formats (`Utils.getDateTime`,
//! `java.time.Duration.parse`). `kt TOOL` has one grammar for all options, which includes those.

use chrono::{DateTime, FixedOffset, Local, NaiveDate, SecondsFormat, TimeZone, Utc};
use kt_common::time::{Readings, rough_duration};
pub use kt_common::time::{parse_duration, parse_time, record_timestamp, short_duration};
pub use kt_java::duration::java_duration_ms;

use crate::{CliError, CliResult, Dialect, Invocation, Ui};

/// Reads the time in an option that Kafka's script has too. Returns `None` for a script, because each reads it in its
/// own way.
pub fn time_as_meant(dialect: Dialect, text: &str, now: DateTime<Utc>) -> CliResult<Option<i64>> {
    match dialect.keeps_quirks() {
        true => Ok(None),
        false => parse_time(text, now).map(Some).map_err(CliError::usage),
    }
}

/// Reads `--to-datetime` like [`time_as_meant`], and says which time that is.
pub fn time_of_reset(ui: &mut Ui, text: &str) -> CliResult<Option<i64>> {
    if ui.dialect().keeps_quirks() {
        return Ok(None);
    }

    resolve_date_time(ui, text).map(Some)
}

/// Reads `--to-datetime` in `kt`'s grammar, and says which time that is.
pub fn resolve_date_time(ui: &mut Ui, text: &str) -> CliResult<i64> {
    let now = Utc::now();
    let ms = parse_time(text, now).map_err(CliError::usage)?;

    ui.print_err(&format!(
        "--to-datetime is {}",
        describe_time(ms, now.timestamp_millis())
    ))?;
    Ok(ms)
}

/// Reads `--by-duration` as a time. `kt TOOL` says which that is.
pub fn time_ago(ui: &mut Ui, text: &str) -> CliResult<i64> {
    if ui.dialect().keeps_quirks() {
        return Ok(Utc::now()
            .timestamp_millis()
            .saturating_sub(age_ms(ui.invocation, text)?));
    }

    resolve_age(ui, parse_duration(text).map_err(CliError::usage)?)
}

/// Turns `--by-duration` into a time, and says which that is.
pub fn resolve_age(ui: &mut Ui, age: std::time::Duration) -> CliResult<i64> {
    let now_ms = Utc::now().timestamp_millis();
    let age_ms = i64::try_from(age.as_millis()).unwrap_or(i64::MAX);
    let ms = now_ms.saturating_sub(age_ms).max(0);

    ui.print_err(&format!("--by-duration is back to {}", describe_time(ms, now_ms)))?;
    Ok(ms)
}

/// The value of `--by-duration` in milliseconds.
///
/// # Errors
/// It is not a duration.
pub fn age_ms(invocation: Invocation, text: &str) -> CliResult<i64> {
    if invocation.dialect().keeps_quirks() {
        return java_duration_ms(text).map_err(|e| CliError::exception("java.time.format.DateTimeParseException", e));
    }
    let age = parse_duration(text).map_err(CliError::usage)?;
    Ok(i64::try_from(age.as_millis()).unwrap_or(i64::MAX))
}

/// Formats a time for a message that says how it was understood: `2026-11-21T09:00:00Z (2h 5m ago)`.
pub fn describe_time(ms: i64, now_ms: i64) -> String {
    let time = DateTime::from_timestamp_millis(ms).map(|t| t.to_rfc3339_opts(SecondsFormat::AutoSi, true));
    let time = time.unwrap_or_else(|| format!("{ms} ms after 1970"));

    format!("{time} ({})", distance(ms, now_ms))
}

fn distance(ms: i64, now_ms: i64) -> String {
    match now_ms.saturating_sub(ms) {
        -999..=999 => "now".to_owned(),
        age @ 0.. => format!("{} ago", rough_duration(age)),
        age => format!("{} in the future", rough_duration(age.saturating_neg())),
    }
}

/// Shows both readings of an option's time, if it has no zone and the local one is not UTC.
pub(crate) fn note_of_zone(text: &str) -> Option<String> {
    let now = Local::now();
    let readings = Readings::of(text, &now)?;
    let now_ms = now.timestamp_millis();

    Some(format!(
        "note: {text} has no zone, so it is read as UTC: {}\nFor your local time, write {} ({})",
        describe_time(readings.utc.timestamp_millis(), now_ms),
        readings.local_spelling(),
        distance(readings.local.timestamp_millis(), now_ms)
    ))
}

/// Kafka's `Utils.getDateTime`: parses `yyyy-MM-ddTHH:mm:ss.SSS` and an optional zone (by default UTC) to milliseconds
/// since 1970. As in Java, the fraction counts milliseconds (`.5` is 5 ms), and text after the zone is ignored.
///
/// # Errors
/// The message of Java's `java.text.ParseException`.
pub fn java_date_time(text: &str) -> Result<i64, String> {
    // Java's split drops empty strings at the end, so "2026-11-21T" has no second part.
    let parts: Vec<&str> = text.trim_end_matches('T').split('T').collect();
    let Some(second) = parts.get(1) else {
        return Err("Error parsing timestamp. It does not contain a 'T' according to ISO8601 format".to_string());
    };
    let zoned = second.contains(['+', '-', 'Z']);
    let text = if zoned { text.to_string() } else { format!("{text}Z") };
    simple_date_format(&text).ok_or_else(|| format!("Unparseable date: \"{text}\""))
}

/// Java's non-lenient `SimpleDateFormat` with `yyyy-MM-dd'T'HH:mm:ss.SSSXXX`, then `...X`.
fn simple_date_format(text: &str) -> Option<i64> {
    let mut rest = text;
    let year = number(&mut rest)?;
    let mut next = |separator: char| {
        rest = rest.strip_prefix(separator)?;
        number(&mut rest)
    };
    let (month, day) = (next('-')?, next('-')?);
    let (hour, minute, second, millis) = (next('T')?, next(':')?, next(':')?, next('.')?);
    let date = NaiveDate::from_ymd_opt(i32::try_from(year).ok()?, month, day)?;
    if millis > 999 || second > 59 {
        return None;
    }
    let local = date.and_hms_milli_opt(hour, minute, second, millis)?;
    let offset = zone_offset_seconds(rest)?;
    Some(
        FixedOffset::east_opt(offset)?
            .from_local_datetime(&local)
            .single()?
            .timestamp_millis(),
    )
}

/// Parses digits. Like Java, skips blanks before them.
fn number(rest: &mut &str) -> Option<u32> {
    let digits = rest.trim_start_matches([' ', '\t']);
    let end = digits.find(|c: char| !c.is_ascii_digit()).unwrap_or(digits.len());
    let value = digits[..end].parse().ok()?;
    *rest = &digits[end..];
    Some(value)
}

/// Parses `Z`, `+hh:mm`, or `+hh` followed by anything.
fn zone_offset_seconds(text: &str) -> Option<i32> {
    let sign = match text.chars().next()? {
        'Z' => return Some(0),
        '+' => 1,
        '-' => -1,
        _ => return None,
    };
    let two = |s: Option<&str>| {
        s.filter(|s| s.bytes().all(|b| b.is_ascii_digit()))
            .and_then(|s| s.parse::<i32>().ok())
    };
    let hours = two(text.get(1..3)).filter(|h| *h < 24)?;
    let minutes = match text.get(3..4) {
        Some(":") => two(text.get(4..6)).filter(|m| *m < 60).unwrap_or(0),
        _ => 0,
    };
    Some(sign * (hours * 3600 + minutes * 60))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_time_is_described_with_its_distance() {
        let described = |ms| describe_time(ms, 1_700_000_000_000);
        assert_eq!(described(1_699_992_800_000), "2023-11-14T20:13:20Z (2h ago)");
        assert_eq!(described(1_700_086_400_000), "2023-11-15T22:13:20Z (1d in the future)");
    }

    #[test]
    fn date_times_parse_as_in_kafka() {
        assert_eq!(java_date_time("2023-11-14T22:16:20.000"), Ok(1_700_000_180_000));
        assert_eq!(java_date_time("2023-11-14T23:16:20.000+01:00"), Ok(1_700_000_180_000));
        assert_eq!(java_date_time("2023-11-14T23:16:20.000+01"), Ok(1_700_000_180_000));
        assert_eq!(java_date_time("2023-11-14T22:16:20.5Z"), Ok(1_700_000_180_005));
        let no_t = "Error parsing timestamp. It does not contain a 'T' according to ISO8601 format";
        assert_eq!(java_date_time("2023-11-14"), Err(no_t.to_string()));
        assert_eq!(java_date_time("2023-11-14T"), Err(no_t.to_string()));
        let bad = |s: &str| format!("Unparseable date: \"{s}\"");
        assert_eq!(java_date_time("2023-11-14T22:16:20"), Err(bad("2023-11-14T22:16:20Z")));
        assert_eq!(
            java_date_time("2023-13-14T22:16:20.000Z"),
            Err(bad("2023-13-14T22:16:20.000Z"))
        );
        assert_eq!(
            java_date_time("2023-02-30T22:16:20.000Z"),
            Err(bad("2023-02-30T22:16:20.000Z"))
        );
    }

    #[test]
    fn durations_parse_as_in_java() {
        assert_eq!(java_duration_ms("P1D"), Ok(86_400_000));
        assert_eq!(java_duration_ms("P9000DT1H"), Ok(777_603_600_000));
        assert_eq!(java_duration_ms("PT1H2M3.5S"), Ok(3_723_500));
        assert_eq!(java_duration_ms("-pt-1m"), Ok(60_000));
        assert_eq!(java_duration_ms("PT-0.5S"), Ok(-500));
        for bad in ["", "P", "PT", "1D", "P1H", "P1DT", "PT1D", "P1W", "PT1.S2", "PTS"] {
            assert_eq!(
                java_duration_ms(bad),
                Err("Text cannot be parsed to a Duration".to_string()),
                "{bad}"
            );
        }
        let long = "P99999999999999999D";
        assert_eq!(
            java_duration_ms(long),
            Err("Text cannot be parsed to a Duration: days".to_string())
        );
    }

    #[test]
    fn durations_for_kts_own_options_are_parsed() {
        assert_eq!(parse_duration("1500"), Ok(Duration::from_millis(1500)));
        assert_eq!(parse_duration("1h 30m"), Ok(Duration::from_secs(5400)));
        assert_eq!(parse_duration("PT1H30M"), Ok(Duration::from_secs(5400)));
        assert_eq!(parse_duration("2H 30MIN"), Ok(Duration::from_secs(9000)));
        assert!(parse_duration("30M").unwrap_err().contains("minutes or months"));
        assert!(parse_duration("soon").is_err());
        let shown = [0, 250, 61_000, 90_061_000, -3_600_000, 3_600_001].map(short_duration);
        assert_eq!(shown, ["0ms", "250ms", "1m 1s", "1d 1h", "-1h", "1h"]);
    }
}
