//! The rules of Burrow, LinkedIn's lag monitor. They look at how offsets and lags develop over a window of commits, so
//! they need no threshold.

/// The health of a partition or a group, ordered from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verdict {
    Ok,
    /// The consumer advances, but its lag does not fall.
    Warn,
    /// The lag is unknown. Burrow has no such verdict.
    Unknown,
    /// Records were lost, or the lag is above a threshold. A group also gets this verdict if one of its partitions has
    /// `Stop`, `Stall` or `Rewind`.
    Err,
    /// The consumer has stopped committing.
    Stop,
    /// The consumer commits, but always the same offset.
    Stall,
    /// The offset has moved backwards, and has not yet returned to where it was.
    Rewind,
}

impl Verdict {
    pub fn name(self) -> &'static str {
        match self {
            Self::Ok => "OK",
            Self::Warn => "WARN",
            Self::Unknown => "UNKNOWN",
            Self::Err => "ERR",
            Self::Stop => "STOP",
            Self::Stall => "STALL",
            Self::Rewind => "REWIND",
        }
    }

    /// The verdict of a group: the worst of its partitions, but at most `Err`.
    pub fn of_all(partitions: impl IntoIterator<Item = Self>) -> Self {
        partitions.into_iter().max().unwrap_or(Self::Ok).min(Self::Err)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Commit {
    pub offset: i64,
    pub time_ms: i64,
    /// The lag at the time of the commit, if it is known.
    pub lag: Option<i64>,
}

/// The parameters of the rules. The defaults are Burrow's.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Rules {
    /// How many commits and end offsets are kept.
    pub window: usize,
    /// A lag up to this counts as none.
    pub allowed_lag: i64,
    /// A window that is less full than this fraction is not judged.
    pub minimum_complete: f64,
    /// A commit that follows the previous one within this time replaces it.
    pub min_distance_ms: i64,
}

impl Default for Rules {
    fn default() -> Self {
        Self {
            window: 10,
            allowed_lag: 0,
            minimum_complete: 0.0,
            min_distance_ms: 0,
        }
    }
}

impl Rules {
    /// How full a window is.
    pub fn completeness(&self, commits: &[Commit]) -> f64 {
        commits.len() as f64 / self.window as f64
    }

    /// Judges a partition by its commits, the oldest first, and the least of its recent end offsets.
    pub fn judge(&self, commits: &[Commit], least_end: i64, lag: i64, now_ms: i64) -> Verdict {
        let (Some(first), Some(last)) = (commits.first(), commits.last()) else {
            return Verdict::Ok;
        };
        if lag <= self.allowed_lag || self.completeness(commits) < self.minimum_complete {
            return Verdict::Ok;
        }

        let lags = || commits.iter().filter_map(|commit| commit.lag);
        let silence_ms = now_ms - last.time_ms;
        let window_ms = last.time_ms - first.time_ms;

        // The first rule that matches decides. A consumer has stopped if it has been silent for longer than its known
        // commits span, although even the lowest recent end offset was ahead of it.
        if silence_ms > window_ms && least_end > last.offset {
            Verdict::Stop
        } else if is_rewound(commits) {
            Verdict::Rewind
        } else if lags().any(|lag| lag <= self.allowed_lag) {
            // The consumer had caught up at some commit in the window.
            Verdict::Ok
        } else if commits.iter().all(|commit| commit.offset == first.offset) {
            Verdict::Stall
        } else if lags().is_sorted() {
            // The consumer advances, but its lag has not fallen once.
            Verdict::Warn
        } else {
            Verdict::Ok
        }
    }
}

/// Whether the offset has gone back, and no commit after the first such step has reached the earlier offset again.
fn is_rewound(commits: &[Commit]) -> bool {
    let Some(before_rewind) = commits.windows(2).position(|pair| pair[1].offset < pair[0].offset) else {
        return false;
    };

    let earlier_offset = commits[before_rewind].offset;
    commits[before_rewind + 1..]
        .iter()
        .all(|later| later.offset < earlier_offset)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Commits are a minute apart, and `silent` is in minutes.
    fn judge(commits: &[(i64, Option<i64>)], least_end: i64, lag: i64, silent: i64) -> &'static str {
        let commit = |(n, (offset, lag)): (i64, &(i64, Option<i64>))| Commit {
            offset: *offset,
            time_ms: n * 60_000,
            lag: *lag,
        };
        let commits = Vec::from_iter((1..).zip(commits).map(commit));
        let now_ms = (commits.len() as i64 + silent) * 60_000;
        Rules::default().judge(&commits, least_end, lag, now_ms).name()
    }

    #[test]
    fn the_first_rule_that_matches_decides() {
        let growing = [(1, Some(1)), (2, Some(1)), (3, Some(5))];
        assert_eq!(judge(&growing, 9, 0, 9), "OK");
        assert_eq!(judge(&growing, 9, 6, 3), "STOP");
        assert_eq!(judge(&growing, 9, 6, 2), "WARN");
        assert_eq!(judge(&growing, 3, 6, 3), "WARN");
        assert_eq!(judge(&[(1, Some(2)), (2, None), (3, Some(1))], 9, 6, 0), "OK");
        assert_eq!(judge(&[(5, Some(1)), (5, Some(2))], 9, 4, 0), "STALL");
        assert_eq!(judge(&[(5, Some(0)), (5, Some(2))], 9, 4, 0), "OK");
        assert_eq!(judge(&[(5, Some(0)), (1, Some(4)), (4, Some(1))], 5, 1, 0), "REWIND");
        assert_eq!(
            judge(&[(5, Some(1)), (1, Some(5)), (5, Some(1)), (2, Some(4))], 6, 4, 0),
            "OK"
        );
    }

    #[test]
    fn a_group_is_as_bad_as_its_worst_partition() {
        use Verdict::*;
        let groups: [&[Verdict]; 4] = [&[], &[Ok, Warn], &[Warn, Unknown], &[Unknown, Rewind]];
        assert_eq!(
            groups.map(|all| Verdict::of_all(all.iter().copied())),
            [Ok, Warn, Unknown, Err]
        );
    }
}
