//! The lag and the verdict of a partition, from all that is known of it. It only computes.

use std::collections::HashSet;
use std::ops::Range;
use std::sync::Arc;

use kt_formats::check::Truth;
use kt_formats::check::caught_up::{PartitionFacts, UnknownPosition};

use super::history::{Ends, Unread};
use super::{Cause, Commit, Group, PartitionLag, Policy, Rules, Verdict, trend};

/// How long a group with members may be silent, and one that commits without any. A few commits in quick succession
/// span less time than any pause, which the rules alone would take for a stop.
const MEMBERS_PAUSE_MS: i64 = 10_000;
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
    /// The topics that its members read. `None` unless it has settled on some.
    assigned: Option<HashSet<Arc<str>>>,
    /// Whether an offset may be a marker or an aborted record.
    may_have_transactions: bool,
}

/// What is known of a partition beside its row.
pub struct Evidence<'a> {
    /// `None` if the leader did not tell.
    pub bounds: Option<Range<i64>>,
    /// What the broker says of a share group.
    pub told_lag: Option<i64>,
    /// `None` if no record was looked for, or none may be read.
    pub unread: Option<Unread>,
    pub has_search_timed_out: bool,
    /// The least of the recent ends.
    pub least_end: Option<i64>,
    pub was_warned: bool,
    /// Where the age is to be estimated, if no record tells it.
    pub ends: Option<&'a Ends>,
}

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

    fn has_left(&self, p: &PartitionLag) -> bool {
        self.assigned
            .as_ref()
            .is_some_and(|topics| !topics.contains(&p.partition.topic))
    }

    pub fn partition(&self, p: &PartitionLag, evidence: &Evidence<'_>) -> Ruling {
        let facts = PartitionFacts {
            committed: p.committed(),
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
            (_, Some(_)) => self.behind(p, evidence, log, facts.next_unread()),
        };

        match self.has_left(p) && ruling.verdict != Verdict::Ok {
            // Not OK: the members that read this topic may have died, while those of others live.
            true => ruling.because(Verdict::Warn, Cause::Left),
            false => ruling,
        }
    }

    /// Judges a partition with unread or deleted records. `next` is the first offset that may hold an unread one.
    fn behind(&self, p: &PartitionLag, evidence: &Evidence<'_>, log: Range<i64>, next: i64) -> Ruling {
        let lost = (log.start - p.offset).max(0);
        let readable = evidence.told_lag.unwrap_or(i64::MAX).min(log.end - next).max(0);
        if readable == 0 && lost == 0 {
            return Ruling::CAUGHT_UP;
        }

        let read_ms = evidence.unread.and_then(|unread| unread.time_ms);
        let time_ms = match readable {
            0 => None,
            _ => read_ms.or_else(|| evidence.ends?.arrival_ms(next)),
        };
        let mut ruling = Ruling {
            lag: Some(evidence.told_lag.unwrap_or(log.end - p.offset).max(lost)),
            lag_ms: time_ms.map(|time_ms| (self.now_ms - time_ms).max(0)),
            lost,
            verdict: self.by_commits(p, evidence, next - p.offset, readable),
            cause: None,
        };

        if ruling.verdict == Verdict::Ok && self.is_abandoned(p, readable) {
            ruling = ruling.because(Verdict::Warn, Cause::Abandoned);
        }
        self.weigh(ruling, readable, evidence)
    }

    /// Burrow's rules notice a stop only after as much time as the window spans, which can be days.
    fn is_abandoned(&self, p: &PartitionLag, lag: i64) -> bool {
        let Some(last) = p.commits.last() else {
            return false;
        };
        let has_grown = lag > self.rules.allowed_lag && last.lag.is_none_or(|then| lag > then);

        let longest_pause_ms = p.commits.windows(2).map(|pair| pair[1].time_ms - pair[0].time_ms).max();
        let is_overdue =
            longest_pause_ms.is_none_or(|pause_ms| self.now_ms - last.time_ms > (2 * pause_ms).max(PAUSE_MS));

        !self.has_members && has_grown && (is_overdue || !self.is_simple)
    }

    /// Burrow's rules, without the `skipped` offsets that are no records, and without what they conclude from too little.
    fn by_commits(&self, p: &PartitionLag, evidence: &Evidence<'_>, skipped: i64, lag: i64) -> Verdict {
        if self.is_share && p.member.is_none() && lag > self.rules.allowed_lag {
            return Verdict::Stop;
        }
        // A consumer that stays before a marker now has done so at its earlier commits, too.
        let without_skipped = |commit: &Commit| {
            let skipped = if commit.offset == p.offset {
                skipped
            } else {
                skipped.min(1)
            };
            Commit {
                lag: commit.lag.map(|lag| (lag - skipped).max(0)),
                ..*commit
            }
        };
        let commits = Vec::from_iter(p.commits.iter().map(without_skipped));
        let last_ms = commits.last().map_or(self.now_ms, |last| last.time_ms);
        let pause_ms = match (p.member, commits.len()) {
            (Some(_), _) => MEMBERS_PAUSE_MS,
            // The partition may be on its way from one member to another.
            (None, _) if self.has_members && !self.has_left(p) => MEMBERS_PAUSE_MS,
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

    /// Sets a verdict by the commits against losses and the user's limits.
    fn weigh(&self, mut ruling: Ruling, readable: i64, evidence: &Evidence<'_>) -> Ruling {
        let is_older = |limit_ms: Option<i64>| ruling.lag_ms.zip(limit_ms).map(|(age_ms, limit_ms)| age_ms > limit_ms);
        let is_too_old = is_older(self.max_lag_ms);
        if is_older(self.allowed_lag_ms) == Some(false) {
            ruling.verdict = Verdict::Ok;
            ruling.cause = None;
        }
        if let Some(limit_ms) = self.max_lag_ms.filter(|_| is_too_old == Some(true) && ruling.lost == 0) {
            let verdict = ruling.verdict.max(Verdict::Err);
            return ruling.because(verdict, Cause::TooOld { limit_ms });
        }
        if ruling.lost > 0 {
            // Nobody can tell any more whether they were records, or markers and aborted ones.
            let is_sure = !self.may_have_transactions || is_too_old == Some(true);
            let verdict = ruling.verdict.max(if is_sure { Verdict::Err } else { Verdict::Warn });
            let cause = Cause::Lost(ruling.lost);
            return ruling.because(verdict, cause);
        }
        let may_be_marker = readable == 1 && evidence.unread.is_none() && self.may_have_transactions;
        if may_be_marker && ruling.verdict >= Verdict::Err {
            return ruling.because(Verdict::Warn, Cause::MayBeMarker);
        }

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

    /// What is wrong with a group whose partitions have been judged.
    pub fn group(&self, group: &Group) -> Option<Cause> {
        let limit = self.max_lag?;
        let read = group.partitions.iter().filter(|p| !self.has_left(p));
        // What is not known can only add to it.
        let at_least = read.filter_map(|p| p.lag).fold(0, i64::saturating_add);
        (at_least > limit).then_some(Cause::TooMany { limit })
    }
}
