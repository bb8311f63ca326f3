//! Relays a connection between a client without TLS and SASL and a broker, and authenticates again before a session ends (KIP-368).

use std::io;
use std::time::Duration;

use kt_formats::boxed;
use kt_formats::wire::frame::{self, MAX_RESPONSE_BYTES};
use kt_formats::wire::login::{SendRequest, Server};
use kt_formats::wire::messages::ApiVersionsRequest;
use kt_formats::wire::protocol::Request;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::net::TcpStream;
use tokio::time::Instant;

use crate::config::Address;
use crate::error::ApiError;
use crate::net::conn::{ConnSecurity, ConnSettings, Handshake, Stream, connect_tcp, login_server, unreachable};
use crate::net::route::Route;
use crate::security::Credentials;

/// Bytes read at once. A TLS record has at most 16 KiB.
const BUFFER_BYTES: usize = 256 * 1024;
/// A client's correlation ids are not negative.
const FIRST_CORRELATION_ID: i32 = i32::MIN;
/// Limits the time that the client's requests wait for a new authentication.
const RENEWAL_TIMEOUT: Duration = Duration::from_secs(30);

/// A session that ends unless the client authenticates again.
pub(crate) struct Renewal {
    pub at: Instant,
    pub server: Server,
    pub credentials: Credentials,
}

/// Encrypts and authenticates a connection.
pub(crate) async fn secure(
    tcp: TcpStream,
    address: &Address,
    security: &ConnSecurity,
    client_id: &str,
) -> Result<(Handshake, Option<Renewal>), ApiError> {
    let mut handshake = Handshake::start(tcp, address, security, client_id.to_owned()).await?;
    let Some(credentials) = &security.credentials else {
        return Ok((handshake, None));
    };
    let server = login_server(address, &handshake.api_versions().await?)?;
    let renew_at = credentials.log_in_to(&server, &mut handshake).await?;
    let renewal = renew_at.map(|at| Renewal {
        at,
        server,
        credentials: credentials.clone(),
    });
    Ok((handshake, renewal))
}

/// Opens a connection for another client's requests, which stays logged in.
///
/// # Errors
/// As for [`crate::conn::Conn::open`].
#[boxed]
pub async fn open(route: &Route, address: &Address, settings: &ConnSettings) -> Result<Box<dyn Stream>, ApiError> {
    let tcp = connect_tcp(route, address, settings.setup_timeout).await?;
    let securing = secure(tcp, address, &settings.security, &settings.client_id);
    let secured = tokio::time::timeout(settings.request_timeout, securing).await;
    let (handshake, renewal) = secured.map_err(|_| unreachable(address, "timed out"))??;
    if renewal.is_none() {
        return Ok(handshake.into_stream());
    }
    let (near, far) = tokio::io::duplex(BUFFER_BYTES);
    tokio::spawn(run(Box::new(far), handshake, renewal, false));
    Ok(Box::new(near) as Box<dyn Stream>)
}

/// Relays until either side closes the connection. With `drains`, it then waits until the broker has read what the client
/// has sent, and fails if it has not.
pub(crate) async fn run(
    local: Box<dyn Stream>,
    handshake: Handshake,
    mut renewal: Option<Renewal>,
    drains: bool,
) -> Result<(), ApiError> {
    let (mut from_client, mut to_client) = tokio::io::split(local);
    let (mut from_broker, mut to_broker) = tokio::io::split(handshake.into_stream());
    let (mut requests, mut responses) = (Pipe::new(), Pipe::new());
    loop {
        let renew_at = renewal.as_ref().map(|r| r.at);
        let end = tokio::select! {
            end = requests.run(&mut from_client, &mut to_broker, renew_at) => end,
            end = responses.run(&mut from_broker, &mut to_client, None) => match end {
                // The client is gone, but its last requests may not have been read yet.
                Err(e) if drains && e.kind() == io::ErrorKind::BrokenPipe => {
                    requests.run(&mut from_client, &mut to_broker, None).await
                }
                _ => break,
            },
        };

        // Tunnels and proxies buffer megabytes, which are lost when they end. A response shows that all has arrived.
        if drains && !matches!(end, Ok(End::Renew)) && requests.frames.is_complete() {
            let mut exchange = Interjection {
                to_broker: &mut to_broker,
                from_broker: &mut from_broker,
                to_client: &mut tokio::io::sink(),
                responses: &mut responses,
                next_id: FIRST_CORRELATION_ID,
            };
            exchange.send_request(&ApiVersionsRequest::default(), 0).await?;
        }

        let (
            Ok(End::Renew),
            Some(Renewal {
                server, credentials, ..
            }),
        ) = (end, renewal.take())
        else {
            break;
        };
        let mut exchange = Interjection {
            to_broker: &mut to_broker,
            from_broker: &mut from_broker,
            to_client: &mut to_client,
            responses: &mut responses,
            next_id: FIRST_CORRELATION_ID,
        };
        // If the broker refuses, it also closes the connection. The next one reports why.
        let renewed = tokio::time::timeout(RENEWAL_TIMEOUT, credentials.log_in_to(&server, &mut exchange)).await;
        let Ok(Ok(renew_at)) = renewed else { break };
        renewal = renew_at.map(|at| Renewal {
            at,
            server,
            credentials,
        });
    }
    // Sends TLS's close_notify. Fails if the broker has disconnected.
    let _ = to_broker.shutdown().await;
    Ok(())
}

