//! Finds what other copies have transferred between the same two topics.
//!
//! Such a copy is called a relative. It has its own ledger, because it used another range or filter, went through a
//! backup, or ran in the opposite direction. The current copy skips the records that a relative has transferred, and
//! uses the relative's offset mappings to translate groups.

use std::collections::HashMap;

use uuid::Uuid;

use super::history::Sides;
use super::ledger::{Key, Ledger, Run};
use super::recover;
use crate::accounting::account::Account;
use crate::accounting::lineage::{self, Lineage};
use crate::error::{Result, refused};
use crate::inventory::Topic;
use crate::options::Options;
use crate::transfer::sink::SourcePartition;
use crate::transfer::source::{Kind, Source};

#[derive(Debug)]
pub(super) struct Relative {
    ledger: Ledger,
    direction: Direction,
    /// The partitions of its ledger that matter to the current copy.
    links: HashMap<Key, Link>,
}

/// Connects a partition in the ledger of a relative to a partition of the current copy.
#[derive(Debug)]
struct Link {
    partition: SourcePartition,
    /// The relative's source was truncated at this offset, so its runs from here on are outdated.
    valid_end: i64,
}

/// The direction of a relative, compared with the current copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Direction {
    Same,
    /// The relative has copied from the current copy's target to its source.
    Back,
}

/// The source or the target of a relative.
#[derive(Clone, Copy)]
struct Endpoint<'a> {
    source: &'a Source,
    topics: &'a [Topic],
}

impl Endpoint<'_> {
    /// Returns the offset before which the log is the one that the relative knew, or `None` if it may be another log.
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

/// Decides whether this copy may start while a relative is copying the topic `name`. That is allowed only in the same
/// direction, and only if this copy selects records by a filter or an end time.
fn check_concurrent_copy(name: &str, direction: Direction, options: &Options, tell: &dyn Fn(&str)) -> Result {
    if direction == Direction::Back {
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

    tell(&format!(
        "warning: a copy of topic {name} with other options is running; \
         records that both select are copied twice"
    ));
    Ok(())
}

impl Relative {
    /// Loads another copy's ledger. Returns `None` if that ledger has no valid mappings between the current topics.
    pub async fn of(
        mut ledger: Ledger,
        direction: Direction,
        sides: &Sides<'_>,
        options: &Options,
        tell: &dyn Fn(&str),
    ) -> Result<Option<Self>> {
        let source = Endpoint {
            source: sides.source,
            topics: sides.topics,
        };
        let target = Endpoint {
            source: sides.target,
            topics: sides.copies,
        };
        let (from, to) = match direction {
            Direction::Same => (source, target),
            Direction::Back => (target, source),
        };

        ledger.load()?;
        let mut relative = Self {
            ledger,
            direction,
            links: HashMap::new(),
        };

        let mut keys = relative.keys(from.topics, to.topics);
        keys.retain(|partition, _| options.partition.is_none_or(|number| number == partition.number));
        let Some(first) = keys.keys().min() else {
            return Ok(None);
        };

        if relative.ledger.check_idle().is_ok() {
            relative.recover(&keys, to, tell).await?;
        } else {
            check_concurrent_copy(&sides.topics[first.topic].name, direction, options, tell)?;
        }

        relative.link(&keys, from, to).await?;
        if relative.links.is_empty() {
            return Ok(None);
        }
        Ok(Some(relative))
    }

    /// Finds the partitions in the relative's ledger that lead from a topic in `from` to its counterpart in `to`.
    fn keys(&self, from: &[Topic], to: &[Topic]) -> HashMap<SourcePartition, Key> {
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

    /// Finds the batches that were in flight if the relative was killed. Its file is not changed.
    async fn recover(&mut self, keys: &HashMap<SourcePartition, Key>, to: Endpoint<'_>, tell: &dyn Fn(&str)) -> Result {
        let Kind::Cluster(target) = &to.source.0 else {
            return Ok(());
        };
        let ends = keys
            .iter()
            .map(|(partition, key)| (partition.named(to.topics), (*key, partition.offsets(to.topics).end)));
        recover::recover(target, &mut self.ledger, &ends.collect(), tell).await
    }

    /// Links the partitions whose logs, on both sides, are still the logs that the relative has read and written.
    async fn link(&mut self, keys: &HashMap<SourcePartition, Key>, from: Endpoint<'_>, to: Endpoint<'_>) -> Result {
        let positions = &self.ledger.state.positions;

        let mut source_accounts = Vec::new();
        let mut target_accounts = Vec::new();
        for (&partition, key) in keys {
            source_accounts.push((partition, positions[key].account.clone()));
            target_accounts.push((partition, Account::of_mark(positions[key].target_mark)));
        }
        let source_lineages = lineage::trace(from.source, from.topics, &source_accounts).await?;
        let target_lineages = lineage::trace(to.source, to.topics, &target_accounts).await?;

        for (&partition, key) in keys {
            let Some(valid_end) = from.unchanged_before(partition, source_lineages[&partition]) else {
                continue;
            };
            let is_same_target = to.unchanged_before(partition, target_lineages[&partition]).is_some();

            // A cluster whose log ends before the relative's last write has lost records, so the mappings are not used.
            // A backup may end earlier without any loss, because it may have been taken before that write.
            let is_backup = to.source.admin().is_none();
            let reaches_last_write = positions[key].target_next <= partition.offsets(to.topics).end;
            if is_same_target && (is_backup || reaches_last_write) {
                self.links.insert(*key, Link { partition, valid_end });
            }
        }
        Ok(())
    }

    /// Returns how far the relative has read each partition of the current copy's source.
    pub fn read_ends(&self) -> Vec<(SourcePartition, i64)> {
        if self.direction == Direction::Back {
            return Vec::new();
        }
        self.links
            .iter()
            .map(|(key, link)| (link.partition, self.ledger.state.positions[key].next))
            .collect()
    }

    /// Calls `on_run` with the relative's offset mappings, turned so that they lead from the current source to the
    /// current target.
    pub fn runs(&mut self, on_run: &mut dyn FnMut(SourcePartition, Direction, Run)) -> Result {
        self.ledger.replay(&mut |key, run| {
            let Some(link) = self.links.get(&key) else { return };

            for part in run.outdated_from(link.valid_end) {
                match self.direction {
                    Direction::Same => on_run(link.partition, Direction::Same, part),
                    // The offsets of an outdated part no longer name the same records in the current target.
                    Direction::Back if part.is_outdated => {}
                    Direction::Back => {
                        let reversed = Run::new(part.in_target(), part.source.start);
                        on_run(link.partition, Direction::Back, reversed);
                    }
                }
            }
        })?;

        // A copy in the opposite direction has skipped some offsets of the current target: transaction markers, and
        // records that its rules exclude. No group needs to read those. An outdated run over all that it has read marks
        // them as accounted for, without mapping any offset.
        if self.direction == Direction::Back {
            for (key, link) in &self.links {
                let read_end = self.ledger.state.positions[key].next.min(link.valid_end);
                on_run(link.partition, Direction::Back, Run::new(0..read_end, 0).outdated());
            }
        }
        Ok(())
    }
}
