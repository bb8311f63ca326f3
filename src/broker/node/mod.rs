//! One broker of a cluster: its configuration, its partitions and its view of the metadata (Kafka: `BrokerServer`).

pub(crate) mod background;
pub(crate) mod forwarding;
pub(crate) mod lifecycle;
pub(crate) mod loggers;
pub(crate) mod maintenance;
pub mod release;
pub(crate) mod storage;

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use kt_formats::wire::messages::create_topics_request::{
    CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig,
};
use kt_formats::wire::messages::{AllocateProducerIdsRequest, BrokerId, CreateTopicsRequest, TopicName};
use kt_formats::wire::protocol::Request;
use parking_lot::Mutex;

use super::acl::Authorizer;
use super::api;
use super::config::{BrokerConfig, ConfigError, Endpoint, Props, SecurityProtocol, SharedConfig};
use super::controller::Controller;
use super::coordinator::{self, CoordinatorTopic};
use super::group::{GroupCoordinator, GroupCoordinatorConfig, cluster_of};
use super::link::{Link, Peer};
use super::metadata::image::config_resource;
use super::metadata::topics::NewTopic;
use super::metadata::{Delta, MetadataImage, RequestError, names};
use super::quota::Quotas;
use super::raft::{Publisher, RaftNode};
use super::replica::fetch_session::FetchSessions;
use super::replica::{ReplicaManager, checkpoints};
use super::share::SharePartitionManager;
use super::share::coordinator::ShareCoordinator;
use super::token::Tokens;
use super::txn::{NodeServices, TransactionConfig, TransactionCoordinator};
use crate::api::faults::ApiFaults;
use crate::config::{Key, key};
use crate::net::listener::Connections;
use crate::net::request_memory::RequestMemory;
use crate::node::lifecycle::Registration;
use crate::node::release::Release;
use crate::tasks::clock::Clock;
use crate::tasks::shutdown::{Shutdown, ShutdownSignal};
use kt_formats::wire::ErrorCode;

/// How long to wait for an answer from the controller.
const CONTROLLER_TIMEOUT: Duration = Duration::from_secs(5);

/// One broker of a cluster.
#[derive(Debug)]
pub struct Node {
    id: i32,
    roles: Roles,
    config: SharedConfig,
    clock: Clock,
    authorizer: Option<Authorizer>,
    quorum: Arc<RaftNode>,
    controller: Controller,
    replicas: ReplicaManager,
    groups: Arc<GroupCoordinator>,
    transactions: Arc<TransactionCoordinator>,
    shares: Arc<SharePartitionManager>,
    fetch_sessions: FetchSessions,
    connections: Connections,
    quotas: Quotas,
    tokens: Option<Tokens>,
    request_memory: RequestMemory,
    registration: Registration,
    link: Link,
    api_faults: Arc<ApiFaults>,
    /// Addresses given to clients, one per listener.
    advertised: Vec<Endpoint>,
    controller_endpoint: Option<Endpoint>,
    /// The next producer id, and the end of its block.
    producer_ids: tokio::sync::Mutex<(i64, i64)>,
    /// Levels set with `kafka-configs --entity-type broker-loggers`.
    loggers: Mutex<BTreeMap<String, String>>,
    shutdown: Shutdown,
    options: NodeOptions,
}

/// Options that are not in server.properties.
#[derive(Clone, Copy, Debug, Default)]
pub struct NodeOptions {
    pub log_to_stderr: bool,
    /// Also logs details that only help to debug the broker itself.
    pub is_verbose: bool,
    /// The Kafka release that the broker pretends to be.
    pub as_version: Option<Release>,
}

/// What a node does in its cluster (`process.roles`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Roles {
    pub is_broker: bool,
    pub is_controller: bool,
}

impl Roles {
    /// A node without `process.roles` has both.
    pub fn of(config: &BrokerConfig) -> Self {
        let roles = config.list(key!("process.roles"));
        let has = |role: &str| roles.is_empty() || roles.iter().any(|r| r == role);
        Self {
            is_broker: has("broker"),
            is_controller: has("controller"),
        }
    }
}

