//! Narrows a selection of groups by what they read, by their state and by their type.

use std::collections::{BTreeMap, HashSet};

use kt_client::ApiError;
use kt_client::admin::{Admin, GroupListing, GroupState, GroupType, ListGroupsOptions};
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;

use super::kinds::kind_of;
use super::{Groups, partitions, readers};
use crate::groups::Kind;
use crate::operations::{Error, Front, Warning};

/// An empty list allows all.
#[derive(Clone, Debug, Default)]
pub struct Narrowing {
    /// A group must have an offset or an assignment in one of these. Each is `topic` or `topic:0,1`.
    pub topics: Vec<String>,
    pub states: Vec<GroupState>,
    pub types: Vec<GroupType>,
}

/// The groups that read some topics.
#[derive(Debug, Default)]
pub struct Readers {
    pub groups: HashSet<String>,
    /// The groups for which that is unknown, and why.
    pub unknown: BTreeMap<String, ApiError>,
}

impl Readers {
    /// Finds them among `groups`. Fails if a topic does not exist.
    #[boxed]
    pub async fn of(admin: &Admin, topics: &[String], groups: &[GroupListing]) -> Result<Self, Error> {
        let wanted: HashSet<_> = partitions::expand(admin, topics).await?.into_iter().collect();
        let mut readers = Self::default();

        for (group, partitions) in readers::partitions_of(admin, groups).await {
            match partitions {
                Ok(partitions) if partitions.iter().any(|partition| wanted.contains(partition)) => {
                    readers.groups.insert(group);
                }
                Err(e) if e.code != ErrorCode::GROUP_ID_NOT_FOUND => {
                    readers.unknown.insert(group, e);
                }
                Ok(_) | Err(_) => {}
            }
        }
        Ok(readers)
    }
}

impl Narrowing {
    pub fn to_readers_of(topics: Vec<String>) -> Self {
        Self {
            topics,
            ..Self::default()
        }
    }

    pub fn allows_all(&self) -> bool {
        self.topics.is_empty() && self.states.is_empty() && self.types.is_empty()
    }

    /// Returns those of `groups` that pass, and names the others. With a `kind`, only groups of that kind count.
    #[boxed]
    pub async fn apply(
        &self,
        admin: &Admin,
        groups: Groups,
        kind: Option<Kind>,
        front: &mut dyn Front,
    ) -> Result<Groups, Error> {
        if self.allows_all() {
            return Ok(groups);
        }

        let mut listed = admin.list_groups(&ListGroupsOptions::default()).await?.all()?;
        listed.retain(|group| kind_of(group).is_some_and(|found| kind.is_none_or(|wanted| found == wanted)));
        if let Some(kind) = kind
            && let Some(other) = self.types.iter().find(|wanted| !kind.types().contains(wanted))
        {
            return Err(Error::TypeOfOtherKind(kind, *other));
        }

        let mut candidates = groups.filter(listed, |group| &group.group_id)?;
        candidates.sort_by(|a, b| a.group_id.cmp(&b.group_id));
        let is_listed = |name: &String| candidates.iter().any(|group| group.group_id == *name);
        if let Some(group) = groups.names().into_iter().find(|name| !is_listed(name)) {
            return Err(Error::UnlistedGroup(group));
        }

        let others = take_others(&mut candidates, "type", &self.types, |group| group.group_type)?;
        warn(front, others, Unselected::Type);

        let others = take_others(&mut candidates, "state", &self.states, |group| group.state)?;
        warn(front, others, Unselected::State);

        if !self.topics.is_empty() {
            let mut readers = Readers::of(admin, &self.topics, &candidates).await?;
            if let Some((group, cause)) = readers.unknown.pop_first() {
                return Err(cause.about(format!("cannot find the topics of group '{group}'")).into());
            }

            let others = candidates.extract_if(.., |group| !readers.groups.contains(&group.group_id));
            warn(front, others.collect(), Unselected::Topics(self.topics.clone()));
        }

        Ok(Groups::Selected(names(candidates)))
    }
}

/// Why a selection leaves groups out.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Unselected {
    #[error("of another type")]
    Type,
    #[error("in another state")]
    State,
    #[error("without an offset or an assignment in {}", .0.join(" or "))]
    Topics(Vec<String>),
}

/// Removes the groups whose `property` is not among the `wanted` ones.
fn take_others<T: PartialEq>(
    groups: &mut Vec<GroupListing>,
    property: &'static str,
    wanted: &[T],
    value_of: fn(&GroupListing) -> Option<T>,
) -> Result<Vec<GroupListing>, Error> {
    if wanted.is_empty() {
        return Ok(Vec::new());
    }
    if groups.iter().any(|group| value_of(group).is_none()) {
        return Err(Error::UnreportedProperty(property));
    }

    let is_other = |group: &mut GroupListing| value_of(group).is_none_or(|value| !wanted.contains(&value));
    Ok(groups.extract_if(.., is_other).collect())
}

fn warn(front: &mut dyn Front, groups: Vec<GroupListing>, reason: Unselected) {
    if !groups.is_empty() {
        let groups = names(groups);
        front.warn(Warning::Unselected { groups, reason });
    }
}

fn names(groups: Vec<GroupListing>) -> Vec<String> {
    groups.into_iter().map(|group| group.group_id).collect()
}
