//! Tracks the requests in flight on a connection (Kafka: `InFlightRequests`). Callers queue encoded requests, and a
//! background task writes them to the socket and hands each response to its caller.
//!
//! A broker handles the requests of a connection one at a time. A request therefore times out only if the connection
//! makes no progress, and not because it waits behind others on a slow link.

use std::collections::VecDeque;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicI32, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::{Buf, Bytes, BytesMut};
use kt_formats::wire::api::ApiKey;
use kt_formats::wire::frame::{self, MAX_RESPONSE_BYTES};
use kt_formats::wire::throttle;
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWriteExt, ReadBuf, ReadHalf, WriteHalf};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};
use tokio::time::Instant;

use super::{Stream, Timeouts};
use crate::error::ApiError;
use crate::net::thread::Task;

/// The task stops reading from the socket while this many bytes of responses wait for their callers. This bounds the
/// memory of a deep pipeline.
const MAX_UNCOLLECTED_BYTES: usize = 4 << 20;

/// An encoded request on its way to the task that writes it.
struct Request {
    correlation_id: i32,
    frame: BytesMut,
    /// Set only if the request gets no response. It notifies the caller once the request is written to the socket.
    written: Option<oneshot::Sender<()>>,
}

struct Response {
    frame: Bytes,
    /// Counts this response against [`MAX_UNCOLLECTED_BYTES`] until the caller has taken it.
    _memory: Option<OwnedSemaphorePermit>,
}

/// A request that awaits its response.
struct Pending {
    correlation_id: i32,
    /// The API key and version, which are needed to find the throttle time in the response.
    api: Option<(ApiKey, i16)>,
    queued_at: Instant,
    caller: oneshot::Sender<Response>,
}

/// The state that the callers share with the background task.
struct State {
    /// The requests that await a response, oldest first.
    pending: VecDeque<Pending>,
    is_closed: bool,
    /// Whether a request that expects no response (Produce with `acks=0`) has ever been sent.
    has_sent_without_acks: bool,
    /// The error that all callers get, if the client has closed the connection for a specific reason.
    close_reason: Option<ApiError>,
    /// When the connection last made progress: it wrote bytes of the oldest request, or read bytes of a response.
    progress_at: Instant,
    throttled_until: Option<Instant>,
    /// The shortest time that a response has taken.
    round_trip: Duration,
}

impl State {
    /// Marks the connection as closed. Dropping the pending requests wakes their callers.
    fn close(&mut self) {
        self.is_closed = true;
        self.pending.clear();
    }

    fn closed_error(&self) -> ApiError {
        let reason = self.close_reason.clone();
        reason.unwrap_or_else(|| ApiError::disconnected("the connection was closed before the response came"))
    }

    /// Removes and returns the request that a response belongs to. Also records the round-trip and throttle times.
    fn complete(&mut self, response: &Bytes) -> Option<Pending> {
        let id = frame::correlation_id(response)?;
        let index = self.pending.iter().position(|request| request.correlation_id == id)?;
        let request = self.pending.remove(index)?;

        self.round_trip = self.round_trip.min(request.queued_at.elapsed());
        if let Some((key, version)) = request.api
            && let Some(time) = throttle::time(key, version, response)
        {
            self.throttled_until = Some(Instant::now() + time);
        }

        Some(request)
    }
}

/// Closes the connection when its task ends, also if the task's runtime shuts down.
struct CloseOnDrop(Arc<Mutex<State>>);

impl Drop for CloseOnDrop {
    fn drop(&mut self) {
        self.0.lock().close();
    }
}

pub(super) struct InFlight {
    state: Arc<Mutex<State>>,
    requests: mpsc::UnboundedSender<Request>,
    next_correlation_id: AtomicI32,
    task: Task<()>,
}

