//! Parses the times that `kt TOOL` accepts on its command line.
//!
//! A plain number is interpreted by its length: `20261121` is a date, ten digits are epoch seconds, thirteen are epoch
//! milliseconds, and so on. Text that could mean two different times is rejected rather than guessed.

use chrono::{DateTime, Datelike, Days, Local, NaiveDate, NaiveDateTime, NaiveTime, TimeZone, Utc};

use super::parse_duration;

/// The start of 1990. A number of twelve digits below this is more likely a date with a two-digit year than epoch
/// milliseconds.
const OLDEST_MS: i64 = 631_152_000_000;
/// Five years. An epoch time that is further in the future is more likely a date.
const MAX_FUTURE_MS: i64 = 5 * 365 * 86_400_000;
/// The lengths of `20261121` alone, and with minutes, seconds or milliseconds.
const COMPACT_LENGTHS: [usize; 4] = [8, 12, 14, 17];

/// Parses a time on the command line of `kt TOOL` to milliseconds since 1970, or 0 if it is earlier. Accepts ISO-8601
/// with or without its separators (in UTC, unless a zone or `local` follows), `2h ago`, `now`, `yesterday`, and
/// seconds, milliseconds, microseconds or nanoseconds since 1970.
///
/// # Errors
/// The text has another format, or is ambiguous. The message lists the valid ones.
pub fn parse_time(text: &str, now: DateTime<Utc>) -> Result<i64, String> {
    let words = text.split_whitespace().collect::<Vec<_>>().join(" ");
    // The result is never negative, because ListOffsets uses negative timestamps for "latest" and "earliest".
    parse(&words, now).map(|ms| ms.max(0)).map_err(|why| {
        format!(
            "'{words}' is not a time{why}: use 2026-11-21T09:00:00Z, '2h ago', yesterday, now, or seconds or \
             milliseconds since 1970"
        )
    })
}

/// Interprets a number that a user has given as a record's timestamp, and returns epoch milliseconds.
///
/// A record may have any timestamp. So the number counts as milliseconds, unless it looks like a compact date, or like
/// a plausible epoch time in seconds, microseconds or nanoseconds.
///
/// # Errors
/// The number is ambiguous.
pub fn record_timestamp(number: u64, now: DateTime<Utc>) -> Result<i64, String> {
    match parse_by_length(&number.to_string(), now.timestamp_millis()) {
        Ok(Some(ms)) => Ok(ms),
        Ok(None) => i64::try_from(number).map_err(|_| format!("{number} is too large")),
        Err(why) => Err(format!("{number} is not a time{why}")),
    }
}

/// The part of an error message that follows "is not a time", such as " without a unit". It may be empty.
type ErrorSuffix = String;

fn parse(text: &str, now: DateTime<Utc>) -> Result<i64, ErrorSuffix> {
    let now_ms = now.timestamp_millis();
    let lower = text.to_ascii_lowercase();
    if lower == "now" {
        return Ok(now_ms);
    }
    if let Some(age) = lower.strip_suffix("ago") {
        return age_ms(text[..age.len()].trim()).map(|age| now_ms.saturating_sub(age));
    }
    if let Some(on_clock) = lower.strip_suffix("local") {
        return parse_local(on_clock, &now.with_timezone(&Local));
    }

    // As in `date`, an `@` may precede an epoch time. Epoch seconds may have a fraction.
    let count = lower.strip_prefix('@').unwrap_or(&lower);
    if is_digits(count) {
        return parse_number(count, now_ms);
    }
    if let Some((seconds, fraction)) = count.split_once('.')
        && (seconds.len() == 10 && is_digits(seconds) && is_digits(fraction))
    {
        return Ok(parse_number(seconds, now_ms)? + i64::from(millis(fraction).unwrap_or(0)));
    }

    // `--since 10m` and `--until 5m` count back from now.
    if let Ok(age) = age_ms(text) {
        return Ok(now_ms.saturating_sub(age));
    }

    match DateTime::parse_from_rfc2822(text) {
        Ok(time) => Ok(time.timestamp_millis()),
        Err(_) => parse_calendar(&lower, now.date_naive()),
    }
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit())
}

/// Parses the duration in `2h ago` or `an hour ago`.
fn age_ms(text: &str) -> Result<i64, ErrorSuffix> {
    if is_digits(text) {
        return Err(" without a unit".into());
    }

    let duration = match text.strip_prefix("an ").or(text.strip_prefix("a ")) {
        Some(unit) => format!("1{unit}"),
        None => text.to_owned(),
    };
    let age = match parse_duration(&duration) {
        Ok(age) => age,
        Err(_) if text.ends_with('M') => return Err(", because M can mean minutes (min) or months".into()),
        Err(_) => return Err(ErrorSuffix::new()),
    };
    Ok(i64::try_from(age.as_millis()).unwrap_or(i64::MAX))
}

