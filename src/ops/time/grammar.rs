//! The times that `kt TOOL` understands. Text that can mean two times is refused.

use chrono::{DateTime, Datelike, Days, NaiveDate, NaiveDateTime, NaiveTime, Utc};

use super::parse_duration;

/// 1990. Milliseconds with twelve digits that are earlier than this are more likely a date with a short year.
const OLDEST_MS: i64 = 631_152_000_000;
/// Five years. A count of seconds that is further ahead is more likely a date.
const HORIZON_MS: i64 = 5 * 365 * 86_400_000;

/// Parses a time on the command line of `kt TOOL` to milliseconds since 1970, or 0 if it is earlier. Accepts ISO-8601
/// with or without its separators (by default in UTC), `2h ago`, `now`, `yesterday`, and seconds, milliseconds,
/// microseconds or nanoseconds since 1970.
///
/// # Errors
/// The text has another format, or is ambiguous. The message lists the valid ones.
pub fn parse_time(text: &str, now: DateTime<Utc>) -> Result<i64, String> {
    let words = text.split_whitespace().collect::<Vec<_>>().join(" ");
    // Kafka's requests take negative times for "the latest" and "the earliest".
    parse(&words, now).map(|ms| ms.max(0)).map_err(|why| {
        format!(
            "'{words}' is not a time{why}: use 2026-11-21T09:00:00Z, '2h ago', yesterday, now, or seconds or \
             milliseconds since 1970"
        )
    })
}

/// Reads the number that somebody wrote as a record's timestamp. A record may have any, so it counts milliseconds
/// unless it has the size or the shape of another way to write a time of our days.
///
/// # Errors
/// The number is ambiguous.
pub fn record_timestamp(number: u64, now: DateTime<Utc>) -> Result<i64, String> {
    match by_shape(&number.to_string(), now.timestamp_millis()) {
        Ok(Some(ms)) => Ok(ms),
        Ok(None) => i64::try_from(number).map_err(|_| format!("{number} is too large")),
        Err(why) => Err(format!("{number} is not a time{why}")),
    }
}

/// What continues "is not a time".
type Why = String;

fn parse(text: &str, now: DateTime<Utc>) -> Result<i64, Why> {
    let now_ms = now.timestamp_millis();
    let lower = text.to_ascii_lowercase();
    if lower == "now" {
        return Ok(now_ms);
    }
    if let Some(age) = lower.strip_suffix("ago") {
        return age_ms(text[..age.len()].trim()).map(|age| now_ms.saturating_sub(age));
    }
    let count = lower.strip_prefix('@').unwrap_or(&lower);
    if is_digits(count) {
        return number(count, now_ms);
    }
    if let Some((seconds, fraction)) = count.split_once('.')
        && (seconds.len() == 10 && is_digits(seconds) && is_digits(fraction))
    {
        return Ok(number(seconds, now_ms)? + i64::from(millis(fraction).unwrap_or(0)));
    }
    match DateTime::parse_from_rfc2822(text) {
        Ok(time) => Ok(time.timestamp_millis()),
        Err(_) => calendar(&lower, now.date_naive()),
    }
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit())
}

fn age_ms(text: &str) -> Result<i64, Why> {
    if is_digits(text) {
        return Err(" without a unit".into());
    }
    let one = text.strip_prefix("an ").or(text.strip_prefix("a "));
    let age = parse_duration(&one.map_or_else(|| text.to_owned(), |unit| format!("1{unit}")));
    let age = age.map_err(|_| match text.ends_with('M') {
        true => ", because M can mean minutes (min) or months",
        false => "",
    })?;
    Ok(i64::try_from(age.as_millis()).unwrap_or(i64::MAX))
}

/// Tells the meaning of digits by how many they are.
fn number(digits: &str, now_ms: i64) -> Result<i64, Why> {
    if let Some(ms) = by_shape(digits, now_ms)? {
        return Ok(ms);
    }
    match (digits.len(), digits.parse::<i64>()) {
        (4, Ok(2001..=2099)) => Err(", but perhaps a year".into()),
        (6, Ok(n @ 200_101..=209_912)) if (1..=12).contains(&(n % 100)) => Err(", but perhaps a month".into()),
        (..=7, Ok(ms)) | (12 | 13, Ok(ms @ OLDEST_MS..)) | (_, Ok(ms @ i64::MAX)) => Ok(ms),
        _ => Err(", neither as a date nor as a count since 1970".into()),
    }
}

