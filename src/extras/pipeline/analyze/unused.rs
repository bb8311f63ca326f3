//! The topics that nobody writes or reads, from offsets and groups alone. What is not known is `None`.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Duration;

use kt_apply::state_topics;
use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_common::survey::{Survey as Cluster, Topic, of_topics};
use kt_common::words::{count, size};
use kt_formats::TopicPartition;
use serde::Serialize;

use crate::Result;

#[derive(Clone, Debug, Serialize)]
pub struct Unused {
    pub topic: String,
    pub state: &'static str,
    pub is_written: Option<bool>,
    pub is_read: Option<bool>,
    pub records: Option<i64>,
    pub disk_bytes: Option<i64>,
    pub replicas: usize,
    pub groups: BTreeSet<String>,
}

#[derive(Debug)]
pub struct Survey {
    /// The most costly first.
    pub topics: Vec<Unused>,
    pub looked_at: usize,
    pub notes: Vec<String>,
    /// What the cluster did not tell.
    pub gaps: Vec<String>,
}

impl Survey {
    /// What the topics cost that nobody uses at all.
    pub fn summary(&self) -> String {
        let unused = Vec::from_iter(self.topics.iter().filter(|topic| topic.state == "unused"));
        let disk = unused
            .iter()
            .map(|topic| topic.disk_bytes)
            .sum::<Option<i64>>()
            .map_or("an unknown amount".to_owned(), size);
        let replicas = count(unused.iter().map(|topic| topic.replicas).sum(), "replica");
        format!(
            "neither written nor read: {} of {}, with {replicas} and {disk} of disk",
            unused.len(),
            count(self.looked_at, "topic")
        )
    }
}

/// For each partition, the first offset within the time, or -1.
type Recent = HashMap<TopicPartition, i64>;

/// A topic is written if it has a record that is newer than `idle`. It is read if a group has a member on it, or has
/// committed such a record. Names that begin with `_` are left out, and so are the topics with the state of Connect or
/// Kafka Streams, which are read without a group.
///
/// # Errors
/// The cluster does not answer.
pub async fn survey(admin: &Admin, idle: Duration) -> Result<Survey> {
    let names = admin.list_topics(false).await?.into_iter().map(|topic| topic.name);
    let names = BTreeSet::from_iter(names.filter(|name| !name.starts_with('_')));
    let cluster = of_topics(admin, names.clone()).await?;
    let topics = Vec::from_iter(cluster.topics.iter().filter(|topic| names.contains(&*topic.name)));
    let since = OffsetSpec::Timestamp(
        kt_java::lang::now_ms()
            .saturating_sub_unsigned(idle.as_millis() as u64)
            .max(0),
    );
    let answering = topics
        .iter()
        .flat_map(|topic| partitions(topic))
        .filter(|tp| cluster.partition(tp).is_some_and(|own| own.end.is_some()));
    let specs = Vec::from_iter(answering.map(|partition| (partition, since)));
    let found = admin
        .list_offsets(&specs, IsolationLevel::ReadUncommitted)
        .await
        .into_iter();
    let mut recent: Recent = found
        .filter_map(|(partition, found)| Some((partition, found.ok()?.offset)))
        .collect();
    forget_backfilled(admin, &mut recent).await;

    let (sizes, mut readers) = (sizes(admin, &cluster).await, readers(&cluster, &recent));
    let mut all = Vec::new();
    for topic in &topics {
        let Readers { groups, are_active } = readers.remove(&*topic.name).unwrap_or_default();
        let is_written = is_written(topic, &recent);
        let is_read = (are_active || cluster.knows_all_groups() && (groups.is_empty() || is_written.is_some()))
            .then_some(are_active);
        let state = match (is_written, is_read) {
            (Some(true), Some(true)) => continue,
            (Some(false), Some(false)) => "unused",
            (Some(false), _) => "not written",
            (_, Some(false)) => "not read",
            _ => "unknown",
        };
        let replicas = topic.partitions.iter().map(|partition| partition.replicas).sum();
        let disk_bytes = sizes
            .get(&*topic.name)
            .filter(|sizes| sizes.len() >= replicas)
            .map(|sizes| sizes.iter().sum());
        all.push(Unused {
            topic: topic.name.to_string(),
            state,
            is_written,
            is_read,
            records: topic.offsets(),
            disk_bytes,
            replicas,
            groups,
        });
    }

    let candidates: Vec<String> = all.iter().map(|unused| unused.topic.clone()).collect();
    let (with_state, mut gaps) = match state_topics::among(admin, &candidates).await {
        Ok(with_state) => (with_state, Vec::new()),
        Err(e) => {
            let gap = format!(
                "cannot tell which topics hold the state of Connect or Kafka Streams: {}",
                e.text()
            );
            (BTreeMap::new(), vec![gap])
        }
    };
    all.retain(|unused| !with_state.contains_key(&unused.topic));
    gaps.extend(cluster.gaps.iter().cloned());

    all.sort_by_key(|own| (own.state != "unused", std::cmp::Reverse(own.disk_bytes)));
    let mut notes = Vec::from_iter(cluster.visibility.caveat().map(str::to_owned));
    notes.push(format!(
        "this looks back {} by the timestamps of records; a backfill and consumers without a group may go unnoticed, \
         so ask the topic's owners before you delete",
        humantime::format_duration(idle)
    ));
    Ok(Survey {
        topics: all,
        looked_at: topics.len(),
        notes,
        gaps,
    })
}

