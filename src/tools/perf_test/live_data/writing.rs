//! What the records of a test would do to those that a topic has.

use std::collections::BTreeMap;
use std::time::Duration;

use kt_formats::TopicPartition;
use kt_ops::harm::{Harm, HarmId};
use kt_ops::lag::Group;
use kt_ops::write_target::{Extents, Limits};
use kt_perf::payloads::Payload;

use super::sample::Sample;
use super::topic::Topic;
use super::{Checks, groups};

/// What a test without a rate is assumed to reach.
const BYTES_PER_SECOND: f64 = 1e9;
/// What a record takes in a batch besides its value, and the size of a value that is a number.
const RECORD_OVERHEAD: f64 = 10.0;
const NUMBER_BYTES: f64 = 7.0;
/// A segment is closed when the next batch does not fit, so it may lack that much.
const BATCH_BYTES: u64 = 1 << 20;
/// A load below this share of `retention.bytes` only anticipates a deletion that is due anyway.
const NEGLIGIBLE_SHARE: f64 = 0.01;

/// The values that a test sends.
#[derive(Clone, Copy, Debug)]
pub(in crate::perf_test) struct Values<'a>(pub &'a Payload);

impl Values<'_> {
    /// Whether an earlier run of the same test can have written this value.
    pub(super) fn include(self, value: &[u8]) -> bool {
        match self.0 {
            Payload::Random(size) => value.len() == *size && value.iter().all(u8::is_ascii_uppercase),
            Payload::Chosen(all) => all.iter().any(|payload| payload == value),
            Payload::Monotonic => !value.is_empty() && value.iter().all(u8::is_ascii_digit),
        }
    }
}

/// What a test writes.
#[derive(Debug)]
pub(in crate::perf_test) struct Load<'a> {
    pub values: Values<'a>,
    /// The keys are the numbers below this.
    pub key_count: Option<u64>,
    /// The limits of one run after its warm-up. The rate is in records per second.
    pub records: Option<u64>,
    pub duration: Option<Duration>,
    pub rate: Option<f64>,
    pub warmup: Duration,
    pub runs: u16,
}

impl Load<'_> {
    fn bytes(&self) -> f64 {
        let record_bytes = self.values.0.mean_bytes().unwrap_or(NUMBER_BYTES) + RECORD_OVERHEAD;
        let bytes_per_second = self.rate.map_or(BYTES_PER_SECOND, |rate| rate * record_bytes);

        let by_records = self.records.map(|records| records as f64 * record_bytes);
        let by_time = self.duration.map(|time| time.as_secs_f64() * bytes_per_second);
        let of_run = by_records.into_iter().chain(by_time).fold(f64::INFINITY, f64::min);
        let of_warmup = self.warmup.as_secs_f64() * bytes_per_second;
        (of_warmup + of_run) * f64::from(self.runs)
    }
}

pub(super) fn refusal(effect: String) -> Harm {
    Harm::new(HarmId::TEST_ON_LIVE_DATA, effect, "run the test on a topic of its own")
}

pub(super) async fn harm(checks: &Checks, topic: &Topic, load: &Load<'_>) -> Option<Harm> {
    let admin = &checks.admin;
    let name = topic.name();

    let (extents, limits) = tokio::join!(topic.extents(admin), topic.limits(admin));
    if extents.is_empty() {
        return None;
    }

    let read_sample = async {
        if topic.is_readable() {
            Sample::read(&checks.props, &extents, Some(load.values)).await
        } else {
            Sample::default()
        }
    };
    let (sample, first_kept) = tokio::join!(read_sample, first_kept(checks, topic, &extents, &limits, load));

    if sample.has_value_schema || (sample.has_key_schema && load.key_count.is_some()) {
        return Some(refusal(format!(
            "the records of topic {name} have schema ids, and its consumers would stop at the test's records"
        )));
    }

    let replaces = limits.is_compacted && load.key_count.is_some() && sample.has_foreign_records;
    let evicts = !first_kept.is_empty();
    if !replaces && !evicts {
        return None;
    }

    let found = groups::find(admin, &[name.to_owned()], None).await;
    let groups = found.map(|found| found.groups).unwrap_or_default();
    let reader = groups
        .iter()
        .find(|group| sample.has_foreign_records || would_miss_records(group, &first_kept));

    // Values that the user supplies can differ in each run, so only a group shows that the others are an application's.
    let is_foreign = sample.has_foreign_records && matches!(load.values.0, Payload::Random(_));
    let has_same_key = sample
        .lowest_key
        .zip(load.key_count)
        .is_some_and(|(key, count)| key < count);

    let records = match reader {
        Some(group) => format!("records of group {}", group.name),
        None if is_foreign && (evicts || has_same_key) => "records that no test has written".to_owned(),
        None => return None,
    };
    Some(refusal(if evicts {
        format!("the test would fill topic {name} beyond its retention.bytes, which deletes {records}")
    } else {
        format!("topic {name} is compacted, so the test's keys can replace {records}")
    }))
}

fn would_miss_records(group: &Group, first_kept: &BTreeMap<TopicPartition, i64>) -> bool {
    group
        .partitions
        .iter()
        .any(|row| first_kept.get(&row.partition).is_some_and(|kept| row.offset < *kept))
}

/// Estimates the first offset that survives the test, for each partition in which `retention.bytes` would delete records.
async fn first_kept(
    checks: &Checks,
    topic: &Topic,
    extents: &Extents,
    limits: &Limits,
    load: &Load<'_>,
) -> BTreeMap<TopicPartition, i64> {
    let mut first_kept = BTreeMap::new();

    let partitions = load.key_count.unwrap_or(u64::MAX).min(topic.partitions() as u64);
    let added = load.bytes() / partitions as f64;
    let Some(retention) = limits.retention_bytes.map(|bytes| bytes as f64) else {
        return first_kept;
    };
    if added < retention * NEGLIGIBLE_SHARE {
        return first_kept;
    }

    // Kafka deletes whole segments, and only if the later ones alone exceed the retention.
    let segment = (limits.segment_bytes - BATCH_BYTES.min(limits.segment_bytes / 2)) as f64;
    let sizes = topic.sizes(&checks.admin).await;

    for (partition, offsets) in extents {
        let size = sizes.get(partition).map_or(0.0, |size| *size as f64);
        let excess = size + added - retention;

        if excess > segment {
            let share = (excess / size).min(1.0);
            let evicted = (share * (offsets.end - offsets.start) as f64).ceil() as i64;
            first_kept.insert(partition.clone(), offsets.start + evicted);
        }
    }
    first_kept
}
