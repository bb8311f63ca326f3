//! Reads the effective configs of topics and brokers, including the defaults. [`alter`] changes them.

pub mod alter;
pub mod changes;
pub mod harms;
pub mod managed;
pub(crate) mod validation;

use kt_client::ApiError;
use kt_client::admin::{Admin, ConfigEntry, ConfigResource, DescribeConfigsOptions, Items, ResourceType};
use kt_client::router::{Target, Verdict};
use kt_formats::wire::messages::DescribeConfigsRequest;
use kt_formats::wire::messages::describe_configs_request::DescribeConfigsResource;
use kt_formats::wire::protocol::StrBytes;

/// The number of topics per DescribeConfigs request. The configs of all topics of a large cluster take too much memory.
pub const TOPICS_AT_ONCE: usize = 1000;

/// Describes all configs of these resources. The results are in the order of `names`.
pub async fn configs(admin: &Admin, kind: ResourceType, names: &[String]) -> Vec<Result<Vec<ConfigEntry>, ApiError>> {
    let resources: Vec<_> = names.iter().map(|name| ConfigResource::new(kind, name)).collect();

    let described = admin
        .describe_configs(&resources, DescribeConfigsOptions::default())
        .await;
    described.into_iter().map(|(_, configs)| configs).collect()
}

pub fn setting<'a>(configs: &'a [ConfigEntry], name: &str) -> Option<&'a str> {
    configs.iter().find(|entry| entry.name == name)?.value.as_deref()
}

/// Reads `min.insync.replicas` of topics.
pub async fn min_isrs(admin: &Admin, topics: &[String]) -> Items<String, Option<usize>> {
    topic_values(admin, topics, "min.insync.replicas").await
}

/// Reads one config of topics. It requests only that config, so one request is enough for a large cluster.
pub async fn topic_values<T: std::str::FromStr>(
    admin: &Admin,
    topics: &[String],
    name: &'static str,
) -> Items<String, Option<T>> {
    if topics.is_empty() {
        return Vec::new();
    }

    let resource = |topic: &String| {
        DescribeConfigsResource::default()
            .with_resource_type(ResourceType::Topic as i8)
            .with_resource_name(StrBytes::from_string(topic.clone()))
            .with_configuration_keys(Some(vec![StrBytes::from_static_str(name)]))
    };
    let make_request = |_| DescribeConfigsRequest::default().with_resources(topics.iter().map(resource).collect());

    let resources: Vec<_> = topics
        .iter()
        .map(|topic| ConfigResource::new(ResourceType::Topic, topic))
        .collect();
    let known = admin.known_configs(&resources, DescribeConfigsOptions::default()).await;

    let response = match known.transpose() {
        Some(known) => known,
        None => {
            admin
                .request("describeConfigs", Target::Any, make_request, |_| Verdict::Done)
                .await
        }
    };
    let response = match response {
        Ok(response) => response,
        Err(e) => return topics.iter().map(|topic| (topic.clone(), Err(e.clone()))).collect(),
    };

    let items = response.results.iter().map(|result| {
        let entry = result.configs.iter().find(|entry| entry.name.as_str() == name);
        let value = entry.and_then(|entry| entry.value.as_ref()?.parse().ok());
        let outcome = ApiError::check(result.error_code, result.error_message.as_deref());

        (result.resource_name.to_string(), outcome.map(|()| value))
    });
    items.collect()
}
