//! Finds the records that brokers will remove after a config change, by retention or by compaction.
//!
//! [`threats`] finds the topics whose cleanup becomes stricter. [`narrow`] then limits each threat to the affected
//! offsets.
//!
//! A `Threat` names a topic whose records may be removed, and the `Cause`. At first it covers all records. Once it is
//! narrowed, its `first_kept` maps each affected partition to the first offset that survives. In that map,
//! `NOTHING_KEPT` means that no record survives, and `None` that the offset is unknown.
//!
//! Example: `retention.ms` drops to one day, and the first record of the last day in partition 0 has offset 500. Then
//! `first_kept` maps 0 to `Some(500)`.

use std::collections::{BTreeSet, HashMap};

use kt_client::ApiError;
use kt_client::admin::{
    Admin, ConfigEntry, ConfigResource, DescribeConfigsOptions, IsolationLevel, OffsetSpec, ResourceType,
};
use kt_common::survey::Survey;
use kt_formats::TopicPartition;
use kt_formats::check::Truth;
use kt_formats::wire::ErrorCode;
use kt_java::lang::now_ms;

use super::settings::{
    COMPACTION_LAG_MS, CleanupEdit, Key, MAX_COMPACTION_LAG_MS, POLICY, RETENTION_BYTES, RETENTION_MS, Settings,
    TOMBSTONE_MS,
};
use super::wording::HIDDEN_POLICY;
use super::{Cause, IMMINENT_MS, Threat};
use crate::plan::State;
use crate::writes::looks_compacted;

/// The number of topics per DescribeConfigs request. The configs of a topic take about 10 kB with their synonyms.
const TOPICS_AT_ONCE: usize = 500;
const NO_LIMIT: i64 = i64::MAX;
/// The first kept offset of a partition that loses all its records.
const NOTHING_KEPT: i64 = i64::MAX;
const WITH_SYNONYMS: DescribeConfigsOptions = DescribeConfigsOptions {
    include_synonyms: true,
    include_documentation: false,
};

