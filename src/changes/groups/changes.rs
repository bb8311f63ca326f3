//! The changes that set and delete the committed offsets of groups, and delete groups.
//!
//! Kafka cannot validate these requests without executing them. So most dry runs check that the group has no members.
//!
//! A [`Change`] reads the current state of what it touches (`Present`), sends its request or predicts the response
//! (`Done`), and describes its effect as [`Edit`]s. Each edit is one resource with its state before and after. [`Each`]
//! is a list with one `Result` per change. Here the current state is always `Committed`, the offsets of the group.

use std::collections::{BTreeSet, HashMap};

use kt_client::ApiError;
use kt_client::admin::{Admin, Items};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use super::requests::{
    Commit, InactiveGroup, commit_all, ensure_no_members, fetch_for_each, read_committed, read_sources,
};
use crate::groups::{Committed, Kind};
use crate::plan::{Change, Each, Edit, Resource, State, concurrently, predict_from_present, results};

/// Sets the offsets at which a group resumes. The group must have no members.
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

fn offset_resource(kind: Kind, group: &str, partition: &TopicPartition) -> Resource {
    Resource::Offset {
        group_kind: kind,
        group: group.to_owned(),
        topic: partition.topic.to_string(),
        partition: partition.partition,
    }
}

/// Returns the edit of one committed offset. A negative offset counts as absent.
fn offset_edit(
    kind: Kind,
    group: &str,
    partition: &TopicPartition,
    present: Option<&Committed>,
    after: Option<i64>,
) -> Edit {
    let state = |offset: Option<i64>| State::of(offset.filter(|offset| *offset >= 0));
    let before = present.map(|present| state(present.get(partition).copied()));
    Edit::new(offset_resource(kind, group, partition), before, state(after))
}

/// Returns the edits that delete a group's offsets in the topics that `is_deleted` selects. If the offsets could not be
/// read, a single edit stands for all of them.
fn deletion_edits(
    kind: Kind,
    group: &str,
    present: Option<&Committed>,
    is_deleted: impl Fn(&str) -> bool,
) -> Vec<Edit> {
    let Some(committed) = present else {
        return vec![Edit::new(
            Resource::other("offsets of group", group),
            None,
            State::Absent,
        )];
    };
    let partitions: BTreeSet<_> = committed
        .keys()
        .filter(|partition| is_deleted(&partition.topic))
        .collect();
    partitions
        .into_iter()
        .map(|partition| offset_edit(kind, group, partition, present, None))
        .collect()
}

/// Picks the offsets for which a response has an error.
fn failed_offsets(kind: Kind, group: &str, done: &Items<TopicPartition, ()>) -> Vec<(Resource, ApiError)> {
    let mut failed = Vec::new();
    for (partition, result) in done {
        if let Err(e) = result {
            failed.push((offset_resource(kind, group, partition), e.clone()));
        }
    }
    failed
}

