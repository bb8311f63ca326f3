//! Lists what the observation of a group could not establish, and computes how much longer to watch it. A group that
//! has no cause but has doubts is reported as unknown, not as healthy.
//!
//! The observation is the time for which `kt groups explain` watches the group. [`Evidence`] is what is known about the
//! group, and [`Progress`] about one of its partitions. The [`Diagnosis`] has the causes that the rules have found. A
//! partition "stands still" if records are waiting in it and its committed offset does not advance.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kt_client::wording::brief;
use kt_formats::TopicPartition;

use super::{Cause, Diagnosis, Evidence, OtherCause, Progress, skip};
use crate::findings::Id;

/// Kafka Streams commits every 30 seconds by default. This adds a margin.
const LONGEST_DEFAULT_COMMIT_INTERVAL: Duration = Duration::from_secs(35);

/// An observation is extended for a group that commits at least once a minute.
const LONGEST_EXTENSION: Duration = Duration::from_secs(60);

/// Returns a sentence for each thing that could not be checked, or that the causes do not explain.
pub fn doubts(evidence: &Evidence<'_>, diagnosis: &Diagnosis) -> Vec<String> {
    let mut doubts = evidence.observation.failed_checks.clone();
    doubts.extend(evidence.group.findings.of_group.iter().map(ToString::to_string));
    doubts.extend(doubts_about_partitions(evidence, diagnosis));

    // A group whose state is unknown must not count as healthy, so it gets a doubt if nothing else is reported.
    if evidence.group.state.is_none() && doubts.is_empty() && diagnosis.causes.is_empty() {
        doubts.push("the coordinator does not respond".to_owned());
    }

    // A possible cause outside the group is mentioned only if something is in doubt, or if it could explain a cause.
    let has_doubts = !doubts.is_empty();
    for other in &evidence.observation.other_causes {
        if has_doubts || diagnosis.causes.iter().any(|cause| may_explain(evidence, other, cause)) {
            doubts.push(other.to_string());
        }
    }
    doubts
}

/// Returns a sentence for each reason why partitions are in doubt, with the names of those partitions.
fn doubts_about_partitions(evidence: &Evidence<'_>, diagnosis: &Diagnosis) -> Vec<String> {
    let mut by_reason = BTreeMap::<String, Vec<&TopicPartition>>::new();
    for progress in unexplained_partitions(evidence, diagnosis) {
        if let Some(reason) = why_not_known_healthy(evidence, progress) {
            by_reason.entry(reason).or_default().push(&progress.row.partition);
        }
    }

    // Even a partition with the cause `StuckRecord` is in doubt while a healthy consumer could still look the same.
    for cause in &diagnosis.causes {
        if let Cause::StuckRecord { partition, .. } = cause
            && evidence.observation.other_causes.is_empty()
            && let Some(progress) = evidence.progress_in(partition)
            && let Some(reason) = skip::too_early(evidence, progress)
        {
            by_reason.entry(reason.to_string()).or_default().push(partition);
        }
    }

    by_reason
        .into_iter()
        .map(|(reason, partitions)| format!("{}: {reason}", brief(&partitions)))
        .collect()
}

/// Whether a possible cause outside the group could be behind a cause that was found.
fn may_explain(evidence: &Evidence<'_>, other: &OtherCause, cause: &Cause) -> bool {
    if let OtherCause::Acl(_) | OtherCause::RefusedRequests(_) | OtherCause::MissingTopics(_) = other {
        return cause.may_follow_from_errors();
    }

    // A transaction that seems to hang may only be unable to end, because `__transaction_state` takes no writes.
    if matches!(cause, Cause::OpenTransaction { .. }) {
        return other.hides_transaction_log();
    }

    // Unlike the variant above, this id also covers the remaining causes about transactions, such as a young
    // transaction or one that holds offsets.
    if cause.id() == Id::OpenTransaction {
        return evidence.observation.cluster_may_block_transactions && other.is_cluster_fault();
    }

    cause.is_symptom() || cause.id() == Id::Rebalancing
}

