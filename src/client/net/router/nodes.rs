//! Finds the nodes of a cluster and connects to them, for one client (Kafka: `AdminMetadataManager`).
//!
//! [`Nodes::refresh`] fetches the list of nodes, [`Nodes::connect_any`] gets a connection, and [`Nodes::check`]
//! verifies which node the connection has reached. Where any node will do, the client does not wait for a silent node:
//! [`first_answer`] tries the next node after a short delay.
//!
//! The `Router` is the only caller. A *view* is the cluster's id and its list of nodes, without any topics. A
//! [`Prefetch`] names what a command will need next, such as its topic, so that the first request can fetch that too.

use std::collections::HashMap;
use std::future::Future;
use std::net::IpAddr;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use indexmap::IndexSet;
use kt_formats::wire::ErrorCode;
use parking_lot::Mutex;
use tokio::sync::OnceCell;

use super::prefetch::Refreshed;
use crate::config::{Address, ClientConfig};
use crate::error::ApiError;
use crate::net::backoff::Backoff;
use crate::net::cluster::Cluster;
use crate::net::cluster_id;
use crate::net::conn::{Conn, ConnSettings, Timeouts};
use crate::net::metadata::Prefetch;
use crate::net::node_check::{NodeCheck, NodeIdentity};
use crate::net::pool::Borrower;
use crate::net::reach::Observer;
use crate::net::route::Route;
use crate::net::view::{NodeInfo, View};

/// How long [`first_answer`] waits for a node before it also tries the next node.
const HEAD_START: Duration = Duration::from_millis(300);

/// An attempt to connect. Concurrent requests share its result, so that a rejected password is sent only once.
type ConnectAttempt = OnceCell<Result<Arc<Conn>, ApiError>>;

/// A connection to the address of a node. [`Nodes::check`] shows whether it has reached that node.
pub(super) struct Connected {
    pub node: NodeInfo,
    pub conn: Arc<Conn>,
    /// `None` if the cluster has no id, or the check is turned off.
    pub expected: Option<NodeIdentity>,
}

/// One client's access to the nodes. The connection pool and the metadata cache in `cluster` are shared with other
/// clients.
#[derive(Debug)]
pub(super) struct Nodes {
    pub config: ClientConfig,
    /// Collects what the user is told about reaching the cluster.
    pub observer: Observer,
    pub backoff: Backoff,
    pub cluster: Arc<Cluster>,
    /// Identifies this client to the shared connection pool.
    pub borrower: Borrower,
    /// The node that gets the calls for `Target::Any`. Brokers learn of changes at different times, so a client that
    /// switched between them could see metadata go back in time.
    pub preferred: Mutex<Option<i32>>,
    settings: ConnSettings,
    /// How addresses are reached: directly, through a tunnel or a proxy, or mapped to other addresses.
    route: Route,
    /// `metadata.cluster.check.enable`
    checks_nodes: bool,
    /// The connection attempts that are in progress.
    connecting: Mutex<HashMap<Address, Weak<ConnectAttempt>>>,
    /// Allows one metadata request at a time.
    refreshing: tokio::sync::Mutex<()>,
}

impl Nodes {
    pub fn new(config: ClientConfig, settings: ConnSettings, route: Route, cluster: Arc<Cluster>) -> Self {
        let checks_nodes = cluster_id::is_checked(&config.props);

        Self {
            observer: config.props.observer(),
            backoff: Backoff::of_effective(&config.props),
            borrower: cluster.pool.new_borrower(config.max_idle()),
            cluster,
            config,
            settings,
            route,
            checks_nodes,
            preferred: Mutex::default(),
            connecting: Mutex::default(),
            refreshing: tokio::sync::Mutex::default(),
        }
    }

    /// Returns a copy that the pool treats as another client, so its requests never queue behind those of `self`.
    pub fn with_separate_connections(&self) -> Self {
        Self::new(
            self.config.clone(),
            self.settings.clone(),
            self.route.clone(),
            self.cluster.clone(),
        )
    }

