//! Describes a topic with its partitions, configs and running reassignments.

use std::collections::HashMap;

use kt_client::ApiError;
use kt_client::admin::{
    Admin, ConfigEntry, ConfigResource, DescribeConfigsOptions, PartitionReassignment, ResourceType, TopicDescription,
    TopicPartitionInfo,
};
use kt_client::wording::list;
use kt_common::visible::Visible;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;

use super::changes::may_be_moving;

#[derive(Clone, Debug)]
pub struct Topic {
    pub description: TopicDescription,
    pub configs: Vec<ConfigEntry>,
    /// By partition.
    pub reassignments: HashMap<i32, PartitionReassignment>,
}

impl Topic {
    /// Describes a topic. If its configs or reassignments cannot be read, they are empty, and the errors are returned
    /// with the topic. Both need separate permissions, and reassignments need a controller.
    ///
    /// # Errors
    /// The topic does not exist, or cannot be described.
    #[boxed]
    pub async fn describe(admin: &Admin, name: &str) -> Result<(Self, Vec<ApiError>), ApiError> {
        let names = [name.to_owned()];
        let (_, description) = admin.describe_topics(&names, false).await.remove(0);
        let description = description?;

        let resources = [ConfigResource::new(ResourceType::Topic, name)];
        let (mut configs_by_resource, reassignments_by_topic) = tokio::join!(
            admin.describe_configs(&resources, DescribeConfigsOptions::default()),
            reassignments(admin, std::slice::from_ref(&description))
        );

        let mut errors = Vec::new();
        let (_, configs) = configs_by_resource.remove(0);
        let configs = configs.unwrap_or_else(|e| {
            errors.push(e);
            Vec::new()
        });
        let reassignments = match reassignments_by_topic {
            Ok(mut by_topic) => by_topic.remove(name).unwrap_or_default(),
            Err(e) => {
                errors.push(e);
                HashMap::new()
            }
        };

        let topic = Self {
            description,
            configs,
            reassignments,
        };
        Ok((topic, errors))
    }

    /// The configs that differ from the defaults.
    pub fn overrides(&self) -> impl Iterator<Item = &ConfigEntry> {
        self.configs.iter().filter(|entry| !entry.is_default())
    }

    /// The replication factor of a partition, without the replicas that a reassignment is adding.
    pub fn replication_factor(&self, partition: &TopicPartitionInfo) -> usize {
        match self.reassignments.get(&partition.partition) {
            Some(reassignment) if is_in_progress(partition, reassignment) => reassignment
                .replicas
                .len()
                .saturating_sub(reassignment.adding_replicas.len()),
            _ => partition.replicas.len(),
        }
    }
}

/// The partitions of a topic, in their order.
///
/// # Errors
/// The topic does not exist, or cannot be described.
#[boxed]
pub async fn partitions(admin: &Admin, topic: &str) -> Result<Vec<TopicPartition>, ApiError> {
    let (_, described) = admin.describe_topics(&[topic.to_owned()], false).await.remove(0);
    let described = described?;

    let mut partitions: Vec<_> = described
        .partitions
        .iter()
        .map(|info| TopicPartition::new(topic, info.partition))
        .collect();
    partitions.sort();
    Ok(partitions)
}

/// Whether the partition has any of the replicas being added or removed. If not, the reassignment began or ended
/// between the request that described the topic and the one that listed the reassignments.
fn is_in_progress(partition: &TopicPartitionInfo, reassignment: &PartitionReassignment) -> bool {
    let changing = |id: &i32| reassignment.adding_replicas.contains(id) || reassignment.removing_replicas.contains(id);
    partition.replicas.iter().any(|node| changing(&node.id))
}

/// Reassignments by topic name and partition number.
pub type ByTopic = HashMap<String, HashMap<i32, PartitionReassignment>>;

/// The ongoing reassignments. Empty if the broker does not support the request or the user is not authorized.
///
/// # Errors
/// The controller does not respond.
#[boxed]
pub async fn reassignments(admin: &Admin, topics: &[TopicDescription]) -> Result<ByTopic, ApiError> {
    Ok(visible_reassignments(admin, topics).await?.or_report(drop))
}

/// Like [`reassignments`]. If the user is not authorized, it names the topics that may be moving all the same.
#[boxed]
pub async fn visible_reassignments(admin: &Admin, topics: &[TopicDescription]) -> Result<Visible<ByTopic>, ApiError> {
    let mut partitions = Vec::new();
    for topic in topics {
        partitions.extend(
            topic
                .partitions
                .iter()
                .map(|info| TopicPartition::new(topic.name.as_str(), info.partition)),
        );
    }

    let mut found = ByTopic::new();
    if partitions.is_empty() {
        return Ok(Visible::All(found));
    }

    match admin.list_partition_reassignments(Some(&partitions)).await {
        Ok(running) => {
            for (partition, reassignment) in running {
                found
                    .entry(partition.topic.to_string())
                    .or_default()
                    .insert(partition.partition, reassignment);
            }
            Ok(Visible::All(found))
        }
        Err(e) if admin.tolerates(&e) || e.is_not_offered() => Ok(Visible::All(found)),
        Err(e) if e.code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED => {
            let doubtful = topics.iter().filter(|topic| may_be_moving(topic));
            let names: Vec<_> = doubtful.map(|topic| &topic.name).collect();
            if names.is_empty() {
                return Ok(Visible::All(found));
            }

            let topics = list("topic", &names);
            let reason = format!(
                "this user may not list reassignments, so the replicas of {topics} may include those of a move"
            );
            Ok(Visible::Part(found, reason))
        }
        Err(e) => Err(e),
    }
}

/// The size of each partition's largest replica. Replicas whose size cannot be read are left out, so the map is
/// empty if no broker responds.
#[boxed]
pub async fn partition_sizes(admin: &Admin) -> HashMap<TopicPartition, i64> {
    let mut sizes = HashMap::new();
    let Ok(cluster) = admin.cluster().await else {
        return sizes;
    };
    let brokers: Vec<i32> = cluster.nodes.keys().copied().collect();

    for (_, dirs) in admin.describe_log_dirs(&brokers).await {
        for (partition, replica) in dirs.into_iter().flatten().flat_map(|dir| dir.replicas) {
            let largest = sizes.entry(partition).or_insert(0);
            *largest = replica.size.max(*largest);
        }
    }
    sizes
}
