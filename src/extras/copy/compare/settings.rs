//! Compares the partitions, replicas, configs and ACLs of a topic and its copy.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::admin::{Admin, ResourceType};

use super::Comparison;
use crate::cluster::configs::{MAX_BYTES, RETENTIONS, is_never_copied, restricts_writes, retention_limit};
use crate::cluster::exposure::is_placeholder;
use crate::cluster::survey;
use crate::error::Result;
use crate::inventory::Topic;
use crate::transfer::source::{Kind, Source};

/// Returns a topic's effective configs. For a cluster, they include the defaults. A backup only has what it stored.
async fn effective_configs(topic: &Topic, side: &Source) -> Result<BTreeMap<String, String>> {
    let admin = match &side.0 {
        Kind::Cluster(cluster) => &cluster.admin,
        Kind::Backup(backup) => {
            let mut configs = backup.facts(&topic.name).known_cleanup_configs();
            configs.extend(topic.configs.clone().unwrap_or_default());
            return Ok(configs);
        }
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
    let limit = |configs: &BTreeMap<String, String>| configs.get(key).map_or(u64::MAX, |value| retention_limit(value));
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
/// or if the target's default keeps fewer records. A longer retention in the target never fails, because a copy keeps it.
async fn config_differences(
    comparison: &Comparison<'_>,
    [topic, target_topic]: [&Topic; 2],
) -> Result<Vec<Difference>> {
    let (mut in_source, in_target) = tokio::try_join!(
        effective_configs(topic, comparison.source),
        effective_configs(target_topic, comparison.target)
    )?;
    // A backup has few defaults among its configs, but it may have recorded the topic's effective size limit.
    if let Some(bytes) = topic.max_message_bytes {
        in_source.insert(MAX_BYTES.to_owned(), bytes.to_string());
    }

    in_source.extend(comparison.options.configs.clone());

    let overrides = topic
        .configs
        .iter()
        .chain(&target_topic.configs)
        .flat_map(BTreeMap::keys);
    let mut overrides: BTreeSet<_> = overrides
        .filter(|key| !is_never_copied(key) && !restricts_writes(key))
        .collect();
    overrides.extend(comparison.options.configs.keys());
    let known_on_both_sides: BTreeSet<_> = in_source.keys().filter(|key| in_target.contains_key(*key)).collect();

    let mut differences = Vec::new();
    for &key in overrides.union(&known_on_both_sides) {
        let source_value = in_source.get(key);
        let target_value = in_target.get(key);
        if source_value == target_value {
            continue;
        }

        let is_chosen = comparison.options.configs.contains_key(key);
        let origin = if is_chosen { "by --config" } else { "in the source" };
        let mut text = format!(
            "{key} is {} {origin}, and {} in the target",
            source_value.map_or("not set", String::as_str),
            target_value.map_or("not set", String::as_str)
        );
        let is_override = overrides.contains(key);
        let is_harmful_default = !is_override && target_keeps_less(key, &in_source, &in_target);
        if is_harmful_default {
            text += ", whose broker default keeps fewer records; set it for the topic there";
        }

        // A backup does not know the default that its source had, but no limit is at least as long as any.
        let keeps_more = RETENTIONS.contains(&key.as_str())
            && !is_chosen
            && target_value.is_some_and(|target| {
                retention_limit(target) >= source_value.map_or(u64::MAX, |source| retention_limit(source))
            });
        let fails = (is_override && !keeps_more) || is_harmful_default;
        differences.push(Difference { text, fails });
    }
    Ok(differences)
}

/// The lowest number of replicas among the topic's partitions.
async fn replication_factor(admin: &Admin, topic: &Topic) -> Result<i16> {
    let names = std::slice::from_ref(&topic.name);
    let (_, described) = admin.describe_topics(names, false).await.remove(0);

    Ok(survey::replication_factor(&described?).unwrap_or(0))
}

/// Compares the replication factors. A lower factor in the target fails, unless the target has no brokers for more, or
/// the user or a mirror has chosen it.
async fn replication_difference(
    comparison: &Comparison<'_>,
    [topic, target_topic]: [&Topic; 2],
    is_mirrored: bool,
) -> Result<Option<Difference>> {
    // A backup has no replicas.
    let Some((source, target)) = comparison.source.admin().zip(comparison.target.admin()) else {
        return Ok(None);
    };

    let (in_source, in_target) = tokio::try_join!(
        replication_factor(source, topic),
        replication_factor(target, target_topic)
    )?;
    let brokers = i16::try_from(target.cluster().await?.nodes.len()).unwrap_or(i16::MAX);
    let required = comparison.options.replication_factor.unwrap_or(in_source.min(brokers));

    Ok((in_source != in_target).then(|| Difference {
        text: format!("the replication factor is {in_source} in the source, and {in_target} in the target"),
        fails: in_target < required && !is_mirrored,
    }))
}

/// Returns the differences that fail the comparison. The others are reported to the watcher as notes.
pub(super) async fn differences(
    comparison: &Comparison<'_>,
    [topic, target_topic]: [&Topic; 2],
    is_mirrored: bool,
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
        let mut settings = config_differences(comparison, [topic, target_topic]).await?;
        settings.extend(replication_difference(comparison, [topic, target_topic], is_mirrored).await?);

        for Difference { text, fails } in settings {
            if fails {
                failures.push(text);
            } else {
                comparison.watcher.tell(&format!("note: topic {}: {text}", topic.name));
            }
        }
    }

    if let (Some(source_acls), Some(target_acls)) = (&topic.acls, &target_topic.acls) {
        for (acls, other_acls, other_side) in [
            (source_acls, target_acls, "target"),
            (target_acls, source_acls, "source"),
        ] {
            for acl in acls
                .iter()
                .filter(|acl| !other_acls.contains(acl) && !is_placeholder(acl))
            {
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