    /// Fetches metadata from the first node that responds, and caches it. Connected nodes are tried first, then the
    /// bootstrap servers, then the other nodes of the previous metadata.
    ///
    /// `outdated` is the view (the list of nodes) that the caller wants replaced, or `None` if any cached view will do.
    /// If the cache has another view, a concurrent call has already refreshed it, and no request is sent. `prefetch`
    /// names topics to request along with the nodes, which saves a round trip.
    pub async fn refresh(
        &self,
        outdated: Option<&Arc<View>>,
        prefetch: Option<&Prefetch>,
    ) -> Result<Arc<View>, ApiError> {
        let cache = &self.cluster.cache;
        let _one_at_a_time = self.refreshing.lock().await;
        if let Some(cached) = cache.view() {
            let is_outdated = outdated.is_some_and(|outdated| Arc::ptr_eq(outdated, &cached));
            if !is_outdated {
                return Ok(cached);
            }
        }

        let mut addresses: IndexSet<Address> = self.cluster.pool.connected(self.borrower).into_iter().collect();
        addresses.extend(self.config.bootstrap.iter().cloned());
        // Unlike `view`, `last_view` also returns a view that is no longer valid. Its nodes are still worth a try.
        if let Some(last) = cache.last_view() {
            addresses.extend(last.nodes.values().map(NodeInfo::address));
        }

        let refreshed = first_answer(addresses, |address| self.refresh_from(address, prefetch)).await?;
        let view = Arc::new(refreshed.view);

        let node_addresses: Vec<Address> = view.nodes.values().map(NodeInfo::address).collect();
        // Brokers may be mapped to the same address only with TLS, where a gateway can route by server name.
        if self.settings.security.tls.is_none() {
            self.route.check_distinct(&node_addresses)?;
        }
        self.observer.learned(&node_addresses);
        self.observer.note_round_trip(self.cluster.pool.round_trip());

        cache.set_view(&view);
        if let Some(prefetch) = prefetch
            && let Some(prefetched) = refreshed.prefetched
        {
            self.keep(prefetch, prefetched);
        }
        Ok(view)
    }

    /// Fetches metadata from one address, and rejects it if it is empty or unexpectedly describes another cluster.
    async fn refresh_from(&self, address: Address, prefetch: Option<&Prefetch>) -> Result<Refreshed, ApiError> {
        let conn = self.connect(&address).await?;
        let fetched = self.fetch_view(&conn, prefetch).await;
        // If the node is too old for the request, the observer records which API version it lacks.
        let refreshed = fetched.map_err(|e| self.observer.note_missing(e))?;

        if refreshed.view.nodes.is_empty() {
            return Err(ErrorCode::LEADER_NOT_AVAILABLE.into());
        }

        // Only a bootstrap server, which the user has named, may move the client to another cluster. The address of a
        // former broker may have been reused.
        let last_view = self.cluster.cache.last_view();
        let is_other_cluster = last_view.is_some_and(|last| last.cluster_id != refreshed.view.cluster_id);
        if is_other_cluster && self.checks_nodes && !self.config.bootstrap.contains(&address) {
            conn.close();
            return Err(ApiError::disconnected(format!("{address} belongs to another cluster")));
        }

        if self.checks_nodes
            && let Some(id) = &refreshed.view.cluster_id
            && let Err(e) = self.observer.admit_cluster(&self.config.bootstrap, &address, id)
        {
            conn.close();
            return Err(e);
        }

        // The response has named the cluster, so the node check need not request the cluster id again.
        let mut reached = conn.reached.lock().await;
        if reached.is_none() {
            *reached = self.identity(&refreshed.view, None);
        }
        Ok(refreshed)
    }

    /// Returns the cluster and node that a connection must reach. `node_id` is `None` if any node of the cluster will
    /// do. Returns `None` if the check is turned off or the cluster has no id.
    pub fn identity(&self, view: &View, node_id: Option<i32>) -> Option<NodeIdentity> {
        if !self.checks_nodes {
            return None;
        }

        // The node id is only checked among several brokers. Controllers do not check node ids.
        let has_other_brokers = view.nodes.len() > 1 && !self.config.to_controllers;

        Some(NodeIdentity {
            cluster_id: view.cluster_id.clone()?,
            node_id: if has_other_brokers { node_id } else { None },
        })
    }

