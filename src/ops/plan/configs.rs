//! Configurations of topics, brokers, loggers, groups and client metrics.

use kt_client::admin::{
    Admin, AlterConfigOp, ConfigEntry, ConfigResource, ConfigSource, DescribeConfigsOptions, ResourceType,
};

use super::{Change, Each, WayBack, results};

#[derive(Clone, Debug)]
pub struct AlterConfigs {
    pub resource: ConfigResource,
    pub ops: Vec<AlterConfigOp>,
}

/// The present value of a configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Setting {
    /// Set on the resource itself.
    Own(String),
    /// Set on the resource itself, but brokers do not show it.
    Secret,
    /// The default, or the value of a wider scope, if there is one.
    Inherited(Option<String>),
}

impl Setting {
    /// The value in effect, if it can be shown.
    pub fn value(&self) -> Option<&str> {
        match self {
            Self::Own(value) | Self::Inherited(Some(value)) => Some(value),
            Self::Secret | Self::Inherited(None) => None,
        }
    }
}

/// The source of what is set on the resource itself.
pub fn own_source(resource: &ConfigResource) -> ConfigSource {
    match resource.resource_type {
        ResourceType::Topic => ConfigSource::DynamicTopicConfig,
        ResourceType::Broker if resource.name.is_empty() => ConfigSource::DynamicDefaultBrokerConfig,
        ResourceType::Broker => ConfigSource::DynamicBrokerConfig,
        ResourceType::BrokerLogger => ConfigSource::DynamicBrokerLoggerConfig,
        ResourceType::ClientMetrics => ConfigSource::DynamicClientMetricsConfig,
        ResourceType::Group => ConfigSource::DynamicGroupConfig,
    }
}

impl AlterConfigs {
    pub fn new(resource: ConfigResource) -> Self {
        Self {
            resource,
            ops: Vec::new(),
        }
    }

    #[must_use]
    pub fn set(mut self, name: &str, value: impl Into<String>) -> Self {
        self.ops.push(AlterConfigOp::set(name, value));
        self
    }

    #[must_use]
    pub fn delete(mut self, name: &str) -> Self {
        self.ops.push(AlterConfigOp::delete(name));
        self
    }

    fn settings(&self, entries: &[ConfigEntry]) -> Vec<(String, Setting)> {
        let setting = |name: &str| match entries.iter().find(|entry| entry.name == name) {
            Some(entry) if entry.source == own_source(&self.resource) => {
                entry.value.clone().map_or(Setting::Secret, Setting::Own)
            }
            entry => Setting::Inherited(entry.and_then(|entry| entry.value.clone())),
        };
        self.ops.iter().map(|op| (op.name.clone(), setting(&op.name))).collect()
    }
}

impl Change for AlterConfigs {
    /// For each operation.
    type Present = Vec<(String, Setting)>;
    type Done = ();
    type Back = Self;

    fn subject(&self) -> String {
        let kind = self.resource.resource_type.name().to_lowercase();
        format!("the configuration of {kind} '{}'", self.resource.name)
    }

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Self::Present> {
        let resources: Vec<_> = changes.iter().map(|change| change.resource.clone()).collect();
        let described = admin.describe_configs(&resources, DescribeConfigsOptions::default());
        let both = changes.iter().zip(results(described.await));
        both.map(|(change, entries)| Ok(change.settings(&entries?))).collect()
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        let all: Vec<_> = changes.iter().map(|c| (c.resource.clone(), c.ops.clone())).collect();
        results(admin.incremental_alter_configs(&all, false).await)
    }

    fn add_way_back(&self, present: &Self::Present, back: &mut WayBack<Self>) {
        let mut change = Self::new(self.resource.clone());
        for (name, setting) in present {
            match setting {
                Setting::Own(value) => change = change.set(name, value),
                Setting::Inherited(_) => change = change.delete(name),
                Setting::Secret => back.lost.push(format!("the secret {name} in {}", self.subject())),
            }
        }
        back.add(change);
    }
}
