//! Compares the last record of each key. That is all that two compacted logs need to have in common.

use std::collections::HashMap;
use std::ops::RangeInclusive;

use super::digests::Log;
use crate::error::Result;

/// This many keys fit into a table of 25 MiB. With more, the logs are read several times, each for a range of hashes.
const MAX_KEYS: usize = 900_000;
/// Takes the place of a record's hash if the key is missing, or if its last record is a tombstone.
const ABSENT: u64 = 0;

/// Counts the keys whose last record differs between the two logs.
pub(super) async fn count_differing(logs: &[Log<'_>; 2]) -> Result<usize> {
    let all_hashes = 0..=u64::MAX;
    let mut pending_ranges = vec![all_hashes];
    let mut total = 0;

    while let Some(key_hashes) = pending_ranges.pop() {
        match count_differing_in(logs, &key_hashes).await? {
            Some(count) => total += count,
            // The range has too many keys, so each half is tried separately.
            None => {
                let middle = key_hashes.start().midpoint(*key_hashes.end());
                pending_ranges.push(*key_hashes.start()..=middle);
                pending_ranges.push(middle + 1..=*key_hashes.end());
            }
        }
    }
    Ok(total)
}

/// Counts the differing keys among those with these hashes. Returns `None` if there are more than [`MAX_KEYS`] keys.
async fn count_differing_in(logs: &[Log<'_>; 2], key_hashes: &RangeInclusive<u64>) -> Result<Option<usize>> {
    // For each key, the hash of its last record in the source and in the target.
    let mut last_records = HashMap::new();

    for (side, log) in logs.iter().enumerate() {
        let mut digests = log.open()?;
        while let Some(digest) = digests.next().await? {
            if key_hashes.contains(&digest.key) {
                let hashes = last_records.entry(digest.key).or_insert([ABSENT; 2]);
                hashes[side] = if digest.is_tombstone { ABSENT } else { digest.record };
            }
            if last_records.len() > MAX_KEYS {
                return Ok(None);
            }
        }
    }

    let differing = last_records
        .values()
        .filter(|[in_source, in_target]| in_source != in_target);
    Ok(Some(differing.count()))
}
