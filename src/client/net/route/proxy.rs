//! Connects to a server through a SOCKS5 or HTTP proxy. The proxy resolves the server's host name.
//!
//! [`socks`] and [`http`] take a connection to the proxy, and return it once it leads to the target. A [`Login`] makes
//! sure that a wrong password is not sent again and again.

use std::io;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_socks::tcp::Socks5Stream;

use crate::config::Address;

const MAX_HEAD_BYTES: usize = 16 << 10;
/// How long other connections wait for the first connection to try the password. The wait is limited because the first
/// connection's target may be unreachable.
const FIRST_ATTEMPT_TIME: Duration = Duration::from_secs(2);

/// The credentials for a proxy, and whether the proxy has accepted or rejected them.
pub(super) struct Login {
    user: String,
    password: String,
    /// Each attempt holds this lock, until the proxy has accepted the password.
    attempt_lock: tokio::sync::Mutex<()>,
    is_accepted: AtomicBool,
    /// The error message, once the proxy has rejected the password.
    rejection: OnceLock<String>,
}

impl Login {
    pub fn new(user: String, password: String) -> Self {
        Self {
            user,
            password,
            attempt_lock: tokio::sync::Mutex::default(),
            is_accepted: AtomicBool::new(false),
            rejection: OnceLock::new(),
        }
    }

    pub fn rejection(&self) -> Option<&str> {
        self.rejection.get().map(String::as_str)
    }

    /// Runs an attempt to connect, unless the proxy has already rejected the password. Until the proxy has accepted the
    /// password, attempts take turns, because directory services lock an account after a few wrong passwords.
    pub async fn guard(&self, attempt: impl Future<Output = io::Result<TcpStream>>) -> io::Result<TcpStream> {
        // After the timeout, the attempt runs without the lock.
        let mut turn = tokio::time::timeout(FIRST_ATTEMPT_TIME, self.attempt_lock.lock())
            .await
            .ok();
        // Once the password is known to be right, the lock is released early so that attempts run concurrently.
        if self.is_accepted.load(Ordering::Relaxed) {
            drop(turn.take());
        }

        if let Some(reason) = self.rejection.get() {
            return Err(io::Error::other(reason.clone()));
        }

        let stream = attempt.await?;
        self.is_accepted.store(true, Ordering::Relaxed);
        Ok(stream)
    }

    /// Records that the proxy has rejected the credentials, and returns the error for it.
    fn reject(&self, response: impl std::fmt::Display) -> io::Error {
        let reason = || format!("it rejects the user name or password ({response})");
        io::Error::other(self.rejection.get_or_init(reason).clone())
    }
}

/// Omits the password.
impl std::fmt::Debug for Login {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Login")
            .field("user", &self.user)
            .finish_non_exhaustive()
    }
}

pub(super) async fn socks(proxy: TcpStream, login: Option<&Login>, target: &Address) -> io::Result<TcpStream> {
    let target = (target.host.as_str(), target.port);
    let opened = match login {
        Some(Login { user, password, .. }) => {
            Socks5Stream::connect_with_password_and_socket(proxy, target, user, password).await
        }
        None => Socks5Stream::connect_with_socket(proxy, target).await,
    };

    opened.map(Socks5Stream::into_inner).map_err(|e| match (e, login) {
        (e @ tokio_socks::Error::PasswordAuthFailure(_), Some(login)) => login.reject(e),
        (e, _) => io::Error::other(e),
    })
}

pub(super) async fn http(mut proxy: TcpStream, login: Option<&Login>, target: &Address) -> io::Result<TcpStream> {
    let mut request = format!("CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n");
    if let Some(Login { user, password, .. }) = login {
        request += &format!(
            "Proxy-Authorization: Basic {}\r\n",
            STANDARD.encode(format!("{user}:{password}"))
        );
    }
    proxy.write_all((request + "\r\n").as_bytes()).await?;

    let mut received = Vec::new();
    // The final response begins here. Interim responses, such as `100 Continue`, may come before it.
    let mut start = 0;

    // In Kafka's protocol, TLS and HTTP, the client speaks first, so this loop cannot consume bytes from the target.
    loop {
        let mut headers = [httparse::EMPTY_HEADER; 64];
        let mut response = httparse::Response::new(&mut headers);
        match response.parse(&received[start..]) {
            Ok(httparse::Status::Complete(length)) => start += length,
            Ok(httparse::Status::Partial) => {
                if received.len() >= MAX_HEAD_BYTES || proxy.read_buf(&mut received).await? == 0 {
                    break;
                }
                continue;
            }
            Err(_) => break,
        }

        let Some(code) = response.code else { break };
        let status = format!("{code} {}", response.reason.unwrap_or_default());
        match (code, login) {
            (100 | 102..200, _) => {}
            (200..300, _) => return Ok(proxy),
            (401 | 407, Some(login)) => return Err(login.reject(status)),
            _ => return Err(io::Error::other(format!("it responded with {status}"))),
        }
    }
    Err(io::Error::other("it does not respond as an HTTP proxy"))
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    async fn connect_with_response(response: &str) -> Result<(), String> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let (mut proxy, _) = listener.accept().await.unwrap();
        proxy.write_all(response.as_bytes()).await.unwrap();
        proxy.shutdown().await.unwrap();

        let target = Address {
            host: "kafka.invalid".to_owned(),
            port: 9092,
        };
        http(client, None, &target).await.map(drop).map_err(|e| e.to_string())
    }

    #[tokio::test]
    async fn interim_responses_are_skipped() {
        let interim = "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 102 Processing\r\nVia: a\r\n\r\n";

        for (last, expected) in [
            ("HTTP/1.1 200 OK\r\n\r\n", Ok(())),
            ("HTTP/1.1 403 Forbidden\r\n\r\n", Err("it responded with 403 Forbidden")),
            ("", Err("it does not respond as an HTTP proxy")),
        ] {
            let result = connect_with_response(&format!("{interim}{last}")).await;
            assert_eq!(result, expected.map_err(str::to_owned));
        }
    }
}
