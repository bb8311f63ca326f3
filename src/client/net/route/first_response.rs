//! Finds out whether a connection through `kubectl port-forward` reaches its pod.
//!
//! kubectl accepts every connection, and has no handshake that could fail. Only a response proves that it forwards. A
//! route hands out plain sockets, to librdkafka and HTTP clients too, so the bytes pass through a relay that sees the
//! first response. The relay runs on threads, because a connection may outlive the runtime that opened it.

use std::io;
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::thread;

use parking_lot::Mutex;

use super::health::Trial;

/// Returns a socket that stands in for `tunnel`, and decides the trial when the tunnel responds or closes.
pub(super) fn observe(tunnel: tokio::net::TcpStream, trial: Trial) -> io::Result<tokio::net::TcpStream> {
    let tunnel = tunnel.into_std()?;
    tunnel.set_nonblocking(false)?;

    let (client_end, relay_end) = socket_pair()?;
    let relay = Arc::new(Relay {
        client: relay_end,
        tunnel,
        trial: Mutex::new(Some(trial)),
    });

    for direction in [Relay::forward_requests, Relay::forward_responses] {
        let relay = relay.clone();
        let thread = thread::Builder::new().name("kt-tunnel".to_owned());
        thread.spawn(move || direction(&relay))?;
    }

    client_end.set_nonblocking(true)?;
    tokio::net::TcpStream::from_std(client_end)
}

fn socket_pair() -> io::Result<(TcpStream, TcpStream)> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let connected = TcpStream::connect(listener.local_addr()?)?;

    let (accepted, peer) = listener.accept()?;
    if peer != connected.local_addr()? {
        return Err(io::Error::other("another program has connected to a local port of kt"));
    }

    connected.set_nodelay(true)?;
    accepted.set_nodelay(true)?;
    Ok((connected, accepted))
}

struct Relay {
    client: TcpStream,
    tunnel: TcpStream,
    /// The direction that learns the outcome first takes it.
    trial: Mutex<Option<Trial>>,
}

/// Errors are ignored here, because the client sees each of them as a closed connection.
impl Relay {
    fn forward_requests(&self) {
        let _ = io::copy(&mut &self.client, &mut &self.tunnel);

        // A tunnel that has never responded may not close its side either, and would keep the other thread waiting.
        let undecided = self.trial.lock().take();
        let sides = if undecided.is_some() {
            Shutdown::Both
        } else {
            Shutdown::Write
        };
        let _ = self.tunnel.shutdown(sides);
    }

    fn forward_responses(&self) {
        let has_responded = self.tunnel.peek(&mut [0]).is_ok_and(|length| length > 0);

        let undecided = self.trial.lock().take();
        match undecided {
            Some(trial) if has_responded => trial.succeed(),
            Some(trial) => trial.fail(),
            None => {}
        }

        let _ = io::copy(&mut &self.tunnel, &mut &self.client);
        let _ = self.client.shutdown(Shutdown::Both);
    }
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::time::Duration;

    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::super::health::Health;
    use super::*;
    use crate::config::Address;

    /// Sends a request through the relay to a far end that sends `response` and closes. Returns what arrives.
    async fn exchange(health: &Health, response: &[u8]) -> Vec<u8> {
        let (near_end, mut far_end) = socket_pair().unwrap();
        near_end.set_nonblocking(true).unwrap();
        let target = Address {
            host: "kafka.invalid".to_owned(),
            port: 9092,
        };
        let tunnel = tokio::net::TcpStream::from_std(near_end).unwrap();
        let mut client = observe(tunnel, health.begin(&target)).unwrap();

        client.write_all(b"ping").await.unwrap();
        let mut request = [0; 4];
        far_end.read_exact(&mut request).unwrap();
        assert_eq!(&request, b"ping");
        far_end.write_all(response).unwrap();
        drop(far_end);

        let mut received = Vec::new();
        client.read_to_end(&mut received).await.unwrap();
        received
    }

    #[tokio::test]
    async fn only_a_response_shows_that_a_forward_works() {
        let health = Health::default();

        for _ in 0..2 {
            assert_eq!(exchange(&health, b"").await, b"");
        }
        assert!(health.has_failed_for(Duration::ZERO));

        assert_eq!(exchange(&health, b"pong").await, b"pong");
        assert!(!health.has_failed_for(Duration::ZERO));
    }
}
