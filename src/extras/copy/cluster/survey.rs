//! Reads the state of a cluster that a copy needs: topics, offsets, configs, ACLs and the committed offsets of groups.
//!
//! [`snapshot`] reads the source's topics when a copy is planned, and [`copies`] reads the target's. A copy that keeps
//! running refreshes parts of that state.
//!
//! A topic is described by a `Topic` and by `TopicDetails`, which has its cleanup policy, replication factor, share
//! groups and offset metadata. The slices `topics` and `details` are in the same order.

use std::collections::{BTreeMap, BTreeSet, HashMap};

pub(crate) use kt_changes::configs::{configs, setting};
use kt_client::admin::{
    AclBinding, AclOperation, Admin, ConfigEntry, ConfigSource, IsolationLevel, ListGroupsOptions, OffsetSpec,
    ResourceType, TopicDescription,
};
use kt_client::{ApiError, wording};
use kt_common::visibility::Visibility;
use kt_formats::TopicPartition;
use kt_formats::check::Truth;
use kt_formats::wire::ErrorCode;
pub(crate) use kt_records::storage::{describe_new, offsets};

use super::configs::{LOG_APPEND_TIME, MIN_ISR, TIMESTAMP_TYPE, cleanup_configs};
use super::open_transactions;
use crate::error::{Error, Result, refused};
use crate::inventory::{Cleanup, Groups, Inventory, Snapshot, Topic, TopicDetails, With};
use crate::transfer::source::{Cluster, Source, offsets_of};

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
    Ok(kt_common::visibility::all_acls(admin).await?)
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

/// See [`TopicDetails::inherited_configs`].
fn inherited(configs: &[ConfigEntry]) -> BTreeMap<String, String> {
    let mut inherited = BTreeMap::new();

    for entry in configs {
        let Some(value) = &entry.value else { continue };
        let is_notable = match entry.name.as_str() {
            MIN_ISR => value != "1",
            TIMESTAMP_TYPE => value == LOG_APPEND_TIME,
            _ => false,
        };
        if is_notable && entry.source != ConfigSource::DynamicTopicConfig {
            inherited.insert(entry.name.clone(), value.clone());
        }
    }
    inherited
}

/// The lowest number of replicas among a topic's partitions.
pub(crate) fn replication_factor(topic: &TopicDescription) -> Option<i16> {
    let lowest = topic.partitions.iter().map(|state| state.replicas.len()).min()?;
    i16::try_from(lowest).ok().filter(|factor| *factor > 0)
}

/// Whether the user is authorized for an operation, as far as the broker has reported that.
pub(crate) fn allows(topic: &TopicDescription, operation: AclOperation) -> bool {
    // There is one bit for each operation. The value is `i32::MIN` if the broker does not report them.
    let has_bit = |operation: AclOperation| topic.authorized_operations & (1 << operation as i8) != 0;
    topic.authorized_operations == i32::MIN || has_bit(operation) || has_bit(AclOperation::All)
}

fn denial(topic: &str, operation: &str) -> String {
    format!(
        "you are not authorized for {operation} on topic {topic} of the source; grant that, or skip the topic with \
         --exclude"
    )
}

/// Returns the reason for each of these topics that the user is not authorized to read.
pub(crate) async fn unreadable(admin: &Admin, names: &[String]) -> BTreeMap<String, String> {
    let with_authorized_operations = true;
    let mut reasons = BTreeMap::new();

    for (name, described) in admin.describe_topics(names, with_authorized_operations).await {
        let is_denied = match described {
            Ok(topic) => !allows(&topic, AclOperation::Read),
            Err(e) => e.code == ErrorCode::TOPIC_AUTHORIZATION_FAILED,
        };
        if is_denied {
            reasons.insert(name.clone(), denial(&name, "Read"));
        }
    }
    reasons
}