/// What a node is made of.
#[derive(Debug)]
pub(crate) struct Parts {
    pub id: i32,
    pub roles: Roles,
    pub quorum: Arc<RaftNode>,
    pub controller: Controller,
    pub config: SharedConfig,
    pub clock: Clock,
    pub replicas: ReplicaManager,
    pub registration: Registration,
    pub link: Link,
    pub api_faults: Arc<ApiFaults>,
    /// Addresses given to clients, one per listener.
    pub advertised: Vec<Endpoint>,
    pub controller_endpoint: Option<Endpoint>,
    pub options: NodeOptions,
}

impl Node {
    pub(super) fn new(parts: Parts) -> Result<Arc<Self>, ConfigError> {
        let config = parts.config.read().clone();
        let slots = usize::try_from(config.i64(key!("max.incremental.fetch.session.cache.slots"))).unwrap_or(0);
        let authorizer = Authorizer::new(&config)?;
        let share_sessions = usize::try_from(config.i64(key!("group.share.max.share.sessions"))).unwrap_or(0);
        let share_updates = config.i32(key!("share.coordinator.snapshot.update.records.per.snapshot"));
        let own_clock = parts.clock.clone();
        let clock: coordinator::Clock = Arc::new(move || own_clock.now_ms());
        let node = Arc::new_cyclic(|node: &Weak<Self>| Self {
            id: parts.id,
            roles: parts.roles,
            authorizer,
            groups: Arc::new(GroupCoordinator::new(
                GroupCoordinatorConfig::from(&*config),
                Arc::new(CoordinatorTopic::groups(node.clone())),
                cluster_of(node.clone()),
                clock.clone(),
            )),
            transactions: Arc::new(TransactionCoordinator::new(
                TransactionConfig::from(&*config),
                Arc::new(CoordinatorTopic::transactions(node.clone())),
                Arc::new(NodeServices(node.clone())),
                clock.clone(),
            )),
            shares: Arc::new(SharePartitionManager::new(
                node.clone(),
                ShareCoordinator::new(
                    Arc::new(CoordinatorTopic::share_states(node.clone())),
                    clock,
                    share_updates,
                ),
                share_sessions,
            )),
            fetch_sessions: FetchSessions::new(slots),
            connections: Connections::default(),
            quotas: Quotas::new(&config),
            tokens: Tokens::new(&config),
            request_memory: RequestMemory::new(config.i64(key!("queued.max.request.bytes"))),
            producer_ids: tokio::sync::Mutex::default(),
            loggers: Mutex::default(),
            shutdown: Shutdown::default(),
            quorum: parts.quorum,
            controller: parts.controller,
            config: parts.config,
            clock: parts.clock,
            replicas: parts.replicas,
            registration: parts.registration,
            link: parts.link,
            api_faults: parts.api_faults,
            advertised: parts.advertised,
            controller_endpoint: parts.controller_endpoint,
            options: parts.options,
        });
        Ok(node)
    }

    /// What this node does in its cluster.
    pub fn roles(&self) -> Roles {
        self.roles
    }

    /// The connections to other nodes.
    pub(crate) fn link(&self) -> &Link {
        &self.link
    }

    /// The faults that tests inject into the APIs.
    pub fn api_faults(&self) -> &ApiFaults {
        &self.api_faults
    }

    /// This run of the broker, as the controller knows it.
    pub(crate) fn registration(&self) -> &Registration {
        &self.registration
    }

    /// The clock of this node, which tests can step.
    pub fn clock(&self) -> &Clock {
        &self.clock
    }

    pub fn id(&self) -> i32 {
        self.id
    }

    /// The configuration now in effect.
    pub fn config(&self) -> Arc<BrokerConfig> {
        self.config.read().clone()
    }

