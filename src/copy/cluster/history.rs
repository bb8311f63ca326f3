//! What a target cluster already has from earlier copies.
//!
//! A [`History`] combines the ledger of this copy with the ledgers of its [relatives](super::relatives), which are
//! other copies between the same topics. Its core is [`History::runs`], which yields the offset mappings of all those
//! ledgers. Both the records to skip and the translated offsets of groups follow from these mappings.
//!
//! Throughout this folder, `topics` are the topics of the source, and `copies` are their counterparts in the target, in
//! the same order. A [`Run`] is an offset mapping, while "a run" in prose is one execution of the copy.
//!
//! A mapping is *outdated* if it no longer holds, because the source was truncated or the copy has started over. A
//! *pair* is a ledger's numbered entry for one topic of the source and its copy.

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
use crate::options::JobOptions;
use crate::planning::read_plan::{OffsetsToRead, Present, ReadPlan};
use crate::transfer::sink::{ResumePoint, SourcePartition};
use crate::transfer::source::{Cluster, Kind, Source};

/// The source and the target of the copy, with their topics as they are now.
pub(super) struct Sides<'a> {
    pub source: &'a Source,
    pub topics: &'a [Topic],
    pub target: &'a Source,
    pub copies: &'a [Topic],
}

/// How this run relates to the earlier runs for one topic. The numbers are those of pairs in the ledger.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Past {
    /// No earlier run has written to this topic of the target.
    None,
    /// This run continues where the last one stopped.
    Resumed(u32),
    /// Earlier runs wrote to another topic with the same name, and the present topic has had records.
    Replaced,
    /// This run starts over, so everything that was copied before is outdated.
    Restarted(Option<u32>),
}

impl Past {
    fn is_restarted(self) -> bool {
        matches!(self, Self::Restarted(_))
    }
}

/// The topics, by index, for which the offset mappings show something to report.
#[derive(Default)]
struct Contents {
    /// A relative has transferred records of the topic.
    related: BTreeSet<usize>,
    /// The target has deleted copies of records that the source still has.
    deleted: BTreeSet<usize>,
    /// The target still has copies of records that the source still has.
    kept: BTreeSet<usize>,
}

#[derive(Debug)]
pub(crate) struct History {
    pub(super) ledger: Ledger,
    target: Source,
    /// Whether the target is the cluster that the records originally came from.
    is_origin: bool,
    /// The topics of the target, with the offsets that they had before this run.
    pub(super) copies: Vec<Topic>,
    /// One entry for each topic.
    pasts: Vec<Past>,
    relatives: Vec<Relative>,
}

/// Opens and locks the ledger of a copy. Read the offsets of the target only after this, when no other run can move
/// them any more.
pub(super) async fn open_ledger(
    target: &Cluster,
    inventory: &Inventory,
    job: &JobOptions,
    dir: &Path,
) -> Result<Ledger> {
    let copy = format!(
        "{} to {} {}",
        inventory.origin,
        cluster_id(target).await?,
        job.options.settings
    );

    let names = |(topic, target): (&Topic, &String)| Names {
        source: topic.name.clone(),
        target: target.clone(),
    };
    let topics = inventory.topics.iter().zip(&job.options.names).map(names).collect();

    if job.options.is_dry_run {
        ledgers::preview(dir, &copy, topics)
    } else {
        ledgers::claim(dir, &copy, topics)
    }
}

async fn cluster_id(cluster: &Cluster) -> Result<String> {
    Ok(cluster.admin.cluster().await?.cluster_id.clone().unwrap_or_default())
}

