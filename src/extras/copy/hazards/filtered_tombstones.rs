//! Refuses filters that select a value of a compacted topic, but not the tombstone that has deleted it.
//!
//! Copying all tombstones instead would disclose the keys that the filters leave out.

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};

use kt_formats::check::Truth;
use kt_ops::harm::{Harm, HarmId};
use kt_ops::records::{Filter, Received, Record};

use crate::error::Result;
use crate::planning::read_plan::ReadPlan;
use crate::transfer::sink::{OffsetRange, SourcePartition};

/// Partitions are searched together, to save round trips, until they have so many offsets. Each key takes memory.
const OFFSETS_PER_SCAN: i64 = 2_000_000;

pub(super) async fn check(read_plan: &ReadPlan, is_compacted: impl Fn(usize) -> bool) -> Result {
    let options = &read_plan.options;
    let filters = &options.selection.filters;
    if filters.iter().all(Filter::is_about_key) || !options.checks(HarmId::REVIVED_KEYS) {
        return Ok(());
    }

    let mut ranges = read_plan.to_read.ranges.clone();
    ranges.retain(|range| is_compacted(range.partition.topic));

    // A run that follows its source cannot look at the tombstones that are still to come.
    let at_risk = if options.follows && filters.iter().any(drops_tombstones) {
        ranges.first().map(|range| range.partition)
    } else {
        search(read_plan, ranges).await?
    };
    let Some(partition) = at_risk else { return Ok(()) };

    options.permit(Harm::new(
        HarmId::REVIVED_KEYS,
        format!(
            "--filter selects values of the compacted partition {} but not their tombstones, so deleted keys could \
             come back",
            partition.named(&read_plan.topics)
        ),
        "replace the filter by a jq condition that also selects null, such as '. == null or .total > 10'. Otherwise \
         skip the topic with --exclude",
    ))
}

fn drops_tombstones(filter: &Filter) -> bool {
    !filter.is_about_key() && filter.evaluate(&Received::default()) != Truth::Yes
}

/// Returns a partition in which the filters drop a tombstone that the target needs.
async fn search(read_plan: &ReadPlan, ranges: Vec<OffsetRange>) -> Result<Option<SourcePartition>> {
    let mut ranges = ranges.into_iter().filter(|range| !range.offsets.is_empty()).peekable();

    while ranges.peek().is_some() {
        let mut together = Vec::new();
        let mut offsets = 0;
        while offsets < OFFSETS_PER_SCAN
            && let Some(range) = ranges.next()
        {
            offsets += range.offsets.end - range.offsets.start;
            together.push(range);
        }

        if let Some(partition) = scan(read_plan, &together).await? {
            return Ok(Some(partition));
        }
    }
    Ok(None)
}

/// The target needs the tombstone of a key that this run copies, or that an earlier run may have copied.
async fn scan(read_plan: &ReadPlan, ranges: &[OffsetRange]) -> Result<Option<SourcePartition>> {
    let selection = &read_plan.options.selection;

    // For each key with a copied value, whether the source has deleted it since.
    let mut partitions = HashMap::new();
    let hasher = RandomState::new();

    read_plan
        .visit_unfiltered(ranges, |partition, record| {
            let Some(key) = record.key.map(|key| hasher.hash_one(key)) else {
                return;
            };
            let (name, is_deleted) = partitions
                .entry(partition)
                .or_insert_with(|| (partition.named(&read_plan.topics), HashMap::new()));

            Record::of(name, record, |record| {
                let received = &record.received;

                if selection.evaluate(received) == Truth::Yes {
                    is_deleted.insert(key, false);
                } else if received.value.is_none()
                    && (is_deleted.contains_key(&key) || may_have_been_copied(read_plan, partition, received))
                {
                    is_deleted.insert(key, true);
                }
            });
        })
        .await?;

    partitions.retain(|_, (_, is_deleted)| is_deleted.values().any(|is_deleted| *is_deleted));
    Ok(partitions.into_keys().min())
}

/// Whether an earlier run may have copied a value of this tombstone's key.
fn may_have_been_copied(read_plan: &ReadPlan, partition: SourcePartition, tombstone: &Received<'_>) -> bool {
    let filters = &read_plan.options.selection.filters;
    let mut of_key = filters.iter().filter(|filter| filter.is_about_key());

    read_plan.to_read.resumed.contains(&partition) && of_key.all(|filter| filter.evaluate(tombstone) != Truth::No)
}
