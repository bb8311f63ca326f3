//! Finds what a copy would destroy, duplicate or expose, before anything is written.
//!
//! This file has the checks of retention, compaction and encryption. Two more checks compare records, and apply where
//! the target has records that no known copy has written:
//!
//! - [`repeats`] notices that the target already has the source's records, although no ledger says so.
//! - [`newer_keys`] finds records that would replace newer values in a compacted target.
//!
//! The planner calls [`of_cluster`] or [`of_backup`], depending on the target. Each copy records what it has written in
//! a local file, its ledger. A copy is *known* if this machine has that file, and records that no known copy has
//! written are *foreign*. Topics are referred to by their index in the read plan.

mod newer_keys;
mod repeats;

use std::collections::{BTreeMap, BTreeSet, HashMap};

use kt_client::admin::{IsolationLevel, OffsetSpec};
use kt_formats::TopicPartition;
use kt_ops::plan::losses::{IMMINENT_MS, Loss};
use kt_ops::time::short_duration;
use kt_ops::words::count;

use crate::accounting::ranges::Ranges;
use crate::backup::Pruned;
use crate::compare::digests::Log;
use crate::error::Result;
use crate::options::{NewerKeys, Start};
use crate::planning::read_plan::{OffsetsToRead, ReadPlan};
use crate::transfer::shape::Shaper;
use crate::transfer::sink::{OffsetRange, SourcePartition};
use crate::transfer::source::Kind;
use crate::{backup, cluster};

/// A harmful consequence of a copy, which the user should see before it runs.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Hazard {
    #[error("in the target, {0}")]
    NewConfigs(Loss),
    #[error(
        "records are older than the retention.ms of topic {0} in the target, which will delete them soon; to keep \
         them, add --config retention.ms=-1"
    )]
    TooOld(String),
    #[error(
        "the records probably exceed the retention.bytes of topic {0} in the target, which will delete the oldest soon; \
         to keep them, add --config retention.bytes=-1"
    )]
    TooLarge(String),
    #[error("topic {0} is compacted only in the target, which will keep just the last record of each key")]
    Compacted(String),
    #[error(
        "older records would replace the newer values or tombstones of {} in the compacted topic {topic} of the target",
        count(*.keys, "key")
    )]
    NewerKeys { topic: String, keys: usize },
    #[error(
        "older records may replace newer ones in the compacted topic {0} of the target; checking that needs Read on it"
    )]
    UnknownKeys(String),
    #[error(
        "if topic {0} of the target is compacted, older records may replace newer ones; checking that needs \
         DescribeConfigs"
    )]
    UnknownPolicy(String),
    #[error("older records may replace newer ones that wait behind an open transaction in the compacted partition {0}")]
    OpenTransaction(TopicPartition),
    #[error("topic {topic} of the target deletes records after only {}", short_duration(*.retention_ms))]
    ShortRetention { topic: String, retention_ms: i64 },
    #[error(
        "topic {0} of the target already has records of this copy, but there is no ledger of that here, so they \
         would be there twice"
    )]
    Repeats(String),
    #[error(
        "--keep deletes {} in {} of topic {topic} from the backup",
        count(*.records as usize, "record"), count(*.files, "file")
    )]
    Pruned { topic: String, files: usize, records: i64 },
    #[error(
        "--keep deletes up to {} of topic {topic} as soon as they are in the backup, because of their age",
        count(*.records as usize, "record")
    )]
    PrunedAtOnce { topic: String, records: i64 },
    #[error("the source is encrypted, but the new files will be plaintext; to encrypt them, add --encrypt-to")]
    Plaintext,
}

impl Hazard {
    fn of_pruning(pruned: &[Pruned]) -> impl Iterator<Item = Self> {
        pruned
            .chunk_by(|a, b| a.partition.topic == b.partition.topic)
            .map(|partitions| Self::Pruned {
                topic: partitions[0].partition.topic.to_string(),
                files: partitions.iter().map(|pruned| pruned.files.len()).sum(),
                records: partitions.iter().map(|pruned| pruned.records).sum(),
            })
    }
}

/// A partition with records to copy, whose target has foreign records.
struct Overlap<'a> {
    partition: SourcePartition,
    /// The records to copy.
    source: Log<'a>,
    /// The target's records from the first foreign one to the last.
    target: Log<'a>,
    /// The offsets of the foreign records in the target.
    foreign: Ranges,
}

/// Finds the hazards of writing to a backup.
pub(crate) async fn of_backup(read_plan: &ReadPlan, target: &backup::Prepared) -> Result<Vec<Hazard>> {
    let mut hazards: Vec<_> = Hazard::of_pruning(&target.expiring(read_plan)).collect();
    if let Some(before_ms) = target.keeps_from_ms() {
        hazards.extend(expired_on_arrival(read_plan, before_ms).await?);
    }

    let is_source_encrypted = matches!(&read_plan.source.0, Kind::Backup(source) if source.is_encrypted());
    if is_source_encrypted && !target.is_encrypted() {
        hazards.push(Hazard::Plaintext);
    }
    Ok(hazards)
}

