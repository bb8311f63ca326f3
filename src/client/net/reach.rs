//! Lets clients report whether their cluster is reachable.
//!
//! Clients report to the [`Observer`] in their properties. A command can listen to the observer ([`Observer::listen`]).
//! This *listener* decides how long to wait for the cluster's first response, and tells the user what is wrong.
//!
//! Until the first response, clients with a listener keep retrying and return no connection errors. Clients without a
//! listener, as when `kt` runs under the name of a Kafka script, fail after Kafka's timeouts.
//!
//! The observer also collects the diagnostics of its clients, such as what a slow call is waiting for.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::{Notify, mpsc};

use crate::config::Address;
use crate::diagnostics::dependencies::Need;
use crate::diagnostics::notices;
use crate::diagnostics::pending_calls::Waits;
use crate::error::ApiError;
use crate::net::cluster::Clusters;
use crate::net::cluster_id::ClusterIds;
#[doc(hidden)]
pub use crate::net::cluster_id::OnOtherCluster;
use crate::net::metadata::Prefetch;
use crate::net::probe::{FailedProbe, Refusal, Servers};
use crate::net::route::Route;
use crate::net::wait_limit::WaitLimit;
use crate::too_old::MissingFeatures;

/// With TLS and SCRAM, the first response on a new connection takes up to this many round trips.
pub(crate) const ROUND_TRIPS_TO_CONNECT: u32 = 10;

/// An event that a client sends to the listener.
#[derive(Debug)]
pub enum Report {
    /// A client is about to connect to these servers.
    Started(Box<Servers>),
    /// A node has responded.
    Reached,
    /// A connection failed.
    Failed,
}

/// Collects what the clients of one cluster have to report to the user. Clones share their state.
///
/// A client gets its observer with its properties ([`crate::props::Properties::observed_by`]), and passes it on to the
/// clients that it creates. One process can therefore talk to many clusters, each with its own observer. Clients with
/// the same observer and the same credentials share connections and metadata.
#[derive(Clone, Debug, Default)]
pub struct Observer(pub(crate) Arc<ObserverState>);

#[derive(Debug, Default)]
pub(crate) struct ObserverState {
    listener: OnceLock<mpsc::UnboundedSender<Report>>,
    /// Whether any node has responded yet.
    is_reached: AtomicBool,
    /// The route of the first client. Holding it keeps the tunnels open for the later clients of a command.
    route: OnceLock<Route>,
    /// The brokers in the latest metadata.
    brokers: Mutex<Vec<Address>>,
    /// The round-trip time as of the last metadata response. It is stored here because an outage closes the connections
    /// that measured it.
    round_trip: Mutex<Duration>,
    /// The connection pools and metadata caches that the clients share.
    pub clusters: Mutex<Clusters>,
    /// Observers of one command and one cluster share this.
    cluster_ids: Mutex<Arc<ClusterIds>>,
    /// Signals that a connection has reached another cluster.
    other_cluster_sign: Notify,
    pub wait_limit: WaitLimit,
    /// The topics that the first Metadata request should also fetch.
    pub prefetch: Mutex<Option<Prefetch>>,
    /// The first server that rejected the credentials before any node had responded.
    rejected_credentials: OnceLock<FailedProbe>,
    /// What the calls in progress are waiting for.
    pub waits: Waits,
    /// The leaders and coordinators that producers and consumers depend on.
    pub needs: Mutex<BTreeSet<Need>>,
    /// A warning for each incomplete list of groups or transactions.
    pub listing_warnings: Mutex<BTreeSet<String>>,
    /// The APIs and values that the cluster was too old for.
    pub missing_features: MissingFeatures,
}

impl Observer {
    /// Receives the reports from now on. Returns `None` if there is a listener already.
    pub fn listen(&self) -> Option<mpsc::UnboundedReceiver<Report>> {
        let (sender, reports) = mpsc::unbounded_channel();
        self.0.listener.set(sender).ok()?;
        Some(reports)
    }

    /// Whether a listener is still waiting for the cluster's first response.
    pub fn is_awaited(&self) -> bool {
        self.has_listener() && !self.0.is_reached.load(Ordering::Acquire)
    }

    /// Ends the wait for the first response, and notifies the listener.
    pub fn reached(&self) {
        self.0.is_reached.store(true, Ordering::Release);
        self.report(|| Report::Reached);
    }

    #[doc(hidden)]
    pub fn on_other_cluster(&self, policy: OnOtherCluster) {
        *self.cluster_ids().policy.lock() = policy;
    }

