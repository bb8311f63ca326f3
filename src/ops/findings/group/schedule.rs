//! Recognizes a job that consumes at regular times, such as a cron job. It has no members between its runs.

use super::Progress;
use crate::lag::{Generation, Group};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Schedule {
    pub period_ms: i64,
}

/// The time from the first member's join until the group is empty again.
struct Run {
    start_ms: i64,
    end_ms: Option<i64>,
}

impl Schedule {
    /// The schedule that a group keeps. `None` unless the last three runs were regular and brief, the last complete run
    /// caught up, and the next run is not late.
    pub fn kept_by(group: &Group, partitions: &[Progress<'_>], now_ms: i64) -> Option<Self> {
        let runs = runs(&group.findings.generations);
        let [.., first, second, last] = &runs[..] else {
            return None;
        };

        let period_ms = last.start_ms - second.start_ms;
        // Both the previous period and the next start may be off by a quarter of the period.
        let is_regular = (second.start_ms - first.start_ms - period_ms).abs() <= period_ms / 4;
        let is_late = now_ms - last.start_ms > period_ms * 5 / 4;

        // A job's runs take less than half of the period. A service that is restarted every night also starts at
        // regular times, but keeps running in between.
        let usual_length_ms = first.length_ms(now_ms).max(second.length_ms(now_ms));
        let is_brief = usual_length_ms < period_ms / 2 && last.length_ms(now_ms) <= 2 * usual_length_ms;

        // A crash loop is as regular as a job, but does not catch up. So in each partition, the oldest unread record
        // must have been written (at `now_ms - age_ms`) since the last complete run started. Topics that the group no
        // longer reads (leftovers) do not count, nor do partitions whose record age was not looked up.
        let completed = if last.end_ms.is_some() { last } else { second };
        let has_caught_up = partitions
            .iter()
            .filter(|progress| !progress.is_ignored && !progress.is_leftover)
            .filter(|progress| !group.findings.skipped_ages.contains(&progress.row.partition))
            .all(|progress| {
                progress
                    .row
                    .lag_ms
                    .is_some_and(|age_ms| now_ms - age_ms >= completed.start_ms)
            });

        let has_committed = partitions.iter().any(|progress| progress.row.committed().is_some());
        (is_regular && !is_late && is_brief && has_committed && has_caught_up).then_some(Self { period_ms })
    }
}

impl Run {
    fn length_ms(&self, now_ms: i64) -> i64 {
        self.end_ms.unwrap_or(now_ms) - self.start_ms
    }
}

/// Splits a group's rebalances into runs. For example, the member counts 1, 2, 0, 1 are one complete run and one that
/// has not ended yet.
fn runs(generations: &[Generation]) -> Vec<Run> {
    let until_empty = generations.split_inclusive(|generation| generation.members == 0);

    let runs = until_empty.filter(|run| run[0].members > 0).map(|run| Run {
        start_ms: run[0].time_ms,
        end_ms: run.last().filter(|last| last.members == 0).map(|last| last.time_ms),
    });
    runs.collect()
}
