//! Access to a cluster: bootstrap, metadata, routing, retries and deadlines (Kafka: `KafkaAdminClient`,
//! `AdminMetadataManager`).
//!
//! Connections are cached by address, so a bootstrap server that turns out to be a broker is connected only once. The
//! deadline of a [`CallSpec`] covers everything: finding nodes, connecting, and retries with exponential backoff.

use std::collections::HashMap;
use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::changes::{Changes, is_change};
use bytes::{Bytes, BytesMut};
use futures_util::future::BoxFuture;
use kt_formats::wire::protocol::{Request, VersionRange};
use parking_lot::Mutex;
use rand::RngExt;
use tokio::time::Instant;

use super::config::{Address, ClientConfig};
use super::conn::{ApiRange, Conn, ConnSettings};
use super::error::ApiError;
use super::probe::Servers;
use super::reach;
use super::too_old;
pub use super::view::{NodeInfo, View};
use kt_formats::wire::ErrorCode;
use kt_formats::wire::frame::{self, FrameError};

/// The node a call goes to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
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
    /// The usable request versions, inclusive. Older ones may lack a field, newer ones may require ids where the caller
    /// has names.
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
    /// Returns `Done` unless the code is retriable.
    pub fn of_code(code: i16) -> Verdict {
        match ErrorCode::from(code) {
            ErrorCode::NOT_CONTROLLER => Verdict::Relocate(ErrorCode::NOT_CONTROLLER.into()),
            code if code.is_retriable() => Verdict::Retry(code.into()),
            _ => Verdict::Done,
        }
    }
}

/// The connection to one address. One task connects while the others wait for the lock.
type Slot = Arc<tokio::sync::Mutex<Option<Arc<Conn>>>>;

/// Encodes a request in a version, with a correlation id and a client id.
type Encode<'a> = dyn Fn(i16, i32, &str) -> Result<BytesMut, FrameError> + Send + Sync + 'a;

/// The state shared by all clones of an `Admin`.
#[derive(Debug)]
pub struct Router {
    config: ClientConfig,
    settings: ConnSettings,
    slots: Mutex<HashMap<Address, Slot>>,
    view: Mutex<Option<Arc<View>>>,
    /// Allows one metadata request at a time.
    refreshing: tokio::sync::Mutex<()>,
    is_read_only: AtomicBool,
    changes: Arc<Changes>,
}

impl Router {
    /// Resolves the bootstrap addresses. Does not connect.
    ///
    /// # Errors
    /// `ConfigException: No resolvable bootstrap urls given in bootstrap.servers`.
    pub async fn new(mut config: ClientConfig) -> Result<Self, ApiError> {
        let settings = ConnSettings::new(&config);
        if let Ok(settings) = &settings {
            reach::started(&Servers::new(&config, settings.clone()));
        }
        let (mut resolvable, mut warnings) = (Vec::new(), Vec::new());
        for address in &config.bootstrap {
            match tokio::net::lookup_host((address.host.as_str(), address.port))
                .await
                .map(|mut all| all.next())
            {
                Ok(Some(_)) => resolvable.push(address.clone()),
                _ => warnings.push(format!(
                    "Couldn't resolve server {address} from bootstrap.servers as DNS resolution failed for {}",
                    address.host
                )),
            }
        }
        if !resolvable.is_empty() {
            config.bootstrap = resolvable;
            config.warnings.extend(warnings);
        } else if !reach::is_awaited() {
            let text = "No resolvable bootstrap urls given in bootstrap.servers";
            return Err(ApiError::kafka("Failed to create new KafkaAdminClient").caused_by(ApiError::config(text)));
        }
        let (slots, view, refreshing, is_read_only, changes) = Default::default();
        Ok(Self {
            config,
            settings: settings?,
            slots,
            view,
            refreshing,
            is_read_only,
            changes,
        })
    }

