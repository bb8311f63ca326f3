//! Compares a source and a target record by record, with what goes along. It needs no ledger, so it also judges the work of
//! a mirror, or of another machine.

mod align;
pub(crate) mod digests;
mod groups;
mod keys;
mod settings;

use std::collections::{BTreeSet, HashMap};
use std::fmt;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use kt_client::wording;
use kt_formats::TopicPartition;
use kt_formats::check::Truth;

use self::align::{Alignment, Tally};
use self::digests::Log;
use crate::catalog::Carrier;
use crate::cluster::groups::commits;
use crate::cluster::survey;
use crate::error::{Result, refused};
use crate::inventory::{Facts, Topic, With};
use crate::options::Options;
use crate::transfer::read_loop::Watcher;
use crate::transfer::shape::Shaper;
use crate::transfer::sink::{OffsetRange, SourcePartition};
use crate::transfer::source::{Kind, Source};

#[derive(Debug, Default)]
pub struct Verdict {
    /// The records that both have, in the same order.
    pub equal: u64,
    /// In a sentence each.
    pub differences: Vec<String>,
    /// What should have been compared and could not be, in a sentence each.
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

/// Compares what a copy with these options would bring to the target with what that has.
#[derive(Clone, Copy)]
pub struct Comparison<'a> {
    pub source: &'a Source,
    /// With all that is to be compared.
    pub topics: &'a [Topic],
    pub target: &'a Source,
    pub options: &'a Options,
    /// One for a dry run.
    pub carrier: Option<&'a dyn Carrier>,
    pub watcher: &'a dyn Watcher,
}

impl fmt::Debug for Comparison<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Comparison")
            .field("options", self.options)
            .finish_non_exhaustive()
    }
}

/// What was asked of both sides before any record is read. A topic that the target lacks has no partitions.
struct ClusterSnapshot {
    copies: Vec<Topic>,
    facts: [Vec<Facts>; 2],
    starts: HashMap<TopicPartition, i64>,
    /// If there are any, no other groups are compared.
    named_groups: Vec<String>,
}

impl Source {
    /// What it has of `wanted` for all of these topics. A backup has what went along.
    #[doc(hidden)]
    pub fn offers(&self, names: &[String], mut wanted: With) -> With {
        if let Kind::Backup(backup) = &self.0 {
            for topic in names.iter().filter_map(|name| backup.topic(name).ok()) {
                wanted.configs &= topic.configs.is_some();
                wanted.groups &= topic.groups.is_some();
            }
        }
        wanted
    }
}

