//! Plain connections on Linux, which sends files straight from the page cache.

use std::io;

use rustix::net::{SendFlags, send};
use tokio::io::{AsyncWriteExt, Interest};
use tokio::net::TcpStream;

use crate::net::response::Connection;
use kt_formats::log::FileSlice;

impl Connection for TcpStream {
    async fn send_bytes(&mut self, bytes: &[u8], more: bool) -> io::Result<()> {
        if !more {
            return self.write_all(bytes).await;
        }
        let mut sent = 0;
        while sent < bytes.len() {
            let flags = SendFlags::MORE | SendFlags::NOSIGNAL | SendFlags::DONTWAIT;
            sent += when_writable(self, || Ok(send(&*self, &bytes[sent..], flags)?)).await?;
        }
        Ok(())
    }

    async fn send_file(&mut self, slice: &FileSlice) -> io::Result<()> {
        let mut position = slice.position;
        let end = slice.position + slice.len as u64;
        while position < end {
            let left = usize::try_from(end - position).unwrap_or(usize::MAX);
            let sent = when_writable(self, || {
                Ok(rustix::fs::sendfile(&*self, &*slice.file, Some(&mut position), left)?)
            });
            if sent.await? == 0 {
                return Err(io::Error::new(
                    io::ErrorKind::UnexpectedEof,
                    "the segment was truncated while it was being sent",
                ));
            }
        }
        Ok(())
    }
}

/// Calls `write` whenever the socket is writable, until it returns something other than "would block" or "interrupted".
async fn when_writable(socket: &TcpStream, mut write: impl FnMut() -> io::Result<usize> + Send) -> io::Result<usize> {
    loop {
        socket.writable().await?;
        match socket.try_io(Interest::WRITABLE, &mut write) {
            Err(e) if e.kind() == io::ErrorKind::WouldBlock => (),
            Err(e) if e.kind() == io::ErrorKind::Interrupted => (),
            done => return done,
        }
    }
}
