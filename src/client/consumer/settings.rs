//! The settings of a consumer: which partitions it reads, how much it fetches, and how often it refreshes metadata.

use std::time::Duration;

use super::fetch::FetchSettings;
use super::topics::Pattern;
use crate::config::{self, ConnectConfig};
use crate::props::Properties;

/// kt's default for `fetch.max.bytes`. Java's is 50 MiB, but a consumer holds about three responses in memory.
const RESPONSE_BYTES: i32 = 8 << 20;
/// kt's default for `metadata.max.age.ms`. It is short, so that new partitions and topics are noticed soon.
pub(super) const REFRESH_INTERVAL: Duration = Duration::from_secs(2);
/// The interval grows with the partitions in the Metadata response, so that a large cluster is not kept busy.
const INTERVAL_PER_PARTITION: Duration = Duration::from_micros(200);
/// Kafka's default for `metadata.max.age.ms`.
const KAFKA_DEFAULT_INTERVAL: Duration = Duration::from_secs(300);
/// A lower `metadata.max.age.ms` is raised to this.
const SHORTEST_INTERVAL: Duration = Duration::from_millis(100);

/// Where a consumer reads when the caller has not chosen an offset: in new partitions, and after records were deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Policy {
    /// New partitions, new topics and recreated topics are read from the start. If retention overtakes the consumer, it
    /// resumes at the earliest offset. `auto.offset.reset` only applies when the consumer starts.
    SkipNothing,
    /// Like Java's consumer: `auto.offset.reset` always applies, and a recreated topic is read from the old offsets.
    AsKafka,
}

/// What an assigned consumer reads besides the partitions that it starts with.
#[derive(Clone, Debug)]
pub enum Scope {
    /// Nothing else.
    Assigned,
    /// Partitions that are added to the same topics.
    Topics,
    /// Added partitions, and also topics that start to match the pattern.
    Matching(Pattern),
}

#[derive(Clone, Debug)]
pub struct Settings {
    /// Its properties are consumer properties.
    pub connect: ConnectConfig,
    pub fetch: FetchSettings,
    pub policy: Policy,
}

impl Settings {
    /// Reads consumer properties, which must include `bootstrap.servers`.
    pub fn new(props: &Properties) -> Self {
        Self::of(&ConnectConfig {
            props: props.clone(),
            ..ConnectConfig::default()
        })
    }

    pub fn of(connect: &ConnectConfig) -> Self {
        let mut fetch = FetchSettings::from_props(&connect.props);
        if !connect.props.contains_key("fetch.max.bytes") {
            fetch.response_bytes = RESPONSE_BYTES;
        }
        // The buffer for unprocessed records holds one response, and at least 1 MiB.
        fetch.buffer_bytes = usize::try_from(fetch.response_bytes).unwrap_or(0).max(1 << 20);
        Self {
            connect: connect.clone(),
            fetch,
            policy: Policy::SkipNothing,
        }
    }

    #[must_use]
    pub fn with_policy(self, policy: Policy) -> Self {
        Self { policy, ..self }
    }

    /// The time until the next metadata refresh, given how many partitions the last response had.
    pub(super) fn refresh_interval(&self, partitions: usize) -> Duration {
        let props = &self.connect.props;
        if props.contains_key("metadata.max.age.ms") {
            return config::millis(props, "metadata.max.age.ms", 0).max(SHORTEST_INTERVAL);
        }

        match self.policy {
            Policy::SkipNothing => {
                let scaled = INTERVAL_PER_PARTITION.saturating_mul(u32::try_from(partitions).unwrap_or(u32::MAX));
                scaled.clamp(REFRESH_INTERVAL, KAFKA_DEFAULT_INTERVAL)
            }
            Policy::AsKafka => KAFKA_DEFAULT_INTERVAL,
        }
    }
}
