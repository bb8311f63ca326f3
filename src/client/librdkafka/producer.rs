//! Maps Java's `ProducerConfig` to librdkafka's settings, with the defaults of Kafka.
//!
//! Where librdkafka accepts a narrower range than Java, the value is moved into that range. In the calls of
//! `copy_clamped` and `copy_clamped_to`, the number after Java's key is Java's default, and the range is librdkafka's.

use super::partitioner::Strategy;
use super::{DataConfig, Mapper, common_config};
use crate::config_def::{self, Client};
use crate::error::ApiError;
use crate::props::Properties;

pub(super) const MAX_IN_FLIGHT: &str = "max.in.flight.requests.per.connection";

/// Returns the configuration of a producer. As in Java, keys are hashed with murmur2, records without keys go to one
/// random partition at a time, batches of up to 16 KiB wait for 5 ms, and the producer is idempotent unless other
/// settings rule that out.
///
/// # Errors
/// Kafka's `ConfigException`, for example if settings contradict `enable.idempotence`.
pub fn producer(props: &Properties) -> Result<DataConfig, ApiError> {
    let props = &config_def::effective(props)?;
    let id = format!("producer-{}", props.get("transactional.id").unwrap_or("1"));
    let mut config = common_config(props, Client::PRODUCER, &id)?;
    let idempotent = is_idempotent(props)?;
    check_rack(props)?;

    let mut map = Mapper {
        props,
        out: config.rdkafka,
    };
    set_timeouts(&mut map)?;
    map.set("acks", map.value("acks", "all"));
    map.copy_clamped("batch.size", 16_384, 1..=2_147_483_647);
    map.copy_clamped_to("max.request.size", 1_048_576, "message.max.bytes", 1000..=1_000_000_000);
    map.copy_clamped("retries", i64::from(i32::MAX), 0..=2_147_483_647);
    map.copy_clamped("max.in.flight.requests.per.connection", 5, 1..=1_000_000);

    let buffer_kb = map.number("buffer.memory", 33_554_432).unsigned_abs().div_ceil(1024);
    map.set("queue.buffering.max.kbytes", buffer_kb.clamp(1, 2_147_483_647));
    // Java limits the buffer only in bytes. For librdkafka, 0 means any number of records.
    map.set("queue.buffering.max.messages", 0);

    map.set("enable.idempotence", idempotent);

    // This applies to callers that create a librdkafka producer themselves. kt's producers use `Partitioner` instead.
    let partitioner = match Strategy::of(props) {
        Strategy::ByKey => "murmur2_random",
        Strategy::Sticky | Strategy::RoundRobin => "random",
    };
    map.set("partitioner", partitioner);

    set_compression(&mut map);
    map.copy("transactional.id");
    // Java's metadata requests create missing topics if the broker allows it.
    map.set("allow.auto.create.topics", true);

    config.rdkafka = map.out;
    Ok(config)
}

/// Gives an idempotent producer one request in flight, unless the user has chosen a number.
///
/// librdkafka pipelines a partition's batches before the leader has acknowledged the first one. A leader that does not
/// know the producer yet accepts the second batch after it has refused the first, which is then never written.
pub(super) fn send_one_request_at_a_time(config: &mut DataConfig) {
    let is_idempotent = config.rdkafka.get("enable.idempotence") == Some("true");
    if !is_idempotent || config.props.contains_key(MAX_IN_FLIGHT) {
        return;
    }
    config.rdkafka.set(MAX_IN_FLIGHT, "1");

    // The next request waits for the response to this one, and librdkafka counts that wait against its timeout.
    let millis = |key| config.rdkafka.get(key).and_then(|ms| ms.parse::<u64>().ok());
    let longest_ms = millis("transaction.timeout.ms").unwrap_or(u64::MAX).min(300_000);
    if let Some(socket_ms) = millis("socket.timeout.ms") {
        let doubled_ms = (2 * socket_ms).min(longest_ms);
        config.rdkafka.set("socket.timeout.ms", doubled_ms.to_string());
    }
}

fn check_rack(props: &Properties) -> Result<(), ApiError> {
    let is_rack_aware = props
        .get("partitioner.rack.aware")
        .is_some_and(|value| value.eq_ignore_ascii_case("true"));
    let lacks_rack = props.get("client.rack").is_none_or(str::is_empty);

    if is_rack_aware && lacks_rack {
        return Err(ApiError::config(
            "client.rack must be provided if partitioner.rack.aware is enabled",
        ));
    }
    Ok(())
}

