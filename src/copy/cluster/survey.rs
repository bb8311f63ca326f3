//! Asks a cluster what it has.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use kt_client::admin::{
    AclBinding, AclResourceType, Admin, ConfigEntry, ConfigResource, ConfigSource, DescribeConfigsOptions,
    IsolationLevel, OffsetSpec, PatternType, ResourceType, TopicDescription,
};
use kt_client::{ApiError, waits};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_ops::groups::{self, Kind};
pub(crate) use kt_ops::storage::{describe_new, offsets};

use crate::error::{Result, refused};
use crate::inventory::{Groups, Inventory, Topic, With};
use crate::source::offsets_of;

fn partitions_of(topics: &[Topic]) -> impl Iterator<Item = TopicPartition> + use<'_> {
    topics.iter().flat_map(offsets_of).map(|(partition, _)| partition)
}

/// The first record at or after a time, or else the end.
pub(crate) async fn offsets_at(admin: &Admin, topics: &[Topic], ms: i64) -> Result<HashMap<TopicPartition, i64>> {
    let spec = OffsetSpec::Timestamp(ms.max(0));
    let found = offsets(admin, partitions_of(topics), spec, IsolationLevel::ReadCommitted).await?;
    let start = |(partition, offsets): (TopicPartition, std::ops::Range<i64>)| {
        let found = found.get(&partition).copied().filter(|offset| *offset >= 0);
        (partition, found.unwrap_or(offsets.end))
    };
    Ok(topics.iter().flat_map(offsets_of).map(start).collect())
}

pub(crate) async fn configs(
    admin: &Admin,
    kind: ResourceType,
    names: &[String],
) -> Vec<Result<Vec<ConfigEntry>, ApiError>> {
    let resources = Vec::from_iter(names.iter().map(|name| ConfigResource::new(kind, name)));
    let all = admin
        .describe_configs(&resources, DescribeConfigsOptions::default())
        .await;
    all.into_iter().map(|(_, configs)| configs).collect()
}

pub(crate) fn setting<'a>(configs: &'a [ConfigEntry], name: &str) -> Option<&'a str> {
    configs.iter().find(|entry| entry.name == name)?.value.as_deref()
}

pub(crate) async fn acls(admin: &Admin) -> Result<BTreeSet<AclBinding>> {
    Ok(kt_ops::plan::acls::all_acls(admin).await?)
}

fn applies(acl: &AclBinding, topic: &str) -> bool {
    let pattern = &acl.pattern;
    pattern.resource_type == AclResourceType::Topic
        && match pattern.pattern_type {
            PatternType::Prefixed => topic.starts_with(&pattern.name),
            _ => pattern.name == topic || pattern.name == "*",
        }
}

pub(crate) async fn inventory(admin: &Admin, names: &[String], with: With, tell: &dyn Fn(&str)) -> Result<Inventory> {
    for name in names {
        kt_formats::topic_name::validate(name).map_err(refused)?;
    }
    let mut topics = Vec::new();
    let described = admin.describe_topics(names, false).await;
    for ((name, topic), configs) in described
        .into_iter()
        .zip(configs(admin, ResourceType::Topic, names).await)
    {
        let topic = topic.map_err(|e| match e.code {
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => refused(format!("the source has no topic '{name}'")),
            _ => e.into(),
        })?;
        let configs = if with.configs {
            configs?
        } else {
            configs.unwrap_or_default()
        };
        let own = configs
            .iter()
            .filter(|entry| entry.source == ConfigSource::DynamicTopicConfig);
        topics.push(Topic {
            name,
            id: topic.topic_id,
            partitions: vec![0..0; topic.partitions.len()],
            max_message_bytes: setting(&configs, "max.message.bytes").and_then(|bytes| bytes.parse().ok()),
            configs: with
                .configs
                .then(|| own.filter_map(|e| Some((e.name.clone(), e.value.clone()?))).collect()),
            groups: with.groups.then(Groups::new),
            ..Topic::default()
        });
    }
    if with.acls {
        let all = acls(admin).await?;
        for topic in &mut topics {
            let entries = all
                .iter()
                .filter(|acl| applies(acl, &topic.name))
                .map(|acl| acl.entry.clone());
            topic.acls = Some(BTreeSet::from_iter(entries).into_iter().collect());
        }
    }
    read_groups(admin, &mut topics).await?;
    let ask = async |spec, isolation| offsets(admin, partitions_of(&topics), spec, isolation).await;
    let highest = ask(OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await?;
    let ends = ask(OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?;
    let firsts = ask(OffsetSpec::Earliest, IsolationLevel::ReadCommitted).await?;
    let open = Vec::from_iter(partitions_of(&topics).filter(|tp| ends[tp] < highest[tp]));
    if !open.is_empty() {
        tell(&format!(
            "in {}, the records from an open transaction on are not committed yet",
            waits::list("partition", &open)
        ));
    }
    for topic in &mut topics {
        topic.partitions = offsets_of(topic)
            .map(|(tp, _)| firsts[&tp].min(ends[&tp])..ends[&tp])
            .collect();
    }
    let origin = admin.cluster().await?.cluster_id.clone().unwrap_or_default();
    Ok(Inventory { origin, topics })
}

/// Reads the committed offsets anew, for the topics that have groups.
pub(crate) async fn read_groups(admin: &Admin, topics: &mut [Topic]) -> Result {
    let mut wanted: BTreeMap<&str, &mut Groups> = topics
        .iter_mut()
        .filter_map(|topic| Some((topic.name.as_str(), topic.groups.as_mut()?)))
        .collect();
    if wanted.is_empty() {
        return Ok(());
    }
    let listed = groups::list(admin, Kind::Consumer, Vec::new(), Vec::new()).await?;
    let all = Vec::from_iter(listed.into_iter().map(|group| (group.group_id, None)));
    for (group, offsets) in admin.list_group_offsets(&all, false).await {
        let offsets = match offsets {
            Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => continue,
            offsets => offsets?,
        };
        for (partition, committed) in offsets {
            if let (Some(groups), Some(committed)) = (wanted.get_mut(&*partition.topic), committed) {
                groups
                    .entry(group.clone())
                    .or_default()
                    .insert(partition.partition, committed.offset);
            }
        }
    }
    Ok(())
}

/// Whether the topics are still those of the inventory. If not, the offsets of groups may be about others.
pub(crate) async fn are_unchanged(admin: &Admin, topics: &[Topic]) -> bool {
    let names = Vec::from_iter(topics.iter().map(|topic| topic.name.clone()));
    let described = admin.describe_topics(&names, false).await;
    let is_other = |(topic, (_, now)): (&Topic, &(String, Result<TopicDescription, ApiError>))| {
        now.as_ref().is_ok_and(|now| topic.differs_from(now.topic_id))
    };
    !topics.iter().zip(&described).any(is_other)
}

/// The names of the configs that the cluster's topics can have, if it tells. `new` is a topic that is about to be created.
pub(crate) async fn config_names(admin: &Admin, new: &str) -> Option<BTreeSet<String>> {
    if let Some(names) = admin.topic_config_names(new).await {
        return Some(names);
    }
    // Before Kafka 2.4.
    let any = admin.list_topics(true).await.ok()?.pop()?.name;
    let configs = configs(admin, ResourceType::Topic, &[any]).await.pop()?.ok()?;
    Some(configs.into_iter().map(|entry| entry.name).collect())
}
