//! Finds the partitions that need a tombstone to erase a key, and tells when its values leave the brokers.
//!
//! Neither a hash nor a sample proves where a key is: producers differ, and topics get more partitions. So the search
//! reads the whole topic, including the records of aborted and open transactions.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use kt_client::{ApiError, wording};
use kt_common::command::Command;
use kt_common::harm::{Consent, Harm, HarmId, Refused};
use kt_common::time::short_duration;
use kt_formats::boxed;
use kt_formats::record::Record;
use kt_records::decode::plausible_schema_id;
use kt_records::{Range, Reader};

use super::sample::visit_all;
use super::topic::TargetTopic;
use super::{Limits, WriteGate};

/// A zero byte and a schema id.
const SCHEMA_PREFIX_BYTES: usize = 5;

/// Where a topic has a key.
#[derive(Debug, Default)]
struct KeySearch {
    /// The partitions with a record of the key, each with whether the last one has a value.
    partitions: BTreeMap<i32, bool>,
    /// The other encodings of the key, each with a partition in which it has a value.
    twins: BTreeSet<(Twin, i32)>,
    /// A key with a value that differs only in whitespace, as the JSON of two serializers does.
    respelled: Option<Vec<u8>>,
}

/// Another encoding of the same key, which is another key for Kafka.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Twin {
    /// As Kafka's `LongSerializer` writes a number.
    Long,
    Int,
    /// As a JSON serializer writes text.
    Quoted,
    /// With another version of the schema.
    SchemaId(u32),
    /// Text, inside a key that has a schema.
    InSchema(u32),
}

impl Twin {
    fn advice(self) -> String {
        match self {
            Self::Long => "add '--key-format long'".to_owned(),
            Self::Int => "add '--key-format int'".to_owned(),
            Self::Quoted => "put the key in double quotes, as JSON".to_owned(),
            Self::SchemaId(id) | Self::InSchema(id) => format!("give the key as JSON, with '--key-schema-id {id}'"),
        }
    }
}

/// A key, and its other encodings.
struct Sought<'a> {
    key: &'a [u8],
    has_schema: bool,
    twins: Vec<(Twin, Vec<u8>)>,
}

impl<'a> Sought<'a> {
    fn new(key: &'a [u8]) -> Self {
        let mut twins = Vec::new();

        if let Ok(text) = std::str::from_utf8(key) {
            twins.push((Twin::Quoted, serde_json::json!(text).to_string().into_bytes()));

            if let Ok(number) = text.parse::<i64>() {
                twins.push((Twin::Long, number.to_be_bytes().into()));
            }
            if let Ok(number) = text.parse::<i32>() {
                twins.push((Twin::Int, number.to_be_bytes().into()));
            }
        }

        Self {
            key,
            has_schema: plausible_schema_id(key).is_some(),
            twins,
        }
    }

    fn twin(&self, other: &[u8]) -> Option<Twin> {
        if let Some((twin, _)) = self.twins.iter().find(|(_, bytes)| bytes == other) {
            return Some(*twin);
        }

        let id = plausible_schema_id(other)?;
        let data = &other[SCHEMA_PREFIX_BYTES..];
        if self.has_schema {
            return (*data == self.key[SCHEMA_PREFIX_BYTES..]).then_some(Twin::SchemaId(id));
        }

        // Avro and Protobuf put up to three bytes before a short string, and JSON Schema puts it in quotes.
        let before = data.strip_suffix(b"\"").unwrap_or(data).strip_suffix(self.key)?;
        (before.len() <= 3).then_some(Twin::InSchema(id))
    }
}

impl KeySearch {
    fn add(&mut self, sought: &Sought<'_>, partition: i32, record: &Record<'_>) {
        let Some(key) = record.key else { return };
        let has_value = record.value.is_some();

        if key == sought.key {
            self.partitions.insert(partition, has_value);
        } else if let Some(twin) = sought.twin(key) {
            if has_value {
                self.twins.insert((twin, partition));
            } else {
                self.twins.remove(&(twin, partition));
            }
        } else if has_value && self.respelled.is_none() && without_whitespace(key).eq(without_whitespace(sought.key)) {
            self.respelled = Some(key.to_vec());
        }
    }
}

fn without_whitespace(key: &[u8]) -> impl Iterator<Item = &u8> {
    key.iter().filter(|byte| !byte.is_ascii_whitespace())
}

/// The tombstones for a key.
#[derive(Debug)]
pub struct Erasure {
    topic: String,
    /// Where they go. `None` lets the partitioner choose.
    pub partitions: Vec<Option<i32>>,
    /// `None` if the topic could not be read.
    found: Option<KeySearch>,
    limits: Limits,
}

