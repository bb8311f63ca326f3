//! Compares a cluster with the files of `kt apply`. Their difference is the [`Drift`].
//!
//! The drift has the *plans*, which are the lists of changes that make the cluster match, and the replication factors
//! that must change, which takes a reassignment. It also has three kinds of messages: `faults` stop the apply,
//! `remains` say why the cluster will not match even afterwards, and `notes` only inform. To *prune* means to delete
//! the resources that the files lack, and `Guards` keep it from deleting what is evidently still needed.
//!
//! This file runs the comparisons in the order in which their plans must be applied. `topics` compares topics, and
//! `users` compares quotas, passwords and ACLs.

mod topics;
mod users;

use std::collections::{BTreeMap, BTreeSet};

use kt_changes::plan::Plans;
use kt_changes::reassign::cordons::Cordons;
use kt_changes::reassign::planner::{self, Goal, Move};
use kt_changes::reassign::survey;
use kt_changes::topics::changes::DeleteTopic;
use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_formats::boxed;

use super::desired_state::DesiredState;
use super::guards::Guards;
use super::{Fault, Scope};

#[derive(Debug, Default)]
pub struct Drift {
    /// The plans. Each has already read the current state of what it changes.
    pub plans: Plans,
    /// The replication factors that rise, by topic. These moves come before the plans, which may raise
    /// `min.insync.replicas`.
    pub rising: Factors,
    /// The replication factors that fall. These moves come after the plans.
    pub falling: Factors,
    /// What the files demand, but is impossible or is refused by a guard.
    pub faults: Vec<Fault>,
    pub notes: Vec<String>,
    /// Why the cluster does not match the files even after the plans, or may not, in a sentence each.
    pub remains: Vec<String>,
    /// The new partitions of topics whose factor falls. They are added after the moves, so that they get the new
    /// factor.
    pub growth: Plans,
}

pub type Factors = BTreeMap<String, usize>;

#[derive(Debug, Default)]
pub struct Options {
    /// The scope in which resources that the files lack are deleted.
    pub prune: Scope,
    /// Whether to set existing passwords again. Brokers never reveal a password, so it cannot be compared.
    pub resets_passwords: bool,
}

/// Finds the drift between a cluster and the files. Changes nothing.
///
/// # Errors
/// The cluster does not respond, or refuses to show what the files are about.
#[boxed]
pub async fn find(admin: &Admin, desired: &DesiredState, options: &Options) -> Result<Drift, ApiError> {
    let mut drift = find_guarded(admin, desired, options, &Guards::default()).await?;
    drift.plans.append(std::mem::take(&mut drift.growth));
    Ok(drift)
}

/// Like [`find`], but with guards, and with `growth` as a separate plan.
///
/// # Errors
/// See [`find`].
#[boxed]
pub async fn find_guarded(
    admin: &Admin,
    desired: &DesiredState,
    options: &Options,
    guards: &Guards,
) -> Result<Drift, ApiError> {
    let mut finder = Finder {
        admin,
        desired,
        options,
        guards,
        drift: Drift::default(),
        spared_users: BTreeSet::new(),
    };

    if let Some((place, id)) = &desired.cluster_id {
        let actual = admin.cluster().await?.cluster_id.clone().unwrap_or_default();
        if actual != *id {
            let fault = place.fault(format!("the files are for cluster {id}, but this is {actual}"));
            // A comparison with the wrong cluster would mean nothing, so this fault is the whole result.
            finder.drift.faults.push(fault);
            return Ok(finder.drift);
        }
    }

    let list_internal = true;
    let existing: BTreeSet<String> = admin
        .list_topics(list_internal)
        .await?
        .into_iter()
        .map(|topic| topic.name)
        .collect();

    finder.compare_topics(&existing).await?;
    finder.compare_quotas().await?;
    let pruned = finder.pruned_topics(&existing).await?;
    finder.drift.plans.push(pruned.iter().cloned().map(DeleteTopic));

    // Credentials and ACLs come last, because they may take away the access that the other changes need.
    finder.compare_credentials().await?;
    let future_topics: BTreeSet<&String> = existing.difference(&pruned).chain(desired.topics.keys()).collect();
    finder.compare_acls(future_topics).await?;
    finder.note_spared_users();

    // The plans read the current state, so that the guards can see what they would remove.
    let mut drift = finder.drift;
    drift.plans.read(admin).await;
    drift.growth.read(admin).await;
    drift.faults.extend(guards.objections(desired, &drift.plans.edits()));
    Ok(drift)
}

/// The state of one comparison.
struct Finder<'a> {
    admin: &'a Admin,
    desired: &'a DesiredState,
    options: &'a Options,
    guards: &'a Guards,
    drift: Drift,
    /// The users whose credentials or ACLs were not pruned, because `kt` needs them to connect.
    spared_users: BTreeSet<String>,
}

/// Plans the replica moves that give topics their new replication factors.
///
/// # Errors
/// The cluster does not respond, or the planner refuses.
#[boxed]
pub async fn moves(admin: &Admin, factors: &Factors) -> Result<Vec<Move>, ApiError> {
    if factors.is_empty() {
        return Ok(Vec::new());
    }

    let mut snapshot = survey::snapshot(admin, &BTreeSet::new()).await?;
    let cordons = Cordons::read(admin).await?;
    let distinct_factors: BTreeSet<_> = factors.values().collect();

    let mut moves = Vec::new();
    for factor in distinct_factors {
        let has_factor = |topic: &str| factors.get(topic) == Some(factor);
        let goal = Goal::ReplicationFactor(*factor);
        let proposal = planner::plan_with_cordons(&snapshot, &goal, &has_factor, &BTreeSet::new(), &cordons).map_err(
            |refusal| {
                let topics: Vec<_> = factors.keys().filter(|topic| has_factor(topic)).collect();
                ApiError::kafka(format!("{}: {refusal}", kt_client::wording::brief(&topics)))
            },
        )?;

        // The plan for the next factor must see the replicas where these moves put them.
        for planned in &proposal.moves {
            let key = (&planned.topic, planned.partition);
            if let Ok(index) = snapshot
                .partitions
                .binary_search_by(|partition| (&partition.topic, partition.partition).cmp(&key))
            {
                snapshot.partitions[index].replicas.clone_from(&planned.to);
            }
        }
        moves.extend(proposal.moves);
    }
    Ok(moves)
}
