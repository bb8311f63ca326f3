use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::response::IntoResponse;
use axum::routing::{get, post};
use kt_formats::wire::tls::{ClientAuth, Identity, server_config};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Barrier, oneshot};
use tokio::task::JoinHandle;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use super::*;

const HELLO: &str = "GET / HTTP/1.1\r\nConnection: close\r\n\r\n";
const SHORT: Duration = Duration::from_millis(50);

struct Running {
    address: SocketAddr,
    /// `GET /slow` waits here twice.
    barrier: Arc<Barrier>,
    stop: Option<oneshot::Sender<()>>,
    task: JoinHandle<()>,
}

impl Running {
    async fn start(set_up: impl FnOnce(Server) -> Server) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let barrier = Arc::new(Barrier::new(2));
        let waiting = barrier.clone();
        let slow = move || async move {
            waiting.wait().await;
            waiting.wait().await;
            "at last"
        };
        let router = Router::new()
            .route("/", get(async || "hello"))
            .route("/echo", post(async |body: Body| read_body(body).await))
            .route("/slow", get(slow));
        let (stop, stopped) = oneshot::channel();
        let server = set_up(Server::new(listener, "laptop").unwrap());
        Self {
            address,
            barrier,
            stop: Some(stop),
            task: tokio::spawn(server.serve(router, async { drop(stopped.await) })),
        }
    }

    async fn with_limits(change: impl FnOnce(&mut Limits)) -> Self {
        let mut limits = Limits::default();
        change(&mut limits);
        Self::start(|server| server.limits(limits)).await
    }

    async fn send(&self, request: &str) -> TcpStream {
        let mut stream = TcpStream::connect(self.address).await.unwrap();
        stream.write_all(request.as_bytes()).await.unwrap();
        stream
    }

    async fn ask(&self, request: &str) -> String {
        rest(self.send(request).await).await
    }

    async fn get(&self, header: &str) -> String {
        self.ask(&format!("GET / HTTP/1.1\r\nConnection: close\r\n{header}\r\n\r\n"))
            .await
    }

    /// Returns a connection whose handler has begun.
    async fn begin_slow(&self) -> TcpStream {
        let stream = self.send("GET /slow HTTP/1.1\r\n\r\n").await;
        self.barrier.wait().await;
        stream
    }
}

/// What arrives until the server closes the connection.
async fn rest(mut stream: impl AsyncRead + Unpin) -> String {
    let mut bytes = Vec::new();
    // A server that leaves bytes unread resets the connection.
    let _ = stream.read_to_end(&mut bytes).await;
    String::from_utf8_lossy(&bytes).into_owned()
}

#[track_caller]
fn assert_answer(answer: &str, status: u16, end: &str) {
    assert!(
        answer.starts_with(&format!("HTTP/1.1 {status} ")) && answer.ends_with(end),
        "{answer}"
    );
}

#[tokio::test]
async fn a_connection_serves_several_requests() {
    let server = Running::start(|server| server).await;
    let answers = server.ask(&format!("GET /nowhere HTTP/1.1\r\n\r\n{HELLO}")).await;
    assert_answer(&answers, 404, "hello");
    assert_answer(&server.ask("\0\0\0\x12 not HTTP\r\n\r\n").await, 400, "\r\n\r\n");
}

#[tokio::test]
async fn web_pages_are_refused_in_the_format_of_the_service() {
    let server = Running::start(|server| server.refusals(|_, why| (why.status(), "no").into_response())).await;
    assert_answer(&server.get("Host: laptop:80").await, 200, "hello");
    assert_answer(&server.get("Host: page.example").await, 403, "no");
    assert_answer(&server.get("Origin: http://page.example").await, 403, "no");
}

#[tokio::test]
async fn only_users_are_admitted() {
    let user = User {
        name: "a".into(),
        password: "b".into(),
    };
    let server = Running::start(|server| server.logins("shop", vec![user])).await;
    assert_answer(&server.get("Authorization: Basic YTpi").await, 200, "hello");
    let refused = server.get("Authorization: Basic YTpj").await;
    assert_answer(&refused, 401, "Unauthorized\n");
    assert!(
        refused.contains("www-authenticate: Basic realm=\"shop\"\r\n"),
        "{refused}"
    );
    // A page must not make the browser ask for a password.
    assert_answer(&server.get("Origin: http://page.example").await, 403, "refused\n");
}

