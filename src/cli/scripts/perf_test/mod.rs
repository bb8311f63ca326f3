//! `kt perf-test`: measures throughput and latency (Kafka: `ProducerPerformance`, `ConsumerPerformance`,
//! `EndToEndLatency`).

pub mod compare;
pub mod consumer;
pub mod consumer_extensions;
pub mod e2e_latency;
pub mod keys;
mod metrics;
pub mod producer;
pub mod producer_extensions;
pub mod producer_options;
pub mod recorder;
pub mod report;
pub mod share_consumer;
pub mod stats;
pub mod summary;

use crate::CliError;
use kt_client::ApiError;

/// What a test says before it runs without optimization.
pub const DEBUG_BUILD: &str =
    "warning: this is a debug build of kt, which is much slower; measure with a release build";

/// The error of Java's `KafkaProducer` or `KafkaConsumer` constructor. Java checks the bootstrap servers late, and
/// wraps an error there as the cause of another.
pub fn construction_error(what: &str, e: ApiError) -> CliError {
    const WRAPPED: [&str; 3] = ["Invalid url in", "Invalid port in", "No resolvable bootstrap urls"];
    if WRAPPED.iter().any(|text| e.text().starts_with(text)) {
        return CliError::failed(format!("Failed to construct kafka {what}\nCaused by: {e}"));
    }
    match what {
        "consumer" => CliError::failed(e.text()),
        _ => CliError::failed(e.to_string()),
    }
}
