//! Sums up librdkafka's statistics since the client was created.
//!
//! librdkafka reports them every `statistics.interval.ms`. Its counters are totals, but its windows (latencies and
//! sizes) cover only one interval and are added up here.

use serde_json::{Map, Value};

#[doc(inline)]
pub use crate::producer::statistics::{NodeStatistics, Statistics, TopicStatistics};
use crate::samples::Samples;

/// The reporting interval if statistics are enabled.
pub const INTERVAL_MS: u32 = 100;

impl Statistics {
    /// Adds a report, whose format is in librdkafka's `STATISTICS.md`.
    pub(crate) fn update(&mut self, report: &Value) {
        self.reports += 1;
        self.buffered_bytes = count(report, "msg_size");
        self.buffer_bytes = count(report, "msg_size_max");
        for node in self.nodes.values_mut() {
            // The counters are reset and summed again below, because several entries of a report can belong to one
            // node: all bootstrap servers have the id -1. The windows are kept, because they accumulate.
            *node = NodeStatistics {
                latency_us: node.latency_us,
                queue_us: node.queue_us,
                throttle_ms: node.throttle_ms,
                ..NodeStatistics::default()
            };
        }
        for (_, broker) in entries(report, "brokers") {
            // librdkafka also lists its own pseudo-broker, and roles such as the group coordinator, as brokers.
            if broker["source"] == "internal" || broker["source"] == "logical" {
                continue;
            }
            let id = broker["nodeid"].as_i64().and_then(|id| i32::try_from(id).ok());
            self.nodes.entry(id.unwrap_or(-1)).or_default().update(broker);
        }
        for (name, topic) in entries(report, "topics") {
            self.topics.entry(name.clone()).or_default().update(topic);
        }
    }
}

/// Estimates how many records were sent again, as the transmissions (`txmsgs`) minus the produced records (`msgs`).
/// This is too low while produced records wait in the queue for their first transmission.
pub(super) fn retried_records(report: &Value) -> u64 {
    let partitions = entries(report, "topics").flat_map(|(_, topic)| entries(topic, "partitions"));

    partitions
        .map(|(_, partition)| count(partition, "txmsgs").saturating_sub(count(partition, "msgs")))
        .sum()
}

fn entries<'a>(report: &'a Value, name: &str) -> impl Iterator<Item = (&'a String, &'a Value)> {
    report[name].as_object().into_iter().flat_map(Map::iter)
}

/// Returns 0 if the number is missing or -1, which means unknown.
fn count(report: &Value, name: &str) -> u64 {
    report[name].as_u64().unwrap_or(0)
}

/// Adds one interval's count, sum and maximum to the samples.
fn add_window(samples: &mut Samples, window: &Value) {
    let count = count(window, "cnt");
    if count > 0 {
        let number = |name: &str| window[name].as_f64().unwrap_or(0.0);
        samples.merge(&Samples {
            count,
            sum: number("sum"),
            max: number("max"),
        });
    }
}

impl NodeStatistics {
    fn update(&mut self, broker: &Value) {
        self.connected |= broker["state"] == "UP";
        self.connects += count(broker, "connects");
        self.disconnects += count(broker, "disconnects");
        self.requests += count(broker, "tx");
        self.request_bytes += count(broker, "txbytes");
        self.responses += count(broker, "rx");
        self.response_bytes += count(broker, "rxbytes");
        self.in_flight += count(broker, "waitresp_cnt");
        add_window(&mut self.latency_us, &broker["rtt"]);
        add_window(&mut self.queue_us, &broker["int_latency"]);
        add_window(&mut self.throttle_ms, &broker["throttle"]);
    }
}

impl TopicStatistics {
    fn update(&mut self, topic: &Value) {
        self.metadata_age_ms = count(topic, "metadata_age");
        self.sent_bytes = entries(topic, "partitions").map(|(_, p)| count(p, "txbytes")).sum();
        add_window(&mut self.batch_bytes, &topic["batchsize"]);
        add_window(&mut self.batch_records, &topic["batchcnt"]);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn totals_replace_and_windows_add_up() {
        let report = |tx, cnt, sum, max| {
            let rtt = json!({"cnt": cnt, "sum": sum, "max": max});
            json!({"brokers": {"a:1/1": {"nodeid": 1, "state": "UP", "tx": tx, "rtt": rtt}}})
        };
        let mut all = Statistics::default();
        all.update(&report(3, 2, 10, 7));
        all.update(&report(5, 1, 20, 20));
        all.update(&report(5, 0, 0, 0));
        let node = all.nodes[&1];
        assert_eq!((all.reports, node.requests, all.connected()), (3, 5, 1));
        assert_eq!(
            (node.latency_us.count, node.latency_us.mean(), node.latency_us.largest()),
            (3, 10.0, 20.0)
        );
        assert!(node.queue_us.mean().is_nan() && node.queue_us.largest().is_nan());
    }

    #[test]
    fn nodes_of_one_id_are_taken_together() {
        let report = json!({"brokers": {"a": {"nodeid": -1, "tx": 1}, "b": {"nodeid": -1, "tx": 2}}});
        let mut all = Statistics::default();
        all.update(&report);
        all.update(&report);
        assert_eq!(all.nodes[&-1].requests, 3);
    }

    #[test]
    fn partitions_of_a_topic_add_up() {
        let report = json!({"topics": {"t": {
            "metadata_age": 7,
            "batchsize": {"cnt": 1, "sum": 9, "max": 9},
            "partitions": {"0": {"txbytes": 4}, "1": {"txbytes": 5}, "-1": {"txbytes": 0}},
        }}});
        let mut all = Statistics::default();
        all.update(&report);
        let topic = all.topics["t"];
        assert_eq!(
            (topic.metadata_age_ms, topic.sent_bytes, topic.batch_bytes.count),
            (7, 9, 1)
        );
    }
}
