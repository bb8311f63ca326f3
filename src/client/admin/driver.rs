//! Runs a batch call whose keys belong to different nodes (Kafka: `AdminApiDriver`). A key is a partition, a group or a
//! transactional id, and its node is the leader or the coordinator.
//!
//! [`Admin::drive`] repeats these steps until every key has a result or the deadline has passed:
//!
//! 1. Look up the node of each key whose node is unknown.
//! 2. Send each node one request for all its keys. These requests run concurrently, and each is tried only once.
//! 3. Sort the keys by their [`Outcome`]: finished, to be retried at the same node, or to be looked up again.
//!
//! For example, `list_offsets` for partitions 0 and 1 sends one request to each of their leaders. If the leader of
//! partition 1 responds with `NOT_LEADER_OR_FOLLOWER`, partition 0 is finished, and the next round looks up and
//! requests only partition 1.
//!
//! A `CallSpec` holds a call's name, target node, deadline and permitted API versions. `Items` is a list with one
//! result per key.
//!
//! The rest of the file has the lookups: [`Admin::find_leaders`], [`Admin::find_coordinators`] and [`fixed_node`].

use std::collections::HashMap;
use std::hash::Hash;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use indexmap::IndexMap;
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
    /// The key has its final result.
    Done(Result<V, ApiError>),
    /// Retry at the same node.
    Retry(ApiError),
    /// The request went to the wrong node, so the key must be looked up again.
    Relocate(ApiError),
}

impl<V> Outcome<V> {
    /// Interprets an error code of a group or transaction coordinator.
    pub(super) fn from_coordinator_code(code: i16, message: Option<&str>, value: impl FnOnce() -> V) -> Self {
        match ErrorCode::from(code) {
            ErrorCode::NONE => Outcome::Done(Ok(value())),
            code @ ErrorCode::COORDINATOR_LOAD_IN_PROGRESS => Outcome::Retry(code.into()),
            code @ (ErrorCode::COORDINATOR_NOT_AVAILABLE | ErrorCode::NOT_COORDINATOR) => {
                Outcome::Relocate(code.into())
            }
            code => Outcome::Done(Err(ApiError::new(code, message.map(str::to_string)))),
        }
    }

    /// Replaces the text of a final error.
    pub(super) fn with_error_text(self, why: impl FnOnce(ErrorCode) -> String) -> Self {
        match self {
            Outcome::Done(Err(e)) => Outcome::Done(Err(ApiError::with_text(e.code, why(e.code)))),
            other => other,
        }
    }

    /// Interprets an error code of a partition leader.
    pub(super) fn from_leader_code(code: i16, value: impl FnOnce() -> V) -> Self {
        match ErrorCode::from(code) {
            ErrorCode::NONE => Outcome::Done(Ok(value())),
            code @ (ErrorCode::NOT_LEADER_OR_FOLLOWER | ErrorCode::LEADER_NOT_AVAILABLE) => {
                Outcome::Relocate(code.into())
            }
            code if code.is_retriable() => Outcome::Retry(code.into()),
            code => Outcome::Done(Err(code.into())),
        }
    }
}

/// The node of each key, after one lookup.
pub(super) struct Lookup<K> {
    nodes: Vec<(K, Outcome<i32>)>,
    /// Whether the nodes came from a cache, and may therefore be out of date.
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

/// The result of one request to one node: an outcome for each key, or an error for the whole request.
pub(super) type NodeOutcomes<K, V> = Result<Vec<(K, Outcome<V>)>, ApiError>;

/// Call names for timeout messages, such as `listOffsets(api=METADATA)` and `listOffsets(api=LIST_OFFSETS)`.
#[derive(Clone, Copy)]
pub(super) struct CallNames {
    pub lookup: &'static str,
    pub request: &'static str,
}

impl CallNames {
    /// Describes for the user what a call is waiting for while these keys have no result.
    fn describe_wait<K: std::fmt::Display>(self, keys: &[K]) -> String {
        // The kind of key is inferred from the lookup's name, such as `fenceProducer(api=FIND_COORDINATOR)`.
        if !self.lookup.contains("FIND_COORDINATOR") {
            return wording::list("partition", keys);
        }

        let is_transaction = self.lookup.contains("Transaction") || self.lookup.contains("Producer");
        let noun = if is_transaction { "transaction" } else { "group" };
        format!("the coordinator of {}", wording::list(noun, keys))
    }
}

/// A key that has to be tried again.
struct RetriableFailure<K> {
    key: K,
    /// The node that got the request, or `None` if the lookup failed.
    node: Option<i32>,
    error: ApiError,
}

impl<K> RetriableFailure<K> {
    /// The name of the call that has failed: the request to the node, or the lookup before it.
    fn call_name(&self, names: CallNames) -> &'static str {
        match self.node {
            Some(_) => names.request,
            None => names.lookup,
        }
    }

