//! Keeps a filter on values or headers from leaving deleted keys and outdated values in a compacted target.
//!
//! Before the first write, [`check`] fills a [`KeyTable`] for each partition with the target's keys, and applies the
//! planned ranges to it. That yields the dropped tombstones that have to be copied, and the findings that refuse the
//! run. A run that follows its source keeps the tables for the records that come later.

use std::collections::HashMap;

use kt_common::harm::{Harm, HarmId};
use kt_common::words::count;
use kt_formats::check::Truth;

use crate::accounting::ranges::Ranges;
use crate::cluster::provenance::{Origin, Provenance};
use crate::compare::digests::committed_ranges;
use crate::error::Result;
use crate::inventory::{IsCompacted, Topic};
use crate::planning::read_plan::ReadPlan;
use crate::transfer::key_table::{Finding, KeyTable};
use crate::transfer::sink::{OffsetRange, SourcePartition};
use crate::transfer::source::{Source, Step};

/// Partitions are searched together, to save round trips, until they have so many offsets. Each key takes memory.
const OFFSETS_PER_SCAN: i64 = 2_000_000;

type Tables = HashMap<SourcePartition, KeyTable>;

/// The target as it was before this run.
pub(super) struct Target {
    /// See [`crate::planning::job::Prepared::contents`].
    pub contents: Option<(Source, Vec<Topic>)>,
    /// `None` for a backup, which has only copies, at the source's offsets.
    pub provenance: Option<HashMap<SourcePartition, Provenance>>,
    /// For each topic.
    pub is_compacted: Vec<IsCompacted>,
}

impl Target {
    fn origin_of(&self, partition: SourcePartition, offset: i64) -> Origin {
        let Some(by_partition) = &self.provenance else {
            return Origin::Copy(offset);
        };

        let provenance = by_partition.get(&partition);
        provenance.map_or(Origin::Foreign, |provenance| provenance.origin_of(offset))
    }
}

pub(super) async fn check(read_plan: &mut ReadPlan, target: &Target) -> Result {
    let ranges = ranges_to_search(read_plan, target).await?;

    for together in split_by_size(&ranges, target) {
        let mut tables = Tables::new();
        for of_topic in together.chunk_by(|a, b| a.partition.topic == b.partition.topic) {
            tables.extend(read_tables(read_plan, target, of_topic).await?);
        }

        let needed = search(read_plan, together, &mut tables).await?;
        read_plan.to_read.needed_tombstones.extend(needed);

        if read_plan.options.follows {
            read_plan.to_read.key_tables.extend(tables);
        }
    }
    Ok(())
}

/// Refuses what the table has found since the last call, unless the user accepts it.
pub(crate) fn check_findings(read_plan: &ReadPlan, partition: SourcePartition, table: &mut KeyTable) -> Result {
    let name = partition.named(&read_plan.topics);
    let is_to_backup = read_plan.limits.is_none();

    for finding in table.take_findings() {
        let harm = match finding {
            Finding::Outdated { keys, first_offset } => Harm::new(
                HarmId::OUTDATED_VALUES,
                format!(
                    "the filters select an earlier value of {} in the compacted partition {name}, but not the current \
                     one (the first is at offset {first_offset}), so the target would keep the outdated value",
                    count(keys, "key")
                ),
                if is_to_backup {
                    "begin a new backup without the filter, or with one on the key or on a field that never changes"
                } else {
                    "copy to a new topic, and filter by the key or by a field that never changes. For a log of all \
                     matching records, give the new topic '--config cleanup.policy=delete'"
                },
            ),
            Finding::Unchecked { offset } => Harm::new(
                HarmId::REVIVED_KEYS,
                format!(
                    "the filters drop the record at offset {offset} of partition {name}, and the target may keep the \
                     value that it deletes or replaces, because the target's keys cannot be compared"
                ),
                way_to_compare_keys(read_plan, table),
            ),
        };
        read_plan.options.permit(harm)?;
    }
    Ok(())
}

fn way_to_compare_keys(read_plan: &ReadPlan, table: &KeyTable) -> &'static str {
    let is_to_backup = read_plan.limits.is_none();

    if read_plan.options.masks_keys() {
        "masked keys cannot be compared, so copy to a new topic or a new backup"
    } else if is_to_backup && table.is_policy_known() {
        "add --identity if the backup is encrypted, or begin a new backup"
    } else if is_to_backup {
        "add --identity if the backup is encrypted, and ask for DescribeConfigs on the topic"
    } else {
        "wait for the end of any open transaction in the target's topic, or ask for Read and DescribeConfigs on it"
    }
}

