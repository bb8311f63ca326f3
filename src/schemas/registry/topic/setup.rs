//! Creates `_schemas`, or checks the one that exists.

use kt_client::ApiError;
use kt_client::admin::{Admin, ConfigResource, DescribeConfigsOptions, NewTopic, ResourceType};

use super::TOPIC;

/// Why the registry does not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error("{}", .0.text())]
    Kafka(#[from] ApiError),
    #[error(
        "The topic {TOPIC} has cleanup.policy={policy}, so that Kafka would delete schemas. Keep them with: kt configs \
         --bootstrap-server {servers} --alter --entity-type topics --entity-name {TOPIC} --add-config \
         cleanup.policy=compact"
    )]
    NotCompacted { policy: String, servers: String },
    #[error(
        "The topic {TOPIC} has {partitions} partitions, so that the order of schemas is lost. If it has no schemas yet, \
         have it created again: kt topics --bootstrap-server {servers} --delete --topic {TOPIC}"
    )]
    SeveralPartitions { partitions: usize, servers: String },
    #[error("{0}")]
    Io(#[from] std::io::Error),
}

/// The highest number of replicas that a new topic gets.
const REPLICAS: usize = 3;

/// Kafka's default for `max.message.bytes`.
const DEFAULT_MAX_BYTES: usize = 1_048_588;

/// The size of the largest record that the topic takes.
pub(super) async fn max_record_bytes(admin: &Admin) -> usize {
    let resources = [ConfigResource::new(ResourceType::Topic, TOPIC)];
    let described = admin.describe_configs(&resources, DescribeConfigsOptions::default());

    let mut entries = first(described.await).into_iter().flatten();
    let entry = entries.find(|entry| entry.name == "max.message.bytes");
    entry
        .and_then(|entry| entry.value?.parse().ok())
        .unwrap_or(DEFAULT_MAX_BYTES)
}

pub(super) async fn ensure_topic(admin: &Admin) -> Result<(), StartError> {
    let nodes = &admin.cluster().await?.nodes;
    let topic = NewTopic {
        name: TOPIC.to_owned(),
        partitions: Some(1),
        replication_factor: i16::try_from(nodes.len().min(REPLICAS)).ok(),
        configs: vec![("cleanup.policy".to_owned(), "compact".to_owned())],
        ..NewTopic::default()
    };
    let created = admin.create_topics(&[topic], false).await;
    if created.iter().all(|(_, result)| result.is_ok()) {
        return Ok(());
    }
    // It exists already, or this user may not create it.
    let name = [TOPIC.to_owned()];
    let found = first(admin.describe_topics(&name, false).await)?;
    let servers = || {
        let mut all: Vec<String> = nodes.values().map(|node| node.address().to_string()).collect();
        all.sort();
        all.join(",")
    };
    if found.partitions.len() != 1 {
        return Err(StartError::SeveralPartitions {
            partitions: found.partitions.len(),
            servers: servers(),
        });
    }
    let resource = ConfigResource::new(ResourceType::Topic, TOPIC);
    let configs = first(
        admin
            .describe_configs(&[resource], DescribeConfigsOptions::default())
            .await,
    )?;
    let policy = configs.into_iter().find(|entry| entry.name == "cleanup.policy");
    match policy.and_then(|entry| entry.value) {
        Some(policy) if policy.trim() != "compact" => Err(StartError::NotCompacted {
            policy,
            servers: servers(),
        }),
        _ => Ok(()),
    }
}

/// The result for the only key of a batch call.
pub(super) fn first<K, V>(items: kt_client::admin::Items<K, V>) -> Result<V, ApiError> {
    let missing = || ApiError::kafka(format!("The cluster's response has no result for {TOPIC}"));
    items.into_iter().next().ok_or_else(missing)?.1
}
