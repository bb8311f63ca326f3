//! `kt proxy`. This package is internal to kt, and may change with any release.
//!
//! Each connection of a client has one to a broker (`connection`), so Kafka's order, sessions and quotas stay as they are. Frames pass
//! unchanged, unless they name brokers (`rewrite`), or are not allowed (`read_only`) and get an answer from here (`refusal`).
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

mod connection;
mod frames;
mod log;
mod membership;
mod ports;
mod read_only;
mod refusal;
mod rewrite;

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::config::Address;
use kt_client::conn::ConnSettings;
use kt_client::net::route::Route;
use kt_client::{ApiError, ClientConfig, ConnectConfig};
use kt_formats::boxed;
use kt_formats::internal_topic::DecodeError;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::frame::FrameError;
use kt_messages::ApiKey;
use parking_lot::Mutex;
use tokio::sync::mpsc;

pub use log::{Entry, Event};

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("cannot listen on {0}: {1}; choose another with --port")]
    Listen(String, io::Error),
    #[error("{}", .0.full_text())]
    Cluster(#[from] ApiError),
    #[error(transparent)]
    Frame(#[from] FrameError),
    #[error("a request is malformed: {0}")]
    Request(#[from] DecodeError),
    #[error("kt does not know version {1} of {0:?}")]
    Version(ApiKey, i16),
    #[error("the client speaks TLS, but the proxy needs security.protocol=PLAINTEXT")]
    Tls,
    #[error("the broker's response has the wrong correlation id")]
    OutOfStep,
    #[error("the cluster names more than {} brokers", ports::MAX_BROKERS)]
    TooManyBrokers,
    #[error(transparent)]
    Io(#[from] io::Error),
}

type Result<T = ()> = std::result::Result<T, Error>;

/// What a test wants to happen to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// It has no effect, and gets this error.
    Fail(ErrorCode),
    /// It takes effect, but the connection closes without an answer.
    Drop,
    Delay(Duration),
}

/// Whoever runs the proxy.
pub trait Operator: std::fmt::Debug + Send + Sync {
    fn fault(&self, api: ApiKey, client_id: &str) -> Option<Fault>;
    /// A port is open now. That for bootstrapping has no broker.
    fn opened(&self, address: SocketAddr, broker: Option<(i32, &Address)>);
}

#[derive(Debug)]
pub struct Options {
    pub connect: ConnectConfig,
    /// For bootstrapping. Brokers get the ports after it where those are free, or any if it is 0.
    pub listen: Address,
    /// The host in answers. By default, it is the address that each client has connected to.
    pub advertised_host: Option<String>,
    pub is_read_only: bool,
    pub operator: Arc<dyn Operator>,
    /// While it is full, clients wait.
    pub log: Option<mpsc::Sender<Entry>>,
}

#[derive(Debug)]
struct Proxy {
    admin: Admin,
    options: Options,
    address: SocketAddr,
    route: Route,
    settings: ConnSettings,
    bootstrap: Vec<Address>,
    /// By their ids, because a broker may come back at another address.
    brokers: Mutex<BTreeMap<i32, ports::Broker>>,
    connections: AtomicU64,
}

/// Returns the address for bootstrapping. The proxy runs for as long as the runtime.
///
/// # Errors
/// The address is taken, or the cluster does not answer.
#[boxed]
pub async fn start(options: Options) -> std::result::Result<SocketAddr, Error> {
    // First, or a proxy for a cluster on its own port would wait for itself.
    let admin = Admin::connect(&options.connect).await?;
    let cluster = admin.cluster().await?;
    let listener = std::net::TcpListener::bind((options.listen.host.as_str(), options.listen.port));
    let listener = listener.map_err(|e| Error::Listen(options.listen.to_string(), e))?;
    let config = ClientConfig::for_admin(&options.connect)?;
    let proxy = Arc::new(Proxy {
        admin,
        address: listener.local_addr()?,
        route: Route::of(&config.props)?,
        settings: ConnSettings::new(&config)?,
        bootstrap: config.bootstrap,
        brokers: Mutex::default(),
        connections: AtomicU64::new(1),
        options,
    });
    proxy.open(listener, None)?;
    for (id, address) in BTreeMap::from_iter(cluster.nodes.values().map(|node| (node.id, node.address()))) {
        proxy.port_of(id, address)?;
    }
    Ok(proxy.address)
}
