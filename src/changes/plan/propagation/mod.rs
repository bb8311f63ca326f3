//! Reads accepted changes back until the brokers show them, and returns a [`Confirmation`] for each.
//!
//! The controller responds once it has committed a change. Each broker learns of the change later, and Kafka has no
//! event for that. So a broker that lacks a change proves nothing, unless it is known to have caught up with the
//! controller.
//!
//! An [`Edit`] is the effect of a change on one resource (its `thing`), with the state `before` and `after`. To check a
//! change, its resources are read again and its edits are computed anew. An edit whose `before` still differs from its
//! `after` has not arrived at that node.
//!
//! This file selects the changes to read back, and polls a single node. `brokers` polls all brokers and combines their
//! results. It uses `metadata_log` to find out whether a broker has caught up, and `new_topics` to check new topics.

mod brokers;
mod metadata_log;
mod new_topics;

use std::collections::HashSet;
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_formats::wire::ErrorCode;
use tokio::time::{Instant, timeout, timeout_at};

use super::confirmation::{Confirmation, Confirmations, Doubt, Mismatch};
use super::{Change, Edit, Plan, Resource, State};

/// How long a change may take to show.
pub(crate) const LIMIT: Duration = Duration::from_secs(4);

/// What one node shows of one change.
#[derive(Clone, Debug)]
enum Observation {
    Shown,
    Differs(Mismatch),
    Unknown(Doubt),
}

impl Observation {
    fn differs(&self) -> bool {
        matches!(self, Self::Differs(_))
    }
}

/// The changes that the cluster has accepted, and that can be read back.
struct Accepted<C> {
    changes: Vec<C>,
    /// The edits of each change, at the same index.
    edits: Vec<Vec<Edit>>,
    /// The parts of the changes that the cluster has refused.
    refused: HashSet<Resource>,
    deadline: Instant,
}

/// Reads back the changes of a plan that the cluster has accepted in `responses`.
pub(super) async fn confirm<C: Change>(
    admin: &Admin,
    plan: &Plan<C>,
    responses: &[Result<C::Done, ApiError>],
) -> Confirmations {
    let mut confirmations = vec![None; responses.len()];
    let mut indexes_in_plan = Vec::new();
    let mut accepted = Accepted {
        changes: Vec::new(),
        edits: Vec::new(),
        refused: HashSet::new(),
        deadline: Instant::now() + LIMIT + admin.time_to_connect(),
    };

    for (index, (change, response)) in plan.changes.iter().zip(responses).enumerate() {
        let Ok(done) = response else { continue };
        accepted
            .refused
            .extend(plan.refusals_of(index, done).into_iter().map(|(resource, _)| resource));

        let mut edits = plan.edits_of(index);
        edits.retain(|edit| edit.is_change() && !accepted.refused.contains(&edit.thing));

        // A change that fits neither case cannot be checked, so its confirmation stays `None`.
        if edits.iter().any(is_read_back) {
            indexes_in_plan.push(index);
            accepted.changes.push(change.clone());
            accepted.edits.push(edits);
        } else if edits.iter().all(is_confirmed_by_response) {
            confirmations[index] = Some(Confirmation::Holds);
        }
    }
    if indexes_in_plan.is_empty() {
        return confirmations;
    }

    // Every broker has its own copy of the metadata, so all are polled. The exception is a client that is connected to
    // the controllers, which cannot reach the brokers.
    let read_back = if accepted.edits.iter().flatten().any(is_in_metadata) && !admin.uses_controllers() {
        brokers::confirm(admin, &accepted).await
    } else {
        accepted.confirm_at_single_node(admin).await
    };

    for (index, confirmation) in indexes_in_plan.into_iter().zip(read_back) {
        confirmations[index] = Some(confirmation);
    }
    confirmations
}

/// Whether the resource is part of the cluster metadata, of which each broker has its own copy.
fn is_in_metadata(edit: &Edit) -> bool {
    match &edit.thing {
        Resource::Topic { .. }
        | Resource::Partitions { .. }
        | Resource::Config { .. }
        | Resource::Acl { .. }
        | Resource::Quota { .. }
        | Resource::Credential { .. } => true,
        // This resource stands for all ACLs that a filter has removed.
        Resource::Other { what, .. } => what == "acl",
        _ => false,
    }
}

/// Whether an edit is confirmed by reading its resource again.
fn is_read_back(edit: &Edit) -> bool {
    match &edit.thing {
        Resource::Offset { .. } => true,
        Resource::Other { what, .. } if ["group", "offsets of group"].contains(&what.as_str()) => true,
        // A move is read back only if its old state was read, as it is for the journal: the next command must not
        // journal an outdated state. Kafka's script has `--verify` instead.
        Resource::Replicas { .. } => edit.before != State::Unknown,
        _ => is_in_metadata(edit),
    }
}

