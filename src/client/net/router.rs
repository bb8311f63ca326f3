//! Sends a request to the right node of a cluster, and retries it (Kafka: `KafkaAdminClient`).
//!
//! A *call* is one request together with its retries. The deadline in its [`CallSpec`] covers everything: fetching
//! metadata, connecting, waiting for responses, and the exponential backoff between attempts.
//!
//! Start reading at [`Router::call`]. Each attempt picks a node from the cached metadata, gets a connection, checks
//! that the connection has reached that node, and sends the request. The caller then returns a [`Verdict`] on the
//! response. The `nodes` module fetches the metadata and opens the connections. The metadata here is a *view*: the
//! cluster's id, its controller and its nodes, without any topics.
//!
//! The router does not know partition leaders or coordinators. Callers look those up, try the call once
//! ([`Admin::once`](crate::admin::Admin::once)), and repeat the lookup if the call fails.
//!
//! Two helpers keep the user informed, and do not affect where a request goes. The [`Observer`] learns whether the
//! cluster can be reached, and a *listener*, usually the command line, reads its reports. A `Wait` records what one
//! call is waiting for, so that a slow call can be explained.

mod nodes;
mod prefetch;
#[cfg(test)]
mod tests;

use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

#[doc(hidden)]
pub use self::nodes::first_answer;
use self::nodes::{Connected, Nodes};
pub(crate) use self::prefetch::producer_id_request;
use super::backoff::Backoff;
use super::cache::MetadataCache;
use super::cluster::Cluster;
use super::cluster_id::{OnOtherCluster, other_cluster};
use super::metadata::Prefetch;
use super::readings::{Question, Readings};
use crate::changes::{Changes, is_change};
use crate::diagnostics::pending_calls::Wait;
use crate::net::route::Route;
use crate::wording;
use bytes::{Bytes, BytesMut};
use kt_formats::boxed;
use kt_formats::wire::login::unblock;

use kt_formats::wire::api::ApiKey;
use kt_formats::wire::messages::InitProducerIdResponse;
use kt_formats::wire::protocol::{Request, VersionRange};
use tokio::time::Instant;

use crate::config::{Address, ClientConfig};
use crate::error::ApiError;
use crate::net::conn::{ApiRange, Conn, ConnSettings, Timeouts};
use crate::net::probe::Servers;
use crate::net::reach::Observer;
pub use crate::net::view::{NodeInfo, View};
use crate::too_old;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::frame::{self, FrameError};

/// The node a call goes to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Target {
    /// Whichever node responds first.
    Any,
    /// The active controller (or the broker that forwards to it).
    Controller,
    /// Only this node.
    Node(i32),
}

/// The name, target and deadline of a call. Timeout messages contain the name, as in Kafka's Admin.
#[derive(Clone, Copy, Debug)]
pub struct CallSpec {
    pub name: &'static str,
    pub target: Target,
    pub deadline: Instant,
    /// The request versions that the caller can use, inclusive. An older version may lack a field, and a newer version
    /// may require topic ids where the caller has only names.
    pub versions: VersionRange,
}

pub const ANY_VERSION: VersionRange = VersionRange { min: 0, max: i16::MAX };

/// What to do after a response.
#[derive(Clone, Debug)]
pub enum Verdict {
    Done,
    /// Retry at the same node after a backoff.
    Retry(ApiError),
    /// Like `Retry`, but with fresh metadata: the request went to the wrong node.
    Relocate(ApiError),
}

impl Verdict {
    /// Retries after a retriable error code. Any other code ends the call, and the caller finds it in the response.
    pub fn of_code(code: i16) -> Verdict {
        match ErrorCode::from(code) {
            ErrorCode::NOT_CONTROLLER => Verdict::Relocate(ErrorCode::NOT_CONTROLLER.into()),
            code if code.is_retriable() => Verdict::Retry(code.into()),
            _ => Verdict::Done,
        }
    }
}

