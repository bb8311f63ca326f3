//! [`Progress`] describes how a group's committed offset has moved in one partition. The rules that diagnose a group
//! use its measures instead of the raw commits.
//!
//! There are two sources. The recent commits from `__consumer_offsets` are all that `kt status` has.
//! `kt groups explain` also watches the group for a while, which is called the observation, and adds an
//! [`ObservedPartition`].
//!
//! - A partition "stands still" if records are waiting in it and its committed offset does not advance.
//! - A "pause" is the time between two commits.
//! - A "rewind" is a commit of a lower offset than the one before. Repeated rewinds are a "retry loop": the consumer
//!   fails on a record, seeks back, and fails again. The loop's "end" is the offset from which the consumer seeks back,
//!   and its "start" is the offset to which it seeks.

use std::time::Duration;

use crate::lag::{Commit, PartitionLag, Verdict};
use crate::status::transactions::Blocker;

/// A group stands still once it has missed this many of its usual commits.
pub const MISSED_COMMITS: i64 = 3;

/// Kafka's default `max.poll.interval.ms`.
pub const MAX_POLL_INTERVAL_MS: i64 = 5 * 60 * 1000;

/// The longest commit interval that counts as normal. Flink's checkpoints are usually closer together.
pub const LONGEST_COMMIT_INTERVAL_MS: i64 = 10 * 60 * 1000;

/// How late a commit may be. A consumer commits only at the first poll after its interval.
const COMMIT_JITTER_MS: i64 = 3000;

/// A retry loop is over once the offset has not gone back for this long.
const RETRY_LOOP_TIMEOUT_MS: i64 = 30_000;

/// The usual pause between commits is the median of this many recent pauses.
const RECENT_PAUSES: usize = 9;

/// A group's progress in one partition.
#[derive(Debug)]
pub struct Progress<'a> {
    /// The partition's row in the lag report, with its committed offset, lag and recent commits. Its `lag_ms` is the
    /// age of the oldest unread record.
    pub row: &'a PartitionLag,
    pub now_ms: i64,
    pub last_commit_of_group_ms: Option<i64>,
    /// When the consumers were started.
    pub started_ms: Option<i64>,
    /// Whether the user has chosen to ignore the topic.
    pub is_ignored: bool,
    /// Whether the offset is only left over, in a topic that the group no longer reads.
    pub is_no_longer_read: bool,
    /// `None` if the group was not observed.
    pub observed: Option<ObservedPartition>,
    /// What the group would read next. `None` if that could not be read.
    pub next: Option<Next>,
}

/// What an observation adds about a partition.
#[derive(Clone, Copy, Debug, Default)]
pub struct ObservedPartition {
    pub duration_ms: i64,
    /// The committed offset at the start of the observation.
    pub first_offset: Option<i64>,
    /// The lag at the start of the observation.
    pub first_lag: Option<i64>,
    pub is_offline: bool,
    /// The log start offset, if the partition had records but no commit during the whole observation.
    pub start_if_never_committed: Option<i64>,
}

/// What the group would read next.
#[derive(Clone, Debug)]
pub enum Next {
    /// An ordinary record at this offset.
    Record(i64),
    /// A batch that is corrupt, with the text of the error.
    CorruptBatch(String),
    OpenTransaction {
        offset: i64,
        blocker: Blocker,
    },
}

/// Two consecutive commits in one partition.
#[derive(Clone, Copy)]
struct CommitPair {
    earlier: Commit,
    later: Commit,
}

impl CommitPair {
    /// How far the offset has advanced. It is negative for a rewind.
    fn advance(self) -> i64 {
        self.later.offset - self.earlier.offset
    }

    fn pause_ms(self) -> i64 {
        self.later.time_ms - self.earlier.time_ms
    }
}

