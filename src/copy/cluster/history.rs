//! What a target cluster has got from earlier runs of a copy, and from its relatives.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::Path;

use kt_client::wording;

use super::ledger::{Entry, Key, Ledger, NO_PRODUCER, Names, Pair, Position, Run};
use super::relatives::{Direction, Relative};
use super::{ledgers, recover};
use crate::accounting::account::Account;
use crate::accounting::lineage::{self, Lineage};
use crate::accounting::ranges::{Ranges, overlap};
use crate::accounting::shortfall::restart_advice;
use crate::error::{Result, refused};
use crate::inventory::{Inventory, Topic};
use crate::options::Order;
use crate::planning::read_plan::{OffsetsToRead, Present, ReadPlan};
use crate::transfer::sink::{Earlier, SourcePartition};
use crate::transfer::source::{Cluster, Kind, Source};

/// Both sides as they are now.
pub(super) struct Sides<'a> {
    pub source: &'a Source,
    pub topics: &'a [Topic],
    pub target: &'a Source,
    pub copies: &'a [Topic],
}

/// How a run relates to the earlier ones, in one topic. The numbers are those of pairs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Past {
    None,
    Resumed(u32),
    /// They wrote to another topic of the same name, and this one has records.
    Replaced,
    /// All that was copied so far is outdated.
    Restarted(Option<u32>),
}

#[derive(Debug)]
pub(crate) struct History {
    pub(super) ledger: Ledger,
    target: Source,
    is_origin: bool,
    /// For each topic, that of the target, as it was before this run.
    pub(super) copies: Vec<Topic>,
    pasts: Vec<Past>,
    relatives: Vec<Relative>,
}

/// Opens the ledger of a copy. The target is looked at afterwards, when no other run can write to it any more.
pub(super) async fn open_ledger(target: &Cluster, inventory: &Inventory, order: &Order, dir: &Path) -> Result<Ledger> {
    let copy = format!(
        "{} to {} {}",
        inventory.origin,
        cluster_id(target).await?,
        order.options.settings
    );

    let names = |(topic, target): (&Topic, &String)| Names {
        source: topic.name.clone(),
        target: target.clone(),
    };
    let topics = inventory.topics.iter().zip(&order.options.names).map(names).collect();

    if order.options.is_dry_run {
        ledgers::preview(dir, &copy, topics)
    } else {
        ledgers::claim(dir, &copy, topics)
    }
}

async fn cluster_id(cluster: &Cluster) -> Result<String> {
    Ok(cluster.admin.cluster().await?.cluster_id.clone().unwrap_or_default())
}

impl History {
    pub(super) async fn read(
        (ledger, dir): (Ledger, &Path),
        (source, inventory): (&Source, &Inventory),
        (target, copies): (&Cluster, Vec<Topic>),
        order: &Order,
        tell: &dyn Fn(&str),
    ) -> Result<Self> {
        let (topics, id) = (&inventory.topics, cluster_id(target).await?);
        let origin = Inventory::cluster_of(&inventory.origin);
        let pasts = topics
            .iter()
            .zip(&copies)
            .map(|(topic, copy)| past(&ledger, topic, copy, order));
        let mut history = Self {
            pasts: pasts.collect(),
            ledger,
            target: Source::cluster(target.clone()),
            is_origin: id == origin,
            copies,
            relatives: Vec::new(),
        };
        history.check_target(target, tell).await?;
        let sides = Sides {
            source,
            topics,
            target: &history.target,
            copies: &history.copies,
        };
        for (direction, from, to) in [(Direction::Same, origin, &*id), (Direction::Back, &id, origin)] {
            let connects = |copy: &str| Inventory::cluster_of(copy) == from && copy.contains(&format!(" to {to} "));

            // The other ledgers of this very copy are for other topics.
            for other in ledgers::list(dir, |copy| connects(copy) && copy != history.ledger.header.copy)? {
                history
                    .relatives
                    .extend(Relative::of(other, direction, &sides, &order.options, tell).await?);
            }
        }
        history.check_contents(topics, if order.sequel.is_none() { tell } else { &|_| {} })?;
        Ok(history)
    }

    pub(super) fn key(&self, own: SourcePartition) -> Option<Key> {
        match self.pasts[own.topic] {
            Past::Resumed(number) => Some((number, own.number)),
            Past::None | Past::Replaced | Past::Restarted(_) => None,
        }
    }

