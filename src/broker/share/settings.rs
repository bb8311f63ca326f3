//! The effective settings of a share group: its own (`kafka-configs --entity-type groups`), else the broker's.

use crate::config::{Key, Props, key};
use crate::metadata::image::config_resource;
use crate::node::Node;
use crate::replica::fetch::Isolation;

use super::partition::Limits;

/// `share.auto.offset.reset`: where a group without an offset starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OffsetReset {
    Earliest,
    Latest,
    /// At the first record that is at most this many milliseconds old.
    ByDuration(i64),
}

impl OffsetReset {
    /// Parses `earliest`, `latest`, or `by_duration:` with an ISO 8601 duration. Anything else means the default,
    /// `latest`.
    fn parse(text: &str) -> Self {
        match text.trim() {
            "earliest" => Self::Earliest,
            other => kt_java::config_def::by_duration_ms(other).map_or(Self::Latest, Self::ByDuration),
        }
    }
}

/// The effective settings of a share group.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GroupSettings {
    pub limits: Limits,
    pub isolation: Isolation,
    pub offset_reset: OffsetReset,
    /// `share.renew.acknowledge.enable`
    pub may_renew: bool,
}

impl GroupSettings {
    /// The settings for one request. Locks can be renewed only if the request says so.
    pub fn with_renewal(self, is_renewal: bool) -> Self {
        Self {
            may_renew: self.may_renew && is_renewal,
            ..self
        }
    }

    pub fn of(node: &Node, group_id: &str) -> Self {
        let image = node.image();
        let config = node.config();
        let none = Props::new();
        let overrides = image.config(config_resource::GROUP, group_id).unwrap_or(&none);
        let text = |name: &str| overrides.get(name).map(|value| value.trim());
        let number = |name: &str, broker_key: Key| {
            let override_value = text(name).and_then(|value| value.parse::<i64>().ok());
            override_value.unwrap_or_else(|| config.i64(broker_key))
        };
        let lock_duration_ms = number(
            "share.record.lock.duration.ms",
            key!("group.share.record.lock.duration.ms"),
        );
        let max_delivery_count = number("share.delivery.count.limit", key!("group.share.delivery.count.limit"));
        Self {
            limits: Limits {
                lock_duration_ms: i32::try_from(lock_duration_ms).unwrap_or(i32::MAX),
                max_delivery_count: i16::try_from(max_delivery_count).unwrap_or(i16::MAX),
                max_in_flight: number(
                    "share.partition.max.record.locks",
                    key!("group.share.partition.max.record.locks"),
                ),
            },
            isolation: match text("share.isolation.level") {
                Some("read_committed") => Isolation::Committed,
                _ => Isolation::HighWatermark,
            },
            offset_reset: OffsetReset::parse(text("share.auto.offset.reset").unwrap_or("latest")),
            may_renew: text("share.renew.acknowledge.enable") != Some("false"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_the_offset_reset() {
        assert_eq!(OffsetReset::parse("earliest"), OffsetReset::Earliest);
        assert_eq!(OffsetReset::parse("latest"), OffsetReset::Latest);
        assert_eq!(
            OffsetReset::parse("by_duration:PT1H"),
            OffsetReset::ByDuration(3_600_000)
        );
        assert_eq!(
            OffsetReset::parse("by_duration:P1DT1M1.5S"),
            OffsetReset::ByDuration(86_461_500)
        );
        for invalid in [
            "by_duration:",
            "by_duration:P",
            "by_duration:PT-1S",
            "by_duration:PTS",
            "by_duration:1H",
        ] {
            assert_eq!(OffsetReset::parse(invalid), OffsetReset::Latest, "{invalid}");
        }
    }
}
