//! Cancels and throttles running moves, whoever has started them.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::wording::brief;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};

use super::planner::Move;
use super::state::{ClusterState, Liveness, have_same_brokers};
use super::survey::live_brokers;
use crate::plan::configs::AlterConfigs;
use crate::plan::replicas::{Assignment, Placement, Reassign};
use crate::plan::{Change, Plan, throttles};

/// Why a running move is left alone.
pub const LAST_COPY: &str =
    "no original replica is known to be live and in sync, so the new ones may have the only copy";

pub(super) const MOVE_COMMAND: &str =
    "'kt reassign-partitions move TOPIC -p N --replicas IDS --allow-replication-factor-change'";

/// The partitions that could lose their last live in-sync replica if they got these targets. An empty target stands for
/// a cancellation.
#[boxed]
pub async fn endangered(admin: &Admin, targets: &Assignment) -> Result<Vec<TopicPartition>, ApiError> {
    let topics = targets.keys().map(|partition| partition.topic.to_string()).collect();
    let state = ClusterState::read(admin, Some(&topics), Liveness::Probed).await?;

    let refused = targets
        .iter()
        .filter(|(partition, target)| !state.may_redirect(partition, target));
    Ok(refused.map(|(partition, _)| partition.clone()).collect())
}

pub fn refusal(partitions: &[TopicPartition]) -> ApiError {
    ApiError::kafka(format!(
        "the running move of {} was not changed: {LAST_COPY}. Start the original brokers. If they are gone, choose live \
         replicas with {MOVE_COMMAND}",
        brief(partitions)
    ))
}

/// Makes those of `moves` that only lead back from a running move, by cancelling that. Returns their number, and leaves
/// the others in `moves`. Cancels nothing unless all of them are safe.
#[boxed]
pub(super) async fn turn_back(admin: &Admin, moves: &mut Vec<Move>) -> Result<usize, ApiError> {
    if moves.is_empty() {
        return Ok(0);
    }

    let topics = moves.iter().map(|m| m.topic.clone()).collect();
    let state = ClusterState::read(admin, Some(&topics), Liveness::Probed).await?;

    let mut origins = Assignment::new();
    for m in moves.iter() {
        let running = state.moving.get(&m.topic_partition()).map(Placement::during);
        if running.is_some_and(|running| have_same_brokers(&running.source, &m.to)) {
            origins.insert(m.topic_partition(), m.to.clone());
        }
    }

    let refused: Vec<_> = origins
        .keys()
        .filter(|partition| !state.may_cancel(partition))
        .cloned()
        .collect();
    if !refused.is_empty() {
        return Err(refusal(&refused));
    }

    let cancelled = cancel(admin, &state, &origins).await?;
    moves.retain(|m| !cancelled.contains(&m.topic_partition()));
    Ok(cancelled.len())
}

/// Cancels moves that `state` has shown to be safe to cancel. Returns those that had not finished meanwhile.
#[boxed]
pub(super) async fn cancel(
    admin: &Admin,
    state: &ClusterState,
    origins: &Assignment,
) -> Result<BTreeSet<TopicPartition>, ApiError> {
    let cancellations = origins.keys().map(|partition| Reassign {
        partition: partition.clone(),
        replicas: None,
        may_change_factor: true,
    });

    let mut cancelled = BTreeSet::new();
    for (change, result) in Plan::of(cancellations).apply(admin).await {
        match result {
            Ok(()) => drop(cancelled.insert(change.partition)),
            Err(e) if e.code == ErrorCode::NO_REASSIGNMENT_IN_PROGRESS => {}
            Err(e) => return Err(e),
        }
    }

    // A cancellation leaves the replicas in the order of the move, which may have another preferred leader. With
    // ZooKeeper, even a new order is a move that waits for all replicas, so it takes all their brokers.
    let mut reorderings = Vec::new();
    for partition in &cancelled {
        let origin = &origins[partition];
        if let Some(Placement { source, .. }) = state.placement(partition)
            && source != *origin
            && have_same_brokers(&source, origin)
            && (origin.iter().all(|id| state.live.contains(id)) || admin.uses_kraft().await)
        {
            reorderings.push(Reassign::to(partition.clone(), origin.clone()));
        }
    }
    Plan::of(reorderings).apply_all(admin).await?;

    Ok(cancelled)
}

/// Throttles all running moves, and returns their number. Changes nothing if there are none.
///
/// Every broker gets the rate, so that it also applies to the later phases of a mover, wherever that runs.
#[boxed]
pub async fn throttle(admin: &Admin, rate: i64) -> Result<usize, ApiError> {
    let moving = admin.list_partition_reassignments(None).await?;
    if moving.is_empty() {
        return Ok(0);
    }

    let mut marks = throttles::on_topics(&throttles::moves(&moving, &[], &BTreeMap::new()))
        .changes()
        .to_vec();
    let present = AlterConfigs::read(admin, &marks).await;
    for (change, found) in marks.iter_mut().zip(present) {
        for (op, found) in change.ops.iter_mut().zip(found?) {
            let before = found.setting.value().unwrap_or_default();
            op.value = op.value.as_deref().map(|ours| with_marks(before, ours));
        }
    }
    Plan::of(marks).apply_all(admin).await?;

    // The rates come last. A higher one can end the move at once, and its mover then removes all throttles.
    let brokers = live_brokers(admin).await?.into_keys().collect();
    throttles::rates(&brokers, rate).apply_all(admin).await?;
    Ok(moving.len())
}

/// The replicas that were marked as throttled before, and further ones.
pub(super) fn with_marks(before: &str, ours: &str) -> String {
    let all = before
        .split(',')
        .chain(ours.split(','))
        .map(str::trim)
        .filter(|mark| !mark.is_empty());
    match BTreeSet::from_iter(all) {
        all if all.contains("*") => "*".to_owned(),
        all => Vec::from_iter(all).join(","),
    }
}