impl<'a> Comparison<'a> {
    /// Returns a verdict for each topic.
    ///
    /// # Errors
    /// A side cannot be read in full, so that nothing is proven.
    pub fn run(self, with: With) -> LocalBoxFuture<'a, Result<Vec<Verdict>>> {
        self.run_with_groups(with, Vec::new())
    }

    /// Like [`Self::run`], but compares only these groups, if any are named. The user need not see the others.
    #[doc(hidden)]
    pub fn run_with_groups(self, with: With, named_groups: Vec<String>) -> LocalBoxFuture<'a, Result<Vec<Verdict>>> {
        async move {
            let survey = self.survey(with, named_groups).await?;

            let mut verdicts = Vec::new();
            for index in 0..self.topics.len() {
                verdicts.push(self.topic(&survey, index).await?);
            }

            let unseen = self.unseen_groups(&survey).await?;
            for verdict in &mut verdicts {
                verdict.unknown.extend(unseen.iter().cloned());
            }

            self.tell_growth().await?;
            Ok(verdicts)
        }
        .boxed_local()
    }

    /// Why some of the groups to compare may be missing from the source's.
    async fn unseen_groups(&self, survey: &ClusterSnapshot) -> Result<Vec<String>> {
        if survey.named_groups.is_empty() {
            let reason = survey::hidden_groups(self.source, self.topics).await?;
            let advised = reason.map(|reason| format!("{reason}, or name the groups to compare with --group"));
            return Ok(advised.into_iter().collect());
        }

        let [source_facts, _] = &survey.facts;
        let consumer_groups = self.topics.iter().flat_map(|topic| &topic.groups);
        let all = consumer_groups.chain(source_facts.iter().map(|facts| &facts.share_groups));
        let seen: BTreeSet<&String> = all.flat_map(|groups| groups.keys()).collect();

        let unseen = survey.named_groups.iter().filter(|group| !seen.contains(group));
        let reason = |group| {
            format!(
                "the source shows no offsets of group '{group}' in these topics: it has none, or this user may not describe it"
            )
        };
        Ok(unseen.map(reason).collect())
    }

    async fn survey(&self, with: With, named_groups: Vec<String>) -> Result<ClusterSnapshot> {
        let (mut names, there) = (self.options.names.clone(), self.target.list_topics().await?);
        names.retain(|name| there.contains(name));
        let found = self
            .target
            .survey(&names, with, &|line| self.watcher.tell(line))
            .await?
            .topics;
        let mut found = HashMap::<_, _>::from_iter(found.into_iter().map(|topic| (topic.name.clone(), topic)));
        let copy = |name: &String| {
            found.remove(name).unwrap_or(Topic {
                name: name.clone(),
                ..Topic::default()
            })
        };
        let copies = Vec::from_iter(self.options.names.iter().map(copy));
        let are_clusters = self.source.admin().and(self.target.admin()).is_some();
        for (topic, copy) in self.topics.iter().zip(&copies) {
            if are_clusters && topic.id == copy.id && !topic.id.is_nil() {
                return Err(refused(format!(
                    "topic {} would be compared with itself; choose another target, or --rename",
                    topic.name
                )));
            }
            topic.check_partition(self.options.partition)?;
        }
        Ok(ClusterSnapshot {
            facts: [self.source.facts(self.topics).await?, self.target.facts(&copies).await?],
            starts: self
                .source
                .starts(self.topics, self.options.start, &self.options.selection)
                .await?,
            copies,
            named_groups,
        })
    }

    async fn topic(&self, survey: &ClusterSnapshot, index: usize) -> Result<Verdict> {
        let (topic, copy, mut verdict) = (&self.topics[index], &survey.copies[index], Verdict::default());
        if copy.partitions.is_empty() {
            verdict
                .differences
                .push(format!("the target has no topic {}", copy.name));
            return Ok(verdict);
        }
        verdict.differences = settings::differences([topic, copy], [self.source, self.target], self.watcher).await?;
        for own in SourcePartition::of_topic(self.topics, index) {
            if self.options.partition.is_none_or(|n| n == own.number) {
                self.partition(survey, own, &mut verdict).await?;
            }
        }

        for (side, topic, name) in [(self.source, topic, "source"), (self.target, copy, "target")] {
            let Some(admin) = side.admin() else { continue };
            let mut blocked = survey::blocked_partitions(admin, topic).await?;
            blocked.retain(|partition| self.options.partition.is_none_or(|only| only == partition.partition));

            if !blocked.is_empty() {
                verdict.unknown.push(format!(
                    "records wait behind an open transaction in {} of the {name}; when it has ended, copy and verify again",
                    wording::list("partition", &blocked)
                ));
            }
        }

        // Now all schemas are known that records name.
        if let Some(carrier) = self.carrier {
            let mut lacking = carrier.lacking(index);
            if let (None, Some(catalog)) = (self.target.admin(), carrier.catalog(index)) {
                let is_stored = |id: &u32| copy.schemas.iter().flatten().any(|schema| schema.id == *id);
                lacking.extend(
                    catalog
                        .schemas
                        .iter()
                        .map(|schema| schema.id)
                        .filter(|id| !is_stored(id)),
                );
            }
            let line = |id| {
                format!(
                    "topic {}: the target lacks the schema that has id {id} in the source",
                    topic.name
                )
            };
            verdict.differences.extend(lacking.into_iter().map(line));
        }
        Ok(verdict)
    }

    async fn partition(&self, survey: &ClusterSnapshot, own: SourcePartition, verdict: &mut Verdict) -> Result {
        let (name, mut offsets) = (own.named(self.topics), own.offsets(self.topics));
        offsets.start = offsets.start.max(survey.starts.get(&name).copied().unwrap_or(0));
        let shaper = Shaper::of(self.options, own.topic, self.carrier);
        let log = |source, topics, offsets, shaper| Log {
            source,
            topics,
            range: OffsetRange {
                partition: own,
                offsets,
            },
            shaper,
        };
        let logs = [
            log(self.source, self.topics, offsets.clone(), Some(&shaper)),
            log(self.target, &survey.copies, own.offsets(&survey.copies), None),
        ];
        let groups = [0, 1].map(|side| {
            let topic = &logs[side].topics[own.topic];
            let mut commits = commits(topic, &survey.facts[side][own.topic], own.number);

            let named = &survey.named_groups;
            commits.retain(|commit| named.is_empty() || named.iter().any(|group| group == commit.group));
            commits
        });
        let mut alignment = Alignment::new(
            groups
                .each_ref()
                .map(|all| all.iter().map(|commit| commit.offset).collect()),
        );
        let mut readers = [logs[0].open()?, logs[1].open()?];
        while let Some(side) = alignment.wanted() {
            alignment.take(side, readers[side].next().await?);
        }
        let damage = readers.map(|reader| reader.damage).concat();
        self.watcher
            .advance(u64::try_from(offsets.end - offsets.start).unwrap_or(0));
        verdict.equal += alignment.equal;

        let [missing, mut extra] = alignment.unmatched;
        // The target may keep records longer, but not more of them than the source has had.
        if (1..=offsets.start.unsigned_abs()).contains(&alignment.leading.count) {
            self.watcher.tell(&format!(
                "partition {name}: the target has {} records before the first that is compared",
                alignment.leading.count
            ));
        } else {
            extra = alignment.leading.and(extra);
        }
        let mut found = Vec::new();
        let is_compacted = survey.facts[0][own.topic].tombstone_ms().is_some();
        if is_compacted && missing.count + extra.count > 0 {
            let keys = keys::differing(&logs).await?;
            match keys {
                0 => self.watcher.tell(&format!(
                    "partition {name} is compacted differently, and every key has the same last record"
                )),
                _ => found.push(format!("{keys} keys have another last record in the target")),
            }
        }
        if !is_compacted || !found.is_empty() {
            for (Tally { count, first }, has, lacks) in [(missing, "source", "target"), (extra, "target", "source")] {
                found.extend(first.map(|first| format!("{count} records of the {has} are not in the {lacks}, or not in that order; the first has offset {first}")));
            }
        }
        let compared = logs.each_ref().map(|log| &log.range.offsets);
        found.extend(groups::differences(
            &groups,
            compared,
            &alignment,
            &self.topics[own.topic],
        ));
        verdict.differences.extend(damage);
        verdict
            .differences
            .extend(found.iter().map(|what| format!("partition {name}: {what}")));
        Ok(())
    }

    async fn tell_growth(&self) -> Result {
        let names = Vec::from_iter(self.topics.iter().map(|topic| topic.name.clone()));
        let now = self.source.survey(&names, With::default(), &|_| {}).await?.topics;
        let ends = |topic: &Topic| Vec::from_iter(topic.partitions.iter().map(|offsets| offsets.end));
        for (then, _) in self
            .topics
            .iter()
            .zip(&now)
            .filter(|(then, now)| ends(then) != ends(now))
        {
            self.watcher.tell(&format!(
                "warning: topic {} of the source still gets records, and the newest were not compared",
                then.name
            ));
        }
        Ok(())
    }
}
