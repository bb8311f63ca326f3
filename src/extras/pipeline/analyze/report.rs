//! The result of an analysis. Its fields are those of `kt analyze -o json`, which docs/output.md explains.

use kt_common::words::{count, size};
use serde::Serialize;

#[derive(Clone, Debug, Default, Serialize)]
pub struct Analysis {
    pub topic: String,
    pub records: u64,
    pub bytes: u64,
    pub stored_bytes: u64,
    pub first_timestamp: Option<i64>,
    pub last_timestamp: Option<i64>,
    pub partitions: Vec<PartitionShare>,
    pub skew: Option<f64>,
    pub key_bytes: Option<Percentiles>,
    pub value_bytes: Option<Percentiles>,
    pub batch_bytes: Option<Percentiles>,
    pub batch_records: Option<Percentiles>,
    pub distinct_keys: u64,
    pub hottest_keys: Vec<HotKey>,
    pub records_without_key: u64,
    pub tombstones: u64,
    pub misplaced_records: u64,
    pub compaction_saves_bytes: u64,
    pub codecs: Vec<Codec>,
    pub schemas: Vec<SchemaUse>,
    pub undecodable_records: Option<u64>,
    pub undecodable_examples: Vec<Flaw>,
    pub estimated: Vec<&'static str>,
    pub gaps: Vec<String>,
    pub notes: Vec<String>,
    pub advice: Vec<String>,
}

#[derive(Clone, Debug, Default, Serialize)]
pub struct PartitionShare {
    pub partition: i32,
    pub records: u64,
    pub bytes: u64,
    pub is_complete: bool,
}

#[derive(Clone, Copy, Debug, Serialize)]
pub struct Percentiles {
    pub min: u64,
    pub p50: u64,
    pub p90: u64,
    pub p99: u64,
    pub max: u64,
}

#[derive(Clone, Debug, Serialize)]
pub struct HotKey {
    pub key: String,
    pub records: u64,
}

#[derive(Clone, Debug, Serialize)]
pub struct Codec {
    pub codec: &'static str,
    /// That have it now.
    pub batches: u64,
    /// If all had it.
    pub stored_bytes: u64,
}

#[derive(Clone, Debug, Serialize)]
pub struct SchemaUse {
    pub part: &'static str,
    /// A number, or the digits of a GUID.
    pub id: String,
    /// In the topic's subject.
    pub version: Option<i64>,
    pub records: u64,
}

#[derive(Clone, Debug, Serialize)]
pub struct Flaw {
    pub partition: i32,
    pub offset: i64,
    pub reason: String,
}

pub fn percent(part: u64, all: u64) -> String {
    match 100.0 * part as f64 / all.max(1) as f64 {
        share if part > 0 && share < 1.0 => "under 1 %".to_owned(),
        share => format!("{:.0} %", if part < all { share.min(99.0) } else { share }),
    }
}

pub fn bytes(amount: u64) -> String {
    size(amount as i64)
}

impl Analysis {
    pub(super) fn sum_up(&mut self) {
        self.records = self.partitions.iter().map(|share| share.records).sum();
        self.bytes = self.partitions.iter().map(|share| share.bytes).sum();
        let largest = self.partitions.iter().map(|share| share.bytes).max().unwrap_or(0) as f64;
        let is_known = self.bytes > 0 && self.partitions.iter().all(|share| share.is_complete);
        self.skew =
            is_known.then(|| (100.0 * largest * self.partitions.len() as f64 / self.bytes as f64).round() / 100.0);
    }

    /// Asks a registry which versions the schemas are. That blocks.
    #[cfg(feature = "schemas")]
    pub fn name_versions(&mut self, registry: &kt_schemas::client::Client) {
        for used in self
            .schemas
            .iter_mut()
            .take(50)
            .filter(|_| self.undecodable_records.is_some())
        {
            let subject = format!("{}-{}", self.topic, used.part);
            used.version = kt_records::subjects::version_of(registry, &subject, &used.id).map(|found| found.version);
        }
    }

    fn about(&self, field: &str) -> &'static str {
        if self.estimated.contains(&field) { "about " } else { "" }
    }

    /// The rows of a table of percentiles.
    pub fn sizes(&self) -> Vec<(&'static str, [String; 5])> {
        let row = |name, all: Option<Percentiles>, show: fn(u64) -> String| {
            all.map(|all| (name, [all.min, all.p50, all.p90, all.p99, all.max].map(show)))
        };
        let rows = [
            row("key", self.key_bytes, bytes),
            row("value", self.value_bytes, bytes),
            row("batch", self.batch_bytes, bytes),
            row("records in a batch", self.batch_records, |n| n.to_string()),
        ];
        rows.into_iter().flatten().collect()
    }

    /// All but the partitions and the sizes, for people: headings with their lines.
    pub fn facts(&self) -> Vec<(&'static str, Vec<String>)> {
        let records = |n: u64| match n {
            0 => "none".to_owned(),
            _ => format!("{} ({})", count(n as usize, "record"), percent(n, self.records)),
        };
        let least = if self.estimated.contains(&"hottest_keys") {
            "at least "
        } else {
            ""
        };
        let codec = |own: &Codec| {
            let used = if own.batches > 0 {
                format!(
                    "; {} of the batches have it",
                    percent(own.batches, self.codecs.iter().map(|any| any.batches).sum())
                )
            } else {
                String::new()
            };
            format!(
                "{}: about {}, {} of today's{used}",
                own.codec,
                bytes(own.stored_bytes),
                percent(own.stored_bytes, self.stored_bytes)
            )
        };
        let schema = |used: &SchemaUse| {
            format!(
                "{}, id {}{}: {}",
                used.part,
                used.id,
                used.version.map(|n| format!(", version {n}")).unwrap_or_default(),
                records(used.records)
            )
        };
        let mut undecodable = vec![self.undecodable_records.map_or("not known".to_owned(), records)];
        undecodable.extend(
            self.undecodable_examples
                .iter()
                .map(|flaw| format!("partition {}, offset {}: {}", flaw.partition, flaw.offset, flaw.reason)),
        );
        let mut all = vec![
            (
                "Distinct keys",
                vec![format!("{}{}", self.about("distinct_keys"), self.distinct_keys)],
            ),
            (
                "Hottest keys",
                self.hottest_keys
                    .iter()
                    .take(5)
                    .map(|hot| format!("{}: {least}{}", hot.key, records(hot.records)))
                    .collect(),
            ),
            ("Without a key", vec![records(self.records_without_key)]),
            ("Tombstones", vec![records(self.tombstones)]),
            ("Not in Java's partition", vec![records(self.misplaced_records)]),
            (
                "Compaction would save",
                vec![format!(
                    "{}{} ({})",
                    self.about("compaction_saves_bytes"),
                    bytes(self.compaction_saves_bytes),
                    percent(self.compaction_saves_bytes, self.bytes)
                )],
            ),
            ("Stored with each codec", self.codecs.iter().map(codec).collect()),
            ("Schemas", self.schemas.iter().take(20).map(schema).collect()),
            ("Do not decode", undecodable),
        ];
        all.retain(|(_, lines)| !lines.is_empty() && self.records > 0);
        all
    }
}
