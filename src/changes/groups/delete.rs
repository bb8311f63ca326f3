//! Deletes groups.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::{Admin, GroupListing, GroupState, Items, ListGroupsOptions};
use kt_common::command::Command;
use kt_common::visibility::Visibility;
use kt_formats::boxed;
use kt_formats::check::Truth;
use kt_formats::wire::ErrorCode;
use kt_java::output::Output;

use super::ahead::{self, Needs};
use super::changes::{DeleteGroup, DeletePartlyVisibleGroup};
use super::overwriting::{self, Suspects};
use super::{Groups, internal_topics, wait_until_inactive};
use crate::groups::{self, Kind};
use crate::operations::{Error, Front, Operation, Warning};
use crate::plan::all_or_none::{IsExpected, not_attempted};
use crate::plan::{Gate, Occasion, Plan, Plans};

#[derive(Clone, Debug)]
pub struct DeleteGroups {
    pub kind: Kind,
    pub groups: Groups,
    /// Only streams groups have internal topics.
    pub deletes_internal_topics: bool,
    /// How long to wait first for the members to leave.
    pub wait_inactive: Option<Duration>,
    /// Deletes nothing if the cluster would refuse one group, and warns of what ACLs hide. Kafka's scripts delete the
    /// other groups.
    pub checks_first: bool,
    /// Whether the plan will only be shown.
    pub is_dry_run: bool,
}

#[derive(Debug)]
pub struct GroupDeletion {
    plan: Plan<DeletePartlyVisibleGroup>,
    /// The groups for which no request is sent.
    refused: Items<String, ()>,
    /// By group.
    internal_topics: HashMap<String, Vec<String>>,
    suspects: Suspects,
}

/// What became of a group.
#[derive(Debug)]
pub struct DeletedGroup {
    pub group: String,
    pub result: Result<(), ApiError>,
    pub internal_topics: Vec<String>,
    /// The internal topics that could not be deleted.
    pub failed_topics: Vec<(String, ApiError)>,
}

/// Brokers omit the groups that a user may not describe, so an empty list does not prove that there is none.
async fn refuse_hidden_groups(admin: &Admin) -> Result<(), Error> {
    let all = ListGroupsOptions::default();
    let (sees_all, listed) = tokio::join!(Visibility::lists_all_groups(admin), admin.list_groups(&all));

    if matches!(sees_all, Truth::No) && listed?.groups.is_empty() {
        return Err(Error::NoVisibleGroup);
    }
    Ok(())
}

impl DeleteGroups {
    #[boxed]
    pub async fn plan(&self, admin: &Admin, front: &mut dyn Front) -> Result<GroupDeletion, Error> {
        if self.checks_first {
            self.plan_with_checks(admin, front).await
        } else {
            self.plan_like_kafka(admin, front).await
        }
    }

    async fn plan_like_kafka(&self, admin: &Admin, front: &mut dyn Front) -> Result<GroupDeletion, Error> {
        let kind = self.kind;
        let mut names = self.groups.resolve(admin, kind).await?;
        let mut deletion = GroupDeletion::empty();

        // The states are read after the wait, because the checks go by them.
        wait_until_inactive(admin, kind, &names, self.wait_inactive, front).await?;
        if kind != Kind::Consumer {
            (names, deletion.refused) = check_states(kind, names, &self.groups.list_all(admin, kind).await?);
        }

        match self.internal_topics(admin, &names, front).await {
            Ok(found) => deletion.internal_topics = found,
            Err(e) => front.warn(Warning::UnknownInternalTopics(e)),
        }

        let may_hide_offsets = false;
        deletion.plan = self.plan_of(names, may_hide_offsets);
        Ok(deletion)
    }

    async fn plan_with_checks(&self, admin: &Admin, front: &mut dyn Front) -> Result<GroupDeletion, Error> {
        let kind = self.kind;
        self.check_names(admin).await?;

        let mut names = self.groups.resolve(admin, kind).await?;
        if names.is_empty() {
            refuse_hidden_groups(admin).await?;
        }
        let (may_hide_offsets, ()) = tokio::join!(
            self.warn_of_hidden(admin, &names, front),
            self.read_ahead(admin, &names)
        );
        let mut deletion = GroupDeletion::empty();

        wait_until_inactive(admin, kind, &names, self.wait_inactive, front).await?;
        if kind == Kind::Consumer {
            deletion.suspects =
                overwriting::check_deletion(admin, &names, &|_, _| true, self.wait_inactive, front).await?;
        } else {
            (names, deletion.refused) = check_states(kind, names, &self.listings(admin).await?);
        }

        // Once a group is deleted, nothing tells which topics were its own.
        let found = self.internal_topics(admin, &names, front).await;
        deletion.internal_topics =
            found.map_err(|e| e.about("no group was deleted: cannot find the internal topics"))?;

        deletion.plan = self.plan_of(names, may_hide_offsets);
        deletion.make_all_or_none(self.expected_errors());

        self.review(admin, &deletion).await?;
        Ok(deletion)
    }

