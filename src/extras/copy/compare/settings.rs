//! Compares the partitions, replicas, configs and ACLs of a topic and its copy.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::admin::{Admin, ResourceType};

use crate::Watcher;
use crate::cluster::prepare::{MAX_BYTES, is_never_copied};
use crate::cluster::survey;
use crate::error::Result;
use crate::inventory::Topic;
use crate::transfer::source::Source;

/// Returns a topic's effective configs. For a cluster, they include the defaults. A backup only has what it stored.
async fn effective_configs(topic: &Topic, side: &Source) -> Result<BTreeMap<String, String>> {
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
fn target_keeps_less(key: &str, source: &BTreeMap<String, String>, target: &BTreeMap<String, String>) -> bool {
    let has_policy = |configs: &BTreeMap<String, String>, policy| {
        configs
            .get("cleanup.policy")
            .is_some_and(|policies| policies.contains(policy))
    };
    // A negative value means no limit. It does not parse as a `u64`, and so becomes the maximum.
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
    /// Whether the difference fails the comparison. Otherwise it is only a note.
    fails: bool,
}

/// Compares the effective configs. A difference fails the comparison if either side overrides the config for the topic,
/// or if the target's default keeps fewer records.
async fn config_differences(
    [topic, target_topic]: [&Topic; 2],
    [source, target]: [&Source; 2],
) -> Result<Vec<Difference>> {
    let (mut in_source, in_target) = tokio::try_join!(
        effective_configs(topic, source),
        effective_configs(target_topic, target)
    )?;
    // A backup has no defaults among its configs, but it may have recorded the topic's effective size limit.
    if let Some(bytes) = topic.max_message_bytes {
        in_source.insert(MAX_BYTES.to_owned(), bytes.to_string());
    }

    let overrides = topic
        .configs
        .iter()
        .chain(&target_topic.configs)
        .flat_map(BTreeMap::keys);
    let overrides: BTreeSet<_> = overrides.filter(|key| !is_never_copied(key)).collect();
    let known_on_both_sides: BTreeSet<_> = in_source.keys().filter(|key| in_target.contains_key(*key)).collect();

    let mut differences = Vec::new();
    for &key in overrides.union(&known_on_both_sides) {
        let source_value = in_source.get(key);
        let target_value = in_target.get(key);
        if source_value == target_value {
            continue;
        }

        let mut text = format!(
            "{key} is {} in the source, and {} in the target",
            source_value.map_or("not set", String::as_str),
            target_value.map_or("not set", String::as_str)
        );
        let is_override = overrides.contains(key);
        let is_harmful_default = !is_override && target_keeps_less(key, &in_source, &in_target);
        if is_harmful_default {
            text += ", whose broker default keeps fewer records; set it for the topic there";
        }

        let fails = is_override || is_harmful_default;
        differences.push(Difference { text, fails });
    }
    Ok(differences)
}

/// The lowest number of replicas among the topic's partitions.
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

/// Compares the replication factors. A lower factor in the target fails, unless the target has no brokers for more.
async fn replication_difference(
    [topic, target_topic]: [&Topic; 2],
    source: &Admin,
    target: &Admin,
) -> Result<Option<Difference>> {
    let (in_source, in_target) = tokio::try_join!(
        replication_factor(source, topic),
        replication_factor(target, target_topic)
    )?;
    let brokers = target.cluster().await?.nodes.len();

    Ok((in_source != in_target).then(|| Difference {
        text: format!("the replication factor is {in_source} in the source, and {in_target} in the target"),
        fails: in_target < in_source.min(brokers),
    }))
}

/// Returns the differences that fail the comparison. The others are reported to the watcher as notes.
pub(super) async fn differences(
    [topic, target_topic]: [&Topic; 2],
    [source, target]: [&Source; 2],
    watcher: &dyn Watcher,
) -> Result<Vec<String>> {
    let mut failures = Vec::new();

    let source_count = topic.partitions.len();
    let target_count = target_topic.partitions.len();
    if source_count != target_count {
        failures.push(format!(
            "it has {source_count} partitions in the source, and {target_count} in the target"
        ));
    }

    let has_configs_of_both = topic.configs.is_some() && target_topic.configs.is_some();
    if has_configs_of_both {
        let mut settings = config_differences([topic, target_topic], [source, target]).await?;

        // A backup has no replicas, so only two clusters can be compared.
        if let Some((source, target)) = source.admin().zip(target.admin()) {
            settings.extend(replication_difference([topic, target_topic], source, target).await?);
        }

        for Difference { text, fails } in settings {
            if fails {
                failures.push(text);
            } else {
                watcher.tell(&format!("note: topic {}: {text}", topic.name));
            }
        }
    }

    if let (Some(source_acls), Some(target_acls)) = (&topic.acls, &target_topic.acls) {
        for (acls, other_acls, other_side) in [
            (source_acls, target_acls, "target"),
            (target_acls, source_acls, "source"),
        ] {
            for acl in acls.iter().filter(|acl| !other_acls.contains(acl)) {
                failures.push(format!(
                    "the {other_side} lacks the ACL {:?} {:?} for {}",
                    acl.permission, acl.operation, acl.principal
                ));
            }
        }
    }

    Ok(failures
        .iter()
        .map(|difference| format!("topic {}: {difference}", topic.name))
        .collect())
}
