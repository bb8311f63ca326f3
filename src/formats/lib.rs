//! Kafka's formats: record batches, the files of a log, the records of internal topics, and the wire protocol. Also the
//! features that determine which of them a cluster uses.
//!
//! [`log`] uses [`record`]; [`internal_topic`] and [`wire`] use neither. [`text`] reads users' files.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

mod backoff;
#[doc(hidden)]
pub mod check;
#[doc(hidden)]
pub mod duration;
pub mod features;
pub mod files;
mod fuzz_rounds;
pub mod internal_topic;
pub mod log;
pub mod printable;
pub mod properties;
pub mod record;
pub mod text;
pub mod topic_name;
mod topic_partition;
pub mod wire;

// It is a dependency only to choose the zlib of flate2.
use libz_sys as _;

pub use backoff::Backoff;
#[doc(hidden)]
pub use fuzz_rounds::fuzz_rounds;
pub use kt_java::{duration::java_duration_ms, hash::java_hash};
pub use topic_partition::TopicPartition;

/// Boxes the future of an `async fn`. Without that, its body and all that it awaits are compiled again in each package
/// that calls it. `#[boxed(?Send)]` is for a future that stays on its thread.
#[doc(hidden)]
pub use async_recursion::async_recursion as boxed;