/// Encodes a request. The arguments are the API version, the correlation id and the client id.
type Encode<'a> = dyn Fn(i16, i32, &str) -> Result<BytesMut, FrameError> + Send + Sync + 'a;

/// Sends the calls of an `Admin`. Clones share connections and metadata.
#[derive(Clone, Debug)]
pub struct Router {
    nodes: Arc<Nodes>,
    /// Counts the requests that may change the cluster, and their responses.
    changes: Arc<Changes>,
    is_read_only: bool,
    /// Whether a call ends with its first failure, because the caller has a better way to retry.
    tries_once: bool,
    /// Whether a repeated request gets the earlier response from the [`Readings`].
    reads_once: bool,
    /// If set, calls for [`Target::Any`] go to this node.
    only_node: Option<i32>,
    /// If set, calls fail while the metadata is that of another cluster.
    only_cluster: Option<Arc<str>>,
    /// If present, every call fails without being sent, and sets the flag to show that a call was attempted.
    offline: Option<Arc<AtomicBool>>,
}

impl Router {
    /// Resolves the bootstrap addresses. Does not connect.
    ///
    /// # Errors
    /// `ConfigException: No resolvable bootstrap urls given in bootstrap.servers`.
    #[boxed]
    pub async fn new(mut config: ClientConfig) -> Result<Self, ApiError> {
        let settings = ConnSettings::new(&config);
        let observer = config.props.observer();
        let route = Route::of(&config.props)?;

        // If `settings` is an error, it is only returned at the end of this function, because the error about
        // unresolvable bootstrap servers takes precedence.
        if let Ok(settings) = &settings {
            // A tunnel is opened before any timeout starts, because the user may have to type a password.
            if !route.is_direct() {
                let route = route.clone();
                let servers = config.bootstrap.clone();
                unblock(move || route.prepare(&servers)).await??;
            }
            observer.started(&Servers::new(&config, settings.clone()), &route);
        }

        let (resolvable, warnings) = resolvable_servers(&config.bootstrap, &route).await;

        // If no name resolves, that is an error, unless the command is listening to the observer and waits for the
        // cluster's first response (`is_awaited`). The client then keeps all names and keeps trying.
        if !resolvable.is_empty() {
            config.bootstrap = resolvable;
            config.warnings.extend(warnings);
        } else if !observer.is_awaited() {
            let text = "No resolvable bootstrap urls given in bootstrap.servers";
            return Err(ApiError::kafka("Failed to create new KafkaAdminClient").caused_by(ApiError::config(text)));
        }

        // Clients of the same cluster share its connection pool and its metadata cache.
        let cluster = observer.0.clusters.lock().join(&config.props);
        Ok(Self::with_settings(config, settings?, route, cluster))
    }

    pub(crate) fn with_settings(
        config: ClientConfig,
        settings: ConnSettings,
        route: Route,
        cluster: Arc<Cluster>,
    ) -> Self {
        Self {
            nodes: Arc::new(Nodes::new(config, settings, route, cluster)),
            changes: Arc::default(),
            is_read_only: false,
            tries_once: false,
            reads_once: false,
            only_node: None,
            only_cluster: None,
            offline: None,
        }
    }

    /// Requests metadata until a node responds, for as long as the listener of the [`Observer`] waits for the cluster.
    /// This wait does not count against the timeout of the first call.
    pub async fn wait_for_first_answer(&self) {
        // Nobody waits for a first answer here, so the prefetch is left for the client's first call to send.
        if !self.observer().is_awaited() && self.cache().last_view().is_none() {
            return;
        }

        let mut backoff = self.backoff().for_connecting();
        // The command may have asked for topics to be fetched along with the first metadata.
        let mut prefetch = self.observer().0.prefetch.lock().take();

        while self.observer().is_awaited() {
            // Rejected credentials are not sent again, because directory services lock an account after a few wrong
            // passwords. The listener is about to report the rejection.
            if self.observer().rejected_credentials().is_none() {
                match self.nodes.refresh(None, prefetch.take().as_ref()).await {
                    Err(e) if !e.is_refusal() => self.observer().failed(),
                    // Both metadata and a definite refusal show that a node responds. The next call will get the same
                    // refusal, and return it as its error.
                    _ => return self.observer().reached(),
                }
            }

            backoff.wait().await;
        }
    }

