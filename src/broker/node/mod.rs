//! One broker of a cluster: its configuration, its partitions and its view of the metadata (Kafka: `BrokerServer`).
//!
//! `Node` only holds the parts of a node. `assembly` builds them, and the tasks that use a node are kept apart from the
//! types that it holds. Coordinators see the node through traits; only share partitions refer to it directly.
//!
//! A broker registers and sends heartbeats in `lifecycle`. It forwards a client's request to the active controller in
//! an Envelope, with the client's own identity (`forwarding`). The partitions that a new metadata image assigns to the
//! node are opened before anybody sees that image (`publishing`). If a log directory fails, its partitions get other
//! leaders and the broker serves the rest (`storage`).

pub(crate) mod assembly;
pub(crate) mod background;
mod controller_calls;
pub(crate) mod forwarding;
pub(crate) mod initial_topics;
pub(crate) mod lifecycle;
pub(crate) mod log;
pub(crate) mod loggers;
pub(crate) mod maintenance;
pub(crate) mod news;
mod publishing;
mod readiness;
pub(crate) mod registration;
pub mod release;
pub(crate) mod storage;

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use kt_formats::wire::api::ApiKey;
use parking_lot::Mutex;

use super::acl::Authorizer;
use super::config::{BrokerConfig, Endpoint, SecurityProtocol, SharedConfig};
use super::controller::Controller;
use super::group::GroupCoordinator;
use super::link::{Link, Peer};
use super::metadata::MetadataImage;
use super::quota::Quotas;
use super::raft::RaftNode;
use super::replica::fetch_session::FetchSessions;
use super::replica::{ReplicaManager, checkpoints};
use super::share::SharePartitionManager;
use super::token::Tokens;
use super::txn::TransactionCoordinator;
use crate::api::faults::ApiFaults;
use crate::config::key;
use crate::net::connections::Connections;
use crate::net::request_memory::RequestMemory;
use crate::node::registration::Registration;
use crate::node::release::Release;
use crate::tasks::clock::Clock;
use crate::tasks::shutdown::{Shutdown, ShutdownSignal};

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
    /// The APIs of which a client has sent an unsupported version.
    refused_apis: Mutex<HashSet<ApiKey>>,
    /// Whether the broker serves its connections. Until then, their requests wait.
    is_ready: tokio::sync::watch::Sender<bool>,
    shutdown: Shutdown,
    options: NodeOptions,
}

/// Options that are not in server.properties.
#[derive(Clone, Copy, Debug, Default)]
pub struct NodeOptions {
    /// Also writes the log to stderr, for programs without a `tracing` subscriber.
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

impl Node {
    /// What this node does in its cluster.
    pub fn roles(&self) -> Roles {
        self.roles
    }

    pub(crate) fn is_first_refusal(&self, api: ApiKey) -> bool {
        self.refused_apis.lock().insert(api)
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

    /// The level of a feature, as far as the release that the broker acts as has it.
    pub(crate) fn feature_level(&self, feature: &str) -> i16 {
        let level = self.image().features.get(feature).copied().unwrap_or(0);
        self.config().limit_level(feature, level)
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

    /// Logs something the operator should know, as a `tracing` warning. It also goes to stderr if
    /// [`NodeOptions::log_to_stderr`] is set.
    pub fn log(&self, text: &str) {
        self.logger().warn(text);
    }

    /// Logs details that only help to debug the broker itself.
    pub(crate) fn debug(&self, text: impl FnOnce() -> String) {
        self.logger().debug(text);
    }

    fn logger(&self) -> log::Log {
        log::Log {
            broker: self.id,
            options: self.options,
        }
    }

    pub fn advertised(&self) -> &[Endpoint] {
        &self.advertised
    }

    /// Sets aside directories that belong to deleted topics, and continues moves between directories. The node must
    /// have caught up with the metadata.
    pub(super) fn tidy_dirs(&self) {
        self.replicas.rename_stray_dirs().iter().for_each(|p| self.log(p));
        let problems = self.replicas.resume_moves(self.now_ms());
        problems.iter().for_each(|p| self.log(p));
    }

    /// Checkpoints log start offsets, so that deleted records stay deleted after a crash.
    pub fn checkpoint_log_starts(&self) {
        checkpoints::write(&self.replicas, checkpoints::CheckpointKind::LogStart);
    }

    /// Where a controller listens. A registration comes last, because it may be that of an earlier start.
    pub(crate) fn controller_peer(&self, id: i32) -> Option<Peer> {
        let own = self.controller_endpoint.as_ref().filter(|_| id == self.id);
        let known = own
            .map(|e| (e.host.clone(), e.port))
            .or_else(|| self.quorum.address(id));
        let (host, port) = known.or_else(|| {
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
    #[doc(hidden)]
    pub fn controller_endpoint(&self) -> Option<Endpoint> {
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
}
