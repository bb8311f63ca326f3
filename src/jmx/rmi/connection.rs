//! The socket that calls travel on. It is opened on demand, and dropped when its state is in doubt.

use std::io;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufStream};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;

use super::{Endpoint, Method, Stub};
use crate::serialization::{Argument, Graph, Item, MAX_BYTES, Reader, write_stream};
use crate::{Error, Exception, Settings, StreamError};

/// The magic number, version 2, and the stream protocol.
const GREETING: &[u8] = b"JRMI\x00\x02\x4b";
const PROTOCOL_ACK: u8 = 0x4e;
const CALL: u8 = 0x50;
const RETURN: u8 = 0x51;
const DGC_ACK: u8 = 0x54;
const NORMAL_RETURN: u8 = 1;

/// A tunnel may have to wait until a person has typed a password.
const TUNNEL_TIMEOUT: Duration = Duration::from_secs(120);

trait Transport: AsyncRead + AsyncWrite + Send + Sync + Unpin + std::fmt::Debug {}
impl<T: AsyncRead + AsyncWrite + Send + Sync + Unpin + std::fmt::Debug> Transport for T {}

type Socket = BufStream<Box<dyn Transport>>;

#[derive(Debug)]
pub struct Connection {
    pub settings: Settings,
    idle: Option<(Endpoint, Socket)>,
}

#[derive(Debug)]
pub struct Returned {
    pub graph: Graph,
    pub value: Item,
    /// The JVM keeps the remote objects in a return alive until this is acknowledged, for at most five minutes.
    pub id: Vec<u8>,
    is_exception: bool,
}

impl Connection {
    pub fn new(settings: Settings) -> Self {
        Self { settings, idle: None }
    }

    pub async fn call(&mut self, stub: &Stub, method: Method, arguments: &[Argument<'_>]) -> Result<Returned, Error> {
        // The socket is put back only after a complete response, so a cancelled call cannot confuse the next one.
        let mut socket = match self.idle.take() {
            Some((endpoint, socket)) if endpoint == stub.endpoint => socket,
            _ => self.open(&stub.endpoint).await?,
        };

        let mut request = vec![CALL];
        write_stream(&mut request, &[&stub.object_id[..], &method.id()].concat(), arguments);

        let exchange = async {
            socket.write_all(&request).await?;
            socket.flush().await?;
            Returned::read(&mut socket, method.is_void(), MAX_BYTES).await
        };
        let returned = within(self.settings.timeout, &stub.endpoint, exchange).await??;

        // After an exception, the JVM may not have read all arguments.
        if returned.is_exception {
            return Err(Error::Remote(Exception::of(&returned.graph, &returned.value)?));
        }

        self.idle = Some((stub.endpoint.clone(), socket));
        Ok(returned)
    }

    /// Acknowledges returns, and closes the socket.
    pub async fn close(self, return_ids: &[Vec<u8>]) -> io::Result<()> {
        let Some((_, mut socket)) = self.idle else {
            return Ok(());
        };

        for id in return_ids {
            socket.write_u8(DGC_ACK).await?;
            socket.write_all(id).await?;
        }
        socket.shutdown().await
    }

    async fn open(&self, endpoint: &Endpoint) -> Result<Socket, Error> {
        let address = &endpoint.address;
        let route = &self.settings.route;
        let connect_timeout = match route.direct_target(address) {
            Some(_) => self.settings.timeout,
            None => TUNNEL_TIMEOUT,
        };

        let tcp = within(connect_timeout, endpoint, route.connect(address)).await?;
        let tcp = tcp.map_err(|e| Error::Connect(address.clone(), e))?;

        if !endpoint.uses_tls {
            let socket = within(self.settings.timeout, endpoint, greet(Box::new(tcp))).await?;
            return socket.map_err(|_| Error::NotRmi(address.clone()));
        }

        // With TLS 1.3, a refused client certificate shows only at the first read, which is in the greeting.
        let connector = TlsConnector::from(self.settings.tls_config()?);
        let handshake = async {
            let name = ServerName::try_from(address.host.clone()).map_err(io::Error::other)?;
            greet(Box::new(connector.connect(name, tcp).await?)).await
        };
        let socket = within(self.settings.timeout, endpoint, handshake).await?;
        socket.map_err(|e| Error::Handshake(address.clone(), e))
    }
}

async fn within<T>(limit: Duration, endpoint: &Endpoint, step: impl Future<Output = T>) -> Result<T, Error> {
    let result = timeout(limit, step).await;
    result.map_err(|_| Error::Timeout(endpoint.address.clone(), limit))
}

async fn greet(transport: Box<dyn Transport>) -> io::Result<Socket> {
    let mut socket = BufStream::new(transport);
    socket.write_all(GREETING).await?;
    socket.flush().await?;

    if socket.read_u8().await? != PROTOCOL_ACK {
        return Err(io::Error::other("the server does not speak RMI"));
    }

    // The server reports the client's host and port.
    let host_length = usize::from(socket.read_u16().await?);
    socket.read_exact(&mut vec![0; host_length + 4]).await?;

    // This client accepts no calls, so its own endpoint is an empty host and port 0. The first call flushes it.
    socket.write_all(&[0; 6]).await?;
    Ok(socket)
}

impl Returned {
    pub async fn read(
        input: &mut (dyn AsyncRead + Send + Unpin),
        is_void: bool,
        budget: usize,
    ) -> Result<Self, StreamError> {
        if input.read_u8().await? != RETURN {
            return Err(StreamError::Malformed("it is not an RMI return"));
        }

        let mut reader = Reader::open(input, budget).await?;
        let header = match reader.item().await? {
            Item::Block(header) if header.len() == 15 => header,
            _ => return Err(StreamError::Malformed("the RMI return has no header")),
        };

        let is_exception = header[0] != NORMAL_RETURN;
        let value = if is_void && !is_exception {
            Item::Null
        } else {
            reader.item().await?
        };

        Ok(Self {
            graph: reader.into_graph(),
            value,
            id: header[1..].to_vec(),
            is_exception,
        })
    }
}
