//! Offsets of groups, and the groups themselves.

use std::collections::{BTreeSet, HashMap};

use kt_client::ApiError;
use kt_client::admin::{Admin, GroupState, Items, OffsetAndMetadata};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use super::{Change, Each, Edit, Resource, State, by_present, results, side_by_side};
use crate::groups::{Committed, Kind, committed, states};

/// Sets where a group without members goes on.
#[derive(Clone, Debug)]
pub struct SetOffsets {
    pub kind: Kind,
    pub group: String,
    pub offsets: Vec<(TopicPartition, i64)>,
}

/// Deletes offsets of a consumer group or streams group.
#[derive(Clone, Debug)]
pub struct DeleteOffsets {
    pub group: String,
    pub partitions: Vec<TopicPartition>,
}

/// Deletes offsets of a share group, which is possible only for whole topics.
#[derive(Clone, Debug)]
pub struct DeleteShareOffsets {
    pub group: String,
    pub topics: Vec<String>,
}

#[derive(Clone, Debug)]
pub struct DeleteGroup {
    pub kind: Kind,
    pub group: String,
}

fn thing(kind: Kind, group: &str, tp: &TopicPartition) -> Resource {
    Resource::Offset {
        group_kind: kind,
        group: group.to_owned(),
        topic: tp.topic.to_string(),
        partition: tp.partition,
    }
}

fn edit(kind: Kind, group: &str, tp: &TopicPartition, present: Option<&Committed>, after: Option<i64>) -> Edit {
    let state = |offset: Option<i64>| State::of(offset.filter(|offset| *offset >= 0));
    let before = present.map(|present| state(present.get(tp).copied()));
    Edit::new(thing(kind, group, tp), before, state(after))
}

/// The deletion of those offsets of a group that `is_deleted` chooses.
fn deletions(kind: Kind, group: &str, present: Option<&Committed>, is_deleted: impl Fn(&str) -> bool) -> Vec<Edit> {
    let Some(committed) = present else {
        return vec![Edit::new(
            Resource::other("offsets of group", group),
            None,
            State::Absent,
        )];
    };
    let partitions: BTreeSet<_> = committed.keys().filter(|tp| is_deleted(&tp.topic)).collect();
    partitions
        .into_iter()
        .map(|tp| edit(kind, group, tp, present, None))
        .collect()
}

fn refused(kind: Kind, group: &str, done: &Items<TopicPartition, ()>) -> Vec<(Resource, ApiError)> {
    let failed = done.iter().filter_map(|(tp, done)| Some((tp, done.clone().err()?)));
    failed.map(|(tp, e)| (thing(kind, group, tp), e)).collect()
}

/// Returns whether the group exists.
///
/// # Errors
/// It has members.
async fn check_idle(admin: &Admin, kind: Kind, group: &str) -> Result<bool, ApiError> {
    match states(admin, kind, &[group.to_owned()]).await?.pop() {
        None | Some((_, None | Some(GroupState::Dead))) => Ok(false),
        Some((_, Some(GroupState::Empty))) => Ok(true),
        Some(_) => {
            let text = format!("group '{group}' is active; stop its members first");
            Err(ApiError::with_text(ErrorCode::NON_EMPTY_GROUP, text))
        }
    }
}

impl Change for SetOffsets {
    type Present = Committed;
    type Done = Items<TopicPartition, ()>;

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Committed> {
        side_by_side(changes, |change| committed(admin, change.kind, &change.group)).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<Self::Done> {
        side_by_side(changes, |change| async {
            if change.kind == Kind::Share {
                return admin.alter_share_group_offsets(&change.group, &change.offsets).await;
            }
            let offsets = change.offsets.iter();
            let offsets: Vec<_> = offsets
                .map(|(tp, o)| (tp.clone(), OffsetAndMetadata::new(*o)))
                .collect();
            admin.alter_group_offsets(&change.group, &offsets).await
        })
        .await
    }

    async fn dry_run(admin: &Admin, changes: &[Self], _: &[Result<Committed, ApiError>]) -> Each<Self::Done> {
        side_by_side(changes, |change| async {
            check_idle(admin, change.kind, &change.group).await?;
            Ok(change.offsets.iter().map(|(tp, _)| (tp.clone(), Ok(()))).collect())
        })
        .await
    }

    fn edits(&self, present: Option<&Committed>) -> Vec<Edit> {
        let offsets = self.offsets.iter();
        offsets
            .map(|(tp, offset)| edit(self.kind, &self.group, tp, present, Some(*offset)))
            .collect()
    }

    fn refusals(&self, done: &Self::Done) -> Vec<(Resource, ApiError)> {
        refused(self.kind, &self.group, done)
    }
}

/// Like [`SetOffsets`], but each offset that `source` has committed keeps its metadata. Applications such as Kafka
/// Streams store state there, which is valid only for that very offset.
#[doc(hidden)]
#[derive(Clone, Debug)]
pub struct SetOffsetsKeepingMetadata {
    pub change: SetOffsets,
    /// The same group, or the one whose offsets are copied.
    pub source: String,
}

impl SetOffsetsKeepingMetadata {
    fn plain(changes: &[Self]) -> Vec<SetOffsets> {
        changes.iter().map(|keeping| keeping.change.clone()).collect()
    }

