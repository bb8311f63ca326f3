//! The rules about a group's members: whether the group has any, and whether they keep rebalancing.
//!
//! [`Evidence`] is what is known about the group, and [`Progress`] about one of its partitions. The "observation" is
//! the time for which `kt groups explain` watches a group. `kt status` has none, and works only from the history of
//! commits and rebalances.

use kt_formats::TopicPartition;

use super::progress::LONGEST_COMMIT_INTERVAL_MS;
use super::rebalances::{MIN_REBALANCES, RESTART_ALLOWANCE_MS, do_members_leave_early, rebalance_loop};
use super::{Cause, Evidence, Next, Progress, eviction};
use crate::findings::Ignored;
use crate::lag::{self, Verdict};

/// Members that have committed this often were an application, and not someone taking a quick look at a topic.
const STEADY_COMMITS: usize = 10;

/// Finds the problems with the members: repeated or endless rebalances, and a group without any.
pub(super) fn causes(evidence: &Evidence<'_>, ignored: &Ignored) -> Vec<Cause> {
    let mut causes = Vec::new();

    // A scheduled job is expected to have no members between its runs.
    if evidence.schedule.is_some() {
        return causes;
    }

    causes.extend(rebalance_problem(evidence).map(|cause| with_blocking_record(evidence, cause)));

    // A rebalance loop explains why the group is empty at times. So an empty group is reported only if no loop was
    // found, or if the user ignores it.
    if causes.iter().all(|cause| ignored.has_cause(cause)) {
        causes.extend(eviction::cause(evidence).or_else(|| no_members(evidence)));
    }
    causes
}

fn rebalance_problem(evidence: &Evidence<'_>) -> Option<Cause> {
    let membership = &evidence.observation.membership;
    let observed_ms = evidence.observation.duration_ms;
    let has_advanced = evidence.has_advanced();

    if !has_advanced && let Some(cause) = rebalance_loop(evidence) {
        return Some(cause);
    }
    if !has_advanced && membership.was_always_rebalancing {
        return Some(Cause::UnfinishedRebalance { observed_ms });
    }

    // Each member that a healthy, advancing group has added accounts for one rebalance.
    let times = membership.rebalances;
    let scale_outs = if has_advanced { membership.growth } else { 0 };
    (times >= MIN_REBALANCES + scale_outs).then_some(Cause::RepeatedRebalances { times, observed_ms })
}

fn no_members(evidence: &Evidence<'_>) -> Option<Cause> {
    let group = evidence.group;
    if !group.members.is_empty() || evidence.has_standalone_consumers() {
        return None;
    }

    let has_never_committed = group.findings.of_group == Some(lag::Cause::NeverCommitted);
    let has_waiting_records = evidence
        .unignored_partitions()
        .any(|progress| needs_a_consumer(evidence, progress));
    if !has_never_committed && !has_waiting_records {
        return None;
    }

    // The oldest unread record is named, because an application that waits for its next restart may have crashed on it.
    // That does not apply if the observation has seen members.
    let oldest_unread = if evidence.has_had_members() {
        None
    } else {
        oldest_unread(evidence)
    };
    Some(Cause::NoMembers { oldest_unread })
}

/// Whether a partition's unread records justify reporting that the group has no members.
fn needs_a_consumer(evidence: &Evidence<'_>, progress: &Progress<'_>) -> bool {
    if !progress.was_observed() {
        return progress.row.verdict == Verdict::Stop
            || has_stopped(evidence, progress)
            || has_waited_too_long(evidence.group, progress);
    }
    if progress.stands_still() {
        // If the lookup of the next record has failed, the lag may be only a transaction marker.
        return progress.next.is_some();
    }
    progress.has_lag()
}

/// Whether the history of commits shows that a partition has unread records, and no consumer any more.
pub(super) fn has_stopped(evidence: &Evidence<'_>, progress: &Progress<'_>) -> bool {
    let group = evidence.group;

    let may_be_consumed =
        evidence.has_had_members() || evidence.schedule.is_some() || evidence.has_pace_of_consumer(progress);
    if may_be_consumed || group.findings.is_sampled || !progress.has_lag() {
        return false;
    }

    is_last_commit_of_tool(group, progress) || has_waited_too_long(group, progress)
}

/// Whether the last commit, which does not have the pace of a consumer, was made while the group had no members.
fn is_last_commit_of_tool(group: &lag::Group, progress: &Progress<'_>) -> bool {
    let Some(last) = progress.row.commits.last() else {
        return false;
    };

    // A standalone consumer of a quiet topic commits at no regular pace either, but it leaves no record unread.
    let only_stores_offsets = group.protocol_type.is_empty();
    if only_stores_offsets {
        let silence_ms = progress.now_ms - last.time_ms;
        return progress.row.lag_ms.is_none_or(|age_ms| age_ms > silence_ms);
    }

    let last_rebalance = group.findings.generations.last();
    last_rebalance.is_some_and(|emptied| emptied.members == 0 && last.time_ms > emptied.time_ms)
}

/// Whether the history of commits shows that a partition's records have been waiting for longer than a consumer pauses.
fn has_waited_too_long(group: &lag::Group, progress: &Progress<'_>) -> bool {
    // An application that has been committing steadily gets only the time to restart. A group has a protocol type if
    // members have joined it.
    let was_steady_application = !group.protocol_type.is_empty() && progress.row.commits.len() >= STEADY_COMMITS;
    if was_steady_application {
        return progress.has_lag() && progress.waiting_ms() > RESTART_ALLOWANCE_MS;
    }

    // If `__consumer_offsets` cannot be read, each poll of the offsets stands in for a commit. So a single commit does
    // not prove that anybody commits.
    let is_committing = progress.row.commits.len() > 1 && progress.may_commit_again();
    let has_old_record = progress
        .row
        .lag_ms
        .is_some_and(|age_ms| age_ms > LONGEST_COMMIT_INTERVAL_MS);
    has_old_record && !is_committing
}

/// Turns repeated rebalances into a crash loop if there is an unread record to blame. Consumers that come and go
/// without getting past a record may be crashing on it.
fn with_blocking_record(evidence: &Evidence<'_>, cause: Cause) -> Cause {
    // Skipping loses the record, so it is an option only if no outside cause is left and a slow batch is ruled out.
    let can_skip = evidence.observation.other_causes.is_empty() && do_members_leave_early(evidence.group);

    match (cause, oldest_unread(evidence)) {
        (Cause::RepeatedRebalances { times, observed_ms }, Some((partition, offset))) => Cause::CrashLoop {
            times,
            observed_ms,
            partition,
            offset,
            can_skip,
        },
        (cause, _) => cause,
    }
}

/// The partition and offset of the oldest unread record. Partitions that have lost unread records are left out.
fn oldest_unread(evidence: &Evidence<'_>) -> Option<(TopicPartition, i64)> {
    let oldest = evidence
        .unignored_partitions()
        .filter(|progress| evidence.group.lost_in(progress.row).unwrap_or(0) == 0)
        .max_by_key(|progress| progress.row.lag_ms)?;

    match oldest.next {
        Some(Next::Record(offset)) => Some((oldest.row.partition.clone(), offset)),
        _ => None,
    }
}
