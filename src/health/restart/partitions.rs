//! Finds the partitions that would go offline, or below `min.insync.replicas`, if some nodes were stopped. Each becomes
//! an `Obstacle` in the assessment that `kt brokers can-restart` prints.

use std::collections::BTreeSet;

use kt_changes::configs::{TOPICS_AT_ONCE, configs, setting};
use kt_client::ApiError;
use kt_client::admin::{Admin, ConfigEntry, ResourceType};
use kt_formats::TopicPartition;
use kt_formats::wire::messages::MetadataResponse;
use kt_formats::wire::messages::metadata_response::MetadataResponsePartition;

use super::{Assessment, Obstacle, Outage};

/// The nodes that are to stop, and the state of the others.
pub struct Nodes<'a> {
    pub stopping: &'a BTreeSet<i32>,
    pub responding: &'a BTreeSet<i32>,
    /// Whether every replica that is not stopping must be in sync.
    pub needs_all_others: bool,
}

impl Nodes<'_> {
    /// Whether the partition would lose an in-sync replica. A replica that is out of sync may always restart, because
    /// that makes nothing worse, and may be the cure.
    fn would_shrink_isr(&self, partition: &MetadataResponsePartition) -> bool {
        let has_leader = partition.leader_id.0 >= 0;

        has_leader && partition.isr_nodes.iter().any(|id| self.stopping.contains(&id.0))
    }

    /// Returns what would go wrong in the partition, or `None` if enough replicas would stay in sync.
    fn obstacle(&self, topic: &str, partition: &MetadataResponsePartition, min_isr: usize) -> Option<Obstacle> {
        let is_in_isr = |id: &i32| partition.isr_nodes.iter().any(|member| member.0 == *id);
        // The ISR lists a dead broker until the controller notices, so a replica also has to respond.
        let is_in_sync = |id: &i32| is_in_isr(id) && self.responding.contains(id);

        let others = partition
            .replica_nodes
            .iter()
            .map(|id| id.0)
            .filter(|id| !self.stopping.contains(id));
        let (remaining, lagging): (Vec<_>, Vec<_>) = others.partition(is_in_sync);

        let name = TopicPartition::new(topic, partition.partition_index);
        let outage = match remaining.len() {
            0 => Outage::Offline(name),
            in_sync if in_sync < min_isr => Outage::BelowMinIsr(name),
            _ if self.needs_all_others && !lagging.is_empty() => Outage::UnderReplicated(name),
            _ => return None,
        };
        Some(Obstacle {
            outage,
            remaining,
            needed: min_isr,
            total: partition.replica_nodes.len(),
            unreachable: lagging.iter().copied().filter(is_in_isr).collect(),
            lagging,
        })
    }
}

/// Adds an obstacle to the assessment for each partition that the stopping nodes would harm.
pub async fn check(
    admin: &Admin,
    metadata: &MetadataResponse,
    nodes: &Nodes<'_>,
    is_checked: impl Fn(&str) -> bool,
    assessment: &mut Assessment,
) {
    let mut affected = Vec::new();
    for topic in &metadata.topics {
        let name = topic.name.as_ref().map_or("", |name| name.as_str());
        if !is_checked(name) {
            continue;
        }
        if topic.partitions.is_empty() {
            assessment
                .unknown
                .insert(format!("the cluster reports no partitions for {name}"));
        }

        let mut partitions: Vec<_> = topic
            .partitions
            .iter()
            .filter(|partition| nodes.would_shrink_isr(partition))
            .collect();
        partitions.sort_by_key(|partition| partition.partition_index);
        if !partitions.is_empty() {
            affected.push((name, partitions));
        }
    }
    affected.sort_by_key(|(name, _)| *name);

    for chunk in affected.chunks(TOPICS_AT_ONCE) {
        let names: Vec<String> = chunk.iter().map(|(name, _)| name.to_string()).collect();

        for ((name, partitions), entries) in chunk.iter().zip(configs(admin, ResourceType::Topic, &names).await) {
            let min_isr = match min_isr_of(&entries) {
                Ok(min_isr) => min_isr,
                Err(why) => {
                    assessment
                        .unknown
                        .insert(format!("cannot read min.insync.replicas of {name}: {why}"));
                    // The lowest possible value still finds the partitions that would go offline.
                    1
                }
            };

            for partition in partitions {
                assessment.obstacles.extend(nodes.obstacle(name, partition, min_isr));
            }
        }
    }
}

/// Returns `min.insync.replicas` from the described configs of a topic, or the reason why it is not known.
fn min_isr_of(described: &Result<Vec<ConfigEntry>, ApiError>) -> Result<usize, String> {
    let entries = described.as_ref().map_err(kt_common::survey::why)?;

    setting(entries, "min.insync.replicas")
        .and_then(|value| value.parse().ok())
        .ok_or_else(|| "the cluster does not report it".to_owned())
}