    /// Decides what principals may do. `None` allows everything.
    pub fn authorizer(&self) -> Option<&Authorizer> {
        self.authorizer.as_ref()
    }

    /// This node as a member of the quorum.
    pub fn quorum(&self) -> &Arc<RaftNode> {
        &self.quorum
    }

    /// Changes the metadata, if this node is the active controller.
    pub fn controller(&self) -> &Controller {
        &self.controller
    }

    /// The metadata as this node knows it.
    pub fn image(&self) -> Arc<MetadataImage> {
        self.quorum.image()
    }

    pub fn replicas(&self) -> &ReplicaManager {
        &self.replicas
    }

    pub fn groups(&self) -> &Arc<GroupCoordinator> {
        &self.groups
    }

    pub fn transactions(&self) -> &Arc<TransactionCoordinator> {
        &self.transactions
    }

    /// The share partitions this broker leads.
    pub fn shares(&self) -> &Arc<SharePartitionManager> {
        &self.shares
    }

    pub fn fetch_sessions(&self) -> &FetchSessions {
        &self.fetch_sessions
    }

    pub fn connections(&self) -> &Connections {
        &self.connections
    }

    /// The Kafka release that the broker pretends to be.
    pub fn as_version(&self) -> Option<Release> {
        self.options.as_version
    }

    /// Limits the memory held by requests.
    pub fn request_memory(&self) -> &RequestMemory {
        &self.request_memory
    }

    /// The recent usage of clients, and its limits.
    pub fn quotas(&self) -> &Quotas {
        &self.quotas
    }

    /// Delegation tokens, if enabled.
    pub fn tokens(&self) -> Option<&Tokens> {
        self.tokens.as_ref()
    }

    pub fn loggers(&self) -> &Mutex<BTreeMap<String, String>> {
        &self.loggers
    }

    /// The current time in milliseconds since 1970.
    pub fn now_ms(&self) -> i64 {
        self.clock.now_ms()
    }

    pub fn shutdown_signal(&self) -> ShutdownSignal {
        self.shutdown.signal()
    }

    pub(super) fn begin_shutdown(&self) {
        self.shutdown.begin();
    }

    /// Logs something the operator should know. Embedded brokers are silent unless [`NodeOptions::log_to_stderr`] is
    /// set.
    pub fn log(&self, text: &str) {
        if self.options.log_to_stderr {
            // The text may contain names that clients chose.
            eprintln!("[broker {}] {}", self.id, kt_formats::printable::line(text));
        }
    }

    /// Logs details that only help to debug the broker itself.
    pub(crate) fn debug(&self, text: impl FnOnce() -> String) {
        if self.options.is_verbose {
            self.log(&text());
        }
    }

    pub fn advertised(&self) -> &[Endpoint] {
        &self.advertised
    }

    /// Takes over the partitions that the metadata assigns to this broker, and follows all later changes.
    pub(super) fn follow_metadata(self: &Arc<Self>) {
        self.adopt_config(&self.image());
        self.replicas
            .throttles()
            .configure(&self.config(), &self.image(), self.id);
        let publisher: Arc<dyn Publisher> = self.clone();
        self.quorum.subscribe(&publisher);
    }

    /// Sets aside directories that belong to deleted topics, and continues moves between directories. The node must
    /// have caught up with the metadata.
    pub(super) fn tidy_dirs(&self) {
        self.replicas.rename_stray_dirs().iter().for_each(|p| self.log(p));
        let problems = self.replicas.resume_moves(self.now_ms());
        problems.iter().for_each(|p| self.log(p));
    }

    /// Whether the settings for this broker, or for all brokers, differ between two images.
    fn changes_config(&self, old: &MetadataImage, new: &MetadataImage) -> bool {
        let own = |name: &str| (config_resource::BROKER, name.to_owned());
        let mine = [own(""), own(&self.id.to_string())];
        !Arc::ptr_eq(&old.configs, &new.configs) && mine.iter().any(|k| old.configs.get(k) != new.configs.get(k))
    }

