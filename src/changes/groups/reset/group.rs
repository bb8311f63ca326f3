//! Plans the reset of one group. What differs between the kinds of groups is in this file.

use std::collections::HashSet;

use futures_util::future::join_all;
use kt_client::ApiError;
use kt_client::admin::{Admin, GroupDescription, GroupState, Items, StreamsGroupDescription};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_java::hash::hash_map_order;

use super::scenario::{Resolved, Scope};
use super::{GroupReset, InternalTopics, NoCommit, Refusal, ResetOffsets, Scenario, Status};
use crate::groups::{self, Committed, Groups, Kind, Lookups, Topics, internal_topics, partitions};
use crate::operations::{Error, Warning};

/// Whether the reset of a missing group creates it.
#[derive(Clone, Copy, Debug, thiserror::Error)]
pub enum Creation {
    #[error("there is nothing to reset")]
    No,
    #[error("the reset would create it")]
    Planned,
    #[error("the reset creates it")]
    Yes,
}

/// A group as its coordinator describes it.
#[derive(Debug)]
pub(super) enum Described {
    Consumer(GroupDescription),
    Share(GroupState),
    Streams(StreamsGroupDescription),
    /// The error is `GROUP_ID_NOT_FOUND`.
    Missing(ApiError),
}

impl Described {
    /// Describes groups, in the order in which Kafka's tools reset them.
    pub async fn all(admin: &Admin, kind: Kind, groups: &[String]) -> Items<String, Self> {
        let described = match kind {
            Kind::Consumer => Self::each(admin.describe_consumer_groups(groups).await, Self::Consumer),
            Kind::Share => Self::each(admin.describe_share_groups(groups).await, |group| {
                Self::Share(group.state)
            }),
            Kind::Streams => Self::each(admin.describe_streams_groups(groups).await, Self::Streams),
        };

        hash_map_order(described, |(group, _)| group)
    }

    fn each<D>(described: Items<String, D>, wrap: fn(D) -> Self) -> Items<String, Self> {
        let classify = |result: Result<D, ApiError>| match result {
            Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => Ok(Self::Missing(e)),
            result => result.map(wrap),
        };

        described
            .into_iter()
            .map(|(group, result)| (group, classify(result)))
            .collect()
    }

    /// Brokers before 4.0 call a group that does not exist dead.
    fn state(&self) -> GroupState {
        match self {
            Self::Consumer(group) => group.state,
            Self::Share(state) => *state,
            Self::Streams(group) => group.state,
            Self::Missing(_) => GroupState::Dead,
        }
    }

    pub fn as_consumer_group(&self) -> Option<&GroupDescription> {
        match self {
            Self::Consumer(group) => Some(group),
            _ => None,
        }
    }

    pub fn is_active(&self) -> bool {
        !matches!(self.state(), GroupState::Empty | GroupState::Dead)
    }

    pub fn refusal(&self, group: &str) -> Refusal {
        let members = self
            .as_consumer_group()
            .into_iter()
            .flat_map(|described| &described.members);

        Refusal::Active {
            group: group.to_owned(),
            state: self.state(),
            static_members: members.filter_map(|member| member.group_instance_id.clone()).collect(),
        }
    }
}

/// What the plans of all groups have in common.
#[derive(Debug)]
pub(super) struct Planner<'a> {
    pub admin: &'a Admin,
    pub request: &'a ResetOffsets,
    pub scenario: Resolved,
    /// The partitions of the named topics. Empty if none are named.
    pub named: Vec<TopicPartition>,
}