/// Applies Java's rules for `enable.idempotence`: on by default, unless `acks` or `retries` rule it out.
fn is_idempotent(props: &Properties) -> Result<bool, ApiError> {
    let explicit = props
        .get("enable.idempotence")
        .map(|v| v.trim().eq_ignore_ascii_case("true"));
    let all_acks = props.get("acks").is_none_or(|a| matches!(a.trim(), "all" | "-1"));
    let number = |key| props.get(key).and_then(|v| v.parse::<i64>().ok());
    let may_retry = number("retries") != Some(0);
    let is_requested = explicit.unwrap_or(true);

    if explicit == Some(true) && !may_retry {
        return Err(ApiError::config(
            "Must set retries to non-zero when using the idempotent producer.",
        ));
    }
    if explicit == Some(true) && !all_acks {
        return Err(ApiError::config(
            "Must set acks to all in order to use the idempotent producer. Otherwise we cannot guarantee idempotence.",
        ));
    }

    // Java checks this even if `acks` or `retries` turn idempotence off.
    if is_requested
        && let Some(max_in_flight) = number("max.in.flight.requests.per.connection")
        && max_in_flight > 5
    {
        return Err(ApiError::config(format!(
            "To use the idempotent producer, max.in.flight.requests.per.connection must be set to at most 5. \
             Current value is {max_in_flight}."
        )));
    }

    let idempotent = is_requested && all_acks && may_retry;
    if !idempotent && props.contains_key("transactional.id") {
        return Err(ApiError::config(
            "Cannot set a transactional.id without also enabling idempotence.",
        ));
    }
    Ok(idempotent)
}

/// Maps the timeouts. librdkafka requires `linger.ms` to be less than `delivery.timeout.ms`, and neither a delivery nor
/// a request may take longer than a transaction.
fn set_timeouts(map: &mut Mapper<'_>) -> Result<(), ApiError> {
    const MAX_MS: i64 = i32::MAX as i64;
    if map.is_true("transaction.two.phase.commit.enable", false) && map.props.contains_key("transaction.timeout.ms") {
        return Err(ApiError::config(
            "Cannot set transaction.timeout.ms when transaction.two.phase.commit.enable is set to true. Transactions \
             will not expire with two-phase commit enabled.",
        ));
    }

    let linger_ms = map.number("linger.ms", 5);
    let request_ms = map.number("request.timeout.ms", 30_000);
    let min_delivery_ms = linger_ms.saturating_add(request_ms).min(MAX_MS);
    let delivery_ms = map.number("delivery.timeout.ms", 120_000);
    // As in Java, a delivery timeout that is too short is an error if the user has set it. The default is raised.
    if delivery_ms < min_delivery_ms && map.props.contains_key("delivery.timeout.ms") {
        return Err(ApiError::config(
            "delivery.timeout.ms should be equal to or larger than linger.ms + request.timeout.ms",
        ));
    }

    let mut linger_ms = linger_ms.min(900_000);
    let mut delivery_ms = delivery_ms.max(min_delivery_ms).max(linger_ms + 1);
    if map.props.contains_key("transactional.id") {
        // librdkafka adds 100 to this timeout, which must not overflow 32 bits.
        let transaction_ms = map.number("transaction.timeout.ms", 60_000).clamp(1000, MAX_MS - 100);
        map.set("transaction.timeout.ms", transaction_ms);
        let socket_ms = map.out.get("socket.timeout.ms").and_then(|ms| ms.parse().ok());
        map.set("socket.timeout.ms", socket_ms.unwrap_or(request_ms).min(transaction_ms));
        if delivery_ms > transaction_ms {
            delivery_ms = transaction_ms;
            // Half of the transaction's time is left for sending.
            linger_ms = linger_ms.min(transaction_ms / 2);
        }
    }

    map.set("linger.ms", linger_ms);
    map.set("delivery.timeout.ms", delivery_ms);
    map.set("request.timeout.ms", request_ms.clamp(1, 900_000));
    Ok(())
}

