//! Finds what other copies have transferred between the same two topics.
//!
//! Every copy records its offset mappings in a local file, its ledger. A *related copy* has a ledger of its own,
//! because it used another range or filter, went through a backup, or ran in the opposite direction. The current copy
//! skips the records that a related copy has transferred, and uses its mappings to translate the offsets of groups.
//!
//! For example, a copy from A to B has mapped 100..150 to 20..70. After a failover, the current copy goes from B to A.
//! It reverses that mapping, and so does not copy B's offsets 20..70 back to A.
//!
//! In this file, `from` and `to` are the source and the target of the related copy.

use std::collections::HashMap;

use kt_common::harm::{Harm, HarmId};
use uuid::Uuid;

use super::history::Sides;
use super::ledger::{Ledger, OffsetMapping, PartitionKey, Position};
use super::recover::{self, TargetEnd};
use crate::accounting::account::Account;
use crate::accounting::lineage::{self, Lineage};
use crate::error::{Result, refused};
use crate::inventory::{Inventory, Topic};
use crate::made_with::MadeWith;
use crate::options::Options;
use crate::transfer::sink::SourcePartition;
use crate::transfer::source::{Kind, Source};

#[derive(Debug)]
pub(super) struct RelatedCopy {
    ledger: Ledger,
    direction: Direction,
    /// Its options, and those of the backup that it has restored.
    pub made_with: MadeWith,
    /// The partitions of its ledger that matter to the current copy.
    links: HashMap<PartitionKey, PartitionLink>,
}

/// Connects a partition in the ledger of a related copy to a partition of the current copy.
#[derive(Debug)]
struct PartitionLink {
    partition: SourcePartition,
    /// The related copy's source was truncated at this offset, so its mappings from here on are outdated. This is
    /// `i64::MAX` if no truncation is known.
    valid_end: i64,
}

/// The direction of a related copy, compared with the current copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Direction {
    Same,
    /// The related copy has copied from the current copy's target to its source.
    Opposite,
}

/// The source or the target of a related copy.
#[derive(Clone, Copy)]
struct Endpoint<'a> {
    /// The cluster or backup. A target is read through a `Source` too.
    storage: &'a Source,
    topics: &'a [Topic],
}

impl Endpoint<'_> {
    /// Returns the offset before which the log is the one that the related copy knew, or `None` if it may be another
    /// log.
    fn unchanged_before(self, partition: SourcePartition, lineage: Lineage) -> Option<i64> {
        let has_id = !self.topics[partition.topic].id.is_nil();
        match lineage {
            Lineage::SameBefore(offset) => Some(offset),
            // The topic was matched by its id, so it is the same topic even if no record proves that.
            Lineage::Unknown if has_id => Some(i64::MAX),
            Lineage::Unknown | Lineage::Other => None,
        }
    }
}

/// Identifies a topic by its id, because it may have another name in a backup. Only a topic without an id is identified
/// by its name.
fn identity(name: &str, id: Uuid) -> (&str, Uuid) {
    (if id.is_nil() { name } else { "" }, id)
}

/// Decides whether this copy may start while a related copy is copying the topic `name`. That is allowed only in the
/// same direction, and only if this copy selects records by a filter or an end time.
fn check_concurrent_copy(name: &str, direction: Direction, options: &Options) -> Result {
    if direction == Direction::Opposite {
        return Err(refused(format!(
            "a copy of topic {name} in the other direction is running, so records would be copied in a loop; \
             stop it first"
        )));
    }
    if options.selection.filters.is_empty() && options.until.is_none() {
        return Err(refused(format!(
            "a copy of topic {name} with other options is already running; stop it first"
        )));
    }

    options.permit(Harm::new(
        HarmId::DUPLICATE_RECORDS,
        format!(
            "a copy of topic {name} with other options is running, and records that both select would be copied twice"
        ),
        "wait for that copy to end, or stop it",
    ))
}

impl RelatedCopy {
    /// Takes the loaded ledger of another copy. Returns `None` if that ledger has no valid mappings between the current topics.
    pub async fn of(
        ledger: Ledger,
        made_with: MadeWith,
        direction: Direction,
        sides: &Sides<'_>,
        options: &Options,
    ) -> Result<Option<Self>> {
        let source = Endpoint {
            storage: sides.source,
            topics: sides.source_topics,
        };
        let target = Endpoint {
            storage: sides.target,
            topics: sides.target_topics,
        };
        let (from, to) = match direction {
            Direction::Same => (source, target),
            Direction::Opposite => (target, source),
        };

        let mut related_copy = Self {
            ledger,
            direction,
            made_with,
            links: HashMap::new(),
        };

        let mut keys = related_copy.matching_partitions(from.topics, to.topics);
        if let Some(selected) = options.partition {
            keys.retain(|partition, _| partition.number == selected);
        }
        let Some(first_partition) = keys.keys().min() else {
            return Ok(None);
        };

        // A running copy holds the lock of its ledger.
        let is_running = related_copy.ledger.check_unlocked().is_err();
        if is_running {
            check_concurrent_copy(&sides.source_topics[first_partition.topic].name, direction, options)?;
        } else {
            related_copy.recover(&keys, to, options).await?;
        }

        related_copy.link_unchanged_logs(&keys, from, to).await?;
        if related_copy.links.is_empty() {
            return Ok(None);
        }
        Ok(Some(related_copy))
    }