    /// Returns the next broker, in order of id, after the broker that serves this client's metadata.
    ///
    /// A broker that is cut off from the controller keeps serving stale metadata. The client can only notice that by
    /// comparing with another broker.
    pub(crate) fn other_broker(&self) -> Option<i32> {
        let view = self.cache().last_view()?;
        let current = (*self.nodes.preferred.lock())?;

        let higher_ids = view.nodes.keys().filter(|id| **id > current);
        let mut wrapping_around = higher_ids.chain(view.nodes.keys()).copied();
        wrapping_around.find(|id| *id != current)
    }

    /// Sends later calls for [`Target::Any`] to [`Self::other_broker`].
    pub(crate) fn switch_broker(&self) {
        if let Some(other) = self.other_broker() {
            *self.nodes.preferred.lock() = Some(other);
        }
    }

    pub(crate) fn cache(&self) -> &MetadataCache {
        &self.nodes.cluster.cache
    }

    pub(crate) fn take_prefetched_producer_id(&self) -> Option<InitProducerIdResponse> {
        self.nodes.cluster.prefetched_producer_id.lock().take()
    }

    /// Whether the cluster responds as fast as within a data center.
    pub(crate) fn is_near(&self) -> bool {
        self.nodes.cluster.pool.is_near()
    }

    pub(crate) fn round_trip(&self) -> Duration {
        self.nodes.cluster.pool.round_trip()
    }

    pub fn config(&self) -> &ClientConfig {
        &self.nodes.config
    }

    pub(crate) fn backoff(&self) -> Backoff {
        self.nodes.backoff
    }

    /// Whether a connection of [`Router::exclusive`] should still be used.
    pub(crate) fn is_usable(&self, conn: &Conn) -> bool {
        self.nodes.borrower.can_use(conn)
    }

    pub(crate) fn observer(&self) -> &Observer {
        &self.nodes.observer
    }

    /// Returns a router that refuses requests that may change the cluster.
    pub(crate) fn read_only(self) -> Self {
        Self {
            is_read_only: true,
            ..self
        }
    }

    /// Returns a router for a command that begins now, and asks each question once.
    pub(crate) fn reading_once(self) -> Self {
        self.nodes.cluster.readings.begin();

        Self {
            reads_once: true,
            ..self
        }
    }

    /// `None` if this router has to ask the cluster. One for a single node is meant to show what that node says now.
    pub(crate) fn readings(&self) -> Option<&Readings> {
        let readings = &self.nodes.cluster.readings;

        (self.reads_once && self.only_node.is_none() && !readings.has_ended()).then_some(readings)
    }

    pub(crate) fn forget_readings(&self) {
        self.nodes.cluster.readings.forget();
    }

    /// Returns a router for requests that only validate. It neither refuses nor counts them as changes.
    pub(crate) fn validating(self) -> Self {
        Self {
            is_read_only: false,
            changes: Arc::default(),
            ..self
        }
    }

    /// Returns a router that fails every call without sending it, and then sets `call_attempted`.
    pub(crate) fn offline(self, call_attempted: Arc<AtomicBool>) -> Self {
        Self {
            offline: Some(call_attempted),
            ..self
        }
    }

    fn check_online(&self) -> Result<(), ApiError> {
        let Some(call_attempted) = &self.offline else {
            return Ok(());
        };
        call_attempted.store(true, Ordering::Relaxed);
        Err(ApiError::with_class(
            "java.lang.IllegalStateException",
            "this client does not connect",
        ))
    }

    /// Returns a router whose calls end with their first failure.
    pub(crate) fn once(&self) -> Self {
        Self {
            tries_once: true,
            ..self.clone()
        }
    }

