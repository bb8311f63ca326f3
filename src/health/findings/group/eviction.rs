//! Detects a consumer that hangs. Such a consumer leaves its group when its `max.poll.interval.ms` expires, while its
//! process keeps running. Only that timing distinguishes it from a consumer that was stopped.
//!
//! For example, with a poll interval of 5 minutes, a consumer last commits at 12:00:00 while records are waiting. If
//! the group becomes empty at 12:05:00, the consumer was evicted. If that happens at 12:02:00, somebody has stopped it.
//!
//! The times come from the group's generations. A generation is the outcome of one rebalance, with its time and its
//! number of members. When the last member leaves, a generation without members follows.

use std::ops::RangeInclusive;

use super::{Cause, Evidence};

/// A group that nobody has restarted for this long counts as abandoned.
const ABANDONED_MS: i64 = 60 * 60 * 1000;

/// How long before a hang the last automatic commit may have been.
const COMMIT_DELAY_MS: i64 = 15_000;

/// How long after its poll interval expires a dynamic member leaves the group: at once, with some tolerance.
const DYNAMIC_MEMBER_DELAY_MS: RangeInclusive<i64> = -1000..=1000;

/// The same for a static member. It only stops its heartbeats, and stays for the rest of the default
/// `session.timeout.ms` of 45 s.
const STATIC_MEMBER_DELAY_MS: RangeInclusive<i64> = 39_000..=46_000;

/// Returns `Cause::Evicted` if the last member left about one poll interval after it stopped making progress.
pub(super) fn cause(evidence: &Evidence<'_>) -> Option<Cause> {
    let generations = &evidence.group.findings.generations;
    let index = generations.iter().rposition(|generation| generation.members > 0)?;
    let last_with_members = &generations[index];
    let poll_interval_ms = last_with_members.max_poll_interval_ms?;
    let left_at_ms = generations.get(index + 1)?.time_ms;

    // An eviction explains nothing if the group has members again, or if it has been abandoned since.
    let ago_ms = evidence.now_ms - left_at_ms;
    if !evidence.group.members.is_empty() || ago_ms > ABANDONED_MS {
        return None;
    }

    // This is how long a record had been waiting when the member left. A member that had nothing to read for most of
    // its poll interval was idle, and did not hang.
    let since_record_ms = oldest_unread_age_ms(evidence)? - ago_ms;
    if since_record_ms < poll_interval_ms / 2 {
        return None;
    }

    let since_rebalance_ms = left_at_ms - last_with_members.time_ms;

    // Here, each `since_*_ms` is the time from an event until the member left. Both kinds of member are tried.
    for leave_delay_ms in [DYNAMIC_MEMBER_DELAY_MS, STATIC_MEMBER_DELAY_MS] {
        let since_commit_ms = silence_before_leaving_ms(evidence, left_at_ms, &leave_delay_ms)?;

        // The hang may have begun at the last commit, or later: when a quiet topic got a record, or when the last
        // rebalance gave the member a new partition. It is enough that one of these three lengths fits an eviction.
        let possible_hangs_ms = [
            since_commit_ms,
            since_commit_ms.min(since_record_ms),
            since_commit_ms.min(since_rebalance_ms),
        ];

        let shortest_ms = poll_interval_ms + leave_delay_ms.start();
        let longest_ms = poll_interval_ms + leave_delay_ms.end() + COMMIT_DELAY_MS;
        if possible_hangs_ms
            .iter()
            .any(|hang_ms| (shortest_ms..longest_ms).contains(hang_ms))
        {
            return Some(Cause::Evicted {
                limit_ms: poll_interval_ms,
                ago_ms,
            });
        }
    }
    None
}

/// The age of the oldest unread record in the topics that the group still reads.
fn oldest_unread_age_ms(evidence: &Evidence<'_>) -> Option<i64> {
    evidence
        .unignored_partitions()
        .filter(|progress| !progress.is_no_longer_read)
        .filter_map(|progress| progress.row.lag_ms)
        .max()
}

/// The time from the group's last commit until its member left.
///
/// Some clients commit once more when the poll interval expires, which is `leave_delay_ms` before they leave. That is
/// no sign of life, so a commit at that moment is skipped.
fn silence_before_leaving_ms(
    evidence: &Evidence<'_>,
    left_at_ms: i64,
    leave_delay_ms: &RangeInclusive<i64>,
) -> Option<i64> {
    let commits = evidence.group.partitions.iter().flat_map(|row| row.commits.iter());

    commits
        .map(|commit| left_at_ms - commit.time_ms)
        .filter(|silence_ms| !leave_delay_ms.contains(silence_ms))
        .min()
}
