//! Computes the lag and the verdict of a partition from the evidence that the tracker has gathered. It sends no
//! requests.
//!
//! Start at [`Judge::partition`]. A partition that is behind first gets a verdict from its commit history, by the
//! rules of Burrow, LinkedIn's lag monitor. Lost records, the user's thresholds and missing evidence can then override
//! that verdict. A `row` is the partition's entry in the report: its committed offset, recent commits and member.
//!
//! Verdicts are ordered from best to worst: `Ok`, `Warn`, `Unknown`, `Err`, `Stop` (no more commits), `Stall` (always
//! the same offset) and `Rewind`. A "marker" is the commit or abort marker of a transaction. It takes an offset, but no
//! consumer receives it, so a consumer that has caught up can still have a lag of 1.

use std::collections::HashSet;
use std::ops::Range;
use std::sync::Arc;

use kt_common::lag_policy::Policy;
use kt_formats::check::Truth;
use kt_formats::check::caught_up::{PartitionFacts, UnknownPosition};

use super::history::{Ends, Unread};
use super::{Cause, Commit, Group, PartitionLag, Rules, Verdict, trend};

/// How long a group with members may go without a commit before it can count as stopped. Without this allowance, a few
/// commits in quick succession would make Burrow's rules take any pause for a stop.
const ALLOWED_PAUSE_WITH_MEMBERS_MS: i64 = 10_000;
/// The same allowance for a group that commits without having members.
const ALLOWED_PAUSE_WITHOUT_MEMBERS_MS: i64 = 2_000;

/// How the partitions of one group are judged in one round.
pub struct Judge {
    pub rules: Rules,
    /// Unread records up to this age count as no lag.
    allowed_lag_ms: Option<i64>,
    /// A group with more unread records in total is in error.
    max_lag: Option<i64>,
    /// A partition with an older unread record is in error.
    max_lag_ms: Option<i64>,
    now_ms: i64,
    is_share: bool,
    has_members: bool,
    /// Whether its consumers assign their own partitions, as Flink's do, so that it never has members.
    assigns_own_partitions: bool,
    /// The topics that are assigned to the members. `None` unless the group is stable and has an assignment.
    assigned_topics: Option<HashSet<Arc<str>>>,
    /// Whether an offset may be a marker or an aborted record.
    may_have_transactions: bool,
}

/// What is known about a partition in addition to its [`PartitionLag`] row.
pub struct Evidence<'a> {
    /// The start and end offsets of the log. `None` if the leader did not report them.
    pub bounds: Option<Range<i64>>,
    /// The lag that the broker reports for a share group.
    pub reported_lag: Option<i64>,
    /// The result of the search for the first unread record. `None` if there was no search, or it was not authorized.
    pub unread: Option<Unread>,
    pub has_search_timed_out: bool,
    /// The lowest of the recent end offsets.
    pub least_end: Option<i64>,
    /// Whether the verdict of the previous round was `Warn`.
    pub was_warned: bool,
    /// The recent end offsets, from which the age is estimated if no record was read. Only a monitor provides them.
    pub ends: Option<&'a Ends>,
}

impl Evidence<'_> {
    /// The time of the first unread record, which is at `offset`. It is estimated if the record was not read.
    fn record_time_ms(&self, offset: i64) -> Option<i64> {
        let timestamp = self.unread.and_then(|unread| unread.time_ms);
        timestamp.or_else(|| self.ends?.arrival_ms(offset))
    }
}

/// The result for one partition.
pub struct Ruling {
    pub lag: Option<i64>,
    /// The age of the oldest unread record.
    pub lag_ms: Option<i64>,
    /// How many offsets were deleted before the group read them.
    pub lost: i64,
    pub verdict: Verdict,
    pub cause: Option<Cause>,
}

impl Ruling {
    const CAUGHT_UP: Self = Self {
        lag: Some(0),
        lag_ms: Some(0),
        lost: 0,
        verdict: Verdict::Ok,
        cause: None,
    };