    /// Returns a router that sends the calls for [`Target::Any`] to this node.
    pub(crate) fn at_node(&self, id: i32) -> Self {
        Self {
            only_node: Some(id),
            ..self.clone()
        }
    }

    /// Returns a router that stays on the current cluster, if the other clients would follow their address to another.
    pub(crate) fn on_current_cluster(&self) -> Self {
        let only_cluster = match self.observer().other_cluster_policy() {
            OnOtherCluster::Follow => self.cache().cluster_id().map(Arc::from),
            OnOtherCluster::Switch | OnOtherCluster::Fail => None,
        };

        Self {
            only_cluster,
            ..self.clone()
        }
    }

    /// Returns a router whose requests never queue behind the requests of `self`.
    pub(crate) fn with_separate_connections(&self) -> Self {
        Self {
            nodes: Arc::new(self.nodes.with_separate_connections()),
            ..self.clone()
        }
    }

    pub(crate) fn tries_once(&self) -> bool {
        self.tries_once
    }

    pub(crate) fn changes(&self) -> Arc<Changes> {
        self.changes.clone()
    }

    /// Returns the cached metadata, or fetches it.
    ///
    /// # Errors
    /// `Timed out waiting for a node assignment. Call: NAME`, or an error that retrying cannot fix (authentication).
    #[boxed]
    pub async fn view(&self, spec: &CallSpec) -> Result<Arc<View>, ApiError> {
        self.check_online()?;

        let view = match self.cache().view() {
            Some(view) => view,
            None => self.fetch_view(spec, None).await?,
        };

        match (&self.only_cluster, &view.cluster_id) {
            (Some(first), Some(found)) if **first != **found => Err(other_cluster("the address", found, first)),
            _ => Ok(view),
        }
    }

    /// Fetches the current metadata. The cache stays valid meanwhile, so concurrent calls do not have to wait.
    #[boxed]
    pub(crate) async fn fresh_view(&self, spec: &CallSpec) -> Result<Arc<View>, ApiError> {
        self.check_online()?;

        let outdated = self.cache().view();
        self.fetch_view(spec, outdated.as_ref()).await
    }

    /// Retries the metadata request until the deadline. `outdated` is the view that the caller wants replaced. If a
    /// concurrent call has cached another view meanwhile, that view is returned without a request.
    async fn fetch_view(&self, spec: &CallSpec, outdated: Option<&Arc<View>>) -> Result<Arc<View>, ApiError> {
        let mut backoff = self.backoff().for_connecting();

        // A script does not wait for a first answer, so this is its first request.
        let is_of_admin = |prefetch: &mut Prefetch| matches!(prefetch, Prefetch::AllTopics | Prefetch::Named(_));
        let prefetch = self.observer().0.prefetch.lock().take_if(is_of_admin);

        loop {
            let refresh = until_deadline(spec.deadline, self.nodes.refresh(outdated, prefetch.as_ref()));

            match self.observer().unless_given_up(refresh).await.flatten() {
                None => return Err(ApiError::unassigned(spec.name)),
                Some(Ok(view)) => return Ok(view),
                Some(Err(e)) if !e.is_retriable() => return Err(e),
                Some(Err(_retriable)) => {}
            }

            if !sleep_before_retry(backoff.next_pause(None), spec.deadline).await {
                return Err(ApiError::unassigned(spec.name));
            }
        }
    }

    /// Drops the cached metadata. The next call fetches it again.
    pub fn invalidate(&self) {
        self.cache().invalidate_view();
    }

