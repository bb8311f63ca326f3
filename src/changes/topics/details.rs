//! The figures that a list or a description of topics has besides their metadata: records, sizes, retention and groups.
//!
//! Each needs requests and permissions of its own. A figure that cannot be read in time is null, and is no error.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use kt_client::admin::{Admin, ConfigEntry, IsolationLevel, OffsetSpec, ResourceType};
use kt_common::survey::{self, Survey};
use kt_common::time::short_duration;
use kt_common::words::size;
use kt_formats::{TopicPartition, boxed};
use serde_json::{Value, json};

use super::description::partition_sizes;
use crate::configs::{TOPICS_AT_ONCE, configs, setting};

/// How long each request may take.
const TIMEOUT: Duration = Duration::from_secs(5);

/// A row for each of these topics.
#[boxed]
pub async fn listing(admin: &Admin, names: &[String]) -> Vec<Value> {
    if names.is_empty() {
        return Vec::new();
    }
    let admin = &admin.with_timeout(admin.timeout().min(TIMEOUT));

    let read_contents = async {
        let survey = survey::offsets_of_topics(admin, &names.iter().cloned().collect()).await;
        Contents::read(admin, survey.unwrap_or_default()).await
    };
    let (contents, sizes, cleanups) = tokio::join!(read_contents, partition_sizes(admin), cleanups(admin, names));

    let mut rows = Vec::new();
    for (name, cleanup) in names.iter().zip(cleanups) {
        let topic = contents.survey.topic(name);
        let partitions = topic.map(|topic| &topic.partitions);

        rows.push(json!({
            "topic": name,
            "partition_count": partitions.map(Vec::len),
            "replication_factor": partitions.and_then(|all| all.first()).map(|first| first.replicas),
            "records": contents.records(name),
            "size_bytes": topic.and_then(|topic| total_size(topic, &sizes)),
            "last_write_ms": contents.last_writes.get(name),
            "retention": cleanup.in_words(),
            "cleanup_policy": cleanup.policy,
            "retention_ms": cleanup.retention_ms,
            "retention_bytes": cleanup.retention_bytes,
        }));
    }
    rows
}

fn total_size(topic: &survey::Topic, sizes: &HashMap<TopicPartition, i64>) -> Option<i64> {
    topic.topic_partitions().map(|partition| sizes.get(&partition)).sum()
}

/// Adds the offsets, the records and the groups to rows of [`crate::rows::partition`].
#[boxed]
pub async fn add_to_partitions(admin: &Admin, rows: &mut [Value]) {
    if rows.is_empty() {
        return;
    }
    let admin = &admin.with_timeout(admin.timeout().min(TIMEOUT));
    let names = rows.iter().map(|row| topic_of(row).to_owned()).collect();

    let survey = survey::of_topics(admin, names).await;
    // The rows say themselves whether groups may be missing, so that does not fail the command.
    admin.observer().take_gaps();

    let has_all_groups = survey.as_ref().is_ok_and(Survey::knows_all_groups);
    let contents = Contents::read(admin, survey.unwrap_or_default()).await;
    let groups = groups_by_topic(&contents.survey);

    for of_topic in rows.chunk_by_mut(|a, b| a["topic"] == b["topic"]) {
        let name = topic_of(&of_topic[0]).to_owned();
        let records = contents.records(&name);
        let readers = groups.get(name.as_str()).cloned().unwrap_or_default();

        for row in of_topic {
            let offsets = contents.partition(&name, &row["partition"]);

            row["start_offset"] = json!(offsets.and_then(|offsets| offsets.start));
            row["end_offset"] = json!(offsets.and_then(|offsets| offsets.end));
            row["topic_records"] = json!(records);
            row["topic_last_write_ms"] = json!(contents.last_writes.get(&name));
            row["groups"] = json!(readers);
            row["has_all_groups"] = json!(has_all_groups);
        }
    }
}

fn topic_of(row: &Value) -> &str {
    row["topic"].as_str().unwrap_or_default()
}

