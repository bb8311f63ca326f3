//! One interface for reading from a cluster or from a backup.
//!
//! A [`Source`] lists and describes its topics, and opens a [`Scan`] over ranges of offsets. The scan yields [`Step`]s:
//! mostly [`FetchedBatches`], and otherwise news about missing records or changed topics.
//!
//! The *inventory* is the list of the topics to copy, which [`Source::survey`] returns. The rest of a copy identifies a
//! topic by its index in that list.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::consumer::mark::{self, Mark};
use kt_client::consumer::{self, Assignment, Consumer, Event, KnownTopic, Scope, Settings, TopicChange};
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::record::{Batch, Record};
use kt_records::{Chunk, Gap, LeaderTimeouts, Partitions, Selection, Span};
use uuid::Uuid;

use crate::accounting::ranges::Ranges;
use crate::accounting::shortfall::Shortfall;
use crate::backup::{self, Backup, Damage};
use crate::cluster::survey;
use crate::error::{Result, refused};
use crate::inventory::{Inventory, Snapshot, Topic, TopicDetails, With};
use crate::made_with::MadeWith;
use crate::options::{Options, Start};
use crate::transfer::sink::{OffsetRange, SourcePartition};

const READ_COMMITTED: &str = "read_committed";

/// The connection to a cluster that is the source or the target of a copy.
#[derive(Clone, Debug)]
pub struct Cluster {
    pub admin: Admin,
    /// The client properties, from which consumers are created.
    pub props: Properties,
}

/// A cluster or a backup to read from.
#[derive(Debug)]
pub struct Source(pub(crate) Kind);

#[derive(Debug)]
pub(crate) enum Kind {
    Cluster(Cluster),
    Backup(Backup),
}

/// The batches that hold a range of offsets of one partition. The first and the last batch may reach beyond that range.
#[derive(Debug)]
pub(crate) struct FetchedBatches {
    pub partition: TopicPartition,
    pub topic_id: Uuid,
    pub offsets: Range<i64>,
    /// Batches in message format v2, without transaction markers and aborted transactions.
    pub batches: Vec<Bytes>,
    /// The offsets of the intact batches of transactions, including the markers and the aborted ones. Only a cluster
    /// reports them.
    pub in_transactions: Ranges,
}

impl FetchedBatches {
    pub fn of(chunk: &Chunk) -> Result<Self> {
        let mut in_transactions = Ranges::default();
        for part in chunk.transaction_parts() {
            if !part.is_thinned {
                in_transactions.insert(part.offsets);
            }
        }

        Ok(Self {
            partition: chunk.partition().clone(),
            topic_id: chunk.topic_id(),
            offsets: chunk.offsets(),
            batches: chunk.batches()?,
            in_transactions,
        })
    }

    /// Returns the batches that overlap `self.offsets`. Batches that cannot be parsed are skipped.
    pub fn parsed(&self) -> impl Iterator<Item = Batch<'_>> {
        let batches = self.batches.iter().filter_map(|bytes| Batch::parse(bytes).ok()?);
        batches.filter(|batch| {
            batch.header.base_offset < self.offsets.end && batch.header.next_offset() > self.offsets.start
        })
    }

    /// Whether compaction has removed the records of some offsets. In a backup, transactions and filters leave the same
    /// holes.
    pub fn has_holes(&self) -> bool {
        let mut covered = self.in_transactions.clone();
        for batch in self.parsed() {
            let header = batch.header;
            let has_record_at_every_offset = header.record_count == header.last_offset_delta + 1;
            if has_record_at_every_offset {
                covered.insert(header.base_offset..header.next_offset());
            }
        }
        covered.first_absent(self.offsets.start) < self.offsets.end
    }

    /// Calls `each` with every record within `self.offsets`.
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

/// The next event while reading a source.
#[derive(Debug)]
pub(crate) enum Step {
    FetchedBatches(FetchedBatches),
    /// Some records could not be read, for example because retention has deleted them.
    Missing(Gap),
    /// A file of a backup is damaged. The next `FetchedBatches` lacks that file's records.
    Damaged(Damage),
    /// The topics have changed. This happens only while a source is followed.
    Changed(Change),
    End,
}

#[derive(Debug)]
pub(crate) enum Change {
    /// The source has a new partition or a new topic.
    Grown(TopicChange),
    Recreated(TopicChange),
    Deleted(TopicChange),
}

/// Reads partitions by their names. [`Scan`] adds the mapping to the topics of an inventory.
#[derive(Debug)]
pub(crate) enum Stream {
    Cluster(Box<Consumer>),
    Backup(backup::Reader),
}

