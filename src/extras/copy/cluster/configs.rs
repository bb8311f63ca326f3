//! Decides the replication factor and the configs of a topic in the target.
//!
//! A new topic always gets the cleanup policy and the retention that apply to its source. If configs are copied, a
//! topic also gets the source's other settings. There are three exceptions:
//!
//! - The user's `--replication-factor` and `--config` take precedence.
//! - It cannot have more replicas than the target has brokers, nor need more in-sync replicas than it has.
//! - A topic that exists never keeps its records for a shorter time than before.
//!
//! Some configs would replace the timestamps of copied records, or reject records that the source has accepted under
//! earlier configs. Those configs are *deferred*: the topic has permissive values while it is loaded, and gets the real
//! ones afterwards. The ledger stores them, so that the next run sets them if this one is killed.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kt_changes::writes::Limits;
use kt_client::admin::{Admin, ConfigEntry, ConfigSource, ResourceType};
use kt_formats::wire::ErrorCode;
use serde::{Deserialize, Serialize};

use super::survey::{self, setting};
use crate::error::{Error, Result, refused};
use crate::inventory::{Topic, TopicDetails};
use crate::options::Options;

pub(crate) const MAX_BYTES: &str = "max.message.bytes";
pub(crate) const MIN_ISR: &str = "min.insync.replicas";
pub(crate) const TIMESTAMP_TYPE: &str = "message.timestamp.type";
pub(crate) const LOG_APPEND_TIME: &str = "LogAppendTime";
const CREATE_TIME: &str = "CreateTime";
pub(crate) const CLEANUP_POLICY: &str = "cleanup.policy";
pub(crate) const RETENTION_MS: &str = "retention.ms";
pub(crate) const RETENTION_BYTES: &str = "retention.bytes";
pub(crate) const RETENTIONS: [&str; 2] = [RETENTION_MS, RETENTION_BYTES];
/// How long compaction spares a tombstone, and any record.
const COMPACTION_LIMITS: [&str; 2] = ["delete.retention.ms", "min.compaction.lag.ms"];
pub(crate) const UNLIMITED: &str = "-1";
/// Kafka 3.6 has replaced the last of these by the other two.
const TIMESTAMP_LIMITS: [&str; 3] = [
    "message.timestamp.after.max.ms",
    "message.timestamp.before.max.ms",
    "message.timestamp.difference.max.ms",
];
/// Kafka's default for `max.message.bytes`.
pub(crate) const DEFAULT_MAX_BYTES: usize = 1_048_588;

pub(crate) type Configs = BTreeMap<String, String>;

/// The effective value of a config. The ledger stores it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Setting {
    pub value: String,
    /// Whether the value is set on the topic, rather than inherited from the broker.
    pub is_override: bool,
}

pub(crate) type Settings = BTreeMap<String, Setting>;

pub(super) fn settings_of(entries: &[ConfigEntry]) -> Settings {
    let setting_of = |entry: &ConfigEntry| {
        let setting = Setting {
            value: entry.value.clone()?,
            is_override: entry.source == ConfigSource::DynamicTopicConfig,
        };
        Some((entry.name.clone(), setting))
    };
    entries.iter().filter_map(setting_of).collect()
}

fn value_in<'a>(settings: &'a Settings, key: &str) -> Option<&'a str> {
    settings.get(key).map(|setting| setting.value.as_str())
}

/// Returns the configs of one broker, or `None` if it does not describe them.
pub(super) async fn broker_configs(admin: &Admin) -> Result<Option<Vec<ConfigEntry>>> {
    let first_broker = admin.cluster().await?.nodes.keys().next().map(i32::to_string);
    let brokers: Vec<_> = first_broker.into_iter().collect();
    let with_short_timeout = admin.with_timeout(Duration::from_secs(2));

    let mut responses = survey::configs(&with_short_timeout, ResourceType::Broker, &brokers).await;
    Ok(responses.pop().and_then(Result::ok))
}

