//! The workload and driver files of OpenMessaging Benchmark.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::time::Duration;

use kt_client::props::Properties;
use kt_formats::text;
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde::{Deserialize, Deserializer};

use super::Backlog;
use crate::payloads::Payload;
use crate::records::KeyChoice;

/// The benchmark always has this many keys.
const KEYS: u32 = 10_000;
/// A pool of randomized payloads has fewer than the file asks for if it would be larger than this.
const MAX_POOL_BYTES: usize = 32 << 20;
const DEFAULT_POOL_SIZE: usize = 1000;

const WORKLOAD_KEYS: [&str; 18] = [
    "name",
    "topics",
    "partitionsPerTopic",
    "producersPerTopic",
    "subscriptionsPerTopic",
    "consumerPerSubscription",
    "messageSize",
    "testDurationMinutes",
    "warmupDurationMinutes",
    "producerRate",
    "payloadFile",
    "useRandomizedPayloads",
    "randomizedPayloadPoolSize",
    "randomBytesRatio",
    "keyDistributor",
    "consumerBacklogSizeGB",
    "backlogDrainRatio",
    "description",
];

const DRIVER_KEYS: [&str; 8] = [
    "name",
    "driverClass",
    "replicationFactor",
    "topicConfig",
    "commonConfig",
    "producerConfig",
    "consumerConfig",
    "reset",
];

#[derive(Debug, thiserror::Error)]
#[error("{}: {problem}", .file.display())]
pub struct FileError {
    file: PathBuf,
    problem: Problem,
}

#[derive(Debug, thiserror::Error)]
enum Problem {
    #[error("{0}")]
    Unreadable(text::Problem),
    #[error("{0}")]
    Yaml(String),
    #[error(
        "it has none of the keys of a workload, such as topics or producerRate; a driver's file goes after --driver"
    )]
    NoWorkload,
    #[error("it has none of the keys of a Kafka driver, such as commonConfig or replicationFactor")]
    NoDriver,
    #[error("{0} is not a driver for Kafka")]
    OtherSystem(String),
    #[error("{key} must be {range}")]
    OutOfRange { key: &'static str, range: &'static str },
    #[error("{key}: {cause}")]
    Properties { key: &'static str, cause: String },
    #[error(
        "its payloadFile {0} is neither in this directory nor in one above the workload; --record-size replaces it"
    )]
    NoPayload(String),
    #[error("its payloadFile has {found} bytes, but messageSize is {expected}")]
    PayloadSize { found: usize, expected: usize },
}

impl Problem {
    fn in_file(self, file: &Path) -> FileError {
        FileError {
            file: file.to_owned(),
            problem: self,
        }
    }
}

/// The content of a file, and the keys in it that mean nothing. The benchmark ignores those in silence.
#[derive(Debug)]
pub struct Parsed<T> {
    pub content: T,
    pub unknown_keys: Vec<String>,
}

fn read<T: DeserializeOwned>(file: &Path, known: &[&str], without_keys: Problem) -> Result<Parsed<T>, Problem> {
    let bytes = text::read_bytes(file, text::MAX_SETTINGS_BYTES).map_err(|e| Problem::Unreadable(e.into()))?;
    let yaml = text::decode(&bytes).map_err(Problem::Unreadable)?;

    let keys: Option<BTreeMap<String, IgnoredAny>> = parse_yaml(&yaml)?;
    let keys = keys.unwrap_or_default().into_keys();
    let (known_keys, unknown_keys): (Vec<_>, Vec<_>) = keys.partition(|key| known.contains(&key.as_str()));
    if known_keys.iter().all(|key| key == "name") {
        return Err(without_keys);
    }

    Ok(Parsed {
        content: parse_yaml(&yaml)?,
        unknown_keys,
    })
}

fn parse_yaml<T: DeserializeOwned>(yaml: &str) -> Result<T, Problem> {
    let options = serde_saphyr::options! {
        // A snippet may show a password.
        with_snippet: false,
        // As in the benchmark.
        duplicate_keys: serde_saphyr::DuplicateKeyPolicy::LastWins,
    };

    let parsed = serde_saphyr::from_str_with_options(yaml, options);
    parsed.map_err(|e| Problem::Yaml(e.render_with_formatter(&serde_saphyr::UserMessageFormatter)))
}

