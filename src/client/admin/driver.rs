//! Drives requests whose keys belong to different nodes (Kafka: `AdminApiDriver`): looks up the node of each key, sends
//! every node one request for all its keys, in parallel, and retries the keys that are left.

use std::collections::HashMap;
use std::hash::Hash;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use indexmap::IndexMap;
use kt_formats::wire::messages::find_coordinator_response::Coordinator;
use kt_formats::wire::messages::{FindCoordinatorRequest, FindCoordinatorResponse};

use kt_formats::wire::protocol::VersionRange;

use super::coordinators::CoordinatorType;
use super::*;
use crate::diagnostics::pending_calls::Wait;
use crate::net::router::Attempts;
use crate::wording;
use kt_formats::TopicPartition;

/// The outcome for one key in one round.
#[derive(Debug)]
pub(super) enum Outcome<V> {
    Done(Result<V, ApiError>),
    /// Retry at the same node.
    Retry(ApiError),
    /// Wrong node: look the key up again.
    Unmap(ApiError),
}

impl<V> Outcome<V> {
    /// Interprets an error code of a group or transaction coordinator.
    pub(super) fn from_coordinator_code(code: i16, message: Option<&str>, value: impl FnOnce() -> V) -> Self {
        match ErrorCode::from(code) {
            ErrorCode::NONE => Outcome::Done(Ok(value())),
            code @ ErrorCode::COORDINATOR_LOAD_IN_PROGRESS => Outcome::Retry(code.into()),
            code @ (ErrorCode::COORDINATOR_NOT_AVAILABLE | ErrorCode::NOT_COORDINATOR) => Outcome::Unmap(code.into()),
            code => Outcome::Done(Err(ApiError::new(code, message.map(str::to_string)))),
        }
    }

    /// Replaces the text of a final error.
    pub(super) fn explain(self, why: impl FnOnce(ErrorCode) -> String) -> Self {
        match self {
            Outcome::Done(Err(e)) => Outcome::Done(Err(ApiError::with_text(e.code, why(e.code)))),
            other => other,
        }
    }

    /// Interprets an error code of a partition leader.
    pub(super) fn from_leader_code(code: i16, value: impl FnOnce() -> V) -> Self {
        match ErrorCode::from(code) {
            ErrorCode::NONE => Outcome::Done(Ok(value())),
            code @ (ErrorCode::NOT_LEADER_OR_FOLLOWER | ErrorCode::LEADER_NOT_AVAILABLE) => Outcome::Unmap(code.into()),
            code if code.is_retriable() => Outcome::Retry(code.into()),
            code => Outcome::Done(Err(code.into())),
        }
    }
}

/// The node of each key, after one lookup.
pub(super) struct Lookup<K> {
    nodes: Vec<(K, Outcome<i32>)>,
    is_cached: bool,
}

impl<K> FromIterator<(K, Outcome<i32>)> for Lookup<K> {
    fn from_iter<I: IntoIterator<Item = (K, Outcome<i32>)>>(nodes: I) -> Self {
        Self {
            nodes: nodes.into_iter().collect(),
            is_cached: false,
        }
    }
}

/// One node's results for the keys in its request.
pub(super) type Answers<K, V> = Result<Vec<(K, Outcome<V>)>, ApiError>;

/// Call names for timeout messages, such as `listOffsets(api=METADATA)` and `listOffsets(api=LIST_OFFSETS)`.
#[derive(Clone, Copy)]
pub(super) struct CallNames {
    pub lookup: &'static str,
    pub fulfil: &'static str,
}

impl CallNames {
    /// What a call waits for if these keys are left.
    fn awaited<K: std::fmt::Display>(self, keys: &[K]) -> String {
        match self.lookup.contains("FIND_COORDINATOR") {
            true if self.lookup.contains("Transaction") || self.lookup.contains("Producer") => {
                format!("the coordinator of {}", wording::list("transaction", keys))
            }
            true => format!("the coordinator of {}", wording::list("group", keys)),
            false => wording::list("partition", keys),
        }
    }
}