/// Returns the configs that a new topic would have. The result is empty if the brokers do not tell.
pub(crate) async fn default_topic_configs(admin: &Admin) -> Result<Vec<ConfigEntry>> {
    let mut configs = broker_configs(admin).await?.unwrap_or_default();

    // A broker's durations in milliseconds have no value by default. They then come from a config with a larger unit.
    let in_ms = |name: &str, unit_ms: i64| {
        let amount: i64 = setting(&configs, name)?.parse().ok()?;
        Some(amount.saturating_mul(unit_ms).max(-1).to_string())
    };
    let retention_ms = in_ms("log.retention.minutes", 60_000).or(in_ms("log.retention.hours", 3_600_000));
    let segment_ms = in_ms("log.roll.hours", 3_600_000);

    for entry in &mut configs {
        entry.name = match entry.name.as_str() {
            "message.max.bytes" => MAX_BYTES,
            "log.roll.ms" => "segment.ms",
            name => name.trim_start_matches("log.").trim_start_matches("cleaner."),
        }
        .to_owned();

        match entry.name.as_str() {
            RETENTION_MS if entry.value.is_none() => entry.value.clone_from(&retention_ms),
            "segment.ms" if entry.value.is_none() => entry.value.clone_from(&segment_ms),
            _ => {}
        }
    }
    Ok(configs)
}

/// Returns a topic's cleanup policy, and those limits that have an effect under it.
pub(crate) fn cleanup_configs(entries: &[ConfigEntry]) -> Configs {
    let Some(policy) = setting(entries, CLEANUP_POLICY) else {
        return Configs::new();
    };

    // Before Kafka 4.2, a topic needs some policy, so it keeps everything by an unlimited retention.
    if policy.is_empty() {
        let keys = [CLEANUP_POLICY, RETENTION_MS, RETENTION_BYTES];
        return Configs::from(keys.map(|key| (key.to_owned(), permissive_value(key).to_owned())));
    }

    let mut keys = vec![CLEANUP_POLICY];
    if policy.contains("delete") {
        keys.extend(RETENTIONS);
    }
    if policy.contains("compact") {
        keys.extend(COMPACTION_LIMITS);
    }

    keys.into_iter()
        .filter_map(|key| Some((key.to_owned(), setting(entries, key)?.to_owned())))
        .collect()
}

/// Whether a topic keeps records with the value `new` of one of its [`cleanup_configs`] that it loses with `old`.
pub(crate) fn keeps_more(key: &str, new: &str, old: &str) -> bool {
    if key == CLEANUP_POLICY {
        return old.contains("delete") && !new.contains("delete");
    }

    retention_limit(new) > retention_limit(old)
}

/// Whether a topic config is not copied, because it depends on the source's brokers.
pub(crate) fn is_never_copied(key: &str) -> bool {
    let prefixes = [
        "message.format.",
        "message.downconversion.",
        "remote.",
        "local.retention.",
        "confluent.",
    ];
    key == "unclean.leader.election.enable"
        || key.ends_with(".throttled.replicas")
        || prefixes.iter().any(|prefix| key.starts_with(prefix))
}

/// Whether a config can reject or change what is written, so that a sound copy may have another value than its source.
pub(crate) fn restricts_writes(key: &str) -> bool {
    key == MIN_ISR || key.starts_with("message.timestamp.")
}

/// Whether a deferred config is one of those that keep compaction off.
pub(crate) fn suspends_compaction(key: &str) -> bool {
    key == CLEANUP_POLICY || RETENTIONS.contains(&key)
}

/// A value of `retention.ms` or `retention.bytes` as a number that grows with what it keeps.
pub(crate) fn retention_limit(value: &str) -> u64 {
    // A negative value means no limit, and does not parse.
    value.parse().unwrap_or(u64::MAX)
}

/// The error for a target topic with `LogAppendTime`.
pub(super) fn replaced_timestamps(topic: &str) -> Error {
    refused(format!(
        "topic {topic} of the target would replace the timestamps; with --config {TIMESTAMP_TYPE}={LOG_APPEND_TIME}, \
         it has {CREATE_TIME} only while the records are copied"
    ))
}

