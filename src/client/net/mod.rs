//! The network layer that the admin client, the consumer and the producer share.
//!
//! Read the modules in this order:
//!
//! | module | purpose |
//! | --- | --- |
//! | [`conn`] | Opens one connection to one node, and pipelines requests on it. |
//! | `cluster` | Holds what the clients of a cluster share: the connection `pool` and the metadata `cache`. |
//! | [`view`], [`metadata`] | Describe the nodes of a cluster, and the leaders of its partitions. |
//! | [`router`] | Picks the node for a call, sends the request, and retries until the deadline. |
//! | `readings` | Keeps the responses that a command has got, until its first change. |
//! | [`backoff`] | Computes the pause before every retry. |
//! | `node_check` | Verifies that a connection has reached the expected cluster and broker. |
//! | `cluster_id` | Keeps a command on the cluster that it has reached first. |
//! | [`reach`] | Reports to the command whether the cluster has responded yet. |
//! | `wait_limit` | Limits all waits of a command together. |
//! | [`probe`] | Finds out why a cluster does not respond. |
//! | [`route`] | Opens TCP connections through the tunnels of `--via` and to the addresses of `--map`. |
//! | [`relay`] | Adds TLS and SASL to the connections of librdkafka and `kt proxy`. |
//! | `thread` | Runs a Tokio runtime on a separate thread. |
//!
//! These rules hold throughout the layer:
//!
//! - All connections run on one network thread, so one client can take over the connection of another.
//! - Requests are pipelined. A request times out only when its connection makes no progress.
//! - A long poll, such as a Fetch, takes a connection for itself, because other requests would have to wait behind it.
//! - A cached leader is only used for the first attempt of a request. Retries and printed results use metadata that this command has read.
//! - kt tells the user when a broker is too old for a request. Code that has a fallback for such a broker must pass the
//!   error to `Admin::tolerates`, which suppresses that advice.

pub mod backoff;
pub(crate) mod cache;
pub(crate) mod cluster;
pub(crate) mod cluster_id;
pub mod conn;
#[cfg(test)]
mod conn_tests;
pub mod metadata;
mod node_check;
mod pool;
pub mod probe;
pub mod reach;
pub(crate) mod readings;
pub mod relay;
pub mod route;
pub mod router;
pub(crate) mod socket_buffers;
pub(crate) mod thread;
pub mod view;
mod wait_limit;
