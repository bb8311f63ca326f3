//! Connections of clients: accepting them, reading requests within a memory limit, and writing responses.

pub mod connection;
pub(crate) mod connections;
pub mod listener;
pub(crate) mod port_reservation;
pub(crate) mod request_memory;
pub(crate) mod response;
#[cfg_attr(not(target_os = "linux"), path = "no_sendfile.rs")]
pub(crate) mod sendfile;
