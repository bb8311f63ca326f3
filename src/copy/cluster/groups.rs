//! Translates committed offsets, so that a group resumes in the target with the record that it would read next in the
//! source.
//!
//! A group never moves backwards in the target, and never past a record that it has read on neither side. Groups that
//! are active in the target are not changed.
//!
//! The translation uses the offset mappings that copies have recorded. A mapping (`Run`) says, for example, that the
//! source's offsets 100..150 became the target's 20..70. A group that has committed 110 then resumes at 30.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::admin::{Admin, GroupOffsets, GroupState, Items, ListGroupsOptions, OffsetAndMetadata};
use kt_client::{ApiError, wording};
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, join_all};
use kt_ops::groups::{Committed, Kind, states};
use kt_ops::plan::Plan;
use kt_ops::plan::groups::SetOffsets;

use super::history::History;
use super::ledger::Run;
use crate::accounting::ranges::Ranges;
use crate::error::Result;
use crate::inventory::{Topic, TopicDetails};
use crate::transfer::sink::SourcePartition;

/// Offsets to commit, by group.
pub(crate) type Offsets = BTreeMap<String, Vec<(TopicPartition, i64)>>;

/// The outcome of moving groups, for the user.
#[derive(Debug, Default)]
pub(crate) struct Remarks {
    /// A message for each group that should have moved and has not.
    pub gaps: Vec<String>,
    pub warnings: Vec<String>,
    /// The new offsets of each group.
    pub moves: Vec<(String, Vec<(TopicPartition, i64)>)>,
}

/// A group's committed offset in a partition of the source.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Commit<'a> {
    pub kind: Kind,
    pub group: &'a str,
    pub offset: i64,
    pub metadata: Option<&'a String>,
}

/// Returns the commits of all consumer groups and share groups in a partition. There are none unless groups are copied.
pub(crate) fn commits<'a>(topic: &'a Topic, facts: &'a TopicDetails, partition: i32) -> Vec<Commit<'a>> {
    let Some(consumer_groups) = &topic.groups else {
        return Vec::new();
    };

    let mut commits = Vec::new();
    for (kind, groups) in [(Kind::Consumer, consumer_groups), (Kind::Share, &facts.share_groups)] {
        for (group, offsets) in groups {
            let Some(offset) = offsets.get(&partition).copied().filter(|offset| *offset >= 0) else {
                continue;
            };
            let metadata = facts
                .offset_metadata
                .get(group)
                .and_then(|metadata| metadata.get(&partition));
            commits.push(Commit {
                kind,
                group,
                offset,
                metadata,
            });
        }
    }
    commits
}

/// A partition of the target, with what the offset mappings say about it. Its offsets are those of the target.
struct TargetPartition<'a> {
    partition: TopicPartition,
    /// The log start offset.
    first: i64,
    /// The offset after the last record that the source has too.
    end: i64,
    /// The offsets that copies account for. All other records were written by the target's own producers, so no group
    /// has read them in the source.
    copied: Ranges,
    /// Each commit, with the target offset of the first copied record that its group has not read. That offset is
    /// `None` if the group has read all copied records.
    commits: Vec<(Commit<'a>, Option<i64>)>,
}

impl TargetPartition<'_> {
    /// Returns the translated offset. A group that has read all copied records resumes after the last of them.
    fn resume_at(&self, first_unread: Option<i64>) -> i64 {
        first_unread.unwrap_or(self.end).max(self.first)
    }
}

/// Translates the source's commits into offsets of the target, one offset mapping at a time.
pub(super) struct Translation<'a>(BTreeMap<SourcePartition, TargetPartition<'a>>);

impl<'a> Translation<'a> {
    /// Collects the commits in `partitions`, and translates them through all mappings in `history`.
    pub fn new(
        history: &mut History,
        topics: &'a [Topic],
        facts: &'a [TopicDetails],
        partitions: impl Iterator<Item = SourcePartition>,
    ) -> Result<Self> {
        let mut translation = Self(BTreeMap::new());
        for partition in partitions {
            let commits = commits(&topics[partition.topic], &facts[partition.topic], partition.number);
            if commits.is_empty() {
                continue;
            }

            let first = partition.offsets(&history.copies).start;
            let target = TargetPartition {
                partition: partition.named(&history.copies),
                first,
                end: first,
                copied: Ranges::default(),
                commits: commits.into_iter().map(|commit| (commit, None)).collect(),
            };
            translation.0.insert(partition, target);
        }

        if !translation.0.is_empty() {
            history.runs(&mut |partition, _, run| translation.add(partition, &run))?;
        }
        Ok(translation)
    }

    /// Takes one more offset mapping into account.
    pub fn add(&mut self, partition: SourcePartition, run: &Run) {
        let Some(target) = self.0.get_mut(&partition) else {
            return;
        };

        // An outdated mapping, such as one from before the source was truncated, translates no offset. It still shows
        // that these records are not the target's own.
        target.copied.insert(run.in_target());
        if run.is_outdated {
            return;
        }
        target.end = target.end.max(run.in_target().end);

        for (commit, first_unread) in &mut target.commits {
            if commit.offset < run.source.end {
                let records_read = (commit.offset - run.source.start).max(0);
                let unread = run.target + records_read;
                *first_unread = Some(first_unread.map_or(unread, |other| other.min(unread)));
            }
        }
    }

