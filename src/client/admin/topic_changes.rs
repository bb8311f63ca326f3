//! Creates and deletes topics, and adds partitions (KIP-4, KIP-195, KIP-599).
//!
//! All three requests go to the controller, which may reject some of the topics because of its mutation quota. So each
//! public method passes a `send_` method to `send_with_throttle_retries`, which sends those topics again later.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use kt_formats::boxed;
use kt_formats::wire::api::ApiKey;
use kt_formats::wire::messages::create_partitions_request::{CreatePartitionsAssignment, CreatePartitionsTopic};
use kt_formats::wire::messages::create_topics_request::{
    CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig,
};
use kt_formats::wire::messages::create_topics_response::CreatableTopicResult;
use kt_formats::wire::messages::delete_topics_request::DeleteTopicState;
use kt_formats::wire::messages::{
    CreatePartitionsRequest, CreatePartitionsResponse, CreateTopicsRequest, CreateTopicsResponse, DeleteTopicsRequest,
    DeleteTopicsResponse,
};
use uuid::Uuid;

use super::topics::in_request_order;
use super::versions::RewordTooOld;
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
        let partitions = self.partitions.unwrap_or(-1);
        let factor = self.replication_factor.unwrap_or(-1);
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
    /// Checks that the partition count increases, with the controller's error messages.
    fn check(&self, topic: &TopicDescription) -> Result<(), ApiError> {
        let current = i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX);
        let requested = self.total_count;

        let text = match requested.cmp(&current) {
            std::cmp::Ordering::Greater => return Ok(()),
            std::cmp::Ordering::Equal => format!("Topic already has {current} partition(s)."),
            std::cmp::Ordering::Less => {
                format!("Topic currently has {current} partitions, which is higher than the requested {requested}.")
            }
        };
        Err(ApiError::with_text(ErrorCode::INVALID_PARTITIONS, text))
    }
}

/// The controller's response to one request.
struct ControllerResponse<V> {
    results: Items<String, V>,
    throttle_time_ms: i32,
}

impl Admin {
    /// Kafka: `createTopics`. Throttled topics are retried until the deadline, as in Kafka.
    #[boxed]
    pub async fn create_topics(&self, topics: &[NewTopic], validate_only: bool) -> Items<String, CreatedTopic> {
        let names: Vec<String> = topics.iter().map(|topic| topic.name.clone()).collect();
        let send = |spec, pending| self.send_create_topics(spec, topics, pending, validate_only).boxed();

        self.send_with_throttle_retries("createTopics", &names, send).await
    }

    /// Sends one CreateTopics request for the `topics` that `pending` names.
    async fn send_create_topics(
        &self,
        spec: CallSpec,
        topics: &[NewTopic],
        pending: Vec<String>,
        validate_only: bool,
    ) -> Result<ControllerResponse<CreatedTopic>, ApiError> {
        let pending: BTreeSet<String> = pending.into_iter().collect();
        let topics: Vec<&NewTopic> = topics.iter().filter(|topic| pending.contains(&topic.name)).collect();

        // Only version 4 and later can leave the partition count or the replication factor to the broker.
        let using_defaults = topics.iter().filter(|topic| topic.uses_defaults());
        let using_defaults: Vec<&str> = using_defaults.map(|topic| topic.name.as_str()).collect();
        let spec = spec.require_version_if(4, !using_defaults.is_empty());

        let make = |_| {
            CreateTopicsRequest::default()
                .with_topics(topics.iter().copied().map(creatable).collect())
                .with_timeout_ms(self.timeout_ms())
                .with_validate_only(validate_only)
        };
        let judge = |response: &CreateTopicsResponse| {
            retry_if_not_controller(response.topics.iter().map(|topic| topic.error_code))
        };
        let response = self.validating_if(validate_only).router.call(spec, make, judge).await;

        // Both closures word the error of an older broker. Kafka's client has one text before 4.4 (`too_old_message`),
        // and another since then (`missing_field`).
        let too_old_message = |_| {
            format!(
                "Creating topics with default partitions/replication factor are only supported in \
                 CreateTopicRequest version 4+. The following topics need values for partitions and replicas: [{}]",
                using_defaults.join(", ")
            )
        };
        let missing_field = |_| {
            let names = using_defaults.join(",");
            (format!("default partitions/replication for topics [{names}]"), 4)
        };
        let response = response
            .reword_if_too_old(too_old_message)
            .reword_for_kafka_4_4(missing_field)?;

        let results = response
            .topics
            .iter()
            .map(|topic| (topic.name.to_string(), created_topic(topic)));
        Ok(ControllerResponse {
            results: results.collect(),
            throttle_time_ms: response.throttle_time_ms,
        })
    }

