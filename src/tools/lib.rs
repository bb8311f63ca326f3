//! The commands of the product: the nine tools, Kafka's other scripts, and the broker.
//!
//! Each of the nine tools has a folder with its verbs under `kt`, its `script`, and its printing. Both fronts build the
//! same typed request. `scripts` has Kafka's other scripts, `broker` the commands of the embedded cluster, and `commands`
//! kt's further commands. [`PART`] lists them all for the binary.
//!
//! This package is internal.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

mod broker;
mod commands;
mod configs;
mod console_consumer;
mod console_producer;
mod consumer_groups;
mod delete_records;
mod dump_log;
mod front;
mod missing_extras;
mod part;
mod perf_test;
mod reassign_partitions;
mod scripts;
mod topics;

pub use missing_extras::MISSING_EXTRAS;
pub use part::PART;
pub use perf_test::DEBUG_BUILD;