/// Why a [`Pipe`] stopped.
enum End {
    Closed,
    /// It is time to authenticate, and the last frame is complete.
    Renew,
}

/// One direction of a connection. Keeps its state outside of `run`, which can therefore be cancelled at any time.
struct Pipe {
    buffer: Box<[u8]>,
    /// The part of `buffer` that is not written yet.
    pending: std::ops::Range<usize>,
    frames: FrameTracker,
}

impl Pipe {
    fn new() -> Self {
        Self {
            buffer: vec![0; BUFFER_BYTES].into_boxed_slice(),
            pending: 0..0,
            frames: FrameTracker::default(),
        }
    }

    async fn run(
        &mut self,
        from: &mut (impl AsyncRead + Unpin),
        to: &mut (impl AsyncWrite + Unpin),
        renew_at: Option<Instant>,
    ) -> io::Result<End> {
        loop {
            self.write_pending(to).await?;
            let due = renew_at.is_some_and(|at| Instant::now() >= at);
            if due && self.frames.is_complete() {
                return Ok(End::Renew);
            }
            // Once due, do not read beyond the current frame.
            let limit = if due {
                self.frames.known_left().min(BUFFER_BYTES)
            } else {
                BUFFER_BYTES
            };
            let read = tokio::select! {
                read = from.read(&mut self.buffer[..limit]) => read?,
                () = sleep_until(renew_at), if !due => continue,
            };
            if read == 0 {
                return Ok(End::Closed);
            }
            self.frames.advance(&self.buffer[..read]);
            self.pending = 0..read;
        }
    }

    async fn write_pending(&mut self, to: &mut (impl AsyncWrite + Unpin)) -> io::Result<()> {
        if self.pending.is_empty() {
            return Ok(());
        }
        while !self.pending.is_empty() {
            let written = to.write(&self.buffer[self.pending.clone()]).await?;
            if written == 0 {
                return Err(io::ErrorKind::WriteZero.into());
            }
            self.pending.start += written;
        }
        to.flush().await
    }
}

async fn sleep_until(at: Option<Instant>) {
    match at {
        Some(at) => tokio::time::sleep_until(at).await,
        None => std::future::pending().await,
    }
}

/// Finds the ends of frames in a stream: four bytes of length, then the content.
#[derive(Debug, Default)]
struct FrameTracker {
    length: [u8; 4],
    /// How many bytes of `length` are known.
    known: usize,
    /// Bytes of content still to come, once `length` is known.
    left: usize,
}

impl FrameTracker {
    fn is_complete(&self) -> bool {
        self.known == 0
    }

    /// The number of bytes that certainly belong to the current frame.
    fn known_left(&self) -> usize {
        if self.known < 4 { 4 - self.known } else { self.left }
    }

    fn advance(&mut self, mut bytes: &[u8]) {
        while !bytes.is_empty() {
            let take = self.known_left().min(bytes.len());
            let (head, rest) = bytes.split_at(take);
            if self.known < 4 {
                self.length[self.known..self.known + take].copy_from_slice(head);
                self.known += take;
                if self.known == 4 {
                    self.left = u32::from_be_bytes(self.length) as usize;
                }
            } else {
                self.left -= take;
            }
            if self.known == 4 && self.left == 0 {
                self.known = 0;
            }
            bytes = rest;
        }
    }
}

/// Sends requests of our own on a connection in use. Brokers answer in order, so responses to the client may come first.
struct Interjection<'a, W> {
    to_broker: &'a mut WriteHalf<Box<dyn Stream>>,
    from_broker: &'a mut ReadHalf<Box<dyn Stream>>,
    to_client: &'a mut W,
    responses: &'a mut Pipe,
    next_id: i32,
}

impl<W: AsyncWrite + Send + Unpin> SendRequest for Interjection<'_, W> {
    type Error = ApiError;

    async fn send_request<R: Request>(&mut self, request: &R, version: i16) -> Result<R::Response, ApiError> {
        let lost = |e: io::Error| ApiError::disconnected(e.to_string());
        let id = self.next_id;
        self.next_id += 1;
        let out = frame::encode_request(request, version, id, Some(""))?;
        self.to_broker.write_all(&out).await.map_err(lost)?;
        self.to_broker.flush().await.map_err(lost)?;
        // Already due, so this returns as soon as a partly relayed response is complete.
        let due = Some(Instant::now());
        self.responses
            .run(self.from_broker, self.to_client, due)
            .await
            .map_err(lost)?;
        loop {
            let response = frame::read_frame(self.from_broker, MAX_RESPONSE_BYTES).await?;
            let response = response.ok_or_else(|| ApiError::disconnected("the node closed the connection"))?;
            if frame::correlation_id(&response) == Some(id) {
                return Ok(frame::decode_response::<R>(response, version)?);
            }
            let length = u32::try_from(response.len()).unwrap_or(u32::MAX).to_be_bytes();
            self.to_client.write_all(&length).await.map_err(lost)?;
            self.to_client.write_all(&response).await.map_err(lost)?;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_end_where_their_lengths_say() {
        let stream = [0, 0, 0, 2, 7, 7, 0, 0, 0, 0, 0, 0, 0, 1, 7];
        let ends = [6, 10, 15];
        for chunk in 1..=stream.len() {
            let mut frames = FrameTracker::default();
            let mut at = 0;
            for bytes in stream.chunks(chunk) {
                frames.advance(bytes);
                at += bytes.len();
                assert_eq!(frames.is_complete(), ends.contains(&at), "chunks of {chunk}, at {at}");
            }
        }
    }
}
