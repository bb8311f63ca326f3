//! Parses and formats times and durations.
//!
//! `grammar` parses the many ways to write a time on the command line. `instant` parses the ISO 8601 timestamps that
//! applications write into records. `zones` finds the local meaning of a time without a zone.

mod grammar;
mod instant;
mod zones;

use std::time::Duration;

pub use grammar::{parse_time, record_timestamp};
pub use instant::parse_instant;
pub use zones::Readings;

/// Parses a duration on the command line of `kt TOOL`: `30s`, `5m`, `1h 30m`, milliseconds, or `PT1H30M` as in Java.
///
/// # Errors
/// The text has another format. The message lists the valid ones.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    kt_formats::duration::parse(text).map_err(|e| e.to_string())
}

/// Like [`short_duration`], but in whole seconds from one second on. Milliseconds are noise in a measured age.
pub fn rough_duration(ms: i64) -> String {
    short_duration(if ms.unsigned_abs() < 1000 { ms } else { ms - ms % 1000 })
}

/// Formats milliseconds for tables, in the two largest units: `1d 2h`, `3m 4s`, `250ms`.
pub fn short_duration(ms: i64) -> String {
    let sign = if ms < 0 { "-" } else { "" };
    let mut rest = ms.unsigned_abs();
    let mut parts = Vec::new();
    for (unit, name) in [
        (86_400_000, "d"),
        (3_600_000, "h"),
        (60_000, "m"),
        (1_000, "s"),
        (1, "ms"),
    ] {
        if rest >= unit {
            parts.push(format!("{}{name}", rest / unit));
            rest %= unit;
        } else if !parts.is_empty() {
            // Only adjacent units are shown, so one day and five seconds is `1d`.
            break;
        }
    }
    parts.truncate(2);
    if parts.is_empty() {
        "0ms".to_string()
    } else {
        format!("{sign}{}", parts.join(" "))
    }
}
