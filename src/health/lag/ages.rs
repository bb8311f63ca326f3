//! Looks up the oldest record that a group has not read yet, to learn whether there is one and how old it is.
//!
//! The result of a lookup is an [`Unread`]. Example: a group has committed offset 10, which is a transaction marker,
//! and offset 11 is a record. Then `from` is 10, `next` is 11, and `time_ms` is the timestamp of that record.

use std::collections::HashMap;

use kt_client::admin::{Admin, Ahead, IsolationLevel};
use kt_common::words::count;
use kt_formats::TopicPartition;

use super::Group;
use super::history::Unread;

/// Roughly how much a round may download to find the ages of records. Each lookup costs a whole record batch.
pub(super) const BUDGET_BYTES: usize = 16 << 20;

/// How far the clock of a producer may be ahead of this machine's before its timestamps count as wrong.
const CLOCK_SKEW_MS: i64 = 5_000;

/// Describes the record ages that were skipped to stay within the download budget, if there are any.
pub fn skipped_ages(groups: &[Group]) -> Option<String> {
    let skipped: usize = groups.iter().map(|group| group.findings.skipped_ages.len()).sum();
    let offsets = count(skipped, "committed offset");

    (skipped > 0).then(|| {
        format!(
            "the age of the record at {offsets}, to stay near {} MiB",
            BUDGET_BYTES >> 20
        )
    })
}

/// Whether a record's timestamp is neither negative nor in the future.
pub fn is_plausible(time_ms: i64, now_ms: i64) -> bool {
    (0..=now_ms + CLOCK_SKEW_MS).contains(&time_ms)
}

/// Returns the age in milliseconds of the record at each offset, or of the next one if it is gone. Omits partitions
/// whose lookup fails, that have no such record, or whose record has no time or one in the future.
pub async fn record_ages(
    admin: &Admin,
    positions: impl IntoIterator<Item = (TopicPartition, i64)>,
) -> HashMap<(TopicPartition, i64), i64> {
    let mut fetched_bytes = 0;
    let found = look_ahead(admin, positions, IsolationLevel::ReadUncommitted, &mut fetched_bytes).await;
    let now_ms = chrono::Utc::now().timestamp_millis();

    let mut ages = HashMap::new();
    for (partition_and_offset, unread) in found {
        if let Some(time_ms) = unread.and_then(|unread| unread.time_ms) {
            ages.insert(partition_and_offset, (now_ms - time_ms).max(0));
        }
    }
    ages
}

/// Finds the first record at or after each offset, and adds the downloaded bytes to `fetched_bytes`.
///
/// For each partition and offset, the result has:
///
/// - `Some`, if the lookup has succeeded, even if it has found no record.
/// - `None`, if the partition cannot be read, for example for lack of permission.
/// - No entry, after a retriable error such as a timeout.
pub async fn look_ahead(
    admin: &Admin,
    positions: impl IntoIterator<Item = (TopicPartition, i64)>,
    isolation: IsolationLevel,
    fetched_bytes: &mut usize,
) -> HashMap<(TopicPartition, i64), Option<Unread>> {
    let lookups: Vec<_> = positions.into_iter().collect();
    let found = admin.look_ahead_counting(&lookups, isolation, fetched_bytes).await;
    let now_ms = chrono::Utc::now().timestamp_millis();

    let mut unread_by_offset = HashMap::new();
    for ((partition, from), (_, ahead)) in lookups.into_iter().zip(found) {
        let (next, time_ms) = match ahead {
            Ok(Ahead::Record { offset, time_ms, .. }) => (offset, Some(time_ms)),
            // The search has reached the end of the log, or has given up, without finding a record.
            Ok(Ahead::Nothing { until: next } | Ahead::Unseen { from: next }) => (next, None),
            Err(e) if e.is_retriable() => continue,
            Err(_) => {
                unread_by_offset.insert((partition, from), None);
                continue;
            }
        };

        let unread = Unread {
            from,
            next,
            is_record: time_ms.is_some(),
            time_ms: time_ms.filter(|time_ms| is_plausible(*time_ms, now_ms)),
        };
        unread_by_offset.insert((partition, from), Some(unread));
    }
    unread_by_offset
}
