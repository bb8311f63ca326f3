//! The topics and groups of one run. Their names have a random part, so removing them removes nothing else.
//! An existing topic is never among the `created` ones.

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{join, try_join_all};
use kt_changes::writes::Admission;
use kt_client::admin::{Admin, IsolationLevel, NewTopic, OffsetAndMetadata, OffsetSpec};
use kt_client::librdkafka::own_defaults;
use kt_client::producer::{self, Outgoing};
use kt_client::props::Properties;
use kt_client::{ApiError, ConnectConfig};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use super::Layout;
use crate::payloads::READY_KEY;
use crate::{Host, Stop};

/// A controller refuses to create more than 10,000 partitions in one request.
const PARTITIONS_PER_REQUEST: usize = 2000;
/// How long the partitions of new topics may take to accept their first record.
const FIRST_WRITE_TIMEOUT: Duration = Duration::from_secs(60);
/// For the requests after a test, whose result must not wait long for a cluster that has gone away.
const END_TIMEOUT: Duration = Duration::from_secs(20);
/// The same after a signal, which ends the process a second later.
const INTERRUPTED_TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Debug)]
pub(super) struct Group {
    pub name: String,
    /// The index of its topic.
    pub topic: usize,
}

#[derive(Debug)]
pub(super) struct Resources {
    admin: Admin,
    layout: Layout,
    /// What all names begin with.
    pub stem: String,
    pub topics: Vec<String>,
    pub groups: Vec<Group>,
    /// The topics that exist, or may.
    created: Vec<String>,
}

impl Resources {
    pub fn new(admin: Admin, layout: &Layout) -> Self {
        let stem = format!("{}-{:012x}", layout.prefix, rand::random::<u64>() >> 16);
        let topics: Vec<_> = (0..layout.topics).map(|index| format!("{stem}-{index}")).collect();

        let mut groups = Vec::new();
        for (topic, name) in topics.iter().enumerate() {
            groups.extend((0..layout.groups).map(|index| Group {
                name: format!("{name}-group-{index}"),
                topic,
            }));
        }

        Self {
            admin,
            layout: layout.clone(),
            stem,
            topics: layout.existing_topic.clone().map_or(topics, |name| vec![name]),
            groups,
            created: Vec::new(),
        }
    }

    pub fn is_shared(&self) -> bool {
        self.layout.existing_topic.is_some()
    }

    /// Lets the groups begin at the present ends, and returns those.
    pub async fn skip_existing_records(&self) -> Result<Vec<Vec<i64>>, ApiError> {
        let Some(topic) = &self.layout.existing_topic else {
            return Ok(vec![vec![0; self.layout.partitions]; self.topics.len()]);
        };

        let ends = self.end_offsets().await?;
        let commits: Vec<_> = (0..)
            .zip(&ends[0])
            .map(|(number, end)| {
                (
                    TopicPartition::new(topic.as_str(), number),
                    OffsetAndMetadata::new(*end),
                )
            })
            .collect();

        for group in &self.groups {
            let results = self.admin.alter_group_offsets(&group.name, &commits).await?;
            results.into_iter().try_for_each(|(_, result)| result)?;
        }
        Ok(ends)
    }

    pub async fn create_topics(&mut self) -> Result<(), ApiError> {
        if self.is_shared() {
            return Ok(());
        }

        let configs = self.layout.topic_configs.iter();
        let template = NewTopic {
            partitions: i32::try_from(self.layout.partitions).ok(),
            replication_factor: self.layout.replication_factor,
            configs: configs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect(),
            ..NewTopic::default()
        };

        for names in self
            .topics
            .chunks((PARTITIONS_PER_REQUEST / self.layout.partitions).max(1))
        {
            let topics: Vec<_> = names
                .iter()
                .map(|name| NewTopic {
                    name: name.clone(),
                    ..template.clone()
                })
                .collect();

            let mut first_error = None;
            for (name, result) in self.admin.create_topics(&topics, false).await {
                // With such a name, a topic that exists can only come from an attempt whose response was lost.
                let error = result.err().filter(|e| e.code != ErrorCode::TOPIC_ALREADY_EXISTS);
                if error.as_ref().is_none_or(ApiError::is_retriable) {
                    self.created.push(name);
                }
                first_error = first_error.or(error);
            }
            first_error.map_or(Ok(()), Err)?;
        }
        Ok(())
    }

