//! Config values with units: `retention.ms=7d`, `retention.bytes=1GiB`.

use super::byte_size;
use super::time::{parse_duration, short_duration};

fn is_duration(key: &str) -> bool {
    key.ends_with(".ms")
}

fn is_size(key: &str) -> bool {
    [
        ".bytes",
        ".buffer.size",
        "_byte_rate",
        ".throttled.rate",
        ".bytes.per.second",
    ]
    .iter()
    .any(|end| key.ends_with(end))
}

/// The value as Kafka takes it. What has no known unit stays as it is, for the broker to judge.
pub fn expand(key: &str, value: &str) -> String {
    let number = if !value.ends_with(|letter: char| letter.is_ascii_alphabetic()) {
        None
    } else if is_duration(key) {
        let duration = parse_duration(value)
            .ok()
            .filter(|duration| duration.subsec_nanos() % 1_000_000 == 0);
        duration.map(|duration| duration.as_millis())
    } else if key.ends_with(".seconds") {
        let duration = parse_duration(value)
            .ok()
            .filter(|duration| duration.subsec_nanos() == 0);
        duration.map(|duration| duration.as_secs().into())
    } else if is_size(key) {
        byte_size::parse(value.trim_end_matches("/s")).ok()
    } else {
        None
    };

    number.map_or_else(|| value.to_owned(), |number| number.to_string())
}

/// The value for a person: `7d` or `1GiB`, which `kt` also accepts. A value that no unit expresses exactly keeps its
/// number: `1048588 (1.0 MiB)`.
pub(crate) fn annotate(key: &str, value: &str) -> String {
    let Ok(number) = value.trim_end_matches(".0").parse::<i64>() else {
        return value.to_owned();
    };

    let with_unit = match number {
        -1 if key.starts_with("retention.") || key.starts_with("log.retention.") => "unlimited".to_owned(),
        i64::MAX => "unlimited".to_owned(),
        1000.. if is_duration(key) => short_duration(number),
        1024.. if is_size(key) => kt_common::words::size(number),
        _ => return value.to_owned(),
    };

    let as_typed = with_unit.replace(".0 ", "").replace(' ', "");
    if expand(key, &as_typed) == number.to_string() {
        as_typed
    } else {
        format!("{value} ({with_unit})")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_units_that_fit_the_key_are_expanded() {
        for (key, value, expanded) in [
            ("retention.ms", "7d", "604800000"),
            ("retention.ms", "1h 30m", "5400000"),
            ("retention.ms", "-1", "-1"),
            ("retention.ms", "1M", "1M"),
            ("retention.ms", "5ns", "5ns"),
            ("retention.ms", "1GiB", "1GiB"),
            ("retention.bytes", "1.5 GiB", "1610612736"),
            ("producer_byte_rate", "1MB/s", "1000000"),
            ("log.cleaner.dedupe.buffer.size", "1KiB", "1024"),
            ("sasl.login.refresh.buffer.seconds", "5m", "300"),
            ("ssl.key.password", "7d", "7d"),
        ] {
            assert_eq!(expand(key, value), expanded);
        }
    }
}
