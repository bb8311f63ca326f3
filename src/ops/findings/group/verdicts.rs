//! Revises the verdicts of a lag report with the rules of this folder, so that `kt lag` and `kt status` agree on
//! whether a running consumer is stuck.
//!
//! A report comes with Burrow's verdicts, which see one partition at a time. The rules here also see the rest of the
//! group, so they can excuse a stall, or find one that Burrow's rules miss.
//!
//! A partition "stands still" if its verdict is `Stall` (the same offset is committed again and again) or `Stop`
//! (commits have ended). `Evidence` describes a whole group, and `Progress` one of its partitions.

use super::progress::MISSED_COMMITS;
use super::{Cause, Evidence, Progress, partition};
use crate::findings::{Ignored, Snapshot};
use crate::lag::{self, Policy, Report, Verdict};
use crate::status::Status;

/// The default `commit.interval.ms` of Kafka Streams.
const SLOW_COMMIT_INTERVAL_MS: i64 = 30_000;

/// How to interpret two equal samples of an offset, when `__consumer_offsets` cannot be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Sampling {
    /// The samples may be closer together than the group's commits, so equal offsets prove nothing.
    MayMissCommits,
    /// The user has chosen the interval, and so expects a commit within it.
    ExceedsCommitInterval,
}

struct Revision {
    verdict: Verdict,
    cause: Option<lag::Cause>,
}

impl Revision {
    const OK: Self = Self {
        verdict: Verdict::Ok,
        cause: None,
    };
}

pub fn revise_verdicts(report: &mut Report, policy: &Policy, sampling: Sampling) {
    let status = Status::default();
    let may_miss_commits = report.is_sampled && sampling == Sampling::MayMissCommits;
    let mut groups = std::mem::take(&mut report.groups);

    for group in groups.iter_mut().filter(|group| !group.is_share()) {
        let evidence = Evidence::new(Snapshot::of(&status).with_groups(report), group, &Ignored::default());
        let revisions: Vec<_> = evidence
            .partitions
            .iter()
            .map(|progress| revise(&evidence, progress, policy, may_miss_commits))
            .collect();

        for (row, revision) in group.partitions.iter_mut().zip(revisions) {
            let Some(Revision { verdict, cause }) = revision else {
                continue;
            };

            row.verdict = verdict;
            match cause {
                Some(cause) => group.findings.causes.insert(row.partition.clone(), cause),
                None => group.findings.causes.remove(&row.partition),
            };
        }
    }
    report.groups = groups;
}

/// The new verdict of a partition, or `None` if its verdict stands.
fn revise(
    evidence: &Evidence<'_>,
    progress: &Progress<'_>,
    policy: &Policy,
    may_miss_commits: bool,
) -> Option<Revision> {
    let group = evidence.group;
    let row = progress.row;

    // A job that runs on a schedule has no members between its runs, so it only looks abandoned. That excuse does not
    // apply if the user has limited the age of its unread records.
    let is_between_runs = evidence.schedule.is_some() && policy.max_lag_ms.of(&group.name).is_none();
    match group.findings.causes.get(&row.partition) {
        Some(lag::Cause::Abandoned) if is_between_runs => return Some(Revision::OK),
        // Lost records and the user's thresholds count whatever the consumer does.
        Some(_) => return None,
        None => {}
    }

    if matches!(row.verdict, Verdict::Stall | Verdict::Stop) {
        let revision = excuse(evidence, progress, may_miss_commits)?;
        // The standstill is excused, but the user's limit on the age cannot be checked without an age.
        if row.lag_ms.is_none() && policy.max_lag_ms.of(&group.name).is_some() {
            return Some(Revision {
                verdict: Verdict::Unknown,
                cause: Some(lag::Cause::NoAge),
            });
        }
        return Some(revision);
    }

    // Burrow's rules have seen no standstill. The verdict becomes `Stall` if the rules here find one, unless the user
    // allows this much lag, in records or in time. `None` is less than any `Some`, so an unknown lag is allowed, and an
    // unset `allowed_lag_ms` allows nothing.
    let is_allowed = row.lag <= policy.allowed_lag.of(&group.name).or(Some(0))
        || (row.lag_ms.is_some() && row.lag_ms <= policy.allowed_lag_ms.of(&group.name));
    let is_stuck = matches!(partition::cause(evidence, progress), Some(Cause::StuckRecord { .. }));

    (is_stuck && !is_allowed && row.verdict <= Verdict::Warn).then_some(Revision {
        verdict: Verdict::Stall,
        cause: None,
    })
}

/// A milder verdict for a partition that stands still. `None` if nothing harmless explains the standstill.
fn excuse(evidence: &Evidence<'_>, progress: &Progress<'_>, may_miss_commits: bool) -> Option<Revision> {
    let is_running = evidence.is_consumed(progress) || evidence.schedule.is_some();
    let is_stuck = partition::cause(evidence, progress).is_some_and(|cause| cause.is_problem());

    // Two samples cannot show that the consumer is busy with a backlog in another partition, because a few new records
    // look the same. So with samples, the verdict is never better than a warning.
    if is_running && !is_stuck && may_miss_commits {
        return Some(Revision {
            verdict: Verdict::Warn,
            cause: Some(lag::Cause::BetweenSamples),
        });
    }

    if is_running && !is_stuck {
        // The consumer is busy with a backlog in another partition, pauses no longer than usual, or is a scheduled job.
        let is_expected = evidence.waits_its_turn(progress) || progress.is_usual_pause() || evidence.schedule.is_some();

        return Some(if is_expected {
            Revision::OK
        } else {
            Revision {
                verdict: Verdict::Warn,
                cause: Some(lag::Cause::MayBePause),
            }
        });
    }

    // The consumer seems stuck or absent, but it may just commit less often than it was sampled.
    if may_miss_commits && (is_running || evidence.may_have_standalone_consumers()) {
        // If even the oldest unread record is young, the group had caught up a few commits ago.
        let is_recent = progress
            .row
            .lag_ms
            .is_some_and(|age_ms| age_ms < MISSED_COMMITS * SLOW_COMMIT_INTERVAL_MS);
        let verdict = if is_recent { Verdict::Warn } else { Verdict::Unknown };

        return Some(Revision {
            verdict,
            cause: Some(lag::Cause::BetweenSamples),
        });
    }
    None
}