    /// Writes one record without a stamp to each partition. That waits for the leaders, and a group that has read all of
    /// them is ready.
    pub async fn write_first_records(&self, admission: &Admission, props: &Properties) -> Result<(), ApiError> {
        let mut props = props.clone();
        props.set("enable.idempotence", "false");
        own_defaults::take_lenient_keys(&mut props);

        let admin = Admin::connect(&ConnectConfig::of_client(&props)).await?;
        let options = producer::Options {
            timeout: Some(FIRST_WRITE_TIMEOUT),
            ..producer::Options::default()
        };
        let mut producer = admission.start_producer(&admin, options).await?;

        let finding = self
            .topics
            .iter()
            .map(|name| producer.destination(&Arc::from(name.as_str()), None));
        let mut outbox = producer.outbox();
        for topic in try_join_all(finding).await? {
            for partition in 0..topic.partitions() as i32 {
                // A compacted topic refuses a record without a key.
                let record = Outgoing {
                    partition: Some(partition),
                    ..Outgoing::new(Some(READY_KEY), Some(b""))
                };
                outbox.add(&topic, &record)?;
            }
        }

        Ok(producer.write_all(outbox).await?)
    }

    /// Whether every group has all its members, and has given them all partitions.
    pub async fn are_groups_stable(&self) -> Result<bool, ApiError> {
        for (_, described) in self.admin.describe_consumer_groups(&self.group_names()).await {
            let members = match described {
                Ok(group) => group.members,
                Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => return Ok(false),
                Err(e) => return Err(e),
            };

            let assigned: usize = members.iter().map(|member| member.assignment.len()).sum();
            let busy = members.iter().filter(|member| !member.assignment.is_empty()).count();
            if members.len() < self.layout.consumers
                || assigned < self.layout.partitions
                || busy < self.layout.consumers.min(self.layout.partitions)
            {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn group_names(&self) -> Vec<String> {
        self.groups.iter().map(|group| group.name.clone()).collect()
    }

    /// By topic and partition.
    pub async fn end_offsets(&self) -> Result<Vec<Vec<i64>>, ApiError> {
        let mut requested = Vec::new();
        for topic in &self.topics {
            let partitions =
                (0..self.layout.partitions as i32).map(|number| TopicPartition::new(topic.as_str(), number));
            requested.extend(partitions.map(|partition| (partition, OffsetSpec::Latest)));
        }

        let found = self
            .admin
            .with_timeout(END_TIMEOUT)
            .list_offsets(&requested, IsolationLevel::ReadUncommitted)
            .await;
        let mut ends = vec![vec![0; self.layout.partitions]; self.topics.len()];
        for (partition, end) in found {
            if let Some(topic) = self.topics.iter().position(|name| *name == *partition.topic) {
                ends[topic][partition.partition as usize] = end?.offset;
            }
        }
        Ok(ends)
    }

    /// The clients must have been closed. Returns false if topics may be left.
    pub async fn delete(&self, has_groups: bool, stop: Stop, host: &dyn Host) -> bool {
        if self.created.is_empty() && !self.is_shared() {
            return true;
        }

        let admin = self.admin.with_timeout(END_TIMEOUT);
        let group_names = self.group_names();
        let deleting = join(admin.delete_topics(&self.created), admin.delete_groups(&group_names));

        let (topics, groups) = tokio::select! {
            deleted = deleting => deleted,
            () = stop.then(|()| tokio::time::sleep(INTERRUPTED_TIMEOUT)) => {
                host.tell(&format!("the cluster does not respond, so the topics and groups {}-* may be left", self.stem));
                return false;
            }
        };

        if let Some(e) = first_refusal(topics, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) {
            host.tell(&format!(
                "cannot delete the topics {}-*, so they may be left: {}",
                self.stem,
                e.text()
            ));
            return false;
        }

        // The brokers remove a group that has neither members nor offsets, so one that is left does no harm.
        if has_groups && let Some(e) = first_refusal(groups, ErrorCode::GROUP_ID_NOT_FOUND) {
            host.tell(&format!(
                "warning: cannot delete the groups {}-*: {}",
                self.stem,
                e.text()
            ));
        }
        true
    }
}

fn first_refusal(results: Vec<(String, Result<(), ApiError>)>, already_gone: ErrorCode) -> Option<ApiError> {
    let mut errors = results.into_iter().filter_map(|(_, result)| result.err());
    errors.find(|e| e.code != already_gone)
}
