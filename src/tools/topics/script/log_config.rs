//! Validates the topic configurations of `kafka-topics.sh --create --config` as the script does (Kafka:
//! `LogConfig.validate`, `ConfigDef`).

use kt_broker::config::topic::{check_compaction_lags, check_names};
use kt_broker::config::vendors::is_vendors;
use kt_broker::config::{ConfigError, KAFKA_TOPIC_CONFIGS};
use kt_changes::topics::CreateTopics;
use kt_changes::topics::changes::definitions;
use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_formats::wire::ErrorCode;
use kt_java::hash::hash_map_order;

/// Applies Kafka 4's rules, unless the cluster has other ones: it is older, or it is a vendor's and accepts more.
pub(super) async fn check(admin: &Admin, request: &CreateTopics) -> Result<(), ApiError> {
    let mut configs = request.configs.clone();
    configs.retain(|(name, _)| !is_vendors(name));

    let Err(objection) = validate(&configs) else {
        return Ok(());
    };
    match admin.is_older_than("4.0").await {
        Ok(true) => return Ok(()),
        Ok(false) => {}
        Err(_) => return Err(objection),
    }

    let Ok(topics) = request.new_topics() else {
        return Err(objection);
    };
    match admin.create_topics(&topics, true).await.pop() {
        Some((_, Ok(_))) => Ok(()),
        // The controller does not look at the configs then, but it has accepted those that the topic has.
        Some((name, Err(e))) if e.code == ErrorCode::TOPIC_ALREADY_EXISTS => {
            if let Some(Ok(Some(existing))) = definitions(admin, &[name]).await.pop() {
                configs.retain(|(name, value)| existing.configs.get(name) != Some(value));
            }
            validate(&configs)
        }
        _ => Err(objection),
    }
}

/// Validates the configurations given with `--config`. Names must be distinct.
///
/// # Errors
/// Kafka's `InvalidConfigurationException` for an unknown name, `ConfigException` for a bad value.
pub fn validate(configs: &[(String, String)]) -> Result<(), ApiError> {
    let names: Vec<&String> = configs.iter().map(|(name, _)| name).collect();
    let invalid = |e: ConfigError| ApiError::with_text(ErrorCode::INVALID_CONFIG, e.0);
    check_names(KAFKA_TOPIC_CONFIGS, hash_map_order(names, |n| n.as_str())).map_err(invalid)?;
    let value_of = |key: &str| configs.iter().find(|(name, _)| name == key).map(|(_, v)| v.trim());
    KAFKA_TOPIC_CONFIGS
        .validate(value_of)
        .map_err(|e| ApiError::config(e.0))?;
    let number = |key, default| value_of(key).and_then(|v| v.parse().ok()).unwrap_or(default);
    let (min, max) = (
        number("min.compaction.lag.ms", 0),
        number("max.compaction.lag.ms", i64::MAX),
    );
    check_compaction_lags(min, max).map_err(invalid)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn error(key: &str, value: &str) -> String {
        validate(&[(key.to_string(), value.to_string())])
            .unwrap_err()
            .text()
            .to_string()
    }

    #[test]
    fn errors_match_kafkas() {
        let cases = [
            ("no.such.key", "1", "Unknown topic config name: no.such.key"),
            (
                "cleanup.policy",
                "shred",
                "Invalid value shred for configuration cleanup.policy: String must be one of: compact, delete",
            ),
            (
                "cleanup.policy",
                "compact,",
                "Configuration 'cleanup.policy' values must not be empty.",
            ),
            (
                "segment.bytes",
                "10",
                "Invalid value 10 for configuration segment.bytes: Value must be at least 1048576",
            ),
            (
                "retention.ms",
                "abc",
                "Invalid value abc for configuration retention.ms: Not a number of type LONG",
            ),
            (
                "min.cleanable.dirty.ratio",
                "2",
                "Invalid value 2.0 for configuration min.cleanable.dirty.ratio: Value must be no more than 1",
            ),
            (
                "preallocate",
                "yes",
                "Invalid value yes for configuration preallocate: Expected value to be either true or false",
            ),
        ];
        for (key, value, want) in cases {
            assert_eq!(error(key, value), want);
        }
        assert!(error("leader.replication.throttled.replicas", "0:a").starts_with("Invalid value [0:a] for"));
    }

    #[test]
    fn good_values_pass_and_lags_must_agree() {
        let configs = |all: &[(&str, &str)]| -> Vec<(String, String)> {
            all.iter().map(|(k, v)| (k.to_string(), v.to_string())).collect()
        };
        let good = [
            ("cleanup.policy", "compact , delete"),
            ("compression.gzip.level", "-1"),
            ("follower.replication.throttled.replicas", "0:1,2:3"),
            ("leader.replication.throttled.replicas", "*"),
            ("min.cleanable.dirty.ratio", "0.5"),
            ("internal.segment.bytes", "1"),
        ];
        let two_bad = validate(&configs(&[("cleanup.policy", "x"), ("segment.ms", "x")])).unwrap_err();
        assert!(
            two_bad.text().contains("segment.ms"),
            "Kafka checks that first: {two_bad}"
        );
        assert_eq!(validate(&configs(&good)), Ok(()));
        let lags = [("min.compaction.lag.ms", "10"), ("max.compaction.lag.ms", "5")];
        assert!(
            validate(&configs(&lags))
                .unwrap_err()
                .text()
                .contains("(10) > max.compaction.lag.ms (5)")
        );
    }
}