    /// Keeps trying until a node answers, if the command line waits for that (see [`reach`]). The first call then has
    /// its whole timeout.
    pub async fn wait_for_first_answer(&self) {
        const FOREVER: Duration = Duration::from_secs(1 << 30);
        let mut backoff = Backoff::new(self.config.reconnect_backoff, self.config.reconnect_backoff_max);
        while reach::is_awaited() {
            match self.refresh().await {
                Err(e) if !e.is_refusal() => reach::failed(),
                // If a node refused, the next call returns its error.
                _ => return reach::reached(),
            }
            backoff.wait(Instant::now() + FOREVER).await;
        }
    }

    pub fn config(&self) -> &ClientConfig {
        &self.config
    }

    /// Refuses all further requests that may change the cluster.
    pub(crate) fn forbid_changes(&self) {
        self.is_read_only.store(true, Ordering::Relaxed);
    }

    pub(crate) fn changes(&self) -> Arc<Changes> {
        self.changes.clone()
    }

    /// Returns the cached metadata, or fetches it.
    ///
    /// # Errors
    /// `Timed out waiting for a node assignment. Call: NAME`, or an error that retrying cannot fix (authentication).
    pub async fn view(&self, spec: &CallSpec) -> Result<Arc<View>, ApiError> {
        if let Some(view) = self.view.lock().clone() {
            return Ok(view);
        }
        let mut backoff = Backoff::new(self.config.reconnect_backoff, self.config.reconnect_backoff_max);
        let no_node = || ApiError::timeout(format!("Timed out waiting for a node assignment. Call: {}", spec.name));
        loop {
            match within(spec.deadline, self.refresh()).await {
                None => return Err(no_node()),
                Some(Ok(view)) => return Ok(view),
                Some(Err(e)) if !e.is_retriable() => return Err(e),
                Some(Err(_)) => {}
            }
            if !backoff.wait(spec.deadline).await {
                return Err(no_node());
            }
        }
    }

    /// Drops the cached metadata. The next call fetches it again.
    pub fn invalidate(&self) {
        self.view.lock().take();
    }

