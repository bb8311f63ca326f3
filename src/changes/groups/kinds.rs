//! Finds the kind of each group, for requests that do not say it.

use std::collections::HashMap;
use std::time::Duration;

use kt_client::admin::{Admin, GroupListing, GroupState, GroupType, ListGroupsOptions};
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;

use super::Groups;
use crate::groups::Kind;
use crate::operations::Error;

pub(super) const KINDS: [Kind; 3] = [Kind::Consumer, Kind::Share, Kind::Streams];
/// How long the coordinators may take to tell the kinds.
const LIMIT: Duration = Duration::from_secs(30);

/// Groups that one request can handle.
#[derive(Debug)]
pub struct Batch {
    pub kind: Kind,
    pub groups: Groups,
}

/// Fails if the groups are of different kinds, because each kind has its own plan.
#[boxed]
pub async fn common_kind(admin: &Admin, groups: &Groups) -> Result<Kind, Error> {
    only_kind(&batches(admin, groups).await?)
}

pub fn only_kind(batches: &[Batch]) -> Result<Kind, Error> {
    let kind = batches.first().map_or(Kind::Consumer, |batch| batch.kind);
    if batches.iter().any(|batch| batch.kind != kind) {
        return Err(Error::MixedKinds);
    }

    Ok(kind)
}

/// `None` for a group without offsets, such as that of Connect workers.
pub fn kind_of(group: &GroupListing) -> Option<Kind> {
    match (group.group_type, group.protocol.as_str()) {
        (Some(GroupType::Share), _) => Some(Kind::Share),
        (Some(GroupType::Streams), _) => Some(Kind::Streams),
        (_, "" | "consumer") => Some(Kind::Consumer),
        _ => None,
    }
}

/// Splits groups by their kind. There is at least one batch.
#[boxed]
pub async fn batches(admin: &Admin, wanted: &Groups) -> Result<Vec<Batch>, Error> {
    if let Groups::Named(names) = wanted {
        return batches_of_names(admin, names).await;
    }

    let all = admin.list_groups(&ListGroupsOptions::default()).await?.all()?;
    let selected = wanted.filter(all, |group| &group.group_id)?;

    let mut kinds = KINDS.to_vec();
    kinds.retain(|kind| selected.iter().any(|group| kind_of(group) == Some(*kind)));
    if kinds.is_empty() {
        kinds.push(Kind::Consumer);
    }

    let batch = |kind| Batch {
        kind,
        groups: wanted.clone(),
    };
    Ok(kinds.into_iter().map(batch).collect())
}

/// Groups of no known kind come last, in a batch of their own.
async fn batches_of_names(admin: &Admin, names: &[String]) -> Result<Vec<Batch>, Error> {
    let kinds = find_kinds(admin, names, &KINDS).await?.kinds;

    let mut batches = Vec::new();
    for kind in KINDS.map(Some).into_iter().chain([None]) {
        let of_kind: Vec<String> = names
            .iter()
            .filter(|name| kinds.get(*name).copied() == kind)
            .cloned()
            .collect();
        if !of_kind.is_empty() {
            // The request for a consumer group reports whether it is missing, forbidden or of another type.
            batches.push(Batch {
                kind: kind.unwrap_or(Kind::Consumer),
                groups: Groups::Named(of_kind),
            });
        }
    }
    Ok(batches)
}

/// What the coordinators say of some groups. A group that is forbidden, or has no offsets by its type, is in neither list.
pub(super) struct FoundKinds {
    pub kinds: HashMap<String, Kind>,
    /// The groups that do not exist as any of the kinds.
    pub missing: Vec<String>,
}

/// Asks only the groups' coordinators.
pub(super) async fn find_kinds(admin: &Admin, names: &[String], candidates: &[Kind]) -> Result<FoundKinds, Error> {
    let admin = &admin.with_timeout(admin.timeout().min(LIMIT));
    let mut kinds = HashMap::new();
    let mut open = names.to_vec();
    open.sort();
    open.dedup();

    for &kind in candidates {
        for (name, state) in crate::groups::state_of_each(admin, kind, &std::mem::take(&mut open)).await {
            match state {
                Ok(GroupState::Dead) => open.push(name),
                Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND || admin.tolerates(&e) => open.push(name),
                Err(e) if e.is_retriable() => {
                    return Err(e.about(format!("cannot find the type of group '{name}'")).into());
                }
                // A streams group cannot be described before it has a topology, but it has offsets.
                Err(e) if kind != Kind::Streams || e.is_authorization() || e.is_not_offered() => {}
                Ok(_) | Err(_) => drop(kinds.insert(name, kind)),
            }
        }
    }
    Ok(FoundKinds { kinds, missing: open })
}