/// Counts the records that this run copies, and then prunes. Those that share a file with newer ones stay.
async fn expired_on_arrival(read_plan: &ReadPlan, before_ms: i64) -> Result<Vec<Hazard>> {
    // The source still has all that is copied, so nothing of a compacted topic is pruned at once.
    let is_pruned = |topic: usize| read_plan.facts[topic].expires() && read_plan.facts[topic].tombstone_ms().is_none();
    let topics: Vec<_> = (0..read_plan.topics.len())
        .filter(|topic| is_pruned(*topic))
        .map(|topic| read_plan.topics[topic].clone())
        .collect();

    let selection = &read_plan.options.selection;
    let first_kept = read_plan
        .source
        .starts(&topics, Start::Time(before_ms), selection)
        .await?;

    let mut records_by_topic = BTreeMap::<usize, i64>::new();
    for OffsetRange { partition, offsets } in &read_plan.to_read.ranges {
        if let Some(&end) = first_kept.get(&partition.named(&read_plan.topics))
            && offsets.start < end.min(offsets.end)
        {
            *records_by_topic.entry(partition.topic).or_default() += end.min(offsets.end) - offsets.start;
        }
    }

    let hazards = records_by_topic
        .into_iter()
        .map(|(topic, records)| Hazard::PrunedAtOnce {
            topic: read_plan.topics[topic].name.clone(),
            records,
        });
    Ok(hazards.collect())
}

/// Finds the hazards of writing to a cluster. Fails for duplicates and overwritten keys, unless the options allow them.
/// With `--newer-keys keep`, it also removes the outdated records from the read plan.
pub(crate) async fn of_cluster(
    read_plan: &mut ReadPlan,
    target: &mut cluster::Prepared,
    notify: &dyn Fn(&str),
) -> Result<Vec<Hazard>> {
    let mut hazards: Vec<_> = target.losses().await.into_iter().map(Hazard::NewConfigs).collect();
    hazards.extend(cleanup_hazards(read_plan, target).await?);

    let foreign = target.history.foreign_offsets()?;
    let shapers = shapers_with_offsets(read_plan);
    let mut overlaps = find_overlaps(read_plan, &shapers, target, foreign);
    hazards.extend(stop_at_open_transactions(target, &mut overlaps).await?);
    hazards.extend(repeats::check(&read_plan.options, &overlaps).await?);

    // A topic whose configs cannot be described may be compacted. `--newer-keys keep` assumes that it is, and the other
    // modes only warn.
    let keeps_newer_keys = read_plan.options.newer_keys == NewerKeys::Keep;
    if !keeps_newer_keys {
        hazards.extend(unknown_policies(read_plan, target, &overlaps));
    }

    // Only in a compacted topic can an older record replace a newer one.
    overlaps.retain(|overlap| {
        let topic = overlap.partition.topic;
        target.cleanups[topic].is_compacted || (keeps_newer_keys && target.are_configs_hidden[topic])
    });

    let outdated = newer_keys::check(&read_plan.options, &overlaps, &mut hazards, notify).await?;
    for (partition, offsets) in outdated {
        skip_records(&mut read_plan.to_read, partition, &offsets);
    }
    Ok(hazards)
}

/// Returns a hazard for each topic of `overlaps` whose configs in the target cannot be described.
fn unknown_policies(read_plan: &ReadPlan, target: &cluster::Prepared, overlaps: &[Overlap<'_>]) -> Vec<Hazard> {
    let topics: BTreeSet<usize> = overlaps.iter().map(|overlap| overlap.partition.topic).collect();
    topics
        .into_iter()
        .filter(|topic| target.are_configs_hidden[*topic])
        .map(|topic| Hazard::UnknownPolicy(read_plan.options.names[topic].clone()))
        .collect()
}

/// Pairs each range to read with the span of the target's partition that holds its `foreign` records, if it has any.
fn find_overlaps<'a>(
    read_plan: &'a ReadPlan,
    shapers: &'a [Shaper<'a>],
    target: &'a cluster::Prepared,
    mut foreign: HashMap<SourcePartition, Ranges>,
) -> Vec<Overlap<'a>> {
    let (cluster, target_topics) = target.history.target();
    let mut overlaps = Vec::new();

    for range in &read_plan.to_read.ranges {
        if range.offsets.is_empty() {
            continue;
        }

        let partition = range.partition;
        let foreign = foreign.remove(&partition).unwrap_or_default();
        // The span reaches from the first foreign record to the last, so it may include copied records.
        let Some(offsets) = foreign.iter().reduce(|first, last| first.start..last.end) else {
            continue;
        };

        overlaps.push(Overlap {
            partition,
            source: Log {
                source: &read_plan.source,
                topics: &read_plan.topics,
                range: range.clone(),
                shaper: Some(&shapers[partition.topic]),
            },
            target: Log {
                source: cluster,
                topics: target_topics,
                range: OffsetRange { partition, offsets },
                shaper: None,
            },
            foreign,
        });
    }
    overlaps
}

