//! Computes the lag and the verdict of a partition from the evidence that the tracker has gathered. It sends no
//! requests.
//!
//! Start at [`Judge::partition`]. A partition that is behind first gets a verdict from its commit history (Burrow's
//! rules). Lost records, the user's thresholds and missing evidence can then override that verdict.
//!
//! Verdicts are ordered from best to worst: `Ok`, `Warn`, `Unknown`, `Err`, `Stop` (no more commits), `Stall` (always
//! the same offset) and `Rewind`. A "marker" is the commit or abort marker of a transaction. It takes an offset, but no
//! consumer receives it, so a consumer that has caught up can still have a lag of 1.

use std::collections::HashSet;
use std::ops::Range;
use std::sync::Arc;

use kt_formats::check::Truth;
use kt_formats::check::caught_up::{PartitionFacts, UnknownPosition};

use super::history::{Ends, Unread};
use super::{Cause, Commit, Group, PartitionLag, Policy, Rules, Verdict, trend};

/// How long a group with members may go without a commit before it can count as stopped. Without this allowance, a few
/// commits in quick succession would make Burrow's rules take any pause for a stop.
const MEMBERS_PAUSE_MS: i64 = 10_000;
/// The same allowance for a group that commits without having members.
const PAUSE_MS: i64 = 2_000;

/// How the partitions of one group are judged in one round.
pub struct Judge {
    pub rules: Rules,
    allowed_lag_ms: Option<i64>,
    max_lag: Option<i64>,
    max_lag_ms: Option<i64>,
    now_ms: i64,
    is_share: bool,
    has_members: bool,
    /// Whether its consumers assign their own partitions, as Flink's do, so that it never has members.
    is_simple: bool,
    /// The topics that are assigned to the members. `None` unless the group is stable and has an assignment.
    assigned: Option<HashSet<Arc<str>>>,
    /// Whether an offset may be a marker or an aborted record.
    may_have_transactions: bool,
}

/// What is known about a partition in addition to its [`PartitionLag`] row.
pub struct Evidence<'a> {
    /// The start and end offsets of the log. `None` if the leader did not report them.
    pub bounds: Option<Range<i64>>,
    /// The lag that the broker reports for a share group.
    pub reported_lag: Option<i64>,
    /// `None` if no record was looked for, or none may be read.
    pub unread: Option<Unread>,
    pub has_search_timed_out: bool,
    /// The lowest of the recent end offsets.
    pub least_end: Option<i64>,
    pub was_warned: bool,
    /// The recent end offsets, from which the age is estimated if no record was read. Only a monitor provides them.
    pub ends: Option<&'a Ends>,
}

/// The result for one partition.
pub struct Ruling {
    pub lag: Option<i64>,
    pub lag_ms: Option<i64>,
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

    fn because(self, verdict: Verdict, cause: Cause) -> Self {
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
        let allowed_lag = policy.allowed_lag.of(&group.name).unwrap_or(rules.allowed_lag);
        Self {
            rules: Rules { allowed_lag, ..rules },
            allowed_lag_ms: policy.allowed_lag_ms.of(&group.name),
            max_lag: policy.max_lag.of(&group.name),
            max_lag_ms: policy.max_lag_ms.of(&group.name),
            now_ms,
            is_share: group.is_share(),
            has_members: !group.members.is_empty(),
            is_simple: group.protocol_type.is_empty(),
            assigned: (group.state == Some("Stable") && !assigned.is_empty()).then_some(assigned),
            may_have_transactions,
        }
    }

    /// Whether the group is stable, and none of its members is assigned the row's topic any more.
    fn has_left_topic(&self, row: &PartitionLag) -> bool {
        self.assigned
            .as_ref()
            .is_some_and(|topics| !topics.contains(&row.partition.topic))
    }

