//! What a topic holds.

use std::collections::BTreeMap;

use kt_client::ApiError;
use kt_client::admin::{
    Admin, ConfigResource, DescribeConfigsOptions, IsolationLevel, OffsetSpec, ResourceType, TopicDescription,
};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_ops::writes::{Extents, Limits};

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

    pub fn is_readable(&self) -> bool {
        self.allows(READ)
    }

    /// A denied request would show up in the cluster's audit log.
    fn allows(&self, operation: i32) -> bool {
        let operations = self.0.authorized_operations;

        operations == i32::MIN || operations & operation != 0
    }

    /// Whether the topic is compacted or has a `retention.bytes`, or may be so.
    pub async fn drops_records_for_new_ones(&self, admin: &Admin) -> bool {
        if !self.allows(DESCRIBE_CONFIGS) {
            return true;
        }

        let resources = [ConfigResource::new(ResourceType::Topic, self.name())];
        let described = admin.describe_configs(&resources, DescribeConfigsOptions::default());
        let Some((_, Ok(entries))) = described.await.pop() else {
            return true;
        };

        let limits = Limits::of_entries(&entries);
        limits.is_compacted || limits.retention_bytes.is_some()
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
}