impl InFlight {
    /// Takes over a stream after its handshake. `round_trip` is the first estimate of the time that a response takes.
    pub fn start(stream: Box<dyn Stream>, next_correlation_id: i32, round_trip: Duration) -> Self {
        let state = Arc::new(Mutex::new(State {
            pending: VecDeque::new(),
            is_closed: false,
            has_sent_without_acks: false,
            close_reason: None,
            progress_at: Instant::now(),
            throttled_until: None,
            round_trip,
        }));

        let (requests, queued) = mpsc::unbounded_channel();
        let task = tokio::spawn(serve(stream, queued, CloseOnDrop(state.clone())));

        Self {
            state,
            requests,
            next_correlation_id: AtomicI32::new(next_correlation_id),
            task: Task(task),
        }
    }

    pub fn is_closed(&self) -> bool {
        self.state.lock().is_closed
    }

    /// How long the connection has been idle, or `None` while a request awaits its response.
    pub fn idle_time(&self) -> Option<Duration> {
        let state = self.state.lock();
        state.pending.is_empty().then(|| state.progress_at.elapsed())
    }

    pub fn round_trip(&self) -> Duration {
        self.state.lock().round_trip
    }

    pub fn throttled_until(&self) -> Option<Instant> {
        let until = self.state.lock().throttled_until;
        until.filter(|until| *until > Instant::now())
    }

    pub fn next_correlation_id(&self) -> i32 {
        self.next_correlation_id.fetch_add(1, Ordering::Relaxed)
    }

    pub fn close(&self) {
        self.state.lock().close();
        self.task.0.abort();
    }

    pub fn close_because(&self, reason: ApiError) {
        self.state.lock().close_reason = Some(reason);
        self.close();
    }

    /// Sends a request and waits for its response. If the caller gives up, the request is still written in full.
    pub async fn exchange(&self, correlation_id: i32, frame: BytesMut, timeouts: Timeouts) -> Result<Bytes, ApiError> {
        let response = self.enqueue(Request {
            correlation_id,
            frame,
            written: None,
        })?;

        Ok(self.receive(response, timeouts).await?.frame)
    }

    /// Sends a request that gets no response, and waits until the socket has taken it.
    pub async fn send(&self, correlation_id: i32, frame: BytesMut, timeouts: Timeouts) -> Result<(), ApiError> {
        self.state.lock().has_sent_without_acks = true;

        let (written, is_written) = oneshot::channel();
        let request = Request {
            correlation_id,
            frame,
            written: Some(written),
        };

        // If the connection is closed, this drops the request, which ends the wait.
        let _ = self.requests.send(request);
        self.receive(is_written, timeouts).await
    }

    /// Waits for a response, or for a write to finish. A timeout closes the connection.
    async fn receive<T>(&self, mut event: oneshot::Receiver<T>, timeouts: Timeouts) -> Result<T, ApiError> {
        let queued_at = Instant::now();

        loop {
            match tokio::time::timeout(self.time_left(queued_at, timeouts), &mut event).await {
                Ok(Ok(value)) => return Ok(value),
                // The sender was dropped, which happens when the connection closes.
                Ok(Err(_)) => return Err(self.state.lock().closed_error()),
                Err(_elapsed) => {}
            }

            // The connection may have made progress meanwhile, which extends the timeout.
            if self.time_left(queued_at, timeouts).is_zero() {
                break;
            }
        }

        self.close();

        let until_deadline = timeouts.deadline.map_or(Duration::MAX, |deadline| deadline - queued_at);
        let limit_ms = timeouts.request.min(until_deadline).as_millis();
        Err(ApiError::disconnected(format!("no response within {limit_ms} ms")))
    }

    fn enqueue(&self, request: Request) -> Result<oneshot::Receiver<Response>, ApiError> {
        let mut state = self.state.lock();
        if state.is_closed {
            return Err(state.closed_error());
        }

        let (caller, response) = oneshot::channel();
        state.pending.push_back(Pending {
            correlation_id: request.correlation_id,
            api: api_of(&request.frame),
            queued_at: Instant::now(),
            caller,
        });
        self.requests.send(request).map_err(|_| state.closed_error())?;

        Ok(response)
    }

