//! Checks a target cluster, and creates what it lacks.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

use kt_client::admin::{
    AclBinding, AclOperation, AclResourceType, Admin, ConfigEntry, ConfigResource, NewPartitions, PatternType,
    ResourcePattern, ResourceType, TopicDescription,
};
use kt_client::producer::{self, Producer};
use kt_client::{ApiError, wording};
use kt_formats::wire::ErrorCode;
use kt_ops::plan::acls::AddAcls;
use kt_ops::plan::configs::AlterConfigs;
use kt_ops::plan::losses::{self, Loss};
use kt_ops::plan::topics::{AddPartitions, Definition};
use kt_ops::plan::{Edit, Gate, Outcome, Plans};
use tokio::time::Instant;

use super::Writer;
use super::groups::{Remarks, Translation};
use super::history::{self, History};
use super::ledger::Run;
use super::survey::{self, setting};
use crate::error::{Error, Result, refused};
use crate::inventory::{Inventory, Topic};
use crate::options::Order;
use crate::planning::read_plan::{OffsetsToRead, ReadPlan};
use crate::transfer::source::{Cluster, Source};

pub(crate) const MAX_BYTES: &str = "max.message.bytes";
const TIMESTAMP_TYPE: &str = "message.timestamp.type";
pub(crate) const DEFAULT_MAX_BYTES: usize = 1_048_588;

/// Whether a config is about the brokers of the source, or would change or refuse the records' timestamps.
pub(crate) fn stays_behind(key: &str) -> bool {
    let starts = [
        "message.timestamp.",
        "message.format.",
        "message.downconversion.",
        "remote.",
        "local.retention.",
        "confluent.",
    ];
    ["min.insync.replicas", "unclean.leader.election.enable"].contains(&key)
        || key.ends_with(".throttled.replicas")
        || starts.iter().any(|start| key.starts_with(start))
}

/// A cluster that has been checked, but not changed.
#[derive(Debug)]
pub(crate) struct Prepared {
    cluster: Cluster,
    names: Vec<String>,
    plans: Plans,
    follows: bool,
    pub history: History,
    /// For each topic, its `max.message.bytes`.
    pub limits: Vec<usize>,
    /// For each topic, its `retention.ms`, if that deletes records.
    pub retentions: Vec<Option<i64>>,
    /// The same for `retention.bytes`.
    pub size_limits: Vec<Option<i64>>,
    pub are_compacted: Vec<bool>,
    /// Whether the user is not allowed to read the configs.
    pub are_configs_hidden: Vec<bool>,
}

pub(super) fn replaced_timestamps(topic: &str) -> Error {
    refused(format!(
        "topic {topic} of the target would replace the timestamps; \
         set {TIMESTAMP_TYPE}=CreateTime for the duration of the copy"
    ))
}

fn check(topic: &Topic, target: &TopicDescription, may_grow: bool, tell: &dyn Fn(&str)) -> Result {
    let (name, has, needs) = (&target.name, target.partitions.len(), topic.partitions.len());
    if has < needs && !may_grow {
        return Err(refused(format!(
            "topic {name} has {has} of {needs} partitions in the target; add them there: \
             kt topics alter {name} --partitions {needs} --context TARGET"
        )));
    }
    if has > needs {
        tell(&format!(
            "topic {name} has {has} partitions in the target, not {needs}, \
             so producers there assign keys to different partitions"
        ));
    }
    let may_write = [AclOperation::Write, AclOperation::All]
        .iter()
        .any(|op| target.authorized_operations & (1 << *op as i8) != 0);
    if !may_write && target.authorized_operations != i32::MIN {
        return Err(refused(format!(
            "you are not authorized to write to topic {name} in the target; that requires an ACL for the operation Write"
        )));
    }
    Ok(())
}

fn refusal(outcomes: &[Outcome]) -> Result {
    let first = outcomes
        .iter()
        .find_map(|outcome| Some((&outcome.edit.thing, outcome.error.as_ref()?)));
    first.map_or(Ok(()), |(thing, e)| {
        Err(refused(format!("the target refuses {thing}: {}", e.text())))
    })
}

/// The configs that a new topic would have. Without the right to ask, Kafka's defaults are assumed.
async fn defaults(admin: &Admin) -> Result<Vec<ConfigEntry>> {
    let broker = Vec::from_iter(admin.cluster().await?.nodes.keys().next().map(i32::to_string));
    let hasty = admin.with_timeout(Duration::from_secs(2));
    let mut configs = survey::configs(&hasty, ResourceType::Broker, &broker)
        .await
        .pop()
        .and_then(Result::ok)
        .unwrap_or_default();
    let hours = setting(&configs, "log.retention.hours").and_then(|hours| hours.parse::<i64>().ok());
    for entry in &mut configs {
        entry.name = entry
            .name
            .replace("message.max.bytes", MAX_BYTES)
            .trim_start_matches("log.")
            .to_owned();
        if entry.name == "retention.ms" && entry.value.is_none() {
            entry.value = hours.map(|hours| hours.saturating_mul(3_600_000).to_string());
        }
    }
    Ok(configs)
}

