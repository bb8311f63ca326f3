//! What the coordinators of groups, transactions and share partitions have in common (Kafka: `coordinator-common`).
//!
//! - [`runtime`]: runs one shard for each partition of the coordinator's topic: loading, turns, appends
//! - [`shard`]: what the runtime expects of a shard
//! - [`topic`]: the topic, on the replicas of this node
//! - `alarm`: when a timer task wakes up next

pub(crate) mod alarm;
mod log;
#[cfg(test)]
pub(crate) mod memory_log;
pub mod runtime;
#[cfg(test)]
mod runtime_tests;
pub mod shard;
pub mod topic;

pub use log::{CoordinatorLog, Entry, KeyValue, partition_for};
pub use runtime::{Clock, Commit, Runtime, TurnOutcome};
pub use shard::{CoordinatorShard, Malformed, Writes};
pub use topic::CoordinatorTopic;