    /// How much longer a request may wait. The request timeout restarts whenever the connection makes progress, and
    /// does not run while the broker throttles the client. The deadline never moves.
    fn time_left(&self, queued_at: Instant, timeouts: Timeouts) -> Duration {
        let state = self.state.lock();
        let throttle_ends_at = state.throttled_until.unwrap_or(queued_at);
        let stalled_since = queued_at.max(state.progress_at).max(throttle_ends_at);
        let left = timeouts.request.saturating_sub(stalled_since.elapsed());

        match timeouts.deadline {
            Some(deadline) => left.min(deadline - Instant::now()),
            None => left,
        }
    }
}

/// Reads the API key and version of an encoded request. They follow its four-byte length.
fn api_of(request: &[u8]) -> Option<(ApiKey, i16)> {
    let i16_at = |offset: usize| Some(i16::from_be_bytes(*request.get(offset..)?.first_chunk()?));

    let key = ApiKey::try_from(i16_at(4)?).ok()?;
    let version = i16_at(6)?;
    Some((key, version))
}

/// The background task of a connection. It ends when reading or writing stops.
async fn serve(stream: Box<dyn Stream>, requests: mpsc::UnboundedReceiver<Request>, guard: CloseOnDrop) {
    let (reader, writer) = tokio::io::split(stream);

    tokio::select! {
        biased;
        () = read_responses(reader, &guard.0) => {}
        _ = write_requests(writer, requests, &guard.0) => {}
    }
}

async fn write_requests(
    mut writer: WriteHalf<Box<dyn Stream>>,
    mut requests: mpsc::UnboundedReceiver<Request>,
    state: &Mutex<State>,
) -> io::Result<()> {
    while let Some(mut request) = requests.recv().await {
        while request.frame.has_remaining() {
            if writer.write_buf(&mut request.frame).await? == 0 {
                return Err(io::ErrorKind::WriteZero.into());
            }

            // Only writing the oldest request counts as progress. The socket's buffer accepts later requests even if
            // the broker is gone.
            let mut state = state.lock();
            let oldest = state.pending.front().map(|oldest| oldest.correlation_id);
            if oldest.is_none_or(|oldest| oldest == request.correlation_id) {
                state.progress_at = Instant::now();
            }
        }

        writer.flush().await?;
        if let Some(written) = request.written {
            // This fails if the caller has given up.
            let _ = written.send(());
        }
    }

    Ok(())
}

async fn read_responses(socket: ReadHalf<Box<dyn Stream>>, state: &Mutex<State>) {
    let mut reader = ProgressReader { socket, state };
    let uncollected = Arc::new(Semaphore::new(MAX_UNCOLLECTED_BYTES));

    while let Ok(Some(frame)) = frame::read_frame(&mut reader, MAX_RESPONSE_BYTES).await {
        let bytes = frame.len().min(MAX_UNCOLLECTED_BYTES) as u32;
        let memory = uncollected.clone().acquire_many_owned(bytes).await.ok();

        let mut state = state.lock();
        match state.complete(&frame) {
            // This fails if the caller has given up.
            Some(request) => drop(request.caller.send(Response { frame, _memory: memory })),
            // Unlike Kafka, some hosted services respond to a request with `acks=0`.
            None if state.has_sent_without_acks => {}
            // After an unexpected correlation id, no later response can be trusted.
            None => return,
        }
    }
}

/// Records each read as progress, so that a large response on a slow link does not time out.
struct ProgressReader<'a> {
    socket: ReadHalf<Box<dyn Stream>>,
    state: &'a Mutex<State>,
}

impl AsyncRead for ProgressReader<'_> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let read = Pin::new(&mut self.socket).poll_read(context, buffer);
        if read.is_ready() {
            self.state.lock().progress_at = Instant::now();
        }
        read
    }
}
