//! Decides whether to suggest skipping the record at which a consumer is stuck. Skipping loses the record, so it is the
//! last resort.
//!
//! [`Evidence`] is what is known about the group, and [`Progress`] about one of its partitions. The "observation" is
//! the time for which `kt groups explain` watches the group. The user can choose its length with `--for`.

use kt_common::time::rough_duration;

use super::progress::LONGEST_COMMIT_INTERVAL_MS;
use super::undecided::max_poll_interval_ms;
use super::{Evidence, Progress};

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

    // A skip is an offset reset, which is not suggested for share groups.
    let can_be_reset = evidence.group.kind() != Some("share");

    // A fault outside the group, such as an ACL or a quota, would stop the consumer at the next record too.
    let may_have_other_cause = !observation.other_causes.is_empty();

    can_be_reset && !is_intermittent && !may_have_other_cause && too_early(evidence, progress).is_none()
}

/// Why the consumer of this partition may still be healthy. `None` if it has stood still for long enough.
pub(super) fn too_early(evidence: &Evidence<'_>, progress: &Progress<'_>) -> Option<TooEarly> {
    // The user has chosen the duration of the observation with `--for`, and so expects a commit within it.
    if evidence.observation.has_explicit_duration {
        return None;
    }

    if progress.retry_loop_start().is_some() {
        return Some(TooEarly::Retrying);
    }

    let earlier_standstills_ms = &evidence.group.findings.earlier_standstills_ms;
    if let Some(&length_ms) = earlier_standstills_ms.get(&progress.row.partition) {
        return Some(TooEarly::RecoveredBefore { length_ms });
    }

    // If too few commits are known to tell how long a normal pause is, the standstill must exceed two of the longest
    // commit intervals that count as normal.
    let standstill_ms = progress.standstill_while_running_ms();
    let knows_commit_interval = progress.longest_normal_pause_ms().is_some();
    if !knows_commit_interval && standstill_ms <= 2 * LONGEST_COMMIT_INTERVAL_MS {
        return Some(TooEarly::UnknownInterval);
    }

    // Even a consumer that keeps committing the same offset may be at work, with its partitions paused.
    let limit_ms = max_poll_interval_ms(evidence.group);
    (standstill_ms <= limit_ms).then_some(TooEarly::SlowBatch { limit_ms })
}
