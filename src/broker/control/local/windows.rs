//! A port on loopback. The file has its address, and a token with which each connection begins.

use std::io::{self, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::path::Path;
use std::time::Duration;

use tokio::io::AsyncReadExt;
pub use tokio::net::TcpStream as Stream;
use uuid::Uuid;

/// A client that stays silent holds up the next one for this long.
const TOKEN_LIMIT: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub struct Listener {
    tcp: tokio::net::TcpListener,
    token: Uuid,
}

impl Listener {
    pub async fn accept(&self) -> io::Result<(Stream, SocketAddr)> {
        loop {
            let (mut stream, peer) = self.tcp.accept().await?;
            if matches!(tokio::time::timeout(TOKEN_LIMIT, stream.read_u128()).await, Ok(Ok(token)) if token == self.token.as_u128())
            {
                return Ok((stream, peer));
            }
        }
    }
}

pub fn bind(path: &Path) -> io::Result<Listener> {
    let (tcp, token) = (std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?, Uuid::new_v4());
    tcp.set_nonblocking(true)?;
    std::fs::write(path, format!("{} {token}", tcp.local_addr()?.port()))?;
    Ok(Listener {
        tcp: tokio::net::TcpListener::from_std(tcp)?,
        token,
    })
}

pub fn connect(path: &Path) -> io::Result<TcpStream> {
    let text = std::fs::read_to_string(path)?;
    let (port, token) = text.split_once(' ').unwrap_or_default();
    let (port, token) = port
        .parse::<u16>()
        .ok()
        .zip(Uuid::parse_str(token).ok())
        .ok_or(io::ErrorKind::InvalidData)?;
    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
    stream.write_all(token.as_bytes())?;
    Ok(stream)
}