/// A key that has to be tried again.
struct Failed<K> {
    key: K,
    /// The node that was asked, unless the lookup failed.
    node: Option<i32>,
    error: ApiError,
}

impl<K> Failed<K> {
    fn why(&self) -> String {
        let why = wording::obstacle(&self.error);
        self.node
            .map_or_else(|| why.clone(), |id| format!("broker {id}: {why}"))
    }
}

impl Admin {
    /// Returns a result for each key. `lookup` maps keys to nodes, and `fulfil` sends a node the request for its keys.
    pub(super) async fn drive<'a, K, V>(
        &self,
        names: CallNames,
        keys: &[K],
        lookup: impl Fn(Admin, CallSpec, Vec<K>) -> BoxFuture<'a, Result<Lookup<K>, ApiError>> + Send + Sync,
        fulfil: impl Fn(Admin, CallSpec, Vec<K>) -> BoxFuture<'a, Answers<K, V>> + Send + Sync,
    ) -> Items<K, V>
    where
        K: Clone + Eq + Hash + std::fmt::Display + Send + Sync,
        V: Send,
    {
        let fulfil_spec = self.spec(names.fulfil, Target::Any);
        let lookup_spec = CallSpec {
            name: names.lookup,
            ..fulfil_spec
        };
        let mut done: HashMap<K, Result<V, ApiError>> = HashMap::new();
        let mut unmapped: Vec<K> = unique(keys);
        let mut mapped: IndexMap<i32, Vec<K>> = IndexMap::new();
        let mut attempts = Attempts::new(&self.router, fulfil_spec);
        let started = Instant::now();
        if let Err(e) = self.brokers_only() {
            return keys.iter().map(|k| (k.clone(), Err(e.clone()))).collect();
        }
        let wait = Wait::begin(self.observer());
        let mut leader_max_age = self.leader_max_age;
        loop {
            let mut failed: Vec<Failed<K>> = Vec::new();
            let mut is_cached = false;
            if !unmapped.is_empty() {
                let asked = std::mem::take(&mut unmapped);
                let admin = self.with_leader_max_age(std::mem::take(&mut leader_max_age));
                match lookup(admin, lookup_spec, asked.clone()).await {
                    Err(e) => done.extend(asked.into_iter().map(|k| (k, Err(e.clone())))),
                    Ok(found) => {
                        is_cached = found.is_cached;
                        for (key, outcome) in found.nodes {
                            match outcome {
                                Outcome::Done(Ok(node)) => mapped.entry(node).or_default().push(key),
                                Outcome::Done(Err(e)) => drop(done.insert(key, Err(e))),
                                Outcome::Retry(error) | Outcome::Unmap(error) => {
                                    unmapped.push(key.clone());
                                    failed.push(Failed { key, node: None, error });
                                }
                            }
                        }
                    }
                }
            }
            let asks = mapped.drain(..).map(|(node, keys)| {
                let spec = CallSpec {
                    target: Target::Node(node),
                    ..fulfil_spec
                };
                let fulfil = &fulfil;
                async move { (node, fulfil(self.once(), spec, keys.clone()).await, keys) }
            });
            for (node, answer, asked) in join_all(asks).await {
                let mut answers: HashMap<K, Outcome<V>> = match answer {
                    Ok(answers) => answers.into_iter().collect(),
                    // Another node may have taken over (Kafka: `AdminApiDriver.onFailure`).
                    Err(e) if matches!(e.code, ErrorCode::NETWORK_EXCEPTION | ErrorCode::REQUEST_TIMED_OUT) => {
                        asked.iter().map(|k| (k.clone(), Outcome::Unmap(e.clone()))).collect()
                    }
                    Err(e) => asked
                        .iter()
                        .map(|k| (k.clone(), Outcome::Done(Err(e.clone()))))
                        .collect(),
                };
                for key in asked {
                    match answers.remove(&key) {
                        Some(Outcome::Done(result)) => drop(done.insert(key, result)),
                        Some(Outcome::Retry(error)) => {
                            mapped.entry(node).or_default().push(key.clone());
                            failed.push(Failed {
                                key,
                                node: Some(node),
                                error,
                            });
                        }
                        Some(Outcome::Unmap(error)) => {
                            unmapped.push(key.clone());
                            failed.push(Failed {
                                key,
                                node: Some(node),
                                error,
                            });
                        }
                        None => drop(done.insert(key.clone(), Err(missing_result(node, &key)))),
                    }
                }
            }

            // Cached nodes may be out of date, so their errors do not count as an attempt.
            let has_timed_out = started.elapsed() >= self.request_timeout() || Instant::now() >= fulfil_spec.deadline;
            if is_cached && !failed.is_empty() && !has_timed_out {
                unmapped.extend(mapped.drain(..).flat_map(|(_, keys)| keys));
                continue;
            }

            if self.unknown_topic_limit.is_some_and(|limit| started.elapsed() >= limit) {
                for unknown in failed.extract_if(.., |f| f.error.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) {
                    let error = ApiError::with_text(unknown.error.code, format!("{} does not exist", unknown.key));
                    done.insert(unknown.key, Err(error));
                }
                unmapped.retain(|key| !done.contains_key(key));
                mapped.retain(|_, keys| {
                    keys.retain(|key| !done.contains_key(key));
                    !keys.is_empty()
                });
            }
            let Some(last) = failed.last() else { break };
            let alike = failed
                .iter()
                .filter(|f| (f.node, f.error.code) == (last.node, last.error.code));
            wait.set(
                || names.awaited(&alike.map(|f| &f.key).collect::<Vec<_>>()),
                || last.why(),
            );
            attempts.rename(if last.node.is_some() {
                names.fulfil
            } else {
                names.lookup
            });
            if let Err(e) = attempts.wait_to_retry(last.error.clone()).await {
                // With a single attempt, the caller gets each key's own error.
                let is_own = self.router.tries_once();
                done.extend(
                    failed
                        .into_iter()
                        .map(|f| (f.key, Err(if is_own { f.error } else { e.clone() }))),
                );
                break;
            }
        }
        let missing = |k: &K| Err(ApiError::kafka(format!("No result for {k}")));
        keys.iter()
            .map(|k| (k.clone(), done.remove(k).unwrap_or_else(|| missing(k))))
            .collect()
    }

    /// Returns `None` unless the cache has a leader for each partition.
    fn cached_leaders(&self, partitions: &[TopicPartition]) -> Option<Lookup<TopicPartition>> {
        let leader = |partition: &TopicPartition| {
            let leader = self.cached_topic(&partition.topic)?.leader(partition.partition)?;
            Some((partition.clone(), Outcome::Done(Ok(leader.broker))))
        };

        Some(Lookup {
            nodes: partitions.iter().map(leader).collect::<Option<_>>()?,
            is_cached: true,
        })
    }

    /// Kafka: `PartitionLeaderStrategy`.
    pub(super) async fn find_leaders(
        &self,
        spec: CallSpec,
        keys: &[TopicPartition],
        unknown_topics: UnknownTopics,
    ) -> Result<Lookup<TopicPartition>, ApiError> {
        if let Some(cached) = self.cached_leaders(keys) {
            return Ok(cached);
        }

        let topics = unique(&keys.iter().map(|tp| tp.topic.clone()).collect::<Vec<_>>());
        let make = |version| metadata::TopicScope::Named(&topics).request(version);
        let answer = self.router.call(spec, make, |_| Verdict::Done).await?;
        self.update_cache(&answer);

        let mut found: HashMap<TopicPartition, Outcome<i32>> = HashMap::new();
        let mut topic_errors: HashMap<String, ErrorCode> = HashMap::new();
        for topic in &answer.topics {
            let name = topic.name.as_ref().map(|n| n.to_string()).unwrap_or_default();
            if topic.error_code != 0 {
                topic_errors.insert(name, topic.error_code.into());
                continue;
            }
            for p in &topic.partitions {
                let tp = TopicPartition::new(name.as_str(), p.partition_index);
                let outcome = leader_outcome(&tp, p.error_code.into(), p.leader_id.0);
                found.insert(tp, outcome);
            }
        }
        let outcome = |tp: &TopicPartition| match topic_errors.get(&*tp.topic) {
            Some(code) => topic_outcome(tp, *code, unknown_topics),
            None => found
                .remove(tp)
                .unwrap_or(Outcome::Retry(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.into())),
        };
        Ok(keys.iter().cloned().zip(keys.iter().map(outcome)).collect())
    }

    /// Kafka: `CoordinatorStrategy`. Sends one request for all keys, or one per key to brokers before 3.0.
    pub(super) async fn find_coordinators(
        &self,
        spec: CallSpec,
        kind: CoordinatorType,
        keys: &[String],
    ) -> Result<Lookup<String>, ApiError> {
        if let Some(brokers) = self.coordinators_as_listed(kind, keys) {
            let outcomes = brokers.into_iter().map(|broker| Outcome::Done(Ok(broker)));

            return Ok(Lookup {
                nodes: keys.iter().cloned().zip(outcomes).collect(),
                is_cached: true,
            });
        }

        let batched = CallSpec {
            versions: VersionRange { min: 4, max: i16::MAX },
            ..spec
        };
        let make = |_| {
            FindCoordinatorRequest::default()
                .with_key_type(kind as i8)
                .with_coordinator_keys(keys.iter().map(|k| text(k)).collect())
        };
        match self.router.call(batched, make, |_| Verdict::Done).await {
            Ok(answer) => {
                let item = |c: &Coordinator| {
                    (
                        c.key.to_string(),
                        coordinator_outcome(kind, &c.key, c.error_code, c.node_id.0),
                    )
                };
                Ok(answer.coordinators.iter().map(item).collect())
            }
            Err(e) if self.tolerates(&e) => {
                let asks = keys.iter().map(|key| async move {
                    let make = |_| {
                        FindCoordinatorRequest::default()
                            .with_key(text(key))
                            .with_key_type(kind as i8)
                    };
                    let answer: FindCoordinatorResponse = self.router.call(spec, make, |_| Verdict::Done).await?;
                    Ok((
                        key.clone(),
                        coordinator_outcome(kind, key, answer.error_code, answer.node_id.0),
                    ))
                });
                join_all(asks).await.into_iter().collect()
            }
            Err(e) => Err(e),
        }
    }

    /// Like [`Self::drive`], for groups at their coordinators.
    pub(super) async fn drive_groups<'a, V: Send>(
        &self,
        names: CallNames,
        groups: &[String],
        fulfil: impl Fn(Admin, CallSpec, Vec<String>) -> BoxFuture<'a, Answers<String, V>> + Send + Sync,
    ) -> Items<String, V> {
        let lookup = |admin: Admin, spec: CallSpec, keys: Vec<String>| {
            async move { admin.find_coordinators(spec, CoordinatorType::Group, &keys).await }.boxed()
        };
        self.drive(names, groups, lookup, fulfil).await
    }
}

