//! An embedded Kafka cluster in one process, with the real protocol and real files on disk.
//!
//! [`Cluster`] is the entry point for other projects' tests. Internal dependencies:
//! `cluster -> net -> api -> node -> {replica, group, txn, metadata}`.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

pub mod acl;
pub mod api;
pub mod cluster;
pub mod config;
pub mod control;
pub mod controller;
pub mod coordinator;
pub mod group;
pub mod link;
pub mod metadata;
pub mod net;
pub mod node;
pub mod quota;
pub mod raft;
pub mod replica;
mod security;
pub mod share;
#[cfg(test)]
mod sim;
pub mod tasks;
pub mod token;
pub mod txn;

pub use api::request::RequestContext;
pub use cluster::{Cluster, ClusterBuilder};
pub use metadata::topics::NewTopic;
pub use node::Node;
pub use node::maintenance::{Maintenance, MaintenanceResult};
pub use node::release::Release;

/// The `tracing` target of warnings about unsupported request versions.
#[doc(hidden)]
pub const REFUSALS_TARGET: &str = "kt_broker::refusals";
