//! Frames with their length prefix, so that one is passed on with a single write.

use bytes::{BufMut, Bytes, BytesMut};
use kt_formats::internal_topic::{DecodeError, outline};
use kt_formats::wire::frame::{self, FrameError};
use kt_messages::api::{ProduceRequest, ResponseHeader};
use kt_messages::{ApiKey, Decodable, Encodable, StrBytes};
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncReadExt};

use crate::{Error, Result};

const LENGTH_BYTES: usize = 4;
/// Most frames without records come with one read of this size.
const FIRST_READ_BYTES: usize = 8 << 10;
/// A buffer grows by this much at a time, because a length is not trusted. A larger one is not kept.
const STEP_BYTES: usize = 16 << 20;

/// Uses its buffer again once the last frame is dropped. Fresh pages would cost more than the copy.
pub struct Reader<R> {
    input: R,
    buffer: BytesMut,
    limit_bytes: usize,
}

impl<R: AsyncRead + Unpin> Reader<R> {
    pub fn new(input: R, limit_bytes: usize) -> Self {
        Self {
            input,
            buffer: BytesMut::new(),
            limit_bytes,
        }
    }

    /// Waits for the first bytes of a frame. Returns false at the end. Cancel safe.
    pub async fn has_more(&mut self) -> Result<bool> {
        Ok(!self.buffer.is_empty() || self.read(FIRST_READ_BYTES).await?)
    }

    async fn read(&mut self, most: usize) -> Result<bool> {
        self.buffer.reserve(most);
        Ok(self.input.read_buf(&mut (&mut self.buffer).limit(most)).await? > 0)
    }

    pub async fn next(&mut self) -> Result<Option<Bytes>> {
        loop {
            let missing = match self.size()? {
                None => FIRST_READ_BYTES,
                Some(size) if size > self.buffer.len() => STEP_BYTES.min(size - self.buffer.len()),
                Some(size) if size > STEP_BYTES => return Ok(Some(std::mem::take(&mut self.buffer).freeze())),
                Some(size) => return Ok(Some(self.buffer.split_to(size).freeze())),
            };
            if !self.read(missing).await? {
                return Ok(None);
            }
        }
    }

    fn size(&self) -> Result<Option<usize>> {
        let Some(prefix) = self.buffer.first_chunk() else {
            return Ok(None);
        };
        match u32::from_be_bytes(*prefix) {
            length if length as usize <= self.limit_bytes => Ok(Some(LENGTH_BYTES + length as usize)),
            _ if prefix.starts_with(&[0x16, 3]) => Err(Error::Tls),
            length => Err(FrameError::TooLarge {
                size: length.into(),
                limit: self.limit_bytes,
            }
            .into()),
        }
    }
}

/// What the answer to a request has to know of it.
#[derive(Clone, Debug)]
pub struct Call {
    pub api: ApiKey,
    pub version: i16,
    pub id: i32,
    pub client_id: String,
}

impl Call {
    /// Returns the body of a response.
    pub fn body_of(&self, response: &Bytes) -> Result<Bytes> {
        let mut body = response.slice(LENGTH_BYTES..);
        let header: ResponseHeader = frame::decode(
            &mut body,
            self.api.response_header_version(self.version),
            "response header",
        )?;
        if header.correlation_id == self.id {
            Ok(body)
        } else {
            Err(Error::OutOfStep)
        }
    }

    pub fn answer(&self, body: &dyn Encodable) -> Result<Bytes> {
        Ok(frame::encode_response(
            body,
            self.version,
            self.api.response_header_version(self.version),
            self.id,
        )?
        .freeze())
    }
}

pub struct Request {
    pub call: Call,
    pub frame: Bytes,
    body: Bytes,
}

impl Request {
    pub fn parse(frame: Bytes) -> Result<Self> {
        let mut body = frame.slice(LENGTH_BYTES..);
        let (api, header) = frame::decode_request_header(&mut body)?;
        let client_id = header.client_id.as_ref().map(StrBytes::to_string).unwrap_or_default();
        let call = Call {
            api,
            version: header.request_api_version,
            id: header.correlation_id,
            client_id,
        };
        Ok(Self { call, frame, body })
    }

    /// Records stay where they are, as bytes.
    pub fn decode<T: Decodable>(&self) -> Result<T> {
        Ok(frame::decode(&mut self.body.clone(), self.call.version, "request")?)
    }

    pub fn outline(&self) -> std::result::Result<Value, DecodeError> {
        outline(&self.call.api.schemas()[0], self.call.version, &self.body)
    }

    /// All requests get one but Produce with `acks=0`.
    pub fn expects_answer(&self) -> Result<bool> {
        Ok(self.call.api != ApiKey::Produce || self.decode::<ProduceRequest>()?.acks != 0)
    }
}