impl History {
    /// Checks `ledger` against the target, and finds the relatives among the other ledgers in `dir`.
    pub(super) async fn read(
        ledger: Ledger,
        dir: &Path,
        (source, inventory): (&Source, &Inventory),
        (target, copies): (&Cluster, Vec<Topic>),
        job: &JobOptions,
        tell: &dyn Fn(&str),
    ) -> Result<Self> {
        let topics = &inventory.topics;
        let origin_id = Inventory::cluster_of(&inventory.origin);
        let target_id = cluster_id(target).await?;

        let pasts = topics
            .iter()
            .zip(&copies)
            .map(|(topic, copy)| past(&ledger, topic, copy, job))
            .collect();
        let mut history = Self {
            pasts,
            ledger,
            target: Source::cluster(target.clone()),
            is_origin: target_id == origin_id,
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
        let directions = [
            (Direction::Same, origin_id, target_id.as_str()),
            (Direction::Back, target_id.as_str(), origin_id),
        ];
        for (direction, from, to) in directions {
            // `copy` is the description in a ledger's header, `SOURCE to TARGET_CLUSTER_ID SETTINGS`. See
            // `open_ledger`.
            let connects = |copy: &str| Inventory::cluster_of(copy) == from && copy.contains(&format!(" to {to} "));

            // Other ledgers with this copy's own description are for other topics, so they are not relatives.
            for other in ledgers::list(dir, |copy| connects(copy) && copy != history.ledger.header.copy)? {
                let relative = Relative::of(other, direction, &sides, &job.options, tell).await?;
                history.relatives.extend(relative);
            }
        }

        // `handover` is set if this job takes over from another job, which has already shown these notes.
        let tell = if job.handover.is_none() { tell } else { &|_: &str| {} };
        history.check_contents(topics, tell)?;
        Ok(history)
    }

    /// Returns the partition's key in the ledger, if its topic is resumed. After [`History::begin`], all topics are.
    pub(super) fn key(&self, partition: SourcePartition) -> Option<Key> {
        match self.pasts[partition.topic] {
            Past::Resumed(number) => Some((number, partition.number)),
            Past::None | Past::Replaced | Past::Restarted(_) => None,
        }
    }

    fn position(&self, partition: SourcePartition) -> Option<&Position> {
        self.ledger.state.positions.get(&self.key(partition)?)
    }

    /// Returns how far earlier runs of this copy have come in a partition.
    pub fn earlier(&self, partition: SourcePartition) -> Option<ResumePoint> {
        let position = self.position(partition)?;
        let (pair, _) = self.key(partition)?;

        Some(ResumePoint {
            topic_id: self.ledger.state.pairs[&pair].source_id,
            next: position.next,
            account: position.account.clone(),
        })
    }

    /// Moves a partition back to the offset at which the source was truncated.
    pub fn rewind(&mut self, partition: SourcePartition, offset: i64) -> Result {
        self.key(partition)
            .map_or(Ok(()), |key| self.ledger.rewind(key, offset))
    }

    /// Refuses a target that has lost what was copied, and finds the last batches of a run that was killed.
    async fn check_target(&mut self, target: &Cluster, tell: &dyn Fn(&str)) -> Result {
        let resumed: Vec<_> = SourcePartition::all(&self.copies)
            .filter_map(|partition| Some((partition, self.position(partition)?)))
            .collect();

        // A mark is the fingerprint of a record that an earlier run has written. If the target has another record at
        // that offset now, its lineage is `Other`.
        let marks: Vec<_> = resumed
            .iter()
            .map(|(partition, position)| (*partition, Account::of_mark(position.target_mark)))
            .collect();
        let lineages = lineage::trace(&self.target, &self.copies, &marks).await?;

        let mut ends = HashMap::new();
        for (partition, position) in resumed {
            let name = partition.named(&self.copies);
            let end = partition.offsets(&self.copies).end;

            if position.target_next > end || lineages[&partition] == Lineage::Other {
                return Err(refused(format!(
                    "partition {name} of the target has lost records of an earlier run: it was truncated, or \
                     created again; --verify reports which, and --rename copies everything to a new topic"
                )));
            }
            if let Some(key) = self.key(partition) {
                ends.insert(name, (key, end));
            }
        }

        recover::recover(target, &mut self.ledger, &ends, tell).await
    }

    fn contents(&mut self, topics: &[Topic]) -> Result<Contents> {
        let copies = self.copies.clone();
        let mut contents = Contents::default();

        self.runs(&mut |partition, relative, run| {
            if run.is_outdated {
                return;
            }
            if relative.is_some() {
                contents.related.insert(partition.topic);
                return;
            }

            let (_, still_in_source) = run.split(partition.offsets(topics).start);
            let Some(run) = still_in_source else { return };

            let target_start = partition.offsets(&copies).start;
            if run.target < target_start {
                contents.deleted.insert(partition.topic);
            }
            if run.in_target().end > target_start {
                contents.kept.insert(partition.topic);
            }
        })?;
        Ok(contents)
    }

    /// Reports records in the target that the user may not expect, and copied records that the target has deleted.
    /// Refuses to append to a topic that was replaced, or that belongs to a schema registry.
    fn check_contents(&mut self, topics: &[Topic], tell: &dyn Fn(&str)) -> Result {
        let Contents { related, deleted, kept } = self.contents(topics)?;

        for (index, copy) in self.copies.iter().enumerate().filter(|(_, copy)| !copy.is_unused()) {
            let name = &copy.name;
            if deleted.contains(&index) {
                let advice = if kept.contains(&index) {
                    "--rename copies everything to a new topic".to_owned()
                } else {
                    restart_advice(&topics[index].name)
                };
                tell(&format!(
                    "warning: topic {name} of the target has deleted records that an earlier run has copied; {advice}"
                ));
            }

            // The remaining checks are for a topic whose records no ledger explains.
            if matches!(self.pasts[index], Past::Resumed(_)) || related.contains(&index) {
                continue;
            }
            if self.pasts[index] == Past::Replaced {
                return Err(refused(format!(
                    "topic {name} of the target has records, but is not the one that the last run wrote to: it was \
                     created again, or this is another cluster with the same id; {}",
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
            let names: Vec<_> = related.iter().map(|index| &self.copies[*index].name).collect();
            let names = wording::list("topic", &names);
            tell(&format!(
                "skipping the records of {names} that another copy has brought to the target, or taken from it"
            ));
        }
        Ok(())
    }

    /// Refuses to restore a backup into the topic that it was taken from, while that topic still has the records.
    pub async fn check_original(&self, read_plan: &ReadPlan) -> Result {
        let Kind::Backup(backup) = &read_plan.source.0 else {
            return Ok(());
        };

        let mut suspects = Vec::new();
        for range in &read_plan.to_read.ranges {
            let partition = range.partition;
            let topic = &read_plan.topics[partition.topic];
            if !self.may_be_original(topic, &self.copies[partition.topic]) {
                continue;
            }

            // Without topic ids, a topic that a known copy has written to is taken for that copy.
            let is_known_copy = self.key(partition).is_some() || read_plan.to_read.present.contains_key(&partition);
            if topic.id.is_nil() && is_known_copy {
                continue;
            }

            if !overlap(&range.offsets, &partition.offsets(&self.copies)).is_empty() {
                let mark = backup.account(partition.named(&read_plan.topics)).mark;
                suspects.push((partition, Account::of_mark(mark)));
            }
        }

        // A suspect with a topic id is the original, because `may_be_original` has compared the ids. A suspect without
        // an id counts as the original too, unless it has another record than the backup at the marked offset.
        let lineages = lineage::trace(&self.target, &self.copies, &suspects).await?;
        let original = suspects
            .iter()
            .map(|(partition, _)| partition)
            .find(|partition| !read_plan.topics[partition.topic].id.is_nil() || lineages[*partition] != Lineage::Other);

        match original {
            Some(partition) => Err(refused(format!(
                "topic {} of the target is the one that was backed up, and still has its records, so they would be \
                 there twice; restore it under another name with --rename, or only its groups with --groups-only",
                self.copies[partition.topic].name
            ))),
            None => Ok(()),
        }
    }

    /// Calls `on_run` with the offset mappings of all records that copies have brought to the target, or taken from it.
    /// The direction is `None` for this copy's own mappings, and `Some` for those of a relative.
    pub(super) fn runs(&mut self, on_run: &mut dyn FnMut(SourcePartition, Option<Direction>, Run)) -> Result {
        let mut topics_by_pair = HashMap::new();
        for (index, past) in self.pasts.iter().enumerate() {
            if let Past::Resumed(pair) | Past::Restarted(Some(pair)) = past {
                topics_by_pair.insert(*pair, index);
            }
        }

        // This copy's own ledger comes first, because it knows which offsets of the target are outdated.
        let mut outdated = HashMap::<SourcePartition, Ranges>::new();
        self.ledger.replay(&mut |(pair, number), mut run| {
            let Some(&topic) = topics_by_pair.get(&pair) else {
                return;
            };
            let partition = SourcePartition { topic, number };

            run.is_outdated |= self.pasts[topic].is_restarted();
            if run.is_outdated {
                outdated.entry(partition).or_default().insert(run.in_target());
            }
            on_run(partition, None, run);
        })?;

        for relative in &mut self.relatives {
            relative.runs(&mut |partition, direction, run| {
                // The start of a relative's mapping does not count where this copy's ledger has outdated it, or where
                // the target has deleted the copies.
                let mut first_valid_in_target = match outdated.get(&partition) {
                    Some(outdated) => outdated.first_absent(run.target),
                    None => run.target,
                };
                if direction == Direction::Same {
                    first_valid_in_target = first_valid_in_target.max(partition.offsets(&self.copies).start);
                }

                let first_valid_in_source = if self.pasts[partition.topic].is_restarted() {
                    run.source.end
                } else {
                    run.source.start + (first_valid_in_target - run.target)
                };

                let (invalid, valid) = run.split(first_valid_in_source);
                if let Some(part) = invalid {
                    on_run(partition, Some(direction), part.outdated());
                }
                if let Some(part) = valid {
                    on_run(partition, Some(direction), part);
                }
            })?;
        }
        Ok(())
    }

    /// Returns the records that the target has through relatives. This copy skips them.
    pub fn present(&mut self) -> Result<HashMap<SourcePartition, Present>> {
        let mut by_partition = HashMap::<_, Present>::new();
        self.runs(&mut |partition, relative, run| {
            let Some(direction) = relative else { return };
            if run.is_outdated {
                return;
            }

            let present = by_partition.entry(partition).or_default();
            if direction == Direction::Same {
                present.copied_end = present.copied_end.max(run.source.end);
            }
            present.offsets.insert(run.source);
        })?;

        for (partition, end) in self.relatives.iter().flat_map(Relative::read_ends) {
            if !self.pasts[partition.topic].is_restarted() {
                let present = by_partition.entry(partition).or_default();
                present.read_end = present.read_end.max(Some(end));
            }
        }
        Ok(by_partition)
    }

    /// The target, and its topics as they were before this run.
    pub fn target(&self) -> (&Source, &[Topic]) {
        (&self.target, &self.copies)
    }

    /// The offsets of the target that no known copy accounts for.
    pub fn foreign_offsets(&mut self) -> Result<HashMap<SourcePartition, Ranges>> {
        let mut copied = HashMap::<_, Ranges>::new();
        self.runs(&mut |partition, _, run| copied.entry(partition).or_default().insert(run.in_target()))?;

        // After a restart, earlier copies count as foreign too, because this run may write older records after them.
        copied.retain(|partition, _| !self.pasts[partition.topic].is_restarted());

        let mut foreign = HashMap::new();
        for partition in SourcePartition::all(&self.copies) {
            let copied = copied.remove(&partition).unwrap_or_default();
            foreign.insert(partition, copied.absent(&partition.offsets(&self.copies)));
        }
        Ok(foreign)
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

    /// Whether `copy` in the target may be the same topic as `topic`, which may come from a backup.
    pub(super) fn may_be_original(&self, topic: &Topic, copy: &Topic) -> bool {
        if topic.id.is_nil() {
            self.is_origin && topic.name == copy.name
        } else {
            topic.id == copy.id
        }
    }

    /// Records in the ledger what this run sets out to copy. `copies` are the target's topics, now that all of them
    /// exist.
    pub(super) fn begin(&mut self, topics: &[Topic], copies: Vec<Topic>, to_read: &OffsetsToRead) -> Result {
        let outdated = self.offsets_outdated_by_restart()?;
        self.add_pairs(topics, &copies)?;

        for range in &to_read.ranges {
            let partition = range.partition;
            let Some(key) = self.key(partition) else { continue };

            // A restarted topic has a new pair, which must still know the target offsets that earlier copies wrote. The
            // source offsets of an outdated run do not matter.
            for offsets in outdated.get(&partition).into_iter().flat_map(Ranges::iter) {
                let run = Run::new(offsets.clone(), offsets.start).outdated();
                self.ledger.note(Entry::Run(key, run))?;
            }

            let mut position = match self.position(partition) {
                Some(position) => position.clone(),
                None => Position {
                    target_next: partition.offsets(&copies).end,
                    producer: NO_PRODUCER,
                    ..Position::default()
                },
            };
            position.next = range.offsets.start;
            position.goal = range.offsets.end;
            position.account = to_read.accounts[&partition].clone();
            self.ledger.note(Entry::At(key, Box::new(position)))?;
        }

        self.copies = copies;
        self.ledger.sync()
    }

    /// Returns the target offsets of all earlier copies in the topics that this run restarts.
    fn offsets_outdated_by_restart(&mut self) -> Result<BTreeMap<SourcePartition, Ranges>> {
        let pasts = self.pasts.clone();
        let mut outdated = BTreeMap::<SourcePartition, Ranges>::new();

        self.runs(&mut |partition, _, run| {
            if pasts[partition.topic].is_restarted() {
                outdated.entry(partition).or_default().insert(run.in_target());
            }
        })?;
        Ok(outdated)
    }

    /// Adds a pair to the ledger for each topic that is not resumed. From then on, the topic counts as resumed.
    fn add_pairs(&mut self, topics: &[Topic], copies: &[Topic]) -> Result {
        for ((topic, copy), past) in topics.iter().zip(copies).zip(&mut self.pasts) {
            if matches!(past, Past::Resumed(_)) {
                continue;
            }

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
        Ok(())
    }
}

/// Decides how this run relates to the earlier runs from `topic` to `copy`.
fn past(ledger: &Ledger, topic: &Topic, copy: &Topic, job: &JobOptions) -> Past {
    let namesakes: Vec<_> = ledger
        .state
        .pairs
        .iter()
        .filter(|(_, pair)| pair.source == topic.name && pair.target == copy.name)
        .collect();
    let current = namesakes
        .iter()
        .find(|(number, pair)| has_same_target(ledger, **number, pair, copy));

    // A job that takes over from another job ignores `--restart`. It starts over only if the source's topic was
    // recreated.
    let restarts = match &job.handover {
        Some(handover) => {
            handover.is_recreated(&topic.name) || current.is_some_and(|(_, pair)| topic.differs_from(pair.source_id))
        }
        None => job.options.restarts,
    };

    let pair_number = current.map(|(number, _)| **number);
    if restarts {
        return Past::Restarted(pair_number);
    }
    match pair_number {
        Some(number) => Past::Resumed(number),
        None if namesakes.is_empty() || copy.is_unused() => Past::None,
        None => Past::Replaced,
    }
}

/// Whether `copy` is the topic that a pair was written to, rather than a missing or recreated topic of that name.
fn has_same_target(ledger: &Ledger, number: u32, pair: &Pair, copy: &Topic) -> bool {
    let exists = !copy.partitions.is_empty();
    if !exists || pair.target_id != copy.id {
        return false;
    }

    // Topics have no ids before Kafka 2.8. There, a recreated topic shows only by being unused although it was written
    // to.
    let mut positions = ledger.state.positions.range((number, 0)..(number + 1, 0));
    let was_recreated = copy.is_unused() && positions.any(|(_, position)| position.target_next > 0);
    !was_recreated
}
