//! Describes, alters and lists the configurations of topics, brokers, groups and other resources (KIP-226, KIP-339,
//! KIP-1142).
//!
//! A request for a broker's configuration or log levels normally goes to that broker. So a call groups its resources
//! by node, sends the requests concurrently, and puts the results back into the order of the resources.

use indexmap::{IndexMap, IndexSet};
use kt_formats::boxed;
use kt_formats::wire::messages::describe_configs_request::DescribeConfigsResource;
use kt_formats::wire::messages::describe_configs_response::{DescribeConfigsResourceResult, DescribeConfigsSynonym};
use kt_formats::wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use kt_formats::wire::messages::{
    DescribeConfigsRequest, IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse,
    ListConfigResourcesRequest, ListConfigResourcesResponse,
};

use super::versions::{NewerFeature, RewordTooOld};
use super::*;

/// Kafka: `ConfigResource.Type`, with its codes on the wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[repr(i8)]
pub enum ResourceType {
    Topic = 2,
    Broker = 4,
    BrokerLogger = 8,
    ClientMetrics = 16,
    Group = 32,
}

impl ResourceType {
    pub const ALL: [ResourceType; 5] = [
        Self::Topic,
        Self::Broker,
        Self::BrokerLogger,
        Self::ClientMetrics,
        Self::Group,
    ];

    /// The name in Kafka's enum, such as `BROKER_LOGGER`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Topic => "TOPIC",
            Self::Broker => "BROKER",
            Self::BrokerLogger => "BROKER_LOGGER",
            Self::ClientMetrics => "CLIENT_METRICS",
            Self::Group => "GROUP",
        }
    }

    /// The release that introduced this type, unless all brokers know it.
    fn newer_feature(self) -> Option<NewerFeature> {
        match self {
            Self::Topic | Self::Broker => None,
            Self::BrokerLogger => Some(NewerFeature {
                release: "2.4",
                description: "log levels as configurations",
            }),
            Self::ClientMetrics => Some(NewerFeature {
                release: "3.7",
                description: "client metrics",
            }),
            Self::Group => Some(NewerFeature {
                release: "4.0",
                description: "configurations of groups",
            }),
        }
    }

    fn from_code(code: i8) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| *kind as i8 == code)
    }
}

/// Kafka: `ConfigResource`. An empty broker name means the cluster-wide default.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ConfigResource {
    pub resource_type: ResourceType,
    pub name: String,
}

impl ConfigResource {
    pub fn new(resource_type: ResourceType, name: impl Into<String>) -> Self {
        Self {
            resource_type,
            name: name.into(),
        }
    }

    /// The broker that must handle requests for this resource, or `None` if any broker will do.
    fn required_node(&self) -> Option<i32> {
        match self.resource_type {
            ResourceType::Broker if self.name.is_empty() => None,
            ResourceType::Broker | ResourceType::BrokerLogger => self.name.parse().ok(),
            _ => None,
        }
    }
}

/// As in Java: `ConfigResource(type=TOPIC, name='t')`.
impl std::fmt::Display for ConfigResource {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "ConfigResource(type={}, name='{}')",
            self.resource_type.name(),
            self.name
        )
    }
}

/// Kafka: `ConfigEntry`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigEntry {
    pub name: String,
    /// `None` for sensitive values.
    pub value: Option<String>,
    pub source: ConfigSource,
    pub is_sensitive: bool,
    pub is_read_only: bool,
    /// In order of precedence. Empty unless requested.
    pub synonyms: Vec<ConfigSynonym>,
    /// Kafka's `ConfigType`: 1 BOOLEAN, 2 STRING, 3 INT, 4 SHORT, 5 LONG, 6 DOUBLE, 7 LIST, 8 CLASS, 9 PASSWORD.
    pub config_type: i8,
    pub documentation: Option<String>,
}

impl ConfigEntry {
    /// Kafka's `isDefault()`.
    pub fn is_default(&self) -> bool {
        self.source == ConfigSource::DefaultConfig
    }
}

/// Kafka: `ConfigEntry.ConfigSynonym`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigSynonym {
    pub name: String,
    pub value: Option<String>,
    pub source: ConfigSource,
}

/// Kafka: `ConfigEntry.ConfigSource`, with its codes on the wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[repr(i8)]
pub enum ConfigSource {
    Unknown = 0,
    DynamicTopicConfig = 1,
    DynamicBrokerConfig = 2,
    DynamicDefaultBrokerConfig = 3,
    StaticBrokerConfig = 4,
    DefaultConfig = 5,
    DynamicBrokerLoggerConfig = 6,
    DynamicClientMetricsConfig = 7,
    DynamicGroupConfig = 8,
}

