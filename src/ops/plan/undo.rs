//! The way back from edits that were made.

use std::collections::{HashMap, HashSet};

use indexmap::IndexMap;
use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::wording::list;
use kt_formats::TopicPartition;
use kt_formats::boxed;

use super::records::DeleteRecords;
use super::replicas::{Assignment, Reassign};
use super::topics::{Definition, DeleteTopic};
use super::ways::{Ways, value};
use super::{Edit, Plan, Plans, Resource, State, managed_configs, throttles};
use crate::journal::{Journal, Recorded};

#[derive(Debug, Default)]
pub struct Undo {
    /// With their present.
    pub plans: Plans,
    /// Where partitions go back to. That takes time: see [`crate::reassign::mover`].
    pub moves: Assignment,
    /// What the moves will change.
    pub move_edits: Vec<Edit>,
    /// What does not come back: `the deleted records of orders-0`.
    pub lost: Vec<String>,
    /// What has changed since, in a sentence each. Applying the plans would overwrite it.
    pub conflicts: Vec<String>,
}

impl Undo {
    /// Like [`Undo::plan`], for an entry of the journal. Another cluster or topic of the same name is a conflict. Also
    /// returns what cannot be checked, in a sentence each.
    ///
    /// # Errors
    /// No broker answers.
    #[doc(hidden)]
    #[boxed]
    pub async fn of(admin: &Admin, journal: &Journal, recorded: &Recorded) -> Result<(Self, Vec<String>), ApiError> {
        let mut undo = Self::plan(admin, recorded.entry.edits.clone()).await;
        // After the plans have looked, which notice by themselves what changes from then on.
        let comparison = journal.compare(recorded, &recorded.read_identity(admin).await?);
        undo.conflicts.splice(0..0, comparison.conflicts);
        Ok((undo, comparison.unchecked))
    }

    /// Plans the way back from `edits`, which are in the order in which they were made. Only reads. Connectors have
    /// [their own](crate::connect::undo).
    #[boxed]
    pub async fn plan(admin: &Admin, edits: Vec<Edit>) -> Self {
        let (mut edits, lost): (Vec<_>, Vec<_>) = net(edits).into_iter().partition(|edit| edit.loss().is_none());
        let mut lost: Vec<_> = lost.iter().filter_map(Edit::loss).collect();

        // A move's throttle may have been adjusted since, and one on a dead broker must not keep it from being cancelled.
        let has_moves = edits.iter().any(|edit| matches!(edit.thing, Resource::Replicas { .. }));
        if has_moves && let Ok(cluster) = admin.cluster().await {
            let unreachable = edits.extract_if(.., |edit| {
                throttled_broker(edit).is_some_and(|id| !cluster.nodes.contains_key(&id))
            });
            lost.extend(unreachable.map(|edit| format!("{}, which is down", edit.thing)));
        }

        if has_moves {
            lost.extend(spare_shared_throttles(admin, &mut edits).await);
        }

        edits.sort_by_key(|edit| edit.thing.owner());
        let mut ways = Ways::default();
        edits.iter().for_each(|edit| ways.add(&edit.thing, &edit.before));

        for (key, topics) in managed_configs::remove_from_new_topics(admin, &mut ways.new_topics).await {
            let topics = list("topic", &Vec::from_iter(topics));
            lost.push(format!(
                "config {key} of {topics}, which the cluster does not let users set"
            ));
        }

        let mut conflicts = topics_with_records(admin, &ways.deleted_topics).await;
        let moves = std::mem::take(&mut ways.moves);
        let reassign =
            |(partition, replicas): (&TopicPartition, &Vec<i32>)| Reassign::to(partition.clone(), replicas.clone());
        let mut move_edits = Plan::of(moves.iter().map(reassign)).with_present(admin).await.edits();
        let mut plans = ways.into_plans();
        plans.read(admin).await;
        let now = plans.edits().into_iter().chain(move_edits.iter().cloned());
        let now: HashMap<Resource, State> = now.map(|edit| (edit.thing, edit.before)).collect();
        edits.retain(|edit| !has_moves || !is_throttle(edit));
        conflicts.extend(edits.iter().filter_map(|edit| conflict(edit, now.get(&edit.thing)?)));
        move_edits.retain(Edit::is_change);
        Self {
            plans,
            moves,
            move_edits,
            lost,
            conflicts,
        }
    }
}

/// Takes out the throttles that other running moves rely on, and names them.
async fn spare_shared_throttles(admin: &Admin, edits: &mut Vec<Edit>) -> Option<String> {
    let running = admin.list_partition_reassignments(None).await.unwrap_or_default();
    let mut others: HashMap<_, _> = running.into_iter().collect();
    for edit in edits.iter() {
        if let Resource::Replicas { topic, partition } = &edit.thing {
            others.remove(&TopicPartition::new(topic.as_str(), *partition));
        }
    }

    let is_needed = |edit: &mut Edit| match (&edit.thing, throttled_broker(edit)) {
        (_, Some(broker)) => others.values().any(|running| running.replicas.contains(&broker)),
        (Resource::Config { resource, key }, None) if throttles::is_mark(key) => {
            others.keys().any(|partition| *partition.topic == *resource.name)
        }
        _ => false,
    };
    (edits.extract_if(.., is_needed).count() > 0).then(|| "the throttles that other running moves need".to_owned())
}