    /// Finds the partitions in the related copy's ledger that lead from a topic in `from` to its counterpart in `to`.
    /// The result maps each partition of the current copy to its key in that ledger.
    fn matching_partitions(&self, from: &[Topic], to: &[Topic]) -> HashMap<SourcePartition, PartitionKey> {
        let mut topic_indexes = HashMap::new();
        for (index, (from, to)) in from.iter().zip(to).enumerate() {
            topic_indexes.insert([identity(&from.name, from.id), identity(&to.name, to.id)], index);
        }

        let state = &self.ledger.state;
        let mut keys = HashMap::new();
        for &(pair_number, number) in state.positions.keys() {
            let Some(pair) = state.pairs.get(&pair_number) else {
                continue;
            };

            let source = identity(&pair.source, pair.source_id);
            let target = identity(&pair.target, pair.target_id);
            if let Some(&topic) = topic_indexes.get(&[source, target]) {
                keys.insert(SourcePartition { topic, number }, (pair_number, number));
            }
        }
        keys
    }

    /// Finds the batches that were in flight if the related copy was killed. Its file is not changed.
    async fn recover(
        &mut self,
        keys: &HashMap<SourcePartition, PartitionKey>,
        to: Endpoint<'_>,
        options: &Options,
    ) -> Result {
        let Kind::Cluster(target) = &to.storage.0 else {
            return Ok(());
        };

        let mut ends = HashMap::new();
        for (partition, &key) in keys {
            let end_offset = partition.offsets(to.topics).end;
            ends.insert(partition.named(to.topics), TargetEnd { key, end_offset });
        }
        recover::recover(target, &mut self.ledger, &ends, options).await
    }

    /// Links the partitions whose logs, on both sides, are still the logs that the related copy has read and written.
    async fn link_unchanged_logs(
        &mut self,
        keys: &HashMap<SourcePartition, PartitionKey>,
        from: Endpoint<'_>,
        to: Endpoint<'_>,
    ) -> Result {
        let positions = &self.ledger.state.positions;

        // An account has the evidence about a log, such as the fingerprint of one record. Tracing it shows whether the
        // log was truncated or recreated since.
        let mut source_accounts = Vec::new();
        let mut target_accounts = Vec::new();
        for (&partition, key) in keys {
            source_accounts.push((partition, positions[key].account.clone()));
            target_accounts.push((partition, Account::of_mark(positions[key].target_mark)));
        }
        let source_lineages = lineage::trace(from.storage, from.topics, &source_accounts).await?;
        let target_lineages = lineage::trace(to.storage, to.topics, &target_accounts).await?;

        // The records of a masked backup differ from those of its topic, so the fingerprints disprove nothing.
        let is_restore = self.ledger.header.description.starts_with(Inventory::BACKUP_OF);
        let has_read_masked = is_restore && !self.made_with.masks().is_empty();
        let may_differ_by_masks = has_read_masked || !from.storage.made_with().masks().is_empty();

        for (&partition, key) in keys {
            let source_lineage = match source_lineages[&partition] {
                Lineage::Other if may_differ_by_masks => Lineage::Unknown,
                lineage => lineage,
            };
            let Some(valid_end) = from.unchanged_before(partition, source_lineage) else {
                continue;
            };
            let is_same_target = to.unchanged_before(partition, target_lineages[&partition]).is_some();

            // A cluster whose log ends before the related copy's last write has lost records, so the mappings are not
            // used. A backup may end earlier without any loss, because it may have been taken before that write.
            let is_backup = to.storage.admin().is_none();
            let reaches_last_write = positions[key].target_next <= partition.offsets(to.topics).end;
            if is_same_target && (is_backup || reaches_last_write) {
                self.links.insert(*key, PartitionLink { partition, valid_end });
            }
        }
        Ok(())
    }

    /// Returns how far the related copy has read each partition of the current copy's source.
    pub fn positions(&self) -> impl Iterator<Item = (SourcePartition, &Position)> {
        // A copy in the opposite direction has read the current target, and nothing of the current source.
        let links = (self.direction == Direction::Same).then_some(&self.links);

        links
            .into_iter()
            .flatten()
            .map(|(key, link)| (link.partition, &self.ledger.state.positions[key]))
    }

    /// Calls `on_mapping` with the related copy's offset mappings, turned so that they lead from the current source to
    /// the current target.
    pub fn for_each_mapping(
        &mut self,
        on_mapping: &mut dyn FnMut(SourcePartition, Direction, OffsetMapping),
    ) -> Result {
        self.ledger.replay(&mut |key, mapping| {
            let Some(link) = self.links.get(&key) else { return };

            for part in mapping.outdated_from(link.valid_end) {
                match self.direction {
                    Direction::Same => on_mapping(link.partition, Direction::Same, part),
                    // The offsets of an outdated part no longer name the same records in the current target.
                    Direction::Opposite if part.is_outdated => {}
                    Direction::Opposite => {
                        let reversed = OffsetMapping::new(part.in_target(), part.source.start);
                        on_mapping(link.partition, Direction::Opposite, reversed);
                    }
                }
            }
        })?;

        // A copy in the opposite direction has skipped some offsets of the current target: transaction markers, and
        // records that its rules exclude. No group needs to read those. An outdated mapping over all that it has read
        // marks them as accounted for, without mapping any offset.
        if self.direction == Direction::Opposite {
            for (key, link) in &self.links {
                let read_end = self.ledger.state.positions[key].next.min(link.valid_end);
                on_mapping(
                    link.partition,
                    Direction::Opposite,
                    OffsetMapping::new(0..read_end, 0).outdated(),
                );
            }
        }
        Ok(())
    }
}
