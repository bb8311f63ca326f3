//! Finds the source topics that `kt mirror` copies, and gives the target the same topics, partitions, configs and ACLs.
//!
//! One such pass is a [`TopicSurvey`]. A *flow*, which mirrors one source cluster to one target cluster, repeats it
//! periodically: it calls `list_names`, then `prepare`, and then `sync_acls`. As in MirrorMaker 2, the copy of a topic
//! is called its *remote* topic, and usually has the source's alias as a prefix, as in `east.orders`.
//!
//! A topic that fails with a permanent error is skipped and reported as a problem, so that it does not block the
//! others.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use kt_client::admin::{
    AclBinding, AclOperation, AclPermission, AclResourceType, Admin, AlterConfigOp, ConfigEntry, ConfigResource,
    ConfigSource, Items, NewPartitions, NewTopic, PatternType, ResourceType, TopicDescription,
};
use kt_client::{ApiError, wording};
use kt_common::identity::{Identity, Kinship};
use kt_formats::wire::ErrorCode;

use super::Flow;
use super::trail::TopicIds;
use super::trouble::{self, Warnings};
use crate::cluster::configs::{
    Configs, DEFAULT_MAX_BYTES, MAX_BYTES, cleanup_configs, default_topic_configs, keeps_more,
};
use crate::cluster::survey::{self as cluster_survey, setting};
use crate::error::{Error, Result, refused};

/// Topics of old clusters have these configs, but Kafka 4 rejects them.
const REMOVED_CONFIGS: [&str; 2] = ["message.format.version", "message.downconversion.enable"];

// Large changes are split, because one request may make the controller write at most 10,000 metadata records.
const NEW_TOPICS_PER_REQUEST: usize = 50;
const ALTERED_TOPICS_PER_REQUEST: usize = 500;
const ACLS_PER_REQUEST: usize = 1000;

/// A topic that exists on both sides, and is ready to be copied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct MirroredTopic {
    pub name: Arc<str>,
    /// The name of the copy in the target.
    pub remote: Arc<str>,
    /// The number of partitions that both sides have.
    pub partitions: i32,
    pub ids: TopicIds,
    /// The copy's `max.message.bytes`. `already_copied` reads no configs, and uses a default here.
    pub max_batch_bytes: usize,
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

/// One pass over the topics of a flow.
pub(super) struct TopicSurvey<'a> {
    pub flow: &'a Flow,
    pub source: &'a Admin,
    pub target: &'a Admin,
    /// A message for each topic or config change that was skipped.
    pub problems: Vec<String>,
    /// Whether the flow is still starting, so that an error ends it.
    pub is_first: bool,
}

/// A topic of the source, and its copy in the target if that exists.
pub(super) struct TopicPair {
    pub source: TopicDescription,
    pub remote: Option<TopicDescription>,
}

/// A topic whose copy exists, but whose configs may not be synced yet.
struct ExistingTopic {
    name: String,
    /// The number of partitions that both sides have.
    partitions: usize,
    ids: TopicIds,
}

/// Lists the topics that a flow would copy, without changing either cluster. It runs the checks of the flow's start as
/// a dry run, and so fails where that start would.
pub(super) async fn list(flow: &Flow) -> Result<Vec<Listed>> {
    let source = flow.source.admin().await?.read_only();
    let target = flow.target.admin().await?.read_only();
    for (side, admin) in [(&flow.source, &source), (&flow.target, &target)] {
        if let Err(e) = trouble::ping(admin).await {
            let why = wording::obstacle(&e);
            return Err(refused(format!("cluster {} does not respond: {why}", side.alias)));
        }
    }

    let mut survey = TopicSurvey::new(flow, &source, &target);
    let names = survey.list_names().await?;
    let mut pairs = survey.describe_pairs(&names).await?;
    survey.plan_protections(&mut pairs).await?;

    let is_offsets_topic_missing = flow.offsets.topic().dry_run(&target).await?;
    if !is_offsets_topic_missing {
        flow.offsets.check_compaction(&target).await?;
    }
    survey.dry_run(&pairs).await?;
    Warnings::default().set(flow, survey.problems);

    let listed = pairs.into_iter().map(|pair| Listed {
        partitions: pair.source.partitions.len(),
        remote_name: flow.names.remote(&pair.source.name),
        remote_partitions: pair.remote.map(|remote| remote.partitions.len()),
        name: pair.source.name,
    });
    Ok(listed.collect())
}