fn set_compression(map: &mut Mapper<'_>) {
    let codec = map.value("compression.type", "none");
    map.set("compression.type", &codec);

    let (level_key, max_level) = match codec.as_str() {
        "gzip" => ("compression.gzip.level", 9),
        "lz4" => ("compression.lz4.level", 12),
        "zstd" => ("compression.zstd.level", 12),
        _ => return,
    };

    // 0 stands for a level that is not set, and -1 is Java's value for gzip's default.
    let java_level = map.number(level_key, 0);
    let wants_default = java_level == 0 || (codec == "gzip" && java_level == -1);
    let level = if wants_default {
        // For librdkafka, -1 selects the default of any codec.
        -1
    } else {
        // librdkafka lacks zstd's negative levels, which are the fastest.
        java_level.clamp(1, max_level)
    };
    map.set("compression.level", level);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(pairs: &[(&str, &str)]) -> Result<DataConfig, ApiError> {
        let mut props: Properties = pairs.iter().copied().collect();
        props.set("bootstrap.servers", "a:1,b:2");
        producer(&props)
    }

    #[track_caller]
    fn get(config: &DataConfig, key: &str) -> String {
        config.rdkafka.get(key).unwrap_or_default().to_string()
    }

    #[test]
    fn defaults_are_javas() {
        let config = read(&[]).unwrap();
        for (key, value) in [
            ("bootstrap.servers", "a:1,b:2"),
            ("acks", "all"),
            ("linger.ms", "5"),
            ("batch.size", "16384"),
            ("partitioner", "murmur2_random"),
            ("enable.idempotence", "true"),
            ("delivery.timeout.ms", "120000"),
            ("message.max.bytes", "1048576"),
            ("compression.type", "none"),
        ] {
            assert_eq!(get(&config, key), value, "{key}");
        }
        let made: Result<rdkafka::producer::BaseProducer, _> = config.rdkafka.create();
        made.expect("librdkafka accepts every key");
    }

    #[test]
    fn idempotence_follows_javas_rules() {
        assert_eq!(get(&read(&[("acks", "1")]).unwrap(), "enable.idempotence"), "false");
        assert_eq!(get(&read(&[("retries", "0")]).unwrap(), "enable.idempotence"), "false");
        let e = read(&[("acks", "1"), ("enable.idempotence", "true")]).unwrap_err();
        assert!(
            e.text()
                .starts_with("Must set acks to all in order to use the idempotent producer.")
        );
        let e = read(&[("max.in.flight.requests.per.connection", "6")]).unwrap_err();
        assert!(e.text().ends_with("must be set to at most 5. Current value is 6."));
        let e = read(&[("acks", "0"), ("transactional.id", "t")]).unwrap_err();
        assert_eq!(
            e.text(),
            "Cannot set a transactional.id without also enabling idempotence."
        );
        let e = read(&[("acks", "banana")]).unwrap_err();
        assert_eq!(
            e.text(),
            "Invalid value banana for configuration acks: String must be one of: all, -1, 0, 1"
        );
    }

    #[test]
    fn a_short_request_timeout_leaves_time_for_a_login() {
        let short = ("request.timeout.ms", "1500");
        let login = "org.apache.kafka.common.security.plain.PlainLoginModule required username=a password=b;";
        let sasl = [
            short,
            ("security.protocol", "SASL_PLAINTEXT"),
            ("sasl.mechanism", "PLAIN"),
            ("sasl.jaas.config", login),
        ];

        assert_eq!(get(&read(&[short]).unwrap(), "socket.timeout.ms"), "1500");
        assert_eq!(get(&read(&sasl).unwrap(), "socket.timeout.ms"), "10000");
    }

    #[test]
    fn nothing_outlasts_a_transaction() {
        let given = [
            ("transactional.id", "t"),
            ("transaction.timeout.ms", "10000"),
            ("linger.ms", "20000"),
        ];
        let config = read(&given).unwrap();
        let keys = [
            "transaction.timeout.ms",
            "delivery.timeout.ms",
            "socket.timeout.ms",
            "linger.ms",
        ];
        assert_eq!(keys.map(|key| get(&config, key)), ["10000", "10000", "10000", "5000"]);
    }

    #[test]
    fn javas_names_become_librdkafkas() {
        let given = [
            ("max.request.size", "2000000"),
            ("compression.type", "gzip"),
            ("compression.gzip.level", "9"),
            (
                "key.serializer",
                "org.apache.kafka.common.serialization.StringSerializer",
            ),
            ("interceptor.classes", ""),
            ("security.protocol", "SASL_PLAINTEXT"),
            ("sasl.mechanism", "PLAIN"),
            (
                "sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=u password=p;",
            ),
            ("no.such.key", "x"),
        ];
        let config = read(&given).unwrap();
        assert_eq!(get(&config, "message.max.bytes"), "2000000");
        assert_eq!(get(&config, "compression.level"), "9");
        let servers = config.rdkafka.get("bootstrap.servers");
        assert_eq!(servers, None, "librdkafka must not connect without the tunnel");
        assert_eq!(config.unknown_keys, ["no.such.key"]);
        let made: Result<rdkafka::producer::BaseProducer, _> = config.rdkafka.create();
        made.expect("librdkafka accepts every key");
    }
}
