//! Plans where replicas go. The planner is a pure function: the same snapshot always gives the same plan.
//!
//! Its priorities are rack awareness first, then balance, and then the fewest bytes to copy.
//!
//! Three files define the terms. `problem` has the validated input, `layout` a candidate placement, and `limits` the
//! load that each broker may end with. `racks` has the rack rule and each broker's fair share. The stages are:
//!
//! - `start` spreads each partition over the racks with the fewest copies.
//! - `flow` balances the counts of replicas exactly, as a minimum-cost flow.
//! - `search` balances bytes, which cannot be done exactly, with a seeded search.
//! - `spread` evens out each topic over the brokers, where that costs nothing.
//! - `leaders` chooses the preferred leaders, also with a flow.
//!
//! `direct` handles the goals that need none of these stages.

pub mod direct;
mod flow;
mod layout;
mod leaders;
mod limits;
mod problem;
mod racks;
mod search;
mod spread;
mod start;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::fmt;

use layout::Layout;
use limits::{BAND_PERCENT, Limits};
use problem::Problem;

use super::cordons::{Cordons, Violation};
use super::snapshot::Snapshot;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Goal {
    /// Moves all replicas off these brokers, which may be down.
    Drain(BTreeSet<i32>),
    /// Gives these brokers their share. Nothing is copied to any other.
    Add(BTreeSet<i32>),
    ReplicationFactor(usize),
    BalanceCount,
    BalanceSize,
    /// Only reorders replicas.
    BalanceLeaders,
}

/// A partition whose replicas change.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Move {
    pub topic: String,
    pub partition: i32,
    pub from: Vec<i32>,
    pub to: Vec<i32>,
    pub size_bytes: i64,
}

impl Move {
    /// The brokers that get a copy.
    pub fn gaining(&self) -> impl Iterator<Item = i32> {
        self.to.iter().copied().filter(|id| !self.from.contains(id))
    }