    /// Kafka: `deleteTopics`, by name.
    #[boxed]
    pub async fn delete_topics(&self, names: &[String]) -> Items<String, ()> {
        let send = |spec, pending| self.send_delete_topics(spec, pending).boxed();

        self.send_with_throttle_retries("deleteTopics", names, send).await
    }

    /// Sends one DeleteTopics request.
    async fn send_delete_topics(&self, spec: CallSpec, names: Vec<String>) -> Result<ControllerResponse<()>, ApiError> {
        let make = |version: i16| {
            let request = DeleteTopicsRequest::default().with_timeout_ms(self.timeout_ms());
            if version >= 6 {
                let state = |name: &String| DeleteTopicState::default().with_name(Some(topic_name(name)));
                request.with_topics(names.iter().map(state).collect())
            } else {
                request.with_topic_names(names.iter().map(|name| topic_name(name)).collect())
            }
        };
        let judge = |response: &DeleteTopicsResponse| {
            retry_if_not_controller(response.responses.iter().map(|topic| topic.error_code))
        };
        let response = self.router.call(spec, make, judge).await?;

        let mut results = Items::new();
        for topic in &response.responses {
            let name = topic.name.as_ref().map(|name| name.to_string()).unwrap_or_default();
            results.push((name, ApiError::check(topic.error_code, topic.error_message.as_deref())));
        }
        Ok(ControllerResponse {
            results,
            throttle_time_ms: response.throttle_time_ms,
        })
    }

    /// Kafka: `createPartitions`.
    #[boxed]
    pub async fn create_partitions(
        &self,
        topics: &[(String, NewPartitions)],
        validate_only: bool,
    ) -> Items<String, ()> {
        let names: Vec<String> = topics.iter().map(|(name, _)| name.clone()).collect();

        // An older cluster might really add the partitions, so the client validates the request itself.
        if validate_only && !self.honors_validate_only().await {
            let authorized_operations = false;
            let described = self.describe_topics(&names, authorized_operations).await;

            let mut results = Items::new();
            for ((name, description), (_, new_partitions)) in described.into_iter().zip(topics) {
                results.push((name, description.and_then(|topic| new_partitions.check(&topic))));
            }
            return results;
        }

        let send = |spec, pending| {
            self.send_create_partitions(spec, topics, pending, validate_only)
                .boxed()
        };
        self.send_with_throttle_retries("createPartitions", &names, send).await
    }

    /// Sends one CreatePartitions request for the `topics` that `pending` names.
    async fn send_create_partitions(
        &self,
        spec: CallSpec,
        topics: &[(String, NewPartitions)],
        pending: Vec<String>,
        validate_only: bool,
    ) -> Result<ControllerResponse<()>, ApiError> {
        let pending: BTreeSet<String> = pending.into_iter().collect();
        let make = |_| {
            let pending = topics.iter().filter(|(name, _)| pending.contains(name));
            CreatePartitionsRequest::default()
                .with_topics(pending.map(partitions_to_create).collect())
                .with_timeout_ms(self.timeout_ms())
                .with_validate_only(validate_only)
        };
        let judge = |response: &CreatePartitionsResponse| {
            retry_if_not_controller(response.results.iter().map(|topic| topic.error_code))
        };
        let response = self.validating_if(validate_only).router.call(spec, make, judge).await?;

        let mut results = Items::new();
        for topic in &response.results {
            let result = ApiError::check(topic.error_code, topic.error_message.as_deref());
            results.push((topic.name.to_string(), result));
        }
        Ok(ControllerResponse {
            results,
            throttle_time_ms: response.throttle_time_ms,
        })
    }

    /// Whether the cluster is known to honor `validate_only` in CreatePartitions. Before 3.2.1, KRaft ignores the flag
    /// and adds the partitions (KAFKA-13861). The version of DescribeLogDirs shows whether a broker has at least Kafka
    /// 3.3.
    async fn honors_validate_only(&self) -> bool {
        const DESCRIBE_LOG_DIRS_OF_3_3: i16 = 4;
        let Ok(conn) = self.any_connection().await else {
            return false;
        };
        let versions = conn.versions().get(&(ApiKey::DescribeLogDirs as i16));
        versions.is_some_and(|versions| versions.max >= DESCRIBE_LOG_DIRS_OF_3_3)
    }