/// Returns a threat for each way in which a topic's cleanup becomes stricter. `gaining_partitions` are the topics that
/// get more partitions.
pub(super) async fn threats(
    admin: &Admin,
    edits: &[CleanupEdit<'_>],
    gaining_partitions: &BTreeSet<&str>,
) -> Vec<Threat> {
    if gaining_partitions.is_empty() && edits.iter().all(lifts_retention) {
        return Vec::new();
    }

    let mut topics: BTreeSet<String> = gaining_partitions.iter().map(|name| (*name).to_owned()).collect();
    topics.extend(
        edits
            .iter()
            .filter(|edit| !edit.is_of_broker())
            .map(|edit| edit.resource.name.clone()),
    );

    let mut threats = Vec::new();

    // A broker config is the default for every topic. If the topics cannot be listed, the threat has no topic name.
    if edits.iter().any(CleanupEdit::is_of_broker) {
        let list_internal = false;
        match admin.list_topics(list_internal).await {
            Ok(listed) => topics.extend(listed.into_iter().map(|topic| topic.name)),
            Err(e) => threats.push(Threat::to_all("", Cause::Unknown(format!("the topics: {}", e.text())))),
        }
    }

    let of_broker = broker_configs(admin, edits).await.unwrap_or_default();
    let resources: Vec<_> = topics
        .iter()
        .map(|name| ConfigResource::new(ResourceType::Topic, name))
        .collect();

    for chunk in resources.chunks(TOPICS_AT_ONCE) {
        for (topic, configs) in admin.describe_configs(chunk, WITH_SYNONYMS).await {
            let gains_partitions = gaining_partitions.contains(topic.name.as_str());
            let edits: Vec<_> = edits
                .iter()
                .filter(|edit| edit.is_of_broker() || *edit.resource == topic)
                .collect();

            let causes = match &configs {
                Ok(of_topic) => {
                    let settings = Settings {
                        of_topic,
                        of_broker: &of_broker,
                        edits,
                    };

                    let mut causes = causes_of_loss(&settings)
                        .unwrap_or_else(|| vec![Cause::Unknown("the new retention is not known".to_owned())]);

                    // With more partitions, keys move to other partitions. Compaction works within one partition, so a
                    // new record or tombstone no longer replaces the old record of its key.
                    if gains_partitions && is_compacted(&settings) {
                        causes.push(Cause::MovedKeys);
                    }
                    causes
                }
                Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => Vec::new(),
                Err(e) => {
                    let mut causes = Vec::new();

                    if gains_partitions {
                        causes.extend(cause_of_growth(admin, &topic.name, e).await);
                    }
                    if !edits.into_iter().all(lifts_retention) {
                        causes.push(Cause::Unknown(format!("its configs cannot be read: {}", e.text())));
                    }
                    causes
                }
            };
            threats.extend(causes.into_iter().map(|cause| Threat::to_all(&topic.name, cause)));
        }
    }
    threats
}

/// Such an edit deletes nothing, whatever the topic's other configs are.
fn lifts_retention(edit: &CleanupEdit<'_>) -> bool {
    let is_retention = *edit.key == RETENTION_MS || *edit.key == RETENTION_BYTES;

    is_retention && matches!(edit.after, State::Is(_)) && parse_limit(&edit.after.to_string()) == NO_LIMIT
}

/// Judges more partitions by the topic's records, because reading its configs has failed with `error`.
async fn cause_of_growth(admin: &Admin, topic: &str, error: &ApiError) -> Option<Cause> {
    match looks_compacted(admin, topic).await {
        Truth::Yes => Some(Cause::MovedKeys),
        Truth::No => None,
        Truth::Unknown(()) => Some(Cause::Unknown(format!("{HIDDEN_POLICY}: {}", error.text()))),
    }
}

/// Describes a broker's configs. They are needed only if an edit deletes a config, so that a default takes effect.
async fn broker_configs(admin: &Admin, edits: &[CleanupEdit<'_>]) -> Option<Vec<ConfigEntry>> {
    let removal = edits.iter().find(|edit| *edit.after == State::Absent)?;

    let broker = if removal.is_of_broker() && !removal.resource.name.is_empty() {
        removal.resource.clone()
    } else {
        let any_id = admin.cluster().await.ok()?.nodes.keys().next()?.to_string();
        ConfigResource::new(ResourceType::Broker, any_id)
    };
    let (_, configs) = admin.describe_configs(&[broker], WITH_SYNONYMS).await.pop()?;
    configs.ok()
}

/// If the new policy is not known, the present one counts.
fn is_compacted(settings: &Settings<'_>) -> bool {
    let policy = settings.after(&POLICY).or_else(|| settings.before(&POLICY));

    policy.is_some_and(|policy| policy.contains("compact"))
}

/// Compares a topic's settings before and after, and returns why it loses records. `None` if a needed value is unknown.
fn causes_of_loss(settings: &Settings<'_>) -> Option<Vec<Cause>> {
    let policy_before = settings.before(&POLICY)?;
    let policy_after = settings.after(&POLICY)?;

    let limit_before = |key: &Key| settings.before(key).map(|text| parse_limit(&text));
    let limit_after = |key: &Key| settings.after(key).map(|text| parse_limit(&text));
    let is_lowered = |key: &Key| Some(limit_after(key)? < limit_before(key)?);
    let mut causes = Vec::new();

    if policy_after.contains("delete") {
        // Retention limits had no effect while the policy lacked `delete`.
        let deleted_before = policy_before.contains("delete");
        let effective_before = |key: &Key| {
            if deleted_before {
                limit_before(key)
            } else {
                Some(NO_LIMIT)
            }
        };

        let retention_ms = limit_after(&RETENTION_MS)?;
        if retention_ms < effective_before(&RETENTION_MS)? {
            causes.push(Cause::RetentionMs(retention_ms));
        }

        let retention_bytes = limit_after(&RETENTION_BYTES)?;
        if retention_bytes < effective_before(&RETENTION_BYTES)? {
            causes.push(Cause::RetentionBytes(retention_bytes));
        }
    }

    if policy_after.contains("compact") {
        // Brokers before Kafka 2.3 do not have `max.compaction.lag.ms`, so an unknown value counts as unchanged.
        let is_max_lag_lowered = is_lowered(&MAX_COMPACTION_LAG_MS) == Some(true);

        if !policy_before.contains("compact")
            || is_max_lag_lowered
            || is_lowered(&TOMBSTONE_MS)?
            || is_lowered(&COMPACTION_LAG_MS)?
        {
            causes.push(Cause::Compaction);
        }
    }
    Some(causes)
}

/// A negative value means no limit. So does a value that is not a number, because the cluster will reject it.
fn parse_limit(text: &str) -> i64 {
    match text.trim().parse::<i64>() {
        Ok(limit) if limit >= 0 => limit,
        _ => NO_LIMIT,
    }
}

/// Limits the threats of retention to the records that are too old, and to the partitions that are too large.
pub(super) async fn narrow(admin: &Admin, survey: &Survey, threats: &mut [Threat]) {
    let (kept_from, sizes) = tokio::join!(first_kept_offsets(admin, survey, threats), sizes(admin, threats));

    for threat in threats {
        let partitions = partitions_of(survey, &threat.topic);

        match threat.cause {
            Cause::RetentionMs(ms) => {
                let first_kept = partitions.map(|partition| (partition.partition, kept_from.get(&partition).copied()));
                threat.first_kept = Some(first_kept.collect());

                // No record has expired yet, but with such a short retention, all of them will soon. So the
                // threat is not narrowed, and covers all records again.
                if ms < IMMINENT_MS && threat.records(survey) == Some(0) {
                    threat.first_kept = None;
                }
            }
            Cause::RetentionBytes(limit) => {
                // It is not known which segments would remain, so all records of a partition count if it is too large,
                // or if its size is unknown.
                let too_large = partitions.filter(|partition| sizes.get(partition).is_none_or(|size| *size > limit));
                threat.first_kept = Some(
                    too_large
                        .map(|partition| (partition.partition, Some(NOTHING_KEPT)))
                        .collect(),
                );
            }
            Cause::Deletion | Cause::Compaction | Cause::MovedKeys | Cause::Unknown(_) => {}
        }
    }
}

fn partitions_of<'a>(survey: &'a Survey, topic: &str) -> impl Iterator<Item = TopicPartition> + use<'a> {
    survey
        .topic(topic)
        .into_iter()
        .flat_map(kt_common::survey::Topic::topic_partitions)
}