    /// Sends the first requests of the search for standalone consumers.
    async fn read_ahead(&self, admin: &Admin, names: &[String]) {
        let needs = Needs {
            description: true,
            commit_log: true,
            ..Needs::default()
        };

        ahead::read(admin, self.kind, names, needs).await;
    }

    fn plan_of(&self, groups: Vec<String>, may_hide_offsets: bool) -> Plan<DeletePartlyVisibleGroup> {
        Plan::of(groups.into_iter().map(|group| DeletePartlyVisibleGroup {
            change: DeleteGroup { kind: self.kind, group },
            may_hide_offsets,
        }))
    }

    /// The internal topics that go with each group. Fails if any group cannot be described.
    async fn internal_topics(
        &self,
        admin: &Admin,
        groups: &[String],
        front: &mut dyn Front,
    ) -> Result<HashMap<String, Vec<String>>, ApiError> {
        let mut topics = HashMap::new();
        if !self.deletes_internal_topics {
            return Ok(topics);
        }

        let mut warnings = Vec::new();
        for (group, described) in admin.describe_streams_groups(groups).await {
            topics.insert(group, internal_topics::of(&described?, &mut warnings));
        }

        warnings.into_iter().for_each(|warning| front.warn(warning));
        Ok(topics)
    }

    async fn review(&self, admin: &Admin, deletion: &GroupDeletion) -> Result<(), Error> {
        // A regular expression may match more groups than the user expects.
        let may_surprise = matches!(self.groups, Groups::Matching(_) | Groups::Selected(_));
        let occasion = if may_surprise {
            Occasion::Listed
        } else {
            Occasion::Named
        };

        let topics = internal_topics::deletion(deletion.internal_topics.values().flatten().cloned());
        Gate::review(admin, &[deletion.plan.edits(), topics.edits()].concat(), occasion).await
    }

    /// Deleting all groups, or those of a pattern, is the usual way to clean up the inactive ones among them.
    fn expected_errors(&self) -> IsExpected {
        match self.groups {
            Groups::Named(_) => |_| false,
            _ => |e| matches!(e.code, ErrorCode::NON_EMPTY_GROUP | ErrorCode::GROUP_ID_NOT_FOUND),
        }
    }

    /// Returns whether the groups may have offsets that this user cannot read, and so cannot restore.
    async fn warn_of_hidden(&self, admin: &Admin, names: &[String], front: &mut dyn Front) -> bool {
        if names.is_empty() {
            return false;
        }
        self.groups.warn_of_left_out(admin, self.kind, front).await;

        // If the cluster does not respond, the deletion itself reports that.
        let Ok(Some(reason)) = Visibility::why_topics_may_be_hidden(admin).await else {
            return false;
        };
        front.warn(Warning::HiddenOffsets(reason));
        true
    }

    /// Fails if one of several groups does not exist. A single name needs no check, because its deletion reports that.
    async fn check_names(&self, admin: &Admin) -> Result<(), Error> {
        let kind = self.kind;
        if self.groups.names().len() < 2 {
            return Ok(());
        }

        let states = self.states(admin).await;
        if states.iter().all(|(_, state)| is_alive(state)) {
            return Ok(());
        }

        let listed = admin.list_groups(&ListGroupsOptions::default()).await?.groups;
        admin.observer().take_gaps();

        // The request that deletes consumer groups also deletes groups of any other type.
        let types = kind.types();
        let known: HashSet<&String> = listed
            .iter()
            .filter(|group| kind == Kind::Consumer || group.group_type.is_some_and(|it| types.contains(&it)))
            .map(|group| &group.group_id)
            .collect();

        // A group is also missing from the list if an ACL hides it or its coordinator is down. Its description tells which.
        let mut others = states.into_iter();
        match others.find(|(name, state)| !is_alive(state) && !known.contains(name)) {
            None => Ok(()),
            Some((name, Err(e))) if e.code != ErrorCode::GROUP_ID_NOT_FOUND => {
                let context = format!("no group was deleted: cannot describe group '{name}'");
                Err(e.about(context).into())
            }
            Some((group, _)) => Err(Error::MissingGroup { kind, group }),
        }
    }

    /// The states of the named groups. The callers fall back on the list of all groups, so a cluster that is too old
    /// for this request is no failure.
    async fn states(&self, admin: &Admin) -> Items<String, GroupState> {
        let states = groups::state_of_each(admin, self.kind, &self.groups.names()).await;

        for error in states.iter().filter_map(|(_, state)| state.as_ref().err()) {
            admin.tolerates(error);
        }
        states
    }

    /// Whether a coordinator says that one of the named groups does not exist.
    #[boxed]
    pub async fn names_missing_group(&self, admin: &Admin) -> bool {
        self.states(admin).await.iter().any(|(_, state)| match state {
            Ok(state) => *state == GroupState::Dead,
            Err(e) => e.code == ErrorCode::GROUP_ID_NOT_FOUND,
        })
    }

