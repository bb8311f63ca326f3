//! Keeps compaction in the target from losing records, from keeping old values, and from keeping deleted keys.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::hash::{BuildHasher, RandomState};

use kt_client::wording::list;
use kt_common::harm::{Harm, HarmId};

use crate::accounting::ranges::Ranges;
use crate::cluster::{self, configs::CLEANUP_POLICY};
use crate::error::Result;
use crate::planning::read_plan::ReadPlan;
use crate::transfer::sink::SourcePartition;

/// So many offsets of each partition are searched for a repeated key.
const SEARCHED_OFFSETS: i64 = 100_000;

/// `foreign` has the offsets of the target that no known copy has written.
pub(super) async fn check(
    read_plan: &ReadPlan,
    target: &cluster::Prepared,
    foreign: &HashMap<SourcePartition, Ranges>,
) -> Result {
    // A policy that the command names is asked for. The gate tells what it removes.
    let options = &read_plan.options;
    if !options.configs.contains_key(CLEANUP_POLICY) && options.checks(HarmId::COMPACTED_TARGET) {
        check_own_records(read_plan, target, foreign)?;
        check_copied_records(read_plan, target).await?;
    }

    check_partition_counts(read_plan, target)?;
    check_missed_tombstones(read_plan)
}

/// Refuses to turn compaction on for the target's own records.
fn check_own_records(
    read_plan: &ReadPlan,
    target: &cluster::Prepared,
    foreign: &HashMap<SourcePartition, Ranges>,
) -> Result {
    let mut names = BTreeSet::new();
    for (partition, offsets) in foreign {
        let topic = partition.topic;
        let gets_compacted = target.cleanups[topic].is_compacted && !target.cleanups_before[topic].is_compacted;

        if gets_compacted && offsets.iter().next().is_some() {
            names.insert(&read_plan.options.names[topic]);
        }
    }
    if names.is_empty() {
        return Ok(());
    }

    let names: Vec<_> = names.into_iter().collect();
    read_plan.options.permit(Harm::new(
        HarmId::COMPACTED_TARGET,
        format!(
            "the source's cleanup.policy would compact the records that the target already has in {}",
            list("topic", &names)
        ),
        "copy to a new topic with --rename",
    ))
}

/// Refuses to write several records of a key into a compacted topic, if the source keeps them all.
async fn check_copied_records(read_plan: &ReadPlan, target: &cluster::Prepared) -> Result {
    let masks_keys = read_plan.options.masks_keys();

    for range in &read_plan.to_read.ranges {
        let topic = range.partition.topic;
        let details = &read_plan.facts[topic];

        // `cleanup` is `None` if the source's policy is unknown, and only a compacted topic has a `tombstone_ms`.
        let source_keeps_all = masks_keys || (details.cleanup.is_some() && details.tombstone_ms().is_none());
        if !source_keeps_all || !target.cleanups[topic].is_compacted || target.history.is_resumed(topic) {
            continue;
        }

        let mut searched = range.clone();
        searched.offsets.end = searched.offsets.end.min(searched.offsets.start + SEARCHED_OFFSETS);

        let hasher = RandomState::new();
        let mut hashes = HashSet::new();
        let mut has_repeated_key = false;
        read_plan
            .visit(&[searched], |_, record| {
                has_repeated_key |= record.key.is_some_and(|key| !hashes.insert(hasher.hash_one(key)));
            })
            .await?;

        if has_repeated_key {
            read_plan.options.permit(Harm::new(
                HarmId::COMPACTED_TARGET,
                format!(
                    "topic {} of the target is compacted, and would keep only the last of the records that share a key",
                    read_plan.options.names[topic]
                ),
                "keep them all with '--config cleanup.policy=delete', or name the policy: --config cleanup.policy=compact",
            ))?;
        }
    }
    Ok(())
}

/// Records keep their partitions, but the producers of a wider topic put the same keys elsewhere.
fn check_partition_counts(read_plan: &ReadPlan, target: &cluster::Prepared) -> Result {
    let ranges = read_plan
        .to_read
        .ranges
        .iter()
        .filter(|range| !range.offsets.is_empty());
    let with_records: BTreeSet<_> = ranges.map(|range| range.partition.topic).collect();
    let (_, target_topics) = target.history.target();

    for topic in with_records {
        let in_source = read_plan.topics[topic].partitions.len();
        let in_target = target_topics[topic].partitions.len();

        let may_be_compacted = target.are_configs_hidden[topic] && read_plan.facts[topic].tombstone_ms().is_some();
        let is_compacted = target.cleanups[topic].is_compacted || may_be_compacted;

        if in_target > in_source && is_compacted && !target.history.is_resumed(topic) {
            read_plan.options.permit(Harm::new(
                HarmId::SPLIT_KEYS,
                format!(
                    "the compacted topic {} has {in_target} partitions in the target and {in_source} in the source, so \
                     new values and tombstones would not replace the copied ones",
                    target_topics[topic].name
                ),
                "copy to a new topic with --rename, or import an export, which places the records by their keys",
            ))?;
        }
    }
    Ok(())
}

/// Refuses to restore from a backup that is known to be at risk of having deleted keys.
fn check_missed_tombstones(read_plan: &ReadPlan) -> Result {
    if read_plan.source.admin().is_some() {
        return Ok(());
    }

    let mut partitions = Vec::new();
    for range in &read_plan.to_read.ranges {
        if !range.offsets.is_empty() && read_plan.source_may_lack_tombstones(range.partition) {
            partitions.push(range.partition.named(&read_plan.topics));
        }
    }
    if partitions.is_empty() {
        return Ok(());
    }

    read_plan.options.permit(Harm::new(
        HarmId::REVIVED_KEYS,
        format!(
            "the backup may have missed tombstones of {}, so deleted keys would come back",
            list("partition", &partitions)
        ),
        "if the source still exists, back it up again first, with --identity if the backup is encrypted. Otherwise \
         skip the topic with --exclude",
    ))
}
