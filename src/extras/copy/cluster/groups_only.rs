//! Implements `--groups-only`: sets the offsets of groups in a target that already has the records.
//!
//! The target has either the original topics of a backup, or copies of them. A copy has other offsets than the source,
//! so its offsets are translated with the ledgers, the local files in which earlier copies have recorded their offset
//! mappings.

use std::collections::BTreeSet;
use std::path::Path;

use kt_formats::boxed;

use super::groups::{Remarks, Translation, commits};
use super::history::{self, History};
use super::ledger::OffsetMapping;
use super::survey;
use crate::accounting::shortfall::Shortfall;
use crate::error::{Result, refused};
use crate::inventory::{Inventory, Topic, TopicDetails};
use crate::options::Options;
use crate::transfer::sink::SourcePartition;
use crate::transfer::source::{Cluster, Source};

/// Sets the offsets of the groups in `named_groups` in the target, or of all groups if that list is empty.
///
/// In the original topic that a backup was taken from, the offsets apply unchanged. In a copy, they are translated
/// through the ledgers in the directory `ledger_dir`.
///
/// # Errors
/// The source lacks a named group, or a topic of the target is neither the original nor a known copy.
#[boxed(?Send)]
pub async fn restore_groups(
    source: &Source,
    mut inventory: Inventory,
    named_groups: &[String],
    target: &Cluster,
    options: &Options,
    ledger_dir: &Path,
    notify: &dyn Fn(&str),
) -> Result<Vec<Shortfall>> {
    let mut details = source.facts(&inventory.topics).await?;
    select_groups(&mut inventory.topics, &mut details, named_groups)?;

    let names = &options.names;
    let ledger = history::open_ledger(target, &inventory, options, ledger_dir).await?;
    let responses = target.admin.describe_topics(names, false).await;
    let described: Vec<_> = responses.into_iter().map(|(_, topic)| topic.ok()).collect();
    let target_topics = survey::copies(&target.admin, names, &described).await?;

    // The notes about the target's records only matter to a copy of records.
    let discard_notes = |_: &str| {};
    let mut history = History::read(
        ledger,
        ledger_dir,
        (source, &inventory),
        (target, target_topics),
        options,
        &discard_notes,
    )
    .await?;

    let topics = &inventory.topics;
    let has_commits = |partition: &SourcePartition| {
        !commits(&topics[partition.topic], &details[partition.topic], partition.number).is_empty()
    };
    let partitions: Vec<_> = SourcePartition::all(topics).filter(has_commits).collect();

    let first_copied = history.first_copied()?;

    // This translates the commits in copies. The loop below adds the original topics, and refuses any other topic.
    let mut translation = Translation::new(&mut history, topics, &details, partitions.iter().copied())?;

    for partition in partitions {
        let target_topic = &history.target_topics[partition.topic];
        let offsets = partition.offsets(&history.target_topics);

        if history.may_be_original(&topics[partition.topic], target_topic) {
            // In the original topic, every offset maps to itself.
            translation.add(partition, &OffsetMapping::new(offsets.clone(), offsets.start));
            continue;
        }

        // A copy is known from the ledger of this job, or from the offset mappings in any ledger.
        let is_in_this_ledger = history.ledger_key(partition).is_some();
        let has_offset_mappings = first_copied.contains_key(&partition);
        if !is_in_this_ledger && !has_offset_mappings {
            return Err(refused(format!(
                "the target has neither the original of topic {}, nor a copy that was made from this machine, so the \
                 offsets do not apply to it; no group was changed",
                target_topic.name
            )));
        }
    }

    // Among all groups, some have simply read on. A group that was named is expected to resume where the source has it.
    if !named_groups.is_empty() {
        let is_dry_run = true;
        if let Some(harm) = translation.apply(&target.admin, is_dry_run).await?.skipped_input() {
            options.permit(harm)?;
        }
    }

    let remarks = translation.apply(&target.admin, options.is_dry_run).await?;
    report_moves(&remarks, notify);
    Ok(remarks.gaps.into_iter().map(Shortfall::Groups).collect())
}

/// Drops the consumer groups and share groups that are not in `named_groups`, unless no group is named. Fails if a
/// named group has no offsets in these topics.
fn select_groups(topics: &mut [Topic], details: &mut [TopicDetails], named_groups: &[String]) -> Result {
    let mut found = BTreeSet::new();
    for (topic, details) in topics.iter_mut().zip(details) {
        for groups in topic.groups.iter_mut().chain([&mut details.share_groups]) {
            groups.retain(|group, _| named_groups.is_empty() || named_groups.contains(group));
            found.extend(groups.keys().cloned());
        }
    }

    if let Some(missing) = named_groups.iter().find(|group| !found.contains(*group)) {
        return Err(refused(format!(
            "the source has no offsets of group '{missing}' in these topics"
        )));
    }
    Ok(())
}

fn report_moves(remarks: &Remarks, notify: &dyn Fn(&str)) {
    for (group, offsets) in &remarks.moves {
        if offsets.is_empty() {
            notify(&format!("group {group} keeps its offsets"));
        }
        for (partition, offset) in offsets {
            notify(&format!(
                "moving group {group} to offset {offset} of partition {partition}"
            ));
        }
    }
    remarks.warnings.iter().for_each(|line| notify(line));
}
