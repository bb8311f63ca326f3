//! The nodes of a cluster as a client knows them, and its connections to them (Kafka: `AdminMetadataManager`).
//!
//! Connections are cached by address, so a bootstrap server that turns out to be a broker is connected only once.

use std::collections::HashMap;
use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use indexmap::IndexSet;
use kt_formats::wire::messages::TopicName;
use kt_formats::wire::messages::metadata_response::MetadataResponseTopic;
use parking_lot::Mutex;

use crate::config::{Address, ClientConfig};
use crate::error::ApiError;
use crate::net::backoff::Backoff;
use crate::net::conn::{Conn, ConnSettings};
use crate::net::reach::Observer;
use crate::net::route::Route;
use crate::net::view::{NodeInfo, View};
use kt_formats::wire::ErrorCode;

/// How long a node is asked alone, where any node would do. After that, the next one is asked as well.
const HEAD_START: Duration = Duration::from_millis(300);

/// The connection to one address. One task connects while the others wait for the lock.
type Slot = Arc<tokio::sync::Mutex<Option<Arc<Conn>>>>;

/// A topic to ask for along with the nodes.
#[derive(Debug)]
pub(super) struct FirstTopic {
    pub name: TopicName,
    pub answer: Option<MetadataResponseTopic>,
}

#[derive(Debug)]
pub(super) struct Nodes {
    pub config: ClientConfig,
    pub observer: Observer,
    pub backoff: Backoff,
    pub first_topic: Mutex<Option<FirstTopic>>,
    /// `connections.max.idle.ms`
    max_idle: Duration,
    settings: ConnSettings,
    route: Route,
    slots: Mutex<HashMap<Address, Slot>>,
    /// Shared with the copies that have connections of their own.
    view: Arc<Mutex<Option<Arc<View>>>>,
    /// The nodes in the last metadata, even if it is out of date. They may outlive the bootstrap servers.
    known: Mutex<Vec<Address>>,
    /// Allows one metadata request at a time.
    refreshing: tokio::sync::Mutex<()>,
}

impl Nodes {
    pub fn new(config: ClientConfig, settings: ConnSettings, route: Route) -> Self {
        let (slots, view, known, refreshing) = Default::default();
        Self {
            observer: config.props.observer(),
            backoff: Backoff::of_effective(&config.props),
            max_idle: config.max_idle(),
            first_topic: Mutex::default(),
            config,
            settings,
            route,
            slots,
            view,
            known,
            refreshing,
        }
    }

    pub fn without_connections(&self) -> Self {
        Self {
            view: self.view.clone(),
            known: Mutex::new(self.known.lock().clone()),
            ..Self::new(self.config.clone(), self.settings.clone(), self.route.clone())
        }
    }

    pub fn cached_view(&self) -> Option<Arc<View>> {
        self.view.lock().clone()
    }

    pub fn invalidate(&self) {
        self.view.lock().take();
    }

    /// Fetches metadata from the first node that answers: connected nodes first, then the bootstrap servers, then the
    /// other nodes that were known.
    pub async fn refresh(&self) -> Result<Arc<View>, ApiError> {
        let _one_at_a_time = self.refreshing.lock().await;
        if let Some(view) = self.cached_view() {
            return Ok(view);
        }
        let mut addresses: IndexSet<Address> = self.slots.lock().keys().cloned().collect();
        addresses.retain(|address| self.is_connected(address));
        addresses.extend(self.config.bootstrap.iter().cloned());
        addresses.extend(self.known.lock().iter().cloned());
        let view = Arc::new(first_answer(addresses, |address| self.ask_metadata(address)).await?);
        let known: Vec<Address> = view.nodes.values().map(NodeInfo::address).collect();
        // With TLS, a gateway can tell brokers apart by their names.
        if self.settings.security.tls.is_none() {
            self.route.check_distinct(&known)?;
        }
        self.observer.learned(&known);
        *self.known.lock() = known;
        *self.view.lock() = Some(view.clone());
        Ok(view)
    }

    async fn ask_metadata(&self, address: Address) -> Result<View, ApiError> {
        let conn = self.connect(&address).await?;
        let view = self.fetch_view(&conn).await;
        let view = view.map_err(|e| self.observer.note_missing(e))?;
        match view.nodes.is_empty() {
            true => Err(ErrorCode::LEADER_NOT_AVAILABLE.into()),
            false => Ok(view),
        }
    }

    async fn fetch_view(&self, conn: &Conn) -> Result<View, ApiError> {
        let topic = self.first_topic.lock().as_ref().map(|first| first.name.clone());
        if topic.is_none() {
            return View::fetch(conn, self.config.to_controllers, self.config.request_timeout).await;
        }
        let (view, answer) = View::fetch_with_topic(conn, topic, self.config.request_timeout).await?;
        if let Some(first) = self.first_topic.lock().as_mut() {
            first.answer = answer;
        }
        Ok(view)
    }

    /// Returns a connection to the first of these nodes that answers. Prefers those that are connected.
    pub async fn connect_any(&self, mut nodes: Vec<NodeInfo>) -> Result<(NodeInfo, Arc<Conn>), ApiError> {
        nodes.sort_by_key(|node| !self.is_connected(&node.address()));
        let connect = |node: NodeInfo| async move {
            let conn = self.connect(&node.address()).await?;
            Ok((node, conn))
        };
        first_answer(nodes, connect).await
    }

    /// Gateways drop idle connections without telling either end, so a request on one would wait for its timeout.
    pub fn is_usable(&self, conn: &Conn) -> bool {
        !conn.is_stale() && conn.idle_time() <= self.max_idle
    }

    fn is_connected(&self, address: &Address) -> bool {
        let slots = self.slots.lock();
        let conn = slots.get(address).and_then(|slot| slot.try_lock().ok()?.clone());
        conn.is_some_and(|conn| self.is_usable(&conn))
    }

    /// Returns the connection to an address, opening it if needed.
    async fn connect(&self, address: &Address) -> Result<Arc<Conn>, ApiError> {
        let slot = self.slots.lock().entry(address.clone()).or_default().clone();
        let mut slot = slot.lock().await;
        if let Some(conn) = slot.as_ref().filter(|conn| self.is_usable(conn)) {
            return Ok(conn.clone());
        }
        let conn = Arc::new(self.open(address).await?);
        *slot = Some(conn.clone());
        Ok(conn)
    }

    /// Opens a connection that is not shared.
    pub async fn open(&self, address: &Address) -> Result<Conn, ApiError> {
        let opened = Conn::open_by(&self.route, address, &self.settings).await;
        opened.inspect_err(|_| self.observer.failed())
    }
}

/// Asks the nodes in order until one answers, but does not wait for a silent one. Returns the last error if none
/// answers, or the first one that retrying cannot fix.
pub async fn first_answer<N, T, F>(nodes: impl IntoIterator<Item = N>, ask: impl Fn(N) -> F) -> Result<T, ApiError>
where
    F: Future<Output = Result<T, ApiError>>,
{
    let mut nodes = nodes.into_iter().peekable();
    let mut asked = FuturesUnordered::new();
    let mut last = ErrorCode::BROKER_NOT_AVAILABLE.into();
    loop {
        asked.extend(nodes.next().map(&ask));
        tokio::select! {
            biased;
            answer = asked.next() => match answer {
                Some(Err(e)) if e.is_retriable() => last = e,
                Some(answer) => return answer,
                None => return Err(last),
            },
            () = tokio::time::sleep(HEAD_START), if nodes.peek().is_some() => {}
        }
    }
}