#[tokio::test]
async fn heads_and_bodies_are_limited_in_size() {
    let server = Running::with_limits(|limits| (limits.head_bytes, limits.body_bytes) = (200, 4)).await;
    let post = async |rest| {
        server
            .ask(&format!("POST /echo HTTP/1.1\r\nConnection: close\r\n{rest}"))
            .await
    };
    assert_answer(&post("Content-Length: 4\r\n\r\nfour").await, 200, "four");
    assert_answer(&post("Content-Length: 5\r\n\r\nseven").await, 413, "too long\n");
    let chunks = "Transfer-Encoding: chunked\r\n\r\n3\r\none\r\n3\r\ntwo\r\n0\r\n\r\n";
    assert_answer(&post(chunks).await, 413, "too long\n");
    assert_answer(&server.get(&format!("Long: {}", "x".repeat(200))).await, 431, "");
}

#[tokio::test]
async fn silent_clients_are_sent_away() {
    let server = Running::with_limits(|limits| limits.read_time = SHORT).await;
    assert_eq!(server.ask("GET / HT").await, "");
    let half = server.ask("POST /echo HTTP/1.1\r\nContent-Length: 4\r\n\r\nfo").await;
    assert_answer(&half, 408, "incomplete\n");
}

#[tokio::test]
async fn an_answer_may_take_longer_than_a_request() {
    let server = Running::with_limits(|limits| limits.read_time = SHORT).await;
    let slow = server.begin_slow().await;
    // This takes the whole time of a request.
    assert_eq!(server.ask("").await, "");
    server.barrier.wait().await;
    assert_answer(&rest(slow).await, 200, "at last");
}

#[tokio::test]
async fn clients_beyond_the_limit_wait_for_their_turn() {
    let server = Running::with_limits(|limits| limits.connections = 1).await;
    let first = server.begin_slow().await;
    let mut second = server.send(HELLO).await;
    assert!(tokio::time::timeout(SHORT, second.read_u8()).await.is_err());
    drop(first);
    assert_answer(&rest(second).await, 200, "hello");
}

#[tokio::test]
async fn a_shutdown_closes_idle_connections_and_finishes_answers() {
    let mut server = Running::start(|server| server).await;
    let idle = server.send("").await;
    let slow = server.begin_slow().await;
    server.stop = None;
    assert_eq!(rest(idle).await, "");
    server.barrier.wait().await;
    assert_answer(&rest(slow).await, 200, "at last");
    server.task.await.unwrap();
}

#[tokio::test]
async fn a_shutdown_does_not_wait_for_an_endless_answer() {
    let mut server = Running::with_limits(|limits| limits.shutdown_time = SHORT).await;
    let endless = server.begin_slow().await;
    server.stop = None;
    server.task.await.unwrap();
    assert_eq!(rest(endless).await, "");
}

#[tokio::test]
async fn a_one_shot_server_answers_a_client_that_has_closed_its_side() {
    let server = Running::start(Server::one_shot).await;
    let mut slow = server.begin_slow().await;
    slow.shutdown().await.unwrap();
    assert_answer(&server.ask("GET / HTTP/1.1\r\n\r\n").await, 200, "hello");
    server.barrier.wait().await;
    let head = "Content-Type: text/plain; charset=utf-8\r\nContent-Length: 7\r\nConnection: close";
    assert_eq!(rest(slow).await, format!("HTTP/1.1 200 OK\r\n{head}\r\n\r\nat last"));
}

#[tokio::test]
async fn a_silent_handshake_holds_up_no_other() {
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let identity = Identity {
        chain: vec![made.cert.der().clone()],
        key: PrivateKeyDer::Pkcs8(made.signing_key.serialize_der().into()),
    };
    let server = Running::start(|server| server.tls(server_config(identity, &ClientAuth::None).ok())).await;
    let _silent = server.send("").await;
    assert!(!server.ask(HELLO).await.contains("hello"));

    let mut roots = RootCertStore::empty();
    roots.add(made.cert.der().clone()).unwrap();
    let client = ClientConfig::builder_with_provider(Arc::new(kt_formats::wire::tls::ring_provider()));
    let client = client
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots);
    let client = TlsConnector::from(Arc::new(client.with_no_client_auth()));
    let connected = client.connect("localhost".try_into().unwrap(), server.send("").await);
    let mut stream = connected.await.unwrap();
    stream.write_all(HELLO.as_bytes()).await.unwrap();
    assert_answer(&rest(stream).await, 200, "hello");
}
