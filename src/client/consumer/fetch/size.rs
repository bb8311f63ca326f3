//! How much to fetch at a time from a distant broker.
//!
//! A partition can have only one fetch in flight, because the response determines the next offset. Kafka's default of
//! 1 MiB therefore limits it to 10 MiB/s at 100 ms. Fetches start at that size, so that reading a few records stays
//! cheap, and grow while responses arrive quickly. Sizes that the user has set are never exceeded.

use std::time::Duration;

use super::{FetchSettings, Fetched};
use crate::consumer::{Policy, Settings};

/// A response should take no longer, so that records keep flowing on a slow link.
const TARGET_TIME: Duration = Duration::from_secs(1);
/// How many times as large as the last response the next one may be.
const MAX_GROWTH: f64 = 4.0;

#[derive(Debug)]
pub(super) struct FetchSize {
    configured_partition_bytes: i32,
    configured_response_bytes: i32,
    /// Up to this size, the responses of all brokers together may grow.
    budget_bytes: i32,
    adapted_partition_bytes: i32,
    adapted_response_bytes: i32,
}

impl FetchSize {
    pub fn new(settings: &Settings) -> Self {
        let fetch = &settings.fetch;
        let props = &settings.connect.props;
        let is_fixed = settings.policy == Policy::AsKafka
            || props.contains_key("max.partition.fetch.bytes")
            || fetch.partition_bytes != FetchSettings::default().partition_bytes;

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

    pub fn adapt(&mut self, received: &[Fetched], took: Duration, brokers: usize) {
        let bytes: usize = received.iter().map(Fetched::size_in_bytes).sum();
        let growth = TARGET_TIME.div_duration_f64(took).min(MAX_GROWTH);
        let share = f64::from(self.budget_bytes) / brokers as f64;
        let response_bytes = (bytes as f64 * growth).min(share);

        let behind = received
            .iter()
            .filter(|fetched| fetched.next_offset < fetched.high_watermark);
        let partitions = behind.count().max(1);

        self.adapted_response_bytes = response_bytes as i32;
        // A batch that is cut off at the limit is fetched again, so fewer and larger pieces waste less.
        self.adapted_partition_bytes = (response_bytes / partitions.div_ceil(2) as f64) as i32;
    }
}