    /// The groups with their states. Listing all groups needs every broker, so this asks only the coordinators of named
    /// groups, unless one of them cannot be described.
    async fn listings(&self, admin: &Admin) -> Result<Vec<GroupListing>, Error> {
        if matches!(self.groups, Groups::Named(_)) {
            let states = self.states(admin).await;

            if states.iter().all(|(_, state)| is_alive(state)) {
                let listings = states.into_iter().map(|(group_id, state)| GroupListing {
                    group_id,
                    group_type: None,
                    protocol: String::new(),
                    state: state.ok(),
                });
                return Ok(listings.collect());
            }
        }

        self.groups.list_all(admin, self.kind).await
    }
}

impl GroupDeletion {
    fn empty() -> Self {
        Self {
            plan: Plan::of([]),
            refused: Items::new(),
            internal_topics: HashMap::new(),
            suspects: Suspects::default(),
        }
    }

    fn make_all_or_none(&mut self, is_expected: IsExpected) {
        let plan = std::mem::replace(&mut self.plan, Plan::of([]));

        let mut errors = self.refused.iter().filter_map(|(_, result)| result.as_ref().err());
        if let Some(held_back) = errors.find(|e| !is_expected(e)).map(not_attempted) {
            let others = plan.changes().iter().map(|deletion| deletion.change.group.clone());
            self.refused.extend(others.map(|group| (group, Err(held_back.clone()))));
        } else if plan.changes().len() > 1 {
            self.plan = plan.all_or_none_except(is_expected);
        } else {
            self.plan = plan;
        }
    }

    #[boxed]
    pub async fn execute(mut self, admin: &Admin) -> Vec<DeletedGroup> {
        let sent = self.plan.apply(admin).await;
        let mut sent: Items<String, ()> = sent
            .into_iter()
            .map(|(deletion, result)| (deletion.change.group, result))
            .collect();

        let deleted = sent.iter().filter(|(_, result)| result.is_ok());
        let deleted: Vec<_> = deleted.map(|(group, _)| group.as_str()).collect();
        let later = self.suspects.later_offsets(admin, &deleted).await;
        for (group, result) in &mut sent {
            if let Some(partition) = later.get(group.as_str()).and_then(|offsets| offsets.keys().min()) {
                *result = Err(overwriting::overwritten(partition));
            }
        }

        let mut outcomes = Vec::new();
        for (group, result) in self.refused.into_iter().chain(sent) {
            let internal_topics = match result {
                Ok(()) => self.internal_topics.remove(&group).unwrap_or_default(),
                Err(_) => Vec::new(),
            };
            let failed_topics = internal_topics::delete(admin, &internal_topics).await;

            outcomes.push(DeletedGroup {
                group,
                result,
                internal_topics,
                failed_topics,
            });
        }
        outcomes
    }
}

impl Operation for DeleteGroups {
    async fn changes(&self, admin: &Admin, front: &mut dyn Front) -> Result<Plans, Error> {
        let deletion = self.plan(admin, front).await?;
        deletion.refused.into_iter().try_for_each(|(_, result)| result)?;

        let mut plans = Plans::from(deletion.plan);
        plans.add(internal_topics::deletion(
            deletion.internal_topics.into_values().flatten(),
        ));
        Ok(plans)
    }

    fn commands(&self) -> Vec<Command> {
        vec![self.groups.add_to(super::command(self.kind, "delete"))]
    }
}

fn is_alive(state: &Result<GroupState, ApiError>) -> bool {
    state.as_ref().is_ok_and(|state| *state != GroupState::Dead)
}

/// Kafka's checks of share groups and streams groups before it sends the request. Returns the groups that pass, and
/// the others.
fn check_states(kind: Kind, groups: Vec<String>, listed: &[GroupListing]) -> (Vec<String>, Items<String, ()>) {
    let (title, unknown) = match kind {
        Kind::Share => ("Share", "is not a share group"),
        _ => ("Streams", "does not exist or is not a streams group"),
    };
    let states: HashMap<_, _> = listed.iter().map(|g| (&g.group_id, g.state)).collect();

    let mut passed = Vec::new();
    let mut refused = Vec::new();
    for group in groups {
        let error = match states.get(&group) {
            Some(None | Some(GroupState::Empty)) => {
                passed.push(group);
                continue;
            }
            None if kind == Kind::Share && Output::Kafka4_4.applies() => {
                ApiError::with_text(ErrorCode::GROUP_ID_NOT_FOUND, format!("Group '{group}' {unknown}."))
            }
            None => ApiError::with_class(
                "java.lang.IllegalArgumentException",
                format!("Group '{group}' {unknown}."),
            ),
            Some(Some(GroupState::Dead)) => {
                let text = format!("{title} group '{group}' group state is DEAD.");
                ApiError::with_class("java.lang.IllegalStateException", text)
            }
            Some(_) => ApiError::with_text(
                ErrorCode::NON_EMPTY_GROUP,
                format!("{title} group '{group}' is not EMPTY."),
            ),
        };
        refused.push((group, Err(error)));
    }
    (passed, refused)
}
