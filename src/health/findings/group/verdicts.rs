//! Derives the verdicts of a lag report from the rules of this folder, so that `kt lag`, `kt status` and the console
//! agree on a group.
//!
//! A report comes with a verdict for each partition, by the rules of the lag monitor Burrow, which see one partition at
//! a time. The rules here also see the rest of the group, so they can excuse a stall, or find one that Burrow's rules
//! miss. A group then is in error if `kt status` would report a problem for it.
//!
//! A partition "stands still" if its verdict is `Stall` (the same offset is committed again and again) or `Stop`
//! (commits have ended). `Evidence` describes a whole group, and `Progress` one of its partitions.
//!
//! If `__consumer_offsets` cannot be read, the report is "sampled": it has only the offsets at each poll, and not the
//! commits.

use kt_common::lag_policy::Policy;

use super::progress::MISSED_COMMITS;
use super::{Cause, Evidence, Progress, diagnose, members, partition};
use crate::findings::groups::id_of;
use crate::findings::{Id, Ignored, Severity, Snapshot};
use crate::lag::{self, Group, PartitionLag, Report, Verdict};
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

/// The new verdict of a partition, and the reason that the report gives for it.
struct Revision {
    verdict: Verdict,
    cause: Option<lag::Cause>,
}

impl Revision {
    const OK: Self = Self {
        verdict: Verdict::Ok,
        cause: None,
    };
    const STOP: Self = Self {
        verdict: Verdict::Stop,
        cause: None,
    };
}

/// Replaces the verdicts in `report` where the rules of this folder disagree. `policy` has the user's limits on lag.
pub fn revise_verdicts(report: &mut Report, policy: &Policy, sampling: Sampling) {
    // The rules get no evidence about the cluster here, only the report.
    let status = Status::default();
    let may_miss_commits = report.is_sampled && sampling == Sampling::MayMissCommits;

    // The groups are taken out of the report, so that they can be changed while the rules borrow the rest of it.
    let mut groups = std::mem::take(&mut report.groups);

    let snapshot = Snapshot::of(&status).with_groups(report);

    for group in groups.iter_mut().filter(|group| !group.is_share()) {
        revise_partitions(snapshot, group, policy, may_miss_commits);

        // This sees the revised partitions, as does every caller that lists the findings of the report.
        if let Some(problem) = problem_of(snapshot, group, policy) {
            set_problem(group, problem, policy);
        }
    }
    report.groups = groups;
}

