//! On Windows, librdkafka and its tunnel are connected over TCP on the loopback interface. The items match `unix.rs`.

use std::ffi::c_int;
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};
use std::os::windows::io::{BorrowedSocket, RawSocket};

use rustix::io::Errno;
pub use windows_sys::Win32::Networking::WinSock::{ADDRINFOA as AddrInfo, freeaddrinfo, getaddrinfo};

pub type NewStream = std::net::TcpStream;
pub type Stream = tokio::net::TcpStream;

/// Windows cannot replace a socket, so every connection is relayed.
pub const CAN_ADOPT: bool = false;

pub fn duplicate(_: &Stream) -> io::Result<NewStream> {
    Err(io::ErrorKind::Unsupported.into())
}

pub fn adopt(_: c_int, _: &NewStream) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Connects librdkafka's socket to a temporary listener, and returns the accepted end. The name is that of the Unix
/// version, which replaces the socket instead. Windows cannot do that.
///
/// `target` is where librdkafka wants to connect. The listener must have the same address family.
pub fn replace(socket: c_int, target: SocketAddr) -> io::Result<NewStream> {
    let listener = match target {
        SocketAddr::V4(_) => TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?,
        SocketAddr::V6(_) => TcpListener::bind((Ipv6Addr::LOCALHOST, 0))?,
    };
    let socket = RawSocket::try_from(socket).map_err(io::Error::other)?;
    // SAFETY: librdkafka keeps its socket open until its callback returns.
    let theirs = unsafe { BorrowedSocket::borrow_raw(socket) };
    match rustix::net::connect(theirs, &listener.local_addr()?) {
        Ok(()) | Err(Errno::WOULDBLOCK | Errno::INPROGRESS) => {}
        Err(e) => return Err(e.into()),
    }
    loop {
        let (ours, peer) = listener.accept()?;
        // Any process may connect to the listener, so check that this is librdkafka.
        if rustix::net::getsockname(theirs)?.try_into() == Ok(peer) {
            ours.set_nonblocking(true)?;
            ours.set_nodelay(true)?;
            rustix::net::sockopt::set_tcp_nodelay(theirs, true)?;
            return Ok(ours);
        }
    }
}