    /// Sends a request to the call's target, in the newest version both sides support. Retries after retriable errors,
    /// until `judge` accepts the response.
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
        let mut accepted = None;
        let encode = |version, id, client_id: &str| frame::encode_request(&make(version), version, id, Some(client_id));
        let mut accept = |response: Bytes, version| {
            let response = frame::decode_response::<R>(response, version)?;
            let verdict = judge(&response);
            accepted = Some(response);
            Ok(verdict)
        };
        self.run(spec, ApiRange::of::<R>().within(spec.versions), &encode, &mut accept)
            .await?;
        accepted.ok_or_else(|| ErrorCode::UNKNOWN_SERVER_ERROR.into())
    }

    /// The part of [`Self::call`] that is the same for every API. Boxed so that it is compiled only once.
    fn run<'a>(
        &'a self,
        spec: CallSpec,
        api: ApiRange,
        encode: &'a Encode<'a>,
        accept: &'a mut (dyn FnMut(Bytes, i16) -> Result<Verdict, ApiError> + Send),
    ) -> BoxFuture<'a, Result<(), ApiError>> {
        Box::pin(async move {
            if is_change(api.key) && self.is_read_only.load(Ordering::Relaxed) {
                let text = format!("{} would change the cluster, but this client may only read", spec.name);
                return Err(ApiError::with_class("java.lang.IllegalStateException", text));
            }
            let mut attempts = Attempts::new(self, spec);
            loop {
                let response = self.attempt(&spec, api, encode).await;
                let error = match response.and_then(|(bytes, version)| accept(bytes, version).map_err(Failure::of)) {
                    Ok(Verdict::Done) => return Ok(()),
                    Ok(Verdict::Retry(e)) => e,
                    Ok(Verdict::Relocate(e)) | Err(Failure::Lost(e)) => {
                        self.invalidate();
                        e
                    }
                    Err(Failure::Final(e)) => return Err(e),
                };
                attempts.wait_to_retry(error).await?;
            }
        })
    }

    async fn attempt(&self, spec: &CallSpec, api: ApiRange, encode: &Encode<'_>) -> Result<(Bytes, i16), Failure> {
        let conn = self.connection(spec).await?;
        let explain = |e| too_old::explain(e, &conn, api, &|version| encode(version, 0, "").is_ok());
        let version = conn.newest_version(api).map_err(explain).map_err(Failure::Final)?;
        let left = spec.deadline.saturating_duration_since(Instant::now());
        let timeout = self.config.request_timeout.min(left);
        let changes = is_change(api.key).then_some(&self.changes);
        changes.inspect(|changes| changes.count_request());
        let response = conn.call_encoded(&|id, client_id| encode(version, id, client_id), timeout);
        let response = response.await.map_err(explain).map_err(Failure::of)?;
        changes.inspect(|changes| changes.count_response());
        Ok((response, version))
    }

    /// Returns an open connection to the call's target.
    async fn connection(&self, spec: &CallSpec) -> Result<Arc<Conn>, Failure> {
        let view = self.view(spec).await.map_err(Failure::Final)?;
        let no_assignment =
            || ApiError::timeout(format!("Timed out waiting for a node assignment. Call: {}", spec.name));
        let no_node = || Failure::Lost(no_assignment());
        let candidates: Vec<Address> = match spec.target {
            Target::Any => self.connected_first(&view),
            Target::Controller => match view.controller_id.and_then(|id| view.nodes.get(&id)) {
                Some(node) => vec![node.address()],
                None => return Err(no_node()),
            },
            Target::Node(id) => match view.nodes.get(&id) {
                Some(node) => vec![node.address()],
                None => return Err(no_node()),
            },
        };
        // Kafka does not count a failed connection as an attempt: the call goes back to waiting for a node.
        let mut last = no_node();
        for address in candidates {
            match within(spec.deadline, self.connect(&address)).await {
                Some(Ok(conn)) => return Ok(conn),
                Some(Err(e)) if !e.is_retriable() => return Err(Failure::Final(e)),
                Some(Err(e)) => last = Failure::Lost(no_assignment().caused_by(e)),
                None => {
                    let text = format!("Timed out waiting to send the call. Call: {}", spec.name);
                    return Err(Failure::Final(ApiError::timeout(text)));
                }
            }
        }
        Err(last)
    }

    /// Returns the addresses to try for a call that any node can answer, connected ones first.
    fn connected_first(&self, view: &View) -> Vec<Address> {
        let mut all: Vec<Address> = view.nodes.values().map(NodeInfo::address).collect();
        all.sort_by_key(|address| !self.is_connected(address));
        all
    }

    fn is_connected(&self, address: &Address) -> bool {
        let slots = self.slots.lock();
        let conn = slots.get(address).and_then(|slot| slot.try_lock().ok()?.clone());
        conn.is_some_and(|conn| !conn.is_stale())
    }

    /// Returns the connection to an address, opening it if needed.
    async fn connect(&self, address: &Address) -> Result<Arc<Conn>, ApiError> {
        let slot = self.slots.lock().entry(address.clone()).or_default().clone();
        let mut slot = slot.lock().await;
        if let Some(conn) = slot.as_ref().filter(|conn| !conn.is_stale()) {
            return Ok(conn.clone());
        }
        let conn = Arc::new(self.open(address).await?);
        *slot = Some(conn.clone());
        Ok(conn)
    }

    /// Returns a connection to the call's target, for callers that need the node's API versions.
    ///
    /// # Errors
    /// The node is unknown or unreachable. There are no retries.
    pub async fn connection_to(&self, spec: &CallSpec) -> Result<Arc<Conn>, ApiError> {
        self.connection(spec).await.map_err(Failure::into_error)
    }

    /// Opens an unshared connection to a node.
    pub(crate) async fn dedicated(&self, spec: &CallSpec, node: i32) -> Result<Conn, ApiError> {
        let view = self.view(spec).await?;
        let unknown = || ApiError::disconnected(format!("node {node} is not in the metadata"));
        let address = view.nodes.get(&node).map(NodeInfo::address).ok_or_else(unknown)?;
        self.open(&address).await
    }

    async fn open(&self, address: &Address) -> Result<Conn, ApiError> {
        Conn::open(address, &self.settings)
            .await
            .inspect_err(|_| reach::failed())
    }

    /// Fetches metadata from the first node that answers: connected nodes first, then the bootstrap servers.
    async fn refresh(&self) -> Result<Arc<View>, ApiError> {
        let _one_at_a_time = self.refreshing.lock().await;
        if let Some(view) = self.view.lock().clone() {
            return Ok(view);
        }
        let mut addresses: Vec<Address> = self.slots.lock().keys().cloned().collect();
        addresses.retain(|a| self.is_connected(a));
        addresses.extend(
            self.config
                .bootstrap
                .iter()
                .filter(|a| !addresses.contains(a))
                .cloned()
                .collect::<Vec<_>>(),
        );
        let mut last: ApiError = ErrorCode::BROKER_NOT_AVAILABLE.into();
        for address in addresses {
            match self.ask_metadata(&address).await {
                Ok(view) if !view.nodes.is_empty() => {
                    let view = Arc::new(view);
                    *self.view.lock() = Some(view.clone());
                    return Ok(view);
                }
                Ok(_) => last = ErrorCode::LEADER_NOT_AVAILABLE.into(),
                Err(e) if !e.is_retriable() => return Err(e),
                Err(e) => last = e,
            }
        }
        Err(last)
    }

    async fn ask_metadata(&self, address: &Address) -> Result<View, ApiError> {
        let conn = self.connect(address).await?;
        View::fetch(&conn, self.config.to_controllers, self.config.request_timeout).await
    }
}