fn known_topic(topic: &Topic) -> KnownTopic {
    KnownTopic {
        name: topic.name.as_str().into(),
        id: topic.id,
        partitions: i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX),
    }
}

impl Cluster {
    fn consumer_props(&self, isolation: &str) -> Properties {
        let mut props = self.props.clone();
        props.set("isolation.level", isolation);
        props.set("check.crcs", "true");
        // If retention deletes the next records, reading continues with the oldest record that still exists.
        props.set("auto.offset.reset", "earliest");
        props
    }

    /// Like [`Self::consumer`], as a stream of steps.
    pub(crate) fn read(
        &self,
        spans: Vec<Span>,
        topics: &[&Topic],
        scope: Option<Scope>,
        isolation: &str,
    ) -> Result<Stream> {
        Ok(Stream::Cluster(Box::new(
            self.consumer(spans, topics, scope, isolation)?,
        )))
    }

    /// Starts a consumer for `spans`. With a `scope`, it keeps reading new records, and the scope says whether it also
    /// picks up new partitions and topics. Without one, every span must have an end.
    ///
    /// `topics` give the topic ids that the offsets belong to, so that the consumer notices a recreated topic.
    pub(crate) fn consumer(
        &self,
        spans: Vec<Span>,
        topics: &[&Topic],
        scope: Option<Scope>,
        isolation: &str,
    ) -> Result<Consumer> {
        let settings = Settings::new(&self.consumer_props(isolation));
        let assignments = spans
            .into_iter()
            .map(|span| Assignment {
                partition: span.partition,
                start: consumer::Start::Offset(span.start),
                end: span.end,
            })
            .collect();
        let known: Vec<_> = topics.iter().copied().map(known_topic).collect();

        let consumer = match scope {
            Some(scope) => Consumer::assigned(settings, assignments, scope, &known)?,
            None => Consumer::of_range(settings, assignments, &known, LeaderTimeouts::default().silent)?,
        };
        Ok(consumer)
    }

    /// Compares each mark with what its partition has at that offset.
    pub(crate) async fn check_marks(
        &self,
        marks: &HashMap<TopicPartition, Mark>,
        topics: &[Topic],
    ) -> Result<mark::Checked, ApiError> {
        let known: Vec<_> = topics.iter().map(known_topic).collect();
        mark::check(&self.props, marks, &known, LeaderTimeouts::default().silent).await
    }

