//! What the tracker remembers between rounds: the recent commits of each group ([`Window`]), and the recent end offsets
//! of each partition ([`Ends`]).
//!
//! A *round* is one poll of the cluster. It first fetches the committed offsets with OffsetFetch, and then reads the
//! new commits in `__consumer_offsets`. A window takes no commit that is newer than the fetched offset. Example:
//! OffsetFetch returns 20, and the topic then has the commits 10, 20 and 30. The window gets 10 and 20 now, and 30 in
//! the next round.

use std::sync::Arc;

use super::{Commit, Rules};

/// A longer standstill was an outage or a quiet topic, and says nothing about how the group works.
const LONGEST_STANDSTILL_MS: i64 = 11 * 60 * 1000;

/// How long after its end a standstill is remembered.
const STANDSTILL_MEMORY_MS: i64 = LONGEST_STANDSTILL_MS;

/// A time in which the offset stayed the same, and after which it advanced.
#[derive(Clone, Copy, Debug, Default)]
struct Standstill {
    length_ms: i64,
    ended_ms: i64,
}

/// The result of a search for the first record that a group has not read in a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unread {
    /// Where the search began.
    pub from: i64,
    /// There is no record before this offset, only markers, aborted records and the gaps of compaction.
    pub next: i64,
    /// Whether there is a record at `next`.
    pub is_record: bool,
    /// The timestamp of the record at `next`, if it is plausible.
    pub time_ms: Option<i64>,
}

/// The recent commits of one group in one partition.
#[derive(Debug, Default)]
pub struct Window {
    /// The commits, oldest first. Reports share this list.
    pub commits: Arc<Vec<Commit>>,
    /// What was found at the committed offset.
    pub unread: Option<Unread>,
    /// Whether the last search for the next unread record timed out.
    pub has_search_timed_out: bool,
    /// Whether the last round's verdict was WARN.
    pub was_warned: bool,
    /// Whether the partition is left out of reports until its next commit.
    pub is_forgotten: bool,
    /// The committed offset that OffsetFetch returned in this round.
    fetched_offset: Option<i64>,
    /// Commits from `__consumer_offsets`, as offset and time, that are held back because they may be newer than
    /// `fetched_offset`.
    deferred: Vec<(i64, i64)>,
    /// When the present offset was first committed. That commit may have left the window.
    offset_since_ms: i64,
    /// The most recent long standstill. A later one replaces it only if it is at least three quarters as long.
    standstill: Standstill,
}

impl Window {
    /// Begins a round. The commits that the previous round held back are older than the new offset, so they are added.
    pub fn begin_round(&mut self, fetched: i64, rules: &Rules) {
        self.add_deferred(rules);
        self.fetched_offset = Some(fetched);
    }

    /// Adds a commit from `__consumer_offsets`. That topic is read after the offsets were fetched, and the verdict must
    /// not depend on a commit that the lag does not reflect. So commits after the fetched offset wait for the next
    /// round.
    pub fn add_logged(&mut self, offset: i64, time_ms: i64, rules: &Rules) {
        self.deferred.push((offset, time_ms));

        // Offsets can also be reset, so only the order in the topic shows which commits precede the fetched one. They
        // are held back until that commit itself appears.
        if self.fetched_offset == Some(offset) {
            self.add_deferred(rules);
        }
    }

    /// Ends this round's reading of `__consumer_offsets`. If it has not reached the fetched offset, every deferred
    /// commit is older than that offset and can be added.
    pub fn end_of_log(&mut self, rules: &Rules) {
        let has_reached_fetched_offset = self.commits.last().map(|last| last.offset) == self.fetched_offset;
        if !has_reached_fetched_offset {
            self.add_deferred(rules);
        }
    }

    fn add_deferred(&mut self, rules: &Rules) {
        for (offset, time_ms) in std::mem::take(&mut self.deferred) {
            self.add(offset, time_ms, rules);
        }
    }

    /// The length of an earlier standstill, if the present one is less than 1.5 times as long. The present one counts
    /// from when the group reached its offset, or from when the next record was written if that is later.
    ///
    /// For example, if a group has once paused for 2 minutes and then advanced, a pause of under 3 minutes is similar.
    /// Such a group probably works in long batches, so the pause is no sign that it is stuck.
    pub fn similar_standstill_ms(&self, now_ms: i64, record_age_ms: Option<i64>) -> Option<i64> {
        let waiting_ms = (now_ms - self.offset_since_ms).min(record_age_ms.unwrap_or(i64::MAX));
        let length_ms = self.standstill.length_ms;

        (waiting_ms < length_ms * 3 / 2).then_some(length_ms)
    }

    /// Called for each commit. If it changes the offset, a standstill ends, which is remembered if it was a long one.
    fn track_standstill(&mut self, offset: i64, time_ms: i64) {
        let last_offset = self.commits.last().map(|last| last.offset);
        if last_offset == Some(offset) {
            return;
        }

        if time_ms - self.standstill.ended_ms > STANDSTILL_MEMORY_MS {
            self.standstill = Standstill::default();
        }

        let length_ms = time_ms - self.offset_since_ms;
        self.offset_since_ms = time_ms;

        let is_advance = last_offset.is_some_and(|last| last < offset);
        let is_outage = length_ms > LONGEST_STANDSTILL_MS;
        let is_long_enough = length_ms >= self.standstill.length_ms * 3 / 4;
        if is_advance && !is_outage && is_long_enough {
            self.standstill = Standstill {
                length_ms,
                ended_ms: time_ms,
            };
        }
    }

