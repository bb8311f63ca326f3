//! Configures librdkafka as an application would: with librdkafka's own defaults in place of Java's, plus the
//! properties that the user has set. Load tests use this to measure librdkafka itself.
//!
//! The properties are first mapped as for any other client. Then `restore` removes each Java default again.

use super::DataConfig;
use crate::error::ApiError;
use crate::props::Properties;

/// The default of librdkafka's `batch.size`.
const BATCH_BYTES: usize = 1_000_000;

/// librdkafka's tuning settings that Java's clients lack. They are passed on as they are.
pub const OWN_KEYS: [&str; 12] = [
    "batch.num.messages",
    "compression.level",
    "fetch.error.backoff.ms",
    "fetch.queue.backoff.ms",
    "partitioner",
    "queue.buffering.backpressure.threshold",
    "queue.buffering.max.kbytes",
    "queue.buffering.max.messages",
    "queued.max.messages.kbytes",
    "queued.min.messages",
    "socket.nagle.disable",
    "sticky.partitioning.linger.ms",
];

/// The default of Java's `max.request.size`. librdkafka's limit of 1,000,000 bytes would refuse records that a broker
/// accepts by default.
const REQUEST_BYTES: usize = 1 << 20;

/// For these keys, librdkafka accepts values that Java refuses: a fractional `linger.ms`, or a delivery timeout that is
/// shorter than the request timeout.
const LENIENT_KEYS: [&str; 2] = ["delivery.timeout.ms", "linger.ms"];

/// Each librdkafka setting that kt gives a Java default, with the Java properties that it is derived from. The setting
/// is kept only if one of those properties is set, so a setting with an empty list is always removed.
#[rustfmt::skip] // one per line
const JAVA_DEFAULTED_KEYS: &[(&str, &[&str])] = &[
    ("batch.size", &["batch.size"]),
    ("check.crcs", &["check.crcs"]),
    ("connections.max.idle.ms", &["connections.max.idle.ms"]),
    ("delivery.timeout.ms", &["delivery.timeout.ms"]),
    ("fetch.queue.backoff.ms", &[]),
    ("isolation.level", &["isolation.level"]),
    ("max.in.flight.requests.per.connection", &["max.in.flight.requests.per.connection"]),
    ("message.max.bytes", &["max.request.size", "fetch.max.bytes"]),
    ("partition.assignment.strategy", &["partition.assignment.strategy"]),
    ("partitioner", &["partitioner.class", "partitioner.ignore.keys"]),
    ("queue.buffering.max.kbytes", &["buffer.memory"]),
    ("queue.buffering.max.messages", &[]),
    ("reconnect.backoff.max.ms", &["reconnect.backoff.ms", "reconnect.backoff.max.ms"]),
    ("reconnect.backoff.ms", &["reconnect.backoff.ms", "reconnect.backoff.max.ms"]),
    ("socket.connection.setup.timeout.ms", &["socket.connection.setup.timeout.ms"]),
    ("socket.timeout.ms", &["request.timeout.ms"]),
    ("sticky.partitioning.linger.ms", &["partitioner.class", "partitioner.ignore.keys"]),
];

/// The version of librdkafka that is built in.
pub fn version() -> String {
    rdkafka::util::get_rdkafka_version().1
}

/// Maps a producer's properties like [`super::producer`]. The result still has Java's defaults, so the caller must pass
/// it to [`restore`].
///
/// # Errors
/// Kafka's `ConfigException`.
pub(super) fn producer(props: &Properties) -> Result<DataConfig, ApiError> {
    let mut props = props.clone();

    // librdkafka's producer is idempotent by default only if it uses transactions.
    let is_transactional = props.contains_key("transactional.id");
    props.set_default("enable.idempotence", is_transactional.to_string());

    // These two are set as if the user had set them, so `restore` keeps them. kt lowers the batch size to the topic's
    // limit, so it has to know the initial size.
    props.set_default("batch.size", BATCH_BYTES.to_string());
    props.set_default("max.request.size", REQUEST_BYTES.to_string());

    let java_error = match super::producer(&props) {
        Ok(config) => return Ok(config),
        Err(e) => e,
    };

    // Java's validation has failed. It is repeated without the lenient keys, which librdkafka then validates itself.
    let lenient = take_lenient_keys(&mut props);
    let mut config = super::producer(&props)?;
    for (key, value) in lenient.iter() {
        config.props.set(key, value);
        config.rdkafka.set(key, value);
    }

    // If librdkafka refuses the values too, the user gets Java's error.
    config.rdkafka.create_native_config().map_err(|_| java_error)?;
    Ok(config)
}

/// Removes the properties that only librdkafka should validate, and returns them.
#[doc(hidden)]
pub fn take_lenient_keys(props: &mut Properties) -> Properties {
    let mut taken = Properties::new();

    for key in LENIENT_KEYS {
        if let Some(value) = props.remove(key) {
            taken.set(key, value);
        }
    }
    taken
}

/// Checks a producer's properties without connecting.
///
/// # Errors
/// Kafka's `ConfigException`, or librdkafka's error for a setting.
pub fn check_producer(props: &Properties) -> Result<(), ApiError> {
    let mut config = producer(props)?;
    restore(&mut config);

    let native = config.rdkafka.create_native_config();
    native.map(drop).map_err(|e| ApiError::config(e.to_string()))
}

/// Restores librdkafka's defaults by removing Java's from a configuration. Also passes on the user's values for
/// [`OWN_KEYS`].
pub(super) fn restore(config: &mut DataConfig) {
    for (key, java_keys) in JAVA_DEFAULTED_KEYS {
        let is_set_by_user = java_keys.iter().any(|java_key| config.props.contains_key(java_key));
        if !is_set_by_user {
            config.rdkafka.remove(key);
        }
    }

    for key in OWN_KEYS {
        if let Some(value) = config.props.get(key) {
            config.rdkafka.set(key, value);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The settings as librdkafka sees them.
    fn effective(config: &rdkafka::ClientConfig, key: &str) -> Option<String> {
        config.create_native_config().unwrap().get(key).ok()
    }

    fn differences(pairs: &[(&str, &str)], read: fn(&Properties) -> Result<DataConfig, ApiError>) -> Vec<String> {
        let mut props: Properties = pairs.iter().copied().collect();
        props.set("bootstrap.servers", "a:1");
        let mut config = read(&props).unwrap();
        restore(&mut config);

        // The settings of topics have values only once one of them is set.
        let mut untouched = rdkafka::ClientConfig::new();
        untouched.set("acks", "-1");

        let keys = config.rdkafka.config_map().into_keys();
        let different = keys.filter(|key| effective(&config.rdkafka, key) != effective(&untouched, key));
        let mut keys: Vec<_> = different.map(str::to_owned).collect();
        keys.retain(|key| !["bootstrap.servers", "client.id", "log.connection.close"].contains(&key.as_str()));
        keys.sort();
        keys
    }

    #[test]
    fn only_the_size_limit_and_the_users_settings_differ_from_librdkafkas_defaults() {
        assert_eq!(
            differences(&[], producer),
            ["allow.auto.create.topics", "message.max.bytes"]
        );
        assert_eq!(differences(&[], super::super::consumer), ["allow.auto.create.topics"]);

        let given = [
            ("buffer.memory", "4096"),
            ("batch.num.messages", "7"),
            ("linger.ms", "9"),
        ];
        assert_eq!(
            differences(&given, producer),
            [
                "allow.auto.create.topics",
                "batch.num.messages",
                "linger.ms",
                "message.max.bytes",
                "queue.buffering.max.kbytes"
            ]
        );
    }
}
