//! Gives consumers that have just started the time for their first commits.
//!
//! Burrow's rules take them for stopped, because their records are old and their commits are few, or long ago.

use super::progress::{MAX_POLL_INTERVAL_MS, MISSED_COMMITS};
use crate::lag::{Group, PartitionLag, Verdict};

/// Twice the time for which a share consumer may hold a record by default.
const SHARE_DELAY_MS: i64 = 60_000;

/// When the present members joined a group that was empty, if the history goes back that far.
pub(super) fn started_ms(group: &Group) -> Option<i64> {
    let generations = &group.findings.generations;
    let last_empty = generations.iter().rposition(|generation| generation.members == 0)?;

    generations.get(last_empty + 1).map(|generation| generation.time_ms)
}

/// That of the latest members, or else Kafka's default.
pub(super) fn max_poll_interval_ms(group: &Group) -> i64 {
    let mut newest_first = group.findings.generations.iter().rev();

    newest_first
        .find_map(|generation| generation.max_poll_interval_ms)
        .unwrap_or(MAX_POLL_INTERVAL_MS)
}

/// Whether records have long been waiting in a partition, but its history cannot tell that the group is stuck.
pub fn is_undecided(group: &Group, row: &PartitionLag, now_ms: i64) -> bool {
    // A share group writes no commits, so its progress shows only from the second sample on.
    if group.kind() == Some("share") {
        return row.member.is_some() && row.commits.len() < 2 && row.lag_ms > Some(SHARE_DELAY_MS);
    }

    row.member.is_some() && row.verdict == Verdict::Stop && next_commit_due_ms(group, row) > Some(now_ms)
}

/// `None` unless the consumer is new.
fn next_commit_due_ms(group: &Group, row: &PartitionLag) -> Option<i64> {
    let last_commit_ms = row.commits.last()?.time_ms;
    let generations = group.findings.generations.iter();
    let mut joins_ms = generations.filter(|one| one.members > 0).map(|one| one.time_ms);

    // After a restart, the backlog fills the first batch, which then takes longer than the earlier ones did.
    if let Some(started_ms) = started_ms(group)
        && last_commit_ms < started_ms
    {
        let is_restart = joins_ms.any(|time_ms| time_ms < started_ms);
        return is_restart.then(|| started_ms + max_poll_interval_ms(group).min(MAX_POLL_INTERVAL_MS));
    }

    // Until there are more commits, the time from the join to the first one stands for the commit interval.
    let ([first] | [first, _]) = &row.commits[..] else {
        return None;
    };
    let interval_ms = first.time_ms - joins_ms.rfind(|time_ms| *time_ms <= first.time_ms)?;
    Some(last_commit_ms + (MISSED_COMMITS * interval_ms).min(MAX_POLL_INTERVAL_MS))
}
