//! An embedded Kafka cluster in one process, with the real protocol and real files on disk.
//!
//! [`Cluster`] is the entry point for other projects' tests. Internal dependencies:
//! `cluster -> node -> {listener, connection, api}` and `api -> {replica, group, txn, metadata}`.

pub mod acl;
pub mod api;
pub mod api_faults;
mod authn;
mod background;
mod backoff;
pub mod clock;
pub mod cluster;
pub mod config;
pub mod connection;
pub mod control;
pub mod controller;
pub mod coordinator;
mod forwarding;
pub mod group;
mod lifecycle;
pub mod link;
pub mod listener;
mod loggers;
mod maintenance;
pub mod metadata;
pub mod node;
mod planted;
pub mod quota;
pub mod raft;
pub mod release;
pub mod replica;
pub mod request;
mod request_memory;
mod response;
#[cfg_attr(not(target_os = "linux"), path = "no_sendfile.rs")]
mod sendfile;
pub mod share;
pub mod shutdown;
#[cfg(test)]
mod sim;
mod storage;
mod tls;
pub mod token;
pub mod txn;
mod x500;

pub use cluster::{Cluster, ClusterBuilder};
pub use maintenance::{Maintenance, MaintenanceResult};
pub use metadata::topics::NewTopic;
pub use node::Node;
pub use release::Release;
pub use request::RequestContext;