    fn unknown(cause: Cause) -> Self {
        Self {
            lag: None,
            lag_ms: None,
            lost: 0,
            verdict: Verdict::Unknown,
            cause: Some(cause),
        }
    }

    fn with_verdict(self, verdict: Verdict, cause: Cause) -> Self {
        Self {
            verdict,
            cause: Some(cause),
            ..self
        }
    }
}

impl Judge {
    pub fn new(group: &Group, rules: Rules, policy: &Policy, now_ms: i64, may_have_transactions: bool) -> Self {
        let assigned = group.members.iter().flat_map(|member| &member.assignment);
        let assigned: HashSet<Arc<str>> = assigned.map(|tp| tp.topic.clone()).collect();
        let has_stable_assignment = group.state == Some("Stable") && !assigned.is_empty();
        let allowed_lag = policy.allowed_lag.of(&group.name).unwrap_or(rules.allowed_lag);
        Self {
            rules: Rules { allowed_lag, ..rules },
            allowed_lag_ms: policy.allowed_lag_ms.of(&group.name),
            max_lag: policy.max_lag.of(&group.name),
            max_lag_ms: policy.max_lag_ms.of(&group.name),
            now_ms,
            is_share: group.is_share(),
            has_members: !group.members.is_empty(),
            assigns_own_partitions: group.protocol_type.is_empty(),
            assigned_topics: has_stable_assignment.then_some(assigned),
            may_have_transactions,
        }
    }

    /// Whether the group is stable, and none of its members is assigned the row's topic any more.
    fn has_left_topic(&self, row: &PartitionLag) -> bool {
        self.assigned_topics
            .as_ref()
            .is_some_and(|topics| !topics.contains(&row.partition.topic))
    }

    /// Computes the lag and the verdict of one partition.
    pub fn partition(&self, row: &PartitionLag, evidence: &Evidence<'_>) -> Ruling {
        let facts = PartitionFacts {
            committed: row.committed(),
            log: evidence.bounds.clone(),
            empty_until: evidence.unread.map(|unread| unread.next),
            goal: None,
            has_no_markers: !self.may_have_transactions,
        };
        let log = facts.log.clone().unwrap_or_default();

        // The arms that `return` are final. The others still go through the check for a topic that the group has left.
        let ruling = match (facts.has_caught_up(), facts.committed) {
            (Truth::Unknown(UnknownPosition::NoEnd), _) => return Ruling::unknown(Cause::NoEnd),
            (Truth::Unknown(UnknownPosition::BeyondEnd { offset, end }), _) => {
                Ruling::unknown(Cause::BeyondEnd { offset, end })
            }
            // A commit below the log start is not caught up even if nothing is left to read: records may be lost.
            (Truth::Yes, committed) if committed.is_none_or(|offset| offset >= log.start) => Ruling::CAUGHT_UP,
            // Without a commit, only the consumer itself knows where it is, so the lag is unknown.
            (_, None) => return Ruling::unknown(Cause::NeverCommitted),
            (_, Some(_)) => self.judge_backlog(row, evidence, log, facts.next_unread()),
        };

        // This is worth a warning: the members that read this topic may have died, while those of other topics live.
        if self.has_left_topic(row) && ruling.verdict != Verdict::Ok {
            return ruling.with_verdict(Verdict::Warn, Cause::LeftTopic);
        }
        ruling
    }

