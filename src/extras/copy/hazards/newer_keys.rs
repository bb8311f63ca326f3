//! Finds the records that would replace newer values in a compacted target, or bring back keys that it has deleted.
//!
//! Compaction keeps the last record of a key by offset, not by timestamp. So an old record that is appended by a copy
//! wins over a newer record that the target's own producers have written.
//!
//! The check reads each `Overlap`: a partition with records to copy, whose target has *foreign* records. Those are the
//! records that no copy from this machine has written. It first reads the target's last record of each key, and then
//! looks for older records of those keys in the source.

use std::collections::HashMap;

use kt_common::harm::{Harm, HarmId};
use kt_common::words::count;
use kt_formats::TopicPartition;

use super::Overlap;
use crate::accounting::ranges::Ranges;
use crate::error::{Error, Result};
use crate::options::{NewerKeys, Options};
use crate::transfer::sink::SourcePartition;

/// The number of keys that are held in memory at once, in a table of 17 MiB. With more keys, both logs are read once
/// for each slice of the key hashes.
const MAX_KEYS: usize = 450_000;

/// The target's last record of a key.
struct TargetRecord {
    timestamp: i64,
    /// A hash of the key and the value.
    content: u64,
    /// Whether the source has had this very record so far.
    is_in_source: bool,
    /// Whether the source's last record of the key is older, and differs.
    would_be_replaced: bool,
}

#[derive(Default)]
struct Conflicts {
    /// The number of keys whose value in the target would be replaced by an older, different value.
    keys: usize,
    /// The offsets of the source's records that are older than the target's.
    outdated: Vec<i64>,
}

pub(super) fn refuse_open_transaction(options: &Options, partition: &TopicPartition) -> Result {
    if options.newer_keys == NewerKeys::Overwrite {
        return Ok(());
    }

    options.permit(Harm::new(
        HarmId::OVERWRITTEN_VALUES,
        format!(
            "older records may replace newer ones that wait behind an open transaction in the compacted partition \
             {partition} of the target"
        ),
        "stop the topic's producers, and run this again when the transaction has ended",
    ))
}

/// For a target that the user cannot read. Records without keys replace nothing.
async fn refuse_unchecked(options: &Options, overlap: &Overlap<'_>, topic: &str) -> Result {
    let first = overlap.source.open_tolerantly()?.next().await?;
    if options.newer_keys == NewerKeys::Overwrite || !first.is_some_and(|record| record.has_key) {
        return Ok(());
    }

    options.permit(Harm::new(
        HarmId::OVERWRITTEN_VALUES,
        format!("older records may replace newer values in topic {topic} of the target, which you cannot read"),
        "ask for Read and DescribeConfigs on the topic, or copy to a new topic with --rename",
    ))
}