/// Reads a number or a boolean. As in the benchmark, it may be in quotes, which templates often add.
fn scalar<'de, D: Deserializer<'de>, T: FromStr>(deserializer: D) -> Result<Option<T>, D::Error> {
    let Some(text) = Option::<String>::deserialize(deserializer)? else {
        return Ok(None);
    };

    // YAML 1.1, which the benchmark reads, has underscores in numbers and more words for booleans.
    let plain = match text.to_lowercase().as_str() {
        "yes" | "on" => "true".to_owned(),
        "no" | "off" => "false".to_owned(),
        other => other.replace('_', ""),
    };

    let invalid = || serde::de::Error::custom(format!("'{text}' is not a valid value"));
    plain.parse().map(Some).map_err(|_| invalid())
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
enum KeyDistributor {
    NoKey,
    KeyRoundRobin,
    RandomNano,
}

/// A key that is missing is `None`.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct WorkloadFile {
    #[serde(skip)]
    path: PathBuf,
    pub name: Option<String>,
    #[serde(deserialize_with = "scalar")]
    pub topics: Option<usize>,
    #[serde(deserialize_with = "scalar")]
    pub partitions_per_topic: Option<usize>,
    #[serde(deserialize_with = "scalar")]
    pub producers_per_topic: Option<usize>,
    #[serde(deserialize_with = "scalar")]
    pub subscriptions_per_topic: Option<usize>,
    #[serde(deserialize_with = "scalar")]
    pub consumer_per_subscription: Option<usize>,
    #[serde(deserialize_with = "scalar")]
    pub message_size: Option<usize>,
    /// Records per second in all. 0 asks for a search.
    #[serde(deserialize_with = "scalar")]
    pub producer_rate: Option<f64>,
    #[serde(deserialize_with = "scalar")]
    test_duration_minutes: Option<f64>,
    #[serde(deserialize_with = "scalar")]
    warmup_duration_minutes: Option<f64>,
    payload_file: Option<String>,
    #[serde(deserialize_with = "scalar")]
    use_randomized_payloads: Option<bool>,
    #[serde(deserialize_with = "scalar")]
    randomized_payload_pool_size: Option<usize>,
    #[serde(deserialize_with = "scalar")]
    random_bytes_ratio: Option<f64>,
    key_distributor: Option<KeyDistributor>,
    #[serde(rename = "consumerBacklogSizeGB")]
    #[serde(deserialize_with = "scalar")]
    consumer_backlog_size_gb: Option<f64>,
    #[serde(deserialize_with = "scalar")]
    backlog_drain_ratio: Option<f64>,
}

impl WorkloadFile {
    /// # Errors
    /// The file cannot be read, is no workload, or has a value that is out of range.
    pub fn read(path: &Path) -> Result<Parsed<Self>, FileError> {
        let mut parsed = read::<Self>(path, &WORKLOAD_KEYS, Problem::NoWorkload).map_err(|e| e.in_file(path))?;
        parsed.content.path = path.to_owned();

        parsed.content.check().map_err(|e| e.in_file(path))?;
        Ok(parsed)
    }

    fn check(&self) -> Result<(), Problem> {
        const COUNT: (&str, f64, f64) = ("from 1 to 1,000,000", 1.0, 1e6);
        const MINUTES: (&str, f64, f64) = ("from 0 to 1,000,000", 0.0, 1e6);
        const SHARE: (&str, f64, f64) = ("from 0 to 1", 0.0, 1.0);
        const AMOUNT: (&str, f64, f64) = ("from 0 to 1,000,000,000", 0.0, 1e9);
        let number = |count: Option<usize>| count.map(|count| count as f64);

        let values = [
            ("topics", number(self.topics), COUNT),
            ("partitionsPerTopic", number(self.partitions_per_topic), COUNT),
            ("producersPerTopic", number(self.producers_per_topic), COUNT),
            ("messageSize", number(self.message_size), AMOUNT),
            ("producerRate", self.producer_rate, AMOUNT),
            ("testDurationMinutes", self.test_duration_minutes, MINUTES),
            ("warmupDurationMinutes", self.warmup_duration_minutes, MINUTES),
            ("randomBytesRatio", self.random_bytes_ratio, SHARE),
            ("consumerBacklogSizeGB", self.consumer_backlog_size_gb, AMOUNT),
            ("backlogDrainRatio", self.backlog_drain_ratio, SHARE),
        ];
        for (key, value, (range, lowest, highest)) in values {
            if value.is_some_and(|value| !(lowest..=highest).contains(&value)) {
                return Err(Problem::OutOfRange { key, range });
            }
        }
        Ok(())
    }

    pub fn duration(&self) -> Option<Duration> {
        self.test_duration_minutes.map(minutes)
    }

    pub fn warmup(&self) -> Duration {
        minutes(self.warmup_duration_minutes.unwrap_or(1.0))
    }

    pub fn keys(&self) -> KeyChoice {
        match self.key_distributor {
            None | Some(KeyDistributor::NoKey) => KeyChoice::None,
            Some(KeyDistributor::KeyRoundRobin) => KeyChoice::Range(KEYS),
            Some(KeyDistributor::RandomNano) => KeyChoice::Random(KEYS),
        }
    }

    /// Its size is 0 if the file asks for none.
    pub fn backlog(&self) -> Backlog {
        Backlog {
            bytes: (self.consumer_backlog_size_gb.unwrap_or(0.0) * f64::from(1 << 30)) as u64,
            drain_ratio: self.backlog_drain_ratio.unwrap_or(1.0),
        }
    }

    /// The values of `size` bytes. If that is not the file's own size, letters replace its `payloadFile`.
    ///
    /// # Errors
    /// That file cannot be read, or has another size than `messageSize`.
    pub fn payload(&self, size: usize, is_size_overridden: bool) -> Result<Payload, FileError> {
        match &self.payload_file {
            _ if self.use_randomized_payloads == Some(true) => Ok(Payload::Chosen(self.randomized_pool(size))),
            Some(name) if !is_size_overridden => {
                let value = self.read_payload(name).map_err(|e| e.in_file(&self.path))?;
                Ok(Payload::Chosen(vec![value]))
            }
            _ => Ok(Payload::Random(size)),
        }
    }