/// Parses digits as a date or an epoch time. If `parse_by_length` does not recognize them, they count as milliseconds,
/// provided that the number is small or plausible.
fn parse_number(digits: &str, now_ms: i64) -> Result<i64, ErrorSuffix> {
    if let Some(ms) = parse_by_length(digits, now_ms)? {
        return Ok(ms);
    }

    match (digits.len(), digits.parse::<i64>()) {
        // `2026` and `202611` are rejected before the arm for short numbers can take them as milliseconds.
        (4, Ok(2001..=2099)) => Err(", but perhaps a year".into()),
        (6, Ok(year_month @ 200_101..=209_912)) if (1..=12).contains(&(year_month % 100)) => {
            Err(", but perhaps a month".into())
        }
        // The number is too short for a date.
        (..=7, Ok(ms)) => Ok(ms),
        // The number is an epoch time since 1990, or the largest possible timestamp.
        (12 | 13, Ok(ms)) if ms >= OLDEST_MS => Ok(ms),
        (_, Ok(i64::MAX)) => Ok(i64::MAX),
        _ => Err(", neither as a date nor as a count since 1970".into()),
    }
}

/// Interprets digits by their length, as a compact date or as an epoch time in one of four units. Returns `None` if
/// they are neither.
fn parse_by_length(digits: &str, now_ms: i64) -> Result<Option<i64>, ErrorSuffix> {
    if COMPACT_LENGTHS.contains(&digits.len()) {
        return Ok(parse_compact(digits).map(|time| time.and_utc().timestamp_millis()));
    }

    let units_per_second = match digits.len() {
        10 => 1,
        13 => 1_000,
        16 => 1_000_000,
        19 => 1_000_000_000,
        _ => return Ok(None),
    };

    let epoch_ms = digits.parse::<i128>().ok().map(|count| count * 1000 / units_per_second);
    let epoch_ms = epoch_ms.and_then(|ms| i64::try_from(ms).ok());
    if let Some(ms) = epoch_ms
        && ms <= now_ms.saturating_add(MAX_FUTURE_MS)
    {
        return Ok(Some(ms));
    }

    // As an epoch time, the number is too far in the future. If it starts with a valid date and hour, as `2026112109`
    // does, it is rejected as ambiguous.
    match parse_compact(&digits[..10]) {
        Some(date) if date.year() >= 2000 => Err(format!(
            ", because it can be a date on {} or a count since 1970",
            date.date()
        )),
        _ => Ok(None),
    }
}

/// Parses `20261121`, optionally followed by the digits of hours, minutes, seconds and milliseconds.
fn parse_compact(digits: &str) -> Option<NaiveDateTime> {
    let (date, rest) = digits.split_at_checked(8)?;
    let (time, fraction) = rest.split_at_checked(6).unwrap_or((rest, ""));
    let date = parse_date(date).filter(|date| (1970..2200).contains(&date.year()))?;
    // Missing digits are filled with zeros, so `0930` becomes `093000.000`.
    Some(date.and_time(parse_clock(&format!("{time:0<6}.{fraction:0<3}"))?))
}

/// Parses a day, optionally followed by a time of day and a zone. `text` must be in lower case.
fn parse_calendar(text: &str, today: NaiveDate) -> Result<i64, ErrorSuffix> {
    let (on_clock, zone) = split_zone(text, today)?;
    let offset_minutes = zone_minutes(zone).ok_or(" with a zone such as Z, UTC, local or +01:00")?;

    Ok(on_clock.and_utc().timestamp_millis() - offset_minutes * 60_000)
}

/// Parses a time on the clocks of the zone of `now`.
fn parse_local<Zone: TimeZone>(text: &str, now: &DateTime<Zone>) -> Result<i64, ErrorSuffix> {
    let on_clock = wall_clock(text, now.date_naive()).ok_or_else(ErrorSuffix::new)?;

    match now.timezone().from_local_datetime(&on_clock).single() {
        Some(time) => Ok(time.timestamp_millis()),
        None => Err(" without an offset, because daylight saving time skips or repeats it".into()),
    }
}

/// The date and the time of day in `text`, if it has no zone.
pub(super) fn wall_clock(text: &str, today: NaiveDate) -> Option<NaiveDateTime> {
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");

    if is_digits(&text) {
        return parse_compact(&text).filter(|_| COMPACT_LENGTHS.contains(&text.len()));
    }

    let lower = text.to_ascii_lowercase();
    let (on_clock, zone) = split_zone(&lower, today).ok()?;
    zone.is_empty().then_some(on_clock)
}

