//! Bodies of requests, limited in size and time. The limits apply as a handler reads, so it can refuse a request for
//! another reason first.

use std::error::Error;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use axum::body::{Body, Bytes};
use hyper::body::{Frame, Incoming, SizeHint};
use tokio::time::Sleep;

use crate::{Limits, Refusal};

/// Reads the whole body of a request.
///
/// # Errors
/// It is beyond the server's [`Limits`], or the client has left.
pub async fn read_body(body: Body) -> Result<Bytes, Refusal> {
    axum::body::to_bytes(body, usize::MAX).await.map_err(|e| {
        let mut causes = std::iter::successors(e.source(), |&cause| cause.source());
        let refusal = causes.find_map(|cause| cause.downcast_ref().copied());
        refusal.unwrap_or(Refusal::Incomplete)
    })
}

pub(crate) struct LimitedBody {
    body: Incoming,
    bytes_left: usize,
    time: Duration,
    /// Set when the handler first has to wait.
    deadline: Option<Pin<Box<Sleep>>>,
    /// Whether the time starts again with each piece.
    is_stream: bool,
}

impl LimitedBody {
    pub fn new(body: Incoming, limits: &Limits, is_stream: bool) -> Self {
        Self {
            body,
            bytes_left: limits.body_bytes,
            time: limits.read_time,
            deadline: None,
            is_stream,
        }
    }

    fn count(&mut self, frame: hyper::Result<Frame<Bytes>>) -> Result<Frame<Bytes>, Refusal> {
        let frame = frame.map_err(|_| Refusal::Incomplete)?;
        let bytes = frame.data_ref().map_or(0, Bytes::len);
        self.bytes_left = self.bytes_left.checked_sub(bytes).ok_or(Refusal::TooLarge)?;
        Ok(frame)
    }
}

impl hyper::body::Body for LimitedBody {
    type Data = Bytes;
    type Error = Refusal;

    fn poll_frame(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Refusal>>> {
        let this = self.get_mut();
        if let Poll::Ready(frame) = Pin::new(&mut this.body).poll_frame(cx) {
            this.deadline.take_if(|_| this.is_stream);
            return Poll::Ready(frame.map(|frame| this.count(frame)));
        }
        let deadline = this
            .deadline
            .get_or_insert_with(|| Box::pin(tokio::time::sleep(this.time)));
        ready!(deadline.as_mut().poll(cx));
        Poll::Ready(Some(Err(Refusal::Incomplete)))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
