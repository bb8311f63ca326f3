//! Turns what a user wants into moves and elections, for every front.
//!
//! The `planner` knows only a [`Snapshot`], which is a file format. This module adds what a live cluster says besides:
//! the partitions that their preferred leader does not lead.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::wording::brief;
use kt_formats::{TopicPartition, boxed};

use super::cordons::Cordons;
use super::mover::Options;
use super::planner::direct::{self, Replacement};
use super::planner::{self, Goal, Move, Proposal, Refusal};
use super::snapshot::Snapshot;
use super::state::{ClusterState, Liveness};
use super::summary::{self, BrokerChange};
use super::survey;
use crate::plan::{Edit, Resource, State};

#[derive(Clone, Debug)]
pub enum Objective {
    /// The planner chooses the destinations.
    Search(Goal),
    Replace(Replacement),
    Demote(BTreeSet<i32>),
}

/// What a snapshot does not record. The default is for a plan from a file.
#[derive(Debug, Default)]
pub struct Surroundings {
    /// The real leader of each partition. They are read only to balance them.
    leaders: BTreeMap<TopicPartition, i32>,
}

/// A partition that only needs its preferred leader back.
#[derive(Clone, Debug)]
pub struct Election {
    partition: TopicPartition,
    leader: i32,
    preferred: i32,
}

#[derive(Debug)]
pub struct Outline {
    pub moves: Vec<Move>,
    pub elections: Vec<Election>,
    /// Each broker before and after, by id.
    pub brokers: BTreeMap<i32, BrokerChange>,
    /// Where the balance is not reached, in a sentence each.
    pub shortfalls: Vec<String>,
    pub warnings: Vec<String>,
}

impl Election {
    pub fn edit(&self) -> Edit {
        let leader = |id: i32| State::Is(id.into());

        Edit::new(
            Resource::other("leader", &self.partition),
            Some(leader(self.leader)),
            leader(self.preferred),
        )
    }
}

/// Reads what a plan needs. `options` have what the objective [demands](Objective::demand).
#[boxed]
pub async fn survey(admin: &Admin, options: &Options<'_>) -> Result<(Snapshot, Surroundings), ApiError> {
    let read_leaders = async {
        if !options.elects_preferred {
            return Ok(BTreeMap::new());
        }

        let partitions = ClusterState::read(admin, None, Liveness::ByMetadata).await?.partitions;
        let leaders = partitions
            .into_iter()
            .filter_map(|(partition, found)| Some((partition, found.leader?)));
        Ok(leaders.collect())
    };

    let may_be_silent = &options.drained | &options.demoted;
    let (snapshot, cordons, leaders) = tokio::try_join!(
        survey::snapshot(admin, &may_be_silent),
        Cordons::read(admin),
        read_leaders
    )?;
    Ok((Snapshot { cordons, ..snapshot }, Surroundings { leaders }))
}

impl Objective {
    /// Adds what must hold after the moves.
    pub fn demand(&self, options: &mut Options<'_>) {
        match self {
            Self::Search(Goal::Drain(ids)) => options.drained.clone_from(ids),
            Self::Search(Goal::BalanceLeaders) => options.elects_preferred = true,
            Self::Search(_) => {}
            Self::Replace(replacement) => options.drained = [replacement.old].into(),
            Self::Demote(ids) => options.demoted.clone_from(ids),
        }
    }

    /// Whether it copies nothing, and takes effect only with the elections that follow the moves.
    pub fn is_about_leaders(&self) -> bool {
        matches!(self, Self::Demote(_) | Self::Search(Goal::BalanceLeaders))
    }

    /// `is_chosen` selects the topics that may change. The `excluded` brokers get no new replicas.
    pub fn plan(
        &self,
        snapshot: &Snapshot,
        surroundings: &Surroundings,
        is_chosen: &dyn Fn(&str) -> bool,
        excluded: &BTreeSet<i32>,
    ) -> Result<Outline, Refusal> {
        let cordons = &snapshot.cordons;
        let Proposal { moves, shortfalls } = match self {
            Self::Search(goal) => planner::plan_with_cordons(snapshot, goal, is_chosen, excluded, cordons),
            Self::Replace(replacement) => direct::replace(snapshot, *replacement, is_chosen, excluded),
            Self::Demote(ids) => direct::demote(snapshot, ids, is_chosen),
        }?;
        cordons.check(&moves)?;

        let mut outline = Outline {
            brokers: summary::brokers(snapshot, &moves),
            warnings: rack_warning(snapshot, &moves).into_iter().collect(),
            moves,
            elections: Vec::new(),
            shortfalls: Vec::new(),
        };
        match self {
            Self::Search(_) => outline.shortfalls = shortfalls,
            _ => outline.warnings.extend(shortfalls),
        }

        outline.count_real_leaders(snapshot, &surroundings.leaders, is_chosen);
        Ok(outline)
    }
}

impl Outline {
    /// Corrects the counts of leaders, which so far are those of the preferred ones, and finds the elections.
    fn count_real_leaders(
        &mut self,
        snapshot: &Snapshot,
        leaders: &BTreeMap<TopicPartition, i32>,
        is_chosen: &dyn Fn(&str) -> bool,
    ) {
        if leaders.is_empty() {
            return;
        }
        let moved: BTreeSet<_> = self.moves.iter().map(Move::topic_partition).collect();

        for stored in &snapshot.partitions {
            let partition = TopicPartition::new(stored.topic.as_str(), stored.partition);
            let preferred = stored.replicas[0];
            let Some(&leader) = leaders.get(&partition).filter(|leader| **leader != preferred) else {
                continue;
            };

            let keeps_leader = !is_chosen(&stored.topic);
            for (id, difference) in [(preferred, -1), (leader, 1)] {
                let broker = self.brokers.entry(id).or_default();

                broker.before.leaders += difference;
                if keeps_leader {
                    broker.after.leaders += difference;
                }
            }

            if !keeps_leader && !moved.contains(&partition) {
                self.elections.push(Election {
                    partition,
                    leader,
                    preferred,
                });
            }
        }
    }
}

/// Names the partitions whose replicas come to share a rack.
fn rack_warning(snapshot: &Snapshot, moves: &[Move]) -> Option<String> {
    let crowded = moves.iter().filter(|planned| direct::loses_rack(snapshot, planned));
    let crowded: Vec<_> = crowded.map(Move::topic_partition).collect();

    (!crowded.is_empty()).then(|| {
        format!(
            "{} will have two replicas in one rack, because no running broker in another rack can take one",
            brief(&crowded)
        )
    })
}
