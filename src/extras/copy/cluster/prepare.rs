//! Checks a target cluster, and creates the topics, partitions, configs and ACLs that it lacks.
//!
//! [`Prepared::new`] only reads, and validates the planned changes with a dry run. The target first changes in
//! [`Prepared::start`].
//!
//! Throughout this file, a [`Topic`] named `topic` is one of the source, and all lists of topics are in the same order.
//! The *ledger* is the local file that records what earlier runs have copied, and a [`History`] combines it with the
//! ledgers of other copies between the same topics.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use kt_changes::acls::changes::AddAcls;
use kt_changes::configs::changes::AlterConfigs;
use kt_changes::plan::{Edit, Gate, Occasion, Outcome, Plans, Resource};
use kt_changes::topics::changes::{AddPartitions, Definition};
use kt_changes::writes::Limits;
use kt_client::admin::{
    AclOperation, Admin, ConfigEntry, ConfigResource, IsolationLevel, NewPartitions, NewTopic, OffsetSpec,
    ResourceType, TopicDescription,
};
use kt_client::producer::{self, Producer};
use kt_client::{ApiError, wording};
use kt_formats::wire::ErrorCode;
use tokio::time::Instant;

use super::Writer;
use super::access::{NewAcls, TargetAccess};
use super::acls::Acls;
use super::configs::{self, ConfigPlan, Configs, DEFAULT_MAX_BYTES, Rejection, Settings, TargetTopic};
use super::groups::{Remarks, Translation};
use super::history::{self, History};
use super::ledger::{Ledger, OffsetMapping};
use super::survey;
use crate::error::{Result, refused};
use crate::inventory::{Snapshot, Topic, TopicDetails};
use crate::options::Options;
use crate::planning::read_plan::{OffsetsToRead, ReadPlan};
use crate::transfer::source::{Cluster, Source};

/// For the index of a topic, the retention configs that have to be unlimited.
pub(crate) type Lifted = BTreeMap<usize, Vec<&'static str>>;

/// A target cluster that has been checked, but not changed. The vectors have one entry for each topic, and describe it
/// as it will be after the planned changes.
#[derive(Debug)]
pub(crate) struct Prepared {
    cluster: Cluster,
    /// The names of the topics in the target.
    names: Vec<String>,
    /// The descriptions of the topics before the copy. A topic that the target lacks is `None`.
    existing_topics: Vec<Option<TopicDescription>>,
    /// The configs of those that exist.
    existing_configs: Vec<Result<Vec<ConfigEntry>, ApiError>>,
    new_acls: NewAcls,
    /// The changes to the target, which [`Prepared::start`] applies.
    plans: Plans,
    /// The permissive configs for existing topics. The copy reverts them itself, so they stay out of the journal.
    temporary_configs: Plans,
    /// The configs that are set once the records are written.
    deferred: Vec<Settings>,
    /// The rejections that permissive configs can remove.
    removable: Vec<BTreeSet<Rejection>>,
    /// Whether the copy keeps running at the end of the source (`--follow`).
    follows: bool,
    pub history: History,
    /// The `max.message.bytes`, which limits the size of a batch. It is `usize::MAX` if it is not known.
    pub limits: Vec<usize>,
    /// What retention and compaction do in each topic.
    pub cleanups: Vec<Limits>,
    /// What they did before the copy, or would do by default.
    pub cleanups_before: Vec<Limits>,
    /// Whether the user lacks permission to describe the topic's configs.
    pub are_configs_hidden: Vec<bool>,
}

/// Checks that a topic of the target has enough partitions, and that the user is authorized to write to it. With
/// `may_grow`, too few partitions are accepted, because the copy is going to add the others.
fn check_existing_topic(topic: &Topic, target: &TopicDescription, may_grow: bool, notify: &dyn Fn(&str)) -> Result {
    let name = &target.name;
    let actual = target.partitions.len();
    let required = topic.partitions.len();

    if actual < required && !may_grow {
        return Err(refused(format!(
            "topic {name} has {actual} of {required} partitions in the target; add them there: \
             kt topics alter {name} --partitions {required} --context TARGET"
        )));
    }
    if actual > required {
        notify(&format!(
            "topic {name} has {actual} partitions in the target, not {required}, \
             so producers there assign keys to different partitions"
        ));
    }

    if !survey::allows(target, AclOperation::Write) {
        return Err(refused(format!(
            "you are not authorized to write to topic {name} in the target; that requires an ACL for the operation \
             Write"
        )));
    }
    Ok(())
}

