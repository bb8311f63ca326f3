//! Compares the last record of each key. That is all that two compacted logs need to have in common.

use std::collections::HashMap;
use std::ops::RangeInclusive;

use super::digests::Log;
use crate::error::Result;

/// So many fit a table of 25 MiB. With more, the logs are read once for each share of the keys.
const KEYS: usize = 900_000;
/// Stands for the hash of a key that is deleted or missing.
const NONE: u64 = 0;

/// The number of keys that differ.
pub(super) async fn differing(logs: &[Log<'_>; 2]) -> Result<usize> {
    let (mut shares, mut count) = (vec![0..=u64::MAX], 0);
    while let Some(share) = shares.pop() {
        match differing_in(logs, &share).await? {
            Some(own) => count += own,
            None => {
                let middle = share.start().midpoint(*share.end());
                shares.extend([*share.start()..=middle, middle + 1..=*share.end()]);
            }
        }
    }
    Ok(count)
}

/// `None` if there are too many keys with these hashes.
async fn differing_in(logs: &[Log<'_>; 2], share: &RangeInclusive<u64>) -> Result<Option<usize>> {
    let mut lasts = HashMap::new();
    for (side, log) in logs.iter().enumerate() {
        let mut digests = log.open()?;
        while let Some(digest) = digests.next().await? {
            if share.contains(&digest.key) {
                lasts.entry(digest.key).or_insert([NONE; 2])[side] =
                    if digest.is_tombstone { NONE } else { digest.record };
            }
            if lasts.len() > KEYS {
                return Ok(None);
            }
        }
    }
    Ok(Some(lasts.values().filter(|[here, there]| here != there).count()))
}