/// A reason for which a topic rejects a record, and which other configs can remove.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rejection {
    /// Since Kafka 4.0, a timestamp may be an hour ahead by default.
    Timestamp,
    /// A compacted topic needs keys, but keeps the records without one that it had before it was compacted.
    NoKey,
}

impl Rejection {
    pub fn of(code: ErrorCode) -> Option<Self> {
        match code {
            ErrorCode::INVALID_TIMESTAMP => Some(Self::Timestamp),
            // Brokers before Kafka 2.4 call such a record corrupt.
            ErrorCode::INVALID_RECORD | ErrorCode::CORRUPT_MESSAGE => Some(Self::NoKey),
            _ => None,
        }
    }

    /// The configs that need their [`permissive_value`].
    fn configs(self) -> [&'static str; 3] {
        match self {
            Self::Timestamp => TIMESTAMP_LIMITS,
            Self::NoKey => [CLEANUP_POLICY, RETENTIONS[0], RETENTIONS[1]],
        }
    }
}

/// The value that a deferred config has while the topic is loaded.
fn permissive_value(key: &str) -> &'static str {
    match key {
        TIMESTAMP_TYPE => CREATE_TIME,
        // Before Kafka 4.2, a topic needs some policy, so it gets this one with an unlimited retention.
        CLEANUP_POLICY => "delete",
        _ if RETENTIONS.contains(&key) => UNLIMITED,
        _ => "9223372036854775807",
    }
}

/// A topic of the target before the copy.
pub(super) struct TargetTopic<'a> {
    pub name: &'a str,
    /// Its replication factor, if it exists.
    pub existing_factor: Option<i16>,
    pub exists: bool,
    /// Its configs, or the defaults that it would have. Empty if they cannot be described.
    pub current: Settings,
    /// The configs that the target supports, if it reports them.
    pub known: Option<BTreeSet<String>>,
    /// What an earlier run has deferred, and has not set.
    pub deferred: Settings,
    pub brokers: usize,
    /// False only if the user is known to lack AlterConfigs on the topic.
    pub may_alter: bool,
    /// The retention configs that have to be unlimited, because they would delete the copied records.
    pub lifted: Vec<&'static str>,
}

impl TargetTopic<'_> {
    /// The limits before the copy. The permissive values that an interrupted run has left are not the real configs.
    pub fn limits_before(&self) -> Limits {
        Limits::of(|key| value_in(&self.deferred, key).or(value_in(&self.current, key)))
    }

    /// Drops the deferred configs that no longer have their permissive value, because somebody has set them since.
    pub fn respect_later_changes(&mut self) {
        let current = &self.current;
        self.deferred
            .retain(|key, _| value_in(current, key).is_none_or(|value| value == permissive_value(key)));
    }
}

/// The settings of one topic in the target.
#[derive(Debug, Default)]
pub(super) struct ConfigPlan {
    /// For a new topic. `None` leaves it to the target.
    pub replication_factor: Option<i16>,
    /// The configs that are set now, and stay.
    pub lasting: Configs,
    /// The configs that are set now, until `deferred` replaces them.
    pub temporary: Configs,
    pub deferred: Settings,
    /// The effective configs after the copy.
    pub goal: Settings,
    /// The source's configs that are skipped, because the target does not know them.
    pub unknown: Vec<String>,
    /// The rejections that the next job could remove.
    pub removable: BTreeSet<Rejection>,
}

impl ConfigPlan {
    pub fn limits(&self) -> Limits {
        Limits::of(|key| value_in(&self.goal, key))
    }
}