    /// Commits the translated offsets in the target. A dry run only reports what would happen.
    pub async fn apply(self, admin: &Admin, is_dry_run: bool) -> Result<Remarks> {
        let mut remarks = Remarks::default();

        // Fetching a group's offsets would make a new cluster create `__consumer_offsets`. A dry run must change
        // nothing, so it fetches only those of the groups that the cluster lists.
        let mut existing = None;
        if is_dry_run && !self.0.is_empty() {
            let groups = admin.list_groups(&ListGroupsOptions::default()).await?.all()?;
            let ids: BTreeSet<_> = groups.into_iter().map(|group| group.group_id).collect();
            existing = Some(ids);
        }
        let may_exist = |group: &&String| existing.as_ref().is_none_or(|existing| existing.contains(*group));

        for kind in [Kind::Consumer, Kind::Share] {
            let desired = self.desired_offsets(kind);
            let (groups_to_fetch, new_groups): (Vec<_>, Vec<_>) = desired.keys().partition(may_exist);

            for group in new_groups {
                let offsets = safe_moves(group, &desired[group], &Committed::new(), &mut remarks);
                remarks.moves.push((group.clone(), offsets));
            }

            let mut moves = Offsets::new();
            let fetched = committed_offsets(admin, kind, groups_to_fetch.into_iter(), &mut remarks.gaps).await;
            for (group, committed) in fetched {
                let offsets = safe_moves(&group, &desired[&group], &committed, &mut remarks);
                remarks.moves.push((group.clone(), offsets.clone()));
                moves.insert(group, offsets);
            }
            remarks.gaps.extend(set(admin, kind, moves, is_dry_run).await?);
        }

        let moved: Vec<_> = remarks
            .moves
            .iter()
            .filter(|(_, offsets)| !offsets.is_empty())
            .map(|(group, _)| group)
            .collect();
        if !moved.is_empty() {
            remarks.warnings.push(format!(
                "copying the offsets of {}",
                kt_client::wording::list("group", &moved)
            ));
        }

        if !is_dry_run {
            self.copy_metadata(admin, &mut remarks).await;
        }
        Ok(remarks)
    }

    /// Returns the translated offsets of all groups of one kind.
    fn desired_offsets(&self, kind: Kind) -> BTreeMap<String, Vec<(&TargetPartition<'a>, i64)>> {
        let mut desired = BTreeMap::<_, Vec<_>>::new();
        for target in self.0.values() {
            for (commit, first_unread) in &target.commits {
                if commit.kind == kind {
                    let offsets = desired.entry(commit.group.to_owned()).or_default();
                    offsets.push((target, target.resume_at(*first_unread)));
                }
            }
        }
        desired
    }

    /// Copies the metadata of each commit, if the group is at exactly the translated offset in the target.
    async fn copy_metadata(&self, admin: &Admin, remarks: &mut Remarks) {
        let mut desired = BTreeMap::<&str, BTreeMap<&TopicPartition, OffsetAndMetadata>>::new();
        for target in self.0.values() {
            for (commit, first_unread) in &target.commits {
                if let Some(metadata) = commit.metadata.cloned() {
                    let offset = OffsetAndMetadata {
                        metadata,
                        ..OffsetAndMetadata::new(target.resume_at(*first_unread))
                    };
                    desired
                        .entry(commit.group)
                        .or_default()
                        .insert(&target.partition, offset);
                }
            }
        }

        let requests: Vec<_> = desired.keys().map(|group| ((*group).to_owned(), None)).collect();
        let committed = admin.list_group_offsets(&requests, false).await;
        let updates: Vec<_> = committed
            .into_iter()
            .map(|(group, committed)| {
                let desired = &desired[group.as_str()];
                async move {
                    let updated = update_metadata(admin, &group, committed, desired).await;
                    updated.map_err(|e| {
                        format!(
                            "warning: the offset metadata of group '{group}' was not set: {}",
                            e.text()
                        )
                    })
                }
            })
            .collect();

        let failures = join_all(updates).await.into_iter().filter_map(Result::err);
        remarks.warnings.extend(failures);
    }
}

/// Commits those offsets of a group again that differ from the desired ones only in their metadata.
async fn update_metadata(
    admin: &Admin,
    group: &str,
    committed: Result<GroupOffsets, ApiError>,
    desired: &BTreeMap<&TopicPartition, OffsetAndMetadata>,
) -> Result<(), ApiError> {
    let mut outdated = Vec::new();
    for (partition, committed) in committed? {
        if let Some((committed, desired)) = committed.zip(desired.get(&partition))
            && committed.offset == desired.offset
            && committed.metadata != desired.metadata
        {
            outdated.push((partition, desired.clone()));
        }
    }
    if outdated.is_empty() {
        return Ok(());
    }

    let results = admin.alter_group_offsets(group, &outdated).await?;
    results.into_iter().try_for_each(|(_, result)| result)
}