impl Prepared {
    pub async fn new(
        cluster: Cluster,
        source: &Source,
        inventory: &Inventory,
        order: &Order,
        state: &Path,
        tell: &dyn Fn(&str),
    ) -> Result<Self> {
        let (ledger, names) = (
            history::open_ledger(&cluster, inventory, order, state).await?,
            &order.options.names,
        );
        let mut found = Vec::new();
        for (topic, (_, target)) in inventory
            .topics
            .iter()
            .zip(cluster.admin.describe_topics(names, true).await)
        {
            let is_own = |name: &str| {
                ledger
                    .state
                    .pairs
                    .values()
                    .any(|pair| pair.source == topic.name && pair.target == name)
            };
            found.push(match target {
                Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => None,
                Err(e) => return Err(e.into()),
                Ok(target) => check(
                    topic,
                    &target,
                    order.sequel.is_some() || (order.options.follows && is_own(&target.name)),
                    tell,
                )
                .map(|()| Some(target))?,
            });
        }

        let existing: Vec<_> = found.iter().flatten().map(|topic| topic.name.clone()).collect();
        let (copies, configs) = tokio::join!(
            survey::copies(&cluster.admin, names, &found),
            survey::configs(&cluster.admin, ResourceType::Topic, &existing)
        );

        let mut prepared = Self {
            history: History::read((ledger, state), (source, inventory), (&cluster, copies?), order, tell).await?,
            cluster,
            names: names.clone(),
            plans: Plans::default(),
            follows: order.options.follows,
            limits: Vec::new(),
            retentions: Vec::new(),
            size_limits: Vec::new(),
            are_compacted: Vec::new(),
            are_configs_hidden: Vec::new(),
        };
        prepared.plan(&inventory.topics, &found, configs, tell).await?;
        Ok(prepared)
    }

