//! The admin client. Its methods are named after those of Kafka's `Admin`.
//!
//! An [`Admin`] is cheap to clone, and clones share connections and metadata. Every call has one deadline
//! (`default.api.timeout.ms`, or [`Admin::with_timeout`]) that covers finding the right node, retries and backoff. The
//! right node is the partition's leader, the group's coordinator, the controller or any broker, as in Kafka.
//!
//! Batch methods return [`Items`]: one `Result` per key, in request order, so that one unknown topic does not hide the
//! others. An outer `Err` means that the whole call failed.
//!
//! # Reading the source
//!
//! This file defines the client and its options. Most other files add the methods for one kind of resource, and
//! `tokens` is a simple example. A typical method passes two closures to [`Admin::request`]: `make` builds the request
//! for the negotiated API version, and `judge` decides from the response whether to retry.
//!
//! Three files serve the others. `driver` sends batches to leaders and coordinators, `coordinators` collects a list
//! from all brokers, and `versions` handles brokers that are too old for a request.

mod acls;
mod cluster;
mod configs;
mod coordinators;
mod driver;
mod epochs;
mod group_offsets;
mod groups;
mod log_dirs;
mod offsets;
mod quorum;
mod quotas;
mod readings;
mod reassignments;
mod record_times;
mod scram;
mod share_groups;
mod stopped_groups;
mod streams_groups;
mod tokens;
mod topic_changes;
mod topics;
mod transactions;
mod transactor;
mod versions;

use std::any::Any;
use std::collections::HashMap;
use std::hash::Hash;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use crate::net::backoff::Backoff;
use crate::net::probe::Servers;
use futures_util::future::join_all;
use kt_formats::boxed;
use kt_formats::wire::messages::{BrokerId, MetadataResponse, TopicName};
use kt_formats::wire::protocol::{Request, StrBytes};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::config::{Bootstrap, ClientConfig, ConnectConfig};
use super::error::{AdminError, ApiError};
use super::props::Properties;
use super::too_old;
use crate::net::conn::Conn;
use crate::net::reach::Observer;
pub use crate::net::router::NodeInfo;
use crate::net::router::{ANY_VERSION, CallSpec, Reuse, Router, Target, Verdict, View};
use crate::net::{cache, metadata};
use kt_formats::wire::ErrorCode;

pub use crate::producer::request::Delivery;
pub use acls::*;
pub use cluster::*;
pub use configs::*;
pub use group_offsets::*;
pub use groups::*;
pub use log_dirs::*;
pub use offsets::*;
pub use quorum::*;
pub use quotas::*;
pub use reassignments::*;
#[doc(hidden)]
pub use record_times::Ahead;
pub use scram::*;
pub use share_groups::*;
pub use streams_groups::*;
pub use tokens::*;
pub use topic_changes::*;
pub use topics::*;
pub use transactions::*;
pub use transactor::*;

/// The results of a batch call, one per key, in request order.
pub type Items<K, V> = Vec<(K, Result<V, ApiError>)>;

/// Kafka's admin client.
#[derive(Clone, Debug)]
pub struct Admin {
    pub(crate) router: Router,
    timeout: Duration,
    /// How long to wait for a topic that the cluster does not know. `None` waits for the whole timeout, as in Kafka.
    unknown_topic_limit: Option<Duration>,
    /// How old cached leaders may be for the first attempt of a request.
    leader_max_age: Duration,
    /// See [`Admin::remembering_coordinators`].
    listed_coordinators: Option<Arc<coordinators::CoordinatorCache>>,
    /// See [`Admin::with_attachment`].
    attachment: Option<Arc<dyn Any + Send + Sync>>,
}

/// The limit that the command sets for all calls. The observer's listener has the same one, and gets a moment to explain
/// why a cluster cannot be reached.
fn longest_call(router: &Router) -> Option<Duration> {
    const TIME_TO_EXPLAIN: Duration = Duration::from_millis(500);

    Some(router.observer().wait_limit()? + TIME_TO_EXPLAIN)
}