/// The source topics that have no copy yet.
fn without_copy(pairs: &[TopicPair]) -> impl Iterator<Item = &TopicDescription> {
    pairs
        .iter()
        .filter(|pair| pair.remote.is_none())
        .map(|pair| &pair.source)
}

impl<'a> TopicSurvey<'a> {
    pub fn new(flow: &'a Flow, source: &'a Admin, target: &'a Admin) -> Self {
        Self {
            flow,
            source,
            target,
            problems: Vec::new(),
            is_first: true,
        }
    }

    /// Returns the successful results by topic, and records each permanent error as a problem with `action`.
    /// A retriable error fails the whole survey.
    fn keep_successes<T>(&mut self, action: &str, results: Items<String, T>) -> Result<HashMap<String, T>> {
        // These errors are no problems: a copy may not exist yet, and others may create or delete a topic at any time.
        const EXPECTED: [ErrorCode; 2] = [ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, ErrorCode::TOPIC_ALREADY_EXISTS];

        let mut successes = HashMap::new();
        for (name, result) in results {
            match result {
                Ok(value) => {
                    successes.insert(name, value);
                }
                Err(e) if EXPECTED.contains(&e.code) => {}
                Err(e) if e.is_retriable() => return Err(e.into()),
                Err(e) => {
                    let mut problem = format!("cannot {action} {name}: {}", e.full_text());
                    if e.code == ErrorCode::INVALID_REPLICATION_FACTOR {
                        problem += "; lower replication.factor";
                    }
                    self.problems.push(problem);
                }
            }
        }
        Ok(successes)
    }

    /// Returns the sorted names of the source topics to copy.
    pub async fn list_names(&mut self) -> Result<Vec<String>> {
        let list_internal = false;
        let listed = self.source.list_topics(list_internal).await?;

        let (circular, mut names): (Vec<_>, Vec<_>) = listed
            .into_iter()
            .map(|topic| topic.name)
            .filter(|name| self.flow.names.copies(name))
            .partition(|name| self.flow.is_circular(name));

        for name in circular {
            self.problems.push(format!(
                "skipping topic {name}: another flow would bring its records back, to be copied again; exclude it there"
            ));
        }
        if self.is_same_cluster().await? {
            self.skip_copies_made_by_flow(&mut names)?;
        }
        if let Some(share) = &self.flow.task_partitions {
            let task_topics = share.topics();
            names.retain(|name| task_topics.contains(name.as_str()));
        }

        names.sort();
        Ok(names)
    }

    /// Records the problem that the flow's `topics` setting selects nothing.
    pub fn note_no_match(&mut self) {
        let alias = &self.flow.source.alias;
        self.problems
            .push(format!("no topic of cluster {alias} matches 'topics' yet"));
    }

    async fn is_same_cluster(&self) -> Result<bool> {
        if self.source.cluster().await?.cluster_id != self.target.cluster().await?.cluster_id {
            return Ok(false);
        }

        // Two different clusters can have the same cluster id, so their topic ids are compared too.
        let source = Identity::read_all(self.source).await?;
        let target = Identity::read_all(self.target).await?;
        Ok(source.kinship(&target) == Kinship::Same)
    }

    /// Removes the flow's own copies from `names`, for a flow whose source and target are the same cluster. The flow
    /// would otherwise copy them endlessly. Fails if the copies would have the same names as their source topics.
    fn skip_copies_made_by_flow(&self, names: &mut Vec<String>) -> Result {
        let flow = self.flow;

        // A transform may send the records to another topic, so then it is not an error to keep the names.
        let has_transforms = flow.host.as_ref().is_some_and(|host| host.hooks.rewrites());
        if flow.names.keeps_names && !has_transforms {
            return Err(refused(format!(
                "{} and {} are the same cluster, so each topic would be appended to itself; check their \
                 bootstrap.servers",
                flow.source.alias, flow.target.alias
            )));
        }

        let prefix = format!("{}{}", flow.names.source, flow.names.separator);
        let is_copy = |name: &str| flow.names.gets_prefix(name) && name.starts_with(&prefix);
        names.retain(|name| !is_copy(name));
        Ok(())
    }

