//! Finds what a copy would destroy, duplicate or expose, before anything is written. Each such harm is avoided where
//! the right result is plain, and otherwise refused unless the user accepts it.
//!
//! - [`exclusions`] and [`unmatched_fields`] notice a guard that is mistyped.
//! - [`retention`] keeps the target from deleting the copied records, and [`compaction`] from losing or splitting keys.
//! - [`filtered_keys`] keeps a filter from leaving deleted keys and outdated values in the target.
//! - [`order`] keeps a record from replacing a later one that another copy has brought.
//! - [`groups`] keeps a group from skipping its input.
//! - [`repeats`] notices that the target already has the source's records, although no ledger says so.
//! - [`newer_keys`] finds records that would replace newer values in a compacted target.
//!
//! The planner calls [`of_cluster`] or [`of_backup`], depending on the target. Each copy records what it has written in
//! a local file, its ledger. A copy is *known* if this machine has that file, and records that no known copy has
//! written are *foreign*. Topics are referred to by their index in the read plan.

mod compaction;
pub(crate) mod exclusions;
pub(crate) mod filtered_keys;
mod groups;
mod newer_keys;
mod order;
mod repeats;
mod retention;
pub(crate) mod unmatched_fields;

use std::collections::{BTreeMap, HashMap};

use kt_client::admin::{IsolationLevel, OffsetSpec};
use kt_common::words::count;
use kt_formats::check::Truth;

use crate::accounting::ranges::Ranges;
use crate::backup::Pruned;
use crate::compare::digests::{KeyIds, Log};
use crate::error::Result;
use crate::inventory::{IsCompacted, TopicDetails};
use crate::options::{Options, Start};
use crate::planning::read_plan::{OffsetsToRead, ReadPlan};
use crate::transfer::shape::Shaper;
use crate::transfer::sink::{OffsetRange, SourcePartition};
use crate::{backup, cluster};

/// A partition with records to copy, whose target has foreign records.
struct Overlap<'a> {
    partition: SourcePartition,
    /// The records to copy.
    source: Log<'a>,
    /// The target's records from the first foreign one to the last.
    target: Log<'a>,
    /// The offsets of the foreign records in the target.
    foreign: Ranges,
    key_ids: KeyIds,
}

/// Checks a copy to a backup. Returns the losses that its options ask for.
pub(crate) async fn of_backup(
    read_plan: &mut ReadPlan,
    target: &backup::Prepared,
    notify: &dyn Fn(&str),
) -> Result<Vec<String>> {
    groups::drop_if_outputs_are_cut(read_plan, notify).await?;

    if read_plan.options.filters_values() {
        let before = filtered_keys::Target {
            contents: target.stored(),
            provenance: None,
            is_compacted: read_plan.facts.iter().map(TopicDetails::is_compacted).collect(),
        };
        filtered_keys::check(read_plan, &before).await?;
    }

    let mut losses = Pruned::losses(&target.expiring(read_plan), "--keep");
    if let Some(before_ms) = target.keeps_from_ms() {
        losses.extend(expired_on_arrival(read_plan, before_ms).await?);
    }
    Ok(losses)
}

/// If the user cannot read one of the two policies, the target is taken to be meant like the source.
fn is_compacted_in_target(read_plan: &ReadPlan, target: &cluster::Prepared, topic: usize) -> IsCompacted {
    let is_known = !target.are_configs_hidden[topic] && read_plan.facts[topic].cleanup.is_some();

    if target.cleanups[topic].is_compacted {
        Truth::Yes
    } else if is_known {
        Truth::No
    } else {
        read_plan.facts[topic].is_compacted()
    }
}

/// Counts the records that this run copies, and then prunes. Those that share a file with newer ones stay.
async fn expired_on_arrival(read_plan: &ReadPlan, before_ms: i64) -> Result<Vec<String>> {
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

    let losses = records_by_topic.into_iter().map(|(topic, records)| {
        format!(
            "--keep deletes up to {} of topic {} as soon as they are in the backup, because of their age",
            count(records as usize, "record"),
            read_plan.topics[topic].name
        )
    });
    Ok(losses.collect())
}

/// Checks a copy to a cluster. Returns the losses that its options ask for.
///
/// It may lift the retention of a topic. With `--newer-keys keep`, it removes the outdated records from the read plan.
pub(crate) async fn of_cluster(
    read_plan: &mut ReadPlan,
    target: &mut cluster::Prepared,
    notify: &dyn Fn(&str),
) -> Result<Vec<String>> {
    order::check(read_plan, target, notify).await?;
    let foreign = target.history.foreign_offsets()?;

    let mut losses = retention::check(read_plan, target, notify).await?;
    compaction::check(read_plan, target, &foreign).await?;
    groups::check(read_plan, target).await?;

    let topics = 0..read_plan.topics.len();
    let is_compacted: Vec<_> = topics
        .map(|topic| is_compacted_in_target(read_plan, target, topic))
        .collect();
    if read_plan.options.filters_values() && is_compacted.iter().any(|topic| *topic != Truth::No) {
        let before = filtered_keys::Target {
            contents: Some(target.contents()),
            provenance: Some(target.history.provenance()?),
            is_compacted,
        };
        filtered_keys::check(read_plan, &before).await?;
    }

    let options = &read_plan.options;
    let shapers = shapers_with_offsets(read_plan);
    let mut overlaps = find_overlaps(read_plan, &shapers, target, foreign);
    stop_at_open_transactions(target, options, &mut overlaps).await?;
    repeats::check(options, &overlaps).await?;

    // Only in a compacted topic can an older record replace a newer one.
    overlaps.retain(|overlap| target.may_be_compacted(overlap.partition.topic));

    let outdated = newer_keys::check(options, &overlaps, &mut losses, notify).await?;
    for (partition, offsets) in outdated {
        skip_records(&mut read_plan.to_read, partition, &offsets);
    }
    Ok(losses)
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
            key_ids: read_plan.key_ids(partition),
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
/// the overlaps that become empty. Refuses a compacted partition whose range was cut short.
async fn stop_at_open_transactions(
    target: &cluster::Prepared,
    options: &Options,
    overlaps: &mut Vec<Overlap<'_>>,
) -> Result {
    let (cluster, target_topics) = target.history.target();
    let Some(admin) = cluster.admin() else {
        return Ok(());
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
                newer_keys::refuse_open_transaction(options, &partition)?;
            }
        }
    }

    overlaps.retain(|overlap| !overlap.target.range.offsets.is_empty());
    Ok(())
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
