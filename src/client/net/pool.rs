//! Pools the connections to a cluster, so that its admin clients, consumers and producers can share them.
//!
//! A broker handles the requests of a connection one at a time, so a long poll or a stuck write would block other
//! clients. A client therefore pipelines its requests on one connection per broker, and another client takes that
//! connection over only while it is idle. The pool knows each client as a [`Borrower`]. A connection is never
//! handed back explicitly: it counts as borrowed for as long as anyone besides the pool holds its `Arc`.
//!
//! One thread serves all sockets, because clients run on different runtimes, which may block or end.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;

use super::conn::{Conn, ConnSettings};
use super::route::Route;
use super::thread::{RuntimeThread, Task};
use crate::config::Address;
use crate::error::ApiError;

/// Identifies a client to the pool.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Borrower {
    id: u64,
    /// `connections.max.idle.ms`
    max_idle: Duration,
}

impl Borrower {
    /// Whether the connection is open and has not been idle for too long. Gateways drop idle connections without
    /// notifying either end, so a request on such a connection would wait until it times out.
    pub fn can_use(&self, conn: &Conn) -> bool {
        !conn.is_stale() && conn.idle_time().is_none_or(|idle| idle <= self.max_idle)
    }
}

#[derive(Debug)]
struct Entry {
    conn: Arc<Conn>,
    /// The client that used the connection last.
    borrower: Borrower,
}

impl Entry {
    /// Whether anyone besides the pool holds the connection.
    fn is_borrowed(&self) -> bool {
        Arc::strong_count(&self.conn) > 1
    }

    /// Whether a request is in flight whose caller has given up. A new request would queue behind it for an unknown
    /// time.
    fn is_abandoned(&self) -> bool {
        !self.is_borrowed() && self.has_request_in_flight()
    }

    fn has_request_in_flight(&self) -> bool {
        self.conn.idle_time().is_none()
    }

    /// Whether the connection is still worth keeping, judged by the idle limit of the client that used it last.
    fn is_usable(&self) -> bool {
        self.borrower.can_use(&self.conn)
    }

    fn is_available_to(&self, borrower: Borrower) -> bool {
        let was_last_user = self.borrower == borrower;
        let is_idle = || !self.is_borrowed() && !self.is_abandoned();

        (was_last_user || is_idle()) && borrower.can_use(&self.conn)
    }
}

#[derive(Debug, Default)]
pub(super) struct Pool {
    /// Keyed by address and not by node id, so that the connection to a bootstrap server also serves the broker at that
    /// address.
    entries: Mutex<HashMap<Address, Vec<Entry>>>,
    /// The thread that serves all sockets. It starts with the first connection.
    thread: Mutex<Option<Arc<RuntimeThread>>>,
    next_borrower_id: AtomicU64,
}

impl Pool {
    pub fn new_borrower(&self, max_idle: Duration) -> Borrower {
        Borrower {
            id: self.next_borrower_id.fetch_add(1, Ordering::Relaxed),
            max_idle,
        }
    }

    /// Returns the connection that this client used last, or else an idle connection. Among those, it prefers a
    /// connection whose broker id has already been verified, which saves a round trip.
    pub fn borrow(&self, address: &Address, borrower: Borrower) -> Option<Arc<Conn>> {
        let mut by_address = self.entries.lock();
        let entries = by_address.get_mut(address)?;
        entries.retain(Entry::is_usable);

        let available = entries.iter_mut().filter(|entry| entry.is_available_to(borrower));
        // `false` sorts first, so the minimum is the connection that this client used last, or else a verified one.
        let entry = available.min_by_key(|entry| {
            let is_from_other_client = entry.borrower != borrower;
            let is_unverified = !entry.conn.has_checked_node();
            (is_from_other_client, is_unverified)
        })?;

        entry.borrower = borrower;
        Some(entry.conn.clone())
    }

    /// The addresses to which this client can send without connecting.
    pub fn connected(&self, borrower: Borrower) -> Vec<Address> {
        let by_address = self.entries.lock();
        let connected = by_address
            .iter()
            .filter(|(_, entries)| entries.iter().any(|entry| entry.is_available_to(borrower)));
        connected.map(|(address, _)| address.clone()).collect()
    }

    /// Whether some broker responds as fast as within a data center.
    pub fn is_near(&self) -> bool {
        self.entries.lock().values().flatten().any(|entry| !entry.conn.is_far())
    }

    /// The time of the fastest response on any connection.
    pub fn round_trip(&self) -> Duration {
        let by_address = self.entries.lock();
        let times = by_address.values().flatten().map(|entry| entry.conn.round_trip());

        times.min().unwrap_or_default()
    }

    /// Adds a new connection, and drops all connections that are unusable or abandoned.
    pub fn add(&self, address: &Address, conn: Conn, borrower: Borrower) -> Arc<Conn> {
        let mut by_address = self.entries.lock();
        by_address.retain(|_, entries| {
            entries.retain(|entry| entry.is_usable() && !entry.is_abandoned());
            !entries.is_empty()
        });

        let conn = Arc::new(conn);
        by_address.entry(address.clone()).or_default().push(Entry {
            conn: conn.clone(),
            borrower,
        });
        conn
    }

    /// Opens a connection on the pool's thread, without adding it.
    pub async fn open(&self, route: Route, address: Address, settings: ConnSettings) -> Result<Conn, ApiError> {
        let thread = self.thread()?;
        let opening = async move { Conn::open_by(&route, &address, &settings).await };
        let mut task = Task(thread.handle.spawn(opening));

        let opened = (&mut task.0).await;
        let mut conn = opened.map_err(|e| ApiError::kafka(format!("The network thread has failed: {e}")))??;

        // The connection keeps the thread alive, because it may outlive the pool.
        conn.thread = Some(thread);
        Ok(conn)
    }

    fn thread(&self) -> Result<Arc<RuntimeThread>, ApiError> {
        let mut thread = self.thread.lock();
        match &*thread {
            Some(running) => Ok(running.clone()),
            None => Ok(thread.insert(Arc::new(RuntimeThread::start("kt-network")?)).clone()),
        }
    }
}