    /// Validates the creation of the missing topics. Like a flow's first survey, it fails if no topic would be ready.
    async fn dry_run(&mut self, pairs: &[TopicPair]) -> Result {
        let missing: Vec<_> = without_copy(pairs)
            .map(|topic| NewTopic {
                name: self.flow.names.remote(&topic.name),
                partitions: topic.partitions.len().try_into().ok(),
                replication_factor: Some(self.flow.replication_factor),
                ..NewTopic::default()
            })
            .collect();

        let validate_only = true;
        let mut ready_count = pairs.len() - missing.len();
        for topics in missing.chunks(NEW_TOPICS_PER_REQUEST) {
            let results = self.target.create_topics(topics, validate_only).await;
            ready_count += self.keep_successes("create topic", results)?.len();
        }

        match self.problems.first() {
            Some(problem) if ready_count == 0 => Err(refused(problem)),
            _ => Ok(()),
        }
    }

    /// Describes the topics and their copies. It skips a topic that the source does not describe.
    pub async fn describe_pairs(&mut self, names: &[String]) -> Result<Vec<TopicPair>> {
        let remote_names = self.remote_names(names);
        let (in_source, in_target) = tokio::join!(
            self.source.describe_topics(names, false),
            self.target.describe_topics(&remote_names, false)
        );
        let mut in_source = self.keep_successes("describe topic", in_source)?;
        let mut in_target = self.keep_successes("describe topic", in_target)?;

        let mut pairs = Vec::new();
        for (name, remote_name) in names.iter().zip(&remote_names) {
            if let Some(source) = in_source.remove(name) {
                let remote = in_target.remove(remote_name);
                pairs.push(TopicPair { source, remote });
            }
        }
        Ok(pairs)
    }

    fn remote_names(&self, names: &[String]) -> Vec<String> {
        names.iter().map(|name| self.flow.names.remote(name)).collect()
    }

    /// Returns the topics that already have a copy. It creates nothing, and does not read their configs.
    pub async fn already_copied(&mut self) -> Result<Vec<MirroredTopic>> {
        let names = self.list_names().await?;
        let pairs = self.describe_pairs(&names).await?;

        let mut topics = Vec::new();
        for TopicPair { source, remote } in pairs {
            let Some(remote) = remote else { continue };
            let common_partitions = source.partitions.len().min(remote.partitions.len());
            let Ok(partitions) = i32::try_from(common_partitions) else {
                continue;
            };

            topics.push(MirroredTopic {
                partitions,
                ids: TopicIds {
                    source: source.topic_id,
                    target: remote.topic_id,
                },
                name: source.name.into(),
                remote: remote.name.into(),
                max_batch_bytes: DEFAULT_MAX_BYTES,
            });
        }
        Ok(topics)
    }

    /// Makes the topics ready to be copied: creates their copies, adds partitions, and syncs configs.
    ///
    /// It skips the configs of a topic that is in `already_synced` with the same topic ids.
    pub async fn prepare(&mut self, names: &[String], already_synced: &[MirroredTopic]) -> Result<Vec<MirroredTopic>> {
        let mut pairs = self.describe_pairs(names).await?;

        let protections = self.plan_protections(&mut pairs).await?;
        protections.placeholders.add(self.target).await?;
        self.create_acls(&protections.acls).await?;

        let topics = self.create_missing(pairs).await?;

        // A *limit* is the `max.message.bytes` of a copy. It is known for the topics whose configs are already synced.
        let known_limits: HashMap<_, _> = already_synced
            .iter()
            .map(|topic| ((&*topic.name, topic.ids), topic.max_batch_bytes))
            .collect();
        let known_limit = |topic: &ExistingTopic| known_limits.get(&(topic.name.as_str(), topic.ids)).copied();

        let unsynced = topics.iter().filter(|topic| known_limit(topic).is_none());
        let unsynced_names = unsynced.map(|topic| topic.name.clone()).collect();
        let new_limits = self.sync_configs(unsynced_names).await?;

        let mirrored = topics.into_iter().map(|topic| MirroredTopic {
            remote: self.flow.names.remote(&topic.name).into(),
            partitions: i32::try_from(topic.partitions).unwrap_or(i32::MAX),
            ids: topic.ids,
            max_batch_bytes: known_limit(&topic).unwrap_or_else(|| new_limits[&topic.name]),
            name: topic.name.into(),
        });
        Ok(mirrored.collect())
    }

