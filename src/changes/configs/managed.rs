//! Finds the topic configs that a hosted service does not let its users change.
//!
//! A service may accept a config without storing it (a *dropped* config), or set a config on every topic and let nobody
//! change it (a *fixed* config). Apache Kafka does neither. Both cases are detected with *probes*: requests with
//! `validate_only`, which change nothing.
//!
//! `kt apply` calls [`remove_from_changes`], so that such configs do not show as a difference in every run. `kt undo`
//! calls `remove_from_new_topics`, so that they do not keep it from creating a deleted topic again.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::ApiError;
use kt_client::admin::{Admin, NewTopic, OpType};
use kt_formats::wire::ErrorCode;

use super::changes::{AlterConfigs, Setting};
use crate::plan::Change;
use crate::topics::creation::create;

const VALIDATE_ONLY: bool = true;

/// For each config key, the topics from whose changes it was removed.
pub(crate) type TopicsByConfig = BTreeMap<String, BTreeSet<String>>;

/// Changes of a single config, grouped by its key. Each key needs its own request, which can name a topic only once.
type Probes = BTreeMap<String, Vec<AlterConfigs>>;

/// The cluster's response to a probe.
type Validation = Result<(), ApiError>;

#[derive(Debug, Default)]
pub struct ManagedConfigs {
    /// The configs that the cluster accepts, but does not store.
    pub dropped: TopicsByConfig,
    /// The configs that the cluster has set itself. It rejects even setting them to their current values.
    pub fixed: TopicsByConfig,
}

/// Removes the operations that set a dropped config or delete a fixed one.
pub async fn remove_from_changes(admin: &Admin, changes: &mut Vec<AlterConfigs>) -> ManagedConfigs {
    let managed = find_managed(admin, changes).await;

    for configs in [&managed.dropped, &managed.fixed] {
        for AlterConfigs { resource, ops } in changes.iter_mut() {
            let is_managed = |key: &str| configs.get(key).is_some_and(|topics| topics.contains(&resource.name));
            ops.retain(|op| !is_managed(&op.name));
        }
    }
    changes.retain(|change| !change.ops.is_empty());
    managed
}

/// Probes which of the configs in `changes` are dropped or fixed.
async fn find_managed(admin: &Admin, changes: &[AlterConfigs]) -> ManagedConfigs {
    let mut managed = ManagedConfigs::default();
    let mut may_be_dropped = Probes::new();
    let mut may_be_fixed = Probes::new();

    for (change, present) in changes.iter().zip(AlterConfigs::read(admin, changes).await) {
        for (op, found) in change.ops.iter().zip(present.unwrap_or_default()) {
            // A config may be dropped if it is to be set, but the cluster shows not even a default for it. It may be
            // fixed if it is to be deleted, and is set on the topic.
            let (probes, value) = match (op.op, &op.value, &found.setting) {
                (OpType::Set, Some(value), Setting::Inherited(None)) if is_always_described(&op.name) => {
                    (&mut may_be_dropped, value)
                }
                (OpType::Delete, _, Setting::Own(value)) => (&mut may_be_fixed, value),
                _ => continue,
            };

            let probe = AlterConfigs::new(change.resource.clone()).set(&op.name, value);
            probes.entry(op.name.clone()).or_default().push(probe);
        }
    }

    // Apache Kafka describes these configs even if they are not set. So a cluster that does not describe one, but
    // accepts the probe, must be dropping the config.
    for (key, probes) in may_be_dropped {
        let topics = validate_and_list_topics(admin, probes, Result::is_ok).await;
        managed.dropped.insert(key, topics);
    }

    for (key, probes) in may_be_fixed {
        let topics = topics_with_fixed_config(admin, &key, probes).await;
        managed.fixed.insert(key, topics);
    }

    managed.dropped.retain(|_, topics| !topics.is_empty());
    managed.fixed.retain(|_, topics| !topics.is_empty());
    managed
}