/// Sends all keys to one node (Kafka: `StaticBrokerStrategy`).
pub(super) fn fixed_node<'a, K: Send + 'a>(node: i32, keys: Vec<K>) -> BoxFuture<'a, Result<Lookup<K>, ApiError>> {
    async move { Ok(keys.into_iter().map(|k| (k, Outcome::Done(Ok(node)))).collect()) }.boxed()
}

/// Like [`leaders`], but an unknown topic fails immediately (Kafka: `tolerateUnknownTopics` is false).
pub(super) fn leaders_of_known_topics<'a>(
    admin: Admin,
    spec: CallSpec,
    keys: Vec<TopicPartition>,
) -> BoxFuture<'a, Result<Lookup<TopicPartition>, ApiError>> {
    async move { admin.find_leaders(spec, &keys, UnknownTopics::Fail).await }.boxed()
}

/// Looks up partition leaders for [`Admin::drive`].
pub(super) fn leaders<'a>(
    admin: Admin,
    spec: CallSpec,
    keys: Vec<TopicPartition>,
) -> BoxFuture<'a, Result<Lookup<TopicPartition>, ApiError>> {
    async move { admin.find_leaders(spec, &keys, UnknownTopics::Await).await }.boxed()
}

fn unique<K: Clone + Eq + Hash>(keys: &[K]) -> Vec<K> {
    keys.iter()
        .cloned()
        .collect::<indexmap::IndexSet<K>>()
        .into_iter()
        .collect()
}

