//! How a consumer reads.

use std::time::Duration;

use super::fetch::FetchSettings;
use super::topics::Pattern;
use crate::config::{self, ConnectConfig};
use crate::props::Properties;

/// The size of a response without `fetch.max.bytes`. Java's is 50 MiB, but a consumer holds about three.
const RESPONSE_BYTES: i32 = 8 << 20;
/// How often topics are looked at without `metadata.max.age.ms`.
pub(super) const LOOK_INTERVAL: Duration = Duration::from_secs(2);
/// Each partition in the answer makes that interval longer, so that a large cluster is not kept busy.
const INTERVAL_PER_PARTITION: Duration = Duration::from_micros(200);
/// The default of `metadata.max.age.ms`.
const KAFKAS_INTERVAL: Duration = Duration::from_secs(300);
const SHORTEST_INTERVAL: Duration = Duration::from_millis(100);

/// What a consumer does about the things that it has not been told a start for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Policy {
    /// A new partition, a new topic and a recreated one are read from their starts. If retention overtakes the
    /// consumer, it takes what is left. `auto.offset.reset` only decides where it begins.
    SkipNothing,
    /// Like Java's consumer: `auto.offset.reset` decides always, and a recreated topic is read from the old offsets on.
    AsKafka,
}

/// What an assigned consumer reads besides the partitions that it starts with.
#[derive(Clone, Debug)]
pub enum Scope {
    Assigned,
    /// The partitions that their topics get.
    Topics,
    /// Those, and the topics that come to match.
    Matching(Pattern),
}

#[derive(Clone, Debug)]
pub struct Settings {
    /// With a consumer's properties.
    pub connect: ConnectConfig,
    pub fetch: FetchSettings,
    pub policy: Policy,
}

impl Settings {
    /// From a consumer's properties, with `bootstrap.servers`.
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

    /// The time until the next look at the topics, after one that has brought so many partitions.
    pub(super) fn look_interval(&self, partitions: usize) -> Duration {
        let props = &self.connect.props;
        if props.contains_key("metadata.max.age.ms") {
            return config::millis(props, "metadata.max.age.ms", 0).max(SHORTEST_INTERVAL);
        }
        let for_size = INTERVAL_PER_PARTITION.saturating_mul(u32::try_from(partitions).unwrap_or(u32::MAX));
        match self.policy {
            Policy::SkipNothing => for_size.clamp(LOOK_INTERVAL, KAFKAS_INTERVAL),
            Policy::AsKafka => KAFKAS_INTERVAL,
        }
    }
}