    /// Appends a commit, and drops the oldest if the window is full. A commit within `min_distance_ms` of the previous
    /// one replaces it, and takes over its time.
    pub fn add(&mut self, offset: i64, mut time_ms: i64, rules: &Rules) {
        self.track_standstill(offset, time_ms);

        let commits = Arc::make_mut(&mut self.commits);
        let too_close_ms = 0..rules.min_distance_ms;
        if let Some(last) = commits.pop_if(|last| too_close_ms.contains(&(time_ms - last.time_ms))) {
            time_ms = last.time_ms;
        }
        if commits.len() >= rules.window {
            commits.remove(0);
        }
        // There is a window for each partition of each group, so spare capacity would add up.
        commits.reserve_exact(1);
        commits.push(Commit {
            offset,
            time_ms,
            lag: None,
        });
        self.is_forgotten = false;
    }
}

/// The end offset that one round has seen.
#[derive(Clone, Copy, Debug)]
struct EndSample {
    time_ms: i64,
    end: i64,
}

/// The recent end offsets of a partition.
#[derive(Debug, Default)]
pub struct Ends {
    /// The oldest first.
    samples: Vec<EndSample>,
}

impl Ends {
    pub fn add(&mut self, time_ms: i64, end: i64, rules: &Rules) {
        // An earlier end above this one means that the topic was recreated or truncated.
        self.samples.retain(|earlier| earlier.end <= end);
        if self.samples.len() >= rules.window.max(2) {
            self.samples.remove(0);
        }

        self.samples.reserve_exact(1);
        self.samples.push(EndSample { time_ms, end });
    }

    /// The time and the end offset of the oldest sample.
    pub fn oldest(&self) -> Option<(i64, i64)> {
        self.samples.first().map(|sample| (sample.time_ms, sample.end))
    }

    /// The end at a time, as if records had come evenly between two rounds. `None` before the first round.
    pub fn at(&self, time_ms: i64) -> Option<i64> {
        let index = self.samples.iter().rposition(|sample| sample.time_ms <= time_ms)?;
        let before = self.samples[index];
        let Some(after) = self.samples.get(index + 1) else {
            return Some(before.end);
        };

        Some(interpolate(
            (before.time_ms, before.end),
            (after.time_ms, after.end),
            time_ms,
        ))
    }

    /// When the record at an offset arrived, interpolated like [`Self::at`]. `None` if it was there in the first round.
    pub fn arrival_ms(&self, offset: i64) -> Option<i64> {
        let index = self.samples.iter().rposition(|sample| sample.end <= offset)?;
        let before = self.samples[index];
        let after = self.samples.get(index + 1)?;

        // The record has arrived once the end is `offset + 1`.
        Some(interpolate(
            (before.end, before.time_ms),
            (after.end, after.time_ms),
            offset + 1,
        ))
    }
}

/// The value at `x` on the straight line through two points.
fn interpolate((x0, y0): (i64, i64), (x1, y1): (i64, i64), x: i64) -> i64 {
    y0 + ((y1 - y0) as f64 * (x - x0) as f64 / (x1 - x0).max(1) as f64) as i64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_window_keeps_the_last_commits_that_are_far_enough_apart() {
        let mut window = Window::default();
        let rules = Rules {
            window: 2,
            min_distance_ms: 10,
            ..Rules::default()
        };
        for (offset, time_ms) in [(1, 0), (2, 10), (3, 20), (4, 29)] {
            window.add(offset, time_ms, &rules);
        }
        assert_eq!(
            Vec::from_iter(window.commits.iter().map(|c| (c.offset, c.time_ms))),
            [(2, 10), (4, 20)]
        );
    }

    #[test]
    fn a_standstill_is_remembered_beyond_the_window() {
        let mut window = Window::default();

        // The consumer of a transaction that takes two minutes commits every five seconds.
        for seconds in (0..240).step_by(5) {
            window.add(seconds.clamp(115, 130), seconds * 1000, &Rules::default());
        }

        assert_eq!(window.similar_standstill_ms(245_000, None), Some(120_000));
        assert_eq!(window.similar_standstill_ms(400_000, None), None);
    }

    #[test]
    fn a_commit_after_the_fetched_offset_waits_for_the_next_round() {
        let mut window = Window::default();
        let rules = Rules::default();
        let mut round = |fetched: i64, logged: &[i64]| {
            window.begin_round(fetched, &rules);
            logged
                .iter()
                .for_each(|offset| window.add_logged(*offset, *offset, &rules));
            window.end_of_log(&rules);
            Vec::from_iter(window.commits.iter().map(|commit| commit.offset))
        };
        assert_eq!(round(2, &[1, 2, 3]), [1, 2]);
        assert_eq!(round(3, &[4]), [1, 2, 3]);
        // The log is behind.
        assert_eq!(round(9, &[5]), [1, 2, 3, 4, 5]);
    }

    #[test]
    fn ends_and_times_are_estimated_only_between_rounds() {
        let mut ends = Ends::default();
        for (time_ms, end) in [(1000, 50), (2000, 50), (3000, 150)] {
            ends.add(time_ms, end, &Rules::default());
        }
        assert_eq!(
            [999, 1500, 2500, 9000].map(|time_ms| ends.at(time_ms)),
            [None, Some(50), Some(100), Some(150)]
        );
        assert_eq!(
            [49, 99, 150].map(|offset| ends.arrival_ms(offset)),
            [None, Some(2500), None]
        );
        ends.add(4000, 7, &Rules::default());
        assert_eq!(ends.oldest(), Some((4000, 7)));
    }
}
