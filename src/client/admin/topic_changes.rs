//! Creates and deletes topics, and adds partitions (KIP-4, KIP-195, KIP-599).

use std::collections::{BTreeMap, BTreeSet};

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use kt_formats::boxed;
use kt_formats::wire::api::ApiKey;
use kt_formats::wire::messages::create_partitions_request::{CreatePartitionsAssignment, CreatePartitionsTopic};
use kt_formats::wire::messages::create_partitions_response::CreatePartitionsTopicResult;
use kt_formats::wire::messages::create_topics_request::{
    CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig,
};
use kt_formats::wire::messages::create_topics_response::CreatableTopicResult;
use kt_formats::wire::messages::delete_topics_request::DeleteTopicState;
use kt_formats::wire::messages::delete_topics_response::DeletableTopicResult;
use kt_formats::wire::messages::{
    CreatePartitionsRequest, CreatePartitionsResponse, CreateTopicsRequest, CreateTopicsResponse, DeleteTopicsRequest,
    DeleteTopicsResponse,
};
use uuid::Uuid;

use super::topics::empty_name_error;
use super::versions::OrTooOld;
use super::*;

/// Kafka: `NewTopic`.
#[derive(Clone, Debug, Default)]
pub struct NewTopic {
    pub name: String,
    /// `None` uses the broker's `num.partitions`.
    pub partitions: Option<i32>,
    /// `None` uses the broker's `default.replication.factor`.
    pub replication_factor: Option<i16>,
    /// Replicas by partition. If not empty, the two fields above are ignored.
    pub assignments: BTreeMap<i32, Vec<i32>>,
    pub configs: Vec<(String, String)>,
}

impl NewTopic {
    /// Whether the broker has to choose the number of partitions or of replicas (KIP-464).
    fn uses_defaults(&self) -> bool {
        let (partitions, factor) = (self.partitions.unwrap_or(-1), self.replication_factor.unwrap_or(-1));
        self.assignments.is_empty() && (partitions == -1 || factor == -1)
    }
}

/// A topic that was created. Fields are `None` from brokers before 2.4, and without authorization to describe the
/// topic's configuration.
#[derive(Clone, Debug, Default)]
pub struct CreatedTopic {
    pub topic_id: Option<Uuid>,
    pub partitions: Option<i32>,
    pub replication_factor: Option<i16>,
}

/// Kafka: `NewPartitions`.
#[derive(Clone, Debug, Default)]
pub struct NewPartitions {
    /// The new total number of partitions.
    pub total_count: i32,
    /// Replicas of each new partition; `None` lets the controller choose.
    pub assignments: Option<Vec<Vec<i32>>>,
}

impl NewPartitions {
    /// What can be checked without the controller, in its words.
    fn check(&self, topic: &TopicDescription) -> Result<(), ApiError> {
        let (has, wanted) = (
            i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX),
            self.total_count,
        );
        let text = match wanted.cmp(&has) {
            std::cmp::Ordering::Greater => return Ok(()),
            std::cmp::Ordering::Equal => format!("Topic already has {has} partition(s)."),
            std::cmp::Ordering::Less => {
                format!("Topic currently has {has} partitions, which is higher than the requested {wanted}.")
            }
        };
        Err(ApiError::with_text(ErrorCode::INVALID_PARTITIONS, text))
    }
}

/// The result of one request: an outcome per topic, and the throttle time in milliseconds.
type Changed<V> = Result<(Items<String, V>, i32), ApiError>;