    /// Each value has random bytes and then zeros, which decides how well it compresses.
    fn randomized_pool(&self, size: usize) -> Vec<Vec<u8>> {
        let wanted = self.randomized_payload_pool_size.unwrap_or(DEFAULT_POOL_SIZE);
        let count = wanted.min(MAX_POOL_BYTES / size.max(64)).max(1);
        let random_bytes = (size as f64 * self.random_bytes_ratio.unwrap_or(0.0)) as usize;

        let mut random = SmallRng::seed_from_u64(0);
        let mut pool = vec![vec![0; size]; count];
        for value in &mut pool {
            random.fill(&mut value[..random_bytes]);
        }
        pool
    }

    /// The published files name it from the root of the benchmark's directory, in which they are themselves.
    fn read_payload(&self, name: &str) -> Result<Vec<u8>, Problem> {
        let own_path = std::path::absolute(&self.path).unwrap_or_default();
        let directories = std::iter::once(Path::new("")).chain(own_path.ancestors().skip(1));
        let found = directories
            .map(|directory| directory.join(name))
            .find(|path| path.exists());
        let path = found.ok_or_else(|| Problem::NoPayload(name.to_owned()))?;

        let value = text::read_bytes(path, text::MAX_PAYLOAD_BYTES).map_err(|e| Problem::Unreadable(e.into()))?;
        match self.message_size {
            Some(expected) if expected != value.len() => Err(Problem::PayloadSize {
                found: value.len(),
                expected,
            }),
            _ => Ok(value),
        }
    }
}

fn minutes(count: f64) -> Duration {
    Duration::from_millis((count * 60_000.0).round() as u64)
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawDriver {
    name: Option<String>,
    driver_class: Option<String>,
    #[serde(deserialize_with = "scalar")]
    replication_factor: Option<i16>,
    topic_config: Option<String>,
    common_config: Option<String>,
    producer_config: Option<String>,
    consumer_config: Option<String>,
}

/// The settings of the topics and the clients.
#[derive(Debug, Default)]
pub struct Driver {
    pub name: Option<String>,
    pub replication_factor: Option<i16>,
    pub topic: Properties,
    pub common: Properties,
    pub producer: Properties,
    pub consumer: Properties,
}

impl Driver {
    /// # Errors
    /// The file cannot be read, or is no driver for Kafka.
    pub fn read(path: &Path) -> Result<Parsed<Self>, FileError> {
        let parsed = read(path, &DRIVER_KEYS, Problem::NoDriver).map_err(|e| e.in_file(path))?;

        Ok(Parsed {
            content: Self::of(parsed.content).map_err(|e| e.in_file(path))?,
            unknown_keys: parsed.unknown_keys,
        })
    }

    fn of(raw: RawDriver) -> Result<Self, Problem> {
        // Vendors have their own names for copies of Kafka's driver, with the same keys.
        if let Some(class) = raw.driver_class
            && raw.common_config.is_none()
            && !class.contains("Kafka")
        {
            return Err(Problem::OtherSystem(class));
        }

        Ok(Self {
            name: raw.name,
            replication_factor: raw.replication_factor,
            topic: properties("topicConfig", raw.topic_config)?,
            common: properties("commonConfig", raw.common_config)?,
            producer: properties("producerConfig", raw.producer_config)?,
            consumer: properties("consumerConfig", raw.consumer_config)?,
        })
    }
}

fn properties(key: &'static str, text: Option<String>) -> Result<Properties, Problem> {
    let invalid = |cause: String| Problem::Properties { key, cause };

    // The text of a properties file is Latin-1, with escapes for other characters.
    let mut escaped = String::new();
    for unit in text.unwrap_or_default().encode_utf16() {
        match u8::try_from(unit) {
            Ok(byte) if byte.is_ascii() => escaped.push(byte.into()),
            _ => escaped += &format!("\\u{unit:04x}"),
        }
    }
    let mut props = Properties::parse(escaped.as_bytes()).map_err(|e| invalid(e.text().to_owned()))?;

    // Each worker of the benchmark puts its zone there. One machine has none.
    if let Some(id) = props.get("client.id") {
        props.set("client.id", id.replace("{zone.id}", ""));
    }
    Ok(props)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_may_be_in_quotes() {
        let file: WorkloadFile =
            parse_yaml("topics: '2'\nproducerRate: 50_000\nuseRandomizedPayloads: \"True\"\nmessageSize:").unwrap();

        assert_eq!(file.topics, Some(2));
        assert_eq!(file.producer_rate, Some(50_000.0));
        assert_eq!(file.use_randomized_payloads, Some(true));
        assert_eq!(file.message_size, None);

        let error = parse_yaml::<WorkloadFile>("name: x\ntopics: many")
            .unwrap_err()
            .to_string();
        assert!(error.contains("'many'") && error.contains("line 2"), "{error}");
    }
}
