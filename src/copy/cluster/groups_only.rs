//! Implements `--groups-only`: sets the offsets of groups in a target that already has the records.

use std::collections::BTreeSet;
use std::path::Path;

use kt_formats::boxed;

use super::groups::{Remarks, Translation, commits};
use super::history::{self, History};
use super::ledger::Run;
use super::survey;
use crate::accounting::shortfall::Shortfall;
use crate::error::{Result, refused};
use crate::inventory::{Inventory, Topic, TopicDetails};
use crate::options::JobOptions;
use crate::transfer::sink::SourcePartition;
use crate::transfer::source::{Cluster, Source};

/// Sets the offsets of the `named` groups in the target, or of all groups if `named` is empty.
///
/// In the original topic that a backup was taken from, the offsets apply unchanged. In a copy, they are translated
/// through the ledgers in the directory `state`.
///
/// # Errors
/// The source lacks a named group, or a topic of the target is neither the original nor a known copy.
#[boxed(?Send)]
pub async fn restore_groups(
    source: &Source,
    mut inventory: Inventory,
    named: &[String],
    target: &Cluster,
    job: &JobOptions,
    state: &Path,
    tell: &dyn Fn(&str),
) -> Result<Vec<Shortfall>> {
    let mut facts = source.facts(&inventory.topics).await?;
    select_groups(&mut inventory.topics, &mut facts, named)?;

    let names = &job.options.names;
    let ledger = history::open_ledger(target, &inventory, job, state).await?;
    let described: Vec<_> = target
        .admin
        .describe_topics(names, false)
        .await
        .into_iter()
        .map(|(_, topic)| topic.ok())
        .collect();
    let copies = survey::copies(&target.admin, names, &described).await?;
    let mut history = History::read(ledger, state, (source, &inventory), (target, copies), job, &|_| {}).await?;

    let topics = &inventory.topics;
    let has_commits = |partition: &SourcePartition| {
        !commits(&topics[partition.topic], &facts[partition.topic], partition.number).is_empty()
    };
    let partitions: Vec<_> = SourcePartition::all(topics).filter(has_commits).collect();

    let first_copied = history.first_copied()?;
    let mut translation = Translation::new(&mut history, topics, &facts, partitions.iter().copied())?;

    for partition in partitions {
        let copy = &history.copies[partition.topic];
        let offsets = partition.offsets(&history.copies);

        // The offsets apply to the original topic, and to a copy that a ledger knows: either this copy's ledger has a
        // `key` for the partition, or another ledger has offset mappings for it.
        if history.may_be_original(&topics[partition.topic], copy) {
            // In the original topic, every offset maps to itself.
            translation.add(partition, &Run::new(offsets.clone(), offsets.start));
        } else if history.key(partition).is_none() && !first_copied.contains_key(&partition) {
            return Err(refused(format!(
                "the target has neither the original of topic {}, nor a copy that was made from this machine, so the \
                 offsets do not apply to it; no group was changed",
                copy.name
            )));
        }
    }

    let remarks = translation.apply(&target.admin, job.options.is_dry_run).await?;
    report_moves(&remarks, tell);
    Ok(remarks.gaps.into_iter().map(Shortfall::Groups).collect())
}

/// Drops the consumer groups and share groups that are not `named`, unless no group is named.
fn select_groups(topics: &mut [Topic], facts: &mut [TopicDetails], named: &[String]) -> Result {
    let mut found = BTreeSet::new();
    for (topic, facts) in topics.iter_mut().zip(facts) {
        for groups in topic.groups.iter_mut().chain([&mut facts.share_groups]) {
            groups.retain(|group, _| named.is_empty() || named.contains(group));
            found.extend(groups.keys().cloned());
        }
    }

    if let Some(missing) = named.iter().find(|group| !found.contains(*group)) {
        return Err(refused(format!(
            "the source has no offsets of group '{missing}' in these topics"
        )));
    }
    Ok(())
}

fn report_moves(remarks: &Remarks, tell: &dyn Fn(&str)) {
    for (group, offsets) in &remarks.moves {
        if offsets.is_empty() {
            tell(&format!("group {group} keeps its offsets"));
        }
        for (partition, offset) in offsets {
            tell(&format!(
                "moving group {group} to offset {offset} of partition {partition}"
            ));
        }
    }
    remarks.warnings.iter().for_each(|line| tell(line));
}
