//! A lag monitor for several clusters: Burrow's API, and `/metrics` under the names of kafka_exporter, kminion and Burrow.
//!
//! A task for each cluster asks it in rounds, and publishes the result. Requests only read that, so they never wait for a
//! cluster.
#![warn(unused_crate_dependencies)]

use kt_common::lag_policy;
use kt_health::lag;
#[cfg(test)]
use kt_test_env as _;

mod alerts;
mod api;
pub mod burrow_config;
mod metrics;
mod watched;
mod webhook;

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

pub use alerts::Receivers;
use kt_client::ConnectConfig;
use kt_formats::boxed;
pub use kt_http::Protection;
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use watched::Watched;
pub use webhook::Webhook;

/// That of kafka_exporter.
pub const DEFAULT_PORT: u16 = 9308;
pub const DEFAULT_INTERVAL: Duration = Duration::from_secs(10);

/// A cluster to watch.
#[derive(Debug)]
pub struct Cluster {
    /// In routes and labels.
    pub name: String,
    pub connect: ConnectConfig,
    pub interval: Duration,
    pub lag: lag::Options,
}

/// Runs until it is dropped.
#[derive(Debug)]
pub struct Monitor {
    address: SocketAddr,
    _tasks: JoinSet<()>,
}

impl Monitor {
    /// Listens at once. The clusters need not be up.
    ///
    /// # Errors
    /// The address cannot be listened on.
    #[boxed]
    pub async fn start(host: &str, port: u16, clusters: Vec<Cluster>, webhook: Option<Webhook>) -> io::Result<Self> {
        let receivers = Receivers {
            webhook,
            ..Receivers::default()
        };
        Self::start_with(host, port, clusters, Arc::default(), receivers, Protection::default()).await
    }

    /// Like [`Monitor::start`], with filters and thresholds for all clusters.
    ///
    /// # Errors
    /// The address cannot be listened on.
    #[boxed]
    pub async fn start_with(
        host: &str,
        port: u16,
        clusters: Vec<Cluster>,
        policy: Arc<lag_policy::Policy>,
        receivers: Receivers,
        protection: Protection,
    ) -> io::Result<Self> {
        let listener = TcpListener::bind((host, port)).await?;
        let (address, mut tasks) = (listener.local_addr()?, JoinSet::new());
        let server = kt_http::Server::new(listener, host)?
            .tls(protection.tls)
            .logins("monitor", protection.users);
        let mut all = Vec::new();
        for cluster in clusters {
            let watched = Arc::new(Watched::of(&cluster));
            tasks.spawn(watched.clone().run(cluster, policy.clone(), receivers.clone()));
            all.push(watched);
        }
        tasks.spawn(server.serve(api::router(all.into()), std::future::pending()));
        Ok(Self { address, _tasks: tasks })
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }
}