    /// Describes the failure for the user.
    fn reason(&self) -> String {
        let reason = wording::obstacle(&self.error);
        match self.node {
            Some(id) => format!("broker {id}: {reason}"),
            None => reason,
        }
    }
}

/// Where each key of a call stands. Between rounds, a key is in one of `finished`, `to_look_up` and `to_send`.
struct Progress<K, V> {
    finished: HashMap<K, Result<V, ApiError>>,
    /// The keys whose node is unknown.
    to_look_up: Vec<K>,
    /// The keys whose node is known, by node id.
    to_send: IndexMap<i32, Vec<K>>,
    /// The retriable failures of the current round. Their keys are also in `to_look_up` or `to_send`.
    failures: Vec<RetriableFailure<K>>,
}

impl<K: Clone + Eq + Hash + std::fmt::Display, V> Progress<K, V> {
    fn new(keys: &[K]) -> Self {
        Self {
            finished: HashMap::new(),
            to_look_up: unique(keys),
            to_send: IndexMap::new(),
            failures: Vec::new(),
        }
    }

    fn record_lookup(&mut self, lookup: Lookup<K>) {
        for (key, outcome) in lookup.nodes {
            match outcome {
                Outcome::Done(Ok(node)) => self.to_send.entry(node).or_default().push(key),
                Outcome::Done(Err(error)) => {
                    self.finished.insert(key, Err(error));
                }
                Outcome::Retry(error) | Outcome::Relocate(error) => {
                    self.to_look_up.push(key.clone());
                    self.failures.push(RetriableFailure { key, node: None, error });
                }
            }
        }
    }

    /// Records the result of the request that `node` got for `keys`.
    fn record_response(&mut self, node: i32, keys: Vec<K>, response: NodeOutcomes<K, V>) {
        let mut outcomes: HashMap<K, Outcome<V>> = match response {
            Ok(outcomes) => outcomes.into_iter().collect(),
            Err(error) => keys
                .iter()
                .map(|key| (key.clone(), failed_request_outcome(&error)))
                .collect(),
        };

        for key in keys {
            let outcome = match outcomes.remove(&key) {
                Some(outcome) => outcome,
                None => Outcome::Done(Err(missing_result(node, &key))),
            };

            let error = match outcome {
                Outcome::Done(result) => {
                    self.finished.insert(key, result);
                    continue;
                }
                Outcome::Retry(error) => {
                    self.to_send.entry(node).or_default().push(key.clone());
                    error
                }
                Outcome::Relocate(error) => {
                    self.to_look_up.push(key.clone());
                    error
                }
            };

            self.failures.push(RetriableFailure {
                key,
                node: Some(node),
                error,
            });
        }
    }

    /// Ends these keys with the same final error.
    fn fail_all(&mut self, keys: impl IntoIterator<Item = K>, error: &ApiError) {
        for key in keys {
            self.finished.insert(key, Err(error.clone()));
        }
    }

    /// Ends the keys that have failed in this round, each with the error of its last attempt.
    fn fail_with_last_errors(&mut self) {
        for failure in self.failures.drain(..) {
            self.finished.insert(failure.key, Err(failure.error));
        }
    }

    /// Ends the keys that have failed in this round, all with the call's timeout error.
    fn fail_with_timeout(&mut self, timeout: &ApiError) {
        for failure in self.failures.drain(..) {
            self.finished.insert(failure.key, Err(timeout.clone()));
        }
    }

    /// Makes the next round look up every unfinished key again.
    fn forget_nodes(&mut self) {
        for (_, keys) in self.to_send.drain(..) {
            self.to_look_up.extend(keys);
        }
    }

