//! Maps Java's `ConsumerConfig` to librdkafka's settings, with the defaults of Kafka.
//!
//! Where librdkafka accepts a narrower range than Java, the value is moved into that range. In the calls of
//! `copy_clamped` and `copy_clamped_to`, the number after Java's key is Java's default, and the range is librdkafka's.

use super::{DataConfig, Mapper, common_config};
use crate::config_def::{self, Client};
use crate::error::ApiError;
use crate::java_class::{self, Assignor};
use crate::offset_reset::OffsetReset;
use crate::props::Properties;
use kt_formats::wire::ErrorCode;

/// Returns the configuration of a consumer. By default it reads uncommitted records and lets the broker create missing
/// topics, as Java's consumer does. Callers that join no group must still set a group id, which librdkafka requires.
///
/// # Errors
/// Kafka's `ConfigException`, also if a setting names a Java class that kt cannot run.
pub fn consumer(props: &Properties) -> Result<DataConfig, ApiError> {
    let props = &config_def::effective(props)?;
    // The default client id has the same form as Java's, such as `consumer-null-1` without a group.
    let group = props.get("group.id").unwrap_or("null");
    let instance = props.get("group.instance.id").unwrap_or("1");
    let mut config = common_config(props, Client::CONSUMER, &format!("consumer-{group}-{instance}"))?;
    // Only a group id that is set and empty is an error. A missing one is allowed.
    if group.is_empty() {
        let why = "The configured group.id should not be an empty string or whitespace.";
        return Err(ApiError::with_text(ErrorCode::INVALID_GROUP_ID, why));
    }

    let mut map = Mapper {
        props,
        out: config.rdkafka,
    };
    for key in ["group.id", "group.instance.id", "client.rack"] {
        map.copy(key);
    }
    map.set("isolation.level", map.value("isolation.level", "read_uncommitted"));

    let reset = match OffsetReset::of(props) {
        // With `by_duration`, kt looks up the start itself. This value only applies if retention overtakes the
        // consumer.
        OffsetReset::Earliest | OffsetReset::ByDuration { .. } => "earliest",
        OffsetReset::Latest => "latest",
        // The consumer then reports an error, as in Java.
        OffsetReset::None => "error",
    };
    map.set("auto.offset.reset", reset);

    map.set("enable.auto.commit", map.is_true("enable.auto.commit", true));
    // With an interval of 0, Java commits at every poll, but librdkafka never commits. So the minimum is 10 ms.
    map.copy_clamped("auto.commit.interval.ms", 5000, 10..=86_400_000);

    map.set(
        "allow.auto.create.topics",
        map.is_true("allow.auto.create.topics", true),
    );
    map.set("check.crcs", map.is_true("check.crcs", true));

    set_group_protocol(&mut map)?;
    set_fetch_sizes(&mut map);

    config.rdkafka = map.out;
    Ok(config)
}

/// Applies `exclude.internal.topics`, for a consumer that subscribes to a regular expression. A consumer that
/// subscribes by name can always read internal topics.
pub fn exclude_internal_topics(config: &mut DataConfig) {
    let excludes = config.props.get("exclude.internal.topics");
    if excludes.is_none_or(|v| v.eq_ignore_ascii_case("true")) {
        let internal = kt_formats::topic_name::INTERNAL.map(|name| format!("^{name}$"));
        config.rdkafka.set("topic.blacklist", internal.join(","));
    }
}

fn set_group_protocol(map: &mut Mapper<'_>) -> Result<(), ApiError> {
    let protocol = map.value("group.protocol", "classic").to_ascii_lowercase();
    map.set("group.protocol", &protocol);
    let is_classic = protocol == "classic";
    check_unsupported_keys(map.props, &protocol)?;

    let mut min_poll_interval_ms = 1;
    if is_classic {
        let session_ms = map.number("session.timeout.ms", 45_000);
        if map.props.contains_key("group.id") {
            check_heartbeat(map.number("heartbeat.interval.ms", 3000), session_ms)?;
        }

        // librdkafka requires `max.poll.interval.ms` to be at least the session timeout. The poll interval is raised,
        // because a shorter session could fall below the broker's minimum.
        let clamped_session_ms = session_ms.clamp(1, 3_600_000);
        min_poll_interval_ms = clamped_session_ms;
        map.set("session.timeout.ms", clamped_session_ms);
        map.copy_clamped("heartbeat.interval.ms", 3000, 1..=3_600_000);
        map.set("partition.assignment.strategy", assignors(map.props)?);
    } else {
        map.copy("group.remote.assignor");
    }

    map.copy_clamped("max.poll.interval.ms", 300_000, min_poll_interval_ms..=86_400_000);
    Ok(())
}

/// Rejects the properties that Java's consumer does not allow with this `group.protocol`.
fn check_unsupported_keys(props: &Properties, protocol: &str) -> Result<(), ApiError> {
    let unsupported: &[&str] = if protocol == "classic" {
        &[
            "group.remote.assignor",
            "share.acknowledgement.mode",
            "share.acquire.mode",
        ]
    } else {
        // With the consumer protocol, the broker decides the first three.
        &[
            "partition.assignment.strategy",
            "heartbeat.interval.ms",
            "session.timeout.ms",
            "share.acknowledgement.mode",
            "share.acquire.mode",
        ]
    };

    let is_set = |key: &&str| props.get(key).is_some_and(|value| !value.is_empty());
    let given: Vec<&str> = unsupported.iter().copied().filter(is_set).collect();
    if given.is_empty() {
        return Ok(());
    }

    let keys = given.join(", ");
    let protocol = protocol.to_ascii_uppercase();
    Err(ApiError::config(format!(
        "{keys} cannot be set when group.protocol={protocol}"
    )))
}

