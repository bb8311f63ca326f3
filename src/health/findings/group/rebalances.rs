//! Finds a rebalance loop in the generations of a group, as `__consumer_offsets` records them. A generation is the
//! outcome of one rebalance, with its time and its number of members.
//!
//! With the default `max.poll.interval.ms`, the rebalances of such a loop are five minutes apart, so watching the group
//! for a few seconds sees none.
//!
//! A loop is reported if three things hold: a partition has had unread records without advancing, the group has
//! rebalanced at least three times since then, and the rebalances are still going on.

use kt_records::commit_log::Generation;

use super::progress::median;
use super::{Cause, Evidence, Next, Progress};
use crate::lag::{self, Group};

/// A loop has at least this many rebalances. Two are normal, because replacing one consumer takes two.
pub(super) const MIN_REBALANCES: usize = 3;

/// A loop counts as ongoing if its last rebalance is younger than this, or than two poll intervals.
const RECENT_MS: i64 = 10 * 60 * 1000;

/// An application may be away for this long while it restarts.
pub(super) const RESTART_ALLOWANCE_MS: i64 = 2 * 60 * 1000;

/// A partition that has a harmless reason to wait, such as a usual pause or the backlog of another partition, counts as
/// waiting only after this time.
const HARMLESS_WAIT_MS: i64 = 3 * 60 * 1000;

/// A generation that another one has followed, so that its duration is known.
struct EndedGeneration {
    members: usize,
    max_poll_interval_ms: Option<i64>,
    duration_ms: i64,
    members_afterwards: usize,
}

/// All generations but the present one, the oldest first.
fn ended_generations(generations: &[Generation]) -> impl DoubleEndedIterator<Item = EndedGeneration> {
    generations.windows(2).map(|pair| {
        let generation = &pair[0];
        let next = &pair[1];

        EndedGeneration {
            members: generation.members,
            max_poll_interval_ms: generation.max_poll_interval_ms,
            duration_ms: next.time_ms - generation.time_ms,
            members_afterwards: next.members,
        }
    })
}

/// Returns a cause if the group has rebalanced again and again, while a partition with records did not advance.
pub(super) fn rebalance_loop(evidence: &Evidence<'_>) -> Option<Cause> {
    let generations = generations_without_progress(evidence)?;
    let first = generations.first()?;
    let times = count_rebalances(generations);
    if times < MIN_REBALANCES || has_loop_ended(generations, evidence.now_ms) {
        return None;
    }

    if let Some(limit_ms) = exceeded_poll_interval_ms(generations) {
        return Some(Cause::PollIntervalExceeded { times, limit_ms });
    }

    // A partition without a commit counts as waiting although it may have nothing to read. So without the evidence of
    // the poll interval, some partition must be known to have lag.
    if !evidence.unignored_partitions().any(Progress::has_lag) {
        return None;
    }

    let observed_ms = evidence.now_ms - first.time_ms;
    Some(Cause::RepeatedRebalances { times, observed_ms })
}

/// The generations since the longest-waiting partition began to wait. `None` if no partition waits.
fn generations_without_progress<'a>(evidence: &Evidence<'a>) -> Option<&'a [Generation]> {
    let since_ms = evidence
        .unignored_partitions()
        .filter_map(|progress| waiting_since_ms(evidence, progress))
        .min()?;

    let group: &'a Group = evidence.group;
    let generations = &group.findings.generations;
    let first_index = generations.partition_point(|generation| generation.time_ms <= since_ms);
    Some(&generations[first_index..])
}

/// Whether the last rebalance is too long ago for the loop to be going on.
fn has_loop_ended(generations: &[Generation], now_ms: i64) -> bool {
    let Some(last) = generations.last() else {
        return true;
    };

    let since_last_ms = now_ms - last.time_ms;
    let poll_interval_ms = latest_poll_interval_ms(generations).unwrap_or(0);
    if since_last_ms > RECENT_MS.max(2 * poll_interval_ms) {
        return true;
    }

    // Process supervisors double the pause between restarts. If the group has been empty for much longer than before,
    // somebody has stopped the application.
    let longest_empty_ms = ended_generations(generations)
        .filter(|generation| generation.members == 0)
        .map(|generation| generation.duration_ms)
        .max()
        .unwrap_or(0);
    last.members == 0 && since_last_ms > (3 * longest_empty_ms).max(RESTART_ALLOWANCE_MS)
}

/// Returns the members' `max.poll.interval.ms` if it explains the loop.
///
/// A consumer that does not poll in time leaves when its poll interval is over. So the interval is blamed if the
/// typical generation has lasted from just under one interval up to three.
fn exceeded_poll_interval_ms(generations: &[Generation]) -> Option<i64> {
    let poll_interval_ms = latest_poll_interval_ms(generations)?;
    let typical_lifetime_ms = median(lifetimes_ms(generations))?;

    let suspicious_lifetimes_ms = (poll_interval_ms * 9 / 10)..(poll_interval_ms * 3);
    suspicious_lifetimes_ms
        .contains(&typical_lifetime_ms)
        .then_some(poll_interval_ms)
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
    let recent = ended_generations(&group.findings.generations)
        .rev()
        .filter(|generation| generation.members > 0)
        .take(MIN_REBALANCES);

    let emptied_early = recent.filter(|generation| {
        let is_short = generation
            .max_poll_interval_ms
            .is_some_and(|interval_ms| 2 * generation.duration_ms < interval_ms);
        is_short && generation.members_afterwards == 0
    });
    emptied_early.count() == MIN_REBALANCES
}

/// Since when a partition has had unread records without advancing, as far as that is known.
fn waiting_since_ms(evidence: &Evidence<'_>, progress: &Progress<'_>) -> Option<i64> {
    let row = progress.row;

    // With auto.offset.reset=latest, a healthy group has no commit in a quiet partition. So such a partition counts as
    // waiting only since the group's last commit in any partition, or since forever if there is none.
    if evidence.group.findings.causes.get(&row.partition) == Some(&lag::Cause::NeverCommitted) {
        return Some(progress.last_commit_of_group_ms.unwrap_or(i64::MIN));
    }

    // Only unread records can wait. An offset in a topic that the group no longer reads never advances.
    if row.lag? == 0 || progress.is_no_longer_read {
        return None;
    }

    // An open transaction explains the wait by itself, however often the group rebalances.
    if matches!(progress.next, Some(Next::OpenTransaction { .. })) {
        return None;
    }

    // A deployment also takes several rebalances, and can coincide with a short wait that has a harmless reason.
    let waiting_ms = progress.waiting_ms();
    let has_recovered_before = evidence
        .group
        .findings
        .earlier_standstills_ms
        .contains_key(&row.partition);
    let has_harmless_reason =
        progress.is_normal_pause(waiting_ms) || has_recovered_before || evidence.is_queued_behind_backlog(progress);
    if has_harmless_reason && waiting_ms < HARMLESS_WAIT_MS {
        return None;
    }

    // The wait began when the group reached its offset, or when the next record was written, whichever is later.
    let written_ms = row.lag_ms.map_or(i64::MIN, |age_ms| progress.now_ms - age_ms);
    Some(progress.offset_reached_ms()?.max(written_ms))
}

/// Counts the generations with members. A generation in which the group is larger or smaller than ever before is not
/// counted, because that is scaling. So the member counts 1, 2, 3, 4 count as no rebalance. The counts 1, 0, 1, 0, 1
/// count as two: the first generation never counts, because it has nothing to be compared with.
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
    ended_generations(generations)
        .filter(|generation| generation.members > 0)
        .map(|generation| generation.duration_ms)
        .collect()
}