    /// Sends a request to the call's target, in the newest version that both sides support.
    ///
    /// `make` builds the request for that version. `judge` inspects each response and decides whether to retry. The
    /// router itself retries after retriable failures such as a lost connection.
    ///
    /// # Errors
    /// `Call(callName=...) timed out at ...` caused by the last error, one of Kafka's two `Timed out waiting ...`
    /// texts, or any error that is not retriable.
    pub async fn call<R, F, J>(&self, spec: CallSpec, make: F, judge: J) -> Result<R::Response, ApiError>
    where
        R: Request<Response: Send>,
        F: Fn(i16) -> R + Send + Sync,
        J: Fn(&R::Response) -> Verdict + Send + Sync,
    {
        let mut last_response = None;
        let encode = |version, id, client_id: &str| frame::encode_request(&make(version), version, id, Some(client_id));
        let mut decode_and_judge = |response: Bytes, version| {
            let response = frame::decode_response::<R>(response, version)?;
            let verdict = judge(&response);
            last_response = Some(response);
            Ok(verdict)
        };

        let api = ApiRange::of::<R>().within(spec.versions);
        let call = self.call_with_retries(spec, api, &encode, &mut decode_and_judge);
        let ended = self.observer().unless_given_up(call).await;
        ended.unwrap_or_else(|| Err(ApiError::unassigned(spec.name)))?;

        last_response.ok_or_else(|| ErrorCode::UNKNOWN_SERVER_ERROR.into())
    }

