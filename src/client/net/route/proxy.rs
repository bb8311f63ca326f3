//! Asks a proxy for a connection. The proxy resolves the name.

use std::io;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_socks::tcp::Socks5Stream;

use crate::config::Address;

const MAX_HEAD_BYTES: usize = 16 << 10;

pub(super) struct Login {
    pub user: String,
    pub password: String,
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
        Some(Login { user, password }) => {
            Socks5Stream::connect_with_password_and_socket(proxy, target, user, password).await
        }
        None => Socks5Stream::connect_with_socket(proxy, target).await,
    };
    opened.map(Socks5Stream::into_inner).map_err(io::Error::other)
}

pub(super) async fn http(mut proxy: TcpStream, login: Option<&Login>, target: &Address) -> io::Result<TcpStream> {
    let mut request = format!("CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n");
    if let Some(Login { user, password }) = login {
        request += &format!(
            "Proxy-Authorization: Basic {}\r\n",
            STANDARD.encode(format!("{user}:{password}"))
        );
    }
    proxy.write_all((request + "\r\n").as_bytes()).await?;
    let mut head = Vec::new();
    // Kafka, TLS and HTTP let the client speak first, so this reads nothing of the target's.
    while head.len() < MAX_HEAD_BYTES && proxy.read_buf(&mut head).await? > 0 {
        let mut headers = [httparse::EMPTY_HEADER; 64];
        let mut answer = httparse::Response::new(&mut headers);
        match (answer.parse(&head), answer.code) {
            (Ok(httparse::Status::Partial), _) => {}
            (Ok(_), Some(200..300)) => return Ok(proxy),
            (Ok(_), Some(code)) => {
                return Err(io::Error::other(format!(
                    "it answers {code} {}",
                    answer.reason.unwrap_or_default()
                )));
            }
            _ => break,
        }
    }
    Err(io::Error::other("it does not answer as an HTTP proxy"))
}
