//! Finds the partitions of the topics to read, and looks up their offsets.
//!
//! An unavailable leader does not fail the whole read. After a timeout, its partitions are skipped and reported as a
//! [`Gap`].

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use kt_client::admin::{Admin, IsolationLevel, Items, OffsetSpec};
use kt_client::consumer::{Assignment, Consumer, KnownTopic, Scope, Settings, Start};
use kt_client::fetch::FetchSettings;
use kt_client::props::Properties;
use kt_client::{ApiError, ConnectConfig, wording};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use uuid::Uuid;

use super::Gap;
use super::Span;
use super::Topics;
use super::open_transactions::{self, HiddenOffsets};
use crate::storage;

/// How long to wait for a partition's leader before the partition is skipped.
#[derive(Clone, Copy, Debug)]
pub struct LeaderTimeouts {
    /// The timeout for a leader that does not respond.
    pub silent: Duration,
    /// The timeout for a partition that had no leader to begin with.
    pub offline: Duration,
}

impl Default for LeaderTimeouts {
    fn default() -> Self {
        Self {
            silent: Duration::from_secs(10),
            offline: Duration::from_secs(2),
        }
    }
}

impl LeaderTimeouts {
    fn within(self, limit: Option<Duration>) -> Self {
        let limit = limit.unwrap_or(Duration::MAX);

        Self {
            silent: self.silent.min(limit),
            offline: self.offline.min(limit),
        }
    }
}

type Offsets = HashMap<TopicPartition, i64>;

/// The start and end offset of each partition.
pub(super) struct Bounds {
    pub starts: Offsets,
    pub ends: Offsets,
}

/// The result of looking up the end offsets.
struct Ends {
    responses: Items<TopicPartition, i64>,
    open_transactions: HiddenOffsets,
}

/// The partitions to read, and a client to look up their offsets.
#[derive(Clone, Debug)]
pub struct Partitions {
    props: Properties,
    /// The partitions to read. A partition is removed if its leader does not respond.
    pub(super) included: Vec<TopicPartition>,
    topics: Vec<KnownTopic>,
    /// Which new partitions and topics a consumer reads in addition to `included`.
    scope: Scope,
    /// The partitions that had no leader at the start. They get a shorter timeout in the first lookup of offsets.
    offline: HashSet<TopicPartition>,
    /// The partitions that were removed from `included`, grouped by the reason.
    skipped: BTreeMap<String, Vec<TopicPartition>>,
    /// What open transactions hid at the last lookup of the end offsets.
    pub(super) open_transactions: HiddenOffsets,
    /// See [`Partitions::lacks_records_since_time`].
    pub(super) lacks_records_since_time: bool,
    /// The skipped partitions that a consumer without an end reads once they have a leader again.
    late: Vec<Assignment>,
    admin: Admin,
    isolation: IsolationLevel,
    timeouts: LeaderTimeouts,
}

impl Partitions {
    /// Finds all partitions of `topics`, or `only` the partition with that number in each. `props` are consumer
    /// properties.
    ///
    /// # Errors
    /// A topic does not exist, or the cluster does not respond.
    #[boxed]
    pub async fn find(
        props: &Properties,
        topics: &Topics,
        only: Option<i32>,
        timeouts: LeaderTimeouts,
    ) -> Result<Self, ApiError> {
        let admin = Admin::connect(&ConnectConfig::of_client(props)).await?.read_only();
        let names = match topics {
            Topics::Named(name) => vec![name.clone()],
            Topics::Matching(pattern) => pattern.find(&admin, props).await?,
        };

        let mut found = Self::describe(admin, props, &names, only, timeouts).await?;
        if let (Topics::Matching(pattern), None) = (topics, only) {
            found.scope = Scope::Matching(pattern.clone());
        }
        Ok(found)
    }

    /// Finds all partitions of these topics.
    ///
    /// # Errors
    /// See [`Partitions::find`].
    #[boxed]
    pub async fn of_topics(props: &Properties, names: &[String], timeouts: LeaderTimeouts) -> Result<Self, ApiError> {
        let admin = Admin::connect(&ConnectConfig::of_client(props)).await?.read_only();
        Self::describe(admin, props, names, None, timeouts).await
    }

    /// Finds all partitions of a topic, using an existing client.
    ///
    /// # Errors
    /// See [`Partitions::find`].
    #[boxed]
    pub async fn with(
        admin: &Admin,
        props: &Properties,
        topic: &str,
        timeouts: LeaderTimeouts,
    ) -> Result<Self, ApiError> {
        Self::describe(admin.clone().read_only(), props, &[topic.to_owned()], None, timeouts).await
    }

    /// Whether the last range had a start time, and no partition had a record that new.
    pub fn lacks_records_since_time(&self) -> bool {
        self.lacks_records_since_time
    }

    /// Keeps the partitions whose numbers are wanted.
    pub fn retain(&mut self, is_wanted: impl Fn(i32) -> bool) {
        self.included.retain(|partition| is_wanted(partition.partition));
    }

    pub(super) fn admin(&self) -> &Admin {
        &self.admin
    }