    /// Judges a partition with unread or deleted records. `next` is the first offset that may hold an unread one.
    fn judge_backlog(&self, row: &PartitionLag, evidence: &Evidence<'_>, log: Range<i64>, next: i64) -> Ruling {
        // `lost` offsets were deleted before the group read them, and `readable` ones are still waiting in the log.
        let lost = (log.start - row.offset).max(0);
        let offsets_to_end = log.end - next;
        let readable = evidence.reported_lag.unwrap_or(i64::MAX).min(offsets_to_end).max(0);
        if readable == 0 && lost == 0 {
            return Ruling::CAUGHT_UP;
        }

        let oldest_unread_ms = match readable {
            0 => None,
            _ => evidence.record_time_ms(next),
        };
        // These offsets after the committed one hold nothing to read, such as markers. They are part of the reported
        // lag, but the verdict ignores them.
        let skipped = next - row.offset;
        let mut ruling = Ruling {
            lag: Some(evidence.reported_lag.unwrap_or(log.end - row.offset).max(lost)),
            lag_ms: oldest_unread_ms.map(|time_ms| (self.now_ms - time_ms).max(0)),
            lost,
            verdict: self.verdict_by_commits(row, evidence, skipped, readable),
            cause: None,
        };

        if ruling.verdict == Verdict::Ok && self.is_abandoned(row, readable) {
            ruling = ruling.with_verdict(Verdict::Warn, Cause::Abandoned);
        }
        self.apply_overrides(ruling, readable, evidence)
    }

    /// Whether a group without members has stopped committing while its lag grows. Burrow's rules notice a stop only
    /// after as much time as the known commits span, which can be days.
    fn is_abandoned(&self, row: &PartitionLag, lag: i64) -> bool {
        let Some(last) = row.commits.last() else {
            return false;
        };
        let has_grown = lag > self.rules.allowed_lag && last.lag.is_none_or(|then| lag > then);

        let longest_pause_ms = row
            .commits
            .windows(2)
            .map(|pair| pair[1].time_ms - pair[0].time_ms)
            .max();
        let is_overdue = longest_pause_ms
            .is_none_or(|pause_ms| self.now_ms - last.time_ms > (2 * pause_ms).max(ALLOWED_PAUSE_WITHOUT_MEMBERS_MS));

        // A group whose consumers never join has no members even while they run, so its commit must also be overdue.
        !self.has_members && has_grown && (is_overdue || !self.assigns_own_partitions)
    }

    /// Applies Burrow's rules, with corrections. A stall or a warning that rests on a single commit is ignored, and so
    /// is a warning of a consumer that keeps up. A group that the rules accept still gets a warning if it stays behind.
    ///
    /// `skipped` counts the offsets after the committed one that hold no readable record, such as transaction markers.
    fn verdict_by_commits(&self, row: &PartitionLag, evidence: &Evidence<'_>, skipped: i64, lag: i64) -> Verdict {
        // A share group has no commits that could show a stop, so a backlog without a member counts as one.
        if self.is_share && row.member.is_none() && lag > self.rules.allowed_lag {
            return Verdict::Stop;
        }

        let commits = commits_without_skipped(row, skipped);
        let now_ms = self.evaluation_time_ms(row);

        let least_end = evidence.least_end.map_or(i64::MAX, |end| end - skipped);
        let has_enough_evidence =
            lag > self.rules.allowed_lag && self.rules.completeness(&commits) >= self.rules.minimum_complete;

        match self.rules.judge(&commits, least_end, lag, now_ms) {
            Verdict::Stall if commits.len() < 2 => Verdict::Ok,
            Verdict::Warn if commits.iter().filter(|commit| commit.lag.is_some()).count() < 2 => Verdict::Ok,
            Verdict::Warn if trend::keeps_up(&commits) => Verdict::Ok,
            Verdict::Ok
                if has_enough_evidence
                    && trend::stays_behind(&commits, self.rules.allowed_lag, evidence.was_warned) =>
            {
                Verdict::Warn
            }
            verdict => verdict,
        }
    }

    /// The time as of which the rules are evaluated. During a short pause it is the time of the last commit, so that
    /// the rules do not see a stop.
    fn evaluation_time_ms(&self, row: &PartitionLag) -> i64 {
        let Some(last) = row.commits.last() else {
            return self.now_ms;
        };

        let may_be_rebalancing = self.has_members && !self.has_left_topic(row);
        let allowed_pause_ms = if row.member.is_some() || may_be_rebalancing {
            ALLOWED_PAUSE_WITH_MEMBERS_MS
        } else if row.commits.len() >= 2 {
            ALLOWED_PAUSE_WITHOUT_MEMBERS_MS
        } else {
            0
        };

        if self.now_ms - last.time_ms <= allowed_pause_ms {
            last.time_ms
        } else {
            self.now_ms
        }
    }

