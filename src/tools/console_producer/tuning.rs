//! The properties of the producer (Kafka: `ConsoleProducerOptions.producerProps`).

use kt_client::producer::KeyPlacement;
use kt_client::props::Properties;
use kt_frame::cluster::{Target, kcat};
use kt_frame::{CliError, CliResult};
use kt_lines::producer::{Engine, LibrdkafkaOptions, Settings};

use super::Delivery;

/// What Kafka's script uses if neither an option nor a property is given.
pub(crate) mod defaults {
    pub const ACKS: &str = "-1";
    pub const BATCH_SIZE: &str = "16384";
    pub const BUFFER_MEMORY: &str = "33554432";
    pub const LINGER_MS: &str = "1000";
    pub const MAX_BLOCK_MS: &str = "60000";
    pub const METADATA_MAX_AGE_MS: &str = "300000";
    pub const REQUEST_TIMEOUT_MS: &str = "1500";
    pub const RETRIES: &str = "3";
    pub const RETRY_BACKOFF_MS: &str = "100";
    pub const SEND_BUFFER_BYTES: &str = "102400";
}

/// Just below the default `max.message.bytes` of all Kafka releases.
const BULK_BATCH_BYTES: &str = "1000000";
/// A slow link would not carry more within the console producer's request timeout.
const LIBRDKAFKA_BULK_BATCH_BYTES: &str = "524288";
const JAVA_DELIVERY_TIMEOUT_MS: i64 = 120_000;
const JAVA_REQUEST_TIMEOUT_MS: i64 = 30_000;

/// The producer settings that kt's own producer cannot obey, each with its default, which is accepted.
#[rustfmt::skip] // one per line
const UNSUPPORTED: &[(&str, &str)] = &[
    ("enable.gapless.guarantee", "false"),
    ("partitioner.availability.timeout.ms", "0"),
    ("partitioner.rack.aware", "false"),
    ("queue.buffering.backpressure.threshold", "1"),
    ("queuing.strategy", "fifo"),
    ("sticky.partitioning.linger.ms", "10"),
];

/// The options that override properties of the producer. Each is named after its property.
#[derive(Debug, Default)]
pub(crate) struct Tuning {
    pub profile: Profile,
    pub compression_type: Option<String>,
    pub linger_ms: Option<i64>,
    pub acks: Option<String>,
    pub request_timeout_ms: Option<i32>,
    pub retries: Option<i32>,
    pub retry_backoff_ms: Option<i64>,
    pub send_buffer_bytes: Option<i32>,
    pub buffer_memory: Option<i64>,
    pub batch_size: Option<i32>,
    pub metadata_max_age_ms: Option<i64>,
    pub max_block_ms: Option<i64>,
}

/// What is known about the records before the first is read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Workload {
    /// Whether the input comes from a terminal.
    pub is_typed: bool,
    pub is_atomic: bool,
    pub sets_timestamps: bool,
}

/// The defaults of the properties that the user has not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Profile {
    /// Those of Kafka's script.
    Kafka,
    /// Kafka's retries and timeouts, with buffers that suit a file or a pipe.
    #[default]
    Bulk,
    /// Like `Bulk`, but patient and with kt's own producer. Kafka's script gives up after three retries
    /// and waits only 1.5 seconds for a response, which a leader election or a slow link exceeds.
    RealNetworks,
}

impl Tuning {
    /// The properties that the user has set. An option overrides a property (Kafka:
    /// `CommandLineUtils.maybeMergeOptions`).
    pub(super) fn given(&self, target: &Target) -> CliResult<Properties> {
        let mut props = target.connect.props.clone();

        // A file or a context may be that of an application, whose producer this one would fence.
        if self.profile != Profile::Kafka && target.typed.get("transactional.id").is_none() {
            props.remove("transactional.id");
        }

        for option in self.options() {
            if let Some(value) = option.value {
                props.set(option.property, value);
            }
        }

        if self.profile == Profile::Kafka {
            // Java's producer does not know these.
            for key in kcat::PRODUCER_KEYS {
                props.remove(key);
            }
        } else {
            kcat::translate_for_producer(&mut props)?;
        }
        Ok(props)
    }