impl Progress<'_> {
    pub(super) fn was_observed(&self) -> bool {
        self.observed.is_some()
    }

    /// Whether the partition is known to have unread records.
    pub(super) fn has_lag(&self) -> bool {
        self.row.lag.is_some_and(|lag| lag > 0)
    }

    fn commit_pairs_newest_first(&self) -> impl Iterator<Item = CommitPair> {
        self.row.commits.windows(2).rev().map(|pair| CommitPair {
            earlier: pair[0],
            later: pair[1],
        })
    }

    /// How far the offset has advanced during the observation.
    pub fn consumed(&self) -> i64 {
        let first_offset = self.observed.and_then(|observed| observed.first_offset);

        match (first_offset, self.row.committed()) {
            (Some(before), Some(after)) => (after - before).max(0),
            _ => 0,
        }
    }

    pub(super) fn start_if_never_committed(&self) -> Option<i64> {
        self.observed?.start_if_never_committed
    }

    /// The offset that the group does not get past. That is the committed offset, unless the group has never committed
    /// or is in a retry loop. A loop's end is preferred to its start, because the consumer does get as far as the end.
    pub fn position(&self) -> i64 {
        self.start_if_never_committed()
            .or(self.retry_loop_end())
            .or(self.retry_loop_start())
            .unwrap_or(self.row.offset)
    }

    /// The age of the transaction at which the group waits. If its start time is unknown, the age of its first record
    /// is used.
    pub fn transaction_age_ms(&self) -> Option<i64> {
        let Some(Next::OpenTransaction { blocker, .. }) = &self.next else {
            return None;
        };

        match blocker.start_ms {
            Some(start_ms) => Some((self.now_ms - start_ms).max(0)),
            None => self.row.lag_ms,
        }
    }

    /// Whether records are waiting and the offset does not advance. A retry loop counts as standing still.
    pub fn stands_still(&self) -> bool {
        let Some(observed) = self.observed else {
            // `Stall` means that the consumer keeps committing the same offset, and `Stop` that it no longer commits.
            return matches!(self.row.verdict, Verdict::Stall | Verdict::Stop)
                || self.has_group_long_been_silent()
                || self.retry_loop_start().is_some();
        };

        let has_same_offset = observed.first_offset == self.row.committed();
        let has_kept_its_lag = match (observed.first_lag, self.row.lag) {
            (Some(first_lag), Some(lag)) => first_lag > 0 && lag >= first_lag,
            _ => false,
        };
        let has_never_committed = observed.start_if_never_committed.is_some();
        let is_in_retry_loop = self.retry_loop_end().is_some() || self.retry_loop_start().is_some();

        (has_same_offset && has_kept_its_lag) || self.has_stopped_early() || has_never_committed || is_in_retry_loop
    }

    /// Whether the partition has a member and an old unread record, and the group has not committed for a whole poll
    /// interval. `row.verdict` is too slow for this case: it follows the rules of the lag monitor Burrow, which notice
    /// a stop only after as much time as the known commits span, and that can be days.
    fn has_group_long_been_silent(&self) -> bool {
        let (Some(last_commit_ms), Some(record_age_ms)) = (self.last_commit_of_group_ms, self.row.lag_ms) else {
            return false;
        };
        let group_silence_ms = self.now_ms - last_commit_ms;

        self.row.member.is_some() && group_silence_ms > MAX_POLL_INTERVAL_MS && record_age_ms > MAX_POLL_INTERVAL_MS
    }

    /// Whether the offset stopped advancing in the first half of the observation, and the next record has waited for
    /// longer than a normal pause since then.
    fn has_stopped_early(&self) -> bool {
        let (Some(observed), Some(normal_pause_ms)) = (self.observed, self.longest_normal_pause_ms()) else {
            return false;
        };

        let has_record_of_known_age = self.has_lag() && self.row.lag_ms.is_some();
        has_record_of_known_age && self.waiting_ms() > normal_pause_ms.max(observed.duration_ms / 2)
    }

    /// Whether the consumer works through a backlog: its offset advances, and at least as much is left as it has just
    /// consumed. A lag of a single offset is no backlog.
    pub(super) fn is_catching_up(&self) -> bool {
        if !self.has_lag() || self.stands_still() {
            return false;
        }

        let mut backlog = self.row.lag.unwrap_or(0);
        let just_consumed = match self.observed {
            // The group's first commit fell into the observation, and does not show where the consumer began.
            Some(observed) if observed.first_offset.is_none() => return true,
            Some(observed) => {
                backlog = backlog.max(observed.first_lag.unwrap_or(0));
                self.consumed()
            }
            None => self.latest_advance(),
        };

        just_consumed > 0 && backlog >= just_consumed.max(2)
    }

    /// How far the offset moved when it last changed. Commits of the same offset are skipped, because a consumer
    /// repeats its last commit when it gives up a partition.
    fn latest_advance(&self) -> i64 {
        let mut advances = self.commit_pairs_newest_first().map(CommitPair::advance);

        advances.find(|advance| *advance != 0).unwrap_or(0)
    }

    /// The last two rewinds, the latest first. A single rewind is an offset reset, not a retry loop.
    fn last_two_rewinds(&self) -> Option<[CommitPair; 2]> {
        let mut rewinds = self.commit_pairs_newest_first().filter(|pair| pair.advance() < 0);

        Some([rewinds.next()?, rewinds.next()?])
    }

    /// The offset to which a member keeps seeking back: 5 for the commits 8, 5, 9, 5. The offsets in between may
    /// differ, because an automatic commit can fall anywhere between the member's poll and its seek.
    pub(super) fn retry_loop_start(&self) -> Option<i64> {
        let [last, previous] = self.last_two_rewinds()?.map(|rewind| rewind.later);
        if last.offset != previous.offset {
            return None;
        }

        // An offset reset needs an empty group, so two rewinds since the members started must come from the members.
        let began_after_start = self.started_ms.is_none_or(|started_ms| started_ms < previous.time_ms);
        let is_by_members = self.row.member.is_some() && began_after_start;
        let is_ongoing = self.row.offset == last.offset || self.now_ms - last.time_ms < RETRY_LOOP_TIMEOUT_MS;

        (is_by_members && is_ongoing).then_some(last.offset)
    }

    /// The offset from which a consumer keeps seeking back: 9 for the commits 5, 9, 5, 9, 5. Needs an observation.
    fn retry_loop_end(&self) -> Option<i64> {
        let [last, previous] = self.last_two_rewinds()?.map(|rewind| rewind.earlier);
        if last.offset != previous.offset {
            return None;
        }

        let is_during_observation = self.now_ms - last.time_ms <= self.observed?.duration_ms;
        let log_end = self.row.offset + self.row.lag?;
        let is_still_unread = (self.row.offset..log_end).contains(&last.offset);

        (is_during_observation && is_still_unread).then_some(last.offset)
    }

    /// The time of the first known commit of the present offset.
    pub(super) fn offset_reached_ms(&self) -> Option<i64> {
        // A share group has no commits. Its entries in `commits` are polled counts of all its acknowledged records, so
        // they can be ahead of its offset.
        let commits = &self.row.commits;
        let offset = self.row.offset.max(commits.last()?.offset);

        let first = commits
            .iter()
            .rev()
            .take_while(|commit| commit.offset == offset)
            .last()?;
        Some(first.time_ms)
    }

    /// How long the next record has been waiting: since the group reached its offset or since it was written, whichever
    /// is later.
    pub(super) fn waiting_ms(&self) -> i64 {
        let since_reached_ms = self.offset_reached_ms().map_or(0, |time_ms| self.now_ms - time_ms);

        since_reached_ms.min(self.row.lag_ms.unwrap_or(i64::MAX))
    }

    /// How long the group has stood still: as long as the next record has been waiting, and at least for the whole
    /// observation. That minimum does not apply if the offset has stopped early, because it may have advanced at first.
    pub(super) fn standstill_ms(&self) -> i64 {
        match self.observed {
            Some(observed) if !self.has_stopped_early() => self.waiting_ms().max(observed.duration_ms),
            _ => self.waiting_ms(),
        }
    }

    /// Like [`Self::standstill_ms`], without the time in which no consumer was running.
    pub(super) fn standstill_while_running_ms(&self) -> i64 {
        self.standstill_ms().min(self.running_ms())
    }

    /// How long the consumers have been running, or `i64::MAX` if their start is unknown.
    fn running_ms(&self) -> i64 {
        self.started_ms.map_or(i64::MAX, |time_ms| self.now_ms - time_ms)
    }

    /// Whether the last commit is so recent that a consumer with a long commit interval may still be running.
    pub(super) fn may_commit_again(&self) -> bool {
        self.silence_ms()
            .is_some_and(|silence_ms| silence_ms < LONGEST_COMMIT_INTERVAL_MS)
    }

    /// The time since the last commit in this partition.
    fn silence_ms(&self) -> Option<i64> {
        Some(self.now_ms - self.row.commits.last()?.time_ms)
    }

    /// How long the group usually takes from one commit to the next.
    fn usual_pause_ms(&self) -> Option<i64> {
        let recent = self.commit_pairs_newest_first().take(RECENT_PAUSES);

        median(recent.map(CommitPair::pause_ms).collect())
    }

    /// The longest pause between commits that is still normal for this group. `None` if too few commits are known.
    pub(super) fn longest_normal_pause_ms(&self) -> Option<i64> {
        if self.row.commits.len() < 3 {
            return None;
        }

        // A pause may last for a few usual ones, up to the poll interval. But a consumer can poll all the time and
        // commit rarely, so twice the usual pause is always normal.
        //
        // For example, commits every 5 s allow a pause of 15 s, every 2 min one of 5 min, and every 4 min one of 8 min.
        let usual_ms = self.usual_pause_ms()?.min(LONGEST_COMMIT_INTERVAL_MS);
        let capped_ms = (MISSED_COMMITS * usual_ms).min(MAX_POLL_INTERVAL_MS);
        Some(capped_ms.max(2 * usual_ms))
    }

    /// The time until the next commit, if the group keeps its rhythm. `None` if that commit is overdue.
    pub(super) fn next_commit_in(&self) -> Option<Duration> {
        let elapsed_ms = self.silence_ms()?.min(self.running_ms());
        let left_ms = self.usual_pause_ms()? + COMMIT_JITTER_MS - elapsed_ms;

        u64::try_from(left_ms).ok().map(Duration::from_millis)
    }

    /// Whether the present pause is normal for the group, or the consumers started too recently to have committed.
    pub(super) fn is_between_commits(&self) -> bool {
        // The verdict `Stop` means that the silence is longer than all known pauses together, so the pause is not
        // usual. Only a recent start of the consumers can then excuse it.
        let pause_ms = match self.row.verdict {
            Verdict::Stop => self.running_ms(),
            _ => self.standstill_while_running_ms(),
        };

        self.is_normal_pause(pause_ms) && self.retry_loop_start().is_none()
    }

    /// Whether a pause of this length is normal for the group. It is not if too few commits are known to tell.
    pub(super) fn is_normal_pause(&self, pause_ms: i64) -> bool {
        self.longest_normal_pause_ms()
            .is_some_and(|longest_ms| pause_ms < longest_ms)
    }

    pub(super) fn commits_regularly(&self) -> bool {
        self.silence_ms()
            .is_some_and(|silence_ms| self.is_normal_pause(silence_ms))
    }

    pub(super) fn repeats_its_commit(&self) -> bool {
        self.row.verdict == Verdict::Stall
    }
}

/// The median. Of an even number of values, it is the lower of the middle two.
pub fn median(mut values: Vec<i64>) -> Option<i64> {
    values.sort_unstable();
    values.get(values.len().checked_sub(1)? / 2).copied()
}
