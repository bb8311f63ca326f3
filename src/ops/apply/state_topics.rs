//! The topics in which Kafka Connect and Kafka Streams keep their state. No file defines them, and they cannot be rebuilt.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::ApiError;
use kt_client::admin::{Admin, Ahead, IsolationLevel, ListGroupsOptions};
use kt_formats::TopicPartition;

use crate::lag::Visibility;
use crate::plan::topics::definitions;

const CONNECT: &str = "Kafka Connect";
const STREAMS: &str = "a Kafka Streams application";

/// Kafka Streams names its topics `APPLICATION-STORE-changelog`, and so on.
const STREAMS_ENDINGS: [&str; 4] = [
    "-changelog",
    "-repartition",
    "-subscription-registration-topic",
    "-subscription-response-topic",
];
/// How the keys in the topics of configs, statuses and offsets begin.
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
/// What workers give their topics of configs, statuses and offsets by default.
const CONNECT_PARTITIONS: [usize; 3] = [1, 5, 25];

/// Those of these topics that hold state, each with whose it is. What cannot be looked at counts if it may be such a topic.
///
/// # Errors
/// The groups cannot be listed, or the topics cannot be described.
pub async fn among(admin: &Admin, names: &[String]) -> Result<BTreeMap<String, &'static str>, ApiError> {
    if names.is_empty() {
        return Ok(BTreeMap::new());
    }
    let listed = admin.list_groups(&ListGroupsOptions::default()).await?;
    let may_lack_groups = !listed.errors.is_empty() || Visibility::of(admin).await?.lacks_groups;
    let groups = BTreeSet::from_iter(listed.groups.iter().map(|group| group.group_id.as_str()));
    let mut found = BTreeMap::new();
    for name in names
        .iter()
        .filter(|name| STREAMS_ENDINGS.iter().any(|ending| name.ends_with(ending)))
    {
        let has_group = name.match_indices('-').any(|(at, _)| groups.contains(&name[..at]));
        if has_group || may_lack_groups {
            found.insert(name.clone(), STREAMS);
        }
    }
    let has_workers = may_lack_groups || listed.groups.iter().any(|group| group.protocol == "connect");
    for name in of_connect(admin, names, has_workers).await? {
        found.entry(name).or_insert(CONNECT);
    }
    Ok(found)
}

/// Workers may call their topics anything, so the first records decide where there are any.
async fn of_connect(admin: &Admin, names: &[String], has_workers: bool) -> Result<Vec<String>, ApiError> {
    let mut compacted = BTreeMap::new();
    for (name, definition) in names.iter().zip(definitions(admin, names).await) {
        let is_compacted = |policy: &String| policy.trim() == "compact";
        if let Some(topic) = definition?.filter(|topic| topic.configs.get("cleanup.policy").is_some_and(is_compacted)) {
            compacted.insert(name.as_str(), topic.partition_count());
        }
    }
    let starts =
        |(name, count): (&&str, &usize)| Vec::from_iter((0..).take(*count).map(|n| (TopicPartition::new(*name, n), 0)));
    let starts = Vec::from_iter(compacted.iter().flat_map(starts));
    let prompt = admin.with_timeout(admin.timeout().min(crate::health::answer_limit(admin)));
    let mut by_keys: BTreeMap<String, bool> = BTreeMap::new();
    for (tp, ahead) in prompt.look_ahead(&starts, IsolationLevel::ReadUncommitted).await {
        if let Ok(Ahead::Record { key, .. }) = ahead {
            let key = key.unwrap_or_default();
            let fits = CONNECT_KEYS.iter().any(|start| key.starts_with(start.as_bytes()));
            *by_keys.entry(tp.topic.to_string()).or_insert(true) &= fits;
        }
    }
    let is_state = |(name, partitions): &(&str, usize)| {
        let lower = name.to_lowercase();
        let has_role = ["config", "offset", "status"].iter().any(|role| lower.contains(role));
        match by_keys.get(*name) {
            Some(fits) => *fits && (has_workers || has_role),
            None if has_workers => has_role || CONNECT_PARTITIONS.contains(partitions),
            None => has_role && lower.contains("connect"),
        }
    };
    Ok(compacted
        .into_iter()
        .filter(is_state)
        .map(|(name, _)| name.to_owned())
        .collect())
}
