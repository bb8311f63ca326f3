//! The partitions of a range, and their offsets.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_client::fetch::FetchSettings;
use kt_client::props::Properties;
use kt_client::{ApiError, ConnectConfig, waits};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use uuid::Uuid;

use super::gap::Gap;
use super::topics::Topics;

/// How long to wait for a partition before it is left out.
#[derive(Clone, Copy, Debug)]
pub struct Patience {
    /// For a leader that does not answer.
    pub silent: Duration,
    /// For a partition that had no leader to begin with.
    pub offline: Duration,
}

impl Default for Patience {
    fn default() -> Self {
        Self {
            silent: Duration::from_secs(10),
            offline: Duration::from_secs(2),
        }
    }
}

/// The partitions to read, and a client to look up their offsets.
#[derive(Clone, Debug)]
pub struct Partitions {
    pub(super) props: Properties,
    pub(super) all: Vec<TopicPartition>,
    topic_ids: HashMap<Arc<str>, Uuid>,
    /// Those that had no leader at the start, and have not answered since.
    offline: HashSet<TopicPartition>,
    /// Those that were taken out of `all`, by the reason.
    left_out: BTreeMap<String, Vec<TopicPartition>>,
    admin: Admin,
    isolation: IsolationLevel,
    patience: Patience,
}

impl Partitions {
    /// Finds the partitions of topics, or `only` one of each. `props` are a consumer's.
    ///
    /// # Errors
    /// An unknown topic, or the cluster does not answer.
    pub async fn find(
        props: &Properties,
        topics: &Topics,
        only: Option<i32>,
        patience: Patience,
    ) -> Result<Self, ApiError> {
        let admin = Admin::connect(&ConnectConfig::of_client(props)).await?.read_only();
        let names = match topics {
            Topics::Named(name) => vec![name.clone()],
            Topics::Matching(pattern) => pattern.find(&admin, props).await?,
        };
        Self::describe(admin, props, &names, only, patience).await
    }

    /// Finds all partitions of these topics.
    ///
    /// # Errors
    /// See [`Partitions::find`].
    pub async fn of_topics(props: &Properties, names: &[String], patience: Patience) -> Result<Self, ApiError> {
        let admin = Admin::connect(&ConnectConfig::of_client(props)).await?.read_only();
        Self::describe(admin, props, names, None, patience).await
    }

    /// Finds all partitions of a topic with a client that is there already.
    ///
    /// # Errors
    /// See [`Partitions::find`].
    pub async fn with(admin: &Admin, props: &Properties, topic: &str, patience: Patience) -> Result<Self, ApiError> {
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
        patience: Patience,
    ) -> Result<Self, ApiError> {
        let (mut all, mut offline, mut topic_ids) = (Vec::new(), HashSet::new(), HashMap::new());
        for (name, description) in admin.describe_topics(names, false).await {
            let (name, description): (Arc<str>, _) = (name.into(), description?);
            topic_ids.insert(name.clone(), description.topic_id);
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
            topic_ids,
            offline,
            left_out: BTreeMap::new(),
            admin,
            isolation: FetchSettings::from_props(props).isolation,
            patience,
        })
    }

    /// Whether the pattern matches no topic.
    pub fn has_no_topic(&self) -> bool {
        self.topic_ids.is_empty()
    }

    /// Nil before Kafka 2.8.
    pub(super) fn topic_id(&self, partition: &TopicPartition) -> Uuid {
        self.topic_ids.get(&partition.topic).copied().unwrap_or_default()
    }

    /// Asks the partition leaders for offsets. Partitions whose leader does not answer are left out from now on.
    ///
    /// # Errors
    /// A leader refuses.
    pub(super) async fn offsets(&mut self, spec: OffsetSpec) -> Result<HashMap<TopicPartition, i64>, ApiError> {
        let mut offsets = HashMap::new();
        for (partition, found) in self.ask(self.all.iter(), spec).await {
            match found {
                Ok(offset) => drop(offsets.insert(partition, offset)),
                Err(e) if e.code == ErrorCode::REQUEST_TIMED_OUT => {
                    self.left_out.entry(waits::obstacle(&e)).or_default().push(partition);
                }
                Err(e) => return Err(e),
            }
        }
        self.all.retain(|partition| offsets.contains_key(partition));
        self.offline.clear();
        Ok(offsets)
    }

    pub(super) async fn ask(
        &self,
        partitions: impl Iterator<Item = &TopicPartition>,
        spec: OffsetSpec,
    ) -> Vec<(TopicPartition, Result<i64, ApiError>)> {
        let specs = partitions.map(|tp| (tp.clone(), spec));
        let (offline, led): (Vec<_>, Vec<_>) = specs.partition(|(tp, _)| self.offline.contains(tp));
        let ask = async |specs, limit| self.admin.with_timeout(limit).list_offsets(specs, self.isolation).await;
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
