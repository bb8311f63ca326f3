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
//! | [`backoff`] | Computes the pause before every retry. |
//! | `node_check` | Verifies that a connection has reached the expected cluster and broker. |
//! | [`reach`] | Reports to the command whether the cluster has responded yet. |
//! | [`probe`] | Finds out why a cluster does not respond. |
//! | [`route`] | Opens TCP connections through the tunnels of `--via` and to the addresses of `--map`. |
//! | [`relay`] | Adds TLS and SASL to the connections of librdkafka and `kt proxy`. |
//! | `thread` | Runs a Tokio runtime on a separate thread. |
//!
//! Connections run on one network thread, so they can pass between clients. Requests are pipelined, and time out only
//! without progress. A long poll takes a connection for itself. Cached leaders route only a first attempt; retries and
//! printed results use fresh metadata. A fallback for old brokers must call `Admin::tolerates`, so that the refused
//! request is not reported to the user.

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
