//! Reads length-prefixed frames, and encodes and decodes requests and responses.
//!
//! A frame is a signed 32-bit length followed by a header and a body. A response header starts with the correlation ID.
//! Lengths are not trusted: a frame above the caller's limit is rejected before anything is allocated, and the buffer
//! grows as bytes arrive.

use std::io;

use crate::wire::api::{ApiKey, constant_name};
use crate::wire::messages::{RequestHeader, ResponseHeader};
use crate::wire::protocol::{Decodable, Encodable, HeaderVersion, MessageError, Request, StrBytes, VersionRange};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt};

/// Largest response a client accepts. Kafka's clients have no limit, but no real response comes near 1 GiB.
pub const MAX_RESPONSE_BYTES: usize = 1 << 30;

/// Initial buffer size for a frame. The buffer grows as bytes arrive.
const READ_CHUNK_BYTES: usize = 64 * 1024;

#[derive(Debug, thiserror::Error)]
pub enum FrameError {
    #[error("frame of {size} bytes is larger than the limit of {limit} bytes")]
    TooLarge { size: i64, limit: usize },
    #[error("negative frame length {0}")]
    NegativeLength(i32),
    #[error("cannot encode {what} version {version}: {reason}")]
    Encode {
        what: &'static str,
        version: i16,
        reason: String,
    },
    #[error("malformed {what} version {version}: {reason}")]
    Decode {
        what: &'static str,
        version: i16,
        reason: String,
    },
    #[error("unknown API key {0}")]
    UnknownApi(i16),
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// How Kafka's message begins for a field that a version lacks.
const NOT_IN_VERSION: &str = "Attempted to write a non-default";

impl FrameError {
    /// Whether a field is set that only another version of the message has.
    pub fn needs_other_version(&self) -> bool {
        matches!(self, Self::Encode { reason, .. } if reason.starts_with(NOT_IN_VERSION))
    }
}

/// Reads a frame without its length prefix. Returns `None` if the stream ends before the frame starts.
///
/// # Errors
/// A negative length, a length above `limit_bytes`, or a stream that ends or fails inside the frame.
pub async fn read_frame<S: AsyncRead + Unpin>(stream: &mut S, limit_bytes: usize) -> Result<Option<Bytes>, FrameError> {
    match read_length(stream, limit_bytes).await? {
        None => Ok(None),
        Some(len) => read_content(stream, len).await.map(Some),
    }
}

/// Reads the length prefix of a frame. Returns `None` if the stream ends before the frame starts.
///
/// # Errors
/// As [`read_frame`].
pub async fn read_length<S: AsyncRead + Unpin>(
    stream: &mut S,
    limit_bytes: usize,
) -> Result<Option<usize>, FrameError> {
    let mut prefix = [0u8; 4];
    if stream.read(&mut prefix[..1]).await? == 0 {
        return Ok(None);
    }
    stream.read_exact(&mut prefix[1..]).await?;
    let size = i32::from_be_bytes(prefix);
    let len = usize::try_from(size).map_err(|_| FrameError::NegativeLength(size))?;
    if len > limit_bytes {
        return Err(FrameError::TooLarge {
            size: i64::from(size),
            limit: limit_bytes,
        });
    }
    Ok(Some(len))
}

/// Reads the `len` bytes after the length prefix. The buffer grows as bytes arrive.
///
/// # Errors
/// A stream that ends or fails before that.
pub async fn read_content<S: AsyncRead + Unpin>(stream: &mut S, len: usize) -> Result<Bytes, FrameError> {
    let mut content = BytesMut::with_capacity(len.min(READ_CHUNK_BYTES));
    let mut limited = stream.take(len as u64);
    while content.len() < len {
        if content.capacity() == content.len() {
            content.reserve((len - content.len()).min(content.len().max(READ_CHUNK_BYTES)));
        }
        if limited.read_buf(&mut content).await? == 0 {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }
    }
    Ok(content.freeze())
}

/// A request of any API.
#[derive(Clone, Copy)]
pub struct AnyRequest<'a> {
    pub key: i16,
    pub versions: VersionRange,
    header_version: fn(i16) -> i16,
    message: &'a (dyn Encodable + Sync),
}

