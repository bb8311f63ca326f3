//! The settings of a share consumer, and the errors of Java's `KafkaShareConsumer` for invalid ones (Kafka:
//! `ShareConsumerConfig`).

use tokio::sync::mpsc;

use super::Acknowledged;
use crate::config::{ClientConfig, ConnectConfig};
use crate::config_def::{self, Client};
use crate::error::ApiError;
use kt_formats::wire::ErrorCode;

/// Settings of a [`ShareConsumer`](super::ShareConsumer).
#[derive(Clone, Debug)]
pub struct ShareSettings {
    /// `group.id`.
    pub group: String,
    /// `client.rack`.
    pub rack: Option<String>,
    /// `fetch.max.wait.ms`.
    pub max_wait_ms: i32,
    /// `fetch.min.bytes`.
    pub min_bytes: i32,
    /// `fetch.max.bytes`: limit per response.
    pub max_bytes: i32,
    /// `max.poll.records`: records per fetch. The response may exceed it by up to a batch, unless `strict_limit` is
    /// set.
    pub max_records: i32,
    /// `share.acquire.mode` is `record_limit` (KIP-1206).
    pub strict_limit: bool,
    /// `check.crcs`.
    pub check_crcs: bool,
    /// Whether to fetch the next records before the last ones are acknowledged. This is faster, but each fetched record
    /// counts as a delivery, even if the consumer closes before it reads the record.
    pub fetch_ahead: bool,
    /// Receives the result of every acknowledgement (Kafka: `setAcknowledgementCommitCallback`).
    pub results: Option<mpsc::UnboundedSender<Acknowledged>>,
}

/// Consumer properties that share groups do not support, in Kafka's order.
const UNSUPPORTED: [&str; 10] = [
    "auto.offset.reset",
    "enable.auto.commit",
    "group.instance.id",
    "isolation.level",
    "partition.assignment.strategy",
    "interceptor.classes",
    "session.timeout.ms",
    "heartbeat.interval.ms",
    "group.protocol",
    "group.remote.assignor",
];

impl ShareSettings {
    /// Reads consumer properties.
    ///
    /// # Errors
    /// Those of Java's constructor: a `ConfigException` for a property that is invalid or not for share groups, or
    /// `KafkaException: Failed to construct Kafka share consumer` with its cause.
    pub fn new(connect: &ConnectConfig) -> Result<Self, ApiError> {
        let unsupported = UNSUPPORTED.into_iter().filter(|key| connect.props.contains_key(key));
        let unsupported: Vec<&str> = unsupported.collect();
        if !unsupported.is_empty() {
            let text = format!("{} cannot be set when using a share group.", unsupported.join(", "));
            return Err(ApiError::config(text));
        }

        let props = &config_def::effective(&connect.props)?;
        config_def::validate(props, Client::CONSUMER)?;

        let failed = |cause| Err(ApiError::kafka("Failed to construct Kafka share consumer").caused_by(cause));
        let group = props.get("group.id").unwrap_or_default().trim();
        if group.is_empty() {
            let why = "You must provide a valid group.id in the consumer configuration.";
            return failed(ApiError::with_text(ErrorCode::INVALID_GROUP_ID, why));
        }

        // This validates the connection properties, such as `bootstrap.servers`. The error may be wrapped in "Failed to
        // create new KafkaAdminClient", which Java's share consumer does not report, so only its cause is kept.
        if let Err(e) = ClientConfig::for_admin(&connect.inside_client()) {
            return failed(e.cause().cloned().unwrap_or(e));
        }

        let number = |key, default| props.get(key).and_then(|v| v.trim().parse().ok()).unwrap_or(default);
        let has_value = |key, word: &str| props.get(key).is_some_and(|v| v.trim().eq_ignore_ascii_case(word));
        Ok(Self {
            group: group.to_owned(),
            rack: props.get("client.rack").filter(|r| !r.is_empty()).map(str::to_owned),
            max_wait_ms: number("fetch.max.wait.ms", 500),
            min_bytes: number("fetch.min.bytes", 1),
            max_bytes: number("fetch.max.bytes", 50 << 20),
            max_records: number("max.poll.records", 500),
            strict_limit: has_value("share.acquire.mode", "record_limit"),
            check_crcs: !has_value("check.crcs", "false"),
            fetch_ahead: false,
            results: None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(pairs: &[(&str, &str)]) -> Result<ShareSettings, ApiError> {
        let props = pairs.iter().copied().collect();
        ShareSettings::new(&ConnectConfig {
            props,
            ..ConnectConfig::default()
        })
    }

    fn error(pairs: &[(&str, &str)]) -> Vec<String> {
        let e = read(pairs).unwrap_err();
        e.chain().map(ToString::to_string).collect()
    }

    #[test]
    fn properties_are_refused_like_in_java() {
        assert_eq!(
            error(&[("isolation.level", "x"), ("auto.offset.reset", "earliest")]),
            [
                "org.apache.kafka.common.config.ConfigException: auto.offset.reset, isolation.level cannot be set when using \
              a share group."
            ]
        );
        let failed = "org.apache.kafka.common.KafkaException: Failed to construct Kafka share consumer";
        assert_eq!(
            error(&[("bootstrap.servers", "a:1"), ("group.id", " ")]),
            [
                failed,
                "org.apache.kafka.common.errors.InvalidGroupIdException: You must provide a valid group.id in the consumer \
                 configuration."
            ]
        );
        assert_eq!(
            error(&[("bootstrap.servers", "junk"), ("group.id", "g")])[1],
            "org.apache.kafka.common.config.ConfigException: Invalid url in bootstrap.servers: junk"
        );
    }

    #[test]
    fn the_acquire_mode_ignores_case() {
        let props = [
            ("bootstrap.servers", "a:1"),
            ("group.id", "g"),
            ("share.acquire.mode", "Record_Limit"),
            ("max.poll.records", "7"),
        ];
        let settings = read(&props).unwrap();
        assert!(settings.strict_limit && settings.check_crcs);
        assert_eq!(settings.max_records, 7);
    }
}
