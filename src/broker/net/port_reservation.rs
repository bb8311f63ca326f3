//! Keeps the port of a stopped node from being given to another program.

use std::net::SocketAddr;

use tokio::net::TcpSocket;

/// A socket that is bound to a listener's address, and never listens.
///
/// Once the listener closes, connections are refused as usual. But the kernel does not choose the port for another
/// listener on port 0, or for an outgoing connection, so the node can restart on it. A server that asks for this exact
/// port with `SO_REUSEADDR` still gets it.
#[derive(Debug)]
pub(crate) struct PortReservation {
    _socket: TcpSocket,
}

impl PortReservation {
    /// Call this after the listener's `bind`, and before its `listen`.
    ///
    /// Returns `None` except on Linux, because other systems do not share a port in this way.
    pub(super) fn new(address: SocketAddr) -> Option<Self> {
        if !cfg!(target_os = "linux") {
            return None;
        }

        let socket = super::listener::bound_socket(address).ok()?;
        Some(Self { _socket: socket })
    }
}
