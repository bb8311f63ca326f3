//! The result of planning a copy: which offsets of which topics to read, and what to do to their records.
//!
//! Topics are identified by their index in [`ReadPlan::topics`]. A partition's [`Account`] is what earlier runs have
//! stored about it, such as the offsets that were lost.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use kt_client::admin::AclBinding;
use kt_formats::TopicPartition;

use crate::accounting::account::{Account, Ids};
use crate::accounting::ranges::Ranges;
use crate::accounting::shortfall::Shortfall;
use crate::catalog::{SchemaTranslator, Side, subject_of};
use crate::compare::digests::KeyIds;
use crate::inventory::{Topic, TopicDetails};
use crate::options::Options;
use crate::transfer::key_table::KeyTable;
use crate::transfer::missed_tombstones::MissedTombstones;
use crate::transfer::shape::Shaper;
use crate::transfer::sink::{OffsetRange, SourcePartition};
use crate::transfer::source::Source;

/// What a job reads, and the options that it applies.
#[derive(Debug)]
pub(crate) struct ReadPlan {
    pub source: Source,
    pub topics: Vec<Topic>,
    /// Further details of each topic, such as its cleanup policy.
    pub facts: Vec<TopicDetails>,
    /// See [`crate::Snapshot::acls`].
    pub acls: Option<BTreeSet<AclBinding>>,
    /// See [`crate::Snapshot::held_back`].
    pub held_back: Vec<TopicPartition>,
    pub options: Options,
    pub to_read: OffsetsToRead,
    /// For each topic, the size of the largest batch that the target cluster accepts. `None` if the target is a backup.
    pub limits: Option<Vec<usize>>,
    /// When planning began, in ms since 1970.
    pub began_ms: i64,
}

impl ReadPlan {
    pub fn has_groups(&self) -> bool {
        self.topics.iter().any(|topic| topic.groups.is_some())
    }

    /// Follows the rule of the schema copier: without a subject for keys, eight bytes are no record with a schema id,
    /// unless records of another size have had that id.
    pub fn key_ids(&self, partition: SourcePartition) -> KeyIds {
        if !self.options.translates {
            return KeyIds::Kept;
        }

        let topic = &self.topics[partition.topic];
        let name = self.source.original_name(topic);
        let has_subject = |side: Side| {
            let subject = subject_of(name, side);
            topic.schemas.iter().flatten().any(|schema| schema.subject == subject)
        };

        // Subjects that are named after the record type show only in what a backup or an earlier run has found.
        let stored_ids = &self.facts[partition.topic].usage.ids;
        let has_stored_id = stored_ids.iter().any(|(side, _)| *side == Side::Key);
        let was_translated = self.to_read.accounts[&partition].ids == Some(Ids::Translated);

        if has_subject(Side::Key) || has_stored_id || (was_translated && !has_subject(Side::Value)) {
            KeyIds::Translated
        } else {
            KeyIds::TranslatedExceptInLongs
        }
    }

    /// Creates a [`Shaper`] for each topic, which applies the copy's filters, masks and size limit to its batches.
    pub fn shapers<'a>(&'a self, translator: Option<&'a dyn SchemaTranslator>) -> Vec<Shaper<'a>> {
        let mut shapers: Vec<_> = (0..self.topics.len())
            .map(|topic| Shaper::of(&self.options, topic, translator))
            .collect();

        // Only a target cluster has limits, and it also assigns its own offsets.
        for (shaper, limit) in shapers.iter_mut().zip(self.limits.iter().flatten()) {
            shaper.limit = *limit;
            shaper.keeps_offsets = false;
        }

        // A relative start time, such as `1h ago`, keeps the value that it had in the topic's first run.
        for (partition, account) in &self.to_read.accounts {
            shapers[partition.topic].times.from = account.from_ms;
        }

        for (partition, present) in &self.to_read.present {
            shapers[partition.topic]
                .already_in_target
                .insert(partition.number, &present.offsets);
        }
        for (partition, offsets) in &self.to_read.needed_tombstones {
            shapers[partition.topic]
                .needed_tombstones
                .insert(partition.number, offsets);
        }
        shapers
    }
}

#[derive(Debug, Default)]
pub(crate) struct OffsetsToRead {
    /// One range for each partition to copy. A range is empty if the partition has nothing new.
    pub ranges: Vec<OffsetRange>,
    /// The account of each of those partitions at the start of this run.
    pub accounts: BTreeMap<SourcePartition, Account>,
    /// The records to skip, because they count as present in the target: other copies have transferred them, or the
    /// target has newer values of their keys.
    pub present: HashMap<SourcePartition, Present>,
    /// What should be copied, but is already known to be missing.
    pub gaps: Vec<Shortfall>,
    /// The partitions that continue from an earlier run.
    pub resumed: HashSet<SourcePartition>,
    /// Whether the masks and filters have been tried on records, by this run or an earlier one.
    pub are_fields_checked: bool,
    /// The tombstones that a backup has missed, and gets in this run.
    pub missed_tombstones: HashMap<SourcePartition, MissedTombstones>,
    /// The tombstones that are copied although the filters drop them, because the target has their keys.
    pub needed_tombstones: HashMap<SourcePartition, Ranges>,
    /// For a filtered run that follows its source, the keys that the target has once the ranges are copied.
    pub key_tables: HashMap<SourcePartition, KeyTable>,
    /// The keys that an earlier restore has brought back, and that this one deletes before it adds records.
    pub revived_keys: HashMap<SourcePartition, MissedTombstones>,
}

impl OffsetsToRead {
    /// The source offset after the last record that copies with other options have brought to the target.
    pub fn end_of_other_copies(&self, partition: SourcePartition) -> i64 {
        self.present.get(&partition).map_or(0, |present| present.copied_end)
    }
}

/// The records of a partition that the target already has, through other copies between the same topics.
#[derive(Debug, Default)]
pub(crate) struct Present {
    /// Their offsets in the source.
    pub offsets: Ranges,
    /// The source offset after the last record that was copied to the target. Records that were copied from the target
    /// to the source do not count.
    pub copied_end: i64,
    /// How far those other copies have read the source.
    pub read_end: Option<i64>,
}