    /// Returns the names of all topic configs that this cluster knows, or `None` if it does not report them.
    ///
    /// The names come from a CreateTopics request that only validates, so nothing is created. `name` must be a topic
    /// that the user has the permission to create.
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
        let judge = |response: &CreateTopicsResponse| {
            retry_if_not_controller(response.topics.iter().map(|topic| topic.error_code))
        };
        let admin = self.validating_if(true);
        let spec = self.spec("createTopics", Target::Controller);
        let response = admin.router.call(spec, make, judge).await.ok()?;
        let configs = response.topics.into_iter().flat_map(|topic| topic.configs).flatten();
        let names: BTreeSet<String> = configs.map(|config| config.name.to_string()).collect();
        (!names.is_empty()).then_some(names)
    }

    /// Calls `send` to send a request for the topics `names` to the controller. Topics that exceed the mutation quota
    /// are sent again after the throttle time, until the deadline.
    async fn send_with_throttle_retries<'a, V: Send>(
        &self,
        call_name: &'static str,
        names: &[String],
        send: impl Fn(CallSpec, Vec<String>) -> BoxFuture<'a, Result<ControllerResponse<V>, ApiError>> + Send + Sync,
    ) -> Items<String, V> {
        let spec = self.spec(call_name, Target::Controller);
        let mut done: Items<String, V> = Items::new();
        // An empty name cannot be sent. `in_request_order` adds its error at the end.
        let mut pending: Vec<String> = names.iter().filter(|name| !name.is_empty()).cloned().collect();

        while !pending.is_empty() {
            let response = match send(spec, pending.clone()).await {
                Ok(response) => response,
                Err(e) => {
                    done.extend(pending.into_iter().map(|name| (name, Err(e.clone()))));
                    break;
                }
            };

            let throttle_ms = u64::try_from(response.throttle_time_ms).unwrap_or(0).max(1);
            let retry_at = Instant::now() + Duration::from_millis(throttle_ms);

            let mut results = ResultsByKey::new(response.results);
            let mut throttled = Vec::new();
            for topic in pending {
                match results.take(&topic) {
                    (_, Err(e)) if e.code == ErrorCode::THROTTLING_QUOTA_EXCEEDED && retry_at < spec.deadline => {
                        throttled.push(topic);
                    }
                    item => done.push(item),
                }
            }

            pending = throttled;
            if !pending.is_empty() {
                tokio::time::sleep_until(retry_at).await;
            }
        }

        in_request_order(names, Ok(done))
    }
}

fn created_topic(result: &CreatableTopicResult) -> Result<CreatedTopic, ApiError> {
    ApiError::check(result.error_code, result.error_message.as_deref())?;

    Ok(CreatedTopic {
        topic_id: Some(result.topic_id).filter(|id| !id.is_nil()),
        partitions: Some(result.num_partitions).filter(|&count| count >= 0),
        replication_factor: Some(result.replication_factor).filter(|&factor| factor >= 0),
    })
}

fn creatable(topic: &NewTopic) -> CreatableTopic {
    // -1 leaves a count to the broker's default. With explicit assignments, both counts must be -1.
    let mut partitions = -1;
    let mut replication_factor = -1;
    if topic.assignments.is_empty() {
        partitions = topic.partitions.unwrap_or(-1);
        replication_factor = topic.replication_factor.unwrap_or(-1);
    }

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
        .with_num_partitions(partitions)
        .with_replication_factor(replication_factor)
        .with_assignments(topic.assignments.iter().map(assignment).collect())
        .with_configs(topic.configs.iter().map(config).collect())
}

fn partitions_to_create((name, new): &(String, NewPartitions)) -> CreatePartitionsTopic {
    let replicas = |ids: &Vec<i32>| CreatePartitionsAssignment::default().with_broker_ids(broker_ids(ids));
    CreatePartitionsTopic::default()
        .with_name(topic_name(name))
        .with_count(new.total_count)
        .with_assignments(
            new.assignments
                .as_ref()
                .map(|assignments| assignments.iter().map(replicas).collect()),
        )
}