impl Admin {
    /// Reads the configuration and resolves the bootstrap servers. As in Kafka, this does not connect, so an
    /// unreachable cluster fails the first call. The exception is an [`Observer`] with a listener: then this returns
    /// only once a node has responded.
    ///
    /// # Errors
    /// Kafka's `ConfigException`, or `KafkaException: Failed to create new KafkaAdminClient` with its cause.
    #[boxed]
    pub async fn connect(connect: &ConnectConfig) -> Result<Admin, AdminError> {
        let config = ClientConfig::for_admin(connect)?;
        let router = Router::new(config).await?;
        router.wait_for_first_answer().await;
        Ok(Self::new(router))
    }

    /// Creates a client with default settings that connects and authenticates like the client that `servers` came from.
    pub(crate) fn of_servers(servers: &Servers, observer: &Observer) -> Result<Admin, AdminError> {
        let list: Vec<String> = servers.addresses.iter().map(ToString::to_string).collect();
        let config = ClientConfig::for_admin(&ConnectConfig {
            bootstrap: Bootstrap::Servers(list.join(",")),
            props: Properties::new().observed_by(observer),
        })?;
        Ok(Self::new(Router::with_settings(
            config,
            servers.settings.clone(),
            observer.route(),
            Arc::default(),
        )))
    }

    /// Returns a clone whose requests never queue behind the requests of `self`.
    #[doc(hidden)]
    #[must_use]
    pub fn with_separate_connections(&self) -> Admin {
        Admin {
            router: self.router.with_separate_connections(),
            ..self.clone()
        }
    }

    fn new(router: Router) -> Admin {
        Admin {
            timeout: longest_call(&router).unwrap_or(router.config().api_timeout),
            router,
            unknown_topic_limit: None,
            leader_max_age: cache::RECENT,
            listed_coordinators: None,
            attachment: None,
        }
    }

    /// Returns the same client with a different timeout per call (`--timeout` of several tools, `timeoutMs` in Kafka's
    /// options).
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> Admin {
        Admin {
            timeout: timeout.min(longest_call(&self.router).unwrap_or(timeout)),
            ..self.clone()
        }
    }

    /// Returns the same client with a limit on the wait for an unknown topic. Kafka's client waits until the timeout,
    /// because new topics are not known to all brokers at once.
    #[must_use]
    pub fn with_unknown_topic_limit(self, limit: Duration) -> Admin {
        Admin {
            unknown_topic_limit: Some(limit),
            ..self
        }
    }

    /// Returns the same client with another limit on the age of cached leaders. Retries always look leaders up again.
    #[doc(hidden)]
    #[must_use]
    pub fn with_leader_max_age(&self, leader_max_age: Duration) -> Admin {
        Admin {
            leader_max_age,
            ..self.clone()
        }
    }

    /// Whether the cluster has responded as fast as within a data center.
    #[doc(hidden)]
    pub fn is_near(&self) -> bool {
        self.router.is_near()
    }

    /// The time of the fastest response so far. Zero before the first connection.
    #[doc(hidden)]
    pub fn round_trip(&self) -> Duration {
        self.router.round_trip()
    }

    /// Estimates how long a new connection takes. Callers add this to short timeouts, to allow for a distant cluster.
    #[doc(hidden)]
    pub fn time_to_connect(&self) -> Duration {
        self.round_trip() * crate::net::reach::ROUND_TRIPS_TO_CONNECT
    }

    /// Caches the leaders in a Metadata response that the caller has just received, for later requests.
    #[doc(hidden)]
    pub fn update_cache(&self, response: &MetadataResponse) {
        self.router.cache().update(response);
    }

    pub(crate) fn cached_topic(&self, name: &str) -> Option<Arc<metadata::Topic>> {
        self.router.cache().topic(name, self.leader_max_age)
    }

    /// The leader of each partition, if recent metadata has one for all. Sends no request.
    #[doc(hidden)]
    pub fn recent_leaders(&self, topic: &str) -> Option<Vec<i32>> {
        let topic = self.cached_topic(topic)?;

        topic.leaders.iter().map(|leader| Some((*leader)?.broker)).collect()
    }