    /// Finds where the newest `count` selected records of each topic start. A partition with none of them starts at its
    /// end.
    async fn starts_of_last(
        &self,
        topics: &[Topic],
        count: usize,
        selection: &Selection,
    ) -> Result<HashMap<TopicPartition, i64>> {
        let mut starts: HashMap<_, _> = topics
            .iter()
            .flat_map(offsets_of)
            .map(|(partition, offsets)| (partition, offsets.end))
            .collect();

        for topic in topics {
            let props = self.consumer_props(READ_COMMITTED);
            let names = std::slice::from_ref(&topic.name);
            let partitions = Partitions::of_topics(&props, names, LeaderTimeouts::default()).await?;

            let last = kt_records::last::find(partitions, count, selection).await?;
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

impl From<Backup> for Source {
    fn from(backup: Backup) -> Self {
        Self(Kind::Backup(backup))
    }
}

impl Source {
    pub fn cluster(cluster: Cluster) -> Self {
        Self(Kind::Cluster(cluster))
    }

    /// Returns `None` if the source is a backup.
    pub(crate) fn admin(&self) -> Option<&Admin> {
        match &self.0 {
            Kind::Cluster(cluster) => Some(&cluster.admin),
            Kind::Backup(_) => None,
        }
    }

    /// Reads further details of each topic, such as its cleanup policy and the offsets of its share groups.
    pub(crate) async fn facts(&self, topics: &[Topic]) -> Result<Vec<TopicDetails>> {
        match &self.0 {
            Kind::Cluster(cluster) => survey::facts(&cluster.admin, topics).await,
            Kind::Backup(backup) => Ok(topics.iter().map(|topic| backup.facts(&topic.name)).collect()),
        }
    }

    /// Returns the topic name that a topic's subjects are named after, and its schemas. A backup may have renamed the
    /// topic.
    #[cfg(feature = "schemas")]
    pub(crate) fn catalog(&self, topic: &Topic) -> (String, crate::catalog::Catalog) {
        let details = match &self.0 {
            Kind::Cluster(_) => TopicDetails::default(),
            Kind::Backup(backup) => backup.facts(&topic.name),
        };

        let name = self.original_name(topic).to_owned();
        (name, crate::catalog::Catalog::of(topic, &details))
    }

    /// The options of a backup. A cluster has none.
    pub(crate) fn made_with(&self) -> MadeWith {
        match &self.0 {
            Kind::Cluster(_) => MadeWith::default(),
            Kind::Backup(backup) => backup.made_with(),
        }
    }

    /// The name that a topic had in its cluster.
    pub(crate) fn original_name<'a>(&'a self, topic: &'a Topic) -> &'a str {
        match &self.0 {
            Kind::Cluster(_) => &topic.name,
            Kind::Backup(backup) => backup.original_name(&topic.name).unwrap_or(&topic.name),
        }
    }

    /// Lists the topics, without Kafka's internal ones.
    ///
    /// # Errors
    /// The cluster does not respond.
    #[boxed]
    pub async fn list_topics(&self) -> Result<Vec<String>> {
        Ok(match &self.0 {
            Kind::Cluster(cluster) => cluster
                .admin
                .list_topics(false)
                .await?
                .into_iter()
                .map(|topic| topic.name)
                .collect(),
            Kind::Backup(backup) => backup.topics(),
        })
    }

    /// Describes topics, with what `with` selects. The inventory of a backup includes the stored schemas. That of a
    /// cluster has no schemas, because they are in a registry.
    ///
    /// # Errors
    /// A topic is missing, a leader does not respond, or the source lacks what is asked for.
    #[boxed(?Send)]
    pub async fn survey(&self, topics: &[String], with: With, tell: &dyn Fn(&str)) -> Result<Inventory> {
        let request = survey::Request {
            names: topics,
            with,
            offline: &BTreeSet::new(),
            waits_for_transactions: false,
        };
        let snapshot = self.read_snapshot(request, tell).await?;

        if !snapshot.denied_groups.is_empty() {
            return Err(refused(Shortfall::DeniedGroups(snapshot.denied_groups).to_string()));
        }
        Ok(snapshot.inventory)
    }

    /// The partitions of these topics whose leader does not respond within `limit`.
    #[boxed]
    pub async fn offline_partitions(&self, topics: &[String], limit: Duration) -> BTreeSet<TopicPartition> {
        let mut partitions = BTreeSet::new();
        let Some(admin) = self.admin() else { return partitions };

        // A topic that cannot be described is skipped here, because `survey` reports it.
        for (name, topic) in admin.describe_topics(topics, false).await {
            let states = topic.into_iter().flat_map(|topic| topic.partitions);
            partitions.extend(states.map(|state| TopicPartition::new(name.as_str(), state.partition)));
        }
        survey::offline(&admin.with_timeout(limit), &partitions).await
    }

    /// Like [`Self::survey`], for a job that is about to copy these topics.
    ///
    /// # Errors
    /// See [`Self::survey`].
    #[boxed(?Send)]
    pub async fn snapshot(&self, topics: &[String], options: &Options, tell: &dyn Fn(&str)) -> Result<Snapshot> {
        let request = survey::Request {
            names: topics,
            with: options.with,
            offline: &options.offline,
            // A job that follows its source keeps the offsets of groups back until it has their records.
            waits_for_transactions: !options.follows,
        };
        self.read_snapshot(request, tell).await
    }

    async fn read_snapshot(&self, request: survey::Request<'_>, tell: &dyn Fn(&str)) -> Result<Snapshot> {
        match &self.0 {
            Kind::Cluster(cluster) => survey::snapshot(cluster, request, tell).await,
            Kind::Backup(backup) => Ok(Snapshot {
                inventory: backup.inventory(request.names, request.with)?,
                details: request.names.iter().map(|name| backup.facts(name)).collect(),
                acls: (request.with.acls || request.with.all).then(|| backup.client_acls().clone()),
                held_back: Vec::new(),
                denied_groups: Vec::new(),
            }),
        }
    }

    /// Finds out why the source does not list topics that a backup has. Returns the reason for each topic that ACLs
    /// hide. The deleted ones are only reported to `tell`.
    #[boxed(?Send)]
    pub async fn hidden_among(&self, absent: &[String], tell: &dyn Fn(&str)) -> BTreeMap<String, String> {
        let hidden = match self.admin() {
            Some(admin) if !absent.is_empty() => survey::unreadable(admin, absent).await,
            _ => BTreeMap::new(),
        };

        let deleted: Vec<_> = absent.iter().filter(|name| !hidden.contains_key(*name)).collect();
        if !deleted.is_empty() {
            tell(&format!(
                "the source no longer has {}; the backup keeps what it has",
                kt_client::wording::list("topic", &deleted)
            ));
        }
        hidden
    }

    /// Resolves `start` to offsets. A partition that has no entry starts at its first offset.
    pub(crate) async fn starts(
        &self,
        topics: &[Topic],
        start: Start,
        selection: &Selection,
    ) -> Result<HashMap<TopicPartition, i64>> {
        let partitions = topics.iter().flat_map(offsets_of).map(|(partition, _)| partition);

        match (start, &self.0) {
            (Start::First, _) => Ok(HashMap::new()),
            (Start::Offset(offset), _) => Ok(partitions.map(|partition| (partition, offset)).collect()),
            (Start::Time(ms), Kind::Cluster(cluster)) => survey::offsets_at(&cluster.admin, topics, ms).await,
            (Start::Time(ms), Kind::Backup(backup)) => {
                let mut starts = HashMap::new();
                for partition in partitions {
                    if let Some(offset) = backup.offset_at(partition.clone(), ms) {
                        starts.insert(partition, offset);
                    }
                }
                Ok(starts)
            }
            (Start::Last(count), Kind::Cluster(cluster)) => cluster.starts_of_last(topics, count, selection).await,
            (Start::Last(_), Kind::Backup(_)) => Err(refused("for a backup, --last takes a duration such as 10m")),
        }
    }

    /// Reads `ranges` to their ends.
    pub(crate) fn scan(&self, ranges: &[OffsetRange], topics: &[Topic]) -> Result<Scan> {
        self.read(ranges, topics, None)
    }

    /// Reads `ranges`. With a `scope`, it ignores their ends, and follows the source.
    pub(crate) fn read(&self, ranges: &[OffsetRange], topics: &[Topic], scope: Option<Scope>) -> Result<Scan> {
        let follows = scope.is_some();
        let spans: Vec<_> = ranges
            .iter()
            .filter(|range| follows || !range.offsets.is_empty())
            .map(|range| Span {
                partition: range.partition.named(topics),
                start: range.offsets.start,
                end: if follows { None } else { Some(range.offsets.end) },
            })
            .collect();
        let topic_indexes: BTreeSet<_> = ranges.iter().map(|range| range.partition.topic).collect();

        let has_nothing_to_read = spans.is_empty() && !follows;
        let stream = if has_nothing_to_read {
            None
        } else {
            Some(match &self.0 {
                Kind::Cluster(cluster) => {
                    let read_topics: Vec<_> = topic_indexes.iter().map(|&index| &topics[index]).collect();
                    cluster.read(spans, &read_topics, scope, READ_COMMITTED)?
                }
                Kind::Backup(backup) => Stream::Backup(backup.read(spans)),
            })
        };

        let indexes = topic_indexes
            .into_iter()
            .map(|index| (topics[index].name.clone(), index))
            .collect();
        Ok(Scan { stream, indexes })
    }
}

/// Reads topics of an inventory.
#[derive(Debug)]
pub(crate) struct Scan {
    /// `None` if there is nothing to read.
    stream: Option<Stream>,
    /// The index of each topic in the inventory, by name.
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

    /// Returns the next batches, and skips whatever cannot be read.
    pub async fn next_load(&mut self) -> Result<Option<FetchedBatches>> {
        loop {
            match self.next().await? {
                Step::FetchedBatches(batches) => return Ok(Some(batches)),
                Step::Missing(_) | Step::Damaged(_) | Step::Changed(_) => {}
                Step::End => return Ok(None),
            }
        }
    }

    /// Looks up a partition of this scan by its name. This is the inverse of [`SourcePartition::named`].
    pub fn source_partition(&self, partition: &TopicPartition) -> SourcePartition {
        SourcePartition {
            topic: self.indexes[&*partition.topic],
            number: partition.partition,
        }
    }
}

/// Each partition of a topic, with its offsets.
pub(crate) fn offsets_of(topic: &Topic) -> impl Iterator<Item = (TopicPartition, Range<i64>)> + use<'_> {
    let name: std::sync::Arc<str> = topic.name.as_str().into();
    let numbered = (0..).zip(&topic.partitions);
    numbered.map(move |(number, offsets)| (TopicPartition::new(name.clone(), number), offsets.clone()))
}

impl Stream {
    /// Cancel safe.
    pub async fn next(&mut self) -> Result<Step> {
        match self {
            Self::Backup(reader) => reader.next().await,
            Self::Cluster(consumer) => Ok(match consumer.next().await? {
                Event::Records(chunk) => Step::FetchedBatches(FetchedBatches::of(&chunk)?),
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