    async fn commit(&self, admin: &Admin) -> Result<Items<TopicPartition, ()>, ApiError> {
        let SetOffsets { kind, group, offsets } = &self.change;
        if *kind == Kind::Share {
            return admin.alter_share_group_offsets(group, offsets).await;
        }

        let mut present = match admin
            .list_group_offsets(&[(self.source.clone(), None)], false)
            .await
            .remove(0)
            .1
        {
            Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => HashMap::new(),
            present => HashMap::from_iter(present?),
        };

        let mut commits = Vec::new();
        for (partition, offset) in offsets {
            let mut commit = OffsetAndMetadata::new(*offset);
            if let Some(Some(old)) = present.remove(partition)
                && old.offset == *offset
            {
                commit.metadata = old.metadata;
            }
            commits.push((partition.clone(), commit));
        }
        admin.alter_group_offsets(group, &commits).await
    }
}

impl Change for SetOffsetsKeepingMetadata {
    type Present = Committed;
    type Done = Items<TopicPartition, ()>;

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Committed> {
        SetOffsets::read(admin, &Self::plain(changes)).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<Self::Done> {
        side_by_side(changes, |change| change.commit(admin)).await
    }

    async fn dry_run(admin: &Admin, changes: &[Self], present: &[Result<Committed, ApiError>]) -> Each<Self::Done> {
        SetOffsets::dry_run(admin, &Self::plain(changes), present).await
    }

    fn edits(&self, present: Option<&Committed>) -> Vec<Edit> {
        self.change.edits(present)
    }

    fn refusals(&self, done: &Self::Done) -> Vec<(Resource, ApiError)> {
        self.change.refusals(done)
    }
}

impl Change for DeleteOffsets {
    type Present = Committed;
    type Done = Items<TopicPartition, ()>;

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Committed> {
        side_by_side(changes, |change| committed(admin, Kind::Consumer, &change.group)).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<Self::Done> {
        side_by_side(changes, |c| admin.delete_group_offsets(&c.group, &c.partitions)).await
    }

    async fn dry_run(_: &Admin, changes: &[Self], present: &[Result<Committed, ApiError>]) -> Each<Self::Done> {
        by_present(changes, present, |change, _| {
            Ok(change.partitions.iter().map(|tp| (tp.clone(), Ok(()))).collect())
        })
    }

    fn edits(&self, present: Option<&Committed>) -> Vec<Edit> {
        let partitions = self.partitions.iter();
        partitions
            .map(|tp| edit(Kind::Consumer, &self.group, tp, present, None))
            .collect()
    }

    fn refusals(&self, done: &Self::Done) -> Vec<(Resource, ApiError)> {
        refused(Kind::Consumer, &self.group, done)
    }
}

impl Change for DeleteShareOffsets {
    type Present = Committed;
    type Done = Items<String, ()>;

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Committed> {
        side_by_side(changes, |change| committed(admin, Kind::Share, &change.group)).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<Self::Done> {
        side_by_side(changes, |c| admin.delete_share_group_offsets(&c.group, &c.topics)).await
    }

    async fn dry_run(admin: &Admin, changes: &[Self], _: &[Result<Committed, ApiError>]) -> Each<Self::Done> {
        side_by_side(changes, |change| async {
            check_idle(admin, Kind::Share, &change.group).await?;
            Ok(change.topics.iter().map(|topic| (topic.clone(), Ok(()))).collect())
        })
        .await
    }

    fn edits(&self, present: Option<&Committed>) -> Vec<Edit> {
        deletions(Kind::Share, &self.group, present, |topic| {
            self.topics.iter().any(|t| t == topic)
        })
    }
}

impl Change for DeleteGroup {
    type Present = Committed;
    type Done = ();

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Committed> {
        side_by_side(changes, |change| committed(admin, change.kind, &change.group)).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        let mut done = Vec::new();
        for alike in changes.chunk_by(|a, b| a.kind == b.kind) {
            let groups: Vec<String> = alike.iter().map(|change| change.group.clone()).collect();
            done.extend(results(match alike[0].kind {
                Kind::Share => admin.delete_share_groups(&groups).await,
                Kind::Consumer | Kind::Streams => admin.delete_groups(&groups).await,
            }));
        }
        done
    }

    async fn dry_run(admin: &Admin, changes: &[Self], _: &[Result<Committed, ApiError>]) -> Each<()> {
        side_by_side(changes, |change| async {
            let exists = check_idle(admin, change.kind, &change.group).await?;
            exists.then_some(()).ok_or_else(|| ErrorCode::GROUP_ID_NOT_FOUND.into())
        })
        .await
    }

    fn credit_lost_request(&self, present: &Committed, answer: &mut Result<(), ApiError>) {
        if !answer.as_ref().is_err_and(|e| e.code == ErrorCode::GROUP_ID_NOT_FOUND) {
            return;
        }

        // Without offsets, nothing shows that the group has ever existed.
        *answer = if present.is_empty() {
            let text = "The group does not exist. A response was lost, so this command may have deleted it.";
            Err(ApiError::with_text(ErrorCode::GROUP_ID_NOT_FOUND, text))
        } else {
            Ok(())
        };
    }

    /// A group comes back with its offsets. One that has none does not.
    fn edits(&self, present: Option<&Committed>) -> Vec<Edit> {
        let mut edits = deletions(self.kind, &self.group, present, |_| true);
        if edits.is_empty() {
            let there = Some(State::there_if(true));
            edits.push(Edit::new(Resource::other("group", &self.group), there, State::Absent));
        }
        edits
    }
}