fn revise_partitions(snapshot: Snapshot<'_>, group: &mut Group, policy: &Policy, may_miss_commits: bool) {
    let evidence = Evidence::new(snapshot, group, &Ignored::default());
    let revisions: Vec<_> = evidence
        .partitions
        .iter()
        .map(|progress| revise(&evidence, progress, policy, may_miss_commits))
        .collect();
    group.findings.has_standalone_consumer = evidence.is_committed_by_standalone_consumer();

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

/// The first finding about a group that fails `kt status`, unless the user allows all of the group's lag.
fn problem_of(snapshot: Snapshot<'_>, group: &Group, policy: &Policy) -> Option<Id> {
    let name = &group.name;
    let has_allowance = policy.allowed_lag.of(name).is_some() || policy.allowed_lag_ms.of(name).is_some();
    let is_behind = group.partitions.iter().any(|row| !is_lag_allowed(policy, name, row));
    if has_allowance && !is_behind && group.lag().is_some() && !group.partitions.is_empty() {
        return None;
    }

    let nothing_ignored = Ignored::default();
    let evidence = Evidence::new(snapshot, group, &nothing_ignored);
    let causes = diagnose(&evidence, &nothing_ignored).causes;

    let mut ids = causes.iter().filter_map(|cause| id_of(cause, &evidence));
    ids.find(|id| id.severity() > Severity::Risk)
}

fn set_problem(group: &mut Group, problem: Id, policy: &Policy) {
    group.findings.problem = Some(problem);

    // A rebalance loop holds up every partition with unread records, however harmless its commits look.
    if problem != Id::Rebalancing {
        return;
    }
    for row in &mut group.partitions {
        if row.verdict >= Verdict::Err || is_lag_allowed(policy, &group.name, row) {
            continue;
        }

        let cause = group.findings.causes.get(&row.partition);
        if !matches!(cause, Some(lag::Cause::Lost(_) | lag::Cause::LeftTopic)) {
            row.verdict = Verdict::Err;
            group.findings.causes.remove(&row.partition);
        }
    }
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
    let has_age_limit = policy.max_lag_ms.of(&group.name).is_some();
    let is_between_runs = evidence.schedule.is_some() && !has_age_limit;
    match group.findings.causes.get(&row.partition) {
        Some(lag::Cause::Abandoned) if is_between_runs => return Some(Revision::OK),
        Some(lag::Cause::Abandoned) | None => {}
        // Lost records and the user's thresholds count whatever the consumer does.
        Some(_) => return None,
    }

    // Burrow's rules take the commit of a tool for progress, and wait for as long as the known commits span.
    if members::has_stopped(evidence, progress) && !is_lag_allowed(policy, &group.name, row) {
        return Some(Revision::STOP);
    }

    if matches!(row.verdict, Verdict::Stall | Verdict::Stop) {
        let revision = milder_verdict(evidence, progress, may_miss_commits)?;
        // The standstill is excused, but the user's limit on the age cannot be checked without an age.
        if row.lag_ms.is_none() && has_age_limit {
            return Some(Revision {
                verdict: Verdict::Unknown,
                cause: Some(lag::Cause::NoAge),
            });
        }
        return Some(revision);
    }

    // Burrow's rules have seen no standstill, but the rules here may find one.
    let is_stuck = matches!(partition::cause(evidence, progress), Some(Cause::StuckRecord { .. }));
    let looks_harmless = matches!(row.verdict, Verdict::Ok | Verdict::Warn);
    if is_stuck && looks_harmless && !is_lag_allowed(policy, &group.name, row) {
        return Some(Revision {
            verdict: Verdict::Stall,
            cause: None,
        });
    }
    None
}

/// Whether the user allows this much lag, in records or in time. A lag that is unknown counts as allowed.
fn is_lag_allowed(policy: &Policy, group: &str, row: &PartitionLag) -> bool {
    let allowed_records = policy.allowed_lag.of(group).unwrap_or(0);
    if row.lag.is_none_or(|lag| lag <= allowed_records) {
        return true;
    }

    match (row.lag_ms, policy.allowed_lag_ms.of(group)) {
        (Some(age_ms), Some(allowed_ms)) => age_ms <= allowed_ms,
        _ => false,
    }
}

/// A milder verdict for a partition that stands still. `None` if nothing harmless explains the standstill.
fn milder_verdict(evidence: &Evidence<'_>, progress: &Progress<'_>, may_miss_commits: bool) -> Option<Revision> {
    let is_running = evidence.expects_progress_in(progress) || evidence.schedule.is_some();
    let is_stuck = partition::cause(evidence, progress).is_some_and(|cause| cause.is_problem());

    if is_running && !is_stuck {
        return Some(verdict_of_pause(evidence, progress, may_miss_commits));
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

    // Burrow's rules take the repeated commits of a tool for a consumer that makes no progress.
    let has_only_tools = progress.repeats_its_commit() && !is_running && !evidence.has_had_members();
    has_only_tools.then_some(Revision::STOP)
}

/// The verdict for a partition that stands still although its consumer runs and shows no sign of being stuck.
fn verdict_of_pause(evidence: &Evidence<'_>, progress: &Progress<'_>, may_miss_commits: bool) -> Revision {
    // Two samples cannot show that the consumer is busy with a backlog in another partition, because a few new records
    // look the same. So with samples, the verdict is never better than a warning.
    if may_miss_commits {
        return Revision {
            verdict: Verdict::Warn,
            cause: Some(lag::Cause::BetweenSamples),
        };
    }

    // The consumer is busy with a backlog in another partition, pauses no longer than usual, or is a scheduled job.
    let is_expected =
        evidence.is_queued_behind_backlog(progress) || progress.is_between_commits() || evidence.schedule.is_some();
    if is_expected {
        return Revision::OK;
    }

    Revision {
        verdict: Verdict::Warn,
        cause: Some(lag::Cause::MayBePause),
    }
}