/// Returns the topics on which the config `key` is fixed. `probes` set it to its current value on each topic.
async fn topics_with_fixed_config(admin: &Admin, key: &str, probes: Vec<AlterConfigs>) -> BTreeSet<String> {
    let refused = validate_and_keep(admin, probes, is_refused).await;

    // A policy may reject an old value, but allow its deletion. Such a config is not fixed.
    let deletions = refused
        .into_iter()
        .map(|probe| AlterConfigs::new(probe.resource).delete(key));
    let refused = validate_and_keep(admin, deletions.collect(), is_refused).await;

    // A policy may also reject every change of the topic. Then this config is not the cause.
    let empty_changes = refused.into_iter().map(|probe| AlterConfigs::new(probe.resource));
    validate_and_list_topics(admin, empty_changes.collect(), Result::is_ok).await
}

/// Has the cluster validate the probes, and returns those whose result satisfies `is_kept`.
async fn validate_and_keep(
    admin: &Admin,
    probes: Vec<AlterConfigs>,
    is_kept: fn(&Validation) -> bool,
) -> Vec<AlterConfigs> {
    let results = AlterConfigs::alter(admin, &probes, VALIDATE_ONLY).await;

    probes
        .into_iter()
        .zip(results)
        .filter_map(|(probe, result)| is_kept(&result).then_some(probe))
        .collect()
}

/// Like [`validate_and_keep`], but returns only the names of the probes' topics.
async fn validate_and_list_topics(
    admin: &Admin,
    probes: Vec<AlterConfigs>,
    is_kept: fn(&Validation) -> bool,
) -> BTreeSet<String> {
    let kept = validate_and_keep(admin, probes, is_kept).await;

    kept.into_iter().map(|probe| probe.resource.name).collect()
}

/// Whether a key belongs to a family of configs that Kafka describes for every topic. Internal configs and those of
/// vendors may appear only once they are set.
fn is_always_described(key: &str) -> bool {
    const FAMILIES: [&str; 13] = [
        "cleanup",
        "compression",
        "delete",
        "file",
        "flush",
        "index",
        "max",
        "message",
        "min",
        "preallocate",
        "retention",
        "segment",
        "unclean",
    ];

    key.split('.').next().is_some_and(|family| FAMILIES.contains(&family))
}

fn is_refused<T>(result: &Result<T, ApiError>) -> bool {
    let codes = [ErrorCode::INVALID_CONFIG, ErrorCode::POLICY_VIOLATION];

    result.as_ref().is_err_and(|e| codes.contains(&e.code))
}

/// Removes the configs that prevent deleted topics from being created again. For each topic that the cluster rejects,
/// the configs are validated one at a time.
pub(crate) async fn remove_from_new_topics(admin: &Admin, topics: &mut [NewTopic]) -> TopicsByConfig {
    let mut removed = TopicsByConfig::new();
    if topics.iter().all(|topic| topic.configs.is_empty()) {
        return removed;
    }

    let results = create(admin, topics, VALIDATE_ONLY).await;
    for (topic, _) in topics.iter_mut().zip(results).filter(|(_, result)| is_refused(result)) {
        let mut accepted = topic.clone();
        accepted.configs.clear();
        if refuses_topic(admin, &accepted).await {
            // The cluster rejects the topic even without configs, so they are not the cause.
            continue;
        }

        for (key, value) in &topic.configs {
            let mut candidate = accepted.clone();
            candidate.configs.extend([(key.clone(), value.clone())]);

            if refuses_topic(admin, &candidate).await {
                removed.entry(key.clone()).or_default().insert(topic.name.clone());
            } else {
                accepted = candidate;
            }
        }
        *topic = accepted;
    }
    removed
}

async fn refuses_topic(admin: &Admin, topic: &NewTopic) -> bool {
    create(admin, std::slice::from_ref(topic), VALIDATE_ONLY)
        .await
        .iter()
        .any(is_refused)
}
