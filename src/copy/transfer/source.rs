//! Reads a cluster or a backup in the same way.

use std::collections::{BTreeSet, HashMap};
use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use kt_client::admin::Admin;
use kt_client::consumer::{self, Assignment, Consumer, Event, KnownTopic, Scope, Settings, TopicChange};
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::record::{Batch, Record};
use kt_ops::records::{self, Chunk, Gap, LeaderTimeouts, Partitions, Selection, Span};
use uuid::Uuid;

use crate::backup::{self, Backup, Damage};
use crate::cluster;
use crate::error::{Result, refused};
use crate::inventory::{Facts, Inventory, Topic, With};
use crate::options::Start;
use crate::transfer::sink::{OffsetRange, SourcePartition};

#[derive(Clone, Debug)]
pub struct Cluster {
    pub admin: Admin,
    /// Those of its client.
    pub props: Properties,
}

#[derive(Debug)]
pub struct Source(pub(crate) Kind);

#[derive(Debug)]
pub(crate) enum Kind {
    Cluster(Cluster),
    Backup(Backup),
}

/// The batches that hold some offsets of a partition. The first and the last may reach beyond them.
#[derive(Debug)]
pub(crate) struct Load {
    pub partition: TopicPartition,
    pub topic_id: Uuid,
    pub offsets: Range<i64>,
    /// Of magic 2, without markers and aborted transactions.
    pub batches: Vec<Bytes>,
}

impl Load {
    pub fn of(chunk: &Chunk) -> Result<Self> {
        Ok(Self {
            partition: chunk.partition().clone(),
            topic_id: chunk.topic_id(),
            offsets: chunk.offsets(),
            batches: chunk.batches()?,
        })
    }

    /// The batches that reach into its offsets.
    pub fn parsed(&self) -> impl Iterator<Item = Batch<'_>> {
        let all = self.batches.iter().filter_map(|bytes| Batch::parse(bytes).ok()?);
        all.filter(|batch| {
            batch.header.base_offset < self.offsets.end && batch.header.next_offset() > self.offsets.start
        })
    }

    pub fn visit(&self, mut each: impl FnMut(&Record<'_>)) -> Result {
        for batch in self.parsed() {
            let mut records = batch.records()?;
            while let Some(record) = records.next().transpose()? {
                if self.offsets.contains(&record.offset) {
                    each(&record);
                }
            }
        }
        Ok(())
    }
}

#[derive(Debug)]
pub(crate) enum Step {
    Load(Load),
    Missing(Gap),
    /// A load without these records follows.
    Damaged(Damage),
    /// Only a source that is followed has these.
    Changed(Change),
    End,
}

#[derive(Debug)]
pub(crate) enum Change {
    /// It has a new partition or a new topic.
    Grown(TopicChange),
    Recreated(TopicChange),
    Deleted(TopicChange),
}

#[derive(Debug)]
pub(crate) enum Stream {
    Cluster(Box<Consumer>),
    Backup(backup::Reader),
}

impl Cluster {
    fn consumer(&self, isolation: &str) -> Properties {
        let mut props = self.props.clone();
        props.set("isolation.level", isolation);
        props.set("check.crcs", "true");
        // The records that still exist are wanted.
        props.set("auto.offset.reset", "earliest");
        props
    }

    /// Without a scope, each span has an end. The offsets are those of `topics`, as far as they are named there.
    pub(crate) fn read(
        &self,
        spans: Vec<Span>,
        topics: &[&Topic],
        scope: Option<Scope>,
        isolation: &str,
    ) -> Result<Stream> {
        let assignment = |span: Span| Assignment {
            partition: span.partition,
            start: consumer::Start::Offset(span.start),
            end: span.end,
        };
        let known = Vec::from_iter(topics.iter().map(|topic| KnownTopic {
            name: topic.name.as_str().into(),
            id: topic.id,
            partitions: i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX),
        }));
        let (settings, assignments) = (
            Settings::new(&self.consumer(isolation)),
            spans.into_iter().map(assignment).collect(),
        );
        let consumer = match scope {
            Some(scope) => Consumer::assigned(settings, assignments, scope, &known)?,
            None => Consumer::of_range(settings, assignments, &known, LeaderTimeouts::default().silent)?,
        };
        Ok(Stream::Cluster(Box::new(consumer)))
    }
}

#[doc(hidden)]
impl From<Backup> for Source {
    fn from(backup: Backup) -> Self {
        Self(Kind::Backup(backup))
    }
}

