//! Decides whether to suggest skipping the record at which a consumer is stuck. Skipping loses the record, so it is the
//! last resort.

use super::progress::LONGEST_INTERVAL_MS;
use super::undecided::max_poll_interval_ms;
use super::{Evidence, Progress};
use crate::time::rough_duration;

/// Why it is too early to suggest a skip: a healthy consumer could still look the same.
#[derive(Debug, thiserror::Error)]
pub(super) enum TooEarly {
    #[error("too few commits are known to tell that one is overdue; give a --for that exceeds the commit interval")]
    UnknownInterval,
    #[error("the consumer keeps seeking back, and a retry may still succeed; give a --for that exceeds its retries")]
    Retrying,
    #[error(
        "the consumer may be working on a slow batch, for up to its max.poll.interval.ms of {}; check again then, or \
         give a --for that exceeds its longest batch",
        rough_duration(*limit_ms)
    )]
    SlowBatch { limit_ms: i64 },
    #[error("the group has recently stood still for {}, and then gone on; check again later", rough_duration(*length_ms))]
    RecoveredBefore { length_ms: i64 },
}

/// Whether to suggest skipping the next record of this partition.
pub(super) fn is_offered(evidence: &Evidence<'_>, progress: &Progress<'_>) -> bool {
    let observation = &evidence.observation;

    // If the group had members for only a part of the observation, they may not have had the time to commit.
    let is_intermittent = observation.membership.has_had_members && observation.membership.has_been_empty;
    let can_be_reset = evidence.group.kind() != Some("share");

    can_be_reset && !is_intermittent && observation.other_causes.is_empty() && too_early(evidence, progress).is_none()
}

/// Why the consumer of this partition may still be healthy. `None` if it has stood still for long enough.
pub(super) fn too_early(evidence: &Evidence<'_>, progress: &Progress<'_>) -> Option<TooEarly> {
    // The user has chosen the duration of the observation with `--for`, and so expects a commit within it.
    if evidence.observation.exceeds_commit_interval {
        return None;
    }

    if progress.retried_offset().is_some() {
        return Some(TooEarly::Retrying);
    }
    if let Some(&length_ms) = evidence
        .group
        .findings
        .earlier_standstills_ms
        .get(&progress.row.partition)
    {
        return Some(TooEarly::RecoveredBefore { length_ms });
    }

    // `attended_ms` is how long the offset has stood still while a consumer was running. If too few commits are known
    // to tell how long a normal pause is, it must exceed two of the longest commit intervals that count as normal.
    let attended_ms = progress.attended_ms();
    if progress.allowed_pause_ms().is_none() && attended_ms <= 2 * LONGEST_INTERVAL_MS {
        return Some(TooEarly::UnknownInterval);
    }

    // Even a consumer that keeps committing the same offset may be at work, with its partitions paused.
    let limit_ms = max_poll_interval_ms(evidence.group);
    (attended_ms <= limit_ms).then_some(TooEarly::SlowBatch { limit_ms })
}
