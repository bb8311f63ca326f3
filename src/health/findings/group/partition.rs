//! Finds out why a group does not advance in one partition.
//!
//! [`cause`] first checks for faults of the partition itself. If the group stands still there, the cause depends on
//! what it would read next, and on whether a consumer is assigned.
//!
//! [`Evidence`] is what is known about the group, and [`Progress`] about one of its partitions. A partition "stands
//! still" if records are waiting in it and its committed offset does not advance. The "observation" is the time for
//! which `kt groups explain` watches a group. `kt status` has none, and works only from the history of commits and
//! rebalances.

use super::progress::LONGEST_COMMIT_INTERVAL_MS;
use super::{Cause, Evidence, Next, Progress, is_undecided, pace, skip};
use crate::lag;

/// Consumers notice a new partition within the default `metadata.max.age.ms`, and then need a rebalance.
const DISCOVERY_MS: i64 = 6 * 60 * 1000;

/// The default `group.initial.rebalance.delay.ms`, by which a generation is later than its first join.
const INITIAL_REBALANCE_DELAY_MS: i64 = 3000;

/// Returns what holds the group back in this partition, or `None` if nothing does or the evidence is too weak.
pub(super) fn cause(evidence: &Evidence<'_>, progress: &Progress<'_>) -> Option<Cause> {
    let group = evidence.group;
    let partition = progress.row.partition.clone();
    if progress.observed.is_some_and(|observed| observed.is_offline) {
        return Some(Cause::OfflinePartition { partition });
    }

    match group.findings.causes.get(&partition) {
        Some(&lag::Cause::BeyondEnd { offset, end }) => return Some(Cause::OffsetBeyondEnd { partition, offset, end }),
        Some(&lag::Cause::Lost(offsets)) if group.is_certain_loss(offsets) => {
            return Some(Cause::OffsetDeleted { partition, offsets });
        }
        _ => {}
    }

    let is_blocked =
        progress.stands_still() || has_long_been_unassigned(evidence, progress) || is_locked_out(evidence, progress);
    if !is_blocked {
        // A partition that is not blocked may still get more records than its consumer can handle.
        return pace::hot_partition(evidence, progress);
    }

    // It is normal that the offset rests between two commits, and between two runs of a scheduled job.
    if progress.is_between_commits() || evidence.schedule.is_some() {
        return None;
    }

    // If kt could not read what comes next in the partition, it has nothing to blame.
    let next = progress.next.clone()?;
    match next {
        Next::CorruptBatch(error) => Some(Cause::CorruptBatch { partition, error }),
        Next::OpenTransaction { offset, blocker } => {
            Some(open_transaction(evidence, progress, offset, blocker.transactional_id))
        }
        Next::Record(offset) => cause_at_record(evidence, progress, offset),
    }
}

/// Finds out why the group does not get past an ordinary record. The record itself is blamed last, after every other
/// explanation has failed.
fn cause_at_record(evidence: &Evidence<'_>, progress: &Progress<'_>, offset: i64) -> Option<Cause> {
    if is_unassigned_in_stable_group(evidence, progress) {
        return Some(unassigned_cause(evidence, progress));
    }
    // The record is not at fault if no running consumer should have advanced here, as in a topic that is no longer
    // read.
    if !evidence.expects_progress_in(progress) {
        return None;
    }

    // The commit history alone may not tell a stuck consumer from one that has just started, or that often pauses.
    if !progress.was_observed() && is_undecided(evidence.group, progress.row, evidence.now_ms) {
        return None;
    }

    let partition = progress.row.partition.clone();

    // The consumer is busy with another partition's backlog, which is a problem only if it lasts.
    if evidence.is_queued_behind_backlog(progress) {
        let waiting_ms = progress.standstill_while_running_ms();
        return (waiting_ms > LONGEST_COMMIT_INTERVAL_MS).then_some(Cause::Starved { partition, waiting_ms });
    }

    if progress.start_if_never_committed().is_some() {
        return Some(Cause::NeverCommitted { partition, offset });
    }
    Some(stuck_record(evidence, progress, offset))
}

/// During a rebalance, it is normal that a partition has no member. So this holds only if no rebalance was seen.
fn is_unassigned_in_stable_group(evidence: &Evidence<'_>, progress: &Progress<'_>) -> bool {
    let is_stable = evidence.group.state == Some("Stable") && evidence.observation.membership.rebalances == 0;

    progress.row.member.is_none() && is_stable
}