impl Source {
    pub fn cluster(cluster: Cluster) -> Self {
        Self(Kind::Cluster(cluster))
    }

    /// `None` of a backup.
    pub(crate) fn admin(&self) -> Option<&Admin> {
        match &self.0 {
            Kind::Cluster(cluster) => Some(&cluster.admin),
            Kind::Backup(_) => None,
        }
    }

    pub(crate) async fn facts(&self, topics: &[Topic]) -> Result<Vec<Facts>> {
        match &self.0 {
            Kind::Cluster(c) => cluster::survey::facts(&c.admin, topics).await,
            Kind::Backup(backup) => Ok(topics.iter().map(|topic| backup.facts(&topic.name)).collect()),
        }
    }

    /// The schemas of a topic, and the name after which its subjects are called.
    #[cfg(feature = "schemas")]
    pub(crate) fn catalog(&self, topic: &Topic) -> (String, crate::catalog::Catalog) {
        let (name, facts) = match &self.0 {
            Kind::Cluster(_) => (None, Facts::default()),
            Kind::Backup(backup) => (backup.original_name(&topic.name), backup.facts(&topic.name)),
        };
        (
            name.unwrap_or(&topic.name).to_owned(),
            crate::catalog::Catalog::of(topic, &facts),
        )
    }

    /// The topics that it has, without Kafka's own.
    ///
    /// # Errors
    /// The cluster does not answer.
    #[doc(hidden)]
    #[boxed]
    pub async fn list_topics(&self) -> Result<Vec<String>> {
        Ok(match &self.0 {
            Kind::Cluster(c) => c.admin.list_topics(false).await?.into_iter().map(|t| t.name).collect(),
            Kind::Backup(backup) => backup.topics(),
        })
    }

    /// Of a cluster, it has no schemas yet. Of a backup, it has those that were stored.
    ///
    /// # Errors
    /// A topic is missing, a leader does not answer, or the source lacks what is asked for.
    #[doc(hidden)]
    #[boxed(?Send)]
    pub async fn survey(&self, topics: &[String], with: With, tell: &dyn Fn(&str)) -> Result<Inventory> {
        self.survey_without(topics, &BTreeSet::new(), with, tell).await
    }

    /// The partitions of these topics whose leader does not respond within `limit`.
    #[doc(hidden)]
    #[boxed]
    pub async fn offline_partitions(&self, topics: &[String], limit: Duration) -> BTreeSet<TopicPartition> {
        let mut partitions = BTreeSet::new();
        let Some(admin) = self.admin() else { return partitions };

        // The survey reports the topics that cannot be described.
        for (name, topic) in admin.describe_topics(topics, false).await {
            let states = topic.into_iter().flat_map(|topic| topic.partitions);
            partitions.extend(states.map(|state| TopicPartition::new(name.as_str(), state.partition)));
        }
        cluster::survey::offline(&admin.with_timeout(limit), &partitions).await
    }

    /// Like [`Self::survey`], but the `offline` partitions count as empty.
    ///
    /// # Errors
    /// See [`Self::survey`].
    #[doc(hidden)]
    #[boxed(?Send)]
    pub async fn survey_without(
        &self,
        topics: &[String],
        offline: &BTreeSet<TopicPartition>,
        with: With,
        tell: &dyn Fn(&str),
    ) -> Result<Inventory> {
        match &self.0 {
            Kind::Cluster(c) => cluster::survey::inventory(&c.admin, topics, with, offline, tell).await,
            Kind::Backup(backup) => backup.inventory(topics, with),
        }
    }

    /// Where reading begins, in the partitions where that is not their first offset.
    pub(crate) async fn starts(
        &self,
        topics: &[Topic],
        start: Start,
        selection: &Selection,
    ) -> Result<HashMap<TopicPartition, i64>> {
        let ends = || {
            topics
                .iter()
                .flat_map(offsets_of)
                .map(|(partition, offsets)| (partition, offsets.end))
        };
        match (start, &self.0) {
            (Start::First, _) => Ok(HashMap::new()),
            (Start::Time(ms), Kind::Backup(backup)) => Ok(ends()
                .filter_map(|(tp, _)| Some((tp.clone(), backup.offset_at(tp, ms)?)))
                .collect()),
            (Start::Offset(offset), _) => Ok(ends().map(|(partition, _)| (partition, offset)).collect()),
            (Start::Time(ms), Kind::Cluster(c)) => cluster::survey::offsets_at(&c.admin, topics, ms).await,
            (Start::Last(_), Kind::Backup(_)) => Err(refused("for a backup, --last takes a duration such as 10m")),
            (Start::Last(count), Kind::Cluster(c)) => {
                let mut starts: HashMap<_, _> = ends().collect();
                for topic in topics {
                    let (props, names) = (c.consumer(COMMITTED), std::slice::from_ref(&topic.name));
                    let partitions = Partitions::of_topics(&props, names, LeaderTimeouts::default()).await?;
                    let last = records::last::find(partitions, count, selection).await?;
                    if let Some(gap) = last.gaps.first() {
                        return Err(refused(format!("the last records cannot be found: {gap}")));
                    }
                    for record in last.records {
                        let partition = TopicPartition::new(topic.name.as_str(), record.partition);
                        starts
                            .entry(partition)
                            .and_modify(|start| *start = record.offset.min(*start));
                    }
                }
                Ok(starts)
            }
        }
    }

