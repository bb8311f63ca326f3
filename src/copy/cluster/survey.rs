//! Asks a cluster what it has.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use kt_client::admin::{
    AclBinding, AclResourceType, Admin, ConfigEntry, ConfigSource, IsolationLevel, ListGroupsOptions, OffsetSpec,
    ResourceType, TopicDescription,
};
use kt_client::{ApiError, wording};
use kt_formats::TopicPartition;
use kt_formats::check::Truth;
use kt_formats::wire::ErrorCode;
pub(crate) use kt_ops::configs::{configs, setting};
use kt_ops::lag::Visibility;
pub(crate) use kt_ops::storage::{describe_new, offsets};

use crate::error::{Error, Result, refused};
use crate::inventory::{Cleanup, Facts, Groups, Inventory, Topic, With};
use crate::transfer::source::{Source, offsets_of};

fn partitions_of(topics: &[Topic]) -> impl Iterator<Item = TopicPartition> + use<'_> {
    topics.iter().flat_map(offsets_of).map(|(partition, _)| partition)
}

/// The first record at or after a time, or else the end.
pub(crate) async fn offsets_at(admin: &Admin, topics: &[Topic], ms: i64) -> Result<HashMap<TopicPartition, i64>> {
    let spec = OffsetSpec::Timestamp(ms.max(0));
    let with_records = topics
        .iter()
        .flat_map(offsets_of)
        .filter(|(_, offsets)| offsets.end > 0)
        .map(|(partition, _)| partition);
    let found = offsets(admin, with_records, spec, IsolationLevel::ReadCommitted).await?;
    let start = |(partition, offsets): (TopicPartition, std::ops::Range<i64>)| {
        let found = found.get(&partition).copied().filter(|offset| *offset >= 0);
        (partition, found.unwrap_or(offsets.end))
    };
    Ok(topics.iter().flat_map(offsets_of).map(start).collect())
}

pub(crate) async fn acls(admin: &Admin) -> Result<BTreeSet<AclBinding>> {
    Ok(kt_ops::plan::acls::all_acls(admin).await?)
}

fn overrides(configs: &[ConfigEntry]) -> BTreeMap<String, String> {
    let of_topic = configs
        .iter()
        .filter(|entry| entry.source == ConfigSource::DynamicTopicConfig);
    of_topic
        .filter_map(|entry| Some((entry.name.clone(), entry.value.clone()?)))
        .collect()
}

fn cleanup(configs: &[ConfigEntry]) -> Option<Cleanup> {
    let policy = setting(configs, "cleanup.policy")?;
    let tombstone_ms = setting(configs, "delete.retention.ms").and_then(|ms| ms.parse().ok());

    Some(Cleanup {
        expires: policy.contains("delete"),
        tombstone_ms: if policy.contains("compact") { tombstone_ms } else { None },
    })
}

/// Returns false if the source has not responded. A topic that is gone keeps its configs.
pub(crate) async fn reread_configs(admin: &Admin, topics: &mut [Topic], facts: &mut [Facts]) -> bool {
    let names: Vec<_> = topics.iter().map(|topic| topic.name.clone()).collect();
    let described = configs(admin, ResourceType::Topic, &names).await;

    // A namesake has other configs than the records were written with.
    if !are_unchanged(admin, topics).await {
        return false;
    }

    for ((topic, facts), configs) in topics.iter_mut().zip(facts).zip(described) {
        match configs {
            Ok(configs) => {
                facts.cleanup = cleanup(&configs);
                topic.max_message_bytes = setting(&configs, "max.message.bytes").and_then(|bytes| bytes.parse().ok());
                if topic.configs.is_some() {
                    topic.configs = Some(overrides(&configs));
                }
            }
            Err(e) if e.is_retriable() && e.code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => return false,
            Err(_) => {}
        }
    }
    true
}

/// Those whose leader does not respond within the client's timeout.
pub(crate) async fn offline(admin: &Admin, partitions: &BTreeSet<TopicPartition>) -> BTreeSet<TopicPartition> {
    let lookups: Vec<_> = partitions
        .iter()
        .map(|partition| (partition.clone(), OffsetSpec::Latest))
        .collect();
    let ends = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;

    ends.into_iter()
        .filter(|(_, end)| end.as_ref().is_err_and(ApiError::is_retriable))
        .map(|(partition, _)| partition)
        .collect()
}