impl Admin {
    /// Kafka: `createTopics`. Throttled topics are retried until the deadline, as in Kafka.
    #[boxed]
    pub async fn create_topics(&self, topics: &[NewTopic], validate_only: bool) -> Items<String, CreatedTopic> {
        let names: Vec<String> = topics.iter().map(|t| t.name.clone()).collect();
        let created = |t: &CreatableTopicResult| CreatedTopic {
            topic_id: Some(t.topic_id).filter(|id| !id.is_nil()),
            partitions: Some(t.num_partitions).filter(|&n| n >= 0),
            replication_factor: Some(t.replication_factor).filter(|&n| n >= 0),
        };
        let ask = |spec: CallSpec, pending: Vec<String>| {
            async move {
                let pending: BTreeSet<String> = pending.into_iter().collect();
                let make = |_| {
                    let pending = topics.iter().filter(|t| pending.contains(&t.name));
                    CreateTopicsRequest::default()
                        .with_topics(pending.map(creatable).collect())
                        .with_timeout_ms(self.timeout_ms())
                        .with_validate_only(validate_only)
                };
                let judge = |r: &CreateTopicsResponse| judge_codes(r.topics.iter().map(|t| t.error_code));
                let incomplete = topics.iter().filter(|t| pending.contains(&t.name) && t.uses_defaults());
                let incomplete: Vec<&str> = incomplete.map(|t| t.name.as_str()).collect();
                let refusal = |_| {
                    format!(
                        "Creating topics with default partitions/replication factor are only supported in \
                         CreateTopicRequest version 4+. The following topics need values for partitions and replicas: [{}]",
                        incomplete.join(", ")
                    )
                };
                let spec = spec.since(4, !incomplete.is_empty());
                let answer = self.validating_if(validate_only).router.call(spec, make, judge).await;
                let field = |_| (format!("default partitions/replication for topics [{}]", incomplete.join(",")), 4);
                let answer = answer.or_too_old(refusal).or_lacking(field)?;
                let outcome = |t: &CreatableTopicResult| {
                    let result = ApiError::check(t.error_code, t.error_message.as_deref()).map(|()| created(t));
                    (t.name.to_string(), result)
                };
                Ok((answer.topics.iter().map(outcome).collect(), answer.throttle_time_ms))
            }
            .boxed()
        };
        self.change("createTopics", &names, ask).await
    }

    /// Kafka: `deleteTopics`, by name.
    #[boxed]
    pub async fn delete_topics(&self, names: &[String]) -> Items<String, ()> {
        let ask = |spec: CallSpec, pending: Vec<String>| {
            async move {
                let make = |version: i16| {
                    let request = DeleteTopicsRequest::default().with_timeout_ms(self.timeout_ms());
                    if version >= 6 {
                        let state = |n: &String| DeleteTopicState::default().with_name(Some(topic_name(n)));
                        request.with_topics(pending.iter().map(state).collect())
                    } else {
                        request.with_topic_names(pending.iter().map(|n| topic_name(n)).collect())
                    }
                };
                let judge = |r: &DeleteTopicsResponse| judge_codes(r.responses.iter().map(|t| t.error_code));
                let answer = self.router.call(spec, make, judge).await?;
                let outcome = |r: &DeletableTopicResult| {
                    let name = r.name.as_ref().map(|n| n.to_string()).unwrap_or_default();
                    (name, ApiError::check(r.error_code, r.error_message.as_deref()))
                };
                Ok((answer.responses.iter().map(outcome).collect(), answer.throttle_time_ms))
            }
            .boxed()
        };
        self.change("deleteTopics", names, ask).await
    }

    /// Kafka: `createPartitions`.
    #[boxed]
    pub async fn create_partitions(
        &self,
        topics: &[(String, NewPartitions)],
        validate_only: bool,
    ) -> Items<String, ()> {
        let names: Vec<String> = topics.iter().map(|(name, _)| name.clone()).collect();
        if validate_only && !self.validates_partitions().await {
            let described = self.describe_topics(&names, false).await.into_iter().zip(topics);
            let checked = described.map(|((name, now), (_, new))| (name, now.and_then(|now| new.check(&now))));
            return checked.collect();
        }
        let ask = |spec: CallSpec, pending: Vec<String>| {
            async move {
                let pending: BTreeSet<String> = pending.into_iter().collect();
                let make = |_| {
                    let pending = topics.iter().filter(|(name, _)| pending.contains(name));
                    CreatePartitionsRequest::default()
                        .with_topics(pending.map(partitions_to_create).collect())
                        .with_timeout_ms(self.timeout_ms())
                        .with_validate_only(validate_only)
                };
                let judge = |r: &CreatePartitionsResponse| judge_codes(r.results.iter().map(|t| t.error_code));
                let answer = self.validating_if(validate_only).router.call(spec, make, judge).await?;
                let outcome = |r: &CreatePartitionsTopicResult| {
                    (
                        r.name.to_string(),
                        ApiError::check(r.error_code, r.error_message.as_deref()),
                    )
                };
                Ok((answer.results.iter().map(outcome).collect(), answer.throttle_time_ms))
            }
            .boxed()
        };
        self.change("createPartitions", &names, ask).await
    }

