//! What a topic holds, and how it is cleaned up.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::ApiError;
use kt_client::admin::{
    Admin, ConfigResource, DescribeConfigsOptions, IsolationLevel, OffsetSpec, ResourceType, TopicDescription,
};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_ops::write_target::{Extents, Limits};

/// The bits of `AclOperation.READ` and `DESCRIBE_CONFIGS` in a topic's authorized operations.
const READ: i32 = 1 << 3;
const DESCRIBE_CONFIGS: i32 = 1 << 10;

pub(super) struct Topic(TopicDescription);

pub(super) fn is_missing(e: &ApiError) -> bool {
    e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
}

impl Topic {
    pub async fn find(admin: &Admin, name: &str) -> Result<Self, ApiError> {
        let with_operations = true;
        let mut described = admin.describe_topics(&[name.to_owned()], with_operations).await;

        described.remove(0).1.map(Self)
    }

    pub fn name(&self) -> &str {
        &self.0.name
    }

    pub fn partitions(&self) -> usize {
        self.0.partitions.len()
    }

    pub fn is_readable(&self) -> bool {
        self.allows(READ)
    }

    /// A denied request would show up in the cluster's audit log.
    fn allows(&self, operation: i32) -> bool {
        let operations = self.0.authorized_operations;

        operations == i32::MIN || operations & operation != 0
    }

    /// The offsets of the partitions that have records.
    pub async fn extents(&self, admin: &Admin) -> Extents {
        let list = async |spec: OffsetSpec| {
            let online = self.0.partitions.iter().filter(|info| info.leader.is_some());
            let lookups: Vec<_> = online
                .map(|info| (TopicPartition::new(self.name(), info.partition), spec))
                .collect();

            let found = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
            let offsets = found.into_iter().filter_map(|(tp, at)| Some((tp, at.ok()?.offset)));
            BTreeMap::from_iter(offsets)
        };
        let (starts, ends) = tokio::join!(list(OffsetSpec::Earliest), list(OffsetSpec::Latest));

        let extents = starts.into_iter().filter_map(|(partition, start)| {
            let end = *ends.get(&partition)?;
            (start < end).then_some((partition, start..end))
        });
        extents.collect()
    }

    pub async fn limits(&self, admin: &Admin) -> Limits {
        if !self.allows(DESCRIBE_CONFIGS) {
            return Limits::default();
        }

        let resources = [ConfigResource::new(ResourceType::Topic, self.name())];
        let described = admin.describe_configs(&resources, DescribeConfigsOptions::default());
        let Some((_, Ok(entries))) = described.await.pop() else {
            return Limits::default();
        };

        Limits::of_entries(&entries)
    }

    /// The sizes of the partitions on disk, as far as the brokers tell them.
    pub async fn sizes(&self, admin: &Admin) -> BTreeMap<TopicPartition, u64> {
        let leaders = self.0.partitions.iter().filter_map(|info| info.leader.as_ref());
        let brokers = BTreeSet::from_iter(leaders.map(|leader| leader.id));

        let brokers: Vec<_> = brokers.into_iter().collect();

        let mut sizes = BTreeMap::new();
        for (_, dirs) in admin.describe_log_dirs(&brokers).await {
            let replicas = dirs.into_iter().flatten().flat_map(|dir| dir.replicas);

            for (partition, replica) in replicas.filter(|(partition, _)| *partition.topic == *self.name()) {
                let size = sizes.entry(partition).or_insert(0);
                *size = replica.size.unsigned_abs().max(*size);
            }
        }
        sizes
    }
}
