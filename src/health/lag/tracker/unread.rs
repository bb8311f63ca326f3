//! Searches for the oldest record that each group has not read. Each search downloads a record batch, so the searches
//! that are not essential must fit a budget.
//!
//! The tracker prepares a [`Search`] for each *row* (one partition of one group) that needs one, and sorts them by
//! urgency. [`run`] executes them, and `store_search_results` keeps each result in the row's *window*, which is what
//! the tracker remembers about the row between polling rounds.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use kt_client::admin::{Admin, IsolationLevel};
use kt_common::liveness::lookups_at_once;
use kt_formats::TopicPartition;
use tokio::time::Instant;

use super::{LOOKUPS_AT_ONCE, Tracker};
use crate::lag::ages::{BUDGET_BYTES, look_ahead};
use crate::lag::history::Unread;
use crate::lag::{Group, PartitionLag, Report};

/// A group that has advanced within this time is not stuck, however old its next record is.
const PROGRESS_MS: i64 = 60_000;

/// This many searches fit the budget even if each downloads 1 MiB, Kafka's default limit for a batch.
const TRIAL_SEARCHES: usize = BUDGET_BYTES >> 20;

/// A partition, and the offset at which a search begins.
type SearchStart = (TopicPartition, i64);

/// The results of searches. A value is `None` if the records cannot be read. A search that timed out has no entry.
type Found = HashMap<SearchStart, Option<Unread>>;

/// The search for one group's next record in one partition. It may begin after `committed`, if the offsets in between
/// were deleted, or an earlier search has found no record there.
pub(super) struct Search {
    group: String,
    committed: i64,
    start: SearchStart,
}

impl Tracker {
    /// Prepares the search for a row. It resumes where the previous search ended without finding a record.
    pub(super) fn search_for(&self, group: &Group, row: &PartitionLag, report: &Report) -> Search {
        let searched_until = self.known_unread(&group.name, row, report).map(|unread| unread.next);
        let log_start = report.partition(&row.partition).and_then(|partition| partition.start);

        // The search begins at the highest of the three offsets, because no unread record lies below any of them.
        let first_offset = searched_until.max(log_start).unwrap_or(0).max(row.offset);

        Search {
            group: group.name.clone(),
            committed: row.offset.max(0),
            start: (row.partition.clone(), first_offset),
        }
    }

    fn has_search_timed_out(&self, group: &str, row: &PartitionLag) -> bool {
        let window = self
            .groups
            .get(group)
            .and_then(|state| state.windows.get(&row.partition));

        window.is_some_and(|window| window.has_search_timed_out)
    }

    /// Whether the group may be stuck in some partition, and the search for its next record there has failed. A group
    /// may be stuck if it has records to read, but has not advanced recently.
    pub(super) fn has_failed_search(&self, group: &Group, report: &Report) -> bool {
        group.partitions.iter().any(|row| {
            // A search that was skipped because of the budget has not failed.
            let was_over_budget = group.findings.skipped_ages.contains(&row.partition);
            // In a partition without a member, only a search that timed out counts, not one that was refused.
            let has_member_or_timed_out = row.member.is_some() || self.has_search_timed_out(&group.name, row);
            // The lag includes deleted offsets, so only a lag above those leaves a record to search for.
            let has_unread_offsets = row.lag > group.lost_in(row);

            !was_over_budget
                && has_member_or_timed_out
                && has_unread_offsets
                && !has_advanced_recently(row, report.time_ms)
                && self.known_unread(&group.name, row, report).is_none()
        })
    }

    /// Stores the results of the searches in the windows.
    pub(super) fn store_search_results(&mut self, searches: Vec<Search>, found: &Found) {
        for search in searches {
            let outcome = found.get(&search.start);

            let state = self.groups.entry(search.group).or_default();
            let (partition, _) = search.start;
            let window = state.windows.entry(partition).or_default();
            window.has_search_timed_out = outcome.is_none();

            // If the search has timed out or could not read the records, the window keeps its earlier result.
            if let Some(Some(unread)) = outcome {
                window.unread = Some(Unread {
                    from: search.committed,
                    ..*unread
                });
            }
        }
    }
}

fn has_advanced_recently(row: &PartitionLag, now_ms: i64) -> bool {
    let mut advances = row.commits.windows(2).filter(|pair| pair[0].offset < pair[1].offset);
    advances.any(|pair| now_ms - pair[1].time_ms < PROGRESS_MS)
}

pub(super) struct Outcome {
    pub found: Found,
    /// How many of the searches were within the budget.
    pub affordable: usize,
}

/// Runs the first `required_count` searches, and as many of the optional rest as the budget allows, in their order.
///
/// The size of a batch is known only once it has arrived. So the first few optional searches are a *trial*, which shows
/// what the others will cost.
pub(super) async fn run(admin: &Admin, searches: &[Search], required_count: usize, limit: Duration) -> Outcome {
    let deadline = Instant::now() + limit;
    let (required, optional) = searches.split_at(required_count);
    let (trial, others) = optional.split_at(optional.len().min(TRIAL_SEARCHES));

    let (required_results, trial_results) =
        tokio::join!(fetch(admin, required, deadline), fetch(admin, trial, deadline));
    let (mut found, _) = required_results;
    let (found_in_trial, trial_bytes) = trial_results;
    found.extend(found_in_trial);

    let affordable_others = count_affordable(trial, trial_bytes, others);
    let (found_in_others, _) = fetch(admin, &others[..affordable_others], deadline).await;
    found.extend(found_in_others);

    Outcome {
        found,
        affordable: required.len() + trial.len() + affordable_others,
    }
}

/// How many of `others` fit the budget, given that the `trial` searches have downloaded `trial_bytes`.
///
/// Example: 16 fetches have downloaded 1 MiB. A budget of 16 MiB then allows 256 fetches in total.
fn count_affordable(trial: &[Search], trial_bytes: usize, others: &[Search]) -> usize {
    // Groups at the same offset share a fetch, so only distinct starts count.
    let mut fetches: HashSet<&SearchStart> = trial.iter().map(|search| &search.start).collect();
    let max_fetches = (BUDGET_BYTES * fetches.len() / trial_bytes.max(1)).max(fetches.len());

    for (index, search) in others.iter().enumerate() {
        fetches.insert(&search.start);
        if fetches.len() > max_fetches {
            return index;
        }
    }
    others.len()
}

/// Runs searches until the deadline. Returns their results and the number of bytes downloaded.
async fn fetch(admin: &Admin, searches: &[Search], deadline: Instant) -> (Found, usize) {
    let mut found = Found::new();
    let mut fetched_bytes = 0;

    for chunk in searches.chunks(lookups_at_once(admin, LOOKUPS_AT_ONCE)) {
        let Some(time_left) = deadline.checked_duration_since(Instant::now()) else {
            break;
        };

        let admin = admin.with_timeout(time_left);
        let starts: Vec<SearchStart> = chunk.iter().map(|search| search.start.clone()).collect();
        found.extend(look_ahead(&admin, starts, IsolationLevel::ReadCommitted, &mut fetched_bytes).await);
    }
    (found, fetched_bytes)
}
