//! Whether a cluster answers. Its clients report to an [`Observer`], whose listener decides how long they wait for the
//! first answer, and says what is wrong.
//!
//! Until that answer, clients with a listener keep trying and return no connection errors. Without a listener, as when
//! `kt` is called by a script's name, they fail after Kafka's timeouts.

mod process_wide;

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::mpsc;

use crate::config::Address;
use crate::diagnostics::dependencies::Need;
use crate::diagnostics::pending_calls::Waits;
use crate::error::ApiError;
use crate::net::cluster::Clusters;
use crate::net::metadata::Prefetch;
use crate::net::probe::{FailedProbe, Refusal, Servers};
use crate::net::route::Route;
use crate::too_old::Missed;

#[doc(hidden)]
pub use process_wide::{is_awaited, listen, process_wide, reached};

/// With TLS and SCRAM, the first response on a new connection takes up to this many round trips.
pub(crate) const ROUND_TRIPS_TO_CONNECT: u32 = 10;

#[derive(Debug)]
pub enum Report {
    /// A client is about to connect to these servers.
    Started(Box<Servers>),
    /// A node answered.
    Reached,
    /// A connection failed.
    Failed,
}

/// What the clients of one cluster have found out, for whoever tells the user. Clones share it.
///
/// A client gets it with its properties ([`crate::props::Properties::observed_by`]), and passes it on to the clients
/// inside it. So one process can have many clusters, each with its own. Clients with the same observer and the same
/// credentials share connections and metadata.
#[derive(Clone, Debug, Default)]
pub struct Observer(pub(crate) Arc<Observed>);

#[derive(Debug, Default)]
pub(crate) struct Observed {
    listener: OnceLock<mpsc::UnboundedSender<Report>>,
    is_reached: AtomicBool,
    /// Also keeps the tunnels open from one client of a command to the next.
    route: OnceLock<Route>,
    brokers: Mutex<Vec<Address>>,
    /// As of the last metadata. Unlike the connections, it outlasts an outage.
    round_trip: Mutex<Duration>,
    pub clusters: Mutex<Clusters>,
    pub prefetch: Mutex<Option<Prefetch>>,
    rejected_credentials: OnceLock<FailedProbe>,
    pub waits: Waits,
    pub needs: Mutex<BTreeSet<Need>>,
    pub gaps: Mutex<BTreeSet<String>>,
    pub missed: Missed,
}

impl Observer {
    /// The observer of a client that may have been given one.
    pub(crate) fn choose(given: Option<&Self>) -> Self {
        let heard = given.filter(|observer| observer.has_listener()).cloned();
        let heard = heard.or_else(process_wide::if_listened_to);
        heard.or_else(|| given.cloned()).unwrap_or_default()
    }

    /// Receives the reports from now on. Returns `None` if there is a listener already.
    pub fn listen(&self) -> Option<mpsc::UnboundedReceiver<Report>> {
        let (sender, reports) = mpsc::unbounded_channel();
        self.0.listener.set(sender).ok().map(|()| reports)
    }

    /// Whether a listener still waits for the first answer.
    pub fn is_awaited(&self) -> bool {
        self.has_listener() && !self.0.is_reached.load(Ordering::Acquire)
    }

    /// Ends the wait for the first answer.
    pub fn reached(&self) {
        self.0.is_reached.store(true, Ordering::Release);
        self.report(|| Report::Reached);
    }

    /// Has the request that waits for the first answer fetch more than the brokers.
    #[doc(hidden)]
    pub fn prefetch(&self, prefetch: Prefetch) {
        *self.0.prefetch.lock() = Some(prefetch);
    }

    /// The server that has rejected the credentials before the first answer. Sending them again may lock the account.
    #[doc(hidden)]
    pub fn rejected_credentials(&self) -> Option<FailedProbe> {
        self.0.rejected_credentials.get().cloned()
    }

    /// The brokers that a client learned of last. They may outlive the bootstrap servers.
    pub fn known_brokers(&self) -> Vec<Address> {
        self.0.brokers.lock().clone()
    }

    /// What a short timeout must add for a distant cluster.
    #[doc(hidden)]
    pub fn time_to_connect(&self) -> Duration {
        *self.0.round_trip.lock() * ROUND_TRIPS_TO_CONNECT
    }

    pub(crate) fn note_round_trip(&self, time: Duration) {
        *self.0.round_trip.lock() = time;
    }

    /// A listener that has gone does not count, so that no client waits for its decision.
    pub(crate) fn has_listener(&self) -> bool {
        self.0.listener.get().is_some_and(|listener| !listener.is_closed())
    }

    pub(crate) fn learned(&self, brokers: &[Address]) {
        if self.has_listener() {
            *self.0.brokers.lock() = brokers.to_vec();
        }
    }

    /// That of the first client.
    #[doc(hidden)]
    pub fn route(&self) -> Route {
        self.0.route.get().cloned().unwrap_or_default()
    }

    pub(crate) fn started(&self, servers: &Servers, route: &Route) {
        self.0.route.get_or_init(|| route.clone());
        self.report(|| Report::Started(Box::new(servers.clone())));
    }

    /// Like [`Self::failed`], and notes if the credentials were the reason.
    pub(crate) fn connection_failed(&self, address: &Address, route: &Route, error: &ApiError) {
        let text = error.text().to_owned();
        let refusal = match route.is_rejected() {
            true => Some(Refusal::Unreachable(text)),
            false => (error.exception() == "SaslAuthenticationException").then_some(Refusal::Login(text)),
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