/// Why one attempt failed.
enum Failure {
    /// Retrying cannot help.
    Final(ApiError),
    /// The node is unknown or the connection was lost: refresh the metadata and retry.
    Lost(ApiError),
}

impl Failure {
    fn of(error: ApiError) -> Self {
        if error.is_retriable() {
            Failure::Lost(error)
        } else {
            Failure::Final(error)
        }
    }

    fn into_error(self) -> ApiError {
        match self {
            Failure::Final(e) | Failure::Lost(e) => e,
        }
    }
}

/// Counts the attempts of a call and waits between them.
pub(crate) struct Attempts {
    spec: CallSpec,
    tries: i32,
    max_retries: i32,
    backoff: Backoff,
}

impl Attempts {
    pub(crate) fn new(router: &Router, spec: CallSpec) -> Self {
        let config = &router.config;
        let backoff = Backoff::new(config.retry_backoff, config.retry_backoff_max);
        Self {
            spec,
            tries: 0,
            max_retries: config.retries,
            backoff,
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
        self.tries = self.tries.saturating_add(1);
        if self.tries > self.max_retries || !self.backoff.wait(self.spec.deadline).await {
            return Err(self.timed_out(error));
        }
        Ok(())
    }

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
            now + self.backoff.next_ms(),
            self.tries
        ))
        .caused_by(cause)
    }
}

/// Exponential backoff with Kafka's factor of 2 and 20% jitter.
#[derive(Debug)]
struct Backoff {
    next: Duration,
    max: Duration,
}

impl Backoff {
    fn new(first: Duration, max: Duration) -> Self {
        Self {
            next: first.min(max),
            max,
        }
    }

    fn next_ms(&self) -> u128 {
        self.next.as_millis()
    }

    /// Sleeps until the next attempt is due. Returns `false` if the deadline comes first.
    async fn wait(&mut self, deadline: Instant) -> bool {
        let pause = self.next.mul_f64(rand::rng().random_range(0.8..=1.2)).min(self.max);
        self.next = (self.next * 2).min(self.max);
        let until = Instant::now() + pause;
        tokio::time::sleep_until(until.min(deadline)).await;
        until < deadline
    }
}

/// Returns the future's output, or `None` at the deadline.
async fn within<T>(deadline: Instant, future: impl Future<Output = T>) -> Option<T> {
    tokio::time::timeout_at(deadline, future).await.ok()
}
