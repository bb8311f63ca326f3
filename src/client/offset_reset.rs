//! `auto.offset.reset`: where a consumer starts without a valid offset (Kafka: `AutoOffsetResetStrategy`).

use super::props::Properties;

/// A value of `auto.offset.reset`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OffsetReset {
    Earliest,
    Latest,
    /// The consumer fails.
    None,
    /// At the first record that is at most this old (KIP-1106).
    ByDuration {
        ms: i64,
    },
}

impl OffsetReset {
    /// Returns `None` for an invalid value.
    pub fn parse(value: &str) -> Option<Self> {
        match value.trim().to_ascii_lowercase().as_str() {
            "earliest" => Some(Self::Earliest),
            "latest" => Some(Self::Latest),
            "none" => Some(Self::None),
            other => kt_java::config_def::by_duration_ms(other).map(|ms| Self::ByDuration { ms }),
        }
    }

    /// Reads `auto.offset.reset`, whose default is `latest`. The properties must have been validated, because an
    /// invalid value also gives the default.
    pub fn of(props: &Properties) -> Self {
        let given = props.get("auto.offset.reset").and_then(Self::parse);
        given.unwrap_or(Self::Latest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_javas() {
        let parsed = OffsetReset::parse("by_duration:P1DT1.5S");
        assert_eq!(parsed, Some(OffsetReset::ByDuration { ms: 86_401_500 }));
        for invalid in [
            "by_duration",
            "by_duration:1h",
            "by_duration:-PT1H",
            "by_duration:P1M",
            "smallest",
        ] {
            assert_eq!(OffsetReset::parse(invalid), None, "{invalid}");
        }
    }
}