/// Plans the settings of a topic. `notify` learns where they differ from those of the source.
pub(super) fn plan(
    topic: &Topic,
    details: &TopicDetails,
    target: &TargetTopic<'_>,
    options: &Options,
    notify: &dyn Fn(&str),
) -> Result<ConfigPlan> {
    // The permissive values that an interrupted run has left are not the topic's real configs.
    let mut before = target.current.clone();
    before.extend(target.deferred.clone());

    let mut plan = ConfigPlan {
        replication_factor: choose_replication_factor(topic, details, target, options, notify),
        ..ConfigPlan::default()
    };

    let mut desired = source_configs(topic, details, target, &before);
    add_cleanup(&mut desired, topic, details, target, &before);
    if let Some(known) = &target.known {
        plan.unknown = desired.keys().filter(|key| !known.contains(*key)).cloned().collect();
        desired.retain(|key, _| known.contains(key));
    }
    desired.retain(|key, _| !options.configs.contains_key(key));

    if target.exists {
        keep_longer_retention(&mut desired, &before, target.name, notify);
    } else {
        add_requirements(&mut desired, topic, &before);
    }
    fit_min_isr(&mut desired, target, plan.replication_factor, &before, notify);

    let is_cleanup_unknown = details.cleanup.is_none() && topic.configs.is_none();
    if is_cleanup_unknown && !target.exists && !options.configs.contains_key(RETENTION_MS) {
        desired.insert(RETENTION_MS.to_owned(), UNLIMITED.to_owned());
        notify(&format!(
            "topic {} gets {RETENTION_MS}={UNLIMITED}, because the cleanup policy of its source is unknown",
            target.name
        ));
    }
    for key in &target.lifted {
        desired.insert((*key).to_owned(), UNLIMITED.to_owned());
    }
    desired.extend(options.configs.clone());

    plan.goal = before;
    for (key, value) in &desired {
        let setting = Setting {
            value: value.clone(),
            is_override: true,
        };
        plan.goal.insert(key.clone(), setting);
    }

    plan.removable = removable_rejections(topic, details, target, &plan);
    for key in configs_to_defer(&desired, target, &plan, options)? {
        let permissive = permissive_value(&key);
        let Some(goal) = plan.goal.get(&key) else { continue };
        if goal.value == permissive && !target.deferred.contains_key(&key) {
            continue;
        }

        desired.remove(&key);
        plan.deferred.insert(key.clone(), goal.clone());
        if !target.exists || value_in(&target.current, &key) != Some(permissive) {
            plan.temporary.insert(key, permissive.to_owned());
        }
    }

    if target.exists {
        desired.retain(|key, value| value_in(&target.current, key) != Some(value));
    }
    plan.lasting = desired;
    Ok(plan)
}

/// Returns the factor for a new topic, and warns if the topic has or gets fewer replicas than it should.
fn choose_replication_factor(
    topic: &Topic,
    details: &TopicDetails,
    target: &TargetTopic<'_>,
    options: &Options,
    notify: &dyn Fn(&str),
) -> Option<i16> {
    let name = target.name;

    // A single replica says nothing about durability, so the target's default applies.
    let of_source = match details.replication_factor {
        Some(factor) if factor > 1 && topic.configs.is_some() => Some(factor),
        _ => None,
    };

    if let Some(existing) = target.existing_factor {
        let brokers = i16::try_from(target.brokers).unwrap_or(i16::MAX);
        let expected = options.replication_factor.or(of_source);

        if let Some(expected) = expected
            && (existing < expected || (options.replication_factor.is_some() && existing != expected))
        {
            let advice = if expected <= brokers {
                format!("; to change that, use 'kt topics alter {name} --replication-factor {expected}' there")
            } else {
                String::new()
            };
            notify(&format!(
                "warning: topic {name} exists in the target, and keeps its replication factor of {existing} in place \
                 of {expected}{advice}"
            ));
        }
        return None;
    }
    if options.replication_factor.is_some() {
        return options.replication_factor;
    }

    let of_source = of_source?;
    let possible = i16::try_from(target.brokers.max(1)).unwrap_or(i16::MAX);
    if possible < of_source {
        notify(&format!(
            "warning: topic {name} gets a replication factor of {possible} in place of {of_source}, because the target \
             has only {}",
            kt_common::words::count(target.brokers, "broker")
        ));
    }
    Some(of_source.min(possible))
}

