//! Describes how a group's offset in one partition has moved. The rules use these measures instead of the raw commits.
//!
//! Every measure works from the recent commits. If the group was observed, a [`Sample`] also has the state at the start
//! of the observation.
//!
//! Many values are `None` if they are unknown, and are compared as options, where `None` is less than any `Some`. So
//! `lag > Some(0)` means that the lag is known and positive, and `lag <= Some(0)` that it is zero or unknown.

use std::time::Duration;

use crate::lag::{Commit, PartitionLag, Verdict};
use crate::status::transactions::Blocker;

/// A group stands still once it has missed this many of its usual commits.
pub const MISSED_COMMITS: i64 = 3;

/// Kafka's default `max.poll.interval.ms`.
pub const MAX_POLL_INTERVAL_MS: i64 = 5 * 60 * 1000;

/// The longest commit interval that counts as normal. Flink's checkpoints are usually closer together.
pub const LONGEST_INTERVAL_MS: i64 = 10 * 60 * 1000;

/// How late a commit may be. A consumer commits only at the first poll after its interval.
const COMMIT_JITTER_MS: i64 = 3000;

/// A retry loop has ended once the offset has not gone back for this long.
const RETRY_PAUSE_MS: i64 = 30_000;

/// The usual pause between commits is the median of this many recent pauses.
const RECENT_PAUSES: usize = 9;

/// A group's progress in one partition.
#[derive(Debug)]
pub struct Progress<'a> {
    /// The partition's committed offset, lag and recent commits. Its `lag_ms` is the age of the oldest unread record.
    pub row: &'a PartitionLag,
    pub now_ms: i64,
    pub last_commit_of_group_ms: Option<i64>,
    /// When the consumers were started.
    pub started_ms: Option<i64>,
    pub is_ignored: bool,
    /// Whether the group no longer reads the topic.
    pub is_leftover: bool,
    pub sample: Option<Sample>,
    /// What the group would read next. `None` if that could not be read.
    pub next: Option<Next>,
}

/// What an observation adds about a partition.
#[derive(Clone, Copy, Debug, Default)]
pub struct Sample {
    pub duration_ms: i64,
    pub first_offset: Option<i64>,
    pub first_lag: Option<i64>,
    pub is_offline: bool,
    /// The log start offset, if the partition had records but no commit during the whole observation.
    pub uncommitted_from: Option<i64>,
}

/// What the group would read next.
#[derive(Clone, Debug)]
pub enum Next {
    Record(i64),
    /// A batch that is corrupt, with the text of the error.
    CorruptBatch(String),
    OpenTransaction {
        offset: i64,
        blocker: Blocker,
    },
}

