//! What a producer has counted since it was created, for load tests.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::samples::Samples;

/// The connection to one broker.
#[derive(Clone, Copy, Debug, Default)]
pub struct NodeStatistics {
    pub connected: bool,
    pub connects: u64,
    pub disconnects: u64,
    pub requests: u64,
    pub request_bytes: u64,
    pub responses: u64,
    pub response_bytes: u64,
    pub in_flight: u64,
    /// Round-trip times in microseconds.
    pub latency_us: Samples,
    /// Time that records spent in the producer's queue, in microseconds.
    pub queue_us: Samples,
    pub throttle_ms: Samples,
}

/// A producer's statistics for one topic.
#[derive(Clone, Copy, Debug, Default)]
pub struct TopicStatistics {
    pub metadata_age_ms: u64,
    pub sent_bytes: u64,
    pub batch_bytes: Samples,
    pub batch_records: Samples,
}

/// All statistics of a producer.
#[derive(Clone, Debug, Default)]
pub struct Statistics {
    /// How many times librdkafka has reported statistics.
    pub reports: u64,
    /// By node id. Bootstrap servers have the id -1.
    pub nodes: BTreeMap<i32, NodeStatistics>,
    pub topics: BTreeMap<String, TopicStatistics>,
    /// How much of the producer's buffer is in use.
    pub buffered_bytes: u64,
    /// The capacity of the buffer (`buffer.memory`).
    pub buffer_bytes: u64,
}

impl Statistics {
    /// Returns the sum of all connections.
    pub fn all_nodes(&self) -> NodeStatistics {
        let mut total = NodeStatistics::default();
        for node in self.nodes.values() {
            total.connects += node.connects;
            total.disconnects += node.disconnects;
            total.requests += node.requests;
            total.request_bytes += node.request_bytes;
            total.responses += node.responses;
            total.response_bytes += node.response_bytes;
            total.in_flight += node.in_flight;
            total.latency_us.merge(&node.latency_us);
            total.queue_us.merge(&node.queue_us);
            total.throttle_ms.merge(&node.throttle_ms);
        }
        total
    }

    /// Returns the number of open connections.
    pub fn connected(&self) -> usize {
        self.nodes.values().filter(|node| node.connected).count()
    }
}

/// What has slowed a producer down.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Obstacles {
    /// How long its caller has waited for room in the buffer.
    pub buffer_wait: Duration,
    pub retried_records: u64,
    /// The sum of the throttle times in all responses.
    pub throttle_ms: f64,
}

/// The Produce requests of kt's own producer.
#[derive(Clone, Debug, Default)]
pub(super) struct Traffic {
    /// By leader.
    pub nodes: BTreeMap<i32, NodeStatistics>,
    pub retried_records: u64,
}

impl Traffic {
    pub fn count_request(&mut self, leader: i32, bytes: usize) {
        let node = self.nodes.entry(leader).or_default();
        node.requests += 1;
        node.request_bytes += bytes as u64;
    }

    pub fn count_response(&mut self, leader: i32, latency: Duration, throttle_time_ms: i32) {
        let node = self.nodes.entry(leader).or_default();
        node.connected = true;
        node.responses += 1;
        node.latency_us.add(latency.as_secs_f64() * 1e6);
        node.throttle_ms.add(throttle_time_ms.into());
    }
}
