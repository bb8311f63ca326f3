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

    // ISO 8601 allows `24:00:00` for the end of a day, but chrono does not parse it.
    let clock = rest.strip_prefix(['T', ' '])?;
    let (since_midnight, zone) = match clock.strip_prefix("24:00:00") {
        Some(zone) => (TimeDelta::days(1), zone),
        None => {
            // The formats are `10:30:00.123`, with an optional fraction, and `10:30`.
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
    if zone.is_empty() {
        return Some(TimeDelta::zero());
    }

    let without_name = zone.split('[').next()?.trim_start();
    if matches!(without_name, "Z" | "UTC") {
        return Some(TimeDelta::zero());
    }
    // A longer text is not just an offset, but perhaps the rest of a log line.
    if without_name.len() > "+02:00".len() {
        return None;
    }

    let lacks_minutes = without_name.len() == "+02".len();
    let offset: chrono::FixedOffset = if lacks_minutes {
        format!("{without_name}00").parse().ok()?
    } else {
        without_name.parse().ok()?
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
