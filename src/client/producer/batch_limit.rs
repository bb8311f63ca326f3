//! Looks up the largest batch that a topic accepts, for the producers that cannot split a batch after a rejection.

use std::time::Duration;

use crate::admin::{Admin, ConfigEntry, ConfigResource, DescribeConfigsOptions, ResourceType};

/// A producer can do without the limit, so it does not wait long.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);

/// The bit of `AclOperation.DESCRIBE_CONFIGS` in a topic's authorized operations.
const DESCRIBE_CONFIGS: i32 = 1 << 10;

/// Returns the largest batch that a topic with these configs accepts. A broker also rejects a batch that is larger than
/// a segment.
pub(crate) fn limit_in(configs: &[ConfigEntry]) -> Option<usize> {
    configs
        .iter()
        .filter(|entry| matches!(entry.name.as_str(), "max.message.bytes" | "segment.bytes"))
        .filter_map(|entry| entry.value.as_ref()?.parse().ok())
        .min()
}

/// Returns the topic's configs, or none if the user may not read them.
///
/// `operations` are the topic's authorized operations, or `i32::MIN` if the broker did not report them. They are
/// checked first, because a denied request would show up in the cluster's audit log.
pub(crate) async fn configs_of(admin: &Admin, topic: &str, operations: i32) -> Vec<ConfigEntry> {
    let is_reported = operations != i32::MIN;
    let may_describe_configs = operations & DESCRIBE_CONFIGS != 0;
    if is_reported && !may_describe_configs {
        return Vec::new();
    }

    let resource = [ConfigResource::new(ResourceType::Topic, topic)];
    let admin = admin.with_timeout(LOOKUP_TIMEOUT);
    let described = admin
        .describe_configs(&resource, DescribeConfigsOptions::default())
        .await;

    let configs = described.into_iter().filter_map(|(_, entries)| entries.ok());
    configs.flatten().collect()
}