    pub(crate) fn scan(&self, ranges: &[OffsetRange], topics: &[Topic]) -> Result<Scan> {
        self.read(ranges, topics, None)
    }

    /// With a scope, it reads on for ever.
    pub(crate) fn read(&self, ranges: &[OffsetRange], topics: &[Topic], scope: Option<Scope>) -> Result<Scan> {
        let span = |OffsetRange { partition, offsets }: &OffsetRange| Span {
            partition: partition.named(topics),
            start: offsets.start,
            end: scope.is_none().then_some(offsets.end),
        };
        let spans = Vec::from_iter(
            ranges
                .iter()
                .filter(|range| scope.is_some() || !range.offsets.is_empty())
                .map(span),
        );
        let indexes = BTreeSet::from_iter(ranges.iter().map(|range| range.partition.topic));
        let stream = match &self.0 {
            _ if spans.is_empty() && scope.is_none() => None,
            Kind::Cluster(cluster) => Some(cluster.read(
                spans,
                &Vec::from_iter(indexes.iter().map(|n| &topics[*n])),
                scope,
                COMMITTED,
            )?),
            Kind::Backup(backup) => Some(Stream::Backup(backup.read(spans))),
        };
        let indexes = indexes.into_iter().map(|n| (topics[n].name.clone(), n)).collect();
        Ok(Scan { stream, indexes })
    }
}

/// A stream of topics of an inventory.
#[derive(Debug)]
pub(crate) struct Scan {
    /// `None` if there is nothing to read.
    stream: Option<Stream>,
    indexes: HashMap<String, usize>,
}

impl Scan {
    /// Cancel safe.
    pub async fn next(&mut self) -> Result<Step> {
        match &mut self.stream {
            Some(stream) => stream.next().await,
            None => Ok(Step::End),
        }
    }

    /// Passes over what cannot be read.
    pub async fn next_load(&mut self) -> Result<Option<Load>> {
        loop {
            match self.next().await? {
                Step::Load(load) => return Ok(Some(load)),
                Step::Missing(_) | Step::Damaged(_) | Step::Changed(_) => {}
                Step::End => return Ok(None),
            }
        }
    }

    pub fn own(&self, partition: &TopicPartition) -> SourcePartition {
        SourcePartition {
            topic: self.indexes[&*partition.topic],
            number: partition.partition,
        }
    }
}

const COMMITTED: &str = "read_committed";

/// Each partition of a topic, with its offsets.
pub(crate) fn offsets_of(topic: &Topic) -> impl Iterator<Item = (TopicPartition, Range<i64>)> + use<'_> {
    let name: std::sync::Arc<str> = topic.name.as_str().into();
    let numbered = (0..).zip(&topic.partitions);
    numbered.map(move |(n, offsets)| (TopicPartition::new(name.clone(), n), offsets.clone()))
}

impl Stream {
    /// Cancel safe.
    pub async fn next(&mut self) -> Result<Step> {
        match self {
            Self::Backup(reader) => reader.next().await,
            Self::Cluster(consumer) => Ok(match consumer.next().await? {
                Event::Records(chunk) => Step::Load(Load::of(&chunk)?),
                Event::Gap(gap) => Step::Missing(gap),
                Event::NewPartition(change) | Event::NewTopic(change) => Step::Changed(Change::Grown(change)),
                Event::Recreated(change) => Step::Changed(Change::Recreated(change)),
                Event::Deleted(change) => Step::Changed(Change::Deleted(change)),
                Event::Assigned(_) => unreachable!("a copy joins no group"),
                Event::End => Step::End,
            }),
        }
    }
}
