//! Starts moves, and cancels and throttles any that run. A *move* is the reassignment of one partition, and a
//! *mover* is a `kt` command that starts moves in batches (*phases*) and waits for them.
//!
//! Cancelling or redirecting a move drops the replicas that it has added. Example: a partition moves from broker 1 to
//! brokers 2 and 3, and broker 1 dies after only broker 2 has caught up. A cancellation could now delete the only live
//! copy. So callers first ask [`endangered`], or `ClusterState::may_cancel`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use kt_client::ApiError;
use kt_client::admin::{Admin, ResourceType};
use kt_client::wording::brief;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};

use super::planner::Move;
use super::replicas::{Assignment, Placement, Reassign};
use super::state::{ClusterState, Liveness, have_same_brokers};
use super::survey::live_brokers;
use super::{cordons, throttles};
use crate::configs::changes::AlterConfigs;
use crate::configs::{configs, setting};
use crate::plan::{Change, Plan, Plans};

/// Why a running move is left alone.
pub const LAST_COPY: &str =
    "no original replica is known to be live and in sync, so the new ones may have the only copy";

pub(super) const MOVE_COMMAND: &str =
    "'kt reassign-partitions move TOPIC -p N --replicas IDS --allow-replication-factor-change'";

/// How long the controller may take to learn that a cordon was lifted. It does so from the broker's next heartbeat.
const UNCORDON_LIMIT: Duration = Duration::from_secs(10);

/// Starts moves that the cordons allow. If Kafka refuses one, the others may have started.
#[boxed]
pub async fn start(admin: &Admin, moves: &[Move]) -> Result<(), ApiError> {
    let deadline = Instant::now() + UNCORDON_LIMIT;
    let mut backoff = admin.backoff().for_polling();
    let mut changes: Vec<_> = moves.iter().map(Move::change).collect();

    loop {
        let mut refused = Vec::new();
        for (change, result) in Plan::of(changes).apply(admin).await {
            match result {
                Ok(()) => {}
                Err(e) if cordons::is_refusal(&e) && Instant::now() < deadline => refused.push(change),
                Err(e) => {
                    let mut text = format!("{} cannot be moved: {}", change.partition, e.text());
                    if cordons::is_refusal(&e) {
                        text += " Drain that broker, or start it and lift its cordon.";
                    }
                    return Err(ApiError::with_text(e.code, text));
                }
            }
        }
        if refused.is_empty() {
            return Ok(());
        }

        changes = refused;
        backoff.wait().await;
    }
}

/// The moves that are running, whoever has started them. Their sizes are not read.
#[boxed]
pub async fn running(admin: &Admin) -> Result<Vec<Move>, ApiError> {
    let moving = super::survey::moving(admin).await?;

    let moves = moving.into_iter().map(|(partition, reassignment)| {
        let Placement { source, target } = Placement::during(&reassignment);
        Move {
            topic: partition.topic.to_string(),
            partition: partition.partition,
            from: source,
            to: target,
            size_bytes: 0,
        }
    });
    Ok(moves.collect())
}

/// Plans to stop all running moves. Returns the moves that take the partitions back, and the removal of the throttles,
/// which must follow their cancellation.
///
/// # Errors
/// No broker responds, or a cancellation could delete the last live in-sync replica.
#[boxed]
pub async fn cancellation_of_all(admin: &Admin) -> Result<(Vec<Move>, Plans), ApiError> {
    let mut moves = running(admin).await?;
    if moves.is_empty() {
        return Ok((moves, Plans::default()));
    }

    let cancellations = moves.iter().map(|one| (one.topic_partition(), Vec::new())).collect();
    let endangered = endangered(admin, &cancellations).await?;
    if !endangered.is_empty() {
        return Err(refusal(&endangered));
    }

    let is_involved = |id: &i32| moves.iter().any(|one| one.from.contains(id) || one.to.contains(id));
    let brokers: Vec<i32> = live_brokers(admin).await?.into_keys().filter(is_involved).collect();
    let topics: BTreeSet<&str> = moves.iter().map(|one| one.topic.as_str()).collect();

    let mut throttles = Plans::default();
    throttles.push(throttles::off_brokers(&brokers).changes().to_vec());
    throttles.push(throttles::off_topics(topics).changes().to_vec());

    for one in &mut moves {
        std::mem::swap(&mut one.from, &mut one.to);
    }
    Ok((moves, throttles))
}

/// The partitions that could lose their last live in-sync replica if they were reassigned to these targets. An empty
/// target stands for a cancellation.
#[boxed]
pub async fn endangered(admin: &Admin, targets: &Assignment) -> Result<Vec<TopicPartition>, ApiError> {
    let topics = targets.keys().map(|partition| partition.topic.to_string()).collect();
    let state = ClusterState::read(admin, Some(&topics), Liveness::Probed).await?;

    let refused = targets
        .iter()
        .filter(|(partition, target)| !state.may_redirect(partition, target));
    Ok(refused.map(|(partition, _)| partition.clone()).collect())
}

