//! Compares topics with their copies: record by record, and optionally their configs, ACLs, groups and schemas.
//!
//! The comparison reads only the two sides, and no file that the copy has left, so it can also verify the work of a
//! mirror, or of a copy on another machine. Filters and masks are applied to the source's records first, as a copy with
//! the same options would apply them.
//!
//! This file drives the comparison. `digests` reads a partition as record hashes, and `align` matches the hashes of the
//! two sides. If a compacted partition differs, `keys` compares only the last record of each key. `groups` compares the
//! committed offsets, and `settings` the topics' settings. `mirrored` adapts all that to a mirror. Arrays of two hold
//! the source first and the target second.

mod align;
pub(crate) mod digests;
mod groups;
mod keys;
mod mirrored;
mod settings;

use std::collections::{BTreeSet, HashMap};
use std::fmt;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use kt_client::wording;
use kt_common::harm::HarmId;
use kt_common::words::count;
use kt_formats::TopicPartition;
use kt_formats::check::Truth;

use self::align::{Alignment, SOURCE, TARGET, Tally};
use self::digests::{KeyIds, Log};
use self::mirrored::Mirrored;
use crate::Watcher;
use crate::accounting::ranges::Ranges;
use crate::catalog::SchemaTranslator;
use crate::cluster::groups::{Commit, commits};
use crate::cluster::survey;
use crate::error::{Result, refused};
use crate::inventory::{Topic, TopicDetails, With};
use crate::options::Options;
use crate::transfer::key_table::KeyTable;
use crate::transfer::shape::Shaper;
use crate::transfer::sink::{OffsetRange, SourcePartition};
use crate::transfer::source::{Kind, Source};

/// The result of comparing one topic.
#[derive(Debug, Default)]
pub struct Verdict {
    /// The number of records that both sides have, in the same order.
    pub equal: u64,
    /// A message for each difference.
    pub differences: Vec<String>,
    /// A message for everything that should have been compared, but could not be.
    pub unknown: Vec<String>,
}

impl Verdict {
    pub fn is_same(&self) -> Truth<&[String]> {
        match (&self.differences[..], &self.unknown[..]) {
            ([], []) => Truth::Yes,
            ([], reasons) => Truth::Unknown(reasons),
            _ => Truth::No,
        }
    }
}

/// Compares the target with what a copy with these options would write to it.
#[derive(Clone, Copy)]
pub struct Comparison<'a> {
    pub source: &'a Source,
    /// The source's topics, including the configs, ACLs and groups that are to be compared.
    pub topics: &'a [Topic],
    pub target: &'a Source,
    pub options: &'a Options,
    /// Translates the schema ids. It must be in dry-run mode, so that it registers nothing.
    pub translator: Option<&'a dyn SchemaTranslator>,
    pub watcher: &'a dyn Watcher,
}

impl fmt::Debug for Comparison<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Comparison")
            .field("options", self.options)
            .finish_non_exhaustive()
    }
}

/// The metadata of both sides, fetched before any record is read. The lists are in the order of the source's topics.
struct ClusterSnapshot {
    /// The topics in the target. A topic that the target lacks has no partitions.
    target_topics: Vec<Topic>,
    source_details: Vec<TopicDetails>,
    target_details: Vec<TopicDetails>,
    /// The source offsets at which the options let a copy start.
    starts: HashMap<TopicPartition, i64>,
    /// The groups to compare. If the list is empty, all groups are compared.
    named_groups: Vec<String>,
    mirrored: Mirrored,
}

impl Source {
    /// Returns those `requested` parts, such as configs and groups, that this side can be asked for. A cluster offers
    /// all of them. A backup offers configs or groups only if it has stored them for all of these topics that it has.
    pub fn offers(&self, names: &[String], mut requested: With) -> With {
        if let Kind::Backup(backup) = &self.0 {
            for topic in names.iter().filter_map(|name| backup.topic(name).ok()) {
                requested.configs &= topic.configs.is_some();
                requested.groups &= topic.groups.is_some();
            }
        }
        requested
    }
}

