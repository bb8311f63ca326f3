//! What a handler knows about a request apart from its body (Kafka: `RequestContext`).

use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::sync::{Arc, LazyLock, OnceLock};

use kt_formats::wire::api::ApiKey;
use kt_formats::wire::protocol::StrBytes;
use parking_lot::Mutex;

use crate::acl::authorizer::Requester;
use crate::acl::binding::{CLUSTER_NAME, acl_resource};
use crate::config::SecurityProtocol;
use crate::metadata::{MetadataImage, RequestError};
use crate::net::request_memory::Reservation;
use crate::node::Node;
use crate::quota::Client;
use crate::replica::{Partition, ReplicaManager};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

pub use crate::acl::operation::Operation;

/// A resource that ACLs protect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Resource<'a> {
    Cluster,
    Topic(&'a str),
    Group(&'a str),
    TransactionalId(&'a str),
    DelegationToken(&'a str),
    /// A principal, `TYPE:NAME`.
    User(&'a str),
}

impl<'a> Resource<'a> {
    /// Returns the type's code and the name used in ACLs.
    fn pattern(self) -> (i8, &'a str) {
        match self {
            Self::Cluster => (acl_resource::CLUSTER, CLUSTER_NAME),
            Self::Topic(name) => (acl_resource::TOPIC, name),
            Self::Group(name) => (acl_resource::GROUP, name),
            Self::TransactionalId(name) => (acl_resource::TRANSACTIONAL_ID, name),
            Self::DelegationToken(name) => (acl_resource::DELEGATION_TOKEN, name),
            Self::User(name) => (acl_resource::USER, name),
        }
    }

    /// Returns the error for a client without permission.
    fn authorization_error(self) -> ErrorCode {
        match self {
            Self::Cluster => ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
            Self::Topic(_) => ErrorCode::TOPIC_AUTHORIZATION_FAILED,
            Self::Group(_) => ErrorCode::GROUP_AUTHORIZATION_FAILED,
            Self::TransactionalId(_) => ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
            Self::DelegationToken(_) | Self::User(_) => ErrorCode::DELEGATION_TOKEN_AUTHORIZATION_FAILED,
        }
    }

    /// Returns the operations that apply to the resource (Kafka: `AclEntry.supportedOperations`).
    fn operations(self) -> &'static [Operation] {
        use Operation::{
            Alter, AlterConfigs, ClusterAction, Create, CreateTokens, Delete, Describe, DescribeConfigs,
            DescribeTokens, IdempotentWrite, Read, TwoPhaseCommit, Write,
        };
        match self {
            Self::Topic(_) => &[
                Read,
                Write,
                Create,
                Describe,
                Delete,
                Alter,
                DescribeConfigs,
                AlterConfigs,
            ],
            Self::Group(_) => &[Read, Describe, Delete, DescribeConfigs, AlterConfigs],
            Self::Cluster => &[
                Create,
                ClusterAction,
                DescribeConfigs,
                AlterConfigs,
                IdempotentWrite,
                Alter,
                Describe,
            ],
            Self::TransactionalId(_) => &[Describe, Write, TwoPhaseCommit],
            Self::DelegationToken(_) => &[Describe],
            Self::User(_) => &[CreateTokens, DescribeTokens],
        }
    }
}

/// The principal of a client that did not authenticate.
pub const ANONYMOUS: &str = "User:ANONYMOUS";

/// The listener, peer and principal of a connection, shared by all of its requests.
#[derive(Debug, Clone)]
pub struct ConnectionInfo {
    /// Unique within this process.
    pub id: u64,
    /// The listener's name in upper case.
    pub listener: String,
    pub peer: SocketAddr,
    pub protocol: SecurityProtocol,
    /// `User:NAME`; `User:ANONYMOUS` without authentication.
    pub principal: String,
    /// Whether the client logged in with a delegation token.
    pub token_authenticated: bool,
    /// Whether the listener is for controllers and brokers.
    pub is_controller: bool,
    /// Whether this node is its own client, which may do everything.
    pub is_trusted: bool,
}

impl ConnectionInfo {
    /// For requests that a node sends to itself.
    pub(crate) fn internal() -> Arc<Self> {
        static INFO: LazyLock<Arc<ConnectionInfo>> = LazyLock::new(|| {
            Arc::new(ConnectionInfo {
                id: 0,
                listener: String::new(),
                peer: SocketAddr::from(([127, 0, 0, 1], 0)),
                protocol: SecurityProtocol::Plaintext,
                principal: ANONYMOUS.to_owned(),
                token_authenticated: false,
                is_controller: true,
                is_trusted: true,
            })
        });
        INFO.clone()
    }
}

/// A request in progress.
#[derive(Debug)]
pub struct RequestContext {
    pub node: Arc<Node>,
    pub connection: Arc<ConnectionInfo>,
    pub api_key: ApiKey,
    pub api_version: i16,
    pub correlation_id: i32,
    pub client_id: Option<StrBytes>,
    /// Length of the request without its header.
    pub body_bytes: usize,
    no_response: AtomicBool,
    close: AtomicBool,
    /// The error that a test wants instead of an answer.
    refusal: OnceLock<ErrorCode>,
    /// How long the client must pause, in milliseconds.
    throttle_ms: AtomicI64,
    /// The memory reserved for the request's bytes.
    memory: Mutex<Option<Reservation>>,
}

impl RequestContext {
    pub fn new(
        node: Arc<Node>,
        connection: Arc<ConnectionInfo>,
        api_key: ApiKey,
        header: &kt_formats::wire::messages::RequestHeader,
    ) -> Self {
        Self {
            node,
            connection,
            api_key,
            api_version: header.request_api_version,
            correlation_id: header.correlation_id,
            client_id: header.client_id.clone(),
            body_bytes: 0,
            throttle_ms: AtomicI64::new(0),
            no_response: AtomicBool::new(false),
            close: AtomicBool::new(false),
            refusal: OnceLock::new(),
            memory: Mutex::default(),
        }
    }

    pub fn with_body_bytes(mut self, body_bytes: usize) -> Self {
        self.body_bytes = body_bytes;
        self
    }

    /// Checks that the client may manage delegation tokens: it must be authenticated, and not by a token.
    ///
    /// # Errors
    /// [`ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED`].
    pub fn check_token_request(&self) -> Result<(), ErrorCode> {
        let is_authenticated = match self.connection.protocol {
            SecurityProtocol::Plaintext => false,
            SecurityProtocol::Ssl => self.principal() != ANONYMOUS,
            SecurityProtocol::SaslPlaintext | SecurityProtocol::SaslSsl => true,
        };
        if is_authenticated && !self.connection.token_authenticated {
            Ok(())
        } else {
            Err(ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED)
        }
    }

    /// Keeps the memory reserved for the request until [`RequestContext::release_memory`] or the end of the request.
    pub fn with_memory(self, memory: Reservation) -> Self {
        *self.memory.lock() = Some(memory);
        self
    }

    /// Releases the memory reserved for the request. Call this once the request is decoded.
    pub fn release_memory(&self) {
        self.memory.lock().take();
    }

    /// The client id, or an empty string.
    pub fn client_id(&self) -> &str {
        self.client_id.as_deref().unwrap_or_default()
    }

    /// The client's address in the form that Kafka shows for group members: `/127.0.0.1`.
    pub fn client_host(&self) -> String {
        format!("/{}", self.connection.peer.ip())
    }

    pub fn principal(&self) -> &str {
        &self.connection.principal
    }

    pub fn image(&self) -> Arc<MetadataImage> {
        self.node.image()
    }

    pub fn replicas(&self) -> &ReplicaManager {
        self.node.replicas()
    }

    /// Returns the partition if this broker leads it.
    ///
    /// # Errors
    /// [`ErrorCode::UNKNOWN_TOPIC_OR_PARTITION`], [`ErrorCode::NOT_LEADER_OR_FOLLOWER`].
    pub fn leader(&self, topic: &str, partition: i32) -> Result<Arc<Partition>, ErrorCode> {
        self.replicas().leader(&TopicPartition::new(topic, partition))
    }

    /// Checks that a feature is on. Its level was chosen when the cluster was formatted, or with `kafka-features.sh`.
    ///
    /// # Errors
    /// [`ErrorCode::UNSUPPORTED_VERSION`].
    pub fn check_feature(&self, name: &str) -> Result<(), ErrorCode> {
        match self.image().features.contains_key(name) {
            true => Ok(()),
            false => Err(ErrorCode::UNSUPPORTED_VERSION),
        }
    }

    /// Checks that the principal may perform an operation. Without an authorizer everything is allowed.
    ///
    /// # Errors
    /// The resource's `*_AUTHORIZATION_FAILED`, with the default message.
    pub fn authorize(&self, operation: Operation, resource: Resource<'_>) -> Result<(), RequestError> {
        if self.may(operation, resource) {
            Ok(())
        } else {
            Err(self.authorization_error(resource).into())
        }
    }

    /// The error for a client without permission.
    pub fn authorization_error(&self, resource: Resource<'_>) -> ErrorCode {
        self.refusal.get().copied().unwrap_or(resource.authorization_error())
    }

    /// Refuses everything that the client asks for, with this error. See [`crate::api::faults`].
    pub(crate) fn refuse_with(&self, error: ErrorCode) {
        let _ = self.refusal.set(error);
    }

    pub(crate) fn is_refused(&self) -> bool {
        self.refusal.get().is_some()
    }

    /// Like [`Self::authorize`], for callers that filter silently.
    pub fn may(&self, operation: Operation, resource: Resource<'_>) -> bool {
        if self.is_refused() {
            return false;
        }
        let Some(authorizer) = self.node.authorizer().filter(|_| !self.connection.is_trusted) else {
            return true;
        };
        authorizer.is_allowed(&self.image().acls, self.requester(), operation, resource.pattern())
    }

    /// Whether the principal may write to any topic at all, which entitles it to a producer id (KIP-679).
    pub fn may_write_any_topic(&self) -> bool {
        if self.is_refused() {
            return false;
        }
        let Some(authorizer) = self.node.authorizer() else {
            return true;
        };
        let acls = &self.image().acls;
        authorizer.is_allowed_on_any(acls, self.requester(), Operation::Write, acl_resource::TOPIC)
    }

    /// Returns what the principal may do with a resource, as the bit field of responses (KIP-430).
    pub fn authorized_operations(&self, resource: Resource<'_>) -> i32 {
        let allowed = resource.operations().iter().filter(|op| self.may(**op, resource));
        allowed.fold(0, |bits, op| bits | 1 << (*op as i32))
    }

    /// Returns what the principal may do with the cluster, or 0 if it may not describe it.
    pub fn cluster_authorized_operations(&self) -> i32 {
        if self.may(Operation::Describe, Resource::Cluster) {
            self.authorized_operations(Resource::Cluster)
        } else {
            0
        }
    }

    fn requester(&self) -> Requester<'_> {
        Requester {
            principal: self.principal(),
            host: self.connection.peer.ip().to_canonical(),
        }
    }

    /// The client as quotas see it.
    pub fn quota_client(&self) -> Client<'_> {
        let principal = self.principal();
        Client {
            user: principal.split_once(':').map_or(principal, |(_, name)| name),
            client_id: self.client_id(),
        }
    }

    /// Throttles the client for `ms` after this request, unless it is already throttled for longer.
    pub fn throttle(&self, ms: i64) {
        self.throttle_ms.fetch_max(ms, Ordering::Relaxed);
    }

    pub fn throttle_ms(&self) -> i64 {
        self.throttle_ms.load(Ordering::Relaxed)
    }

    /// Charges a change of `partitions` partitions to the client's quota. Clients that know the error, from version
    /// `strict_since` on, are refused while over quota. Older ones are only throttled (KIP-599).
    ///
    /// # Errors
    /// [`ErrorCode::THROTTLING_QUOTA_EXCEEDED`].
    pub fn record_mutation(&self, partitions: usize, strict_since: i16) -> Result<(), RequestError> {
        let strict = self.api_version >= strict_since;
        let now_ms = self.node.now_ms();
        let quotas = self.node.quotas();
        match quotas.record_mutations(&self.image(), self.quota_client(), (partitions, strict), now_ms) {
            Ok(ms) => {
                self.throttle(ms);
                Ok(())
            }
            Err(ms) => {
                self.throttle(ms);
                Err(ErrorCode::THROTTLING_QUOTA_EXCEEDED.into())
            }
        }
    }

    /// Suppresses the response (Produce with acks=0).
    pub fn suppress_response(&self) {
        self.no_response.store(true, Ordering::Relaxed);
    }

    pub fn is_response_suppressed(&self) -> bool {
        self.no_response.load(Ordering::Relaxed)
    }

    /// Closes the connection after this request: the only way to report an error without a response.
    pub fn close_connection(&self) {
        self.close.store(true, Ordering::Relaxed);
    }

    pub fn is_closing(&self) -> bool {
        self.close.load(Ordering::Relaxed)
    }
}