pub(super) fn fail_on_rejection(outcomes: &[Outcome]) -> Result {
    for outcome in outcomes {
        if let Some(e) = &outcome.error {
            let resource = &outcome.edit.thing;
            return Err(refused(format!("the target refuses {resource}: {}", e.text())));
        }
    }
    Ok(())
}

/// Describes each topic in the target, and checks it. A topic that does not exist there is `None`.
async fn describe_target_topics(
    admin: &Admin,
    topics: &[Topic],
    ledger: &Ledger,
    options: &Options,
    notify: &dyn Fn(&str),
) -> Result<Vec<Option<TopicDescription>>> {
    let with_authorized_operations = true;
    let described = admin.describe_topics(&options.names, with_authorized_operations).await;

    let mut existing_topics = Vec::new();
    for (topic, (_, target)) in topics.iter().zip(described) {
        match target {
            Ok(target) => {
                let mut pairs = ledger.state.pairs.values();
                let was_copied_before = pairs.any(|pair| pair.source == topic.name && pair.target == target.name);

                // Only a copy that follows its source adds partitions, to keep up with a topic that has grown.
                // `handover` is set if this job takes over from one that has seen the source change.
                let may_grow = options.handover.is_some() || (options.follows && was_copied_before);
                check_existing_topic(topic, &target, may_grow, notify)?;
                existing_topics.push(Some(target));
            }
            Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => existing_topics.push(None),
            Err(e) => return Err(e.into()),
        }
    }
    Ok(existing_topics)
}

/// The changes that the target needs, collected topic by topic.
#[derive(Default)]
struct Changes {
    new_topics: Vec<NewTopic>,
    new_partitions: Vec<AddPartitions>,
    configs: Vec<AlterConfigs>,
    temporary_configs: Vec<AlterConfigs>,
    /// The names of the source's configs that are skipped, because the target does not know them.
    unknown_configs: BTreeSet<String>,
}

impl Changes {
    fn create_topic(&mut self, topic: &Topic, name: &str, plan: &ConfigPlan) {
        let mut configs = plan.lasting.clone();
        configs.extend(plan.temporary.clone());

        let definition = Definition {
            partitions: i32::try_from(topic.partitions.len()).ok(),
            replication_factor: plan.replication_factor,
            configs,
            ..Definition::default()
        };
        self.new_topics.push(definition.new_topic(name));
    }

    /// Plans the missing partitions and configs of an existing topic.
    fn update_topic(&mut self, topic: &Topic, target: &TopicDescription, plan: &ConfigPlan) {
        if target.partitions.len() < topic.partitions.len() {
            self.new_partitions.push(AddPartitions {
                topic: target.name.clone(),
                partitions: NewPartitions {
                    total_count: i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX),
                    assignments: None,
                },
            });
        }

        self.configs.extend(set_configs(&target.name, &plan.lasting));
        self.temporary_configs
            .extend(set_configs(&target.name, &plan.temporary));
    }
}

/// Returns `None` if there is nothing to set.
fn set_configs(topic: &str, configs: &Configs) -> Option<AlterConfigs> {
    let mut change = AlterConfigs::new(ConfigResource::new(ResourceType::Topic, topic));
    for (key, value) in configs {
        change = change.set(key, value);
    }
    (!configs.is_empty()).then_some(change)
}

