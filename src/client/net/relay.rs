//! Relays bytes between a plaintext client and a broker that requires TLS or SASL. The client is librdkafka, which kt
//! builds without TLS and SASL, or a client of `kt proxy`.
//!
//! The relay does not decode the client's requests, and only tracks where each frame ends. Before the SASL session
//! expires, it pauses the requests between two frames and re-authenticates on the same connection (KIP-368).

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
/// The relay's own requests use negative correlation ids, which cannot collide with the client's.
const FIRST_CORRELATION_ID: i32 = i32::MIN;
/// Limits the time that the client's requests wait for a new authentication.
const RENEWAL_TIMEOUT: Duration = Duration::from_secs(30);

/// When and how to re-authenticate, for a SASL session that expires.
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

/// Opens an encrypted and authenticated stream to a broker, to carry another client's requests. If the SASL session
/// expires, a background task re-authenticates.
///
/// # Errors
/// The same as for [`crate::conn::Conn::open`].
#[boxed]
pub async fn open(route: &Route, address: &Address, settings: &ConnSettings) -> Result<Box<dyn Stream>, ApiError> {
    let tcp = connect_tcp(route, address, settings.setup_timeout).await?;
    let securing = secure(tcp, address, &settings.security, &settings.client_id);
    let secured = tokio::time::timeout(settings.request_timeout, securing).await;
    let (handshake, renewal) = secured.map_err(|_| unreachable(address, "timed out"))??;
    if renewal.is_none() {
        return Ok(handshake.into_stream());
    }

    let (caller_end, relay_end) = tokio::io::duplex(BUFFER_BYTES);
    tokio::spawn(run(Box::new(relay_end), handshake, renewal, false));
    Ok(Box::new(caller_end) as Box<dyn Stream>)
}

/// Relays until either side closes the connection.
///
/// If `drains` is set and the client closes first, the relay waits until the broker has read all requests of the
/// client, and fails if it cannot confirm that.
pub(crate) async fn run(
    local: Box<dyn Stream>,
    handshake: Handshake,
    mut renewal: Option<Renewal>,
    drains: bool,
) -> Result<(), ApiError> {
    let (mut from_client, mut to_client) = tokio::io::split(local);
    let (mut from_broker, mut to_broker) = tokio::io::split(handshake.into_stream());
    let mut requests = Pipe::new();
    let mut responses = Pipe::new();

    loop {
        let renew_at = renewal.as_ref().map(|renewal| renewal.at);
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

        // Tunnels and proxies buffer megabytes, which are lost when they close. The broker handles requests in order,
        // so its response to one more request proves that it has read all of the client's requests. That request can
        // only be sent between two frames.
        let is_closing = !matches!(end, Ok(End::Renew));
        if drains && is_closing && requests.frames.is_complete() {
            let mut exchange = RelayRequests {
                to_broker: &mut to_broker,
                from_broker: &mut from_broker,
                to_client: &mut tokio::io::sink(),
                responses: &mut responses,
                next_id: FIRST_CORRELATION_ID,
            };
            exchange.send_request(&ApiVersionsRequest::default(), 0).await?;
        }

        // The relay ends here, unless the requests have only paused for a re-authentication.
        let Ok(End::Renew) = end else { break };
        let Some(Renewal {
            server, credentials, ..
        }) = renewal.take()
        else {
            break;
        };

        let mut exchange = RelayRequests {
            to_broker: &mut to_broker,
            from_broker: &mut from_broker,
            to_client: &mut to_client,
            responses: &mut responses,
            next_id: FIRST_CORRELATION_ID,
        };
        // If re-authentication fails, the broker closes the connection. The client's next connection reports the
        // reason.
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

    /// Copies bytes until `from` closes, or until `renew_at` has passed and the current frame is complete.
    async fn run(
        &mut self,
        from: &mut (impl AsyncRead + Unpin),
        to: &mut (impl AsyncWrite + Unpin),
        renew_at: Option<Instant>,
    ) -> io::Result<End> {
        loop {
            self.write_pending(to).await?;

            let is_due = renew_at.is_some_and(|at| Instant::now() >= at);
            if is_due && self.frames.is_complete() {
                return Ok(End::Renew);
            }

            // Once re-authentication is due, the pipe must stop at the end of the current frame.
            let limit = if is_due {
                self.frames.bytes_to_boundary().min(BUFFER_BYTES)
            } else {
                BUFFER_BYTES
            };
            let read = tokio::select! {
                read = from.read(&mut self.buffer[..limit]) => read?,
                () = sleep_until(renew_at), if !is_due => continue,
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
    length_bytes_seen: usize,
    /// Bytes of content still to come, once `length` is known.
    content_left: usize,
}

impl FrameTracker {
    /// Whether the stream is between two frames.
    fn is_complete(&self) -> bool {
        self.length_bytes_seen == 0
    }

    /// The number of bytes up to the end of the length prefix or, once the length is known, up to the end of the frame.
    fn bytes_to_boundary(&self) -> usize {
        if self.length_bytes_seen < 4 {
            4 - self.length_bytes_seen
        } else {
            self.content_left
        }
    }

    fn advance(&mut self, mut bytes: &[u8]) {
        while !bytes.is_empty() {
            let take = self.bytes_to_boundary().min(bytes.len());
            let (head, rest) = bytes.split_at(take);
            if self.length_bytes_seen < 4 {
                self.length[self.length_bytes_seen..self.length_bytes_seen + take].copy_from_slice(head);
                self.length_bytes_seen += take;
                if self.length_bytes_seen == 4 {
                    self.content_left = u32::from_be_bytes(self.length) as usize;
                }
            } else {
                self.content_left -= take;
            }
            if self.length_bytes_seen == 4 && self.content_left == 0 {
                self.length_bytes_seen = 0;
            }
            bytes = rest;
        }
    }
}

/// Sends the relay's own requests on the client's connection. The broker responds in order, so responses for the client
/// may arrive first, and are passed on.
struct RelayRequests<'a, W> {
    to_broker: &'a mut WriteHalf<Box<dyn Stream>>,
    from_broker: &'a mut ReadHalf<Box<dyn Stream>>,
    to_client: &'a mut W,
    responses: &'a mut Pipe,
    next_id: i32,
}

impl<W: AsyncWrite + Send + Unpin> SendRequest for RelayRequests<'_, W> {
    type Error = ApiError;

    async fn send_request<R: Request>(&mut self, request: &R, version: i16) -> Result<R::Response, ApiError> {
        let lost = |e: io::Error| ApiError::disconnected(e.to_string());
        let id = self.next_id;
        self.next_id += 1;

        let encoded = frame::encode_request(request, version, id, Some(""))?;
        self.to_broker.write_all(&encoded).await.map_err(lost)?;
        self.to_broker.flush().await.map_err(lost)?;

        // A response may be partly relayed, and has to be finished before whole frames can be read. With a `renew_at`
        // that has already come, the pipe stops at the end of the current frame.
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

            // This response belongs to the client.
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