/// Takes the place of [`endangered`] for a client of controllers, which do not describe topics.
///
/// A controller itself refuses a cancellation that leaves no replica in sync, unless the topic allows unclean elections.
/// So this refuses the running moves of those topics.
#[boxed]
pub async fn check_cancel_over_controllers(admin: &Admin, planned: &[TopicPartition]) -> Result<(), ApiError> {
    let running = admin.list_partition_reassignments(Some(planned)).await?;
    let topics: BTreeSet<_> = running
        .into_iter()
        .map(|(partition, _)| partition.topic.to_string())
        .collect();
    let topics: Vec<_> = topics.into_iter().collect();
    if topics.is_empty() {
        return Ok(());
    }

    for (topic, found) in topics.iter().zip(configs(admin, ResourceType::Topic, &topics).await) {
        let found = found.map_err(|e| {
            e.about(format!(
                "nothing was cancelled: cannot read the configs of topic {topic}"
            ))
        })?;

        if setting(&found, "unclean.leader.election.enable") == Some("true") {
            return Err(ApiError::kafka(format!(
                "nothing was cancelled, because topic {topic} allows unclean elections, and controllers do not show \
                 whether an original replica is in sync; connect to brokers"
            )));
        }
    }
    Ok(())
}

/// The error for partitions that [`endangered`] has returned.
pub fn refusal(partitions: &[TopicPartition]) -> ApiError {
    ApiError::kafka(format!(
        "the running move of {} was not changed: {LAST_COPY}. Start the original brokers. If they are gone, choose live \
         replicas with {MOVE_COMMAND}",
        brief(partitions)
    ))
}

/// Finds the moves that merely return a moving partition to its original brokers, and performs them by cancelling the
/// running move. Removes them from `moves`, and returns their number. Cancels nothing unless all cancellations are
/// safe.
#[boxed]
pub(super) async fn perform_by_cancelling(admin: &Admin, moves: &mut Vec<Move>) -> Result<usize, ApiError> {
    if moves.is_empty() {
        return Ok(0);
    }

    let topics = moves.iter().map(|planned| planned.topic.clone()).collect();
    let state = ClusterState::read(admin, Some(&topics), Liveness::Probed).await?;

    let mut origins = Assignment::new();
    for planned in moves.iter() {
        let running = state.moving.get(&planned.topic_partition()).map(Placement::during);
        let returns_to_origin = running.is_some_and(|running| have_same_brokers(&running.source, &planned.to));
        if returns_to_origin {
            origins.insert(planned.topic_partition(), planned.to.clone());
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
    moves.retain(|planned| !cancelled.contains(&planned.topic_partition()));
    Ok(cancelled.len())
}

/// Cancels moves that `state` has shown to be safe to cancel. `origins` has the replicas that each partition returns
/// to. Returns the cancelled partitions, without any whose move had finished in the meantime.
#[boxed]
pub(super) async fn cancel(
    admin: &Admin,
    state: &ClusterState,
    origins: &Assignment,
) -> Result<BTreeSet<TopicPartition>, ApiError> {
    let cancellations = origins.keys().map(|partition| Reassign {
        partition: partition.clone(),
        // Kafka cancels the reassignment of a partition that is sent without replicas.
        replicas: None,
        may_change_factor: true,
    });

    let mut cancelled = BTreeSet::new();
    for (change, result) in Plan::of(cancellations).apply(admin).await {
        match result {
            Ok(()) => {
                cancelled.insert(change.partition);
            }
            Err(e) if e.code == ErrorCode::NO_REASSIGNMENT_IN_PROGRESS => {}
            Err(e) => return Err(e),
        }
    }

    // A cancellation leaves the replicas in the order of the move, which may have another preferred leader. With
    // ZooKeeper, even a reordering is a move that waits for all replicas, so it is sent only if all their brokers are
    // live.
    let mut reorderings = Vec::new();
    for partition in &cancelled {
        let origin = &origins[partition];
        let Some(Placement { source, .. }) = state.placement(partition) else {
            continue;
        };

        let differs_only_in_order = source != *origin && have_same_brokers(&source, origin);
        let are_all_live = origin.iter().all(|id| state.live.contains(id));
        if differs_only_in_order && (are_all_live || admin.uses_kraft().await) {
            reorderings.push(Reassign::to(partition.clone(), origin.clone()));
        }
    }
    // A cordon can forbid the old order. The moves are cancelled all the same.
    for (_, result) in Plan::of(reorderings).apply(admin).await {
        if let Err(e) = result
            && !cordons::is_refusal(&e)
        {
            return Err(e);
        }
    }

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

    // The moving replicas are added to each topic's lists of throttled replicas. Existing entries stay.
    let running = throttles::moves(&moving, &[], &BTreeMap::new());
    let mut topic_changes = throttles::on_topics(&running).changes().to_vec();
    let present = AlterConfigs::read(admin, &topic_changes).await;
    for (change, present_configs) in topic_changes.iter_mut().zip(present) {
        for (op, present_config) in change.ops.iter_mut().zip(present_configs?) {
            let before = present_config.setting.value().unwrap_or_default();
            op.value = op.value.as_deref().map(|added| merge_throttled_replicas(before, added));
        }
    }
    Plan::of(topic_changes).apply_all(admin).await?;

    // The rates come last. A higher one can end the move at once, and its mover then removes all throttles.
    let brokers = live_brokers(admin).await?.into_keys().collect();
    throttles::rates(&brokers, rate).apply_all(admin).await?;
    Ok(moving.len())
}

/// Merges two comma-separated lists of throttled replicas. The wildcard `*` absorbs all other entries.
pub(super) fn merge_throttled_replicas(before: &str, added: &str) -> String {
    let entries: BTreeSet<&str> = before
        .split(',')
        .chain(added.split(','))
        .map(str::trim)
        .filter(|entry| !entry.is_empty())
        .collect();
    if entries.contains("*") {
        return "*".to_owned();
    }

    entries.into_iter().collect::<Vec<_>>().join(",")
}
