//! The port for bootstrapping, and one for each broker that an answer has named.

use std::io::ErrorKind;
use std::net::{IpAddr, UdpSocket};
use std::sync::Arc;
use std::time::Duration;

use kt_client::ApiError;
use kt_client::config::Address;
use kt_client::conn::Stream;
use kt_client::net::relay;
use kt_client::router::first_answer;
use kt_formats::wire::frame::FrameError;
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::time::Instant;

use crate::{Error, Proxy, Result, connection};

pub const MAX_BROKERS: usize = 1000;
/// Clients try again many times a second. A port repeats a warning only after this time.
const QUIET_TIME: Duration = Duration::from_secs(10);
/// How long a process without free files waits before it accepts again.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

#[derive(Debug)]
pub struct Broker {
    address: Address,
    port: u16,
}

impl Proxy {
    /// Notes where a broker is now, and returns its port here.
    pub fn port_of(self: &Arc<Self>, id: i32, address: Address) -> Result<u16> {
        let mut brokers = self.brokers.lock();
        if let Some(known) = brokers.get_mut(&id) {
            known.address = address;
            return Ok(known.port);
        }
        if brokers.len() == MAX_BROKERS {
            return Err(Error::TooManyBrokers);
        }
        let next = match self.options.listen.port {
            0 => 0,
            first => first.checked_add(brokers.len() as u16 + 1).unwrap_or(0),
        };
        let bind = |port| std::net::TcpListener::bind((self.address.ip(), port));
        let port = self.open(bind(next).or_else(|_| bind(0))?, Some((id, &address)))?;
        brokers.insert(id, Broker { address, port });
        Ok(port)
    }

    pub fn open(self: &Arc<Self>, listener: std::net::TcpListener, broker: Option<(i32, &Address)>) -> Result<u16> {
        let address = listener.local_addr()?;
        listener.set_nonblocking(true)?;
        tokio::spawn(
            self.clone()
                .accept(TcpListener::from_std(listener)?, broker.map(|(id, _)| id)),
        );
        self.options.operator.opened(address, broker);
        Ok(address.port())
    }

    async fn accept(self: Arc<Self>, listener: TcpListener, broker: Option<i32>) {
        let (report, failures) = mpsc::unbounded_channel();
        tokio::spawn(warn(failures));
        loop {
            let (proxy, report) = (self.clone(), report.clone());
            match listener.accept().await {
                Ok((client, _)) => {
                    tokio::spawn(async move {
                        connection::serve(proxy, client, broker)
                            .await
                            .or_else(|e| report.send(e))
                    });
                }
                Err(e) => {
                    // `warn` lasts as long as this loop.
                    let _ = report.send(e.into());
                    tokio::time::sleep(ACCEPT_PAUSE).await;
                }
            }
        }
    }

    /// Without an id, any broker will do. They may outlive the bootstrap servers.
    pub async fn connect(&self, id: Option<i32>) -> Result<Box<dyn Stream>> {
        let mut addresses = if id.is_some() {
            Vec::new()
        } else {
            self.bootstrap.clone()
        };
        for (own, broker) in self.brokers.lock().iter() {
            if id.is_none_or(|id| id == *own) && !addresses.contains(&broker.address) {
                addresses.push(broker.address.clone());
            }
        }
        let open = |address: Address| async move {
            if self.listens_at(&address).await {
                let text =
                    format!("{address} is a port of this proxy, not a broker; choose another --port, or use --map");
                return Err(ApiError::disconnected(text));
            }
            relay::open(&self.route, &address, &self.settings).await
        };
        Ok(first_answer(addresses, open).await?)
    }

    /// Each connection to one of its own ports would open another, until the process has no files left.
    async fn listens_at(&self, address: &Address) -> bool {
        let Some(target) = self.route.direct_target(address) else {
            return false;
        };

        let is_broker_port = self.brokers.lock().values().any(|broker| broker.port == target.port);
        if !is_broker_port && target.port != self.address.port() {
            return false;
        }

        // A socket can be bound only to an address of this machine.
        let reaches_listener = |ip: IpAddr| match self.address.ip().is_unspecified() {
            true => UdpSocket::bind((ip, 0)).is_ok(),
            false => ip == self.address.ip() || ip.is_unspecified(),
        };
        let resolved = tokio::net::lookup_host((target.host, target.port)).await;
        resolved.is_ok_and(|mut sockets| sockets.any(|socket| reaches_listener(socket.ip())))
    }
}

async fn warn(mut failures: mpsc::UnboundedReceiver<Error>) {
    use ErrorKind::{BrokenPipe, ConnectionAborted, ConnectionReset, UnexpectedEof};
    let (mut said, mut said_at) = (String::new(), Instant::now());
    while let Some(failure) = failures.recv().await {
        match failure {
            // That is how many clients say goodbye.
            Error::Io(e) | Error::Frame(FrameError::Io(e))
                if matches!(
                    e.kind(),
                    BrokenPipe | ConnectionAborted | ConnectionReset | UnexpectedEof
                ) => {}
            failure if failure.to_string() == said && said_at.elapsed() < QUIET_TIME => {}
            failure => {
                (said, said_at) = (failure.to_string(), Instant::now());
                tracing::warn!("closed a connection: {said}");
            }
        }
    }
}