    /// Creates the topics and partitions that the target lacks. Returns the topics that have a copy afterwards.
    async fn create_missing(&mut self, pairs: Vec<TopicPair>) -> Result<Vec<ExistingTopic>> {
        let new_topics = self.plan_new_topics(&pairs).await?;
        let created = self.create_topics(&new_topics).await?;
        let grown = self.add_partitions(&pairs).await?;

        let described = cluster_survey::describe_new(self.target, &created).await?;
        let created_ids: HashMap<_, _> = described
            .into_iter()
            .map(|topic| (topic.name, topic.topic_id))
            .collect();

        let mut topics = Vec::new();
        for TopicPair { source, remote } in pairs {
            let remote_name = self.flow.names.remote(&source.name);
            let mut partitions = source.partitions.len();

            let target_id = if let Some(remote) = remote {
                // If partitions could not be added, the flow still copies those that the target has.
                if !grown.contains(&remote_name) {
                    partitions = partitions.min(remote.partitions.len());
                }
                remote.topic_id
            } else if let Some(id) = created_ids.get(&remote_name) {
                *id
            } else {
                continue;
            };

            topics.push(ExistingTopic {
                name: source.name,
                partitions,
                ids: TopicIds {
                    source: source.topic_id,
                    target: target_id,
                },
            });
        }
        Ok(topics)
    }