impl WriteGate {
    /// Chooses the partitions for the tombstones of a key. `only` is the one that the user has named, and `progress`
    /// learns how many of all offsets have been searched.
    #[boxed]
    pub async fn plan_erasure(
        &mut self,
        key: &[u8],
        only: Option<i32>,
        progress: Box<dyn Fn(u64, u64) + Send + Sync>,
    ) -> Result<Erasure, Refused> {
        if let Some(harm) = self.topic.check_compaction().await {
            self.consent.permit(harm)?;
        }

        let search = self.topic.search_key(key, &*progress).await;
        // A bar of progress must be gone before a question.
        drop(progress);

        // The search knows better where the key is than the sample of the topic's keys does.
        self.accepted.insert(HarmId::SPLIT_KEYS);
        self.topic.plan_erasure(search, only, &self.consent).await
    }
}

impl TargetTopic {
    /// Objects to erasing a key from a topic that would keep its values. The search need not be made then.
    async fn check_compaction(&mut self) -> Option<Harm> {
        let limits = self.facts().await.map_or_else(Limits::assumed, |facts| facts.limits);
        let topic = &self.topic;

        if limits.is_assumed {
            return Some(Harm::new(
                HarmId::KEPT_VALUES,
                format!(
                    "kt cannot read whether topic {topic} is compacted, and only then does a tombstone erase a key"
                ),
                "ask for DescribeConfigs on the topic, or have its owner confirm that it is compacted",
            ));
        }

        (!limits.is_compacted).then(|| {
            Harm::new(
                HarmId::KEPT_VALUES,
                format!("topic {topic} is not compacted, so a tombstone would erase nothing, and consumers would get a null"),
                "only retention and 'kt delete-records' remove its records. To write a null value, send a line with --null",
            )
        })
    }

    /// Reads the whole topic, and reports how many of all its offsets are done.
    ///
    /// # Errors
    /// A part of the topic cannot be read.
    async fn search_key(&mut self, key: &[u8], progress: &(dyn Fn(u64, u64) + Sync)) -> Result<KeySearch, ApiError> {
        let mut partitions = self.partitions().await?;
        let (spans, gaps) = Range::ALL.spans(&mut partitions).await?;
        if let Some(gap) = gaps.first() {
            return Err(ApiError::kafka(gap.to_string()));
        }

        let lengths = spans
            .iter()
            .map(|span| span.end.unwrap_or(span.start).abs_diff(span.start));
        let total = lengths.sum();

        let sought = Sought::new(key);
        let mut found = KeySearch::default();
        let has_end = true;
        let reader = Reader::of_spans(partitions, spans, has_end)?;

        let add = |partition, record: &Record<'_>| found.add(&sought, partition, record);
        visit_all(reader, add, |done| progress(done, total)).await?;
        Ok(found)
    }

    async fn plan_erasure(
        &mut self,
        search: Result<KeySearch, ApiError>,
        only: Option<i32>,
        consent: &Consent,
    ) -> Result<Erasure, Refused> {
        let facts = self.facts().await;
        let mut erasure = Erasure {
            topic: self.topic.clone(),
            partitions: vec![only],
            found: None,
            limits: facts.map_or_else(Limits::assumed, |facts| facts.limits),
        };

        let found = match search {
            Ok(found) => found,
            // A user who may only write needs no search if the key has only one place.
            Err(e) if e.is_authorization() && facts.is_some_and(|facts| facts.partitions == 1) => return Ok(erasure),
            Err(e) => {
                consent.permit(erasure.unsearched(&e))?;
                return Ok(erasure);
            }
        };

        if let Some(harm) = erasure.check_miss(&found, only) {
            consent.permit(harm)?;
        }
        if only.is_none() && !found.partitions.is_empty() {
            erasure.partitions = found.partitions.keys().copied().map(Some).collect();
        }

        erasure.found = Some(found);
        Ok(erasure)
    }
}

impl Erasure {
    fn unsearched(&self, error: &ApiError) -> Harm {
        Harm::new(
            HarmId::SPLIT_KEYS,
            format!(
                "kt cannot read all of topic {}, so it is unknown whether the tombstone would erase the key ({})",
                self.topic,
                error.text()
            ),
            "try again with the permission Read on the topic, and while all its partitions have a leader",
        )
    }

    /// Objects to a tombstone that would erase nothing, although the topic has the key.
    fn check_miss(&self, found: &KeySearch, only: Option<i32>) -> Option<Harm> {
        let topic = &self.topic;

        if let (None, Some((twin, _))) = (found.partitions.first_key_value(), found.twins.first()) {
            return Some(Harm::new(
                HarmId::WRONG_FORMAT,
                format!("topic {topic} has this key only in another encoding, which the tombstone would not erase"),
                twin.advice(),
            ));
        }

        let named = only.filter(|named| !found.partitions.contains_key(named))?;
        let homes = self.left_partitions(found);

        (!homes.is_empty()).then(|| {
            Harm::new(
                HarmId::SPLIT_KEYS,
                format!(
                    "the key is in {} of topic {topic}, so a tombstone in partition {named} would not erase it",
                    wording::list("partition", &homes)
                ),
                "name no partition, so that each one with the key gets a tombstone",
            )
        })
    }

