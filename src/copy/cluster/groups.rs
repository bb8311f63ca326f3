//! Lets groups go on in the target with the record that they would read next in the source.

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
use crate::inventory::{Facts, Topic};
use crate::transfer::sink::SourcePartition;

pub(crate) type Offsets = BTreeMap<String, Vec<(TopicPartition, i64)>>;

#[derive(Debug, Default)]
pub(crate) struct Remarks {
    /// About the groups that should have moved and have not.
    pub gaps: Vec<String>,
    pub warnings: Vec<String>,
    /// The new offsets of each group.
    pub moves: Vec<(String, Vec<(TopicPartition, i64)>)>,
}

/// Where a group stands in a partition of the source.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Commit<'a> {
    pub kind: Kind,
    pub group: &'a str,
    pub offset: i64,
    pub metadata: Option<&'a String>,
}

/// None unless the groups of the topic go along.
pub(crate) fn commits<'a>(topic: &'a Topic, facts: &'a Facts, partition: i32) -> Vec<Commit<'a>> {
    let Some(consumers) = &topic.groups else {
        return Vec::new();
    };
    let mut all = Vec::new();
    for (kind, groups) in [(Kind::Consumer, consumers), (Kind::Share, &facts.share_groups)] {
        for (group, offsets) in groups {
            let offset = offsets.get(&partition).copied().filter(|offset| *offset >= 0);
            let metadata = facts.offset_metadata.get(group).and_then(|all| all.get(&partition));
            all.extend(offset.map(|offset| Commit {
                kind,
                group,
                offset,
                metadata,
            }));
        }
    }
    all
}

/// A partition of the target.
struct Mapped<'a> {
    partition: TopicPartition,
    first: i64,
    /// The end of the records that the source has, too.
    end: i64,
    /// All other records were written by the target's own producers, and no group of the source has read them.
    copied: Ranges,
    /// With the first copy of a record that the group has not read.
    commits: Vec<(Commit<'a>, Option<i64>)>,
}

impl Mapped<'_> {
    fn resume_at(&self, first_unread: Option<i64>) -> i64 {
        first_unread.unwrap_or(self.end).max(self.first)
    }
}

pub(super) struct Translation<'a>(BTreeMap<SourcePartition, Mapped<'a>>);

impl<'a> Translation<'a> {
    pub fn new(
        history: &mut History,
        topics: &'a [Topic],
        facts: &'a [Facts],
        partitions: impl Iterator<Item = SourcePartition>,
    ) -> Result<Self> {
        let mut translation = Self(BTreeMap::new());
        for own in partitions {
            let commits = commits(&topics[own.topic], &facts[own.topic], own.number);
            if !commits.is_empty() {
                let (partition, first) = (own.named(&history.copies), own.offsets(&history.copies).start);
                let commits = commits.into_iter().map(|commit| (commit, None)).collect();
                translation.0.insert(
                    own,
                    Mapped {
                        partition,
                        first,
                        end: first,
                        copied: Ranges::default(),
                        commits,
                    },
                );
            }
        }
        if !translation.0.is_empty() {
            history.runs(&mut |own, _, run| translation.add(own, &run))?;
        }
        Ok(translation)
    }

    pub fn add(&mut self, own: SourcePartition, run: &Run) {
        let Some(mapped) = self.0.get_mut(&own) else { return };
        mapped.copied.insert(run.in_target());
        if run.is_outdated {
            return;
        }
        mapped.end = mapped.end.max(run.in_target().end);
        for (commit, unread) in mapped
            .commits
            .iter_mut()
            .filter(|(commit, _)| commit.offset < run.source.end)
        {
            let there = run.target + (commit.offset - run.source.start).max(0);
            *unread = Some(unread.map_or(there, |other| other.min(there)));
        }
    }