/// The time of digits that are a date, or that count something else than milliseconds.
fn by_shape(digits: &str, now_ms: i64) -> Result<Option<i64>, Why> {
    let per_second = match digits.len() {
        8 | 12 | 14 | 17 => return Ok(compact(digits).map(|time| time.and_utc().timestamp_millis())),
        10 => 1,
        13 => 1_000,
        16 => 1_000_000,
        19 => 1_000_000_000,
        _ => return Ok(None),
    };
    let ms = digits.parse::<i128>().ok().map(|count| count * 1000 / per_second);
    let ms = ms.and_then(|ms| i64::try_from(ms).ok());
    let ms = ms.filter(|ms| *ms <= now_ms.saturating_add(HORIZON_MS));
    match compact(&digits[..10]) {
        Some(date) if ms.is_none() && date.year() >= 2000 => Err(format!(
            ", because it can be a date on {} or a count since 1970",
            date.date()
        )),
        _ => Ok(ms),
    }
}

/// `20261121`, followed by hours, minutes, seconds and milliseconds as far as they go.
fn compact(digits: &str) -> Option<NaiveDateTime> {
    let (date, rest) = digits.split_at_checked(8)?;
    let (time, fraction) = rest.split_at_checked(6).unwrap_or((rest, ""));
    let date = day(date).filter(|date| (1970..2200).contains(&date.year()))?;
    Some(date.and_time(clock(&format!("{time:0<6}.{fraction:0<3}"))?))
}

/// A day, and optionally a time of day and a zone, in lower case.
fn calendar(text: &str, today: NaiveDate) -> Result<i64, Why> {
    let named = [
        ("today", Some(today)),
        ("yesterday", today.checked_sub_days(Days::new(1))),
        ("tomorrow", today.checked_add_days(Days::new(1))),
    ];
    let named = named
        .iter()
        .find_map(|(name, day)| Some(((*day)?, text.strip_prefix(name)?)));
    let (date, rest) = match named {
        Some(found) => found,
        None => {
            let (date, rest) = text.split_at(text.find(['t', ' ', '_', 'z']).unwrap_or(text.len()));
            let has_year_last = date
                .rsplit_once(['/', '.', '-'])
                .is_some_and(|(_, last)| last.len() == 4);
            let why = if has_year_last { " unless the year is first" } else { "" };
            (day(date).ok_or(why)?, rest)
        }
    };
    let rest = rest.strip_prefix(['t', ' ', '_']).unwrap_or(rest);
    let end = rest.find(|c: char| !matches!(c, '0'..='9' | ':' | '.' | ','));
    let (time, zone) = rest.split_at(end.unwrap_or(rest.len()));
    let time = match time {
        "" if zone.starts_with(['+', '-']) => None,
        "" => Some(NaiveTime::MIN),
        _ => clock(time),
    };
    let local = date.and_time(time.ok_or("")?).and_utc().timestamp_millis();
    let east = zone_minutes(zone.trim()).ok_or(" with a zone such as Z, UTC or +01:00")?;
    Ok(local - east * 60_000)
}

/// `2026-11-21`, `2026/11/21` or `20261121`.
fn day(text: &str) -> Option<NaiveDate> {
    let parts: Vec<&str> = match is_digits(text) && text.len() == 8 {
        true => vec![&text[..4], &text[4..6], &text[6..]],
        false => text.split(['-', '/', '.']).collect(),
    };
    match parts[..] {
        [year, month, day] if year.len() == 4 && parts.iter().all(|part| is_digits(part)) => {
            NaiveDate::from_ymd_opt(year.parse().ok()?, month.parse().ok()?, day.parse().ok()?)
        }
        _ => None,
    }
}

/// `09:00`, `09:00:13,926` or `090013.926`.
fn clock(text: &str) -> Option<NaiveTime> {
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
    is_digits(fraction).then(|| format!("{fraction:0<3.3}"))?.parse().ok()
}

/// How far a zone is east of UTC: `z`, `utc`, `+01`, `+01:00`, `gmt+0100`, or `+0000 utc` as Go prints it.
fn zone_minutes(text: &str) -> Option<i64> {
    let is_utc = |name: &str| matches!(name.trim(), "" | "z" | "utc" | "gmt");
    let Some(at) = text.find(['+', '-']) else {
        return is_utc(text).then_some(0);
    };
    let (offset, name) = text[at + 1..].split_once(' ').unwrap_or((&text[at + 1..], ""));
    let offset = clock(offset).filter(|_| is_utc(&text[..at]) && name.chars().all(char::is_alphabetic))?;
    let minutes = (offset - NaiveTime::MIN).num_minutes();
    Some(if text[at..].starts_with('-') { -minutes } else { minutes })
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
    fn what_is_unclear_is_refused() {
        for (why, texts) in [
            (
                "time: use",
                "|ago|3 moons ago|2h|2023-13-01|-5|23-11-14|2023-11-14 25:00|2023-11-14 22.13|1.7E+12|ü",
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
