//! Sockets that have a path, and that only their owner can connect to.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod system;

pub(super) use system::{Listener, Stream, bind, connect};