    /// Whether recent metadata has this partition. Sends no request.
    #[doc(hidden)]
    pub fn has_seen_partition(&self, topic: &str, partition: i32) -> bool {
        let topic = self.cached_topic(topic);
        topic.is_some_and(|topic| (0..topic.partitions()).contains(&partition))
    }

    /// Returns the same client, but it refuses every request that may change the cluster.
    #[must_use]
    pub fn read_only(self) -> Admin {
        Admin {
            router: self.router.read_only(),
            ..self
        }
    }

    /// Returns the same client, but every call fails without connecting. Each call also sets `call_attempted`, from
    /// which the caller learns that the cluster was needed.
    #[doc(hidden)]
    #[must_use]
    pub fn offline(self, call_attempted: Arc<AtomicBool>) -> Admin {
        Admin {
            router: self.router.offline(call_attempted),
            ..self
        }
    }

    /// Returns a clone for sending one request. If the request only validates, even a read-only client may send it.
    fn validating_if(&self, validate_only: bool) -> Admin {
        let mut admin = self.clone();
        if validate_only {
            admin.router = admin.router.validating();
        }
        admin
    }

    /// Returns the same client with an arbitrary value attached, or with the value removed. The client does not use the
    /// value, but its clones carry it along.
    #[must_use]
    pub fn with_attachment(&self, attachment: Option<Arc<dyn Any + Send + Sync>>) -> Admin {
        Admin {
            attachment,
            ..self.clone()
        }
    }

    /// The value of [`Admin::with_attachment`], if it has this type.
    pub fn attachment<T: Any>(&self) -> Option<&T> {
        self.attachment.as_deref()?.downcast_ref()
    }

    /// Returns the same client, but its calls end with their first failure. This is for callers that have looked up a
    /// leader or coordinator, and have to look it up again before they retry.
    #[must_use]
    pub fn once(&self) -> Admin {
        Admin {
            router: self.router.once(),
            ..self.clone()
        }
    }

    /// Returns the same client, but it describes the cluster as this broker sees it. Its calls end with their first
    /// failure.
    #[doc(hidden)]
    #[must_use]
    pub fn at_broker(&self, id: i32) -> Admin {
        Admin {
            router: self.router.once().at_node(id),
            ..self.clone()
        }
    }

    /// Returns a clone for a change. It fails if another cluster takes the place of the current one, also in a service
    /// whose other clients follow.
    #[doc(hidden)]
    #[must_use]
    pub fn on_current_cluster(&self) -> Admin {
        Admin {
            router: self.router.on_current_cluster(),
            ..self.clone()
        }
    }

    /// Counts the requests of this client and its clones that may change the cluster.
    pub fn changes(&self) -> Arc<crate::changes::Changes> {
        self.router.changes()
    }

    /// The observer that this client reports its diagnostics to.
    pub fn observer(&self) -> &Observer {
        self.router.observer()
    }

    /// The timeout of each call.
    pub fn timeout(&self) -> Duration {
        self.timeout
    }

    /// The pauses for a caller that repeats calls.
    #[doc(hidden)]
    pub fn backoff(&self) -> Backoff {
        self.router.backoff()
    }

    /// Property keys unknown to every Kafka client. Callers warn about them once.
    pub fn unknown_keys(&self) -> &[String] {
        &self.router.config().unknown_keys
    }

    /// The warnings Kafka logs while it creates the client.
    pub fn warnings(&self) -> &[String] {
        &self.router.config().warnings
    }

    /// Whether this client talks to controllers (`--bootstrap-controller`).
    pub fn uses_controllers(&self) -> bool {
        self.router.config().to_controllers
    }

    /// The cluster's id and nodes, from the latest metadata.
    ///
    /// # Errors
    /// No node responds.
    #[boxed]
    pub async fn cluster(&self) -> Result<Arc<View>, AdminError> {
        self.view(&self.spec("metadata", Target::Any)).await
    }

    /// Checks that a broker responds, with a Metadata request for no topics.
    ///
    /// # Errors
    /// The broker does not respond.
    #[boxed]
    pub async fn ping(&self, broker: i32) -> Result<(), AdminError> {
        let make = |_| kt_formats::wire::messages::MetadataRequest::default().with_topics(Some(Vec::new()));
        let response = self.request("metadata", Target::Node(broker), make, |_| Verdict::Done);
        response.await.map(drop)
    }