impl Prepared {
    /// Locks the ledger in the directory `ledger_dir`, checks the target, and plans its changes.
    pub async fn new(
        cluster: Cluster,
        source: &Source,
        snapshot: &Snapshot,
        options: &Options,
        ledger_dir: &Path,
        notify: &dyn Fn(&str),
    ) -> Result<Self> {
        let inventory = &snapshot.inventory;
        let names = &options.names;
        let ledger = history::open_ledger(&cluster, inventory, options, ledger_dir).await?;
        let existing_topics =
            describe_target_topics(&cluster.admin, &inventory.topics, &ledger, options, notify).await?;

        let existing_names: Vec<_> = existing_topics
            .iter()
            .flatten()
            .map(|topic| topic.name.clone())
            .collect();
        let (target_topics, acls, existing_configs) = tokio::join!(
            survey::copies(&cluster.admin, names, &existing_topics),
            Acls::read(&cluster.admin),
            survey::configs(&cluster.admin, ResourceType::Topic, &existing_names)
        );

        let target_side = (&cluster, target_topics?);
        let history = History::read(ledger, ledger_dir, (source, inventory), target_side, options, notify).await?;

        let access = TargetAccess {
            admin: &cluster.admin,
            acls: acls?,
            source,
            history: &history,
            options,
        };
        let new_acls = access.plan(snapshot, notify).await?;

        let mut prepared = Self {
            history,
            cluster,
            names: names.clone(),
            existing_topics,
            existing_configs,
            new_acls,
            plans: Plans::default(),
            temporary_configs: Plans::default(),
            deferred: Vec::new(),
            removable: Vec::new(),
            follows: options.follows,
            limits: Vec::new(),
            cleanups: Vec::new(),
            cleanups_before: Vec::new(),
            are_configs_hidden: Vec::new(),
        };
        prepared
            .plan(&inventory.topics, &snapshot.details, options, &Lifted::new(), notify)
            .await?;
        Ok(prepared)
    }

    /// Plans the changes again, with unlimited values for some retention configs.
    pub async fn lift_retention(&mut self, read_plan: &ReadPlan, lifted: &Lifted) -> Result {
        self.plans = Plans::default();
        self.temporary_configs = Plans::default();
        self.deferred.clear();
        self.removable.clear();
        self.limits.clear();
        self.cleanups.clear();
        self.cleanups_before.clear();
        self.are_configs_hidden.clear();

        // The first plan has shown the notes.
        self.plan(&read_plan.topics, &read_plan.facts, &read_plan.options, lifted, &|_| {})
            .await
    }

    /// Plans the changes to the target, and validates them with a dry run. It also fills the vectors that describe each
    /// topic after those changes, such as `limits`.
    async fn plan(
        &mut self,
        topics: &[Topic],
        details: &[TopicDetails],
        options: &Options,
        lifted: &Lifted,
        notify: &dyn Fn(&str),
    ) -> Result {
        let existing_topics = self.existing_topics.clone();
        let brokers = self.cluster.admin.cluster().await?.nodes.len();

        // These requests are needed only if a topic has to be created.
        let mut default_configs = Vec::new();
        let mut known_configs = None;
        if let Some(first_missing) = existing_topics.iter().position(Option::is_none) {
            default_configs = configs::default_topic_configs(&self.cluster.admin).await?;

            let has_configs = topics
                .iter()
                .flat_map(|topic| &topic.configs)
                .any(|configs| !configs.is_empty());
            if has_configs {
                known_configs = survey::config_names(&self.cluster.admin, &self.names[first_missing]).await;
            }
        }

        let mut changes = Changes::default();
        let mut existing_configs = self.existing_configs.clone().into_iter();
        for (index, existing) in existing_topics.iter().enumerate() {
            let topic = &topics[index];
            let name = &options.names[index];

            let mut target = TargetTopic {
                name,
                existing_factor: existing.as_ref().and_then(survey::replication_factor),
                exists: existing.is_some(),
                current: configs::settings_of(&default_configs),
                known: known_configs.clone(),
                deferred: self.history.deferred_configs(index),
                brokers,
                may_alter: existing
                    .as_ref()
                    .is_none_or(|existing| survey::allows(existing, AclOperation::AlterConfigs)),
                lifted: lifted.get(&index).cloned().unwrap_or_default(),
            };
            if target.exists {
                // A description lists every config that the target supports. Without one, all count as supported.
                let described = existing_configs.next().and_then(Result::ok);
                target.current = configs::settings_of(described.as_deref().unwrap_or_default());
                target.known = described.map(|entries| entries.into_iter().map(|entry| entry.name).collect());
                target.respect_later_changes();
            }

            let plan = configs::plan(topic, &details[index], &target, options, notify)?;
            match existing {
                Some(existing) => changes.update_topic(topic, existing, &plan),
                None => changes.create_topic(topic, name, &plan),
            }
            changes.unknown_configs.extend(plan.unknown.iter().cloned());

            if !plan.deferred.is_empty() {
                notify(&format!(
                    "topic {name} has permissive configs while its records are copied, and then gets {}",
                    configs::in_words(&plan.deferred)
                ));
            }
            self.record_plan(plan, &target);
        }

        self.store_and_validate(changes, notify).await
    }