    /// Fails, and closes the connection, if it has reached another cluster or node.
    pub async fn check(&self, connected: &Connected, timeouts: Timeouts) -> Result<(), ApiError> {
        let Connected { node, conn, expected } = connected;
        let Some(expected) = expected else { return Ok(()) };

        let is_local = node.host == "localhost" || node.host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
        let check = NodeCheck {
            conn,
            expected,
            is_controller: self.config.to_controllers,
            is_forwarded: is_local || !self.route.is_direct(),
            timeouts,
        };

        if let Some(mismatch) = check.find_mismatch().await? {
            let error = self.cluster.mismatches.error(node, expected.clone(), &mismatch);

            // The next connection resolves the host name again.
            conn.close_because(error.clone());
            return Err(error);
        }

        self.cluster.mismatches.note_match(node, expected.clone());
        Ok(())
    }

    /// Returns a connection to the first of these nodes that responds. The preferred node is tried first, then the
    /// nodes that are already connected.
    pub async fn connect_any(&self, mut nodes: Vec<NodeInfo>) -> Result<(NodeInfo, Arc<Conn>), ApiError> {
        let has_choice = nodes.len() > 1;
        if has_choice {
            let preferred = *self.preferred.lock();
            let connected = self.cluster.pool.connected(self.borrower);
            // `false` sorts first, which is why both conditions are negated.
            nodes.sort_by_cached_key(|node| (Some(node.id) != preferred, !connected.contains(&node.address())));
        }

        let connect = |node: NodeInfo| async move {
            let conn = self.connect(&node.address()).await?;
            Ok((node, conn))
        };
        let (node, conn) = first_answer(nodes, connect).await?;

        if has_choice {
            *self.preferred.lock() = Some(node.id);
        }
        Ok((node, conn))
    }

    /// Returns a connection of the pool, opening one if needed.
    pub async fn connect(&self, address: &Address) -> Result<Arc<Conn>, ApiError> {
        let pool = &self.cluster.pool;
        if let Some(conn) = pool.borrow(address, self.borrower) {
            return Ok(conn);
        }

        // Only one of the callers that share the attempt runs `open`. The others get its result.
        let open = || async { Ok(pool.add(address, self.open(address).await?, self.borrower)) };
        self.attempt_to_connect(address).get_or_init(open).await.clone()
    }

    /// Joins the attempt to connect to `address` that is in progress, or registers a new attempt.
    fn attempt_to_connect(&self, address: &Address) -> Arc<ConnectAttempt> {
        let mut attempts = self.connecting.lock();
        // An attempt is removed once it has a result, or once all of its callers have given up.
        attempts.retain(|_, attempt| attempt.upgrade().is_some_and(|attempt| !attempt.initialized()));

        if let Some(in_progress) = attempts.get(address).and_then(Weak::upgrade) {
            return in_progress;
        }

        let attempt = Arc::new(ConnectAttempt::new());
        attempts.insert(address.clone(), Arc::downgrade(&attempt));
        attempt
    }

    /// Opens a connection that is not in the pool.
    pub async fn open(&self, address: &Address) -> Result<Conn, ApiError> {
        let opening = self
            .cluster
            .pool
            .open(self.route.clone(), address.clone(), self.settings.clone());
        opening
            .await
            .inspect_err(|e| self.observer.connection_failed(address, &self.route, e))
    }
}

/// Calls `request` for the nodes in order, and returns the first success.
///
/// The next node is tried when a request fails or after 300 ms, while earlier requests stay in flight. An error that is
/// not retriable is returned at once, except a failed TLS handshake or another cluster at the address, which the other
/// nodes may not have. If all nodes fail, the first such failure is returned, or else the last error.
pub async fn first_answer<N, T, F>(nodes: impl IntoIterator<Item = N>, request: impl Fn(N) -> F) -> Result<T, ApiError>
where
    F: Future<Output = Result<T, ApiError>>,
{
    let mut nodes = nodes.into_iter().peekable();
    let mut in_flight = FuturesUnordered::new();
    let mut last_error = ErrorCode::BROKER_NOT_AVAILABLE.into();
    let mut refusal = None;

    loop {
        if let Some(node) = nodes.next() {
            in_flight.push(request(node));
        }

        tokio::select! {
            biased;
            result = in_flight.next() => match result {
                Some(Err(e)) if e.is_retriable() => last_error = e,
                Some(Err(e)) if e.is_tls() || e.is_other_cluster() => refusal = refusal.or(Some(e)),
                Some(result) => return result,
                // No request is in flight and no node is left, so all nodes have failed.
                None => return Err(refusal.unwrap_or(last_error)),
            },
            () = tokio::time::sleep(HEAD_START), if nodes.peek().is_some() => {}
        }
    }
}