    /// Connects to a broker as a new client would, and disconnects.
    ///
    /// # Errors
    /// The broker is unknown, or does not accept the connection. There are no retries.
    #[doc(hidden)]
    #[boxed]
    pub async fn try_new_connection(&self, broker: i32) -> Result<(), AdminError> {
        self.exclusive_connection(broker, Reuse::Never).await?.close();
        Ok(())
    }

    /// Sends any request. `make` builds it for the negotiated API version, and `judge` decides from the response
    /// whether to retry. `name` appears in timeout messages.
    ///
    /// # Errors
    /// See [`Router::call`].
    pub async fn request<R: Request<Response: Send>>(
        &self,
        name: &'static str,
        target: Target,
        make: impl Fn(i16) -> R + Send + Sync,
        judge: impl Fn(&R::Response) -> Verdict + Send + Sync,
    ) -> Result<R::Response, AdminError> {
        self.router.call(self.spec(name, target), make, judge).await
    }

    /// Returns an unshared connection to a node, for long polls. A node handles the requests of a connection in order,
    /// so a long poll on a shared connection would block other requests.
    ///
    /// # Errors
    /// The node is unknown or unreachable. There are no retries.
    pub(crate) async fn exclusive_connection(&self, node: i32, reuse: Reuse) -> Result<Arc<Conn>, ApiError> {
        let spec = self.spec("connect", Target::Node(node));
        self.router.exclusive(&spec, node, reuse).await
    }

    /// Whether a connection from [`Self::exclusive_connection`] should still be used.
    pub(crate) fn is_usable(&self, conn: &Conn) -> bool {
        self.router.is_usable(conn)
    }

    /// Drops the cached metadata. The next call fetches it again.
    pub(crate) fn invalidate_metadata(&self) {
        self.router.invalidate();
    }

    /// The value of a client property.
    pub(crate) fn property(&self, key: &str) -> Option<&str> {
        self.router.config().props.get(key)
    }

    /// The settings for another client of the same cluster.
    #[doc(hidden)]
    pub fn connect_config(&self) -> ConnectConfig {
        let config = self.router.config();
        let servers: Vec<String> = config.bootstrap.iter().map(ToString::to_string).collect();

        ConnectConfig {
            bootstrap: Bootstrap::Servers(servers.join(",")),
            props: config.props.clone(),
        }
    }

    /// `request.timeout.ms`.
    pub(crate) fn request_timeout(&self) -> Duration {
        self.router.config().request_timeout
    }

    /// The timeout of a fetch in which the broker may wait `max_wait` for records. Two attempts fit into the command's
    /// limit for waits, unless that is very short.
    pub(crate) fn fetch_timeout(&self, max_wait: Duration) -> Duration {
        const MIN_TIME_TO_RESPOND: Duration = Duration::from_secs(1);

        let wait_limit = self.observer().wait_limit().unwrap_or(Duration::MAX);
        let time_to_respond = (wait_limit / 2).saturating_sub(max_wait).max(MIN_TIME_TO_RESPOND);

        self.request_timeout().min(time_to_respond) + max_wait
    }

    /// Describes a call that starts now, so its deadline is one timeout away.
    pub(crate) fn spec(&self, name: &'static str, target: Target) -> CallSpec {
        CallSpec {
            name,
            target,
            deadline: Instant::now() + self.timeout,
            versions: ANY_VERSION,
        }
    }

    async fn view(&self, spec: &CallSpec) -> Result<Arc<View>, AdminError> {
        self.router.view(spec).await
    }

    /// Any broker, or the active controller if this client talks to controllers (Kafka:
    /// `LeastLoadedBrokerOrActiveKController`).
    fn any_or_controller(&self) -> Target {
        if self.uses_controllers() {
            Target::Controller
        } else {
            Target::Any
        }
    }

    /// Fails if this client talks to controllers, for calls that only brokers support.
    fn brokers_only(&self) -> Result<(), AdminError> {
        if self.uses_controllers() {
            let text = "This Admin API is not yet supported when communicating directly with the controller quorum.";
            return Err(ApiError::with_text(ErrorCode::UNSUPPORTED_ENDPOINT_TYPE, text));
        }
        Ok(())
    }