    /// Stores the changes in `plans`, and validates them with a dry run.
    async fn store_and_validate(&mut self, changes: Changes, notify: &dyn Fn(&str)) -> Result {
        let admin = &self.cluster.admin;
        if !changes.unknown_configs.is_empty() {
            let keys: Vec<_> = changes.unknown_configs.into_iter().collect();
            let keys = wording::list("config", &keys);
            notify(&format!("skipping the {keys}, which the target does not know"));
        }

        self.plans.push(changes.new_topics);
        self.plans.push(changes.new_partitions);
        self.plans.push(changes.configs);
        self.plans.push(AddAcls::all(self.new_acls.from_source.clone()));
        self.plans.read(admin).await;
        fail_on_rejection(&self.plans.dry_run(admin).await)?;

        let unjournaled = Gate::bypass(admin);
        self.temporary_configs.push(changes.temporary_configs);
        self.temporary_configs.read(&unjournaled).await;
        fail_on_rejection(&self.temporary_configs.dry_run(&unjournaled).await)
    }

    /// Appends one topic's entry to `limits` and each of the other vectors.
    fn record_plan(&mut self, plan: ConfigPlan, target: &TargetTopic<'_>) {
        let limits = plan.limits();
        let are_configs_hidden = target.exists && target.current.is_empty();

        // A user may have Write without DescribeConfigs. Then no limit is assumed, and the broker rejects what is too
        // large.
        let fallback = if are_configs_hidden {
            usize::MAX
        } else {
            DEFAULT_MAX_BYTES
        };
        self.limits.push(limits.max_message_bytes.unwrap_or(fallback));

        self.cleanups.push(limits);
        self.cleanups_before.push(target.limits_before());
        self.are_configs_hidden.push(are_configs_hidden);
        self.deferred.push(plan.deferred);
        self.removable.push(plan.removable);
    }

    /// Whether a topic is compacted, and stays so even if it rejects a record without a key.
    pub fn needs_keys(&self, topic: usize) -> bool {
        self.cleanups[topic].is_compacted && !self.removable[topic].contains(&Rejection::NoKey)
    }

    pub fn edits(&self) -> Vec<Edit> {
        [self.new_acls.placeholders.edits(), self.plans.edits()].concat()
    }

    /// Whether the user is not known to lack AlterConfigs on a topic.
    pub fn may_alter(&self, topic: usize) -> bool {
        let existing = self.existing_topics[topic].as_ref();

        existing.is_none_or(|existing| survey::allows(existing, AclOperation::AlterConfigs))
    }

    /// Lets the gate refuse the harms of the planned changes, and ask before their losses.
    pub async fn review(&self, options: &Options) -> Result {
        let mut admin = self.cluster.admin.clone();

        // A client that only reads has no reviewer.
        if options.is_dry_run || admin.attachment::<Gate>().is_none() {
            let gate = Gate::without_journal();
            gate.set_reviewer(options.reviewer.clone());
            admin = gate.guard(&admin);
        }

        // New partitions only follow those of the source, so they split no key that the source has not split.
        let mut edits = self.edits();
        edits.retain(|edit| !matches!(edit.thing, Resource::Partitions { .. }));
        Gate::review(&admin, &edits, Occasion::Named).await?;

        Gate::accept(&admin, self.edits());
        Ok(())
    }

    /// The target, and its topics as they were before this run.
    pub fn contents(&self) -> (Source, Vec<Topic>) {
        (
            Source::cluster(self.cluster.clone()),
            self.history.target_topics.clone(),
        )
    }

    /// A topic whose configs the user cannot describe may be compacted.
    pub fn may_be_compacted(&self, topic: usize) -> bool {
        self.cleanups[topic].is_compacted || self.are_configs_hidden[topic]
    }

    /// Translates the offsets of groups as if all records had been appended to the target, and commits nothing.
    pub async fn dry_run_groups(&mut self, read_plan: &ReadPlan) -> Result<Remarks> {
        let ranges = &read_plan.to_read.ranges;
        let partitions = ranges.iter().map(|range| range.partition);
        let mut translation = Translation::new(&mut self.history, &read_plan.topics, &read_plan.facts, partitions)?;

        for range in ranges.iter().filter(|range| !range.offsets.is_empty()) {
            let end = range.partition.offsets(&self.history.target_topics).end;
            translation.add(range.partition, &OffsetMapping::new(range.offsets.clone(), end));
        }

        let is_dry_run = true;
        translation.apply(&self.cluster.admin, is_dry_run).await
    }

