//! On Unix, librdkafka and its tunnel are connected by a socket pair.

use std::ffi::c_int;
use std::io;
use std::net::{SocketAddr, TcpStream};
use std::os::fd::{AsFd, AsRawFd};

pub use libc::{addrinfo as AddrInfo, freeaddrinfo, getaddrinfo};

/// A connection that is not registered with a Tokio runtime yet.
pub type NewStream = std::os::unix::net::UnixStream;
pub type Stream = tokio::net::UnixStream;

/// Whether [`adopt`] works.
pub const CAN_ADOPT: bool = true;

/// Replaces librdkafka's socket, which is not connected yet, with one end of a socket pair. Returns the other end.
/// `_target` is where librdkafka wants to connect.
pub fn replace(socket: c_int, _target: SocketAddr) -> io::Result<NewStream> {
    let (theirs, ours) = NewStream::pair()?;
    theirs.set_nonblocking(true)?;
    ours.set_nonblocking(true)?;
    adopt(socket, &theirs)?;
    Ok(ours)
}

/// Returns a second handle of a connection.
pub fn duplicate(connection: &tokio::net::TcpStream) -> io::Result<TcpStream> {
    connection.as_fd().try_clone_to_owned().map(TcpStream::from)
}

/// Makes librdkafka's socket refer to `connection`. It must be called before librdkafka's connect callback returns.
pub fn adopt(socket: c_int, connection: &impl AsRawFd) -> io::Result<()> {
    // SAFETY: both descriptors are open. librdkafka has not used its own yet.
    let replaced = unsafe { libc::dup2(connection.as_raw_fd(), socket) };
    // SAFETY: as above. dup2 clears the close-on-exec flag, so it is set again.
    if replaced < 0 || unsafe { libc::fcntl(socket, libc::F_SETFD, libc::FD_CLOEXEC) } < 0 {
        return Err(io::Error::last_os_error());
    }
    Ok(())
}
