//! Resets the offsets of groups of any kind (Kafka: `GroupOffsetsResetter`).
//!
//! A front calls [`Reset::begin`], executes each [`Reset::next_plan`], and ends with [`Reset::conclude`]. With
//! `checks_first` there is one plan for all groups. Kafka's scripts get one for each group.

mod coverage;
mod group;
mod harms;
pub mod offsets;
mod plan;
mod request;
mod scenario;

use std::collections::{BTreeSet, HashSet, VecDeque};

use kt_client::admin::{Admin, Items};
use kt_common::command::Command;
use kt_common::identity::Identity;
use kt_formats::{TopicPartition, boxed};
use tokio::time::Instant;

pub use self::coverage::NoCommit;
pub use self::group::Creation;
pub(super) use self::group::committed_inputs;
use self::group::{Described, Planner};
pub use self::plan::{GroupReset, Refusal, ResetPlan, Status, failed_commit};
pub use self::request::{InternalTopics, OffsetsByGroup, ResetOffsets, Scenario};
pub use self::scenario::{Resolved, Scope};
use super::ahead::{self, Needs};
use super::kinds;
use super::overwriting::{self, Suspects};
use super::wait::wait_until_inactive;
use super::{Groups, Topics, partitions};
use crate::groups::{self, Kind};
use crate::operations::{Error, Front, Operation, Progress, Warning};
use crate::plan::Plans;

/// How many groups have their requests in flight together.
const GROUPS_AT_ONCE: usize = 200;

/// A reset that has begun.
#[derive(Debug)]
pub struct Reset<'a> {
    admin: &'a Admin,
    request: &'a ResetOffsets,
    /// The groups of each remaining plan.
    pending: VecDeque<Items<String, Described>>,
    /// `None` until a group can be reset. Only then do Kafka's scripts look at the topics and the scenario.
    planner: Option<Planner<'a>>,
    identity: Option<Identity>,
    suspects: Suspects,
}

impl<'a> Reset<'a> {
    /// Finds the groups, and waits for their consumers if the request says so.
    #[boxed]
    pub async fn begin(admin: &'a Admin, request: &'a ResetOffsets, front: &mut dyn Front) -> Result<Self, Error> {
        let kind = request.kind;
        let mut selected = request.selected_groups()?;
        let only_saves = request.is_backup() && !request.executes;
        if kind == Kind::Share && selected.single().is_none() && !only_saves {
            return Err(Error::SeveralShareGroups);
        }

        let mut identity = None;
        if request.checks_first && request.executes {
            identity = Some(read_identity(admin, request).await?);
        }

        if request.checks_first {
            selected.warn_of_left_out(admin, kind, front).await;
            selected = request.narrowing().apply(admin, selected, Some(kind), front).await?;
        }

        let groups = selected.resolve(admin, kind).await?;
        if matches!(selected, Groups::Selected(_)) && groups.is_empty() {
            return Err(Error::NothingSelected);
        } else if groups.is_empty() {
            front.warn(Warning::NoGroups(kind));
        }

        let deadline = request.wait_inactive.map(|limit| Instant::now() + limit);
        match wait_until_inactive(admin, kind, &groups, request.wait_inactive, front).await {
            Err(Error::StillActive { .. }) if request.skips_unavailable => {}
            waited => waited?,
        }

        let (described, ()) = tokio::join!(
            Described::all(admin, kind, &groups),
            ahead::read(admin, kind, &groups, request.needs())
        );
        if request.checks_first && kind == Kind::Consumer {
            refuse_streams_groups(admin, &described).await?;
        }

        let mut suspects = Suspects::default();
        if request.checks_commit() || (request.checks_first && deadline.is_some()) {
            let consumer_groups: Vec<_> = described
                .iter()
                .filter_map(|(_, group)| group.as_ref().ok()?.as_consumer_group())
                .collect();
            let is_changed = request.to_filter()?;
            suspects = overwriting::check_reset(admin, &consumer_groups, &is_changed, deadline, front).await?;
        }

        let pending = if request.checks_first {
            [described].into()
        } else {
            described.into_iter().map(|group| vec![group]).collect()
        };
        Ok(Self {
            admin,
            request,
            pending,
            planner: None,
            identity,
            suspects,
        })
    }

