//! The web console. Its pages show what the packages below it find, and its forms lead to plans that are shown before they are
//! applied. Pages are rendered here, with templates that escape all text.
//!
//! `watch` asks each cluster in rounds, `views` render pages from `parts`, and `change` leads from a form to a plan to the
//! journal. Each request runs on a thread of its own. `assets` has the style sheet and the scripts. `login` finds out who
//! is asking, `access` what they need, and `team` what they may do. `series` keeps the history of the charts, and `cache`
//! loads the slower parts of a page in the background.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

mod access;
mod assets;
mod cache;
mod change;
mod cluster;
mod jobs;
mod layout;
mod login;
mod page;
mod parts;
mod routes;
mod series;
mod team;
mod views;
mod visit;
mod watch;

use std::io;
use std::sync::Arc;

pub use cluster::{Cluster, Host, Nodes};
use kt_changes::journal::Journal;
use kt_client::config::Address;
use kt_formats::boxed;
use kt_http::{Limits, Server};
pub use team::check::{Finding, Inspection, InspectionError, UserView, VisibleResource};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
pub use {access::pages, team::config::Config};

use crate::cluster::Opened;
use crate::jobs::Jobs;
use crate::login::{Greeted, Login, Token};
use crate::team::audit::{Audit, Event};
use crate::team::config::Site;
use crate::team::rights::Role;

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
    port: u16,
    site: Site,
    roles: Vec<Arc<Role>>,
    audit: Audit,
    greeted: Greeted,
    jobs: Jobs,
    proposals: change::Proposals,
    searches: Arc<tokio::sync::Semaphore>,
    tails: Arc<tokio::sync::Semaphore>,
}

impl Shared {
    fn new(options: Options, port: u16) -> Self {
        Self {
            clusters: options
                .clusters
                .into_iter()
                .map(|cluster| Opened::new(cluster, options.is_read_only))
                .collect(),
            is_read_only: options.is_read_only,
            journal: options.journal,
            login: Login::Token(Token::random()),
            port,
            site: Site::default(),
            roles: Vec::new(),
            audit: Audit::default(),
            greeted: Greeted::default(),
            jobs: Jobs::default(),
            proposals: change::Proposals::default(),
            searches: Arc::new(tokio::sync::Semaphore::new(views::records::MAX_SEARCHES)),
            tails: Arc::new(tokio::sync::Semaphore::new(views::records::MAX_TAILS)),
        }
    }
}

async fn listen(options: &Options) -> io::Result<TcpListener> {
    let address = Address {
        host: options.host.clone(),
        port: options.port,
    };
    let bound = TcpListener::bind((options.host.as_str(), options.port)).await;
    bound.map_err(|e| io::Error::new(e.kind(), format!("cannot listen on {address}: {e}")))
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
        let listener = listen(&options).await?;
        let (host, shared) = (
            options.host.clone(),
            Shared::new(options, listener.local_addr()?.port()),
        );
        Self::serve(listener, &host, None, shared)
    }

    /// For a team. `options` have the address and the clusters of `config`.
    ///
    /// # Errors
    /// The address cannot be bound, or the audit log cannot be written.
    #[boxed]
    pub async fn start_with(options: Options, config: Config) -> io::Result<Self> {
        let listener = listen(&options)
            .await
            .map_err(|e| io::Error::other(config.line.error(e)))?;
        let mut shared = Shared {
            login: config.login,
            site: config.site,
            roles: config.roles,
            ..Shared::new(options, listener.local_addr()?.port())
        };
        if let Some((sink, line)) = config.audit {
            shared.audit = Audit::new(sink);
            shared
                .note(Event::Start, None, serde_json::json!({}))
                .await
                .map_err(|failure| io::Error::other(line.error(failure.text)))?;
        }

        for warning in &config.warnings {
            tracing::warn!("{}", warning.message);
        }

        let console = Self::serve(listener, &config.host, config.tls, shared)?;
        let shared = console.shared.clone();
        console
            .shared
            .jobs
            .spawn(async move || team::check::warn_of_idle_masks(shared).await);
        Ok(console)
    }

    fn serve(
        listener: TcpListener,
        host: &str,
        tls: Option<Arc<rustls::ServerConfig>>,
        shared: Shared,
    ) -> io::Result<Self> {
        let (shared, allowed) = (Arc::new(shared), std::env::var("KT_ALLOWED_HOSTS").unwrap_or_default());
        let shown = if listener.local_addr()?.ip().is_unspecified() {
            "localhost"
        } else {
            host
        };
        let own = format!(
            "{}://{}",
            if tls.is_some() { "https" } else { "http" },
            Address {
                host: shown.to_owned(),
                port: shared.port
            }
        );
        let public = shared
            .site
            .origin
            .as_ref()
            .and_then(|origin| Some(origin.split_once("://")?.1));
        let fronts = allowed
            .split(',')
            .map(str::trim)
            .filter(|name| !name.is_empty())
            .chain(public);
        let limits = Limits {
            connections: 1024,
            body_bytes: MAX_FORM_BYTES,
            ..Limits::default()
        };
        let server = Server::new(listener, host)?
            .tls(tls)
            .behind(fronts.map(str::to_owned).collect())
            .limits(limits);
        for cluster in &shared.clusters {
            watch::start(cluster, &shared.jobs);
        }
        Ok(Self {
            root: format!("{}{}/", shared.site.origin.as_ref().unwrap_or(&own), shared.site.base),
            server: tokio::spawn(server.serve(routes::router(&shared), shared.jobs.stopping())),
            shared,
        })
    }

    /// The first page, with the token if there is one.
    pub fn url(&self) -> String {
        self.url_with(|token| token.text.clone())
    }

    /// A URL that works once, for the command line of a browser, which other users can read.
    pub fn url_for_one_visit(&self) -> String {
        self.url_with(Token::ticket)
    }

    fn url_with(&self, secret: fn(&Token) -> String) -> String {
        match &self.shared.login {
            Login::Token(token) => format!("{}?token={}", self.root, secret(token)),
            Login::Oidc(..) | Login::Proxy(_) => self.root.clone(),
        }
    }

    pub fn port(&self) -> u16 {
        self.shared.port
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
