//! Moves of replicas between the log directories of a broker.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::time::{Duration, Instant};

use kt_changes::reassign::replicas::MoveToDir;
use kt_client::admin::{Admin, TopicPartitionReplica};
use kt_common::liveness::answer_limit;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_frame::cluster::Session;
use kt_frame::process::shutdown::ShutdownSignal;
use kt_frame::{CliError, CliResult, Ui};

use super::execute::{live_brokers, plural};
use super::plan_format::{self, Plan, ReplicaKey, joined};
use super::verify::{DirState, dir_line, dir_states};
use super::{command_failed, terse};

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Fails if a broker lacks a directory of the plan. Kafka notices only after the partitions have started to move.
pub(super) async fn check(admin: &Admin, plan: &Plan) -> CliResult {
    let wanted: BTreeSet<_> = plan.log_dirs.iter().map(|((broker, _), dir)| (*broker, dir)).collect();
    let brokers: BTreeSet<_> = wanted.iter().map(|(broker, _)| *broker).collect();

    for (broker, dirs) in admin.describe_log_dirs(&Vec::from_iter(brokers)).await {
        let online: Vec<_> = dirs?
            .into_iter()
            .filter(|dir| dir.error.is_none())
            .map(|dir| dir.log_dir)
            .collect();

        if let Some((_, dir)) = wanted.iter().find(|(id, dir)| *id == broker && !online.contains(dir)) {
            return Err(CliError::failed(format!(
                "log directory {dir} is offline or does not exist on broker {broker}, which has {}",
                online.join(", ")
            )));
        }
    }
    Ok(())
}

/// The destinations of the running moves, on the brokers that answer.
pub(super) async fn running(admin: &Admin) -> CliResult<BTreeMap<ReplicaKey, String>> {
    let brokers = Vec::from_iter(live_brokers(admin).await?);
    let prompt = admin.with_timeout(answer_limit(admin)).once();

    let mut destinations = BTreeMap::new();
    for (broker, dirs) in prompt.describe_log_dirs(&brokers).await {
        for dir in dirs.unwrap_or_default() {
            let future = dir.replicas.into_iter().filter(|(_, replica)| replica.is_future);
            destinations.extend(future.map(|(partition, _)| ((broker, partition), dir.log_dir.clone())));
        }
    }
    Ok(destinations)
}

/// Brings the replicas into the directories of the plan, once they are on their brokers.
#[boxed]
pub(super) async fn reach(
    ui: &mut Ui,
    session: &Session,
    admin: &Admin,
    plan: &Plan,
    start_limit: Duration,
    deadline: Option<Instant>,
) -> CliResult {
    let misplaced = unfinished(admin, plan).await?.into_keys();
    let moves = misplaced.map(|key| (plan_format::replica(key.0, &key.1), plan.log_dirs[&key].clone()));
    start(ui, admin, moves.collect(), start_limit).await?;
    if session.is_dry_run() {
        return Ok(());
    }

    let mut signal = ShutdownSignal::listen()?;
    let mut last_active = Instant::now();
    loop {
        let states = unfinished(admin, plan).await?;
        if states.is_empty() {
            return Ok(());
        }

        // While a broker swaps the two logs, it can report neither a move nor its result.
        if states.values().any(|state| matches!(state, DirState::Active { .. })) {
            last_active = Instant::now();
        }
        if last_active.elapsed() > start_limit || deadline.is_some_and(|deadline| Instant::now() > deadline) {
            let lines = states
                .iter()
                .map(|((broker, partition), state)| dir_line(*broker, partition, state));
            return Err(CliError::failed(
                joined(lines, "\n") + "\nrun the same command again to continue",
            ));
        }

        if let Ok(interrupted) = tokio::time::timeout(POLL_INTERVAL, signal.requested()).await {
            ui.print_err("the moves between log directories continue")?;
            return Err(interrupted);
        }
    }
}

async fn unfinished(admin: &Admin, plan: &Plan) -> CliResult<BTreeMap<ReplicaKey, DirState>> {
    let mut states = dir_states(admin, plan).await?;

    states.retain(|_, state| !matches!(state, DirState::Completed));
    Ok(states)
}

/// Asks brokers to move replicas between their directories. Retries while a replica does not exist yet.
#[boxed]
pub(super) async fn start(
    ui: &mut Ui,
    admin: &Admin,
    mut pending: Vec<(TopicPartitionReplica, String)>,
    timeout: Duration,
) -> CliResult {
    let deadline = Instant::now() + timeout;
    loop {
        let dirs: HashMap<TopicPartitionReplica, String> = pending.iter().cloned().collect();
        let mut started = Vec::new();
        let moves = pending
            .iter()
            .cloned()
            .map(|(replica, log_dir)| MoveToDir { replica, log_dir });
        for (MoveToDir { replica: r, .. }, done) in kt_changes::plan::Plan::of(moves).apply(admin).await {
            match done {
                Ok(()) => started.push(r),
                Err(e) if e.code == ErrorCode::REPLICA_NOT_AVAILABLE => {}
                Err(_) => return Err(command_failed(format!("Failed to alter dir for {r}"))),
            }
        }
        started.sort_by_key(|r| (r.broker_id, r.partition.clone()));
        for r in &started {
            let (dir, tp) = (&dirs[r], &r.partition);
            ui.print_notice(&format!(
                "Successfully started moving log directory to {dir} for replica {tp} with broker {} ",
                r.broker_id
            ))?;
        }
        let started: HashSet<_> = started.into_iter().collect();
        pending.retain(|(r, _)| !started.contains(r));
        if pending.is_empty() {
            return Ok(());
        }
        if Instant::now() >= deadline {
            let names = joined(pending.iter().map(|(r, _)| r), ",");
            let text = format!(
                "Timed out before log directory move{} could be started for: {names}",
                plural(pending.len())
            );
            return Err(terse(text));
        }
        // There is no event to wait for. Kafka's tool also polls every 100 ms.
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}
