//! Finds the records that would be appended after newer ones, which a copy with other options has already written.
//!
//! That is only worth a note, unless the target is compacted: there the last record of a key wins. So a record is
//! skipped if the target has got a later one of its key, just as compaction would have removed it. If the user
//! cannot read the cleanup policy, neither skipping nor copying such a record is safe, so the run is refused.

use std::collections::HashMap;

use kt_common::harm::{Harm, HarmId};
use kt_formats::check::Truth;

use super::{is_compacted_in_target, shapers_with_offsets, skip_records};
use crate::accounting::ranges::Ranges;
use crate::cluster;
use crate::cluster::provenance::{Origin, Provenance};
use crate::compare::digests::{Log, committed_ranges};
use crate::error::{Error, Result, refused};
use crate::planning::read_plan::ReadPlan;
use crate::transfer::sink::{OffsetRange, SourcePartition};

/// For the hash of each key, the source offset of the last record that the target has got.
type LastCopies = HashMap<u64, i64>;

/// The records to copy whose keys have a later record in the target.
enum Replaced {
    Offsets(Ranges),
    /// Why the keys cannot be compared.
    Unknown(&'static str),
}

pub(super) async fn check(read_plan: &mut ReadPlan, target: &mut cluster::Prepared, notify: &dyn Fn(&str)) -> Result {
    let mut older = read_plan.to_read.ranges.clone();
    for OffsetRange { partition, offsets } in &mut older {
        offsets.end = offsets.end.min(read_plan.to_read.end_of_other_copies(*partition));
    }
    older.retain(|range| !range.offsets.is_empty());

    let mut provenance = None;

    for topic in read_plan.topics_with_records(&older).await? {
        let is_compacted = is_compacted_in_target(read_plan, target, topic);
        let is_hidden = is_compacted != Truth::Yes && target.are_configs_hidden[topic];

        if is_compacted != Truth::Yes {
            notify(&describe(read_plan, topic));

            if !is_hidden || !read_plan.options.checks(HarmId::OVERWRITTEN_VALUES) {
                continue;
            }
        }

        // Only `add_copies_in_target` needs the origins, and finding them reads the whole ledger.
        if provenance.is_none() && !read_plan.source_has_all_keys() {
            provenance = Some(target.history.provenance()?);
        }

        for range in older.iter().filter(|range| range.partition.topic == topic) {
            let of_partition = provenance.as_mut().and_then(|all| all.remove(&range.partition));
            let replaced = replaced_records(read_plan, target, &of_partition.unwrap_or_default(), range).await?;

            match replaced {
                Replaced::Offsets(offsets) if offsets.iter().next().is_none() => {}
                _ if is_hidden => refuse_hidden_policy(read_plan, topic)?,
                Replaced::Offsets(offsets) => skip_records(&mut read_plan.to_read, range.partition, &offsets),
                Replaced::Unknown(why) => return Err(cannot_order(read_plan, topic, why)),
            }
        }
    }
    Ok(())
}

fn describe(read_plan: &ReadPlan, topic: usize) -> String {
    let name = &read_plan.topics[topic].name;

    format!("records of topic {name} come after newer ones, which another copy has brought")
}

fn cannot_order(read_plan: &ReadPlan, topic: usize, why: &str) -> Error {
    refused(format!(
        "{}, and compaction could keep the older, because {why}; copy to a new topic with --rename",
        describe(read_plan, topic)
    ))
}

fn refuse_hidden_policy(read_plan: &ReadPlan, topic: usize) -> Result {
    read_plan.options.permit(Harm::new(
        HarmId::OVERWRITTEN_VALUES,
        format!(
            "older records would replace newer values if topic {} of the target is compacted, and you cannot read its \
             cleanup policy",
            read_plan.options.names[topic]
        ),
        "ask for DescribeConfigs on the topic, or copy to a new topic with --rename",
    ))
}

async fn replaced_records(
    read_plan: &ReadPlan,
    target: &cluster::Prepared,
    provenance: &Provenance,
    older: &OffsetRange,
) -> Result<Replaced> {
    let options = &read_plan.options;
    let partition = older.partition;
    let shapers = shapers_with_offsets(read_plan);
    let to_copy = Log {
        source: &read_plan.source,
        topics: &read_plan.topics,
        range: older.clone(),
        shaper: Some(&shapers[partition.topic]),
    };
    if !has_keyed_record(&to_copy).await? {
        return Ok(Replaced::Offsets(Ranges::default()));
    }

    // A key that was deleted after the end of a backup may have left no trace on either side.
    if ends_before_other_copies(read_plan, partition) && may_select_same_keys(read_plan, target, older).await? {
        return Ok(Replaced::Unknown("this source ends before them"));
    }
    if options.masks_keys() {
        return Ok(Replaced::Unknown("masked keys cannot be compared"));
    }

    let mut last_copies = last_copies_in_source(read_plan, partition, older.offsets.start).await?;
    if !read_plan.source_has_all_keys() {
        match add_copies_in_target(read_plan, target, provenance, partition, &mut last_copies).await {
            Err(e) if e.hides_records() => return Ok(Replaced::Unknown("you lack Read on the target")),
            result => result?,
        }
    }

    let key_ids = read_plan.key_ids(partition);
    let mut replaced = Ranges::default();
    let mut digests = to_copy.open_tolerantly()?;
    while let Some(digest) = digests.next().await? {
        let last_copy = last_copies.get(&digest.key_for(key_ids));

        if digest.has_key && last_copy.is_some_and(|offset| *offset > digest.offset) {
            replaced.insert(digest.offset..digest.offset + 1);
        }
    }
    Ok(Replaced::Offsets(replaced))
}

fn ends_before_other_copies(read_plan: &ReadPlan, partition: SourcePartition) -> bool {
    partition.offsets(&read_plan.topics).end < read_plan.to_read.end_of_other_copies(partition)
}

/// Whether a copy that has read beyond the end of this source may have had a key of the records to copy. Only filters
/// on keys rule that out, because a key can have had any value since.
async fn may_select_same_keys(read_plan: &ReadPlan, target: &cluster::Prepared, older: &OffsetRange) -> Result<bool> {
    let name = older.partition.named(&read_plan.topics);
    let source_end = older.partition.offsets(&read_plan.topics).end;

    let mut masks = read_plan.source.made_with().masks();
    masks.extend_from_slice(&read_plan.options.masks);
    let later_copies = target.history.related_copies_beyond(older.partition, source_end);
    let filters: Vec<_> = later_copies
        .map(|made_with| made_with.filters(&masks).on_keys())
        .collect();

    let mut may_select = false;
    read_plan
        .visit(std::slice::from_ref(older), |_, record| {
            may_select |= filters.iter().any(|filters| filters.select(&name, record) != Truth::No);
        })
        .await?;
    Ok(may_select)
}

/// Records without keys replace nothing.
async fn has_keyed_record(log: &Log<'_>) -> Result<bool> {
    let mut digests = log.open_tolerantly()?;

    while let Some(digest) = digests.next().await? {
        if digest.has_key {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Compaction removes the older record of a key first, so the source still has the later one.
async fn last_copies_in_source(read_plan: &ReadPlan, partition: SourcePartition, start: i64) -> Result<LastCopies> {
    let present = &read_plan.to_read.present[&partition];
    let log = Log {
        source: &read_plan.source,
        topics: &read_plan.topics,
        range: OffsetRange {
            partition,
            offsets: start..present.copied_end.min(partition.offsets(&read_plan.topics).end),
        },
        shaper: None,
    };

    let key_ids = read_plan.key_ids(partition);
    let mut last_copies = LastCopies::new();
    let mut digests = log.open_tolerantly()?;
    while let Some(digest) = digests.next().await? {
        if present.offsets.contains(digest.offset) {
            last_copies.insert(digest.key_for(key_ids), digest.offset);
        }
    }
    Ok(last_copies)
}

/// For a backup whose filters may have dropped the later record.
async fn add_copies_in_target(
    read_plan: &ReadPlan,
    target: &cluster::Prepared,
    provenance: &Provenance,
    partition: SourcePartition,
    last_copies: &mut LastCopies,
) -> Result {
    let (cluster, topics) = target.history.target();
    let key_ids = read_plan.key_ids(partition);

    for range in committed_ranges(cluster, topics, std::iter::once(partition)).await? {
        let log = Log {
            source: cluster,
            topics,
            range,
            shaper: None,
        };

        let mut digests = log.open_tolerantly()?;
        while let Some(digest) = digests.next().await? {
            if let Origin::Copy(offset) = provenance.origin_of(digest.offset) {
                let last = last_copies.entry(digest.key_for(key_ids)).or_insert(offset);
                *last = offset.max(*last);
            }
        }
    }
    Ok(())
}
