//! The changes that create topics, add partitions and delete topics.
//!
//! A [`Definition`] is the state of a topic in an edit. It is read before a deletion, so that an undo can create the
//! topic again, though without its records.
//!
//! A [`Change`] reads the current state of what it touches (`Present`), sends its request or predicts the response
//! (`Done`), and describes its effect as [`Edit`]s. Each edit is one resource with its state before and after. [`Each`]
//! is a list with one `Result` per change.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use kt_client::ApiError;
use kt_client::admin::{
    Admin, ConfigEntry, ConfigResource, ConfigSource, CreatedTopic, DescribeConfigsOptions, NewPartitions, NewTopic,
    PartitionReassignment, ResourceType, TopicDescription, TopicPartitionInfo,
};
use kt_client::wording::obstacle;
use kt_common::liveness::answer_limit;
use kt_common::visibility::UNLIKELY_NAME;
use kt_common::visible::Visible;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::creation::create;
pub use super::creation::is_being_deleted;
use crate::plan::propagation::shows_soon;
use crate::plan::{Change, Each, Edit, Resource, State, results, split_into_requests};
use crate::reassign::replicas::Placement;

type Moves = HashMap<TopicPartition, PartitionReassignment>;

#[derive(Clone, Debug)]
pub struct AddPartitions {
    pub topic: String,
    pub partitions: NewPartitions,
}

#[derive(Clone, Debug)]
pub struct DeleteTopic(pub String);

/// Everything that is needed to create a topic. The broker's defaults apply to whatever is not set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Definition {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub partitions: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replication_factor: Option<i16>,
    /// The brokers of each partition.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub replicas: Vec<Vec<i32>>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub configs: BTreeMap<String, String>,
}

impl Definition {
    /// Converts the definition to the state of a topic in an [`Edit`].
    pub fn state(&self) -> State {
        State::of(serde_json::to_value(self).ok())
    }

    /// The reverse of [`Self::state`]. Returns `None` if the state holds no definition.
    pub fn in_state(state: &State) -> Option<Self> {
        match state {
            State::Is(value) => Self::deserialize(value).ok(),
            _ => None,
        }
    }

    /// The number of partitions, from `partitions` or else from the replica assignment.
    pub fn partition_count(&self) -> usize {
        let explicit = self.partitions.and_then(|count| usize::try_from(count).ok());
        explicit.unwrap_or(self.replicas.len())
    }

    /// Lists how this existing topic differs from the `desired` one, such as `partitions: 3, not 6`.
    pub fn differences(&self, desired: &NewTopic) -> Vec<String> {
        let mut differences = Vec::new();

        // A negative number leaves the choice to the broker.
        if let Some(Ok(count)) = desired.partitions.map(usize::try_from)
            && count != self.partition_count()
        {
            differences.push(format!("partitions: {}, not {count}", self.partition_count()));
        }
        if let Some(Ok(factor)) = desired.replication_factor.map(usize::try_from)
            && let Some(other) = self.replicas.iter().find(|replicas| replicas.len() != factor)
        {
            differences.push(format!("replication factor: {}, not {factor}", other.len()));
        }
        if !desired.assignments.is_empty() && !desired.assignments.values().eq(&self.replicas) {
            differences.push("another replica assignment".to_owned());
        }

        for (key, value) in &desired.configs {
            match self.configs.get(key) {
                Some(present) if crate::configs::changes::mean_the_same(present, value) => {}
                Some(present) => differences.push(format!("{key}: {present}, not {value}")),
                None => differences.push(format!("{key}: the default, not {value}")),
            }
        }
        differences
    }

    fn has_more_configs(&self, desired: &NewTopic) -> bool {
        let is_desired = |key: &String| desired.configs.iter().any(|(desired, _)| desired == key);

        !self.configs.keys().all(is_desired)
    }

    pub fn new_topic(&self, name: &str) -> NewTopic {
        NewTopic {
            name: name.to_owned(),
            partitions: self.partitions,
            replication_factor: self.replication_factor,
            assignments: (0..).zip(self.replicas.iter().cloned()).collect(),
            configs: self.configs.clone().into_iter().collect(),
        }
    }
}

