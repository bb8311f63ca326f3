//! The way to a cluster: connections, what is known about its nodes and topics, routing, and the pauses between attempts.

pub mod backoff;
pub(crate) mod cache;
pub(crate) mod cluster;
pub mod conn;
#[cfg(test)]
mod conn_tests;
pub mod metadata;
mod node_check;
mod pool;
pub mod probe;
pub mod reach;
pub mod relay;
pub mod route;
pub mod router;
pub(crate) mod thread;
pub mod view;