    pub(super) fn props(&self) -> &Properties {
        &self.props
    }

    pub(super) fn topic_names(&self) -> impl Iterator<Item = &str> {
        self.topics.iter().map(|topic| &*topic.name)
    }

    /// Sets a property of the readers.
    pub fn set(&mut self, key: &str, value: &str) {
        self.props.set(key, value);
    }

    async fn describe(
        admin: Admin,
        props: &Properties,
        names: &[String],
        only: Option<i32>,
        timeouts: LeaderTimeouts,
    ) -> Result<Self, ApiError> {
        let mut included = Vec::new();
        let mut offline = HashSet::new();
        let mut topics = Vec::new();

        for (name, description) in admin.describe_leaders(names).await {
            let name = Arc::<str>::from(name);
            let description = description?;
            topics.push(KnownTopic {
                name: name.clone(),
                id: description.topic_id,
                partitions: i32::try_from(description.partitions.len()).unwrap_or(i32::MAX),
            });

            for info in description.partitions {
                if only.is_some_and(|number| number != info.partition) {
                    continue;
                }

                let partition = TopicPartition::new(name.clone(), info.partition);
                if info.leader.is_none() {
                    offline.insert(partition.clone());
                }
                included.push(partition);
            }
        }

        Ok(Self {
            props: props.clone(),
            included,
            topics,
            scope: if only.is_some() { Scope::Assigned } else { Scope::Topics },
            offline,
            skipped: BTreeMap::new(),
            open_transactions: BTreeMap::new(),
            lacks_records_since_time: false,
            late: Vec::new(),
            admin,
            isolation: FetchSettings::from_props(props).isolation,
            timeouts: timeouts.within(props.observer().wait_limit()),
        })
    }

    /// Whether no topic was found, as when a [`Topics::Matching`] pattern matches none.
    pub fn has_no_topic(&self) -> bool {
        self.topics.is_empty()
    }

    /// The id of the first topic, for callers that have named only one. Nil before Kafka 2.8.
    pub fn topic_id(&self) -> Uuid {
        self.topics.first().map(|topic| topic.id).unwrap_or_default()
    }

    /// Sets what a consumer reads in addition to its spans. By default, it reads the new partitions of the topics, and
    /// the new topics that match the pattern.
    pub fn set_scope(&mut self, scope: Scope) {
        self.scope = scope;
    }

    /// Waits only a moment for the partitions without a leader, because the consumer will wait for them anyway.
    pub fn defer_offline(&mut self) {
        const MOMENT: Duration = Duration::from_millis(500);

        self.timeouts.offline = self.timeouts.offline.min(MOMENT);
    }

    /// Makes a consumer without an end read the partitions of these gaps from `start`, once they have a leader.
    pub fn follow_when_available(&mut self, gaps: &[Gap], start: impl Fn(&TopicPartition) -> Start) {
        let partitions = gaps.iter().flat_map(Gap::partitions);

        self.late
            .extend(partitions.map(|partition| Assignment::new(partition.clone(), start(partition))));
    }

    /// Starts a consumer for these spans. With `has_end`, each span must have an end. Otherwise the consumer keeps
    /// reading new records.
    ///
    /// # Errors
    /// No thread can be started.
    pub fn follow(&self, spans: Vec<Span>, has_end: bool) -> Result<Consumer, ApiError> {
        // If a start offset has been deleted, the consumer must read the records that still exist, whatever the user's
        // `auto.offset.reset` says.
        let mut props = self.props.clone();
        props.set("auto.offset.reset", "earliest");

        let assignment = |span: Span| Assignment {
            partition: span.partition,
            start: Start::Offset(span.start),
            end: span.end,
        };
        let settings = Settings::new(&props);
        let mut assignments: Vec<_> = spans.into_iter().map(assignment).collect();

        if has_end {
            Consumer::of_range(settings, assignments, &self.topics, self.timeouts.silent)
        } else {
            assignments.extend(self.late.iter().cloned());
            Consumer::assigned(settings, assignments, self.scope.clone(), &self.topics)
        }
    }

    /// Looks up an offset in each partition. Partitions whose leader does not respond are skipped from now on.
    ///
    /// # Errors
    /// A leader refuses the request.
    pub(super) async fn offsets(&mut self, spec: OffsetSpec) -> Result<Offsets, ApiError> {
        if spec == OffsetSpec::Latest {
            let ends = self.list_end_offsets().await;
            self.open_transactions = ends.open_transactions;
            return self.skip_timed_out(ends.responses);
        }

        let responses = self.list_offsets(self.included.iter(), spec, self.isolation).await;
        self.skip_timed_out(responses)
    }

    /// Like [`Self::offsets`], for both ends of each log in one round trip.
    pub(super) async fn bounds(&mut self) -> Result<Bounds, ApiError> {
        let starts = self.list_offsets(self.included.iter(), OffsetSpec::Earliest, self.isolation);
        let (ends, mut starts) = tokio::join!(self.list_end_offsets(), starts);

        self.open_transactions = ends.open_transactions;
        let ends = self.skip_timed_out(ends.responses)?;

        // A partition that has just been skipped must not be reported a second time for its start offset.
        starts.retain(|(partition, _)| ends.contains_key(partition));
        let starts = self.skip_timed_out(starts)?;

        Ok(Bounds { starts, ends })
    }