/// Fills in the numbers of partitions and replicas that the controller would choose, if it tells them.
async fn with_default_counts(admin: &Admin, topic: &NewTopic) -> NewTopic {
    let mut topic = topic.clone();
    if !topic.assignments.is_empty() || (topic.partitions.is_some() && topic.replication_factor.is_some()) {
        return topic;
    }

    // The name itself is taken. A longer one is still covered by an ACL for a prefix.
    let probe = NewTopic {
        name: format!("{}{UNLIKELY_NAME}", topic.name),
        ..topic.clone()
    };
    let validate_only = true;
    if let Some((_, Ok(chosen))) = admin.create_topics(&[probe], validate_only).await.pop() {
        topic.partitions = topic.partitions.or(chosen.partitions);
        topic.replication_factor = topic.replication_factor.or(chosen.replication_factor);
    }
    topic
}

/// Describes topics. The result is `None` for a topic that does not exist.
pub(super) async fn describe(admin: &Admin, names: &[String]) -> Each<Option<TopicDescription>> {
    let if_exists = |topic: Result<TopicDescription, ApiError>| match topic {
        Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => Ok(None),
        topic => topic.map(Some),
    };
    results(admin.describe_topics(names, false).await)
        .into_iter()
        .map(if_exists)
        .collect()
}

/// Describes topics, and returns the running reassignments if any of their partitions may be moving.
async fn describe_with_moves(admin: &Admin, names: &[String]) -> (Each<Option<TopicDescription>>, Visible<Moves>) {
    let topics = describe(admin, names).await;

    // A move ends as soon as its new replicas are in sync. So if all replicas are in sync, nothing is moving, and the
    // request to the controller is unnecessary.
    let existing = topics.iter().flatten().flatten();
    let mut partitions = existing.flat_map(|topic| &topic.partitions);
    if partitions.all(|partition| partition.isr.len() >= partition.replicas.len()) {
        return (topics, Visible::All(Moves::new()));
    }

    let with_short_timeout = admin.with_timeout(admin.timeout().min(answer_limit(admin)));
    let moving = match with_short_timeout.list_partition_reassignments(None).await {
        Ok(moving) => Visible::All(moving.into_iter().collect()),
        Err(e) if e.is_authorization() => {
            Visible::Part(Moves::new(), "this user may not list reassignments".to_owned())
        }
        Err(e) => Visible::Part(
            Moves::new(),
            format!("reassignments cannot be listed: {}", obstacle(&e)),
        ),
    };

    // The topics are described again. If a move has ended meanwhile, the first description has both its old and its
    // new replicas, and no reassignment would explain them.
    (describe(admin, names).await, moving)
}

/// Reads the replicas and the config overrides of topics. The result is `None` for a topic that does not exist.
///
/// A partition that is moving gets its target replicas, or its old and its new ones if reassignments cannot be listed.
/// If the cluster does not report replicas, like Azure Event Hubs, the definition has only the number of partitions.
pub async fn definitions(admin: &Admin, names: &[String]) -> Each<Option<Definition>> {
    let visible = visible_definitions(admin, names).await.into_iter();

    visible
        .map(|topic| Ok(topic?.map(|topic| topic.or_report(drop))))
        .collect()
}

/// Like [`definitions`], for a caller that relies on the number of replicas. It says where a move may have inflated it.
#[boxed]
pub async fn visible_definitions(admin: &Admin, names: &[String]) -> Each<Option<Visible<Definition>>> {
    let resources: Vec<_> = names
        .iter()
        .map(|name| ConfigResource::new(ResourceType::Topic, name))
        .collect();
    let ((topics, moving), configs) = tokio::join!(
        describe_with_moves(admin, names),
        admin.describe_configs(&resources, DescribeConfigsOptions::default())
    );

    let mut doubt = None;
    let moving = moving.or_report(|reason| doubt = Some(reason));

    let define = |topic: TopicDescription, configs| {
        let is_doubtful = may_be_moving(&topic);
        let definition = definition_of(topic, configs, &moving);

        match &doubt {
            Some(reason) if is_doubtful => {
                Visible::Part(definition, format!("some replicas are not in sync, and {reason}"))
            }
            _ => Visible::All(definition),
        }
    };
    topics
        .into_iter()
        .zip(results(configs))
        .map(|(topic, configs)| match topic? {
            Some(topic) => Ok(Some(define(topic, configs?))),
            None => Ok(None),
        })
        .collect()
}