/// A backfill writes old timestamps, which then say nothing about when a partition was written. Brokers expire a producer by
/// its last timestamp, so one that they still know despite an expired timestamp has written since their last cleanup.
async fn forget_backfilled(admin: &Admin, recent: &mut Recent) {
    /// The default of `producer.id.expiration.ms`.
    const PRODUCER_EXPIRATION_MS: i64 = 86_400_000;

    let idle: Vec<_> = recent
        .iter()
        .filter(|(_, offset)| **offset < 0)
        .map(|(partition, _)| partition.clone())
        .collect();
    let expired_ms = kt_java::lang::now_ms() - PRODUCER_EXPIRATION_MS;

    for (partition, producers) in admin.describe_producers(&idle, None).await {
        // Old brokers and missing permissions leave only the timestamps, as the survey's note says.
        let producers = producers.map_err(|e| admin.tolerates(&e)).unwrap_or_default();

        if producers.iter().any(|producer| producer.last_timestamp < expired_ms) {
            recent.remove(&partition);
        }
    }
}

fn partitions(topic: &Topic) -> impl Iterator<Item = TopicPartition> {
    (0..topic.partitions.len() as i32).map(|number| TopicPartition::new(topic.name.clone(), number))
}

fn is_written(topic: &Topic, recent: &Recent) -> Option<bool> {
    if partitions(topic).any(|partition| recent.get(&partition).is_some_and(|offset| *offset >= 0)) {
        return Some(true);
    }
    // A short retention may have deleted what was written.
    let is_emptied = topic.offsets()? == 0 && topic.partitions.iter().any(|partition| partition.end > Some(0));
    (!is_emptied && partitions(topic).all(|partition| recent.contains_key(&partition))).then_some(false)
}

#[derive(Default)]
struct Readers {
    groups: BTreeSet<String>,
    are_active: bool,
}

fn readers<'a>(cluster: &'a Cluster, recent: &Recent) -> HashMap<&'a str, Readers> {
    let mut all: HashMap<&str, Readers> = HashMap::new();
    for group in &cluster.groups {
        for own in &group.partitions {
            let readers = all.entry(&own.partition.topic).or_default();
            readers.groups.insert(group.name.clone());
            readers.are_active |= own.member.is_some()
                || recent
                    .get(&own.partition)
                    .is_some_and(|first| (0..own.offset).contains(first));
        }
    }
    all
}

/// Of the replicas that brokers tell of, by topic.
async fn sizes(admin: &Admin, cluster: &Cluster) -> HashMap<String, Vec<i64>> {
    let (brokers, mut all) = (
        Vec::from_iter(cluster.brokers.iter().map(|broker| broker.id)),
        HashMap::<String, Vec<i64>>::new(),
    );
    for dir in admin
        .describe_log_dirs(&brokers)
        .await
        .into_iter()
        .flat_map(|(_, dirs)| dirs.unwrap_or_default())
    {
        for (partition, replica) in dir.replicas.iter().filter(|(_, replica)| !replica.is_future) {
            all.entry(partition.topic.to_string()).or_default().push(replica.size);
        }
    }
    all
}