impl Progress<'_> {
    /// How far the offset has advanced during the observation.
    pub fn consumed(&self) -> i64 {
        let first_offset = self.sample.and_then(|sample| sample.first_offset);
        let pair = first_offset.zip(self.row.committed());

        pair.map_or(0, |(before, after)| (after - before).max(0))
    }

    pub(super) fn uncommitted_from(&self) -> Option<i64> {
        self.sample?.uncommitted_from
    }

    /// The offset that the group does not get past.
    pub fn position(&self) -> i64 {
        self.uncommitted_from()
            .or(self.furthest_retry_offset())
            .or(self.retried_offset())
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
        let Some(sample) = self.sample else {
            // `Stall` means that the consumer keeps committing the same offset, and `Stop` that it no longer commits.
            return matches!(self.row.verdict, Verdict::Stall | Verdict::Stop)
                || self.has_long_been_silent()
                || self.retried_offset().is_some();
        };

        let has_not_moved = sample.first_offset == self.row.committed()
            && sample.first_lag > Some(0)
            && self.row.lag >= sample.first_lag;
        let is_retrying = self.furthest_retry_offset().or(self.retried_offset()).is_some();
        has_not_moved || self.has_stopped_early() || sample.uncommitted_from.is_some() || is_retrying
    }

    /// Whether the partition has a member and an old unread record, and the group has not committed for a whole poll
    /// interval. Burrow's rules notice a stop only after as much time as the known commits span, which can be days.
    fn has_long_been_silent(&self) -> bool {
        let silence_ms = self.last_commit_of_group_ms.map(|time_ms| self.now_ms - time_ms);

        self.row.member.is_some() && silence_ms.min(self.row.lag_ms) > Some(MAX_POLL_INTERVAL_MS)
    }

    /// Whether the offset stopped advancing in the first half of the observation.
    fn has_stopped_early(&self) -> bool {
        let Some((sample, allowed_ms)) = self.sample.zip(self.allowed_pause_ms()) else {
            return false;
        };

        self.row.lag > Some(0)
            && self.row.lag_ms.is_some()
            && self.waiting_ms() > allowed_ms.max(sample.duration_ms / 2)
    }

    /// Whether the offset advances, and at least as much is left as was just consumed.
    pub(super) fn is_catching_up(&self) -> bool {
        if self.row.lag <= Some(0) || self.stands_still() {
            return false;
        }

        let (step, lag) = match self.sample {
            // The first commit does not show where the consumer began.
            Some(Sample { first_offset: None, .. }) => return true,
            Some(sample) => (self.consumed(), sample.first_lag.max(self.row.lag)),
            None => {
                // A consumer repeats its last commit when it gives up a partition.
                let mut steps = self.row.commits.windows(2).map(|pair| pair[1].offset - pair[0].offset);
                (steps.rfind(|step| *step != 0).unwrap_or(0), self.row.lag)
            }
        };
        step > 0 && lag >= Some(step.max(2))
    }

    /// The last two times that the offset moved backwards, the latest first, each as the commits before and after. A
    /// single rewind is an offset reset, not a retry loop.
    fn last_rewinds(&self) -> Option<[&[Commit]; 2]> {
        let steps = self.row.commits.windows(2).rev();
        let mut rewinds = steps.filter(|pair| pair[1].offset < pair[0].offset);

        Some([rewinds.next()?, rewinds.next()?])
    }

    /// The offset to which a member keeps seeking back: 5 for the commits 8, 5, 9, 5. The offsets in between may
    /// differ, because an automatic commit can fall anywhere between the member's poll and its seek.
    pub(super) fn retried_offset(&self) -> Option<i64> {
        let [last, previous] = self.last_rewinds()?.map(|rewind| rewind[1]);

        // An offset reset needs an empty group, so two rewinds since the members started must come from the members.
        // An unknown start counts as earlier than both.
        let is_by_members = self.row.member.is_some() && self.started_ms < Some(previous.time_ms);
        let is_recent = self.row.offset == last.offset || self.now_ms - last.time_ms < RETRY_PAUSE_MS;
        (is_by_members && is_recent && last.offset == previous.offset).then_some(last.offset)
    }

    /// The offset from which a consumer keeps seeking back: 9 for the commits 5, 9, 5, 9, 5. Needs an observation.
    fn furthest_retry_offset(&self) -> Option<i64> {
        let [last, previous] = self.last_rewinds()?.map(|rewind| rewind[0]);

        let is_recent = self.now_ms - last.time_ms <= self.sample?.duration_ms;
        let is_before_end = last.offset < self.row.offset + self.row.lag?;
        (is_recent && is_before_end && last.offset == previous.offset && self.row.offset <= last.offset)
            .then_some(last.offset)
    }

    /// The time of the first known commit of the present offset.
    pub(super) fn arrival_ms(&self) -> Option<i64> {
        // The samples of a share group count all its acknowledged records, so they can be ahead of its offset.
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
        let since_arrival_ms = self.arrival_ms().map_or(0, |time_ms| self.now_ms - time_ms);

        since_arrival_ms.min(self.row.lag_ms.unwrap_or(i64::MAX))
    }

    /// How long the group has stood still. An observation without progress counts in full.
    pub(super) fn standing_ms(&self) -> i64 {
        match self.sample {
            Some(sample) if !self.has_stopped_early() => self.waiting_ms().max(sample.duration_ms),
            _ => self.waiting_ms(),
        }
    }

    /// Like [`Self::standing_ms`], without the time in which no consumer was running.
    pub(super) fn attended_ms(&self) -> i64 {
        self.standing_ms().min(self.running_ms())
    }

    /// How long the consumers have been running, or `i64::MAX` if their start is unknown.
    fn running_ms(&self) -> i64 {
        self.started_ms.map_or(i64::MAX, |time_ms| self.now_ms - time_ms)
    }

    /// Whether the last commit is so recent that a consumer with a long commit interval may still be running.
    pub(super) fn may_commit_again(&self) -> bool {
        self.silence_ms()
            .is_some_and(|silence_ms| silence_ms < LONGEST_INTERVAL_MS)
    }

    /// The time since the last commit.
    fn silence_ms(&self) -> Option<i64> {
        Some(self.now_ms - self.row.commits.last()?.time_ms)
    }

    /// How long the group usually takes from one commit to the next.
    fn usual_pause_ms(&self) -> Option<i64> {
        let recent = self.row.commits.windows(2).rev().take(RECENT_PAUSES);

        median(recent.map(|pair| pair[1].time_ms - pair[0].time_ms).collect())
    }

    /// The longest pause between commits that is still normal for this group. `None` if too few commits are known.
    pub(super) fn allowed_pause_ms(&self) -> Option<i64> {
        if self.row.commits.len() < 3 {
            return None;
        }

        // The pause is capped at the poll interval. But a consumer can poll all the time and commit rarely, so it may
        // always miss two commits.
        let usual_ms = self.usual_pause_ms()?.min(LONGEST_INTERVAL_MS);
        Some((MISSED_COMMITS * usual_ms).min(MAX_POLL_INTERVAL_MS).max(2 * usual_ms))
    }

    /// The time until the next commit, if the group keeps its rhythm. `None` if that commit is overdue.
    pub(super) fn next_commit_in(&self) -> Option<Duration> {
        let elapsed_ms = self.silence_ms()?.min(self.running_ms());
        let left_ms = self.usual_pause_ms()? + COMMIT_JITTER_MS - elapsed_ms;

        u64::try_from(left_ms).ok().map(Duration::from_millis)
    }

    /// Whether the present pause is normal for the group, or the consumers started too recently to have committed.
    pub(super) fn is_usual_pause(&self) -> bool {
        // The verdict `Stop` means that the silence is longer than all known pauses together, so the pause is not
        // usual. Only a recent start of the consumers can then excuse it.
        let pause_ms = match self.row.verdict {
            Verdict::Stop => self.running_ms(),
            _ => self.attended_ms(),
        };

        Some(pause_ms) < self.allowed_pause_ms() && self.retried_offset().is_none()
    }

    pub(super) fn commits_regularly(&self) -> bool {
        let both = self.silence_ms().zip(self.allowed_pause_ms());

        both.is_some_and(|(silence_ms, allowed_ms)| silence_ms < allowed_ms)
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