    /// Returns the offsets that were found, and skips the partitions whose requests have timed out.
    fn skip_timed_out(&mut self, responses: Items<TopicPartition, i64>) -> Result<Offsets, ApiError> {
        let mut offsets = HashMap::new();
        for (partition, found) in responses {
            match found {
                Ok(offset) => {
                    offsets.insert(partition, offset);
                }
                Err(e) if e.code == ErrorCode::REQUEST_TIMED_OUT => {
                    self.skipped.entry(wording::obstacle(&e)).or_default().push(partition);
                }
                Err(e) => return Err(e),
            }
        }

        self.included.retain(|partition| offsets.contains_key(partition));

        // Each remaining partition has responded, so it has a leader now and gets the normal timeout.
        self.offline.clear();
        Ok(offsets)
    }

    /// Lists the end offsets. With `read_committed`, these are the last stable offsets, and comparing them with the
    /// high watermarks shows where open transactions hide records.
    async fn list_end_offsets(&self) -> Ends {
        let list = |isolation| self.list_offsets(self.included.iter(), OffsetSpec::Latest, isolation);
        if self.isolation == IsolationLevel::ReadUncommitted {
            return Ends {
                responses: list(self.isolation).await,
                open_transactions: BTreeMap::new(),
            };
        }

        let (high_watermarks, mut stable) = tokio::join!(
            list(IsolationLevel::ReadUncommitted),
            list(IsolationLevel::ReadCommitted)
        );
        let high_watermarks: Offsets = high_watermarks
            .into_iter()
            .filter_map(|(partition, end)| Some((partition, end.ok()?)))
            .collect();
        let mut open_transactions = offsets_below(&stable, &high_watermarks);

        // A stable offset is also lower if records have arrived between the two responses. A second lookup rules that
        // out.
        if !open_transactions.is_empty() {
            let again = self
                .list_offsets(open_transactions.keys(), OffsetSpec::Latest, self.isolation)
                .await;
            let again: Offsets = again
                .into_iter()
                .filter_map(|(partition, end)| Some((partition, end.ok()?)))
                .collect();

            // A transaction may also have ended in between. Its records are then part of the range.
            for (partition, end) in &mut stable {
                if let Some(later) = again.get(partition) {
                    *end = Ok(*later);
                }
            }
            open_transactions = offsets_below(&stable, &high_watermarks);
        }

        Ends {
            responses: stable,
            open_transactions,
        }
    }

    /// Returns a note for the user if open transactions hide records. The end offsets must have been looked up first.
    pub fn open_transactions(&self) -> Option<String> {
        open_transactions::describe(&self.open_transactions)
    }

    /// Looks up the end offsets again. Fails if any partition does not report its own.
    pub(super) async fn current_ends(
        &self,
        partitions: Vec<TopicPartition>,
        isolation: IsolationLevel,
    ) -> Result<Offsets, ApiError> {
        let admin = self.admin.with_timeout(self.timeouts.silent);

        storage::offsets(&admin, partitions, OffsetSpec::Latest, isolation).await
    }

    /// Lists offsets of the online and the offline partitions concurrently, each group with its own timeout.
    async fn list_offsets(
        &self,
        partitions: impl Iterator<Item = &TopicPartition>,
        spec: OffsetSpec,
        isolation: IsolationLevel,
    ) -> Vec<(TopicPartition, Result<i64, ApiError>)> {
        let specs = partitions.map(|partition| (partition.clone(), spec));
        let (offline, online): (Vec<_>, Vec<_>) = specs.partition(|(partition, _)| self.offline.contains(partition));

        let list = async |specs, limit| self.admin.with_timeout(limit).list_offsets(specs, isolation).await;
        let (online, offline) = tokio::join!(
            list(&online, self.timeouts.silent),
            list(&offline, self.timeouts.offline)
        );

        let responses = online.into_iter().chain(offline);
        responses
            .map(|(partition, found)| (partition, found.map(|info| info.offset)))
            .collect()
    }

    /// Returns the partitions that were skipped since the last call.
    pub(super) fn take_gaps(&mut self) -> Vec<Gap> {
        let skipped = std::mem::take(&mut self.skipped).into_iter();
        skipped.map(|(why, all)| Gap::Partitions { all, why }).collect()
    }
}

/// Returns the offsets from each listed one up to its partition's offset in `ends`, where there are any.
fn offsets_below(listed: &[(TopicPartition, Result<i64, ApiError>)], ends: &Offsets) -> HiddenOffsets {
    let mut below = BTreeMap::new();
    for (partition, offset) in listed {
        if let Ok(offset) = offset
            && let Some(end) = ends.get(partition).filter(|end| offset < *end)
        {
            below.insert(partition.clone(), *offset..*end);
        }
    }
    below
}