    /// Binds the clients of this observer to the cluster that those of `other` have reached, or will reach.
    #[doc(hidden)]
    pub fn share_cluster_of(&self, other: &Self) {
        let shared = other.cluster_ids();

        *self.0.cluster_ids.lock() = shared;
    }

    fn cluster_ids(&self) -> Arc<ClusterIds> {
        self.0.cluster_ids.lock().clone()
    }

    pub(crate) fn other_cluster_policy(&self) -> OnOtherCluster {
        *self.cluster_ids().policy.lock()
    }

    /// Fails if a client of these `bootstrap` servers must not use the cluster that it has found at `address`.
    pub(crate) fn admit_cluster(&self, bootstrap: &[Address], address: &Address, id: &str) -> Result<(), ApiError> {
        let admitted = self.cluster_ids().admit(bootstrap, address, id);

        admitted.inspect_err(|_| self.0.other_cluster_sign.notify_one())
    }

    /// Returns once a connection has been refused since the last call, because it led to another cluster.
    #[doc(hidden)]
    pub async fn other_cluster_sign(&self) {
        self.0.other_cluster_sign.notified().await;
    }

    /// Makes the client's first metadata request also fetch what `prefetch` names.
    #[doc(hidden)]
    pub fn prefetch(&self, prefetch: Prefetch) {
        *self.0.prefetch.lock() = Some(prefetch);
    }

    /// Returns the server that has rejected the credentials during the wait for the first response. Sending them again
    /// may lock the account.
    #[doc(hidden)]
    pub fn rejected_credentials(&self) -> Option<FailedProbe> {
        self.0.rejected_credentials.get().cloned()
    }

    /// The brokers in the latest metadata. They may still be reachable when the bootstrap servers are gone.
    pub fn known_brokers(&self) -> Vec<Address> {
        self.0.brokers.lock().clone()
    }

    /// Estimates how long a new connection takes. Callers add this to short timeouts, to allow for a distant cluster.
    #[doc(hidden)]
    pub fn time_to_connect(&self) -> Duration {
        *self.0.round_trip.lock() * ROUND_TRIPS_TO_CONNECT
    }

    pub(crate) fn note_round_trip(&self, time: Duration) {
        *self.0.round_trip.lock() = time;
    }

    /// Whether a listener receives the reports. A listener that has stopped does not count, because clients would wait
    /// for its decision forever.
    pub(crate) fn has_listener(&self) -> bool {
        self.0.listener.get().is_some_and(|listener| !listener.is_closed())
    }

    /// Records the brokers for [`Self::known_brokers`]. Only a listener asks for them.
    pub(crate) fn learned(&self, brokers: &[Address]) {
        if self.has_listener() {
            *self.0.brokers.lock() = brokers.to_vec();
        }
    }

    /// The route of the first client, or a direct route if no client has started.
    #[doc(hidden)]
    pub fn route(&self) -> Route {
        self.0.route.get().cloned().unwrap_or_default()
    }

    /// Reports that a client is about to connect, and keeps its route if it is the first.
    pub(crate) fn started(&self, servers: &Servers, route: &Route) {
        self.0.route.get_or_init(|| route.clone());
        self.report(|| Report::Started(Box::new(servers.clone())));
    }

    /// Reports a failed connection. Also records if the proxy or the broker has rejected the credentials.
    pub(crate) fn connection_failed(&self, address: &Address, route: &Route, error: &ApiError) {
        // Until the first response, the listener explains what is wrong.
        if !self.is_awaited() {
            notices::tell_refusal(address, error);
        }

        let text = error.text().to_owned();
        let refusal = if route.is_rejected() {
            // The proxy has rejected its credentials, so the broker was never reached.
            Some(Refusal::Unreachable(text))
        } else if error.exception() == "SaslAuthenticationException" {
            Some(Refusal::Login(text))
        } else {
            None
        };

        if let Some(refusal) = refusal
            && self.is_awaited()
        {
            let address = address.clone();
            self.0
                .rejected_credentials
                .get_or_init(|| FailedProbe { address, refusal });
        }
        self.failed();
    }

    /// Reports a failed connection, without its cause.
    pub(crate) fn failed(&self) {
        self.report(|| Report::Failed);
    }

    fn report(&self, make: impl FnOnce() -> Report) {
        if let Some(listener) = self.0.listener.get() {
            // Fails only if the listener has stopped.
            let _ = listener.send(make());
        }
    }
}
