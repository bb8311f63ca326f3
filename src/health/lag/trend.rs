//! Detects a consumer that advances, but stays far behind.
//!
//! The *window* is a partition's recent commits. Burrow, LinkedIn's lag monitor, warns only if the lag has not fallen
//! once in the window. Records arrive unevenly, so a lag that grows slowly falls now and then, and that verdict flaps.
//! This rule looks at the window as a whole.

use super::Commit;

/// Fewer commits show no trend.
const MIN_COMMITS: usize = 3;

/// Whether the lag exceeds what was consumed during the whole window, and has not fallen by more than chance explains.
/// It takes twice the evidence to end a warning, so that a lag at a threshold keeps its verdict.
pub(super) fn stays_behind(commits: &[Commit], allowed_lag: i64, was_warned: bool) -> bool {
    let (offsets, lags): (Vec<i64>, Vec<i64>) = commits
        .iter()
        .filter_map(|commit| Some((commit.offset, commit.lag?)))
        .unzip();

    // If the offset has gone back, for example by a reset, the window does not show how much was consumed.
    let was_rewound = !offsets.is_sorted();
    if lags.len() < MIN_COMMITS || was_rewound {
        return false;
    }

    // After a warning, half the lag still counts as far behind, and the lag must fall twice as much to count as
    // falling.
    let margin = if was_warned { 2 } else { 1 };
    let consumed = offsets[offsets.len() - 1] - offsets[0];
    let is_far_behind = lags.iter().all(|lag| *lag > allowed_lag && *lag > consumed / margin);

    // The number of records that arrive at random varies by about its square root, so a fall of up to twice that is
    // noise. A lag that has fallen at every commit counts as falling, however little.
    let noise = 2 * margin * consumed.isqrt();
    let fall = lags[0] - lags[lags.len() - 1];
    let is_falling = fall > noise || lags.is_sorted_by(|earlier, later| earlier > later);

    is_far_behind && !is_falling
}

/// Whether the last commit has left only the few records that were on their way: less than a tenth of what the consumer
/// had read since the commit before. Burrow's rules warn of such a lag if it happens not to fall.
pub(super) fn keeps_up(commits: &[Commit]) -> bool {
    let [.., previous, last] = commits else {
        return false;
    };

    last.lag.is_some_and(|lag| lag * 10 < last.offset - previous.offset)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_on_their_way_are_no_backlog() {
        let with_lag = |lag: i64| {
            [0, 1500].map(|offset| Commit {
                offset,
                time_ms: offset,
                lag: Some(lag),
            })
        };

        assert!(keeps_up(&with_lag(4)));
        assert!(!keeps_up(&with_lag(150)));
        assert!(!keeps_up(&with_lag(4)[1..]));
    }

    /// Each commit is 10 records after the one before.
    fn commits(lags: &[i64]) -> Vec<Commit> {
        let commit = |(index, lag): (i64, &i64)| Commit {
            offset: 10 * index,
            time_ms: 1000 * index,
            lag: Some(*lag),
        };
        (0..).zip(lags).map(commit).collect()
    }

    #[test]
    fn noise_does_not_end_a_warning_but_catching_up_does() {
        for (lags, at_first, after_warning) in [
            ([500, 503, 501, 504, 498], true, true),
            ([500, 499, 498, 497, 496], false, false),
            ([500, 490, 491, 480, 470], false, false),
            ([500, 490, 491, 485, 483], false, true),
            ([30, 33, 31, 34, 32], false, true),
            ([3, 5, 2, 6, 4], false, false),
        ] {
            let verdicts = [false, true].map(|was_warned| stays_behind(&commits(&lags), 0, was_warned));
            assert_eq!(verdicts, [at_first, after_warning], "{lags:?}");
        }
    }
}