impl std::fmt::Debug for AnyRequest<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.name())
    }
}

impl<'a> AnyRequest<'a> {
    pub fn of<R: Request>(request: &'a R) -> Self {
        Self {
            key: R::KEY,
            versions: R::VERSIONS,
            header_version: R::header_version,
            message: request,
        }
    }

    /// Returns the name of the API, such as `CREATE_TOPICS`.
    pub fn name(&self) -> String {
        ApiKey::try_from(self.key).map_or_else(|()| self.key.to_string(), constant_name)
    }

    /// Encodes the request with its length and header.
    ///
    /// # Errors
    /// If a field is set that `version` cannot carry.
    pub fn encode(self, version: i16, correlation_id: i32, client_id: Option<&str>) -> Result<BytesMut, FrameError> {
        let header = RequestHeader::default()
            .with_request_api_key(self.key)
            .with_request_api_version(version)
            .with_correlation_id(correlation_id)
            .with_client_id(client_id.map(|id| StrBytes::from_string(id.to_string())));
        let mut out = BytesMut::new();
        out.put_i32(0);
        encode(&header, &mut out, (self.header_version)(version), "request header")?;
        encode(self.message, &mut out, version, "request")?;
        patch_length(&mut out);
        Ok(out)
    }
}

/// Encodes a request with its length and header.
///
/// # Errors
/// If a field is set that `version` cannot carry.
pub fn encode_request<R: Request>(
    request: &R,
    version: i16,
    correlation_id: i32,
    client_id: Option<&str>,
) -> Result<BytesMut, FrameError> {
    AnyRequest::of(request).encode(version, correlation_id, client_id)
}

/// Encodes a response with its length and header. See [`ApiKey::response_header_version`] for `header_version`.
///
/// # Errors
/// If a field is set that `version` cannot carry.
pub fn encode_response(
    response: &dyn Encodable,
    version: i16,
    header_version: i16,
    correlation_id: i32,
) -> Result<BytesMut, FrameError> {
    let header = ResponseHeader::default().with_correlation_id(correlation_id);
    let mut out = BytesMut::new();
    out.put_i32(0);
    encode(&header, &mut out, header_version, "response header")?;
    encode(response, &mut out, version, "response")?;
    patch_length(&mut out);
    Ok(out)
}

/// Decodes the response to an `R` from a frame that still has its header.
///
/// # Errors
/// Malformed bytes.
pub fn decode_response<R: Request>(mut frame: Bytes, version: i16) -> Result<R::Response, FrameError> {
    decode::<ResponseHeader>(&mut frame, R::Response::header_version(version), "response header")?;
    decode::<R::Response>(&mut frame, version, "response")
}

/// Returns the correlation ID at the start of a response frame.
pub fn correlation_id(frame: &Bytes) -> Option<i32> {
    frame.get(..4).map(|b| i32::from_be_bytes([b[0], b[1], b[2], b[3]]))
}

/// Removes the header from a request frame. The body stays in `frame`.
///
/// # Errors
/// [`FrameError::UnknownApi`] for an unknown API key, [`FrameError::Decode`] for malformed bytes.
pub fn decode_request_header(frame: &mut Bytes) -> Result<(ApiKey, RequestHeader), FrameError> {
    let mut peek = frame.as_ref();
    if peek.len() < 4 {
        let reason = format!("only {} bytes", frame.len());
        return Err(FrameError::Decode {
            what: "request header",
            version: -1,
            reason,
        });
    }
    let (code, version) = (peek.get_i16(), peek.get_i16());
    let key = ApiKey::try_from(code).map_err(|()| FrameError::UnknownApi(code))?;
    // The header of an ApiVersions request from a newer client is still readable: KIP-511 fixes it at version 2.
    let known = version.clamp(0, key.versions().max);
    let header = decode::<RequestHeader>(frame, key.request_header_version(known), "request header")?;
    Ok((key, header))
}

