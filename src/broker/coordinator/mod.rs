//! What the coordinators of groups, transactions and share partitions have in common (Kafka: `coordinator-common`).
//!
//! - [`runtime`]: runs one shard for each partition of the coordinator's topic: loading, turns, appends
//! - [`shard`]: what the runtime expects of a shard
//! - [`topic`]: the topic, on the replicas of this node
//! - `alarm`: when a timer task wakes up next
//!
//! A shard is a state machine. It takes the time and an event, and returns responses, records to append and timers, so
//! its tests need no socket. The runtime responds once the replicas have the records. When a partition moves, its new
//! leader loads the shard from the log.
//!
//! Partitions and coordinators may be on other brokers, which `link::leaders` finds and calls. That is how
//! `txn::markers` ends a transaction in its partitions, `txn::verify` asks the coordinator before one begins, and
//! `share::persister` stores the state of share partitions.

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