impl ConfigSource {
    const ALL: [ConfigSource; 9] = [
        Self::Unknown,
        Self::DynamicTopicConfig,
        Self::DynamicBrokerConfig,
        Self::DynamicDefaultBrokerConfig,
        Self::StaticBrokerConfig,
        Self::DefaultConfig,
        Self::DynamicBrokerLoggerConfig,
        Self::DynamicClientMetricsConfig,
        Self::DynamicGroupConfig,
    ];

    /// The name in Kafka's enum, such as `DYNAMIC_TOPIC_CONFIG`. The configs tool prints it.
    pub fn name(self) -> &'static str {
        match self {
            Self::Unknown => "UNKNOWN",
            Self::DynamicTopicConfig => "DYNAMIC_TOPIC_CONFIG",
            Self::DynamicBrokerConfig => "DYNAMIC_BROKER_CONFIG",
            Self::DynamicDefaultBrokerConfig => "DYNAMIC_DEFAULT_BROKER_CONFIG",
            Self::StaticBrokerConfig => "STATIC_BROKER_CONFIG",
            Self::DefaultConfig => "DEFAULT_CONFIG",
            Self::DynamicBrokerLoggerConfig => "DYNAMIC_BROKER_LOGGER_CONFIG",
            Self::DynamicClientMetricsConfig => "DYNAMIC_CLIENT_METRICS_CONFIG",
            Self::DynamicGroupConfig => "DYNAMIC_GROUP_CONFIG",
        }
    }

    fn from_code(code: i8) -> Self {
        Self::ALL
            .into_iter()
            .find(|source| *source as i8 == code)
            .unwrap_or(Self::Unknown)
    }
}

/// Kafka: `DescribeConfigsOptions`.
#[derive(Clone, Copy, Debug, Default)]
pub struct DescribeConfigsOptions {
    pub include_synonyms: bool,
    pub include_documentation: bool,
}

/// Kafka: `AlterConfigOp`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AlterConfigOp {
    pub op: OpType,
    pub name: String,
    /// Unused by `Delete`.
    pub value: Option<String>,
}

/// Kafka: `AlterConfigOp.OpType`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i8)]
pub enum OpType {
    Set = 0,
    Delete = 1,
    /// Adds items to a list value.
    Append = 2,
    /// Removes items from a list value.
    Subtract = 3,
}

impl AlterConfigOp {
    pub fn set(name: impl Into<String>, value: impl Into<String>) -> Self {
        Self {
            op: OpType::Set,
            name: name.into(),
            value: Some(value.into()),
        }
    }

    pub fn delete(name: impl Into<String>) -> Self {
        Self {
            op: OpType::Delete,
            name: name.into(),
            value: None,
        }
    }
}

impl Admin {
    /// Kafka: `describeConfigs`. A broker's own configuration comes from that broker, and the other resources from any
    /// broker. The requests run concurrently.
    #[boxed]
    pub async fn describe_configs(
        &self,
        resources: &[ConfigResource],
        options: DescribeConfigsOptions,
    ) -> Items<ConfigResource, Vec<ConfigEntry>> {
        let by_node = self.group_by_node(resources, ConfigResource::required_node);
        let requests = by_node
            .into_iter()
            .map(|(target, resources)| self.describe_configs_at(target, resources, options));
        let results = join_all(requests).await.into_iter().flatten().collect();
        self.collect_results(resources, results).await
    }

    /// Returns a topic's configs once, if a producer has prefetched them.
    #[doc(hidden)]
    pub fn take_prefetched_configs(&self, topic: &str) -> Option<Vec<ConfigEntry>> {
        let response = self.router.cache().take_prefetched_configs()?;
        let result = response.results.first()?;

        let is_described = result.resource_name.as_str() == topic && result.error_code == ErrorCode::NONE.code();
        is_described.then(|| result.configs.iter().map(config_entry).collect())
    }