/// Returns the ranges in which a dropped record may matter.
async fn ranges_to_search(read_plan: &ReadPlan, target: &Target) -> Result<Vec<OffsetRange>> {
    let is_compacted = |range: &OffsetRange| &target.is_compacted[range.partition.topic];

    let mut ranges = read_plan.to_read.ranges.clone();
    ranges.retain(|range| *is_compacted(range) != Truth::No);
    if read_plan.options.follows {
        return Ok(ranges);
    }
    ranges.retain(|range| !range.offsets.is_empty());

    // Most topics of an unknown policy are not compacted, and may be large. Their targets are read only for a
    // tombstone.
    let (mut to_search, of_unknown_policy): (Vec<_>, Vec<_>) =
        ranges.into_iter().partition(|range| *is_compacted(range) == Truth::Yes);

    let mut has_tombstone = HashMap::<SourcePartition, bool>::new();
    let mut scan = read_plan.source.scan(&of_unknown_policy, &read_plan.topics)?;
    while let Some(fetched) = scan.next_load().await? {
        let found = has_tombstone
            .entry(scan.source_partition(&fetched.partition))
            .or_default();
        fetched.visit(|record| *found |= record.key.is_some() && record.value.is_none())?;
    }

    for range in of_unknown_policy {
        if has_tombstone.get(&range.partition) == Some(&true) {
            to_search.push(range);
        }
    }
    Ok(to_search)
}

fn split_by_size<'a>(ranges: &'a [OffsetRange], target: &Target) -> Vec<&'a [OffsetRange]> {
    let mut parts = Vec::new();
    let mut first = 0;
    let mut offsets = 0;

    for (index, range) in ranges.iter().enumerate() {
        offsets += range.offsets.end - range.offsets.start;
        if let Some((_, topics)) = &target.contents {
            let in_target = range.partition.offsets(topics);
            offsets += in_target.end - in_target.start;
        }

        if offsets >= OFFSETS_PER_SCAN || index + 1 == ranges.len() {
            parts.push(&ranges[first..=index]);
            first = index + 1;
            offsets = 0;
        }
    }
    parts
}

/// Reads the keys that the target has in these partitions of one topic.
async fn read_tables(read_plan: &ReadPlan, target: &Target, ranges: &[OffsetRange]) -> Result<Tables> {
    let to_read = &read_plan.to_read;

    let mut tables = Tables::new();
    for &OffsetRange { partition, .. } in ranges {
        let is_compacted = target.is_compacted[partition.topic].clone();
        tables.insert(partition, KeyTable::new(read_plan.key_ids(partition), is_compacted));
    }

    let unread = match fill_tables(read_plan, target, &mut tables).await {
        Ok(Some(unread)) => unread,
        Err(e) if !e.hides_records() => return Err(e),
        Ok(None) | Err(_) => tables.keys().copied().collect(),
    };

    for partition in unread {
        let has_copies = to_read.resumed.contains(&partition) || to_read.end_of_other_copies(partition) > 0;
        if has_copies && let Some(table) = tables.get_mut(&partition) {
            table.mark_incomplete();
        }
    }
    Ok(tables)
}

/// Returns the partitions that could be read only in part, or `None` if the keys cannot be compared at all.
async fn fill_tables(
    read_plan: &ReadPlan,
    target: &Target,
    tables: &mut Tables,
) -> Result<Option<Vec<SourcePartition>>> {
    let options = &read_plan.options;
    let Some((contents, topics)) = &target.contents else {
        return Ok(None);
    };
    if options.masks_keys() {
        return Ok(None);
    }

    let ranges = committed_ranges(contents, topics, tables.keys().copied()).await?;
    let mut partly_read = Vec::new();
    for OffsetRange { partition, offsets } in &ranges {
        if offsets.end < partition.offsets(topics).end {
            partly_read.push(*partition);
        }
    }

    let mut scan = contents.scan(&ranges, topics)?;
    loop {
        match scan.next().await? {
            Step::FetchedBatches(fetched) => {
                let partition = scan.source_partition(&fetched.partition);
                let Some(table) = tables.get_mut(&partition) else {
                    continue;
                };

                fetched.visit(|record| {
                    let origin = target.origin_of(partition, record.offset);
                    table.add_from_target(options, &fetched.partition, record, origin);
                })?;
            }
            Step::Damaged(damage) => partly_read.push(scan.source_partition(&damage.partition)),
            // The keys that retention deletes meanwhile need no tombstones.
            Step::Missing(_) | Step::Changed(_) => {}
            Step::End => return Ok(Some(partly_read)),
        }
    }
}

/// Applies `ranges` to the tables. Returns the offsets of the dropped tombstones that the target needs.
async fn search(
    read_plan: &ReadPlan,
    ranges: &[OffsetRange],
    tables: &mut Tables,
) -> Result<HashMap<SourcePartition, Ranges>> {
    let shapers = read_plan.shapers(None);
    let mut needed = HashMap::new();

    let mut scan = read_plan.source.scan(ranges, &read_plan.topics)?;
    while let Some(fetched) = scan.next_load().await? {
        let partition = scan.source_partition(&fetched.partition);
        if let Some(table) = tables.get_mut(&partition) {
            table.advance(
                &shapers[partition.topic],
                &fetched,
                needed.entry(partition).or_default(),
            )?;
        }
    }

    for &OffsetRange { partition, .. } in ranges {
        if let Some(table) = tables.get_mut(&partition) {
            check_findings(read_plan, partition, table)?;
        }
    }
    Ok(needed)
}