    /// The retry loop of [`Self::call`], which is the same for every API.
    #[boxed]
    async fn call_with_retries<'a>(
        &'a self,
        mut spec: CallSpec,
        api: ApiRange,
        encode: &'a Encode<'a>,
        decode_and_judge: &'a mut (dyn FnMut(Bytes, i16) -> Result<Verdict, ApiError> + Send),
    ) -> Result<(), ApiError> {
        self.check_online()?;
        if is_change(api.key) && self.is_read_only {
            let text = format!("{} would change the cluster, but this client is read-only", spec.name);
            return Err(ApiError::with_class("java.lang.IllegalStateException", text));
        }
        if let (Target::Any, Some(id)) = (spec.target, self.only_node) {
            spec.target = Target::Node(id);
        }

        let mut attempts = Attempts::new(self, spec);
        let wait = Wait::begin(self.observer());
        loop {
            let verdict = match self.attempt(&spec, api, encode, &wait).await {
                Ok((response, version)) => decode_and_judge(response, version).map_err(Failure::of),
                Err(failure) => Err(failure),
            };

            let error = match verdict {
                Ok(Verdict::Done) => return Ok(()),
                Ok(Verdict::Retry(e)) => e,
                Ok(Verdict::Relocate(e)) | Err(Failure::Retriable(e)) => {
                    self.invalidate();
                    e
                }
                Err(Failure::Fatal(e)) => return Err(e),
            };

            self.forget_readings();
            wait.explain(&error);
            attempts.wait_to_retry(error).await?;
        }
    }

    /// Sends the request once, and returns the undecoded response with its version. Each step records in `wait` what
    /// the call is waiting for, so that a slow call can be explained to the user.
    async fn attempt(
        &self,
        spec: &CallSpec,
        api: ApiRange,
        encode: &Encode<'_>,
        wait: &Wait,
    ) -> Result<(Bytes, i16), Failure> {
        let connected = self.connection(spec, wait).await?;
        let Connected { node, conn, .. } = &connected;

        // If the node is too old for the request, the error should say which Kafka release the request needs. The
        // oldest version that can carry the request is found by trial encodings, with dummy ids.
        let can_encode = |version| encode(version, 0, "").is_ok();
        let explain_if_too_old = |e| {
            self.observer()
                .note_missing(too_old::explain(e, conn, api, &can_encode))
        };
        let version = conn
            .newest_version(api)
            .map_err(explain_if_too_old)
            .map_err(Failure::Fatal)?;

        let question = self.question(spec, api, || encode(version, 0, ""));
        if let Some((readings, question)) = &question
            && let Some(response) = readings.response(question)
        {
            return Ok((response, version));
        }

        wait.set(
            || wording::broker(node),
            || "it throttles this client, which has exceeded a quota".to_owned(),
        );
        if until_deadline(spec.deadline, conn.wait_while_throttled())
            .await
            .is_none()
        {
            return Err(timed_out_before_sending(spec));
        }

        note_waiting_for_response(wait, node, spec, api);

        // Neither of these two futures does anything until it is awaited below.
        let timeouts = self.timeouts(spec);
        let node_check = self.nodes.check(&connected, timeouts);
        let encode = |id, client_id: &str| encode(version, id, client_id);
        let exchange = self.exchange(conn, api, &encode, timeouts);

        // The node check verifies that the connection has reached the expected cluster and node. A read is pipelined
        // behind it, which saves a round trip. A change must not reach the wrong cluster, so it waits for the result
        // of the check. So does Metadata, which can create topics.
        let response = if is_change(api.key) || api.key == ApiKey::Metadata as i16 {
            node_check.await.map_err(Failure::of)?;
            exchange.await
        } else {
            let (checked, response) = tokio::join!(node_check, exchange);
            checked.map_err(Failure::of)?;
            response
        };

        let response = response.map_err(explain_if_too_old).map_err(Failure::of)?;
        self.observer().note_response();

        if let Some((readings, question)) = question {
            readings.add_response(question, &response);
        }
        Ok((response, version))
    }

    /// `None` unless the response may be kept. A Fetch waits for something new.
    fn question(
        &self,
        spec: &CallSpec,
        api: ApiRange,
        encode: impl FnOnce() -> Result<BytesMut, FrameError>,
    ) -> Option<(&Readings, Question)> {
        if is_change(api.key) || api.key == ApiKey::Fetch as i16 {
            return None;
        }

        let readings = self.readings()?;
        let question = Question {
            target: spec.target,
            request: encode().ok()?,
        };
        Some((readings, question))
    }

    /// Sends the request and waits for its response. A request that may change the cluster is also counted, and drops
    /// the cached topics that it may have changed.
    async fn exchange(
        &self,
        conn: &Conn,
        api: ApiRange,
        encode: &super::conn::Encode<'_>,
        timeouts: Timeouts,
    ) -> Result<Bytes, ApiError> {
        if !is_change(api.key) {
            return conn.call_encoded(encode, timeouts).await;
        }

        self.nodes.cluster.readings.end();
        self.changes.count_request();
        let response = conn.call_encoded(encode, timeouts).await;
        self.cache().invalidate_after(api.key);

        response.inspect(|_| self.changes.count_response())
    }

    fn timeouts(&self, spec: &CallSpec) -> Timeouts {
        Timeouts {
            request: self.config().request_timeout,
            deadline: Some(spec.deadline),
        }
    }

    /// Returns an open connection to the address of the call's target.
    async fn connection(&self, spec: &CallSpec, wait: &Wait) -> Result<Connected, Failure> {
        let view = self.view(spec).await.map_err(Failure::Fatal)?;
        let no_assignment = || ApiError::unassigned(spec.name);

        let candidates: Vec<NodeInfo> = match spec.target {
            Target::Any => view.nodes.values().cloned().collect(),
            Target::Controller => {
                let controller = view.controller_id.and_then(|id| view.nodes.get(&id));
                controller.cloned().into_iter().collect()
            }
            Target::Node(id) => view.nodes.get(&id).cloned().into_iter().collect(),
        };

        note_waiting_for_connection(wait, candidates.first(), spec);
        if candidates.is_empty() {
            return Err(Failure::Retriable(no_assignment()));
        }

        // The node check later compares this identity with the node that the connection has reached.
        let expected = match spec.target {
            Target::Node(id) => self.nodes.identity(&view, Some(id)),
            // Any node of the cluster will do. A broker that is not the controller forwards the request, or responds
            // with NOT_CONTROLLER.
            Target::Any | Target::Controller => self.nodes.identity(&view, None),
        };

        match until_deadline(spec.deadline, self.nodes.connect_any(candidates)).await {
            Some(Ok((node, conn))) => Ok(Connected { node, conn, expected }),
            Some(Err(e)) if !e.is_retriable() => Err(Failure::Fatal(e)),
            // Kafka does not count a failed connection as an attempt: the call goes back to waiting for a node.
            Some(Err(e)) => Err(Failure::Retriable(no_assignment().caused_by(e))),
            None => Err(timed_out_before_sending(spec)),
        }
    }

    /// Returns a connection to the call's target, for callers that need the node's API versions.
    ///
    /// # Errors
    /// The node is unknown or unreachable. There are no retries.
    pub async fn connection_to(&self, spec: &CallSpec) -> Result<Arc<Conn>, ApiError> {
        self.check_online()?;
        let connected = self.connection(spec, &Wait::begin(self.observer())).await;
        let connected = connected.map_err(Failure::into_error)?;
        self.check_node(connected, spec).await
    }

    /// Returns a connection to a node that no other client uses while the caller holds it.
    pub(crate) async fn exclusive(&self, spec: &CallSpec, node_id: i32, reuse: Reuse) -> Result<Arc<Conn>, ApiError> {
        let view = self.view(spec).await?;
        let unknown = || ApiError::disconnected(format!("node {node_id} is not in the metadata"));
        let node = view.nodes.get(&node_id).cloned().ok_or_else(unknown)?;

        let conn = match reuse {
            Reuse::Pooled => self.nodes.with_separate_connections().connect(&node.address()).await?,
            Reuse::Never => Arc::new(self.nodes.open(&node.address()).await?),
        };

        let expected = self.nodes.identity(&view, Some(node_id));
        self.check_node(Connected { node, conn, expected }, spec).await
    }

    /// Returns the connection once it has passed the node check. A failed check drops the cached metadata.
    async fn check_node(&self, connected: Connected, spec: &CallSpec) -> Result<Arc<Conn>, ApiError> {
        let checked = self.nodes.check(&connected, self.timeouts(spec)).await;
        checked.inspect_err(|_| self.invalidate())?;
        Ok(connected.conn)
    }
}