    pub fn bytes_to_copy(&self) -> i64 {
        self.gaining().map(|_| self.size_bytes).sum()
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Proposal {
    /// Sorted by partition.
    pub moves: Vec<Move>,
    /// Where the balance is not reached, in a sentence each.
    pub shortfalls: Vec<String>,
}

/// Why there is no plan, and what to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal(pub String);

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Refusal {}

impl From<Violation> for Refusal {
    fn from(violation: Violation) -> Self {
        Self(violation.to_string())
    }
}

/// Plans the moves for the topics that `is_chosen` selects. A drain or a new replication factor keeps the whole cluster
/// in balance. The other goals balance only the chosen topics.
///
/// # Errors
/// The goal cannot be reached.
pub fn plan(snapshot: &Snapshot, goal: &Goal, is_chosen: &dyn Fn(&str) -> bool) -> Result<Proposal, Refusal> {
    plan_excluding(snapshot, goal, is_chosen, &BTreeSet::new())
}

/// Like [`plan`], with moves that the cordons allow. The `excluded` brokers may keep their replicas, but get no new ones.
pub fn plan_with_cordons(
    snapshot: &Snapshot,
    goal: &Goal,
    is_chosen: &dyn Fn(&str) -> bool,
    excluded: &BTreeSet<i32>,
    cordons: &Cordons,
) -> Result<Proposal, Refusal> {
    let excluded = excluded | &cordons.brokers;
    let proposal = plan_excluding(snapshot, goal, is_chosen, &excluded)?;
    let Err(violation) = cordons.check(&proposal.moves) else {
        return Ok(proposal);
    };

    // A partition that gets another replication factor can leave the cordoned brokers in the same move. Any other goal
    // would become a drain that nobody has asked for.
    if matches!(goal, Goal::ReplicationFactor(_))
        && let Ok(proposal) = solve(snapshot, goal, is_chosen, &excluded, &cordons.brokers)
    {
        return Ok(proposal);
    }
    Err(violation.into())
}

fn plan_excluding(
    snapshot: &Snapshot,
    goal: &Goal,
    is_chosen: &dyn Fn(&str) -> bool,
    excluded: &BTreeSet<i32>,
) -> Result<Proposal, Refusal> {
    solve(snapshot, goal, is_chosen, excluded, &BTreeSet::new())
}

/// A partition that changes loses its replicas on the `vacated` brokers.
fn solve(
    snapshot: &Snapshot,
    goal: &Goal,
    is_chosen: &dyn Fn(&str) -> bool,
    excluded: &BTreeSet<i32>,
    vacated: &BTreeSet<i32>,
) -> Result<Proposal, Refusal> {
    if let Goal::Add(added) = goal {
        refuse_excluded(added.iter().copied(), excluded)?;
    }

    let problem = Problem::new(snapshot, goal, is_chosen, excluded, vacated)?;
    let mut limits = Limits::new(&problem, BAND_PERCENT);
    let mut layout = start::layout(&problem, &limits);
    if *goal != Goal::BalanceLeaders {
        balance(&mut layout, &mut limits);
        limits.check_disks(&layout)?;
    }
    let preferred = choose_leaders(&mut layout, &limits);

    // `balance` may have widened `limits`, so the shortfalls are measured against the original ones.
    let mut shortfalls = Limits::new(&problem, BAND_PERCENT).shortfalls(&layout);
    for (broker, count) in leaders::lacking(&layout, &preferred) {
        let id = problem.ids[broker];
        shortfalls.push(format!("broker {id} leads {count} fewer partitions than it should"));
    }

    // The first layout resorts to an excluded broker if the racks or the replication factor leave no other.
    let moves = layout.moves(&preferred);
    refuse_excluded(moves.iter().flat_map(Move::gaining), excluded)?;

    Ok(Proposal { moves, shortfalls })
}

/// Returns the preferred leader of each partition that the plan may change.
///
/// An added broker can lead only partitions of which it has a replica. If it cannot get its share of the leaders, this
/// tries up to three times to give it more replicas, within the limits.
fn choose_leaders(layout: &mut Layout<'_>, limits: &Limits) -> Vec<usize> {
    let mut preferred = leaders::choose(layout);

    for _ in 0..3 {
        let lacking = leaders::lacking(layout, &preferred);
        if lacking.is_empty() || !limits.are_met_by(layout) {
            break;
        }

        let mut raised = limits.clone();
        for (broker, count) in lacking {
            raised.raise_replicas(layout, broker, count);
        }

        let mut candidate = layout.clone();
        search::improve(&mut candidate, &raised, search::STEPS / 4);
        if limits.are_met_by(&candidate) {
            preferred = leaders::choose(&candidate);
            *layout = candidate;
        }
    }
    preferred
}

fn refuse_excluded(mut gaining: impl Iterator<Item = i32>, excluded: &BTreeSet<i32>) -> Result<(), Refusal> {
    match gaining.find(|id| excluded.contains(id)) {
        Some(id) => Err(Refusal(format!(
            "the goal needs new replicas on broker {id}, which is cordoned or excluded; add another broker, try \
             --disable-rack-aware, or allow that one: drop it from --exclude-brokers, or if it is cordoned, {}",
            super::cordons::lift(id)
        ))),
        None => Ok(()),
    }
}

/// Brings the layout within the limits as far as possible. If a drain or a new replication factor cannot reach them,
/// `limits` is widened to what was reached.
fn balance(layout: &mut Layout<'_>, limits: &mut Limits) {
    let problem = layout.problem;
    if *problem.goal == Goal::BalanceCount {
        flow::balance_replicas(layout, limits);
    }

    // The other goals always need the search. After the flow, it is needed only if a limit is still missed, such as a
    // full disk, because the flow considers only the counts of replicas.
    let has_flow_sufficed = *problem.goal == Goal::BalanceCount && limits.are_met_by(layout);
    if !has_flow_sufficed {
        let steps = if problem.may_copy_for_balance() {
            search::STEPS
        } else {
            search::STEPS / 8
        };
        search::improve(layout, limits, steps);
    }

    if !problem.may_copy_for_balance() && !limits.are_met_by(layout) {
        *limits = narrowest_reachable_limits(layout);
    }
    spread::topics(layout, limits);
}

/// Finds the narrowest bands that the search can reach, by bisecting their width, and leaves the layout within them.
/// A band is the range of loads within some percent of a broker's fair share, so this keeps the worst imbalance small.
fn narrowest_reachable_limits(layout: &mut Layout<'_>) -> Limits {
    const MAX_PERCENT: i64 = 1000;

    let problem = layout.problem;
    let mut missed_percent = BAND_PERCENT;
    let mut reached_percent = (BAND_PERCENT..MAX_PERCENT)
        .find(|percent| Limits::new(problem, *percent).are_met_by(layout))
        .unwrap_or(MAX_PERCENT);

    while reached_percent - missed_percent > 1 {
        let percent = missed_percent.midpoint(reached_percent);
        let limits = Limits::new(problem, percent);
        let mut candidate = layout.clone();
        search::improve(&mut candidate, &limits, search::STEPS / 8);

        if limits.are_met_by(&candidate) {
            reached_percent = percent;
            *layout = candidate;
        } else {
            missed_percent = percent;
        }
    }
    Limits::new(problem, reached_percent)
}
