//! Times, durations and field masks, which are strings in JSON.

use super::{Fault, Result};

const DAY: i64 = 86_400;
/// The years 1 to 9999.
const TIMESTAMPS: std::ops::RangeInclusive<i64> = -62_135_596_800..=253_402_300_799;
/// About 10,000 years.
const MAX_DURATION_SECONDS: i64 = 315_576_000_000;

pub fn timestamp(seconds: i64, nanos: i32) -> Result<String> {
    if !TIMESTAMPS.contains(&seconds) || !(0..1_000_000_000).contains(&nanos) {
        return Err(Fault::new(format!(
            "{seconds} s and {nanos} ns are not a valid timestamp"
        )));
    }
    let (year, month, day) = date(seconds.div_euclid(DAY));
    let second = seconds.rem_euclid(DAY);
    let (hour, minute, second) = (second / 3600, second / 60 % 60, second % 60);
    Ok(format!(
        "{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}{}Z",
        fraction(nanos)
    ))
}

pub fn duration(seconds: i64, nanos: i32) -> Result<String> {
    let one_sign = seconds == 0 || nanos == 0 || (seconds < 0) == (nanos < 0);
    if seconds.saturating_abs() > MAX_DURATION_SECONDS || nanos.unsigned_abs() >= 1_000_000_000 || !one_sign {
        return Err(Fault::new(format!(
            "{seconds} s and {nanos} ns are not a valid duration"
        )));
    }
    let sign = if seconds < 0 || nanos < 0 { "-" } else { "" };
    Ok(format!("{sign}{}{}s", seconds.abs(), fraction(nanos.abs())))
}

/// No digits, three, six or nine.
fn fraction(nanos: i32) -> String {
    match nanos {
        0 => String::new(),
        _ if nanos % 1_000_000 == 0 => format!(".{:03}", nanos / 1_000_000),
        _ if nanos % 1_000 == 0 => format!(".{:06}", nanos / 1_000),
        _ => format!(".{nanos:09}"),
    }
}

fn read_fraction(digits: &str) -> Option<i32> {
    let is_number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    is_number.then(|| format!("{digits:0<9}")[..9].parse().ok())?
}

pub fn read_duration(text: &str) -> Option<(i64, i32)> {
    let text = text.strip_suffix('s')?;
    let (text, sign) = text.strip_prefix('-').map_or((text, 1), |text| (text, -1));
    let (seconds, fraction) = text.split_once('.').unwrap_or((text, "0"));
    let seconds: i64 = seconds
        .parse()
        .ok()
        .filter(|seconds| (0..=MAX_DURATION_SECONDS).contains(seconds))?;
    Some((sign * seconds, sign as i32 * read_fraction(fraction)?))
}

/// Reads `2006-01-02T15:04:05.123Z`, or the same with `+01:00` for `Z`.
pub fn read_timestamp(text: &str) -> Option<(i64, i32)> {
    let (day, time) = text.split_once('T')?;
    let (time, offset) = time.split_at(time.find(['Z', '+', '-'])?);
    let offset = match offset.split_at_checked(1)? {
        ("Z", "") => 0,
        (sign, offset) => {
            let [hours, minutes] = numbers(offset, ':')?;
            (hours * 3600 + minutes * 60) * if sign == "-" { -1 } else { 1 }
        }
    };
    let (time, fraction) = time.split_once('.').unwrap_or((time, "0"));
    let [year, month, day] = numbers(day, '-')?;
    let [hour, minute, second] = numbers(time, ':')?;
    let is_time = hour < 24 && minute < 60 && second < 60;
    let days = days(year, month, day);
    if !is_time || date(days) != (year, month, day) {
        return None;
    }
    let seconds = days * DAY + hour * 3600 + minute * 60 + second - offset;
    TIMESTAMPS
        .contains(&seconds)
        .then_some((seconds, read_fraction(fraction)?))
}

fn numbers<const N: usize>(text: &str, between: char) -> Option<[i64; N]> {
    let number = |part: &str| {
        part.parse::<u16>()
            .ok()
            .filter(|_| !part.starts_with('+'))
            .map(i64::from)
    };
    text.split(between)
        .map(number)
        .collect::<Option<Vec<_>>>()?
        .try_into()
        .ok()
}

/// The days from 1970-01-01 to a day. Years begin in March here, so that a leap day is the last of its year.
fn days(year: i64, month: i64, day: i64) -> i64 {
    let year = if month < 3 { year - 1 } else { year };
    let (era, year) = (year.div_euclid(400), year.rem_euclid(400));
    let before = ((month + 9) % 12 * 153 + 2) / 5 + day - 1;
    era * 146_097 + year * 365 + year / 4 - year / 100 + before - 719_468
}

/// The inverse of [`days`].
fn date(days: i64) -> (i64, i64, i64) {
    let (era, day) = (
        (days + 719_468).div_euclid(146_097),
        (days + 719_468).rem_euclid(146_097),
    );
    let year = (day - day / 1_460 + day / 36_524 - day / 146_096) / 365;
    let day = day - (year * 365 + year / 4 - year / 100);
    let month = (day * 5 + 2) / 153;
    let (day, month) = (day - (month * 153 + 2) / 5 + 1, (month + 2) % 12 + 1);
    (era * 400 + year + i64::from(month < 3), month, day)
}

/// `some_message.some_field` as `someMessage.someField`.
pub fn camel_path(path: &[u8]) -> String {
    let path = String::from_utf8_lossy(path);
    path.split('.')
        .map(crate::protobuf::pool::camel_case)
        .collect::<Vec<_>>()
        .join(".")
}

pub fn snake_path(path: &str) -> String {
    let mut snake = String::new();
    for c in path.chars() {
        if c.is_ascii_uppercase() {
            snake.push('_');
        }
        snake.push(c.to_ascii_lowercase());
    }
    snake
}
