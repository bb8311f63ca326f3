//! Keeps the target's retention from deleting records right after they were copied.
//!
//! A topic that the copy creates gets an unlimited retention if its records need that. Any other topic is refused.
//!
//! Kafka deletes whole segments, the oldest first, when their newest record has expired. So a healthy topic always has
//! some expired records, which are safe as long as a newer record shares their segment or comes before them.

use std::collections::{BTreeMap, BTreeSet};

use kt_changes::plan::losses::IMMINENT_MS;
use kt_common::harm::{Harm, HarmId};
use kt_common::time::short_duration;

use crate::cluster::Prepared;
use crate::cluster::configs::{RETENTION_BYTES, RETENTION_MS, UNLIMITED, retention_limit};
use crate::cluster::prepare::Lifted;
use crate::error::Result;
use crate::inventory::Topic;
use crate::options::Start;
use crate::planning::read_plan::ReadPlan;
use crate::transfer::sink::SourcePartition;
use crate::transfer::source::Source;

/// Returns the losses that are asked for.
pub(super) async fn check(read_plan: &ReadPlan, target: &mut Prepared, notify: &dyn Fn(&str)) -> Result<Vec<String>> {
    let options = &read_plan.options;

    let mut at_risk = Vec::new();
    if options.checks(HarmId::EXPIRED_RECORDS) {
        let topics = topics_with_expired_records(read_plan, target).await?;
        at_risk.extend(topics.into_iter().map(|topic| (topic, RETENTION_MS)));
    }
    if options.checks(HarmId::OVER_RETENTION) {
        let topics = topics_over_size_limit(read_plan, target).await?;
        at_risk.extend(topics.into_iter().map(|topic| (topic, RETENTION_BYTES)));
    }

    let mut lifted = Lifted::new();
    for (topic, key) in at_risk {
        if may_lift(read_plan, target, topic, key) {
            lifted.entry(topic).or_default().push(key);
        } else {
            options.permit(harm(&options.names[topic], key))?;
        }
    }

    if !lifted.is_empty() {
        target.lift_retention(read_plan, &lifted).await?;
    }
    for (topic, keys) in &lifted {
        for key in keys {
            let name = &options.names[*topic];
            notify(&format!(
                "topic {name} gets {key}={UNLIMITED}, so that it keeps these records; limit that again when you no \
                 longer need them"
            ));
        }
    }
    Ok(short_retentions(read_plan, target))
}

fn harm(topic: &str, key: &str) -> Harm {
    let (id, relation) = match key {
        RETENTION_MS => (HarmId::EXPIRED_RECORDS, "are older than"),
        _ => (HarmId::OVER_RETENTION, "exceed"),
    };

    Harm::new(
        id,
        format!(
            "records {relation} the {key} of topic {topic} in the target, so Kafka would delete them at its next check"
        ),
        format!("add '--config {key}={UNLIMITED}' to keep them"),
    )
}

/// The limit that the target has after the copy, if it deletes records by this config.
fn target_limit(target: &Prepared, topic: usize, key: &str) -> Option<i64> {
    match key {
        RETENTION_MS => target.cleanups[topic].retention_ms,
        _ => target.cleanups[topic].retention_bytes,
    }
}

/// Whether the target is known to keep at least what the source keeps.
fn keeps_as_much(read_plan: &ReadPlan, target: &Prepared, topic: usize, key: &str) -> bool {
    let in_source = read_plan.facts[topic].cleanup_configs.get(key);
    let in_target = target_limit(target, topic, key).map_or(u64::MAX, i64::unsigned_abs);

    in_source.is_some_and(|limit| in_target >= retention_limit(limit))
}

/// Whether nobody has chosen the limit for the target: the topic is new, or has the source's limit from an earlier run
/// of this restore.
fn may_lift(read_plan: &ReadPlan, target: &Prepared, topic: usize, key: &str) -> bool {
    let is_restored = read_plan.source.admin().is_none()
        && target.history.is_resumed(topic)
        && target.may_alter(topic)
        && keeps_as_much(read_plan, target, topic, key);

    !read_plan.options.configs.contains_key(key) && (!target.history.exists(topic) || is_restored)
}

/// Such a retention is often meant as seconds.
fn short_retentions(read_plan: &ReadPlan, target: &Prepared) -> Vec<String> {
    let mut losses = Vec::new();

    for (topic, name) in read_plan.options.names.iter().enumerate() {
        if let Some(retention_ms) = target.cleanups[topic].retention_ms
            && retention_ms < IMMINENT_MS
            && !target.history.is_resumed(topic)
            && !keeps_as_much(read_plan, target, topic, RETENTION_MS)
        {
            let retention = short_duration(retention_ms);
            losses.push(format!(
                "topic {name} of the target deletes records after only {retention}"
            ));
        }
    }
    losses
}

/// The first segment that the copied records make in a partition.
struct FirstSegment {
    first_ms: i64,
    has_unexpired_record: bool,
    is_closed: bool,
}