    fn adopt_config(&self, image: &MetadataImage) {
        let none = Props::new();
        let props_of = |name: &str| image.config(config_resource::BROKER, name).unwrap_or(&none);
        let (current, default, own) = (self.config(), props_of(""), props_of(&self.id.to_string()));
        if (current.dynamic_default(), current.dynamic_broker()) != (default, own) {
            *self.config.write() = Arc::new(current.with_dynamic(default, own));
        }
    }

    /// Checkpoints log start offsets, so that deleted records stay deleted after a crash.
    pub fn checkpoint_log_starts(&self) {
        checkpoints::write(&self.replicas, checkpoints::CheckpointKind::LogStart);
    }

    /// Creates a topic with the broker's defaults, as when a client mentions it (`auto.create.topics.enable`) or a
    /// coordinator needs its internal topic. Does nothing if the topic exists.
    ///
    /// # Errors
    /// See [`Self::create_topic`].
    pub async fn auto_create_topic(self: &Arc<Self>, name: &str) -> Result<(), RequestError> {
        if self.image().topic(name).is_some() {
            return Ok(());
        }
        self.create_topic(&auto_topic(&self.config(), name)).await
    }

    /// Has the controller create a topic, and waits until this node knows it. Does nothing if the topic exists.
    ///
    /// # Errors
    /// The topic is invalid, there are too few brokers, or the controller does not answer.
    pub async fn create_topic(self: &Arc<Self>, topic: &NewTopic) -> Result<(), RequestError> {
        let config = |(name, value): (&String, &String)| {
            CreatableTopicConfig::default()
                .with_name(name.clone().into())
                .with_value(Some(value.clone().into()))
        };
        let assignment = |(partition, replicas): &(i32, Vec<i32>)| {
            CreatableReplicaAssignment::default()
                .with_partition_index(*partition)
                .with_broker_ids(replicas.iter().map(|id| BrokerId(*id)).collect())
        };
        let wanted = CreatableTopic::default()
            .with_name(TopicName(topic.name.clone().into()))
            .with_num_partitions(topic.partitions)
            .with_replication_factor(topic.replication_factor)
            .with_assignments(topic.assignments.iter().map(assignment).collect())
            .with_configs(topic.configs.iter().map(config).collect());
        let request = CreateTopicsRequest::default().with_topics(vec![wanted]);
        let response = self.call_controller(&request).await?;
        if let Some(result) = response.topics.first() {
            match ErrorCode::from(result.error_code) {
                ErrorCode::NONE | ErrorCode::TOPIC_ALREADY_EXISTS => {}
                code => {
                    let message = result.error_message.as_ref().map(ToString::to_string);
                    return Err(RequestError { code, message });
                }
            }
        }
        let mut status = self.quorum.watch();
        while self.image().topic(&topic.name).is_none() {
            if tokio::time::timeout(CONTROLLER_TIMEOUT, status.changed())
                .await
                .is_err()
            {
                return Err(ErrorCode::REQUEST_TIMED_OUT.into());
            }
        }
        Ok(())
    }

    /// Sends a request to the active controller, whichever node that is.
    ///
    /// # Errors
    /// NETWORK_EXCEPTION if there is no active controller, or it does not answer.
    pub(crate) async fn call_controller<R: Request>(
        self: &Arc<Self>,
        request: &R,
    ) -> Result<R::Response, RequestError> {
        let Some(peer) = self.active_controller().await? else {
            return api::call_locally(self, request).await;
        };
        let called = self.link.call(&peer, request, CONTROLLER_TIMEOUT).await;
        called.map_err(|e| network_error(format!("controller {} at {}:{}: {e}", peer.id, peer.host, peer.port)))
    }