/// Whether other clients may use a connection before and after the caller.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Reuse {
    /// The connection comes from the pool, and stays there afterwards.
    Pooled,
    /// The connection is new and never enters the pool. Use this for state that the broker ties to the connection, such
    /// as a share session.
    Never,
}

/// Returns the bootstrap servers whose names resolve, and a warning for each of the others.
async fn resolvable_servers(servers: &[Address], route: &Route) -> (Vec<Address>, Vec<String>) {
    let mut resolvable = Vec::new();
    let mut warnings = Vec::new();

    for address in servers {
        // The name of a tunneled or mapped server need not resolve on this machine.
        if route.diverts(address) || resolves(address).await {
            resolvable.push(address.clone());
        } else {
            warnings.push(format!(
                "Couldn't resolve server {address} from bootstrap.servers as DNS resolution failed for {}",
                address.host
            ));
        }
    }
    (resolvable, warnings)
}

/// Whether the host name has at least one IP address.
async fn resolves(address: &Address) -> bool {
    let resolved = tokio::net::lookup_host((address.host.as_str(), address.port)).await;
    resolved.is_ok_and(|mut sockets| sockets.next().is_some())
}

/// Records whom a call is waiting to connect to, and what to tell the user if the wait gets long. `node` is `None` if
/// the metadata has no node for the call's target.
fn note_waiting_for_connection(wait: &Wait, node: Option<&NodeInfo>, spec: &CallSpec) {
    match (spec.target, node) {
        // If no node responds, the whole cluster is unreachable, and the `reach` module reports that.
        (Target::Any, _) => wait.clear(),
        (Target::Controller | Target::Node(_), Some(node)) => {
            wait.set(|| wording::broker(node), || "it does not respond".to_owned());
        }
        (Target::Controller, None) => wait.set(|| "the controller".to_owned(), || "there is none".to_owned()),
        (Target::Node(id), None) => wait.set(
            || format!("broker {id}"),
            || wording::obstacle(&ApiError::unassigned(spec.name)),
        ),
    }
}

