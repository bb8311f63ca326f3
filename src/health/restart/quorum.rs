//! Checks that a majority of the KRaft controllers would remain in sync if some nodes were stopped. Without a majority,
//! the cluster cannot change its metadata, and so cannot elect partition leaders.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use kt_client::ApiError;
use kt_client::admin::{Admin, QuorumInfo};
use kt_formats::Backoff;

use super::{Assessment, Obstacle, Outage};

/// Kafka's default `controller.quorum.fetch.timeout.ms`. A healthy voter fetches four times as often.
const FETCH_TIMEOUT: Duration = Duration::from_secs(2);

/// Why kt cannot tell whether a majority would remain.
#[derive(Debug, thiserror::Error)]
enum Unknown {
    #[error("the cluster has no active controller")]
    NoLeader,
    #[error("this release of Kafka does not report whether its controllers are in sync")]
    NoTimestamps,
    #[error("cannot describe the controller quorum: {}", kt_common::survey::why(.0))]
    Request(#[from] ApiError),
}

/// Adds an obstacle to the assessment if the quorum would lose its majority. Returns the ids of all voters and
/// observers.
///
/// `has_controller` is whether the cluster's metadata names a controller. It only matters with ZooKeeper.
pub async fn check(
    admin: &Admin,
    stopping: &BTreeSet<i32>,
    has_controller: bool,
    assessment: &mut Assessment,
) -> Vec<i32> {
    let mut ids = Vec::new();

    let outcome = match admin.describe_metadata_quorum().await {
        Ok(quorum) => {
            ids.extend(
                quorum
                    .voters
                    .iter()
                    .chain(&quorum.observers)
                    .map(|node| node.replica_id),
            );
            await_majority(admin, quorum, stopping).await
        }
        // A cluster that does not support the request is taken to run with ZooKeeper. There, any other broker takes
        // over as the controller.
        Err(e) if admin.tolerates(&e) => {
            if has_controller {
                Ok(None)
            } else {
                Err(Unknown::NoLeader)
            }
        }
        Err(e) => Err(Unknown::Request(e)),
    };

    match outcome {
        Ok(obstacle) => assessment.obstacles.extend(obstacle),
        Err(why) => {
            assessment.unknown.insert(why.to_string());
        }
    }
    ids
}

/// Waits briefly for a majority of the voters that stay to be in sync, and returns an obstacle otherwise. A voter that
/// was stopped a moment ago still looks recent, so a voter counts only if it catches up during this check.
async fn await_majority(
    admin: &Admin,
    mut quorum: QuorumInfo,
    stopping: &BTreeSet<i32>,
) -> Result<Option<Obstacle>, Unknown> {
    let leader = quorum
        .voters
        .iter()
        .find(|voter| voter.replica_id == quorum.leader_id)
        .ok_or(Unknown::NoLeader)?;
    // The leader reports its current time as its own last fetch, so this is now by the leader's clock.
    let Some(start_ms) = leader.last_fetch_timestamp else {
        let stops_voter = quorum.voters.iter().any(|voter| stopping.contains(&voter.replica_id));
        return if stops_voter {
            Err(Unknown::NoTimestamps)
        } else {
            Ok(None)
        };
    };

    let started = Instant::now();
    let mut backoff = Backoff::up_to(Duration::from_millis(100));
    loop {
        let is_last_try = started.elapsed() >= FETCH_TIMEOUT;
        quorum = admin.describe_metadata_quorum().await?;

        let Some(obstacle) = missing_majority(&quorum, stopping, start_ms) else {
            return Ok(None);
        };
        // Waiting can only help if some voter may still catch up.
        if obstacle.lagging.is_empty() || is_last_try {
            return Ok(Some(obstacle));
        }
        backoff.pause().await;
    }
}

/// Returns an obstacle unless a majority of the voters stays, and has caught up since `start_ms`.
fn missing_majority(quorum: &QuorumInfo, stopping: &BTreeSet<i32>, start_ms: i64) -> Option<Obstacle> {
    let mut obstacle = Obstacle {
        outage: Outage::Quorum,
        remaining: Vec::new(),
        needed: quorum.voters.len() / 2 + 1,
        lagging: Vec::new(),
        unreachable: Vec::new(),
        total: quorum.voters.len(),
    };

    for voter in quorum
        .voters
        .iter()
        .filter(|voter| !stopping.contains(&voter.replica_id))
    {
        // A voter without a timestamp has not caught up, and `None` is less than any `Some`.
        let has_caught_up = voter.last_caught_up_timestamp > Some(start_ms);

        if voter.replica_id == quorum.leader_id || has_caught_up {
            obstacle.remaining.push(voter.replica_id);
        } else {
            obstacle.lagging.push(voter.replica_id);
        }
    }

    let has_majority = obstacle.remaining.len() >= obstacle.needed;
    (!has_majority).then_some(obstacle)
}
