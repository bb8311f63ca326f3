//! A response to a client. Besides bytes it can contain parts of files, which the kernel sends from the page cache if
//! the connection is not encrypted (Kafka: `MultiRecordsSend`, `FileRecords.writeTo`).

use std::io;

use bytes::Bytes;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::server::TlsStream;

use kt_formats::log::FileSlice;

/// Up to this size, one copy costs less than a system call for each part.
const MAX_COPIED_BYTES: usize = 32 * 1024;

/// One frame with its length prefix, as parts in the order they are sent.
#[derive(Debug, Default)]
pub struct Response {
    parts: Vec<Part>,
}

#[derive(Debug)]
enum Part {
    Bytes(Bytes),
    File(FileSlice),
}

impl From<Bytes> for Response {
    fn from(bytes: Bytes) -> Self {
        let mut response = Self::default();
        response.push(bytes);
        response
    }
}

impl Response {
    pub fn push(&mut self, bytes: Bytes) {
        if !bytes.is_empty() {
            self.parts.push(Part::Bytes(bytes));
        }
    }

    pub fn push_file(&mut self, slice: FileSlice) {
        if slice.len > 0 {
            self.parts.push(Part::File(slice));
        }
    }

    /// Number of bytes before the first file part.
    pub fn leading_bytes(&self) -> usize {
        match self.parts.first() {
            Some(Part::Bytes(bytes)) => bytes.len(),
            _ => 0,
        }
    }

    /// Overwrites four of the leading bytes. Does nothing if `at` is out of range.
    pub fn patch_i32(&mut self, at: usize, value: i32) {
        if let Some(Part::Bytes(bytes)) = self.parts.first_mut()
            && let Some(end) = at.checked_add(4).filter(|end| *end <= bytes.len())
        {
            let mut patched = bytes::BytesMut::from(std::mem::take(bytes));
            patched[at..end].copy_from_slice(&value.to_be_bytes());
            *bytes = patched.freeze();
        }
    }

    fn size(&self) -> usize {
        let len = |part: &Part| match part {
            Part::Bytes(bytes) => bytes.len(),
            Part::File(slice) => slice.len,
        };
        self.parts.iter().map(len).sum()
    }

    /// Sends the frame.
    ///
    /// # Errors
    /// Fails if the connection or the disk fails, or if a file was truncated meanwhile. The frame is then incomplete
    /// and the connection must be closed.
    pub async fn send<S: Connection>(self, stream: &mut S) -> io::Result<()> {
        if self.size() <= MAX_COPIED_BYTES {
            stream.send_bytes(&self.into_bytes()?, false).await?;
            return stream.flush().await;
        }
        let mut parts = self.parts.into_iter().peekable();
        while let Some(part) = parts.next() {
            match part {
                Part::Bytes(bytes) => stream.send_bytes(&bytes, parts.peek().is_some()).await?,
                Part::File(slice) => stream.send_file(&slice).await?,
            }
        }
        stream.flush().await
    }

    /// Returns the whole frame, with the contents of files.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn into_bytes(self) -> io::Result<Bytes> {
        if let [Part::Bytes(bytes)] = &self.parts[..] {
            return Ok(bytes.clone());
        }
        let mut all = Vec::new();
        for part in &self.parts {
            match part {
                Part::Bytes(bytes) => all.extend_from_slice(bytes),
                Part::File(slice) => all.extend_from_slice(&slice.read()?),
            }
        }
        Ok(all.into())
    }
}

/// A client's connection, plain or encrypted.
pub trait Connection: AsyncRead + AsyncWrite + Unpin + Send + Sized {
    /// Sends bytes. With `_more`, the kernel may wait and send them together with what follows.
    fn send_bytes(&mut self, bytes: &[u8], _more: bool) -> impl Future<Output = io::Result<()>> + Send {
        async move { self.write_all(bytes).await }
    }

    /// Sends part of a file.
    fn send_file(&mut self, slice: &FileSlice) -> impl Future<Output = io::Result<()>> + Send {
        copy_file(self, slice)
    }
}

/// Buffer size for sending a file through user space.
const CHUNK_BYTES: usize = 64 * 1024;

/// Sends part of a file through user space.
async fn copy_file<S: AsyncWrite + Unpin + Send>(stream: &mut S, slice: &FileSlice) -> io::Result<()> {
    let mut chunk = vec![0; CHUNK_BYTES.min(slice.len)];
    let mut sent = 0;
    while sent < slice.len {
        let chunk_len = CHUNK_BYTES.min(slice.len - sent);
        let chunk = &mut chunk[..chunk_len];
        slice.read_part(chunk, sent)?;
        stream.write_all(chunk).await?;
        sent += chunk_len;
    }
    Ok(())
}

impl Connection for TlsStream<&mut TcpStream> {}
