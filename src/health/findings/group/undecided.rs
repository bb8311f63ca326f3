//! Finds the consumers that look stuck, but may be healthy: those that have just started, and those that often stand
//! still for a while.
//!
//! The lag rules, which are those of the monitor Burrow, have two verdicts for a stuck consumer. `Stall` means that it
//! keeps committing the same offset, and `Stop` that it no longer commits. This module compares them with the group's
//! generations: the time and the number of members of each recent rebalance, oldest first.

use super::progress::{MAX_POLL_INTERVAL_MS, MISSED_COMMITS};
use super::rebalances::{RESTART_ALLOWANCE_MS, do_members_leave_early, latest_poll_interval_ms};
use crate::lag::{Group, PartitionLag, Verdict};

/// Twice the time for which a share consumer may hold a record by default.
const SHARE_DELAY_MS: i64 = 60_000;

/// The longest wait for a commit of a new consumer, even if its `max.poll.interval.ms` is above Kafka's default.
const MAX_COMMIT_WAIT_MS: i64 = MAX_POLL_INTERVAL_MS;

/// When the present members joined a group that was empty, if the history goes back that far.
pub(super) fn started_ms(group: &Group) -> Option<i64> {
    let generations = &group.findings.generations;
    let last_empty = generations.iter().rposition(|generation| generation.members == 0)?;

    generations.get(last_empty + 1).map(|generation| generation.time_ms)
}

/// The `max.poll.interval.ms` of the latest members, or else Kafka's default.
pub(super) fn max_poll_interval_ms(group: &Group) -> i64 {
    latest_poll_interval_ms(&group.findings.generations).unwrap_or(MAX_POLL_INTERVAL_MS)
}

/// Whether a partition seems stuck, but its history is not enough to be sure. `row` is its line in the lag report.
pub fn is_undecided(group: &Group, row: &PartitionLag, now_ms: i64) -> bool {
    // A share group writes no commits, so `row.commits` has one sample for each poll, and it takes two to see progress.
    // Until then, an old unread record is only a suspicion.
    if group.kind() == Some("share") {
        let has_old_record = row.lag_ms.is_some_and(|age_ms| age_ms > SHARE_DELAY_MS);
        return row.member.is_some() && row.commits.len() < 2 && has_old_record;
    }

    // A standstill proves nothing if the group has recently recovered from one of a similar length. For example, the
    // consumer of long transactions stands still until each of them commits, and then finds old records.
    let has_recovered_before = group.findings.earlier_standstills_ms.contains_key(&row.partition);

    match row.verdict {
        Verdict::Stall => has_recovered_before,
        // A partition that no member has been assigned has no consumer that could still commit.
        Verdict::Stop if row.member.is_some() => {
            let is_still_starting = next_commit_due_ms(group, row).is_some_and(|due_ms| due_ms > now_ms);
            has_recovered_before || is_still_starting
        }
        _ => false,
    }
}

/// Whether members keep joining and leaving without ever committing. That suggests a crash at the start, but they may
/// also have nothing to read.
pub fn may_crash_at_start(group: &Group, now_ms: i64) -> bool {
    let last = group.findings.generations.last();
    let is_recent = last.is_some_and(|last| now_ms - last.time_ms < RESTART_ALLOWANCE_MS);

    group.partitions.is_empty() && is_recent && do_members_leave_early(group)
}

/// When the next commit of a consumer that has just started or restarted is due. `None` for any other consumer.
fn next_commit_due_ms(group: &Group, row: &PartitionLag) -> Option<i64> {
    let last_commit_ms = row.commits.last()?.time_ms;
    let generations = &group.findings.generations;

    // The present members have not committed yet. If the group has had members before, this is a restart. The backlog
    // then makes the first batch unusually slow, so its commit may take a whole poll interval.
    if let Some(started_ms) = started_ms(group)
        && last_commit_ms < started_ms
    {
        let is_restart = generations
            .iter()
            .any(|generation| generation.members > 0 && generation.time_ms < started_ms);
        let wait_ms = max_poll_interval_ms(group).min(MAX_COMMIT_WAIT_MS);
        return is_restart.then_some(started_ms + wait_ms);
    }

    // A consumer with three commits or more no longer counts as new.
    if row.commits.len() > 2 {
        return None;
    }

    // One or two commits do not show the commit interval, so the time from the join to the first commit stands in for
    // it. A consumer that joins at 0 s and commits at 30 s has missed three commits at 120 s.
    let first_commit_ms = row.commits.first()?.time_ms;
    let join = generations
        .iter()
        .rfind(|generation| generation.members > 0 && generation.time_ms <= first_commit_ms)?;
    let interval_ms = first_commit_ms - join.time_ms;

    Some(last_commit_ms + (MISSED_COMMITS * interval_ms).min(MAX_COMMIT_WAIT_MS))
}