fn is_throttle(edit: &Edit) -> bool {
    matches!(&edit.thing, Resource::Config { key, .. } if throttles::is_rate(key) || throttles::is_mark(key))
}

fn throttled_broker(edit: &Edit) -> Option<i32> {
    match &edit.thing {
        Resource::Config { resource, key } if throttles::is_rate(key) => throttles::broker_id(resource),
        _ => None,
    }
}

/// One edit for each thing: from its first state to its last.
pub fn net(edits: Vec<Edit>) -> Vec<Edit> {
    let mut by_thing: IndexMap<Resource, Edit> = IndexMap::new();
    for edit in edits {
        match by_thing.get_mut(&edit.thing) {
            Some(first) => first.after = edit.after,
            None => drop(by_thing.insert(edit.thing.clone(), edit)),
        }
    }
    // The parts of a topic that was created or deleted come and go with it.
    let (mut topics, mut others) = (IndexMap::new(), Vec::new());
    for edit in by_thing.into_values() {
        match &edit.thing {
            Resource::Topic { topic } => drop(topics.insert(topic.clone(), edit)),
            _ => others.push(edit),
        }
    }
    others.retain(
        |edit| match edit.thing.within_topic().and_then(|name| topics.get_mut(name)) {
            Some(topic) => {
                rewind(&mut topic.before, edit);
                topic.before != State::Absent && matches!(edit.thing, Resource::Records { partition: None, .. })
            }
            None => true,
        },
    );
    topics.into_values().chain(others).filter(Edit::is_change).collect()
}

/// Takes an edit out of the definition that its topic had when it was deleted.
fn rewind(topic: &mut State, edit: &Edit) {
    let Some(mut definition) = Definition::in_state(topic) else {
        return;
    };
    match (&edit.thing, &edit.before) {
        (Resource::Config { key, .. }, State::Absent) => drop(definition.configs.remove(key)),
        (Resource::Config { key, .. }, old @ State::Is(_)) => {
            drop(definition.configs.insert(key.clone(), old.to_string()))
        }
        (Resource::Partitions { .. }, old) => {
            definition.replicas.truncate(value(old).unwrap_or(usize::MAX));
            definition.partitions = definition.partitions.map(|count| value(old).unwrap_or(count));
        }
        (Resource::Replicas { partition, .. }, old) => {
            let replicas = usize::try_from(*partition)
                .ok()
                .and_then(|n| definition.replicas.get_mut(n));
            if let (Some(replicas), Some(old)) = (replicas, value(old)) {
                *replicas = old;
            }
        }
        _ => {}
    }
    *topic = definition.state();
}

/// Says what has happened to a thing, unless it is as the edit left it or as it was before.
fn conflict(edit: &Edit, now: &State) -> Option<String> {
    let (thing, after) = (&edit.thing, &edit.after);
    match (thing, now) {
        (_, State::Unknown) => Some(format!("{thing} cannot be read, or is gone")),
        (Resource::Topic { .. }, State::Is(_)) if *after == State::Absent => Some(format!("{thing} was created again")),
        (Resource::Topic { .. }, _) => None,
        _ if now.may_equal(after) || now.equals(&edit.before) => None,
        _ => Some(format!("{thing} was {after} after the change, but is {now} now")),
    }
}

async fn topics_with_records(admin: &Admin, topics: &[DeleteTopic]) -> Vec<String> {
    let names: Vec<String> = topics.iter().map(|topic| topic.0.clone()).collect();
    let mut everything = Vec::new();
    for (name, topic) in admin.describe_topics(&names, false).await {
        // Whether the topic is there is found out with its plan.
        everything.extend(topic.iter().flat_map(|topic| &topic.partitions).map(|p| DeleteRecords {
            partition: TopicPartition::new(name.as_str(), p.partition),
            before: -1,
        }));
    }
    let extents = Plan::of(everything).with_present(admin).await;
    let mut seen = HashSet::new();
    let used = extents.changes().iter().zip(extents.present());
    used.filter(|(_, extent)| !extent.as_ref().is_ok_and(|extent| extent.is_empty()))
        .filter(|(change, _)| seen.insert(&change.partition.topic))
        .map(|(change, extent)| match extent {
            Ok(_) => format!(
                "topic {} has records now, which would be deleted with it",
                change.partition.topic
            ),
            Err(_) => format!(
                "topic {} may have records; {} does not respond",
                change.partition.topic, change.partition
            ),
        })
        .collect()
}
