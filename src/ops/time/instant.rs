//! Parses the ISO 8601 timestamps that applications write into records.

use chrono::{DateTime, NaiveDate, NaiveTime, TimeDelta, Utc};

/// Parses an ISO 8601 date or timestamp, which is in UTC unless it has an offset. Also accepts a space in place of the
/// `T`, and the name of a zone after the offset, as Java writes it.
pub fn parse_instant(text: &str) -> Option<DateTime<Utc>> {
    // This cheap test rejects most text that does not start with a year and a dash.
    if !matches!(text.as_bytes(), [b'0'..=b'9', b'0'..=b'9', b'0'..=b'9', _, b'-', ..]) {
        return None;
    }
    if let Ok(time) = DateTime::parse_from_rfc3339(text) {
        return Some(time.to_utc());
    }

    let (date, rest) = NaiveDate::parse_and_remainder(text, "%F").ok()?;
    let midnight = date.and_time(NaiveTime::MIN).and_utc();
    if rest.is_empty() {
        return Some(midnight);
    }

    let clock = rest.strip_prefix(['T', ' '])?;
    let (since_midnight, zone) = match clock.strip_prefix("24:00:00") {
        Some(zone) => (TimeDelta::days(1), zone),
        None => {
            let (time, zone) = ["%T%.f", "%R"]
                .iter()
                .find_map(|format| NaiveTime::parse_and_remainder(clock, format).ok())?;
            (time - NaiveTime::MIN, zone)
        }
    };

    Some(midnight + since_midnight - offset_of(zone)?)
}

/// Parses what follows the time of day: nothing, `Z`, `UTC`, `+02`, `+0200`, `+02:00` or `+02:00[Europe/Athens]`.
fn offset_of(zone: &str) -> Option<TimeDelta> {
    let offset: chrono::FixedOffset = match zone.split('[').next()?.trim_start() {
        "" if zone.is_empty() => return Some(TimeDelta::zero()),
        "Z" | "UTC" => return Some(TimeDelta::zero()),
        hours if hours.len() == "+02".len() => format!("{hours}00").parse().ok()?,
        offset if offset.len() <= "+02:00".len() => offset.parse().ok()?,
        _ => return None,
    };
    Some(TimeDelta::seconds(offset.local_minus_utc().into()))
}

#[cfg(test)]
mod tests {
    use super::parse_instant;

    #[test]
    fn spellings_of_one_time_are_equal() {
        for text in [
            "2026-03-01",
            "2026-3-1 0:00:00",
            "2026-02-28 24:00:00",
            "2026-03-01T00:00Z",
            "2026-03-01 02:00:00.000+02",
            "2026-02-28T23:00:00-0100",
            "2026-03-01T02:00+02:00[Europe/Athens]",
        ] {
            assert_eq!(parse_instant(text), "2026-03-01T00:00:00Z".parse().ok(), "{text}");
        }

        for text in [
            "2026-03-01-abc",
            "2026-03-01 10:00:00 INFO started",
            "2026-13-01",
            "1-2-3",
        ] {
            assert_eq!(parse_instant(text), None, "{text}");
        }
    }
}