/// Decodes a header or body. `what` names it in the error.
pub fn decode<T: Decodable>(bytes: &mut Bytes, version: i16, what: &'static str) -> Result<T, FrameError> {
    T::decode(bytes, version).map_err(|e| malformed(&e, version, what))
}

fn malformed(error: &MessageError, version: i16, what: &'static str) -> FrameError {
    FrameError::Decode {
        what,
        version,
        reason: error.to_string().trim().to_string(),
    }
}

/// Appends a message to `out`. `what` names it in the error.
///
/// # Errors
/// If a field is set that `version` cannot carry.
pub fn encode(value: &dyn Encodable, out: &mut BytesMut, version: i16, what: &'static str) -> Result<(), FrameError> {
    value.encode(out, version).map_err(|e| {
        let reason = match e {
            MessageError::NotInVersion(field, _) => {
                format!("{NOT_IN_VERSION} {} at version {version}", java_name(field))
            }
            other => other.to_string(),
        };
        FrameError::Encode { what, version, reason }
    })
}

/// `leaderEpoch` for `leader_epoch`.
fn java_name(field: &str) -> String {
    let mut words = field.trim_start_matches('_').split('_');
    let first = words.next().unwrap_or_default().to_owned();
    words.fold(first, |name, word| {
        let (initial, rest) = word.split_at(word.len().min(1));
        name + &initial.to_ascii_uppercase() + rest
    })
}

fn patch_length(out: &mut BytesMut) {
    let len = (out.len() - 4) as u32;
    out[..4].copy_from_slice(&len.to_be_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::messages::{ApiVersionsRequest, ApiVersionsResponse};

    #[tokio::test]
    async fn frames_round_trip() {
        let out = encode_request(&ApiVersionsRequest::default(), 4, 7, Some("c")).unwrap();
        let mut stream = out.as_ref();
        let mut frame = read_frame(&mut stream, 1024).await.unwrap().unwrap();
        let (key, header) = decode_request_header(&mut frame).unwrap();
        assert_eq!(
            (key, header.correlation_id, header.request_api_version),
            (ApiKey::ApiVersions, 7, 4)
        );
        assert!(read_frame(&mut stream, 1024).await.unwrap().is_none());

        let code = crate::wire::ErrorCode::UNSUPPORTED_VERSION.code();
        let out = encode_response(&ApiVersionsResponse::default().with_error_code(code), 0, 0, 9).unwrap();
        let frame = out.freeze().slice(4..);
        assert_eq!(correlation_id(&frame), Some(9));
        assert_eq!(
            decode_response::<ApiVersionsRequest>(frame, 0).unwrap().error_code,
            code
        );
    }

    #[tokio::test]
    async fn a_frame_above_the_limit_is_rejected_before_it_is_read() {
        let mut bytes: &[u8] = &[0x7f, 0xff, 0xff, 0xff];
        assert!(matches!(
            read_frame(&mut bytes, 100).await,
            Err(FrameError::TooLarge { .. })
        ));
        let mut bytes: &[u8] = &[0xff, 0xff, 0xff, 0xff];
        assert!(matches!(
            read_frame(&mut bytes, 100).await,
            Err(FrameError::NegativeLength(-1))
        ));
        let mut bytes: &[u8] = &[0, 0, 0, 9, 1, 2];
        assert!(matches!(read_frame(&mut bytes, 100).await, Err(FrameError::Io(_))));
    }

    #[test]
    fn the_error_for_an_unknown_api_has_its_key() {
        let mut frame = Bytes::from_static(&[0x13, 0x88, 0, 0, 0, 0, 0, 1]);
        assert!(matches!(
            decode_request_header(&mut frame),
            Err(FrameError::UnknownApi(5000))
        ));
    }
}
