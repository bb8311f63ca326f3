//! Compressed bodies. They are unpacked as they arrive, so all limits are about the unpacked bytes.

use std::io::{self, Write};

use axum::body::{Body, BodyDataStream, Bytes};
use flate2::write::{MultiGzDecoder, ZlibDecoder};
use futures_util::{StreamExt, stream};

use crate::failure::{Failure, Result};

/// A byte unpacks to a thousand at most.
const STEP_BYTES: usize = 1024;

#[derive(Debug, thiserror::Error)]
#[error("The body does not fit its Content-Encoding: {0}")]
pub struct Damaged(#[from] io::Error);

enum Decoder {
    Gzip(MultiGzDecoder<Vec<u8>>),
    Deflate(ZlibDecoder<Vec<u8>>),
}

impl Decoder {
    /// `None` is the end.
    fn unpack(&mut self, packed: Option<&[u8]>) -> io::Result<Vec<u8>> {
        match (&mut *self, packed) {
            (Self::Gzip(own), Some(packed)) => own.write_all(packed).and_then(|()| own.flush())?,
            (Self::Deflate(own), Some(packed)) => own.write_all(packed).and_then(|()| own.flush())?,
            (Self::Gzip(own), None) => own.try_finish()?,
            (Self::Deflate(own), None) => own.try_finish()?,
        }
        Ok(std::mem::take(match self {
            Self::Gzip(own) => own.get_mut(),
            Self::Deflate(own) => own.get_mut(),
        }))
    }
}

struct Unpacking {
    decoder: Decoder,
    pieces: BodyDataStream,
    rest: Bytes,
}

impl Unpacking {
    /// Also returns itself, unless these are the last bytes.
    async fn next(mut self) -> std::result::Result<(Vec<u8>, Option<Self>), Damaged> {
        tokio::task::yield_now().await;
        if self.rest.is_empty() {
            match self.pieces.next().await {
                Some(piece) => self.rest = piece.map_err(io::Error::other)?,
                None => return Ok((self.decoder.unpack(None)?, None)),
            }
        }
        let packed = self.rest.split_to(self.rest.len().min(STEP_BYTES));
        Ok((self.decoder.unpack(Some(&packed))?, Some(self)))
    }
}

pub fn unpacked(body: Body, encoding: Option<&str>) -> Result<Body> {
    let decoder = match encoding.unwrap_or_default().trim().to_ascii_lowercase().as_str() {
        "gzip" | "x-gzip" => Decoder::Gzip(MultiGzDecoder::new(Vec::new())),
        "deflate" => Decoder::Deflate(ZlibDecoder::new(Vec::new())),
        other @ ("br" | "zstd" | "compress" | "snappy" | "lz4") => {
            return Err(Failure::new(
                415,
                format!("The Content-Encoding must be gzip or deflate, not {other}."),
            ));
        }
        // Some clients name their character set here.
        _ => return Ok(body),
    };
    let start = Unpacking {
        decoder,
        pieces: body.into_data_stream(),
        rest: Bytes::new(),
    };
    Ok(Body::from_stream(stream::try_unfold(Some(start), |state| async move {
        match state {
            Some(state) => state.next().await.map(Some),
            None => Ok(None),
        }
    })))
}