impl Planner<'_> {
    /// Plans these groups concurrently. They share their requests.
    pub async fn plan_all(&self, all: &[(String, Described)]) -> Result<Vec<(GroupReset, Vec<Warning>)>, Error> {
        let kind = self.request.kind;
        let names: Vec<_> = all.iter().map(|(group, _)| group.clone()).collect();
        let mut resets: Vec<_> = names.iter().map(|group| GroupReset::of(group)).collect();

        if self.needs_old_offsets() {
            let committed = groups::committed_of_each(self.admin, kind, &names).await;

            for (reset, (_, offsets)) in resets.iter_mut().zip(committed) {
                reset.old = offsets.map_err(|cause| Error::Listing { kind, cause })?;
            }
        }

        let lookups = Lookups::new(self.admin);
        let mut planning = Vec::new();
        for (reset, (_, described)) in resets.into_iter().zip(all) {
            planning.push(self.plan(&lookups, reset, described));
        }
        join_all(planning).await.into_iter().collect()
    }

    /// Kafka's `resetOffsetsForInactiveGroup` without the commit. `reset` has the old offsets if they are needed.
    async fn plan(
        &self,
        lookups: &Lookups<'_>,
        mut reset: GroupReset,
        described: &Described,
    ) -> Result<(GroupReset, Vec<Warning>), Error> {
        let request = self.request;
        let group = &reset.group.clone();
        let mut warnings = Vec::new();

        if described.is_active() && !request.executes {
            warnings.push(Warning::ActiveGroup(group.to_owned()));
        }

        let partitions = self
            .partitions(lookups, group, described, &reset.old, &mut warnings)
            .await?;
        let scope = Scope {
            group,
            partitions: &partitions,
            committed: &self.offsets_to_shift(described, &reset.old)?,
        };
        let lacks_inputs =
            request.kind == Kind::Streams && partitions.is_empty() && !request.scenario.names_partitions();

        match self.scenario.offsets(lookups, request, &scope, &mut warnings).await? {
            None => reset.status = Status::Refused(Refusal::NotInFile(group.to_owned())),
            Some(_) if lacks_inputs => reset.status = Status::Refused(Refusal::NoInputs(group.to_owned())),
            Some(offsets) => reset.offsets = offsets,
        }

        if described.state() == GroupState::Dead {
            warnings.push(self.check_missing(&mut reset));
        }
        if let Described::Streams(described) = described
            && request.executes
        {
            reset.internal_topics = match &request.internal_topics {
                InternalTopics::All => internal_topics::of(described, &mut warnings),
                InternalTopics::Named(topics) => topics.clone(),
            };
        }
        Ok((reset, warnings))
    }

    fn needs_old_offsets(&self) -> bool {
        let request = self.request;
        let starts_from_them = matches!(
            request.scenario,
            Scenario::Current | Scenario::ShiftBy(_) | Scenario::ShiftPositionsBy { .. }
        );
        let selects_by_them =
            request.kind == Kind::Streams || matches!(request.topics, Topics::All) || request.selects_readers();
        let compares_with_them = request.checks_first && request.executes;

        request.reads_old_offsets || starts_from_them || selects_by_them || compares_with_them
    }

    /// The partitions to reset, unless the scenario names its own.
    async fn partitions(
        &self,
        lookups: &Lookups<'_>,
        group: &str,
        described: &Described,
        committed: &Committed,
        warnings: &mut Vec<Warning>,
    ) -> Result<Vec<TopicPartition>, Error> {
        let request = self.request;

        let read = match (&request.topics, request.kind) {
            (Topics::Named(_), Kind::Streams) if !self.named.iter().all(|tp| committed.contains_key(tp)) => {
                warnings.push(Warning::TopicsOutsideGroup(group.to_owned()));
                return Ok(Vec::new());
            }
            (Topics::Named(_), _) if request.is_backup() => return Ok(self.with_commits(group, committed, warnings)),
            (Topics::Named(_), _) if request.selects_readers() => return Ok(self.in_read_topics(committed)),
            (Topics::Named(_), _) => return Ok(self.named.clone()),
            (Topics::All | Topics::Unspecified, Kind::Share) => {
                // A share group also lists the partitions in which it has no start offset yet.
                let (_, offsets) = self.admin.list_share_group_offsets(&[group.to_owned()]).await.remove(0);
                offsets?.into_iter().map(|(partition, _)| partition).collect()
            }
            (Topics::Unspecified, _) if request.scenario.names_partitions() => return Ok(Vec::new()),
            (Topics::Unspecified, kind) => return Err(Error::NoTopics(kind)),
            (Topics::All, kind) => match described {
                Described::Streams(described) if request.covers_whole_topics() => {
                    committed_inputs(described, committed)
                }
                Described::Streams(described) => return Ok(committed_inputs(described, committed)),
                Described::Missing(e) if kind == Kind::Streams => return Err(Error::Lookup(e.clone())),
                _ => committed.keys().cloned().collect(),
            },
        };

        let mut read = hash_map_order(read, |partition| partition);
        if request.covers_whole_topics() {
            read = partitions::of_whole_topics(lookups, &read).await?;

            let mut partitions = read.clone();
            partitions.retain(|partition| !committed.contains_key(partition));
            if !partitions.is_empty() && request.kind == Kind::Consumer {
                partitions.sort();
                let group = group.to_owned();
                warnings.push(Warning::FirstOffsets { group, partitions });
            }
        } else if request.is_backup() {
            read.retain(|partition| committed.contains_key(partition));

            // Committed offsets can be read without the leaders of their partitions.
            partitions::check_existence(lookups, &read).await?;
        } else {
            partitions::check_with(lookups, &read).await?;
        }
        Ok(read)
    }

    /// The named partitions, without those of topics that only other groups of the selection read.
    fn in_read_topics(&self, committed: &Committed) -> Vec<TopicPartition> {
        let topics: HashSet<_> = committed.keys().map(|partition| &partition.topic).collect();
        let named = self.named.iter().filter(|partition| topics.contains(&partition.topic));

        named.cloned().collect()
    }

    /// The named partitions of a reset to the current offsets. Kafka gives one without a commit its end offset, with
    /// which the group would skip all of its records.
    fn with_commits(&self, group: &str, committed: &Committed, warnings: &mut Vec<Warning>) -> Vec<TopicPartition> {
        let named = self.named.iter().cloned();
        let (kept, partitions): (Vec<_>, Vec<_>) = named.partition(|partition| committed.contains_key(partition));

        // In a backup of many groups, most do not read the topic at all.
        if !partitions.is_empty() && matches!(self.request.groups, Groups::Named(_)) {
            warnings.push(Warning::LeftOut {
                group: group.to_owned(),
                partitions,
                reason: NoCommit::ToStartFrom,
            });
        }
        kept
    }

    /// For a streams group, only the offsets in the topics of its present topology count.
    fn offsets_to_shift(&self, described: &Described, committed: &Committed) -> Result<Committed, Error> {
        let mut offsets = committed.clone();
        let is_needed = matches!(self.request.scenario, Scenario::ShiftBy(_) | Scenario::Current);

        match described {
            Described::Streams(described) if !self.request.is_backup() => {
                let consumed = internal_topics::consumed_topics(described);
                offsets.retain(|partition, _| consumed.iter().any(|topic| **topic == *partition.topic));
            }
            Described::Missing(e) if is_needed && self.request.kind == Kind::Streams => {
                return Err(Error::Lookup(e.clone()));
            }
            _ => {}
        }
        Ok(offsets)
    }

    /// Refuses a missing group that gets no offset, because its name is probably misspelled.
    fn check_missing(&self, reset: &mut GroupReset) -> Warning {
        let request = self.request;
        let creation = if reset.offsets.is_empty() {
            Creation::No
        } else if request.executes {
            Creation::Yes
        } else {
            Creation::Planned
        };

        if reset.offsets.is_empty() && !reset.is_refused() && !request.allows_missing_groups {
            reset.status = Status::Refused(Refusal::Missing(reset.group.clone()));
        }
        Warning::MissingGroup {
            kind: request.kind,
            group: reset.group.clone(),
            creation,
        }
    }
}

/// The partitions of input topics for which a streams group has committed offsets (Kafka: `getInputTopicOffsets`).
pub(crate) fn committed_inputs(group: &StreamsGroupDescription, committed: &Committed) -> Vec<TopicPartition> {
    let sources = internal_topics::source_topics(group);

    let mut inputs: Vec<_> = committed.keys().cloned().collect();
    inputs.retain(|partition| sources.iter().any(|topic| **topic == *partition.topic));
    inputs.sort();

    hash_map_order(inputs, |partition| partition)
}