    /// Returns the requests for the copies to create. It skips a topic whose configs cannot be read.
    async fn plan_new_topics(&mut self, pairs: &[TopicPair]) -> Result<Vec<NewTopic>> {
        let names = without_copy(pairs).map(|topic| topic.name.clone()).collect();
        let source_configs = self.read_configs(self.source, names).await?;

        // A copy only gets the configs that the target's brokers know, if their names can be found out.
        let supported_configs = match without_copy(pairs).next() {
            Some(topic) => cluster_survey::config_names(self.target, &self.flow.names.remote(&topic.name)).await,
            None => None,
        };
        let is_supported = |key: &str| supported_configs.as_ref().is_none_or(|names| names.contains(key));

        let defaults = self.target_defaults(&source_configs).await?;

        let mut new_topics = Vec::new();
        for topic in without_copy(pairs) {
            let Some(entries) = source_configs.get(&topic.name) else {
                continue;
            };

            let mut configs = self.inherited_cleanup(entries);
            configs.retain(|key, value| setting(&defaults, key) != Some(value));

            let desired = self.desired_configs(entries);
            configs.extend(desired.filter_map(|(key, value)| Some((key.to_owned(), value?.to_owned()))));
            configs.retain(|key, _| is_supported(key));

            new_topics.push(NewTopic {
                name: self.flow.names.remote(&topic.name),
                partitions: Some(i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX)),
                replication_factor: Some(self.flow.replication_factor),
                configs: configs.into_iter().collect(),
                ..NewTopic::default()
            });
        }
        Ok(new_topics)
    }

    /// Returns the names of the topics that exist afterwards, including those that another process has just created.
    async fn create_topics(&mut self, new_topics: &[NewTopic]) -> Result<Vec<String>> {
        let already_exists = |e: &ApiError| e.code == ErrorCode::TOPIC_ALREADY_EXISTS;

        let mut names = Vec::new();
        for topics in new_topics.chunks(NEW_TOPICS_PER_REQUEST) {
            let mut results = self.target.create_topics(topics, false).await;

            let existing = results.extract_if(.., |(_, result)| result.as_ref().is_err_and(already_exists));
            names.extend(existing.map(|(name, _)| name));
            names.extend(self.keep_successes("create topic", results)?.into_keys());
        }
        Ok(names)
    }

    /// Grows the copies that have fewer partitions than their source. Returns the names of those that have grown.
    async fn add_partitions(&mut self, pairs: &[TopicPair]) -> Result<Vec<String>> {
        let mut requests = Vec::new();
        for TopicPair { source, remote } in pairs {
            if let Some(remote) = remote
                && remote.partitions.len() < source.partitions.len()
            {
                let new_partitions = NewPartitions {
                    total_count: i32::try_from(source.partitions.len()).unwrap_or(i32::MAX),
                    ..NewPartitions::default()
                };
                requests.push((self.flow.names.remote(&source.name), new_partitions));
            }
        }
        if requests.is_empty() {
            return Ok(Vec::new());
        }

        let mut results = self.target.create_partitions(&requests, false).await;
        for (_, result) in &mut results {
            // This error means that another process has already added the partitions.
            if result.as_ref().is_err_and(|e| e.code == ErrorCode::INVALID_PARTITIONS) {
                *result = Ok(());
            }
        }
        Ok(self
            .keep_successes("add partitions to topic", results)?
            .into_keys()
            .collect())
    }

    async fn read_configs(&mut self, admin: &Admin, names: Vec<String>) -> Result<HashMap<String, Vec<ConfigEntry>>> {
        let results = cluster_survey::configs(admin, ResourceType::Topic, &names).await;
        self.keep_successes("read the configs of topic", names.into_iter().zip(results).collect())
    }

    /// The configs of a new topic in the target. They are read only if there are source configs to compare them with.
    async fn target_defaults(&self, source_configs: &HashMap<String, Vec<ConfigEntry>>) -> Result<Vec<ConfigEntry>> {
        if source_configs.is_empty() {
            return Ok(Vec::new());
        }

        default_topic_configs(self.target).await
    }

    /// Selects the configs of a source topic that its copy gets. The value `None` stands for the target's default.
    fn desired_configs<'c>(
        &self,
        configs: &'c [ConfigEntry],
    ) -> impl Iterator<Item = (&'c str, Option<&'c str>)> + use<'a, 'c> {
        let filter = &self.flow.configs;
        let is_copied = move |entry: &&ConfigEntry| {
            let is_fixed = entry.is_read_only || entry.is_sensitive || entry.source == ConfigSource::StaticBrokerConfig;
            !is_fixed && !REMOVED_CONFIGS.contains(&entry.name.as_str()) && filter.admits(&entry.name)
        };

        configs.iter().filter(is_copied).map(|entry| {
            let value = if entry.is_default() {
                None
            } else {
                entry.value.as_deref()
            };
            (entry.name.as_str(), value)
        })
    }

    /// Returns the cleanup policy and the limits that a source topic has from the file or the defaults of its broker.
    /// MirrorMaker 2 does not copy them, so that a copy may delete what its source keeps.
    fn inherited_cleanup(&self, entries: &[ConfigEntry]) -> Configs {
        let is_inherited = |entry: &ConfigEntry| entry.is_default() || entry.source == ConfigSource::StaticBrokerConfig;

        let mut configs = cleanup_configs(entries);
        configs.retain(|key, _| {
            self.flow.configs.admits(key) && entries.iter().any(|entry| entry.name == *key && is_inherited(entry))
        });
        configs
    }

    /// Updates the configs of the topics' copies, if the flow syncs configs. In either case, it returns the
    /// `max.message.bytes` of each copy, by the name of the source topic.
    async fn sync_configs(&mut self, names: Vec<String>) -> Result<HashMap<String, usize>> {
        let remote_names = self.remote_names(&names);
        let target_configs = self.read_configs(self.target, remote_names.clone()).await?;
        let source_configs = match self.flow.sync_configs {
            Some(_) => self.read_configs(self.source, names.clone()).await?,
            // The flow does not sync configs. Without the source's configs, the loop below finds no changes.
            None => HashMap::new(),
        };

        let defaults = self.target_defaults(&source_configs).await?;

        let mut changes = Vec::new();
        for (name, remote_name) in names.iter().zip(&remote_names) {
            if let Some(in_source) = source_configs.get(name)
                && let Some(in_target) = target_configs.get(remote_name)
            {
                let ops = self.config_changes(in_source, in_target, &defaults);
                if !ops.is_empty() {
                    changes.push((ConfigResource::new(ResourceType::Topic, remote_name), ops));
                }
            }
        }
        let altered = self.alter_configs(&changes).await?;

        let mut limits = HashMap::new();
        for (name, remote_name) in names.into_iter().zip(remote_names) {
            let mut max_bytes = target_configs
                .get(&remote_name)
                .and_then(|configs| setting(configs, MAX_BYTES));

            // The brokers may not show a change yet, so the limit of an altered copy is taken from the source.
            if altered.contains_key(&remote_name)
                && let Some(in_source) = source_configs.get(&name)
                && let Some((_, desired)) = self.desired_configs(in_source).find(|(key, _)| *key == MAX_BYTES)
            {
                max_bytes = desired;
            }

            let limit = max_bytes.and_then(|bytes| bytes.parse().ok());
            limits.insert(name, limit.unwrap_or(DEFAULT_MAX_BYTES));
        }
        Ok(limits)
    }

    /// Sends config changes to the target. The result has a key for each topic that was changed.
    async fn alter_configs(&mut self, changes: &[(ConfigResource, Vec<AlterConfigOp>)]) -> Result<HashMap<String, ()>> {
        let validate_only = false;

        let mut results = Vec::new();
        for chunk in changes.chunks(ALTERED_TOPICS_PER_REQUEST) {
            let response = self.target.incremental_alter_configs(chunk, validate_only).await;
            results.extend(response.into_iter().map(|(resource, result)| (resource.name, result)));
        }
        self.keep_successes("change the configs of topic", results)
    }

    /// Returns the operations that give a copy the configs of its source. It skips configs that the target lacks.
    fn config_changes(
        &self,
        in_source: &[ConfigEntry],
        in_target: &[ConfigEntry],
        defaults: &[ConfigEntry],
    ) -> Vec<AlterConfigOp> {
        let overrides: BTreeMap<_, _> = in_target
            .iter()
            .filter(|entry| entry.source == ConfigSource::DynamicTopicConfig)
            .map(|entry| (entry.name.as_str(), entry.value.as_deref()))
            .collect();

        let inherited = self.inherited_cleanup(in_source);
        let mut desired_configs: BTreeMap<_, _> = self.desired_configs(in_source).collect();

        for (key, value) in &inherited {
            let keeps_less = setting(in_target, key).is_some_and(|current| keeps_more(key, value, current));

            // An override is removed only if the target's default is the source's.
            let would_lose_override =
                desired_configs.contains_key(key.as_str()) && overrides.contains_key(key.as_str());
            let has_other_default = setting(defaults, key) != Some(value);

            if has_other_default && (keeps_less || would_lose_override) {
                desired_configs.insert(key, Some(value));
            }
        }

        let mut ops = Vec::new();
        for (key, desired) in desired_configs {
            let is_supported = in_target.iter().any(|entry| entry.name == key);
            let current = overrides.get(key).copied().flatten();
            if !is_supported || current == desired {
                continue;
            }

            ops.push(match desired {
                Some(value) => AlterConfigOp::set(key, value),
                None => AlterConfigOp::delete(key),
            });
        }
        ops
    }

    /// Adds the ACLs of the topics to their copies, and never removes any. A cluster without an authorizer is no error.
    pub async fn sync_acls(&self) -> Result {
        match self.add_acls().await {
            Err(Error::Kafka(e)) if e.code == ErrorCode::SECURITY_DISABLED => Ok(()),
            result => result,
        }
    }

    async fn add_acls(&self) -> Result {
        let in_source = cluster_survey::acls(self.source).await?;
        let mut missing = self.acls_for_copies(&in_source);
        if !missing.is_empty() {
            let in_target = cluster_survey::acls(self.target).await?;
            missing.retain(|acl| !in_target.contains(acl));
        }

        self.create_acls(&missing).await
    }

    async fn create_acls(&self, missing: &[AclBinding]) -> Result {
        for acls in missing.chunks(ACLS_PER_REQUEST) {
            for (_, result) in self.target.create_acls(acls).await? {
                result?;
            }
        }
        Ok(())
    }

    /// Translates a literal ACL of a mirrored topic into the ACL of its copy. No ACL allows writing to a copy.
    pub fn acl_for_copy(&self, mut acl: AclBinding) -> Option<AclBinding> {
        let flow = self.flow;
        let pattern = &mut acl.pattern;

        let names_one_topic =
            pattern.resource_type == AclResourceType::Topic && pattern.pattern_type == PatternType::Literal;
        if !names_one_topic || !flow.names.copies(&pattern.name) || flow.is_circular(&pattern.name) {
            return None;
        }

        match (acl.entry.permission, acl.entry.operation) {
            (AclPermission::Allow, AclOperation::Write) => return None,
            (AclPermission::Allow, AclOperation::All) => acl.entry.operation = AclOperation::Read,
            _ => {}
        }
        pattern.name = flow.names.remote(&pattern.name);
        Some(acl)
    }
}
