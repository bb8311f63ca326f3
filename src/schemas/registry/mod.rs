//! A schema registry with the REST API and the storage of Confluent's.
//!
//! ```no_run
//! # async fn demo(connect: kt_client::ConnectConfig) -> Result<(), kt_schemas::registry::StartError> {
//! use kt_schemas::registry::{Registry, RegistryOptions};
//! let registry = Registry::start(RegistryOptions { port: 8081, ..RegistryOptions::new(connect)? }).await?;
//! println!("{}", registry.url());
//! # Ok(()) }
//! ```
//!
//! - `state`: subjects, versions, ids, configurations and modes, without I/O
//! - `http`: requests and answers
//! - `topic`: `_schemas`, and which registry of a cluster writes to it
//!
//! The state changes only through records of `_schemas`. All waiting changes are written in one batch, and answered
//! once they have been read back. A registry takes over by writing to the topic with the next producer epoch, so that
//! the broker refuses all others.

mod http;
mod options;
mod state;
mod topic;

use kt_client::config::Address;
use kt_formats::boxed;
use tokio::net::TcpListener;
use tokio::sync::{oneshot, watch};
use tokio::task::AbortHandle;

pub use kt_client::props::Properties;
pub use kt_client::{Bootstrap, ConnectConfig};
pub use kt_http::User;
pub use options::{RegistryOptions, Tls};
pub use state::Level;
pub use topic::StartError;

/// A running registry. It stops when this is dropped.
#[derive(Debug)]
pub struct Registry {
    url: String,
    tasks: [AbortHandle; 2],
    /// The offset up to which it has read `_schemas`.
    end: watch::Receiver<i64>,
    /// The server shuts down when this is dropped.
    _running: oneshot::Sender<()>,
}

impl Registry {
    /// Reads the schemas, and answers requests from then on.
    ///
    /// # Errors
    /// The address is taken, the cluster does not answer, or its topic would lose schemas.
    #[boxed]
    pub async fn start(options: RegistryOptions) -> Result<Self, StartError> {
        let tcp = TcpListener::bind((options.host.as_str(), options.port)).await?;
        let port = tcp.local_addr()?.port();
        let scheme = if options.tls.is_some() { "https" } else { "http" };
        let host = options.reachable_host().await?;
        let url = format!("{scheme}://{}", Address { host, port });
        let server = http::Server {
            store: topic::Store::open(&options.connect, url.clone(), options.level).await?,
            forwarder: http::Forwarder::new(options.tls.as_ref().map(|tls| tls.client.clone()).unwrap_or_default()),
        };
        let tasks = server.store.tasks();
        let end = server.store.watch_end();
        let http = kt_http::Server::new(tcp, &options.host)?
            .tls(options.tls.map(|tls| tls.server))
            .logins("schema-registry", options.users);
        let (running, dropped) = oneshot::channel();
        tokio::spawn(server.serve(http, async { drop(dropped.await) }));
        Ok(Self {
            url,
            tasks,
            end,
            _running: running,
        })
    }

    /// Where the registry answers: `http://127.0.0.1:8081`.
    pub fn url(&self) -> &str {
        &self.url
    }

    /// Waits until it serves what `_schemas` has before this offset, or has stopped.
    #[doc(hidden)]
    pub async fn wait_until_read(&self, end: i64) {
        let _ = self.end.clone().wait_for(|reached| *reached >= end).await;
    }
}

impl Drop for Registry {
    fn drop(&mut self) {
        self.tasks.iter().for_each(AbortHandle::abort);
    }
}
