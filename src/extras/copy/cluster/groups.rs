//! Translates committed offsets, so that a group resumes in the target with the record that it would read next in the
//! source.
//!
//! A group never moves backwards in the target, and never past a record that it has read on neither side. Groups that
//! are active in the target are not changed.
//!
//! The translation uses the offset mappings that copies have recorded. A mapping says, for example, that the
//! source's offsets 100..150 became the target's 20..70. A group that has committed 110 then resumes at 30.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::join_all;
use kt_changes::groups::changes::SetOffsets;
use kt_changes::groups::{Committed, Kind, states};
use kt_changes::plan::Plan;
use kt_client::admin::{Admin, GroupOffsets, GroupState, Items, ListGroupsOptions, OffsetAndMetadata};
use kt_client::{ApiError, wording};
use kt_common::harm::{Harm, HarmId};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use super::history::History;
use super::ledger::OffsetMapping;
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
    /// The other messages, which do not make the copy incomplete.
    pub warnings: Vec<String>,
    /// The groups that stay past records in the target which they have not read in the source.
    pub ahead: Vec<String>,
    /// The offsets that were planned for each group. The list is empty if the group need not move.
    pub moves: Vec<(String, Vec<(TopicPartition, i64)>)>,
}

impl Remarks {
    /// The harm of the groups that are [ahead](Self::ahead), if there are any.
    pub fn skipped_input(&self) -> Option<Harm> {
        if self.ahead.is_empty() {
            return None;
        }

        Some(Harm::new(
            HarmId::SKIPPED_INPUT,
            format!(
                "the offsets of {} in the target are past records that are unread in the source, and a copy never \
                 moves a group back",
                wording::list("group", &self.ahead)
            ),
            "reset those offsets to the earliest in the target, or delete them there, and run this again",
        ))
    }

    /// Adds a message that names the groups which get new offsets, if there are any.
    fn announce_moved_groups(&mut self) {
        let mut moved = Vec::new();
        for (group, offsets) in &self.moves {
            if !offsets.is_empty() {
                moved.push(group);
            }
        }

        if !moved.is_empty() {
            let groups = wording::list("group", &moved);
            self.warnings.push(format!("copying the offsets of {groups}"));
        }
    }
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
pub(crate) fn commits<'a>(topic: &'a Topic, details: &'a TopicDetails, partition: i32) -> Vec<Commit<'a>> {
    let Some(consumer_groups) = &topic.groups else {
        return Vec::new();
    };

    let mut commits = Vec::new();
    for (kind, groups) in [(Kind::Consumer, consumer_groups), (Kind::Share, &details.share_groups)] {
        for (group, offsets) in groups {
            let Some(offset) = offsets.get(&partition).copied().filter(|offset| *offset >= 0) else {
                continue;
            };
            let metadata = details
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
    log_start: i64,
    /// The end offset before this run.
    log_end: i64,
    /// The offset after the last record that the source has too.
    copied_end: i64,
    /// The offsets that copies account for. All other records were written by the target's own producers, so no group
    /// has read them in the source.
    copied: Ranges,
    commits: Vec<TranslatedCommit<'a>>,
}

/// A commit in the source, and where its group stands in the target.
struct TranslatedCommit<'a> {
    commit: Commit<'a>,
    /// The target offset of the first copied record that the group has not read. `None` if it has read them all.
    first_unread: Option<i64>,
}

impl TargetPartition<'_> {
    /// Returns the translated offset. A group that has read all copied records resumes after the last of them.
    fn resume_at(&self, first_unread: Option<i64>) -> i64 {
        first_unread.unwrap_or(self.copied_end).max(self.log_start)
    }
}

/// Translates the source's commits into offsets of the target, one offset mapping at a time.
pub(super) struct Translation<'a> {
    /// The partitions in which any group has committed an offset.
    partitions: BTreeMap<SourcePartition, TargetPartition<'a>>,
}

impl<'a> Translation<'a> {
    /// Collects the commits in `partitions`, and translates them through all mappings in `history`.
    pub fn new(
        history: &mut History,
        topics: &'a [Topic],
        details: &'a [TopicDetails],
        partitions: impl Iterator<Item = SourcePartition>,
    ) -> Result<Self> {
        let mut translation = Self {
            partitions: BTreeMap::new(),
        };
        for partition in partitions {
            let commits = commits(&topics[partition.topic], &details[partition.topic], partition.number);
            if commits.is_empty() {
                continue;
            }

            let offsets = partition.offsets(&history.target_topics);
            let target = TargetPartition {
                partition: partition.named(&history.target_topics),
                log_start: offsets.start,
                log_end: offsets.end,
                copied_end: offsets.start,
                copied: Ranges::default(),
                commits: commits
                    .into_iter()
                    .map(|commit| TranslatedCommit {
                        commit,
                        first_unread: None,
                    })
                    .collect(),
            };
            translation.partitions.insert(partition, target);
        }

        if !translation.partitions.is_empty() {
            history.for_each_mapping(&mut |partition, _, mapping| translation.add(partition, &mapping))?;
        }
        Ok(translation)
    }

    /// Takes one more offset mapping into account.
    pub fn add(&mut self, partition: SourcePartition, mapping: &OffsetMapping) {
        let Some(target) = self.partitions.get_mut(&partition) else {
            return;
        };

        // An outdated mapping, such as one from before the source was truncated, translates no offset. It still shows
        // that these records are not the target's own.
        target.copied.insert(mapping.in_target());
        if mapping.is_outdated {
            return;
        }
        target.copied_end = target.copied_end.max(mapping.in_target().end);

        for TranslatedCommit { commit, first_unread } in &mut target.commits {
            if commit.offset < mapping.source.end {
                let records_read = (commit.offset - mapping.source.start).max(0);
                let unread = mapping.target + records_read;

                // Mappings come in no particular order, so the lowest unread offset wins.
                if first_unread.is_none_or(|lowest| unread < lowest) {
                    *first_unread = Some(unread);
                }
            }
        }
    }

