//! Finds the records that would replace newer values in a compacted target, or bring back keys that it has deleted.
//!
//! Compaction keeps the last record of a key by offset, not by timestamp. So an old record that is appended by a copy
//! wins over a newer record that the target's own producers have written.
//!
//! The check reads each `Overlap`: a partition with records to copy, whose target has *foreign* records. Those are the
//! records that no copy from this machine has written. It first reads the target's last record of each key, and then
//! looks for older records of those keys in the source.

use std::collections::HashMap;

use kt_ops::words::count;

use super::{Hazard, Overlap};
use crate::accounting::ranges::Ranges;
use crate::error::{Error, Result, refused};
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

/// Checks the overlaps of compacted topics, and acts on the conflicts as `--newer-keys` says. Returns the offsets of
/// the source that the copy has to skip.
pub(super) async fn check(
    options: &Options,
    overlaps: &[Overlap<'_>],
    hazards: &mut Vec<Hazard>,
    notify: &dyn Fn(&str),
) -> Result<Vec<(SourcePartition, Ranges)>> {
    let keeps_newer = options.newer_keys == NewerKeys::Keep;
    let mut skipped = Vec::new();

    for topic_overlaps in overlaps.chunk_by(|a, b| a.partition.topic == b.partition.topic) {
        let topic = options.names[topic_overlaps[0].partition.topic].clone();
        let mut keys = 0;

        for overlap in topic_overlaps {
            let conflicts = match find_conflicts(overlap, keeps_newer).await {
                // Without the permission to read, the copy can still go on with a hazard. But `--newer-keys keep` has
                // to know which records to skip, so it fails.
                Err(Error::Kafka(e)) if e.is_authorization() && !keeps_newer => {
                    hazards.push(Hazard::UnknownKeys(topic.clone()));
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
        match options.newer_keys {
            NewerKeys::Keep => notify(&format!(
                "skipping the records of {} with newer values in topic {topic} of the target",
                count(keys, "key")
            )),
            NewerKeys::Overwrite => hazards.push(Hazard::NewerKeys { topic, keys }),
            NewerKeys::Refuse => {
                let hazard = Hazard::NewerKeys { topic, keys };
                return Err(refused(format!(
                    "{hazard}; add '--newer-keys keep' to skip those records, or '--newer-keys overwrite'"
                )));
            }
        }
    }
    Ok(skipped)
}

/// Compares the records of one partition by key. Each pass covers as many key hashes as fit into memory.
/// [`Conflicts::outdated`] stays empty unless `collects_offsets` is set.
async fn find_conflicts(overlap: &Overlap<'_>, collects_offsets: bool) -> Result<Conflicts> {
    let mut conflicts = Conflicts::default();
    let mut next_hash = Some(0);

    while let Some(first_hash) = next_hash {
        let (mut by_key_hash, last_hash) = last_target_records(overlap, first_hash).await?;
        next_hash = last_hash.checked_add(1);

        let mut digests = overlap.source.open_tolerantly()?;
        while let Some(digest) = digests.next().await? {
            let Some(in_target) = by_key_hash.get_mut(&digest.key) else {
                continue;
            };
            let is_older = digest.timestamp < in_target.timestamp;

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
        if !(first_hash..=last_hash).contains(&digest.key) {
            continue;
        }

        if overlap.foreign.contains(digest.offset) {
            by_key_hash.insert(
                digest.key,
                TargetRecord {
                    timestamp: digest.timestamp,
                    content: digest.content,
                    would_be_replaced: false,
                },
            );
        } else {
            // A known copy has written the last record of this key so far, so there is no foreign value to protect.
            by_key_hash.remove(&digest.key);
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