/// Checks the overlaps of compacted topics, and acts on the conflicts as `--newer-keys` says. Returns the offsets of
/// the source that the copy has to skip.
pub(super) async fn check(
    options: &Options,
    overlaps: &[Overlap<'_>],
    losses: &mut Vec<String>,
    notify: &dyn Fn(&str),
) -> Result<Vec<(SourcePartition, Ranges)>> {
    let keeps_newer = options.newer_keys == NewerKeys::Keep;
    let mut skipped = Vec::new();

    for topic_overlaps in overlaps.chunk_by(|a, b| a.partition.topic == b.partition.topic) {
        let topic = options.names[topic_overlaps[0].partition.topic].clone();
        let mut keys = 0;

        for overlap in topic_overlaps {
            let conflicts = match find_conflicts(overlap, options).await {
                // `--newer-keys keep` has to know which records to skip, so it fails without the permission to read.
                Err(Error::Kafka(e)) if e.is_authorization() && !keeps_newer => {
                    refuse_unchecked(options, overlap, &topic).await?;
                    break;
                }
                conflicts => conflicts?,
            };

            keys += conflicts.keys;
            if !conflicts.outdated.is_empty() {
                skipped.push((overlap.partition, Ranges::of_offsets(conflicts.outdated)));
            }
        }

        if keys == 0 {
            continue;
        }

        let effect = format!(
            "older records would replace the newer values or tombstones of {} in topic {topic} of the target",
            count(keys, "key")
        );
        match options.newer_keys {
            NewerKeys::Keep => notify(&format!(
                "skipping the records of {} with newer values in topic {topic} of the target",
                count(keys, "key")
            )),
            NewerKeys::Overwrite => losses.push(effect),
            NewerKeys::Refuse => options.permit(Harm::new(
                HarmId::OVERWRITTEN_VALUES,
                effect,
                "add '--newer-keys keep' to skip those records",
            ))?,
        }
    }
    Ok(skipped)
}

/// Compares the records of one partition by key. Each pass covers as many key hashes as fit into memory.
/// [`Conflicts::outdated`] stays empty without `--newer-keys keep`.
async fn find_conflicts(overlap: &Overlap<'_>, options: &Options) -> Result<Conflicts> {
    let collects_offsets = options.newer_keys == NewerKeys::Keep;
    let mut conflicts = Conflicts::default();
    let mut next_hash = Some(0);

    while let Some(first_hash) = next_hash {
        let (mut by_key_hash, last_hash) = last_target_records(overlap, first_hash).await?;
        next_hash = last_hash.checked_add(1);

        let mut digests = overlap.source.open_tolerantly()?;
        while let Some(digest) = digests.next().await? {
            let Some(in_target) = by_key_hash.get_mut(&digest.key_for(overlap.key_ids)) else {
                continue;
            };

            // Within one millisecond, a record is known to be newer only if it follows the target's in the source. A
            // mask keeps that record from being recognized.
            let is_tie = digest.timestamp == in_target.timestamp;
            in_target.is_in_source |= is_tie && digest.content == in_target.content;
            let may_be_older = is_tie && !in_target.is_in_source && options.masks.is_empty();
            let is_older = digest.timestamp < in_target.timestamp || may_be_older;

            // Each record of the key overwrites this flag, so the source's last record decides.
            in_target.would_be_replaced = is_older && digest.content != in_target.content;
            if is_older && collects_offsets {
                conflicts.outdated.push(digest.offset);
            }
        }
        conflicts.keys += by_key_hash
            .values()
            .filter(|in_target| in_target.would_be_replaced)
            .count();
    }
    Ok(conflicts)
}

/// Reads the target's last record of each key, by key hash. It covers the hashes from `first_hash` on, as many as fit
/// into memory, and also returns the last hash that it covers.
async fn last_target_records(overlap: &Overlap<'_>, first_hash: u64) -> Result<(HashMap<u64, TargetRecord>, u64)> {
    let mut by_key_hash = HashMap::new();
    let mut last_hash = u64::MAX;

    let mut digests = overlap.target.open_tolerantly()?;
    while let Some(digest) = digests.next().await? {
        let hash = digest.key_for(overlap.key_ids);
        if !digest.has_key || !(first_hash..=last_hash).contains(&hash) {
            continue;
        }

        if overlap.foreign.contains(digest.offset) {
            by_key_hash.insert(
                hash,
                TargetRecord {
                    timestamp: digest.timestamp,
                    content: digest.content,
                    is_in_source: false,
                    would_be_replaced: false,
                },
            );
        } else {
            // A known copy has written the last record of this key so far, so there is no foreign value to protect.
            by_key_hash.remove(&hash);
        }

        if by_key_hash.len() >= MAX_KEYS {
            // The table is full, so the upper half of the hashes is left to a later pass.
            last_hash = first_hash.midpoint(last_hash);

            // The table is rebuilt, because removing entries in place would leave deletion markers that make it grow.
            let kept: Vec<_> = by_key_hash.drain().filter(|(hash, _)| *hash <= last_hash).collect();
            by_key_hash.extend(kept);
        }
    }
    Ok((by_key_hash, last_hash))
}
