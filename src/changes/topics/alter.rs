//! Changes the configs of topics, and adds partitions. The replication factor is changed by [`crate::reassign`].

use std::collections::BTreeMap;

use kt_client::admin::{Admin, ConfigResource, Items, NewPartitions, ResourceType, TopicDescription};
use kt_common::command::Command;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;

use super::changes::AddPartitions;
use super::create::assignment_text;
use super::{Assignment, Selection, internal};
use crate::configs::alter::ConfigChanges;
use crate::configs::changes::AlterConfigs;
use crate::configs::harms;
use crate::operations::{Error, Front, Operation, Warning};
use crate::plan::{Change, Edit, Gate, Occasion, Outcome, Plan, Plans, Resource};

#[derive(Clone, Debug)]
pub struct AlterTopics {
    pub selection: Selection,
    pub configs: ConfigChanges,
    pub growth: Option<Growth>,
    /// Reads the old configs, and changes none if the partitions would be refused. In Kafka's script the configs stay
    /// then, and jobs that repeat such a line rely on that.
    pub checks_first: bool,
    /// Whether to add no partitions from the first internal topic on, as Kafka's script did with `--zookeeper`.
    pub stops_at_internal: bool,
}

#[derive(Clone, Debug)]
pub struct Growth {
    pub total_count: i32,
    /// Its first entries are for the partitions that exist, and are skipped.
    pub assignment: Assignment,
    /// Whether a topic may have that many partitions already. Kafka's script fails then.
    pub allows_same_count: bool,
}

impl Growth {
    fn is_met_by(&self, topic: &TopicDescription) -> bool {
        let mut placements = topic.partitions.iter().zip(self.assignment.values());

        usize::try_from(self.total_count) == Ok(topic.partitions.len())
            && placements.all(|(partition, brokers)| partition.replicas.iter().map(|node| &node.id).eq(brokers))
    }
}

#[derive(Debug)]
pub struct TopicChanges<'a> {
    request: &'a AlterTopics,
    configs: Plan<AlterConfigs>,
    partitions: Plan<AddPartitions>,
    /// The internal topic at which the growth stops.
    pub refused: Option<String>,
}

#[derive(Debug)]
pub struct AlteredTopics {
    pub configs: Items<AlterConfigs, ()>,
    /// Each config that has changed, with its old value if that was read.
    pub config_edits: Vec<Outcome>,
    /// `None` unless partitions were requested and all configs were changed.
    pub partitions: Option<Items<AddPartitions, ()>>,
}

impl AlterTopics {
    #[boxed]
    pub async fn plan<'a>(&'a self, admin: &Admin, front: &mut dyn Front) -> Result<TopicChanges<'a>, Error> {
        let mut names = self.selection.existing(admin, front).await?;
        internal::skip_unnamed(&self.selection, &mut names, front)?;

        let mut changes = TopicChanges {
            request: self,
            configs: Plan::of([]),
            partitions: Plan::of([]),
            refused: None,
        };
        if !self.configs.is_empty() {
            changes.configs = self.plan_configs(admin, &names, front).await?;
        }

        if let Some(growth) = &self.growth {
            if self.stops_at_internal {
                changes.refused = internal::stop_at_first(&mut names);
            }
            changes.partitions = self.plan_partitions(admin, names, growth, &changes.configs).await?;
        }

        let edits = [changes.configs.edits(), changes.growth_edits(admin).await].concat();
        Gate::review_plans(admin, &edits, changes.configs.clone().into(), Occasion::Named).await?;
        Ok(changes)
    }

    async fn plan_configs(
        &self,
        admin: &Admin,
        names: &[String],
        front: &mut dyn Front,
    ) -> Result<Plan<AlterConfigs>, Error> {
        let resources = names
            .iter()
            .map(|topic| ConfigResource::new(ResourceType::Topic, topic));
        let plan = Plan::of(resources.map(|resource| self.configs.of(resource)));
        if !self.checks_first {
            return Ok(plan);
        }

        for change in plan.changes() {
            for harm in harms::of_values(&change.resource, &self.configs) {
                front.consent().permit(harm)?;
            }
        }

        let mut plan = plan.with_present(admin).await.without_no_ops();
        if plan.changes().len() > 1 {
            plan = self.selection.all_or_none(plan);
        }

        let edits = plan.edits();
        for key in &self.configs.deleted {
            if !edits.iter().any(|edit| changes_config(edit, key)) {
                front.warn(Warning::ConfigNotSet(key.clone()));
            }
        }
        Ok(plan)
    }

    async fn plan_partitions(
        &self,
        admin: &Admin,
        names: Vec<String>,
        growth: &Growth,
        configs: &Plan<AlterConfigs>,
    ) -> Result<Plan<AddPartitions>, Error> {
        let can_fail_halfway = names.len() > 1 || !self.configs.is_empty();
        if !self.checks_first || !can_fail_halfway {
            return plan_growth(admin, names, growth).await;
        }

        // After this check, `INVALID_PARTITIONS` only means that a topic has the count already.
        check_growth(admin, &names, growth.total_count).await?;
        let plan = plan_growth(admin, names, growth).await?;
        let plan = if growth.allows_same_count {
            plan.all_or_none_except(|e| e.code == ErrorCode::INVALID_PARTITIONS)
        } else {
            self.selection.all_or_none(plan)
        };

        // The configs are changed first, so a check just before the partitions would come too late.
        if !configs.changes().is_empty()
            && let Some(refusal) = plan.refusal(admin).await
        {
            return Err(Error::WouldBeRefused(refusal));
        }
        Ok(plan)
    }
}