fn groups_by_topic(survey: &Survey) -> HashMap<&str, BTreeSet<&str>> {
    let mut groups = HashMap::<_, BTreeSet<_>>::new();

    for group in &survey.groups {
        for row in &group.partitions {
            groups
                .entry(&*row.partition.topic)
                .or_default()
                .insert(group.name.as_str());
        }
    }
    groups
}

/// What topics hold.
struct Contents {
    survey: Survey,
    /// The largest timestamp in each topic that has records. A topic is missing if any of its partitions may have a
    /// larger one.
    last_writes: HashMap<String, i64>,
}

impl Contents {
    /// `survey` has the offsets. Brokers before Kafka 3.0 cannot look up the largest timestamp (KIP-734).
    async fn read(admin: &Admin, survey: Survey) -> Self {
        let mut lookups = Vec::new();
        for topic in survey.topics.iter().filter(|topic| count_records(topic).is_some()) {
            for (partition, offsets) in topic.topic_partitions().zip(&topic.partitions) {
                if offsets.start < offsets.end {
                    lookups.push((partition, OffsetSpec::MaxTimestamp));
                }
            }
        }

        let mut last_writes = HashMap::new();
        let mut unknown = BTreeSet::new();
        for (partition, found) in admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await {
            let topic = partition.topic.to_string();

            match found {
                Ok(found) => {
                    let largest = last_writes.entry(topic).or_insert(found.timestamp);
                    *largest = found.timestamp.max(*largest);
                }
                Err(e) => {
                    admin.tolerates(&e);
                    unknown.insert(topic);
                }
            }
        }

        // Records without a timestamp have -1.
        last_writes.retain(|topic, time_ms| *time_ms >= 0 && !unknown.contains(topic));
        Self { survey, last_writes }
    }

    fn records(&self, topic: &str) -> Option<i64> {
        count_records(self.survey.topic(topic)?)
    }

    fn partition(&self, topic: &str, number: &Value) -> Option<&survey::Partition> {
        let index = usize::try_from(number.as_u64()?).ok()?;

        self.survey.topic(topic)?.partitions.get(index)
    }
}

/// Counts by offsets. `None` if those of any partition are unknown.
fn count_records(topic: &survey::Topic) -> Option<i64> {
    let partitions = topic.partitions.iter();

    partitions
        .map(|offsets| Some((offsets.end? - offsets.start?).max(0)))
        .sum()
}

/// The configs by which brokers remove a topic's records. Each is `None` if it cannot be read.
struct Cleanup {
    policy: Option<String>,
    retention_ms: Option<i64>,
    retention_bytes: Option<i64>,
}

/// In the order of `names`.
async fn cleanups(admin: &Admin, names: &[String]) -> Vec<Cleanup> {
    let mut cleanups = Vec::new();

    for names in names.chunks(TOPICS_AT_ONCE) {
        for entries in configs(admin, ResourceType::Topic, names).await {
            cleanups.push(Cleanup::of(&entries.unwrap_or_default()));
        }
    }
    cleanups
}

impl Cleanup {
    fn of(entries: &[ConfigEntry]) -> Self {
        Self {
            policy: setting(entries, "cleanup.policy").map(str::to_owned),
            retention_ms: setting(entries, "retention.ms").and_then(|text| text.parse().ok()),
            retention_bytes: setting(entries, "retention.bytes").and_then(|text| text.parse().ok()),
        }
    }

    /// `7d`, `compact`, or `1h, 1.0 GiB per partition`
    fn in_words(&self) -> Option<String> {
        let policy = self.policy.as_ref()?;
        let is_limit = |limit: &i64| (0..i64::MAX).contains(limit);

        let mut parts = Vec::new();
        if policy.contains("compact") {
            parts.push("compact".to_owned());
        }
        if policy.contains("delete") {
            let bytes = self.retention_bytes.filter(is_limit);

            parts.extend(self.retention_ms.filter(is_limit).map(short_duration));
            parts.extend(bytes.map(|bytes| format!("{} per partition", size(bytes))));
        }

        if parts.is_empty() {
            return Some("forever".to_owned());
        }
        Some(parts.join(", "))
    }
}