    /// The `timeout_ms` field of a request sent now.
    pub(crate) fn timeout_ms(&self) -> i32 {
        let timeout = self.timeout.min(self.router.config().request_timeout);
        i32::try_from(timeout.as_millis()).unwrap_or(i32::MAX)
    }
}

/// The results in a response, indexed by key so that they can be returned in request order. A key has several results
/// if the response repeats it.
struct ResultsByKey<K, V>(HashMap<K, Vec<Result<V, ApiError>>>);

impl<K: Eq + Hash + Clone + std::fmt::Display, V> ResultsByKey<K, V> {
    fn new(items: Items<K, V>) -> Self {
        let mut by_key = HashMap::<K, Vec<_>>::with_capacity(items.len());

        // The order is reversed because `take` pops results from the end.
        for (key, result) in items.into_iter().rev() {
            by_key.entry(key).or_default().push(result);
        }
        Self(by_key)
    }

    /// Removes and returns the result for `key`, or the error of Kafka's Admin if the response has none.
    fn take(&mut self, key: &K) -> (K, Result<V, ApiError>) {
        let missing = || ApiError::kafka(format!("The server response did not contain a result for {key}"));
        let result = self.0.get_mut(key).and_then(Vec::pop);
        (key.clone(), result.unwrap_or_else(|| Err(missing())))
    }
}

/// Returns the result of a batch call that had exactly one key.
fn only_result<K, V>(mut items: Items<K, V>) -> Result<V, ApiError> {
    let (_key, result) = items.remove(0);
    result
}

/// Groups partition numbers by topic, as requests list them. Topics stay in the order of their first appearance.
fn by_topic(partitions: &[kt_formats::TopicPartition]) -> indexmap::IndexMap<&str, Vec<i32>> {
    let mut topics = indexmap::IndexMap::<&str, Vec<i32>>::new();
    for partition in partitions {
        topics.entry(&partition.topic).or_default().push(partition.partition);
    }
    topics
}

/// Converts a string to the protocol's string type.
fn text(s: &str) -> StrBytes {
    StrBytes::from_string(s.to_string())
}

fn topic_name(s: &str) -> TopicName {
    TopicName(text(s))
}

/// Converts the protocol's broker ids to plain numbers. `broker_ids` does the reverse.
fn ids(brokers: &[BrokerId]) -> Vec<i32> {
    brokers.iter().map(|id| id.0).collect()
}

fn broker_ids(ids: &[i32]) -> Vec<BrokerId> {
    ids.iter().copied().map(BrokerId).collect()
}

/// Judges a response of the controller: if any code is `NOT_CONTROLLER`, the whole request is sent to the new
/// controller.
fn retry_if_not_controller(codes: impl IntoIterator<Item = i16>) -> Verdict {
    let not_controller = codes
        .into_iter()
        .any(|code| ErrorCode::from(code) == ErrorCode::NOT_CONTROLLER);
    if not_controller {
        Verdict::of_code(ErrorCode::NOT_CONTROLLER.code())
    } else {
        Verdict::Done
    }
}

#[cfg(test)]
pub(crate) mod live {
    //! Access to a real cluster. Tests that use it pass without running unless `KT_TEST_BOOTSTRAP` is set.
    use super::*;

    pub(crate) async fn admin() -> Option<Admin> {
        let servers = std::env::var("KT_TEST_BOOTSTRAP").ok()?;
        let connect = ConnectConfig {
            bootstrap: Bootstrap::Servers(servers),
            props: Properties::new(),
        };
        Some(Admin::connect(&connect).await.expect("KT_TEST_BOOTSTRAP"))
    }

    /// Polls `look` until it returns a value: a change reaches brokers one by one, and none reports when all have it.
    pub(crate) async fn eventually<T>(look: impl AsyncFn() -> Option<T>) -> T {
        for _ in 0..200 {
            if let Some(seen) = look().await {
                return seen;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        panic!("the cluster did not reach the expected state within ten seconds");
    }
}
