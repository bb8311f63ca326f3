//! The way to a cluster: connections, what is known about its nodes and topics, routing, and the pauses between attempts.

pub mod backoff;
pub mod conn;
#[cfg(test)]
mod conn_tests;
pub mod metadata;
pub mod probe;
pub mod reach;
pub mod relay;
pub mod route;
pub mod router;
pub mod view;