    /// Commits the translated offsets in the target. A dry run only reports what would happen.
    pub async fn apply(&self, admin: &Admin, is_dry_run: bool) -> Result<Remarks> {
        let mut remarks = Remarks::default();

        // Fetching a group's offsets would make a new cluster create `__consumer_offsets`. A dry run must change
        // nothing, so it fetches only those of the groups that the cluster lists.
        let mut listed_groups = None;
        if is_dry_run && !self.partitions.is_empty() {
            let groups = admin.list_groups(&ListGroupsOptions::default()).await?.all()?;
            let ids: BTreeSet<_> = groups.into_iter().map(|group| group.group_id).collect();
            listed_groups = Some(ids);
        }
        let may_exist = |group: &&String| {
            listed_groups
                .as_ref()
                .is_none_or(|listed_groups| listed_groups.contains(*group))
        };

        for kind in [Kind::Consumer, Kind::Share] {
            let desired = self.desired_offsets(kind);
            let (groups_to_fetch, unlisted_groups): (Vec<_>, Vec<_>) = desired.keys().partition(may_exist);

            // Only a dry run has unlisted groups. They have no offsets yet and cannot be active, so `set` is skipped.
            for group in unlisted_groups {
                let offsets = safe_moves(group, &desired[group], &Committed::new(), is_dry_run, &mut remarks);
                remarks.moves.push((group.clone(), offsets));
            }

            let mut to_commit = Offsets::new();
            let fetched = committed_offsets(admin, kind, groups_to_fetch.into_iter(), &mut remarks.gaps).await;
            for (group, committed) in fetched {
                let offsets = safe_moves(&group, &desired[&group], &committed, is_dry_run, &mut remarks);
                remarks.moves.push((group.clone(), offsets.clone()));
                to_commit.insert(group, offsets);
            }
            remarks.gaps.extend(set(admin, kind, to_commit, is_dry_run).await?);
        }

        remarks.announce_moved_groups();

        if !is_dry_run {
            self.copy_metadata(admin, &mut remarks).await;
        }
        Ok(remarks)
    }

    /// Returns the translated offsets of all groups of one kind.
    fn desired_offsets(&self, kind: Kind) -> BTreeMap<String, Vec<(&TargetPartition<'a>, i64)>> {
        let mut desired = BTreeMap::<_, Vec<_>>::new();
        for target in self.partitions.values() {
            for TranslatedCommit { commit, first_unread } in &target.commits {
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
        for target in self.partitions.values() {
            for TranslatedCommit { commit, first_unread } in &target.commits {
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
                    updated.map_err(|e| format!("the offset metadata of group '{group}' was not set: {}", e.text()))
                }
            })
            .collect();

        let failures = join_all(updates).await.into_iter().filter_map(Result::err);
        remarks.gaps.extend(failures);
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
        if let Some(committed) = committed
            && let Some(desired) = desired.get(&partition)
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
///
/// For example, the target has copies at 0..50 and 60..100, and its own producers have written 50..60. A group whose
/// desired offset is 80 only moves to 50, because it has read 50..60 on neither side.
fn safe_moves(
    group: &str,
    desired: &[(&TargetPartition<'_>, i64)],
    committed: &Committed,
    is_before_copy: bool,
    remarks: &mut Remarks,
) -> Vec<(TopicPartition, i64)> {
    let mut moves = Vec::new();
    let mut ahead_in_target = Vec::new();
    let mut stopped_early = Vec::new();

    for &(target, desired_offset) in desired {
        let partition = &target.partition;
        let current = committed.get(partition).copied();

        // The group has read only copied records in the source, so it must stop at the first record that is not a copy.
        let next_to_read = current.unwrap_or(0).max(target.log_start);
        let reachable = desired_offset.min(target.copied.first_absent(next_to_read));

        // A group that has read all copied records in the source may have read on in the target. That needs no warning.
        let is_ahead_in_target = current.is_some_and(|current| current > desired_offset);
        let has_read_all_copies = desired_offset >= target.copied_end;
        // An offset beyond the end of the log is left over from other records.
        let is_stale = is_before_copy && current > Some(target.log_end);
        if is_ahead_in_target && (!has_read_all_copies || is_stale) {
            ahead_in_target.push(partition);
        }
        if reachable < desired_offset {
            stopped_early.push(partition);
        }
        if current.is_none_or(|current| current < reachable) {
            moves.push((partition.clone(), reachable));
        }
    }

    if !ahead_in_target.is_empty() {
        remarks.ahead.push(group.to_owned());
        remarks.warnings.push(format!(
            "group '{group}' is further ahead in {} of the target than in the source, and keeps its offsets",
            wording::list("partition", &ahead_in_target)
        ));
    }
    if !stopped_early.is_empty() {
        remarks.gaps.push(format!(
            "group '{group}' has not read the target's own records in {}, so it stays before them, and will read \
             copies again that it has read in the source",
            wording::list("partition", &stopped_early)
        ));
    }
    moves
}

fn not_set_message(group: &str, why: &str) -> String {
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
            Err(e) if e.code != ErrorCode::GROUP_ID_NOT_FOUND => problems.push(not_set_message(&group, e.text())),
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
        let is_active = !matches!(state, None | Some(GroupState::Empty | GroupState::Dead));
        if is_active {
            problems.push(not_set_message(&group, "it is active in the target"));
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
            problems.push(not_set_message(&change.group, e.text()));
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