    async fn describe_configs_at(
        &self,
        target: Target,
        resources: Vec<ConfigResource>,
        options: DescribeConfigsOptions,
    ) -> Items<ConfigResource, Vec<ConfigEntry>> {
        let make = |version: i16| {
            let resource = |resource: &ConfigResource| {
                DescribeConfigsResource::default()
                    .with_resource_type(resource.resource_type as i8)
                    .with_resource_name(text(&resource.name))
                    .with_configuration_keys(None)
            };
            DescribeConfigsRequest::default()
                .with_resources(resources.iter().map(resource).collect())
                .with_include_synonyms(options.include_synonyms)
                .with_include_documentation(options.include_documentation && version >= 3)
        };
        let response = match self.known_configs(&resources, options).await.transpose() {
            Some(known) => known,
            None => self.request("describeConfigs", target, make, |_| Verdict::Done).await,
        };
        let response = match response {
            Ok(response) => response,
            Err(e) => return fail_all(resources, &e),
        };

        let mut items: Items<ConfigResource, Vec<ConfigEntry>> = Items::new();
        for result in &response.results {
            let Some(resource_type) = ResourceType::from_code(result.resource_type) else {
                continue;
            };
            let entries = match ApiError::check(result.error_code, result.error_message.as_deref()) {
                Ok(()) => Ok(result.configs.iter().map(config_entry).collect()),
                Err(e) => Err(classify_refusal(resource_type, e)),
            };
            let resource = ConfigResource::new(resource_type, result.resource_name.to_string());
            items.push((resource, entries));
        }

        // An old broker that does not know a resource type responds with another type, so a result can be missing.
        let described: IndexSet<ConfigResource> = items.iter().map(|(resource, _)| resource.clone()).collect();
        for resource in resources {
            if !described.contains(&resource) {
                let text = format!("The node response did not contain a result for config resource {resource}");
                let error = ApiError::with_class("org.apache.kafka.common.errors.ApiException", text);
                items.push((resource, Err(error)));
            }
        }
        items
    }

    /// Kafka: `incrementalAlterConfigs`.
    #[boxed]
    pub async fn incremental_alter_configs(
        &self,
        changes: &[(ConfigResource, Vec<AlterConfigOp>)],
        validate_only: bool,
    ) -> Items<ConfigResource, ()> {
        let resources: Vec<ConfigResource> = changes.iter().map(|(resource, _)| resource.clone()).collect();
        let to_controllers = self.uses_controllers();

        // A client that talks to controllers sends everything but log levels to the active controller.
        let by_node = self.group_by_node(&resources, |resource| match resource.resource_type {
            ResourceType::BrokerLogger => resource.required_node(),
            _ if to_controllers => None,
            _ => resource.required_node(),
        });

        let requests = by_node
            .into_iter()
            .map(|(target, resources)| self.alter_configs_at(target, resources, changes, validate_only));
        let results = join_all(requests).await.into_iter().flatten().collect();
        self.collect_results(&resources, results).await
    }

    /// Sends one node the `changes` to `resources`.
    async fn alter_configs_at(
        &self,
        target: Target,
        resources: Vec<ConfigResource>,
        changes: &[(ConfigResource, Vec<AlterConfigOp>)],
        validate_only: bool,
    ) -> Items<ConfigResource, ()> {
        let at_node: IndexSet<&ConfigResource> = resources.iter().collect();
        let changes: Vec<_> = changes
            .iter()
            .filter(|(resource, _)| at_node.contains(resource))
            .collect();

        let make = |_| {
            let resources = changes.iter().map(|(resource, ops)| alter_resource(resource, ops));
            IncrementalAlterConfigsRequest::default()
                .with_resources(resources.collect())
                .with_validate_only(validate_only)
        };
        let judge = |response: &IncrementalAlterConfigsResponse| {
            retry_if_not_controller(response.responses.iter().map(|item| item.error_code))
        };
        let admin = self.validating_if(validate_only);
        let response = match admin.request("incrementalAlterConfigs", target, make, judge).await {
            Ok(response) => response,
            Err(e) => return fail_all(resources, &e),
        };

        let mut items = Items::new();
        for item in &response.responses {
            if let Some(resource_type) = ResourceType::from_code(item.resource_type) {
                let resource = ConfigResource::new(resource_type, item.resource_name.to_string());
                items.push((
                    resource,
                    ApiError::check(item.error_code, item.error_message.as_deref()),
                ));
            }
        }
        items
    }

    /// Kafka: `listConfigResources` (KIP-1142). An empty `types` lists resources of every type. Brokers before 4.1 can
    /// only list client metrics.
    #[boxed]
    pub async fn list_config_resources(&self, types: &[ResourceType]) -> Result<Vec<ConfigResource>, AdminError> {
        let make = |version: i16| {
            let resource_types = if version >= 1 {
                types.iter().map(|kind| *kind as i8).collect()
            } else {
                Vec::new()
            };
            ListConfigResourcesRequest::default().with_resource_types(resource_types)
        };
        let judge = |response: &ListConfigResourcesResponse| Verdict::of_code(response.error_code);

        // Version 0 has no filter and always lists client metrics, so any other selection requires version 1.
        let needs_filter = types != [ResourceType::ClientMetrics];
        let spec = self
            .spec("listConfigResources", Target::Any)
            .require_version_if(1, needs_filter);
        let too_old_message = |_| "The v0 ListConfigResources only supports CLIENT_METRICS".to_owned();
        let response = self
            .router
            .call(spec, make, judge)
            .await
            .reword_if_too_old(too_old_message)?;
        ApiError::check(response.error_code, None)?;

        let mut resources = Vec::new();
        for listed in &response.config_resources {
            if let Some(resource_type) = ResourceType::from_code(listed.resource_type) {
                resources.push(ConfigResource::new(resource_type, listed.resource_name.to_string()));
            }
        }
        Ok(resources)
    }

