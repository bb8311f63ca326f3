//! The default `client.id` of each of Kafka's performance tests.

pub const PRODUCER: &str = "perf-producer-client";
pub const CONSUMER: &str = "perf-consumer-client";
pub const SHARE_CONSUMER: &str = "perf-share-consumer-client";

pub const ALL: [&str; 3] = [PRODUCER, CONSUMER, SHARE_CONSUMER];