/// Whether a partition has had unread records but no member for longer than consumers need to discover it. Such a
/// partition may have no commit, so `stands_still` cannot detect it.
fn has_long_been_unassigned(evidence: &Evidence<'_>, progress: &Progress<'_>) -> bool {
    let group = evidence.group;
    let age_ms = match group.findings.first_record_times_ms.get(&progress.row.partition) {
        Some(time_ms) => evidence.now_ms - time_ms,
        None => progress.waiting_ms(),
    };

    // Some clients have assignments in a format of their own, in which kt sees no partition at all.
    let are_assignments_visible = group.members.iter().any(|member| !member.assignment.is_empty());

    age_ms > DISCOVERY_MS
        && is_unassigned_in_stable_group(evidence, progress)
        && !progress.is_no_longer_read
        && are_assignments_visible
}

/// Whether a consumer with manual assignment has been locked out, because members have joined under its group id. The
/// members do not subscribe to its topic, so the topic looks as if it were no longer read, and `stands_still` may not
/// detect it.
fn is_locked_out(evidence: &Evidence<'_>, progress: &Progress<'_>) -> bool {
    progress.has_lag()
        && progress.is_no_longer_read
        && is_unassigned_in_stable_group(evidence, progress)
        && was_stopped_by_join(evidence.group, progress)
}

/// Tells apart the three reasons why a partition has no member.
fn unassigned_cause(evidence: &Evidence<'_>, progress: &Progress<'_>) -> Cause {
    let partition = progress.row.partition.clone();
    let mut assigned = evidence.group.members.iter().flat_map(|member| &member.assignment);

    if assigned.any(|other| other.topic == partition.topic) {
        Cause::OverlookedPartition { partition }
    } else if was_stopped_by_join(evidence.group, progress) {
        Cause::SharedGroupId { partition }
    } else {
        Cause::Unassigned { partition }
    }
}

/// Whether the regular commits of a client that was not a member ended when the first member joined.
///
/// For example, a client commits at 10 s, 15 s and 20 s while the group is empty, a member joins at 24 s, and no commit
/// follows. Kafka refuses the client's commits from then on.
fn was_stopped_by_join(group: &lag::Group, progress: &Progress<'_>) -> bool {
    let Some(last_commit) = progress.row.commits.last() else {
        return false;
    };

    // A generation is the outcome of one rebalance, with its time and its number of members.
    let generations = &group.findings.generations;
    let index = generations.partition_point(|generation| generation.time_ms <= last_commit.time_ms);
    let (before_commit, after_commit) = generations.split_at(index);
    let Some(join) = after_commit.first() else {
        return false;
    };

    // Without an earlier generation, members may still have joined before the part of `__consumer_offsets` that was
    // read. That is likely without an observation, because a check of all groups reads only a short tail. Such a check
    // therefore needs `is_first`, which says that the group is known to have had no members before.
    let was_empty = match before_commit.last() {
        Some(generation) => generation.members == 0,
        None => join.is_first || progress.was_observed(),
    };

    // If the client had already been silent for longer than usual at the join, something else has stopped it.
    let pause_ms = join.time_ms - last_commit.time_ms - INITIAL_REBALANCE_DELAY_MS;
    let was_still_committing = progress
        .longest_normal_pause_ms()
        .is_some_and(|longest_ms| pause_ms <= longest_ms);

    was_empty && join.members > 0 && was_still_committing
}

fn stuck_record(evidence: &Evidence<'_>, progress: &Progress<'_>, offset: i64) -> Cause {
    let member = progress.row.member.map(|index| &evidence.group.members[index]);

    Cause::StuckRecord {
        partition: progress.row.partition.clone(),
        offset,
        standing_ms: progress.standstill_ms(),
        consumer: member.map(|member| format!("{} on {}", member.client_id, member.host.trim_start_matches('/'))),
        knows_commit_interval: progress.longest_normal_pause_ms().is_some(),
        can_skip: skip::is_offered(evidence, progress),
    }
}

/// Tells apart three kinds of open transaction: one that is too young to be a problem, one that a fault of the cluster
/// may keep from ending, and any other.
fn open_transaction(
    evidence: &Evidence<'_>,
    progress: &Progress<'_>,
    offset: i64,
    transactional_id: Option<String>,
) -> Cause {
    let partition = progress.row.partition.clone();

    // A user who has chosen how long to watch expects a commit in that time. A transaction is then not excused for
    // being young.
    let may_be_excused = !evidence.observation.has_explicit_duration;

    match progress.transaction_age_ms() {
        Some(age_ms) if may_be_excused && age_ms <= LONGEST_COMMIT_INTERVAL_MS => Cause::YoungTransaction {
            partition,
            offset,
            transactional_id,
            age_ms,
        },
        _ if evidence.observation.cluster_may_block_transactions => Cause::HeldTransaction { partition, offset },
        _ => Cause::OpenTransaction {
            partition,
            offset,
            transactional_id,
        },
    }
}