    /// Waits until the brokers know the topics and partitions that were just created.
    async fn wait_for_partitions(&self, topics: &[Topic]) -> Result<Vec<TopicDescription>> {
        let admin = &self.cluster.admin;
        let deadline = Instant::now() + admin.timeout();
        let mut backoff = admin.backoff().for_polling();

        loop {
            let described = survey::describe_new(admin, &self.names).await?;
            let mut pairs = topics.iter().zip(&described);
            let has_all_partitions = pairs.all(|(topic, target)| target.partitions.len() >= topic.partitions.len());
            if has_all_partitions || Instant::now() > deadline {
                return Ok(described);
            }
            backoff.wait().await;
        }
    }

    /// Applies the plans, and returns the topics of the target as they are then.
    async fn apply_plans(&mut self, topics: &[Topic]) -> Result<Vec<Topic>> {
        let is_complete = |(topic, copy): (&Topic, &Topic)| copy.partitions.len() >= topic.partitions.len();
        let had_all_partitions = topics.iter().zip(&self.history.target_topics).all(is_complete);

        self.new_acls.placeholders.add(&self.cluster.admin).await?;
        fail_on_rejection(&self.plans.apply(&self.cluster.admin).await)?;
        fail_on_rejection(&self.temporary_configs.apply(&Gate::bypass(&self.cluster.admin)).await)?;

        // Not all brokers know a new topic at once, so from here on, requests for an unknown topic are retried until
        // the client's timeout.
        let admin = &mut self.cluster.admin;
        *admin = admin.clone().with_unknown_topic_limit(admin.timeout());

        // No topic or partition was created, so the earlier description of the target still applies.
        if had_all_partitions {
            return Ok(self.history.target_topics.clone());
        }

        let described = self.wait_for_partitions(topics).await?;
        for (topic, target) in topics.iter().zip(&described) {
            let may_grow = false;
            check_existing_topic(topic, target, may_grow, &|_| {})?;
        }

        let described: Vec<_> = described.into_iter().map(Some).collect();
        survey::copies(&self.cluster.admin, &self.names, &described).await
    }

    /// Writes tombstones, and moves the ends of `target_topics` past them. The ledger has no entry for them, because
    /// their place in the source lies before what it has recorded.
    #[expect(
        clippy::disallowed_methods,
        reason = "a copy moves whole batches, which `hazards` has checked"
    )]
    async fn delete_revived_keys(&self, to_read: &OffsetsToRead, target_topics: &mut [Topic]) -> Result {
        let admin = &self.cluster.admin;
        let mut producer = Producer::start(admin.clone(), producer::Options::default()).await?;

        for (partition, revived) in &to_read.revived_keys {
            let name = partition.named(target_topics);
            for batch in revived.batches() {
                producer.push(&name, batch);
            }
            for outcome in producer.flush().await {
                outcome.result?;
            }

            let ends = survey::offsets(
                admin,
                [name.clone()],
                OffsetSpec::Latest,
                IsolationLevel::ReadUncommitted,
            );
            target_topics[partition.topic].partitions[partition.number as usize].end = ends.await?[&name];
        }
        Ok(())
    }

    /// Changes the target as planned, records the start of the run in the ledger, and starts the producer.
    #[expect(
        clippy::disallowed_methods,
        reason = "a copy moves whole batches, which `hazards` has checked"
    )]
    pub async fn start(mut self, topics: &[Topic], to_read: &OffsetsToRead) -> Result<Writer> {
        // The ledger must know the real configs before they are replaced.
        self.history.defer_configs(&self.deferred)?;
        self.history.ledger.rewrite()?;

        let mut target_topics = self.apply_plans(topics).await?;
        if !to_read.revived_keys.is_empty() {
            self.delete_revived_keys(to_read, &mut target_topics).await?;
        }
        self.history.begin(topics, target_topics, to_read, &self.deferred)?;

        let producer = Producer::start(self.cluster.admin.clone(), producer::Options::default()).await?;

        // A copy that follows its source commits offsets at every checkpoint, which would fill the journal of
        // `kt undo`. The `Gate` writes that journal, so it is bypassed.
        let admin = if self.follows {
            Gate::bypass(&self.cluster.admin)
        } else {
            self.cluster.admin
        };
        Ok(Writer::new(admin, producer, self.history, self.removable, to_read))
    }
}
