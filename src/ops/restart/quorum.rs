//! Checks that a majority of the KRaft controllers would remain.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use kt_client::ApiError;
use kt_client::admin::{Admin, QuorumInfo};
use kt_formats::Backoff;

use super::{Assessment, Obstacle, Outage};

/// Kafka's default `controller.quorum.fetch.timeout.ms`. A healthy voter fetches four times as often.
const FETCH_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Debug, thiserror::Error)]
enum Unknown {
    #[error("the cluster has no active controller")]
    NoLeader,
    #[error("this release of Kafka does not report whether its controllers are in sync")]
    NoTimestamps,
    #[error("cannot describe the controller quorum: {}", crate::lag::why(.0))]
    Request(#[from] ApiError),
}

/// Adds an obstacle to the assessment if the quorum would lose its majority. Returns the ids of all voters and
/// observers.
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
        // `tolerates` is true if the cluster does not support the request, which is taken to mean ZooKeeper.
        Err(e) if !admin.tolerates(&e) => Err(e.into()),
        // With ZooKeeper, any other broker takes over as the controller.
        Err(_) if has_controller => Ok(None),
        Err(_) => Err(Unknown::NoLeader),
    };

    match outcome {
        Ok(obstacle) => assessment.obstacles.extend(obstacle),
        Err(why) => drop(assessment.unknown.insert(why.to_string())),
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

        let obstacle = remaining_voters(&quorum, stopping, start_ms);
        if obstacle.remaining.len() >= obstacle.needed {
            return Ok(None);
        }
        if obstacle.lagging.is_empty() || is_last_try {
            return Ok(Some(obstacle));
        }
        backoff.pause().await;
    }
}

/// Sorts the voters that are not stopping by whether they have caught up since `start_ms`.
fn remaining_voters(quorum: &QuorumInfo, stopping: &BTreeSet<i32>, start_ms: i64) -> Obstacle {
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
    obstacle
}
