//! All traffic from this node to the others: Kafka's own requests over connections that are kept for the next call
//! (Kafka: `NodeToControllerChannelManager`, `InterBrokerSendThread`). Tests can block or delay it.

mod connection;
pub mod faults;
pub(crate) mod leaders;
mod security;

use std::collections::HashMap;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use kt_formats::wire::frame::{AnyRequest, FrameError, decode_response};
use kt_formats::wire::login::LoginError;
use kt_formats::wire::protocol::Request;
use parking_lot::Mutex;
use tokio::net::TcpStream;

use crate::config::{BrokerConfig, SecurityProtocol};
use connection::Connection;
pub use connection::Dialer;
pub use faults::Faults;

/// Another node, and where it listens.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Peer {
    /// -1 if unknown.
    pub id: i32,
    pub host: String,
    pub port: u16,
    /// The name of its listener, upper case.
    pub listener: String,
    pub protocol: SecurityProtocol,
}

impl Peer {
    /// A controller, at its listener for other nodes.
    pub fn controller(config: &BrokerConfig, id: i32, (host, port): (String, u16)) -> Self {
        Self {
            id,
            host,
            port,
            listener: config.controller_listener().unwrap_or_default(),
            protocol: config.controller_protocol(),
        }
    }
}

/// Why a call failed. The other node may have received the request all the same.
#[derive(Debug, thiserror::Error)]
pub enum LinkError {
    #[error("{0}")]
    Io(#[from] io::Error),
    #[error("{0}")]
    Frame(#[from] FrameError),
    #[error("{0}")]
    Login(#[from] LoginError),
    #[error("no response within {0:?}")]
    Timeout(Duration),
    #[error("the other node does not support {0}")]
    Unsupported(String),
}

impl LinkError {
    /// Whether nobody listens at the address: the node's process has ended.
    pub fn is_connection_refused(&self) -> bool {
        matches!(self, Self::Io(e) if e.kind() == io::ErrorKind::ConnectionRefused)
    }
}

/// How the client ids of nodes begin.
pub(crate) const NODE_CLIENT_ID: &str = "kt-node-";

/// Connections that have been idle for this long may have been closed by the other side.
const MAX_IDLE: Duration = Duration::from_secs(30);

/// This node's connections to the others.
#[derive(Debug)]
pub struct Link {
    me: i32,
    dialer: Dialer,
    faults: Arc<Faults>,
    idle: Mutex<HashMap<Peer, Vec<(Instant, Connection)>>>,
}

impl Link {
    pub fn new(me: i32, dialer: Dialer, faults: Arc<Faults>) -> Self {
        Self {
            me,
            dialer,
            faults,
            idle: Mutex::default(),
        }
    }

    pub fn faults(&self) -> &Arc<Faults> {
        &self.faults
    }

    /// Sends a request, in the newest version that both nodes know, and waits for the response.
    ///
    /// # Errors
    /// See [`LinkError`].
    pub async fn call<R: Request>(&self, to: &Peer, request: &R, timeout: Duration) -> Result<R::Response, LinkError> {
        let (response, version) = self.exchange(to, AnyRequest::of(request), timeout).await?;
        Ok(decode_response::<R>(response, version)?)
    }

    async fn exchange(&self, to: &Peer, request: AnyRequest<'_>, timeout: Duration) -> Result<(Bytes, i16), LinkError> {
        let exchange = async {
            self.faults.pass(self.me, to.id).await?;
            let mut connection = match self.take_idle(to) {
                Some(connection) => connection,
                None => self.dialer.dial(to).await?,
            };
            let response = connection.call(request).await?;
            self.faults.pass(to.id, self.me).await?;
            self.idle
                .lock()
                .entry(to.clone())
                .or_default()
                .push((Instant::now(), connection));
            Ok(response)
        };
        let done = tokio::time::timeout(timeout, exchange).await;
        done.unwrap_or(Err(LinkError::Timeout(timeout)))
    }

    fn take_idle(&self, to: &Peer) -> Option<Connection> {
        let mut idle = self.idle.lock();
        let connections = idle.get_mut(to)?;
        connections.retain(|(since, connection)| since.elapsed() < MAX_IDLE && !connection.is_expired());
        connections.pop().map(|(_, connection)| connection)
    }

    /// Whether the process of another node has certainly ended: nobody listens where it did.
    pub async fn is_gone(&self, node: &Peer, timeout: Duration) -> bool {
        let connecting = TcpStream::connect((node.host.as_str(), node.port));
        match tokio::time::timeout(timeout, connecting).await {
            Ok(Err(e)) => e.kind() == io::ErrorKind::ConnectionRefused,
            _ => false,
        }
    }

    /// Closes all unused connections.
    pub fn close(&self) {
        self.idle.lock().clear();
    }
}