    /// Overrides the verdict from the commit history with the user's age thresholds, lost records and missing evidence.
    ///
    /// Recent unread records first reset the verdict to `Ok`. Of the overrides after that, the first that applies wins.
    fn apply_overrides(&self, mut ruling: Ruling, readable: i64, evidence: &Evidence<'_>) -> Ruling {
        // An unknown age is neither recent enough nor too old.
        let is_recent_enough = matches!((ruling.lag_ms, self.allowed_lag_ms), (Some(age), Some(limit)) if age <= limit);
        let is_too_old = matches!((ruling.lag_ms, self.max_lag_ms), (Some(age), Some(limit)) if age > limit);

        if is_recent_enough {
            ruling.verdict = Verdict::Ok;
            ruling.cause = None;
        }

        // If records were also lost, the next override reports that as the cause instead of the age.
        if let Some(limit_ms) = self.max_lag_ms
            && is_too_old
            && ruling.lost == 0
        {
            let verdict = ruling.verdict.max(Verdict::Err);
            return ruling.with_verdict(verdict, Cause::TooOld { limit_ms });
        }

        if ruling.lost > 0 {
            // With transactions, the deleted offsets may have been only markers and aborted records.
            let is_sure = !self.may_have_transactions || is_too_old;
            let verdict = ruling.verdict.max(if is_sure { Verdict::Err } else { Verdict::Warn });
            let cause = Cause::Lost(ruling.lost);
            return ruling.with_verdict(verdict, cause);
        }

        // A lag of one offset that was not read may be just a marker, which is no error.
        let may_be_marker = readable == 1 && evidence.unread.is_none() && self.may_have_transactions;
        if may_be_marker && ruling.verdict >= Verdict::Err {
            return ruling.with_verdict(Verdict::Warn, Cause::MayBeMarker);
        }

        // If the search timed out before it found a record, the whole lag may be markers and aborted records.
        let has_seen_record = evidence.unread.is_some_and(|unread| unread.is_record);
        let may_be_aborted = evidence.has_search_timed_out && !has_seen_record && self.may_have_transactions;
        if may_be_aborted && ruling.verdict >= Verdict::Err {
            return ruling.with_verdict(Verdict::Unknown, Cause::SearchTimedOut);
        }

        // The user has set a limit on the age, which cannot be checked if the age is unknown.
        if self.max_lag_ms.is_some() && ruling.lag_ms.is_none() && ruling.verdict < Verdict::Unknown {
            return ruling.with_verdict(Verdict::Unknown, Cause::NoAge);
        }
        ruling
    }

    /// Checks the total lag of a group against `max_lag`. Its partitions must have been judged.
    pub fn group(&self, group: &Group) -> Option<Cause> {
        let limit = self.max_lag?;
        let consumed_rows = group.partitions.iter().filter(|row| !self.has_left_topic(row));

        // Partitions with an unknown lag can only add to the sum.
        let known_lag = consumed_rows.filter_map(|row| row.lag).fold(0, i64::saturating_add);
        (known_lag > limit).then_some(Cause::TooMany { limit })
    }
}

/// Copies a row's commits, and subtracts the `skipped` offsets from the lag of each, because they are no real lag.
fn commits_without_skipped(row: &PartitionLag, skipped: i64) -> Vec<Commit> {
    let mut commits = row.commits.to_vec();

    for commit in &mut commits {
        // For a commit of another offset, the number of skipped offsets is not known. A consumer that stops before a
        // marker now has probably done so then, too, so at most one is subtracted.
        let skipped_then = if commit.offset == row.offset {
            skipped
        } else {
            skipped.min(1)
        };
        commit.lag = commit.lag.map(|lag| (lag - skipped_then).max(0));
    }
    commits
}