    /// The partitions in which the key has a value, and that get no tombstone.
    fn left_partitions(&self, found: &KeySearch) -> Vec<i32> {
        let with_value = found.partitions.iter().filter(|(_, has_value)| **has_value);

        with_value
            .map(|(partition, _)| *partition)
            .filter(|partition| !self.partitions.contains(&Some(*partition)))
            .collect()
    }

    /// Set if no record has the key in any encoding. Nothing is to be written then.
    pub fn miss(&self) -> Option<Miss> {
        let found = self.found.as_ref()?;

        let is_absent = found.partitions.is_empty() && found.twins.is_empty();

        is_absent.then(|| Miss {
            topic: self.topic.clone(),
            respelled: found.respelled.clone(),
        })
    }

    /// The lines for the user, once the tombstones are written.
    pub fn notes(&self) -> Vec<String> {
        let written = Vec::from_iter(self.partitions.iter().flatten());
        let mut notes = Vec::new();

        if let Some(found) = self.found.as_ref().filter(|_| !written.is_empty()) {
            notes.push(format!("wrote a tombstone to {}", wording::list("partition", &written)));

            let left = self.left_partitions(found);
            if !left.is_empty() {
                let left = wording::list("partition", &left);
                notes.push(format!(
                    "note: the key keeps its value in {left}; omit -p to erase it there"
                ));
            }
        }

        if self.found.as_ref().is_some_and(|found| found.partitions.is_empty()) {
            notes.push("wrote a tombstone, which does not erase the key in its other encoding".to_owned());
        } else {
            notes.push(format!("note: {}", Removal::of(&self.limits)));
        }
        notes
    }

    /// Why the key is not erased, although the tombstones are written.
    pub fn shortfall(&self) -> Option<String> {
        let found = self.found.as_ref().filter(|found| !found.partitions.is_empty())?;

        // Text and numbers can be different keys of one topic, but a schema's next version is not meant as one.
        let (twin, _) = found.twins.iter().find(|(twin, _)| matches!(twin, Twin::SchemaId(_)))?;

        Some(format!(
            "topic {} also has this key with another schema id, and keeps that value; to erase it too, {}",
            self.topic,
            twin.advice()
        ))
    }
}

/// No record of the topic has the key.
#[derive(Debug)]
pub struct Miss {
    topic: String,
    respelled: Option<Vec<u8>>,
}

impl Miss {
    /// Whether the topic has a key that only looks like another.
    pub fn is_near(&self) -> bool {
        self.respelled.is_some()
    }
}

impl fmt::Display for Miss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "no record of topic {} has this key, so no tombstone was written",
            self.topic
        )?;

        if let Some(key) = &self.respelled {
            let option = Command::default()
                .option("key", String::from_utf8_lossy(key))
                .to_string();
            write!(
                f,
                "; the topic spells a key with other whitespace: {}",
                option.trim_start()
            )?;
        }
        Ok(())
    }
}

/// When the values before a tombstone leave the brokers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Removal {
    Unknown,
    /// The topic is not compacted.
    ByRetention {
        retention_ms: Option<i64>,
    },
    ByCompaction {
        /// After this time, a write closes the tombstone's segment.
        roll_ms: i64,
        min_lag_ms: i64,
        /// Whether `max.compaction.lag.ms` overrides `min.cleanable.dirty.ratio`.
        has_deadline: bool,
    },
}

impl Removal {
    fn of(limits: &Limits) -> Self {
        if limits.is_assumed {
            return Self::Unknown;
        }
        if !limits.is_compacted {
            return Self::ByRetention {
                retention_ms: limits.retention_ms,
            };
        }

        Self::ByCompaction {
            roll_ms: limits.segment_ms.min(limits.max_compaction_lag_ms.unwrap_or(i64::MAX)),
            min_lag_ms: limits.min_compaction_lag_ms,
            has_deadline: limits.max_compaction_lag_ms.is_some(),
        }
    }
}

impl fmt::Display for Removal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const NOT_COMPACTED: &str = "the topic is not compacted, so the tombstone removes no old values";

        match *self {
            Self::Unknown => f.write_str(
                "without DescribeConfigs, kt cannot tell whether the topic is compacted; only then are the old values \
                 removed",
            ),
            Self::ByRetention { retention_ms: None } => write!(f, "{NOT_COMPACTED}, and they have no time limit"),
            Self::ByRetention { retention_ms: Some(ms) } => {
                write!(
                    f,
                    "{NOT_COMPACTED}; they stay for at least retention.ms ({})",
                    short_duration(ms)
                )
            }
            Self::ByCompaction {
                roll_ms,
                min_lag_ms,
                has_deadline,
            } => {
                write!(
                    f,
                    "compaction can remove the old values once the tombstone's segment is closed: when that is full, or \
                     at the first write after {}",
                    short_duration(roll_ms)
                )?;

                if min_lag_ms > 0 {
                    write!(
                        f,
                        ". It waits for min.compaction.lag.ms ({})",
                        short_duration(min_lag_ms)
                    )?;
                }
                if !has_deadline {
                    f.write_str(". Without max.compaction.lag.ms, it has no deadline")?;
                }
                Ok(())
            }
        }
    }
}
