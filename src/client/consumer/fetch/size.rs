//! Decides how much to fetch at a time from a distant broker.
//!
//! A partition can have only one fetch in flight, because the response determines the next offset. Kafka's default of
//! 1 MiB therefore limits it to 10 MiB/s if a round trip takes 100 ms. Fetches start at that size, so that reading a
//! few records stays cheap, and grow while responses arrive quickly. Sizes that the user has set are never exceeded.

use std::time::Duration;

use super::{FetchSettings, Fetched};
use crate::consumer::{Policy, Settings};

/// Responses are sized to arrive within this time, so that records keep flowing on a slow link.
const TARGET_TIME: Duration = Duration::from_secs(1);
/// The largest factor by which a response may exceed the previous one.
const MAX_GROWTH: f64 = 4.0;

#[derive(Debug)]
pub(super) struct FetchSize {
    configured_partition_bytes: i32,
    configured_response_bytes: i32,
    /// The limit on the responses of all brokers together. 0 keeps the configured sizes.
    budget_bytes: i32,
    /// The adapted sizes only apply where they exceed the configured sizes, so fetches never shrink below those.
    adapted_partition_bytes: i32,
    adapted_response_bytes: i32,
}

impl FetchSize {
    pub fn new(settings: &Settings) -> Self {
        let fetch = &settings.fetch;
        let props = &settings.connect.props;

        let imitates_java_consumer = settings.policy == Policy::AsKafka;
        let has_partition_limit = props.contains_key("max.partition.fetch.bytes")
            || fetch.partition_bytes != FetchSettings::default().partition_bytes;
        let is_fixed = imitates_java_consumer || has_partition_limit;

        // Unless the user has set `fetch.max.bytes`, the responses may grow to twice its default in total.
        let budget_bytes = if is_fixed {
            0
        } else if props.contains_key("fetch.max.bytes") {
            fetch.response_bytes
        } else {
            fetch.response_bytes.saturating_mul(2)
        };

        Self {
            configured_partition_bytes: fetch.partition_bytes,
            configured_response_bytes: fetch.response_bytes,
            budget_bytes,
            adapted_partition_bytes: 0,
            adapted_response_bytes: 0,
        }
    }

    pub fn partition_bytes(&self) -> i32 {
        self.configured_partition_bytes.max(self.adapted_partition_bytes)
    }

    pub fn response_bytes(&self) -> i32 {
        self.configured_response_bytes.max(self.adapted_response_bytes)
    }

    /// Sizes the next fetch by the throughput of the last one. `brokers` is how many brokers share the budget.
    ///
    /// If 4 MiB arrived in 0.5 s, the next response may have 8 MiB. With four partitions that have more records, each
    /// may fill half of it, not just a quarter. A batch that is cut off at a partition's limit is fetched again, so
    /// fewer and larger pieces waste less.
    pub fn adapt(&mut self, received: &[Fetched], took: Duration, brokers: usize) {
        let bytes: usize = received.iter().map(Fetched::size_in_bytes).sum();
        let growth = TARGET_TIME.div_duration_f64(took).min(MAX_GROWTH);
        let budget_per_broker = f64::from(self.budget_bytes) / brokers as f64;
        let response_bytes = (bytes as f64 * growth).min(budget_per_broker);

        let with_more_records = received
            .iter()
            .filter(|fetched| fetched.next_offset < fetched.high_watermark);
        let partitions_per_response = with_more_records.count().max(1).div_ceil(2);

        self.adapted_response_bytes = response_bytes as i32;
        self.adapted_partition_bytes = (response_bytes / partitions_per_response as f64) as i32;
    }
}