/// Records that a call is waiting for the response of `node`.
fn note_waiting_for_response(wait: &Wait, node: &NodeInfo, spec: &CallSpec, api: ApiRange) {
    // A broker forwards a change to the controller, so a missing response may be the controller's fault.
    let is_forwarded = spec.target == Target::Controller || (spec.target == Target::Any && is_change(api.key));
    let hint = if is_forwarded {
        ", which needs an active controller"
    } else {
        ""
    };

    wait.set(
        || wording::broker(node),
        || format!("no response to {}{hint}", spec.name),
    );
}

fn timed_out_before_sending(spec: &CallSpec) -> Failure {
    let text = format!("Timed out waiting to send the call. Call: {}", spec.name);
    Failure::Fatal(ApiError::timeout(text))
}

/// Why one attempt failed.
enum Failure {
    /// Retrying cannot help.
    Fatal(ApiError),
    /// The node is unknown or the connection was lost: refresh the metadata and retry.
    Retriable(ApiError),
}

impl Failure {
    fn of(error: ApiError) -> Self {
        if error.is_retriable() {
            Failure::Retriable(error)
        } else {
            Failure::Fatal(error)
        }
    }

    fn into_error(self) -> ApiError {
        match self {
            Failure::Fatal(e) | Failure::Retriable(e) => e,
        }
    }
}

/// Counts the attempts of a call and waits between them.
pub(crate) struct Attempts {
    spec: CallSpec,
    tries: i32,
    /// The `retries` property, or `None` if the first failure is returned to the caller unchanged.
    max_retries: Option<i32>,
    backoff: Backoff,
}

impl Attempts {
    pub(crate) fn new(router: &Router, spec: CallSpec) -> Self {
        let max_retries = if router.tries_once {
            None
        } else {
            Some(router.config().retries)
        };

        Self {
            spec,
            tries: 0,
            max_retries,
            backoff: router.backoff(),
        }
    }

    /// Changes the call's name in timeout messages: a lookup and the request after it share their attempts.
    pub(crate) fn rename(&mut self, name: &'static str) {
        self.spec.name = name;
    }

    /// Waits before the next attempt.
    ///
    /// # Errors
    /// Kafka's timeout, once the deadline or `retries` is exhausted.
    pub(crate) async fn wait_to_retry(&mut self, error: ApiError) -> Result<(), ApiError> {
        let Some(max_retries) = self.max_retries else {
            return Err(error);
        };

        self.tries = self.tries.saturating_add(1);
        if self.tries > max_retries {
            return Err(self.timed_out(error));
        }

        let pause = self.backoff.next_pause(Some(&error));
        if !sleep_before_retry(pause, self.spec.deadline).await {
            return Err(self.timed_out(error));
        }
        Ok(())
    }

    /// Wraps the last error in the timeout message of Kafka's admin client, unless it is a timeout already.
    fn timed_out(&self, cause: ApiError) -> ApiError {
        if cause.code == ErrorCode::REQUEST_TIMED_OUT {
            return cause;
        }

        let now = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default()
            .as_millis();
        let left = self.spec.deadline.saturating_duration_since(Instant::now()).as_millis();

        ApiError::timeout(format!(
            "Call(callName={}, deadlineMs={}, tries={}, nextAllowedTryMs={}) timed out at {now} after {} attempt(s)",
            self.spec.name,
            now + left,
            self.tries,
            now + self.backoff.due().as_millis(),
            self.tries
        ))
        .caused_by(cause)
    }
}

/// Sleeps until the next attempt is due. Returns `false` if the deadline comes first.
async fn sleep_before_retry(pause: Duration, deadline: Instant) -> bool {
    let until = Instant::now() + pause;
    tokio::time::sleep_until(until.min(deadline)).await;
    until < deadline
}

/// Returns the future's output, or `None` at the deadline.
async fn until_deadline<T>(deadline: Instant, future: impl Future<Output = T>) -> Option<T> {
    tokio::time::timeout_at(deadline, future).await.ok()
}