/// Returns the offsets that a group can safely move to, and adds remarks where those are not the desired ones.
fn safe_moves(
    group: &str,
    desired: &[(&TargetPartition<'_>, i64)],
    committed: &Committed,
    remarks: &mut Remarks,
) -> Vec<(TopicPartition, i64)> {
    let mut moves = Vec::new();
    let mut ahead = Vec::new();
    let mut held = Vec::new();

    for &(target, offset) in desired {
        let partition = &target.partition;
        let current = committed.get(partition).copied();

        // The group has read only copied records in the source, so it must stop at the first record that is not a copy.
        let next_to_read = current.unwrap_or(0).max(target.first);
        let reachable = offset.min(target.copied.first_absent(next_to_read));

        // A group that has read all copied records in the source may have read on in the target. That needs no warning.
        if current.is_some_and(|current| current > offset) && offset < target.end {
            ahead.push(partition);
        }
        if reachable < offset {
            held.push(partition);
        }
        if current.is_none_or(|current| current < reachable) {
            moves.push((partition.clone(), reachable));
        }
    }

    if !ahead.is_empty() {
        remarks.warnings.push(format!(
            "warning: group '{group}' is further ahead in {} of the target than in the source, and keeps its \
             offsets; if it should read those records again, delete its offsets in the target, and run this again",
            wording::list("partition", &ahead)
        ));
    }
    if !held.is_empty() {
        remarks.gaps.push(format!(
            "group '{group}' has not read the target's own records in {}, so it stays before them, and will read \
             copies again that it has read in the source",
            wording::list("partition", &held)
        ));
    }
    moves
}

fn not_set(group: &str, why: &str) -> String {
    format!("the offsets of group '{group}' were not set: {why}")
}

/// Fetches the offsets of groups. A group that does not exist has none. Any other failure is added to `problems`, and
/// that group is omitted.
async fn committed_offsets(
    admin: &Admin,
    kind: Kind,
    groups: impl Iterator<Item = &String>,
    problems: &mut Vec<String>,
) -> BTreeMap<String, Committed> {
    let mut responses = Items::<String, Committed>::new();
    if kind == Kind::Share {
        let groups: Vec<String> = groups.cloned().collect();
        for (group, response) in admin.list_share_group_offsets(&groups).await {
            let offsets = response.map(|offsets| {
                offsets
                    .into_iter()
                    .filter_map(|(partition, start)| Some((partition, start?.start_offset)))
                    .collect()
            });
            responses.push((group, offsets));
        }
    } else {
        let requests: Vec<_> = groups.map(|group| (group.clone(), None)).collect();
        for (group, response) in admin.list_group_offsets(&requests, false).await {
            let offsets = response.map(|offsets| {
                offsets
                    .into_iter()
                    .filter_map(|(partition, commit)| Some((partition, commit?.offset)))
                    .collect()
            });
            responses.push((group, offsets));
        }
    }

    let mut committed = BTreeMap::new();
    for (group, response) in responses {
        match response {
            Err(e) if e.code != ErrorCode::GROUP_ID_NOT_FOUND => problems.push(not_set(&group, e.text())),
            response => {
                committed.insert(group, response.unwrap_or_default());
            }
        }
    }
    committed
}

/// Commits offsets for the groups that are not active. Returns a message for each group that has not moved.
pub(crate) async fn set(admin: &Admin, kind: Kind, mut moves: Offsets, is_dry_run: bool) -> Result<Vec<String>> {
    let mut problems = Vec::new();
    moves.retain(|_, offsets| !offsets.is_empty());

    let groups: Vec<_> = moves.keys().cloned().collect();
    for (group, state) in states(admin, kind, &groups).await? {
        if !matches!(state, None | Some(GroupState::Empty | GroupState::Dead)) {
            problems.push(not_set(&group, "it is active in the target"));
            moves.remove(&group);
        }
    }
    if is_dry_run || moves.is_empty() {
        return Ok(problems);
    }

    let changes = moves
        .into_iter()
        .map(|(group, offsets)| SetOffsets { kind, group, offsets });
    let plan = Plan::of(changes);
    for (change, response) in plan.apply(admin).await {
        let result = response.and_then(|partitions| partitions.into_iter().try_for_each(|(_, result)| result));
        if let Err(e) = result {
            problems.push(not_set(&change.group, e.text()));
        }
    }
    Ok(problems)
}

/// Moves consumer groups forward, but never back. Returns a message for each group that should have moved and has not.
pub(crate) async fn advance(admin: &Admin, mut desired: Offsets) -> Result<Vec<String>> {
    let mut problems = Vec::new();
    let committed = committed_offsets(admin, Kind::Consumer, desired.keys(), &mut problems).await;

    for (group, offsets) in &mut desired {
        match committed.get(group) {
            // `None` is less than any `Some`, so a partition without a committed offset is kept.
            Some(current) => offsets.retain(|(partition, offset)| current.get(partition) < Some(offset)),
            // The group's offsets could not be fetched, which `problems` already says.
            None => offsets.clear(),
        }
    }

    problems.extend(set(admin, Kind::Consumer, desired, false).await?);
    Ok(problems)
}