/// Parses the day and the time of day at the start of `text`, and returns them with the rest of the text.
fn split_zone(text: &str, today: NaiveDate) -> Result<(NaiveDateTime, &str), ErrorSuffix> {
    let (date, rest) = split_date(text, today)?;

    let rest = rest.strip_prefix(['t', ' ', '_']).unwrap_or(rest);
    let time_end = rest.find(|c: char| !matches!(c, '0'..='9' | ':' | '.' | ','));
    let (time, zone) = rest.split_at(time_end.unwrap_or(rest.len()));
    let time = match time {
        // An offset needs a time of day.
        "" if zone.starts_with(['+', '-']) => None,
        "" => Some(NaiveTime::MIN),
        _ => parse_clock(time),
    };

    let time = time.ok_or_else(ErrorSuffix::new)?;
    Ok((date.and_time(time), zone.trim()))
}

/// Parses the date or the name of a day at the start of `text`, and returns it with the rest of the text.
fn split_date(text: &str, today: NaiveDate) -> Result<(NaiveDate, &str), ErrorSuffix> {
    let named_days = [
        ("today", Some(today)),
        ("yesterday", today.checked_sub_days(Days::new(1))),
        ("tomorrow", today.checked_add_days(Days::new(1))),
    ];
    for (name, date) in named_days {
        if let (Some(date), Some(rest)) = (date, text.strip_prefix(name)) {
            return Ok((date, rest));
        }
    }

    let date_end = text.find(['t', ' ', '_', 'z']).unwrap_or(text.len());
    let (date, rest) = text.split_at(date_end);

    // A date such as `01/02/2026` is rejected, because its day and month could be in either order.
    let has_year_last = date
        .rsplit_once(['/', '.', '-'])
        .is_some_and(|(_, last)| last.len() == 4);
    let reason = if has_year_last { " unless the year is first" } else { "" };
    Ok((parse_date(date).ok_or(reason)?, rest))
}

/// `2026-11-21`, `2026/11/21` or `20261121`.
fn parse_date(text: &str) -> Option<NaiveDate> {
    let parts: Vec<&str> = if is_digits(text) && text.len() == 8 {
        vec![&text[..4], &text[4..6], &text[6..]]
    } else {
        text.split(['-', '/', '.']).collect()
    };
    match parts[..] {
        [year, month, day] if year.len() == 4 && parts.iter().all(|part| is_digits(part)) => {
            NaiveDate::from_ymd_opt(year.parse().ok()?, month.parse().ok()?, day.parse().ok()?)
        }
        _ => None,
    }
}

/// `09:00`, `09:00:13,926` or `090013.926`.
fn parse_clock(text: &str) -> Option<NaiveTime> {
    let (whole, fraction) = match text.split_once(['.', ',']) {
        Some((whole, fraction)) => (whole, Some(millis(fraction)?)),
        None => (text, None),
    };
    let parts: Vec<&str> = match whole.len() {
        2 | 4 | 6 if is_digits(whole) => (0..whole.len()).step_by(2).map(|at| &whole[at..at + 2]).collect(),
        _ => whole.split(':').collect(),
    };
    let parts: Vec<u32> = parts.iter().map(|part| part.parse().ok()).collect::<Option<_>>()?;
    match (&parts[..], fraction) {
        (&[hour], None) => NaiveTime::from_hms_opt(hour, 0, 0),
        (&[hour, minute], None) => NaiveTime::from_hms_opt(hour, minute, 0),
        (&[hour, minute, second], _) => NaiveTime::from_hms_milli_opt(hour, minute, second, fraction.unwrap_or(0)),
        _ => None,
    }
}

/// The whole milliseconds in the digits after a decimal point.
fn millis(fraction: &str) -> Option<u32> {
    if !is_digits(fraction) {
        return None;
    }

    // The format pads or cuts the fraction to three digits.
    format!("{fraction:0<3.3}").parse().ok()
}

