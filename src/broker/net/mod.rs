//! Connections of clients: accepting them, reading requests within a memory limit, and writing responses.
//!
//! A request's memory is reserved before it is read (`request_memory`, `queued.max.request.bytes`). It is released once
//! the request is decoded, or for Produce once it is answered. A fetch response consists of bytes and of ranges of
//! segment files, which `sendfile` copies from the page cache. TLS connections read them 64 KiB at a time.

pub mod connection;
pub(crate) mod connections;
pub mod listener;
pub(crate) mod port_reservation;
pub(crate) mod request_memory;
pub(crate) mod response;
#[cfg_attr(not(target_os = "linux"), path = "no_sendfile.rs")]
pub(crate) mod sendfile;
