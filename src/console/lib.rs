//! The web console. Its pages show what [`kt_ops`] finds, and its forms lead to plans that are shown before they are
//! applied. Pages are rendered here, with templates that escape all text.
//!
//! `watch` asks each cluster in rounds, `views` render pages from `parts`, and `change` leads from a form to a plan to the
//! journal. Each request runs on a thread of its own. `assets` has the style sheet and the scripts.
#![warn(unused_crate_dependencies)]

mod assets;
mod change;
mod cluster;
mod command;
mod jobs;
mod layout;
mod login;
mod page;
mod parts;
mod routes;
mod views;
mod visit;
mod watch;

use std::io;
use std::sync::Arc;

use kt_client::config::Address;
use kt_formats::boxed;
use kt_http::{Limits, Server};
use kt_ops::journal::Journal;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

pub use cluster::{Cluster, Host, Nodes};

use crate::cluster::Opened;
use crate::jobs::Jobs;
use crate::login::Login;

/// Forms carry records, and each byte may take three.
const MAX_FORM_BYTES: usize = 4 << 20;

#[derive(Debug)]
pub struct Options {
    pub host: String,
    pub port: u16,
    /// The first page is that of the first.
    pub clusters: Vec<Cluster>,
    pub is_read_only: bool,
    pub journal: Option<Journal>,
}

/// What all requests share.
struct Shared {
    clusters: Vec<Arc<Opened>>,
    is_read_only: bool,
    journal: Option<Journal>,
    login: Login,
    jobs: Jobs,
    proposals: change::Proposals,
    searches: Arc<tokio::sync::Semaphore>,
}

/// A running console. It needs a runtime with several threads.
pub struct Console {
    root: String,
    shared: Arc<Shared>,
    server: JoinHandle<()>,
}

impl std::fmt::Debug for Console {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Console")
            .field("root", &self.root)
            .finish_non_exhaustive()
    }
}

impl Console {
    /// Waits for no cluster.
    ///
    /// # Errors
    /// The address cannot be bound.
    #[boxed]
    pub async fn start(options: Options) -> io::Result<Self> {
        let Options {
            host,
            port,
            clusters,
            is_read_only,
            journal,
        } = options;
        let listener = TcpListener::bind((host.as_str(), port)).await.map_err(|e| {
            let address = Address {
                host: host.clone(),
                port,
            };
            io::Error::new(e.kind(), format!("cannot listen on {address}: {e}"))
        })?;
        let bound = listener.local_addr()?;
        let server = Server::new(listener, &host)?.limits(Limits {
            connections: 256,
            body_bytes: MAX_FORM_BYTES,
            ..Limits::default()
        });
        let shared = Arc::new(Shared {
            clusters: clusters
                .into_iter()
                .map(|cluster| Opened::new(cluster, is_read_only))
                .collect(),
            is_read_only,
            journal,
            login: Login::new(bound.port()),
            jobs: Jobs::default(),
            proposals: change::Proposals::default(),
            searches: Arc::new(tokio::sync::Semaphore::new(views::records::MAX_SEARCHES)),
        });
        for cluster in &shared.clusters {
            watch::start(cluster, &shared.jobs);
        }
        let host = if bound.ip().is_unspecified() {
            "localhost".to_owned()
        } else {
            host
        };
        Ok(Self {
            root: format!(
                "http://{}/",
                Address {
                    host,
                    port: bound.port()
                }
            ),
            server: tokio::spawn(server.serve(routes::router(&shared), shared.jobs.stopping())),
            shared,
        })
    }

    /// The first page, with the token.
    pub fn url(&self) -> String {
        format!("{}?token={}", self.root, self.shared.login.token())
    }

    /// A URL that works once, for the command line of a browser, which other users can read.
    pub fn url_for_one_visit(&self) -> String {
        format!("{}?token={}", self.root, self.shared.login.ticket())
    }

    /// Ends searches, and lets running reassignments clean up. Returns lines about those that it has cut short.
    #[boxed]
    pub async fn stop(mut self) -> Vec<String> {
        let running = |cluster: &Arc<Opened>| {
            let run = cluster.run.lock().clone().filter(|run| !run.state.lock().has_ended)?;
            Some((cluster.given.name.clone(), run))
        };
        let runs = Vec::from_iter(self.shared.clusters.iter().filter_map(running));
        self.shared.jobs.stop();
        // It ends by itself, and a panic has been reported.
        let _ = (&mut self.server).await;
        self.shared.jobs.ended().await;
        let lines = runs.iter().flat_map(|(name, run)| {
            let lines = run.state.lock().troubles.clone();
            lines.into_iter().map(move |line| format!("{name}: {line}"))
        });
        lines.collect()
    }
}

impl Drop for Console {
    fn drop(&mut self) {
        self.shared.jobs.stop();
    }
}