    /// `None` once all groups are planned.
    #[boxed]
    pub async fn next_plan(&mut self, front: &mut dyn Front) -> Result<Option<ResetPlan>, Error> {
        let Some(described) = self.pending.pop_front() else {
            return Ok(None);
        };

        let mut warnings = Vec::new();
        let groups = self.plan_groups(described, &mut warnings, front).await?;

        let mut plan = ResetPlan::of(self.request, groups);
        plan.identity = self.identity.clone();
        plan.suspects = std::mem::take(&mut self.suspects);

        if self.request.checks_first {
            self.check(&mut plan, warnings, front).await?;
        } else {
            warnings.into_iter().for_each(|warning| front.warn(warning));
        }
        Ok(Some(plan))
    }

    async fn plan_groups(
        &mut self,
        all: Items<String, Described>,
        warnings: &mut Vec<Warning>,
        front: &mut dyn Front,
    ) -> Result<Vec<GroupReset>, Error> {
        let mut resets = Vec::new();
        let mut open = Vec::new();
        let skips_forbidden = self.request.is_backup() && !self.request.executes && all.len() > 1;

        for (group, described) in all {
            let described = match described {
                Ok(described) => described,
                // A backup of the other groups is better than none.
                Err(cause) if cause.is_authorization() && skips_forbidden => {
                    resets.push(GroupReset {
                        status: Status::Refused(Refusal::Undescribed {
                            group: group.clone(),
                            cause,
                        }),
                        ..GroupReset::of(&group)
                    });
                    continue;
                }
                Err(cause) => {
                    let kind = self.request.kind;
                    return Err(Error::Group { kind, group, cause });
                }
            };

            if described.is_active() && self.request.skips_unavailable {
                front.warn(Warning::SkippedActiveGroup(group));
            } else if described.is_active() && !self.request.allows_members {
                resets.push(GroupReset {
                    status: Status::Refused(described.refusal(&group)),
                    ..GroupReset::of(&group)
                });
            } else {
                open.push((group, described));
            }
        }
        if open.is_empty() && resets.is_empty() && self.request.skips_unavailable {
            return Err(Error::AllSkipped);
        } else if open.is_empty() {
            return Ok(resets);
        }

        let planner = self.planner(front).await?;
        for (number, chunk) in open.chunks(GROUPS_AT_ONCE).enumerate() {
            front.progress(Progress::Groups {
                done: number * GROUPS_AT_ONCE,
                total: open.len(),
            });

            for (reset, of_group) in planner.plan_all(chunk).await? {
                warnings.extend(of_group);
                resets.push(reset);
            }
        }
        Ok(resets)
    }

    async fn planner(&mut self, front: &mut dyn Front) -> Result<&Planner<'a>, Error> {
        let planner = match self.planner.take() {
            Some(planner) => planner,
            None => Planner {
                admin: self.admin,
                request: self.request,
                named: named_partitions(self.admin, self.request).await?,
                scenario: Resolved::of(self.admin, &self.request.scenario, front).await?,
            },
        };

        Ok(self.planner.insert(planner))
    }

    /// Makes the checks that need the plans of all groups. Their `warnings` come after the harms, because they describe a
    /// reset that goes on.
    async fn check(&self, plan: &mut ResetPlan, warnings: Vec<Warning>, front: &mut dyn Front) -> Result<(), Error> {
        let request = self.request;
        let consent = front.consent();

        let forbidden = async {
            if request.checks_commit() {
                plan.forbidden(self.admin).await
            } else {
                Vec::new()
            }
        };
        let (harms, forbidden) = tokio::join!(
            harms::find(self.admin, request, &plan.groups, &warnings, &consent),
            forbidden
        );

        for harm in harms? {
            consent.permit(harm)?;
        }
        warnings.into_iter().for_each(|warning| front.warn(warning));

        if !plan.groups.iter().any(GroupReset::is_refused) {
            coverage::refuse_hidden(self.admin, request, &plan.groups).await?;
        }

        for (index, cause) in forbidden {
            let group = plan.groups[index].group.clone();
            plan.groups[index].status = Status::Refused(Refusal::Forbidden { group, cause });
        }
        if request.executes {
            plan.refuse_all_or_none();
        }
        Ok(())
    }

    /// Reports what the reset has left out. `all` has the groups of all plans, of which none has failed.
    #[boxed]
    pub async fn conclude(&self, all: &[GroupReset], front: &mut dyn Front) -> Result<(), Error> {
        if self.request.checks_first {
            coverage::warn_of_left_out(self.admin, self.request, all, front).await
        } else {
            coverage::refuse_hidden(self.admin, self.request, all).await
        }
    }
}