    /// `configs` are those of the topics that were found.
    async fn plan(
        &mut self,
        topics: &[Topic],
        found: &[Option<TopicDescription>],
        configs: Vec<Result<Vec<ConfigEntry>, ApiError>>,
        tell: &dyn Fn(&str),
    ) -> Result {
        let admin = &self.cluster.admin;
        let defaults = if found.iter().any(Option::is_none) {
            defaults(admin).await?
        } else {
            Vec::new()
        };
        let mut configs = configs.into_iter();
        let has_configs = topics
            .iter()
            .any(|topic| topic.configs.iter().flatten().next().is_some());
        let known_for_new = match self.names.iter().zip(found).find(|(_, found)| found.is_none()) {
            Some((name, _)) if has_configs => survey::config_names(admin, name).await,
            _ => None,
        };
        let (mut created, mut grown, mut altered, mut acls) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
        let mut foreign = BTreeSet::new();
        for ((topic, name), found) in topics.iter().zip(&self.names).zip(found) {
            let own = found
                .as_ref()
                .map(|_| configs.next().and_then(Result::ok).unwrap_or_default());
            let now = own.as_ref().unwrap_or(&defaults);
            let wanted = topic.configs.iter().flatten().filter(|(key, _)| !stays_behind(key));
            let mut wanted: BTreeMap<String, String> =
                wanted.map(|(key, value)| (key.clone(), value.clone())).collect();
            let is_known = |key: &String| match (&own, &known_for_new) {
                (Some(own), _) => own.is_empty() || own.iter().any(|entry| entry.name == *key),
                (None, known) => known.as_ref().is_none_or(|known| known.contains(key)),
            };
            foreign.extend(wanted.keys().filter(|key| !is_known(key)).cloned());
            wanted.retain(|key, _| is_known(key));
            if found
                .as_ref()
                .is_some_and(|found| found.partitions.len() < topic.partitions.len())
            {
                grown.push(AddPartitions {
                    topic: name.clone(),
                    partitions: NewPartitions {
                        total_count: i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX),
                        assignments: None,
                    },
                });
            }
            let stamps = setting(now, TIMESTAMP_TYPE) == Some("LogAppendTime");
            let limit = setting(now, MAX_BYTES)
                .and_then(|bytes| bytes.parse().ok())
                .unwrap_or(DEFAULT_MAX_BYTES);
            if own.is_none() {
                wanted.extend(stamps.then(|| (TIMESTAMP_TYPE.to_owned(), "CreateTime".to_owned())));
                wanted.extend(
                    topic
                        .max_message_bytes
                        .filter(|bytes| *bytes > limit)
                        .map(|bytes| (MAX_BYTES.to_owned(), bytes.to_string())),
                );
                let partitions = i32::try_from(topic.partitions.len()).ok();
                created.push(
                    Definition {
                        partitions,
                        configs: wanted.clone(),
                        ..Definition::default()
                    }
                    .new_topic(name),
                );
            } else if stamps {
                return Err(replaced_timestamps(name));
            } else {
                let differing = Vec::from_iter(wanted.iter().filter(|(key, value)| setting(now, key) != Some(value)));
                let change = AlterConfigs::new(ConfigResource::new(ResourceType::Topic, name));
                altered.extend((!differing.is_empty()).then(|| {
                    differing
                        .iter()
                        .fold(change, |change, (key, value)| change.set(key, *value))
                }));
            }
            let then = |key: &str| wanted.get(key).map(String::as_str).or(setting(now, key));
            // Whoever may write to a topic may not see its configs. Then the broker tells what is too large.
            let is_hidden = own.as_ref().is_some_and(Vec::is_empty);
            self.are_configs_hidden.push(is_hidden);
            let limit = if is_hidden { usize::MAX } else { limit };
            self.limits
                .push(then(MAX_BYTES).and_then(|bytes| bytes.parse().ok()).unwrap_or(limit));
            self.are_compacted
                .push(then("cleanup.policy").is_some_and(|policy| policy.contains("compact")));
            let deletes = then("cleanup.policy").is_some_and(|policy| policy.contains("delete"));
            let retention = |key| {
                then(key)
                    .and_then(|limit| limit.parse().ok())
                    .filter(|limit| deletes && *limit >= 0)
            };
            self.retentions.push(retention("retention.ms"));
            self.size_limits.push(retention("retention.bytes"));

            let pattern = ResourcePattern {
                resource_type: AclResourceType::Topic,
                name: name.clone(),
                pattern_type: PatternType::Literal,
            };
            acls.extend(topic.acls.iter().flatten().map(|entry| AclBinding {
                pattern: pattern.clone(),
                entry: entry.clone(),
            }));
        }
        if !acls.is_empty() {
            let there = survey::acls(admin).await?;
            acls.retain(|acl| !there.contains(acl));
        }
        if !foreign.is_empty() {
            let keys = wording::list("config", &Vec::from_iter(foreign));
            tell(&format!("skipping the {keys}, which the target does not know"));
        }
        self.plans.push(created);
        self.plans.push(grown);
        self.plans.push(altered);
        self.plans.push(AddAcls::all(acls));
        self.plans.read(admin).await;
        refusal(&self.plans.dry_run(admin).await)
    }

    pub fn edits(&self) -> Vec<Edit> {
        self.plans.edits()
    }

    /// What the new configs destroy of the records that the target has. The caller shows that in place of the gate.
    pub async fn losses(&self) -> Vec<Loss> {
        Gate::accept(&self.cluster.admin, self.edits());
        losses::of(&self.cluster.admin, &self.edits()).await
    }

    /// Tries the groups as if all records had arrived.
    pub async fn dry_run_groups(mut self, read_plan: &ReadPlan) -> Result<Remarks> {
        let ranges = &read_plan.to_read.ranges;
        let partitions = ranges.iter().map(|range| range.partition);
        let mut translation = Translation::new(&mut self.history, &read_plan.topics, &read_plan.facts, partitions)?;
        for range in ranges.iter().filter(|range| !range.offsets.is_empty()) {
            let end = range.partition.offsets(&self.history.copies).end;
            translation.add(range.partition, &Run::new(range.offsets.clone(), end));
        }
        translation.apply(&self.cluster.admin, true).await
    }

    /// Waits until the brokers know the topics and partitions that were just created.
    async fn describe(&self, topics: &[Topic]) -> Result<Vec<TopicDescription>> {
        let admin = &self.cluster.admin;
        let (deadline, mut backoff) = (Instant::now() + admin.timeout(), admin.backoff().for_polling());
        loop {
            let described = survey::describe_new(admin, &self.names).await?;
            let mut pairs = topics.iter().zip(&described);
            let is_whole = pairs.all(|(topic, target)| target.partitions.len() >= topic.partitions.len());
            if is_whole || Instant::now() > deadline {
                return Ok(described);
            }
            backoff.wait().await;
        }
    }

    /// Applies the plans, and returns the topics of the target as they are then.
    async fn set_up(&mut self, topics: &[Topic]) -> Result<Vec<Topic>> {
        let is_complete = |(topic, copy): (&Topic, &Topic)| copy.partitions.len() >= topic.partitions.len();
        let keeps_partitions = topics.iter().zip(&self.history.copies).all(is_complete);

        refusal(&self.plans.apply(&self.cluster.admin).await)?;
        let admin = &mut self.cluster.admin;
        *admin = admin.clone().with_unknown_topic_limit(admin.timeout());

        if keeps_partitions {
            return Ok(self.history.copies.clone());
        }

        let described = self.describe(topics).await?;
        for (topic, target) in topics.iter().zip(&described) {
            check(topic, target, false, &|_| {})?;
        }

        let described: Vec<_> = described.into_iter().map(Some).collect();
        survey::copies(&self.cluster.admin, &self.names, &described).await
    }

    pub async fn start(mut self, topics: &[Topic], work: &OffsetsToRead) -> Result<Writer> {
        self.history.ledger.rewrite()?;
        let copies = self.set_up(topics).await?;
        self.history.begin(topics, copies, work)?;
        let producer = Producer::start(self.cluster.admin.clone(), producer::Options::default()).await?;
        // The offsets of groups would fill the journal.
        let admin = if self.follows {
            Gate::bypass(&self.cluster.admin)
        } else {
            self.cluster.admin
        };
        Ok(Writer::new(admin, producer, self.history, work))
    }
}
