//! Finds the topics of a flow, and gives the target their partitions, configs and ACLs.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use kt_client::admin::{
    AclBinding, AclOperation, AclPermission, AclResourceType, Admin, AlterConfigOp, ConfigEntry, ConfigResource,
    ConfigSource, Items, NewPartitions, NewTopic, PatternType, ResourceType, TopicDescription,
};
use kt_client::{ApiError, wording};
use kt_formats::wire::ErrorCode;
use kt_ops::identity::{Identity, Kinship};

use super::Flow;
use super::trail::Ids;
use super::trouble::{self, Warnings};
use crate::cluster::prepare::{DEFAULT_MAX_BYTES, MAX_BYTES};
use crate::cluster::survey::{self, setting};
use crate::error::{Error, Result, refused};

/// Topics of old clusters have these, but Kafka 4 refuses them.
const GONE_CONFIGS: [&str; 2] = ["message.format.version", "message.downconversion.enable"];
/// One request may make a controller write 10,000 records at most.
const TOPICS_PER_REQUEST: usize = 50;

/// A topic that is ready on both sides.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Mirrored {
    pub name: Arc<str>,
    pub remote: Arc<str>,
    pub partitions: i32,
    pub ids: Ids,
    /// The size of the largest batch that the target takes.
    pub limit: usize,
}

/// A topic that a flow would copy.
#[derive(Debug)]
pub struct Listed {
    pub name: String,
    pub partitions: usize,
    pub remote_name: String,
    /// `None` if the target lacks the topic.
    pub remote_partitions: Option<usize>,
}

/// One round.
pub(super) struct Survey<'a> {
    pub flow: &'a Flow,
    pub source: &'a Admin,
    pub target: &'a Admin,
    /// A sentence for each topic, config or ACL that is left out.
    pub problems: Vec<String>,
}

/// A topic of the source, and its copy if there is one.
type Pair = (TopicDescription, Option<TopicDescription>);

pub(super) async fn list(flow: &Flow) -> Result<Vec<Listed>> {
    let (source, target) = (
        flow.source.admin().await?.read_only(),
        flow.target.admin().await?.read_only(),
    );
    for (side, admin) in [(&flow.source, &source), (&flow.target, &target)] {
        let pulse = trouble::pulse(admin).await;
        pulse.map_err(|e| {
            refused(format!(
                "cluster {} does not respond: {}",
                side.alias,
                wording::obstacle(&e)
            ))
        })?;
    }
    let mut survey = Survey::new(flow, &source, &target);
    let names = survey.names().await?;
    let pairs = survey.pairs(&names).await?;
    if !flow.offsets.topic().dry_run(&target).await? {
        flow.offsets.check_compaction(&target).await?;
    }
    survey.dry_run(&pairs).await?;
    Warnings::default().set(flow, survey.problems);
    let listed = |(topic, remote): Pair| Listed {
        partitions: topic.partitions.len(),
        remote_name: flow.names.remote(&topic.name),
        remote_partitions: remote.map(|remote| remote.partitions.len()),
        name: topic.name,
    };
    Ok(pairs.into_iter().map(listed).collect())
}

impl<'a> Survey<'a> {
    pub fn new(flow: &'a Flow, source: &'a Admin, target: &'a Admin) -> Self {
        let problems = Vec::new();
        Self {
            flow,
            source,
            target,
            problems,
        }
    }

    /// Keeps what has succeeded, and notes the rest. A retriable error ends the round.
    fn sort<T>(&mut self, what: &str, items: Items<String, T>) -> Result<HashMap<String, T>> {
        let mut done = HashMap::new();
        for (name, result) in items {
            match result {
                Ok(value) => drop(done.insert(name, value)),
                Err(e)
                    if [ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, ErrorCode::TOPIC_ALREADY_EXISTS].contains(&e.code) => {}
                Err(e) if e.is_retriable() => return Err(e.into()),
                Err(e) => {
                    let advice =
                        (e.code == ErrorCode::INVALID_REPLICATION_FACTOR).then_some("; lower replication.factor");
                    let why = e.full_text();
                    self.problems
                        .push(format!("cannot {what} {name}: {why}{}", advice.unwrap_or_default()));
                }
            }
        }
        Ok(done)
    }