    /// Whether the producer obeys or refuses a property that Java's lacks.
    pub(super) fn reads(&self, key: &str) -> bool {
        let is_checked = self.profile == Profile::RealNetworks && UNSUPPORTED.iter().any(|(name, _)| *name == key);

        is_checked || kcat::PRODUCER_KEYS.contains(&key)
    }

    /// `is_typed` tells whether the input comes from a terminal.
    pub fn producer_props(&self, target: &Target, delivery: &Delivery, is_typed: bool) -> CliResult<Properties> {
        let given = &self.given(target)?;
        let mut props = given.clone();

        props.set("bootstrap.servers", target.bootstrap_servers());
        props.set_default("client.id", "console-producer");
        if let Some(limit) = props.observer().wait_limit() {
            props.set_default("max.block.ms", limit.as_millis().to_string());
        }

        // Larger batches or a smaller buffer could defeat a limit that the user has set.
        let has_limit = given.contains_key("buffer.memory") || given.contains_key("max.request.size");
        if !is_typed && !has_limit {
            self.suit_bulk_input(&mut props);
        }
        for option in self.options() {
            props.set_default(option.property, option.kafkas_default);
        }

        if self.profile == Profile::RealNetworks {
            suit_real_networks(&mut props, given);
        }
        if matches!(delivery, Delivery::Atomic) {
            props.set_default(
                "transactional.id",
                format!("kt-console-producer-{}", uuid::Uuid::new_v4()),
            );
        }
        Ok(props)
    }

    /// Creates the producer for the result of [`Self::producer_props`].
    pub fn engine(
        &self,
        target: &Target,
        props: &Properties,
        settings: &Settings,
        workload: Workload,
    ) -> CliResult<Engine> {
        let mut given = self.given(target)?;
        refuse_two_partitioners(&given)?;

        if self.profile == Profile::RealNetworks {
            refuse_unsupported(&given)?;
        }
        if self.profile == Profile::RealNetworks || settings.holds_back {
            refuse_lz4_level(props)?;
        } else {
            given.set_default("retries", defaults::RETRIES);
        }

        let engine = Engine::new(props, &given, settings);
        let mut engine = engine.map_err(|e| CliError::failed(e.to_string()))?;

        if self.suits_librdkafka(props, settings, workload) {
            let batches_like_java = self.profile == Profile::Kafka && !given.contains_key("batch.size");

            engine.prefer_librdkafka(LibrdkafkaOptions {
                batches_like_java,
                spreads_keyless: self.profile != Profile::Kafka || batches_like_java,
                may_widen_buffer: !workload.is_typed && !given.contains_key("buffer.memory"),
            });
        }
        Ok(engine)
    }

    fn suits_librdkafka(&self, props: &Properties, settings: &Settings, workload: Workload) -> bool {
        // librdkafka compresses on one thread for each broker, and gzip is too slow for that.
        let is_too_slow = self.profile == Profile::Bulk && uses_gzip(props);
        // librdkafka cannot stop a partition after a failure. It also retries blindly, although a broker forgets a
        // producer whose records have old timestamps.
        let is_inexact = settings.holds_back || workload.sets_timestamps;

        self.profile != Profile::RealNetworks && !workload.is_atomic && !is_too_slow && !is_inexact
    }

    fn options(&self) -> [PropertyOption; 11] {
        use defaults::*;

        [
            option("compression.type", self.compression_type.as_ref(), "none"),
            option("linger.ms", self.linger_ms, LINGER_MS),
            option("acks", self.acks.as_ref(), ACKS),
            option("request.timeout.ms", self.request_timeout_ms, REQUEST_TIMEOUT_MS),
            option("retries", self.retries, RETRIES),
            option("retry.backoff.ms", self.retry_backoff_ms, RETRY_BACKOFF_MS),
            option("send.buffer.bytes", self.send_buffer_bytes, SEND_BUFFER_BYTES),
            option("buffer.memory", self.buffer_memory, BUFFER_MEMORY),
            option("batch.size", self.batch_size, BATCH_SIZE),
            option("metadata.max.age.ms", self.metadata_max_age_ms, METADATA_MAX_AGE_MS),
            option("max.block.ms", self.max_block_ms, MAX_BLOCK_MS),
        ]
    }

