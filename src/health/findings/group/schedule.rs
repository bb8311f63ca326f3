//! Recognizes a job that consumes at regular times, such as a cron job. It has no members between its runs, so the
//! other rules must not report it as stopped.
//!
//! The runs are read from the group's generations. A generation is the outcome of one rebalance, with its time and its
//! number of members. For example, a group that has members from 12:00 to 12:01, from 13:00 to 13:01 and from 14:00 to
//! 14:01 has a period of one hour. It keeps its schedule until 15:15.

use kt_records::commit_log::Generation;

use super::Progress;
use crate::lag::Group;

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
    pub fn detect(group: &Group, partitions: &[Progress<'_>], now_ms: i64) -> Option<Self> {
        let runs = runs(&group.findings.generations);
        let [.., first, second, last] = &runs[..] else {
            return None;
        };

        let period_ms = last.start_ms - second.start_ms;
        // Both the previous period and the next start may be off by a quarter of the period.
        let previous_period_ms = second.start_ms - first.start_ms;
        let is_regular = (previous_period_ms - period_ms).abs() <= period_ms / 4;
        let is_late = now_ms - last.start_ms > period_ms * 5 / 4;

        // A job's runs take less than half of the period. A service that is restarted every night also starts at
        // regular times, but keeps running in between.
        let usual_length_ms = first.length_ms(now_ms).max(second.length_ms(now_ms));
        let is_brief = usual_length_ms < period_ms / 2 && last.length_ms(now_ms) <= 2 * usual_length_ms;

        if !is_regular || is_late || !is_brief {
            return None;
        }

        // A crash loop is as regular as a job, but it neither commits nor catches up.
        let last_complete = if last.end_ms.is_some() { last } else { second };
        let has_committed = partitions.iter().any(|progress| progress.row.committed().is_some());
        let has_caught_up = has_read_all_before(last_complete.start_ms, group, partitions, now_ms);

        (has_committed && has_caught_up).then_some(Self { period_ms })
    }
}

/// Whether the group has read every record that was written before `time_ms`.
fn has_read_all_before(time_ms: i64, group: &Group, partitions: &[Progress<'_>], now_ms: i64) -> bool {
    for progress in partitions {
        // The lag tracker skips the lookup of a record's age once it has used up its download budget.
        let is_age_skipped = group.findings.skipped_ages.contains(&progress.row.partition);
        if progress.is_ignored || progress.is_no_longer_read || is_age_skipped {
            continue;
        }

        let Some(oldest_unread_age_ms) = progress.row.lag_ms else {
            return false;
        };
        if now_ms - oldest_unread_age_ms < time_ms {
            return false;
        }
    }
    true
}

impl Run {
    fn length_ms(&self, now_ms: i64) -> i64 {
        self.end_ms.unwrap_or(now_ms) - self.start_ms
    }
}

/// Splits a group's rebalances into runs. For example, the member counts 1, 2, 0, 1 are one complete run and one that
/// has not ended yet.
fn runs(generations: &[Generation]) -> Vec<Run> {
    let mut runs = Vec::new();
    let mut running_since_ms = None;

    for generation in generations {
        if generation.members > 0 {
            running_since_ms = running_since_ms.or(Some(generation.time_ms));
        } else if let Some(start_ms) = running_since_ms.take() {
            let end_ms = Some(generation.time_ms);
            runs.push(Run { start_ms, end_ms });
        }
    }

    if let Some(start_ms) = running_since_ms {
        runs.push(Run { start_ms, end_ms: None });
    }
    runs
}