impl<'a> Comparison<'a> {
    /// Returns a verdict for each topic. If any groups are named, it compares only those. The user then needs no
    /// permission to describe other groups.
    ///
    /// # Errors
    /// One side cannot be read in full, so the comparison would prove nothing.
    pub fn run(self, with: With, named_groups: Vec<String>) -> LocalBoxFuture<'a, Result<Vec<Verdict>>> {
        async move {
            let names_in_target = self.target.list_topics().await?;
            let sides = [self.source, self.target];
            let mirrored = Mirrored::find(sides, self.topics, &self.options.names, &names_in_target).await;

            // Like committed offsets, the checkpoints are read before the ends that they must not exceed.
            let checkpoints = mirrored.checkpoints(self.target, with).await;
            let mut target_topics = self.describe_target_topics(with, &names_in_target).await?;
            mirrored.add_checkpoints(checkpoints, &mut target_topics);

            let topics = self.refresh_mirrored_topics(&mirrored, with).await?;
            let comparison = Comparison {
                topics: &topics,
                ..self
            };

            let snapshot = comparison.take_snapshot(target_topics, named_groups, mirrored).await?;
            comparison.compare_topics(&snapshot).await
        }
        .boxed_local()
    }

    /// A mirror may have copied records and offsets after the source was described. So the source's mirrored topics are
    /// described again, after the target's.
    async fn refresh_mirrored_topics(&self, mirrored: &Mirrored, with: With) -> Result<Vec<Topic>> {
        let mut topics = self.topics.to_vec();
        if mirrored.topics.is_empty() {
            return Ok(topics);
        }

        let names: Vec<_> = mirrored
            .topics
            .iter()
            .map(|index| topics[*index].name.clone())
            .collect();
        let current = self.source.survey(&names, with, &|_| {}).await?.topics;
        for (&index, current) in mirrored.topics.iter().zip(current) {
            topics[index].partitions = current.partitions;
            topics[index].groups = current.groups;
        }
        Ok(topics)
    }

    async fn compare_topics(&self, snapshot: &ClusterSnapshot) -> Result<Vec<Verdict>> {
        let mut verdicts = Vec::new();
        for index in 0..self.topics.len() {
            verdicts.push(self.compare_topic(snapshot, index).await?);
        }

        let unseen = self.unseen_groups(snapshot).await?;
        for verdict in &mut verdicts {
            verdict.unknown.extend(unseen.iter().cloned());
        }

        self.warn_of_growth().await?;
        Ok(verdicts)
    }

    /// Returns messages about groups that should be compared, but that the source may be hiding from this user.
    async fn unseen_groups(&self, snapshot: &ClusterSnapshot) -> Result<Vec<String>> {
        if snapshot.named_groups.is_empty() {
            let reason = survey::hidden_groups(self.source, self.topics).await?;
            let advised = reason.map(|reason| format!("{reason}, or name the groups to compare with --group"));
            return Ok(advised.into_iter().collect());
        }

        let consumer_groups = self.topics.iter().flat_map(|topic| &topic.groups);
        let share_groups = snapshot.source_details.iter().map(|details| &details.share_groups);
        let seen: BTreeSet<&String> = consumer_groups
            .chain(share_groups)
            .flat_map(|groups| groups.keys())
            .collect();

        let unseen = snapshot.named_groups.iter().filter(|group| !seen.contains(group));
        let reason = |group| {
            format!(
                "the source shows no offsets of group '{group}' in these topics: it has none, or this user may not \
                 describe it"
            )
        };
        Ok(unseen.map(reason).collect())
    }

    async fn take_snapshot(
        &self,
        target_topics: Vec<Topic>,
        named_groups: Vec<String>,
        mirrored: Mirrored,
    ) -> Result<ClusterSnapshot> {
        let are_both_clusters = self.source.admin().is_some() && self.target.admin().is_some();
        for (topic, target_topic) in self.topics.iter().zip(&target_topics) {
            if are_both_clusters && topic.id == target_topic.id && !topic.id.is_nil() {
                return Err(refused(format!(
                    "topic {} would be compared with itself; choose another target, or --rename",
                    topic.name
                )));
            }
            topic.check_partition(self.options.partition)?;
        }

        let options = self.options;
        Ok(ClusterSnapshot {
            source_details: self.source.facts(self.topics).await?,
            target_details: self.target.facts(&target_topics).await?,
            starts: self
                .source
                .starts(self.topics, options.start, &options.selection)
                .await?,
            target_topics,
            named_groups,
            mirrored,
        })
    }

    /// Describes the copy of each topic. A copy that the target lacks is returned without partitions.
    async fn describe_target_topics(&self, with: With, names_in_target: &[String]) -> Result<Vec<Topic>> {
        let mut existing_names = self.options.names.clone();
        existing_names.retain(|name| names_in_target.contains(name));

        let inventory = self
            .target
            .survey(&existing_names, with, &|line| self.watcher.tell(line))
            .await?;
        let mut by_name: HashMap<_, _> = inventory
            .topics
            .into_iter()
            .map(|topic| (topic.name.clone(), topic))
            .collect();

        let target_topics = self.options.names.iter().map(|name| {
            by_name.remove(name).unwrap_or(Topic {
                name: name.clone(),
                ..Topic::default()
            })
        });
        Ok(target_topics.collect())
    }

    async fn compare_topic(&self, snapshot: &ClusterSnapshot, index: usize) -> Result<Verdict> {
        let topic = &self.topics[index];
        let target_topic = &snapshot.target_topics[index];
        let mut verdict = Verdict::default();
        if target_topic.partitions.is_empty() && snapshot.mirrored.skips(&topic.name) {
            let note = format!(
                "note: topic {} belongs to a mirror, and is not mirrored itself",
                topic.name
            );
            self.watcher.tell(&note);
            return Ok(verdict);
        }
        if target_topic.partitions.is_empty() {
            verdict
                .differences
                .push(format!("the target has no topic {}", target_topic.name));
            return Ok(verdict);
        }

        let is_mirrored = snapshot.mirrored.topics.contains(&index);
        verdict.differences = settings::differences(self, [topic, target_topic], is_mirrored).await?;
        for partition in SourcePartition::of_topic(self.topics, index) {
            if self.is_selected(partition.number) {
                self.compare_partition(snapshot, partition, &mut verdict).await?;
            }
        }

        // A mirror that is at work may always have a transaction open. It has had its time for the required records.
        if !is_mirrored {
            for (side, topic, side_name) in [(self.source, topic, "source"), (self.target, target_topic, "target")] {
                let note = self.open_transaction_note(side, topic, side_name).await?;
                verdict.unknown.extend(note);
            }
        }

        // The schemas come last, because the schema translator discovers some of them only while the records are read.
        for id in self.missing_schema_ids(index, target_topic) {
            verdict.differences.push(format!(
                "topic {}: the target lacks the schema that has id {id} in the source",
                topic.name
            ));
        }
        Ok(verdict)
    }

    /// Returns a message if an open transaction keeps records of one side from being compared.
    async fn open_transaction_note(&self, side: &Source, topic: &Topic, side_name: &str) -> Result<Option<String>> {
        let Some(admin) = side.admin() else { return Ok(None) };

        let mut blocked = survey::blocked_partitions(admin, topic).await?;
        blocked.retain(|partition| self.is_selected(partition.partition));
        if blocked.is_empty() {
            return Ok(None);
        }

        Ok(Some(format!(
            "records wait behind an open transaction in {} of the {side_name}; when it has ended, copy and \
             verify again",
            wording::list("partition", &blocked)
        )))
    }

    fn is_selected(&self, partition: i32) -> bool {
        self.options.partition.is_none_or(|selected| selected == partition)
    }

    /// Returns the source's ids of the topic's schemas that the target lacks.
    fn missing_schema_ids(&self, index: usize, target_topic: &Topic) -> Vec<u32> {
        let Some(translator) = self.translator else {
            return Vec::new();
        };
        let mut missing = translator.lacking(index);

        // A backup has no registry. It stores the schemas with the topic, under the source's ids.
        let is_backup = self.target.admin().is_none();
        if is_backup && let Some(catalog) = translator.catalog(index) {
            let is_stored = |id: &u32| target_topic.schemas.iter().flatten().any(|schema| schema.id == *id);
            let ids = catalog.schemas.iter().map(|schema| schema.id);
            missing.extend(ids.filter(|id| !is_stored(id)));
        }
        missing
    }

    /// Compares the records and the group offsets of a partition, and adds the result to the topic's verdict.
    async fn compare_partition(
        &self,
        snapshot: &ClusterSnapshot,
        partition: SourcePartition,
        verdict: &mut Verdict,
    ) -> Result {
        let name = partition.named(self.topics);
        let topic = &self.topics[partition.topic];
        let source_details = &snapshot.source_details[partition.topic];
        let mut offsets = partition.offsets(self.topics);
        offsets.start = offsets.start.max(snapshot.starts.get(&name).copied().unwrap_or(0));

        let range = OffsetRange {
            partition,
            offsets: offsets.clone(),
        };

        // The source's records are filtered and changed as a copy would do it. The target's are read as they are.
        let mut shaper = Shaper::of(self.options, partition.topic, self.translator);
        let (needed_tombstones, outdated_keys) = self.track_keys(snapshot, &range, &shaper).await?;
        shaper.needed_tombstones.insert(partition.number, &needed_tombstones);

        let source_log = Log {
            source: self.source,
            topics: self.topics,
            range,
            shaper: Some(&shaper),
        };
        let target_log = Log {
            source: self.target,
            topics: &snapshot.target_topics,
            range: OffsetRange {
                partition,
                offsets: partition.offsets(&snapshot.target_topics),
            },
            shaper: None,
        };
        let logs = [source_log, target_log];

        let target_topic = &snapshot.target_topics[partition.topic];
        let target_details = &snapshot.target_details[partition.topic];
        let group_commits = [
            snapshot.selected_commits(topic, source_details, partition.number),
            snapshot.selected_commits(target_topic, target_details, partition.number),
        ];

        let (mut alignment, damage) = align_logs(&logs, &group_commits).await?;

        let is_mirrored = snapshot.mirrored.topics.contains(&partition.topic);
        let required_end = snapshot.mirrored.required_ends.get(&name).copied().unwrap_or(0);
        if is_mirrored && alignment.unmatched[SOURCE].first >= Some(required_end) {
            alignment.unmatched[SOURCE] = Tally::default();
        }

        self.watcher
            .advance(u64::try_from(offsets.end - offsets.start).unwrap_or(0));
        verdict.equal += alignment.equal;

        // Only a compacted topic has a retention time for tombstones.
        let is_compacted = source_details.tombstone_ms().is_some();
        let mut differences = self.record_differences(&name, &logs, &alignment, is_compacted).await?;
        if differences.is_empty() && outdated_keys > 0 && self.options.checks(HarmId::OUTDATED_VALUES) {
            differences.push(format!(
                "the target has an outdated value of {}, because the filters do not select the current one",
                count(outdated_keys, "key")
            ));
        }

        let compared = logs.each_ref().map(|log| &log.range.offsets);
        let are_groups_named = !snapshot.named_groups.is_empty();
        for difference in groups::differences(&group_commits, compared, &alignment, topic, are_groups_named) {
            if !is_mirrored || !difference.is_usual_in_mirror {
                differences.push(difference.text);
            } else {
                let note = format!("note: in the mirror of partition {name}, {}", difference.text);
                self.watcher.tell(&note);
            }
        }

        verdict.differences.extend(damage);
        for difference in differences {
            verdict.differences.push(format!("partition {name}: {difference}"));
        }
        Ok(())
    }

    /// For a copy to an empty topic, returns the offsets of the tombstones that it writes although its filters drop
    /// them, and the number of keys that it leaves with an outdated value.
    async fn track_keys(
        &self,
        snapshot: &ClusterSnapshot,
        range: &OffsetRange,
        shaper: &Shaper<'_>,
    ) -> Result<(Ranges, usize)> {
        let topic = range.partition.topic;
        let is_compacted = match snapshot.target_details[topic].is_compacted() {
            Truth::Unknown(()) => snapshot.source_details[topic].is_compacted(),
            known => known,
        };

        let mut needed = Ranges::default();
        if !self.options.filters_values() || is_compacted == Truth::No {
            return Ok((needed, 0));
        }

        let mut table = KeyTable::new(KeyIds::Kept, is_compacted);
        let mut scan = self.source.scan(std::slice::from_ref(range), self.topics)?;
        while let Some(fetched) = scan.next_load().await? {
            table.advance(shaper, &fetched, &mut needed)?;
        }
        Ok((needed, table.outdated_keys()))
    }

    /// Describes the records that only one side has. Differences that retention or compaction explain are only reported
    /// to the watcher as notes.
    async fn record_differences(
        &self,
        name: &TopicPartition,
        logs: &[Log<'_>; 2],
        alignment: &Alignment,
        is_compacted: bool,
    ) -> Result<Vec<String>> {
        let missing = alignment.unmatched[SOURCE];
        let mut extra = alignment.unmatched[TARGET];

        // The leading records are those that the target has before the first common record. They are no difference if
        // they can be copies of records that the source has deleted since. A source that starts at offset 100 has had
        // at most 100 older records, so 101 leading records cannot all be such copies, and count as extra records.
        let leading_count = alignment.leading.count;
        let max_older_records = logs[SOURCE].range.offsets.start.unsigned_abs();
        let may_be_older_copies = (1..=max_older_records).contains(&leading_count);
        if may_be_older_copies {
            self.watcher.tell(&format!(
                "partition {name}: the target has {} before the first that is compared",
                count(leading_count as usize, "record")
            ));
        } else {
            extra = alignment.leading.followed_by(extra);
        }

        let mut differences = Vec::new();
        if is_compacted && missing.count + extra.count > 0 {
            let differing_keys = keys::count_differing(logs).await?;
            if differing_keys == 0 {
                self.watcher.tell(&format!(
                    "partition {name} is compacted differently, and every key has the same last record"
                ));
                return Ok(differences);
            }
            differences.push(format!(
                "the target has another last record for {}",
                count(differing_keys, "key")
            ));
        }

        for (tally, has, lacks) in [(missing, "source", "target"), (extra, "target", "source")] {
            if let Some(first) = tally.first {
                differences.push(format!(
                    "{} of the {has} {} not in the {lacks}, or not in that order; the first has offset {first}",
                    count(tally.count as usize, "record"),
                    if tally.count == 1 { "is" } else { "are" }
                ));
            }
        }
        Ok(differences)
    }

    /// Warns about each source topic whose end offsets have moved during the comparison.
    async fn warn_of_growth(&self) -> Result {
        let names: Vec<_> = self.topics.iter().map(|topic| topic.name.clone()).collect();
        let current = self.source.survey(&names, With::default(), &|_| {}).await?.topics;

        for (before, after) in self.topics.iter().zip(&current) {
            if end_offsets(before) != end_offsets(after) {
                self.watcher.tell(&format!(
                    "warning: topic {} of the source still gets records, and the newest were not compared",
                    before.name
                ));
            }
        }
        Ok(())
    }
}

