//! How a cluster differs from the files, as plans.

mod topics;
mod users;

use std::collections::{BTreeMap, BTreeSet};

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_formats::boxed;

use super::desired_state::DesiredState;
use super::guards::Guards;
use super::{Fault, Scope};
use crate::plan::Plans;
use crate::plan::topics::DeleteTopic;
use crate::reassign::planner::{self, Goal, Move};
use crate::reassign::survey;

#[derive(Debug, Default)]
pub struct Drift {
    /// With their present.
    pub plans: Plans,
    /// The replication factors that rise, by topic. They come before the plans, which may ask for more replicas in sync.
    pub rising: Factors,
    /// Those that fall come after the plans.
    pub falling: Factors,
    /// What the files want, but no cluster can do, or `kt` will not.
    pub faults: Vec<Fault>,
    pub notes: Vec<String>,
    /// Why the cluster does not match the files even after the plans, or may not, in a sentence each.
    #[doc(hidden)]
    pub remains: Vec<String>,
    /// New partitions of topics whose factor falls. They come after that, and so get the new factor.
    #[doc(hidden)]
    pub growth: Plans,
}

pub type Factors = BTreeMap<String, usize>;

#[derive(Debug, Default)]
pub struct Options {
    /// Where what the files lack is deleted.
    pub prune: Scope,
    /// Brokers never show a password, so one that is there is otherwise left as it is.
    pub resets_passwords: bool,
}

/// Only reads.
///
/// # Errors
/// The cluster does not answer, or refuses to show what the files are about.
#[boxed]
pub async fn find(admin: &Admin, wanted: &DesiredState, options: &Options) -> Result<Drift, ApiError> {
    let mut drift = find_guarded(admin, wanted, options, &Guards::default()).await?;
    drift.plans.append(std::mem::take(&mut drift.growth));
    Ok(drift)
}

/// Like [`find`], with what the user has said beside the scopes.
///
/// # Errors
/// See [`find`].
#[doc(hidden)]
#[boxed]
pub async fn find_guarded(
    admin: &Admin,
    wanted: &DesiredState,
    options: &Options,
    guards: &Guards,
) -> Result<Drift, ApiError> {
    let mut finder = Finder {
        admin,
        wanted,
        options,
        guards,
        drift: Drift::default(),
        spared_users: BTreeSet::new(),
    };
    if let Some((place, id)) = &wanted.cluster_id {
        let own = admin.cluster().await?.cluster_id.clone().unwrap_or_default();
        if own != *id {
            let fault = place.fault(format!("the files are for cluster {id}, but this is {own}"));
            finder.drift.faults.push(fault);
            return Ok(finder.drift);
        }
    }
    let existing: BTreeSet<String> = admin
        .list_topics(true)
        .await?
        .into_iter()
        .map(|topic| topic.name)
        .collect();
    finder.topics(&existing).await?;
    finder.quotas().await?;
    let pruned = finder.pruned_topics(&existing).await?;
    finder.drift.plans.push(pruned.iter().cloned().map(DeleteTopic));
    // These come last, because they may take away the right to make the others.
    finder.credentials().await?;
    finder
        .acls(existing.difference(&pruned).chain(wanted.topics.keys()).collect())
        .await?;
    finder.note_spared_users();
    let mut drift = finder.drift;
    drift.plans.read(admin).await;
    drift.growth.read(admin).await;
    drift.faults.extend(guards.objections(wanted, &drift.plans.edits()));
    Ok(drift)
}

struct Finder<'a> {
    admin: &'a Admin,
    wanted: &'a DesiredState,
    options: &'a Options,
    guards: &'a Guards,
    drift: Drift,
    /// Those of whom something would have been pruned, if it were not the way in.
    spared_users: BTreeSet<String>,
}

/// The moves that give topics their replication factors.
///
/// # Errors
/// The cluster does not answer, or the planner refuses.
#[boxed]
pub async fn moves(admin: &Admin, factors: &Factors) -> Result<Vec<Move>, ApiError> {
    if factors.is_empty() {
        return Ok(Vec::new());
    }
    let (mut snapshot, mut moves) = (survey::snapshot(admin, &BTreeSet::new()).await?, Vec::new());
    let cordoned = survey::cordoned(admin).await?;
    for factor in BTreeSet::from_iter(factors.values()) {
        let is_chosen = |topic: &str| factors.get(topic) == Some(factor);
        let proposal = planner::plan_excluding(&snapshot, &Goal::ReplicationFactor(*factor), &is_chosen, &cordoned)
            .map_err(|refusal| {
                let topics = Vec::from_iter(factors.keys().filter(|topic| is_chosen(topic)));
                ApiError::kafka(format!("{}: {refusal}", kt_client::wording::brief(&topics)))
            })?;
        for m in &proposal.moves {
            if let Ok(n) = snapshot
                .partitions
                .binary_search_by(|p| (&p.topic, p.partition).cmp(&(&m.topic, m.partition)))
            {
                snapshot.partitions[n].replicas.clone_from(&m.to);
            }
        }
        moves.extend(proposal.moves);
    }
    Ok(moves)
}