/// The `offline` partitions count as empty.
pub(crate) async fn inventory(
    admin: &Admin,
    names: &[String],
    with: With,
    offline: &BTreeSet<TopicPartition>,
    tell: &dyn Fn(&str),
) -> Result<Inventory> {
    for name in names {
        kt_formats::topic_name::validate(name).map_err(refused)?;
    }
    let mut topics = Vec::new();
    let (described, configs) = tokio::join!(
        admin.describe_topics(names, false),
        configs(admin, ResourceType::Topic, names)
    );
    for ((name, topic), configs) in described.into_iter().zip(configs) {
        let topic = topic.map_err(|e| match e.code {
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {
                Error::of_topic(&name, format!("the source has no topic '{name}'"))
            }
            _ => e.into(),
        })?;
        let configs = if with.configs {
            configs?
        } else {
            configs.unwrap_or_default()
        };

        topics.push(Topic {
            name,
            id: topic.topic_id,
            partitions: vec![0..0; topic.partitions.len()],
            max_message_bytes: setting(&configs, "max.message.bytes").and_then(|bytes| bytes.parse().ok()),
            configs: with.configs.then(|| overrides(&configs)),
            groups: with.groups.then(Groups::new),
            ..Topic::default()
        });
    }
    if with.acls {
        let all = acls(admin).await?;
        for topic in &mut topics {
            let entries = all
                .iter()
                .filter(|acl| kt_ops::plan::acls::covers(&acl.pattern, AclResourceType::Topic, &topic.name))
                .map(|acl| acl.entry.clone());
            topic.acls = Some(BTreeSet::from_iter(entries).into_iter().collect());
        }
    }
    read_groups(admin, &mut topics).await?;

    let ask = async |spec, isolation| {
        let online = partitions_of(&topics).filter(|partition| !offline.contains(partition));
        let mut found = offsets(admin, online, spec, isolation).await?;

        found.extend(offline.iter().map(|partition| (partition.clone(), 0)));
        Ok::<_, Error>(found)
    };
    let highest = ask(OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await?;
    let (ends, firsts) = tokio::try_join!(
        ask(OffsetSpec::Latest, IsolationLevel::ReadCommitted),
        ask(OffsetSpec::Earliest, IsolationLevel::ReadCommitted)
    )?;
    let open = Vec::from_iter(partitions_of(&topics).filter(|tp| ends[tp] < highest[tp]));
    if !open.is_empty() {
        tell(&format!(
            "in {}, the records from an open transaction on are not committed yet",
            wording::list("partition", &open)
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

pub(crate) async fn facts(admin: &Admin, topics: &[Topic]) -> Result<Vec<Facts>> {
    let names = Vec::from_iter(topics.iter().map(|topic| topic.name.clone()));
    let all = configs(admin, ResourceType::Topic, &names).await.into_iter();
    let mut facts = Vec::from_iter(all.map(|configs| Facts {
        cleanup: configs.ok().as_deref().and_then(cleanup),
        ..Facts::default()
    }));
    read_share_groups(admin, topics, &mut facts).await?;
    read_offset_metadata(admin, topics, &mut facts).await?;
    Ok(facts)
}

async fn list_groups(admin: &Admin, protocols: &[&str]) -> Result<Vec<String>> {
    let all = admin
        .list_groups(&ListGroupsOptions::default())
        .await?
        .all()?
        .into_iter();
    Ok(all
        .filter(|group| protocols.contains(&group.protocol.as_str()))
        .map(|group| group.group_id)
        .collect())
}

/// Reads the start offsets anew, for the topics that have groups.
pub(crate) async fn read_share_groups(admin: &Admin, topics: &[Topic], facts: &mut [Facts]) -> Result {
    let wanted = topics.iter().zip(facts).filter(|(topic, _)| topic.groups.is_some());
    let mut wanted = BTreeMap::from_iter(wanted.map(|(topic, facts)| (topic.name.as_str(), &mut facts.share_groups)));
    if wanted.is_empty() {
        return Ok(());
    }
    for (group, offsets) in admin
        .list_share_group_offsets(&list_groups(admin, &["share"]).await?)
        .await
    {
        for (partition, start) in offsets? {
            if let (Some(groups), Some(start)) = (wanted.get_mut(&*partition.topic), start) {
                groups
                    .entry(group.clone())
                    .or_default()
                    .insert(partition.partition, start.start_offset);
            }
        }
    }
    Ok(())
}

/// Reads the metadata of the offsets that `topics` have. That of an offset which has moved since is omitted.
pub(crate) async fn read_offset_metadata(admin: &Admin, topics: &[Topic], facts: &mut [Facts]) -> Result {
    let indexes: HashMap<&str, usize> = topics.iter().map(|topic| topic.name.as_str()).zip(0..).collect();
    let groups: BTreeSet<&String> = topics
        .iter()
        .flat_map(|topic| &topic.groups)
        .flat_map(Groups::keys)
        .collect();
    let requests: Vec<_> = groups.into_iter().map(|group| (group.clone(), None)).collect();

    facts.iter_mut().for_each(|facts| facts.offset_metadata.clear());

    for (group, offsets) in admin.list_group_offsets(&requests, false).await {
        let offsets = match offsets {
            Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => continue,
            offsets => offsets?,
        };

        for (partition, committed) in offsets {
            let (Some(&index), Some(committed)) = (indexes.get(&*partition.topic), committed) else {
                continue;
            };

            let surveyed = topics[index]
                .groups
                .as_ref()
                .and_then(|groups| groups.get(&group)?.get(&partition.partition));
            if surveyed == Some(&committed.offset) && !committed.metadata.is_empty() {
                let of_group = facts[index].offset_metadata.entry(group.clone()).or_default();
                of_group.insert(partition.partition, committed.metadata);
            }
        }
    }
    Ok(())
}

/// Why the groups of the source may be incomplete. Brokers silently omit those that the user may not describe.
pub(crate) async fn hidden_groups(source: &Source, topics: &[Topic]) -> Result<Option<&'static str>> {
    let Some(admin) = source.admin() else {
        return Ok(None);
    };
    if topics.iter().all(|topic| topic.groups.is_none()) {
        return Ok(None);
    }

    match Visibility::lists_all_groups(admin).await {
        Truth::Yes => Ok(None),
        Truth::No => Ok(Some(
            "the source may have groups that this user is not allowed to describe; grant Describe on all groups",
        )),
        Truth::Unknown(e) => Err(e.into()),
    }
}

/// The partitions in which an open transaction still holds back records at the end that was surveyed.
pub(crate) async fn blocked_partitions(admin: &Admin, topic: &Topic) -> Result<Vec<TopicPartition>> {
    let ends = async |isolation| {
        offsets(
            admin,
            partitions_of(std::slice::from_ref(topic)),
            OffsetSpec::Latest,
            isolation,
        )
        .await
    };
    let high_watermarks = ends(IsolationLevel::ReadUncommitted).await?;
    let stable = ends(IsolationLevel::ReadCommitted).await?;

    let blocked = offsets_of(topic)
        .filter(|(partition, surveyed)| stable[partition] == surveyed.end && surveyed.end < high_watermarks[partition]);
    Ok(blocked.map(|(partition, _)| partition).collect())
}

/// The topics of a target, with their ids and offsets. One that is missing has no partitions.
pub(crate) async fn copies(admin: &Admin, names: &[String], found: &[Option<TopicDescription>]) -> Result<Vec<Topic>> {
    let topic = |(name, found): (&String, &Option<TopicDescription>)| Topic {
        name: name.clone(),
        id: found.as_ref().map(|found| found.topic_id).unwrap_or_default(),
        partitions: vec![0..0; found.as_ref().map_or(0, |found| found.partitions.len())],
        ..Topic::default()
    };
    let mut topics = Vec::from_iter(names.iter().zip(found).map(topic));
    let ask = async |spec| offsets(admin, partitions_of(&topics), spec, IsolationLevel::ReadUncommitted).await;
    let (firsts, ends) = tokio::try_join!(ask(OffsetSpec::Earliest), ask(OffsetSpec::Latest))?;
    for topic in &mut topics {
        topic.partitions = offsets_of(topic).map(|(tp, _)| firsts[&tp]..ends[&tp]).collect();
    }
    Ok(topics)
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
    // The offsets of a streams group are stored like those of a consumer group.
    let all = Vec::from_iter(
        list_groups(admin, &["", "consumer", "streams"])
            .await?
            .into_iter()
            .map(|group| (group, None)),
    );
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
