//! The new offsets of some groups, and their commit.

use std::collections::HashMap;

use kt_client::ApiError;
use kt_client::admin::{Admin, GroupState};
use kt_common::identity::Identity;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};
use kt_java::output::Output;

use super::{GROUPS_AT_ONCE, ResetOffsets, Scenario};
use crate::groups::changes::{SetOffsets, SetOffsetsKeepingMetadata};
use crate::groups::overwriting::{self, Suspects};
use crate::groups::{Committed, Kind, internal_topics};
use crate::operations::{Error, Front, Progress};
use crate::plan::{Gate, Occasion, Plan, Plans, permissions};

/// The reset of one group, before and after its commit.
#[derive(Debug, Default)]
pub struct GroupReset {
    pub group: String,
    /// In the order in which Kafka prints them.
    pub offsets: Vec<(TopicPartition, i64)>,
    /// The committed offsets before the reset, if they were read.
    pub old: Committed,
    pub status: Status,
    /// If only a part of the commit has failed, the error of each such partition. The others are committed.
    pub failed_partitions: HashMap<TopicPartition, ApiError>,
    /// The topics of a streams group that are deleted after the commit.
    pub internal_topics: Vec<String>,
    /// Those of them that could not be deleted.
    pub failed_topics: Vec<(String, ApiError)>,
}

#[derive(Debug, Default)]
pub enum Status {
    #[default]
    Planned,
    /// Nothing is sent for the group.
    Refused(Refusal),
    Committed,
    Failed(ApiError),
}

/// Why a group is not reset. The first two are worded as in Kafka.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Refusal {
    #[error("Assignments can only be reset if the group '{group}' is inactive, but the current state is {state}.")]
    Active {
        group: String,
        state: GroupState,
        /// The instance ids of the members that stay after their consumers have stopped.
        static_members: Vec<String>,
    },
    #[error("No reset plan for group {} found{}", .0, if Output::Kafka4_4.applies() { "." } else { "" })]
    NotInFile(String),
    #[error("streams group '{0}' has no offsets in these input topics")]
    NoInputs(String),
    #[error("group '{0}' does not exist, and there is nothing to reset")]
    Missing(String),
    #[error("group '{group}' cannot be reset: {}", cause.text())]
    Forbidden { group: String, cause: ApiError },
    #[error("cannot describe group '{group}': {}", cause.text())]
    Undescribed { group: String, cause: ApiError },
    #[error("not reset, because another group cannot be")]
    OtherGroup,
}

impl GroupReset {
    pub fn of(group: &str) -> Self {
        Self {
            group: group.to_owned(),
            ..Self::default()
        }
    }

    pub fn is_refused(&self) -> bool {
        matches!(self.status, Status::Refused(_))
    }

    /// Whether it was refused, or any part of it has failed.
    pub fn has_failed(&self) -> bool {
        matches!(self.status, Status::Refused(_) | Status::Failed(_)) || !self.failed_topics.is_empty()
    }

    pub fn changes_offsets(&self) -> bool {
        self.offsets
            .iter()
            .any(|(partition, offset)| self.old.get(partition) != Some(offset))
    }
}

#[derive(Debug)]
pub struct ResetPlan {
    pub groups: Vec<GroupReset>,
    kind: Kind,
    executes: bool,
    ends_at_failure: bool,
    /// Whether each group has its `old` offsets, so that the journal needs no read of its own.
    knows_old_offsets: bool,
    /// The group whose offsets are copied, with their metadata.
    source: Option<String>,
    /// The topics before any of their offsets was looked up.
    pub(super) identity: Option<Identity>,
    pub(super) suspects: Suspects,
}

impl ResetPlan {
    pub fn of(request: &ResetOffsets, groups: Vec<GroupReset>) -> Self {
        let source = match &request.scenario {
            Scenario::Group(source) => Some(source.clone()),
            _ => None,
        };

        Self {
            groups,
            kind: request.kind,
            executes: request.executes,
            ends_at_failure: !request.checks_first,
            knows_old_offsets: request.checks_first && request.reads_old_offsets,
            source,
            identity: None,
            suspects: Suspects::default(),
        }
    }

    /// The indexes of the groups for which a commit is sent. Kafka's tool for share groups also sends an empty one.
    fn to_commit(&self) -> Vec<usize> {
        let sends_empty = self.kind == Kind::Share;
        let is_sent = |reset: &GroupReset| !reset.is_refused() && (sends_empty || !reset.offsets.is_empty());

        (0..self.groups.len())
            .filter(|index| is_sent(&self.groups[*index]))
            .collect()
    }

    fn commits(&self, indexes: &[usize]) -> Plan<SetOffsetsKeepingMetadata> {
        let changes = indexes.iter().map(|index| {
            let reset = &self.groups[*index];
            let source = self.source.as_ref().unwrap_or(&reset.group);

            SetOffsetsKeepingMetadata {
                change: SetOffsets {
                    kind: self.kind,
                    group: reset.group.clone(),
                    offsets: reset.offsets.clone(),
                },
                source: source.clone(),
            }
        });

        Plan::of(changes).as_seen(self.identity.as_ref())
    }