    /// Ends the keys whose topic or partition is unknown with a final error, so that they are not retried.
    fn give_up_on_unknown_topics(&mut self) {
        let is_unknown =
            |failure: &mut RetriableFailure<K>| failure.error.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
        for unknown in self.failures.extract_if(.., is_unknown) {
            let error = ApiError::with_text(unknown.error.code, format!("{} does not exist", unknown.key));
            self.finished.insert(unknown.key, Err(error));
        }

        self.to_look_up.retain(|key| !self.finished.contains_key(key));
        self.to_send.retain(|_, keys| {
            keys.retain(|key| !self.finished.contains_key(key));
            !keys.is_empty()
        });
    }

    /// The keys that have failed at the same node and with the same error code as `example`.
    fn keys_failed_like(&self, example: &RetriableFailure<K>) -> Vec<&K> {
        self.failures
            .iter()
            .filter(|failure| failure.node == example.node && failure.error.code == example.error.code)
            .map(|failure| &failure.key)
            .collect()
    }

    /// Returns the results in the order of `keys`.
    fn into_items(mut self, keys: &[K]) -> Items<K, V> {
        let mut items = Vec::with_capacity(keys.len());
        for key in keys {
            let missing = || Err(ApiError::kafka(format!("No result for {key}")));
            items.push((key.clone(), self.finished.remove(key).unwrap_or_else(missing)));
        }
        items
    }
}

/// The outcome for each key of a request that has failed as a whole (Kafka: `AdminApiDriver.onFailure`).
pub(super) fn failed_request_outcome<V>(error: &ApiError) -> Outcome<V> {
    match error.code {
        // The node may be down, and another node may have taken over its keys.
        ErrorCode::NETWORK_EXCEPTION | ErrorCode::REQUEST_TIMED_OUT => Outcome::Relocate(error.clone()),
        _ => Outcome::Done(Err(error.clone())),
    }
}

