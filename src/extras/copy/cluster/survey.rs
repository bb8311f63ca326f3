//! Reads the state of a cluster that a copy needs: topics, offsets, configs, ACLs and the committed offsets of groups.
//!
//! [`inventory`] reads the source's topics when a copy is planned, and [`copies`] reads the target's. A copy that keeps
//! running refreshes parts of that state with the `read_*` functions.
//!
//! A topic is described by a `Topic` and by `TopicDetails`, which has its cleanup policy, share groups and offset
//! metadata. The slices `topics` and `details` are in the same order.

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
use crate::inventory::{Cleanup, Groups, Inventory, Topic, TopicDetails, With};
use crate::transfer::source::{Source, offsets_of};

fn names_of(topics: &[Topic]) -> Vec<String> {
    topics.iter().map(|topic| topic.name.clone()).collect()
}

fn partitions_of(topics: &[Topic]) -> impl Iterator<Item = TopicPartition> + use<'_> {
    topics.iter().flat_map(offsets_of).map(|(partition, _)| partition)
}

/// Returns for each partition the offset of the first record at or after a time, or its end if there is no such record.
pub(crate) async fn offsets_at(admin: &Admin, topics: &[Topic], ms: i64) -> Result<HashMap<TopicPartition, i64>> {
    let spec = OffsetSpec::Timestamp(ms.max(0));
    let with_records = topics
        .iter()
        .flat_map(offsets_of)
        .filter(|(_, offsets)| offsets.end > 0)
        .map(|(partition, _)| partition);
    let found = offsets(admin, with_records, spec, IsolationLevel::ReadCommitted).await?;

    let mut starts = HashMap::new();
    for (partition, offsets) in topics.iter().flat_map(offsets_of) {
        let start = found.get(&partition).copied().filter(|offset| *offset >= 0);
        starts.insert(partition, start.unwrap_or(offsets.end));
    }
    Ok(starts)
}

pub(crate) async fn acls(admin: &Admin) -> Result<BTreeSet<AclBinding>> {
    Ok(kt_ops::plan::acls::all_acls(admin).await?)
}

/// Returns the configs that are set on the topic itself, rather than inherited from the broker.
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

/// Updates the configs in `topics` and `details`. Returns false if they may be stale, because the source has not
/// responded or a topic was recreated. A deleted topic keeps its last configs.
pub(crate) async fn reread_configs(admin: &Admin, topics: &mut [Topic], details: &mut [TopicDetails]) -> bool {
    let described = configs(admin, ResourceType::Topic, &names_of(topics)).await;

    // The configs of a recreated topic do not apply to the records that were copied from the old one.
    if !are_unchanged(admin, topics).await {
        return false;
    }

    for ((topic, details), configs) in topics.iter_mut().zip(details).zip(described) {
        match configs {
            Ok(configs) => {
                details.cleanup = cleanup(&configs);
                topic.max_message_bytes = setting(&configs, "max.message.bytes").and_then(|bytes| bytes.parse().ok());
                if topic.configs.is_some() {
                    topic.configs = Some(overrides(&configs));
                }
            }
            // The topic was deleted, so it keeps its last configs. Kafka counts this error as retriable.
            Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {}
            Err(e) if e.is_retriable() => return false,
            // Another attempt would not describe the configs either, so the topic keeps its last ones.
            Err(_) => {}
        }
    }
    true
}

/// Returns the partitions whose leader does not respond within the client's timeout.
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

/// Reads the named topics, with the configs, ACLs and groups that `with` selects. The `offline` partitions count as
/// empty.
pub(crate) async fn inventory(
    admin: &Admin,
    names: &[String],
    with: With,
    offline: &BTreeSet<TopicPartition>,
    notify: &dyn Fn(&str),
) -> Result<Inventory> {
    for name in names {
        kt_formats::topic_name::validate(name).map_err(refused)?;
    }

    let mut topics = describe_topics(admin, names, with).await?;
    if with.acls {
        read_acls(admin, &mut topics).await?;
    }
    read_groups(admin, &mut topics).await?;
    read_offsets(admin, &mut topics, offline, notify).await?;

    let origin = admin.cluster().await?.cluster_id.clone().unwrap_or_default();
    Ok(Inventory { origin, topics })
}

