//! Plans the changes that revert a list of edits.
//!
//! An [`Edit`] is the effect of a change on one resource (its `thing`), with the state `before` and `after`. The
//! journal has recorded them.
//!
//! The edits are first merged into their [`net`] effect. Each resource is then set back to its `before` state. What
//! cannot be restored is listed in [`Undo::lost`], and what somebody has changed since in [`Undo::conflicts`].
//!
//! A *move* is a partition reassignment. Its replication throttle consists of *rates* on brokers, and of *marks*, which
//! are the lists of throttled replicas on topics.

use std::collections::{HashMap, HashSet};

use indexmap::IndexMap;
use kt_client::ApiError;
use kt_client::admin::{Admin, NewTopic};
use kt_client::wording::list;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;

use super::change_set::{ChangeSet, value};
use super::{Edit, Plan, Plans, Resource, State};
use crate::configs::managed;
use crate::delete_records::changes::DeleteRecords;
use crate::journal::{Journal, Recorded};
use crate::reassign::cordons::{self, Cordons};
use crate::reassign::replicas::{Assignment, Reassign};
use crate::reassign::survey::live_brokers;
use crate::reassign::throttles;
use crate::topics::changes::{Definition, DeleteTopic};

#[derive(Debug, Default)]
pub struct Undo {
    /// The plans that revert the edits. They have already read the current state of their resources (their *present*).
    pub plans: Plans,
    /// The replicas that partitions move back to. Moves take time, so [`crate::reassign::mover`] runs them.
    pub moves: Assignment,
    /// What the moves will change.
    pub move_edits: Vec<Edit>,
    /// What cannot be restored, such as `the deleted records of orders-0`.
    pub lost: Vec<String>,
    /// The throttles that stay as they are. They end with their moves, so the undo is whole without them.
    pub kept_throttles: Vec<String>,
    /// One sentence for each change that somebody has made since. Applying the plans would overwrite those changes.
    pub conflicts: Vec<String>,
}

impl Undo {
    /// Like [`Undo::plan`], for a journal entry. It is also a conflict if the cluster or a topic has been replaced by
    /// another of the same name. The second result has a sentence for each identity that could not be checked.
    ///
    /// # Errors
    /// No broker responds.
    #[boxed]
    pub async fn of(admin: &Admin, journal: &Journal, recorded: &Recorded) -> Result<(Self, Vec<String>), ApiError> {
        let mut undo = Self::plan(admin, recorded.entry.edits.clone()).await;
        // The identity is compared after the plans have read the present. The plans detect any later replacement.
        let mut comparison = journal.compare(recorded, &recorded.read_identity(admin).await?);
        undo.conflicts.splice(0..0, comparison.conflicts);
        comparison
            .unchecked
            .extend(unchecked_moves(admin, &recorded.entry.edits).await);
        Ok((undo, comparison.unchecked))
    }

