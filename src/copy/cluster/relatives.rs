//! The other copies between the same two topics: with other ranges or filters, through a backup, or in the other direction.
//! What they have copied is not copied again, and groups are translated through it.

use std::collections::HashMap;

use uuid::Uuid;

use super::history::Sides;
use super::ledger::{Key, Ledger, Pair, Position, Run};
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
    links: HashMap<Key, Link>,
}

#[derive(Debug)]
struct Link {
    own: SourcePartition,
    /// The offset from which on its source has other records than it has read.
    valid_end: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Direction {
    Same,
    Back,
}

/// One end of a relative.
#[derive(Clone, Copy)]
struct End<'a> {
    source: &'a Source,
    topics: &'a [Topic],
}

/// A topic may have another name in a backup.
fn identity(name: &str, id: Uuid) -> (&str, Uuid) {
    (if id.is_nil() { name } else { "" }, id)
}

impl Relative {
    /// `None` if the ledger has nothing to do with these topics.
    pub async fn of(
        mut ledger: Ledger,
        direction: Direction,
        sides: &Sides<'_>,
        options: &Options,
        tell: &dyn Fn(&str),
    ) -> Result<Option<Self>> {
        let here = End {
            source: sides.source,
            topics: sides.topics,
        };
        let there = End {
            source: sides.target,
            topics: sides.copies,
        };
        ledger.load()?;
        let mut relative = Self {
            ledger,
            direction,
            links: HashMap::new(),
        };
        let (from, to) = if direction == Direction::Same {
            (here, there)
        } else {
            (there, here)
        };
        let mut keys = relative.keys(from.topics, to.topics);
        keys.retain(|own, _| options.partition.is_none_or(|n| n == own.number));
        let Some(name) = keys.keys().min().map(|own| &sides.topics[own.topic].name) else {
            return Ok(None);
        };
        if relative.ledger.check_idle().is_ok() {
            relative.recover(&keys, to, tell).await?;
        } else if direction == Direction::Back {
            return Err(refused(format!(
                "a copy of topic {name} in the other direction is running, so records would be copied in a loop; \
                 stop it first"
            )));
        } else if options.selection.filters.is_empty() && options.until.is_none() {
            return Err(refused(format!(
                "a copy of topic {name} with other options is already running; stop it first"
            )));
        } else {
            tell(&format!(
                "warning: a copy of topic {name} with other options is running; \
                 records that both select are copied twice"
            ));
        }
        relative.link(&keys, [from, to]).await?;
        Ok((!relative.links.is_empty()).then_some(relative))
    }

    /// Its partitions that lead from one of these topics to its counterpart.
    fn keys(&self, from: &[Topic], to: &[Topic]) -> HashMap<SourcePartition, Key> {
        let ends = from
            .iter()
            .zip(to)
            .map(|(from, to)| [identity(&from.name, from.id), identity(&to.name, to.id)]);
        let indexes: HashMap<_, usize> = ends.zip(0..).collect();
        let (state, mut keys) = (&self.ledger.state, HashMap::new());
        for key @ (pair, number) in state.positions.keys() {
            let Some(Pair {
                source,
                source_id,
                target,
                target_id,
            }) = state.pairs.get(pair)
            else {
                continue;
            };
            if let Some(&topic) = indexes.get(&[identity(source, *source_id), identity(target, *target_id)]) {
                keys.insert(SourcePartition { topic, number: *number }, *key);
            }
        }
        keys
    }

    async fn recover(&mut self, keys: &HashMap<SourcePartition, Key>, to: End<'_>, tell: &dyn Fn(&str)) -> Result {
        let Kind::Cluster(target) = &to.source.0 else {
            return Ok(());
        };
        let ends = keys
            .iter()
            .map(|(own, key)| (own.named(to.topics), (*key, own.offsets(to.topics).end)));
        recover::recover(target, &mut self.ledger, &ends.collect(), tell).await
    }

    /// Keeps the partitions in which both logs are still those that it knew.
    async fn link(&mut self, keys: &HashMap<SourcePartition, Key>, [from, to]: [End<'_>; 2]) -> Result {
        let positions = &self.ledger.state.positions;
        let accounts =
            |of: fn(&Position) -> Account| Vec::from_iter(keys.iter().map(|(own, key)| (*own, of(&positions[key]))));
        let read = lineage::trace(from.source, from.topics, &accounts(|at| at.account.clone())).await?;
        let written = lineage::trace(to.source, to.topics, &accounts(|at| Account::of_mark(at.target_mark))).await?;
        for (own, key) in keys {
            let same_before = |lineage, end: End<'_>| match lineage {
                Lineage::SameBefore(offset) => Some(offset),
                Lineage::Unknown if !end.topics[own.topic].id.is_nil() => Some(i64::MAX),
                Lineage::Unknown | Lineage::Other => None,
            };
            let is_whole = to.source.admin().is_none() || positions[key].target_next <= own.offsets(to.topics).end;
            if let (Some(valid_end), Some(_), true) =
                (same_before(read[own], from), same_before(written[own], to), is_whole)
            {
                self.links.insert(*key, Link { own: *own, valid_end });
            }
        }
        Ok(())
    }

    /// How far it has read this copy's source.
    pub fn read_ends(&self) -> Vec<(SourcePartition, i64)> {
        if self.direction == Direction::Back {
            return Vec::new();
        }
        self.links
            .iter()
            .map(|(key, link)| (link.own, self.ledger.state.positions[key].next))
            .collect()
    }

    /// Its runs, as they lead from this copy's source to its target.
    pub fn runs(&mut self, each: &mut dyn FnMut(SourcePartition, Direction, Run)) -> Result {
        self.ledger.replay(&mut |key, run| {
            let Some(link) = self.links.get(&key) else { return };
            for part in run.outdated_from(link.valid_end) {
                match self.direction {
                    Direction::Same => each(link.own, Direction::Same, part),
                    Direction::Back if part.is_outdated => {}
                    Direction::Back => each(link.own, Direction::Back, Run::new(part.in_target(), part.source.start)),
                }
            }
        })?;
        // No group needs what it has passed over: markers, and what its rules have left out.
        for (key, link) in self.links.iter().filter(|_| self.direction == Direction::Back) {
            let read = 0..self.ledger.state.positions[key].next.min(link.valid_end);
            each(link.own, Direction::Back, Run::new(read, 0).outdated());
        }
        Ok(())
    }
}