    /// Returns the results in request order, and notes the types of resources that the cluster is too old for.
    async fn collect_results<V>(
        &self,
        resources: &[ConfigResource],
        results: Items<ConfigResource, V>,
    ) -> Items<ConfigResource, V> {
        let mut results = ResultsByKey::new(results);
        let items: Items<_, _> = resources.iter().map(|resource| results.take(resource)).collect();
        let failed = items.iter().filter(|(_, result)| result.is_err());
        let newer_features = failed
            .filter_map(|(resource, _)| resource.resource_type.newer_feature())
            .collect();
        self.note_required_releases(newer_features).await;
        items
    }

    /// Groups resources by the node that must get their request, and drops duplicates.
    fn group_by_node(
        &self,
        resources: &[ConfigResource],
        node: impl Fn(&ConfigResource) -> Option<i32>,
    ) -> Vec<(Target, Vec<ConfigResource>)> {
        let mut by_node: IndexMap<Option<i32>, Vec<ConfigResource>> = IndexMap::new();
        for resource in resources.iter().collect::<IndexSet<_>>() {
            by_node.entry(node(resource)).or_default().push(resource.clone());
        }
        let target = |id: Option<i32>| id.map_or(self.any_or_controller(), Target::Node);
        by_node
            .into_iter()
            .map(|(id, resources)| (target(id), resources))
            .collect()
    }
}

/// Gives every resource the error of the request as a whole.
fn fail_all<V>(resources: Vec<ConfigResource>, error: &ApiError) -> Items<ConfigResource, V> {
    resources
        .into_iter()
        .map(|resource| (resource, Err(error.clone())))
        .collect()
}

/// Marks an error as a hosted service's refusal to show its brokers' configs. Some services respond as if the broker
/// were an unknown topic.
fn classify_refusal(resource_type: ResourceType, error: ApiError) -> ApiError {
    let is_withheld = error.is_not_offered() || error.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;

    if resource_type == ResourceType::Broker && is_withheld {
        return error.withholding("the configs of its brokers");
    }
    error
}

fn alter_resource(resource: &ConfigResource, ops: &[AlterConfigOp]) -> AlterConfigsResource {
    let config = |op: &AlterConfigOp| {
        AlterableConfig::default()
            .with_name(text(&op.name))
            .with_config_operation(op.op as i8)
            .with_value(op.value.as_deref().map(text))
    };
    AlterConfigsResource::default()
        .with_resource_type(resource.resource_type as i8)
        .with_resource_name(text(&resource.name))
        .with_configs(ops.iter().map(config).collect())
}

fn config_entry(entry: &DescribeConfigsResourceResult) -> ConfigEntry {
    let synonym = |synonym: &DescribeConfigsSynonym| ConfigSynonym {
        name: synonym.name.to_string(),
        value: synonym.value.as_ref().map(|value| value.to_string()),
        source: ConfigSource::from_code(synonym.source),
    };
    ConfigEntry {
        name: entry.name.to_string(),
        value: entry.value.as_ref().map(|value| value.to_string()),
        source: ConfigSource::from_code(entry.config_source),
        is_sensitive: entry.is_sensitive,
        is_read_only: entry.read_only,
        synonyms: entry.synonyms.iter().map(synonym).collect(),
        config_type: entry.config_type,
        documentation: entry
            .documentation
            .as_ref()
            .map(|documentation| documentation.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_unknown_topic_does_not_hide_the_configs_of_a_broker() {
        let Some(admin) = live::admin().await else { return };
        let node = admin
            .describe_cluster(DescribeClusterOptions::default())
            .await
            .unwrap()
            .nodes[0]
            .id;
        let resources = [
            ConfigResource::new(ResourceType::Topic, "no-such-topic"),
            ConfigResource::new(ResourceType::Broker, node.to_string()),
        ];
        let options = DescribeConfigsOptions {
            include_synonyms: true,
            include_documentation: false,
        };
        let items = admin.describe_configs(&resources, options).await;
        assert_eq!(
            items[0].1.as_ref().unwrap_err().code,
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
        );
        let entries = items[1].1.as_ref().unwrap();
        let node_id = entries.iter().find(|e| e.name == "node.id").unwrap();
        assert_eq!(node_id.value.as_deref(), Some(node.to_string().as_str()));
        assert_eq!(node_id.source, ConfigSource::StaticBrokerConfig);
    }
}