fn missing_result(node: i32, key: &impl std::fmt::Display) -> ApiError {
    ApiError::kafka(format!(
        "The response from broker {node} did not contain a result for {key}"
    ))
}

/// Maps a partition to its leader. A partition without a leader is retried, as in Kafka.
fn leader_outcome(tp: &TopicPartition, code: ErrorCode, leader: i32) -> Outcome<i32> {
    match code {
        ErrorCode::NONE if leader >= 0 => Outcome::Done(Ok(leader)),
        ErrorCode::NONE => Outcome::Retry(ErrorCode::LEADER_NOT_AVAILABLE.into()),
        ErrorCode::NOT_LEADER_OR_FOLLOWER
        | ErrorCode::REPLICA_NOT_AVAILABLE
        | ErrorCode::LEADER_NOT_AVAILABLE
        | ErrorCode::BROKER_NOT_AVAILABLE
        | ErrorCode::KAFKA_STORAGE_ERROR
        | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => Outcome::Retry(code.into()),
        _ => {
            let text = format!("Unexpected error during metadata lookup for {tp}");
            Outcome::Done(Err(ApiError::with_text(code, text)))
        }
    }
}

/// Kafka: `PartitionLeaderStrategy.tolerateUnknownTopics`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum UnknownTopics {
    /// Retry: another broker may already know the topic.
    Await,
    Fail,
}