async fn topics_with_expired_records(read_plan: &ReadPlan, target: &Prepared) -> Result<BTreeSet<usize>> {
    let mut samples = read_plan.samples();
    samples.retain(|sample| target.cleanups[sample.partition.topic].retention_ms.is_some());

    let mut segments = BTreeMap::new();
    read_plan
        .visit(&samples, |partition, record| {
            // Copied records keep their timestamps, also in a topic that assigns them otherwise.
            let mut limits = target.cleanups[partition.topic];
            limits.has_append_time = false;

            let segment = segments.entry(partition).or_insert(FirstSegment {
                first_ms: record.timestamp,
                has_unexpired_record: false,
                is_closed: false,
            });
            segment.is_closed |= record.timestamp.saturating_sub(segment.first_ms) > limits.segment_ms;
            if !segment.is_closed && !limits.has_expired(record.timestamp, read_plan.began_ms) {
                segment.has_unexpired_record = true;
            }
        })
        .await?;

    segments.retain(|_, segment| !segment.has_unexpired_record);
    let mut at_risk: BTreeSet<_> = segments.into_keys().collect();

    let (cluster, target_topics) = target.history.target();
    let protected = with_unexpired_record(cluster, target_topics, &at_risk, read_plan, target).await?;
    at_risk.retain(|partition| !protected.contains(partition));

    // A live source is about to delete its oldest records, too. That is no loss unless the copy would be empty.
    if read_plan.source.admin().is_some() {
        let mut alike = at_risk.clone();
        alike.retain(|partition| keeps_as_much(read_plan, target, partition.topic, RETENTION_MS));

        let rolling = with_unexpired_record(&read_plan.source, &read_plan.topics, &alike, read_plan, target).await?;
        at_risk.retain(|partition| !rolling.contains(partition));
    }
    Ok(at_risk.into_iter().map(|partition| partition.topic).collect())
}

/// Returns those `partitions` in which `cluster` has a record that the target's retention keeps.
async fn with_unexpired_record(
    cluster: &Source,
    topics: &[Topic],
    partitions: &BTreeSet<SourcePartition>,
    read_plan: &ReadPlan,
    target: &Prepared,
) -> Result<BTreeSet<SourcePartition>> {
    let mut by_retention = BTreeMap::<i64, BTreeSet<usize>>::new();
    for partition in partitions {
        let retention_ms = target.cleanups[partition.topic].retention_ms.unwrap_or(0);
        by_retention.entry(retention_ms).or_default().insert(partition.topic);
    }

    let mut found = BTreeSet::new();
    for (retention_ms, indexes) in by_retention {
        let selected: Vec<_> = indexes.into_iter().map(|index| topics[index].clone()).collect();
        let oldest_kept = Start::Time(read_plan.began_ms - retention_ms);
        let starts = cluster.starts(&selected, oldest_kept, &Default::default()).await?;

        for partition in partitions {
            let start = starts.get(&partition.named(topics));
            if start.is_some_and(|start| *start < partition.offsets(topics).end) {
                found.insert(*partition);
            }
        }
    }
    Ok(found)
}

/// Returns the topics with a partition that would exceed the target's `retention.bytes` by a segment. The size of each
/// partition is estimated from its first batches.
async fn topics_over_size_limit(read_plan: &ReadPlan, target: &Prepared) -> Result<BTreeSet<usize>> {
    let offsets_to_copy: BTreeMap<_, _> = read_plan
        .to_read
        .ranges
        .iter()
        .map(|range| (range.partition, range.offsets.end - range.offsets.start))
        .collect();

    // What a live source holds under the same limit also fits into the target.
    let is_live = read_plan.source.admin().is_some();
    let may_overflow = |topic: usize| {
        let fits = is_live && keeps_as_much(read_plan, target, topic, RETENTION_BYTES);
        target.cleanups[topic].retention_bytes.is_some() && !fits
    };

    let mut samples = read_plan.samples();
    samples.retain(|sample| may_overflow(sample.partition.topic));
    let mut scan = read_plan.source.scan(&samples, &read_plan.topics)?;
    let mut topics = BTreeSet::new();

    while let Some(sample) = scan.next_load().await? {
        let partition = scan.source_partition(&sample.partition);
        let sample_bytes: usize = sample.parsed().map(|batch| batch.bytes().len()).sum();
        let sample_offsets: i64 = sample
            .parsed()
            .map(|batch| i64::from(batch.header.last_offset_delta) + 1)
            .sum();
        let estimated_size = (sample_bytes as i64).saturating_mul(offsets_to_copy[&partition]) / sample_offsets.max(1);

        // A segment is closed when the next batch does not fit, so it may lack that much.
        let limits = target.cleanups[partition.topic];
        let batch_bytes = limits.max_message_bytes.unwrap_or(0) as u64;
        let segment_bytes = limits.segment_bytes - batch_bytes.min(limits.segment_bytes / 2);

        let limit = limits.retention_bytes.unwrap_or(i64::MAX).unsigned_abs();
        if estimated_size.unsigned_abs() > limit.saturating_add(segment_bytes) {
            topics.insert(partition.topic);
        }
    }
    Ok(topics)
}
