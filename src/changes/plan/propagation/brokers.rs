//! Confirms that the brokers show the metadata changes that the controller has accepted. Each broker has its own copy
//! of the metadata, so all are polled concurrently.
//!
//! An `Observation` is what one broker shows of one change. They are combined into one [`Confirmation`] per change:
//!
//! - If every broker shows the change, it *holds*.
//! - If some brokers lack it or do not respond, it is *not confirmed*, for a reason that is called a [`Doubt`].
//! - If no broker shows it, `diagnose` asks one that has provably caught up with the controller. If that one lacks the
//!   change too, it *does not hold*.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use kt_client::admin::Admin;
use tokio::time::{Instant, timeout, timeout_at};

use super::metadata_log::{self, Progress};
use super::{Accepted, Observation, new_topics};
use crate::configs;
use crate::plan::confirmation::{Confirmation, Doubt, Mismatch};
use crate::plan::{Change, Edit, Resource, State, is_timeout_or_disconnect};

/// Once one broker has responded, the others have this long to respond. A broker that hangs stays in the metadata for
/// many seconds, and would otherwise delay each command until the deadline.
const GRACE_PERIOD: Duration = Duration::from_secs(1);

/// On a slow network, the other brokers get this many round trips instead, which a new connection with TLS and SASL
/// takes.
const ROUND_TRIPS_TO_CONNECT: u32 = 8;

/// How long it may take to find out why no broker shows a change.
const DIAGNOSIS_LIMIT: Duration = Duration::from_secs(2);

/// For each broker that has responded, what it shows of each change.
type Observations = BTreeMap<i32, Vec<Observation>>;

pub(super) async fn confirm<C: Change>(admin: &Admin, accepted: &Accepted<C>) -> Vec<Confirmation> {
    let brokers: Vec<i32> = match timeout_at(accepted.deadline, admin.cluster()).await {
        Ok(Ok(cluster)) => cluster.nodes.keys().copied().collect(),
        Ok(Err(e)) => return accepted.all_unconfirmed(e.into()),
        Err(_) => return accepted.all_unconfirmed(Doubt::Timeout),
    };

    let mut polls = Vec::new();
    for (id, first) in first_observations(admin, accepted, &brokers).await {
        polls.push(async move { (id, accepted.poll_until_shown(&admin.at_broker(id), first).await) });
    }
    let observations: Observations = join_all(polls).await.into_iter().collect();

    let indexes = 0..accepted.changes.len();
    let mut confirmations: Vec<_> = indexes.map(|index| combine(&brokers, &observations, index)).collect();
    let responding: BTreeSet<i32> = observations.into_keys().collect();

    if confirmations.iter().any(is_not_shown) {
        // If the diagnosis times out, these changes remain unconfirmed.
        let diagnosis = diagnose(admin, accepted, &responding, &mut confirmations);
        let _ = timeout(DIAGNOSIS_LIMIT + admin.time_to_connect(), diagnosis).await;
    }

    // A new topic or partition must not only be listed, but also have its configs and leaders.
    new_topics::check(
        admin,
        &accepted.edits,
        &responding,
        accepted.deadline,
        &mut confirmations,
    )
    .await;

    if accepted.edits.iter().flatten().any(replaces_secret) {
        let applied = timeout_at(accepted.deadline, metadata_log::wait_for_all(admin, &responding)).await;
        if applied.is_err() {
            return accepted.all_unconfirmed(Doubt::Timeout);
        }
    }
    confirmations
}

/// Whether the edit replaces a password. Brokers describe the old and the new one alike, so only their progress in the
/// metadata log shows that they have the change.
fn replaces_secret(edit: &Edit) -> bool {
    matches!(edit.thing, Resource::Credential { .. }) && edit.after == State::Secret && edit.before != State::Absent
}