/// Returns the source's configs that apply to the target, if configs are copied.
fn source_configs(topic: &Topic, details: &TopicDetails, target: &TargetTopic<'_>, before: &Settings) -> Configs {
    let Some(overrides) = &topic.configs else {
        return Configs::new();
    };

    // The defaults of the source's brokers do not change a topic that exists.
    let mut configs = details.inherited_configs.clone();
    configs.retain(|key, value| match key.as_str() {
        MIN_ISR => !target.exists && min_isr(Some(value)) > min_isr(value_in(before, key)),
        _ => !target.exists || value_in(before, key) == Some(value),
    });

    configs.extend(overrides.clone());
    configs.retain(|key, _| !is_never_copied(key));
    configs
}

/// Adds the source's cleanup configs where the target's defaults differ. A topic that exists gets them only if configs
/// are copied, in place of a default that keeps less.
fn add_cleanup(
    desired: &mut Configs,
    topic: &Topic,
    details: &TopicDetails,
    target: &TargetTopic<'_>,
    before: &Settings,
) {
    let may_change = topic.configs.is_some() && target.may_alter;

    for (key, value) in details.known_cleanup_configs() {
        let is_needed = match before.get(&key) {
            Some(old) if old.value == value => false,
            Some(old) if target.exists => may_change && !old.is_override && keeps_more(&key, &value, &old.value),
            Some(_) | None => !target.exists,
        };

        if is_needed {
            desired.entry(key).or_insert(value);
        }
    }
}

fn min_isr(value: Option<&str>) -> i16 {
    value.and_then(|value| value.parse().ok()).unwrap_or(1)
}

/// Even if configs are not copied, a new topic must keep the timestamps and accept the largest batch.
fn add_requirements(desired: &mut Configs, topic: &Topic, defaults: &Settings) {
    if value_in(defaults, TIMESTAMP_TYPE) == Some(LOG_APPEND_TIME) {
        desired
            .entry(TIMESTAMP_TYPE.to_owned())
            .or_insert(CREATE_TIME.to_owned());
    }

    let default_limit = value_in(defaults, MAX_BYTES).and_then(|bytes| bytes.parse().ok());
    if let Some(bytes) = topic.max_message_bytes
        && bytes > default_limit.unwrap_or(DEFAULT_MAX_BYTES)
    {
        desired.insert(MAX_BYTES.to_owned(), bytes.to_string());
    }
}

/// Drops the source's configs that would make an existing topic delete its records earlier.
fn keep_longer_retention(desired: &mut Configs, before: &Settings, name: &str, notify: &dyn Fn(&str)) {
    let mut shortening = Vec::new();
    for key in RETENTIONS {
        if let (Some(new), Some(old)) = (desired.get(key), value_in(before, key))
            && retention_limit(new) < retention_limit(old)
        {
            shortening.push(key);
        }
    }

    // A topic that is only compacted ignores its retention until it gets the policy `delete`.
    let old_policy = value_in(before, CLEANUP_POLICY);
    let limits_after = Limits::of(|key| match desired.get(key) {
        Some(value) if !shortening.contains(&key) => Some(value),
        _ => value_in(before, key),
    });
    let expires_after = limits_after.retention_ms.is_some() || limits_after.retention_bytes.is_some();
    if expires_after && old_policy.is_some_and(|policy| !policy.contains("delete")) {
        shortening.push(CLEANUP_POLICY);
    }

    for key in shortening {
        if let (Some(new), Some(old)) = (desired.remove(key), value_in(before, key)) {
            notify(&format!(
                "topic {name} of the target keeps {key}={old}, because the source's value would delete records \
                 earlier; --config {key}={new} sets it anyway"
            ));
        }
    }
}

