//! Lets groups go on in the target with the record that they would read next in the source.

use std::collections::{BTreeMap, HashMap};

use kt_client::admin::{Admin, GroupState};
use kt_formats::TopicPartition;
use kt_ops::groups::{Kind, states};
use kt_ops::plan::Plan;
use kt_ops::plan::groups::SetOffsets;

use super::ledger::{Key, Ledger};
use crate::error::Result;
use crate::inventory::Topic;

pub(crate) type Offsets = BTreeMap<String, Vec<(TopicPartition, i64)>>;

/// For each committed offset, that of the first copied record at or after it, or else the end of the copies.
fn exact(ledger: &mut Ledger, places: &[(&Topic, Key, &TopicPartition)]) -> Result<Offsets> {
    // The lowest offset comes last.
    let mut open: HashMap<Key, Vec<(i64, &String, &TopicPartition)>> = HashMap::new();
    for (topic, key, partition) in places {
        for (group, offsets) in topic.groups.iter().flatten() {
            if let Some(offset) = offsets.get(&key.1).filter(|offset| **offset >= 0) {
                open.entry(*key).or_default().push((*offset, group, partition));
            }
        }
    }
    let mut found = Offsets::new();
    if open.is_empty() {
        return Ok(found);
    }
    open.values_mut().for_each(|commits| commits.sort_by(|a, b| b.cmp(a)));
    let mut put = |group: &String, partition: &TopicPartition, offset| {
        found
            .entry(group.clone())
            .or_default()
            .push((partition.clone(), offset))
    };
    let state = ledger.replay(&mut |key, run| {
        let Some(commits) = open.get_mut(&key) else { return };
        while let Some((offset, group, partition)) = commits.pop_if(|(offset, ..)| *offset < run.source.end) {
            put(group, partition, run.target + (offset - run.source.start).max(0));
        }
    })?;
    for (key, commits) in open {
        commits
            .into_iter()
            .for_each(|(_, group, partition)| put(group, partition, state.positions[&key].target_next));
    }
    Ok(found)
}

/// See [`advance`].
pub(super) async fn translate(
    admin: &Admin,
    ledger: &mut Ledger,
    places: Vec<(&Topic, Key, &TopicPartition)>,
) -> Result<Vec<String>> {
    advance(admin, exact(ledger, &places)?).await
}

/// Moves groups forward. Returns a sentence for each that should have moved and has not.
pub(crate) async fn advance(admin: &Admin, mut wanted: Offsets) -> Result<Vec<String>> {
    if wanted.is_empty() {
        return Ok(Vec::new());
    }
    let asked = Vec::from_iter(wanted.keys().map(|group| (group.clone(), None)));
    let mut problems = Vec::new();
    let mut leave =
        |group: &str, why: &str| problems.push(format!("the offsets of group '{group}' were not set: {why}"));
    for (group, now) in admin.list_group_offsets(&asked, false).await {
        let now: HashMap<_, _> = match now {
            Ok(now) => now
                .into_iter()
                .filter_map(|(tp, committed)| Some((tp, committed?.offset)))
                .collect(),
            Err(e) if e.code == kt_formats::wire::ErrorCode::GROUP_ID_NOT_FOUND => HashMap::new(),
            Err(e) => {
                leave(&group, e.text());
                wanted.remove(&group);
                continue;
            }
        };
        wanted
            .entry(group)
            .and_modify(|offsets| offsets.retain(|(tp, offset)| now.get(tp).is_none_or(|now| now < offset)));
    }
    wanted.retain(|_, offsets| !offsets.is_empty());
    for (group, state) in states(admin, Kind::Consumer, &Vec::from_iter(wanted.keys().cloned())).await? {
        if !matches!(state, None | Some(GroupState::Empty | GroupState::Dead)) {
            leave(&group, "it is active in the target");
            wanted.remove(&group);
        }
    }
    let changes = wanted.into_iter().map(|(group, offsets)| SetOffsets {
        kind: Kind::Consumer,
        group,
        offsets,
    });
    let plan = Plan::of(changes);
    if !plan.changes().is_empty() {
        for (change, done) in plan.apply(admin).await {
            if let Err(e) = done.and_then(|each| each.into_iter().try_for_each(|(_, done)| done)) {
                leave(&change.group, e.text());
            }
        }
    }
    Ok(problems)
}
