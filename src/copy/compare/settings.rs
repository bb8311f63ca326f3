//! Compares the partitions, replicas, configs and ACLs of a topic and its copy.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::admin::{Admin, ResourceType};

use crate::cluster::prepare::{MAX_BYTES, stays_behind};
use crate::cluster::survey;
use crate::error::Result;
use crate::inventory::Topic;
use crate::transfer::read_loop::Watcher;
use crate::transfer::source::Source;

/// Also those that a cluster's topic has by default.
async fn all_configs(topic: &Topic, side: &Source) -> Result<BTreeMap<String, String>> {
    let Some(admin) = side.admin() else {
        return Ok(topic.configs.clone().unwrap_or_default());
    };
    let entries = survey::configs(admin, ResourceType::Topic, std::slice::from_ref(&topic.name))
        .await
        .remove(0)?;
    Ok(entries
        .into_iter()
        .filter_map(|entry| Some((entry.name, entry.value?)))
        .collect())
}

/// Whether the target's value of a config deletes or rejects records that the source keeps.
fn keeps_less(key: &str, source: &BTreeMap<String, String>, target: &BTreeMap<String, String>) -> bool {
    let has_policy = |configs: &BTreeMap<String, String>, policy| {
        configs.get("cleanup.policy").is_some_and(|all| all.contains(policy))
    };
    // A negative limit is no limit.
    let limit = |configs: &BTreeMap<String, String>| {
        configs
            .get(key)
            .and_then(|value| value.parse().ok())
            .unwrap_or(u64::MAX)
    };
    let is_lower = limit(target) < limit(source);

    match key {
        "cleanup.policy" => ["delete", "compact"]
            .into_iter()
            .any(|policy| has_policy(target, policy) && !has_policy(source, policy)),
        "retention.ms" | "retention.bytes" => is_lower && has_policy(target, "delete"),
        "delete.retention.ms" | "min.compaction.lag.ms" => is_lower && has_policy(target, "compact"),
        MAX_BYTES => is_lower,
        _ => false,
    }
}

/// A difference in settings. Clusters are rarely set up alike, so only some fail the comparison.
struct Difference {
    text: String,
    fails: bool,
}

/// Compares the effective configs. One fails if either side sets it for the topic, or if the target's default keeps less.
async fn configs([topic, copy]: [&Topic; 2], [source, target]: [&Source; 2]) -> Result<Vec<Difference>> {
    let (mut in_source, in_target) = tokio::try_join!(all_configs(topic, source), all_configs(copy, target))?;
    if let Some(bytes) = topic.max_message_bytes {
        in_source.insert(MAX_BYTES.to_owned(), bytes.to_string());
    }

    let overrides = topic.configs.iter().chain(&copy.configs).flat_map(BTreeMap::keys);
    let overrides: BTreeSet<_> = overrides.filter(|key| !stays_behind(key)).collect();
    let common: BTreeSet<_> = in_source.keys().filter(|key| in_target.contains_key(*key)).collect();

    let differing = overrides
        .union(&common)
        .filter(|key| in_source.get(**key) != in_target.get(**key));
    let describe = |key: &&String| {
        let [here, there] = [&in_source, &in_target].map(|configs| configs.get(*key).map_or("not set", String::as_str));
        let mut text = format!("{key} is {here} in the source, and {there} in the target");

        let is_harmful_default = !overrides.contains(key) && keeps_less(key, &in_source, &in_target);
        if is_harmful_default {
            text += ", whose broker default keeps fewer records; set it for the topic there";
        }
        Difference {
            text,
            fails: overrides.contains(key) || is_harmful_default,
        }
    };
    Ok(differing.map(describe).collect())
}

async fn replication_factor(admin: &Admin, topic: &Topic) -> Result<usize> {
    let (_, described) = admin
        .describe_topics(std::slice::from_ref(&topic.name), false)
        .await
        .remove(0);
    Ok(described?
        .partitions
        .iter()
        .map(|partition| partition.replicas.len())
        .min()
        .unwrap_or(0))
}

/// Fewer replicas fail, unless the target has no brokers for more.
async fn replicas([topic, copy]: [&Topic; 2], source: &Admin, target: &Admin) -> Result<Option<Difference>> {
    let (in_source, in_target) = tokio::try_join!(replication_factor(source, topic), replication_factor(target, copy))?;
    let brokers = target.cluster().await?.nodes.len();

    Ok((in_source != in_target).then(|| Difference {
        text: format!("the replication factor is {in_source} in the source, and {in_target} in the target"),
        fails: in_target < in_source.min(brokers),
    }))
}

/// Returns the differences that fail the comparison. The watcher is told of the others.
pub(super) async fn differences(
    [topic, copy]: [&Topic; 2],
    [source, target]: [&Source; 2],
    watcher: &dyn Watcher,
) -> Result<Vec<String>> {
    let mut found = Vec::new();

    let [here, there] = [topic, copy].map(|topic| topic.partitions.len());
    if here != there {
        found.push(format!(
            "it has {here} partitions in the source, and {there} in the target"
        ));
    }

    if topic.configs.is_some() && copy.configs.is_some() {
        let mut settings = configs([topic, copy], [source, target]).await?;
        if let Some((source, target)) = source.admin().zip(target.admin()) {
            settings.extend(replicas([topic, copy], source, target).await?);
        }

        for Difference { text, fails } in settings {
            if fails {
                found.push(text);
            } else {
                watcher.tell(&format!("note: topic {}: {text}", topic.name));
            }
        }
    }

    if let (Some(own), Some(theirs)) = (&topic.acls, &copy.acls) {
        for (has, lacks, side) in [(own, theirs, "target"), (theirs, own, "source")] {
            for acl in has.iter().filter(|acl| !lacks.contains(acl)) {
                found.push(format!(
                    "the {side} lacks the ACL {:?} {:?} for {}",
                    acl.permission, acl.operation, acl.principal
                ));
            }
        }
    }
    Ok(found
        .iter()
        .map(|what| format!("topic {}: {what}", topic.name))
        .collect())
}