impl TopicChanges<'_> {
    /// With the present counts, because a topic that has the count already comes to no harm.
    async fn growth_edits(&mut self, admin: &Admin) -> Vec<Edit> {
        if Gate::reviewing(admin).is_none() || self.partitions.changes().is_empty() {
            return Vec::new();
        }

        self.partitions = self.partitions.clone().with_present(admin).await.executed_at_once();
        self.partitions.edits()
    }

    /// The configs go first, because added partitions cannot be removed.
    #[boxed]
    pub async fn execute(&self, admin: &Admin, front: &mut dyn Front) -> AlteredTopics {
        let configs = self.configs.apply(admin).await;
        let responses: Vec<_> = configs.iter().map(|(_, response)| response.clone()).collect();

        let mut config_edits = self.configs.outcomes(&responses);
        config_edits.retain(|outcome| outcome.edit.is_change());

        let mut partitions = None;
        if let Some(growth) = &self.request.growth
            && responses.iter().all(Result::is_ok)
        {
            let mut added = self.partitions.apply(admin).await;
            self.request
                .selection
                .skip_vanished(&mut added, |change| &change.topic, front);
            if growth.allows_same_count {
                accept_same_count(admin, growth, &mut added, front).await;
            }
            partitions = Some(added);
        }

        AlteredTopics {
            configs,
            config_edits,
            partitions,
        }
    }
}

impl Operation for AlterTopics {
    async fn changes(&self, admin: &Admin, front: &mut dyn Front) -> Result<Plans, Error> {
        let changes = self.plan(admin, front).await?;

        let mut plans = Plans::from(changes.configs);
        plans.add(changes.partitions);
        Ok(plans)
    }

    /// There are two for configs and partitions, because `--delete-config` alone is refused beside `--partitions`.
    fn commands(&self) -> Vec<Command> {
        let alter = self.selection.add_to(Command::new("topics alter"));
        let mut commands = Vec::new();

        if !self.configs.is_empty() {
            let added = self.configs.added.iter().map(|(key, value)| format!("{key}={value}"));
            commands.push(
                alter
                    .clone()
                    .options("config", added)
                    .options("delete-config", &self.configs.deleted),
            );
        }
        if let Some(growth) = &self.growth {
            let assignment = assignment_text(&growth.assignment);
            commands.push(
                alter
                    .option("partitions", growth.total_count)
                    .options("replica-assignment", assignment),
            );
        }
        commands
    }
}

fn changes_config(edit: &Edit, name: &str) -> bool {
    edit.is_change() && matches!(&edit.thing, Resource::Config { key, .. } if key == name)
}

async fn plan_growth(admin: &Admin, names: Vec<String>, growth: &Growth) -> Result<Plan<AddPartitions>, Error> {
    let mut present_counts = BTreeMap::new();
    if !growth.assignment.is_empty() {
        for (name, topic) in admin.describe_topics(&names, false).await {
            let topic = topic.map_err(Error::Lookup)?;
            present_counts.insert(name, topic.partitions.len());
        }
    }

    let mut changes = Vec::new();
    for topic in names {
        let present = present_counts.get(&topic);
        let assignments = present.map(|count| growth.assignment.values().skip(*count).cloned().collect());
        let partitions = NewPartitions {
            total_count: growth.total_count,
            assignments,
        };
        changes.push(AddPartitions { topic, partitions });
    }
    Ok(Plan::of(changes))
}

/// The controller refuses the present count with the same error as a smaller one.
async fn accept_same_count(
    admin: &Admin,
    growth: &Growth,
    altered: &mut Items<AddPartitions, ()>,
    front: &mut dyn Front,
) {
    for (change, result) in altered {
        let Some(error) = result
            .as_ref()
            .err()
            .filter(|e| e.code == ErrorCode::INVALID_PARTITIONS)
        else {
            continue;
        };
        let Some((name, Ok(topic))) = admin
            .describe_topics(std::slice::from_ref(&change.topic), false)
            .await
            .pop()
        else {
            continue;
        };

        // If another job has just added the partitions, this broker may not show them yet.
        let is_behind = usize::try_from(growth.total_count).is_ok_and(|total| topic.partitions.len() < total);
        if growth.is_met_by(&topic) || (is_behind && change.made_already(admin, error).await.is_some()) {
            front.warn(Warning::SamePartitionCount {
                topic: name,
                partitions: growth.total_count.unsigned_abs() as usize,
            });
            *result = Ok(());
        }
    }
}

/// The broker would refuse a topic only after it has changed the configs, or the other topics.
async fn check_growth(admin: &Admin, names: &[String], total: i32) -> Result<(), Error> {
    for (topic, described) in admin.describe_topics(names, false).await {
        let present = described?.partitions.len();
        if usize::try_from(total).unwrap_or(0) < present {
            return Err(Error::FewerPartitions { topic, present });
        }
    }
    Ok(())
}
