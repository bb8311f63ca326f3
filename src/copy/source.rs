//! Reads a cluster or a backup in the same way.

use std::collections::HashMap;
use std::ops::Range;
use std::path::Path;

use bytes::Bytes;
use kt_client::admin::Admin;
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use kt_ops::records::{self, Chunk, Event, Gap, Partitions, Patience, Reader, Selection, Span};
use uuid::Uuid;

use crate::backup::{self, Backup};
use crate::inventory::{Inventory, Topic, With};
use crate::job::Start;
use crate::{Result, cluster, error};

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
}

#[derive(Debug)]
pub(crate) enum Step {
    Load(Load),
    Missing(Gap),
    End,
}

#[derive(Debug)]
pub(crate) enum Stream {
    Cluster(Box<Reader>),
    Backup(backup::Reader),
}

impl Cluster {
    pub(crate) async fn partitions(&self, topics: &[String], isolation: &str) -> Result<Partitions> {
        let mut props = self.props.clone();
        props.set("isolation.level", isolation);
        props.set("check.crcs", "true");
        Partitions::of_topics(&props, topics, Patience::default()).await
    }

    pub(crate) async fn read(&self, spans: Vec<Span>, isolation: &str) -> Result<Stream> {
        let mut topics = Vec::from_iter(spans.iter().map(|span| span.partition.topic.to_string()));
        topics.dedup();
        let has_end = spans.iter().all(|span| span.end.is_some());
        let reader = Reader::of_spans(self.partitions(&topics, isolation).await?, spans, has_end)?;
        Ok(Stream::Cluster(Box::new(reader)))
    }
}

impl Source {
    pub fn cluster(cluster: Cluster) -> Self {
        Self(Kind::Cluster(cluster))
    }

    /// # Errors
    /// The directory has no manifest, or a damaged one.
    pub fn backup(dir: &Path) -> Result<Self> {
        Ok(Self(Kind::Backup(Backup::open(dir)?)))
    }

    /// The topics that it has, without Kafka's own.
    ///
    /// # Errors
    /// The cluster does not answer.
    pub async fn topics(&self) -> Result<Vec<String>> {
        Ok(match &self.0 {
            Kind::Cluster(c) => c.admin.list_topics(false).await?.into_iter().map(|t| t.name).collect(),
            Kind::Backup(backup) => backup.topics(),
        })
    }

    /// Of a cluster, it has no schemas yet. Of a backup, it has those that were stored.
    ///
    /// # Errors
    /// A topic is missing, a leader does not answer, or the source lacks what is asked for.
    pub async fn inventory(&self, topics: &[String], with: With, tell: &dyn Fn(&str)) -> Result<Inventory> {
        match &self.0 {
            Kind::Cluster(c) => cluster::survey::inventory(&c.admin, topics, with, tell).await,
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
            (Start::First, _) | (Start::Time(_), Kind::Backup(_)) => Ok(HashMap::new()),
            (Start::Offset(offset), _) => Ok(ends().map(|(partition, _)| (partition, offset)).collect()),
            (Start::Time(ms), Kind::Cluster(c)) => cluster::survey::offsets_at(&c.admin, topics, ms).await,
            (Start::Last(_), Kind::Backup(_)) => Err(error("for a backup, --last takes a duration such as 10m")),
            (Start::Last(count), Kind::Cluster(c)) => {
                let mut starts: HashMap<_, _> = ends().collect();
                for topic in topics {
                    let partitions = c.partitions(std::slice::from_ref(&topic.name), COMMITTED).await?;
                    let last = records::last::find(partitions, count, selection).await?;
                    if let Some(gap) = last.gaps.first() {
                        return Err(error(format!("the last records cannot be found: {gap}")));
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

    pub(crate) async fn read(&self, spans: Vec<Span>) -> Result<Stream> {
        match &self.0 {
            Kind::Cluster(cluster) => cluster.read(spans, COMMITTED).await,
            Kind::Backup(backup) => Ok(Stream::Backup(backup.read(spans))),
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
            Self::Backup(reader) => {
                // Lets signals and timers in.
                tokio::task::yield_now().await;
                Ok(reader.next()?.map_or(Step::End, Step::Load))
            }
            Self::Cluster(reader) => Ok(match reader.next().await? {
                Event::Records(chunk) => Step::Load(Load::of(&chunk)?),
                Event::Missing(gap) => Step::Missing(gap),
                Event::End => Step::End,
            }),
        }
    }
}