/// Reads the changes once from each broker. Brokers that do not respond in time are missing from the result.
async fn first_observations<C: Change>(admin: &Admin, accepted: &Accepted<C>, brokers: &[i32]) -> Observations {
    let started = Instant::now();
    let mut in_flight = FuturesUnordered::new();
    for &id in brokers {
        in_flight.push(async move { (id, accepted.observe(&admin.at_broker(id)).await) });
    }

    let mut deadline = accepted.deadline;
    let mut observations = Observations::new();
    while let Ok(Some((id, seen))) = timeout_at(deadline, in_flight.next()).await {
        if seen.iter().all(is_unanswered) {
            continue;
        }

        let is_first_response = observations.is_empty();
        if is_first_response {
            let grace_period = GRACE_PERIOD.max(started.elapsed() * ROUND_TRIPS_TO_CONNECT);
            deadline = deadline.min(Instant::now() + grace_period);
        }
        observations.insert(id, seen);
    }
    observations
}

fn is_unanswered(observation: &Observation) -> bool {
    matches!(observation, Observation::Unknown(Doubt::Unreadable(e)) if is_timeout_or_disconnect(e))
}

/// Combines what the brokers show of the change at index `change`. It holds only if every broker shows it.
///
/// A broker that lacks the change is only behind if another broker shows it. If none does, the result is
/// `Doubt::NotShown`, which [`diagnose`] follows up. A silent broker is named only if there is no other doubt.
fn combine(brokers: &[i32], observations: &Observations, change: usize) -> Confirmation {
    let is_shown_anywhere = observations
        .values()
        .any(|seen| matches!(seen[change], Observation::Shown));
    let mut doubt = observations.is_empty().then_some(Doubt::Timeout);

    for id in brokers {
        match observations.get(id).map(|seen| &seen[change]) {
            Some(Observation::Shown) => {}
            Some(Observation::Differs(_)) if is_shown_anywhere => doubt = Some(Doubt::BrokerBehind(*id)),
            Some(Observation::Differs(mismatch)) => {
                return Confirmation::NotConfirmed(Doubt::NotShown(mismatch.clone()));
            }
            Some(Observation::Unknown(reason)) => doubt = Some(reason.clone()),
            None => doubt = doubt.or(Some(Doubt::BrokerSilent(*id))),
        }
    }
    doubt.map_or(Confirmation::Holds, Confirmation::NotConfirmed)
}

fn is_not_shown(confirmation: &Confirmation) -> bool {
    matches!(confirmation, Confirmation::NotConfirmed(Doubt::NotShown(_)))
}

/// Decides whether the changes that no broker shows have failed. That takes a broker that has caught up with the
/// controller. Without one, the changes remain unconfirmed.
///
/// A ZooKeeper cluster has no metadata log that could prove this. There, any broker is asked, and only the changes that
/// every broker shows without delay are decided.
async fn diagnose<C: Change>(
    admin: &Admin,
    accepted: &Accepted<C>,
    brokers: &BTreeSet<i32>,
    confirmations: &mut [Confirmation],
) {
    let progress = metadata_log::wait_for_any(admin, brokers).await;
    let broker_to_ask = match progress {
        Progress::CaughtUp(id) => admin.at_broker(id),
        Progress::NoMetadataLog => admin.once(),
        Progress::Unknown => return,
    };

    for (confirmation, observation) in confirmations.iter_mut().zip(accepted.observe(&broker_to_ask).await) {
        let Observation::Differs(Mismatch(edits)) = observation else {
            continue;
        };
        let is_conclusive = progress != Progress::NoMetadataLog || edits.iter().all(shows_at_once_with_zookeeper);
        if !is_not_shown(confirmation) || !is_conclusive {
            continue;
        }

        // A config that is not set as requested still holds if it inherits the requested value.
        *confirmation = match configs::changes::not_in_effect(&broker_to_ask, edits).await {
            Ok(unmet) if unmet.is_empty() => Confirmation::Holds,
            Ok(unmet) => Confirmation::DoesNotHold(Mismatch(unmet)),
            Err(e) => Confirmation::NotConfirmed(e.into()),
        };
    }
}

/// Whether a ZooKeeper cluster shows this edit without delay, so that a mismatch proves a failure. There, brokers read
/// a topic's configs directly from ZooKeeper, and respond to a deletion only when the topic is gone.
fn shows_at_once_with_zookeeper(edit: &Edit) -> bool {
    match edit.thing {
        Resource::Config { .. } => edit.thing.within_topic().is_some(),
        Resource::Topic { .. } => edit.after == State::Absent,
        _ => false,
    }
}