fn check_heartbeat(interval_ms: i64, session_ms: i64) -> Result<(), ApiError> {
    let why = match interval_ms {
        ms if ms >= session_ms => "Heartbeat must be set lower than the session timeout".to_owned(),
        ms if ms < 0 => format!("Invalid negative timeout {ms}"),
        _ => return Ok(()),
    };
    Err(ApiError::with_class("java.lang.IllegalArgumentException", why))
}

/// Returns librdkafka's `partition.assignment.strategy`.
fn assignors(props: &Properties) -> Result<String, ApiError> {
    let mut eager = Vec::new();
    let mut has_sticky = false;
    for class in config_def::list(props.get("partition.assignment.strategy").unwrap_or_default()) {
        let name = match java_class::assignor(&class)? {
            Assignor::Range => "range",
            Assignor::RoundRobin => "roundrobin",
            Assignor::Sticky => {
                has_sticky = true;
                continue;
            }
        };
        if !eager.contains(&name) {
            eager.push(name);
        }
    }

    // librdkafka cannot mix eager and cooperative assignors, so the eager ones win. Java's default list is such a mix,
    // of which only `range` remains.
    if !eager.is_empty() {
        Ok(eager.join(","))
    } else if has_sticky {
        Ok("cooperative-sticky".to_owned())
    } else {
        Ok("range".to_owned())
    }
}

/// Maps the fetch sizes. librdkafka requires `fetch.max.bytes` to be at least `message.max.bytes`, which is at least
/// 1000. `receive.message.max.bytes` must be 512 bytes larger, to leave room for the rest of the response. That is why
/// `fetch.max.bytes` ends at `i32::MAX - 512`.
fn set_fetch_sizes(map: &mut Mapper<'_>) {
    let fetch_max = map
        .number("fetch.max.bytes", 52_428_800)
        .clamp(1, i64::from(i32::MAX) - 512);
    map.copy_clamped("fetch.min.bytes", 1, 1..=100_000_000);
    map.copy_clamped_to("fetch.max.wait.ms", 500, "fetch.wait.max.ms", 0..=300_000);
    map.copy_clamped("max.partition.fetch.bytes", 1_048_576, 1..=1_000_000_000);

    map.set("message.max.bytes", fetch_max.clamp(1000, 1_000_000));
    map.set("fetch.max.bytes", fetch_max.max(1000));
    map.set("receive.message.max.bytes", (fetch_max + 512).max(100_000_000));

    // librdkafka stops fetching for this long when 100,000 records are queued. Its default of one second is longer than
    // it takes to read them.
    map.set("fetch.queue.backoff.ms", 10);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(pairs: &[(&str, &str)]) -> Result<DataConfig, ApiError> {
        let mut props: Properties = pairs.iter().copied().collect();
        props.set("bootstrap.servers", "a:1,b:2");
        consumer(&props)
    }

    #[test]
    fn defaults_are_javas() {
        let config = read(&[]).unwrap();
        for (key, value) in [
            ("isolation.level", "read_uncommitted"),
            ("auto.offset.reset", "latest"),
            ("enable.auto.commit", "true"),
            ("allow.auto.create.topics", "true"),
            ("session.timeout.ms", "45000"),
            ("partition.assignment.strategy", "range"),
            ("fetch.wait.max.ms", "500"),
        ] {
            assert_eq!(config.rdkafka.get(key), Some(value), "{key}");
        }
        config
            .rdkafka
            .create_native_config()
            .expect("librdkafka accepts every key");
    }

    #[test]
    fn settings_keep_their_meaning() {
        let sticky = "org.apache.kafka.clients.consumer.StickyAssignor";
        let both = format!("{sticky},org.apache.kafka.clients.consumer.RoundRobinAssignor");
        let strategy = "partition.assignment.strategy";
        for (java, given, key, value) in [
            ("max.poll.interval.ms", "30000", "max.poll.interval.ms", "45000"),
            ("max.poll.interval.ms", "30000", "session.timeout.ms", "45000"),
            ("reconnect.backoff.ms", "5000", "reconnect.backoff.max.ms", "5000"),
            ("reconnect.backoff.max.ms", "10", "reconnect.backoff.ms", "10"),
            ("auto.commit.interval.ms", "0", "auto.commit.interval.ms", "10"),
            ("connections.max.idle.ms", "-1", "connections.max.idle.ms", "0"),
            (
                "metadata.max.age.ms",
                "500",
                "topic.metadata.refresh.interval.ms",
                "500",
            ),
            ("group.id", " g ", "client.id", "consumer-g-1"),
            (strategy, sticky, strategy, "cooperative-sticky"),
            (strategy, &both, strategy, "roundrobin"),
        ] {
            let config = read(&[(java, given)]).unwrap();
            assert_eq!(config.rdkafka.get(key), Some(value), "{java}={given}");
        }
    }

    #[test]
    fn what_java_refuses_is_refused() {
        let e = read(&[("group.remote.assignor", "uniform")]).unwrap_err();
        assert_eq!(
            e.text(),
            "group.remote.assignor cannot be set when group.protocol=CLASSIC"
        );
        let e = read(&[("isolation.level", "foo")]).unwrap_err();
        assert!(
            e.text()
                .ends_with("String must be one of: read_committed, read_uncommitted")
        );
    }
}