    fn position(&self, own: SourcePartition) -> Option<&Position> {
        self.ledger.state.positions.get(&self.key(own)?)
    }

    pub fn earlier(&self, own: SourcePartition) -> Option<Earlier> {
        let (at, (pair, _)) = (self.position(own)?, self.key(own)?);
        Some(Earlier {
            topic_id: self.ledger.state.pairs[&pair].source_id,
            next: at.next,
            account: at.account.clone(),
        })
    }

    pub fn rewind(&mut self, own: SourcePartition, offset: i64) -> Result {
        self.key(own).map_or(Ok(()), |key| self.ledger.rewind(key, offset))
    }

    /// Refuses a target that has lost what was copied, and finds the last batches of a run that was killed.
    async fn check_target(&mut self, target: &Cluster, tell: &dyn Fn(&str)) -> Result {
        let resumed =
            Vec::from_iter(SourcePartition::all(&self.copies).filter_map(|own| Some((own, self.position(own)?))));
        let marks = Vec::from_iter(resumed.iter().map(|(own, at)| (*own, Account::of_mark(at.target_mark))));
        let lineages = lineage::trace(&self.target, &self.copies, &marks).await?;
        let mut ends = HashMap::new();
        for (own, at) in resumed {
            let (partition, end) = (own.named(&self.copies), own.offsets(&self.copies).end);
            if at.target_next > end || lineages[&own] == Lineage::Other {
                return Err(refused(format!(
                    "partition {partition} of the target has lost records of an earlier run: it was truncated, or \
                     created again; --verify reports which, and --rename copies everything to a new topic"
                )));
            }
            ends.extend(self.key(own).map(|key| (partition, (key, end))));
        }
        recover::recover(target, &mut self.ledger, &ends, tell).await
    }

