//! Searches for the oldest record that each group has not read. Each search downloads a record batch, so the searches
//! that are not essential must fit a budget.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use kt_client::admin::{Admin, IsolationLevel};
use kt_formats::TopicPartition;
use tokio::time::Instant;

use super::{LOOKUPS_AT_ONCE, Tracker};
use crate::health::lookups_at_once;
use crate::lag::ages::{BUDGET_BYTES, look_ahead};
use crate::lag::history::Unread;
use crate::lag::{Group, PartitionLag, Report};

/// A group that has advanced within this time is not stuck, however old its next record is.
const PROGRESS_MS: i64 = 60_000;

/// This many searches fit the budget even if each downloads 1 MiB, Kafka's default limit for a batch.
const FIRST_SEARCHES: usize = BUDGET_BYTES >> 20;

/// A partition, and the offset at which a search begins.
type SearchStart = (TopicPartition, i64);

/// The results of searches. A value is `None` if the records cannot be read. A search that timed out has no entry.
type Found = HashMap<SearchStart, Option<Unread>>;

/// The search for one group's next record in one partition. It may begin after `committed`, if the offsets in between
/// were deleted, or an earlier search has found no record there.
pub(super) struct Search {
    group: String,
    committed: i64,
    place: SearchStart,
}

impl Tracker {
    /// Prepares the search for a row. It resumes where the previous search ended without finding a record.
    pub(super) fn search_for(&self, group: &Group, row: &PartitionLag, report: &Report) -> Search {
        let searched = self.unread(&group.name, row, report).map(|unread| unread.next);
        let start = report.partition(&row.partition).and_then(|partition| partition.start);

        Search {
            group: group.name.clone(),
            committed: row.offset.max(0),
            place: (row.partition.clone(), searched.max(start).unwrap_or(0).max(row.offset)),
        }
    }

    fn has_search_timed_out(&self, group: &str, row: &PartitionLag) -> bool {
        let window = self
            .groups
            .get(group)
            .and_then(|state| state.windows.get(&row.partition));

        window.is_some_and(|window| window.has_search_timed_out)
    }

    /// Whether the group lags and does not advance in some partition, and the search has not found out what it would
    /// read next there. In a partition without a member, only a search that timed out counts, not one that was refused.
    pub(super) fn has_failed_search(&self, group: &Group, report: &Report) -> bool {
        let is_advancing = |row: &PartitionLag| {
            let mut steps = row.commits.windows(2).filter(|pair| pair[0].offset < pair[1].offset);
            steps.any(|pair| report.time_ms - pair[1].time_ms < PROGRESS_MS)
        };

        group
            .partitions
            .iter()
            .filter(|row| !group.findings.skipped_ages.contains(&row.partition))
            .filter(|row| row.member.is_some() || self.has_search_timed_out(&group.name, row))
            // The lag includes deleted offsets, so only a lag above those leaves a record to search for.
            .filter(|row| row.lag > group.lost_in(row) && !is_advancing(row))
            .any(|row| self.unread(&group.name, row, report).is_none())
    }

    /// Stores the results of the searches in the windows.
    pub(super) fn note_unread(&mut self, searches: Vec<Search>, found: &Found) {
        for search in searches {
            let outcome = found.get(&search.place);

            let state = self.groups.entry(search.group).or_default();
            let window = state.windows.entry(search.place.0).or_default();
            window.has_search_timed_out = outcome.is_none();

            if let Some(Some(unread)) = outcome {
                window.unread = Some(Unread {
                    from: search.committed,
                    ..*unread
                });
            }
        }
    }
}

pub(super) struct Outcome {
    pub found: Found,
    /// How many of the searches were within the budget.
    pub affordable: usize,
}

/// Runs the first `required` searches, and as many of the others as the budget allows, in their order.
///
/// The size of a batch is known only once it has arrived. So the first few searches show what the others will cost.
pub(super) async fn run(admin: &Admin, searches: &[Search], required: usize, limit: Duration) -> Outcome {
    let deadline = Instant::now() + limit;
    let (required, optional) = searches.split_at(required);
    let (first, others) = optional.split_at(optional.len().min(FIRST_SEARCHES));

    let ((mut found, _), (of_first, first_bytes)) =
        tokio::join!(fetch(admin, required, deadline), fetch(admin, first, deadline));
    found.extend(of_first);

    // The first searches give the average bytes per fetch, and so the number of fetches that fit the budget. Groups at
    // the same offset share a fetch, so a search whose place is already in the set (`insert` returns false) is free.
    let mut places: HashSet<&SearchStart> = first.iter().map(|search| &search.place).collect();
    let max_places = (BUDGET_BYTES * places.len() / first_bytes.max(1)).max(places.len());
    let more = others
        .iter()
        .take_while(|search| !places.insert(&search.place) || places.len() <= max_places)
        .count();

    found.extend(fetch(admin, &others[..more], deadline).await.0);
    Outcome {
        found,
        affordable: required.len() + first.len() + more,
    }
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
        let places: Vec<SearchStart> = chunk.iter().map(|search| search.place.clone()).collect();
        found.extend(look_ahead(&admin, places, IsolationLevel::ReadCommitted, &mut fetched_bytes).await);
    }
    (found, fetched_bytes)
}