/// Whether a partition has a replica that a move may be adding: one that is not in sync although its broker is up.
/// That is ruled out if a partition without such a replica is just as large, because a move makes its partition larger.
pub(crate) fn may_be_moving(topic: &TopicDescription) -> bool {
    let is_catching_up = |partition: &&TopicPartitionInfo| {
        let mut live = partition.replicas.iter().filter(|node| !node.host.is_empty());
        live.any(|node| partition.isr.iter().all(|in_sync| in_sync.id != node.id))
    };
    let (doubtful, settled): (Vec<_>, Vec<_>) = topic.partitions.iter().partition(is_catching_up);

    let largest = |partitions: Vec<&TopicPartitionInfo>| partitions.iter().map(|it| it.replicas.len()).max();
    largest(doubtful) > largest(settled)
}

/// The definition. If its replicas are in doubt, it has none, as if the cluster did not report them.
pub fn without_doubtful_replicas(found: Visible<Definition>) -> Definition {
    match found {
        Visible::All(definition) => definition,
        Visible::Part(definition, _) => Definition {
            partitions: definition.partition_count().try_into().ok(),
            replicas: Vec::new(),
            ..definition
        },
    }
}

fn definition_of(topic: TopicDescription, configs: Vec<ConfigEntry>, moving: &Moves) -> Definition {
    let overrides = configs
        .into_iter()
        .filter(|entry| entry.source == ConfigSource::DynamicTopicConfig);
    let mut definition = Definition {
        configs: overrides.filter_map(|entry| Some((entry.name, entry.value?))).collect(),
        ..Definition::default()
    };

    let name: Arc<str> = topic.name.into();
    for partition in &topic.partitions {
        let replicas = match moving.get(&TopicPartition::new(name.clone(), partition.partition)) {
            Some(reassignment) => Placement::during(reassignment).target,
            None => partition.replicas.iter().map(|node| node.id).collect(),
        };
        definition.replicas.push(replicas);
    }

    if definition.replicas.iter().any(Vec::is_empty) {
        definition.partitions = i32::try_from(definition.replicas.len()).ok();
        definition.replicas.clear();
    }
    definition
}

impl Change for NewTopic {
    /// Whether the topic exists.
    type Present = bool;
    type Done = CreatedTopic;

    async fn read(admin: &Admin, changes: &[Self]) -> Each<bool> {
        let names: Vec<String> = changes.iter().map(|topic| topic.name.clone()).collect();
        describe(admin, &names)
            .await
            .into_iter()
            .map(|topic| Ok(topic?.is_some()))
            .collect()
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<CreatedTopic> {
        create(admin, changes, false).await
    }

    async fn dry_run(admin: &Admin, changes: &[Self], _: &[Result<bool, ApiError>]) -> Each<CreatedTopic> {
        create(admin, changes, true).await
    }

    /// "Already exists" counts as a success if the topic is as requested, as after a retry whose first attempt worked.
    async fn made_already(&self, admin: &Admin, error: &ApiError) -> Option<CreatedTopic> {
        if error.code != ErrorCode::TOPIC_ALREADY_EXISTS || is_being_deleted(error) {
            return None;
        }

        // Another client may have created the topic with settings that this request leaves to the defaults.
        let requested = with_default_counts(admin, self).await;
        let is_as_requested = || async {
            match definitions(admin, std::slice::from_ref(&self.name)).await.pop() {
                Some(Ok(Some(found))) => found.differences(&requested).is_empty() && !found.has_more_configs(self),
                _ => false,
            }
        };

        shows_soon(admin, is_as_requested).await.then(CreatedTopic::default)
    }

    fn created_topic(&self, done: &CreatedTopic) -> Option<(&str, Uuid)> {
        Some((&self.name, done.topic_id?))
    }

    fn edits(&self, exists: Option<&bool>) -> Vec<Edit> {
        let definition = Definition {
            partitions: self.partitions,
            replication_factor: self.replication_factor,
            replicas: self.assignments.values().cloned().collect(),
            configs: self.configs.iter().cloned().collect(),
        };
        let topic = self.name.clone();
        let before = exists.map(|exists| State::there_if(*exists));
        vec![Edit::new(Resource::Topic { topic }, before, definition.state())]
    }
}

impl AddPartitions {
    fn total_count(&self) -> usize {
        usize::try_from(self.partitions.total_count).unwrap_or(0)
    }

