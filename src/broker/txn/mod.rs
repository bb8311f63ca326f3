//! The transaction coordinator (Kafka: `kafka.coordinator.transaction`; KIP-98, KIP-360, KIP-447, KIP-890).
//!
//! - [`coordinator`]: the entry point for the APIs: passes events to the shards, one for each partition of
//!   `__transaction_state`, and runs the timers
//! - `completion`: completes decided transactions
//! - `services`: what the coordinator needs from its node
//! - [`shard`]: the transactional ids of one partition, as a state machine
//! - [`state`]: a transactional id and the state transitions of its transaction
//! - [`records`]: the records in the log, the only state that survives a restart
//! - `markers`: the markers that end a transaction in its partitions, on any broker
//! - `verify`: the check that a partition leader makes with the coordinator before a transaction starts in the partition
//!
//! [`shard`] and [`state`] do no I/O and do not read the clock.

mod completion;
pub mod config;
pub mod coordinator;
#[cfg(test)]
mod coordinator_tests;
pub(crate) mod markers;
mod node_services;
pub mod records;
mod services;
pub mod shard;
#[cfg(test)]
mod shard_tests;
pub mod state;
mod verify;

pub use config::TransactionConfig;
pub use coordinator::TransactionCoordinator;
pub use node_services::NodeServices;
pub use services::TransactionServices;
pub use verify::{Verification, begin_verification};
