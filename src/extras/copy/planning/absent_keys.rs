//! Tells why the source lacks a key that the target has.
//!
//! A cluster or a plain backup lacks a copied key only because it was deleted. Other backups have more reasons:
//!
//! - A filter has left the key out. That is so if the filter rejects the target's record, which shows that the key is
//!   none of this restore's business.
//! - The backup ends before the record that has replaced the copied one. That looks just like a deleted key.

use std::collections::BTreeMap;

use kt_formats::TopicPartition;
use kt_formats::check::Truth;
use kt_formats::record::Record;

use super::key_comparison::KeyComparison;
use super::read_plan::ReadPlan;
use crate::accounting::ranges::Ranges;
use crate::cluster::provenance::{Origin, Provenance};
use crate::compare::digests::{Log, may_have_schema_id};
use crate::error::Result;
use crate::made_with::StoredFilters;
use crate::transfer::mask::Mask;
use crate::transfer::sink::{OffsetRange, SourcePartition};
use crate::transfer::source::Kind;

/// What is known about the copies that have written to a partition of the target.
pub(super) struct EarlierCopies<'a> {
    pub provenance: &'a Provenance,
    pub is_resumed: bool,
    pub is_restart: bool,
    /// The masks of the copies with other options.
    pub masks: Vec<Mask>,
}

#[derive(Default)]
pub(super) struct AbsentKeys {
    /// The keys that a known copy has written, and that the source has deleted, by their offsets in the target.
    pub deleted: BTreeMap<i64, Vec<u8>>,
    /// How many keys of known copies the source may lack for another reason.
    pub doubtful: usize,
    /// How many keys seem to be deleted, although their offsets in the source are unknown.
    pub unmapped: usize,
}

/// The rules by which the source has left records out. A cluster has none.
struct SourceRules {
    filters: StoredFilters,
    masks_keys: bool,
    from_ms: Option<i64>,
    /// Whether it may lack the record that has replaced an earlier one.
    ends_early: bool,
}

impl SourceRules {
    fn of(read_plan: &ReadPlan, partition: SourcePartition, copies: &EarlierCopies<'_>) -> Self {
        let made_with = read_plan.source.made_with();
        let mut rules = Self {
            filters: made_with.filters(&copies.masks),
            masks_keys: made_with.masks().iter().any(|mask| mask.is_key),
            from_ms: None,
            ends_early: made_with.has_end_time(),
        };

        if let Kind::Backup(backup) = &read_plan.source.0 {
            let name = partition.named(&read_plan.topics);
            rules.ends_early |= !backup.gaps(&name, 0).is_empty();
            rules.from_ms = backup.account(name).from_ms;
        }
        rules
    }

    /// Whether the source would have a record of the target, if it were still the last one of its key.
    fn select(&self, partition: &TopicPartition, record: &Record<'_>) -> Truth<()> {
        if self.from_ms.is_some_and(|ms| record.timestamp < ms) {
            return Truth::No;
        }

        match self.filters.select(partition, record) {
            Truth::Yes if self.masks_keys => Truth::Unknown(()),
            is_selected => is_selected,
        }
    }
}

impl ReadPlan {
    pub(super) async fn explain_absent_keys(
        &self,
        target: &Log<'_>,
        comparison: &KeyComparison,
        copies: &EarlierCopies<'_>,
    ) -> Result<AbsentKeys> {
        let partition = target.range.partition;
        let provenance = copies.provenance;

        // A key that retention has removed was not deleted, and neither was one that is newer than the source.
        let in_source = self.current_offsets(partition).await?;
        let mut suspects = Vec::new();
        for key in &comparison.absent {
            let is_suspect = match provenance.origin_of(key.offset) {
                Origin::Copy(offset) => in_source.contains(&offset),
                // Without a restart, these are mostly the records that a truncated source has lost, which is reported
                // as such.
                Origin::EarlierCopy => copies.is_restart && !comparison.may_have_expired(key),
                // The first run has refused these, or the user has accepted them.
                Origin::EarlierTopic => !copies.is_resumed && !comparison.may_have_expired(key),
                Origin::Foreign => comparison.seems_copied_and_deleted(key),
            };
            if is_suspect {
                suspects.push(key.offset);
            }
        }

        let rules = SourceRules::of(self, partition, copies);
        let mut absent = AbsentKeys::default();

        self.visit_selected(target, suspects, |name, record, key| {
            let is_selected = if provenance.is_of_this_copy(record.offset) {
                Truth::Yes
            } else {
                rules.select(name, record)
            };

            match (is_selected, provenance.origin_of(record.offset)) {
                (Truth::No, _) => {}
                (Truth::Yes, Origin::Copy(_)) if !rules.ends_early => {
                    absent.deleted.insert(record.offset, key.to_vec());
                }
                (_, Origin::Copy(_)) => absent.doubtful += 1,
                _ => absent.unmapped += 1,
            }
        })
        .await?;
        Ok(absent)
    }

    /// Calls `each` with the records at these offsets and their keys, except for those that a filter on keys leaves to
    /// other copies.
    pub(super) async fn visit_selected(
        &self,
        log: &Log<'_>,
        offsets: Vec<i64>,
        mut each: impl FnMut(&TopicPartition, &Record<'_>, &[u8]),
    ) -> Result {
        let wanted = Ranges::of_offsets(offsets);
        let Some(span) = wanted.iter().reduce(|first, last| first.start..last.end) else {
            return Ok(());
        };
        let range = OffsetRange {
            partition: log.range.partition,
            offsets: span,
        };

        let mut scan = log.source.scan(&[range], log.topics)?;
        while let Some(fetched) = scan.next_load().await? {
            fetched.visit(|record| {
                if !wanted.contains(record.offset) {
                    return;
                }

                // The filters would read a translated schema id with the source's registry.
                let may_be_translated = self.options.translates && may_have_schema_id(record.key);
                let is_rejected = !may_be_translated
                    && kt_records::Record::of(&fetched.partition, record, |record| {
                        self.options.selection.rejects_key(&record.received)
                    });

                if !is_rejected && let Some(key) = record.key {
                    each(&fetched.partition, record, key);
                }
            })?;
        }
        Ok(())
    }
}