fn topic_outcome(tp: &TopicPartition, code: ErrorCode, unknown_topics: UnknownTopics) -> Outcome<i32> {
    let topic = &tp.topic;
    let (what, why) = match code {
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION if unknown_topics == UnknownTopics::Fail => (
            format!("unknown topic error for topic {topic}"),
            format!("because metadata for topic `{topic}` could not be found"),
        ),
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION | ErrorCode::LEADER_NOT_AVAILABLE | ErrorCode::BROKER_NOT_AVAILABLE => {
            return Outcome::Retry(code.into());
        }
        ErrorCode::TOPIC_AUTHORIZATION_FAILED => (
            format!("authorization failure for topic {topic} in `Metadata` response"),
            "due to topic authorization failure".to_string(),
        ),
        ErrorCode::INVALID_TOPIC_EXCEPTION => (
            format!("invalid topic error for topic {topic} in `Metadata` response"),
            format!("due to invalid topic `{topic}`"),
        ),
        _ => (
            format!("unexpected error for topic {topic} in `Metadata` response"),
            format!("due to unexpected error for topic `{topic}`"),
        ),
    };
    let error = ApiError::with_text(code, format!("Failed to fetch metadata for partition {tp} {why}"));
    let class = "org.apache.kafka.clients.admin.internals.PartitionLeaderStrategy";
    Outcome::Done(Err(error.logged_by(class, format!("Received {what}"))))
}

fn coordinator_outcome(kind: CoordinatorType, key: &str, code: i16, node: i32) -> Outcome<i32> {
    let (type_name, field) = match kind {
        CoordinatorType::Group => ("GROUP", "groupId"),
        CoordinatorType::Transaction => ("TRANSACTION", "transactionalId"),
    };
    let key_text = format!("CoordinatorKey(idValue='{key}', type={type_name})");
    match ErrorCode::from(code) {
        ErrorCode::NONE => Outcome::Done(Ok(node)),
        code @ (ErrorCode::COORDINATOR_NOT_AVAILABLE | ErrorCode::COORDINATOR_LOAD_IN_PROGRESS) => {
            Outcome::Retry(code.into())
        }
        code @ (ErrorCode::GROUP_AUTHORIZATION_FAILED | ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED) => {
            let text = format!("FindCoordinator request for {field} `{key_text}` failed due to authorization failure");
            Outcome::Done(Err(ApiError::with_text(code, text)))
        }
        code => {
            let text = format!("FindCoordinator request for key `{key_text}` failed due to an unexpected error");
            Outcome::Done(Err(ApiError::with_text(code, text)))
        }
    }
}