    /// The topics of the source that are to be copied, sorted.
    pub async fn names(&mut self) -> Result<Vec<String>> {
        let all = self
            .source
            .list_topics(false)
            .await?
            .into_iter()
            .map(|topic| topic.name);
        let wanted = all.filter(|name| self.flow.names.copies(name));
        let (circular, mut names): (Vec<_>, Vec<_>) = wanted.partition(|name| self.flow.is_circular(name));
        self.problems.extend(circular.iter().map(|name| {
            format!(
                "skipping topic {name}: another flow would bring its records back, to be copied again; exclude it there"
            )
        }));
        if self.is_one_cluster().await? {
            self.leave_out_own_copies(&mut names)?;
        }
        if let Some(share) = &self.flow.own_partitions {
            let own = share.topics();
            names.retain(|name| own.contains(name.as_str()));
        }
        names.sort();
        Ok(names)
    }

    pub fn note_no_match(&mut self) {
        let alias = &self.flow.source.alias;
        self.problems
            .push(format!("no topic of cluster {alias} matches 'topics' yet"));
    }

    async fn is_one_cluster(&self) -> Result<bool> {
        if self.source.cluster().await?.cluster_id != self.target.cluster().await?.cluster_id {
            return Ok(false);
        }
        let (source, target) = (
            Identity::read_all(self.source).await?,
            Identity::read_all(self.target).await?,
        );
        Ok(source.kinship(&target) == Kinship::Same)
    }

    /// Within one cluster, a copy would be copied again without end.
    fn leave_out_own_copies(&self, names: &mut Vec<String>) -> Result {
        let flow = self.flow;
        let what = format!("{} and {} are the same cluster", flow.source.alias, flow.target.alias);
        // A transform may send the records elsewhere.
        if flow.names.keeps_names && !flow.host.as_ref().is_some_and(|host| host.hooks.rewrites()) {
            return Err(refused(format!(
                "{what}, so each topic would be appended to itself; check their bootstrap.servers"
            )));
        }
        let prefix = format!("{}{}", flow.names.source, flow.names.separator);
        names.retain(|name| !(flow.names.has_prefix(name) && name.starts_with(&prefix)));
        Ok(())
    }

    /// Fails like a first round that can make no topic ready.
    async fn dry_run(&mut self, pairs: &[Pair]) -> Result {
        let missing = pairs.iter().filter(|(_, remote)| remote.is_none());
        let missing = Vec::from_iter(missing.map(|(topic, _)| NewTopic {
            name: self.flow.names.remote(&topic.name),
            partitions: topic.partitions.len().try_into().ok(),
            replication_factor: Some(self.flow.replication_factor),
            ..NewTopic::default()
        }));
        let mut ready = pairs.len() - missing.len();
        for topics in missing.chunks(TOPICS_PER_REQUEST) {
            let results = self.target.create_topics(topics, true).await;
            ready += self.sort("create topic", results)?.len();
        }
        match self.problems.first().filter(|_| ready == 0) {
            Some(problem) => Err(refused(problem)),
            None => Ok(()),
        }
    }

    pub async fn pairs(&mut self, names: &[String]) -> Result<Vec<Pair>> {
        let remotes = Vec::from_iter(names.iter().map(|name| self.flow.names.remote(name)));
        let (here, there) = tokio::join!(
            self.source.describe_topics(names, false),
            self.target.describe_topics(&remotes, false)
        );
        let (mut here, mut there) = (self.sort("describe topic", here)?, self.sort("describe topic", there)?);
        let pair = |(name, remote)| Some((here.remove(name)?, there.remove(remote)));
        Ok(names.iter().zip(&remotes).filter_map(pair).collect())
    }

    /// The topics that have a copy already.
    pub async fn copied(&mut self) -> Result<Vec<Mirrored>> {
        let names = self.names().await?;
        let mirrored = |(topic, remote): Pair| {
            let remote = remote?;
            Some(Mirrored {
                partitions: topic.partitions.len().min(remote.partitions.len()).try_into().ok()?,
                ids: Ids {
                    source: topic.topic_id,
                    target: remote.topic_id,
                },
                name: topic.name.into(),
                remote: remote.name.into(),
                limit: DEFAULT_MAX_BYTES,
            })
        };
        Ok(self.pairs(&names).await?.into_iter().filter_map(mirrored).collect())
    }

    async fn configs(&mut self, admin: &Admin, names: Vec<String>) -> Result<HashMap<String, Vec<ConfigEntry>>> {
        let all = survey::configs(admin, ResourceType::Topic, &names).await;
        self.sort("read the configs of topic", names.into_iter().zip(all).collect())
    }

