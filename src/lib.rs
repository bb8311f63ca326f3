//! `kt`: Apache Kafka's command-line tools and a Kafka cluster in one binary.
//!
//! To start a broker in a test, see [`broker`]. The package `kt-broker` contains only that part.
//!
//! # What is stable
//!
//! The library's API is [`broker`] (the embedded cluster), [`client`] (the admin client), [`record`], [`log`],
//! [`internal_topic`] and [`wire`] (Kafka's formats), `schemas`, and `cli::main`.
//! Everything else is public only because another package of `kt` needs it, and may change at any time.
// Unit tests also get the dependencies of tests/it, and with musl the binary has one of its own.
#![cfg_attr(not(any(test, target_env = "musl")), warn(unused_crate_dependencies))]

#[cfg(feature = "binary")]
pub mod cli;

#[cfg(feature = "cli")]
use kt_features as _;
pub use kt_formats::{TopicPartition, internal_topic, log, record, wire};
#[cfg(feature = "schemas")]
pub use kt_schemas as schemas;
pub use {kt_broker as broker, kt_client as client};
