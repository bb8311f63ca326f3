//! The open connections of a node, for `max.connections` and `max.connections.per.ip`.

use std::collections::HashMap;
use std::net::IpAddr;

use parking_lot::Mutex;

/// Counts open connections by IP address.
#[derive(Debug, Default)]
pub struct Connections(pub(super) Mutex<HashMap<IpAddr, usize>>);
