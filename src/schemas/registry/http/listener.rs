//! Accepts connections, with or without TLS.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use kt_formats::wire::http_guard::HttpGuard;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;

/// How long a TLS handshake may take.
const HANDSHAKE_LIMIT: Duration = Duration::from_secs(10);

/// How long to wait if the process has too many open files.
const BACKOFF: Duration = Duration::from_millis(100);

pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

type Connection = Pin<Box<dyn Stream>>;

/// A listening socket.
pub struct Listener {
    tcp: TcpListener,
    tls: Option<TlsAcceptor>,
    /// Which requests on these connections are answered.
    pub(super) guard: HttpGuard,
    /// Connections that are not encrypted yet. A slow one does not hold up the others.
    handshakes: JoinSet<Option<Connection>>,
}

impl Listener {
    /// `host` is the name that `tcp` was bound to.
    pub fn new(tcp: TcpListener, host: &str, tls: Option<Arc<ServerConfig>>) -> std::io::Result<Self> {
        Ok(Self {
            guard: HttpGuard::new(host, tcp.local_addr()?.ip()),
            tcp,
            tls: tls.map(TlsAcceptor::from),
            handshakes: JoinSet::new(),
        })
    }

    /// Returns the next connection that is ready for requests.
    pub async fn accept(&mut self) -> Connection {
        let Some(tls) = self.tls.clone() else {
            return Box::pin(accept_tcp(&self.tcp).await);
        };
        loop {
            tokio::select! {
                Some(encrypted) = self.handshakes.join_next() => {
                    if let Ok(Some(connection)) = encrypted {
                        return connection;
                    }
                }
                stream = accept_tcp(&self.tcp) => {
                    let handshake = tls.accept(stream);
                    self.handshakes.spawn(async move {
                        let stream = tokio::time::timeout(HANDSHAKE_LIMIT, handshake).await.ok()?.ok()?;
                        Some(Box::pin(stream) as Connection)
                    });
                }
            }
        }
    }
}

async fn accept_tcp(listener: &TcpListener) -> TcpStream {
    loop {
        match listener.accept().await {
            Ok((stream, _)) => {
                // Fails only if the client has left.
                let _ = stream.set_nodelay(true);
                return stream;
            }
            Err(_) => tokio::time::sleep(BACKOFF).await,
        }
    }
}
