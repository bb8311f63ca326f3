//! Lists what the observation of a group could not establish, and computes how much longer to watch it. A group that
//! has no cause but has doubts is reported as unknown, not as healthy.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kt_client::wording::brief;
use kt_formats::TopicPartition;

use super::{Cause, Diagnosis, Evidence, OtherCause, Progress, skip};
use crate::findings::Id;

/// Kafka Streams commits every 30 seconds by default. This adds a margin.
const LONGEST_USUAL_PAUSE: Duration = Duration::from_secs(35);

/// An observation is extended for a group that commits at least once a minute.
const LONGEST_EXTENSION: Duration = Duration::from_secs(60);

/// Returns a sentence for each thing that could not be checked, or that the causes do not explain.
pub fn doubts(evidence: &Evidence<'_>, diagnosis: &Diagnosis) -> Vec<String> {
    let mut doubts = evidence.observation.gaps.clone();
    doubts.extend(evidence.group.findings.of_group.iter().map(ToString::to_string));

    let mut by_reason = BTreeMap::<String, Vec<&TopicPartition>>::new();
    for progress in unexplained(evidence, diagnosis) {
        if let Some(reason) = doubt(evidence, progress) {
            by_reason.entry(reason).or_default().push(&progress.row.partition);
        }
    }

    // A stuck record is in doubt while a healthy consumer could still look the same.
    for cause in &diagnosis.causes {
        if let Cause::StuckRecord { partition, .. } = cause
            && evidence.observation.other_causes.is_empty()
            && let Some(progress) = evidence.progress_in(partition)
            && let Some(reason) = skip::too_early(evidence, progress)
        {
            by_reason.entry(reason.to_string()).or_default().push(partition);
        }
    }

    for (reason, partitions) in by_reason {
        doubts.push(format!("{}: {reason}", brief(&partitions)));
    }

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

/// Whether a possible cause outside the group could be behind a cause that was found.
fn may_explain(evidence: &Evidence<'_>, other: &OtherCause, cause: &Cause) -> bool {
    if let OtherCause::Acl(_) | OtherCause::RefusedRequests(_) | OtherCause::MissingTopics(_) = other {
        return cause.may_follow_from_errors();
    }

    match cause {
        Cause::OpenTransaction { .. } => other.hides_transaction_log(),
        _ if cause.id() == Id::OpenTransaction => {
            evidence.observation.may_hold_transactions && other.is_cluster_fault()
        }
        _ => cause.is_symptom() || cause.id() == Id::Rebalancing,
    }
}

/// The partitions that may have lag, and that no cause accounts for.
fn unexplained<'e>(evidence: &'e Evidence<'e>, diagnosis: &Diagnosis) -> Vec<&'e Progress<'e>> {
    let causes = diagnosis.causes.iter().chain(&diagnosis.ignored);
    let is_all_explained = causes
        .clone()
        .any(|cause| cause.id() == Id::NoMembers || cause.holds_back_everything());
    if is_all_explained || evidence.schedule.is_some() {
        return Vec::new();
    }

    let explained: BTreeSet<_> = causes.filter_map(Cause::partition).collect();
    evidence
        .checked()
        .filter(|progress| progress.row.lag != Some(0) && !explained.contains(&progress.row.partition))
        .filter(|progress| !(progress.stands_still() && evidence.waits_its_turn(progress)))
        .collect()
}

/// Why a partition without a cause cannot be called healthy.
fn doubt(evidence: &Evidence<'_>, progress: &Progress<'_>) -> Option<String> {
    let row = progress.row;
    let sample = progress.sample?;

    if row.lag.is_none() {
        let cause = evidence.group.findings.causes.get(&row.partition);
        Some(cause.map_or("the lag is not known".to_owned(), ToString::to_string))
    } else if progress.stands_still() && progress.is_usual_pause() {
        let minutes = progress.allowed_pause_ms()?.unsigned_abs().div_ceil(60_000);
        Some(format!(
            "no progress, but the group has paused as long before; try --for {minutes}m"
        ))
    } else if row.committed() < sample.first_offset {
        Some("the offset went back, as after a reset or in a retry loop; try a longer --for".to_owned())
    } else {
        let is_unmeasured =
            row.committed() == sample.first_offset && sample.first_lag != Some(0) && row.lag >= sample.first_lag;
        is_unmeasured.then(|| "no progress was seen".to_owned())
    }
}

/// How much longer to watch a group that may only be waiting for its next commit.
pub fn time_to_be_sure(evidence: &Evidence<'_>, diagnosis: &Diagnosis) -> Option<Duration> {
    let mut times = Vec::new();

    for cause in &diagnosis.causes {
        match cause {
            Cause::StuckRecord {
                partition,
                knows_commit_interval: false,
                ..
            } => {
                let progress = evidence.progress_in(partition);
                times.extend(progress.and_then(|progress| rest_of_usual_pause(progress.attended_ms())));
                times.extend(progress.and_then(Progress::next_commit_in));
            }
            Cause::NeverCommitted { .. } => times.extend(rest_of_usual_pause(evidence.observation.duration_ms)),
            Cause::NoMembers { .. } if evidence.may_have_standalone_consumers() => {
                times.extend(evidence.standing_still().filter_map(Progress::next_commit_in))
            }
            _ => {}
        }
    }

    if diagnosis.causes.is_empty() {
        let pausing = unexplained(evidence, diagnosis).into_iter();
        times.extend(
            pausing
                .filter(|progress| progress.stands_still())
                .filter_map(Progress::next_commit_in),
        );
    }
    times.into_iter().filter(|time| *time <= LONGEST_EXTENSION).max()
}

fn rest_of_usual_pause(elapsed_ms: i64) -> Option<Duration> {
    LONGEST_USUAL_PAUSE.checked_sub(Duration::from_millis(elapsed_ms.unsigned_abs()))
}