/// The partitions that may have lag, and that no cause accounts for.
fn unexplained_partitions<'e>(evidence: &'e Evidence<'e>, diagnosis: &Diagnosis) -> Vec<&'e Progress<'e>> {
    let causes = diagnosis.causes.iter().chain(&diagnosis.ignored);
    let is_all_explained = causes
        .clone()
        .any(|cause| cause.id() == Id::NoMembers || cause.stops_whole_group());
    // A job that runs at regular times is expected to have lag between its runs.
    let runs_on_schedule = evidence.schedule.is_some();
    if is_all_explained || runs_on_schedule {
        return Vec::new();
    }

    let explained: BTreeSet<_> = causes.filter_map(Cause::partition).collect();
    evidence
        .unignored_partitions()
        .filter(|progress| progress.row.lag != Some(0) && !explained.contains(&progress.row.partition))
        .filter(|progress| !(progress.stands_still() && evidence.is_queued_behind_backlog(progress)))
        .collect()
}

/// Why a partition without a cause cannot be called healthy. `None` if it can, or if the group was not observed.
fn why_not_known_healthy(evidence: &Evidence<'_>, progress: &Progress<'_>) -> Option<String> {
    let row = progress.row;
    let observed = progress.observed?;

    let Some(lag) = row.lag else {
        return Some(match evidence.group.findings.causes.get(&row.partition) {
            Some(reason) => reason.to_string(),
            None => "the lag is not known".to_owned(),
        });
    };

    if progress.stands_still() && progress.is_between_commits() {
        let minutes = progress.longest_normal_pause_ms()?.unsigned_abs().div_ceil(60_000);
        return Some(format!(
            "no progress, but the group has paused as long before; try --for {minutes}m"
        ));
    }

    // An offset that has been deleted (`None`) compares as less than any other, so it has gone back too.
    if row.committed() < observed.first_offset {
        return Some("the offset went back, as after a reset or in a retry loop; try a longer --for".to_owned());
    }

    // With the same offset, a partition still counts as healthy if it had no lag at first, or if its lag has shrunk.
    let has_same_offset = row.committed() == observed.first_offset;
    let may_have_kept_its_lag = observed
        .first_lag
        .is_none_or(|first_lag| first_lag != 0 && lag >= first_lag);
    (has_same_offset && may_have_kept_its_lag).then(|| "no progress was seen".to_owned())
}

/// How much longer to watch a group that may only be waiting for its next commit. `None` if that would not help.
///
/// The result is the longest wait that does not exceed `LONGEST_EXTENSION`. For example, if commits are expected in 10,
/// 40 and 90 seconds, it is 40 seconds.
pub fn extra_observation_time(evidence: &Evidence<'_>, diagnosis: &Diagnosis) -> Option<Duration> {
    let mut waits = Vec::new();

    for cause in &diagnosis.causes {
        match cause {
            Cause::StuckRecord {
                partition,
                knows_commit_interval: false,
                ..
            } => {
                if let Some(progress) = evidence.progress_in(partition) {
                    waits.extend(rest_of_default_interval(progress.standstill_while_running_ms()));
                    waits.extend(progress.next_commit_in());
                }
            }
            Cause::NeverCommitted { .. } => waits.extend(rest_of_default_interval(evidence.observation.duration_ms)),
            Cause::NoMembers { .. } if evidence.may_have_standalone_consumers() => waits.extend(
                evidence
                    .partitions_standing_still()
                    .filter_map(Progress::next_commit_in),
            ),
            _ => {}
        }
    }

    if diagnosis.causes.is_empty() {
        for progress in unexplained_partitions(evidence, diagnosis) {
            if progress.stands_still() {
                waits.extend(progress.next_commit_in());
            }
        }
    }
    waits.into_iter().filter(|wait| *wait <= LONGEST_EXTENSION).max()
}

/// How long it can still take until a client with default settings commits. `None` if it should have done so.
fn rest_of_default_interval(elapsed_ms: i64) -> Option<Duration> {
    LONGEST_DEFAULT_COMMIT_INTERVAL.checked_sub(Duration::from_millis(elapsed_ms.unsigned_abs()))
}