    pub fn partition(&self, row: &PartitionLag, evidence: &Evidence<'_>) -> Ruling {
        let facts = PartitionFacts {
            committed: row.committed(),
            log: evidence.bounds.clone(),
            empty_until: evidence.unread.map(|unread| unread.next),
            goal: None,
            has_no_markers: !self.may_have_transactions,
        };
        let log = facts.log.clone().unwrap_or_default();

        let ruling = match (facts.has_caught_up(), facts.committed) {
            (Truth::Unknown(UnknownPosition::NoEnd), _) => return Ruling::unknown(Cause::NoEnd),
            (Truth::Unknown(UnknownPosition::BeyondEnd { offset, end }), _) => {
                Ruling::unknown(Cause::BeyondEnd { offset, end })
            }
            (Truth::Yes, committed) if committed.is_none_or(|offset| offset >= log.start) => Ruling::CAUGHT_UP,
            // Only a member knows where it has started without an offset.
            (_, None) => return Ruling::unknown(Cause::NeverCommitted),
            (_, Some(_)) => self.judge_backlog(row, evidence, log, facts.next_unread()),
        };

        // This is worth a warning: the members that read this topic may have died, while those of other topics live.
        if self.has_left_topic(row) && ruling.verdict != Verdict::Ok {
            return ruling.because(Verdict::Warn, Cause::Left);
        }
        ruling
    }

    /// Judges a partition with unread or deleted records. `next` is the first offset that may hold an unread one.
    fn judge_backlog(&self, row: &PartitionLag, evidence: &Evidence<'_>, log: Range<i64>, next: i64) -> Ruling {
        // `lost` offsets were deleted before the group read them, and `readable` ones are still waiting in the log.
        let lost = (log.start - row.offset).max(0);
        let readable = evidence.reported_lag.unwrap_or(i64::MAX).min(log.end - next).max(0);
        if readable == 0 && lost == 0 {
            return Ruling::CAUGHT_UP;
        }

        let read_ms = evidence.unread.and_then(|unread| unread.time_ms);
        let time_ms = match readable {
            0 => None,
            _ => read_ms.or_else(|| evidence.ends?.arrival_ms(next)),
        };
        let mut ruling = Ruling {
            lag: Some(evidence.reported_lag.unwrap_or(log.end - row.offset).max(lost)),
            lag_ms: time_ms.map(|time_ms| (self.now_ms - time_ms).max(0)),
            lost,
            verdict: self.verdict_by_commits(row, evidence, next - row.offset, readable),
            cause: None,
        };

        if ruling.verdict == Verdict::Ok && self.is_abandoned(row, readable) {
            ruling = ruling.because(Verdict::Warn, Cause::Abandoned);
        }
        self.apply_overrides(ruling, readable, evidence)
    }

    /// Whether a group without members has stopped committing while its lag grows. Burrow's rules notice a stop only
    /// after as much time as the window spans, which can be days.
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
        let is_overdue =
            longest_pause_ms.is_none_or(|pause_ms| self.now_ms - last.time_ms > (2 * pause_ms).max(PAUSE_MS));

