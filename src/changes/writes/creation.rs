//! Creates a missing topic for records that the broker's defaults would not suit.
//!
//! CreateTopics takes configs from anybody who may create the topic. A later change would need AlterConfigs, and cannot
//! help an import that has failed before it.

use kt_client::ApiError;
use kt_client::admin::{
    AclOperation, Admin, ConfigEntry, ConfigResource, DescribeClusterOptions, DescribeConfigsOptions, NewTopic,
    ResourceType,
};
use kt_java::lang::now_ms;

use super::retention::RETENTION_MS;
use super::topic::{TargetTopic, may};
use super::{Limits, Note, Outline};
use crate::plan;

/// A higher number is more likely a mistake than the partition of a real topic.
const MAX_PARTITIONS: i32 = 1000;

/// What records need of their topic.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Needs {
    pub highest_partition: Option<i32>,
    pub oldest_ms: Option<i64>,
}

impl Needs {
    pub fn add<'a>(&mut self, records: impl IntoIterator<Item = Outline<'a>>) {
        for record in records {
            let timestamp = record.timestamp.filter(|ms| *ms >= 0);

            self.highest_partition = self.highest_partition.max(record.partition);
            self.oldest_ms = self.oldest_ms.into_iter().chain(timestamp).min();
        }
    }

    /// Whether Kafka's default retention would delete a record.
    pub fn has_old_records(&self) -> bool {
        self.oldest_ms
            .is_some_and(|ms| Limits::assumed().has_expired(ms, now_ms()))
    }

    fn partitions_beyond(&self, default: i32) -> Option<i32> {
        let highest = self.highest_partition?;

        (default..MAX_PARTITIONS).contains(&highest).then(|| highest + 1)
    }
}

/// What a write would get from the brokers.
struct Defaults {
    creates_topics: bool,
    partitions: i32,
    limits: Limits,
}

impl Defaults {
    fn of_kafka() -> Self {
        Self {
            creates_topics: true,
            partitions: 1,
            limits: Limits::assumed(),
        }
    }

    async fn read(admin: &Admin) -> Option<Self> {
        let options = DescribeClusterOptions {
            include_authorized_operations: true,
            ..DescribeClusterOptions::default()
        };
        let cluster = admin.describe_cluster(options).await.ok()?;

        if !may(cluster.authorized_operations, AclOperation::DescribeConfigs) {
            return None;
        }

        let broker = cluster.nodes.first()?.id.to_string();
        let resources = [ConfigResource::new(ResourceType::Broker, broker)];
        let configs = admin.describe_configs(&resources, DescribeConfigsOptions::default());
        let (_, entries) = configs.await.pop()?;

        Self::of_entries(&entries.ok()?)
    }

    fn of_entries(entries: &[ConfigEntry]) -> Option<Self> {
        let config = |name: &str| entries.iter().find(|entry| entry.name == name)?.value.as_deref();
        let millis = |name: &str, unit_ms: i64| config(name)?.parse::<i64>().ok()?.checked_mul(unit_ms);

        let retention_ms = millis("log.retention.ms", 1)
            .or(millis("log.retention.minutes", 60_000))
            .or(millis("log.retention.hours", 3_600_000))?
            .to_string();
        let limits = Limits::of(|name| match name {
            RETENTION_MS => Some(retention_ms.as_str()),
            _ => config(&format!("log.{name}")),
        });

        Some(Self {
            creates_topics: config("auto.create.topics.enable") != Some("false"),
            partitions: config("num.partitions")?.parse().ok()?,
            limits,
        })
    }
}

impl TargetTopic {
    /// Creates the missing topic, unless the write itself can do that. The write also reports why it cannot be created.
    ///
    /// # Errors
    /// The plan was stopped before the cluster could judge it.
    pub async fn create_for(&mut self, needs: Needs) -> Result<(), ApiError> {
        if needs.oldest_ms.is_none() && needs.partitions_beyond(1).is_none() {
            return Ok(());
        }
        let admin = self.admin_for_plans().await?;

        let defaults = Defaults::read(&admin).await.unwrap_or_else(Defaults::of_kafka);
        let partitions = needs.partitions_beyond(defaults.partitions);
        let would_expire = needs
            .oldest_ms
            .is_some_and(|ms| defaults.limits.has_expired(ms, now_ms()));
        if !defaults.creates_topics || (partitions.is_none() && !would_expire) {
            return Ok(());
        }

        let mut configs = Vec::new();
        if would_expire {
            configs.push((RETENTION_MS.to_owned(), "-1".to_owned()));
        }

        let topic = self.topic.clone();
        let new_topic = NewTopic {
            name: topic.clone(),
            partitions,
            configs,
            ..NewTopic::default()
        };
        match plan::apply(&admin, new_topic).await {
            Ok(_) => {}
            Err(e) if e.is_refusal() => return Ok(()),
            Err(e) => return Err(e),
        }

        if let Some(partitions) = partitions {
            self.is_created = true;
            self.report(Note::CreatedWithPartitions {
                topic: topic.clone(),
                partitions,
            });
        }
        self.set_created();

        if would_expire {
            self.keeps_old_records = true;
            self.report(Note::KeepsRecords {
                topic,
                config: RETENTION_MS,
            });
        }
        Ok(())
    }
}