/// Lowers the source's `min.insync.replicas` to the number of replicas, because the topic would otherwise reject every
/// write. An existing topic keeps a higher value.
fn fit_min_isr(
    desired: &mut Configs,
    target: &TargetTopic<'_>,
    new_factor: Option<i16>,
    before: &Settings,
    notify: &dyn Fn(&str),
) {
    let Some(of_source) = desired.remove(MIN_ISR) else {
        return;
    };
    let of_source = min_isr(Some(&of_source));

    let default_factor = value_in(before, "default.replication.factor").and_then(|factor| factor.parse().ok());
    let factor = target.existing_factor.or(new_factor).or(default_factor).unwrap_or(1);
    let fitted = of_source.min(factor);

    let existing = min_isr(value_in(before, MIN_ISR));
    let effective = if target.exists { fitted.max(existing) } else { fitted };
    if !target.exists || fitted > existing {
        desired.insert(MIN_ISR.to_owned(), fitted.to_string());
    }

    if effective < of_source {
        let could_have_more = !target.exists && target.brokers >= usize::from(of_source.unsigned_abs());
        let advice = if could_have_more {
            "; --replication-factor gives it more"
        } else {
            ""
        };
        notify(&format!(
            "warning: topic {} gets {MIN_ISR}={effective} in place of {of_source}, because it has only {}{advice}",
            target.name,
            kt_common::words::count(usize::from(factor.unsigned_abs()), "replica")
        ));
    }
}

/// Compaction is suspended only for records from a compacted topic. Otherwise a record without a key does not belong
/// in the target.
fn removable_rejections(
    topic: &Topic,
    details: &TopicDetails,
    target: &TargetTopic<'_>,
    plan: &ConfigPlan,
) -> BTreeSet<Rejection> {
    let mut removable = BTreeSet::new();
    let are_configs_hidden = target.exists && target.current.is_empty();
    if are_configs_hidden || !target.may_alter {
        return removable;
    }
    removable.insert(Rejection::Timestamp);

    let source_policy = topic.configs.as_ref().and_then(|configs| configs.get(CLEANUP_POLICY));
    let is_source_compacted =
        details.tombstone_ms().is_some() || source_policy.is_some_and(|policy| policy.contains("compact"));
    if is_source_compacted && plan.limits().is_compacted {
        removable.insert(Rejection::NoKey);
    }
    removable
}

/// Returns the configs that need permissive values while the records are written.
fn configs_to_defer(
    desired: &Configs,
    target: &TargetTopic<'_>,
    plan: &ConfigPlan,
    options: &Options,
) -> Result<BTreeSet<String>> {
    let mut keys: BTreeSet<_> = target.deferred.keys().cloned().collect();

    if value_in(&plan.goal, TIMESTAMP_TYPE) == Some(LOG_APPEND_TIME) {
        let is_intended = desired.contains_key(TIMESTAMP_TYPE) || target.deferred.contains_key(TIMESTAMP_TYPE);
        if !is_intended {
            return Err(replaced_timestamps(target.name));
        }
        keys.insert(TIMESTAMP_TYPE.to_owned());
    }

    // A new limit would reject old records, so it waits from the start. A value that is no number is left to the
    // target, which refuses it at once.
    for key in TIMESTAMP_LIMITS {
        if let Some(limit) = desired.get(key)
            && limit.parse::<i64>().is_ok()
            && (!target.exists || value_in(&target.current, key) != Some(limit))
        {
            keys.insert(key.to_owned());
        }
    }

    // Other configs are relaxed only after a rejection, because that needs the permission AlterConfigs.
    for rejection in &plan.removable {
        let handover = options.handover.as_ref();
        if handover.is_some_and(|handover| handover.has_rejected(target.name, *rejection)) {
            keys.extend(rejection.configs().map(str::to_owned));
        }
    }
    Ok(keys)
}

/// Formats configs as `a=1, the default of b`.
pub(super) fn in_words(settings: &Settings) -> String {
    let pairs: Vec<_> = settings
        .iter()
        .map(|(key, setting)| {
            if setting.is_override {
                format!("{key}={}", setting.value)
            } else {
                format!("the default of {key}")
            }
        })
        .collect();
    pairs.join(", ")
}
