//! Sets a server up, accepts its connections, and shuts it down.

use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use axum::Router;
use axum::http::{HeaderMap, HeaderValue};
use axum::response::{IntoResponse, Response};
use kt_formats::wire::http_guard::HttpGuard;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;

use crate::connection::{self, Rules};
use crate::{Limits, Refusal, User};

/// How long to wait if the process has too many open files.
const BACKOFF: Duration = Duration::from_millis(100);

/// An HTTP/1.1 server. It always refuses requests from web pages of other origins.
pub struct Server {
    listener: TcpListener,
    rules: Rules,
}

impl fmt::Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Server")
            .field("listener", &self.listener)
            .finish_non_exhaustive()
    }
}

impl Server {
    /// `host` is the name that `listener` was bound to, with or without a port. Requests may have it as their `Host`.
    ///
    /// # Errors
    /// The listener has no address.
    pub fn new(listener: TcpListener, host: &str) -> io::Result<Self> {
        let rules = Rules {
            guard: HttpGuard::new(host, listener.local_addr()?.ip()),
            fronts: Vec::new(),
            tls: None,
            users: Vec::new(),
            challenge: None,
            limits: Limits::default(),
            is_one_shot: false,
            takes_streams: false,
            refuse: Box::new(|_, refusal| refusal.into_response()),
        };
        Ok(Self { listener, rules })
    }

    /// Takes the requests of pages that browsers have from these proxies, each `HOST[:PORT]` as in the address bar.
    pub fn behind(mut self, fronts: Vec<String>) -> Self {
        self.rules.fronts = fronts;
        self
    }

    /// Answers over HTTPS, if there is a configuration.
    pub fn tls(mut self, config: Option<Arc<ServerConfig>>) -> Self {
        self.rules.tls = config.map(TlsAcceptor::from);
        self
    }

    /// Admits only these users, by basic authentication. Admits everybody if there are none.
    pub fn logins(mut self, realm: &str, users: Vec<User>) -> Self {
        self.rules.challenge = HeaderValue::try_from(format!("Basic realm={realm:?}")).ok();
        self.rules.users = users;
        self
    }

    pub fn limits(mut self, limits: Limits) -> Self {
        self.rules.limits = limits;
        self
    }

    /// Serves one request on each connection, for clients as simple as `nc`. A handler runs to its end even if the client
    /// closes its side. Answers have no `Date`, and their headers are spelled like `Content-Type`.
    pub fn one_shot(mut self) -> Self {
        self.rules.is_one_shot = true;
        self
    }

    /// Lets a body take any time, as long as its pieces are at most [`Limits::read_time`] apart.
    pub fn streams(mut self) -> Self {
        self.rules.takes_streams = true;
        self
    }

    /// Sets the answer to a request with these headers that does not reach the router. The default is plain text.
    pub fn refusals(mut self, answer: impl Fn(&HeaderMap, Refusal) -> Response + Send + Sync + 'static) -> Self {
        self.rules.refuse = Box::new(answer);
        self
    }

    /// Answers requests until `shutdown` resolves. Then closes the port, and finishes the answers in progress. Dropping
    /// the future closes all connections at once.
    pub async fn serve(self, router: Router, shutdown: impl Future<Output = ()>) {
        let (listener, rules) = (self.listener, Arc::new(self.rules));

        // A server's URL has an address that clients can connect to, which does not show this.
        if let Ok(address) = listener.local_addr()
            && address.ip().is_unspecified()
        {
            tracing::info!("listening for HTTP on all interfaces ({address})");
        }

        // Builds the routes once, and not for each request.
        let router = router.with_state(());
        let (stop, stopping) = watch::channel(());
        let mut connections = JoinSet::new();
        let mut shutdown = pin!(shutdown);
        loop {
            tokio::select! {
                () = &mut shutdown => break,
                Some(_) = connections.join_next() => {}
                (stream, peer) = accept(&listener), if connections.len() < rules.limits.connections => {
                    connections.spawn(connection::serve(stream, peer, rules.clone(), router.clone(), stopping.clone()));
                }
            }
        }
        drop((listener, stop));
        let finished = async { while connections.join_next().await.is_some() {} };
        // Those that are left end with the set.
        let _ = tokio::time::timeout(rules.limits.shutdown_time, finished).await;
    }
}

async fn accept(listener: &TcpListener) -> (TcpStream, SocketAddr) {
    loop {
        match listener.accept().await {
            Ok(accepted) => return accepted,
            Err(e) => {
                tracing::debug!("cannot accept a connection: {e}");
                tokio::time::sleep(BACKOFF).await;
            }
        }
    }
}