/// Returns the log start offsets that the leaders report.
pub(crate) async fn log_starts(admin: &Admin, partitions: &[TopicPartition]) -> HashMap<TopicPartition, i64> {
    let lookups: Vec<_> = partitions
        .iter()
        .map(|partition| (partition.clone(), OffsetSpec::Earliest))
        .collect();
    let starts = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;

    starts
        .into_iter()
        .filter_map(|(partition, start)| Some((partition, start.ok()?.offset)))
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
                details.cleanup_configs = cleanup_configs(&configs);
                topic.max_message_bytes = setting(&configs, "max.message.bytes").and_then(|bytes| bytes.parse().ok());
                if topic.configs.is_some() {
                    topic.configs = Some(overrides(&configs));
                    details.inherited_configs = inherited(&configs);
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

/// What [`snapshot`] reads.
pub(crate) struct Request<'a> {
    pub names: &'a [String],
    pub with: With,
    /// These partitions count as empty.
    pub offline: &'a BTreeSet<TopicPartition>,
    /// Whether the ends must include all that the groups have written before they committed their offsets.
    pub waits_for_transactions: bool,
}

/// Reads the named topics, with the configs, ACLs and groups that are requested.
///
/// An application writes its results before it commits the offsets of their input. So the offsets of groups are read
/// first, and the ends of the partitions after them. A group that resumes in the copy then may repeat work, but never
/// skips an input whose results the copy lacks.
pub(crate) async fn snapshot(cluster: &Cluster, request: Request<'_>, notify: &dyn Fn(&str)) -> Result<Snapshot> {
    let admin = &cluster.admin;
    for name in request.names {
        kt_formats::topic_name::validate(name).map_err(refused)?;
    }

    let (mut topics, mut details) = describe_topics(admin, request.names, request.with).await?;
    let mut all_acls = None;
    if request.with.acls || request.with.all {
        let acls = super::acls::read(admin, &mut topics, &mut details, request.with.acls).await?;
        all_acls = acls.into_known();
    }

    let without_configs = topics.iter().filter(|topic| topic.configs.is_none());
    let without_configs: Vec<_> = without_configs.map(|topic| &topic.name).collect();
    if request.with.all && !without_configs.is_empty() {
        notify(&format!(
            "skipping the configs of {}, for which you lack DescribeConfigs",
            wording::list("topic", &without_configs)
        ));
    }

    let online: Vec<_> = partitions_of(&topics)
        .filter(|partition| !request.offline.contains(partition))
        .collect();
    let list_offsets = async |spec, isolation| offsets(admin, online.iter().cloned(), spec, isolation).await;

    let mut denied_groups = Vec::new();

    // The high watermarks precede the last stable offsets, so that records which arrive in between do not look like
    // an open transaction.
    let (starts, high_watermarks) = if request.with.groups || request.with.all {
        // The starts precede the groups, so that the copy notices if Kafka Streams purges records beyond its offsets.
        let starts = list_offsets(OffsetSpec::Earliest, IsolationLevel::ReadCommitted).await?;
        denied_groups = read_groups(admin, &mut topics, &mut details).await?;
        (
            starts,
            list_offsets(OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await?,
        )
    } else {
        tokio::try_join!(
            list_offsets(OffsetSpec::Earliest, IsolationLevel::ReadCommitted),
            list_offsets(OffsetSpec::Latest, IsolationLevel::ReadUncommitted)
        )?
    };
    let mut ends = list_offsets(OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?;

    let mut held_back = Vec::new();
    let has_commits = topics
        .iter()
        .flat_map(|topic| &topic.groups)
        .any(|groups| !groups.is_empty())
        || details.iter().any(|details| !details.share_groups.is_empty());
    if request.waits_for_transactions && has_commits {
        held_back = open_transactions::wait(cluster, &high_watermarks, &mut ends, notify).await?;
    }

    let blocked = open_transactions::blocked(&high_watermarks, &ends);
    if !blocked.is_empty() {
        notify(&format!(
            "in {}, the records from an open transaction on are not committed yet",
            wording::list("partition", &blocked)
        ));
    }

    for topic in &mut topics {
        // The starts and the ends come from separate requests, so a start may be beyond its end.
        topic.partitions = offsets_of(topic)
            .map(|(partition, _)| match (starts.get(&partition), ends.get(&partition)) {
                (Some(&start), Some(&end)) => start.min(end)..end,
                _ => 0..0,
            })
            .collect();
    }

    let origin = admin.cluster().await?.cluster_id.clone().unwrap_or_default();
    Ok(Snapshot {
        inventory: Inventory { origin, topics },
        details,
        acls: all_acls,
        held_back,
        denied_groups,
    })
}

/// Reads the ids, partition counts and configs of topics. Their offsets and groups are still empty. The error names
/// all topics that are missing or hidden.
async fn describe_topics(admin: &Admin, names: &[String], with: With) -> Result<(Vec<Topic>, Vec<TopicDetails>)> {
    let (described, configs) = tokio::join!(
        admin.describe_topics(names, false),
        configs(admin, ResourceType::Topic, names)
    );

    let mut topics = Vec::new();
    let mut details = Vec::new();
    let mut unfit = BTreeMap::new();
    for ((name, topic), configs) in described.into_iter().zip(configs) {
        let topic = match topic {
            Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {
                unfit.insert(name.clone(), format!("the source has no topic '{name}'"));
                continue;
            }
            Err(e) if e.code == ErrorCode::TOPIC_AUTHORIZATION_FAILED => {
                unfit.insert(name.clone(), denial(&name, "Read"));
                continue;
            }
            topic => topic?,
        };

        let copies_configs = with.configs || (with.all && configs.is_ok());
        let configs = match configs {
            // If configs are not required, the copy can do without them.
            Err(e) if !with.configs && (!with.all || e.is_authorization()) => Vec::new(),
            Err(e) if e.code == ErrorCode::TOPIC_AUTHORIZATION_FAILED => {
                let operations = if unreadable(admin, std::slice::from_ref(&name)).await.is_empty() {
                    "DescribeConfigs"
                } else {
                    "Read and DescribeConfigs"
                };
                unfit.insert(name.clone(), denial(&name, operations));
                continue;
            }
            configs => configs?,
        };

        details.push(TopicDetails {
            cleanup: cleanup(&configs),
            replication_factor: replication_factor(&topic),
            cleanup_configs: cleanup_configs(&configs),
            inherited_configs: if copies_configs {
                inherited(&configs)
            } else {
                BTreeMap::new()
            },
            ..TopicDetails::default()
        });
        topics.push(Topic {
            name,
            id: topic.topic_id,
            partitions: vec![0..0; topic.partitions.len()],
            max_message_bytes: setting(&configs, "max.message.bytes").and_then(|bytes| bytes.parse().ok()),
            configs: copies_configs.then(|| overrides(&configs)),
            groups: (with.groups || with.all).then(Groups::new),
            ..Topic::default()
        });
    }

    if !unfit.is_empty() {
        return Err(Error::Topics(unfit));
    }
    Ok((topics, details))
}

/// Reads the cleanup policy, the share groups and the offset metadata of topics that were described earlier. If a group
/// has committed another offset since, its metadata is omitted.
pub(crate) async fn facts(admin: &Admin, topics: &[Topic]) -> Result<Vec<TopicDetails>> {
    let described = configs(admin, ResourceType::Topic, &names_of(topics)).await;
    let mut details: Vec<_> = described
        .into_iter()
        .map(|configs| TopicDetails {
            cleanup: configs.ok().as_deref().and_then(cleanup),
            ..TopicDetails::default()
        })
        .collect();

    let mut current = topics.to_vec();
    read_groups(admin, &mut current, &mut details).await?;

    for ((earlier, current), details) in topics.iter().zip(&current).zip(&mut details) {
        for (group, metadata) in &mut details.offset_metadata {
            let offset_in = |topic: &Topic, partition: &i32| topic.groups.as_ref()?.get(group)?.get(partition).copied();
            metadata.retain(|partition, _| offset_in(earlier, partition) == offset_in(current, partition));
        }
        details.offset_metadata.retain(|_, metadata| !metadata.is_empty());
    }
    Ok(details)
}

/// Replaces the offsets of all kinds of groups, and their metadata, in the topics whose groups are copied. Returns the
/// groups that the cluster lists, but that the user is not authorized to describe.
pub(crate) async fn read_groups(
    admin: &Admin,
    topics: &mut [Topic],
    details: &mut [TopicDetails],
) -> Result<Vec<String>> {
    let mut by_topic = HashMap::new();
    for (topic, details) in topics.iter_mut().zip(details) {
        if let Some(groups) = &mut topic.groups {
            groups.clear();
            details.share_groups.clear();
            details.offset_metadata.clear();
            by_topic.insert(topic.name.as_str(), (groups, details));
        }
    }

    let mut denied = Vec::new();
    if by_topic.is_empty() {
        return Ok(denied);
    }

    let mut requests = Vec::new();
    let mut share_groups = Vec::new();
    for group in admin.list_groups(&ListGroupsOptions::default()).await?.all()? {
        match group.protocol.as_str() {
            // The empty protocol is that of a group whose consumers commit offsets without joining it.
            "" | "consumer" | "streams" => requests.push((group.group_id, None)),
            "share" => share_groups.push(group.group_id),
            _ => {}
        }
    }

    for (group, offsets) in admin.list_group_offsets(&requests, false).await {
        let offsets = match offsets {
            Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => continue,
            Err(e) if e.code == ErrorCode::GROUP_AUTHORIZATION_FAILED => {
                denied.push(group);
                continue;
            }
            offsets => offsets?,
        };

        for (partition, committed) in offsets {
            if let Some(committed) = committed
                && let Some((groups, details)) = by_topic.get_mut(&*partition.topic)
            {
                let offsets = groups.entry(group.clone()).or_default();
                offsets.insert(partition.partition, committed.offset);

                if !committed.metadata.is_empty() {
                    let metadata = details.offset_metadata.entry(group.clone()).or_default();
                    metadata.insert(partition.partition, committed.metadata);
                }
            }
        }
    }

    for (group, offsets) in admin.list_share_group_offsets(&share_groups).await {
        let offsets = match offsets {
            Err(e) if e.code == ErrorCode::GROUP_AUTHORIZATION_FAILED => {
                denied.push(group);
                continue;
            }
            offsets => offsets?,
        };

        for (partition, start) in offsets {
            if let Some(start) = start
                && let Some((_, details)) = by_topic.get_mut(&*partition.topic)
            {
                let offsets = details.share_groups.entry(group.clone()).or_default();
                offsets.insert(partition.partition, start.start_offset);
            }
        }
    }
    Ok(denied)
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
