//! Connections inside this process, between librdkafka and a tunnel.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod system;

pub(super) use system::{AddrInfo, NewStream, Stream, freeaddrinfo, getaddrinfo, replace};