    /// Tells what the target has that a user may not expect, and what it has no longer.
    fn check_contents(&mut self, topics: &[Topic], tell: &dyn Fn(&str)) -> Result {
        let (copies, mut related, mut deleted, mut kept) =
            (self.copies.clone(), BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        self.runs(&mut |own, relative, run| {
            let first = own.offsets(&copies).start;
            match (relative, run.clone().split(own.offsets(topics).start).1) {
                _ if run.is_outdated => {}
                (Some(_), _) => drop(related.insert(own.topic)),
                (None, Some(run)) => {
                    deleted.extend((run.target < first).then_some(own.topic));
                    kept.extend((run.in_target().end > first).then_some(own.topic));
                }
                (None, None) => {}
            }
        })?;
        for (index, copy) in copies.iter().enumerate().filter(|(_, copy)| !copy.is_unused()) {
            let name = &copy.name;
            if deleted.contains(&index) {
                let advice = match kept.contains(&index) {
                    true => "--rename copies everything to a new topic".to_owned(),
                    false => restart_advice(&topics[index].name),
                };
                tell(&format!(
                    "warning: topic {name} of the target has deleted records that an earlier run has copied; {advice}"
                ));
            }
            if matches!(self.pasts[index], Past::Resumed(_)) || related.contains(&index) {
                continue;
            }
            if self.pasts[index] == Past::Replaced {
                return Err(refused(format!(
                    "topic {name} of the target has records, but is not the one that the last run wrote to: it was created \
                     again, or this is another cluster with the same id; {}",
                    restart_advice(&topics[index].name)
                )));
            }
            if name == crate::SCHEMAS_TOPIC {
                return Err(refused(format!(
                    "topic {name} of the target belongs to a schema registry, and more records would replace its \
                     schemas; exclude it, or name that registry with --to-registry, so that schemas are copied with \
                     their topics"
                )));
            }
            tell(&format!(
                "topic {name} of the target has had records before; the copies are appended after them"
            ));
        }
        if !related.is_empty() {
            let names = wording::list(
                "topic",
                &Vec::from_iter(related.iter().map(|index| &copies[*index].name)),
            );
            tell(&format!(
                "skipping the records of {names} that another copy has brought to the target, or taken from it"
            ));
        }
        Ok(())
    }

    /// Refuses to restore records to the very topic that they are from, while it has them.
    pub async fn check_original(&self, read_plan: &ReadPlan) -> Result {
        let Kind::Backup(backup) = &read_plan.source.0 else {
            return Ok(());
        };
        let mut suspects = Vec::new();
        for range in &read_plan.to_read.ranges {
            let partition = range.partition;
            let (topic, copy) = (&read_plan.topics[partition.topic], &self.copies[partition.topic]);
            let may_be_same = self.may_be_original(topic, copy);
            let is_new = self.key(partition).is_none() && !read_plan.to_read.present.contains_key(&partition);
            if may_be_same
                && (is_new || !topic.id.is_nil())
                && !overlap(&range.offsets, &partition.offsets(&self.copies)).is_empty()
            {
                suspects.push((
                    partition,
                    Account::of_mark(backup.account(partition.named(&read_plan.topics)).mark),
                ));
            }
        }
        let lineages = lineage::trace(&self.target, &self.copies, &suspects).await?;
        let is_original = |partition: &&SourcePartition| {
            !read_plan.topics[partition.topic].id.is_nil() || lineages[partition] != Lineage::Other
        };
        match suspects.iter().map(|(partition, _)| partition).find(is_original) {
            Some(partition) => Err(refused(format!(
                "topic {} of the target is the one that was backed up, and still has its records, so they would be there twice; \
                 restore it under another name with --rename, or only its groups with --groups-only",
                self.copies[partition.topic].name
            ))),
            None => Ok(()),
        }
    }

    /// All records that copies have brought to the target or taken from it. Those of a relative come with its direction.
    pub(super) fn runs(&mut self, each: &mut dyn FnMut(SourcePartition, Option<Direction>, Run)) -> Result {
        let (pasts, mut indexes) = (&self.pasts, HashMap::new());
        for (index, past) in pasts.iter().enumerate() {
            if let Past::Resumed(number) | Past::Restarted(Some(number)) = past {
                indexes.insert(*number, index);
            }
        }
        let restarts = |own: SourcePartition| matches!(pasts[own.topic], Past::Restarted(_));
        let mut outdated = HashMap::<SourcePartition, Ranges>::new();
        self.ledger.replay(&mut |(pair, number), mut run| {
            let Some(&topic) = indexes.get(&pair) else { return };
            let own = SourcePartition { topic, number };
            run.is_outdated |= restarts(own);
            if run.is_outdated {
                outdated.entry(own).or_default().insert(run.in_target());
            }
            each(own, None, run);
        })?;
        for relative in &mut self.relatives {
            relative.runs(&mut |own, direction, run| {
                let mut valid = outdated
                    .get(&own)
                    .map_or(run.target, |outdated| outdated.first_absent(run.target));
                if direction == Direction::Same {
                    valid = valid.max(own.offsets(&self.copies).start);
                }
                let middle = if restarts(own) {
                    run.source.end
                } else {
                    run.source.start + (valid - run.target)
                };
                let (old, rest) = run.split(middle);
                old.map(Run::outdated)
                    .into_iter()
                    .chain(rest)
                    .for_each(|part| each(own, Some(direction), part));
            })?;
        }
        Ok(())
    }

    pub fn present(&mut self) -> Result<HashMap<SourcePartition, Present>> {
        let mut all = HashMap::<_, Present>::new();
        self.runs(&mut |own, relative, run| {
            let Some(direction) = relative.filter(|_| !run.is_outdated) else {
                return;
            };
            let present = all.entry(own).or_default();
            if direction == Direction::Same {
                present.copied_end = present.copied_end.max(run.source.end);
            }
            present.offsets.insert(run.source);
        })?;

        for (partition, end) in self.relatives.iter().flat_map(Relative::read_ends) {
            if !matches!(self.pasts[partition.topic], Past::Restarted(_)) {
                let present = all.entry(partition).or_default();
                present.read_end = present.read_end.max(Some(end));
            }
        }
        Ok(all)
    }

    /// The target, and its topics as they were before this run.
    pub fn target(&self) -> (&Source, &[Topic]) {
        (&self.target, &self.copies)
    }

    /// The offsets of the target that no known copy accounts for.
    pub fn foreign_offsets(&mut self) -> Result<HashMap<SourcePartition, Ranges>> {
        let mut copied = HashMap::<_, Ranges>::new();
        self.runs(&mut |partition, _, run| copied.entry(partition).or_default().insert(run.in_target()))?;

        // A restart may write older records than the earlier runs did.
        copied.retain(|partition, _| !matches!(self.pasts[partition.topic], Past::Restarted(_)));

        let foreign = |partition| {
            (
                partition,
                copied
                    .remove(&partition)
                    .unwrap_or_default()
                    .absent(&partition.offsets(&self.copies)),
            )
        };
        Ok(SourcePartition::all(&self.copies).map(foreign).collect())
    }

    /// For each partition, the lowest offset of the source that a known copy has brought to the target.
    pub fn first_copied(&mut self) -> Result<HashMap<SourcePartition, i64>> {
        let mut firsts = HashMap::new();
        self.runs(&mut |partition, _, run| {
            if !run.is_outdated {
                let first = firsts.entry(partition).or_insert(i64::MAX);
                *first = run.source.start.min(*first);
            }
        })?;
        Ok(firsts)
    }

    /// Whether the target's topic may be the very one that the source has, or is a backup of.
    pub(super) fn may_be_original(&self, topic: &Topic, copy: &Topic) -> bool {
        if topic.id.is_nil() {
            self.is_origin && topic.name == copy.name
        } else {
            topic.id == copy.id
        }
    }

    /// Notes what a run sets out for. `copies` are the target's topics, now that all exist.
    pub(super) fn begin(&mut self, topics: &[Topic], copies: Vec<Topic>, work: &OffsetsToRead) -> Result {
        let (pasts, mut outdated) = (self.pasts.clone(), BTreeMap::<SourcePartition, Ranges>::new());
        self.runs(&mut |own, _, run| {
            if matches!(pasts[own.topic], Past::Restarted(_)) {
                outdated.entry(own).or_default().insert(run.in_target());
            }
        })?;
        for ((topic, copy), past) in topics.iter().zip(&copies).zip(&mut self.pasts) {
            if !matches!(past, Past::Resumed(_)) {
                let number = self.ledger.state.pairs.keys().next_back().map_or(0, |last| last + 1);
                let pair = Pair {
                    source: topic.name.clone(),
                    source_id: topic.id,
                    target: copy.name.clone(),
                    target_id: copy.id,
                };
                self.ledger.note(Entry::Pair(number, pair))?;
                *past = Past::Resumed(number);
            }
        }
        for range in &work.ranges {
            let partition = range.partition;
            let Some(key) = self.key(partition) else { continue };
            for offsets in outdated.get(&partition).into_iter().flat_map(Ranges::iter) {
                self.ledger
                    .note(Entry::Run(key, Run::new(offsets.clone(), offsets.start).outdated()))?;
            }
            let fresh = || Position {
                target_next: partition.offsets(&copies).end,
                producer: NO_PRODUCER,
                ..Position::default()
            };
            let mut at = self.position(partition).cloned().unwrap_or_else(fresh);
            (at.next, at.goal, at.account) = (
                range.offsets.start,
                range.offsets.end,
                work.accounts[&partition].clone(),
            );
            self.ledger.note(Entry::At(key, Box::new(at)))?;
        }
        self.copies = copies;
        self.ledger.sync()
    }
}

/// What was written to a topic that is gone does not count.
fn past(ledger: &Ledger, topic: &Topic, copy: &Topic, order: &Order) -> Past {
    let pairs = ledger.state.pairs.iter();
    let namesakes = Vec::from_iter(pairs.filter(|(_, pair)| pair.source == topic.name && pair.target == copy.name));
    let has_written = |number: u32| {
        ledger
            .state
            .positions
            .range((number, 0)..(number + 1, 0))
            .any(|(_, at)| at.target_next > 0)
    };
    // Before Kafka 2.8, only its emptiness tells that a topic was created again.
    let is_same = |number: u32, pair: &Pair| {
        pair.target_id == copy.id && !copy.partitions.is_empty() && !(copy.is_unused() && has_written(number))
    };
    let same = namesakes.iter().find(|(number, pair)| is_same(**number, pair));
    let restarts = match &order.sequel {
        Some(sequel) => {
            sequel.is_recreated(&topic.name) || same.is_some_and(|(_, pair)| topic.differs_from(pair.source_id))
        }
        None => order.options.restarts,
    };
    match same.map(|(number, _)| **number) {
        number if restarts => Past::Restarted(number),
        Some(number) => Past::Resumed(number),
        None if namesakes.is_empty() || copy.is_unused() => Past::None,
        None => Past::Replaced,
    }
}
