//! Recognizes the topics in which Kafka Connect and Kafka Streams keep their state.
//!
//! No file defines these topics, and they cannot be rebuilt, so `--prune` must not delete them. Kafka does not mark
//! them, so they are recognized by their names, their first keys, and the groups in the cluster.

use std::collections::{BTreeMap, BTreeSet};

use kt_changes::topics::changes::definitions;
use kt_client::ApiError;
use kt_client::admin::{Admin, Ahead, IsolationLevel, ListGroupsOptions};
use kt_common::visibility::Visibility;
use kt_formats::TopicPartition;

const CONNECT: &str = "Kafka Connect";
const STREAMS: &str = "a Kafka Streams application";

/// Kafka Streams names its topics `APPLICATION-STORE-changelog`, and so on.
const STREAMS_ENDINGS: [&str; 4] = [
    "-changelog",
    "-repartition",
    "-subscription-registration-topic",
    "-subscription-response-topic",
];
/// The prefixes of the record keys in Connect's config, status and offset topics. The last two are those of source
/// offsets, whose key is a JSON array that starts with the connector's name.
const CONNECT_KEYS: [&str; 13] = [
    "connector-",
    "task-",
    "tasks-fencing-",
    "commit-",
    "target-state-",
    "session-key",
    "restart-connector-",
    "logger-cluster-",
    "status-connector-",
    "status-task-",
    "status-topic-",
    "[\"",
    "{\"schema\":null,\"payload\":[\"",
];
/// The default partition counts of Connect's config, status and offset topics.
const CONNECT_PARTITIONS: [usize; 3] = [1, 5, 25];

/// Returns the topics among `names` that hold state, each with a description of its owner. If groups are hidden from
/// this user, a topic counts as soon as it may be such a topic.
///
/// # Errors
/// The groups cannot be listed, or the topics cannot be described.
pub async fn among(admin: &Admin, names: &[String]) -> Result<BTreeMap<String, &'static str>, ApiError> {
    if names.is_empty() {
        return Ok(BTreeMap::new());
    }
    let listed = admin.list_groups(&ListGroupsOptions::default()).await?;
    let may_lack_groups = !listed.errors.is_empty() || Visibility::of(admin).await?.lacks_groups;
    let groups: BTreeSet<&str> = listed.groups.iter().map(|group| group.group_id.as_str()).collect();

    let mut found = BTreeMap::new();
    for name in names {
        if !STREAMS_ENDINGS.iter().any(|ending| name.ends_with(ending)) {
            continue;
        }

        // The application id is both the prefix of the topic and the name of the group. It may contain dashes, so for
        // `my-app-store-changelog`, the groups `my`, `my-app` and `my-app-store` are tried.
        let has_group = name.match_indices('-').any(|(dash, _)| groups.contains(&name[..dash]));
        if has_group || may_lack_groups {
            found.insert(name.clone(), STREAMS);
        }
    }

    // The workers of a Connect cluster form a group with the protocol `connect`.
    let may_have_workers = may_lack_groups || listed.groups.iter().any(|group| group.protocol == "connect");
    for name in connect_topics(admin, names, may_have_workers).await? {
        found.entry(name).or_insert(CONNECT);
    }
    Ok(found)
}

/// Returns the state topics of Kafka Connect among `names`. They are always compacted, but may have any name. So the
/// keys of their first records decide, and names and partition counts only if no record can be read.
async fn connect_topics(admin: &Admin, names: &[String], may_have_workers: bool) -> Result<Vec<String>, ApiError> {
    let mut partition_counts = BTreeMap::new();
    for (name, definition) in names.iter().zip(definitions(admin, names).await) {
        let Some(topic) = definition? else { continue };

        let cleanup_policy = topic.configs.get("cleanup.policy");
        if cleanup_policy.is_some_and(|policy| policy.trim() == "compact") {
            partition_counts.insert(name.as_str(), topic.partition_count());
        }
    }
    let has_connect_keys = check_first_keys(admin, &partition_counts).await;

    let mut state_topics = Vec::new();
    for (name, partition_count) in partition_counts {
        let lower = name.to_lowercase();
        let has_role_in_name = ["config", "offset", "status"].iter().any(|role| lower.contains(role));

        let is_state = match has_connect_keys.get(name) {
            Some(&keys_match) => keys_match && (may_have_workers || has_role_in_name),
            // No record of the topic could be read, so only its name and its size are left as hints.
            None if may_have_workers => has_role_in_name || CONNECT_PARTITIONS.contains(&partition_count),
            None => has_role_in_name && lower.contains("connect"),
        };
        if is_state {
            state_topics.push(name.to_owned());
        }
    }
    Ok(state_topics)
}

/// Reads the first record of each partition, and returns for each topic whether all these keys look like Connect's.
/// A topic of which no record could be read is missing from the result.
async fn check_first_keys(admin: &Admin, partition_counts: &BTreeMap<&str, usize>) -> BTreeMap<String, bool> {
    let mut start_offsets = Vec::new();
    for (name, count) in partition_counts {
        for partition in (0..).take(*count) {
            start_offsets.push((TopicPartition::new(*name, partition), 0));
        }
    }

    // A short timeout keeps a broker that is down from delaying the command.
    let admin = admin.with_timeout(admin.timeout().min(kt_common::liveness::answer_limit(admin)));
    let mut has_connect_keys = BTreeMap::new();
    for (partition, first) in admin.look_ahead(&start_offsets, IsolationLevel::ReadUncommitted).await {
        if let Ok(Ahead::Record { key, .. }) = first {
            let key = key.unwrap_or_default();
            let is_connect_key = CONNECT_KEYS.iter().any(|prefix| key.starts_with(prefix.as_bytes()));
            *has_connect_keys.entry(partition.topic.to_string()).or_insert(true) &= is_connect_key;
        }
    }
    has_connect_keys
}
