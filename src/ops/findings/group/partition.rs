//! Finds out why a group does not advance in one partition.
//!
//! [`cause`] first checks for faults of the partition itself. If the group stands still there, the cause depends on
//! what it would read next, and on whether a consumer is assigned.

use super::progress::LONGEST_INTERVAL_MS;
use super::{Cause, Evidence, Next, Progress, is_undecided, pace, skip};
use crate::lag;

/// Consumers notice a new partition within the default `metadata.max.age.ms`, and then need a rebalance.
const DISCOVERY_MS: i64 = 6 * 60 * 1000;

/// The default `group.initial.rebalance.delay.ms`, by which a generation is later than its first join.
const INITIAL_REBALANCE_DELAY_MS: i64 = 3000;

pub(super) fn cause(evidence: &Evidence<'_>, progress: &Progress<'_>) -> Option<Cause> {
    let group = evidence.group;
    let partition = progress.row.partition.clone();
    if progress.sample.is_some_and(|sample| sample.is_offline) {
        return Some(Cause::OfflinePartition { partition });
    }

    match group.findings.causes.get(&partition) {
        Some(&lag::Cause::BeyondEnd { offset, end }) => return Some(Cause::OffsetBeyondEnd { partition, offset, end }),
        Some(&lag::Cause::Lost(offsets)) if group.is_certain_loss(offsets) => {
            return Some(Cause::OffsetDeleted { partition, offsets });
        }
        _ => {}
    }

    if !progress.stands_still() && !has_long_been_unassigned(evidence, progress) && !is_locked_out(evidence, progress) {
        return pace::hot_partition(evidence, progress);
    }
    if progress.is_usual_pause() || evidence.schedule.is_some() {
        return None;
    }

    // The first arm that matches wins. The last one blames the record, after every other explanation has failed.
    match progress.next.clone()? {
        Next::CorruptBatch(error) => Some(Cause::CorruptBatch { partition, error }),
        Next::OpenTransaction { offset, blocker } => {
            Some(open_transaction(evidence, progress, offset, blocker.transactional_id))
        }
        Next::Record(_) if is_unassigned(evidence, progress) => Some(unassigned(evidence, progress)),
        Next::Record(_) if !evidence.is_consumed(progress) => None,
        // The group was not observed (no `sample`), and its commit history is not enough to be sure.
        Next::Record(_) if progress.sample.is_none() && is_undecided(group, progress.row, evidence.now_ms) => None,
        // The consumer is busy with another partition's backlog, which is a problem only if it lasts.
        Next::Record(_) if evidence.waits_its_turn(progress) => {
            let waiting_ms = progress.attended_ms();

            (waiting_ms > LONGEST_INTERVAL_MS).then_some(Cause::Starved { partition, waiting_ms })
        }
        Next::Record(offset) if progress.uncommitted_from().is_some() => {
            Some(Cause::NeverCommitted { partition, offset })
        }
        Next::Record(offset) => Some(stuck_record(evidence, progress, offset)),
    }
}

fn is_unassigned(evidence: &Evidence<'_>, progress: &Progress<'_>) -> bool {
    let is_settled = evidence.group.state == Some("Stable") && evidence.observation.membership.rebalances == 0;

    progress.row.member.is_none() && is_settled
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
    age_ms > DISCOVERY_MS
        && is_unassigned(evidence, progress)
        && !progress.is_leftover
        && group.members.iter().any(|member| !member.assignment.is_empty())
}

/// Whether a consumer with manual assignment has been locked out, because members have joined under its group id. The
/// members do not subscribe to its topic, so its offset looks like a leftover, and `stands_still` may not detect it.
fn is_locked_out(evidence: &Evidence<'_>, progress: &Progress<'_>) -> bool {
    progress.row.lag > Some(0)
        && progress.is_leftover
        && is_unassigned(evidence, progress)
        && was_stopped_by_join(evidence.group, progress)
}

fn unassigned(evidence: &Evidence<'_>, progress: &Progress<'_>) -> Cause {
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
fn was_stopped_by_join(group: &lag::Group, progress: &Progress<'_>) -> bool {
    let Some(commit) = progress.row.commits.last() else {
        return false;
    };

    // Each rebalance ends in a generation. They are split into those before and after the partition's last commit.
    let generations = &group.findings.generations;
    let (earlier, later) =
        generations.split_at(generations.partition_point(|generation| generation.time_ms <= commit.time_ms));
    let Some(next) = later.first() else {
        return false;
    };

    // Without an earlier generation, members may still have joined before the part of `__consumer_offsets` that was
    // read. That is likely in a check of all groups (no `sample`), which reads only a short tail. Such a check
    // therefore needs `is_first`, which says that the group is known to have had no members before.
    let was_empty = match earlier.last() {
        Some(generation) => generation.members == 0,
        None => next.is_first || progress.sample.is_some(),
    };

    // If the client had already been silent for longer than usual at the join, something else has stopped it.
    let pause_ms = next.time_ms - commit.time_ms - INITIAL_REBALANCE_DELAY_MS;
    was_empty && next.members > 0 && progress.allowed_pause_ms().is_some_and(|allowed| pause_ms <= allowed)
}

fn stuck_record(evidence: &Evidence<'_>, progress: &Progress<'_>, offset: i64) -> Cause {
    let member = progress.row.member.map(|index| &evidence.group.members[index]);

    Cause::StuckRecord {
        partition: progress.row.partition.clone(),
        offset,
        standing_ms: progress.standing_ms(),
        consumer: member.map(|member| format!("{} on {}", member.client_id, member.host.trim_start_matches('/'))),
        knows_commit_interval: progress.allowed_pause_ms().is_some(),
        can_skip: skip::is_offered(evidence, progress),
    }
}

fn open_transaction(
    evidence: &Evidence<'_>,
    progress: &Progress<'_>,
    offset: i64,
    transactional_id: Option<String>,
) -> Cause {
    let partition = progress.row.partition.clone();

    // `exceeds_commit_interval` means that the user has chosen how long to watch, and expects a commit in that time. A
    // transaction is then not excused for being young.
    match progress.transaction_age_ms() {
        Some(age_ms) if age_ms <= LONGEST_INTERVAL_MS && !evidence.observation.exceeds_commit_interval => {
            Cause::YoungTransaction {
                partition,
                offset,
                transactional_id,
                age_ms,
            }
        }
        _ if evidence.observation.may_hold_transactions => Cause::HeldTransaction { partition, offset },
        _ => Cause::OpenTransaction {
            partition,
            offset,
            transactional_id,
        },
    }
}