/// Reads the ids, partition counts and configs of topics. Their offsets and groups are still empty.
async fn describe_topics(admin: &Admin, names: &[String], with: With) -> Result<Vec<Topic>> {
    let (described, configs) = tokio::join!(
        admin.describe_topics(names, false),
        configs(admin, ResourceType::Topic, names)
    );

    let mut topics = Vec::new();
    for ((name, topic), configs) in described.into_iter().zip(configs) {
        let topic = topic.map_err(|e| match e.code {
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {
                Error::of_topic(&name, format!("the source has no topic '{name}'"))
            }
            _ => e.into(),
        })?;

        // If configs are not copied, they only supply `max.message.bytes`, and the copy can do without that.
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
    Ok(topics)
}

async fn read_acls(admin: &Admin, topics: &mut [Topic]) -> Result {
    let bindings = acls(admin).await?;

    for topic in topics {
        let entries: BTreeSet<_> = bindings
            .iter()
            .filter(|acl| kt_ops::plan::acls::covers(&acl.pattern, AclResourceType::Topic, &topic.name))
            .map(|acl| acl.entry.clone())
            .collect();
        topic.acls = Some(entries.into_iter().collect());
    }
    Ok(())
}

/// Sets the offsets of each partition, from its log start offset to its last stable offset.
async fn read_offsets(
    admin: &Admin,
    topics: &mut [Topic],
    offline: &BTreeSet<TopicPartition>,
    notify: &dyn Fn(&str),
) -> Result {
    let list_offsets = async |spec, isolation| {
        let online = partitions_of(topics).filter(|partition| !offline.contains(partition));
        let mut found = offsets(admin, online, spec, isolation).await?;

        found.extend(offline.iter().map(|partition| (partition.clone(), 0)));
        Ok::<_, Error>(found)
    };

    // The high watermarks are read first, so that records which arrive in between do not look like an open transaction.
    let high_watermarks = list_offsets(OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await?;
    let (ends, starts) = tokio::try_join!(
        list_offsets(OffsetSpec::Latest, IsolationLevel::ReadCommitted),
        list_offsets(OffsetSpec::Earliest, IsolationLevel::ReadCommitted)
    )?;

    let with_open_transaction: Vec<_> = partitions_of(topics)
        .filter(|partition| ends[partition] < high_watermarks[partition])
        .collect();
    if !with_open_transaction.is_empty() {
        notify(&format!(
            "in {}, the records from an open transaction on are not committed yet",
            wording::list("partition", &with_open_transaction)
        ));
    }

    for topic in topics {
        // The starts and the ends come from separate requests, so a start may have passed its end in between.
        topic.partitions = offsets_of(topic)
            .map(|(partition, _)| starts[&partition].min(ends[&partition])..ends[&partition])
            .collect();
    }
    Ok(())
}

/// Reads the cleanup policy, the share groups and the offset metadata of each topic.
pub(crate) async fn facts(admin: &Admin, topics: &[Topic]) -> Result<Vec<TopicDetails>> {
    let described = configs(admin, ResourceType::Topic, &names_of(topics)).await;
    let mut details: Vec<_> = described
        .into_iter()
        .map(|configs| TopicDetails {
            cleanup: configs.ok().as_deref().and_then(cleanup),
            ..TopicDetails::default()
        })
        .collect();

    read_share_groups(admin, topics, &mut details).await?;
    read_offset_metadata(admin, topics, &mut details).await?;
    Ok(details)
}

/// Returns the ids of the groups that have one of these protocol types.
async fn list_groups(admin: &Admin, protocols: &[&str]) -> Result<Vec<String>> {
    let groups = admin.list_groups(&ListGroupsOptions::default()).await?.all()?;
    Ok(groups
        .into_iter()
        .filter(|group| protocols.contains(&group.protocol.as_str()))
        .map(|group| group.group_id)
        .collect())
}

/// Updates the start offsets of share groups, in the topics whose groups are copied.
pub(crate) async fn read_share_groups(admin: &Admin, topics: &[Topic], details: &mut [TopicDetails]) -> Result {
    let mut groups_by_topic: BTreeMap<_, _> = topics
        .iter()
        .zip(details)
        .filter(|(topic, _)| topic.groups.is_some())
        .map(|(topic, details)| (topic.name.as_str(), &mut details.share_groups))
        .collect();
    if groups_by_topic.is_empty() {
        return Ok(());
    }

    let share_groups = list_groups(admin, &["share"]).await?;
    for (group, offsets) in admin.list_share_group_offsets(&share_groups).await {
        for (partition, start) in offsets? {
            if let Some(start) = start
                && let Some(groups) = groups_by_topic.get_mut(&*partition.topic)
            {
                groups
                    .entry(group.clone())
                    .or_default()
                    .insert(partition.partition, start.start_offset);
            }
        }
    }
    Ok(())
}

/// Reads the metadata of the committed offsets in `topics`. If a group has committed another offset since, its metadata
/// is omitted.
pub(crate) async fn read_offset_metadata(admin: &Admin, topics: &[Topic], details: &mut [TopicDetails]) -> Result {
    let indexes: HashMap<&str, usize> = topics.iter().map(|topic| topic.name.as_str()).zip(0..).collect();
    let groups: BTreeSet<&String> = topics
        .iter()
        .flat_map(|topic| &topic.groups)
        .flat_map(Groups::keys)
        .collect();
    let requests: Vec<_> = groups.into_iter().map(|group| (group.clone(), None)).collect();

    for topic_details in details.iter_mut() {
        topic_details.offset_metadata.clear();
    }

    for (group, offsets) in admin.list_group_offsets(&requests, false).await {
        let offsets = match offsets {
            Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => continue,
            offsets => offsets?,
        };

        for (partition, committed) in offsets {
            let Some(committed) = committed else { continue };
            let Some(&index) = indexes.get(&*partition.topic) else {
                continue;
            };
            let Some(groups) = &topics[index].groups else { continue };

            let offset_read_earlier = groups.get(&group).and_then(|offsets| offsets.get(&partition.partition));
            if offset_read_earlier == Some(&committed.offset) && !committed.metadata.is_empty() {
                let of_group = details[index].offset_metadata.entry(group.clone()).or_default();
                of_group.insert(partition.partition, committed.metadata);
            }
        }
    }
    Ok(())
}

/// Returns a warning if the source may have more groups than it lists. Brokers silently omit the groups that the user
/// is not authorized to describe.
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

/// The partitions in which an open transaction still holds back records at the end offset that `topic` has.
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
    let last_stable_offsets = ends(IsolationLevel::ReadCommitted).await?;

    let mut blocked = Vec::new();
    for (partition, offsets_read_earlier) in offsets_of(topic) {
        let end = offsets_read_earlier.end;
        if last_stable_offsets[&partition] == end && end < high_watermarks[&partition] {
            blocked.push(partition);
        }
    }
    Ok(blocked)
}

/// Reads the offsets of the target's topics, which are the copies of the source's. `found` has a description for each
/// of `names`, or `None` if the target lacks that topic. Such a topic has no partitions in the result.
pub(crate) async fn copies(admin: &Admin, names: &[String], found: &[Option<TopicDescription>]) -> Result<Vec<Topic>> {
    let mut topics = Vec::new();
    for (name, found) in names.iter().zip(found) {
        let mut topic = Topic {
            name: name.clone(),
            ..Topic::default()
        };
        if let Some(found) = found {
            topic.id = found.topic_id;
            topic.partitions = vec![0..0; found.partitions.len()];
        }
        topics.push(topic);
    }

    let list_offsets = async |spec| offsets(admin, partitions_of(&topics), spec, IsolationLevel::ReadUncommitted).await;
    let (starts, ends) = tokio::try_join!(list_offsets(OffsetSpec::Earliest), list_offsets(OffsetSpec::Latest))?;

    for topic in &mut topics {
        topic.partitions = offsets_of(topic)
            .map(|(partition, _)| starts[&partition]..ends[&partition])
            .collect();
    }
    Ok(topics)
}

/// Updates the committed offsets, in the topics whose groups are copied.
pub(crate) async fn read_groups(admin: &Admin, topics: &mut [Topic]) -> Result {
    let mut groups_by_topic: BTreeMap<&str, &mut Groups> = topics
        .iter_mut()
        .filter_map(|topic| Some((topic.name.as_str(), topic.groups.as_mut()?)))
        .collect();
    if groups_by_topic.is_empty() {
        return Ok(());
    }

    // The empty protocol is that of a group whose consumers commit offsets without joining it. The offsets of a streams
    // group are stored like those of a consumer group.
    let groups = list_groups(admin, &["", "consumer", "streams"]).await?;
    let requests: Vec<_> = groups.into_iter().map(|group| (group, None)).collect();

    for (group, offsets) in admin.list_group_offsets(&requests, false).await {
        let offsets = match offsets {
            Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => continue,
            offsets => offsets?,
        };
        for (partition, committed) in offsets {
            if let Some(committed) = committed
                && let Some(groups) = groups_by_topic.get_mut(&*partition.topic)
            {
                groups
                    .entry(group.clone())
                    .or_default()
                    .insert(partition.partition, committed.offset);
            }
        }
    }
    Ok(())
}

/// Returns false if one of the topics was recreated. Offsets and configs that were just read may then belong to the new
/// topic.
pub(crate) async fn are_unchanged(admin: &Admin, topics: &[Topic]) -> bool {
    let described = admin.describe_topics(&names_of(topics), false).await;

    for (topic, (_, current)) in topics.iter().zip(&described) {
        if let Ok(current) = current
            && topic.differs_from(current.topic_id)
        {
            return false;
        }
    }
    true
}

/// Returns the names of all topic configs that the cluster supports, if it reports them. `new` names a topic that is
/// about to be created.
pub(crate) async fn config_names(admin: &Admin, new: &str) -> Option<BTreeSet<String>> {
    if let Some(names) = admin.topic_config_names(new).await {
        return Some(names);
    }

    // Before Kafka 2.4, the names have to be taken from the configs of an existing topic.
    let existing = admin.list_topics(true).await.ok()?.pop()?.name;
    let configs = configs(admin, ResourceType::Topic, &[existing]).await.pop()?.ok()?;
    Some(configs.into_iter().map(|entry| entry.name).collect())
}
