//! `kt`: Apache Kafka's command-line tools and a Kafka cluster in one binary.
//!
//! To start a broker in a test, see [`broker`]. The package `kt-broker` contains only that part.

#[cfg(feature = "cli")]
pub mod cli;

pub use kt_broker as broker;
pub use kt_client as client;
pub use kt_formats::{TopicPartition, internal_topic, log, record, wire};
#[cfg(feature = "schemas")]
pub use kt_schemas as schemas;