impl Admin {
    /// Returns a result for each key. `lookup` finds the nodes of keys, and `send` sends one node the request for its
    /// keys.
    pub(super) async fn drive<'a, K, V>(
        &self,
        names: CallNames,
        keys: &[K],
        lookup: impl Fn(Admin, CallSpec, Vec<K>) -> BoxFuture<'a, Result<Lookup<K>, ApiError>> + Send + Sync,
        send: impl Fn(Admin, CallSpec, Vec<K>) -> BoxFuture<'a, NodeOutcomes<K, V>> + Send + Sync,
    ) -> Items<K, V>
    where
        K: Clone + Eq + Hash + std::fmt::Display + Send + Sync,
        V: Send,
    {
        if let Err(e) = self.brokers_only() {
            return keys.iter().map(|key| (key.clone(), Err(e.clone()))).collect();
        }

        // Lookups and requests share one deadline.
        let request_spec = self.spec(names.request, Target::Any);
        let lookup_spec = CallSpec {
            name: names.lookup,
            ..request_spec
        };

        let mut progress = Progress::new(keys);
        let mut attempts = Attempts::new(&self.router, request_spec);
        let started = Instant::now();
        // Tells the user what the call is waiting for, if it takes long.
        let wait = Wait::begin(self.observer());
        let mut cache_max_age = self.leader_max_age;

        loop {
            progress.failures.clear();

            // Step 1: look up the nodes that are unknown.
            let mut used_cache = false;
            if !progress.to_look_up.is_empty() {
                let keys = std::mem::take(&mut progress.to_look_up);
                let admin = self.with_leader_max_age(cache_max_age);
                // Only the first lookup may use cached nodes.
                cache_max_age = Duration::ZERO;

                match lookup(admin, lookup_spec, keys.clone()).await {
                    Ok(found) => {
                        used_cache = found.is_cached;
                        progress.record_lookup(found);
                    }
                    Err(error) => progress.fail_all(keys, &error),
                }
            }

            // Step 2: send each node its request. `once` turns off the router's retries, because this loop may have to
            // send the retry to another node.
            let requests = progress.to_send.drain(..).map(|(node, keys)| {
                let spec = CallSpec {
                    target: Target::Node(node),
                    ..request_spec
                };
                let send = &send;
                async move {
                    let response = send(self.once(), spec, keys.clone()).await;
                    (node, keys, response)
                }
            });
            for (node, keys, response) in join_all(requests).await {
                progress.record_response(node, keys, response);
            }

            if !progress.failures.is_empty() {
                self.forget_readings();
            }

            // Step 3: decide whether to retry. Cached nodes may be out of date, so their errors do not count as an
            // attempt and need no backoff, unless the round has already taken as long as a request may.
            let has_timed_out = started.elapsed() >= self.request_timeout() || Instant::now() >= request_spec.deadline;
            if used_cache && !progress.failures.is_empty() && !has_timed_out {
                progress.forget_nodes();
                continue;
            }

            // An unknown topic is retried because it may be new, but the caller may have set a shorter limit for that.
            let is_past_unknown_topic_limit = self.unknown_topic_limit.is_some_and(|limit| started.elapsed() >= limit);
            if is_past_unknown_topic_limit {
                progress.give_up_on_unknown_topics();
            }

            // Without a failure, every key is finished. Otherwise the last failure represents the round, both in
            // progress reports and in the timeout error.
            let Some(last) = progress.failures.last() else { break };
            wait.set(
                || names.describe_wait(&progress.keys_failed_like(last)),
                || last.reason(),
            );
            attempts.rename(last.call_name(names));

            if let Err(timeout) = attempts.wait_to_retry(last.error.clone()).await {
                // A client that never retries has not run out of time, so each key keeps its own error.
                if self.router.tries_once() {
                    progress.fail_with_last_errors();
                } else {
                    progress.fail_with_timeout(&timeout);
                }
                break;
            }
        }

        progress.into_items(keys)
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

    /// Finds the leader of each partition, in the cache or with a Metadata request (Kafka: `PartitionLeaderStrategy`).
    pub(super) async fn find_leaders(
        &self,
        spec: CallSpec,
        keys: &[TopicPartition],
        unknown_topics: UnknownTopics,
    ) -> Result<Lookup<TopicPartition>, ApiError> {
        // The first response of a command may have the leaders.
        self.view(&spec).await?;
        if let Some(cached) = self.cached_leaders(keys) {
            return Ok(cached);
        }

        let topics: Vec<_> = keys.iter().map(|tp| tp.topic.clone()).collect();
        let topics = unique(&topics);
        let make = |version| metadata::TopicScope::Named(&topics).request(version);
        let response = self.router.call(spec, make, |_| Verdict::Done).await?;
        self.update_cache(&response);

        Ok(leaders_in_response(&response, keys, unknown_topics))
    }

    /// Finds the coordinator of each group or transactional id (Kafka: `CoordinatorStrategy`). Sends one request for
    /// all keys, or one request per key to brokers before 3.0.
    pub(super) async fn find_coordinators(
        &self,
        spec: CallSpec,
        kind: CoordinatorType,
        keys: &[String],
    ) -> Result<Lookup<String>, ApiError> {
        // The first response of a command may have the coordinators.
        self.view(&spec).await?;
        if let Some(brokers) = self.cached_coordinators(kind, keys) {
            let outcomes = brokers.into_iter().map(|broker| Outcome::Done(Ok(broker)));

            return Ok(Lookup {
                nodes: keys.iter().cloned().zip(outcomes).collect(),
                is_cached: true,
            });
        }

        // FindCoordinator takes several keys since version 4. `tolerates` is true if the broker is too old for that.
        let batched = CallSpec {
            versions: VersionRange { min: 4, max: i16::MAX },
            ..spec
        };
        let make = |_| {
            FindCoordinatorRequest::default()
                .with_key_type(kind as i8)
                .with_coordinator_keys(keys.iter().map(|key| text(key)).collect())
        };
        let response = match self.router.call(batched, make, |_| Verdict::Done).await {
            Ok(response) => response,
            Err(e) if self.tolerates(&e) => return self.find_coordinators_one_by_one(spec, kind, keys).await,
            Err(e) => return Err(e),
        };
        if kind == CoordinatorType::Group {
            self.router.cache().update_coordinators(&response);
        }

        let outcomes = response.coordinators.iter().map(|found| {
            let outcome = coordinator_outcome(kind, &found.key, found.error_code, found.node_id.0);
            (found.key.to_string(), outcome)
        });
        Ok(outcomes.collect())
    }

    async fn find_coordinators_one_by_one(
        &self,
        spec: CallSpec,
        kind: CoordinatorType,
        keys: &[String],
    ) -> Result<Lookup<String>, ApiError> {
        let requests = keys.iter().map(|key| async move {
            let make = |_| {
                FindCoordinatorRequest::default()
                    .with_key(text(key))
                    .with_key_type(kind as i8)
            };
            let response: FindCoordinatorResponse = self.router.call(spec, make, |_| Verdict::Done).await?;

            let outcome = coordinator_outcome(kind, key, response.error_code, response.node_id.0);
            Ok((key.clone(), outcome))
        });

        join_all(requests).await.into_iter().collect()
    }

    /// Like [`Self::drive`], for groups at their coordinators.
    pub(super) async fn drive_groups<'a, V: Send>(
        &self,
        names: CallNames,
        groups: &[String],
        send: impl Fn(Admin, CallSpec, Vec<String>) -> BoxFuture<'a, NodeOutcomes<String, V>> + Send + Sync,
    ) -> Items<String, V> {
        let lookup = |admin: Admin, spec: CallSpec, keys: Vec<String>| {
            async move { admin.find_coordinators(spec, CoordinatorType::Group, &keys).await }.boxed()
        };
        self.drive(names, groups, lookup, send).await
    }

    /// Like [`Self::drive_groups`], for a single group. `send` returns that group's outcome.
    pub(super) async fn drive_group<'a, V: Send + 'a>(
        &self,
        names: CallNames,
        group: &str,
        send: impl Fn(Admin, CallSpec) -> BoxFuture<'a, Result<Outcome<V>, ApiError>> + Send + Sync,
    ) -> Result<V, ApiError> {
        let send_for_keys = |admin: Admin, spec: CallSpec, mut keys: Vec<String>| {
            let sending = send(admin, spec);
            async move { Ok(vec![(keys.remove(0), sending.await?)]) }.boxed()
        };

        only_result(self.drive_groups(names, &[group.to_owned()], send_for_keys).await)
    }
}

