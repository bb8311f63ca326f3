//! One connection: its handshake, and the checks of each request before the router gets it.

use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;

use axum::Router;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Request, header};
use axum::response::Response;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use kt_formats::boxed;
use kt_formats::wire::http_guard::HttpGuard;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;

use crate::body::LimitedBody;
use crate::users::admits;
use crate::{Limits, Refusal, User};

type Refuse = dyn Fn(&HeaderMap, Refusal) -> Response + Send + Sync;

/// Where a request comes from. It is among its extensions.
#[derive(Clone, Copy, Debug)]
pub struct Peer(pub SocketAddr);

/// What all connections of a server have in common.
pub(crate) struct Rules {
    pub guard: HttpGuard,
    /// `HOST[:PORT]` of the proxies in front.
    pub fronts: Vec<String>,
    pub tls: Option<TlsAcceptor>,
    pub users: Vec<User>,
    /// The value of `WWW-Authenticate`.
    pub challenge: Option<HeaderValue>,
    pub limits: Limits,
    pub is_one_shot: bool,
    pub takes_streams: bool,
    pub refuse: Box<Refuse>,
}

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// Answers requests until the client leaves, or the sender of `stopping` is dropped.
#[boxed]
pub(crate) async fn serve(
    tcp: TcpStream,
    peer: SocketAddr,
    rules: Arc<Rules>,
    router: Router,
    mut stopping: watch::Receiver<()>,
) {
    let opened = tokio::select! {
        opened = rules.open(tcp) => opened,
        _ = stopping.changed() => return,
    };
    let stream = match opened {
        Ok(stream) => stream,
        Err(e) => return tracing::debug!(%peer, "the TLS handshake failed: {e}"),
    };
    let router = TowerToHyperService::new(router);
    let service = service_fn(|request| rules.respond(&router, peer, request));
    let mut connection = pin!(rules.protocol().serve_connection(TokioIo::new(stream), service));
    let ended = tokio::select! {
        ended = &mut connection => ended,
        _ = stopping.changed() => {
            connection.as_mut().graceful_shutdown();
            connection.await
        }
    };
    if let Err(e) = ended {
        tracing::debug!(%peer, "connection closed: {e}");
    }
}

impl Rules {
    async fn open(&self, tcp: TcpStream) -> io::Result<Box<dyn Stream>> {
        // Fails only if the client has left.
        let _ = tcp.set_nodelay(true);
        let Some(tls) = &self.tls else {
            return Ok(Box::new(tcp));
        };
        let handshake = tokio::time::timeout(self.limits.handshake_time, tls.accept(tcp));
        Ok(Box::new(handshake.await??))
    }

    fn protocol(&self) -> http1::Builder {
        let mut http = http1::Builder::new();
        http.timer(TokioTimer::new())
            .header_read_timeout(self.limits.read_time)
            .max_header_size(self.limits.head_bytes);
        if self.is_one_shot {
            http.keep_alive(false)
                .half_close(true)
                .auto_date_header(false)
                .title_case_headers(true);
        }
        http
    }

    async fn respond(
        &self,
        router: &TowerToHyperService<Router>,
        peer: SocketAddr,
        mut request: Request<Incoming>,
    ) -> Result<Response, !> {
        request.extensions_mut().insert(Peer(peer));
        let (method, uri) = (request.method().clone(), request.uri().clone());
        let response = match self.check(request.headers()) {
            Ok(()) => {
                router
                    .call(request.map(|body| LimitedBody::new(body, &self.limits, self.takes_streams)))
                    .await?
            }
            Err(refusal) => {
                let mut response = (self.refuse)(request.headers(), refusal);
                if let (Refusal::Unauthorized, Some(challenge)) = (refusal, &self.challenge) {
                    response
                        .headers_mut()
                        .insert(header::WWW_AUTHENTICATE, challenge.clone());
                }
                response
            }
        };
        // Without the query, which may have secrets.
        tracing::debug!(%peer, status = response.status().as_u16(), "{method} {}", uri.path());
        Ok(response)
    }

    fn check(&self, headers: &HeaderMap) -> Result<(), Refusal> {
        let bytes = |name: HeaderName| headers.get(name).map(HeaderValue::as_bytes);
        // A proxy may pass on its own Host, that without its port, or this server's.
        let is_front = |authority: &[u8]| {
            self.fronts
                .iter()
                .any(|front| front.as_bytes().eq_ignore_ascii_case(authority))
        };
        let is_front_host = |host: &[u8]| {
            self.fronts
                .iter()
                .filter_map(|front| front.rsplit_once(':'))
                .any(|(own, _)| own.as_bytes().eq_ignore_ascii_case(host))
        };
        let host = bytes(header::HOST).filter(|host| !is_front(host) && !is_front_host(host));
        let origin = bytes(header::ORIGIN).filter(|origin| {
            !origin
                .strip_prefix(b"https://")
                .or(origin.strip_prefix(b"http://"))
                .is_some_and(is_front)
        });
        let checked = self
            .guard
            .check(host, origin)
            .or_else(|_| self.guard.check(bytes(header::HOST), bytes(header::ORIGIN)));
        checked.map_err(Refusal::Forbidden)?;
        let authorization = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
        match admits(&self.users, authorization) {
            true => Ok(()),
            false => Err(Refusal::Unauthorized),
        }
    }
}
