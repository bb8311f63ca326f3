//! The requests of [`super::changes`]. Many groups share each of them, except that a commit is for one group.

use std::collections::{BTreeMap, HashMap};

use indexmap::IndexSet;
use kt_client::ApiError;
use kt_client::admin::{Admin, GroupOffsets, GroupState, Items, OffsetAndMetadata};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use super::changes::SetOffsets;
use super::{Committed, Kind, committed_of_each, state_of_each};
use crate::plan::{Each, concurrently, results};

const GROUPS_PER_REQUEST: usize = 500;

/// The two ways in which a group can have no members.
#[derive(Clone, Copy, Debug)]
pub(super) enum InactiveGroup {
    Empty,
    Missing,
}

/// Returns what `fetch` finds for the group of each change. `fetch` gets distinct groups of one kind.
pub(super) async fn fetch_for_each<C, V: Clone, F>(
    changes: &[C],
    group_of: fn(&C) -> (Kind, &str),
    fetch: impl Fn(Kind, Vec<String>) -> F,
) -> Each<V>
where
    F: Future<Output = Items<String, V>>,
{
    let mut results = Vec::new();

    for changes in changes.chunks(GROUPS_PER_REQUEST) {
        let groups: Vec<_> = changes.iter().map(group_of).collect();
        let same_kinds: Vec<_> = groups.chunk_by(|a, b| a.0 == b.0).collect();

        for same_kind in same_kinds {
            let names: IndexSet<String> = same_kind.iter().map(|(_, group)| (*group).to_owned()).collect();
            let fetched = fetch(same_kind[0].0, names.into_iter().collect()).await;

            let by_group: HashMap<_, _> = fetched.into_iter().collect();
            results.extend(same_kind.iter().map(|(_, group)| by_group[*group].clone()));
        }
    }
    results
}

pub(super) async fn read_committed<C>(
    admin: &Admin,
    changes: &[C],
    group_of: fn(&C) -> (Kind, &str),
) -> Each<Committed> {
    fetch_for_each(changes, group_of, |kind, groups| async move {
        committed_of_each(admin, kind, &groups).await
    })
    .await
}

/// A group that has members, or whose state cannot be read, gets an error.
pub(super) async fn ensure_no_members<C>(
    admin: &Admin,
    changes: &[C],
    group_of: fn(&C) -> (Kind, &str),
) -> Each<InactiveGroup> {
    let states = fetch_for_each(changes, group_of, |kind, groups| async move {
        state_of_each(admin, kind, &groups).await
    })
    .await;

    let mut results = Vec::new();
    for (change, state) in changes.iter().zip(states) {
        results.push(match state {
            Ok(GroupState::Empty) => Ok(InactiveGroup::Empty),
            Ok(GroupState::Dead) => Ok(InactiveGroup::Missing),
            Ok(_) => {
                let (_, group) = group_of(change);
                let text = format!("group '{group}' is active; stop its members first");
                Err(ApiError::with_text(ErrorCode::NON_EMPTY_GROUP, text))
            }
            Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => Ok(InactiveGroup::Missing),
            Err(e) => Err(e),
        });
    }
    results
}

/// A change that is ready to be sent.
pub(super) struct Commit<'a> {
    pub change: &'a SetOffsets,
    /// The offsets whose metadata is kept, or why they cannot be read.
    pub source: Result<GroupOffsets, ApiError>,
}

impl Commit<'_> {
    fn offsets(&self) -> Result<Vec<(TopicPartition, OffsetAndMetadata)>, ApiError> {
        let source = self.source.as_ref().map_err(Clone::clone)?;
        let old_commits: HashMap<_, _> = source.iter().map(|(partition, old)| (partition, old)).collect();

        // The mark is about the group, and not about its offsets.
        let mut committed = source.iter().filter_map(|(_, old)| old.as_ref()).peekable();
        let is_of_test = committed.peek().is_some() && committed.all(|old| old.metadata == super::TEST_MARK);

        let mut commits = Vec::new();
        for (partition, offset) in &self.change.offsets {
            let mut commit = OffsetAndMetadata::new(*offset);
            if is_of_test {
                super::TEST_MARK.clone_into(&mut commit.metadata);
            } else if let Some(Some(old)) = old_commits.get(partition)
                && old.offset == *offset
            {
                commit.metadata.clone_from(&old.metadata);
            }
            commits.push((partition.clone(), commit));
        }
        Ok(commits)
    }
}

/// Sends the commits concurrently. Those of consumer groups and streams groups share the lookup of their coordinators.
pub(super) async fn commit_all(admin: &Admin, commits: &[Commit<'_>]) -> Each<Items<TopicPartition, ()>> {
    let mut done = Vec::new();

    for commits in commits.chunks(GROUPS_PER_REQUEST) {
        let mut batch = Vec::new();
        let mut groups = IndexSet::new();
        let mut batch_indexes = Vec::new();
        let mut others = Vec::new();

        for (index, commit) in commits.iter().enumerate() {
            let SetOffsets { kind, group, .. } = commit.change;

            match commit.offsets() {
                Ok(offsets) if *kind != Kind::Share && groups.insert(group) => {
                    batch.push((group.clone(), offsets));
                    batch_indexes.push(index);
                }
                _ => others.push(index),
            }
        }

        let of_batch = admin.alter_offsets_of_groups(&batch).await;
        let of_others = concurrently(&others, |index| commit_alone(admin, &commits[*index])).await;

        let mut by_index = BTreeMap::new();
        by_index.extend(batch_indexes.into_iter().zip(results(of_batch)));
        by_index.extend(others.into_iter().zip(of_others));
        done.extend(by_index.into_values());
    }
    done
}

async fn commit_alone(admin: &Admin, commit: &Commit<'_>) -> Result<Items<TopicPartition, ()>, ApiError> {
    let SetOffsets { kind, group, offsets } = commit.change;

    if *kind == Kind::Share {
        return admin.alter_share_group_offsets(group, offsets).await;
    }
    admin.alter_group_offsets(group, &commit.offsets()?).await
}

/// The commits of these groups with their metadata. Share groups and missing groups have none.
pub(super) async fn read_sources(admin: &Admin, kind: Kind, groups: Vec<String>) -> Items<String, GroupOffsets> {
    if kind == Kind::Share {
        return groups.into_iter().map(|group| (group, Ok(Vec::new()))).collect();
    }

    let queries: Vec<_> = groups.into_iter().map(|group| (group, None)).collect();
    let mut listed = admin.list_group_offsets(&queries, false).await;

    for (_, offsets) in &mut listed {
        if matches!(offsets, Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND) {
            *offsets = Ok(Vec::new());
        }
    }
    listed
}
