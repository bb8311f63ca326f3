//! Connections inside this process, between librdkafka and a tunnel.
//!
//! When a connection of librdkafka has to go through a tunnel, the module `tunnel` calls `replace` on librdkafka's
//! socket. That socket then leads to a local stream, whose bytes kt forwards. How that is done depends on the operating
//! system, so `unix.rs` and `windows.rs` provide the same items, including the C resolver functions for `tunnel`.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod system;

pub(super) use system::{AddrInfo, CAN_ADOPT, NewStream, Stream, adopt, duplicate, freeaddrinfo, getaddrinfo, replace};