    /// Plans the undo of `edits`, which must be in the order in which they were made. Changes nothing. Edits of
    /// connectors are undone by `kt_apply::connect::undo`.
    #[boxed]
    pub async fn plan(admin: &Admin, edits: Vec<Edit>) -> Self {
        // First, everything that cannot or must not be reverted is set aside, and is listed in `lost`.
        let (mut edits, irreversible): (Vec<_>, Vec<_>) =
            net(edits).into_iter().partition(|edit| edit.loss().is_none());
        let mut lost: Vec<_> = irreversible.iter().filter_map(Edit::loss).collect();

        let has_moves = edits.iter().any(|edit| matches!(edit.thing, Resource::Replicas { .. }));
        let mut kept_throttles = Vec::new();
        if has_moves {
            kept_throttles.extend(skip_throttles_of_dead_brokers(admin, &mut edits).await);
            kept_throttles.extend(skip_shared_throttles(admin, &mut edits).await);
        }

        // The remaining edits become changes back to their `before` states, ordered by topic, group or other owner.
        edits.sort_by_key(|edit| edit.thing.owner());
        let mut changes = ChangeSet::default();
        for edit in &edits {
            changes.add(&edit.thing, &edit.before);
        }

        lost.extend(skip_refused_placements(admin, &mut changes.new_topics).await);
        lost.extend(skip_managed_configs(admin, &mut changes.new_topics).await);

        let mut conflicts = topics_with_records(admin, &changes.deleted_topics).await;

        let moves = std::mem::take(&mut changes.moves);
        let reassignments = moves
            .iter()
            .map(|(partition, replicas)| Reassign::to(partition.clone(), replicas.clone()));
        let mut move_edits = Plan::of(reassignments).with_present(admin).await.edits();

        let mut plans = changes.into_plans();
        plans.read(admin).await;

        // The throttle of a move may have been adjusted since. That is not a conflict.
        if has_moves {
            edits.retain(|edit| !is_throttle(edit));
        }
        let undo_edits = plans.edits().into_iter().chain(move_edits.iter().cloned());
        conflicts.extend(changed_since(&edits, undo_edits));

        move_edits.retain(Edit::is_change);
        Self {
            plans,
            moves,
            move_edits,
            lost,
            kept_throttles,
            conflicts,
        }
    }
}

/// Returns a conflict for each resource that somebody has changed since the `original_edits`. The `undo_edits` are the
/// edits that would revert them, so their `before` states are the current states.
fn changed_since(original_edits: &[Edit], undo_edits: impl Iterator<Item = Edit>) -> Vec<String> {
    let current: HashMap<Resource, State> = undo_edits.map(|edit| (edit.thing, edit.before)).collect();

    original_edits
        .iter()
        .filter_map(|edit| conflict(edit, current.get(&edit.thing)?))
        .collect()
}

/// Lets the controller place the deleted topics whose old brokers it refuses, and describes them.
async fn skip_refused_placements(admin: &Admin, new_topics: &mut [NewTopic]) -> Vec<String> {
    if new_topics.is_empty() {
        return Vec::new();
    }
    // If these cannot be read, the dry run shows whether Kafka objects.
    let Ok((cordons, live)) = tokio::try_join!(Cordons::read(admin), live_brokers(admin)) else {
        return Vec::new();
    };

    let mut skipped = Vec::new();
    for topic in new_topics {
        let replicas: Vec<i32> = topic.assignments.values().flatten().copied().collect();

        let reason = if let Some(broker) = cordons.obstacle(&[], &replicas) {
            format!(
                "broker {broker} is cordoned (to keep them, first {})",
                cordons::lift(broker)
            )
        } else if let Some(broker) = replicas.iter().find(|id| !live.contains_key(id))
            && refuses_replicas(admin, topic).await
        {
            format!("broker {broker} is down, and Kafka refuses them")
        } else {
            continue;
        };

        let assignments = std::mem::take(&mut topic.assignments);
        let factor = assignments.values().map(Vec::len).max();
        topic.partitions = assignments.len().try_into().ok();
        topic.replication_factor = factor.and_then(|factor| factor.try_into().ok());

        skipped.push(format!("the brokers of topic {}, because {reason}", topic.name));
    }
    skipped
}

/// Only the controller knows whether a broker that is down is cordoned, or has been unregistered.
async fn refuses_replicas(admin: &Admin, topic: &NewTopic) -> bool {
    let validate_only = true;
    let results = crate::topics::creation::create(admin, std::slice::from_ref(topic), validate_only).await;

    matches!(&results[..], [Err(e)] if e.code == ErrorCode::INVALID_REPLICA_ASSIGNMENT)
}

/// Removes the configs that would keep deleted topics from being created again, and describes them.
async fn skip_managed_configs(admin: &Admin, new_topics: &mut [NewTopic]) -> Vec<String> {
    let mut skipped = Vec::new();

    for (key, topics) in managed::remove_from_new_topics(admin, new_topics).await {
        let topics: Vec<_> = topics.into_iter().collect();
        let topics = list("topic", &topics);
        skipped.push(format!(
            "config {key} of {topics}, which the cluster does not let users set"
        ));
    }
    skipped
}

