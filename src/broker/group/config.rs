//! Settings of the group coordinator (Kafka: `GroupCoordinatorConfig`).

use crate::config::{BrokerConfig, Key, key};

/// The defaults are Kafka's, except for `initial_rebalance_delay_ms`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupCoordinatorConfig {
    /// `group.min.session.timeout.ms`: a JoinGroup with a shorter timeout is rejected.
    pub min_session_timeout_ms: i32,
    /// `group.max.session.timeout.ms`: a JoinGroup with a longer timeout is rejected.
    pub max_session_timeout_ms: i32,
    /// `group.initial.rebalance.delay.ms`: how long an empty group waits for more members before its first rebalance.
    /// 0 here, 3000 in Kafka: tests should not wait for members they did not start.
    pub initial_rebalance_delay_ms: i32,
    /// `group.max.size`: the maximum number of members of a classic group.
    pub max_size: usize,
    /// How long a new member may wait for its first JoinGroup response. Not configurable in Kafka either.
    pub new_member_join_timeout_ms: i32,
    /// `offset.metadata.max.bytes`
    pub offset_metadata_max_bytes: usize,
    /// `offsets.retention.minutes`, as milliseconds.
    pub offsets_retention_ms: i64,
    /// `offsets.retention.check.interval.ms`
    pub offsets_retention_check_interval_ms: i64,
    /// `group.consumer.session.timeout.ms`
    pub consumer_session_timeout_ms: i32,
    /// `group.consumer.heartbeat.interval.ms`
    pub consumer_heartbeat_interval_ms: i32,
    /// `group.consumer.max.size`: the maximum number of members of a consumer group.
    pub consumer_max_size: usize,
    /// Whether a classic group is upgraded when a member joins with the consumer protocol
    /// (`group.consumer.migration.policy`).
    pub consumer_upgrade: bool,
    /// Whether a consumer group is downgraded when its last member using the consumer protocol leaves (same setting).
    pub consumer_downgrade: bool,
    /// `group.share.session.timeout.ms`
    pub share_session_timeout_ms: i32,
    /// `group.share.heartbeat.interval.ms`
    pub share_heartbeat_interval_ms: i32,
    /// `group.share.max.size`: the maximum number of members of a share group.
    pub share_max_size: usize,
    /// `group.streams.session.timeout.ms`
    pub streams_session_timeout_ms: i32,
    /// `group.streams.heartbeat.interval.ms`
    pub streams_heartbeat_interval_ms: i32,
    /// `group.streams.max.size`: the maximum number of members of a streams group.
    pub streams_max_size: usize,
    /// `group.streams.num.standby.replicas`
    pub streams_num_standby_replicas: i32,
}

impl Default for GroupCoordinatorConfig {
    fn default() -> Self {
        Self {
            min_session_timeout_ms: 6_000,
            max_session_timeout_ms: 1_800_000,
            initial_rebalance_delay_ms: 0,
            max_size: i32::MAX as usize,
            new_member_join_timeout_ms: 300_000,
            offset_metadata_max_bytes: 4_096,
            offsets_retention_ms: 7 * 24 * 60 * 60 * 1_000,
            offsets_retention_check_interval_ms: 600_000,
            consumer_session_timeout_ms: 45_000,
            consumer_heartbeat_interval_ms: 5_000,
            consumer_max_size: i32::MAX as usize,
            consumer_upgrade: true,
            consumer_downgrade: true,
            share_session_timeout_ms: 45_000,
            share_heartbeat_interval_ms: 5_000,
            share_max_size: 200,
            streams_session_timeout_ms: 45_000,
            streams_heartbeat_interval_ms: 5_000,
            streams_max_size: i32::MAX as usize,
            streams_num_standby_replicas: 0,
        }
    }
}

impl From<&BrokerConfig> for GroupCoordinatorConfig {
    fn from(config: &BrokerConfig) -> Self {
        let size = |key: Key| usize::try_from(config.i64(key)).unwrap_or(usize::MAX);
        let migration_policy = config.str(key!("group.consumer.migration.policy")).unwrap_or_default();
        let migrates = |direction: &str| {
            let policies = [direction, "bidirectional"];
            policies
                .iter()
                .any(|policy| migration_policy.eq_ignore_ascii_case(policy))
        };
        Self {
            min_session_timeout_ms: config.i32(key!("group.min.session.timeout.ms")),
            max_session_timeout_ms: config.i32(key!("group.max.session.timeout.ms")),
            initial_rebalance_delay_ms: config.i32(key!("group.initial.rebalance.delay.ms")),
            max_size: size(key!("group.max.size")),
            offset_metadata_max_bytes: size(key!("offset.metadata.max.bytes")),
            offsets_retention_ms: config.i64(key!("offsets.retention.minutes")).saturating_mul(60_000),
            offsets_retention_check_interval_ms: config.i64(key!("offsets.retention.check.interval.ms")),
            consumer_session_timeout_ms: config.i32(key!("group.consumer.session.timeout.ms")),
            consumer_heartbeat_interval_ms: config.i32(key!("group.consumer.heartbeat.interval.ms")),
            consumer_max_size: size(key!("group.consumer.max.size")),
            consumer_upgrade: migrates("upgrade"),
            consumer_downgrade: migrates("downgrade"),
            share_session_timeout_ms: config.i32(key!("group.share.session.timeout.ms")),
            share_heartbeat_interval_ms: config.i32(key!("group.share.heartbeat.interval.ms")),
            share_max_size: size(key!("group.share.max.size")),
            streams_session_timeout_ms: config.i32(key!("group.streams.session.timeout.ms")),
            streams_heartbeat_interval_ms: config.i32(key!("group.streams.heartbeat.interval.ms")),
            streams_max_size: size(key!("group.streams.max.size")),
            streams_num_standby_replicas: config.i32(key!("group.streams.num.standby.replicas")),
            ..Self::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_migration_policy_enables_upgrades_and_downgrades() {
        let directions = |policy: &str| {
            let props = [("group.consumer.migration.policy".to_owned(), policy.to_owned())];
            let config = BrokerConfig::new(props.into()).expect("a valid policy");
            let config = GroupCoordinatorConfig::from(&config);
            (config.consumer_upgrade, config.consumer_downgrade)
        };
        assert_eq!(directions("bidirectional"), (true, true));
        assert_eq!(directions("UPGRADE"), (true, false));
        assert_eq!(directions("downgrade"), (false, true));
        assert_eq!(directions("disabled"), (false, false));
    }
}