        // A group whose consumers never join has no members even while they run, so its commit must also be overdue.
        !self.has_members && has_grown && (is_overdue || !self.is_simple)
    }

    /// Applies Burrow's rules, but ignores a stall or a warning that rests on a single commit. `skipped` counts the
    /// offsets after the committed one that hold no readable record, such as transaction markers.
    fn verdict_by_commits(&self, row: &PartitionLag, evidence: &Evidence<'_>, skipped: i64, lag: i64) -> Verdict {
        if self.is_share && row.member.is_none() && lag > self.rules.allowed_lag {
            return Verdict::Stop;
        }

        // Skipped offsets are no real lag, so they are subtracted from the lag of each commit. For a commit of another
        // offset, their number is not known. A consumer that stops before a marker now has probably done so then, too,
        // so at most one is subtracted.
        let without_skipped = |commit: &Commit| {
            let skipped = if commit.offset == row.offset {
                skipped
            } else {
                skipped.min(1)
            };
            Commit {
                lag: commit.lag.map(|lag| (lag - skipped).max(0)),
                ..*commit
            }
        };
        let commits: Vec<Commit> = row.commits.iter().map(without_skipped).collect();

        // During a short pause, the rules are evaluated as of the last commit, so that they do not see a stop.
        let last_ms = commits.last().map_or(self.now_ms, |last| last.time_ms);
        let pause_ms = match (row.member, commits.len()) {
            (Some(_), _) => MEMBERS_PAUSE_MS,
            // The partition may be on its way from one member to another.
            (None, _) if self.has_members && !self.has_left_topic(row) => MEMBERS_PAUSE_MS,
            (None, 2..) => PAUSE_MS,
            (None, _) => 0,
        };
        let now_ms = if self.now_ms - last_ms <= pause_ms {
            last_ms
        } else {
            self.now_ms
        };

        let least_end = evidence.least_end.map_or(i64::MAX, |end| end - skipped);
        let is_judged =
            lag > self.rules.allowed_lag && self.rules.completeness(&commits) >= self.rules.minimum_complete;

        match self.rules.judge(&commits, least_end, lag, now_ms) {
            Verdict::Stall if commits.len() < 2 => Verdict::Ok,
            Verdict::Warn if commits.iter().filter(|commit| commit.lag.is_some()).count() < 2 => Verdict::Ok,
            Verdict::Ok if is_judged && trend::stays_behind(&commits, self.rules.allowed_lag, evidence.was_warned) => {
                Verdict::Warn
            }
            verdict => verdict,
        }
    }

    /// Overrides the verdict from the commit history with the user's age thresholds, lost records and missing evidence.
    fn apply_overrides(&self, mut ruling: Ruling, readable: i64, evidence: &Evidence<'_>) -> Ruling {
        let is_older = |limit_ms: Option<i64>| ruling.lag_ms.zip(limit_ms).map(|(age_ms, limit_ms)| age_ms > limit_ms);
        let is_too_old = is_older(self.max_lag_ms);

        // `is_older` is `None` if the age is unknown or the limit is not set, and that limit then has no effect.
        if is_older(self.allowed_lag_ms) == Some(false) {
            ruling.verdict = Verdict::Ok;
            ruling.cause = None;
        }
        if let Some(limit_ms) = self.max_lag_ms
            && is_too_old == Some(true)
            && ruling.lost == 0
        {
            let verdict = ruling.verdict.max(Verdict::Err);
            return ruling.because(verdict, Cause::TooOld { limit_ms });
        }

        if ruling.lost > 0 {
            // With transactions, the deleted offsets may have been only markers and aborted records.
            let is_sure = !self.may_have_transactions || is_too_old == Some(true);
            let verdict = ruling.verdict.max(if is_sure { Verdict::Err } else { Verdict::Warn });
            let cause = Cause::Lost(ruling.lost);
            return ruling.because(verdict, cause);
        }

        // A lag of one offset that was not read may be just a marker, which is no error.
        let may_be_marker = readable == 1 && evidence.unread.is_none() && self.may_have_transactions;
        if may_be_marker && ruling.verdict >= Verdict::Err {
            return ruling.because(Verdict::Warn, Cause::MayBeMarker);
        }

        // If the search timed out before it found a record, the whole lag may be markers and aborted records.
        let has_seen_record = evidence.unread.is_some_and(|unread| unread.is_record);
        let may_be_aborted = evidence.has_search_timed_out && !has_seen_record && self.may_have_transactions;
        if may_be_aborted && ruling.verdict >= Verdict::Err {
            return ruling.because(Verdict::Unknown, Cause::SearchTimedOut);
        }

        if self.max_lag_ms.is_some() && ruling.lag_ms.is_none() && ruling.verdict < Verdict::Unknown {
            return ruling.because(Verdict::Unknown, Cause::NoAge);
        }
        ruling
    }

    /// Checks the total lag of a group against `max_lag`. Its partitions must have been judged.
    pub fn group(&self, group: &Group) -> Option<Cause> {
        let limit = self.max_lag?;
        let read = group.partitions.iter().filter(|row| !self.has_left_topic(row));
        // Partitions with an unknown lag can only add to the sum.
        let at_least = read.filter_map(|row| row.lag).fold(0, i64::saturating_add);
        (at_least > limit).then_some(Cause::TooMany { limit })
    }
}