    /// Whether the cluster is known to be of Kafka 3.3 or later. Before 3.2.1, KRaft ignores `validate_only` in
    /// CreatePartitions, and adds the partitions (KAFKA-13861).
    async fn validates_partitions(&self) -> bool {
        const DESCRIBE_LOG_DIRS_OF_3_3: i16 = 4;
        let Ok(conn) = self.any_connection().await else {
            return false;
        };
        let versions = conn.versions().get(&(ApiKey::DescribeLogDirs as i16));
        versions.is_some_and(|versions| versions.max >= DESCRIBE_LOG_DIRS_OF_3_3)
    }

    /// The names of the configs that topics can have here, if the cluster tells. `name` is that of a topic which the user
    /// may create. Nothing is created.
    #[doc(hidden)]
    #[boxed]
    pub async fn topic_config_names(&self, name: &str) -> Option<BTreeSet<String>> {
        let topic = NewTopic {
            name: name.to_owned(),
            ..NewTopic::default()
        };
        let make = |_| {
            CreateTopicsRequest::default()
                .with_topics(vec![creatable(&topic)])
                .with_timeout_ms(self.timeout_ms())
                .with_validate_only(true)
        };
        let judge = |r: &CreateTopicsResponse| judge_codes(r.topics.iter().map(|t| t.error_code));
        let (admin, spec) = (self.validating_if(true), self.spec("createTopics", Target::Controller));
        let answer = admin.router.call(spec, make, judge).await.ok()?;
        let configs = answer.topics.into_iter().flat_map(|topic| topic.configs).flatten();
        let names = BTreeSet::from_iter(configs.map(|config| config.name.to_string()));
        (!names.is_empty()).then_some(names)
    }

    /// Sends a request to the controller. Retries throttled topics after the throttle time, until the deadline.
    async fn change<'a, V: Send>(
        &self,
        name: &'static str,
        names: &[String],
        ask: impl Fn(CallSpec, Vec<String>) -> BoxFuture<'a, Changed<V>> + Send + Sync,
    ) -> Items<String, V> {
        let spec = self.spec(name, Target::Controller);
        let mut done: Items<String, V> = Items::new();
        let mut pending: Vec<String> = names.iter().filter(|n| !n.is_empty()).cloned().collect();
        while !pending.is_empty() {
            let (answers, throttle_ms) = match ask(spec, pending.clone()).await {
                Ok(answered) => answered,
                Err(e) => {
                    done.extend(pending.into_iter().map(|n| (n, Err(e.clone()))));
                    break;
                }
            };
            let retry_at = Instant::now() + Duration::from_millis(u64::try_from(throttle_ms).unwrap_or(0).max(1));
            let mut answers = Answers::new(answers);
            let mut throttled = Vec::new();
            for topic in pending {
                match answers.take(&topic) {
                    (_, Err(e)) if e.code == ErrorCode::THROTTLING_QUOTA_EXCEEDED && retry_at < spec.deadline => {
                        throttled.push(topic);
                    }
                    answered => done.push(answered),
                }
            }
            pending = throttled;
            if !pending.is_empty() {
                tokio::time::sleep_until(retry_at).await;
            }
        }
        let mut done = Answers::new(done);
        let outcome = |n: &String| match empty_name_error(n) {
            Some(e) => (n.clone(), Err(e)),
            None => done.take(n),
        };
        names.iter().map(outcome).collect()
    }
}

fn creatable(topic: &NewTopic) -> CreatableTopic {
    let assigned = !topic.assignments.is_empty();
    let assignment = |(partition, replicas): (&i32, &Vec<i32>)| {
        CreatableReplicaAssignment::default()
            .with_partition_index(*partition)
            .with_broker_ids(broker_ids(replicas))
    };
    let config = |(name, value): &(String, String)| {
        CreatableTopicConfig::default()
            .with_name(text(name))
            .with_value(Some(text(value)))
    };
    CreatableTopic::default()
        .with_name(topic_name(&topic.name))
        .with_num_partitions(if assigned { -1 } else { topic.partitions.unwrap_or(-1) })
        .with_replication_factor(if assigned {
            -1
        } else {
            topic.replication_factor.unwrap_or(-1)
        })
        .with_assignments(topic.assignments.iter().map(assignment).collect())
        .with_configs(topic.configs.iter().map(config).collect())
}

fn partitions_to_create((name, new): &(String, NewPartitions)) -> CreatePartitionsTopic {
    let replicas = |ids: &Vec<i32>| CreatePartitionsAssignment::default().with_broker_ids(broker_ids(ids));
    CreatePartitionsTopic::default()
        .with_name(topic_name(name))
        .with_count(new.total_count)
        .with_assignments(new.assignments.as_ref().map(|all| all.iter().map(replicas).collect()))
}