impl ClusterSnapshot {
    /// The committed offsets in one partition of the groups that are compared.
    fn selected_commits<'t>(&self, topic: &'t Topic, details: &'t TopicDetails, partition: i32) -> Vec<Commit<'t>> {
        let mut selected = commits(topic, details, partition);
        if !self.named_groups.is_empty() {
            selected.retain(|commit| self.named_groups.iter().any(|group| group == commit.group));
        }
        selected
    }
}

/// Reads both logs to their ends. Returns their alignment, and a message for each damaged file of a backup.
async fn align_logs(logs: &[Log<'_>; 2], commits: &[Vec<Commit<'_>>; 2]) -> Result<(Alignment, Vec<String>)> {
    let committed_offsets = commits
        .each_ref()
        .map(|commits| commits.iter().map(|commit| commit.offset).collect());
    let mut alignment = Alignment::new(committed_offsets);

    let mut readers = [logs[SOURCE].open()?, logs[TARGET].open()?];
    while let Some(side) = alignment.next_side() {
        alignment.add_record(side, readers[side].next().await?);
    }

    let damage = readers.map(|reader| reader.damage).concat();
    Ok((alignment, damage))
}

fn end_offsets(topic: &Topic) -> Vec<i64> {
    topic.partitions.iter().map(|offsets| offsets.end).collect()
}
