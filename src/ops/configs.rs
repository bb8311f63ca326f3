//! Reads the effective configs of topics and brokers, which include those that they have by default.

use kt_client::ApiError;
use kt_client::admin::{Admin, ConfigEntry, ConfigResource, DescribeConfigsOptions, ResourceType};

/// The configs of all topics of a large cluster would take much memory.
pub(crate) const TOPICS_AT_ONCE: usize = 1000;

/// The results are in the order of `names`.
pub async fn configs(admin: &Admin, kind: ResourceType, names: &[String]) -> Vec<Result<Vec<ConfigEntry>, ApiError>> {
    let resources: Vec<_> = names.iter().map(|name| ConfigResource::new(kind, name)).collect();

    let all = admin
        .describe_configs(&resources, DescribeConfigsOptions::default())
        .await;
    all.into_iter().map(|(_, configs)| configs).collect()
}

pub fn setting<'a>(configs: &'a [ConfigEntry], name: &str) -> Option<&'a str> {
    configs.iter().find(|entry| entry.name == name)?.value.as_deref()
}