/// Parses a zone to its minutes east of UTC: `z`, `utc`, `+01`, `+01:00`, `gmt+0100`, or `+0000 utc` as Go prints it.
fn zone_minutes(text: &str) -> Option<i64> {
    let is_utc = |name: &str| matches!(name.trim(), "" | "z" | "utc" | "gmt");
    let Some(sign_index) = text.find(['+', '-']) else {
        return is_utc(text).then_some(0);
    };

    let (prefix, signed) = text.split_at(sign_index);
    let unsigned = &signed[1..];
    let (offset, name) = unsigned.split_once(' ').unwrap_or((unsigned, ""));
    if !is_utc(prefix) || !name.chars().all(char::is_alphabetic) {
        return None;
    }

    let minutes = (parse_clock(offset)? - NaiveTime::MIN).num_minutes();
    Some(if signed.starts_with('-') { -minutes } else { minutes })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2023-11-14T22:13:20Z
    const NOW: i64 = 1_700_000_000_000;
    const MIDNIGHT: i64 = 1_699_920_000_000;

    fn now() -> DateTime<Utc> {
        DateTime::from_timestamp_millis(NOW).unwrap()
    }

    #[test]
    fn every_way_to_write_a_time_gives_the_same() {
        let spellings = [
            (
                NOW,
                "now|NOW|1700000000|@1700000000|1700000000000|1700000000000000|1700000000000000000",
            ),
            (
                NOW,
                "20231114221320|20231114221320000|20231114T221320Z|20231114_221320|20231114T231320+0100",
            ),
            (
                NOW,
                "2023-11-14T22:13:20Z|2023-11-14t22:13:20z|2023-11-14\u{a0}22:13:20|2023/11/14 22:13:20",
            ),
            (
                NOW,
                "2023-11-14 22:13:20 UTC|2023-11-14 22:13:20 +0000 UTC|2023-11-14 17:13:20 GMT-5",
            ),
            (
                NOW,
                "2023-11-14T23:13:20.000+01:00|2023-11-15 03:43:20 +05:30|Tue, 14 Nov 2023 22:13:20 GMT",
            ),
            (
                NOW + 500,
                "1700000000.5|2023-11-14T22:13:20.5|2023-11-14 22:13:20,500|2023-11-14T22:13:20.500999Z",
            ),
            (
                NOW - 20_000,
                "2023-11-14T22:13|2023-11-14T23:13+0100|202311142213|today 22:13",
            ),
            (MIDNIGHT, "2023-11-14|20231114|2023-11-14 UTC|today"),
            (MIDNIGHT - 86_400_000, "yesterday|Yesterday"),
            (
                NOW - 7_200_000,
                "2h ago|2H ago|2 hours ago|2 Hours Ago|120min ago|PT2H ago",
            ),
            (NOW - 97_200_000, "1day 3h ago"),
            (NOW - 3_600_000, "an hour ago"),
            (946_684_800_000, "946684800000"),
            (9999, "9999"),
            (0, "0|1969-12-31T23:59:59.999Z|100 years ago"),
        ];
        for (ms, texts) in spellings {
            for text in texts.split('|') {
                assert_eq!(parse_time(text, now()), Ok(ms), "{text}");
            }
        }
    }

    #[test]
    fn a_local_time_has_the_local_day() {
        let in_seoul = DateTime::parse_from_rfc3339("2023-11-15T07:13:20+09:00").unwrap();

        for text in ["2023-11-15 07:13:20 ", "20231115071320", "today 07:13:20"] {
            assert_eq!(parse_local(text, &in_seoul), Ok(NOW), "{text}");
        }
        assert!(parse_local("2023-11-15 07:13 +01:00", &in_seoul).is_err());
    }

    #[test]
    fn what_is_unclear_is_refused() {
        for (why, texts) in [
            (
                "time: use",
                "|ago|3 moons ago|2023-13-01|-5|23-11-14|2023-11-14 25:00|2023-11-14 22.13|1.7E+12|ü",
            ),
            ("a date on 2023-11-14", "2023111422|2023111422132|2023111422132000"),
            (
                "neither",
                "20231314|14112023|170000000|17000000000|231114221320|20231114256000|170000000000000",
            ),
            ("a year", "2023"),
            ("a month", "202311"),
            ("the year is first", "01/02/2023|14.11.2023 22:13"),
            ("a zone", "2023-11-14 22:13 CET|2023-11-14 10:13 PM"),
            ("minutes (min) or months", "30M ago"),
            ("a unit", "7 ago"),
        ] {
            for text in texts.split('|') {
                let error = parse_time(text, now()).unwrap_err();
                assert!(error.contains(why), "{error}");
            }
        }
    }

    #[test]
    fn a_record_may_have_any_number_of_milliseconds() {
        for same in [
            1_700_000_000,
            1_700_000_000_000,
            1_700_000_000_000_000,
            20_231_114_221_320,
        ] {
            assert_eq!(record_timestamp(same, now()), Ok(NOW));
        }
        for ms in [0, 2023, 86_400_000, 4_102_444_800_000, 253_402_300_799_999, i64::MAX] {
            assert_eq!(record_timestamp(ms.cast_unsigned(), now()), Ok(ms));
        }
        assert!(record_timestamp(2_023_111_422, now()).is_err());
    }
}