/// A leader responds to DeleteRecords only when all live replicas have the new log start offset.
fn is_confirmed_by_response(edit: &Edit) -> bool {
    matches!(edit.thing, Resource::Records { .. })
}

/// Whether a node lacks a change. Here `edit.before` is what the node shows now, and `edit.after` is what was
/// requested.
fn is_missing_at_node(edit: &Edit) -> bool {
    match (&edit.thing, &edit.before, &edit.after) {
        // These edits have no requested state that a node's could be compared with.
        (Resource::Other { .. } | Resource::Records { .. }, ..) | (.., State::Unknown) => false,
        // Here it is enough that a new topic exists. `new_topics` checks its configs and leaders.
        (Resource::Topic { .. }, State::Is(_), State::Is(_)) => false,
        (_, shown, requested) => !shown.may_equal(requested),
    }
}

impl<C: Change> Accepted<C> {
    /// Confirms state that only one node has, such as the offsets at a group's coordinator.
    async fn confirm_at_single_node(&self, admin: &Admin) -> Vec<Confirmation> {
        let Ok(first) = timeout_at(self.deadline, self.observe(admin)).await else {
            return self.all_unconfirmed(Doubt::Timeout);
        };

        let observations = self.poll_until_shown(admin, first).await.into_iter();
        observations
            .map(|observation| match observation {
                Observation::Shown => Confirmation::Holds,
                Observation::Unknown(doubt) => Confirmation::NotConfirmed(doubt),
                // The coordinator has the only copy of a group's offsets, so it cannot merely be behind.
                Observation::Differs(mismatch) if concerns_only_offsets(&mismatch) => {
                    Confirmation::DoesNotHold(mismatch)
                }
                Observation::Differs(mismatch) => Confirmation::NotConfirmed(Doubt::NotShown(mismatch)),
            })
            .collect()
    }

    fn all_unconfirmed(&self, doubt: Doubt) -> Vec<Confirmation> {
        vec![Confirmation::NotConfirmed(doubt); self.changes.len()]
    }

    /// Polls a node until it shows all changes, or until the deadline. Returns the last observations.
    async fn poll_until_shown(&self, admin: &Admin, mut observations: Vec<Observation>) -> Vec<Observation> {
        let polling = async {
            let mut backoff = admin.backoff().for_polling();

            while observations.iter().any(Observation::differs) {
                backoff.wait().await;
                observations = self.observe(admin).await;
            }
        };

        let _ = timeout_at(self.deadline, polling).await;
        observations
    }

    /// Reads the changes back once, from the node that `admin` addresses.
    async fn observe(&self, admin: &Admin) -> Vec<Observation> {
        let states = C::read(admin, &self.changes).await;

        self.changes
            .iter()
            .zip(states)
            .map(|(change, state)| self.compare(change, state))
            .collect()
    }

    fn compare(&self, change: &C, state: Result<C::Present, ApiError>) -> Observation {
        let mut edits = match state {
            Ok(present) => change.edits(Some(&present)),
            Err(e) if e.is_not_offered() => return Observation::Unknown(e.into()),
            // Whatever belongs to a missing topic or group is missing, too.
            Err(e) if [ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, ErrorCode::GROUP_ID_NOT_FOUND].contains(&e.code) => {
                let edits = change.edits(None).into_iter();
                edits
                    .map(|edit| Edit {
                        before: State::Absent,
                        ..edit
                    })
                    .collect()
            }
            Err(e) => return Observation::Unknown(e.into()),
        };

        edits.retain(|edit| is_missing_at_node(edit) && !self.refused.contains(&edit.thing));
        if edits.is_empty() {
            Observation::Shown
        } else {
            Observation::Differs(Mismatch(edits))
        }
    }
}

fn concerns_only_offsets(Mismatch(edits): &Mismatch) -> bool {
    edits.iter().all(|edit| matches!(edit.thing, Resource::Offset { .. }))
}

/// Polls until `is_shown` returns true. Returns false if that does not happen within [`LIMIT`].
pub(crate) async fn shows_soon<F: Future<Output = bool>>(admin: &Admin, is_shown: impl Fn() -> F) -> bool {
    timeout(LIMIT, poll(admin, is_shown)).await.is_ok()
}

async fn poll<F: Future<Output = bool>>(admin: &Admin, is_done: impl Fn() -> F) {
    let mut backoff = admin.backoff().for_polling();

    while !is_done().await {
        backoff.wait().await;
    }
}