    /// The configs of a topic that its copy gets. `None` stands for the target's own default.
    fn wanted<'c>(&self, configs: &'c [ConfigEntry]) -> impl Iterator<Item = (&'c str, Option<&'c str>)> + use<'a, 'c> {
        let filter = &self.flow.configs;
        let is_copied = move |entry: &&ConfigEntry| {
            let is_fixed = entry.is_read_only || entry.is_sensitive || entry.source == ConfigSource::StaticBrokerConfig;
            !is_fixed && !GONE_CONFIGS.contains(&entry.name.as_str()) && filter.admits(&entry.name)
        };
        let entries = configs.iter().filter(is_copied);
        entries.map(|entry| {
            (
                entry.name.as_str(),
                entry.value.as_deref().filter(|_| !entry.is_default()),
            )
        })
    }

    /// Creates the topics and partitions that the target lacks. Returns the topics that it has in full.
    async fn complete(&mut self, pairs: Vec<Pair>) -> Result<Vec<(TopicDescription, uuid::Uuid)>> {
        let missing = pairs.iter().filter(|(_, remote)| remote.is_none());
        let configs = self
            .configs(self.source, missing.map(|(topic, _)| topic.name.clone()).collect())
            .await?;
        let known = match pairs.iter().find(|(_, remote)| remote.is_none()) {
            Some((topic, _)) => survey::config_names(self.target, &self.flow.names.remote(&topic.name)).await,
            None => None,
        };
        let is_known = |key: &str| known.as_ref().is_none_or(|known| known.contains(key));
        let (mut created, mut grown) = (Vec::new(), Vec::new());
        for (topic, remote) in &pairs {
            let (name, count) = (self.flow.names.remote(&topic.name), topic.partitions.len());
            let total_count = i32::try_from(count).unwrap_or(i32::MAX);
            match (remote, configs.get(&topic.name)) {
                (Some(remote), _) if remote.partitions.len() < count => {
                    grown.push((
                        name,
                        NewPartitions {
                            total_count,
                            ..NewPartitions::default()
                        },
                    ));
                }
                (None, Some(configs)) => created.push(NewTopic {
                    name,
                    partitions: Some(total_count),
                    replication_factor: Some(self.flow.replication_factor),
                    configs: self
                        .wanted(configs)
                        .filter(|(key, _)| is_known(key))
                        .filter_map(|(key, value)| Some((key.into(), value?.into())))
                        .collect(),
                    ..NewTopic::default()
                }),
                _ => {}
            }
        }
        let mut awaited = Vec::new();
        for topics in created.chunks(TOPICS_PER_REQUEST) {
            let mut results = self.target.create_topics(topics, false).await;
            let is_there = |e: &ApiError| e.code == ErrorCode::TOPIC_ALREADY_EXISTS;
            awaited.extend(
                results
                    .extract_if(.., |(_, done)| done.as_ref().is_err_and(is_there))
                    .map(|(name, _)| name),
            );
            awaited.extend(self.sort("create topic", results)?.into_keys());
        }
        if !grown.is_empty() {
            let mut results = self.target.create_partitions(&grown, false).await;
            // Another process was faster.
            let is_there = |e: &ApiError| e.code == ErrorCode::INVALID_PARTITIONS;
            results
                .iter_mut()
                .filter(|(_, done)| done.as_ref().is_err_and(is_there))
                .for_each(|(_, done)| *done = Ok(()));
            let done = self.sort("add partitions to topic", results)?;
            grown.retain(|(name, _)| done.contains_key(name));
        }
        let new = survey::describe_new(self.target, &awaited).await?;
        let new: HashMap<_, _> = new.into_iter().map(|topic| (topic.name, topic.topic_id)).collect();
        let whole = |(mut topic, remote): Pair| {
            let name = self.flow.names.remote(&topic.name);
            let Some(remote) = remote else {
                return Some((topic, *new.get(&name)?));
            };
            if !grown.iter().any(|(grown, _)| *grown == name) {
                topic.partitions.truncate(remote.partitions.len());
            }
            Some((topic, remote.topic_id))
        };
        Ok(pairs.into_iter().filter_map(whole).collect())
    }

    /// Brings the configs of copies up to date, if the flow does that. Returns the limit of each.
    async fn limits(&mut self, names: Vec<String>) -> Result<HashMap<String, usize>> {
        let remotes = Vec::from_iter(names.iter().map(|name| self.flow.names.remote(name)));
        let there = self.configs(self.target, remotes.clone()).await?;
        let here = match self.flow.sync_configs {
            Some(_) => self.configs(self.source, names.clone()).await?,
            None => HashMap::new(),
        };
        let mut changes = Vec::new();
        for (name, remote) in names.iter().zip(&remotes) {
            let (Some(here), Some(there)) = (here.get(name), there.get(remote)) else {
                continue;
            };
            let own = there
                .iter()
                .filter(|entry| entry.source == ConfigSource::DynamicTopicConfig);
            let own: BTreeMap<_, _> = own.map(|entry| (entry.name.as_str(), entry.value.as_deref())).collect();
            let differing = self
                .wanted(here)
                .filter(|(key, _)| there.iter().any(|entry| entry.name == *key))
                .filter(|(key, value)| own.get(key).copied().flatten() != *value);
            let ops = Vec::from_iter(differing.map(|(key, value)| match value {
                Some(value) => AlterConfigOp::set(key, value),
                None => AlterConfigOp::delete(key),
            }));
            changes.extend((!ops.is_empty()).then(|| (ConfigResource::new(ResourceType::Topic, remote), ops)));
        }
        let mut altered = Vec::new();
        for changes in changes.chunks(500) {
            let results = self.target.incremental_alter_configs(changes, false).await.into_iter();
            altered.extend(results.map(|(resource, done)| (resource.name, done)));
        }
        let altered = self.sort("change the configs of topic", altered)?;
        let limit = |(name, remote): (String, String)| {
            // The brokers may not show the change yet.
            let is_copied = altered.contains_key(&remote);
            let wanted = here
                .get(&name)
                .filter(|_| is_copied)
                .and_then(|configs| self.wanted(configs).find(|(key, _)| *key == MAX_BYTES));
            let bytes = match wanted {
                Some((_, value)) => value,
                None => there.get(&remote).and_then(|configs| setting(configs, MAX_BYTES)),
            };
            (
                name,
                bytes.and_then(|bytes| bytes.parse().ok()).unwrap_or(DEFAULT_MAX_BYTES),
            )
        };
        Ok(names.into_iter().zip(remotes).map(limit).collect())
    }

    /// Makes topics ready. Those that are as `known` keep their configs.
    pub async fn prepare(&mut self, names: &[String], known: &[Mirrored]) -> Result<Vec<Mirrored>> {
        let pairs = self.pairs(names).await?;
        let known: HashMap<_, _> = known
            .iter()
            .map(|topic| ((&*topic.name, topic.ids), topic.limit))
            .collect();
        let topics = self.complete(pairs).await?.into_iter().map(|(topic, target)| {
            let source = topic.topic_id;
            let ids = Ids { source, target };
            let limit = known.get(&(topic.name.as_str(), ids)).copied();
            (topic.name, topic.partitions.len(), ids, limit)
        });
        let topics = Vec::from_iter(topics);
        let new = topics.iter().filter(|(.., limit)| limit.is_none());
        let limits = self.limits(new.map(|(name, ..)| name.clone()).collect()).await?;
        let mirrored = |(name, partitions, ids, limit): (String, usize, Ids, Option<usize>)| Mirrored {
            remote: self.flow.names.remote(&name).into(),
            partitions: i32::try_from(partitions).unwrap_or(i32::MAX),
            ids,
            limit: limit.unwrap_or_else(|| limits[&name]),
            name: name.into(),
        };
        Ok(topics.into_iter().map(mirrored).collect())
    }

    /// Adds the ACLs of topics to their copies, but allows nobody to write there. Removes none.
    pub async fn sync_acls(&self) -> Result {
        match self.add_acls().await {
            Err(Error::Kafka(e)) if e.code == ErrorCode::SECURITY_DISABLED => Ok(()),
            end => end,
        }
    }

    async fn add_acls(&self) -> Result {
        let flow = self.flow;
        let copy = |mut acl: AclBinding| {
            let (pattern, entry) = (&mut acl.pattern, &mut acl.entry);
            let is_of_topic =
                (pattern.resource_type, pattern.pattern_type) == (AclResourceType::Topic, PatternType::Literal);
            match (entry.permission, entry.operation) {
                _ if !is_of_topic || !flow.names.copies(&pattern.name) || flow.is_circular(&pattern.name) => {
                    return None;
                }
                (AclPermission::Allow, AclOperation::Write) => return None,
                (AclPermission::Allow, AclOperation::All) => entry.operation = AclOperation::Read,
                _ => {}
            }
            pattern.name = flow.names.remote(&pattern.name);
            Some(acl)
        };
        let mut acls = Vec::from_iter(survey::acls(self.source).await?.into_iter().filter_map(copy));
        if !acls.is_empty() {
            let there = survey::acls(self.target).await?;
            acls.retain(|acl| !there.contains(acl));
        }
        for acls in acls.chunks(1000) {
            self.target
                .create_acls(acls)
                .await?
                .into_iter()
                .try_for_each(|(_, done)| done)?;
        }
        Ok(())
    }
}
