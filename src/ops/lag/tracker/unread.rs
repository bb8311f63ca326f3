//! Searches for the oldest record that each group has not read.

use std::collections::HashMap;
use std::time::Duration;

use kt_client::admin::{Admin, IsolationLevel};
use kt_formats::TopicPartition;
use tokio::time::Instant;

use super::{LOOKUPS_AT_ONCE, Tracker};
use crate::health::lookups_at_once;
use crate::lag::ages::look_ahead;
use crate::lag::history::Unread;
use crate::lag::{Group, PartitionLag, Report};

/// A group that has advanced within this time is not stuck, however old its next record is.
const PROGRESS_MS: i64 = 60_000;

/// A partition, and the offset at which a search begins.
type Place = (TopicPartition, i64);

/// `None` where the records cannot be read. Omits the searches that have run out of time.
type Found = HashMap<Place, Option<Unread>>;

pub(super) struct Search {
    group: String,
    committed: i64,
    place: Place,
}

impl Tracker {
    /// A search goes on where the last one has found nothing.
    pub(super) fn search_for(&self, group: &Group, row: &PartitionLag, report: &Report) -> Search {
        let searched = self.unread(&group.name, row, report).map(|unread| unread.next);
        let start = report.partition(&row.partition).and_then(|partition| partition.start);

        Search {
            group: group.name.clone(),
            committed: row.offset.max(0),
            place: (row.partition.clone(), searched.max(start).unwrap_or(0).max(row.offset)),
        }
    }

    /// The searches for all partitions in which a group is not at the end.
    pub(super) fn all_searches(&self, report: &Report) -> Vec<Search> {
        let mut searches = Vec::new();
        for group in &report.groups {
            searches.extend(group.partitions.iter().map(|row| self.search_for(group, row, report)));
        }

        searches.retain(|search| {
            let (partition, from) = &search.place;
            report.partition(partition).is_some_and(|log| log.end > Some(*from))
        });
        searches
    }

    fn has_search_timed_out(&self, group: &str, row: &PartitionLag) -> bool {
        let window = self
            .groups
            .get(group)
            .and_then(|known| known.windows.get(&row.partition));

        window.is_some_and(|window| window.has_search_timed_out)
    }

    /// Whether a search has failed where the group stands still. A refusal counts only where it has a member.
    pub(super) fn has_failed_search(&self, group: &Group, report: &Report) -> bool {
        let is_advancing = |row: &PartitionLag| {
            let mut steps = row.commits.windows(2).filter(|pair| pair[0].offset < pair[1].offset);
            steps.any(|pair| report.time_ms - pair[1].time_ms < PROGRESS_MS)
        };

        group
            .partitions
            .iter()
            .filter(|row| row.member.is_some() || self.has_search_timed_out(&group.name, row))
            .filter(|row| row.lag > group.lost_in(row) && !is_advancing(row))
            .any(|row| self.unread(&group.name, row, report).is_none())
    }

    pub(super) fn note_unread(&mut self, searches: Vec<Search>, found: &Found) {
        for search in searches {
            let outcome = found.get(&search.place);

            let known = self.groups.entry(search.group).or_default();
            let window = known.windows.entry(search.place.0).or_default();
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

pub(super) async fn run(admin: &Admin, searches: &[Search], limit: Duration) -> Found {
    let deadline = Instant::now() + limit;
    let mut found = HashMap::new();

    for some in searches.chunks(lookups_at_once(admin, LOOKUPS_AT_ONCE)) {
        let Some(time_left) = deadline.checked_duration_since(Instant::now()) else {
            break;
        };

        let places: Vec<Place> = some.iter().map(|search| search.place.clone()).collect();
        found.extend(look_ahead(&admin.with_timeout(time_left), places, IsolationLevel::ReadCommitted).await);
    }
    found
}
