//! The partitions of a range, and their offsets.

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

/// How long to wait for a partition before it is left out.
#[derive(Clone, Copy, Debug)]
pub struct LeaderTimeouts {
    /// For a leader that does not answer.
    pub silent: Duration,
    /// For a partition that had no leader to begin with.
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

type Offsets = HashMap<TopicPartition, i64>;

pub(super) struct Bounds {
    pub starts: Offsets,
    pub ends: Offsets,
}

struct Ends {
    answers: Items<TopicPartition, i64>,
    /// Where an open transaction hides later records.
    held_back: BTreeMap<TopicPartition, i64>,
}

/// The partitions to read, and a client to look up their offsets.
#[derive(Clone, Debug)]
pub struct Partitions {
    props: Properties,
    pub(super) all: Vec<TopicPartition>,
    topics: Vec<KnownTopic>,
    /// What a consumer reads besides `all`.
    scope: Scope,
    /// Those that had no leader at the start, and have not answered since.
    offline: HashSet<TopicPartition>,
    /// Those that were taken out of `all`, by the reason.
    left_out: BTreeMap<String, Vec<TopicPartition>>,
    /// Where open transactions held back the ends, when those were last asked for.
    held_back: BTreeMap<TopicPartition, i64>,
    admin: Admin,
    isolation: IsolationLevel,
    patience: LeaderTimeouts,
}

impl Partitions {
    /// Finds the partitions of topics, or `only` one of each. `props` are a consumer's.
    ///
    /// # Errors
    /// An unknown topic, or the cluster does not answer.
    #[boxed]
    pub async fn find(
        props: &Properties,
        topics: &Topics,
        only: Option<i32>,
        patience: LeaderTimeouts,
    ) -> Result<Self, ApiError> {
        let admin = Admin::connect(&ConnectConfig::of_client(props)).await?.read_only();
        let names = match topics {
            Topics::Named(name) => vec![name.clone()],
            Topics::Matching(pattern) => pattern.find(&admin, props).await?,
        };
        let mut found = Self::describe(admin, props, &names, only, patience).await?;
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
    pub async fn of_topics(props: &Properties, names: &[String], patience: LeaderTimeouts) -> Result<Self, ApiError> {
        let admin = Admin::connect(&ConnectConfig::of_client(props)).await?.read_only();
        Self::describe(admin, props, names, None, patience).await
    }

    /// Finds all partitions of a topic with a client that is there already.
    ///
    /// # Errors
    /// See [`Partitions::find`].
    #[boxed]
    pub async fn with(
        admin: &Admin,
        props: &Properties,
        topic: &str,
        patience: LeaderTimeouts,
    ) -> Result<Self, ApiError> {
        Self::describe(admin.clone().read_only(), props, &[topic.to_owned()], None, patience).await
    }

    /// Keeps the partitions whose numbers are wanted.
    pub fn retain(&mut self, is_wanted: impl Fn(i32) -> bool) {
        self.all.retain(|partition| is_wanted(partition.partition));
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
        patience: LeaderTimeouts,
    ) -> Result<Self, ApiError> {
        let (mut all, mut offline, mut topics) = (Vec::new(), HashSet::new(), Vec::new());
        for (name, description) in admin.describe_leaders(names).await {
            let (name, description): (Arc<str>, _) = (name.into(), description?);
            topics.push(KnownTopic {
                name: name.clone(),
                id: description.topic_id,
                partitions: i32::try_from(description.partitions.len()).unwrap_or(i32::MAX),
            });
            for p in description.partitions {
                if only.is_none_or(|n| n == p.partition) {
                    let partition = TopicPartition::new(name.clone(), p.partition);
                    offline.extend(p.leader.is_none().then(|| partition.clone()));
                    all.push(partition);
                }
            }
        }
        Ok(Self {
            props: props.clone(),
            all,
            topics,
            scope: if only.is_some() { Scope::Assigned } else { Scope::Topics },
            offline,
            left_out: BTreeMap::new(),
            held_back: BTreeMap::new(),
            admin,
            isolation: FetchSettings::from_props(props).isolation,
            patience,
        })
    }

    /// Whether the pattern matches no topic.
    pub fn has_no_topic(&self) -> bool {
        self.topics.is_empty()
    }

    /// The id of the first topic, for callers that have named only one. Nil before Kafka 2.8.
    #[doc(hidden)]
    pub fn topic_id(&self) -> Uuid {
        self.topics.first().map(|topic| topic.id).unwrap_or_default()
    }

    /// Says what a consumer reads besides its spans. By default, whatever the topics or the pattern get.
    #[doc(hidden)]
    pub fn set_scope(&mut self, scope: Scope) {
        self.scope = scope;
    }

    /// Reads these offsets. With `has_end`, each span needs one. Without, the consumer also reads what is new.
    ///
    /// # Errors
    /// No thread can be started.
    #[doc(hidden)]
    pub fn follow(&self, spans: Vec<Span>, has_end: bool) -> Result<Consumer, ApiError> {
        // Whatever `auto.offset.reset` says: the records that still exist are wanted.
        let mut props = self.props.clone();
        props.set("auto.offset.reset", "earliest");
        let assignment = |span: Span| Assignment {
            partition: span.partition,
            start: Start::Offset(span.start),
            end: span.end,
        };
        let (settings, assignments) = (Settings::new(&props), spans.into_iter().map(assignment).collect());
        match has_end {
            true => Consumer::of_range(settings, assignments, &self.topics, self.patience.silent),
            false => Consumer::assigned(settings, assignments, self.scope.clone(), &self.topics),
        }
    }

    /// Asks the partition leaders for offsets. Partitions whose leader does not answer are left out from now on.
    ///
    /// # Errors
    /// A leader refuses.
    pub(super) async fn offsets(&mut self, spec: OffsetSpec) -> Result<Offsets, ApiError> {
        if spec == OffsetSpec::Latest {
            let ends = self.ask_ends().await;
            self.held_back = ends.held_back;
            return self.keep_answered(ends.answers);
        }

        let answers = self.ask(self.all.iter(), spec, self.isolation).await;
        self.keep_answered(answers)
    }

    /// Like [`Self::offsets`], for both ends of each log in one round trip.
    pub(super) async fn bounds(&mut self) -> Result<Bounds, ApiError> {
        let starts = self.ask(self.all.iter(), OffsetSpec::Earliest, self.isolation);
        let (ends, mut starts) = tokio::join!(self.ask_ends(), starts);

        self.held_back = ends.held_back;
        let ends = self.keep_answered(ends.answers)?;

        starts.retain(|(partition, _)| ends.contains_key(partition));
        let starts = self.keep_answered(starts)?;

        Ok(Bounds { starts, ends })
    }

    fn keep_answered(&mut self, answers: Items<TopicPartition, i64>) -> Result<Offsets, ApiError> {
        let mut offsets = HashMap::new();
        for (partition, found) in answers {
            match found {
                Ok(offset) => drop(offsets.insert(partition, offset)),
                Err(e) if e.code == ErrorCode::REQUEST_TIMED_OUT => {
                    self.left_out.entry(wording::obstacle(&e)).or_default().push(partition);
                }
                Err(e) => return Err(e),
            }
        }
        self.all.retain(|partition| offsets.contains_key(partition));
        self.offline.clear();
        Ok(offsets)
    }

    async fn ask_ends(&self) -> Ends {
        let ask = |isolation| self.ask(self.all.iter(), OffsetSpec::Latest, isolation);
        if self.isolation == IsolationLevel::ReadUncommitted {
            return Ends {
                answers: ask(self.isolation).await,
                held_back: BTreeMap::new(),
            };
        }

        let (ends, stable) = tokio::join!(ask(IsolationLevel::ReadUncommitted), ask(IsolationLevel::ReadCommitted));
        let ends: HashMap<TopicPartition, i64> =
            ends.into_iter().filter_map(|(tp, end)| Some((tp, end.ok()?))).collect();
        let behind = |answers: &[(TopicPartition, Result<i64, ApiError>)]| {
            let known = answers
                .iter()
                .filter_map(|(tp, offset)| Some((tp.clone(), *offset.as_ref().ok()?)));
            BTreeMap::from_iter(known.filter(|(tp, offset)| ends.get(tp).is_some_and(|end| offset < end)))
        };
        let mut held_back = behind(&stable);
        // Records may have arrived between the two answers.
        if !held_back.is_empty() {
            let again = self.ask(held_back.keys(), OffsetSpec::Latest, self.isolation).await;
            held_back = behind(&again);
        }

        Ends {
            answers: stable,
            held_back,
        }
    }

    /// What to tell the user if open transactions hide records. Known once the ends have been looked up.
    #[doc(hidden)]
    pub fn open_transactions(&self) -> Option<String> {
        let places = self
            .held_back
            .iter()
            .map(|(partition, offset)| format!("{partition} from offset {offset}"));
        let places = Vec::from_iter(places);
        let note = || {
            format!(
                "an open transaction hides the records of {} until it ends",
                wording::brief(&places)
            )
        };
        (!places.is_empty()).then(note)
    }

    async fn ask(
        &self,
        partitions: impl Iterator<Item = &TopicPartition>,
        spec: OffsetSpec,
        isolation: IsolationLevel,
    ) -> Vec<(TopicPartition, Result<i64, ApiError>)> {
        let specs = partitions.map(|tp| (tp.clone(), spec));
        let (offline, led): (Vec<_>, Vec<_>) = specs.partition(|(tp, _)| self.offline.contains(tp));
        let ask = async |specs, limit| self.admin.with_timeout(limit).list_offsets(specs, isolation).await;
        let (led, offline) = tokio::join!(ask(&led, self.patience.silent), ask(&offline, self.patience.offline));
        let answers = led.into_iter().chain(offline);
        answers.map(|(tp, found)| (tp, found.map(|info| info.offset))).collect()
    }

    /// Returns the partitions that were left out since the last call.
    pub(super) fn take_gaps(&mut self) -> Vec<Gap> {
        let left_out = std::mem::take(&mut self.left_out).into_iter();
        left_out.map(|(why, all)| Gap::Partitions { all, why }).collect()
    }
}