    /// Waits until there is an active controller. Returns where it listens, or `None` if it is this node.
    async fn active_controller(&self) -> Result<Option<Peer>, RequestError> {
        let mut status = self.quorum.watch();
        let leader = status.wait_for(|s| s.leader_id.is_some());
        let leader = tokio::time::timeout(CONTROLLER_TIMEOUT, leader).await;
        let leader = leader.ok().and_then(|status| status.ok()?.leader_id);
        let leader = leader.ok_or_else(|| network_error("there is no active controller".to_owned()))?;
        if leader == self.id {
            return Ok(None);
        }
        let peer = self.controller_peer(leader);
        peer.map(Some)
            .ok_or_else(|| network_error(format!("the address of controller {leader} is unknown")))
    }

    /// Where a controller listens.
    pub(crate) fn controller_peer(&self, id: i32) -> Option<Peer> {
        let (host, port) = self.quorum.address(id).or_else(|| {
            let registered = self.image().controllers.get(&id)?.end_points.first()?.clone();
            Some((registered.host, registered.port))
        })?;
        Some(Peer::controller(&self.config(), id, (host, port)))
    }

    /// All controllers that may know who is active.
    pub(crate) fn controller_peers(&self) -> Vec<Peer> {
        let config = self.config();
        let known = self
            .quorum
            .voters()
            .into_keys()
            .filter_map(|id| self.controller_peer(id));
        let servers = config.quorum_bootstrap_servers().into_iter();
        let bootstrap = servers.map(|address| Peer::controller(&config, -1, address));
        let is_me = |peer: &Peer| {
            let mine = self.controller_endpoint.as_ref();
            peer.id == self.id || mine.is_some_and(|e| (&e.host, e.port) == (&peer.host, peer.port))
        };
        known.chain(bootstrap).filter(|peer| !is_me(peer)).collect()
    }

    /// Where another broker listens for this one, if it is registered.
    pub(crate) fn broker_peer(&self, id: i32) -> Option<Peer> {
        let image = self.image();
        let config = self.config();
        let endpoint = image.brokers.get(&id)?.listener(config.inter_broker_listener())?;
        Some(Peer {
            id,
            host: endpoint.host.clone(),
            port: endpoint.port,
            listener: endpoint.name.clone(),
            protocol: SecurityProtocol::by_id(endpoint.security_protocol)?,
        })
    }

    /// Where this node listens as a controller.
    pub(crate) fn controller_endpoint(&self) -> Option<Endpoint> {
        self.controller_endpoint.clone()
    }

    /// The name of the controllers' listeners.
    pub(crate) fn controller_listener(&self) -> Option<String> {
        self.config().controller_listener()
    }

    /// How long to wait for the quorum's members (`controller.quorum.request.timeout.ms`).
    pub(crate) fn quorum_timeout(&self) -> Duration {
        let ms = self.config().i64(key!("controller.quorum.request.timeout.ms"));
        Duration::from_millis(u64::try_from(ms).unwrap_or(0))
    }

    /// Whether this controller becomes a voter by itself (KIP-1186).
    pub(crate) fn joins_quorum(&self) -> bool {
        self.config().bool(key!("controller.quorum.auto.join.enable"))
    }

    /// Allocates an unused producer id.
    ///
    /// # Errors
    /// The controller does not allocate a new block.
    pub async fn next_producer_id(self: &Arc<Self>) -> Result<i64, RequestError> {
        let mut block = self.producer_ids.lock().await;
        if block.0 == block.1 {
            let request = AllocateProducerIdsRequest::default()
                .with_broker_id(BrokerId(self.id))
                .with_broker_epoch(self.registration.epoch());
            let response = self.call_controller(&request).await?;
            ErrorCode::from(response.error_code).into_result()?;
            let first = response.producer_id_start.0;
            *block = (first, first + i64::from(response.producer_id_len));
        }
        block.0 += 1;
        Ok(block.0 - 1)
    }
}

impl Publisher for Node {
    fn prepare(&self, old: &MetadataImage, new: &Arc<MetadataImage>) {
        self.prepare_delta(old, new, &Delta::between(old, new));
    }

    fn publish(&self, old: &MetadataImage, new: &Arc<MetadataImage>) {
        self.publish_delta(old, new, &Delta::between(old, new));
    }