    /// Java's producer puts a batch of 16 KiB for each partition into one request. librdkafka sends a request for each
    /// batch, so at that size it would need many more round trips.
    fn suit_bulk_input(&self, props: &mut Properties) {
        let batch_bytes = match self.profile {
            Profile::Kafka | Profile::Bulk => LIBRDKAFKA_BULK_BATCH_BYTES,
            Profile::RealNetworks => BULK_BATCH_BYTES,
        };
        props.set_default("batch.size", batch_bytes);

        if self.profile == Profile::Kafka {
            return;
        }

        props.set_default("buffer.memory", (16 << 20).to_string());
        // The kernel sizes the socket's buffer.
        props.set_default("send.buffer.bytes", "-1");
    }
}

/// An option that is short for a property.
struct PropertyOption {
    property: &'static str,
    value: Option<String>,
    kafkas_default: &'static str,
}

fn option(property: &'static str, value: Option<impl ToString>, kafkas_default: &'static str) -> PropertyOption {
    PropertyOption {
        property,
        value: value.map(|value| value.to_string()),
        kafkas_default,
    }
}

/// Java's properties that ignore keys would override librdkafka's `partitioner`.
fn refuse_two_partitioners(given: &Properties) -> CliResult {
    let placement = KeyPlacement::of(given).map_err(|e| CliError::failed(e.text()))?;
    if !given.contains_key("partitioner") || placement == KeyPlacement::Random {
        return Ok(());
    }

    for (key, default) in [("partitioner.class", ""), ("partitioner.ignore.keys", "false")] {
        if other_value(given, key, default).is_some() {
            return Err(CliError::failed(format!(
                "partitioner and {key} contradict each other; remove one of them"
            )));
        }
    }
    Ok(())
}

fn refuse_unsupported(given: &Properties) -> CliResult {
    for (key, default) in UNSUPPORTED {
        if let Some(value) = other_value(given, key, default) {
            return Err(CliError::failed(format!(
                "{key}={value} is not supported; remove it, or override it with -X {key}={default}"
            )));
        }
    }
    Ok(())
}

fn uses_gzip(props: &Properties) -> bool {
    props.get("compression.type").map(str::trim) == Some("gzip")
}

/// Returns the value of a property, unless that is its default.
fn other_value<'a>(props: &'a Properties, key: &str, default: &str) -> Option<&'a str> {
    let value = props.get(key)?.trim();

    (!value.eq_ignore_ascii_case(default)).then_some(value)
}

/// kt's own producer has only one level of lz4, which stands for Java's default of 9.
fn refuse_lz4_level(props: &Properties) -> CliResult {
    const LEVEL: &str = "compression.lz4.level";

    let uses_lz4 = props.get("compression.type").map(str::trim) == Some("lz4");
    let Some(level) = other_value(props, LEVEL, "9").filter(|_| uses_lz4) else {
        return Ok(());
    };

    let is_translated = props.get("compression.level").map(str::trim) == Some(level);
    let key = if is_translated { "compression.level" } else { LEVEL };
    Err(CliError::failed(format!(
        "{key}={level} is not supported with lz4; remove it, or use zstd or gzip, which have levels"
    )))
}

/// `given` are the properties that the user has set.
fn suit_real_networks(props: &mut Properties, given: &Properties) {
    let number = |key: &str| props.get(key).and_then(|text| text.trim().parse::<i64>().ok());
    let mut defaults = vec![("retries", i32::MAX.into())];

    let delivery_ms = number("delivery.timeout.ms").unwrap_or(JAVA_DELIVERY_TIMEOUT_MS);
    let time_to_send_ms = delivery_ms.saturating_sub(number("linger.ms").unwrap_or(0)).max(1);

    // acks=1 has no idempotence, so retrying a request that is merely slow would duplicate its records.
    let request_timeout_ms = if number("acks") == Some(1) {
        time_to_send_ms
    } else {
        time_to_send_ms.min(JAVA_REQUEST_TIMEOUT_MS)
    };
    defaults.push(("request.timeout.ms", request_timeout_ms));

    for (key, value) in defaults {
        if !given.contains_key(key) {
            props.set(key, value.to_string());
        }
    }
}
