//! Rust paths that releases have published, and that `kt` itself no longer uses. They only forward.

pub mod console_consumer;
pub mod console_producer;
pub(crate) mod consumer_groups;
pub(crate) mod delete_records;
pub mod group_tools;
pub(crate) mod perf_test;
pub mod plan_moves;
pub(crate) mod reassign_partitions;
pub mod record_format;
pub(crate) mod shared;
pub(crate) mod streams_groups;