    pub async fn apply(self, admin: &Admin, is_dry_run: bool) -> Result<Remarks> {
        let mut remarks = Remarks::default();
        // Asking about a group would make a new cluster create its topic for offsets.
        let mut existing = None;
        if is_dry_run && !self.0.is_empty() {
            let all = admin.list_groups(&ListGroupsOptions::default()).await?.all()?;
            existing = Some(BTreeSet::from_iter(all.into_iter().map(|group| group.group_id)));
        }
        for kind in [Kind::Consumer, Kind::Share] {
            let mut wanted = BTreeMap::<String, Vec<(&Mapped<'_>, i64)>>::new();
            for mapped in self.0.values() {
                for (commit, unread) in mapped.commits.iter().filter(|(commit, _)| commit.kind == kind) {
                    let offset = mapped.resume_at(*unread);
                    wanted
                        .entry(commit.group.to_owned())
                        .or_default()
                        .push((mapped, offset));
                }
            }
            let may_exist = |group: &&String| existing.as_ref().is_none_or(|existing| existing.contains(*group));
            let (asked, new): (Vec<_>, Vec<_>) = wanted.keys().partition(may_exist);
            for group in new {
                let offsets = safe_moves(group, &wanted[group], &Committed::new(), &mut remarks);
                remarks.moves.push((group.clone(), offsets));
            }
            let mut moves = Offsets::new();
            for (group, now) in places(admin, kind, asked.into_iter(), &mut remarks.gaps).await {
                let offsets = safe_moves(&group, &wanted[&group], &now, &mut remarks);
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
            self.carry_metadata(admin, &mut remarks).await;
        }
        Ok(remarks)
    }

    /// Gives the source's metadata to each offset that is in the same place in the target.
    async fn carry_metadata(&self, admin: &Admin, remarks: &mut Remarks) {
        let mut wanted = BTreeMap::<&str, BTreeMap<&TopicPartition, OffsetAndMetadata>>::new();
        for mapped in self.0.values() {
            for (commit, unread) in &mapped.commits {
                if let Some(metadata) = commit.metadata.cloned() {
                    let offset = OffsetAndMetadata {
                        metadata,
                        ..OffsetAndMetadata::new(mapped.resume_at(*unread))
                    };
                    wanted
                        .entry(commit.group)
                        .or_default()
                        .insert(&mapped.partition, offset);
                }
            }
        }

        let requests: Vec<_> = wanted.keys().map(|group| ((*group).to_owned(), None)).collect();
        let present = admin.list_group_offsets(&requests, false).await;
        let updates: Vec<_> = present
            .into_iter()
            .map(|(group, present)| {
                let wanted = &wanted[group.as_str()];
                async move {
                    let updated = update_metadata(admin, &group, present, wanted).await;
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

async fn update_metadata(
    admin: &Admin,
    group: &str,
    present: Result<GroupOffsets, ApiError>,
    wanted: &BTreeMap<&TopicPartition, OffsetAndMetadata>,
) -> Result<(), ApiError> {
    let mut outdated = Vec::new();
    for (partition, present) in present? {
        if let Some((present, wanted)) = present.zip(wanted.get(&partition))
            && present.offset == wanted.offset
            && present.metadata != wanted.metadata
        {
            outdated.push((partition, wanted.clone()));
        }
    }
    if outdated.is_empty() {
        return Ok(());
    }

    let results = admin.alter_group_offsets(group, &outdated).await?;
    results.into_iter().try_for_each(|(_, result)| result)
}

/// A group never moves backwards, and never past a record that it has read on neither side.
fn safe_moves(
    group: &str,
    wanted: &[(&Mapped<'_>, i64)],
    now: &Committed,
    remarks: &mut Remarks,
) -> Vec<(TopicPartition, i64)> {
    let (mut moves, mut ahead, mut held) = (Vec::new(), Vec::new(), Vec::new());
    for &(mapped, offset) in wanted {
        let (partition, now) = (&mapped.partition, now.get(&mapped.partition).copied());
        let reachable = offset.min(mapped.copied.first_absent(now.unwrap_or(0).max(mapped.first)));
        ahead.extend((now > Some(offset) && offset < mapped.end).then_some(partition));
        held.extend((reachable < offset).then_some(partition));
        moves.extend((now < Some(reachable)).then(|| (partition.clone(), reachable)));
    }
    if !ahead.is_empty() {
        remarks.warnings.push(format!(
            "warning: group '{group}' is further ahead in {} of the target than in the source, and keeps its offsets; if it should read those \
             records again, delete its offsets in the target, and run this again",
            wording::list("partition", &ahead)
        ));
    }
    if !held.is_empty() {
        remarks.gaps.push(format!(
            "group '{group}' has not read the target's own records in {}, so it stays before them, and will read copies again that \
             it has read in the source",
            wording::list("partition", &held)
        ));
    }
    moves
}

fn not_set(group: &str, why: &str) -> String {
    format!("the offsets of group '{group}' were not set: {why}")
}

/// Where groups stand. Those that do not tell are among the problems.
async fn places(
    admin: &Admin,
    kind: Kind,
    groups: impl Iterator<Item = &String>,
    problems: &mut Vec<String>,
) -> BTreeMap<String, Committed> {
    let mut answers = Items::<String, Committed>::new();
    if kind == Kind::Share {
        let groups: Vec<String> = groups.cloned().collect();
        for (group, now) in admin.list_share_group_offsets(&groups).await {
            let now = now.map(|now| {
                now.into_iter()
                    .filter_map(|(tp, at)| Some((tp, at?.start_offset)))
                    .collect()
            });
            answers.push((group, now));
        }
    } else {
        for (group, now) in admin
            .list_group_offsets(&Vec::from_iter(groups.map(|group| (group.clone(), None))), false)
            .await
        {
            let now = now.map(|now| now.into_iter().filter_map(|(tp, at)| Some((tp, at?.offset))).collect());
            answers.push((group, now));
        }
    }
    let mut places = BTreeMap::new();
    for (group, now) in answers {
        match now {
            Err(e) if e.code != ErrorCode::GROUP_ID_NOT_FOUND => problems.push(not_set(&group, e.text())),
            now => drop(places.insert(group, now.unwrap_or_default())),
        }
    }
    places
}

/// Returns a sentence for each group that has not moved.
pub(crate) async fn set(admin: &Admin, kind: Kind, mut moves: Offsets, is_dry_run: bool) -> Result<Vec<String>> {
    let mut problems = Vec::new();
    moves.retain(|_, offsets| !offsets.is_empty());
    for (group, state) in states(admin, kind, &Vec::from_iter(moves.keys().cloned())).await? {
        if !matches!(state, None | Some(GroupState::Empty | GroupState::Dead)) {
            problems.push(not_set(&group, "it is active in the target"));
            moves.remove(&group);
        }
    }
    if is_dry_run || moves.is_empty() {
        return Ok(problems);
    }
    let plan = Plan::of(
        moves
            .into_iter()
            .map(|(group, offsets)| SetOffsets { kind, group, offsets }),
    );
    for (change, done) in plan.apply(admin).await {
        if let Err(e) = done.and_then(|each| each.into_iter().try_for_each(|(_, done)| done)) {
            problems.push(not_set(&change.group, e.text()));
        }
    }
    Ok(problems)
}

/// Moves consumer groups forward. Returns a sentence for each that should have moved and has not.
pub(crate) async fn advance(admin: &Admin, mut wanted: Offsets) -> Result<Vec<String>> {
    let mut problems = Vec::new();
    let places = places(admin, Kind::Consumer, wanted.keys(), &mut problems).await;
    for (group, offsets) in &mut wanted {
        offsets.retain(|(tp, offset)| places.get(group).is_some_and(|now| now.get(tp) < Some(offset)));
    }
    problems.extend(set(admin, Kind::Consumer, wanted, false).await?);
    Ok(problems)
}
