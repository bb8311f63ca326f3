//! Detects a consumer that hangs. Such a consumer leaves its group when its `max.poll.interval.ms` expires, while its
//! process keeps running. Only that timing distinguishes it from a consumer that was stopped.

use std::ops::RangeInclusive;

use super::{Cause, Evidence};

/// A group that nobody has restarted for this long counts as abandoned.
const ABANDONED_MS: i64 = 60 * 60 * 1000;

/// How long before a hang the last automatic commit may have been.
const COMMIT_DELAY_MS: i64 = 15_000;

/// How long after its poll interval expires a member leaves the group, with some tolerance. The first range is for a
/// dynamic member, which leaves at once. The second is for a static member, which only stops its heartbeats, and stays
/// for the rest of the default `session.timeout.ms` of 45 s.
const LEAVE_DELAYS_MS: [RangeInclusive<i64>; 2] = [-1000..=1000, 39_000..=46_000];

/// Returns `Cause::Evicted` if the last member left about one poll interval after it stopped making progress.
pub(super) fn cause(evidence: &Evidence<'_>) -> Option<Cause> {
    // Each rebalance ends in a generation. When the last member leaves, a generation without members follows.
    let generations = &evidence.group.findings.generations;
    let last_with_members = generations.iter().rposition(|generation| generation.members > 0)?;
    let limit_ms = generations[last_with_members].max_poll_interval_ms?;
    let left_ms = generations.get(last_with_members + 1)?.time_ms;

    let ago_ms = evidence.now_ms - left_ms;
    let still_read = evidence.checked().filter(|progress| !progress.is_leftover);

    // This is how long the oldest unread record had been waiting when the member left. A member that had nothing to
    // read for most of its poll interval was idle, and did not hang.
    let waited_ms = still_read.filter_map(|progress| progress.row.lag_ms).max()? - ago_ms;
    if !evidence.group.members.is_empty() || ago_ms > ABANDONED_MS || waited_ms < limit_ms / 2 {
        return None;
    }

    let last_generation_ms = left_ms - generations[last_with_members].time_ms;
    for delay_ms in LEAVE_DELAYS_MS {
        // `silent_ms` is the time from the last commit until the member left. Some clients commit once more when the
        // poll interval is over. That is no sign of life, so a commit at that moment is skipped.
        let commits = evidence.group.partitions.iter().flat_map(|row| row.commits.iter());
        let ages_ms = commits.map(|commit| left_ms - commit.time_ms);
        let silent_ms = ages_ms.filter(|age_ms| !delay_ms.contains(age_ms)).min()?;

        // The hang may have begun at the last commit, or later: when a quiet topic got a record, or when the last
        // rebalance gave the member a new partition. It is enough that one of these three lengths fits an eviction.
        let hangs_ms = [silent_ms, silent_ms.min(waited_ms), silent_ms.min(last_generation_ms)];
        let expected_ms = limit_ms + delay_ms.start()..limit_ms + delay_ms.end() + COMMIT_DELAY_MS;
        if hangs_ms.iter().any(|hang_ms| expected_ms.contains(hang_ms)) {
            return Some(Cause::Evicted { limit_ms, ago_ms });
        }
    }
    None
}
