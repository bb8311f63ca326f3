//! Takes the place of `socket.rs` on Windows, where `kt broker-ctl` needs `--control`.

use std::io::{self, Read, Write};
use std::path::Path;
use std::sync::{Arc, Weak};

use crate::cluster::Nodes;
use crate::config::BrokerConfig;
use crate::node::Node;

/// Always fails.
pub fn connect(_: &Path) -> io::Result<impl Read + Write> {
    Err::<std::net::TcpStream, _>(io::ErrorKind::Unsupported.into())
}

/// Always fails.
pub fn connect_to_stand_in(_: &str, _: u16) -> io::Result<impl Read + Write + use<>> {
    Err::<std::net::TcpStream, _>(io::ErrorKind::Unsupported.into())
}

/// There are no such sockets.
#[derive(Debug)]
pub(crate) enum StandIn {}

impl StandIn {
    pub(crate) fn for_node(_: &BrokerConfig, _: &Weak<Nodes>) -> Vec<Self> {
        Vec::new()
    }
}

/// There are no such sockets.
#[derive(Debug)]
pub(crate) enum ControlSocket {}

impl ControlSocket {
    pub(crate) fn bind(_: &Path) -> io::Result<Option<Self>> {
        Ok(None)
    }

    pub(crate) async fn run(self, _: Arc<Node>, _: Weak<Nodes>) {
        match self {}
    }
}