/// A lookup for [`Admin::drive`] that assigns all keys to one node (Kafka: `StaticBrokerStrategy`).
pub(super) fn fixed_node<'a, K: Send + 'a>(node: i32, keys: Vec<K>) -> BoxFuture<'a, Result<Lookup<K>, ApiError>> {
    async move { Ok(keys.into_iter().map(|key| (key, Outcome::Done(Ok(node)))).collect()) }.boxed()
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
    async move { admin.find_leaders(spec, &keys, UnknownTopics::Retry).await }.boxed()
}

/// Removes duplicates, and keeps the order.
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

/// Finds each of the partitions in a Metadata response.
fn leaders_in_response(
    response: &MetadataResponse,
    partitions: &[TopicPartition],
    unknown_topics: UnknownTopics,
) -> Lookup<TopicPartition> {
    let mut found: HashMap<TopicPartition, Outcome<i32>> = HashMap::new();
    let mut topic_errors: HashMap<String, ErrorCode> = HashMap::new();
    for topic in &response.topics {
        let name = topic.name.as_ref().map(|name| name.to_string()).unwrap_or_default();
        if topic.error_code != 0 {
            topic_errors.insert(name, topic.error_code.into());
            continue;
        }

        for partition in &topic.partitions {
            let tp = TopicPartition::new(name.as_str(), partition.partition_index);
            let outcome = leader_outcome(&tp, partition.error_code.into(), partition.leader_id.0);
            found.insert(tp, outcome);
        }
    }

    let mut nodes = Vec::with_capacity(partitions.len());
    for tp in partitions {
        let outcome = if let Some(code) = topic_errors.get(&*tp.topic) {
            topic_outcome(tp, *code, unknown_topics)
        } else if let Some(outcome) = found.remove(tp) {
            outcome
        } else {
            Outcome::Retry(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.into())
        };
        nodes.push((tp.clone(), outcome));
    }

    Lookup {
        nodes,
        is_cached: false,
    }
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

/// What a lookup does about a topic that the broker does not know (Kafka: `tolerateUnknownTopics`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum UnknownTopics {
    /// Another broker may already know the topic.
    Retry,
    Fail,
}

/// Interprets a topic's error code in a Metadata response, with the log line and message of Kafka's client.
fn topic_outcome(tp: &TopicPartition, code: ErrorCode, unknown_topics: UnknownTopics) -> Outcome<i32> {
    let topic = &tp.topic;
    let (log_line, reason) = match code {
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
    let error = ApiError::with_text(code, format!("Failed to fetch metadata for partition {tp} {reason}"));
    let class = "org.apache.kafka.clients.admin.internals.PartitionLeaderStrategy";
    Outcome::Done(Err(error.logged_by(class, format!("Received {log_line}"))))
}

/// Interprets one key's error code in a FindCoordinator response.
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