/// Makes the copy skip records of the source, by treating them as already present in the target.
fn skip_records(to_read: &mut OffsetsToRead, partition: SourcePartition, skipped: &Ranges) {
    let account = to_read.accounts.entry(partition).or_default();
    if account.first_skipped.is_none() {
        account.first_skipped = skipped.iter().next().map(|offsets| offsets.start);
    }

    let present = to_read.present.entry(partition).or_default();
    for offsets in skipped.iter() {
        present.offsets.insert(offsets);
    }
}

/// Ends each range of the target at its last stable offset, because only committed records can be compared, and drops
/// the overlaps that become empty. Returns a hazard for each compacted partition whose range was cut short.
async fn stop_at_open_transactions(target: &cluster::Prepared, overlaps: &mut Vec<Overlap<'_>>) -> Result<Vec<Hazard>> {
    let mut hazards = Vec::new();
    let (cluster, target_topics) = target.history.target();
    let Some(admin) = cluster.admin() else {
        return Ok(hazards);
    };

    let partitions: Vec<_> = overlaps
        .iter()
        .map(|overlap| overlap.partition.named(target_topics))
        .collect();
    let last_stable_offsets =
        cluster::survey::offsets(admin, partitions, OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?;

    for overlap in overlaps.iter_mut() {
        let partition = overlap.partition.named(target_topics);
        let offsets = &mut overlap.target.range.offsets;

        if last_stable_offsets[&partition] < offsets.end {
            offsets.end = last_stable_offsets[&partition];
            if target.cleanups[overlap.partition.topic].is_compacted {
                hazards.push(Hazard::OpenTransaction(partition));
            }
        }
    }

    overlaps.retain(|overlap| !overlap.target.range.offsets.is_empty());
    Ok(hazards)
}

/// Returns a shaper for each topic. A shaper applies the copy's filters and masks. These ones keep the source's
/// offsets, so that a conflicting record can be skipped by its offset.
fn shapers_with_offsets(read_plan: &ReadPlan) -> Vec<Shaper<'_>> {
    let keep_offsets = |shaper| Shaper {
        keeps_offsets: true,
        limit: usize::MAX,
        ..shaper
    };
    read_plan.shapers(None).into_iter().map(keep_offsets).collect()
}

/// Finds what the target's retention and compaction would do to the copied records.
async fn cleanup_hazards(read_plan: &ReadPlan, target: &cluster::Prepared) -> Result<Vec<Hazard>> {
    let name = |topic: usize| read_plan.options.names[topic].clone();

    // A sample is a short range of the records to copy. Only topics with a retention time in the target need one.
    let mut samples = read_plan.samples();
    samples.retain(|sample| target.cleanups[sample.partition.topic].retention_ms.is_some());

    let is_expired = |topic: usize, timestamp: i64| target.cleanups[topic].has_expired(timestamp, read_plan.began_ms);
    let too_old = read_plan.topics_with(&samples, is_expired).await?;

    let mut hazards = Vec::new();
    for &topic in &too_old {
        hazards.push(Hazard::TooOld(name(topic)));
    }
    for topic in topics_over_size_limit(read_plan, target).await? {
        hazards.push(Hazard::TooLarge(name(topic)));
    }

    // The remaining hazards depend only on configs, and are shown only for the first run.
    if read_plan.to_read.is_resumed {
        return Ok(hazards);
    }

    for (topic, details) in read_plan.facts.iter().enumerate() {
        if let Some(retention_ms) = target.cleanups[topic].retention_ms
            && retention_ms < IMMINENT_MS
            && !too_old.contains(&topic)
        {
            hazards.push(Hazard::ShortRetention {
                topic: name(topic),
                retention_ms,
            });
        }

        // `cleanup` is `None` if the source's policy is unknown, and only a compacted topic has a `tombstone_ms`.
        let is_source_uncompacted = details.cleanup.is_some() && details.tombstone_ms().is_none();
        if target.cleanups[topic].is_compacted && is_source_uncompacted {
            hazards.push(Hazard::Compacted(name(topic)));
        }
    }
    Ok(hazards)
}

/// Returns the topics with a partition that would exceed the target's `retention.bytes`. The size of each partition is
/// estimated from its first batches.
async fn topics_over_size_limit(read_plan: &ReadPlan, target: &cluster::Prepared) -> Result<BTreeSet<usize>> {
    let offsets_to_copy: BTreeMap<_, _> = read_plan
        .to_read
        .ranges
        .iter()
        .map(|range| (range.partition, range.offsets.end - range.offsets.start))
        .collect();

    let mut samples = read_plan.samples();
    samples.retain(|sample| target.cleanups[sample.partition.topic].retention_bytes.is_some());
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
        if target.cleanups[partition.topic]
            .retention_bytes
            .is_some_and(|limit| estimated_size > limit)
        {
            topics.insert(partition.topic);
        }
    }
    Ok(topics)
}