/// Finds the first offset of each partition that the new `retention.ms` keeps, or `NOTHING_KEPT` if it keeps none.
/// Brokers delete segments in order, so the first record that is new enough protects all later ones.
async fn first_kept_offsets(admin: &Admin, survey: &Survey, threats: &[Threat]) -> HashMap<TopicPartition, i64> {
    let mut lookups = Vec::new();
    for threat in threats {
        if let Cause::RetentionMs(ms) = threat.cause {
            let oldest_kept = OffsetSpec::Timestamp((now_ms() - ms).max(0));
            lookups.extend(partitions_of(survey, &threat.topic).map(|partition| (partition, oldest_kept)));
        }
    }
    lookups.retain(|(partition, _)| survey.partition(partition).is_some_and(|state| state.end.is_some()));

    let mut offsets = HashMap::new();
    for (partition, found) in admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await {
        if let Ok(found) = found {
            offsets.insert(partition, if found.offset < 0 { NOTHING_KEPT } else { found.offset });
        }
    }

    // Compaction leaves offsets without records. If the first kept record is the partition's first, none is lost.
    lookups.retain(|(partition, _)| {
        let start = survey.partition(partition).and_then(|state| state.start);
        offsets
            .get(partition)
            .is_some_and(|&kept| kept != NOTHING_KEPT && Some(kept) > start)
    });
    for (_, spec) in &mut lookups {
        *spec = OffsetSpec::Timestamp(0);
    }

    for (partition, first) in admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await {
        if first.is_ok_and(|first| offsets.get(&partition) == Some(&first.offset)) {
            offsets.insert(partition, 0);
        }
    }
    offsets
}

/// Returns the size of each partition, or nothing if no threat depends on sizes.
async fn sizes(admin: &Admin, threats: &[Threat]) -> HashMap<TopicPartition, i64> {
    if threats
        .iter()
        .any(|threat| matches!(threat.cause, Cause::RetentionBytes(_)))
    {
        crate::topics::description::partition_sizes(admin).await
    } else {
        HashMap::new()
    }
}
