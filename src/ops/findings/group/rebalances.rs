//! Finds a rebalance loop in the generations of a group, as `__consumer_offsets` records them. A generation is the
//! outcome of one rebalance, with its time and its number of members.
//!
//! With the default `max.poll.interval.ms`, the rebalances of such a loop are five minutes apart, so watching the group
//! for a few seconds sees none.

use super::progress::median;
use super::{Cause, Evidence, Next, Progress};
use crate::lag::{self, Generation, Group};

/// A loop has at least this many rebalances. Two are normal, because replacing one consumer takes two.
pub(super) const MIN_REBALANCES: usize = 3;

/// A loop counts as ongoing if its last rebalance is younger than this, or than two poll intervals.
const RECENT_MS: i64 = 10 * 60 * 1000;

/// An application may be away for this long while it restarts.
pub(super) const RESTART_MS: i64 = 2 * 60 * 1000;

/// For this long, a usual pause, or the backlog of another partition, explains a lack of progress.
const EXCUSED_MS: i64 = 3 * 60 * 1000;

/// Returns a cause if the group has rebalanced again and again, while a partition with records did not advance.
pub(super) fn rebalance_loop(evidence: &Evidence<'_>) -> Option<Cause> {
    let Evidence { group, now_ms, .. } = *evidence;

    // Only the generations since the longest-waiting partition began to wait count.
    let waiting = evidence
        .checked()
        .filter_map(|progress| waiting_since_ms(evidence, progress));
    let since_ms = waiting.min()?;

    let known = &group.findings.generations;
    let generations = &known[known.partition_point(|generation| generation.time_ms <= since_ms)..];
    let last = generations.last()?;
    let max_poll_interval_ms = latest_poll_interval_ms(generations);
    if now_ms - last.time_ms > RECENT_MS.max(2 * max_poll_interval_ms.unwrap_or(0)) {
        return None;
    }

    // Supervisors double the pause between restarts. If the group has been empty for much longer than before, somebody
    // has stopped the application.
    let absences = generations.windows(2).filter(|pair| pair[0].members == 0);
    let longest_absence_ms = absences
        .map(|pair| pair[1].time_ms - pair[0].time_ms)
        .max()
        .unwrap_or(0);
    if last.members == 0 && now_ms - last.time_ms > (3 * longest_absence_ms).max(RESTART_MS) {
        return None;
    }

    let rebalances = count_rebalances(generations);
    if rebalances < MIN_REBALANCES {
        return None;
    }

    // A consumer that does not poll in time leaves when its poll interval is over. So the interval is blamed if the
    // typical generation has lasted from just under one interval up to three.
    let lifetime_ms = median(lifetimes_ms(generations));
    let exceeded_ms = max_poll_interval_ms
        .filter(|limit_ms| lifetime_ms >= Some(limit_ms * 9 / 10) && lifetime_ms < Some(limit_ms * 3));

    match exceeded_ms {
        Some(limit_ms) => Some(Cause::PollIntervalExceeded {
            times: rebalances,
            limit_ms,
        }),
        // A group without commits may just have nothing to read.
        None if evidence.checked().any(|progress| progress.row.lag > Some(0)) => Some(Cause::RepeatedRebalances {
            times: rebalances,
            observed_ms: now_ms - generations[0].time_ms,
        }),
        None => None,
    }
}

/// The `max.poll.interval.ms` of the latest members.
pub(super) fn latest_poll_interval_ms(generations: &[Generation]) -> Option<i64> {
    let mut newest_first = generations.iter().rev();

    newest_first.find_map(|generation| generation.max_poll_interval_ms)
}

/// Whether the group keeps losing all members long before `max.poll.interval.ms` is over, which rules out a slow batch.
///
/// Only generations that end with an empty group count. While other members stay, the generations do not show how long
/// the member that left had been there.
pub(super) fn do_members_leave_early(group: &Group) -> bool {
    let pairs = group.findings.generations.windows(2);
    let recent = pairs.rev().filter(|pair| pair[0].members > 0).take(MIN_REBALANCES);

    let early = recent.filter(|pair| {
        let lifetime_ms = pair[1].time_ms - pair[0].time_ms;
        pair[1].members == 0 && Some(2 * lifetime_ms) < pair[0].max_poll_interval_ms
    });
    early.count() == MIN_REBALANCES
}

/// Since when a partition has had unread records without advancing, as far as that is known.
fn waiting_since_ms(evidence: &Evidence<'_>, progress: &Progress<'_>) -> Option<i64> {
    let row = progress.row;

    // With auto.offset.reset=latest, a healthy group has no commit in a quiet partition. So such a partition counts as
    // waiting only since the group's last commit in any partition, or since forever if there is none.
    if evidence.group.findings.causes.get(&row.partition) == Some(&lag::Cause::NeverCommitted) {
        return Some(progress.last_commit_of_group_ms.unwrap_or(i64::MIN));
    }

    // An offset in a topic that the group no longer reads never advances.
    if row.lag? == 0 || progress.is_leftover {
        return None;
    }

    // A deployment also takes several rebalances, and can coincide with a wait that has another reason: a usual pause
    // between commits, a standstill like one that the group has recovered from, or another partition's backlog.
    let waiting_ms = progress.waiting_ms();
    let is_ordinary = Some(waiting_ms) < progress.allowed_pause_ms()
        || evidence
            .group
            .findings
            .earlier_standstills_ms
            .contains_key(&row.partition)
        || evidence.waits_its_turn(progress);
    if matches!(progress.next, Some(Next::OpenTransaction { .. })) || is_ordinary && waiting_ms < EXCUSED_MS {
        return None;
    }

    // The wait began when the group reached its offset, or when the next record was written, whichever is later.
    let written_ms = row.lag_ms.map_or(i64::MIN, |age_ms| progress.now_ms - age_ms);
    Some(progress.arrival_ms()?.max(written_ms))
}

/// Counts the generations with members. A generation in which the group is larger or smaller than ever before is not
/// counted, because that is scaling.
fn count_rebalances(generations: &[Generation]) -> usize {
    let mut fewest_members = usize::MAX;
    let mut most_members = 0;
    let mut count = 0;

    for members in generations.iter().map(|generation| generation.members) {
        if members > 0 && (fewest_members..=most_members).contains(&members) {
            count += 1;
        }
        fewest_members = fewest_members.min(members);
        most_members = most_members.max(members);
    }
    count
}

/// How long each generation with members lasted.
fn lifetimes_ms(generations: &[Generation]) -> Vec<i64> {
    let with_members = generations.windows(2).filter(|pair| pair[0].members > 0);

    with_members.map(|pair| pair[1].time_ms - pair[0].time_ms).collect()
}