    async fn create_partitions(admin: &Admin, changes: &[Self], validate_only: bool) -> Each<()> {
        let mut done = Vec::new();
        for request in split_into_requests(changes, Self::total_count) {
            let increases: Vec<_> = request
                .iter()
                .map(|change| (change.topic.clone(), change.partitions.clone()))
                .collect();
            done.extend(results(admin.create_partitions(&increases, validate_only).await));
        }
        done
    }
}

impl Change for AddPartitions {
    /// The number of partitions.
    type Present = usize;
    type Done = ();

    async fn read(admin: &Admin, changes: &[Self]) -> Each<usize> {
        let names: Vec<String> = changes.iter().map(|change| change.topic.clone()).collect();
        let described = results(admin.describe_topics(&names, false).await).into_iter();
        described.map(|topic| Ok(topic?.partitions.len())).collect()
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        Self::create_partitions(admin, changes, false).await
    }

    async fn dry_run(admin: &Admin, changes: &[Self], _: &[Result<usize, ApiError>]) -> Each<()> {
        Self::create_partitions(admin, changes, true).await
    }

    /// The broker also responds with `INVALID_PARTITIONS` if the topic already has the requested number of partitions.
    async fn made_already(&self, admin: &Admin, error: &ApiError) -> Option<()> {
        if error.code != ErrorCode::INVALID_PARTITIONS {
            return None;
        }

        let has_requested_count = || async {
            let count = Self::read(admin, std::slice::from_ref(self)).await.pop();
            matches!(count, Some(Ok(count)) if i32::try_from(count) == Ok(self.partitions.total_count))
        };
        shows_soon(admin, has_requested_count).await.then_some(())
    }

    fn edits(&self, present: Option<&usize>) -> Vec<Edit> {
        let topic = self.topic.clone();
        let before = present.map(|count| State::Is((*count).into()));
        let after = State::Is(self.partitions.total_count.into());
        vec![Edit::new(Resource::Partitions { topic }, before, after)]
    }
}

impl Change for DeleteTopic {
    /// `None` if the topic does not exist.
    type Present = Option<Definition>;
    type Done = ();

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Self::Present> {
        let names: Vec<String> = changes.iter().map(|change| change.0.clone()).collect();
        definitions(admin, &names).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        let mut done = Vec::new();
        for request in split_into_requests(changes, |_| 1) {
            let names: Vec<String> = request.iter().map(|change| change.0.clone()).collect();
            done.extend(results(admin.delete_topics(&names).await));
        }
        done
    }

    /// Kafka cannot validate a deletion, so the result is predicted from whether the topic exists.
    async fn dry_run(admin: &Admin, changes: &[Self], present: &[Result<Self::Present, ApiError>]) -> Each<()> {
        let outcomes = present.iter().map(|topic| match topic {
            Ok(None) => Err(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.into()),
            Ok(Some(_)) => Ok(()),
            // A cluster that does not describe configs still deletes topics.
            Err(e) if e.is_not_offered() => Ok(()),
            Err(e) => Err(e.clone()),
        });
        let mut outcomes: Each<()> = outcomes.collect();

        // A deletion does not need the DescribeConfigs permission, so only a topic that is hidden entirely counts.
        let is_forbidden = |index: &usize| outcomes[*index].as_ref().is_err_and(ApiError::is_authorization);
        let forbidden: Vec<_> = (0..outcomes.len()).filter(is_forbidden).collect();
        if !forbidden.is_empty() {
            let names: Vec<_> = forbidden.iter().map(|index| changes[*index].0.clone()).collect();
            let described = admin.describe_topics(&names, false).await;

            for (index, (_, topic)) in forbidden.into_iter().zip(described) {
                outcomes[index] = topic.map(drop);
            }
        }
        outcomes
    }

    async fn made_already(&self, _: &Admin, error: &ApiError) -> Option<()> {
        (error.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION).then_some(())
    }

    fn edits(&self, present: Option<&Self::Present>) -> Vec<Edit> {
        let topic = || self.0.clone();
        let before = present.map(|topic| topic.as_ref().map_or(State::Absent, Definition::state));
        let records = Resource::Records {
            topic: topic(),
            partition: None,
        };
        let had_records = present.map(|topic| State::there_if(topic.is_some()));
        vec![
            Edit::new(Resource::Topic { topic: topic() }, before, State::Absent),
            Edit::new(records, had_records, State::Absent),
        ]
    }
}