    fn prepare_delta(&self, old: &MetadataImage, new: &Arc<MetadataImage>, delta: &Delta) {
        if self.changes_config(old, new) {
            self.adopt_config(new);
        }
        let problems = self
            .replicas
            .apply_delta(&self.config(), (old, new), delta, self.now_ms());
        problems.iter().for_each(|p| self.log(p));
    }

    fn publish_delta(&self, old: &MetadataImage, new: &Arc<MetadataImage>, delta: &Delta) {
        self.groups.on_delta(old, new, delta);
        if old.topic(names::TRANSACTION_STATE) != new.topic(names::TRANSACTION_STATE) {
            self.transactions.on_leadership_changed();
        }
        self.shares.on_delta(old, new, delta);
        if Arc::ptr_eq(&old.configs, &new.configs) {
            return;
        }
        let config = self.config();
        if self.changes_config(old, new) {
            self.replicas.notify_dirs_changed();
            self.replicas.update_configs(&config, new, |_| true);
        } else {
            let topics = delta.topic_configs.iter().filter_map(|name| new.topic(name));
            topics.for_each(|topic| self.replicas.update_topic_config(&config, new, topic));
        }
        self.replicas.throttles().configure(&config, new, self.id);
    }
}

fn network_error(why: String) -> RequestError {
    RequestError::new(ErrorCode::NETWORK_EXCEPTION, why)
}

/// Settings of an automatically created topic. The internal topics of coordinators have their own settings (Kafka:
/// `AutoTopicCreationManager`).
fn auto_topic(config: &BrokerConfig, name: &str) -> NewTopic {
    let factor = |key: Key| i16::try_from(config.i64(key)).unwrap_or(1);
    let props = |pairs: &[(&str, String)]| pairs.iter().map(|(k, v)| ((*k).to_owned(), v.clone())).collect();
    let base = NewTopic {
        name: name.to_owned(),
        partitions: -1,
        replication_factor: -1,
        ..NewTopic::default()
    };
    match name {
        names::GROUP_METADATA => NewTopic {
            partitions: config.i32(key!("offsets.topic.num.partitions")),
            replication_factor: factor(key!("offsets.topic.replication.factor")),
            configs: props(&[
                ("cleanup.policy", "compact".to_owned()),
                ("compression.type", "producer".to_owned()),
                (
                    "segment.bytes",
                    config.i64(key!("offsets.topic.segment.bytes")).to_string(),
                ),
            ]),
            ..base
        },
        names::TRANSACTION_STATE => NewTopic {
            partitions: config.i32(key!("transaction.state.log.num.partitions")),
            replication_factor: factor(key!("transaction.state.log.replication.factor")),
            configs: props(&[
                ("cleanup.policy", "compact".to_owned()),
                ("compression.type", "uncompressed".to_owned()),
                (
                    "min.insync.replicas",
                    config.i64(key!("transaction.state.log.min.isr")).to_string(),
                ),
                (
                    "segment.bytes",
                    config.i64(key!("transaction.state.log.segment.bytes")).to_string(),
                ),
                ("unclean.leader.election.enable", "false".to_owned()),
            ]),
            ..base
        },
        names::SHARE_GROUP_STATE => NewTopic {
            partitions: config.i32(key!("share.coordinator.state.topic.num.partitions")),
            replication_factor: factor(key!("share.coordinator.state.topic.replication.factor")),
            configs: props(&[
                ("cleanup.policy", "delete".to_owned()),
                ("compression.type", "producer".to_owned()),
                (
                    "min.insync.replicas",
                    config.i64(key!("share.coordinator.state.topic.min.isr")).to_string(),
                ),
                ("retention.ms", "-1".to_owned()),
                (
                    "segment.bytes",
                    config
                        .i64(key!("share.coordinator.state.topic.segment.bytes"))
                        .to_string(),
                ),
            ]),
            ..base
        },
        _ => base,
    }
}
