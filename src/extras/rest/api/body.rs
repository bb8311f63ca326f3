//! Bodies of requests, limited one by one and all together.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, BodyDataStream, HttpBody as _};
use futures_util::StreamExt as _;
use kt_http::Refusal;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::unpack::Damaged;
use crate::PREFIX;
use crate::failure::{Failure, MALFORMED, Result, TOO_LARGE, TOO_MANY};

/// What the bodies of all requests in progress may take, unless one may be larger.
const TOTAL_BYTES: usize = 128 << 20;
/// The time for a body that is not a stream.
const TIME: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub struct Bodies {
    room: Arc<Semaphore>,
    max_bytes: usize,
}

/// What has arrived of a body. It has its share of the room until it is dropped.
#[derive(Debug)]
pub struct Incoming {
    pub bytes: Vec<u8>,
    pieces: BodyDataStream,
    room: Arc<Semaphore>,
    share: Option<OwnedSemaphorePermit>,
    max_bytes: usize,
}

impl Bodies {
    pub fn new(max_bytes: usize) -> Self {
        let room = Arc::new(Semaphore::new(TOTAL_BYTES.max(2 * max_bytes)));
        Self { room, max_bytes }
    }

    pub fn open(&self, body: Body) -> Incoming {
        Incoming {
            bytes: Vec::new(),
            pieces: body.into_data_stream(),
            room: self.room.clone(),
            share: None,
            max_bytes: self.max_bytes,
        }
    }

    pub async fn read(&self, body: Body) -> Result<Incoming> {
        let announced = usize::try_from(body.size_hint().lower()).unwrap_or(usize::MAX);
        let mut incoming = self.open(body);
        let read = async {
            while incoming.receive().await? {
                incoming.check_size(announced.max(incoming.bytes.len()))?;
            }
            Ok::<_, Failure>(())
        };
        match tokio::time::timeout(TIME, read)
            .await
            .map_err(|_| Refusal::Incomplete)?
        {
            Ok(()) => Ok(incoming),
            Err(failure) => {
                // Many clients read no answer until they have sent their request.
                let mut pieces = incoming.into_pieces();
                tokio::spawn(tokio::time::timeout(TIME, async move {
                    while let Some(Ok(_)) = pieces.next().await {}
                }));
                Err(failure)
            }
        }
    }
}

fn failure_of(e: &(dyn Error + 'static)) -> Failure {
    match e.downcast_ref::<Damaged>() {
        Some(why) => Failure::new(MALFORMED, why),
        None => e.source().map_or_else(|| Refusal::Incomplete.into(), failure_of),
    }
}

impl Incoming {
    fn into_pieces(self) -> BodyDataStream {
        self.pieces
    }

    /// Appends the next piece. Returns false at the end.
    pub async fn receive(&mut self) -> Result<bool> {
        let Some(piece) = self.pieces.next().await else {
            return Ok(false);
        };
        let piece = piece.map_err(|e| failure_of(&e))?;
        // Waiting for room could deadlock, as every request holds some already.
        let more = self
            .room
            .clone()
            .try_acquire_many_owned(u32::try_from(piece.len()).unwrap_or(u32::MAX));
        let more =
            more.map_err(|_| Failure::new(TOO_MANY, "The proxy has too many requests in progress: try again."))?;
        match &mut self.share {
            Some(share) => share.merge(more),
            None => self.share = Some(more),
        }
        self.bytes.extend_from_slice(&piece);
        Ok(true)
    }

    pub fn check_size(&self, bytes: usize) -> Result<()> {
        match bytes > self.max_bytes {
            true => Err(Failure::new(
                TOO_LARGE,
                format!(
                    "The request has more than {} bytes, which is {PREFIX}request.max.bytes.",
                    self.max_bytes
                ),
            )),
            false => Ok(()),
        }
    }

    /// Drops the first bytes, and frees their room.
    pub fn consume(&mut self, bytes: usize) {
        self.bytes = self.bytes.split_off(bytes);
        drop(self.share.as_mut().and_then(|share| share.split(bytes)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn bodies_are_limited_alone_and_together() {
        let bodies = Bodies {
            room: Arc::new(Semaphore::new(15)),
            max_bytes: 10,
        };
        let read = async |bytes| bodies.read(Body::from(vec![0; bytes])).await;
        assert_eq!(read(11).await.unwrap_err().code, TOO_LARGE);
        let mut first = read(10).await.unwrap();
        assert_eq!(read(10).await.unwrap_err().code, TOO_MANY);
        first.consume(5);
        assert_eq!(read(10).await.unwrap().bytes.len(), 10);
    }
}