impl Change for SetOffsets {
    type Present = Committed;
    type Done = Items<TopicPartition, ()>;

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Committed> {
        read_committed(admin, changes, |change| (change.kind, &change.group)).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<Self::Done> {
        let mut commits = Vec::new();
        for change in changes {
            let source = Ok(Vec::new());
            commits.push(Commit { change, source });
        }

        commit_all(admin, &commits).await
    }

    async fn dry_run(admin: &Admin, changes: &[Self], _: &[Result<Committed, ApiError>]) -> Each<Self::Done> {
        let states = ensure_no_members(admin, changes, |change| (change.kind, &change.group)).await;

        predict_from_present(changes, &states, |change, _| {
            let offsets = change.offsets.iter();
            Ok(offsets.map(|(partition, _)| (partition.clone(), Ok(()))).collect())
        })
    }

    fn edits(&self, present: Option<&Committed>) -> Vec<Edit> {
        let offsets = self.offsets.iter();
        offsets
            .map(|(partition, offset)| offset_edit(self.kind, &self.group, partition, present, Some(*offset)))
            .collect()
    }

    fn refusals(&self, done: &Self::Done) -> Vec<(Resource, ApiError)> {
        failed_offsets(self.kind, &self.group, done)
    }
}

/// Like [`SetOffsets`], but each offset that `source` has committed keeps its metadata. Applications such as Kafka
/// Streams store state there, which is valid only for that very offset.
#[derive(Clone, Debug)]
pub struct SetOffsetsKeepingMetadata {
    pub change: SetOffsets,
    /// The group whose metadata is kept: the changed group itself, or the group whose offsets are copied.
    pub source: String,
}

impl SetOffsetsKeepingMetadata {
    fn without_metadata(changes: &[Self]) -> Vec<SetOffsets> {
        changes.iter().map(|keeping| keeping.change.clone()).collect()
    }
}

impl Change for SetOffsetsKeepingMetadata {
    type Present = Committed;
    type Done = Items<TopicPartition, ()>;

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Committed> {
        SetOffsets::read(admin, &Self::without_metadata(changes)).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<Self::Done> {
        let sources = fetch_for_each(
            changes,
            |keeping| (keeping.change.kind, &keeping.source),
            |kind, groups| read_sources(admin, kind, groups),
        )
        .await;

        let mut commits = Vec::new();
        for (Self { change, .. }, source) in changes.iter().zip(sources) {
            commits.push(Commit { change, source });
        }
        commit_all(admin, &commits).await
    }

    async fn dry_run(admin: &Admin, changes: &[Self], present: &[Result<Committed, ApiError>]) -> Each<Self::Done> {
        SetOffsets::dry_run(admin, &Self::without_metadata(changes), present).await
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
        read_committed(admin, changes, |change| (Kind::Consumer, &change.group)).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<Self::Done> {
        concurrently(changes, |change| {
            admin.delete_group_offsets(&change.group, &change.partitions)
        })
        .await
    }

    /// Unlike a reset, this is possible while the group has members, except in the topics that they subscribe to.
    async fn dry_run(admin: &Admin, changes: &[Self], present: &[Result<Committed, ApiError>]) -> Each<Self::Done> {
        let groups: Vec<_> = changes.iter().map(|change| change.group.clone()).collect();
        let described: HashMap<_, _> = admin.describe_subscriptions(&groups).await.into_iter().collect();

        predict_from_present(changes, present, |change, _| {
            let subscribed = match described.get(&change.group) {
                Some(Ok((_, topics))) => topics.clone(),
                _ => BTreeSet::new(),
            };

            let predict = |partition: &TopicPartition| {
                if subscribed.contains(&*partition.topic) {
                    return Err(ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC.into());
                }
                Ok(())
            };
            Ok(change.partitions.iter().map(|tp| (tp.clone(), predict(tp))).collect())
        })
    }

    fn edits(&self, present: Option<&Committed>) -> Vec<Edit> {
        let partitions = self.partitions.iter();
        partitions
            .map(|partition| offset_edit(Kind::Consumer, &self.group, partition, present, None))
            .collect()
    }

    fn refusals(&self, done: &Self::Done) -> Vec<(Resource, ApiError)> {
        failed_offsets(Kind::Consumer, &self.group, done)
    }
}

impl Change for DeleteShareOffsets {
    type Present = Committed;
    type Done = Items<String, ()>;

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Committed> {
        read_committed(admin, changes, |change| (Kind::Share, &change.group)).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<Self::Done> {
        concurrently(changes, |change| {
            admin.delete_share_group_offsets(&change.group, &change.topics)
        })
        .await
    }

    async fn dry_run(admin: &Admin, changes: &[Self], _: &[Result<Committed, ApiError>]) -> Each<Self::Done> {
        let states = ensure_no_members(admin, changes, |change| (Kind::Share, &change.group)).await;

        predict_from_present(changes, &states, |change, _| {
            Ok(change.topics.iter().map(|topic| (topic.clone(), Ok(()))).collect())
        })
    }

    fn edits(&self, present: Option<&Committed>) -> Vec<Edit> {
        deletion_edits(Kind::Share, &self.group, present, |topic| {
            self.topics.iter().any(|deleted| deleted == topic)
        })
    }
}

impl Change for DeleteGroup {
    type Present = Committed;
    type Done = ();

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Committed> {
        read_committed(admin, changes, |change| (change.kind, &change.group)).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        let mut done = Vec::new();
        for same_kind in changes.chunk_by(|a, b| a.kind == b.kind) {
            let groups: Vec<String> = same_kind.iter().map(|change| change.group.clone()).collect();
            done.extend(results(match same_kind[0].kind {
                Kind::Share => admin.delete_share_groups(&groups).await,
                Kind::Consumer | Kind::Streams => admin.delete_groups(&groups).await,
            }));
        }
        done
    }

    async fn dry_run(admin: &Admin, changes: &[Self], _: &[Result<Committed, ApiError>]) -> Each<()> {
        let states = ensure_no_members(admin, changes, |change| (change.kind, &change.group)).await;

        predict_from_present(changes, &states, |_, state| match state {
            InactiveGroup::Empty => Ok(()),
            InactiveGroup::Missing => Err(ErrorCode::GROUP_ID_NOT_FOUND.into()),
        })
    }

    /// Reinterprets the response of a request that was retried because its first response was lost.
    fn credit_lost_request(&self, present: &Committed, response: &mut Result<(), ApiError>) {
        let is_not_found = matches!(response, Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND);
        if !is_not_found {
            return;
        }

        // If the group had offsets, the first attempt has deleted it. Without offsets, it may never have existed.
        *response = if present.is_empty() {
            let text = "The group does not exist. A response was lost, so this command may have deleted it.";
            Err(ApiError::with_text(ErrorCode::GROUP_ID_NOT_FOUND, text))
        } else {
            Ok(())
        };
    }

    /// An undo restores a group by committing its offsets. A group without offsets gets an edit that cannot be undone.
    fn edits(&self, present: Option<&Committed>) -> Vec<Edit> {
        let mut edits = deletion_edits(self.kind, &self.group, present, |_| true);
        if edits.is_empty() {
            let before = Some(State::there_if(true));
            edits.push(Edit::new(Resource::other("group", &self.group), before, State::Absent));
        }
        edits
    }
}

/// Like [`DeleteGroup`], but its edits say if ACLs may hide some of the group's offsets. So an undo can report them.
#[derive(Clone, Debug)]
pub(crate) struct DeletePartlyVisibleGroup {
    pub change: DeleteGroup,
    pub may_hide_offsets: bool,
}

impl DeletePartlyVisibleGroup {
    fn plain(changes: &[Self]) -> Vec<DeleteGroup> {
        changes.iter().map(|deletion| deletion.change.clone()).collect()
    }
}

impl Change for DeletePartlyVisibleGroup {
    type Present = Committed;
    type Done = ();

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Committed> {
        DeleteGroup::read(admin, &Self::plain(changes)).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        DeleteGroup::send(admin, &Self::plain(changes)).await
    }

    async fn dry_run(admin: &Admin, changes: &[Self], present: &[Result<Committed, ApiError>]) -> Each<()> {
        DeleteGroup::dry_run(admin, &Self::plain(changes), present).await
    }

    fn credit_lost_request(&self, present: &Committed, response: &mut Result<(), ApiError>) {
        self.change.credit_lost_request(present, response);
    }

    fn edits(&self, present: Option<&Committed>) -> Vec<Edit> {
        let mut edits = self.change.edits(present);

        if self.may_hide_offsets {
            let hidden = Resource::other("any hidden offsets of group", &self.change.group);
            edits.push(Edit::new(hidden, None, State::Absent));
        }
        edits
    }
}