    fn commits_with_old_offsets(&self, indexes: &[usize]) -> Plan<SetOffsetsKeepingMetadata> {
        let plan = self.commits(indexes);
        if !self.knows_old_offsets {
            return plan;
        }

        let old_offsets = indexes.iter().map(|index| Ok(self.groups[*index].old.clone()));
        plan.with_known_present(old_offsets.collect()).executed_at_once()
    }

    /// The groups whose commit this user is certainly not authorized to make, by their indexes.
    pub(super) async fn forbidden(&self, admin: &Admin) -> Vec<(usize, ApiError)> {
        let indexes = self.to_commit();
        let refusals = permissions::refusals(admin, self.commits(&indexes).changes()).await;

        let paired = indexes.into_iter().zip(refusals);
        paired.filter_map(|(index, refusal)| Some((index, refusal?))).collect()
    }

    /// If one group is refused, refuses all.
    pub(super) fn refuse_all_or_none(&mut self) {
        if !self.groups.iter().any(GroupReset::is_refused) {
            return;
        }

        for reset in &mut self.groups {
            reset.internal_topics.clear();
            if !reset.is_refused() && !reset.offsets.is_empty() {
                reset.status = Status::Refused(Refusal::OtherGroup);
            }
        }
    }

    /// Commits the offsets and deletes internal topics, if the request says so.
    #[boxed]
    pub async fn execute(mut self, admin: &Admin, front: &mut dyn Front) -> Result<Vec<GroupReset>, Error> {
        if !self.executes {
            return Ok(self.groups);
        }

        let indexes = self.to_commit();
        Gate::review(admin, &self.commits_with_old_offsets(&indexes).edits(), Occasion::Named).await?;

        let total = indexes.len();
        for (number, chunk) in indexes.chunks(GROUPS_AT_ONCE).enumerate() {
            let done = number * GROUPS_AT_ONCE;
            front.progress(Progress::Groups { done, total });

            let responses = self.commits_with_old_offsets(chunk).apply(admin).await;
            for (index, (_, response)) in chunk.iter().zip(responses) {
                let reset = &mut self.groups[*index];
                for (partition, result) in response.iter().flatten() {
                    if let Err(e) = result {
                        reset.failed_partitions.insert(partition.clone(), e.clone());
                    }
                }

                reset.status = match response.and_then(|items| check_commit(&items)) {
                    Ok(()) => Status::Committed,
                    Err(e) if self.ends_at_failure => return Err(e.into()),
                    Err(e) => Status::Failed(e),
                };
            }
        }

        self.fail_overwritten(admin).await;

        // An application that keeps its offsets must also keep its state.
        for reset in &mut self.groups {
            if !matches!(reset.status, Status::Failed(_)) {
                reset.failed_topics = internal_topics::delete(admin, &reset.internal_topics).await;
            }
        }
        Ok(self.groups)
    }

    async fn fail_overwritten(&mut self, admin: &Admin) {
        let is_changed = |reset: &&GroupReset| matches!(reset.status, Status::Committed) && reset.changes_offsets();
        let changed = self.groups.iter().filter(is_changed);
        let changed: Vec<_> = changed.map(|reset| reset.group.as_str()).collect();
        let later = self.suspects.later_offsets(admin, &changed).await;

        for reset in &mut self.groups {
            let Some(offsets) = later.get(&reset.group) else {
                continue;
            };

            let mut new_offsets = reset.offsets.iter();
            if let Some((partition, _)) = new_offsets.find(|(partition, new)| offsets.get(partition) != Some(new)) {
                reset.status = Status::Failed(overwriting::overwritten(partition));
            }
        }
    }

    pub(super) fn to_plans(&self) -> Result<Plans, Error> {
        for reset in &self.groups {
            if let Status::Refused(refusal) = &reset.status
                && !matches!(refusal, Refusal::OtherGroup)
            {
                return Err(Error::Refused(refusal.clone()));
            }
        }

        let mut plans = Plans::from(self.commits(&self.to_commit()));
        let topics = self.groups.iter().flat_map(|reset| reset.internal_topics.clone());
        plans.add(internal_topics::deletion(topics));
        Ok(plans)
    }
}

/// Kafka's `AlterConsumerGroupOffsetsResult.all()`: the failed partitions, with the error code of the first.
pub fn failed_commit(items: &[(TopicPartition, Result<(), ApiError>)]) -> ApiError {
    let failed = items.iter().filter(|(_, result)| result.is_err());
    let names: Vec<String> = failed.map(|(partition, _)| partition.to_string()).collect();

    let first = items.iter().find_map(|(_, result)| result.as_ref().err());
    let text = format!(
        "Failed altering group offsets for the following partitions: [{}]",
        names.join(", ")
    );
    ApiError::with_text(first.map_or(ErrorCode::UNKNOWN_SERVER_ERROR, |e| e.code), text)
}

fn check_commit(items: &[(TopicPartition, Result<(), ApiError>)]) -> Result<(), ApiError> {
    if items.iter().any(|(_, result)| result.is_err()) {
        return Err(failed_commit(items));
    }
    Ok(())
}