impl ResetOffsets {
    /// What the reset reads of a group.
    pub fn needs(&self) -> Needs {
        Needs {
            commit_log: self.checks_commit(),
            permissions: self.checks_commit(),
            ..Needs::default()
        }
    }
}

impl Operation for ResetOffsets {
    async fn changes(&self, admin: &Admin, front: &mut dyn Front) -> Result<Plans, Error> {
        let mut reset = Reset::begin(admin, self, front).await?;
        let mut plans = Plans::default();
        let mut all = Vec::new();

        while let Some(plan) = reset.next_plan(front).await? {
            plans.append(plan.to_plans()?);
            all.extend(plan.groups);
        }

        reset.conclude(&all, front).await?;
        Ok(plans)
    }

    fn commands(&self) -> Vec<Command> {
        vec![self.command()]
    }
}

async fn named_partitions(admin: &Admin, request: &ResetOffsets) -> Result<Vec<TopicPartition>, Error> {
    let Topics::Named(arguments) = &request.topics else {
        return Ok(Vec::new());
    };
    let named = partitions::expand(admin, arguments).await?;
    partitions::check(admin, &named).await?;

    // Kafka applies the whole file whatever topics are named. That must not reset more than the user has named.
    if let Scenario::File { path, offsets } = &request.scenario
        && request.checks_first
    {
        let allowed: HashSet<_> = named.iter().collect();
        let in_file = offsets.values().flatten().map(|(partition, _)| partition);

        if let Some(partition) = in_file.filter(|partition| !allowed.contains(partition)).min() {
            return Err(Error::RowOutsideTopics {
                path: path.clone(),
                partition: partition.clone(),
            });
        }
    }
    Ok(named)
}

/// Reads the ids of the topics that the reset may concern, so that it can be refused if one is recreated meanwhile.
async fn read_identity(admin: &Admin, request: &ResetOffsets) -> Result<Identity, Error> {
    let topics: Option<BTreeSet<String>> = match (&request.topics, request.groups.single()) {
        (Topics::Named(_), _) => Some(request.topics.names().into_iter().map(str::to_owned).collect()),
        (Topics::All, Some(group)) if !request.scenario.names_partitions() => {
            let committed = groups::committed(&admin.once(), request.kind, group).await.ok();
            committed.map(|committed| committed.keys().map(|partition| partition.topic.to_string()).collect())
        }
        (Topics::All | Topics::Unspecified, _) => None,
    };

    Ok(match topics {
        Some(topics) => Identity::read(admin, topics).await?,
        None => Identity::read_all(admin).await?,
    })
}

/// A streams group looks like a consumer group that does not exist yet, and brokers accept commits for it (KAFKA-20454).
async fn refuse_streams_groups(admin: &Admin, described: &Items<String, Described>) -> Result<(), Error> {
    let missing = described
        .iter()
        .filter(|(_, group)| matches!(group, Ok(Described::Missing(_))));
    let missing: Vec<_> = missing.map(|(name, _)| name.clone()).collect();
    if missing.is_empty() {
        return Ok(());
    }

    let found = kinds::find_kinds(admin, &missing, &[Kind::Streams]).await?;
    match found.kinds.into_keys().min() {
        Some(group) => Err(Error::StreamsGroup(group)),
        None => Ok(()),
    }
}