/// Removes the edits of throttles on brokers that are down, and describes them. Such a broker must not prevent a move
/// from being cancelled.
async fn skip_throttles_of_dead_brokers(admin: &Admin, edits: &mut Vec<Edit>) -> Vec<String> {
    let Ok(cluster) = admin.cluster().await else {
        return Vec::new();
    };

    let unreachable = edits.extract_if(.., |edit| {
        throttled_broker(edit).is_some_and(|id| !cluster.nodes.contains_key(&id))
    });
    unreachable
        .map(|edit| format!("{}, which is down", edit.thing))
        .collect()
}

/// Removes the edits of throttles that other running moves rely on. Returns a description if there were any.
async fn skip_shared_throttles(admin: &Admin, edits: &mut Vec<Edit>) -> Option<String> {
    let running = admin.list_partition_reassignments(None).await.unwrap_or_default();
    let mut other_moves: HashMap<_, _> = running.into_iter().collect();
    for edit in edits.iter() {
        if let Resource::Replicas { topic, partition } = &edit.thing {
            other_moves.remove(&TopicPartition::new(topic.as_str(), *partition));
        }
    }

    let is_needed = |edit: &mut Edit| match (&edit.thing, throttled_broker(edit)) {
        (_, Some(broker)) => other_moves.values().any(|running| running.replicas.contains(&broker)),
        (Resource::Config { resource, key }, None) if throttles::is_mark(key) => {
            other_moves.keys().any(|partition| *partition.topic == *resource.name)
        }
        _ => false,
    };
    let skipped = edits.extract_if(.., is_needed).count();
    (skipped > 0).then(|| "the throttles that other running moves need".to_owned())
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

/// Merges the edits of each resource into one, from its first state to its last. Drops edits that cancel out.
///
/// Example: a config that went from 1 to 2 and then from 2 to 3 has one edit from 1 to 3.
pub fn net(edits: Vec<Edit>) -> Vec<Edit> {
    let mut by_resource: IndexMap<Resource, Edit> = IndexMap::new();
    for edit in edits {
        match by_resource.get_mut(&edit.thing) {
            Some(first) => first.after = edit.after,
            None => {
                by_resource.insert(edit.thing.clone(), edit);
            }
        }
    }

    let mut topic_edits = IndexMap::new();
    let mut other_edits = Vec::new();
    for edit in by_resource.into_values() {
        if let Resource::Topic { topic } = &edit.thing {
            topic_edits.insert(topic.clone(), edit);
        } else {
            other_edits.push(edit);
        }
    }

    // If a topic was created or deleted, its configs, partitions and offsets come and go with it, so their edits are
    // folded into the topic's. Only the loss of an existing topic's records remains a separate edit.
    other_edits.retain(|edit| {
        let Some(topic_edit) = edit.thing.within_topic().and_then(|name| topic_edits.get_mut(name)) else {
            return true;
        };

        revert_in_definition(&mut topic_edit.before, edit);

        let topic_existed = topic_edit.before != State::Absent;
        let deletes_all_records = matches!(edit.thing, Resource::Records { partition: None, .. });
        topic_existed && deletes_all_records
    });

    topic_edits
        .into_values()
        .chain(other_edits)
        .filter(Edit::is_change)
        .collect()
}

/// A user who may not list reassignments has recorded a moving partition with both its old and its new replicas.
async fn unchecked_moves(admin: &Admin, edits: &[Edit]) -> Option<String> {
    let mut topics = Vec::new();
    for edit in edits {
        if let Resource::Topic { topic } = &edit.thing
            && matches!(edit.after, State::Absent)
            && let Some(definition) = Definition::in_state(&edit.before)
            && definition.replicas.iter().any(|replicas| replicas.len() > 1)
        {
            topics.push(topic);
        }
    }
    if topics.is_empty() {
        return None;
    }

    let error = admin.once().list_partition_reassignments(None).await.err()?;
    error.is_authorization().then(|| {
        format!(
            "not checked whether {} had extra replicas for a move: this user may not list reassignments, so check the \
             replication factor afterwards",
            kt_client::wording::list("topic", &topics)
        )
    })
}

/// Reverts an edit in the definition that its topic had when it was deleted, so that an undo recreates the original.
///
/// Example: a topic was grown from 3 to 6 partitions, and then deleted. The undo creates it with 3 partitions.
fn revert_in_definition(topic: &mut State, edit: &Edit) {
    let Some(mut definition) = Definition::in_state(topic) else {
        return;
    };
    match (&edit.thing, &edit.before) {
        (Resource::Config { key, .. }, State::Absent) => {
            definition.configs.remove(key);
        }
        (Resource::Config { key, .. }, old @ State::Is(_)) => {
            definition.configs.insert(key.clone(), old.to_string());
        }
        (Resource::Partitions { .. }, old) => {
            // `old` holds the earlier number of partitions. If that is unknown, the definition stays as it is.
            definition.replicas.truncate(value(old).unwrap_or(usize::MAX));
            definition.partitions = definition.partitions.map(|count| value(old).unwrap_or(count));
        }
        (Resource::Replicas { partition, .. }, old) => {
            let replicas = usize::try_from(*partition)
                .ok()
                .and_then(|index| definition.replicas.get_mut(index));
            if let (Some(replicas), Some(old)) = (replicas, value(old)) {
                *replicas = old;
            }
        }
        _ => {}
    }
    *topic = definition.state();
}

/// Describes what has happened to a resource since the edit, unless it is in the edit's `before` or `after` state.
fn conflict(edit: &Edit, now: &State) -> Option<String> {
    let thing = &edit.thing;
    let after = &edit.after;
    match (thing, now) {
        (_, State::Unknown) => Some(format!("{thing} cannot be read, or is gone")),
        (Resource::Topic { .. }, State::Is(_)) if *after == State::Absent => Some(format!("{thing} was created again")),
        // The definitions of topics are not compared. `topics_with_records` protects a topic that the undo deletes.
        (Resource::Topic { .. }, _) => None,
        _ if now.may_equal(after) || now.equals(&edit.before) => None,
        _ => Some(format!("{thing} was {after} after the change, but is {now} now")),
    }
}

/// Returns a conflict for each topic that the undo would delete although it has, or may have, records.
async fn topics_with_records(admin: &Admin, topics: &[DeleteTopic]) -> Vec<String> {
    let names: Vec<String> = topics.iter().map(|topic| topic.0.clone()).collect();

    // These deletions are never sent. Reading their present returns the offset range of each partition.
    let mut deletions = Vec::new();
    for (name, description) in admin.describe_topics(&names, false).await {
        // A topic that cannot be described is reported by the plan that deletes it.
        let Ok(description) = description else { continue };

        for partition in &description.partitions {
            deletions.push(DeleteRecords {
                partition: TopicPartition::new(name.as_str(), partition.partition),
                before: -1,
            });
        }
    }
    let plan = Plan::of(deletions).with_present(admin).await;

    let mut conflicts = Vec::new();
    let mut reported_topics = HashSet::new();
    for (DeleteRecords { partition, .. }, offsets) in plan.changes().iter().zip(plan.present()) {
        let topic = &partition.topic;
        let is_empty = offsets.as_ref().is_ok_and(|offsets| offsets.is_empty());
        if is_empty || !reported_topics.insert(topic) {
            continue;
        }

        conflicts.push(match offsets {
            Ok(_) => format!("topic {topic} has records now, which would be deleted with it"),
            Err(_) => format!("topic {topic} may have records; {partition} does not respond"),
        });
    }
    conflicts
}
